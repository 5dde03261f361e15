/* SPDX-License-Identifier: Apache-2.0 */
/* The steps that writers and readers share; see endpoint.h. */
#include "base/error.h"
#include "base/shared/refusal.h"
#include "control/participant/builtin/builtin.h"
#include "control/participant/entity/check.h"
#include "control/participant/entity/endpoint.h"
#include "control/participant/status/status.h"
#include "control/types/builtin.h"
#include "control/types/traits.h"
#include "wire/cdr/transcode.h"
#include "wire/discovery/form.h"

/* Endpoints made in a row: the first are published each by itself, the others together after this delay. A
 * pause ends the row. */
#define ROW_FIRST    8u
#define ROW_DELAY_NS (APUS_NS_PER_MS / 2)
#define ROW_PAUSE_NS (2 * APUS_NS_PER_MS)
/* Matches of a writer that are a crowd, and how long readers that join it wait for others, for each. */
#define CROWD_MIN      256u
#define CROWD_DELAY_NS 5000

uint32_t apus_ctl_filter_context(const struct apus_participant *p,
				 const struct apus_dp_worker *worker)
{
	uint32_t context = 0;

	while (context < p->worker_count && p->workers[context] != worker)
		context++;
	return context;
}

static int complete_qos(const struct apus_participant *p, const char *topic,
			const struct apus_type *type, bool is_writer, struct apus_qos *qos)
{
	const int rc = apus_ctl_check_qos(topic, qos, is_writer, NULL);

	if (rc != 0)
		return rc;
	if (is_writer && qos->representation_count == 0 && type->bit_bound) /* see type.h */
		qos->representations[qos->representation_count++] =
			type->bit_bound == 2 ? APUS_XCDR2 : APUS_XCDR1;
	if (!apus_type_is_keyed(type))
		qos->max_instances = 1;
	else if (qos->max_instances == 0)
		qos->max_instances = p->config.history_instances;
	if (qos->max_samples_per_instance == 0) {
		qos->max_samples_per_instance = p->config.history_samples_per_instance;
		if (qos->max_samples_per_instance < qos->depth)
			qos->max_samples_per_instance = qos->depth;
		if (qos->max_samples && qos->max_samples_per_instance > qos->max_samples)
			qos->max_samples_per_instance = qos->max_samples;
	}
	if (qos->max_samples == 0) {
		qos->max_samples = p->config.history_samples;
		if (qos->max_samples < qos->max_samples_per_instance)
			qos->max_samples = qos->max_samples_per_instance;
	}
	if (qos->max_matches == 0)
		qos->max_matches = p->config.matches_per_endpoint;
	return 0;
}

int apus_ctl_complete_writer_qos(const struct apus_participant *p,
				 const struct apus_writer_options *o, struct apus_qos *qos)
{
	int rc;

	if (o->qos)
		*qos = *o->qos;
	else
		apus_qos_writer_default(qos);
	rc = apus_ctl_join_publisher(p, o, qos);
	return rc ? rc : complete_qos(p, o->topic, o->type, true, qos);
}

int apus_ctl_complete_reader_qos(const struct apus_participant *p,
				 const struct apus_reader_options *o, struct apus_qos *qos)
{
	int rc;

	if (o->qos)
		*qos = *o->qos;
	else
		apus_qos_reader_default(qos);
	rc = apus_ctl_join_subscriber(p, o, qos);
	return rc ? rc : complete_qos(p, o->topic, o->type, false, qos);
}

int apus_ctl_representation_of(const struct apus_qos *qos)
{
	return qos->representation_count ? qos->representations[0] : APUS_XCDR1;
}

uint32_t apus_ctl_payload_bytes(const struct apus_participant *p, const struct apus_type *type,
				const struct apus_qos *qos, bool is_writer)
{
	size_t v1 = apus_type_max_bytes(type, APUS_XCDR1);
	size_t v2 = apus_type_max_bytes(type, APUS_XCDR2);
	size_t bound = is_writer ? (v1 > v2 ? v1 : v2) + APUS_WIRE_ENCAP_BYTES
				 : apus_wire_longest_payload(type);

	if (qos->max_sample_bytes)
		return qos->max_sample_bytes;
	if (v1 && v2 && bound < p->config.sample_bytes &&
	    (is_writer || apus_ctl_type_is_final(type)))
		return (uint32_t)bound;
	return p->config.sample_bytes;
}

