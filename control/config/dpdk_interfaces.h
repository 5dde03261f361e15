/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The setting dpdk.interfaces: the networks of plain UDP that DDS does not use. Semicolons separate its entries, and
 * each is a name and then words of the form KEY=VALUE:
 *
 *     a vlan=100 address=10.1.0.5/24; b port=0000:3b:00.1 address=10.2.0.5/24 gateway=10.2.0.1
 */
#ifndef APUS_CONTROL_CONFIG_DPDK_INTERFACES_H
#define APUS_CONTROL_CONFIG_DPDK_INTERFACES_H

#include "control/config/config.h"

#define APUS_CTL_DPDK_INTERFACES_MAX 6

/** The texts point into `words`, and are "" if they are not given. */
struct apus_ctl_dpdk_interfaces {
	char words[APUS_CTL_TEXT_BYTES + 1];
	uint32_t count;
	struct apus_ctl_dpdk_interface {
		const char *name, *port, *address, *gateway, *mac;
		uint32_t vlan;
	} at[APUS_CTL_DPDK_INTERFACES_MAX];
};

/** Returns 0, or APUS_EINVAL with a sentence in `why`. The addresses are checked when the port opens. */
int apus_ctl_dpdk_interfaces_parse(const char *text, char *why, size_t why_bytes,
				   struct apus_ctl_dpdk_interfaces *out);

#endif
