/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The io_uring kind of queue without SQPOLL. A ring reports which sockets are readable, and
 * socket.c reads those.
 *
 * Each socket has a multishot poll request in the ring. When a datagram arrives, the kernel sets a
 * flag in the ring's memory and defers the rest (DEFER_TASKRUN), so it interrupts no thread. A
 * receive call that finds the flag clear makes no system call, however many sockets there are.
 *
 * Datagrams stay in their sockets until recvmmsg takes them. A fast flow thus has GRO and reuses a few
 * cached buffers, a sleeper can watch the sockets, and a ring that fails holds no data.
 *
 * The kernel lets only one thread enter such a ring, so each thread that receives gets its own. For
 * each ring, a socket that holds a datagram is either in the `readable` list or still to be reported.
 *
 * The kernel frees a closed ring later, and then interrupts each thread that has used it, as a signal would. So a ring
 * stays open while its thread lives, and closing the queue waits until the kernel has freed all rings.
 */
#include "dataplane/io/udp/uring.h"

#ifdef APUS_HAVE_URING

#include "base/lock.h"
#include "base/log.h"
#include "base/process_lock.h"
#include "base/shared/cancel.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#define RING_MAX   8
#define SQ_ENTRIES 64
/* After a ring has failed, or all were in use, no ring is set up for this long. */
#define SETUP_PAUSE_NS (100 * APUS_NS_PER_MS)
/* The kernel usually frees a ring within 50 ms. */
#define FREE_WAIT_MS 2000

struct ring {
	struct io_uring uring; /* ring_fd < 0: the entry is free */
	pid_t thread;          /* 0: none */
	uint32_t changes;      /* the queue's socket_changes when all requests were last in place */
	uint32_t serial[APUS_DP_UDP_SOCKET_MAX]; /* of the socket with a request; 0: none */
};

struct apus_dp_ready {
	struct ring *current;
	uint32_t readable_count;
	uint8_t readable_first; /* wraps with the array */
	uint8_t calls_to_look;  /* receive calls until a busy queue asks the ring again */
	uint8_t last_polled;    /* busy polling: the place that was read last */
	bool has_warned;
	int pipe_fds[2]; /* each ring holds the write end until the kernel frees that ring */
	struct apus_mono next_setup;
	uint8_t readable[APUS_DP_UDP_SOCKET_MAX]; /* places, read in turns */
	bool is_listed[APUS_DP_UDP_SOCKET_MAX];
	bool has_received[APUS_DP_UDP_SOCKET_MAX];
	struct ring rings[RING_MAX];
};

static_assert(APUS_DP_UDP_SOCKET_MAX == UINT8_MAX + 1, "a place and a list index are one byte");

/* --- a ring for each thread ------------------------------------------------------------------ */

/* Creates a disabled ring. Returns 0 or a negative errno. */
static int create_ring(const struct apus_dp_ready *r, struct ring *ring)
{
	struct io_uring_params params = {
		.flags = IORING_SETUP_R_DISABLED | IORING_SETUP_SINGLE_ISSUER |
			 IORING_SETUP_DEFER_TASKRUN | IORING_SETUP_TASKRUN_FLAG |
			 IORING_SETUP_CQSIZE,
		.cq_entries = 2 * APUS_DP_UDP_SOCKET_MAX,
	};
	const int rc = io_uring_queue_init_params(SQ_ENTRIES, &ring->uring, &params);

	if (rc < 0) {
		ring->uring.ring_fd = -1;
		return rc;
	}
	/* A child would keep the sockets open through the ring. */
	(void)io_uring_ring_dontfork(&ring->uring);
	(void)apus_close_on_fork(ring->uring.ring_fd);
	return io_uring_register_files(&ring->uring, &r->pipe_fds[1], 1);
}

static void close_ring(struct ring *ring)
{
	APUS_DEFER_CANCEL;

	if (ring->uring.ring_fd >= 0)
		io_uring_queue_exit(&ring->uring);
	*ring = (struct ring){.uring.ring_fd = -1};
}

