/* SPDX-License-Identifier: Apache-2.0 */
/* The moment at which a new filter takes effect; see refilter.h. */
#include "control/participant/builtin/builtin.h"
#include "control/participant/builtin/refilter.h"

#include "base/error.h"
#include "base/log.h"
#include "control/filter/keys.h"
#include "control/participant/builtin/recheck.h"
#include "control/participant/builtin/security.h"
#include "control/participant/shm/shm.h"
#include "dataplane/reader/durable/durable.h"
#include "dataplane/writer/internal.h"

#include <apus/watch.h>
#include <stdlib.h>

#define RETRY_NS     APUS_NS_PER_MS
#define RETRY_MAX_NS (100 * APUS_NS_PER_MS)
/* Writers with many matches put filters off. After this time they are published all the same. */
#define HOLD_NS (50 * APUS_NS_PER_MS)
/* What readers can make a participant keep: the text of their jobs, and a share for each. */
#define JOBS_BYTES (UINT32_C(16) << 20)
#define JOB_BYTES  1024

/* The current values that one writer owes to one reader. Without keys, it owes the match's first route. */
struct apus_ctl_repeat_job {
	struct apus_ctl_repeat_job *next;
	struct apus_guid writer;
	struct apus_dp_repeat repeat;
	uint32_t bytes;
	struct apus_mono moved;
};

/* ---- at the writers -------------------------------------------------------------------------- */

uint64_t apus_ctl_refilter_additions(const struct apus_ctl_endpoint *reader)
{
	if (!reader || !reader->record)
		return 0;
	return strtoull(apus_wire_record_text(reader->record, reader->record->filter.added), NULL,
			10);
}

/* Returns NULL if there is no memory, or if the jobs would then take more than `most_bytes`. */
static struct apus_ctl_repeat_job *add_job(struct apus_participant *p,
					   const struct apus_ctl_endpoint *writer,
					   const struct apus_ctl_endpoint *reader, uint32_t bytes,
					   uint32_t most_bytes)
{
	struct apus_ctl_refilter *f = &p->builtin->refilter;
	struct apus_ctl_repeat_job *job =
		f->bytes + bytes <= most_bytes ? malloc(sizeof(*job)) : NULL;

	if (!job)
		return NULL;
	*job = (struct apus_ctl_repeat_job){
		f->jobs, writer->guid, {.reader = reader->guid}, bytes, apus_mono_now()};
	f->bytes += bytes;
	return f->jobs = job;
}

static void end_job(struct apus_participant *p, struct apus_ctl_repeat_job **link)
{
	struct apus_ctl_repeat_job *job = *link;

	*link = job->next;
	p->builtin->refilter.bytes -= job->bytes;
	apus_ctl_filter_free(job->repeat.keys);
	apus_ctl_filter_free(job->repeat.disposed);
	free(job);
}

/* A reader that has let its matches expire waits for no writer, so its record may no longer list all the keys
 * that it has added since the `known` additions. */
static bool has_missed_additions(const struct apus_ctl_endpoint *reader, uint64_t known)
{
	const char *text = apus_wire_record_text(reader->record, reader->record->filter.added);

	text += strcspn(text, "/ ");
	return *text == '/' && strtoull(text + 1, NULL, 10) > known;
}

