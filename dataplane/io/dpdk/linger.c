/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets the last frames leave before a port closes or its process exits. A driver counts a frame as
 * sent once it is in the transmit ring, and stopping the device discards that ring.
 *
 * DPDK has no reliable way to ask whether a ring is empty: most NICs report only every 32nd
 * descriptor. So the port waits as long as the ring's bytes take at the speed of the link. A NIC that
 * is slower, because of pause frames or a rate limit, extends the wait while its counter moves.
 */
#include "dataplane/io/dpdk/port.h"

#include <rte_ethdev.h>
#include <unistd.h>

/* What a frame takes on the wire beside its bytes, at most: padding, CRC, preamble and gap. */
#define OVERHEAD_BYTES 42
/* The longest wait. A full ring of 1,500-byte frames takes a quarter of it at 100 Mbit/s. */
#define LIMIT_NS APUS_NS_PER_SEC
/* A device that takes none of the frames that are left for so long has stalled. */
#define STALL_NS (100 * APUS_NS_PER_MS)
/* The shortest wait for a NIC, which covers a hypervisor's wake-up. */
#define LEAST_NS (2 * APUS_NS_PER_MS)
#define STEP_US  500

void apus_dpdk_linger_note_speed(struct apus_dp_port *port, bool is_up)
{
	/* Relaxed: pairs with the load in ring_ns(), and publishes nothing else. */
	atomic_store_explicit(&port->nic.speed_mbps,
			      is_up ? apus_dpdk_device_speed_mbps(&port->device) : 0,
			      memory_order_relaxed);
}

/* The time that the transmit rings may need to empty. It does not call DPDK. */
static int64_t ring_ns(const struct apus_dp_port *port)
{
	const struct apus_dpdk_device *d = &port->device;
	/* Relaxed: see apus_dpdk_linger_note_speed(). */
	const uint32_t mbps = atomic_load_explicit(&port->nic.speed_mbps, memory_order_relaxed);
	const uint64_t full_bytes =
		(uint64_t)(d->has_own_sockets ? APUS_DPDK_XSK_TX_FRAMES : d->tx_descriptors) *
		(d->mtu_bytes + OVERHEAD_BYTES);
	uint64_t bytes = 0;

	if (mbps == 0 || d->is_af_packet || d->is_tap)
		return 0; /* the kernel has its own copies */
	if (d->is_memif)
		return 2 * port->settings.poll_period_ns; /* until a sleeping peer has polled */
	for (uint32_t i = 0; i < d->queue_count; i++) {
		const struct apus_dpdk_port_counters *c = &port->pair[i].counters;

		bytes += RTE_MIN(apus_counter_get(&c->tx_bytes) +
					 apus_counter_get(&c->tx_frames) * OVERHEAD_BYTES,
				 full_bytes);
	}
	return RTE_MIN(LEAST_NS + (int64_t)(bytes * 8000 / mbps), (int64_t)LIMIT_NS);
}

/* Offers the device the frames that it has refused. Returns how many frames are known to be left. */
static uint64_t offer_rest(struct apus_dp_port *port)
{
	uint64_t left = 0;

	apus_dpdk_port_take(port);
	for (uint32_t i = 0; i < port->device.queue_count; i++) {
		struct apus_dpdk_pair *pair = &port->pair[i];

		if (pair->tx_count > 0)
			apus_dpdk_send_pending(pair);
		left += pair->tx_count + (pair->sockets ? apus_dpdk_xsk_unsent(pair->sockets) : 0);
	}
	apus_dpdk_port_give(port);
	return left;
}

static uint64_t sent_frames(const struct apus_dpdk_device *d)
{
	struct rte_eth_stats stats;

	return d->is_pci && rte_eth_stats_get(d->id, &stats) == 0 ? stats.opackets : 0;
}

void apus_dpdk_linger(struct apus_dp_port *port)
{
	const struct apus_dpdk_device *d = &port->device;
	const int64_t began_ns = apus_mono_now().ns;
	int64_t now_ns = began_ns, moved_ns = began_ns, quiet_ns;
	uint64_t last = 0;

	if (port->pair[0].is_deaf || !apus_dpdk_device_is_up(d))
		return;
	apus_dpdk_linger_note_speed(port, true);
	quiet_ns = d->has_own_sockets ? 0 : ring_ns(port); /* AF_XDP reports each frame */
	for (; now_ns - began_ns < LIMIT_NS; now_ns = apus_mono_now().ns) {
		const uint64_t left = offer_rest(port), progress = sent_frames(d) - left;

		if (progress != last)
			moved_ns = now_ns;
		last = progress;
		if (now_ns - moved_ns >= (left ? RTE_MAX(quiet_ns, (int64_t)STALL_NS) : quiet_ns))
			return;
		usleep(STEP_US);
	}
}

void apus_dpdk_linger_at_exit(const struct apus_dp_port *port)
{
	usleep((useconds_t)(ring_ns(port) / APUS_NS_PER_US));
}
