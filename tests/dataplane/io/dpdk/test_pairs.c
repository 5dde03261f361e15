/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: each worker sends and receives on a queue pair of its own; what arrives on another pair
 * reaches it all the same, once and in order, whether or not that pair's worker polls; the device
 * is asked for a flow rule for each UDP port.
 * Method: two net_memif ports of three pairs in this process. What is sent on pair i arrives on
 * pair i, so the sender chooses where. No virtual device takes flow rules everywhere: this program
 * defines rte_flow_create() and looks at what it is given. Exit 77 where DPDK cannot start.
 */
#include "dataplane/io/backlog.h"
#include "dataplane/io/plugin.h"
#include "dataplane/io/dpdk/port.h"

#include <apus/core.h>

#include <poll.h>
#include <pthread.h>
#include <rte_flow.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include <cmocka.h>

#define PAIRS       3
#define FIRST_PORT  7411
#define PATIENCE_NS (60 * APUS_NS_PER_SEC)
#define STREAM      4000 /* datagrams from each thread to each queue of the other port */

static const struct apus_dp_plugin *plugin;
static struct apus_dp_port *ports[2];
static struct apus_dp_queue *queues[2][PAIRS];

struct rte_flow {
	bool is_offered, exists, excludes_fragments;
	uint16_t udp_port, queue_idx;
};

static struct rte_flow rule;

APUS_API struct rte_flow *rte_flow_create(uint16_t id, const struct rte_flow_attr *attributes,
					  const struct rte_flow_item *item,
					  const struct rte_flow_action *actions,
					  struct rte_flow_error *error)
{
	(void)id;
	(void)error;
	if (!rule.is_offered)
		return NULL;
	assert_true(attributes->ingress && actions[0].type == RTE_FLOW_ACTION_TYPE_QUEUE);
	rule.queue_idx = ((const struct rte_flow_action_queue *)actions[0].conf)->index;
	for (; item->type != RTE_FLOW_ITEM_TYPE_END; item++) {
		const struct rte_flow_item_ipv4 *mask = item->mask;
		const struct rte_flow_item_udp *udp = item->spec;

		if (item->type == RTE_FLOW_ITEM_TYPE_UDP)
			rule.udp_port = ntohs(udp->hdr.dst_port);
		if (item->type == RTE_FLOW_ITEM_TYPE_IPV4)
			rule.excludes_fragments = ntohs(mask->hdr.fragment_offset) == 0x3fff;
	}
	rule.exists = true;
	return &rule;
}

APUS_API int rte_flow_destroy(uint16_t id, struct rte_flow *flow, struct rte_flow_error *error)
{
	(void)id;
	(void)error;
	flow->exists = false;
	return 0;
}

static int open_port(int side)
{
	char device[128], address[32], why[512] = "";
	struct apus_dp_port_config c = {.device = device,
					.eal = "",
					.address = address,
					.gateway = "",
					.ipv6 = "",
					.mac = "",
					.neighbours = "",
					.multicast_ttl = 1,
					.poll_period_ns = APUS_NS_PER_MS,
					.hold_count = 512,
					.queue_count = PAIRS};
	int rc;

	snprintf(device, sizeof(device), "net_memif%d,role=%s,socket=apus-pairs-%d", side,
		 side == 0 ? "server" : "client", (int)getpid());
	snprintf(address, sizeof(address), "10.9.9.%d/24", side + 1);
	rc = plugin->port_open(&c, why, sizeof(why), &ports[side]);
	if (rc != 0)
		fprintf(stderr, "%s\n", why);
	return rc;
}

static struct apus_dp_addr group(void)
{
	return apus_dp_addr_v4((const uint8_t[]){239, 255, 0, 1}, 7400);
}

static struct apus_dp_addr address_of(int side, int worker)
{
	return apus_dp_addr_v4((const uint8_t[]){10, 9, 9, (uint8_t)(side + 1)},
			       (uint16_t)(FIRST_PORT + worker));
}

static struct apus_dp_queue *open_queue_on(int side, int worker, uint32_t pair_idx)
{
	struct apus_dp_queue_config c;
	struct apus_dp_queue *q = NULL;
	char why[256] = "";

