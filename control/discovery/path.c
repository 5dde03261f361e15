/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses among the addresses of a remote participant, and fails over between them.
 *
 * Discovery traffic goes to one candidate at a time, where the built-in writers challenge the
 * participant. User traffic follows only once that address is validated, so a trial of another
 * address never interrupts it. The first candidate is the address that the announcement came
 * from; nearness only orders the others.
 *
 *   trial      The address is not validated. The trial ends after a time-out, or at once if the
 *              participant is heard from another candidate and not from this one.
 *   validated  A HEARTBEAT probes the address up to four times a lease. After three unanswered
 *              probes the next candidate is tried, which is within half a lease of the failure.
 *
 * A path may fail in one direction only. Both sides then have to move, because a new address is
 * validated only by an answer from that address. The side whose probes are still answered moves
 * when it has heard only another candidate for a while.
 *
 * The source address of a participant behind NAT is a candidate too. It is tried once an announced
 * address has failed, so that a participant's choice of interfaces holds where it can.
 *
 * Traffic also leaves an address that works, if participant/net/race.c finds a faster one.
 *
 * A participant with a single address, or on this host, costs no probes.
 */
#include "control/discovery/internal.h"

#include "base/log.h"

/* A trial lasts this long, plus up to as much again at random so that two peers do not stay in
 * step. The time doubles with each round of the candidates, up to TRIAL_DOUBLINGS times. The further
 * periods for an address that is heard do not double, because the peer's answers may take another. */
#define TRIAL_NS        (300 * APUS_NS_PER_MS)
#define TRIAL_DOUBLINGS 3
/* Unanswered probes, or periods of a trial in which the address was heard, before it fails. */
#define ATTEMPTS_MAX 3
/* Probes are timed by the shorter of the two leases, or by this if both are longer. */
#define LEASE_MAX_NS (20 * APUS_NS_PER_SEC)
/* Copies of one announcement arrive through all shared networks within this time. */
#define COPIES_NS APUS_NS_PER_MS

static int64_t lease_of(const struct apus_ctl_discovery *d, const struct apus_ctl_participant *p)
{
	int64_t ns = d->lease_ns > 0 && d->lease_ns < LEASE_MAX_NS ? d->lease_ns : LEASE_MAX_NS;

	if (p->record.lease_ns > 0 && p->record.lease_ns < ns)
		ns = p->record.lease_ns;
	return ns > APUS_NS_PER_SEC ? ns : APUS_NS_PER_SEC;
}

/* The shorter of the two leases that keep us and a participant together; 0 if neither ends. */
static int64_t shared_lease_ns(const struct apus_ctl_discovery *d,
			       const struct apus_ctl_participant *p)
{
	int64_t ns = d->lease_ns > 0 ? d->lease_ns : APUS_INFINITE_NS;

	if (p->record.lease_ns > 0 && p->record.lease_ns < ns)
		ns = p->record.lease_ns;
	return ns == APUS_INFINITE_NS ? 0 : ns;
}

/* A silent peer is probed by unicast up to seven times in the second half of the lease. */
void apus_ctl_discovery_await_silence(struct apus_ctl_discovery *d,
				      const struct apus_ctl_participant *p)
{
	struct peer *peer = peer_of(d, p);
	struct apus_ctl_probe *probe =
		&peer->path.candidate[peer->path.current].probes[APUS_CTL_PROBE_SILENCE];
	const int64_t step_ns = shared_lease_ns(d, p) / 16;
	const int64_t silent_ns = probe->sent.ns - peer->heard.ns;
	struct apus_mono due;

	if (step_ns < APUS_NS_PER_MS || !peer->proved || !is_peer(p) || !d->ops.greet)
		due = NEVER;
	else if (silent_ns <= 0)
		due = apus_mono_add(peer->heard, 9 * step_ns);
	else
		due = apus_mono_add(probe->sent, silent_ns < 16 * step_ns ? step_ns : 16 * step_ns);
	apus_ctl_discovery_schedule(d, probe, due);
}

/* Announcements are missing, perhaps only because multicast has failed. The probe renews our lease
 * at the peer, and the answer to it renews the peer's lease here. */
void apus_ctl_discovery_probe_silence(void *user, struct apus_ctl_participant *p,
				      struct apus_ctl_address *a, struct apus_mono now)
{
	struct apus_ctl_discovery *d = user;

