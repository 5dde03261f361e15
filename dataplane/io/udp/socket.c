/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sockets kind of queue: recvmmsg, or recvfrom for one datagram, into a pool of buffers.
 *
 * A receive call costs a system call per socket it looks at, found something or not. So the unicast
 * socket is looked at each time, a group's socket only while it is busy or every few calls, and
 * each socket is offered about as many headers as it needed last time: a header offered in vain
 * costs a second look inside the kernel, which a ping-pong of single datagrams would pay each time.
 *
 * With UDP_GRO a message is a run of equal datagrams, which share its buffer. The datagrams that the
 * caller has no room for wait in `rest`, and no socket is read until they are delivered. A run's datagram
 * size comes as control data, which makes each call a tenth of a microsecond slower. So a socket gets the
 * option when the first run arrives. It keeps the option, or the kernel would not describe queued runs.
 */
#include "dataplane/io/udp/calls.h"
#include "base/shared/cancel.h"
#include "dataplane/io/udp/udp.h"

#include <errno.h>
#include <netinet/udp.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <unistd.h>

/* Two datagrams of one size, at least this, are taken for a part of a run. */
#define RUN_DATAGRAM_MIN_BYTES 512
/* Runs fill the few buffers on top of the stack. */
#define RUN_BUFFERS 8

static void free_pool(struct apus_dp_udp_pool *pool)
{
	if (pool->memory)
		munmap(pool->memory, pool->count * pool->stride_bytes);
	free(pool->free_idx);
	free(pool->sharers);
	memset(pool, 0, sizeof(*pool));
}

int apus_dp_udp_reserve_buffers(struct apus_dp_udp *u, uint32_t extra_bytes)
{
	const struct apus_dp_queue_config *config = &u->config;
	uint32_t count = config->rx_buffer_count;
	struct apus_dp_udp_pool pool = {.count = count, .free_count = count};

	pool.stride_bytes = ((size_t)config->rx_buffer_bytes + extra_bytes + 63) & ~(size_t)63;
	pool.free_idx = calloc(count, sizeof(pool.free_idx[0]));
	pool.memory = apus_dp_udp_map(count * pool.stride_bytes);
	pool.sharers = calloc(count, sizeof(pool.sharers[0]));
	if (!pool.free_idx || !pool.sharers || !pool.memory) {
		free_pool(&pool);
		return APUS_ENOMEM;
	}
	for (uint32_t i = 0; i < count; i++) {
		pool.free_idx[i] = count - 1 - i;
		/* A first touch costs microseconds; most datagrams fit a page. */
		if (!config->lazy_memory)
			memset(pool.memory + i * pool.stride_bytes, 0,
			       config->gro && i < RUN_BUFFERS ? pool.stride_bytes : 1);
	}
	u->pool = pool;
	if (config->gro && config->rx_buffer_bytes >= APUS_DP_DATAGRAM_MAX_BYTES)
		u->rest_fd = eventfd(1, EFD_CLOEXEC);
	return 0;
}

static void release_buffer(struct apus_dp_udp_pool *pool, uint32_t idx)
{
	if (pool->sharers[idx] > 0) {
		pool->sharers[idx]--;
		return;
	}
	pool->free_idx[pool->free_count++] = idx;
	pool->starved = false;
}

static uint32_t nth_free(const struct apus_dp_udp_pool *pool, int i)
{
	return pool->free_idx[pool->free_count - 1 - (uint32_t)i];
}

void apus_dp_udp_headers_init(struct apus_dp_udp *u)
{
	for (int i = 0; i < APUS_DP_BURST_MAX; i++) {
		u->rx_iov[i].iov_len = u->config.rx_buffer_bytes;
		u->rx_header[i].msg_hdr = (struct msghdr){.msg_name = &u->rx_from[i],
							  .msg_iov = &u->rx_iov[i],
							  .msg_iovlen = 1,
							  .msg_control = u->rx_control[i]};
	}
}

/* Points the first `n` headers at the buffers on top of the stack, and restores the lengths that the
 * kernel overwrites. */
