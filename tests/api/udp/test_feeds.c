/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a feed handler with a LAN and two links to an exchange gets the same on every transport: many groups on their own
 * interfaces, broadcasts, fragments and bursts. It counts what it loses, joins and leaves as Linux does, and keeps
 * DDS off the exchange's links.
 * Method: the kernel of a second network namespace is the exchange, and records what the handler sends. Link b is
 * forced to IGMPv2. Exit 77 without root.
 * Usage: test_feeds socket | io_uring | af_packet DPDK_LIBRARY | af_xdp DPDK_LIBRARY
 */
#include "tests/api/trust/support.h"

#include <apus/stats.h>
#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/wait.h>

#define PATIENCE (30 * SEC)
#define MANY     500
#define VLAN     100

enum link { LAN, A, B, LINK_COUNT };
enum { IGMP_V2_REPORT = 0x16, IGMP_V2_LEAVE = 0x17, IGMP_V3_REPORT = 0x22 };

static const char *const link_names[] = {"lan", "a", "b"};
static const char *transport, *library;
static char directory[] = "/tmp/apus-test-feeds-XXXXXX";
static int near_ns, far_ns, senders[LINK_COUNT], taps[LINK_COUNT];
static struct apus_participant *handler;

/* ---- the network: link N is 10.N.0.0/24, with the exchange at 1 and the handler at 2 ---- */

[[gnu::format(printf, 1, 2)]] static bool shell(const char *format, ...)
{
	char command[512];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(command, sizeof(command), format, arguments);
	va_end(arguments);
	return system(command) == 0;
}

static int new_namespace(void)
{
	if (unshare(CLONE_NEWNET) != 0)
		return -1;
	shell("ip link set lo up; sysctl -qew net.ipv6.conf.default.disable_ipv6=1 "
	      "net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.default.rp_filter=0");
	return open("/proc/thread-self/ns/net", O_RDONLY);
}

static bool add_link(enum link idx)
{
	const char *name = link_names[idx];
	bool is_made = shell("ip link add name %s up type veth peer name %s netns /proc/%d/fd/%d",
			     name, name, getpid(), far_ns) &&
		       (library || shell("ip address add 10.%d.0.2/24 brd + dev %s", idx, name));

	setns(far_ns, CLONE_NEWNET);
	is_made = is_made &&
		  shell("ip address add 10.%d.0.1/24 brd + dev %s && ip link set dev %s up && "
			"ethtool -K %s tx off txvlan off >/dev/null",
			idx, name, name, name);
	senders[idx] = socket(AF_INET, SOCK_DGRAM, 0);
	setsockopt(senders[idx], SOL_SOCKET, SO_BINDTODEVICE, name, (socklen_t)strlen(name));
	setsockopt(senders[idx], SOL_SOCKET, SO_BROADCAST, &(int){1}, sizeof(int));
	taps[idx] = socket(AF_PACKET, SOCK_RAW, 0);
	setsockopt(taps[idx], SOL_PACKET, PACKET_IGNORE_OUTGOING, &(int){1}, sizeof(int));
	setsockopt(taps[idx], SOL_PACKET, PACKET_AUXDATA, &(int){1}, sizeof(int));
	setsockopt(taps[idx], SOL_SOCKET, SO_RCVBUFFORCE, &(int){1 << 24}, sizeof(int));
	is_made = is_made && bind(taps[idx],
				  (void *)&(struct sockaddr_ll){AF_PACKET, htons(ETH_P_ALL),
								(int)if_nametoindex(name)},
				  sizeof(struct sockaddr_ll)) == 0;
	setns(near_ns, CLONE_NEWNET);
	return is_made;
}

static void set(struct apus_config *config, const char *name, const char *value)
{
	assert_int_equal(apus_config_set(config, name, value, NULL, 0), 0);
}

/* `more` is a list of names and values. */
static struct apus_participant *start(const char *mode, const char *const *more)
{
	struct apus_config *config = apus_config_create();
	struct apus_participant *participant = NULL;
	char text[512] = "";