	apus_dp_queue_config_default(&c);
	c.unicast_port = address_of(side, worker).port;
	c.worker_idx = pair_idx;
	c.groups[c.group_count++].group = group();
	if (plugin->queue_open(ports[side], &c, why, sizeof(why), &q) != 0)
		fail_msg("%s", why);
	return q;
}

static struct apus_dp_queue *open_queue(int side, int worker)
{
	return open_queue_on(side, worker, (uint32_t)worker);
}

static uint64_t counter(int side, const char *name)
{
	struct apus_dp_port_stat stat;

	for (uint32_t i = 0; plugin->port_stat(ports[side], i, &stat); i++)
		if (strcmp(stat.name, name) == 0)
			return stat.value;
	fail_msg("no counter %s", name);
	return 0;
}

static int send_to(struct apus_dp_queue *q, struct apus_dp_addr to, void *bytes, size_t length)
{
	struct apus_dp_tx tx = {.to = to, .iov_count = 1, .iov = {{bytes, length}}};

	return apus_dp_queue_tx(q, &tx, 1);
}

/* Polls this queue and no other. */
static void expect(struct apus_dp_queue *q, const void *bytes, size_t length)
{
	int64_t end = apus_mono_now().ns + PATIENCE_NS;
	struct apus_dp_rx rx;

	while (apus_dp_queue_rx(q, 1, &rx) == 0)
		assert_true(apus_mono_now().ns < end);
	assert_int_equal(rx.length, length);
	assert_memory_equal(rx.bytes, bytes, length);
	apus_dp_queue_release(q, &rx, 1);
}

/* Polls all queues a few times; returns how many datagrams there were. */
static int drain(void)
{
	struct apus_dp_rx rx;
	int n = 0;

	for (int i = 0; i < 8 * PAIRS; i++)
		for (struct apus_dp_queue *q = queues[i % 2][i / 2 % PAIRS];
		     apus_dp_queue_rx(q, 1, &rx) == 1; n++)
			apus_dp_queue_release(q, &rx, 1);
	return n;
}

/* Until the link is up and all engines know the other side. */
static int set_up(void **state)
{
	(void)state;
	for (int i = 0; i < 2 * PAIRS; i++)
		queues[i % 2][i / 2] = open_queue(i % 2, i / 2);
	for (int tries = 0; tries < 20000; tries++, usleep(1000)) {
		send_to(queues[0][0], group(), "up?", 3);
		if (drain() < PAIRS)
			continue;
		send_to(queues[0][1], address_of(1, 1), "hello", 5);
		send_to(queues[1][1], address_of(0, 1), "hello", 5);
		return drain() == 2 ? 0 : -1;
	}
	return -1;
}

/* Only pair 1 has seen ARP. The others send at once, since its engine has told them. */
static void each_worker_has_its_pair(void **state)
{
	uint64_t crossed = counter(1, "port.rx_other_pair"), parked = counter(0, "ip.tx.parked");

	(void)state;
	for (int i = 0; i < PAIRS; i++) {
		send_to(queues[0][i], address_of(1, i), &i, sizeof(i));
		assert_int_equal(counter(0, "ip.tx.parked"), parked);
		expect(queues[1][i], &i, sizeof(i));
	}
	assert_int_equal(counter(1, "port.rx_other_pair"), crossed);
}

/* More often than there are reassembly buffers: each must return to the engine it came from. */
static void idle_pairs_are_polled_by_others(void **state)
{
	uint64_t crossed = counter(1, "port.rx_other_pair");
	static uint8_t bytes[5000];

	(void)state;
	for (int i = 0; i < 200; i++) {
		size_t length = i % 2 ? sizeof(bytes) : 100;

		memset(bytes, i, length);
		send_to(queues[0][2], address_of(1, 0), bytes, length);
		expect(queues[1][0], bytes, length);
	}
	assert_int_equal(counter(1, "port.rx_other_pair"), crossed + 200);
}

