/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sending through a thread of the kernel that polls a submission queue (IORING_SETUP_SQPOLL), so that a send is a copy
 * and a store: no system call, and what the kernel does to a datagram is done on that thread's core.
 *
 * What a caller gives is copied (it may change its memory when the call returns) into a slot: one datagram, or a run
 * that the kernel cuts up (UDP_SEGMENT). A slot is free again when its completion has been seen. The ring is another
 * than that of the receives, with the same thread, so that completions can be looked at whenever a slot is wanted.
 *
 * A plain call must not overtake what the thread still has. With no slot free, the sender therefore spins while the
 * thread makes progress. If it makes none, the sender may have its core, and sleeps until the thread has caught up.
 * After 0.2 s datagrams wait in the backlog instead. Only a queue without a backlog then makes plain calls.
 *
 * The result of a request comes later. What the kernel has refused is then sent from its slot by
 * plain calls, which give the host a socket of its own (lanes.c) and fill the backlog. Such a host is
 * sent to by plain calls, so that its datagrams stay in order, until that socket is found empty.
 */
#include "dataplane/io/udp/uring.h"

#ifdef APUS_HAVE_URING

#include "base/process_lock.h"
#include "dataplane/io/backlog.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>

#define SLOTS      64
#define SLOT_BYTES 65536

/* A lane is checked once in so many datagrams. If it is empty, its host returns to the thread. */
#define LANE_CHECK_DATAGRAMS 4096
/* So many requests are told the thread at once, so that it begins while we go on copying. */
#define SUBMIT_EVERY 8
/* Looks without progress before a send stops spinning; some tens of ns each. */
#define LOOKS_MAX 4000
/* When the queue is closed the thread may be asleep or without its core: waited for so often, so long. */
#define CLOSE_PAUSES   300
#define CLOSE_PAUSE_NS 1000000

struct slot {
	struct msghdr message;
	struct iovec iov;
	union apus_dp_sockaddr to;
	struct apus_dp_addr address;
	uint32_t piece_bytes;
	int16_t interface_idx;
	uint16_t count; /* datagrams; 0: the slot is free */
	union {
		struct cmsghdr align;
		uint8_t bytes[APUS_DP_UDP_CONTROL_BYTES];
	} control;
};

struct apus_dp_sqpoll {
	struct io_uring ring;
	uint8_t *memory; /* SLOT_BYTES each */
	uint32_t free_count;
	uint32_t unsubmitted;
	bool stalled;            /* the thread made no progress when it was waited for last */
	uint8_t free_idx[SLOTS]; /* a stack: the memory used last is still in the cache */
	struct slot slot[SLOTS];
};

static uint8_t *memory_of(const struct apus_dp_sqpoll *s, uint32_t idx)
{
	return s->memory + (size_t)idx * SLOT_BYTES;
}

/* --- completions ---------------------------------------------------------------------------------- */

/* Sends the datagrams of a refused request by plain calls, or keeps them in the backlog. */
static void send_singly(struct apus_dp_udp *u, const struct slot *slot)
{
	uint8_t *at = slot->iov.iov_base;
	size_t left = slot->iov.iov_len;

	for (int i = 0; i < slot->count; i++) {
		size_t bytes = left < slot->piece_bytes ? left : slot->piece_bytes;
		struct apus_dp_tx tx = {.to = slot->address,
					.interface_idx = slot->interface_idx,
					.iov_count = 1,
					.iov = {{at, bytes}}};

		if (apus_dp_backlog_holds(&u->q, &tx) ||
		    (apus_dp_udp_tx(&u->q, &tx, 1) == 0 && u->q.refused_count)) {
			u->q.refused_count = 0;
			apus_dp_backlog_keep(&u->q, &tx);
		}
		at += bytes;
		left -= bytes;
	}
}

