/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Yields the messages of a file in order of log time; see reader.h.
 *
 * Chunks may overlap in time, and the messages of a chunk need not be sorted. The cursor loads a
 * chunk when the chunk's start time is due, and merges the loaded chunks through a heap. A file in
 * time order has one chunk in memory.
 */
#include "toolkit/mcap/source.h"

#include "base/shared/heap.h"

#include <inttypes.h>

/* A span in memory. */
struct loaded {
	uint64_t file_offset;
	uint64_t next_ns;           /* log time of the next message */
	struct mcap_buffer records; /* uncompressed */
	struct mcap_buffer order;   /* uint32_t: offsets of the wanted Message records, by time */
	size_t next, count;
};

struct mcap_cursor {
	struct mcap_reader *reader;
	uint64_t start_ns, end_ns;
	size_t next_span;
	struct mcap_buffer heap; /* struct loaded, the earliest first */
	size_t loaded_bytes;
	struct loaded
		spare; /* the span that ended last: its data may be in use, its memory is reused */
};

static uint64_t time_at(const uint8_t *records, uint32_t offset)
{
	return mcap_load(records + offset + MCAP_PREFIX_BYTES + 6, 8);
}

static uint32_t offset_of(const struct loaded *l, size_t idx)
{
	return ((const uint32_t *)l->order.data)[idx];
}

static size_t memory_of(const struct loaded *l)
{
	return l->records.capacity + l->order.capacity;
}

static int by_time(const void *left, const void *right, void *records)
{
	uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;

	if (time_at(records, a) != time_at(records, b))
		return time_at(records, a) > time_at(records, b) ? 1 : -1;
	return (a > b) - (a < b);
}

static bool is_wanted(struct mcap_cursor *c, const struct mcap_message *m)
{
	struct mcap_reader *r = c->reader;

	if (r->channels[m->channel])
		return m->log_time_ns >= c->start_ns && m->log_time_ns <= c->end_ns;
	if (!r->orphans_reported)
		mcap_report(r, "channel %u is not defined; messages without a channel are skipped",
			    m->channel);
	r->orphans_reported = true;
	return false;
}

/* Lists the wanted messages of a loaded span in order of time. */
static void list_messages(struct mcap_cursor *c, struct mcap_span *span, struct loaded *l)
{
	struct mcap_input in = {l->records.data, l->records.bytes, false}, body;
	struct mcap_message m;
	uint64_t last_ns = 0;
	bool sorted = true;
	uint8_t opcode;

	l->order.bytes = 0;
	l->order.failed = false;
	while (mcap_get_record(&in, &opcode, &body)) {
		uint32_t offset = (uint32_t)(body.at - l->records.data) - MCAP_PREFIX_BYTES;

		if (opcode != MCAP_MESSAGE || !mcap_get_message(body, &m) || !is_wanted(c, &m))
			continue;
		sorted &= m.log_time_ns >= last_ns;
		last_ns = m.log_time_ns;
		mcap_put_bytes(&l->order, &offset, sizeof(offset));
	}
	if ((in.failed || l->order.failed) && !span->reported) {
		mcap_report(c->reader, "the chunk at byte %" PRIu64 " can be read only in part",
			    span->offset);
		span->reported = true;
	}
	l->next = 0;
	l->count = l->order.bytes / sizeof(uint32_t);
	if (!sorted && l->count > 1)
		qsort_r(l->order.data, l->count, sizeof(uint32_t), by_time, l->records.data);
}

/* ---- the heap ---- */

static struct loaded *heap_of(const struct mcap_cursor *c)
{
	return (struct loaded *)c->heap.data;
}

static size_t heap_count(const struct mcap_cursor *c)
{
	return c->heap.bytes / sizeof(struct loaded);
}

static bool is_before(const void *heap, size_t i, size_t j)
{
	const struct loaded *a = (const struct loaded *)heap + i,
			    *b = (const struct loaded *)heap + j;

	return a->next_ns != b->next_ns ? a->next_ns < b->next_ns : a->file_offset < b->file_offset;
}

static void swap(void *heap, size_t i, size_t j)
{
	struct loaded *all = heap, was = all[i];

	all[i] = all[j];
	all[j] = was;
}

static const struct apus_heap_ops by_due_time = {is_before, swap};

static void load(struct mcap_cursor *c, struct mcap_span *span)
{
	struct loaded *l = &c->spare;

	if (!mcap_load_span(c->reader, span, &l->records))
		return;
	list_messages(c, span, l);
	if (l->count == 0)
		return;
	l->file_offset = span->offset;
	l->next_ns = time_at(l->records.data, offset_of(l, 0));
	mcap_put_bytes(&c->heap, l, sizeof(*l));
	if (c->heap.failed) {
		mcap_report(c->reader, "the chunk at byte %" PRIu64 " does not fit in memory",
			    span->offset);
		c->heap.failed = false;
		return;
	}
	c->loaded_bytes += memory_of(l);
	*l = (struct loaded){0};
	apus_heap_fix(&by_due_time, heap_of(c), heap_count(c), heap_count(c) - 1);
}

/* Loads the spans that may hold the next message. */
static void load_due(struct mcap_cursor *c)
{
	struct mcap_reader *r = c->reader;

	for (; c->next_span < r->spans.bytes / sizeof(struct mcap_span); c->next_span++) {
		struct mcap_span *span = (struct mcap_span *)r->spans.data + c->next_span;
		const struct loaded *first = heap_count(c) ? heap_of(c) : NULL;

		if (span->start_ns > c->end_ns)
			return;
		if (first &&
		    (span->start_ns > first->next_ns ||
		     (span->start_ns == first->next_ns && span->offset > first->file_offset)))
			return;
		if (first && c->loaded_bytes > r->options.chunk_bytes_max) {
			if (!r->disorder_reported)
				mcap_report(r, "too many chunks overlap in time; some messages "
					       "come later than their log time says");
			r->disorder_reported = true;
			return;
		}
		if (span->end_ns >= c->start_ns)
			load(c, span);
	}
}

static void free_loaded(struct loaded *l)
{
	free(l->records.data);
	free(l->order.data);
}

bool mcap_cursor_next(struct mcap_cursor *c, struct mcap_message *message_out)
{
	struct loaded *first;
	const uint8_t *record;

	load_due(c);
	if (heap_count(c) == 0)
		return false;
	first = heap_of(c);
	record = first->records.data + offset_of(first, first->next++);
	mcap_get_message((struct mcap_input){record + MCAP_PREFIX_BYTES, mcap_load(record + 1, 8)},
			 message_out);
	if (first->next < first->count) {
		first->next_ns = time_at(first->records.data, offset_of(first, first->next));
	} else {
		free_loaded(&c->spare);
		c->spare = *first;
		c->loaded_bytes -= memory_of(first);
		*first = first[heap_count(c) - 1];
		c->heap.bytes -= sizeof(*first);
	}
	apus_heap_fix(&by_due_time, heap_of(c), heap_count(c), 0);
	return true;
}

struct mcap_cursor *mcap_cursor_create(struct mcap_reader *reader, uint64_t start_ns,
				       uint64_t end_ns)
{
	struct mcap_cursor *c = calloc(1, sizeof(*c));

	if (c)
		*c = (struct mcap_cursor){.reader = reader, .start_ns = start_ns, .end_ns = end_ns};
	return c;
}

void mcap_cursor_destroy(struct mcap_cursor *c)
{
	if (!c)
		return;
	for (size_t i = 0; i < heap_count(c); i++)
		free_loaded(&heap_of(c)[i]);
	free_loaded(&c->spare);
	free(c->heap.data);
	free(c);
}