int apus_ctl_check_room(const struct apus_participant *p, const char *topic,
			const struct apus_type *type, const struct apus_qos *qos, bool is_writer)
{
	size_t bytes = ((type->size_bytes + 3) & ~(size_t)3) + APUS_WIRE_ENCAP_BYTES;
	uint32_t room = apus_ctl_payload_bytes(p, type, qos, is_writer);

	if (!(type->plain_xcdr1 || type->plain_xcdr2) || bytes <= room ||
	    apus_ctl_domain_unset_limits(p, qos) & APUS_GROWS_SAMPLE_BYTES)
		return 0;
	return apus_fail(
		APUS_ELIMIT,
		"%s \"%s\": every sample has %zu bytes, more than max_sample_bytes (%u); raise it in the QoS, up to 1 GiB",
		is_writer ? "writer" : "reader", topic, bytes, room);
}

int apus_ctl_explain(const struct apus_participant *p, const char *topic,
		     const struct apus_qos *qos, bool is_writer, int rc)
{
	const char *kind = is_writer ? "writer" : "reader", *limit;
	const int error = errno;
	/* The ranges that the histories accept (dataplane/whc/cache.c, dataplane/rhc). */
	const struct {
		const char *name;
		uint32_t value, least, most;
	} limits[] = {
		{"max_sample_bytes", qos->max_sample_bytes, 4, UINT32_C(1) << 30},
		{"max_instances", qos->max_instances, 1, UINT32_C(1) << (is_writer ? 29 : 24)},
		{"max_samples", qos->max_samples, 1, UINT32_C(1) << (is_writer ? 28 : 24)},
		{"max_matches", qos->max_matches, 1, is_writer ? UINT32_MAX : UINT32_C(1) << 16},
	};

	if (apus_error_is_set(rc))
		return rc;
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(limits); i++)
		if (limits[i].value &&
		    (limits[i].value < limits[i].least || limits[i].value > limits[i].most))
			return apus_fail(rc,
					 "%s \"%s\": %s is %u; choose %u to %u, or leave it unset",
					 kind, topic, limits[i].name, limits[i].value,
					 limits[i].least, limits[i].most);
	if (rc == APUS_ELIMIT &&
	    !apus_ctl_config_follows_use(&p->config, &p->config.local_endpoints))
		return apus_fail(
			rc, "%s \"%s\": limits.local_endpoints (%u) reached; raise that setting",
			kind, topic, p->config.local_endpoints);
	limit = (rc == APUS_ENOMEM && !apus_budget_has_refused(&p->budget)) || rc == APUS_EIO
			? apus_limit_behind(error)
			: NULL;
	return apus_fail(rc, "%s \"%s\": %s", kind, topic, limit ? limit : apus_strerror(rc));
}

int apus_ctl_make_record(struct apus_participant *p, const struct apus_wire_endpoint_source *source)
{
	const char *kind = source->is_writer ? "writer" : "reader";
	int rc = apus_wire_endpoint_record_make(source, p->scratch);

	if (rc == APUS_ELIMIT)
		return apus_fail(
			rc, "reader \"%s\": a filter with its parameters can have %d bytes at most",
			source->topic, APUS_CTL_FILTER_BYTES_MAX);
	if (rc == 0)
		return 0;
	if (!apus_wire_is_name(source->type))
		return apus_fail(rc, "%s \"%s\": a type name has 1 to %d bytes", kind,
				 source->topic, APUS_WIRE_NAME_BYTES);
	if (source->filter_name && !apus_wire_is_name(source->filter_name))
		return apus_fail(rc, "%s \"%s\": a filter name has 1 to %d bytes", kind,
				 source->topic, APUS_WIRE_NAME_BYTES);
	return apus_fail(rc, "%s \"%s\": %sthe type information is damaged", kind, source->topic,
			 source->filter_name ? "the filter is empty, or " : "");
}

