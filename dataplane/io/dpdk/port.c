/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The ports of this process: one object a device, shared by all participants that name it. The list and what is done
 * at creation only is under one lock, which no thread takes that moves datagrams.
 */
#include "dataplane/io/dpdk/port.h"

#include "base/thread.h"
#include "dataplane/io/dpdk/capture.h"
#include "dataplane/io/dpdk/eal.h"
#include "dataplane/io/dpdk/log.h"
#include "dataplane/io/dpdk/memif.h"
#include "dataplane/io/dpdk/pcapng.h"
#include "dataplane/io/dpdk/region.h"

#include <apus/core.h>

#include <arpa/inet.h>
#include <pthread.h>
#include <rte_ethdev.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

/* Datagrams that all queues of a port may hold at least: a second participant on it wants some, too. */
#define HOLDS_MIN 512
/* Probes for our address, and how long each is waited for. */
#define PROBES   3
#define PROBE_NS (40 * APUS_NS_PER_MS)

pthread_mutex_t apus_dpdk_list_lock = PTHREAD_MUTEX_INITIALIZER;
static struct apus_dp_port *ports;
/* This process is a child, which has DPDK's state without its threads. */
static bool is_inherited;

/* --- the engine ----------------------------------------------------------------------------------- */

static void fill_engine(const struct apus_dpdk_settings *s, const struct apus_dpdk_link *l,
			const struct apus_dpdk_device *d, struct apus_ip_config *c)
{
	const uint32_t igmp = s->igmp_version ? s->igmp_version
					      : apus_dpdk_host_forced_version(&d->host, AF_INET);
	const uint32_t mld = s->igmp_version ? 1 + (s->igmp_version == 3)
					     : apus_dpdk_host_forced_version(&d->host, AF_INET6);

	apus_ip_config_default(c);
	memcpy(c->mac, d->mac, sizeof(c->mac));
	memcpy(c->ipv4, l->ipv4, sizeof(c->ipv4));
	c->ipv4_prefix_bits = l->has_ipv4 ? l->ipv4_bits : c->ipv4_prefix_bits;
	memcpy(c->ipv4_gateway, l->gateway, sizeof(c->ipv4_gateway));
	c->ipv6 = l->has_ipv6;
	memcpy(c->ipv6_global, l->ipv6, sizeof(c->ipv6_global));
	c->ipv6_prefix_bits = l->has_ipv6 ? l->ipv6_bits : c->ipv6_prefix_bits;
	c->vlan_id = l->vlan;
	c->igmp_version = igmp ? (uint8_t)igmp : c->igmp_version;
	c->mld_version = mld ? (uint8_t)mld : c->mld_version;
	c->mtu_bytes = d->mtu_bytes;
	c->multicast_ttl = s->multicast_ttl;
	c->accept_partial_checksums = s->accept_partial_checksums;
	c->udp_checksum = d->tx_offloads ? APUS_IP_UDP_HARDWARE : APUS_IP_UDP_SOFTWARE;
	/* Nothing changes a datagram that one process writes to memory and another reads from it. */
	if (strncmp(s->device, "net_memif", 9) == 0 && !s->udp_checksum)
		c->udp_checksum = APUS_IP_UDP_NONE;
	c->ipv4_checksum_hardware = d->tx_offloads != 0;
	c->group_count = APUS_DP_JOINED_MAX;
	c->fragment_min_bytes = 8; /* a router that fragments a fragment leaves short ones */
	c->reassembly_count = APUS_DPDK_ASSEMBLIES;
	c->reassembly_per_source_count = APUS_DPDK_ASSEMBLIES / 2;
	(void)!getrandom(&c->seed, sizeof(c->seed), GRND_NONBLOCK);
}

static int set_neighbours(const struct apus_dpdk_settings *s, struct apus_ip *ip, char *why,
			  size_t why_bytes)
{
	for (uint32_t i = 0; i < s->neighbour_count; i++) {
		struct apus_ip_endpoint e = apus_ip_endpoint_v4(s->neighbour[i].ipv4, 0);
		int rc = apus_ip_neighbour_set(ip, &e, s->neighbour[i].mac);

		if (rc != 0) {
			snprintf(why, why_bytes, "dpdk.neighbours: the one in place %u: %s", i + 1,
				 apus_strerror(rc));
			return rc;
		}
	}
	return 0;
}

