/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A take of values without infos needs no instance, so it hands its samples over and only *notes* their keys
 * (reader/take/direct.h). The worker searches for the keys of all its readers together, in stages, when a poll has
 * nothing else to do. It does so earlier if the notes are full, and before anything shows or changes an instance of
 * their readers: a sample that is admitted, a new snapshot, or a call other than a take or a write.
 */
#ifndef APUS_DATAPLANE_CORE_NOTED_H
#define APUS_DATAPLANE_CORE_NOTED_H

#include "base/clock.h"
#include "dataplane/memory/keytable.h"

#define APUS_DP_NOTED_MAX 64

struct apus_dp_noted_key {
	struct apus_dp_reader_state *state; /* whose reader has room for a new instance */
	struct apus_dp_short_key key;
	struct apus_mono at;
};

struct apus_dp_noted {
	uint32_t count;
	struct apus_dp_noted_key keys[APUS_DP_NOTED_MAX];
};

#endif
