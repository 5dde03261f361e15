/* SPDX-License-Identifier: Apache-2.0 */
/* The last samples of a writer on the network; see departure.h. */
#include "control/participant/core/participant.h"

#include "base/fresh.h"
#include "dataplane/io/relay/relay.h"
#include "dataplane/reader/reader.h"

#include <unistd.h>

/* Enough for a full socket buffer. A queue that other writers keep filling is never empty. */
#define BURSTS_MAX 2048
/* The I/O daemon refills a ring that was full within a millisecond, unless it hangs or has no core. */
#define REFILL_US   1000
#define REFILLS_MAX 200
#define GOODBYE_NS  (20 * APUS_NS_PER_MS)
/* Bounds the memory that a flood of tallies takes until the next publication. */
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

void apus_ctl_departure_note_match(struct apus_participant *p, const struct apus_ctl_match *match)
{
	const struct apus_ctl_endpoint *writer =
		apus_ctl_graph_endpoint_at(p->graph, match->writer);
	const struct apus_ctl_endpoint *reader =
		apus_ctl_graph_endpoint_at(p->graph, match->reader);

	p->departures.is_due |= reader->is_local && !reader->is_builtin &&
				(!writer->is_local || p->worker_count > 1);
}

void apus_ctl_departure_note_last(void *participant, const struct apus_guid *writer,
				  const struct apus_wire_tally *last)
{
	struct apus_participant *p = participant;
	struct apus_ctl_departures *d = &p->departures;
	const struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint(p->graph, writer);

	if (!e || !e->match_count || d->count == WORDS_MAX ||
	    !APUS_FRESH_RESERVE(d->words, d->capacity, d->count + 1))
		return;
	d->words[d->count++] = (struct apus_ctl_last_word){*writer, *last};
	d->is_due |= last->reader.value != 0; /* the disposal may come after the next publication */
}

/* Returns true if something has come. The worker's own thread may run between two bursts.
 * *is_behind_out: datagrams waited in the I/O daemon before the burst. */
static bool receive_burst(struct apus_dp_worker *w, bool *is_behind_out)
{
	struct apus_dp_queue *q = w->config.queue;
	uint64_t count;

	apus_dp_worker_take_turn(w);
	*is_behind_out = q->kind == APUS_DP_QUEUE_WORKER && apus_dp_relay_queue_is_behind(q);
	count = apus_counter_get(&w->counters.rx_submessages);
	w->net_looked.ns = 0;
	(void)apus_dp_worker_poll(w, apus_mono_now());
	count = apus_counter_get(&w->counters.rx_submessages) - count;
	apus_dp_worker_end_turn(w);
	return count > 0;
}

static void settle_worker(const struct apus_ctl_departures *d, struct apus_dp_worker *w)
{
	bool is_behind;

	for (int bursts = 0, refills = 0; bursts < BURSTS_MAX; bursts++) {
		if (receive_burst(w, &is_behind))
			continue;
		if (!is_behind || refills++ == REFILLS_MAX)
			break;
		usleep(REFILL_US);
	}
	apus_dp_worker_take_turn(w);
	for (uint32_t i = 0; i < d->count; i++)
		apus_dp_worker_note_last(w, &d->words[i].writer, &d->words[i].last,
					 apus_mono_now());
	apus_dp_worker_end_turn(w);
	apus_dp_worker_wake(w); /* a poll disarms the doorbells that its thread sleeps on */
}

void apus_ctl_departure_settle(struct apus_participant *p)
{
	struct apus_ctl_departures *d = &p->departures;

	for (uint32_t i = 0; d->is_due && i < p->worker_count; i++)
		settle_worker(d, p->workers[i]);
	apus_ctl_departure_clear(d);
}

void apus_ctl_departure_clear(struct apus_ctl_departures *d)
{
	apus_fresh_free(d->words, d->capacity, sizeof(*d->words));
	*d = (struct apus_ctl_departures){0};
}
