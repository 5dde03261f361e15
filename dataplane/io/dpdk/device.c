/* SPDX-License-Identifier: Apache-2.0 */
/* Opening a DPDK port: see device.h. */
#include "dataplane/io/dpdk/device.h"

#include "dataplane/io/dpdk/eal.h"
#include "dataplane/io/dpdk/kernel/fanout.h"
#include "dataplane/io/dpdk/kernel/listener.h"
#include "dataplane/io/dpdk/kernel/privileges.h"
#include "dataplane/io/dpdk/log.h"
#include "dataplane/io/dpdk/memif.h"
#include "dataplane/io/dpdk/pci.h"
#include "dataplane/io/dpdk/region.h"

#include <apus/core.h>

#include <errno.h>
#include <pthread.h>
#include <rte_dev.h>
#include <rte_devargs.h>
#include <rte_errno.h>
#include <rte_ethdev.h>
#include <rte_flow.h>
#include <rte_mbuf.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/random.h>
#include <unistd.h>

/* Link header and tag in front of an IP packet. */
#define LINK_BYTES (RTE_ETHER_HDR_LEN + RTE_VLAN_HLEN)
/* What drivers of cards want room for beyond that: further tags, virtio's header. */
#define CARD_EXTRA_BYTES 32
/* The AF_XDP driver wants so many buffers to be free when it starts. */
#define FRAMES_MIN 4096
/* It gives the kernel so many buffers to receive into, whatever the size of the ring. */
#define AF_XDP_FILL_FRAMES 2048u
/* It also takes the pool for one run of buffers without gaps, while a pool without huge pages never lets a buffer cross
 * a page: buffers outside what it thinks is the pool are lost. So a buffer with its heads (64 + 128 bytes) fills a page. */
#define AF_XDP_ROOM_BYTES (4096 - 64 - 128)
/* The kernel frees the queue of an AF_XDP socket some time after that is closed, and until then the
 * driver fails without saying why. It is tried again so often, after a pause that doubles. */
#define AF_XDP_RETRIES  4
#define AF_XDP_RETRY_MS 25
/* What the kernel puts in front of a frame, and a link header with its tag behind that. */
#define AF_PACKET_HEADER_BYTES 128
/* How long a card's link is waited for (a choice: copper negotiates for seconds), in what steps. */
#define LINK_WAIT_MS 5000
#define LINK_STEP_MS 20
/* The speed that is assumed where a driver reports none. */
#define GUESSED_MBPS 1000

struct reason {
	char *text;
	size_t bytes;
	const char *device;
};

/* Says what failed, and what DPDK said last. */
static int fail(struct reason why, const char *what, int error)
{
	const char *log = apus_dpdk_eal_last_log();

	snprintf(why.text, why.bytes, "%.100s: %s: %s%s%s", why.device, what,
		 rte_strerror(error < 0 ? -error : error), log[0] ? ": " : "", log);
	switch (error < 0 ? -error : error) {
	case ENODEV:
	case ENOENT: return APUS_ENODEV;
	case ENOMEM: return APUS_ENOMEM;
	case EPERM:
	case EACCES: return APUS_EPERM;
	default: return APUS_EIO;
	}
}

/* --- configuration -------------------------------------------------------------------------------- */

/* Interfaces made of memory have none, and that of a tap device is the kernel's, which is at its
 * other end: a local, random one then. */
static void read_mac(struct apus_dpdk_device *d)
{
	struct rte_ether_addr mac = {0};

	if (d->has_mac)
		return;
	(void)rte_eth_macaddr_get(d->id, &mac);
	if (!rte_is_valid_assigned_ether_addr(&mac) || d->is_tap) {
		(void)!getrandom(mac.addr_bytes, sizeof(mac.addr_bytes), GRND_NONBLOCK);
		mac.addr_bytes[0] = 0x02;
	}
	memcpy(d->mac, mac.addr_bytes, sizeof(d->mac));
}

/* AF_PACKET's driver says 1,500 whatever the interface has, and carries what fits its ring. */
static uint32_t read_mtu(const struct apus_dpdk_device *d)
{
	uint32_t host = d->is_af_packet ? apus_dpdk_host_mtu(&d->host) : 0;
	uint16_t mtu = 1500;

	if (host)
		return RTE_MIN(host, d->room_bytes - RTE_PKTMBUF_HEADROOM - AF_PACKET_HEADER_BYTES);
	(void)rte_eth_dev_get_mtu(d->id, &mtu);
	return mtu;
}

/* The device's MTU, or what is wanted instead: smaller is our affair, larger the driver's. */
static int settle_mtu(struct apus_dpdk_device *d, uint32_t wanted, struct reason why)
{
	uint32_t mtu = d->found_mtu_bytes;
	int rc;

	d->mtu_bytes = wanted ? wanted : mtu;
	if (d->mtu_bytes < APUS_DPDK_MTU_MIN_BYTES) {
		snprintf(why.text, why.bytes, "dpdk.mtu: %u is below 576", d->mtu_bytes);
		return APUS_EINVAL;
	}
	if (d->mtu_bytes <= mtu)
		return 0;
	rc = rte_eth_dev_set_mtu(d->id, (uint16_t)d->mtu_bytes);
	if (rc == 0)
		return 0;
	fail(why, "dpdk.mtu: larger than the device's, which refuses to change it", rc);
	return APUS_EINVAL;
}

