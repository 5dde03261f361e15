/* SPDX-License-Identifier: Apache-2.0 */
/* QoS profiles and their rules; see profiles.h. */
#include "control/config/profiles.h"

#include "base/error.h"
#include "control/config/qos_words.h"
#include "control/policy/partition.h"

#include <fnmatch.h>
#include <search.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME_BYTES_MAX 255
#define DEPTH_MAX      256

#define complain(to, ...) apus_ctl_complain(to, APUS_EINVAL, __VA_ARGS__)

/* A word, a base, or a rule. A rule's name is its pattern. */
struct line {
	struct line *next;
	const char *name, *value;
	uint32_t number;
	int row;
	unsigned sides;
	const char **partitions; /* not NULL for the word `partition` */
	uint32_t partition_count;
};

struct lines {
	struct line *first, *last;
};

struct profile {
	const char *name; /* first, for compare_names() */
	struct profile *next;
	uint32_t line;
	enum { UNRESOLVED, RESOLVING, RESOLVED } state;
	struct line *bases;                              /* the last one first */
	const struct line *words[2][APUS_CTL_QOS_WORDS]; /* by is_writer and row */
};

struct block {
	struct block *next;
	max_align_t bytes[];
};

struct apus_profiles {
	_Atomic uint32_t references;
	struct apus_profiles *below;
	struct block *blocks; /* own all lines, profiles and strings */
	const char *path;
	struct profile *newest;
	void *by_name; /* a tsearch() tree */
	struct lines rules[2];
	char *text;
	size_t text_bytes;
	/* Until the layer is sealed: */
	FILE *listing;            /* writes `text` */
	struct lines *open_rules; /* NULL: the open section is the newest profile */
};

/* ---- memory ---- */

static void *allocate(struct apus_profiles *set, size_t bytes)
{
	struct block *b = calloc(1, sizeof(*b) + bytes);

	if (!b)
		return NULL;
	b->next = set->blocks;
	set->blocks = b;
	return b->bytes;
}

static char *copy(struct apus_profiles *set, const char *text)
{
	char *room = allocate(set, strlen(text) + 1);

	return room ? memcpy(room, text, strlen(text) + 1) : NULL;
}

static int out_of_memory(struct apus_ctl_complaint to)
{
	return apus_ctl_complain(to, APUS_ENOMEM, "out of memory while reading QoS profiles");
}

struct apus_profiles *apus_ctl_profiles_acquire(struct apus_profiles *set)
{
	/* Relaxed: the caller's own reference keeps the layer alive. */
	if (set)
		atomic_fetch_add_explicit(&set->references, 1, memory_order_relaxed);
	return set;
}

static void keep_node(void *)
{
}

void apus_ctl_profiles_release(struct apus_profiles *set)
{
	/* Pairs with the same access of the other holders: their reads end before the last one frees. */
	while (set && atomic_fetch_sub_explicit(&set->references, 1, memory_order_acq_rel) == 1) {
		struct apus_profiles *below = set->below;

		tdestroy(set->by_name, keep_node);
		for (struct block *b = set->blocks, *next; b; b = next) {
			next = b->next;
			free(b);
		}
		if (set->listing)
			fclose(set->listing);
		free(set->text);
		free(set);
		set = below;
	}
}

struct apus_profiles *apus_ctl_profiles_begin(struct apus_profiles *below, const char *path)
{
	struct apus_profiles *set = calloc(1, sizeof(*set));

	if (!set)
		return NULL;
	atomic_init(&set->references, 1);
	set->below = apus_ctl_profiles_acquire(below);
	set->path = copy(set, path);
	set->listing = open_memstream(&set->text, &set->text_bytes);
	if (set->path && set->listing)
		return set;
	apus_ctl_profiles_release(set);
	return NULL;
}

/* ---- building ---- */

