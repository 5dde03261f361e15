/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the transport treats a NIC as real drivers need it, and shares a process with an application
 * that runs DPDK itself.
 *
 * Method: this program starts EAL, and exports functions that the transport calls in place of DPDK's.
 * They make a null device look like a PCI NIC with the quirks of i40e, ice, iavf, ixgbe, ENA, gve,
 * mlx4 and mlx5, and record what the transport asks for. Exit 77 (skipped) where EAL cannot start.
 */
#define ALLOW_EXPERIMENTAL_API
#include "dataplane/io/plugin.h"

#include <apus/core.h>

#include <arpa/inet.h>
#include <dlfcn.h>
#include <net/if.h>
#include <rte_ethdev.h>
#include <rte_flow.h>
#include <rte_timer.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define ADDRESS "0000:3b:00.0"
#define VDEV    "net_null_nic" /* the port's name, which is not its address */
#define NODE    0
#define STUB    __attribute__((visibility("default")))
#define REAL(f) ((typeof(&(f)))dlsym(RTLD_NEXT, #f))

static const struct apus_dp_plugin *plugin;
static struct apus_dp_port *port;
static struct apus_dp_queue *queue;
static char why[512];

/* What a driver does differently from ixgbe, which is all zeros. */
static struct driver {
	const char *name;
	uint32_t refuses_above, cuts_at; /* its list of groups */
	int multicast_error;
	bool lacks_list, has_watchdog;
	uint16_t max_mtu, ring_size;
	unsigned ifindex; /* of the kernel's side */
} driver;

struct rte_flow {
	bool exists, is_untagged;
	struct rte_ipv4_hdr spec, last, mask;
	uint16_t udp_port;
};

/* The NIC. The transport's thread writes it during a reset, which the test awaits by a counter. */
static struct {
	uint16_t id;
	struct rte_eth_conf conf;
	struct rte_ether_addr groups[512];
	uint32_t group_count, rules, prepared, failing_resets;
	unsigned ring_node;
	uint64_t iova;
	rte_eth_dev_cb_fn on_reset;
	void *on_reset_argument;
	bool is_starting_eal;
	bool grants_huge_pages;
	_Atomic bool is_removed;
	_Atomic bool is_dead;
	struct rte_timer watchdog;
	bool is_isolated, is_started;
	uint32_t rebuilds; /* of all rules, as mlx5 does for each list */
	struct rte_flow flows[512];
	struct rte_mempool *pool;
	struct rte_mbuf *arriving;
} nic;

STUB int rte_eal_init(int argc, char **argv)
{
	static bool has_run;
	bool is_huge = false;

	if (nic.is_starting_eal)
		return REAL(rte_eal_init)(argc, argv);
	for (int i = 0; i < argc; i++)
		is_huge |= strcmp(argv[i], "--in-memory") == 0;
	rte_log(RTE_LOG_ERR, 0,
		has_run   ? "already called\n"
		: is_huge ? "huge cause\n"
			  : "cause\n");
	rte_log(RTE_LOG_ERR, 0, "Cannot init memory\n");
	rte_errno = has_run ? EALREADY : ENOMEM;
	has_run = true;
	return -1;
}

/* Huge pages are ordinary ones here, and present only if they are granted. */
STUB int mincore(void *, size_t, unsigned char *vec)
{
	*vec = nic.grants_huge_pages;
	return 0;
}

STUB void *mmap(void *addr, size_t len, int prot, int flags, int fd, off_t offset)
{
	return REAL(mmap)(addr, len, prot,
			  flags & MAP_HUGETLB ? MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE : flags,
			  fd, offset);
}

STUB int rte_eth_dev_is_removed(uint16_t)
{
	return nic.is_removed;
}

/* EAL asks too while it starts, and would then probe the devices of this host. */
STUB int rte_eal_has_pci(void)
{
	return !nic.is_starting_eal;
}

