/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Says why the graph refused an endpoint or a match.
 *
 * A refused endpoint of this participant fails its call, so the cause becomes the last error. All
 * other refusals happen behind the application's back and are logged: once for each local endpoint
 * and cause, or once for the participant if no local endpoint is concerned.
 */
#include "control/graph/internal.h"

#include "base/error.h"
#include "base/log.h"
#include "wire/discovery/form.h"

#include <apus/type.h>
#include <stdio.h>
#include <string.h>

/* Bits of apus_ctl_own.warned. The bits below APUS_POLICY_COUNT stand for the QoS policies. */
enum { WARNED_TYPE = APUS_POLICY_COUNT, WARNED_TYPE_NAME, WARNED_LIMIT };
static_assert(WARNED_LIMIT < 32, "a bit for each cause");

#define VALUE_BYTES 64

static const char *kind_name(bool is_writer)
{
	return is_writer ? "writer" : "reader";
}

static bool has_warned(const struct apus_ctl_endpoint *e, int cause)
{
	return !e->own || (e->own->warned >> cause & 1);
}

/* True the first time that a local endpoint meets a cause. */
static bool is_first(struct apus_ctl_endpoint *e, int cause)
{
	if (has_warned(e, cause))
		return false;
	e->own->warned |= UINT32_C(1) << cause;
	return true;
}

const char *apus_ctl_graph_cause(const struct apus_ctl_graph *g, enum apus_ctl_limit which,
				 enum apus_ctl_room room, char out[APUS_CTL_CAUSE_BYTES])
{
	static const char *const settings[APUS_CTL_LIMITS] = {
		[APUS_CTL_PARTICIPANTS] = "limits.participants",
		[APUS_CTL_LOCAL_ENDPOINTS] = "limits.local_endpoints",
		[APUS_CTL_REMOTE_WRITERS] = "limits.remote_writers",
		[APUS_CTL_REMOTE_READERS] = "limits.remote_readers",
		[APUS_CTL_MATCHES] = "limits.matches",
	};

	if (room == APUS_CTL_AT_LIMIT)
		snprintf(out, APUS_CTL_CAUSE_BYTES, "%s (%u) reached%s", settings[which],
			 apus_ctl_graph_limit(g, which),
			 g->config.grows[which] ? "" : "; raise that setting");
	else if (room == APUS_CTL_AT_BUDGET)
		snprintf(
			out, APUS_CTL_CAUSE_BYTES,
			"memory.budget_mib (%u) leaves no room for more than %u; raise it, or set %s",
			(unsigned)(g->config.budget->limit_bytes >> 20), g->room[which],
			settings[which]);
	else if (room == APUS_CTL_UNVALIDATED)
		snprintf(
			out, APUS_CTL_CAUSE_BYTES,
			"too many participants have not answered at their address; set %s to admit more",
			settings[which]);
	else
		snprintf(out, APUS_CTL_CAUSE_BYTES, "the system has no memory to extend %s",
			 settings[which]);
	return out;
}

int apus_ctl_graph_refuse(struct apus_counter *counter,
			  const struct apus_wire_endpoint_record *record, bool is_local,
			  const char *cause)
{
	const char *kind = kind_name(record->is_writer);
	const char *topic = apus_wire_record_text(record, record->topic);

	apus_counter_add(counter, 1);
	if (is_local)
		return apus_fail(APUS_ELIMIT, "%s \"%s\": %s", kind, topic, cause);
	if (apus_counter_get(counter) == 1)
		apus_warn("remote %s " APUS_GUID_FORMAT " of \"%s\" is ignored: %s", kind,
			  APUS_GUID_ARGS(record->guid), topic, cause);
	return APUS_ELIMIT;
}

