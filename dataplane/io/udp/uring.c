/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The io_uring kind of queue: multishot receives, one a socket, into one ring of provided buffers.
 *
 * What it buys: groups cost nothing while they are idle (looking at the ring is a memory read), and
 * a burst costs a quarter less than by recvmmsg. What it costs: a single datagram takes about 0.7
 * us longer each way, because the kernel wakes, defers and re-arms. So unicast is received by plain
 * calls while datagrams come singly, and moves to the ring while they come in bursts
 * (config.ring_after). Sends are plain calls; see send.c.
 *
 * Who may do what. The ring is created disabled by the opening thread. The first thread that
 * receives enables it and is the issuer from then on: the kernel takes submissions from no other
 * thread (SINGLE_ISSUER), and without submissions none of the deferred work runs. Any other thread
 * under the turn first takes what has already arrived in the completion queue (plain memory,
 * ordered by the turn word), then reads the sockets itself; the kernel's armed receives simply find
 * nothing later. Buffers may be given back by any thread: that is a store into the buffer ring.
 *
 * Out of buffers, the kernel ends the receive with ENOBUFS; datagrams stay in the socket and come
 * after the re-arm, which happens at the issuer's next call with a buffer free.
 *
 * With config.sqpoll_core a thread of the kernel on that core submits and completes (SQPOLL): then there is no issuer,
 * everything is received through the ring, sends are requests, too (sqpoll.c), and neither makes a system call
 * while that thread is awake.
 */
#include "dataplane/io/udp/uring.h"

#include "base/lock.h"

#include <errno.h>

#ifdef APUS_HAVE_URING

#include <sys/epoll.h>
#include <sys/syscall.h>
#include <unistd.h>

/* From this many datagrams on a receive call has found a burst. Large ones are none: what a system call costs is
 * nothing beside their copy, and plain calls use the same few buffers again, which stay in the cache. */
#define BURST_MIN       4
#define BURST_MAX_BYTES 8192
/* Idle looks at received datagrams per look at the completions of what was sent. */
#define LOOKS_PER_SEND_LOOK 16

/* Completions of requests that are about a socket, but no receive. */
#define USER_DATA_CANCEL UINT64_C(0x100)

static void recycle(struct apus_dp_uring *r, uint32_t idx)
{
	apus_dp_uring_stage_buffer(r, idx, 0);
	io_uring_buf_ring_advance(r->buffers, 1);
}

/* The raw call: the packaged liburing declares io_uring_enable_rings() but does not export it. */
static int enable(struct io_uring *ring)
{
	return (int)syscall(SYS_io_uring_register, ring->ring_fd, IORING_REGISTER_ENABLE_RINGS,
			    NULL, 0);
}

/* True if the calling thread may submit; the first one asked becomes that thread. */
static bool is_issuer(struct apus_dp_uring *r)
{
	if (APUS_LIKELY(r->issuer == (pid_t)apus_thread_id()))
		return !r->lost;
	if (r->issuer != 0 || r->lost)
		return false;
	if (enable(&r->ring) != 0) {
		r->lost = true;
		return false;
	}
	r->issuer = (pid_t)apus_thread_id();
	r->arm_pending = true;
	return true;
}

bool apus_dp_uring_is_own(const struct apus_dp_uring *r)
{
	return r->issuer == (pid_t)apus_thread_id() && !r->lost;
}

/* A thread id can be reused after the issuer's end; the kernel is not deceived and says EEXIST.
 * Then nobody can submit any more, and plain calls do everything. */
static void check_lost(struct apus_dp_udp *u, int rc)
{
	if (rc >= 0 || rc == -EINTR || rc == -EAGAIN || rc == -EBUSY)
		return;
	u->uring->lost = true;
	apus_counter_add(&u->q.counters.rx_errors, 1);
}

static void submit(struct apus_dp_udp *u)
{
	if (!u->uring->polled || apus_dp_uring_sleeps(&u->uring->ring))
		apus_counter_add(&u->q.counters.syscalls, 1);
	check_lost(u, io_uring_submit(&u->uring->ring));
}

static bool wants_ring(const struct apus_dp_udp *u, uint32_t socket_idx)
{
	return !u->socket[socket_idx].leaving && !(socket_idx == 0 && u->uring->direct);
}

bool apus_dp_uring_set_file(struct apus_dp_uring *r, uint32_t socket_idx, int fd)
{
	if (!r->polled || r->file[socket_idx] == fd)
		return true;
	if (io_uring_register_files_update(&r->ring, socket_idx, &fd, 1) != 1)
		return false;
	r->file[socket_idx] = fd;
	return true;
}

