/* SPDX-License-Identifier: Apache-2.0 */
/* Compiles a reader's filter, and changes it while the reader lives. */
#include "base/error.h"
#include "control/filter/keys.h"
#include "control/filter/pool.h"
#include "control/participant/builtin/builtin.h"
#include "control/participant/builtin/refilter.h"
#include "control/participant/entity/check.h"
#include "control/participant/entity/endpoint.h"
#include "control/participant/entity/watch.h"
#include "control/participant/net/net.h"

#include <apus/filter_class.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
	rc = apus_ctl_domain_compile_custom(p, r->filter_class, source,
					    apus_ctl_filter_context(p, r->worker), predicate_out);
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

static bool uses_builtin_sql(const struct apus_participant *p, const struct apus_reader *r)
{
	return !p->config.disable_builtin_sql &&
	       strcmp(r->filter_class, APUS_CTL_FILTER_CLASS) == 0;
}

int apus_ctl_compile_for(struct apus_participant *p, const struct apus_reader *r, const char *topic,
			 const char *type_name, const char *expression,
			 const char *const *parameters, uint32_t count,
			 struct apus_dp_predicate **predicate_out, struct apus_filter_error *error)
{
	const struct apus_filter_source source = {expression, parameters, count, r->type,
						  type_name};

	if (apus_ctl_check_parameters(topic, expression, parameters, count) != 0)
		return APUS_EINVAL;
	if (!expression || uses_builtin_sql(p, r))
		return apus_ctl_domain_compile(p, r->type, expression, parameters, count,
					       predicate_out, error);
	*predicate_out = NULL;
	return compile_custom(p, r, topic, &source, predicate_out, error);
}

int apus_ctl_add_key_filter(const struct apus_participant *p, const struct apus_reader *r,
			    const char *expression, const char *const *parameters, uint32_t count,
			    struct apus_dp_predicate *predicate)
{
	struct apus_ctl_filter_limits limits = apus_ctl_domain_filter_limits(p);
	struct apus_dp_predicate *key_filter;
	int rc;

	if (!predicate || !uses_builtin_sql(p, r) || r->dp->config.sink ||
	    !r->dp->config.inbox.history.keeps_disposes)
		return 0;
	limits.predicate_count = apus_ctl_config_limit(&p->config, &p->config.filter_predicates);
	rc = apus_ctl_filter_compile_key_part(r->type, expression, parameters, count, &limits,
					      &key_filter);
	if (rc == 0)
		apus_dp_predicate_set_key_filter(predicate, key_filter);
	return rc;
}

void apus_ctl_generate_filter_name(const struct apus_reader *r, const char *topic,
				   char name_out[APUS_WIRE_NAME_BYTES + 1])
{
	struct apus_guid guid = apus_reader_guid(r);

	snprintf(name_out, APUS_WIRE_NAME_BYTES + 1, "%.200s_filtered_%u", topic,
		 apus_guid_eid(&guid).value >> 8);
}

bool apus_ctl_announces_filter(const struct apus_reader *r)
{
	return !r->keeps_last_values && !r->resumes;
}

/* Generated names are unique, which spares most readers the search. */
static bool shares_filter_name(const struct apus_participant *p, const struct apus_reader *r)
{
	const char *name =
		apus_wire_record_text(r->endpoint->record, r->endpoint->record->filter.name);
	char generated[APUS_WIRE_NAME_BYTES + 1];

	apus_ctl_generate_filter_name(r, r->topic, generated);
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
		.ros_hash = old->ros_hash,
		.data = apus_wire_endpoint_record_data(old),
	};
	int rc;

	apus_wire_endpoint_record_qos(old, partitions, &qos);
	if (expression && apus_ctl_announces_filter(r)) {
		/* A name that other readers share goes on meaning their filter. */
		if (old->filter.present && !shares_filter_name(p, r))
			snprintf(name, sizeof(name), "%s",
				 apus_wire_record_text(old, old->filter.name));
		else
			apus_ctl_generate_filter_name(r, source.topic, name);
		source.filter_name = name;
		source.filter_class = r->filter_class;
		source.filter_expression = expression;
		source.filter_added = added;
		source.filter_parameters = parameters;
		source.filter_parameter_count = count;
	}
	rc = apus_ctl_make_record(p, &source);
	if (rc == 0)
		apus_ctl_domain_add_locators(p, r->worker, r, p->scratch);
	return rc;
}

/* Makes a filtered reader evaluate a predicate on arrivals ahead of its snapshot. Returns the previous one. */
static const void *filter_arrivals_by(struct apus_reader *r, const void *predicate)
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
		previous = filter_arrivals_by(r, reserved->predicate);
	apus_dp_worker_take_turn(p->control);
	rc = apus_ctl_discovery_change_local(p->discovery, p->scratch, r->endpoint->generation + 1);
	apus_ctl_refilter_begin(p, r->endpoint, additions);
	apus_dp_worker_end_turn(p->control);
	if (rc < 0) {
		if (adds_keys)
			(void)filter_arrivals_by(r, previous);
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
		return apus_fail(APUS_EINVAL, "the reader is NULL");
	p = reader->participant;
	if (!apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	/* The slow part, before anything is touched; a class of the application needs the lock. */
	pthread_mutex_lock(&p->lock);
	rc = apus_ctl_compile_for(
		p, reader, reader->topic,
		apus_wire_record_text(reader->endpoint->record, reader->endpoint->record->type),
		expression, parameters, parameter_count, &predicate, error_out);
	if (rc == 0 && (rc = apus_ctl_add_key_filter(p, reader, expression, parameters,
						     parameter_count, predicate)))
		apus_ctl_filter_free(predicate);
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
