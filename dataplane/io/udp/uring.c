/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Receiving with SQPOLL: a thread of the kernel runs one multishot receive a socket, into the
 * buffers of the pool. No call enters the kernel while that thread is awake.
 *
 * Completions become the messages of `rest`, as if recvmmsg had returned them, and socket.c cuts
 * them into datagrams. A released buffer goes back to the kernel at once.
 *
 * Out of buffers, the kernel ends the receive with ENOBUFS. Datagrams stay in the socket, and the
 * next call with a free buffer arms the receive again.
 */
#include "dataplane/io/udp/uring.h"

#include "base/log.h"

#include <errno.h>

#ifdef APUS_HAVE_URING

#include <netinet/udp.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>

/* Idle looks at received datagrams per look at the completions of what was sent. */
#define LOOKS_PER_SEND_LOOK 16

/* Completions of requests that are about a socket, but no receive. */
#define USER_DATA_CANCEL UINT64_C(0x100)

static uint8_t *buffer_of(const struct apus_dp_udp *u, uint32_t idx)
{
	return u->pool.memory + idx * u->pool.stride_bytes;
}

void apus_dp_uring_offer_buffers(struct apus_dp_udp *u)
{
	struct apus_dp_uring *r = u->uring;
	const uint32_t bytes = apus_dp_uring_head_bytes(r) + u->config.rx_buffer_bytes;
	int n = 0;

	while (u->pool.free_count > 0) {
		const uint32_t idx = u->pool.free_idx[--u->pool.free_count];

		io_uring_buf_ring_add(r->buffers, buffer_of(u, idx), bytes, (unsigned short)idx,
				      io_uring_buf_ring_mask(r->count), n++);
	}
	/* Release store of the tail, pairing with the kernel's acquire: entries before the tail. */
	io_uring_buf_ring_advance(r->buffers, n);
	r->offered += (uint32_t)n;
}

/* Requests stay in the queue when this fails, and the next receive call submits them again. */
static void submit(struct apus_dp_udp *u)
{
	int rc;

	if (apus_dp_uring_sleeps(&u->uring->ring))
		apus_counter_add(&u->q.counters.syscalls, 1);
	rc = io_uring_submit(&u->uring->ring);
	if (rc >= 0 || apus_dp_uring_is_passing(rc))
		return;
	apus_counter_add(&u->q.counters.rx_errors, 1);
	apus_warn_once(
		&u->uring->has_warned,
		"UDP port %u: the kernel thread of io_uring cannot be woken (%s). Apus tries "
		"again. If queue.rx_errors keeps rising, set uring.sqpoll = no",
		u->q.unicast_port, strerror(-rc));
}

/* Registers or forgets the descriptor of a place. False: the kernel refuses. */
static bool set_file(struct apus_dp_uring *r, uint32_t socket_idx, int fd)
{
	if (r->file[socket_idx] == fd)
		return true;
	if (io_uring_register_files_update(&r->ring, socket_idx, &fd, 1) != 1)
		return false;
	r->file[socket_idx] = fd;
	return true;
}

static void close_socket(struct apus_dp_udp *u, uint32_t socket_idx)
{
	(void)set_file(u->uring, socket_idx, -1);
	apus_dp_udp_close_socket(u, socket_idx);
}

/* Queues a receive, or the end of one, for a socket. False: the submission queue is full. */
static bool arm(struct apus_dp_udp *u, uint32_t socket_idx)
{
	struct apus_dp_udp_socket *s = &u->socket[socket_idx];
	struct apus_dp_uring *r = u->uring;
	struct io_uring_sqe *sqe;

	if (!s->armed && !set_file(r, socket_idx, s->fd))
		return false;
	sqe = io_uring_get_sqe(&r->ring);
	if (!sqe)
		return false;
	if (s->armed) {
		io_uring_prep_cancel64(sqe, socket_idx, 0);
		io_uring_sqe_set_data64(sqe, USER_DATA_CANCEL);
		return true;
	}
	if (u->rest_fd >= 0 && !s->run_count) {
		(void)setsockopt(s->fd, SOL_UDP, UDP_GRO, &(int){1}, sizeof(int));
		s->run_count = 1;
	}
	io_uring_prep_recvmsg_multishot(sqe, (int)socket_idx, &r->shape, 0);
	sqe->flags |= IOSQE_BUFFER_SELECT | IOSQE_FIXED_FILE;
	sqe->buf_group = APUS_DP_URING_BUFFERS;
	io_uring_sqe_set_data64(sqe, socket_idx);
	s->armed = true;
	return true;
}

