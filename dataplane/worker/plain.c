/* SPDX-License-Identifier: Apache-2.0 */
/* The plain UDP ports of a worker; see plain.h. */
#include "dataplane/worker/plain.h"

#include "base/log.h"
#include "base/shared/refusal.h"

#include <apus/status.h>
#include <sys/epoll.h>

static_assert(APUS_UDP_BURST_MAX == APUS_DP_PLAIN_BURST);

/* ---- sleeping -------------------------------------------------------------------------------- */

/* The sockets' queue takes the data of an event for the index of a socket, and 0 is always one. */
static bool change_set(struct apus_dp_worker *w, struct apus_dp_plain_net *net, int operation)
{
	return epoll_ctl(apus_dp_queue_fd(w->config.queue), operation, net->ops->fd(net),
			 &(struct epoll_event){.events = EPOLLIN}) == 0;
}

/* A wait on a driven worker with a DPDK port uses no descriptor; see sleeper.c. */
static bool needs_descriptor(const struct apus_dp_worker *w, bool is_awaited)
{
	if (!is_awaited)
		return w->event_fd >= 0;
	return w->spawned ? w->idle == APUS_DP_IDLE_BLOCK
			  : w->event_fd >= 0 || w->config.queue->ops->end_fd;
}

static APUS_COLD bool enter_set(struct apus_dp_worker *w, struct apus_dp_plain_net *net)
{
	if (change_set(w, net, EPOLL_CTL_ADD))
		return true;
	apus_warn("plain UDP: datagrams wake no thread: %s", apus_refusal(errno));
	return false;
}

void apus_dp_plain_watch(struct apus_udp *udp, struct apus_dp_watch *watch, uint32_t mask)
{
	udp->shared->watched_count -= udp->watched.mask != 0;
	apus_dp_watched_set(&udp->watched, watch, mask);
	udp->shared->watched_count += udp->watched.mask != 0;
}

/* ---- polling --------------------------------------------------------------------------------- */

static void on_arrival(struct apus_dp_plain_queue *queue)
{
	struct apus_udp *udp = queue->owner;
	struct apus_dp_worker *w = udp->worker;

	apus_dp_watched_tell(&udp->watched, APUS_STATUS_DATA_AVAILABLE);
	if (udp->source.queue && udp->shared->receiver != udp)
		apus_dp_source_wake(&udp->source);
	/* The call on another port has taken this news from the descriptor that the application sleeps on. */
	if (APUS_UNLIKELY(w->event_fd >= 0) && udp->shared->receiver &&
	    udp->shared->receiver != udp && !w->has_untold_work) {
		w->has_untold_work = true;
		apus_dp_worker_wake(w);
	}
}

int apus_dp_plain_poll(struct apus_dp_worker *worker, struct apus_mono now)
{
	struct apus_dp_plain *p = worker->plain_ports->shared;
	/* A loop that receives by itself needs no second poll, and a worker's thread ignores the result. */
	const bool is_wanted = p->watched_count || !(p->was_polled || worker->spawned);
	int count = 0;

	p->was_polled = false;
	for (typeof(&p->nets[0]) n = p->nets; n < p->nets + p->net_count; n++) {
		const bool is_attended = n->is_alone && worker->spawned;

		if (!n->net)
			continue;
		if (APUS_UNLIKELY(!n->is_in_set &&
				  needs_descriptor(worker, p->watched_count || is_attended)))
			n->is_in_set = enter_set(worker, n->net);
		if (is_wanted || is_attended || n->is_in_set)
			count += n->net->ops->poll(n->net, now);
	}
	return count;
}

