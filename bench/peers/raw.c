/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The floor in the benchmark of routes: what shared memory does when nobody asks for more than the bytes.
 *
 * "ring": payloads are copied into slots, which all readers poll for the stamp behind the payload; the
 * writer looks at a reader's position only when it might be full (the usual single-producer ring with cached
 * positions). "flag": one slot, its number beside the payload; the writer waits for nobody, so it is for round
 * trips alone. No types, history, discovery, death, or second thought.
 */
#include "bench/common/common.h"
#include "last_values.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define CHANNELS    32
#define READERS_MAX 32
#define TAKE_MAX    64

/* One way of one size. Each position has a line, and a neighbour, of its own. */
struct channel {
	char topic[32];
	uint32_t bytes, slot_bytes, slot_count; /* power of two */
	_Atomic uint32_t readers;
	struct {
		_Alignas(128) _Atomic uint64_t head; /* reader: slots read */
	} position[READERS_MAX];
	_Alignas(128) uint8_t *slots; /* mapped before the fork: the same address on both sides */
};

struct endpoint {
	struct peer_options options;
	struct channel *channel;
	uint32_t reader_idx;
	uint64_t next;              /* position */
	uint64_t seen[READERS_MAX]; /* writer: heads as read last */
	struct market_quote *last_values;
	bool is_flag;
};

static struct channel *channels;

static void *share(size_t bytes)
{
	void *at = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (at == MAP_FAILED)
		die("no shared memory");
	memset(at, 0, bytes);
	return at;
}

/* Before the fork: a channel for a topic of this size. */
static void raw_prepare(const struct peer_options *o)
{
	struct channel *c;
	uint32_t count = 1;

	if (!channels)
		channels = share(CHANNELS * sizeof(*channels));
	for (c = channels; c->bytes; c++)
		if (c == channels + CHANNELS - 2)
			die("too many channels");
	while (count * 2 <= o->history)
		count *= 2;
	snprintf(c->topic, sizeof(c->topic), "%s", o->topic);
	c->bytes = o->bytes;
	c->slot_count = count;
	c->slot_bytes = (o->bytes + 8 + 63) / 64 * 64;
	c->slots = share((size_t)c->slot_bytes * count);
}

static void *raw_open(const struct peer_options *o)
{
	struct endpoint *e = calloc(1, sizeof(*e));

	if (!e)
		return NULL;
	e->options = *o;
	e->last_values = last_values_create(o);
	e->is_flag = o->route && strcmp(o->route, "flag") == 0;
	for (e->channel = channels; e->channel->bytes; e->channel++)
		if (e->channel->bytes == o->bytes && strcmp(e->channel->topic, o->topic) == 0)
			break;
	if (!e->channel->bytes)
		return NULL;
	if (!o->writer)
		/* Relaxed: counted before anything is written. */
		e->reader_idx =
			atomic_fetch_add_explicit(&e->channel->readers, 1, memory_order_relaxed);
	return e;
}

static uint32_t raw_matched(void *endpoint)
{
	struct endpoint *e = endpoint;

	/* Relaxed: a count to wait for. */
	return e->options.writer ? atomic_load_explicit(&e->channel->readers, memory_order_relaxed)
				 : 1;
}

static uint8_t *slot_at(const struct channel *c, uint64_t position)
{
	return c->slots + (size_t)c->slot_bytes * (position & (c->slot_count - 1));
}

/* Holds position + 1 once the slot is filled. */
static _Atomic uint64_t *stamp_at(const struct channel *c, uint64_t position)
{
	return (_Atomic uint64_t *)(slot_at(c, position) + c->bytes);
}

/* True if all readers have read what the next slot holds. */
static bool has_room(struct endpoint *e, uint32_t readers)
{
	struct channel *c = e->channel;

	for (uint32_t i = 0; i < readers; i++) {
		if (e->next - e->seen[i] < c->slot_count)
			continue;
		/* Acquire, pairs with the release in ring_poll(): it has read the slot. */
		e->seen[i] = atomic_load_explicit(&c->position[i].head, memory_order_acquire);
		if (e->next - e->seen[i] == c->slot_count)
			return false;
	}
	return true;
}