STUB int rte_eal_hotplug_add(const char *, const char *, const char *)
{
	int rc = nic.is_removed ? -ENODEV : REAL(rte_eal_hotplug_add)("vdev", VDEV, "no-rx=1");

	return rc ? rc : rte_eth_dev_get_port_by_name(VDEV, &nic.id);
}

STUB int rte_eal_hotplug_remove(const char *, const char *)
{
	nic.group_count = 0;
	return REAL(rte_eal_hotplug_remove)("vdev", VDEV);
}

STUB const char *rte_dev_name(const struct rte_device *)
{
	return "3b:00.0";
}

STUB int rte_eth_dev_info_get(uint16_t id, struct rte_eth_dev_info *info)
{
	int rc = REAL(rte_eth_dev_info_get)(id, info);

	info->driver_name = driver.name ? driver.name : "net_ixgbe";
	info->if_index = driver.ifindex;
	if (driver.max_mtu)
		info->max_mtu = driver.max_mtu;
	if (driver.ring_size)
		info->rx_desc_lim = info->tx_desc_lim =
			(struct rte_eth_desc_lim){driver.ring_size, driver.ring_size, 1};
	info->tx_offload_capa |= RTE_ETH_TX_OFFLOAD_MULTI_SEGS;
	info->flow_type_rss_offloads = RTE_ETH_RSS_FRAG_IPV4 | RTE_ETH_RSS_NONFRAG_IPV4_UDP |
				       RTE_ETH_RSS_NONFRAG_IPV4_TCP |
				       RTE_ETH_RSS_NONFRAG_IPV4_OTHER;
	return rc;
}

STUB int rte_eth_dev_socket_id(uint16_t)
{
	return NODE;
}

STUB int rte_eth_dev_get_mtu(uint16_t, uint16_t *mtu)
{
	*mtu = nic.conf.rxmode.mtu ? (uint16_t)nic.conf.rxmode.mtu : 4000;
	return 0;
}

STUB int rte_eth_dev_configure(uint16_t id, uint16_t rx, uint16_t tx,
			       const struct rte_eth_conf *conf)
{
	if (driver.max_mtu &&
	    (conf->rxmode.mtu ? conf->rxmode.mtu : RTE_ETHER_MTU) > driver.max_mtu)
		return -EINVAL;
	nic.conf = *conf;
	if (!nic.conf.rxmode.mtu)
		nic.conf.rxmode.mtu = RTE_ETHER_MTU;
	return REAL(rte_eth_dev_configure)(id, rx, tx, &(struct rte_eth_conf){0});
}

STUB int rte_eth_rx_queue_setup(uint16_t id, uint16_t idx, uint16_t count, unsigned node,
				const struct rte_eth_rxconf *conf, struct rte_mempool *pool)
{
	if (driver.ring_size && (count != driver.ring_size || pool->size <= 2u * count))
		return -EINVAL;
	if (idx == 0)
		nic.pool = pool;
	nic.ring_node = pool->socket_id == NODE ? node : (unsigned)SOCKET_ID_ANY;
	return REAL(rte_eth_rx_queue_setup)(id, idx, count, node, conf, pool);
}

static uint16_t prepare(void *, struct rte_mbuf **, uint16_t count)
{
	nic.prepared += count;
	return count;
}

/* The vector paths of ice take no shorter burst. */
static uint16_t receive(void *ring, struct rte_mbuf **frames, uint16_t count)
{
	if (!nic.arriving || count < 8 || ring != rte_eth_fp_ops[nic.id].rxq.data[0])
		return 0;
	frames[0] = nic.arriving;
	nic.arriving = NULL;
	return 1;
}

static void bark(struct rte_timer *, void *)
{
	if (atomic_exchange(&nic.is_dead, false))
		nic.on_reset(nic.id, RTE_ETH_EVENT_INTR_RESET, nic.on_reset_argument, NULL);
}

