/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the profiles of the XML files and resolves their inheritance, so each printed profile is complete.
 *
 * The OMG and Connext put entities such as <datawriter_qos> into a <qos_profile>. Either can have
 * bases, and an entity can be for some topics only. Fast DDS has separate profiles for writers and
 * readers, without inheritance.
 */
#include "tools/qos/import.h"

#include <ctype.h>
#include <fnmatch.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "tools/common/terminal.h"
#include "tools/qos/policies.h"

#define ENTITIES     "datawriter_qos|datareader_qos|publisher_qos|subscriber_qos|topic_qos"
#define FAST_WRITERS "data_writer|publisher"
#define FAST_READERS "data_reader|subscriber"
#define DEPTH_MAX    64
/* Several bases can lead to one profile by exponentially many ways. */
#define STEPS_MAX 100000

struct profile {
	const char *name; /* first, for compare() */
	struct node *node;
	struct node *fast[2]; /* Fast DDS: by is_writer */
	struct profile *next;
};

struct filter {
	const char *pattern;
	struct filter *next;
};

struct import {
	struct profile *first, **end;
	void *by_name, *printed; /* tsearch() trees */
	const char *defaults;    /* the lines of [qos defaults] */
	struct node *standard_default, *fast_defaults[2];
};

/* The search for the fields of one kind of entity. */
struct search {
	struct import *import;
	const char *topic;      /* a filter's pattern; NULL: any other topic */
	struct filter *filters; /* those that the search has come across */
	const char *tag;
	bool is_writer;
	struct policies sides[2];
	int depth, steps;
};

/* ---- names ---- */

