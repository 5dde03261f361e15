/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the profiles of the XML files, each of them complete, and the rules for the default profile. */
#include "tools/qos/import.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "toolkit/common/terminal.h"
#include "tools/qos/resolve.h"

static const char *const any_topic[2];

struct import {
	struct catalog catalog;
	void *printed;                    /* a tsearch() tree of names */
	const char *rules;                /* the lines of [qos defaults] */
	struct policies default_sides[2]; /* of the default profile */
};

static char *replaced(char *text, const char *unwanted, char by)
{
	for (char *c = text; *c; c++)
		if (strchr(unwanted, *c) || iscntrl((unsigned char)*c))
			*c = by;
	return text;
}

/* Returns the name in the settings file. */
static const char *choose_name(struct import *im, struct element *n, const char *wanted)
{
	const bool has_margin = !*wanted || *wanted == ' ' || wanted[strlen(wanted) - 1] == ' ';
	const char *stem =
		replaced(tree_format(has_margin ? "_%.240s_" : "%.240s", wanted), ",=#[]\"'", '_');
	const char **name = tree_allocate(sizeof(*name));

	*name = stem;
	for (int i = 2; names_enter(&im->printed, name) != name; i++)
		*name = tree_format("%s_%d", stem, i);
	if (strcmp(*name, wanted) != 0)
		node_remark(n, tree_format("the profile %s is now called %s", wanted, *name));
	return *name;
}

/* A program that finds no publisher's or subscriber's QoS in a profile uses the default one. */
static void join_default_group(const struct import *im, struct element *n, struct resolved *r,
			       bool is_writer)
{
	const char *const *theirs = im->default_sides[is_writer].of;
	const char **own = r->sides[is_writer].of;
	const bool lacks_partition = !own[PARTITION] && theirs[PARTITION];
	const bool lacks_presentation = !own[SCOPE] && !own[COHERENT] && !own[ORDERED] &&
					(theirs[SCOPE] || theirs[COHERENT] || theirs[ORDERED]);
	const char *what = !lacks_presentation ? "partition"
			   : lacks_partition   ? "partition and presentation"
					       : "presentation";

	if (!lacks_partition && !lacks_presentation)
		return;
	if (r->has_group[is_writer]) {
		node_note(
			n,
			tree_format(
				"it has its own %s_qos, so it lacks the %s of the default profile",
				is_writer ? "publisher" : "subscriber", what));
		return;
	}
	node_note(
		n,
		tree_format(
			"it takes the %s of the default profile, as under a default publisher or subscriber",
			what));
	if (lacks_partition)
		own[PARTITION] = theirs[PARTITION];
	for (int field = SCOPE; lacks_presentation && field <= ORDERED; field++)
		own[field] = theirs[field];
}

static const char *print(struct import *im, struct element *n, const char *wanted,
			 struct resolved r)
{
	const char *name = choose_name(im, n, wanted), *contradiction;

	for (int is_writer = 0; is_writer < 2; is_writer++) {
		const char *limit = policies_complete_limits(&r.sides[is_writer], is_writer,
							     xml_attribute(n, "profile_name"));

		join_default_group(im, n, &r, is_writer);
		if (limit)
			node_remark(
				n,
				tree_format(
					"not carried over: the unlimited length of a KEEP_ALL history, which Apus "
					"limits to %s samples; set max_samples in the XML if it needs more",
					limit));
	}
	printf("[profile %s]\n", name);
	contradiction = policies_print(r.sides);
	putchar('\n');
	if (contradiction)
		node_remark(n, tree_format("correct the profile %s before you use it: %s", name,
					   contradiction));
	return name;
}

/* ---- the OMG and Connext ---- */

/* Prints the profile for the topics that a reader's and a writer's filter both fit, and that `earlier` leaves over. */
static void print_overlap(struct import *im, const struct profile *p, const char *const topics[2],
			  struct pattern **earlier)
{
	struct pattern *overlap = NULL;
	const char *name = NULL;

