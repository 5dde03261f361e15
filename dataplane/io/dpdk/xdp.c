/* SPDX-License-Identifier: Apache-2.0 */
/* Sets an AF_XDP port up on sockets of our own. Queue pair i of n receives from every n-th queue. */
#include "dataplane/io/dpdk/device.h"

#include <apus/core.h>

#include <errno.h>
#include <linux/bpf.h>
#include <rte_ether.h>
#include <stdio.h>
#include <unistd.h>

/* The largest MTU whose frames fit one chunk, and one that every driver with XDP takes. */
#define CHUNK_MTU_BYTES (3606u - RTE_CACHE_LINE_SIZE)
#define SAFE_MTU_BYTES  3000u
/* By default, the rings of a port shrink towards the minimum until they hold so many frames. */
#define PORT_RING_FRAMES 16384u
#define RING_MIN_FRAMES  256u
#define BUSY_BUDGET      64 /* the default of DPDK's driver */

bool apus_dpdk_xdp_knows(const char *arguments)
{
	static const char *const keys[] = {"iface=",      "start_queue=", "busy_budget=",
					   "force_copy=", "shared_umem=", "xdp_prog="};

	for (const char *at = arguments; *(at += strspn(at, ",")); at += strcspn(at, ",")) {
		size_t i = 0;

		while (i < APUS_ARRAY_LENGTH(keys) && strncmp(at, keys[i], strlen(keys[i])) != 0)
			i++;
		if (i == APUS_ARRAY_LENGTH(keys))
			return false;
	}
	return true;
}

static bool blames_mtu(const struct apus_dpdk_host *h, int error, char *why, size_t why_bytes)
{
	const uint32_t mtu = apus_dpdk_host_mtu(h);

	if (mtu <= SAFE_MTU_BYTES || (error != -EINVAL && error != -ERANGE && error != -EOPNOTSUPP))
		return false;
	snprintf(why, why_bytes,
		 "dpdk.port: %s refuses AF_XDP at MTU %u; above %u it needs Linux 6.6 and a driver "
		 "with XDP multi-buffer. Use net_af_packet, or: ip link set dev %s mtu %u",
		 h->interface, mtu, SAFE_MTU_BYTES, h->interface, SAFE_MTU_BYTES);
	return true;
}

static int attach(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d, char *why,
		  size_t why_bytes)
{
	char file[APUS_DPDK_DEVICE_BYTES];
	int rc;

	apus_dpdk_argument(s->arguments, "xdp_prog=", file, sizeof(file));
	rc = apus_dpdk_filter_open(&d->filter, (int)d->host.ifindex, d->host.queues[0], file,
				   s->timestamps != APUS_DP_TIMESTAMPS_OFF);
	if (rc == 0)
		return 0;
	if (blames_mtu(&d->host, rc, why, why_bytes))
		return APUS_EINVAL;
	if (*file)
		d->unfiltered = "";
	else if (rc == -EEXIST)
		d->unfiltered = "another XDP program is attached (ip link set DEVICE xdp off)";
	else if (rc == -ENOSYS)
		d->unfiltered = "Apus was built without clang or libbpf";
	else if (rc == -ENOSPC)
		d->unfiltered = "the interface has too few queues for XDP (ethtool -L)";
	else
		d->unfiltered = "the kernel refused the XDP filter, which needs Linux 5.10 and, on "
				"some NICs, fewer queues (ethtool -L)";
	snprintf(why, why_bytes, "%s: %s", d->name, *file ? strerror(-rc) : d->unfiltered);
	return rc == -EEXIST || rc == -ENOSYS ? APUS_ENOTSUP : APUS_EAGAIN;
}

/* The interface's MTU is the host's too, so it is raised only while the port is open. */
static int settle_mtu(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d, char *why,
		      size_t why_bytes)
{
	const uint32_t found = apus_dpdk_host_mtu(&d->host), wanted = s->mtu_bytes;

	d->mtu_bytes = wanted ? wanted : RTE_MIN(found, APUS_DPDK_MTU_MAX_BYTES);
	if (d->mtu_bytes < APUS_DPDK_MTU_MIN_BYTES) {
		snprintf(why, why_bytes, "dpdk.mtu: %u is below %u", d->mtu_bytes,
			 APUS_DPDK_MTU_MIN_BYTES);
		return APUS_EINVAL;
	}
	if (wanted > found && (s->spares_host || !apus_dpdk_host_set_mtu(&d->host, wanted))) {
		snprintf(why, why_bytes,
			 "dpdk.mtu: %s has only %u; lower dpdk.mtu, or: ip link set dev %s mtu %u",
			 d->host.interface, found, d->host.interface, wanted);
		return APUS_EINVAL;
	}
	d->hosts_mtu_bytes = wanted > found ? found : 0;
	return 0;
}

/* The kernel gets more buffers than a ring holds. With zero copy, the host's frames pass through
 * them too, and must still arrive while this process is stopped. */
static uint32_t fill_frames(uint32_t ring_frames)
{
	return ring_frames + ring_frames / 2;
}