void apus_ctl_graph_warn_full(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
			      const struct apus_ctl_endpoint *other, enum apus_ctl_room room)
{
	bool is_own_limit = e->own && e->match_count >= e->own->match_limit;
	char cause[APUS_CTL_CAUSE_BYTES];

	if ((!is_own_limit && room == APUS_CTL_HAS_ROOM) || !is_first(e, WARNED_LIMIT))
		return;
	if (is_own_limit)
		snprintf(cause, sizeof(cause),
			 "max_matches (%u) reached; raise it in the QoS or set "
			 "limits.matches_per_endpoint",
			 e->own->match_limit);
	else
		apus_ctl_graph_cause(g, APUS_CTL_MATCHES, room, cause);
	apus_warn("%s \"%s\" does not match %s " APUS_GUID_FORMAT ": %s", kind_name(e->is_writer),
		  apus_ctl_graph_topic(g, e), kind_name(other->is_writer),
		  APUS_GUID_ARGS(other->guid), cause);
}

/* The last word stands for any value beyond the list, which a peer may announce. */
static const char *word(const char *const *words, unsigned value)
{
	while (value-- > 0 && words[1])
		words++;
	return *words;
}

#define WORD(value, ...) word((const char *const[]){__VA_ARGS__, "unknown", NULL}, value)

static void put_duration(char *out, const char *before, int64_t ns)
{
	if (ns == APUS_INFINITE_NS)
		snprintf(out, VALUE_BYTES, "%sinfinite", before);
	else
		snprintf(out, VALUE_BYTES, "%s%.9g s", before, (double)ns / 1e9);
}

/* What one side asks for in a policy. `out` has VALUE_BYTES and may be returned. */
static const char *policy_value(const struct apus_qos *q, int policy, char *out)
{
	switch (policy) {
	case APUS_POLICY_RELIABILITY:
		return q->reliability == APUS_RELIABLE ? "reliable" : "best effort";
	case APUS_POLICY_DURABILITY:
		return WORD(q->durability, "volatile", "transient local", "transient",
			    "persistent");
	case APUS_POLICY_OWNERSHIP: return WORD(q->ownership, "shared", "exclusive");
	case APUS_POLICY_DESTINATION_ORDER:
		return WORD(q->destination_order, "by reception", "by source");
	case APUS_POLICY_DATA_REPRESENTATION:
		return WORD(q->representations[0], "XCDR1", "XML", "XCDR2");
	case APUS_POLICY_DEADLINE: put_duration(out, "", q->deadline_ns); return out;
	case APUS_POLICY_LATENCY_BUDGET: put_duration(out, "", q->latency_budget_ns); return out;
	case APUS_POLICY_LIVELINESS:
		put_duration(out,
			     WORD(q->liveliness, "automatic, lease ", "by participant, lease ",
				  "by topic, lease "),
			     q->lease_ns);
		return out;
	case APUS_POLICY_PRESENTATION:
		snprintf(out, VALUE_BYTES, "%s scope%s%s",
			 WORD(q->access_scope, "instance", "topic", "group"),
			 q->coherent_access ? ", coherent" : "",
			 q->ordered_access ? ", ordered" : "");
		return out;
	default: return "another value";
	}
}

static void warn_qos(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
		     const struct apus_ctl_endpoint *other, int policy)
{
	const struct apus_ctl_endpoint *writer = e->is_writer ? e : other;
	const struct apus_ctl_endpoint *reader = e->is_writer ? other : e;
	char offered[VALUE_BYTES], requested[VALUE_BYTES];

	if (is_first(e, policy))
		apus_warn(
			"%s \"%s\" does not match %s " APUS_GUID_FORMAT
			": incompatible QoS, %s: the writer offers %s, the reader requests %s%s",
			kind_name(e->is_writer), apus_ctl_graph_topic(g, e),
			kind_name(other->is_writer), APUS_GUID_ARGS(other->guid),
			apus_policy_name(policy),
			policy_value(&writer->record->qos, policy, offered),
			policy_value(&reader->record->qos, policy, requested),
			policy == APUS_POLICY_DATA_REPRESENTATION
				? "; set the representation, or check that the types have the same extensibility"
				: "");
}