static void note_own(struct apus_dp_port *port)
{
	for (uint32_t i = 0; i < port->settings.link_count; i++) {
		const struct apus_dpdk_link *l = &port->settings.links[i];

		if (l->has_ipv4)
			port->own[i][0] = apus_ip_endpoint_v4(l->ipv4, 0);
		if (l->has_ipv6)
			port->own[i][1] = apus_ip_endpoint_v6(l->ipv6, 0);
	}
}

static void add_setting(const char *name, int family, const uint8_t *address, uint32_t prefix_bits,
			char *why, size_t why_bytes)
{
	size_t used = strnlen(why, why_bytes);
	char text[INET6_ADDRSTRLEN], prefix[16] = "";

	if (prefix_bits)
		snprintf(prefix, sizeof(prefix), "/%u", prefix_bits);
	snprintf(why + used, why_bytes - used, "; %s is %s%s", name,
		 inet_ntop(family, address, text, sizeof(text)), prefix);
}

/* The engine says what is wrong with its addresses, but knows no names of settings. */
static void add_addresses(const struct apus_dpdk_link *l, char *why, size_t why_bytes)
{
	if (l->has_ipv4)
		add_setting("dpdk.address", AF_INET, l->ipv4, l->ipv4_bits, why, why_bytes);
	if (!apus_ip_all_zero(l->gateway, sizeof(l->gateway)))
		add_setting("dpdk.gateway", AF_INET, l->gateway, 0, why, why_bytes);
	if (l->has_ipv6)
		add_setting("dpdk.ipv6", AF_INET6, l->ipv6, l->ipv6_bits, why, why_bytes);
}

static int make_pair(struct apus_dp_port *port, uint16_t idx, char *why, size_t why_bytes)
{
	struct apus_dpdk_pair *pair = &port->pair[idx];
	uint32_t count = port->device.queue_count;
	int rc = 0;

	pair->port = port;
	pair->idx = idx;
	pair->device_id = port->device.id;
	pair->enters_kernel = apus_dpdk_device_enters_kernel(&port->device);
	pair->link_count = (uint8_t)port->settings.link_count;
	pair->has_chores = count > 1 || port->device.listener_fd >= 0 || pair->link_count > 1;
	pair->sockets = port->device.sockets[idx];
	pair->pool = port->device.pools[idx];
	pair->notices = aligned_alloc(APUS_CACHE_LINE, count * sizeof(pair->notices[0]));
	if (!pair->notices)
		return APUS_ENOMEM;
	for (uint32_t i = 0; i < count; i++)
		apus_dpdk_ring_init(&pair->notices[i].ring, APUS_DPDK_NOTICES);
	for (uint32_t i = 0; i < pair->link_count && rc == 0; i++) {
		const struct apus_dpdk_link *l = &port->settings.links[i];
		struct apus_ip_config c;

		fill_engine(&port->settings, l, &port->device, &c);
		c.sibling_count = count;
		c.sibling_idx = idx;
		rc = apus_ip_create(&c, why, why_bytes, &pair->engines[i]);
		if (rc == APUS_EINVAL && why_bytes)
			add_addresses(l, why, why_bytes);
	}
	return rc == 0 ? set_neighbours(&port->settings, pair->ip, why, why_bytes) : rc;
}

/* Whether our address is free on the link. A link that is not up, or comes up later, cannot be asked: then conflicts
 * are counted as they come. */
static int probe(struct apus_dp_port *port, char *why, size_t why_bytes)
{
	const struct apus_dpdk_link *l = &port->settings.links[0];
	char text[INET6_ADDRSTRLEN] = "";
	uint8_t mac[6];

	apus_dpdk_ring_init(&port->nic.ring, APUS_ARRAY_LENGTH(port->nic.copies));
	for (int i = 0; i < PROBES && apus_dpdk_device_is_up(&port->device) &&
			!apus_ip_rival(port->pair[0].ip, mac);
	     i++)
		apus_dpdk_port_probe(port, PROBE_NS);
	if (apus_ip_rival(port->pair[0].ip, mac)) {
		inet_ntop(l->has_ipv4 ? AF_INET : AF_INET6, l->has_ipv4 ? l->ipv4 : l->ipv6, text,
			  sizeof(text));
		snprintf(why, why_bytes,
			 "%s: %s is in use on this link, by %02x:%02x:%02x:%02x:%02x:%02x",
			 l->has_ipv4 ? "dpdk.address" : "dpdk.ipv6", text, mac[0], mac[1], mac[2],
			 mac[3], mac[4], mac[5]);
		return APUS_EEXIST;
	}
	for (uint32_t i = 0; i < port->device.queue_count; i++)
		for (uint32_t link = 0; link < port->settings.link_count; link++)
			apus_ip_tick(port->pair[i].engines[link], apus_mono_now());
	return 0;
}

