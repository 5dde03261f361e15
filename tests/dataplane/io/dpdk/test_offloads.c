/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: frames are right when the driver computes their checksums, when their payloads are
 * attached instead of copied, and when their buffers are sent again. A port leaves its interface
 * as it found it.
 * Method: a UDP socket of the kernel, which verifies checksums, is the other end: of a tap device
 * (the virtual device that offers checksum offload) and of a veth pair with jumbo frames. All in a
 * network namespace of this process. Exit 77 (skipped) without the right to make one.
 */
#include "dataplane/io/plugin.h"
#include "dataplane/io/ip/bytes.h"

#include <apus/core.h>

#include <arpa/inet.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#define SLOT_BYTES  65536
#define UDP_PORT    7411
#define PATIENCE_NS (20 * APUS_NS_PER_SEC)

static const struct apus_dp_plugin *plugin;

/* DPDK's AF_XDP driver loses 80 bytes with each socket, and never frees a program that it loads. */
__attribute__((visibility("default"))) const char *__lsan_default_suppressions(void)
{
	return "leak:xsk_umem__create\nleak:libbpf\nleak:libxdp\n";
}

/* The port is 10.9.NET.1, the kernel 10.9.NET.2. */
struct rig {
	uint8_t net;
	struct apus_dp_port *port;
	struct apus_dp_queue *queue;
	int fd;
	uint8_t *slot; /* where payloads are sent from; NULL: anywhere */
	struct apus_dp_ticket *ticket;
};

static int open_port(struct rig *r, const char *device, uint32_t mtu_bytes)
{
	char address[32], why[512] = "";
	struct apus_dp_port_config c = {.device = device,
					.eal = "",
					.address = address,
					.gateway = "",
					.ipv6 = "",
					.mac = "",
					.neighbours = "",
					.multicast_ttl = 1,
					.mtu_bytes = mtu_bytes,
					.accept_partial_checksums =
						strstr(device, "net_af_") != NULL,
					.poll_period_ns = APUS_NS_PER_MS,
					.queue_count = 1};
	struct apus_dp_queue_config q;
	int rc;

	snprintf(address, sizeof(address), "10.9.%u.1/24", r->net);
	apus_dp_queue_config_default(&q);
	rc = plugin->port_open(&c, why, sizeof(why), &r->port);
	if (rc == 0)
		rc = plugin->queue_open(r->port, &q, why, sizeof(why), &r->queue);
	if (rc != 0)
		print_message("%s\n", why);
	return rc;
}

static void open_socket(struct rig *r, const char *interface)
{
	struct sockaddr_in any = {.sin_family = AF_INET, .sin_port = htons(UDP_PORT + r->net)};
	char command[64];

	snprintf(command, sizeof(command), "ip addr add 10.9.%u.2/24 dev %s", r->net, interface);
	assert_int_equal(system(command), 0);
	r->fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
	assert_int_equal(bind(r->fd, (struct sockaddr *)&any, sizeof(any)), 0);
}

static void close_port(struct rig *r)
{
	apus_dp_queue_close(r->queue);
	plugin->port_close(r->port);
}

static void close_rig(struct rig *r)
{
	close(r->fd);
	if (r->slot) {
		r->queue->ops->unmap(r->queue, r->ticket->region);
		munmap(r->slot, SLOT_BYTES);
	}
	close_port(r);
}

static uint64_t counter(const struct rig *r, const char *name)
{
	struct apus_dp_port_stat stat;

	for (uint32_t i = 0; plugin->port_stat(r->port, i, &stat); i++)
		if (strcmp(stat.name, name) == 0)
			return stat.value;
	fail_msg("no counter %s", name);
	return 0;
}

