/* SPDX-License-Identifier: Apache-2.0 */
/* What the holder of a pair's claim does: receives and steers. See port.h for who owns what. */
#include "dataplane/io/dpdk/port.h"
#include "base/shared/cancel.h"
#include "dataplane/io/dpdk/capture.h"

#include <apus/core.h>

#include <rte_ethdev.h>
#include <sched.h>
#include <unistd.h>

/* A pair whose own pollers have been away for half of this to all of it is polled by the others. */
#define ATTENDED_NS (200 * APUS_NS_PER_US)
/* Bursts that one look of somebody without a queue takes from a pair. */
#define IDLE_BURSTS 16
/* exit() waits for a claim for up to so many milliseconds. Its own thread may have it. */
#define EXIT_WAIT_MS 100

/* --- the claim ------------------------------------------------------------------------------------ */

static inline bool try_claim(struct apus_dpdk_pair *pair)
{
	uint32_t free_word = 0;

	/* A look before the exchange leaves the line with its holder. C1: seq_cst both, after C2 of who has
	 * staged something; the exchange also acquires what the last holder released. */
	return atomic_load(&pair->claim) == 0 &&
	       atomic_compare_exchange_strong(&pair->claim, &free_word, 1);
}

/* --- buffers -------------------------------------------------------------------------------------- */

void apus_dpdk_hold_drop(struct apus_dp_port *port, const struct apus_dpdk_hold *hold)
{
	if (hold->frame) {
		rte_pktmbuf_free(hold->frame);
	} else if (hold->large) {
		/* Release: pairs with the acquire of who takes it anew: reading is over before. */
		atomic_fetch_sub_explicit(&hold->large->references, 1, memory_order_release);
	} else if (hold->assembly_idx >= 0) {
		struct apus_dpdk_pair *pair = &port->pair[hold->pair_idx];
		_Atomic uint32_t *references = &pair->assembly_references[hold->assembly_idx];

		/* acq_rel: the last one's release to the engine comes after everybody's reading. */
		if (atomic_fetch_sub_explicit(references, 1, memory_order_acq_rel) == 1)
			apus_ip_release(pair->ip, hold->assembly_idx);
	}
}

/* n more references, before anybody else knows of them. */
static void hold_share(struct apus_dpdk_pair *pair, const struct apus_dpdk_hold *hold, uint32_t n)
{
	if (hold->frame)
		rte_mbuf_refcnt_update(hold->frame, (int16_t)n);
	else if (hold->large)
		/* Relaxed: passed on by the ring, which orders. */
		atomic_fetch_add_explicit(&hold->large->references, n, memory_order_relaxed);
	else if (hold->assembly_idx >= 0)
		/* Relaxed: likewise. */
		atomic_fetch_add_explicit(&pair->assembly_references[hold->assembly_idx], n,
					  memory_order_relaxed);
}

static inline void take_returns(struct apus_dpdk_pair *pair)
{
	const struct apus_dp_port *port = pair->port;
	uint32_t place;

	if (APUS_UNLIKELY(pair->spent)) {
		rte_pktmbuf_free(pair->spent);
		pair->spent = NULL;
	}
	for (uint32_t i = 0; i < port->queue_count; i++) {
		struct apus_dpdk_channel *c = pair->channel[i];

		while (c && apus_dpdk_ring_peek(&c->returns, &place)) {
			--*apus_dpdk_holders(c->returned[place]);
			rte_pktmbuf_free(c->returned[place]);
			apus_dpdk_ring_pop(&c->returns);
		}
	}
}

/* Takes back what a queue was given. */
static void take_back(struct apus_dp_port *port, const struct apus_dpdk_hold *hold)
{
	if (hold->frame)
		--*apus_dpdk_holders(hold->frame);
	apus_dpdk_hold_drop(port, hold);
}

void apus_dpdk_port_reclaim(struct apus_dpdk_queue *q)
{
	uint32_t place;

	for (uint32_t i = 0; i < q->port->device.queue_count; i++) {
		struct apus_dpdk_channel *c = &q->channel[i];

		take_returns(&q->port->pair[i]);
		while (apus_dpdk_ring_peek(&c->inbox, &place)) {
			take_back(q->port, &c->inbox_items[place].hold);
			apus_dpdk_ring_pop(&c->inbox);
		}
	}
	for (uint32_t i = 0; i < q->limit; i++)
		take_back(q->port, &q->held[i]);
}

