/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The table of routes, and what limits it. Routes are found by the GUID of their writer, or by those of
 * writer and reader. For each of the two, a tsearch() tree holds the newest route of a key, and that
 * route leads to the older ones.
 */
#include "base/list.h"
#include "base/fresh.h"
#include "control/participant/shm/internal.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What a route is charged if shm.matches follows use: its page and its state. */
#define ROUTE_BYTES ((size_t)8 << 10)
/* A route has up to five mappings, and routes may take half of what Linux allows a process. */
#define MAPPINGS_PER_ROUTE    10
#define DEFAULT_MAX_MAP_COUNT 65530

static uint32_t max_map_count(void)
{
	FILE *file = fopen("/proc/sys/vm/max_map_count", "re");
	char text[16];
	unsigned long count = file && fgets(text, sizeof(text), file) ? strtoul(text, NULL, 10) : 0;

	if (file)
		fclose(file);
	return count && count <= UINT32_MAX ? (uint32_t)count : DEFAULT_MAX_MAP_COUNT;
}

void apus_ctl_shm_open_routes(struct apus_participant *p)
{
	const struct apus_ctl_config *c = &p->config;
	struct apus_ctl_shm *s = p->shm;

	s->route_max = apus_ctl_config_limit(c, &c->shm_matches);
	if (apus_ctl_config_follows_use(c, &c->shm_matches)) {
		const uint32_t most = max_map_count() / MAPPINGS_PER_ROUTE;

		s->budget = &p->budget;
		s->route_max = most < s->route_max ? most : s->route_max;
	}
}

/* A key of a tree points to the field `writer` of a route. */
static_assert(offsetof(struct apus_ctl_shm_route, reader) ==
		      offsetof(struct apus_ctl_shm_route, writer) + sizeof(struct apus_guid),
	      "a pair is one key");

static int compare_writers(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct apus_guid));
}

static int compare_pairs(const void *a, const void *b)
{
	return memcmp(a, b, 2 * sizeof(struct apus_guid));
}

static int (*const compare[APUS_CTL_SHM_INDEXES])(const void *, const void *) = {
	[APUS_CTL_SHM_BY_WRITER] = compare_writers,
	[APUS_CTL_SHM_BY_PAIR] = compare_pairs,
};

static struct apus_ctl_shm_route *route_of(void *key)
{
	return (void *)((char *)key - offsetof(struct apus_ctl_shm_route, writer));
}

/* Returns false without memory. */
static bool enter(struct apus_ctl_shm *s, enum apus_ctl_shm_index by, struct apus_ctl_shm_route *r)
{
	void **key = tsearch(&r->writer, &s->trees[by], compare[by]);

	if (key && *key != &r->writer) {
		r->older[by] = route_of(*key);
		r->older[by]->newer[by] = r;
		*key = &r->writer;
	}
	return key != NULL;
}

static void leave(struct apus_ctl_shm *s, enum apus_ctl_shm_index by, struct apus_ctl_shm_route *r)
{
	if (r->older[by])
		r->older[by]->newer[by] = r->newer[by];
	if (r->newer[by])
		r->newer[by]->older[by] = r->older[by];
	else if (r->older[by])
		*(void **)tfind(&r->writer, &s->trees[by], compare[by]) = &r->older[by]->writer;
	else
		tdelete(&r->writer, &s->trees[by], compare[by]);
}

/* Returns false without memory. */
static bool enter_all(struct apus_ctl_shm *s, struct apus_ctl_shm_route *r,
		      const struct apus_guid *writer, const struct apus_guid *reader)
{
	r->writer = *writer;
	r->reader = *reader;
	if (!enter(s, APUS_CTL_SHM_BY_WRITER, r))
		return false;
	if (enter(s, APUS_CTL_SHM_BY_PAIR, r))
		return true;
	leave(s, APUS_CTL_SHM_BY_WRITER, r);
	return false;
}

struct apus_ctl_shm_route *apus_ctl_shm_add_route(struct apus_ctl_shm *s,
						  struct apus_ctl_shm_peer *peer,
						  const struct apus_guid *writer,
						  const struct apus_guid *reader, int *why_out)
{
	struct apus_ctl_shm_route *r;

	*why_out = APUS_SHM_MATCHES;
	if (s->route_count >= s->route_max)
		return NULL;
	*why_out = APUS_SHM_MEMORY;
	if (!apus_budget_charge(s->budget, ROUTE_BYTES))
		return NULL;
	r = apus_alloc_lines(sizeof(*r));
	if (!r || !enter_all(s, r, writer, reader)) {
		free(r);
		apus_budget_refund(s->budget, ROUTE_BYTES);
		return NULL;
	}
	s->route_count++;
	r->peer = peer;
	APUS_DLIST_PUSH(s->routes, r, next, link);
	peer->route_count++;
	return r;
}

void apus_ctl_shm_remove_route(struct apus_ctl_shm *s, struct apus_ctl_shm_route *r)
{
	apus_ctl_shm_dequeue(s, r);
	if (r->match_id && s->matches[r->match_idx].route == r)
		s->matches[r->match_idx].route = NULL;
	leave(s, APUS_CTL_SHM_BY_WRITER, r);
	leave(s, APUS_CTL_SHM_BY_PAIR, r);
	if (r->ended)
		APUS_DLIST_REMOVE(r, ended_next, ended_link);
	APUS_DLIST_REMOVE(r, next, link);
	s->route_count--;
	r->peer->route_count--;
	apus_budget_refund(s->budget, ROUTE_BYTES);
	free(r);
}

void apus_ctl_shm_mark_ended(struct apus_ctl_shm *s, struct apus_ctl_shm_route *r)
{
	if (r->ended)
		return;
	r->ended = true;
	APUS_DLIST_PUSH(s->ended_routes, r, ended_next, ended_link);
}

static struct apus_ctl_shm_route *newest(const struct apus_ctl_shm *s, enum apus_ctl_shm_index by,
					 const struct apus_guid *guids)
{
	void **key = tfind(guids, &s->trees[by], compare[by]);

	return key ? route_of(*key) : NULL;
}

struct apus_ctl_shm_route *apus_ctl_shm_next_route(const struct apus_ctl_shm *s,
						   const struct apus_guid *writer,
						   const struct apus_ctl_shm_route *after)
{
	return after ? after->older[APUS_CTL_SHM_BY_WRITER]
		     : newest(s, APUS_CTL_SHM_BY_WRITER, writer);
}

struct apus_ctl_shm_route *apus_ctl_shm_next_of_pair(const struct apus_ctl_shm *s,
						     const struct apus_guid *writer,
						     const struct apus_guid *reader,
						     const struct apus_ctl_shm_route *after)
{
	const struct apus_guid pair[] = {*writer, *reader};

	return after ? after->older[APUS_CTL_SHM_BY_PAIR] : newest(s, APUS_CTL_SHM_BY_PAIR, pair);
}
