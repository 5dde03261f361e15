/* SPDX-License-Identifier: Apache-2.0 */
/* A reader's table of the samples that are being reassembled. frag.c fills it. */
#include "dataplane/reader/internal.h"

/* Which assembly gives way when all places are taken; NULL if none does
 * (a_stalled_sample_gives_way, a_writer_without_a_place_takes_one_from_another). */
static struct apus_dp_assembly *choose(const struct apus_dp_reader_state *s, apus_seq seq,
				       struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_assembly *oldest = &r->held.assemblies[0], *latest = NULL;

	for (uint32_t i = 0; i < r->config.assembly_max; i++) {
		struct apus_dp_assembly *a = &r->held.assemblies[i];

		if (apus_mono_before(a->last, oldest->last))
			oldest = a;
		if (a->state == s ? a->seq > seq
				  : !s->net.assembly_count && a->state->net.assemblies != a)
			latest = !latest || a->seq > latest->seq ? a : latest;
	}
	return !oldest->state->reliable || apus_dp_assembly_is_stale(oldest, now) ? oldest : latest;
}

/* Nothing completes the older samples of a best-effort writer, so they take no further places
 * (a_best_effort_writer_gets_no_further_places). */
struct apus_dp_assembly *apus_dp_assembly_place(const struct apus_dp_reader_state *s, apus_seq seq,
						struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	const bool may_add = s->reliable || s->net.assembly_count < r->config.assembly_max;
	const uint32_t places = may_add && apus_dp_reader_may_hold(s) ? r->held.assembly_capacity
								      : r->config.assembly_max;

	for (uint32_t i = 0; i < places; i++)
		if (!r->held.assemblies[i].state)
			return &r->held.assemblies[i];
	return places ? choose(s, seq, now) : NULL;
}

void apus_dp_assembly_end(struct apus_dp_reader *r, struct apus_dp_assembly *a)
{
	if (a->slot) {
		apus_dp_slot_release(r, a->slot);
		apus_counter_add(&r->counters.incomplete, 1);
	}
	APUS_LIST_REMOVE(a->state->net.assemblies, a, next);
	a->state->net.assembly_count--;
	a->state = NULL;
	if (a >= r->held.assemblies + r->config.assembly_max) {
		r->held.count--;
		r->held.bytes -= a->sample_bytes;
	}
}

void apus_dp_reader_sweep_fragments(struct apus_dp_reader_state *s)
{
	for (struct apus_dp_assembly *a = s->net.assemblies; a; a = a->next)
		if (!s->match_id || a->seq < s->net.window.next ||
		    apus_dp_ranges_find(&s->net.window.ahead, a->seq))
			apus_dp_assembly_end(s->reader, a);
}