/* --- to queues ------------------------------------------------------------------------------------ */

/* May a datagram for the poller go straight into its array? */
static inline bool may_go_direct(const struct apus_dpdk_pair *pair, const struct apus_dpdk_queue *q)
{
	uint32_t place;

	return pair->direct_count < pair->direct_room && q->free_count > 0 &&
	       !apus_dpdk_ring_peek(&pair->channel[q->place_idx]->inbox, &place);
}

static inline bool hand_over(struct apus_dpdk_pair *pair, uint8_t place_idx,
			     const struct apus_dpdk_item *item)
{
	struct apus_dpdk_queue *q = pair->port->queue[place_idx];
	struct apus_dpdk_channel *c = pair->channel[place_idx];
	uint32_t place;

	if (pair->port->place[place_idx].pair != pair)
		apus_counter_add(&pair->counters.rx_other_pair, 1);
	if (q == pair->poller && may_go_direct(pair, q)) {
		apus_dpdk_queue_accept(q, item, &pair->direct[pair->direct_count++]);
		return true;
	}
	pair->has_handed_over = true;
	if (!apus_dpdk_ring_reserve(&c->inbox, &place))
		return false;
	c->inbox_items[place] = *item;
	apus_dpdk_ring_push(&c->inbox);
	if (q != pair->poller) /* which is awake */
		c->has_news = pair->has_news = true;
	else
		q->q.has_steered = true;
	return true;
}

static inline void hand_or_drop(struct apus_dpdk_pair *pair, uint8_t place_idx, uint8_t socket_idx,
				struct apus_dpdk_item *item)
{
	item->socket_idx = socket_idx;
	if (item->hold.frame)
		++*apus_dpdk_holders(item->hold.frame);
	if (hand_over(pair, place_idx, item))
		return;
	apus_counter_add(&pair->counters.rx_overflow, 1);
	take_back(pair->port, &item->hold);
}

/* To all members of a group but the sender's own queue. Returns their number. */
static uint32_t steer_group(struct apus_dpdk_pair *pair, const struct apus_dp_addr *to,
			    const struct apus_dpdk_queue *except, struct apus_dpdk_item *item)
{
	const struct apus_dp_members *all = &pair->port->members;
	uint8_t targets[APUS_DPDK_PLACES_MAX];
	uint32_t n = 0;

	for (uint32_t i = apus_dp_members_seek(all, to); apus_dp_members_is(all, i, to); i++)
		if (pair->port->queue[all->at[i].owner] != except)
			targets[n++] = all->at[i].owner;
	if (n > 0)
		hold_share(pair, &item->hold, n);
	for (uint32_t i = 0; i < n; i++)
		hand_or_drop(pair, targets[i], 1, item);
	return n;
}

/* Returns the place + 1 of a group's only member, or 0 if it has none or several. A feed repeats its group. */
static uint8_t sole_member(struct apus_dpdk_pair *pair, const struct apus_dp_addr *group)
{
	const struct apus_dp_members *all = &pair->port->members;
	uint32_t idx;

	if (apus_dp_addr_equal(group, &pair->last_group))
		return pair->last_group_place;
	idx = apus_dp_members_seek(all, group);
	pair->last_group = *group;
	pair->last_group_place =
		apus_dp_members_is(all, idx, group) && !apus_dp_members_is(all, idx + 1, group)
			? all->at[idx].owner + 1
			: 0;
	return pair->last_group_place;
}

uint32_t apus_dpdk_steer(struct apus_dpdk_pair *pair, const struct apus_dp_addr *to,
			 const struct apus_dpdk_queue *except, struct apus_dpdk_item *item)
{
	uint8_t place = pair->port->by_port[to->port];

	if (apus_dp_addr_is_multicast(to))
		return steer_group(pair, to, except, item);
	if (place == 0 || place >= APUS_DPDK_PLAIN)
		return 0;
	hold_share(pair, &item->hold, 1);
	hand_or_drop(pair, place - 1, 0, item);
	return 1;
}

