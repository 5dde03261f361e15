/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The plain UDP ports of a worker (<apus/udp.h>). Each has a transport queue of its own, so its datagrams never meet
 * the RTPS parser. They wait in that queue until the application asks for them.
 *
 * The worker's poll only finds out whether a port has any. For that it fetches one burst, which is then *staged*. While
 * a thread may sleep for the port, the port's descriptor is part of the epoll set of the worker's own queue, so every
 * kind of sleep sees it. It is muted there while a burst is staged, or the worker could not sleep.
 *
 * Everything here needs the worker lock.
 */
#ifndef APUS_DATAPLANE_WORKER_PLAIN_H
#define APUS_DATAPLANE_WORKER_PLAIN_H

#include <apus/udp.h>

#include "dataplane/core/context.h"
#include "dataplane/io/sockaddr.h"

/** The buffers that a port's queue needs: one burst is lent, and one is staged. */
#define APUS_DP_PLAIN_BUFFERS (2 * APUS_UDP_BURST_MAX)

struct apus_udp {
	/* These never change. */
	struct apus_dp_worker *worker;
	struct apus_dp_queue *queue;
	struct apus_participant *participant;
	uint32_t fork_count;
	uint16_t family;
	bool has_group;
	struct apus_dp_addr source; /* family 0: any */

	bool was_polled; /* by the application, since the worker's last poll */
	bool is_in_set, is_muted;
	uint8_t fetches;
	uint32_t lent_count, staged_next, staged_end;
	struct apus_dp_watched watched;
	struct apus_udp *next;             /* of the worker; a change needs control's lock too */
	struct apus_condition *conditions; /* under control's lock */
	struct apus_dp_rx lent[APUS_UDP_BURST_MAX], staged[APUS_UDP_BURST_MAX];
	union apus_dp_sockaddr senders[APUS_UDP_BURST_MAX]; /* of `lent` */
};

/** Part of a worker's poll. Returns the number of datagrams that it has staged. */
int apus_dp_plain_poll(struct apus_dp_worker *worker, struct apus_mono now);
/** Releases what the port has lent, and lends up to `max` datagrams in `udp->lent`. */
void apus_dp_plain_lend(struct apus_udp *udp, uint32_t max);
/** True if that call would lend a datagram. */
bool apus_dp_plain_has_datagram(struct apus_udp *udp);
/** Takes the port off its worker. */
void apus_dp_plain_remove(struct apus_udp *udp);

#endif
