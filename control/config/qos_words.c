/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The table of QoS words; see qos_words.h. Each row can read its value into a QoS and print it from
 * one; adding a policy is adding a row.
 */
#include "control/config/qos_words.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <apus/log.h>
#include <apus/type.h>

#include "base/error.h"
#include "base/shared/units.h"
#include "control/config/internal.h"

#define VALUE_BYTES_MAX     512
#define DURATION_TEXT_BYTES 32
#define PROFILE             "profile="

/* What words are read into. */
struct qos_words {
	struct apus_qos *qos;
	struct apus_qos_names *names;
};

/* Whom a word is for. */
enum side { BOTH, WRITERS, READERS };

struct word {
	const char *name;
	const char *values; /* what would be right, for messages */
	int policy;
	enum side side;
	bool (*read)(struct qos_words *words, const char *value);
	/* Prints the value, or "" if it is the default and not worth a word. NULL = never printed. */
	void (*print)(const struct apus_qos *qos, char out[VALUE_BYTES_MAX]);
};

/* ---- values ------------------------------------------------------------------------------------- */

/* The range is narrower than 64 bits, so it also refuses what strtoll() has saturated. */
static bool text_to_number(const char *text, int32_t min, int32_t max, int64_t *out)
{
	const char *digits = text + (*text == '-');

	*out = strtoll(text, NULL, 10);
	return *digits && !digits[strspn(digits, "0123456789")] && *out >= min && *out <= max;
}

static bool text_to_duration(const char *text, int64_t *ns_out)
{
	return apus_ctl_duration_parse(text, ns_out) == 0;
}

static const char *duration_to_text(int64_t ns, char out[DURATION_TEXT_BYTES])
{
	return ns && apus_ctl_duration_format(ns, out, DURATION_TEXT_BYTES) == 0 ? out : "0s";
}

/* Index of `value` among words separated by '|', or -1. */
static int choice(const char *value, const char *words)
{
	size_t bytes = strlen(value);

	for (int i = 0;; i++) {
		size_t length = strcspn(words, "|");

		if (length == bytes && strncasecmp(words, value, bytes) == 0)
			return i;
		if (!words[length])
			return -1;
		words += length + 1;
	}
}

static bool read_choice(const char *value, const char *words, uint8_t *out)
{
	int found = choice(value, words);

	if (found < 0)
		return false;
	*out = (uint8_t)found;
	return true;
}

static bool read_switch(const char *value, bool *out)
{
	int found = choice(value, "off|on|false|true|no|yes");

	if (found >= 0)
		*out = found % 2;
	return found >= 0;
}

static bool read_count(const char *value, uint32_t *out)
{
	int64_t count;

	if (!text_to_number(value, 1, INT32_MAX, &count))
		return false;
	*out = (uint32_t)count;
	return true;
}

/* "auto" takes back a limit of a base profile or of the program. */
static bool read_limit(const char *value, uint32_t *out)
{
	*out = 0;
	return strcasecmp(value, "auto") == 0 || read_count(value, out);
}

static void print_choice(uint8_t value, const char *const *names, size_t count, char *out)
{
	strcpy(out, value < count ? names[value] : "unknown");
}

static void print_duration(int64_t ns, int64_t silent_ns, char *out)
{
	char text[DURATION_TEXT_BYTES];

	strcpy(out, ns == silent_ns ? "" : duration_to_text(ns, text));
}

/* ---- the words ---------------------------------------------------------------------------------- */

#define RELIABILITIES "best_effort|reliable"
static bool read_reliability(struct qos_words *w, const char *value)
{
	return read_choice(value, RELIABILITIES, &w->qos->reliability);
}

static void print_reliability(const struct apus_qos *qos, char *out)
{
	print_choice(qos->reliability, (const char *const[]){"best_effort", "reliable"}, 2, out);
}

#define DURABILITIES "volatile|transient_local|transient|persistent"
static bool read_durability(struct qos_words *w, const char *value)
{
	return read_choice(value, DURABILITIES, &w->qos->durability);
}

static void print_durability(const struct apus_qos *qos, char *out)
{
	static const char *const names[] = {"volatile", "transient_local", "transient",
					    "persistent"};

	print_choice(qos->durability, names, 4, out);
}

