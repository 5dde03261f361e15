/* SPDX-License-Identifier: Apache-2.0 */
/* The send backlog; see the header. Datagrams are copied into chunks, which are kept for reuse. */
#include "dataplane/io/backlog.h"

#include "base/log.h"

#include <arpa/inet.h>
#include <stdlib.h>

/* Holds the largest datagram, and wastes at most a third on a series of those. */
#define CHUNK_BYTES ((size_t)192 * 1024)
/* Hosts that can have a list at once. */
#define DESTINATIONS_MAX 64
#define STALL_NS         (5 * APUS_DP_BACKLOG_DELAY_NS)
/* The pause between retries doubles while nothing leaves, and is shortest once a retry has sent
 * several datagrams. A lane's buffer lasts longer than the longest pause. */
#define RETRY_MIN_NS    (250 * APUS_NS_PER_US)
#define RETRY_MAX_NS    (4 * APUS_NS_PER_MS)
#define RETRY_DATAGRAMS 8

struct record {
	struct apus_mono queued;
	struct apus_dp_addr to;
	int16_t interface_idx;
	uint16_t length;
	uint8_t bytes[];
};

struct chunk {
	struct chunk *next;
	uint32_t read, written; /* offsets in `bytes` */
	alignas(struct record) uint8_t bytes[CHUNK_BYTES - 16];
};

struct destination {
	struct apus_dp_addr host; /* see apus_dp_route_of() */
	struct chunk *head, *tail;
	size_t chunk_count;
	struct apus_mono progress; /* when the queue last accepted a datagram */
	bool is_overloaded;
};

struct apus_dp_backlog {
	struct apus_dp_backlog_config config;
	struct chunk *spare;
	size_t chunk_max, allocated_count, used_count;
	int64_t retry_ns;
	struct apus_mono retry_at;
	uint32_t destination_count;
	uint32_t first_served; /* rotates, for queues whose destinations share one ring */
	struct destination destinations[DESTINATIONS_MAX];
};

static uint32_t record_bytes(uint32_t length)
{
	return ((uint32_t)sizeof(struct record) + length + 7) & ~7u;
}

static struct record *record_at(struct chunk *chunk, uint32_t offset)
{
	return (struct record *)(void *)(chunk->bytes + offset);
}

/* ---- memory ------------------------------------------------------------------------------------- */

static bool add_spare(struct apus_dp_backlog *b)
{
	struct chunk *chunk;

	if (!apus_budget_charge(b->config.budget, CHUNK_BYTES))
		return false;
	chunk = malloc(sizeof(*chunk));
	if (!chunk) {
		apus_budget_refund(b->config.budget, CHUNK_BYTES);
		return false;
	}
	chunk->next = b->spare;
	b->spare = chunk;
	b->allocated_count++;
	return true;
}

static bool append_chunk(struct apus_dp_backlog *b, struct destination *d)
{
	struct chunk *chunk;

	if (d->chunk_count >= b->chunk_max - b->used_count || (!b->spare && !add_spare(b)))
		return false;
	chunk = b->spare;
	b->spare = chunk->next;
	chunk->next = NULL;
	chunk->read = chunk->written = 0;
	*(d->head ? &d->tail->next : &d->head) = chunk;
	d->tail = chunk;
	d->chunk_count++;
	b->used_count++;
	return true;
}

/* Removes the oldest datagram of a destination. */
static void pop(struct apus_dp_backlog *b, struct destination *d)
{
	struct chunk *chunk = d->head;

	chunk->read += record_bytes(record_at(chunk, chunk->read)->length);
	if (chunk->read < chunk->written)
		return;
	d->head = chunk->next;
	chunk->next = b->spare;
	b->spare = chunk;
	d->chunk_count--;
	b->used_count--;
}

int apus_dp_backlog_attach(struct apus_dp_queue *q, const struct apus_dp_backlog_config *config)
{
	struct apus_dp_backlog *b = q->backlog = calloc(1, sizeof(*b));

	if (!b)
		return APUS_ENOMEM;
	b->config = *config;
	b->chunk_max = (config->max_bytes + CHUNK_BYTES - 1) / CHUNK_BYTES;
	if (!config->preallocate)
		return 0;
	b->config.budget = NULL;
	while (b->allocated_count < b->chunk_max) {
		if (!add_spare(b)) {
			apus_dp_backlog_detach(q);
			return APUS_ENOMEM;
		}
		memset(b->spare->bytes, 0, sizeof(b->spare->bytes));
	}
	return 0;
}

