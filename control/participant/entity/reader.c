/* SPDX-License-Identifier: Apache-2.0 */
/* Creates and deletes readers: in the graph, in discovery and in the data plane. */
#include "base/list.h"
#include "base/shared/cancel.h"
#include "base/error.h"
#include "control/filter/filter.h"
#include "control/participant/builtin/builtin.h"
#include "control/participant/durability/durability.h"
#include "control/participant/builtin/security.h"
#include "control/participant/entity/check.h"
#include "control/participant/entity/endpoint.h"
#include "control/participant/entity/event_queue.h"
#include "control/participant/entity/reader_kind.h"
#include "control/participant/entity/reader_limits.h"
#include "control/participant/entity/watch.h"
#include "control/participant/net/feeds.h"
#include "control/participant/net/net.h"
#include "control/participant/shm/shm.h"
#include "control/participant/status/status.h"
#include "wire/discovery/form.h"

#include <stdlib.h>
#include <string.h>

static void configure_reader(struct apus_participant *p, struct apus_reader *r,
			     const struct apus_qos *qos, struct apus_dp_reader_config *c)
{
	struct apus_dp_history_options *h = &c->inbox.history;
	bool keyed = apus_type_is_keyed(r->type);

	memset(c, 0, sizeof(*c));
	c->guid = apus_ctl_next_guid(p, &p->entities->reader_key,
				     keyed ? APUS_EID_READER_KEYED : APUS_EID_READER_KEYLESS);
	c->reliable = qos->reliability == APUS_RELIABLE;
	c->transient_local = qos->durability >= APUS_TRANSIENT_LOCAL;
	c->type = r->type;
	c->representation = apus_ctl_representation_of(qos);
	c->payload_bytes_max = apus_ctl_payload_bytes(p, r->type, qos, false);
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
	h->keeps_disposes = h->keep_all && c->reliable;
	h->depth = qos->depth;
	h->max_samples = qos->max_samples;
	h->max_samples_per_instance = qos->max_samples_per_instance;
	h->deadline_ns = qos->deadline_ns;
	h->deadline_outlives_writers = p->config.reader_has_ros_rules;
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
			  const struct apus_reader_options *o, const struct apus_qos *qos,
			  const struct apus_ctl_reader_kind *kind)
{
	const struct apus_ctl_sink *sink = kind->sink;
	struct apus_dp_reader_config c;
	int rc;

	configure_reader(p, r, qos, &c);
	if (kind->key)
		c.guid = apus_guid_make(&p->prefix,
					(struct apus_eid){kind->key << 8 | c.guid.bytes[15]});
	apus_ctl_reader_limits(p, o, &c);
	c.hides_keys = apus_ctl_security_hides_keys(p, o->topic, o->type);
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
	if (apus_ctl_allows_idle(p, r->worker) && !c.subscriber && !sink)
		apus_ctl_domain_shm_allow_idle(p, NULL, r);
	return prepare_reader(p, r, &c);
}

static int reader_record(struct apus_participant *p, struct apus_reader *r,
			 const struct apus_reader_options *o, const struct apus_qos *qos)
{
	char name[APUS_WIRE_NAME_BYTES + 1];
	struct apus_wire_endpoint_source source = {
		.guid = apus_reader_guid(r),
		.data = o->data ? *o->data : (struct apus_endpoint_data){{0}},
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
	if (p->shm && qos->history == APUS_KEEP_ALL &&
	    r->dp->config.inbox.history.max_samples > APUS_WIRE_KEEP_ALL_SAMPLES)
		source.traits |= APUS_TRAIT_LONG_HISTORY;
	if (o->filter_expression && apus_ctl_announces_filter(r)) {
		source.filter_name = o->filter_name;
		if (!o->filter_name) {
			apus_ctl_generate_filter_name(r, o->topic, name);
			source.filter_name = name;
		}
		source.filter_class = r->filter_class;
		source.filter_expression = o->filter_expression;
		source.filter_parameters = o->filter_parameters;
		source.filter_parameter_count = o->filter_parameter_count;
	}
	rc = apus_ctl_make_record(p, &source);
	if (rc == 0)
		apus_ctl_domain_add_locators(p, r->worker, r, p->scratch);
	return rc;
}

static void unregister_reader(struct apus_reader *r)
{
	apus_dp_worker_take_turn(r->worker);
	if (r->member)
		apus_dp_member_leave(r->member);
	apus_dp_worker_remove_reader(r->worker, r->dp);
	if (r->first_use.target)
		apus_dp_target_forget(r->first_use.target, &r->first_use);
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
			   const struct apus_reader_options *o, const struct apus_qos *qos,
			   struct apus_dp_predicate *predicate)
{
	struct apus_ctl_local local = {.owner = r,
				       .reader_port = &r->dp->port,
				       .type = r->type,
				       .match_limit = r->dp->config.match_max,
				       .ignores_own = r->ignores_own,
				       .board = &r->board};
	int rc = reader_record(p, r, o, qos);

	if (o->never_blocks)
		p->scratch->traits |= APUS_TRAIT_NEVER_BLOCKS;
	if (rc == 0 && o->filter_name && o->filter_expression && apus_ctl_announces_filter(r))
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
	rc = apus_ctl_announce(p, p->scratch, &local, &r->endpoint);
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
		apus_ctl_withdraw(p, r->endpoint);
		apus_ctl_domain_changed(p);
	}
	return rc;
}

