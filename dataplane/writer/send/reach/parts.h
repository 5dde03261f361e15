/* SPDX-License-Identifier: Apache-2.0 */
/* What the parts of the multicast rule share; see ../reach.c. All calls need the worker lock. */
#ifndef APUS_DATAPLANE_WRITER_SEND_REACH_PARTS_H
#define APUS_DATAPLANE_WRITER_SEND_REACH_PARTS_H

#include "dataplane/writer/send/join.h"
#include "wire/rtps/group_probe.h"

#include <sys/param.h>

#define MISSES_MAX 8
/* Loss counts half of this in each measurement. Delay counts less, because a busy host causes it too. */
#define STRIKES_MAX 6
/* A member may be this much worse than the best one. A standard reader also requests what is only
 * late. */
#define LOSS_MARGIN          0.04f
#define STANDARD_LOSS_MARGIN 0.2f
#define QUEUE_MARGIN         0.03f
/* A switch forwards a group for 2 s after the last member has left (RFC 3376 §8.10). */
#define LEAVE_NS (2100 * APUS_NS_PER_MS)
/* The length of a trial and of a scout's run. */
#define TEST_NS APUS_NS_PER_SEC
/* The wait for a trial doubles with each failure, up to about a minute. */
#define HOLD_NS      (500 * APUS_NS_PER_MS)
#define FAILURES_MAX 7

/* What one round knows of all readers. */
struct survey {
	struct apus_mono now;
	struct apus_dp_quality best;        /* of the members, each figure by itself */
	struct apus_dp_writer_state *worst; /* of the members that can be scouts */
	float worst_score, best_rate;
	apus_seq confirmed; /* the most of any member */
	uint32_t scout_count;
	bool is_measured;  /* the measurement ends with this round */
	bool is_disbanded; /* scouts fare better one after the other, so all members follow */
	bool has_headroom; /* the network does not limit every reader */
	bool has_moved;
};

static inline bool is_on_trial(const struct apus_dp_reach *r)
{
	return r->place >= APUS_DP_INVITED;
}

static inline bool is_in_group(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return s->net.reach.place &&
	       apus_dp_addr_is_multicast(&w->routes.destinations[s->destination].addr);
}

/* The subflow of a reader's group, whether the reader is in it or not. NULL: the group rests. */
static inline struct apus_dp_subflow *group_of(const struct apus_dp_writer *w,
					       const struct apus_dp_writer_state *s)
{
	APUS_DP_EACH_SUBFLOW(d, w)
	if (apus_dp_addr_equal(&d->addr, &s->match->multicast))
		return &d->subflow;
	return NULL;
}

static inline bool is_congested(const struct apus_dp_subflow *st)
{
	return st && st->path->congestion.is_congested;
}

static inline bool is_capped(const struct apus_dp_subflow *st)
{
	return st->path->congestion.policer.rate;
}

static inline bool is_history_full(const struct apus_dp_writer *w)
{
	return w->seq.sent - w->seq.min_acked >=
	       apus_dp_cache_capacity(&w->cache) - apus_dp_cache_capacity(&w->cache) / 4;
}

static inline uint8_t mode_for(const struct apus_dp_writer_state *s)
{
	if (!apus_dp_has_modes(s) || s->net.reach.place <= APUS_DP_JOINING)
		return APUS_WIRE_GROUP_TAKE;
	return is_on_trial(&s->net.reach) ? APUS_WIRE_GROUP_COUNT : APUS_WIRE_GROUP_LEAVE;
}

static inline bool has_room(const struct apus_dp_subflow *st, const struct apus_dp_writer_state *s)
{
	return s->net.report.room_end > st->sent_samples;
}

static inline uint32_t sent_in_round(const struct apus_dp_subflow *st)
{
	return (uint32_t)(st->sent_bytes - st->probed_bytes);
}

static inline bool is_testing(const struct apus_dp_writer *w)
{
	return w->reach.flood == APUS_DP_FLOOD_SPARED || w->reach.flood == APUS_DP_FLOOD_EXPOSED;
}

/* --- probes.c --- */

bool apus_dp_reach_miss(struct apus_dp_writer *w, struct apus_dp_writer_state *s, uint8_t weight,
			struct apus_mono now);
void apus_dp_reach_probe_all(struct apus_dp_writer *w);

/* --- quality.c --- */

float apus_dp_reach_rate(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			 const struct survey *v);
struct apus_dp_quality apus_dp_reach_quality(const struct apus_dp_writer *w,
					     const struct apus_dp_writer_state *s,
					     const struct survey *v);
void apus_dp_reach_restart_meters(struct apus_dp_writer *w, int64_t quarters, struct apus_mono now);
bool apus_dp_reach_is_lossier(float loss, float usual, float margin, int64_t bytes);
struct survey apus_dp_reach_survey(const struct apus_dp_writer *w, struct apus_mono now);
void apus_dp_reach_add_strikes(const struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			       const struct survey *v);
bool apus_dp_reach_is_limited(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s);

/* --- blockers.c --- */

void apus_dp_reach_drop_blockers(struct apus_dp_writer *w, struct apus_mono now);

/* --- flood.c --- */

void apus_dp_reach_test_flood(struct apus_dp_writer *w, struct survey *v);

/* --- moves.c --- */

void apus_dp_reach_probe(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			 bool to_group);
/** Brings the next round forward. */
void apus_dp_reach_hurry(struct apus_dp_writer *w, struct apus_mono now);

void apus_dp_reach_move(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			enum apus_dp_group_place to, struct apus_mono now);
void apus_dp_reach_warn(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			const char *verb, const char *remedy);

#endif
