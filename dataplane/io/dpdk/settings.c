/* SPDX-License-Identifier: Apache-2.0 */
/* Parsing of a port's settings: see settings.h. */
#include "dataplane/io/dpdk/settings.h"

#include <apus/core.h>

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>

/* "address/bits". */
static bool parse_prefix(int family, const char *text, uint8_t *address, uint8_t *bits)
{
	char copy[INET6_ADDRSTRLEN + 8], *slash, *end;
	long number;

	if (strlen(text) >= sizeof(copy))
		return false;
	strcpy(copy, text);
	slash = strchr(copy, '/');
	if (!slash || slash[1] < '0' || slash[1] > '9')
		return false;
	*slash = '\0';
	number = strtol(slash + 1, &end, 10);
	if (*end || number < 1 || number > (family == AF_INET ? 32 : 128))
		return false;
	*bits = (uint8_t)number;
	return inet_pton(family, copy, address) == 1;
}

static bool parse_mac(const char *text, uint8_t mac[6])
{
	unsigned byte[6];
	int used = 0;

	if (strspn(text, "0123456789abcdefABCDEF:") != strlen(text) ||
	    sscanf(text, "%2x:%2x:%2x:%2x:%2x:%2x%n", &byte[0], &byte[1], &byte[2], &byte[3],
		   &byte[4], &byte[5], &used) != 6 ||
	    text[used] != '\0')
		return false;
	for (int i = 0; i < 6; i++)
		mac[i] = (uint8_t)byte[i];
	return !(mac[0] & 1) && memcmp(mac, "\0\0\0\0\0", 6) != 0; /* a group's, or nobody's */
}

static bool parse_neighbour(char *item, struct apus_dpdk_neighbour *out)
{
	char *equals = strchr(item, '=');

	if (!equals)
		return false;
	*equals = '\0';
	return inet_pton(AF_INET, item, out->ipv4) == 1 && parse_mac(equals + 1, out->mac);
}

static bool parse_neighbours(const char *text, struct apus_dpdk_settings *s)
{
	char copy[APUS_DPDK_DEVICE_BYTES + 1], *rest = copy, *item;

	if (strlen(text) >= sizeof(copy))
		return false;
	strcpy(copy, text);
	while (*text && (item = strsep(&rest, ","))) {
		item += strspn(item, " ");
		if (s->neighbour_count == APUS_DPDK_NEIGHBOURS_MAX ||
		    !parse_neighbour(item, &s->neighbour[s->neighbour_count++]))
			return false;
	}
	return true;
}

/* "0000:3b:00.0" or "3B:00.0" becomes the former, the only name that DPDK and sysfs know. */
static bool parse_pci_address(char *name, size_t bytes)
{
	unsigned domain, bus, device, function;
	int used = 0;

	if (sscanf(name, "%4x:%2x:%2x.%1x%n", &domain, &bus, &device, &function, &used) != 4) {
		domain = 0;
		if (sscanf(name, "%2x:%2x.%1x%n", &bus, &device, &function, &used) != 3)
			return false;
	}
	if (name[used] != '\0')
		return false;
	snprintf(name, bytes, "%04x:%02x:%02x.%x", domain, bus, device, function);
	return true;
}

static bool parse_device(const char *text, struct apus_dpdk_settings *s)
{
	size_t name_bytes = strcspn(text, ",");

	if (name_bytes == 0 || strlen(text) > APUS_DPDK_DEVICE_BYTES)
		return false;
	memcpy(s->device, text, name_bytes);
	if (text[name_bytes] == ',')
		strcpy(s->arguments, text + name_bytes + 1);
	s->is_pci = parse_pci_address(s->device, sizeof(s->device));
	s->is_af_xdp = strncmp(s->device, "net_af_xdp", 10) == 0;
	s->is_af_packet = strncmp(s->device, "net_af_packet", 13) == 0;
	return s->is_pci || (strncmp(s->device, "net_", 4) == 0 && !strchr(s->device, '='));
}