static bool read_history(struct qos_words *w, const char *value)
{
	if (strcasecmp(value, "keep_all") == 0) {
		w->qos->history = APUS_KEEP_ALL;
	} else {
		if (strncasecmp(value, "keep_last:", 10) != 0 ||
		    !read_count(value + 10, &w->qos->depth))
			return false;
		w->qos->history = APUS_KEEP_LAST;
	}
	return true;
}

static void print_history(const struct apus_qos *qos, char *out)
{
	if (qos->history == APUS_KEEP_ALL)
		strcpy(out, "keep_all");
	else
		snprintf(out, VALUE_BYTES_MAX, "keep_last:%u", qos->depth);
}

static bool read_deadline(struct qos_words *w, const char *value)
{
	return text_to_duration(value, &w->qos->deadline_ns);
}

static void print_deadline(const struct apus_qos *qos, char *out)
{
	print_duration(qos->deadline_ns, APUS_INFINITE_NS, out);
}

#define LIVELINESSES "automatic|manual_by_participant|manual_by_topic"
static bool read_liveliness(struct qos_words *w, const char *value)
{
	char kind[32];
	size_t bytes = strcspn(value, ":");

	if (bytes >= sizeof(kind) || !value[bytes])
		return false;
	memcpy(kind, value, bytes);
	kind[bytes] = '\0';
	return read_choice(kind, LIVELINESSES, &w->qos->liveliness) &&
	       text_to_duration(value + bytes + 1, &w->qos->lease_ns) && w->qos->lease_ns > 0;
}

static void print_liveliness(const struct apus_qos *qos, char *out)
{
	static const char *const names[] = {"automatic", "manual_by_participant",
					    "manual_by_topic"};
	char lease[DURATION_TEXT_BYTES];

	if (qos->liveliness == APUS_AUTOMATIC && qos->lease_ns == APUS_INFINITE_NS)
		strcpy(out, "");
	else
		snprintf(out, VALUE_BYTES_MAX, "%s:%s",
			 qos->liveliness < 3 ? names[qos->liveliness] : "unknown",
			 duration_to_text(qos->lease_ns, lease));
}

static bool read_ownership(struct qos_words *w, const char *value)
{
	return read_choice(value, "shared|exclusive", &w->qos->ownership);
}

static void print_ownership(const struct apus_qos *qos, char *out)
{
	strcpy(out, qos->ownership == APUS_EXCLUSIVE ? "exclusive" : "");
}

static bool read_strength(struct qos_words *w, const char *value)
{
	int64_t strength;

	if (!text_to_number(value, INT32_MIN, INT32_MAX, &strength))
		return false;
	w->qos->strength = (int32_t)strength;
	return true;
}

static void print_strength(const struct apus_qos *qos, char *out)
{
	*out = '\0';
	if (qos->strength != 0)
		snprintf(out, VALUE_BYTES_MAX, "%d", qos->strength);
}

static bool read_lifespan(struct qos_words *w, const char *value)
{
	return text_to_duration(value, &w->qos->lifespan_ns) && w->qos->lifespan_ns > 0;
}

static void print_lifespan(const struct apus_qos *qos, char *out)
{
	print_duration(qos->lifespan_ns, APUS_INFINITE_NS, out);
}

static bool read_time_filter(struct qos_words *w, const char *value)
{
	return text_to_duration(value, &w->qos->time_filter_ns);
}

static void print_time_filter(const struct apus_qos *qos, char *out)
{
	print_duration(qos->time_filter_ns, 0, out);
}

static bool read_time_filter_late(struct qos_words *w, const char *value)
{
	return read_switch(value, &w->qos->time_filter_late);
}

static bool read_partition(struct qos_words *w, const char *value)
{
	/* read_words() limits a word to the size of this text. */
	char *rest = strcpy(w->names->text, value), *name;

	w->qos->partitions = w->names->partitions;
	w->qos->partition_count = 0;
	while ((name = strsep(&rest, ";"))) {
		if (!*name || w->qos->partition_count == APUS_ARRAY_LENGTH(w->names->partitions))
			return false;
		w->names->partitions[w->qos->partition_count++] = name;
	}
	return true;
}

