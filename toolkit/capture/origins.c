/* SPDX-License-Identifier: Apache-2.0 */
/* The changes that the recorder has had of each origin; see origins.h. */
#include "toolkit/capture/origins.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

/* Beyond this, a change that comes again may be recorded again. */
#define RANGES_MAX 8192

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
		*o = (struct recorded_origin){*guid, .had.limit = RANGES_MAX,
					      .lost.limit = RANGES_MAX};
	if (o && tsearch(o, tree, compare_guids))
		return o;
	free(o);
	return NULL;
}

void origin_advance(struct recorded_origin *o, int64_t seq, bool is_loss)
{
	if (is_loss && seq - 1 > o->last_seq) {
		apus_ranges_add(&o->lost, o->last_seq + 1, seq - 1);
		o->missed += (uint64_t)(seq - 1 - o->last_seq);
	}
	apus_ranges_add(&o->had, seq, seq);
	o->last_seq = seq;
}

bool origin_fill(struct recorded_origin *o, int64_t seq)
{
	if (seq == o->last_seq || apus_ranges_has(&o->had, seq))
		return false;
	apus_ranges_add(&o->had, seq, seq);
	o->missed -= apus_ranges_has(&o->lost, seq);
	apus_ranges_remove(&o->lost, seq, seq);
	return true;
}

static void free_origin(void *origin)
{
	struct recorded_origin *o = origin;

	apus_ranges_fini(&o->had);
	apus_ranges_fini(&o->lost);
	free(o);
}

void origins_remove(void **tree, struct recorded_origin *origin)
{
	tdelete(origin, tree, compare_guids);
	free_origin(origin);
}

void origins_free(void *tree)
{
	tdestroy(tree, free_origin);
}