static APUS_COLD void fail_ring(struct apus_dp_udp *u, struct ring *ring, int error)
{
	close_ring(ring);
	u->ready->next_setup = apus_mono_add(apus_mono_now(), SETUP_PAUSE_NS);
	apus_counter_add(&u->q.counters.rx_errors, 1);
	apus_warn_once(&u->ready->has_warned,
		       "UDP port %u: io_uring failed (%s). Apus reads the sockets without the ring "
		       "until it can set up a new one. If queue.foreign_calls keeps rising, set "
		       "transport = socket",
		       u->q.unicast_port, strerror(error));
}

/* Gives an entry to the calling thread. liburing 2.3 does not export io_uring_enable_rings(). */
static struct ring *set_up(struct apus_dp_udp *u, struct ring *ring)
{
	APUS_DEFER_CANCEL;
	int rc = ring->uring.ring_fd < 0 ? create_ring(u->ready, ring) : 0;

	if (rc == 0 && syscall(SYS_io_uring_register, ring->uring.ring_fd,
			       IORING_REGISTER_ENABLE_RINGS, NULL, 0) != 0)
		rc = -errno;
	if (rc < 0) {
		fail_ring(u, ring, -rc);
		return NULL;
	}
	ring->thread = (pid_t)apus_thread_id();
	apus_counter_add(&u->q.counters.ring_switches, 1);
	return ring;
}

static bool has_ended(pid_t thread)
{
	return tgkill(getpid(), thread, 0) != 0 && errno == ESRCH;
}

/* Returns the calling thread's ring, or NULL if it can have none now. */
static struct ring *find_ring(struct apus_dp_udp *u)
{
	struct apus_dp_ready *r = u->ready;
	struct ring *const end = r->rings + RING_MAX;
	struct apus_mono now;

	for (struct ring *ring = r->rings; ring < end; ring++)
		if (ring->thread == (pid_t)apus_thread_id())
			return ring;
	now = apus_mono_now();
	if (apus_mono_before(now, r->next_setup)) {
		apus_warn_once(&r->has_warned,
			       "UDP port %u: more than %d threads receive in turns, so some do not "
			       "use the ring of io_uring. Poll the worker from fewer threads",
			       u->q.unicast_port, RING_MAX);
		return NULL;
	}
	for (struct ring *ring = r->rings; ring < end; ring++)
		if (!ring->thread)
			return set_up(u, ring);
	r->next_setup = apus_mono_add(now, SETUP_PAUSE_NS);
	for (struct ring *ring = r->rings; ring < end; ring++) {
		if (has_ended(ring->thread)) {
			close_ring(ring);
			return set_up(u, ring);
		}
	}
	return NULL;
}

/* --- which sockets are readable -------------------------------------------------------------- */

static void list(struct apus_dp_ready *r, uint8_t place)
{
	if (r->is_listed[place])
		return;
	r->is_listed[place] = true;
	r->readable[(uint8_t)(r->readable_first + r->readable_count++)] = place;
}

static uint64_t request_id(uint32_t serial, uint32_t place)
{
	return (uint64_t)serial << 8 | place;
}

/* Queues requests for new sockets, and cancels those of closed ones. False: not all have fitted. */
static bool queue_requests(const struct apus_dp_udp *u, struct ring *ring)
{
	for (uint32_t i = 0; i < APUS_DP_UDP_SOCKET_MAX; i++) {
		const struct apus_dp_udp_socket *s = &u->socket[i];
		struct io_uring_sqe *sqe;

		if (ring->serial[i] == s->serial)
			continue;
		if (io_uring_sq_space_left(&ring->uring) < 2)
			return false;
		if (ring->serial[i] && (sqe = io_uring_get_sqe(&ring->uring))) {
			io_uring_prep_cancel64(sqe, request_id(ring->serial[i], i), 0);
			io_uring_sqe_set_data64(sqe, 0);
		}
		if (s->serial && (sqe = io_uring_get_sqe(&ring->uring))) {
			io_uring_prep_poll_multishot(sqe, s->fd, POLLIN);
			io_uring_sqe_set_data64(sqe, request_id(s->serial, i));
		}
		ring->serial[i] = s->serial;
	}
	return true;
}

