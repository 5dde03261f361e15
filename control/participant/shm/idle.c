/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Matches that will use shared memory, and have none yet.
 *
 * A ring costs mappings, system calls and messages, and most matches of a large graph never carry a
 * sample. With shm = auto, the match of an endpoint that is not in use therefore begins idle: the
 * reader counts it, and it is in no snapshot. Any of these starts the usual set-up (shm.c):
 *
 *   - The writer's first write, or the first call that shows the writer's matches.
 *   - The reader's first take, read, wait or listener. The reader then sends WAITS, which the writer answers.
 *   - A message about the match from the other side, where the match is not idle.
 *
 * The reader has counted the match, so its samples must arrive. Its route is therefore *early*: it
 * enters the snapshot at once, and samples wait in the log until the reader has accepted the offer.
 * They would end with the writer's process meanwhile, so the writer counts the match only then.
 *
 * An idle reader sends nothing, so it must learn when a writer has chosen the network. A writer says
 * so with NONE, which may arrive before the reader knows the match. After any NONE, and after any
 * trouble with the link, no reader stays idle for that peer.
 */
#include "control/participant/shm/internal.h"
#include "base/log.h"
#include "base/shared/cancel.h"
#include "dataplane/worker/ending.h"

#include <unistd.h>

/* The longest wait for a publication that is put off. */
#define PATIENCE_NS (500 * APUS_NS_PER_MS)
/* A call that only shows matches does not wait for a peer that has been silent for so long. */
#define SHOW_NS (50 * APUS_NS_PER_MS)
/* Nor does it wait for an idle match that is younger. Discovery could have taken as long. */
#define YOUNG_NS (100 * APUS_NS_PER_MS)

static struct apus_dp_idle_matches *idle_of(const struct apus_ctl_endpoint *e)
{
	return e->is_writer ? &((struct apus_writer *)e->own->local.owner)->idle
			    : &((struct apus_reader *)e->own->local.owner)->idle;
}

static uint32_t idle_count(const struct apus_ctl_endpoint *e)
{
	/* Relaxed: only holders of the participant's lock write it. */
	return atomic_load_explicit(&idle_of(e)->count, memory_order_relaxed);
}

static void add(_Atomic uint32_t *count, int amount)
{
	/* Relaxed: a number to look at; nothing is published with it. */
	atomic_fetch_add_explicit(count, (uint32_t)amount, memory_order_relaxed);
}

/* An idle match has one local endpoint. */
static struct apus_ctl_endpoint *local_end(const struct apus_participant *p,
					   const struct apus_ctl_match *match)
{
	struct apus_ctl_endpoint *writer = apus_ctl_graph_endpoint_at(p->graph, match->writer);

	return writer->is_local ? writer : apus_ctl_graph_endpoint_at(p->graph, match->reader);
}

static bool may_idle(const struct apus_ctl_endpoint *local, const struct apus_ctl_endpoint *remote,
		     const struct apus_ctl_shm_peer *peer)
{
	/* An ordered subscriber must know of a writer before that writer has samples. */
	if (!idle_of(local)->is_allowed ||
	    apus_ctl_endpoint_is_ordered(local->is_writer ? remote : local))
		return false;
	if (local->is_writer)
		return true;
	return !peer->is_eager && remote->record->qos.lease_ns == APUS_INFINITE_NS &&
	       apus_dp_reader_is_unused(local->own->local.owner);
}

bool apus_ctl_shm_stays_idle(struct apus_participant *p, const struct apus_ctl_match *match,
			     const struct apus_ctl_endpoint *local,
			     const struct apus_ctl_endpoint *remote,
			     const struct apus_ctl_shm_peer *peer)
{
	struct apus_ctl_shm_match *m = &p->shm->matches[match->idx];

	if (!may_idle(local, remote, peer))
		return false;
	if (m->promised_id != match->id) {
		m->promised_id = m->counted_id = match->id;
		m->is_idle = true;
		m->idle_since = apus_mono_now();
		add(&idle_of(local)->promised, 1);
		add(&idle_of(local)->count, 1);
	}
	return true;
}