static void offer(struct apus_dp_udp *u, int n, bool has_control)
{
	for (int i = 0; i < n; i++) {
		struct msghdr *message = &u->rx_header[i].msg_hdr;

		u->rest.buffer_idx[i] = nth_free(&u->pool, i);
		u->rx_iov[i].iov_base =
			u->pool.memory + u->rest.buffer_idx[i] * u->pool.stride_bytes;
		message->msg_namelen = sizeof(u->rx_from[i]);
		message->msg_controllen = has_control ? sizeof(u->rx_control[i]) : 0;
	}
}

/* Fills up to `n` headers by the cheapest call that can. Returns as recvmmsg does. */
static int fetch(struct apus_dp_udp *u, int fd, int n)
{
	struct msghdr *first = &u->rx_header[0].msg_hdr;
	const int flags = MSG_DONTWAIT | MSG_TRUNC; /* lengths are those before truncation */
	ssize_t bytes;

	apus_counter_add(&u->q.counters.syscalls, 1);
	if (n > 1)
		return apus_dp_sys_recvmmsg(fd, u->rx_header, (unsigned)n, flags);
	bytes = first->msg_controllen
			? apus_dp_sys_recvmsg(fd, first, flags)
			: apus_dp_sys_recvfrom(fd, u->rx_iov[0].iov_base, u->rx_iov[0].iov_len,
					       flags, first->msg_name, &first->msg_namelen);
	u->rx_header[0].msg_len = (unsigned)bytes;
	return bytes < 0 ? -1 : 1;
}

/* The length of all datagrams of a message but the last. */
static uint32_t datagram_bytes(struct mmsghdr *header)
{
	struct msghdr *message = &header->msg_hdr;
	int bytes = 0;

	for (struct cmsghdr *c = CMSG_FIRSTHDR(message); c; c = CMSG_NXTHDR(message, c))
		if (c->cmsg_level == SOL_UDP && c->cmsg_type == UDP_GRO)
			memcpy(&bytes, CMSG_DATA(c), sizeof(bytes));
	return bytes > 0 ? (uint32_t)bytes : header->msg_len;
}

/* Delivers from 1 to `max` datagrams of the next message. */
static int split(struct apus_dp_udp *u, int max, struct apus_dp_rx *out)
{
	struct apus_dp_udp_rest *rest = &u->rest;
	struct mmsghdr *header = &u->rx_header[rest->next];
	const uint32_t idx = rest->buffer_idx[rest->next], size = datagram_bytes(header);
	const uint8_t *buffer = u->rx_iov[rest->next].iov_base;
	const bool truncated = header->msg_len > u->config.rx_buffer_bytes;
	const uint32_t end = truncated ? u->config.rx_buffer_bytes : header->msg_len;
	uint32_t at = rest->offset_bytes;
	int n = 0;

	out->token = idx;
	out->socket_idx = (uint8_t)rest->socket_idx;
	out->truncated = false;
	if (u->q.has_timestamps)
		apus_dp_udp_timestamp(&header->msg_hdr, out);
	apus_dp_udp_addr_of(&u->rx_from[rest->next], &out->from);
	do {
		if (n > 0)
			out[n] = out[0];
		out[n].bytes = buffer + at;
		out[n].length = end - at < size ? end - at : size;
		at += out[n++].length;
	} while (at < end && n < max);
	apus_counter_add(&u->q.counters.rx, (uint64_t)n);
	apus_counter_add(&u->q.counters.rx_bytes, at - rest->offset_bytes);
	if (APUS_UNLIKELY(truncated) && at == end) {
		out[n - 1].truncated = true;
		apus_counter_add(&u->q.counters.rx_truncated, 1);
	}
	/* The undelivered part holds the buffer, and passes that share to the last datagram. */
	u->pool.sharers[idx] += (uint32_t)n - (at == end);
	rest->offset_bytes = at < end ? at : 0;
	rest->next += at == end;
	return n;
}

