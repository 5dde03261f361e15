/* SPDX-License-Identifier: Apache-2.0 */
/* Shared parts of the end-to-end benchmarks; see common.h. */
#include "common.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

const char *program_name = "bench";

void die(const char *what)
{
	fprintf(stderr, "%s: %s%s%s\n", program_name, what, errno ? ": " : "",
		errno ? strerror(errno) : "");
	exit(EXIT_FAILED);
}

int64_t now_ns(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_MONOTONIC, &ts);
	return ts.tv_sec * NS_PER_SEC + ts.tv_nsec;
}

void pin(int core)
{
	cpu_set_t set;

	CPU_ZERO(&set);
	CPU_SET((size_t)core, &set);
	if (sched_setaffinity(0, sizeof(set), &set) != 0)
		die("cannot pin to the core");
}

/* ---- the other process ---- */

void enter_netns(const char *name)
{
	char path[128];
	int fd;

	if (!name)
		return;
	snprintf(path, sizeof(path), "/run/netns/%s", name);
	errno = 0;
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || setns(fd, CLONE_NEWNET) != 0)
		die(path);
	close(fd);
}

pid_t fork_follower(uint32_t limit_seconds)
{
	pid_t parent = getpid(), pid;

	fflush(NULL);
	pid = fork();
	if (pid < 0)
		die("cannot fork");
	alarm(limit_seconds);
	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (getppid() != parent)
			_exit(EXIT_FAILED);
	}
	return pid;
}

int await_follower(pid_t follower)
{
	int status;

	if (waitpid(follower, &status, 0) != follower || !WIFEXITED(status))
		return EXIT_FAILED;
	return WEXITSTATUS(status);
}

double hand_line_over(struct meeting *m, uint32_t side)
{
	int64_t start = 0;

	for (uint32_t i = side; i < 2 * LINE_TURNS; i += 2) {
		/* Acquire and release: each side's store pairs with the other's load of it. */
		while (atomic_load_explicit(&m->line, memory_order_acquire) != i)
			;
		if (start == 0)
			start = now_ns(); /* both are there */
		atomic_store_explicit(&m->line, i + 1, memory_order_release);
	}
	/* Relaxed and acquire: the last store of the other side, so that the word can be used again. */
	while (side == 0 && atomic_load_explicit(&m->line, memory_order_acquire) != 2 * LINE_TURNS)
		;
	if (side == 0)
		atomic_store_explicit(&m->line, 0, memory_order_relaxed);
	return (double)(now_ns() - start) / (2 * LINE_TURNS);
}
