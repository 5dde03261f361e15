/* SPDX-License-Identifier: Apache-2.0 */
/* The lists of entries by state; see state_index.h. */
#include "base/treap.h"
#include "dataplane/core/watch.h"
#include "dataplane/rhc/walk.h"

#define NONE APUS_DP_NONE

static uint64_t stamp_of(const struct apus_dp_history *h, uint32_t idx)
{
	return h->entries[idx].stamp;
}

/* ---- the posts ------------------------------------------------------------------------------ */

/* Chooses the post among neighbouring entries, so that no stride of indexes misses all posts. */
static uint32_t hash_of(uint32_t idx)
{
	const uint32_t mixed = (idx / APUS_DP_POST_SPACING + 1) * 0x9e3779b1u;

	return (mixed ^ mixed >> 15) * 0x85ebca6bu;
}

static bool is_post(uint32_t idx)
{
	return hash_of(idx) / (UINT32_MAX / APUS_DP_POST_SPACING + 1) == idx % APUS_DP_POST_SPACING;
}

static uint64_t priority_of(void *, uintptr_t post)
{
	const uint32_t priority = hash_of((uint32_t)post) * APUS_DP_POST_SPACING;

	return priority;
}

static void *subtree(void *history, uintptr_t post, bool is_newer)
{
	const struct apus_dp_history *h = history;
	struct apus_dp_links *own = &h->index.posts[post / APUS_DP_POST_SPACING];

	return is_newer ? &own->next : &own->prev;
}

static bool is_newer_than(void *history, uintptr_t post, uintptr_t other)
{
	return stamp_of(history, (uint32_t)post) > stamp_of(history, (uint32_t)other);
}

static const struct apus_treap_ops tree = {subtree, is_newer_than, priority_of, .none = NONE};

static APUS_NOINLINE void add_post(struct apus_dp_history *h, uint32_t *root, uint32_t idx)
{
	apus_treap_insert(&tree, h, root, idx);
}

static APUS_NOINLINE void remove_post(struct apus_dp_history *h, uint32_t *root, uint32_t idx)
{
	apus_treap_remove(&tree, h, root, idx);
}

/* The first entry of a class that has arrived after `stamp`, or NONE. */
static uint32_t find_after(struct apus_dp_history *h, const struct apus_dp_state_list *l,
			   uint64_t stamp)
{
	uint32_t idx = l->first;

	if (idx == NONE || stamp_of(h, idx) > stamp)
		return idx;
	if (stamp_of(h, l->last) <= stamp)
		return NONE;
	for (uint32_t post = l->root; post != NONE;) {
		const bool is_passed = stamp_of(h, post) <= stamp;

		idx = is_passed ? post : idx;
		post = *(uint32_t *)subtree(h, post, is_passed);
	}
	while (stamp_of(h, idx) <= stamp)
		idx = h->index.links[idx].next;
	return idx;
}

/* ---- the lists ------------------------------------------------------------------------------ */

/* Instance states are the bits 1, 2 and 4. */
static unsigned class_of(const struct apus_dp_history *h, const struct apus_dp_sample *e)
{
	const struct apus_dp_instance *i = apus_dp_history_instance(h, e);

	return (unsigned)((apus_dp_history_state_of(h, e) >> 1) * 4 + !i->view_new * 2 + !e->read);
}

/* A bit for each of the three states of a class, in the order of `gains`. */
static unsigned states_of(unsigned k)
{
	return 1u << k / 4 | 8u << k / 2 % 2 | 32u << k % 2;
}

/* Puts an entry into list `k`, in front of `later` (NONE: at the end). */
static APUS_ALWAYS_INLINE void link_entry(struct apus_dp_history *h, unsigned k, uint32_t idx,
					  uint32_t later)
{
	struct apus_dp_state_index *x = &h->index;
	struct apus_dp_state_list *l = &x->lists[k];
	uint32_t *prev = later == NONE ? &l->last : &x->links[later].prev;

	x->links[idx] = (struct apus_dp_links){*prev, later};
	*(*prev == NONE ? &l->first : &x->links[*prev].next) = idx;
	*prev = idx;
	l->count++;
	x->filled |= 1u << k;
	x->list_of[idx] = (uint8_t)k;
	if (k < APUS_DP_STATE_CLASSES && is_post(idx))
		add_post(h, &l->root, idx);
}