STUB int rte_eth_dev_stop(uint16_t id)
{
	if (driver.has_watchdog)
		rte_timer_stop_sync(&nic.watchdog);
	nic.is_started = false;
	return REAL(rte_eth_dev_stop)(id);
}

STUB int rte_eth_allmulticast_enable(uint16_t)
{
	return driver.multicast_error;
}

STUB int rte_eth_promiscuous_enable(uint16_t id)
{
	return rte_eth_allmulticast_enable(id);
}

STUB int rte_flow_isolate(uint16_t, int set, struct rte_flow_error *)
{
	if (nic.is_started)
		return -EBUSY;
	nic.is_isolated = set;
	return 0;
}

STUB int rte_eth_dev_start(uint16_t id)
{
	int rc = REAL(rte_eth_dev_start)(id);

	rte_eth_fp_ops[id].tx_pkt_prepare = prepare;
	rte_eth_fp_ops[id].rx_pkt_burst = receive;
	nic.is_started = true;
	if (driver.has_watchdog)
		rte_timer_reset(&nic.watchdog, rte_get_timer_hz() / 100, PERIODICAL, rte_lcore_id(),
				bark, NULL);
	return rc;
}

STUB int rte_eth_dev_set_mc_addr_list(uint16_t, struct rte_ether_addr *list, uint32_t count)
{
	if (driver.lacks_list)
		return -ENOTSUP;
	if (driver.refuses_above && count > driver.refuses_above)
		return -EINVAL;
	nic.rebuilds++;
	nic.group_count =
		RTE_MIN(count, driver.cuts_at ? driver.cuts_at : (uint32_t)RTE_DIM(nic.groups));
	memcpy(nic.groups, list, nic.group_count * sizeof(list[0]));
	return 0;
}

STUB struct rte_flow *rte_flow_create(uint16_t, const struct rte_flow_attr *,
				      const struct rte_flow_item pattern[],
				      const struct rte_flow_action[], struct rte_flow_error *)
{
	const struct rte_flow_item_ipv4 *spec = pattern[2].spec, *mask = pattern[2].mask;
	const struct rte_flow_item_ipv4 *last = pattern[2].last ? pattern[2].last : spec;
	const struct rte_flow_item_eth *link = pattern[0].mask;
	const struct rte_flow_item_udp *udp = pattern[3].spec;
	struct rte_flow *flow = nic.flows;

	if (mask->hdr.fragment_offset && !driver.name)
		return NULL;
	/* mlx5 matches no fragment, or all. */
	if (spec->hdr.fragment_offset &&
	    (spec->hdr.fragment_offset != htons(1) || last->hdr.fragment_offset != htons(0x3fff)))
		return NULL;
	while (flow->exists)
		if (++flow == nic.flows + RTE_DIM(nic.flows))
			return NULL;
	*flow = (struct rte_flow){
		true,
		link && link->hdr.ether_type,
		spec->hdr,
		last->hdr,
		mask->hdr,
		pattern[3].type == RTE_FLOW_ITEM_TYPE_UDP ? ntohs(udp->hdr.dst_port) : 0};
	nic.rules++;
	return flow;
}

STUB int rte_flow_destroy(uint16_t, struct rte_flow *flow, struct rte_flow_error *)
{
	flow->exists = false;
	nic.rules--;
	return 0;
}

STUB int rte_eth_dev_callback_register(uint16_t id, enum rte_eth_event_type event,
				       rte_eth_dev_cb_fn callback, void *argument)
{
	if (event == RTE_ETH_EVENT_INTR_RESET) {
		nic.on_reset = callback;
		nic.on_reset_argument = argument;
	}
	return REAL(rte_eth_dev_callback_register)(id, event, callback, argument);
}

STUB int rte_eth_dev_reset(uint16_t id)
{
	rte_eth_dev_stop(id);
	nic.group_count = 0;
	if (!nic.failing_resets)
		return 0;
	nic.failing_resets--;
	return -EIO;
}

