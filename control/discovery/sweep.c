/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds any number of participants on a peer's host, for peers.max_index = auto.
 *
 * A new participant takes the lowest free index, so each announcement goes to the unknown indexes up to
 * somewhat above the highest known one. A participant may also be alone at a high index. Trying 130
 * each time would load a wireless link, so that happens at growing intervals.
 */
#include "control/discovery/internal.h"

/* The most indexes that are tried above the highest known one. */
#define AHEAD_MAX            120u
#define FULL_END             (APUS_CTL_STANDARD_INDEXES + APUS_CTL_FIRST_INDEXES)
#define FULL_INTERVAL_MAX_NS (30 * APUS_NS_PER_SEC)

static bool is_on_host(const struct apus_ctl_participant *p, const struct apus_dp_addr *host)
{
	const struct apus_wire_locators *own = &p->record.metatraffic_unicast;

	for (uint32_t i = 0; i < own->count; i++)
		if (memcmp(own->at[i].address, host->ip, sizeof(host->ip)) == 0)
			return true;
	return apus_dp_addr_same_host(&p->from, host);
}

/* Marks the indexes of the host's validated participants. Returns one more than the highest. */
static uint32_t mark_known(struct apus_ctl_discovery *d, const struct apus_dp_addr *host,
			   bool is_known[APUS_CTL_INDEXES])
{
	const bool is_home = apus_ctl_locators_same_host(apus_ctl_graph_policy(d->graph), host);
	struct apus_ctl_participant *p = NULL;
	uint32_t end = 0;

	while ((p = apus_ctl_graph_next_participant(d->graph, p))) {
		const struct apus_wire_locators *own = &p->record.metatraffic_unicast;
		const uint32_t idx = apus_ctl_port_index(d->config.domain, own->at[0].port);

		if (!p->proved || !own->count || idx >= APUS_CTL_INDEXES ||
		    !(is_home ? p->same_host : is_on_host(p, host)))
			continue;
		is_known[idx] = true;
		end = idx < end ? end : idx + 1;
	}
	return end;
}

static void sweep_host(struct apus_ctl_discovery *d, struct apus_dp_addr to, bool is_full)
{
	bool is_known[APUS_CTL_INDEXES] = {0};
	uint32_t end = mark_known(d, &to, is_known);

	end += end < AHEAD_MAX ? end : AHEAD_MAX;
	if (is_full && end < FULL_END)
		end = FULL_END;
	for (uint32_t idx = APUS_CTL_FIRST_INDEXES; idx < end; idx++) {
		to.port = apus_ctl_index_port(d->config.domain, idx);
		if (to.port && !is_known[idx])
			apus_ctl_discovery_send_to(d, &to);
	}
}

void apus_ctl_discovery_sweep(struct apus_ctl_discovery *d, struct apus_mono now)
{
	const uint16_t last_port =
		apus_ctl_index_port(d->config.domain, APUS_CTL_FIRST_INDEXES - 1);
	const bool is_full = !apus_mono_before(now, d->next_full_sweep);
	const int64_t interval_ns = (now.ns - d->begun.ns) / 2 + 3 * d->config.burst_period_ns;

	/* A peer without a port has one entry for each of the first indexes. */
	for (uint32_t i = 0; i < d->config.peer_count; i++)
		if (d->peers[i].port == last_port)
			sweep_host(d, d->peers[i], is_full);
	if (is_full)
		d->next_full_sweep = apus_mono_add(now, interval_ns < FULL_INTERVAL_MAX_NS
								? interval_ns
								: FULL_INTERVAL_MAX_NS);
}
