/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of dataplane/reader share. */
#ifndef APUS_DATAPLANE_READER_INTERNAL_H
#define APUS_DATAPLANE_READER_INTERNAL_H

#include <apus/status.h>

#include "base/invariant.h"
#include "dataplane/core/context.h"
#include "dataplane/core/shm_match.h"
#include "dataplane/reader/queue/queue.h"

/** ACKNACKs to a writer that has sent no HEARTBEAT yet: soon after the match, then ever rarer. */
#define APUS_DP_GREET_FIRST_NS (100 * APUS_NS_PER_MS)
#define APUS_DP_GREET_MAX_NS   (5 * APUS_NS_PER_SEC)
#define APUS_DP_ACKNACK_BYTES  72

/** A hole that a DATA shows is requested after this time if no HEARTBEAT has come. Some writers
 *  heartbeat only every 3 s, and reordering closes most holes sooner. */
#define APUS_DP_HOLE_NS (5 * APUS_NS_PER_MS)

/** invariants.c: asserts what holds for a reliable network match between two submessages. */
void apus_dp_reader_check_invariants(const struct apus_dp_reader_state *s);

/** True if a sequence number that has not come may be of a sample that the reader does not want
 *  (a_filtered_reader_has_not_lost_all_that_was_announced). */
static inline bool apus_dp_reader_is_selective(const struct apus_dp_reader *r)
{
	return r->inbox.filter_generation || r->inbox.addressees;
}

/** The changes that wait for the application. */
static inline uint32_t apus_dp_reader_waiting(const struct apus_dp_reader *r)
{
	return r->inbox.history.sample_count + (r->member ? apus_dp_member_count(r->member) : 0);
}

/** Less room than an eighth of the history would cost an exchange for every few samples
 *  (scene reader/room-in-portions, and little_room_is_told_once_nothing_moves). */
static inline bool apus_dp_reader_is_little(const struct apus_dp_reader *r, uint32_t room)
{
	return room <= apus_dp_reader_waiting(r) / 8;
}

/* ---- reader.c ------------------------------------------------------------------------------- */

/** A free match state. NULL at match_max, and without memory. */
struct apus_dp_reader_state *apus_dp_reader_new_state(struct apus_dp_reader *r);
/** Grows the tables towards `count` matches, as far as the limit and the budget allow. */
void apus_dp_reader_reserve_matches(struct apus_dp_reader *r, uint32_t count);

/* ---- network.c ------------------------------------------------------------------------------ */

/** Describes the sample that a fragment is of. Its payload has yet to be set. */
void apus_dp_reader_describe_frag(const struct apus_dp_reader_state *s,
				  const struct apus_wire_data_frag *frag,
				  const struct apus_dp_origin *origin, struct apus_dp_held *out);
/** As apus_dp_window_check(), after a jump that the number denies has been taken back. */
enum apus_dp_seq_verdict apus_dp_reader_check(struct apus_dp_reader_state *s, apus_seq seq);
/** A whole sample has come: admits it, holds it back or drops it. Releases a->slot_ref. */
void apus_dp_reader_arrive(struct apus_dp_reader_state *s, struct apus_dp_arrival *a,
			   const struct apus_dp_origin *origin, struct apus_mono now);
/** The window has moved: admits what waited, drops needless fragments, and counts the losses. */
void apus_dp_reader_follow_window(struct apus_dp_reader_state *s, struct apus_mono now);

/* ---- hold.c --------------------------------------------------------------------------------- */

/** Copies an arrival and its inline QoS. */
void apus_dp_held_set(struct apus_dp_held *h, const struct apus_dp_arrival *a);
/** Keeps a sample that has come out of order, if there is room. Releases a->slot_ref if not. */
void apus_dp_reader_hold_back(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a);
/** The `drop` of a reader's range_pool. */
void apus_dp_reader_drop_held(struct apus_dp_range_pool *pool, struct apus_dp_held_link *link);
/** True if one more sample of this writer may wait, whole or in fragments. */
bool apus_dp_reader_may_hold(const struct apus_dp_reader_state *s);

/* ---- report.c ------------------------------------------------------------------------------- */

/** Adds the room and a REPORT to an ACKNACK. `ranges` has room for APUS_WIRE_RANGES_MAX. */
void apus_dp_reader_report(struct apus_dp_reader_state *s, struct apus_wire_acknack *acknack,
			   uint8_t *ranges, struct apus_mono now);
/** Parts of the sample `reports.reordering.watched.seq` have come. A DATA is fragment 1. */
void apus_dp_reader_note_watched(struct apus_dp_reader_state *s, bool is_unicast, uint32_t first,
				 uint32_t count, struct apus_mono now);
