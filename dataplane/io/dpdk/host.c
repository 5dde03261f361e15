/* SPDX-License-Identifier: Apache-2.0 */
/* The kernel's side of a port: see host.h. */
#include "dataplane/io/dpdk/host.h"

#include <apus/core.h>

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <ifaddrs.h>
#include <linux/ethtool.h>
#include <linux/if_link.h>
#include <linux/sockios.h>
#include <netdb.h>
#include <netpacket/packet.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

struct reason {
	char *text;
	size_t bytes;
};

__attribute__((format(printf, 3, 4))) static int say(struct reason why, int rc, const char *format,
						     ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(why.text, why.bytes, format, args);
	va_end(args);
	return rc;
}

void apus_dpdk_argument(const char *arguments, const char *key, char *value_out, size_t bytes)
{
	size_t key_bytes = strlen(key);
	const char *at = arguments;

	while (at && strncmp(at, key, key_bytes) != 0) {
		at = strchr(at, ',');
		at = at ? at + 1 : NULL;
	}
	snprintf(value_out, bytes, "%.*s", at ? (int)strcspn(at + key_bytes, ",") : 0,
		 at ? at + key_bytes : "");
}

uint32_t apus_dpdk_number(const char *arguments, const char *key, uint32_t fallback)
{
	char given[16];

	apus_dpdk_argument(arguments, key, given, sizeof(given));
	return given[0] ? (uint32_t)strtoul(given, NULL, 10) : fallback;
}

/* --- the interface -------------------------------------------------------------------------------- */

/* What an ioctl of sockets says of an interface, in *request. Returns 0, APUS_EIO without a socket to ask by, or
 * APUS_ENODEV. */
static int ask(const char *interface, unsigned long what, struct ifreq *request)
{
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool done;

	if (fd < 0)
		return APUS_EIO;
	snprintf(request->ifr_name, sizeof(request->ifr_name), "%s", interface);
	done = ioctl(fd, what, request) == 0;
	close(fd);
	return done ? 0 : APUS_ENODEV;
}

/* IFF_… of an interface, 0 if it is not there. */
static unsigned flags_of(const char *interface)
{
	struct ifreq request = {0};
	int rc = ask(interface, SIOCGIFFLAGS, &request);

	if (rc == APUS_EIO)
		return IFF_UP | IFF_RUNNING; /* nothing is known */
	return rc == 0 ? (unsigned short)request.ifr_flags : 0;
}

uint32_t apus_dpdk_host_mtu(const struct apus_dpdk_host *h)
{
	struct ifreq request = {0};

	return ask(h->interface, SIOCGIFMTU, &request) == 0 && request.ifr_mtu > 0
		       ? (uint32_t)request.ifr_mtu
		       : 0;
}

/* The kernel takes the older version of those for this interface and for all. */
uint32_t apus_dpdk_host_forced_version(const struct apus_dpdk_host *h, int family)
{
	const char *const names[] = {"all", h->interface};
	uint32_t oldest = 0;

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(names) && *h->interface; i++) {
		char path[96];
		FILE *file;
		int digit;

		snprintf(path, sizeof(path), "/proc/sys/net/ipv%d/conf/%s/force_%s_version",
			 family == AF_INET ? 4 : 6, names[i], family == AF_INET ? "igmp" : "mld");
		file = fopen(path, "re");
		if (!file)
			continue;
		digit = fgetc(file) - '0';
		(void)fclose(file);
		if (digit >= 1 && digit <= (family == AF_INET ? 3 : 2) &&
		    (!oldest || (uint32_t)digit < oldest))
			oldest = (uint32_t)digit;
	}
	return oldest;
}

bool apus_dpdk_host_set_mtu(const struct apus_dpdk_host *h, uint32_t mtu_bytes)
{
	return ask(h->interface, SIOCSIFMTU, &(struct ifreq){.ifr_mtu = (int)mtu_bytes}) == 0;
}

