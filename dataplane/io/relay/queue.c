/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An application's queue at a worker process; see relay.h.
 *
 * Received datagrams stay in the ring until they are released: nothing is copied on this side. Sending copies into the
 * ring; a system call is made only to wake a worker process that sleeps, or while there is none.
 *
 * States: OPEN; LOST, with a place in time to look for a successor; ASKED, connected and waiting for the answer. All
 * but the first are left from apus_dp_queue_rx(), which a sleeping owner calls because the descriptor it sleeps on has
 * a timer then.
 *
 * The process is trusted with this application's traffic, and with its parser's memory: it could change a datagram
 * while it is parsed. Positions and lengths are checked all the same (shm/packets.h).
 */
#include "dataplane/io/relay/client.h"

#include "base/shared/cancel.h"
#include "base/clock.h"
#include "dataplane/io/members.h"
#include "dataplane/io/relay/ledger.h"
#include "dataplane/io/relay/stamp.h"

#include <linux/sockios.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/timerfd.h>
#include <unistd.h>

/* How often a lost process is looked for, and how long an answer may take then. */
#define RETRY_NS  (20 * APUS_NS_PER_MS)
#define ANSWER_NS APUS_NS_PER_SEC
/* One that has refused is asked less often: it writes a line each time. */
#define REFUSED_NS (APUS_NS_PER_SEC / 2)
/* A daemon hangs if it has left a bell unread at so many checks in a row. */
#define CHECK_NS    APUS_NS_PER_SEC
#define HUNG_CHECKS 3
/* Datagrams held at once. A power of two. */
#define HELD_MAX 512u
/* Somebody who polls looks at the connection every so many receive calls that find nothing: a system call. */
#define LOOK_AFTER 1024u
/* With a full ring: looks before a datagram is dropped. Each is a pause of some ten ns, or the processor given up. */
#define FULL_ROUNDS 64
#define FULL_PAUSES 32

enum state { LOST, ASKED, OPEN };

struct held {
	uint64_t end;
	bool released;
};

struct relay_queue {
	struct apus_dp_queue q;        /* first: the queue is this struct */
	struct apus_dp_relay_open ask; /* what is asked for, and asked for again */
	struct apus_dp_members groups;
	/* The interfaces in use, and their indices in `ask`. A daemon's indices never change. */
	uint32_t interface_count;
	uint32_t ifindex[APUS_DP_RELAY_NETIF_MAX];
	uint8_t asked_idx[APUS_DP_RELAY_NETIF_MAX];
	char directory[128];
	char name[APUS_SHM_LINK_NAME + 1];
	enum state state;
	int fd; /* of the connection; -1: none */
	int epoll_fd, timer_fd;
	bool sleeps; /* somebody sleeps on epoll_fd: bells are wanted */
	struct apus_mono
		due;         /* LOST: to look again; ASKED: to give up; OPEN: to check the daemon */
	uint32_t bursts;     /* received since the last check */
	uint32_t unanswered; /* checks in a row */
	uint64_t checked_head;                         /* of the outgoing ring at the last check */
	uint64_t ring_drops, socket_drops, port_drops; /* as this daemon noted them last */
	struct apus_counter overflows, port_missed;
	_Atomic bool port_is_deaf;
	uint32_t looked; /* receive calls that found nothing since the connection was looked at */
	void *memory;
	size_t memory_bytes;
	struct apus_shm_packet_consumer in;
	struct apus_shm_packet_producer out;
	struct held held[HELD_MAX];
	uint32_t held_first, held_count;
	_Atomic bool changed;
	_Atomic int outage; /* see apus_dp_relay_queue_outage() */
};

static struct relay_queue *of(struct apus_dp_queue *q)
{
	return (struct relay_queue *)(void *)q;
}

/* --- connection ---------------------------------------------------------------------------------- */

