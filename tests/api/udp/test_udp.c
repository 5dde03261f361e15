/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: <apus/udp.h> behaves alike on every transport: datagrams arrive whole and in order, every kind of wait sees
 * them, a full queue counts and harms no other traffic, and bad options name their cause.
 * Method: an exchange sends to a handler in this process. Exit 77 if the host lacks the network.
 * Usage: test_udp NETWORK [DPDK_LIBRARY] | daemon
 */
#include <apus/relay.h>

#include "tests/api/trust/support.h"

#include <arpa/inet.h>
#include <poll.h>
#include <sched.h>

#define FEED_PORT 10378
#define PATIENCE  (30 * SEC)
#define VETH      "ip link add near up type veth peer name far && ip link set far up && "

struct network {
	const char *name;
	const char *command;    /* sets up a network namespace; NULL: loopback */
	const char *hosts[2];   /* the addresses of the exchange and of the handler */
	const char *ends[2][8]; /* their settings */
};

#define MEMIF(idx, role)  \
	"transport=dpdk", \
		"dpdk.port=net_memif" #idx ",socket-abstract=yes,socket=apus-udp,role=" role

static const struct network networks[] = {
	{"socket", NULL, {"127.0.0.1", "127.0.0.1"}, {{"interfaces=lo"}, {"interfaces=lo"}}},
	{"io_uring",
	 NULL,
	 {"127.0.0.1", "127.0.0.1"},
	 {{"interfaces=lo"}, {"interfaces=lo", "transport=io_uring", "rx.timestamps=kernel"}}},
	{"socket6",
	 VETH "ip link set lo up && ip address add fd00::1/64 dev far nodad",
	 {"fd00::1", "fd00::1"},
	 {{"interfaces=far", "transport.ipv6=on"}, {"interfaces=far", "transport.ipv6=on"}}},
	{"memif",
	 "true",
	 {"10.9.0.1", "10.9.0.2"},
	 {{MEMIF(0, "server"), "dpdk.address=10.9.0.1/24"},
	  {MEMIF(1, "client"), "dpdk.address=10.9.0.2/24"}}},
	{"memif6",
	 "true",
	 {"fd00::1", "fd00::2"},
	 {{MEMIF(0, "server"), "dpdk.ipv6=fd00::1/64", "transport.ipv6=on"},
	  {MEMIF(1, "client"), "dpdk.ipv6=fd00::2/64", "transport.ipv6=on"}}},
	{"af_xdp",
	 VETH "ip address add 10.9.0.1/24 dev far && ethtool -K far tx off >/dev/null",
	 {"10.9.0.1", "10.9.0.2"},
	 {{"interfaces=far"},
	  {"transport=dpdk", "dpdk.port=net_af_xdp0,iface=near,busy_budget=0",
	   "dpdk.address=10.9.0.2/24"}}},
};

enum { EXCHANGE, HANDLER };

static const struct network *network;
static const char *library, *group, *stranger;
static struct route_pair pair; /* the exchange writes, and the handler reads */
static struct apus_udp *sender;

static struct apus_participant *join(int end, const char *mode)
{
	struct apus_config *config = apus_config_create();
	struct apus_participant *participant = NULL;
	char why[512] = "", name[32];

	apus_config_set(config, "worker.mode", mode, NULL, 0);
	apus_config_set(config, "shm", "off", NULL, 0);
	for (const char *const *text = network->ends[end]; *text; text++) {
		snprintf(name, sizeof(name), "%.*s", (int)strcspn(*text, "="), *text);
		assert_int_equal(apus_config_set(config, name, strchr(*text, '=') + 1, NULL, 0), 0);
		if (strcmp(name, "dpdk.port") == 0)
			apus_config_set(config, "dpdk.library", library, NULL, 0);
	}
	if (apus_participant_create(config, &participant, why, sizeof(why)) != 0)
		print_message("%s\n", why);
	apus_config_destroy(config);
	return participant;
}

static int try_open(struct apus_participant *p, struct apus_udp_options o, struct apus_udp **out)
{
	o.size = sizeof(o);
	return apus_udp_open(p, &o, out);
}

static struct apus_udp *open_port(struct apus_participant *p, struct apus_udp_options o)
{
	struct apus_udp *udp = NULL;
	const int rc = try_open(p, o, &udp);

	if (rc != 0)
		fail_msg("%s", apus_last_error(rc));
	return udp;
}

static struct apus_udp *open_feed(struct apus_participant *p, const char *source)
{
	return open_port(
		p, (struct apus_udp_options){.port = FEED_PORT, .group = group, .source = source});
}

union address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

