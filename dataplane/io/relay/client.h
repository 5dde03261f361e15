/* SPDX-License-Identifier: Apache-2.0 */
/* What relay/client.c and relay/queue.c share. Internal to dataplane/io. */
#ifndef APUS_DATAPLANE_IO_RELAY_CLIENT_H
#define APUS_DATAPLANE_IO_RELAY_CLIENT_H

#include "dataplane/io/relay/relay.h"

/** Waits for a message that is no bell, for two seconds. 0 (its descriptors are the caller's), APUS_ETIMEDOUT, or as
 *  apus_shm_receive(). */
int apus_dp_relay_await(int fd, struct apus_shm_message *message_out);
/** Says why a call about a worker process in the directory at `path` failed; returns `rc`. */
int apus_dp_relay_say_why(int rc, const char *path, const char *name, char *why, size_t why_bytes);

#endif
