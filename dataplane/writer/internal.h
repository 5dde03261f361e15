/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the writer share. */
#ifndef APUS_DATAPLANE_WRITER_INTERNAL_H
#define APUS_DATAPLANE_WRITER_INTERNAL_H

#include <apus/participant.h>

#include "dataplane/core/context.h"
#include "dataplane/writer/form.h"
#include "dataplane/writer/writer.h"
#include "wire/cdr/cdr.h"

/** Of a GAP with its header. */
#define APUS_DP_GAP_BYTES 68

/** An acknowledgement count that ran backwards is believed again after this silence: its sender restarted
 *  its counter, or the high count was forged. */
#define APUS_DP_COUNT_FORGET_NS (APUS_NS_PER_SEC / 2)

/** Is it no newer than the one with `count` that was accepted at `heard` (0: none was)? */
static inline bool apus_dp_acknack_is_stale(const struct apus_wire_acknack *a, uint32_t count,
					    struct apus_mono heard, struct apus_mono now)
{
	return heard.ns && !apus_wire_count_newer(a->count, count) &&
	       now.ns - heard.ns < APUS_DP_COUNT_FORGET_NS;
}

/** An ACKNACK that answers a HEARTBEAT, as opposed to the pre-emptive one of a reader that has
 *  heard none: no bits, base 0 or 1, not final (RTPS 2.5 §8.4.15.5). These are counted, and a
 *  reader that never sets the final flag is believed at its third. */
static inline bool apus_dp_acknack_shows_listening(const struct apus_wire_acknack *a,
						   uint8_t *early_acks)
{
	return a->final || a->set.num_bits || a->set.base > 1 || ++*early_acks >= 3;
}

/** Time between portions of a large sample that is sent unasked. */
#define APUS_DP_WRITER_PACE_NS APUS_NS_PER_MS

/** Bytes of large samples sent unasked at first; see writer/frag.c. */
#define APUS_DP_PUSH_FIRST_BYTES ((uint32_t)96 * 1024)

/** Bytes of small samples that may be on their way to a reader at first; see writer/window.c. */
#define APUS_DP_WINDOW_FIRST_BYTES ((uint32_t)128 * 1024)
/** Up to here a new match's window grows fast: what the default socket.receive_bytes holds. */
#define APUS_DP_WINDOW_LIMIT_BYTES ((uint32_t)1024 * 1024)

/** Samples filtered out are declared irrelevant within this time, merged, or with the next passing one; to so
 *  many readers, and to as many more in the same time again. */
#define APUS_DP_GAP_FLUSH_NS APUS_NS_PER_MS
#define APUS_DP_GAPS_A_TIME  64

/** True if the sample is cut into fragments for a reader of this form. */
static inline bool apus_dp_writer_is_large(struct apus_dp_writer *w, uint32_t slot, uint16_t form)
{
	return apus_dp_writer_formed_bytes(w, slot, form) > w->worker->config.fragment_bytes;
}

/** True if the state belongs to a destination on the network. */
static inline bool apus_dp_writer_is_on_network(const struct apus_dp_writer *w,
						const struct apus_dp_writer_state *s)
{
	return s->destination < w->network_count;
}

/* writer/plan.c */

/** Allocates the arrays of matches, or enlarges them; derive() is due then. Returns 0 or APUS_ENOMEM. */
int apus_dp_writer_reserve_matches(struct apus_dp_writer *w, uint32_t capacity,
				   struct apus_shm_arena *arena, struct apus_budget *budget);
/** Changes whether a local destination gets all samples. Not during a transmission. */
void apus_dp_writer_set_filtered(struct apus_dp_writer *w, struct apus_dp_destination *d,
				 bool filtered);
/** Ends the credit of the history and of all destinations on the network. */
void apus_dp_writer_revoke_credit(struct apus_dp_writer *w);

/* writer/direct.c: local readers and rings */

