/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What one reader knows of the numbers of one writer (the WriterProxy of RTPS 2.5 §8.4.12).
 *
 * Pure: no clock, memory or datagram of its own. Every call costs the same whatever span of numbers a
 * GAP or HEARTBEAT names.
 *
 *     below `next`    done with: delivered, irrelevant or lost
 *     in `ahead`      held, irrelevant or lost (ranges.h)
 *     all others      missing, up to `highest`, the highest number known to exist
 *
 * A *refused* number has arrived in order and found no room. It stays missing, so that the writer
 * offers it again.
 *
 *     v = check(seq)   NEW_IN_ORDER -> admit -> done(seq) or refuse(seq); then while take(): the same
 *                      NEW_OUT_OF_ORDER -> hold(seq)
 *                      DUPLICATE, BEYOND -> drop
 *
 * Where a reader starts. FROM_FIRST (the usual case): at 1; what the first HEARTBEAT
 * excludes was never owed and is not lost. FROM_MATCH (`past_unwanted`): at the first number that shows up
 * after the match. A DATA starts at its own number, a GAP at its start, a HEARTBEAT at last + 1; and as
 * long as nothing has been delivered a DATA below a start set by HEARTBEAT moves it down, since a
 * volatile writer sends a reader only what was written after the match. Interop: Fast DDS 2.9.1 sends
 * data at once and heartbeats every 3 s; a reader that waits for a HEARTBEAT, as Cyclone 0.10.2 does,
 * then starts above everything already sent and loses it.
 *
 * Forged numbers from a matched GUID. DATA beyond the window proves nothing.
 * `next` *jumps* when it moves without a delivery, on the word of
 * a GAP or HEARTBEAT. A HEARTBEAT that ends below the latest jump *denies* it. The window then goes back
 * to `delivered_end`, or to the end of that HEARTBEAT if that is lower, and drops its held samples.
 *
 * The HEARTBEAT may be merely late. That costs one more request and GAP, unless the reader has counted
 * a loss or delivered a sample since. In these two cases the reader asks the writer, and the window goes
 * back only if the denial lasts. Until then acknowledgements stop at `delivered_end`.
 * A DATA from far within a jump denies it too, where the window can go back at once.
 *
 * Best effort (best_effort.c). Numbers only rise, and what a sample skips is lost, but for what a GAP named
 * before it. A GAP moves nothing: it is remembered until a sample from behind its end follows. So one that lies costs
 * nothing, however far it reaches: a sample that it names takes it back, and one below it is not excused.
 */
#ifndef APUS_DATAPLANE_WINDOW_H
#define APUS_DATAPLANE_WINDOW_H

#include "base/clock.h"
#include "dataplane/reader/window/ranges.h"

struct apus_wire_seqset;

/** A number this far above `next` is *beyond the window*, and may well be forged. */
#define APUS_DP_WINDOW_NUMBERS 1024
/** So long a denial has to last before numbers that count as lost are wanted again: many round trips. */
#define APUS_DP_DENIAL_NS (50 * APUS_NS_PER_MS)
/** Highest number accepted; leaves room to compute one window beyond it. */
#define APUS_DP_SEQ_MAX (INT64_MAX - 2 * APUS_DP_WINDOW_NUMBERS)
/** Silence after which a count that looks old is believed again: longer than any reordering, shorter
 *  than the longest HEARTBEAT period of the peers (3 s). A denial of delivered samples has to last as long. */
#define APUS_DP_COUNT_AGE_NS APUS_NS_PER_SEC

/** The `count` of a stream of HEARTBEATs or ACKNACKs (RTPS 2.5 §8.3.7.5.2). Zero-initialise. */
struct apus_dp_count {
	struct apus_mono at; /* when the last one was accepted; 0 = never */
	int32_t last;
};

/**
 * True, and remembered, if `count` is newer than the last accepted one, by serial arithmetic, or if
 * the last accepted one is APUS_DP_COUNT_AGE_NS old: so forged counts silence a peer only as long.
 */
bool apus_dp_count_accept(struct apus_dp_count *c, int32_t count, struct apus_mono now);

enum apus_dp_window_start { APUS_DP_FROM_FIRST = 0, APUS_DP_FROM_MATCH = 1 };