/* The kernel is done with a slot. What it was handed has been counted as sent then. */
static void settle(struct apus_dp_udp *u, struct apus_dp_sqpoll *s, uint32_t idx, int result)
{
	struct slot *slot = &s->slot[idx];

	if (APUS_LIKELY(result >= 0)) {
		slot->count = 0;
		s->free_idx[s->free_count++] = (uint8_t)idx;
		return;
	}
	if (slot->count > 1 && apus_dp_udp_is_segment_refusal(-result)) {
		apus_dp_udp_learn_refusal(u, -result, &slot->address, slot->piece_bytes);
		send_singly(u, slot);
	} else if (apus_dp_udp_is_full(-result)) {
		/* The lane comes first, so that new datagrams do not go to the thread meanwhile. */
		const struct apus_dp_tx tx = {.to = slot->address,
					      .interface_idx = slot->interface_idx};

		if (!apus_dp_udp_lane_of(u, &tx))
			(void)apus_dp_udp_add_lane(u, &tx);
		send_singly(u, slot);
	} else {
		apus_counter_add(&u->q.counters.tx_dropped, slot->count);
	}
	slot->count = 0;
	s->free_idx[s->free_count++] = (uint8_t)idx;
}

static bool reap(struct apus_dp_udp *u, struct apus_dp_sqpoll *s)
{
	struct io_uring_cqe *cqe;
	unsigned head, seen = 0;

	/* Acquire of the tail inside the macro, release of the head below: as in uring.c. */
	io_uring_for_each_cqe(&s->ring, head, cqe)
	{
		if (cqe->user_data < SLOTS)
			settle(u, s, (uint32_t)cqe->user_data, cqe->res);
		seen++;
	}
	if (seen == 0)
		return false;
	io_uring_cq_advance(&s->ring, seen);
	s->stalled = false;
	u->q.is_stalled &= s->free_count < SLOTS;
	return true;
}

/* --- requests ------------------------------------------------------------------------------------- */

/* Tells the thread of what was queued; wakes it if it sleeps. */
static void submit(struct apus_dp_udp *u, struct apus_dp_sqpoll *s)
{
	if (apus_dp_uring_sleeps(&s->ring))
		apus_counter_add(&u->q.counters.syscalls, 1);
	/* Release of the tail inside, pairing with the thread's acquire: requests and slots before it; then a full
	 * fence before the look at whether it sleeps. */
	(void)io_uring_submit(&s->ring);
	s->unsubmitted = 0;
}

/* Waits until `count` slots are free. False: the thread does not get on. */
static bool await_slots(struct apus_dp_udp *u, struct apus_dp_sqpoll *s, uint32_t count)
{
	if (s->free_count < count && s->unsubmitted > 0)
		submit(u, s);
	for (int looks = 0; s->free_count < count && !s->stalled;) {
		apus_cpu_relax();
		looks = reap(u, s) ? 0 : looks + 1;
		s->stalled = looks == LOOKS_MAX;
	}
	return s->free_count >= count;
}

static uint32_t gather(const struct apus_dp_tx *tx, int count, uint8_t *out)
{
	uint8_t *at = out;

	for (int i = 0; i < count; i++)
		for (int k = 0; k < tx[i].iov_count; k++) {
			memcpy(at, tx[i].iov[k].iov_base, tx[i].iov[k].iov_len);
			at += tx[i].iov[k].iov_len;
		}
	return (uint32_t)(at - out);
}

static void fill_slot(struct apus_dp_udp *u, struct slot *slot, uint8_t *memory,
		      const struct apus_dp_tx *tx, int count)
{
	slot->count = (uint16_t)count;
	slot->piece_bytes = 0;
	for (int k = 0; k < tx->iov_count; k++)
		slot->piece_bytes += (uint32_t)tx->iov[k].iov_len;
	slot->address = tx->to;
	slot->interface_idx = tx->interface_idx;
	slot->iov = (struct iovec){memory, gather(tx, count, memory)};
	slot->message = (struct msghdr){
		.msg_name = &slot->to,
		.msg_namelen = apus_dp_udp_sockaddr(&tx->to, 0, &slot->to),
		.msg_iov = &slot->iov,
		.msg_iovlen = 1,
		.msg_control = slot->control.bytes,
	};
	apus_dp_udp_set_control(u, tx, count > 1 ? (uint16_t)slot->piece_bytes : 0, &slot->message);
}