static void groups_and_our_address_reach_all_pairs(void **state)
{
	(void)state;
	send_to(queues[0][1], group(), "all", 3);
	for (int i = 0; i < 2 * PAIRS; i++)
		if (queues[i % 2][i / 2] != queues[0][1])
			expect(queues[i % 2][i / 2], "all", 3);
	send_to(queues[0][1], address_of(0, 2), "near", 4);
	expect(queues[0][2], "near", 4);
	assert_int_equal(drain(), 0);
}

static void another_pair_wakes_a_sleeper(void **state)
{
	struct apus_dp_queue *q = open_queue(1, PAIRS);
	struct pollfd fd = {.fd = apus_dp_queue_fd(q), .events = POLLIN};
	struct apus_dp_rx rx;

	(void)state;
	assert_int_equal(apus_dp_queue_rx(q, 1, &rx), 0);
	send_to(queues[0][2], address_of(1, PAIRS), "wake", 4);
	assert_int_equal(apus_dp_queue_rx(queues[1][2], 1, &rx), 0);
	assert_int_equal(counter(1, "port.wakes"), 1);
	assert_int_equal(poll(&fd, 1, 0), 1);
	expect(q, "wake", 4);
	apus_dp_queue_close(q);
}

static void a_rule_lives_as_long_as_its_queue(void **state)
{
	struct apus_dp_queue *q;

	(void)state;
	assert_int_equal(counter(0, "port.flow_refused"), PAIRS);
	rule.is_offered = true;
	q = open_queue(0, PAIRS + 2);
	rule.is_offered = false;
	assert_true(rule.exists && rule.excludes_fragments);
	assert_int_equal(rule.udp_port, q->unicast_port);
	assert_int_equal(rule.queue_idx, 2);
	assert_int_equal(counter(0, "port.flow_rules"), 1);
	apus_dp_queue_close(q);
	assert_false(rule.exists);
}

/* By sender and receiver. Relaxed everywhere: it limits senders, and must not order anything that
 * the code under test should. */
static _Atomic uint32_t arrived[PAIRS][PAIRS];
/* Datagrams of a stream under way: of all that share an inbox fewer than it holds. */
static uint32_t window = 100;

/* False: something came out of order. */
static bool receive_streams(int me)
{
	struct apus_dp_rx rx;
	bool right = true;

	while (right && apus_dp_queue_rx(queues[1][me], 1, &rx) == 1) {
		/* Relaxed: see above. */
		uint32_t due = atomic_fetch_add_explicit(&arrived[rx.from.port - FIRST_PORT][me], 1,
							 memory_order_relaxed);

		right = memcmp(rx.bytes, &due, sizeof(due)) == 0;
		apus_dp_queue_release(queues[1][me], &rx, 1);
	}
	return right;
}

static uint32_t count_arrived(int from, int to)
{
	/* Relaxed: see above. */
	return atomic_load_explicit(&arrived[from][to], memory_order_relaxed);
}

static void *stream(void *arg)
{
	int64_t end = apus_mono_now().ns + PATIENCE_NS;
	int me = (int)(intptr_t)arg;
	uint32_t sent[PAIRS] = {0}, done = 0;
	struct apus_dp_rx rx;

	while (done < 2 * PAIRS * STREAM) {
		done = 0;
		for (int i = 0; i < PAIRS; i++) {
			while (sent[i] < STREAM && sent[i] < count_arrived(me, i) + window &&
			       send_to(queues[0][me], address_of(1, i), &sent[i], 4) == 1)
				sent[i]++;
			done += count_arrived(me, i) + count_arrived(i, me);
		}
		if (apus_dp_queue_rx(queues[0][me], 1, &rx) || !receive_streams(me) ||
		    apus_mono_now().ns > end)
			return "failed";
		sched_yield();
	}
	return NULL;
}

static void threads_stream_across_all_pairs(void **state)
{
	pthread_t threads[PAIRS];
	void *failed[PAIRS];

	(void)state;
	for (intptr_t i = 0; i < PAIRS; i++)
		assert_int_equal(pthread_create(&threads[i], NULL, stream, (void *)i), 0);
	for (int i = 0; i < PAIRS; i++)
		pthread_join(threads[i], &failed[i]);
	for (int i = 0; i < PAIRS; i++)
		assert_null(failed[i]);
}

