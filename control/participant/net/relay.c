/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where a participant's queues and interfaces come from: of this process, or of a worker process (`transport =
 * worker`; dataplane/io/relay/relay.h). That process itself is ../relay_host.c.
 */
#include "control/participant/net/net.h"

#include "base/log.h"
#include "dataplane/io/bond.h"
#include "dataplane/io/relay/relay.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

static bool is_relayed(const struct apus_participant *p)
{
	return p->config.transport == APUS_CTL_TRANSPORT_WORKER;
}

int apus_ctl_domain_check_relay(const struct apus_participant *p, char *why, size_t why_bytes)
{
	static const char *const names[] = {"worker.applications", "worker.queues",
					    "worker.ring_bytes", "worker.burst"};
	const struct apus_ctl_config *c = &p->config;

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(names); i++) {
		if (apus_ctl_config_is_default(c, names[i]))
			continue;
		snprintf(why, why_bytes, "%s: has no effect but on the I/O daemon", names[i]);
		return APUS_EINVAL;
	}
	if (is_relayed(p) || (apus_ctl_config_is_default(c, "worker.name") && !*c->relay_directory))
		return 0;
	snprintf(why, why_bytes, "worker.%s: has no effect but with transport = worker",
		 *c->relay_directory ? "directory" : "name");
	return APUS_EINVAL;
}

void apus_ctl_domain_warn_of_interfaces(struct apus_dp_netif_unused *known,
					const struct apus_dp_netif_unused *found, uint32_t max)
{
	if (found->absent_count && strcmp(found->absent, known->absent) != 0)
		apus_warn("interfaces: %s; Apus will use it once it is up", found->absent);
	if (found->left_out_count > known->left_out_count)
		apus_warn("interfaces: %u are left out, because at most %u can be used; name those "
			  "that you need in the setting `interfaces`",
			  found->left_out_count, max);
	*known = *found;
}

int apus_ctl_domain_lookup(struct apus_participant *p, char *why, size_t why_bytes,
			   struct apus_dp_netif found[APUS_DP_NETIF_MAX], size_t *count_out)
{
	uint16_t family = apus_ctl_domain_family(p);
	struct apus_dp_netif_unused unused;
	int rc;

	if (p->net->port)
		return apus_dp_bond_interfaces(p->net->plugin, p->net->port, family, found,
					       count_out);
	if (is_relayed(p))
		return apus_dp_relay_lookup(p->config.relay_directory, p->config.relay_name, family,
					    p->config.interfaces, why, why_bytes,
					    APUS_DP_RELAY_NETIF_MAX, found, count_out);
	rc = apus_dp_netif_choose(family, p->config.interfaces, why, why_bytes, APUS_DP_NETIF_MAX,
				  found, count_out, &unused);
	if (rc == 0)
		apus_ctl_domain_warn_of_interfaces(&p->net->unused, &unused, APUS_DP_NETIF_MAX);
	return rc;
}

/* A port has no events, so its carrier is polled. */
static bool has_carrier_changed(struct apus_participant *p)
{
	const struct apus_mono now = apus_mono_now();
	struct apus_dp_netif found[2];
	size_t count;

	if (p->interface_count < 2 || apus_mono_before(now, p->net->carrier_due))
		return false;
	p->net->carrier_due = apus_mono_add(now, APUS_DP_BOND_CHECK_NS);
	return apus_dp_bond_interfaces(p->net->plugin, p->net->port, apus_ctl_domain_family(p),
				       found, &count) == 0 &&
	       memcmp(found, p->interfaces, sizeof(found)) != 0;
}

bool apus_ctl_domain_net_changed(struct apus_participant *p)
{
	if (p->net->port)
		return has_carrier_changed(p);
	return is_relayed(p) ? apus_dp_relay_queue_changed(p->control->config.queue)
			     : apus_dp_netwatch_changed(p->netwatch_fd);
}

/* The process takes the ports of a queue back a moment after its application has closed it. */
#define ATTEMPTS   25
#define ATTEMPT_NS (10 * APUS_NS_PER_MS)

/* Both queues of one index, or none. */
static int open_pair(struct apus_participant *p, const struct apus_dp_queue_config *meta,
		     const struct apus_dp_queue_config *user, struct apus_dp_queue *queues[2],
		     char *why, size_t why_bytes)
{
	int rc = apus_ctl_domain_open_queue(p, meta, why, why_bytes, &queues[0]);

	if (rc != 0)
		return rc;
	rc = apus_ctl_domain_open_queue(p, user, why, why_bytes, &queues[1]);
	if (rc != 0)
		apus_dp_queue_close(queues[0]);
	return rc;
}

int apus_ctl_domain_claim_relayed(struct apus_participant *p, struct apus_dp_queue_config *meta,
				  struct apus_dp_queue_config *user,
				  struct apus_dp_queue *queues[2], char *why, size_t why_bytes)
{
	bool any = p->config.participant_index == APUS_CTL_AUTO;
	uint32_t first = any ? 0 : (uint32_t)p->config.participant_index;
	uint32_t last = any ? APUS_DP_PARTICIPANT_IDX_MAX : first;
	int rc = APUS_EADDRINUSE;

	for (uint32_t i = first; i <= last && rc == APUS_EADDRINUSE; i++) {
		rc = apus_dp_ports_get(p->config.domain, i, &p->net->ports);
		if (rc != 0)
			break;
		p->net->participant_idx = i;
		meta->group_count = user->group_count = 0;
		if (p->config.multicast != APUS_CTL_MULTICAST_OFF)
			apus_ctl_domain_add_groups(p, meta, p->net->ports.meta_multicast);
		meta->unicast_port = p->net->ports.meta_unicast;
		user->unicast_port = p->net->ports.user_unicast;
		rc = open_pair(p, meta, user, queues, why, why_bytes);
		for (int k = 0; !any && rc == APUS_EADDRINUSE && k < ATTEMPTS; k++) {
			nanosleep(&(struct timespec){0, ATTEMPT_NS}, NULL);
			rc = open_pair(p, meta, user, queues, why, why_bytes);
		}
	}
	return rc;
}
