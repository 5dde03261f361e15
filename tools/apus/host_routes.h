/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the participants of this host say of the matches they share memory for, or might have: the one thing about a
 * match of others that no third party can derive from what is announced.
 */
#ifndef APUS_TOOLS_HOST_ROUTES_H
#define APUS_TOOLS_HOST_ROUTES_H

#include <apus/participant.h>

/** A match as its writer's or reader's participant has it. */
struct host_route {
	struct apus_guid writer, reader;
	int reason; /* enum apus_shm_reason */
};

struct host_routes {
	struct host_route *items; /**< sorted */
	size_t count, capacity;
};

/** Asks everybody in a directory ("": the user's). Whoever does not answer is left out, and so is everybody if the
 *  directory cannot be used. Fills a zero-initialised table; host_routes_fini() frees it. */
void host_routes_ask(struct host_routes *table, const char *directory);
void host_routes_fini(struct host_routes *table);

/** How a match stands to shared memory, in words: as told, else as announced (`announced`, enum apus_shm_reason). */
const char *host_routes_text(const struct host_routes *table, const struct apus_guid *writer,
			     const struct apus_guid *reader, int announced);

#endif
