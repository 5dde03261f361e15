/* SPDX-License-Identifier: Apache-2.0 */
/* When the kernel or the NIC received a datagram (SO_TIMESTAMPING; the setting rx.timestamps). */
#ifndef APUS_DATAPLANE_UDP_TIMESTAMPS_H
#define APUS_DATAPLANE_UDP_TIMESTAMPS_H

#include "dataplane/io/transport.h"

#include <stdint.h>
#include <sys/socket.h>
#include <time.h>

/** Room for the control message: the kernel's time, an unused one, and the NIC's. */
#define APUS_DP_TIMESTAMP_BYTES CMSG_SPACE(3 * sizeof(struct timespec))

/** Asks for timestamps on a socket, unless they are off. A refusal leaves datagrams without them. */
void apus_dp_udp_want_timestamps(int fd, enum apus_dp_timestamps source);

/** Sets `received_ns` and `clock` from a message's control data. */
void apus_dp_udp_timestamp(const struct msghdr *message, struct apus_dp_rx *rx);

#endif