STUB int rte_dev_dma_map(struct rte_device *, void *, uint64_t iova, size_t bytes)
{
	nic.iova = iova + bytes;
	return 0;
}

STUB int rte_dev_dma_unmap(struct rte_device *, void *, uint64_t, size_t)
{
	return 0;
}

static int open_port(void)
{
	struct apus_dp_port_config config = {.device = ADDRESS,
					     .eal = "",
					     .address = "10.9.0.1/24",
					     .gateway = "",
					     .ipv6 = "",
					     .mac = "",
					     .neighbours = "",
					     .multicast_ttl = 1,
					     .hugepages = true,
					     .poll_period_ns = APUS_NS_PER_MS,
					     .queue_count = 2};
	struct apus_dp_queue_config queue_config;
	int rc = plugin->port_open(&config, why, sizeof(why), &port);

	apus_dp_queue_config_default(&queue_config);
	return rc ? rc : plugin->queue_open(port, &queue_config, why, sizeof(why), &queue);
}

static void close_port(void)
{
	apus_dp_queue_close(queue);
	plugin->port_close(port);
}

static uint64_t counter(const char *name)
{
	struct apus_dp_port_stat stat;

	for (uint32_t i = 0; plugin->port_stat(port, i, &stat); i++)
		if (strcmp(stat.name, name) == 0)
			return stat.value;
	return UINT64_MAX;
}

static bool listens_to_discovery(void)
{
	for (uint32_t i = 0; i < nic.group_count; i++)
		if (memcmp(nic.groups[i].addr_bytes, "\x01\x00\x5e\x7f\x00\x01", 6) == 0)
			return true;
	return false;
}

static void a_nic_is_set_up_as_its_driver_needs(void **)
{
	const struct apus_dp_group group = {
		apus_dp_addr_v4((const uint8_t[]){239, 255, 0, 1}, 7400)};
	struct apus_dp_netif netif;
	FILE *log = rte_log_get_stream();

	assert_int_equal(open_port(), 0);
	assert_ptr_equal(rte_log_get_stream(), log);
	assert_int_equal(rte_eth_dev_count_avail(),
			 0); /* the application does not see an owned port */
	assert_int_equal(plugin->port_netif(port, AF_INET, &netif), 0);
	assert_int_equal(netif.mtu_bytes, 4000);
	assert_int_equal(nic.conf.rxmode.mtu, 4000);
	assert_int_equal(nic.ring_node, NODE);
	assert_true(nic.conf.rx_adv_conf.rss_conf.rss_hf & RTE_ETH_RSS_NONFRAG_IPV4_UDP);
	assert_int_equal(nic.rules, 1);
	assert_true(nic.prepared > 0); /* the probes for our address */
	assert_int_equal(nic.prepared, counter("port.tx_frames"));
	assert_false(listens_to_discovery());
	assert_int_equal(apus_dp_queue_join(queue, &group), 0);
	assert_true(listens_to_discovery());
	assert_int_equal(apus_dp_queue_leave(queue, &group), 0);
	assert_false(listens_to_discovery());
	close_port();
	assert_int_equal(rte_eth_dev_count_total(), 0);
}

static void a_nic_comes_back_after_a_reset(void **)
{
	const struct apus_dp_group group = {
		apus_dp_addr_v4((const uint8_t[]){239, 255, 0, 1}, 7400)};
	struct apus_dp_tx tx = {.to = group.group, .iov_count = 1, .iov = {{"ping", 4}}};
	uint64_t sent;

	assert_int_equal(open_port(), 0);
	assert_int_equal(apus_dp_queue_join(queue, &group), 0);
	nic.failing_resets = 1;
	nic.on_reset(nic.id, RTE_ETH_EVENT_INTR_RESET, nic.on_reset_argument, NULL);
	while (counter("port.resets") == 0)
		usleep(1000);
	while (plugin->port_warning(port, why, sizeof(why)))
		usleep(1000);
	assert_true(listens_to_discovery());
	assert_int_equal(nic.rules, 1);
	sent = nic.prepared;
	assert_int_equal(apus_dp_queue_tx(queue, &tx, 1), 1);
	assert_true(nic.prepared > sent);
	close_port();
}

