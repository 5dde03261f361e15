/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Changing the QoS of writers and readers that exist (DDS 1.4 §2.2.3, the column "changeable"): validated whole,
 * announced, then applied by the data plane, or refused whole.
 */
#include "control/participant/builtin/builtin.h"
#include "control/participant/entity/entities.h"
#include "control/participant/net/net.h"

#include "base/error.h"
#include "control/participant/entity/check.h"
#include "control/participant/entity/rules.h"
#include "wire/discovery/form.h"
#include "dataplane/api/write.h"

#include <stdlib.h>
#include <string.h>

/* --- what may not change --------------------------------------------------------------------------- */

static bool same_limits(const struct apus_qos *a, const struct apus_qos *b)
{
	return a->max_samples == b->max_samples && a->max_instances == b->max_instances &&
	       a->max_samples_per_instance == b->max_samples_per_instance &&
	       a->max_sample_bytes == b->max_sample_bytes && a->max_matches == b->max_matches;
}

static bool same_presentation(const struct apus_qos *a, const struct apus_qos *b)
{
	return a->access_scope == b->access_scope && a->coherent_access == b->coherent_access &&
	       a->ordered_access == b->ordered_access;
}

static bool same_representations(const struct apus_qos *a, const struct apus_qos *b)
{
	return a->representation_count == b->representation_count &&
	       memcmp(a->representations, b->representations,
		      a->representation_count * sizeof(a->representations[0])) == 0;
}

static bool same_consistency(const struct apus_type_consistency *a,
			     const struct apus_type_consistency *b)
{
	return a->kind == b->kind && a->ignore_sequence_bounds == b->ignore_sequence_bounds &&
	       a->ignore_string_bounds == b->ignore_string_bounds &&
	       a->ignore_member_names == b->ignore_member_names &&
	       a->prevent_type_widening == b->prevent_type_widening &&
	       a->force_type_validation == b->force_type_validation;
}

/* The first policy that differs and cannot be changed, or APUS_POLICY_NONE. */
static int immutable(const struct apus_qos *a, const struct apus_qos *b)
{
	const struct {
		bool same;
		int policy;
	} tests[] = {
		{a->durability == b->durability, APUS_POLICY_DURABILITY},
		{same_presentation(a, b), APUS_POLICY_PRESENTATION},
		{a->ownership == b->ownership, APUS_POLICY_OWNERSHIP},
		{a->liveliness == b->liveliness && a->lease_ns == b->lease_ns,
		 APUS_POLICY_LIVELINESS},
		{a->time_filter_late == b->time_filter_late, APUS_POLICY_TIME_BASED_FILTER},
		{a->reliability == b->reliability && a->max_blocking_ns == b->max_blocking_ns,
		 APUS_POLICY_RELIABILITY},
		{a->destination_order == b->destination_order, APUS_POLICY_DESTINATION_ORDER},
		{a->history == b->history && a->depth == b->depth, APUS_POLICY_HISTORY},
		{same_limits(a, b), APUS_POLICY_RESOURCE_LIMITS},
		{same_representations(a, b), APUS_POLICY_DATA_REPRESENTATION},
		{same_consistency(&a->consistency, &b->consistency), APUS_POLICY_TYPE_CONSISTENCY},
		{a->batch_bytes == b->batch_bytes && a->batch_delay_ns == b->batch_delay_ns,
		 APUS_POLICY_BATCH},
	};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(tests); i++)
		if (!tests[i].same)
			return tests[i].policy;
	return APUS_POLICY_NONE;
}

/* The QoS of an endpoint, complete, without partitions: its record's, which names representations also where the
 * application left them open. Under lock. */
static struct apus_qos present(const struct apus_ctl_endpoint *e, bool own_representations)
{
	struct apus_qos qos = e->record->qos;

	if (!own_representations) {
		memset(qos.representations, 0, sizeof(qos.representations));
		qos.representation_count = 0;
	}
	return qos;
}

/* Checks a change from `now` to `wanted`. `next` and `rc` are the results of completing `wanted`. */
static int check(const char *topic, bool is_writer, const struct apus_qos *wanted,
		 struct apus_qos now, const struct apus_qos *next, int rc, int *policy_out)
{
	const int invalid = apus_ctl_check_qos(topic, wanted, is_writer, policy_out);
	int policy;