/** Names both endpoints in an ACKNACK, numbers it, and sends it. Counts it unless it only carries a REPORT. */
void apus_dp_reader_put_ack(struct apus_dp_reader_state *s, struct apus_wire_acknack *a);
/** The numbers from `first` to `last` have come. A hole in front of them is reported at once. */
void apus_dp_reader_note_seen(struct apus_dp_reader_state *s, apus_seq first, apus_seq last);

/* ---- frag.c --------------------------------------------------------------------------------- */

/** Slot bytes for reassembling the first `room_bytes` of a sample in so many fragments. */
uint32_t apus_dp_assembly_slot_bytes(uint32_t room_bytes, uint32_t fragment_count);
/** The most fragments that the reader accepts for one sample. */
uint32_t apus_dp_assembly_fragments_max(const struct apus_dp_reader *r);

/* ---- assembly.c ----------------------------------------------------------------------------- */

/** Frees the place. An assembly that still has its slot releases it, and counts as incomplete. */
void apus_dp_assembly_end(struct apus_dp_reader *r, struct apus_dp_assembly *a);
/** An assembly that got no fragment for so long, and for the reader's patience, may give way. */
#define APUS_DP_STALE_NS (100 * APUS_NS_PER_MS)
static inline bool apus_dp_assembly_is_stale(const struct apus_dp_assembly *a, struct apus_mono now)
{
	return now.ns - a->last.ns >= APUS_DP_STALE_NS + a->state->reader->held.patience_ns;
}

/** A place for a sample: a free one, one whose sample would give way, or NULL. */
struct apus_dp_assembly *apus_dp_assembly_place(const struct apus_dp_reader_state *s, apus_seq seq,
						struct apus_mono now);
/** Gives up the assemblies of samples that are no longer wanted, or of a match that has ended. */
void apus_dp_reader_sweep_fragments(struct apus_dp_reader_state *state);

/* ---- nack_frag.c ---------------------------------------------------------------------------- */

/** Removes from a request the samples that are being reassembled, or that cannot be begun now. */
void apus_dp_reader_spare_fragmented(struct apus_dp_reader_state *state,
				     struct apus_wire_seqset *set, struct apus_mono now);
void apus_dp_reader_send_nack_frags(struct apus_dp_reader_state *state, struct apus_mono now);

/* ---- ack.c ---------------------------------------------------------------------------------- */

/** An ACKNACK leaves at the end of the burst. */
static inline void apus_dp_reader_queue_ack(struct apus_dp_reader_state *s)
{
	if (!s->net.ack_queued)
		APUS_LIST_PUSH(s->reader->worker->ack_list, s, ack_next);
	s->net.ack_queued = true;
}

/** An ACKNACK leaves by `due`, also if nothing is missing then. Several such calls get one. */
static inline void apus_dp_reader_answer_by(struct apus_dp_reader_state *s, struct apus_mono due)
{
	s->net.answer_due = true;
	apus_dp_wheel_arm_by(&s->reader->worker->wheel, &s->net.timer, due);
}

/** Requests what is missing after delay_ns, or later, so that requests keep their distance. */
void apus_dp_reader_ask(struct apus_dp_reader_state *s, struct apus_mono now, int64_t delay_ns);
/** Times a request, if something is missing and none is timed. */
void apus_dp_reader_keep_asking(struct apus_dp_reader_state *s, struct apus_mono now);
/** Repeats a request. Its first call sends the first ACKNACK of a match. */
void apus_dp_reader_timer(struct apus_dp_timer *timer, struct apus_mono now);

/* ---- shm/ ----------------------------------------------------------------------------------- */

/** Gives a match another ring, or none. The reader first admits what is in the previous ring. */
void apus_dp_shm_set_ring(struct apus_dp_reader_state *s, struct apus_dp_shm_in *shm,
			  struct apus_mono now);
/** Receives a run from the log of a match. Returns how many cells it has consumed. */
int apus_dp_shm_drain(struct apus_dp_reader_state *s, struct apus_mono now);

/** The application is about to sleep: the worker watches the reader's logs again. */
void apus_dp_shm_end_taking(struct apus_dp_reader *r);

/** The latest take was not earlier; 0: the application waits. */
static inline struct apus_mono apus_dp_reader_tried_at(const struct apus_dp_reader *r)
{
	return r->member ? r->member->source.queue->tried_at : r->logs.tried_at;
}

/** True if the application has taken so lately that it will take again soon. */
static inline bool apus_dp_reader_keeps_taking(const struct apus_dp_reader *r)
{
	return apus_dp_reader_tried_at(r).ns >= apus_dp_poller_taking_ns(&r->worker->poller);
}

