/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the interfaces for multicast, and finds the hosts that two networks reach
 * (dataplane/flow/mirror.h).
 *
 * Of a peer's addresses, the two that are nearest to our two interfaces get a PROBE in each period. Its
 * token depends on the address and on a secret. So an echo validates the address, and shows that the
 * path works. One participant answers for its host, and the others are asked only if it is silent.
 *
 * Congestion control sees only the better network. The round trips of the probes show the queue of the
 * other, whose copies then get Copa's target rate: a fixed number of bytes for each queueing delay.
 */
#include "control/participant/builtin/builtin.h"
#include "control/participant/net/feeds.h"
#include "control/participant/net/net.h"

#include "base/fresh.h"
#include "base/log.h"
#include "dataplane/flow/mirror.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define PERIOD_NS (200 * APUS_NS_PER_MS)
/* After this many unanswered probes a path counts as down. */
#define DOWN_PROBES 4
/* After this many it gets only probes, because datagrams that wait for ARP fill the socket. */
#define UNUSED_PROBES 15
/* Hosts beyond this number are reached on one network. */
#define HOSTS_MAX 1024
/* A network is congested if its queue exceeds twice the other's by this much (scene backup/equal).
 * A flow may queue so many bytes there. */
#define CONGESTED_MS 10
#define QUEUED_BYTES 8000

/* What the addresses of all participants of a host say together. */
struct host {
	struct apus_dp_addr addrs[2]; /* with the discovery port of some participant there */
	uint32_t unanswered[2];
	bool is_valid[2];
	float queue_ms[2], base_ms[2];
};

struct lane {
	struct apus_dp_mirror mirror;
	struct apus_dp_merger merger;
};

struct apus_ctl_paths {
	char names[2][sizeof(((struct apus_dp_netif *)0)->name)]; /* "": not chosen yet */
	struct apus_dp_addr own[2];
	int16_t interfaces[2]; /* -1: down */
	uint64_t changes_seen;
	struct apus_mono due;
	bool has_news;
	struct lane *lanes; /* for each worker, and for control; NULL with one path */
	uint32_t host_count, table_idx;
	struct host hosts[HOSTS_MAX];
	struct apus_dp_twin tables[2][2 * HOSTS_MAX]; /* the workers read one of them */
};

static struct apus_dp_worker *worker_at(const struct apus_participant *p, uint32_t idx)
{
	return idx < p->worker_count ? p->workers[idx] : p->control;
}

/* ---- interfaces ------------------------------------------------------------------------------ */

static int16_t find_interface(const struct apus_participant *p, const char *name)
{
	for (size_t i = 0; i < p->interface_count; i++)
		if (strcmp(p->interfaces[i].name, name) == 0)
			return (int16_t)i;
	return -1;
}

/* The interface through which most peers are reached. */
static int16_t busiest_interface(const struct apus_participant *p)
{
	const struct apus_ctl_participant *peer = NULL;
	uint32_t votes[APUS_CTL_OWN_MAX] = {0};
	size_t best = 0;

	while (p->interface_count > 1 && (peer = apus_ctl_graph_next_participant(p->graph, peer)))
		if (peer->proof.family && !peer->same_host)
			votes[apus_ctl_locators_nearest_own(apus_ctl_graph_policy(p->graph),
							    &peer->proof)]++;
	for (size_t i = 1; i < p->interface_count; i++)
		if (votes[i] > votes[best])
			best = i;
	return (int16_t)best;
}

/* A path keeps its interface for good, so that a failure does not change the flows. */
static void follow_interfaces(const struct apus_participant *p, struct apus_ctl_paths *s)
{
	for (int k = 0; k < 2; k++) {
		int16_t idx;

		for (size_t i = 0; s->lanes && !*s->names[k] && i < p->interface_count; i++)
			if (!p->interfaces[i].loopback &&
			    strcmp(p->interfaces[i].name, s->names[!k]) != 0)
				memcpy(s->names[k], p->interfaces[i].name, sizeof(s->names[k]));
		idx = find_interface(p, s->names[k]);
		if (idx >= 0)
			s->own[k] = apus_dp_netif_addr(&p->interfaces[idx]);
		s->interfaces[k] =
			(int16_t)(idx >= 0 && p->interfaces[idx].lacks_carrier ? -1 : idx);
	}
}