static void close_socket(struct apus_dp_udp *u, uint32_t socket_idx)
{
	(void)apus_dp_uring_set_file(u->uring, socket_idx, -1);
	apus_dp_udp_close_socket(u, socket_idx);
}

/* Queues a receive, or the end of one, for a socket. False: the submission queue is full. */
static bool arm(struct apus_dp_udp *u, uint32_t socket_idx)
{
	struct apus_dp_udp_socket *s = &u->socket[socket_idx];
	struct apus_dp_uring *r = u->uring;
	struct io_uring_sqe *sqe;

	if (!s->armed && !apus_dp_uring_set_file(r, socket_idx, s->fd))
		return false;
	sqe = io_uring_get_sqe(&r->ring);
	if (!sqe)
		return false;
	if (s->armed) {
		io_uring_prep_cancel64(sqe, socket_idx, 0);
		io_uring_sqe_set_data64(sqe, USER_DATA_CANCEL);
		return true;
	}
	io_uring_prep_recvmsg_multishot(sqe, r->polled ? (int)socket_idx : s->fd, &r->shape, 0);
	sqe->flags |= IOSQE_BUFFER_SELECT | (r->polled ? IOSQE_FIXED_FILE : 0);
	sqe->buf_group = APUS_DP_URING_BUFFERS;
	io_uring_sqe_set_data64(sqe, socket_idx);
	s->armed = true;
	return true;
}

