/* SPDX-License-Identifier: Apache-2.0 */
#include "bench/instructions/fixed_clock.h"

#include "control/participant/core/participant.h"
#include "dataplane/worker/worker.h"

#include <sys/syscall.h>
#include <unistd.h>

/* 0: the system's clocks apply. Relaxed, all accesses: it orders nothing else. */
static _Atomic int64_t mono_ns;
static int64_t wall_offset_ns;
static struct apus_quick_clock *worker_clocks[2];
static uint32_t worker_count;

static int64_t system_ns(clockid_t clock)
{
	struct timespec now;

	syscall(SYS_clock_gettime, clock, &now);
	return now.tv_sec * APUS_NS_PER_SEC + now.tv_nsec;
}

static int read_clock(clockid_t clock, struct timespec *now)
{
	int64_t ns = atomic_load_explicit(&mono_ns, memory_order_relaxed);

	ns = ns ? ns + (clock == CLOCK_REALTIME ? wall_offset_ns : 0) : system_ns(clock);
	*now = (struct timespec){ns / APUS_NS_PER_SEC, ns % APUS_NS_PER_SEC};
	return 0;
}

/* The library calls this in place of the C library's function. */
[[gnu::visibility("default"), gnu::alias("read_clock")]] int clock_gettime(clockid_t,
									   struct timespec *);

void fixed_clock_start(void)
{
	const int64_t ns = system_ns(CLOCK_MONOTONIC);

	wall_offset_ns = system_ns(CLOCK_REALTIME) - ns;
	atomic_store_explicit(&mono_ns, ns, memory_order_relaxed);
}

void fixed_clock_add(struct apus_participant *participant)
{
	worker_clocks[worker_count++] = &participant->workers[0]->clock;
	fixed_clock_advance(0);
}

void fixed_clock_advance(int64_t ns)
{
	ns += atomic_fetch_add_explicit(&mono_ns, ns, memory_order_relaxed);
	/* A worker extrapolates from the processor's counter. With a scale of 0 and no end to the span, it
	 * runs the usual instructions and always finds the same time. */
	for (uint32_t i = 0; i < worker_count; i++)
		*worker_clocks[i] = (struct apus_quick_clock){
			.mono = {ns}, .wall = {ns + wall_offset_ns}, .span_ticks = UINT64_MAX};
}

void fixed_clock_end(void)
{
	atomic_store_explicit(&mono_ns, 0, memory_order_relaxed);
	while (worker_count)
		*worker_clocks[--worker_count] = (struct apus_quick_clock){};
}
