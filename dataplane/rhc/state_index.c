/* SPDX-License-Identifier: Apache-2.0 */
/* The lists of entries by state; see state_index.h. */
#include "dataplane/rhc/walk.h"

#define NONE APUS_DP_NONE

/* Instance states are the bits 1, 2 and 4. */
static uint8_t class_of(const struct apus_dp_history *h, const struct apus_dp_sample *e)
{
	const struct apus_dp_instance *i = apus_dp_history_instance(h, e);

	return (uint8_t)((i->state >> 1) * 4 + !i->view_new * 2 + !e->read);
}

void apus_dp_index_add(struct apus_dp_history *h, uint32_t idx)
{
	const struct apus_dp_sample *e = &h->entries[idx];
	struct apus_dp_links *own = &h->index.links[idx];
	const uint8_t k = h->index.class_of[idx] = class_of(h, e);
	struct apus_dp_state_class *c = &h->index.classes[k];

	if (c->count++ == 0)
		h->index.unsorted &= ~(1u << k);
	else if (h->entries[c->last].stamp > e->stamp)
		h->index.unsorted |= 1u << k;
	own->prev = c->last;
	own->next = NONE;
	*(c->last == NONE ? &c->first : &h->index.links[c->last].next) = idx;
	c->last = idx;
	h->instances.occupied[e->instance_idx / 64] |= UINT64_C(1) << e->instance_idx % 64;
}

void apus_dp_index_remove(struct apus_dp_history *h, uint32_t idx)
{
	const struct apus_dp_sample *e = &h->entries[idx];
	struct apus_dp_links *own = &h->index.links[idx];
	struct apus_dp_state_class *c = &h->index.classes[h->index.class_of[idx]];

	*(own->prev == NONE ? &c->first : &h->index.links[own->prev].next) = own->next;
	*(own->next == NONE ? &c->last : &h->index.links[own->next].prev) = own->prev;
	c->count--;
	if (c->cursor == idx)
		c->cursor = own->next;
	if (apus_dp_history_instance(h, e)->first == NONE)
		h->instances.occupied[e->instance_idx / 64] &=
			~(UINT64_C(1) << e->instance_idx % 64);
}

void apus_dp_index_update(struct apus_dp_history *h, uint32_t idx)
{
	if (class_of(h, &h->entries[idx]) == h->index.class_of[idx])
		return;
	apus_dp_index_remove(h, idx);
	apus_dp_index_add(h, idx);
}

void apus_dp_index_update_instance(struct apus_dp_history *h, const struct apus_dp_instance *i)
{
	for (uint32_t idx = i->first; h->is_indexed && idx != NONE;
	     idx = h->entries[idx].instance_next)
		apus_dp_index_update(h, idx);
}

/* Sorts the `count` entries from *list by arrival, and moves *list behind them. Returns the first
 * of the sorted entries. Only `next` is kept up to date. */
static uint32_t merge_sort(struct apus_dp_history *h, uint32_t *list, uint32_t count)
{
	uint32_t first = *list, *link = &first, a, b;

	if (count == 1) {
		*list = h->index.links[first].next;
		h->index.links[first].next = NONE;
		return first;
	}
	a = merge_sort(h, list, count / 2);
	b = merge_sort(h, list, count - count / 2);
	while (a != NONE && b != NONE) {
		uint32_t *older = h->entries[a].stamp < h->entries[b].stamp ? &a : &b;

		*link = *older;
		link = &h->index.links[*older].next;
		*older = *link;
	}
	*link = a != NONE ? a : b;
	return first;
}

static void sort_class(struct apus_dp_history *h, struct apus_dp_state_class *c)
{
	uint32_t list = c->first;

	c->first = merge_sort(h, &list, c->count);
	c->last = NONE;
	for (uint32_t idx = c->first; idx != NONE; idx = h->index.links[idx].next) {
		h->index.links[idx].prev = c->last;
		c->last = idx;
	}
}

static bool allows(uint8_t mask, unsigned bit)
{
	return mask == 0 || mask >> bit & 1;
}

/* Sets index.walking to the classes that are selected and not empty. Returns their entry count. */
static uint32_t select_classes(struct apus_dp_history *h, const struct apus_dp_select *s)
{
	struct apus_dp_state_index *x = &h->index;
	uint32_t count = 0;

	if (!h->is_indexed) {
		h->is_indexed = true;
		for (unsigned k = 0; k < APUS_DP_STATE_CLASSES; k++)
			x->classes[k] = (struct apus_dp_state_class){NONE, NONE, 0, NONE};
		for (uint32_t idx = h->first; idx != NONE; idx = h->entries[idx].next)
			apus_dp_index_add(h, idx);
	}
	x->walking = 0;
	for (unsigned k = 0; k < APUS_DP_STATE_CLASSES; k++) {
		if (x->classes[k].count && allows(s->instance_states, k / 4) &&
		    allows(s->view_states, k / 2 % 2) && allows(s->sample_states, k % 2)) {
			x->walking |= 1u << k;
			count += x->classes[k].count;
		}
	}
	return count;
}

bool apus_dp_index_begin(struct apus_dp_history *h, const struct apus_dp_select *select)
{
	struct apus_dp_state_index *x = &h->index;
	uint32_t selected = select_classes(h, select);

	if (x->walking & x->unsorted && 2 * selected > h->sample_count + h->invalid_count)
		return false;
	for (unsigned left = x->walking; left; left &= left - 1) {
		int k = __builtin_ctz(left);

		if (x->unsorted >> k & 1)
			sort_class(h, &x->classes[k]);
		x->classes[k].cursor = x->classes[k].first;
	}
	x->unsorted &= ~x->walking;
	return true;
}

uint32_t apus_dp_index_next(struct apus_dp_history *h)
{
	uint32_t *oldest = NULL, idx;

	for (unsigned left = h->index.walking; left; left &= left - 1) {
		uint32_t *cursor = &h->index.classes[__builtin_ctz(left)].cursor;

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
	uint64_t selected = select_classes(h, select);
	const uint32_t used = h->instances.keys.used;
	uint32_t lowest = NONE;

	/* Many entries lie close together among the instances. Few are quicker to go through. */
	if (selected * selected > used) {
		idx = apus_dp_find_bit(h->instances.occupied, idx, used, true);
		return idx < used ? idx : NONE;
	}
	for (unsigned left = h->index.walking; left; left &= left - 1)
		for (uint32_t e = h->index.classes[__builtin_ctz(left)].first; e != NONE;
		     e = h->index.links[e].next)
			if (h->entries[e].instance_idx >= idx &&
			    h->entries[e].instance_idx < lowest)
				lowest = h->entries[e].instance_idx;
	return lowest;
}
