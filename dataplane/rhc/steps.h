/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of admission (admit.h) that the files of the RHC and the reader share. */
#ifndef APUS_DATAPLANE_RHC_STEPS_H
#define APUS_DATAPLANE_RHC_STEPS_H

#include <apus/stream.h>

#include "dataplane/rhc/admit.h"

/* ---- admit.c. A result of APUS_DP_STORED means that the sample goes on. --------------------- */

/** Returns true if a writer that is not the owner takes the instance over. */
bool apus_dp_inbox_contest(struct apus_dp_inbox *inbox, struct apus_dp_instance *i, uint32_t slot,
			   struct apus_mono now);
/** Admits a withheld change as of `at`. It has room. Returns true if there is something new to read. */
bool apus_dp_inbox_release(struct apus_dp_inbox *inbox, uint32_t idx, struct apus_mono at);
/** sweep.c: true if the filter has changed and rejects an entry, which the caller then removes. */
bool apus_dp_inbox_prunes(struct apus_dp_inbox *inbox, uint32_t idx);
/** sweep.c: applies a departure at once if its writer has few instances, and else posts it. */
void apus_dp_inbox_depart(struct apus_dp_inbox *inbox, struct apus_dp_event event);

/* ---- late.c --------------------------------------------------------------------------------- */

/** Applies the time-based filter. With late delivery a suppressed sample waits. Also rejects the repeat
 *  (writer/repeat.c) of a sample that has arrived by itself as well. */
enum apus_dp_admit_result apus_dp_late_screen(struct apus_dp_inbox *inbox,
					      const struct apus_dp_arrival *a,
					      struct apus_dp_instance *i, struct apus_mono now,
					      struct apus_dp_admission *out);
/** A sample of the instance has been accepted: the minimum separation runs from `at`. */
void apus_dp_late_restart(struct apus_dp_inbox *inbox, struct apus_dp_instance *i,
			  struct apus_sample_identity identity, struct apus_mono at);
/** Stores the samples that are due. */
void apus_dp_late_run(struct apus_dp_inbox *inbox, struct apus_mono now);
/** Stores at once what waits for an instance from a writer (APUS_DP_NONE: any). */
void apus_dp_late_flush(struct apus_dp_inbox *inbox, struct apus_dp_instance *i, uint32_t slot,
			struct apus_mono now);
/** Drops the waiting sample of an instance, if any. */
void apus_dp_late_drop(struct apus_dp_inbox *inbox, struct apus_dp_instance *i);

/* ---- sets.c --------------------------------------------------------------------------------- */

/** Opens, continues or ends the writer's set as the arrival says. */
enum apus_dp_admit_result apus_dp_sets_follow(struct apus_dp_inbox *inbox,
					      const struct apus_dp_arrival *a, struct apus_mono now,
					      struct apus_dp_admission *out);
/** Withholds a sample or state change of an open set. `instance` may be NULL. */
enum apus_dp_admit_result apus_dp_sets_withhold(struct apus_dp_inbox *inbox,
						const struct apus_dp_arrival *a,
						struct apus_dp_instance *instance,
						const struct apus_dp_record *record,
						struct apus_dp_admission *out);
/** Drops the withheld samples that the present filter rejects. */
void apus_dp_sets_prune(struct apus_dp_inbox *inbox);
/** Drops the open set of a writer that leaves. */
void apus_dp_sets_abandon(struct apus_dp_inbox *inbox, uint32_t slot, struct apus_mono now);

/* ---- last_value.c --------------------------------------------------------------------------- */

/** Follows admission. Keeps a sample as its writer's latest value of the instance (may be NULL). Forgets
 *  the values that a dispose or unregister ends, and restores that of the next owner. */
void apus_dp_last_value_update(struct apus_dp_inbox *inbox, const struct apus_dp_arrival *a,
			       struct apus_dp_instance *i, struct apus_mono now,
			       struct apus_dp_admission *out);
/** Another writer takes the instance over. If the owner has disposed it, the reader keeps that dispose. */
void apus_dp_last_value_yield(struct apus_dp_inbox *inbox, struct apus_dp_instance *i,
			      struct apus_mono now);
/** Forgets a writer's kept value, which a change from another match replaces. */
void apus_dp_last_value_forget(struct apus_dp_inbox *inbox, struct apus_dp_instance *i,
			       uint32_t slot);
/** Stores the value that the application should have, unless it has been given that. */
void apus_dp_last_value_restore(struct apus_dp_inbox *inbox, struct apus_dp_instance *i,
				struct apus_mono now);
/** Forgets the value of a writer that has left, and restores that of the next owner. */
void apus_dp_last_value_depart(struct apus_dp_inbox *inbox, struct apus_dp_instance *i,
			       const struct apus_dp_event *event);