/* Makes a sleeping owner call again without a bell. */
static void set_timer(struct relay_queue *r, int64_t period_ns)
{
	const struct timespec period = {period_ns / APUS_NS_PER_SEC, period_ns % APUS_NS_PER_SEC};
	const struct itimerspec at = {period, period};

	timerfd_settime(r->timer_fd, 0, &at, NULL);
}

static void drop_memory(struct relay_queue *r)
{
	if (r->held_count > 0)
		return; /* by the last release */
	apus_shm_unmap(r->memory, r->memory_bytes);
	r->memory = NULL;
}

static void note_outage(struct relay_queue *r, int outage)
{
	/* Relaxed: a word to look at; nothing is published with it. */
	atomic_store_explicit(&r->outage, outage, memory_order_relaxed);
}

static void lose(struct relay_queue *r)
{
	APUS_DEFER_CANCEL;

	if (r->state == OPEN) {
		apus_counter_add(&r->q.counters.detached, 1);
		note_outage(r, APUS_ENOENT);
	}
	if (r->fd >= 0)
		close(r->fd);
	r->fd = -1;
	r->state = LOST;
	r->due = apus_mono_add(apus_mono_now(), RETRY_NS);
	drop_memory(r);
	set_timer(r, RETRY_NS);
}

static int watch(struct relay_queue *r, int fd)
{
	struct epoll_event event = {.events = EPOLLIN};

	return epoll_ctl(r->epoll_fd, EPOLL_CTL_ADD, fd, &event) == 0 ? 0 : APUS_EIO;
}

/* The request names the interfaces in use, and as many groups as it has room for. */
static void renew_request(struct relay_queue *r)
{
	struct apus_dp_relay_open *a = &r->ask;

	a->interface_count = r->interface_count;
	for (uint32_t i = 0; i < r->interface_count && i < APUS_DP_RELAY_NETIF_MAX; i++) {
		a->ifindex[i] = r->ifindex[i];
		r->asked_idx[i] = (uint8_t)i;
	}
	for (a->group_count = 0;
	     a->group_count < r->groups.count && a->group_count < APUS_DP_RELAY_GROUP_MAX;
	     a->group_count++)
		a->groups[a->group_count] = r->groups.at[a->group_count].group;
}

/* Connects and asks. 0, or what was refused; nothing is left then. */
static int ask(struct relay_queue *r)
{
	APUS_DEFER_CANCEL;
	int rc;

	r->fd = apus_shm_connect(r->directory, r->name);
	if (r->fd < 0)
		return r->fd;
	renew_request(r);
	rc = apus_shm_send(r->fd, &r->ask, sizeof(r->ask), NULL, 0);
	if (rc == 0)
		rc = watch(r, r->fd);
	if (rc != 0) {
		close(r->fd);
		r->fd = -1;
		return rc;
	}
	r->state = ASKED;
	r->due = apus_mono_add(apus_mono_now(), ANSWER_NS);
	return 0;
}

static int attach(struct relay_queue *r, const struct apus_dp_relay_opened *o, int memfd)
{
	size_t half = apus_shm_packets_bytes(o->ring_bytes);
	int rc;

	if (o->port < 1 || o->port > UINT16_MAX || (r->ask.port && o->port != r->ask.port) ||
	    apus_dp_relay_memory_bytes(o->ring_bytes) == 0)
		return APUS_EENCODING;
	r->memory_bytes = apus_dp_relay_memory_bytes(o->ring_bytes);
	rc = apus_shm_map(memfd, r->memory_bytes, true, &r->memory);
	if (rc != 0)
		return rc;
	apus_shm_packet_consumer_init(&r->in, r->memory, o->ring_bytes);
	apus_shm_packet_producer_init(&r->out, (void *)((uint8_t *)r->memory + half),
				      o->ring_bytes);
	r->held_first = 0;
	if (r->q.unicast_port == 0) { /* never written again: other threads read these */
		const uint64_t network =
			apus_dp_relay_get_note(r->in.shared, APUS_DP_RELAY_RCVBUF_BYTES);
		const uint32_t ring = o->ring_bytes / 4 * 3; /* less headers and padding */

		r->q.rcvbuf_bytes = network && network < ring ? (uint32_t)network : ring;
		r->ask.port = r->q.unicast_port = (uint16_t)o->port;
	}
	r->q.mtu_bytes = o->mtu_bytes < APUS_DP_DATAGRAM_MAX_BYTES ? o->mtu_bytes
								   : APUS_DP_DATAGRAM_MAX_BYTES;
	r->ask.is_back = true; /* whenever it asks again */
	r->state = OPEN;
	r->ring_drops = r->socket_drops = r->port_drops = r->unanswered = 0;
	r->due = apus_mono_add(apus_mono_now(), CHECK_NS);
	set_timer(r, CHECK_NS);
	return 0;
}

