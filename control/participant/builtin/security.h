/* SPDX-License-Identifier: Apache-2.0 */
/* Joins the security plug-in (control/security/plugin.h) to a participant. Unless a function says
 * otherwise, it needs a secured participant and its lock. */
#ifndef APUS_CONTROL_PARTICIPANT_BUILTIN_SECURITY_H
#define APUS_CONTROL_PARTICIPANT_BUILTIN_SECURITY_H

#include "control/participant/core/participant.h"
#include "control/security/plugin.h"

/** Loads the enclave, if there is one, and then sets p->security and p->prefix. */
int apus_ctl_security_open(struct apus_participant *p, char *why, size_t why_bytes);
/** Puts the plug-in between the workers and their queues, before anything is sent. */
void apus_ctl_security_attach(struct apus_participant *p);
/** Follows apus_ctl_paths_open(), which may have put mirrors between the workers and the plug-in. */
void apus_ctl_security_enclose_mirrors(struct apus_participant *p);
/** For any participant, after its workers are gone. */
void apus_ctl_security_close(struct apus_participant *p);
/** Returns when to call again. Needs the control worker's lock. */
struct apus_mono apus_ctl_security_poll(struct apus_participant *p, struct apus_mono now);
/** Sends the protected good-bye. Needs the control worker's lock. */
void apus_ctl_security_depart(struct apus_participant *p);

/** The callbacks apus_ctl_discovery_ops.authorise and apus_ctl_graph_config.may_match. */
int apus_ctl_security_authorise(void *user, const struct apus_wire_endpoint_record *record,
				uint8_t *payload, size_t bytes, size_t room);
bool apus_ctl_security_may_match(void *user, const struct apus_ctl_endpoint *a,
				 const struct apus_ctl_endpoint *b);
void apus_ctl_security_unmatched(struct apus_participant *p, const struct apus_ctl_match *match);

/** The callback apus_dp_writer_config.shows_filter. Needs only the control worker's lock. */
bool apus_ctl_security_shows_filter(void *user, const struct apus_prefix *peer, apus_seq seq,
				    const uint8_t *payload, size_t bytes);

/** True if an SEDP sample may change this endpoint. `record` is NULL for a disposal. */
bool apus_ctl_security_accepts(struct apus_participant *p, const struct apus_dp_sink_sample *sample,
			       const struct apus_guid *guid,
			       const struct apus_wire_endpoint_record *record,
			       struct apus_mono now);
/** True if the governance lets this SEDP or liveliness writer carry the sample with this key. */
bool apus_ctl_security_uses(struct apus_participant *p, uint32_t writer,
			    const struct apus_guid *key);
/** For any participant: true if a new endpoint hashes even short keys with MD5. */
bool apus_ctl_security_hides_keys(struct apus_participant *p, const char *topic,
				  const struct apus_type *type);

/** For any participant: the SEDP endpoints that announce a local endpoint. */
const struct apus_ctl_builtin_pair *apus_ctl_sedp_of(const struct apus_participant *p,
						     const struct apus_ctl_endpoint *e);

#endif
