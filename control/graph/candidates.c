/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the counterparts that concern an endpoint, without visiting those in other partitions.
 *
 * A counterpart concerns an endpoint if the two share a partition, or if their QoS or types conflict,
 * which is reported across partitions too. Each list of a group is therefore indexed twice:
 *
 * - Each partition has a circular list, with an entry for each of its members. A member with a
 *   pattern is in the circular list ANYWHERE instead, which every search visits. So is a member for
 *   whose entries there is no memory.
 * - Members with the same terms hash are adjacent in the list. If only its partition keeps one of
 *   them from matching, the same holds for the others in other partitions, and the search skips them.
 *
 * g->index_table finds the last entry of each circular list, and the last member of each such run.
 */
#include "control/graph/internal.h"

#include "control/policy/partition.h"

#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

/* ---- the index ---------------------------------------------------------------------------------- */

enum index_kind : uint16_t { BY_PARTITION, BY_TERMS };

/* Names one circular list or run. It is hashed as bytes, so it has no padding. */
struct key {
	uint32_t group, hash;
	enum index_kind kind;
	bool is_writer, is_local;
};

#define ANYWHERE 0u

/* Returns the number of hashes, or 0 if the record has a pattern. A name whose hash is ANYWHERE or
 * that of another name only costs comparisons. */
static uint32_t hash_partitions(const struct apus_wire_endpoint_record *record,
				uint32_t hashes_out[APUS_WIRE_PARTITIONS_MAX])
{
	const char *names[APUS_WIRE_PARTITIONS_MAX];
	uint32_t count = apus_wire_endpoint_record_partitions(record, names);

	if (count == 0)
		names[count++] = "";
	for (uint32_t i = 0; i < count; i++) {
		if (apus_ctl_partition_is_pattern(names[i]))
			return 0;
		hashes_out[i] = (uint32_t)XXH3_64bits(names[i], strlen(names[i]));
	}
	return count;
}

/* Covers what apus_ctl_graph_peer_mismatch() reads of one side, except the type name and the partitions. */
static uint32_t terms_hash(const struct apus_ctl_endpoint *e)
{
	const struct apus_wire_endpoint_record *r = e->record;
	const struct apus_wire_participant_record *peer = &e->participant->record;
	const uint32_t small[] = {r->traits, r->builtin_type, peer->vendor, peer->product};
	uint64_t hash = XXH3_64bits(small, sizeof(small));

	hash = XXH3_64bits_withSeed(&r->types, sizeof(r->types), hash);
	return (uint32_t)XXH3_64bits_withSeed(&r->qos, sizeof(r->qos), hash);
}

/* `idx` is an entry for a circular list, and an endpoint for a run. */
static struct key key_of(const struct apus_ctl_graph *g, enum index_kind kind, uint32_t idx)
{
	const struct apus_ctl_endpoint *e =
		endpoint_at(g, kind == BY_TERMS ? idx : g->entries[idx].endpoint);

	return (struct key){e->group, kind == BY_TERMS ? e->terms_hash : g->entries[idx].hash, kind,
			    e->is_writer, e->is_local};
}

static uint32_t bits_of(const struct apus_ctl_graph *g, struct key key)
{
	return apus_ctl_table_bits(XXH3_64bits_withSeed(&key, sizeof(key), g->config.hash_seed));
}

/* Entries and endpoints share the table, which needs distinct slot numbers. */
static uint32_t slot_of(enum index_kind kind, uint32_t idx)
{
	return 2 * idx + kind;
}

/* The last entry of a circular list or endpoint of a run, or APUS_CTL_NONE if it is empty. */
static uint32_t last_of(const struct apus_ctl_graph *g, struct key key)
{
	uint32_t bits = bits_of(g, key), at = bits, slot;

	while ((slot = apus_ctl_table_next(&g->index_table, bits, &at)) != APUS_CTL_TABLE_NONE) {
		const struct key found = key_of(g, slot % 2, slot / 2);

		if (memcmp(&found, &key, sizeof(key)) == 0)
			return slot / 2;
	}
	return APUS_CTL_NONE;
}

/* Either may be APUS_CTL_NONE. */
static void replace_last(struct apus_ctl_graph *g, struct key key, uint32_t old, uint32_t last)
{
	const uint32_t bits = bits_of(g, key);

	if (old != APUS_CTL_NONE)
		apus_ctl_table_remove(&g->index_table, bits, slot_of(key.kind, old));
	if (last != APUS_CTL_NONE)
		apus_ctl_table_add(&g->index_table, bits, slot_of(key.kind, last));
}

