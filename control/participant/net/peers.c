/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Resolves the host names in `peers` and `discovery.servers`.
 *
 * A host may be switched off, or the name server not up yet, when a participant starts. A thread
 * of its own then retries those names, because getaddrinfo() can block for many seconds. The
 * control thread collects the results.
 */
#include "control/participant/net/net.h"

#include "base/log.h"
#include "base/thread.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>

/* Seconds between retries. The time doubles from 1, to spare the name server. */
#define RETRY_MAX_S 8

struct name {
	const char *setting;
	struct apus_ctl_peer peer;
	bool is_server;
	bool is_applied;          /* discovery has the address; under the participant's lock */
	struct apus_dp_addr addr; /* family 0: unresolved; under the resolver's lock */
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

static bool resolve(uint16_t family, const char *host, struct apus_dp_addr *addr_out)
{
	struct addrinfo hints = {.ai_family = family, .ai_socktype = SOCK_DGRAM}, *list;
	struct apus_dp_addr addr = {.family = family};
	uint8_t *ip = family == AF_INET6 ? addr.ip : addr.ip + 12;

	if (inet_pton(family, host, ip) != 1) {
		if (getaddrinfo(host, NULL, &hints, &list) != 0)
			return false;
		if (family == AF_INET6)
			memcpy(ip, &((struct sockaddr_in6 *)(void *)list->ai_addr)->sin6_addr, 16);
		else
			memcpy(ip, &((struct sockaddr_in *)(void *)list->ai_addr)->sin_addr, 4);
		freeaddrinfo(list);
	}
	*addr_out = addr;
	return true;
}

/* ---- the thread --------------------------------------------------------------------------------- */

static void destroy(struct apus_ctl_resolver *r)
{
	pthread_cond_destroy(&r->stopped);
	pthread_mutex_destroy(&r->lock);
	free(r);
}

/* Returns how many names are left. Called with the lock held, which it releases for each name. */
static uint32_t retry(struct apus_ctl_resolver *r)
{
	uint32_t left = 0;

	for (uint32_t i = 0; i < r->count && !r->stop; i++) {
		struct apus_dp_addr addr = r->names[i].addr;

		if (addr.family)
			continue;
		r->is_resolving = true;
		pthread_mutex_unlock(&r->lock);
		left += !resolve(r->family, r->names[i].peer.host, &addr);
		pthread_mutex_lock(&r->lock);
		r->is_resolving = r->stop;
		r->names[i].addr = addr;
	}
	return left;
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
	} while (retry(r) > 0 && !r->stop);
	is_abandoned = r->is_resolving;
	pthread_mutex_unlock(&r->lock);
	if (is_abandoned)
		destroy(r);
	return NULL;
}

