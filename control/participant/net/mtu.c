/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the fragment size, and finds the size that the path to each reader carries
 * (policy/path_size.h, dataplane/core/path_mtu.h).
 *
 * A round of probes follows the first match, and each period in which long datagrams went to the host.
 * A small probe follows each large one that gets no answer, which tells a narrow path from a dead one.
 * Discovery itself uses the base size, so it needs no probes.
 */
#include "control/participant/builtin/builtin.h"
#include "control/participant/net/net.h"

#include <stdlib.h>
#include <sys/param.h>

/* Every path carries the base size, and an unknown path is taken to carry the usual size. */
#define BASE_MTU       1200
#define USUAL_MTU_IPV4 1500
#define USUAL_MTU_IPV6 1280
/* Around a fragment: RTPS header (20), INFO_DST (16), INFO_TS (12) and DATA_FRAG (36). */
#define RTPS_HEAD_BYTES 84
/* The longest usual inline QoS has a related sample identity under both ids, and the sentinel. */
#define INLINE_QOS_BYTES   60
#define FRAGMENT_MAX_BYTES 64000

#define PERIOD_NS (2 * APUS_NS_PER_SEC)
/* An echo may take this much beyond two round trips. ACKNACKs are first polled for after it. */
#define ECHO_NS (10 * APUS_NS_PER_MS)
/* Other vendors may delay an ACKNACK. */
#define ACKNACK_NS (150 * APUS_NS_PER_MS)
/* ACKNACKs that prove a larger size, because a single one may have another cause. */
#define ACKNACKS_NEEDED 3
/* The wait for a small probe doubles. After so many attempts the round is given up. */
#define ATTEMPTS_MAX 8

struct apus_ctl_mtu {
	struct apus_ctl_path_size first; /* of a new address */
	struct apus_dp_path_sizes sizes; /* what the workers have */
	uint64_t changes_seen;
	bool has_news;
};

/* ---- sizes -------------------------------------------------------------------------------------- */

static uint32_t udp_payload(const struct apus_participant *p, uint32_t mtu_bytes)
{
	return (mtu_bytes - (p->config.ipv6 ? 48 : 28)) & ~3u;
}

/* What is added to a datagram after it has been packed. */
static uint32_t added_bytes(const struct apus_participant *p)
{
	return p->builtin->seal_message_bytes +
	       (p->config.send_paths > 1 ? APUS_WIRE_COPY_BYTES : 0);
}

static uint32_t head_bytes(const struct apus_participant *p)
{
	return RTPS_HEAD_BYTES + p->builtin->seal_sample_bytes + added_bytes(p);
}

static uint32_t fragment_for(const struct apus_participant *p, uint32_t mtu_bytes)
{
	return MIN((udp_payload(p, mtu_bytes) - head_bytes(p) - INLINE_QOS_BYTES) & ~3u,
		   FRAGMENT_MAX_BYTES);
}

/* Loopback stands in for a named interface that is still to come. */
static uint32_t smallest_mtu(const struct apus_participant *p)
{
	uint32_t least = UINT16_MAX;

	for (size_t i = 0; i < p->interface_count; i++) {
		const struct apus_dp_netif *n = &p->interfaces[i];
		uint32_t mtu = n->mtu_bytes;

		if (mtu == 0 || (n->loopback && p->net->unused.absent_count))
			mtu = 1500;
		least = mtu < least ? mtu : least;
	}
	return least > 576 ? least : 576;
}

/* Two RTPS fragments fit an Ethernet frame, so one fits any path. The user vouches for fragment.bytes. */
static uint32_t piece_count(const struct apus_participant *p)
{
	if (p->config.fragment_bytes >= 0 || smallest_mtu(p) < BASE_MTU + 4 ||
	    (p->net->loopback_only && !p->net->unused.absent_count))
		return 1;
	return howmany(2 * fragment_for(p, smallest_mtu(p)), fragment_for(p, USUAL_MTU_IPV4));
}

uint32_t apus_ctl_mtu_fragment_bytes(const struct apus_participant *p, bool is_control)
{
	uint32_t count = piece_count(p);

	if (p->config.fragment_bytes >= 0)
		return (uint32_t)p->config.fragment_bytes & ~3u;
	if (is_control && count > 1)
		return fragment_for(p, BASE_MTU);
	return (fragment_for(p, smallest_mtu(p)) / count & ~3u) * count;
}