/* What no flow rule matches is spread by addresses where the device can: fragments have no ports, and
 * a stream is best kept in one queue. i40e hashes a whole UDP datagram only if UDP is asked for, and
 * then by its ports too. The fragments of a datagram still share a queue. */
static void spread(const struct apus_dpdk_device *d, const struct rte_eth_dev_info *info,
		   struct rte_eth_conf *conf)
{
	uint64_t wanted = RTE_ETH_RSS_IP;

	if (!(info->flow_type_rss_offloads & RTE_ETH_RSS_IPV4))
		wanted |= RTE_ETH_RSS_NONFRAG_IPV4_UDP | RTE_ETH_RSS_NONFRAG_IPV6_UDP;
	if (d->queue_count == 1 || !(info->flow_type_rss_offloads & wanted))
		return;
	conf->rxmode.mq_mode = RTE_ETH_MQ_RX_RSS;
	conf->rx_adv_conf.rss_conf.rss_hf = info->flow_type_rss_offloads & wanted;
}

/* Without an IOMMU a card would need slots that never move and are physically contiguous. Other
 * virtual devices have memory of their own, hand chains on as they are, or have cards behind
 * them. */
static bool can_attach(const struct apus_dpdk_device *d, const struct rte_eth_dev_info *info)
{
	uint16_t chain_max = info->tx_desc_lim.nb_mtu_seg_max; /* 0: the driver does not say */

	return (info->tx_offload_capa & RTE_ETH_TX_OFFLOAD_MULTI_SEGS) &&
	       (chain_max == 0 || chain_max >= APUS_DPDK_CHAIN_MAX) &&
	       (d->is_pci ? rte_eal_iova_mode() == RTE_IOVA_VA : d->is_af_packet);
}

/* Configuring sets the device's MTU, by default to 1,500. It gets the one that it had, or the smaller
 * one that is wanted, so that its frames fit our buffers. */
static int configure(struct apus_dpdk_device *d, uint32_t wanted_mtu, struct reason why)
{
	const uint64_t sums = RTE_ETH_TX_OFFLOAD_IPV4_CKSUM | RTE_ETH_TX_OFFLOAD_UDP_CKSUM;
	const uint64_t checks = RTE_ETH_RX_OFFLOAD_IPV4_CKSUM | RTE_ETH_RX_OFFLOAD_UDP_CKSUM;
	struct rte_eth_conf conf = {0};
	struct rte_eth_dev_info info;
	int rc = rte_eth_dev_info_get(d->id, &info);

	if (rc != 0)
		return fail(why, "no information", rc);
	/* Both or none: what a driver does to half a header is not worth knowing. */
	d->tx_offloads = (info.tx_offload_capa & sums) == sums ? sums : 0;
	/* Chains rule out the vector transmit paths of ice and iavf. */
	d->attaches = !d->never_attaches && can_attach(d, &info);
	d->card = d->is_pci ? info.device : NULL;
	conf.txmode.offloads = d->tx_offloads | (d->attaches ? RTE_ETH_TX_OFFLOAD_MULTI_SEGS : 0);
	conf.rxmode.offloads = info.rx_offload_capa & checks;
	d->filters_vlan = d->has_vlan && !d->is_isolated &&
			  (info.rx_offload_capa & RTE_ETH_RX_OFFLOAD_VLAN_FILTER);
	if (d->filters_vlan)
		conf.rxmode.offloads |= RTE_ETH_RX_OFFLOAD_VLAN_FILTER;
	if (d->wants_nic_times)
		conf.rxmode.offloads |= info.rx_offload_capa & RTE_ETH_RX_OFFLOAD_TIMESTAMP;
	if (d->queue_count > info.max_rx_queues || d->queue_count > info.max_tx_queues) {
		snprintf(why.text, why.bytes, "dpdk.queues: %s has %u queue pairs at most", d->name,
			 info.max_rx_queues < info.max_tx_queues ? info.max_rx_queues
								 : info.max_tx_queues);
		return APUS_EINVAL;
	}
	if (!d->is_af_packet)
		conf.rxmode.mtu = wanted_mtu ? RTE_MIN(d->found_mtu_bytes,
						       RTE_MAX(wanted_mtu, (uint32_t)RTE_ETHER_MTU))
					     : d->found_mtu_bytes;
	spread(d, &info, &conf);
	rc = rte_eth_dev_configure(d->id, (uint16_t)d->queue_count, (uint16_t)d->queue_count,
				   &conf);
	if (rc == -EBUSY) {
		d->is_borrowed = true;
		snprintf(
			why.text, why.bytes,
			"dpdk.port: the application has started %s; stop it, or give Apus another port",
			d->name);
		return APUS_EEXIST;
	}
	if (rc != 0)
		return fail(why, "configuration refused", rc);
	d->rx_descriptors = d->tx_descriptors = APUS_DPDK_DESCRIPTORS;
	if (d->is_pci || d->is_af_xdp)
		d->rx_descriptors = (uint16_t)RTE_MIN(d->wanted_descriptors ? d->wanted_descriptors
									    : d->least_descriptors,
						      d->is_pci ? UINT16_MAX : AF_XDP_FILL_FRAMES);
	if (d->attaches && d->is_pci)
		d->tx_descriptors *= 2; /* such a frame takes two at least */
	rc = rte_eth_dev_adjust_nb_rx_tx_desc(d->id, &d->rx_descriptors, &d->tx_descriptors);
	if (!d->is_af_packet && !d->is_memif)
		d->rx_ring_frames = d->rx_descriptors;
	return rc == 0 ? 0 : fail(why, "number of descriptors", rc);
}