static void a_nic_comes_back_after_its_removal(void **)
{
	const struct apus_dp_group group = {
		apus_dp_addr_v4((const uint8_t[]){239, 255, 0, 1}, 7400)};
	struct apus_dp_tx tx = {.to = group.group, .iov_count = 1, .iov = {{"ping", 4}}};
	struct apus_dp_rx rx;
	uint64_t sent;

	assert_int_equal(open_port(), 0);
	nic.is_removed = true;
	while (!plugin->port_warning(port, why, sizeof(why)))
		usleep(1000);
	assert_non_null(strstr(why, "is gone"));
	assert_int_equal(apus_dp_queue_join(queue, &group), 0);
	assert_int_equal(apus_dp_queue_rx(queue, 1, &rx), 0);
	apus_dp_queue_tx(queue, &tx, 1);
	nic.is_removed = false;
	while (plugin->port_warning(port, why, sizeof(why)))
		usleep(1000);
	assert_true(counter("port.tx_refused") > 0);
	assert_true(listens_to_discovery());
	assert_int_equal(nic.rules, 1);
	sent = counter("port.tx_frames");
	apus_dp_queue_tx(queue, &tx, 1);
	while (counter("port.tx_frames") == sent)
		usleep(1000);
	close_port();
}

static void open_as(struct driver kind)
{
	driver = kind;
	nic.rebuilds = nic.conf.rxmode.mtu = 0;
	if (open_port() != 0)
		fail_msg("%s", why);
}

static int close_driver(void **)
{
	if (nic.is_started)
		close_port();
	driver = (struct driver){0};
	nic.conf.rxmode.mtu = 0;
	return (int)nic.rules;
}

/* Group 1 is discovery's. */
static int change_group(uint32_t number, bool joins)
{
	const struct apus_dp_group group = {apus_dp_addr_v4(
		(const uint8_t[]){239, 255, (uint8_t)(number >> 8), (uint8_t)number}, 7400)};

	return joins ? apus_dp_queue_join(queue, &group) : apus_dp_queue_leave(queue, &group);
}

static void expect_warning(const char *text)
{
	if (!plugin->port_warning(port, why, sizeof(why)))
		why[0] = '\0';
	if (text ? !strstr(why, text) : why[0])
		fail_msg("the warning is '%s'", why);
}

static void a_short_list_of_groups_is_filled_and_reported(void **state)
{
	static const struct {
		struct driver driver;
		uint32_t listed;
		const char *warning;
	} cases[] = {
		{{"net_iavf", .refuses_above = 64}, 64, "only 64 multicast groups"},
		{{"net_ixgbe_vf", .cuts_at = 30, .multicast_error = -ENOTSUP},
		 30,
		 "only 30 multicast groups, and the others do not arrive"},
		{{"net_unlimited", .multicast_error = -EPERM}, 301, NULL},
		{{"net_ice", .lacks_list = true}, 0, NULL},
		{{"net_gve", .lacks_list = true, .multicast_error = -ENOTSUP}, 0, NULL},
	};

	for (size_t i = 0; i < RTE_DIM(cases); i++) {
		open_as(cases[i].driver);
		for (uint32_t number = 1; number <= 300; number++)
			assert_int_equal(change_group(number, true), 0);
		assert_int_equal(nic.group_count, cases[i].listed);
		assert_int_equal(listens_to_discovery(), cases[i].listed > 0);
		expect_warning(cases[i].warning);
		for (uint32_t number = 2; number < 300; number++)
			assert_int_equal(change_group(number, false), 0);
		expect_warning(NULL);
		if (cases[i].listed)
			assert_memory_equal(&nic.groups[2], "\x01\x00\x5e\x7f\x01\x2c", 6);
		close_driver(state);
	}
}

