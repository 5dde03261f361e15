/* SPDX-License-Identifier: Apache-2.0 */
/* See wanted.h. */
#include "dataplane/io/dpdk/wanted.h"

#include "dataplane/io/dpdk/log.h"

#include <rte_ethdev.h>
#include <stdio.h>
#include <stdlib.h>

/* Most entries that one call adds to a table. */
#define ADDED_MAX 3

struct apus_dpdk_destination {
	struct apus_dpdk_target target;
	uint32_t users;
	struct rte_flow *rule;
};

/* --- multicast MACs ------------------------------------------------------------------------------- */

static bool set_list(struct apus_dpdk_wanted *w, const struct apus_dpdk_device *d, uint32_t count)
{
	int rc;

	if (!apus_dpdk_device_is_ready(d))
		return false; /* the list is programmed anew after the recovery */
	apus_dpdk_eal_expect_refusal(true);
	rc = rte_eth_dev_set_mc_addr_list(d->id, w->macs, count);
	apus_dpdk_eal_expect_refusal(false);
	w->lacks_list = rc == -ENOTSUP;
	if (rc == 0)
		w->listed_count = count;
	return rc == 0;
}

static uint32_t find_mac(const struct apus_dpdk_wanted *w, const struct rte_ether_addr *mac)
{
	uint32_t i = 0;

	while (i < w->mac_count && memcmp(&w->macs[i], mac, sizeof(*mac)) != 0)
		i++;
	return i;
}

/* The port also asks for all multicast, but an untrusted virtual function is not granted that. No
 * driver tells the length of its list, so the list grows until the driver refuses. */
static void add_mac(struct apus_dpdk_wanted *w, const struct apus_dpdk_device *d,
		    struct rte_ether_addr mac)
{
	const uint32_t i = find_mac(w, &mac);

	if (i < w->mac_count) {
		w->mac_users[i]++;
		return;
	}
	w->macs[w->mac_count] = mac;
	w->mac_users[w->mac_count++] = 1;
	if (apus_dpdk_device_shares_link(d))
		apus_dpdk_host_set_member(&d->host, mac.addr_bytes, true);
	else if (d->is_pci && w->listed_count == i && i < d->quirks.groups_max &&
		 !set_list(w, d, i + 1))
		set_list(w, d, i); /* the refusal may have emptied the list */
}

static void remove_mac(struct apus_dpdk_wanted *w, const struct apus_dpdk_device *d,
		       struct rte_ether_addr mac)
{
	const uint32_t i = find_mac(w, &mac);

	if (--w->mac_users[i] > 0)
		return;
	w->mac_count--;
	memmove(&w->macs[i], &w->macs[i + 1], (w->mac_count - i) * sizeof(w->macs[0]));
	memmove(&w->mac_users[i], &w->mac_users[i + 1], (w->mac_count - i) * sizeof(uint32_t));
	if (apus_dpdk_device_shares_link(d))
		apus_dpdk_host_set_member(&d->host, mac.addr_bytes, false);
	else if (i < w->listed_count && !set_list(w, d, RTE_MIN(w->listed_count, w->mac_count)))
		w->listed_count--;
}

/* RFC 1112 §6.4, RFC 2464 §7. */
static struct rte_ether_addr mac_of(const struct apus_dp_addr *group)
{
	const uint8_t *ip = group->ip;

	if (group->family == AF_INET)
		return (struct rte_ether_addr){{0x01, 0x00, 0x5e, ip[13] & 0x7f, ip[14], ip[15]}};
	return (struct rte_ether_addr){{0x33, 0x33, ip[12], ip[13], ip[14], ip[15]}};
}

/* An own address needs the queries for all hosts. With IPv6 it also needs the solicitations for
 * itself and for the link-local address, which ends as the MAC does. */
static void add_macs(struct apus_dpdk_wanted *w, const struct apus_dpdk_device *d,
		     const struct apus_dpdk_target *target)
{
	const struct apus_dp_addr *a = &target->address;
	const uint8_t *ends[] = {a->ip + 13, d->mac + 3};

	if (apus_dp_addr_is_multicast(a))
		add_mac(w, d, mac_of(a));
	if (!target->is_own)
		return;
	add_mac(w, d, mac_of(&(struct apus_dp_addr){.family = a->family, .ip[15] = 1}));
	for (int i = 0; i < 2 && a->family == AF_INET6; i++)
		add_mac(w, d,
			(struct rte_ether_addr){
				{0x33, 0x33, 0xff, ends[i][0], ends[i][1], ends[i][2]}});
}

/* --- destinations --------------------------------------------------------------------------------- */

