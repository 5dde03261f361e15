/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Bundles discovery traffic while many participants arrive at once.
 *
 * Ten built-in endpoints talk to each peer, and each endpoint serves all peers in a row. In a
 * crowd, nearly every submessage would therefore leave in a datagram of its own. The bundler stands
 * between the control worker's output and its queue. It holds unicast messages for a few
 * milliseconds and joins those for one address into one message (RTPS 2.5 §8.3.3).
 *
 * A bundle is never longer than its parts were, so the budget of an unvalidated address holds.
 */
#include "control/participant/net/net.h"

#include "base/buckets.h"
#include "base/fresh.h"

/* Fits every path: the base size of mtu.c. */
#define BUNDLE_BYTES 1172
/* Addresses that are bundled for at once. A power of two, and twice limits.participants' default. */
#define BUNDLE_COUNT 512
/* Messages are held for this fraction of the back-off, so no retry is due before they leave. */
#define HOLD_DIVISOR   16
#define INFO_DST_BYTES 16

struct bundle {
	struct apus_dp_addr to;
	uint32_t length; /* 0: empty */
};

struct apus_ctl_bundler {
	struct apus_dp_queue queue; /* first: what the control worker's output sends to */
	struct apus_dp_queue *below;
	struct apus_dp_worker *worker;
	struct apus_dp_timer timer;
	int64_t hold_ns;
	uint32_t used_count;                /* entries of `bundles` that have an address */
	uint32_t by_addr[2 * BUNDLE_COUNT]; /* hash table of `bundles` */
	struct bundle bundles[BUNDLE_COUNT];
	uint8_t bytes[BUNDLE_COUNT][BUNDLE_BYTES];
};

static void send_bundle(struct apus_ctl_bundler *b, uint32_t idx)
{
	struct bundle *bundle = &b->bundles[idx];
	const struct apus_dp_tx tx = {.to = bundle->to,
				      .interface_idx = -1,
				      .iov_count = 1,
				      .iov = {{b->bytes[idx], bundle->length}}};

	if (bundle->length)
		(void)apus_dp_queue_tx(b->below, &tx, 1);
	bundle->length = 0;
}

static void send_all(struct apus_ctl_bundler *b)
{
	for (uint32_t i = 0; i < b->used_count; i++)
		send_bundle(b, i);
	b->used_count = 0;
	memset(b->by_addr, 0, sizeof(b->by_addr));
	apus_dp_wheel_cancel(&b->worker->wheel, &b->timer);
}

static void on_timer(struct apus_dp_timer *timer, struct apus_mono)
{
	send_all((void *)((char *)timer - offsetof(struct apus_ctl_bundler, timer)));
}

/* Returns the index of an address's bundle, which may be new. */
static uint32_t bundle_of(struct apus_ctl_bundler *b, const struct apus_dp_addr *to)
{
	const struct apus_buckets table = apus_buckets_over(b->by_addr, 2 * BUNDLE_COUNT);
	uint32_t hash, at;

	if (b->used_count == BUNDLE_COUNT)
		send_all(b);
	memcpy(&hash, to->ip + 12, sizeof(hash));
	hash = (hash ^ to->port) * UINT32_C(0x9e3779b1);
	at = apus_buckets_find(&table, hash, to, sizeof(*to), &b->bundles->to, sizeof(*b->bundles));
	if (b->by_addr[at])
		return apus_buckets_get(&table, at);
	b->bundles[b->used_count].to = *to;
	apus_buckets_set(&table, at, hash, b->used_count++);
	if (!apus_dp_timer_armed(&b->timer))
		apus_dp_wheel_arm(&b->worker->wheel, &b->timer,
				  apus_mono_add(apus_mono_now(), b->hold_ns));
	return b->used_count - 1;
}

static uint32_t bytes_of(const uint8_t *submessage)
{
	return APUS_WIRE_SUBHEADER_BYTES + apus_wire_load_u16(submessage + 2, true);
}

/* True if the bundle says the same already. A HEARTBEAT or an ACKNACK may differ in its count, which
 * comes last. One that follows samples is kept, because it shows their loss. */
