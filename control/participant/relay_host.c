/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The I/O daemon, built from a configuration; see <apus/relay.h> and dataplane/io/relay/relay.h. Its queues are sockets, or of a
 * port that it drives without the kernel: then applications share that port's address.
 */
#include "base/shared/cancel.h"
#include "base/error.h"
#include "control/participant/net/net.h"
#include "control/participant/status/status.h"

#include "base/log.h"
#include "dataplane/io/bond.h"
#include "dataplane/io/netwatch.h"
#include "dataplane/io/relay/relay.h"

#include <apus/relay.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define POLL_MAX_NS (60 * APUS_NS_PER_SEC)
/* With a counter file no poll is longer: it is brought up to date by polls. */
#define STATS_POLL_NS (250 * APUS_NS_PER_MS)
/* Nor is it longer while a port has no queue: a host that probes for our address waits 120 ms. */
#define IDLE_POLL_NS (10 * APUS_NS_PER_MS)
/* Between two looks at whether the port is well. */
#define WARNING_NS (200 * APUS_NS_PER_MS)

struct apus_relay {
	struct apus_ctl_config config;
	struct apus_dp_relay *relay;
	int netwatch_fd;
	bool has_log; /* it keeps the log thread running */
	/* An interface of its own (transport = dpdk); NULL: the kernel's. */
	const struct apus_dp_plugin *plugin;
	struct apus_dp_port *port;
	struct apus_dp_netif interfaces[APUS_DP_RELAY_NETIF_MAX];
	struct apus_dp_netif_unused unused;
	size_t interface_count;
	/* The counter file (stats.file); NULL: none is kept. */
	struct apus_ctl_stats_file *stats;
	struct apus_ctl_stats_keeper *stats_keeper;
	struct apus_mono stats_due;
	char warning[256];            /* the port's latest; "": none */
	struct apus_mono warning_due; /* when the port is asked again */
};

/* Settings that mean something to a worker process. */
static bool has_effect(const char *name)
{
	static const char *const names[] = {
		"interfaces",         "rx.buffers",       "stats.file",          "transport",
		"transport.ipv6",     "worker.burst",     "worker.applications", "worker.cores",
		"worker.count",       "worker.directory", "worker.idle",         "worker.name",
		"worker.priority",    "worker.queues",    "worker.ring_bytes",   "socket.gro",
		"send.backlog_bytes", "rx.timestamps",    "socket.busy_poll",
	};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(names); i++)
		if (strcmp(name, names[i]) == 0)
			return true;
	/* It has no writers. Where the others have none they are refused elsewhere. */
	return strncmp(name, "dpdk.", 5) == 0 && strcmp(name, "dpdk.attached_slots") != 0;
}

static int refuse_idle_settings(const struct apus_config *config, char *why, size_t why_bytes)
{
	const struct apus_setting *s;

	for (size_t i = 0; (s = apus_config_describe(i)); i++) {
		char value[APUS_CTL_TEXT_BYTES + 1] = "", where[256];

		if (has_effect(s->name))
			continue;
		(void)apus_config_get(config, s->name, value, sizeof(value));
		if (strcmp(value, s->default_value) == 0)
			continue;
		apus_ctl_config_where(config, s->name, where, sizeof(where));
		snprintf(why, why_bytes, "%s%s: has no effect on an I/O daemon%s", where, s->name,
			 strncmp(s->name, "dpdk.", 5) == 0
				 ? ", which copies what it sends"
				 : "; what is for its applications goes behind [application]");
		return APUS_EINVAL;
	}
	return 0;
}

/* Of a queue on a port, a power of two: one burst of the device or of another application, which is
 * copied before the next. */
static uint32_t port_buffers(const struct apus_ctl_config *c)
{
	return c->relay_burst > APUS_DP_PORT_BURST ? APUS_DP_BURST_MAX : APUS_DP_PORT_BURST;
}

static uint16_t family_of(const struct apus_relay *r)
{
	return r->config.ipv6 ? AF_INET6 : AF_INET;
}