static APUS_ALWAYS_INLINE void unlink_entry(struct apus_dp_history *h, uint32_t idx)
{
	struct apus_dp_state_index *x = &h->index;
	const struct apus_dp_links own = x->links[idx];
	const unsigned k = x->list_of[idx];
	struct apus_dp_state_list *l = &x->lists[k];

	*(own.prev == NONE ? &l->first : &x->links[own.prev].next) = own.next;
	*(own.next == NONE ? &l->last : &x->links[own.next].prev) = own.prev;
	if (--l->count == 0)
		x->filled &= ~(1u << k);
	if (l->cursor == idx)
		l->cursor = own.next;
	if (l->root != NONE && is_post(idx))
		remove_post(h, &l->root, idx);
}

static void report(const struct apus_dp_history *h, uint32_t idx)
{
	if (APUS_UNLIKELY(h->index.watched))
		apus_dp_watched_fire_key(h->index.watched, h->entries[idx].instance_idx + 1);
}

static APUS_ALWAYS_INLINE void add_to_class(struct apus_dp_history *h, uint32_t idx)
{
	const struct apus_dp_sample *e = &h->entries[idx];
	const unsigned k = class_of(h, e);
	const uint32_t last = h->index.lists[k].last;

	h->instances.occupied[e->instance_idx / 64] |= UINT64_C(1) << e->instance_idx % 64;
	link_entry(h, last == NONE || stamp_of(h, last) < e->stamp ? k : k + APUS_DP_STATE_CLASSES,
		   idx, NONE);
	report(h, idx);
}

void apus_dp_index_add(struct apus_dp_history *h, uint32_t idx)
{
	add_to_class(h, idx);
	if (APUS_UNLIKELY(h->related.is_on))
		apus_dp_related_add(h, idx);
}

void apus_dp_index_remove(struct apus_dp_history *h, uint32_t idx)
{
	const struct apus_dp_sample *e = &h->entries[idx];

	if (apus_dp_history_instance(h, e)->first == NONE)
		h->instances.occupied[e->instance_idx / 64] &=
			~(UINT64_C(1) << e->instance_idx % 64);
	unlink_entry(h, idx);
	if (APUS_UNLIKELY(h->related.is_on))
		apus_dp_related_remove(h, idx);
}

void apus_dp_index_update(struct apus_dp_history *h, uint32_t idx)
{
	const unsigned from = h->index.list_of[idx] % APUS_DP_STATE_CLASSES;
	const unsigned to = class_of(h, &h->entries[idx]);

	if (from == to)
		return;
	for (unsigned left = states_of(to) & ~states_of(from); left; left &= left - 1)
		h->index.gains[__builtin_ctz(left)]++;
	unlink_entry(h, idx);
	add_to_class(h, idx);
}

void apus_dp_index_update_instance(struct apus_dp_history *h, const struct apus_dp_instance *i)
{
	for (uint32_t idx = i->first; h->is_indexed && idx != NONE;
	     idx = h->entries[idx].instance_next)
		apus_dp_index_update(h, idx);
}

APUS_NOINLINE void apus_dp_index_switch_on(struct apus_dp_history *h)
{
	h->is_indexed = true;
	for (unsigned k = 0; k < APUS_DP_STATE_LISTS; k++)
		h->index.lists[k] = (struct apus_dp_state_list){NONE, NONE, 0, NONE, NONE};
	for (uint32_t idx = h->first; idx != NONE; idx = h->entries[idx].next)
		apus_dp_index_add(h, idx);
}

/* ---- accesses ------------------------------------------------------------------------------- */

/* Sets index.walking to the lists that are selected and not empty. */
static void select_lists(struct apus_dp_history *h, const struct apus_dp_select *s)
{
	/* The classes that each mask allows. */
	static const uint16_t by_instance[] = {0xfff, 0x00f, 0x0f0, 0x0ff,
					       0xf00, 0xf0f, 0xff0, 0xfff},
			      by_view[] = {0xfff, 0x333, 0xccc, 0xfff},
			      by_sample[] = {0xfff, 0x555, 0xaaa, 0xfff};
	const uint32_t classes = by_instance[s->instance_states % 8] & by_view[s->view_states % 4] &
				 by_sample[s->sample_states % 4];

	if (!h->is_indexed)
		apus_dp_index_switch_on(h);
	h->index.walking = h->index.filled & (classes | classes << APUS_DP_STATE_CLASSES);
}

