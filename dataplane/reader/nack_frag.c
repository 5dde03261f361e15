/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Requests for fragments, to a writer that gets no reports (RTPS 2.5 §8.3.7.10).
 *
 * A NACK_FRAG names up to 256 missing fragments, and no more than fit a small socket buffer.
 * The next request leaves when those have come,
 * when a HEARTBEAT says that no more are on their way, or after a pause.
 */
#include "dataplane/reader/internal.h"

/* A fragment that came less than this ago means that more may be on their way. */
#define QUIET_NS (1 * APUS_NS_PER_MS)
/* An answer that has begun and then paused for so long is over. */
#define BROKEN_OFF_NS (2 * APUS_NS_PER_MS)
/* Pause after which what is still missing is asked for again: at first; once it is known how long the writer
 * takes to answer, a little longer than that. While nothing comes at all it doubles. */
#define AGAIN_FIRST_NS (10 * APUS_NS_PER_MS)
#define AGAIN_MIN_NS   (3 * APUS_NS_PER_MS)
#define AGAIN_MAX_NS   (20 * APUS_NS_PER_MS)
#define SILENT_MAX_NS  (APUS_NS_PER_SEC / 2)
/* While samples are being put together others are asked for as a whole no more often than that. Interop: a Fast DDS
 * 2.9.1 writer sends all of them again each time. */
#define WHOLE_AGAIN_NS (50 * APUS_NS_PER_MS)
/* Requested at a time, because a writer may answer at full speed. */
#define ASK_BYTES       ((uint32_t)128 * 1024)
#define ASK_SAMPLES     16
#define NACK_FRAG_BYTES 72

/* What was asked for last may still come. */
static bool is_under_way(const struct apus_dp_assembly *a, struct apus_mono now)
{
	int64_t pause_ns = a->wait_ns / 2 > BROKEN_OFF_NS ? a->wait_ns / 2 : BROKEN_OFF_NS;

	if (!a->asked || a->asked_left == 0 || a->settled)
		return false;
	return now.ns - a->asked_at.ns < a->wait_ns ||
	       (a->answered && now.ns - a->last.ns < pause_ns);
}

/* How long a request has for its answer. */
static int64_t time_to_answer(const struct apus_dp_assembly *a)
{
	int64_t ns = a->state->frag_answer_ns;

	if (a->asked && !a->answered && a->wait_ns)
		return a->wait_ns * 2 < SILENT_MAX_NS ? a->wait_ns * 2 : SILENT_MAX_NS;
	if (ns == 0)
		return AGAIN_FIRST_NS;
	ns += ns / 2 + APUS_NS_PER_MS;
	if (ns < AGAIN_MIN_NS)
		return AGAIN_MIN_NS;
	return ns < AGAIN_MAX_NS ? ns : AGAIN_MAX_NS;
}

/* One NACK_FRAG: the first missing fragments, at most 256 and within the budget. Of a sample that may
 * still be arriving only the holes. False if nothing is to be asked for now. */
static bool ask_for(struct apus_dp_reader_state *s, struct apus_dp_assembly *a, uint32_t *budget,
		    struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_wire_nack_frag n = {.reader = r->eid, .writer = s->eid, .seq = a->sample.seq};
	/* On a slow link every fragment is followed by a pause. An Apus writer says when it is done. */
	bool has_paused =
		now.ns - a->last.ns >= QUIET_NS && (a->asked || !apus_wire_peer_is_apus(&s->peer));
	/* Until a HEARTBEAT names the sample, its end may be unsent or queued (scene standard/paced). */
	bool is_sent = a->settled || a->highest == a->fragment_count ||
		       a->sample.seq <= s->window.highest || now.ns - a->last.ns >= AGAIN_FIRST_NS;
	bool quiet = a->settled || has_paused || (a->asked && a->asked_left == 0);
	bool repeated;
	uint32_t end_k = quiet ? a->fragment_count : a->highest;

	if (is_under_way(a, now) || (quiet && !is_sent))
		return false;
	repeated = a->asked && a->asked_left && !a->settled;
	a->asked_left = 0;
	for (uint32_t k = 0; k < end_k && *budget; k++) {
		if (apus_dp_assembly_has(a, k))
			continue;
		if (n.set.base == 0)
			n.set.base = k + 1;
		if (!apus_wire_fragset_add(&n.set, k + 1))
			break;
		a->asked_left++;
		*budget -= a->fragment_bytes < *budget ? a->fragment_bytes : *budget;
	}
	if (n.set.base == 0)
		return false;
	a->wait_ns = time_to_answer(a);
	a->asked = true;
	a->repeated = repeated;
	a->answered = false;
	a->asked_at = now;
	a->settled = false;
	n.count = ++s->frag_count;
	return apus_wire_nack_frag(
		       apus_dp_out_at(&r->worker->out, &s->addr, &s->prefix, NACK_FRAG_BYTES),
		       &n) == 0;
}

