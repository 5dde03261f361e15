/* SPDX-License-Identifier: Apache-2.0 */
/* Rate limits of writers; see the header. The messages parsed here are this worker's own. */
#include "dataplane/core/rate_limit.h"

#include <stdlib.h>

/* The bucket holds the tokens of this time, so that a late timer costs no bandwidth. */
#define BURST_S 0.01
/* IPv4 and UDP headers, which the link carries too. */
#define PACKET_HEAD_BYTES     28
#define SUBMESSAGE_HEAD_BYTES 4

struct limit {
	struct apus_dp_queue queue; /* first; it refuses datagrams while the bucket is empty */
	struct dispatcher *dispatcher;
	struct limit *next;
	struct apus_eid writer;
	double bytes_per_second; /* 0 while the limit is being removed */
	double tokens;           /* in bytes; the last datagram may overdraw them */
	struct apus_mono refilled;
};

struct dispatcher {
	struct apus_dp_queue queue; /* first; what the worker's output sends to */
	struct apus_dp_worker *worker;
	struct apus_dp_timer timer;
	struct limit *limits;
	/* A datagram with submessages of several queues, and the part for one of them. */
	uint8_t whole[APUS_DP_DATAGRAM_MAX_BYTES], part[APUS_DP_DATAGRAM_MAX_BYTES];
};

static int dispatch(struct apus_dp_queue *queue, const struct apus_dp_tx *tx, int n);

static struct dispatcher *dispatcher_of(const struct apus_dp_worker *w)
{
	return w->out.queue->ops->tx == dispatch ? (void *)w->out.queue : NULL;
}

static struct apus_dp_queue *network_of(const struct dispatcher *d)
{
	return d->worker->config.queue;
}

static struct limit **find(struct dispatcher *d, struct apus_eid writer)
{
	struct limit **link = &d->limits;

	while (*link && (*link)->writer.value != writer.value)
		link = &(*link)->next;
	return link;
}

/* ---- the token bucket --------------------------------------------------------------------------- */

static size_t length_of(const struct apus_dp_tx *tx)
{
	size_t length = 0;

	for (unsigned i = 0; i < tx->iov_count; i++)
		length += tx->iov[i].iov_len;
	return length;
}

static void refill(struct limit *l)
{
	struct apus_mono now = apus_mono_now();

	l->tokens += l->bytes_per_second * (double)(now.ns - l->refilled.ns) / APUS_NS_PER_SEC;
	if (l->tokens > l->bytes_per_second * BURST_S)
		l->tokens = l->bytes_per_second * BURST_S;
	l->refilled = now;
}

static int limit_tx(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int n)
{
	struct limit *l = (void *)q;
	int count = 0;

	refill(l);
	for (; count < n && (l->tokens >= 0 || l->bytes_per_second == 0); count++)
		l->tokens -= (double)(length_of(&tx[count]) + PACKET_HEAD_BYTES);
	apus_dp_queue_refuse(q, n - count);
	return count ? apus_dp_queue_tx(network_of(l->dispatcher), tx, count) : 0;
}

bool apus_dp_rate_limit_resume(struct apus_dp_worker *worker)
{
	struct dispatcher *d = dispatcher_of(worker);
	bool is_waiting = false;

	for (struct limit *l = d ? d->limits : NULL; l; l = l->next) {
		if (l->queue.is_backlogged)
			apus_dp_backlog_resume(&l->queue);
		is_waiting |= l->queue.is_backlogged;
	}
	return is_waiting;
}

static void arm(void *user)
{
	struct dispatcher *d = user;

	if (!apus_dp_timer_armed(&d->timer))
		apus_dp_wheel_arm(&d->worker->wheel, &d->timer,
				  apus_mono_add(apus_mono_now(), APUS_DP_WHEEL_TICK_NS / 4));
}

static void on_timer(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct dispatcher *d = (void *)((char *)timer - offsetof(struct dispatcher, timer));

	(void)now;
	if (apus_dp_rate_limit_resume(d->worker))
		arm(d);
}

/* ---- sorting submessages ------------------------------------------------------------------------ */

/* No field of a submessage's fixed part straddles two parts of a gather. */
static const uint8_t *byte_at(const struct apus_dp_tx *tx, size_t offset)
{
	const struct iovec *part = tx->iov;

	for (; offset >= part->iov_len; part++)
		offset -= part->iov_len;
	return (const uint8_t *)part->iov_base + offset;
}

/* Apus sends submessages in little-endian order, each with its length. */
static size_t submessage_bytes(const uint8_t *submessage)
{
	return SUBMESSAGE_HEAD_BYTES + (size_t)(submessage[2] | submessage[3] << 8);
}

/* Returns the queue for a submessage; NULL if it is context for those behind it. */
static struct apus_dp_queue *queue_for(struct dispatcher *d, const uint8_t *submessage)
{
	const uint8_t *id;
	struct limit *l;

	switch (submessage[0]) {
	case APUS_WIRE_INFO_DST:
	case APUS_WIRE_INFO_TS: return NULL;
	case APUS_WIRE_DATA:
	case APUS_WIRE_DATA_FRAG: id = submessage + 12; break;
	case APUS_WIRE_GAP:
	case APUS_WIRE_TALLY:
	case APUS_WIRE_HEARTBEAT:
	case APUS_WIRE_HEARTBEAT_FRAG: id = submessage + 8; break;
	default: return network_of(d);
	}
	l = *find(d, (struct apus_eid){(uint32_t)id[0] << 24 | id[1] << 16 | id[2] << 8 | id[3]});
	return l ? &l->queue : network_of(d);
}

