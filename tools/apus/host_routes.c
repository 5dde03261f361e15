/* SPDX-License-Identifier: Apache-2.0 */
/* Asking the host's participants about their matches; see host_routes.h. */
#include "tools/apus/host_routes.h"

#include <stdlib.h>
#include <string.h>

#include <apus/host.h>

/* A stopped process does not hold a listing up for longer. */
#define ASK_NS INT64_C(500000000)

static bool keep(const struct apus_host_row *row, void *user)
{
	struct host_routes *table = user;

	if (row->kind != APUS_HOST_LENT && row->kind != APUS_HOST_NETWORK)
		return true;
	if (table->count == table->capacity) {
		size_t capacity = table->capacity ? 2 * table->capacity : 64;
		void *grown = realloc(table->items, capacity * sizeof(*table->items));

		if (!grown)
			return false;
		table->items = grown;
		table->capacity = capacity;
	}
	table->items[table->count++] =
		(struct host_route){row->writer, row->reader,
				    row->kind == APUS_HOST_LENT ? (int)APUS_SHM_USED : row->reason};
	return true;
}

static int by_pair(const void *a, const void *b)
{
	return memcmp(a, b, offsetof(struct host_route, reason));
}

void host_routes_ask(struct host_routes *table, const char *directory)
{
	(void)apus_host_visit(*directory ? directory : NULL, ASK_NS, keep, table);
	if (table->count)
		qsort(table->items, table->count, sizeof(*table->items), by_pair);
}

void host_routes_fini(struct host_routes *table)
{
	free(table->items);
	*table = (struct host_routes){0};
}

const char *host_routes_text(const struct host_routes *table, const struct apus_guid *writer,
			     const struct apus_guid *reader, int announced)
{
	struct host_route key = {*writer, *reader, 0};
	const struct host_route *found =
		table->count ? bsearch(&key, table->items, table->count, sizeof(key), by_pair)
			     : NULL;
	int reason = found ? found->reason : announced;

	if (reason == APUS_SHM_USED)
		return "used, instead of these addresses";
	return reason == APUS_SHM_POSSIBLE
		       ? "possible, but neither side answers in our shm.directory"
		       : apus_shm_reason_text(reason);
}
