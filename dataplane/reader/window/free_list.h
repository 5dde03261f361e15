/* SPDX-License-Identifier: Apache-2.0 */
/* Items of one size: first from the caller's memory, then from the heap if the list may grow. */
#ifndef APUS_DATAPLANE_READER_FREE_LIST_H
#define APUS_DATAPLANE_READER_FREE_LIST_H

#include "base/budget.h"

#include <stdlib.h>
#include <string.h>

#define APUS_DP_FREE_LIST_CHUNK_BYTES 8192

/** The caller sets the fields up to `budget`. A free item and a chunk begin with a link. */
struct apus_dp_free_list {
	void *unused;
	uint32_t unused_count, item_bytes;
	bool grows;
	struct apus_budget *budget;
	void *first, **chunks;
};

static inline bool apus_dp_free_list_grow(struct apus_dp_free_list *list)
{
	void **chunk = list->grows ? malloc(APUS_DP_FREE_LIST_CHUNK_BYTES) : NULL;

	if (!chunk || !apus_budget_charge(list->budget, APUS_DP_FREE_LIST_CHUNK_BYTES)) {
		free(chunk);
		return false;
	}
	*chunk = list->chunks;
	list->chunks = chunk;
	list->unused = chunk + 1;
	list->unused_count = (APUS_DP_FREE_LIST_CHUNK_BYTES - sizeof(*chunk)) / list->item_bytes;
	return true;
}

/** Returns NULL without memory. */
static inline void *apus_dp_free_list_get(struct apus_dp_free_list *list)
{
	char *item = list->first;

	if (item) {
		memcpy(&list->first, item, sizeof(list->first));
	} else if (list->unused_count || apus_dp_free_list_grow(list)) {
		item = list->unused;
		list->unused = item + list->item_bytes;
		list->unused_count--;
	}
	return item;
}

static inline void apus_dp_free_list_put(struct apus_dp_free_list *list, void *item)
{
	memcpy(item, &list->first, sizeof(list->first));
	list->first = item;
}

static inline void apus_dp_free_list_fini(struct apus_dp_free_list *list)
{
	for (void **chunk; (chunk = list->chunks); free(chunk)) {
		list->chunks = *chunk;
		apus_budget_refund(list->budget, APUS_DP_FREE_LIST_CHUNK_BYTES);
	}
}

#endif
