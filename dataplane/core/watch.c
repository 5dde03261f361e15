/* SPDX-License-Identifier: Apache-2.0 */
/* Watches and targets; see watch.h for who may call what, and for the order that loses no wake-up. */
#include "dataplane/core/watch.h"
#include "base/list.h"
#include "base/shared/cancel.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void apus_dp_target_init(struct apus_dp_target *target, int fd)
{
	memset(target, 0, sizeof(*target));
	target->fd = fd;
}

static void append(struct apus_dp_target *t, struct apus_dp_watch *w)
{
	if (w->ready)
		return;
	w->ready = true;
	w->ready_next = NULL;
	w->ready_prev = t->ready_last;
	if (t->ready_last)
		t->ready_last->ready_next = w;
	else
		t->ready_first = w;
	t->ready_last = w;
}

bool apus_dp_target_collect(struct apus_dp_target *target)
{
	/* L3: seq_cst, both; they pair with F1. */
	struct apus_dp_watch *w =
		atomic_load(&target->pending) ? atomic_exchange(&target->pending, NULL) : NULL;
	struct apus_dp_watch *oldest = NULL;
	bool any = w != NULL;

	while (w) { /* newest first: turn it round */
		struct apus_dp_watch *next = w->pending_next;

		w->pending_next = oldest;
		w->pending_prev = NULL;
		oldest = w;
		w = next;
	}
	while (oldest) {
		struct apus_dp_watch *next = oldest->pending_next;

		/* seq_cst, pairs with the exchange in fire(): what was done before a firing that found it set
		 * is visible to the look that follows, and a later firing queues anew. */
		atomic_exchange(&oldest->queued, false);
		append(target, oldest);
		oldest = next;
	}
	return any;
}

struct apus_dp_watch *apus_dp_target_next(struct apus_dp_target *target)
{
	struct apus_dp_watch *w = target->ready_first;

	if (!w)
		return NULL;
	target->ready_first = w->ready_next;
	if (!target->ready_first)
		target->ready_last = NULL;
	w->ready = false;
	return w;
}

void apus_dp_target_keep(struct apus_dp_target *target, struct apus_dp_watch *watch)
{
	append(target, watch);
}

/* The other watches stay on the stack, where the target's owner looks to see if it has work. Firing
 * changes only the top of the stack, so the links below the top are the owner's to change. The
 * watches with a backward link are the bottom of the stack, so each gets that link once. */
static void remove_pending(struct apus_dp_target *target, struct apus_dp_watch *watch)
{
	struct apus_dp_watch *top = watch;

	/* seq_cst, pairs with the exchange in fire(); this watch can no longer fire. */
	if (!atomic_exchange(&watch->queued, false))
		return;
	/* seq_cst, pairs with F1; a failure yields the top of the stack. */
	if (!atomic_compare_exchange_strong(&target->pending, &top, watch->pending_next)) {
		for (struct apus_dp_watch *w = top;
		     w->pending_next && !w->pending_next->pending_prev; w = w->pending_next)
			w->pending_next->pending_prev = w;
		watch->pending_prev->pending_next = watch->pending_next;
	}
	if (watch->pending_next)
		watch->pending_next->pending_prev = watch->pending_prev;
	watch->pending_prev = NULL;
}

void apus_dp_target_forget(struct apus_dp_target *target, struct apus_dp_watch *watch)
{
	struct apus_dp_watch *before = watch == target->ready_first ? NULL : watch->ready_prev;

	remove_pending(target, watch);
	if (!watch->ready)
		return;
	*(before ? &before->ready_next : &target->ready_first) = watch->ready_next;
	*(watch->ready_next ? &watch->ready_next->ready_prev : &target->ready_last) = before;
	watch->ready = false;
}

void apus_dp_target_raise(struct apus_dp_target *target)
{
	uint64_t one = 1;

	/* F3: seq_cst, pairs with L2. */
	if (!atomic_exchange(&target->raised, true))
		(void)!APUS_UNCANCELLED(write(target->fd, &one, sizeof(one)));
}

void apus_dp_target_lower(struct apus_dp_target *target)
{
	APUS_DEFER_CANCEL;
	uint64_t count;

	/* L1; the descriptor never blocks. */
	(void)!read(target->fd, &count, sizeof(count));
	/* L2: seq_cst, pairs with F3. */
	atomic_store(&target->raised, false);
}

