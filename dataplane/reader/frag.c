/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reassembly of fragmented samples (RTPS 2.5 §8.4.14), in the slot that the sample will live in.
 *
 * A reader reassembles assembly_max samples at a time. It has further places,
 * within the budget for held samples. In a growing pool a slot follows the bytes that
 * have arrived, so a peer cannot make the reader hold the size that it merely claims.
 *
 * When all places are taken, a stalled or best-effort sample gives way, then the latest sample of a
 * writer that has several. Otherwise the new sample is requested once it can have a place.
 */
#include "dataplane/reader/internal.h"

/* The smallest fragments in which a sample of the largest size is accepted. */
#define FRAGMENT_BYTES_MIN 256
/* A slot may always be this large, or so many times the bytes that have arrived. */
#define ROOM_FREE_BYTES  (UINT64_C(256) << 10)
#define ROOM_PER_ARRIVED 4

/* A repair can wait for seconds in the queue of a slow link. */
#define PATIENCE_MAX_NS (10 * APUS_NS_PER_SEC)

/* Drops a sample in favour of number `seq` of `s`. Its pause may have been the queue of a slow link, so
 * the reader gets more patient until samples are completed again (scene reader/patience). */
static void displace(struct apus_dp_assembly *a, const struct apus_dp_reader_state *s, apus_seq seq,
		     struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;

	if (apus_dp_assembly_is_stale(a, now))
		r->held.patience_ns =
			apus_seq_min(2 * r->held.patience_ns + APUS_DP_STALE_NS, PATIENCE_MAX_NS);
	/* No later sample may ever be complete, and show this loss. */
	if (!a->state->reliable && (a->state != s || a->seq < seq)) {
		apus_dp_window_give_up_below(&a->state->net.window, a->seq + 1);
		apus_dp_reader_note_lost(a->state);
	}
	apus_dp_assembly_end(r, a);
}

/* A sample that can never be stored is settled, or it would be offered for ever: when it is the next one, and at a
 * second fragment, for the first may be forged. */
static void settle_too_large(struct apus_dp_reader_state *s, apus_seq seq, uint32_t bytes,
			     uint32_t count, struct apus_mono now)
{
	if (s->reliable && count == 1 && s->net.too_large_seq != seq) {
		s->net.too_large_seq = seq;
		return;
	}
	s->net.too_large_seq = 0;
	apus_dp_reader_too_large(s, bytes);
	/* As irrelevant, not as delivered: a forged one must not count as proof that the number exists. */
	if (s->reliable)
		apus_dp_window_skip(&s->net.window, seq, seq + 1, APUS_DP_RANGE_IRRELEVANT);
	else
		apus_dp_window_done(&s->net.window, seq);
	apus_dp_reader_note_arrived(s, seq, 1, 0);
	apus_dp_reader_follow_window(s, now);
}

uint32_t apus_dp_assembly_fragments_max(const struct apus_dp_reader *r)
{
	return r->config.assembly_max ? r->config.payload_bytes_max / FRAGMENT_BYTES_MIN + 1 : 0;
}

static uint32_t bitmap_bytes(uint32_t fragment_count)
{
	return (fragment_count + 63) / 64 * (uint32_t)sizeof(uint64_t);
}

uint32_t apus_dp_assembly_slot_bytes(uint32_t room_bytes, uint32_t fragment_count)
{
	return room_bytes + (fragment_count ? 7 + bitmap_bytes(fragment_count) : 0);
}

/* Moves a sample into a slot that has room for its first `end` bytes. Returns false if too little
 * has arrived to justify that, or without memory. The fragment is then requested again later. */
static bool make_room(struct apus_dp_reader *r, struct apus_dp_assembly *a, uint64_t end)
{
	uint64_t room = ROOM_FREE_BYTES + (uint64_t)a->have * a->fragment_bytes * ROOM_PER_ARRIVED +
			2 * (uint64_t)a->state->net.largest_bytes;
	struct apus_dp_slot *slot, *old = a->slot;
	uint64_t *bits;

	if (room > a->sample_bytes || r->pool.fixed_bytes)
		room = a->sample_bytes;
	if (end > room)
		return false;
	slot = apus_dp_slot_new(r, apus_dp_assembly_slot_bytes((uint32_t)room, a->fragment_count));
	if (!slot)
		return false;
	bits = (uint64_t *)(((uintptr_t)apus_dp_slot_room(slot) + room + 7) & ~(uintptr_t)7);
	if (old) {
		memcpy(apus_dp_slot_room(slot), old->payload, a->room_bytes);
		memcpy(bits, a->bits, bitmap_bytes(a->fragment_count));
		apus_dp_slot_release(r, old);
	} else {
		memset(bits, 0, bitmap_bytes(a->fragment_count));
	}
	slot->bytes = a->sample_bytes;
	a->slot = slot;
	a->bits = bits;
	a->room_bytes = (uint32_t)room;
	return true;
}