int apus_ctl_mtu_open(struct apus_participant *p)
{
	const uint32_t count = piece_count(p), max_bytes = udp_payload(p, smallest_mtu(p));
	const uint32_t usual_bytes =
		udp_payload(p, p->config.ipv6 ? USUAL_MTU_IPV6 : USUAL_MTU_IPV4);
	struct apus_ctl_mtu *m;

	if (count == 1)
		return 0;
	m = p->net->mtu = calloc(1, sizeof(*m));
	if (!m)
		return APUS_ENOMEM;
	m->first = (struct apus_ctl_path_size){.base_bytes = (uint16_t)udp_payload(p, BASE_MTU),
					       .max_bytes = (uint16_t)max_bytes,
					       .bytes = (uint16_t)MIN(usual_bytes, max_bytes)};
	m->sizes.usual_bytes = m->sizes.group_bytes = m->first.bytes;
	p->control->out.pack_bytes = m->first.base_bytes;
	for (uint32_t i = 0; i < p->worker_count; i++) {
		struct apus_dp_worker *w = p->workers[i];

		/* A datagram stays within its path's size, which is the usual one until a probe proves more. */
		w->out.pack_bytes =
			MIN(MAX(max_bytes, APUS_DP_OUT_PACK_BYTES), APUS_DP_OUT_PACK_LARGE_BYTES);
		w->out.copy_bytes = MAX(w->out.copy_bytes, w->out.pack_bytes / 2);
		w->out.mtu =
			(struct apus_dp_path_mtu){.piece_bytes = w->config.fragment_bytes / count,
						  .piece_count = count,
						  .added_bytes = added_bytes(p),
						  .head_bytes = head_bytes(p),
						  .sizes = m->sizes};
	}
	return 0;
}

void apus_ctl_mtu_close(struct apus_participant *p)
{
	if (p->net->mtu)
		free(p->net->mtu->sizes.hosts);
	free(p->net->mtu);
}

/* ---- the workers' table ------------------------------------------------------------------------- */

static bool is_in_use(const struct apus_ctl_participant *peer, const struct apus_ctl_address *a)
{
	return a->size.bytes && (a->is_twin || apus_dp_addr_equal(&a->addr, &peer->proof));
}

/* A datagram that goes on two networks must fit both. */
static uint32_t least_bytes(const struct apus_participant *p,
			    const struct apus_ctl_participant *peer)
{
	uint32_t count, bytes = UINT32_MAX;
	const struct apus_ctl_address *all =
		apus_ctl_discovery_addresses(p->discovery, peer, &count);

	for (uint32_t i = 0; i < count; i++)
		if (is_in_use(peer, &all[i]))
			bytes = MIN(bytes, all[i].size.bytes);
	return bytes;
}

/* Only counts the hosts if `hosts` is NULL. */
static struct apus_dp_path_sizes list_sizes(const struct apus_participant *p,
					    struct apus_dp_host_size *hosts)
{
	struct apus_dp_path_sizes s = {.usual_bytes = p->net->mtu->first.bytes, .hosts = hosts};
	struct apus_ctl_address_cursor at = {0};
	const struct apus_ctl_address *a;

	while ((a = apus_ctl_discovery_next_address(p->discovery, &at))) {
		uint32_t bytes;

		if (!is_in_use(at.participant, a))
			continue;
		bytes = least_bytes(p, at.participant);
		if (a->is_in_group && (!s.group_bytes || bytes < s.group_bytes))
			s.group_bytes = bytes;
		if (bytes != s.usual_bytes && hosts) {
			memcpy(hosts[s.host_count].ip, a->addr.ip, sizeof(a->addr.ip));
			hosts[s.host_count].bytes = bytes;
		}
		s.host_count += bytes != s.usual_bytes;
	}
	s.group_bytes = s.group_bytes ? s.group_bytes : s.usual_bytes;
	return s;
}

