/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Merges writers and stores by identity. An *origin* is a writer or a stream (<apus/stream.h>). The reader
 * keeps the last number that it has of each origin, and admits only what follows, from whichever source
 * brings that first. A reader that resumes (<apus/resume.h>) does so for all origins, others for streams.
 *
 *     resume.c   decides on each change
 *     holes.c    asks the stores, and decides how long a change waits behind a hole
 *     origins.c  has the table, and compares the copies of a stream's changes
 *     confirm.c  counts the stores that have a change, for a reader of confirmed samples
 *
 * A change waits in its sender's history: the reader refuses it, and has it offered again later.
 *
 * While a reader that resumes is behind, it acknowledges and drops the live changes, so that no writer waits.
 * Once a feed has caught up, the live stream is still one commit ahead. The reader then refuses live changes
 * for a moment, until the feed has closed that gap.
 *
 * No sender filters for a merging reader, so a missing number is a hole, unless it was a watch list's repeat.
 */
#ifndef APUS_DATAPLANE_READER_RESUME_H
#define APUS_DATAPLANE_READER_RESUME_H

#include <apus/resume.h>

#include "base/shared/ranges.h"
#include "dataplane/core/store_set.h"
#include "dataplane/reader/durable/durable.h"

/** A table has room for so many origins from the start if the reader resumes, or has KEEP_ALL and declared limits. */
#define APUS_DP_RESUME_WRITERS 4096
/** It grows up to so many. A further origin replaces those with the oldest samples, and `since_ns` moves behind those. */
#define APUS_DP_RESUME_WRITERS_MAX (1U << 20)

#define APUS_DP_ORIGIN_RANGES 4

/** Room for a struct apus_ranges that never allocates. */
struct apus_dp_few_ranges {
	struct apus_range at[APUS_DP_ORIGIN_RANGES];
	uint32_t count;
};

static inline apus_seq apus_dp_highest_of(const struct apus_dp_few_ranges *few)
{
	return few->count ? few->at[few->count - 1].last : 0;
}

/** A store has an origin's changes up to `seq`; see confirm.c. */
struct apus_dp_vote {
	apus_seq seq;
	uint64_t match_id; /* of its feed */
	uint32_t slot;
};

struct apus_dp_votes {
	struct apus_dp_vote at[APUS_STORES_MAX];
};

/** A voter may be so many changes of a stream ahead of the reader. */
#define APUS_DP_VOTED_MAX 4096

/** What the votes with one index have said of recent changes. */
struct apus_dp_voted {
	struct apus_dp_voted_change {
		struct apus_sample_identity id;
		uint32_t hash, store_id;
	} at[APUS_DP_VOTED_MAX];
};

/** An origin. A merged one is delivered in order, and its holes are reported, so one range ends at `last`. */
struct apus_dp_resume_writer {
	struct apus_guid guid;
	apus_seq last;     /* the reader has had all that it will get up to here */
	int64_t time_ns;   /* the latest source time among those; INT64_MIN: none */
	apus_seq wanted;   /* the highest that is known to exist */
	apus_seq reported; /* those above `last` and up to here have been counted as lost */
	apus_seq missing;  /* the end of a hole in a store, which retention does not explain */
	apus_seq skipped;  /* the highest that did not enter the history */
	apus_seq taken;    /* scratch of apus_dp_resume_visit_taken() */
	struct apus_ranges ahead; /* what the reader's position has beyond its first range */
	/* catchup.c keeps these in place of `last`: what no store need send, and what else is no new loss. */
	struct apus_dp_few_ranges had, excused;
	apus_seq removed;  /* the reader has begun behind this number; see horizon.c */
	uint64_t counted;  /* of its other numbers, so many are among the losses of a route */
	uint64_t doubtful; /* such losses up to `wanted`, which a store may yet make good */
	struct apus_range takeovers; /* its first and last; see apus_dp_catchup_took_over() */
	int64_t began, fed; /* the events of its first change, and of its last from a feed */
	bool has_warned_lost, has_warned_late;
	/* The changes up to that number precede this other origin; seq 0: none is known. */
	struct apus_sample_identity precedes;
	struct apus_mono hole_since; /* a change waits behind a hole; 0: none does */
	bool is_replaced;            /* it has KEEP_LAST, so a store may leave numbers out */
	/* Of the changes that a stream's live writers have offered: */
	apus_seq first, highest;
	uint32_t first_hash;
};

/** The highest number that catchup.c has noted of an origin, which may be NULL. */
static inline apus_seq apus_dp_top_of(const struct apus_dp_resume_writer *w)
{
	return w ? apus_seq_max(apus_dp_highest_of(&w->had), apus_dp_highest_of(&w->excused)) : 0;
}

