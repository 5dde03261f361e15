/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A port and the queues on it. Internal to dpdk/.
 *
 *   port.c    opens and closes ports, one object a process and device
 *   poll.c    the claim: receives, steers to queues
 *   send.c    datagrams into frames, frames to the device
 *   nic.c     flow rules, the carrier, recovery from a reset or a removal
 *   linger.c  waits for the transmit ring before the device stops
 *   stats.c   counters and warnings; nic_stats.c has those of the driver
 *   groups.c  joins and leaves multicast groups
 *   plain.h   the ports of <apus/udp.h>
 *   queue.c   the operations of struct apus_dp_queue
 *
 * Who owns what
 * - A *pair* is one receive and one transmit queue of the device with a pool, an IP engine and
 *   counters of its own. Its *claim*, one word taken by compare-exchange and never waited for on
 *   the data path, owns all that. Who does not get it goes on: the holder works for everybody.
 * - A *link* is the port on one VLAN, with addresses of its own and an engine in each pair. Queues
 *   use the first, and plain UDP ports any.
 * - The port's tables of queues, UDP ports and groups are read under any claim and changed under
 *   all of them.
 * - A queue's owner is the holder of its worker's turn. It sends on its *home* pair and polls that,
 *   and also the pairs that nobody else polls.
 * - A datagram may arrive on any pair. So a queue has two rings for each: the inbox (datagrams,
 *   claim to owner) and the returns (buffers done with, owner to claim). Its outbox (datagrams
 *   staged while the claim was taken) leads to the home pair. Each ring has one producer and one
 *   consumer at a time.
 *
 * Nothing is lost between: who stages a datagram says so in `staged`, and if the claim is taken leaves it at that; the
 * holder looks at `staged` once more after it has given the claim up. Both sides store before they load (seq_cst),
 * so one of them sees the other. Who polls all the time spares itself the fence and the second look: what is
 * staged in that moment waits for one more poll, of whoever polls next.
 *
 * Buffers: frames come from the pair's pool, whose puts and gets are all under its claim. What a
 * queue stages comes from a pool of its place: gets by its owner, puts under the home pair's claim.
 * Places live as long as the port, because what one queue staged may still be read by another.
 */
#ifndef APUS_DPDK_PORT_H
#define APUS_DPDK_PORT_H

#include "base/quick_clock.h"
#include "dataplane/io/dpdk/device.h"
#include "dataplane/io/dpdk/ring.h"
#include "dataplane/io/dpdk/stamps.h"
#include "dataplane/io/dpdk/wanted.h"
#include "dataplane/io/ip/flow.h"
#include "dataplane/io/members.h"

#include <rte_ether.h>
#include <rte_mbuf.h>

#include <pthread.h>

/** Most queues on one port. */
#define APUS_DPDK_PLACES_MAX APUS_DP_PORT_QUEUES_MAX
/** In by_port: kept for a queue that is about to be opened. */
#define APUS_DPDK_RESERVED 255
/** In by_port: a plain UDP port has it. */
#define APUS_DPDK_PLAIN 254
/** The table of plain UDP streams has 2 to this power lists. */
#define APUS_DPDK_BINDING_BITS 12
/** Most frames that one poll takes while they are for no queue that is waited for. */
#define APUS_DPDK_POLL_FRAMES (16 * APUS_DPDK_BURST)
/** Most memberships in groups on one port. */
#define APUS_DPDK_MEMBERS_MAX (16 * APUS_DP_JOINED_MAX)
/** Datagrams that a queue has staged and that wait for the claim. */
#define APUS_DPDK_OUTBOX 256
/** Frame buffers of what a queue stages: its outbox, and what local receivers hold. */
#define APUS_DPDK_STAGE_FRAMES (2 * APUS_DPDK_OUTBOX)
/** Buffers for datagrams that do not fit a frame; of each queue. */
#define APUS_DPDK_LARGE_COUNT 4
/** Frames that a pair gathers for the device. */
#define APUS_DPDK_TX_FRAMES (4 * APUS_DPDK_BURST)
/** All buffers of what a queue stages. */
#define APUS_DPDK_STAGE_BUFFERS (APUS_DPDK_STAGE_FRAMES + APUS_DPDK_LARGE_COUNT)
/** Datagrams being put together at once. */
#define APUS_DPDK_ASSEMBLIES 64
/** Notices on their way from one pair's engine to another's: two bursts of frames. */
#define APUS_DPDK_NOTICES 64

