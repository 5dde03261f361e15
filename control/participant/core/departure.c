/* SPDX-License-Identifier: Apache-2.0 */
/* The last samples of a match; see departure.h. */
#include "control/participant/core/participant.h"

#include "base/fresh.h"
#include "dataplane/io/relay/relay.h"
#include "dataplane/reader/reader.h"
#include "dataplane/worker/reorder.h"

#include <unistd.h>

/* Enough for a full socket buffer. A queue that other writers keep filling is never empty. */
#define BURSTS_MAX 2048
/* The I/O daemon or the SQPOLL thread refills a ring within a millisecond, unless it hangs or has no core. */
#define REFILL_US   1000
#define REFILLS_MAX 200
#define GOODBYE_NS  (20 * APUS_NS_PER_MS)
/* Bounds the memory that a flood of tallies takes until the next publication. The graph bounds the matches. */
#define WORDS_MAX 65536

bool apus_ctl_departure_put_off(struct apus_participant *p, const struct apus_prefix *prefix,
				struct apus_mono now)
{
	struct apus_ctl_goodbyes *g = &p->goodbyes;

	for (uint32_t i = 0; i < g->count; i++)
		if (apus_prefix_equal(&g->from[i], prefix))
			return true;
	if (g->count == APUS_CTL_GOODBYES_MAX || !apus_ctl_graph_is_apus(p->graph, prefix))
		return false;
	if (g->count == 0)
		g->due = apus_mono_add(now, GOODBYE_NS);
	g->from[g->count++] = *prefix;
	return true;
}

void apus_ctl_departure_obey(struct apus_participant *p, bool is_queue_empty, struct apus_mono now)
{
	struct apus_ctl_goodbyes *g = &p->goodbyes;

	if (!is_queue_empty && apus_mono_before(now, g->due))
		return;
	for (uint32_t i = 0; i < g->count; i++) {
		const struct apus_guid gone =
			apus_guid_make(&g->from[i], (struct apus_eid){APUS_CTL_EID_PARTICIPANT});

		apus_ctl_discovery_on_participant_gone(p->discovery, &gone, &g->from[i], now);
	}
	g->count = 0;
}

static void note(struct apus_ctl_departures *d, const struct apus_ctl_last_word *word)
{
	if ((d->count < WORDS_MAX || !word->is_deleted) &&
	    APUS_FRESH_RESERVE(d->words, d->capacity, d->count + 1))
		d->words[d->count++] = *word;
}

void apus_ctl_departure_note_match(struct apus_participant *p, const struct apus_ctl_match *match)
{
	const struct apus_ctl_endpoint *writer =
		apus_ctl_graph_endpoint_at(p->graph, match->writer);
	const struct apus_ctl_endpoint *reader =
		apus_ctl_graph_endpoint_at(p->graph, match->reader);

	if (!reader->is_local || reader->is_builtin || (writer->is_local && p->worker_count == 1))
		return;
	note(&p->departures,
	     &(struct apus_ctl_last_word){writer->guid, {.reader = apus_guid_eid(&reader->guid)}});
	p->departures.is_due = true;
}

void apus_ctl_departure_note_last(void *participant, const struct apus_guid *writer,
				  const struct apus_wire_tally *last)
{
	struct apus_participant *p = participant;
	const struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint(p->graph, writer);

	if (!e || !e->match_count)
		return;
	note(&p->departures, &(struct apus_ctl_last_word){*writer, *last, true});
	/* The disposal may come after the next publication. */
	p->departures.is_due |= last->reader.value != 0;
}

/* Moves what waits in a worker's queue to its spool. Needs the worker lock, and yields it between bursts. */
static void collect(struct apus_dp_worker *w)
{
	struct apus_dp_queue *q = w->config.queue;

	for (int bursts = 0, refills = 0; bursts < BURSTS_MAX; bursts++) {
		const bool is_behind =
			q->kind == APUS_DP_QUEUE_WORKER && apus_dp_relay_queue_is_behind(q);
		const bool is_empty = !apus_dp_reorder_collect(w, apus_mono_now());

		if (is_empty && (!(is_behind || q->is_fetching) || refills++ == REFILLS_MAX))
			return;
		apus_dp_worker_end_turn(w);
		if (is_empty)
			usleep(REFILL_US);
		apus_dp_worker_take_turn(w);
	}
}

/* Taking the lock makes the worker apply the last snapshot that has the matches. */
static void settle_worker(struct apus_ctl_departures *d, struct apus_dp_worker *w)
{
	bool uses_network = false;

	apus_dp_worker_take_turn(w);
	for (uint32_t i = 0; i < d->count; i++)
		uses_network |=
			apus_dp_reorder_mark(w, &d->words[i].writer, d->words[i].last.reader);
	if (uses_network) {
		collect(w);
		apus_dp_reorder_sift(w, apus_mono_now());
		d->has_spools |= apus_dp_spool_trim(&w->spool);
	}
	for (uint32_t i = 0; i < d->count; i++)
		if (d->words[i].is_deleted)
			apus_dp_worker_note_last(w, &d->words[i].writer, &d->words[i].last,
						 apus_mono_now());
	apus_dp_worker_end_turn(w);
	if (uses_network)
		apus_dp_worker_wake(w); /* a receive disarms the doorbell of the I/O daemon */
}

/* Frees the memory of spooled datagrams. Returns true if a worker still needs some, or is busy. */
static bool trim_spools(struct apus_participant *p)
{
	bool is_left = false;

	for (uint32_t i = 0; i < p->worker_count; i++) {
		struct apus_dp_worker *w = p->workers[i];

		if (!apus_dp_worker_try_turn(w))
			return true;
		is_left |= apus_dp_spool_trim(&w->spool);
		apus_dp_worker_end_turn(w);
	}
	return is_left;
}

void apus_ctl_departure_settle(struct apus_participant *p)
{
	struct apus_ctl_departures *d = &p->departures;

	d->has_spools = d->has_spools && trim_spools(p);
	for (uint32_t i = 0; d->is_due && i < p->worker_count; i++)
		settle_worker(d, p->workers[i]);
	apus_ctl_departure_clear(d);
}

void apus_ctl_departure_note_arrival(struct apus_participant *p)
{
	p->departures.has_arrival = true;
	p->settle_due.ns = 0;
}

bool apus_ctl_departure_hurry(struct apus_participant *p, bool is_deferred)
{
	const bool must_hurry = is_deferred && p->departures.has_arrival;

	p->departures.has_arrival = false;
	for (uint32_t i = 0; must_hurry && i < p->worker_count; i++) {
		apus_dp_worker_take_turn(p->workers[i]);
		apus_dp_worker_end_turn(p->workers[i]);
	}
	return must_hurry;
}

void apus_ctl_departure_clear(struct apus_ctl_departures *d)
{
	apus_fresh_free(d->words, d->capacity, sizeof(*d->words));
	*d = (struct apus_ctl_departures){.has_arrival = d->has_arrival,
					  .has_spools = d->has_spools};
}