/* Sorts the waiting entries into the selected classes, and begins each class after `stamp`. */
static void begin_after(struct apus_dp_history *h, uint64_t stamp)
{
	struct apus_dp_state_index *x = &h->index;

	x->walking = (x->walking | x->walking >> APUS_DP_STATE_CLASSES) &
		     ((1u << APUS_DP_STATE_CLASSES) - 1);
	for (unsigned left = x->walking; left; left &= left - 1) {
		const unsigned k = (unsigned)__builtin_ctz(left);
		struct apus_dp_state_list *l = &x->lists[k];

		for (uint32_t idx; (idx = l[APUS_DP_STATE_CLASSES].first) != NONE;) {
			unlink_entry(h, idx);
			link_entry(h, k, idx, find_after(h, l, stamp_of(h, idx)));
		}
		l->cursor = find_after(h, l, stamp);
	}
}

/* Rises whenever the masks may have come to allow an entry that was there before. */
static uint64_t gains_of(const struct apus_dp_state_index *x, const struct apus_dp_select *s)
{
	const unsigned states = s->instance_states % 8u % 7 | s->view_states % 4u % 3 << 3 |
				s->sample_states % 4u % 3 << 5; /* a full mask counts as none */
	uint64_t sum = 0;

	for (unsigned left = states; left; left &= left - 1)
		sum += x->gains[__builtin_ctz(left)];
	return sum;
}

static APUS_NOINLINE void begin_at_bookmark(struct apus_dp_history *h,
					    const struct apus_dp_select *s)
{
	struct apus_dp_select_mark *b = s->bookmark;
	const uint64_t gains = gains_of(&h->index, s);

	if (b->gains != gains)
		*b = (struct apus_dp_select_mark){.gains = gains};
	begin_after(h, b->stamp);
	for (uint32_t idx; (idx = apus_dp_index_next(h)) != NONE; b->stamp = stamp_of(h, idx)) {
		if ((s->stamp_max && stamp_of(h, idx) > s->stamp_max) ||
		    apus_dp_select_wants(h, s, &h->entries[idx])) {
			h->index.lists[h->index.list_of[idx]].cursor = idx;
			break;
		}
	}
}

bool apus_dp_index_begin(struct apus_dp_history *h, const struct apus_dp_select *select)
{
	select_lists(h, select);
	if (select->bookmark)
		begin_at_bookmark(h, select);
	else if (h->index.walking == h->index.filled)
		return false;
	else
		begin_after(h, 0);
	return true;
}

uint32_t apus_dp_index_next(struct apus_dp_history *h)
{
	uint32_t *oldest = NULL, idx;

	for (unsigned left = h->index.walking; left; left &= left - 1) {
		uint32_t *cursor = &h->index.lists[__builtin_ctz(left)].cursor;

		if (*cursor != NONE &&
		    (!oldest || h->entries[*cursor].stamp < h->entries[*oldest].stamp))
			oldest = cursor;
	}
	if (!oldest)
		return NONE;
	idx = *oldest;
	*oldest = h->index.links[idx].next;
	return idx;
}

uint32_t apus_dp_index_next_instance(struct apus_dp_history *h, const struct apus_dp_select *select,
				     uint32_t idx)
{
	uint64_t selected = 0;
	const uint32_t used = h->instances.keys.used;
	uint32_t lowest = NONE;

	select_lists(h, select);
	for (unsigned left = h->index.walking; left; left &= left - 1)
		selected += h->index.lists[__builtin_ctz(left)].count;
	/* Many entries lie close together among the instances. Few are quicker to go through. */
	if (selected * selected > used) {
		idx = apus_dp_find_bit(h->instances.occupied, idx, used, true);
		return idx < used ? idx : NONE;
	}
	for (unsigned left = h->index.walking; left; left &= left - 1)
		for (uint32_t e = h->index.lists[__builtin_ctz(left)].first; e != NONE;
		     e = h->index.links[e].next)
			if (h->entries[e].instance_idx >= idx &&
			    h->entries[e].instance_idx < lowest)
				lowest = h->entries[e].instance_idx;
	return lowest;
}

/* ---- watches of instances ------------------------------------------------------------------- */

void apus_dp_index_report_to(struct apus_dp_history *h, struct apus_dp_watched *watched)
{
	if (!h->is_indexed)
		apus_dp_index_switch_on(h);
	h->index.watched = watched;
}

void apus_dp_index_report_after(struct apus_dp_history *h, uint64_t stamp)
{
	if (!h->index.watched)
		return;
	h->index.walking = h->index.filled;
	begin_after(h, stamp);
	for (uint32_t idx; (idx = apus_dp_index_next(h)) != NONE;)
		report(h, idx);
}
