/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The desk's feed without a library. Shared memory has a ring for each topic. Over UDP all topics share one socket,
 * and the writer's poll sends what it has gathered. Neither route repairs a loss or checks its peer.
 *
 * On both routes a record is a word with the length of its message, and then that message.
 */
#include "bench/desk/desk.h"

#include <netinet/in.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>

#define RING_BYTES    (256 << 10)
#define RECORD_MAX    (DESK_SAMPLE_BYTES + 64) /* the last record of a lap overhangs the ring */
#define SOCKET_WINDOW 1024

static struct ring {
	alignas(128) _Atomic uint64_t consumed;
	alignas(128) uint8_t records[RING_BYTES + RECORD_MAX];
} * rings;

static uint64_t positions[DESK_TOPICS_MAX], limits[DESK_TOPICS_MAX];
static int sender, receiver;
static struct flat_datagram datagram;

const char *carrier_version(void)
{
	return "";
}

void carrier_prepare(void)
{
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
	socklen_t address_bytes = sizeof(address);
	const int buffer_bytes = 8 << 20;

	desk.window = desk.route == DESK_UDP ? SOCKET_WINDOW : 0;
	rings = mmap(NULL, (size_t)desk.topic_count * sizeof(*rings), PROT_READ | PROT_WRITE,
		     MAP_SHARED | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
	sender = socket(AF_INET, SOCK_DGRAM, 0);
	receiver = socket(AF_INET, SOCK_DGRAM, 0);
	if (rings == MAP_FAILED || sender < 0 || receiver < 0 ||
	    bind(receiver, (void *)&address, address_bytes) != 0 ||
	    getsockname(receiver, (void *)&address, &address_bytes) != 0 ||
	    connect(sender, (void *)&address, address_bytes) != 0)
		die("cannot open the routes");
	if (setsockopt(receiver, SOL_SOCKET, SO_RCVBUFFORCE, &buffer_bytes, sizeof(int)) != 0)
		(void)setsockopt(receiver, SOL_SOCKET, SO_RCVBUF, &buffer_bytes, sizeof(int));
}

void carrier_open(bool is_reader)
{
	for (size_t at = 0; is_reader && at < (size_t)desk.topic_count * sizeof(*rings); at += 4096)
		(void)((const volatile uint8_t *)rings)[at];
}

void carrier_match(bool)
{
}

void carrier_close(void)
{
}

static _Atomic uint64_t *record_at(uint32_t topic, uint64_t position)
{
	return (void *)&rings[topic].records[position % RING_BYTES];
}

static uint64_t behind(uint64_t position, uint64_t message_bytes)
{
	return position + ((8 + message_bytes + 63) & ~UINT64_C(63));
}

void carrier_poll(void)
{
	if (datagram.length && send(sender, datagram.bytes, datagram.length, 0) < 0)
		die("cannot send");
	datagram.length = 0;
}

static void append(uint32_t topic, const void *message, uint64_t bytes)
{
	_Atomic uint64_t *record = record_at(topic, positions[topic]);

	positions[topic] = behind(positions[topic], bytes);
	while (positions[topic] + RECORD_MAX > limits[topic])
		/* Acquire, pairs with read_ring(): the reader has finished with the records before it. */
		limits[topic] = RING_BYTES +
				atomic_load_explicit(&rings[topic].consumed, memory_order_acquire);
	/* Relaxed: the release below orders it. */
	atomic_store_explicit(record_at(topic, positions[topic]), 0, memory_order_relaxed);
	memcpy((uint8_t *)record + 8, message, bytes);
	/* Release, pairs with read_ring(). */
	atomic_store_explicit(record, bytes, memory_order_release);
}

void carrier_write(const struct desk_event *event)
{
	const void *message;
	uint32_t bytes;

	if (desk.route == DESK_UDP) {
		flat_gather(&datagram, event);
		return;
	}
	message = flat_encode(event, &bytes);
	append(event->topic, message, bytes);
	flat_sent();
}

static void read_ring(uint32_t topic)
{
	int count = 0;

	for (; count < DESK_TAKE_MAX; count++) {
		_Atomic uint64_t *record = record_at(topic, positions[topic]);
		/* Acquire, pairs with append(). */
		const uint64_t bytes = atomic_load_explicit(record, memory_order_acquire);

		if (!bytes)
			break;
		flat_deliver((const uint8_t *)record + 8, bytes);
		positions[topic] = behind(positions[topic], bytes);
	}
	if (count) /* release, pairs with append() */
		atomic_store_explicit(&rings[topic].consumed, positions[topic],
				      memory_order_release);
}

static void read_socket(void)
{
	const ssize_t length = recv(receiver, datagram.bytes, sizeof(datagram.bytes), MSG_DONTWAIT);

	flat_scatter(datagram.bytes, length > 0 ? (size_t)length : 0);
}

void carrier_read(void)
{
	if (desk.route == DESK_UDP)
		read_socket();
	else
		for (int topic = 0; topic < desk.topic_count; topic++)
			read_ring((uint32_t)topic);
}
