/* SPDX-License-Identifier: Apache-2.0 */
/* What a reader's match keeps for an event queue; see queue.h. */
#ifndef APUS_DATAPLANE_READER_QUEUE_STATE_H
#define APUS_DATAPLANE_READER_QUEUE_STATE_H

#include <stdint.h>

struct apus_dp_match_events {
	/* The node for the event of the match's end, which must not fail. NULL until the match has been reported. */
	struct apus_dp_queued *farewell;
	uint64_t lost;        /* samples whose loss has yet to be reported */
	bool keeps_instances; /* its writer's disposes can only be understood with them */
	/* In the member's list while the match or a loss has yet to be reported; otherwise `link` is NULL. */
	struct apus_dp_reader_state *next, **link;
};

#endif