static union address address_of(const char *host, uint16_t port)
{
	union address a = {.v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)}};

	if (inet_pton(AF_INET6, host, &a.v6.sin6_addr) != 1) {
		a.v4 = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port)};
		assert_int_equal(inet_pton(AF_INET, host, &a.v4.sin_addr), 1);
	}
	return a;
}

/* A datagram's bytes all equal its number. */
static void send_to(const char *host, uint16_t port, uint32_t number, size_t length)
{
	static uint8_t bytes[65507];
	const union address to = address_of(host, port);
	const int64_t end = route_now() + PATIENCE;
	int rc;

	memset(bytes, (uint8_t)number, length);
	while ((rc = apus_udp_send(sender, &to.any, bytes, length)) == APUS_EAGAIN &&
	       route_now() < end)
		route_poll(&pair);
	assert_int_equal(rc, 0);
}

static void assert_datagram(const struct apus_datagram *d, uint32_t number, size_t length)
{
	assert_int_equal(d->length, length);
	for (size_t i = 0; i < length; i++)
		assert_int_equal(((const uint8_t *)d->bytes)[i], (uint8_t)number);
}

static struct apus_datagram expect(struct apus_udp *udp, uint32_t number, size_t length)
{
	const int64_t end = route_now() + PATIENCE;
	struct apus_datagram d;

	while (apus_udp_receive(udp, &d, 1) != 1) {
		assert_true(route_now() < end);
		route_poll(&pair);
		usleep(100);
	}
	assert_datagram(&d, number, length);
	return d;
}

static void unicast_and_its_answer(void **)
{
	static const size_t lengths[] = {1, 0, 1400, 9000, 65507};
	struct apus_udp *udp = open_port(pair.r, (struct apus_udp_options){0});
	const union address from = address_of(network->hosts[EXCHANGE], apus_udp_port(sender));

	for (uint32_t i = 0; i < sizeof(lengths) / sizeof(lengths[0]); i++) {
		const int64_t before = route_now();
		struct apus_datagram d;

		send_to(network->hosts[HANDLER], apus_udp_port(udp), i, lengths[i]);
		d = expect(udp, i, lengths[i]);
		assert_in_range(d.reception_time_ns, before - MSEC, route_now() + MSEC);
		assert_memory_equal(d.from, &from, from.any.sa_family == AF_INET ? 8 : 24);
		assert_int_equal(apus_udp_send(udp, d.from, d.bytes, d.length), 0);
		expect(sender, i, lengths[i]);
	}
	apus_udp_close(udp);
}

static void each_member_of_a_group_gets_its_source(void **)
{
	struct apus_udp *other = open_feed(pair.r, stranger), *any = open_feed(pair.r, NULL),
			*chosen = open_feed(pair.r, network->hosts[EXCHANGE]);
	struct apus_datagram d;

	for (uint32_t i = 0; i < 100; i++)
		send_to(group, FEED_PORT, i, 40 + i);
	for (uint32_t i = 0; i < 100; i++) {
		expect(any, i, 40 + i);
		expect(chosen, i, 40 + i);
	}
	assert_int_equal(apus_udp_receive(other, &d, 1), 0);
	apus_udp_close(any);
	apus_udp_close(other);
	send_to(group, FEED_PORT, 7, 7);
	expect(chosen, 7, 7);
	send_to(network->hosts[HANDLER], apus_udp_port(chosen), 8, 8);
	expect(chosen, 8, 8);
	apus_udp_close(chosen);
}

/* Sends more than any queue holds, while the handler only polls its worker. */
static void flood(uint32_t count, size_t length)
{
	for (uint32_t i = 0; i < count; i++) {
		send_to(group, FEED_PORT, i, length);
		while (apus_worker_poll(pair.r, 0) > 0)
			;
	}
}

