/* SPDX-License-Identifier: Apache-2.0 */
/* Items of one size: first from the caller's memory, then from the heap if the list may grow. */
#ifndef APUS_DATAPLANE_READER_FREE_LIST_H
#define APUS_DATAPLANE_READER_FREE_LIST_H

#include "base/budget.h"

#include <stdlib.h>
#include <string.h>

/** The caller sets the fields up to `budget`. A free item and a chunk begin with a link. */
struct apus_dp_free_list {
	void *unused;
	uint32_t unused_count, item_bytes;
	uint32_t chunk_bytes; /* by which it grows; 0: it does not */
	struct apus_budget *budget;
	void *first, **chunks;
};

static inline bool apus_dp_free_list_grow(struct apus_dp_free_list *list)
{
	void **chunk = list->chunk_bytes ? malloc(list->chunk_bytes) : NULL;

	if (!chunk || !apus_budget_charge(list->budget, list->chunk_bytes)) {
		free(chunk);
		return false;
	}
	*chunk = list->chunks;
	list->chunks = chunk;
	list->unused = chunk + 1;
	list->unused_count = (list->chunk_bytes - sizeof(*chunk)) / list->item_bytes;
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
		apus_budget_refund(list->budget, list->chunk_bytes);
	}
}

#endif
