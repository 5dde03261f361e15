/* SPDX-License-Identifier: Apache-2.0 */
/* Asking the host's participants about their matches; see host_routes.h. */
#include "tools/apus/host_routes.h"

#include <stdlib.h>
#include <string.h>

#include <apus/host.h>

/* A stopped process does not hold a listing up for longer. */
#define ASK_NS INT64_C(500000000)

#define PREFIX_BYTES 12

/* An entry without a reader says that a participant has answered. Its socket is named after its GUID prefix. */
static struct host_route answer_of(const char *name)
{
	struct host_route route = {.reason = APUS_SHM_POSSIBLE};

	for (size_t i = 0; i < PREFIX_BYTES && strlen(name) == (size_t)2 * PREFIX_BYTES; i++)
		route.writer.bytes[i] =
			(uint8_t)strtoul((char[]){name[2 * i], name[2 * i + 1], '\0'}, NULL, 16);
	return route;
}

static bool keep(const struct apus_host_row *row, void *user)
{
	struct host_routes *table = user;

	if (row->kind == APUS_HOST_POOL ||
	    (row->kind == APUS_HOST_PROCESS && row->state != APUS_HOST_ALIVE))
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
		row->kind == APUS_HOST_PROCESS
			? answer_of(row->name)
			: (struct host_route){row->writer, row->reader,
					      row->kind == APUS_HOST_NETWORK ? row->reason
									     : (int)APUS_SHM_USED};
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

static const struct host_route *find(const struct host_routes *table, struct host_route key)
{
	return table->count ? bsearch(&key, table->items, table->count, sizeof(key), by_pair)
			    : NULL;
}

static bool has_answered(const struct host_routes *table, const struct apus_guid *endpoint)
{
	struct host_route key = {0};

	memcpy(key.writer.bytes, endpoint->bytes, PREFIX_BYTES);
	return find(table, key);
}

const char *host_routes_text(const struct host_routes *table, const struct apus_guid *writer,
			     const struct apus_guid *reader, int announced)
{
	const struct host_route *found = find(table, (struct host_route){*writer, *reader, 0});
	const int reason = found ? found->reason : announced;

	if (reason == APUS_SHM_USED)
		return "used, instead of these addresses";
	if (reason != APUS_SHM_POSSIBLE)
		return apus_shm_reason_text(reason);
	if (!has_answered(table, writer) && !has_answered(table, reader))
		return "possible, but neither side answers in our shm.directory";
	return memcmp(writer, reader, PREFIX_BYTES) == 0
		       ? "not needed within one participant"
		       : "idle; the first write or wait sets it up";
}