static void a_full_queue_counts_and_starves_nobody(void **)
{
	const uint32_t count = 3000;
	struct apus_udp *full = open_port(
		pair.r,
		(struct apus_udp_options){.port = FEED_PORT, .group = group, .queue_length = 80});
	struct apus_udp *idle = open_feed(pair.r, NULL),
			*beside = open_port(pair.r, (struct apus_udp_options){0});
	struct apus_writer *writer = make_writer(pair.w, "Orders", &order_type, reliable_qos());
	struct apus_reader *reader = make_reader(&pair, "Orders", &order_type, reliable_qos());
	struct apus_datagram lent, d;
	struct order order = {1, 2};
	uint32_t received = 1;
	int64_t end;

	send_to(group, FEED_PORT, 255, 100);
	lent = expect(full, 255, 100);
	flood(count, 100);
	route_match(&pair, writer, 1, reader, 1);
	assert_int_equal(apus_write(writer, &order), 0);
	await_sample(&pair, reader, &order);
	send_to(network->hosts[HANDLER], apus_udp_port(beside), 9, 9);
	expect(beside, 9, 9);
	assert_datagram(&lent, 255, 100);

	for (; received <= 80; received++)
		expect(full, received - 1, 100);
	for (end = route_now() + PATIENCE;
	     received + apus_udp_dropped(full) < count + 1 && route_now() < end;)
		received += (uint32_t)apus_udp_receive(full, &d, 1);
	assert_true(apus_udp_dropped(full) > 0);
	assert_int_equal(received + apus_udp_dropped(full), count + 1);
	assert_int_equal(apus_udp_dropped(beside), 0);
	apus_udp_close(full);
	apus_udp_close(idle);
	apus_udp_close(beside);
	apus_writer_destroy(writer);
	apus_reader_destroy(reader);
}

static void *send_later(void *number)
{
	usleep(20000); /* the other thread is likely to sleep by then */
	send_to(group, FEED_PORT, *(uint32_t *)number, 10);
	return NULL;
}

static void wait_on(const char *mode)
{
	struct apus_participant *p = join(HANDLER, mode);
	struct apus_udp *udp = open_feed(p, NULL);
	struct apus_condition *condition, *found;
	struct apus_waitset *waitset;
	struct apus_datagram d;
	pthread_t thread;

	assert_int_equal(apus_udp_condition(udp, &condition), 0);
	assert_int_equal(apus_waitset_create(&waitset), 0);
	assert_int_equal(apus_waitset_attach(waitset, condition), 0);
	for (uint32_t i = 0; i < 5; i++) {
		assert_int_equal(apus_waitset_wait(waitset, &found, 1, MSEC), APUS_ETIMEDOUT);
		pthread_create(&thread, NULL, send_later, &i);
		assert_int_equal(apus_waitset_wait(waitset, &found, 1, PATIENCE), 1);
		pthread_join(thread, NULL);
		assert_ptr_equal(found, condition);
		assert_true(apus_condition_triggered(condition));
		assert_int_equal(apus_udp_receive(udp, &d, 1), 1);
		assert_datagram(&d, i, 10);
	}
	send_to(group, FEED_PORT, 0, 10);
	assert_int_equal(apus_waitset_wait(waitset, &found, 1, PATIENCE), 1);
	apus_participant_destroy(p); /* and with it the port */
	assert_false(apus_condition_triggered(condition));
	apus_condition_destroy(condition);
	apus_waitset_destroy(waitset);
}

static void a_waitset_waits(void **)
{
	wait_on("spawned");
	wait_on("driven");
}

/* Sleeps on the worker's descriptor until its polls have found the port's datagram. */
static void the_descriptor_of_the_worker_waits(void **)
{
	struct apus_participant *p = join(HANDLER, "driven");
	struct pollfd fd = {.fd = apus_worker_fd(p, 0), .events = POLLIN};
	struct apus_udp *udp = open_feed(p, NULL);
	struct apus_datagram d;
	int64_t end = route_now() + PATIENCE;

	for (uint32_t i = 0; i < 3; i++) {
		while (apus_worker_poll(p, 0) != 0)
			;
		send_to(group, FEED_PORT, i, 10);
		do
			assert_int_equal(poll(&fd, 1, (int)(PATIENCE / MSEC)), 1);
		while (apus_worker_poll(p, 0) >= 0 && apus_udp_receive(udp, &d, 1) == 0 &&
		       route_now() < end);
		assert_datagram(&d, i, 10);
	}
	/* Datagrams that the application leaves in the port must let the loop sleep. */
	for (uint32_t i = 0; i < 100; i++)
		send_to(group, FEED_PORT, i, 10);
	while (apus_worker_poll(p, 0) != 0 || poll(&fd, 1, 0) != 0)
		assert_true(route_now() < end);
	for (uint32_t i = 0; i < 100; i++)
		expect(udp, i, 10);
	apus_participant_destroy(p);
}