void apus_dpdk_queue_raise(struct apus_dpdk_queue *q)
{
	/* A2: seq_cst, pairs with awake(). It comes first, because the write may give this core to the owner. */
	atomic_fetch_add(&q->raised, 1);
	(void)!APUS_UNCANCELLED(write(q->event_fd, &(uint64_t){1}, sizeof(uint64_t)));
}

static void wake(struct apus_dpdk_pair *pair)
{
	pair->has_news = false;
	for (uint32_t i = 0; i < pair->port->queue_count; i++) {
		struct apus_dpdk_queue *q = pair->port->queue[i];

		if (!q || !pair->channel[i]->has_news)
			continue;
		pair->channel[i]->has_news = false;
		/* A1: seq_cst, after R1; pairs with the owner's store before it looks at the inbox. */
		if (atomic_load(&q->armed) == 0 || atomic_exchange(&q->armed, 0) == 0)
			continue;
		apus_dpdk_queue_raise(q);
		apus_counter_add(&pair->counters.wakes, 1);
	}
}

/* --- between engines -------------------------------------------------------------------------- */

/* The first link's engine counts the frames of other VLANs. */
static uint8_t link_of(const struct apus_dpdk_pair *pair, uint16_t vlan)
{
	uint8_t link = pair->link_count - 1;

	while (link > 0 && pair->port->device.vlans[link] != (vlan & 0x0fff))
		link--;
	return link;
}

static void tell_siblings(struct apus_dpdk_pair *pair, uint8_t link)
{
	struct apus_ip_notice notice;
	uint32_t place;

	if (!apus_ip_take_notice(pair->engines[link], &notice))
		return;
	for (uint32_t i = 0; i < pair->port->device.queue_count; i++) {
		struct apus_dpdk_notices *to = &pair->port->pair[i].notices[pair->idx];

		if (i == pair->idx)
			continue;
		if (!apus_dpdk_ring_reserve(&to->ring, &place)) {
			/* As if the frame had been lost: questions are repeated. */
			apus_counter_add(&pair->counters.notices_lost, 1);
			continue;
		}
		to->items[place] = notice;
		to->links[place] = link;
		apus_dpdk_ring_push_quietly(&to->ring);
	}
}

/* Returns whether there was anything. */
static bool hear_siblings(struct apus_dpdk_pair *pair)
{
	bool any = false;
	uint32_t place;

	for (uint32_t i = 0; i < pair->port->device.queue_count; i++) {
		struct apus_dpdk_notices *from = &pair->notices[i];

		for (int n = 0; n < APUS_DPDK_NOTICES && apus_dpdk_ring_peek(&from->ring, &place);
		     n++) {
			apus_ip_hear_notice(pair->engines[from->links[place]], &from->items[place],
					    pair->now);
			apus_dpdk_ring_pop(&from->ring);
			any = true;
		}
	}
	return any;
}

/* Gives the first pair's engine the control frames that went to the kernel. Returns whether there were any. */
static bool hear_copies(struct apus_dpdk_pair *pair)
{
	struct apus_dpdk_nic *nic = &pair->port->nic;
	struct apus_ip_datagram unheard;
	uint32_t place, n = 0;

	for (; pair->idx == 0 && n < APUS_DPDK_BURST && apus_dpdk_ring_peek(&nic->ring, &place);
	     n++) {
		const struct apus_dpdk_copy *copy = &nic->copies[place];
		const uint8_t link = link_of(pair, copy->vlan);

		if (apus_ip_input(pair->engines[link], copy->bytes, copy->length,
				  APUS_IP_RX_VLAN_STRIPPED | copy->vlan, pair->now,
				  &unheard) == APUS_IP_UDP)
			apus_ip_release(pair->engines[link], unheard.buffer_idx);
		apus_dpdk_ring_pop(&nic->ring);
		tell_siblings(pair, link);
	}
	return n > 0;
}

/* --- received frames ------------------------------------------------------------------------------ */

static APUS_ALWAYS_INLINE uint32_t rx_burst(struct apus_dpdk_pair *pair, struct rte_mbuf **frames)
{
	const uint32_t n =
		pair->sockets
			? apus_dpdk_xsk_rx(pair->sockets, pair->now, APUS_DPDK_BURST, frames)
			: rte_eth_rx_burst(pair->device_id, pair->idx, frames, APUS_DPDK_BURST);

	if (n > 0 && APUS_UNLIKELY(pair->capture)) {
		apus_dpdk_capture_copy(pair, frames, n, false);
		apus_dpdk_capture_commit(pair, n);
	}
	return n;
}

