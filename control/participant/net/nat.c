/* SPDX-License-Identifier: Apache-2.0 */
/*
 * User traffic through NAT and stateful firewalls.
 *
 * Discovery validates a peer at the NAT's address (discovery/path.c). Samples use other sockets, and
 * the NAT admits nothing to a socket until that socket has sent something. A flow is the pair of a
 * local worker and a port that a matched peer announces. A participant sends keep-alives on its flows
 * to the hosts that `peers` names. The receiver learns from them which port the NAT has chosen.
 *
 * A keep-alive changes only the port. The host is always the validated one.
 */
#include "control/participant/net/net.h"

#include "base/log.h"

#include <stdlib.h>

/* The period starts short, since the peer may not know the match yet, and doubles. NATs keep an idle
 * flow for about 30 s. */
#define PERIOD_MIN_NS (4 * APUS_NS_PER_MS)
#define PERIOD_MAX_NS (3 * APUS_NS_PER_SEC)
#define DOUBLINGS     10
#define FLOWS_MAX     16384
#define ARRIVALS_MAX  64

struct flow_key {
	struct apus_dp_worker *worker;
	struct apus_prefix peer;
	uint16_t port; /* as announced */
};

struct flow {
	struct flow_key key;
	uint16_t public_port;
	bool is_kept_alive; /* by this side */
};

struct arrival {
	struct flow_key key;
	struct apus_dp_addr from;
};

struct apus_ctl_nat {
	struct flow *flows;
	uint32_t count, capacity;
	bool has_warned;
	bool is_due;          /* the probe of some address */
	pthread_mutex_t lock; /* of the arrivals; workers only try it */
	uint32_t arrival_count;
	struct arrival arrivals[ARRIVALS_MAX];
};

int apus_ctl_nat_open(struct apus_participant *p)
{
	p->net->nat = calloc(1, sizeof(*p->net->nat));
	if (!p->net->nat)
		return APUS_ENOMEM;
	apus_mutex_init(&p->net->nat->lock, PTHREAD_MUTEX_NORMAL);
	return 0;
}

void apus_ctl_nat_close(struct apus_participant *p)
{
	if (!p->net->nat)
		return;
	pthread_mutex_destroy(&p->net->nat->lock);
	free(p->net->nat->flows);
	free(p->net->nat);
}

static struct flow *find_flow(const struct apus_ctl_nat *n, const struct flow_key *key)
{
	for (uint32_t i = 0; i < n->count; i++) {
		struct flow *f = &n->flows[i];

		if (f->key.port == key->port && f->key.worker == key->worker &&
		    apus_prefix_equal(&f->key.peer, &key->peer))
			return f;
	}
	return NULL;
}

static struct flow *add_flow(const struct apus_participant *p, const struct flow_key *key)
{
	struct apus_ctl_nat *n = p->net->nat;

	for (uint32_t i = n->count == n->capacity ? n->count : 0; i-- > 0;)
		if (!apus_ctl_graph_participant(p->graph, &n->flows[i].key.peer))
			n->flows[i] = n->flows[--n->count];
	if (n->count == n->capacity) {
		const uint32_t capacity = n->capacity ? 2 * n->capacity : 8;
		struct flow *flows = capacity <= FLOWS_MAX
					     ? reallocarray(n->flows, capacity, sizeof(*flows))
					     : NULL;

		if (!flows) {
			if (!n->has_warned)
				apus_warn(
					"no room for more than %u flows through NAT, so further peers may get no samples; use more participants",
					n->count);
			n->has_warned = true;
			return NULL;
		}
		n->flows = flows;
		n->capacity = capacity;
	}
	n->flows[n->count] = (struct flow){.key = *key, .public_port = key->port};
	return &n->flows[n->count++];
}

static bool is_translated(const struct apus_participant *p, const struct apus_ctl_participant *peer)
{
	return apus_ctl_locators_is_translated(apus_ctl_graph_policy(p->graph), &peer->record,
					       &peer->proof);
}

/* Returns the first address of a peer, from the index `*at` on, that `peers` names; NULL if there is none.
 * Of two networks the peer may choose the one with the NAT, whichever this side has chosen. */
static const struct apus_dp_addr *next_named(const struct apus_participant *p,
					     const struct apus_ctl_participant *peer, uint32_t *at)
{
	uint32_t count;
	const struct apus_ctl_address *all =
		apus_ctl_discovery_addresses(p->discovery, peer, &count);

	while (*at < count)
		if (apus_ctl_peers_include(p, &all[(*at)++].addr))
			return &all[*at - 1].addr;
	return NULL;
}

