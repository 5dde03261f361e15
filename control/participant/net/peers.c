/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Resolves the host names in `peers` and `discovery.servers`.
 *
 * A host may be switched off when a participant starts, or come back at another address. A thread
 * of its own therefore resolves the names again and again, because getaddrinfo() can block for many
 * seconds. The control thread collects the results. A name that stops resolving keeps its addresses.
 */
#include "control/participant/net/net.h"

#include "base/log.h"
#include "base/thread.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>

/* Seconds between retries. The time doubles from 1, to spare the name server. */
#define RETRY_MAX_S   8
#define ADDRESSES_MAX 256

/* The addresses of one name, without ports. They are sorted, because name servers rotate them. */
struct addresses {
	uint32_t count;
	struct apus_dp_addr at[ADDRESSES_MAX];
};

struct name {
	const char *setting;
	struct apus_ctl_peer peer;
	bool is_server;
	bool is_literal;
	bool has_changed; /* under the resolver's lock, as `found` is */
	struct addresses found;
	struct apus_dp_addr used; /* of a server; under the participant's lock */
};

struct apus_ctl_resolver {
	pthread_mutex_t lock;
	pthread_cond_t stopped;
	pthread_t thread;
	bool has_thread;
	bool stop;
	bool is_resolving; /* the thread is in getaddrinfo(); if stopped then, it frees this */
	uint16_t family;
	uint32_t count;
	struct name names[];
};

static int by_ip(const void *a, const void *b)
{
	const struct apus_dp_addr *left = a, *right = b;

	return memcmp(left->ip, right->ip, sizeof(left->ip));
}

static bool has_host(const struct addresses *list, const struct apus_dp_addr *addr)
{
	return bsearch(addr, list->at, list->count, sizeof(*addr), by_ip) != NULL;
}

/* Returns true if `host` is an address and no name. */
static bool resolve(uint16_t family, const char *host, struct addresses *out)
{
	struct addrinfo hints = {.ai_family = family, .ai_socktype = SOCK_DGRAM}, *list;
	struct apus_dp_addr addr = {.family = family};
	uint8_t *ip = family == AF_INET6 ? addr.ip : addr.ip + 12;

	memset(out, 0, sizeof(*out));
	if (inet_pton(family, host, ip) == 1) {
		out->at[out->count++] = addr;
		return true;
	}
	if (getaddrinfo(host, NULL, &hints, &list) != 0)
		return false;
	for (const struct addrinfo *a = list; a && out->count < ADDRESSES_MAX; a = a->ai_next) {
		if (family == AF_INET6)
			memcpy(ip, &((struct sockaddr_in6 *)(void *)a->ai_addr)->sin6_addr, 16);
		else
			memcpy(ip, &((struct sockaddr_in *)(void *)a->ai_addr)->sin_addr, 4);
		if (!has_host(out, &addr))
			out->at[out->count++] = addr;
		qsort(out->at, out->count, sizeof(addr), by_ip);
	}
	freeaddrinfo(list);
	return false;
}

/* ---- the thread --------------------------------------------------------------------------------- */

static void destroy(struct apus_ctl_resolver *r)
{
	pthread_cond_destroy(&r->stopped);
	pthread_mutex_destroy(&r->lock);
	free(r);
}

/* Called with the lock held, which it releases for each name. */
static void refresh(struct apus_ctl_resolver *r)
{
	for (struct name *name = r->names; name < r->names + r->count && !r->stop; name++) {
		struct addresses found;

		if (name->is_literal)
			continue;
		r->is_resolving = true;
		pthread_mutex_unlock(&r->lock);
		(void)resolve(r->family, name->peer.host, &found);
		pthread_mutex_lock(&r->lock);
		r->is_resolving = r->stop;
		if (found.count == 0 || memcmp(&found, &name->found, sizeof(found)) == 0)
			continue;
		name->found = found;
		name->has_changed = true;
	}
}

