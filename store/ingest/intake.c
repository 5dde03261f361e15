/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Group commit; see store.h. Changes queue up while the previous group is written and synced, so groups
 * grow with the load and no timer delays a single sample.
 */
#include "store/store.h"

#include <stdlib.h>

#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "store/feed.h"
#include "store/replication/mirror.h"

/* Beyond this, reliable writers wait and best-effort samples are lost. */
#define QUEUE_BYTES ((size_t)16 << 20)
/* A writer that leaves in order has served every reader that it had time to discover. */
#define DISCOVERY_SKEW_NS (50 * NS_PER_MS)
/* For this long after a commit, the steps of feeds are about as short as a sync. */
#define BUSY_NS           (1000 * NS_PER_MS)
#define BUSY_ROWS         128
#define MAINTAIN_NS       (500 * NS_PER_MS)
#define MAINTAIN_ROWS     4096
#define FORGET_SOURCE_NS  (10000 * NS_PER_MS)
#define FORGET_ORIGINS_NS (3600000 * NS_PER_MS)

void intake_on_sample(void *user, struct source *source, const struct apus_raw_sample *sample)
{
	intake_on_original(user, source, sample,
			   sample->seq == source->skipped_to ? APUS_FEED_LATER : 0);
}

void intake_on_original(void *user, struct source *source, const struct apus_raw_sample *sample,
			unsigned tag)
{
	tag |= sample->seq == source->in_step_seq ? INTAKE_IN_STEP : 0;
	if (!source->is_of_store && sample->seq == source->arrived_seq)
		tag |= source->arrival * INTAKE_ARRIVAL;
	queue_push(&((struct store *)user)->incoming, &(struct queued){*sample, source, tag});
}

/* A departure is queued as a change without a sequence number, behind the writer's samples. */
void intake_on_end(void *user, struct source *source, const struct apus_graph_event *event)
{
	const int64_t silence_ns = event->change == APUS_GRAPH_EXPIRED
					   ? event->participant->lease_ns
					   : DISCOVERY_SKEW_NS;

	queue_push(&((struct store *)user)->incoming,
		   &(struct queued){.source = source, .detail = session_now_ns() - silence_ns});
}

bool intake_has_room(void *user)
{
	struct store *store = user;

	store->has_refused |= store->incoming.buffer.bytes + store->held_bytes >= QUEUE_BYTES;
	return !store->has_refused;
}

static bool is_queued(struct queue rest, const struct source *s)
{
	for (struct queued item; queue_peek(&rest, &item); queue_pop(&rest, &item))
		if (item.source == s)
			return true;
	return false;
}

static bool is_long_gone(void *user, struct source *s)
{
	struct writer_state *w = s->user;

	if (keeper_is_live(s) || session_now_ns() - w->ended_ns < FORGET_SOURCE_NS ||
	    is_queued(((struct store *)user)->incoming, s))
		return false;
	free(w);
	return true;
}

/* A second writer's changes can arrive before its type. They wait, in order, and hold up no other writer. */
static void hold_untyped(struct store *store)
{
	struct queue sorted[2] = {0}, *const unsorted[] = {&store->held, &store->group};

	for (size_t i = 0; i < 2; i++) {
		for (struct queued item; queue_peek(unsorted[i], &item);
		     queue_pop(unsorted[i], &item)) {
			if (i && item.sample.seq && !item.source->resolved)
				keeper_defer(store, item.source, &item.sample);
			queue_push(&sorted[item.source->resolved], &item);
		}
		sorted[true].buffer.failed |= unsorted[i]->buffer.failed;
		free(unsorted[i]->buffer.data);
	}
	tap_lock(store->tap);
	store->held_bytes = sorted[false].buffer.bytes;
	tap_unlock(store->tap);
	store->held = sorted[false];
	store->group = sorted[true];
}

