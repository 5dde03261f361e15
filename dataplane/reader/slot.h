/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Slots and loans. A slot is a buffer of the reader's pool with a count of its holders: a history
 * entry, a loan, a sample that waits. Its address is the history's slot_ref.
 *
 * The payload of a *borrowed* slot stays in the shared memory of its writer, which gets its buffer
 * back when the slot is released. When the match ends the reader copies the borrowed payloads, but
 * not one that is on loan. The writer's memory stays mapped until that loan returns.
 *
 * Every sample that the application holds has one loan. A loan's token changes with each use, so a
 * stale copy of a sample cannot end a later loan.
 */
#ifndef APUS_DATAPLANE_READER_SLOT_H
#define APUS_DATAPLANE_READER_SLOT_H

#include "dataplane/reader/reader.h"
#include "wire/rtps/burst.h"

#define APUS_DP_LOAN_OUT (APUS_DP_NONE - 1)

/* A smaller payload costs less to copy than its writer would pay to wait for the buffer. */
#define APUS_DP_BORROW_MIN_BYTES 512

/** Lies in apus_dp_buffer.user. */
struct apus_dp_slot {
	const uint8_t *payload;
	uint32_t bytes;
	uint32_t holders;
	uint32_t loans; /* holders that are loans */
	/* Valid if the payload does not lie in the slot's own buffer. */
	uint32_t ticket;               /* retains the writer's buffer */
	struct apus_dp_shm_in *source; /* NULL: the payload was copied into a second buffer */
	struct apus_dp_slot *next, **link;
};
static_assert(sizeof(struct apus_dp_slot) <= offsetof(struct apus_dp_buffer, line), "fits");

static inline struct apus_dp_slot *apus_dp_slot_of(uintptr_t slot_ref)
{
	return (struct apus_dp_slot *)slot_ref;
}

/** The slot's own buffer. */
static inline uint8_t *apus_dp_slot_room(struct apus_dp_slot *slot)
{
	return (uint8_t *)slot + APUS_DP_SLOT_PAYLOAD;
}

static APUS_ALWAYS_INLINE struct apus_dp_slot *apus_dp_slot_init(uint8_t *room, uint32_t bytes)
{
	struct apus_dp_slot *slot = (void *)apus_dp_buffer_of(room);

	slot->payload = room;
	slot->bytes = bytes;
	slot->holders = 1;
	slot->loans = 0;
	return slot;
}

/** A slot with one holder and room for `bytes`; NULL without memory. */
static APUS_ALWAYS_INLINE struct apus_dp_slot *apus_dp_slot_try_new(struct apus_dp_reader *r,
								    uint32_t bytes)
{
	uint8_t *room = apus_dp_pool_get(&r->pool, bytes);

	return APUS_LIKELY(room) ? apus_dp_slot_init(room, bytes) : NULL;
}

/** The same with a copy of a payload. */
static APUS_ALWAYS_INLINE struct apus_dp_slot *
apus_dp_slot_try_copy(struct apus_dp_reader *r, const uint8_t *payload, uint32_t bytes)
{
	struct apus_dp_slot *slot = apus_dp_slot_try_new(r, bytes);

	if (APUS_UNLIKELY(!slot))
		return NULL;
	if (APUS_LIKELY(bytes >= APUS_WIRE_ENCAP_BYTES))
		apus_wire_join(apus_dp_slot_room(slot), apus_wire_parts_of(payload, bytes));
	else
		memcpy(apus_dp_slot_room(slot), payload, bytes);
	return slot;
}

/** Copies a payload into a slot. Returns false if the payload is too large, and without memory. */
static APUS_ALWAYS_INLINE bool apus_dp_slot_copy_sample(struct apus_dp_reader *r,
							const struct apus_wire_sample *sample,
							struct apus_dp_slot **slot_out)
{
	return APUS_LIKELY(sample->payload_bytes <= r->config.payload_bytes_max) &&
	       (*slot_out = apus_dp_slot_try_copy(r, sample->payload, sample->payload_bytes));
}

/** The same for several, until one fails. Returns how many. */
size_t apus_dp_slots_copy(struct apus_dp_reader *r, const struct apus_wire_sample *samples,
			  size_t count, struct apus_dp_slot **slots_out);

/** As apus_dp_slot_try_new() and apus_dp_slot_try_copy(), but a lack of memory is counted. */
struct apus_dp_slot *apus_dp_slot_new(struct apus_dp_reader *r, uint32_t bytes);
struct apus_dp_slot *apus_dp_slot_copy(struct apus_dp_reader *r, const uint8_t *payload,
				       uint32_t bytes);

/** A slot with the key-only payload of a canonical key. NULL without memory. */
struct apus_dp_slot *apus_dp_slot_of_key(struct apus_dp_reader *r, const uint8_t *key,
					 uint32_t key_bytes);

