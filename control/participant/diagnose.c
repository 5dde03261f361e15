/* SPDX-License-Identifier: Apache-2.0 */
/* Explains a participant's interfaces, sockets, multicast, peers and shared memory. */
#include <apus/diagnose.h>

#include "base/shared/cancel.h"
#include "base/error.h"
#include "base/message.h"
#include "control/participant/builtin/builtin.h"
#include "control/participant/net/net.h"
#include "control/participant/shm/shm.h"
#include "shm/kernel.h"

#include <arpa/inet.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define TEXT_BYTES 1024
/* Source addresses of multicast datagrams that are told apart. */
#define SOURCES_MAX 256

struct diagnosis {
	struct apus_participant *p;
	void (*visit)(const struct apus_finding *, void *);
	void *user;
	int problem_count;
	const char *area;
	char fix[TEXT_BYTES]; /* for the next finding; "": it is no problem */
	bool has_listened;
	uint32_t source_count;
	struct apus_dp_addr sources[SOURCES_MAX];
};

/* Makes the next finding a problem. */
__attribute__((format(printf, 2, 3))) static void fix(struct diagnosis *d, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(d->fix, sizeof(d->fix), format, arguments);
	va_end(arguments);
}

__attribute__((format(printf, 3, 4))) static void find(struct diagnosis *d, const char *subject,
						       const char *format, ...)
{
	char text[TEXT_BYTES];
	const struct apus_finding finding = {d->area, subject, text, d->fix[0] ? d->fix : NULL};
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	d->visit(&finding, d->user);
	d->problem_count += finding.fix != NULL;
	d->fix[0] = '\0';
}

static const char *ip_text(const struct apus_dp_addr *addr, char text_out[INET6_ADDRSTRLEN])
{
	return inet_ntop(addr->family, addr->family == AF_INET6 ? addr->ip : addr->ip + 12,
			 text_out, INET6_ADDRSTRLEN);
}

static bool uses_kernel(const struct apus_participant *p)
{
	return !p->net->port && p->config.transport != APUS_CTL_TRANSPORT_WORKER;
}

static void fix_firewall(struct diagnosis *d, const char *where)
{
	uint32_t first = d->p->net->ports.meta_multicast;

	fix(d, "%s -I INPUT -p udp --dport %u:%u -j ACCEPT   # %s",
	    d->p->config.ipv6 ? "ip6tables" : "iptables", first,
	    first + APUS_DP_PORT_DOMAIN_GAIN - 1, where);
}

/* ---- interfaces --------------------------------------------------------------------------------- */

static bool is_automatic(const struct apus_participant *p)
{
	return !p->config.interfaces[0] || strcmp(p->config.interfaces, "auto") == 0;
}

static const char *why_used(const struct apus_participant *p, const struct apus_dp_netif *n)
{
	if (!uses_kernel(p))
		return p->net->port ? "it is the DPDK port" : "the I/O daemon has it";
	if (n->loopback && is_automatic(p))
		return "no other is up, so only this host is reached";
	if (n->loopback && p->net->unused.absent_count)
		return "an interface that `interfaces` names is absent; it reaches only this host";
	return is_automatic(p) ? "interfaces = auto takes all that are up"
			       : "`interfaces` names it";
}

static void check_used(struct diagnosis *d, const struct apus_dp_netif *n)
{
	struct apus_dp_addr addr = apus_dp_netif_addr(n);
	char text[INET6_ADDRSTRLEN];

	find(d, n->name, "%s, MTU %u; used because %s", ip_text(&addr, text), n->mtu_bytes,
	     why_used(d->p, n));
}

static const char *why_unused(const struct apus_participant *p, const struct apus_dp_link *link)
{
	if (!link->is_up)
		return "it is down";
	if (!link->has_address)
		return p->config.ipv6 ? "it has no routable IPv6 address"
				      : "it has no IPv4 address";
	for (uint32_t i = 0; i < p->net->chosen_count; i++)
		if (strcmp(p->net->chosen[i].name, link->name) == 0)
			return "the `addresses` settings exclude it";
	if (!is_automatic(p))
		return "`interfaces` does not name it";
	return link->is_loopback ? "other interfaces are up" : "there are too many";
}