static void owe_values(struct apus_participant *p, const struct apus_ctl_endpoint *writer,
		       const struct apus_ctl_endpoint *reader, bool is_for_all)
{
	const struct apus_ctl_filter_limits limits = apus_ctl_domain_filter_limits(p);
	const char *text = apus_wire_record_text(reader->record, reader->record->filter.added);
	struct apus_ctl_repeat_job *job = add_job(
		p, writer, reader, JOB_BYTES + reader->record->filter.added.bytes, JOBS_BYTES);
	struct apus_filter_error error = {.reason = "too many such requests wait"};
	struct apus_dp_predicate *keys;

	if (!job || apus_ctl_filter_compile(writer->own->local.type, text + strcspn(text, " "),
					    NULL, 0, &limits, &keys, &error) != 0) {
		apus_warn(
			"writer \"%s\" cannot send the current values of the keys that reader " APUS_GUID_FORMAT
			" has added: %s",
			apus_ctl_graph_topic(p->graph, writer), APUS_GUID_ARGS(reader->guid),
			error.reason);
		if (job)
			end_job(p, &p->builtin->refilter.jobs);
		return;
	}
	job->repeat.keys = keys;
	job->repeat.is_for_all = is_for_all;
	if (writer->record->qos.ownership == APUS_EXCLUSIVE &&
	    apus_ctl_filter_compile_for_keys(writer->own->local.type, text + strcspn(text, " "),
					     &limits, &job->repeat.disposed) != 0)
		apus_warn("writer \"%s\" has no memory to tell reader " APUS_GUID_FORMAT
			  " which of its added keys are disposed",
			  apus_ctl_graph_topic(p->graph, writer), APUS_GUID_ARGS(reader->guid));
}

void apus_ctl_refilter_note_matches(struct apus_participant *p,
				    const struct apus_ctl_endpoint *writer)
{
	for (struct apus_ctl_match *m = NULL;
	     (m = apus_ctl_graph_next_match(p->graph, writer, m));) {
		const struct apus_ctl_endpoint *reader =
			apus_ctl_graph_endpoint_at(p->graph, m->reader);

		if (!m->is_noted && !reader->is_local &&
		    apus_ctl_discovery_may_have_expired(p->discovery, reader->participant) &&
		    apus_ctl_refilter_additions(reader))
			owe_values(p, writer, reader, true);
		m->is_noted = true;
	}
}

/* A new reader counts a match in shared memory before its writer has the route, and so before that
 * writer keeps samples for it. */
static void owe_route(struct apus_participant *p, const struct apus_ctl_endpoint *writer,
		      const struct apus_ctl_endpoint *reader)
{
	if (!add_job(p, writer, reader, sizeof(struct apus_ctl_repeat_job), JOBS_BYTES / 2))
		apus_warn(
			"writer \"%s\" confirms the filter of reader " APUS_GUID_FORMAT
			" early, because too many readers are joining; that reader may miss its first samples",
			apus_ctl_graph_topic(p->graph, writer), APUS_GUID_ARGS(reader->guid));
}

static bool awaits_route(const struct apus_participant *p, const struct apus_ctl_endpoint *writer,
			 const struct apus_guid *reader)
{
	const struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint(p->graph, reader);
	const struct apus_ctl_match *m = e ? apus_ctl_graph_match(p->graph, writer, e) : NULL;

	return m && apus_ctl_domain_shm_is_pending(p, m);
}

void apus_ctl_refilter_begin(struct apus_participant *p, const struct apus_ctl_endpoint *reader,
			     uint64_t additions)
{
	const bool has_added = apus_ctl_refilter_additions(reader) > additions;
	const struct apus_ctl_match *m = NULL;

	while ((has_added || p->shm) && (m = apus_ctl_graph_next_match(p->graph, reader, m))) {
		const struct apus_ctl_endpoint *writer =
			apus_ctl_graph_endpoint_at(p->graph, m->writer);

		if (writer->is_local && has_added)
			owe_values(p, writer, reader, has_missed_additions(reader, additions));
		if (writer->is_local && !reader->is_local && p->shm &&
		    !apus_ctl_domain_shm_has(p, m))
			owe_route(p, writer, reader);
	}
	if ((reader->is_local ? !p->builtin->refilter.jobs : !reader->match_count) ||
	    p->builtin->refilter.since.ns)
		return;
	p->builtin->refilter.since = apus_mono_now();
	p->builtin->pairs[APUS_CTL_SUBSCRIPTIONS].reader->defers_acks = true;
	if (p->security)
		p->builtin->pairs[APUS_CTL_SECURE_SUBSCRIPTIONS].reader->defers_acks = true;
}

static enum apus_dp_repeat_state run_job(struct apus_participant *p,
					 struct apus_ctl_repeat_job *job)
{
	const struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint(p->graph, &job->writer);
	struct apus_writer *w = e ? e->own->local.owner : NULL;
	const apus_seq next = job->repeat.next;
	enum apus_dp_repeat_state state;