static void errors_name_their_cause(void **)
{
	struct apus_udp *udp = open_port(pair.r, (struct apus_udp_options){0}), *none = NULL;
	const struct {
		struct apus_udp_options options;
		int result;
		const char *cause;
	} cases[] = {
		{{.port = apus_udp_port(udp)}, APUS_EADDRINUSE, "is taken"},
		{{.port = 65536}, APUS_EINVAL, "above 65535"},
		{{.worker_idx = 1}, APUS_EINVAL, "no worker 1"},
		{{.port = 1, .group = stranger}, APUS_EINVAL, "no multicast address"},
		{{.port = 1, .group = "233.215.21.4:1"}, APUS_EINVAL, "without a port"},
		{{.group = group}, APUS_EINVAL, "needs a port"},
		{{.source = stranger}, APUS_EINVAL, "needs a group"},
		{{.port = 1, .group = group, .source = group}, APUS_EINVAL, "is a group"},
		{{.queue_length = 20000}, APUS_ELIMIT, "queue_length"},
	};
	const union address to = address_of(group, 1), no_port = address_of(group, 0);

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		assert_failure(try_open(pair.r, cases[i].options, &none), cases[i].result,
			       cases[i].cause);
	if (library)
		assert_failure(
			try_open(pair.r, (struct apus_udp_options){.queue_length = 4096}, &none),
			APUS_ELIMIT, "raise dpdk.rx_descriptors");
	assert_null(none);
	assert_failure(apus_udp_send(udp, &to.any, "", 65508), APUS_EINVAL, "65507");
	assert_failure(apus_udp_send(udp, &no_port.any, "", 1), APUS_EINVAL, "port 0");
	assert_failure(apus_udp_send(udp, &(struct sockaddr){.sa_family = AF_UNIX}, "", 1),
		       APUS_EINVAL, "sockaddr_in");
	apus_udp_close(udp);
	apus_udp_close(open_port(pair.r, cases[0].options)); /* the port is free again */
}

static _Atomic bool is_served;

static void *serve(void *relay)
{
	while (is_served) /* seq_cst, pairs with the stores below */
		apus_relay_poll(relay, 10 * MSEC, NULL, NULL);
	return NULL;
}

static void the_daemon_refuses(void **)
{
	char directory[] = "/tmp/apus-test-udp-XXXXXX", command[64];
	struct apus_config *config;
	struct apus_participant *p;
	struct apus_relay *relay;
	struct apus_udp *none;
	pthread_t thread;

	config = apus_config_create();
	assert_non_null(mkdtemp(directory));
	apus_config_set(config, "worker.directory", directory, NULL, 0);
	apus_config_set(config, "interfaces", "lo", NULL, 0);
	assert_int_equal(apus_relay_create(config, &relay, NULL, 0), 0);
	is_served = true;
	pthread_create(&thread, NULL, serve, relay);
	apus_config_set(config, "transport", "worker", NULL, 0);
	assert_int_equal(apus_participant_create(config, &p, NULL, 0), 0);
	assert_failure(try_open(p, (struct apus_udp_options){0}, &none), APUS_ENOTSUP,
		       "I/O daemon");
	apus_participant_destroy(p);
	is_served = false;
	pthread_join(thread, NULL);
	apus_relay_destroy(relay);
	apus_config_destroy(config);
	snprintf(command, sizeof(command), "rm -r %s", directory);
	assert_int_equal(system(command), 0);
}

/* A memif connects some time after both ends are open. */
static int await_link(void **)
{
	route_match(&pair, make_writer(pair.w, "Link", &order_type, reliable_qos()), 1,
		    make_reader(&pair, "Link", &order_type, reliable_qos()), 1);
	sender = open_port(pair.w, (struct apus_udp_options){0});
	return 0;
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(unicast_and_its_answer),
		cmocka_unit_test(each_member_of_a_group_gets_its_source),
		cmocka_unit_test(a_full_queue_counts_and_starves_nobody),
		cmocka_unit_test(a_waitset_waits),
		cmocka_unit_test(the_descriptor_of_the_worker_waits),
		cmocka_unit_test(errors_name_their_cause),
	};
	const struct CMUnitTest daemon[] = {cmocka_unit_test(the_daemon_refuses)};
	int failures = 77;

	if (strcmp(argv[1], "daemon") == 0)
		return cmocka_run_group_tests(daemon, NULL, NULL);
	for (network = networks; strcmp(network->name, argv[1]) != 0;)
		network++;
	library = argc > 2 ? argv[2] : NULL;
	group = strchr(network->hosts[0], ':') ? "ff35::8000:1" : "232.215.21.4";
	stranger = strchr(network->hosts[0], ':') ? "fd00::99" : "10.9.0.99";
	if (network->command && (unshare(CLONE_NEWNET) != 0 || system(network->command) != 0))
		return 77;
	pair.route = ROUTE_UDP;
	pair.w = join(EXCHANGE, "driven");
	pair.r = join(HANDLER, "driven");
	if (pair.w && pair.r)
		failures = cmocka_run_group_tests(tests, await_link, NULL);
	apus_participant_destroy(pair.r);
	apus_participant_destroy(pair.w);
	return failures;
}
