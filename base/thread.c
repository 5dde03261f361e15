/* SPDX-License-Identifier: Apache-2.0 */
/* Starts the threads of the library; see thread.h. */
#include "base/denial.h"
#include "base/thread.h"

#include "base/atomics.h"
#include "base/shared/cancel.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static cpu_set_t default_cores;

__attribute__((constructor(101))) static void note_default_cores(void)
{
	sched_getaffinity(0, sizeof(default_cores), &default_cores);
}

const cpu_set_t *apus_thread_default_cores(void)
{
	return &default_cores;
}

void apus_thread_set_default_cores(const cpu_set_t *cores)
{
	default_cores = *cores;
}

static void set_scheduling(pthread_attr_t *attributes, const cpu_set_t *cores, int priority)
{
	const struct sched_param parameters = {.sched_priority = priority > 0 ? priority : 0};
	const int own = sched_getscheduler(0);

	if (cores)
		pthread_attr_setaffinity_np(attributes, sizeof(*cores), cores);
	/* The other policies are inherited, because leaving SCHED_IDLE needs a privilege. */
	if (priority <= 0 && own != SCHED_FIFO && own != SCHED_RR)
		return;
	pthread_attr_setinheritsched(attributes, PTHREAD_EXPLICIT_SCHED);
	pthread_attr_setschedpolicy(attributes, priority > 0 ? SCHED_FIFO : SCHED_OTHER);
	pthread_attr_setschedparam(attributes, &parameters);
}

/* The kernel's struct sched_attr, which older C libraries do not declare. */
struct scheduling {
	uint32_t bytes, policy;
	uint64_t flags;
	uint64_t parameters[4];
};

#define FLAG_RESET_ON_FORK 1

/* The kernel lets a SCHED_DEADLINE thread create others only while they are reset to ordinary scheduling. */
static int create(pthread_t *thread_out, const pthread_attr_t *attributes, void *(*run)(void *),
		  void *argument)
{
	struct scheduling own = {0};
	int error;

	if (sched_getscheduler(0) != SCHED_DEADLINE ||
	    syscall(SYS_sched_getattr, 0, &own, sizeof(own), 0) != 0)
		return pthread_create(thread_out, attributes, run, argument);
	own.flags |= FLAG_RESET_ON_FORK;
	syscall(SYS_sched_setattr, 0, &own, 0);
	error = pthread_create(thread_out, attributes, run, argument);
	own.flags &= ~(uint64_t)FLAG_RESET_ON_FORK;
	syscall(SYS_sched_setattr, 0, &own, 0);
	return error;
}

static int start_on(const cpu_set_t *cores, int priority, void *(*run)(void *), void *argument,
		    pthread_t *thread_out)
{
	static const int faults[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS};
	pthread_attr_t attributes;
	sigset_t blocked, before;
	int error;

	sigfillset(&blocked);
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(faults); i++)
		sigdelset(&blocked, faults[i]);
	pthread_attr_init(&attributes);
	set_scheduling(&attributes, cores, priority);
	/* The new thread inherits the mask, so no signal can reach it before it runs. */
	pthread_sigmask(SIG_BLOCK, &blocked, &before);
	error = create(thread_out, &attributes, run, argument);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	pthread_attr_destroy(&attributes);
	if (error) {
		errno = error;
		apus_note_denial(cores && priority > 0
					 ? "sched_setaffinity() or sched_setscheduler()"
				 : cores        ? "sched_setaffinity()"
				 : priority > 0 ? "sched_setscheduler()"
						: "pthread_create()",
				 -1);
	}
	return error;
}

int apus_thread_start(const char *name, int core, int priority, void *(*run)(void *),
		      void *argument, pthread_t *thread_out)
{
	cpu_set_t cores = default_cores, own;
	bool must_move = core >= 0 ||
			 (sched_getaffinity(0, sizeof(own), &own) == 0 && !CPU_EQUAL(&own, &cores));
	int error;

	if (core >= 0) {
		CPU_ZERO(&cores);
		CPU_SET(core, &cores);
	}
	/* A seccomp filter may forbid sched_setaffinity(), so it is called only where needed. */
	error = start_on(must_move ? &cores : NULL, priority, run, argument, thread_out);
	if (error == EINVAL && core < 0) /* the cpuset has lost all default cores */
		error = start_on(NULL, priority, run, argument, thread_out);
	if (error == 0)
		pthread_setname_np(*thread_out, name);
	return error;
}

int apus_thread_run(const char *name, void *(*work)(void *), void *argument)
{
	pthread_t thread;
	int error = apus_thread_start(name, APUS_ANY_CORE, 0, work, argument, &thread);

	if (error == 0)
		pthread_join(thread, NULL);
	return error;
}

bool apus_thread_has_other_core(pthread_t thread)
{
	const int core = sched_getcpu();
	cpu_set_t cores;

	if (core < 0 || core >= CPU_SETSIZE ||
	    pthread_getaffinity_np(thread, sizeof(cores), &cores))
		return true;
	return CPU_COUNT(&cores) > !!CPU_ISSET(core, &cores);
}

static bool is_real_time_on(pid_t thread, int core)
{
	const int policy = sched_getscheduler(thread) & ~SCHED_RESET_ON_FORK;
	cpu_set_t cores;

	return (policy == SCHED_FIFO || policy == SCHED_RR || policy == SCHED_DEADLINE) &&
	       sched_getaffinity(thread, sizeof(cores), &cores) == 0 && CPU_ISSET(core, &cores);
}

bool apus_thread_has_real_time_rival(void)
{
	APUS_DEFER_CANCEL;
	const int core = sched_getcpu();
	const int fd = open("/proc/self/task", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const pid_t own = gettid();
	alignas(struct dirent64) char entries[1024];
	bool has_rival = false;
	ssize_t bytes;

	if (fd < 0)
		return false;
	while (core >= 0 && !has_rival && (bytes = getdents64(fd, entries, sizeof(entries))) > 0) {
		for (ssize_t at = 0; at < bytes;) {
			const struct dirent64 *entry = (const void *)(entries + at);
			const pid_t thread = (pid_t)strtol(entry->d_name, NULL, 10);

			has_rival |= thread > 0 && thread != own && is_real_time_on(thread, core);
			at += entry->d_reclen;
		}
	}
	close(fd);
	return has_rival;
}
