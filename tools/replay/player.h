/* SPDX-License-Identifier: Apache-2.0 */
/* The writer that publishes one track of a recording. One thread uses a player. */
#ifndef APUS_TOOLS_REPLAY_PLAYER_H
#define APUS_TOOLS_REPLAY_PLAYER_H

#include "toolkit/capture/last_values.h"
#include "toolkit/recording/recording.h"

struct player_options {
	struct apus_participant *participant;
	/** The ordered publishers that all players share, without and with coherent access. NULL: none yet. */
	struct apus_publisher **publishers;
	const char *topic;
	const char *qos_words; /**< applied on top of the recorded QoS; "" for none */
	uint32_t max_sample_bytes;
	bool is_sped_up; /**< the changes come faster than they were recorded */
	bool loops, keeps_times;
};

struct player {
	const struct track *track;
	struct player_options options; /**< with a copy of the topic */
	struct apus_writer *writer;
	struct apus_qos qos;          /**< without partitions */
	int64_t lifespan_ns;          /**< as recorded or given; the writer may have none */
	struct apus_type unannounced; /* the track's type without its type information */
	void *keys;                   /* a tsearch() tree of the instances written, by key hash */
	struct unacked
		*unacked; /* by key hash; NULL: a write may replace an unacknowledged change */
	uint32_t wait_count;
	struct last_owner preroll; /* see preroll.h */
	/* See succession.h. */
	struct succession_topic *topic;
	struct player *next_of_topic;
	enum { PLAYER_IDLE, PLAYER_RUNNING, PLAYER_ENDED } state;
	bool is_new, has_unacked;
	bool has_losses; /**< an earlier writer of the player has reported some */
};

/** Creates the writer. Returns an exit code; player_fini() is due in any case. */
int player_init(struct player *player, const struct track *track,
		const struct player_options *options);
/** Deletes the writer, and creates another. Returns an exit code; after a failure, `writer` is NULL. */
int player_renew(struct player *player);
/** Call this after the participant has ended, since the writer borrows from the player. */
void player_fini(struct player *player);

/** Publishes a change of the track. Returns as apus_write_raw(). */
int player_write(struct player *player, const struct apus_raw_sample *sample);

#endif