/* Takes the answer to what was asked; `why` gets what the process says. */
static int answered(struct relay_queue *r, struct apus_shm_message *m, char *why, size_t why_bytes)
{
	struct apus_dp_relay_opened o;
	int rc = APUS_EENCODING;

	if (apus_dp_relay_kind_of(m) == APUS_DP_RELAY_OPENED && m->length == sizeof(o)) {
		memcpy(&o, m->bytes, sizeof(o));
		o.why[sizeof(o.why) - 1] = '\0';
		if (o.result < 0) {
			snprintf(why, why_bytes, "%s", o.why);
			rc = o.result;
		} else if (m->fd_count == 1) {
			rc = attach(r, &o, m->fds[0]);
		}
	}
	apus_shm_message_close(m);
	return rc;
}

/* Tells the process; while there is none, its successor will be asked for all groups at once. */
static int change_group(struct relay_queue *r, enum apus_dp_relay_kind kind,
			const struct apus_dp_addr *group)
{
	struct apus_dp_relay_group change = {apus_dp_relay_head(kind), *group};
	struct apus_dp_relay_done done;
	struct apus_shm_message m;
	int rc;

	if (r->state == ASKED)
		lose(r); /* the request is out of date */
	if (r->state != OPEN)
		return 0;
	rc = apus_shm_send(r->fd, &change, sizeof(change), NULL, 0);
	if (rc == 0)
		rc = apus_dp_relay_await(r->fd, &m);
	if (rc != 0) {
		lose(r);
		return 0;
	}
	apus_shm_message_close(&m);
	if (apus_dp_relay_kind_of(&m) != APUS_DP_RELAY_DONE || m.length != sizeof(done))
		return APUS_EIO;
	memcpy(&done, m.bytes, sizeof(done));
	return done.result;
}

/* Takes a successor's answer. True: it is open again. */
static bool come_back(struct relay_queue *r, struct apus_shm_message *m, struct apus_mono now)
{
	char unread[1];
	int rc = answered(r, m, unread, sizeof(unread));

	note_outage(r, rc);
	if (rc != 0) {
		lose(r);
		r->due = apus_mono_add(now, REFUSED_NS);
		return false;
	}
	apus_counter_add(&r->q.counters.reattached, 1);
	/* Relaxed: a hint to look; what is found is asked for anew. */
	atomic_store_explicit(&r->changed, true, memory_order_relaxed);
	for (uint32_t i = r->ask.group_count; i < r->groups.count; i++)
		(void)change_group(r, APUS_DP_RELAY_JOIN, &r->groups.at[i].group);
	return r->state == OPEN;
}

