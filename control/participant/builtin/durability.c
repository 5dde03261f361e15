/* SPDX-License-Identifier: Apache-2.0 */
/* Writers and their durability service; see durability.h. */
#include "control/participant/builtin/durability.h"

#include "base/error.h"
#include "base/log.h"
#include "dataplane/api/write.h"
#include "dataplane/writer/internal.h"

#include <apus/observe.h>

/* Long enough to discover a store even if the first announcements are lost. */
#define PATIENCE_NS (2 * APUS_NS_PER_SEC)

/* How long a new writer waits while no store is even known. */
#define UNKNOWN_NS (APUS_NS_PER_SEC / 2)

static bool needs_store(const struct apus_writer *w)
{
	return w->endpoint->record->qos.durability >= APUS_TRANSIENT &&
	       !apus_ctl_participant_is_store(w->endpoint->participant);
}

static bool knows_store(const struct apus_participant *p)
{
	const struct apus_ctl_participant *other = NULL;

	while ((other = apus_ctl_graph_next_participant(p->graph, other)))
		if (apus_ctl_participant_is_store(other))
			return true;
	return false;
}

/* The reader of the store that has matched last, or NULL. An earlier one may have died. */
static const struct apus_ctl_endpoint *store_of(const struct apus_participant *p,
						const struct apus_writer *w)
{
	const struct apus_ctl_match *m = NULL, *last = NULL;

	while ((m = apus_ctl_graph_next_match(p->graph, w->endpoint, m))) {
		const struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint_at(p->graph, m->reader);

		if (apus_ctl_participant_is_store(e->participant) && (!last || m->id > last->id))
			last = m;
	}
	return last ? apus_ctl_graph_endpoint_at(p->graph, last->reader) : NULL;
}

void apus_ctl_durability_expect(struct apus_participant *p, const struct apus_writer *w)
{
	if (!needs_store(w))
		return;
	p->store_search_due = apus_mono_add(apus_mono_now(), PATIENCE_NS);
	apus_dp_worker_wake(p->control);
}

/* True while a store may yet come for a writer that has had none. */
static bool is_searching(const struct apus_participant *p, const struct apus_writer *w)
{
	int64_t left_ns = p->store_search_due.ns - apus_mono_now().ns;

	return needs_store(w) && !w->endpoint->own->met_store &&
	       left_ns > (knows_store(p) ? 0 : PATIENCE_NS - UNKNOWN_NS);
}

/* The next instant at which is_searching() may turn false by itself, or an earlier deadline. */
static struct apus_mono search_limit(struct apus_participant *p, struct apus_mono deadline)
{
	struct apus_mono end;

	pthread_mutex_lock(&p->lock);
	end.ns = p->store_search_due.ns - (knows_store(p) ? 0 : PATIENCE_NS - UNKNOWN_NS);
	pthread_mutex_unlock(&p->lock);
	return apus_mono_before(end, deadline) ? end : deadline;
}

/* Returns 0 with the store's reader, APUS_EAGAIN, APUS_ENOENT or APUS_ELOST. Takes the lock. */
static int find_store(struct apus_writer *w, struct apus_guid *reader_out)
{
	struct apus_participant *p = w->participant;
	const struct apus_ctl_endpoint *reader;
	int rc = 0;

	pthread_mutex_lock(&p->lock);
	reader = store_of(p, w);
	if (reader)
		*reader_out = reader->guid;
	else if (w->endpoint->own->met_store)
		rc = APUS_ELOST;
	else
		rc = is_searching(p, w) ? APUS_EAGAIN : APUS_ENOENT;
	pthread_mutex_unlock(&p->lock);
	return rc;
}

