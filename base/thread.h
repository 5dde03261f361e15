/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Starts the threads of the library.
 *
 * A library thread blocks every signal from its first instruction, so signals sent to the process
 * reach the application's threads. The exceptions are the signals that a thread raises by its own
 * fault (SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS): if those are blocked, the kernel kills
 * the process without running the application's crash handler.
 *
 * A library thread inherits neither a real-time policy nor a core from its creator. With both, it
 * would never run while the creator spins.
 */
#ifndef APUS_BASE_THREAD_H
#define APUS_BASE_THREAD_H

#include <pthread.h>
#include <sched.h>

#define APUS_ANY_CORE (-1)

/**
 * Starts a joinable thread. `name` has at most 15 bytes. A negative `core` selects the default
 * cores. A positive `priority` selects SCHED_FIFO. Returns 0 or the error of pthread_create():
 * EPERM for the priority, EINVAL for the core, EAGAIN for a limit of the system.
 */
int apus_thread_start(const char *name, int core, int priority, void *(*run)(void *),
		      void *argument, pthread_t *thread_out);

/** Runs `work` on a library thread and waits for it, so that the threads which it starts inherit
 *  nothing from the caller. Returns 0 or the error of pthread_create(). */
int apus_thread_run(const char *name, void *(*work)(void *), void *argument);

/** The cores that the process had when it loaded the library, as taskset or systemd set them. */
const cpu_set_t *apus_thread_default_cores(void);
/** Gives a plug-in, which is loaded later, the default cores of libapus. No thread may start meanwhile. */
void apus_thread_set_default_cores(const cpu_set_t *cores);

/** True if a thread may run on a core other than the one that the calling thread is on, or if that is unknown. */
bool apus_thread_has_other_core(pthread_t thread);
/** True if another thread of this process has a real-time policy, and may run on the core that the calling thread
 *  is on. It makes a system call for each thread, and does not allocate. False without /proc. */
bool apus_thread_has_real_time_rival(void);

#endif