/* The link of a match's list that has the assembly of `seq`, or would have it. */
static struct apus_dp_assembly **link_of(struct apus_dp_reader_state *s, apus_seq seq)
{
	struct apus_dp_assembly **link = &s->net.assemblies;

	while (*link && (*link)->seq < seq)
		link = &(*link)->next;
	return link;
}

static struct apus_dp_assembly *begin(struct apus_dp_reader_state *s,
				      const struct apus_wire_data_frag *f,
				      const struct apus_dp_origin *origin, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	uint32_t count =
		f->sample_bytes / f->fragment_bytes + (f->sample_bytes % f->fragment_bytes != 0);
	struct apus_dp_assembly *a;

	if (count > apus_dp_assembly_fragments_max(r)) {
		apus_counter_add(&r->counters.bad_fragment, 1);
		return NULL;
	}
	a = apus_dp_assembly_place(s, f->seq, now);
	s->net.lacks_place = !a;
	apus_counter_add(&r->counters.assembly_full, !a);
	if (!a)
		return NULL;
	if (a->state)
		displace(a, s, f->seq, now);
	*a = (struct apus_dp_assembly){
		.state = s,
		.seq = f->seq,
		.last = now,
		.sample_bytes = f->sample_bytes,
		.fragment_bytes = f->fragment_bytes,
		.fragment_count = count,
	};
	if (!make_room(r, a, 0)) {
		a->state = NULL;
		apus_dp_reader_note_limit(r, APUS_DP_REFUSED_SLOTS, APUS_INSTANCE_NONE,
					  !s->reliable);
		return NULL;
	}
	apus_dp_reader_describe_frag(s, f, origin, &a->sample);
	APUS_LIST_PUSH(*link_of(s, f->seq), a, next);
	s->net.assembly_count++;
	if (a >= r->held.assemblies + r->config.assembly_max) {
		r->held.count++;
		r->held.bytes += a->sample_bytes;
	}
	return a;
}

/* The first fragment after a request: so long the writer takes to answer. Rises at once, falls slowly. */
static void note_answer(struct apus_dp_assembly *a, struct apus_mono now)
{
	struct apus_dp_reader_state *s = a->state;
	int64_t took_ns = now.ns - a->asked_at.ns;

	if (a->wait_ns && !a->answered)
		s->net.frag_answer_ns =
			apus_seq_max(took_ns, (7 * s->net.frag_answer_ns + took_ns) / 8);
	a->answered = true;
}

/* Copies fragments that have not come yet into place; numbers and sizes were proved by the parser. */
static void copy_fragments(struct apus_dp_assembly *a, const struct apus_wire_data_frag *f,
			   uint32_t first_idx, const uint8_t *payload)
{
	uint8_t *sample = apus_dp_slot_room(a->slot);

	for (uint32_t k = first_idx; k < first_idx + f->count; k++) {
		size_t from = (size_t)(k - first_idx) * f->fragment_bytes;
		size_t n = f->payload_bytes - from;
		uint8_t *to = sample + (size_t)k * f->fragment_bytes;

		if (a->bits[k / 64] >> k % 64 & 1)
			continue;
		n = n < f->fragment_bytes ? n : f->fragment_bytes;
		memcpy(to, payload + from, n);
		/* Interop: Fast DDS 3 declares the padding at the end of a sample in its
		 * encapsulation header, but leaves it out of the size of a fragmented one. */
		if (k == 0 && n >= APUS_WIRE_ENCAP_BYTES && a->sample_bytes % 4 != 0)
			to[3] &= (uint8_t)~3u;
		a->bits[k / 64] |= UINT64_C(1) << k % 64;
		a->have++;
		if (a->asked_left)
			a->asked_left--;
	}
}

