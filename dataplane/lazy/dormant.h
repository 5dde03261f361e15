/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Dormant endpoints: writers and readers that are matched but have not been used yet.
 *
 * A writer or reader with its match takes about 3 KiB before its first sample, and in a large graph
 * most are idle. A dormant one has all its memory reserved in one block that stays untouched, and a
 * small record stands in for it. The record has the port that control publishes to, and speaks the
 * protocol of an empty history: HEARTBEAT "nothing yet" and ACKNACK "nothing missing".
 *
 * Anything else *wakes* the endpoint, once and for good: a call that needs its state, another
 * submessage, a snapshot that the record cannot stand for. Waking builds the endpoint in its block,
 * adopts the snapshot and hands over what each match has come to. It neither allocates nor fails,
 * and peers cannot tell. Afterwards the record only passes snapshots on. See docs/limits.md.
 *
 * dormant.c has life and waking, dormant_writer.c and dormant_reader.c the protocol. Create and
 * destroy are for any thread; everything else is under the worker's turn unless it says otherwise.
 */
#ifndef APUS_DATAPLANE_DORMANT_H
#define APUS_DATAPLANE_DORMANT_H

#include "dataplane/lazy/blueprint.h"

/** An endpoint with more matches wakes: the record has a place for each from its creation. */
#define APUS_DP_DORMANT_MATCHES 8
/** In `matched`: ask the endpoint itself. */
#define APUS_DP_DORMANT_AWAKE UINT8_MAX

/** What a match has come to; who it is and where stands at the same index in the snapshot. */
struct apus_dp_dormant_match {
	uint64_t match_id;
	struct apus_mono heard; /* its last accepted ACKNACK or HEARTBEAT; 0: none */
	union {
		struct apus_mono asked_at;                /* writers: see writer/demote.c */
		struct apus_dp_dormant_match *chain_next; /* readers: same bucket */
	};
	uint32_t count; /* of what was heard */
	union {
		struct { /* writers: as in struct apus_dp_writer_state */
			bool awaited;
			uint8_t early_acks, asked;
		};
		struct {                 /* readers */
			uint16_t bucket; /* of apus_dp_dormants.by_writer */
			uint8_t idx;     /* in `match`, which leads to the record */
			bool answer_due;
		};
	};
};

struct apus_dp_dormant {
	union {
		struct apus_dp_writer_port writer_port;
		struct apus_dp_reader_port reader_port;
	};
	union { /* adopted last; NULL: none */
		const struct apus_dp_writer_snapshot *writer_snapshot;
		const struct apus_dp_reader_snapshot *reader_snapshot;
	};
	struct apus_dp_blueprint *blueprint;
	const char *topic;             /* of a reader, for its warnings */
	struct apus_shm_reserve block; /* begins with the writer or reader */
	struct apus_dp_timer timer;    /* repeats what has not been answered */
	struct apus_eid eid;
	uint32_t sent, received, stale; /* submessages; `sent` is also their count on the wire */
	uint8_t match_count;
	uint8_t repeats;         /* of the timer, whose period doubles with each */
	_Atomic uint8_t matched; /* written under the turn, read by anybody */
	struct apus_dp_dormant_match match[];
};

/** Makes the record of an endpoint and reserves its block; the blueprint passes on, also on
 *  failure. Returns 0 or APUS_ENOMEM. */
int apus_dp_dormant_create(struct apus_dp_blueprint *blueprint, struct apus_eid eid,
			   struct apus_dp_dormant **dormant_out);
/** Frees one that is not registered, and its endpoint. */
void apus_dp_dormant_destroy(struct apus_dp_dormant *dormant);

/** Registers it with its worker. Returns 0 or APUS_ELIMIT. */
int apus_dp_dormant_add(struct apus_dp_dormant *dormant);
/** Takes the record out of its worker. This is one step of apus_dp_dormant_remove(). */
void apus_dp_dormant_unregister(struct apus_dp_dormant *dormant);
/** Passes the state of each match from the record to its endpoint, while the endpoint wakes. */
void apus_dp_dormant_hand_over(const struct apus_dp_dormant *dormant);