void apus_ctl_mtu_publish(struct apus_participant *p)
{
	struct apus_ctl_mtu *m = p->net->mtu;
	const uint64_t changes =
		apus_ctl_graph_freed(p->graph) + apus_ctl_discovery_validations(p->discovery);
	struct apus_dp_path_sizes sizes;

	if (!m || !(m->has_news || m->changes_seen != changes))
		return;
	sizes = list_sizes(p, NULL);
	if (sizes.host_count) {
		sizes = list_sizes(p, calloc(sizes.host_count, sizeof(*sizes.hosts)));
		if (!sizes.hosts)
			return; /* the next round tries again */
		qsort(sizes.hosts, sizes.host_count, sizeof(*sizes.hosts),
		      apus_dp_host_size_compare);
	}
	for (uint32_t i = 0; i < p->worker_count && (sizes.hosts || m->sizes.hosts); i++) {
		apus_dp_worker_take_turn(p->workers[i]);
		p->workers[i]->out.mtu.sizes = sizes;
		apus_dp_worker_end_turn(p->workers[i]);
	}
	free(m->sizes.hosts);
	m->sizes = sizes;
	m->has_news = false;
	m->changes_seen = changes;
}

/* ---- rounds ------------------------------------------------------------------------------------- */

static void schedule(const struct apus_participant *p, struct apus_ctl_address *a,
		     struct apus_mono due)
{
	apus_ctl_discovery_schedule(p->discovery, &a->probes[APUS_CTL_PROBE_SIZE], due);
}

static void end_round(const struct apus_participant *p, struct apus_ctl_address *a,
		      int skipped_periods, struct apus_mono now)
{
	a->size.probe_bytes = 0;
	a->is_probe_small = false;
	a->probes[APUS_CTL_PROBE_SIZE] = (struct apus_ctl_probe){0};
	schedule(p, a,
		 apus_mono_add(apus_ctl_next_period(now, PERIOD_NS), skipped_periods * PERIOD_NS));
}

/* One participant answers for its host. The others get their turn only if it falls silent. */
static void share(const struct apus_participant *p, const struct apus_ctl_address *a,
		  struct apus_mono now)
{
	struct apus_ctl_address_cursor at = {0};
	struct apus_ctl_address *other;

	while ((other = apus_ctl_discovery_next_address(p->discovery, &at))) {
		if (other == a || other->token != a->token || !other->size.bytes)
			continue;
		other->size.bytes = a->size.bytes;
		other->large_count = a->large_count;
		end_round(p, other, 1, now);
	}
}

static uint32_t count_large(const struct apus_participant *p,
			    const struct apus_ctl_participant *peer,
			    const struct apus_ctl_address *a)
{
	uint32_t sum = 0;

	for (uint32_t i = 0; i < p->worker_count; i++)
		sum += apus_dp_path_large_count(&p->workers[i]->out.mtu, &peer->proof,
						a->is_in_group);
	return sum;
}

void apus_ctl_mtu_watch(const struct apus_participant *p, struct apus_ctl_address *a,
			bool is_in_group)
{
	struct apus_ctl_mtu *m = p->net->mtu;
	struct apus_ctl_address_cursor at = {0};
	const struct apus_ctl_address *known;

	if (!m || !a)
		return;
	m->has_news |= !a->size.bytes || (is_in_group && !a->is_in_group);
	a->is_in_group |= is_in_group;
	if (a->size.bytes)
		return;
	a->size = m->first;
	if (apus_ctl_locators_same_host(apus_ctl_graph_policy(p->graph), &a->addr)) {
		a->size.bytes = a->size.max_bytes;
		return;
	}
	a->token = apus_ctl_token_of(p, &a->addr);
	while ((known = apus_ctl_discovery_next_address(p->discovery, &at)))
		if (known->token == a->token && known->size.bytes && known != a)
			a->size.bytes = known->size.bytes;
	apus_ctl_path_size_begin(&a->size);
	schedule(p, a, apus_mono_now());
	apus_dp_worker_wake(p->control);
}

static void note_answer(const struct apus_participant *p, struct apus_ctl_address *a, bool is_large,
			struct apus_mono now)
{
	struct apus_ctl_probe *probe = &a->probes[APUS_CTL_PROBE_SIZE];
	const uint16_t old_bytes = a->size.bytes;

