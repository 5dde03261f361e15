/* SPDX-License-Identifier: Apache-2.0 */
/* Sends each datagram on two networks; see mirror.h. */
#include "dataplane/flow/mirror.h"

#include "dataplane/io/backlog.h"

#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define HEAD_BYTES (APUS_WIRE_HEADER_BYTES + APUS_WIRE_COPY_BYTES)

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

static struct apus_wire_copy number(struct apus_dp_mirror *m, const struct apus_dp_addr *to)
{
	struct apus_dp_sent_flow *set = m->flows[XXH3_64bits(to, sizeof(*to)) % APUS_DP_FLOW_SETS];
	struct apus_dp_sent_flow *f = set;

	for (int i = 1; i < APUS_DP_FLOW_WAYS && !apus_dp_addr_equal(&f->to, to); i++)
		if (set[i].used < f->used || apus_dp_addr_equal(&set[i].to, to))
			f = &set[i];
	if (!apus_dp_addr_equal(&f->to, to))
		*f = (struct apus_dp_sent_flow){.to = *to, .id = ++m->last_id};
	f->used = ++m->uses;
	return (struct apus_wire_copy){.flow = f->id, .number = f->next++};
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
	struct apus_wire_copy copy = {0};

	if (!twin && !is_group) {
		bursts[0].tx[bursts[0].count++] = *tx;
		return;
	}
	for (uint8_t path = 0; path < 2; path++) {
		struct burst *b = &bursts[path];
		struct apus_dp_tx *out = &b->tx[b->count];
		uint8_t *head = b->heads[b->count];

		*out = *tx;
		b->count += direct(m, twin, path, out);
		if (m->last_id && path == 0)
			copy = number(m, &out->to);
		copy.path = path;
		if (m->last_id)
			add_copy(out, head, &copy);
	}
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
