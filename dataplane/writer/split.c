/* SPDX-License-Identifier: Apache-2.0 */
/* Which crowds are split; see split.h. */
#include "dataplane/writer/split.h"

#include "dataplane/filter/index.h"

#include <string.h>

/* Each change for all readers adds this to a debt, and each filtered sample pays 1. Splitting ends at the first
 * mark, and returns when all is paid. */
#define UNFILTERED_COST 16
#define DEBT_MARK       (8 * UNFILTERED_COST)
#define DEBT_MAX        1024

/* True if no sample passes two filters of the index. */
static bool is_disjoint(const struct apus_dp_filter_index *index)
{
	const struct apus_dp_index_column *c = index->columns;

	if (index->rest_count || index->column_count != 1)
		return false;
	if (c->kind == APUS_DP_INDEX_RANGES)
		return c->lows != NULL;
	for (uint32_t i = 0; i < c->count; i++)
		if (c->values[i].count > 1)
			return false;
	return true;
}

/* Readers without reports would lose the congestion control that they have together. A multicast group has its own
 * rules for who shares a subflow. */
static bool has_distinct_filters(struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	uint32_t *is_taken = w->filtering.passed;

	memset(is_taken, 0, w->filtering.index->filter_count * sizeof(*is_taken));
	APUS_DP_EACH_MEMBER (s, w, d)
		if (!apus_dp_is_filtered(s) || s->net.reach.place ||
		    (s->rules != APUS_DP_RULES_REPORTS && s->rules != APUS_DP_RULES_BEST_EFFORT) ||
		    is_taken[s->match->filter_id]++)
			return false;
	return true;
}

bool apus_dp_writer_find_splits(struct apus_dp_writer *w, uint32_t first)
{
	const struct apus_dp_publisher *g = w->config.publisher;
	struct apus_dp_writer_splits *splits = &w->routes.splits;
	bool has_found = false;

	splits->has_candidate &= first > 0;
	/* The readers of sets and of an ordered group wait for GAPs. */
	if (!w->filtering.index || w->config.directed ||
	    (g && (g->coherent_access || g->ordered_access)))
		return false;
	for (uint32_t i = first; i < w->routes.network_count; i++) {
		const struct apus_dp_destination *d = &w->routes.destinations[i];

		if (d->state_count < APUS_DP_SPLIT_READERS || !has_distinct_filters(w, d))
			continue;
		if (!splits->has_candidate && !is_disjoint(w->filtering.index))
			return false;
		splits->has_candidate = true;
		APUS_DP_EACH_MEMBER (s, w, d)
			has_found = s->is_split = !splits->is_off;
	}
	return has_found;
}

static int64_t debt_of(const struct apus_dp_writer *w)
{
	return apus_seq_max(w->routes.splits.paid_at - w->filtering.evaluated, 0);
}

void apus_dp_writer_count_unfiltered(struct apus_dp_writer *w)
{
	struct apus_dp_writer_splits *splits = &w->routes.splits;

	if (!splits->has_candidate)
		return;
	splits->paid_at =
		w->filtering.evaluated + apus_seq_min(debt_of(w) + UNFILTERED_COST, DEBT_MAX);
	if (!splits->is_off && debt_of(w) > DEBT_MARK)
		apus_dp_wheel_arm_by(&w->worker->wheel, &w->timers.gap, (struct apus_mono){1});
}

bool apus_dp_writer_review_splits(struct apus_dp_writer *w)
{
	struct apus_dp_writer_splits *splits = &w->routes.splits;
	const bool is_off = debt_of(w) > (splits->is_off ? 0 : DEBT_MARK);

	if (is_off == splits->is_off)
		return false;
	splits->is_off = is_off;
	return true;
}