static bool read_max_samples(struct qos_words *w, const char *value)
{
	return read_limit(value, &w->qos->max_samples);
}

static bool read_max_instances(struct qos_words *w, const char *value)
{
	return read_limit(value, &w->qos->max_instances);
}

#define REPRESENTATIONS "xcdr1|xcdr2|xcdr1;xcdr2|xcdr2;xcdr1"
static bool read_representation(struct qos_words *w, const char *value)
{
	uint8_t found;

	if (!read_choice(value, REPRESENTATIONS, &found))
		return false;
	w->qos->representations[0] = found & 1 ? APUS_XCDR2 : APUS_XCDR1;
	w->qos->representations[1] = found & 1 ? APUS_XCDR1 : APUS_XCDR2;
	w->qos->representation_count = found < 2 ? 1 : 2;
	return true;
}

static void print_representation(const struct apus_qos *qos, char *out)
{
	size_t at = 0;

	*out = '\0';
	for (uint32_t i = 0; i < qos->representation_count && i < APUS_REPRESENTATIONS_MAX; i++)
		at += (size_t)sprintf(out + at, "%s%s", i ? ";" : "",
				      qos->representations[i] == APUS_XCDR1   ? "xcdr1"
				      : qos->representations[i] == APUS_XCDR2 ? "xcdr2"
									      : "other");
}

#define SCOPES "instance|topic|group"
/* "topic;coherent;ordered": the scope, then what is asked for beside it. */
static bool read_presentation(struct qos_words *w, const char *value)
{
	size_t length = strcspn(value, ";");
	char scope[16];

	if (length >= sizeof(scope))
		return false;
	memcpy(scope, value, length);
	scope[length] = '\0';
	if (!read_choice(scope, SCOPES, &w->qos->access_scope))
		return false;
	value += length;
	w->qos->coherent_access = strncasecmp(value, ";coherent", 9) == 0;
	value += w->qos->coherent_access ? 9 : 0;
	w->qos->ordered_access = strcasecmp(value, ";ordered") == 0;
	return w->qos->ordered_access || !*value;
}

static void print_presentation(const struct apus_qos *qos, char *out)
{
	static const char *const names[] = {"instance", "topic", "group"};

	*out = '\0';
	if (qos->access_scope == APUS_SCOPE_INSTANCE && !qos->coherent_access &&
	    !qos->ordered_access)
		return;
	snprintf(out, VALUE_BYTES_MAX, "%s%s%s",
		 qos->access_scope < 3 ? names[qos->access_scope] : "unknown",
		 qos->coherent_access ? ";coherent" : "", qos->ordered_access ? ";ordered" : "");
}

static bool read_latency_budget(struct qos_words *w, const char *value)
{
	return text_to_duration(value, &w->qos->latency_budget_ns);
}

static void print_latency_budget(const struct apus_qos *qos, char *out)
{
	print_duration(qos->latency_budget_ns, 0, out);
}

static bool read_destination_order(struct qos_words *w, const char *value)
{
	return read_choice(value, "by_reception|by_source", &w->qos->destination_order);
}

static void print_destination_order(const struct apus_qos *qos, char *out)
{
	strcpy(out, qos->destination_order == APUS_BY_SOURCE ? "by_source" : "");
}

static bool read_autodispose(struct qos_words *w, const char *value)
{
	return read_switch(value, &w->qos->autodispose);
}

static bool read_purge_no_writers(struct qos_words *w, const char *value)
{
	return text_to_duration(value, &w->qos->autopurge_no_writers_ns);
}

static bool read_purge_disposed(struct qos_words *w, const char *value)
{
	return text_to_duration(value, &w->qos->autopurge_disposed_ns);
}

/* "1400:2ms": bytes, then the longest delay. */
static bool read_batch(struct qos_words *w, const char *value)
{
	size_t length = strcspn(value, ":");
	char bytes[16];
	int64_t count;

	if (strcasecmp(value, "off") == 0) {
		w->qos->batch_bytes = 0;
		w->qos->batch_delay_ns = 0;
		return true;
	}
	if (length >= sizeof(bytes) || !value[length])
		return false;
	memcpy(bytes, value, length);
	bytes[length] = '\0';
	if (!text_to_number(bytes, 4, 65536, &count))
		return false;
	w->qos->batch_bytes = (uint32_t)count;
	return text_to_duration(value + length + 1, &w->qos->batch_delay_ns) &&
	       w->qos->batch_delay_ns > 0;
}

