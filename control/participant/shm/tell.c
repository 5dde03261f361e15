/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Telling whoever asks what this participant shares with others of this host: `apus shm ls`. One answer a connection, as
 * memory rather than messages, so that no slow asker can keep anything waiting.
 *
 * Under the participant's lock, and for each writer under the turn of its worker: counts are of one instant there.
 */
#include "control/participant/shm/internal.h"
#include "control/participant/shm/report.h"

#include <apus/host.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static uint32_t pid_of(const struct apus_ctl_shm_peer *peer)
{
	struct ucred cred;
	socklen_t bytes = sizeof(cred);

	return peer->out >= 0 && getsockopt(peer->out, SOL_SOCKET, SO_PEERCRED, &cred, &bytes) == 0
		       ? (uint32_t)cred.pid
		       : 0;
}

static struct apus_ctl_shm_report_row *new_row(struct apus_ctl_shm_report *report, uint32_t max,
					       enum apus_host_kind kind, const char *topic)
{
	struct apus_ctl_shm_report_row *row;

	if (report->row_count == max)
		return NULL;
	row = &report->rows[report->row_count++];
	row->kind = kind;
	snprintf(row->topic, sizeof(row->topic), "%s", topic);
	return row;
}

/* Slots that this reader has given back and that are not collected yet, of 64: the writer does that when it needs them. */
static uint64_t returned_of(const struct apus_ctl_shm_route *r, uint32_t word)
{
	const struct apus_shm_held *held = &r->out.held;

	/* Relaxed: a number to show. */
	return held->returned && word < held->words
		       ? apus_shm_load(&held->returned[word], relaxed) & held->bits[word]
		       : 0;
}

static uint32_t count_returned(const struct apus_ctl_shm_route *r)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < r->out.held.words; i++)
		count += (uint32_t)__builtin_popcountll(returned_of(r, i));
	return count;
}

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

/* Slots of a writer that are in use, not counting those whose tickets have all been returned. */
static uint32_t count_used(const struct apus_participant *p, const struct apus_writer *w)
{
	const struct apus_dp_cache *cache = &w->dp->cache;
	uint32_t *returned = calloc((size_t)cache->slots_used + 1, sizeof(*returned));
	uint32_t count = apus_dp_cache_slots_in_use(cache);

	for (const struct apus_ctl_shm_route *r = NULL; returned && (r = next_reader(p, w, r));)
		for (uint32_t i = 0; i < r->out.held.words; i++)
			for (uint64_t bits = returned_of(r, i); bits; bits &= bits - 1) {
				uint32_t slot =
					r->out.slots[64 * i + (uint32_t)__builtin_ctzll(bits)];

				count -= ++returned[slot] == cache->entries[slot].refs;
			}
	free(returned);
	return count;
}

/* Of a copy of the writer's end: looking changes nothing. */
static uint32_t count_samples(struct apus_shm_ring_writer ring)
{
	const uint64_t no_sample = APUS_DP_SHM_ASSERTION | APUS_DP_SHM_END;
	uint32_t count = 0;

	for (uint32_t back = apus_shm_ring_waiting(&ring); back > 0; back--) {
		const apus_shm_word *desc = apus_shm_ring_own_cell(&ring, ring.tail - back) + 1;

		/* Relaxed: cells are this side's own. */
		count += !(apus_shm_load(&desc[2], relaxed) >> 24 & no_sample);
	}
	return count;
}

static void add_route(struct apus_ctl_shm_report *report, uint32_t max,
		      struct apus_ctl_shm_route *r, const char *topic)
{
	bool is_own = memcmp(&r->writer, &r->reader, sizeof(struct apus_prefix)) == 0;
	struct apus_ctl_shm_report_row *row =
		new_row(report, max, r->is_writer ? APUS_HOST_LENT : APUS_HOST_BORROWED, topic);

	if (!row)
		return;
	row->writer = r->writer;
	row->reader = r->reader;
	row->pid = is_own ? (uint32_t)getpid() : pid_of(r->peer);
	row->dead = !is_own && r->peer->out < 0;
	if (!r->is_writer) {
		row->bytes = r->mapped_bytes[1] + r->mapped_bytes[2];
		return;
	}
	row->bytes = r->cells.bytes + r->page.bytes;
	row->slots = r->out.quota;
	row->slots_used = r->out.held.count - count_returned(r);
	row->waiting = count_samples(r->out.ring);
	report->bytes += row->bytes;
}

/* A writer that somebody reads, with its readers. */
static void add_writer(struct apus_participant *p, struct apus_ctl_shm_report *report, uint32_t max,
		       struct apus_writer *w)
{
	const struct apus_dp_pool *pool = &w->dp->cache.pool;
	struct apus_ctl_shm_report_row *row;