	set(config, "worker.mode", mode);
	set(config, "shm", "off");
	set(config, "stats.directory", directory);
	set(config, "transport", library ? "dpdk" : transport);
	if (library) {
		const char *copy =
			strcmp(transport, "af_xdp") == 0 ? ",busy_budget=0,force_copy=1" : "";

		set(config, "dpdk.library", library);
		set(config, "dpdk.address", "10.0.0.2/24");
		snprintf(text, sizeof(text), "net_%s0,iface=lan%s", transport, copy);
		set(config, "dpdk.port", text);
		snprintf(
			text, sizeof(text),
			"a port=net_%s1,iface=a%s address=10.1.0.2/24; v vlan=%d address=10.3.0.2/24;"
			"b port=net_%s2,iface=b%s address=10.2.0.2/24",
			transport, copy, VLAN, transport, copy);
		set(config, "dpdk.interfaces", more && !*more ? "" : text);
	} else if (!more || !*more || strcmp(*more, "addresses.deny") != 0) {
		set(config, "interfaces", "lan");
	}
	for (; more && *more; more += 2)
		set(config, more[0], more[1]);
	if (apus_participant_create(config, &participant, text, sizeof(text)) != 0)
		print_message("%s\n", text);
	apus_config_destroy(config);
	return participant;
}

/* ---- the exchange ---- */

static struct sockaddr_in address_of(const char *host, uint32_t port)
{
	return (struct sockaddr_in){AF_INET, htons((uint16_t)port), {inet_addr(host)}};
}

/* A datagram begins with its number. */
static void send_on(enum link idx, const char *host, uint32_t port, uint32_t number, size_t length)
{
	static uint32_t words[16384];
	const struct sockaddr_in to = address_of(host, port);

	words[0] = words[length / 4 - 1] = number;
	assert_int_equal(sendto(senders[idx], words, length, 0, (const void *)&to, sizeof(to)),
			 length);
}

struct frame {
	uint8_t bytes[2048];
	size_t length;
	uint16_t vlan;
};

static bool tap(enum link idx, struct frame *f)
{
	struct {
		alignas(struct cmsghdr) char head[CMSG_LEN(0)];
		struct tpacket_auxdata about;
	} control = {};
	struct msghdr message = {.msg_iov = &(struct iovec){f->bytes, sizeof(f->bytes)},
				 .msg_iovlen = 1,
				 .msg_control = &control,
				 .msg_controllen = sizeof(control)};
	const ssize_t length = recvmsg(taps[idx], &message, MSG_DONTWAIT);

	f->length = length > 0 ? (size_t)length : 0;
	f->vlan = control.about.tp_vlan_tci;
	return length > 0;
}

static bool contains(const struct frame *f, const void *part, size_t length)
{
	return memmem(f->bytes, f->length, part, length);
}

/* The handler is not polled meanwhile. */
static struct frame next_frame(enum link idx)
{
	const int64_t end = route_now() + PATIENCE;
	struct frame f;

	for (; !tap(idx, &f); usleep(1000))
		assert_true(route_now() < end);
	return f;
}

static struct frame await_text(enum link idx, const char *text)
{
	struct frame f;

	do
		f = next_frame(idx);
	while (!contains(&f, text, strlen(text)));
	return f;
}

/* Returns the type of an IGMP message about a group, or 0. */
static uint8_t igmp_about(const struct frame *f, const char *group)
{
	return f->bytes[12] == 0x08 && f->bytes[13] == 0 && f->bytes[23] == IPPROTO_IGMP &&
			       contains(f, &(in_addr_t){inet_addr(group)}, 4)
		       ? f->bytes[38]
		       : 0;
}

static struct frame await_igmp(enum link idx, const char *group, uint8_t type)
{
	struct frame f;

	do
		f = next_frame(idx);
	while (igmp_about(&f, group) != type);
	return f;
}

/* Waits for a record of IGMPv3 that changes to no sources. */
static void await_v3_leave(enum link idx, const char *group)
{
	uint32_t record[2] = {htonl(3 << 24), inet_addr(group)};
	struct frame f;

	do
		f = await_igmp(idx, group, IGMP_V3_REPORT);
	while (!contains(&f, record, sizeof(record)));
}

/* Forgets what the exchange has recorded. None of it may be of DDS, whose group is 239.255.0.1. */
static int has_no_dds(void **)
{
	struct frame f;

	for (enum link idx = A; idx < LINK_COUNT; idx++)
		while (tap(idx, &f))
			assert_false(contains(&f, "RTPS", 4) || igmp_about(&f, "239.255.0.1"));
	return 0;
}

/* ---- the handler ---- */

static int must(int rc)
{
	if (rc < 0)
		fail_msg("%s", apus_last_error(rc));
	return rc;
}

static struct apus_udp *open_on(struct apus_participant *p, struct apus_udp_options o)
{
	struct apus_udp *udp = NULL;

