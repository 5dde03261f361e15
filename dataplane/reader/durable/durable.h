/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A reader's part in streams, and in TRANSIENT and PERSISTENT topics (docs/guides/durability.md).
 *
 *     latest.c    chooses between the values of stores and of live writers, for each instance
 *     live.h      decides on a whole run of a live writer, in the usual cases
 *     resume.h    merges both by origin and number, for streams and for a reader that resumes
 *     catchup.c   holds live writers back until the stores have sent the earlier samples
 *     backlog.c   then takes the backlogs of those writers in the order of their writing
 *     doubts.c    reports that samples may be out of order or outdated
 *     horizon.c   lets the store with the longest history send first
 *     notes.c     takes what a store says of lost ranges, of the order of origins, and of its doubts
 *     deferred.c  holds back the acknowledgements of a store's own readers
 *
 * Only the matches with such writers come here. All calls but init and fini need the worker lock.
 */
#ifndef APUS_DATAPLANE_READER_DURABLE_H
#define APUS_DATAPLANE_READER_DURABLE_H

#include <apus/stream.h>

#include "dataplane/reader/reader.h"

/** The enum apus_feed_tag of a change, or 0. */
static inline uint32_t apus_dp_tag_of(const struct apus_dp_arrival *a)
{
	return a->marks && apus_wire_is_original(a->marks->related_seq)
		       ? apus_wire_original_tag(a->marks->related_seq)
		       : 0;
}

/** The same; 0 unless a feed has sent the change. */
static inline uint32_t apus_dp_feed_tag(const struct apus_dp_reader_state *s,
					const struct apus_dp_arrival *a)
{
	return s->durable.is_feed ? apus_dp_tag_of(a) : 0;
}

/** Two writers' samples that are closer than this have no order, since healthy stores may hear either first. */
#define APUS_DP_RACE_NS (100 * APUS_NS_PER_MS)

static inline bool apus_dp_is_clearly_before(struct apus_wall time, struct apus_wall other)
{
	return time.ns < other.ns && time.ns != APUS_WALL_NONE.ns &&
	       (uint64_t)other.ns - (uint64_t)time.ns > APUS_DP_RACE_NS;
}

/* ---- durable.c ---- */

/** Sets up or refreshes a match. */
void apus_dp_durable_match(struct apus_dp_reader_state *s, const struct apus_dp_writer_match *m,
			   struct apus_mono now);
/** Follows the last such call of a snapshot. */
void apus_dp_durable_adopt(struct apus_dp_reader *r, struct apus_mono now);
/** Takes a feed's notes, and the changes that are not next in their origin. Returns
 *  APUS_DP_STORED if the change goes on. */
enum apus_dp_admit_result apus_dp_durable_screen(struct apus_dp_reader_state *s,
						 const struct apus_dp_arrival *a,
						 struct apus_mono now);
/** Stands in for apus_dp_admit(). */
enum apus_dp_admit_result apus_dp_durable_admit(struct apus_dp_reader_state *s,
						struct apus_dp_arrival *a, struct apus_mono now,
						struct apus_dp_admission *out);
/** An exclusive last-value reader forgets the values of other matches that a change replaces. */
void apus_dp_durable_forget_replaced(struct apus_dp_reader_state *s,
				     const struct apus_dp_arrival *a, struct apus_dp_instance *i);
/** A sink has taken a change that passed the screen. */
void apus_dp_durable_sunk(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			  struct apus_mono now);

/** True for the match with that writer, or with a writer of that stream. */
static inline bool apus_dp_writes_origin(const struct apus_dp_reader_state *s,
					 const struct apus_guid *origin)
{
	return s->match_id &&
	       (apus_guid_equal(&s->guid, origin) ||
		(s->durable.is_stream && apus_guid_equal(&s->durable.source.offered.guid, origin)));
}

/** The first such match, or NULL. */
static inline struct apus_dp_reader_state *apus_dp_durable_match_of(const struct apus_dp_reader *r,
								    const struct apus_guid *origin)
{
	APUS_DP_EACH_WRITER (s, r)
		if (apus_dp_writes_origin(s, origin))
			return s;
	return NULL;
}

/** True for a working feed of another store. */
static inline bool apus_dp_is_other_feed(const struct apus_dp_reader_state *other,
					 const struct apus_dp_reader_state *feed)
{
	return other->match_id && other->durable.is_feed && !other->durable.has_broken &&
	       memcmp(&other->guid, &feed->guid, sizeof(struct apus_prefix)) != 0;
}

/** False once a writer's liveliness lease has ended. */
static inline bool apus_dp_match_is_alive(const struct apus_dp_reader_state *s)
{
	return s->reader->config.sink || s->reader->inbox.peers.peers[s->slot].lease.alive;
}

/** True if the reader expects every sample, and not only the latest values. */
static inline bool apus_dp_wants_all(const struct apus_dp_reader *r)
{
	return r->config.reliable && (r->config.sink || r->inbox.options.history.keep_all);
}