/** Memory of one datagram that leaves in fragments. */
struct apus_dpdk_large {
	_Atomic uint32_t references; /* 0: free, which only the place's owner changes */
	uint8_t bytes[APUS_DP_DATAGRAM_MAX_BYTES];
};

/** What a received datagram lies in: exactly one is set. */
struct apus_dpdk_hold {
	struct rte_mbuf *frame;
	struct apus_dpdk_large *large;
	int32_t assembly_idx; /* of the IP engine, where neither of the above is set; -1: nothing */
	uint32_t pair_idx;    /* whose frame or engine that is */
};

/** A datagram on its way to a queue. */
struct apus_dpdk_item {
	const uint8_t *bytes;
	uint32_t length;
	uint8_t socket_idx;
	struct apus_dpdk_hold hold;
	struct apus_dp_addr from;
};

/** A datagram on its way out: in a frame buffer, or large. */
struct apus_dpdk_staged {
	struct rte_mbuf *frame;
	struct apus_dpdk_large *large;
	uint32_t length;
	struct apus_dp_addr to;
	uint16_t from_port;
	uint8_t link;
	uint32_t
		waiting_max; /* it may wait for its neighbour while fewer datagrams of its queue do */
};

/** What a queue leaves behind for the next in its place. */
struct apus_dpdk_place {
	struct rte_mempool *pool;
	struct apus_dpdk_large *large; /* APUS_DPDK_LARGE_COUNT; NULL: never used */
	struct apus_dpdk_pair *pair;   /* for good, since the pool takes puts from one side only */
};

/** The rings between a queue and one pair. */
struct apus_dpdk_channel {
	struct apus_dpdk_ring inbox, returns;
	struct apus_dpdk_item *inbox_items;
	struct rte_mbuf **returned;
	bool has_news; /* the claim's: the inbox was filled, and the owner may sleep */
};

struct apus_dpdk_queue {
	struct apus_dp_queue q;
	/* The owner's: all that a lone datagram needs, in one line. */
	_Alignas(APUS_LINE_BYTES) struct apus_dpdk_pair *home;
	struct apus_mono now;        /* when the clock was read last */
	uint32_t sends;              /* calls since */
	int set_fd;                  /* what it sleeps on; -1: nobody ever sleeps */
	struct apus_dp_addr lone_to; /* what a place was last asked for; */
	uint32_t lone_bytes;         /* 0: nothing */

	struct apus_dp_port *port;
	struct apus_dpdk_channel *channel; /* one for each pair */
	struct rte_flow *flow[2];          /* rules for its UDP port, IPv4 and IPv6; NULL: none */
	struct apus_dpdk_place *place;
	uint8_t place_idx;
	bool loop;     /* multicast is heard by this process too */
	bool is_plain; /* it polls and sends for plain UDP ports, and gets no datagram itself */

	/* The owner's. */
	uint32_t limit; /* datagrams it may hold, and as many in the inbox */
	uint32_t free_count;
	uint32_t *free_tokens;       /* a stack */
	struct apus_dpdk_hold *held; /* by token */
	uint32_t late_count;         /* released, but the returns were full */
	uint32_t *late_tokens;
	bool starved;
	bool is_behind;      /* its last poll has left frames in the device, and brought nothing */
	uint8_t link;        /* of what it sends */
	uint32_t arrivals;   /* datagrams that its poll has brought for plain UDP ports */
	uint32_t next_inbox; /* the pair whose inbox is emptied first */
	struct apus_quick_clock clock;
	uint32_t frame_payload_bytes[2]; /* what fits one frame, IPv4 and IPv6 */