/** Wakes its endpoint, unless that is awake. NULL is allowed. */
void apus_dp_dormant_wake(struct apus_dp_dormant *dormant, struct apus_mono now);

/** Matches as apus_writer_matched() counts them, or APUS_DP_DORMANT_AWAKE (also for NULL). Any
 *  thread. */
static inline uint8_t apus_dp_dormant_matched(const struct apus_dp_dormant *dormant)
{
	/* D2: acquire, pairs with D1: who finds it awake sees the endpoint complete. */
	return dormant ? atomic_load_explicit(&dormant->matched, memory_order_acquire)
		       : APUS_DP_DORMANT_AWAKE;
}

/** Any thread. */
static inline bool apus_dp_dormant_is_awake(const struct apus_dp_dormant *dormant)
{
	return apus_dp_dormant_matched(dormant) == APUS_DP_DORMANT_AWAKE;
}

static inline void apus_dp_dormant_set_matched(struct apus_dp_dormant *dormant, uint8_t matched)
{
	/* D1: release, pairs with D2. */
	atomic_store_explicit(&dormant->matched, matched, memory_order_release);
}

/** Any thread. */
static inline struct apus_guid apus_dp_dormant_guid(const struct apus_dp_dormant *dormant)
{
	return apus_guid_make(&dormant->blueprint->worker->config.prefix, dormant->eid);
}

/** Matches that its record has a place for. */
static inline uint32_t apus_dp_dormant_capacity(const struct apus_dp_blueprint *b)
{
	uint32_t max = b->is_writer ? b->config.writer.match_max : b->config.reader.match_max;

	return max < APUS_DP_DORMANT_MATCHES ? max : APUS_DP_DORMANT_MATCHES;
}

/** A match that the record knows, or NULL. */
const struct apus_dp_dormant_match *apus_dp_dormant_match(const struct apus_dp_dormant *dormant,
							  uint64_t match_id);
/** Arms the timer for first_ns, doubled `repeats` times up to max_ns, unless it is due earlier. */
void apus_dp_dormant_repeat(struct apus_dp_dormant *dormant, int64_t first_ns, int64_t max_ns,
			    struct apus_mono now);

/* ---- dormant_writer.c ------------------------------------------------------------------------ */

/** Adopts what is published in its port, or has the writer do so. */
void apus_dp_dormant_writer_adopt(struct apus_dp_dormant *dormant, struct apus_mono now);
/** Handles an ACKNACK as apus_dp_writer_acknack() does; one that asks for something wakes. */
unsigned apus_dp_dormant_acknack(struct apus_dp_dormant *dormant, const struct apus_guid *reader,
				 const struct apus_wire_acknack *acknack,
				 const struct apus_dp_addr *from, struct apus_mono now);
void apus_dp_dormant_writer_timer(struct apus_dp_timer *timer, struct apus_mono now);
/** The writer's part of waking. */
void apus_dp_dormant_writer_wake(struct apus_dp_dormant *dormant, struct apus_mono now);
/** Part of that, between merging and greeting: states go on where the record has left off. */
void apus_dp_dormant_writer_hand_over(const struct apus_dp_dormant *dormant);

/* ---- dormant_reader.c: likewise -------------------------------------------------------------- */

void apus_dp_dormant_reader_adopt(struct apus_dp_dormant *dormant, struct apus_mono now);
/** Handles the HEARTBEAT of an empty history; true if it was for some dormant reader. */
bool apus_dp_dormant_heartbeat(struct apus_dp_worker *worker, const struct apus_guid *writer,
			       const struct apus_wire_heartbeat *heartbeat, struct apus_mono now);
/** Wakes all readers that are matched with a writer. */
void apus_dp_dormant_wake_readers(struct apus_dp_worker *worker, const struct apus_guid *writer,
				  struct apus_mono now);
/** Takes its matches out of the worker's table by writer. */
void apus_dp_dormant_unchain(struct apus_dp_dormant *dormant);
void apus_dp_dormant_reader_timer(struct apus_dp_timer *timer, struct apus_mono now);
void apus_dp_dormant_reader_wake(struct apus_dp_dormant *dormant, struct apus_mono now);
void apus_dp_dormant_reader_hand_over(const struct apus_dp_dormant *dormant);

#endif
