/* SPDX-License-Identifier: Apache-2.0 */
/* Statuses as totals derived from stored instants; see status.h for the rules. */
#include "dataplane/core/status.h"

#include <string.h>

void apus_dp_lease_init(struct apus_dp_lease *l, int64_t lease_ns, struct apus_mono now)
{
	*l = (struct apus_dp_lease){.lease_ns = lease_ns, .since = now, .alive = true};
}

bool apus_dp_lease_expire(struct apus_dp_lease *l, struct apus_mono now)
{
	if (!l->alive || !apus_dp_is_finite(l->lease_ns) || now.ns < l->since.ns)
		return false;
	if (now.ns - l->since.ns < l->lease_ns)
		return false;
	l->alive = false;
	l->losses++;
	return true;
}

void apus_dp_lease_assert(struct apus_dp_lease *l, struct apus_mono now)
{
	apus_dp_lease_expire(l, now);
	l->alive = true;
	l->since = now;
}

struct apus_mono apus_dp_lease_due(const struct apus_dp_lease *l)
{
	if (!l->alive || !apus_dp_is_finite(l->lease_ns))
		return (struct apus_mono){INT64_MAX};
	return apus_mono_add(l->since, l->lease_ns);
}

static void flip(struct apus_dp_peers *p, const struct apus_dp_peer *peer)
{
	p->flips++;
	p->last = peer->guid;
}

/* A lease may lapse earlier than those known. */
static void hurry(struct apus_dp_peers *p, const struct apus_dp_peer *peer)
{
	struct apus_mono due = apus_dp_lease_due(&peer->lease);

	if (due.ns < p->due_ns)
		p->due_ns = due.ns;
}

bool apus_dp_peer_expire(struct apus_dp_peers *p, struct apus_dp_peer *peer, struct apus_mono now)
{
	if (!apus_dp_lease_expire(&peer->lease, now))
		return false;
	p->lapsed_count++;
	p->losses++;
	flip(p, peer);
	return true;
}

static void revive(struct apus_dp_peers *p, struct apus_dp_peer *peer)
{
	peer->lease.alive = true;
	peer->swept = false;
	p->lapsed_count--;
	flip(p, peer);
	hurry(p, peer);
}

void apus_dp_peer_assert(struct apus_dp_peers *p, struct apus_dp_peer *peer, struct apus_mono now)
{
	if (now.ns < peer->lease.since.ns)
		return;
	apus_dp_peer_expire(p, peer, now);
	peer->lease.since = now;
	if (!peer->lease.alive)
		revive(p, peer);
}

int apus_dp_peers_set(struct apus_dp_peers *p, uint32_t slot, const struct apus_guid *guid,
		      int32_t strength, int64_t lease_ns, int64_t lifespan_ns, struct apus_mono now)
{
	struct apus_dp_peer *peer;

	if (slot >= p->capacity)
		return APUS_EINVAL;
	peer = &p->peers[slot];
	if (peer->used && !apus_guid_equal(&peer->guid, guid))
		return APUS_EINVAL;
	peer->guid = *guid;
	if (!peer->used) {
		apus_dp_lease_init(&peer->lease, lease_ns, now);
		flip(p, peer);
		p->count++;
		p->leased += apus_dp_is_finite(lease_ns);
	} else if (peer->lease.lease_ns != lease_ns) {
		apus_dp_peer_expire(p, peer, now); /* under the promise it had until now */
		p->leased -= apus_dp_is_finite(peer->lease.lease_ns);
		p->leased += apus_dp_is_finite(lease_ns);
	}
	peer->lease.lease_ns = lease_ns;
	if (!apus_dp_is_finite(lease_ns) && !peer->lease.alive)
		revive(p, peer); /* it no longer promises anything it could break */
	peer->strength = strength;
	peer->lifespan_ns = lifespan_ns;
	peer->used = true;
	hurry(p, peer);
	return 0;
}

void apus_dp_peers_remove(struct apus_dp_peers *p, uint32_t slot, struct apus_mono now)
{
	struct apus_dp_peer *peer;

	if (slot >= p->capacity || !p->peers[slot].used)
		return;
	peer = &p->peers[slot];
	apus_dp_peer_expire(p, peer, now);
	p->count--;
	p->lapsed_count -= !peer->lease.alive;
	p->leased -= apus_dp_is_finite(peer->lease.lease_ns);
	flip(p, peer);
	memset(peer, 0, sizeof(*peer));
}

bool apus_dp_peer_stronger(const struct apus_dp_peer *a, const struct apus_dp_peer *b)
{
	if (a->strength != b->strength)
		return a->strength > b->strength;
	return apus_guid_compare(&a->guid, &b->guid) < 0;
}

bool apus_dp_peers_observe(struct apus_dp_peers *p, struct apus_dp_liveliness_cursor *cursor,
			   struct apus_mono now, struct apus_dp_liveliness *out)
{
	uint32_t alive, not_alive;

	for (uint32_t i = 0; now.ns >= p->due_ns && i < p->capacity; i++)
		apus_dp_peer_expire(p, &p->peers[i], now);
	not_alive = p->lapsed_count;
	alive = p->count - not_alive;
	out->losses = p->losses;
	out->alive_count = alive;
	out->not_alive_count = not_alive;
	out->alive_change = (int32_t)(alive - cursor->alive);
	out->not_alive_change = (int32_t)(not_alive - cursor->not_alive);
	*cursor = (struct apus_dp_liveliness_cursor){alive, not_alive};
	return out->alive_change != 0 || out->not_alive_change != 0;
}