static bool read_type_consistency(struct qos_words *w, const char *value)
{
	uint8_t found;

	if (!read_choice(value, "disallow|allow|disallow;validate|allow;validate", &found))
		return false;
	w->qos->consistency.kind = found & 1;
	w->qos->consistency.force_type_validation = found > 1;
	return true;
}

static void print_type_consistency(const struct apus_qos *qos, char *out)
{
	bool disallow = qos->consistency.kind == APUS_DISALLOW_TYPE_COERCION;
	bool validate = qos->consistency.force_type_validation;

	strcpy(out, validate ? (disallow ? "disallow;validate" : "allow;validate")
			     : (disallow ? "disallow" : ""));
}

static bool read_max_per_instance(struct qos_words *w, const char *value)
{
	return read_limit(value, &w->qos->max_samples_per_instance);
}

static bool read_max_matches(struct qos_words *w, const char *value)
{
	return read_limit(value, &w->qos->max_matches);
}

static bool read_max_sample_bytes(struct qos_words *w, const char *value)
{
	int64_t bytes;

	if (!apus_parse_size(value, &bytes))
		return read_limit(value, &w->qos->max_sample_bytes);
	if (bytes < 1 || bytes > INT32_MAX)
		return false;
	w->qos->max_sample_bytes = (uint32_t)bytes;
	return true;
}

static bool read_max_blocking(struct qos_words *w, const char *value)
{
	return text_to_duration(value, &w->qos->max_blocking_ns);
}

static bool read_transport_priority(struct qos_words *w, const char *value)
{
	int64_t priority;

	if (!text_to_number(value, INT32_MIN, INT32_MAX, &priority))
		return false;
	w->qos->transport_priority = (int32_t)priority;
	return true;
}

static bool read_ignore_sequence_bounds(struct qos_words *w, const char *value)
{
	return read_switch(value, &w->qos->consistency.ignore_sequence_bounds);
}

static bool read_ignore_string_bounds(struct qos_words *w, const char *value)
{
	return read_switch(value, &w->qos->consistency.ignore_string_bounds);
}

static bool read_ignore_member_names(struct qos_words *w, const char *value)
{
	return read_switch(value, &w->qos->consistency.ignore_member_names);
}

static bool read_prevent_type_widening(struct qos_words *w, const char *value)
{
	return read_switch(value, &w->qos->consistency.prevent_type_widening);
}

#define DURATIONS "a duration with its unit, such as 100ms, 2s, 1.5min or inf"
#define COUNTS    "a whole number from 1 to 2147483647"

