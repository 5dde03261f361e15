/* SPDX-License-Identifier: Apache-2.0 */
/* The changes that the recorder has had of each origin; see origins.h. */
#include "tools/record/origins.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

/* Further gaps stay missed. */
#define GAPS_MAX 4096

struct origin_gap {
	int64_t first, last;
	bool is_loss;
};

static int compare_guids(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct apus_guid));
}

struct recorded_origin *origins_find(void **tree, const struct apus_guid *guid)
{
	struct recorded_origin **node = tfind(guid, tree, compare_guids), *o;

	if (node)
		return *node;
	o = calloc(1, sizeof(*o));
	if (o)
		o->guid = *guid;
	if (o && tsearch(o, tree, compare_guids))
		return o;
	free(o);
	return NULL;
}

static void add_gap(struct recorded_origin *o, struct origin_gap gap)
{
	struct origin_gap *gaps = gap.first <= gap.last && o->gap_count < GAPS_MAX
					  ? reallocarray(o->gaps, o->gap_count + 1, sizeof(gap))
					  : NULL;

	if (!gaps)
		return;
	o->gaps = gaps;
	gaps[o->gap_count++] = gap;
}

void origin_advance(struct recorded_origin *o, int64_t seq, bool is_loss)
{
	add_gap(o, (struct origin_gap){o->last_seq + 1, seq - 1, is_loss});
	o->missed += is_loss ? (uint64_t)(seq - 1 - o->last_seq) : 0;
	o->last_seq = seq;
}

bool origin_fill(struct recorded_origin *o, int64_t seq)
{
	for (size_t i = 0; i < o->gap_count; i++) {
		const struct origin_gap gap = o->gaps[i];

		if (seq < gap.first || seq > gap.last)
			continue;
		o->gaps[i].first = seq + 1;
		if (seq == gap.last)
			o->gaps[i] = o->gaps[--o->gap_count];
		add_gap(o, (struct origin_gap){gap.first, seq - 1, gap.is_loss});
		o->missed -= gap.is_loss;
		return true;
	}
	return false;
}

static void free_origin(void *origin)
{
	free(((struct recorded_origin *)origin)->gaps);
	free(origin);
}

void origins_free(void *tree)
{
	tdestroy(tree, free_origin);
}