/* Stores a run, as far as the slot may grow. */
static void fill(struct apus_dp_reader *r, struct apus_dp_assembly *a,
		 const struct apus_wire_data_frag *f, const uint8_t *const *payloads,
		 uint32_t count, struct apus_mono now)
{
	uint32_t k = f->first - 1;

	for (uint32_t i = 0; i < count; i++, k += f->count) {
		const uint64_t end_bytes = (uint64_t)k * f->fragment_bytes + f->payload_bytes;

		if (end_bytes > a->room_bytes && !make_room(r, a, end_bytes))
			break;
		copy_fragments(a, f, k, payloads[i]);
	}
	if (k < f->first)
		return;
	if (f->first - 1 > a->highest && a->state->net.reports.is_on)
		apus_dp_reader_queue_ack(a->state); /* scene reader/hole-among-fragments */
	if (k > a->highest)
		a->highest = k;
	note_answer(a, now);
	a->last = now;
}

/* The whole sample is there: it goes the way of every other, in the slot it lies in. */
static void complete(struct apus_dp_reader_state *s, struct apus_dp_assembly *a,
		     const struct apus_dp_origin *origin, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_arrival *arrival = &a->sample.arrival; /* lasts until the place is reused */

	arrival->received = origin->received;
	arrival->payload = a->slot->payload;
	arrival->slot_ref = (uintptr_t)a->slot;
	if (s->net.largest_bytes < a->sample_bytes)
		s->net.largest_bytes = a->sample_bytes;
	r->held.patience_ns -= r->held.patience_ns / 16;
	a->slot = NULL;
	apus_dp_assembly_end(r, a);
	apus_dp_reader_arrive(s, arrival, origin, now);
}

void apus_dp_reader_frags(struct apus_dp_reader_state *state, const struct apus_wire_data_frag *f,
			  const uint8_t *const *payloads, uint32_t count,
			  const struct apus_dp_origin *origin, struct apus_mono now)
{
	struct apus_dp_reader *r = state->reader;
	enum apus_dp_seq_verdict v;
	struct apus_dp_assembly *a;

	apus_counter_add(&r->counters.fragments, count);
	if (state->local || state->shm)
		return;
	state->net.tallies.is_shared |= f->reader.value == 0;
	v = apus_dp_reader_check(state, f->seq);
	if (v == APUS_DP_SEQ_BEYOND)
		return;
	state->net.reports.kept_bytes += count * (f->payload_bytes + APUS_WIRE_OVERHEAD_BYTES);
	if (APUS_UNLIKELY(f->seq == state->net.reports.reordering.watched.seq))
		apus_dp_reader_note_watched(state, origin->is_unicast, f->first, count * f->count,
					    now);
	if (v == APUS_DP_SEQ_DUPLICATE) {
		apus_counter_add(&r->counters.late_fragments, count);
		return;
	}
	apus_dp_reader_note_seen(state, f->seq, f->seq - 1);
	if (apus_dp_window_begin_at(&state->net.window, f->seq))
		apus_dp_reader_keep_asking(state, now);
	if (f->sample_bytes > r->config.payload_bytes_max) {
		if (v == APUS_DP_SEQ_NEW_IN_ORDER && f->seq >= state->net.window.next)
			settle_too_large(state, f->seq, f->sample_bytes, count, now);
		return;
	}
	a = *link_of(state, f->seq);
	if (!a || a->seq != f->seq)
		a = begin(state, f, origin, now);
	if (!a)
		return;
	if (a->sample_bytes != f->sample_bytes || a->fragment_bytes != f->fragment_bytes) {
		apus_counter_add(&r->counters.bad_fragment, 1);
		return;
	}
	fill(r, a, f, payloads, count, now);
	if (a->have == a->fragment_count)
		complete(state, a, origin, now);
	else if (state->reliable && a->wait_ns && a->asked_left == 0)
		apus_dp_reader_queue_ack(state); /* the_next_request_follows_a_complete_answer */
	else if (state->reliable && !state->net.reports.is_on &&
		 !apus_dp_timer_armed(&state->net.timer))
		apus_dp_wheel_arm(&r->worker->wheel, &state->net.timer,
				  apus_mono_add(now, APUS_DP_HOLE_NS));
}
