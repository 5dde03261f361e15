/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A download that competes for a host's port, with the window of CUBIC (RFC 9438).
 *
 * Its segments pass the port's loss, policer and queue. Acknowledgements take no room and always
 * arrive. As with SACK, the sender learns of a loss when a later segment is acknowledged.
 */
#ifndef APUS_TESTS_SIM_TCP_H
#define APUS_TESTS_SIM_TCP_H

#include "tests/sim/kernel/network.h"

struct tcp {
	struct event timeout; /* first, so that the event leads to its flow */
	int host;
	bool is_running;
	/* Numbers of segments. A repeated segment gets a new number. */
	int64_t sent, settled, recovery_end;
	/* In segments. */
	double window, threshold, peak, reno_window;
	int64_t plateau_ns; /* when the cubic function is back at `peak` */
	int64_t round_trip_ns, last_ack_ns;
};

void sim_tcp_start(struct tcp *tcp, int host);
void sim_tcp_stop(struct tcp *tcp);
/** Takes over a segment that has reached its host. */
void sim_tcp_arrive(struct packet *segment);

#endif
