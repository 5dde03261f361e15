/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The virtual clock, and threads as coroutines.
 *
 * Each thread has a core of its own. It runs until it spends time or sleeps, and then the earliest
 * event comes next. Events of one instant keep the order in which they were scheduled.
 */
#ifndef APUS_TESTS_SIM_SCHED_H
#define APUS_TESTS_SIM_SCHED_H

#include "tests/sim/common.h"

#include <errno.h>
#include <poll.h>
#include <setjmp.h>
#include <time.h>

/** What a system call costs that does little. */
#define CALL_NS 250
/** CLOCK_REALTIME minus CLOCK_MONOTONIC. */
#define WALL_OFFSET_NS (1700000000 * SECOND)

struct event {
	int64_t at_ns;
	uint64_t order;
	size_t heap_idx;              /* 0: not scheduled */
	void (*fire)(struct event *); /* must not sleep; NULL resumes a thread */
};

struct process {
	int id, host;
	bool is_frozen, is_dead;
	struct thread *threads;
	int64_t active_ns; /* when it last did more than poll in vain */
	int64_t wakeups;
};

struct thread {
	struct event resume; /* first, so that the event leads to its thread */
	struct process *process;
	struct thread *next, *next_waiter;
	uint32_t id;
	void *(*run)(void *);
	void *value; /* the argument, and then the result */
	bool has_started, has_slept, has_ended, is_asleep, is_dozing, is_parked;
	const void *awaited;
	struct pollfd *polled;
	nfds_t polled_count;
	int empty_polls, clock_reads;
	/* All processes share the library's static variables. So a thread does not freeze while it
	 * holds a static mutex, and the log thread never does. */
	int shared_duties;
	int64_t slack_ns;
	sigjmp_buf context;
	void *stack, *locals;
};

extern int64_t sim_now;
extern struct thread *sim_self;

/** Runs the first thread, which must end the program. A wake-up takes about `wake_ns`. */
__attribute__((noreturn)) void sim_boot(uint64_t seed, int64_t wake_ns, void *(*run)(void *));
int64_t sim_random(int64_t bound);
/** Schedules or moves an event. NEVER cancels it. */
void sim_schedule(struct event *event, int64_t at_ns);

struct thread *sim_spawn(struct process *process, void *(*run)(void *), void *argument);
void sim_thaw(struct process *process);
/** The calling thread computes for about this long. */
void sim_spend(int64_t ns);
/** Sleeps until the deadline or a wake-up. `awaited` may be NULL. Returns false at the deadline. */
bool sim_sleep(const void *awaited, int64_t deadline_ns);
/** Waits for a wake-up as a spinning thread does, which sees it at once. */
void sim_spin(const void *awaited);
/** Returns the thread that has waited longest for this address, or NULL. */
struct thread *sim_waiter(const void *awaited);
void sim_wake(struct thread *thread);
/** Wakes up to `count` waiters, and returns how many. */
int sim_wake_waiters(const void *awaited, int count);

/** A poll has found nothing. A thread that keeps polling skips ahead, until sim_activity(). */
void sim_polled_in_vain(void);
void sim_activity(struct process *process);

/** NULL gives a time beyond NEVER. */
static inline int64_t sim_ns(const struct timespec *time)
{
	return time && time->tv_sec < 4 * (NEVER / SECOND) ? time->tv_sec * SECOND + time->tv_nsec
							   : 4 * NEVER;
}

/** Converts an instant of a clock to the virtual clock. */
static inline int64_t sim_instant(clockid_t clock, const struct timespec *time)
{
	return sim_ns(time) - (clock == CLOCK_REALTIME ? WALL_OFFSET_NS : 0);
}

static inline int sim_error(int error)
{
	errno = error;
	return -1;
}

#endif
