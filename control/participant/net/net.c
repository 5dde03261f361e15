/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where a participant can be reached, and what becomes of that when addresses and links change.
 *
 * Interfaces are looked up again whenever the kernel says that one may have changed. What is different then
 * goes the way of any change of a record: groups are joined on new links, our announcement is encoded anew
 * and sent at once, endpoints whose own addresses changed are announced again, and the addresses of others
 * are chosen afresh. Ports and identities stay; so do matches and all their state.
 */
#include "control/participant/net/feeds.h"
#include "control/participant/net/net.h"
#include "control/participant/net/plain.h"
#include "control/participant/shm/shm.h"
#include "wire/rtps/quirks.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>
#include <string.h>

static bool is_automatic(const struct apus_participant *p)
{
	return !p->config.interfaces[0] || strcmp(p->config.interfaces, "auto") == 0;
}

static void take_interfaces(struct apus_participant *p, const struct apus_dp_netif *found,
			    size_t count)
{
	memset(p->interfaces, 0, sizeof(p->interfaces));
	memcpy(p->interfaces, found, count * sizeof(*found));
	p->interface_count = count;
	p->net->loopback_only = apus_dp_netif_all_loopback(p->interfaces, count);
}

void apus_ctl_domain_policy(const struct apus_participant *p,
			    struct apus_ctl_locator_policy *policy)
{
	static const uint8_t ipv4[4] = {127, 0, 0, 1};
	struct apus_dp_addr loopback = apus_dp_addr_v4(ipv4, 0);

	if (p->config.ipv6)
		loopback = (struct apus_dp_addr){.family = AF_INET6, .ip = {[15] = 1}};
	memset(policy, 0, sizeof(*policy));
	for (size_t i = 0; i < p->interface_count; i++)
		policy->own[policy->own_count++] = apus_dp_netif_addr(&p->interfaces[i]);
	policy->loopback_only = p->net->loopback_only;
	/* The socket of an IPv6 group is bound to every address. */
	policy->is_bound_home = p->net->bind_home && !p->config.ipv6 && !p->net->port &&
				p->config.transport != APUS_CTL_TRANSPORT_WORKER;
	/* Nothing of the kernel's reaches a port of our own, nor the other way round. */
	if (!p->net->loopback_only && !p->net->port)
		policy->own[policy->own_count++] = loopback;
	policy->multicast = p->config.multicast == APUS_CTL_MULTICAST_ON;
	policy->no_loopback = !p->config.addresses_loopback || p->net->port;
	policy->wildcard = p->config.addresses_wildcard;
	policy->allow = p->config.allow;
	policy->deny = p->config.deny;
}

bool apus_ctl_domain_allows(const struct apus_participant *p, const struct apus_dp_addr *addr)
{
	struct apus_ctl_locator_policy policy;

	apus_ctl_domain_policy(p, &policy);
	return apus_ctl_locators_allowed(&policy, addr);
}

bool apus_ctl_domain_excludes_networks(const struct apus_participant *p)
{
	return !p->net->bind_home &&
	       (!is_automatic(p) || p->config.allow.count || p->config.deny.count);
}

/* Notes the interfaces that the settings choose, and leaves in `found` those that `addresses` allows for DDS.
 * Returns their number. devices.c does that for DPDK. */
static size_t choose(struct apus_participant *p, struct apus_dp_netif *found, size_t count)
{
	size_t kept = 0;

	if (count == 0 || p->net->port)
		return count;
	memcpy(p->net->chosen, found, count * sizeof(*found));
	p->net->chosen_count = (uint32_t)count;
	for (size_t i = 0; i < count; i++) {
		const struct apus_dp_addr own = apus_dp_netif_addr(&found[i]);

		if (apus_ctl_domain_allows(p, &own))
			memmove(&found[kept++], &found[i], sizeof(*found));
	}
	return kept;
}

static int look_up_loopback(const struct apus_participant *p, char *why, size_t why_bytes,
			    struct apus_dp_netif *found, size_t *count_out)
{
	return apus_dp_netif_lookup_family(apus_ctl_domain_family(p), "lo", why, why_bytes, 1,
					   found, count_out);
}