/* In the order in which they are printed. */
static const struct word table[] = {
	{"reliability", "reliable or best_effort", APUS_POLICY_RELIABILITY, BOTH, read_reliability,
	 print_reliability},
	{"durability", "volatile, transient_local, transient or persistent", APUS_POLICY_DURABILITY,
	 BOTH, read_durability, print_durability},
	{"history", "keep_all, or keep_last:N with N from 1 to 2147483647", APUS_POLICY_HISTORY,
	 BOTH, read_history, print_history},
	{"deadline", DURATIONS, APUS_POLICY_DEADLINE, BOTH, read_deadline, print_deadline},
	{"liveliness",
	 "automatic:LEASE, manual_by_participant:LEASE or manual_by_topic:LEASE with a lease such as "
	 "2s or inf",
	 APUS_POLICY_LIVELINESS, BOTH, read_liveliness, print_liveliness},
	{"ownership", "shared or exclusive", APUS_POLICY_OWNERSHIP, BOTH, read_ownership,
	 print_ownership},
	{"strength", "a whole number of 32 bits", APUS_POLICY_OWNERSHIP_STRENGTH, WRITERS,
	 read_strength, print_strength},
	{"lifespan", DURATIONS " (not 0)", APUS_POLICY_LIFESPAN, BOTH, read_lifespan,
	 print_lifespan},
	{"time_filter", DURATIONS, APUS_POLICY_TIME_BASED_FILTER, READERS, read_time_filter,
	 print_time_filter},
	{"time_filter_late", "on or off", APUS_POLICY_TIME_BASED_FILTER, READERS,
	 read_time_filter_late, NULL},
	{"partition", "up to 64 names separated by ;", APUS_POLICY_PARTITION, BOTH, read_partition,
	 NULL},
	{"presentation", "instance, topic or group, then ;coherent, ;ordered or both in this order",
	 APUS_POLICY_PRESENTATION, BOTH, read_presentation, print_presentation},
	{"latency_budget", DURATIONS, APUS_POLICY_LATENCY_BUDGET, BOTH, read_latency_budget,
	 print_latency_budget},
	{"destination_order", "by_reception or by_source", APUS_POLICY_DESTINATION_ORDER, BOTH,
	 read_destination_order, print_destination_order},
	{"autodispose", "on or off", APUS_POLICY_WRITER_DATA_LIFECYCLE, WRITERS, read_autodispose,
	 NULL},
	{"autopurge_no_writers", DURATIONS, APUS_POLICY_READER_DATA_LIFECYCLE, READERS,
	 read_purge_no_writers, NULL},
	{"autopurge_disposed", DURATIONS, APUS_POLICY_READER_DATA_LIFECYCLE, READERS,
	 read_purge_disposed, NULL},
	{"batch", "BYTES:DELAY, such as 1400:2ms, with 4 to 65536 bytes and a delay of more than 0",
	 APUS_POLICY_BATCH, WRITERS, read_batch, NULL},
	{"type_consistency", "allow or disallow, then ;validate or not",
	 APUS_POLICY_TYPE_CONSISTENCY, READERS, read_type_consistency, print_type_consistency},
	{"max_samples", COUNTS, APUS_POLICY_RESOURCE_LIMITS, BOTH, read_max_samples, NULL},
	{"max_instances", COUNTS, APUS_POLICY_RESOURCE_LIMITS, BOTH, read_max_instances, NULL},
	{"max_samples_per_instance", COUNTS, APUS_POLICY_RESOURCE_LIMITS, BOTH,
	 read_max_per_instance, NULL},
	{"max_sample_bytes", "a number of bytes below 2G, such as 4096, 64K or 8M",
	 APUS_POLICY_RESOURCE_LIMITS, BOTH, read_max_sample_bytes, NULL},
	{"max_matches", COUNTS, APUS_POLICY_RESOURCE_LIMITS, BOTH, read_max_matches, NULL},
	{"max_blocking", DURATIONS, APUS_POLICY_RELIABILITY, WRITERS, read_max_blocking, NULL},
	{"transport_priority", "a whole number of 32 bits", APUS_POLICY_TRANSPORT_PRIORITY, WRITERS,
	 read_transport_priority, NULL},
	{"ignore_sequence_bounds", "on or off", APUS_POLICY_TYPE_CONSISTENCY, READERS,
	 read_ignore_sequence_bounds, NULL},
	{"ignore_string_bounds", "on or off", APUS_POLICY_TYPE_CONSISTENCY, READERS,
	 read_ignore_string_bounds, NULL},
	{"ignore_member_names", "on or off", APUS_POLICY_TYPE_CONSISTENCY, READERS,
	 read_ignore_member_names, NULL},
	{"prevent_type_widening", "on or off", APUS_POLICY_TYPE_CONSISTENCY, READERS,
	 read_prevent_type_widening, NULL},
	{"representation", "xcdr1, xcdr2, or both with ; between", APUS_POLICY_DATA_REPRESENTATION,
	 BOTH, read_representation, print_representation},
};

#define WORD_COUNT (sizeof(table) / sizeof(table[0]))
_Static_assert(WORD_COUNT == APUS_CTL_QOS_WORDS, "a profile has room for each word");

/* Words for policies of DDS that would change nothing here. */
static const char *const without_effect[] = {
	"user_data",
	"group_data",
	"topic_data",
	"durability_service",
};

/* ---- parsing ------------------------------------------------------------------------------------ */

