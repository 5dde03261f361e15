/* SPDX-License-Identifier: Apache-2.0 */
/* The memory of samples that have come out of order. The window keeps their order (ranges.h). */
#include "dataplane/reader/internal.h"

/* Held samples take this much memory, and one sample more at most. */
#define HELD_BYTES_MAX (UINT64_C(16) << 20)
#define HELD_COUNT_MAX (UINT32_C(1) << 17)

void apus_dp_pending_arrival(const struct apus_dp_pending *p, struct apus_dp_arrival *a)
{
	*a = (struct apus_dp_arrival){
		.seq = p->seq,
		.source_time = p->source,
		.received = p->received,
		.payload = p->slot ? p->slot->payload : NULL,
		.payload_bytes = p->slot ? p->slot->bytes : 0,
		.slot_ref = p->slot ? (uintptr_t)p->slot : APUS_DP_NONE,
		.key_hash = p->has_hash ? p->key_hash : NULL,
		.marks = &p->marks,
		.change = p->change,
		.has_data = p->slot && !p->key_only,
	};
}

bool apus_dp_reader_may_hold(const struct apus_dp_reader_state *s)
{
	const struct apus_dp_reader *r = s->reader;
	const bool grows = s->reports.is_on && !r->pool.fixed_bytes;

	return r->held_count < (grows ? HELD_COUNT_MAX : r->config.held_max) &&
	       r->held_bytes < HELD_BYTES_MAX;
}

static void release(struct apus_dp_reader *r, struct apus_dp_held *h)
{
	r->held_count--;
	r->held_bytes -= h->sample.slot ? h->sample.slot->bytes : 0;
	apus_dp_free_list_put(&r->held_pool, h);
}

void apus_dp_reader_drop_held(struct apus_dp_range_pool *pool, struct apus_dp_held_link *link)
{
	struct apus_dp_reader *r = APUS_CONTAINER_OF(pool, struct apus_dp_reader, range_pool);
	struct apus_dp_held *h = (struct apus_dp_held *)link;
	struct apus_dp_slot *slot = h->sample.slot;

	release(r, h);
	if (slot)
		apus_dp_slot_release(r, slot);
}

void apus_dp_reader_hold_back(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_slot *slot =
		a->slot_ref == APUS_DP_NONE ? NULL : apus_dp_slot_of(a->slot_ref);
	struct apus_dp_held *h;

	if (a->payload_bytes > r->config.payload_bytes_max)
		return; /* it is counted when it comes again, in order */
	h = apus_dp_reader_may_hold(s) ? apus_dp_free_list_get(&r->held_pool) : NULL;
	if (h && a->payload && !slot)
		slot = apus_dp_slot_copy(r, a->payload, (uint32_t)a->payload_bytes);
	if (!h || (a->payload && !slot) || !apus_dp_window_hold(&s->window, a->seq, &h->link)) {
		if (h)
			apus_dp_free_list_put(&r->held_pool, h);
		if (slot)
			apus_dp_slot_release(r, slot);
		/* The writer takes this for a loss, and narrows its window. */
		s->reports.kept_bytes -= (uint32_t)a->payload_bytes + APUS_WIRE_OVERHEAD_BYTES;
		apus_counter_add(&r->counters.held_full, 1);
		return;
	}
	h->sample = (struct apus_dp_pending){
		.seq = a->seq,
		.source = a->source_time,
		.received = a->received,
		.slot = slot,
		.marks = a->marks ? *a->marks : (struct apus_dp_marks){0},
		.change = a->change,
		.key_only = !a->has_data,
		.has_hash = a->key_hash != NULL,
	};
	if (a->key_hash)
		memcpy(h->sample.key_hash, a->key_hash, 16);
	r->held_count++;
	r->held_bytes += a->payload_bytes;
	apus_counter_add(&r->counters.held, 1);
}

bool apus_dp_reader_take_held(struct apus_dp_reader_state *s, struct apus_dp_pending *sample_out)
{
	struct apus_dp_held *h = (struct apus_dp_held *)apus_dp_window_take(&s->window);

	if (!h)
		return false;
	*sample_out = h->sample;
	release(s->reader, h);
	return true;
}
