/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the writers of a topic in their recorded succession. DDS orders the samples of one writer only.
 *
 * A writer's first sample waits until the readers have acknowledged those of the topic's other writers. A replay
 * that is sped up waits whenever the writer changes. At the recorded pace that would cost too many round trips.
 *
 * A writer that has ended gives way to a new one without a history, so late joiners do not get its values, and it
 * owns no instance. The last writers of a topic stay until another one writes, for the sake of --linger.
 *
 * The calls that return an int return an exit code. One thread uses a succession.
 */
#ifndef APUS_TOOLS_REPLAY_SUCCESSION_H
#define APUS_TOOLS_REPLAY_SUCCESSION_H

#include "toolkit/common/session.h"
#include "tools/replay/player.h"

/** The players of one topic. */
struct succession_topic {
	struct succession_topic *next;
	struct player *players;
	struct player *latest; /**< has written last */
	bool has_news;         /* a player has begun or ended since the last retirement */
};

/** Zero-initialise, then set the first two fields. */
struct succession {
	struct session *session;
	int64_t timeout_ns; /**< of a wait for readers */
	struct succession_topic *topics;
	bool has_news; /**< succession_retire() may have work */
};

int succession_add(struct succession *succession, struct player *player);
void succession_fini(struct succession *succession);

/** The next sample is this player's. */
void succession_begin(struct succession *succession, struct player *player);
/** The player's recorded writer has ended. */
void succession_end(struct succession *succession, struct player *player);
/** All writers have ended, because a loop starts again. */
void succession_end_all(struct succession *succession);
/** Replaces the writers that have ended, on each topic where another one goes on. */
int succession_retire(struct succession *succession);

/** Waits until the player may write. */
int succession_await_turn(struct succession *succession, struct player *player);
/** Waits until the readers and stores have all samples. */
int succession_await_delivery(struct succession *succession);

#endif
