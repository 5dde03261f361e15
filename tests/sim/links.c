/* SPDX-License-Identifier: Apache-2.0 */
/* The links of a scene as they change in time; see scene.h. */
#include "tests/sim/scene.h"

#include <string.h>

#define FIELDS (sizeof(struct link) / sizeof(int64_t))

/* The fields that a change leaves alone are negative. */
static void apply(struct link *link, const struct link *change)
{
	int64_t fields[FIELDS], changed[FIELDS];

	memcpy(fields, link, sizeof(fields));
	memcpy(changed, change, sizeof(changed));
	for (size_t i = 0; i < FIELDS; i++)
		if (changed[i] >= 0)
			fields[i] = changed[i];
	memcpy(link, fields, sizeof(fields));
}

struct link link_at(int64_t host, int network, int64_t at_ns)
{
	struct link link = network ? scene.all.link : scene.nodes[host]->link;

	EACH (BACKUP, backup)
		if (network && node_of(backup)->host == host)
			link = backup->link;
	EACH (CHANGE, change)
		if (node_of(change)->host == host && MAX(change->network, 0) == network &&
		    at_ns >= change->at && at_ns < change->at + change->length)
			apply(&link, &change->link);
	if (!link.down_bps)
		link.down_bps = link.up_bps;
	return link;
}

static int64_t next_change(int64_t after_ns)
{
	int64_t next_ns = NEVER;

	EACH (CHANGE, change)
		if (change->at + change->length > after_ns)
			next_ns = MIN(next_ns,
				      change->at + (change->at > after_ns ? 0 : change->length));
	return next_ns;
}

static int64_t sending_bps(struct link link)
{
	return MIN(link.up_bps, link.uplink_bps ? link.uplink_bps : NEVER);
}

static int64_t receiving_bps(struct link link)
{
	return MIN(link.down_bps, link.police_bps ? link.police_bps : NEVER);
}

int64_t path_bytes(const struct item *from, const struct item *to, int64_t begin_ns, int64_t end_ns)
{
	double bytes = 0;

	for (int64_t at_ns = begin_ns; at_ns < end_ns; at_ns = next_change(at_ns)) {
		const int64_t bps = MIN(sending_bps(link_at(node_of(from)->host, 0, at_ns)),
					receiving_bps(link_at(node_of(to)->host, 0, at_ns)));

		bytes += (double)bps * (double)(MIN(next_change(at_ns), end_ns) - at_ns) / 8e9;
	}
	return (int64_t)bytes;
}

int64_t downloads_of(const struct item *item)
{
	int64_t count = 0;

	EACH (TCP, tcp)
		count += node_of(tcp)->host == node_of(item)->host;
	return count;
}

static void worsen(struct link *worst, struct link link, int64_t downloads)
{
	link.delay_ns += link.jitter_ns + link.late_ns;
	/* A download keeps the queue full, and makes it drop packets. */
	if (downloads) {
		link.delay_ns += link.queue_bytes * 8 * SECOND / link.down_bps;
		link.loss += WHOLE / 100;
	}
	worst->up_bps = MIN(worst->up_bps, sending_bps(link));
	worst->down_bps = MIN(worst->down_bps, receiving_bps(link) / (1 + 3 * downloads));
	worst->mtu_bytes = MIN(worst->mtu_bytes, link.mtu_bytes);
	worst->reorder = MAX(worst->reorder, link.reorder);
	worst->delay_ns = MAX(worst->delay_ns, link.delay_ns);
	worst->loss = MAX(worst->loss, link.loss);
	worst->loss_run = MAX(worst->loss_run, link.loss_run);
}

struct link worst_link(const struct item *node)
{
	struct link worst = link_at(node->idx, 0, -1);

	for (int network = 0; network < network_count(); network++)
		for (int64_t at_ns = -1; at_ns < NEVER; at_ns = next_change(at_ns))
			worsen(&worst, link_at(node->idx, network, at_ns), downloads_of(node));
	/* Packets on a shorter route overtake those on a longer one. */
	EACH (CHANGE, change)
		worst.reorder |= change->link.delay_ns >= 0;
	worst.reorder |= network_count() > 1;
	return worst;
}