static void *raw_loan(void *endpoint)
{
	struct endpoint *e = endpoint;
	struct channel *c = e->channel;

	if (e->is_flag)
		return c->slots + 8;
	/* Relaxed: no reader comes while it runs. */
	return has_room(e, atomic_load_explicit(&c->readers, memory_order_relaxed))
		       ? slot_at(c, e->next)
		       : NULL;
}

static bool raw_publish(void *endpoint, void *loan)
{
	struct endpoint *e = endpoint;
	struct channel *c = e->channel;

	(void)loan;
	e->next++;
	if (e->is_flag) {
		/* Release, pairs with flag_poll(): the payload is there. */
		atomic_store_explicit((_Atomic uint64_t *)c->slots, e->next, memory_order_release);
		return true;
	}
	/* Release, pairs with the acquire in ring_poll(): the payload is there. */
	atomic_store_explicit(stamp_at(c, e->next - 1), e->next, memory_order_release);
	return true;
}

static bool raw_write(void *endpoint, const void *sample)
{
	struct endpoint *e = endpoint;
	void *loan = raw_loan(endpoint);

	if (!loan)
		return false;
	memcpy(loan, sample, e->options.bytes);
	raw_publish(endpoint, loan);
	if (e->last_values)
		last_values_store(e->last_values, sample);
	return true;
}

static uint32_t raw_write_many(void *endpoint, const void *samples, uint32_t count)
{
	struct endpoint *e = endpoint;
	uint32_t n = 0;

	while (n < count &&
	       raw_write(endpoint, (const uint8_t *)samples + (size_t)n * e->options.bytes))
		n++;
	return n;
}

static uint32_t flag_poll(struct endpoint *e)
{
	struct channel *c = e->channel;
	/* Acquire, pairs with raw_publish(). */
	uint64_t number = atomic_load_explicit((_Atomic uint64_t *)c->slots, memory_order_acquire);

	if (number == e->next)
		return 0;
	e->next = number;
	last_values_deliver(e->last_values, &e->options, c->slots + 8);
	return 1;
}

static uint32_t ring_poll(struct endpoint *e)
{
	struct channel *c = e->channel;
	const uint64_t begun = e->next;
	const uint64_t end = begun + (e->options.batch || e->options.feed ? TAKE_MAX : 1);

	/* Acquire, pairs with raw_publish(). */
	while (e->next < end &&
	       atomic_load_explicit(stamp_at(c, e->next), memory_order_acquire) == e->next + 1)
		last_values_deliver(e->last_values, &e->options, slot_at(c, e->next++));
	if (e->next != begun)
		/* Release, pairs with has_room(): the slots have been read. */
		atomic_store_explicit(&c->position[e->reader_idx].head, e->next,
				      memory_order_release);
	return (uint32_t)(e->next - begun);
}

static uint32_t raw_poll(void *endpoint)
{
	struct endpoint *e = endpoint;

	if (e->options.writer)
		return 0;
	return e->is_flag ? flag_poll(e) : ring_poll(e);
}

static void raw_drain(void *endpoint)
{
	(void)endpoint;
}

static const char *raw_version(void)
{
	return "";
}

static const char *const routes[] = {"ring", "flag", NULL};

static const struct peer raw = {.name = "raw",
				.has_market = true,
				.open = raw_open,
				.matched = raw_matched,
				.write = raw_write,
				.drain = raw_drain,
				.routes = routes,
				.version = raw_version,
				.prepare = raw_prepare,
				.poll = raw_poll,
				.write_many = raw_write_many,
				.loan = raw_loan,
				.publish = raw_publish};
const struct peer *const peer_raw = &raw;
