/* SPDX-License-Identifier: Apache-2.0 */
/* The queue between the receiving thread and the disk thread; see backlog.h. */
#include "tools/record/backlog.h"

#include <stdlib.h>
#include <string.h>

#include "toolkit/common/session.h"
#include "toolkit/capture/publication.h"

#define BLOCK_BYTES ((size_t)256 << 10)

struct backlog_block {
	_Atomic(struct backlog_block *) next; /* set once the block is full */
	size_t capacity;
	atomic_size_t used_bytes;
	alignas(64) uint8_t data[];
};

static size_t entry_bytes(const struct apus_raw_sample *s)
{
	return sizeof(struct backlog_entry) + ((sample_data_bytes(s) + 7) & ~(size_t)7);
}

/* Takes the most recently used block if it fits. One that does not is freed, so that the spare
 * blocks never hold more than the backlog once did. */
static struct backlog_block *get_block(struct backlog *b, size_t bytes)
{
	size_t capacity = (bytes + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
	struct backlog_block *block;

	pthread_mutex_lock(&b->lock);
	block = b->spare;
	if (block)
		b->spare = block->next;
	pthread_mutex_unlock(&b->lock);
	if (!block || block->capacity < capacity) {
		free(block);
		block = aligned_alloc(64, sizeof(*block) + capacity);
		if (!block)
			return NULL;
		block->capacity = capacity;
	}
	/* The consumer sees the block only after the release in backlog_push(). */
	atomic_init(&block->next, NULL);
	atomic_init(&block->used_bytes, 0);
	/* Relaxed: the figure only steers admission. */
	atomic_fetch_add_explicit(&b->queued_bytes, block->capacity, memory_order_relaxed);
	return block;
}

bool backlog_init(struct backlog *b, size_t limit_bytes)
{
	*b = (struct backlog){.limit_bytes = limit_bytes,
			      .lock = PTHREAD_MUTEX_INITIALIZER,
			      .changed = PTHREAD_COND_INITIALIZER};
	b->head = b->tail = get_block(b, 1);
	return b->head != NULL;
}

static void free_blocks(struct backlog_block *block)
{
	for (struct backlog_block *next; block; block = next) {
		next = block->next;
		free(block);
	}
}

void backlog_fini(struct backlog *b)
{
	free_blocks(b->head);
	free_blocks(b->spare);
}

bool backlog_has_room(struct backlog *b)
{
	/* The open block does not count, or one large sample could block an empty backlog.
	 * Relaxed, as in get_block(). */
	size_t queued = atomic_load_explicit(&b->queued_bytes, memory_order_relaxed);

	if (queued - b->tail->capacity < b->limit_bytes)
		return true;
	/* Relaxed: the consumer looks at the flag again after each sleep. */
	atomic_store_explicit(&b->refused, true, memory_order_relaxed);
	return false;
}

bool backlog_push(struct backlog *b, struct source *source, const struct apus_raw_sample *s)
{
	struct backlog_block *block = b->tail;
	/* Relaxed: only the producer writes it. */
	size_t used = atomic_load_explicit(&block->used_bytes, memory_order_relaxed);
	size_t bytes = entry_bytes(s);
	struct backlog_entry *e;

	if (bytes > block->capacity - used) {
		block = get_block(b, bytes);
		if (!block)
			return false;
		used = 0;
	}
	e = (struct backlog_entry *)(block->data + used);
	*e = (struct backlog_entry){source, sample_copy(s, e + 1)};
	/* Release: pairs with the acquire of used_bytes in backlog_pop(); publishes the entry. */
	atomic_store_explicit(&block->used_bytes, used + bytes, memory_order_release);
	if (block != b->tail) {
		/* Release: pairs with the acquire of next in backlog_pop(); the old block is final. */
		atomic_store_explicit(&b->tail->next, block, memory_order_release);
		b->tail = block;
		backlog_signal(b);
	}
	return true;
}

size_t backlog_bytes(struct backlog *b)
{
	/* Relaxed: the figure is only shown. One block is always open. */
	return atomic_load_explicit(&b->queued_bytes, memory_order_relaxed) - BLOCK_BYTES;
}

const struct backlog_entry *backlog_pop(struct backlog *b)
{
	for (;;) {
		struct backlog_block *block = b->head;
		/* Acquire, both: they pair with the releases in backlog_push(). With `next` read
		 * first, a full block shows its final length. */
		struct backlog_block *next =
			atomic_load_explicit(&block->next, memory_order_acquire);
		size_t used = atomic_load_explicit(&block->used_bytes, memory_order_acquire);

		if (b->read_bytes < used) {
			const struct backlog_entry *e = (const void *)(block->data + b->read_bytes);

			b->read_bytes += entry_bytes(&e->sample);
			return e;
		}
		if (!next)
			return NULL;
		b->head = next;
		b->read_bytes = 0;
		/* Relaxed, as in get_block(). */
		atomic_fetch_sub_explicit(&b->queued_bytes, block->capacity, memory_order_relaxed);
		pthread_mutex_lock(&b->lock);
		block->next = b->spare;
		b->spare = block;
		pthread_mutex_unlock(&b->lock);
	}
}

bool backlog_reopened(struct backlog *b)
{
	/* Relaxed, all three: a stale value only delays the answer to the next call. */
	return atomic_load_explicit(&b->refused, memory_order_relaxed) &&
	       atomic_load_explicit(&b->queued_bytes, memory_order_relaxed) - b->head->capacity <=
		       b->limit_bytes / 4 * 3 &&
	       atomic_exchange_explicit(&b->refused, false, memory_order_relaxed);
}

void backlog_wait(struct backlog *b, int64_t timeout_ns)
{
	int64_t end_ns = session_deadline(timeout_ns);
	struct timespec end = {end_ns / 1000000000, end_ns % 1000000000};

	pthread_mutex_lock(&b->lock);
	if (!b->signalled)
		pthread_cond_clockwait(&b->changed, &b->lock, CLOCK_MONOTONIC, &end);
	b->signalled = false;
	pthread_mutex_unlock(&b->lock);
}

void backlog_signal(struct backlog *b)
{
	pthread_mutex_lock(&b->lock);
	b->signalled = true;
	pthread_mutex_unlock(&b->lock);
	pthread_cond_signal(&b->changed);
}