/* The first call sends what waits in a batch, and sets `*target`, which is negative until then. */
static bool has_acknowledged(struct apus_writer *w, const struct apus_guid *reader,
			     apus_seq *target)
{
	const struct apus_dp_writer_state *s;
	bool has_all;

	apus_dp_writer_turn(w);
	if (*target < 0) {
		apus_dp_writer_release(w->dp, apus_mono_now());
		*target = w->dp->last;
	}
	if (w->dp->shm_count)
		apus_dp_writer_look_at_shm(w->dp, apus_mono_now());
	s = apus_dp_writer_find_state(w->dp, reader); /* NULL until the worker applies the match */
	has_all = s && apus_dp_writer_acked_by(w->dp, s) >= *target;
	apus_dp_worker_end_turn(w->worker);
	return has_all;
}

static int explain(const struct apus_writer *w, int rc)
{
	const char *cause = "the store has yet to acknowledge all samples";

	if (rc == APUS_ELOST)
		cause = "its store has left or died, and may lack samples; start it and write them again";
	else if (rc == APUS_ENOENT)
		cause = "no store keeps this topic; run `apus store --db FILE` in this domain";
	else if (rc == APUS_EDEADLK)
		cause = "the worker's own thread cannot wait";
	return apus_fail(rc, "writer \"%s\": %s", w->topic, cause);
}

int apus_writer_wait_stored(struct apus_writer *writer, int64_t timeout_ns)
{
	const struct apus_mono deadline = apus_mono_add(apus_mono_now(), timeout_ns);
	apus_seq target = -1;
	struct apus_dp_wait wait;
	bool is_needed;
	int queued;

	if (!writer)
		return apus_dp_fail_no_writer();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	if (apus_dp_worker_thread)
		return explain(writer, APUS_EDEADLK);
	queued = apus_dp_dequeue_all(writer, deadline);
	if (queued != 0)
		return queued;
	pthread_mutex_lock(&writer->participant->lock);
	is_needed = needs_store(writer);
	pthread_mutex_unlock(&writer->participant->lock);
	wait = apus_dp_writer_wait(writer);
	while (is_needed) {
		struct apus_guid reader;
		int rc = find_store(writer, &reader);

		if (rc == 0 && has_acknowledged(writer, &reader, &target))
			break;
		if (rc != 0 && rc != APUS_EAGAIN)
			return explain(writer, rc);
		if (!apus_mono_before(apus_mono_now(), deadline))
			return explain(writer, APUS_ETIMEDOUT);
		apus_dp_wait(&wait, rc ? search_limit(writer->participant, deadline) : deadline);
	}
	return 0;
}

void apus_ctl_durability_await(struct apus_participant *p, struct apus_writer *w)
{
	struct apus_dp_wait wait = {.worker = w->worker};
	bool is_young;

	if (apus_dp_worker_thread)
		return;
	pthread_mutex_lock(&p->lock);
	is_young = needs_store(w) && p->store_search_due.ns;
	while (is_searching(p, w)) {
		pthread_mutex_unlock(&p->lock);
		apus_dp_wait(&wait, search_limit(p, (struct apus_mono){INT64_MAX}));
		pthread_mutex_lock(&p->lock);
	}
	pthread_mutex_unlock(&p->lock);
	if (is_young)
		apus_writer_wait_stored(w, UNKNOWN_NS);
}

void apus_ctl_durability_check(struct apus_participant *p, const struct apus_writer *w)
{
	if (!needs_store(w) || p->store_warned || store_of(p, w))
		return;
	apus_warn_once(&p->store_warned,
		       "writer \"%s\" is %s but finds no store, so its samples end with it; "
		       "run `apus store --db FILE` in this domain",
		       w->topic,
		       w->endpoint->record->qos.durability == APUS_TRANSIENT ? "TRANSIENT"
									     : "PERSISTENT");
}

struct apus_mono apus_ctl_durability_poll(struct apus_participant *p, struct apus_mono now)
{
	if (p->store_search_due.ns && !apus_mono_before(now, p->store_search_due)) {
		p->store_search_due.ns = 0;
		/* A store that is known may still be busy with other topics. */
		for (const struct apus_writer *w = knows_store(p) ? NULL : p->writers; w;
		     w = w->next)
			apus_ctl_durability_check(p, w);
	}
	return p->store_search_due.ns ? p->store_search_due : (struct apus_mono){INT64_MAX};
}