/* A text being parsed; `at` is the start of the present word. */
struct parse {
	struct qos_words *words;
	const char *text;
	bool is_writer;
	size_t position_of[WORD_COUNT], length_of[WORD_COUNT]; /* 0 long = not given */
	struct apus_qos_error *error;
	const struct apus_profiles *profiles;
	int policies; /* the mask of those that were given */
};

__attribute__((format(printf, 4, 5))) static int refuse(struct parse *p, size_t position,
							size_t length, const char *format, ...)
{
	va_list args;

	p->error->position = position;
	p->error->length = length;
	va_start(args, format);
	vsnprintf(p->error->reason, sizeof(p->error->reason), format, args);
	va_end(args);
	return APUS_EQOS;
}

static int refuse_name(struct parse *p, size_t position, const char *name)
{
	for (size_t i = 0; i < sizeof(without_effect) / sizeof(without_effect[0]); i++)
		if (strcmp(name, without_effect[i]) == 0)
			return refuse(p, position, strlen(name),
				      "%s has no effect in this version and is therefore refused",
				      name);
	for (size_t i = 0; i < WORD_COUNT; i++)
		if (apus_ctl_is_near(name, table[i].name))
			return refuse(p, position, strlen(name),
				      "no such QoS word: %s; did you mean %s?", name,
				      table[i].name);
	return refuse(p, position, strlen(name), "no such QoS word: %s", name);
}

static int check_side(struct parse *p, size_t position, const struct word *word)
{
	if (word->side == WRITERS && !p->is_writer)
		return refuse(p, position, strlen(word->name), "%s is for writers only",
			      word->name);
	if (word->side == READERS && p->is_writer)
		return refuse(p, position, strlen(word->name), "%s is for readers only",
			      word->name);
	return 0;
}

static const struct word *find_word(const char *name)
{
	for (size_t i = 0; i < WORD_COUNT; i++)
		if (strcasecmp(table[i].name, name) == 0)
			return &table[i];
	return NULL;
}

static int policy_bit(const struct word *word)
{
	return word->policy < APUS_POLICY_COUNT ? 1 << word->policy : 0;
}

static int read_profile(struct parse *p, char *word, size_t position)
{
	const int rc = apus_profile_apply(p->profiles, word + strlen(PROFILE), p->is_writer,
					  p->words->qos);

	if (rc < 0)
		return refuse(p, position, strlen(word), "%s", apus_last_error(rc));
	p->policies |= rc;
	return 0;
}

/* One word, "name=value", in a buffer of its own; `position` is where it stands. */
static int read_word(struct parse *p, char *name, size_t position)
{
	char *equals = strchr(name, '=');
	const struct word *word;
	size_t row, value_position;

	if (!equals)
		return refuse(p, position, strlen(name), "%s: not of the form name=value", name);
	*equals = '\0';
	value_position = position + (size_t)(equals - name) + 1;
	word = find_word(name);
	if (!word)
		return refuse_name(p, position, name);
	row = (size_t)(word - table);
	if (p->length_of[row])
		return refuse(p, position, strlen(name), "%s is given twice", name);
	p->policies |= policy_bit(word);
	p->position_of[row] = position;
	p->length_of[row] = strlen(name) + 1 + strlen(equals + 1);
	if (check_side(p, position, word) != 0)
		return APUS_EQOS;
	if (!word->read(p->words, equals + 1))
		return refuse(p, value_position, strlen(equals + 1), "%s=%s: should be %s", name,
			      equals + 1, word->values);
	return 0;
}

/* The library finds it out when it knows all capacities; here it can still be shown in place. */
static bool history_exceeds_limit(const struct apus_qos *qos)
{
	return qos->history == APUS_KEEP_LAST && qos->max_samples && qos->depth > qos->max_samples;
}

const char *apus_ctl_qos_contradiction(const struct apus_qos *qos, int policy)
{
	if (policy == APUS_POLICY_RESOURCE_LIMITS && qos->max_samples_per_instance)
		return "max_samples_per_instance must lie between the depth and max_samples";
	switch (policy) {
	case APUS_POLICY_DEADLINE: return "it must not be shorter than the time_filter";
	case APUS_POLICY_TIME_BASED_FILTER:
		return "time_filter_late needs a time_filter, reliability=reliable and no coherent sets";
	case APUS_POLICY_PARTITION: return "a name has at most 255 bytes";
	case APUS_POLICY_RESOURCE_LIMITS: return "max_samples is too small for the history";
	default: return "it contradicts the rest";
	}
}

