/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A take has two paths.
 *
 *   direct.h   The history is empty, and a shared-memory log has only routine samples (run.h). Storing and taking
 *              them would leave the history as it was, so they go straight to the caller.
 *   access.c   Every other change is received into the history, and the take removes it from there.
 *
 * logs.c chooses the path for each log. Both paths give the same samples, infos, statuses and
 * counters, which tests/api/take/test_paths.c checks.
 */
#ifndef APUS_DATAPLANE_READER_TAKE_H
#define APUS_DATAPLANE_READER_TAKE_H

#include "dataplane/reader/internal.h"
#include "dataplane/reader/shm/parked.h"
#include "wire/cdr/fixed.h"

/** A take of values ends after so many bytes of payloads, which bounds the time under the worker lock. */
#define APUS_DP_VALUES_BYTES (UINT32_C(1) << 20)
/** A fixed layout of up to this size is copied in line, and does not count for that. */
#define APUS_DP_VALUES_FIXED_MAX 1024

/** The results of one take or read. */
struct apus_dp_take {
	uint32_t count, max;
	struct apus_sample *loans; /* NULL: the samples become values */
	bool has_failed;           /* the next sample has found no loan, or cannot be decoded */

	/* The rest is for values. */
	uint8_t *values;
	struct apus_sample_info *infos; /* may be NULL */
	const struct apus_type *type;
	struct apus_wire_fixed fixed; /* in XCDR1, which writers of such types use by default */
	uint32_t largest_bytes;       /* the take fails at a larger payload */
	uint32_t arena_bytes;
	uint8_t *arena;         /* its unused part */
	uint64_t payload_bytes; /* of the samples that have been decoded rather than copied */
	/** Gives the take a larger arena, and keeps the former one valid. Returns false if it cannot. */
	bool (*extend)(struct apus_dp_take *take, uint32_t payload_bytes);
};

/* ---- logs.c --------------------------------------------------------------------------------- */

/** Receives what the reader's logs have now: into `take` where that is possible, and otherwise into the history.
 *  Returns the time, or 0 if the logs were empty. */
struct apus_mono apus_dp_reader_fetch_into(struct apus_dp_reader *r, struct apus_dp_take *take);
/** The same without a take. */
void apus_dp_reader_fetch(struct apus_dp_reader *r);

/** The lines of a record travel side by side, and so does the answer whether another follows. */
static APUS_ALWAYS_INLINE void apus_dp_log_prefetch_next(const struct apus_dp_shm_in *end)
{
	__builtin_prefetch(apus_shm_log_cell(&end->log, 0) + APUS_SHM_CELL_ALIGN);
	__builtin_prefetch(apus_shm_log_cell(&end->log, 1));
}

/** True if a log has a record that the reader could receive. Reads one word of each. */
static APUS_ALWAYS_INLINE bool apus_dp_reader_has_records(const struct apus_dp_reader *r)
{
	const struct apus_dp_shm_in *end = r->logs.next;

	for (uint32_t left = r->logs.count; left > 0; left--, end = end->next_of_reader) {
		apus_dp_log_prefetch_next(end);
		if (apus_shm_log_exceeds(&end->log, 0) && !end->is_stalled)
			return true;
	}
	return APUS_UNLIKELY(r->logs.parked_count) && apus_dp_shm_has_bits(r->worker);
}

/** Precedes a call that shows the reader's state: receives what a poll has left to the takes (shm/ready.c). */
static inline void apus_dp_reader_fetch_left(struct apus_dp_reader *r)
{
	if (r->logs.is_announced ||
	    (r->logs.tried_at.ns && r->inbox.history.first == APUS_DP_NONE &&
	     !(r->watched.mask & APUS_STATUS_DATA_AVAILABLE)))
		apus_dp_reader_fetch(r);
}

/** True if the next record of a log is sure to become a sample. A condition is then true, although the record still
 *  waits for the direct path. */
bool apus_dp_reader_has_sample_in_log(const struct apus_dp_reader *r);

/* ---- access.c ------------------------------------------------------------------------------- */

/** Fills the rest of a take without conditions from the history. A sample at which the take fails stays there. */
void apus_dp_take_stored(struct apus_dp_reader *r, struct apus_dp_take *take, struct apus_mono now);

/** True if that call would add nothing and change nothing. With leases or late samples that depends on the time, so
 *  the clock is read then, unless `*now` is set. */
static APUS_ALWAYS_INLINE bool apus_dp_reader_is_idle(const struct apus_dp_reader *r,
						      struct apus_mono *now)
{
	const struct apus_dp_history *h = &r->inbox.history;

	if (h->first != APUS_DP_NONE ||
	    r->events.is_raised | r->room.any_refused | h->purges | h->instances.event_count)
		return false;
	if (APUS_LIKELY(!(r->inbox.late.waiting_count | r->inbox.peers.leased)))
		return true;
	if (!now->ns)
		*now = apus_quick_mono(&r->worker->clock);
	return !apus_dp_inbox_is_behind(&r->inbox, *now);
}

/* ---- the end of both paths ------------------------------------------------------------------ */

/** values.c: the general case of a value. Returns false if it fails, or if the take has had enough for one call. */
bool apus_dp_take_decode(struct apus_dp_take *take, uint32_t idx, const uint8_t *payload,
			 uint32_t bytes, bool key_only);

/** The info of a result, or NULL if the caller wants none. is_loan is a constant in each caller. */
static APUS_ALWAYS_INLINE struct apus_sample_info *
apus_dp_take_info(const struct apus_dp_take *take, uint32_t idx, bool is_loan)
{
	if (is_loan)
		return &take->loans[idx].info;
	return take->infos ? &take->infos[idx] : NULL;
}

/** Makes a payload the value `idx` if it has the type's fixed layout, where any bytes are a value. */
static APUS_ALWAYS_INLINE bool apus_dp_take_copy(const struct apus_dp_take *take, uint32_t idx,
						 const uint8_t *payload, uint32_t bytes)
{
	if (bytes < APUS_WIRE_ENCAP_BYTES || !apus_wire_fixed_is(&take->fixed, payload, bytes))
		return false;
	bytes -= APUS_WIRE_ENCAP_BYTES;
	apus_wire_copy_body(take->values + (size_t)idx * bytes, payload + APUS_WIRE_ENCAP_BYTES,
			    bytes);
	return true;
}

/** Makes the payload in a slot the result `idx`, apart from its info, and takes one hold of the slot over. The caller
 *  has reserved a loan. Returns false, and leaves the slot alone, if the payload does not become a value. */
static APUS_ALWAYS_INLINE bool apus_dp_take_emit(struct apus_dp_reader *r,
						 struct apus_dp_take *take, uint32_t idx,
						 bool is_loan, struct apus_dp_slot *slot,
						 bool key_only, uint32_t instance_idx)
{
	if (is_loan) {
		apus_dp_loan_open(r, slot, instance_idx, &take->loans[idx]);
		return true;
	}
	if ((key_only || !apus_dp_take_copy(take, idx, slot->payload, slot->bytes)) &&
	    !apus_dp_take_decode(take, idx, slot->payload, slot->bytes, key_only))
		return false;
	apus_dp_slot_release(r, slot);
	return true;
}

/** What a call that lends samples returns. */
static inline int apus_dp_take_result(const struct apus_dp_take *take)
{
	return take->count || !take->has_failed ? (int)take->count : APUS_ELIMIT;
}

#endif
