/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The table of routes, and what limits it. Every question about a route names its writer, so routes
 * are found by the writer's GUID.
 */
#include "base/fresh.h"
#include "control/participant/shm/internal.h"

#include <stdio.h>
#include <stdlib.h>

#define FIRST_BUCKETS 16u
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

bool apus_ctl_shm_open_routes(struct apus_participant *p)
{
	const struct apus_ctl_config *c = &p->config;
	struct apus_ctl_shm *s = p->shm;

	s->route_max = apus_ctl_config_limit(c, &c->shm_matches);
	if (apus_ctl_config_follows_use(c, &c->shm_matches)) {
		const uint32_t most = max_map_count() / MAPPINGS_PER_ROUTE;

		s->budget = &p->budget;
		s->route_max = most < s->route_max ? most : s->route_max;
	}
	s->bucket_mask = FIRST_BUCKETS - 1;
	s->buckets = calloc(FIRST_BUCKETS, sizeof(struct apus_ctl_shm_route *));
	return s->buckets != NULL;
}

static struct apus_ctl_shm_route **bucket_of(const struct apus_ctl_shm *s,
					     const struct apus_guid *writer)
{
	return &s->buckets[apus_guid_hash(writer) & s->bucket_mask];
}

static void enter(struct apus_ctl_shm *s, struct apus_ctl_shm_route *r)
{
	r->chain_next = *bucket_of(s, &r->writer);
	*bucket_of(s, &r->writer) = r;
}

/* Without memory the chains get longer instead. */
static void double_buckets(struct apus_ctl_shm *s)
{
	struct apus_ctl_shm_route **buckets =
		calloc(2 * ((size_t)s->bucket_mask + 1), sizeof(struct apus_ctl_shm_route *));

	if (!buckets)
		return;
	free(s->buckets);
	s->buckets = buckets;
	s->bucket_mask = 2 * s->bucket_mask + 1;
	for (struct apus_ctl_shm_route *r = s->routes; r; r = r->next)
		enter(s, r);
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
	if (!r) {
		apus_budget_refund(s->budget, ROUTE_BYTES);
		return NULL;
	}
	if (s->route_count++ > s->bucket_mask)
		double_buckets(s);
	r->peer = peer;
	r->writer = *writer;
	r->reader = *reader;
	r->next = s->routes;
	r->link = &s->routes;
	if (r->next)
		r->next->link = &r->next;
	s->routes = r;
	peer->route_count++;
	enter(s, r);
	return r;
}

void apus_ctl_shm_remove_route(struct apus_ctl_shm *s, struct apus_ctl_shm_route *r)
{
	struct apus_ctl_shm_route **link = bucket_of(s, &r->writer);

	apus_ctl_shm_dequeue(s, r);
	if (r->match_id && s->matches[r->match_idx].route == r)
		s->matches[r->match_idx].route = NULL;
	while (*link != r)
		link = &(*link)->chain_next;
	*link = r->chain_next;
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
	struct apus_ctl_shm_route *r = after ? after->chain_next : *bucket_of(s, writer);

	while (r && !apus_guid_equal(&r->writer, writer))
		r = r->chain_next;
	return r;
}