bool apus_dp_plain_has_datagram(struct apus_udp *udp)
{
	bool has = false;

	udp->shared->receiver = udp;
	for (uint32_t i = 0; i < udp->queue_count && !has; i++) {
		struct apus_dp_plain_queue *q = udp->queues[i];
		const struct apus_dp_plain_ops *ops = q->net->ops;

		has = ops->has_datagram(q);
		if (!has) {
			ops->poll(q->net, (struct apus_mono){});
			has = ops->has_datagram(q);
		}
	}
	udp->shared->receiver = nullptr;
	if (has && udp->source.queue)
		apus_dp_source_wake(&udp->source);
	return has;
}

static void describe(struct apus_udp *udp, uint32_t count)
{
	int64_t now_ns = 0;

	for (uint32_t i = 0; i < count; i++) {
		struct apus_dp_plain_rx *rx = &udp->lent[i];

		if (!rx->received_ns && !now_ns)
			now_ns = apus_quick_mono(&udp->worker->clock).ns;
		if (!rx->received_ns)
			rx->received_ns = now_ns;
		rx->group_idx = rx->stream->group_idx;
		apus_counter_add(&rx->stream->datagrams, 1);
		apus_counter_add(&udp->bytes, rx->length);
		apus_counter_set(&rx->stream->received_ns, (uint64_t)rx->received_ns);
		apus_counter_set(&udp->received_ns, (uint64_t)rx->received_ns);
	}
	apus_counter_add(&udp->datagrams, count);
}

/* The queues take turns at being first, so that a busy interface starves no other. */
uint32_t apus_dp_plain_lend(struct apus_udp *udp, bool polls, uint32_t max)
{
	uint32_t count = 0, idx = udp->first_queue;

	udp->shared->was_polled = true;
	udp->shared->receiver = udp;
	for (uint32_t i = 0; i < udp->queue_count; i++) {
		struct apus_dp_plain_queue *q = udp->queues[idx];

		count += q->net->ops->receive(q, polls && count < max, max - count,
					      udp->lent + count);
		idx = idx + 1 < udp->queue_count ? idx + 1 : 0;
	}
	udp->first_queue = idx + 1 < udp->queue_count ? idx + 1 : 0;
	udp->shared->receiver = nullptr;
	describe(udp, count);
	return count;
}

/* ---- queues ---------------------------------------------------------------------------------- */

void apus_dp_plain_add_queue(struct apus_udp *udp, struct apus_dp_plain_queue *queue)
{
	queue->on_arrival = on_arrival;
	queue->owner = udp;
	udp->queues[udp->queue_count++] = queue;
}

bool apus_dp_plain_remove(struct apus_udp *udp)
{
	struct apus_dp_worker *w = udp->worker;
	struct apus_udp **link = &w->plain_ports;

	while (*link != udp)
		link = &(*link)->next;
	*link = udp->next;
	if (udp->source.queue)
		apus_dp_plain_leave_events(udp);
	udp->shared->receiver = udp; /* a queue that closes may find the datagrams of others */
	while (udp->queue_count > 0) {
		struct apus_dp_plain_queue *q = udp->queues[--udp->queue_count];

		q->net->ops->close(q);
	}
	udp->shared->receiver = nullptr;
	/* A forked child may still hold the descriptor, which would then stay in the set. */
	for (uint32_t i = 0; !w->plain_ports && i < udp->shared->net_count; i++)
		if (udp->shared->nets[i].is_in_set)
			change_set(w, udp->shared->nets[i].net, EPOLL_CTL_DEL);
	return !w->plain_ports;
}

struct apus_dp_plain_losses apus_dp_plain_measure(struct apus_udp *udp)
{
	struct apus_dp_plain_losses losses = {apus_counter_get(&udp->left_dropped)};

	for (uint32_t i = 0; i < udp->queue_count; i++)
		udp->queues[i]->net->ops->measure(udp->queues[i], &losses.usage);
	for (const struct apus_udp_stream *s = &udp->unicast; s; s = s->next)
		/* Relaxed: see the member. */
		losses.dropped += atomic_load_explicit(&s->stream.dropped, memory_order_relaxed);
	return losses;
}