static void *resolver_main(void *argument)
{
	struct apus_ctl_resolver *r = argument;
	bool is_abandoned;
	int pause_s = 1;

	pthread_mutex_lock(&r->lock);
	do {
		struct timespec due;

		clock_gettime(CLOCK_MONOTONIC, &due);
		due.tv_sec += pause_s;
		pause_s = pause_s < RETRY_MAX_S ? 2 * pause_s : pause_s;
		while (!r->stop && pthread_cond_timedwait(&r->stopped, &r->lock, &due) == 0)
			;
		refresh(r);
	} while (!r->stop);
	is_abandoned = r->is_resolving;
	pthread_mutex_unlock(&r->lock);
	if (is_abandoned)
		destroy(r);
	return NULL;
}

void apus_ctl_peers_close(struct apus_participant *p)
{
	struct apus_ctl_resolver *r = p->net->resolver;
	pthread_t thread;
	bool is_abandoned;

	if (!r)
		return;
	p->net->resolver = NULL;
	pthread_mutex_lock(&r->lock);
	r->stop = true;
	is_abandoned = r->is_resolving;
	thread = r->thread;
	pthread_cond_signal(&r->stopped);
	pthread_mutex_unlock(&r->lock);
	if (is_abandoned) {
		pthread_detach(thread);
		return;
	}
	if (r->has_thread)
		pthread_join(thread, NULL);
	destroy(r);
}

/* ---- what discovery gets ------------------------------------------------------------------------ */

/* Returns why the settings rule out an address of a name, or NULL. */
static const char *objection(const struct apus_participant *p, const struct name *name,
			     uint32_t idx)
{
	struct apus_ctl_locator_policy policy;

	apus_ctl_domain_policy(p, &policy);
	if (!apus_ctl_locators_allowed(&policy, &name->found.at[idx]))
		return "is denied";
	return name->is_server && apus_dp_addr_is_multicast(&name->found.at[idx]) ? "is a group"
										  : NULL;
}

/* Returns false, with a sentence, if the name has addresses and none of them may be used. */
static bool check(const struct apus_participant *p, const struct name *name, char *why,
		  size_t why_bytes)
{
	if (name->found.count == ADDRESSES_MAX)
		apus_warn(
			"%s: Apus uses at most %d addresses of \"%s\"; give further hosts another name",
			name->setting, ADDRESSES_MAX, name->peer.host);
	if (name->found.count == 0)
		return true;
	for (uint32_t i = 0; i < name->found.count; i++)
		if (!objection(p, name, i))
			return true;
	snprintf(why, why_bytes, "%s: the address of \"%s\" %s", name->setting, name->peer.host,
		 objection(p, name, 0));
	return false;
}

/* A server keeps its address while its name has it. Two names of one host give one server. */
static void choose_server(const struct apus_participant *p, struct name *name)
{
	const struct name *names = p->net->resolver->names;

	if (name->used.family && has_host(&name->found, &name->used))
		return;
	name->used = (struct apus_dp_addr){0};
	for (uint32_t i = 0; i < name->found.count && !name->used.family; i++) {
		struct apus_dp_addr addr = name->found.at[i];
		bool is_free = !objection(p, name, i);

		addr.port = name->peer.port;
		for (uint32_t k = 0; k < p->config.server_count; k++)
			is_free &= !apus_dp_addr_equal(&names[k].used, &addr);
		if (is_free)
			name->used = addr;
	}
}

/* Returns the addresses to announce to, or NULL without memory. */
static struct apus_dp_addr *list_peers(const struct apus_participant *p, uint32_t *count_out)
{
	const struct name *names = p->net->resolver->names + p->config.server_count;
	const uint32_t ports = p->config.peers_max_index == APUS_CTL_AUTO
				       ? APUS_CTL_FIRST_INDEXES
				       : (uint32_t)p->config.peers_max_index + 1;
	struct apus_dp_addr *addrs;
	size_t capacity = 1;

