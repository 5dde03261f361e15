/* SPDX-License-Identifier: Apache-2.0 */
/* The datagrams of plain UDP ports; see plain.h. */
#include "dataplane/io/dpdk/plain.h"

#include <apus/core.h>
#include <stdio.h>
#include <sys/mman.h>

/* Precedes a datagram in a ring. */
struct record {
	uint32_t bytes; /* with the datagram; 0: the next record is at the ring's start */
	uint32_t length;
	struct apus_dp_plain_stream *stream; /* NULL: it is discarded */
	struct apus_dp_addr from;
	struct apus_dpdk_stamp stamp;
};

static uint32_t record_bytes(uint32_t length)
{
	return RTE_ALIGN_CEIL((uint32_t)sizeof(struct record) + length, alignof(struct record));
}

static struct record *record_at(const struct apus_dpdk_plain_ring *r, uint32_t offset)
{
	return (struct record *)(void *)(r->memory + offset);
}

static struct apus_dpdk_plain_queue *of(struct apus_dp_plain_queue *queue)
{
	return (struct apus_dpdk_plain_queue *)queue;
}

/* ---- under the claim --------------------------------------------------------------------------- */

/* Returns the offset for a record, or -1 if the ring is full. An owner that has the claim starts an empty ring
 * anew, which keeps a feed within a few cache lines. */
static int64_t reserve(struct apus_dpdk_plain_ring *r, uint32_t ring_bytes, uint32_t bytes,
		       bool is_owner)
{
	/* Relaxed: T is the claim's. Acquire: H, the owner has read what it has given back. */
	const uint32_t tail = atomic_load_explicit(&r->tail, memory_order_relaxed);
	const uint32_t head = atomic_load_explicit(&r->head, memory_order_acquire);

	if (is_owner && head == tail) {
		/* Relaxed: H; the claim orders it for the next producer. */
		atomic_store_explicit(&r->head, r->read = 0, memory_order_relaxed);
		return 0;
	}
	if (tail < head)
		return head - tail > bytes ? (int64_t)tail : -1;
	if (ring_bytes - tail >= bytes + sizeof(struct record))
		return tail;
	if (head <= bytes)
		return -1;
	record_at(r, tail)->bytes = 0;
	return 0;
}

static void announce(struct apus_dpdk_pair *pair, struct apus_dpdk_plain_queue *q)
{
	struct apus_dpdk_plain_net *net = apus_dpdk_plain_net_of(q);

	/* N: seq_cst, after T; pairs with the owner, who clears it before it reads T. */
	if (atomic_exchange(&q->is_announced, true))
		return;
	/* L: seq_cst, both; they pair with take_arrivals(), and precede A1 in wake(). */
	q->next_arrived = atomic_load(&net->arrived);
	while (!atomic_compare_exchange_weak(&net->arrived, &q->next_arrived, q))
		continue;
	pair->channel[net->queue->place_idx]->has_news = pair->has_news = true;
}

static void put(struct apus_dpdk_pair *pair, const struct apus_dpdk_binding *b,
		const struct apus_dpdk_item *item, const struct rte_mbuf *frame)
{
	struct apus_dpdk_plain_queue *q = b->queue;
	struct apus_dpdk_queue *poller = apus_dpdk_plain_net_of(q)->queue;
	struct apus_dpdk_plain_ring *r = &q->rings[pair->idx];
	const bool is_owner = pair->poller == poller;
	const uint32_t bytes = record_bytes(item->length);
	const int64_t at = reserve(r, q->ring_bytes, bytes, is_owner);
	struct record *record;

	if (at < 0) {
		/* Relaxed: see the member. */
		atomic_fetch_add_explicit(&b->stream->dropped, 1, memory_order_relaxed);
		return;
	}
	record = record_at(r, (uint32_t)at);
	*record = (struct record){bytes, item->length, b->stream, item->from,
				  apus_dpdk_stamps_take(poller, frame, is_owner, pair->now.ns)};
	memcpy(record + 1, item->bytes, item->length);
	if (is_owner) {
		/* Relaxed: T; the worker lock orders it for the owner, and the claim for producers. */
		atomic_store_explicit(&r->tail, (uint32_t)at + bytes, memory_order_relaxed);
		poller->arrivals++;
		pair->has_handed_over = true;
		q->base.on_arrival(&q->base);
	} else {
		/* T: seq_cst, pairs with next_record(), and precedes N. */
		atomic_store(&r->tail, (uint32_t)at + bytes);
		announce(pair, q);
	}
}

