/* SPDX-License-Identifier: Apache-2.0 */
/* Lists of fnmatch patterns for topic names. */
#ifndef APUS_TOOLS_QOS_PATTERNS_H
#define APUS_TOOLS_QOS_PATTERNS_H

struct pattern {
	const char *text;
	struct pattern *next;
};

/** True only if `wide` fits every name that `narrow` fits. It can miss such a pair if both have wildcards. */
bool pattern_covers(const char *wide, const char *narrow);
bool patterns_cover(const struct pattern *list, const char *narrow);

/** Appends a pattern, unless one in the list covers it. Returns whether it did. */
bool patterns_add(struct pattern **list, const char *text);

/** Adds patterns that together fit just the names that both `a` and `b` fit. Returns false if they are incomplete. */
bool patterns_intersect(const char *a, const char *b, struct pattern **list);

#endif