/* Arms what should be and is not, and cancels the reverse. */
static void arm_all(struct apus_dp_udp *u)
{
	struct apus_dp_uring *r = u->uring;
	bool full = r->offered == 0;
	bool queued = false;

	r->arm_pending = false;
	for (uint32_t i = 0; i < u->socket_count; i++) {
		if (u->socket[i].fd < 0 || u->socket[i].armed != u->socket[i].leaving)
			continue;
		/* Arming without a buffer would only earn the next ENOBUFS. */
		if ((u->socket[i].armed || !full) && arm(u, i))
			queued = true;
		else
			r->arm_pending = true;
	}
	if (queued)
		submit(u);
}

/* Appends a buffer's message to `rest`. False: the kernel's header makes no sense. */
static bool unpack(struct apus_dp_udp *u, uint32_t idx, int received)
{
	struct msghdr *shape = &u->uring->shape;
	struct io_uring_recvmsg_out *o =
		io_uring_recvmsg_validate(buffer_of(u, idx), received, shape);
	const uint32_t at = u->rest.count;
	const uint8_t *name;

	if (!o || o->controllen > shape->msg_controllen)
		return false;
	name = io_uring_recvmsg_name(o);
	memcpy(&u->rx_from[at], name, shape->msg_namelen);
	/* The control data follows the name, which for IPv6 leaves it unaligned. */
	memcpy(u->rx_control[at], name + shape->msg_namelen, o->controllen);
	u->rx_header[at].msg_hdr.msg_controllen = o->controllen;
	u->rx_header[at].msg_len =
		io_uring_recvmsg_payload_length(o, received, shape) + ((o->flags & MSG_TRUNC) != 0);
	u->rx_iov[at].iov_base = io_uring_recvmsg_payload(o, shape);
	u->rest.buffer_idx[u->rest.count++] = idx;
	return true;
}

/* The multishot receive of a socket has ended. */
static void disarmed(struct apus_dp_udp *u, uint32_t socket_idx, int result)
{
	struct apus_dp_udp_socket *s = &u->socket[socket_idx];
	struct apus_dp_uring *r = u->uring;

	s->armed = false;
	if (s->leaving) {
		close_socket(u, socket_idx);
		return;
	}
	r->arm_pending = true;
	if (result == -ENOBUFS && !u->pool.starved) {
		u->pool.starved = true;
		apus_counter_add(&u->q.counters.rx_starved, 1);
	} else if (result < 0 && result != -ENOBUFS && result != -ECANCELED) {
		apus_counter_add(&u->q.counters.rx_errors, 1);
	}
}

static void complete(struct apus_dp_udp *u, const struct io_uring_cqe *cqe)
{
	uint32_t socket_idx = (uint32_t)cqe->user_data;
	uint32_t buffer_idx = cqe->flags >> IORING_CQE_BUFFER_SHIFT;

	if (cqe->user_data >= APUS_DP_UDP_SOCKET_MAX)
		return;
	u->rest.socket_idx = socket_idx;
	if (cqe->flags & IORING_CQE_F_BUFFER) {
		u->uring->offered--;
		if (u->socket[socket_idx].leaving || !unpack(u, buffer_idx, cqe->res)) {
			u->pool.free_idx[u->pool.free_count++] = buffer_idx;
			apus_dp_uring_offer_buffers(u);
		}
	}
	if (!(cqe->flags & IORING_CQE_F_MORE))
		disarmed(u, socket_idx, cqe->res);
}