/* One step towards being open again. True: it is. */
static bool recover(struct relay_queue *r)
{
	APUS_DEFER_CANCEL;
	struct apus_mono now = apus_mono_now();
	struct apus_shm_message m;
	uint64_t ticks;
	int rc;

	(void)!read(r->timer_fd, &ticks, sizeof(ticks));
	if (r->held_count > 0)
		return false; /* the old memory is still read */
	if (r->state == LOST) {
		if (apus_mono_before(now, r->due))
			return false;
		if (ask(r) != 0) {
			note_outage(r, APUS_ENOENT);
			r->due = apus_mono_add(now, RETRY_NS);
			return false;
		}
	}
	rc = apus_shm_receive(r->fd, &m);
	if (rc == 0)
		return come_back(r, &m, now);
	if (rc != APUS_EAGAIN || apus_mono_before(r->due, now))
		lose(r);
	return false;
}

static void count_note(struct relay_queue *r, enum apus_dp_relay_note note, uint64_t *last,
		       struct apus_counter *counter)
{
	const uint64_t value = apus_dp_relay_get_note(r->in.shared, note);

	apus_counter_add(counter, value - *last);
	*last = value;
}

/* A daemon that runs reads its bells, or takes datagrams. */
static void check_daemon(struct relay_queue *r)
{
	const struct apus_mono now = apus_mono_now();
	int unread_bytes = 0;
	uint64_t head;

	r->bursts = 0;
	count_note(r, APUS_DP_RELAY_RING_DROPS, &r->ring_drops, &r->q.counters.rx_ring_full);
	count_note(r, APUS_DP_RELAY_SOCKET_DROPS, &r->socket_drops, &r->overflows);
	count_note(r, APUS_DP_RELAY_PORT_DROPS, &r->port_drops, &r->port_missed);
	/* Relaxed: pairs with apus_dp_relay_queue_port_state(), and publishes nothing else. */
	atomic_store_explicit(&r->port_is_deaf,
			      apus_dp_relay_get_note(r->in.shared, APUS_DP_RELAY_PORT_IS_DEAF),
			      memory_order_relaxed);
	if (apus_mono_before(now, r->due))
		return;
	r->due = apus_mono_add(now, CHECK_NS);
	set_timer(r, CHECK_NS);
	/* Relaxed: only its change matters. */
	head = apus_shm_load(&r->out.shared->head, relaxed);
	ioctl(r->fd, SIOCOUTQ, &unread_bytes);
	r->unanswered = unread_bytes > 0 && head == r->checked_head ? r->unanswered + 1 : 0;
	r->checked_head = head;
	note_outage(r, r->unanswered >= HUNG_CHECKS ? APUS_ETIMEDOUT : 0);
	if (unread_bytes == 0)
		(void)apus_dp_relay_say(r->fd, APUS_DP_RELAY_BELL);
}

/* Takes bells and news off the connection; finds out whether anybody is still there. */
static void look(struct relay_queue *r)
{
	struct apus_shm_message m;
	int rc;

	r->looked = 0;
	while ((rc = apus_shm_receive(r->fd, &m)) == 0) {
		apus_counter_add(&r->q.counters.syscalls, 1);
		apus_shm_message_close(&m);
		if (apus_dp_relay_kind_of(&m) == APUS_DP_RELAY_CHANGED)
			atomic_store_explicit(&r->changed, true, memory_order_relaxed); /* a hint */
	}
	apus_counter_add(&r->q.counters.syscalls, 1);
	if (rc != APUS_EAGAIN)
		lose(r);
	else
		check_daemon(r);
}

/* --- receiving ----------------------------------------------------------------------------------- */