	if (invalid != 0)
		return invalid;
	policy = rc == 0 ? immutable(&now, next) : APUS_POLICY_PRESENTATION;
	if (policy == APUS_POLICY_NONE)
		return 0;
	*policy_out = policy;
	if (rc != 0 && rc != APUS_EINVAL)
		return rc;
	return apus_fail(APUS_EIMMUTABLE, "%s \"%s\": the %s policy cannot change after creation",
			 is_writer ? "writer" : "reader", topic, apus_policy_name(policy));
}

/* --- announcing ------------------------------------------------------------------------------------ */

/* The present record with another QoS, and other data unless that is NULL, in p->scratch. */
static int make_record(struct apus_participant *p, const struct apus_ctl_endpoint *e,
		       const struct apus_dp_worker *worker, const struct apus_qos *qos,
		       const struct apus_endpoint_data *data)
{
	const struct apus_wire_endpoint_record *old = e->record;
	const char *parameters[APUS_WIRE_FILTER_PARAMETERS_MAX];
	struct apus_wire_endpoint_source source = {
		.guid = e->guid,
		.is_writer = old->is_writer,
		.expects_inline_qos = old->expects_inline_qos,
		.group = old->group,
		.max_sample_bytes = old->max_sample_bytes,
		.topic = apus_ctl_graph_topic(p->graph, e),
		.type = apus_wire_record_text(old, old->type),
		.qos = qos,
		.type_information = (const uint8_t *)old->text + old->information_offset,
		.type_information_bytes = old->information_bytes,
		.traits = old->traits,
		.stream = old->stream,
		.builtin_type = old->builtin_type,
		.ros_hash = old->ros_hash,
		.data = data ? *data : apus_wire_endpoint_record_data(old),
	};
	int rc;

	if (old->filter.present) {
		source.filter_name = apus_wire_record_text(old, old->filter.name);
		source.filter_class = apus_wire_record_text(old, old->filter.class_name);
		source.filter_expression = apus_wire_record_text(old, old->filter.expression);
		source.filter_parameter_count =
			apus_wire_endpoint_record_parameters(old, parameters);
		source.filter_parameters = parameters;
		source.filter_added = apus_wire_record_text(old, old->filter.added);
	}
	rc = apus_wire_endpoint_record_make(&source, p->scratch);
	if (rc == 0)
		apus_ctl_domain_add_locators(p, worker, e->is_writer ? NULL : e->own->local.owner,
					     p->scratch);
	return rc;
}

/* Announces it again and matches it again, unless nothing that others see has changed. */
static int announce_record(struct apus_participant *p, struct apus_ctl_endpoint *e)
{
	int rc;

	if (apus_ctl_graph_says(p->graph, e, p->scratch))
		return 0;
	apus_dp_worker_take_turn(p->control);
	rc = apus_ctl_discovery_change_local(p->discovery, p->scratch, e->generation + 1);
	apus_dp_worker_end_turn(p->control);
	return rc < 0 ? rc : 0;
}

static int announce(struct apus_participant *p, struct apus_ctl_endpoint *e,
		    const struct apus_dp_worker *worker, const struct apus_qos *qos,
		    const struct apus_endpoint_data *data)
{
	const int rc = make_record(p, e, worker, qos, data);

	return rc ? rc : announce_record(p, e);
}

/* --- writers --------------------------------------------------------------------------------------- */

/* Under lock. */
static int change_writer(struct apus_writer *w, const struct apus_qos *next)
{
	struct apus_participant *p = w->participant;
	int rc = announce(p, w->endpoint, w->worker, next, NULL);

	if (rc == 0) {
		apus_dp_writer_turn(w);
		apus_dp_writer_set_flow(w->dp, next->transport_priority, w->dp->flow.rate_limit);
		apus_dp_writer_set_timing(w->dp, next->deadline_ns, next->lifespan_ns,
					  apus_mono_now());
		apus_dp_worker_end_turn(w->worker);
		/* Relaxed: it orders nothing. */
		atomic_store_explicit(&w->autodispose, next->autodispose, memory_order_relaxed);
		apus_ctl_domain_changed(p);
	}
	return rc;
}

static int keep_override(const struct apus_writer *w, struct apus_qos *qos)
{
	const uint8_t history = qos->history;
	const int rc = w->is_feed ? 0 : apus_ctl_rules_reapply(w->participant, w->topic, true, qos);

	if (w->dp->config.directed)
		qos->history = history; /* a replier shows KEEP_ALL at any depth (service.c) */
	return rc;
}

