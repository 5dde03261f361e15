/* SPDX-License-Identifier: Apache-2.0 */
/* Copies of changes, first in and first out. */
#ifndef APUS_STORE_QUEUE_H
#define APUS_STORE_QUEUE_H

#include "toolkit/mcap/format.h"
#include "toolkit/capture/publication.h"

struct queued {
	struct apus_raw_sample sample;
	struct source *source;
	int64_t detail; /**< the user's */
};

/** All zero: empty. Free buffer.data. buffer.failed says that memory has run out. */
struct queue {
	struct mcap_buffer buffer;
	size_t taken_bytes;
};

static inline void queue_push(struct queue *q, const struct queued *item)
{
	mcap_put_bytes(&q->buffer, item, sizeof(*item));
	if (item->sample.payload_bytes)
		mcap_put_bytes(&q->buffer, item->sample.payload, item->sample.payload_bytes);
	if (item->sample.key_hash)
		mcap_put_bytes(&q->buffer, item->sample.key_hash, APUS_KEY_HASH_BYTES);
}

static inline bool queue_is_empty(const struct queue *q)
{
	return q->buffer.bytes == 0;
}

static inline void queue_clear(struct queue *q)
{
	q->buffer.bytes = q->taken_bytes = 0;
}

/** Reads the first item, which points into the queue. Returns false if there is none. */
static inline bool queue_peek(const struct queue *q, struct queued *item_out)
{
	const uint8_t *data;

	if (queue_is_empty(q) || q->buffer.failed)
		return false;
	memcpy(item_out, q->buffer.data + q->taken_bytes, sizeof(*item_out));
	data = q->buffer.data + q->taken_bytes + sizeof(*item_out);
	if (item_out->sample.payload)
		item_out->sample.payload = data;
	if (item_out->sample.key_hash)
		item_out->sample.key_hash = data + item_out->sample.payload_bytes;
	return true;
}

static inline void queue_pop(struct queue *q, const struct queued *first)
{
	q->taken_bytes += sizeof(*first) + sample_data_bytes(&first->sample);
	if (q->taken_bytes == q->buffer.bytes)
		queue_clear(q);
}

#endif