/* These two return the setting that does not parse, or NULL. */
static const char *parse_link(const struct apus_dp_port_vlan *c, struct apus_dpdk_link *l)
{
	l->vlan = (uint16_t)c->vlan;
	l->has_ipv4 = c->address[0] != '\0';
	l->has_ipv6 = c->ipv6[0] != '\0';
	if (l->has_ipv4 && !parse_prefix(AF_INET, c->address, l->ipv4, &l->ipv4_bits))
		return "dpdk.address: not of the form 10.0.0.1/24 (IPv6 is dpdk.ipv6)";
	if (l->has_ipv6 && !parse_prefix(AF_INET6, c->ipv6, l->ipv6, &l->ipv6_bits))
		return "dpdk.ipv6: not of the form fd00::1/64";
	if (!l->has_ipv4 && !l->has_ipv6)
		return "dpdk.address: is needed";
	if (c->gateway[0] && !l->has_ipv4)
		return "dpdk.gateway: needs dpdk.address";
	if (c->gateway[0] && inet_pton(AF_INET, c->gateway, l->gateway) != 1)
		return "dpdk.gateway: not of the form 10.0.0.254";
	return c->vlan > 4094 ? "dpdk.vlan: above 4094" : NULL;
}

static const char *parse_all(const struct apus_dp_port_config *c, struct apus_dpdk_settings *s)
{
	const char *fault = parse_link(
		&(struct apus_dp_port_vlan){c->vlan, c->address, c->gateway, c->ipv6}, s->links);

	s->has_mac = c->mac[0] != '\0';
	if (!parse_device(c->device, s))
		return "dpdk.port: no PCI address and no virtual device of the form net_NAME,KEY=VALUE,…";
	for (s->link_count = 1; !fault && s->link_count <= c->vlan_count; s->link_count++)
		fault = parse_link(&c->vlans[s->link_count - 1], &s->links[s->link_count]);
	if (fault)
		return fault;
	if (s->has_mac && !parse_mac(c->mac, s->mac))
		return "dpdk.mac: not a unicast address of the form 02:00:00:00:00:01";
	if (c->neighbours[0] && (!s->links[0].has_ipv4 || !parse_neighbours(c->neighbours, s)))
		return "dpdk.neighbours: not of the form 10.0.0.2=02:00:00:00:00:02,…";
	if (c->capture && strlen(c->capture) >= sizeof(s->capture))
		return "dpdk.capture: the path has more than 1023 bytes";
	if (c->queue_count < 1 || c->queue_count > 16)
		return "dpdk.queues: 1…16";
	if (c->multicast_ttl > 255)
		return "multicast.ttl: above 255";
	return NULL;
}

int apus_dpdk_settings_parse(const struct apus_dp_port_config *config, char *why, size_t why_bytes,
			     struct apus_dpdk_settings *out)
{
	const char *fault;

	memset(out, 0, sizeof(*out));
	fault = parse_all(config, out);
	if (fault) {
		snprintf(why, why_bytes, "%s", fault);
		return APUS_EINVAL;
	}
	snprintf(out->capture, sizeof(out->capture), "%s", config->capture ? config->capture : "");
	out->capture_bytes = *out->capture ? config->capture_bytes : 0;
	out->igmp_version = config->igmp_version;
	out->rx_descriptors_least = config->rx_descriptors_least;
	out->mtu_bytes = config->mtu_bytes;
	out->multicast_ttl = (uint8_t)config->multicast_ttl;
	out->accept_partial_checksums = config->accept_partial_checksums;
	out->udp_checksum = config->udp_checksum;
	out->timestamps = config->timestamps;
	out->spares_host = config->spares_host;
	out->never_attaches = config->never_attaches;
	out->hugepages = config->hugepages;
	out->poll_period_ns = config->poll_period_ns;
	out->hold_count = config->hold_count;
	out->rx_descriptors = config->rx_descriptors;
	out->queue_count = config->queue_count;
	return 0;
}