	if (!w || w->is_feed)
		return APUS_DP_REPEAT_DONE;
	if (!job->repeat.keys)
		return awaits_route(p, e, &job->repeat.reader) ? APUS_DP_REPEAT_BLOCKED
							       : APUS_DP_REPEAT_DONE;
	apus_dp_worker_take_turn(w->worker);
	state = apus_dp_writer_repeat(w->dp, &job->repeat, apus_mono_now());
	apus_dp_worker_end_turn(w->worker);
	if (job->repeat.next != next)
		job->moved = apus_mono_now();
	return state;
}

static void end_deferral(struct apus_dp_reader *r, struct apus_mono now)
{
	apus_dp_deferred_mark(r);
	apus_dp_deferred_acknowledge(r, now);
	r->defers_acks = false;
}

static void acknowledge(struct apus_participant *p, struct apus_mono now)
{
	p->builtin->refilter.since.ns = 0;
	apus_dp_worker_take_turn(p->control);
	end_deferral(p->builtin->pairs[APUS_CTL_SUBSCRIPTIONS].reader, now);
	if (p->security)
		end_deferral(p->builtin->pairs[APUS_CTL_SECURE_SUBSCRIPTIONS].reader, now);
	apus_dp_worker_end_turn(p->control);
}

struct apus_mono apus_ctl_refilter_turn(struct apus_participant *p, struct apus_mono now)
{
	const bool is_overdue = now.ns - p->builtin->refilter.since.ns > HOLD_NS;
	int64_t pause_ns = INT64_MAX;

	if (p->builtin->refilter.since.ns && is_overdue)
		(void)apus_ctl_publisher_turn(p->publisher);
	if (p->builtin->refilter.since.ns && (apus_ctl_domain_settle(p) || p->filters_due.ns))
		return apus_mono_add(now, RETRY_NS);
	for (struct apus_ctl_repeat_job **link = &p->builtin->refilter.jobs; *link;) {
		const enum apus_dp_repeat_state state = run_job(p, *link);
		const int64_t blocked_ns = apus_seq_min(
			apus_seq_max(now.ns - (*link)->moved.ns, RETRY_NS), RETRY_MAX_NS);

		if (state == APUS_DP_REPEAT_DONE) {
			end_job(p, link);
			continue;
		}
		pause_ns = apus_seq_min(pause_ns, state == APUS_DP_REPEAT_MORE ? 0 : blocked_ns);
		link = &(*link)->next;
	}
	/* Neither a stopped reader nor a flood of changes may hold up discovery. */
	if (p->builtin->refilter.since.ns &&
	    (pause_ns >= RETRY_MAX_NS || now.ns - p->builtin->refilter.since.ns > APUS_NS_PER_SEC))
		acknowledge(p, now);
	return apus_mono_add(now, pause_ns);
}

bool apus_ctl_refilter_owes(const struct apus_participant *p, const struct apus_guid *writer,
			    const struct apus_guid *reader)
{
	for (const struct apus_ctl_repeat_job *job = p->builtin->refilter.jobs; job;
	     job = job->next)
		if (apus_guid_equal(&job->writer, writer) &&
		    apus_guid_equal(&job->repeat.reader, reader))
			return true;
	return false;
}

void apus_ctl_refilter_close(struct apus_participant *p)
{
	while (p->builtin->refilter.jobs)
		end_job(p, &p->builtin->refilter.jobs);
}

/* ---- at the reader --------------------------------------------------------------------------- */

/* True once a participant has acknowledged a reader's record, or if it knows no watch lists. */
static bool has_confirmed(const struct apus_ctl_participant *peer,
			  const struct apus_ctl_builtin_pair *sedp, apus_seq seq)
{
	const struct apus_guid reader = apus_guid_make(&peer->record.prefix, sedp->reader->eid);
	const struct apus_dp_writer_state *s;

	if (!apus_ctl_participant_is_current(peer))
		return true;
	s = apus_dp_writer_find_state(sedp->writer, &reader);
	return s && s->net.confirmed >= seq;
}