static void join_ring(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e, uint32_t hash)
{
	const struct key key = {e->group, hash, BY_PARTITION, e->is_writer, e->is_local};
	const uint32_t last = last_of(g, key);
	uint32_t idx = g->entry_free.first;
	struct apus_ctl_ring_entry *entry;

	if (idx == APUS_CTL_NONE)
		idx = g->entry_free.unused++;
	else
		g->entry_free.first = g->entries[idx].sibling;
	entry = &g->entries[idx];
	*entry = (struct apus_ctl_ring_entry){.endpoint = e->idx,
					      .hash = hash,
					      .next = last == APUS_CTL_NONE ? idx
									    : g->entries[last].next,
					      .prev = last == APUS_CTL_NONE ? idx : last,
					      .sibling = e->first_entry};
	g->entries[entry->next].prev = g->entries[entry->prev].next = idx;
	g->extra_entry_count += entry->sibling != APUS_CTL_NONE;
	e->first_entry = idx;
	replace_last(g, key, last, idx);
}

/* Frees the first entry of an endpoint. */
static void leave_ring(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e)
{
	const uint32_t idx = e->first_entry;
	const struct key key = key_of(g, BY_PARTITION, idx);
	struct apus_ctl_ring_entry *entry = &g->entries[idx];

	g->entries[entry->prev].next = entry->next;
	g->entries[entry->next].prev = entry->prev;
	if (last_of(g, key) == idx)
		replace_last(g, key, idx, entry->prev == idx ? APUS_CTL_NONE : entry->prev);
	g->extra_entry_count -= entry->sibling != APUS_CTL_NONE;
	e->first_entry = entry->sibling;
	entry->sibling = g->entry_free.first;
	g->entry_free.first = idx;
}

/* The link that leads from a member of the list of `e` to the next member. APUS_CTL_NONE is the head. */
static uint32_t *next_link(struct apus_ctl_graph *g, const struct apus_ctl_endpoint *e,
			   uint32_t idx)
{
	return idx == APUS_CTL_NONE ? &g->groups[e->group].first[e->is_writer][e->is_local]
				    : &endpoint_at(g, idx)->group_next;
}

static uint32_t *prev_link(struct apus_ctl_graph *g, const struct apus_ctl_endpoint *e,
			   uint32_t idx)
{
	return idx == APUS_CTL_NONE ? &g->groups[e->group].last[e->is_writer][e->is_local]
				    : &endpoint_at(g, idx)->group_prev;
}

static void join_run(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e)
{
	const struct key key = key_of(g, BY_TERMS, e->idx);
	const uint32_t last = last_of(g, key);

	e->group_prev = last == APUS_CTL_NONE ? *prev_link(g, e, APUS_CTL_NONE) : last;
	e->group_next = *next_link(g, e, e->group_prev);
	*next_link(g, e, e->group_prev) = e->idx;
	*prev_link(g, e, e->group_next) = e->idx;
	replace_last(g, key, last, e->idx);
}

static void leave_run(struct apus_ctl_graph *g, const struct apus_ctl_endpoint *e)
{
	const struct key key = key_of(g, BY_TERMS, e->idx);
	const bool is_first = e->group_prev == APUS_CTL_NONE ||
			      endpoint_at(g, e->group_prev)->terms_hash != e->terms_hash;

	*next_link(g, e, e->group_prev) = e->group_next;
	*prev_link(g, e, e->group_next) = e->group_prev;
	if (last_of(g, key) == e->idx)
		replace_last(g, key, e->idx, is_first ? APUS_CTL_NONE : e->group_prev);
}

void apus_ctl_graph_index(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e)
{
	uint32_t hashes[APUS_WIRE_PARTITIONS_MAX];
	const uint32_t count = hash_partitions(e->record, hashes);

	e->first_entry = APUS_CTL_NONE;
	if (count && apus_ctl_graph_make_entry_room(g, g->extra_entry_count + count - 1,
						    !e->is_local) == APUS_CTL_HAS_ROOM) {
		for (uint32_t i = 0; i < count; i++)
			join_ring(g, e, hashes[i]);
	} else {
		join_ring(g, e, ANYWHERE);
	}
	e->terms_hash = terms_hash(e);
	join_run(g, e);
}