static bool ethtool(const char *interface, void *command)
{
	return ask(interface, SIOCETHTOOL, &(struct ifreq){.ifr_data = command}) == 0;
}

static uint32_t offloads_of(const char *interface)
{
	struct ethtool_value flags = {.cmd = ETHTOOL_GFLAGS};

	return ethtool(interface, &flags) ? flags.data : 0;
}

/* The kernel then strips the tags of its own frames in software. */
bool apus_dpdk_host_keep_tags(const struct apus_dpdk_host *h)
{
	const uint32_t flags = offloads_of(h->interface);

	if (!(flags & ETH_FLAG_RXVLAN))
		return true;
	ethtool(h->interface,
		&(struct ethtool_value){ETHTOOL_SFLAGS, flags & ~(uint32_t)ETH_FLAG_RXVLAN});
	return !(offloads_of(h->interface) & ETH_FLAG_RXVLAN);
}

/* XDP runs on the members of a bond, and a socket takes frames only from the device that it is bound to. */
static int refuse_bond(const char *interface, struct reason why)
{
	struct ethtool_drvinfo info = {.cmd = ETHTOOL_GDRVINFO};

	if (!ethtool(interface, &info) || strcmp(info.driver, "bonding") != 0)
		return 0;
	return say(why, APUS_EINVAL,
		   "dpdk.port: %s is a bond, on which AF_XDP receives nothing; use net_af_packet, "
		   "or two separate NICs with dpdk.second.port",
		   interface);
}

static bool is_ours(const struct apus_dpdk_link *l, const struct sockaddr *a)
{
	if (!a)
		return false;
	if (a->sa_family == AF_INET)
		return l->has_ipv4 &&
		       memcmp(&((const struct sockaddr_in *)(const void *)a)->sin_addr, l->ipv4,
			      4) == 0;
	return a->sa_family == AF_INET6 && l->has_ipv6 &&
	       memcmp(&((const struct sockaddr_in6 *)(const void *)a)->sin6_addr, l->ipv6, 16) == 0;
}

/* The kernel answers for what it has, on whatever interface: two hosts of one address then. */
static int check_addresses(const struct apus_dpdk_link *l, struct reason why)
{
	char text[INET6_ADDRSTRLEN] = "";
	struct ifaddrs *list, *at;
	int rc = 0;

	if (getifaddrs(&list) != 0)
		return 0;
	for (at = list; at && !is_ours(l, at->ifa_addr); at = at->ifa_next)
		;
	if (at && at->ifa_addr->sa_family == AF_INET)
		inet_ntop(AF_INET, l->ipv4, text, sizeof(text));
	else if (at)
		inet_ntop(AF_INET6, l->ipv6, text, sizeof(text));
	if (at && (at->ifa_flags & IFF_LOOPBACK))
		rc = say(why, APUS_EEXIST, "the kernel has %s as well, on %s; take another address",
			 text, at->ifa_name);
	else if (at)
		rc = say(
			why, APUS_EEXIST,
			"%s: the kernel has %s as well, on %s; take another address, or: ip addr del "
			"%s/%u dev %s",
			at->ifa_addr->sa_family == AF_INET ? "dpdk.address" : "dpdk.ipv6", text,
			at->ifa_name, text,
			at->ifa_addr->sa_family == AF_INET ? l->ipv4_bits : l->ipv6_bits,
			at->ifa_name);
	freeifaddrs(list);
	return rc;
}

/* Receive queues that the interface has; 0: not known. */
static uint32_t count_queues(const char *interface)
{
	struct ethtool_channels channels = {.cmd = ETHTOOL_GCHANNELS};
	char path[64 + IF_NAMESIZE];
	struct dirent *entry;
	uint32_t count = 0;
	DIR *dir;

	if (ethtool(interface, &channels) && channels.rx_count + channels.combined_count > 0)
		return channels.rx_count + channels.combined_count;
	snprintf(path, sizeof(path), "/sys/class/net/%s/queues", interface);
	dir = opendir(path);
	while (dir && (entry = readdir(dir)))
		count += strncmp(entry->d_name, "rx-", 3) == 0;
	if (dir)
		closedir(dir);
	return count;
}

