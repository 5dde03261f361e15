/* SPDX-License-Identifier: Apache-2.0 */
/* Statuses as totals derived from stored instants; see status.h for the rules. */
#include "dataplane/core/status.h"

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

/* When the lease ends, or after that when the silent writer loses its registrations. */
static struct apus_mono due_of(const struct apus_dp_peer *peer)
{
	if (peer->swept || !apus_dp_is_finite(peer->lease.lease_ns))
		return (struct apus_mono){INT64_MAX};
	if (peer->lease.alive)
		return apus_dp_lease_due(&peer->lease);
	return apus_mono_add(
		(struct apus_mono){apus_seq_max(peer->lease.since.ns, peer->standby_at.ns)},
		peer->lease.lease_ns);
}

/* The writer may be due earlier than the bounds say. */
static void hurry(struct apus_dp_peers *p, const struct apus_dp_peer *peer)
{
	const struct apus_mono due = due_of(peer);

	for (size_t k = (size_t)(peer - p->peers) + 1;
	     k && p->peers[k - 1].urgency < INT64_MAX - due.ns; k /= 2)
		p->peers[k - 1].urgency = INT64_MAX - due.ns;
	if (due.ns < p->due_ns)
		p->due_ns = due.ns;
}

static int64_t bound_of(const struct apus_dp_peers *p, uint32_t slot)
{
	return INT64_MAX - (slot < p->capacity ? p->peers[slot].urgency : 0);
}

/* Derives the bound of a slot from its writer and its children. */
static void correct(struct apus_dp_peers *p, uint32_t slot)
{
	const int64_t bound_ns =
		apus_seq_min(due_of(&p->peers[slot]).ns,
			     apus_seq_min(bound_of(p, 2 * slot + 1), bound_of(p, 2 * slot + 2)));

	p->peers[slot].urgency = INT64_MAX - bound_ns;
	if (slot == 0)
		p->due_ns = bound_ns;
	p->steps++;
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

void apus_dp_peer_stand_by(struct apus_dp_peers *p, struct apus_dp_peer *peer, struct apus_mono now)
{
	peer->standby_at.ns = apus_seq_max(peer->standby_at.ns, now.ns);
	if (!peer->swept)
		return;
	peer->swept = false;
	hurry(p, peer);
}

static void expire_from(struct apus_dp_peers *p, uint32_t slot, struct apus_mono now)
{
	if (slot >= p->capacity || now.ns < bound_of(p, slot))
		return;
	apus_dp_peer_expire(p, &p->peers[slot], now);
	expire_from(p, 2 * slot + 1, now);
	expire_from(p, 2 * slot + 2, now);
	correct(p, slot);
}

void apus_dp_peers_expire(struct apus_dp_peers *p, struct apus_mono now)
{
	expire_from(p, 0, now);
}

uint32_t apus_dp_peers_sweep_next(struct apus_dp_peers *p, struct apus_mono now,
				  struct apus_mono *at_out)
{
	while (p->due_ns <= now.ns && p->due_ns != INT64_MAX) {
		const struct apus_mono at = {p->due_ns};
		uint32_t slot = 0;
		bool is_due;

		/* The descent finds no writer if the previous sweep has renewed its lease. */
		while (!(is_due = due_of(&p->peers[slot]).ns == at.ns)) {
			const uint32_t child = 2 * slot + 1 + (bound_of(p, 2 * slot + 1) != at.ns);

			if (bound_of(p, child) != at.ns)
				break;
			slot = child;
		}
		apus_dp_peer_expire(p, &p->peers[slot], now);
		is_due = is_due && due_of(&p->peers[slot]).ns == at.ns;
		p->peers[slot].swept |= is_due;
		for (uint32_t k = slot + 1; k; k /= 2)
			correct(p, k - 1);
		if (is_due) {
			*at_out = at;
			return slot;
		}
	}
	return UINT32_MAX;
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
	*peer = (struct apus_dp_peer){.urgency = peer->urgency};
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