/* A stream of unicast has no address, and so it gets broadcasts too. */
static struct apus_dp_addr stream_address(const struct apus_dp_addr *to)
{
	struct apus_dp_addr key = {.family = to->family, .port = to->port};

	if (apus_dp_addr_is_multicast(to))
		memcpy(key.ip, to->ip, sizeof(key.ip));
	return key;
}

struct apus_dpdk_binding *apus_dpdk_plain_find(struct apus_dp_port *port, uint8_t link,
					       const struct apus_dp_addr *to)
{
	const struct apus_dp_addr key = stream_address(to);
	struct apus_dpdk_binding *b = *apus_dpdk_bindings_of(port, &key);

	while (b && (b->link != link || !apus_dp_addr_equal(&b->stream->to, &key)))
		b = b->next;
	return b;
}

bool apus_dpdk_plain_deliver(struct apus_dpdk_pair *pair, uint8_t link,
			     const struct apus_dp_addr *to, const struct apus_dpdk_item *item,
			     const struct rte_mbuf *frame)
{
	const struct apus_dpdk_binding *first = apus_dpdk_plain_find(pair->port, link, to);

	for (const struct apus_dpdk_binding *b = first; b; b = b->next) {
		const struct apus_dp_plain_stream *s = b->stream;

		if (b->link == link && apus_dp_addr_equal(&s->to, &first->stream->to) &&
		    (!s->source.family || apus_dp_addr_same_host(&s->source, &item->from)))
			put(pair, b, item, frame);
	}
	return first;
}

/* ---- the owner --------------------------------------------------------------------------------- */

/* Returns the first record from `*offset` on that is not discarded, and moves `*offset` to it. */
static struct record *next_record(const struct apus_dpdk_plain_ring *r, uint32_t *offset)
{
	/* T: seq_cst, pairs with put(). */
	for (const uint32_t tail = atomic_load(&r->tail); *offset != tail;) {
		struct record *record = record_at(r, *offset);

		if (record->bytes && record->stream)
			return record;
		*offset = record->bytes ? *offset + record->bytes : 0;
	}
	return nullptr;
}

void apus_dpdk_plain_discard(struct apus_dpdk_plain_queue *q,
			     const struct apus_dp_plain_stream *stream)
{
	for (struct apus_dpdk_plain_ring *r = q->rings; r < q->rings + q->ring_count; r++) {
		struct record *record;

		for (uint32_t at = r->read; (record = next_record(r, &at)); at += record->bytes)
			if (record->stream == stream)
				record->stream = nullptr;
	}
}

static bool has_datagram(struct apus_dp_plain_queue *queue)
{
	struct apus_dpdk_plain_queue *q = of(queue);

	for (uint32_t i = 0; i < q->ring_count; i++)
		if (next_record(&q->rings[i], &q->rings[i].read))
			return true;
	return false;
}

static int take_arrivals(struct apus_dpdk_plain_net *net)
{
	int count = 0;

	/* L: seq_cst, both; they pair with announce(), and follow A1 in the queue's receive. */
	if (!atomic_load(&net->arrived))
		return 0;
	for (struct apus_dpdk_plain_queue *q = atomic_exchange(&net->arrived, nullptr), *next; q;
	     q = next, count++) {
		next = q->next_arrived;
		/* N: seq_cst, pairs with announce(). */
		atomic_store(&q->is_announced, false);
		q->base.on_arrival(&q->base);
	}
	return count;
}

static int poll_net(struct apus_dp_plain_net *base, struct apus_mono now)
{
	struct apus_dpdk_plain_net *net = (struct apus_dpdk_plain_net *)base;
	struct apus_dpdk_queue *q = net->queue;
	struct apus_dp_rx none;

	q->arrivals = 0;
	q->q.now = now;
	apus_dp_queue_rx(&q->q, 0, &none);
	return (int)q->arrivals + take_arrivals(net);
}

