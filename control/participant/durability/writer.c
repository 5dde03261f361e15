/* SPDX-License-Identifier: Apache-2.0 */
/* Writers and their durability service; see durability.h. */
#include "control/participant/durability/internal.h"

#include "base/error.h"
#include "base/log.h"
#include "control/participant/builtin/recheck.h"
#include "dataplane/api/write.h"

#include <apus/observe.h>

/* Long enough to discover a store even if the first announcements are lost. */
#define PATIENCE_NS (2 * APUS_NS_PER_SEC)

/* How long a new writer waits while no store is even known. */
#define UNKNOWN_NS (APUS_NS_PER_SEC / 2)

/* Replaces both times. A Discovery Server first tells the store of the writer, and then the writer of the
 * store, and it takes seconds for that. */
#define SERVER_PATIENCE_NS (6 * APUS_NS_PER_SEC)

/* How often a waiting writer of a stream asks for conflicts. */
#define CONFLICT_NS (100 * APUS_NS_PER_MS)

#define NO_STORE_FORMAT                                                             \
	"writer \"%s\" is %s but finds no store, so unstored samples end with it; " \
	"run `apus store --db FILE` in this domain"

static apus_dp_awaits_store_fn holds_exit;

static bool needs_store(const struct apus_writer *w)
{
	return w->endpoint->record->qos.durability >= APUS_TRANSIENT &&
	       !apus_ctl_participant_is_store(w->endpoint->participant);
}

static const struct apus_ctl_participant *newest_store(const struct apus_participant *p)
{
	const struct apus_ctl_participant *other = NULL, *store = NULL;

	while ((other = apus_ctl_graph_next_participant(p->graph, other)))
		if (apus_ctl_participant_is_store(other))
			store = other;
	return store;
}

static bool knows_store(const struct apus_participant *p)
{
	return newest_store(p) != NULL;
}

/* The last part of the search, which a writer does not wait for. */
static int64_t skipped_ns(const struct apus_participant *p)
{
	return p->config.server_count || knows_store(p) ? 0 : PATIENCE_NS - UNKNOWN_NS;
}

/* The writer's next match with a store after `m` (NULL: the first), or NULL. */
static const struct apus_ctl_match *next_store(const struct apus_writer *w,
					       const struct apus_ctl_match *m)
{
	const struct apus_ctl_graph *g = w->participant->graph;

	while ((m = apus_ctl_graph_next_match(g, w->endpoint, m)) &&
	       !apus_ctl_participant_is_store(
		       apus_ctl_graph_endpoint_at(g, m->reader)->participant))
		continue;
	return m;
}

void apus_ctl_durability_expect(struct apus_participant *p, const struct apus_writer *w)
{
	if (!needs_store(w))
		return;
	apus_dp_exit_awaits_stores(holds_exit);
	p->durability->store_search_due = apus_mono_add(
		apus_mono_now(), p->config.server_count ? SERVER_PATIENCE_NS : PATIENCE_NS);
	apus_dp_worker_wake(p->control);
}

/* True while a store may yet come for a writer that has had none. */
static bool is_searching(const struct apus_participant *p, const struct apus_writer *w)
{
	int64_t left_ns = p->durability->store_search_due.ns - apus_mono_now().ns;

	return needs_store(w) && !w->endpoint->own->met_store && left_ns > skipped_ns(p);
}

/* The next instant at which is_searching() may turn false by itself, or an earlier deadline. */
static struct apus_mono search_limit(struct apus_participant *p, struct apus_mono deadline)
{
	struct apus_mono end;

	pthread_mutex_lock(&p->lock);
	end.ns = p->durability->store_search_due.ns - skipped_ns(p);
	pthread_mutex_unlock(&p->lock);
	return apus_mono_before(end, deadline) ? end : deadline;
}

/* ---- streams ---- */

static void ask_each_store(const struct apus_writer *w, enum apus_store_question kind)
{
	struct apus_participant *p = w->participant;

	for (const struct apus_ctl_participant *peer = NULL;
	     (peer = apus_ctl_graph_next_participant(p->graph, peer));)
		if (apus_ctl_store_file(peer))
			apus_ctl_question_send(p, &(struct apus_ctl_question){
							  w->endpoint->guid, apus_ctl_guid_of(peer),
							  kind, APUS_CTL_ASKS, w->answers->call});
}

