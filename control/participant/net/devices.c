/* SPDX-License-Identifier: Apache-2.0 */
/* The DPDK ports of a participant, and their VLANs; see plain.h. */
#include "control/participant/net/net.h"
#include "control/participant/net/plain.h"

#include <stdio.h>
#include <stdlib.h>

static_assert(APUS_CTL_DPDK_INTERFACES_MAX + 2 <= APUS_DP_PLAIN_NETS_MAX &&
	      APUS_CTL_DPDK_INTERFACES_MAX < APUS_DP_PORT_LINKS_MAX);

/* ---- from the settings ------------------------------------------------------------------------- */

/* Returns the index of the device that an entry names, or `count`. Only its first mention needs arguments. */
static uint32_t find_device(const struct apus_ctl_devices *all, const char *device)
{
	const size_t bytes = strcspn(device, ",");
	uint32_t idx = 0;

	while (*device && idx < all->count &&
	       (strcspn(all->at[idx].config.device, ",") != bytes ||
		strncmp(all->at[idx].config.device, device, bytes) != 0))
		idx++;
	return idx;
}

static bool has_vlan(const struct apus_dp_port_config *c, uint32_t vlan)
{
	for (uint32_t i = 0; i < c->vlan_count; i++)
		if (c->vlans[i].vlan == vlan)
			return true;
	return c->vlan == vlan;
}

/* Makes an entry a further VLAN of its device, or else a further device. */
static int place(struct apus_ctl_devices *all, uint32_t idx, bool is_v6, char *why,
		 size_t why_bytes)
{
	const struct apus_ctl_dpdk_interface *i = &all->named.at[idx];
	const struct apus_dp_port_vlan vlan = {i->vlan, is_v6 ? "" : i->address, i->gateway,
					       is_v6 ? i->address : ""};
	const uint32_t device_idx = find_device(all, i->port);
	struct apus_dp_port_config *c = &all->at[device_idx].config;

	if (device_idx == all->count) {
		*c = all->at[0].config;
		c->device = i->port;
		c->mac = i->mac;
		c->neighbours = "";
		c->vlan = vlan.vlan;
		c->address = vlan.address;
		c->gateway = vlan.gateway;
		c->ipv6 = vlan.ipv6;
		c->vlan_count = 0;
		all->count++;
	} else if (has_vlan(c, i->vlan) || *i->mac) {
		snprintf(why, why_bytes, "dpdk.interfaces: '%s' shares %.*s, so it needs %s",
			 i->name, (int)strcspn(c->device, ","), c->device,
			 *i->mac ? "no mac=" : "a vlan= of its own, or another port=");
		return APUS_EINVAL;
	} else {
		c->vlans[c->vlan_count++] = vlan;
	}
	all->places[idx].device_idx = (uint8_t)device_idx;
	all->places[idx].link = (uint8_t)c->vlan_count;
	return 0;
}

/* An address that does not parse fails later, with its cause. */
static bool allows_dds(const struct apus_participant *p, const struct apus_dp_subnet *subnet)
{
	return !subnet->own.family || apus_ctl_domain_allows(p, &subnet->own);
}

static int configure(const struct apus_participant *p, struct apus_ctl_devices *all, char *why,
		     size_t why_bytes)
{
	int rc = apus_ctl_dpdk_interfaces_parse(p->config.dpdk_interfaces, why, why_bytes,
						&all->named);

	all->at[0].config = apus_ctl_domain_port_config(&p->config);
	/* A burst for a plain UDP port waits in the ring, so more buffers bring a longer one. */
	all->at[0].config.rx_descriptors_least =
		all->at[0].config.hold_count < 16384 ? all->at[0].config.hold_count : 16384;
	all->at[1].config = apus_ctl_domain_second_config(&p->config, all->at[0].config);
	all->count = all->default_count = 1 + (*p->config.dpdk_second.port != '\0');
	for (uint32_t i = 0; i < all->count; i++)
		all->subnets[i] = apus_dp_bond_subnet(&all->at[i].config);
	all->at[1].has_dds = all->count == 2 && allows_dds(p, &all->subnets[1]);
	all->at[0].has_dds = !all->at[1].has_dds || allows_dds(p, &all->subnets[0]);
	for (uint32_t i = 0; rc == 0 && i < all->named.count; i++)
		rc = place(all, i, p->config.ipv6, why, why_bytes);
	for (uint32_t i = 0; i < all->count; i++)
		all->at[i].config.port_count = all->count;
	return rc;
}

/* ---- opening and closing ----------------------------------------------------------------------- */

static int open_for_dds(struct apus_participant *p, struct apus_ctl_devices *all, char *why,
			size_t why_bytes)
{
	struct apus_ctl_device *first = &all->at[!all->at[0].has_dds];
	struct apus_dp_port_config both[2] = {first->config, {.device = ""}};
	int rc;

	if (all->at[0].has_dds && all->at[1].has_dds)
		both[1] = all->at[1].config;
	rc = apus_ctl_port_open_both(&p->config, both, why, why_bytes, &p->net->plugin,
				     &p->net->port);
	for (int side = 0; rc == 0 && side < 1 + (*both[1].device != '\0'); side++)
		first[side].port = apus_dp_bond_side(p->net->plugin, p->net->port, side);
	return rc;
}

/* Opens the devices without DDS that are virtual, or those that are not. */
static int open_others(struct apus_ctl_devices *all, bool is_virtual, char *why, size_t why_bytes)
{
	for (struct apus_ctl_device *d = all->at; d < all->at + all->count; d++) {
		char text[512] = "";
		int rc;

		if (d->has_dds || (strncmp(d->config.device, "net_", 4) == 0) != is_virtual)
			continue;
		rc = all->library->port_open(&d->config, text, sizeof(text), &d->port);
		if (rc == 0)
			continue;
		snprintf(why, why_bytes, "the port %.*s for plain UDP: %s",
			 (int)strcspn(d->config.device, ","), d->config.device, text);
		return rc;
	}
	return 0;
}

/* The first port decides whether DPDK uses the PCI bus, so NICs come before virtual devices. */
int apus_ctl_devices_open(struct apus_participant *p, char *why, size_t why_bytes)
{
	struct apus_ctl_devices *all = calloc(1, sizeof(*all));
	int rc = all ? configure(p, all, why, why_bytes) : APUS_ENOMEM;

	p->net->devices = all;
	if (rc == 0)
		rc = apus_dp_plugin_load(p->config.dpdk_library, why, why_bytes, &all->library);
	if (rc == 0)
		rc = open_others(all, false, why, why_bytes);
	if (rc == 0)
		rc = open_for_dds(p, all, why, why_bytes);
	return rc == 0 ? open_others(all, true, why, why_bytes) : rc;
}

void apus_ctl_domain_close_port(struct apus_participant *p)
{
	struct apus_ctl_devices *all = p->net->devices;

	for (uint32_t i = 0; all && i < all->count; i++)
		if (all->at[i].port && !all->at[i].has_dds)
			all->library->port_close(all->at[i].port);
	if (p->net->port)
		p->net->plugin->port_close(p->net->port);
	free(all);
	p->net->devices = nullptr;
	p->net->port = nullptr;
}

void apus_ctl_devices_attend(struct apus_participant *p)
{
	const struct apus_ctl_devices *all = p->net->devices;

	for (uint32_t i = 0; all && i < all->count; i++)
		if (!all->at[i].has_dds)
			all->library->port_attend(all->at[i].port);
}
