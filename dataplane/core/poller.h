/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which thread polls a worker next. Only apus_dp_poller_after() changes this state. Packing, the takes, the write rings, the
 * waits and the control thread's backstop read it. docs/internals/architecture.md has the table.
 */
#ifndef APUS_DATAPLANE_CORE_POLLER_H
#define APUS_DATAPLANE_CORE_POLLER_H

#include "base/atomics.h"
#include "base/clock.h"

/** A loop expires so long after its latest poll. */
#define APUS_DP_LOOP_NS (50 * APUS_NS_PER_US)
/** So does a pinned loop, which leaves the control thread 10 of the 50 ms that the manual promises. */
#define APUS_DP_PINNED_NS (40 * APUS_NS_PER_MS)
/** After so long without a poll, or without a take, another thread does that work. */
#define APUS_DP_LATE_NS (500 * APUS_NS_PER_US)

/** The streak that shows a loop. An application that polls until there is no work, and then sleeps, has a shorter one. */
#define APUS_DP_LOOP_STREAK 4
/** The streak that takes the worker from a waiter. */
#define APUS_DP_TAKEOVER_STREAK 64
/** The longest streak, which shows a poller that never sleeps. */
#define APUS_DP_STREAK_MAX 2500

enum apus_dp_poller_kind {
	APUS_DP_NOBODY,
	APUS_DP_THREAD,  /**< the worker's own, awake or asleep */
	APUS_DP_WAITER,  /**< a thread that sleeps on the worker's inputs or on its descriptor */
	APUS_DP_SPINNER, /**< a wait that polls shared memory in place of the worker's thread */
	APUS_DP_LOOP,    /**< the application, which polls in quick succession */
	APUS_DP_PINNED_LOOP, /**< the application, which has taken on the sending too: `send.thread = worker` */
};

enum apus_dp_poller_event {
	APUS_DP_ON_POLL,        /**< apus_worker_poll() */
	APUS_DP_ON_PINNED_POLL, /**< the same with `send.thread = worker` */
	APUS_DP_ON_THREAD_POLL,
	APUS_DP_ON_GUEST_POLL, /**< by a thread that may never come back */
	APUS_DP_ON_SPIN,
	APUS_DP_ON_SPIN_END,
	APUS_DP_ON_WAIT, /**< a waiter begins, or the application asks for the descriptor */
	APUS_DP_ON_WAIT_END,
	APUS_DP_ON_LISTENER, /**< the worker's thread is about to call listeners */
	APUS_DP_ON_REST, /**< that thread goes to sleep, or the control thread finds a loop expired */
};

struct apus_dp_poller {
	uint8_t kind;
	bool has_thread; /* that is not in a listener */
	uint16_t streak; /* the owner's polls in a row, without the first one of a loop */
	uint32_t waiter_count;
	uint32_t owner;         /* the thread of the latest poll that was no guest's */
	struct apus_mono until; /* the expiry of a loop, or of a streak that may become one */
	struct apus_mono polled_at;
	struct apus_mono since; /* a take from then on belongs to a loop that will take again */
};

static APUS_ALWAYS_INLINE bool apus_dp_is_loop(enum apus_dp_poller_kind kind)
{
	return kind >= APUS_DP_LOOP;
}

/** The state after an event of `thread`. A pure function. Only polls and spins use the time. */
static APUS_ALWAYS_INLINE struct apus_dp_poller
apus_dp_poller_after(struct apus_dp_poller p, enum apus_dp_poller_event event, uint32_t thread,
		     struct apus_mono now)
{
	const bool is_pinned = event == APUS_DP_ON_PINNED_POLL;
	const uint16_t longer = p.streak + (p.streak < APUS_DP_STREAK_MAX);

	p.has_thread |= event == APUS_DP_ON_THREAD_POLL;
	/* An application that polls the worker itself takes between any two polls. */
	if (event <= APUS_DP_ON_SPIN)
		p.since.ns = p.has_thread || now.ns - p.polled_at.ns > APUS_DP_LATE_NS
				     ? now.ns - APUS_DP_LATE_NS
				     : p.polled_at.ns;
	if (event < APUS_DP_ON_SPIN)
		p.polled_at = now;
	switch (event) {
	case APUS_DP_ON_POLL:
	case APUS_DP_ON_PINNED_POLL:
		p.owner = thread;
		p.streak = apus_mono_before(now, p.until) ? longer : 0;
		p.until.ns = now.ns + (is_pinned ? APUS_DP_PINNED_NS : APUS_DP_LOOP_NS);
		if (p.waiter_count ? p.streak < APUS_DP_TAKEOVER_STREAK
				   : p.streak < APUS_DP_LOOP_STREAK && !is_pinned)
			break;
		p.kind = is_pinned ? APUS_DP_PINNED_LOOP : APUS_DP_LOOP;
		return p;
	case APUS_DP_ON_THREAD_POLL:
		p.owner = thread;
		p.streak = longer;
		break;
	case APUS_DP_ON_GUEST_POLL: return p;
	case APUS_DP_ON_SPIN: p.kind = APUS_DP_SPINNER; return p;
	case APUS_DP_ON_SPIN_END: break;
	case APUS_DP_ON_WAIT_END:
		p.waiter_count--;
		if (apus_dp_is_loop(p.kind))
			return p;
		break;
	case APUS_DP_ON_LISTENER: p.has_thread = false; break;
	case APUS_DP_ON_WAIT:
	case APUS_DP_ON_REST:
		p.waiter_count += event == APUS_DP_ON_WAIT;
		p.streak = 0;
		p.until.ns = 0;
		break;
	}
	p.kind = p.has_thread ? APUS_DP_THREAD : p.waiter_count ? APUS_DP_WAITER : APUS_DP_NOBODY;
	return p;
}

/** The thread that polls next at `now`, when a loop may have expired. */
static APUS_ALWAYS_INLINE enum apus_dp_poller_kind apus_dp_poller_at(const struct apus_dp_poller *p,
								     struct apus_mono now)
{
	return apus_dp_is_loop(p->kind) && !apus_mono_before(now, p->until) ? APUS_DP_NOBODY
									    : p->kind;
}

/** When the next poll is late, so that a write or the control thread steps in. */
static APUS_ALWAYS_INLINE int64_t apus_dp_poller_late_ns(const struct apus_dp_poller *p)
{
	return p->kind == APUS_DP_PINNED_LOOP ? p->until.ns : p->polled_at.ns + APUS_DP_LATE_NS;
}

/** A reader that has been taken from since then will be again soon. Without a thread that is earlier than `since`,
 *  because a loop over many readers may poll several times between two takes of one. */
static APUS_ALWAYS_INLINE int64_t apus_dp_poller_taking_ns(const struct apus_dp_poller *p)
{
	return p->has_thread ? p->since.ns : p->polled_at.ns - APUS_DP_LATE_NS;
}

/** Until when a wait by `thread` leaves the worker to another thread's loop: 10 µs for each poll of its streak, so at
 *  most 25 ms. Not after `now` if the wait has to poll. */
static inline struct apus_mono apus_dp_poller_patience(const struct apus_dp_poller *p,
						       uint32_t thread, struct apus_mono now)
{
	const struct apus_mono until = apus_mono_add(now, (int64_t)p->streak * 10 * APUS_NS_PER_US);

	if (!apus_dp_is_loop(apus_dp_poller_at(p, now)) || p->owner == thread ||
	    p->streak < APUS_DP_TAKEOVER_STREAK)
		return now;
	return p->kind == APUS_DP_PINNED_LOOP ? apus_mono_min(until, p->until) : until;
}

#endif
