/* SPDX-License-Identifier: Apache-2.0 */
/* The counters of a participant's plain UDP ports. The caller holds the participant's lock. */
#ifndef APUS_CONTROL_PARTICIPANT_STATUS_UDP_H
#define APUS_CONTROL_PARTICIPANT_STATUS_UDP_H

#include "control/participant/core/participant.h"

#include <apus/stats.h>

/** Returns the number of ports, and adds that of their groups to `*group_count`. */
uint32_t apus_ctl_udp_count(const struct apus_participant *p, uint64_t *group_count);
/** Visits a row for each port, and behind it one for each of its groups. */
void apus_ctl_udp_visit(struct apus_participant *p,
			void (*visit)(struct apus_participant *, const struct apus_stats_row *));

#endif
