/* SPDX-License-Identifier: Apache-2.0 */
/* The plain UDP ports of a worker; see plain.h. */
#include "dataplane/worker/plain.h"

#include "base/log.h"
#include "dataplane/core/slice.h"

#include <apus/status.h>
#include <errno.h>
#include <sys/epoll.h>

/* Each socket costs a system call, so a polled group reads its unicast socket only at one in so many fetches. */
#define FETCHES_PER_UNICAST 8

static bool has_staged(const struct apus_udp *udp)
{
	return udp->staged_next < udp->staged_end;
}

/* The kernel filters a group by source, but a DPDK port and older IGMP versions do not. */
static bool is_wanted(const struct apus_udp *udp, const struct apus_dp_rx *rx)
{
	return !rx->truncated && (!udp->source.family || rx->socket_idx == 0 ||
				  apus_dp_addr_same_host(&rx->from, &udp->source));
}

/* Gives the datagrams their times, and releases those that are not wanted. Returns how many are left. */
static uint32_t sift(struct apus_udp *udp, struct apus_dp_rx *rx, int count)
{
	const struct apus_mono now = apus_quick_mono(&udp->worker->clock);
	uint32_t kept = 0;

	for (int i = 0; i < count; i++) {
		if (!udp->queue->has_timestamps || !rx[i].received_ns)
			rx[i].received_ns = now.ns;
		if (!is_wanted(udp, &rx[i]))
			apus_dp_queue_release(udp->queue, &rx[i], 1);
		else if (kept++ != (uint32_t)i)
			rx[kept - 1] = rx[i];
	}
	return kept;
}

/* Returns 0 only if the queue is empty, or has given nothing but unwanted datagrams for several bursts. */
static uint32_t fetch(struct apus_udp *udp, uint32_t max, struct apus_dp_rx *out)
{
	struct apus_dp_queue *q = udp->queue;
	const bool skips_unicast = q->kind == APUS_DP_QUEUE_SOCKET && udp->has_group &&
				   !udp->is_in_set && ++udp->fetches % FETCHES_PER_UNICAST != 0;
	uint32_t kept = 0;
	int count;

	q->wanted_route = skips_unicast ? APUS_DP_MULTICAST : APUS_DP_ANY_ROUTE;
	for (int seen = 0; kept == 0 && seen < APUS_DP_SLICE; seen += count) {
		count = apus_dp_queue_rx(q, (int)max, out);
		if (count == 0)
			break;
		kept = sift(udp, out, count);
	}
	return kept;
}

static uint32_t stage(struct apus_udp *udp)
{
	udp->staged_next = 0;
	udp->staged_end = fetch(udp, APUS_UDP_BURST_MAX, udp->staged);
	if (udp->staged_end)
		apus_dp_watched_tell(&udp->watched, APUS_STATUS_DATA_AVAILABLE);
	return udp->staged_end;
}

/* ---- sleeping -------------------------------------------------------------------------------- */

/* The sockets' queue takes the data of an event for the index of a socket, and 0 is always one. */
static bool change_set(struct apus_udp *udp, int operation, bool is_muted)
{
	struct epoll_event event = {.events = is_muted ? 0 : EPOLLIN};

	udp->is_muted = is_muted;
	return epoll_ctl(apus_dp_queue_fd(udp->worker->config.queue), operation,
			 apus_dp_queue_fd(udp->queue), &event) == 0;
}

/* A wait on a driven worker with a DPDK port uses no descriptor; see sleeper.c. */
static bool needs_descriptor(const struct apus_udp *udp)
{
	const struct apus_dp_worker *w = udp->worker;

	if (!udp->watched.mask)
		return w->event_fd >= 0;
	return w->spawned ? w->idle == APUS_DP_IDLE_BLOCK
			  : w->event_fd >= 0 || w->config.queue->ops->end_fd;
}

static APUS_COLD void enter_set(struct apus_udp *udp)
{
	udp->is_in_set = change_set(udp, EPOLL_CTL_ADD, false);
	if (!udp->is_in_set)
		apus_warn("UDP port %u: its datagrams wake no thread (%s); see ulimit -n",
			  udp->queue->unicast_port, strerror(errno));
}

/* ---- polling --------------------------------------------------------------------------------- */

static uint32_t poll_port(struct apus_udp *udp, struct apus_mono now)
{
	const bool was_polled = udp->was_polled;

	udp->was_polled = false;
	if (APUS_UNLIKELY(!udp->is_in_set && needs_descriptor(udp)))
		enter_set(udp);
	if (has_staged(udp)) {
		if (udp->is_in_set && !udp->is_muted)
			change_set(udp, EPOLL_CTL_MOD, true);
		return 0;
	}
	/* A loop that receives by itself needs no second poll, and nobody reads the result of a worker's thread. */
	if (!udp->is_in_set && !udp->watched.mask && (was_polled || udp->worker->spawned))
		return 0;
	udp->queue->now = now;
	return stage(udp);
}

int apus_dp_plain_poll(struct apus_dp_worker *worker, struct apus_mono now)
{
	uint32_t count = 0;

	for (struct apus_udp *udp = worker->plain_ports; udp; udp = udp->next)
		count += poll_port(udp, now);
	return (int)count;
}

bool apus_dp_plain_has_datagram(struct apus_udp *udp)
{
	return has_staged(udp) || stage(udp);
}

void apus_dp_plain_lend(struct apus_udp *udp, uint32_t max)
{
	if (udp->lent_count)
		apus_dp_queue_release(udp->queue, udp->lent, (int)udp->lent_count);
	udp->lent_count = 0;
	udp->was_polled = true;
	if (!has_staged(udp)) {
		udp->lent_count = fetch(udp, max, udp->lent);
		return;
	}
	while (udp->lent_count < max && has_staged(udp))
		udp->lent[udp->lent_count++] = udp->staged[udp->staged_next++];
	if (udp->is_muted && !has_staged(udp))
		change_set(udp, EPOLL_CTL_MOD, false);
}

void apus_dp_plain_remove(struct apus_udp *udp)
{
	struct apus_udp **link = &udp->worker->plain_ports;

	while (*link != udp)
		link = &(*link)->next;
	*link = udp->next;
	/* A forked child may still hold the descriptor, which would then stay in the set. */
	if (udp->is_in_set)
		change_set(udp, EPOLL_CTL_DEL, false);
}
