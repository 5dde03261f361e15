/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: what a driver logs and counts reaches the user, and the port copes with what real drivers do
 * around a reset, a recovery, a VLAN and a close.
 *
 * Method: the NIC of stub_driver.h. Exit 77 (skipped) where EAL cannot start.
 */
#include "tests/dataplane/io/dpdk/stub_driver.h"

#include <apus/apus.h>

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define AWAIT(condition)     \
	while (!(condition)) \
	usleep(1000)

static const char *library;

/* Written by children, each of which starts EAL for itself. */
static struct {
	int chosen_lines, other_lines;
	int64_t idle_at_ns, ended_at_ns;
} * shared;

static void open_port(void)
{
	if (stub_open() != 0)
		fail_msg("%s", why);
}

static void reset_nic(void)
{
	const uint64_t resets = stub_counter("port.resets");

	plugin->port_attend(port); /* sends the first announcement */
	stub_raise(RTE_ETH_EVENT_INTR_RESET);
	AWAIT(stub_counter("port.resets") > resets && plugin->port_has_carrier(port));
}

/* The NIC thread may have the claim, and then sends the datagram itself. */
static void send_and_drain(uint32_t bytes)
{
	assert_int_equal(stub_send(bytes), 1);
	AWAIT(!queue->ops->has_unsent(queue));
}

/* --- the log and the counters --------------------------------------------------------------------- */

static void warnings_and_errors_are_logged(void **)
{
	const int type = rte_log_register("pmd.net.stub");

	open_port();
	assert_int_equal(stub_logged(""), 0);
	rte_log_set_level(type, RTE_LOG_DEBUG);
	rte_log(RTE_LOG_INFO, type, "chatter\n");
	rte_log(RTE_LOG_WARNING, type, "safe mode\n");
	rte_log(RTE_LOG_ERR, type, "first line\n\nsecond line \n");
	rte_log(RTE_LOG_CRIT, type, "%02000d", 0);
	assert_int_equal(stub_logged("chatter"), 0);
	assert_int_equal(stub_logged("2: DPDK warning: safe mode (limited)"), 1);
	assert_int_equal(stub_logged("2: DPDK error: first line (limited)"), 1);
	assert_int_equal(stub_logged("2: DPDK error: second line (limited)"), 1);
	assert_true(stub_logged("1: DPDK critical: 000") > 0);
}

static void log_with_a_chosen_level(void)
{
	const int chosen = rte_log_register("pmd.net.stub"),
		  other = rte_log_register("pmd.net.other");

	config.eal = "--log-level=pmd.net.stub:debug";
	if (stub_open() != 0)
		_exit(77);
	rte_log(RTE_LOG_DEBUG, chosen, "chosen\n");
	rte_log(RTE_LOG_DEBUG, other, "other\n");
	shared->chosen_lines = stub_logged("2: DPDK debug: chosen") - stub_logged("(limited)");
	shared->other_lines = stub_logged("debug: other");
}

static void the_user_chooses_a_drivers_log_level(void **)
{
	assert_int_equal(shared->chosen_lines, 1);
	assert_int_equal(shared->other_lines, 0);
}

static void list_stat(const struct apus_dp_port_stat *stat, void *user)
{
	char *list = user;

	snprintf(list + strlen(list), 64, "%s=%u ", stat->name, (unsigned)stat->value);
}

static void errors_are_counted_across_a_reset(void **)
{
	char list[512] = "";

	open_port();
	assert_string_equal(stub_warning(), "");
	nic.rx_errors = 7;
	nic.tx_errors = 3;
	assert_int_equal(stub_counter("port.rx_errors"), 7);
	assert_int_equal(stub_counter("port.tx_errors"), 3);
	plugin->port_visit_nic(port, APUS_DP_NIC_PREFIX, list_stat, list);
	assert_string_equal(list,
			    "nic.rx_crc_errors=7 nic.rx_good_packets=100 nic.tx__0__pause=5 ");
	assert_non_null(strstr(stub_warning(), "receive errors; if frames exceed its MTU of 1500"));
	AWAIT(stub_logged("receive errors"));
	reset_nic();
	nic.rx_errors = 2;
	assert_int_equal(stub_counter("port.rx_errors"), 9);
	assert_int_equal(stub_logged("receive errors"), 1);
}

static void a_long_frame_names_the_mtu(void **state)
{
	struct rte_mbuf *m;

	for (int is_chain = 0; is_chain < 2; is_chain++, stub_close(state), stub_reset(state)) {
		open_port();
		stub_receive(stub_frame(1472));
		assert_string_equal(stub_warning(), "");
		m = stub_frame(1473);
		if (is_chain)
			rte_pktmbuf_chain(m, stub_frame(1900));
		stub_receive(m);
		assert_int_equal(stub_counter(is_chain ? "port.rx_segmented" : "ip.drop.oversize"),
				 1);
		assert_non_null(strstr(stub_warning(), "exceed its MTU of 1500; set dpdk.mtu"));
		AWAIT(stub_logged("2: 0000:3b:00.0 drops frames that exceed its MTU"));
	}
}

