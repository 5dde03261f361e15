/* SPDX-License-Identifier: Apache-2.0 */
/* What order.c and release.c share; see order.h. */
#ifndef APUS_DATAPLANE_READER_ORDER_INTERNAL_H
#define APUS_DATAPLANE_READER_ORDER_INTERNAL_H

#include "dataplane/reader/group.h"
#include "dataplane/reader/shm/record.h"

/* A writer announces its progress by itself. The reader requests it if that is overdue, with a pause that doubles. */
#define ASK_FIRST_NS (1 * APUS_NS_PER_MS)
#define ASK_MAX_NS   (256 * APUS_NS_PER_MS)

/* A loop that declares `t`, over the subscriber's matches with the publisher of the match `s`. */
#define EACH_PEER(t, s)                                              \
	for (struct apus_dp_reader_state * (t) = peers_of(s)->first; \
	     (t) && (t)->order.leader == (s)->order.leader; (t) = (t)->order.next)

static inline struct apus_dp_order_peers *peers_of(const struct apus_dp_reader_state *s)
{
	return &s->order.leader->order.peers;
}

static inline struct apus_dp_subscriber *group_of(const struct apus_dp_reader_state *s)
{
	return s->reader->config.subscriber;
}

static inline bool is_remote(const struct apus_dp_reader_state *s)
{
	return !s->local && !s->shm;
}

static inline apus_seq number_of(const struct apus_dp_arrival *a)
{
	return a->marks ? apus_seq_max(a->marks->group_seq, 0) : 0;
}

static inline void pass(struct apus_dp_reader_state *s, apus_seq number)
{
	if (number <= s->order.passed)
		return;
	s->order.passed = number;
	s->order.ask_ns = 0;
	group_of(s)->order.steps++;
}

static inline void catch_up(struct apus_dp_reader_state *s)
{
	pass(s, peers_of(s)->all_passed);
}

/* The writer's next change has this number, and cannot be admitted yet. */
static inline void wait_with(struct apus_dp_reader_state *s, apus_seq number)
{
	s->order.is_waiting = true;
	s->order.number = number;
	pass(s, number - 1);
}

static inline struct apus_dp_held *head_of(const struct apus_dp_reader_state *s)
{
	return (struct apus_dp_held *)s->order.head;
}

/** True if no other writer can still bring a change in front of this one. */
bool apus_dp_order_is_due(const struct apus_dp_reader_state *s, apus_seq number);
/** Admits a change whose turn has come. */
enum apus_dp_admit_result apus_dp_order_admit_due(struct apus_dp_reader_state *s,
						  struct apus_dp_arrival *a,
						  struct apus_dp_reception *reception);

#endif