/* The marks come first, so each marked change is in this group or in an earlier one. */
static void take_group(struct store *store)
{
	const struct queue empty = store->group;
	bool has_refused;

	tap_mark(store->tap);
	tap_lock(store->tap);
	store->group = store->incoming;
	store->incoming = empty;
	has_refused = store->has_refused;
	store->has_refused = false;
	tap_unlock(store->tap);
	if (tap_hold_untyped(store->tap) || !queue_is_empty(&store->held))
		hold_untyped(store);
	if (has_refused)
		tap_resume(store->tap);
	if (store->group.buffer.failed || store->held.buffer.failed) {
		complain("no memory");
		store->database.failed = true;
	}
}

/* Retention removes more rows than have come, so that it keeps up with any rate. */
static void maintain(struct store *store)
{
	struct database *d = &store->database;
	const int64_t added = d->last_id - store->maintained_id;
	const bool is_behind = database_expire(d, wall_now_ns(), MAINTAIN_ROWS + 2 * added);

	health_note_contact(store);
	contest_review(store);
	keeper_repeat_conflicts(store);
	store->maintained_id = d->last_id;
	store->maintain_ns = session_deadline(is_behind ? 0 : MAINTAIN_NS);
	tap_lock(store->tap);
	tap_forget(store->tap, is_long_gone, store);
	tap_unlock(store->tap);
	if (session_now_ns() < store->forget_ns)
		return;
	database_forget_origins(d, wall_now_ns());
	store->forget_ns = session_deadline(FORGET_ORIGINS_NS);
}

/* Maintenance makes a running store commit more often than this. */
static void note_pause(struct store *store)
{
	const int64_t now_ns = wall_now_ns();

	if (store->polled_wall_ns && now_ns - store->polled_wall_ns > 2 * MAINTAIN_NS)
		store->pause = (struct apus_range){store->polled_wall_ns, now_ns};
	store->polled_wall_ns = now_ns;
}

static bool commit_group(struct store *store, bool maintains)
{
	const int64_t last_id = store->database.last_id;
	const struct topic_version *damaged;
	struct queued item;

	if (!database_begin(&store->database))
		return false;
	note_pause(store);
	store->groups++;
	for (; queue_peek(&store->group, &item); queue_pop(&store->group, &item)) {
		if (item.sample.seq)
			keeper_keep(store, item.source, &item.sample, (unsigned)item.detail);
		else
			keeper_end(store, item.source, item.detail);
	}
	keeper_save(store);
	if (store->database.damaged_id && (damaged = database_drop_damage(&store->database)))
		mirror_refetch(store, damaged);
	if (maintains || store->database.retention.bytes)
		maintain(store);
	if (!database_commit(&store->database))
		return false;
	if (store->database.last_id > last_id) {
		store->group_rows = store->database.last_id - last_id;
		store->busy_until_ns = session_deadline(BUSY_NS);
	}
	return true;
}

int64_t intake_poll(struct store *store)
{
	const bool is_retry = !queue_is_empty(&store->group);
	const bool maintains = session_now_ns() >= store->maintain_ns || store->database.damaged_id;

	if (!is_retry)
		take_group(store);
	if (store->database.failed ||
	    ((maintains || !queue_is_empty(&store->group)) && !commit_group(store, maintains)))
		return 0;
	tap_acknowledge(store->tap);
	database_checkpoint(&store->database);
	return is_retry ? 0 : store->maintain_ns;
}

uint32_t intake_step_rows(const struct store *store)
{
	return session_now_ns() < store->busy_until_ns ? BUSY_ROWS + 2 * (uint32_t)store->group_rows
						       : STEP_ROWS;
}

void intake_interpose(struct store *store)
{
	bool waits;

	tap_lock(store->tap);
	waits = !queue_is_empty(&store->incoming);
	tap_unlock(store->tap);
	/* A group that is left over waits for another program's lock. */
	if (waits && queue_is_empty(&store->group))
		intake_poll(store);
}
