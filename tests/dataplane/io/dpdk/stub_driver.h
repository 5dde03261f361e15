/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A PCI NIC for tests, made of a null device and of functions that the transport calls in place of
 * DPDK's. The transport starts EAL itself. The NIC has a transmit ring that empties at the speed of its
 * link, a VLAN filter, counters and events.
 */
#ifndef APUS_TESTS_DPDK_STUB_DRIVER_H
#define APUS_TESTS_DPDK_STUB_DRIVER_H

#include "dataplane/io/plugin.h"

#include <rte_ethdev.h>

/** A test writes this before the port opens. Afterwards the NIC thread uses the atomic members too,
 *  and all accesses to those are seq_cst. The others change only before an event that the test awaits. */
struct stub_nic {
	const char *driver; /* NULL: net_ice */
	uint32_t mbps;      /* 0: 100,000 */
	uint8_t mac_end;    /* the last byte of its MAC */
	bool has_vlan_filter;
	int vlan_error;
	bool is_paused;    /* a frame leaves only when the counters are read */
	uint32_t refusals; /* of the next transmit bursts */
	_Atomic uint64_t rx_errors, tx_errors;

	struct rte_eth_conf conf;
	struct rte_mempool *pool;
	struct rte_mbuf *arriving;
	uint16_t vlan;          /* that the filter admits */
	uint8_t source_mac_end; /* of the last frame sent */
	uint32_t probes, flushes;
	/* Frames that have entered the transmit ring, and those that have left it while paused. */
	_Atomic uint64_t taken, left;
	int64_t idle_at_ns; /* when the ring will be empty otherwise */
	bool has_discarded; /* it was stopped with frames in the ring */
	_Atomic bool is_recovering;
	_Atomic uint32_t forbidden_calls; /* of control functions during a recovery */
};

extern struct stub_nic nic;
extern const struct apus_dp_plugin *plugin;
extern struct apus_dp_port_config config;
extern struct apus_dp_port *port;
extern struct apus_dp_queue *queue;
extern char why[512];

/** Fixtures for cmocka. The first resets `nic`, `config` and the log; the second closes what is open. */
int stub_reset(void **state);
int stub_close(void **state);
/** Opens `port` and `queue` with `config`. Returns 0 or an error, with a sentence in `why`. */
int stub_open(void);
void stub_raise(enum rte_eth_event_type event);
/** Sends a datagram of zeros to a group. Returns as apus_dp_queue_tx(). */
int stub_send(uint32_t bytes);
/** A frame for the port with a UDP datagram, for a test to change and to pass to the next function. */
struct rte_mbuf *stub_frame(uint16_t payload_bytes);
void stub_receive(struct rte_mbuf *frame);
/** UINT64_MAX if there is no such counter. */
uint64_t stub_counter(const char *name);
/** The number of logged lines that contain the text. A line begins with its level's number and ": ". */
int stub_logged(const char *text);
/** The port's warning, or "". */
const char *stub_warning(void);

#endif
