/* SPDX-License-Identifier: Apache-2.0 */
/* The writer's express lane to a destination on the network; see writer_express.h. */
#include "dataplane/writer_express.h"

#include "dataplane/writer_internal.h"

/* False: other datagrams are before it, or it would be no lone one. */
static APUS_ALWAYS_INLINE bool send_lone(struct apus_dp_writer *w, struct apus_wire_parts payload,
					 struct apus_wall source)
{
	struct apus_dp_out *out = &w->worker->out;
	struct apus_wire_time time = apus_wire_time_from_wall(source);
	uint32_t bytes = APUS_WIRE_LONE_HEAD_BYTES + payload.bytes;
	uint8_t *place;

	if (out->open || out->count || payload.bytes % 4 || time.seconds == UINT32_MAX)
		return false;
	w->express.gone = w->express.seq;
	place = apus_dp_out_place(out, &w->destinations->addr, bytes);
	apus_wire_lone_build(place, &w->express.lone, time, w->express.seq, payload.bytes);
	apus_wire_join(place + APUS_WIRE_LONE_HEAD_BYTES, payload);
	apus_dp_out_built(out, place, bytes);
	return true;
}

void apus_dp_writer_express_send(struct apus_dp_writer *w, struct apus_wire_parts payload,
				 struct apus_wall source)
{
	(void)send_lone(w, payload, source);
}

static APUS_ALWAYS_INLINE void book_sent(struct apus_dp_writer *w)
{
	w->sent = w->last;
	apus_dp_writer_owes(w, &w->states[w->destinations->first_state], w->sent);
	apus_counter_add(&w->counters.data_sent, 1);
	apus_dp_writer_renew(w);
}

void apus_dp_writer_follow_express(struct apus_dp_writer *w, struct apus_mono now)
{
	book_sent(w);
	apus_dp_writer_lagging(w, now);
}

/* Flattened: half of what is left of such a write would be calls. Not inlined: behind all the
 * conditions of its caller GCC takes it for cold, and makes it small instead of quick. */
__attribute__((flatten, noinline)) bool apus_dp_writer_write_in_span(struct apus_dp_writer *w,
								     struct apus_wire_parts payload,
								     struct apus_wall source)
{
	struct apus_dp_cache *cache = &w->cache;
	uint32_t slot;

	if (!send_lone(w, payload, source))
		return false;
	slot = apus_dp_cache_acquire(cache);
	apus_wire_join(apus_dp_cache_payload(cache, slot), payload);
	cache->entries[slot] = (struct apus_dp_entry){
		.seq = ++w->last,
		.source = source,
		.offset_bytes = w->written_bytes,
		.payload_bytes = payload.bytes,
		.instance_idx = cache->keyless_idx,
		.kind = APUS_ALIVE,
		.expires_at = {INT64_MAX},
	};
	w->written_bytes += payload.bytes + apus_dp_writer_overhead(w, true);
	(void)apus_dp_cache_add(cache, slot, &cache->entries[slot]); /* it keeps all */
	apus_counter_add(&w->counters.written, 1);
	apus_counter_add(&w->counters.express, 1);
	book_sent(w);
	if (APUS_UNLIKELY(!apus_dp_writer_asks_soon(w)))
		apus_dp_writer_lagging(w, apus_quick_mono(&w->worker->clock));
	return true;
}
