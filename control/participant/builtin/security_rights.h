/* SPDX-License-Identifier: Apache-2.0 */
/* Applies new permissions to the endpoints that exist. All calls need the participant's lock. */
#ifndef APUS_CONTROL_PARTICIPANT_BUILTIN_SECURITY_RIGHTS_H
#define APUS_CONTROL_PARTICIPANT_BUILTIN_SECURITY_RIGHTS_H

#include "control/participant/core/participant.h"

/** The callbacks `review` and `repeat_record` of struct apus_sec_host. */
void apus_ctl_rights_review(void *user, const struct apus_prefix *prefix, bool has_refused);
void apus_ctl_rights_repeat_record(void *user, struct apus_eid eid);

/** True if new permissions forbid this local endpoint. */
bool apus_ctl_rights_are_withdrawn(struct apus_participant *p, const struct apus_guid *guid);
/** Ends that state, because a new record of the endpoint is allowed. */
void apus_ctl_rights_restore(struct apus_participant *p, const struct apus_guid *guid);
void apus_ctl_rights_close(struct apus_participant *p);

#endif
