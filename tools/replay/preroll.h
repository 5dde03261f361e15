/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the durable writers of a recording hold at the point where a replay starts: maps, static
 * transforms, last values. Older values are left out, so a reader never gets a burst of stale ones.
 */
#ifndef APUS_TOOLS_REPLAY_PREROLL_H
#define APUS_TOOLS_REPLAY_PREROLL_H

#include "tools/replay/player.h"

struct preroll_change {
	struct preroll_change *next, *previous, *next_of_instance;
	const struct track *track;
	struct apus_raw_sample sample;
};

/** Zero-initialise. */
struct preroll {
	struct preroll_change *first, *last; /**< in recorded order */
	void *instances;                     /* a tsearch() tree */
	size_t bytes;
};

/** Adds a change that was recorded `age_ns` before the start, and drops the one that it replaces in
 *  the player's history. Returns an exit code. */
int preroll_add(struct preroll *preroll, const struct player *player,
		const struct apus_raw_sample *sample, int64_t age_ns);
void preroll_fini(struct preroll *preroll);

#endif