/* Arms what should be and is not, and cancels the reverse. Only the issuer. */
static void arm_all(struct apus_dp_udp *u)
{
	struct apus_dp_uring *r = u->uring;
	bool full = r->held == r->count;
	bool queued = false;

	r->arm_pending = false;
	for (uint32_t i = 0; i < u->socket_count; i++) {
		if (u->socket[i].fd < 0 || u->socket[i].armed == wants_ring(u, i))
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

/* The control data follows the name, which for IPv6 leaves it unaligned. */
static void read_timestamp(const struct apus_dp_uring *r, struct io_uring_recvmsg_out *o,
			   struct apus_dp_rx *rx)
{
	_Alignas(struct cmsghdr) uint8_t control[APUS_DP_TIMESTAMP_BYTES];

	memcpy(control, (uint8_t *)io_uring_recvmsg_name(o) + r->shape.msg_namelen,
	       sizeof(control));
	apus_dp_udp_timestamp(&(struct msghdr){.msg_control = control,
					       .msg_controllen = o->controllen < sizeof(control)
									 ? o->controllen
									 : sizeof(control)},
			      rx);
}

/* Takes one datagram out of its buffer. False: the kernel's header makes no sense. */
static bool unpack(struct apus_dp_uring *r, uint32_t idx, int received, uint32_t socket_idx,
		   struct apus_dp_rx *out)
{
	struct io_uring_recvmsg_out *o =
		io_uring_recvmsg_validate(apus_dp_uring_buffer(r, idx), received, &r->shape);
	union apus_dp_sockaddr from;

	if (!o)
		return false;
	memcpy(&from, io_uring_recvmsg_name(o), r->shape.msg_namelen);
	out->bytes = io_uring_recvmsg_payload(o, &r->shape);
	out->length = io_uring_recvmsg_payload_length(o, received, &r->shape);
	out->token = idx;
	out->socket_idx = (uint8_t)socket_idx;
	out->truncated = (o->flags & MSG_TRUNC) != 0;
	apus_dp_udp_addr_of(&from, &out->from);
	if (r->shape.msg_controllen)
		read_timestamp(r, o, out);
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
	if (result == -ENOBUFS && !r->starved) {
		r->starved = true;
		apus_counter_add(&u->q.counters.rx_starved, 1);
	} else if (result < 0 && result != -ENOBUFS && result != -ECANCELED) {
		apus_counter_add(&u->q.counters.rx_errors, 1);
	}
}

/* Handles one completion. Returns the datagrams put into `*out`: 0 or 1. */
static int complete(struct apus_dp_udp *u, const struct io_uring_cqe *cqe, struct apus_dp_rx *out)
{
	uint32_t socket_idx = (uint32_t)cqe->user_data;
	uint32_t buffer_idx = cqe->flags >> IORING_CQE_BUFFER_SHIFT;
	struct apus_dp_uring *r = u->uring;
	int delivered = 0;

	if (cqe->user_data >= APUS_DP_UDP_SOCKET_MAX)
		return 0;
	if (cqe->flags & IORING_CQE_F_BUFFER) {
		if (!u->socket[socket_idx].leaving &&
		    unpack(r, buffer_idx, cqe->res, socket_idx, out))
			delivered = 1;
		else
			recycle(r, buffer_idx);
	}
	if (!(cqe->flags & IORING_CQE_F_MORE))
		disarmed(u, socket_idx, cqe->res);
	return delivered;
}

static void count_rx(struct apus_dp_udp *u, const struct apus_dp_rx *rx, int n)
{
	uint64_t bytes = 0, truncated = 0;

	for (int i = 0; i < n; i++) {
		bytes += rx[i].length;
		truncated += rx[i].truncated;
	}
	apus_counter_add(&u->q.counters.rx, (uint64_t)n);
	apus_counter_add(&u->q.counters.rx_bytes, bytes);
	if (truncated)
		apus_counter_add(&u->q.counters.rx_truncated, truncated);
}

/* Takes what is in the completion queue; no system call. Any thread under the turn. */
static int reap(struct apus_dp_udp *u, int max, struct apus_dp_rx *out)
{
	struct apus_dp_uring *r = u->uring;
	struct io_uring_cqe *cqe;
	unsigned head, seen = 0;
	int n = 0;

	/* The macro loads the tail with acquire, pairing with the kernel's release store of it:
	 * completions and buffers are visible before we read them. Advancing stores the head with
	 * release: we have read them before the kernel may overwrite. */
	io_uring_for_each_cqe(&r->ring, head, cqe)
	{
		if (n == max)
			break;
		n += complete(u, cqe, &out[n]);
		seen++;
	}
	if (seen == 0)
		return 0;
	io_uring_cq_advance(&r->ring, seen);
	r->held += (uint32_t)n;
	count_rx(u, out, n);
	return n;
}

/* True if the kernel has work to do for us that only entering it will do. */
static bool has_kernel_work(const struct apus_dp_uring *r)
{
	/* Relaxed: the flag is a hint that we will see soon; entering the kernel orders
	 * everything. */
	unsigned flags = __atomic_load_n(r->ring.sq.kflags, __ATOMIC_RELAXED);

	return (flags & (IORING_SQ_TASKRUN | IORING_SQ_CQ_OVERFLOW)) != 0;
}

/* Receives in a thread that may not submit. */
static int foreign_rx(struct apus_dp_udp *u, int max, struct apus_dp_rx *out)
{
	int n = reap(u, max, out);

	apus_counter_add(&u->q.counters.foreign_calls, 1);
	return n > 0 ? n : apus_dp_udp_rx(u, max, out);
}

/* Takes what the ring has, and if that is nothing, what the kernel was holding back for it. */
static int ring_rx(struct apus_dp_udp *u, int max, struct apus_dp_rx *out)
{
	struct apus_dp_uring *r = u->uring;
	int n = reap(u, max, out);

	if (n > 0 || max == 0 || !has_kernel_work(r))
		return n;
	apus_counter_add(&u->q.counters.syscalls, 1);
	check_lost(u, io_uring_get_events(&r->ring));
	return reap(u, max, out);
}

/* While an earlier receive of unicast is still ending in the ring, what it brings comes first. */
static int direct_rx(struct apus_dp_udp *u, int max, struct apus_dp_rx *out)
{
	if (!u->uring->direct || u->socket[0].armed || max == 0)
		return 0;
	return apus_dp_udp_receive(u, 0, max, out);
}

/* Moves unicast to the ring or back, after as many calls in favour as config.ring_after says. */
static void adapt(struct apus_dp_udp *u, const struct apus_dp_rx *rx, int n)
{
	struct apus_dp_uring *r = u->uring;
	uint8_t limit = u->config.ring_after;
	bool direct, burst;

	if (limit == 0 || n == 0)
		return;
	burst = n >= BURST_MIN && rx[n - 1].length <= BURST_MAX_BYTES;
	if (burst && r->density < limit)
		r->density++;
	else if (!burst && r->density > 0)
		r->density--;
	direct = r->direct ? r->density < limit : r->density == 0;
	if (direct == r->direct)
		return;
	r->direct = direct;
	r->arm_pending = true;
	apus_counter_add(&u->q.counters.ring_switches, 1);
}

/* True if looking at the ring would bring nothing: the common case of a polling worker. */
static bool ring_is_idle(const struct apus_dp_uring *r)
{
	/* Acquire inside, pairing with the kernel's release of the tail. */
	return io_uring_cq_ready(&r->ring) == 0 && !has_kernel_work(r);
}

/* Everything comes through the ring. With nothing to do there is time for what was sent. */
static int polled_rx(struct apus_dp_udp *u, int max, struct apus_dp_rx *out)
{
	struct apus_dp_uring *r = u->uring;
	int n = ring_rx(u, max, out);

	if (r->arm_pending)
		arm_all(u);
	if (n == 0 && ++r->idle_looks % LOOKS_PER_SEND_LOOK == 0)
		(void)apus_dp_sqpoll_confirm(&u->q);
	return n;
}

static int uring_rx(struct apus_dp_queue *q, int max, struct apus_dp_rx *out)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);
	struct apus_dp_uring *r = u->uring;
	int n;

	if (r->polled && !r->lost)
		return polled_rx(u, max, out);

	if (!is_issuer(r))
		return foreign_rx(u, max, out);
	if (r->arm_pending)
		arm_all(u);
	r->ring_first = !r->ring_first;
	if (ring_is_idle(r)) {
		n = direct_rx(u, max, out);
	} else if (r->ring_first) {
		n = ring_rx(u, max, out);
		n += direct_rx(u, max - n, out + n);
	} else {
		n = direct_rx(u, max, out);
		n += ring_rx(u, max - n, out + n);
	}
	adapt(u, out, n);
	return n;
}