void apus_dp_backlog_detach(struct apus_dp_queue *q)
{
	struct apus_dp_backlog *b = q ? q->backlog : NULL;

	if (!b)
		return;
	for (uint32_t i = 0; i < b->destination_count; i++)
		while (b->destinations[i].head)
			pop(b, &b->destinations[i]);
	while (b->spare) {
		struct chunk *chunk = b->spare;

		b->spare = chunk->next;
		free(chunk);
	}
	apus_budget_refund(b->config.budget, b->allocated_count * CHUNK_BYTES);
	free(b);
	q->backlog = NULL;
	q->is_backlogged = false;
}

/* ---- waiting ------------------------------------------------------------------------------------ */

static struct destination *find(struct apus_dp_backlog *b, const struct apus_dp_tx *tx)
{
	const struct apus_dp_addr route = apus_dp_route_of(tx);

	for (uint32_t i = 0; i < b->destination_count; i++)
		if (apus_dp_addr_equal(&b->destinations[i].host, &route))
			return &b->destinations[i];
	return NULL;
}

bool apus_dp_backlog_holds(const struct apus_dp_queue *q, const struct apus_dp_tx *tx)
{
	const struct destination *d = q->is_backlogged ? find(q->backlog, tx) : NULL;

	return d && d->head;
}

bool apus_dp_backlog_is_waiting(const struct apus_dp_queue *q, const struct apus_dp_addr *to)
{
	for (uint32_t i = 0; q->is_backlogged && i < q->backlog->destination_count; i++) {
		const struct destination *d = &q->backlog->destinations[i];

		if (d->head && apus_dp_addr_same_host(&d->host, to) && d->host.marks == to->marks)
			return true;
	}
	return false;
}

bool apus_dp_backlog_reaches_back(const struct apus_dp_queue *q, struct apus_mono time)
{
	for (uint32_t i = 0; q->is_backlogged && i < q->backlog->destination_count; i++) {
		struct chunk *head = q->backlog->destinations[i].head;

		if (head && record_at(head, head->read)->queued.ns <= time.ns)
			return true;
	}
	return false;
}

static void drop(struct apus_dp_queue *q, struct destination *d)
{
	const uint8_t *ip = d->host.family == AF_INET6 ? d->host.ip : d->host.ip + 12;
	char text[INET6_ADDRSTRLEN];

	apus_counter_add(&q->counters.tx_dropped, 1);
	d->is_overloaded |= q->awaits_neighbour; /* an absent host is no slow link */
	apus_warn_once(&d->is_overloaded,
		       "the link to %s is slower than the writers, and datagrams are dropped",
		       inet_ntop(d->host.family, ip, text, sizeof(text)));
}

/* Copies a datagram to the end of its destination's list. Returns false if it was dropped. */
static bool keep(struct apus_dp_queue *q, struct destination *d, const struct apus_dp_tx *tx,
		 struct apus_mono now)
{
	size_t length = 0;
	struct record *r;

	for (unsigned i = 0; i < tx->iov_count; i++)
		length += tx->iov[i].iov_len;
	if (length > APUS_DP_DATAGRAM_MAX_BYTES || (d->head && d->is_overloaded) ||
	    (d->head &&
	     now.ns - record_at(d->head, d->head->read)->queued.ns > APUS_DP_BACKLOG_DELAY_NS) ||
	    ((!d->head ||
	      d->tail->written + record_bytes((uint32_t)length) > sizeof(d->tail->bytes)) &&
	     !append_chunk(q->backlog, d))) {
		drop(q, d);
		return false;
	}
	d->is_overloaded = false;
	r = record_at(d->tail, d->tail->written);
	*r = (struct record){.queued = now, .to = tx->to, .interface_idx = tx->interface_idx};
	for (unsigned i = 0; i < tx->iov_count; i++) {
		if (tx->iov[i].iov_len)
			memcpy(r->bytes + r->length, tx->iov[i].iov_base, tx->iov[i].iov_len);
		r->length += (uint16_t)tx->iov[i].iov_len;
	}
	d->tail->written += record_bytes(r->length);
	apus_counter_add(&q->counters.tx_delayed, 1);
	return true;
}

/* Sends a destination's datagrams until the queue refuses one. Returns how many were sent. */
static int drain(struct apus_dp_queue *q, struct destination *d, struct apus_mono now)
{
	int sent = 0;

	while (d->head) {
		struct apus_dp_tx tx[APUS_DP_BURST_MAX];
		uint32_t offset = d->head->read;
		int n = 0, done;

		for (; n < APUS_DP_BURST_MAX && offset < d->head->written; n++) {
			struct record *r = record_at(d->head, offset);

			tx[n] = (struct apus_dp_tx){.to = r->to,
						    .interface_idx = r->interface_idx,
						    .iov_count = 1,
						    .iov = {{r->bytes, r->length}}};
			offset += record_bytes(r->length);
		}
		sent += q->ops->tx(q, tx, n);
		done = n - q->refused_count;
		q->refused_count = 0;
		for (int i = 0; i < done; i++)
			pop(q->backlog, d);
		if (done > 0)
			d->progress = now;
		if (done < n)
			break;
	}
	return sent;
}