static uint32_t flags_of(const struct apus_dpdk_pair *pair, const struct rte_mbuf *m)
{
	uint32_t flags = pair->port->device.reassembles ? APUS_IP_RX_REASSEMBLES : 0;

	if ((m->ol_flags & RTE_MBUF_F_RX_IP_CKSUM_MASK) == RTE_MBUF_F_RX_IP_CKSUM_GOOD)
		flags |= APUS_IP_RX_IP_CHECKSUM_GOOD;
	/* The bit is part of CKSUM_NONE too: the data is sound, but nobody has filled the sum in. */
	if (m->ol_flags & RTE_MBUF_F_RX_L4_CKSUM_GOOD)
		flags |= APUS_IP_RX_UDP_CHECKSUM_GOOD;
	if (m->ol_flags & RTE_MBUF_F_RX_VLAN_STRIPPED)
		flags |= APUS_IP_RX_VLAN_STRIPPED | m->vlan_tci;
	return flags;
}

static void learn_flow(struct apus_dpdk_queue *q, const struct rte_mbuf *m,
		       const struct apus_ip_datagram *d)
{
	if (!apus_ip_flow_learn(&q->rx_flow, rte_pktmbuf_mtod(m, const uint8_t *), m->data_len,
				flags_of(q->home, m), d))
		return;
	q->has_flow = true;
	q->flow_flags = m->ol_flags;
	q->flow_from = apus_dpdk_addr(&d->from);
}

/* Where the poller's next datagram goes, with all that those of its flow have in common. NULL: it
 * has no flow, or none may go direct. */
static inline struct apus_dp_rx *expect_flow(const struct apus_dpdk_pair *pair,
					     const struct apus_dpdk_queue *q)
{
	struct apus_dp_rx *out;

	if (!q->has_flow || !may_go_direct(pair, q))
		return NULL;
	out = &pair->direct[pair->direct_count];
	out->length = q->rx_flow.payload_bytes;
	out->token = q->free_tokens[q->free_count - 1];
	out->socket_idx = 0;
	out->truncated = false;
	out->from = q->flow_from;
	return out;
}

/* Gives the poller a frame that repeats its flow, as `out` expects. False: nothing is done. */
static APUS_ALWAYS_INLINE bool follow_flow(struct apus_dpdk_pair *pair, struct apus_dpdk_queue *q,
					   struct rte_mbuf *m, struct apus_dp_rx *out)
{
	const uint8_t *frame = rte_pktmbuf_mtod(m, const uint8_t *);
	struct apus_dpdk_hold *hold = &q->held[out->token]; /* empty, as that of any free token */

	if (m->ol_flags != q->flow_flags || m->nb_segs != 1 ||
	    !apus_ip_flow_repeats(&q->rx_flow, frame, m->data_len))
		return false;
	out->bytes = frame + APUS_IP_FLOW_HEAD_BYTES;
	hold->frame = m;
	*apus_dpdk_holders(m) = 1;
	hold->pair_idx = pair->idx;
	q->free_count--;
	pair->direct_count++;
	apus_dpdk_queue_count(q, out);
	apus_counter_add(&pair->counters.rx_bytes, m->pkt_len);
	apus_ip_repeated(pair->ip);
	return true;
}

/* Passes a datagram to queues, with the reference of its frame. False: none has its port. */
static bool to_queues(struct apus_dpdk_pair *pair, struct rte_mbuf *m,
		      const struct apus_ip_datagram *d, struct apus_dpdk_item *item)
{
	const struct apus_dp_addr to = apus_dpdk_addr(&d->to);
	const bool is_group = apus_dp_addr_is_multicast(&to);
	const uint8_t place = is_group ? sole_member(pair, &to) : pair->port->by_port[to.port];

	if (APUS_UNLIKELY(place == 0 || place >= APUS_DPDK_PLAIN) &&
	    (!is_group || !apus_dp_members_find(&pair->port->members, &to)))
		return false;
	if (d->buffer_idx >= 0) {
		/* Relaxed: ours alone so far. */
		atomic_store_explicit(&pair->assembly_references[d->buffer_idx], 1,
				      memory_order_relaxed);
		rte_pktmbuf_free(m);
	} else if (!is_group && pair->poller && place - 1 == pair->poller->place_idx) {
		learn_flow(pair->poller, m, d);
	}
	if (APUS_LIKELY(place != 0)) {
		hand_or_drop(pair, place - 1, is_group, item);
	} else {
		steer_group(pair, &to, NULL, item);
		apus_dpdk_hold_drop(pair->port, &item->hold);
	}
	return true;
}