/* They meet at one claim: who finds it taken leaves its datagram to the holder. */
static void threads_stream_from_one_pair(void **state)
{
	for (int i = 0; i < PAIRS; i++) {
		apus_dp_queue_close(queues[0][i]);
		queues[0][i] = open_queue_on(0, i, 0);
	}
	memset(arrived, 0, sizeof(arrived));
	window /= PAIRS;
	threads_stream_across_all_pairs(state);
}

/* Stands in for a holder who gives the claim up just as a datagram is staged, and misses it. */
static void a_sender_does_not_overtake_what_it_has_staged(void **state)
{
	struct apus_dp_queue *q = queues[0][0];
	struct apus_dpdk_pair *pair = ((struct apus_dpdk_queue *)(void *)q)->home;

	(void)state;
	atomic_store(&pair->claim, 1); /* no other thread runs */
	assert_int_equal(send_to(q, address_of(1, 0), "first", 5), 1);
	atomic_store(&pair->claim, 0);
	assert_int_equal(send_to(q, address_of(1, 0), "second", 6), 1);
	expect(queues[1][0], "first", 5);
	expect(queues[1][0], "second", 6);
}

/* The sender does not poll again, so only the drain can hand the datagram to the device. */
static void a_drain_sends_what_is_staged(void **state)
{
	struct apus_dp_queue *q = queues[0][0];
	struct apus_dpdk_pair *pair = ((struct apus_dpdk_queue *)(void *)q)->home;
	const uint64_t before = apus_counter_get(&pair->counters.tx_frames);

	(void)state;
	atomic_store(&pair->claim, 1); /* no other thread runs */
	assert_int_equal(send_to(q, address_of(1, 0), "staged", 6), 1);
	apus_dp_queue_drain(q);
	assert_true(q->is_stalled);
	assert_int_equal(apus_counter_get(&pair->counters.tx_frames), before);
	atomic_store(&pair->claim, 0); /* likewise */
	apus_dp_queue_drain(q);
	assert_false(q->is_stalled);
	expect(queues[1][0], "staged", 6);
}

/* The device's ring is full, so the pair keeps the last frames. */
static void a_drain_waits_for_room_in_the_device(void **state)
{
	struct apus_dp_queue *from = queues[0][0], *to = queues[1][0];
	const struct apus_dpdk_pair *pair = ((struct apus_dpdk_queue *)(void *)from)->home;
	uint32_t count = 0;

	(void)state;
	for (; pair->tx_count == 0; count++)
		assert_int_equal(send_to(from, address_of(1, 0), &count, sizeof(count)), 1);
	apus_dp_queue_drain(from);
	assert_true(from->is_stalled);
	for (uint32_t i = 0; i < count; i++) {
		if (i == count / 2) {
			apus_dp_queue_drain(from);
			assert_false(from->is_stalled);
		}
		expect(to, &i, sizeof(i));
	}
}

/* What a library must leave alone. */
static struct manners {
	cpu_set_t cores;
	sigset_t blocked;
	void (*handlers[NSIG])(int);
} before_dpdk, after_dpdk;

static void note_manners(struct manners *m)
{
	struct sigaction action;

	sched_getaffinity(0, sizeof(m->cores), &m->cores);
	pthread_sigmask(SIG_BLOCK, NULL, &m->blocked);
	for (int i = 1; i < NSIG; i++)
		if (sigaction(i, NULL, &action) == 0)
			m->handlers[i] = action.sa_handler;
}

static void opening_pins_nothing_and_handles_no_signal(void **state)
{
	(void)state;
	assert_memory_equal(&before_dpdk, &after_dpdk, sizeof(after_dpdk));
}

