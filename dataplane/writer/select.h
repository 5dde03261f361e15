/* SPDX-License-Identifier: Apache-2.0 */
/* The steps that each sample takes through the readers' filters; the rest is in filter.c. */
#ifndef APUS_DATAPLANE_WRITER_SELECT_H
#define APUS_DATAPLANE_WRITER_SELECT_H

#include "dataplane/writer/log.h"

/** An entry has the results for so many states. It says whether `many` has more. */
#define APUS_DP_RESULTS_IN_ENTRY 32

/** Both are for the results that do not fit into the entry. */
bool apus_dp_writer_has_room_for_result(struct apus_dp_writer *w, uint32_t slot);
void apus_dp_writer_note_passed(struct apus_dp_writer *w, struct apus_dp_entry *e, uint32_t idx);
/** Selects the destinations of a change that no filter is evaluated for. */
void apus_dp_writer_select_all(struct apus_dp_writer *w, uint32_t slot);
/** apus_dp_writer_follow() for each filter that the index finds. */
uint32_t apus_dp_writer_follow_index(struct apus_dp_writer *w, struct apus_dp_entry *e);

/** Notes that a sample has passed the filter of a reader. */
static inline void apus_dp_writer_keep_result(struct apus_dp_writer *w, struct apus_dp_entry *e,
					      const struct apus_dp_writer_state *s)
{
	if (APUS_LIKELY(s->idx < APUS_DP_RESULTS_IN_ENTRY))
		e->passed |= UINT32_C(1) << s->idx;
	else
		apus_dp_writer_note_passed(w, e, s->idx);
}

/** Selects the destinations of a filter that the sample has passed. Returns for how many remote
 *  destinations the sample is news. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_writer_follow(struct apus_dp_writer *w,
							 struct apus_dp_entry *e, size_t id)
{
	const struct apus_dp_writer_filtering *f = &w->filtering;
	const struct apus_dp_writer_follower *it = f->followers + f->first[id],
					     *end = f->followers + f->first[id + 1];
	uint32_t count = 0;

	for (; it != end; it++) {
		struct apus_dp_writer_state *s = it->state;
		const bool is_news = apus_dp_writer_pass(w, it->destination, e->seq);

		count += is_news && (s || it->destination->selection);
		if (APUS_UNLIKELY(!s))
			continue;
		apus_dp_writer_keep_result(w, e, s);
		s->rejected--;
	}
	return count;
}

/** The same for a set of filters, and for the readers of logs. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_writer_follow_set(struct apus_dp_writer *w,
							     struct apus_dp_entry *e, uint64_t set)
{
	uint32_t count = 0;

	for (struct apus_dp_log *log = w->routes.logs; log; log = log->next) {
		uint64_t mask = 0;

		for (uint64_t rest = set; rest; rest &= rest - 1)
			mask |= log->by_filter[(unsigned)__builtin_ctzll(rest)];
		log->selected |= mask;
		count += apus_dp_count_readers(mask);
	}
	for (set &= w->filtering.followed; set; set &= set - 1)
		count += apus_dp_writer_follow(w, e, (size_t)__builtin_ctzll(set));
	return count;
}

/** Evaluates the filters for a sample, and selects the destinations that want it.
 *  A filter that cannot be evaluated passes. */
static APUS_ALWAYS_INLINE void apus_dp_writer_select(struct apus_dp_writer *w, uint32_t slot,
						     struct apus_dp_entry *e, uint8_t kind)
{
	const struct apus_dp_writer_filtering *f = &w->filtering;
	const struct apus_dp_filter_index *index = f->index;
	struct apus_dp_filter_set set = {0};
	uint32_t news = 0;

	w->routes.locals.count = w->routes.locals.open_count;
	if (APUS_UNLIKELY(kind != APUS_ALIVE || !index ||
			  (w->readers.states_used > APUS_DP_RESULTS_IN_ENTRY &&
			   !apus_dp_writer_has_room_for_result(w, slot)))) {
		apus_dp_writer_select_all(w, slot);
		return;
	}
	e->passed = 0;
	e->evaluated = true;
	w->filtering.evaluated++;
	if (index->filter_count == 1 && !index->column_count)
		apus_dp_filter_set_try(&set, index, 0, e->payload, e->payload_bytes);
	else if (index->filter_count <= APUS_DP_INDEX_SET_MAX)
		set = apus_dp_filter_index_match_set(index, e->payload, e->payload_bytes);
	else
		news = apus_dp_writer_follow_index(w, e);
	if (APUS_UNLIKELY(set.is_unsure))
		e->unsure = true;
	if (set.passed)
		news = apus_dp_writer_follow_set(w, e, set.passed);
	apus_counter_add(&w->counters.filtered, f->remote_count - news);
}

#endif
