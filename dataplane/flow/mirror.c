/* SPDX-License-Identifier: Apache-2.0 */
/* Sends each datagram on two networks; see mirror.h. */
#include "dataplane/flow/mirror.h"

#include "dataplane/flow/path.h"
#include "dataplane/io/backlog.h"

#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define HEAD_BYTES (APUS_WIRE_HEADER_BYTES + APUS_WIRE_COPY_BYTES)
/* A flow saves the credit of this time for its bursts. */
#define SAVED_NS (40 * APUS_NS_PER_MS)

struct burst {
	int count;
	struct apus_dp_tx tx[APUS_DP_OUT_BURST];
	uint8_t heads[APUS_DP_OUT_BURST][HEAD_BYTES];
};

int apus_dp_twin_compare(const void *a, const void *b)
{
	return memcmp(((const struct apus_dp_addr *)a)->ip, ((const struct apus_dp_addr *)b)->ip,
		      16);
}

static struct apus_dp_sent_flow *flow_to(struct apus_dp_mirror *m, const struct apus_dp_addr *to)
{
	struct apus_dp_sent_flow *set = m->flows[XXH3_64bits(to, sizeof(*to)) % APUS_DP_FLOW_SETS];
	struct apus_dp_sent_flow *f = set;

	for (int i = 1; i < APUS_DP_FLOW_WAYS && !apus_dp_addr_equal(&f->to, to); i++)
		if (set[i].used < f->used || apus_dp_addr_equal(&set[i].to, to))
			f = &set[i];
	if (!apus_dp_addr_equal(&f->to, to))
		*f = (struct apus_dp_sent_flow){.to = *to, .id = ++m->last_id};
	f->used = ++m->uses;
	return f;
}

/* Returns false if a copy is dropped for lack of credit. The rates are measured without a DSCP, so they
 * do not apply to other classes. */
static bool pay(const struct apus_dp_mirror *m, struct apus_dp_sent_flow *f, uint32_t rate,
		const struct apus_dp_tx *tx)
{
	struct apus_mono now;

	if (APUS_LIKELY(!rate) || tx->to.marks & APUS_DP_DSCP_MASK)
		return true;
	now = apus_mono_now();
	if (apus_mono_before(now, f->paid_until))
		return !apus_dp_path_spares_copies(m->paths, &tx->to, now);
	f->paid_until.ns = apus_seq_max(f->paid_until.ns, now.ns - SAVED_NS);
	for (int i = 0; i < tx->iov_count; i++)
		f->paid_until.ns += (int64_t)tx->iov[i].iov_len * APUS_NS_PER_SEC / rate;
	return true;
}

/* The RTPS header and the COPY become a part of their own. */
static void add_copy(struct apus_dp_tx *tx, uint8_t head[HEAD_BYTES],
		     const struct apus_wire_copy *copy)
{
	memcpy(head, tx->iov[0].iov_base, APUS_WIRE_HEADER_BYTES);
	apus_wire_copy_store(head + APUS_WIRE_HEADER_BYTES, copy);
	memmove(tx->iov + 1, tx->iov, tx->iov_count++ * sizeof(tx->iov[0]));
	tx->iov[0] = (struct iovec){head, HEAD_BYTES};
	tx->iov[1].iov_base = (uint8_t *)tx->iov[1].iov_base + APUS_WIRE_HEADER_BYTES;
	tx->iov[1].iov_len -= APUS_WIRE_HEADER_BYTES;
	tx->ticket = NULL;
}

static const struct apus_dp_twin *twin_of(const struct apus_dp_mirror *m,
					  const struct apus_dp_addr *to)
{
	return m->twin_count ? bsearch(to, m->twins, m->twin_count, sizeof(*m->twins),
				       apus_dp_twin_compare)
			     : NULL;
}

/* Addresses a datagram for one path. `twin` is NULL for a group. Returns false if the path is not used. */
static bool direct(const struct apus_dp_mirror *m, const struct apus_dp_twin *twin, int path,
		   struct apus_dp_tx *tx)
{
	if (twin)
		memcpy(tx->to.ip, twin->addrs[path].ip, sizeof(tx->to.ip));
	else
		tx->interface_idx = m->interfaces[path];
	return twin ? twin->is_used[path] : tx->interface_idx >= 0;
}

static void put(struct apus_dp_mirror *m, const struct apus_dp_tx *tx, struct burst bursts[2])
{
	const struct apus_dp_twin *twin = twin_of(m, &tx->to);
	const bool is_group = apus_dp_addr_is_multicast(&tx->to) && tx->interface_idx < 0;
	struct apus_dp_sent_flow *f = NULL;

	if (!twin && !is_group) {
		bursts[0].tx[bursts[0].count++] = *tx;
		return;
	}
	for (uint8_t path = 0; path < 2; path++) {
		struct burst *b = &bursts[path];
		struct apus_dp_tx *out = &b->tx[b->count];
		bool is_sent;

		*out = *tx;
		is_sent = direct(m, twin, path, out);
		if (m->last_id) {
			f = f ? f : flow_to(m, &out->to);
			add_copy(out, b->heads[b->count],
				 &(struct apus_wire_copy){f->id, f->next, path,
							  twin && twin->is_sparse[path]});
			is_sent &= !twin || pay(m, f, twin->rates[path], tx);
		}
		b->count += is_sent;
	}
	if (f)
		f->next++;
}

/* Each network gets a burst of its own, which keeps the runs for UDP_SEGMENT together. */
static int mirror_tx(struct apus_dp_queue *queue, const struct apus_dp_tx *tx, int n)
{
	struct apus_dp_mirror *m = (void *)queue;
	struct burst bursts[2];

	bursts[0].count = bursts[1].count = 0;
	for (int i = 0; i < n; i++)
		put(m, &tx[i], bursts);
	for (int path = 0; path < 2; path++)
		if (bursts[path].count)
			(void)apus_dp_queue_tx(m->below, bursts[path].tx, bursts[path].count);
	return n;
}

bool apus_dp_mirror_is_blocked(const struct apus_dp_mirror *m, const struct apus_dp_queue *queue,
			       const struct apus_dp_addr *to)
{
	const struct apus_dp_twin *twin = twin_of(m, to);
	bool is_blocked = false;

	if (!twin && !apus_dp_addr_is_multicast(to))
		return apus_dp_backlog_is_waiting(queue, to);
	for (int path = 0; path < 2; path++) {
		struct apus_dp_tx tx = {.to = *to};

		if (!direct(m, twin, path, &tx))
			continue;
		if (!apus_dp_backlog_holds(queue, &tx))
			return false;
		is_blocked = true;
	}
	return is_blocked;
}

void apus_dp_mirror_attach(struct apus_dp_mirror *mirror, struct apus_dp_out *out)
{
	static const struct apus_dp_queue_ops ops = {.tx = mirror_tx};

	mirror->queue.ops = &ops;
	mirror->below = out->queue;
	out->queue = &mirror->queue;
	out->pack_bytes -= APUS_WIRE_COPY_BYTES;
}
