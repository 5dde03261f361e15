/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces filter.c in a build that cannot compile the XDP program. */
#include "dataplane/io/dpdk/kernel/filter.h"

#include <stdio.h>

const char *apus_dpdk_filter_open(struct apus_dpdk_filter *filter, int ifindex,
				  uint16_t first_queue, uint16_t vlan, char *argument_out,
				  size_t argument_bytes)
{
	(void)filter, (void)ifindex, (void)first_queue, (void)vlan;
	snprintf(argument_out, argument_bytes, "%s", "");
	return "Apus was built without clang or libbpf";
}

const char *apus_dpdk_filter_attach(struct apus_dpdk_filter *filter, void (*set_up)(void *),
				    void *argument)
{
	(void)filter;
	set_up(argument);
	return NULL;
}

bool apus_dpdk_filter_change(const struct apus_dpdk_filter *filter,
			     const struct apus_dp_addr *address, int change)
{
	(void)filter, (void)address, (void)change;
	return true;
}

void apus_dpdk_filter_close(struct apus_dpdk_filter *filter)
{
	(void)filter;
}
