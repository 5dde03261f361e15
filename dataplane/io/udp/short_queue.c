/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the kernel's queue for a host short while large samples leave, as TCP Small Queues does.
 *
 * A small sample waits behind all that this queue holds, and fq_codel drops packets once they have waited over 5 ms for 100 ms.
 * So the sender asks here before each quantum of fragments, and pauses while the queue is longer than a limit. The send buffer stays
 * larger, and accepts the small samples.
 *
 * The limit is what has left the queue during two pauses, on average. It grows if the link ran dry in them, because the link
 * is fast or the sender wakes late. It has a floor, which is 1.5 ms of a slow link. The floor grows if such a link runs dry,
 * as a radio does that sends in bursts. Only a lane (lanes.c) shows the queue of a single host.
 *
 * Several lanes or processes on one slow link add up their floors. CoDel starts anew when a queue runs empty, so each lane
 * lets that happen once in a period. The periods follow the host's clock, and thus are the same for all of them.
 */
#include "base/shared/cancel.h"
#include "dataplane/io/udp/udp.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/param.h>

/* The floor of the limit: this time of the link, from two packets on. */
#define LEAST_NS        (1500 * APUS_NS_PER_US)
#define LEAST_MIN_BYTES UINT32_C(2600)
#define LEAST_MAX_BYTES (UINT32_C(32) << 10)
/* A host gets a lane when the shared socket queues LONG_BYTES, or keeps STANDING_BYTES for some time. */
#define LONG_BYTES     (UINT32_C(128) << 10)
#define STANDING_BYTES (UINT32_C(4) << 10)
#define STANDING_NS    (200 * APUS_NS_PER_US)
#define PAUSES         4
/* On a slow link, a pause lasts for a quarter of the floor, or for a packet. */
#define PAUSE_BYTES  UINT32_C(1800)
#define PAUSE_MIN_NS (150 * APUS_NS_PER_US)
#define PAUSE_MAX_NS (4 * APUS_NS_PER_MS)
/* With the time to run empty, this stays within CoDel's interval. */
#define PERIOD_NS (70 * APUS_NS_PER_MS)
/* Beyond the limit, the buffer has room for one quantum and for small samples. */
#define SPARE_BYTES (UINT32_C(128) << 10)

static uint32_t queued_bytes(struct apus_dp_udp *u, int fd)
{
	int bytes;

	apus_counter_add(&u->q.counters.syscalls, 1);
	return APUS_UNCANCELLED(ioctl(fd, SIOCOUTQ, &bytes)) == 0 ? (uint32_t)bytes : 0;
}

/* As in lanes.c, the buffer holds at least 10 ms of the link, for the bursts that do not ask here. The kernel doubles its size. */
static void fit_buffer(const struct apus_dp_udp *u, struct apus_dp_udp_lane *lane)
{
	const struct apus_dp_udp_drain *d = &lane->drain;
	const uint64_t bytes =
		(uint64_t)d->drained_bytes * APUS_DP_UDP_LANE_NS / (uint64_t)MAX(d->drained_ns, 1);
	const uint64_t fitting_bytes =
		roundup(MAX(bytes, (d->limit_bytes + SPARE_BYTES) / 2), SPARE_BYTES);

	apus_dp_udp_size_lane(u, lane, MAX(fitting_bytes, lane->buffer_bytes));
}

static void set_limit(const struct apus_dp_udp *u, struct apus_dp_udp_drain *d, bool is_too_low)
{
	const int64_t link_bytes = d->drained_bytes * LEAST_NS / MAX(d->drained_ns, 1);
	const uint32_t least_bytes =
		is_too_low ? 2 * d->least_bytes : d->least_bytes - d->least_bytes / 4;
	const bool is_fast = is_too_low && d->limit_bytes >= LONG_BYTES;

	d->least_bytes =
		(uint32_t)MIN(MAX(link_bytes, MAX(least_bytes, LEAST_MIN_BYTES)), LEAST_MAX_BYTES);
	d->limit_bytes = MIN(2 * d->drained_bytes / d->pause_count, 2 * d->limit_bytes);
	/* However late the sender wakes, a queue that stands must stay below CoDel's target. */
	d->limit_bytes = (uint32_t)MIN(d->limit_bytes, 2 * link_bytes);
	d->limit_bytes = MAX(MIN(d->limit_bytes, u->q.sndbuf_bytes / 2 * 3), d->least_bytes);
	d->turn_bytes = is_fast ? 0 : MAX(d->limit_bytes / 4, d->least_bytes / 2);
	d->pause_ns =
		d->drained_ns * MAX(d->least_bytes / 4, PAUSE_BYTES) / MAX(d->drained_bytes, 1);
	d->pause_ns = MIN(MAX(d->pause_ns, PAUSE_MIN_NS), PAUSE_MAX_NS);
}

/* Adds a pause, after which `bytes` are queued, to the measurement. That ends only when the queue is short again,
 * because a whole quantum may leave the socket at once. */
