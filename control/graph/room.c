/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The size of the graph's tables.
 *
 * g->room says how many participants, endpoints and matches the tables can hold now. A declared
 * limit has its room from the start. The room of any other limit starts small, and admission asks
 * for more before it changes anything. Growth is charged to the participant's budget.
 *
 * Peers must not be able to take the memory that the application needs. Growth on their behalf
 * therefore stops at a share of the budget, and participants that have not validated their address
 * cannot make the tables grow far.
 */
#include "control/graph/internal.h"

#include <stdlib.h>

#define FIRST_ROOM 8u
/* Peers can make the tables take this part of the budget. */
#define REMOTE_SHARE_DIVISOR 4
/* With so many unvalidated participants, the room for participants does not grow. */
#define UNVALIDATED_MAX 1024u
/* This keeps the slot numbers of the index within 32 bits. */
#define EXTRA_ENTRIES_MAX (1u << 24)

/* What a slot costs outside the graph, rounded up: in discovery and the built-in endpoints, in the
 * publisher and the workers, and in snapshots. */
#define PARTICIPANT_EXTRA_BYTES 4096
#define OWN_EXTRA_BYTES         512
#define MATCH_EXTRA_BYTES       256
/* A hash table is between a quarter and half full. */
#define HASHED_BYTES (4 * sizeof(struct apus_ctl_table_entry))

static void limits_of(const struct apus_ctl_graph_config *c, uint32_t out[APUS_CTL_LIMITS])
{
	out[APUS_CTL_PARTICIPANTS] = c->participants;
	out[APUS_CTL_LOCAL_ENDPOINTS] = c->local_endpoints;
	out[APUS_CTL_REMOTE_WRITERS] = c->remote_writers;
	out[APUS_CTL_REMOTE_READERS] = c->remote_readers;
	out[APUS_CTL_MATCHES] = c->matches;
}

static void first_room(const struct apus_ctl_graph_config *c, uint32_t out[APUS_CTL_LIMITS])
{
	limits_of(c, out);
	for (int i = 0; i < APUS_CTL_LIMITS; i++)
		if (c->grows[i] && out[i] > FIRST_ROOM)
			out[i] = FIRST_ROOM;
}

static uint32_t user_slots(const uint32_t room[APUS_CTL_LIMITS])
{
	return room[APUS_CTL_LOCAL_ENDPOINTS] + room[APUS_CTL_REMOTE_WRITERS] +
	       room[APUS_CTL_REMOTE_READERS];
}

static struct apus_ctl_graph_slots slots_of(const struct apus_ctl_graph_config *c,
					    const uint32_t room[APUS_CTL_LIMITS])
{
	const uint32_t builtins = c->may_match ? BUILTIN_COUNT : PLAIN_BUILTIN_COUNT;

	return (struct apus_ctl_graph_slots){
		.participants = room[APUS_CTL_PARTICIPANTS] + 1,
		.endpoints = user_slots(room) + builtins * (room[APUS_CTL_PARTICIPANTS] + 1),
		.owns = room[APUS_CTL_LOCAL_ENDPOINTS] + builtins,
		.matches = room[APUS_CTL_MATCHES] + builtins * room[APUS_CTL_PARTICIPANTS],
	};
}

static uint64_t bytes_of(const struct apus_ctl_graph_config *c,
			 const uint32_t room[APUS_CTL_LIMITS])
{
	const struct apus_ctl_graph_slots n = slots_of(c, room);

	return n.participants * (sizeof(struct apus_ctl_participant) + HASHED_BYTES +
				 PARTICIPANT_EXTRA_BYTES) +
	       n.endpoints * (sizeof(struct apus_ctl_endpoint) + sizeof(struct apus_ctl_verdict) +
			      HASHED_BYTES) +
	       user_slots(room) *
		       (sizeof(struct apus_ctl_group) + sizeof(struct apus_ctl_ring_entry) +
			sizeof(union apus_ctl_shared_slot) + 4 * HASHED_BYTES) +
	       n.owns * (sizeof(struct apus_ctl_own) + OWN_EXTRA_BYTES) +
	       n.matches * (sizeof(struct apus_ctl_match) + HASHED_BYTES + MATCH_EXTRA_BYTES);
}

