/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Hosts on one switch, with IPv4 and UDP.
 *
 *   send buffer -> sender's link -> switch queue -> receiver's link -> delay -> receive buffer
 *
 * A datagram occupies its socket's send buffer until it has left the host. One that exceeds the MTU
 * travels as several frames, and is lost if any of them is.
 */
#ifndef APUS_TESTS_SIM_NETWORK_H
#define APUS_TESTS_SIM_NETWORK_H

#include "tests/sim/kernel/files.h"

#define GROUPS_MAX 20
/** Host n has this address plus n. Addresses and ports are in host byte order. */
#define FIRST_ADDRESS 0x0a000001u
#define IP_UDP_BYTES  28

struct address {
	uint32_t ip;
	uint16_t port;
};

struct packet {
	struct event event; /* first, so that the event leads to its packet */
	struct packet *next;
	struct socket *sender;
	struct address from, to;
	int host; /* the receiver, once the switch has chosen it */
	uint32_t length;
	uint8_t bytes[];
};

struct socket {
	struct file file;
	struct socket *next; /* among the bound sockets of its host */
	struct address own, peer;
	bool reuses_address, loops_multicast;
	uint32_t groups[GROUPS_MAX];
	int send_limit, send_used, receive_limit, receive_used; /* in bytes, with overhead */
	uint32_t drops;
	struct packet *first, *last;
};

struct host {
	struct link link;
	struct socket *sockets;
	int64_t up_free_ns, down_free_ns, last_frame_ns;
	bool is_in_loss_run;
	int multicast_outages;
	uint8_t outages[NODES_MAX]; /* by sending host */
};

enum fate { FATE_SENT, FATE_RECEIVED, FATE_LOST, FATE_OVERFLOW };

struct network {
	int host_count;
	int64_t mtu_bytes;
	/* `process` is the sender or the receiver; NULL for a packet that the network drops. */
	void (*observe)(const struct packet *, enum fate, const struct process *process);
	struct host hosts[NODES_MAX];
};

extern struct network sim_network;

/** Takes over a packet whose sender, destination and bytes are set. */
void sim_transmit(struct packet *packet);
/** With all headers, the preamble and the gap between frames. */
int64_t sim_wire_bytes(const struct packet *packet);

/** What a packet takes of a socket's buffer; Linux adds about this much for its bookkeeping. */
static inline int sim_buffer_bytes(const struct packet *packet)
{
	return (int)packet->length + 768;
}

#endif
