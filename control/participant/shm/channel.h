/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The host channel: discovery between participants of one host that the network does not join.
 *
 * A participant on a DPDK port has no kernel socket, and a firewall may drop a host's own multicast.
 * But every participant has an entry in shm.directory. One that the network has not brought after a
 * moment gets our announcement through a Unix socket. From then on that socket carries the RTPS
 * datagrams of the two control workers, so discovery and DDS Security run as on a network, to the
 * address apus_ctl_channel_addr(). Samples use shared memory; they never take the channel.
 *
 * The sockets are abstract, so a network namespace is as closed as before, and a crash leaves no name.
 * A listener's name has the domain and its tag, so no participant wakes for one that it would ignore.
 * Anybody can use such a name. A peer therefore counts only if its user owns its entry in the directory.
 *
 * Each call accepts a participant without shared memory, and then does nothing. While the control thread
 * runs, the caller holds the participant's lock and the control worker's.
 */
#ifndef APUS_CONTROL_PARTICIPANT_SHM_CHANNEL_H
#define APUS_CONTROL_PARTICIPANT_SHM_CHANNEL_H

#include "dataplane/io/transport.h"

struct apus_participant;

/** Puts the channel between the control worker and its queue. Returns 0 or APUS_ENOMEM. Without
 *  descriptors or Unix sockets it warns, and the participant has no channel. */
int apus_ctl_channel_open(struct apus_participant *p);
/** Once the control worker is gone. */
void apus_ctl_channel_close(struct apus_participant *p);
/** Hands the control worker what has arrived, and returns the amount of work. */
int apus_ctl_channel_receive(struct apus_participant *p, struct apus_mono now);
/** Announces us to the participants in the directory that have not answered. Returns when to call again. */
struct apus_mono apus_ctl_channel_poll(struct apus_participant *p, struct apus_mono now);
/** The source to assume for an announcement that came from `from`. A peer stays on the network once it
 *  has answered there. Otherwise it moves to the channel as soon as it has a connection, and stays. */
struct apus_dp_addr apus_ctl_channel_source(const struct apus_participant *p,
					    const struct apus_prefix *peer,
					    const struct apus_dp_addr *from);

#endif
