/* SPDX-License-Identifier: Apache-2.0 */
/* Checks of an endpoint's options, with the cause of each refusal; see check.h. */
#include "control/participant/entity/check.h"

#include "base/error.h"
#include "dataplane/writer/stored.h"
#include "wire/cdr/type_check.h"

#include <apus/filter_class.h>
#include <string.h>

#define LOANS_MAX 65536u

static const char *kind_name(bool is_writer)
{
	return is_writer ? "writer" : "reader";
}

static int check_endpoint(const struct apus_participant *p, const char *kind, const char *topic,
			  const struct apus_type *type, uint32_t worker_idx)
{
	const char *rule, *member;

	if (!topic || !type)
		return apus_fail(APUS_EINVAL, "a %s needs options with a topic and a type", kind);
	if (!apus_wire_is_name(topic))
		return apus_fail(APUS_EINVAL, "%s \"%.64s\": a topic name has 1 to %d bytes", kind,
				 topic, APUS_WIRE_NAME_BYTES);
	rule = apus_wire_type_fault(type, &member);
	if (rule)
		return apus_fail(
			APUS_EINVAL, "%s \"%s\": the type descriptor is invalid%s%.80s: %s", kind,
			topic, member ? " at the member " : "", member ? member : "", rule);
	if (worker_idx >= p->worker_count)
		return apus_fail(APUS_EINVAL,
				 "%s \"%s\": worker_idx is %u, but worker.count is only %u", kind,
				 topic, worker_idx, p->worker_count);
	return 0;
}

int apus_ctl_check_writer(const struct apus_participant *p, const struct apus_writer_options *o)
{
	const int rc = check_endpoint(p, "writer", o->topic, o->type, o->worker_idx);

	if (rc == 0 && o->loans > LOANS_MAX)
		return apus_fail(APUS_EINVAL, "writer \"%s\": loans is %u, and can be %u at most",
				 o->topic, o->loans, LOANS_MAX);
	return rc;
}

int apus_ctl_check_parameters(const char *topic, const char *expression,
			      const char *const *parameters, uint32_t count)
{
	for (uint32_t i = 0; expression && count <= APUS_WIRE_FILTER_PARAMETERS_MAX && i < count;
	     i++)
		if (!parameters || !parameters[i])
			return apus_fail(
				APUS_EINVAL,
				"reader \"%s\": filter parameter %u of %u is NULL; pass a string for each",
				topic, i, count);
	return 0;
}

int apus_ctl_check_reader(const struct apus_participant *p, const struct apus_reader_options *o,
			  const void *handle_out)
{
	int rc;

	if (!p || !handle_out)
		return apus_fail(APUS_EINVAL,
				 "a new reader needs a participant and a place for its handle");
	rc = apus_dp_alive(p->fork_count)
		     ? check_endpoint(p, "reader", o->topic, o->type, o->worker_idx)
		     : APUS_ECLOSED;
	if (rc != 0)
		return rc;
	if (o->filter_class &&
	    (!o->filter_class[0] || strlen(o->filter_class) > APUS_CTL_CLASS_BYTES))
		return apus_fail(APUS_EINVAL,
				 "reader \"%s\": a filter class name has 1 to %d bytes", o->topic,
				 APUS_CTL_CLASS_BYTES);
	return apus_ctl_check_parameters(o->topic, o->filter_expression, o->filter_parameters,
					 o->filter_parameter_count);
}

/* The rule of a policy, as control/policy/qos.c checks it. */
static const char *rule_of(int policy)
{
	switch (policy) {
	case APUS_POLICY_DURABILITY: return "durability must be a value of enum apus_durability";
	case APUS_POLICY_DEADLINE:
		return "deadline_ns must be positive, and not below a reader's time_filter_ns";
	case APUS_POLICY_BATCH:
		return "a writer sets both batch_bytes (4 to 65536) and batch_delay_ns, or neither";
	case APUS_POLICY_OWNERSHIP_STRENGTH:
	case APUS_POLICY_WRITER_DATA_LIFECYCLE:
	case APUS_POLICY_TRANSPORT_PRIORITY: return "only a writer has this policy";
	case APUS_POLICY_LIVELINESS: return "the kind must be known and lease_ns positive";
	case APUS_POLICY_TIME_BASED_FILTER:
		return "only a reader has a time filter, which cannot be negative; time_filter_late "
		       "needs a finite one, reliability and no coherent access";
	case APUS_POLICY_PARTITION:
		return "there can be 64 names of 255 bytes, and none can be NULL";
	case APUS_POLICY_HISTORY:
		return "the kind must be KEEP_ALL, or KEEP_LAST with a depth of 1 to 2147483647";
	case APUS_POLICY_RESOURCE_LIMITS:
		return "depth <= max_samples_per_instance <= max_samples must hold";
	case APUS_POLICY_READER_DATA_LIFECYCLE:
	case APUS_POLICY_TYPE_CONSISTENCY:
		return "only a reader has this policy, and its values must be in range";
	case APUS_POLICY_LIFESPAN: return "lifespan_ns must be positive";
	case APUS_POLICY_DATA_REPRESENTATION: return "XCDR1 and XCDR2 may each be listed once";
	default: return "a value is out of range";
	}
}

