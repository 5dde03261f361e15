/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the writer share. */
#ifndef APUS_DATAPLANE_WRITER_INTERNAL_H
#define APUS_DATAPLANE_WRITER_INTERNAL_H

#include <apus/participant.h>

#include "dataplane/core/context.h"
#include "dataplane/reader/reader.h"
#include "dataplane/writer/send/form.h"
#include "dataplane/writer/writer.h"
#include "wire/cdr/cdr.h"

/** Of a GAP with its header. */
#define APUS_DP_GAP_BYTES 40

/** A GAP names rejected samples within this time, or with the next sample that passes. */
#define APUS_DP_GAP_FLUSH_NS APUS_NS_PER_MS
/** The GAP timer serves so many destinations in that time. */
#define APUS_DP_GAPS_A_TIME 64

/** True if the state belongs to a destination on the network. */
static inline bool apus_dp_writer_is_on_network(const struct apus_dp_writer *w,
						const struct apus_dp_writer_state *s)
{
	return s->destination < w->routes.network_count;
}

static inline bool apus_dp_sends_acknacks(const struct apus_dp_writer_state *s)
{
	return apus_dp_is_reliable(s) && !s->host.local && !s->host.shm;
}

/** The first number that concerns a reader. */
static inline apus_seq apus_dp_writer_relevant(const struct apus_dp_writer *w,
					       const struct apus_dp_writer_state *s)
{
	return w->config.transient_local && s->match->transient_local ? 1 : s->matched_after + 1;
}

/* writer/plan.c */

/** Allocates the arrays of matches, or enlarges them; derive() is due then. Returns 0 or APUS_ENOMEM. */
int apus_dp_writer_reserve_matches(struct apus_dp_writer *w, uint32_t capacity,
				   struct apus_shm_arena *arena, struct apus_budget *budget);

/** The part of a slice for one of the readers that are behind. */
static inline uint32_t apus_dp_writer_slice(const struct apus_dp_writer *w)
{
	return APUS_DP_SLICE / (w->readers.behind_count + !w->readers.behind_count) + 2;
}

/** Has the next poll continue what a slice has left: backlogs, and the removal of samples. */
static inline void apus_dp_writer_continue(struct apus_dp_writer *w)
{
	if (!apus_dp_timer_armed(&w->timers.slice))
		apus_dp_wheel_arm(&w->worker->wheel, &w->timers.slice, (struct apus_mono){1});
}

/* writer/direct.c: local readers and rings */

/** The reader's end of a local match; NULL for another route, or until the reader knows the match. */
static inline struct apus_dp_reader_state *
apus_dp_writer_local_end(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return s->host.local
		       ? apus_dp_reader_find_match(s->host.local, &w->config.guid, s->match_id)
		       : NULL;
}
/** Hands a new sample to a local reader. The reader falls behind if it has no room. */
void apus_dp_writer_offer(struct apus_dp_writer *w, const struct apus_dp_destination *d,
			  uint32_t slot, struct apus_mono now);
/** A reader that is not behind has no use for the samples up to `seq` that it has not been given. */
void apus_dp_writer_skip_to(struct apus_dp_writer_state *s, apus_seq seq);
/** The samples from `seq` on wait for a reader, unless earlier ones do. */
void apus_dp_writer_fall_behind(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				apus_seq seq);
/** Gives a reader that is behind a slice of samples. Returns true if it would take more. */
bool apus_dp_writer_catch_up(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			     struct apus_mono now);
/** Removes a sample from the history. The readers that are still waiting for it have lost it. */
void apus_dp_writer_drop(struct apus_dp_writer *w, uint32_t slot);
/** True if the index has the present filter of a local reader. */
bool apus_dp_writer_may_index(const struct apus_dp_writer *w, const struct apus_dp_destination *d);

/* writer/shm.c */

/** Tells a reader that the writer is alive. */
void apus_dp_writer_assert_shm(struct apus_dp_writer_state *state);
void apus_dp_writer_shm_fn(struct apus_dp_timer *timer, struct apus_mono now);

/* writer/filter.c */

/** Sizes the filter results for the present slots and matches. Returns 0 or APUS_ENOMEM. */
int apus_dp_writer_reserve_results(struct apus_dp_writer *w, struct apus_shm_arena *arena,
				   struct apus_budget *budget);
/** Changes whether a local destination gets all samples. Not during a transmission. */
void apus_dp_writer_set_filtered(struct apus_dp_writer *w, struct apus_dp_destination *d,
				 bool filtered);