static void size_pools(struct apus_dpdk_device *d, uint32_t socket_count, uint32_t frame_count)
{
	const uint32_t frame_bytes = d->mtu_bytes + RTE_ETHER_HDR_LEN + RTE_VLAN_HLEN;
	uint32_t ring = d->least_descriptors;

	while (ring > RING_MIN_FRAMES && ring * d->host.queue_count > PORT_RING_FRAMES)
		ring /= 2;
	d->rx_ring_frames = d->wanted_descriptors ? d->wanted_descriptors : ring;
	d->fill_frames = socket_count * fill_frames(d->rx_ring_frames);
	d->frame_bytes = RTE_MAX(RTE_ALIGN_CEIL(frame_bytes, 64u), 2048u) + RTE_PKTMBUF_HEADROOM;
	d->room_bytes = XDP_PACKET_HEADROOM + frame_bytes;
	d->umem_frames =
		frame_count + d->fill_frames + APUS_DPDK_XSK_TX_FRAMES + 8 * APUS_DPDK_BURST;
}

static int create_pools(struct apus_dpdk_device *d)
{
	for (uint32_t i = 0; i < d->queue_count; i++) {
		d->pools[i] = apus_dpdk_pool_create_umem(d->umem_frames, d->room_bytes);
		if (!d->pools[i])
			return -ENOMEM;
	}
	return 0;
}

/* The pools outlast an interface. If the next one has more queues, each gets fewer buffers. */
static int open_sockets(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d,
			uint32_t socket_count)
{
	struct apus_dpdk_xsk_config c = {
		.ifindex = d->host.ifindex,
		.busy_budget = (int)apus_dpdk_number(s->arguments, "busy_budget=", BUSY_BUDGET),
		.forces_copy = apus_dpdk_number(s->arguments, "force_copy=", 0),
		.is_multi_buffer = apus_dpdk_host_mtu(&d->host) > CHUNK_MTU_BYTES,
	};
	int rc = 0;

	while (d->rx_ring_frames > 2 &&
	       socket_count * fill_frames(d->rx_ring_frames) > d->fill_frames)
		d->rx_ring_frames /= 2;
	c.ring_frames = d->rx_ring_frames;
	c.fill_frames = fill_frames(c.ring_frames);
	for (uint32_t i = 0; i < d->host.queue_count && rc == 0; i++) {
		const uint32_t pair = i % d->queue_count, queue = d->host.queues[i];

		c.pool = d->pools[pair];
		if (!d->sockets[pair])
			d->sockets[pair] = apus_dpdk_xsk_create(&c, socket_count);
		rc = d->sockets[pair] ? apus_dpdk_xsk_add(d->sockets[pair], queue) : -ENOMEM;
		if (rc >= 0)
			rc = apus_dpdk_filter_add_socket(&d->filter, queue, rc);
	}
	return rc;
}

int apus_dpdk_xdp_open(const struct apus_dpdk_settings *s, struct apus_dpdk_device *d,
		       uint32_t frame_count, char *why, size_t why_bytes)
{
	const uint32_t socket_count = (d->host.queue_count + d->queue_count - 1) / d->queue_count;
	int rc = settle_mtu(s, d, why, why_bytes);

	if (!d->pools[0])
		size_pools(d, socket_count, frame_count);
	if (rc == 0)
		rc = attach(s, d, why, why_bytes);
	if (rc != 0)
		return rc;
	d->has_own_sockets = true;
	d->node = SOCKET_ID_ANY;
	memcpy(d->mac, s->has_mac ? s->mac : d->host.mac, sizeof(d->mac));
	rc = d->pools[0] ? 0 : create_pools(d);
	if (rc == 0)
		rc = open_sockets(s, d, socket_count);
	if (rc == 0)
		rc = apus_dpdk_host_hear_all(&d->host);
	if (rc == 0)
		return 0;
	if (blames_mtu(&d->host, rc, why, why_bytes))
		return APUS_EINVAL;
	snprintf(
		why, why_bytes,
		"dpdk.port: cannot open AF_XDP sockets on %u queue(s) of %s: %s; with start_queue=N, "
		"the port takes only dpdk.queues of them",
		d->host.queue_count, d->host.interface, strerror(-rc));
	return rc == -ENOMEM ? APUS_ENOMEM : APUS_EIO;
}

/* Tags are hidden if the kernel has received a tagged frame and the XDP program has seen none. */
void apus_dpdk_xdp_check_tags(struct apus_dpdk_device *d)
{
	const bool has_tagged = recv(d->tagged_fd, &(char){0}, 1, 0) > 0;
	const bool hides = (has_tagged || d->hides_tags) &&
			   !apus_dpdk_filter_sees_tags(&d->filter, d->host.found_queue_count);

	for (uint32_t i = 0; i < d->host.queue_count && hides != d->hides_tags; i++)
		apus_dpdk_filter_pass_groups(&d->filter, d->host.queues[i], hides);
	d->hides_tags = hides;
	if (has_tagged) {
		close(d->tagged_fd);
		d->tagged_fd = -1;
	}
	apus_dpdk_host_keep_tags(&d->host);
}

void apus_dpdk_xdp_close(struct apus_dpdk_device *d)
{
	for (uint32_t i = 0; i < d->queue_count; i++) {
		apus_dpdk_xsk_destroy(d->sockets[i]);
		d->sockets[i] = NULL;
	}
	if (d->hosts_mtu_bytes && if_nametoindex(d->host.interface) == d->host.ifindex &&
	    apus_dpdk_host_mtu(&d->host) == d->mtu_bytes)
		apus_dpdk_host_set_mtu(&d->host, d->hosts_mtu_bytes);
	d->hosts_mtu_bytes = 0;
	d->hides_tags = false;
}