static int compare(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Returns the entry of that name, which is `entry` if the name is new. */
static void *enter(void **tree, void *entry)
{
	void **found = tsearch(entry, tree, compare);

	if (!found)
		exit(complain_failed("no memory"));
	return *found;
}

static const char *qualified(const struct node *scope, const char *name)
{
	for (; scope; scope = scope->parent)
		if (node_is(scope, "qos_library|qos_profile") && node_attribute(scope, "name"))
			name = tree_format("%s::%s", node_attribute(scope, "name"), name);
	return name;
}

static struct node *find_base(const struct import *im, const struct node *heir, const char *name)
{
	name += strncmp(name, "::", 2) == 0 ? 2 : 0;
	for (const struct node *scope = heir->parent; scope; scope = scope->parent) {
		const char *whole = qualified(scope, name);
		struct profile **found = tfind(&whole, &im->by_name, compare);

		if (found && (*found)->node != heir)
			return (*found)->node;
	}
	return NULL;
}

static bool is_true(const struct node *n, const char *attribute)
{
	const char *value = node_attribute(n, attribute);

	return value && fnmatch("@(*true|yes|1)", value, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static void add_profile(struct import *im, struct node *n, const char *name, bool is_fast)
{
	struct profile *fresh = tree_allocate(sizeof(*fresh)), *p;
	const bool is_writer = node_is(n, FAST_WRITERS);

	*fresh = (struct profile){name, n};
	p = enter(&im->by_name, fresh);
	if (p == fresh) {
		*im->end = p;
		im->end = &p->next;
	} else if (!is_fast || p->fast[is_writer] || !p->fast[!is_writer]) {
		if (!node_is(n->parent, "qos_profile"))
			node_remark(n, tree_format("not carried over: a second profile %s", name));
		return;
	}
	if (is_fast)
		p->fast[is_writer] = n;
	if (is_fast && is_true(n, "is_default_profile"))
		im->fast_defaults[is_writer] = n;
}

static void collect(struct import *im, struct node *parent)
{
	node_use(parent);
	EACH_CHILD (n, parent) {
		const char *name = node_attribute(n, "name"),
			   *fast_name = node_attribute(n, "profile_name");

		if (name && node_is(n, "qos_profile|" ENTITIES))
			add_profile(im, n, qualified(parent, name), false);
		else if (fast_name && node_is(n, FAST_WRITERS "|" FAST_READERS))
			add_profile(im, n, fast_name, true);
		if (!parent->parent || node_is(n, "dds|profiles|qos_library|qos_profile"))
			collect(im, n);
	}
}

/* ---- inheritance ---- */

static void note_filter(struct search *s, const char *pattern)
{
	struct filter **link = &s->filters;

	while (*link && strcmp((*link)->pattern, pattern) != 0)
		link = &(*link)->next;
	if (!*link) {
		*link = tree_allocate(sizeof(**link));
		(*link)->pattern = pattern;
	}
}

/* The first entity whose filter fits the topic, or else the first without a filter. A profile that has
 * only a topic's QoS gives that to both sides. */
static struct node *choose_entity(struct search *s, struct node *profile)
{
	struct node *general = NULL, *special = NULL;
	const char *tag = strncmp(s->tag, "data", 4) == 0 ? "topic_qos" : s->tag;

	EACH_CHILD (n, profile)
		tag = node_is(n, "datawriter_qos|datareader_qos") ? s->tag : tag;
	EACH_CHILD (n, profile) {
		const char *filter = node_attribute(n, "topic_filter");

		if (!node_is(n, tag))
			continue;
		if (!filter || !*filter || strcmp(filter, "*") == 0)
			general = general ? general : n;
		else if (!s->topic)
			note_filter(s, filter);
		else if (!special &&
			 (strcmp(filter, s->topic) == 0 || fnmatch(filter, s->topic, 0) == 0))
			special = n;
	}
	return special ? special : general;
}

static void resolve(struct search *s, struct node *n);

/* `place` is the element that names the base. */
static void inherit(struct search *s, const struct node *heir, struct node *place, const char *name)
{
	struct node *base = find_base(s->import, heir, name);
	bool is_whole;

	node_use(place);
	if (++s->depth > DEPTH_MAX || ++s->steps > STEPS_MAX)
		exit(complain("%s:%lu: the profile inherits from itself, or from too many others",
			      place->path, place->line));
	if (base)
		resolve(s, base);
	else if (!connext_apply(strncmp(s->tag, "data", 4) == 0 ? &s->sides[s->is_writer]
								: &(struct policies){0},
				name, &is_whole))
		node_remark(
			place,
			tree_format(
				"not carried over: the base %s; also name the file that defines it",
				name));
	else if (!is_whole)
		node_remark(
			place,
			tree_format(
				"not carried over: any depth, duration or tuning of %s; for its depths and "
				"durations, also name Connext's BuiltinProfiles.documentationONLY.xml",
				name));
	s->depth--;
}

static void inherit_all(struct search *s, struct node *heir)
{
	const char *name = node_attribute(heir, "base_name");

	if (name && *name)
		inherit(s, heir, heir, name);
	EACH_CHILD (list, heir)
		for (struct node *n = node_is(list, "base_name") ? list->first : NULL; n;
		     n = n->next)
			inherit(s, heir, n, n->text);
}

/* `n` is a profile or a named entity. An entity's base takes the place of its profile's. */
static void resolve(struct search *s, struct node *n)
{
	struct node *profile = node_is(n, "qos_profile") ? n : n->parent, *entity = n;
	const bool has_profile = node_is(profile, "qos_profile");

	if (!node_is(n, s->tag) && !node_is(n, "topic_qos"))
		entity = has_profile ? choose_entity(s, profile) : NULL;
	if (has_profile && !node_attribute(entity, "base_name"))
		inherit_all(s, profile);
	if (!entity)
		return;
	inherit_all(s, entity);
	policies_read(&s->sides[s->is_writer], entity, s->is_writer);
}

static struct search search(struct import *im, struct node *n, const char *topic)
{
	static const char *const tags[] = {"subscriber_qos", "publisher_qos", "datareader_qos",
					   "datawriter_qos"};
	struct search s = {im, topic};

	for (int i = 0; i < 4; i++) {
		s.tag = tags[i];
		s.is_writer = i % 2;
		resolve(&s, n);
	}
	return s;
}

/* ---- printing ---- */

static char *replaced(char *text, const char *unwanted, char by)
{
	for (char *c = text; *c; c++)
		if (strchr(unwanted, *c) || iscntrl((unsigned char)*c))
			*c = by;
	return text;
}

/* Returns the name in the settings file. */
static const char *print(struct import *im, struct node *n, const char *wanted,
			 const struct policies sides[2])
{
	const bool has_margin = !*wanted || *wanted == ' ' || wanted[strlen(wanted) - 1] == ' ';
	const char *stem =
		replaced(tree_format(has_margin ? "_%.240s_" : "%.240s", wanted), ",=#[]\"'", '_');
	const char **name = tree_allocate(sizeof(*name)), *contradiction;

	*name = stem;
	for (int i = 2; enter(&im->printed, name) != name; i++)
		*name = tree_format("%s_%d", stem, i);
	if (strcmp(*name, wanted) != 0)
		node_remark(n, tree_format("the profile %s is now called %s", wanted, *name));
	printf("[profile %s]\n", *name);
	contradiction = policies_print(sides);
	putchar('\n');
	if (contradiction)
		node_remark(n, tree_format("correct the profile %s before you use it: %s", *name,
					   contradiction));
	return *name;
}

static void set_defaults(struct import *im, struct node *profile, const char *rules)
{
	if (im->standard_default)
		node_remark(
			im->standard_default,
			"not carried over: is_default_qos, because another default replaces it");
	im->standard_default = profile;
	im->defaults = rules;
}

static void print_standard(struct import *im, const struct profile *p)
{
	const struct search general = search(im, p->node, NULL);
	const char *name = print(im, p->node, p->name, general.sides), *rules = "";
	const bool is_default = is_true(p->node, "is_default_qos");

	for (const struct filter *f = general.filters; f; f = f->next) {
		const struct search special = search(im, p->node, f->pattern);
		const char *variant = print(im, p->node, tree_format("%s/%s", p->name, f->pattern),
					    special.sides);

		rules = tree_format("%s%s = %s\n", rules,
				    quoted(replaced(tree_format("%s", f->pattern), "=#", '?')),
				    variant);
	}
	if (is_default)
		set_defaults(im, p->node, tree_format("%s* = %s\n", rules, name));
	else if (general.filters)
		node_remark(
			p->node,
			tree_format(
				"each topic_filter has become a profile %s/FILTER; name it in the program or in a rule",
				name));
}

static const char *print_fast(struct import *im, const char *name, struct node *const nodes[2])
{
	struct policies sides[2] = {0};

	if (nodes[true])
		sides[true].of[DURABILITY] = "transient_local"; /* the default of its writers */
	for (int is_writer = 0; is_writer < 2; is_writer++)
		if (nodes[is_writer])
			policies_read(&sides[is_writer], nodes[is_writer], is_writer);
	return print(im, nodes[nodes[true] != NULL], name, sides);
}

static bool is_builtin(const char *name)
{
	return name && strncmp(name, "BuiltinQos", strlen("BuiltinQos")) == 0;
}

/* Connext's own libraries only serve as bases, so their contents stay out of the report. */
static void hide_builtins(struct node *parent)
{
	EACH_CHILD (n, parent) {
		if (node_is(n, "qos_library") && is_builtin(node_attribute(n, "name")))
			n->first = NULL;
		hide_builtins(n);
	}
}

static void print_all(struct import *im)
{
	for (const struct profile *p = im->first; p; p = p->next) {
		/* A named entity needs a profile of its own unless its parent has taken it. */
		const bool is_taken = p->node->is_used && node_is(p->node->parent, "qos_profile");

		if (p->fast[0] || p->fast[1])
			print_fast(im, p->name, p->fast);
		else if (!is_taken && !is_builtin(p->name))
			print_standard(im, p);
	}
	if (im->fast_defaults[0] || im->fast_defaults[1])
		set_defaults(im, NULL,
			     tree_format("* = %s\n",
					 print_fast(im, "fast_dds_default", im->fast_defaults)));
	if (im->defaults)
		printf("[qos defaults]\n%s", im->defaults);
}

int qos_import(char *const *paths, int count, bool is_strict)
{
	static struct node root = {.tag = ""};
	static struct import im = {.end = &im.first};
	size_t losses;

	for (int i = 0; i < count; i++) {
		const int rc = tree_load(&root, paths[i]);

		if (rc != EXIT_DONE)
			return rc;
	}
	collect(&im, &root);
	print_all(&im);
	fflush(stdout);
	hide_builtins(&root);
	losses = tree_report(&root);
	if (!im.first)
		return complain(
			"found no <qos_profile name=...>, and no <data_writer> or <data_reader> with a profile_name");
	return is_strict && losses ? EXIT_FAILED : EXIT_DONE;
}