enum apus_dp_seq_verdict {
	APUS_DP_SEQ_NEW_IN_ORDER = 0,
	APUS_DP_SEQ_NEW_OUT_OF_ORDER = 1, /* reliable only */
	APUS_DP_SEQ_DUPLICATE = 2,        /* delivered, held, irrelevant or lost already */
	APUS_DP_SEQ_BEYOND = 3,           /* too far ahead to be kept, or below 1 */
};

/** State; fields are private except where a comment says otherwise. */
struct apus_dp_window {
	apus_seq next;               /* readable */
	apus_seq highest;            /* readable; 0 = none known */
	apus_seq delivered_end;      /* one above the highest number delivered or first owed */
	apus_seq refused;            /* `next`, or 0 */
	struct apus_dp_ranges ahead; /* readable */
	apus_seq jump_end;           /* readable: where the latest jump has taken `next` */
	apus_seq denied_end;         /* the jump to this number is in doubt; 0: none is */
	struct apus_mono denied_at;  /* since then */
	uint64_t
		lost; /* readable: numbers given up, until the caller clears it. What refuse() counted and then
				* went away is included. */
	struct apus_dp_count heartbeat_count;
	bool reliable;
	bool started;        /* `next` means something */
	bool start_movable;  /* started by HEARTBEAT and nothing delivered yet */
	bool heartbeat_seen; /* readable */
	/* Writable: `refused` had passed an earlier filter. A GAP that takes it away is no loss, for its
	 * writer may know that the present filter rejects it. */
	bool is_excused;
	apus_seq
		counted_end; /* no lower number counts as lost again, until a sample is delivered */
	apus_seq lost_end;   /* no number from here to `next` may be lost */
	apus_seq first;      /* readable: losses count from here; 0: not known yet */
	apus_seq new_from;   /* the writer has written these numbers since its first HEARTBEAT */
	bool gaps_lose;      /* writable: a GAP of such numbers means that they are lost */
};

/** Starts afresh. reliable: the match is; a best-effort window accepts rising numbers and counts the
 *  skipped ones as lost, ignoring `start`. The pool must outlive the window. */
void apus_dp_window_init(struct apus_dp_window *w, struct apus_dp_range_pool *pool, bool reliable,
			 enum apus_dp_window_start start);

/** Judges the number of an arriving sample. Changes nothing. */
enum apus_dp_seq_verdict apus_dp_window_check(const struct apus_dp_window *w, apus_seq seq);

/** A DATA has come that check() calls a duplicate. Check again, because it may have taken a jump back. */
void apus_dp_window_deny(struct apus_dp_window *w, apus_seq seq);

/** The sample has been delivered, or rejected for good (by a filter, as expired …): it will never be
 *  wanted again. Only for a number check() called new, or take() returned. */
void apus_dp_window_done(struct apus_dp_window *w, apus_seq seq);

/** If `seq` is new and in order, so are the numbers that follow it up to this one, exclusive. */
static inline apus_seq apus_dp_window_run_end(const struct apus_dp_window *w, apus_seq seq)
{
	const struct apus_dp_range *r = w->ahead.first;

	if (r && r->end <= seq) /* a best-effort window keeps the GAP in front of the sample */
		r = r->next;
	return r ? r->first : APUS_DP_SEQ_MAX + 1;
}

/** done() for the samples from `first` to `last`, which is below run_end(). Other numbers between them are
 *  irrelevant. jump_end: the sample that follows the last such number; 0: there is none. */
void apus_dp_window_done_run(struct apus_dp_window *w, apus_seq first, apus_seq last,
			     apus_seq jump_end);

/** The sample has come and is of no use: it is settled, but is no proof that its number exists, for whoever forges
 *  numbers sends such samples. Reliable; only for a number check() called new, or take() returned. */
void apus_dp_window_reject(struct apus_dp_window *w, apus_seq seq);

/** A part of a new sample has come. Returns true if the start moves down to it (scene found/gone-before-first). */
bool apus_dp_window_begin_at(struct apus_dp_window *w, apus_seq seq);

/** Keeps the sample of a missing number above `next`. Returns false if `ahead` is full. */
bool apus_dp_window_hold(struct apus_dp_window *w, apus_seq seq, struct apus_dp_held_link *held);

/** No room for this sample now: it stays missing. Reliable. */
void apus_dp_window_refuse(struct apus_dp_window *w, apus_seq seq);

