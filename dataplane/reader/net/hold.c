/* SPDX-License-Identifier: Apache-2.0 */
/* The memory of samples that have come out of order. The window keeps their order (ranges.h). */
#include "dataplane/reader/internal.h"

/* Held samples take this much memory, and one sample more at most. */
#define HELD_BYTES_MAX (UINT64_C(16) << 20)
#define HELD_COUNT_MAX (UINT32_C(1) << 17)

void apus_dp_held_set(struct apus_dp_held *h, const struct apus_dp_arrival *a)
{
	h->arrival = *a;
	if (a->marks)
		h->arrival.marks = memcpy(&h->marks, a->marks, sizeof(h->marks));
	if (a->key_hash)
		h->arrival.key_hash = memcpy(h->key_hash, a->key_hash, sizeof(h->key_hash));
}

bool apus_dp_reader_may_hold(const struct apus_dp_reader_state *s)
{
	const struct apus_dp_reader *r = s->reader;
	const bool grows = s->net.reports.is_on && !r->pool.fixed_bytes;

	return r->held.count < (grows ? HELD_COUNT_MAX : r->config.held_max) &&
	       r->held.bytes < HELD_BYTES_MAX;
}

void apus_dp_reader_drop_held(struct apus_dp_range_pool *pool, struct apus_dp_held_link *link)
{
	struct apus_dp_reader *r = APUS_CONTAINER_OF(pool, struct apus_dp_reader, held.range_pool);
	const struct apus_dp_arrival *a = &((struct apus_dp_held *)link)->arrival;

	r->held.count--;
	r->held.bytes -= a->payload_bytes;
	apus_dp_slot_release_ref(r, a->slot_ref);
	apus_dp_free_list_put(&r->held.pool, link);
}

void apus_dp_reader_hold_back(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_slot *slot =
		a->slot_ref == APUS_DP_NONE ? NULL : apus_dp_slot_of(a->slot_ref);
	struct apus_dp_held *h;

	if (a->payload_bytes > r->config.payload_bytes_max)
		return; /* it counts when it comes in order (a_sample_that_is_too_large_is_not_held) */
	h = apus_dp_reader_may_hold(s) ? apus_dp_free_list_get(&r->held.pool) : NULL;
	if (h && a->payload && !slot)
		slot = apus_dp_slot_copy(r, a->payload, (uint32_t)a->payload_bytes);
	if (!h || (a->payload && !slot) || !apus_dp_window_hold(&s->net.window, a->seq, &h->link)) {
		if (h)
			apus_dp_free_list_put(&r->held.pool, h);
		if (slot)
			apus_dp_slot_release(r, slot);
		/* The writer takes this for a loss, and narrows its window
		 * (a_sample_that_cannot_be_held_is_reported_as_lost). */
		s->net.reports.kept_bytes -= (uint32_t)a->payload_bytes + APUS_WIRE_OVERHEAD_BYTES;
		apus_counter_add(&r->counters.held_full, 1);
		apus_dp_window_drop(&s->net.window, a->seq);
		return;
	}
	apus_dp_held_set(h, a);
	h->arrival.payload = slot ? slot->payload : NULL;
	h->arrival.slot_ref = slot ? (uintptr_t)slot : APUS_DP_NONE;
	h->arrival.filter_word = APUS_DP_FILTER_UNKNOWN; /* the filter may change meanwhile */
	r->held.count++;
	r->held.bytes += a->payload_bytes;
	apus_counter_add(&r->counters.held, 1);
}
