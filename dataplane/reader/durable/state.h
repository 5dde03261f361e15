/* SPDX-License-Identifier: Apache-2.0 */
/* What a reader and its matches keep for TRANSIENT and PERSISTENT topics; see durable.h. */
#ifndef APUS_DATAPLANE_READER_DURABLE_STATE_H
#define APUS_DATAPLANE_READER_DURABLE_STATE_H

#include <apus/store.h>

/** A writer's changes up to a sequence number. */
struct apus_dp_version {
	uint64_t writer; /* a hash of its GUID */
	uint64_t seq : 62;
	uint64_t is_stored : 1; /* a store has sent these changes, or a value that replaces them */
	uint64_t is_received : 1; /* the reader has had the change `seq` itself */
};

struct apus_dp_durable_match {
	bool is_on; /* its changes go through durable.h */
	bool is_feed;
	bool repeats; /* see APUS_FEED_REPEATS */
	union {
		struct apus_dp_version heard[APUS_FEED_HEARD_MAX]; /* of a feed */
		/* deferred.c: the first marked change and the first later one; 0: none. They are
		 * sequence numbers, or ring positions plus 1. */
		struct {
			uint64_t marked, unmarked;
		};
	};
};

struct apus_dp_durable {
	struct apus_dp_latest *latest; /* a hash table of `capacity` instances; latest.c */
	uint32_t capacity, count;
	struct apus_dp_resume *resume; /* NULL: the reader does not resume */
};

#endif
