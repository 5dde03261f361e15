/* SPDX-License-Identifier: Apache-2.0 */
/* Tells why a command's writer or reader has no match, from what discovery has found. */
#ifndef APUS_TOOLS_UNMATCHED_H
#define APUS_TOOLS_UNMATCHED_H

#include <apus/participant.h>

/**
 * Prints a line on stderr for each endpoint of the topic that does not match the command's own,
 * says that such an endpoint has left, or points to a topic with a similar name. Otherwise it says
 * what is missing, but to a script only if the command `has_failed`. The command passes its `writer`
 * or its `reader`; both are NULL if it has not created its reader yet.
 */
void explain_unmatched(struct apus_participant *participant, const char *topic,
		       struct apus_writer *writer, struct apus_reader *reader, bool has_failed);

#endif