static void choose_for_multicast(const struct apus_participant *p, const struct apus_ctl_paths *s)
{
	int16_t idx = s->interfaces[s->interfaces[0] < 0];

	if (idx < 0)
		idx = busiest_interface(p);
	for (uint32_t i = 0; i < p->worker_count; i++) {
		apus_dp_worker_take_turn(p->workers[i]);
		apus_dp_out_interface(&p->workers[i]->out, (int16_t)(idx ? idx : -1));
		apus_dp_worker_end_turn(p->workers[i]);
	}
}

const struct apus_dp_addr *apus_ctl_paths_own(const struct apus_participant *p, int path)
{
	const struct apus_ctl_paths *s = p->net->paths;

	return s && s->lanes && s->own[0].family && s->own[1].family ? &s->own[path] : NULL;
}

/* ---- hosts ----------------------------------------------------------------------------------- */

/* Milliseconds, in the place of a size. The token of a size is odd. */
static uint16_t stamp_of(struct apus_mono now)
{
	return (uint16_t)(now.ns / APUS_NS_PER_MS * 2);
}

void apus_ctl_paths_probe(void *user, struct apus_ctl_participant *, struct apus_ctl_address *a,
			  struct apus_mono now)
{
	const struct apus_participant *p = user;

	p->net->paths->has_news = true; /* add_pair() schedules the next probe */
	a->probes[APUS_CTL_PROBE_NETWORK].sent = now;
	a->probes[APUS_CTL_PROBE_NETWORK].count++;
	apus_ctl_probe_send(p, &a->addr,
			    &(struct apus_wire_probe){.token = a->token | stamp_of(now)});
}

/* One late echo is no queue. The base follows a longer route slowly. The queue is remembered for a
 * while, because the rate that it causes may empty it. */
static void measure_queue(struct apus_ctl_address *a, uint64_t token)
{
	const float ms = (float)(uint16_t)(stamp_of(apus_mono_now()) - token) / 2;

	a->base_ms = a->is_twin ? MIN(ms, a->base_ms + (ms - a->base_ms) / 128) : ms;
	a->queue_ms = MAX(MIN(ms, a->latest_ms) - a->base_ms, a->queue_ms * 7 / 8);
	a->latest_ms = ms;
}

static void note_echo(const struct apus_participant *p, uint64_t token)
{
	struct apus_ctl_paths *s = p->net->paths;
	struct apus_ctl_address_cursor at = {0};
	char text[APUS_LOCATOR_TEXT_BYTES];
	struct apus_ctl_address *a;
	bool is_first = true;

	while ((a = apus_ctl_discovery_next_address(p->discovery, &at))) {
		struct apus_ctl_probe *probe = &a->probes[APUS_CTL_PROBE_NETWORK];

		if (a->token != (token & ~APUS_CTL_TOKEN_SIZE_MASK) || !probe->due.ns)
			continue;
		measure_queue(a, token);
		if (is_first && a->is_twin && probe->count > DOWN_PROBES)
			apus_log(APUS_LOG_INFO, "the path through %s to %s works again",
				 s->names[apus_ctl_shared_bits(&a->addr, &s->own[1]) >
					  apus_ctl_shared_bits(&a->addr, &s->own[0])],
				 apus_ctl_addr_text(&a->addr, text));
		s->has_news |= !a->is_twin || probe->count > DOWN_PROBES;
		a->is_twin = true;
		probe->count = !is_first;
		apus_ctl_discovery_schedule(p->discovery, probe,
					    apus_mono_add(s->due, is_first ? 0 : PERIOD_NS));
		is_first = false;
	}
}

/* An echo is no longer than its probe, so it cannot amplify. */
static void on_probe(void *user, const struct apus_dp_addr *from,
		     const struct apus_wire_probe *probe)
{
	struct apus_participant *p = user;

	if (!probe->is_echo && apus_ctl_locators_allowed(apus_ctl_graph_policy(p->graph), from))
		apus_ctl_probe_send(
			p, from, &(struct apus_wire_probe){.token = probe->token, .is_echo = true});
	if (probe->is_echo && probe->token & 1)
		apus_ctl_mtu_on_echo(p, probe->token);
	else if (probe->is_echo && apus_ctl_paths_own(p, 0))
		note_echo(p, probe->token);
	else if (probe->is_echo)
		apus_ctl_race_on_echo(p, from, probe->token);
}

