/* SPDX-License-Identifier: Apache-2.0 */
/* Linked into the control loop: reports each allocation of a thread that has slept in the loop. */
#include <stddef.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <apus/core.h>

/* glibc exports its allocator under these names too. */
void *libc_malloc(size_t bytes) __asm__("__libc_malloc");
void *libc_calloc(size_t count, size_t bytes) __asm__("__libc_calloc");
void *libc_realloc(void *memory, size_t bytes) __asm__("__libc_realloc");

static thread_local unsigned allocations;
static thread_local bool is_looping;

APUS_API void *malloc(size_t bytes)
{
	allocations++;
	return libc_malloc(bytes);
}

APUS_API void *calloc(size_t count, size_t bytes)
{
	allocations++;
	return libc_calloc(count, bytes);
}

APUS_API void *realloc(void *memory, size_t bytes)
{
	allocations++;
	return libc_realloc(memory, bytes);
}

int clock_nanosleep(clockid_t clock, int flags, const struct timespec *until, struct timespec *left)
{
	if (is_looping && allocations > 0 && write(STDERR_FILENO, "allocated\n", 10) < 0)
		_exit(1);
	is_looping = true;
	allocations = 0;
	return (int)syscall(SYS_clock_nanosleep, clock, flags, until, left);
}
