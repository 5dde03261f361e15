/* SPDX-License-Identifier: Apache-2.0 */
/* The host channel; see channel.h. */
#include "control/participant/shm/channel.h"

#include "base/log.h"
#include "base/process_lock.h"
#include "base/shared/cancel.h"
#include "base/shared/refusal.h"
#include "control/participant/shm/internal.h"
#include "dataplane/worker/reorder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

/* A new participant leaves the network this long, in which it is announced twice. Where the network
 * works, a pair thus needs no further descriptor, and a capture shows its discovery. */
#define HEAD_START_NS (150 * APUS_NS_PER_MS)
/* A peer whose announcement has come over the network gets this much longer to answer there. */
#define ANSWER_NS APUS_NS_PER_SEC
/* Connections besides two for each known participant; more are hung up on. */
#define SPARE_CONNECTIONS 256
#define BACKLOG           1024
/* Connections that are read in one call, and datagrams of each. */
#define EVENTS    8
#define DATAGRAMS 8

/* Both sides may connect at once. Each then sends on its older connection, and reads both. */
struct connection {
	struct connection *next;
	struct apus_prefix peer;
	int fd;
};

struct apus_ctl_channel {
	struct apus_dp_queue queue; /* first: what the control worker's output sends to */
	struct apus_dp_queue *below;
	struct connection *connections; /* oldest first */
	uint32_t connection_count;
	uint32_t call_count; /* sockets that we have made to connect with */
	uint64_t scope;      /* what participants must agree on to meet */
	int listener, epoll;
	bool is_listening;
	struct apus_mono due; /* of the next look at the directory */
	uint8_t *datagram;    /* comes with the first connection */
};

/* --- names --------------------------------------------------------------------------------------- */

/* For clients that have only Discovery Servers, the servers decide which participants see each other. */
static uint64_t scope_of(const struct apus_participant *p)
{
	const struct apus_ctl_config *c = &p->config;
	const char *servers = c->multicast == APUS_CTL_MULTICAST_OFF ? c->servers : "";
	struct apus_wire_shm shm;
	uint64_t hash;

	apus_ctl_domain_shm_announce(p, &shm);
	hash = XXH3_64bits_withSeed(c->domain_tag, strlen(c->domain_tag),
				    (uint64_t)shm.version << 32 | c->domain);
	return XXH3_64bits_withSeed(servers, strlen(servers), hash);
}

struct address {
	struct sockaddr_un un;
	socklen_t bytes;
};

/* A participant's listener has the number 0. The others name it to the listeners that it connects to. */
static struct address address_of(const struct apus_ctl_channel *c, const char *name,
				 uint32_t number)
{
	struct address a = {.un.sun_family = AF_UNIX};
	const int length = snprintf(a.un.sun_path + 1, sizeof(a.un.sun_path) - 1,
				    "apus/%.24s/%016" PRIx64 "/%u", name, c->scope, number);

	a.bytes = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)length);
	return a;
}

/* Reads a prefix from the start of a name in the directory. */
static bool parse_name(const char *name, struct apus_prefix *prefix_out)
{
	if (strspn(name, "0123456789abcdef") != 2 * sizeof(*prefix_out))
		return false;
	for (size_t i = 0; i < sizeof(*prefix_out); i++)
		prefix_out->bytes[i] =
			(uint8_t)strtoul((char[]){name[2 * i], name[2 * i + 1], '\0'}, NULL, 16);
	return true;
}

/* --- connections --------------------------------------------------------------------------------- */

static int open_socket(const struct apus_participant *p, uint32_t number)
{
	const struct address own = address_of(p->shm->channel, p->shm->name, number);
	const int fd = apus_close_on_fork(
		socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));

	if (fd < 0 || bind(fd, (const struct sockaddr *)&own.un, own.bytes) == 0)
		return fd;
	close(fd);
	return -1;
}

static struct connection *find(const struct apus_ctl_channel *c, const struct apus_prefix *peer)
{
	struct connection *k = c->connections;

	while (k && !apus_prefix_equal(&k->peer, peer))
		k = k->next;
	return k;
}

static bool owns_entry(const struct apus_ctl_shm *s, int fd, const char *name)
{
	char path[sizeof(s->directory) + sizeof(s->name)];
	struct ucred peer;
	socklen_t bytes = sizeof(peer);
	struct stat st;

	snprintf(path, sizeof(path), "%s/%.24s", s->directory, name);
	return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) == 0 &&
	       lstat(path, &st) == 0 && st.st_uid == peer.uid;
}

