/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Blueprints of endpoints; see blueprint.h. Measuring and building are the same code, run with an
 * arena that has no memory and with one that has.
 */
#include "dataplane/lazy/blueprint.h"

#include "base/process_lock.h"
#include "dataplane/core/keyplan.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* So many of the newest are compared: creation stays O(1), and a duplicate only costs memory. */
#define COMPARED_MAX 64

/* Under the process lock. */
static struct apus_dp_blueprint *newest;

static int init(const struct apus_dp_blueprint *b, struct apus_guid guid, void *endpoint,
		struct apus_shm_arena *arena)
{
	if (b->is_writer) {
		struct apus_dp_writer_config c = b->config.writer;

		c.guid = guid;
		(void)apus_shm_arena_take(arena, sizeof(struct apus_dp_writer));
		return apus_dp_writer_init(endpoint, b->worker, &c, arena);
	} else {
		struct apus_dp_reader_config c = b->config.reader;

		c.guid = guid;
		(void)apus_shm_arena_take(arena, sizeof(struct apus_dp_reader));
		return apus_dp_reader_init(endpoint, b->worker, &c, b->plan, arena);
	}
}

void apus_dp_blueprint_build(const struct apus_dp_blueprint *b, struct apus_guid guid, void *block)
{
	struct apus_shm_arena arena = {.base = block};
	int rc = init(b, guid, block, &arena);

	/* A measured inbox has not been given its peers, and counts room for them once more. */
	assert(rc == 0 && arena.used_bytes <= b->block_bytes);
	(void)rc;
}

/* Sets block_bytes; false if the endpoint cannot be built later. */
static bool measure(struct apus_dp_blueprint *b)
{
	union {
		struct apus_dp_writer writer;
		struct apus_dp_reader reader;
	} trial;
	const struct apus_shm_segment *payloads =
		b->is_writer ? &trial.writer.cache.pool.segment : &trial.reader.pool.segment;
	struct apus_shm_arena arena = {0};

	memset(&trial, 0, sizeof(trial));
	if (init(b, (struct apus_guid){0}, &trial, &arena) != 0)
		return false;
	b->block_bytes = arena.used_bytes;
	return payloads->bytes < APUS_SHM_HUGE_MIN_BYTES;
}

/* Under lock. Padding that differs makes a duplicate, never a wrong one. */
static struct apus_dp_blueprint *find(const struct apus_dp_blueprint *wanted)
{
	size_t bytes =
		wanted->is_writer ? sizeof(wanted->config.writer) : sizeof(wanted->config.reader);
	struct apus_dp_blueprint *b = newest;

	for (int i = 0; b && i < COMPARED_MAX; b = b->next, i++)
		if (b->worker == wanted->worker && b->is_writer == wanted->is_writer &&
		    b->plan == wanted->plan && memcmp(&b->config, &wanted->config, bytes) == 0)
			return b;
	return NULL;
}

/* Under lock. */
static struct apus_dp_blueprint *add(struct apus_dp_blueprint *wanted)
{
	struct apus_dp_blueprint *b = measure(wanted) ? malloc(sizeof(*b)) : NULL;

	if (!b)
		return NULL;
	memcpy(b, wanted, sizeof(*b));
	b->next = newest;
	b->link = &newest;
	if (b->next)
		b->next->link = &b->next;
	newest = b;
	return b;
}

static struct apus_dp_blueprint *acquire(struct apus_dp_blueprint *wanted)
{
	struct apus_dp_blueprint *b;

	apus_process_lock();
	b = find(wanted);
	if (!b)
		b = add(wanted);
	if (b)
		b->refs++;
	apus_process_unlock();
	return b;
}

struct apus_dp_blueprint *apus_dp_blueprint_of_writer(struct apus_dp_worker *worker,
						      const struct apus_dp_writer_config *c)
{
	struct apus_dp_blueprint wanted = {.worker = worker, .is_writer = true};

	if (c->publisher || c->proof_secret || (c->cache.lent_slots && c->cache.loaned_slots) ||
	    c->cache.attached_slots || c->cache.alike || c->liveliness != APUS_AUTOMATIC ||
	    apus_dp_is_finite(c->lease_ns) || apus_dp_is_finite(c->deadline_ns))
		return NULL;
	memcpy(&wanted.config.writer, c, sizeof(*c));
	wanted.config.writer.guid = (struct apus_guid){0};
	return acquire(&wanted);
}

struct apus_dp_blueprint *apus_dp_blueprint_of_reader(struct apus_dp_worker *worker,
						      const struct apus_dp_reader_config *c)
{
	struct apus_dp_blueprint wanted = {.worker = worker}, *b;

	if (c->subscriber || c->sink ||
	    apus_dp_keyplan_acquire(c->type, APUS_DP_KEY_BYTES_MAX, &wanted.plan) != 0)
		return NULL;
	memcpy(&wanted.config.reader, c, sizeof(*c));
	wanted.config.reader.guid = (struct apus_guid){0};
	wanted.config.reader.user = NULL; /* only groups ask for it */
	b = acquire(&wanted);
	if (!b)
		apus_dp_keyplan_release(wanted.plan);
	return b;
}

void apus_dp_blueprint_release(struct apus_dp_blueprint *b)
{
	const struct apus_wire_keyplan *plan = b->plan; /* each user holds it */

	apus_process_lock();
	if (--b->refs == 0) {
		*b->link = b->next;
		if (b->next)
			b->next->link = b->link;
		free(b);
	}
	apus_process_unlock();
	apus_dp_keyplan_release(plan);
}
