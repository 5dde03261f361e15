/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reception times on a port (rx.timestamps). A queue that wants them gets its own receive operations,
 * so other queues pay nothing. The time of a datagram is the first of these that exists:
 *
 * - The NIC's stamp. ice and iavf cannot read their clocks. An isolated mlx5 port can only with
 *   tx_pp, or where its PCI BAR shows the clock. The others need a queue that is polled without pause.
 * - On AF_XDP, the time at which the XDP program ran. Linux gives the NIC's stamp only to programs
 *   with a GPL-compatible licence.
 * - The time of the poll, which tells an application how long the I/O daemon's ring held the datagram.
 */
#ifndef APUS_DPDK_STAMPS_H
#define APUS_DPDK_STAMPS_H

#include "dataplane/io/dpdk/driver/nic_clock.h"
#include "dataplane/io/transport.h"

/** Belongs to the owner of the queue. */
struct apus_dpdk_stamps {
	struct apus_dp_queue_ops ops;
	const struct apus_dp_queue_ops *below;
	uint64_t flag; /* in the ol_flags of a frame with the NIC's stamp; 0: there are none */
	int offset;    /* of that stamp in the mbuf */
	bool is_readable;
	int64_t read_due_ns;
	int64_t empty_ns; /* when the last poll found nothing; 0 if it found something */
	struct apus_dpdk_nic_clock clock;
};

/** What a frame says about its reception. */
struct apus_dpdk_stamp {
	int64_t polled_ns;
	uint64_t value; /* the NIC's ticks, or the XDP program's time */
	uint8_t clock;  /* enum apus_dp_timestamps: the clock of `value` */
};

struct apus_dpdk_time {
	int64_t ns;
	uint8_t clock;
};

struct apus_dpdk_queue;
struct rte_mbuf;

/** Reads the stamp of a frame for a queue; `frame` may be NULL. Any thread may, but only the queue's owner
 *  learns about the NIC's clock from it. */
struct apus_dpdk_stamp apus_dpdk_stamps_take(struct apus_dpdk_queue *q,
					     const struct rte_mbuf *frame, bool is_owner,
					     int64_t now_ns);
/** The best monotonic time for a stamp. For the queue's owner. */
struct apus_dpdk_time apus_dpdk_stamps_time(struct apus_dpdk_queue *q,
					    struct apus_dpdk_stamp stamp);

/** Makes a new queue deliver reception times, unless they are off. */
void apus_dpdk_stamps_attach(struct apus_dpdk_queue *q, enum apus_dp_timestamps source);

#endif