static struct apus_dpdk_destination *find(const struct apus_dpdk_wanted *w,
					  const struct apus_dpdk_target *target)
{
	for (uint32_t i = 0; i < w->count; i++)
		if (apus_dp_addr_equal(&w->destinations[i].target.address, &target->address) &&
		    w->destinations[i].target.vlan == target->vlan)
			return &w->destinations[i];
	return NULL;
}

static bool acquire(struct apus_dpdk_wanted *w, const struct apus_dpdk_device *d,
		    const struct apus_dpdk_target *target)
{
	struct apus_dpdk_destination *known = find(w, target);
	struct rte_flow *rule;

	if (known) {
		known->users++;
		return true;
	}
	rule = d->is_isolated ? apus_dpdk_flow_admit(d, target) : NULL;
	if (d->is_isolated ? !rule : !apus_dpdk_filter_set(&d->filter, target, true)) {
		w->was_refused = true;
		return false;
	}
	w->destinations[w->count++] = (struct apus_dpdk_destination){*target, 1, rule};
	return true;
}

static bool release(struct apus_dpdk_wanted *w, const struct apus_dpdk_device *d,
		    const struct apus_dpdk_target *target)
{
	struct apus_dpdk_destination *known = find(w, target);

	if (known && --known->users == 0) {
		apus_dpdk_flow_destroy(d, known->rule);
		apus_dpdk_filter_set(&d->filter, target, false);
		*known = w->destinations[--w->count];
	}
	return known;
}

static bool reserve(struct apus_dpdk_wanted *w)
{
	const uint32_t room = 2 * w->room + ADDED_MAX;
	void *destinations, *macs, *users;

	if (RTE_MAX(w->count, w->mac_count) + ADDED_MAX <= w->room)
		return true;
	destinations = reallocarray(w->destinations, room, sizeof(w->destinations[0]));
	w->destinations = destinations ? destinations : w->destinations;
	macs = reallocarray(w->macs, room, sizeof(w->macs[0]));
	w->macs = macs ? macs : w->macs;
	users = reallocarray(w->mac_users, room, sizeof(w->mac_users[0]));
	w->mac_users = users ? users : w->mac_users;
	if (!destinations || !macs || !users)
		return false;
	w->room = room;
	return true;
}

/* Fragments have no UDP port, so each group also has an entry with port 0. */
bool apus_dpdk_wanted_add(struct apus_dpdk_wanted *w, const struct apus_dpdk_device *d,
			  struct apus_dpdk_target target)
{
	struct apus_dpdk_target any_port = target;

	any_port.address.port = 0;
	if (!reserve(w) || !acquire(w, d, &any_port))
		return false;
	if (!acquire(w, d, &target)) {
		release(w, d, &any_port);
		return false;
	}
	add_macs(w, d, &target);
	return true;
}

void apus_dpdk_wanted_remove(struct apus_dpdk_wanted *w, const struct apus_dpdk_device *d,
			     struct apus_dpdk_target target)
{
	if (!release(w, d, &target))
		return;
	target.address.port = 0;
	release(w, d, &target);
	if (apus_dp_addr_is_multicast(&target.address))
		remove_mac(w, d, mac_of(&target.address));
}

void apus_dpdk_wanted_clear(struct apus_dpdk_wanted *w, const struct apus_dpdk_device *d)
{
	for (uint32_t i = 0; i < w->count; i++)
		apus_dpdk_flow_destroy(d, w->destinations[i].rule);
	free(w->destinations);
	free(w->macs);
	free(w->mac_users);
	*w = (struct apus_dpdk_wanted){0};
}

/* A NIC with neither a list nor all-multicast, such as ENA or gVNIC, has no multicast filter. */
bool apus_dpdk_wanted_warning(const struct apus_dpdk_wanted *w, const struct apus_dpdk_device *d,
			      char *text_out, size_t text_bytes)
{
	if (w->was_refused) {
		snprintf(
			text_out, text_bytes,
			"%s has refused the rule for a multicast group; use fewer multicast.groups",
			d->name);
		return true;
	}
	if (!d->is_pci || d->is_isolated || w->listed_count == w->mac_count ||
	    (d->multicast_error == 0 && !d->quirks.is_virtual_function) ||
	    (d->multicast_error == -ENOTSUP && w->lacks_list))
		return false;
	snprintf(
		text_out, text_bytes,
		"%s lists only %u multicast groups, and the others %s; use fewer multicast.groups, or "
		"on the host: ip link set PF vf N trust on",
		d->name, w->listed_count,
		d->multicast_error ? "do not arrive" : "arrive only if it is trusted");
	return true;
}
