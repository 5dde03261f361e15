/* SPDX-License-Identifier: Apache-2.0 */
/* From XML elements to QoS words; see policies.h. */
#include "tools/qos/policies.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "toolkit/common/qos_words.h"
#include "toolkit/common/text.h"

#define PARTITION_BYTES_MAX 255
#define COUNT_MAX           (1 << 24) /* samples or instances of one history */

/* ---- values: each function returns NULL for one that Apus cannot have ---- */

static const char *without_prefix(const char *text)
{
	return strncmp(text, "DDS_", 4) == 0 ? text + 4 : text;
}

/* DDS_KEEP_ALL_HISTORY_QOS and KEEP_ALL are keep_all. The first of `choices` that fits is taken. */
static const char *as_choice(const struct element *n, const char *choices)
{
	const char *text = without_prefix(xml_text(n));

	for (size_t bytes; *choices; choices += bytes + (choices[bytes] == '|')) {
		bytes = strcspn(choices, "|");
		if (strncasecmp(text, choices, bytes) == 0 && (!text[bytes] || text[bytes] == '_'))
			return tree_format("%.*s", (int)bytes, choices);
	}
	return NULL;
}

static const char *as_switch(const struct element *n)
{
	if (as_choice(n, "true|yes|1|boolean_true"))
		return "on";
	return as_choice(n, "false|no|0|boolean_false") ? "off" : NULL;
}

static const char *as_number(const struct element *n)
{
	return text_to_number(xml_text(n), INT32_MIN, INT32_MAX, &(int64_t){0}) ? xml_text(n)
										: NULL;
}

static const char *as_count(const struct element *n)
{
	return text_to_number(xml_text(n), 1, COUNT_MAX, &(int64_t){0}) ? xml_text(n) : NULL;
}

static const char *as_limit(const struct element *n)
{
	return as_choice(n, "length_unlimited|-1|0|2147483647") ? "auto" : as_count(n);
}

static bool is_infinite(const struct element *n)
{
	return as_choice(n, "duration_infinite|duration_infinity|2147483647|0x7fffffff|4294967295");
}

static const char *as_duration(const struct element *n)
{
	char text[DURATION_TEXT_BYTES];
	int64_t parts[2] = {0};

	if (!n->first)
		return is_infinite(n) ? "inf" : NULL;
	EACH_CHILD (part, n) {
		if (is_infinite(part))
			return "inf";
		if (!node_is(part, "sec|nanosec") ||
		    (!as_choice(part, "duration_zero") &&
		     !text_to_number(xml_text(part), 0, UINT32_MAX,
				     &parts[node_is(part, "nanosec")])))
			return NULL;
	}
	return tree_format("%s", duration_to_text(parts[0] * APUS_SECOND_NS + parts[1], text));
}

static const char *as_period(const struct element *n)
{
	const char *value = as_duration(n);

	return value && strcmp(value, "0s") != 0 ? value : NULL;
}

static bool is_partition(const char *name)
{
	for (const char *c = name; *c; c++)
		if (*c == ';' || iscntrl((unsigned char)*c))
			return false;
	return strlen(name) <= PARTITION_BYTES_MAX && !strstr(name, "$(") && !strstr(name, "${");
}

static const char *as_partitions(const struct element *n)
{
	const char *list = is_partition(xml_text(n)) ? xml_text(n) : NULL;
	int count = 0;

	EACH_CHILD (name, n) {
		if (name->first || !is_partition(xml_text(name)) || ++count > QOS_PARTITIONS_MAX)
			return NULL;
		list = name == n->first ? xml_text(name)
					: tree_format("%s;%s", list, xml_text(name));
	}
	return list;
}

static const char *as_representations(const struct element *n)
{
	const char *list = NULL;

	EACH_CHILD (item, n) {
		const char *one =
			as_choice(item, "xcdr|xcdr1") ? "xcdr1" : as_choice(item, "xcdr2");

		if (!one || (list && strstr(list, one)))
			return NULL;
		list = list ? tree_format("%s;%s", list, one) : one;
	}
	return list;
}

/* ---- fields ---- */

#define HISTORIES   "history|history_qos"
#define LIMITS      "resource_limits|resource_limits_qos"
#define CONSISTENCY "type_consistency|type_consistency_enforcement"

