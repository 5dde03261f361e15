/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: Apus takes a virtual port that the application has probed, and gives it back stopped and unowned.
 * Ports that share a capture keep its frames in order, also if a thread is interrupted in a send.
 * Method: this program starts EAL with two null devices, and replaces the transmit function of one.
 * Exit 77 where EAL cannot start.
 */
#include "dataplane/io/plugin.h"

#include <apus/core.h>

#include <rte_eal.h>
#include <rte_ethdev.h>
#include <setjmp.h>
#include <stdarg.h>
#include <unistd.h>

#include <cmocka.h>

static const struct apus_dp_plugin *plugin;
static struct apus_dp_port *ports[2];
static struct apus_dp_queue *queues[2];
static char why[512];

static int open_port(int idx, const char *capture)
{
	const struct apus_dp_port_config config = {.device = idx ? "net_null1" : "net_null0",
						   .eal = "",
						   .address = idx ? "10.9.1.1/24" : "10.9.0.1/24",
						   .gateway = "",
						   .ipv6 = "",
						   .mac = "",
						   .neighbours = "",
						   .capture = capture,
						   .capture_bytes = 1 << 20,
						   .multicast_ttl = 1,
						   .poll_period_ns = APUS_NS_PER_MS,
						   .queue_count = 1};
	const int rc = plugin->port_open(&config, why, sizeof(why), &ports[idx]);
	struct apus_dp_queue_config queue;

	apus_dp_queue_config_default(&queue);
	return rc ? rc : plugin->queue_open(ports[idx], &queue, why, sizeof(why), &queues[idx]);
}

static void close_port(int idx)
{
	apus_dp_queue_close(queues[idx]);
	plugin->port_close(ports[idx]);
}

static void send_on(int idx, uint32_t bytes)
{
	static uint8_t zeros[1000];
	const struct apus_dp_tx tx = {
		.to = apus_dp_addr_v4((const uint8_t[]){239, 255, 0, 1}, 7400),
		.iov_count = 1,
		.iov = {{zeros, bytes}}};

	assert_int_equal(apus_dp_queue_tx(queues[idx], &tx, 1), 1);
}

static void a_probed_port_is_taken_and_given_back(void **)
{
	struct rte_eth_dev_owner owner = {.name = "router"};
	struct rte_eth_stats stats;

	for (int i = 0; i < 2; i++) {
		if (open_port(0, "") != 0)
			fail_msg("%s", why);
		assert_int_equal(rte_eth_dev_count_avail(), 1);
		assert_int_equal(rte_eth_stats_reset(0), 0);
		send_on(0, 100);
		assert_int_equal(rte_eth_stats_get(0, &stats), 0);
		assert_true(stats.opackets > 0);
		close_port(0);
		assert_int_equal(rte_eth_dev_count_avail(), 2);
	}
	assert_int_equal(rte_eth_dev_owner_new(&owner.id), 0);
	assert_int_equal(rte_eth_dev_owner_set(0, &owner), 0);
	assert_int_equal(open_port(0, ""), APUS_EEXIST);
	assert_non_null(strstr(why, "router"));
	assert_int_equal(rte_eth_dev_owner_unset(0, owner.id), 0);
	assert_int_equal(rte_eth_dev_start(0), 0);
	assert_int_equal(open_port(0, ""), APUS_EEXIST);
	assert_non_null(strstr(why, "the application has started"));
	assert_int_equal(rte_eth_dev_stop(0), 0);
}

/* Meanwhile the other port sends, and the capture's threads run many times. */
static uint16_t interrupted_transmit(void *, struct rte_mbuf **frames, uint16_t count)
{
	for (uint16_t i = 0; i < count; i++) {
		if (frames[i]->pkt_len != 42 + 501)
			continue;
		send_on(1, 502);
		usleep(50000);
	}
	rte_pktmbuf_free_bulk(frames, count);
	return count;
}

static void a_capture_is_in_order(void **)
{
	char path[] = "/tmp/apus-order-XXXXXX";
	FILE *file = fdopen(mkstemp(path), "r");
	uint32_t block[1024], next_bytes = 500;
	uint64_t latest_ns = 0;

	assert_int_equal(open_port(0, path) | open_port(1, path), 0);
	rte_eth_fp_ops[0].tx_pkt_burst = interrupted_transmit;
	send_on(1, 500);
	send_on(0, 501);
	send_on(0, 503);
	close_port(1);
	close_port(0);
	unlink(path);
	while (fread(block, 8, 1, file) == 1 && fread(block + 2, block[1] - 8, 1, file) == 1) {
		const uint64_t time_ns = (uint64_t)block[3] << 32 | block[4];

		if (block[0] != 6)
			continue;
		assert_true(time_ns >= latest_ns);
		latest_ns = time_ns;
		if (block[5] >= 500)
			assert_int_equal(block[5], 42 + next_bytes++);
	}
	fclose(file);
	assert_int_equal(next_bytes, 504);
}

int main(int argc, char **argv)
{
	char *eal[] = {"test",
		       "--no-huge",
		       "--no-shconf",
		       "--no-pci",
		       "--no-telemetry",
		       "-m256",
		       "--iova-mode=va",
		       "--log-level=critical",
		       "--vdev=net_null0,no-rx=1",
		       "--vdev=net_null1,no-rx=1"};
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_probed_port_is_taken_and_given_back),
		cmocka_unit_test(a_capture_is_in_order),
	};

	if (argc != 2 || apus_dp_plugin_load(argv[1], why, sizeof(why), &plugin) != 0)
		return 1;
	if (rte_eal_init(RTE_DIM(eal), eal) < 0)
		return 77;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
