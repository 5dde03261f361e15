/* SPDX-License-Identifier: Apache-2.0 */
/* A reader's table of the samples that are being reassembled. frag.c fills it. */
#include "dataplane/reader/internal.h"

struct apus_dp_assembly *apus_dp_assembly_above(struct apus_dp_reader_state *s, apus_seq seq)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_assembly *next = NULL;

	for (uint32_t i = 0; i < r->assembly_end; i++) {
		struct apus_dp_assembly *a = &r->assemblies[i];

		if (a->state == s && a->sample.seq > seq &&
		    (!next || a->sample.seq < next->sample.seq))
			next = a;
	}
	return next;
}

/* Which assembly gives way when all places are taken; NULL if none does. */
static struct apus_dp_assembly *choose(const struct apus_dp_reader_state *s, apus_seq seq,
				       struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_assembly *oldest = &r->assemblies[0], *latest = NULL;

	for (uint32_t i = 0; i < r->config.assembly_max; i++) {
		struct apus_dp_assembly *a = &r->assemblies[i];

		if (apus_mono_before(a->last, oldest->last))
			oldest = a;
		if (a->state == s ? a->sample.seq > seq
				  : !s->assembly_count && apus_dp_assembly_above(a->state, 0) != a)
			latest = !latest || a->sample.seq > latest->sample.seq ? a : latest;
	}
	return !oldest->state->reliable ||
			       now.ns - oldest->last.ns >= APUS_DP_STALE_NS + r->patience_ns
		       ? oldest
		       : latest;
}

/* Nothing completes the older samples of a best-effort writer, so they take no further places. */
struct apus_dp_assembly *apus_dp_assembly_place(const struct apus_dp_reader_state *s, apus_seq seq,
						struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	const bool may_add = s->reliable || s->assembly_count < r->config.assembly_max;
	const uint32_t places = may_add && apus_dp_reader_may_hold(s) ? r->assembly_capacity
								      : r->config.assembly_max;

	for (uint32_t i = 0; i < places; i++)
		if (!r->assemblies[i].state)
			return &r->assemblies[i];
	return places ? choose(s, seq, now) : NULL;
}

void apus_dp_assembly_end(struct apus_dp_reader *r, struct apus_dp_assembly *a)
{
	if (a->sample.slot) {
		apus_dp_slot_release(r, a->sample.slot);
		apus_counter_add(&r->counters.incomplete, 1);
	}
	a->state->assembly_count--;
	a->state = NULL;
	if (a >= r->assemblies + r->config.assembly_max) {
		r->held_count--;
		r->held_bytes -= a->sample_bytes;
	}
	while (r->assembly_end && !r->assemblies[r->assembly_end - 1].state)
		r->assembly_end--;
}

void apus_dp_reader_sweep_fragments(struct apus_dp_reader_state *state)
{
	struct apus_dp_reader *r = state->reader;

	for (uint32_t i = 0; state->assembly_count && i < r->assembly_end; i++) {
		struct apus_dp_assembly *a = &r->assemblies[i];

		if (a->state != state)
			continue;
		if (apus_dp_window_check(&state->window, a->sample.seq) != APUS_DP_SEQ_DUPLICATE &&
		    state->match_id)
			continue;
		apus_dp_assembly_end(r, a);
	}
}