/* --- setting the NIC up --------------------------------------------------------------------------- */

static void a_reset_brings_a_new_mac(void **)
{
	open_port();
	reset_nic();
	send_and_drain(10);
	assert_int_equal(nic.source_mac_end, 2);
	stub_receive(stub_frame(10));
	assert_int_equal(stub_counter("ip.rx.udp"), 1);
}

static void a_reset_keeps_a_configured_mac(void **)
{
	config.mac = "02:00:00:00:00:77";
	open_port();
	reset_nic();
	send_and_drain(10);
	assert_int_equal(nic.source_mac_end, 0x77);
}

static void the_vlan_filter_admits_the_ports_vlan(void **state)
{
	nic.has_vlan_filter = true;
	open_port();
	assert_false(nic.conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_VLAN_FILTER);
	stub_close(state);
	config.vlan = 7;
	open_port();
	assert_int_equal(nic.vlan, 7);
	reset_nic();
	assert_int_equal(nic.vlan, 7);
	assert_string_equal(stub_warning(), "");
	stub_close(state);
	assert_int_equal(nic.vlan, 0);
}

static void a_vlan_works_without_the_filter(void **state)
{
	config.vlan = 7;
	open_port();
	assert_false(nic.conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_VLAN_FILTER);
	assert_string_equal(stub_warning(), "");
	stub_close(state);
	nic.has_vlan_filter = true;
	nic.vlan_error = -EPERM;
	open_port();
	assert_false(nic.conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_VLAN_FILTER);
	assert_non_null(strstr(stub_warning(), "refuses VLAN 7"));
}

static void chains_are_enabled_only_if_a_writer_may_attach(void **)
{
	static const struct {
		const char *name, *value, *idle;
		bool has_chains;
	} cases[] = {
		{"dpdk.attached_slots", "auto", "block", false},
		{"dpdk.attached_slots", "auto", "poll", true},
		{"dpdk.attached_slots", "0", "poll", false},
		{"dpdk.attached_slots", "8", "block", true},
		{"worker.mode", "driven", NULL, true},
	};

	for (size_t i = 0; i < RTE_DIM(cases); i++) {
		const char *const settings[][2] = {{"transport", "dpdk"},
						   {"dpdk.port", config.device},
						   {"dpdk.address", config.address},
						   {"dpdk.library", library},
						   {"shm", "off"},
						   {"stats.socket", "off"},
						   {"worker.idle", cases[i].idle},
						   {cases[i].name, cases[i].value}};
		struct apus_participant *participant;
		struct apus_config *c = apus_config_create();

		for (size_t k = 0; k < RTE_DIM(settings); k++)
			if (settings[k][1])
				assert_int_equal(
					apus_config_set(c, settings[k][0], settings[k][1], NULL, 0),
					0);
		if (apus_participant_create(c, &participant, why, sizeof(why)) != 0)
			fail_msg("%s", why);
		assert_int_equal(!!(nic.conf.txmode.offloads & RTE_ETH_TX_OFFLOAD_MULTI_SEGS),
				 cases[i].has_chains);
		apus_participant_destroy(participant);
		apus_config_destroy(c);
	}
}

/* --- the transmit ring ---------------------------------------------------------------------------- */

static void a_close_lets_the_ring_empty(void **state)
{
	nic.mbps = 100;
	open_port();
	for (int i = 0; i < 1000; i++)
		assert_int_equal(stub_send(1000), 1);
	stub_close(state);
	assert_true(nic.taken >= 1000);
	assert_false(nic.has_discarded);
}

static void a_close_waits_for_a_nic_that_is_slower_than_its_link(void **state)
{
	uint64_t taken;

	nic.is_paused = true;
	open_port();
	send_and_drain(10);
	taken = nic.taken;
	nic.refusals = UINT32_MAX;
	for (int i = 0; i < 10; i++)
		assert_int_equal(stub_send(1000), 1);
	assert_int_equal(nic.taken, taken);
	nic.refusals = 6; /* more than the close of the queue makes */
	stub_close(state);
	assert_true(nic.taken >= taken + 10);
	assert_false(nic.has_discarded);
}

static void a_close_gives_up_a_stalled_nic(void **state)
{
	open_port();
	nic.refusals = UINT32_MAX;
	assert_int_equal(stub_send(1000), 1);
	stub_close(state);
	assert_int_equal(rte_eth_dev_count_total(), 0);
}

static void exit_with_a_full_ring(void)
{
	nic.mbps = 20;
	if (stub_open() != 0)
		_exit(77);
	for (int i = 0; i < 1000; i++)
		stub_send(1000);
	shared->idle_at_ns = nic.idle_at_ns;
	exit(0);
}

static void an_exit_lets_the_ring_empty(void **)
{
	assert_in_range(shared->idle_at_ns, 1, shared->ended_at_ns);
}