int apus_writer_set_qos(struct apus_writer *writer, const struct apus_qos *qos, int *policy_out)
{
	struct apus_qos wanted, next;
	struct apus_writer_options o = {.qos = &wanted};
	int unused = APUS_POLICY_NONE, rc;

	if (!writer || !qos)
		return apus_fail_argument();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	o.topic = writer->topic;
	o.type = writer->type;
	o.publisher = writer->publisher;
	o.worker_idx = writer->publisher ? writer->publisher->worker_idx : 0;
	wanted = *qos;
	rc = keep_override(writer, &wanted);
	if (rc == 0)
		rc = apus_dp_dequeue_all(writer,
					 (struct apus_mono){0}); /* they keep their partition */
	if (rc != 0)
		return rc;
	apus_ctl_domain_await_room(writer->participant, true);
	pthread_mutex_lock(&writer->participant->lock);
	rc = apus_ctl_complete_writer_qos(writer->participant, &o, &next);
	rc = check(o.topic, true, &wanted, present(writer->endpoint, writer->own_representations),
		   &next, rc, policy_out ? policy_out : &unused);
	if (rc == 0)
		rc = change_writer(writer, &next);
	pthread_mutex_unlock(&writer->participant->lock);
	return rc;
}

int apus_writer_set_strength(struct apus_writer *writer, int32_t strength)
{
	const char *names[APUS_WIRE_PARTITIONS_MAX];
	struct apus_qos next;
	int rc;

	if (!writer)
		return apus_fail_argument();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	apus_ctl_domain_await_room(writer->participant, true);
	pthread_mutex_lock(&writer->participant->lock);
	next = present(writer->endpoint, writer->own_representations);
	next.strength = strength;
	next.partition_count =
		apus_wire_endpoint_record_partitions(writer->endpoint->record, names);
	next.partitions = names;
	rc = keep_override(writer, &next);
	if (rc == 0 && next.ownership == APUS_EXCLUSIVE)
		rc = change_writer(writer, &next);
	else if (rc == 0)
		rc = apus_fail(APUS_EINVAL, "writer \"%s\": a strength needs exclusive ownership",
			       writer->topic);
	pthread_mutex_unlock(&writer->participant->lock);
	return rc;
}

/* --- readers --------------------------------------------------------------------------------------- */

/* Under lock. */
static int change_reader(struct apus_reader *r, const struct apus_qos *next)
{
	struct apus_participant *p = r->participant;
	const struct apus_dp_reader_timing timing = {
		.deadline_ns = next->deadline_ns,
		.separation_ns = next->time_filter_ns,
		.lifespan_ns = next->lifespan_ns,
		.purge_no_writers_ns = apus_ctl_domain_purge_delay(next->autopurge_no_writers_ns),
		.purge_disposed_ns = apus_ctl_domain_purge_delay(next->autopurge_disposed_ns),
	};
	int rc = announce(p, r->endpoint, r->worker, next, NULL);

	if (rc != 0)
		return rc;
	apus_dp_reader_turn(r);
	apus_dp_reader_set_timing(r->dp, &timing, apus_mono_now());
	apus_dp_worker_end_turn(r->worker);
	apus_ctl_domain_changed(p);
	return 0;
}