/* Why two types of one name do not match. NULL while their TypeObjects are being fetched. */
static const char *type_problem(const struct apus_ctl_type_rule *rule,
				const struct apus_wire_endpoint_record *writer,
				const struct apus_wire_endpoint_record *reader, char *why)
{
	if (!apus_ctl_has_type_hash(writer) || !apus_ctl_has_type_hash(reader))
		return reader->qos.consistency.force_type_validation
			       ? "one side announces no type information, and the reader sets "
				 "force_type_validation"
			       : "one side announces no type information, and type_matching is strict";
	if (reader->qos.consistency.kind == APUS_DISALLOW_TYPE_COERCION || !rule->explain)
		return "the types differ, and the reader disallows type coercion";
	return rule->explain(rule->user, writer, reader, why) ? why : NULL;
}

/* How to get a match although a rule of assignability fails. */
static const char *override_of(const char *why)
{
	if (strstr(why, " in XCDR1"))
		return "; set the writer's QoS representation=xcdr2, or use the same IDL on both sides";
	return strstr(why, " is named ") || strstr(why, " has the id ")
		       ? "; use the same IDL on both sides, or override with the reader's QoS ignore_member_names=on"
		       : "; use the same IDL on both sides, or match by name with the setting announce_types = never";
}

static bool is_guess(const struct apus_wire_endpoint_record *record)
{
	return apus_endpoint_data_is_guess(apus_wire_endpoint_record_data(record));
}

/* counts: the pair also raises the inconsistent-topic status, as soon as its cause is known. */
static void warn_type(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
		      const struct apus_ctl_endpoint *other, bool counts)
{
	char why[APUS_CTL_EXPLAIN_BYTES];
	const char *problem;

	if (!e->own || (counts ? apus_ctl_graph_has_counted(e, other) : has_warned(e, WARNED_TYPE)))
		return;
	problem = apus_ctl_graph_type_conflict(g, e, other);
	if (!problem)
		problem = type_problem(&g->config.types, (e->is_writer ? e : other)->record,
				       (e->is_writer ? other : e)->record, why);
	if (problem && counts)
		apus_ctl_graph_count_inconsistent(g, e, other);
	if (problem && is_first(e, WARNED_TYPE))
		apus_warn("%s \"%s\" does not match %s " APUS_GUID_FORMAT
			  ": incompatible type %s: %s%s",
			  kind_name(e->is_writer), apus_ctl_graph_topic(g, e),
			  kind_name(other->is_writer), APUS_GUID_ARGS(other->guid),
			  apus_wire_record_text(e->record, e->record->type), problem,
			  problem == why ? override_of(why) : "");
}

void apus_ctl_graph_warn_mismatch(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
				  const struct apus_ctl_endpoint *other, int policy)
{
	/* Partitions are how applications keep endpoints apart on purpose. */
	if (policy == APUS_POLICY_TYPE || policy == APUS_POLICY_TYPE_CONSISTENCY)
		warn_type(g, e, other, policy == APUS_POLICY_TYPE && !is_guess(other->record));
	else if (policy != APUS_POLICY_PARTITION && policy < APUS_POLICY_COUNT)
		warn_qos(g, e, other, policy);
}

void apus_ctl_graph_warn_type_name(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
				   const struct apus_wire_endpoint_record *other)
{
	if (is_guess(e->record) || is_guess(other))
		return;
	if (is_first(e, WARNED_TYPE_NAME))
		apus_warn(
			"%s \"%s\" has the type %s and does not match the endpoints of that topic "
			"that have the type %s",
			kind_name(e->is_writer), apus_ctl_graph_topic(g, e),
			apus_wire_record_text(e->record, e->record->type),
			apus_wire_record_text(other, other->type));
}
