/* SPDX-License-Identifier: Apache-2.0 */
/* Reading the system's clocks beside the processor's count; see quick_clock.h. */
#include "base/quick_clock.h"

#include <stdlib.h>
#include <sys/param.h>

#if defined(__x86_64__)
#include <cpuid.h>
#endif

/* Between readings whose distance gives the speed. */
#define BASE_NS_MIN (APUS_NS_PER_MS / 2)
#define BASE_NS_MAX APUS_NS_PER_SEC
/* A reading that takes more than this many times the shortest was interrupted, so the instant of its
 * result is uncertain. The shortest takes 50 ns, or a microsecond where it needs system calls. */
#define SHARP_READINGS 8
/* A speed is measured over a thousand times that uncertainty, or more. */
#define BASE_READINGS (UINT64_C(1024) * SHARP_READINGS)
#define SPAN_NS       APUS_NS_PER_MS
/* A count slower than 10 MHz is none. */
#define SCALE_MAX (UINT64_C(100) << 32)

/* The offset is measured by the quickest of so many readings. */
#define OFFSET_READINGS 4
/* Bounds of how far a reading may be from the offset and still confirm it. */
#define TOLERANCE_NS_MIN APUS_NS_PER_US
#define TOLERANCE_NS_MAX (10 * APUS_NS_PER_US)

/* Wall time minus monotonic time. NTP and PTP slew both alike, so only a step changes it. All accesses
 * are relaxed: each use checks the values against the clocks. */
static _Atomic int64_t known_offset_ns, tolerance_ns;

static APUS_COLD int64_t measure_offset(void)
{
	int64_t offset_ns = 0, least_ns = INT64_MAX;

	for (int i = 0; i < OFFSET_READINGS; i++) {
		const struct apus_mono before = apus_mono_now();
		const struct apus_wall wall = apus_wall_now();
		const int64_t took_ns = apus_mono_now().ns - before.ns;

		if (took_ns < least_ns) {
			least_ns = took_ns;
			offset_ns = wall.ns - (before.ns + took_ns / 2);
		}
	}
	/* Relaxed: see known_offset_ns. */
	atomic_store_explicit(&tolerance_ns, MIN(TOLERANCE_NS_MIN + 2 * least_ns, TOLERANCE_NS_MAX),
			      memory_order_relaxed);
	return offset_ns;
}

static bool confirms(int64_t reading_ns, int64_t offset_ns)
{
	/* Relaxed: see known_offset_ns. */
	return llabs(reading_ns - offset_ns) <
	       atomic_load_explicit(&tolerance_ns, memory_order_relaxed);
}

struct apus_wall apus_both_now(struct apus_mono *mono_out)
{
	/* Relaxed, here and below: see known_offset_ns. */
	int64_t offset_ns = atomic_load_explicit(&known_offset_ns, memory_order_relaxed),
		measured_ns;

	*mono_out = apus_mono_now();
	if (APUS_UNLIKELY(!confirms(apus_wall_now().ns - mono_out->ns, offset_ns)) &&
	    !confirms(measured_ns = measure_offset(), offset_ns)) {
		offset_ns = measured_ns;
		atomic_store_explicit(&known_offset_ns, offset_ns, memory_order_relaxed);
	}
	return (struct apus_wall){mono_out->ns + offset_ns};
}

bool apus_quick_clock_is_reliable(void)
{
#if defined(__x86_64__)
	unsigned a, b, c, d;

	return __get_cpuid(0x80000007, &a, &b, &c, &d) && (d & 1u << 8);
#elif defined(__aarch64__)
	return true;
#else
	return false;
#endif
}

/* The speed since the base is that found before: it is believed. Otherwise it waits for the next one that says so. */
static bool confirm_speed(struct apus_quick_clock *c, uint64_t ticks, int64_t ns)
{
	uint64_t scale, before = c->scale;

	if (ticks == 0)
		return false;
	scale = ((uint64_t)ns << 32) / ticks; /* ns is at most 10^9: no overflow */
	if (scale == 0 || scale > SCALE_MAX)
		return false;
	c->scale = scale;
	return (scale > before ? scale - before : before - scale) <= before >> 10;
}

/* Without a speed the length of a reading is not known yet. */
static bool is_base_long_enough(const struct apus_quick_clock *c, int64_t ns)
{
	return ns >= BASE_NS_MIN &&
	       (uint64_t)ns >= (c->reading_ticks * c->scale >> 32) * BASE_READINGS;
}

void apus_quick_clock_take(struct apus_quick_clock *clock, uint64_t ticks, struct apus_mono mono,
			   struct apus_wall wall, bool is_sharp)
{
	int64_t ns = mono.ns - clock->base_mono.ns;

	clock->ticks = ticks;
	clock->mono = mono;
	clock->wall = wall;
	clock->span_ticks = 0;
	if (!is_sharp)
		return;
	if (clock->base_mono.ns == 0 || ns < 0)
		ns = BASE_NS_MAX + 1; /* the first one */
	if (ns > BASE_NS_MAX || is_base_long_enough(clock, ns)) {
		if (ns <= BASE_NS_MAX)
			clock->is_confirmed = confirm_speed(clock, ticks - clock->base_ticks, ns);
		clock->base_ticks = ticks;
		clock->base_mono = mono;
	}
	if (clock->is_confirmed)
		clock->span_ticks = ((uint64_t)SPAN_NS << 32) / clock->scale;
}

void apus_quick_clock_sync(struct apus_quick_clock *clock)
{
	uint64_t before, took;
	struct apus_mono mono;
	struct apus_wall wall;

	if (!clock->is_asked) {
		clock->is_asked = true;
		clock->is_reliable = apus_quick_clock_is_reliable();
	}
	if (!clock->is_reliable) {
		clock->wall = apus_both_now(&clock->mono);
		return;
	}
	before = APUS_QUICK_TICKS();
	wall = apus_both_now(&mono);
	/* Even the shortest reading can see a slow count step once. */
	took = APUS_QUICK_TICKS() - before + 1;
	if (took < clock->reading_ticks || clock->reading_ticks == 0)
		clock->reading_ticks = (uint32_t)took;
	apus_quick_clock_take(clock, before, mono, wall,
			      took <= (uint64_t)SHARP_READINGS * clock->reading_ticks);
}
