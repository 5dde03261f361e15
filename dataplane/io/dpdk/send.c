/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Datagrams into frames, and frames to the transmit queue of a pair; all under its claim.
 *
 * A sender that has the claim copies its parts once, straight behind the headers. What was staged,
 * or is heard by a queue of this port too, has been composed in a buffer before. A payload that
 * has a ticket is attached as an external buffer instead (region.h).
 */
#include "dataplane/io/dpdk/port.h"

#include "dataplane/io/dpdk/capture.h"
#include "dataplane/io/dpdk/region.h"

#include <apus/core.h>

#include <rte_ethdev.h>

/* Times a device that is full is offered the rest of a burst again. */
#define OFFERS 4
/* Buffers that chains leave in the pool. */
#define SPARE_FRAMES (8u * APUS_DPDK_BURST)
/* What fits behind headers in a buffer of any pool: none has less than 2 KiB. */
#define SHORT_MAX_BYTES (2048 - APUS_IP_HEADER_MAX_BYTES)

static inline uint32_t transmit(const struct apus_dpdk_pair *pair, struct rte_mbuf **frames,
				uint32_t count)
{
	return pair->sockets
		       ? apus_dpdk_xsk_tx(pair->sockets, frames, count)
		       : rte_eth_tx_burst(pair->device_id, pair->idx, frames, (uint16_t)count);
}

static APUS_COLD uint32_t capture_and_transmit(struct apus_dpdk_pair *pair,
					       struct rte_mbuf **frames, uint32_t count)
{
	apus_dpdk_capture_copy(pair, frames, count, true);
	count = transmit(pair, frames, count);
	apus_dpdk_capture_commit(pair, count);
	return count;
}

static inline uint32_t tx_burst(struct apus_dpdk_pair *pair, struct rte_mbuf **frames,
				uint32_t count)
{
	return APUS_UNLIKELY(pair->capture) ? capture_and_transmit(pair, frames, count)
					    : transmit(pair, frames, count);
}

/* Frames that the device refuses wait for the next send or poll. */
static void tx_flush(struct apus_dpdk_pair *pair)
{
	uint32_t sent = 0;

	for (int i = 0; i < OFFERS && sent < pair->tx_count; i++)
		sent += tx_burst(pair, pair->tx + sent, pair->tx_count - sent);
	pair->tx_count -= sent;
	pair->is_full = pair->tx_count > 0;
	if (APUS_UNLIKELY(pair->is_full))
		memmove(pair->tx, pair->tx + sent, pair->tx_count * sizeof(struct rte_mbuf *));
}

static void count_frame(struct apus_dpdk_pair *pair, uint32_t bytes, bool is_offloaded)
{
	apus_counter_add(&pair->counters.tx_frames, 1);
	apus_counter_add(&pair->counters.tx_bytes, bytes);
	if (APUS_UNLIKELY(is_offloaded))
		apus_counter_add(&pair->counters.tx_offloaded, 1);
}

/* Lets the driver adapt a frame to its offloads, as ENA must. False: it cannot be sent. */
static inline bool prepare(const struct apus_dpdk_pair *pair, struct rte_mbuf *m)
{
	return APUS_LIKELY(!pair->is_deaf) &&
	       (pair->sockets || rte_eth_tx_prepare(pair->device_id, pair->idx, &m, 1) == 1);
}

static void tx_frame(struct apus_dpdk_pair *pair, struct rte_mbuf *m)
{
	if (APUS_UNLIKELY(!prepare(pair, m))) {
		apus_counter_add(&pair->counters.tx_refused, 1);
		rte_pktmbuf_free(m);
		return;
	}
	count_frame(pair, m->pkt_len, m->ol_flags & RTE_MBUF_F_TX_OFFLOAD_MASK);
	if (APUS_UNLIKELY(pair->tx_count == APUS_ARRAY_LENGTH(pair->tx))) {
		apus_counter_add(&pair->counters.tx_full, 1);
		rte_pktmbuf_free(m);
		return;
	}
	pair->tx[pair->tx_count++] = m;
	if (pair->tx_count % APUS_DPDK_BURST == 0)
		tx_flush(pair);
}

