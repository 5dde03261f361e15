/* SPDX-License-Identifier: Apache-2.0 */
/* The steps that each sample takes through the readers' filters; the rest is in filter.c. */
#ifndef APUS_DATAPLANE_WRITER_SELECT_H
#define APUS_DATAPLANE_WRITER_SELECT_H

#include "dataplane/writer/internal.h"

/** An entry has the results for so many states. It says whether `few` and `many` have more. */
#define APUS_DP_RESULTS_IN_ENTRY 32

/** Both are for the results that do not fit into the entry. */
bool apus_dp_writer_has_room_for_result(struct apus_dp_writer *w, uint32_t slot);
void apus_dp_writer_note_passed(struct apus_dp_writer *w, struct apus_dp_entry *e, uint32_t idx);
/** Selects the destinations of a change that no filter is evaluated for. */
void apus_dp_writer_select_all(struct apus_dp_writer *w, uint32_t slot, apus_seq from);
/** apus_dp_writer_follow() for each filter that the index finds. */
uint32_t apus_dp_writer_follow_index(struct apus_dp_writer *w, struct apus_dp_entry *e,
				     apus_seq from);

/** Selects the destinations of a filter that the sample has passed. Returns for how many remote
 *  destinations the sample is news. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_writer_follow(struct apus_dp_writer *w,
							 struct apus_dp_entry *e, size_t id,
							 apus_seq from)
{
	const struct apus_dp_writer_filtering *f = &w->filtering;
	const struct apus_dp_writer_follower *it = f->followers + f->first[id],
					     *end = f->followers + f->first[id + 1];
	uint32_t count = 0;

	for (; it != end; it++) {
		struct apus_dp_writer_state *s = it->state;
		const bool is_news = apus_dp_writer_pass(w, it->destination, e->seq, from);

		if (APUS_UNLIKELY(!s))
			continue;
		if (APUS_LIKELY(s->idx < APUS_DP_RESULTS_IN_ENTRY))
			e->passed |= UINT32_C(1) << s->idx;
		else
			apus_dp_writer_note_passed(w, e, s->idx);
		s->rejected--;
		count += is_news;
	}
	return count;
}

/** apus_dp_writer_select() for the entry of a slot. A filter that cannot be evaluated passes. */
static APUS_ALWAYS_INLINE void apus_dp_writer_select_inline(struct apus_dp_writer *w, uint32_t slot,
							    struct apus_dp_entry *e, uint8_t kind,
							    apus_seq from)
{
	const struct apus_dp_writer_filtering *f = &w->filtering;
	const struct apus_dp_filter_index *index = f->index;
	uint32_t news = 0;

	if (APUS_UNLIKELY(kind != APUS_ALIVE || !index ||
			  (w->states_used > APUS_DP_RESULTS_IN_ENTRY &&
			   !apus_dp_writer_has_room_for_result(w, slot)))) {
		apus_dp_writer_select_all(w, slot, from);
		return;
	}
	e->passed = 0;
	e->evaluated = true;
	w->filtering.evaluated++;
	if (f->uses_index) {
		news = apus_dp_writer_follow_index(w, e, from);
	} else {
		for (size_t id = 0; id < index->filter_count; id++) {
			const enum apus_dp_verdict result = apus_dp_predicate_eval(
				index->filters[id], e->payload, e->payload_bytes);

			if (APUS_UNLIKELY(result == APUS_DP_ERROR))
				e->unsure = true;
			if (result != APUS_DP_REJECT)
				news += apus_dp_writer_follow(w, e, id, from);
		}
	}
	apus_counter_add(&w->counters.filtered, f->remote_count - news);
}

#endif
