/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What control knows of one endpoint's standing in the domain, shown to other threads: matches, incompatible
 * QoS, inconsistent topics.
 *
 * Control writes it under the participant's lock. Other threads copy it under the board's own lock,
 * which no thread holds for longer than that copy.
 */
#ifndef APUS_DATAPLANE_BOARD_H
#define APUS_DATAPLANE_BOARD_H

#include <apus/qos.h>

#include "base/guid.h"
#include "base/lock.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

/** Cumulative, except `current`. */
struct apus_dp_graph_status {
	uint64_t total;       /* arrivals */
	uint64_t transitions; /* arrivals and departures */
	uint64_t incompatible;
	uint64_t inconsistent;
	struct apus_guid last_match;
	uint32_t current;
	int32_t last_policy; /* enum apus_policy */
	/* What only who met incompatible QoS has. */
	struct apus_guid last_incompatible;
	uint32_t by_policy[APUS_POLICY_COUNT];
};

#define APUS_DP_BOARD_BYTES      offsetof(struct apus_dp_graph_status, last_incompatible)
#define APUS_DP_BOARD_MORE_BYTES (sizeof(struct apus_dp_graph_status) - APUS_DP_BOARD_BYTES)

/** Zero-initialise; give back with apus_dp_board_fini(). Kept small: every endpoint has one. */
struct apus_dp_board {
	struct apus_lock lock;
	uint8_t bytes[APUS_DP_BOARD_BYTES];
	uint8_t *more; /* the rest of the status, which few endpoints need; NULL: all zero */
};

/** Makes room for the details of incompatible QoS. Without memory it returns false, and the details
 *  are not shown. Control only. */
static inline bool apus_dp_board_extend(struct apus_dp_board *b)
{
	uint8_t *more = b->more ? b->more : (uint8_t *)calloc(1, APUS_DP_BOARD_MORE_BYTES);

	apus_lock_take(&b->lock);
	b->more = more;
	apus_lock_release(&b->lock);
	return more != NULL;
}

/** Frees what a board has; nobody reads it any more. */
static inline void apus_dp_board_fini(struct apus_dp_board *b)
{
	free(b->more);
}

/** Shows `status`. Control only. */
static inline void apus_dp_board_write(struct apus_dp_board *b,
				       const struct apus_dp_graph_status *status)
{
	apus_lock_take(&b->lock);
	memcpy(b->bytes, status, APUS_DP_BOARD_BYTES);
	if (b->more)
		memcpy(b->more, (const uint8_t *)status + APUS_DP_BOARD_BYTES,
		       APUS_DP_BOARD_MORE_BYTES);
	apus_lock_release(&b->lock);
}

/** Copies what was shown last. Control only, which needs no lock for reading. */
static inline void apus_dp_board_mine(const struct apus_dp_board *b,
				      struct apus_dp_graph_status *status_out)
{
	memset(status_out, 0, sizeof(*status_out));
	memcpy(status_out, b->bytes, APUS_DP_BOARD_BYTES);
	if (b->more)
		memcpy((uint8_t *)status_out + APUS_DP_BOARD_BYTES, b->more,
		       APUS_DP_BOARD_MORE_BYTES);
}

/** The same for any thread. */
static inline void apus_dp_board_read(const struct apus_dp_board *b,
				      struct apus_dp_graph_status *status_out)
{
	struct apus_lock *lock = (struct apus_lock *)&b->lock;

	apus_lock_take(lock);
	apus_dp_board_mine(b, status_out);
	apus_lock_release(lock);
}

#endif
