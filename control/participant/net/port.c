/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A participant on an interface that this process drives itself (transport = dpdk): what it has of dataplane/io/plugin.h
 * in place of the kernel's interfaces, ports and sockets. A port, or a bond of two, has its interfaces; its queues are the port's,
 * and its participant index is the first whose UDP ports are free there: other processes have ports of their own.
 */
#include "control/participant/net/net.h"

#include "base/log.h"
#include "base/thread.h"
#include "dataplane/io/bond.h"
#include "dataplane/io/relay/relay.h"

#include <stdio.h>

static void log_for_port(enum apus_log_level level, bool is_limited, const char *text)
{
	static struct apus_log_site limited, unlimited = {.keeps_all = true};

	apus_log_at(is_limited ? &limited : &unlimited, level, "%s", text);
}

/* With dpdk.attached_slots = auto, the writers of a blocking worker get no spare slots. */
static bool never_attaches(const struct apus_ctl_config *c)
{
	const bool blocks =
		c->worker_mode != APUS_CTL_DRIVEN && c->worker_idle == APUS_CTL_IDLE_BLOCK;

	return c->dpdk_attached_slots == 0 || (c->dpdk_attached_slots < 0 && blocks) ||
	       *c->dpdk_second.port;
}

struct apus_dp_port_config apus_ctl_domain_port_config(const struct apus_ctl_config *c)
{
	return (struct apus_dp_port_config){
		.device = c->dpdk_port,
		.eal = c->dpdk_eal,
		.address = c->dpdk_address,
		.gateway = c->dpdk_gateway,
		.ipv6 = c->dpdk_ipv6,
		.mac = c->dpdk_mac,
		.neighbours = c->dpdk_neighbours,
		.capture = c->dpdk_capture,
		.capture_bytes = c->dpdk_capture_bytes,
		.vlan = c->dpdk_vlan,
		.mtu_bytes = c->dpdk_mtu_bytes,
		.multicast_ttl = c->multicast_ttl,
		.accept_partial_checksums = c->dpdk_checksums == APUS_CTL_CHECKSUMS_ACCEPT,
		.udp_checksum = c->dpdk_udp_checksum == APUS_CTL_UDP_CHECKSUM_ALWAYS,
		.hugepages = c->dpdk_hugepages == 0,
		.poll_period_ns = c->dpdk_poll_period_ns,
		.queue_count = c->dpdk_queues,
		.rx_descriptors = c->dpdk_rx_descriptors,
		.igmp_version = c->dpdk_igmp_version,
		.never_attaches = never_attaches(c),
		.timestamps = (uint8_t)c->rx_timestamps,
		.log = log_for_port,
		.cores = apus_thread_default_cores(),
		.hold_count = (c->worker_count + 1) * c->rx_buffer_count,
	};
}

struct apus_dp_port_config apus_ctl_domain_second_config(const struct apus_ctl_config *c,
							 struct apus_dp_port_config config)
{
	config.device = c->dpdk_second.port;
	config.address = c->dpdk_second.address;
	config.gateway = c->dpdk_second.gateway;
	config.ipv6 = c->dpdk_second.ipv6;
	config.mac = c->dpdk_second.mac;
	config.neighbours = c->dpdk_second.neighbours;
	config.vlan = c->dpdk_second.vlan;
	return config;
}

int apus_ctl_port_open_both(const struct apus_ctl_config *c,
			    const struct apus_dp_port_config both[2], char *why, size_t why_bytes,
			    const struct apus_dp_plugin **plugin_out,
			    struct apus_dp_port **port_out)
{
	int rc = apus_dp_plugin_load(c->dpdk_library, why, why_bytes, plugin_out);

	if (rc == 0)
		rc = apus_dp_bond_open(plugin_out, both, why, why_bytes, port_out);
	if (rc == 0 && (*plugin_out)->port_lacks_zero_copy(*port_out))
		apus_warn("dpdk.port: AF_XDP copies each frame, because the driver offers no zero "
			  "copy. Use a NIC that does, or accept it by adding force_copy=1");
	return rc;
}