/* Another pair comes first each time, so that none can starve the others. */
static uint32_t lend(struct apus_dpdk_plain_queue *q, uint32_t max, struct apus_dp_plain_rx *out)
{
	struct apus_dpdk_queue *poller = apus_dpdk_plain_net_of(q)->queue;
	uint32_t n = 0;

	for (uint32_t i = 0; i < q->ring_count && n < max; i++) {
		struct apus_dpdk_plain_ring *r = &q->rings[q->next_ring];
		const struct record *record;

		q->next_ring = q->next_ring + 1 < q->ring_count ? q->next_ring + 1 : 0;
		for (; n < max && (record = next_record(r, &r->read)); n++) {
			apus_dp_udp_sockaddr(&record->from, 0, &out[n].from);
			out[n].stream = record->stream;
			out[n].bytes = (const uint8_t *)(record + 1);
			out[n].length = record->length;
			out[n].received_ns = apus_dpdk_stamps_time(poller, record->stamp).ns;
			r->read += record->bytes;
		}
	}
	return n;
}

static uint32_t receive(struct apus_dp_plain_queue *queue, bool polls, uint32_t max,
			struct apus_dp_plain_rx *out)
{
	struct apus_dpdk_plain_queue *q = of(queue);
	const struct apus_dpdk_queue *poller = apus_dpdk_plain_net_of(q)->queue;
	uint32_t n;

	for (uint32_t i = 0; i < q->ring_count; i++)
		/* Release: H, pairs with reserve(). */
		atomic_store_explicit(&q->rings[i].head, q->rings[i].read, memory_order_release);
	n = lend(q, max, out);
	/* A datagram of this queue may wait behind a whole ring of others. */
	for (uint32_t seen = 0; n == 0 && polls;) {
		poll_net(queue->net, (struct apus_mono){});
		n = lend(q, max, out);
		seen += poller->is_behind ? APUS_DPDK_POLL_FRAMES : APUS_DPDK_BURST;
		polls = (poller->is_behind || poller->arrivals) &&
			seen < poller->port->device.rx_ring_frames;
	}
	return n;
}

static int send_datagram(struct apus_dp_plain_queue *queue, const struct apus_dp_addr *to,
			 struct iovec payload)
{
	const struct apus_dpdk_binding *from = of(queue)->sender;
	struct apus_dpdk_queue *q = apus_dpdk_plain_net_of(of(queue))->queue;
	const struct apus_dp_tx tx = {
		.to = *to, .interface_idx = -1, .iov_count = 1, .iov = {payload}};

	q->q.unicast_port = from->stream->to.port;
	q->link = from->link;
	/* A port of this process gets the pair's time as that of the reception. */
	q->now = apus_quick_mono(&q->clock);
	return q->q.ops->tx(&q->q, &tx, 1) == 1 ? 0 : APUS_EAGAIN;
}

static uint64_t missed_frames(struct apus_dp_port *port)
{
	uint64_t missed;

	pthread_mutex_lock(&port->nic.lock);
	missed = apus_dpdk_device_missed(&port->device);
	pthread_mutex_unlock(&port->nic.lock);
	return missed;
}

static void measure(struct apus_dp_plain_queue *queue, struct apus_dp_plain_usage *sum)
{
	const struct apus_dpdk_plain_queue *q = of(queue);

	for (uint32_t i = 0; i < q->ring_count; i++) {
		/* Relaxed, both: T and H, for an estimate. */
		const uint32_t head = atomic_load_explicit(&q->rings[i].head, memory_order_relaxed);
		const uint32_t tail = atomic_load_explicit(&q->rings[i].tail, memory_order_relaxed);

		sum->waiting_bytes += tail - head + (tail < head ? q->ring_bytes : 0);
	}
	sum->missed += missed_frames(apus_dpdk_plain_net_of(q)->queue->port) - q->missed_before;
}

/* ---- opening and closing ----------------------------------------------------------------------- */

static void free_queue(struct apus_dpdk_plain_queue *q)
{
	for (uint32_t i = 0; i < q->ring_count; i++)
		munmap(q->rings[i].memory, q->ring_bytes);
	free(q);
}

