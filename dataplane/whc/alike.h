/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Payloads that are much alike, as discovery records are: each is kept as what it has instead of the middle of another
 * one, its pattern, whose beginning and end it shares.
 *
 * A payload that resembles no pattern becomes one while there is room for patterns; one that is too long for that, or
 * comes when there is none, is not kept here. A pattern goes with the last payload that needs it. Payloads so short that
 * they need none have none.
 *
 * Owned by the holder of the worker's turn. Nothing allocates after init, and what is not used stays untouched.
 */
#ifndef APUS_DATAPLANE_ALIKE_H
#define APUS_DATAPLANE_ALIKE_H

#include "shm/pool.h"

/** Patterns at a time. */
#define APUS_DP_ALIKE_PATTERNS 8
/** Longest pattern. */
#define APUS_DP_ALIKE_PATTERN_BYTES 1024

struct apus_dp_alike_pattern {
	uint32_t users; /* payloads; 0: free */
	uint32_t bytes;
	uint8_t at[APUS_DP_ALIKE_PATTERN_BYTES];
};

/** Empty when zero. */
struct apus_dp_alike {
	struct apus_shm_pool pool;              /* of differences */
	struct apus_dp_alike_pattern *patterns; /* APUS_DP_ALIKE_PATTERNS */
	uint32_t patterns_used;                 /* those behind are untouched */
	uint8_t *whole;                         /* the payload last asked for */
	struct apus_shm_reserve reserve;        /* both */
};

/** Makes room for `capacity` (≥ 1) payloads, in an arena or (NULL) memory of its own.
 *  Returns 0, APUS_EINVAL or APUS_ENOMEM. */
int apus_dp_alike_init_in(struct apus_shm_arena *arena, struct apus_dp_alike *alike,
			  uint32_t capacity, unsigned segment_flags);
/** Frees it; an empty one is allowed. */
void apus_dp_alike_fini(struct apus_dp_alike *alike);
/** Keeps a payload; returns its slot, below the capacity, or APUS_SHM_NO_SLOT. */
uint32_t apus_dp_alike_keep(struct apus_dp_alike *alike, const uint8_t *payload, uint32_t bytes);
/** The payload of a slot, valid until another is asked for. */
uint8_t *apus_dp_alike_payload(const struct apus_dp_alike *alike, uint32_t slot);
/** Forgets it. */
void apus_dp_alike_release(struct apus_dp_alike *alike, uint32_t slot);

#endif
