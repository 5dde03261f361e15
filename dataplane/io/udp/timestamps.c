/* SPDX-License-Identifier: Apache-2.0 */
/* Reception times from the kernel or the NIC; see timestamps.h. */
#include "dataplane/io/udp/timestamps.h"

#include "base/quick_clock.h"

#include <linux/net_tstamp.h>
#include <string.h>

/* A NIC stamps a frame shortly before the kernel does. A larger difference means that the NIC's
 * clock is not synchronised with the system's, and then its time is of no use. */
#define NIC_LEAD_MAX_NS (10 * APUS_NS_PER_MS)
/* An older timestamp means that the wall clock was set meanwhile. */
#define AGE_MAX_NS (60 * APUS_NS_PER_SEC)

void apus_dp_udp_want_timestamps(int fd, enum apus_dp_timestamps source)
{
	int flags = SOF_TIMESTAMPING_RX_SOFTWARE | SOF_TIMESTAMPING_SOFTWARE;

	if (source == APUS_DP_TIMESTAMPS_OFF)
		return;
	if (source == APUS_DP_TIMESTAMPS_NIC)
		flags |= SOF_TIMESTAMPING_RX_HARDWARE | SOF_TIMESTAMPING_RAW_HARDWARE;
	(void)setsockopt(fd, SOL_SOCKET, SO_TIMESTAMPING, &flags, sizeof(flags));
}

static int64_t ns_of(struct timespec t)
{
	return t.tv_sec * APUS_NS_PER_SEC + t.tv_nsec;
}

/* PTP runs a NIC's clock on TAI, whole seconds ahead of the wall clock. Only the fraction of the
 * difference is the time between NIC and kernel. */
static int64_t prefer_nic(int64_t kernel_ns, int64_t nic_ns)
{
	int64_t ahead_ns = nic_ns - kernel_ns + NIC_LEAD_MAX_NS;
	int64_t lead_ns = NIC_LEAD_MAX_NS - ahead_ns % APUS_NS_PER_SEC;

	if (nic_ns == 0 || ahead_ns < 0 || ahead_ns > AGE_MAX_NS || lead_ns < 0)
		return kernel_ns;
	return kernel_ns - lead_ns;
}

void apus_dp_udp_timestamp(const struct msghdr *message, struct apus_dp_rx *rx)
{
	struct msghdr *m = (struct msghdr *)message;

	rx->received_ns = 0;
	rx->clock = APUS_DP_TIMESTAMPS_OFF;
	for (struct cmsghdr *c = CMSG_FIRSTHDR(m); c; c = CMSG_NXTHDR(m, c)) {
		struct timespec times[3];
		struct apus_mono now;
		int64_t wall_ns, age_ns;

		if (c->cmsg_level != SOL_SOCKET || c->cmsg_type != SCM_TIMESTAMPING ||
		    c->cmsg_len < CMSG_LEN(sizeof(times)))
			continue;
		memcpy(times, CMSG_DATA(c), sizeof(times));
		wall_ns = prefer_nic(ns_of(times[0]), ns_of(times[2]));
		age_ns = apus_both_now(&now).ns - wall_ns;
		if (age_ns < 0 || age_ns >= AGE_MAX_NS)
			return;
		rx->received_ns = now.ns - age_ns;
		rx->clock = wall_ns == ns_of(times[0]) ? APUS_DP_TIMESTAMPS_KERNEL
						       : APUS_DP_TIMESTAMPS_NIC;
	}
}