void apus_ctl_graph_unindex(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e)
{
	while (e->first_entry != APUS_CTL_NONE)
		leave_ring(g, e);
	leave_run(g, e);
}

/* ---- the search --------------------------------------------------------------------------------- */

struct search {
	struct apus_ctl_graph *graph;
	const struct apus_wire_endpoint_record *record;
	const struct apus_ctl_endpoint *self; /* NULL: the record is not admitted yet */
	const uint32_t *hashes;               /* of its partitions */
	uint32_t hash_count;                  /* 0: it has a pattern */
	uint32_t count;                       /* of graph->verdicts */
	bool is_unsorted;
};

static int by_rank(const void *a, const void *b, void *graph)
{
	const uint64_t x = endpoint_at(graph, ((const struct apus_ctl_verdict *)a)->idx)->rank;
	const uint64_t y = endpoint_at(graph, ((const struct apus_ctl_verdict *)b)->idx)->rank;

	return (x > y) - (x < y);
}

/* Records the result for one counterpart, unless this search has met it before. Returns false, and
 * records nothing, if it is new and only their partitions keep the two apart. */
static bool compare(struct search *s, struct apus_ctl_endpoint *other)
{
	struct apus_ctl_graph *g = s->graph;
	const bool is_writer = s->record->is_writer;
	struct apus_ctl_verdict *out = &g->verdicts[s->count];
	int policy;

	if (other->last_search == g->searches)
		return true;
	other->last_search = g->searches;
	if (s->self &&
	    apus_ctl_graph_match(g, is_writer ? s->self : other, is_writer ? other : s->self))
		return true;
	policy = apus_ctl_graph_peer_mismatch(g, is_writer ? s->record : other->record,
					      is_writer ? other->record : s->record,
					      &g->config.types);
	if (policy == APUS_POLICY_PARTITION)
		return false;
	/* A kept record has no entity id, so the keys are compared apart. */
	if (policy == APUS_POLICY_NONE &&
	    apus_ctl_graph_key_mismatch(g, s->self ? &s->self->guid : &s->record->guid,
					&other->guid))
		policy = APUS_POLICY_TYPE;
	*out = (struct apus_ctl_verdict){other->idx, policy};
	if (s->count++ && by_rank(out - 1, out, g) > 0)
		s->is_unsorted = true;
	return true;
}

static void search_ring(struct search *s, struct key key)
{
	const struct apus_ctl_graph *g = s->graph;
	const uint32_t last = last_of(g, key);
	uint32_t idx = last;

	if (last == APUS_CTL_NONE)
		return;
	do {
		idx = g->entries[idx].next;
		(void)compare(s, endpoint_at(g, g->entries[idx].endpoint));
	} while (idx != last);
}

static void search_counterparts(struct search *s, uint32_t group, bool are_local)
{
	const struct apus_ctl_graph *g = s->graph;
	struct key key = {group, ANYWHERE, BY_PARTITION, !s->record->is_writer, are_local};
	uint32_t idx = g->groups[group].first[key.is_writer][are_local];

	if (idx == APUS_CTL_NONE)
		return;
	search_ring(s, key);
	for (uint32_t i = 0; i < s->hash_count; i++) {
		key.hash = s->hashes[i];
		search_ring(s, key);
	}
	/* The other members can only conflict, unless a pattern of the record covers them. */
	for (; idx != APUS_CTL_NONE; idx = endpoint_at(g, idx)->group_next)
		if (!compare(s, endpoint_at(g, idx)) && s->hash_count)
			idx = last_of(g, key_of(g, BY_TERMS, idx));
}

uint32_t apus_ctl_graph_judge(struct apus_ctl_graph *g, uint32_t group,
			      const struct apus_wire_endpoint_record *record, bool is_local,
			      const struct apus_ctl_endpoint *self)
{
	uint32_t hashes[APUS_WIRE_PARTITIONS_MAX];
	struct search s = {.graph = g, .record = record, .self = self, .hashes = hashes};

	if (group == APUS_CTL_NONE)
		return 0;
	s.hash_count = hash_partitions(record, hashes);
	g->searches++;
	search_counterparts(&s, group, true);
	if (is_local)
		search_counterparts(&s, group, false);
	if (s.is_unsorted)
		qsort_r(g->verdicts, s.count, sizeof(*g->verdicts), by_rank, g);
	return s.count;
}