/** Hands a new sample to a local reader or a ring. The reader falls behind if it has no room. */
void apus_dp_writer_offer(struct apus_dp_writer *w, const struct apus_dp_destination *d,
			  uint32_t slot, struct apus_mono now);
/** A reader that is not behind has no use for the samples up to `seq` that it has not been given. */
void apus_dp_writer_skip_to(struct apus_dp_writer_state *s, apus_seq seq);
/** The samples from `seq` on wait for a reader, unless earlier ones do. */
void apus_dp_writer_fall_behind(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				apus_seq seq);
/** Gives a reader that is behind as many samples as it takes. */
void apus_dp_writer_catch_up(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			     struct apus_mono now);
/** Removes a sample from the history. The readers that are still waiting for it have lost it. */
void apus_dp_writer_drop(struct apus_dp_writer *w, uint32_t slot);
/** True if the index has the present filter of a local reader. */
bool apus_dp_writer_may_index(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s);

/* writer/shm.c */

/** Puts a sample, or the end of a set, into a reader's ring. Returns false if there is no room. */
bool apus_dp_writer_push_ring(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			      uint32_t slot);
bool apus_dp_writer_push_marker(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				const struct apus_dp_marker *marker);
/** What is left to do for a ring that has broken, or whose reader holds slots. */
void apus_dp_writer_tend_ring(struct apus_dp_writer *w, struct apus_dp_shm_out *ring);
/** Makes a reliable reader count its losses, which no later sample may come to show. Returns false if
 *  its ring has no room. */
bool apus_dp_writer_show_losses(struct apus_dp_shm_out *end);
/** Tells a reader that the writer is alive. */
void apus_dp_writer_assert_shm(const struct apus_dp_writer *w, struct apus_dp_writer_state *state);
void apus_dp_writer_shm_fn(struct apus_dp_timer *timer, struct apus_mono now);

/* writer/filter.c */

/** Sizes the filter results for the present slots and matches. Returns 0 or APUS_ENOMEM. */
int apus_dp_writer_reserve_results(struct apus_dp_writer *w, struct apus_shm_arena *arena,
				   struct apus_budget *budget);
/** Part of apus_dp_writer_derive(): groups the readers by filter. */
void apus_dp_writer_filter_derive(struct apus_dp_writer *w);
/** Evaluates the filters for a sample, and adds the destinations that want it to `selected`. `from` is
 *  the first number of the transmission. APUS_SHM_NO_SLOT, for the end of a set, selects all. */
void apus_dp_writer_select(struct apus_dp_writer *w, uint32_t slot, apus_seq from);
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
bool apus_dp_writer_wanted(const struct apus_dp_writer *w, uint32_t slot, uint32_t destination);
/** The i-th reader behind a destination. */
static inline struct apus_dp_writer_state *apus_dp_writer_behind(const struct apus_dp_writer *w,
								 uint32_t destination, uint32_t i)
{
	return &w->states[w->by_destination[w->destinations[destination].first_idx + i]];
}
/** A lazy reader is told that all up to number `last` that it has not heard of is irrelevant to it. */
void apus_dp_writer_cover(struct apus_dp_writer *w, struct apus_dp_writer_state *s, apus_seq last);
/** Timer function of gap_timer. */
void apus_dp_writer_gap_fn(struct apus_dp_timer *timer, struct apus_mono now);

/* writer/tally.c */

/** Precedes a HEARTBEAT or a repair for one reader. Does nothing if that reader has no filter. */
void apus_dp_writer_tally(struct apus_dp_writer *w, struct apus_dp_writer_state *s);
/** Tells a reliable reader of the samples that wait for its window, in case the writer is killed. */
void apus_dp_writer_tally_backlog(struct apus_dp_writer *w, struct apus_dp_writer_state *s);
/** Precedes samples for a destination whose tallies are due. */
void apus_dp_writer_tally_destination(struct apus_dp_writer *w, struct apus_dp_destination *d,
				      struct apus_mono now);