static void take_completions(struct apus_dp_ready *r, struct ring *ring)
{
	const struct io_uring_cqe *cqe;
	unsigned head, seen = 0;

	/* The macro's acquire of the tail pairs with the kernel's release, and the advance's release
	 * of the head with the kernel's acquire. */
	io_uring_for_each_cqe(&ring->uring, head, cqe)
	{
		const uint8_t place = (uint8_t)cqe->user_data;

		seen++;
		if (!cqe->user_data || cqe->user_data != request_id(ring->serial[place], place))
			continue;
		list(r, place);
		if (!(cqe->flags & IORING_CQE_F_MORE)) {
			ring->serial[place] = 0;
			ring->changes = 0;
		}
	}
	io_uring_cq_advance(&ring->uring, seen);
}

static bool has_news(const struct apus_dp_udp *u, const struct ring *ring)
{
	/* Relaxed: the kernel sets the flags, and the system call that follows orders the rest. */
	const unsigned flags = __atomic_load_n(ring->uring.sq.kflags, __ATOMIC_RELAXED);

	return (flags & (IORING_SQ_TASKRUN | IORING_SQ_CQ_OVERFLOW)) ||
	       ring->changes != u->socket_changes;
}

/* Enters the ring. If the kernel has not taken every request, all sockets count as readable, and the
 * next call submits the rest. After any other error, such as a lost completion, the ring is replaced. */
static void look(struct apus_dp_udp *u, struct ring *ring)
{
	const bool is_queued = ring->changes == u->socket_changes || queue_requests(u, ring);
	const int rc = io_uring_submit_and_get_events(&ring->uring);
	const bool is_whole = is_queued && rc >= 0 && io_uring_sq_ready(&ring->uring) == 0;

	apus_counter_add(&u->q.counters.syscalls, 1);
	ring->changes = is_whole ? u->socket_changes : 0;
	take_completions(u->ready, ring);
	for (uint32_t i = 0; !is_whole && i < u->socket_count; i++)
		list(u->ready, (uint8_t)i);
	if (rc < 0 && !apus_dp_uring_is_passing(rc))
		fail_ring(u, ring, -rc);
}

/* --- receiving ------------------------------------------------------------------------------- */

/* Reads each listed socket once. A socket stays listed until a call has emptied it. */
static int read_listed(struct apus_dp_udp *u, int max, struct apus_dp_rx *out)
{
	struct apus_dp_ready *r = u->ready;
	int n = 0;

	for (uint32_t left = r->readable_count; left > 0 && n < max; left--) {
		const uint8_t place = r->readable[r->readable_first++];
		struct apus_dp_udp_socket *s = &u->socket[place];

		r->readable_count--;
		r->is_listed[place] = false;
		if (s->fd < 0)
			continue;
		/* A header that stays empty shows that the socket is drained, without a second call. */
		s->guess = s->guess < 2 ? 2 : s->guess;
		s->is_drained = false;
		n += apus_dp_udp_receive(u, place, max - n, out + n);
		r->has_received[place] |= s->hot;
		if (!s->is_drained)
			list(r, place);
	}
	return n;
}

static APUS_NOINLINE int receive(struct apus_dp_udp *u, struct ring *ring, int max,
				 struct apus_dp_rx *out)
{
	struct apus_dp_ready *r = u->ready;
	int n = 0;

	if (r->readable_count && r->calls_to_look) {
		r->calls_to_look--;
		n = read_listed(u, max, out);
	}
	if (n > 0)
		return n;
	r->calls_to_look = (uint8_t)(u->config.group_poll_interval - 1);
	if (has_news(u, ring))
		look(u, ring);
	n = read_listed(u, max, out);
	/* The kernel may report only some sockets in one call, and those may be empty by now. */
	for (int i = 0; n == 0 && i < APUS_DP_UDP_SOCKET_MAX && ring->changes && has_news(u, ring);
	     i++) {
		look(u, ring);
		n = read_listed(u, max, out);
	}
	return n;
}

/* A receive call polls the NIC queue that last fed its socket, so those sockets take turns. */
static APUS_NOINLINE int poll_nic(struct apus_dp_udp *u, int max, struct apus_dp_rx *out)
{
	struct apus_dp_ready *r = u->ready;

	for (uint32_t i = 0; i < u->socket_count; i++) {
		r->last_polled = (uint8_t)((r->last_polled + 1u) % u->socket_count);
		if (r->has_received[r->last_polled] && u->socket[r->last_polled].fd >= 0)
			return apus_dp_udp_receive(u, r->last_polled, max, out);
	}
	return 0;
}