static int take(struct relay_queue *r, int max, struct apus_dp_rx *out)
{
	struct apus_shm_packet packet;
	uint64_t bytes = 0;
	int n = 0;

	while (n < max) {
		enum apus_shm_ring_result rc;

		if (r->held_count == HELD_MAX) {
			apus_counter_add(&r->q.counters.rx_starved, 1);
			break;
		}
		rc = apus_shm_packet_take(&r->in, &packet);
		if (rc != APUS_SHM_DONE) {
			if (rc == APUS_SHM_BROKEN && n == 0)
				lose(r);
			break;
		}
		out[n].bytes = packet.bytes;
		out[n].length = packet.length;
		out[n].token = (r->held_first + r->held_count) & (HELD_MAX - 1);
		out[n].socket_idx = (uint8_t)packet.mark;
		out[n].truncated = (packet.mark & APUS_DP_RELAY_TRUNCATED) != 0;
		apus_dp_relay_get_addr(&packet, &out[n].from);
		if (APUS_UNLIKELY(r->q.has_timestamps))
			apus_dp_relay_get_stamp(&packet, apus_mono_now(), &out[n]);
		r->held[out[n].token] = (struct held){packet.end, false};
		r->held_count++;
		bytes += packet.length;
		n++;
	}
	if (n > 0) {
		apus_counter_add(&r->q.counters.rx, (uint64_t)n);
		apus_counter_add(&r->q.counters.rx_bytes, bytes);
	}
	return n;
}

static int relay_rx(struct apus_dp_queue *q, int max, struct apus_dp_rx *out)
{
	struct relay_queue *r = of(q);
	int n;

	if (APUS_UNLIKELY(r->state != OPEN) && !recover(r))
		return 0;
	n = take(r, max, out);
	if (n > 0 &&
	    APUS_UNLIKELY(++r->bursts == LOOK_AFTER)) /* an overloaded queue is never empty */
		check_daemon(r);
	if (n > 0 || r->state != OPEN)
		return n;
	if (!r->sleeps) {
		if (++r->looked == LOOK_AFTER)
			look(r);
		return 0;
	}
	/* Whoever is told 0 may sleep: bells are taken off first, then a new one is asked for. */
	look(r);
	if (r->state != OPEN || apus_shm_packet_doze(&r->in))
		return 0;
	apus_shm_packet_wake(&r->in);
	return take(r, max, out);
}

static void relay_release(struct apus_dp_queue *q, const struct apus_dp_rx *rx, int n)
{
	struct relay_queue *r = of(q);
	uint64_t end = 0;

	for (int i = 0; i < n; i++)
		r->held[rx[i].token & (HELD_MAX - 1)].released = true;
	while (r->held_count > 0 && r->held[r->held_first].released) {
		end = r->held[r->held_first].end;
		r->held_first = (r->held_first + 1) & (HELD_MAX - 1);
		r->held_count--;
	}
	if (end && r->state == OPEN)
		apus_shm_packet_give_back(&r->in, end);
	else if (r->state != OPEN)
		drop_memory(r);
}

/* --- sending ------------------------------------------------------------------------------------- */

static void publish(struct relay_queue *r)
{
	if (!apus_shm_packet_publish(&r->out))
		return;
	/* It sleeps. With a full socket there are bells enough in it; with nobody there, receiving finds out. */
	apus_counter_add(&r->q.counters.syscalls, 1);
	(void)apus_dp_relay_say(r->fd, APUS_DP_RELAY_BELL);
}

/* Room for a datagram. A full ring is given as long as the kernel would take to send a burst. */
static bool reserve(struct relay_queue *r, uint32_t length, struct apus_shm_packet *packet)
{
	enum apus_shm_ring_result rc = apus_shm_packet_reserve(&r->out, length, packet);

	for (int i = 0; rc == APUS_SHM_NOTHING && !r->q.is_backlogged && i < FULL_ROUNDS; i++) {
		publish(r);
		for (int k = 0; k < FULL_PAUSES; k++)
			apus_cpu_relax();
		rc = apus_shm_packet_reserve(&r->out, length, packet);
		if (rc == APUS_SHM_NOTHING)
			sched_yield();
	}
	return rc == APUS_SHM_DONE;
}

