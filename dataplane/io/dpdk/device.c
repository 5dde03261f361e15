/* SPDX-License-Identifier: Apache-2.0 */
/* Opening a DPDK port: see device.h. */
#include "dataplane/io/dpdk/device.h"

#include "dataplane/io/dpdk/eal.h"
#include "dataplane/io/dpdk/fanout.h"
#include "dataplane/io/dpdk/memif.h"
#include "dataplane/io/dpdk/pci.h"
#include "dataplane/io/dpdk/region.h"

#include <apus/core.h>

#include <errno.h>
#include <pthread.h>
#include <rte_dev.h>
#include <rte_errno.h>
#include <rte_ethdev.h>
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

	(void)rte_eth_macaddr_get(d->id, &mac);
	if (!rte_is_valid_assigned_ether_addr(&mac) || strncmp(d->name, "net_tap", 7) == 0) {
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
	if (d->mtu_bytes < 576) {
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
	d->attaches = can_attach(d, &info);
	d->card = d->is_pci ? info.device : NULL;
	conf.txmode.offloads = d->tx_offloads | (d->attaches ? RTE_ETH_TX_OFFLOAD_MULTI_SEGS : 0);
	conf.rxmode.offloads = info.rx_offload_capa & checks;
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
	if (d->attaches && d->is_pci)
		d->tx_descriptors *= 2; /* such a frame takes two at least */
	rc = rte_eth_dev_adjust_nb_rx_tx_desc(d->id, &d->rx_descriptors, &d->tx_descriptors);
	return rc == 0 ? 0 : fail(why, "number of descriptors", rc);
}

/* Cards round the size of a buffer down, most to whole KiB, e1000 to a power of two. What then does
 * not fit comes as a chain of buffers, which is dropped. */
static uint32_t frame_room(const struct apus_dpdk_device *d)
{
	uint32_t bytes = d->mtu_bytes + LINK_BYTES + RTE_ETHER_CRC_LEN;
	struct rte_eth_dev_info info;

	if (!d->is_pci)
		bytes = RTE_ALIGN_CEIL(bytes, 64);
	else if (rte_eth_dev_info_get(d->id, &info) == 0 &&
		 strcmp(info.driver_name, "net_e1000_em") == 0)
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
	uint32_t count = size_pool(d, frame_count);
	int rc = 0;

	for (uint16_t i = 0; i < d->queue_count && rc == 0; i++) {
		unsigned node;

		if (!d->pools[i])
			d->pools[i] = apus_dpdk_pool_create(count, d->room_bytes, true, d->node);
		if (!d->pools[i])
			return fail(why, "frame buffers", rte_errno ? rte_errno : ENOMEM);
		node = (unsigned)d->pools[i]->socket_id;
		rc = rte_eth_rx_queue_setup(d->id, i, d->rx_descriptors, node, NULL, d->pools[i]);
		if (rc == 0)
			rc = rte_eth_tx_queue_setup(d->id, i, d->tx_descriptors, node, NULL);
	}
	return rc == 0 ? 0 : fail(why, "queues", rc);
}

static int set_up_xdp_queues(struct apus_dpdk_device *d, uint32_t frame_count, struct reason why)
{
	struct apus_dpdk_xdp_sockets before;
	int rc;

	apus_dpdk_xdp_list(&before);
	rc = set_up_queues(d, frame_count, why);
	apus_dpdk_xdp_list_new(&before, d->queue_count, &d->xdp_sockets);
	return rc == APUS_EIO ? APUS_EAGAIN : rc;
}

/* Groups are filtered by the IP layer: all of them must get there. So must frames for a MAC that is
 * not the device's, whose own is left as it is. Returns 0 or a negative errno. */
static int hear_all(struct apus_dpdk_device *d)
{
	int rc;

	if (*d->host.interface)
		return apus_dpdk_host_hear_all(&d->host);
	if (!d->has_mac && rte_eth_allmulticast_enable(d->id) == 0)
		return 0;
	rc = rte_eth_promiscuous_enable(d->id);
	d->is_promiscuous = rc == 0;
	return rc;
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
#define AF_PACKET_ARGUMENTS       "blocksz=65536,framesz=2048,framecnt=4096"
#define AF_PACKET_JUMBO_ARGUMENTS "blocksz=65536,framesz=16384,framecnt=1024"
#define AF_PACKET_WHOLE_ARGUMENTS "blocksz=61440,framesz=61440,framecnt=128"

static const char *af_packet_arguments(const struct apus_dpdk_settings *s,
				       const struct apus_dpdk_device *d)
{
	unsigned mtu = s->mtu_bytes;

	if (d->reassembles)
		return AF_PACKET_WHOLE_ARGUMENTS;
	if (!mtu)
		mtu = apus_dpdk_host_mtu(&d->host);
	return mtu + AF_PACKET_HEADER_BYTES > 2048 ? AF_PACKET_JUMBO_ARGUMENTS
						   : AF_PACKET_ARGUMENTS;
}

static int tune_af_packet(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d,
			  char *arguments, size_t bytes, struct reason why)
{
	unsigned long frame = 2048; /* the driver's own default */
	char given[16];

	apus_dpdk_argument(s->arguments, "blocksz=", given, sizeof(given));
	if (!given[0])
		apus_dpdk_argument(s->arguments, "framesz=", given, sizeof(given));
	if (!given[0]) {
		size_t used = strlen(arguments);

		snprintf(arguments + used, bytes - used, ",%s", af_packet_arguments(s, d));
	}
	apus_dpdk_argument(arguments, "framesz=", given, sizeof(given));
	if (given[0])
		frame = strtoul(given, NULL, 10);
	d->room_bytes = (uint32_t)frame + RTE_PKTMBUF_HEADROOM;
	if (frame >= 2048 && frame <= UINT16_MAX - RTE_PKTMBUF_HEADROOM)
		return 0;
	snprintf(why.text, why.bytes, "dpdk.port: framesz must be 2048…%d",
		 UINT16_MAX - RTE_PKTMBUF_HEADROOM);
	return APUS_EINVAL;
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
	if (given[0]) {
		snprintf(why.text, why.bytes,
			 "dpdk.port: %s is not set here: dpdk.queues says how many", queues);
		return APUS_EINVAL;
	}
	used = strlen(arguments);
	if (*queues && s->queue_count > 1)
		snprintf(arguments + used, bytes - used, ",%s%u", queues, s->queue_count);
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
		if (!s->is_pci)
			return fail(why, "exists already", EEXIST);
		d->is_borrowed = !apus_dpdk_eal_take_probed(s->device);
		return 0;
	}
	apus_dpdk_quiet_begin();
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
	if (!d->is_af_packet || s->queue_count > 1)
		return plug(s, d, why);
	if (!apus_dpdk_without_fanout(plug_without_fanout, &p))
		snprintf(why.text, why.bytes, "no thread to open %s on", s->device);
	return p.result;
}

/* As apus_dpdk_device_open(), or APUS_EAGAIN: a queue of AF_XDP may be busy. */
static int try_open(const struct apus_dpdk_settings *s, uint32_t frame_count, char *why_text,
		    size_t why_bytes, struct apus_dpdk_device *device_out)
{
	struct reason why = {why_text, why_bytes, s->device};
	struct apus_dpdk_device d = {.is_pci = s->is_pci,
				     .is_af_xdp = s->is_af_xdp,
				     .is_af_packet = s->is_af_packet,
				     .has_mac = s->has_mac,
				     .queue_count = s->queue_count};
	int rc;

	if (strlen(s->device) >= sizeof(d.name)) {
		snprintf(why_text, why_bytes, "dpdk.port: a name of more than 63 bytes");
		return APUS_EINVAL;
	}
	strcpy(d.name, s->device);
	apus_dpdk_eal_clear_log();
	rc = apus_dpdk_host_claim(s, why_text, why_bytes, &d.host);
	if (rc == 0)
		rc = plug_kind(s, &d, why);
	if (rc != 0) {
		apus_dpdk_host_release(&d.host);
		return rc;
	}
	if (s->has_mac)
		memcpy(d.mac, s->mac, sizeof(d.mac));
	else
		read_mac(&d);
	d.node = rte_eth_dev_socket_id(d.id);
	d.found_mtu_bytes = RTE_MIN(read_mtu(&d), 9000u);
	apus_dpdk_quiet_begin();
	rc = claim(&d, why);
	if (rc == 0)
		rc = configure(&d, s->mtu_bytes, why);
	if (rc == 0)
		rc = settle_mtu(&d, s->mtu_bytes, why);
	if (rc == 0)
		rc = d.is_af_xdp ? set_up_xdp_queues(&d, frame_count, why)
				 : set_up_queues(&d, frame_count, why);
	if (rc == 0 && d.is_pci)
		rc = apus_dpdk_pci_check_memory(d.name, why_text, why_bytes);
	if (rc == 0)
		rc = start(s, &d, why);
	apus_dpdk_quiet_end();
	if (rc != 0) {
		apus_dpdk_device_close(&d);
		return rc;
	}
	if (d.is_pci)
		await_link(&d);
	*device_out = d;
	return 0;
}

int apus_dpdk_device_open(const struct apus_dpdk_settings *s, uint32_t frame_count, char *why,
			  size_t why_bytes, struct apus_dpdk_device *device_out)
{
	int rc = try_open(s, frame_count, why, why_bytes, device_out);

	for (int i = 0; i < AF_XDP_RETRIES && rc == APUS_EAGAIN; i++) {
		usleep((AF_XDP_RETRY_MS << i) * 1000);
		rc = try_open(s, frame_count, why, why_bytes, device_out);
	}
	return rc == APUS_EAGAIN ? APUS_EIO : rc;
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
	hear_all(d);
	return 0;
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

void apus_dpdk_device_close(struct apus_dpdk_device *d)
{
	apus_dpdk_quiet_begin();
	if (d->is_promiscuous)
		rte_eth_promiscuous_disable(d->id);
	if (d->is_started)
		rte_eth_dev_stop(d->id);
	apus_dpdk_regions_unmap(d);
	if (d->owner)
		rte_eth_dev_owner_unset(d->id, d->owner);
	if (!d->is_borrowed) {
		rte_eth_dev_close(d->id);
		rte_eal_hotplug_remove(d->is_pci ? "pci" : "vdev", d->name);
	}
	apus_dpdk_quiet_end();
	apus_dpdk_xdp_close(&d->xdp_sockets);
	if (rte_eth_dev_count_total() == 0)
		apus_dpdk_eal_forget_unmapped();
	apus_dpdk_regions_free(d);
	free_pools(d);
	apus_dpdk_host_release(&d->host);
}

bool apus_dpdk_device_is_up(const struct apus_dpdk_device *d)
{
	/* A card's driver talks to its PHY or firmware for this, and each participant may ask. */
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	struct rte_eth_link link;
	int rc;

	pthread_mutex_lock(&lock);
	rc = rte_eth_link_get_nowait(d->id, &link);
	pthread_mutex_unlock(&lock);
	return rc != 0 || link.link_status;
}
