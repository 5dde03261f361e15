/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides which datagrams are ECN-capable (ECT(0) of RFC 3168). All calls need the worker lock.
 *
 * A burst stands in the queue of a slow link, however much room the link has on average. Linux's default queue, fq_codel,
 * then drops packets, and nothing repairs a best-effort sample. It only marks an ECN-capable packet, whoever has queued
 * it: a thread of Apus, the I/O daemon, or a container's host.
 *
 * Readers do not report those marks. A path needs none, because it backs off when its delay grows, which is also what
 * makes CoDel mark. The exception is a path that competes with other traffic. Its window follows loss, so its packets
 * stay droppable.
 *
 * Some tunnels and firewalls drop ECN-capable UDP. So a path gets plain datagrams until an ECN-capable probe has
 * passed (control/participant/net/mtu.c). Paths within this host have no queue, and are never probed.
 */
#ifndef APUS_DATAPLANE_FLOW_ECN_H
#define APUS_DATAPLANE_FLOW_ECN_H

#include "dataplane/core/context.h"

/** True if the datagrams of a worker's output are ECN-capable on their way to an address. `send.ecn` is on. */
bool apus_dp_is_ecn_capable(struct apus_dp_out *out, const struct apus_dp_addr *to);

#endif
