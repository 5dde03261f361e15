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
	MAX_SAMPLES,
	MAX_INSTANCES,
	MAX_PER_INSTANCE,
	AUTODISPOSE,
	FIELD_COUNT = 32
};

/** The QoS of one side, in the spelling of the QoS words. NULL: not set. */
struct policies {
	const char *of[FIELD_COUNT];
};

/** Sets the fields that an element such as <datawriter_qos> has, and marks what it has read. */
void policies_read(struct policies *p, struct element *entity, bool is_writer);

/** Gives a KEEP_ALL history the limits that the XML implies, since Apus has other defaults. Returns NULL, or the limit
 *  that applies where the XML has none. */
const char *policies_complete_limits(struct policies *p, bool is_writer, bool is_fast_dds);

/** Prints the lines of a profile from the reader's and the writer's fields. Returns NULL, or why an
 *  endpoint cannot have that QoS. */
const char *policies_print(const struct policies sides[2]);

/** A text as a settings file reads it back. */
const char *quoted(const char *text);

/** connext.c: applies a built-in profile of Connext. Returns false for an unknown name.
 *  `*is_whole_out` says whether the profile sets nothing else. */
bool connext_apply(struct policies *p, const char *name, bool is_writer, bool *is_whole_out);

/** connext.c: the newest release that a file names, as 100 * major + minor. It is 0 if the files are Connext's but name
 *  no release, and -1 if nothing shows that they are. `*place_out` is the element that shows it. */
int connext_version(struct element *root, struct element **place_out);

/** connext.c: gives a writer the defaults of that release, where Apus's differ. */
void connext_defaults(struct policies *writer, int version);

/** connext.c: how that release ends instances, if a port has to know it; or NULL. */
const char *connext_advice(int version);

#endif
