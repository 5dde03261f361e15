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
		row->bytes = r->mapped_bytes[1] + r->mapped_bytes[2] -
			     apus_shm_spill_bytes(r->in.log.shape);
		return;
	}
	row->bytes = bytes_of(r);
	row->slots = r->log->terms.quota;
	row->slots_used = apus_shm_tickets_held(&r->log->dp.tickets, &r->out.member);
	row->waiting = count_waiting(r);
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
			  (pool->fixed_bytes ? pool->fixed_bytes : w->dp->credit.largest_bytes);
	row->slots = w->dp->cache.slot_count;
	for (struct apus_ctl_shm_route *r = NULL; (r = next_reader(p, w, r));)
		apus_shm_tickets_collect(&r->log->dp.tickets);
	row->slots_used = apus_dp_cache_slots_in_use(&w->dp->cache);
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
