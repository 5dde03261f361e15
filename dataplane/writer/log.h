/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The writer's end of matches through shared memory (core/shm_match.h).
 *
 * A writer has one log for each 64 such readers. A new sample is one record for all the readers that
 * want it. A reliable reader without room is left out of the masks, and falls behind (direct.c). It then
 * gets the history in records that are for it alone, as a late joiner does.
 *
 * The control plane creates and owns the logs and the ends. When a match has ended, it keeps the end until
 * the reader has let go of the memory or is dead. All calls but init and fini need the worker lock.
 */
#ifndef APUS_DATAPLANE_WRITER_LOG_H
#define APUS_DATAPLANE_WRITER_LOG_H

#include "dataplane/core/shm_match.h"
#include "dataplane/filter/index.h"
#include "dataplane/writer/internal.h"
#include "wire/cdr/fixed.h"

struct apus_dp_log {
	struct apus_dp_log *next; /* of the writer's logs that have matches */
	/* Masks of readers. */
	uint64_t open;     /* they get every sample */
	uint64_t selected; /* these, and those whose filters the present sample has passed */
	uint64_t behind;
	uint32_t body_limit; /* a sample lies in its cell if its body has fewer bytes */
	struct apus_shm_log records;
	uint64_t matched;
	uint64_t unsignalled; /* they have records, and may not know */
	uint64_t left_out;    /* they are behind, and want a sample of the present transmission */
	uint64_t by_filter[APUS_DP_INDEX_SET_MAX];
	apus_seq joined_after;         /* no reader starts behind a later number */
	struct apus_dp_worker *worker; /* NULL until it has had a reader */
	struct apus_shm_tickets tickets;
	struct apus_shm_reserve ticket_memory;
};

struct apus_dp_shm_out {
	struct apus_shm_member member;
	struct apus_dp_log *log;
	struct apus_dp_shm_page *page;
	struct apus_dp_writer_state *state; /* while the log has it as `matched` */
	/* The control plane sets these three when the reader accepts. */
	struct apus_shm_ready *ready;
	uint32_t ready_bit;
	int bell_fd;
	uint64_t filter, assertions, lost, owed; /* as in the page */
	uint64_t lost_shown; /* `lost` when a record last made the reader count */
	apus_seq owed_to;    /* the last number that `owed` includes */
	uint64_t refused_at; /* member.taken + 1 when it last had no room */
	bool has_spill_pages;
	bool is_unaccepted;  /* the reader has yet to map the log, and may refuse it */
	bool has_hole;       /* before its next record */
	_Atomic bool failed; /* its cursor is impossible; for the control plane */
	/* writer/stall.c */
	bool awaits_doorbell; /* it has set `wake_at` */
	/* worker/ending.c: the reader's acknowledgement, and when a wait first saw it; 0: never. */
	apus_seq awaited_ack;
	struct apus_mono awaited_since;
	/* The control plane's: when it sent the offer, or 0; and when the peer's offers last moved on. */
	_Atomic int64_t offered_ns;
	const _Atomic int64_t *offers_moved_ns;
};

/** Prepares a log in zeroed shared memory. Returns 0, APUS_EINVAL (terms) or APUS_ENOMEM. */
int apus_dp_log_init(struct apus_dp_log *log, const struct apus_dp_shm_terms *terms, void *memory,
		     struct apus_dp_cache *cache);
/** All its ends are dropped. A zeroed log is allowed. */
void apus_dp_log_fini(struct apus_dp_log *log);
/** Prepares an end in the zeroed memory of a match. Returns 0 or APUS_EINVAL (terms). */
int apus_dp_shm_out_init(struct apus_dp_shm_out *end, struct apus_dp_log *log,
			 const struct apus_dp_shm_terms *terms, void *memory);
/** The reader has let go, or is dead: its slots and its bit are free. */
void apus_dp_shm_out_drop(struct apus_dp_shm_out *end);
/** Makes the reader's worker read the log and the page. */
void apus_dp_shm_out_wake(const struct apus_dp_shm_out *end);
/** Counts samples that the reader will not get, where the reader sees them. */
void apus_dp_shm_out_lose(struct apus_dp_shm_out *end, uint64_t count);

/** Tells a reader how far its match has come, which its records do not show if it has a filter or is behind. */
void apus_dp_writer_mark_covered(const struct apus_dp_writer *w,
				 const struct apus_dp_writer_state *s);

/** Part of apus_dp_writer_derive(): lists the logs, and works out their masks. */
void apus_dp_writer_derive_logs(struct apus_dp_writer *w);
/** Takes unused slots back, and frees the spill rings that have been empty since the last call. */
void apus_dp_writer_trim_logs(struct apus_dp_writer *w);
/** Appends the change `seq`. `slot` is APUS_SHM_NO_SLOT for the end of a set. Returns the readers that
 *  have no room for it. */
uint64_t apus_dp_log_put(struct apus_dp_writer *w, struct apus_dp_log *log, uint32_t slot,
			 apus_seq seq, uint64_t mask, uint32_t flags);
/** apus_dp_log_put() for one reader that is behind. Returns false if it has no room. The number of its
 *  cursor gives an empty record, which makes the reader count its losses. */
bool apus_dp_writer_push(struct apus_dp_writer *w, struct apus_dp_writer_state *s, uint32_t slot,
			 apus_seq seq);
/** True if such a reader has no room. It is then owed the samples from `seq` on. */
bool apus_dp_writer_is_stuck(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			     apus_seq seq);
/** Wakes the armed readers of a mask. */
void apus_dp_log_wake(const struct apus_dp_log *log, uint64_t mask);
/** Follows those calls: signals the readers, and counts what has gone wrong. */
void apus_dp_writer_flush_logs(struct apus_dp_writer *w);