/** What is lost, and not counted yet, if the match ends now: the samples that are held or were
 *  refused, and the missing numbers below `end`. */
uint64_t apus_dp_window_outstanding(const struct apus_dp_window *w, apus_seq end);

/** True if `next` is held. That can be so after done(), a GAP or a HEARTBEAT. */
static inline bool apus_dp_window_is_ready(const struct apus_dp_window *w)
{
	return w->ahead.held_count && w->ahead.first->held_first &&
	       w->ahead.first->held_first->seq == w->next;
}

/** Returns the sample of `next` if it is held, or NULL. Deliver it, then call done() or refuse(). */
static inline struct apus_dp_held_link *apus_dp_window_take(struct apus_dp_window *w)
{
	return apus_dp_window_is_ready(w) ? apus_dp_ranges_take(&w->ahead) : NULL;
}

/* best_effort.c; for a window that is not reliable. */

/** The sample `seq`, which check() called new, has come, whatever became of it: it is the newest. */
void apus_dp_window_pass(struct apus_dp_window *w, apus_seq seq);
/** Losses count from `first`, unless a sample has come already. Nothing below it is accepted. */
void apus_dp_window_open_at(struct apus_dp_window *w, apus_seq first);
/** What has not come below `end` will not come. It is lost, as if a sample had skipped it. */
void apus_dp_window_give_up_below(struct apus_dp_window *w, apus_seq end);
/** How many numbers pass() will count as lost, `seq` being new. */
uint64_t apus_dp_window_skips(const struct apus_dp_window *w, apus_seq seq);
/** Remembers that a GAP has named [first, end). */
void apus_dp_window_note_gap(struct apus_dp_window *w, apus_seq first, apus_seq end);

/** The missing numbers of [first, end) will not come. Held samples stay held. */
void apus_dp_window_skip(struct apus_dp_window *w, apus_seq first, apus_seq end,
			 enum apus_dp_range_state state);

/** GAP (RTPS 2.5 §8.3.7.4): the same for [start, list->base). The numbers of the list are irrelevant, but see `gaps_lose`.
 *  Inconsistent arguments (start < 1, base < start) are ignored. */
void apus_dp_window_gap(struct apus_dp_window *w, apus_seq start,
			const struct apus_wire_seqset *list, enum apus_dp_range_state state);

/** True if a number between `after` and `next` may be lost. */
static inline bool apus_dp_window_has_hole(const struct apus_dp_window *w, apus_seq after)
{
	return after < w->lost_end - 1;
}

/** A new, valid HEARTBEAT (RTPS 2.5 §8.3.7.5) of a reliable match: numbers below `first` are gone, and `last`
 *  is the highest that exists. Returns 0, or when to ask a writer whose denial is not believed yet:
 *  at once after the first, so that the writer can correct it, and else when its time is over. */
struct apus_mono apus_dp_window_heartbeat(struct apus_dp_window *w, apus_seq first, apus_seq last,
					  struct apus_mono now);

/** The same where `last` denies nothing, and is at most APUS_DP_SEQ_MAX. */
void apus_dp_window_believe(struct apus_dp_window *w, apus_seq first, apus_seq last);

/** Everything from `from` on is wanted once more, though it was done with. Reliable; held samples are dropped. */
void apus_dp_window_go_back(struct apus_dp_window *w, apus_seq from);

/** True if a number up to `highest` is missing, once take() has no more. */
static inline bool apus_dp_window_has_missing(const struct apus_dp_window *w)
{
	return w->reliable && w->started && w->next <= w->highest;
}

/** A sample behind a missing one cannot be held. The reader requests it in its turn, because a standard
 *  writer's next HEARTBEAT may be seconds away (a_sample_that_is_not_held_is_requested). */
static inline void apus_dp_window_drop(struct apus_dp_window *w, apus_seq seq)
{
	if (apus_dp_window_has_missing(w))
		w->highest = apus_seq_max(w->highest, seq);
}

/**
 * Fills an ACKNACK (RTPS 2.5 §8.3.7.1): base = the first missing number (all below are acknowledged), the
 * missing ones up to `highest`, at most 256, trailing zeros trimmed. `*final_out` is false while something is
 * missing and before the first HEARTBEAT, so that the writer answers. Changes nothing.
 */
void apus_dp_window_acknack(const struct apus_dp_window *w, struct apus_wire_seqset *set_out,
			    bool *final_out);

#endif