static bool reaches_port(const char *address, uint16_t udp_port, uint16_t fragment, bool is_tagged)
{
	for (const struct rte_flow *f = nic.flows; f < nic.flows + RTE_DIM(nic.flows); f++) {
		const uint16_t bits = fragment & ntohs(f->mask.fragment_offset);

		if (f->exists && !(is_tagged && f->is_untagged) &&
		    (inet_addr(address) & f->mask.dst_addr) == f->spec.dst_addr &&
		    bits >= ntohs(f->spec.fragment_offset) &&
		    bits <= ntohs(f->last.fragment_offset) &&
		    (!f->udp_port || f->udp_port == udp_port))
			return true;
	}
	return !nic.is_isolated;
}

/* A veth stands for the kernel's side of the NIC. */
static void mlx5_leaves_the_host_its_traffic(void **)
{
	struct sockaddr_in own = {AF_INET, htons(7400), {inet_addr("10.9.0.1")}};
	struct apus_dp_rx rx;
	uint32_t count = 0;
	int fd;

	if (unshare(CLONE_NEWNET) != 0)
		skip();
	assert_int_equal(
		system("ip link add mlx up type veth peer name far && ip link set far up && ip addr add 10.9.0.2/24 dev far"),
		0);
	open_as((struct driver){"mlx5_pci", .refuses_above = 127,
				.ifindex = if_nametoindex("mlx")});
	while (count < 200)
		assert_int_equal(change_group(++count, true), 0);
	assert_false(reaches_port("10.9.0.9", queue->unicast_port, 0, false));
	assert_false(reaches_port("239.255.0.200", 319, 0, false));
	assert_false(reaches_port("239.255.0.200", 7400, 0, true));
	assert_true(reaches_port("239.255.0.200", 7400, 0, false));
	assert_true(reaches_port("239.255.0.200", 0, 185, false));
	assert_true(reaches_port("10.9.0.1", 0, 185, false));
	assert_int_equal(system("ip maddr show dev mlx | grep -q 01:00:5e:7f:00:c8"), 0);
	assert_int_equal(change_group(200, false), 0);
	assert_false(reaches_port("239.255.0.200", 7400, 0, false));
	assert_int_equal(nic.rebuilds, 0);

	fd = socket(AF_INET, SOCK_DGRAM, 0);
	while (counter("ip.rx.arp") == 0) { /* ARP goes to the kernel, and the port gets a copy */
		sendto(fd, "", 0, MSG_DONTWAIT, (struct sockaddr *)&own, sizeof(own));
		usleep(1000);
		apus_dp_queue_rx(queue, 1, &rx);
	}
	close(fd);
	while (change_group(count, true) == 0)
		count++;
	while (plugin->port_warning(port, why, sizeof(why)) && strstr(why, "carrier"))
		usleep(1000);
	expect_warning("refused the rule");
}

static void mlx4_warns_of_the_hosts_traffic(void **)
{
	open_as((struct driver){"net_mlx4", .ifindex = 1});
	expect_warning("takes all traffic");
}

/* The second death shows that the timer also runs after a reset. */
static void ena_notices_a_dead_device(void **state)
{
	const unsigned lcores = rte_lcore_count();

	rte_timer_subsystem_init();
	rte_timer_init(&nic.watchdog);
	open_as((struct driver){"net_ena", .has_watchdog = true});
	for (uint64_t deaths = 1; deaths <= 2; deaths++) {
		nic.is_dead = true;
		for (int i = 0; i < 3000 && counter("port.resets") < deaths; i++)
			usleep(10000);
		assert_int_equal(counter("port.resets"), deaths);
	}
	close_driver(state);
	assert_int_equal(rte_lcore_count(), lcores);
}