/* Under lock. */
static int build_reader(struct apus_participant *p, struct apus_reader *r,
			const struct apus_reader_options *o, const struct apus_qos *qos,
			struct apus_ctl_reader_kind kind)
{
	struct apus_dp_predicate *predicate;
	int rc = apus_ctl_compile_for(p, r, o->topic, o->type_name ? o->type_name : o->type->name,
				      o->filter_expression, o->filter_parameters,
				      o->filter_parameter_count, &predicate, o->filter_error);

	if (rc != 0)
		return rc;
	rc = make_dp_reader(p, r, o, qos, &kind);
	if (rc == 0)
		rc = apus_ctl_add_key_filter(p, r, o->filter_expression, o->filter_parameters,
					     o->filter_parameter_count, predicate);
	if (rc != 0) {
		apus_ctl_filter_free(predicate);
		return rc;
	}
	r->dp->defers_acks = o->defers_acks;
	r->dp->inbox.watch_list = kind.watch_list;
	r->dp->inbox.takes_requests = kind.request_clock != NULL;
	if (kind.request_clock)
		r->dp->inbox.request_clock = *kind.request_clock;
	r->dp->inbox.history.instances.keeps_idle =
		kind.watch_list && r->dp->key_plan->leaf_count == 1;
	apus_ctl_resume_set_up(r, o, &kind);
	return register_reader(p, r, o, qos, predicate);
}

/* With its arena of values and the name of its filter class. NULL without memory. */
static struct apus_reader *allocate_reader(struct apus_participant *p,
					   const struct apus_reader_options *o)
{
	const uint32_t value_bytes = apus_ctl_reader_value_bytes(p, o);
	size_t class_bytes = o->filter_class ? strlen(o->filter_class) + 1 : 0;
	struct apus_reader *r = calloc(1, sizeof(*r) + value_bytes + class_bytes);

	if (!r)
		return NULL;
	r->values = value_bytes ? (uint8_t *)(r + 1) : NULL;
	r->value_bytes = value_bytes;
	if (o->type->size_bytes <= APUS_DP_VALUES_FIXED_MAX)
		r->fixed = apus_wire_fixed_of(o->type, APUS_XCDR1);
	r->value_budget = !value_bytes && p->config.memory_growth ? &p->value_budget : NULL;
	r->filter_class =
		class_bytes ? memcpy((char *)(r + 1) + value_bytes, o->filter_class, class_bytes)
			    : APUS_CTL_FILTER_CLASS;
	return r;
}

static void free_reader(struct apus_reader *r)
{
	if (!r->member || !apus_ctl_event_queue_retire(r))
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
			   const struct apus_reader_options *options,
			   struct apus_ctl_reader_kind kind, struct apus_reader **reader_out)
{
	struct apus_reader *r;
	struct apus_qos qos;
	int rc;

	apus_error_clear();
	rc = apus_ctl_check_reader(participant, options, reader_out);
	if (rc == 0)
		rc = apus_ctl_check_data(options->topic, options->data);
	if (rc == 0)
		rc = apus_ctl_complete_reader_qos(participant, options, &qos);
	if (rc == 0)
		rc = apus_ctl_check_room(participant, options->topic, options->type, &qos, false);
	if (rc == 0 && options->last_value)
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
	r->keeps_last_values = options->last_value;
	r->resumes = kind.resume != NULL;
	r->ignores_own = options->ignores_own;
	r->own_representations = qos.representation_count > 0;
	r->fork_count = participant->fork_count;
	apus_ctl_domain_await_room(participant, false);
	pthread_mutex_lock(&participant->lock);
	if (!kind.is_of_service)
		apus_ctl_membership_join(r, options->topic, qos.reliability == APUS_RELIABLE);
	rc = build_reader(participant, r, options, &qos, kind);
	if (rc != 0)
		apus_ctl_membership_leave(r);
	if (rc == 0) {
		APUS_DLIST_PUSH(participant->readers, r, next, link);
		if (r->subscriber)
			r->subscriber->member_count++;
		apus_ctl_note_created(participant, r->endpoint);
	}
	pthread_mutex_unlock(&participant->lock);
	if (rc != 0) {
		free_reader(r);
		return apus_ctl_explain(participant, options->topic, &qos, false, rc);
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
	APUS_DEFER_CANCEL;
	struct apus_participant *p;

	if (!reader || !apus_dp_alive(reader->fork_count))
		return;
	p = reader->participant;
	apus_ctl_domain_listen_end(p, &reader->listening, &reader->deaf);
	apus_ctl_domain_conditions_end(p, &reader->conditions);
	pthread_mutex_lock(&p->lock);
	APUS_DLIST_REMOVE(reader, next, link);
	apus_ctl_historical_forget(reader);
	unregister_reader(reader);
	apus_ctl_withdraw(p, reader->endpoint);
	apus_ctl_membership_leave(reader);
	if (reader->subscriber)
		reader->subscriber->member_count--;
	apus_ctl_domain_changed(p);
	pthread_mutex_unlock(&p->lock);
	free_reader(reader);
}