static bool is_repeated(const uint8_t *at, const uint8_t *end, const uint8_t *submessage)
{
	const bool is_dest = *submessage == APUS_WIRE_INFO_DST;
	const uint32_t bytes = bytes_of(submessage);
	bool is_same = false;

	if (!is_dest && *submessage != APUS_WIRE_HEARTBEAT && *submessage != APUS_WIRE_ACKNACK)
		return false;
	for (; at < end; at += bytes_of(at)) {
		if (bytes_of(at) == bytes &&
		    memcmp(at, submessage, is_dest ? bytes : bytes - 4) == 0)
			is_same = true;
		else if (*at == APUS_WIRE_INFO_DST || (!is_dest && *at == APUS_WIRE_DATA))
			is_same = false;
	}
	return is_same;
}

static void add(struct apus_ctl_bundler *b, uint32_t idx, const uint8_t *bytes, uint32_t count)
{
	memcpy(b->bytes[idx] + b->bundles[idx].length, bytes, count);
	b->bundles[idx].length += count;
}

/* A message that names no destination must not inherit the one before it. */
static void append(struct apus_ctl_bundler *b, uint32_t idx, const uint8_t *message, size_t length)
{
	static const uint8_t to_all[INFO_DST_BYTES] = {APUS_WIRE_INFO_DST, 1, INFO_DST_BYTES - 4};
	const uint8_t *at = message + APUS_WIRE_HEADER_BYTES;

	if (!b->bundles[idx].length)
		add(b, idx, message, APUS_WIRE_HEADER_BYTES);
	else if (*at != APUS_WIRE_INFO_DST)
		add(b, idx, to_all, sizeof(to_all));
	for (; at < message + length; at += bytes_of(at))
		if (!is_repeated(b->bytes[idx] + APUS_WIRE_HEADER_BYTES,
				 b->bytes[idx] + b->bundles[idx].length, at))
			add(b, idx, at, bytes_of(at));
}

static void put(struct apus_ctl_bundler *b, const struct apus_dp_tx *tx)
{
	size_t length = tx->iov[0].iov_len;
	bool joins =
		tx->iov_count == 1 && length > APUS_WIRE_HEADER_BYTES && length <= BUNDLE_BYTES;
	uint32_t idx;

	if (apus_dp_addr_is_multicast(&tx->to)) {
		(void)apus_dp_queue_tx(b->below, tx, 1);
		return;
	}
	idx = bundle_of(b, &tx->to);
	if (!joins || b->bundles[idx].length + length > BUNDLE_BYTES)
		send_bundle(b, idx);
	if (joins)
		append(b, idx, tx->iov[0].iov_base, length);
	else
		(void)apus_dp_queue_tx(b->below, tx, 1);
}

static int bundler_tx(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int n)
{
	for (int i = 0; i < n; i++)
		put((struct apus_ctl_bundler *)(void *)q, &tx[i]);
	return n;
}

static struct apus_ctl_bundler *create(struct apus_dp_worker *worker)
{
	static const struct apus_dp_queue_ops ops = {.tx = bundler_tx};
	struct apus_ctl_bundler *b = apus_fresh_alloc(1, sizeof(*b));

	if (!b)
		return NULL;
	b->queue.ops = &ops;
	b->queue.mtu_bytes = worker->config.queue->mtu_bytes;
	b->worker = worker;
	b->below = worker->out.queue;
	b->timer.fn = on_timer;
	return b;
}

void apus_ctl_bundle_set_backoff(struct apus_participant *p, int64_t backoff_ns)
{
	struct apus_dp_worker *w = p->control;
	struct apus_ctl_bundler *b;

	if (backoff_ns == w->wheel.backoff_ns)
		return;
	w->wheel.backoff_ns = backoff_ns;
	if (!p->net->bundler)
		p->net->bundler = create(w);
	b = p->net->bundler;
	if (!b)
		return; /* without memory, messages leave one by one */
	b->hold_ns = backoff_ns / HOLD_DIVISOR;
	if (backoff_ns == 0)
		send_all(b);
	w->out.queue = backoff_ns ? &b->queue : b->below;
}

void apus_ctl_bundle_close(struct apus_participant *p)
{
	apus_fresh_free(p->net->bundler, 1, sizeof(*p->net->bundler));
}