	o.size = sizeof(o);
	must(apus_udp_open(p, &o, &udp));
	return udp;
}

static int join(struct apus_udp *udp, const char *address, uint32_t port, const char *interface)
{
	return apus_udp_join(udp, &(struct apus_udp_group){sizeof(struct apus_udp_group), address,
							   port, .interface = interface});
}

static struct apus_datagram next(struct apus_udp *udp)
{
	const int64_t end = route_now() + PATIENCE;
	struct apus_datagram d;

	for (; apus_udp_receive(udp, &d, 1) != 1; usleep(100))
		assert_true(route_now() < end);
	return d;
}

static uint32_t number_of(const struct apus_datagram *d)
{
	uint32_t first, last;

	memcpy(&first, d->bytes, 4);
	memcpy(&last, (const char *)d->bytes + d->length - 4, 4);
	assert_int_equal(first, last);
	return first;
}

static void expect(struct apus_udp *udp, int group_idx, uint32_t number)
{
	const struct apus_datagram d = next(udp);

	assert_int_equal(number_of(&d), number);
	assert_int_equal(apus_datagram_group(&d), group_idx);
}

static void await_datagram(struct apus_udp *udp)
{
	struct apus_condition *condition;

	must(apus_udp_condition(udp, &condition));
	for (const int64_t end = route_now() + PATIENCE; !apus_condition_triggered(condition);
	     usleep(100))
		assert_true(route_now() < end);
	apus_condition_destroy(condition);
}

/* ---- groups ---- */

static void one_port_has_groups_on_several_interfaces(void **)
{
	static const struct {
		const char *address;
		uint32_t port;
		enum link link;
	} groups[] = {{"233.252.0.1", 10378, A},
		      {"233.252.0.1", 10378, B},
		      {"233.252.0.2", 10378, B},
		      {"233.252.0.1", 10379, LAN}};
	struct apus_udp *udp =
		open_on(handler, (struct apus_udp_options){.port = 10378, .interface = "a"});
	uint32_t counts[4] = {};

	for (int i = 0; i < 4; i++)
		assert_int_equal(join(udp, groups[i].address, groups[i].port,
				      i ? link_names[groups[i].link] : NULL),
				 i);
	send_on(A, groups[2].address, 10378, 999, 8); /* joined only on b */
	for (uint32_t n = 0; n < 400; n++)
		send_on(groups[n % 4].link, groups[n % 4].address, groups[n % 4].port, n, 40);
	for (int n = 0; n < 400; n++) {
		const struct apus_datagram d = next(udp);
		const int idx = apus_datagram_group(&d);

		assert_in_range(idx, 0, 3);
		assert_int_equal(number_of(&d), 4 * counts[idx]++ + (uint32_t)idx);
	}
	send_on(B, groups[1].address, 10378, 1, 8);
	await_datagram(udp);
	assert_int_equal(apus_udp_leave(udp, 1), 0);
	assert_int_equal(join(udp, "233.252.0.3", 10378, "b"), 1);
	send_on(B, "233.252.0.3", 10378, 2, 8);
	expect(udp, 1, 2);

	assert_failure(join(udp, "233.252.0.3", 10378, "b"), APUS_EEXIST, "already");
	assert_failure(join(udp, "233.252.0.3", 10378, "c"), APUS_ENODEV, "'c'");
	assert_failure(join(udp, "233.252.0.3", 65536, "b"), APUS_EINVAL, "needs a port");
	assert_failure(join(udp, NULL, 1, NULL), APUS_EINVAL, "no IPv4 address");
	assert_failure(apus_udp_leave(udp, 4), APUS_ENOENT, "no group 4");
	assert_int_equal(apus_udp_dropped(udp), 0);
	apus_udp_close(udp);
}

/* The options of release 0.8 end before `interface`. */
static void shorter_options_still_open(void **)
{
	const struct apus_udp_options o = {offsetof(struct apus_udp_options, interface), 10378,
					   .group = "233.252.0.8", .interface = "unread"};
	struct apus_udp *udp;

	must(apus_udp_open(handler, &o, &udp));
	send_on(LAN, o.group, o.port, 1, 8);
	expect(udp, 0, 1);
	apus_udp_close(udp);
}

static const char *nth_group(uint32_t n)
{
	static char text[32];

	snprintf(text, sizeof(text), "233.253.%u.%u", n / 256, n % 256);
	return text;
}

