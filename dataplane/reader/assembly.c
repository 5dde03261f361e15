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
