/* SPDX-License-Identifier: Apache-2.0 */
/* Preloaded into a writer: its wall clock is an hour behind. */
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int read_clock(clockid_t clock, struct timespec *now)
{
	const int rc = (int)syscall(SYS_clock_gettime, clock, now);

	if (rc == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE))
		now->tv_sec -= 3600;
	return rc;
}

__attribute__((visibility("default"), alias("read_clock"))) int clock_gettime(clockid_t,
									      struct timespec *);
