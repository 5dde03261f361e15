/* SPDX-License-Identifier: Apache-2.0 */
/* Creating, changing and deleting writers and readers: graph, discovery and data plane in one step. */
#include "control/participant/builtin/durability.h"
#include "control/participant/builtin/historical.h"
#include "control/participant/entity/resume.h"
#include "control/participant/entity/entities.h"
#include "control/participant/net/net.h"
#include "control/participant/status/status.h"
#include "base/log.h"
#include "control/participant/builtin/introduction.h"
#include "control/participant/builtin/refilter.h"
#include "control/participant/builtin/security.h"
#include "control/participant/builtin/builtin.h"
#include "control/participant/entity/fit.h"
#include "control/participant/entity/reader_kind.h"
#include "control/participant/entity/reader_limits.h"
#include "control/participant/entity/resume.h"
#include "control/participant/entity/user_data.h"
#include "control/participant/entity/service.h"
#include "control/participant/entity/watch.h"
#include "control/participant/entity/writer_limits.h"
#include "control/participant/net/feeds.h"
#include "control/participant/shm/shm.h"

#include "base/error.h"
#include "control/filter/filter.h"
#include "control/filter/pool.h"
#include "control/participant/entity/check.h"
#include "control/types/builtin.h"
#include "control/types/traits.h"
#include "dataplane/api/write.h"
#include "dataplane/core/keyplan.h"
#include "dataplane/reader/durable/resume.h"
#include "wire/discovery/form.h"
#include "wire/cdr/in_place.h"
#include "wire/cdr/transcode.h"

#include <apus/filter_class.h>
#include <apus/raw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define KEY_BYTES_MAX 1024
/* Endpoints made in a row: the first are published each by itself, the others together after this delay. A
 * pause ends the row. */
#define ROW_FIRST    8u
#define ROW_DELAY_NS (APUS_NS_PER_MS / 2)
#define ROW_PAUSE_NS (2 * APUS_NS_PER_MS)
/* Matches of a writer that are a crowd, and how long readers that join it wait for others, for each. */
#define CROWD_MIN      256u
#define CROWD_DELAY_NS 5000

static const struct apus_endpoint_data no_data;

/* Which instance of a filter class evaluates for the endpoints of a worker. */
static uint32_t context_of(const struct apus_participant *p, const struct apus_dp_worker *worker)
{
	uint32_t context = 0;

	while (context < p->worker_count && p->workers[context] != worker)
		context++;
	return context;
}

/* --- checks shared by both kinds ----------------------------------------------------------------- */

int apus_ctl_domain_complete_qos(const struct apus_participant *p,
				 const struct apus_endpoint_options *o, bool is_writer,
				 struct apus_qos *qos)
{
	int rc;