void apus_ctl_shm_end_idle(struct apus_participant *p, const struct apus_ctl_match *match)
{
	struct apus_ctl_shm_match *m = &p->shm->matches[match->idx];

	if (m->is_idle)
		add(&idle_of(local_end(p, match))->count, -1);
	m->is_idle = false;
}

void apus_ctl_shm_end_promise(struct apus_participant *p, const struct apus_ctl_match *match)
{
	apus_ctl_shm_end_idle(p, match);
	if (p->shm->matches[match->idx].promised_id == match->id)
		add(&idle_of(local_end(p, match))->promised, -1);
	p->shm->matches[match->idx].promised_id = 0;
}

void apus_ctl_shm_start_endpoint(struct apus_participant *p, struct apus_ctl_endpoint *e)
{
	if (!e || !e->is_local || e->is_builtin || !idle_of(e)->is_allowed)
		return;
	idle_of(e)->is_allowed = false;
	if (idle_count(e) > 0)
		apus_ctl_graph_mark_dirty(p->graph, e, APUS_CTL_DIRTY_MATCHES);
}

void apus_ctl_shm_start_peer(struct apus_participant *p, struct apus_ctl_shm_peer *peer)
{
	if (peer->is_eager)
		return;
	peer->is_eager = true;
	for (struct apus_reader *r = p->readers; r; r = r->next)
		if (idle_count(r->endpoint) > 0)
			apus_ctl_graph_mark_dirty(p->graph, r->endpoint, APUS_CTL_DIRTY_MATCHES);
}

void apus_ctl_domain_shm_reader_used(void *user)
{
	struct apus_participant *p = user;

	apus_dp_worker_wake(p->control);
}

void apus_ctl_shm_start_used_readers(struct apus_participant *p)
{
	const struct apus_dp_watch *watch;

	apus_dp_target_collect(&p->shm->used_readers);
	while ((watch = apus_dp_target_next(&p->shm->used_readers)))
		apus_ctl_shm_start_endpoint(p, ((struct apus_reader *)watch->owner)->endpoint);
}

static void before_first_write(struct apus_writer *w)
{
	APUS_DEFER_CANCEL;
	struct apus_participant *p = w->participant;
	const struct apus_mono deadline = apus_mono_add(apus_mono_now(), PATIENCE_NS);
	struct apus_dp_wait wait = {.worker = w->worker};

	pthread_mutex_lock(&p->lock);
	apus_ctl_shm_start_endpoint(p, w->endpoint);
	/* A match that control has not published yet must not miss this write either. */
	apus_ctl_domain_changed(p);
	/* Only a worker of this participant that still uses old snapshots can cause this wait. */
	while (idle_count(w->endpoint) > 0 && apus_mono_before(apus_mono_now(), deadline)) {
		pthread_mutex_unlock(&p->lock);
		apus_dp_wait(&wait, deadline);
		pthread_mutex_lock(&p->lock);
	}
	/* Release: pairs with the acquire in apus_dp_before_write(); the snapshot is published. */
	atomic_store_explicit(&w->before_write, NULL, memory_order_release);
	pthread_mutex_unlock(&p->lock);
}

/* True if the match of a local writer has begun idle, and its samples would still end with this process. */
static bool is_unmapped(const struct apus_participant *p, const struct apus_ctl_match *match)
{
	const struct apus_ctl_shm_match *m = &p->shm->matches[match->idx];

	if (m->promised_id != match->id || m->network_id == match->id ||
	    !local_end(p, match)->is_writer)
		return false;
	return m->is_idle || !m->route || m->route->state != APUS_CTL_SHM_READY;
}

void apus_ctl_domain_shm_show(struct apus_participant *p, struct apus_writer *w)
{
	if (apus_ctl_shm_is_shown(w))
		return;
	apus_ctl_shm_start_endpoint(p, w->endpoint);
	/* Readers may have accepted without a publication; see connect_signals(). */
	if (w->endpoint->own->unrouted_count > 0) {
		apus_ctl_graph_mark_dirty(p->graph, w->endpoint, APUS_CTL_DIRTY_MATCHES);
		apus_ctl_domain_changed(p);
	}
	/* Release: pairs with the acquire in apus_dp_writer_show(). */
	atomic_store_explicit(&w->before_show, NULL, memory_order_release);
}