static const struct row {
	const char *word; /* NULL: a part of the word above */
	const char *policy, *member;
	const char *(*read)(const struct element *n);
	enum { BOTH, WRITERS, READERS } side;
	const char *choices; /* if there is no `read` */
} rows[] = {
	[RELIABILITY] = {"reliability", "reliability", "kind", .choices = "reliable|best_effort"},
	[DURABILITY] = {"durability", "durability", "kind",
			.choices = "volatile|transient_local|transient|persistent"},
	[HISTORY] = {"history", HISTORIES, "kind", .choices = "keep_last|keep_all"},
	[DEPTH] = {NULL, HISTORIES, "depth", as_count},
	[LIVELINESS] = {"liveliness", "liveliness", "kind",
			.choices = "automatic|manual_by_participant|manual_by_topic"},
	[LEASE] = {NULL, "liveliness", "lease_duration", as_period},
	[SCOPE] = {"presentation", "presentation", "access_scope",
		   .choices = "instance|topic|group"},
	[COHERENT] = {NULL, "presentation", "coherent_access", as_switch},
	[ORDERED] = {NULL, "presentation", "ordered_access", as_switch},
	[COERCION] = {"type_consistency", CONSISTENCY, "kind", NULL, READERS, "allow|disallow"},
	[VALIDATION] = {NULL, CONSISTENCY, "force_type_validation", as_switch, READERS},
	[PARTITION] = {"partition", "partition", "name|names", as_partitions},
	[MAX_SAMPLES] = {"max_samples", LIMITS, "max_samples", as_limit},
	[MAX_INSTANCES] = {"max_instances", LIMITS, "max_instances", as_limit},
	[MAX_PER_INSTANCE] = {"max_samples_per_instance", LIMITS, "max_samples_per_instance",
			      as_limit},
	[AUTODISPOSE] = {"autodispose", "writer_data_lifecycle",
			 "autodispose_unregistered_instances", as_switch, WRITERS},
	{"max_blocking", "reliability", "max_blocking_time", as_duration, WRITERS},
	{"deadline", "deadline", "period", as_period},
	{"latency_budget", "latency_budget", "duration", as_duration},
	{"lifespan", "lifespan", "duration", as_period},
	{"ownership", "ownership", "kind", .choices = "shared|exclusive"},
	{"strength", "ownership_strength", "value", as_number, WRITERS},
	{"time_filter", "time_based_filter", "minimum_separation", as_duration, READERS},
	{"destination_order", "destination_order", "kind", .choices = "by_reception|by_source"},
	{"transport_priority", "transport_priority|qos", "value|transport_priority", as_number,
	 WRITERS},
	{"autopurge_no_writers", "reader_data_lifecycle", "autopurge_nowriter_samples_delay",
	 as_duration, READERS},
	{"autopurge_disposed", "reader_data_lifecycle", "autopurge_disposed_samples_delay",
	 as_duration, READERS},
	{"representation", "representation|data_representation", "value", as_representations},
	{"ignore_sequence_bounds", CONSISTENCY, "ignore_sequence_bounds", as_switch, READERS},
	{"ignore_string_bounds", CONSISTENCY, "ignore_string_bounds", as_switch, READERS},
	{"ignore_member_names", CONSISTENCY, "ignore_member_names", as_switch, READERS},
	{"prevent_type_widening", CONSISTENCY, "prevent_type_widening", as_switch, READERS},
};
static_assert(sizeof(rows) / sizeof(rows[0]) == FIELD_COUNT, "a field for each row");

static void read_member(struct policies *p, struct element *member, bool is_writer)
{
	for (const struct row *r = rows; r < rows + FIELD_COUNT; r++) {
		const char *value;

		if (r->side == (is_writer ? READERS : WRITERS) ||
		    !node_is(member->parent, r->policy) || !node_is(member, r->member))
			continue;
		value = r->read ? r->read(member) : as_choice(member, r->choices);
		node_use(member);
		EACH_CHILD (part, member)
			node_use(part);
		if (value)
			p->of[r - rows] = value;
		else
			node_remark(
				member,
				tree_format(
					"not carried over: %s/%s, because Apus cannot use its value \"%.80s\"",
					member->parent->name, member->name,
					xml_text(member->first ? member->first : member)));
	}
}

void policies_read(struct policies *p, struct element *entity, bool is_writer)
{
	node_use(entity);
	EACH_CHILD (policy, entity) {
		if (node_is(policy, "topic|qos")) /* Fast DDS */
			policies_read(p, policy, is_writer);
		EACH_CHILD (member, policy)
			read_member(p, member, is_writer);
	}
}

/* ---- limits ---- */

#define KEEP_ALL_SAMPLES 1024 /* the default of the setting history.samples */
#define FAST_DDS_SAMPLES "5000"

