/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The table of routes, and what limits it. Every question about a route names its writer, so routes
 * are found by the writer's GUID. A tsearch() tree holds the newest route of each writer, and that
 * route leads to the others.
 */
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

/* A key of the tree points to the field `writer` of a route. */
static int compare_writers(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct apus_guid));
}

static struct apus_ctl_shm_route *route_of(void *key)
{
	return (void *)((char *)key - offsetof(struct apus_ctl_shm_route, writer));
}

/* Returns false without memory. */
static bool enter(struct apus_ctl_shm *s, struct apus_ctl_shm_route *r,
		  const struct apus_guid *writer)
{
	void **key;

	r->writer = *writer;
	key = tsearch(&r->writer, &s->by_writer, compare_writers);
	if (key && *key != &r->writer) {
		r->chain_next = route_of(*key);
		*key = &r->writer;
	}
	return key != NULL;
}

static void leave(struct apus_ctl_shm *s, struct apus_ctl_shm_route *r)
{
	void **key = tfind(&r->writer, &s->by_writer, compare_writers);
	struct apus_ctl_shm_route *first = route_of(*key), **link = &first;

	while (*link != r)
		link = &(*link)->chain_next;
	*link = r->chain_next;
	if (first)
		*key = &first->writer;
	else
		tdelete(&r->writer, &s->by_writer, compare_writers);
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
	if (!r || !enter(s, r, writer)) {
		free(r);
		apus_budget_refund(s->budget, ROUTE_BYTES);
		return NULL;
	}
	s->route_count++;
	r->peer = peer;
	r->reader = *reader;
	r->next = s->routes;
	r->link = &s->routes;
	if (r->next)
		r->next->link = &r->next;
	s->routes = r;
	peer->route_count++;
	return r;
}

void apus_ctl_shm_remove_route(struct apus_ctl_shm *s, struct apus_ctl_shm_route *r)
{
	apus_ctl_shm_dequeue(s, r);
	if (r->match_id && s->matches[r->match_idx].route == r)
		s->matches[r->match_idx].route = NULL;
	leave(s, r);
	*r->link = r->next;
	if (r->next)
		r->next->link = r->link;
	s->route_count--;
	r->peer->route_count--;
	apus_budget_refund(s->budget, ROUTE_BYTES);
	free(r);
}

struct apus_ctl_shm_route *apus_ctl_shm_next_route(const struct apus_ctl_shm *s,
						   const struct apus_guid *writer,
						   const struct apus_ctl_shm_route *after)
{
	void **key;

	if (after)
		return after->chain_next;
	key = tfind(writer, &s->by_writer, compare_writers);
	return key ? route_of(*key) : NULL;
}
