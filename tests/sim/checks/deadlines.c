/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the deadlines that an endpoint must report as missed; see checks.h. */
#include "tests/sim/checks/checks.h"

#include <string.h>

static void add_misses(const struct item *item, struct range last, struct range next,
		       struct range *misses)
{
	if (!last.most)
		return;
	misses->least += MAX(next.least - last.most - CLOCK_SLACK_NS, 0) / item->deadline;
	misses->most += (next.most - last.least + CLOCK_SLACK_NS) / item->deadline;
}

void renew_deadline(const struct item *item, uint32_t key, struct range time)
{
	struct record *record = record_of(item);

	add_misses(item, record->renewed[key], time, &record->misses);
	record->renewed[key] = time;
}

/* An instance that is disposed, or has no live writer, misses no deadlines. */
static bool may_pause(const struct item *item)
{
	EACH_OF (item->parent, WRITER, w)
		if (item->kind == READER &&
		    (!survives(w) || has_ended(w, item) || w->liveliness != NEVER))
			return true;
	return item->ends;
}

void check_deadlines(const struct item *item, int64_t reported, struct range time)
{
	struct range misses = record_of(item)->misses;

	/* The ledger knows only the samples that the application has taken, and when they arrived. */
	if (world_is_real || (item->kind == READER && (item->depth || item->refilter != NEVER ||
						       item->lifespan != NEVER || item->coherent)))
		return;
	/* A period begins when the worker stores the sample, which may be long after the call. */
	if (item->kind == WRITER &&
	    strcmp(scene_setting(node_of(item), "send.thread", ""), "worker") == 0)
		return;
	for (int64_t key = 0; key <= item->keys; key++)
		add_misses(item, record_of(item)->renewed[key], time, &misses);
	check(DEADLINES, reported <= misses.most && (reported >= misses.least || may_pause(item)),
	      item, "it reports %jd missed deadlines, and not %jd to %jd", reported, misses.least,
	      misses.most);
}
