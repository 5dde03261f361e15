/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Takes a store out of the domain while its disk does not answer. The library's threads would otherwise go on
 * renewing its lease, and readers and writers would wait for it without end.
 */
#ifndef APUS_TOOLS_STORE_WATCHDOG_H
#define APUS_TOOLS_STORE_WATCHDOG_H

#include <pthread.h>
#include <semaphore.h>

#include "tools/store/store.h"

struct watchdog {
	struct store *store;
	int64_t hung_call;
	pthread_t thread;
	sem_t stop;
};

/** Starts a thread, once the store has its participant. Returns an exit code. */
int watchdog_start(struct watchdog *watchdog, struct store *store);
void watchdog_stop(struct watchdog *watchdog);

#endif
