/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Takes a store out of the domain while its disk does not answer. The library's threads would otherwise go on
 * renewing its lease, and readers and writers would wait for it without end.
 */
#include "store/store.h"

#include <stdatomic.h>

#include "base/shared/refusal.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"

/* A call into SQLite that outlasts so many checks hangs. Counting checks, unlike time, ignores a stop of the
 * whole process. A suspension that is shorter than the lease costs no match. */
#define CHECKS   4
#define CHECK_NS (500 * NS_PER_MS)
#define WAIT_NS  (10 * NS_PER_MS)

static int64_t disk_call(struct watchdog *w)
{
	/* Relaxed: the main thread publishes nothing else with it. */
	return atomic_load_explicit(&w->store->database.disk_call, memory_order_relaxed);
}

static struct timespec timespec_of(int64_t ns)
{
	return (struct timespec){ns / (1000 * NS_PER_MS), ns % (1000 * NS_PER_MS)};
}

/* The warning follows the suspension, because the log may be on the same disk. */
static void await_disk(void *watchdog)
{
	const struct timespec pause = timespec_of(WAIT_NS);
	struct watchdog *w = watchdog;

	complain(
		"warning: the disk of %s does not answer; until it does, the store is silent, and counts as dead once its lease ends",
		w->store->database.path);
	while (disk_call(w) == w->hung_call)
		nanosleep(&pause, NULL);
}

static void *watch(void *watchdog)
{
	struct watchdog *w = watchdog;

	for (int checks = 0;;) {
		const struct timespec due = timespec_of(session_deadline(CHECK_NS));
		const int64_t before = w->hung_call;

		if (sem_clockwait(&w->stop, CLOCK_MONOTONIC, &due) == 0)
			return NULL;
		w->hung_call = disk_call(w);
		checks = before && before == w->hung_call ? checks + 1 : 0;
		if (checks == CHECKS &&
		    apus_store_suspend(w->store->participant, await_disk, w) == 0)
			fprintf(stderr, "the disk of %s answers again\n", w->store->database.path);
	}
}

int watchdog_start(struct watchdog *w, struct store *store)
{
	int rc;

	*w = (struct watchdog){store};
	sem_init(&w->stop, 0, 0);
	rc = pthread_create(&w->thread, NULL, watch, w);
	return rc ? complain_failed("cannot start a thread: %s", apus_thread_refusal(rc))
		  : EXIT_DONE;
}

void watchdog_stop(struct watchdog *w)
{
	sem_post(&w->stop);
	pthread_join(w->thread, NULL);
	sem_destroy(&w->stop);
}