void apus_dp_backlog_watch(struct apus_dp_queue *q)
{
	if (q->is_backlogged || !q->backlog)
		return;
	q->is_backlogged = true;
	q->backlog->retry_ns = RETRY_MIN_NS;
	q->backlog->retry_at = apus_mono_add(apus_mono_now(), RETRY_MIN_NS);
	if (q->backlog->config.on_waiting)
		q->backlog->config.on_waiting(q->backlog->config.user);
}

static void forget_empty(struct apus_dp_backlog *b)
{
	for (uint32_t i = b->destination_count; i-- > 0;)
		if (!b->destinations[i].head)
			b->destinations[i] = b->destinations[--b->destination_count];
}

int apus_dp_backlog_resume(struct apus_dp_queue *q)
{
	struct apus_dp_backlog *b = q->backlog;
	struct apus_mono now = apus_mono_now();
	int sent = 0;
	bool is_unconfirmed;

	b->first_served++;
	for (uint32_t i = 0; i < b->destination_count; i++) {
		struct destination *d =
			&b->destinations[(b->first_served + i) % b->destination_count];

		sent += drain(q, d, now);
		while (d->head && now.ns - d->progress.ns > STALL_NS) {
			drop(q, d);
			pop(b, d);
		}
	}
	is_unconfirmed = q->ops->confirm && q->ops->confirm(q);
	forget_empty(b);
	q->is_backlogged = is_unconfirmed || b->destination_count > 0;
	if (is_unconfirmed || sent >= RETRY_DATAGRAMS)
		b->retry_ns = RETRY_MIN_NS;
	else if (sent == 0 && b->retry_ns < RETRY_MAX_NS)
		b->retry_ns *= 2;
	b->retry_at = apus_mono_add(now, b->retry_ns);
	return sent;
}

struct apus_mono apus_dp_backlog_retry_at(const struct apus_dp_queue *q, struct apus_mono now)
{
	return apus_mono_before(now, q->backlog->retry_at) ? q->backlog->retry_at
							   : apus_mono_add(now, 1);
}

/* The queue has refused `tx`, whose host has no list yet. */
static bool begin_waiting(struct apus_dp_queue *q, const struct apus_dp_tx *tx,
			  struct apus_mono now)
{
	struct apus_dp_backlog *b = q->backlog;
	struct destination d = {.host = apus_dp_route_of(tx), .progress = now};

	if (b->destination_count == DESTINATIONS_MAX) {
		drop(q, &d);
		return false;
	}
	b->destinations[b->destination_count++] = d;
	return keep(q, &b->destinations[b->destination_count - 1], tx, now);
}

void apus_dp_backlog_keep(struct apus_dp_queue *q, const struct apus_dp_tx *tx)
{
	struct destination *d = find(q->backlog, tx);

	if (d)
		keep(q, d, tx, apus_mono_now());
	else
		begin_waiting(q, tx, apus_mono_now());
	apus_dp_backlog_watch(q);
}

int apus_dp_backlog_tx(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int n)
{
	struct apus_mono now = apus_mono_now();
	struct destination *tried = NULL;
	int accepted = 0;

	for (int at = 0, count; at < n; at += count) {
		struct destination *d = find(q->backlog, &tx[at]);

		count = 1;
		if (q->refused_count) {
			q->refused_count = 0;
			accepted += d ? keep(q, d, &tx[at], now) : begin_waiting(q, &tx[at], now);
			tried = find(q->backlog, &tx[at]);
			continue;
		}
		/* A fast link may have room again long before the owner's timer fires. */
		if (d && d != tried)
			drain(q, tried = d, now);
		if (d && d->head) {
			accepted += keep(q, d, &tx[at], now);
			continue;
		}
		while (at + count < n && find(q->backlog, &tx[at + count]) == d)
			count++;
		accepted += q->ops->tx(q, tx + at, count);
		count -= q->refused_count;
	}
	forget_empty(q->backlog);
	if (q->backlog->destination_count > 0)
		apus_dp_backlog_watch(q);
	else if (!q->ops->confirm)
		q->is_backlogged = false;
	return accepted;
}