/** The reader frees it. */
struct apus_dp_resume {
	struct apus_dp_reader *reader;
	uint32_t request;
	bool is_open;      /* the request */
	bool is_announced; /* the control plane's */
	bool is_caught_up, was_caught_up;
	bool starts_anywhere;   /* what retention has removed so far is no loss, */
	bool has_restarted;     /* or in a later run only what was written */
	int64_t first_start_ns; /* before this wall time */
	bool has_aged_out;
	bool has_ended; /* it has passed `end` */
	uint32_t
		stores; /* that must have a change before it is admitted; 0: live changes count too */
	struct apus_sample_identity
		end; /* the only origin that it reads, and the last number; seq 0: all */
	struct apus_sample_identity first_left; /* of the origin that has aged out */
	bool lacks_store; /* no store came for the last hole, so the next does not wait for one */
	bool is_deserted; /* a stream's writer has left, and no writer has offered a change since */
	bool has_blocked; /* some source may be blocked */
	bool has_warned;  /* of samples that came too late */
	bool has_warned_dissent;
	bool has_warned_full, has_warned_short; /* of the table, and of a position's buffer */
	struct apus_mono gap_since;             /* live changes are refused; 0: they are not */
	struct apus_mono sequel_since;          /* the same for screen_sequel() */
	struct apus_mono opened_at;  /* since when the stores have had time to bring a feed */
	struct apus_mono asked_at;   /* when the request got its number */
	struct apus_mono needed_at;  /* when the reader last needed a store */
	struct apus_mono changed_at; /* when a source last came or went */
	int64_t since_ns; /* each origin starts with its first change from this source time on */
	int64_t forgotten_ns; /* the latest source time of an origin that has made room */
	struct apus_sample_identity doubted;  /* the last gap of unknown size that was reported */
	struct apus_mono passed_at;           /* when passed values were last reported */
	struct apus_sample_identity conflict; /* a writer and a number to tell it of; seq 0: none */
	int64_t events; /* counts those that the origins note, to give their order */
	uint32_t count, capacity;
	uint32_t capacity_max; /* lower only where a forgotten origin costs no sample */
	uint32_t found;        /* the index that the last search gave */
	struct apus_dp_resume_writer *writers;
	struct apus_dp_votes *votes; /* for each of `writers`, if `stores` is above 1 */
	struct apus_dp_voted *voted; /* APUS_STORES_MAX of them, likewise */
	uint32_t *index;   /* a hash table of `writers` (base/buckets.h), of twice the capacity */
	uint64_t recent[]; /* origins.c */
};

/** True for an origin that a reader of one stream leaves out. */
static inline bool apus_dp_resume_excludes(const struct apus_dp_resume *p,
					   const struct apus_guid *origin)
{
	return p->end.seq && !apus_guid_equal(origin, &p->end.guid);
}

/** True if the room in the reader's history is to limit what this writer sends. */
static inline bool apus_dp_room_limits(const struct apus_dp_reader_state *s)
{
	return !s->reader->config.sink && (!s->reader->durable.resumes || s->durable.is_feed);
}

/* ---- origins.c ---- */

/** An empty table for so many origins, a power of two; or NULL. Only one that `compares` has `recent`. */
struct apus_dp_resume *apus_dp_resume_new(uint32_t capacity, bool compares);
void apus_dp_resume_free(struct apus_dp_resume *p);
struct apus_dp_resume_writer *apus_dp_resume_find(struct apus_dp_resume *p,
						  const struct apus_guid *guid);
/** May move the other origins. */
struct apus_dp_resume_writer *apus_dp_resume_find_or_add(struct apus_dp_resume *p,
							 const struct apus_guid *guid);
/** True if changes are due of any origin but `except`, which may be NULL. */
bool apus_dp_resume_lacks(const struct apus_dp_resume *p,
			  const struct apus_dp_resume_writer *except);
typedef void apus_dp_taken_fn(void *user, const struct apus_feed_range *taken);
/** The lowest source time, or nearly, that at most so many origins reach; INT64_MIN if there are no more. */
int64_t apus_dp_resume_time_of_latest(const struct apus_dp_resume *p, size_t count);
/** The earliest source time that the application has yet to take; INT64_MAX if there is none. */
int64_t apus_dp_resume_untaken_time(const struct apus_dp_resume *p);
/** Visits what the application has taken: the range from 1 of each origin that reaches a source time, and then
 *  the further ranges. */
void apus_dp_resume_visit_taken(struct apus_dp_resume *p, int64_t from_ns, apus_dp_taken_fn *visit,
				void *user);
/** The same for all copies of a change, whatever their route. */
uint32_t apus_dp_content_hash(const struct apus_dp_arrival *a);
/** Reports a stream's writer whose change differs from an earlier one with that number. */
void apus_dp_resume_compare(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a);

