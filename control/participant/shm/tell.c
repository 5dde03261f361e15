/* SPDX-License-Identifier: Apache-2.0 */
/* What this participant shares with others of its host, for its report and its counters. Under the participant's lock. */
#include "control/participant/shm/internal.h"

#include <string.h>

/* Iterates the routes from a writer to its readers. */
static struct apus_ctl_shm_route *next_reader(const struct apus_participant *p,
					      const struct apus_writer *w,
					      const struct apus_ctl_shm_route *after)
{
	const struct apus_guid guid = apus_writer_guid(w);
	struct apus_ctl_shm_route *r = apus_ctl_shm_next_route(p->shm, &guid, after);

	while (r && !r->is_writer)
		r = apus_ctl_shm_next_route(p->shm, &guid, r);
	return r;
}

/* The page of a writer's route, and its log if the route is the first there. The spill ring has
 * memory only while the reader lags. */
static size_t bytes_of(const struct apus_ctl_shm_route *r)
{
	if (!r->log)
		return 0;
	return r->page.bytes - apus_shm_spill_bytes(r->log->dp.records.shape) +
	       (r->log->bits & (r->bit - 1) ? 0 : r->log->charged_bytes);
}

static uint32_t count_waiting(struct apus_ctl_shm_route *r)
{
	struct apus_shm_log *log = &r->log->dp.records;
	struct apus_shm_member *m = &r->out.member;

	if (!(log->present & r->bit) || !apus_shm_log_refresh(log, m))
		return 0;
	return (uint32_t)(apus_shm_log_unread(log, m) -
			  (m->spill_floor > m->taken ? m->spill_floor - m->taken : 0));
}

void apus_ctl_shm_use_of_pool(const struct apus_participant *p, const struct apus_writer *w,
			      struct apus_ctl_shm_use *out)
{
	const struct apus_dp_pool *pool = &w->dp->cache.pool;

	*out = (struct apus_ctl_shm_use){};
	if (!p->shm || !next_reader(p, w, NULL))
		return;
	for (struct apus_ctl_shm_route *r = NULL; (r = next_reader(p, w, r));)
		apus_shm_tickets_collect(&r->log->dp.tickets);
	out->bytes = pool->segment.bytes + pool->bytes;
	out->slot_bytes = APUS_DP_SLOT_PAYLOAD +
			  (pool->fixed_bytes ? pool->fixed_bytes : w->dp->credit.largest_bytes);
	out->slots = w->dp->cache.slot_count;
	out->slots_used = apus_dp_cache_slots_in_use(&w->dp->cache);
}

/* Why a match takes the network although both sides are on this host and share memory; otherwise 0. */
static int fallback_of(const struct apus_ctl_shm *s, const struct apus_ctl_match *match)
{
	const struct apus_ctl_shm_match *m = match ? &s->matches[match->idx] : NULL;

	return m && m->network_id == match->id && m->why >= APUS_SHM_VERSION ? m->why : 0;
}

void apus_ctl_shm_use_of_match(const struct apus_participant *p, const struct apus_guid *writer,
			       const struct apus_guid *reader, bool is_writer,
			       struct apus_ctl_shm_use *out)
{
	struct apus_ctl_shm_route *r = NULL;

	*out = (struct apus_ctl_shm_use){};
	if (!p->shm)
		return;
	do
		r = apus_ctl_shm_next_of_pair(p->shm, writer, reader, r);
	while (r && (r->is_writer != is_writer || r->ended || !apus_ctl_shm_is_usable(r)));
	if (!r) {
		out->fallback = fallback_of(p->shm, apus_ctl_shm_match_of(p, writer, reader));
	} else if (is_writer) {
		out->bytes = bytes_of(r);
		out->slots = r->log->terms.quota;
		out->slots_used = apus_shm_tickets_held(&r->log->dp.tickets, &r->out.member);
		out->waiting = count_waiting(r);
	} else {
		out->bytes = r->mapped_bytes[1] + r->mapped_bytes[2] -
			     apus_shm_spill_bytes(r->in.log.shape);
	}
}

int64_t apus_ctl_shm_count_ends(const struct apus_participant *p)
{
	return p->shm ? (int64_t)p->shm->route_count : -1;
}

static void count_fallbacks(const struct apus_participant *p, struct apus_ctl_shm_summary *out)
{
	const struct apus_ctl_endpoint *e = NULL;

	while ((e = apus_ctl_graph_next_endpoint(p->graph, e)) && e->is_local) {
		const struct apus_ctl_match *m = NULL;

		while (!e->is_builtin && (m = apus_ctl_graph_next_match(p->graph, e, m)))
			if (fallback_of(p->shm, m))
				out->fallbacks[fallback_of(p->shm, m)]++;
	}
}

void apus_ctl_domain_shm_state(const struct apus_participant *p, struct apus_ctl_shm_summary *out)
{
	memset(out, 0, sizeof(*out));
	if (!p->shm)
		return;
	out->directory = p->shm->directory;
	for (const struct apus_ctl_shm_peer *peer = p->shm->peers; peer; peer = peer->next)
		out->participants += peer->out >= 0;
	for (const struct apus_ctl_shm_route *r = p->shm->routes; r; r = r->next) {
		if (r->log && !(r->log->bits & (r->bit - 1))) { /* the log's first route */
			out->logs++;
			out->huge_logs += r->log->huge.huge;
		}
		if (!apus_ctl_shm_is_usable(r) || r->ended)
			continue;
		*(r->is_writer ? &out->written : &out->read) += 1;
		out->bytes += bytes_of(r);
	}
	for (const struct apus_writer *w = p->writers; w; w = w->next) {
		if (!next_reader(p, w, NULL))
			continue;
		out->pools++;
		apus_dp_worker_take_turn(w->worker);
		out->huge += w->dp->cache.pool.segment.huge;
		out->bytes += w->dp->cache.pool.segment.bytes + w->dp->cache.pool.bytes;
		apus_dp_worker_end_turn(w->worker);
	}
	count_fallbacks(p, out);
}