uint64_t apus_ctl_graph_first_bytes(const struct apus_ctl_graph_config *config)
{
	uint32_t room[APUS_CTL_LIMITS];

	first_room(config, room);
	return bytes_of(config, room);
}

/* Each endpoint has one partition entry for certain, and may be last in a circular list and in a run. */
static bool reserve_index(struct apus_ctl_graph *g, uint32_t users, uint32_t extra_entries)
{
	return APUS_FRESH_RESERVE(g->entries, g->entry_capacity, users + extra_entries) &&
	       apus_ctl_table_reserve(&g->index_table, 2 * users + extra_entries);
}

/* After a failure some tables are larger than they need to be, which does no harm. */
static bool reserve_tables(struct apus_ctl_graph *g, const uint32_t room[APUS_CTL_LIMITS])
{
	const struct apus_ctl_graph_slots n = slots_of(&g->config, room);
	const uint32_t users = user_slots(room);
	/* An endpoint that changes gets its new record before it gives up the old one. */
	const uint32_t records = users + 1;

	return apus_ctl_slots_reserve(&g->participants, n.participants,
				      sizeof(struct apus_ctl_participant)) &&
	       apus_ctl_slots_reserve(&g->endpoints, n.endpoints,
				      sizeof(struct apus_ctl_endpoint)) &&
	       apus_ctl_slots_reserve(&g->owns, n.owns, sizeof(struct apus_ctl_own)) &&
	       APUS_FRESH_RESERVE(g->shared, g->shared_capacity, records) &&
	       APUS_FRESH_RESERVE(g->groups, g->group_capacity, users) &&
	       APUS_FRESH_RESERVE(g->matches, g->match_capacity, n.matches) &&
	       APUS_FRESH_RESERVE(g->verdicts, g->verdict_capacity, n.endpoints) &&
	       apus_ctl_table_reserve(&g->participant_table, n.participants) &&
	       apus_ctl_table_reserve(&g->endpoint_table, n.endpoints) &&
	       apus_ctl_table_reserve(&g->group_table, users) &&
	       reserve_index(g, users, g->extra_entry_room) &&
	       apus_ctl_table_reserve(&g->shared_table, records) &&
	       apus_ctl_table_reserve(&g->match_table, n.matches);
}

bool apus_ctl_graph_open_tables(struct apus_ctl_graph *g)
{
	first_room(&g->config, g->room);
	g->compact = apus_fresh_alloc(1, sizeof(*g->compact));
	return g->compact && reserve_tables(g, g->room);
}

void apus_ctl_graph_close_tables(struct apus_ctl_graph *g)
{
	apus_ctl_slots_fini(&g->participants, sizeof(struct apus_ctl_participant));
	apus_ctl_slots_fini(&g->endpoints, sizeof(struct apus_ctl_endpoint));
	apus_ctl_slots_fini(&g->owns, sizeof(struct apus_ctl_own));
	apus_fresh_free(g->compact, 1, sizeof(*g->compact));
	apus_fresh_free(g->shared, g->shared_capacity, sizeof(*g->shared));
	apus_fresh_free(g->groups, g->group_capacity, sizeof(*g->groups));
	apus_fresh_free(g->matches, g->match_capacity, sizeof(*g->matches));
	apus_fresh_free(g->verdicts, g->verdict_capacity, sizeof(*g->verdicts));
	apus_fresh_free(g->entries, g->entry_capacity, sizeof(*g->entries));
	apus_ctl_table_fini(&g->participant_table);
	apus_ctl_table_fini(&g->endpoint_table);
	apus_ctl_table_fini(&g->group_table);
	apus_ctl_table_fini(&g->index_table);
	apus_ctl_table_fini(&g->shared_table);
	apus_ctl_table_fini(&g->match_table);
	apus_budget_refund(g->config.budget, g->charged_bytes);
}