int apus_reader_set_qos(struct apus_reader *reader, const struct apus_qos *qos, int *policy_out)
{
	struct apus_qos wanted, next;
	struct apus_reader_options o = {.qos = &wanted};
	int unused = APUS_POLICY_NONE, rc;

	if (!reader || !qos)
		return apus_fail_argument();
	if (!apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	o.topic = reader->topic;
	o.type = reader->type;
	o.subscriber = reader->subscriber;
	o.worker_idx = reader->subscriber ? reader->subscriber->worker_idx : 0;
	wanted = *qos;
	rc = apus_ctl_rules_reapply(reader->participant, reader->topic, false, &wanted);
	if (rc != 0)
		return rc;
	apus_ctl_domain_await_room(reader->participant, false);
	pthread_mutex_lock(&reader->participant->lock);
	rc = apus_ctl_complete_reader_qos(reader->participant, &o, &next);
	rc = check(o.topic, false, &wanted, present(reader->endpoint, reader->own_representations),
		   &next, rc, policy_out ? policy_out : &unused);
	if (rc == 0)
		rc = change_reader(reader, &next);
	pthread_mutex_unlock(&reader->participant->lock);
	return rc;
}

/* --- user, topic and group data -------------------------------------------------------------------- */

static int set_data(struct apus_participant *p, struct apus_ctl_endpoint *e, const char *topic,
		    const struct apus_dp_worker *worker, const struct apus_endpoint_data *data)
{
	const char *names[APUS_WIRE_PARTITIONS_MAX];
	struct apus_qos qos;
	int rc = apus_ctl_check_data(topic, data);

	if (rc != 0)
		return rc;
	apus_ctl_domain_await_room(p, e->is_writer);
	pthread_mutex_lock(&p->lock);
	apus_wire_endpoint_record_qos(e->record, names, &qos);
	rc = announce(p, e, worker, &qos, data);
	if (rc == 0)
		apus_ctl_domain_changed(p);
	pthread_mutex_unlock(&p->lock);
	return rc;
}

int apus_writer_set_data(struct apus_writer *writer, const struct apus_endpoint_data *data)
{
	if (!writer || !data)
		return apus_fail(APUS_EINVAL, "a writer and its data are needed");
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	return set_data(writer->participant, writer->endpoint, writer->topic, writer->worker, data);
}

int apus_reader_set_data(struct apus_reader *reader, const struct apus_endpoint_data *data)
{
	if (!reader || !data)
		return apus_fail(APUS_EINVAL, "a reader and its data are needed");
	if (!apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	return set_data(reader->participant, reader->endpoint, reader->topic, reader->worker, data);
}

int apus_ctl_reader_set_group_data(struct apus_reader *reader, struct apus_bytes group_data)
{
	struct apus_endpoint_data data = apus_wire_endpoint_record_data(reader->endpoint->record);
	const char *names[APUS_WIRE_PARTITIONS_MAX];
	struct apus_qos qos;
	int rc;

	data.group_data = group_data;
	apus_wire_endpoint_record_qos(reader->endpoint->record, names, &qos);
	rc = announce(reader->participant, reader->endpoint, reader->worker, &qos, &data);
	if (rc == 0)
		apus_ctl_domain_changed(reader->participant);
	return rc;
}

int apus_reader_set_never_block(struct apus_reader *reader, bool never_block)
{
	struct apus_participant *p;
	int rc;

	if (!reader)
		return apus_fail_argument();
	if (!apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	p = reader->participant;
	apus_ctl_domain_await_room(p, false);
	pthread_mutex_lock(&p->lock);
	apus_ctl_graph_record(p->graph, reader->endpoint, p->scratch);
	apus_ctl_domain_add_locators(p, reader->worker, reader, p->scratch);
	p->scratch->traits &= (uint16_t)~APUS_TRAIT_NEVER_BLOCKS;
	p->scratch->traits |= never_block ? APUS_TRAIT_NEVER_BLOCKS : 0;
	rc = announce_record(p, reader->endpoint);
	if (rc == 0)
		apus_ctl_domain_changed(p);
	pthread_mutex_unlock(&p->lock);
	return rc;
}

/* --- looking --------------------------------------------------------------------------------------- */

static int get_qos(struct apus_participant *p, const struct apus_ctl_endpoint *e,
		   bool own_representations, struct apus_qos *qos_out, const char **names_out,
		   uint32_t max)
{
	const char *names[APUS_WIRE_PARTITIONS_MAX];
	uint32_t count;

	pthread_mutex_lock(&p->lock);
	count = apus_wire_endpoint_record_partitions(e->record, names);
	if (count <= max) {
		*qos_out = present(e, own_representations);
		qos_out->partition_count = count;
		qos_out->partitions = count ? names_out : NULL;
		for (uint32_t i = 0; i < count; i++)
			names_out[i] = names[i];
	}
	pthread_mutex_unlock(&p->lock);
	return count <= max
		       ? 0
		       : apus_fail(APUS_ELIMIT,
				   "the endpoint has %u partitions, and the array has room for %u",
				   count, max);
}

int apus_writer_qos(struct apus_writer *writer, struct apus_qos *qos_out, const char **names_out,
		    uint32_t max)
{
	if (!writer || !qos_out || (!names_out && max))
		return apus_fail_argument();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	return get_qos(writer->participant, writer->endpoint, writer->own_representations, qos_out,
		       names_out, max);
}

int apus_reader_qos(struct apus_reader *reader, struct apus_qos *qos_out, const char **names_out,
		    uint32_t max)
{
	if (!reader || !qos_out || (!names_out && max))
		return apus_fail_argument();
	if (!apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	return get_qos(reader->participant, reader->endpoint, reader->own_representations, qos_out,
		       names_out, max);
}