/** A borrowed slot for a payload of the match; NULL if the payload has to be copied. */
struct apus_dp_slot *apus_dp_slot_borrow(struct apus_dp_reader_state *s, uint32_t ticket,
					 const uint8_t *payload, uint32_t bytes);
/** Lets go of a payload that does not lie in the slot's own buffer. */
void apus_dp_slot_release_payload(struct apus_dp_reader *r, struct apus_dp_slot *slot);
/** Copies the borrowed payloads of matches that have ended, unless they are on loan. */
void apus_dp_slots_copy_orphans(struct apus_dp_reader *r);
/** True if a sample should wait in its log rather than be copied: the reader has borrowed all
 *  that it may, and the application is taking. A copy would make a slow reader slower. */
bool apus_dp_lent_may_wait(const struct apus_dp_reader_state *s, uint32_t payload_bytes);

static APUS_ALWAYS_INLINE void apus_dp_slot_release(struct apus_dp_reader *r,
						    struct apus_dp_slot *slot)
{
	if (--slot->holders)
		return;
	if (APUS_UNLIKELY(slot->payload != apus_dp_slot_room(slot)))
		apus_dp_slot_release_payload(r, slot);
	apus_dp_pool_put(&r->pool, apus_dp_slot_room(slot));
}

static APUS_ALWAYS_INLINE void apus_dp_slot_release_ref(void *reader, uintptr_t slot_ref)
{
	if (slot_ref != APUS_DP_NONE)
		apus_dp_slot_release(reader, apus_dp_slot_of(slot_ref));
}

/** Adds a loan to the free list. Returns false at max_loans, and without memory. */
bool apus_dp_loans_refill(struct apus_dp_reader *r);

/** True if apus_dp_loan_open() will succeed. */
static inline bool apus_dp_loan_reserve(struct apus_dp_reader *r)
{
	return APUS_LIKELY(r->loans.free != APUS_DP_NONE) || apus_dp_loans_refill(r);
}

/** Clears the members from instance_state to related_seq, which most samples leave zero. */
static APUS_ALWAYS_INLINE void apus_dp_info_clear(struct apus_sample_info *info)
{
	const size_t from = offsetof(struct apus_sample_info, instance_state);

	memset((char *)info + from, 0, offsetof(struct apus_sample_info, filter_generation) - from);
}

/** Lends a payload (NULL: none). The loan takes one hold of the slot over. */
static APUS_ALWAYS_INLINE void apus_dp_loan_open(struct apus_dp_reader *r,
						 struct apus_dp_slot *slot, uint32_t instance_idx,
						 struct apus_sample *out)
{
	struct apus_dp_loan *loan = &r->loans.items[r->loans.free];

	r->loans.free = loan->next_free;
	loan->next_free = APUS_DP_LOAN_OUT;
	loan->instance_idx = instance_idx;
	loan->slot = slot;
	out->reserved = loan->token;
	if (APUS_LIKELY(slot)) {
		out->payload = slot->payload;
		out->payload_bytes = slot->bytes;
		slot->loans++;
	} else {
		out->payload = NULL;
		out->payload_bytes = 0;
	}
}

/** Ends a loan that is out. */
static APUS_ALWAYS_INLINE void apus_dp_loan_close(struct apus_dp_reader *r, uint32_t idx)
{
	struct apus_dp_history *h = &r->inbox.history;
	struct apus_dp_loan *loan = &r->loans.items[idx];

	loan->token += r->loans.mask + 1;
	loan->next_free = r->loans.free;
	r->loans.free = idx;
	apus_dp_history_unref(h, &h->instances.items[loan->instance_idx]);
	if (APUS_LIKELY(loan->slot)) {
		loan->slot->loans--;
		apus_dp_slot_release(r, loan->slot);
	}
}

/** Ends one loan. Returns 0, or APUS_EINVAL if the sample is not on loan from this reader. */
static APUS_ALWAYS_INLINE int apus_dp_loan_return(struct apus_dp_reader *r,
						  struct apus_sample *sample)
{
	uint32_t token = sample->reserved, idx = token & r->loans.mask;

	if (APUS_UNLIKELY(idx >= r->loans.used || r->loans.items[idx].token != token ||
			  r->loans.items[idx].next_free != APUS_DP_LOAN_OUT ||
			  (!sample->payload && !sample->info.seq)))
		return APUS_EINVAL;
	sample->payload = NULL;
	sample->info.seq = 0;
	apus_dp_loan_close(r, idx);
	if (APUS_UNLIKELY(r->loans.has_orphans))
		apus_dp_slots_copy_orphans(r);
	return 0;
}

#endif
