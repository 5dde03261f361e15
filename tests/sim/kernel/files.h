/* SPDX-License-Identifier: Apache-2.0 */
/* Virtual file descriptors. Their numbers lie above all real ones, which pass through. */
#ifndef APUS_TESTS_SIM_FILES_H
#define APUS_TESTS_SIM_FILES_H

#include "tests/sim/kernel/sched.h"

struct file;

struct file_kind {
	int (*ready)(struct file *);  /* returns POLLIN and POLLOUT */
	void (*close)(struct file *); /* may be NULL */
};

/** The first member of each kind's struct. */
struct file {
	const struct file_kind *kind;
	struct process *process;
	int references;
	bool is_kept; /* after it is closed, because a packet or an epoll set may point to it */
};

/** Returns the descriptor of a new, zeroed file of the calling process. */
int sim_open(const struct file_kind *kind, size_t bytes);
/** Returns an open file of that kind, or of any kind for NULL. Aborts if there is none. */
void *sim_file(int fd, const struct file_kind *kind);
/** Wakes the threads of the process whose descriptors have become ready. */
void sim_notify(struct process *process);
int sim_open_count(const struct process *process);

#endif