	if (!apus_dp_addr_equal(&a->addr, &p->metatraffic))
		return;
	a->probes[APUS_CTL_PROBE_SILENCE].sent = now;
	apus_ctl_discovery_send_directly(d, p);
	d->ops.greet(d->ops.user, &p->record.prefix);
	apus_ctl_discovery_await_silence(d, p);
}

static struct apus_ctl_probe *choice_of(struct path *path)
{
	return &path->candidate[path->current].probes[APUS_CTL_PROBE_CHOICE];
}

/* In a crowd, answers are late although the path works. */
static void check_after(struct apus_ctl_discovery *d, struct path *path, int64_t ns,
			struct apus_mono now)
{
	if (path->count > 1)
		apus_ctl_discovery_schedule(d, choice_of(path),
					    apus_mono_add(now, ns + d->backoff_ns));
}

static void await_validation(struct apus_ctl_discovery *d, struct path *path, struct apus_mono now)
{
	int64_t ns = TRIAL_NS << (choice_of(path)->count ? 0 : path->rounds);

	if (path->count > 1)
		ns += random_below(d, ns / APUS_NS_PER_US) * APUS_NS_PER_US;
	check_after(d, path, ns, now);
}

static void begin_trial(struct apus_ctl_discovery *d, struct apus_ctl_participant *p, uint8_t idx,
			struct apus_mono now)
{
	struct path *path = &peer_of(d, p)->path;

	path->current = idx;
	choice_of(path)->sent = now;
	choice_of(path)->count = 0;
	apus_ctl_graph_choose_address(d->graph, p, &path->candidate[idx].addr);
	await_validation(d, path, now);
}

/* The announcement tells the participant that we can be reached through this network, too. */
static void move_to(struct apus_ctl_discovery *d, struct apus_ctl_participant *p, uint8_t idx,
		    struct apus_mono now)
{
	struct peer *peer = peer_of(d, p);

	begin_trial(d, p, idx, now);
	apus_ctl_discovery_cap_credit(peer);
	peer->proved = is_at_validated_address(p);
	apus_ctl_discovery_await_silence(d, p);
	peer->withheld = false; /* the writers send initial HEARTBEATs to a reader that has moved */
	if (is_peer(p))
		apus_ctl_discovery_send_directly(d, p);
}

/* The other candidate that has not failed and was heard last, else the nearest; -1 if none. */
static int best_other(const struct path *path)
{
	int best = -1;

	for (int i = 0; i < path->count; i++)
		if (i != path->current && path->candidate[i].state != APUS_CTL_ADDRESS_FAILED &&
		    (best < 0 ||
		     apus_mono_before(path->candidate[best].heard, path->candidate[i].heard)))
			best = i;
	return best;
}

static void fail(struct apus_ctl_discovery *d, struct apus_ctl_participant *p, struct apus_mono now)
{
	struct path *path = &peer_of(d, p)->path;
	int next = best_other(path);

	path->candidate[path->current].state = APUS_CTL_ADDRESS_FAILED;
	if (next < 0) {
		next = (path->current + 1) % path->count;
		path->rounds += next == 0 && path->rounds < TRIAL_DOUBLINGS;
	}
	move_to(d, p, (uint8_t)next, now);
}

void apus_ctl_discovery_leave_link(struct apus_ctl_discovery *d, uint32_t own_idx,
				   struct apus_mono now)
{
	struct apus_ctl_participant *p = NULL;

	while ((p = apus_ctl_graph_next_participant(d->graph, p)))
		if (!p->local && peer_of(d, p)->path.count > 1 &&
		    apus_ctl_locators_nearest_own(apus_ctl_graph_policy(d->graph),
						  &p->metatraffic) == own_idx)
			fail(d, p, now);
}

static void check_trial(struct apus_ctl_discovery *d, struct apus_ctl_participant *p,
			struct apus_mono now)
{
	struct path *path = &peer_of(d, p)->path;

	if (!apus_mono_before(path->candidate[path->current].heard, choice_of(path)->sent) &&
	    ++choice_of(path)->count < ATTEMPTS_MAX)
		await_validation(d, path, now);
	else
		fail(d, p, now);
}

