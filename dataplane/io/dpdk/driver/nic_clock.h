/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Converts the ticks of a NIC's clock to the monotonic clock. DPDK defines neither their unit nor their
 * origin, and the two clocks drift apart. So the conversion is a line through recent readings of both.
 *
 * One thread at a time. All zero is a clock without readings.
 */
#ifndef APUS_DPDK_NIC_CLOCK_H
#define APUS_DPDK_NIC_CLOCK_H

#include "base/clock.h"

/** The least time between two points of the line. */
#define APUS_DPDK_CLOCK_PERIOD_NS (100 * APUS_NS_PER_MS)

struct apus_dpdk_reading {
	uint64_t ticks;
	int64_t ns; /* 0: there is no reading */
};

struct apus_dpdk_nic_clock {
	struct apus_dpdk_reading base, next_base,
		last;                      /* the line goes through `base` and `last` */
	double ns_per_tick;                /* 0: not known */
	struct apus_dpdk_reading quickest; /* of the frames of this period */
	int64_t period_end_ns;
};

/** Adds a simultaneous reading of both clocks. A NIC's clock that has jumped starts a new line. */
void apus_dpdk_nic_clock_add(struct apus_dpdk_nic_clock *clock, struct apus_dpdk_reading reading);

/** For a clock that cannot be read: adds a frame's stamp with the time of the
 *  poll that found it. The quickest frame of each period counts as a reading, so all times are late
 *  by that frame's delay. */
void apus_dpdk_nic_clock_add_frame(struct apus_dpdk_nic_clock *clock,
				   struct apus_dpdk_reading frame);

/** Returns the time of a stamp, at most `now_ns`, or 0 if the readings do not support one. */
int64_t apus_dpdk_nic_clock_convert(const struct apus_dpdk_nic_clock *clock, uint64_t ticks,
				    int64_t now_ns);

#endif