static void check_link(const struct apus_dp_link *link, void *user)
{
	struct diagnosis *d = user;
	bool is_used = false;

	for (size_t i = 0; i < d->p->interface_count; i++)
		is_used |= strcmp(d->p->interfaces[i].name, link->name) == 0;
	if (!is_used) {
		find(d, link->name, "not used because %s", why_unused(d->p, link));
	} else if (!link->has_carrier && !link->is_bridge) {
		fix(d, "ethtool %s   # then check the cable or the access point", link->name);
		find(d, link->name, "has no carrier");
	} else if (!link->can_multicast && !link->is_loopback &&
		   d->p->config.multicast != APUS_CTL_MULTICAST_OFF) {
		fix(d, "ip link set %s multicast on   # or name the hosts in `peers`", link->name);
		find(d, link->name, "has multicast off, so peers on its network may not be found");
	}
}

static void check_interfaces(struct diagnosis *d)
{
	const struct apus_participant *p = d->p;

	d->area = "interface";
	for (size_t i = 0; i < p->interface_count; i++)
		check_used(d, &p->interfaces[i]);
	if (uses_kernel(p))
		(void)apus_dp_netif_visit_links(apus_ctl_domain_family(p), check_link, d);
	if (p->net->unused.absent_count) {
		fix(d, "ip link set NAME up && ip address add ADDRESS/BITS dev NAME   # or correct "
		       "`interfaces`");
		find(d, "absent", "%s", p->net->unused.absent);
	}
	if (p->net->unused.left_out_count) {
		fix(d, "--set interfaces=NAME,NAME");
		find(d, "left out", "%u interfaces are beyond the limit of %u",
		     p->net->unused.left_out_count, APUS_DP_NETIF_MAX);
	}
}

/* ---- sockets ------------------------------------------------------------------------------------ */

static void check_buffer(struct diagnosis *d, const char *subject, uint32_t asked, uint32_t granted,
			 const char *limit)
{
	if (granted < asked)
		fix(d, "sysctl -w %s=%u", limit, asked);
	if (asked)
		find(d, subject, "the kernel granted %u of %u bytes", granted, asked);
	else
		find(d, subject, "the system's default of %u bytes", granted);
}

static void check_sockets(struct diagnosis *d)
{
	const struct apus_ctl_config *c = &d->p->config;
	const struct apus_dp_queue *q = d->p->workers[0]->config.queue;

	d->area = "socket";
	find(d, "transport", "%s%s%s; ports %u and %u", apus_dp_queue_kind_name(q->kind),
	     q->fallback_reason[0] ? " because " : "", q->fallback_reason,
	     d->p->control->config.queue->unicast_port, q->unicast_port);
	if (!uses_kernel(d->p))
		return;
	check_buffer(d, "send buffer", c->socket_send_bytes, q->sndbuf_bytes, "net.core.wmem_max");
	check_buffer(d, "receive buffer", c->socket_receive_bytes, q->rcvbuf_bytes,
		     "net.core.rmem_max");
	find(d, "UDP_SEGMENT", "%s",
	     !c->segment             ? "not used because socket.segment = off"
	     : q->lacks_segmentation ? "not used because the kernel lacks it (Linux 4.18)"
				     : "used");
}

/* ---- workers ------------------------------------------------------------------------------------ */

/* Returns the NUMA node of an interface's NIC, or -1. */
static long node_of(const struct apus_participant *p, const struct apus_dp_netif *n)
{
	const char *device = n == p->interfaces ? p->config.dpdk_port : p->config.dpdk_second.port;
	const char *argument = p->net->port ? strstr(device, "iface=") : NULL;
	const char *name = argument ? argument + strlen("iface=") : n->name;
	char path[128], text[16];
	long node = -1;
	FILE *file;

	if (p->net->port && !argument)
		snprintf(path, sizeof(path), "/sys/bus/pci/devices/%s/numa_node", n->name);
	else
		snprintf(path, sizeof(path), "/sys/class/net/%.*s/device/numa_node",
			 (int)strcspn(name, ","), name);
	file = fopen(path, "re");
	if (!file)
		return -1;
	if (fgets(text, sizeof(text), file))
		node = strtol(text, NULL, 10);
	fclose(file);
	return node;
}

static void check_node(struct diagnosis *d, uint32_t worker_idx, const struct apus_dp_netif *n)
{
	const int core = d->p->config.worker_core[worker_idx];
	const long node = node_of(d->p, n);
	char path[128];

	snprintf(path, sizeof(path), "/sys/devices/system/node/node%ld/cpu%d", node, core);
	if (node < 0 || access(path, F_OK) == 0)
		return;
	fix(d, "cat /sys/devices/system/node/node%ld/cpulist   # choose worker.cores from these",
	    node);
	find(d, n->name, "is on NUMA node %ld, and core %d of worker %u is not", node, core,
	     worker_idx);
}