struct apus_guid apus_ctl_next_guid(struct apus_participant *p, uint32_t *last, uint32_t kind)
{
	struct apus_eid eid = {(++*last & 0xffffff) << 8 | kind};

	return apus_guid_make(&p->prefix, eid);
}

/* The type is known first, because a peer that discovers the endpoint may request it. */
int apus_ctl_announce(struct apus_participant *p, struct apus_wire_endpoint_record *record,
		      const struct apus_ctl_local *local, struct apus_ctl_endpoint **endpoint_out)
{
	int rc = apus_ctl_domain_add_type(p, local->type);

	if (rc != 0)
		return rc;

	record->builtin_type = apus_ctl_builtin_type_number(local->type);
	apus_ctl_domain_set_traits(p, local->type, record);
	apus_dp_worker_take_turn(p->control);
	rc = apus_ctl_discovery_add_local(p->discovery, record, local, endpoint_out);
	apus_dp_worker_end_turn(p->control);
	return rc;
}

void apus_ctl_withdraw(struct apus_participant *p, struct apus_ctl_endpoint *endpoint)
{
	struct apus_guid guid = endpoint->guid;

	apus_ctl_publisher_forget(p->publisher, endpoint);
	apus_dp_worker_take_turn(p->control);
	apus_ctl_discovery_remove_local(p->discovery, &guid);
	apus_dp_worker_end_turn(p->control);
}

/* The most matches that an endpoint of this participant has which a new one is matched with; 0: there is none. Such pairs
 * are in force when the call returns, but of a reader in a crowd. */
static uint32_t most_matches(const struct apus_participant *p, const struct apus_ctl_endpoint *e)
{
	const struct apus_ctl_match *m = NULL;
	uint32_t most = 0;

	while ((m = apus_ctl_graph_next_match(p->graph, e, m))) {
		const struct apus_ctl_endpoint *other =
			apus_ctl_graph_endpoint_at(p->graph, e->is_writer ? m->reader : m->writer);

		if (other->is_local && other->match_count > most)
			most = other->match_count;
	}
	return most;
}

/* A new endpoint takes part at once, but of many made in a row those after the first few do so together, a
 * moment later: each publication on its own costs a datagram for every match. So does a reader that joins a crowd,
 * however fast it comes: a snapshot costs as much as there are matches, and N readers must not cost N of them. */
void apus_ctl_note_created(struct apus_participant *p, const struct apus_ctl_endpoint *e)
{
	uint32_t most = most_matches(p, e);
	bool crowded = !e->is_writer && most >= CROWD_MIN;
	struct apus_mono now = apus_mono_now();

	if (now.ns - p->entities->row_last.ns > ROW_PAUSE_NS)
		p->entities->row_count = 0;
	p->entities->row_last = now;
	p->entities->row_count += p->entities->row_count < ROW_FIRST;
	if (p->entities->row_count < ROW_FIRST)
		apus_ctl_domain_send_records(p, e->is_writer);
	/* Other endpoints may be created between those readers, such as the writers of requesters. */
	if (crowded)
		apus_ctl_graph_hold_dirty(p->graph);
	if (!crowded && (p->entities->row_count < ROW_FIRST || most)) {
		apus_ctl_domain_added(p);
	} else if (!p->settle_due.ns) {
		p->settle_due =
			apus_mono_add(now, crowded ? (int64_t)most * CROWD_DELAY_NS : ROW_DELAY_NS);
		apus_dp_worker_wake(p->control);
	}
}

/* Where latency counts, which shm = on also says, a match gets its ring at once. The counter file
 * shows the route of every match. */
bool apus_ctl_allows_idle(const struct apus_participant *p, const struct apus_dp_worker *worker)
{
	return worker->config.lazy_memory && p->config.shm != APUS_CTL_SHM_ON && !p->status->stats;
}