/* All words together; a contradiction is shown at the first word given for its policy. */
static int check_all(struct parse *p)
{
	int policy = APUS_POLICY_NONE;

	if (apus_qos_check(p->words->qos, p->is_writer, &policy) == 0) {
		if (!history_exceeds_limit(p->words->qos))
			return 0;
		policy = APUS_POLICY_RESOURCE_LIMITS;
	}
	for (size_t i = 0; i < WORD_COUNT; i++)
		if (table[i].policy == policy && p->length_of[i])
			return refuse(p, p->position_of[i], p->length_of[i], "%s: %s",
				      apus_policy_name(policy),
				      apus_ctl_qos_contradiction(p->words->qos, policy));
	return refuse(p, 0, 0, "%s: %s", apus_policy_name(policy),
		      apus_ctl_qos_contradiction(p->words->qos, policy));
}

/* Reads the word `profile` alone, or all other words. */
static int read_words(struct parse *p, bool wants_profile)
{
	char word[sizeof(p->words->names->text)];
	const char *text = p->text;
	size_t length;

	for (size_t at = 0; text[at]; at += length + (text[at + length] == ',')) {
		length = strcspn(text + at, ",");
		if (length == 0 || (text[at + length] && !text[at + length + 1]))
			return refuse(p, length ? at + length : at, 1,
				      "a word is missing at a comma");
		if (length >= sizeof(word))
			return refuse(p, at, length, "the word is too long");
		memcpy(word, text + at, length);
		word[length] = '\0';
		if (wants_profile == (strncasecmp(word, PROFILE, strlen(PROFILE)) == 0) &&
		    (wants_profile ? read_profile : read_word)(p, word, at) != 0)
			return APUS_EQOS;
	}
	return 0;
}

int apus_qos_parse(const struct apus_profiles *profiles, const char *words, bool is_writer,
		   struct apus_qos *qos, struct apus_qos_names *names_out,
		   struct apus_qos_error *error_out)
{
	struct apus_qos_error unreported;
	struct qos_words target = {qos, names_out};
	struct parse p = {&target, words, is_writer, .error = error_out ? error_out : &unreported,
			  .profiles = profiles};

	if (!words || !qos || !names_out)
		return apus_fail_argument();
	if (read_words(&p, true) != 0 || read_words(&p, false) != 0 || check_all(&p) != 0)
		return apus_fail(APUS_EQOS, "%s", p.error->reason);
	return p.policies;
}

int apus_ctl_qos_word_check(const char *name, const char *value, unsigned *sides,
			    struct apus_qos_error *error_out)
{
	struct parse p = {.is_writer = *sides == APUS_CTL_WRITERS, .error = error_out};
	const struct word *word = find_word(name);

	if (!word)
		return refuse_name(&p, 0, name);
	if (*sides != APUS_CTL_BOTH_SIDES && check_side(&p, 0, word) != 0)
		return APUS_EQOS;
	if (word->side != BOTH)
		*sides = word->side == WRITERS ? APUS_CTL_WRITERS : APUS_CTL_READERS;
	if (value && !word->read(&(struct qos_words){&(struct apus_qos){0}}, value))
		return refuse(&p, 0, 0, "%s = %.64s: should be %s", name, value, word->values);
	return (int)(word - table);
}

int apus_ctl_qos_word_apply(int row, const char *value, struct apus_qos *qos)
{
	(void)table[row].read(&(struct qos_words){qos}, value);
	return policy_bit(&table[row]);
}

/* ---- printing ----------------------------------------------------------------------------------- */

void apus_qos_visit_words(const struct apus_qos *qos, bool is_writer,
			  void (*visit)(const char *name, const char *value, void *user),
			  void *user)
{
	char value[VALUE_BYTES_MAX];

	for (size_t i = 0; i < WORD_COUNT; i++) {
		if (!table[i].print || table[i].side == (is_writer ? READERS : WRITERS))
			continue;
		table[i].print(qos, value);
		if (*value)
			visit(table[i].name, value, user);
	}
}