/* Bytes of a datagram, or 0 if it is none that can be sent. */
static uint32_t length_of(const struct relay_queue *r, const struct apus_dp_tx *tx)
{
	size_t bytes = 0;

	if (tx->iov_count < 1 || tx->iov_count > APUS_DP_IOV_MAX ||
	    tx->to.family != r->ask.family || tx->to.port == 0)
		return UINT32_MAX;
	for (int i = 0; i < tx->iov_count; i++)
		bytes += tx->iov[i].iov_len;
	return bytes > r->q.mtu_bytes ? UINT32_MAX : (uint32_t)bytes;
}

/* Multicast names its interface, because our first need not be the daemon's. */
static uint16_t mark_of(const struct relay_queue *r, const struct apus_dp_tx *tx)
{
	const uint32_t idx = tx->interface_idx < 0 ? 0 : (uint32_t)tx->interface_idx;

	if (idx >= r->interface_count)
		return UINT16_MAX;
	if (tx->interface_idx < 0 && (r->asked_idx[0] == 0 || !apus_dp_addr_is_multicast(&tx->to)))
		return 0;
	return (uint16_t)(r->asked_idx[idx] + 1);
}

/* Returns 1 if the datagram was sent, 0 if it is none that can be, and -1 if the ring is full. */
static int send_one(struct relay_queue *r, const struct apus_dp_tx *tx)
{
	uint32_t length = length_of(r, tx);
	struct apus_shm_packet packet = {.mark = mark_of(r, tx)};
	uint8_t *at;

	if (length == UINT32_MAX)
		return 0;
	if (!reserve(r, length, &packet))
		return -1;
	at = packet.bytes;
	for (int i = 0; i < tx->iov_count; i++) {
		if (tx->iov[i].iov_len)
			memcpy(at, tx->iov[i].iov_base, tx->iov[i].iov_len);
		at += tx->iov[i].iov_len;
	}
	apus_dp_relay_put_addr(&packet, &tx->to);
	apus_shm_packet_commit(&r->out, &packet);
	apus_counter_add(&r->q.counters.tx_bytes, length);
	return 1;
}

static int relay_tx(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int n)
{
	struct relay_queue *r = of(q);
	int sent = 0, refused = 0;

	for (int i = 0; i < n && r->state == OPEN && !refused; i++) {
		int result = send_one(r, &tx[i]);

		sent += result > 0;
		refused = result < 0 ? n - i : 0;
	}
	if (sent > 0)
		publish(r);
	apus_counter_add(&q->counters.tx, (uint64_t)sent);
	apus_counter_add(&q->counters.tx_dropped, (uint64_t)(n - sent - refused));
	apus_dp_queue_refuse(q, refused);
	return sent;
}

/* --- the rest ------------------------------------------------------------------------------------ */

static int relay_join(struct apus_dp_queue *q, const struct apus_dp_group *group)
{
	struct relay_queue *r = of(q);
	int rc;

	if (!apus_dp_addr_is_multicast(&group->group) || group->group.port == 0 ||
	    group->group.family != r->ask.family)
		return APUS_EINVAL;
	if (apus_dp_members_find(&r->groups, &group->group))
		return APUS_EEXIST;
	rc = apus_dp_members_reserve(&r->groups, APUS_DP_JOINED_MAX);
	if (rc == 0)
		rc = change_group(r, APUS_DP_RELAY_JOIN, &group->group);
	if (rc == 0)
		apus_dp_members_add(&r->groups, &group->group, 0);
	return rc;
}

static int relay_leave(struct apus_dp_queue *q, const struct apus_dp_group *group)
{
	struct relay_queue *r = of(q);
	struct apus_dp_member *member = apus_dp_members_find(&r->groups, &group->group);

	if (!member)
		return APUS_ENOENT;
	apus_dp_members_remove(&r->groups, member);
	return change_group(r, APUS_DP_RELAY_LEAVE, &group->group);
}

static int relay_fd(struct apus_dp_queue *q)
{
	of(q)->sleeps = true;
	return of(q)->epoll_fd;
}

