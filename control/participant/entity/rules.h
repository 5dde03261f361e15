/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the QoS rules of the settings file to the application's endpoints. This comes before all
 * other steps of creation, so those treat a rule's policies like the program's own. */
#ifndef APUS_CONTROL_PARTICIPANT_ENTITY_RULES_H
#define APUS_CONTROL_PARTICIPANT_ENTITY_RULES_H

#include "control/participant/entity/entities.h"

/** Points `*qos`, which may be NULL, to `room` if there are rules. Bad arguments are left to the later checks.
 *  The caller holds no lock. Returns 0, or APUS_EQOS if a rule makes the QoS contradict itself. */
int apus_ctl_rules_apply(const struct apus_participant *p, const char *topic, bool is_writer,
			 const struct apus_qos **qos, struct apus_qos *room);

/** Keeps an override in force when the program changes an endpoint's QoS. Returns as above. */
int apus_ctl_rules_reapply(const struct apus_participant *p, const char *topic, bool is_writer,
			   struct apus_qos *qos);

#endif