void apus_dp_reader_settle_fragments(struct apus_dp_reader_state *state, apus_seq last)
{
	struct apus_dp_reader *r = state->reader;
	bool asks = false;

	if (state->peer.quirks & APUS_QUIRK_HEARTBEATS_ASIDE)
		return;
	for (uint32_t i = 0; i < r->assembly_end; i++) {
		struct apus_dp_assembly *a = &r->assemblies[i];

		if (a->state == state && a->sample.seq <= last && !a->asked)
			asks = a->settled = true;
	}
	/* What room was refused to comes back for room: that must not turn in circles. */
	if (asks && !r->any_refused)
		apus_dp_reader_queue_ack(state);
}

/* Leaves the first `count` bits of those that are set. */
static void keep_first(struct apus_wire_seqset *set, uint32_t count)
{
	uint32_t end = 0;

	for (uint32_t i = 0; i < set->num_bits; i++) {
		if (!apus_wire_bit_test(set->bitmap, i))
			continue;
		if (count == 0) {
			set->bitmap[i / 32] &= ~(UINT32_C(1) << (31 - i % 32));
			continue;
		}
		count--;
		end = i + 1;
	}
	set->num_bits = end;
}

void apus_dp_reader_spare_fragmented(struct apus_dp_reader_state *state,
				     struct apus_wire_seqset *set, struct apus_mono now)
{
	struct apus_dp_reader *r = state->reader;

	keep_first(set, state->lacks_place ? 1 : ASK_SAMPLES);
	for (uint32_t i = 0; i < r->assembly_end; i++) {
		struct apus_dp_assembly *a = &r->assemblies[i];
		apus_seq bit = a->sample.seq - set->base;

		if (a->state == state && bit >= 0 && bit < (apus_seq)set->num_bits)
			set->bitmap[bit / 32] &= ~(UINT32_C(1) << (31 - bit % 32));
	}
	keep_first(set,
		   now.ns - state->whole_asked.ns < WHOLE_AGAIN_NS ? 0 : r->config.assembly_max);
	if (set->num_bits)
		state->whole_asked = now;
}

void apus_dp_reader_send_nack_frags(struct apus_dp_reader_state *state, struct apus_mono now)
{
	struct apus_dp_reader *r = state->reader;
	uint32_t budget = ASK_BYTES, left = ASK_SAMPLES;
	int64_t wait_ns = SILENT_MAX_NS;
	struct apus_mono due;

	for (struct apus_dp_assembly *a = apus_dp_assembly_above(state, 0); a && left--;
	     a = apus_dp_assembly_above(state, a->sample.seq)) {
		int64_t own_ns;

		if (ask_for(state, a, &budget, now))
			apus_counter_add(&r->counters.nack_frags_sent, 1);
		own_ns = a->asked ? a->wait_ns : AGAIN_FIRST_NS;
		wait_ns = own_ns < wait_ns ? own_ns : wait_ns;
	}
	due = apus_mono_add(now, wait_ns);
	apus_dp_wheel_arm_by(&r->worker->wheel, &state->timer, due);
}