/* --- a driver with a thread ----------------------------------------------------------------------- */

#define ROUNDS 100000

/* Returns not NULL if another thread was given one of its buffers. */
static void *use_pool(void *unused)
{
	struct rte_mbuf *frames[8];

	for (int i = 0; i < ROUNDS; i++) {
		if (rte_pktmbuf_alloc_bulk(nic.pool, frames, RTE_DIM(frames)) != 0)
			return &nic;
		for (size_t k = 0; k < RTE_DIM(frames); k++)
			if (frames[k]->data_len != 0)
				return &nic;
		rte_pktmbuf_free_bulk(frames, RTE_DIM(frames));
	}
	return unused;
}

static void a_driver_may_use_the_pool_from_its_own_thread(void **state)
{
	static const char *const drivers[] = {"net_virtio", "net_bnxt", "net_unheard_of"};

	for (size_t i = 0; i < RTE_DIM(drivers); i++, stub_close(state)) {
		unsigned available;
		pthread_t thread;
		void *result;

		nic.driver = drivers[i];
		open_port();
		assert_string_equal(rte_mempool_get_ops(nic.pool->ops_index)->name, "ring_mp_mc");
		send_and_drain(10);
		available = rte_mempool_avail_count(nic.pool);
		assert_int_equal(pthread_create(&thread, NULL, use_pool, NULL), 0);
		for (int k = 0; k < ROUNDS; k++)
			stub_send(10);
		pthread_join(thread, &result);
		assert_null(result);
		send_and_drain(10);
		assert_int_equal(rte_mempool_avail_count(nic.pool), available);
	}
}

static void recover_with(enum rte_eth_event_type result)
{
	const struct apus_dp_group group = {
		apus_dp_addr_v4((const uint8_t[]){239, 255, 0, 1}, 7400)};
	const uint64_t resets = stub_counter("port.resets");
	char list[512] = "";
	uint64_t taken;

	assert_int_equal(apus_dp_queue_join(queue, &group), 0);
	taken = nic.taken; /* with the report */
	stub_raise(RTE_ETH_EVENT_ERR_RECOVERING);
	AWAIT(strstr(stub_warning(), "is recovering"));
	nic.is_recovering = true;
	stub_send(10);
	assert_int_equal(nic.taken, taken);
	assert_int_equal(apus_dp_queue_leave(queue, &group), 0);
	assert_false(plugin->port_has_carrier(port));
	assert_int_equal(stub_counter("port.rx_errors"), 0);
	plugin->port_visit_nic(port, APUS_DP_NIC_PREFIX, list_stat, list);
	assert_int_equal(nic.forbidden_calls, 0);
	nic.is_recovering = false;
	nic.mac_end++;
	stub_raise(result);
	AWAIT(!*stub_warning());
	assert_int_equal(stub_counter("port.resets"), resets + 1);
	send_and_drain(10);
	assert_int_equal(nic.source_mac_end, nic.mac_end);
}

static void a_driver_is_left_alone_while_it_recovers(void **)
{
	nic.driver = "net_bnxt";
	open_port();
	recover_with(RTE_ETH_EVENT_RECOVERY_SUCCESS);
	assert_int_equal(nic.flushes, 1);
	assert_int_equal(nic.probes, 1);
	recover_with(RTE_ETH_EVENT_RECOVERY_FAILED);
	assert_int_equal(nic.probes, 2);
}

/* Returns the child's exit code. */
static int run_child(void (*run)(void))
{
	int status = 0;

	stub_reset(NULL);
	if (fork() == 0) {
		run();
		_exit(0);
	}
	wait(&status);
	return WEXITSTATUS(status);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, stub_reset, stub_close)

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		TEST(warnings_and_errors_are_logged),
		TEST(the_user_chooses_a_drivers_log_level),
		TEST(errors_are_counted_across_a_reset),
		TEST(a_long_frame_names_the_mtu),
		TEST(a_reset_brings_a_new_mac),
		TEST(a_reset_keeps_a_configured_mac),
		TEST(the_vlan_filter_admits_the_ports_vlan),
		TEST(a_vlan_works_without_the_filter),
		TEST(chains_are_enabled_only_if_a_writer_may_attach),
		TEST(a_close_lets_the_ring_empty),
		TEST(a_close_waits_for_a_nic_that_is_slower_than_its_link),
		TEST(a_close_gives_up_a_stalled_nic),
		TEST(an_exit_lets_the_ring_empty),
		TEST(a_driver_may_use_the_pool_from_its_own_thread),
		TEST(a_driver_is_left_alone_while_it_recovers),
	};

	library = argv[1];
	shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1,
		      0);
	if (argc != 2 || shared == MAP_FAILED ||
	    apus_dp_plugin_load(library, why, sizeof(why), &plugin) != 0)
		return 1;
	if (run_child(exit_with_a_full_ring) == 77)
		return 77;
	shared->ended_at_ns = apus_mono_now().ns;
	run_child(log_with_a_chosen_level);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