void apus_ctl_durability_answered(struct apus_writer *w, const struct apus_ctl_question *q)
{
	const struct apus_prefix prefix = apus_guid_prefix(&q->asked);
	const struct apus_ctl_participant *store =
		apus_ctl_graph_participant(w->participant->graph, &prefix);
	struct apus_ctl_answers *a = w->answers;

	if (!a || !store || !apus_ctl_store_file(store))
		return;
	if (q->kind == APUS_STORE_CONFLICT) {
		a->conflict = a->conflict ? a->conflict : q->value;
		apus_dp_durable_note_conflict(w, apus_ctl_store_id(store));
	}
	if (q->kind == APUS_STORE_LAST_NUMBER && q->detail == a->call) {
		apus_dp_stores_add(&a->stores, apus_ctl_store_id(store));
		a->number = apus_seq_max(a->number, q->value);
	}
}

static int check_stream(const struct apus_writer *w)
{
	if (!apus_dp_alive(w->fork_count))
		return APUS_ECLOSED;
	return w->answers ? 0
			  : apus_fail(APUS_EINVAL,
				      "writer \"%s\" has no stream; name one in its options",
				      w->topic);
}

int apus_writer_set_next_number(struct apus_writer *writer, int64_t number)
{
	int64_t next;
	int rc;

	if (!writer)
		return apus_dp_fail_no_writer();
	rc = check_stream(writer);
	if (rc == 0 && (number < 1 || number > APUS_STREAM_NUMBER_MAX))
		rc = apus_fail(APUS_EINVAL,
			       "writer \"%s\": %lld is no number of a stream; count from 1",
			       writer->topic, (long long)number);
	if (rc == 0 && writer->ring)
		rc = apus_dp_dequeue_all(writer,
					 apus_mono_add(apus_mono_now(), writer->max_blocking_ns));
	if (rc != 0)
		return rc;
	next = apus_dp_durable_skip_to(writer, number);
	if (number >= next)
		return 0;
	return apus_fail(
		APUS_EEXIST,
		"writer \"%s\" has passed number %lld of its stream; go on from %lld, or take a new stream name",
		writer->topic, (long long)number, (long long)next);
}

static int64_t await_number(struct apus_writer *w, uint32_t stores, struct apus_wait_state *state,
			    struct apus_mono deadline)
{
	struct apus_mono since = apus_mono_now(), due = since;
	struct apus_dp_wait wait = {.worker = w->worker};
	struct apus_ctl_answers *a = w->answers, copy;

	pthread_mutex_lock(&w->participant->lock);
	if (!state->has_begun)
		*a = (struct apus_ctl_answers){a->conflict, a->conflict_due, a->call + 1};
	state->has_begun = true;
	while (a->stores.count < stores && apus_mono_before(apus_mono_now(), deadline)) {
		if (!apus_mono_before(apus_mono_now(), due)) {
			ask_each_store(w, APUS_STORE_LAST_NUMBER);
			due = apus_ctl_question_due(since, apus_mono_now());
		}
		pthread_mutex_unlock(&w->participant->lock);
		apus_dp_wait(&wait, apus_mono_before(due, deadline) ? due : deadline);
		pthread_mutex_lock(&w->participant->lock);
	}
	copy = *a;
	pthread_mutex_unlock(&w->participant->lock);
	if (copy.stores.count >= stores)
		return copy.number;
	return apus_fail(
		APUS_ETIMEDOUT,
		"writer \"%s\": %u of %u stores have said where the stream stands; start the others",
		w->topic, copy.stores.count, stores);
}

int64_t apus_writer_stored_number(struct apus_writer *writer, uint32_t stores, int64_t timeout_ns)
{
	return apus_writer_stored_number_step(writer, stores, &(struct apus_wait_state){0},
					      timeout_ns);
}

int64_t apus_writer_stored_number_step(struct apus_writer *writer, uint32_t stores,
				       struct apus_wait_state *state, int64_t timeout_ns)
{
	int rc;

