/* SPDX-License-Identifier: Apache-2.0 */
/* See stamps.h. */
#define ALLOW_EXPERIMENTAL_API /* rte_eth_read_clock() */
#include "dataplane/io/dpdk/port.h"

#include <rte_ethdev.h>
#include <rte_mbuf_dyn.h>

/* A reading of the NIC's clock is used if its time on the host is known within this. */
#define UNCERTAINTY_NS (20 * APUS_NS_PER_US)
#define READ_ATTEMPTS  3

/* The lock keeps a recovery away from the device. */
static void read_clock(struct apus_dpdk_stamps *s, struct apus_dp_port *port)
{
	if (apus_dpdk_device_recovery(&port->device) != APUS_DPDK_RECOVERY_NONE ||
	    pthread_mutex_trylock(&port->nic.lock) != 0)
		return;
	for (int i = 0; i < READ_ATTEMPTS && port->device.is_started; i++) {
		struct apus_dpdk_reading reading = {.ns = apus_mono_now().ns};
		int64_t took_ns;

		s->is_readable = rte_eth_read_clock(port->device.id, &reading.ticks) == 0;
		took_ns = apus_mono_now().ns - reading.ns;
		reading.ns += took_ns / 2;
		if (s->is_readable && took_ns < UNCERTAINTY_NS) {
			apus_dpdk_nic_clock_add(&s->clock, reading);
			break;
		}
	}
	pthread_mutex_unlock(&port->nic.lock);
	s->read_due_ns = apus_mono_now().ns + APUS_DPDK_CLOCK_PERIOD_NS;
}

/* The XDP program puts the time and its complement in front of the frame, if the driver has room. */
static int64_t xdp_time(const struct rte_mbuf *m)
{
	int64_t words[2];

	if (m->data_off < sizeof(words))
		return 0;
	memcpy(words, rte_pktmbuf_mtod(m, const uint8_t *) - sizeof(words), sizeof(words));
	return words[0] == ~words[1] && words[0] > 0 ? words[0] : 0;
}

/* The buffer of a datagram from this port may still hold the time of an earlier frame. */
static bool is_local(const struct apus_dp_port *port, const struct apus_dp_addr *from)
{
	return memcmp(from->ip, port->own[0][from->family == AF_INET6].ip, sizeof(from->ip)) == 0;
}

struct apus_dpdk_stamp apus_dpdk_stamps_take(struct apus_dpdk_queue *q, const struct rte_mbuf *m,
					     bool is_owner, int64_t now_ns)
{
	struct apus_dpdk_stamps *s = &q->stamps;
	uint64_t ticks;

	if (!m || !q->q.has_timestamps)
		return (struct apus_dpdk_stamp){now_ns};
	if (!(m->ol_flags & s->flag))
		return (struct apus_dpdk_stamp){
			now_ns, q->port->device.is_af_xdp ? (uint64_t)xdp_time(m) : 0,
			APUS_DP_TIMESTAMPS_KERNEL};
	ticks = *RTE_MBUF_DYNFIELD(m, s->offset, const rte_mbuf_timestamp_t *);
	/* A frame that follows an empty poll closely has not waited in the ring. */
	if (is_owner && !s->is_readable && now_ns - s->empty_ns < UNCERTAINTY_NS)
		apus_dpdk_nic_clock_add_frame(&s->clock, (struct apus_dpdk_reading){ticks, now_ns});
	return (struct apus_dpdk_stamp){now_ns, ticks, APUS_DP_TIMESTAMPS_NIC};
}

static struct apus_dpdk_time convert(struct apus_dpdk_queue *q, struct apus_dpdk_stamp stamp,
				     int64_t now_ns)
{
	const int64_t ns =
		stamp.clock == APUS_DP_TIMESTAMPS_NIC
			? apus_dpdk_nic_clock_convert(&q->stamps.clock, stamp.value, now_ns)
			: (int64_t)stamp.value;

	return ns > 0 && ns <= now_ns ? (struct apus_dpdk_time){ns, stamp.clock}
				      : (struct apus_dpdk_time){stamp.polled_ns};
}

/* A poll reads the clock before it receives, so a frame can be younger than `polled_ns`. */
struct apus_dpdk_time apus_dpdk_stamps_time(struct apus_dpdk_queue *q, struct apus_dpdk_stamp stamp)
{
	return convert(q, stamp, stamp.value ? apus_mono_now().ns : 0);
}

static void stamp(struct apus_dpdk_queue *q, struct apus_dp_rx *rx, int64_t now_ns)
{
	const struct rte_mbuf *m = q->held[rx->token].frame;
	const bool is_stale = m && !(m->ol_flags & q->stamps.flag) && is_local(q->port, &rx->from);
	const struct apus_dpdk_time time =
		convert(q, apus_dpdk_stamps_take(q, is_stale ? NULL : m, true, now_ns), now_ns);

	rx->received_ns = time.ns;
	rx->clock = time.clock;
}

static int stamp_all(struct apus_dpdk_queue *q, struct apus_dp_rx *rx, int n)
{
	const int64_t now_ns = n > 0 ? apus_mono_now().ns : 0;

	for (int i = 0; i < n; i++)
		stamp(q, &rx[i], now_ns);
	return n;
}

static int stamped_rx(struct apus_dp_queue *queue, int max, struct apus_dp_rx *out)
{
	struct apus_dpdk_queue *q = (struct apus_dpdk_queue *)queue;
	struct apus_dpdk_stamps *s = &q->stamps;
	const int n = s->below->rx(queue, max, out);

	if (s->flag && q->now.ns >= s->read_due_ns)
		read_clock(s, q->port);
	stamp_all(q, out, n);
	s->empty_ns = n == 0 && !q->arrivals ? q->now.ns : 0;
	return n;
}

static int stamped_rx_steered(struct apus_dp_queue *queue, int max, struct apus_dp_rx *out)
{
	struct apus_dpdk_queue *q = (struct apus_dpdk_queue *)queue;

	return stamp_all(q, out, q->stamps.below->rx_steered(queue, max, out));
}

void apus_dpdk_stamps_attach(struct apus_dpdk_queue *q, enum apus_dp_timestamps source)
{
	struct apus_dpdk_stamps *s = &q->stamps;

	if (source == APUS_DP_TIMESTAMPS_OFF)
		return;
	if (source != APUS_DP_TIMESTAMPS_NIC || !q->port->device.wants_nic_times ||
	    rte_mbuf_dyn_rx_timestamp_register(&s->offset, &s->flag) != 0)
		s->flag = 0;
	s->below = q->q.ops;
	s->ops = *q->q.ops;
	s->ops.rx = stamped_rx;
	s->ops.rx_steered = stamped_rx_steered;
	q->q.ops = &s->ops;
	q->q.has_timestamps = true;
}