/** True if admission has not let a change become the state of its instance. */
static inline bool apus_dp_is_overruled(enum apus_dp_admit_result result)
{
	return result == APUS_DP_REFUSED || result == APUS_DP_MALFORMED ||
	       result == APUS_DP_REJECTED_OWNERSHIP || result == APUS_DP_REJECTED_ORDER;
}

/** Counts a change that the reader has had, or that a later one replaces. Returns its result. */
static inline enum apus_dp_admit_result apus_dp_durable_drop(struct apus_dp_reader *r)
{
	apus_counter_add(&r->counters.duplicates, 1);
	return APUS_DP_IGNORED;
}

/* ---- latest.c ---- */

/** Allocates the table for declared instances, if the reader needs one. Returns 0 or APUS_ENOMEM. */
int apus_dp_latest_init(struct apus_dp_reader *r);
void apus_dp_latest_fini(struct apus_dp_reader *r);
void apus_dp_latest_note_heard(struct apus_dp_reader_state *feed, uint32_t idx,
			       struct apus_sample_identity heard);
/** Takes APUS_FEED_REPLACES for the numbers from `first` to `last`. */
void apus_dp_latest_note_range(const struct apus_dp_reader_state *feed, apus_seq first,
			       struct apus_sample_identity last);
/** What is known of an instance. The pointer is valid until the next call. NULL without memory. */
struct apus_dp_latest *apus_dp_latest_find(struct apus_dp_reader *r, const uint8_t *key,
					   size_t key_bytes);
/** True if a value or dispose is to be admitted. `instance` may be NULL. */
bool apus_dp_latest_wants(const struct apus_dp_latest *l, const struct apus_dp_reader_state *s,
			  const struct apus_dp_arrival *a, const struct apus_dp_instance *instance);
/** True if a merged change is older than the value or the end that another origin has given its instance.
 *  A KEEP_ALL reader wants it all the same, unless the instance has ended. `successor` may be NULL. */
bool apus_dp_latest_is_stale(const struct apus_dp_latest *l, const struct apus_dp_reader_state *s,
			     const struct apus_dp_arrival *a, const struct apus_guid *successor);
bool apus_dp_latest_has_ended(const struct apus_dp_latest *l);
/** True for the tag of a stored KEEP_LAST value, or of a change that a store sends to restore the order. */
static inline bool apus_dp_is_value_tag(uint32_t tag)
{
	return (tag & (APUS_FEED_VALUE | APUS_FEED_FLAG_EVENT)) == APUS_FEED_VALUE;
}

/** True if the instance has its state from a KEEP_LAST writer. */
bool apus_dp_latest_has_value(const struct apus_dp_latest *l);
/** True if the source time of its state is clearly later than that of a change. */
bool apus_dp_latest_is_clearly_later(const struct apus_dp_latest *l,
				     const struct apus_dp_arrival *a);
/** True if the instance has had no change. */
bool apus_dp_latest_is_new(const struct apus_dp_latest *l);
/** True if the instance has had this change or a later one. */
bool apus_dp_latest_supersedes(const struct apus_dp_latest *l, const struct apus_dp_reader_state *s,
			       const struct apus_dp_arrival *a);
/** True if another source has given the instance a later value of another origin. */
bool apus_dp_latest_is_ahead(const struct apus_dp_latest *l, const struct apus_dp_reader_state *s,
			     const struct apus_dp_arrival *a);
/** True if another origin has given it a clearly later value, and no store has put that in front of this change. */
bool apus_dp_latest_has_overtaken(const struct apus_dp_latest *l,
				  const struct apus_dp_reader_state *s,
				  const struct apus_dp_arrival *a);
/** Records that change. is_current: it is now the instance's value.
 *  Returns true if the instance has another latest writer now. */
bool apus_dp_latest_note(struct apus_dp_latest *l, const struct apus_dp_reader_state *s,
			 const struct apus_dp_arrival *a, bool is_current);

/* ---- catchup.c ---- */

void apus_dp_catchup_match(struct apus_dp_reader_state *s);
/** As apus_dp_durable_screen(), for any change. */
enum apus_dp_admit_result apus_dp_catchup_screen(struct apus_dp_reader_state *s,
						 const struct apus_dp_arrival *a,
						 struct apus_mono now);

struct apus_dp_stores_seen {
	bool knows_store;  /**< one runs */
	bool awaits_store; /**< one has yet to answer */
	bool has_store;    /**< one keeps the topic, and has served the reader */
};

/** Call it repeatedly while `is_holding`. */
void apus_dp_catchup_review(struct apus_dp_reader *r, struct apus_dp_stores_seen stores,
			    struct apus_mono now);