	if (!writer)
		return apus_dp_fail_no_writer();
	rc = check_stream(writer);
	if (rc != 0)
		return rc;
	if (!apus_dp_durable_quorum(writer) || stores < 1 || stores > APUS_STORES_MAX)
		return apus_fail(
			APUS_EINVAL,
			"writer \"%s\": only a reliable TRANSIENT or PERSISTENT writer can ask stores, from 1 to %d of them",
			writer->topic, APUS_STORES_MAX);
	if (apus_dp_worker_thread)
		return apus_fail(APUS_EDEADLK, "writer \"%s\": the worker's own thread cannot wait",
				 writer->topic);
	if (!state)
		return apus_fail_argument();
	return await_number(writer, stores, state, apus_mono_add(apus_mono_now(), timeout_ns));
}

/* A store does not acknowledge a conflicting sample, so a writer that waits long asks for the cause. */
static int check_conflict(struct apus_writer *w, int rc)
{
	struct apus_ctl_answers *a = w->answers;

	if (rc == 0) {
		a->conflict_due.ns = 0;
	} else if (!apus_mono_before(apus_mono_now(), a->conflict_due)) {
		if (a->conflict_due.ns)
			ask_each_store(w, APUS_STORE_CONFLICT);
		a->conflict_due = apus_mono_add(apus_mono_now(), CONFLICT_NS);
	}
	if (!a->conflict || !apus_dp_durable_is_refused(w))
		return rc;
	return apus_fail(
		APUS_EEXIST,
		"writer \"%s\": a store has another sample under number %lld of the stream, and takes no more from this writer; give a new run a new stream name",
		w->topic, (long long)a->conflict);
}

/* ---- waiting for the stores ---- */

/* One call of apus_writer_wait_stored(). */
struct inquiry {
	struct apus_dp_unconfirmed samples;
	uint32_t limit_bytes;         /* of a store that has skipped that sample */
	struct apus_dp_stores stores; /* that have them all */
	bool has_loss;                /* the writer has dropped one before they had it */
};

/* Returns 0 if enough stores have all samples, APUS_ELIMIT if the others have skipped one, APUS_ETIMEDOUT if a
 * store may yet acknowledge, and APUS_ELOST without a store. Under the lock. */
static int ask_stores(struct apus_writer *w, struct inquiry *q)
{
	int rc = APUS_ELOST;

	for (const struct apus_ctl_match *m = NULL; (m = next_store(w, m));) {
		const struct apus_ctl_endpoint *e =
			apus_ctl_graph_endpoint_at(w->participant->graph, m->reader);
		const uint32_t limit_bytes = e->record->max_sample_bytes;

		/* A store's best-effort reader is for other writers, and a reliable one follows it. */
		if (!apus_ctl_endpoint_is_reliable(e)) {
			rc = rc == APUS_ELOST ? APUS_EAGAIN : rc;
		} else if (!apus_dp_durable_is_acked(w, &e->guid, q->samples.last)) {
			rc = APUS_ETIMEDOUT;
		} else if (limit_bytes == 0 || q->samples.largest_bytes <= limit_bytes) {
			if (apus_dp_stores_add(&q->stores, apus_ctl_store_id(e->participant)) >=
			    apus_dp_durable_quorum(w))
				return 0;
			rc = rc == APUS_ELOST ? APUS_EAGAIN : rc;
		} else if (rc != APUS_ETIMEDOUT) {
			q->limit_bytes = limit_bytes;
			rc = APUS_ELIMIT;
		}
	}
	return rc == APUS_EAGAIN ? APUS_ETIMEDOUT : rc;
}

/* A store that restarts ends its dead predecessor before its own reader matches the writer. */
static bool awaits_successor(struct apus_writer *w)
{
	struct apus_ctl_durability *d = w->participant->durability;
	const struct apus_ctl_participant *store = newest_store(w->participant);
	struct apus_guid guid;

	if (!store)
		return false;
	guid = apus_ctl_guid_of(store);
	if (!apus_guid_equal(&guid, &d->last_store))
		apus_ctl_durability_expect(w->participant, w);
	d->last_store = guid;
	return apus_mono_before(apus_mono_now(), d->store_search_due);
}