static void one_port_has_500_groups(void **)
{
	struct apus_udp *udp = open_on(handler, (struct apus_udp_options){.interface = "a"});

	for (uint32_t i = 0; i < MANY; i++)
		assert_int_equal(must(join(udp, nth_group(i), 11000 + i, NULL)), i);
	for (uint32_t i = 0; i < MANY; i++) {
		send_on(A, nth_group(i), 11000 + i, i, 8);
		expect(udp, (int)i, i);
	}
	apus_udp_close(udp);
}

static void wait_for_500_ports(struct apus_participant *p)
{
	static struct apus_condition *conditions[MANY], *ready[2];
	static struct apus_udp *ports[MANY];
	struct apus_waitset *waitset;
	struct apus_datagram d[2];

	must(apus_waitset_create(&waitset));
	for (uint32_t i = 0; i < MANY; i++) {
		ports[i] = open_on(
			p, (struct apus_udp_options){.port = 11000,
						     .group = nth_group(i),
						     .interface = link_names[i % LINK_COUNT]});
		must(apus_udp_condition(ports[i], &conditions[i]));
		must(apus_waitset_attach(waitset, conditions[i]));
	}
	for (uint32_t i = 0; i < MANY; i += 7) {
		send_on(i % LINK_COUNT, nth_group(i), 11000, i, 8);
		assert_int_equal(apus_waitset_wait(waitset, ready, 2, PATIENCE), 1);
		assert_ptr_equal(ready[0], conditions[i]);
		assert_int_equal(apus_udp_receive(ports[i], d, 2), 1);
		assert_int_equal(number_of(d), i);
	}
	for (uint32_t i = 0; i < MANY; i++) {
		apus_condition_destroy(conditions[i]);
		apus_udp_close(ports[i]);
	}
	apus_waitset_destroy(waitset);
}

static void a_waitset_has_500_ports(void **)
{
	struct apus_participant *spawned = start("spawned", NULL);

	wait_for_500_ports(spawned);
	apus_participant_destroy(spawned);
	wait_for_500_ports(handler);
}

static void a_port_follows_its_interface(void **)
{
	struct apus_udp *udp;
	struct apus_datagram d;

	if (library)
		skip();
	udp = open_on(handler, (struct apus_udp_options){
				       .port = 10378, .group = "233.252.0.7", .interface = "a"});
	assert_true(shell("ip link delete dev a") && add_link(A));
	/* The reports may have come before the exchange listened. */
	for (const int64_t end = route_now() + PATIENCE; apus_udp_receive(udp, &d, 1) == 0;
	     usleep(1000)) {
		assert_true(route_now() < end);
		send_on(A, "233.252.0.7", 10378, 1, 8);
	}
	apus_udp_close(udp);
}

/* ---- broadcasts, fragments and bursts ---- */

static void broadcasts_go_both_ways(void **)
{
	for (enum link idx = LAN; idx <= A; idx++) {
		const char *const hosts[] = {"255.255.255.255", idx ? "10.1.0.255" : "10.0.0.255"};
		struct apus_udp *udp =
			open_on(handler, (struct apus_udp_options){.port = 2368,
								   .interface = idx ? "a" : NULL});

		for (uint32_t i = 0; i < 2; i++) {
			const struct sockaddr_in to = address_of(hosts[i], 2369);

			send_on(idx, hosts[i], 2368, i, 1200);
			expect(udp, APUS_UDP_NO_GROUP, i);
			send_on(idx, hosts[i], 2368, i, 9000);
			expect(udp, APUS_UDP_NO_GROUP, i);
			must(apus_udp_send(udp, (const void *)&to, "who is there", 12));
			assert_int_equal(await_text(idx, "who is there").bytes[0], 0xff);
		}
		apus_udp_close(udp);
	}
}

static void a_scan_in_fragments_waits(void **)
{
	struct apus_udp *udp = open_on(
		handler,
		(struct apus_udp_options){.port = 7502, .group = "233.252.0.4", .interface = "a"});
	struct apus_udp *other = open_on(
		handler,
		(struct apus_udp_options){.port = 7503, .group = "233.252.0.4", .interface = "a"});

	for (uint32_t i = 0; i < 64; i++) {
		send_on(A, "233.252.0.4", 7502, i, 24896);
		send_on(A, "233.252.0.4", 7503, i, 8);
		expect(other, 0, i);
	}
	for (uint32_t i = 0; i < 64; i++)
		expect(udp, 0, i);
	assert_int_equal(apus_udp_dropped(udp), 0);
	apus_udp_close(other);
	apus_udp_close(udp);
}

