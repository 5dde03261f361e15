/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: an AF_XDP port works on an interface as it comes, and no poll sleeps.
 *
 * Method: the port takes "near", one end of a veth pair, and the kernel has the other end. This program
 * exports ioctl(), mmap(), bind() and poll(), by which it plays what a veth lacks: a bond, fixed VLAN
 * stripping, a kernel without multi-buffer, and the wake-up flag of zero copy. Exit 77 without root.
 */
#include "dataplane/io/plugin.h"

#include <apus/core.h>

#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <linux/ethtool.h>
#include <linux/if_xdp.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#define STUB           __attribute__((visibility("default")))
#define REAL(f)        ((typeof(&(f)))dlsym(RTLD_NEXT, #f))
#define RUN(command)   assert_int_equal(system(command), 0)
#define PATIENCE_STEPS 20000 /* of a millisecond */
#define MULTI_BUFFER   (1 << 4)

static const struct apus_dp_plugin *plugin;
static struct apus_dp_port_config config;
static struct apus_dp_port *port;
static struct apus_dp_queue *queue;
static char why[256];

static struct {
	bool is_bond, always_strips, lacks_multi_buffer, seems_running;
	int socket_fd;
	uint32_t *fill_flags;
	uint32_t wakeups, sleeps;
} nic;

STUB int ioctl(int fd, unsigned long request, ...)
{
	struct ethtool_drvinfo *command;
	struct ifreq *link;
	va_list arguments;
	int rc;

	va_start(arguments, request);
	link = va_arg(arguments, struct ifreq *);
	va_end(arguments);
	command = request == SIOCETHTOOL ? (void *)link->ifr_data : NULL;
	if (command && command->cmd == ETHTOOL_SFLAGS && nic.always_strips)
		return -1;
	rc = REAL(ioctl)(fd, request, link);
	if (command && command->cmd == ETHTOOL_GDRVINFO && nic.is_bond)
		strcpy(command->driver, "bonding");
	if (request == SIOCGIFFLAGS && nic.seems_running)
		link->ifr_flags |= IFF_RUNNING;
	return rc;
}

STUB void *mmap(void *addr, size_t len, int prot, int flags, int fd, off_t offset)
{
	uint8_t *map = REAL(mmap)(addr, len, prot, flags, fd, offset);
	struct xdp_mmap_offsets at;

	if (offset == XDP_UMEM_PGOFF_FILL_RING &&
	    getsockopt(fd, SOL_XDP, XDP_MMAP_OFFSETS, &at, &(socklen_t){sizeof(at)}) == 0) {
		nic.socket_fd = fd;
		nic.fill_flags = (void *)(map + at.fr.flags);
	}
	return map;
}

STUB int bind(int fd, __CONST_SOCKADDR_ARG addr, socklen_t len)
{
	const struct sockaddr_xdp *xdp = (const void *)addr.__sockaddr__;

	if (!nic.lacks_multi_buffer || fd != nic.socket_fd || !(xdp->sxdp_flags & MULTI_BUFFER))
		return REAL(bind)(fd, addr, len);
	errno = EINVAL;
	return -1;
}

STUB int poll(struct pollfd *fds, nfds_t nfds, int timeout)
{
	const int rc = REAL(poll)(fds, nfds, timeout);

	if (nfds == 1 && fds[0].fd == nic.socket_fd)
		++*(timeout ? &nic.sleeps : &nic.wakeups);
	return rc;
}

static int set_up(void **)
{
	memset(&nic, 0, sizeof(nic));
	config = (struct apus_dp_port_config){.device = "net_af_xdp0,iface=near,busy_budget=0",
					      .eal = "",
					      .address = "10.9.0.1/24",
					      .gateway = "",
					      .ipv6 = "",
					      .mac = "",
					      .neighbours = "",
					      .multicast_ttl = 1,
					      .accept_partial_checksums = true,
					      .poll_period_ns = APUS_NS_PER_MS,
					      .queue_count = 1};
	return system(
		"ip link add near up numrxqueues 5 numtxqueues 5 type veth peer name far numrxqueues 5 "
		"numtxqueues 5 && ip link set far up && ip addr add 10.9.0.2/24 dev far");
}

