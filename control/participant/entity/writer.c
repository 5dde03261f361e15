/* SPDX-License-Identifier: Apache-2.0 */
/* Creates and deletes writers: in the graph, in discovery and in the data plane. */
#include "base/list.h"
#include "base/shared/cancel.h"
#include "base/error.h"
#include "base/shared/stream_guid.h"
#include "base/log.h"
#include "control/participant/builtin/builtin.h"
#include "control/participant/durability/durability.h"
#include "control/participant/net/introduction.h"
#include "control/participant/builtin/security.h"
#include "control/participant/entity/check.h"
#include "control/participant/entity/endpoint.h"
#include "control/participant/entity/event_queue.h"
#include "control/participant/entity/writer_limits.h"
#include "control/participant/net/net.h"
#include "control/participant/shm/shm.h"
#include "control/participant/status/status.h"
#include "control/types/traits.h"
#include "dataplane/api/write.h"
#include "dataplane/core/keyplan.h"
#include "wire/cdr/explain.h"
#include "wire/cdr/in_place.h"
#include "wire/cdr/transcode.h"
#include "wire/discovery/form.h"

#include <apus/raw.h>
#include <stdlib.h>
#include <string.h>

static void configure_writer(struct apus_participant *p, struct apus_writer *w,
			     const struct apus_writer_options *o, const struct apus_qos *qos,
			     struct apus_dp_writer_config *c)
{
	bool keyed = w->key_plan->max_bytes != 0;

	c->directed = c->role == APUS_DP_WRITES_REPLIES;
	c->guid = apus_ctl_next_guid(p, &p->entities->writer_key,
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
	c->cache.payload_bytes_max = apus_ctl_payload_bytes(p, w->type, qos, true);
	c->cache.key_bytes_max = w->key_plan->max_bytes;
	/* The key of an opaque type is its key hash, which no payload holds. */
	c->key_plan = w->type == apus_type_opaque(true) ? NULL : w->key_plan;
	c->key_path = c->key_plan
			      ? apus_dp_keyplan_path(c->key_plan, w->representation == APUS_XCDR2)
			      : NULL;
	c->type = w->type;
	c->representation = w->representation;
	c->may_transcode =
		(!w->own_representations && apus_ctl_type_is_extensible(w->type)) ||
		apus_wire_needs_translation(w->type, APUS_WIRE_FAST_DDS_3, w->representation);
	c->cache.loaned_slots = w->loan_max;
	apus_ctl_writer_limits(p, w, o, c);
}

/* Touching its slots is most of what an endpoint takes to make, and no other thread knows of it yet: the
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

static int make_dp_writer(struct apus_participant *p, struct apus_writer *w,
			  const struct apus_writer_options *o, const struct apus_qos *qos,
			  struct apus_ctl_writer_purpose purpose)
{
	struct apus_dp_writer_config c = {.role = (uint8_t)purpose.role,
					  .reply_depth = purpose.reply_depth,
					  .stores = (uint8_t)(o->stores ? o->stores : 1),
					  .waits_for_stores_only = o->waits_for_stores_only};
	int rc;

	if (o->stream) {
		c.stream = apus_stream_guid(o->topic, o->stream);
		w->answers = calloc(1, sizeof(*w->answers));
		if (!w->answers)
			return APUS_ENOMEM;
	}
	configure_writer(p, w, o, qos, &c);
	rc = apus_ctl_check_writer_fits(w->worker, o->topic, &c);
	if (rc != 0)
		return rc;
	c.cache.shares_later = apus_ctl_allows_idle(p, w->worker) && writer_may_idle(&c) &&
			       p->config.memory_hugepages != APUS_CTL_HUGE_ON;
	rc = prepare_writer(p, w, &c);
	if (rc != 0)
		return rc;
	/* The first call of a service should not pay for the set-up of idle matches. */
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
			   const struct apus_writer_options *o, const struct apus_qos *qos)
{
	struct apus_wire_endpoint_source source = {
		.guid = apus_writer_guid(w),
		.is_writer = true,
		.data = o->data ? *o->data : (struct apus_endpoint_data){{0}},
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
				       .sole_peer = o->sole_reader ? *o->sole_reader
								   : (struct apus_guid){{0}},
				       .context = apus_ctl_filter_context(p, w->worker)};
	int rc = apus_ctl_make_record(p, &source);

	if (rc != 0)
		return rc;
	apus_ctl_domain_add_locators(p, w->worker, NULL, p->scratch);
	apus_dp_worker_take_turn(w->worker);
	apus_dp_worker_make_room(w->worker);
	rc = apus_dp_worker_add_writer(w->worker, w->dp);
	apus_dp_worker_end_turn(w->worker);
	if (rc != 0)
		return rc;
	rc = apus_ctl_announce(p, p->scratch, &local, &w->endpoint);
	if (rc == 0) {
		w->topic = apus_ctl_graph_topic(p->graph, w->endpoint);
		apus_dp_worker_take_turn(w->worker);
		w->dp->topic = w->topic;
		apus_dp_worker_end_turn(w->worker);
		return 0;
	}
	unregister_writer(w);
	return rc;
}

