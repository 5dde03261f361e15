/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a reader has the current state (<apus/historical.h>).
 *
 * The control thread asks each matched Apus writer whether the reader has acknowledged its history, and each
 * store whether it has served the reader. For other writers, the first HEARTBEAT marks the end of the history.
 */
#include "control/participant/durability/internal.h"

#include "base/error.h"
#include "control/participant/builtin/refilter.h"
#include "dataplane/api/observe.h"

#include <search.h>
#include <stdlib.h>

/* A survey visits all sources. So news wait for each other, this long for each whole group of sources. */
#define GROUP_SOURCES 64
#define GROUP_WAIT_NS (250 * APUS_NS_PER_US)

/* A matched writer, or a store. */
struct source {
	struct source *next;
	struct apus_dp_history_source history;
	uint64_t match_id; /* 0 for a store */
	bool is_listed;
};

struct apus_ctl_historical {
	struct apus_ctl_historical *next;
	struct apus_reader *reader;
	struct source *sources;
	void *by_guid;                   /* a tsearch() tree of their GUIDs */
	uint64_t additions, transitions; /* of the reader, at the last survey */
	struct apus_mono since, due;     /* of the questions */
	struct apus_mono news_due;       /* the earliest survey for news */
	enum apus_historical_state state;
	uint32_t completions;
	bool has_news, has_had_source;
};

/* One pass over the sources. */
struct survey {
	struct apus_ctl_historical *h;
	bool asks; /* the questions are due */
	uint32_t source_count;
	struct apus_dp_history_survey found;
};

static int compare_guids(const void *a, const void *b)
{
	return apus_guid_compare(a, b);
}

static struct source *find_source(const struct apus_ctl_historical *h, const struct apus_guid *guid)
{
	struct apus_guid *const *node = tfind(guid, &h->by_guid, compare_guids);

	return node ? APUS_CONTAINER_OF(*node, struct source, history.guid) : NULL;
}

/* NULL without memory. */
static struct source *add_source(struct apus_ctl_historical *h, struct apus_guid guid)
{
	struct source *s = malloc(sizeof(*s));

	if (!s)
		return NULL;
	*s = (struct source){h->sources, {guid, -1}};
	if (tsearch(&s->history.guid, &h->by_guid, compare_guids))
		return h->sources = s;
	free(s);
	return NULL;
}

/* A new match with a known writer begins anew. NULL without memory. */
static struct source *list_source(struct survey *v, struct apus_guid guid, uint64_t match_id)
{
	struct source *s = find_source(v->h, &guid);

	if (!s && !(s = add_source(v->h, guid)))
		return NULL;
	if (s->match_id != match_id)
		*s = (struct source){s->next, {guid, -1}, match_id};
	s->is_listed = true;
	v->source_count++;
	return s;
}

/* Frees the sources that have not been listed since the last call. */
static void sweep_sources(struct apus_ctl_historical *h)
{
	for (struct source **link = &h->sources, *s; (s = *link);) {
		if (s->is_listed) {
			s->is_listed = false;
			link = &s->next;
		} else {
			*link = s->next;
			tdelete(&s->history.guid, &h->by_guid, compare_guids);
			free(s);
		}
	}
}

/* A store that lacks the topic may get it while the reader waits for other sources. */
static bool is_settled(const struct source *s)
{
	return s->history.is_done && (s->match_id || s->history.end > 0);
}

static void ask(struct survey *v, const struct source *s, uint32_t kind)
{
	const struct apus_reader *r = v->h->reader;

	v->found.is_pending |= !s || !s->history.is_done;
	if (s && v->asks)
		apus_ctl_question_send(r->participant,
				       &(struct apus_ctl_question){
					       r->endpoint->guid, s->history.guid, kind,
					       APUS_CTL_ASKS, v->h->additions, s->history.end});
}

static void survey_writer(struct survey *v, const struct apus_ctl_endpoint *writer,
			  uint64_t match_id)
{
	struct apus_reader *r = v->h->reader;
	const bool answers = apus_ctl_takes_questions(writer->participant);
	struct source *s = list_source(v, writer->guid, match_id);

	v->h->has_had_source = true;
	if (!s || !apus_dp_durable_survey(r, &s->history, answers) || !s->history.is_done)
		ask(v, answers && s && !s->history.is_done ? s : NULL, APUS_CTL_HAS_DELIVERED);
}