/* Cards round the size of a buffer down, most to whole KiB, e1000 to a power of two. What then does
 * not fit comes as a chain of buffers, which must be copied. */
static uint32_t frame_room(const struct apus_dpdk_device *d)
{
	uint32_t bytes = d->mtu_bytes + LINK_BYTES + RTE_ETHER_CRC_LEN;

	if (!d->is_pci)
		bytes = RTE_ALIGN_CEIL(bytes, 64);
	else if (d->quirks.rounds_to_power_of_two)
		bytes = rte_align32pow2(bytes);
	else
		bytes = RTE_ALIGN_CEIL(bytes + CARD_EXTRA_BYTES, 1024);
	return RTE_MAX(bytes, 2048u);
}

/* Room of received frames, and buffers for as many as are held, in the device's hands and under way. */
static uint32_t size_pool(struct apus_dpdk_device *d, uint32_t frame_count)
{
	uint32_t count = frame_count + d->rx_descriptors + d->tx_descriptors;

	d->frame_bytes = frame_room(d) + RTE_PKTMBUF_HEADROOM;
	/* AF_PACKET's ring is the kernel's: none of our buffers wait there, and frames stay there
	 * while none is free. So pairs divide the buffers, which may have 60 KiB each. */
	if (d->is_af_packet)
		return frame_count / d->queue_count + 4 * APUS_DPDK_BURST;
	d->room_bytes = d->is_af_xdp ? AF_XDP_ROOM_BYTES : d->frame_bytes;
	return count < FRAMES_MIN ? FRAMES_MIN : count;
}

/* Each pair has a pool of its own, which its claim guards. The pools outlast a reset. */
static int set_up_queues(struct apus_dpdk_device *d, uint32_t frame_count, struct reason why)
{
	const enum apus_dpdk_pool_kind kind =
		d->quirks.shares_pool ? APUS_DPDK_POOL_SHARED : APUS_DPDK_POOL_CLAIMED;
	uint32_t count = size_pool(d, frame_count);
	int rc = 0;

	for (uint16_t i = 0; i < d->queue_count && rc == 0; i++) {
		unsigned node;

		if (!d->pools[i])
			d->pools[i] = apus_dpdk_pool_create(count, d->room_bytes, kind, d->node);
		if (!d->pools[i]) {
			snprintf(why.text, why.bytes,
				 "%s: DPDK has no memory for %u frames; " APUS_DPDK_MEMORY_REMEDY,
				 d->name, count);
			return APUS_ENOMEM;
		}
		node = (unsigned)d->pools[i]->socket_id;
		rc = rte_eth_rx_queue_setup(d->id, i, d->rx_descriptors, node, NULL, d->pools[i]);
		if (rc == 0)
			rc = rte_eth_tx_queue_setup(d->id, i, d->tx_descriptors, node, NULL);
	}
	rc = rc == 0 ? 0 : fail(why, "queues", rc);
	return d->is_af_xdp && rc == APUS_EIO ? APUS_EAGAIN : rc;
}

/* Groups are filtered by the IP layer: all of them must get there. So must frames for a MAC that is
 * not the device's, whose own is left as it is. Returns 0 or a negative errno. */
static int hear_all(struct apus_dpdk_device *d)
{
	int rc;

	if (apus_dpdk_device_shares_link(d))
		return d->host.watch_fd >= 0 ? 0 : apus_dpdk_host_hear_all(&d->host);
	d->multicast_error = d->has_mac ? -ENOTSUP : rte_eth_allmulticast_enable(d->id);
	if (d->multicast_error == 0)
		return 0;
	rc = rte_eth_promiscuous_enable(d->id);
	d->is_promiscuous = rc == 0;
	if (rc == 0)
		d->multicast_error = 0;
	return rc;
}

/* Virtual functions and virtio drop the tagged frames that their port has not asked for. If the
 * driver refuses the request, the filter is switched off, as far as the NIC permits that. */
static void admit_vlan(struct apus_dpdk_device *d)
{
	int offloads;

	d->vlan_error = 0;
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(d->vlans) && d->filters_vlan && !d->vlan_error;
	     i++) {
		d->refused_vlan = d->vlans[i];
		if (d->vlans[i] || i == 0)
			d->vlan_error = rte_eth_dev_vlan_filter(d->id, d->vlans[i], 1);
	}
	if (d->vlan_error == 0)
		return;
	d->filters_vlan = false;
	offloads = rte_eth_dev_get_vlan_offload(d->id);
	if (offloads >= 0)
		rte_eth_dev_set_vlan_offload(d->id, offloads & ~RTE_ETH_VLAN_FILTER_OFFLOAD);
}

static int start(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d, struct reason why)
{
	int rc;

	/* Or starting takes it from who has set it. */
	if (apus_dpdk_host_is_promiscuous(&d->host))
		(void)rte_eth_promiscuous_enable(d->id);
	rc = rte_eth_dev_start(d->id);
	if (rc != 0 && apus_dpdk_memif_is_client(s))
		return apus_dpdk_memif_explain(s, why.text, why.bytes);
	if (rc != 0)
		return fail(why, "start", rc);
	d->is_started = true;
	admit_vlan(d);
	rc = hear_all(d);
	if (rc != 0 && s->has_mac)
		return fail(why, "dpdk.mac: it hears no address but its own", rc);
	return 0;
}

/* Starting a card resets its link. Until that is back, nobody hears the probes for our address or
 * the reports of our groups. */
