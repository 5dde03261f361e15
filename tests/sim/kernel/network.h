/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Hosts on one or two networks, with IPv4 and UDP. A packet passes these stages:
 *
 *   sender:    send buffer -> link -> NAT -> queue of its uplink
 *   receiver:  NAT -> MTU -> loss -> policers -> queue of its downlink -> delay -> receive buffer
 *
 * A datagram occupies its socket's send buffer until it has left the host. One that exceeds the MTU
 * travels as several frames, and is lost if any of them is.
 */
#ifndef APUS_TESTS_SIM_NETWORK_H
#define APUS_TESTS_SIM_NETWORK_H

#include "tests/sim/kernel/files.h"

#define GROUPS_MAX   20
#define NETWORKS_MAX 2
#define IP_UDP_BYTES 28

/** In host byte order. */
struct address {
	uint32_t ip;
	uint16_t port;
};

struct packet {
	struct event event; /* first, so that the event leads to its packet */
	struct packet *next;
	struct socket *sender;
	struct address from, to;
	int network, source, host; /* the sending and the receiving host; -1: not chosen, or none */
	bool may_fragment, is_late;
	bool is_overdue;           /* CoDel drops it when it leaves its queue */
	int64_t frame_bytes;       /* the smallest MTU so far */
	int64_t waited_ns;         /* in queues */
	int64_t delay_ns, copy_ns; /* after the last queue; copy_ns is that of a duplicate, or 0 */
	struct tcp *tcp;           /* set for a segment of a download, which has no bytes */
	int64_t number;            /* of that segment */
	uint32_t length;
	uint8_t bytes[];
};

struct socket {
	struct file file;
	struct socket *next; /* among the bound sockets of its host */
	struct address own, peer;
	bool reuses_address, loops_multicast, has_zero_ttl;
	int multicast_network, mtu_discovery;
	uint64_t groups[GROUPS_MAX];                            /* see sim_membership() */
	int send_limit, send_used, receive_limit, receive_used; /* in bytes, with overhead */
	uint32_t drops;
	struct packet *first, *last;
};

/** First in, first out. */
struct queue {
	struct event event; /* first; fires when `first` has been sent */
	struct packet *first, *last;
	int64_t bps, waiting_bytes;
	bool has_codel;
	int64_t drop_ns; /* CoDel's next drop; 0: the queue does not stand */
};

struct policer {
	int64_t full_ns; /* when its bucket has all tokens again */
};

/** An interface of a host, and what lies between it and the other hosts. */
struct port {
	struct link link;
	struct queue own, uplink, downlink;
	struct policer policer, multicast_policer;
	struct nat_flow *flows;
	int64_t last_frame_ns, clump_ns;
	int64_t forwards_until_ns; /* the group below, which the host may have left */
	uint32_t last_group;
	bool is_in_loss_run;
	int multicast_outages;
	uint8_t outages[NODES_MAX];     /* by sending host */
	uint16_t learnt_mtu[NODES_MAX]; /* by receiving host, from ICMP; or 0 */
};

struct host {
	struct socket *sockets;
	struct port ports[NETWORKS_MAX];
};

/** The fates from FATE_OVERFLOW on are drops that the sender could have avoided. */
enum fate {
	FATE_SENT,
	FATE_RECEIVED,
	FATE_LOST,
	FATE_UNHEARD, /* a multicast that has left its host, and that no other host has joined */
	FATE_OVERFLOW,
	FATE_POLICED,
	FATE_TOO_BIG
};

struct network {
	int host_count, network_count;
	int64_t mtu_bytes;
	/* `process` is the sender or the receiver; NULL for a packet that the network drops. */
	void (*observe)(struct packet *, enum fate, const struct process *process);
	struct host hosts[NODES_MAX];
};

extern struct network sim_network;

void sim_set_link(struct port *port, struct link link);
/** Host n is 10.0.0.1 + n on the first network, and 172.16.0.1 + n on the second. */
uint32_t sim_public_ip(int host, int network);
/** The address of the interface, which is a private one behind NAT. */
uint32_t sim_own_ip(int host, int network);
/** The MTU toward an address, as far as the host's kernel knows it. */
int64_t sim_known_mtu(int host, uint32_t to_ip);

/** Takes over a packet whose sender, destination and bytes are set, and the network of a multicast. */
void sim_transmit(struct packet *packet);
/** Takes over a packet at the receiver's first stage. */
void sim_forward(struct packet *packet);
/** With all headers, the preamble and the gap between frames. */
int64_t sim_wire_bytes(const struct packet *packet);

bool sim_queue_is_full(const struct queue *queue, int64_t limit_bytes);
/** Calls `then` with the packet's event when the link has sent the packet. */
void sim_queue_add(struct queue *queue, struct packet *packet, void (*then)(struct event *));
/** A rate of 0 admits everything. */
bool sim_policer_admits(struct policer *policer, int64_t bps, int64_t burst_bytes,
			const struct packet *packet);

void sim_nat_send(struct port *port, struct packet *packet);
/** Returns false if the NAT drops the packet. */
bool sim_nat_receive(const struct port *port, struct packet *packet);

static inline uint64_t sim_membership(uint32_t group, int network)
{
	return (uint64_t)network << 32 | group;
}

/** What a packet takes of a socket's buffer; Linux adds about this much for its bookkeeping. */
static inline int sim_buffer_bytes(const struct packet *packet)
{
	return (int)packet->length + 768;
}

#endif