static int look_up(struct apus_relay *r, struct apus_dp_netif found[APUS_DP_RELAY_NETIF_MAX],
		   size_t *count_out, char *why, size_t why_bytes)
{
	struct apus_dp_netif_unused unused;
	int rc;

	memset(found, 0, APUS_DP_RELAY_NETIF_MAX * sizeof(*found));
	if (r->port)
		return apus_dp_bond_interfaces(r->plugin, r->port, family_of(r), found, count_out);
	rc = apus_dp_netif_choose(family_of(r), r->config.interfaces, why, why_bytes,
				  APUS_DP_RELAY_NETIF_MAX, found, count_out, &unused);
	if (rc != 0)
		return rc;
	if (*count_out == 0) {
		snprintf(why, why_bytes, "%s", unused.absent);
		return APUS_ENODEV;
	}
	apus_ctl_domain_warn_of_interfaces(&r->unused, &unused, APUS_DP_RELAY_NETIF_MAX);
	return 0;
}

/* A queue on the port of this process. */
static int open_on_port(void *user, const struct apus_dp_queue_config *q, char *why,
			size_t why_bytes, struct apus_dp_queue **queue_out)
{
	struct apus_relay *r = user;

	return r->plugin->queue_open(r->port, q, why, why_bytes, queue_out);
}

static int open_port(struct apus_relay *r, char *why, size_t why_bytes)
{
	struct apus_dp_port_config config = apus_ctl_domain_port_config(&r->config);

	config.never_attaches = true;
	/* An application has two queues, unless it has several workers. */
	config.user_count = 2 * r->config.relay_applications;
	if (config.user_count > APUS_DP_PORT_QUEUES_MAX)
		config.user_count = APUS_DP_PORT_QUEUES_MAX;
	config.hold_count = config.user_count * port_buffers(&r->config);
	return apus_ctl_port_open(&r->config, &config, why, why_bytes, &r->plugin, &r->port);
}

static void fill(struct apus_relay *r, struct apus_dp_relay_config *c)
{
	static const enum apus_dp_queue_kind kinds[] = {
		[APUS_CTL_TRANSPORT_AUTO] = APUS_DP_QUEUE_SOCKET,
		[APUS_CTL_TRANSPORT_URING] = APUS_DP_QUEUE_URING,
		[APUS_CTL_TRANSPORT_SOCKET] = APUS_DP_QUEUE_SOCKET,
		[APUS_CTL_TRANSPORT_DPDK] = APUS_DP_QUEUE_DPDK,
	};
	static const enum apus_dp_relay_idle idle[] = {
		[APUS_CTL_IDLE_POLL] = APUS_DP_RELAY_POLL,
		[APUS_CTL_IDLE_PAUSE] = APUS_DP_RELAY_PAUSE,
		[APUS_CTL_IDLE_BLOCK] = APUS_DP_RELAY_BLOCK,
	};
	const struct apus_ctl_config *k = &r->config;

	*c = (struct apus_dp_relay_config){
		.directory = k->relay_directory,
		.name = k->relay_name,
		.thread_count = k->worker_count,
		.priority = k->worker_priority,
		.idle = idle[k->worker_idle],
		.applications = k->relay_applications,
		.queues = k->relay_queues,
		.ring_bytes = k->relay_ring_bytes,
		.burst = k->relay_burst,
		.interface_count = (uint32_t)r->interface_count,
	};
	if (r->port) {
		c->open = open_on_port;
		c->user = r;
	}
	apus_dp_queue_config_default(&c->queue);
	c->queue.kind = kinds[k->transport];
	c->queue.rx_buffer_count = r->port ? port_buffers(k) : k->rx_buffer_count;
	c->queue.gro = k->gro;
	c->queue.busy_poll = k->busy_poll;
	c->queue.timestamps = (uint8_t)k->rx_timestamps;
	c->queue.lazy_memory = true;
	c->backlog = apus_ctl_backlog_config(&r->config);
	memcpy(c->interfaces, r->interfaces, sizeof(c->interfaces));
	for (uint32_t i = 0; i < k->worker_count; i++)
		c->cores[i] = i < k->worker_core_count ? k->worker_core[i] : -1;
}

