/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the counterparts that concern an endpoint, without visiting those in other partitions.
 *
 * A counterpart concerns an endpoint if the two share a partition, or if their QoS or types conflict,
 * which is reported across partitions too. Each list of a group is therefore indexed twice:
 *
 * - Members with the same partition hash form a ring. Those with several partitions or a pattern share
 *   the hash 0, and are compared with every endpoint.
 * - Members with the same terms hash are adjacent in the list. If only its partition keeps one of
 *   them from matching, the same holds for the others in other partitions, and the search skips them.
 *
 * g->index_table finds the last member of each ring and of each such run.
 */
#include "control/graph/internal.h"

#include "control/policy/partition.h"

#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

/* ---- the index ---------------------------------------------------------------------------------- */

enum index_kind { BY_PARTITION, BY_TERMS };

/* Names one ring or run. It is hashed as bytes, so it has no padding. */
struct key {
	uint32_t group, hash;
	uint16_t kind;
	bool is_writer, is_local;
};

static uint32_t partition_hash(const struct apus_wire_endpoint_record *record)
{
	const char *names[APUS_WIRE_PARTITIONS_MAX];
	const uint32_t count = apus_wire_endpoint_record_partitions(record, names);
	const char *name = count ? names[0] : "";

	return count > 1 || apus_ctl_partition_is_pattern(name)
		       ? 0
		       : (uint32_t)XXH3_64bits(name, strlen(name));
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

static struct key key_of(const struct apus_ctl_endpoint *e, enum index_kind kind)
{
	return (struct key){e->group, kind == BY_TERMS ? e->terms_hash : e->partition_hash,
			    (uint16_t)kind, e->is_writer, e->is_local};
}

static uint32_t bits_of(const struct apus_ctl_graph *g, struct key key)
{
	return apus_ctl_table_bits(XXH3_64bits_withSeed(&key, sizeof(key), g->config.hash_seed));
}

/* An endpoint can be last in its ring and in its run, and a table needs distinct slot numbers. */
static uint32_t slot_of(const struct apus_ctl_endpoint *e, enum index_kind kind)
{
	return 2 * e->idx + kind;
}

/* The last member of a ring or run, or NULL if it has none. */
static struct apus_ctl_endpoint *last_of(const struct apus_ctl_graph *g, struct key key)
{
	uint32_t bits = bits_of(g, key), at = bits, slot;

	while ((slot = apus_ctl_table_next(&g->index_table, bits, &at)) != APUS_CTL_TABLE_NONE) {
		struct apus_ctl_endpoint *e = endpoint_at(g, slot / 2);
		const struct key found = key_of(e, slot % 2);

		if (memcmp(&found, &key, sizeof(key)) == 0)
			return e;
	}
	return NULL;
}

/* Either member may be NULL. */
static void replace_last(struct apus_ctl_graph *g, struct key key,
			 const struct apus_ctl_endpoint *old, const struct apus_ctl_endpoint *last)
{
	const uint32_t bits = bits_of(g, key);

	if (old)
		apus_ctl_table_remove(&g->index_table, bits, slot_of(old, key.kind));
	if (last)
		apus_ctl_table_add(&g->index_table, bits, slot_of(last, key.kind));
}

static void join_ring(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e)
{
	const struct key key = key_of(e, BY_PARTITION);
	const struct apus_ctl_endpoint *last = last_of(g, key);

	e->partition_prev = last ? last->idx : e->idx;
	e->partition_next = last ? last->partition_next : e->idx;
	endpoint_at(g, e->partition_next)->partition_prev = e->idx;
	endpoint_at(g, e->partition_prev)->partition_next = e->idx;
	replace_last(g, key, last, e);
}

static void leave_ring(struct apus_ctl_graph *g, const struct apus_ctl_endpoint *e)
{
	const struct key key = key_of(e, BY_PARTITION);
	struct apus_ctl_endpoint *prev = endpoint_at(g, e->partition_prev);

	prev->partition_next = e->partition_next;
	endpoint_at(g, e->partition_next)->partition_prev = prev->idx;
	if (last_of(g, key) == e)
		replace_last(g, key, e, prev == e ? NULL : prev);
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
	const struct key key = key_of(e, BY_TERMS);
	const struct apus_ctl_endpoint *last = last_of(g, key);

	e->group_prev = last ? last->idx : *prev_link(g, e, APUS_CTL_NONE);
	e->group_next = *next_link(g, e, e->group_prev);
	*next_link(g, e, e->group_prev) = e->idx;
	*prev_link(g, e, e->group_next) = e->idx;
	replace_last(g, key, last, e);
}

static void leave_run(struct apus_ctl_graph *g, const struct apus_ctl_endpoint *e)
{
	const struct key key = key_of(e, BY_TERMS);
	const struct apus_ctl_endpoint *prev =
		e->group_prev == APUS_CTL_NONE ? NULL : endpoint_at(g, e->group_prev);

	*next_link(g, e, e->group_prev) = e->group_next;
	*prev_link(g, e, e->group_next) = e->group_prev;
	if (last_of(g, key) == e)
		replace_last(g, key, e, prev && prev->terms_hash == e->terms_hash ? prev : NULL);
}

void apus_ctl_graph_index(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e)
{
	e->partition_hash = partition_hash(e->record);
	e->terms_hash = terms_hash(e);
	join_ring(g, e);
	join_run(g, e);
}

void apus_ctl_graph_unindex(struct apus_ctl_graph *g, const struct apus_ctl_endpoint *e)
{
	leave_ring(g, e);
	leave_run(g, e);
}

/* ---- the search --------------------------------------------------------------------------------- */

struct search {
	struct apus_ctl_graph *graph;
	const struct apus_wire_endpoint_record *record;
	const struct apus_ctl_endpoint *self; /* NULL: the record is not admitted yet */
	uint32_t partition_hash;
	uint32_t count; /* of graph->verdicts */
	bool is_unsorted;
};

static int by_rank(const void *a, const void *b, void *graph)
{
	const uint64_t x = endpoint_at(graph, ((const struct apus_ctl_verdict *)a)->idx)->rank;
	const uint64_t y = endpoint_at(graph, ((const struct apus_ctl_verdict *)b)->idx)->rank;

	return (x > y) - (x < y);
}

/* Records the result for one counterpart. Returns false, and records nothing, if only their
 * partitions keep the two apart. */
static bool compare(struct search *s, const struct apus_ctl_endpoint *other)
{
	struct apus_ctl_graph *g = s->graph;
	const bool is_writer = s->record->is_writer;
	struct apus_ctl_verdict *out = &g->verdicts[s->count];
	int policy;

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
	const struct apus_ctl_endpoint *last = last_of(s->graph, key), *other = last;

	if (!last)
		return;
	do {
		other = endpoint_at(s->graph, other->partition_next);
		(void)compare(s, other);
	} while (other != last);
}

/* Compares the members of a list that are in another single partition, as far as they may conflict. */
static void search_conflicts(struct search *s, uint32_t idx)
{
	while (idx != APUS_CTL_NONE) {
		const struct apus_ctl_endpoint *other = endpoint_at(s->graph, idx);

		if (other->partition_hash && other->partition_hash != s->partition_hash &&
		    !compare(s, other))
			other = last_of(s->graph, key_of(other, BY_TERMS));
		idx = other->group_next;
	}
}

static void search_counterparts(struct search *s, uint32_t group, bool are_local)
{
	const bool are_writers = !s->record->is_writer;
	uint32_t idx = s->graph->groups[group].first[are_writers][are_local];

	if (!s->partition_hash) {
		for (; idx != APUS_CTL_NONE; idx = endpoint_at(s->graph, idx)->group_next)
			(void)compare(s, endpoint_at(s->graph, idx));
	} else if (idx != APUS_CTL_NONE) {
		search_ring(s, (struct key){group, s->partition_hash, BY_PARTITION, are_writers,
					    are_local});
		search_ring(s, (struct key){group, 0, BY_PARTITION, are_writers, are_local});
		search_conflicts(s, idx);
	}
}

uint32_t apus_ctl_graph_judge(struct apus_ctl_graph *g, uint32_t group,
			      const struct apus_wire_endpoint_record *record, bool is_local,
			      const struct apus_ctl_endpoint *self)
{
	struct search s = {.graph = g, .record = record, .self = self};

	if (group == APUS_CTL_NONE)
		return 0;
	s.partition_hash = partition_hash(record);
	search_counterparts(&s, group, true);
	if (is_local)
		search_counterparts(&s, group, false);
	if (s.is_unsorted)
		qsort_r(g->verdicts, s.count, sizeof(*g->verdicts), by_rank, g);
	return s.count;
}