/* rte_pktmbuf_alloc() without its search for a cache of this thread, which our pools do not have. */
static inline struct rte_mbuf *take_frame(struct apus_dpdk_pair *pair)
{
	void *m;

	if (rte_mempool_generic_get(pair->pool, &m, 1, NULL) != 0)
		return NULL;
	rte_pktmbuf_reset(m);
	return m;
}

static struct rte_mbuf *own_frame(struct apus_dpdk_pair *pair)
{
	struct rte_mbuf *m = take_frame(pair);

	if (!m)
		apus_counter_add(&pair->counters.tx_no_buffer, 1);
	return m;
}

/* What the device is to fill in, which it finds by these lengths. */
static void set_offloads(struct rte_mbuf *m, const struct apus_ip_frame *f, uint16_t family)
{
	if (!f->flags)
		return;
	m->l2_len = f->link_bytes;
	m->l3_len = f->network_bytes;
	m->ol_flags |= family == AF_INET ? RTE_MBUF_F_TX_IPV4 : RTE_MBUF_F_TX_IPV6;
	if (f->flags & APUS_IP_TX_IPV4_CHECKSUM)
		m->ol_flags |= RTE_MBUF_F_TX_IP_CKSUM;
	if (f->flags & APUS_IP_TX_UDP_CHECKSUM)
		m->ol_flags |= RTE_MBUF_F_TX_UDP_CKSUM;
}

/* The frames of a datagram, each put together in a buffer of the pair's. */
static void send_copied(struct apus_dpdk_pair *pair, struct apus_ip *ip, struct apus_ip_send *send)
{
	struct apus_ip_frame f = {0};

	do {
		struct rte_mbuf *m = own_frame(pair);
		uint8_t *at;

		if (!m)
			return;
		at = rte_pktmbuf_mtod(m, uint8_t *);
		(void)apus_ip_send_next(ip, send, at, &f);
		/* The pool may have less room than the MTU, if the device's arguments say so. */
		if (!rte_pktmbuf_append(m, (uint16_t)(f.header_bytes + f.payload_bytes))) {
			apus_counter_add(&pair->counters.tx_no_buffer, 1);
			rte_pktmbuf_free(m);
			return;
		}
		apus_ip_gather(send->parts, send->part_count, f.payload_offset, f.payload_bytes,
			       at + f.header_bytes);
		set_offloads(m, &f, send->to.family);
		tx_frame(pair, m);
	} while (f.payload_offset + f.payload_bytes < send->payload_bytes);
}

static void append(struct rte_mbuf *m, struct iovec part)
{
	memcpy(rte_pktmbuf_mtod_offset(m, void *, m->data_len), part.iov_base, part.iov_len);
	m->data_len += (uint16_t)part.iov_len;
}

/* A datagram that fits one frame, as a chain: all headers, the payload where it lies, and what
 * follows that, if anything. */
static void send_attached(struct apus_dpdk_pair *pair, struct apus_ip_send *send,
			  struct apus_dp_ticket *ticket)
{
	uint32_t count = send->part_count - 1 + apus_dpdk_region_buffers(ticket, send->parts[1]);
	struct rte_mbuf *m[APUS_DPDK_CHAIN_MAX];
	struct apus_ip_frame f = {0};

	if (rte_pktmbuf_alloc_bulk(pair->pool, m, count) != 0) {
		apus_counter_add(&pair->counters.tx_no_buffer, 1);
		return;
	}
	(void)apus_ip_send_next(pair->ip, send, rte_pktmbuf_mtod(m[0], uint8_t *), &f);
	m[0]->data_len = (uint16_t)f.header_bytes;
	m[0]->pkt_len = f.header_bytes + f.payload_bytes;
	m[0]->nb_segs = (uint16_t)count;
	append(m[0], send->parts[0]);
	apus_dpdk_region_attach(m + 1, ticket, send->parts[1]);
	if (send->part_count == 3)
		append(m[count - 1], send->parts[2]);
	for (uint32_t i = 1; i < count; i++)
		m[i - 1]->next = m[i];
	apus_counter_add(&pair->counters.tx_attached, 1);
	set_offloads(m[0], &f, send->to.family);
	tx_frame(pair, m[0]);
}

