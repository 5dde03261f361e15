/* SPDX-License-Identifier: Apache-2.0 */
/* What draw.c and draw_network.c share: the state of a draw, and the printing of words. */
#ifndef APUS_TESTS_SIM_DRAW_H
#define APUS_TESTS_SIM_DRAW_H

#include "tests/sim/scene.h"

#include <stdio.h>

#define PICK(...)                            \
	pick((const int64_t[]){__VA_ARGS__}, \
	     sizeof((const int64_t[]){__VA_ARGS__}) / sizeof(int64_t))

enum feature {
	LOSS,
	DISORDER,
	SLOW_LINKS,
	FAR_LINKS,
	FAULTS,
	CHURN,
	FILTERS,
	SLOW_READERS,
	LIMITS,
	THREADS,
	SHAPING,
	RIVALS,
	VIEWS, /* watch lists and last-value readers */
	TIME_LIMITS,
	SETS,
	FEATURES
};

extern struct draw {
	uint64_t random;
	uint32_t networks; /* a bit for each enum network_kind of this scene */
	FILE *out;
	bool is_real, is_secure, is_ordered, has[FEATURES];
	int64_t span_ns, node_count;
	int64_t crashed, crash_ns; /* -1: no node crashes */
	bool restarts;             /* as node number node_count */
} draw;

/** Chooses the scene's kinds of network among those that are allowed. */
void draw_network_kinds(uint32_t allowed);
/** These add the words of those kinds: before the first item, for a host, and at the end. */
void draw_network_defaults(void);
void draw_network_link(int64_t node);
void draw_network_events(void);
/** Draws a whole scene, in which one feed offers more than its path carries. */
void draw_saturated(uint32_t allowed);

static inline int64_t below(int64_t bound)
{
	return random_below(&draw.random, bound);
}

static inline bool chance(int percent)
{
	return below(100) < percent;
}

static inline int64_t pick(const int64_t *values, size_t count)
{
	return values[below((int64_t)count)];
}

static inline void word(const char *text)
{
	fprintf(draw.out, " %s", text);
}

static inline int64_t number(const char *key, int64_t value)
{
	fprintf(draw.out, " %s=%jd", key, value);
	return value;
}

static inline void span(const char *key, int64_t ns)
{
	fprintf(draw.out, " %s=%jd%s", key, ns % MS ? ns / US : ns / MS, ns % MS ? "us" : "ms");
}

static inline void percent(const char *key, int64_t value)
{
	fprintf(draw.out, " %s=%jd%%", key, value);
}

static inline int64_t moment(void)
{
	return (1 + below(draw.span_ns / US)) * US;
}

#endif