/* --- claims --------------------------------------------------------------------------------------- */

/* Returns 0, APUS_EEXIST or APUS_EIO. */
static int claim(struct apus_dpdk_host *h, const char *text)
{
	struct sockaddr_un name = {.sun_family = AF_UNIX};
	int bytes = snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1, "apus/%s", text);
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return APUS_EIO;
	if (bind(fd, (struct sockaddr *)&name,
		 (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)bytes)) != 0) {
		bool taken = errno == EADDRINUSE;

		close(fd);
		return taken ? APUS_EEXIST : APUS_EIO;
	}
	h->claim_fd[h->claim_count++] = fd;
	return 0;
}

static int claim_queue(struct apus_dpdk_host *h, uint32_t queue)
{
	char text[64];
	int rc;

	snprintf(text, sizeof(text), "xdp/%s/%u", h->interface, queue);
	rc = claim(h, text);
	if (rc == 0)
		h->queues[h->queue_count++] = (uint16_t)queue;
	return rc;
}

/* A process that is refused an AF_XDP socket takes the first one's program off the interface on its way out. So whoever
 * means to try must own the queue's name first. */
static int claim_queues(const struct apus_dpdk_settings *s, struct apus_dpdk_host *h,
			struct reason why)
{
	const uint32_t first = apus_dpdk_number(s->arguments, "start_queue=", 0);
	int rc = 0;

	for (uint32_t i = first; i < first + s->queue_count && rc == 0; i++) {
		rc = claim_queue(h, i);
		if (rc != 0)
			say(why, rc,
			    "dpdk.port: %s queue %u of %s; share a port with apus worker, or give each port its own start_queue=N",
			    rc == APUS_EEXIST ? "another process has" : "cannot claim", i,
			    h->interface);
	}
	return rc;
}

void apus_dpdk_host_claim_all_queues(struct apus_dpdk_host *h)
{
	for (uint32_t i = 0; i < h->found_queue_count && i < APUS_DPDK_HOST_QUEUES_MAX; i++)
		claim_queue(h, i);
}

bool apus_dpdk_host_has_other_queues(const struct apus_dpdk_host *h)
{
	const uint32_t count = count_queues(h->interface);

	return count != 0 && count != h->found_queue_count;
}

static int claim_address(struct apus_dpdk_host *h, uint32_t vlan, int family,
			 const uint8_t *address, struct reason why)
{
	char text[96], shown[INET6_ADDRSTRLEN] = "";
	int rc;

	inet_ntop(family, address, shown, sizeof(shown));
	snprintf(text, sizeof(text), "ip/%s/%u/%s", h->interface, vlan, shown);
	rc = claim(h, text);
	if (rc != 0)
		say(why, rc, "%s: %s %s on %s", family == AF_INET ? "dpdk.address" : "dpdk.ipv6",
		    rc == APUS_EEXIST ? "another process has" : "cannot claim", shown,
		    h->interface);
	return rc;
}

static int claim_all(const struct apus_dpdk_settings *s, struct apus_dpdk_host *h,
		     struct reason why)
{
	int rc = h->is_xdp ? claim_queues(s, h, why) : 0;

	for (const struct apus_dpdk_link *l = s->links; l < s->links + s->link_count; l++) {
		if (rc == 0 && l->has_ipv4)
			rc = claim_address(h, l->vlan, AF_INET, l->ipv4, why);
		if (rc == 0 && l->has_ipv6)
			rc = claim_address(h, l->vlan, AF_INET6, l->ipv6, why);
	}
	return rc;
}