/* Returns what else the settings put on a worker's core, or NULL. */
static const char *core_mate(const struct apus_ctl_config *c, uint32_t worker_idx)
{
	const int core = c->worker_core[worker_idx];

	for (uint32_t i = 0; i < c->worker_count; i++)
		if (i != worker_idx && c->worker_core[i] == core)
			return "another worker";
	if (c->uring_sqpoll == core)
		return "the polling thread of io_uring";
	return c->control_core == core ? "the control thread" : NULL;
}

static void check_workers(struct diagnosis *d)
{
	const struct apus_ctl_config *c = &d->p->config;

	d->area = "worker";
	if (c->worker_idle == APUS_CTL_IDLE_BLOCK || c->worker_mode == APUS_CTL_DRIVEN)
		return;
	if (c->worker_core_count == 0) {
		fix(d, "--set worker.cores=N   # a free core for each worker");
		find(d, "not pinned", "a polling worker shares its core with any other thread");
		return;
	}
	for (uint32_t i = 0; i < c->worker_count; i++) {
		const char *mate = core_mate(c, i);
		char name[32];

		snprintf(name, sizeof(name), "worker %u", i);
		if (mate)
			fix(d, "--set worker.cores=N   # a free core for each worker");
		find(d, name, "polls on core %u%s%s", c->worker_core[i],
		     mate ? ", and shares it with " : "", mate ? mate : "");
		for (size_t k = 0; k < d->p->interface_count; k++)
			check_node(d, i, &d->p->interfaces[k]);
	}
}

/* ---- multicast ---------------------------------------------------------------------------------- */

static bool has_source(const struct diagnosis *d, const struct apus_dp_addr *addr)
{
	for (uint32_t i = 0; i < d->source_count; i++)
		if (apus_dp_addr_same_host(&d->sources[i], addr))
			return true;
	return false;
}

/* Opens a second queue in the discovery group, and has the participant announce itself. The control
 * worker cannot tell by which socket an announcement came. */
static struct apus_dp_queue *begin_listening(struct apus_participant *p)
{
	struct apus_dp_queue *queue = NULL;
	struct apus_dp_queue_config q;

	if (!uses_kernel(p) || p->config.multicast == APUS_CTL_MULTICAST_OFF)
		return NULL;
	apus_dp_queue_config_default(&q);
	q.kind = APUS_DP_QUEUE_SOCKET;
	q.rx_buffer_count = 1;
	pthread_mutex_lock(&p->lock);
	memcpy(q.interfaces, p->interfaces, sizeof(q.interfaces));
	q.interface_count = (uint32_t)p->interface_count;
	apus_ctl_domain_add_groups(p, &q, p->net->ports.meta_multicast);
	(void)apus_dp_queue_open(&q, NULL, 0, &queue);
	(void)apus_ctl_discovery_set_self(p->discovery, &p->self, apus_mono_now());
	pthread_mutex_unlock(&p->lock);
	apus_dp_worker_wake(p->control);
	return queue;
}

static void listen_to_group(struct diagnosis *d, int64_t listen_ns)
{
	struct apus_dp_queue *queue = begin_listening(d->p);
	struct pollfd readable = {.fd = queue ? apus_dp_queue_fd(queue) : -1, .events = POLLIN};
	struct apus_mono end = apus_mono_add(apus_mono_now(), listen_ns);
	struct apus_dp_rx rx;
	int64_t ns;

	while ((ns = end.ns - apus_mono_now().ns) > 0) {
		if (!queue || apus_dp_queue_rx(queue, 1, &rx) == 0) {
			ppoll(&readable, 1,
			      &(struct timespec){ns / APUS_NS_PER_SEC, ns % APUS_NS_PER_SEC}, NULL);
			continue;
		}
		if (d->source_count < SOURCES_MAX && !has_source(d, &rx.from))
			d->sources[d->source_count++] = rx.from;
		apus_dp_queue_release(queue, &rx, 1);
	}
	d->has_listened = queue && listen_ns > 0;
	apus_dp_queue_close(queue);
}

