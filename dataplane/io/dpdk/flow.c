/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Flow rules: the device puts what comes for a UDP port into the receive queue of the thread that
 * wants it. A rule only saves a hand-over between threads, so a device may refuse any of them.
 * An isolated port also needs rules of a lower priority, which admit its frames.
 */
#include "dataplane/io/dpdk/device.h"

#include "dataplane/io/dpdk/log.h"

#include <rte_ethdev.h>
#include <rte_flow.h>
#include <string.h>

#define FRAGMENT_BITS RTE_BE16(RTE_IPV4_HDR_MF_FLAG | RTE_IPV4_HDR_OFFSET_MASK)

struct network {
	union {
		struct rte_flow_item_ipv4 v4;
		struct rte_flow_item_ipv6 v6;
	} spec, last, mask;
	bool has_range;
};

/* Only the first fragment of a datagram has the port, and all must reach the same engine. So a rule
 * with a port matches whole datagrams only, and a group's fragments have a rule of their own. */
static void match_ipv4(const struct apus_dpdk_device *d, const struct apus_dpdk_target *target,
		       struct network *n)
{
	const struct apus_dp_addr *to = &target->address;

	if (d->is_isolated) {
		memcpy(&n->spec.v4.hdr.dst_addr, to->ip + 12, sizeof(rte_be32_t));
		n->mask.v4.hdr.dst_addr = UINT32_MAX;
	}
	if (d->quirks.lacks_fragment_masks) {
		n->spec.v4.hdr.next_proto_id = IPPROTO_UDP;
		n->mask.v4.hdr.next_proto_id = UINT8_MAX;
	} else if (to->port) {
		n->mask.v4.hdr.fragment_offset = FRAGMENT_BITS;
	} else if (!target->is_own) { /* mlx5 takes no other range */
		n->last = n->spec;
		n->spec.v4.hdr.fragment_offset = RTE_BE16(1);
		n->last.v4.hdr.fragment_offset = n->mask.v4.hdr.fragment_offset = FRAGMENT_BITS;
		n->has_range = true;
	}
}

static void match_ipv6(const struct apus_dpdk_device *d, const struct apus_dpdk_target *target,
		       struct network *n)
{
	const struct apus_dp_addr *to = &target->address;

	if (d->is_isolated) {
		memcpy(&n->spec.v6.hdr.dst_addr, to->ip, sizeof(to->ip));
		memset(&n->mask.v6.hdr.dst_addr, UINT8_MAX, sizeof(to->ip));
		n->mask.v6.has_frag_ext = to->port || !target->is_own;
		n->spec.v6.has_frag_ext = !to->port && !target->is_own;
	}
	if (to->port) {
		n->spec.v6.hdr.proto = IPPROTO_UDP;
		n->mask.v6.hdr.proto = UINT8_MAX;
	}
}

/* On mlx5, a rule without a VLAN matches every VLAN unless it names the EtherType. */
static struct rte_flow *create(const struct apus_dpdk_device *d,
			       const struct apus_dpdk_target *target, uint32_t priority,
			       struct rte_flow_action action)
{
	const struct apus_dp_addr *to = &target->address;
	const bool is_v4 = to->family == AF_INET;
	const struct rte_flow_item_eth type = {
		.hdr.ether_type =
			rte_cpu_to_be_16(is_v4 ? RTE_ETHER_TYPE_IPV4 : RTE_ETHER_TYPE_IPV6)};
	const struct rte_flow_item_eth type_mask = {.hdr.ether_type = UINT16_MAX};
	const struct rte_flow_item_vlan vlan = {.hdr.vlan_tci = rte_cpu_to_be_16(target->vlan)};
	const struct rte_flow_item_udp udp = {.hdr.dst_port = rte_cpu_to_be_16(to->port)};
	const struct rte_flow_item_udp udp_mask = {.hdr.dst_port = UINT16_MAX};
	struct network n;
	struct rte_flow_item pattern[] = {
		{RTE_FLOW_ITEM_TYPE_ETH},
		{target->vlan ? RTE_FLOW_ITEM_TYPE_VLAN : RTE_FLOW_ITEM_TYPE_VOID, &vlan, NULL,
		 &rte_flow_item_vlan_mask},
		{is_v4 ? RTE_FLOW_ITEM_TYPE_IPV4 : RTE_FLOW_ITEM_TYPE_IPV6, &n.spec, NULL, &n.mask},
		{to->port ? RTE_FLOW_ITEM_TYPE_UDP : RTE_FLOW_ITEM_TYPE_VOID, &udp, NULL,
		 &udp_mask},
		{RTE_FLOW_ITEM_TYPE_END},
	};
	const struct rte_flow_action actions[] = {action, {RTE_FLOW_ACTION_TYPE_END}};
	const struct rte_flow_attr attributes = {.priority = priority, .ingress = 1};
	struct rte_flow_error error;
	struct rte_flow *flow;

	memset(&n, 0, sizeof(n));
	(is_v4 ? match_ipv4 : match_ipv6)(d, target, &n);
	pattern[2].last = n.has_range ? &n.last : NULL;
	if (d->is_isolated && !target->vlan)
		pattern[0] =
			(struct rte_flow_item){RTE_FLOW_ITEM_TYPE_ETH, &type, NULL, &type_mask};
	apus_dpdk_eal_expect_refusal(true);
	flow = rte_flow_create(d->id, &attributes, pattern, actions, &error);
	apus_dpdk_eal_expect_refusal(false);
	return flow;
}

struct rte_flow *apus_dpdk_flow_steer(const struct apus_dpdk_device *d,
				      const struct apus_dp_addr *to, uint16_t queue_idx)
{
	const struct rte_flow_action_queue queue = {.index = queue_idx};

	return apus_dpdk_device_is_ready(d)
		       ? create(d, &(struct apus_dpdk_target){*to, d->vlans[0], true}, 0,
				(struct rte_flow_action){RTE_FLOW_ACTION_TYPE_QUEUE, &queue})
		       : NULL;
}

struct rte_flow *apus_dpdk_flow_admit(const struct apus_dpdk_device *d,
				      const struct apus_dpdk_target *to)
{
	uint16_t queues[APUS_DPDK_QUEUES_MAX];
	const struct rte_flow_action_rss rss = {
		.types = RTE_ETH_RSS_IP, .queue_num = d->queue_count, .queue = queues};

	for (uint16_t i = 0; i < APUS_DPDK_QUEUES_MAX; i++)
		queues[i] = i;
	return create(d, to, 1, (struct rte_flow_action){RTE_FLOW_ACTION_TYPE_RSS, &rss});
}

void apus_dpdk_flow_destroy(const struct apus_dpdk_device *d, struct rte_flow *flow)
{
	struct rte_flow_error error;

	/* A driver that recovers may have freed the rule. */
	if (flow && apus_dpdk_device_is_ready(d))
		(void)rte_flow_destroy(d->id, flow, &error);
}
