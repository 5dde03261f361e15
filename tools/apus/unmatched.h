/* SPDX-License-Identifier: Apache-2.0 */
/* Tells why a command's writer or reader has no match, from what discovery has found. */
#ifndef APUS_TOOLS_UNMATCHED_H
#define APUS_TOOLS_UNMATCHED_H

#include <apus/participant.h>

/**
 * Prints a line on stderr for each endpoint of the topic that does not match `own`, or points to a
 * topic with a similar name. `own` may be NULL if the command has no endpoint yet. If there is
 * neither, it says what is missing, but to a script only if the command `has_failed`.
 */
void explain_unmatched(struct apus_participant *participant, const char *topic,
		       const struct apus_guid *own, bool is_writer, bool has_failed);

#endif