static void check_multicast(struct diagnosis *d)
{
	const struct apus_participant *p = d->p;
	uint32_t remote_count = 0;

	d->area = "multicast";
	if (p->config.multicast == APUS_CTL_MULTICAST_OFF) {
		if (!p->config.peer_count && !p->config.server_count)
			fix(d, "--set peers=HOST,HOST   # or multicast=discovery");
		find(d, "off", "%u peers and %u Discovery Servers are configured",
		     p->config.peer_count, p->config.server_count);
		return;
	}
	if (!d->has_listened) {
		find(d, "not tested", "the test needs the kernel's sockets and some time");
		return;
	}
	for (uint32_t i = 0; i < d->source_count; i++)
		remote_count += !apus_ctl_locators_same_host(apus_ctl_graph_policy(p->graph),
							     &d->sources[i]);
	if (d->source_count == remote_count)
		fix_firewall(d, "on this host");
	find(d, "this host", "our own announcement %s",
	     d->fix[0] ? "did not come back" : "came back");
	if (remote_count)
		find(d, "other hosts", "heard from %u addresses", remote_count);
	else
		find(d, "other hosts",
		     "none was heard; if one runs DDS in domain %u, listen longer, "
		     "or name it in `peers`",
		     p->config.domain);
}

/* ---- peers -------------------------------------------------------------------------------------- */

static const char *name_of(const struct apus_ctl_participant *peer, char text_out[TEXT_BYTES])
{
	struct apus_guid guid =
		apus_guid_make(&peer->record.prefix, (struct apus_eid){APUS_CTL_EID_PARTICIPANT});

	snprintf(text_out, TEXT_BYTES, APUS_GUID_FORMAT "%s%s", APUS_GUID_ARGS(guid),
		 peer->record.name[0] ? " " : "", peer->record.name);
	return text_out;
}

static const char *state_of(const struct diagnosis *d, const struct apus_ctl_participant *peer,
			    const struct apus_ctl_address *address)
{
	bool is_current = apus_dp_addr_equal(&address->addr, &peer->metatraffic);

	if (is_current && address->state != APUS_CTL_ADDRESS_FAILED &&
	    apus_ctl_discovery_proved(d->p->discovery, peer))
		return "answered, in use";
	if (is_current || address->state == APUS_CTL_ADDRESS_FAILED)
		return "no answer";
	return address->state == APUS_CTL_ADDRESS_ANSWERED ? "answered earlier" : "not needed yet";
}

static bool is_bound_to_loopback(const struct apus_ctl_participant *peer)
{
	const struct apus_wire_locators *list = &peer->record.metatraffic_unicast;

	return peer->same_host && list->count == 1 && list->at[0].address[12] == 127 &&
	       peer->record.vendor != APUS_WIRE_VENDOR;
}

static void check_peer(struct diagnosis *d, const struct apus_ctl_participant *peer)
{
	uint32_t count;
	const struct apus_ctl_address *addresses =
		apus_ctl_discovery_addresses(d->p->discovery, peer, &count);
	const struct apus_ctl_address *used = apus_ctl_discovery_validated(d->p->discovery, peer);
	char narrow[80] = "";
	char name[TEXT_BYTES], list[TEXT_BYTES] = "", text[APUS_LOCATOR_TEXT_BYTES];
	size_t length = 0;

	for (uint32_t i = 0; i < count && length < sizeof(list); i++)
		length += (size_t)snprintf(list + length, sizeof(list) - length, "%s%s (%s)",
					   i ? ", " : "",
					   apus_ctl_addr_text(&addresses[i].addr, text),
					   state_of(d, peer, &addresses[i]));
	if (!d->p->security && (peer->record.builtin_endpoints & APUS_SEC_HANDSHAKE) &&
	    !peer->proved) {
		fix(d, "--set security.enclave=FOLDER   # from the keystore of that participant");
		find(d, name_of(peer, name), "requires DDS Security, and we have no enclave");
		return;
	}
	if (count == 0)
		fix(d, "apus ls   # compare its addresses with `interfaces`, `addresses.allow` and "
		       "`addresses.deny`");
	else if (is_bound_to_loopback(peer) && !d->p->net->loopback_only)
		fix(d, "--set interfaces=lo   # that participant uses only loopback");
	else if (!apus_ctl_discovery_proved(d->p->discovery, peer))
		fix_firewall(d, "on both hosts");
	if (used && used->size.bytes < used->size.max_bytes)
		snprintf(narrow, sizeof(narrow), "; gets small datagrams, of at most %u bytes",
			 used->size.bytes);
	find(d, name_of(peer, name), "%s%s", count ? list : "announces no address that may be used",
	     narrow);
}

static void note_security(void *user, const char *subject, const char *text, bool is_problem)
{
	if (is_problem)
		fix(user,
		    "apus keys list KEYSTORE   # renew what expires, and compare the enclaves of both sides");
	find(user, subject, "%s", text);
}

static void check_security(struct diagnosis *d)
{
	d->area = "security";
	find(d, "on", "only authenticated participants are listed as peers");
	d->p->builtin->security_ops->visit_findings(d->p->security, note_security, d);
}