/* --- opening and closing -------------------------------------------------------------------------- */

static struct apus_dp_port *find(const char *device)
{
	struct apus_dp_port *port = ports;

	while (port && strcmp(port->settings.device, device) != 0)
		port = port->next;
	return port;
}

static void destroy(struct apus_dp_port *port, bool has_device)
{
	apus_dpdk_capture_close(port);
	for (uint32_t i = 0; i < port->device.queue_count; i++)
		rte_pktmbuf_free_bulk(port->pair[i].tx, port->pair[i].tx_count);
	apus_dpdk_wanted_clear(&port->nic.wanted, &port->device);
	if (has_device)
		apus_dpdk_device_close(&port->device);
	for (int i = 0; i < APUS_DPDK_PLACES_MAX; i++) {
		rte_mempool_free(port->place[i].pool);
		free(port->place[i].large);
	}
	for (uint32_t i = 0; i < port->device.queue_count; i++) {
		for (uint32_t link = 0; link < port->settings.link_count; link++)
			apus_ip_destroy(port->pair[i].engines[link]);
		free(port->pair[i].notices);
	}
	free(port->members.at);
	free(port);
}

static void before_fork(void)
{
	pthread_mutex_lock(&apus_dpdk_list_lock);
}

static void after_fork(void)
{
	pthread_mutex_unlock(&apus_dpdk_list_lock);
}

static void in_child(void)
{
	for (struct apus_dp_port *port = ports; port && !is_inherited; port = port->next)
		apus_dpdk_device_disown(&port->device);
	apus_dpdk_pcapng_disown();
	is_inherited = true;
	after_fork();
}

static void watch_forks(void)
{
	pthread_atfork(before_fork, after_fork, in_child);
}

static int open_device(struct apus_dp_port *port, const struct apus_dpdk_eal_config *environment,
		       char *why, size_t why_bytes)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct apus_dpdk_fds before = apus_dpdk_fds_list();
	int rc = apus_dpdk_eal_start(environment, why, why_bytes);

	if (rc == 0) {
		pthread_once(&once, watch_forks); /* not earlier, because the start may fork */
		rc = apus_dpdk_device_open(&port->settings, port->hold_left, &before, why,
					   why_bytes, &port->device);
	}
	apus_dpdk_fds_free(&before);
	return rc;
}

/* DPDK's memory for the frames that rx.buffers and dpdk.rx_descriptors add. Without huge pages a frame takes whole
 * pages. AF_PACKET's MTU is not known yet, and with several queues its frames hold whole datagrams. */
static unsigned frames_mb(const struct apus_dpdk_settings *s, uint32_t hold_count)
{
	const uint32_t ring = rte_align32pow2(RTE_MAX(s->rx_descriptors, s->rx_descriptors_least));
	const uint32_t held = hold_count - 2 * HOLDS_MIN;

	if (s->is_af_packet)
		return held * (s->queue_count > 1 ? 64 : 20) / 1024;
	if (s->is_af_xdp)
		return 0;
	return (held + (ring > APUS_DPDK_DESCRIPTORS ? ring : 0)) * s->queue_count *
	       (s->mtu_bytes > RTE_ETHER_MTU ? 13 : 5) / 1024;
}

static int create(const struct apus_dpdk_settings *s, const struct apus_dp_port_config *config,
		  char *why, size_t why_bytes, struct apus_dp_port **port_out)
{
	struct apus_dpdk_eal_config environment = {
		.extra = config->eal,
		.user_count = config->user_count,
		.pci = s->is_pci ? s->device : NULL,
		.pci_arguments = s->arguments,
		.hugepages = s->hugepages,
		.more_ports = config->port_count > 1 ? config->port_count - 1 : 0,
		.pair_count = s->queue_count};
	struct apus_dp_port *port = aligned_alloc(APUS_CACHE_LINE, sizeof(*port));
	int rc;

	if (!port)
		return APUS_ENOMEM;
	memset(port, 0, sizeof(*port));
	port->settings = *s;
	port->references = 1;
	port->hold_left = 2 * (s->hold_count > HOLDS_MIN ? s->hold_count : HOLDS_MIN);
	environment.frames_mb = config->user_count ? 0 : frames_mb(s, port->hold_left);
	rc = open_device(port, &environment, why, why_bytes);
	if (rc != 0) {
		free(port);
		return rc;
	}
	note_own(port);
	for (uint16_t i = 0; i < s->queue_count && rc == 0; i++)
		rc = make_pair(port, i, why, why_bytes);
	if (rc == 0)
		rc = apus_dpdk_capture_open(port, why, why_bytes);
	if (rc == 0)
		rc = apus_dpdk_nic_program(port, why, why_bytes);
	if (rc == 0)
		rc = probe(port, why, why_bytes);
	if (rc == 0)
		rc = apus_dpdk_nic_watch(port, why, why_bytes);
	if (rc != 0) {
		destroy(port, true);
		return rc;
	}
	apus_dpdk_memif_watch(port);
	if (port->device.is_memif)
		apus_dpdk_memif_list_fds(s, &port->device.fds);
	*port_out = port;
	return 0;
}