static bool has_too_many_unvalidated(const struct apus_ctl_graph *g)
{
	uint32_t count = 0;

	for (const struct apus_ctl_participant *p = NULL;
	     (p = apus_ctl_graph_next_participant(g, p));)
		count += !p->proved && p->role != APUS_CTL_RELAYED;
	return count >= UNVALIDATED_MAX;
}

static bool charge(const struct apus_ctl_graph *g, uint64_t bytes, bool is_for_peer)
{
	struct apus_budget *budget = g->config.budget;

	if (is_for_peer && budget &&
	    g->charged_bytes + bytes > budget->limit_bytes / REMOTE_SHARE_DIVISOR)
		return false;
	return apus_budget_charge(budget, bytes);
}

static enum apus_ctl_room grow(struct apus_ctl_graph *g, enum apus_ctl_limit which, uint32_t count,
			       bool is_for_peer)
{
	uint32_t room[APUS_CTL_LIMITS];
	struct apus_ctl_graph_slots slots;
	uint64_t bytes;

	memcpy(room, g->room, sizeof(room));
	room[which] = count;
	slots = slots_of(&g->config, room);
	bytes = bytes_of(&g->config, room) - bytes_of(&g->config, g->room);
	if (!charge(g, bytes, is_for_peer))
		return APUS_CTL_AT_BUDGET;
	if (!reserve_tables(g, room) ||
	    (g->config.reserve && !g->config.reserve(g->config.reserve_user, &slots))) {
		apus_budget_refund(g->config.budget, bytes);
		return APUS_CTL_NO_MEMORY;
	}
	g->charged_bytes += bytes;
	g->room[which] = count;
	return APUS_CTL_HAS_ROOM;
}

enum apus_ctl_room apus_ctl_graph_make_room(struct apus_ctl_graph *g, enum apus_ctl_limit which,
					    uint32_t count, bool is_for_peer)
{
	const uint32_t limit = apus_ctl_graph_limit(g, which), room = g->room[which];
	enum apus_ctl_room result;

	if (count <= room)
		return APUS_CTL_HAS_ROOM;
	if (count > limit)
		return APUS_CTL_AT_LIMIT;
	if (which == APUS_CTL_PARTICIPANTS && has_too_many_unvalidated(g))
		return APUS_CTL_UNVALIDATED;
	/* The room doubles. Near the budget an eighth more has to do. */
	for (uint32_t step = room;; step = room / 8) {
		uint32_t wanted = room + step > count ? room + step : count;

		result = grow(g, which, wanted < limit ? wanted : limit, is_for_peer);
		if (result == APUS_CTL_HAS_ROOM || step < room)
			return result;
	}
}

enum apus_ctl_room apus_ctl_graph_make_entry_room(struct apus_ctl_graph *g, uint32_t count,
						  bool is_for_peer)
{
	const uint32_t room = g->extra_entry_room, wanted = 2 * room > count ? 2 * room : count;
	const uint64_t bytes =
		(uint64_t)(wanted - room) * (sizeof(struct apus_ctl_ring_entry) + HASHED_BYTES);

	if (count <= room)
		return APUS_CTL_HAS_ROOM;
	if (wanted > EXTRA_ENTRIES_MAX)
		return APUS_CTL_AT_LIMIT;
	if (!charge(g, bytes, is_for_peer))
		return APUS_CTL_AT_BUDGET;
	if (!reserve_index(g, user_slots(g->room), wanted)) {
		apus_budget_refund(g->config.budget, bytes);
		return APUS_CTL_NO_MEMORY;
	}
	g->charged_bytes += bytes;
	g->extra_entry_room = wanted;
	return APUS_CTL_HAS_ROOM;
}

uint32_t apus_ctl_graph_limit(const struct apus_ctl_graph *g, enum apus_ctl_limit which)
{
	uint32_t limits[APUS_CTL_LIMITS];

	limits_of(&g->config, limits);
	return limits[which];
}

struct apus_ctl_graph_slots apus_ctl_graph_slots(const struct apus_ctl_graph *g)
{
	return slots_of(&g->config, g->room);
}