static void await_link(const struct apus_dpdk_device *d)
{
	for (int ms = 0; ms < LINK_WAIT_MS && !apus_dpdk_device_is_up(d); ms += LINK_STEP_MS)
		usleep(LINK_STEP_MS * 1000);
}

/* --- opening -------------------------------------------------------------------------------------- */

/* Frames of AF_PACKET unless its arguments say otherwise. Where the kernel hands fragments over put together they must
 * fit, too: 65,407 bytes are the most that a buffer of DPDK holds. A block is made of whole pages, and the driver takes
 * frames to lie without a gap: blocks must hold a whole number of them. */
static void add_af_packet_ring(const struct apus_dpdk_settings *s, const struct apus_dpdk_device *d,
			       char *out, size_t bytes)
{
	const unsigned mtu = s->mtu_bytes ? s->mtu_bytes : apus_dpdk_host_mtu(&d->host);
	const bool is_jumbo = mtu + AF_PACKET_HEADER_BYTES > 2048;
	const unsigned frame = d->reassembles ? 61440 : is_jumbo ? 16384 : 2048;
	const unsigned count = d->reassembles ? 128
			       : is_jumbo     ? d->least_descriptors
					      : RTE_MAX(d->least_descriptors, 4096u);

	snprintf(out, bytes, ",blocksz=%u,framesz=%u", d->reassembles ? frame : 65536, frame);
	if (!d->wanted_descriptors)
		snprintf(out + strlen(out), bytes - strlen(out), ",framecnt=%u", count);
}

static int tune_af_packet(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d,
			  char *arguments, size_t bytes, struct reason why)
{
	size_t used = strlen(arguments);
	uint32_t frame;

	if (d->is_borrowed)
		d->wanted_descriptors = 0;
	else if (!apus_dpdk_number(arguments, "blocksz=", 0) &&
		 !apus_dpdk_number(arguments, "framesz=", 0))
		add_af_packet_ring(s, d, arguments + used, bytes - used);
	used = strlen(arguments);
	if (d->wanted_descriptors)
		snprintf(arguments + used, bytes - used, ",framecnt=%u", d->wanted_descriptors);
	/* The fallbacks are the driver's. */
	frame = apus_dpdk_number(arguments, "framesz=", 2048);
	d->rx_ring_frames = d->wanted_descriptors ? d->wanted_descriptors
						  : apus_dpdk_number(arguments, "framecnt=", 512);
	d->room_bytes = frame + RTE_PKTMBUF_HEADROOM;
	if (frame >= 2048 && frame <= UINT16_MAX - RTE_PKTMBUF_HEADROOM)
		return 0;
	snprintf(why.text, why.bytes, "dpdk.port: framesz must be 2048…%d",
		 UINT16_MAX - RTE_PKTMBUF_HEADROOM);
	return APUS_EINVAL;
}

static int spare_host(const struct apus_dpdk_device *d, struct reason why)
{
	snprintf(why.text, why.bytes, "dpdk.port: %s could cut this host off, because %s", d->name,
		 d->takes_all ? d->unfiltered : "its XDP program is not Apus's");
	return APUS_EEXIST;
}

/* Without busy polling, the driver's empty receive may sleep for a second. The last value counts. */
static void tune_af_xdp(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d, char *out,
			size_t bytes)
{
	if (strstr(s->arguments, "xdp_prog=") || apus_dpdk_number(s->arguments, "use_cni=", 0) ||
	    apus_dpdk_number(s->arguments, "use_pinned_map=", 0))
		d->unfiltered = "";
	else if (!d->unfiltered)
		d->unfiltered = "dpdk.port has an argument that only DPDK's driver knows";
	d->takes_all = *d->unfiltered;
	d->host.queue_count = d->queue_count;
	if (apus_dpdk_number(s->arguments, "busy_budget=", 1) == 0)
		snprintf(out, bytes, ",busy_budget=%d", APUS_DPDK_BURST);
}

/* The arguments a device gets: ours, those of several queues, and what makes the driver do. */
static int tune(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d, char *arguments,
		size_t bytes, struct reason why)
{
	const char *queues = d->is_af_packet ? "qpairs=" : d->is_af_xdp ? "queue_count=" : "";
	char given[16] = "";
	size_t used;

	snprintf(arguments, bytes, "%s", s->arguments);
	if (*queues)
		apus_dpdk_argument(s->arguments, queues, given, sizeof(given));
	if (d->is_borrowed && *queues &&
	    apus_dpdk_number(s->arguments, queues, 1) != s->queue_count) {
		snprintf(
			why.text, why.bytes,
			"dpdk.queues: the application has probed %s with %s%u; set the same number",
			d->name, queues, apus_dpdk_number(s->arguments, queues, 1));
		return APUS_EINVAL;
	}
	if (given[0] && !d->is_borrowed) {
		snprintf(why.text, why.bytes,
			 "dpdk.port: %s is not set here: dpdk.queues says how many", queues);
		return APUS_EINVAL;
	}
	used = strlen(arguments);
	if (*queues && s->queue_count > 1)
		snprintf(arguments + used, bytes - used, ",%s%u", queues, s->queue_count);
	used = strlen(arguments);
	if (d->is_af_xdp)
		tune_af_xdp(s, d, arguments + used, bytes - used);
	if (d->is_af_xdp && s->spares_host)
		return spare_host(d, why);
	if (d->is_memif)
		d->rx_ring_frames = 1u << RTE_MIN(apus_dpdk_number(arguments, "rsize=", 10), 14u);
	return d->is_af_packet ? tune_af_packet(s, d, arguments, bytes, why) : 0;
}