	/* Sleeping; the owner's but for `armed`. The two are in set_fd, or -1. */
	int event_fd, timer_fd;
	_Atomic uint32_t armed; /* A1: somebody sleeps, or is about to, until event_fd is raised */
	_Atomic uint32_t
		raised; /* A2: the writes to event_fd, done or begun, that have not been read */
	struct apus_mono timer_due;
	int64_t period_ns; /* that ends then */
	bool is_patient;
	/* The last frame that the owner's own poll found for it, if has_flow. */
	bool has_flow;
	uint64_t flow_flags; /* its ol_flags */
	struct apus_ip_flow rx_flow;
	struct apus_dp_addr flow_from;
	uint64_t polls_own;  /* of the home pair, by this queue */
	uint64_t polls_seen; /* by others, when last looked at */

	struct apus_dpdk_ring outbox;
	struct apus_dpdk_staged *outbox_items;
	/* The claim's: staged datagrams whose neighbour has not answered yet, oldest first. Each holds
	 * a buffer of the place, which bounds their number. Later datagrams wait in the backlog, if there is one. */
	struct apus_dpdk_staged *waiting;
	uint32_t waiting_count;
	struct apus_dpdk_stamps stamps;
};

struct apus_dpdk_port_counters {
	struct apus_counter tx_frames, tx_bytes;
	struct apus_counter tx_offloaded; /* frames with a checksum left to the device */
	struct apus_counter rx_frames, rx_bytes;
	struct apus_counter rx_segmented;  /* chains of buffers that did not fit their first */
	struct apus_counter rx_overflow;   /* datagrams that a queue had no room for */
	struct apus_counter rx_no_queue;   /* datagrams to UDP ports that nobody has */
	struct apus_counter rx_other_pair; /* datagrams for a queue whose home is another pair */
	struct apus_counter notices_lost;  /* another pair's engine had no room for them */
	struct apus_counter flow_rules, flow_refused; /* by the device, as queues were opened */
	struct apus_counter tx_attached;              /* frames whose payload was not copied */
	struct apus_counter
		map_refused;         /* writers' pools; the first pair's, under the list's lock */
	struct apus_counter tx_full; /* frames that the device would not take */
	struct apus_counter resets;  /* recoveries from a reset or a removal */
	struct apus_counter tx_refused;   /* datagrams without a way: no neighbour, no route */
	struct apus_counter tx_no_buffer; /* frames for which no buffer was left */
	struct apus_counter local;        /* datagrams handed over within this process */
	struct apus_counter wakes;        /* times a sleeper was woken */
	struct apus_counter polls;
	struct apus_counter captured; /* frames in the capture file; under that file's lock */
	struct apus_counter capture_dropped; /* frames that found the capture ring full */
};

struct apus_dpdk_notices {
	struct apus_dpdk_ring ring;
	struct apus_ip_notice items[APUS_DPDK_NOTICES];
	uint8_t links[APUS_DPDK_NOTICES];
};

struct apus_dpdk_pair {
	APUS_CACHE_ALIGNED _Atomic uint32_t claim; /* C1: 0 free, 1 taken */
	_Atomic uint32_t staged;                   /* C2: an outbox may have something */
	/* Until when others need not poll it. A line of its own: read by all, written seldom. */
	APUS_CACHE_ALIGNED _Atomic int64_t attended_ns;
	/* Changed only under all claims. */
	APUS_CACHE_ALIGNED struct apus_dp_port *port;
	uint16_t idx;
	uint16_t device_id; /* these two as in the port's device, which is a page away */
	bool enters_kernel;
	bool is_deaf; /* the device must not be used */
	bool has_chores; /* other pairs or the NIC thread leave it something, or it has several links */
	uint8_t link_count;
	struct apus_dpdk_xsk *sockets;          /* NULL: a driver of DPDK moves the frames */
	struct apus_dpdk_capture_ring *capture; /* capture.h; NULL: none */
	struct rte_mempool *pool;
	union {
		struct apus_ip *ip; /* the first */
		struct apus_ip *engines[APUS_DP_PORT_LINKS_MAX];
	};
	struct apus_dpdk_notices *notices; /* from each pair */
	/* Of the queue in each place, or NULL; written under all claims. Kept here so that a poll
	 * reads no line that another worker writes. */
	struct apus_dpdk_channel *channel[APUS_DPDK_PLACES_MAX];
	/* Under the claim. */
	APUS_CACHE_ALIGNED struct apus_mono now; /* of the poll under way, or before */
	struct rte_mbuf *spare; /* an empty frame, taken while nobody waited for it; or NULL */
	/* Not NULL: the spare has the headers of this queue's next lone datagram, and `prepared`
	 * those of all that follow, until the engine does anything else. */
	const struct apus_dpdk_queue *ready_for;
	uint8_t *ready_payload; /* where that datagram goes */
	struct rte_mbuf *kept;  /* the last frame sent with `prepared`, to be used again; or NULL */
	struct rte_mbuf *spent; /* a received frame that take_returns() is to free; or NULL */
	bool has_news;          /* one of its channels has */
	bool has_handed_over;   /* the burst had a datagram for an inbox, or for the poller */
	struct apus_ip_prepared prepared;
	struct apus_dpdk_queue *poller; /* whose owner polls, or NULL; its datagrams go to: */
	struct apus_dp_rx *direct;
	int direct_room, direct_count;
	uint32_t tx_count;
	bool has_waiting; /* a queue at home here may have `waiting` datagrams */
	bool is_full;     /* the device has refused frames, which are the first of `tx` */
	/* Frames gathered for the next burst. There is room for a refused burst and the fragments
	 * of the largest datagram behind it. */
	struct rte_mbuf *tx[APUS_DPDK_TX_FRAMES];
	struct apus_dpdk_port_counters counters;
	struct apus_dp_addr last_group; /* see sole_member() in poll.c */
	uint8_t last_group_place;
	_Atomic uint32_t assembly_references[APUS_DPDK_ASSEMBLIES]; /* dropped by any thread */
};

