/* SPDX-License-Identifier: Apache-2.0 */
/*
 * XML files as a tree that records which elements the import has used. Whatever is left is reported,
 * so the import needs no list of what it does not know.
 *
 * All memory lasts until the process ends. The command exits if it needs more than 1 GiB.
 */
#ifndef APUS_TOOLS_QOS_TREE_H
#define APUS_TOOLS_QOS_TREE_H

#include "base/shared/xml.h"

/* NOLINTNEXTLINE(bugprone-macro-parentheses): `child` is a declarator. */
#define EACH_CHILD(child, of) for (struct element *child = (of)->first; child; child = child->next)

/** Zeroed memory, and a formatted string. */
void *tree_allocate(size_t bytes);
__attribute__((format(printf, 1, 2))) char *tree_format(const char *format, ...);

/** Adds a file to `root`, as a nameless child. The names of its elements lose their namespace prefix. Returns an exit code. */
int tree_load(struct element *root, const char *path);

/** Compares without case and underscores: "latency_budget" is "latencyBudget". `tags` may list
 *  several, separated by '|'. */
bool node_is(const struct element *node, const char *tags);
const char *node_path(const struct element *node);
/** Marks an element and its ancestors as used. */
void node_use(struct element *node);
/** The same, with a remark for the report. */
void node_remark(struct element *node, const char *remark);
/** The same, for a remark that names no loss: the import has kept the meaning under an assumption. */
void node_note(struct element *node, const char *remark);

/** Lists the remarks and the outermost unused elements on stderr. Returns the number of losses. */
size_t tree_report(const struct element *root);

#endif