/* The reference of the frame goes with it, or is dropped. True: a queue or a plain UDP port gets it. */
static bool on_datagram(struct apus_dpdk_pair *pair, uint8_t link, struct rte_mbuf *m,
			const struct apus_ip_datagram *d)
{
	const struct apus_dp_addr to = apus_dpdk_addr(&d->to);
	struct apus_dpdk_item item = {
		.bytes = d->payload,
		.length = d->payload_bytes,
		.hold = {.frame = d->buffer_idx < 0 ? m : NULL,
			 .assembly_idx = d->buffer_idx,
			 .pair_idx = pair->idx},
		.from = apus_dpdk_addr(&d->from),
	};
	const bool is_plain = APUS_UNLIKELY(pair->port->binding_count) &&
			      apus_dpdk_plain_deliver(pair, link, &to, &item, m);

	if (APUS_LIKELY(link == 0) && to_queues(pair, m, d, &item))
		return true;
	if (!is_plain) {
		apus_counter_add(&pair->counters.rx_no_queue, 1);
		if (!d->multicast)
			apus_ip_unreachable(pair->engines[link], d, pair->now);
	}
	apus_ip_release(pair->engines[link], d->buffer_idx);
	/* The pool's lock would wait until the device's ring has been written, and so delay a lone datagram. */
	if (pair->spent)
		rte_pktmbuf_free(m);
	else
		pair->spent = m;
	return is_plain;
}

static uint16_t vlan_of(const struct rte_mbuf *m)
{
	const uint8_t *frame = rte_pktmbuf_mtod(m, const uint8_t *);

	if (m->ol_flags & RTE_MBUF_F_RX_VLAN_STRIPPED)
		return m->vlan_tci;
	return m->data_len >= RTE_ETHER_HDR_LEN + RTE_VLAN_HLEN &&
			       apus_ip_get16(frame + 12) == RTE_ETHER_TYPE_VLAN
		       ? apus_ip_get16(frame + 14)
		       : 0;
}

/* Returns whether the engine may have something to send because of it. */
static bool on_frame(struct apus_dpdk_pair *pair, struct rte_mbuf *m)
{
	const uint8_t link = APUS_UNLIKELY(pair->link_count > 1) ? link_of(pair, vlan_of(m)) : 0;
	struct apus_ip_datagram d;

	apus_counter_add(&pair->counters.rx_bytes, m->pkt_len);
	/* gVNIC fills at most 4 KiB of a buffer, however large that is. */
	if (rte_pktmbuf_linearize(m) != 0)
		apus_counter_add(&pair->counters.rx_segmented, 1);
	else if (apus_ip_input(pair->engines[link], rte_pktmbuf_mtod(m, const uint8_t *),
			       m->data_len, flags_of(pair, m), pair->now, &d) == APUS_IP_UDP)
		return !on_datagram(pair, link, m, &d);
	tell_siblings(pair, link);
	rte_pktmbuf_free(m);
	return true;
}

/* Returns as on_frame() does, and so do the next two. */
static bool on_frames(struct apus_dpdk_pair *pair, struct rte_mbuf **frames, uint32_t n)
{
	struct apus_dpdk_queue *q = pair->poller;
	bool answers = false;

	for (uint32_t i = 1; i < n; i++)
		rte_prefetch0(rte_pktmbuf_mtod(frames[i], void *));
	for (uint32_t i = 0; i < n; i++) {
		struct apus_dp_rx *out = expect_flow(pair, q);

		if (!out || !follow_flow(pair, q, frames[i], out))
			answers |= on_frame(pair, frames[i]);
	}
	return answers;
}