/* Takes over a socket that is connected to the participant of this name. */
static void add_connection(struct apus_participant *p, int fd, const char *name)
{
	struct apus_ctl_channel *c = p->shm->channel;
	const int buffer_bytes = (int)p->config.socket_receive_bytes;
	struct connection *k = calloc(1, sizeof(*k)), **link = &c->connections;
	struct epoll_event event = {.events = EPOLLIN, .data.ptr = k};

	if (!c->datagram)
		c->datagram = malloc(APUS_DP_DATAGRAM_MAX_BYTES);
	if (!k || !c->datagram || !parse_name(name, &k->peer) || !owns_entry(p->shm, fd, name) ||
	    c->connection_count >=
		    SPARE_CONNECTIONS + 2 * apus_ctl_graph_participant_count(p->graph) ||
	    epoll_ctl(c->epoll, EPOLL_CTL_ADD, fd, &event) != 0) {
		free(k);
		close(fd);
		return;
	}
	/* What a Unix socket has received counts against the sender's buffer. */
	if (buffer_bytes)
		(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof(buffer_bytes));
	k->fd = fd;
	while (*link)
		link = &(*link)->next;
	*link = k;
	c->connection_count++;
}

static void remove_connection(struct apus_ctl_channel *c, struct connection *k)
{
	struct connection **link = &c->connections;

	while (*link != k)
		link = &(*link)->next;
	*link = k->next;
	c->connection_count--;
	(void)epoll_ctl(c->epoll, EPOLL_CTL_DEL, k->fd, NULL);
	close(k->fd);
	free(k);
}

static void accept_all(struct apus_participant *p)
{
	for (int i = 0; i < BACKLOG; i++) {
		struct address from = {.bytes = sizeof(from.un) - 1};
		const int fd = accept4(p->shm->channel->listener, (struct sockaddr *)&from.un,
				       &from.bytes, SOCK_CLOEXEC | SOCK_NONBLOCK);

		if (fd < 0)
			return;
		add_connection(p, apus_close_on_fork(fd), from.un.sun_path + 1 + strlen("apus/"));
	}
}

/* --- datagrams ----------------------------------------------------------------------------------- */

/* A full socket drops the datagram, as a network would. The built-in writers repair that. */
static void send_one(const struct apus_ctl_channel *c, const struct apus_dp_tx *tx)
{
	APUS_DEFER_CANCEL;
	const struct apus_prefix peer = apus_ctl_channel_prefix(&tx->to);
	const struct connection *k = find(c, &peer);
	const struct msghdr m = {.msg_iov = (struct iovec *)(uintptr_t)tx->iov,
				 .msg_iovlen = tx->iov_count};

	if (!k || sendmsg(k->fd, &m, MSG_NOSIGNAL) < 0)
		apus_counter_add(&c->below->counters.tx_dropped, 1);
}

static int transmit(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int n)
{
	const struct apus_ctl_channel *c = (const void *)q;

	for (int first = 0, end = 0; first < n; first = ++end) {
		while (end < n && !apus_ctl_is_channel(&tx[end].to))
			end++;
		if (end > first)
			(void)apus_dp_queue_tx(c->below, tx + first, end - first);
		if (end < n)
			send_one(c, &tx[end]);
	}
	return n;
}

static void receive_from(struct apus_participant *p, struct connection *k, struct apus_mono now)
{
	struct apus_ctl_channel *c = p->shm->channel;

	for (int i = 0; i < DATAGRAMS; i++) {
		const ssize_t length = recv(k->fd, c->datagram, APUS_DP_DATAGRAM_MAX_BYTES, 0);
		const struct apus_dp_rx rx = {.bytes = c->datagram,
					      .length = (uint32_t)length,
					      .from = apus_ctl_channel_addr(&k->peer)};
		const struct apus_dp_rx *clear;

		if (length == 0)
			remove_connection(c, k);
		/* ECONNRESET comes once, and ahead of the peer's last datagrams. */
		if (length <= 0)
			return;
		clear = apus_dp_worker_unseal(p->control, &rx);
		if (clear)
			apus_dp_worker_interpret(p->control, clear, NULL, now);
	}
}

int apus_ctl_channel_receive(struct apus_participant *p, struct apus_mono now)
{
	const struct apus_ctl_channel *c = p->shm ? p->shm->channel : NULL;
	struct epoll_event events[EVENTS];
	const int count = c && c->is_listening ? epoll_wait(c->epoll, events, EVENTS, 0) : 0;

	for (int i = 0; i < count; i++) {
		if (events[i].data.ptr)
			receive_from(p, events[i].data.ptr, now);
		else
			accept_all(p);
	}
	return count > 0 ? count : 0;
}

struct apus_dp_addr apus_ctl_channel_source(const struct apus_participant *p,
					    const struct apus_prefix *peer,
					    const struct apus_dp_addr *from)
{
	const struct apus_ctl_participant *known;

	if (!p->shm || !p->shm->channel)
		return *from;
	known = apus_ctl_graph_participant(p->graph, peer);
	if (known && apus_ctl_is_channel(&known->from))
		return known->from;
	if (known && known->role == APUS_CTL_PEER && apus_ctl_discovery_proved(p->discovery, known))
		return apus_ctl_is_channel(from) ? known->from : *from;
	return find(p->shm->channel, peer) ? apus_ctl_channel_addr(peer) : *from;
}