static int compare_names(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static struct profile *find(const struct apus_profiles *set, const char *name)
{
	for (; set; set = set->below) {
		struct profile **found = tfind(&name, &set->by_name, compare_names);

		if (found)
			return *found;
	}
	return NULL;
}

int apus_ctl_profiles_enter_profile(struct apus_profiles *set, const char *name, uint32_t line,
				    struct apus_ctl_complaint to)
{
	struct profile *p = allocate(set, sizeof(*p)), **known;

	if (!*name || strlen(name) > NAME_BYTES_MAX || strpbrk(name, ",=#[]\"'"))
		return complain(to,
				"a profile's name has 1 to %d bytes, and none of , = # [ ] \" '",
				NAME_BYTES_MAX);
	if (!p || !(p->name = copy(set, name)) ||
	    !(known = tsearch(p, &set->by_name, compare_names)))
		return out_of_memory(to);
	if (*known != p)
		return complain(to,
				"line %u defines the profile %.100s already; rename one of them",
				(*known)->line, name);
	p->line = line;
	p->next = set->newest;
	set->newest = p;
	set->open_rules = NULL;
	fprintf(set->listing, "\n[profile %s]\n", name);
	return 0;
}

void apus_ctl_profiles_enter_rules(struct apus_profiles *set, enum apus_qos_rules rules)
{
	set->open_rules = &set->rules[rules];
	fprintf(set->listing, "\n[qos %s]\n",
		rules == APUS_QOS_DEFAULTS ? "defaults" : "overrides");
}

/* An empty name is the default partition, and an empty value is no list at all. */
static int split_partitions(struct apus_profiles *set, struct line *l, struct apus_ctl_complaint to)
{
	char *rest = copy(set, l->value), *name;

	l->partitions = allocate(set, APUS_CTL_PARTITIONS_MAX * sizeof(*l->partitions));
	if (!rest || !l->partitions)
		return out_of_memory(to);
	while (*l->value && (name = strsep(&rest, ";"))) {
		name = apus_ctl_trim(name);
		if (l->partition_count == APUS_CTL_PARTITIONS_MAX ||
		    strlen(name) > APUS_CTL_PARTITION_NAME_BYTES)
			return complain(to, "partition: there can be %d names of %d bytes",
					APUS_CTL_PARTITIONS_MAX, APUS_CTL_PARTITION_NAME_BYTES);
		l->partitions[l->partition_count++] = name;
	}
	return 0;
}

/* A word for one side wins over the same word for both, in either order. */
static int place_word(struct profile *p, const struct line *l, struct apus_ctl_complaint to)
{
	for (int is_writer = 0; is_writer < 2; is_writer++) {
		const struct line **place = &p->words[is_writer][l->row];

		if (!(l->sides >> is_writer & 1))
			continue;
		if (*place && (*place)->sides == l->sides)
			return complain(to, "line %u sets %s already; remove one of them",
					(*place)->number, l->name);
		if (!*place || l->sides != APUS_CTL_BOTH_SIDES)
			*place = l;
	}
	return 0;
}

/* "keep_last: 5" and "100 MS" are read as "keep_last:5" and "100ms". "1 0ms" stays wrong. */
static void respell(char *value)
{
	char *out = value;

	for (const char *in = value; *in; in++)
		if (*in != ' ' ||
		    (out > value && strchr("0123456789.", out[-1]) && in[1] >= '0' && in[1] <= '9'))
			*out++ = (char)(*in >= 'A' && *in <= 'Z' ? *in - 'A' + 'a' : *in);
	*out = '\0';
}

static int add_word(struct apus_profiles *set, struct line *l, char *value,
		    struct apus_ctl_complaint to)
{
	const size_t prefix_bytes = strlen("writer.");
	struct apus_qos_error error;
	int rc = 0;

	l->sides = strncasecmp(l->name, "writer.", prefix_bytes) == 0   ? APUS_CTL_WRITERS
		   : strncasecmp(l->name, "reader.", prefix_bytes) == 0 ? APUS_CTL_READERS
									: APUS_CTL_BOTH_SIDES;
	if (l->sides != APUS_CTL_BOTH_SIDES)
		l->name += prefix_bytes;
	if (strcasecmp(l->name, "partition") == 0)
		rc = split_partitions(set, l, to);
	else
		respell(value);
	if (rc != 0)
		return rc;
	l->row = apus_ctl_qos_word_check(l->name, l->partitions ? NULL : value, &l->sides, &error);
	return l->row < 0 ? complain(to, "%s", error.reason) : place_word(set->newest, l, to);
}

/* In quotes where a settings file would read something else. */
static void list(FILE *listing, const char *text, const char *end)
{
	const bool is_plain = !*text || (!strpbrk(text, "#,=") && !strchr("\"';[ ", *text) &&
					 text[strlen(text) - 1] != ' ');
	const char *quote = is_plain ? "" : "\"";

	fputs(quote, listing);
	for (; *text; text++)
		fprintf(listing, "%s%c", *text == '"' ? quote : "", *text);
	fprintf(listing, "%s%s", quote, end);
}

static int refuse_setting(const char *name, struct apus_ctl_complaint to)
{
	return complain(to,
			"%s is a setting; put it above the first section, or under [application]",
			name);
}

int apus_ctl_profiles_add(struct apus_profiles *set, const char *name, const char *value,
			  uint32_t line, struct apus_ctl_complaint to)
{
	struct line *l = allocate(set, sizeof(*l));
	struct lines *rules = set->open_rules;
	char *text = copy(set, value);

	if (!l || !text || !(l->name = copy(set, name)))
		return out_of_memory(to);
	l->value = text;
	l->number = line;
	list(set->listing, name, " = ");
	list(set->listing, value, "\n");
	if (rules) {
		*(rules->last ? &rules->last->next : &rules->first) = l;
		rules->last = l;
		return *name && strlen(name) <= APUS_CTL_TEXT_BYTES
			       ? 0
			       : complain(to, "a rule needs a topic or pattern of 1 to %d bytes",
					  APUS_CTL_TEXT_BYTES);
	}
	if (apus_ctl_setting_find(name))
		return refuse_setting(name, to);
	if (strcasecmp(name, "inherit") != 0)
		return add_word(set, l, text, to);
	l->next = set->newest->bases;
	set->newest->bases = l;
	return 0;
}

/* ---- sealing ---- */

static int refuse_unknown(const struct apus_profiles *set, const struct line *l,
			  struct apus_ctl_complaint to)
{
	return complain(
		to, "%.200s:%u: there is no [profile %.255s]%s", set->path, l->number, l->value,
		apus_ctl_setting_find(l->name) ? "; a setting belongs under [application]" : "");
}

/* Each base fills the words that are still open. */
static int resolve(const struct apus_profiles *set, struct profile *p, int depth,
		   struct apus_ctl_complaint to)
{
	if (p->state == RESOLVED)
		return 0;
	if (p->state == RESOLVING || depth > DEPTH_MAX)
		return complain(to, "%.200s:%u: the profile %s %s", set->path, p->line, p->name,
				depth > DEPTH_MAX ? "lies below more than 256 others"
						  : "inherits from itself");
	p->state = RESOLVING;
	for (const struct line *l = p->bases; l; l = l->next) {
		struct profile *base = find(set, l->value);
		const int rc =
			base ? resolve(set, base, depth + 1, to) : refuse_unknown(set, l, to);

		if (rc != 0)
			return rc;
		for (int side = 0; side < 2; side++)
			for (int row = 0; row < APUS_CTL_QOS_WORDS; row++)
				if (!p->words[side][row])
					p->words[side][row] = base->words[side][row];
	}
	p->state = RESOLVED;
	return 0;
}

int apus_ctl_profiles_seal(struct apus_profiles *set, struct apus_ctl_complaint to)
{
	int rc = fclose(set->listing) == 0 && set->text ? 0 : out_of_memory(to);

	set->listing = NULL;
	for (struct profile *p = set->newest; p && rc == 0; p = p->next)
		rc = resolve(set, p, 0, to);
	for (int i = 0; i < 2; i++)
		for (const struct line *l = set->rules[i].first; l && rc == 0; l = l->next)
			rc = find(set, l->value) ? 0 : refuse_unknown(set, l, to);
	return rc;
}

/* ---- using ---- */

/* The ROS topic /scan is rt/scan in DDS. */
static bool fits(const char *pattern, const char *topic)
{
	const bool is_ros = *pattern == '/' && strncmp(topic, "rt/", 3) == 0;

	return fnmatch(pattern, is_ros ? topic + 2 : topic, 0) == 0;
}

struct apus_ctl_qos_rule apus_ctl_profiles_rule(const struct apus_profiles *set,
						enum apus_qos_rules rules, const char *topic)
{
	for (; set; set = set->below)
		for (const struct line *l = set->rules[rules].first; l; l = l->next)
			if (fits(l->name, topic))
				return (struct apus_ctl_qos_rule){l->value, set->path, l->number};
	return (struct apus_ctl_qos_rule){0};
}

/* Leaves an equal list alone, so that it does not count as a change. The QoS is not checked yet. */
static int set_partitions(const struct line *l, struct apus_qos *qos)
{
	bool is_same = qos->partition_count == l->partition_count;

	for (uint32_t i = 0; is_same && i < l->partition_count; i++)
		is_same = qos->partitions && qos->partitions[i] &&
			  strcmp(qos->partitions[i], l->partitions[i]) == 0;
	if (!is_same) {
		qos->partitions = l->partitions;
		qos->partition_count = l->partition_count;
	}
	return 1 << APUS_POLICY_PARTITION;
}

int apus_ctl_profile_apply(const struct apus_profiles *set, const char *name, bool is_writer,
			   struct apus_qos *qos, char changes_out[APUS_CTL_QOS_CHANGES_BYTES])
{
	const struct profile *p = find(set, name);
	int policies = 0;

	*changes_out = '\0';
	if (!p && !set)
		return apus_fail(
			APUS_ENOENT,
			"there is no QoS profile \"%.100s\", nor any other; name a settings file in APUS_CONFIG",
			name);
	if (!p)
		return apus_fail(APUS_ENOENT, "%s has no [profile %.255s]", set->path, name);
	for (int row = 0; row < APUS_CTL_QOS_WORDS; row++) {
		const struct line *l = p->words[is_writer][row];
		const size_t at = strlen(changes_out);
		struct apus_qos before;

		if (!l)
			continue;
		memcpy(&before, qos, sizeof(before));
		policies |= l->partitions ? set_partitions(l, qos)
					  : apus_ctl_qos_word_apply(row, l->value, qos);
		if (memcmp(&before, qos, sizeof(before)) != 0)
			snprintf(changes_out + at, APUS_CTL_QOS_CHANGES_BYTES - at, "%s%s=%s",
				 at ? "," : "", l->name, l->value);
	}
	return policies;
}

int apus_profile_apply(const struct apus_profiles *profiles, const char *name, bool is_writer,
		       struct apus_qos *qos)
{
	char changes[APUS_CTL_QOS_CHANGES_BYTES];

	return name && qos ? apus_ctl_profile_apply(profiles, name, is_writer, qos, changes)
			   : apus_fail_argument();
}

const char *apus_profile_of_topic(const struct apus_profiles *profiles, enum apus_qos_rules rules,
				  const char *topic)
{
	return topic && (unsigned)rules <= APUS_QOS_OVERRIDES
		       ? apus_ctl_profiles_rule(profiles, rules, topic).profile
		       : NULL;
}

const char *apus_profiles_text(const struct apus_profiles *profiles)
{
	return profiles ? profiles->text + 1 : ""; /* behind the first section's empty line */
}

const struct apus_profiles *apus_config_profiles(const struct apus_config *config)
{
	return config ? config->profiles : NULL;
}