	a->round_trip_ns = MIN(now.ns - probe->sent.ns, APUS_NS_PER_SEC);
	a->is_probe_small = false;
	a->size_answers = 0;
	*probe = (struct apus_ctl_probe){0};
	apus_ctl_path_size_note(&a->size, is_large);
	p->net->mtu->has_news |= a->size.bytes != old_bytes;
	share(p, a, now);
	if (a->size.probe_bytes)
		schedule(p, a, now);
	else
		end_round(p, a, 0, now);
}

void apus_ctl_mtu_on_echo(struct apus_participant *p, uint64_t token)
{
	struct apus_ctl_address_cursor at = {0};
	struct apus_ctl_address *a;

	while ((a = apus_ctl_discovery_next_address(p->discovery, &at))) {
		const bool is_large = token == apus_ctl_size_token(a, false);

		if (a->probes[APUS_CTL_PROBE_SIZE].sent.ns &&
		    (is_large || (a->is_probe_small && token == apus_ctl_size_token(a, true))))
			note_answer(p, a, is_large, apus_mono_now());
	}
}

/* Returns false if the time for an ACKNACK is over. */
static bool poll_acknack(const struct apus_participant *p, const struct apus_ctl_participant *peer,
			 struct apus_ctl_address *a, struct apus_mono now)
{
	struct apus_ctl_probe *probe = &a->probes[APUS_CTL_PROBE_SIZE];
	const enum apus_ctl_answer answer = apus_ctl_size_probe_answer(p, peer, a);
	const int64_t left_ns =
		probe->sent.ns + (2 * a->round_trip_ns + ACKNACK_NS) * probe->count - now.ns;

	if (answer == APUS_CTL_NO_ANSWER) {
		if (left_ns < 0)
			return false;
	} else if (a->is_probe_small ||
		   (answer == APUS_CTL_ANSWERED && (a->size.probe_bytes == a->size.bytes ||
						    ++a->size_answers >= ACKNACKS_NEEDED))) {
		note_answer(p, a, !a->is_probe_small, now);
		if (!a->size.probe_bytes)
			return true;
	} else {
		probe->sent.ns = 0;
	}
	schedule(p, a,
		 apus_mono_add(
			 now,
			 ECHO_NS + (probe->sent.ns ? MIN(now.ns - probe->sent.ns, left_ns) : 0)));
	return true;
}

void apus_ctl_mtu_probe(void *user, struct apus_ctl_participant *peer, struct apus_ctl_address *a,
			struct apus_mono now)
{
	struct apus_participant *p = user;
	struct apus_ctl_probe *probe = &a->probes[APUS_CTL_PROBE_SIZE];
	const bool echoes = apus_ctl_participant_is_current(peer);
	int64_t wait_ns;

	if (!is_in_use(peer, a) ||
	    (!a->size.probe_bytes && a->large_count == count_large(p, peer, a))) {
		end_round(p, a, 0, now);
		return;
	}
	if (!a->size.probe_bytes) {
		a->large_count = count_large(p, peer, a);
		apus_ctl_path_size_begin(&a->size);
	}
	if (probe->sent.ns && !echoes && poll_acknack(p, peer, a, now))
		return;
	if (probe->count == ATTEMPTS_MAX) {
		end_round(p, a, 0, now);
		return;
	}
	wait_ns = ECHO_NS << probe->count++;
	a->is_probe_small = probe->sent.ns != 0;
	/* After a loss the small probe follows closely, so that a further loss shows within one round trip
	 * (scene size/beside-download). */
	if (a->is_probe_small || !a->size.losses || !echoes)
		wait_ns += 2 * a->round_trip_ns;
	if (!apus_ctl_size_probe_send(p, peer, a, a->is_probe_small ? 0 : a->size.probe_bytes,
				      now)) {
		schedule(p, a, apus_mono_add(now, wait_ns));
		return;
	}
	/* An echo may answer any of the small probes, so the round trip counts from the first. */
	if (!echoes || probe->count <= 2)
		probe->sent = now;
	schedule(p, a, apus_mono_add(now, echoes ? wait_ns : ECHO_NS));
}