static void gve_has_its_own_mtu_and_ring_size(void **)
{
	struct apus_dp_netif netif;

	open_as((struct driver){"net_gve", .max_mtu = 1460, .ring_size = 2048});
	assert_int_equal(plugin->port_netif(port, AF_INET, &netif), 0);
	assert_int_equal(netif.mtu_bytes, 1460);
}

static void gve_splits_a_long_frame(void **)
{
	uint8_t frame[3042] = {0x01, 0x00, 0x5e, 0x7f, 0, 1, 2, 0, 0, 0, 0, 2, 0x08};
	struct rte_ipv4_hdr ip = {.version_ihl = 0x45,
				  .total_length = htons(3028),
				  .time_to_live = 1,
				  .next_proto_id = IPPROTO_UDP,
				  .src_addr = inet_addr("10.9.0.2"),
				  .dst_addr = inet_addr("239.255.0.1")};
	const struct rte_udp_hdr udp = {htons(7400), htons(7400), htons(3008)};
	struct rte_mbuf *parts[2];
	struct apus_dp_rx rx;

	ip.hdr_checksum = rte_ipv4_cksum(&ip);
	memcpy(frame + 14, &ip, sizeof(ip));
	memcpy(frame + 34, &udp, sizeof(udp));
	for (size_t i = 42; i < sizeof(frame); i++)
		frame[i] = (uint8_t)(i % 251);
	open_as((struct driver){"net_gve"});
	assert_int_equal(change_group(1, true), 0);
	for (size_t i = 0; i < 2; i++) {
		parts[i] = rte_pktmbuf_alloc(nic.pool);
		parts[i]->pkt_len = parts[i]->data_len = sizeof(frame) / 2;
		memcpy(rte_pktmbuf_mtod(parts[i], void *), frame + i * sizeof(frame) / 2,
		       sizeof(frame) / 2);
	}
	rte_pktmbuf_chain(parts[0], parts[1]);
	nic.arriving = parts[0];
	assert_int_equal(apus_dp_queue_rx(queue, 1, &rx), 1);
	assert_int_equal(rx.length, 3000);
	assert_memory_equal(rx.bytes, frame + 42, 3000);
}

static void slots_are_mapped_within_39_bits(void **)
{
	const size_t bytes = 65536;
	int fd = memfd_create("slots", 0);
	struct apus_dp_region *region;
	void *slots;

#ifdef __SANITIZE_ADDRESS__
	skip(); /* the sanitizer's shadow memory takes that range */
#endif
	assert_int_equal(ftruncate(fd, (off_t)bytes), 0);
	slots = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	assert_int_equal(open_port(), 0);
	region = queue->ops->map(queue, fd, slots, bytes, 1);
	assert_non_null(region);
	assert_in_range(nic.iova, 1, UINT64_C(1) << 39);
	queue->ops->unmap(queue, region);
	close_port();
	munmap(slots, bytes);
	close(fd);
}

static void start_as_the_application(struct rte_mempool *pool)
{
	assert_int_equal(rte_eth_dev_configure(nic.id, 1, 1, &(struct rte_eth_conf){0}), 0);
	assert_int_equal(rte_eth_rx_queue_setup(nic.id, 0, 64, 0, NULL, pool), 0);
	assert_int_equal(rte_eth_tx_queue_setup(nic.id, 0, 64, 0, NULL), 0);
	assert_int_equal(rte_eth_dev_start(nic.id), 0);
}