/** direct.c: hands a new change to some readers of a log. Those without room fall behind. `slot` is
 *  APUS_SHM_NO_SLOT for the end of a set. */
void apus_dp_writer_offer_log(struct apus_dp_writer *w, struct apus_dp_log *log, uint32_t slot,
			      apus_seq seq, uint64_t mask);

/** True if a reliable reader may yet refuse its log. The network then repairs it from the history. */
static inline bool apus_dp_writer_may_be_refused(const struct apus_dp_writer *w)
{
	APUS_DP_EACH_MATCH (s, w)
		if (s->host.shm && s->host.shm->is_unaccepted && apus_dp_is_reliable(s))
			return true;
	return false;
}

/** The end of the lowest bit of a mask. */
static inline struct apus_dp_shm_out *apus_dp_log_end(const struct apus_dp_log *log, uint64_t mask)
{
	return APUS_CONTAINER_OF(apus_shm_log_member(&log->records, mask), struct apus_dp_shm_out,
				 member);
}

/* Without -mpopcnt the built-in is a call. */
static inline uint32_t apus_dp_count_readers(uint64_t mask)
{
	if (!(mask & (mask - 1)))
		return mask != 0;
	mask -= mask >> 1 & UINT64_MAX / 3;
	mask = (mask & UINT64_MAX / 5) + (mask >> 2 & UINT64_MAX / 5);
	return (uint32_t)(((mask + (mask >> 4)) & UINT64_MAX / 17) * (UINT64_MAX / 255) >> 56);
}

/** Returns the readers of the present sample, and prepares the selection for the next one. */
static inline uint64_t apus_dp_log_take_selection(struct apus_dp_log *log)
{
	const uint64_t mask = log->selected;

	log->selected = log->open;
	return mask;
}

static inline bool apus_dp_log_fits(const struct apus_dp_log *log, const struct apus_dp_entry *e)
{
	return e->payload_bytes - APUS_WIRE_ENCAP_BYTES < log->body_limit && !e->marked;
}

static inline uint32_t apus_dp_log_filter_flag(const struct apus_dp_entry *e)
{
	return e->evaluated && !e->unsure ? APUS_DP_SHM_PASSED : 0;
}

/** Publishes the free cell, which has `bytes` behind its head. */
static APUS_ALWAYS_INLINE void apus_dp_log_append(struct apus_dp_log *log, apus_shm_word *cell,
						  uint64_t mask, struct apus_shm_desc desc,
						  uint32_t bytes)
{
	const size_t words = log->records.shape.cell_words;
	const uint32_t two_lines = 2 * APUS_LINE_BYTES;
	/* Only an address to prefetch, so it need not wrap with the log. */
	const uint8_t *soon = (const void *)(cell + 8 * words);

	apus_shm_log_append(&log->records, cell, mask, desc);
	/* Readers had these lines last, and between two dies a line takes as long as several writes. */
	apus_prefetch_owned(soon, 1);
	apus_prefetch_owned(soon + APUS_LINE_BYTES, 1);
	if (APUS_UNLIKELY(bytes > two_lines - APUS_SHM_HEAD_WORDS * 8))
		apus_prefetch_owned(soon + two_lines, bytes + APUS_SHM_HEAD_WORDS * 8 - two_lines);
}

/** A reader polls the free cell, so a write asks for its lines as early as it can. */
static APUS_ALWAYS_INLINE void apus_dp_log_prefetch(const struct apus_dp_log *log)
{
	apus_prefetch_owned(apus_shm_log_free_cell(&log->records), 2 * APUS_LINE_BYTES);
}

/** Appends a sample that fits into the free cell. */
static APUS_ALWAYS_INLINE void apus_dp_log_put_inline(struct apus_dp_log *log,
						      const struct apus_dp_entry *e, uint64_t mask,
						      uint32_t flags)
{
	apus_shm_word *cell = apus_shm_log_free_cell(&log->records);
	const uint32_t bytes = e->payload_bytes;

	apus_wire_join((void *)(cell + APUS_SHM_HEAD_WORDS), apus_wire_parts_of(e->payload, bytes));
	apus_dp_log_append(log, cell, mask, apus_dp_shm_describe(e->seq, flags, bytes, e->source),
			   bytes);
}

/** Hands a new sample to the selected readers of a log. is_data: the change is a whole sample. If `more`
 *  follow, apus_dp_writer_flush_logs() is due later. */
static APUS_ALWAYS_INLINE void apus_dp_log_hand_over(struct apus_dp_writer *w,
						     struct apus_dp_log *log, uint32_t slot,
						     const struct apus_dp_entry *e, bool is_data,
						     bool more)
{
	const uint64_t mask = apus_dp_log_take_selection(log);

	if (!mask)
		return;
	if (APUS_UNLIKELY(!is_data || !apus_dp_log_fits(log, e) || mask & log->behind ||
			  !apus_shm_log_has_room(&log->records, mask))) {
		apus_dp_writer_offer_log(w, log, slot, e->seq, mask);
		if (!more)
			apus_dp_writer_flush_logs(w);
		return;
	}
	apus_dp_log_put_inline(log, e, mask, apus_dp_log_filter_flag(e));
	apus_counter_add(&w->counters.express, apus_dp_count_readers(mask));
	if (more)
		log->unsignalled |= mask;
	else if (APUS_UNLIKELY(!apus_shm_log_is_polled(&log->records, mask)))
		apus_dp_log_wake(log, mask);
}

#endif
