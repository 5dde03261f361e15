/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the profiles of the XML files, and resolves their inheritance.
 *
 * The OMG and Connext put entities such as <datawriter_qos> into a <qos_profile>. Either can have a name and bases,
 * and an entity can be for some topics only. Fast DDS has separate profiles for writers and readers, without
 * inheritance. Each array of two is indexed by is_writer.
 */
#ifndef APUS_TOOLS_QOS_RESOLVE_H
#define APUS_TOOLS_QOS_RESOLVE_H

#include "tools/qos/patterns.h"
#include "tools/qos/policies.h"

struct profile {
	const char *name;     /* first, for names_enter() */
	struct element *node; /* a profile, or the first of the entities with this name */
	struct element *fast[2];
	struct profile *next;
};

struct catalog {
	struct profile *first, *last;
	void *by_name;
	struct element *standard_default, *fast_defaults[2];
	int connext_version;
};

struct resolved {
	struct policies sides[2];
	struct pattern *filters[2]; /* in the order in which they are tried */
	bool has_group[2];          /* a <subscriber_qos> or <publisher_qos> applies */
};

/** Enters a struct that begins with its name into a tsearch() tree. Returns the entry of that name, which is `entry`
 *  if the name is new. */
void *names_enter(void **tree, void *entry);

/** Adds the profiles of all files. */
void catalog_fill(struct catalog *c, struct element *root);

/** Whether a name is that of one of Connext's own libraries or profiles, which only serve as bases. */
bool is_builtin(const char *name);

/** The QoS of a profile or named entity. Each side's topic is one of its filters, or NULL for any other topic.
 *  Only a side with NULL gets its list of filters. */
struct resolved catalog_resolve(const struct catalog *c, struct element *n,
				const char *const topics[2]);

#endif