static void a_burst_of_queue_length_waits(void **)
{
	struct apus_udp_options o = {sizeof(o), 10378, .group = "233.252.0.5", .queue_length = 1000,
				     .interface = "b"};
	struct apus_udp *udp = open_on(handler, o);

	/* The second and third burst pass the end of a ring. */
	for (uint32_t i = 0; i < 3000; i++) {
		for (uint32_t k = i; i % 1000 == 0 && k < i + 1000; k++)
			send_on(B, o.group, o.port, k, 1472);
		expect(udp, 0, i);
	}
	assert_int_equal(apus_udp_dropped(udp), 0);
	apus_udp_close(udp);
	o.queue_length = 16384;
	if (library)
		assert_failure(apus_udp_open(handler, &o, &udp), APUS_ELIMIT,
			       "dpdk.rx_descriptors");
}

struct shown {
	uint64_t datagrams, dropped, age_ms, group_datagrams;
	uint32_t groups, silent_groups;
};

static bool add_row(const struct apus_stats_row *row, void *user)
{
	struct shown *s = user;

	for (const struct apus_stat *stat = row->stats; stat < row->stats + row->stat_count;
	     stat++) {
		s->datagrams += strcmp(stat->name, "udp.datagrams") == 0 ? stat->value : 0;
		s->dropped += strcmp(stat->name, "udp.dropped") == 0 ||
					      strcmp(stat->name, "udp.missed") == 0
				      ? stat->value
				      : 0;
		s->age_ms += strcmp(stat->name, "udp.last_arrival_ms") == 0 ? stat->value : 0;
		s->group_datagrams += strcmp(stat->name, "group.datagrams") == 0 ? stat->value : 0;
	}
	s->groups += row->kind == APUS_STATS_UDP_PORT ? row->matched : 0;
	if (row->kind == APUS_STATS_UDP_GROUP && *row->problem) {
		assert_string_equal(row->topic, "233.252.0.9:10378 on b");
		s->silent_groups++;
	}
	return true;
}

static bool add_participant(const char *path, uint32_t, void *user)
{
	struct apus_stats *stats;

	must(apus_stats_open(path, &stats));
	must(apus_stats_visit(stats, add_row, user));
	apus_stats_close(stats);
	return true;
}

static void every_loss_is_counted_and_shown(void **)
{
	const uint32_t count = 10000;
	struct apus_udp *udp = open_on(handler, (struct apus_udp_options){.port = 10378,
									  .group = "233.252.0.6",
									  .queue_length = 100,
									  .interface = "a"});
	struct apus_datagram d[APUS_UDP_BURST_MAX];
	struct shown shown = {};
	uint64_t received = 0, dropped;

	must(join(udp, "233.252.0.9", 10378, "b"));
	for (uint32_t i = 0; i < count; i++)
		send_on(A, "233.252.0.6", 10378, i, 1000);
	for (const int64_t end = route_now() + PATIENCE;
	     received + (dropped = apus_udp_dropped(udp)) < count;) {
		assert_true(route_now() < end);
		received += (uint64_t)apus_udp_receive(udp, d, APUS_UDP_BURST_MAX);
	}
	assert_in_range(received, 100, count / 2);
	assert_int_equal(apus_stats_find(directory, add_participant, &shown), 1);
	assert_int_equal(shown.datagrams, received);
	assert_int_equal(shown.group_datagrams, received);
	assert_true(shown.dropped >= dropped && shown.age_ms > 0);
	assert_true(shown.groups == 2 && shown.silent_groups == 1);
	apus_udp_close(udp);
}

/* ---- event queues ---- */

enum manner { BY_TAKES, BY_WAITS, BY_DESCRIPTOR, MANNER_COUNT };

static int take(struct apus_event_queue *queue, enum manner manner,
		const struct apus_event **events_out)
{
	const int64_t end = route_now() + PATIENCE;
	int count;

	if (manner == BY_WAITS)
		must(apus_event_queue_wait(queue, PATIENCE));
	while ((count = must(apus_event_queue_take(queue, events_out))) == 0) {
		assert_true(route_now() < end && manner != BY_WAITS);
		if (manner == BY_DESCRIPTOR)
			assert_int_equal(poll(&(struct pollfd){apus_event_queue_fd(queue), POLLIN},
					      1, 30000),
					 1);
		else
			usleep(100);
	}
	return count;
}