/* Sets `run_count`, which falls slowly: a single datagram between runs is often followed by a run. */
int apus_dp_udp_deliver(struct apus_dp_udp *u, int max, struct apus_dp_rx *out)
{
	struct apus_dp_udp_socket *s = &u->socket[u->rest.socket_idx];
	int n = 0;

	while (n < max && apus_dp_udp_has_rest(u)) {
		const int count = split(u, max - n, out + n);

		if (s->run_count)
			s->run_count =
				count < (int)s->run_count ? s->run_count - 1 : (uint32_t)count;
		n += count;
	}
	if (APUS_UNLIKELY(apus_dp_udp_has_rest(u) || u->rest.is_shown))
		apus_dp_udp_show_rest(u);
	return n;
}

/* A kernel without UDP_GRO refuses, and goes on delivering single datagrams. */
static void expect_runs(struct apus_dp_udp *u, struct apus_dp_udp_socket *s)
{
	const uint32_t bytes = u->rx_header[0].msg_len;

	if (bytes < RUN_DATAGRAM_MIN_BYTES || bytes != u->rx_header[1].msg_len)
		return;
	(void)setsockopt(s->fd, SOL_UDP, UDP_GRO, &(int){1}, sizeof(int));
	s->run_count = APUS_DP_BURST_MAX / RUN_BUFFERS;
}

/* Four times what was filled completely, one more than what was not. */
static uint8_t next_guess(int offered, int got)
{
	int guess = got == offered && got > 1 ? 4 * got : got + 1;

	return (uint8_t)(guess < APUS_DP_BURST_MAX ? guess : APUS_DP_BURST_MAX);
}

static bool starved(struct apus_dp_udp *u)
{
	if (u->pool.free_count > 0)
		return false;
	if (!u->pool.starved)
		apus_counter_add(&u->q.counters.rx_starved, 1);
	u->pool.starved = true;
	return true;
}

static void refused(struct apus_dp_udp *u, int error)
{
	if (error != EAGAIN && error != EINTR)
		apus_counter_add(&u->q.counters.rx_errors, 1);
}

int apus_dp_udp_receive(struct apus_dp_udp *u, uint32_t socket_idx, int max, struct apus_dp_rx *out)
{
	struct apus_dp_udp_socket *s = &u->socket[socket_idx];
	int offered = s->run_count > 1 ? max / (int)s->run_count : max, got;

	if (max < 1 || starved(u))
		return 0;
	offered = offered < 1 ? 1 : offered < s->guess ? offered : s->guess;
	if ((uint32_t)offered > u->pool.free_count)
		offered = (int)u->pool.free_count;
	offer(u, offered, s->run_count || u->q.has_timestamps);
	got = fetch(u, s->fd, offered);
	s->is_drained = got < 0 ? errno == EAGAIN : got < offered;
	if (got < 0)
		refused(u, errno);
	s->hot = got > 0;
	s->guess = next_guess(offered, got > 0 ? got : 0);
	if (got < 1)
		return 0;
	if (got > 1 && !s->run_count && u->rest_fd >= 0)
		expect_runs(u, s);
	u->pool.free_count -= (uint32_t)got;
	u->rest.next = 0;
	u->rest.count = (uint32_t)got;
	u->rest.socket_idx = socket_idx;
	return apus_dp_udp_deliver(u, max, out);
}

/* With several groups, one call to epoll is cheaper than a look at each. Returns false if it is not. */
static bool find_ready(struct apus_dp_udp *u)
{
	struct epoll_event ready[APUS_DP_UDP_SOCKET_MAX];
	int count;

	if (u->socket_count <= 3 || apus_dp_udp_fd(&u->q) < 0)
		return false;
	count = APUS_UNCANCELLED(epoll_wait(u->epoll_fd, ready, APUS_DP_UDP_SOCKET_MAX, 0));
	apus_counter_add(&u->q.counters.syscalls, 1);
	for (int i = 0; i < count; i++)
		u->socket[ready[i].data.u32].hot = true;
	return count >= 0;
}

static int receive_groups(struct apus_dp_udp *u, bool all, int max, struct apus_dp_rx *out)
{
	int n = 0;

	all = all && !find_ready(u);

	/* The groups take turns at being first, so that a busy one starves no other. */
	u->first_group++;
	for (uint32_t k = 1; k < u->socket_count && n < max; k++) {
		const uint32_t i = 1 + (k + u->first_group) % (u->socket_count - 1);

		if (u->socket[i].fd >= 0 && (all || u->socket[i].hot))
			n += apus_dp_udp_receive(u, i, max - n, out + n);
	}
	return n;
}