/* Fills `rest` with up to `max` messages of one socket. Returns false if there is none. */
static bool reap(struct apus_dp_udp *u, int max)
{
	struct apus_dp_uring *r = u->uring;
	struct io_uring_cqe *cqe;
	unsigned head, seen = 0;

	u->rest.next = u->rest.count = 0;
	/* The macro loads the tail with acquire, pairing with the kernel's release store of it:
	 * completions and buffers are visible before we read them. Advancing stores the head with
	 * release: we have read them before the kernel may overwrite. */
	io_uring_for_each_cqe(&r->ring, head, cqe)
	{
		if (u->rest.count == (uint32_t)max || u->rest.count == APUS_DP_BURST_MAX ||
		    (u->rest.count && cqe->user_data != u->rest.socket_idx))
			break;
		complete(u, cqe);
		seen++;
	}
	io_uring_cq_advance(&r->ring, seen);
	return u->rest.count > 0;
}

/* True if a socket holds a datagram that the kernel's thread has yet to take. */
static bool has_unread(struct apus_dp_udp *u)
{
	int bytes = 0;

	for (uint32_t i = 0; i < u->socket_count && bytes == 0; i++) {
		if (u->socket[i].fd < 0 || u->socket[i].leaving)
			continue;
		apus_counter_add(&u->q.counters.syscalls, 1);
		(void)ioctl(u->socket[i].fd, FIONREAD, &bytes);
	}
	return bytes > 0;
}

/* With nothing to receive there is time for what was sent. */
static int uring_rx(struct apus_dp_queue *q, int max, struct apus_dp_rx *out)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);
	struct apus_dp_uring *r = u->uring;
	int n = 0;

	if (APUS_UNLIKELY(q->wanted_route))
		q->is_fetching = has_unread(u);
	while (n < max && (apus_dp_udp_has_rest(u) || reap(u, max - n)))
		n += apus_dp_udp_deliver(u, max - n, out + n);
	if (r->arm_pending)
		arm_all(u);
	else if (APUS_UNLIKELY(apus_dp_uring_is_stuck(&r->ring)))
		submit(u);
	if (n == 0 && ++r->idle_looks % LOOKS_PER_SEND_LOOK == 0)
		(void)apus_dp_sqpoll_confirm(q);
	return n;
}

static void uring_release(struct apus_dp_queue *q, const struct apus_dp_rx *rx, int n)
{
	apus_dp_udp_release(q, rx, n);
	apus_dp_uring_offer_buffers(apus_dp_udp_of(q));
}

/* A new socket is armed at once, because it wakes no sleeper before that. */
static int uring_join(struct apus_dp_queue *q, const struct apus_dp_group *group)
{
	int rc = apus_dp_udp_join(q, group);

	arm_all(apus_dp_udp_of(q));
	return rc;
}

static void uring_set_interfaces(struct apus_dp_queue *q, const struct apus_dp_netif *interfaces,
				 uint32_t count)
{
	apus_dp_udp_set_interfaces(q, interfaces, count);
	arm_all(apus_dp_udp_of(q));
}

static int uring_leave(struct apus_dp_queue *q, const struct apus_dp_group *group)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);
	int place = apus_dp_udp_drop_group(u, group);

	if (place <= 0)
		return place;
	if (u->socket[place].armed) {
		u->socket[place].leaving = true;
		u->uring->arm_pending = true;
	} else {
		close_socket(u, (uint32_t)place);
	}
	return 0;
}

/* With a kernel thread the sockets are mostly empty: what wakes is a completion. */
static int uring_fd(struct apus_dp_queue *q)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);
	struct apus_dp_uring *r = u->uring;
	struct epoll_event event = {.events = EPOLLIN};

	if (!r->in_epoll && epoll_ctl(u->epoll_fd, EPOLL_CTL_ADD, r->ring.ring_fd, &event) != 0)
		return APUS_EIO;
	r->in_epoll = true;
	return apus_dp_udp_fd(q);
}

const struct apus_dp_queue_ops apus_dp_uring_polled_ops = {
	.rx = uring_rx,
	.release = uring_release,
	.tx = apus_dp_sqpoll_tx,
	.confirm = apus_dp_sqpoll_confirm,
	.has_unsent = apus_dp_sqpoll_confirm,
	.join = uring_join,
	.leave = uring_leave,
	.fd = uring_fd,
	.end_fd = apus_dp_udp_end_fd,
	.overflows = apus_dp_udp_overflows,
	.set_interfaces = uring_set_interfaces,
	.close = apus_dp_uring_close,
};

#endif