/* As ask_stores(), or APUS_EAGAIN while the writer searches a store, or APUS_ENOENT. Takes the lock. */
static int inquire(struct apus_writer *w, struct inquiry *q)
{
	struct apus_participant *p = w->participant;
	int rc;

	pthread_mutex_lock(&p->lock);
	if (!w->endpoint->own->met_store)
		rc = is_searching(p, w) ? APUS_EAGAIN : APUS_ENOENT;
	else
		rc = apus_dp_durable_quorum(w) ? ask_stores(w, q) : APUS_ENOENT;
	if (rc == APUS_ELOST && awaits_successor(w))
		rc = APUS_EAGAIN;
	if (rc == 0 || rc == APUS_ELIMIT)
		q->has_loss = !apus_dp_durable_confirm(w, q->samples);
	if (w->answers)
		rc = check_conflict(w, rc);
	pthread_mutex_unlock(&p->lock);
	return rc;
}

static int explain(const struct apus_writer *w, int rc)
{
	const char *cause =
		"its store has left or died, and may lack samples; start it and write them again";

	if (rc == APUS_ENOENT && !apus_dp_durable_quorum(w))
		cause = "a store cannot confirm best-effort samples; make the writer reliable";
	else if (rc == APUS_ENOENT)
		cause = "no store keeps this topic; run `apus store --db FILE` in this domain";
	else if (rc == APUS_EDEADLK)
		cause = "the worker's own thread cannot wait";
	return apus_fail(rc, "writer \"%s\": %s", w->topic, cause);
}

int apus_writer_wait_stored(struct apus_writer *writer, int64_t timeout_ns)
{
	return apus_writer_wait_stored_step(writer, &(struct apus_wait_state){0}, timeout_ns);
}

int apus_writer_wait_stored_step(struct apus_writer *writer, struct apus_wait_state *state,
				 int64_t timeout_ns)
{
	const struct apus_mono deadline = apus_mono_add(apus_mono_now(), timeout_ns);
	struct inquiry q = {0};
	struct apus_dp_wait wait;
	bool is_needed;
	int queued;

	if (!writer)
		return apus_dp_fail_no_writer();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	if (apus_dp_worker_thread)
		return explain(writer, APUS_EDEADLK);
	if (!state)
		return apus_fail_argument();
	queued = apus_dp_dequeue_step(writer, state, deadline);
	if (queued != 0)
		return queued;
	pthread_mutex_lock(&writer->participant->lock);
	is_needed = needs_store(writer);
	pthread_mutex_unlock(&writer->participant->lock);
	if (!is_needed)
		return apus_fail(
			APUS_ENOENT,
			"writer \"%s\": no store keeps its samples; make its durability TRANSIENT or PERSISTENT",
			writer->topic);
	wait = apus_dp_writer_wait(writer);
	if (state->has_seq)
		q.samples = (struct apus_dp_unconfirmed){.last = state->seq,
							 .largest_bytes = state->largest_bytes};
	else
		q.samples = apus_dp_durable_flush(writer);
	*state = (struct apus_wait_state){
		.seq = q.samples.last, .largest_bytes = q.samples.largest_bytes, .has_seq = true};
	for (;;) {
		const int rc = inquire(writer, &q);
		struct apus_mono due = {writer->answers ? apus_mono_now().ns + CONFLICT_NS
							: INT64_MAX};

		if (rc == 0 && q.has_loss)
			return apus_fail(
				APUS_ELOST,
				"writer \"%s\": its full history has dropped unregistered instances before a store had them; "
				"write them again, and wait for the store before you unregister",
				writer->topic);
		if (rc == 0 || rc == APUS_EEXIST)
			return rc;
		if (rc == APUS_ELIMIT)
			return apus_fail(
				rc,
				"writer \"%s\": the store has skipped a sample of %u bytes; raise its --max-sample (%u)",
				writer->topic, q.samples.largest_bytes, q.limit_bytes);
		if (rc != APUS_ETIMEDOUT && rc != APUS_EAGAIN)
			return explain(writer, rc);
		if (rc == APUS_EAGAIN)
			due = search_limit(writer->participant, due);
		if (!apus_mono_before(apus_mono_now(), deadline)) {
			apus_ctl_recheck_by(writer->participant, due);
			return apus_fail(
				APUS_ETIMEDOUT,
				"writer \"%s\": %u of %u stores have acknowledged all samples",
				writer->topic, q.stores.count, apus_dp_durable_quorum(writer));
		}
		apus_dp_wait(&wait, apus_mono_before(due, deadline) ? due : deadline);
	}
}

