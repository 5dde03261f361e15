/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Receiving with UDP_GRO: the kernel hands over a run of equal datagrams of one sender in one
 * buffer, as it was sent (UDP_SEGMENT) or as a card has merged it, and it is cut up here.
 *
 * All datagrams of a run have the token of its buffer, which is free when the last is released.
 * What the caller has no room for is delivered by its next calls. For the unicast socket only.
 */
#include "dataplane/io/udp/calls.h"
#include "dataplane/io/udp/udp.h"

#include <netinet/udp.h>
#include <stdlib.h>
#include <sys/epoll.h>

int apus_dp_udp_gro_init(struct apus_dp_udp *u)
{
	if (setsockopt(u->socket[0].fd, SOL_UDP, UDP_GRO, &(int){1}, sizeof(int)) != 0)
		return APUS_ENOTSUP;
	u->q.place_min_bytes = 0;
	u->pool.sharers = calloc(u->pool.count, sizeof(u->pool.sharers[0]));
	return u->pool.sharers ? 0 : APUS_ENOMEM;
}

/* The length of all datagrams of a run but the last; 0: it is a single one. */
static uint32_t piece_bytes(struct msghdr *message)
{
	int bytes = 0;

	for (struct cmsghdr *c = CMSG_FIRSTHDR(message); c; c = CMSG_NXTHDR(message, c))
		if (c->cmsg_level == SOL_UDP && c->cmsg_type == UDP_GRO)
			memcpy(&bytes, CMSG_DATA(c), sizeof(bytes));
	return (uint32_t)bytes;
}

/* Receives into the buffer on top of the stack. False: nothing came. */
static bool receive_run(struct apus_dp_udp *u)
{
	struct apus_dp_udp_run *run = &u->run;
	uint32_t idx = u->pool.free_idx[u->pool.free_count - 1];
	struct iovec iov = {u->pool.memory + idx * u->pool.stride_bytes, u->config.rx_buffer_bytes};
	_Alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof(int)) + APUS_DP_TIMESTAMP_BYTES];
	union apus_dp_sockaddr from;
	struct msghdr message = {.msg_name = &from,
				 .msg_namelen = sizeof(from),
				 .msg_iov = &iov,
				 .msg_iovlen = 1,
				 .msg_control = control,
				 .msg_controllen = sizeof(control)};
	ssize_t bytes = apus_dp_sys_recvmsg(u->socket[0].fd, &message, MSG_DONTWAIT);

	apus_counter_add(&u->q.counters.syscalls, 1);
	if (bytes < 0) {
		apus_counter_add(&u->q.counters.rx_errors, errno != EAGAIN && errno != EINTR);
		return false;
	}
	run->next = (struct apus_dp_rx){.bytes = iov.iov_base,
					.length = piece_bytes(&message),
					.received_ns = apus_dp_udp_timestamp(&message),
					.token = idx | APUS_DP_UDP_POOL_TOKEN,
					.truncated = (message.msg_flags & MSG_TRUNC) != 0};
	apus_dp_udp_addr_of(&from, &run->next.from);
	run->left_bytes = (uint32_t)bytes;
	run->left_count = 1;
	if (run->next.length && bytes > 0 && !run->next.truncated)
		run->left_count += (run->left_bytes - 1) / run->next.length;
	u->pool.sharers[idx] = run->left_count - 1;
	u->pool.free_count--;
	apus_counter_add(&u->q.counters.rx, run->left_count);
	apus_counter_add(&u->q.counters.rx_bytes, run->left_bytes);
	apus_counter_add(&u->q.counters.rx_truncated, run->next.truncated);
	return true;
}

/* The kernel knows nothing of the rest of a run. While there is one, sleepers are kept awake by
 * asking whether the socket can be written to. */
static void show_rest(struct apus_dp_udp *u)
{
	bool has_rest = u->run.left_count > 0;
	struct epoll_event event = {.events = has_rest ? EPOLLIN | EPOLLOUT : EPOLLIN};

	if (!u->epoll_live || u->run.is_shown == has_rest)
		return;
	u->run.is_shown = has_rest;
	(void)epoll_ctl(u->epoll_fd, EPOLL_CTL_MOD, u->socket[0].fd, &event);
	apus_counter_add(&u->q.counters.syscalls, 1);
}

int apus_dp_udp_gro_receive(struct apus_dp_udp *u, int max, struct apus_dp_rx *out)
{
	struct apus_dp_udp_run *run = &u->run;
	int n = 0;

	if (run->left_count == 0 && !receive_run(u))
		return 0;
	while (n < max && run->left_count > 0) {
		if (--run->left_count == 0)
			run->next.length = run->left_bytes;
		out[n++] = run->next;
		run->next.bytes += run->next.length;
		run->left_bytes -= run->next.length;
	}
	show_rest(u);
	return n;
}
