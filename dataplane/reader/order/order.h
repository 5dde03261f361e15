/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Ordered access at group scope: a subscriber merges the reliable writers of a publisher by their group numbers
 * (group.h). A change enters its history only when each other matched writer has *passed* the number before it.
 * A writer passes a number
 *
 * - with a later change of its own;
 * - when another writer's change has that number, so a subscriber that gets every number needs no more;
 * - by telling its progress (writer/progress.h).
 *
 * A change that is not due waits in front of the history, and is not acknowledged: in its writer's history, in its
 * log, or in a queue of held samples if it has come over the network. A history therefore has only what the
 * application can take, and the first change of a publisher waits for nothing but a take. If the queue is full, the
 * reader refuses a change, notes its number, and requests it again when it is due.
 *
 * All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_READER_ORDER_H
#define APUS_DATAPLANE_READER_ORDER_H

#include "dataplane/core/wheel.h"
#include "dataplane/rhc/admit.h"

struct apus_dp_reception;
struct apus_dp_held_link;
struct apus_dp_reader_state;
struct apus_dp_subscriber;

/** The changes of a writer behind `seq` have group numbers above `group_seq`. */
struct apus_dp_progress {
	apus_seq seq, group_seq;
};

/** What the matches with one publisher share. One of them, their *leader*, stores it. */
struct apus_dp_order_peers {
	struct apus_dp_reader_state *first, *last; /* in the subscriber's list */
	apus_seq all_passed; /* each match has passed it, though its `passed` may lag */
};

/** A match's part. */
struct apus_dp_order_match {
	struct apus_dp_reader_state *leader;       /* NULL: the match is not merged */
	struct apus_dp_reader_state *next, **link; /* in the subscriber's list */
	struct apus_dp_order_peers peers;          /* valid in the leader */
	apus_seq passed;
	apus_seq number; /* of the writer's next change, if that `is_waiting` */
	bool is_waiting;
	bool has_twin;      /* another reader has matched the same writer */
	bool has_requested; /* a refused change, since the latest ask_at */
	bool owes_ack;      /* an ACKNACK has stopped at the queue */
	uint32_t count;     /* of the queue */
	struct apus_dp_held_link *head, *tail;
	/* What the window has yet to reach. It might never reach a newest report that keeps changing. */
	struct apus_dp_progress oldest, newest;
	struct apus_mono ask_at;
	int64_t ask_ns; /* the pause that ends then; 0: nothing has waited since `passed` has risen */
};

/** A subscriber's part. All zero at first. */
struct apus_dp_order_group {
	struct apus_dp_reader_state *first; /* the matches with one publisher are adjacent */
	struct apus_dp_worker *worker;
	struct apus_dp_timer timer;
	uint64_t steps; /* rises with any progress */
	bool has_waiting, is_releasing;
};

/** Merges a new match with the others of its publisher, if both ends can do that. */
void apus_dp_order_match(struct apus_dp_reader_state *s);
/** Admits the changes that wait, as far as they are due. No change may be in admission. */
void apus_dp_order_release(struct apus_dp_subscriber *subscriber, struct apus_mono now);
/** Takes a PROGRESS of the writer. */
void apus_dp_order_progress(struct apus_dp_reader_state *s, const struct apus_wire_progress *p,
			    struct apus_mono now);

/* The rest is for merged matches. */

/** Takes the place of apus_dp_reader_admit(). */
enum apus_dp_admit_result apus_dp_order_admit(struct apus_dp_reader_state *s,
					      struct apus_dp_arrival *a,
					      struct apus_dp_reception *reception);
/** The writer may have come further. The worker's next poll releases what has waited for that. */
void apus_dp_order_wake(struct apus_dp_reader_state *s, struct apus_mono now);
/** The match or its route ends. Admits its waiting changes in order with those that have arrived from other
 *  writers. What finds no room is lost. All readers of the subscriber must have their present filters. */
void apus_dp_order_flush(struct apus_dp_reader_state *s, struct apus_mono now);
/** Follows the last flush. */
void apus_dp_order_unmatch(struct apus_dp_reader_state *s);

#endif
