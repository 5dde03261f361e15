/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces filter.c in a build that cannot compile the XDP program. */
#include "dataplane/io/dpdk/kernel/filter.h"

#include <errno.h>

int apus_dpdk_filter_open(struct apus_dpdk_filter *filter, int ifindex, uint16_t first_queue,
			  const char *file, bool wants_times)
{
	(void)filter, (void)ifindex, (void)first_queue, (void)file, (void)wants_times;
	return -ENOSYS;
}

int apus_dpdk_filter_add_socket(const struct apus_dpdk_filter *filter, uint32_t queue, int fd)
{
	(void)filter, (void)queue, (void)fd;
	return -ENOSYS;
}

bool apus_dpdk_filter_set(const struct apus_dpdk_filter *filter,
			  const struct apus_dpdk_target *target, bool is_wanted)
{
	(void)filter, (void)target, (void)is_wanted;
	return true;
}

bool apus_dpdk_filter_sees_tags(const struct apus_dpdk_filter *filter, uint32_t queue_count)
{
	(void)filter, (void)queue_count;
	return true;
}

void apus_dpdk_filter_pass_groups(const struct apus_dpdk_filter *filter, uint32_t queue,
				  bool hides_tags)
{
	(void)filter, (void)queue, (void)hides_tags;
}

void apus_dpdk_filter_close(struct apus_dpdk_filter *filter)
{
	(void)filter;
}