static void await_probe(struct apus_ctl_discovery *d, const struct apus_ctl_participant *p,
			struct apus_mono now)
{
	struct path *path = &peer_of(d, p)->path;
	struct apus_ctl_probe *race = &path->candidate[path->current].probes[APUS_CTL_PROBE_RACE];

	path->candidate[path->current].state = APUS_CTL_ADDRESS_ANSWERED;
	choice_of(path)->sent.ns = 0;
	choice_of(path)->count = 0;
	path->rounds = 0;
	check_after(d, path, lease_of(d, p) / 4, now);
	/* The race shares that wake-up. */
	if (path->count > 1 && d->probers[APUS_CTL_PROBE_RACE].run && !race->due.ns)
		apus_ctl_discovery_schedule(d, race, choice_of(path)->due);
}

void apus_ctl_discovery_prefer(struct apus_ctl_discovery *d, struct apus_ctl_participant *p,
			       const struct apus_ctl_address *a, struct apus_mono now)
{
	move_to(d, p, (uint8_t)(a - peer_of(d, p)->path.candidate), now);
	apus_ctl_discovery_on_evidence(d, &p->record.prefix, 0, true, now);
}

static bool is_deferred(const struct path *path, int idx)
{
	return path->candidate[idx].is_translated &&
	       path->candidate[0].state != APUS_CTL_ADDRESS_FAILED;
}

/* Returns a candidate that is still heard long after the one in use fell silent; -1 if none. */
static int heard_instead(const struct path *path, int64_t silence_ns)
{
	struct apus_mono last = path->candidate[path->current].heard;

	for (int i = 0; last.ns && i < path->count; i++)
		if (path->candidate[i].heard.ns - last.ns > silence_ns && !is_deferred(path, i))
			return i;
	return -1;
}

static void check_validated(struct apus_ctl_discovery *d, struct apus_ctl_participant *p,
			    struct apus_mono now)
{
	struct path *path = &peer_of(d, p)->path;
	int64_t lease_ns = lease_of(d, p);
	int other = heard_instead(path, lease_ns * 3 / 8);

	if (choice_of(path)->sent.ns == 0 && other >= 0) {
		move_to(d, p, (uint8_t)other, now);
	} else if (choice_of(path)->sent.ns &&
		   !apus_mono_before(d->ops.answered(d->ops.user, &p->record.prefix),
				     choice_of(path)->sent)) {
		await_probe(d, p, now);
	} else if (choice_of(path)->count == ATTEMPTS_MAX) {
		fail(d, p, now);
	} else {
		if (choice_of(path)->count++ == 0)
			choice_of(path)->sent = now;
		d->ops.greet(d->ops.user, &p->record.prefix);
		check_after(d, path, lease_ns / 20, now);
	}
}

void apus_ctl_discovery_probe_choice(void *user, struct apus_ctl_participant *p,
				     struct apus_ctl_address *a, struct apus_mono now)
{
	struct apus_ctl_discovery *d = user;
	const struct peer *peer = peer_of(d, p);

	if (peer->path.count < 2 || a != &peer->path.candidate[peer->path.current])
		return;
	if (!peer->proved)
		check_trial(d, p, now);
	else if (d->ops.answered && d->ops.greet)
		check_validated(d, p, now);
}

void apus_ctl_discovery_on_validated(struct apus_ctl_discovery *d,
				     const struct apus_ctl_participant *p, struct apus_mono now)
{
	char old_text[APUS_LOCATOR_TEXT_BYTES], new_text[APUS_LOCATOR_TEXT_BYTES];

	d->validation_count++;
	if (!p->proof.family) {
		d->last_handshake = now;
	} else if (!apus_dp_addr_equal(&p->proof, &p->metatraffic)) {
		struct apus_guid guid = apus_guid_make(&p->record.prefix,
						       (struct apus_eid){APUS_CTL_EID_PARTICIPANT});

		apus_counter_add(&d->counters.path_changes, 1);
		apus_warn("participant " APUS_GUID_FORMAT " is now reached at %s instead of %s",
			  APUS_GUID_ARGS(guid), apus_ctl_addr_text(&p->metatraffic, new_text),
			  apus_ctl_addr_text(&p->proof, old_text));
	}
	if (peer_of(d, p)->path.count)
		await_probe(d, p, now);
}

