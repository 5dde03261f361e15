/* SPDX-License-Identifier: Apache-2.0 */
/*
 * XML files as a tree that records which elements the import has used. Whatever is left is reported,
 * so the import needs no list of what it does not know.
 *
 * All memory lasts until the process ends. The command exits if it needs more than 1 GiB.
 */
#ifndef APUS_TOOLS_QOS_TREE_H
#define APUS_TOOLS_QOS_TREE_H

#include <stdbool.h>
#include <stddef.h>

struct node {
	struct node *parent, *first, *last, *next;
	const char *tag;         /**< without a namespace prefix */
	const char **attributes; /**< names and values, then NULL */
	const char *text;        /**< trimmed; "" if the element has children */
	const char *path;
	unsigned long line;
	bool is_used;
	const char *remark; /**< what was lost here, if that needs its own words */
};

/* NOLINTNEXTLINE(bugprone-macro-parentheses): `child` is a declarator. */
#define EACH_CHILD(child, of) for (struct node *child = (of)->first; child; child = child->next)

/** Zeroed memory, and a formatted string. */
void *tree_allocate(size_t bytes);
__attribute__((format(printf, 1, 2))) char *tree_format(const char *format, ...);

/** Adds a file's element to `root`. Returns an exit code. */
int tree_load(struct node *root, const char *path);

/** Compares without case and underscores: "latency_budget" is "latencyBudget". `tags` may list
 *  several, separated by '|'. */
bool node_is(const struct node *node, const char *tags);
/** NULL if the element is NULL or lacks the attribute. */
const char *node_attribute(const struct node *node, const char *name);
/** Marks an element and its ancestors as used. */
void node_use(struct node *node);
/** The same, with a remark for the report. */
void node_remark(struct node *node, const char *remark);

/** Lists the remarks and the outermost unused elements on stderr. Returns their number. */
size_t tree_report(const struct node *root);

#endif