/* Queues `count` datagrams as one request. False: it has to be done without the thread. */
static bool stage(struct apus_dp_udp *u, struct apus_dp_sqpoll *s, const struct apus_dp_tx *tx,
		  int count)
{
	/* There are as many entries as slots, and a slot is free only when its entry is done with. */
	struct io_uring_sqe *sqe = s->free_count ? io_uring_get_sqe(&s->ring) : NULL;
	uint32_t idx;

	if (!sqe)
		return false;
	idx = s->free_idx[--s->free_count];
	fill_slot(u, &s->slot[idx], memory_of(s, idx), tx, count);
	/* The kernel refuses what does not fit the socket's buffer at once, as it does plain calls. */
	io_uring_prep_sendmsg(sqe, 0, &s->slot[idx].message, MSG_DONTWAIT);
	sqe->flags |= IOSQE_FIXED_FILE;
	io_uring_sqe_set_data64(sqe, idx);
	if (++s->unsubmitted >= SUBMIT_EVERY)
		submit(u, s);
	apus_counter_add(&u->q.counters.tx, (uint64_t)count);
	apus_counter_add(&u->q.counters.tx_bytes, s->slot[idx].iov.iov_len);
	if (count > 1)
		apus_counter_add(&u->q.counters.tx_segmented, (uint64_t)count);
	return true;
}

/* True if a host is to be sent to by plain calls. */
static bool keeps_lane(struct apus_dp_udp *u, const struct apus_dp_tx *tx, int count)
{
	struct apus_dp_udp_lane *lane = apus_dp_udp_lane_of(u, tx);

	if (!lane)
		return false;
	lane->sent_count += (uint32_t)count;
	if (lane->sent_count < LANE_CHECK_DATAGRAMS)
		return true;
	lane->sent_count = 0;
	return apus_dp_backlog_holds(&u->q, tx) || !apus_dp_udp_close_idle_lane(u, lane);
}

/* True if the thread has yet to send a datagram on the route of `tx`. */
static bool holds_earlier(const struct apus_dp_sqpoll *s, const struct apus_dp_tx *tx)
{
	const struct apus_dp_addr route = apus_dp_route_of(tx);

	for (const struct slot *slot = s->slot; slot < s->slot + SLOTS; slot++) {
		const struct apus_dp_addr own = apus_dp_route_of(&(struct apus_dp_tx){
			.to = slot->address, .interface_idx = slot->interface_idx});

		if (slot->count && apus_dp_addr_equal(&own, &route))
			return true;
	}
	return false;
}

/* Returns false if the thread keeps datagrams that `tx` must not overtake. */
static bool await_earlier(struct apus_dp_udp *u, struct apus_dp_sqpoll *s,
			  const struct apus_dp_tx *tx)
{
	if (await_slots(u, s, SLOTS) || !holds_earlier(s, tx))
		return true;
	apus_dp_queue_drain(&u->q);
	return !holds_earlier(s, tx);
}