/* The other side does not poll until many times the device's ring has been offered. */
static void a_full_ring_delays_and_drops_nothing(void **state)
{
	const struct apus_dp_backlog_config config = {.max_bytes = 64 << 20};
	struct apus_dp_queue *from = queues[0][0], *to = queues[1][0];
	uint64_t dropped = counter(0, "port.tx_full");
	int64_t end = apus_mono_now().ns + PATIENCE_NS;
	struct apus_dp_rx rx;

	(void)state;
	drain();
	assert_int_equal(apus_dp_backlog_attach(from, &config), 0);
	for (uint32_t i = 0; i < STREAM; i++)
		assert_int_equal(send_to(from, address_of(1, 0), &i, sizeof(i)), 1);
	assert_true(from->is_backlogged);
	for (uint32_t i = 0; i < STREAM; i++) {
		while (apus_dp_queue_rx(to, 1, &rx) == 0) {
			assert_true(apus_mono_now().ns < end);
			apus_dp_backlog_resume(from);
			assert_int_equal(apus_dp_queue_rx(from, 1, &rx), 0);
		}
		assert_memory_equal(rx.bytes, &i, sizeof(i));
		apus_dp_queue_release(to, &rx, 1);
	}
	assert_int_equal(counter(0, "port.tx_full"), dropped);
	apus_dp_backlog_detach(from);
}

/* Datagram `idx` of a burst. Some need IP fragments. */
static size_t fill_burst(uint8_t bytes[5000], uint32_t idx)
{
	const size_t length = idx % 25 == 2 ? 5000 : 1000;

	memset(bytes, (int)idx, length);
	return length;
}

/* A third port would be the new neighbour. Instead, the sender's engine forgets the other side:
 * that side is not polled, and the engine's clock runs ahead until it has given up. */
static void forget_neighbour(struct apus_dpdk_pair *pair)
{
	const struct apus_dp_addr to = address_of(1, 0);
	const struct apus_ip_endpoint peer = apus_dpdk_endpoint(&to);
	uint32_t bytes;
	uint8_t mac[6];

	drain();
	apus_ip_reconnect(pair->ip, pair->port->device.mac, pair->now);
	for (int i = 0; i < 15; i++, pair->now.ns += APUS_NS_PER_SEC)
		apus_ip_tick(pair->ip, pair->now);
	while (apus_ip_next_control(pair->ip, &bytes))
		continue;
	assert_int_equal(apus_ip_neighbour_get(pair->ip, &peer, mac), APUS_ENOENT);
}

/* The first `staged_count` datagrams are sent while another thread seems to have the claim. */
static void send_burst_to_new_neighbour(uint32_t staged_count)
{
	const struct apus_dp_backlog_config config = {.max_bytes = 64 << 20};
	struct apus_dp_queue *from = queues[0][0], *to = queues[1][0];
	struct apus_dpdk_pair *pair = ((struct apus_dpdk_queue *)(void *)from)->home;
	const uint64_t unresolved = counter(0, "ip.tx.unresolved");
	const int64_t end = apus_mono_now().ns + PATIENCE_NS;
	uint8_t bytes[5000];
	struct apus_dp_rx rx;

	forget_neighbour(pair);
	assert_int_equal(apus_dp_backlog_attach(from, &config), 0);
	for (uint32_t i = 0; i < 100; i++) {
		atomic_store(&pair->claim, i < staged_count); /* no other thread runs */
		assert_int_equal(send_to(from, address_of(1, 0), bytes, fill_burst(bytes, i)), 1);
	}
	assert_true(from->is_backlogged);
	/* Other destinations do not wait. */
	assert_int_equal(send_to(from, address_of(0, 1), "near", 4), 1);
	expect(queues[0][1], "near", 4);
	for (uint32_t i = 0; i < 100; i++) {
		while (apus_dp_queue_rx(to, 1, &rx) == 0) {
			assert_true(apus_mono_now().ns < end);
			assert_int_equal(apus_dp_queue_rx(from, 1, &rx), 0);
			apus_dp_backlog_resume(from);
		}
		assert_int_equal(rx.length, fill_burst(bytes, i));
		assert_memory_equal(rx.bytes, bytes, rx.length);
		apus_dp_queue_release(to, &rx, 1);
	}
	assert_int_equal(counter(0, "ip.tx.unresolved"), unresolved);
	apus_dp_backlog_detach(from);
}

static void a_burst_waits_for_a_new_neighbour(void **state)
{
	(void)state;
	send_burst_to_new_neighbour(0);
	send_burst_to_new_neighbour(40);
}