static void measure(const struct apus_dp_udp *u, struct apus_dp_udp_lane *lane, uint32_t bytes,
		    struct apus_mono now)
{
	struct apus_dp_udp_drain *d = &lane->drain;
	const int64_t ns = now.ns - d->looked_at.ns;
	/* A punctual sender has left the link idle, so the other pauses need not confirm that. After a long
	 * pause, a longer queue would exceed CoDel's target (codel/hosts). */
	const bool is_too_low = bytes == 0 && ns < MIN(2 * d->pause_ns, PAUSE_MAX_NS / 2);

	d->drained_bytes += d->queued_bytes - MIN(bytes, d->queued_bytes);
	d->drained_ns += bytes ? ns : MIN(ns, 2 * d->pause_ns);
	if (++d->pause_count < PAUSES && !is_too_low)
		return;
	if (bytes >= d->limit_bytes) {
		d->pause_ns = MIN(MAX(d->pause_ns, d->drained_ns / (2 * PAUSES)), PAUSE_MAX_NS);
		return;
	}
	set_limit(u, d, is_too_low);
	fit_buffer(u, lane);
	d->pause_count = d->drained_bytes = 0;
	d->drained_ns = 0;
}

/* True until the queue of a slow link has run empty in this period. Other lanes get one more pause to do so too. */
static bool is_emptying(const struct apus_dp_udp *u, struct apus_dp_udp_drain *d, uint32_t bytes,
			struct apus_mono now)
{
	const int64_t period = now.ns / PERIOD_NS;

	/* The queue was short at the last look, and has had the time to run empty before this sample began. */
	if (!d->is_paused && now.ns - d->looked_at.ns > 2 * PAUSES * d->pause_ns)
		d->emptied_period = period;
	if (period == d->emptied_period || d->pause_ns == PAUSE_MIN_NS)
		return false;
	if (!bytes)
		d->emptied_period = period;
	return bytes || (d->is_paused && u->lane_count > 1);
}

/* Gives a host a lane if the shared socket's queue is long, or stands. The latter suggests a slow link, so
 * that lane begins with a pause and the lowest limit. Returns the pause. A caller that still limits its quanta
 * knows nothing of the link, and sends no more until it is clear whether a queue stands. */
static int64_t watch_shared_socket(struct apus_dp_udp *u, const struct apus_dp_tx *tx,
				   struct apus_mono now, uint32_t *turn_bytes)
{
	const uint32_t bytes = queued_bytes(u, u->socket[0].fd);
	struct apus_dp_udp_lane *lane;
	bool stands;

	if (bytes < STANDING_BYTES || now.ns - u->shared.looked_at.ns > PAUSE_MAX_NS)
		u->shared.short_at = now;
	u->shared.looked_at = now;
	stands = now.ns - u->shared.short_at.ns >= STANDING_NS;
	if (!stands && *turn_bytes && bytes >= STANDING_BYTES)
		return STANDING_NS / 4;
	*turn_bytes = 0;
	if ((!stands && bytes < LONG_BYTES) || !apus_dp_udp_add_lane(u, tx))
		return 0;
	/* Until it fills, the lane has the room for a burst that the host had. */
	lane = apus_dp_udp_lane_of(u, tx);
	apus_dp_udp_size_lane(u, lane, u->q.sndbuf_bytes);
	if (!stands)
		return 0;
	lane->drain = (struct apus_dp_udp_drain){.limit_bytes = LEAST_MIN_BYTES,
						 .turn_bytes = LEAST_MIN_BYTES / 4,
						 .pause_ns = PAUSE_MIN_NS};
	*turn_bytes = lane->drain.turn_bytes;
	return PAUSE_MIN_NS;
}

int64_t apus_dp_udp_drain_pause_ns(struct apus_dp_queue *q, const struct apus_dp_tx *tx,
				   struct apus_mono now, uint32_t *turn_bytes)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);
	struct apus_dp_udp_lane *lane = apus_dp_udp_lane_of(u, tx);
	struct apus_dp_udp_drain *d;
	uint32_t bytes;

	if (!lane && u->lane_count < APUS_DP_UDP_LANE_MAX)
		return watch_shared_socket(u, tx, now, turn_bytes);
	if (!lane) {
		*turn_bytes = 0;
		return 0;
	}
	d = &lane->drain;
	if (!d->limit_bytes)
		*d = (struct apus_dp_udp_drain){.limit_bytes = LONG_BYTES,
						.pause_ns = PAUSE_MIN_NS};
	*turn_bytes = d->turn_bytes;
	/* The paths to the processes of one host share a pause. */
	if (d->is_paused && now.ns - d->looked_at.ns < d->pause_ns)
		return d->looked_at.ns + d->pause_ns - now.ns;
	bytes = queued_bytes(u, lane->fd);
	if (d->queued_bytes)
		measure(u, lane, bytes, now);
	else if (!d->least_bytes && !bytes) /* nothing is measured until the quanta form a queue */
		d->turn_bytes = MIN(2 * d->turn_bytes, LEAST_MAX_BYTES);
	*turn_bytes = d->turn_bytes;
	d->queued_bytes = bytes >= d->limit_bytes ? bytes : 0;
	d->is_paused = is_emptying(u, d, bytes, now) || d->queued_bytes;
	d->looked_at = now;
	return d->is_paused ? d->pause_ns : 0;
}
