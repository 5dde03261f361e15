/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The capture of a port's frames (dpdk.capture). The holder of a pair's claim copies each frame, with its
 * time, into a ring of that pair. A thread merges the rings of all ports that share a file by those times.
 * So the data path never waits for the disk or for another pair. A frame that finds the ring full is left
 * out of the capture, and the file says so.
 *
 * A thread may be interrupted between reading the clock and committing its frames. Its ring is *busy*
 * meanwhile, and later frames of the other rings wait.
 */
#ifndef APUS_DPDK_CAPTURE_H
#define APUS_DPDK_CAPTURE_H

#include "dataplane/io/dpdk/port.h"

/** Starts the capture if the settings ask for one. It needs the pairs, and no thread may poll them yet.
 *  Returns 0, or an error with a sentence in `why`. Under the list's lock, as is the next. */
int apus_dpdk_capture_open(struct apus_dp_port *port, char *why, size_t why_bytes);
/** Writes the rest and frees the capture, if there is one, also after a failed open. */
void apus_dpdk_capture_close(struct apus_dp_port *port);
/** Writes what the rings hold, if there is a capture. Any thread. */
void apus_dpdk_capture_flush(struct apus_dp_port *port);

/** Under the claim of a pair that has a capture ring. Copies frames, at most as many as pair->tx holds.
 *  A driver may free a frame as it takes it, so frames to be sent are copied before that. */
APUS_COLD void apus_dpdk_capture_copy(const struct apus_dpdk_pair *pair,
				      struct rte_mbuf *const *frames, uint32_t count,
				      bool is_outbound);
/** Follows each copy, and keeps the first `count` of its frames. */
APUS_COLD void apus_dpdk_capture_commit(struct apus_dpdk_pair *pair, uint32_t count);

#endif
