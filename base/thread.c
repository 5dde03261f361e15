/* SPDX-License-Identifier: Apache-2.0 */
/* Starts the threads of the library; see thread.h. */
#include "base/thread.h"

#include "base/atomics.h"

#include <sched.h>
#include <signal.h>

static void set_scheduling(pthread_attr_t *attributes, int core, int priority)
{
	if (core >= 0) {
		cpu_set_t cores;

		CPU_ZERO(&cores);
		CPU_SET(core, &cores);
		pthread_attr_setaffinity_np(attributes, sizeof(cores), &cores);
	}
	if (priority > 0) {
		struct sched_param parameters = {.sched_priority = priority};

		pthread_attr_setinheritsched(attributes, PTHREAD_EXPLICIT_SCHED);
		pthread_attr_setschedpolicy(attributes, SCHED_FIFO);
		pthread_attr_setschedparam(attributes, &parameters);
	}
}

int apus_thread_start(const char *name, int core, int priority, void *(*run)(void *),
		      void *argument, pthread_t *thread_out)
{
	static const int faults[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS};
	pthread_attr_t attributes;
	sigset_t blocked, before;
	int error;

	sigfillset(&blocked);
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(faults); i++)
		sigdelset(&blocked, faults[i]);
	pthread_attr_init(&attributes);
	set_scheduling(&attributes, core, priority);
	/* The new thread inherits the mask, so no signal can reach it before it runs. */
	pthread_sigmask(SIG_BLOCK, &blocked, &before);
	error = pthread_create(thread_out, &attributes, run, argument);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	pthread_attr_destroy(&attributes);
	if (error == 0)
		pthread_setname_np(*thread_out, name);
	return error;
}