static void survey_store(struct survey *v, const struct apus_ctl_participant *store)
{
	const struct source *s = list_source(v, apus_ctl_guid_of(store), 0);

	v->found.knows_store = true;
	v->found.awaits_store |= !s || !s->history.is_done;
	if (s && is_settled(s))
		v->found.has_store = true;
	else if (!s || !s->history.is_done || v->h->state == APUS_HISTORICAL_PENDING)
		ask(v, s, APUS_STORE_HAS_SERVED);
}

static void survey_sources(struct survey *v)
{
	const struct apus_reader *r = v->h->reader;
	const struct apus_ctl_graph *g = r->participant->graph;

	for (const struct apus_ctl_match *m = NULL;
	     (m = apus_ctl_graph_next_match(g, r->endpoint, m));) {
		const struct apus_ctl_endpoint *writer = apus_ctl_graph_endpoint_at(g, m->writer);

		if (!apus_ctl_participant_is_store(writer->participant))
			survey_writer(v, writer, m->id);
	}
	for (const struct apus_ctl_participant *peer = NULL;
	     (peer = apus_ctl_graph_next_participant(g, peer));)
		if (!peer->local && apus_ctl_store_file(peer))
			survey_store(v, peer);
	sweep_sources(v->h);
}

static void conclude(struct survey *v, struct apus_mono now)
{
	struct apus_ctl_historical *h = v->h;

	v->found.was_complete = h->state == APUS_HISTORICAL_COMPLETE;
	v->found.has_news = h->has_news || v->asks;
	h->has_had_source |= v->found.has_store;
	if (!apus_dp_durable_conclude(h->reader, &v->found, now))
		h->state = APUS_HISTORICAL_PENDING;
	else
		h->state = h->has_had_source ? APUS_HISTORICAL_COMPLETE : APUS_HISTORICAL_NO_SOURCE;
	if (h->state == APUS_HISTORICAL_COMPLETE && !v->found.was_complete)
		h->completions = apus_dp_durable_complete(h->reader);
}

/* A store that a KEEP_ALL reader finds late may have what a live writer has dropped. It sends that only if asked. */
static uint64_t transitions_of(const struct apus_reader *r)
{
	const bool keeps_all = !r->resumes && r->endpoint->record->qos.history == APUS_KEEP_ALL;

	return r->endpoint->own->transitions +
	       (keeps_all ? apus_ctl_graph_store_news(r->participant->graph) : 0);
}

static void update(struct apus_ctl_historical *h, struct apus_mono now)
{
	const uint64_t transitions = transitions_of(h->reader);
	struct survey v = {h};

	if (h->state != APUS_HISTORICAL_PENDING || h->transitions != transitions)
		h->since = h->due = now;
	h->transitions = transitions;
	v.asks = !apus_mono_before(now, h->due);
	survey_sources(&v);
	conclude(&v, now);
	h->has_news = false;
	h->news_due = apus_mono_add(now, v.source_count / GROUP_SOURCES * GROUP_WAIT_NS);
	if (h->state != APUS_HISTORICAL_PENDING)
		h->due.ns = INT64_MAX;
	else if (v.asks)
		h->due = apus_ctl_question_due(h->since, now);
}

static struct apus_mono survey_due(const struct apus_ctl_historical *h)
{
	const bool has_news = h->has_news || h->transitions != transitions_of(h->reader);

	return has_news || apus_mono_before(h->due, h->news_due) ? h->news_due : h->due;
}

struct apus_mono apus_ctl_historical_poll(struct apus_participant *p, struct apus_mono now)
{
	struct apus_mono next = {INT64_MAX};

	for (struct apus_ctl_historical *h = p->durability->historicals; h; h = h->next) {
		if (!apus_mono_before(now, survey_due(h)))
			update(h, now);
		next = apus_mono_min(next, survey_due(h));
	}
	return next;
}

void apus_ctl_historical_expect(struct apus_reader *r, uint64_t additions)
{
	struct apus_ctl_historical *h;

	pthread_mutex_lock(&r->participant->lock);
	h = r->historical;
	if (h) {
		sweep_sources(h);
		h->additions = additions;
		h->state = APUS_HISTORICAL_PENDING;
		h->since = apus_mono_now();
		h->due = apus_ctl_question_due(h->since, h->since);
		apus_dp_durable_expect_values(r);
		apus_dp_worker_wake(r->participant->control);
	}
	pthread_mutex_unlock(&r->participant->lock);
}