void apus_ctl_peers_close(struct apus_participant *p)
{
	struct apus_ctl_resolver *r = p->net.resolver;
	pthread_t thread;
	bool is_abandoned;

	if (!r)
		return;
	p->net.resolver = NULL;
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

/* ---- at the start ------------------------------------------------------------------------------- */

static int retry_later(struct apus_participant *p, const struct name *name)
{
	size_t capacity = p->config.peer_count + p->config.server_count;
	struct apus_ctl_resolver *r = p->net.resolver;

	if (!r) {
		pthread_condattr_t attributes;

		r = p->net.resolver = calloc(1, sizeof(*r) + capacity * sizeof(*name));
		if (!r)
			return APUS_ENOMEM;
		r->family = apus_ctl_domain_family(p);
		pthread_mutex_init(&r->lock, NULL);
		pthread_condattr_init(&attributes);
		pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
		pthread_cond_init(&r->stopped, &attributes);
		pthread_condattr_destroy(&attributes);
	}
	r->names[r->count++] = *name;
	apus_warn(
		"%s: cannot resolve \"%s\"; Apus keeps trying, and uses the host once it resolves",
		name->setting, name->peer.host);
	return 0;
}

/* Returns why the settings rule out a resolved address, or NULL. */
static const char *objection(const struct apus_participant *p, const struct name *name)
{
	struct apus_ctl_locator_policy policy;

	apus_ctl_domain_policy(p, &policy);
	if (!apus_ctl_locators_allowed(&policy, &name->addr))
		return "is denied";
	return name->is_server && apus_dp_addr_is_multicast(&name->addr) ? "is a group" : NULL;
}

/* Sets name->addr, or leaves it at family 0 for a later retry. */
static int resolve_first(struct apus_participant *p, struct name *name, char *why, size_t why_bytes)
{
	const char *host = name->peer.host, *reason;
	uint8_t other[16];

	if (inet_pton(p->config.ipv6 ? AF_INET : AF_INET6, host, other) == 1) {
		snprintf(why, why_bytes, "%s: cannot resolve \"%s\" with transport.ipv6 = %s",
			 name->setting, host, p->config.ipv6 ? "on" : "off");
		return APUS_EINVAL;
	}
	if (!resolve(apus_ctl_domain_family(p), host, &name->addr))
		return retry_later(p, name);
	reason = objection(p, name);
	if (!reason)
		return 0;
	snprintf(why, why_bytes, "%s: the address of \"%s\" %s", name->setting, host, reason);
	return APUS_EINVAL;
}

static uint32_t expand(const struct apus_participant *p, const struct name *name,
		       struct apus_dp_addr *addrs_out)
{
	return apus_ctl_peer_expand(&name->addr, name->peer.port, p->config.domain,
				    p->config.peers_max_index, addrs_out,
				    p->config.peers_max_index + 1);
}

/* Two names may be of one host: each address counts once. */
static int resolve_servers(struct apus_participant *p, struct apus_dp_addr *servers,
			   uint32_t *count, char *why, size_t why_bytes)
{
	for (uint32_t i = 0; i < p->config.server_count; i++) {
		struct name name = {.setting = "discovery.servers",
				    .peer = p->config.server[i],
				    .is_server = true};
		int rc = resolve_first(p, &name, why, why_bytes);
		uint32_t k = 0;

		if (rc != 0)
			return rc;
		name.addr.port = name.addr.family ? name.peer.port : 0;
		servers[*count] = name.addr;
		while (!apus_dp_addr_equal(&servers[k], &name.addr))
			k++;
		*count += k == *count || !name.addr.family;
	}
	return 0;
}

int apus_ctl_peers_resolve(struct apus_participant *p, struct apus_dp_addr **peers_out,
			   uint32_t *peer_count_out,
			   struct apus_dp_addr servers_out[APUS_CTL_SERVERS_MAX],
			   uint32_t *server_count_out, char *why, size_t why_bytes)
{
	size_t capacity = (size_t)p->config.peer_count * (p->config.peers_max_index + 1);
	struct apus_ctl_resolver *r;
	int rc;

	*peer_count_out = *server_count_out = 0;
	*peers_out = calloc(capacity + 1, sizeof(**peers_out));
	rc = *peers_out ? resolve_servers(p, servers_out, server_count_out, why, why_bytes)
			: APUS_ENOMEM;
	for (uint32_t i = 0; rc == 0 && i < p->config.peer_count; i++) {
		struct name name = {.setting = "peers", .peer = p->config.peer[i]};

		rc = resolve_first(p, &name, why, why_bytes);
		if (rc == 0 && name.addr.family)
			*peer_count_out += expand(p, &name, *peers_out + *peer_count_out);
	}
	r = p->net.resolver;
	if (rc != 0 || !r)
		return rc;
	rc = apus_thread_start("apus-resolve", p->config.control_core, 0, resolver_main, r,
			       &r->thread);
	r->has_thread = rc == 0;
	if (rc != 0)
		snprintf(why, why_bytes, "cannot start the thread that resolves host names: %s",
			 strerror(rc));
	return rc ? APUS_EIO : 0;
}

/* ---- later -------------------------------------------------------------------------------------- */

static void apply(struct apus_participant *p, struct name *name)
{
	struct apus_dp_addr addrs[APUS_DP_PARTICIPANT_IDX_MAX + 1];
	const char *reason = objection(p, name);

	if (reason) {
		apus_warn("%s: the address of \"%s\" %s", name->setting, name->peer.host, reason);
	} else if (name->is_server) {
		name->addr.port = name->peer.port;
		apus_ctl_discovery_add_server(p->discovery, &name->addr);
	} else if (apus_ctl_discovery_add_peers(p->discovery, addrs, expand(p, name, addrs)) != 0) {
		return; /* no memory: the next round tries again */
	}
	name->is_applied = true;
	apus_log(APUS_LOG_INFO, "%s: \"%s\" resolves now", name->setting, name->peer.host);
}

void apus_ctl_peers_follow(struct apus_participant *p)
{
	struct apus_ctl_resolver *r = p->net.resolver;

	if (!r)
		return;
	pthread_mutex_lock(&r->lock);
	for (uint32_t i = 0; i < r->count; i++)
		if (r->names[i].addr.family && !r->names[i].is_applied)
			apply(p, &r->names[i]);
	pthread_mutex_unlock(&r->lock);
}

const char *apus_ctl_peers_unresolved(const struct apus_participant *p, uint32_t idx)
{
	const struct apus_ctl_resolver *r = p->net.resolver;

	for (uint32_t i = 0; r && i < r->count; i++)
		if (!r->names[i].is_applied && idx-- == 0)
			return r->names[i].peer.host;
	return NULL;
}