	for (uint32_t i = 0; i < p->config.peer_count; i++)
		capacity += (size_t)names[i].found.count * ports;
	addrs = calloc(capacity, sizeof(*addrs));
	*count_out = 0;
	for (uint32_t i = 0; addrs && i < p->config.peer_count; i++)
		for (uint32_t k = 0; k < names[i].found.count; k++)
			if (!objection(p, &names[i], k))
				*count_out += apus_ctl_peer_expand(
					&names[i].found.at[k], names[i].peer.port, p->config.domain,
					ports - 1, addrs + *count_out, ports);
	return addrs;
}

/* ---- at the start ------------------------------------------------------------------------------- */

/* The servers come first among the names. */
static struct apus_ctl_resolver *create(const struct apus_participant *p)
{
	const struct apus_ctl_config *c = &p->config;
	const uint32_t count = c->server_count + c->peer_count;
	struct apus_ctl_resolver *r = calloc(1, sizeof(*r) + count * sizeof(r->names[0]));
	pthread_condattr_t attributes;

	if (!r)
		return NULL;
	r->family = apus_ctl_domain_family(p);
	r->count = count;
	pthread_mutex_init(&r->lock, NULL);
	pthread_condattr_init(&attributes);
	pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
	pthread_cond_init(&r->stopped, &attributes);
	pthread_condattr_destroy(&attributes);
	for (uint32_t i = 0; i < count; i++) {
		struct name *name = &r->names[i];

		name->is_server = i < c->server_count;
		name->setting = name->is_server ? "discovery.servers" : "peers";
		name->peer = name->is_server ? c->server[i] : c->peer[i - c->server_count];
	}
	return r;
}

static bool resolve_first(const struct apus_participant *p, struct name *name, char *why,
			  size_t why_bytes)
{
	const char *host = name->peer.host;
	uint8_t other[16];

	if (inet_pton(p->config.ipv6 ? AF_INET : AF_INET6, host, other) == 1) {
		snprintf(why, why_bytes, "%s: cannot resolve \"%s\" with transport.ipv6 = %s",
			 name->setting, host, p->config.ipv6 ? "on" : "off");
		return false;
	}
	name->is_literal = resolve(apus_ctl_domain_family(p), host, &name->found);
	if (name->found.count == 0)
		apus_warn(
			"%s: cannot resolve \"%s\"; Apus keeps trying, and uses the host once it resolves",
			name->setting, host);
	return check(p, name, why, why_bytes);
}

/* Interop: Cyclone DDS 0.10.2 uses no multicast on loopback. When it starts, it announces itself to these ports, but
 * it would find a later participant only with its next announcement. */
void apus_ctl_domain_announce_on_loopback(struct apus_participant *p)
{
	const struct apus_dp_addr host = apus_dp_addr_v4((const uint8_t[]){127, 0, 0, 1}, 0);
	struct apus_dp_addr addrs[APUS_CTL_FIRST_INDEXES];
	const uint32_t count =
		apus_ctl_peer_expand(&host, 0, p->config.domain, APUS_CTL_FIRST_INDEXES - 1, addrs,
				     APUS_CTL_FIRST_INDEXES);

	if (p->config.multicast == APUS_CTL_MULTICAST_OFF || p->config.ipv6 ||
	    !apus_ctl_locators_allowed(apus_ctl_graph_policy(p->graph), &host))
		return;
	for (uint32_t i = 0; i < count; i++)
		if (i != p->net->participant_idx)
			apus_ctl_discovery_send_to(p->discovery, &addrs[i]);
}

/* Two participants that are both beyond the ports that `peers` tries never meet. */
static void warn_of_index(const struct apus_participant *p)
{
	const struct apus_ctl_config *c = &p->config;
	bool is_sought =
		c->multicast == APUS_CTL_MULTICAST_OFF && !c->server_count && !c->peer_count;

	for (uint32_t i = 0; i < c->peer_count; i++)
		is_sought |= c->peer[i].port == 0;
	if (is_sought && c->peers_max_index != APUS_CTL_AUTO &&
	    p->net->participant_idx > (uint32_t)c->peers_max_index)
		apus_warn(
			"participant index %u is above peers.max_index (%d), so programs that name this host in `peers` without a port do not find this participant; set it to auto on all hosts",
			p->net->participant_idx, c->peers_max_index);
}

