/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Starts the threads of the library.
 *
 * A library thread blocks every signal from its first instruction, so signals sent to the process
 * reach the application's threads. The exceptions are the signals that a thread raises by its own
 * fault (SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS): if those are blocked, the kernel kills
 * the process without running the application's crash handler.
 */
#ifndef APUS_BASE_THREAD_H
#define APUS_BASE_THREAD_H

#include <pthread.h>

#define APUS_ANY_CORE (-1)

/**
 * Starts a joinable thread. `name` has at most 15 bytes. A negative `core` inherits the caller's
 * affinity. A positive `priority` selects SCHED_FIFO. Returns 0 or the error of pthread_create():
 * EPERM for the priority, EINVAL for the core, EAGAIN for a limit of the system.
 */
int apus_thread_start(const char *name, int core, int priority, void *(*run)(void *),
		      void *argument, pthread_t *thread_out);

#endif