/* --- finding peers ------------------------------------------------------------------------------- */

/* Most attempts fail, so they share the socket `*caller`, which is -1 until it is needed. */
static void call(struct apus_participant *p, const char *name, int *caller)
{
	struct apus_ctl_channel *c = p->shm->channel;
	const struct address to = address_of(c, name, 0);

	if (*caller < 0)
		*caller = open_socket(p, ++c->call_count);
	if (*caller < 0 || apus_ctl_shm_is_short_of_descriptors(p, *caller) ||
	    connect(*caller, (const struct sockaddr *)&to.un, to.bytes) != 0)
		return;
	add_connection(p, *caller, name);
	*caller = -1;
}

/* Returns true if it has left out a peer that the network may yet reach, which it does if `is_first`. */
static bool announce_to_directory(struct apus_participant *p, bool is_first)
{
	DIR *dir = opendir(p->shm->directory);
	const struct dirent *entry;
	bool has_left_out = false;
	int caller = -1;

	while (dir && (entry = readdir(dir))) {
		const struct apus_ctl_participant *known;
		struct apus_prefix peer;
		struct apus_dp_addr to;

		if (!parse_name(entry->d_name, &peer))
			continue;
		known = apus_ctl_graph_participant(p->graph, &peer);
		if (known && apus_ctl_discovery_proved(p->discovery, known))
			continue;
		has_left_out |= known && is_first;
		if (known && is_first)
			continue;
		if (!find(p->shm->channel, &peer))
			call(p, entry->d_name, &caller);
		to = apus_ctl_channel_addr(&peer);
		if (find(p->shm->channel, &peer))
			apus_ctl_discovery_send_to(p->discovery, &to);
	}
	if (caller >= 0)
		close(caller);
	if (dir)
		closedir(dir);
	return has_left_out;
}

/* Each participant listens before it looks, so of two that start together the later finds the other.
 * Further looks find peers whose lease has run out. */
struct apus_mono apus_ctl_channel_poll(struct apus_participant *p, struct apus_mono now)
{
	struct apus_ctl_channel *c = p->shm ? p->shm->channel : NULL;
	/* The listener reports only new connections, since one that lacks a descriptor stays. */
	struct epoll_event event = {.events = EPOLLIN | EPOLLET};
	int64_t pause_ns = p->config.announce_period_ns;
	struct apus_mono due;
	bool is_first;

	if (!c)
		return (struct apus_mono){INT64_MAX};
	if (!c->due.ns)
		c->due = apus_mono_add(now, HEAD_START_NS);
	/* In a crowd, answers are late although the network works. */
	due = apus_mono_add(c->due, apus_ctl_discovery_backoff_ns(p->discovery, now));
	if (apus_mono_before(now, due))
		return due;
	is_first = !c->is_listening;
	if (is_first)
		c->is_listening = listen(c->listener, BACKLOG) == 0 &&
				  epoll_ctl(c->epoll, EPOLL_CTL_ADD, c->listener, &event) == 0;
	if (c->is_listening) {
		accept_all(p);
		if (announce_to_directory(p, is_first) && pause_ns > ANSWER_NS)
			pause_ns = ANSWER_NS;
	}
	c->due = apus_mono_add(now, pause_ns);
	return c->due;
}

/* --- life ---------------------------------------------------------------------------------------- */

int apus_ctl_channel_open(struct apus_participant *p)
{
	static const struct apus_dp_queue_ops ops = {.tx = transmit};
	struct apus_dp_queue *below = p->control->out.queue;
	struct epoll_event event = {.events = EPOLLIN};
	struct apus_ctl_channel *c;

	if (!p->shm)
		return 0;
	c = p->shm->channel = calloc(1, sizeof(*c));
	if (!c)
		return APUS_ENOMEM;
	c->queue.ops = &ops;
	c->queue.mtu_bytes = below->mtu_bytes;
	c->queue.is_memory = below->is_memory;
	c->below = below;
	c->scope = scope_of(p);
	c->listener = open_socket(p, 0);
	c->epoll = event.data.fd = c->listener < 0 ? -1 : epoll_create1(EPOLL_CLOEXEC);
	if (c->epoll >= 0 && epoll_ctl(p->shm->epoll, EPOLL_CTL_ADD, c->epoll, &event) == 0) {
		p->control->out.queue = &c->queue;
		return 0;
	}
	apus_warn("participants of this host are found only through the network: Unix socket: %s",
		  apus_refusal(errno));
	apus_ctl_channel_close(p);
	return 0;
}

void apus_ctl_channel_close(struct apus_participant *p)
{
	struct apus_ctl_channel *c = p->shm ? p->shm->channel : NULL;

	if (!c)
		return;
	while (c->connections)
		remove_connection(c, c->connections);
	if (c->listener >= 0)
		close(c->listener);
	if (c->epoll >= 0)
		close(c->epoll);
	free(c->datagram);
	free(c);
	p->shm->channel = NULL;
}