/* The queues that an AF_XDP port takes, as its arguments have it: the interface must have them. */
static int find_queues(const struct apus_dpdk_settings *s, struct apus_dpdk_host *h,
		       struct reason why)
{
	uint32_t there = count_queues(h->interface);
	char text[12], *end;
	unsigned long first;

	apus_dpdk_argument(s->arguments, "start_queue=", text, sizeof(text));
	first = strtoul(text, &end, 10);
	h->found_queue_count = there;
	if (*end != '\0' || first >= 4096)
		return say(why, APUS_EINVAL, "dpdk.port: start_queue is no number below 4096");
	if (h->is_xdp && there > 0 && first + s->queue_count > there)
		return say(why, APUS_EINVAL,
			   "dpdk.queues: %s has %u receive queues, not %u from number %lu on",
			   h->interface, there, s->queue_count, first);
	return h->is_xdp ? refuse_bond(h->interface, why) : 0;
}

/* --- the whole ------------------------------------------------------------------------------------ */

int apus_dpdk_host_claim(const struct apus_dpdk_settings *s, unsigned ifindex, char *why_text,
			 size_t why_bytes, struct apus_dpdk_host *host_out)
{
	struct reason why = {why_text, why_bytes};
	struct apus_dpdk_host h = {.is_xdp = s->is_af_xdp, .watch_fd = -1};
	struct ifreq link = {0};
	unsigned flags;
	int rc;

	*host_out = (struct apus_dpdk_host){0};
	if (!s->is_af_xdp && !s->is_af_packet && !ifindex)
		return 0;
	if (ifindex && !if_indextoname(ifindex, h.interface))
		return say(
			why, APUS_ENODEV,
			"dpdk.port: the interface of %s is in another network namespace; run Apus there",
			s->device);
	if (!ifindex)
		apus_dpdk_argument(s->arguments, "iface=", h.interface, sizeof(h.interface));
	if (!*h.interface)
		return say(why, APUS_EINVAL, "dpdk.port: %s needs iface=NAME", s->device);
	h.ifindex = if_nametoindex(h.interface);
	if (h.ifindex == 0)
		return say(why, APUS_ENODEV, "dpdk.port: there is no interface '%s'", h.interface);
	flags = flags_of(h.interface);
	if (!(flags & IFF_UP))
		return say(why, APUS_ENODEV, "dpdk.port: %s is down; ip link set dev %s up",
			   h.interface, h.interface);
	ask(h.interface, SIOCGIFHWADDR, &link);
	memcpy(h.mac, link.ifr_hwaddr.sa_data, sizeof(h.mac));
	rc = find_queues(s, &h, why);
	for (uint32_t i = 0; i < s->link_count && rc == 0; i++)
		rc = check_addresses(&s->links[i], why);
	if (rc == 0)
		rc = claim_all(s, &h, why);
	if (rc != 0)
		apus_dpdk_host_release(&h);
	else
		*host_out = h;
	return rc;
}

int apus_dpdk_host_hear_all(struct apus_dpdk_host *h)
{
	struct packet_mreq request = {.mr_ifindex = (int)h->ifindex, .mr_type = PACKET_MR_PROMISC};
	int fd =
		socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0); /* of no protocol: it gets nothing */

	if (fd < 0)
		return -errno;
	h->claim_fd[h->claim_count++] = fd;
	h->watch_fd = fd;
	if (bind(fd, (void *)&(struct sockaddr_ll){AF_PACKET, 0, request.mr_ifindex},
		 sizeof(struct sockaddr_ll)) != 0 ||
	    setsockopt(fd, SOL_PACKET, PACKET_ADD_MEMBERSHIP, &request, sizeof(request)) != 0)
		return -errno;
	return 0;
}

void apus_dpdk_host_set_member(const struct apus_dpdk_host *h, const uint8_t mac[6], bool is_member)
{
	struct packet_mreq request = {(int)h->ifindex, PACKET_MR_MULTICAST, 6};

	memcpy(request.mr_address, mac, request.mr_alen);
	setsockopt(h->watch_fd, SOL_PACKET,
		   is_member ? PACKET_ADD_MEMBERSHIP : PACKET_DROP_MEMBERSHIP, &request,
		   sizeof(request));
}

