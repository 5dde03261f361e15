/* SPDX-License-Identifier: Apache-2.0 */
/* Copied and borrowed payloads, and the table of loans; see slot.h. */
#include "dataplane/reader/internal.h"

struct apus_dp_slot *apus_dp_slot_new(struct apus_dp_reader *r, uint32_t bytes)
{
	struct apus_dp_slot *slot = apus_dp_slot_try_new(r, bytes);

	if (!slot)
		apus_counter_add(&r->counters.no_slot, 1);
	return slot;
}

struct apus_dp_slot *apus_dp_slot_copy(struct apus_dp_reader *r, const uint8_t *payload,
				       uint32_t bytes)
{
	struct apus_dp_slot *slot = apus_dp_slot_try_copy(r, payload, bytes);

	if (!slot)
		apus_counter_add(&r->counters.no_slot, 1);
	return slot;
}

struct apus_dp_slot *apus_dp_slot_of_key(struct apus_dp_reader *r, const uint8_t *key,
					 uint32_t key_bytes)
{
	uint32_t room = 4 + 2 * key_bytes + 8 * r->key_plan->leaf_count; /* see key.h */
	struct apus_dp_slot *slot;
	int bytes;

	if (r->pool.fixed_bytes && room > r->pool.fixed_bytes)
		room = r->pool.fixed_bytes;
	slot = apus_dp_slot_new(r, room);
	if (!slot)
		return NULL;
	bytes = apus_wire_key_payload(r->key_plan, key, key_bytes, r->config.representation,
				      apus_dp_slot_room(slot), room);
	slot->bytes = (uint32_t)bytes;
	if (bytes > 0)
		return slot;
	apus_dp_slot_release(r, slot);
	return NULL;
}

/* Samples of one size come from one free list, and are copied alike. */
APUS_NOINLINE size_t apus_dp_slots_copy(struct apus_dp_reader *r,
					const struct apus_wire_sample *samples, size_t count,
					struct apus_dp_slot **slots_out)
{
	const struct apus_wire_sample *s = samples, *const end = samples + count;

	while (s < end) {
		const uint32_t bytes = s->payload_bytes;
		struct apus_dp_buffer **list, *buffer;
		struct apus_dp_slot *slot;

		if (!apus_dp_slot_copy_sample(r, s, &slot))
			break;
		*slots_out++ = slot;
		if (++s == end || s->payload_bytes != bytes || bytes < APUS_WIRE_ENCAP_BYTES)
			continue;
		list = &r->pool.free[apus_dp_buffer_of(slot->payload)->size_class];
		for (buffer = *list; buffer && s < end && s->payload_bytes == bytes; s++) {
			uint8_t *room = buffer->payload;

			buffer = buffer->next;
			*slots_out++ = apus_dp_slot_init(room, bytes);
			apus_wire_join(room, apus_wire_parts_of(s->payload, bytes));
		}
		*list = buffer;
	}
	return (size_t)(s - samples);
}

static uint32_t borrowed_from(const struct apus_dp_shm_in *shm)
{
	/* Relaxed: only the holder of the worker lock writes it. */
	return atomic_load_explicit(&shm->lent, memory_order_relaxed);
}

static bool may_borrow_more(const struct apus_dp_reader_state *s)
{
	return s->reader->loans.borrowed_count < s->reader->config.lent_max &&
	       borrowed_from(s->shm) < s->shm->lend_max;
}

/* A native sample needs no parsing, so it is safe whatever its writer does to it. */
static bool may_stay(const struct apus_dp_reader *r, const uint8_t *payload, uint32_t bytes)
{
	struct apus_wire_cdr cdr;

	return r->config.lend_any || (apus_wire_cdr_open(&cdr, payload, bytes) == 0 &&
				      apus_wire_is_image(&cdr, r->config.type));
}

