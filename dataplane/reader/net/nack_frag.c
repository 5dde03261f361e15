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
/* Requested at a time, because a writer may answer at full speed (scene standard/tunnel,
 * requests_for_fragments_share_one_budget). */
#define ASK_BYTES       ((uint32_t)128 * 1024)
#define ASK_SAMPLES     16
#define NACK_FRAG_BYTES 72

/* How long a request has for its answer (scenes uplink/late-asker and standard/large). */
static int64_t time_to_answer(const struct apus_dp_assembly *a)
{
	const int64_t known_ns = a->state->net.frag_answer_ns;
	const int64_t ns = known_ns ? known_ns * 3 / 2 + APUS_NS_PER_MS : AGAIN_FIRST_NS;

	if (a->wait_ns && !a->answered)
		return apus_seq_min(2 * a->wait_ns, SILENT_MAX_NS);
	return apus_seq_min(apus_seq_max(ns, AGAIN_MIN_NS), AGAIN_MAX_NS);
}

/* How many of the first fragments can no longer be on their way. */
static uint32_t count_due(const struct apus_dp_assembly *a, struct apus_mono now)
{
	const int64_t pause_ns = now.ns - a->last.ns;
	/* Until a HEARTBEAT names the sample, its end may be unsent or queued (scene standard/paced). */
	const bool is_sent = a->highest == a->fragment_count ||
			     a->seq <= a->state->net.window.highest || pause_ns >= AGAIN_FIRST_NS;
	/* All samples wait for the oldest, so a HEARTBEAT cuts its back-off short (scene standard/tunnel). */
	const int64_t wait_ns = apus_seq_min(
		a->wait_ns, a == a->state->net.assemblies ? WHOLE_AGAIN_NS : SILENT_MAX_NS);

	if (a->asked_left && (now.ns - a->asked_at.ns < wait_ns ||
			      pause_ns < apus_seq_max(wait_ns / 2, BROKEN_OFF_NS)))
		return 0;
	if (!a->wait_ns && !a->settled && pause_ns < QUIET_NS)
		return a->highest;
	return is_sent ? a->fragment_count : 0;
}

/* One NACK_FRAG: the first missing fragments, at most 256 and within the budget. */
static void ask_for(struct apus_dp_reader_state *s, struct apus_dp_assembly *a, uint32_t *budget,
		    struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_wire_nack_frag n = {.reader = r->eid, .writer = s->eid, .seq = a->seq};
	const uint32_t end_k = count_due(a, now);
	uint32_t count = 0;

	for (uint32_t k = 0; (k = apus_dp_find_bit(a->bits, k, end_k, false)) < end_k && *budget;
	     k++) {
		if (n.set.base == 0)
			n.set.base = k + 1;
		if (!apus_wire_fragset_add(&n.set, k + 1))
			break;
		count++;
		*budget -= a->fragment_bytes < *budget ? a->fragment_bytes : *budget;
	}
	if (count == 0)
		return;
	a->wait_ns = time_to_answer(a);
	a->answered = false;
	a->asked_left = count;
	a->asked_at = now;
	n.count = ++s->net.frag_count;
	if (!apus_wire_nack_frag(
		    apus_dp_out_at(&r->worker->out, &s->net.addr, &s->prefix, NACK_FRAG_BYTES), &n))
		apus_counter_add(&r->counters.nack_frags_sent, 1);
}

void apus_dp_reader_spare_fragmented(struct apus_dp_reader_state *s, struct apus_wire_seqset *set,
				     struct apus_mono now)
{
	const struct apus_wire_seqset missing = *set;
	const struct apus_dp_assembly *a = s->net.assemblies;
	uint32_t left = s->net.lacks_place ? 1 : ASK_SAMPLES;
	uint32_t places = now.ns - s->net.whole_asked.ns < WHOLE_AGAIN_NS
				  ? 0
				  : s->reader->config.assembly_max;

	*set = (struct apus_wire_seqset){.base = missing.base};
	for (apus_seq seq = set->base; seq < set->base + missing.num_bits && left && places;
	     seq++) {
		while (a && a->seq < seq)
			a = a->next;
		left -= apus_wire_seqset_test(&missing, seq);
		if (apus_wire_seqset_test(&missing, seq) && (!a || a->seq != seq))
			places -= apus_wire_seqset_add(set, seq);
	}
	if (set->num_bits)
		s->net.whole_asked = now;
}

void apus_dp_reader_send_nack_frags(struct apus_dp_reader_state *s, struct apus_mono now)
{
	uint32_t budget = ASK_BYTES, left = ASK_SAMPLES;

	for (struct apus_dp_assembly *a = s->net.assemblies; a && left--; a = a->next) {
		ask_for(s, a, &budget, now);
		apus_dp_wheel_arm_by(&s->reader->worker->wheel, &s->net.timer,
				     apus_mono_add(now, a->wait_ns ? a->wait_ns : AGAIN_FIRST_NS));
	}
}