/* Goes on behind full bursts that concern no caller, such as those of other hosts' groups. It stops at a datagram
 * for an inbox, whose owner has room for few. */
static APUS_NOINLINE bool on_bursts(struct apus_dpdk_pair *pair, struct rte_mbuf **frames,
				    uint32_t n)
{
	for (uint32_t seen = n;; seen += n) {
		bool answers;

		pair->has_handed_over = false;
		answers = on_frames(pair, frames, n);
		if (n < APUS_DPDK_BURST || pair->direct_count || pair->has_handed_over)
			return answers;
		if (seen >= APUS_DPDK_POLL_FRAMES) {
			pair->poller->is_behind = true;
			return answers;
		}
		if (answers)
			apus_dpdk_send_pending(pair);
		n = rx_burst(pair, frames);
		apus_counter_add(&pair->counters.rx_frames, n);
	}
}

static APUS_ALWAYS_INLINE bool receive(struct apus_dpdk_pair *pair, struct apus_dpdk_queue *q)
{
	struct apus_dp_rx *expected = expect_flow(pair, q); /* while nobody waits for it */
	uint32_t looks = pair->direct ? q->q.looks_again + 1 : 1, n;
	struct rte_mbuf *frames[APUS_DPDK_BURST];

	if (APUS_UNLIKELY(pair->is_deaf))
		return false;
	while ((n = rx_burst(pair, frames)) == 0) {
		if (--looks == 0)
			return false;
		apus_cpu_relax(); /* each look takes lines away from a sender that is writing them */
	}
	apus_counter_add(&pair->counters.rx_frames, n);
	if (APUS_LIKELY(n == 1 && expected && follow_flow(pair, q, frames[0], expected)))
		return false;
	return on_bursts(pair, frames, n);
}

/* --- turns of the claim --------------------------------------------------------------------------- */

/* What the holder owes others before it gives the claim up. */
static inline void settle(struct apus_dpdk_pair *pair)
{
	/* C2: seq_cst, before the outboxes are looked at: what is staged later is said anew. */
	if (atomic_load(&pair->staged) != 0 && atomic_exchange(&pair->staged, 0) != 0)
		apus_dpdk_send_staged(pair);
	if (pair->has_news)
		wake(pair);
}

static void give(struct apus_dpdk_pair *pair)
{
	do {
		settle(pair);
		/* C1: seq_cst, before the look at C2; releases all of the above. */
		atomic_store(&pair->claim, 0);
	} while (atomic_load(&pair->staged) != 0 && try_claim(pair));
}

static APUS_NOINLINE void give_owing(struct apus_dpdk_queue *q, struct apus_dpdk_pair *pair)
{
	q->q.has_steered |= pair->has_news;
	give(pair);
}

/* Who polls without ever sleeping, and owes nothing, goes without the fence. That would wait until
 * the other side's memory has taken what was just sent, a hundred ns and more. */
static APUS_ALWAYS_INLINE void give_of(struct apus_dpdk_queue *q, struct apus_dpdk_pair *pair)
{
	/* Relaxed: C2; what is staged from this look on is found by the next poll. */
	if (APUS_UNLIKELY(q->set_fd >= 0 || pair->has_news ||
			  atomic_load_explicit(&pair->staged, memory_order_relaxed) != 0))
		give_owing(q, pair);
	else
		/* Release: C1, all that was done under the claim. */
		atomic_store_explicit(&pair->claim, 0, memory_order_release);
}

/* Threads bring their own readings of the clock; the engine's time must not go back. */
static void advance(struct apus_dpdk_pair *pair, struct apus_mono now)
{
	if (now.ns > pair->now.ns)
		pair->now = now;
}

/* In ascending order, so that two callers cannot wait for each other. */
void apus_dpdk_port_take(struct apus_dp_port *port)
{
	APUS_DEFER_CANCEL;

	for (uint32_t i = 0; i < port->device.queue_count; i++) {
		/* A real-time thread that only yielded would keep a preempted holder from running. */
		for (int tries = 0; !try_claim(&port->pair[i]); tries++) {
			if (tries < 64)
				sched_yield();
			else
				usleep(20);
		}
		advance(&port->pair[i], apus_mono_now());
		port->pair[i].ready_for = NULL;
		port->pair[i].last_group.family = 0; /* the members may change */
	}
}

