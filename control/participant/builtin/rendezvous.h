/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Discovery Servers under DDS Security.
 *
 * The owner of a record has not signed what a server relays. So a server only tells us where other
 * participants are. We announce ourselves there, and then authenticate and discover them as any peer.
 * The server itself therefore needs no enclave. All calls need the participant's lock, and those that
 * send need the control worker's.
 */
#ifndef APUS_CONTROL_PARTICIPANT_BUILTIN_RENDEZVOUS_H
#define APUS_CONTROL_PARTICIPANT_BUILTIN_RENDEZVOUS_H

#include "control/participant/builtin/builtin.h"

/** Returns 0 or APUS_ENOMEM. */
int apus_ctl_rendezvous_open(struct apus_participant *p);
void apus_ctl_rendezvous_close(struct apus_participant *p);
/** Sends our announcement or good-bye to the server at `to`. */
void apus_ctl_rendezvous_announce(struct apus_participant *p, const struct apus_dp_addr *to,
				  const struct apus_wire_data_out *data);
/** The plug-in's `on_spdp`; `user` is the participant. */
bool apus_ctl_rendezvous_receive(void *user, const struct apus_prefix *source,
				 const struct apus_wire_submessage *m,
				 const struct apus_dp_addr *from);
/** A validated server announces a participant, or with a NULL record its end. */
void apus_ctl_rendezvous_note(struct apus_participant *p, const struct apus_prefix *prefix,
			      const struct apus_wire_participant_record *record);
/** Calls `announce` for the participants that are still unknown. Returns when to call again. */
struct apus_mono apus_ctl_rendezvous_poll(struct apus_participant *p,
					  void (*announce)(void *user,
							   const struct apus_dp_addr *to),
					  struct apus_mono now);

#endif