static void relay_end_fd(struct apus_dp_queue *q)
{
	of(q)->sleeps = false;
}

/* Returns the index of an interface in the request, or APUS_DP_RELAY_NETIF_MAX if that has no room. */
static uint8_t enter_interface(struct apus_dp_relay_open *ask, uint32_t ifindex)
{
	uint8_t idx = 0;

	while (idx < ask->interface_count && ask->ifindex[idx] != ifindex)
		idx++;
	if (idx == ask->interface_count && idx < APUS_DP_RELAY_NETIF_MAX)
		ask->ifindex[ask->interface_count++] = ifindex;
	return idx;
}

/* The daemon hears of new interfaces by a second OPEN. */
static void relay_set_interfaces(struct apus_dp_queue *q, const struct apus_dp_netif *interfaces,
				 uint32_t count)
{
	struct relay_queue *r = of(q);
	const uint32_t asked_count = r->ask.interface_count;
	bool fits = true;

	r->interface_count = count;
	for (uint32_t i = 0; i < count; i++) {
		r->ifindex[i] = interfaces[i].ifindex;
		r->asked_idx[i] = enter_interface(&r->ask, interfaces[i].ifindex);
		fits &= r->asked_idx[i] < APUS_DP_RELAY_NETIF_MAX;
	}
	if (r->state == LOST)
		return;
	if (!fits || (r->ask.interface_count > asked_count &&
		      apus_shm_send(r->fd, &r->ask, sizeof(r->ask), NULL, 0) != 0))
		lose(r);
}

static void relay_close(struct apus_dp_queue *q)
{
	struct relay_queue *r = of(q);

	if ((r->state != OPEN || apus_dp_relay_say(r->fd, APUS_DP_RELAY_BYE) != 0) &&
	    q->unicast_port)
		apus_dp_relay_ledger_give_up(r->directory, r->name, q->unicast_port);
	if (r->fd >= 0)
		close(r->fd);
	if (r->epoll_fd >= 0)
		close(r->epoll_fd);
	if (r->timer_fd >= 0)
		close(r->timer_fd);
	apus_shm_unmap(r->memory, r->memory_bytes);
	free(r->groups.at);
	free(r);
}

static uint64_t relay_overflows(struct apus_dp_queue *q)
{
	return apus_counter_get(&of(q)->overflows);
}

/* The daemon gives a datagram's place back after it has sent it. */
static bool relay_has_unsent(struct apus_dp_queue *q)
{
	const struct relay_queue *r = of(q);

	/* Acquire: pairs with the release in apus_shm_packet_give_back(). */
	return r->state == OPEN && apus_shm_load(&r->out.shared->head, acquire) < r->out.published;
}

static const struct apus_dp_queue_ops ops = {
	.has_unsent = relay_has_unsent,
	.overflows = relay_overflows,
	.rx = relay_rx,
	.release = relay_release,
	.tx = relay_tx,
	.join = relay_join,
	.leave = relay_leave,
	.fd = relay_fd,
	.end_fd = relay_end_fd,
	.set_interfaces = relay_set_interfaces,
	.close = relay_close,
};

bool apus_dp_relay_queue_changed(struct apus_dp_queue *q)
{
	/* Relaxed: a hint to look; what is found is asked for anew. */
	return atomic_exchange_explicit(&of(q)->changed, false, memory_order_relaxed);
}

bool apus_dp_relay_queue_is_behind(struct apus_dp_queue *q)
{
	return of(q)->state == OPEN &&
	       apus_dp_relay_get_note(of(q)->in.shared, APUS_DP_RELAY_IS_BEHIND);
}

int apus_dp_relay_queue_outage(struct apus_dp_queue *q)
{
	/* Relaxed: see note_outage(). */
	return atomic_load_explicit(&of(q)->outage, memory_order_relaxed);
}

