/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Discovery Servers of Fast DDS (docs/operate/discovery.md): which participants are servers of ours, when they are
 * announced to, and what they may tell of others.
 *
 * A server behind a service address or NAT speaks from another host, and announces an address that we may not reach.
 * Such a server is challenged at each configured address in turn. Only the right one brings the challenge to it.
 */
#include "control/discovery/internal.h"

/* A server that has not answered is announced to so often; its own clients do the same. */
#define SERVER_RETRY_NS (450 * APUS_NS_PER_MS)
/* A server is challenged at one address for this time. */
#define GUESS_NS (2 * APUS_NS_PER_SEC)
/* After so long a writer that says it wrote less than it did is no straggler of the network. */
#define REGRESS_NS (50 * APUS_NS_PER_MS)
/* What a server that is met afresh may be sent before it proves itself: a third of it comes back. */
#define SERVER_CREDIT_BYTES 4096
/* A participant known by a server's word is asked so often whether it lives. */
#define PROBES_PER_LEASE 3
#define PROBE_MIN_NS     (100 * APUS_NS_PER_MS)

void apus_ctl_discovery_set_server(struct apus_ctl_discovery *d, uint32_t idx,
				   const struct apus_dp_addr *addr)
{
	struct apus_ctl_participant *next;

	if (apus_dp_addr_equal(&d->server[idx].addr, addr))
		return;
	for (struct apus_ctl_participant *p = apus_ctl_graph_next_participant(d->graph, NULL); p;
	     p = next) {
		next = apus_ctl_graph_next_participant(d->graph, p);
		if (apus_ctl_discovery_server_of(d, p) == &d->server[idx])
			apus_ctl_discovery_forget(d, p);
	}
	d->server[idx] = (struct server){.addr = *addr};
	d->next_server_retry.ns = 0; /* at once */
}

const struct apus_dp_addr *apus_ctl_discovery_server(const struct apus_ctl_discovery *d,
						     uint32_t idx)
{
	return &d->server[idx].addr;
}

static bool same_ip(const struct apus_dp_addr *a, const struct apus_dp_addr *b)
{
	return a->family == b->family && memcmp(a->ip, b->ip, sizeof(a->ip)) == 0;
}

/* Does this come from the host of a server? A server on our own host may speak from any of its addresses. */
static bool is_from(const struct apus_ctl_discovery *d, const struct apus_dp_addr *server,
		    const struct apus_dp_addr *from)
{
	const struct apus_ctl_locator_policy *policy = apus_ctl_graph_policy(d->graph);

	return same_ip(server, from) || (apus_ctl_locators_same_host(policy, server) &&
					 apus_ctl_locators_same_host(policy, from));
}

static bool announces_port(const struct apus_wire_participant_record *record, uint16_t port)
{
	struct apus_dp_addr addr;

	for (uint32_t i = 0; i < record->metatraffic_unicast.count; i++)
		if (apus_dp_addr_from_locator(&record->metatraffic_unicast.at[i], &addr) &&
		    addr.port == port)
			return true;
	return false;
}

/* The configured server whose host and port a participant has, or NULL. */
static const struct server *direct_server(const struct apus_ctl_discovery *d,
					  const struct apus_wire_participant_record *record,
					  const struct apus_dp_addr *from)
{
	for (const struct server *s = d->server; s < d->server + d->config.server_count; s++)
		if (is_from(d, &s->addr, from) && announces_port(record, s->addr.port))
			return s;
	return NULL;
}

/* If all addresses have answered, the participant may be the successor of a server. */
struct apus_dp_addr
apus_ctl_discovery_locate_server(const struct apus_ctl_discovery *d,
				 const struct apus_wire_participant_record *record,
				 const struct apus_dp_addr *from, struct apus_mono now)
{
	const struct server *open[APUS_CTL_SERVERS_MAX] = {direct_server(d, record, from)};
	uint32_t count = open[0] != NULL;

	for (const struct server *s = d->server; !count && s < d->server + d->config.server_count;
	     s++)
		if (!s->answered && apus_prefix_equal(&s->translated, &record->prefix))
			open[count++] = s;
	for (int answered = 0; answered < 2 && !count; answered++)
		for (const struct server *s = d->server; s < d->server + d->config.server_count;
		     s++)
			if (s->addr.family && s->answered == answered)
				open[count++] = s;
	return count ? open[now.ns / GUESS_NS % count]->addr : (struct apus_dp_addr){0};
}