/* The kernel sends back what it has got, which must be this. */
static void await_echo(struct rig *r, const uint8_t *wanted, size_t length)
{
	static uint8_t bytes[SLOT_BYTES];
	int64_t end = apus_mono_now().ns + PATIENCE_NS;
	struct apus_dp_rx rx;

	while (apus_dp_queue_rx(r->queue, 1, &rx) == 0) {
		struct sockaddr from;
		socklen_t from_bytes = sizeof(from);
		ssize_t n = recvfrom(r->fd, bytes, SLOT_BYTES, 0, &from, &from_bytes);

		if (n >= 0)
			assert_int_equal(sendto(r->fd, bytes, (size_t)n, 0, &from, from_bytes), n);
		assert_true(apus_mono_now().ns < end);
	}
	assert_int_equal(rx.length, length);
	assert_memory_equal(rx.bytes, wanted, length);
	apus_dp_queue_release(r->queue, &rx, 1);
}

static struct apus_dp_addr kernel_of(const struct rig *r)
{
	return apus_dp_addr_v4((const uint8_t[]){10, 9, r->net, 2}, UDP_PORT + r->net);
}

/* Three parts, as a writer's: headers, a payload, a heartbeat. */
static void round_trip(struct rig *r, size_t length)
{
	static uint8_t wanted[SLOT_BYTES], anywhere[SLOT_BYTES];
	uint8_t *bytes = r->slot ? r->slot : anywhere;
	struct apus_dp_tx tx = {
		.to = kernel_of(r),
		.iov_count = 3,
		.iov = {{bytes, 21}, {bytes + 21, length - 53}, {bytes + length - 32, 32}},
		.ticket = r->ticket,
	};

	for (size_t i = 0; i < length; i++)
		bytes[i] = wanted[i] = (uint8_t)(i * 31 + i / 251 + length);
	assert_int_equal(apus_dp_queue_tx(r->queue, &tx, 1), 1);
	assert_false(r->ticket && apus_dp_ticket_is_in_device(r->ticket)); /* of AF_PACKET */
	memset(bytes, 0, length);
	await_echo(r, wanted, length);
}

static void the_driver_computes_checksums(void **state)
{
	struct rig r = {.net = 1};

	(void)state;
	if (access("/dev/net/tun", R_OK | W_OK) != 0)
		skip();
	assert_int_equal(open_port(&r, "net_tap0,iface=tap", 0), 0);
	open_socket(&r, "tap");
	round_trip(&r, 64);
	round_trip(&r, 1471);
	round_trip(&r, 5000); /* four fragments: the driver sums their IP headers only */
	assert_int_equal(counter(&r, "port.tx_offloaded"), 6);
	assert_int_equal(counter(&r, "port.tx_attached"), 0);
	close_rig(&r);
}