int apus_dp_sqpoll_tx(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int n)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);
	struct apus_dp_sqpoll *s = u->uring->sender;
	const uint64_t delayed = apus_counter_get(&q->counters.tx_delayed);
	int accepted = 0, count;
	bool is_plain;

	apus_dp_udp_age_refusals(u);
	for (int i = 0; i < n; i += count) {
		count = 1;
		if (!apus_dp_udp_sendable(u, &tx[i])) {
			apus_counter_add(&q->counters.tx_dropped, 1);
			continue;
		}
		count = n - i > 1 ? apus_dp_udp_run_length(u, &tx[i], n - i) : 1;
		reap(u, s);
		if (!await_slots(u, s, 1))
			apus_dp_queue_drain(q);
		is_plain = keeps_lane(u, &tx[i], count) || apus_dp_udp_options_of(&tx[i]) ||
			   !s->free_count;
		/* These datagrams belong behind those that the thread has, or that have just gone to the backlog. */
		if ((is_plain && !await_earlier(u, s, &tx[i]) && q->backlog) ||
		    apus_counter_get(&q->counters.tx_delayed) != delayed) {
			apus_dp_queue_refuse(q, n - i);
			break;
		}
		accepted += !is_plain && stage(u, s, &tx[i], count)
				    ? count
				    : apus_dp_udp_tx(q, &tx[i], count);
		if (q->refused_count) {
			q->refused_count += n - i - count;
			break;
		}
	}
	if (s->unsubmitted > 0)
		submit(u, s);
	if (s->free_count < SLOTS)
		apus_dp_backlog_watch(q);
	return accepted;
}

bool apus_dp_sqpoll_confirm(struct apus_dp_queue *q)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);
	struct apus_dp_sqpoll *s = u->uring->sender;

	reap(u, s);
	if (apus_dp_uring_is_stuck(&s->ring))
		submit(u, s);
	return s->free_count < SLOTS;
}

/* --- opening and closing -------------------------------------------------------------------------- */

static void destroy(struct apus_dp_sqpoll *s)
{
	if (s->ring.ring_fd >= 0)
		io_uring_queue_exit(&s->ring);
	if (s->memory)
		munmap(s->memory, (size_t)SLOTS * SLOT_BYTES);
	free(s);
}

static int create_ring(struct apus_dp_udp *u, int wq_fd, struct io_uring *ring)
{
	struct io_uring_params params = {
		.flags = IORING_SETUP_SQPOLL | IORING_SETUP_ATTACH_WQ,
		.wq_fd = (unsigned)wq_fd,
		.sq_thread_idle = APUS_DP_SQPOLL_IDLE_MS,
	};
	/* Twice the entries of completions: one a slot. */
	int rc = io_uring_queue_init_params(SLOTS, ring, &params);

	if (rc < 0) {
		ring->ring_fd = -1;
		return rc;
	}
	(void)io_uring_ring_dontfork(ring);
	(void)apus_close_on_fork(ring->ring_fd);
	return io_uring_register_files(ring, &u->socket[0].fd, 1);
}

int apus_dp_sqpoll_open(struct apus_dp_udp *u, int wq_fd, struct apus_dp_sqpoll **sqpoll_out)
{
	struct apus_dp_sqpoll *s = calloc(1, sizeof(*s));
	int rc;

	if (!s)
		return -ENOMEM;
	s->ring.ring_fd = -1;
	s->memory = apus_dp_udp_map((size_t)SLOTS * SLOT_BYTES);
	rc = s->memory ? create_ring(u, wq_fd, &s->ring) : -ENOMEM;
	if (rc < 0) {
		destroy(s);
		return rc;
	}
	for (uint32_t i = 0; i < SLOTS; i++) {
		s->free_idx[i] = (uint8_t)(SLOTS - 1 - i);
		if (!u->config.lazy_memory)
			*memory_of(s, i) = 0;
	}
	s->free_count = SLOTS;
	*sqpoll_out = s;
	return 0;
}

void apus_dp_sqpoll_close(struct apus_dp_udp *u, struct apus_dp_sqpoll *s)
{
	const struct timespec pause = {.tv_nsec = CLOSE_PAUSE_NS};

	if (!s)
		return;
	for (int i = 0; i < CLOSE_PAUSES && s->free_count < SLOTS; i++) {
		reap(u, s);
		if (s->free_count < SLOTS)
			nanosleep(&pause, NULL);
	}
	destroy(s);
}

#endif