/* Returns false unless the peer has two addresses. */
static bool pair_addresses(const struct apus_participant *p,
			   const struct apus_ctl_participant *peer,
			   struct apus_ctl_address *pair_out[2])
{
	uint32_t count;
	struct apus_ctl_address *all = apus_ctl_discovery_addresses(p->discovery, peer, &count);
	uint32_t best = 0;

	for (uint32_t i = 0; i < count * count; i++) {
		const struct apus_dp_addr *a = &all[i / count].addr, *b = &all[i % count].addr;
		const uint32_t score = 1 + apus_ctl_shared_bits(a, &p->net->paths->own[0]) +
				       apus_ctl_shared_bits(b, &p->net->paths->own[1]);

		if (score <= best || apus_dp_addr_same_host(a, b))
			continue;
		best = score;
		pair_out[0] = &all[i / count];
		pair_out[1] = &all[i % count];
	}
	return best != 0;
}

/* Only the addresses of a pair stay on the schedule. */
static void add_pair(const struct apus_participant *p, struct apus_ctl_address *pair[2],
		     struct apus_mono now)
{
	struct apus_ctl_paths *s = p->net->paths;
	struct host *h = s->hosts;

	while (h < s->hosts + s->host_count &&
	       !(apus_dp_addr_same_host(&h->addrs[0], &pair[0]->addr) &&
		 apus_dp_addr_same_host(&h->addrs[1], &pair[1]->addr)))
		h++;
	if (h == s->hosts + HOSTS_MAX)
		return;
	if (h == s->hosts + s->host_count)
		s->hosts[s->host_count++] = (struct host){.addrs = {pair[0]->addr, pair[1]->addr},
							  .unanswered = {UINT32_MAX, UINT32_MAX}};
	for (int k = 0; k < 2; k++) {
		struct apus_ctl_probe *probe = &pair[k]->probes[APUS_CTL_PROBE_NETWORK];

		if (!probe->due.ns) {
			pair[k]->token = apus_ctl_token_of(p, &pair[k]->addr);
			apus_ctl_discovery_schedule(p->discovery, probe,
						    probe->sent.ns ? s->due : now);
			if (!probe->sent.ns)
				apus_dp_worker_wake(p->control);
		}
		if (pair[k]->is_twin && pair[!k]->size.bytes)
			apus_ctl_mtu_watch(p, pair[k], pair[!k]->is_in_group);
		/* A participant that is new on a host does not revive a path. */
		if (pair[k]->is_twin == h->is_valid[k] ? probe->count < h->unanswered[k]
						       : pair[k]->is_twin)
			h->unanswered[k] = probe->count;
		h->is_valid[k] |= pair[k]->is_twin;
		h->queue_ms[k] = MAX(h->queue_ms[k], pair[k]->queue_ms);
		h->base_ms[k] = MAX(h->base_ms[k], pair[k]->base_ms);
	}
}

static void list_hosts(const struct apus_participant *p, struct apus_ctl_paths *s,
		       struct apus_mono now)
{
	const struct apus_ctl_participant *peer = NULL;
	struct apus_ctl_address *pair[2];

	s->host_count = 0;
	while (apus_ctl_paths_own(p, 0) && (peer = apus_ctl_graph_next_participant(p->graph, peer)))
		if (peer->proved && apus_ctl_participant_is_current(peer) &&
		    pair_addresses(p, peer, pair))
			add_pair(p, pair, now);
}

static void warn_of_hosts(const struct apus_ctl_paths *s)
{
	char text[APUS_LOCATOR_TEXT_BYTES];

	for (const struct host *h = s->hosts; h < s->hosts + s->host_count; h++)
		for (int k = 0; k < 2; k++)
			if (h->unanswered[k] == DOWN_PROBES + 1 && h->unanswered[!k] < DOWN_PROBES)
				apus_warn(
					"the path through %s to %s does not answer; only %s reaches that host",
					s->names[k], apus_ctl_addr_text(&h->addrs[k], text),
					s->names[!k]);
}