/** The writer ends: sends the readers their last tallies. */
void apus_dp_writer_tally_last(struct apus_dp_writer *w, struct apus_mono now);
void apus_dp_writer_tally_fn(struct apus_dp_timer *timer, struct apus_mono now);

/* writer/owing.c: who has to acknowledge something. A reliable reader that is not among them has acknowledged
 * everything that was sent, or has no use for it. */

/** A new match owes as its `acked` says. */
void apus_dp_writer_owing_begin(struct apus_dp_writer_state *s);
/** Part of apus_dp_writer_derive(), before states are classified anew: `acked` becomes valid everywhere. */
void apus_dp_writer_owing_sync(struct apus_dp_writer *w);
/** And after it. */
void apus_dp_writer_owing_derive(struct apus_dp_writer *w);
/** A local reader is gone. */
void apus_dp_writer_owing_drop(struct apus_dp_writer *w, struct apus_dp_writer_state *s);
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
/** A reader's `acked` has grown. */
void apus_dp_writer_owing_moved(struct apus_dp_writer *w, struct apus_dp_writer_state *s);

/** writer/send.c: the first number that a HEARTBEAT tells a reader of: that of the first sample that is still there. What
 *  lies before it a reader takes for lost; so where nothing but what its filter rejects lies there, and the GAP that
 *  said so may have been, HEARTBEATs begin behind what the reader has confirmed, and it asks if it does not know. */
apus_seq apus_dp_writer_first(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s);
/** Puts a HEARTBEAT that tells of numbers from `first` to `last`. */
void apus_dp_writer_put_heartbeat(struct apus_dp_writer *w, struct apus_wire_builder *b,
				  struct apus_eid reader, apus_seq first, apus_seq last,
				  bool final);
/** The target of a message for one reader. */
static inline struct apus_dp_writer_target
apus_dp_writer_target_of(const struct apus_dp_writer_state *s)
{
	return (struct apus_dp_writer_target){.to = &s->addr,
					      .dest = &s->prefix,
					      .reader = s->eid,
					      .form = s->form,
					      .inline_qos = s->inline_qos,
					      .states = &s->idx,
					      .state_count = s->filter_info};
}
/** Sends the changes from number `from` to `sent` to a destination on the network. `first` is the
 *  slot of the first sample among them, or APUS_SHM_NO_SLOT. */
void apus_dp_writer_send(struct apus_dp_writer *w, struct apus_dp_destination *d, apus_seq from,
			 uint32_t first, struct apus_mono now);
/** Fills in the inline QoS of a sample, but for filter results. `qos` is zero before. */
void apus_dp_writer_inline_qos(struct apus_dp_writer *w, const struct apus_dp_entry *e,
			       const struct apus_dp_writer_target *target,
			       struct apus_wire_inline_out *qos);
/** Puts fragment number n (from 1) of a sample. */
void apus_dp_writer_put_fragment(struct apus_dp_writer *w, uint32_t slot, uint32_t n,
				 const struct apus_dp_writer_target *target);
/** Puts the DATA of a sample. */
void apus_dp_writer_put_sample(struct apus_dp_writer *w, uint32_t slot,
			       const struct apus_dp_writer_target *target);
/** Why the numbers of a GAP do not come: see writer/gap.c. */
enum apus_dp_gap_kind { APUS_DP_GAP_UNSAID, APUS_DP_GAP_FILTERED, APUS_DP_GAP_GONE };
/** That of a number which a reader asks for, and which is rejected or not kept. */
enum apus_dp_gap_kind apus_dp_writer_gap_kind(const struct apus_dp_writer *w,
					      const struct apus_dp_writer_state *s, apus_seq seq);
