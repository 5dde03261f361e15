/* SPDX-License-Identifier: Apache-2.0 */
/* What a participant keeps about its network, beside the interfaces in use. See net/net.h. */
#ifndef APUS_CONTROL_PARTICIPANT_CORE_NET_STATE_H
#define APUS_CONTROL_PARTICIPANT_CORE_NET_STATE_H

#include "base/clock.h"
#include "dataplane/io/netif.h"

struct apus_ctl_backlog_timer;
struct apus_ctl_bundler;
struct apus_ctl_mtu;
struct apus_ctl_nat;
struct apus_ctl_resolver;

/** Under the participant's lock. */
struct apus_ctl_net {
	struct apus_dp_netif_unused unused; /* as of the last lookup */
	struct apus_ctl_resolver *resolver;
	struct apus_ctl_bundler *bundler;              /* NULL until the first crowd */
	struct apus_ctl_backlog_timer *backlog_timers; /* one for each worker, and for control */
	char shm_refusal[256];        /* why shared memory is unavailable; "": it is not */
	struct apus_ctl_mtu *mtu;     /* NULL: every host gets datagrams of one size */
	struct apus_ctl_nat *nat;     /* constant while the workers run */
	struct apus_mono sockets_due; /* the next check of the Unix sockets */
	uint32_t sockets_peer_count;  /* participants at the last one */
	struct apus_mono carrier_due; /* of the next look at two DPDK ports; 0: there are none */
	struct apus_mono round_began; /* the time of the datagrams being handled */
};

#endif