/* ---- workers --------------------------------------------------------------------------------- */

static void set_counter(struct apus_counter *counter, uint64_t value)
{
	apus_counter_add(counter, value - apus_counter_get(counter));
}

/* A network gets all copies as soon as the other misses a probe (scene backup/other-fails). */
static uint32_t rate_of(const struct apus_ctl_paths *s, const struct host *h, int k)
{
	/* A full queue may drop the probes that would measure it (scene backup/tcp-on-slower). */
	const float least_ms = h->unanswered[k] > 2 ? 2 * CONGESTED_MS : 0;
	const float excess_ms = MAX(h->queue_ms[k], least_ms) - 2 * h->queue_ms[!k];
	/* While its copies come first, congestion control sees that queue (scene backup/longer). */
	const float lead_ms = (h->base_ms[!k] - h->base_ms[k]) / 2;

	if (excess_ms < MAX(CONGESTED_MS, lead_ms) || s->interfaces[!k] < 0 ||
	    h->unanswered[!k] > 1)
		return 0;
	return (uint32_t)(QUEUED_BYTES * 1000 / excess_ms);
}

static uint32_t make_table(const struct apus_ctl_paths *s, struct apus_dp_twin *table)
{
	uint32_t count = 0;

	for (const struct host *h = s->hosts; h < s->hosts + s->host_count; h++) {
		struct apus_dp_twin twin = {.addrs = {h->addrs[0], h->addrs[1]},
					    .rates = {rate_of(s, h, 0), rate_of(s, h, 1)}};

		for (int k = 0; k < 2; k++) {
			twin.is_used[k] =
				s->interfaces[k] >= 0 && (h->unanswered[k] <= UNUSED_PROBES ||
							  h->unanswered[!k] > DOWN_PROBES);
			/* A shorter network overtakes the other without any queue there (scene backup/overflow). */
			twin.is_sparse[k] =
				twin.rates[k] && h->base_ms[k] + CONGESTED_MS >= h->base_ms[!k];
		}
		for (int k = 0; k < 2 && h->is_valid[0] && h->is_valid[1]; k++) {
			twin.key = h->addrs[k];
			table[count++] = twin;
		}
	}
	qsort(table, count, sizeof(*table), apus_dp_twin_compare);
	return count;
}

static void count_hosts(struct apus_participant *p, const struct apus_ctl_paths *s, int k)
{
	uint32_t up = 0, down = 0;

	for (const struct host *h = s->hosts; h < s->hosts + s->host_count; h++) {
		if (s->interfaces[k] < 0 || h->unanswered[k] > DOWN_PROBES)
			down++;
		else
			up += h->is_valid[k];
	}
	set_counter(&p->net->path_counters.hosts_up[k], up);
	set_counter(&p->net->path_counters.hosts_down[k], down);
}

static void collect(struct apus_counter *counter, uint64_t *count)
{
	apus_counter_add(counter, *count);
	*count = 0;
}

static void tell_workers(struct apus_participant *p, struct apus_ctl_paths *s)
{
	struct apus_ctl_path_counters *c = &p->net->path_counters;
	struct apus_dp_twin *table = s->tables[s->table_idx ^= 1];
	const uint32_t count = make_table(s, table);

	for (uint32_t i = 0; i <= p->worker_count; i++) {
		struct lane *l = &s->lanes[i];

		apus_dp_worker_take_turn(worker_at(p, i));
		l->mirror.twins = table;
		l->mirror.twin_count = count;
		for (int k = 0; k < 2; k++) {
			l->mirror.interfaces[k] = s->interfaces[k];
			collect(&c->received[k], &l->merger.received[k]);
			collect(&c->first[k], &l->merger.first[k]);
			collect(&c->missed[k], &l->merger.missed[k]);
		}
		if (s->interfaces[0] < 0 && s->interfaces[1] < 0)
			l->mirror.interfaces[0] = 0;
		collect(&c->lost, &l->merger.lost);
		apus_dp_worker_end_turn(worker_at(p, i));
	}
	count_hosts(p, s, 0);
	count_hosts(p, s, 1);
	s->has_news = false;
}

