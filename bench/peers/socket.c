/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Plain UDP sockets in the benchmark of routes: what the kernel does when nobody asks for more than datagrams. One
 * socket a topic, polled; nothing is repeated, so streams lose what the reader's buffer does not hold. A feed
 * fills each datagram with samples. On the route `offloads` it also sends and receives runs of
 * datagrams (UDP_SEGMENT, UDP_GRO).
 */
#include "bench/common/common.h"
#include "last_values.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/udp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PORT_BASE     20000
#define PORTS         20000
#define RECEIVE_BYTES (1 << 20)
#define PACKED_BYTES  1472 /* what an MTU of 1,500 carries */
#define RUN_DATAGRAMS 44
#define BURST         64

struct endpoint {
	struct peer_options options;
	int fd;
	struct market_quote *last_values;
	uint32_t packed_bytes, send_bytes_max;
	_Alignas(8) uint8_t datagram[BYTES_MAX];
};

/* Both sides make the same port of a topic. */
static uint16_t port_of(const struct peer_options *o)
{
	uint32_t hash = o->bytes;

	for (const char *c = o->topic; *c; c++)
		hash = hash * 33 + (uint8_t)*c;
	return (uint16_t)(PORT_BASE + hash % PORTS);
}

static struct sockaddr_in address_of(const struct peer_options *o, const char *text)
{
	struct sockaddr_in a = {.sin_family = AF_INET, .sin_port = htons(port_of(o))};

	if (inet_pton(AF_INET, text ? text : "127.0.0.1", &a.sin_addr) != 1)
		die("no address");
	return a;
}

/* No sample spans two datagrams, so a loss leaves the others whole. */
static void use_offloads(struct endpoint *e)
{
	const uint32_t bytes = PACKED_BYTES / e->options.bytes * e->options.bytes;

	if (setsockopt(e->fd, SOL_UDP, UDP_SEGMENT, &bytes, sizeof(bytes)) != 0 ||
	    setsockopt(e->fd, SOL_UDP, UDP_GRO, &(int){1}, sizeof(int)) != 0)
		die("the kernel has no UDP offloads");
	e->send_bytes_max = RUN_DATAGRAMS * bytes;
}

static void *socket_open(const struct peer_options *o)
{
	struct endpoint *e = calloc(1, sizeof(*e));
	int bytes = RECEIVE_BYTES;
	struct sockaddr_in a;

	if (!e)
		return NULL;
	e->options = *o;
	e->last_values = last_values_create(o);
	e->fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	a = address_of(o, o->writer ? o->other : o->address);
	if (e->fd < 0 || (o->writer ? connect : bind)(e->fd, (struct sockaddr *)&a, sizeof(a)) != 0)
		return NULL;
	setsockopt(e->fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof(bytes));
	e->send_bytes_max = PACKED_BYTES;
	if (o->route && strcmp(o->route, "offloads") == 0)
		use_offloads(e);
	return e;
}

static uint32_t socket_matched(void *endpoint)
{
	(void)endpoint;
	return 1;
}

static void socket_drain(void *endpoint)
{
	struct endpoint *e = endpoint;

	while (e->packed_bytes && send(e->fd, e->datagram, e->packed_bytes, 0) < 0)
		if (errno != EAGAIN && errno != ENOBUFS)
			die("cannot send");
	e->packed_bytes = 0;
}

static bool socket_write(void *endpoint, const void *sample)
{
	struct endpoint *e = endpoint;

	memcpy(e->datagram + e->packed_bytes, sample, e->options.bytes);
	e->packed_bytes += e->options.bytes;
	if (!e->options.feed || e->packed_bytes + e->options.bytes > e->send_bytes_max)
		socket_drain(e);
	if (e->last_values)
		last_values_store(e->last_values, sample);
	return true;
}

static uint32_t socket_poll(void *endpoint)
{
	struct endpoint *e = endpoint;
	const uint32_t most =
		e->options.echoes ? 1 : BURST; /* an answer waits for no further recv() */
	uint32_t n = 0;
	ssize_t bytes;

	if (e->options.writer)
		return 0;
	while (n < most && (bytes = recv(e->fd, e->datagram, sizeof(e->datagram), 0)) > 0)
		for (ssize_t at = 0; at + e->options.bytes <= bytes; at += e->options.bytes, n++)
			last_values_deliver(e->last_values, &e->options, e->datagram + at);
	return n;
}

static const char *socket_version(void)
{
	return "";
}

static const char *const routes[] = {"udp", "offloads", NULL};

static const struct peer plain = {.name = "socket",
				  .has_market = true,
				  .open = socket_open,
				  .matched = socket_matched,
				  .write = socket_write,
				  .drain = socket_drain,
				  .routes = routes,
				  .version = socket_version,
				  .poll = socket_poll};
const struct peer *const peer_socket = &plain;