static void without_a_backlog_a_short_burst_waits(void **state)
{
	struct apus_dp_queue *from = queues[0][0], *to = queues[1][0];
	const uint64_t unresolved = counter(0, "ip.tx.unresolved");
	const uint32_t kept = 4 + APUS_DPDK_OUTBOX; /* the engine parks the first */
	const int64_t end = apus_mono_now().ns + PATIENCE_NS;
	struct apus_dp_rx rx;

	(void)state;
	forget_neighbour(((struct apus_dpdk_queue *)(void *)from)->home);
	for (uint32_t i = 0; i < kept + 10; i++)
		assert_int_equal(send_to(from, address_of(1, 0), &i, sizeof(i)), 1);
	assert_int_equal(counter(0, "ip.tx.unresolved"), unresolved + 10);
	for (uint32_t i = 0; i < kept; i++) {
		while (apus_dp_queue_rx(to, 1, &rx) == 0) {
			assert_true(apus_mono_now().ns < end);
			assert_int_equal(apus_dp_queue_rx(from, 1, &rx), 0);
		}
		assert_memory_equal(rx.bytes, &i, sizeof(i));
		apus_dp_queue_release(to, &rx, 1);
	}
}

/* More often than the queue has buffers for large datagrams: each must come back. */
static void datagrams_for_an_absent_host_are_given_up(void **state)
{
	const struct apus_dp_backlog_config config = {.max_bytes = 64 << 20};
	struct apus_dp_queue *from = queues[0][0];
	struct apus_dpdk_pair *pair = ((struct apus_dpdk_queue *)(void *)from)->home;
	static uint8_t bytes[5000];

	(void)state;
	assert_int_equal(apus_dp_backlog_attach(from, &config), 0);
	for (int host = 10; host < 10 + 2 * APUS_DPDK_LARGE_COUNT; host++) {
		const uint64_t unresolved = counter(0, "ip.tx.unresolved");

		atomic_store(&pair->claim, 1); /* no other thread runs */
		send_to(from, address_of(host, 0), bytes, sizeof(bytes));
		atomic_store(&pair->claim, 0); /* likewise */
		drain();
		assert_false(from->is_backlogged);
		send_to(from, address_of(host, 0), bytes, sizeof(bytes));
		assert_true(from->is_backlogged);
		for (int i = 0; i < 3; i++) {
			pair->now.ns += APUS_NS_PER_SEC;
			drain();
		}
		apus_dp_backlog_resume(from);
		assert_false(from->is_backlogged);
		assert_int_equal(counter(0, "ip.tx.unresolved"), unresolved + 2);
	}
	apus_dp_backlog_detach(from);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_worker_has_its_pair),
		cmocka_unit_test(idle_pairs_are_polled_by_others),
		cmocka_unit_test(groups_and_our_address_reach_all_pairs),
		cmocka_unit_test(another_pair_wakes_a_sleeper),
		cmocka_unit_test(a_rule_lives_as_long_as_its_queue),
		cmocka_unit_test(threads_stream_across_all_pairs),
		cmocka_unit_test(threads_stream_from_one_pair),
		cmocka_unit_test(a_sender_does_not_overtake_what_it_has_staged),
		cmocka_unit_test(a_drain_sends_what_is_staged),
		cmocka_unit_test(a_drain_waits_for_room_in_the_device),
		cmocka_unit_test(a_full_ring_delays_and_drops_nothing),
		cmocka_unit_test(a_burst_waits_for_a_new_neighbour),
		cmocka_unit_test(without_a_backlog_a_short_burst_waits),
		cmocka_unit_test(datagrams_for_an_absent_host_are_given_up),
		cmocka_unit_test(opening_pins_nothing_and_handles_no_signal),
	};
	char why[512] = "";

	note_manners(&before_dpdk);
	if (argc < 2 || apus_dp_plugin_load(argv[1], why, sizeof(why), &plugin) != 0) {
		fprintf(stderr, "%s\n", why);
		return 2;
	}
	if (open_port(0) != 0 || open_port(1) != 0)
		return 77;
	note_manners(&after_dpdk);
	return cmocka_run_group_tests(tests, set_up, NULL);
}