static int open_port(void)
{
	struct apus_dp_queue_config queue_config;
	const int rc = plugin->port_open(&config, why, sizeof(why), &port);

	apus_dp_queue_config_default(&queue_config);
	return rc ? rc : plugin->queue_open(port, &queue_config, why, sizeof(why), &queue);
}

static void close_port(void)
{
	if (!port)
		return;
	apus_dp_queue_close(queue);
	plugin->port_close(port);
	port = NULL;
}

static int tear_down(void **)
{
	close_port();
	return system("ip link del near");
}

static uint64_t counter(const char *name)
{
	struct apus_dp_port_stat stat;

	for (uint32_t i = 0; plugin->port_stat(port, i, &stat); i++)
		if (strcmp(stat.name, name) == 0)
			return stat.value;
	return UINT64_MAX;
}

static void step(int *steps)
{
	struct apus_dp_rx rx;

	assert_true(++*steps < PATIENCE_STEPS);
	if (apus_dp_queue_rx(queue, 1, &rx) == 0) {
		usleep(1000);
		return;
	}
	apus_dp_queue_tx(queue,
			 &(struct apus_dp_tx){.to = rx.from,
					      .iov_count = 1,
					      .iov = {{(void *)rx.bytes, rx.length}}},
			 1);
	apus_dp_queue_release(queue, &rx, 1);
}

/* Each socket is a new flow, which the kernel hashes to some queue. */
static void expect_echo(size_t bytes)
{
	const struct sockaddr_in to = {
		AF_INET, htons(queue->unicast_port), {inet_addr("10.9.0.1")}};
	const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
	uint8_t sent[9000], echo[9000];
	int steps = 0;

	for (size_t i = 0; i < bytes; i++)
		sent[i] = (uint8_t)((i + bytes) % 251);
	assert_int_equal(sendto(fd, sent, bytes, 0, (const struct sockaddr *)&to, sizeof(to)),
			 bytes);
	while (recv(fd, echo, sizeof(echo), 0) != (ssize_t)bytes)
		step(&steps);
	assert_memory_equal(echo, sent, bytes);
	close(fd);
}

static void expect_all_queues(void)
{
	uint64_t frames;

	for (int i = 0; i < 150; i++)
		expect_echo(100);
	for (uint32_t i = 0; i < 5; i++)
		assert_true(plugin->port_queue_frames(port, i, &frames) && frames > 0);
}

static void expect_refusal(const char *text)
{
	assert_int_equal(open_port(), APUS_EINVAL);
	if (!strstr(why, text))
		fail_msg("%s", why);
}

static void every_queue_is_received(void **)
{
	for (; config.queue_count <= 2; config.queue_count++) {
		assert_int_equal(open_port(), 0);
		expect_all_queues();
		close_port();
	}
}

static void added_queues_are_received(void **)
{
	int steps = 0;

	RUN("ethtool -L near rx 2 && ethtool -L far tx 2");
	assert_int_equal(open_port(), 0);
	RUN("ethtool -L near rx 5 && ethtool -L far tx 5");
	while (counter("port.resets") == 0)
		step(&steps);
	expect_all_queues();
}

/* More frames pass than the pool has buffers, with lengths at each border of a buffer. */
static void jumbo_frames_pass_whole(void **)
{
	RUN("ip link set near mtu 9000 && ip link set far mtu 9000");
	nic.lacks_multi_buffer = true;
	expect_refusal("ip link set dev near mtu 3000");
	nic.lacks_multi_buffer = false;
	why[0] = 0;
	config.rx_descriptors = 64;
	if (open_port() != 0 && strstr(why, "needs Linux 6.6"))
		skip();
	assert_non_null(port);
	for (size_t bytes = 3400; bytes <= 8972; bytes++)
		expect_echo(bytes);
	assert_in_range(counter("port.tx_frames"), 5573, 5700);
}

static void the_host_gets_its_mtu_back(void **)
{
	config.mtu_bytes = 3000;
	config.spares_host = true;
	expect_refusal("ip link set dev near mtu 3000");
	config.spares_host = false;
	assert_int_equal(open_port(), 0);
	RUN("ip link show near | grep -q 'mtu 3000'");
	close_port();
	RUN("ip link show near | grep -q 'mtu 1500'");
}

