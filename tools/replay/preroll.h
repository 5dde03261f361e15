/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the durable writers of a recording hold at the point where a replay starts: maps, static
 * transforms, last values. Older values are left out, so a reader never gets a burst of stale ones.
 */
#ifndef APUS_TOOLS_REPLAY_PREROLL_H
#define APUS_TOOLS_REPLAY_PREROLL_H

#include "toolkit/capture/last_values.h"
#include "tools/replay/player.h"

/** Adds a change that was recorded `age_ns` before the start, and drops the one that it replaces in
 *  the player's history. The change's owner has the player as its `user`. Returns an exit code. */
int preroll_add(struct last_values *preroll, struct player *player,
		const struct apus_raw_sample *sample, int64_t age_ns);

#endif