/* True if a match of at least that age will soon count. */
static bool awaits_mapping(const struct apus_participant *p, const struct apus_writer *w,
			   struct apus_mono began, int64_t age_ns)
{
	const int64_t silent_ns = apus_mono_now().ns - SHOW_NS;
	const struct apus_ctl_match *match = NULL;

	while ((match = apus_ctl_graph_next_match(p->graph, w->endpoint, match))) {
		const struct apus_ctl_shm_match *m = &p->shm->matches[match->idx];

		if (!is_unmapped(p, match) || began.ns - m->idle_since.ns < age_ns)
			continue;
		/* A publication may be put off; see before_first_write(). */
		if (m->is_idle || !m->route ? began.ns > silent_ns
					    : apus_dp_answered_ns(&m->route->out) > silent_ns &&
						      !apus_shm_is_stopped(m->route->peer->out))
			return true;
	}
	return false;
}

/* The count is safe without this wait, which serves a program that looks only once. The caller may be
 * a callback that holds a lock, because later calls take none. */
static void before_first_show(struct apus_writer *w)
{
	APUS_DEFER_CANCEL;
	struct apus_participant *p = w->participant;
	const struct apus_mono began = apus_mono_now();
	int64_t age_ns;

	if (apus_biased_lock_is_held(&w->worker->turn.lock) ||
	    !apus_ctl_domain_lock_within(p, SHOW_NS))
		return;
	age_ns = w->idle.is_allowed ? YOUNG_NS : 0;
	apus_ctl_domain_shm_show(p, w);
	while (awaits_mapping(p, w, began, age_ns)) {
		pthread_mutex_unlock(&p->lock);
		usleep(100);
		pthread_mutex_lock(&p->lock);
		apus_ctl_domain_changed(p);
	}
	pthread_mutex_unlock(&p->lock);
	apus_dp_writer_turn(w); /* applies the snapshot */
	apus_dp_worker_end_turn(w->worker);
}

void apus_ctl_domain_shm_allow_idle(const struct apus_participant *p, struct apus_writer *writer,
				    struct apus_reader *reader)
{
	if (!p->shm)
		return;
	if (reader) {
		reader->idle.is_allowed = true;
		reader->first_use.target = &p->shm->used_readers;
		reader->first_use.owner = reader;
		/* Relaxed: no other thread knows the reader yet. */
		atomic_store_explicit(&reader->is_unused, true, memory_order_relaxed);
		return;
	}
	writer->idle.is_allowed = true;
	/* Relaxed, both: no other thread knows the writer yet. */
	atomic_store_explicit(&writer->before_show, before_first_show, memory_order_relaxed);
	atomic_store_explicit(&writer->before_write, before_first_write, memory_order_relaxed);
}

bool apus_ctl_domain_shm_is_pending(const struct apus_participant *p,
				    const struct apus_ctl_match *match)
{
	return p->shm && p->shm->matches[match->idx].pending_id == match->id &&
	       p->shm->matches[match->idx].counted_id != match->id;
}

void apus_ctl_shm_recount(struct apus_participant *p, const struct apus_ctl_match *match)
{
	struct apus_ctl_shm_match *m = &p->shm->matches[match->idx];
	const uint32_t ends[] = {match->writer, match->reader};

	if (m->is_unrouted == (apus_ctl_domain_shm_is_pending(p, match) || is_unmapped(p, match)))
		return;
	m->is_unrouted = !m->is_unrouted;
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(ends); i++) {
		struct apus_ctl_own *own = apus_ctl_graph_endpoint_at(p->graph, ends[i])->own;

		if (own)
			own->unrouted_count += m->is_unrouted ? 1 : UINT32_MAX;
	}
}