/* To queues of this process: our own address, or members of the group. */
static void send_local(struct apus_dpdk_pair *pair, struct apus_dpdk_queue *q,
		       const struct apus_dpdk_staged *s, const uint8_t *payload)
{
	struct apus_ip_endpoint from = pair->port->own[s->link][s->to.family == AF_INET6];
	struct apus_dpdk_item item = {
		.bytes = payload,
		.length = s->length,
		.hold = {.frame = s->frame,
			 .large = s->large,
			 .assembly_idx = -1,
			 .pair_idx = pair->idx},
	};
	uint32_t n;

	from.port = s->from_port;
	item.from = apus_dpdk_addr(&from);
	n = apus_dpdk_plain_deliver(pair, s->link, &s->to, &item, NULL);
	n += s->link == 0 ? apus_dpdk_steer(pair, &s->to, q, &item) : 0;
	apus_counter_add(&pair->counters.local, n);
}

static bool is_for_many(const struct apus_ip *ip, const struct apus_ip_endpoint *to)
{
	return apus_ip_is_multicast(to) || apus_ip_is_broadcast(ip, to);
}

static bool is_heard_here(const struct apus_dpdk_queue *q, const struct apus_dp_addr *group)
{
	const struct apus_dp_members *all = &q->port->members;

	for (uint32_t i = apus_dp_members_seek(all, group); apus_dp_members_is(all, i, group); i++)
		if (all->at[i].owner != q->place_idx)
			return true;
	return q->port->binding_count && apus_dpdk_plain_find(q->port, q->link, group);
}

/* A driver may keep a whole chain for each descriptor, and frees only when it is given more: chains
 * must leave buffers for that. Not as many as are left when both of a card's rings are full, which
 * is how some drivers always have them. */
static bool has_frames_to_spare(const struct rte_mempool *pool)
{
	return rte_mempool_avail_count(pool) > RTE_MIN(pool->size / 4, SPARE_FRAMES);
}

static bool may_attach(const struct apus_dpdk_queue *q, const struct apus_dp_tx *tx,
		       uint32_t length)
{
	return (tx->iov_count == 2 || tx->iov_count == 3) && tx->ticket &&
	       length <= q->frame_payload_bytes[tx->to.family == AF_INET6] &&
	       length - tx->iov[1].iov_len <= SHORT_MAX_BYTES && has_frames_to_spare(q->home->pool);
}

__attribute__((noinline)) static enum apus_dpdk_gathered send_anywhere(struct apus_dpdk_queue *q,
								       const struct apus_dp_tx *tx)
{
	struct apus_dpdk_pair *pair = q->home;
	struct apus_ip *ip = pair->engines[q->link];
	struct apus_ip_endpoint to = apus_dpdk_endpoint(&tx->to);
	uint32_t length = apus_dpdk_length(tx);
	struct apus_ip_send send;
	int rc;

	if (length > APUS_DP_DATAGRAM_MAX_BYTES || apus_ip_is_own(ip, &to) ||
	    (is_for_many(ip, &to) && q->loop && is_heard_here(q, &tx->to)))
		return APUS_DPDK_COMPOSE;
	rc = apus_ip_try_send(ip, &to, q->q.unicast_port, tx->iov, tx->iov_count, true, pair->now,
			      &send);
	if (rc == APUS_IP_WAIT)
		return APUS_DPDK_WAIT;
	if (rc == 0 && may_attach(q, tx, length))
		send_attached(pair, &send, tx->ticket);
	else if (rc == 0)
		send_copied(pair, ip, &send);
	else if (rc != APUS_EAGAIN)
		apus_counter_add(&pair->counters.tx_refused, 1);
	apus_counter_add(&q->q.counters.tx_bytes, length);
	return APUS_DPDK_DONE;
}

static void describe_frame(struct rte_mbuf *m, const struct apus_ip_frame *f)
{
	m->pkt_len = m->data_len = (uint16_t)(f->header_bytes + f->payload_bytes);
	m->ol_flags = 0;
	set_offloads(m, f, AF_INET);
}