int apus_ctl_domain_open_net(struct apus_participant *p, char *why, size_t why_bytes)
{
	struct apus_dp_netif found[APUS_DP_NETIF_MAX];
	struct apus_ctl_locator_policy policy;
	size_t count = 1;
	int rc = 0;

	/* Watched first, so that no change falls between; those of a worker process it watches itself. */
	if (p->config.transport == APUS_CTL_TRANSPORT_DPDK)
		rc = apus_ctl_devices_open(p, why, why_bytes);
	else if (p->config.transport != APUS_CTL_TRANSPORT_WORKER)
		p->netwatch_fd = apus_dp_netwatch_open();
	if (rc == 0)
		rc = apus_ctl_domain_lookup(p, why, why_bytes, found, &count);
	/* Until a named interface appears, the participant reaches its own host only. */
	if (rc == 0 && count == 0)
		rc = look_up_loopback(p, why, why_bytes, found, &count);
	if (rc == 0 && (count = choose(p, found, count)) == 0)
		rc = look_up_loopback(p, why, why_bytes, found, &count);
	if (rc != 0)
		return rc;
	take_interfaces(p, found, count);
	p->net->bind_home = p->net->loopback_only &&
			    apus_dp_netif_all_loopback(p->net->chosen, p->net->chosen_count) &&
			    !is_automatic(p) && !p->net->unused.absent_count;
	if (p->net->unused.absent_count)
		return 0; /* the address that is allowed may be of that interface */
	apus_ctl_domain_policy(p, &policy);
	for (uint32_t i = 0; i < policy.own_count; i++)
		if (apus_ctl_locators_allowed(&policy, &policy.own[i]))
			return 0;
	snprintf(why, why_bytes,
		 "addresses.allow, .deny and .loopback leave none of our addresses");
	return APUS_EINVAL;
}

/* ---- what we announce --------------------------------------------------------------------------- */

static void add_locator(struct apus_wire_locators *list, struct apus_dp_addr addr, uint16_t port)
{
	addr.port = port;
	for (uint32_t i = 0; i < list->count; i++)
		if (memcmp(list->at[i].address, addr.ip, sizeof(addr.ip)) == 0)
			return;
	if (list->count < APUS_WIRE_LOCATORS_MAX)
		list->at[list->count++] = apus_dp_addr_to_locator(&addr);
}

/* Leaving out a link without carrier makes peers move at once. The addresses of two paths always stay,
 * because nothing needs to move there. */
static void add_own(const struct apus_participant *p, uint16_t port,
		    struct apus_wire_locators *list)
{
	struct apus_ctl_locator_policy policy;

	apus_ctl_domain_policy(p, &policy);
	for (int k = 0; k < 2 && apus_ctl_paths_own(p, k); k++)
		if (apus_ctl_locators_allowed(&policy, apus_ctl_paths_own(p, k)))
			add_locator(list, *apus_ctl_paths_own(p, k), port);
	for (int lacks_carrier = 0; lacks_carrier < 1 + (list->count == 0); lacks_carrier++)
		for (size_t i = 0; i < p->interface_count; i++)
			if (p->interfaces[i].lacks_carrier == lacks_carrier &&
			    apus_ctl_locators_allowed(&policy, &policy.own[i]))
				add_locator(list, policy.own[i], port);
}

void apus_ctl_domain_make_self(struct apus_participant *p)
{
	const struct apus_bytes user_data = apus_ctl_config_user_data(&p->config);
	struct apus_wire_participant_record *r = &p->self;
	struct apus_dp_addr groups[APUS_CTL_GROUPS_MAX];
	uint32_t group_count = apus_ctl_domain_groups(p, 0, groups);

	memset(r, 0, sizeof(*r));
	r->prefix = p->prefix;
	r->version_major = 2;
	r->version_minor = 3;
	r->vendor = APUS_WIRE_VENDOR;
	r->product = APUS_WIRE_PRODUCT(APUS_VERSION_MAJOR, APUS_VERSION_MINOR, APUS_VERSION_PATCH);
	r->features = APUS_WIRE_FEATURES;
	if (!p->config.batch_submessage)
		r->features &= ~(uint32_t)APUS_WIRE_FEATURE_BURSTS;
	if (!(r->features & APUS_WIRE_FEATURE_BURSTS) || p->security)
		r->features &= ~(uint32_t)APUS_WIRE_FEATURE_SHARED_BURSTS;
	r->has_domain = true;
	r->domain = p->config.domain;
	r->builtin_endpoints = APUS_WIRE_BUILTIN_ALL | (p->security ? APUS_SEC_BUILTINS : 0);
	r->lease_ns = p->config.lease_ns;
	memcpy(r->name, p->config.participant_name,
	       strnlen(p->config.participant_name, sizeof(r->name) - 1));
	r->process_id = (uint32_t)getpid();
	memcpy(r->program, program_invocation_short_name,
	       strnlen(program_invocation_short_name, sizeof(r->program) - 1));
	memcpy(r->domain_tag, p->config.domain_tag,
	       strnlen(p->config.domain_tag, sizeof(r->domain_tag) - 1));
	r->user_data_bytes = user_data.bytes;
	memcpy(r->user_data, user_data.data, user_data.bytes);
	apus_ctl_domain_shm_announce(p, &r->shm);
	r->dead = p->predecessors.dead;
	add_own(p, p->control->config.queue->unicast_port, &r->metatraffic_unicast);
	add_own(p, p->workers[0]->config.queue->unicast_port, &r->default_unicast);
	for (uint32_t i = 0; i < group_count; i++)
		if (p->config.multicast != APUS_CTL_MULTICAST_OFF)
			add_locator(&r->metatraffic_multicast, groups[i],
				    p->net->ports.meta_multicast);
}

