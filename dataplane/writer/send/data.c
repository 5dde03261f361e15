/* SPDX-License-Identifier: Apache-2.0 */
/* The DATA and DATA_FRAG submessages of the changes in a history. */
#include "dataplane/writer/send/sender.h"
#include "dataplane/writer/service/requests.h"

/* Sending so much takes far longer than the two system calls of apus_dp_worker_mute(). */
#define LONG_SEND_BYTES (256 << 10)

/* `info` is room for the results of the target's filters, or NULL to leave those out. */
static APUS_ALWAYS_INLINE struct apus_wire_inline_out
inline_qos_of(struct apus_dp_writer *w, uint32_t slot, const struct apus_dp_writer_target *target,
	      uint8_t *info)
{
	const struct apus_dp_entry *e = &w->cache.entries[slot];
	/* The instance of any other sample may not be known yet. */
	const struct apus_dp_cache_instance *inst = e->kind != APUS_ALIVE || target->inline_qos
							    ? &w->cache.instances[e->instance_idx]
							    : NULL;
	struct apus_wire_inline_out qos = apus_dp_marks_qos(apus_dp_cache_marks(e));

	qos.status_info = e->kind; /* the bits are those of StatusInfo_t */
	if (inst && inst->has_key_hash)
		qos.key_hash =
			target->form & APUS_FORM_HASH_ONLY
				? apus_dp_writer_fast_key_hash(w, e, target->form, inst->key_hash)
				: inst->key_hash;
	if (target->inline_qos) {
		qos.qos_list = w->readers.inline_list;
		qos.qos_list_bytes = w->readers.inline_bytes;
	}
	if (w->config.role == APUS_DP_WRITES_REQUESTS)
		apus_dp_requests_add_deadline(w, e, target, &qos);
	if (info) {
		qos.filter_info = info;
		qos.filter_info_bytes = apus_dp_writer_filter_info(w, slot, target->states,
								   target->state_count, info);
		apus_counter_add(&w->counters.filter_info, qos.filter_info_bytes > 0);
	}
	return qos;
}

static APUS_ALWAYS_INLINE void put_sample(struct apus_dp_writer *w, uint32_t slot,
					  const struct apus_dp_writer_target *target)
{
	uint8_t info[APUS_DP_FILTER_INFO_BYTES];
	const struct apus_dp_entry *e = &w->cache.entries[slot];
	const struct apus_dp_formed formed =
		apus_dp_writer_formed(w, slot, target->form, target->dest);
	struct apus_dp_out *out = &w->worker->out;
	/* Among packed samples, the results of several filters would take more room than they save time. */
	const bool has_results = e->evaluated && target->state_count &&
				 (target->state_count == 1 || !out->count || !target->runs);
	struct apus_wire_inline_out qos;
	struct apus_dp_ticket *ticket;
	struct apus_wire_data_out d = {
		.reader = target->reader,
		.writer = w->eid,
		.seq = e->seq,
		.payload = formed.payload,
		.payload_bytes = formed.bytes,
		.key_only = e->key_only,
		.qos = NULL, /* else GCC clears it by unaligned stores, which stall its load */
	};

	if (APUS_UNLIKELY(formed.converted && !formed.payload))
		return;
	if (APUS_UNLIKELY(has_results || e->kind | e->marked | target->inline_qos)) {
		qos = inline_qos_of(w, slot, target, has_results ? info : NULL);
		d.qos = &qos;
		if (e->kind != APUS_ALIVE && (target->form & APUS_FORM_HASH_ONLY) && e->key_only &&
		    qos.key_hash)
			d.payload_bytes = 0;
		d.key_only &= d.payload_bytes != 0;
	}
	apus_counter_add(&w->counters.data_sent, 1);
	ticket = formed.converted ? NULL : apus_dp_writer_ticket(w, slot, d.payload_bytes);
	apus_dp_out_data(out, target->to, target->dest, e->source, &d, ticket);
}

/* The payload from `offset` on, a multiple of the fragment size. */
static const uint8_t *payload_at(const struct apus_dp_writer *w, uint32_t slot,
				 const uint8_t *payload, uint32_t offset)
{
	if (w->outside && w->outside_slot == slot && offset > 0)
		return w->outside + (offset - APUS_WIRE_ENCAP_BYTES);
	return payload + offset;
}