int apus_ctl_port_open(const struct apus_ctl_config *c, const struct apus_dp_port_config *first,
		       char *why, size_t why_bytes, const struct apus_dp_plugin **plugin_out,
		       struct apus_dp_port **port_out)
{
	const struct apus_dp_port_config both[2] = {*first,
						    apus_ctl_domain_second_config(c, *first)};

	return apus_ctl_port_open_both(c, both, why, why_bytes, plugin_out, port_out);
}

int apus_ctl_domain_claim_on_port(struct apus_participant *p, char *why, size_t why_bytes,
				  struct apus_dp_port_claim *claim_out)
{
	bool given = p->config.participant_index >= 0;
	uint32_t first = given ? (uint32_t)p->config.participant_index : 0;
	uint32_t last = given ? first : APUS_DP_PARTICIPANT_IDX_MAX;

	for (uint32_t idx = first; idx <= last; idx++) {
		struct apus_dp_port_claim claim = {
			.participant_idx = idx, .meta_fd = -1, .user_fd = -1};
		uint16_t ports[2];

		if (apus_dp_ports_get(p->config.domain, idx, &claim.ports) != 0)
			break;
		ports[0] = claim.ports.meta_unicast;
		ports[1] = claim.ports.user_unicast;
		if (p->net->plugin->port_reserve(p->net->port, ports, 2) == 0) {
			*claim_out = claim;
			return 0;
		}
	}
	snprintf(why, why_bytes, "participant index: %s on %s",
		 given ? "the one asked for is taken" : "all are taken", p->config.dpdk_port);
	return APUS_EADDRINUSE;
}

void apus_ctl_domain_queue_config(const struct apus_participant *p, struct apus_dp_queue_config *q)
{
	static const enum apus_dp_queue_kind kinds[] = {
		/* io_uring adds to a round trip (docs/reference/benchmarks.md). */
		[APUS_CTL_TRANSPORT_AUTO] = APUS_DP_QUEUE_SOCKET,
		[APUS_CTL_TRANSPORT_URING] = APUS_DP_QUEUE_URING,
		[APUS_CTL_TRANSPORT_SOCKET] = APUS_DP_QUEUE_SOCKET,
		[APUS_CTL_TRANSPORT_DPDK] = APUS_DP_QUEUE_DPDK,
		[APUS_CTL_TRANSPORT_WORKER] = APUS_DP_QUEUE_WORKER,
	};

	apus_dp_queue_config_default(q);
	q->keeps_to_interfaces = apus_ctl_domain_excludes_networks(p);
	q->kind = kinds[p->config.transport];
	memcpy(q->interfaces, p->interfaces, p->interface_count * sizeof(q->interfaces[0]));
	q->interface_count = (uint32_t)p->interface_count;
	q->bind_any = !p->net->bind_home;
	q->rx_buffer_count = p->config.rx_buffer_count;
	q->sndbuf_bytes = p->config.socket_send_bytes;
	q->rcvbuf_bytes = p->config.socket_receive_bytes;
	q->multicast_ttl = (uint8_t)p->config.multicast_ttl;
	q->segment = p->config.segment;
	q->gro = p->config.gro;
	q->busy_poll = p->config.busy_poll;
	q->timestamps = (uint8_t)p->config.rx_timestamps;
	q->sqpoll_core = p->config.uring_sqpoll;
}

int apus_ctl_domain_open_queue(struct apus_participant *p, const struct apus_dp_queue_config *q,
			       char *why, size_t why_bytes, struct apus_dp_queue **queue_out)
{
	if (p->net->port)
		return p->net->plugin->queue_open(p->net->port, q, why, why_bytes, queue_out);
	if (p->config.transport == APUS_CTL_TRANSPORT_WORKER)
		return apus_dp_relay_queue_open(q, p->config.relay_directory, p->config.relay_name,
						why, why_bytes, queue_out);
	return apus_dp_queue_open(q, why, why_bytes, queue_out);
}
