/* SPDX-License-Identifier: Apache-2.0 */
/* The lists of entries by related identity; see related_index.h. */
#include "dataplane/rhc/walk.h"

#define NONE APUS_DP_NONE

/* An upper bound on the links and buckets of one entry. */
#define ENTRY_BYTES 24

/* ---- the hash table ------------------------------------------------------------------------- */

static_assert(sizeof(struct apus_sample_identity) == sizeof(struct apus_guid) + sizeof(apus_seq),
	      "identities are hashed and compared as bytes");

static struct apus_sample_identity identity_of(const struct apus_dp_history *h, uint32_t idx)
{
	const struct apus_dp_marks *m = &apus_dp_history_extra(h, &h->entries[idx])->marks;

	return (struct apus_sample_identity){m->related_writer, m->related_seq};
}

static bool has_identity(const struct apus_dp_history *h, uint32_t idx,
			 struct apus_sample_identity id)
{
	const struct apus_sample_identity own = identity_of(h, idx);

	return own.seq == id.seq && apus_guid_equal(&own.guid, &id.guid);
}

static bool is_related(struct apus_sample_identity id)
{
	return id.seq && !apus_wire_is_original(id.seq);
}

static uint32_t hash_identity(const struct apus_dp_history *h, struct apus_sample_identity id)
{
	const uint8_t *key = (const uint8_t *)&id;

	return apus_key_hash(key, sizeof(id), apus_key_words_of(key, sizeof(id)),
			     h->instances.options.seed);
}

static bool is_head(const struct apus_dp_related_index *x, uint32_t idx)
{
	return x->links[idx].prev != NONE && x->links[x->links[idx].prev].next == NONE;
}

static int64_t hash_head(const void *context, uint32_t idx)
{
	const struct apus_dp_history *h = context;

	return is_head(&h->related, idx) ? (int64_t)hash_identity(h, identity_of(h, idx)) : -1;
}

static struct apus_dp_hash_owner owner_of(const struct apus_dp_history *h)
{
	return (struct apus_dp_hash_owner){hash_head, h, h->options.instances.budget, h->extras,
					   sizeof(*h->extras)};
}

/* The oldest entry with this identity, or NONE. */
static uint32_t find_head(const struct apus_dp_history *h, struct apus_sample_identity id)
{
	const struct apus_dp_related_index *x = &h->related;
	struct apus_dp_hash_search search = apus_dp_hash_begin(&x->heads, hash_identity(h, id));

	for (uint32_t idx; (idx = apus_dp_hash_next(&x->heads, &search)) != APUS_DP_HASH_END;)
		if (is_head(x, idx) && has_identity(h, idx, id))
			return idx;
	return NONE;
}

/* ---- memory --------------------------------------------------------------------------------- */

bool apus_dp_related_reserve(struct apus_dp_history *h, struct apus_shm_arena *arena)
{
	struct apus_dp_related_index *x = &h->related;
	const struct apus_dp_array links = APUS_DP_ARRAY(x->links, h->entry_count, x->capacity);
	const struct apus_dp_hash_owner owner = owner_of(h);

	if (x->capacity == h->entry_count)
		return true;
	/* The index is optional, so it does not provoke a refusal of the budget. A hash table charges
	 * the budget only for growth, so it starts at its smallest size. */
	if ((!arena && apus_budget_left(owner.budget) < (uint64_t)h->entry_count * ENTRY_BYTES) ||
	    apus_dp_block_resize(&x->block, &links, 1, arena, arena ? NULL : owner.budget) != 0 ||
	    (!arena && apus_dp_hash_reserve(&x->heads, owner, 1, NULL) != 0) ||
	    apus_dp_hash_reserve(&x->heads, owner, h->entry_count, arena) != 0) {
		apus_dp_related_fini(h);
		return false;
	}
	x->capacity = h->entry_count;
	return true;
}

void apus_dp_related_fini(struct apus_dp_history *h)
{
	apus_dp_hash_fini(&h->related.heads, h->options.instances.budget);
	apus_dp_block_fini(&h->related.block, h->options.instances.budget);
	h->related = (struct apus_dp_related_index){};
}

/* ---- the lists ------------------------------------------------------------------------------ */

void apus_dp_related_add(struct apus_dp_history *h, uint32_t idx)
{
	struct apus_dp_related_index *x = &h->related;
	const struct apus_sample_identity id = identity_of(h, idx);
	uint32_t head;

	if (!is_related(id) || !apus_dp_related_reserve(h, NULL))
		return;
	head = find_head(h, id);
	if (head == NONE) {
		x->links[idx] = (struct apus_dp_links){idx, NONE};
		apus_dp_hash_add(&x->heads, owner_of(h), idx);
		return;
	}
	x->links[idx] = (struct apus_dp_links){x->links[head].prev, NONE};
	x->links[x->links[head].prev].next = idx;
	x->links[head].prev = idx;
}

void apus_dp_related_remove(struct apus_dp_history *h, uint32_t idx)
{
	struct apus_dp_related_index *x = &h->related;
	const struct apus_sample_identity id = identity_of(h, idx);
	struct apus_dp_links own;
	uint32_t head;

	if (!is_related(id))
		return;
	own = x->links[idx];
	head = is_head(x, idx) ? idx : find_head(h, id);
	apus_invariant(head != NONE);
	if (head == idx)
		apus_dp_hash_remove(&x->heads, owner_of(h), idx);
	else
		x->links[own.prev].next = own.next;
	x->links[own.next == NONE ? head : own.next].prev = own.prev;
	x->links[idx].prev = NONE;
	if (head == idx && own.next != NONE)
		apus_dp_hash_add(&x->heads, owner_of(h), own.next);
	if (x->cursor == idx)
		x->cursor = own.next;
}

/* ---- accesses ------------------------------------------------------------------------------- */

bool apus_dp_related_begin(struct apus_dp_history *h, const struct apus_dp_select *select)
{
	struct apus_dp_related_index *x = &h->related;

	if (!x->is_on) {
		if (!apus_dp_related_reserve(h, NULL))
			return false;
		if (!h->is_indexed)
			apus_dp_index_switch_on(h);
		x->is_on = true;
		for (uint32_t idx = h->first; idx != NONE; idx = h->entries[idx].next)
			apus_dp_related_add(h, idx);
	}
	x->cursor = find_head(
		h, (struct apus_sample_identity){*select->related_writer, select->related_seq});
	return true;
}

bool apus_dp_related_exceeds(const struct apus_dp_history *h, uint32_t count)
{
	uint32_t idx = h->related.cursor;

	for (; idx != NONE && count; count--)
		idx = h->related.links[idx].next;
	return idx != NONE;
}

uint32_t apus_dp_related_next(struct apus_dp_history *h)
{
	struct apus_dp_related_index *x = &h->related;
	const uint32_t idx = x->cursor;

	if (idx != NONE)
		x->cursor = x->instance_cursor = x->links[idx].next;
	return idx;
}

/* The result is in the list of the instance and in that of the identity. Either may be long, so the
 * search follows both in step, and ends with the shorter. */
uint32_t apus_dp_related_next_in_instance(struct apus_dp_history *h, uint32_t idx)
{
	struct apus_dp_related_index *x = &h->related;

	for (uint32_t reply = x->instance_cursor; idx != NONE && reply != NONE;
	     idx = h->entries[idx].instance_next, reply = x->links[reply].next) {
		if (h->entries[reply].instance_idx == h->entries[idx].instance_idx)
			idx = reply;
		else if (!has_identity(h, idx, identity_of(h, reply)))
			continue;
		x->instance_cursor = x->links[idx].next;
		return idx;
	}
	return NONE;
}