void apus_ctl_nat_translate(void *user, const struct apus_ctl_endpoint *local,
			    const struct apus_ctl_endpoint *remote, struct apus_dp_addr *addr)
{
	struct apus_participant *p = user;
	const struct apus_ctl_participant *peer = remote->participant;
	const struct apus_writer *writer = local->own->local.owner;
	const struct apus_reader *reader = local->own->local.owner;
	const struct flow_key key = {local->is_writer ? writer->worker : reader->worker,
				     peer->record.prefix, addr->port};
	const bool is_named = p->config.peer_count && !peer->same_host &&
			      apus_ctl_participant_is_current(peer) &&
			      next_named(p, peer, &(uint32_t){0});
	struct apus_ctl_address *a = apus_ctl_discovery_validated(p->discovery, peer);
	struct flow *f;

	if (!is_named && !is_translated(p, peer))
		return;
	f = find_flow(p->net->nat, &key);
	if (!f)
		f = add_flow(p, &key);
	if (!f)
		return;
	if (is_named && a && !(f->is_kept_alive && a->probes[APUS_CTL_PROBE_NAT].due.ns)) {
		f->is_kept_alive = true;
		a->probes[APUS_CTL_PROBE_NAT].count = 0;
		apus_ctl_discovery_schedule(p->discovery, &a->probes[APUS_CTL_PROBE_NAT],
					    apus_mono_now());
		apus_dp_worker_wake(p->control);
	}
	if (!is_translated(p, peer))
		f->public_port = key.port;
	addr->port = f->public_port;
}

void apus_ctl_nat_on_keepalive(struct apus_dp_worker *worker, const struct apus_prefix *source,
			       uint16_t port, const struct apus_dp_addr *from)
{
	const struct apus_participant *p = worker->config.control_user;
	struct apus_ctl_nat *n = p->net->nat;
	bool is_first;

	if (from->port == 0 || pthread_mutex_trylock(&n->lock) != 0)
		return;
	is_first = n->arrival_count == 0;
	if (n->arrival_count < ARRIVALS_MAX)
		n->arrivals[n->arrival_count++] = (struct arrival){{worker, *source, port}, *from};
	pthread_mutex_unlock(&n->lock);
	if (is_first)
		apus_dp_worker_wake(p->control);
}

/* Has the local endpoints that are matched with a peer published again. */
static void republish(struct apus_ctl_graph *g, const struct apus_ctl_participant *peer)
{
	for (uint32_t i = peer->first_endpoint; i != APUS_CTL_NONE;) {
		const struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint_at(g, i);
		const struct apus_ctl_match *m = NULL;

		while (!e->is_builtin && (m = apus_ctl_graph_next_match(g, e, m)))
			apus_ctl_graph_mark_dirty(
				g,
				apus_ctl_graph_endpoint_at(g, e->is_writer ? m->reader : m->writer),
				APUS_CTL_DIRTY_MATCHES);
		i = e->of_participant_next;
	}
}

static void learn(struct apus_participant *p, const struct arrival *a)
{
	const struct apus_ctl_participant *peer =
		apus_ctl_graph_participant(p->graph, &a->key.peer);
	struct flow *f;

	if (!peer || !apus_dp_addr_same_host(&peer->proof, &a->from) || !is_translated(p, peer))
		return;
	f = find_flow(p->net->nat, &a->key);
	if (!f || f->public_port == a->from.port)
		return;
	f->public_port = a->from.port;
	republish(p->graph, peer);
}

static void send_keepalive(const struct flow *f, struct apus_dp_addr to)
{
	const uint32_t acknack_bytes = 28;
	struct apus_dp_worker *w = f->key.worker;
	const struct apus_wire_acknack message = {.writer = {APUS_WIRE_EID_KEEPALIVE},
						  .set.base = 1,
						  .count = w->config.queue->unicast_port,
						  .final = true};

	to.port = f->public_port;
	apus_dp_worker_take_turn(w);
	(void)apus_wire_acknack(apus_dp_out_at(&w->out, &to, &f->key.peer, acknack_bytes),
				&message);
	apus_dp_worker_end_turn(w);
}

/* The keep-alives need the locks of other workers, so apus_ctl_nat_poll() sends them. */
void apus_ctl_nat_probe(void *user, struct apus_ctl_participant *peer, struct apus_ctl_address *a,
			struct apus_mono now)
{
	const struct apus_participant *p = user;
	struct apus_ctl_probe *probe = &a->probes[APUS_CTL_PROBE_NAT];

	if (!apus_dp_addr_equal(&a->addr, &peer->proof))
		return;
	p->net->nat->is_due = true;
	probe->sent = now;
	apus_ctl_discovery_schedule(p->discovery, probe,
				    probe->count < DOUBLINGS
					    ? apus_mono_add(now, PERIOD_MIN_NS << probe->count++)
					    : apus_ctl_next_period(now, PERIOD_MAX_NS));
}

void apus_ctl_nat_poll(struct apus_participant *p, struct apus_mono now)
{
	struct apus_ctl_nat *n = p->net->nat;

	pthread_mutex_lock(&n->lock);
	for (uint32_t i = 0; i < n->arrival_count; i++)
		learn(p, &n->arrivals[i]);
	n->arrival_count = 0;
	pthread_mutex_unlock(&n->lock);
	for (uint32_t i = 0; n->is_due && i < n->count; i++) {
		const struct flow *f = &n->flows[i];
		const struct apus_ctl_participant *peer =
			apus_ctl_graph_participant(p->graph, &f->key.peer);
		const struct apus_ctl_address *a =
			peer ? apus_ctl_discovery_validated(p->discovery, peer) : NULL;
		const struct apus_dp_addr *to;

		if (!f->is_kept_alive || !a || a->probes[APUS_CTL_PROBE_NAT].sent.ns != now.ns)
			continue;
		for (uint32_t at = 0; (to = next_named(p, peer, &at));)
			send_keepalive(f, *to);
	}
	n->is_due = false;
}