/* One more user of a port that is open. */
static int share(struct apus_dp_port *port, const struct apus_dpdk_settings *s, char *why,
		 size_t why_bytes)
{
	struct apus_dpdk_settings same = *s;

	same.hold_count = port->settings.hold_count;
	same.rx_descriptors_least = port->settings.rx_descriptors_least;
	same.spares_host = port->settings.spares_host;
	same.never_attaches = port->settings.never_attaches;
	same.timestamps = port->settings.timestamps;
	if (memcmp(&same, &port->settings, sizeof(same)) != 0) {
		snprintf(why, why_bytes, "%s is open in this process with other settings%s",
			 s->device, port->references ? "" : ": both ends of a memif stay open");
		return APUS_EEXIST;
	}
	port->references++;
	return 0;
}

struct creation {
	const struct apus_dpdk_settings *settings;
	const struct apus_dp_port_config *config;
	char *why;
	size_t why_bytes;
	struct apus_dp_port *port;
	int result;
};

static uint32_t free_ifindex(void)
{
	return ports ? ports->ifindex + 1 : 1; /* the newest port has the highest */
}

/* Runs on a library thread, because drivers start threads too. */
static void *create_and_list(void *arg)
{
	struct creation *c = arg;

	c->result = create(c->settings, c->config, c->why, c->why_bytes, &c->port);
	if (c->result == 0) {
		c->port->ifindex = free_ifindex();
		c->port->next = ports;
		ports = c->port;
	}
	return NULL;
}

int apus_dpdk_port_open(const struct apus_dp_port_config *config, char *why, size_t why_bytes,
			struct apus_dp_port **port_out)
{
	struct apus_dpdk_settings s;
	struct apus_dp_port *port;
	int rc = apus_dpdk_settings_parse(config, why, why_bytes, &s);

	if (rc != 0)
		return rc;
	if (is_inherited) {
		snprintf(why, why_bytes, "DPDK was started before fork(): a child cannot use it");
		return APUS_ENOTSUP;
	}
	apus_dpdk_log_connect(config->log);
	pthread_mutex_lock(&apus_dpdk_list_lock);
	port = find(s.device);
	if (port) {
		rc = share(port, &s, why, why_bytes);
	} else {
		struct creation c = {&s, config, why, why_bytes, NULL, APUS_EIO};

		if (config->cores)
			apus_thread_set_default_cores(config->cores);
		if (apus_thread_run("apus-dpdk", create_and_list, &c) != 0)
			snprintf(why, why_bytes, "no thread to open %.100s on", s.device);
		port = c.port;
		rc = c.result;
	}
	pthread_mutex_unlock(&apus_dpdk_list_lock);
	if (rc == 0)
		*port_out = port;
	return rc;
}

/* Whether a port must not be closed. When both ends of a memif pair are closed in one process, the driver's own thread, told
 * of the one's end, still touches the other (DPDK 22.11: memif_disconnect() in the interrupt thread beside
 * memif_dev_close() frees rings that are in use). So a memif port stays as long as the process has another, which may be its
 * other end, and waits in the list for whoever opens it again. */
static bool must_stay(const struct apus_dp_port *port)
{
	bool stays = false;

	if (strncmp(port->settings.device, "net_memif", 9) != 0)
		return false;
	for (const struct apus_dp_port *other = ports; other && !stays; other = other->next)
		stays = other != port && strncmp(other->settings.device, "net_memif", 9) == 0;
	return stays;
}