static void *send_late(void *)
{
	usleep(20000);
	send_on(A, "233.252.0.20", 10378, 7, 8);
	return NULL;
}

/* The large datagrams of one burst exceed what a take can lend. */
static void take_datagrams(struct apus_participant *p, enum manner manner, uint32_t port_count)
{
	struct apus_udp *ports[2] = {};
	struct apus_event_queue *queue;
	const struct apus_event *events;
	uint32_t counts[2] = {};
	pthread_t thread;

	must(apus_event_queue_create(p, &queue));
	for (uint32_t i = 0; i < port_count; i++) {
		ports[i] = open_on(p, (struct apus_udp_options){.port = 10378,
								.group = "233.252.0.20",
								.queue_length = 1000,
								.interface = link_names[A + i]});
		send_on(A + i, "233.252.0.20", 10378, 0, 8);
		await_datagram(ports[i]);
		must(apus_event_queue_add_udp(queue, ports[i], &counts[i]));
	}
	assert_failure(apus_event_queue_add_udp(queue, ports[0], NULL), APUS_EEXIST, "already");
	assert_failure(apus_udp_receive(ports[0], &(struct apus_datagram){}, 1), APUS_EINVAL,
		       "event queue");
	for (uint32_t n = 1; n < 200; n++)
		for (uint32_t i = 0; i < port_count; i++)
			send_on(A + i, "233.252.0.20", 10378, n, n < 20 ? 20000 : 40);
	while (counts[0] + counts[1] < 200 * port_count) {
		const int count = take(queue, manner, &events);

		apus_event_queue_wait(queue, 0); /* it fetches more */
		for (const struct apus_event *e = events; e < events + count; e++) {
			uint32_t *seen = e->user;

			assert_true(e->kind == APUS_EVENT_DATAGRAM &&
				    e->source == ports[seen - counts] && !e->value);
			assert_int_equal(number_of(e->datagram), (*seen)++);
			assert_int_equal(apus_datagram_group(e->datagram), 0);
		}
	}

	/* What a group leaves behind does not pass for the next one with its index. */
	must(join(ports[0], "233.252.0.21", 10378, NULL));
	send_on(A, "233.252.0.21", 10378, 1, 8);
	must(apus_event_queue_wait(queue, PATIENCE));
	must(apus_udp_leave(ports[0], 1));
	assert_int_equal(pthread_create(&thread, NULL, send_late, NULL), 0);
	assert_int_equal(take(queue, manner, &events), 1);
	pthread_join(thread, NULL);

	send_on(A, "233.252.0.20", 10378, 8, 8);
	must(apus_event_queue_wait(queue, PATIENCE));
	apus_udp_close(ports[0]);
	assert_int_equal(number_of(events->datagram), 7);
	assert_int_equal(apus_event_queue_take(queue, &events), 0);
	apus_event_queue_destroy(queue);
	apus_udp_close(ports[1]);
}

static void ports_deliver_to_an_event_queue(void **)
{
	for (int is_driven = 0; is_driven < 2; is_driven++) {
		struct apus_participant *p = start(is_driven ? "driven" : "spawned", NULL);

		for (enum manner manner = BY_TAKES; manner < MANNER_COUNT; manner++)
			for (uint32_t port_count = 1; port_count <= 2; port_count++)
				take_datagrams(p, manner, port_count);
		apus_participant_destroy(p);
	}
}

/* ---- memberships ---- */

static void the_last_member_leaves(void **)
{
	struct apus_udp_options o = {
		.port = 10378, .group = "233.252.0.10", .source = "10.2.0.9", .interface = "b"};
	struct apus_udp *line_a = open_on(handler, o), *line_b;
	struct frame f;

	o.source = "10.2.0.1";
	line_b = open_on(handler, o);
	await_igmp(B, o.group, IGMP_V2_REPORT);
	apus_udp_close(line_a);
	must(join(line_b, "233.252.0.11", 10378, NULL)); /* its report follows any leave */
	do {
		f = next_frame(B);
		assert_int_not_equal(igmp_about(&f, o.group), IGMP_V2_LEAVE);
	} while (!igmp_about(&f, "233.252.0.11"));
	send_on(B, o.group, o.port, 1, 8);
	expect(line_b, 0, 1);
	apus_udp_close(line_b);
	await_igmp(B, o.group, IGMP_V2_LEAVE);
}

/* The leak sanitizer calls this. It cannot follow a participant that is left open into a worker's mapped memory. */
static bool leaves_participant;