/* Returns the state, which counts the sources that are known by now. */
int apus_ctl_historical_begin(struct apus_reader *r)
{
	struct apus_ctl_durability *d = r->participant->durability;
	struct apus_ctl_historical *h = r->historical;

	if (!h) {
		h = malloc(sizeof(*h));
		if (!h)
			return APUS_ENOMEM;
		*h = (struct apus_ctl_historical){
			d->historicals, r, .additions = apus_ctl_refilter_additions(r->endpoint)};
		d->historicals = r->historical = h;
	}
	if (h->state == APUS_HISTORICAL_PENDING)
		return h->state;
	update(h, apus_mono_now());
	if (h->state == APUS_HISTORICAL_PENDING)
		apus_dp_worker_wake(r->participant->control);
	return h->state;
}

void apus_ctl_historical_answered(struct apus_reader *r, const struct apus_ctl_message *answer)
{
	const struct apus_ctl_question *q = &answer->question;
	struct apus_ctl_historical *h = r->historical;
	struct source *s = h && q->detail == h->additions ? find_source(h, &q->asked) : NULL;

	if (!s || is_settled(s))
		return;
	if (answer->bytes >= sizeof(s->history.shed))
		memcpy(&s->history.shed, answer->attachment, sizeof(s->history.shed));
	h->has_news |= q->step == APUS_CTL_ANSWERS && (!s->history.is_done || q->value > 0);
	s->history.end = q->value;
	s->history.is_done = q->step == APUS_CTL_ANSWERS;
}

int apus_ctl_historical_follow(struct apus_reader *r)
{
	int state;

	if (!r)
		return apus_fail(APUS_EINVAL, "the reader is NULL");
	if (!apus_dp_alive(r->fork_count))
		return APUS_ECLOSED;
	pthread_mutex_lock(&r->participant->lock);
	if (apus_ctl_endpoint_is_reliable(r->endpoint) &&
	    r->endpoint->record->qos.durability != APUS_VOLATILE)
		state = apus_ctl_historical_begin(r);
	else
		state = apus_fail(
			APUS_EINVAL,
			"reader \"%s\" cannot know when it has the historical data; make it reliable, and TRANSIENT_LOCAL or more",
			r->topic);
	pthread_mutex_unlock(&r->participant->lock);
	return state;
}

void apus_ctl_historical_forget(struct apus_reader *r)
{
	struct apus_ctl_historical **link = &r->participant->durability->historicals;

	if (!r->historical)
		return;
	while (*link != r->historical)
		link = &(*link)->next;
	*link = r->historical->next;
	sweep_sources(r->historical);
	free(r->historical);
	r->historical = NULL;
}

/* ---- the public calls ---- */

int apus_reader_wait_for_historical_data(struct apus_reader *reader, int64_t timeout_ns)
{
	const struct apus_mono deadline = apus_mono_add(apus_mono_now(), timeout_ns);
	struct apus_dp_wait wait = {.worker = reader ? reader->worker : NULL};
	int state;

	if (!reader)
		return apus_fail_argument();
	while ((state = apus_ctl_historical_follow(reader)) >= 0 &&
	       state != APUS_HISTORICAL_COMPLETE) {
		if (!apus_mono_before(apus_mono_now(), deadline))
			break;
		if (apus_dp_worker_thread)
			return apus_fail(APUS_EDEADLK,
					 "reader \"%s\": the worker's own thread cannot wait",
					 reader->topic);
		apus_dp_wait(&wait, deadline);
	}
	if (state == APUS_HISTORICAL_NO_SOURCE)
		return apus_fail(
			APUS_ENOENT,
			"reader \"%s\": no durable writer has matched, and no store has the topic",
			reader->topic);
	if (state == APUS_HISTORICAL_PENDING)
		return apus_fail(
			APUS_ETIMEDOUT,
			"reader \"%s\": a writer or store has yet to deliver its history; wait longer, and take samples if the reader is full",
			reader->topic);
	return state < 0 ? state : 0;
}

int apus_reader_historical_status(struct apus_reader *reader, struct apus_observer *observer,
				  struct apus_historical_status *status_out)
{
	const int rc = apus_ctl_historical_follow(reader);

	if (rc < 0)
		return rc;
	if (!reader || !status_out)
		return apus_fail_argument();
	pthread_mutex_lock(&reader->participant->lock);
	status_out->state = reader->historical->state;
	status_out->total = reader->historical->completions;
	pthread_mutex_unlock(&reader->participant->lock);
	status_out->change =
		status_out->total - (observer ? observer->seen[APUS_DP_AT_HISTORICAL] : 0);
	if (observer)
		observer->seen[APUS_DP_AT_HISTORICAL] = status_out->total;
	return status_out->change != 0;
}