/* Queues served at present. */
static uint32_t queue_count(const struct apus_relay *r)
{
	const struct apus_dp_relay_counters *c = apus_dp_relay_counters(r->relay);
	uint64_t gone = apus_counter_get(&c->closed) + apus_counter_get(&c->reclaimed) +
			apus_counter_get(&c->broken);

	return (uint32_t)(apus_counter_get(&c->attached) - gone);
}

static void keep_stats(struct apus_relay *r)
{
	struct apus_mono now = apus_mono_now();

	if (!r->stats || apus_mono_before(now, r->stats_due))
		return;
	r->stats_due = apus_ctl_stats_relay_turn(r->stats, r->stats_keeper, apus_relay_visit, r,
						 r->config.relay_name, queue_count(r), now);
}

static int create(const struct apus_config *config, struct apus_relay *r, char *why,
		  size_t why_bytes)
{
	struct apus_dp_relay_config c;
	int rc = apus_ctl_config_check(apus_ctl_config_of(config), why, why_bytes);

	r->config = *apus_ctl_config_of(config);
	if (rc == 0)
		rc = refuse_idle_settings(config, why, why_bytes);
	if (rc == 0 && r->config.transport == APUS_CTL_TRANSPORT_WORKER) {
		snprintf(
			why, why_bytes,
			"transport: an I/O daemon needs one of its own; in a file that serves both, "
			"transport = worker goes behind [application]");
		rc = APUS_EINVAL;
	}
	if (rc == 0 && r->config.transport == APUS_CTL_TRANSPORT_DPDK)
		rc = open_port(r, why, why_bytes);
	else if (rc == 0) /* watched first, so that no change falls between */
		r->netwatch_fd = apus_dp_netwatch_open();
	if (rc == 0)
		rc = look_up(r, r->interfaces, &r->interface_count, why, why_bytes);
	if (rc == 0)
		fill(r, &c);
	if (rc == 0)
		rc = apus_dp_relay_create(&c, why, why_bytes, &r->relay);
	if (rc == 0 && *r->config.stats_file)
		rc = apus_ctl_stats_keep(r->config.stats_file, 1, why, why_bytes, &r->stats,
					 &r->stats_keeper);
	if (rc == 0)
		keep_stats(r);
	return rc;
}

int apus_relay_create(const struct apus_config *config, struct apus_relay **relay_out, char *why,
		      size_t why_bytes)
{
	APUS_DEFER_CANCEL;
	struct apus_relay *r = config && relay_out ? calloc(1, sizeof(*r)) : NULL;
	char unread[1];
	int rc;

	if (!r)
		return config && relay_out ? APUS_ENOMEM : apus_fail_argument();
	if (!why || !why_bytes) {
		why = unread;
		why_bytes = sizeof(unread);
	}
	*why = '\0';
	r->netwatch_fd = -1;
	r->has_log = apus_log_acquire() == 0;
	rc = create(config, r, why, why_bytes);
	if (rc == 0) {
		*relay_out = r;
		return 0;
	}
	if (!*why)
		snprintf(why, why_bytes, "%s", apus_strerror(rc));
	apus_relay_destroy(r);
	return rc;
}

/* True if the interfaces have changed. They are then announced to all applications. */
static bool follow_net(struct apus_relay *r)
{
	struct apus_dp_netif found[APUS_DP_RELAY_NETIF_MAX];
	size_t count;

	if (!(r->port ? r->interface_count > 1 : apus_dp_netwatch_changed(r->netwatch_fd)) ||
	    look_up(r, found, &count, NULL, 0) != 0 ||
	    (count == r->interface_count && memcmp(found, r->interfaces, sizeof(found)) == 0))
		return false;
	memcpy(r->interfaces, found, sizeof(found));
	r->interface_count = count;
	apus_dp_relay_set_interfaces(r->relay, found, (uint32_t)count);
	return true;
}

static void note_missed(const struct apus_stat *stat, void *state)
{
	if (strcmp(stat->name, "port.rx_missed") == 0)
		((struct apus_dp_relay_port_state *)state)->missed = stat->value;
}