	row = next_reader(p, w, NULL) ? new_row(report, max, APUS_HOST_POOL, w->topic) : NULL;
	if (!row)
		return;
	apus_dp_worker_take_turn(w->worker);
	row->writer = w->dp->config.guid;
	row->bytes = pool->segment.bytes + pool->bytes;
	row->slot_bytes = APUS_DP_SLOT_PAYLOAD +
			  (pool->fixed_bytes ? pool->fixed_bytes : w->dp->largest_bytes);
	row->slots = w->dp->cache.slot_count;
	row->slots_used = count_used(p, w);
	report->bytes += row->bytes;
	for (struct apus_ctl_shm_route *r = NULL; (r = next_reader(p, w, r));)
		add_route(report, max, r, w->topic);
	apus_dp_worker_end_turn(w->worker);
}

static void add_readers(struct apus_participant *p, struct apus_ctl_shm_report *report,
			uint32_t max)
{
	for (struct apus_ctl_shm_route *r = p->shm->routes; r; r = r->next) {
		const struct apus_ctl_endpoint *e;
		const struct apus_reader *reader;

		if (r->is_writer || r->state != APUS_CTL_SHM_READY)
			continue;
		e = apus_ctl_graph_endpoint(p->graph, &r->reader);
		reader = e && e->own ? e->own->local.owner : NULL;
		add_route(report, max, r, reader ? reader->topic : "");
	}
}

/* ---- what takes the network ------------------------------------------------------------------------- */

void apus_ctl_shm_visit_network(const struct apus_participant *p,
				void (*visit)(void *user, const struct apus_guid *writer,
					      const struct apus_guid *reader, int why),
				void *user)
{
	const struct apus_ctl_shm *s = p->shm;
	const struct apus_ctl_endpoint *e = NULL;

	while ((e = apus_ctl_graph_next_endpoint(p->graph, e)) && e->is_local) {
		const struct apus_ctl_match *m = NULL;

		while (!e->is_builtin && (m = apus_ctl_graph_next_match(p->graph, e, m))) {
			if (s->matches[m->idx].network_id != m->id ||
			    s->matches[m->idx].why < APUS_SHM_VERSION)
				continue;
			visit(user, &apus_ctl_graph_endpoint_at(p->graph, m->writer)->guid,
			      &apus_ctl_graph_endpoint_at(p->graph, m->reader)->guid,
			      s->matches[m->idx].why);
		}
	}
}

/* Where rows of a report go. */
struct report {
	const struct apus_participant *p;
	struct apus_ctl_shm_report *to; /* NULL: only counted */
	uint32_t max, count;
};

static void add_network(void *user, const struct apus_guid *writer, const struct apus_guid *reader,
			int why)
{
	struct report *r = user;
	struct apus_ctl_shm_report_row *row;
	const struct apus_ctl_endpoint *w = apus_ctl_graph_endpoint(r->p->graph, writer);

	r->count++;
	if (!r->to)
		return;
	row = new_row(r->to, r->max, APUS_HOST_NETWORK,
		      apus_wire_record_text(w->record, w->record->topic));
	if (!row)
		return;
	row->writer = *writer;
	row->reader = *reader;
	row->reason = (uint32_t)why;
}

static void count_reason(void *user, const struct apus_guid *writer, const struct apus_guid *reader,
			 int why)
{
	(void)writer;
	(void)reader;
	((struct apus_ctl_shm_summary *)user)->fallbacks[why]++;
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
		if (r->state != APUS_CTL_SHM_READY || r->ended)
			continue;
		*(r->is_writer ? &out->written : &out->read) += 1;
		out->bytes += r->cells.bytes + r->page.bytes;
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
	apus_ctl_shm_visit_network(p, count_reason, out);
}

/* ---- the answer ------------------------------------------------------------------------------------- */

void apus_ctl_shm_tell(struct apus_participant *p, int fd)
{
	struct report network = {.p = p};
	struct apus_ctl_shm_message m = {.kind = APUS_CTL_SHM_TOLD};
	struct apus_shm_segment segment;
	struct apus_ctl_shm_report *report;
	uint32_t max = 2 * p->shm->route_count; /* a pool has at least one */

	apus_ctl_shm_visit_network(p, add_network, &network);
	max += network.count;
	if (max > APUS_CTL_SHM_ROWS_MAX)
		max = APUS_CTL_SHM_ROWS_MAX;
	if (apus_shm_segment_create(sizeof(*report) + max * sizeof(report->rows[0]), APUS_SHM_OWN,
				    &segment) != 0)
		return;
	report = segment.base;
	report->magic = APUS_CTL_SHM_REPORT;
	report->size = sizeof(report->rows[0]);
	report->pid = (uint32_t)getpid();
	for (struct apus_writer *w = p->writers; w; w = w->next)
		add_writer(p, report, max, w);
	add_readers(p, report, max);
	network.to = report;
	network.max = max;
	apus_ctl_shm_visit_network(p, add_network, &network);
	apus_ctl_shm_sign(p, &m);
	(void)apus_shm_send(fd, &m, sizeof(m), &segment.fd, 1);
	apus_shm_segment_destroy(&segment);
}