static void close_queue(struct apus_dp_plain_queue *queue)
{
	take_arrivals(apus_dpdk_plain_net_of(of(queue)));
	free_queue(of(queue));
}

/* A declared length has its pages from the start. The default size gets them as bursts need them. */
static bool add_ring(struct apus_dpdk_plain_queue *q, bool is_declared)
{
	uint8_t *memory =
		mmap(nullptr, q->ring_bytes, PROT_READ | PROT_WRITE,
		     MAP_PRIVATE | MAP_ANONYMOUS | (is_declared ? MAP_POPULATE : 0), -1, 0);

	if (memory == MAP_FAILED)
		return false;
	if (!is_declared)
		madvise(memory, q->ring_bytes, MADV_NOHUGEPAGE);
	memory[0] = 0;
	q->rings[q->ring_count++].memory = memory;
	return true;
}

static int open_queue(struct apus_dp_plain_net *base, uint32_t length, char *why, size_t why_bytes,
		      struct apus_dp_plain_queue **queue_out)
{
	const struct apus_dpdk_plain_net *net = (struct apus_dpdk_plain_net *)base;
	const struct apus_dpdk_device *d = &net->queue->port->device;
	const size_t bytes = sizeof(struct apus_dpdk_plain_queue) +
			     d->queue_count * sizeof(struct apus_dpdk_plain_ring);
	struct apus_dpdk_plain_queue *q;

	/* A burst waits in the NIC's ring while no thread polls. */
	if (length > d->rx_ring_frames) {
		snprintf(why, why_bytes,
			 "queue_length is %u, but the receive ring of %s holds %u frames; raise "
			 "dpdk.rx_descriptors, or lower queue_length",
			 length, d->name, d->rx_ring_frames);
		return APUS_ELIMIT;
	}
	q = aligned_alloc(APUS_CACHE_LINE, bytes);
	if (!q)
		return APUS_ENOMEM;
	memset(q, 0, bytes);
	q->base.net = base;
	/* Beside what waits, a burst is lent, and the ring's end may be too short for a record. */
	q->ring_bytes = 2 * record_bytes(APUS_DP_DATAGRAM_MAX_BYTES) +
			(length ? (length + APUS_DP_PLAIN_BURST) * record_bytes(d->mtu_bytes)
				: net->default_bytes);
	q->missed_before = missed_frames(net->queue->port);
	while (q->ring_count < d->queue_count) {
		if (add_ring(q, length))
			continue;
		snprintf(why, why_bytes, "there is no memory for a queue of %u bytes",
			 q->ring_bytes);
		free_queue(q);
		return APUS_ENOMEM;
	}
	*queue_out = &q->base;
	return 0;
}

static int descriptor(struct apus_dp_plain_net *net)
{
	return apus_dp_queue_fd(&((struct apus_dpdk_plain_net *)net)->queue->q);
}

static void destroy(struct apus_dp_plain_net *net)
{
	apus_dp_queue_close(&((struct apus_dpdk_plain_net *)net)->queue->q);
	free(net);
}

int apus_dpdk_plain_open(struct apus_dp_port *port, const struct apus_dp_queue_config *config,
			 char *why, size_t why_bytes, struct apus_dp_plain_net **net_out)
{
	static const struct apus_dp_plain_ops ops = {.poll = poll_net,
						     .fd = descriptor,
						     .destroy = destroy,
						     .open = open_queue,
						     .close = close_queue,
						     .bind = apus_dpdk_plain_bind,
						     .unbind = apus_dpdk_plain_unbind,
						     .receive = receive,
						     .has_datagram = has_datagram,
						     .send = send_datagram,
						     .measure = measure};
	struct apus_dpdk_plain_net *net = calloc(1, sizeof(*net));
	const int rc = net ? apus_dpdk_queue_open_plain(port, config, why, why_bytes, &net->queue)
			   : APUS_ENOMEM;

	if (rc != 0) {
		free(net);
		return rc;
	}
	net->base.ops = &ops;
	net->default_bytes = config->rcvbuf_bytes;
	*net_out = &net->base;
	return 0;
}