/** A frame of kernel/listener.h. */
struct apus_dpdk_copy {
	uint16_t vlan;
	uint32_t length;
	uint8_t bytes[RTE_ETHER_MAX_LEN];
};

/** The thread that watches the device; see nic.c. */
struct apus_dpdk_nic {
	pthread_t thread;
	int event_fd;
	_Atomic bool stop;
	_Atomic bool lacked_carrier; /* when somebody last asked */
	_Atomic bool was_reset;      /* says the driver's callback */
	_Atomic uint32_t speed_mbps; /* linger.c: when the link last changed; 0: it is down */
	bool has_logged_mtu;         /* the thread's own */
	bool needs_reset;            /* the thread's own */
	/* Guards the next three, and the device for those who hold no claim. Taken before the claims. */
	pthread_mutex_t lock;
	bool was_up; /* ever since the port last announced itself */
	struct apus_dpdk_wanted wanted;
	char failure[256];          /* why the port is deaf; "": it is not */
	struct apus_dpdk_ring ring; /* from the thread to the first pair */
	struct apus_dpdk_copy copies[2 * APUS_DPDK_BURST];
};

struct apus_dp_port {
	struct apus_dpdk_pair pair[APUS_DPDK_QUEUES_MAX]; /* device.queue_count of them */
	struct apus_dpdk_device device;
	/* Our IPv4 and IPv6 address on each link, port 0; family 0: none. */
	struct apus_ip_endpoint own[APUS_DP_PORT_LINKS_MAX][2];

	/* Read under any claim, written under all. */
	uint32_t queue_count; /* places in use are below it */
	struct apus_dpdk_queue *queue[APUS_DPDK_PLACES_MAX];
	struct apus_dp_members members; /* owned by places */
	uint8_t by_port[65536]; /* place + 1, 0: nobody, APUS_DPDK_PLAIN or APUS_DPDK_RESERVED */
	uint32_t binding_count;
	struct apus_dpdk_binding *bindings[1 << APUS_DPDK_BINDING_BITS]; /* plain.h */
	struct apus_dpdk_place place[APUS_DPDK_PLACES_MAX];

	/* Creation time, under the list's lock. */
	struct apus_dp_port *next;
	uint32_t ifindex; /* tells the ports of a process apart */
	uint32_t references;
	uint32_t hold_left; /* datagrams that queues still to be opened may hold */
	struct apus_dpdk_settings settings;

	struct apus_dpdk_capture *capture; /* capture.h; NULL: none */
	struct apus_dpdk_nic nic;
	int knock_fd; /* memif.c's, on DPDK's own thread; negative: none */
};

/** port.c: guards the list of ports, and DPDK's calls at creation time. Taken before all other locks. */
extern pthread_mutex_t apus_dpdk_list_lock;

