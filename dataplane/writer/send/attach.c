/* SPDX-License-Identifier: Apache-2.0 */
/* Slots that a device sends from; see attach.h. */
#include "dataplane/writer/send/attach.h"

#include <apus/core.h>

#include <stdlib.h>

uint32_t apus_dp_attach_quota(const struct apus_dp_queue *queue, uint32_t payload_bytes,
			      uint32_t fragment_bytes)
{
	uint32_t frames = payload_bytes > fragment_bytes ? payload_bytes / fragment_bytes : 1;

	if (queue->attached_max == 0 || payload_bytes <= APUS_DP_OUT_COPY_BYTES ||
	    fragment_bytes < APUS_DP_ATTACH_MIN_BYTES)
		return 0;
	/* The first and the last sample are there in part. */
	return (queue->attached_max + APUS_DP_OUT_BURST) / frames + 2;
}

int apus_dp_attached_init(struct apus_dp_attached *a, const struct apus_dp_out *out,
			  struct apus_dp_cache *cache, uint32_t quota)
{
	const struct apus_shm_segment *s = &cache->pool.segment;

	*a = (struct apus_dp_attached){.cache = cache, .out = out, .quota = quota};
	a->held = calloc(quota, sizeof(a->held[0]));
	if (!a->held)
		return APUS_ENOMEM;
	a->region = out->queue->ops->map(out->queue, s->fd, s->base, s->bytes, cache->slot_count);
	return 0;
}

void apus_dp_attached_fini(struct apus_dp_attached *a)
{
	if (a->region)
		a->out->queue->ops->unmap(a->out->queue, a->region);
	free(a->held);
}

struct apus_dp_ticket *apus_dp_attach(struct apus_dp_attached *a, uint32_t slot)
{
	struct apus_dp_ticket *t = &a->region->tickets[slot];

	if (t->is_held)
		return t;
	/* Frames come back in their order, or nearly, so the oldest slot speaks for those behind it. */
	for (; a->count > 0; a->count--) {
		uint32_t oldest = a->held[a->first];
		struct apus_dp_ticket *sent = &a->region->tickets[oldest];

		if (sent->burst == a->out->bursts || apus_dp_ticket_is_in_device(sent))
			break;
		sent->is_held = false;
		apus_dp_cache_release(a->cache, oldest);
		a->first = (a->first + 1) % a->quota;
	}
	if (a->count == a->quota)
		return NULL;
	a->held[(a->first + a->count++) % a->quota] = slot;
	a->cache->entries[slot].refs++;
	t->is_held = true;
	return t;
}