/* 0: unlimited. */
static long long limit_of(const struct policies *p, enum field field)
{
	int64_t count = 0;

	return p->of[field] && text_to_number(p->of[field], 1, COUNT_MAX, &count) ? count : 0;
}

const char *policies_complete_limits(struct policies *p, bool is_writer, bool is_fast_dds)
{
	const long long each = limit_of(p, MAX_PER_INSTANCE),
			all = each * limit_of(p, MAX_INSTANCES);
	const char *durability = p->of[DURABILITY];

	if (!p->of[HISTORY] || strcmp(p->of[HISTORY], "keep_all") != 0)
		return NULL;
	if (is_fast_dds && !p->of[MAX_SAMPLES])
		p->of[MAX_SAMPLES] = FAST_DDS_SAMPLES;
	if (!limit_of(p, MAX_SAMPLES) && all > 0 && all <= COUNT_MAX)
		p->of[MAX_SAMPLES] = tree_format("%lld", all);
	if (limit_of(p, MAX_SAMPLES) && !each)
		p->of[MAX_PER_INSTANCE] = p->of[MAX_SAMPLES];
	/* The histories of a transient-local writer and of a best-effort reader grow. */
	if (limit_of(p, MAX_SAMPLES) ||
	    (!is_writer && !each &&
	     (!p->of[RELIABILITY] || strcmp(p->of[RELIABILITY], "reliable") != 0)) ||
	    (is_writer && durability && strcmp(durability, "transient_local") == 0))
		return NULL;
	return tree_format("%lld", each > KEEP_ALL_SAMPLES ? each : KEEP_ALL_SAMPLES);
}

/* ---- words ---- */

static const char *or_else(const char *value, const char *otherwise)
{
	return value ? value : otherwise;
}

static const char *if_on(const char *value, const char *text)
{
	return value && strcmp(value, "on") == 0 ? text : "";
}

/* Puts the value of each word into the word's first field. */
static struct policies join(struct policies p)
{
	const char **of = p.of;

	if (of[HISTORY] ? strcmp(of[HISTORY], "keep_last") == 0 : of[DEPTH] != NULL)
		of[HISTORY] = tree_format("keep_last:%s", or_else(of[DEPTH], "1"));
	if (of[LIVELINESS] || of[LEASE])
		of[LIVELINESS] = tree_format("%s:%s", or_else(of[LIVELINESS], "automatic"),
					     or_else(of[LEASE], "inf"));
	if (of[SCOPE] || of[COHERENT] || of[ORDERED])
		of[SCOPE] = tree_format("%s%s%s", or_else(of[SCOPE], "instance"),
					if_on(of[COHERENT], ";coherent"),
					if_on(of[ORDERED], ";ordered"));
	if (of[COERCION] || of[VALIDATION])
		of[COERCION] = tree_format("%s%s", or_else(of[COERCION], "allow"),
					   if_on(of[VALIDATION], ";validate"));
	return p;
}

static const char *contradiction(const struct policies *joined, bool is_writer)
{
	const char *text = "";
	struct qos_words words;
	struct qos_error error;

	for (int i = 0; i < FIELD_COUNT; i++)
		if (rows[i].word && joined->of[i] && i != PARTITION)
			text = tree_format("%s%s%s=%s", text, *text ? "," : "", rows[i].word,
					   joined->of[i]);
	qos_words_init(&words, is_writer);
	return qos_words_parse(&words, text, is_writer, &error) ? tree_format("%s", error.reason)
								: NULL;
}

const char *quoted(const char *text)
{
	char *result, *at;

	if (!strpbrk(text, "#,\"'") && *text != ';')
		return text;
	at = result = tree_allocate(2 * strlen(text) + 3);
	for (*at++ = '"'; *text; *at++ = *text++)
		if (*text == '"')
			*at++ = '"';
	*at = '"';
	return result;
}

const char *policies_print(const struct policies sides[2])
{
	const struct policies reader = join(sides[false]), writer = join(sides[true]);

	for (int i = 0; i < FIELD_COUNT; i++) {
		const char *w = writer.of[i], *r = reader.of[i];
		const bool is_shared = w && r && strcmp(w, r) == 0;

		if (rows[i].word && w)
			printf("%s%s = %s\n", is_shared ? "" : "writer.", rows[i].word, quoted(w));
		if (rows[i].word && r && !is_shared)
			printf("reader.%s = %s\n", rows[i].word, quoted(r));
	}
	return or_else(contradiction(&writer, true), contradiction(&reader, false));
}