int apus_ctl_check_qos(const char *topic, const struct apus_qos *qos, bool is_writer,
		       int *policy_out)
{
	int policy;

	if (apus_qos_check(qos, is_writer, &policy) == 0)
		return 0;
	if (policy_out)
		*policy_out = policy;
	return apus_fail(APUS_EQOS,
			 "%s \"%s\": invalid QoS, %s: %s; start from apus_qos_%s_default()",
			 kind_name(is_writer), topic, apus_policy_name(policy), rule_of(policy),
			 kind_name(is_writer));
}

static int exceeds(const char *topic, const char *what, size_t size, const char *setting,
		   uint32_t limit)
{
	return apus_fail(APUS_ELIMIT, "reader \"%s\": %s (%zu) exceeds %s (%u); raise that setting",
			 topic, what, size, setting, limit);
}

int apus_ctl_check_filter_text(const struct apus_participant *p, const char *topic,
			       const char *expression, const char *const *parameters,
			       uint32_t count)
{
	const struct apus_ctl_config *c = &p->config;

	if (!c->filtering)
		return apus_fail(APUS_ENOTSUP, "reader \"%s\": filters need filtering = on", topic);
	if (count > c->filter_parameters)
		return exceeds(topic, "the number of filter parameters", count,
			       "filter.parameter_max_count_per_expression", c->filter_parameters);
	if (strlen(expression) > c->filter_expression_bytes)
		return exceeds(topic, "the length of the filter", strlen(expression),
			       "filter.expression_max_length", c->filter_expression_bytes);
	if (apus_ctl_check_parameters(topic, expression, parameters, count) != 0)
		return APUS_EINVAL;
	for (uint32_t i = 0; i < count; i++) {
		if (strlen(parameters[i]) > c->filter_parameter_bytes)
			return exceeds(topic, "the length of a filter parameter",
				       strlen(parameters[i]), "filter.parameter_max_length",
				       c->filter_parameter_bytes);
	}
	return 0;
}

const struct apus_reader *apus_ctl_reader_with_filter_name(const struct apus_participant *p,
							   const struct apus_reader *self,
							   const char *name)
{
	for (const struct apus_reader *r = p->readers; r; r = r->next) {
		const struct apus_wire_endpoint_record *record = r->endpoint->record;

		if (r != self && record->filter.present &&
		    strcmp(apus_wire_record_text(record, record->filter.name), name) == 0)
			return r;
	}
	return NULL;
}

int apus_ctl_check_filter_name(const struct apus_participant *p,
			       const struct apus_wire_endpoint_record *record)
{
	const char *name = apus_wire_record_text(record, record->filter.name);
	const char *topic = apus_wire_record_text(record, record->topic);
	const struct apus_reader *other = apus_ctl_reader_with_filter_name(p, NULL, name);
	uint8_t ours[16], theirs[16];

	if (!other)
		return 0;
	/* The signature covers the topic, the class, the expression and the parameters. */
	apus_wire_endpoint_record_signature(record, topic, ours);
	apus_wire_endpoint_record_signature(other->endpoint->record, other->topic, theirs);
	if (memcmp(ours, theirs, sizeof(ours)) == 0)
		return 0;
	return apus_fail(APUS_EEXIST,
			 "reader \"%s\": another reader of this participant uses the filter_name "
			 "\"%s\" for a different filter; choose another name, or none",
			 topic, name);
}

/* NOLINTNEXTLINE(misc-no-recursion): apus_type_check() limits the depth. */
bool apus_ctl_type_is_final(const struct apus_type *type)
{
	if (type->kind == APUS_KIND_ARRAY || type->kind == APUS_KIND_SEQUENCE)
		return apus_ctl_type_is_final(type->element);
	if (type->kind != APUS_KIND_STRUCT && type->kind != APUS_KIND_UNION)
		return true;
	for (uint32_t i = 0; i < type->member_count; i++)
		if (!apus_ctl_type_is_final(type->members[i].type))
			return false;
	return type->extensibility == APUS_FINAL;
}

int apus_ctl_check_durable(const struct apus_writer_options *o, const struct apus_qos *qos)
{
	if (o->stores > APUS_STORES_MAX)
		return apus_fail(APUS_EINVAL, "writer \"%s\" can wait for %d stores at most",
				 o->topic, APUS_STORES_MAX);
	if ((o->stores || o->waits_for_stores_only) &&
	    (qos->durability < APUS_TRANSIENT || qos->reliability != APUS_RELIABLE))
		return apus_fail(
			APUS_EQOS,
			"writer \"%s\": to wait for stores, it must be reliable, and TRANSIENT or PERSISTENT",
			o->topic);
	if (o->stream && !*o->stream)
		return apus_fail(APUS_EINVAL, "writer \"%s\": the name of its stream is empty",
				 o->topic);
	if (o->stream && qos->coherent_access)
		return apus_fail(
			APUS_EQOS,
			"writer \"%s\": a coherent set cannot come from several writers; use a stream or coherent access",
			o->topic);
	return 0;
}
