/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The reader's half of the express lane (docs/architecture.md): a sample that comes while the
 * application is taking is admitted and lent in one step, and never enters the history.
 *
 * The lane is open while the reader has one writer, which can be looked for without a system call,
 * and admission would ask nothing of its samples (apus_dp_admit_may_pass()). That is found out
 * once. What could change the answer closes the lane: a sample or notice through
 * apus_dp_reader_admit(), a snapshot, new QoS. Whatever is not the very sample expected takes the
 * ordinary way.
 *
 * Without a key, the slot that was lent first stays as the *tray*: it goes out and comes back by a
 * flag, so that returning it needs no turn. It counts as a loan until an ordinary access clears it.
 *
 * Invariant: no application can tell the two ways apart, by sample, information, status or counter,
 * but for the counter `express` and for how many samples one call finds. All under the turn.
 */
#ifndef APUS_DATAPLANE_READER_EXPRESS_H
#define APUS_DATAPLANE_READER_EXPRESS_H

#include "dataplane/reader/internal.h"
#include "dataplane/core/shm_match.h"

/** In apus_sample.reserved: the other bits refer to a payload, not to an entry of the history. */
#define APUS_DP_EXPRESS_LOAN UINT32_C(0x40000000)
/** Such a one that refers to the tray. */
#define APUS_DP_EXPRESS_TRAY UINT32_C(0x7fffffff)
/** In slot_payload_bytes: the slot is lent that way, and the other bits are its instance. */
#define APUS_DP_EXPRESS_SLOT UINT32_C(0x80000000)
/** In place of a number of samples: an ordinary take has to tell. */
#define APUS_DP_EXPRESS_CLOSED (-1)

/** A take without conditions of 1 … max samples. Returns their number, 0 if there are none, or
 *  APUS_DP_EXPRESS_CLOSED. */
int apus_dp_reader_express(struct apus_dp_reader *reader, struct apus_sample *samples_out,
			   uint32_t max);

static inline bool apus_dp_reader_is_keyed(const struct apus_dp_reader *r)
{
	return r->inbox.options.history.instances.key_bytes_max != 0;
}

/** True if samples are as well off in this match's ring as in the history: none that waits
 *  displaces or overtakes another, or changes the state that another is shown in. */
static inline bool apus_dp_reader_may_queue(const struct apus_dp_reader_state *s)
{
	return s->reliable && s->reader->inbox.history.options.keep_all &&
	       !apus_dp_reader_is_keyed(s->reader) && apus_dp_shm_in_pushes_back(s->shm);
}

/** apus_dp_reader_return() of the tray. Any thread, without the turn. */
static inline int apus_dp_reader_return_tray(struct apus_dp_reader *r, struct apus_sample *sample)
{
	/* Relaxed: while it is out, nobody but its borrower changes that. */
	if (!sample->payload ||
	    !atomic_load_explicit(&r->express.tray_is_out, memory_order_relaxed))
		return APUS_EINVAL;
	sample->payload = NULL;
	sample->info.seq = 0;
	/* Release: pairs with the acquire below: the payload has been read. */
	atomic_store_explicit(&r->express.tray_is_out, false, memory_order_release);
	return 0;
}

static inline bool apus_dp_reader_tray_is_back(const struct apus_dp_reader *r)
{
	/* Acquire: pairs with the release above. */
	return r->express.tray &&
	       !atomic_load_explicit(&r->express.tray_is_out, memory_order_acquire);
}

/** Ends the loan of a tray that is back. */
static inline void apus_dp_reader_clear_tray(struct apus_dp_reader *r)
{
	if (!apus_dp_reader_tray_is_back(r))
		return;
	apus_shm_pool_release(&r->pool, apus_dp_reader_slot_of(r, r->express.tray));
	r->express.tray = NULL;
	apus_dp_history_unpin(&r->inbox.history, r->inbox.history.instances.items);
}

/** apus_dp_reader_return() for a sample that has APUS_DP_EXPRESS_LOAN. */
static APUS_ALWAYS_INLINE int apus_dp_reader_express_return(struct apus_dp_reader *r,
							    struct apus_sample *sample)
{
	uint32_t ref = sample->reserved & ~APUS_DP_EXPRESS_LOAN, instance_idx;

	if (sample->reserved == APUS_DP_EXPRESS_TRAY)
		return apus_dp_reader_return_tray(r, sample);
	if (!sample->payload)
		return APUS_EINVAL;
	if (APUS_LIKELY(ref < r->pool.slot_count &&
			r->slot_payload_bytes[ref] & APUS_DP_EXPRESS_SLOT)) {
		instance_idx = r->slot_payload_bytes[ref] & ~APUS_DP_EXPRESS_SLOT;
		r->slot_payload_bytes[ref] = 0;
		apus_shm_pool_release(&r->pool, ref);
	} else if ((instance_idx = apus_dp_lent_pass_back(r, ref)) == APUS_DP_NONE) {
		return APUS_EINVAL;
	}
	sample->payload = NULL;
	sample->info.seq = 0;
	apus_dp_history_unpin(&r->inbox.history, &r->inbox.history.instances.items[instance_idx]);
	return 0;
}

#endif