/* ---- holes.c ---- */

/** Opens a new request, which each store answers from what it has by then. */
void apus_dp_resume_ask(struct apus_dp_resume *p, struct apus_mono now);
/** Notes that a change exists, and opens a request unless one is open. */
void apus_dp_resume_want(struct apus_dp_resume *p, struct apus_dp_resume_writer *w, apus_seq seq,
			 struct apus_mono now);
/** A route has given up on changes. No later change may come to reveal the hole. */
void apus_dp_resume_miss(struct apus_dp_resume *p);
void apus_dp_resume_close(struct apus_dp_resume *p);
/** Has the refused changes offered again. */
void apus_dp_resume_retry_at(struct apus_dp_resume *p, struct apus_mono due);
/** That time has come: gives up what no store has, or ends a request that is no longer needed. */
void apus_dp_resume_review(struct apus_dp_resume *p, struct apus_mono now);
uint32_t apus_dp_resume_feeds(const struct apus_dp_resume *p, bool only_answered);
/** True if another source may yet fill the hole in front of what `s` has offered. */
bool apus_dp_resume_may_fill(const struct apus_dp_reader_state *s,
			     const struct apus_dp_resume_writer *w, struct apus_mono now);
/** Has the change that a source has offered wait. Returns true. */
bool apus_dp_resume_block(struct apus_dp_reader_state *s, struct apus_mono now);
/** True while that change is to wait. is_loss: the hole would count as one. */
bool apus_dp_resume_waits(struct apus_dp_reader_state *s, struct apus_dp_resume_writer *w,
			  bool is_loss, struct apus_mono now);
/** True while the first change of a live origin waits for what the stores have of its predecessors. */
bool apus_dp_resume_awaits_stores(struct apus_dp_reader_state *s, struct apus_mono now);
/** Counts the numbers above w->last and up to `seq` as lost. */
void apus_dp_resume_lose(struct apus_dp_resume *p, struct apus_dp_resume_writer *w, apus_seq seq,
			 uint32_t tag);
/** Counts and logs a loss within a range. `tag` is APUS_FEED_UNSUITED if that is the cause. */
void apus_dp_durable_report(struct apus_dp_reader *r, struct apus_dp_resume_writer *w,
			    struct apus_range range, int64_t count, uint32_t tag);
enum apus_resume_state apus_dp_resume_state(const struct apus_dp_resume *p);

/* ---- confirm.c ---- */

/** The number of an origin up to which a feed has left no hole. */
apus_seq apus_dp_confirm_reached(const struct apus_dp_reader_state *feed,
				 const struct apus_dp_resume_writer *w);
/** Takes a feed's next change. Returns APUS_DP_STORED if enough stores have it, and APUS_DP_REFUSED if the feed is to wait. */
enum apus_dp_admit_result apus_dp_confirm_screen(struct apus_dp_reader_state *feed,
						 struct apus_dp_resume_writer *w, apus_seq seq,
						 const struct apus_dp_arrival *a);
/** True if as many stores serve the reader as it needs. */
bool apus_dp_confirm_has_quorum(const struct apus_dp_resume *p, bool only_answered);
/** True if the hole in front of a feed's offer may yet be confirmed, however long that takes. */
bool apus_dp_confirm_holds(const struct apus_dp_reader_state *feed,
			   const struct apus_dp_resume_writer *w);

/* ---- resume.c ---- */

/** The reader's table, which the first call creates. NULL without memory. */
struct apus_dp_resume *apus_dp_resume_table(struct apus_dp_reader *r);
/** A source has matched, or is about to go. */
void apus_dp_resume_match(struct apus_dp_reader_state *s, struct apus_mono now);
void apus_dp_resume_unmatch(struct apus_dp_reader_state *s, struct apus_mono now);
/** As apus_dp_durable_screen(). */
enum apus_dp_admit_result apus_dp_resume_screen(struct apus_dp_reader_state *s,
						const struct apus_dp_arrival *a,
						struct apus_mono now);
/** The same for a note on a range that the feed leaves out, and that begins at `first`. */
enum apus_dp_admit_result apus_dp_resume_skip_range(struct apus_dp_reader_state *feed,
						    const struct apus_dp_arrival *a, apus_seq first,
						    struct apus_mono now);
/** Follows the admission of such a change, and may turn its refusal into a drop. */
void apus_dp_resume_admitted(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			     struct apus_mono now, struct apus_dp_admission *out);

/** Records the order in which origins deliver, for notes.c. `is_fed`: a feed has brought a new change. */
static inline void apus_dp_resume_note_turn(struct apus_dp_resume *p,
					    struct apus_dp_resume_writer *w, bool is_fed)
{
	w->began = w->began ? w->began : ++p->events;
	if (is_fed)
		w->fed = ++p->events;
}

#endif