void apus_dpdk_port_close(struct apus_dp_port *port)
{
	struct apus_dp_port **at = &ports;

	pthread_mutex_lock(&apus_dpdk_list_lock);
	if (--port->references == 0 && !must_stay(port)) {
		while (*at != port)
			at = &(*at)->next;
		*at = port->next;
		apus_dpdk_memif_unwatch(port);
		apus_dpdk_nic_unwatch(port);
		apus_dpdk_port_take(port);
		apus_dpdk_port_leave_all(port);
		apus_dpdk_port_give(port);
		apus_dpdk_linger(port);
		destroy(port, true);
	}
	pthread_mutex_unlock(&apus_dpdk_list_lock);
}

/* For a program that exits without destroying its participant. It runs after the destructor of
 * libapus, which sends the last samples: this library is loaded later, and in a static program the
 * priority decides. The lock may be this thread's, if exit() was called in a signal handler. */
__attribute__((destructor(101))) static void finish_ports(void)
{
	struct timespec limit;

	clock_gettime(CLOCK_REALTIME, &limit);
	limit.tv_sec++;
	if (is_inherited || pthread_mutex_timedlock(&apus_dpdk_list_lock, &limit) != 0)
		return;
	for (struct apus_dp_port *port = ports; port; port = port->next) {
		if (apus_dpdk_eal_is_ours())
			apus_dpdk_port_leave_at_exit(port);
		apus_dpdk_capture_flush(port);
		apus_dpdk_linger_at_exit(port);
	}
	pthread_mutex_unlock(&apus_dpdk_list_lock);
}

int apus_dpdk_port_netif(struct apus_dp_port *port, uint16_t family,
			 struct apus_dp_netif *netif_out)
{
	const struct apus_dpdk_settings *s = &port->settings;
	const struct apus_dpdk_link *l = &s->links[0];

	if (family == AF_INET6 ? !l->has_ipv6 : !l->has_ipv4)
		return APUS_ENODEV;
	memset(netif_out, 0, sizeof(*netif_out));
	snprintf(netif_out->name, sizeof(netif_out->name), "%.15s", s->device);
	netif_out->ifindex = port->ifindex;
	netif_out->family = family;
	memcpy(netif_out->ipv4, l->ipv4, sizeof(l->ipv4));
	memcpy(netif_out->ipv6, l->ipv6, sizeof(l->ipv6));
	netif_out->mtu_bytes = port->device.mtu_bytes;
	return 0;
}

int apus_dpdk_port_reserve(struct apus_dp_port *port, const uint16_t *udp_ports, uint32_t count)
{
	bool taken = false;

	apus_dpdk_port_take(port);
	for (uint32_t i = 0; i < count; i++)
		taken = taken || port->by_port[udp_ports[i]] != 0;
	for (uint32_t i = 0; i < count && !taken; i++)
		port->by_port[udp_ports[i]] = APUS_DPDK_RESERVED;
	apus_dpdk_port_give(port);
	return taken ? APUS_EADDRINUSE : 0;
}

void apus_dpdk_port_unreserve(struct apus_dp_port *port, const uint16_t *udp_ports, uint32_t count)
{
	apus_dpdk_port_take(port);
	for (uint32_t i = 0; i < count; i++)
		if (port->by_port[udp_ports[i]] == APUS_DPDK_RESERVED)
			port->by_port[udp_ports[i]] = 0;
	apus_dpdk_port_give(port);
}

/* --- regions ---------------------------------------------------------------------------------- */

struct apus_dp_region *apus_dpdk_queue_map(struct apus_dp_queue *queue, int fd, const void *base,
					   size_t bytes, uint32_t slot_count)
{
	struct apus_dp_port *port = ((struct apus_dpdk_queue *)queue)->port;
	struct apus_dp_region *region;

	pthread_mutex_lock(&apus_dpdk_list_lock);
	apus_dpdk_regions_sweep(&port->device);
	region = apus_dpdk_region_create(&port->device, fd, base, bytes, slot_count);
	apus_counter_add(&port->pair[0].counters.map_refused, !region);
	pthread_mutex_unlock(&apus_dpdk_list_lock);
	return region;
}

void apus_dpdk_queue_unmap(struct apus_dp_queue *queue, struct apus_dp_region *region)
{
	pthread_mutex_lock(&apus_dpdk_list_lock);
	apus_dpdk_region_give_up(region);
	apus_dpdk_regions_sweep(&((struct apus_dpdk_queue *)queue)->port->device);
	pthread_mutex_unlock(&apus_dpdk_list_lock);
}