/** Part of apus_dp_writer_derive(): groups the readers by filter, and selects the other destinations. */
void apus_dp_writer_filter_derive(struct apus_dp_writer *w);
/** Selects a filtered destination for the change `seq`. Returns true if the change is news there. */
static inline bool apus_dp_writer_pass(struct apus_dp_writer *w, struct apus_dp_destination *d,
				       apus_seq seq)
{
	if (!d || !d->filtered || d->passed == seq)
		return false;
	if (d->kind == APUS_DP_TO_NETWORK) {
		if (!d->wanted)
			w->routes.subflows.at[w->routes.subflows.count++] = d;
		d->wanted |= UINT64_C(1) << (seq - w->seq.sent - 1);
	} else if (d->kind == APUS_DP_TO_LOG) {
		*d->selection |= d->bit;
	} else {
		w->routes.locals.at[w->routes.locals.count++] = d;
	}
	d->passed = seq;
	return true;
}
/** True if the filter of a matched reader rejects the sample. */
bool apus_dp_writer_is_rejected(const struct apus_dp_writer *w, uint32_t slot, uint32_t state_idx);
/** Signatures that one DATA has room for, and the bytes of their information. */
#define APUS_DP_FILTER_INFO_MAX   8
#define APUS_DP_FILTER_INFO_BYTES (12 + 16 * APUS_DP_FILTER_INFO_MAX)
/** Writes the ContentFilterInfo_t of a sample for some readers. Returns its bytes; 0: there is none. */
uint32_t apus_dp_writer_filter_info(const struct apus_dp_writer *w, uint32_t slot,
				    const uint32_t *states, uint32_t count,
				    uint8_t out[APUS_DP_FILTER_INFO_BYTES]);
/** True if some reader behind a destination wants the sample. */
bool apus_dp_writer_wanted(const struct apus_dp_writer *w, uint32_t slot,
			   const struct apus_dp_destination *d);
/* writer/send/tally.c */

/** True for an Apus reader of user data on the network. */
static inline bool apus_dp_writer_tallies_for(const struct apus_dp_writer *w,
					      const struct apus_dp_writer_state *s)
{
	return !w->config.directed && !w->config.proof_secret && !s->host.local && !s->host.shm &&
	       s->net.addr.family && apus_wire_peer_is_apus(&s->match->peer);
}
/** Tells an Apus reader how many samples were meant for it so far. */
void apus_dp_writer_tally(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			  struct apus_mono now);
/** Precedes samples for a destination whose tallies are due. */
void apus_dp_writer_tally_destination(struct apus_dp_writer *w, struct apus_dp_destination *d,
				      struct apus_mono now);
/** The writer ends: sends the readers their last tallies. */
void apus_dp_writer_tally_last(struct apus_dp_writer *w, struct apus_mono now);
/** Sends the final tallies of a subflow that has paused. */
void apus_dp_writer_tally_final(struct apus_dp_writer *w, struct apus_dp_destination *d,
				struct apus_mono now);

/* writer/owing.c: who has to acknowledge something. A reliable reader that is not among them has acknowledged
 * everything that was sent, or has no use for it. */

static inline bool apus_dp_is_pinned(const struct apus_dp_writer_state *s)
{
	return s->destination == UINT32_MAX || s->host.shm;
}
/** Puts a state into the heap. */
void apus_dp_writer_owing_enter(struct apus_dp_writer *w, uint32_t state_idx);
/** A reader has yet to acknowledge number `seq`. */
static inline void apus_dp_writer_owes(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				       apus_seq seq)
{
	s->owed_last = seq;
	if (APUS_LIKELY(s->owing_at))
		return;
	s->acked = seq - 1;
	apus_dp_writer_owing_enter(w, s->idx);
}
/** A reader acknowledges up to `seq`, more than before. */
void apus_dp_writer_owing_acked(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				apus_seq seq);

/** The cursors of readers in shared memory are checked at periods between these two. */
#define APUS_DP_CURSORS_FIRST_NS APUS_NS_PER_MS
#define APUS_DP_CURSORS_SLOW_NS  (50 * APUS_NS_PER_MS)
/** The longest such period for a writer. */
int64_t apus_dp_writer_cursor_ns(const struct apus_dp_writer *w);

/** How many runs the writer may put into one BURST for a reader. */
static inline uint8_t apus_dp_writer_runs_for(const struct apus_dp_writer *w,
					      const struct apus_dp_writer_state *s)
{
	const uint32_t features = s->match->peer.features;

	if (!w->worker->config.batches || !(features & APUS_WIRE_FEATURE_BURSTS) ||
	    s->match->inline_qos ||
	    apus_dp_writer_own_form(w, s->match->form) & APUS_DP_FORMS_OF_SAMPLES)
		return APUS_DP_NO_RUN;
	return features & APUS_WIRE_FEATURE_SHARED_BURSTS && !w->worker->config.unseal
		       ? APUS_DP_ANY_RUNS
		       : APUS_DP_ONE_RUN;
}