struct apus_ctl_source
apus_ctl_discovery_source_of(struct apus_ctl_discovery *d,
			     const struct apus_wire_participant_record *record,
			     const struct apus_ctl_heard *heard, struct apus_mono now)
{
	const struct apus_ctl_participant *p =
		apus_ctl_graph_participant(d->graph, &record->prefix);
	struct apus_ctl_source source = {.from = heard->from};

	if (direct_server(d, record, &heard->from) || (heard->is_server && !p))
		source.server = apus_ctl_discovery_locate_server(d, record, &heard->from, now);
	else if (heard->is_server)
		source.server = is_relayed(p) ? apus_ctl_discovery_locate_server(d, record,
										 &heard->from, now)
					      : p->server;
	source.role = source.server.family ? APUS_CTL_SERVER : APUS_CTL_PEER;
	if (source.server.family)
		d->next_server_retry =
			apus_mono_min(d->next_server_retry, apus_mono_add(now, GUESS_NS));
	return source;
}

static void meet_afresh(struct apus_ctl_discovery *d, struct apus_ctl_participant *p,
			struct apus_dp_addr at, struct apus_mono now)
{
	const struct apus_wire_participant_record record = p->record;
	const struct apus_ctl_source as = {.role = APUS_CTL_SERVER, .from = p->from, .server = at};
	/* It is where the configuration says, so the credit floods no third party. */
	const struct apus_ctl_heard heard = {.bytes = SERVER_CREDIT_BYTES};

	apus_ctl_discovery_forget(d, p);
	p = NULL;
	if (apus_ctl_discovery_keep(d, &record, &as, &heard, now, &p) >= 0)
		peer_of(d, p)->stamp = APUS_WALL_NONE;
}

/* Returns true while some server has not been validated. */
static bool guess_again(struct apus_ctl_discovery *d, struct apus_mono now)
{
	struct apus_ctl_participant *p = apus_ctl_graph_next_participant(d->graph, NULL), *next;
	bool is_open = false;

	for (; p; p = next) {
		struct apus_dp_addr at;

		next = apus_ctl_graph_next_participant(d->graph, p);
		if (!is_server(p) || peer_of(d, p)->proved)
			continue;
		is_open = true;
		at = apus_ctl_discovery_locate_server(d, &p->record, &p->from, now);
		if (at.family && !apus_dp_addr_equal(&at, &p->server))
			meet_afresh(d, p, at, peer_of(d, p)->heard); /* its lease runs on */
	}
	return is_open;
}

void apus_ctl_discovery_retry_servers(struct apus_ctl_discovery *d, struct apus_mono now)
{
	int64_t period = d->config.announce_period_ns;

	apus_ctl_discovery_tell_servers(d, false);
	d->next_server_retry = guess_again(d, now) ? apus_ctl_next_period(now, GUESS_NS) : NEVER;
	for (uint32_t i = 0; i < d->config.server_count; i++)
		if (!d->server[i].answered && d->server[i].addr.family)
			d->next_server_retry = apus_mono_add(
				now, period < SERVER_RETRY_NS ? period : SERVER_RETRY_NS);
}

void apus_ctl_discovery_on_server_proved(struct apus_ctl_discovery *d,
					 const struct apus_ctl_participant *p)
{
	struct apus_ctl_participant *other = apus_ctl_graph_next_participant(d->graph, NULL), *next;
	struct server *server = apus_ctl_discovery_server_of(d, p);

	for (; other; other = next) {
		next = apus_ctl_graph_next_participant(d->graph, other);
		if (other != p && apus_ctl_discovery_server_of(d, other) == server)
			apus_ctl_discovery_forget(d, other);
	}
	server->answered = true;
	server->translated =
		is_from(d, &server->addr, &p->from) ? (struct apus_prefix){0} : p->record.prefix;
}

uint32_t apus_ctl_discovery_trusted_bit(struct apus_ctl_discovery *d,
					const struct apus_prefix *source)
{
	const struct apus_ctl_participant *p = apus_ctl_graph_participant(d->graph, source);
	const struct server *server =
		p && peer_of(d, p)->proved ? apus_ctl_discovery_server_of(d, p) : NULL;

	return server ? bit_of(d, server) : 0;
}

