/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The buffers of plain queues, whose owner is the application and may leave them full for any time.
 *
 * Other queues reserve their frames when they are opened. Plain queues share the frames that those cannot use, so they
 * never starve RTPS. Each takes at most SHARE times as many as are still free, so they do not starve each other.
 */
#include "dataplane/io/dpdk/port.h"

#define SHARE 4

/* A worker reserves twice its inbox, but holds only one burst beside that. */
static uint32_t spare_frames(const struct apus_dpdk_pair *pair)
{
	const struct apus_dp_port *port = pair->port;
	uint32_t count = port->hold_left;

	for (uint32_t i = 0; i < port->queue_count; i++) {
		const struct apus_dpdk_channel *c = pair->channel[i];

		if (c && !c->is_plain && c->inbox.mask >= APUS_DP_BURST_MAX)
			count += c->inbox.mask + 1 - APUS_DP_BURST_MAX;
	}
	return port->device.is_af_packet ? count / port->device.queue_count : count;
}

uint32_t apus_dpdk_plain_length_max(const struct apus_dp_port *port)
{
	return spare_frames(&port->pair[0]) * SHARE / (SHARE + 1);
}

static uint32_t frames_held(const struct apus_dpdk_channel *c)
{
	/* Relaxed: only the holder of the claim moves this head. */
	return c->plain_frames - atomic_load_explicit(&c->returns.head, memory_order_relaxed);
}

static bool has_frame(const struct apus_dpdk_pair *pair, const struct apus_dpdk_channel *own)
{
	int64_t free_count = spare_frames(pair);

	for (uint32_t i = 0; i < pair->port->queue_count; i++)
		if (pair->channel[i] && pair->channel[i]->is_plain)
			free_count -= frames_held(pair->channel[i]);
	return frames_held(own) < SHARE * free_count;
}

/* Half of the reassembly buffers stay for RTPS. */
static bool has_assembly(const struct apus_dpdk_pair *pair)
{
	uint32_t used = 0;

	for (uint32_t i = 0; i < APUS_DPDK_ASSEMBLIES; i++)
		/* Relaxed: only the holder of the claim raises a count, so an old value is too high at worst. */
		used += atomic_load_explicit(&pair->assembly_references[i], memory_order_relaxed) >
			0;
	return used <= APUS_DPDK_ASSEMBLIES / 2;
}

bool apus_dpdk_plain_has_room(const struct apus_dpdk_pair *pair, const struct apus_dpdk_channel *c,
			      const struct apus_dpdk_hold *hold)
{
	return hold->frame ? has_frame(pair, c) : hold->assembly_idx < 0 || has_assembly(pair);
}

uint64_t apus_dpdk_plain_overflows(struct apus_dp_queue *queue)
{
	const struct apus_dpdk_queue *q = (struct apus_dpdk_queue *)queue;
	uint64_t sum = 0;

	for (uint32_t i = 0; i < q->port->device.queue_count; i++)
		sum += apus_counter_get(&q->channel[i].plain_overflows);
	return sum;
}
