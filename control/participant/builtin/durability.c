/* SPDX-License-Identifier: Apache-2.0 */
/* The warning for a writer without a durability service; see durability.h. */
#include "control/participant/builtin/durability.h"

#include "base/log.h"

#include <apus/observe.h>

#include <string.h>

/* Long enough to discover a store even if the first announcements are lost. */
#define PATIENCE_NS (2 * APUS_NS_PER_SEC)

/* How long the deletion of a writer waits while no store is even known. */
#define UNKNOWN_NS (APUS_NS_PER_SEC / 2)

static bool needs_store(const struct apus_writer *w)
{
	return w->endpoint->record->qos.durability >= APUS_TRANSIENT;
}

static bool is_store(const struct apus_ctl_participant *participant)
{
	return strncmp(participant->record.name, APUS_STORE_NAME, strlen(APUS_STORE_NAME)) == 0;
}

static bool knows_store(const struct apus_participant *p)
{
	const struct apus_ctl_participant *other = NULL;

	while ((other = apus_ctl_graph_next_participant(p->graph, other)))
		if (is_store(other))
			return true;
	return false;
}

void apus_ctl_durability_expect(struct apus_participant *p, const struct apus_writer *w)
{
	if (!needs_store(w) || p->store_search_due.ns)
		return;
	p->store_search_due = apus_mono_add(apus_mono_now(), PATIENCE_NS);
	apus_dp_worker_wake(p->control);
}

static bool awaits_store(const struct apus_participant *p, const struct apus_writer *w)
{
	int64_t left_ns = p->store_search_due.ns - apus_mono_now().ns;
	const struct apus_ctl_match *m = NULL;

	if (!needs_store(w) || is_store(w->endpoint->participant) ||
	    left_ns <= (knows_store(p) ? 0 : PATIENCE_NS - UNKNOWN_NS))
		return false;
	while ((m = apus_ctl_graph_next_match(p->graph, w->endpoint, m)))
		if (is_store(apus_ctl_graph_endpoint_at(p->graph, m->reader)->participant))
			return apus_writer_matched(w) ==
			       0; /* the worker has yet to apply the match */
	return true;
}

void apus_ctl_durability_await(struct apus_participant *p, struct apus_writer *w)
{
	bool waited = false;

	if (apus_dp_worker_thread)
		return;
	pthread_mutex_lock(&p->lock);
	while (awaits_store(p, w)) {
		pthread_mutex_unlock(&p->lock);
		apus_dp_pass_time(w->worker);
		waited = true;
		pthread_mutex_lock(&p->lock);
	}
	pthread_mutex_unlock(&p->lock);
	if (waited)
		apus_writer_wait_acked(w, UNKNOWN_NS);
}

void apus_ctl_durability_check(struct apus_participant *p, const struct apus_writer *w)
{
	if (!needs_store(w) || p->store_warned || knows_store(p))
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
		for (const struct apus_writer *w = p->writers; w; w = w->next)
			apus_ctl_durability_check(p, w);
	}
	return p->store_search_due.ns ? p->store_search_due : (struct apus_mono){INT64_MAX};
}