void apus_dpdk_port_give(struct apus_dp_port *port)
{
	for (uint32_t i = 0; i < port->device.queue_count; i++)
		give(&port->pair[i]);
}

void apus_dpdk_port_leave_at_exit(struct apus_dp_port *port)
{
	for (int ms = 0; !try_claim(port->pair); ms++) {
		if (ms == EXIT_WAIT_MS)
			return;
		usleep(1000);
	}
	apus_dpdk_port_leave_all(port);
	give(port->pair);
}

/* The pair's mark lies beside the claim; the outbox would be two lines more to fetch. */
static inline bool has_staged(struct apus_dpdk_queue *q)
{
	uint32_t place;

	/* Relaxed: C2; who has taken our own mark off sends before it gives the claim up. */
	return APUS_UNLIKELY(atomic_load_explicit(&q->home->staged, memory_order_relaxed)) &&
	       apus_dpdk_ring_peek(&q->outbox, &place);
}

bool apus_dpdk_begin_send(struct apus_dpdk_queue *q)
{
	/* What was staged before goes first. */
	if (APUS_UNLIKELY(has_staged(q) || !try_claim(q->home)))
		return false;
	advance(q->home, q->now);
	return true;
}

APUS_NOINLINE void apus_dpdk_end_send(struct apus_dpdk_queue *q)
{
	apus_dpdk_send_pending(q->home);
	if (q->lone_bytes)
		apus_dpdk_make_ready(q);
	take_returns(q->home); /* only now: nobody waits for it */
	give_of(q, q->home);
}

void apus_dpdk_end_lone(struct apus_dpdk_queue *q, struct apus_dp_rest rest, uint64_t sum)
{
	if (APUS_LIKELY(apus_dpdk_send_ready(q, rest, sum)))
		give_of(q, q->home);
	else
		apus_dpdk_end_send(q);
}

bool apus_dpdk_has_unsent(struct apus_dpdk_queue *q)
{
	bool is_full;

	if (has_staged(q))
		apus_dpdk_pair_flush(q->home);
	if (!apus_dpdk_begin_send(q))
		return true;
	apus_dpdk_send_pending(q->home);
	is_full = q->home->tx_count > 0;
	give_of(q, q->home);
	return is_full;
}

void apus_dpdk_pair_flush(struct apus_dpdk_pair *pair)
{
	if (!try_claim(pair))
		return;
	take_returns(pair);
	advance(pair, apus_mono_now());
	give(pair);
}

/* Shows a burst of a pair to the engine that probes. Returns its length. */
static uint32_t probe_burst(struct apus_dpdk_pair *pair, struct apus_ip *ip)
{
	struct rte_mbuf *frames[APUS_DPDK_BURST];
	struct apus_ip_datagram unheard;
	uint32_t n = rx_burst(pair, frames);

	for (uint32_t i = 0; i < n; i++) {
		if (frames[i]->nb_segs == 1 &&
		    apus_ip_input(ip, rte_pktmbuf_mtod(frames[i], const uint8_t *),
				  frames[i]->data_len, flags_of(pair, frames[i]), apus_mono_now(),
				  &unheard) == APUS_IP_UDP)
			apus_ip_release(ip, unheard.buffer_idx);
		rte_pktmbuf_free(frames[i]);
	}
	return n;
}

void apus_dpdk_port_probe(struct apus_dp_port *port, int64_t ns)
{
	struct apus_ip *ip = port->pair[0].ip;
	int64_t end = apus_mono_now().ns + ns;
	uint8_t mac[6];

	apus_ip_probe(ip);
	apus_dpdk_send_pending(&port->pair[0]);
	while (apus_mono_now().ns < end && !apus_ip_rival(ip, mac)) {
		uint32_t n = 0;

		for (uint32_t i = 0; i < port->device.queue_count; i++)
			n += probe_burst(&port->pair[i], ip);
		if (port->device.listener_fd >= 0)
			apus_dpdk_nic_copy_frame(port);
		advance(&port->pair[0], apus_mono_now());
		n += hear_copies(&port->pair[0]);
		if (n == 0)
			usleep(1000);
	}
}