struct apus_dp_slot *apus_dp_slot_borrow(struct apus_dp_reader_state *s, uint32_t ticket,
					 const uint8_t *payload, uint32_t bytes)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_slot *slot;

	if (bytes < APUS_DP_BORROW_MIN_BYTES || !may_borrow_more(s) ||
	    !may_stay(r, payload, bytes) || !(slot = apus_dp_slot_new(r, 0)))
		return NULL;
	*slot = (struct apus_dp_slot){.payload = payload,
				      .bytes = bytes,
				      .holders = 1,
				      .ticket = ticket,
				      .source = s->shm,
				      .next = r->loans.borrowed,
				      .link = &r->loans.borrowed};
	if (slot->next)
		slot->next->link = &slot->next;
	apus_shm_retain(&s->shm->log, ticket, true);
	r->loans.borrowed = slot;
	r->loans.borrowed_count++;
	/* Relaxed: control reads it only after the match has ended; see end_borrowing(). */
	atomic_store_explicit(&s->shm->lent, borrowed_from(s->shm) + 1, memory_order_relaxed);
	return slot;
}

static void end_borrowing(struct apus_dp_reader *r, struct apus_dp_slot *slot)
{
	struct apus_dp_shm_in *shm = slot->source;

	apus_shm_retain(&shm->log, slot->ticket, false);
	*slot->link = slot->next;
	if (slot->next)
		slot->next->link = slot->link;
	slot->source = NULL;
	r->loans.borrowed_count--;
	/* Release: pairs with the acquire of control, which unmaps the memory when it reads 0. */
	atomic_store_explicit(&shm->lent, borrowed_from(shm) - 1, memory_order_release);
}

void apus_dp_slot_release_payload(struct apus_dp_reader *r, struct apus_dp_slot *slot)
{
	if (slot->source)
		end_borrowing(r, slot);
	else
		apus_dp_pool_put(&r->pool, slot->payload);
}

/* Returns false without memory. In a fixed pool the slot's own buffer is large enough. */
static bool copy_home(struct apus_dp_reader *r, struct apus_dp_slot *slot)
{
	uint8_t *room = apus_dp_slot_room(slot);

	if (apus_dp_pool_room(room) < slot->bytes)
		room = apus_dp_pool_get(&r->pool, slot->bytes);
	if (!room)
		return false;
	slot->payload = memcpy(room, slot->payload, slot->bytes);
	end_borrowing(r, slot);
	return true;
}

void apus_dp_slots_copy_orphans(struct apus_dp_reader *r)
{
	r->loans.has_orphans = false;
	for (struct apus_dp_slot *slot = r->loans.borrowed; slot; slot = slot->next)
		if (slot->source->ended && (slot->loans || !copy_home(r, slot)))
			r->loans.has_orphans = true;
}

bool apus_dp_lent_may_wait(const struct apus_dp_reader_state *s, uint32_t payload_bytes)
{
	struct apus_dp_reader *r = s->reader;

	return payload_bytes >= APUS_DP_BORROW_MIN_BYTES && borrowed_from(s->shm) &&
	       !may_borrow_more(s) && !s->shm->ended && apus_dp_reader_waiting(r) &&
	       apus_dp_shm_in_pushes_back(s->shm) && apus_dp_reader_keeps_taking(r);
}

bool apus_dp_loans_refill(struct apus_dp_reader *r)
{
	uint32_t idx = r->loans.used;

	if (idx == r->inbox.history.options.max_loans)
		return false;
	if (idx == r->loans.capacity) {
		const struct apus_dp_array loans =
			APUS_DP_ARRAY(r->loans.items, 2 * (size_t)idx, idx);

		if (apus_dp_block_resize(&r->loans.block, &loans, 1, NULL,
					 r->worker->config.budget))
			return false;
		r->loans.capacity *= 2;
	}
	/* Readers begin at different generations, so that one reader refuses another's token. */
	r->loans.items[idx] = (struct apus_dp_loan){
		.token = ((uint32_t)apus_guid_hash(&r->config.guid) & ~r->loans.mask) | idx,
		.next_free = r->loans.free};
	r->loans.free = r->loans.used++;
	return true;
}