/* NOLINTNEXTLINE */
int __lsan_is_turned_off(void);

/* NOLINTNEXTLINE */
__attribute__((visibility("default"))) int __lsan_is_turned_off(void)
{
	return leaves_participant;
}

/* These two come before the handler has started DPDK. */
static void a_process_leaves_as_it_ends(void **)
{
	for (int destroys = 0; destroys < 2; destroys++) {
		int pipe_fds[2], status;
		pid_t child;

		assert_int_equal(pipe(pipe_fds), 0);
		fflush(NULL);
		child = fork();
		if (child == 0) {
			handler = start("driven", (const char *const[]){NULL});
			open_on(handler,
				(struct apus_udp_options){.port = 10378, .group = "233.252.0.12"});
			close(pipe_fds[1]);
			status = (int)read(pipe_fds[0], &status, 1);
			leaves_participant = !destroys;
			exit(destroys ? apus_participant_destroy(handler) : status);
		}
		await_igmp(LAN, "233.252.0.12", IGMP_V3_REPORT);
		close(pipe_fds[0]);
		close(pipe_fds[1]);
		assert_true(waitpid(child, &status, 0) == child && status == 0);
		await_v3_leave(LAN, "233.252.0.12");
	}
}

/* A peer on the exchange's network gets no announcement either, whichever setting excludes that. */
static void dds_keeps_off_excluded_networks(void **)
{
	char second[64];
	const char *const denied[] = {"addresses.deny",
				      "10.1.0.0/24,10.2.0.0/24",
				      library ? "dpdk.second.port" : NULL,
				      second,
				      "dpdk.second.address",
				      "10.1.0.2/24",
				      "dpdk.interfaces",
				      "",
				      NULL};
	const char *const unnamed[] = {"peers", "10.1.0.1,10.0.0.1", NULL};
	int status;
	pid_t child;

	snprintf(second, sizeof(second), "net_%s1,iface=a%s", transport,
		 strcmp(transport, "af_xdp") == 0 ? ",busy_budget=0" : "");
	fflush(NULL);
	child = fork();
	if (child != 0) {
		assert_true(waitpid(child, &status, 0) == child && status == 0);
		return;
	}
	setenv("CMOCKA_TEST_ABORT", "1", 1);
	for (int i = 0; i < (library ? 1 : 2); i++) {
		struct apus_udp *udp;

		while (tap(LAN, &(struct frame){}))
			continue;
		handler = start("spawned", i ? unnamed : denied);
		udp = open_on(handler, (struct apus_udp_options){.port = 10378,
								 .group = "233.252.0.13",
								 .interface = i ? "a" : NULL});
		await_text(LAN, "RTPS");
		send_on(A, "233.252.0.13", 10378, 1, 8);
		expect(udp, 0, 1);
		apus_participant_destroy(handler);
	}
	exit(0);
}

/* DPDK's memory is fixed as it starts, so this needs a process of its own. */
static void memory_follows_the_settings(void **)
{
	int status;
	pid_t child;

	if (!library)
		skip();
	fflush(NULL);
	child = fork();
	if (child == 0) {
		handler = start("driven",
				(const char *const[]){"rx.buffers", "8192", "dpdk.hugepages", "no",
						      "dpdk.interfaces", "", NULL});
		exit(!handler || apus_participant_destroy(handler));
	}
	assert_true(waitpid(child, &status, 0) == child && status == 0);
}

/* ---- a VLAN of the participant's DPDK port ---- */

static void send_tagged(uint16_t vlan, uint16_t type, const uint8_t *packet, size_t length)
{
	uint8_t frame[128] = {0xff,
			      0xff,
			      0xff,
			      0xff,
			      0xff,
			      0xff,
			      2,
			      0,
			      0,
			      0,
			      0,
			      1,
			      0x81,
			      0,
			      (uint8_t)(vlan >> 8),
			      (uint8_t)vlan,
			      (uint8_t)(type >> 8),
			      (uint8_t)type};

	memcpy(frame + 18, packet, length);
	assert_int_equal(send(taps[LAN], frame, 18 + length, 0), 18 + length);
}