static void free_writer(struct apus_writer *w)
{
	apus_dp_write_ring_destroy(w);
	apus_dp_writer_destroy(w->dp);
	apus_dp_keyplan_release(w->key_plan);
	apus_dp_board_fini(&w->board);
	free(w->answers);
	free(w->received);
	free(w->lent);
	free(w);
}

int apus_ctl_writer_create(struct apus_participant *participant,
			   const struct apus_writer_options *options,
			   struct apus_ctl_writer_purpose purpose, struct apus_writer **writer_out)
{
	APUS_DEFER_CANCEL;
	struct apus_writer *w;
	struct apus_qos qos;
	int rc;

	if (!participant || !writer_out)
		return apus_fail(APUS_EINVAL,
				 "a new writer needs a participant and a place for its handle");
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	apus_error_clear();
	rc = apus_ctl_check_writer(participant, options);
	if (rc == 0)
		rc = apus_ctl_check_data(options->topic, options->data);
	if (rc == 0)
		rc = apus_ctl_complete_writer_qos(participant, options, &qos);
	if (rc == 0 && options->loans && !apus_wire_has_sequence(options->type) &&
	    !apus_wire_says_plain(options->type, apus_ctl_representation_of(&qos) == APUS_XCDR2))
		rc = apus_wire_fail_layout(
			options->topic,
			"loans need a type with a sequence, or one whose memory layout is its wire format",
			options->type, apus_ctl_representation_of(&qos));
	if (rc == 0)
		rc = apus_ctl_check_durable(options, &qos);
	if (rc == 0)
		rc = apus_ctl_check_room(participant, options->topic, options->type, &qos, true);
	if (rc != 0)
		return rc;
	w = calloc(1, sizeof(*w));
	if (!w)
		return APUS_ENOMEM;
	w->participant = participant;
	w->worker = participant->workers[options->worker_idx];
	w->type = options->type;
	w->publisher = options->publisher;
	w->representation = (uint8_t)apus_ctl_representation_of(&qos);
	w->fixed = apus_wire_fixed_of(w->type, w->representation);
	/* Relaxed: no other thread knows it yet. */
	atomic_store_explicit(&w->autodispose, qos.autodispose, memory_order_relaxed);
	w->own_representations = qos.representation_count > 0;
	w->max_blocking_ns = qos.max_blocking_ns;
	w->orders_by_source = qos.destination_order == APUS_BY_SOURCE;
	w->loan_max = options->loans;
	w->is_feed = purpose.is_feed;
	/* A store finds the keys of a built-in type by its name. */
	w->has_opaque_keys =
		w->type == apus_type_opaque(true) &&
		!(w->is_feed && options->type_name && apus_type_builtin(options->type_name));
	w->fork_count = participant->fork_count;
	apus_ctl_domain_await_room(participant, true);
	pthread_mutex_lock(&participant->lock);
	rc = apus_dp_keyplan_acquire(
		w->type, APUS_DP_KEY_BYTES_MAX,
		apus_ctl_security_hides_keys(participant, options->topic, options->type),
		&w->key_plan);
	if (rc == 0 && w->loan_max && apus_wire_has_sequence(w->type) &&
	    !(w->lent = calloc(w->loan_max, sizeof(*w->lent))))
		rc = APUS_ENOMEM;
	if (rc == 0)
		rc = make_dp_writer(participant, w, options, &qos, purpose);
	if (rc == 0 && !purpose.role && needs_write_ring(participant, w))
		rc = apus_dp_write_ring_create(w, participant->config.send_ring_bytes);
	if (rc == 0)
		rc = register_writer(participant, w, options, &qos);
	if (rc == 0) {
		APUS_DLIST_PUSH(participant->writers, w, next, link);
		if (w->publisher)
			w->publisher->member_count++;
		if (apus_dp_is_finite(qos.lease_ns))
			apus_ctl_domain_alive_add(participant, w);
		apus_ctl_durability_expect(participant, w);
		apus_ctl_note_created(participant, w->endpoint);
	}
	pthread_mutex_unlock(&participant->lock);
	if (rc != 0) {
		free_writer(w);
		return apus_ctl_explain(participant, options->topic, &qos, true, rc);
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

/* The instances of a stream belong to all its writers, and a writer for one reader only repeats others. */
static bool disposes_on_delete(const struct apus_writer *w)
{
	return w->participant->config.dispose_on_delete && !w->dp->config.role &&
	       !w->dp->config.stream.bytes[15] && !w->endpoint->own->local.sole_peer.bytes[15];
}

/* Moves the samples of a write ring into the history. Returns false if some are lost. */
static bool dequeue(struct apus_writer *w, struct apus_mono *linger_until)
{
	const struct apus_mono began = apus_mono_now();
	int rc;

	do
		rc = apus_dp_dequeue_all(w, *linger_until);
	while (rc == APUS_ETIMEDOUT && apus_dp_extend_linger(w, began, linger_until));
	if (rc != 0) {
		apus_dp_warn_of_rest(w->dp, APUS_DP_DELETION, APUS_DP_REST_QUEUED, 0);
		apus_log_flush_to_stderr();
	}
	apus_dp_write_ring_destroy(w);
	return rc == 0;
}

static void destroy_writer(struct apus_writer *writer, struct apus_mono *linger_until,
			   bool ends_with_participant)
{
	struct apus_participant *p = writer->participant;
	bool is_lost;

	apus_ctl_domain_listen_end(p, &writer->listening, &writer->deaf);
	apus_ctl_domain_conditions_end(p, &writer->conditions);
	apus_ctl_event_queue_remove_writer(writer);
	is_lost = !dequeue(writer, linger_until);
	apus_ctl_durability_await(p, writer);
	if (disposes_on_delete(writer))
		is_lost |= !apus_ctl_dispose_instances(writer, linger_until);
	/* A store that does not linger repeats an unfinished feed, so that is worth no warning. */
	if (!writer->is_feed || p->config.linger_ns)
		is_lost |= apus_dp_end_writer(writer, linger_until);
	if (writer->publisher || writer->dp->seq.last > 0) /* it may have sent something */
		apus_ctl_introduction_await(writer, *linger_until);
	pthread_mutex_lock(&p->lock);
	apus_ctl_note_loss(writer, is_lost, ends_with_participant);
	apus_ctl_durability_check(p, writer);
	APUS_DLIST_REMOVE(writer, next, link);
	/* First out of the worker, so that nothing uses the port any more; then out of the domain. */
	unregister_writer(writer);
	if (!writer->dp->config.directed)
		p->departures.own_last = writer->dp->seq.last;
	apus_ctl_withdraw(p, writer->endpoint);
	p->departures.own_last = 0;
	if (writer->publisher)
		writer->publisher->member_count--;
	if (apus_dp_is_finite(writer->dp->config.lease_ns))
		apus_ctl_domain_alive_remove(p);
	apus_ctl_domain_shm_forget(p, writer);
	apus_ctl_domain_changed(p);
	pthread_mutex_unlock(&p->lock);
	free_writer(writer);
}

void apus_writer_destroy(struct apus_writer *writer)
{
	APUS_DEFER_CANCEL;
	struct apus_mono linger_until;

	if (!writer || !apus_dp_alive(writer->fork_count))
		return;
	linger_until = linger_deadline(writer->participant);
	apus_dp_begin_ending(writer, apus_mono_now());
	destroy_writer(writer, &linger_until, false);
}

void apus_ctl_domain_delete_entities(struct apus_participant *p)
{
	const struct apus_mono now = apus_mono_now();
	struct apus_mono linger_until = linger_deadline(p);

	for (struct apus_writer *w = p->writers; w; w = w->next)
		apus_dp_begin_ending(w, now);
	while (p->writers)
		destroy_writer(p->writers, &linger_until, true);
	apus_ctl_event_queues_destroy(p);
	while (p->readers)
		apus_reader_destroy(p->readers);
	while (p->entities->publishers)
		apus_publisher_destroy(p->entities->publishers);
	while (p->entities->subscribers)
		apus_subscriber_destroy(p->entities->subscribers);
}