void apus_ctl_discovery_on_datagram(struct apus_ctl_discovery *d, const struct apus_prefix *source,
				    const struct apus_dp_addr *from, struct apus_mono now)
{
	struct apus_ctl_participant *p = apus_ctl_graph_participant(d->graph, source);
	struct peer *peer = p && !p->local ? peer_of(d, p) : NULL;
	struct path *path;
	uint8_t i = 0;

	if (!peer)
		return;
	path = &peer->path;
	while (i < path->count && !apus_dp_addr_same_host(&path->candidate[i].addr, from))
		i++;
	if (i == path->count)
		return;
	path->candidate[i].heard = now;
	if (peer->proved || i == path->current || is_deferred(path, i))
		return;
	if (now.ns - peer->arrived.ns < COPIES_NS) {
		if (i < path->current && !peer->knows_us)
			begin_trial(d, p, i, now);
	} else if (now.ns - path->candidate[path->current].heard.ns > lease_of(d, p) / 4 &&
		   (path->candidate[i].state != APUS_CTL_ADDRESS_FAILED || !p->proof.family)) {
		move_to(d, p, i, now);
	}
}

/* A participant that announces itself from this host is reached at any of its addresses. */
static bool has_choice(const struct apus_ctl_participant *p)
{
	return is_relayed(p) || (is_peer(p) && !p->same_host);
}

void apus_ctl_discovery_list_addresses(struct apus_ctl_discovery *d, struct apus_ctl_participant *p,
				       const struct apus_dp_addr *from, struct apus_mono now)
{
	const struct apus_ctl_locator_side side = {.same_host = p->same_host, .from = &p->from};
	const struct apus_dp_addr nearest = {0};
	struct path *path = &peer_of(d, p)->path;
	const struct path old = *path;
	struct apus_dp_addr addrs[APUS_CTL_ADDRESSES_MAX];
	uint8_t first = 0;
	bool stays = false;

	path->count = 0;
	if (has_choice(p))
		path->count = (uint8_t)apus_ctl_locators_candidates(apus_ctl_graph_policy(d->graph),
								    &side, &p->record, addrs);
	if (path->count == 0) { /* the graph's choice stands */
		apus_ctl_graph_choose_address(d->graph, p, &nearest);
		addrs[0] = p->metatraffic;
		path->count = p->metatraffic.family != 0;
		path->current = 0;
		stays = true;
	}
	for (uint8_t i = 0; i < path->count; i++) {
		struct apus_ctl_address *c = &path->candidate[i];

		*c = (struct apus_ctl_address){.addr = addrs[i]};
		for (uint8_t k = 0; k < old.count; k++)
			if (apus_dp_addr_equal(&old.candidate[k].addr, &c->addr))
				*c = old.candidate[k];
		if (apus_dp_addr_same_host(&c->addr, from))
			c->heard = now;
		c->is_translated = p->record.metatraffic_unicast.count < APUS_WIRE_LOCATORS_MAX &&
				   apus_ctl_locators_is_translated(apus_ctl_graph_policy(d->graph),
								   &p->record, &c->addr);
		if (apus_mono_before(path->candidate[first].heard, c->heard) &&
		    !is_deferred(path, i))
			first = i;
		if (apus_dp_addr_equal(&c->addr, &p->chosen)) {
			path->current = i;
			stays = true;
		}
	}
	if (!stays)
		begin_trial(d, p, first, now);
	else if (!choice_of(path)->due.ns)
		await_validation(d, path, now);
}

void apus_ctl_discovery_follow_source(struct apus_ctl_discovery *d, struct apus_ctl_participant *p,
				      const struct apus_dp_addr *from, struct apus_mono now)
{
	struct peer *peer = peer_of(d, p);

	if (!apus_dp_addr_equal(from, &p->from)) {
		if (!is_peer(p) || now.ns - peer->source_heard.ns < lease_of(d, p) / 4 ||
		    !apus_ctl_locators_is_translated(apus_ctl_graph_policy(d->graph), &p->record,
						     from))
			return;
		p->from = *from;
		apus_ctl_discovery_list_addresses(d, p, from, now);
		apus_ctl_discovery_cap_credit(peer);
		peer->proved = is_at_validated_address(p);
	}
	peer->source_heard = now;
}

uint64_t apus_ctl_discovery_validations(const struct apus_ctl_discovery *d)
{
	return d->validation_count;
}