/* Systems with different tags may share a network, so a tag is a problem only if we are alone. */
static void check_tag(struct diagnosis *d)
{
	if (!d->p->builtin->has_other_tag)
		return;
	if (apus_ctl_graph_participant_count(d->p->graph) == 0)
		fix(d, "--set domain.tag=TAG   # the same on both sides");
	find(d, "domain.tag",
	     "a participant is ignored because its domain.tag is \"%s\", and ours is \"%s\"",
	     d->p->builtin->other_tag, d->p->self.domain_tag);
}

static void check_peers(struct diagnosis *d)
{
	const struct apus_ctl_participant *peer = NULL;
	const char *host;

	d->area = "peer";
	for (uint32_t i = 0; (host = apus_ctl_peers_unresolved(d->p, i)); i++) {
		fix(d, "echo ADDRESS NAME >> /etc/hosts   # or configure the address");
		find(d, host, "the name does not resolve");
	}
	while ((peer = apus_ctl_graph_next_participant(d->p->graph, peer)))
		if (!peer->local)
			check_peer(d, peer);
	check_tag(d);
	if (apus_ctl_graph_participant_count(d->p->graph) == 0)
		find(d, "none", "no other participant was found in domain %u%s",
		     d->p->config.domain,
		     d->p->net->loopback_only
			     ? ""
			     : "; a program that is bound to loopback needs interfaces=lo here");
}

/* ---- shared memory ------------------------------------------------------------------------------ */

static void fix_shm(struct diagnosis *d, int reason)
{
	if (reason >= APUS_SHM_VERSION)
		fix(d, "%s", apus_ctl_shm_remedy(reason));
}

/* Any endpoint of a participant shows what the two have announced. */
static void check_shm_peer(struct diagnosis *d, const struct apus_ctl_participant *peer)
{
	const struct apus_participant *p = d->p;
	int reason = apus_ctl_domain_shm_why(
		p, NULL, p->builtin->pairs[APUS_CTL_PUBLICATIONS].writer_endpoint,
		apus_ctl_graph_endpoint_at(p->graph, peer->first_endpoint));
	char name[TEXT_BYTES];

	fix_shm(d, reason);
	find(d, name_of(peer, name), "%s%s",
	     reason == APUS_SHM_POSSIBLE ? "" : "takes the network: ",
	     apus_shm_reason_text(reason));
}

static void check_shm(struct diagnosis *d)
{
	const struct apus_ctl_participant *peer = NULL;
	struct apus_ctl_shm_summary shm;

	d->area = "shm";
	apus_ctl_domain_shm_state(d->p, &shm);
	if (d->p->shm_status->refusal[0]) {
		char unused[1];

		if (apus_shm_kernel_suffices(unused, sizeof(unused)))
			fix(d,
			    "--set shm.directory=PATH   # a directory that only this user may enter");
		else
			fix(d, "uname -r   # use Linux 5.8 or later, or allow the call in seccomp");
		find(d, "unavailable", "%s", d->p->shm_status->refusal);
		return;
	}
	if (!shm.directory) {
		find(d, "off", "participants of this host are reached through the network stack");
		return;
	}
	find(d, "on", "participants meet in %s", shm.directory);
	while ((peer = apus_ctl_graph_next_participant(d->p->graph, peer)))
		if (!peer->local && peer->same_host && peer->first_endpoint != APUS_CTL_NONE)
			check_shm_peer(d, peer);
	for (int reason = APUS_SHM_VERSION; reason < APUS_SHM_REASONS; reason++) {
		if (!shm.fallbacks[reason])
			continue;
		fix_shm(d, reason);
		find(d, "matches", "%u take the network: %s", shm.fallbacks[reason],
		     apus_shm_reason_text(reason));
	}
}

int apus_participant_diagnose(struct apus_participant *participant, int64_t listen_ns,
			      void (*visit)(const struct apus_finding *, void *), void *user)
{
	APUS_DEFER_CANCEL;
	struct diagnosis d = {.p = participant, .visit = visit, .user = user};

	if (!participant || !visit || listen_ns < 0 || listen_ns == APUS_INFINITE_NS)
		return apus_fail_argument();
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	listen_to_group(&d, listen_ns);
	pthread_mutex_lock(&participant->lock);
	check_interfaces(&d);
	check_sockets(&d);
	check_workers(&d);
	check_multicast(&d);
	check_peers(&d);
	if (participant->security)
		check_security(&d);
	check_shm(&d);
	pthread_mutex_unlock(&participant->lock);
	return d.problem_count;
}
