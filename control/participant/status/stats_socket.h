/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Counters on request. Each participant listens on a Unix socket in a directory that only its user
 * may enter. The control thread answers a connection with a memfd in the format of a counter file.
 * A participant that is not being watched does no work for this.
 */
#ifndef APUS_CONTROL_STATS_SOCKET_H
#define APUS_CONTROL_STATS_SOCKET_H

#include "control/participant/core/participant.h"

/** Starts to listen, before the control thread runs. A failure only makes the participant invisible. */
void apus_ctl_stats_socket_open(struct apus_participant *p);
/** Removes the socket, after the control thread has ended. */
void apus_ctl_stats_socket_close(struct apus_participant *p);
/** Listens again if the socket has been removed. Under the control lock. */
void apus_ctl_stats_socket_restore(struct apus_participant *p);
/** Answers the waiting requests. Under the control lock. */
void apus_ctl_stats_socket_poll(struct apus_participant *p, struct apus_mono now);

/** Asks the participant at `path`. Returns the descriptor of its counters, APUS_ENOENT or
 *  APUS_ETIMEDOUT. *pid_out is its process as this PID namespace numbers it. */
int apus_ctl_stats_request(const char *path, int64_t timeout_ns, uint32_t *pid_out);

/** stats.c: the present counters in a new memfd; negative on failure. Under the control lock. */
int apus_ctl_stats_snapshot(struct apus_participant *p, struct apus_mono now);

#endif