enum apus_dpdk_gathered apus_dpdk_send_gathered(struct apus_dpdk_queue *q,
						const struct apus_dp_tx *tx)
{
	struct apus_dpdk_pair *pair = q->home;
	struct apus_ip_endpoint to = apus_dpdk_endpoint(&tx->to);
	struct rte_mbuf *m;
	struct apus_ip_frame f;

	if (!pair->spare)
		pair->spare = take_frame(pair);
	m = pair->spare;
	if (!m || tx->iov_count != 1 || tx->iov[0].iov_len > SHORT_MAX_BYTES ||
	    !apus_ip_send_again(pair->engines[q->link], &to, q->q.unicast_port, tx->iov, pair->now,
				rte_pktmbuf_mtod(m, uint8_t *), &f))
		return send_anywhere(q, tx);
	pair->spare = NULL;
	describe_frame(m, &f);
	tx_frame(pair, m);
	apus_counter_add(&q->q.counters.tx_bytes, f.payload_bytes);
	return APUS_DPDK_DONE;
}

static void stamp_spare(struct apus_dpdk_pair *pair)
{
	uint8_t *frame = rte_pktmbuf_mtod(pair->spare, uint8_t *);

	apus_ip_stamp(pair->ip, &pair->prepared, pair->now, frame);
	describe_frame(pair->spare, &pair->prepared.frame);
	pair->ready_payload = frame + pair->prepared.frame.header_bytes;
}

static void keep(struct apus_dpdk_pair *pair, struct rte_mbuf *m)
{
	rte_pktmbuf_free(pair->kept);
	pair->kept = m;
}

void apus_dpdk_make_ready(struct apus_dpdk_queue *q)
{
	struct apus_dpdk_pair *pair = q->home;
	struct apus_ip_endpoint to = apus_dpdk_endpoint(&q->lone_to);

	if (!pair->spare || q->lone_bytes > SHORT_MAX_BYTES ||
	    !apus_ip_prepare(pair->ip, &to, q->q.unicast_port, q->lone_bytes, &pair->prepared))
		return;
	keep(pair, NULL); /* its headers may be others */
	stamp_spare(pair);
	pair->ready_for = q;
}

/* Keeps the spare, which has been sent. The frame before it, if the device has let go of that, has
 * all headers of the next but for its id, and becomes the spare. */
static inline bool swap_with_kept(struct apus_dpdk_pair *pair)
{
	struct rte_mbuf *m = pair->kept;
	uint8_t *frame;

	if (APUS_UNLIKELY(!m || rte_mbuf_refcnt_read(m) != 1))
		return false;
	frame = rte_pktmbuf_mtod(m, uint8_t *);
	pair->kept = pair->spare;
	pair->spare = m;
	pair->ready_payload = frame + pair->prepared.frame.header_bytes;
	apus_ip_restamp(pair->ip, &pair->prepared, pair->now, frame);
	return true;
}

static APUS_NOINLINE bool replace_spare(struct apus_dpdk_pair *pair)
{
	if (pair->enters_kernel)
		keep(pair, pair->spare);
	pair->spare = take_frame(pair);
	if (pair->spare)
		stamp_spare(pair);
	return pair->spare;
}

/* It goes with the next burst. */
static APUS_COLD void spare_is_refused(struct apus_dpdk_pair *pair)
{
	rte_mbuf_refcnt_set(pair->spare, 1);
	tx_frame(pair, pair->spare);
	pair->spare = NULL;
}

bool apus_dpdk_send_ready(struct apus_dpdk_queue *q, struct apus_dp_rest rest, uint64_t sum)
{
	struct apus_dpdk_pair *pair = q->home;
	const struct apus_ip_frame *f = &pair->prepared.frame;
	bool is_sent;

	apus_ip_complete(pair->ip, &pair->prepared, pair->ready_payload, rest.from,
			 rest.offset_bytes, rest.bytes, sum);
	/* Behind a system call each line of code is fetched anew, the pool's and the headers' too. In
	 * a driver that only copies, counting references would wait for the copy. */
	rte_mbuf_refcnt_set(pair->spare, pair->enters_kernel ? 2 : 1);
	is_sent = prepare(pair, pair->spare) && tx_burst(pair, &pair->spare, 1) == 1;
	apus_counter_add(&q->q.counters.tx_bytes, f->payload_bytes);
	if (APUS_UNLIKELY(!is_sent)) {
		spare_is_refused(pair);
		return false;
	}
	count_frame(pair, f->header_bytes + f->payload_bytes, f->flags);
	return APUS_LIKELY(swap_with_kept(pair)) || replace_spare(pair);
}