void apus_dp_watch_fire(struct apus_dp_watch *watch)
{
	struct apus_dp_target *t = watch->target;
	struct apus_dp_watch *head;

	/* seq_cst, pairs with the exchange in collect(). */
	if (atomic_exchange(&watch->queued, true))
		return;
	/* Relaxed: the exchange below decides. */
	head = atomic_load_explicit(&t->pending, memory_order_relaxed);
	do
		watch->pending_next = head;
	while (!atomic_compare_exchange_weak(&t->pending, &head, watch)); /* F1: seq_cst, with L3 */
	/* F2: seq_cst, pairs with whoever sets it before it lowers and collects. */
	if (atomic_load(&t->interest))
		apus_dp_target_raise(t);
}

APUS_NOINLINE void apus_dp_watched_fire(struct apus_dp_watched *watched, uint32_t kinds)
{
	for (struct apus_dp_watch *w = watched->first; w; w = w->next)
		if (w->mask & kinds)
			apus_dp_watch_fire(w);
}

static struct apus_dp_watch **bucket_of(const struct apus_dp_watched *watched, uint32_t key)
{
	/* Fibonacci hashing. */
	return &watched->buckets[(uint64_t)(key * 0x9e3779b1u) * watched->bucket_count >> 32];
}

void apus_dp_watched_fire_key(struct apus_dp_watched *watched, uint32_t key)
{
	if (!watched->buckets)
		return;
	for (struct apus_dp_watch *w = *bucket_of(watched, key); w; w = w->next)
		if (w->key == key)
			apus_dp_watch_fire(w);
}

static void push(struct apus_dp_watched *watched, struct apus_dp_watch *watch)
{
	struct apus_dp_watch **list =
		watch->key && watched->buckets ? bucket_of(watched, watch->key) : &watched->first;

	APUS_DLIST_PUSH(*list, watch, next, link);
}

/* Without memory, the table stays as it is. */
static void grow(struct apus_dp_watched *watched)
{
	const uint32_t old_count = watched->bucket_count, new_count = 2 * watched->keyed_count;
	struct apus_dp_watch **old = watched->buckets;
	struct apus_dp_watch **buckets = calloc(new_count, sizeof(struct apus_dp_watch *));

	if (!buckets)
		return;
	watched->buckets = buckets;
	watched->bucket_count = new_count;
	for (uint32_t i = 0; i < old_count; i++) {
		for (struct apus_dp_watch *w = old[i], *next; w; w = next) {
			next = w->next;
			push(watched, w);
		}
	}
	free(old);
}

static void add(struct apus_dp_watched *watched, struct apus_dp_watch *watch)
{
	if (watch->key && ++watched->keyed_count > watched->bucket_count)
		grow(watched);
	push(watched, watch);
}

static void drop(struct apus_dp_watched *watched, struct apus_dp_watch *watch)
{
	APUS_DLIST_REMOVE(watch, next, link);
	watch->next = NULL;
	if (watch->key && --watched->keyed_count == 0) {
		free(watched->buckets);
		watched->buckets = NULL;
		watched->bucket_count = 0;
	}
}

/* Adds `by` to the count of each kind of `mask`, and brings the mask of all in line. */
static void count(struct apus_dp_watched *watched, uint32_t mask, int by)
{
	for (; mask; mask &= mask - 1) {
		int bit = __builtin_ctz(mask);
		/* The kinds of DDS leave the last count free for APUS_STATUS_HISTORICAL_DATA. */
		uint32_t *watches =
			&watched->count[bit < APUS_DP_STATUS_BITS ? bit : APUS_DP_STATUS_BITS - 1];

		*watches += (uint32_t)by;
		if (*watches)
			watched->mask |= UINT32_C(1) << bit;
		else
			watched->mask &= ~(UINT32_C(1) << bit);
	}
}

void apus_dp_watched_set(struct apus_dp_watched *watched, struct apus_dp_watch *watch,
			 uint32_t mask)
{
	count(watched, mask, 1);
	count(watched, watch->mask, -1);
	if (watch->sees_logs)
		watched->seeing_count += (uint32_t)((mask != 0) - (watch->mask != 0));
	if (!watch->mask && mask)
		add(watched, watch);
	else if (watch->mask && !mask)
		drop(watched, watch);
	watch->mask = mask;
}
