/* SPDX-License-Identifier: Apache-2.0 */
/* The writer's express lane to a destination on the network; see writer/express.h. */
#include "dataplane/writer/express.h"

#include "dataplane/writer/internal.h"

static APUS_ALWAYS_INLINE void send_lone(struct apus_dp_writer *w, struct apus_wire_parts payload,
					 uint32_t instance_idx, struct apus_wall source,
					 bool has_heartbeat)
{
	struct apus_dp_writer_express *e = &w->express;
	struct apus_dp_out *out = &w->worker->out;
	const uint32_t end = APUS_WIRE_LONE_HEAD_BYTES + payload.bytes;
	uint8_t *place = apus_dp_out_place(out, &w->destinations->addr,
					   end + has_heartbeat * APUS_WIRE_HEARTBEAT_BYTES);
	const struct apus_dp_rest body = {.from = payload.body,
					  .offset_bytes =
						  APUS_WIRE_LONE_HEAD_BYTES + APUS_WIRE_ENCAP_BYTES,
					  .bytes = payload.bytes - APUS_WIRE_ENCAP_BYTES};
	const apus_seq seq = e->gone = e->seq;
	uint64_t sum = payload.header;

	sum += apus_wire_lone_build(place, &e->lone, apus_wire_time_from_wall(source), seq,
				    payload.bytes);
	memcpy(place + APUS_WIRE_LONE_HEAD_BYTES, &payload.header, sizeof(payload.header));
	if (has_heartbeat) {
		apus_seq first = apus_dp_cache_first_with(&w->cache, instance_idx, seq);

		sum += apus_wire_lone_heartbeat(place + end, &e->lone, first, seq, ++w->hb_count);
		apus_counter_add(&w->counters.heartbeats, 1);
	}
	apus_dp_out_built(out, place, body, sum);
}

void apus_dp_writer_express_send(struct apus_dp_writer *w, struct apus_wire_parts payload,
				 uint32_t instance_idx, struct apus_wall source)
{
	if (apus_dp_writer_would_be_lone(w, payload.bytes, source))
		send_lone(w, payload, instance_idx, source, w->express.has_heartbeat);
}

static APUS_ALWAYS_INLINE void book_sent(struct apus_dp_writer *w)
{
	w->sent = w->last;
	w->express.seq = w->sent + 1; /* all that renewing is without a ring */
	apus_counter_add(&w->counters.data_sent, 1);
	if (APUS_UNLIKELY(w->express.forgets))
		w->destinations->covered = w->sent;
	else
		apus_dp_writer_owes(w, w->express.state, w->sent);
}

void apus_dp_writer_follow_express(struct apus_dp_writer *w, struct apus_mono now)
{
	book_sent(w);
	if (w->express.forgets)
		apus_dp_writer_settle(w);
	else
		apus_dp_writer_lagging(w, now);
}

static APUS_COLD void ask_soon(struct apus_dp_writer *w)
{
	apus_dp_writer_lagging(w, apus_quick_mono(&w->worker->clock));
}

/* For repairs, until it is acknowledged. */
static APUS_ALWAYS_INLINE void keep(struct apus_dp_writer *w, struct apus_wire_parts payload,
				    uint32_t instance_idx, struct apus_wall source)
{
	struct apus_dp_cache *cache = &w->cache;
	const bool displaces = apus_dp_cache_would_displace(cache, instance_idx);
	const uint32_t slot = displaces ? apus_dp_cache_displace(cache, instance_idx)
					: apus_dp_cache_acquire(cache);

	cache->entries[slot] = (struct apus_dp_entry){
		.seq = w->last,
		.source = source,
		.offset_bytes = w->written_bytes,
		.payload_bytes = payload.bytes,
		.instance_idx = instance_idx,
		.kind = APUS_ALIVE,
		.expires_at = {INT64_MAX},
	};
	apus_dp_cache_append(cache, slot);
	apus_wire_join(apus_dp_cache_payload(cache, slot), payload);
	if (displaces)
		apus_counter_add(&w->counters.displaced, 1);
	else
		apus_dp_cache_warm(cache, payload.bytes);
	if (APUS_UNLIKELY(!apus_dp_writer_asks_soon(w)))
		ask_soon(w);
}

static APUS_ALWAYS_INLINE void send_and_keep(struct apus_dp_writer *w,
					     struct apus_wire_parts payload, uint32_t instance_idx,
					     struct apus_wall source, bool has_heartbeat)
{
	send_lone(w, payload, instance_idx, source, has_heartbeat);
	w->last++;
	book_sent(w);
	if (APUS_UNLIKELY(w->express.forgets))
		w->min_acked = w->sent;
	else
		keep(w, payload, instance_idx, source);
}

void apus_dp_writer_write_in_span(struct apus_dp_writer *w, struct apus_wire_parts payload,
				  uint32_t instance_idx, struct apus_wall source)
{
	/* Compiled twice: behind a system call each branch that is taken costs a fetch. */
	if (w->express.has_heartbeat)
		send_and_keep(w, payload, instance_idx, source, true);
	else
		send_and_keep(w, payload, instance_idx, source, false);
	w->written_bytes += payload.bytes + w->express.overhead_bytes;
	apus_counter_add(&w->counters.written, 1);
	apus_counter_add(&w->counters.express, 1);
}