/* ---- the steps ------------------------------------------------------------------------------ */

/** Counts a refusal, and returns APUS_DP_REFUSED. */
static APUS_ALWAYS_INLINE enum apus_dp_admit_result
apus_dp_inbox_refuse(struct apus_dp_inbox *inbox, const struct apus_dp_arrival *a,
		     enum apus_dp_refusal why, struct apus_dp_admission *out)
{
	if (!a->refused_before) {
		apus_counter_add(&inbox->counters.refusals[why], 1);
		inbox->counters.rejected++;
	}
	/* A reliable writer offers the sample again. It is lost only if the writer gives it up. */
	apus_dp_count_loss(&inbox->counters, APUS_DP_LOST_NO_ROOM, !a->reliable);
	out->refusal = why;
	return APUS_DP_REFUSED;
}

/** The result of the content filter, which is evaluated unless `word` has it. */
static APUS_ALWAYS_INLINE enum apus_dp_filter_word
apus_dp_inbox_filter(const struct apus_dp_inbox *inbox, uint8_t word, const uint8_t *payload,
		     size_t payload_bytes)
{
	if (word != APUS_DP_FILTER_UNKNOWN)
		return word;
	return 1 + inbox->filter(inbox->filter_context, payload, payload_bytes);
}

static inline bool apus_dp_arrival_is_in_set(const struct apus_dp_arrival *a)
{
	return a->marks && a->marks->coherent_seq > 0;
}

/** When a request expires; INT64_MAX for any other change. */
static inline struct apus_mono apus_dp_inbox_deadline(const struct apus_dp_inbox *inbox,
						      const struct apus_dp_marks *marks)
{
	const int64_t at_ns = inbox->takes_requests ? apus_dp_marks_deadline(marks) : 0;

	return at_ns > 0 ? apus_mono_add((struct apus_mono){at_ns}, inbox->request_clock.offset_ns)
			 : (struct apus_mono){INT64_MAX};
}

/** When a sample expires. The shorter of the writer's and the reader's lifespan counts, or a request's deadline. */
static APUS_ALWAYS_INLINE struct apus_mono apus_dp_inbox_expiry(const struct apus_dp_inbox *inbox,
								const struct apus_dp_arrival *a,
								struct apus_mono now)
{
	const int64_t lifespan_ns = apus_seq_min(inbox->peers.peers[a->match_slot].lifespan_ns,
						 inbox->options.lifespan_ns);

	if (lifespan_ns == APUS_INFINITE_NS)
		return apus_dp_inbox_deadline(inbox, a->marks);
	return apus_mono_min(apus_dp_expiry(lifespan_ns, a->source_time, a->wall_now, now),
			     apus_dp_inbox_deadline(inbox, a->marks));
}

/* Sets each field by itself. A copy of the whole would wait for the stores that have built it. */
static APUS_ALWAYS_INLINE void apus_dp_inbox_fill(const struct apus_dp_inbox *inbox,
						  const struct apus_dp_arrival *a,
						  struct apus_mono now, struct apus_mono expires_at,
						  struct apus_dp_record *out)
{
	out->writer = inbox->peers.peers[a->match_slot].guid;
	out->publisher = inbox->peers.peers[a->match_slot].publisher;
	out->seq = a->seq;
	out->source_time = a->source_time;
	out->reception_time = a->received.ns ? a->received : now;
	out->expires_at = expires_at;
	out->filter_generation = inbox->filter_generation;
	out->slot_ref = a->has_data ? a->slot_ref : APUS_DP_NONE;
	out->match_slot = (uint16_t)a->match_slot;
	out->change = a->change;
}

static APUS_ALWAYS_INLINE struct apus_dp_record
apus_dp_inbox_record(const struct apus_dp_inbox *inbox, const struct apus_dp_arrival *a,
		     struct apus_mono now, struct apus_mono expires_at)
{
	struct apus_dp_record record;

	apus_dp_inbox_fill(inbox, a, now, expires_at, &record);
	return record;
}

/** A sample of the writer has been accepted. */
static APUS_ALWAYS_INLINE void apus_dp_admit_renew(struct apus_dp_inbox *inbox,
						   struct apus_dp_peer *peer, struct apus_mono now)
{
	/* The caller has caught up, so a lease that is marked alive has not expired. */
	if (APUS_UNLIKELY(!peer->lease.alive))
		apus_dp_peer_assert(&inbox->peers, peer, now);
	else if (APUS_LIKELY(apus_mono_before(peer->lease.since, now)))
		peer->lease.since = now;
}

#endif