static void uring_release(struct apus_dp_queue *q, const struct apus_dp_rx *rx, int n)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);
	struct apus_dp_uring *r = u->uring;
	int staged = 0;

	for (int i = 0; i < n; i++) {
		if (rx[i].token & APUS_DP_UDP_POOL_TOKEN)
			apus_dp_udp_pool_release(&u->pool, rx[i].token);
		else
			apus_dp_uring_stage_buffer(r, rx[i].token, staged++);
	}
	if (staged == 0)
		return;
	/* Release store of the tail, pairing with the kernel's acquire: entries before the tail. */
	io_uring_buf_ring_advance(r->buffers, staged);
	r->held -= (uint32_t)staged;
	r->starved = false;
}

static void arm_new_sockets(struct apus_dp_udp *u)
{
	u->uring->arm_pending = true;
	/* A sleeper is not woken by the socket then, so it has to be armed before. */
	if (u->uring->polled && !u->uring->lost)
		arm_all(u);
}

static int uring_join(struct apus_dp_queue *q, const struct apus_dp_group *group)
{
	int rc = apus_dp_udp_join(q, group);

	arm_new_sockets(apus_dp_udp_of(q));
	return rc;
}

static void uring_set_interfaces(struct apus_dp_queue *q, const struct apus_dp_netif *interfaces,
				 uint32_t count)
{
	apus_dp_udp_set_interfaces(q, interfaces, count);
	arm_new_sockets(apus_dp_udp_of(q));
}

static int uring_leave(struct apus_dp_queue *q, const struct apus_dp_group *group)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);
	int place = apus_dp_udp_drop_group(u, group);

	if (place <= 0)
		return place;
	if (u->socket[place].armed && !u->uring->lost) {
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

	if (!r->polled)
		return apus_dp_udp_fd(q);
	if (!r->in_epoll && epoll_ctl(u->epoll_fd, EPOLL_CTL_ADD, r->ring.ring_fd, &event) != 0)
		return APUS_EIO;
	r->in_epoll = true;
	return u->epoll_fd;
}

const struct apus_dp_queue_ops apus_dp_uring_ops = {
	.rx = uring_rx,
	.release = uring_release,
	.tx = apus_dp_udp_tx,
	.join = uring_join,
	.leave = uring_leave,
	.fd = uring_fd,
	.end_fd = apus_dp_udp_end_fd,
	.overflows = apus_dp_udp_overflows,
	.set_interfaces = uring_set_interfaces,
	.close = apus_dp_uring_close,
};

const struct apus_dp_queue_ops apus_dp_uring_polled_ops = {
	.rx = uring_rx,
	.release = uring_release,
	.tx = apus_dp_sqpoll_tx,
	.confirm = apus_dp_sqpoll_confirm,
	.join = uring_join,
	.leave = uring_leave,
	.fd = uring_fd,
	.end_fd = apus_dp_udp_end_fd,
	.overflows = apus_dp_udp_overflows,
	.set_interfaces = uring_set_interfaces,
	.close = apus_dp_uring_close,
};

#endif