/* Finds the first port of a device. A port's name need not be the device's: mlx4 calls it "mlx4_0 port
 * 1", and mlx5 may add a suffix. A PCI device has the name that the application gave, perhaps without
 * the domain. */
static bool find_port(const char *device, uint16_t *id_out)
{
	for (uint16_t id = rte_eth_find_next(0); id < RTE_MAX_ETHPORTS;
	     id = rte_eth_find_next(id + 1)) {
		struct rte_eth_dev_info info;
		const char *name;

		if (rte_eth_dev_info_get(id, &info) != 0 || !info.device ||
		    *info.dev_flags & RTE_ETH_DEV_REPRESENTOR)
			continue;
		name = rte_dev_name(info.device);
		if (strcasecmp(name, device) == 0 ||
		    (strncmp(device, "0000:", 5) == 0 && strcasecmp(name, device + 5) == 0)) {
			*id_out = id;
			return true;
		}
	}
	return false;
}

/* A virtual device that exists is the application's, and has the arguments that it was probed with. */
static void borrow_if_probed(struct apus_dpdk_settings *s, struct apus_dpdk_device *d)
{
	const struct rte_devargs *probed;
	struct rte_eth_dev_info info;

	if (s->is_pci || !find_port(s->device, &d->id) || rte_eth_dev_info_get(d->id, &info) != 0)
		return;
	d->is_borrowed = true;
	probed = rte_dev_devargs(info.device);
	if (probed && probed->args && *probed->args && !s->is_af_xdp)
		snprintf(s->arguments, sizeof(s->arguments), "%s", probed->args);
}

/* An owned port is left out of RTE_ETH_FOREACH_DEV(), so the application passes over ours. */
static int claim(struct apus_dpdk_device *d, struct reason why)
{
	struct rte_eth_dev_owner owner = {.name = "apus"};
	int rc = rte_eth_dev_owner_new(&owner.id);

	if (rc != 0)
		return fail(why, "no owner id", rc);
	if (rte_eth_dev_owner_set(d->id, &owner) == 0) {
		d->owner = owner.id;
		return 0;
	}
	d->is_borrowed = true;
	rte_eth_dev_owner_get(d->id, &owner);
	snprintf(why.text, why.bytes,
		 "dpdk.port: %s is owned by \"%s\" in this process; give Apus another port",
		 d->name, owner.name);
	return APUS_EEXIST;
}

static int plug(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d, struct reason why)
{
	char arguments[APUS_DPDK_DEVICE_BYTES + 128];
	int rc = tune(s, d, arguments, sizeof(arguments), why);

	if (rc != 0)
		return rc;
	if (find_port(s->device, &d->id)) {
		d->is_borrowed = !apus_dpdk_eal_take_probed(s->device);
		return 0;
	}
	apus_dpdk_quiet_begin(!d->is_pci);
	rc = rte_eal_hotplug_add(s->is_pci ? "pci" : "vdev", s->device, arguments);
	apus_dpdk_quiet_end();
	if (rc != 0 && s->is_pci)
		return apus_dpdk_pci_explain(s->device, rc, why.text, why.bytes);
	if (rc != 0 && apus_dpdk_memif_is_taken(s, why.text, why.bytes))
		return APUS_EEXIST;
	if (rc == -EFAULT) {
		/* So DPDK calls a virtual device for which no driver is there. */
		snprintf(why.text, why.bytes,
			 "dpdk.port: no such driver: DPDK knows none for %.100s", s->device);
		return APUS_ENODEV;
	}
	if (rc == -EINVAL || (rc == -1 && geteuid() == 0)) {
		/* Drivers say either of any fault, and the latter reads as EPERM. */
		snprintf(why.text, why.bytes,
			 "dpdk.port: the driver of %.100s refuses '%.100s': "
			 "an argument is wrong, or a capability is missing",
			 s->device, s->arguments);
		return APUS_EIO;
	}
	if (rc == 0 && !find_port(s->device, &d->id)) {
		rte_eal_hotplug_remove(s->is_pci ? "pci" : "vdev", s->device);
		rc = -ENODEV;
	}
	return rc == 0 ? 0 : fail(why, "cannot be opened", rc);
}

struct plugging {
	const struct apus_dpdk_settings *settings;
	struct apus_dpdk_device *device;
	struct reason why;
	int result;
};

static void plug_without_fanout(void *arg, bool ignored)
{
	struct plugging *p = arg;

	p->device->reassembles = !ignored;
	p->result = plug(p->settings, p->device, p->why);
}

/* As plug(); AF_PACKET with one queue gets fragments as they come, if the kernel permits it (fanout.h). */
static int plug_kind(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d,
		     struct reason why)
{
	struct plugging p = {s, d, why, APUS_EIO};

	d->reassembles = d->is_af_packet;
	if (!d->is_af_packet || s->queue_count > 1 || d->is_borrowed)
		return plug(s, d, why);
	if (!apus_dpdk_without_fanout(plug_without_fanout, &p))
		snprintf(why.text, why.bytes, "no thread to open %s on", s->device);
	return p.result;
}