static void map_slot(struct rig *r)
{
	int fd = memfd_create("slot", 0);

	assert_int_equal(ftruncate(fd, SLOT_BYTES), 0);
	r->slot = mmap(NULL, SLOT_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	r->ticket = r->queue->ops->map(r->queue, fd, r->slot, SLOT_BYTES, 1)->tickets;
	close(fd);
	assert_null(r->queue->ops->map(r->queue, -1, r->slot, SLOT_BYTES, 1));
	assert_int_equal(counter(r, "port.map_refused"), 1);
}

static void payloads_with_a_ticket_are_attached(void **state)
{
	struct rig r = {.net = 2};

	(void)state;
	assert_int_equal(system("ip link add va mtu 8000 up type veth peer name vb mtu 8000 && "
				"ip link set va arp off && ip link set vb up"),
			 0);
	assert_int_equal(open_port(&r, "net_af_packet0,iface=va", 9000), APUS_EINVAL);
	assert_int_equal(open_port(&r, "net_af_packet0,iface=va", 0), 0);
	open_socket(&r, "vb");
	round_trip(&r, 1400);
	map_slot(&r);
	round_trip(&r, 20000); /* in fragments */
	assert_int_equal(counter(&r, "port.tx_attached"), 0);
	for (size_t i = 0; i < 2000; i++) /* more than the pool has: none may leak */
		round_trip(&r, 7972 - i);
	assert_int_equal(counter(&r, "port.tx_attached"), 2000);
	close_rig(&r);
}

/* Runs of one length, each shorter or longer than the last, some with an ordinary datagram in them;
 * more runs than the pool has buffers. */
static void build_in_place(struct rig *r)
{
	const struct apus_dp_addr to = kernel_of(r);
	uint8_t wanted[1472];

	round_trip(r, 64);
	for (uint32_t i = 0; i < 5 * 5000; i++) {
		uint32_t length = 1 + i / 5 * 397 % sizeof(wanted);
		uint8_t *place = r->queue->ops->tx_place(r->queue, &to, length);
		struct apus_dp_rest rest = {wanted + 76, 76,
					    i % 2 && length >= 76 ? (length - 76) & ~3u : 0};

		assert_non_null(place);
		for (uint32_t k = 0; k < length; k++)
			place[k] = wanted[k] = (uint8_t)(k * 31 + i);
		memset(place + rest.offset_bytes, 0, rest.bytes);
		r->queue->ops->tx_built(r->queue, rest, apus_ip_sum(0, place, length));
		await_echo(r, wanted, length);
		if (i % 97 == 0)
			round_trip(r, 64);
	}
	assert_int_equal(counter(r, "port.tx_no_buffer"), 0);
}

static void frames_are_sent_again(void **state)
{
	static const char *const devices[] = {"net_af_packet0,iface=vc",
					      "net_af_xdp0,iface=vx,busy_budget=0"};

	(void)state;
	assert_int_equal(system("for p in 'vc vd' 'vx vy'; do set -- $p; "
				"ip link add $1 up type veth peer name $2 && "
				"ip link set $1 arp off && ip link set $2 up || exit; done"),
			 0);
	for (uint8_t i = 0; i < 2; i++) {
		struct rig r = {.net = 3 + i};

		assert_int_equal(open_port(&r, devices[i], 0), 0);
		open_socket(&r, i == 0 ? "vd" : "vy");
		build_in_place(&r);
		close_rig(&r);
	}
}

/* The driver leaves its socket open, and the kernel frees a queue some time after that is closed. */
static void af_xdp_opens_again_at_once(void **state)
{
	struct rig r = {.net = 5};

	(void)state;
	assert_int_equal(system("ip link add vg up type veth peer name vh"), 0);
	for (int i = 0; i < 3; i++) {
		assert_int_equal(open_port(&r, "net_af_xdp0,iface=vg,busy_budget=0", 0), 0);
		close_port(&r);
	}
}

static void expect_promiscuity(int count)
{
	char command[64];

	snprintf(command, sizeof(command), "ip -d link show vi | grep -q 'promiscuity %d '", count);
	assert_int_equal(system(command), 0);
}

/* Whoever else wants the interface to hear all, another port or an administrator, keeps that. */
static void promiscuous_mode_is_shared(void **state)
{
	struct rig first = {.net = 6}, second = {.net = 7};

	(void)state;
	assert_int_equal(system("ip link add vi up type veth peer name vj"), 0);
	for (int is_set = 0; is_set < 2; is_set++) {
		assert_int_equal(open_port(&first, "net_af_packet0,iface=vi", 0), 0);
		assert_int_equal(open_port(&second, "net_af_packet1,iface=vi", 0), 0);
		close_port(&second);
		expect_promiscuity(is_set + 1);
		close_port(&first);
		expect_promiscuity(is_set);
		assert_int_equal(system("ip link set vi promisc on"), 0);
	}
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_driver_computes_checksums),
		cmocka_unit_test(payloads_with_a_ticket_are_attached),
		cmocka_unit_test(frames_are_sent_again),
		cmocka_unit_test(af_xdp_opens_again_at_once),
		cmocka_unit_test(promiscuous_mode_is_shared),
	};
	char why[512] = "";

	if (unshare(CLONE_NEWNET) != 0)
		return 77;
	if (argc < 2 || apus_dp_plugin_load(argv[1], why, sizeof(why), &plugin) != 0) {
		fprintf(stderr, "%s\n", why);
		return 2;
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
