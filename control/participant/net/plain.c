/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the interfaces of plain UDP ports, and follows their changes; see plain.h. */
#include "control/participant/net/plain.h"

#include "base/log.h"
#include "control/participant/net/net.h"

#include <net/if.h>
#include <stdio.h>

/* True if `text` begins with the name, which ends there or at one of `ends`. */
static bool begins_with(const char *text, const char *name, const char *ends)
{
	return strcspn(text, ends) == strlen(name) && strncmp(text, name, strlen(name)) == 0;
}

static bool is_named(const struct apus_dp_port_config *c, const char *name)
{
	const char *iface = strstr(c->device, ",iface=");

	return begins_with(c->device, name, ",") || begins_with(c->address, name, "/") ||
	       begins_with(c->ipv6, name, "/") ||
	       (iface && begins_with(iface + strlen(",iface="), name, ","));
}

static int find_on_dpdk(const struct apus_ctl_devices *all, const char *name, char *why,
			size_t why_bytes, struct apus_ctl_plain_place *place)
{
	if (!*name) {
		place->net_count = all->default_count;
		return 0;
	}
	for (uint32_t i = 0; i < all->named.count; i++) {
		if (strcmp(all->named.at[i].name, name) != 0 &&
		    !begins_with(all->named.at[i].address, name, "/"))
			continue;
		place->first_net = all->places[i].device_idx;
		place->one.ifindex = all->places[i].link;
		return 0;
	}
	for (place->first_net = 0; place->first_net < all->count; place->first_net++)
		if (is_named(&all->at[place->first_net].config, name))
			return 0;
	snprintf(why, why_bytes,
		 "no DPDK port or VLAN is named '%s'; add it to the setting dpdk.interfaces", name);
	return APUS_ENODEV;
}

/* An interface that only receives needs no address, and one that is down may come up later. */
static int find_in_kernel(uint16_t family, const char *name, char *why, size_t why_bytes,
			  struct apus_dp_netif *out)
{
	size_t count;

	*out = (struct apus_dp_netif){.ifindex = if_nametoindex(name), .family = family};
	snprintf(out->name, sizeof(out->name), "%s", name);
	if (strchr(name, ',') || strcmp(name, "auto") == 0) {
		snprintf(why, why_bytes, "'%s' is not one interface; join the group once for each",
			 name);
		return APUS_ENODEV;
	}
	if (out->ifindex && !strchr(name, ':')) /* a label names its own address */
		return 0;
	return apus_dp_netif_lookup_family(family, name, why, why_bytes, 1, out, &count) == 0
		       ? 0
		       : APUS_ENODEV;
}

int apus_ctl_plain_find(const struct apus_participant *p, const char *interface, char *why,
			size_t why_bytes, struct apus_ctl_plain_place *place_out)
{
	*place_out = (struct apus_ctl_plain_place){.net_count = 1, .count = 1};
	if (p->net->devices)
		return find_on_dpdk(p->net->devices, interface, why, why_bytes, place_out);
	if (*interface)
		return find_in_kernel(apus_ctl_domain_family(p), interface, why, why_bytes,
				      &place_out->one);
	place_out->all = p->net->chosen;
	place_out->count = p->net->chosen_count;
	return 0;
}

int apus_ctl_plain_open_net(struct apus_participant *p, uint32_t worker_idx, uint32_t net_idx,
			    char *why, size_t why_bytes, struct apus_dp_plain_net **net_out)
{
	const struct apus_ctl_devices *all = p->net->devices;
	struct apus_dp_queue_config q;

	apus_ctl_domain_queue_config(p, &q);
	q.worker_idx = worker_idx;
	return all ? all->library->plain_open(all->at[net_idx].port, &q, why, why_bytes, net_out)
		   : apus_dp_plain_sockets_open(&q, why, why_bytes, net_out);
}

/* A stream whose interface is gone stays as it is, until an interface of that name is back. */
static void follow_stream(const struct apus_participant *p, struct apus_udp *udp,
			  struct apus_udp_stream *s)
{
	struct apus_dp_plain_queue *q = udp->queues[0];
	struct apus_ctl_plain_place place;
	char why[256] = "";
	int rc = 0;

	if (apus_ctl_plain_find(p, s->interface, why, sizeof(why), &place) != 0)
		return;
	apus_dp_worker_take_turn(udp->worker);
	if (s == &udp->unicast)
		udp->home = *apus_ctl_plain_links(&place).at;
	if (s->stream.to.port != 0)
		rc = q->net->ops->bind(q, &s->stream, apus_ctl_plain_links(&place), why,
				       sizeof(why));
	apus_dp_worker_end_turn(udp->worker);
	if (rc != 0)
		apus_warn("plain UDP: port %u cannot follow a change of the interfaces: %s",
			  s->stream.to.port, why);
}

void apus_ctl_plain_follow(struct apus_participant *p)
{
	for (uint32_t i = 0; i < p->worker_count && !p->net->devices; i++) {
		for (struct apus_udp *udp = p->workers[i]->plain_ports; udp; udp = udp->next) {
			pthread_mutex_lock(&udp->lock);
			for (struct apus_udp_stream *s = &udp->unicast; s; s = s->next)
				follow_stream(p, udp, s);
			pthread_mutex_unlock(&udp->lock);
		}
	}
}