static void the_applications_port_is_left_to_it(void **)
{
	struct rte_mempool *pool = rte_pktmbuf_pool_create("own", 127, 0, 0, 2176, SOCKET_ID_ANY);
	struct rte_eth_dev_owner owner = {.name = "router"};

	assert_int_equal(rte_eal_hotplug_add("pci", ADDRESS, ""), 0);
	start_as_the_application(pool);
	assert_int_equal(open_port(), APUS_EEXIST);
	assert_non_null(strstr(why, "the application has started"));
	assert_int_equal(rte_eth_dev_configure(nic.id, 1, 1, &nic.conf),
			 -EBUSY); /* it still runs */
	assert_int_equal(rte_eth_dev_stop(nic.id), 0);

	assert_int_equal(rte_eth_dev_owner_new(&owner.id), 0);
	assert_int_equal(rte_eth_dev_owner_set(nic.id, &owner), 0);
	assert_int_equal(open_port(), APUS_EEXIST);
	assert_non_null(strstr(why, "router"));
	assert_int_equal(rte_eth_dev_owner_unset(nic.id, owner.id), 0);

	for (int i = 0; i < 2; i++) {
		assert_int_equal(open_port(), 0);
		close_port();
		assert_int_equal(rte_eth_dev_count_avail(), 1);
	}
	start_as_the_application(pool);
}

/* In a child, whose /sys has one free page of 1 GiB, the transport starts EAL twice in vain. */
static int fail_to_start(void)
{
	const char *wanted = nic.grants_huge_pages
				     ? "DPDK does not start: huge cause (Cannot init memory)"
				     : "DPDK does not start: cause (Cannot init memory)";
	FILE *file;

	if (unshare(CLONE_NEWNS) != 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
	    mount("tmpfs", "/sys/kernel/mm", "tmpfs", 0, NULL) != 0)
		return 77;
	mkdir("/sys/kernel/mm/hugepages", 0700);
	mkdir("/sys/kernel/mm/hugepages/hugepages-1048576kB", 0700);
	file = fopen("/sys/kernel/mm/hugepages/hugepages-1048576kB/free_hugepages", "w");
	fputs("1\n", file);
	fclose(file);
	for (int i = 0; i < 2; i++)
		if (open_port() == 0 || strcmp(why, wanted) != 0)
			return fprintf(stderr, "%s\n", why) > 0;
	return 0;
}

static int start_status;

static void a_failed_start_names_its_cause(void **)
{
	if (WIFEXITED(start_status) && WEXITSTATUS(start_status) == 77)
		skip();
	assert_int_equal(start_status, 0);
}

int main(int argc, char **argv)
{
	char *eal[] = {"test",     "--no-huge",      "--no-shconf",
		       "--no-pci", "--no-telemetry", "-m",
		       "160",      "--iova-mode=va", "--log-level=critical"};
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_failed_start_names_its_cause),
		cmocka_unit_test(a_nic_is_set_up_as_its_driver_needs),
		cmocka_unit_test(a_nic_comes_back_after_a_reset),
		cmocka_unit_test(a_nic_comes_back_after_its_removal),
		cmocka_unit_test_teardown(a_short_list_of_groups_is_filled_and_reported,
					  close_driver),
		cmocka_unit_test_teardown(mlx5_leaves_the_host_its_traffic, close_driver),
		cmocka_unit_test_teardown(mlx4_warns_of_the_hosts_traffic, close_driver),
		cmocka_unit_test_teardown(ena_notices_a_dead_device, close_driver),
		cmocka_unit_test_teardown(gve_has_its_own_mtu_and_ring_size, close_driver),
		cmocka_unit_test_teardown(gve_splits_a_long_frame, close_driver),
		cmocka_unit_test(slots_are_mapped_within_39_bits),
		cmocka_unit_test(the_applications_port_is_left_to_it),
	};

	if (argc != 2 || apus_dp_plugin_load(argv[1], why, sizeof(why), &plugin) != 0)
		return 1;
	for (int i = 0; i < 2 && start_status == 0; i++) {
		nic.grants_huge_pages = i;
		if (fork() == 0)
			_exit(fail_to_start());
		wait(&start_status);
	}
	nic.is_starting_eal = true;
	if (rte_eal_init(RTE_DIM(eal), eal) < 0)
		return 77;
	nic.is_starting_eal = false;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