static void pass_on_port_state(struct apus_relay *r)
{
	struct apus_dp_relay_port_state state = {.is_deaf = !r->plugin->port_has_carrier(r->port)};

	apus_ctl_domain_visit_port(r->plugin, r->port, note_missed, &state);
	apus_dp_relay_set_port_state(r->relay, state);
}

/* True if the port has a new warning. The check takes system calls, so not every poll makes it. */
static bool follow_port(struct apus_relay *r)
{
	struct apus_mono now = apus_mono_now();
	char text[sizeof(r->warning)] = "";

	if (!r->port || apus_mono_before(now, r->warning_due))
		return false;
	r->warning_due = apus_mono_add(now, WARNING_NS);
	pass_on_port_state(r);
	if (!r->plugin->port_warning(r->port, text, sizeof(text)))
		*text = '\0';
	if (strcmp(text, r->warning) == 0)
		return false;
	strcpy(r->warning, text);
	return true;
}

int apus_relay_poll(struct apus_relay *relay, int64_t timeout_ns,
		    void (*event)(const struct apus_relay_event *event, void *user), void *user)
{
	APUS_DEFER_CANCEL;
	static const enum apus_relay_event_kind kinds[] = {
		[APUS_DP_RELAY_THREAD] = APUS_RELAY_THREAD,
		[APUS_DP_RELAY_ATTACHED] = APUS_RELAY_ATTACHED,
		[APUS_DP_RELAY_DETACHED] = APUS_RELAY_DETACHED,
		[APUS_DP_RELAY_REFUSED] = APUS_RELAY_REFUSED,
	};
	struct apus_dp_relay_event e;
	int n = 0;

	if (!relay || timeout_ns < 0 || timeout_ns > POLL_MAX_NS)
		return apus_fail_argument();
	if (relay->stats && timeout_ns > STATS_POLL_NS)
		timeout_ns = STATS_POLL_NS;
	if (relay->port && relay->interface_count > 1 && timeout_ns > APUS_DP_BOND_CHECK_NS)
		timeout_ns = APUS_DP_BOND_CHECK_NS;
	if (relay->port && queue_count(relay) == 0) {
		relay->plugin->port_attend(relay->port);
		if (timeout_ns > IDLE_POLL_NS)
			timeout_ns = IDLE_POLL_NS;
	}
	apus_dp_relay_turn(relay->relay, (int)((timeout_ns + APUS_NS_PER_MS - 1) / APUS_NS_PER_MS));
	if (follow_net(relay)) {
		n++;
		if (event)
			event(&(struct apus_relay_event){.kind = APUS_RELAY_NETWORK, .text = ""},
			      user);
	}
	if (follow_port(relay)) {
		n++;
		if (event)
			event(&(struct apus_relay_event){.kind = APUS_RELAY_NETWORK,
							 .text = *relay->warning ? relay->warning
										 : "well again"},
			      user);
	}
	while (apus_dp_relay_event(relay->relay, &e)) {
		n++;
		if (event)
			event(&(struct apus_relay_event){kinds[e.kind], e.pid, e.port, e.thread,
							 e.text},
			      user);
	}
	keep_stats(relay);
	return n;
}

void apus_relay_visit(struct apus_relay *relay,
		      void (*visit)(const struct apus_stat *stat, void *user), void *user)
{
	APUS_DEFER_CANCEL;

	if (!relay)
		return;
	apus_ctl_visit_relay(relay->relay, visit, user);
	apus_ctl_domain_visit_port(relay->plugin, relay->port, visit, user);
}

void apus_relay_destroy(struct apus_relay *relay)
{
	APUS_DEFER_CANCEL;

	if (!relay)
		return;
	apus_ctl_stats_drop(relay->stats, relay->stats_keeper);
	apus_dp_relay_destroy(relay->relay);
	if (relay->port)
		relay->plugin->port_close(relay->port);
	apus_dp_netwatch_close(relay->netwatch_fd);
	if (relay->has_log)
		apus_log_release();
	free(relay);
}