/* Replaces the reason for a failure if the process lacks a privilege. Returns the result then. */
static int explain_privileges(const struct apus_dpdk_device *d, int rc, struct reason why)
{
	uint64_t needed = APUS_CAP(NET_ADMIN) | (d->is_tap ? 0 : APUS_CAP(NET_RAW)),
		 locked_bytes = 0;
	char missing[160];

	if ((!apus_dpdk_device_enters_kernel(d) && !d->is_tap) || rc == APUS_EINVAL ||
	    rc == APUS_EEXIST)
		return rc;
	if (d->is_af_packet) /* a receive and a transmit ring */
		locked_bytes =
			UINT64_C(2) * d->rx_ring_frames * (d->room_bytes - RTE_PKTMBUF_HEADROOM);
	if (d->is_af_xdp) {
		needed |= d->takes_all ? APUS_CAP(SYS_ADMIN) : APUS_CAP(BPF);
		locked_bytes =
			(uint64_t)apus_dpdk_umem_object_bytes(d->room_bytes) *
			(256 + (d->pools[0] ? d->pools[0]->size
					    : RTE_MAX(d->umem_frames, (uint32_t)FRAMES_MIN)));
	}
	/* Older kernels refuse the filter's pointer arithmetic without CAP_PERFMON. */
	if (!apus_dpdk_lacks(needed, locked_bytes * d->queue_count, missing, sizeof(missing)) &&
	    !(d->unfiltered && *d->unfiltered &&
	      apus_dpdk_lacks(APUS_CAP(PERFMON), 0, missing, sizeof(missing))))
		return rc;
	snprintf(why.text, why.bytes, "dpdk.port: %s needs %s%s%s", d->name, missing,
		 d->takes_all ? "; " : "", d->takes_all ? d->unfiltered : "");
	return APUS_EPERM;
}

/* A NIC that the kernel drives too gives a started port all frames for its MAC, unless the port is
 * isolated before it is configured. */
static int isolate(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d, unsigned ifindex,
		   struct reason why)
{
	struct rte_flow_error error;

	d->is_isolated = d->quirks.can_isolate && rte_flow_isolate(d->id, 1, &error) == 0;
	d->takes_all = !d->is_isolated;
	d->unfiltered = "Apus cannot isolate its flows on this driver; use net_af_xdp";
	if (d->is_isolated)
		return apus_dpdk_host_claim(s, ifindex, why.text, why.bytes, &d->host);
	return s->spares_host ? spare_host(d, why) : 0;
}

/* DPDK says 1,500 for a new port, even if the NIC's limit is lower, as gVNIC's 1,460 is. */
static int meet_driver(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d,
		       struct reason why)
{
	uint32_t most = APUS_DPDK_MTU_MAX_BYTES;
	struct rte_eth_dev_info info;
	int rc = rte_eth_dev_info_get(d->id, &info);

	if (rc != 0)
		return fail(why, "no information", rc);
	d->quirks = apus_dpdk_quirks_of(info.driver_name);
	if (d->is_pci || d->is_af_xdp)
		most = RTE_MIN(most, (uint32_t)info.max_mtu);
	most = RTE_MIN(most, d->quirks.mtu_max_bytes);
	d->found_mtu_bytes = RTE_MIN(read_mtu(d), most);
	if (s->mtu_bytes > most) {
		snprintf(why.text, why.bytes, "dpdk.mtu: %s takes at most %u; lower dpdk.mtu",
			 d->name, most);
		return APUS_EINVAL;
	}
	if (d->quirks.needs_timers && d->timer_lcore == LCORE_ID_ANY)
		d->timer_lcore = apus_dpdk_timers_open();
	return d->is_pci && info.if_index ? isolate(s, d, info.if_index, why) : 0;
}

static int set_up(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d,
		  uint32_t frame_count, struct reason why)
{
	int rc;

	if (s->has_mac)
		memcpy(d->mac, s->mac, sizeof(d->mac));
	read_mac(d);
	d->node = rte_eth_dev_socket_id(d->id);
	apus_dpdk_quiet_begin(!d->is_pci);
	rc = claim(d, why);
	if (rc == 0)
		rc = meet_driver(s, d, why);
	if (rc == 0)
		rc = configure(d, s->mtu_bytes, why);
	if (rc == 0)
		rc = settle_mtu(d, s->mtu_bytes, why);
	if (rc == 0)
		rc = set_up_queues(d, frame_count, why);
	if (rc == 0 && d->is_pci)
		rc = apus_dpdk_pci_check_memory(d->name, why.text, why.bytes);
	if (rc == 0)
		rc = start(s, d, why);
	apus_dpdk_quiet_end();
	return rc;
}

/* Returns APUS_ENOTSUP if the device is left to DPDK's driver. A port that has pools keeps its way. */
static int open_own_sockets(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d,
			    uint32_t frame_count, struct reason why)
{
	int rc;

	if (!d->has_own_sockets && (d->unfiltered || !apus_dpdk_xdp_knows(s->arguments)))
		return APUS_ENOTSUP;
	if (s->spares_host && strstr(s->arguments, "xdp_prog="))
		return spare_host(d, why);
	if (!strstr(s->arguments, "start_queue=") && !strstr(s->arguments, "xdp_prog="))
		apus_dpdk_host_claim_all_queues(&d->host);
	apus_dpdk_quiet_begin(!d->is_pci);
	rc = apus_dpdk_xdp_open(s, d, frame_count, why.text, why.bytes);
	apus_dpdk_quiet_end();
	return rc == APUS_ENOTSUP && d->has_own_sockets ? APUS_EIO : rc;
}

