/* SPDX-License-Identifier: Apache-2.0 */
/* The memory of spooled datagrams; see spool.h. */
#include "dataplane/core/spool.h"

#include "base/fresh.h"

/* A chunk holds the largest datagram, and the reserve holds a burst for each list. */
#define CHUNK_BYTES    ((size_t)128 << 10)
#define RESERVED_COUNT 4

struct apus_dp_spool_chunk {
	struct apus_dp_spool_chunk *next;
	uint32_t used_bytes, datagram_count;
	alignas(struct apus_dp_spooled) uint8_t bytes[CHUNK_BYTES - 16];
};

bool apus_dp_spool_grow(struct apus_dp_spool *spool, size_t max_bytes)
{
	struct apus_dp_spool_chunk *chunk = spool->chunk_count * CHUNK_BYTES < max_bytes
						    ? apus_fresh_alloc(1, sizeof(*chunk))
						    : NULL;

	if (!chunk)
		return false;
	chunk->next = spool->spare;
	spool->spare = chunk;
	spool->chunk_count++;
	return true;
}

bool apus_dp_spool_reserve(struct apus_dp_spool *spool, bool is_lazy)
{
	for (; spool->kept_count < RESERVED_COUNT; spool->kept_count++) {
		if (!apus_dp_spool_grow(spool, SIZE_MAX))
			return false;
		if (!is_lazy)
			memset(spool->spare->bytes, 0, sizeof(spool->spare->bytes));
	}
	return true;
}

bool apus_dp_spool_trim(struct apus_dp_spool *spool)
{
	for (; spool->spare && spool->chunk_count > spool->kept_count; spool->chunk_count--) {
		struct apus_dp_spool_chunk *chunk = spool->spare;

		spool->spare = chunk->next;
		apus_fresh_free(chunk, 1, sizeof(*chunk));
	}
	return spool->chunk_count > spool->kept_count;
}

void apus_dp_spool_fini(struct apus_dp_spool *spool)
{
	for (int i = 0; i < 2; i++)
		while (spool->lists[i].first)
			apus_dp_spool_pop(spool, &spool->lists[i]);
	spool->kept_count = 0;
	(void)apus_dp_spool_trim(spool);
}

/* Returns the list's last chunk if it has room, else a new last chunk, or NULL. */
static struct apus_dp_spool_chunk *chunk_with_room(struct apus_dp_spool *spool,
						   struct apus_dp_spool_list *list, size_t bytes)
{
	struct apus_dp_spool_chunk *chunk = list->first ? list->last_chunk : NULL;

	if (chunk && chunk->used_bytes + bytes <= sizeof(chunk->bytes))
		return chunk;
	if (!spool->spare || bytes > sizeof(chunk->bytes))
		return NULL;
	*(chunk ? &chunk->next : &list->first_chunk) = spool->spare;
	chunk = list->last_chunk = spool->spare;
	spool->spare = chunk->next;
	chunk->next = NULL;
	chunk->used_bytes = 0;
	return chunk;
}

struct apus_dp_spooled *apus_dp_spool_append(struct apus_dp_spool *spool,
					     const struct apus_dp_rx *rx)
{
	const size_t bytes = sizeof(struct apus_dp_spooled) + (rx->length + (size_t)7) / 8 * 8;
	struct apus_dp_spool_list *list = &spool->lists[rx->socket_idx != 0];
	struct apus_dp_spool_chunk *chunk = chunk_with_room(spool, list, bytes);
	struct apus_dp_spooled *d;

	if (!chunk)
		return NULL;
	d = (void *)(chunk->bytes + chunk->used_bytes);
	*d = (struct apus_dp_spooled){.rx = *rx, .serial = spool->next_serial++};
	d->rx.bytes = memcpy(d + 1, rx->bytes, rx->length);
	chunk->used_bytes += (uint32_t)bytes;
	chunk->datagram_count++;
	*(list->first ? &list->last->next : &list->first) = d;
	list->last = d;
	spool->count++;
	return d;
}

void apus_dp_spool_pop(struct apus_dp_spool *spool, struct apus_dp_spool_list *list)
{
	struct apus_dp_spool_chunk *chunk = list->first_chunk;

	list->first = list->first->next;
	spool->count--;
	if (--chunk->datagram_count > 0)
		return;
	list->first_chunk = chunk->next;
	chunk->next = spool->spare;
	spool->spare = chunk;
}
