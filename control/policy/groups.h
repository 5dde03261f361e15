/* SPDX-License-Identifier: Apache-2.0 */
/* The multicast group of a topic, as the setting multicast.groups chooses it. */
#ifndef APUS_CONTROL_POLICY_GROUPS_H
#define APUS_CONTROL_POLICY_GROUPS_H

#include "control/policy/locators.h"

/**
 * Applies the first rule that matches the topic. Rules are `[PATTERN=]ADDRESS[/BITS]` or `[PATTERN=]off`,
 * separated by commas. The group has port 0, and family 0 for `off`.
 * Returns NULL, or the first invalid rule, whether it matches or not. Any thread.
 */
const char *apus_ctl_topic_group(const char *rules, const char *topic, uint32_t domain,
				 uint16_t family, struct apus_dp_addr *group_out);

#endif