static APUS_NOINLINE int receive_with_groups(struct apus_dp_udp *u, int max, struct apus_dp_rx *out)
{
	int n;

	if (u->q.wanted_route == APUS_DP_UNICAST)
		return apus_dp_udp_receive(u, 0, max, out);
	if (u->q.wanted_route == APUS_DP_MULTICAST)
		return receive_groups(u, true, max, out);
	if (u->calls_to_sweep > 0) {
		u->calls_to_sweep--;
		n = apus_dp_udp_receive(u, 0, max, out);
		/* A sleeper must be able to believe a 0, so it has every socket looked at. */
		return n + receive_groups(u, u->epoll_live, max - n, out + n);
	}
	/* Groups first on a sweep, or a busy unicast socket would leave them no room for ever. */
	u->calls_to_sweep = (uint8_t)(u->config.group_poll_interval - 1);
	n = receive_groups(u, true, max, out);
	return n + apus_dp_udp_receive(u, 0, max - n, out + n);
}

int apus_dp_udp_rx(struct apus_dp_udp *u, int max, struct apus_dp_rx *out)
{
	if (APUS_UNLIKELY(apus_dp_udp_has_rest(u)))
		return apus_dp_udp_deliver(u, max, out);
	return u->socket_count == 1 ? apus_dp_udp_receive(u, 0, max, out)
				    : receive_with_groups(u, max, out);
}

static int socket_rx(struct apus_dp_queue *q, int max, struct apus_dp_rx *out)
{
	return apus_dp_udp_rx(apus_dp_udp_of(q), max, out);
}

void apus_dp_udp_release(struct apus_dp_queue *q, const struct apus_dp_rx *rx, int n)
{
	/* In reverse, so that the stack keeps its order and runs use the same few buffers. */
	for (int i = n; i-- > 0;)
		release_buffer(&apus_dp_udp_of(q)->pool, rx[i].token);
}

int apus_dp_udp_leave(struct apus_dp_queue *q, const struct apus_dp_group *group)
{
	int place = apus_dp_udp_drop_group(apus_dp_udp_of(q), group);

	if (place <= 0)
		return place;
	apus_dp_udp_close_socket(apus_dp_udp_of(q), (uint32_t)place);
	return 0;
}

static void socket_close(struct apus_dp_queue *q)
{
	apus_dp_udp_destroy(apus_dp_udp_of(q));
}

static const struct apus_dp_queue_ops socket_ops = {
	.rx = socket_rx,
	.release = apus_dp_udp_release,
	.tx = apus_dp_udp_tx,
	.join = apus_dp_udp_join,
	.leave = apus_dp_udp_leave,
	.fd = apus_dp_udp_fd,
	.end_fd = apus_dp_udp_end_fd,
	.overflows = apus_dp_udp_overflows,
	.drain_pause_ns = apus_dp_udp_drain_pause_ns,
	.set_interfaces = apus_dp_udp_set_interfaces,
	.close = socket_close,
};

int apus_dp_socket_attach(struct apus_dp_udp *u)
{
	int rc = apus_dp_udp_reserve_buffers(u, 0);

	if (rc < 0)
		return rc;
	u->q.ops = &socket_ops;
	u->q.kind = APUS_DP_QUEUE_SOCKET;
	return 0;
}

void apus_dp_udp_destroy(struct apus_dp_udp *u)
{
	for (uint32_t i = 0; i < APUS_DP_UDP_SOCKET_MAX; i++)
		if (u->socket[i].fd >= 0)
			apus_dp_udp_socket_close(&u->socket[i]);
	apus_dp_udp_close_lanes(u);
	if (u->epoll_fd >= 0)
		close(u->epoll_fd);
	if (u->rest_fd >= 0)
		close(u->rest_fd);
	free_pool(&u->pool);
	free(u->members.at);
	free(u->routes);
	free(u);
}
