/* SPDX-License-Identifier: Apache-2.0 */
/* What all parts of the simulator share: units, random numbers and failing. */
#ifndef APUS_TESTS_SIM_COMMON_H
#define APUS_TESTS_SIM_COMMON_H

#include <stddef.h>
#include <stdint.h>
#include <sys/param.h>

#define US     INT64_C(1000)
#define MS     INT64_C(1000000)
#define SECOND INT64_C(1000000000)
/** A time that never comes. A few of them can be added without overflow. */
#define NEVER (INT64_C(1) << 60)
/** Shares and probabilities are in parts per million. */
#define WHOLE INT64_C(1000000)

#define NODES_MAX 1100

/** The output function of SplitMix64. */
static inline uint64_t mix(uint64_t x)
{
	x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
	return x ^ x >> 31;
}

static inline int64_t random_below(uint64_t *state, int64_t bound)
{
	*state += UINT64_C(0x9e3779b97f4a7c15);
	return (int64_t)(mix(*state) % (uint64_t)bound);
}

/** A host's connection to a network. The table in scene.c describes the fields, which are all int64_t. */
struct link {
	int64_t up_bps, down_bps, queue_bytes;
	int64_t uplink_bps, uplink_queue_bytes, has_codel;
	int64_t police_bps, multicast_bps, burst_bytes;
	int64_t delay_ns; /* a packet takes the longer delay of its two links */
	int64_t jitter_ns, late_ns;
	int64_t loss, loss_run, reorder, duplicate;
	int64_t mtu_bytes, icmp, floods, linger_ns, is_routed, nat;
};

/** Ends the run for a reason that is no fault of the library. */
__attribute__((noreturn, format(printf, 1, 2))) void die(const char *format, ...);
/** Returns zeroed memory, or dies. */
void *allocate(size_t bytes);
/** Returns a bit for each name of a list with commas, or dies. `name_of` returns NULL past the last name. */
uint64_t parse_names(const char *option, const char *list, const char *(*name_of)(int));

#endif