bool apus_dpdk_host_was_removed(const struct apus_dpdk_host *h)
{
	struct sockaddr_ll link = {0};

	return *h->interface &&
	       getsockname(h->watch_fd, (void *)&link, &(socklen_t){sizeof(link)}) == 0 &&
	       link.sll_ifindex <= 0;
}

/* IFF_RUNNING follows the carrier up to a second late, because the kernel batches link events. */
bool apus_dpdk_host_is_running(const struct apus_dpdk_host *h)
{
	struct ethtool_value link = {.cmd = ETHTOOL_GLINK};

	return ethtool(h->interface, &link) ? link.data : flags_of(h->interface) & IFF_RUNNING;
}

void apus_dpdk_host_addresses(const struct apus_dpdk_host *h, char *text_out, size_t text_bytes)
{
	struct ifaddrs *list;

	text_out[0] = '\0';
	if (getifaddrs(&list) != 0)
		return;
	for (const struct ifaddrs *at = list; at; at = at->ifa_next) {
		const size_t used = strlen(text_out);
		char address[INET6_ADDRSTRLEN];

		if (at->ifa_addr && strcmp(at->ifa_name, h->interface) == 0 &&
		    getnameinfo(at->ifa_addr,
				at->ifa_addr->sa_family == AF_INET ? sizeof(struct sockaddr_in)
								   : sizeof(struct sockaddr_in6),
				address, sizeof(address), NULL, 0, NI_NUMERICHOST) == 0)
			snprintf(text_out + used, text_bytes - used, " %s", address);
	}
	freeifaddrs(list);
}

uint64_t apus_dpdk_host_tx_drops(unsigned ifindex)
{
	struct ifaddrs *list;
	uint64_t drops = 0;

	if (getifaddrs(&list) != 0)
		return 0;
	for (const struct ifaddrs *at = list; at; at = at->ifa_next) {
		const struct sockaddr_ll *link = (const void *)at->ifa_addr;

		if (at->ifa_data && link && link->sll_family == AF_PACKET &&
		    (unsigned)link->sll_ifindex == ifindex)
			drops = ((const struct rtnl_link_stats *)at->ifa_data)->tx_dropped;
	}
	freeifaddrs(list);
	return drops;
}

bool apus_dpdk_host_is_promiscuous(const struct apus_dpdk_host *h)
{
	return *h->interface && (flags_of(h->interface) & IFF_PROMISC);
}

void apus_dpdk_host_release(struct apus_dpdk_host *h)
{
	while (h->claim_count > 0)
		close(h->claim_fd[--h->claim_count]);
}

bool apus_dpdk_host_warning(const struct apus_dpdk_host *h, char *text_out, size_t text_bytes)
{
	unsigned flags = *h->interface ? flags_of(h->interface) : IFF_UP | IFF_RUNNING;
	uint32_t queues = h->is_xdp ? count_queues(h->interface) : 0;

	if (!(flags & IFF_UP))
		snprintf(text_out, text_bytes, "%s is %s", h->interface, flags ? "down" : "gone");
	else if (!(flags & IFF_RUNNING))
		snprintf(text_out, text_bytes, "%s has no carrier", h->interface);
	else if (queues > h->queue_count)
		snprintf(
			text_out, text_bytes,
			"%s has %u receive queues, and this port takes %u; steer its traffic there "
			"(ethtool -N %s), or give no port start_queue= or xdp_prog=",
			h->interface, queues, h->queue_count, h->interface);
	else if (flags & IFF_SLAVE)
		snprintf(
			text_out, text_bytes,
			"%s is a member of a bond, and the port misses what arrives on the other members; "
			"use net_af_packet on the bond",
			h->interface);
	else
		return false;
	return true;
}