struct apus_mono apus_ctl_paths_turn(struct apus_participant *p, struct apus_mono now)
{
	const uint64_t changes = apus_ctl_discovery_validations(p->discovery) + 1;
	struct apus_ctl_paths *s = p->net->paths;
	bool is_due;

	if (!s)
		return (struct apus_mono){INT64_MAX};
	is_due = !apus_mono_before(now, s->due);
	if (is_due)
		s->due = apus_mono_add(now, PERIOD_NS);
	if (is_due || changes != s->changes_seen) {
		s->changes_seen = changes;
		s->has_news = s->lanes;
		follow_interfaces(p, s);
		if (!s->lanes)
			choose_for_multicast(p, s);
	}
	if (s->has_news) {
		list_hosts(p, s, now);
		tell_workers(p, s);
	}
	if (is_due)
		warn_of_hosts(s);
	return s->due;
}

void apus_ctl_paths_follow(struct apus_participant *p, struct apus_mono now)
{
	if (p->net->paths)
		p->net->paths->changes_seen = 0;
	(void)apus_ctl_paths_turn(p, now);
}

/* ---- life ------------------------------------------------------------------------------------ */

static int name_interfaces(const struct apus_participant *p, struct apus_ctl_paths *s, char *why,
			   size_t why_bytes)
{
	const char *at =
		strcmp(p->config.send_interfaces, "auto") == 0 ? "" : p->config.send_interfaces;

	for (int k = 0; *(at += strspn(at, ", ")); k++) {
		const size_t length = strcspn(at, ", ");

		if (k < 2 && length < sizeof(s->names[k]))
			memcpy(s->names[k], at, length);
		if (k == 2 || length >= sizeof(s->names[k]) ||
		    strcmp(s->names[0], s->names[1]) == 0) {
			snprintf(
				why, why_bytes,
				"send.interfaces: give the names of one or two different interfaces");
			return APUS_EINVAL;
		}
		if (find_interface(p, s->names[k]) < 0)
			apus_warn(
				"send.interfaces: %s is down, unknown, or not in the setting `interfaces`",
				s->names[k]);
		at += length;
	}
	return 0;
}

/* Discovery is sent twice too, but is not merged: it learns from both copies which addresses work. */
static void attach(const struct apus_participant *p, uint32_t idx, struct lane *l)
{
	struct apus_dp_worker *w = worker_at(p, idx);

	apus_dp_mirror_attach(&l->mirror, &w->out);
	if (w == p->control)
		return;
	if (!w->config.lazy_memory)
		memset(&l->merger, 0, sizeof(l->merger));
	l->mirror.last_id = (idx + 1) << 24;
	l->mirror.paths = w->paths;
	l->merger.worker = w;
	l->merger.mirror = &l->mirror;
	l->merger.deliver = apus_dp_worker_datagram;
	l->merger.hold_ns = p->config.path_skew_ns;
	w->merger = &l->merger;
}

int apus_ctl_paths_open(struct apus_participant *p, char *why, size_t why_bytes)
{
	struct apus_ctl_paths *s;
	int rc;

	p->control->config.probe = on_probe;
	if (p->config.send_paths == 1 && p->config.multicast != APUS_CTL_MULTICAST_ON)
		return 0;
	s = p->net->paths = apus_fresh_alloc(1, sizeof(*s));
	rc = s ? name_interfaces(p, s, why, why_bytes) : APUS_ENOMEM;
	if (rc != 0)
		return rc;
	if (p->config.send_paths == 1) {
		s->due.ns = INT64_MAX;
		return 0;
	}
	s->lanes = apus_fresh_alloc(p->worker_count + 1, sizeof(*s->lanes));
	if (!s->lanes)
		return APUS_ENOMEM;
	for (uint32_t i = 0; i <= p->worker_count; i++)
		attach(p, i, &s->lanes[i]);
	follow_interfaces(p, s);
	if (!*s->names[1])
		apus_warn(
			"send.paths = 2 needs two interfaces; Apus uses one path until a second interface is up");
	return 0;
}

void apus_ctl_paths_close(struct apus_participant *p)
{
	if (p->net->paths)
		apus_fresh_free(p->net->paths->lanes, p->worker_count + 1,
				sizeof(*p->net->paths->lanes));
	apus_fresh_free(p->net->paths, 1, sizeof(*p->net->paths));
}