/** Numbers from `from` on have waited to be sent: brings `gone_unsent` up to date. */
void apus_dp_writer_find_gone_unsent(struct apus_dp_writer *w, apus_seq from);
/** A run of irrelevant numbers on its way into one GAP: start … end - 1; start 0 = none. */
struct apus_dp_gap_run {
	apus_seq start, end;
	enum apus_dp_gap_kind kind;
};
/** Puts it for one reader, if there is one, and empties it. */
void apus_dp_writer_put_gap(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			    struct apus_dp_gap_run *run);
/** State of a matched reader, or NULL. */
struct apus_dp_writer_state *apus_dp_writer_find_state(struct apus_dp_writer *w,
						       const struct apus_guid *guid);
/** True while a reader has not proved that it receives what is sent to its address. */
static inline bool apus_dp_writer_unproved(const struct apus_dp_writer *w,
					   const struct apus_dp_writer_state *s)
{
	return w->config.proof_secret && s->awaited;
}

/** Says at an address that numbers start … end - 1 are irrelevant to a reader there; 0: to all of them. dest: the
 *  participant, or NULL. */
void apus_dp_writer_gap_to(struct apus_dp_writer *w, const struct apus_dp_addr *to,
			   const struct apus_prefix *dest, struct apus_eid reader, apus_seq start,
			   apus_seq end);
/** Says to one reader that numbers start … end - 1 are irrelevant to it. */
void apus_dp_writer_gap(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			apus_seq start, apus_seq end, enum apus_dp_gap_kind kind);

/** writer/write.c: transmits the held samples, also of a suspended writer. */
void apus_dp_writer_serve(struct apus_dp_writer *w, struct apus_mono now);
void apus_dp_writer_batch_fn(struct apus_dp_timer *timer, struct apus_mono now);

/** writer/group.c: what the publisher has to say of change `seq`; counts it. */
void apus_dp_writer_mark(struct apus_dp_writer *w, apus_seq seq, struct apus_dp_marks *marks);
/** Makes room for twice as many ends of sets as the history has for samples. Returns 0 or APUS_ENOMEM. */
int apus_dp_writer_reserve_markers(struct apus_dp_writer *w, struct apus_budget *budget);
/** The first end of a set from number `from` to `to`, or NULL. */
const struct apus_dp_marker *apus_dp_writer_marker(const struct apus_dp_writer *w, apus_seq from,
						   apus_seq to);
/** Puts the DATA that ends a set. */
void apus_dp_writer_put_marker(struct apus_dp_writer *w, const struct apus_dp_marker *marker,
			       const struct apus_dp_addr *to, const struct apus_prefix *dest,
			       struct apus_eid reader);

/** writer/demote.c: a HEARTBEAT by the timer is about to ask a lagging reader. False: not this time. */
bool apus_dp_writer_ask(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			struct apus_mono now);
/** A reader was heard; true if it had been demoted. */
bool apus_dp_writer_heard(struct apus_dp_writer *w, struct apus_dp_writer_state *s);
/** writer/direct.c: the writer ends, so a local reader or ring that is behind loses the rest. */
void apus_dp_writer_abandon_backlog(struct apus_dp_writer *w, struct apus_dp_writer_state *s);
/** The silence after which a reader is demoted; 0: never. */
static inline int64_t apus_dp_writer_demote_ns(const struct apus_dp_writer *w)
{
	return w->demote_ns ? w->demote_ns : w->worker->config.demote_ns;
}
/** True while a reliable reader that is not demoted has samples to acknowledge. */
bool apus_dp_writer_awaits_responsive(const struct apus_dp_writer *w);
/** Demotes the readers that have been silent for too long; true if there were any. */
bool apus_dp_writer_demote_silent(struct apus_dp_writer *w, struct apus_mono now);
/** Makes room in a full history at the cost of demoted readers; true if something was removed. */
bool apus_dp_writer_give_up(struct apus_dp_writer *w, uint32_t instance_idx);

