/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Slows `--fast` down for the best-effort readers of a best-effort topic. Such a reader acknowledges nothing, so it
 * would lose most samples. It gets 1,000 samples or 100 MB a second, or the recorded rate where that is higher.
 * One thread uses a throttle.
 */
#ifndef APUS_TOOLS_REPLAY_THROTTLE_H
#define APUS_TOOLS_REPLAY_THROTTLE_H

#include "toolkit/common/session.h"
#include "tools/replay/player.h"

/** That of one player. Zero-initialise. */
struct throttle {
	bool is_on;
	uint32_t matched;    /* the readers at the latest survey */
	int64_t recorded_ns; /* of the previous sample */
	int64_t due_ns;      /* monotonic, likewise */
};

/** Waits until a sample of the player may follow the previous one. */
void throttle_wait(struct throttle *throttle, struct session *session, const struct player *player,
		   const struct apus_raw_sample *sample);

#endif