/** Reports once what a live writer had left to its stores, unless the reader is yet to wait for those. */
void apus_dp_catchup_check_history(struct apus_dp_reader_state *s);
/** The reader has new matches or a new filter. */
void apus_dp_catchup_adopt(struct apus_dp_reader *r, struct apus_mono now);
/** A match has ended, and its losses are counted. */
void apus_dp_catchup_unmatch(struct apus_dp_reader_state *s);
/** A route has lost samples. Returns how many of them the reader is to count. */
uint64_t apus_dp_catchup_lose(struct apus_dp_reader_state *s, uint64_t count);
/** Follows the admission of a change. */
void apus_dp_catchup_admitted(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			      enum apus_dp_admit_result result, struct apus_mono now);
/** True for a KEEP_ALL writer's change that a KEEP_ALL reader has had from any source. */
bool apus_dp_catchup_has(const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a);
/** The last number of an origin that the leading store had removed, or 0. */
apus_seq apus_dp_catchup_horizon(const struct apus_dp_reader *r, const struct apus_guid *origin);
/** False if the reader has had a live writer's change, or has counted it as lost. */
bool apus_dp_catchup_is_new(const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a);
/** The same for any source. False too if a store leaves the change to its writer. */
bool apus_dp_catchup_is_first_copy(const struct apus_dp_reader_state *s,
				   const struct apus_dp_arrival *a);
/** True for a change up to the horizon. */
bool apus_dp_catchup_is_removed(const struct apus_dp_reader_state *s,
				const struct apus_dp_arrival *a);
/** True if the reader is to drop such a change of a store without a report. */
bool apus_dp_catchup_passes_over(const struct apus_dp_reader_state *s,
				 const struct apus_dp_arrival *a);
/** True for a logged change that a KEEP_ALL reader has not had, unless the store leaves it to its writer. */
bool apus_dp_catchup_lacks(const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a);
/** Counts a change that latest.c drops as lost, unless the reader has had it or will get it.
 *  is_final: the copy of its live writer is to be dropped too. */
void apus_dp_catchup_dropped(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			     bool is_final);

/** Takes a feed's note on a range of a writer without a stream. */
void apus_dp_catchup_take_range(struct apus_dp_reader *r, const struct apus_dp_arrival *note,
				uint32_t tag, apus_seq first, apus_seq last);
/** A change has made its origin the latest writer of an instance. The order of these events tells a store
 *  whether an old value may have come after the one that replaces it. */
void apus_dp_catchup_took_over(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a);

/* ---- backlog.c ---- */

/** Notes the first change of a writer that catchup.c holds back. */
void apus_dp_backlog_hold(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a);
/** The hold has ended. */
void apus_dp_backlog_release(struct apus_dp_reader *r, struct apus_mono now);
/** True while a change of a writer that was held is to wait for the earlier changes of another. */
bool apus_dp_backlog_waits(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			   struct apus_mono now);

/* ---- horizon.c ---- */

static inline bool apus_dp_horizon_is_before(const struct apus_dp_horizon *a,
					     const struct apus_dp_horizon *b)
{
	return a->time_ns != b->time_ns ? a->time_ns < b->time_ns : a->seq < b->seq;
}

/** As apus_dp_durable_screen(), for APUS_FEED_HORIZON. */
enum apus_dp_admit_result apus_dp_horizon_take(struct apus_dp_reader_state *feed,
					       const struct apus_dp_arrival *a,
					       struct apus_mono now);

/* ---- notes.c ---- */

/** As apus_dp_durable_screen(), for APUS_FEED_OPERAND and the notes that follow it. */
enum apus_dp_admit_result apus_dp_notes_take(struct apus_dp_reader_state *feed,
					     const struct apus_dp_arrival *a, struct apus_mono now);
/** True for a stored change whose origin precedes one of which the reader has had samples. */
bool apus_dp_notes_is_late(const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			   struct apus_guid *successor_out);
/** True unless the two origins may have run side by side: the first still runs, or `time` of its change is recent. */
bool apus_dp_notes_is_handover(const struct apus_dp_reader *r, const struct apus_guid *origin,
			       struct apus_wall time, const struct apus_guid *successor);
/** Counts and logs the delivery of a late change. */
void apus_dp_notes_report_late(struct apus_dp_reader *r, const struct apus_guid *origin);

/* ---- doubts.c ---- */

/** Counts and logs the causes of an APUS_FEED_DOUBTS. */
void apus_dp_doubts_take(struct apus_dp_reader *r, uint32_t causes, struct apus_mono now);
/** Counts and logs that a store has removed a change from the reader's own time. */
void apus_dp_doubts_report_unsent(struct apus_dp_reader *r, struct apus_mono now);

/* ---- deferred.c ---- */

/** The sink has got a change, which is not to be acknowledged yet. */
void apus_dp_deferred_note(struct apus_dp_reader_state *s, apus_seq seq);
/** See apus_raw_sample_arrival(). Call it once for each change that is offered to the sink. */
enum apus_arrival apus_dp_deferred_arrival(struct apus_dp_reader_state *s,
					   const struct apus_dp_arrival *a, struct apus_mono now);
/** Acknowledges the cells of a ring in front of those changes. */
void apus_dp_deferred_give(struct apus_dp_reader_state *s);
/** See apus_raw_reader_mark() and apus_raw_reader_acknowledge(). */
void apus_dp_deferred_mark(struct apus_dp_reader *r);
void apus_dp_deferred_acknowledge(struct apus_dp_reader *r, struct apus_mono now);

#endif