static int listen_to_kernel(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d,
			    struct reason why)
{
	if (d->is_af_xdp && !apus_dpdk_host_keep_tags(&d->host) && d->has_vlan) {
		snprintf(
			why.text, why.bytes,
			"dpdk.vlan: %s strips VLAN tags, which AF_XDP then cannot see; use net_af_packet, or: ethtool -K %s rxvlan off",
			d->host.interface, d->host.interface);
		return APUS_EINVAL;
	}
	if (d->has_own_sockets && d->filter.wanted_fd >= 0)
		d->tagged_fd = apus_dpdk_listener_open_tagged((int)d->host.ifindex);
	else if (!d->is_isolated)
		return 0;
	d->listener_fd =
		apus_dpdk_listener_open((int)d->host.ifindex, s->link_count > 1 ? -1 : d->vlans[0]);
	return d->listener_fd < 0 ? fail(why, "packet socket", d->listener_fd) : 0;
}

/* As apus_dpdk_device_open(), but the pools stay. APUS_EAGAIN: a queue of AF_XDP may be busy. */
static int try_open(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d,
		    uint32_t frame_count, const struct apus_dpdk_fds *before, struct reason why)
{
	int rc = apus_dpdk_host_claim(s, 0, why.text, why.bytes, &d->host);

	if (rc != 0)
		return rc;
	apus_dpdk_eal_clear_log();
	rc = d->is_af_xdp ? open_own_sockets(s, d, frame_count, why) : APUS_ENOTSUP;
	if (rc == APUS_ENOTSUP) {
		rc = plug_kind(s, d, why);
		d->is_plugged = rc == 0;
		if (rc == 0)
			rc = set_up(s, d, frame_count, why);
	}
	d->fds = apus_dpdk_fds_since(before);
	apus_dpdk_fds_keep_devices(&d->fds, NULL);
	if (rc == 0)
		rc = listen_to_kernel(s, d, why);
	if (rc == 0)
		return 0;
	apus_dpdk_device_unplug(d);
	return explain_privileges(d, rc, why);
}

static int open_patiently(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d,
			  uint32_t frame_count, const struct apus_dpdk_fds *before,
			  struct reason why)
{
	int rc = try_open(s, d, frame_count, before, why);

	for (int i = 0; i < AF_XDP_RETRIES && rc == APUS_EAGAIN; i++) {
		usleep((AF_XDP_RETRY_MS << i) * 1000);
		/* Another port may have been attaching its filter just then. */
		if (i < AF_XDP_RETRIES - 2 && !d->pools[0])
			d->unfiltered = NULL;
		rc = try_open(s, d, frame_count, before, why);
	}
	if (rc == APUS_EAGAIN && d->takes_all)
		snprintf(why.text, why.bytes, "dpdk.port: %s cannot open: %s", d->name,
			 d->unfiltered);
	return rc == APUS_EAGAIN ? APUS_EIO : rc;
}

int apus_dpdk_device_open(const struct apus_dpdk_settings *s, uint32_t frame_count,
			  const struct apus_dpdk_fds *before, char *why, size_t why_bytes,
			  struct apus_dpdk_device *d)
{
	struct apus_dpdk_settings actual = *s;
	int rc;

	*d = (struct apus_dpdk_device){
		.is_pci = s->is_pci,
		.is_af_xdp = s->is_af_xdp,
		.is_af_packet = s->is_af_packet,
		.is_memif = strncmp(s->device, "net_memif", 9) == 0,
		.is_tap = strncmp(s->device, "net_tap", 7) == 0,
		.has_mac = s->has_mac,
		.wants_nic_times = s->is_pci && s->timestamps == APUS_DP_TIMESTAMPS_NIC,
		.queue_count = s->queue_count,
		.wanted_descriptors =
			s->rx_descriptors ? rte_align32pow2(RTE_MAX(s->rx_descriptors, 64u)) : 0,
		.listener_fd = -1,
		.tagged_fd = -1,
		.least_descriptors = rte_align32pow2(
			RTE_MAX(s->rx_descriptors_least, (uint32_t)APUS_DPDK_DESCRIPTORS)),
		.never_attaches = s->never_attaches,
		.timer_lcore = LCORE_ID_ANY,
	};
	if (strlen(s->device) >= sizeof(d->name)) {
		snprintf(why, why_bytes, "dpdk.port: a name of more than 63 bytes");
		return APUS_EINVAL;
	}
	strcpy(d->name, s->device);
	for (uint32_t i = 0; i < s->link_count; i++) {
		d->vlans[i] = s->links[i].vlan;
		d->has_vlan |= d->vlans[i] != 0;
	}
	borrow_if_probed(&actual, d);
	rc = open_patiently(&actual, d, frame_count, before,
			    (struct reason){why, why_bytes, s->device});
	if (rc != 0)
		apus_dpdk_device_close(d);
	else if (d->is_pci)
		await_link(d);
	return rc;
}

int apus_dpdk_device_replug(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d,
			    char *why, size_t why_bytes)
{
	struct apus_dpdk_fds before = apus_dpdk_fds_list();
	struct apus_dpdk_settings same = *s;
	int rc;

	same.mtu_bytes = d->mtu_bytes;
	borrow_if_probed(&same, d);
	rc = open_patiently(&same, d, 0, &before, (struct reason){why, why_bytes, d->name});
	apus_dpdk_fds_free(&before);
	return rc;
}

