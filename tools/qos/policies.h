/* SPDX-License-Identifier: Apache-2.0 */
/* The standard policies of XML profiles. XML inherits field by field, and one QoS word can hold
 * several fields, so the import collects the fields first. */
#ifndef APUS_TOOLS_QOS_POLICIES_H
#define APUS_TOOLS_QOS_POLICIES_H

#include "tools/qos/tree.h"

/** The fields that the code refers to. The table in policies.c has more. */
enum field {
	RELIABILITY,
	DURABILITY,
	HISTORY,
	DEPTH,
	LIVELINESS,
	LEASE,
	SCOPE,
	COHERENT,
	ORDERED,
	COERCION,
	VALIDATION,
	PARTITION,
	FIELD_COUNT = 32
};

/** The QoS of one side, in the spelling of the QoS words. NULL: not set. */
struct policies {
	const char *of[FIELD_COUNT];
};

/** Sets the fields that an element such as <datawriter_qos> has, and marks what it has read. */
void policies_read(struct policies *p, struct node *entity, bool is_writer);

/** Prints the lines of a profile from the reader's and the writer's fields. Returns NULL, or why an
 *  endpoint cannot have that QoS. */
const char *policies_print(const struct policies sides[2]);

/** A text as a settings file reads it back. */
const char *quoted(const char *text);

/** connext.c: applies a built-in profile of Connext. Returns false for an unknown name.
 *  `*is_whole_out` says whether the profile sets nothing else. */
bool connext_apply(struct policies *p, const char *name, bool *is_whole_out);

#endif