void apus_dpdk_send_composed(struct apus_dpdk_queue *q, const struct apus_dpdk_staged *s)
{
	struct apus_dpdk_pair *pair = q->home;
	struct apus_ip *ip = pair->engines[s->link];
	const uint8_t *payload = s->frame ? rte_pktmbuf_mtod(s->frame, uint8_t *) : s->large->bytes;
	struct apus_ip_endpoint to = apus_dpdk_endpoint(&s->to);
	struct apus_dpdk_hold hold = {
		.frame = s->frame, .large = s->large, .assembly_idx = -1, .pair_idx = pair->idx};
	struct iovec part = {(void *)(uintptr_t)payload, s->length};
	bool own = apus_ip_is_own(ip, &to);
	struct apus_ip_send send;
	int rc = APUS_EAGAIN;

	if (own || (q->loop && is_for_many(ip, &to)))
		send_local(pair, q, s, payload);
	if (!own && !(s->to.marks & APUS_DP_HOST_ONLY))
		rc = apus_ip_try_send(ip, &to, s->from_port, &part, 1,
				      q->waiting_count < s->waiting_max, pair->now, &send);
	if (rc == APUS_IP_WAIT) {
		q->waiting[q->waiting_count++] = *s;
		pair->has_waiting = true;
		return;
	}
	if (rc == 0)
		send_copied(pair, ip, &send);
	else if (rc != APUS_EAGAIN)
		apus_counter_add(&pair->counters.tx_refused, 1);
	apus_dpdk_hold_drop(pair->port, &hold);
}

void apus_dpdk_send_waiting(struct apus_dpdk_queue *q, bool can_wait)
{
	const uint32_t count = q->waiting_count;

	q->waiting_count = 0;
	for (uint32_t i = 0; i < count; i++) {
		struct apus_dpdk_staged s = q->waiting[i];

		s.waiting_max = can_wait ? s.waiting_max : 0;
		apus_dpdk_send_composed(q, &s);
	}
}

static APUS_COLD void send_all_waiting(struct apus_dpdk_pair *pair)
{
	pair->has_waiting = false;
	for (uint32_t i = 0; i < pair->port->queue_count; i++)
		if (pair->port->queue[i] && pair->port->queue[i]->home == pair)
			apus_dpdk_send_waiting(pair->port->queue[i], true);
}

static void send_of_engine(struct apus_dpdk_pair *pair, struct apus_ip *ip)
{
	struct apus_ip_send send;
	const uint8_t *frame;
	uint32_t bytes;

	while ((frame = apus_ip_next_control(ip, &bytes))) {
		struct rte_mbuf *m = own_frame(pair);
		char *at = m ? rte_pktmbuf_append(m, (uint16_t)bytes) : NULL;

		if (at) {
			memcpy(at, frame, bytes);
			tx_frame(pair, m);
		} else {
			rte_pktmbuf_free(m);
		}
	}
	while (apus_ip_next_parked(ip, pair->now, &send))
		send_copied(pair, ip, &send);
	if (APUS_UNLIKELY(pair->has_waiting) && apus_ip_take_wait_end(ip))
		send_all_waiting(pair);
}

void apus_dpdk_send_pending(struct apus_dpdk_pair *pair)
{
	pair->ready_for = NULL;
	for (uint32_t link = 0; link < pair->link_count; link++)
		send_of_engine(pair, pair->engines[link]);
	if (pair->tx_count)
		tx_flush(pair);
	if (!pair->spare)
		pair->spare = take_frame(pair);
}

/* In turns of a few each, so that no queue keeps the others waiting. */
void apus_dpdk_send_staged(struct apus_dpdk_pair *pair)
{
	bool more = true;
	uint32_t place;

	while (more) {
		more = false;
		for (uint32_t i = 0; i < pair->port->queue_count; i++) {
			struct apus_dpdk_queue *q = pair->port->queue[i];

			if (!q || q->home != pair)
				continue;
			for (int n = 0; n < APUS_DPDK_BURST; n++) {
				if (!apus_dpdk_ring_peek(&q->outbox, &place))
					break;
				apus_dpdk_send_composed(q, &q->outbox_items[place]);
				apus_dpdk_ring_pop(&q->outbox);
				more = n == APUS_DPDK_BURST - 1 || more;
			}
		}
	}
	apus_dpdk_send_pending(pair);
}
