/* SPDX-License-Identifier: Apache-2.0 */
/* The DSCP of a TRANSPORT_PRIORITY, as the setting send.dscp chooses it. */
#ifndef APUS_CONTROL_POLICY_DSCP_H
#define APUS_CONTROL_POLICY_DSCP_H

#include <stdint.h>

/**
 * `rules` is `off`, or a list of `PRIORITY=DSCP` with commas. Returns the DSCP of the highest rule
 * that `priority` reaches, 0 if it reaches none, or -1 if any rule is invalid. Any thread.
 */
int apus_ctl_dscp_of(const char *rules, int32_t priority);

#endif
