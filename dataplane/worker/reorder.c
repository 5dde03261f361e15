/* SPDX-License-Identifier: Apache-2.0 */
/* Interprets spooled datagrams in the order of their samples; see reorder.h. */
#include "dataplane/worker/reorder.h"

#include "dataplane/core/slice.h"
#include "dataplane/reader/internal.h"
#include "dataplane/worker/worker.h"

#include <sys/param.h>

/* A route that brings more than its sockets can hold is overloaded, and loses samples anyway. The
 * worker then stops waiting for a while, so that this route does not starve the other. */
#define QUEUE_BUFFERS   4
#define QUEUE_MIN_BYTES ((size_t)16 << 20)
#define PAUSE_NS        APUS_NS_PER_SEC
/* What the kernel charges a socket for the smallest datagram. */
#define OVERHEAD_BYTES 512
/* No descriptor shows a spooled datagram, so a timer keeps the worker from sleeping for longer. */
#define POLL_NS (20 * APUS_NS_PER_US)

#define NO_LIST (-1)

/* More than the worker's queue can hold. */
static size_t queue_bytes(const struct apus_dp_worker *w)
{
	return MAX(QUEUE_BUFFERS * (size_t)w->config.queue->rcvbuf_bytes, QUEUE_MIN_BYTES);
}

static void keep_awake(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_worker *w = APUS_CONTAINER_OF(timer, struct apus_dp_worker, spool.timer);

	timer->fn = keep_awake;
	if (w->spool.count)
		apus_dp_wheel_arm(&w->wheel, timer, apus_mono_add(now, POLL_NS));
	else
		apus_dp_wheel_cancel(&w->wheel, timer);
}

/* ---- merging the two lists ------------------------------------------------------------------ */

/* Returns false if a submessage has to wait. */
static bool attempt(struct apus_dp_worker *w, struct apus_dp_spooled *d, bool is_sift,
		    bool may_wait, struct apus_dp_pass *pass, struct apus_mono now)
{
	*pass = (struct apus_dp_pass){
		.offset = MAX(d->offset, d->sift_offset),
		.serial = d->serial,
		.is_sift = is_sift,
		.may_wait = may_wait && apus_dp_reorder_may_wait(&w->spool, now) &&
			    d->serial >= w->spool.lists[d->rx.socket_idx != 0].in_order_end};
	apus_dp_worker_interpret(w, &d->rx, pass, now);
	*(is_sift ? &d->sift_offset : &d->offset) = pass->waits_for ? pass->offset : 0;
	return !pass->waits_for;
}

/* Interprets one of two datagrams to its end, and returns its list. Either may be NULL. Returns NO_LIST
 * if `may_read` and the only datagram has to wait for the queue. */
static int interpret_next(struct apus_dp_worker *w, struct apus_dp_spooled *const next[2],
			  bool is_sift, bool may_read, struct apus_mono now)
{
	const int older = !next[0] || (next[1] && next[1]->serial < next[0]->serial);
	struct apus_dp_pass first, second;
	int chosen;

	if (attempt(w, next[older], is_sift, may_read || next[!older], &first, now))
		return older;
	if (!next[!older])
		return NO_LIST;
	if (attempt(w, next[!older], is_sift, true, &second, now))
		return !older;
	/* Both skip samples, so the network has lost some, or the match has yet to start. */
	chosen = first.waits_for == second.waits_for && second.seq < first.seq ? !older : older;
	(void)attempt(w, next[chosen], is_sift, false, &first, now);
	return chosen;
}

/* Interprets and removes one datagram. Returns false if it has to wait for the queue. */
static bool pop_next(struct apus_dp_worker *w, bool may_read, struct apus_mono now)
{
	struct apus_dp_spool_list *lists = w->spool.lists;
	struct apus_dp_spooled *const next[2] = {lists[0].first, lists[1].first};
	const int done = interpret_next(w, next, false, may_read, now);

	if (done != NO_LIST)
		apus_dp_spool_pop(&w->spool, &lists[done]);
	return done != NO_LIST;
}

/* ---- filling the spool ---------------------------------------------------------------------- */

static void put_aside(struct apus_dp_worker *w, const struct apus_dp_rx *rx, uint32_t offset,
		      size_t max_bytes, struct apus_mono now)
{
	struct apus_dp_spooled *d;

	while (!(d = apus_dp_spool_append(&w->spool, rx))) {
		if (apus_dp_spool_grow(&w->spool, max_bytes))
			continue;
		if (!w->spool.count) {
			apus_dp_worker_interpret(
				w, rx, &(struct apus_dp_pass){offset, w->spool.next_serial}, now);
			return;
		}
		(void)pop_next(w, false, now);
	}
	d->offset = offset;
}

void apus_dp_reorder_put_aside(struct apus_dp_worker *worker, const struct apus_dp_rx *rx,
			       uint32_t offset, struct apus_mono now)
{
	put_aside(worker, rx, offset, 0, now);
}

