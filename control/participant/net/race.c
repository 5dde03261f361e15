/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Moves the traffic of an Apus peer to the fastest of its networks.
 *
 * In a *race*, the address in use and each other address that the peer's datagrams come from get a PROBE. Traffic moves to an
 * address that has answered several races in a row, and whose shortest round trip is clearly shorter.
 *
 * The shortest round trips are kept for as long as the peer announces the addresses. So the queue that our own traffic
 * builds does not count, and traffic cannot swing between two networks. An address that wins and then fails needs more
 * answers the next time. The echo of a secret token validates the address, so the peer need not move at the same time.
 */
#include "control/participant/builtin/builtin.h"
#include "control/participant/net/feeds.h"
#include "control/participant/net/net.h"

#include <sys/param.h>

#define ECHOES        5
#define DOUBLINGS_MAX 3
/* The pause between the first races of an address that leads. Others follow the probes of discovery/path.c. */
#define QUICK_NS (400 * APUS_NS_PER_MS)
/* A round trip must be shorter by a third, and by this. */
#define LEAD_NS (500 * APUS_NS_PER_US)
/* An address takes part for so long after the peer's last datagram from there. */
#define HEARD_NS (30 * APUS_NS_PER_SEC)

static struct apus_ctl_probe *race_of(struct apus_ctl_address *a)
{
	return &a->probes[APUS_CTL_PROBE_RACE];
}

/* The low bits name the race. They are even, because an odd token names a size. */
static uint64_t token_of(const struct apus_participant *p, struct apus_ctl_address *a)
{
	return apus_ctl_token_of(p, &a->addr) |
	       (uint16_t)(race_of(a)->sent.ns / APUS_NS_PER_MS * 2);
}

static bool is_rival(const struct apus_ctl_address *a, const struct apus_ctl_address *used,
		     struct apus_mono now)
{
	return a != used && !a->is_translated && a->heard.ns && now.ns - a->heard.ns < HEARD_NS;
}

static void send_probe(const struct apus_participant *p, struct apus_ctl_address *a)
{
	if (race_of(a)->count++)
		a->echo_count = 0;
	race_of(a)->sent = apus_mono_now();
	apus_ctl_probe_send(p, &a->addr, &(struct apus_wire_probe){.token = token_of(p, a)});
}

void apus_ctl_race_probe(void *user, struct apus_ctl_participant *peer, struct apus_ctl_address *a,
			 struct apus_mono now)
{
	const struct apus_participant *p = user;
	uint32_t count;
	struct apus_ctl_address *all = apus_ctl_discovery_addresses(p->discovery, peer, &count);
	bool has_rival = false;

	if (a != apus_ctl_discovery_validated(p->discovery, peer) ||
	    !apus_ctl_participant_is_current(peer) || apus_ctl_paths_own(p, 0))
		return;
	for (uint32_t i = 0; i < count; i++)
		has_rival |= is_rival(&all[i], a, now);
	for (uint32_t i = 0; has_rival && i < count; i++)
		if (&all[i] == a || is_rival(&all[i], a, now))
			send_probe(p, &all[i]);
}

static bool leads(const struct apus_ctl_address *a, const struct apus_ctl_address *used)
{
	return a->least_ns && a->least_ns * 3 / 2 + LEAD_NS < used->least_ns;
}

/* Follows an echo of any of the peer's addresses. */
static void decide(struct apus_participant *p, struct apus_ctl_participant *peer,
		   struct apus_mono now)
{
	struct apus_ctl_address *used = apus_ctl_discovery_validated(p->discovery, peer);
	uint32_t count;
	struct apus_ctl_address *all = apus_ctl_discovery_addresses(p->discovery, peer, &count);
	struct apus_ctl_address *best = NULL;

	for (struct apus_ctl_address *a = all; used && a < all + count; a++)
		if (is_rival(a, used, now) && !race_of(a)->count && leads(a, used) &&
		    (!best || a->least_ns < best->least_ns))
			best = a;
	if (!best)
		return;
	if (best->echo_count >= ECHOES << best->win_count) {
		best->win_count += best->win_count < DOUBLINGS_MAX;
		best->echo_count = 0;
		apus_ctl_discovery_prefer(p->discovery, peer, best, now);
	} else if (best->echo_count < ECHOES) {
		apus_ctl_discovery_schedule(p->discovery, race_of(used),
					    apus_mono_add(now, QUICK_NS));
	}
}

void apus_ctl_race_on_echo(struct apus_participant *p, const struct apus_dp_addr *from,
			   uint64_t token)
{
	const struct apus_mono now = apus_mono_now();
	struct apus_ctl_address_cursor at = {0};
	struct apus_ctl_address *a;

	while ((a = apus_ctl_discovery_next_address(p->discovery, &at))) {
		const int64_t ns = MAX(now.ns - race_of(a)->sent.ns, 1);

		if (!race_of(a)->count || !apus_dp_addr_equal(&a->addr, from) ||
		    token != token_of(p, a))
			continue;
		race_of(a)->count = 0;
		a->least_ns = a->least_ns ? MIN(a->least_ns, ns) : ns;
		a->echo_count += a->echo_count < UINT16_MAX;
		decide(p, at.participant, now);
		return;
	}
}
