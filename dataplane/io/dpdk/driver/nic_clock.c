/* SPDX-License-Identifier: Apache-2.0 */
/* See nic_clock.h. */
#include "dataplane/io/dpdk/driver/nic_clock.h"

/* The rate is measured over one to two such spans. A stamp may be two spans from the last reading. */
#define SPAN_NS (2 * APUS_NS_PER_SEC)
/* A reading this far from the line means that the NIC's clock was set. */
#define JUMP_NS (100 * APUS_NS_PER_US)

static double since_last(const struct apus_dpdk_nic_clock *c, uint64_t ticks)
{
	return (double)(int64_t)(ticks - c->last.ticks) * c->ns_per_tick;
}

static bool continues_line(const struct apus_dpdk_nic_clock *c, struct apus_dpdk_reading r)
{
	const double error_ns = since_last(c, r.ticks) - (double)(r.ns - c->last.ns);

	return c->last.ns != 0 && (int64_t)(r.ticks - c->last.ticks) > 0 &&
	       (c->ns_per_tick == 0 || (error_ns > -JUMP_NS && error_ns < JUMP_NS));
}

void apus_dpdk_nic_clock_add(struct apus_dpdk_nic_clock *clock, struct apus_dpdk_reading reading)
{
	if (!continues_line(clock, reading)) {
		clock->base = clock->next_base = clock->last = reading;
		clock->ns_per_tick = 0;
		return;
	}
	if (reading.ns - clock->next_base.ns >= SPAN_NS) {
		clock->base = clock->next_base;
		clock->next_base = reading;
	}
	clock->last = reading;
	if (reading.ns - clock->base.ns >= APUS_DPDK_CLOCK_PERIOD_NS)
		clock->ns_per_tick = (double)(reading.ns - clock->base.ns) /
				     (double)(reading.ticks - clock->base.ticks);
}

void apus_dpdk_nic_clock_add_frame(struct apus_dpdk_nic_clock *clock,
				   struct apus_dpdk_reading frame)
{
	const double gap_ns = (double)(int64_t)(frame.ticks - clock->quickest.ticks) *
			      (clock->ns_per_tick > 0 ? clock->ns_per_tick : 1);

	if (frame.ns >= clock->period_end_ns) {
		if (clock->quickest.ns != 0)
			apus_dpdk_nic_clock_add(clock, clock->quickest);
		clock->period_end_ns = frame.ns + APUS_DPDK_CLOCK_PERIOD_NS;
		clock->quickest = frame;
	} else if ((double)(frame.ns - clock->quickest.ns) < gap_ns) {
		clock->quickest = frame;
	}
}

int64_t apus_dpdk_nic_clock_convert(const struct apus_dpdk_nic_clock *clock, uint64_t ticks,
				    int64_t now_ns)
{
	const double since_ns = since_last(clock, ticks);
	int64_t ns;

	if (clock->ns_per_tick == 0 || since_ns < -2 * SPAN_NS || since_ns > 2 * SPAN_NS)
		return 0;
	ns = clock->last.ns + (int64_t)since_ns;
	return ns <= now_ns ? ns : ns - now_ns < JUMP_NS ? now_ns : 0;
}
