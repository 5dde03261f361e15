/* SPDX-License-Identifier: Apache-2.0 */
/* See trial.h. */
#include "dataplane/io/dpdk/kernel/trial.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define PATIENCE_S 20

/* In memory that the child shares. The application may reap the child, and its exit code with it. */
static volatile sig_atomic_t *is_fatal;

static void leave(void)
{
	_exit(0);
}

static void on_signal(int number)
{
	if (number == SIGALRM)
		*is_fatal = false;
	_exit(0);
}

/* The application's exit handlers, crash handlers and buffered output belong to the parent. */
static void isolate(void)
{
	static const int signals[] = {SIGALRM, SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL};
	const int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
	sigset_t blocked;

	sigfillset(&blocked);
	for (size_t i = 0; i < sizeof(signals) / sizeof(signals[0]); i++) {
		signal(signals[i], on_signal);
		sigdelset(&blocked, signals[i]);
	}
	sigprocmask(SIG_SETMASK, &blocked, NULL);
	alarm(PATIENCE_S);
	dup2(nowhere, STDOUT_FILENO);
	dup2(nowhere, STDERR_FILENO);
	atexit(leave);
}

bool apus_dpdk_ends_process(void *(*call)(void *), void (*clean_up)(void *), void *argument)
{
	void *page = mmap(NULL, sizeof(*is_fatal), PROT_READ | PROT_WRITE,
			  MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	pid_t child;
	bool result;

	if (page == MAP_FAILED)
		return false;
	is_fatal = page;
	child = fork();
	if (child == 0) {
		isolate();
		*is_fatal = true;
		call(argument);
		*is_fatal = false;
		clean_up(argument);
		leave();
	}
	while (child > 0 && waitpid(child, NULL, 0) < 0 && errno == EINTR)
		;
	result = *is_fatal;
	munmap(page, sizeof(*is_fatal));
	return result;
}