bool apus_ctl_discovery_trusts(struct apus_ctl_discovery *d, const struct apus_prefix *source)
{
	return apus_ctl_discovery_trusted_bit(d, source) != 0;
}

bool apus_ctl_discovery_may_hear(struct apus_ctl_discovery *d, const struct apus_prefix *source,
				 const struct apus_dp_addr *from)
{
	struct apus_ctl_participant *p = apus_ctl_graph_participant(d->graph, source);
	struct peer *peer;

	if (!p || !is_server(p))
		return true;
	peer = peer_of(d, p);
	/* The host of a translated server is the one that answers the challenge. */
	if (!peer->proved && !direct_server(d, &p->record, &p->from))
		p->from = *from;
	if (!is_from(d, &p->server, from) && !same_ip(&p->from, from)) {
		apus_counter_add(&d->counters.impostors, 1);
		return false;
	}
	/* A restarted server sends from a new port, and may catch up with its old numbers within one
	 * HEARTBEAT. So the first lower number counts then. */
	if (peer->source_port && peer->source_port != from->port)
		peer->regressed.ns = 1;
	peer->source_port = from->port;
	return true;
}

void apus_ctl_discovery_on_regress(struct apus_ctl_discovery *d, const struct apus_prefix *source,
				   struct apus_mono now)
{
	struct apus_ctl_participant *p = apus_ctl_graph_participant(d->graph, source);
	struct peer *peer;

	if (!p || !is_server(p))
		return;
	peer = peer_of(d, p);
	/* A single one may be a straggler. */
	if (peer->regressed.ns == 0 || now.ns - peer->regressed.ns < REGRESS_NS) {
		if (peer->regressed.ns == 0)
			peer->regressed = now;
		return;
	}
	apus_counter_add(&d->counters.restarted, 1);
	meet_afresh(d, p, p->server, now);
}

int64_t apus_ctl_discovery_probe_ns(const struct apus_ctl_discovery *d)
{
	return d->probe_ns;
}

static void probe_within(struct apus_ctl_discovery *d, int64_t lease_ns)
{
	int64_t period = lease_ns / PROBES_PER_LEASE;

	if (lease_ns <= 0 || lease_ns == APUS_INFINITE_NS)
		return;
	if (period < PROBE_MIN_NS)
		period = PROBE_MIN_NS;
	if (d->probe_ns == 0 || period < d->probe_ns)
		d->probe_ns = period;
}

void apus_ctl_discovery_set_probe(struct apus_ctl_discovery *d)
{
	struct apus_ctl_participant *p = NULL;

	d->probe_ns = 0;
	while ((p = apus_ctl_graph_next_participant(d->graph, p)))
		if (is_relayed(p))
			probe_within(d, p->record.lease_ns);
}

/* Interop: to a server every client calls itself Fast DDS. We know our own by their prefixes. */
static void restore_vendor(struct apus_wire_participant_record *record)
{
	if (record->prefix.bytes[0] == APUS_WIRE_VENDOR >> 8 &&
	    record->prefix.bytes[1] == (APUS_WIRE_VENDOR & 0xff))
		record->vendor = APUS_WIRE_VENDOR;
}

int apus_ctl_discovery_on_relayed(struct apus_ctl_discovery *d,
				  const struct apus_wire_participant_record *record,
				  const struct apus_ctl_heard *heard, uint32_t server,
				  struct apus_mono now)
{
	struct apus_ctl_participant *p = apus_ctl_graph_participant(d->graph, &record->prefix);
	const struct apus_ctl_source source = {.role = APUS_CTL_RELAYED};
	struct apus_wire_participant_record copy = *record;
	int result;

	if (p && !is_relayed(p))
		return APUS_CTL_UNCHANGED;
	restore_vendor(&copy);
	result = apus_ctl_discovery_keep(d, &copy, &source, heard, now, &p);
	if (result < 0)
		return result;
	apus_counter_add(&d->counters.relayed, 1);
	peer_of(d, p)->told_by |= server;
	probe_within(d, p->record.lease_ns);
	return result;
}