/* When a writer's liveliness lease ends at the reader, unless it is renewed; 0 if it has ended. The caller
 * holds no worker lock. */
static struct apus_mono alive_until(const struct apus_reader *r, const struct apus_guid *writer)
{
	const struct apus_dp_peers *peers = &r->dp->inbox.peers;
	struct apus_mono until = {INT64_MAX};

	apus_dp_worker_take_turn(r->worker);
	apus_dp_reader_expire(r->dp, apus_mono_now());
	for (uint32_t i = 0; peers->leased && i < peers->capacity; i++) {
		const struct apus_dp_peer *peer = &peers->peers[i];

		if (peer->used && apus_guid_equal(&peer->guid, writer))
			until.ns = peer->lease.alive ? apus_dp_lease_due(&peer->lease).ns : 0;
	}
	apus_dp_worker_end_turn(r->worker);
	return until;
}

/*
 * A wait hurries the writers, and passes over those that are not alive. After APUS_ETIMEDOUT it must look
 * again by `*due_out`. A poll (`due_out` is NULL) counts every writer, since one may come back. It also asks
 * the stores, which have no writer until they owe a value.
 */
static int check_writers(const struct apus_reader *r, struct apus_mono *due_out)
{
	struct apus_participant *p = r->participant;
	const bool is_wait = due_out != NULL;
	const struct apus_ctl_participant *peer = NULL;
	const struct apus_ctl_builtin_pair *sedp;
	const struct apus_ctl_match *m = NULL;
	bool is_done = true, has_skipped = false;
	apus_seq seq;

	pthread_mutex_lock(&p->lock);
	apus_dp_worker_take_turn(p->control);
	sedp = apus_ctl_sedp_of(p, r->endpoint);
	seq = apus_ctl_record_seq(&sedp->writer->cache, &r->endpoint->guid);
	while (is_done && (m = apus_ctl_graph_next_match(p->graph, r->endpoint, m))) {
		const struct apus_ctl_endpoint *writer =
			apus_ctl_graph_endpoint_at(p->graph, m->writer);

		is_done = writer->is_local
				  ? !p->builtin->refilter.since.ns || !p->builtin->refilter.jobs
				  : has_confirmed(writer->participant, sedp, seq);
		if (is_done || !is_wait)
			continue;
		apus_dp_worker_end_turn(p->control);
		due_out->ns = writer->is_local ? INT64_MAX : alive_until(r, &writer->guid).ns;
		apus_dp_worker_take_turn(p->control);
		is_done = due_out->ns == 0;
		has_skipped |= is_done;
	}
	while (is_done && !is_wait && (peer = apus_ctl_graph_next_participant(p->graph, peer)))
		is_done = peer->local || !apus_ctl_participant_is_store(peer) ||
			  has_confirmed(peer, sedp, seq);
	if (is_wait && (!is_done || has_skipped)) {
		apus_dp_writer_release(sedp->writer, apus_mono_now());
		apus_dp_writer_ask_now(sedp->writer, apus_mono_now());
	}
	apus_dp_worker_end_turn(p->control);
	pthread_mutex_unlock(&p->lock);
	return is_done ? 0 : APUS_ETIMEDOUT;
}

int apus_ctl_refilter_poll(const struct apus_reader *r)
{
	return check_writers(r, NULL);
}

int apus_reader_wait_filter(struct apus_reader *reader, int64_t timeout_ns)
{
	struct apus_dp_wait wait = {0};
	struct apus_mono deadline, due = {INT64_MAX};
	int rc;

	if (!reader || timeout_ns < 0)
		return apus_fail_argument();
	if (!apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	deadline = apus_mono_add(apus_mono_now(), timeout_ns);
	wait.worker = reader->worker;
	while ((rc = check_writers(reader, &due)) == APUS_ETIMEDOUT &&
	       apus_mono_before(apus_mono_now(), deadline))
		apus_dp_wait(&wait, apus_mono_before(due, deadline) ? due : deadline);
	if (rc == APUS_ETIMEDOUT)
		apus_ctl_recheck_by(reader->participant, due);
	return rc;
}