	if (o->qos)
		*qos = *o->qos;
	else if (is_writer)
		apus_qos_writer_default(qos);
	else
		apus_qos_reader_default(qos);
	rc = apus_ctl_domain_join(p, o, is_writer, qos);
	if (rc == 0)
		rc = apus_ctl_check_qos(o->topic, qos, is_writer, NULL);
	if (rc != 0)
		return rc;
	if (!apus_type_is_keyed(o->type))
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

static int representation_of(const struct apus_qos *qos)
{
	return qos->representation_count ? qos->representations[0] : APUS_XCDR1;
}

/* Room for a payload and its header: as the QoS says, else the type's bound, else as configured. A
 * reader can trust the bound only if no writer can have a longer version of the type. */
static uint32_t payload_bytes(const struct apus_participant *p, const struct apus_type *type,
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

/* Refuses a type whose samples all have one size, if that is too large. */
static int check_room(const struct apus_participant *p, const struct apus_endpoint_options *o,
		      const struct apus_qos *qos, bool is_writer)
{
	size_t bytes = ((o->type->size_bytes + 3) & ~(size_t)3) + APUS_WIRE_ENCAP_BYTES;
	uint32_t room = payload_bytes(p, o->type, qos, is_writer);

	if (!(o->type->plain_xcdr1 || o->type->plain_xcdr2) || bytes <= room ||
	    apus_ctl_domain_unset_limits(p, o) & APUS_GROWS_SAMPLE_BYTES)
		return 0;
	return apus_fail(
		APUS_ELIMIT,
		"%s \"%s\": every sample has %zu bytes, more than max_sample_bytes (%u); raise it in the QoS or set sample.bytes",
		is_writer ? "writer" : "reader", o->topic, bytes, room);
}

/* Records the cause if a step of creating or changing an endpoint has not done so. */
static int explain(const struct apus_participant *p, const char *kind, const char *topic, int rc)
{
	if (apus_error_is_set(rc))
		return rc;
	if (rc == APUS_ELIMIT &&
	    !apus_ctl_config_follows_use(&p->config, &p->config.local_endpoints))
		return apus_fail(
			rc, "%s \"%s\": limits.local_endpoints (%u) reached; raise that setting",
			kind, topic, p->config.local_endpoints);
	return apus_fail(rc, "%s \"%s\": %s", kind, topic, apus_strerror(rc));
}

/* Makes the endpoint's discovery record, in p->scratch. */
static int make_record(struct apus_participant *p, const struct apus_wire_endpoint_source *source)
{
	int rc = apus_wire_endpoint_record_make(source, p->scratch);

	if (rc == APUS_ELIMIT)
		return apus_fail(
			rc, "reader \"%s\": a filter with its parameters can have %d bytes at most",
			source->topic, APUS_CTL_FILTER_BYTES_MAX);
	if (rc != 0)
		return apus_fail(
			rc,
			"%s \"%s\": a type name or filter name is empty or longer than %d bytes, the filter is empty, or the type information is damaged",
			source->is_writer ? "writer" : "reader", source->topic,
			APUS_WIRE_NAME_BYTES);
	return 0;
}

/* last: of its kind. */
static struct apus_guid next_guid(struct apus_participant *p, uint32_t *last, uint32_t kind)
{
	struct apus_eid eid = {(++*last & 0xffffff) << 8 | kind};

	return apus_guid_make(&p->prefix, eid);
}

/* Announces and admits an endpoint. Its type is known first: whoever hears of it may ask. Under lock; takes
 * the control turn. */
static int announce(struct apus_participant *p, struct apus_wire_endpoint_record *record,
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

static void withdraw(struct apus_participant *p, struct apus_ctl_endpoint *endpoint)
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
static void created(struct apus_participant *p, const struct apus_ctl_endpoint *e)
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
	if (!crowded && (p->entities->row_count < ROW_FIRST || most)) {
		apus_ctl_domain_changed(p);
	} else if (!p->settle_due.ns) {
		p->settle_due =
			apus_mono_add(now, crowded ? (int64_t)most * CROWD_DELAY_NS : ROW_DELAY_NS);
		apus_dp_worker_wake(p->control);
	}
}

/* Where latency counts, which shm = on also says, a match gets its ring at once. The counter file
 * shows the route of every match. */
static bool allows_idle(const struct apus_participant *p, const struct apus_dp_worker *worker)
{
	return worker->config.lazy_memory && p->config.shm != APUS_CTL_SHM_ON && !p->status->stats;
}

/* --- writers ------------------------------------------------------------------------------------- */

static void configure_writer(struct apus_participant *p, struct apus_writer *w,
			     const struct apus_endpoint_options *o, const struct apus_qos *qos,
			     struct apus_dp_writer_config *c)
{
	bool keyed = w->plan->max_bytes != 0;

	c->directed = c->role == APUS_DP_WRITES_REPLIES;
	c->guid = next_guid(p, &p->entities->writer_key,
			    keyed ? APUS_EID_WRITER_KEYED : APUS_EID_WRITER_KEYLESS);
	c->reliable = qos->reliability == APUS_RELIABLE;
	c->transient_local = qos->durability >= APUS_TRANSIENT_LOCAL && !c->directed && !w->is_feed;
	c->is_stored = c->transient_local && qos->durability >= APUS_TRANSIENT;
	c->match_max = qos->max_matches;
	c->deadline_ns = qos->deadline_ns;
	c->liveliness = qos->liveliness;
	c->lease_ns = qos->lease_ns;
	c->lifespan_ns = qos->lifespan_ns;
	c->publisher = w->publisher ? &w->publisher->dp : NULL;
	c->priority = qos->transport_priority;
	c->batch_bytes = qos->batch_bytes;
	c->batch_delay_ns = qos->batch_delay_ns;
	c->cache.max_samples = qos->max_samples;
	c->cache.max_instances = qos->max_instances;
	c->cache.max_samples_per_instance = qos->max_samples_per_instance;
	c->cache.depth = qos->history == APUS_KEEP_LAST ? qos->depth : 0;
	c->cache.payload_bytes_max = payload_bytes(p, w->type, qos, true);
	c->cache.key_bytes_max = w->plan->max_bytes;
	/* The key of an opaque type is its key hash, which no payload holds. */
	c->plan = w->type == apus_type_opaque(true) ? NULL : w->plan;
	c->representation = w->representation;
	c->may_transcode =
		(!w->own_representations && apus_ctl_type_is_extensible(w->type)) ||
		apus_wire_needs_translation(w->type, APUS_WIRE_FAST_DDS_3, w->representation);
	c->cache.loaned_slots = w->loan_max;
	apus_ctl_writer_limits(p, w, o, c);
}

/* Touching its slots is most of what an endpoint takes to make, and nobody knows of it yet: the
 * lock is let go meanwhile, so that discovery goes on. */
static int prepare_writer(struct apus_participant *p, struct apus_writer *w,
			  const struct apus_dp_writer_config *c)
{
	int rc;

	pthread_mutex_unlock(&p->lock);
	rc = apus_dp_writer_create(w->worker, c, &w->dp);
	pthread_mutex_lock(&p->lock);
	return rc;
}

/* Group markers and liveliness need a route without a write. Buffers that are loaned, attached or on
 * huge pages cannot move to shared memory later. */
static bool writer_may_idle(const struct apus_dp_writer_config *c)
{
	const struct apus_dp_cache_limits *l = &c->cache;
	const bool is_huge =
		!(l->grows & (APUS_GROWS_SAMPLES | APUS_GROWS_SAMPLE_BYTES)) &&
		(size_t)l->max_samples * l->payload_bytes_max >= APUS_SHM_HUGE_MIN_BYTES;

	return !c->publisher && c->liveliness == APUS_AUTOMATIC &&
	       !apus_dp_is_finite(c->lease_ns) && !apus_dp_is_finite(c->deadline_ns) &&
	       !l->loaned_slots && !l->attached_slots && !is_huge;
}

/* Coherent sets and ordered access number the samples of several writers as they are written. */
static bool needs_write_ring(const struct apus_participant *p, const struct apus_writer *w)
{
	const struct apus_dp_publisher *group = w->publisher ? &w->publisher->dp : NULL;

	return p->config.send_thread == APUS_CTL_SEND_WORKER &&
	       !(group && (group->coherent_access || group->ordered_access));
}

/* Stores and saved positions depend on this hash. */
static struct apus_guid stream_guid(const char *topic, const char *name)
{
	XXH128_canonical_t hash;
	struct apus_guid guid;

	XXH128_canonicalFromHash(&hash, XXH3_128bits_withSeed(name, strlen(name),
							      XXH3_64bits(topic, strlen(topic))));
	memcpy(&guid, &hash, sizeof(guid));
	guid.bytes[15] = APUS_STREAM_KIND;
	return guid;
}

static int make_dp_writer(struct apus_participant *p, struct apus_writer *w,
			  const struct apus_endpoint_options *o, const struct apus_qos *qos,
			  struct apus_ctl_writer_purpose purpose)
{
	struct apus_dp_writer_config c = {.role = (uint8_t)purpose.role,
					  .reply_depth = purpose.reply_depth,
					  .stores = (uint8_t)(purpose.stores ? purpose.stores : 1),
					  .waits_for_stores_only = purpose.waits_for_stores_only};
	int rc;

	if (purpose.stream) {
		c.stream = stream_guid(o->topic, purpose.stream);
		w->answers = calloc(1, sizeof(*w->answers));
		if (!w->answers)
			return APUS_ENOMEM;
	}
	w->key_path = apus_dp_keyplan_path(w->plan, w->representation == APUS_XCDR2);
	configure_writer(p, w, o, qos, &c);
	rc = apus_ctl_check_writer_fits(w->worker, o->topic, &c);
	if (rc != 0)
		return rc;
	c.cache.shares_later = allows_idle(p, w->worker) && writer_may_idle(&c);
	rc = prepare_writer(p, w, &c);
	if (rc != 0)
		return rc;
	/* A first write waits for idle matches, and a service must not wait for a frozen peer. */
	if (c.cache.shares_later && !c.role)
		apus_ctl_domain_shm_allow_idle(p, w, NULL);
	apus_dp_worker_take_turn(w->worker);
	rc = apus_dp_worker_reserve_scratch(w->worker, apus_dp_scratch_bytes(w->type));
	apus_dp_worker_end_turn(w->worker);
	return rc;
}

static void unregister_writer(struct apus_writer *w)
{
	apus_dp_worker_take_turn(w->worker);
	apus_dp_worker_remove_writer(w->worker, w->dp);
	apus_dp_worker_end_turn(w->worker);
}

/* Under lock. */
static int register_writer(struct apus_participant *p, struct apus_writer *w,
			   const struct apus_endpoint_options *o, const struct apus_qos *qos,
			   const struct apus_endpoint_data *data,
			   const struct apus_guid *sole_reader)
{
	struct apus_wire_endpoint_source source = {
		.guid = apus_writer_guid(w),
		.is_writer = true,
		.data = *(data ? data : &no_data),
		.traits = (qos->representation_count ? 0 : APUS_TRAITS_FOR_XCDR2) |
			  (w->is_feed ? APUS_TRAIT_FEED : 0) |
			  (w->dp->config.waits_for_stores_only ? APUS_TRAIT_STORES_ONLY : 0),
		.stream = w->dp->config.stream,
		.group = w->publisher ? w->publisher->dp.eid : (struct apus_eid){0},
		.max_sample_bytes = w->dp->config.cache.payload_bytes_max,
		.topic = o->topic,
		.type = o->type_name ? o->type_name : o->type->name,
		.qos = qos,
		.type_information = o->type->type_information,
		.type_information_bytes = o->type->type_information_bytes,
	};
	struct apus_ctl_local local = {.owner = w,
				       .writer_port = &w->dp->port,
				       .type = w->type,
				       .match_limit = w->dp->config.match_max,
				       .board = &w->board,
				       .sole_peer =
					       sole_reader ? *sole_reader : (struct apus_guid){{0}},
				       .context = context_of(p, w->worker)};
	int rc = make_record(p, &source);

	if (rc != 0)
		return rc;
	apus_ctl_domain_add_locators(p, w->worker, NULL, p->scratch);
	apus_dp_worker_take_turn(w->worker);
	apus_dp_worker_make_room(w->worker);
	rc = apus_dp_worker_add_writer(w->worker, w->dp);
	apus_dp_worker_end_turn(w->worker);
	if (rc != 0)
		return rc;
	rc = announce(p, p->scratch, &local, &w->endpoint);
	if (rc == 0) {
		w->topic = apus_ctl_graph_topic(p->graph, w->endpoint);
		return 0;
	}
	unregister_writer(w);
	return rc;
}

static void free_writer(struct apus_writer *w)
{
	apus_dp_write_ring_destroy(w);
	apus_dp_writer_destroy(w->dp);
	apus_dp_keyplan_release(w->plan);
	apus_dp_board_fini(&w->board);
	free(w->answers);
	free(w);
}

int apus_ctl_writer_create(struct apus_participant *participant,
			   const struct apus_endpoint_options *options,
			   const struct apus_endpoint_data *data,
			   struct apus_ctl_writer_purpose purpose, struct apus_writer **writer_out)
{
	struct apus_writer *w;
	struct apus_qos qos;
	int rc;

	if (!participant || !writer_out)
		return apus_fail(APUS_EINVAL,
				 "a new writer needs a participant and a place for its handle");
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	apus_error_clear();
	rc = apus_ctl_check_options(participant, options, true);
	if (rc == 0)
		rc = apus_ctl_check_data(options->topic, data);
	if (rc == 0)
		rc = apus_ctl_domain_complete_qos(participant, options, true, &qos);
	if (rc == 0 && options->loans && !apus_wire_has_sequence(options->type) &&
	    !apus_wire_says_plain(options->type, representation_of(&qos) == APUS_XCDR2))
		rc = apus_fail(
			APUS_ENOTSUP,
			"writer \"%s\": loans need a type with a sequence, or one whose memory layout is its wire format",
			options->topic);
	if (rc == 0)
		rc = apus_ctl_check_purpose(options->topic, &qos, &purpose);
	if (rc == 0)
		rc = check_room(participant, options, &qos, true);
	if (rc != 0)
		return rc;
	w = calloc(1, sizeof(*w) + (qos.batch_bytes ? sizeof(w->batch_time[0]) : 0));
	if (!w)
		return APUS_ENOMEM;
	w->participant = participant;
	w->worker = participant->workers[options->worker_idx];
	w->type = options->type;
	w->publisher = options->publisher;
	w->representation = (uint8_t)representation_of(&qos);
	w->fixed = apus_wire_fixed_of(w->type, w->representation);
	/* Relaxed: nobody else knows it yet. */
	atomic_store_explicit(&w->autodispose, qos.autodispose, memory_order_relaxed);
	w->own_representations = qos.representation_count > 0;
	w->max_blocking_ns = qos.max_blocking_ns;
	w->loan_max = options->loans;
	w->is_feed = purpose.is_feed;
	w->fork_count = participant->fork_count;
	apus_ctl_domain_await_room(participant, true);
	pthread_mutex_lock(&participant->lock);
	rc = apus_dp_keyplan_acquire(w->type, KEY_BYTES_MAX,
				     apus_ctl_security_hides_keys(participant, options), &w->plan);
	if (rc == 0)
		rc = make_dp_writer(participant, w, options, &qos, purpose);
	if (rc == 0 && !purpose.role && needs_write_ring(participant, w))
		rc = apus_dp_write_ring_create(w, participant->config.send_ring_bytes);
	if (rc == 0)
		rc = register_writer(participant, w, options, &qos, data, purpose.sole_reader);
	if (rc == 0) {
		w->next = participant->writers;
		w->link = &participant->writers;
		if (w->next)
			w->next->link = &w->next;
		participant->writers = w;
		if (w->publisher)
			w->publisher->member_count++;
		if (apus_dp_is_finite(qos.lease_ns)) /* it looks at all writers */
			apus_ctl_domain_alive_changed(participant);
		apus_ctl_durability_expect(participant, w);
		created(participant, w->endpoint);
	}
	pthread_mutex_unlock(&participant->lock);
	if (rc != 0) {
		free_writer(w);
		return explain(participant, "writer", options->topic, rc);
	}
	rc = apus_ctl_domain_listen_begin(w, NULL);
	if (rc != 0)
		apus_writer_destroy(w);
	else
		*writer_out = w;
	return rc;
}

static struct apus_mono linger_deadline(const struct apus_participant *p)
{
	return apus_mono_add(apus_mono_now(), p->config.linger_ns);
}

static void destroy_writer(struct apus_writer *writer, struct apus_mono linger_until)
{
	struct apus_participant *p = writer->participant;

	apus_ctl_domain_listen_end(p, &writer->listening, &writer->deaf);
	apus_ctl_domain_conditions_end(p, &writer->conditions);
	if (apus_dp_dequeue_all(writer, linger_until) != 0)
		apus_warn(
			"writer \"%s\" is deleted, and queued samples are lost; call apus_writer_wait_acked() first, or raise writer.linger",
			writer->topic);
	apus_dp_write_ring_destroy(writer);
	apus_ctl_durability_await(p, writer);
	/* A store that does not linger repeats an unfinished feed, so that is worth no warning. */
	if (!writer->is_feed || p->config.linger_ns)
		apus_dp_linger(writer, linger_until);
	if (writer->publisher || writer->dp->last > 0) /* it may have sent something */
		apus_ctl_introduction_await(writer, linger_until);
	pthread_mutex_lock(&p->lock);
	apus_ctl_durability_check(p, writer);
	*writer->link = writer->next;
	if (writer->next)
		writer->next->link = writer->link;
	/* First out of the worker, so that nothing uses the port any more; then out of the domain. */
	unregister_writer(writer);
	if (!writer->dp->config.directed)
		p->departures.own_last = writer->dp->last;
	withdraw(p, writer->endpoint);
	p->departures.own_last = 0;
	if (writer->publisher)
		writer->publisher->member_count--;
	if (apus_dp_is_finite(writer->dp->config.lease_ns))
		apus_ctl_domain_alive_changed(p);
	apus_ctl_domain_shm_forget(p, writer);
	apus_ctl_domain_changed(p);
	pthread_mutex_unlock(&p->lock);
	free_writer(writer);
}

void apus_writer_destroy(struct apus_writer *writer)
{
	if (writer && apus_dp_alive(writer->fork_count))
		destroy_writer(writer, linger_deadline(writer->participant));
}

/* --- readers ------------------------------------------------------------------------------------- */

static void configure_reader(struct apus_participant *p, struct apus_reader *r,
			     const struct apus_qos *qos, struct apus_dp_reader_config *c)
{
	struct apus_dp_history_options *h = &c->inbox.history;
	bool keyed = apus_type_is_keyed(r->type);

	memset(c, 0, sizeof(*c));
	c->guid = next_guid(p, &p->entities->reader_key,
			    keyed ? APUS_EID_READER_KEYED : APUS_EID_READER_KEYLESS);
	c->reliable = qos->reliability == APUS_RELIABLE;
	c->transient_local = qos->durability >= APUS_TRANSIENT_LOCAL;
	c->type = r->type;
	c->representation = representation_of(qos);
	c->payload_bytes_max = payload_bytes(p, r->type, qos, false);
	c->match_max = qos->max_matches;
	c->subscriber = r->subscriber ? &r->subscriber->dp : NULL;
	c->user = r;
	c->inbox.exclusive = qos->ownership == APUS_EXCLUSIVE;
	c->inbox.separation_ns = qos->time_filter_ns;
	c->inbox.last_value = r->keeps_last_values;
	c->inbox.late = qos->time_filter_late;
	c->inbox.lifespan_ns = qos->lifespan_ns;
	c->inbox.coherent = qos->coherent_access;
	h->keep_all = qos->history == APUS_KEEP_ALL;
	h->depth = qos->depth;
	h->max_samples = qos->max_samples;
	h->max_samples_per_instance = qos->max_samples_per_instance;
	h->deadline_ns = qos->deadline_ns;
	h->by_source = qos->destination_order == APUS_BY_SOURCE;
	h->by_instance =
		!r->resumes && !(qos->ordered_access && qos->access_scope > APUS_SCOPE_INSTANCE);
	h->purge_no_writers_ns = apus_ctl_domain_purge_delay(qos->autopurge_no_writers_ns);
	h->purge_disposed_ns = apus_ctl_domain_purge_delay(qos->autopurge_disposed_ns);
	h->instances.capacity = qos->max_instances;
	memcpy(&h->instances.seed, p->prefix.bytes + 4, 8);
}

/* As prepare_writer(). */
static int prepare_reader(struct apus_participant *p, struct apus_reader *r,
			  const struct apus_dp_reader_config *c)
{
	int rc;

	pthread_mutex_unlock(&p->lock);
	rc = apus_dp_reader_create(r->worker, c, &r->dp);
	pthread_mutex_lock(&p->lock);
	return rc;
}

static int make_dp_reader(struct apus_participant *p, struct apus_reader *r,
			  const struct apus_endpoint_options *o, const struct apus_qos *qos,
			  const struct apus_ctl_sink *sink)
{
	struct apus_dp_reader_config c;
	int rc;

	configure_reader(p, r, qos, &c);
	apus_ctl_reader_limits(p, o, &c);
	c.hides_keys = apus_ctl_security_hides_keys(p, o);
	if (sink) {
		c.sink = sink->deliver;
		c.sink_accept = sink->accept;
		c.sink_user = sink->user;
		c.lent_max = 0;
		c.grows |= APUS_GROWS_SAMPLES; /* it holds few, and for a short time */
	}
	rc = apus_ctl_check_reader_fits(r->worker, o->topic, &c);
	if (rc != 0)
		return rc;
	if (allows_idle(p, r->worker) && !c.subscriber && !sink)
		apus_ctl_domain_shm_allow_idle(p, NULL, r);
	return prepare_reader(p, r, &c);
}

/* A class of the application has no way to say where it stumbled: all of the expression is at fault. */
static void blame_expression(const char *class_name, const char *expression,
			     struct apus_filter_error *error)
{
	if (!error)
		return;
	error->position = 0;
	error->length = (uint32_t)strlen(expression);
	snprintf(error->reason, sizeof(error->reason), "refused by filter class '%.64s'",
		 class_name);
	for (char *c = error->reason; *c; c++)
		if (*c < 0x20 || *c > 0x7e)
			*c = '?';
}

static int compile_custom(struct apus_participant *p, const struct apus_reader *r,
			  const char *topic, const struct apus_filter_source *source,
			  struct apus_dp_predicate **predicate_out, struct apus_filter_error *error)
{
	int rc = apus_ctl_check_filter_text(p, topic, source->expression, source->parameters,
					    source->parameter_count);

	if (rc != 0)
		return rc;
	rc = apus_ctl_domain_compile_custom(p, r->filter_class, source, context_of(p, r->worker),
					    predicate_out);
	if (rc == APUS_EFILTER)
		blame_expression(r->filter_class, source->expression, error);
	if (rc == APUS_ENOENT)
		return apus_fail(rc, "reader \"%s\": the filter class \"%s\" is not registered",
				 topic, r->filter_class);
	return rc == 0 ? 0
		       : apus_fail(rc,
				   "reader \"%s\": the filter class \"%s\" refuses the filter: %s",
				   topic, r->filter_class, apus_strerror(rc));
}

/* The filter of a reader, by its class; the name of another class needs the lock. NULL: no filter. */
static int compile_for(struct apus_participant *p, const struct apus_reader *r, const char *topic,
		       const char *type_name, const char *expression, const char *const *parameters,
		       uint32_t count, struct apus_dp_predicate **predicate_out,
		       struct apus_filter_error *error)
{
	const struct apus_filter_source source = {expression, parameters, count, r->type,
						  type_name};

	if (!expression ||
	    (!p->config.disable_builtin_sql && strcmp(r->filter_class, APUS_CTL_FILTER_CLASS) == 0))
		return apus_ctl_domain_compile(p, r->type, expression, parameters, count,
					       predicate_out, error);
	*predicate_out = NULL;
	return compile_custom(p, r, topic, &source, predicate_out, error);
}

static void generate_filter_name(const struct apus_reader *r, const char *topic,
				 char name_out[APUS_WIRE_NAME_BYTES + 1])
{
	struct apus_guid guid = apus_reader_guid(r);

	snprintf(name_out, APUS_WIRE_NAME_BYTES + 1, "%.200s_filtered_%u", topic,
		 apus_guid_eid(&guid).value >> 8);
}

static bool announces_filter(const struct apus_reader *r)
{
	return !r->keeps_last_values && !r->resumes;
}

static int reader_record(struct apus_participant *p, struct apus_reader *r,
			 const struct apus_endpoint_options *o, const struct apus_qos *qos,
			 const struct apus_endpoint_data *data)
{
	char name[APUS_WIRE_NAME_BYTES + 1];
	struct apus_wire_endpoint_source source = {
		.guid = apus_reader_guid(r),
		.data = *(data ? data : &no_data),
		.topic = o->topic,
		.type = o->type_name ? o->type_name : o->type->name,
		.qos = qos,
		.type_information = o->type->type_information,
		.type_information_bytes = o->type->type_information_bytes,
	};
	int rc;

	if (r->dp->defers_acks) {
		source.traits = APUS_TRAIT_STORES;
		source.max_sample_bytes = r->dp->config.payload_bytes_max;
	} else if (r->dp->durable.is_recorder) {
		source.traits = APUS_TRAIT_RECORDS | APUS_TRAIT_TAKES_IDENTITIES;
	} else if (r->dp->config.transient_local && !r->dp->config.sink) {
		source.traits = APUS_TRAIT_TAKES_IDENTITIES;
	}
	if (o->filter_expression && announces_filter(r)) {
		source.filter_name = o->filter_name;
		if (!o->filter_name) {
			generate_filter_name(r, o->topic, name);
			source.filter_name = name;
		}
		source.filter_class = r->filter_class;
		source.filter_expression = o->filter_expression;
		source.filter_parameters = o->filter_parameters;
		source.filter_parameter_count = o->filter_parameter_count;
	}
	rc = make_record(p, &source);
	if (rc == 0)
		apus_ctl_domain_add_locators(p, r->worker, r, p->scratch);
	return rc;
}

static void unregister_reader(struct apus_reader *r)
{
	apus_dp_worker_take_turn(r->worker);
	apus_dp_worker_remove_reader(r->worker, r->dp);
	apus_dp_worker_end_turn(r->worker);
}

/* The data plane names the topic in its warnings. */
static void name_reader(struct apus_reader *r)
{
	apus_dp_worker_take_turn(r->worker);
	r->dp->topic = r->topic;
	apus_dp_worker_end_turn(r->worker);
}

/* Under lock. The predicate passes on, also on failure. */
static int register_reader(struct apus_participant *p, struct apus_reader *r,
			   const struct apus_endpoint_options *o, const struct apus_qos *qos,
			   const struct apus_ctl_reader_kind *kind,
			   struct apus_dp_predicate *predicate)
{
	struct apus_ctl_local local = {.owner = r,
				       .reader_port = &r->dp->port,
				       .type = r->type,
				       .match_limit = r->dp->config.match_max,
				       .ignores_own = r->ignores_own,
				       .board = &r->board};
	int rc = reader_record(p, r, o, qos, kind->data);

	if (kind->never_blocks)
		p->scratch->traits |= APUS_TRAIT_NEVER_BLOCKS;
	if (rc == 0 && o->filter_name && o->filter_expression && announces_filter(r))
		rc = apus_ctl_check_filter_name(p, p->scratch);
	if (rc == 0) {
		apus_dp_worker_take_turn(r->worker);
		apus_dp_worker_make_room(r->worker);
		rc = apus_dp_worker_add_reader(r->worker, r->dp);
		apus_dp_worker_end_turn(r->worker);
	}
	if (rc != 0) {
		apus_ctl_filter_free(predicate);
		return rc;
	}
	rc = announce(p, p->scratch, &local, &r->endpoint);
	if (rc != 0) {
		apus_ctl_filter_free(predicate);
		unregister_reader(r);
		return rc;
	}
	r->topic = apus_ctl_graph_topic(p->graph, r->endpoint);
	name_reader(r);
	if (!predicate)
		return 0;
	r->filter_generation = 1;
	rc = apus_ctl_publisher_set_filter(p->publisher, r->endpoint, predicate, 1);
	if (rc != 0) {
		unregister_reader(r);
		withdraw(p, r->endpoint);
		apus_ctl_domain_changed(p);
	}
	return rc;
}

/* Under lock. */
static int build_reader(struct apus_participant *p, struct apus_reader *r,
			const struct apus_endpoint_options *o, const struct apus_qos *qos,
			struct apus_ctl_reader_kind kind)
{
	struct apus_dp_predicate *predicate;
	int rc = compile_for(p, r, o->topic, o->type_name ? o->type_name : o->type->name,
			     o->filter_expression, o->filter_parameters, o->filter_parameter_count,
			     &predicate, o->filter_error);

	if (rc != 0)
		return rc;
	rc = make_dp_reader(p, r, o, qos, kind.sink);
	if (rc != 0) {
		apus_ctl_filter_free(predicate);
		return rc;
	}
	r->dp->defers_acks = kind.defers_acks;
	r->dp->inbox.watch_list = kind.watch_list;
	r->dp->inbox.history.instances.keeps_idle = kind.watch_list && r->dp->plan->leaf_count == 1;
	apus_ctl_resume_set_up(r, &kind);
	return register_reader(p, r, o, qos, &kind, predicate);
}

/* With its arena of values and the name of its filter class. NULL without memory. */
static struct apus_reader *allocate_reader(struct apus_participant *p,
					   const struct apus_endpoint_options *o)
{
	const uint32_t value_bytes = apus_ctl_reader_value_bytes(p, o);
	size_t class_bytes = o->filter_class ? strlen(o->filter_class) + 1 : 0;
	struct apus_reader *r = calloc(1, sizeof(*r) + value_bytes + class_bytes);

	if (!r)
		return NULL;
	r->values = value_bytes ? (uint8_t *)(r + 1) : NULL;
	r->value_bytes = value_bytes;
	r->value_budget = !value_bytes && p->config.memory_growth ? &p->value_budget : NULL;
	r->filter_class =
		class_bytes ? memcpy((char *)(r + 1) + value_bytes, o->filter_class, class_bytes)
			    : APUS_CTL_FILTER_CLASS;
	return r;
}

static void free_reader(struct apus_reader *r)
{
	apus_dp_reader_destroy(r->dp);
	apus_dp_board_fini(&r->board);
	apus_dp_free_values(r);
	apus_ctl_watch_free(r->watch);
	free(r);
}

static int check_last_value(const char *topic, const struct apus_qos *qos)
{
	if (qos->history == APUS_KEEP_LAST && !qos->coherent_access)
		return 0;
	return apus_fail(
		APUS_EINVAL,
		"reader \"%s\": a last-value reader needs KEEP_LAST and no coherent access", topic);
}

int apus_ctl_reader_create(struct apus_participant *participant,
			   const struct apus_endpoint_options *options,
			   struct apus_ctl_reader_kind kind, struct apus_reader **reader_out)
{
	struct apus_reader *r;
	struct apus_qos qos;
	int rc;

	if (!participant || !reader_out)
		return apus_fail(APUS_EINVAL,
				 "a new reader needs a participant and a place for its handle");
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	apus_error_clear();
	rc = apus_ctl_check_options(participant, options, false);
	if (rc == 0)
		rc = apus_ctl_check_data(options->topic, kind.data);
	if (rc == 0)
		rc = apus_ctl_domain_complete_qos(participant, options, false, &qos);
	if (rc == 0)
		rc = check_room(participant, options, &qos, false);
	if (rc == 0 && kind.keeps_last_values)
		rc = check_last_value(options->topic, &qos);
	if (rc != 0)
		return rc;
	r = allocate_reader(participant, options);
	if (!r)
		return APUS_ENOMEM;
	r->participant = participant;
	r->worker = participant->workers[options->worker_idx];
	r->type = options->type;
	r->subscriber = options->subscriber;
	r->keeps_last_values = kind.keeps_last_values;
	r->resumes = kind.resume != NULL;
	r->ignores_own = kind.ignores_own;
	r->own_representations = qos.representation_count > 0;
	r->fork_count = participant->fork_count;
	apus_ctl_domain_await_room(participant, false);
	pthread_mutex_lock(&participant->lock);
	if (!kind.is_of_service)
		apus_ctl_membership_join(r, options->topic);
	rc = build_reader(participant, r, options, &qos, kind);
	if (rc != 0)
		apus_ctl_membership_leave(r);
	if (rc == 0) {
		r->next = participant->readers;
		r->link = &participant->readers;
		if (r->next)
			r->next->link = &r->next;
		participant->readers = r;
		if (r->subscriber)
			r->subscriber->member_count++;
		created(participant, r->endpoint);
	}
	pthread_mutex_unlock(&participant->lock);
	if (rc != 0) {
		free_reader(r);
		return explain(participant, "reader", options->topic, rc);
	}
	rc = apus_ctl_domain_listen_begin(NULL, r);
	if (rc != 0)
		apus_reader_destroy(r);
	else
		*reader_out = r;
	return rc;
}

void apus_reader_destroy(struct apus_reader *reader)
{
	struct apus_participant *p;

	if (!reader || !apus_dp_alive(reader->fork_count))
		return;
	p = reader->participant;
	apus_ctl_domain_listen_end(p, &reader->listening, &reader->deaf);
	apus_ctl_domain_conditions_end(p, &reader->conditions);
	pthread_mutex_lock(&p->lock);
	*reader->link = reader->next;
	if (reader->next)
		reader->next->link = reader->link;
	apus_ctl_historical_forget(reader);
	unregister_reader(reader);
	withdraw(p, reader->endpoint);
	apus_ctl_membership_leave(reader);
	if (reader->subscriber)
		reader->subscriber->member_count--;
	apus_ctl_domain_changed(p);
	pthread_mutex_unlock(&p->lock);
	free_reader(reader);
}

void apus_ctl_domain_delete_entities(struct apus_participant *p)
{
	const struct apus_mono linger_until = linger_deadline(p);

	while (p->writers)
		destroy_writer(p->writers, linger_until);
	while (p->readers)
		apus_reader_destroy(p->readers);
	while (p->entities->publishers)
		apus_publisher_destroy(p->entities->publishers);
	while (p->entities->subscribers)
		apus_subscriber_destroy(p->entities->subscribers);
}

/* --- changing a filter ---------------------------------------------------------------------------- */

/* Generated names are unique, which spares most readers the search. */
static bool shares_filter_name(const struct apus_participant *p, const struct apus_reader *r)
{
	const char *name =
		apus_wire_record_text(r->endpoint->record, r->endpoint->record->filter.name);
	char generated[APUS_WIRE_NAME_BYTES + 1];

	generate_filter_name(r, r->topic, generated);
	return strcmp(name, generated) != 0 && apus_ctl_reader_with_filter_name(p, r, name);
}

/* The reader's present record with another filter, in p->scratch. */
static int refilter_record(struct apus_participant *p, struct apus_reader *r,
			   const char *expression, const char *const *parameters, uint32_t count,
			   const char *added)
{
	const struct apus_wire_endpoint_record *old = r->endpoint->record;
	const char *partitions[APUS_WIRE_PARTITIONS_MAX];
	char name[APUS_WIRE_NAME_BYTES + 1];
	struct apus_qos qos;
	struct apus_wire_endpoint_source source = {
		.guid = r->endpoint->guid,
		.topic = apus_ctl_graph_topic(p->graph, r->endpoint),
		.type = apus_wire_record_text(old, old->type),
		.qos = &qos,
		.type_information = (const uint8_t *)old->text + old->information_offset,
		.type_information_bytes = old->information_bytes,
		.traits = old->traits,
		.builtin_type = old->builtin_type,
		.data = apus_wire_endpoint_record_data(old),
	};
	int rc;

	apus_wire_endpoint_record_qos(old, partitions, &qos);
	if (expression && announces_filter(r)) {
		/* A name that other readers share goes on meaning their filter. */
		if (old->filter.present && !shares_filter_name(p, r))
			snprintf(name, sizeof(name), "%s",
				 apus_wire_record_text(old, old->filter.name));
		else
			generate_filter_name(r, source.topic, name);
		source.filter_name = name;
		source.filter_class = r->filter_class;
		source.filter_expression = expression;
		source.filter_added = added;
		source.filter_parameters = parameters;
		source.filter_parameter_count = count;
	}
	rc = make_record(p, &source);
	if (rc == 0)
		apus_ctl_domain_add_locators(p, r->worker, r, p->scratch);
	return rc;
}

/* Makes a filtered reader judge arrivals by a predicate ahead of its snapshot. Returns the previous one. */
static const void *judge_arrivals_by(struct apus_reader *r, const void *predicate)
{
	const void *previous;

	apus_dp_worker_take_turn(r->worker);
	previous = r->dp->inbox.filter_context;
	r->dp->inbox.filter_context = predicate;
	apus_dp_worker_end_turn(r->worker);
	return previous;
}

/* Under lock. The predicate passes on, also on failure. Room in the publisher is reserved before the change
 * is announced, and what cannot fail any more is done last: a refused change leaves no trace. */
static int install_filter(struct apus_participant *p, struct apus_reader *r,
			  struct apus_dp_predicate *predicate, const char *expression,
			  const char *const *parameters, uint32_t count, const char *added)
{
	uint64_t generation = r->filter_generation + 1;
	struct apus_ctl_shared_filter *reserved = NULL;
	const uint64_t additions = apus_ctl_refilter_additions(r->endpoint);
	const bool adds_keys = added && strtoull(added, NULL, 10) > additions;
	const void *previous = NULL;
	int rc = refilter_record(p, r, expression, parameters, count, added);

	if (rc == 0)
		rc = apus_ctl_publisher_reserve_filter(p->publisher, r->endpoint, predicate,
						       p->scratch, &reserved);
	if (rc < 0) {
		apus_ctl_filter_free(predicate);
		return rc;
	}
	/* A writer sends the value of an added key once, and may do so before the snapshot is out. */
	if (adds_keys)
		previous = judge_arrivals_by(r, reserved->predicate);
	apus_dp_worker_take_turn(p->control);
	rc = apus_ctl_discovery_change_local(p->discovery, p->scratch, r->endpoint->generation + 1);
	apus_ctl_refilter_begin(p, r->endpoint, additions);
	apus_dp_worker_end_turn(p->control);
	if (rc < 0) {
		if (adds_keys)
			(void)judge_arrivals_by(r, previous);
		apus_ctl_publisher_cancel_filter(p->publisher, reserved);
		return rc;
	}
	apus_ctl_publisher_commit_filter(p->publisher, r->endpoint, reserved, generation);
	r->filter_generation = generation;
	return 0;
}

/* Applies the snapshot and prunes the history. Other threads get the lock between the slices. */
static void await_adoption(struct apus_reader *r)
{
	for (bool is_done = false; !is_done; apus_dp_worker_end_turn(r->worker)) {
		apus_dp_worker_take_turn(r->worker);
		is_done = apus_dp_reader_sweep(r->dp, apus_mono_now());
	}
}

int64_t apus_ctl_reader_set_filter(struct apus_reader *reader, const char *expression,
				   const char *const *parameters, uint32_t parameter_count,
				   const char *added, struct apus_filter_error *error_out)
{
	struct apus_participant *p;
	struct apus_dp_predicate *predicate;
	int64_t result;
	int rc;

	if (!reader)
		return apus_fail_argument();
	p = reader->participant;
	if (!apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	/* The slow part, before anything is touched; a class of the application needs the lock. */
	pthread_mutex_lock(&p->lock);
	rc = compile_for(
		p, reader, reader->topic,
		apus_wire_record_text(reader->endpoint->record, reader->endpoint->record->type),
		expression, parameters, parameter_count, &predicate, error_out);
	if (rc != 0) {
		pthread_mutex_unlock(&p->lock);
		return rc;
	}
	rc = install_filter(p, reader, predicate, expression, parameters, parameter_count, added);
	result = rc ? rc : (int64_t)reader->filter_generation;
	for (struct apus_dp_wait wait = {.worker = reader->worker};
	     rc == 0 && apus_ctl_domain_settle(p);) {
		/* All retired snapshots are in use: let the workers move on. */
		pthread_mutex_unlock(&p->lock);
		apus_dp_wait(&wait, apus_mono_add(apus_mono_now(), APUS_NS_PER_MS));
		pthread_mutex_lock(&p->lock);
	}
	apus_dp_worker_wake(p->control);
	pthread_mutex_unlock(&p->lock);
	if (rc == 0)
		await_adoption(reader);
	return result;
}