static APUS_NOINLINE bool do_chores(struct apus_dpdk_pair *pair)
{
	bool busy = hear_siblings(pair) || hear_copies(pair);

	for (uint32_t link = 1; link < pair->link_count; link++) {
		busy |= !apus_mono_before(pair->now, apus_ip_due(pair->engines[link]));
		apus_ip_tick(pair->engines[link], pair->now);
	}
	return busy;
}

/* What a claimed pair does before it receives. Returns whether there may be something to send. */
static APUS_ALWAYS_INLINE bool keep_house(struct apus_dpdk_pair *pair)
{
	bool busy;

	take_returns(pair);
	busy = APUS_UNLIKELY(pair->has_chores) && do_chores(pair);
	if (APUS_UNLIKELY(!apus_mono_before(pair->now, apus_ip_due(pair->ip)))) {
		apus_ip_tick(pair->ip, pair->now);
		busy = true;
	}
	return busy || pair->is_full;
}

/* poll_pair() for somebody without a queue. */
static void attend_pair(struct apus_dpdk_pair *pair)
{
	struct rte_mbuf *frames[APUS_DPDK_BURST];
	uint32_t n = APUS_DPDK_BURST;

	if (!try_claim(pair))
		return;
	advance(pair, apus_mono_now());
	keep_house(pair);
	for (int i = 0; i < IDLE_BURSTS && n == APUS_DPDK_BURST && !pair->is_deaf; i++) {
		n = rx_burst(pair, frames);
		apus_counter_add(&pair->counters.rx_frames, n);
		for (uint32_t k = 0; k < n; k++)
			on_frame(pair, frames[k]);
		apus_dpdk_send_pending(pair);
	}
	give(pair);
}

void apus_dpdk_port_attend(struct apus_dp_port *port)
{
	for (uint32_t i = 0; i < port->device.queue_count; i++)
		attend_pair(&port->pair[i]);
}

static APUS_ALWAYS_INLINE int poll_pair(struct apus_dpdk_queue *q, struct apus_dpdk_pair *pair,
					int max, struct apus_dp_rx *out)
{
	bool busy;
	int n;

	if (APUS_UNLIKELY(!try_claim(pair)))
		return 0;
	advance(pair, q->now);
	pair->poller = q;
	pair->direct = out;
	pair->direct_room = max;
	pair->direct_count = 0;
	q->polls_own += pair == q->home;
	apus_counter_add(&pair->counters.polls, 1);
	busy = keep_house(pair);
	if (APUS_UNLIKELY(receive(pair, q) || busy))
		apus_dpdk_send_pending(pair);
	n = pair->direct_count;
	pair->poller = NULL;
	give_of(q, pair);
	return n;
}

static int64_t attended_for(const struct apus_dpdk_pair *pair, struct apus_mono now)
{
	/* Relaxed: a hint about who polls; the claim orders the polls themselves. */
	return atomic_load_explicit(&pair->attended_ns, memory_order_relaxed) - now.ns;
}

/* Any pair may receive anybody's datagrams, so none may wait for a worker that sleeps, is busy or
 * does not exist. What is for q goes to its inbox, where pairs take turns; while that has some,
 * the rest is better left in the device. */
static APUS_NOINLINE void poll_unattended(struct apus_dpdk_queue *q)
{
	struct apus_dp_port *port = q->port;
	uint32_t place;

	if (q->set_fd < 0 && attended_for(q->home, q->now) < ATTENDED_NS / 2)
		/* Relaxed: the hint that attended_for() reads. */
		atomic_store_explicit(&q->home->attended_ns, q->now.ns + ATTENDED_NS,
				      memory_order_relaxed);
	for (uint32_t i = 0; i < port->device.queue_count; i++)
		if (&port->pair[i] != q->home && attended_for(&port->pair[i], q->now) < 0 &&
		    !apus_dpdk_ring_peek(&q->channel[i].inbox, &place))
			poll_pair(q, &port->pair[i], 0, NULL);
}

int apus_dpdk_port_poll(struct apus_dpdk_queue *q, int max, struct apus_dp_rx *out)
{
	q->is_behind = false;
	if (APUS_UNLIKELY(q->port->device.queue_count > 1))
		poll_unattended(q);
	return poll_pair(q, q->home, max, out);
}