	if (!patterns_intersect(topics[0] ? topics[0] : "*", topics[1] ? topics[1] : "*", &overlap))
		node_remark(
			p->node,
			tree_format(
				"not carried over: the QoS of topics that fit both topic_filter %s and %s",
				topics[0], topics[1]));
	for (; overlap; overlap = overlap->next) {
		if (!patterns_add(earlier, overlap->text))
			continue;
		if (!name)
			name = print(im, p->node, tree_format("%s/%s", p->name, overlap->text),
				     catalog_resolve(&im->catalog, p->node, topics));
		if (p->node == im->catalog.standard_default)
			im->rules = tree_format(
				"%s%s = %s\n", im->rules,
				quoted(replaced(tree_format("%s", overlap->text), "=#", '?')),
				name);
	}
}

/* Writers and readers each take the first of their own filters that fits, but a rule serves both. So the rules go
 * through the pairs of filters in order. NULL ends each list, and stands for all other topics. */
static void print_filtered(struct import *im, const struct profile *p,
			   struct pattern *const filters[2])
{
	struct pattern *earlier = NULL;

	for (const struct pattern *w = filters[true];; w = w->next) {
		for (const struct pattern *r = filters[false]; w || r; r = r->next) {
			print_overlap(im, p,
				      (const char *[]){r ? r->text : NULL, w ? w->text : NULL},
				      &earlier);
			if (!r)
				break;
		}
		if (!w)
			return;
	}
}

static void print_standard(struct import *im, const struct profile *p)
{
	const struct resolved general = catalog_resolve(&im->catalog, p->node, any_topic);
	const char *name = print(im, p->node, p->name, general);

	print_filtered(im, p, general.filters);
	if (p->node == im->catalog.standard_default)
		im->rules = tree_format("%s* = %s\n", im->rules, name);
	else if ((general.filters[0] || general.filters[1]) && node_is(p->node, "qos_profile"))
		node_remark(
			p->node,
			tree_format(
				"each topic_filter has become a profile %s/FILTER; name it in the program or in a rule",
				name));
}

/* ---- Fast DDS ---- */

static struct resolved resolve_fast(struct element *const nodes[2])
{
	struct resolved r = {0};

	if (nodes[true])
		r.sides[true].of[DURABILITY] = "transient_local"; /* the default of its writers */
	for (int is_writer = 0; is_writer < 2; is_writer++)
		if (nodes[is_writer])
			policies_read(&r.sides[is_writer], nodes[is_writer], is_writer);
	return r;
}

static const char *print_fast(struct import *im, const char *name, struct element *const nodes[2])
{
	struct element *n = nodes[nodes[true] != NULL];

	if (*name == '/')
		node_note(
			n,
			tree_format(
				"to give the profile %s to that ROS topic, add a rule under [qos overrides]",
				name));
	return print(im, n, name, resolve_fast(nodes));
}

/* ---- all files ---- */

/* Connext's own libraries only serve as bases, so their contents stay out of the report. */
static void hide_builtins(struct element *parent)
{
	EACH_CHILD (n, parent) {
		if (node_is(n, "qos_library") && is_builtin(xml_attribute(n, "name")))
			n->first = NULL;
		hide_builtins(n);
	}
}

static void print_all(struct import *im)
{
	const struct catalog *c = &im->catalog;
	const struct resolved defaults =
		c->standard_default ? catalog_resolve(c, c->standard_default, any_topic)
				    : resolve_fast(c->fast_defaults);

	memcpy(im->default_sides, defaults.sides, sizeof(defaults.sides));
	for (const struct profile *p = c->first; p; p = p->next) {
		if (p->fast[0] || p->fast[1])
			print_fast(im, p->name, p->fast);
		else if (!is_builtin(p->name))
			print_standard(im, p);
	}
	if (c->fast_defaults[0] || c->fast_defaults[1])
		im->rules = tree_format("* = %s\n",
					print_fast(im, "fast_dds_default", c->fast_defaults));
	if (*im->rules)
		printf("[qos defaults]\n%s", im->rules);
}

int qos_import(char *const *paths, int count, bool is_strict)
{
	static struct element root;
	static struct import im = {.rules = ""};
	size_t losses;

	for (int i = 0; i < count; i++) {
		const int rc = tree_load(&root, paths[i]);

		if (rc != EXIT_DONE)
			return rc;
	}
	catalog_fill(&im.catalog, &root);
	print_all(&im);
	fflush(stdout);
	hide_builtins(&root);
	losses = tree_report(&root);
	if (!im.catalog.first)
		return complain(
			"found no <qos_profile name=...>, and no <data_writer> or <data_reader> with a profile_name");
	return is_strict && losses ? EXIT_FAILED : EXIT_DONE;
}