/** What a HEARTBEAT behind some samples has to say. */
struct apus_dp_follow_up {
	bool heartbeat; /* there is one */
	bool ask;       /* it asks for an answer whatever else */
};
/** writer/send.c: sends one sample to a destination. */
void apus_dp_writer_send_one(struct apus_dp_writer *w, uint32_t slot, uint32_t destination,
			     struct apus_mono now, struct apus_dp_follow_up *f);
/** Sends the ends of sets numbered *next … below - 1 to a destination. */
void apus_dp_writer_send_markers(struct apus_dp_writer *w, uint32_t destination, apus_seq *next,
				 apus_seq below, struct apus_dp_follow_up *f);

/** True if readers have a send window; see writer/window.c. */
static inline bool apus_dp_writer_has_window(const struct apus_dp_writer *w)
{
	return w->config.cache.depth == 0 && !w->config.proof_secret &&
	       w->largest_bytes <= w->worker->config.fragment_bytes;
}

/** What a small sample takes of a receive buffer beside its payload: the kernel's share of a datagram,
 *  or the headers in a packed one. */
static inline uint32_t apus_dp_writer_overhead(const struct apus_dp_writer *w, bool alone)
{
	if (!apus_dp_writer_has_window(w))
		return 0;
	return alone && w->config.batch_bytes == 0 ? 640 : 40;
}

/** The reader whose window limits a destination, or NULL. */
static inline struct apus_dp_writer_state *
apus_dp_writer_windowed(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	return d->target.reader.value && d->reliable && apus_dp_writer_has_window(w) ? d->state
										     : NULL;
}

/** Bytes that are free in a reader's window after the newest sample. */
uint64_t apus_dp_writer_window_room(const struct apus_dp_writer *w,
				    const struct apus_dp_writer_state *s);
/** True if its window has room for the sample in `slot`; else it waits from there on. */
bool apus_dp_writer_window_admits(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				  uint32_t slot, struct apus_mono now);
/** Sends what waits, as far as the window goes. */
void apus_dp_writer_window_move(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				struct apus_mono now);
/** From here on a reader asks for what it was not sent. */
void apus_dp_writer_stop_waiting(struct apus_dp_writer *w, struct apus_dp_writer_state *s);
/** A reader acknowledged (progress) or asked for something (missing). */
void apus_dp_writer_window_learn(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				 bool progress, bool missing);
/** The sample in `slot` was sent to this reader. */
void apus_dp_writer_window_sent(const struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				uint32_t slot);
/** A reader acknowledges up to `seq`, which is not in `acked` yet: that is no longer in its window. */
void apus_dp_writer_window_acked(const struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				 apus_seq seq);
/** The last number that a reader may know of. */
static inline apus_seq apus_dp_writer_told(const struct apus_dp_writer *w,
					   const struct apus_dp_writer_state *s)
{
	if (s->unsent_seq && s->reliable)
		return s->unsent_seq - 1;
	return s->waiting_seq ? s->waiting_seq - 1 : w->sent;
}

/** How often a reader gets each of so many samples or fragments that it asks for. Interop: a Cyclone DDS 0.10.2
 *  reader that lacks something of what it has asked for waits 100 ms before it asks for that again, but asks at once
 *  for what comes behind; a second copy costs less than the pause. */
static inline uint32_t apus_dp_writer_copies(const struct apus_dp_writer_state *s, uint32_t count)
{
	if (!(s->peer.quirks & APUS_QUIRK_ASKS_LATE))
		return 1;
	return count <= 8 ? 4 : 2;
}

/** True if a number was sent again within the present period of suppression. A number 256 away may be taken for
 *  it: that one is then asked for again. */