/** poll.c: takes all claims, waiting for them; never on the data path. */
void apus_dpdk_port_take(struct apus_dp_port *port);
/** Gives them up. What was staged meanwhile is sent. */
void apus_dpdk_port_give(struct apus_dp_port *port);
/** One poll for `q`, by its owner at q->now: receives a burst, sends what is staged. Up to `max`
 *  datagrams for q itself go straight into `out`; returns how many. 0 also if others poll. */
int apus_dpdk_port_poll(struct apus_dpdk_queue *q, int max, struct apus_dp_rx *out);
/** The plug-in's port_attend. */
void apus_dpdk_port_attend(struct apus_dp_port *port);
/** Before the port is listed: sends the first engine's probes and hands it what arrives on any
 *  pair, for up to so long or until somebody has claimed our address. */
void apus_dpdk_port_probe(struct apus_dp_port *port, int64_t ns);
/** Leaves all groups as the process ends. It gives up if the first pair's claim stays taken. */
void apus_dpdk_port_leave_at_exit(struct apus_dp_port *port);
/** Under all claims: takes back the buffers that a queue has in its rings and its hands. */
void apus_dpdk_port_reclaim(struct apus_dpdk_queue *q);
/** Owner of q, to send without a detour: takes the home pair's claim if it is free and q has
 *  nothing staged. */
bool apus_dpdk_begin_send(struct apus_dpdk_queue *q);
/** Hands everything to the device and gives that claim up. */
void apus_dpdk_end_send(struct apus_dpdk_queue *q);
/** Sends the spare as apus_dpdk_send_ready() does, and gives that claim up. */
void apus_dpdk_end_lone(struct apus_dpdk_queue *q, struct apus_dp_rest rest, uint64_t sum);
/** Sends what is staged, unless another thread has the claim, which then does. */
void apus_dpdk_pair_flush(struct apus_dpdk_pair *pair);
/** Offers the device what is staged or was refused. False once it has taken all. */
bool apus_dpdk_has_unsent(struct apus_dpdk_queue *q);
/** Under the claim: hands a datagram to whoever listens at `to`, each with a reference of its
 *  own; the caller keeps its one. `except` does not hear its groups. Returns how many listen. */
uint32_t apus_dpdk_steer(struct apus_dpdk_pair *pair, const struct apus_dp_addr *to,
			 const struct apus_dpdk_queue *except, struct apus_dpdk_item *item);
/** Lets go of what a datagram lies in; of a frame under the claim only. */
void apus_dpdk_hold_drop(struct apus_dp_port *port, const struct apus_dpdk_hold *hold);

enum apus_dpdk_gathered {
	APUS_DPDK_DONE,
	APUS_DPDK_COMPOSE, /* it is too long, or a queue of this port hears it, too */
	APUS_DPDK_WAIT,    /* its neighbour has not answered yet */
};

/** send.c, all under the claim. Puts a datagram of q straight into frames, or says why not. */
enum apus_dpdk_gathered apus_dpdk_send_gathered(struct apus_dpdk_queue *q,
						const struct apus_dp_tx *tx);
/** Sends a datagram of q, also to queues of this port, and lets go of what it lies in, or adds
 *  it to q->waiting. */
void apus_dpdk_send_composed(struct apus_dpdk_queue *q, const struct apus_dpdk_staged *s);
/** Offers the engine the datagrams of q->waiting again. Unless they `can_wait` on, none is left. */
void apus_dpdk_send_waiting(struct apus_dpdk_queue *q, bool can_wait);
/** A datagram that is built in place is mostly followed by one as long to the same address. Its
 *  headers are written into the spare while nobody waits. */
void apus_dpdk_make_ready(struct apus_dpdk_queue *q);
/** Sends the spare, which was ready and has got its payload but for `rest` (see tx_built), and
 *  makes the next one ready. False: that is left to apus_dpdk_end_send(). */
bool apus_dpdk_send_ready(struct apus_dpdk_queue *q, struct apus_dp_rest rest, uint64_t sum);
/** Sends what the queues at home on this pair have staged. */
void apus_dpdk_send_staged(struct apus_dpdk_pair *pair);
/** Adds what the engine has to send, and hands all frames to the device. */
void apus_dpdk_send_pending(struct apus_dpdk_pair *pair);

