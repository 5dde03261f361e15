/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps about half a millisecond of a large sample in the kernel's queue for a host, as TCP Small Queues does.
 *
 * A small sample waits behind all that this queue holds. So the sender asks here before each turn of fragments,
 * and pauses while the queue is longer than a limit. The send buffer stays larger, and accepts the small samples.
 *
 * The limit is what has left the queue during two pauses, on average. It grows if the link ran dry in them, because the link
 * is fast or the sender wakes late. Only a lane (lanes.c) shows the queue of a single host.
 */
#include "base/shared/cancel.h"
#include "dataplane/io/udp/udp.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/param.h>

#define LIMIT_FIRST_BYTES (UINT32_C(128) << 10)
#define LIMIT_MIN_BYTES   (UINT32_C(32) << 10)
#define PAUSES            4
/* On a slow link, a pause lasts for a quarter of the smallest limit. */
#define PAUSE_MIN_NS (150 * APUS_NS_PER_US)
#define PAUSE_MAX_NS (4 * APUS_NS_PER_MS)
/* Beyond the limit, the buffer has room for one turn and for small samples. */
#define SPARE_BYTES (UINT32_C(128) << 10)

static uint32_t queued_bytes(struct apus_dp_udp *u, int fd)
{
	int bytes;

	apus_counter_add(&u->q.counters.syscalls, 1);
	return APUS_UNCANCELLED(ioctl(fd, SIOCOUTQ, &bytes)) == 0 ? (uint32_t)bytes : 0;
}

/* As in lanes.c, the buffer holds 10 ms of the link, for the bursts that do not ask here. The kernel doubles its size. */
static void fit_buffer(const struct apus_dp_udp *u, struct apus_dp_udp_lane *lane)
{
	const struct apus_dp_udp_drain *d = &lane->drain;
	const uint64_t bytes =
		(uint64_t)d->drained_bytes * APUS_DP_UDP_LANE_NS / (uint64_t)MAX(d->drained_ns, 1);

	apus_dp_udp_size_lane(u, lane,
			      roundup(MAX(bytes, (d->limit_bytes + SPARE_BYTES) / 2), SPARE_BYTES));
}

/* Adds a pause, after which `bytes` are queued, to the measurement. The last one sets the limit and the next pauses. */
static void measure(const struct apus_dp_udp *u, struct apus_dp_udp_lane *lane, uint32_t bytes,
		    struct apus_mono now)
{
	struct apus_dp_udp_drain *d = &lane->drain;
	const int64_t ns = now.ns - d->looked_at.ns;
	/* A punctual sender has left a fast link idle, so the other pauses need not confirm that. */
	const bool is_too_low =
		bytes == 0 && ns < 2 * d->pause_ns && d->limit_bytes >= LIMIT_FIRST_BYTES;

	d->drained_bytes += d->queued_bytes - MIN(bytes, d->queued_bytes);
	d->drained_ns += MIN(ns, 2 * d->pause_ns);
	if (++d->pause_count < PAUSES && !is_too_low)
		return;
	d->limit_bytes = MIN(2 * d->drained_bytes / d->pause_count, 2 * d->limit_bytes);
	d->limit_bytes = MAX(MIN(d->limit_bytes, u->q.sndbuf_bytes / 2 * 3), LIMIT_MIN_BYTES);
	d->turn_bytes = is_too_low ? 0 : MAX(d->limit_bytes / 4, LIMIT_MIN_BYTES / 2);
	d->pause_ns = d->drained_bytes ? d->drained_ns * (LIMIT_MIN_BYTES / 4) / d->drained_bytes
				       : d->drained_ns;
	d->pause_ns = MIN(MAX(d->pause_ns, PAUSE_MIN_NS), PAUSE_MAX_NS);
	fit_buffer(u, lane);
	d->pause_count = d->drained_bytes = 0;
	d->drained_ns = 0;
}

int64_t apus_dp_udp_drain_pause_ns(struct apus_dp_queue *q, const struct apus_dp_tx *tx,
				   struct apus_mono now, uint32_t *turn_bytes_out)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);
	struct apus_dp_udp_lane *lane = apus_dp_udp_lane_of(u, tx);
	const uint32_t bytes = queued_bytes(u, lane ? lane->fd : u->socket[0].fd);
	struct apus_dp_udp_drain *d;

	if (!lane) {
		/* Until its link is measured, the host keeps the room for a burst that it had. */
		if (bytes >= LIMIT_FIRST_BYTES && u->lane_count < APUS_DP_UDP_LANE_MAX &&
		    apus_dp_udp_add_lane(u, tx))
			apus_dp_udp_size_lane(u, apus_dp_udp_lane_of(u, tx), q->sndbuf_bytes);
		return 0;
	}
	d = &lane->drain;
	if (!d->limit_bytes)
		*d = (struct apus_dp_udp_drain){.limit_bytes = LIMIT_FIRST_BYTES,
						.pause_ns = PAUSE_MIN_NS};
	*turn_bytes_out = d->turn_bytes;
	/* The paths to the processes of one host share a pause. */
	if (d->queued_bytes && now.ns - d->looked_at.ns < d->pause_ns)
		return d->looked_at.ns + d->pause_ns - now.ns;
	if (d->queued_bytes)
		measure(u, lane, bytes, now);
	d->queued_bytes = bytes >= d->limit_bytes ? bytes : 0;
	d->looked_at = now;
	return d->queued_bytes ? d->pause_ns : 0;
}