static APUS_NOINLINE bool change_thread(struct apus_dp_udp *u)
{
	struct ring *ring = find_ring(u);

	if (!ring) {
		apus_counter_add(&u->q.counters.foreign_calls, 1);
		return false;
	}
	u->ready->current = ring;
	return true;
}

static int ready_rx(struct apus_dp_queue *q, int max, struct apus_dp_rx *out)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);
	const struct apus_dp_ready *r = u->ready;

	if (APUS_UNLIKELY(apus_dp_udp_has_rest(u)))
		return apus_dp_udp_deliver(u, max, out);
	if (APUS_UNLIKELY(q->wanted_route) ||
	    (APUS_UNLIKELY(r->current->thread != (pid_t)apus_thread_id()) && !change_thread(u)))
		return apus_dp_udp_rx(u, max, out);
	if (r->readable_count || has_news(u, r->current))
		return receive(u, r->current, max, out);
	return APUS_UNLIKELY(u->config.busy_poll) ? poll_nic(u, max, out) : 0;
}

/* --- opening and closing --------------------------------------------------------------------- */

/* Closes the rings, and returns when the kernel has freed them. */
static void destroy(struct apus_dp_ready *r)
{
	APUS_DEFER_CANCEL;
	struct pollfd freed = {.fd = r->pipe_fds[0]};

	for (struct ring *ring = r->rings; ring < r->rings + RING_MAX; ring++)
		close_ring(ring);
	close(r->pipe_fds[1]);
	(void)TEMP_FAILURE_RETRY(poll(&freed, 1, FREE_WAIT_MS));
	close(r->pipe_fds[0]);
	free(r);
}

static void ready_close(struct apus_dp_queue *q)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);

	destroy(u->ready);
	apus_dp_uring_destroy_queue(u);
}

static const struct apus_dp_queue_ops ready_ops = {
	.rx = ready_rx,
	.release = apus_dp_udp_release,
	.tx = apus_dp_udp_tx,
	.join = apus_dp_udp_join,
	.leave = apus_dp_udp_leave,
	.fd = apus_dp_udp_fd,
	.end_fd = apus_dp_udp_end_fd,
	.overflows = apus_dp_udp_overflows,
	.drain_pause_ns = apus_dp_udp_drain_pause_ns,
	.set_interfaces = apus_dp_udp_set_interfaces,
	.close = ready_close,
};

/* The first ring is created here, so that a kernel which refuses it does so at once. */
int apus_dp_ready_attach(struct apus_dp_udp *u)
{
	struct apus_dp_ready *r = calloc(1, sizeof(*r));
	int rc;

	if (!r)
		return -ENOMEM;
	if (pipe2(r->pipe_fds, O_CLOEXEC) != 0) {
		rc = -errno;
		free(r);
		return rc;
	}
	(void)apus_close_on_fork(r->pipe_fds[0]);
	(void)apus_close_on_fork(r->pipe_fds[1]);
	for (int i = 0; i < RING_MAX; i++)
		r->rings[i].uring.ring_fd = -1;
	r->current = r->rings;
	rc = create_ring(r, r->current);
	if (rc == 0 && apus_dp_udp_reserve_buffers(u, 0) < 0)
		rc = -ENOMEM;
	if (rc < 0) {
		destroy(r);
		return rc;
	}
	u->ready = r;
	u->q.ops = &ready_ops;
	u->q.has_free_poll = !u->config.busy_poll;
	return 0;
}

/* --- one descriptor instead of sockets ------------------------------------------------------- */

bool apus_dp_ready_has_news(struct apus_dp_udp *u)
{
	return (u->ready->current->thread != (pid_t)apus_thread_id() && !change_thread(u)) ||
	       has_news(u, u->ready->current);
}

void apus_dp_ready_clear_news(struct apus_dp_udp *u)
{
	if (u->ready->current->thread == (pid_t)apus_thread_id())
		look(u, u->ready->current);
}

void apus_dp_ready_unwatch(struct apus_dp_udp *u)
{
	destroy(u->ready);
	u->socket[0].fd = -1;
	apus_dp_udp_destroy(u);
}

#else

bool apus_dp_ready_has_news(struct apus_dp_udp *)
{
	return true;
}

void apus_dp_ready_clear_news(struct apus_dp_udp *)
{
}

void apus_dp_ready_unwatch(struct apus_dp_udp *)
{
}

#endif