static inline bool apus_dp_writer_is_recent(const struct apus_dp_writer *w,
					    const struct apus_dp_recent *recent, apus_seq seq,
					    struct apus_mono now)
{
	return now.ns - recent->since.ns < w->worker->config.nack_suppression_ns &&
	       (recent->bits[(uint64_t)seq / 64 % 4] >> (uint64_t)seq % 64 & 1);
}
/** Notes that a number is sent again. */
static inline void apus_dp_writer_note_recent(const struct apus_dp_writer *w,
					      struct apus_dp_recent *recent, apus_seq seq,
					      struct apus_mono now)
{
	if (now.ns - recent->since.ns >= w->worker->config.nack_suppression_ns)
		*recent = (struct apus_dp_recent){.since = now};
	recent->bits[(uint64_t)seq / 64 % 4] |= UINT64_C(1) << (uint64_t)seq % 64;
}

/** True if a repair has to wait until a flight ends. The oldest unacknowledged sample never waits. */
static inline bool apus_dp_writer_lacks_flight(const struct apus_dp_writer_state *s, apus_seq seq)
{
	return s->flights.count == APUS_DP_FLIGHTS_MAX && seq > s->acked + 1;
}

/** writer/repair.c: answers a request of one reader: samples again, GAPs, and a HEARTBEAT behind them. */
void apus_dp_writer_answer(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			   const struct apus_wire_seqset *set, struct apus_mono now);
/** writer/answer.c: puts off the answer to a request, if the settings say so. False: it is to be answered now. */
bool apus_dp_writer_put_off(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			    const struct apus_wire_seqset *set, struct apus_mono now);
/** An ACKNACK acknowledges all below `base`: that part of a waiting request is done with. */
void apus_dp_writer_request_acked(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				  apus_seq base, struct apus_mono now);
/** Timer function of answer_timer. */
void apus_dp_writer_answer_fn(struct apus_dp_timer *timer, struct apus_mono now);

/** writer/frag.c: bytes written before the sample in `slot`, from number `from` on. */
uint64_t apus_dp_writer_outstanding(const struct apus_dp_writer *w, apus_seq from, uint32_t slot);
/** Begins a new match. */
void apus_dp_writer_push_begin(const struct apus_dp_writer *w, struct apus_dp_writer_state *s);
/** Sends as much of a large sample to a destination as its readers have shown to have room for. Returns
 *  false if all its readers will get the rest unasked, and a HEARTBEAT then. */
bool apus_dp_writer_push(struct apus_dp_writer *w, uint32_t slot, uint32_t destination,
			 struct apus_mono now);
/** An Apus reader with unsent_seq has acknowledged more: sends on as far as its window goes. */
void apus_dp_writer_push_on(struct apus_dp_writer *w, struct apus_dp_writer_state *s);
/** Number of fragments of a large sample. */
uint32_t apus_dp_writer_fragment_count(struct apus_dp_writer *w, uint32_t slot, uint16_t form);

/** writer/pace.c: sends the beginning of a large sample to a destination whose readers are all best-effort; the
 *  rest follows by the timer. */
void apus_dp_writer_pace_begin(struct apus_dp_writer *w, uint32_t slot, uint32_t destination,
			       struct apus_mono now);
/** Sends all those rests at once: before the next write, and at the end. */
void apus_dp_writer_pace_flush(struct apus_dp_writer *writer);
/** A portion of each such rest; true if something is left. */
bool apus_dp_writer_pace_on(struct apus_dp_writer *w);
/** The lowest number that some rest is of; only while `paces`. */
apus_seq apus_dp_writer_pace_low(const struct apus_dp_writer *w);

/** Timer function of pace_timer. */
void apus_dp_writer_pace_fn(struct apus_dp_timer *timer, struct apus_mono now);
/** Sends up to `budget` bytes of a large sample that a reader asked for as a whole. Returns the number
 *  of fragments. */
uint32_t apus_dp_writer_push_again(struct apus_dp_writer *w, uint32_t slot,
				   struct apus_dp_writer_state *s, uint32_t budget);
/** A reader has acknowledged more. */
void apus_dp_writer_push_acked(const struct apus_dp_writer *w, struct apus_dp_writer_state *s);

/** writer.c: a HEARTBEAT with the liveliness flag to every destination. */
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