int apus_dpdk_device_reset(struct apus_dpdk_device *d, char *why_text, size_t why_bytes)
{
	struct reason why = {why_text, why_bytes, d->name};
	int rc = rte_eth_dev_reset(d->id); /* stops the device first */

	d->is_started = false;
	if (rc != 0)
		return fail(why, "reset", rc);
	rc = configure(d, d->mtu_bytes, why);
	if (rc == 0)
		rc = settle_mtu(d, d->mtu_bytes, why);
	if (rc == 0)
		rc = set_up_queues(d, 0, why);
	if (rc != 0)
		return rc;
	rc = rte_eth_dev_start(d->id);
	if (rc != 0)
		return fail(why, "start", rc);
	d->is_started = true;
	read_mac(d); /* the host may have given a virtual function another */
	admit_vlan(d);
	hear_all(d);
	return 0;
}

/* DPDK promises that such a driver restores all other settings. */
void apus_dpdk_device_rejoin(struct apus_dpdk_device *d)
{
	apus_dpdk_eal_expect_refusal(true);
	rte_flow_flush(d->id, &(struct rte_flow_error){0});
	apus_dpdk_eal_expect_refusal(false);
	read_mac(d);
}

/* The queues of a borrowed port point to their pools until they are set up again. So those pools stay
 * until Apus has set that port up once more. */
static void free_pools(struct apus_dpdk_device *d)
{
	static struct rte_mempool *left[RTE_MAX_ETHPORTS][APUS_DPDK_QUEUES_MAX];

	for (uint32_t i = 0; i < APUS_DPDK_QUEUES_MAX && d->pools[i]; i++) {
		rte_mempool_free(d->is_borrowed ? left[d->id][i] : d->pools[i]);
		if (d->is_borrowed)
			left[d->id][i] = d->pools[i];
	}
}

static void remove_port(struct apus_dpdk_device *d, bool is_final)
{
	apus_dpdk_quiet_begin(!d->is_pci);
	if (d->is_promiscuous)
		rte_eth_promiscuous_disable(d->id);
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(d->vlans); i++)
		if (d->is_started && d->filters_vlan && d->vlans[i])
			rte_eth_dev_vlan_filter(d->id, d->vlans[i], 0);
	if (d->is_started)
		rte_eth_dev_stop(d->id);
	if (d->is_isolated)
		rte_flow_isolate(d->id, 0, &(struct rte_flow_error){0});
	if (is_final)
		apus_dpdk_regions_unmap(d);
	if (d->owner)
		rte_eth_dev_owner_unset(d->id, d->owner);
	if (!d->is_borrowed) {
		rte_eth_dev_close(d->id);
		rte_eal_hotplug_remove(d->is_pci ? "pci" : "vdev", d->name);
	}
	apus_dpdk_quiet_end();
	if (rte_eth_dev_count_total() == 0)
		apus_dpdk_eal_forget_unmapped();
	d->is_plugged = d->is_started = d->is_promiscuous = d->is_isolated = false;
	d->owner = 0;
	d->card = NULL;
}

static void close_descriptors(struct apus_dpdk_device *d)
{
	if (d->listener_fd >= 0)
		close(d->listener_fd);
	if (d->tagged_fd >= 0)
		close(d->tagged_fd);
	d->listener_fd = d->tagged_fd = -1;
	apus_dpdk_filter_close(&d->filter);
	apus_dpdk_host_release(&d->host);
}

void apus_dpdk_device_unplug(struct apus_dpdk_device *d)
{
	if (d->is_plugged)
		remove_port(d, false);
	apus_dpdk_xdp_close(d);
	/* DPDK 22.11 leaves its AF_XDP sockets open. If there are too many, some are the application's. */
	if (d->is_af_xdp && apus_dpdk_fds_count(&d->fds, AF_XDP) <= d->queue_count)
		apus_dpdk_fds_close(&d->fds, AF_XDP);
	/* It also leaves a memif server listening, which another port may share. */
	if (d->is_memif && rte_eth_dev_count_total() == 0)
		apus_dpdk_fds_stop_listening(&d->fds);
	apus_dpdk_fds_free(&d->fds);
	close_descriptors(d);
	for (uint32_t i = 0; i < d->queue_count && d->is_af_xdp && d->pools[i]; i++)
		apus_dpdk_pool_reclaim(d->pools[i]);
}

void apus_dpdk_device_close(struct apus_dpdk_device *d)
{
	if (d->is_plugged)
		remove_port(d, true);
	else
		apus_dpdk_regions_unmap(d);
	apus_dpdk_device_unplug(d);
	apus_dpdk_regions_free(d);
	free_pools(d);
	apus_dpdk_timers_close(d->timer_lcore);
}

void apus_dpdk_device_disown(struct apus_dpdk_device *d)
{
	close_descriptors(d);
	apus_dpdk_fds_close(&d->fds, AF_UNSPEC);
}

uint32_t apus_dpdk_device_speed_mbps(const struct apus_dpdk_device *d)
{
	/* A card's driver talks to its PHY or firmware for this, and each participant may ask. */
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	struct rte_eth_link link;
	int rc;

	if (d->has_own_sockets)
		return apus_dpdk_host_is_running(&d->host) ? GUESSED_MBPS : 0;
	if (apus_dpdk_device_recovery(d) != APUS_DPDK_RECOVERY_NONE)
		return 0;
	pthread_mutex_lock(&lock);
	rc = rte_eth_link_get_nowait(d->id, &link);
	pthread_mutex_unlock(&lock);
	if (rc == 0 && !link.link_status)
		return 0;
	return rc == 0 && link.link_speed && link.link_speed != RTE_ETH_SPEED_NUM_UNKNOWN
		       ? link.link_speed
		       : GUESSED_MBPS;
}