/** port.c; see plugin.h. */
int apus_dpdk_port_open(const struct apus_dp_port_config *config, char *why, size_t why_bytes,
			struct apus_dp_port **port_out);
void apus_dpdk_port_close(struct apus_dp_port *port);
int apus_dpdk_port_netif(struct apus_dp_port *port, uint16_t family,
			 struct apus_dp_netif *netif_out);
int apus_dpdk_port_reserve(struct apus_dp_port *port, const uint16_t *udp_ports, uint32_t count);
void apus_dpdk_port_unreserve(struct apus_dp_port *port, const uint16_t *udp_ports, uint32_t count);
/** stats.c; see plugin.h. */
bool apus_dpdk_port_stat(struct apus_dp_port *port, uint32_t idx,
			 struct apus_dp_port_stat *stat_out);
bool apus_dpdk_port_queue_frames(struct apus_dp_port *port, uint32_t idx, uint64_t *count_out);
bool apus_dpdk_port_warning(struct apus_dp_port *port, char *text_out, size_t text_bytes);
bool apus_dpdk_port_lacks_zero_copy(struct apus_dp_port *port);
/** For the NIC thread, under its lock: logs once that frames may exceed the MTU. */
void apus_dpdk_port_log_long_frames(struct apus_dp_port *port);
/** nic_stats.c; see plugin.h. */
void apus_dpdk_port_visit_nic(struct apus_dp_port *port, const char *prefix,
			      apus_dp_port_stat_fn *visit, void *user);
/** port.c: `map` and `unmap` of struct apus_dp_queue_ops. */
struct apus_dp_region *apus_dpdk_queue_map(struct apus_dp_queue *queue, int fd, const void *base,
					   size_t bytes, uint32_t slot_count);
void apus_dpdk_queue_unmap(struct apus_dp_queue *queue, struct apus_dp_region *region);
/** queue.c; see plugin.h. */
int apus_dpdk_queue_open(struct apus_dp_port *port, const struct apus_dp_queue_config *config,
			 char *why, size_t why_bytes, struct apus_dp_queue **queue_out);
/** The same for a queue with `is_plain`. */
int apus_dpdk_queue_open_plain(struct apus_dp_port *port, const struct apus_dp_queue_config *config,
			       char *why, size_t why_bytes, struct apus_dpdk_queue **queue_out);
/** Makes the descriptor of a queue readable. */
void apus_dpdk_queue_raise(struct apus_dpdk_queue *q);

static inline void apus_dpdk_queue_count(struct apus_dpdk_queue *q, const struct apus_dp_rx *rx)
{
	apus_counter_add(&q->q.counters.rx, 1);
	apus_counter_add(&q->q.counters.rx_bytes, rx->length);
}

/** Owner, with a token free: one datagram out of an item. */
static inline void apus_dpdk_queue_accept(struct apus_dpdk_queue *q,
					  const struct apus_dpdk_item *item, struct apus_dp_rx *out)
{
	uint32_t token = q->free_tokens[--q->free_count];

	/* By member: a copy of the whole waits for the narrower stores that have just made it. */
	q->held[token].frame = item->hold.frame;
	q->held[token].large = item->hold.large;
	q->held[token].assembly_idx = item->hold.assembly_idx;
	q->held[token].pair_idx = item->hold.pair_idx;
	out->bytes = item->bytes;
	out->length = item->length;
	out->token = token;
	out->socket_idx = item->socket_idx;
	out->truncated = false;
	out->from = item->from;
	apus_dpdk_queue_count(q, out);
}

static inline uint32_t apus_dpdk_length(const struct apus_dp_tx *tx)
{
	uint32_t bytes = 0;

	for (int i = 0; i < tx->iov_count; i++)
		bytes += (uint32_t)tx->iov[i].iov_len;
	return bytes;
}