/* Spools a burst, and lets the spool grow to max_bytes. Returns the burst's room in a socket. */
static size_t fetch(struct apus_dp_worker *w, enum apus_dp_route route, size_t max_bytes,
		    struct apus_mono now)
{
	struct apus_dp_queue *q = w->config.queue;
	struct apus_dp_rx rx[APUS_DP_RX_BURST];
	size_t bytes = 0;
	int n;

	q->now = now;
	q->wanted_route = route;
	q->is_fetching = false;
	n = apus_dp_queue_rx(q, w->rx_burst, rx);
	q->wanted_route = APUS_DP_ANY_ROUTE;
	if (n > 0)
		now = apus_dp_found_at(w, now);
	for (int i = 0; i < n; i++) {
		const struct apus_dp_rx *one = apus_dp_worker_unseal(w, &rx[i]);

		bytes += rx[i].length + OVERHEAD_BYTES;
		if (one)
			put_aside(w, one, 0, max_bytes, now);
	}
	if (n > 0)
		apus_dp_queue_release(q, rx, n);
	return bytes;
}

/* The first datagram of the only list waits. Returns false if the queue needs time to answer. */
static bool read_other_route(struct apus_dp_worker *w, struct apus_mono now)
{
	struct apus_dp_spool *spool = &w->spool;
	const int waiting = !spool->lists[0].first;
	const size_t bytes = fetch(w, waiting ? APUS_DP_UNICAST : APUS_DP_MULTICAST, 0, now);

	if (bytes == 0 && !w->config.queue->is_fetching) {
		spool->lists[waiting].in_order_end = spool->next_serial;
		spool->overtaken_bytes = 0;
		return true;
	}
	spool->overtaken_bytes += bytes ? bytes : OVERHEAD_BYTES;
	if (spool->overtaken_bytes > queue_bytes(w))
		spool->paused_until = apus_mono_add(now, PAUSE_NS);
	return bytes > 0;
}

int apus_dp_reorder(struct apus_dp_worker *worker, int most, struct apus_mono now)
{
	const struct apus_counter *submessages = &worker->counters.rx_submessages;
	const uint64_t end = apus_counter_get(submessages) + APUS_DP_SLICE;
	int count = 0;

	for (int reads = 0; worker->spool.count && count < most && reads < most &&
			    apus_counter_get(submessages) < end;)
		if (pop_next(worker, true, now)) {
			count++;
		} else {
			reads += read_other_route(worker, now) ? 1 : most;
			now = apus_dp_found_at(worker, now);
		}
	if (!worker->spool.count)
		worker->spool.overtaken_bytes = 0;
	keep_awake(&worker->spool.timer, now);
	return count;
}

/* ---- for the control thread ----------------------------------------------------------------- */

/* A port keeps all datagrams of a queue in one ring, and so in their order. */
int apus_dp_reorder_expect_groups(struct apus_dp_worker *worker)
{
	if (worker->config.queue->kind == APUS_DP_QUEUE_DPDK)
		return 0;
	worker->spool.has_groups =
		apus_dp_spool_reserve(&worker->spool, worker->config.lazy_memory);
	return worker->spool.has_groups ? 0 : APUS_ENOMEM;
}

bool apus_dp_reorder_mark(struct apus_dp_worker *worker, const struct apus_guid *writer,
			  struct apus_eid reader)
{
	const struct apus_dp_reader *r = apus_dp_worker_reader(worker, reader);
	uint32_t idx;
	struct apus_dp_reader_state *s = r ? apus_dp_reader_search(r, writer, &idx) : NULL;

	if (!s || s->local || s->shm)
		return false;
	s->net.is_sifted = true;
	return true;
}

bool apus_dp_reorder_collect(struct apus_dp_worker *worker, struct apus_mono now)
{
	size_t bytes = fetch(worker, APUS_DP_UNICAST, queue_bytes(worker), now);

	bytes += fetch(worker, APUS_DP_MULTICAST, queue_bytes(worker), now);
	keep_awake(&worker->spool.timer, now);
	return bytes > 0;
}

void apus_dp_reorder_sift(struct apus_dp_worker *worker, struct apus_mono now)
{
	struct apus_dp_spool *spool = &worker->spool;
	struct apus_dp_spooled *next[2] = {spool->lists[0].first, spool->lists[1].first};

	while (next[0] || next[1]) {
		const int done = interpret_next(worker, next, true, false, now);

		next[done] = next[done]->next;
	}
	for (uint32_t i = 0; spool->count && i < worker->readers.count; i++) {
		const struct apus_dp_reader *r = worker->readers.at[i].endpoint;

		APUS_DP_EACH_WRITER (s, r)
			if (s->net.is_sifted)
				s->net.spooled_from = spool->next_serial;
	}
}
