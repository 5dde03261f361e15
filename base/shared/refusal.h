/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which limit of the system has refused a call, and how to raise it.
 *
 *	complain("cannot write %s: %s", path, apus_refusal(errno));
 *
 * The kernel's error numbers do not name a limit, so these functions read the limits of the process.
 * They make system calls, but allocate nothing and need no descriptor. Any thread.
 */
#ifndef APUS_BASE_SHARED_REFUSAL_H
#define APUS_BASE_SHARED_REFUSAL_H

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>

#define APUS_REFUSAL_BYTES 160

/** The limit behind an errno value and its remedy, or NULL if the value means no limit.
 *  The text lasts until the end of the enclosing block. */
#define apus_limit_behind(error) apus_describe_limit(error, (char[APUS_REFUSAL_BYTES]){0})
/** The same, or else strerror(). */
#define apus_refusal(error) apus_describe_refusal(error, (char[APUS_REFUSAL_BYTES]){0})
/** The same for a failure to start a thread or a process. */
#define apus_thread_refusal(error) \
	apus_describe_thread_refusal(error, (char[APUS_REFUSAL_BYTES]){0})
/** The limit that is set on the memory of this process and its remedy, or NULL. */
#define apus_memory_limit() apus_describe_memory_limit((char[APUS_REFUSAL_BYTES]){0})

/* Returns NULL if the process has no such limit. */
static inline const char *apus_describe_rlimit(int resource, char text[APUS_REFUSAL_BYTES])
{
	static const struct {
		const char *before, *unit, *remedy;
		unsigned shift;
	} limits[] = {
		[RLIMIT_NOFILE] = {"the process may have", "open files",
				   "-n (LimitNOFILE in systemd)"},
		[RLIMIT_NPROC] = {"the user may have", "threads",
				  "-u (LimitNPROC in systemd), or the control group's pids.max"},
		[RLIMIT_FSIZE] = {"a file may have", "bytes", "-f (LimitFSIZE in systemd)"},
		[RLIMIT_AS] = {"the process may map", "MiB", "-v (LimitAS in systemd)", 20},
		[RLIMIT_DATA] = {"the process may allocate", "MiB", "-d (LimitDATA in systemd)",
				 20},
		[RLIMIT_MEMLOCK] = {"after mlockall(), the process may use", "KiB",
				    "-l (LimitMEMLOCK in systemd), or give it CAP_IPC_LOCK", 10},
	};
	struct rlimit limit;

	if (getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY)
		return NULL;
	snprintf(text, APUS_REFUSAL_BYTES, "%s only %llu %s; raise ulimit %s",
		 limits[resource].before,
		 (unsigned long long)limit.rlim_cur >> limits[resource].shift,
		 limits[resource].unit, limits[resource].remedy);
	return text;
}

/* The errno value of a trial mapping, or 0. */
static inline int apus_try_mapping(size_t bytes, int access)
{
	void *trial = mmap(NULL, bytes, access, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	return trial == MAP_FAILED ? errno : munmap(trial, bytes);
}

/* mmap() fails with EAGAIN only for a mapping that it has to lock. One of the limit's size never fits. */
static inline const char *apus_describe_lock_limit(char text[APUS_REFUSAL_BYTES])
{
	struct rlimit locked;

	return getrlimit(RLIMIT_MEMLOCK, &locked) == 0 && locked.rlim_cur != RLIM_INFINITY &&
			       apus_try_mapping(locked.rlim_cur + 1, PROT_NONE) == EAGAIN
		       ? apus_describe_rlimit(RLIMIT_MEMLOCK, text)
		       : NULL;
}

static inline const char *apus_describe_memory_limit(char text[APUS_REFUSAL_BYTES])
{
	return apus_describe_lock_limit(text) || apus_describe_rlimit(RLIMIT_AS, text)
		       ? text
		       : apus_describe_rlimit(RLIMIT_DATA, text);
}

static inline const char *apus_describe_limit(int error, char text[APUS_REFUSAL_BYTES])
{
	switch (error) {
	case EMFILE: return apus_describe_rlimit(RLIMIT_NOFILE, text);
	case ENFILE: return "the system has too many open files; raise fs.file-max";
	case EFBIG: return apus_describe_rlimit(RLIMIT_FSIZE, text);
	case ENOSPC: return "the disk is full or has no inode left; free some space";
	case EDQUOT: return "the disk quota is used up; raise it, or free some space";
	case EAGAIN: return apus_describe_lock_limit(text);
	case ENOMEM:
		return apus_describe_memory_limit(text)
			       ? text
			       : "the system refuses memory; free some, or raise vm.max_map_count";
	default: return NULL;
	}
}

static inline const char *apus_describe_refusal(int error, char text[APUS_REFUSAL_BYTES])
{
	const char *limit = apus_describe_limit(error, text);

	return limit ? limit : strerror(error);
}

static inline const char *apus_describe_thread_refusal(int error, char text[APUS_REFUSAL_BYTES])
{
	struct rlimit stack;

	if (error != EAGAIN)
		return apus_describe_refusal(error, text);
	if (getrlimit(RLIMIT_STACK, &stack) != 0 || stack.rlim_cur == RLIM_INFINITY)
		stack.rlim_cur = 2 << 20; /* glibc's size without a limit */
	/* pthread_create() also returns EAGAIN if it cannot map the stack and its guard. */
	if (apus_try_mapping(stack.rlim_cur + (64 << 10), PROT_READ | PROT_WRITE) != 0)
		return apus_describe_limit(ENOMEM, text);
	return apus_describe_rlimit(RLIMIT_NPROC, text)
		       ? text
		       : "there are too many threads; raise the control group's pids.max";
}

#endif