/* An address is copied whole, because a load across several recent stores waits for all of them. */
_Static_assert(sizeof(struct apus_ip_endpoint) == sizeof(struct apus_dp_addr) &&
		       offsetof(struct apus_ip_endpoint, marks) ==
			       offsetof(struct apus_dp_addr, marks) &&
		       offsetof(struct apus_ip_endpoint, port) ==
			       offsetof(struct apus_dp_addr, port) &&
		       offsetof(struct apus_ip_endpoint, ip) == offsetof(struct apus_dp_addr, ip) &&
		       APUS_IP_DONT_FRAGMENT == APUS_DP_DONT_FRAGMENT,
	       "both kinds of address have one layout");

/** The engine's and the data plane's notion of an address are the same bytes. */
static inline struct apus_ip_endpoint apus_dpdk_endpoint(const struct apus_dp_addr *a)
{
	struct apus_ip_endpoint e;

	memcpy(&e, a, sizeof(e));
	return e;
}

static inline struct apus_dp_addr apus_dpdk_addr(const struct apus_ip_endpoint *e)
{
	struct apus_dp_addr a;

	memcpy(&a, e, sizeof(a));
	return a;
}

/* ---- groups.c ---- */

/** Join and leave a group for a source, or for all with family 0, and report that at once. Under all claims.
 *  A join returns as apus_ip_join(). */
int apus_dpdk_port_join(struct apus_dp_port *port, uint8_t link, const struct apus_dp_addr *group,
			const struct apus_dp_addr *source);
void apus_dpdk_port_leave(struct apus_dp_port *port, uint8_t link, const struct apus_dp_addr *group,
			  const struct apus_dp_addr *source);
/** Leaves all groups for good, and sends every report that is due for that. Under the first pair's claim. */
void apus_dpdk_port_leave_all(struct apus_dp_port *port);

/* ---- plain.c, plain_bind.c ---- */

/** The plug-in's plain_open. */
int apus_dpdk_plain_open(struct apus_dp_port *port, const struct apus_dp_queue_config *config,
			 char *why, size_t why_bytes, struct apus_dp_plain_net **net_out);
/** Returns a stream that gets datagrams to this destination, or NULL. Under a claim, like the next call. */
struct apus_dpdk_binding *apus_dpdk_plain_find(struct apus_dp_port *port, uint8_t link,
					       const struct apus_dp_addr *to);
/** Copies a datagram to all such streams, and returns false if there is none. `frame` has its stamp, or is NULL. */
bool apus_dpdk_plain_deliver(struct apus_dpdk_pair *pair, uint8_t link,
			     const struct apus_dp_addr *to, const struct apus_dpdk_item *item,
			     const struct rte_mbuf *frame);
/** The part of apus_dpdk_nic_program() for the streams. */
void apus_dpdk_plain_program(struct apus_dp_port *port);

/* ---- linger.c ---- */

/** Records the speed of the link. For the NIC thread, or while that does not run. */
void apus_dpdk_linger_note_speed(struct apus_dp_port *port, bool is_up);
/** Waits up to 1 s for the frames that the port has sent to leave. The NIC thread has ended. */
void apus_dpdk_linger(struct apus_dp_port *port);
/** The same while other threads may run, and DPDK may have been cleaned up. */
void apus_dpdk_linger_at_exit(const struct apus_dp_port *port);

/* ---- nic.c ---- */

/** Programs the port's addresses, groups and rules into a device that has none. The caller holds every
 *  claim. Returns 0, or APUS_EIO with a sentence in `why`. */
int apus_dpdk_nic_program(struct apus_dp_port *port, char *why, size_t why_bytes);
/** Moves a frame from the socket of kernel/listener.h towards the first pair. For the NIC thread, or
 *  before that runs. */
void apus_dpdk_nic_copy_frame(struct apus_dp_port *port);
/** Adds and removes the flow rules of a queue. The caller holds every claim. */
void apus_dpdk_nic_add_rules(struct apus_dpdk_queue *q);
void apus_dpdk_nic_remove_rules(struct apus_dpdk_queue *q);
/** The plug-in's port_has_carrier. */
bool apus_dpdk_nic_has_carrier(struct apus_dp_port *port);
/** Begins and ends watching the device. Returns 0, or APUS_EIO with a sentence in `why`. */
int apus_dpdk_nic_watch(struct apus_dp_port *port, char *why, size_t why_bytes);
void apus_dpdk_nic_unwatch(struct apus_dp_port *port);

#endif