static void a_wakeup_does_not_sleep(void **)
{
	struct apus_dp_rx rx;

	assert_int_equal(open_port(), 0);
	*nic.fill_flags = XDP_RING_NEED_WAKEUP;
	while (nic.sleeps + nic.wakeups < 3)
		apus_dp_queue_rx(queue, 1, &rx);
	assert_int_equal(nic.sleeps, 0);
}

static void a_lost_carrier_shows_before_the_kernels_event(void **)
{
	nic.seems_running = true;
	assert_int_equal(open_port(), 0);
	assert_true(plugin->port_has_carrier(port));
	RUN("ip link set far down");
	for (int steps = 0; plugin->port_has_carrier(port);)
		step(&steps);
}

/* Sends an ARP request for 10.9.0.HOST. */
static void ask_in_vlan(const char *interface, uint8_t vlan, uint8_t host)
{
	const struct sockaddr_ll to = {AF_PACKET, 0, (int)if_nametoindex(interface)};
	const int fd = socket(AF_PACKET, SOCK_RAW, 0);
	uint8_t frame[64] = "\xff\xff\xff\xff\xff\xff\2\0\0\0\0\7\x81\0\0\0\x08\x06"
			    "\0\1\x08\0\6\4\0\1\2\0\0\0\0\7\x0a\x09\0\7\0\0\0\0\0\0\x0a\x09\0\1";

	frame[15] = vlan;
	frame[45] = host;
	sendto(fd, frame, sizeof(frame), 0, (const struct sockaddr *)&to, sizeof(to));
	close(fd);
}

static void vlan_tags_stay_in_the_frame(void **)
{
	int steps = 0;

	config.vlan = 5;
	nic.always_strips = true;
	expect_refusal("ethtool -K near rxvlan off");
	nic.always_strips = false;
	assert_int_equal(open_port(), 0);
	RUN("ethtool -k near | grep -q 'rx-vlan-offload: off'");
	ask_in_vlan("far", 6, 1);
	ask_in_vlan("far", 5, 1);
	while (counter("port.rx_frames") == 0)
		step(&steps);
	assert_int_equal(counter("port.rx_frames"), 1);
	assert_false(plugin->port_warning(port, why, sizeof(why)) && strstr(why, "VLAN"));
	assert_true(plugin->port_lacks_zero_copy(port)); /* a veth has none */
}

/* A bridge takes the tag out of a frame, and a veth then carries it beside the frame. */
static void hidden_vlan_tags_keep_groups_out(void **)
{
	int steps = 0;

	config.address = "10.9.0.3/24";
	RUN("ip link add hub up type bridge && ip link add in up master hub type veth peer name out && "
	    "ip link set out up && ip link set far master hub");
	assert_int_equal(open_port(), 0);
	while (!plugin->port_warning(port, why, sizeof(why)) || !strstr(why, "txvlan off")) {
		ask_in_vlan("out", 5, 1);
		steps += 20; /* closing a packet socket takes that long */
		step(&steps);
	}
	ask_in_vlan("out", 5, 3);
	RUN("ethtool -K far txvlan off");
	ask_in_vlan("out", 5, 3);
	while (plugin->port_warning(port, why, sizeof(why)))
		step(&steps);
	step(&steps);
	assert_int_equal(counter("port.rx_frames"), 0);
	ask_in_vlan("out", 0, 3);
	while (counter("port.rx_frames") == 0)
		step(&steps);
}

static void a_bond_is_refused(void **)
{
	nic.is_bond = true;
	expect_refusal("near is a bond");
}

int main(int argc, char **argv)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(every_queue_is_received),
		TEST(added_queues_are_received),
		TEST(jumbo_frames_pass_whole),
		TEST(the_host_gets_its_mtu_back),
		TEST(a_wakeup_does_not_sleep),
		TEST(a_lost_carrier_shows_before_the_kernels_event),
		TEST(vlan_tags_stay_in_the_frame),
		TEST(hidden_vlan_tags_keep_groups_out),
		TEST(a_bond_is_refused),
	};

	if (unshare(CLONE_NEWNET) != 0)
		return 77;
	if (argc != 2 || apus_dp_plugin_load(argv[1], why, sizeof(why), &plugin) != 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