/* Puts the fragment at a position, and as a run the whole ones that the budget allows behind it. */
static APUS_NOINLINE uint32_t put_large(struct apus_dp_writer *w, uint32_t slot,
					struct apus_dp_position *at,
					const struct apus_dp_writer_target *target,
					uint32_t budget_bytes)
{
	uint8_t info[APUS_DP_FILTER_INFO_BYTES];
	const struct apus_dp_entry *e = &w->cache.entries[slot];
	const struct apus_dp_formed formed =
		apus_dp_writer_formed(w, slot, target->form, target->dest);
	const uint32_t size = w->worker->config.fragment_bytes,
		       each = size + APUS_WIRE_OVERHEAD_BYTES, offset = at->fragment * size,
		       left = formed.bytes - offset;
	/* Once a sample, and of one reader: with more the datagram could be longer than the network's packets. */
	const bool has_results = e->evaluated && target->state_count == 1 && !offset &&
				 !target->inline_qos && !e->marked;
	/* The last fragment may be shorter, so it is no part of a run. */
	uint32_t count = (uint32_t)apus_seq_min((left - 1) / size,
						((int64_t)budget_bytes + each - 1) / each);
	struct apus_wire_data_frag_out f = {
		.reader = target->reader,
		.writer = w->eid,
		.seq = e->seq,
		.first = at->fragment + 1,
		.count = 1,
		.fragment_bytes = (uint16_t)size,
		.sample_bytes = formed.bytes,
		.payload_bytes = left < size ? left : size,
		.key_only = e->key_only,
	};

	*at = (struct apus_dp_position){at->seq + 1, 0};
	if (!formed.payload || offset >= formed.bytes)
		return APUS_WIRE_OVERHEAD_BYTES;
	f.payload = payload_at(w, slot, formed.payload, offset);
	f.qos = inline_qos_of(w, slot, target, has_results ? info : NULL);
	apus_dp_out_frag(&w->worker->out, target->to, target->dest, e->source, &f,
			 formed.converted ? NULL : apus_dp_writer_ticket(w, slot, f.payload_bytes));
	if (count < 2 ||
	    !apus_dp_out_frag_run(&w->worker->out, &f,
				  payload_at(w, slot, formed.payload, offset + size), count - 1))
		count = 1;
	apus_counter_add(&w->counters.fragments, count);
	apus_counter_add(&w->counters.data_sent, !offset);
	if (left > LONG_SEND_BYTES)
		apus_dp_worker_mute(w->worker);
	if (left <= size)
		return apus_wire_padded(left) + APUS_WIRE_OVERHEAD_BYTES;
	*at = (struct apus_dp_position){e->seq, offset / size + count};
	return count * each;
}

static APUS_NOINLINE void put_marker(struct apus_dp_writer *w, apus_seq seq,
				     const struct apus_dp_writer_target *target)
{
	const struct apus_dp_marker *marker = apus_dp_writer_marker(w, seq, seq);
	const struct apus_wire_inline_out qos = apus_dp_marks_qos(&marker->marks);
	struct apus_wire_data_out d = {target->reader, w->eid, seq, .qos = &qos};

	apus_counter_add(&w->counters.data_sent, 1);
	apus_dp_out_data(&w->worker->out, target->to, target->dest, marker->source, &d, NULL);
}

static APUS_ALWAYS_INLINE uint32_t put_next(struct apus_dp_writer *w, uint32_t slot,
					    struct apus_dp_position *at,
					    const struct apus_dp_writer_target *target,
					    uint32_t budget_bytes)
{
	uint32_t bytes = 0;

	if (APUS_UNLIKELY(slot == APUS_SHM_NO_SLOT)) {
		put_marker(w, at->seq, target);
	} else {
		bytes = apus_dp_writer_formed(w, slot, target->form, target->dest).bytes;
		if (APUS_UNLIKELY(bytes > w->worker->config.fragment_bytes))
			return put_large(w, slot, at, target, budget_bytes);
		put_sample(w, slot, target);
	}
	*at = (struct apus_dp_position){at->seq + 1, 0};
	return apus_wire_padded(bytes) + APUS_WIRE_OVERHEAD_BYTES;
}

static APUS_NOINLINE void put_copy(struct apus_dp_writer *w, uint32_t slot,
				   struct apus_dp_position at, struct apus_dp_position end,
				   struct apus_dp_writer_target target)
{
	target.to = target.trial;
	while (apus_dp_position_before(at, end))
		(void)put_next(w, slot, &at, &target, 0);
}

/* The reader counts the overhead of each submessage, and a narrow path makes more of them. */
uint32_t apus_dp_writer_put(struct apus_dp_writer *w, uint32_t slot, struct apus_dp_position *at,
			    const struct apus_dp_writer_target *target, uint32_t budget_bytes)
{
	const uint32_t extra_bytes = w->worker->out.mtu.extra_bytes;
	const struct apus_dp_position first =
		APUS_UNLIKELY(target->trial) ? *at : (struct apus_dp_position){0};
	uint32_t bytes = put_next(w, slot, at, target, budget_bytes);

	bytes += w->worker->out.mtu.extra_bytes - extra_bytes;
	if (APUS_UNLIKELY(target->trial))
		put_copy(w, slot, first, *at, *target);
	return bytes;
}