/* Returns the queue of all submessages of a datagram; NULL if they differ. */
static struct apus_dp_queue *common_queue(struct dispatcher *d, const struct apus_dp_tx *tx)
{
	struct apus_dp_queue *common = NULL;
	size_t length = length_of(tx);

	for (size_t at = APUS_WIRE_HEADER_BYTES; at < length;
	     at += submessage_bytes(byte_at(tx, at))) {
		struct apus_dp_queue *q = queue_for(d, byte_at(tx, at));

		if (q && common && q != common)
			return NULL;
		common = q ? q : common;
	}
	return common ? common : network_of(d);
}

/* Sends the submessages of d->whole that are for `q`, with all the context among them. */
static void send_part(struct dispatcher *d, const struct apus_dp_tx *tx, struct apus_dp_queue *q)
{
	struct apus_dp_tx part = {.to = tx->to,
				  .interface_idx = tx->interface_idx,
				  .iov_count = 1,
				  .iov = {{d->part}}};
	size_t length = length_of(tx), copied = APUS_WIRE_HEADER_BYTES;

	memcpy(d->part, d->whole, copied);
	for (size_t at = copied, bytes; at < length; at += bytes) {
		struct apus_dp_queue *own = queue_for(d, d->whole + at);

		bytes = submessage_bytes(d->whole + at);
		if (own && own != q)
			continue;
		memcpy(d->part + copied, d->whole + at, bytes);
		copied += bytes;
		if (own)
			part.iov[0].iov_len = copied;
	}
	if (part.iov[0].iov_len)
		(void)apus_dp_queue_tx(q, &part, 1);
}

static void split(struct dispatcher *d, const struct apus_dp_tx *tx)
{
	size_t length = 0;

	for (unsigned i = 0; i < tx->iov_count; i++) {
		memcpy(d->whole + length, tx->iov[i].iov_base, tx->iov[i].iov_len);
		length += tx->iov[i].iov_len;
	}
	send_part(d, tx, network_of(d));
	for (struct limit *l = d->limits; l; l = l->next)
		send_part(d, tx, &l->queue);
}

static int dispatch(struct apus_dp_queue *queue, const struct apus_dp_tx *tx, int n)
{
	struct dispatcher *d = (void *)queue;

	for (int at = 0, count; at < n; at += count) {
		struct apus_dp_queue *q = common_queue(d, &tx[at]);

		count = 1;
		while (q && at + count < n && common_queue(d, &tx[at + count]) == q)
			count++;
		if (q)
			(void)apus_dp_queue_tx(q, tx + at, count);
		else
			split(d, &tx[at]);
	}
	return n;
}

/* ---- setting limits ----------------------------------------------------------------------------- */

static struct apus_dp_region *map(struct apus_dp_queue *queue, int fd, const void *base,
				  size_t bytes, uint32_t slot_count)
{
	struct apus_dp_queue *q = network_of((void *)queue);

	return q->ops->map(q, fd, base, bytes, slot_count);
}

static void unmap(struct apus_dp_queue *queue, struct apus_dp_region *region)
{
	struct apus_dp_queue *q = network_of((void *)queue);

	q->ops->unmap(q, region);
}

static struct dispatcher *install(struct apus_dp_worker *worker)
{
	static const struct apus_dp_queue_ops ops = {.tx = dispatch, .map = map, .unmap = unmap};
	struct dispatcher *d = calloc(1, sizeof(*d));

	if (!d)
		return NULL;
	d->queue.ops = &ops;
	d->worker = worker;
	d->timer.fn = on_timer;
	worker->out.queue = &d->queue;
	return d;
}

static void uninstall_if_idle(struct dispatcher *d)
{
	if (d->limits)
		return;
	apus_dp_wheel_cancel(&d->worker->wheel, &d->timer);
	d->worker->out.queue = network_of(d);
	free(d);
}

static struct limit *create_limit(struct dispatcher *d, struct apus_eid writer,
				  struct apus_dp_backlog_config backlog)
{
	static const struct apus_dp_queue_ops ops = {.tx = limit_tx};
	struct limit *l = calloc(1, sizeof(*l));

	if (!l)
		return NULL;
	l->queue.ops = &ops;
	l->dispatcher = d;
	l->writer = writer;
	backlog.on_waiting = arm;
	backlog.user = d;
	backlog.counters = &network_of(d)->counters;
	backlog.is_rate_limit = true;
	if (apus_dp_backlog_attach(&l->queue, &backlog) == 0)
		return l;
	free(l);
	return NULL;
}

int apus_dp_rate_limit_set(struct apus_dp_worker *worker, struct apus_eid writer,
			   uint64_t bytes_per_second, const struct apus_dp_backlog_config *backlog)
{
	struct dispatcher *d = dispatcher_of(worker) ? dispatcher_of(worker) : install(worker);
	struct limit **link = d ? find(d, writer) : NULL;

	if (!d)
		return APUS_ENOMEM;
	if (!*link)
		*link = create_limit(d, writer, *backlog);
	if (!*link) {
		uninstall_if_idle(d);
		return APUS_ENOMEM;
	}
	(*link)->bytes_per_second = (double)bytes_per_second;
	return 0;
}

void apus_dp_rate_limit_remove(struct apus_dp_worker *worker, struct apus_eid writer)
{
	struct dispatcher *d = dispatcher_of(worker);
	struct limit **link = d ? find(d, writer) : NULL, *l = link ? *link : NULL;

	if (!l)
		return;
	l->bytes_per_second = 0;
	apus_dp_backlog_resume(&l->queue);
	apus_dp_backlog_detach(&l->queue);
	*link = l->next;
	free(l);
	uninstall_if_idle(d);
}
