/* SPDX-License-Identifier: Apache-2.0 */
/* The type that the other endpoints of a topic offer to a command that was given none. */
#ifndef APUS_TOOLS_OFFER_H
#define APUS_TOOLS_OFFER_H

#include <apus/participant.h>

struct offer {
	struct apus_guid endpoint;
	char type_name[256]; /**< on the wire */
	bool is_found;       /**< an endpoint has a built-in type, or announces its own */
	bool has_own;
	bool has_guess; /**< a reader of `apus sub` waits for a writer's type */
	bool has_other; /**< an endpoint offers nothing; `type_name` is its own unless `is_found` */
};

/** Finds a remote reader of a topic, or a writer, that offers its type. Does not block. */
struct offer offer_find(struct apus_participant *participant, const char *topic, bool of_writer);
/** Gets the type of an offer that was found, which may take seconds. Returns as apus_type_lookup(). */
int offer_fetch(struct apus_participant *participant, const struct offer *offer,
		const struct apus_type **type_out);

#endif