void apus_ctl_durability_await(struct apus_participant *p, struct apus_writer *w)
{
	struct apus_dp_wait wait = {.worker = w->worker};
	bool is_young;

	if (apus_dp_worker_thread)
		return;
	pthread_mutex_lock(&p->lock);
	is_young = needs_store(w) && p->durability->store_search_due.ns;
	while (is_searching(p, w)) {
		pthread_mutex_unlock(&p->lock);
		apus_dp_wait(&wait, search_limit(p, (struct apus_mono){INT64_MAX}));
		pthread_mutex_lock(&p->lock);
	}
	pthread_mutex_unlock(&p->lock);
	if (is_young)
		apus_writer_wait_stored(w, UNKNOWN_NS);
}

static const char *durability_name(const struct apus_writer *w)
{
	return w->endpoint->record->qos.durability == APUS_TRANSIENT ? "TRANSIENT" : "PERSISTENT";
}

/* True if the writer needs a store and has none. That holds only once for each participant. */
static bool lacks_store(struct apus_participant *p, const struct apus_writer *w)
{
	if (!needs_store(w) || p->durability->store_warned || next_store(w, NULL))
		return false;
	return p->durability->store_warned = true;
}

/* True while a young writer may yet find a store, or that store may yet acknowledge. */
static bool awaits_store(struct apus_writer *w, struct apus_mono *until)
{
	const struct apus_participant *p = w->participant;
	struct inquiry q = {.samples.last = w->dp->seq.at_exit};
	const struct apus_mono now = apus_mono_now();
	const bool searches = is_searching(p, w);

	if (searches || (!until->ns && p->durability->store_search_due.ns))
		*until = apus_mono_add(now, UNKNOWN_NS);
	return searches || (apus_mono_before(now, *until) && apus_dp_durable_quorum(w) &&
			    ask_stores(w, &q) == APUS_ETIMEDOUT);
}

/* apus_ctl_durability_await() for exit(). A signal handler may call that while its thread holds a lock. */
static bool holds_exit(struct apus_dp_worker *worker, struct apus_mono *until)
{
	struct apus_participant *p = worker->config.control_user;
	bool waits = false;

	if (apus_dp_worker_thread || apus_biased_lock_is_held(&p->control->turn.lock) ||
	    !apus_ctl_domain_lock_within(p, APUS_NS_PER_SEC))
		return false;
	for (struct apus_writer *w = p->writers; w; w = w->next)
		waits |= w->worker == worker && needs_store(w) && w->dp->seq.at_exit &&
			 awaits_store(w, until);
	for (struct apus_writer *w = p->writers; w && !waits; w = w->next)
		if (w->worker == worker && w->dp->seq.at_exit && lacks_store(p, w))
			apus_warn_at_exit(NO_STORE_FORMAT, w->topic, durability_name(w));
	pthread_mutex_unlock(&p->lock);
	return waits;
}

/* A store cannot confirm best-effort samples. */
bool apus_ctl_durability_has_lost(struct apus_writer *w)
{
	return needs_store(w) && (apus_dp_durable_quorum(w) || !w->endpoint->own->met_store) &&
	       apus_dp_is_unstored(w);
}

void apus_ctl_durability_check(struct apus_participant *p, const struct apus_writer *w)
{
	if (lacks_store(p, w))
		apus_warn(NO_STORE_FORMAT, w->topic, durability_name(w));
}

struct apus_mono apus_ctl_durability_poll(struct apus_participant *p, struct apus_mono now)
{
	if (p->durability->store_search_due.ns &&
	    !apus_mono_before(now, p->durability->store_search_due)) {
		p->durability->store_search_due.ns = 0;
		/* A store that is known may still be busy with other topics. */
		for (const struct apus_writer *w = knows_store(p) ? NULL : p->writers; w;
		     w = w->next)
			apus_ctl_durability_check(p, w);
	}
	return p->durability->store_search_due.ns ? p->durability->store_search_due
						  : (struct apus_mono){INT64_MAX};
}
