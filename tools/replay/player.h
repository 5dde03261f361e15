/* SPDX-License-Identifier: Apache-2.0 */
/* The writer that publishes one track of a recording. One thread uses a player. */
#ifndef APUS_TOOLS_REPLAY_PLAYER_H
#define APUS_TOOLS_REPLAY_PLAYER_H

#include "tools/replay/recording.h"

struct player_options {
	const char *topic;
	const char *qos_words; /**< applied on top of the recorded QoS; "" for none */
	uint32_t max_sample_bytes;
	bool unpaced; /**< the changes come as fast as possible */
	bool loops;
};

struct player {
	const struct track *track;
	struct apus_writer *writer;
	struct apus_qos qos;          /**< without partitions */
	struct apus_type unannounced; /* the track's type without its type information */
	void *keys;                   /* a tsearch() tree of the instances written, by key hash */
	struct unacked
		*unacked; /* by key hash; NULL: a write may replace an unacknowledged change */
	uint32_t wait_count;
	bool withdrawn;
};

/** Creates the writer. Returns an exit code; player_fini() is due in any case. */
int player_init(struct player *player, struct apus_participant *participant,
		const struct track *track, const struct player_options *options);
/** Call this after the participant has ended, since the writer borrows from the player. */
void player_fini(struct player *player);

/** Publishes a change of the track. Returns as apus_write_raw(). */
int player_write(struct player *player, const struct apus_raw_sample *sample);

#endif