/** The target of a message for one reader. */
static inline struct apus_dp_writer_target
apus_dp_writer_target_of(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return (struct apus_dp_writer_target){.to = &s->net.addr,
					      .dest = &s->prefix,
					      .reader = apus_guid_eid(&s->guid),
					      .form = apus_dp_writer_own_form(w, s->match->form),
					      .inline_qos = s->match->inline_qos,
					      .runs = apus_dp_writer_runs_for(w, s),
					      .states = &s->idx,
					      .state_count = s->match->filter_info};
}
/** The place in `order` of the first reader whose GUID is not below this one. */
uint32_t apus_dp_writer_place_of(const struct apus_dp_writer *w, const struct apus_guid *guid);
/** State of a matched reader, or NULL. */
struct apus_dp_writer_state *apus_dp_writer_find_state(struct apus_dp_writer *w,
						       const struct apus_guid *guid);
/** send/acknack.c: a number that depends on a reader's address and on our secret, far below our samples. */
apus_seq apus_dp_writer_challenge(const struct apus_dp_writer *w,
				  const struct apus_dp_writer_state *s);
/** True while a reader has not proved that it receives what is sent to its address. */
static inline bool apus_dp_writer_unproved(const struct apus_dp_writer *w,
					   const struct apus_dp_writer_state *s)
{
	return w->config.proof_secret && s->net.awaited;
}

/** writer/hold.c: transmits the held samples, also of a suspended writer. */
void apus_dp_writer_serve(struct apus_dp_writer *w, struct apus_mono now);
void apus_dp_writer_batch_fn(struct apus_dp_timer *timer, struct apus_mono now);

/** writer/detach.c: drops a sample for a newer one, or detaches it while its fragments are under way. */
void apus_dp_writer_replace(struct apus_dp_writer *w, uint32_t slot);
/** Frees a place of `detached`. */
void apus_dp_writer_drop_detached(struct apus_dp_writer *w, uint32_t idx);

/** writer/group.c: what the publisher has to say of change `seq`; counts it. */
void apus_dp_writer_mark(struct apus_dp_writer *w, apus_seq seq, struct apus_dp_marks *marks);
/** Makes room for twice as many ends of sets as the history has for samples, and for `count` if that follows use.
 *  Returns 0 or APUS_ENOMEM. */
int apus_dp_writer_reserve_markers(struct apus_dp_writer *w, uint32_t count,
				   struct apus_budget *budget);
/** The first end of a set from number `from` to `to`, or NULL. */
const struct apus_dp_marker *apus_dp_writer_marker(const struct apus_dp_writer *w, apus_seq from,
						   apus_seq to);

/** writer/demote.c: a reader was heard, so it is no longer demoted. */
void apus_dp_writer_heard(struct apus_dp_writer *w, struct apus_dp_writer_state *s);
/** writer/direct.c: the writer ends, so a local reader or ring that is behind loses the rest. */
void apus_dp_writer_abandon_backlog(struct apus_dp_writer *w, struct apus_dp_writer_state *s);
/** The silence after which a reader is demoted; 0: never. */
static inline int64_t apus_dp_writer_demote_ns(const struct apus_dp_writer *w)
{
	return w->readers.demote_ns ? w->readers.demote_ns : w->worker->config.demote_ns;
}
/** Demotes a reader if its silence is too long. Returns true then, and a derivation is due. */
bool apus_dp_writer_demote(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			   struct apus_mono now);
/** True if a full history need not wait for any reader that lacks this sample. */
bool apus_dp_writer_may_give_up(const struct apus_dp_writer *w, apus_seq seq);
/** Drops the samples of the instance that was unregistered first, if that holds for them. */
bool apus_dp_writer_give_up_instance(struct apus_dp_writer *w);
/** Drops such a sample, and counts it if a demoted reader loses it. */
void apus_dp_writer_drop_unacked(struct apus_dp_writer *w, uint32_t slot);

/** send/heartbeat.c: a HEARTBEAT with the liveliness flag to every destination. */
void apus_dp_writer_say_alive(struct apus_dp_writer *w, struct apus_mono now);

/** With which so many bytes of a slot leave without a copy in the next datagram, or NULL. */
static inline struct apus_dp_ticket *apus_dp_writer_ticket(struct apus_dp_writer *w, uint32_t slot,
							   uint32_t bytes)
{
	struct apus_dp_ticket *ticket;

	if (!w->attached.region || bytes < APUS_DP_ATTACH_MIN_BYTES ||
	    w->cache.entries[slot].payload_bytes <= APUS_DP_OUT_COPY_BYTES)
		return NULL;
	ticket = apus_dp_attach(&w->attached, slot);
	apus_counter_add(&w->counters.not_attached, !ticket);
	return ticket;
}

#endif