int apus_ctl_peers_resolve(struct apus_participant *p, struct apus_dp_addr **peers_out,
			   uint32_t *peer_count_out,
			   struct apus_dp_addr servers_out[APUS_CTL_SERVERS_MAX],
			   uint32_t *server_count_out, char *why, size_t why_bytes)
{
	struct apus_ctl_resolver *r = p->net->resolver = create(p);
	bool has_names = false;
	int rc;

	if (!r)
		return APUS_ENOMEM;
	warn_of_index(p);
	for (uint32_t i = 0; i < r->count; i++) {
		if (!resolve_first(p, &r->names[i], why, why_bytes))
			return APUS_EINVAL;
		has_names |= !r->names[i].is_literal;
	}
	*server_count_out = p->config.server_count;
	for (uint32_t i = 0; i < p->config.server_count; i++) {
		choose_server(p, &r->names[i]);
		servers_out[i] = r->names[i].used;
	}
	*peers_out = list_peers(p, peer_count_out);
	if (!*peers_out)
		return APUS_ENOMEM;
	if (!has_names)
		return 0;
	rc = apus_thread_start("apus-resolve", p->config.control_core, 0, resolver_main, r,
			       &r->thread);
	r->has_thread = rc == 0;
	if (rc != 0)
		snprintf(why, why_bytes, "cannot start the thread that resolves host names: %s",
			 strerror(rc));
	return rc ? APUS_EIO : 0;
}

/* ---- later -------------------------------------------------------------------------------------- */

static void apply(struct apus_participant *p, uint32_t idx)
{
	struct name *name = &p->net->resolver->names[idx];
	char why[APUS_CTL_HOST_BYTES + 64];

	if (name->is_server) {
		choose_server(p, name);
		apus_ctl_discovery_set_server(p->discovery, idx, &name->used);
	} else {
		uint32_t count;
		struct apus_dp_addr *addrs = list_peers(p, &count);

		if (!addrs)
			return; /* the next round tries again */
		apus_ctl_discovery_set_peers(p->discovery, addrs, count);
	}
	name->has_changed = false;
	if (!check(p, name, why, sizeof(why)))
		apus_warn("%s", why);
	apus_log(APUS_LOG_INFO, "%s: \"%s\" resolves now to new addresses (%u)", name->setting,
		 name->peer.host, name->found.count);
}

void apus_ctl_peers_follow(struct apus_participant *p)
{
	struct apus_ctl_resolver *r = p->net->resolver;

	pthread_mutex_lock(&r->lock);
	for (uint32_t i = 0; i < r->count; i++)
		if (r->names[i].has_changed)
			apply(p, i);
	pthread_mutex_unlock(&r->lock);
}

bool apus_ctl_peers_include(const struct apus_participant *p, const struct apus_dp_addr *host)
{
	struct apus_ctl_resolver *r = p->net->resolver;
	bool is_named = false;

	pthread_mutex_lock(&r->lock);
	for (uint32_t i = p->config.server_count; i < r->count; i++)
		is_named |= has_host(&r->names[i].found, host);
	pthread_mutex_unlock(&r->lock);
	return is_named;
}

const char *apus_ctl_peers_unresolved(const struct apus_participant *p, uint32_t idx)
{
	struct apus_ctl_resolver *r = p->net->resolver;
	const char *host = NULL;

	pthread_mutex_lock(&r->lock);
	for (uint32_t i = 0; i < r->count && !host; i++)
		if (r->names[i].found.count == 0 && idx-- == 0)
			host = r->names[i].peer.host;
	pthread_mutex_unlock(&r->lock);
	return host;
}