/** take/noted.c: applies and empties a worker's notes (core/noted.h). Needs the worker lock. */
void apus_dp_noted_apply(struct apus_dp_noted *noted);

/** Precedes whatever shows or changes the reader's instances. Needs the worker lock. */
static APUS_ALWAYS_INLINE void apus_dp_reader_find_noted(struct apus_dp_reader *r)
{
	if (APUS_UNLIKELY(r->noted_count))
		apus_dp_noted_apply(&r->worker->noted);
}

/* ---- loss.c: the fast paths ----------------------------------------------------------------- */

/** Follows the booking of a loss, of a match or with NULL of none. */
static inline void apus_dp_reader_report_loss(struct apus_dp_reader *r,
					      struct apus_dp_reader_state *s)
{
	apus_dp_watched_tell(&r->watched, APUS_STATUS_SAMPLE_LOST);
	if (r->member)
		apus_dp_member_note_losses(r->member, s);
}

/** Books samples that no other writer or store can supply. `s` is their match, or NULL. */
static inline void apus_dp_reader_book_lost(struct apus_dp_reader *r,
					    struct apus_dp_reader_state *s, uint64_t count)
{
	/* Forged losses must not make the total wrap. */
	const uint64_t room = ~apus_counter_get(&r->inbox.counters.lost[APUS_DP_LOST_ON_THE_WAY]);

	if (count == 0)
		return;
	apus_dp_count_loss(&r->inbox.counters, APUS_DP_LOST_ON_THE_WAY,
			   count < room ? count : room);
	apus_dp_reader_report_loss(r, s);
}

/** The same for durable/, whose samples may come through any match. */
static inline void apus_dp_reader_count_lost(struct apus_dp_reader *r, uint64_t count)
{
	apus_dp_reader_book_lost(r, NULL, count);
}

/** Adds what a writer's window has given up to the reader's total. */
static inline void apus_dp_reader_note_lost(struct apus_dp_reader_state *s)
{
	if (APUS_UNLIKELY(s->net.tallies.is_used)) {
		if (s->net.tallies.next.end)
			apus_dp_tally_reach(s, s->net.window.next);
	} else if (APUS_UNLIKELY(s->net.window.lost)) {
		apus_dp_reader_lose(s, s->net.window.lost);
		s->net.window.lost = 0;
	}
}
/** So many changes from `seq` on have arrived in their order and will not come again. No tally ends among
 *  them. The writer has not counted a `filtered` sample if it was sent for another reader. */
static inline void apus_dp_reader_note_arrived(struct apus_dp_reader_state *s, apus_seq seq,
					       uint32_t count, uint32_t filtered)
{
	if (APUS_LIKELY(!s->net.tallies.is_used))
		return;
	if (s->net.tallies.next.end)
		apus_dp_tally_reach(s, seq);
	s->net.tallies.arrived += count - (s->net.tallies.is_shared ? filtered : 0);
}

/* ---- status.c ------------------------------------------------------------------------------- */

/** Counts and reports a sample that is larger than the reader accepts. */
void apus_dp_reader_too_large(struct apus_dp_reader_state *s, size_t bytes);
/** Warns once if a sample's header shows that its writer's type has another extensibility. */
void apus_dp_reader_check_header(struct apus_dp_reader_state *s, const uint8_t *payload,
				 size_t payload_bytes);
/** Reports the loss of a change that the key, the filter or a conversion cannot read. */
void apus_dp_reader_malformed(struct apus_dp_reader_state *s);
/** Reports that the system refuses to map the memory in which a sample lies. */
void apus_dp_reader_warn_unmapped(struct apus_dp_reader *r);
/** Records and reports that a limit has been reached. is_dropped: a sample was lost by it. */
void apus_dp_reader_note_limit(struct apus_dp_reader *r, enum apus_dp_refusal why,
			       apus_instance instance, bool is_dropped);
/** Tells the watchers of changes in liveliness, and of entries that time has made readable. */
void apus_dp_reader_note_flips(struct apus_dp_reader *r);
/** Samples have been accepted at `now`: the alarm may have to ring earlier. */
void apus_dp_reader_hint_alarm(struct apus_dp_reader *r, struct apus_mono now);
struct apus_mono apus_dp_reader_alarm(struct apus_dp_alarm *alarm, struct apus_mono now);
/** Makes the eventfd readable, if anybody waits on it and the history is not empty. */
void apus_dp_reader_raise_event(struct apus_dp_reader *r);
void apus_dp_reader_lower_event(struct apus_dp_reader *r);

#endif
