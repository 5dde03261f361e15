/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces filter.c in a build that cannot compile the XDP program. */
#include "dataplane/io/dpdk/kernel/filter.h"

#include <errno.h>

int apus_dpdk_filter_open(struct apus_dpdk_filter *, int, uint16_t, const char *, bool)
{
	return -ENOSYS;
}

int apus_dpdk_filter_add_socket(const struct apus_dpdk_filter *, uint32_t, int)
{
	return -ENOSYS;
}

bool apus_dpdk_filter_set(const struct apus_dpdk_filter *, const struct apus_dpdk_target *, bool)
{
	return true;
}

bool apus_dpdk_filter_sees_tags(const struct apus_dpdk_filter *, uint32_t)
{
	return true;
}

void apus_dpdk_filter_pass_groups(const struct apus_dpdk_filter *, uint32_t, bool)
{
}

void apus_dpdk_filter_close(struct apus_dpdk_filter *)
{
}