void apus_ctl_domain_add_locators(const struct apus_participant *p, const struct apus_dp_worker *w,
				  const struct apus_reader *reader,
				  struct apus_wire_endpoint_record *record)
{
	if (reader && reader->group.family)
		add_locator(&record->locators.multicast, reader->group, reader->group.port);
	/* Other vendors use no default locator of an endpoint that announces a group. */
	if (w != p->workers[0] || record->locators.multicast.count)
		add_own(p, w->config.queue->unicast_port, &record->locators.unicast);
}

/* ---- changes ------------------------------------------------------------------------------------ */

static bool same_interfaces(const struct apus_participant *p, const struct apus_dp_netif *found,
			    size_t count)
{
	return count == p->interface_count &&
	       memcmp(found, p->interfaces, count * sizeof(*found)) == 0;
}

static void tell_queue(struct apus_participant *p, struct apus_dp_worker *w)
{
	apus_dp_worker_take_turn(w);
	apus_dp_out_flush(&w->out);
	apus_dp_out_interface(&w->out, -1); /* paths.c chooses again */
	apus_dp_queue_set_interfaces(w->config.queue, p->interfaces, (uint32_t)p->interface_count);
	apus_dp_worker_end_turn(w);
}

/* Announces an endpoint with the addresses it has now. Under the control turn. */
static void announce_again(struct apus_participant *p, struct apus_ctl_endpoint *e,
			   const struct apus_dp_worker *w)
{
	if (w == p->workers[0] && !e->own_path)
		return; /* the participant's own announcement says it */
	apus_ctl_graph_record(p->graph, e, p->scratch);
	apus_ctl_domain_add_locators(p, w, e->is_writer ? NULL : e->own->local.owner, p->scratch);
	apus_ctl_discovery_change_local(p->discovery, p->scratch, e->generation + 1);
}

static void leave_failed_links(struct apus_participant *p, const struct apus_dp_netif *found,
			       size_t count, struct apus_mono now)
{
	apus_dp_worker_take_turn(p->control);
	for (uint32_t i = 0; i < p->interface_count && !apus_ctl_paths_own(p, 0); i++) {
		bool has_failed = !p->interfaces[i].lacks_carrier && !p->interfaces[i].loopback;

		for (size_t k = 0; k < count; k++)
			has_failed &= found[k].ifindex != p->interfaces[i].ifindex ||
				      found[k].lacks_carrier;
		if (has_failed)
			apus_ctl_discovery_leave_link(p->discovery, i, now);
	}
	apus_dp_worker_end_turn(p->control);
}

static void announce_all(struct apus_participant *p)
{
	struct apus_ctl_locator_policy policy;

	apus_ctl_domain_policy(p, &policy);
	apus_ctl_domain_make_self(p);
	apus_dp_worker_take_turn(p->control);
	apus_ctl_discovery_set_policy(p->discovery, &policy);
	apus_ctl_discovery_set_self(p->discovery, &p->self, apus_mono_now());
	for (struct apus_writer *w = p->writers; w; w = w->next)
		announce_again(p, w->endpoint, w->worker);
	for (struct apus_reader *r = p->readers; r; r = r->next)
		announce_again(p, r->endpoint, r->worker);
	apus_ctl_discovery_turn(p->discovery, apus_mono_now());
	apus_dp_worker_end_turn(p->control);
}

void apus_ctl_domain_follow_net(struct apus_participant *p)
{
	struct apus_dp_netif found[APUS_DP_NETIF_MAX];
	struct apus_mono now = apus_mono_now();
	size_t count;

	apus_ctl_devices_attend(p);
	if (!apus_ctl_domain_net_changed(p))
		return;
	memset(found, 0, sizeof(found));
	count = apus_ctl_domain_lookup(p, NULL, 0, found, &count) == 0 ? choose(p, found, count)
								       : 0;
	apus_ctl_plain_follow(p);
	/* If all named interfaces are gone for now, their addresses stay announced. */
	if (count == 0)
		return;
	/* A link that was down and is up again looks the same, but what was sent meanwhile is lost: others
	 * are told again, though not more often than at the start. */
	if (same_interfaces(p, found, count) &&
	    now.ns - p->net->announced.ns < p->config.announce_burst_period_ns)
		return;
	p->net->announced = now;
	if (!same_interfaces(p, found, count))
		apus_counter_add(&p->net->address_changes, 1);
	leave_failed_links(p, found, count, now);
	take_interfaces(p, found, count);
	tell_queue(p, p->control);
	for (uint32_t i = 0; i < p->worker_count; i++)
		tell_queue(p, p->workers[i]);
	apus_ctl_paths_follow(p, now);
	announce_all(p);
}