struct apus_dp_relay_port_state apus_dp_relay_queue_port_state(struct apus_dp_queue *q)
{
	/* Relaxed: see check_daemon(). */
	const bool is_deaf = atomic_load_explicit(&of(q)->port_is_deaf, memory_order_relaxed);

	return (struct apus_dp_relay_port_state){apus_counter_get(&of(q)->port_missed), is_deaf};
}

/* So many receive buffers, at 8 KiB each, as a ring. */
static uint32_t ring_bytes_of(const struct apus_dp_queue_config *config)
{
	uint32_t bytes = APUS_DP_RELAY_RING_MIN;

	while (bytes < APUS_DP_RELAY_RING_MAX && bytes / 8192 < config->rx_buffer_count)
		bytes *= 2;
	return bytes;
}

static int prepare(struct relay_queue *r, const struct apus_dp_queue_config *c)
{
	struct apus_dp_relay_open *ask = &r->ask;

	*ask = (struct apus_dp_relay_open){
		.head = apus_dp_relay_head(APUS_DP_RELAY_OPEN),
		.family = c->interfaces[0].family == AF_INET6 ? AF_INET6 : AF_INET,
		.port = c->unicast_port,
		.ttl = c->multicast_ttl,
		.loop = c->multicast_loop,
		.segment = c->segment,
		.bind_any = c->bind_any,
		.sndbuf_bytes = c->sndbuf_bytes,
		.rcvbuf_bytes = c->rcvbuf_bytes,
		.ring_bytes = ring_bytes_of(c),
	};
	if (c->group_count > APUS_DP_RELAY_GROUP_MAX || c->interface_count < 1 ||
	    c->interface_count > APUS_DP_RELAY_NETIF_MAX || c->adopt_fd)
		return APUS_EINVAL;
	r->interface_count = c->interface_count;
	for (uint32_t i = 0; i < c->interface_count; i++)
		r->ifindex[i] = c->interfaces[i].ifindex;
	for (uint32_t i = 0; i < c->group_count; i++) {
		if (apus_dp_members_reserve(&r->groups, APUS_DP_JOINED_MAX) != 0)
			return APUS_ENOMEM;
		apus_dp_members_add(&r->groups, &c->groups[i].group, 0);
	}
	r->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	r->timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
	return r->epoll_fd < 0 || r->timer_fd < 0 ? APUS_EIO : watch(r, r->timer_fd);
}

int apus_dp_relay_queue_open(const struct apus_dp_queue_config *config, const char *directory,
			     const char *name, char *why, size_t why_bytes,
			     struct apus_dp_queue **queue_out)
{
	struct relay_queue *r = calloc(1, sizeof(*r));
	struct apus_shm_message m;
	char unread[1], said[256] = "";
	int rc;

	if (!why) {
		why = unread;
		why_bytes = sizeof(unread);
	}
	if (!r)
		return APUS_ENOMEM;
	r->q.ops = &ops;
	r->q.kind = APUS_DP_QUEUE_WORKER;
	r->q.has_timestamps = config->timestamps != APUS_DP_TIMESTAMPS_OFF;
	r->fd = r->epoll_fd = r->timer_fd = -1;
	rc = apus_dp_relay_directory(directory, r->directory, sizeof(r->directory), said,
				     sizeof(said));
	if (rc == 0)
		rc = strlen(name) > APUS_SHM_LINK_NAME ? APUS_EINVAL : prepare(r, config);
	if (rc == 0) {
		strcpy(r->name, name);
		rc = ask(r);
	}
	if (rc == 0)
		rc = apus_dp_relay_await(r->fd, &m);
	if (rc == 0)
		rc = answered(r, &m, said, sizeof(said));
	if (rc == 0) {
		*queue_out = &r->q;
		return 0;
	}
	if (said[0])
		snprintf(why, why_bytes, "%s", said);
	else
		apus_dp_relay_say_why(rc, r->directory, name, why, why_bytes);
	relay_close(&r->q);
	return rc;
}