/* From 10.3.0.1 to 233.252.0.14. `upper` has 12 bytes. */
static void send_tagged_ip(uint16_t vlan, uint8_t protocol, const uint8_t *upper)
{
	uint8_t packet[32] = {0x45, 0, 0,  32, 0, 0, 0,   0,   1, protocol,
			      0,    0, 10, 3,  0, 1, 233, 252, 0, 14};
	uint32_t sum = 0;

	for (int i = 0; i < 20; i += 2)
		sum += (uint32_t)packet[i] << 8 | packet[i + 1];
	sum = 0xffff - sum % 0xffff;
	packet[10] = (uint8_t)(sum >> 8);
	packet[11] = (uint8_t)sum;
	memcpy(packet + 20, upper, 12);
	send_tagged(vlan, ETH_P_IP, packet, sizeof(packet));
}

static void a_vlan_is_an_interface(void **)
{
	static const uint8_t who_has[28] = {0, 1, 8, 0,  6, 4, 0, 1,         2, 0, 0,
					    0, 0, 1, 10, 3, 0, 1, [24] = 10, 3, 0, 2};
	/* Of IGMPv3, for the group, to be answered within 0.1 s. */
	static const uint8_t query[12] = {0x11, 1, 0x04, 0xf4, 233, 252, 0, 14};
	const struct sockaddr_in exchange = address_of("10.3.0.1", 9);
	struct apus_udp_options o = {.port = 10378, .group = "233.252.0.14"};
	struct apus_udp *untagged, *tagged;
	struct frame f;

	if (!library)
		skip();
	o.interface = "v";
	tagged = open_on(handler, o);
	assert_int_equal(await_igmp(LAN, o.group, IGMP_V3_REPORT).vlan, VLAN);
	o.interface = NULL;
	untagged = open_on(handler, o);
	for (uint8_t i = 0; i < 3; i++)
		send_tagged_ip((uint16_t[]){VLAN + 1, 0, VLAN}[i], IPPROTO_UDP,
			       (uint8_t[12]){0, 9, 10378 >> 8, 10378 & 0xff, 0, 12, 0, 0, i});
	expect(tagged, 0, 2);
	expect(untagged, 0, 1);

	send_tagged_ip(VLAN, IPPROTO_IGMP, query);
	do
		f = await_igmp(LAN, o.group, IGMP_V3_REPORT);
	while (f.bytes[46] != 2); /* the record of an answer */
	assert_int_equal(f.vlan, VLAN);

	send_tagged(VLAN, ETH_P_ARP, who_has, sizeof(who_has));
	do
		f = next_frame(LAN);
	while (f.bytes[13] != (ETH_P_ARP & 0xff) || f.bytes[21] != 2 || f.vlan != VLAN);
	must(apus_udp_send(tagged, (const void *)&exchange, "resend", 6));
	f = await_text(LAN, "resend");
	assert_true(f.vlan == VLAN && contains(&f, who_has + 24, 4));
	apus_udp_close(untagged);
	apus_udp_close(tagged);
}

static int start_handler(void **)
{
	handler = start("driven", NULL);
	return !handler;
}

int main(int argc, char **argv)
{
#define TEST(name) cmocka_unit_test_teardown(name, has_no_dds)
	const struct CMUnitTest in_children[] = {
		TEST(a_process_leaves_as_it_ends),
		TEST(dds_keeps_off_excluded_networks),
		TEST(memory_follows_the_settings),
	};
	const struct CMUnitTest tests[] = {
		TEST(one_port_has_groups_on_several_interfaces),
		TEST(shorter_options_still_open),
		TEST(one_port_has_500_groups),
		TEST(a_waitset_has_500_ports),
		TEST(broadcasts_go_both_ways),
		TEST(a_scan_in_fragments_waits),
		TEST(a_burst_of_queue_length_waits),
		TEST(every_loss_is_counted_and_shown),
		TEST(ports_deliver_to_an_event_queue),
		TEST(the_last_member_leaves),
		TEST(a_vlan_is_an_interface),
		TEST(a_port_follows_its_interface),
	};
	int failures;

	transport = argv[1];
	library = argc > 2 ? argv[2] : NULL;
	far_ns = new_namespace();
	near_ns = new_namespace();
	if (near_ns < 0 || !add_link(LAN) || !add_link(A) || !add_link(B) ||
	    !shell("sysctl -qw net.ipv4.conf.b.force_igmp_version=2") || !mkdtemp(directory))
		return 77;
	setrlimit(RLIMIT_NOFILE, &(struct rlimit){1024, 1024});
	failures = cmocka_run_group_tests(in_children, NULL, NULL);
	failures += cmocka_run_group_tests(tests, start_handler, NULL);
	apus_participant_destroy(handler);
	shell("rm -r %s", directory);
	return failures;
}
