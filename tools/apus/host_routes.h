/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the participants of this host say of the matches they share memory for, or might have: the one thing about a
 * match of others that no third party can derive from what is announced.
 */
#ifndef APUS_TOOLS_HOST_ROUTES_H
#define APUS_TOOLS_HOST_ROUTES_H

#include "tools/observe/survey.h"

struct host_routes {
	struct subject *subjects;
};

/** Asks the participants in a stats.directory ("": the user's). Those that do not answer are left out.
 *  Fills a zero-initialised table; host_routes_fini() frees it. */
void host_routes_ask(struct host_routes *table, const char *directory);
void host_routes_fini(struct host_routes *table);

/** How a match stands to shared memory, in words: as told, else as announced (`announced`, enum apus_shm_reason). */
const char *host_routes_text(const struct host_routes *table, const struct apus_guid *writer,
			     const struct apus_guid *reader, int announced);

#endif
