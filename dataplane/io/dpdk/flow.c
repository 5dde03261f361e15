/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Flow rules: the device puts what comes for a UDP port into the receive queue of the thread that
 * wants it. A rule only saves a hand-over between threads, so a device may refuse any of them.
 */
#include "dataplane/io/dpdk/device.h"

#include <rte_ethdev.h>
#include <rte_flow.h>
#include <string.h>

static struct rte_flow *create(const struct apus_dpdk_device *d, uint16_t vlan_id,
			       struct rte_flow_item network, uint16_t udp_port, uint16_t queue_idx)
{
	const struct rte_flow_item_vlan vlan = {.hdr.vlan_tci = rte_cpu_to_be_16(vlan_id)};
	const struct rte_flow_item_udp udp = {.hdr.dst_port = rte_cpu_to_be_16(udp_port)};
	const struct rte_flow_item_udp udp_mask = {.hdr.dst_port = UINT16_MAX};
	const struct rte_flow_item pattern[] = {
		{.type = RTE_FLOW_ITEM_TYPE_ETH},
		{.type = vlan_id ? RTE_FLOW_ITEM_TYPE_VLAN : RTE_FLOW_ITEM_TYPE_VOID,
		 .spec = &vlan,
		 .mask = &rte_flow_item_vlan_mask},
		network,
		{.type = RTE_FLOW_ITEM_TYPE_UDP, .spec = &udp, .mask = &udp_mask},
		{.type = RTE_FLOW_ITEM_TYPE_END},
	};
	const struct rte_flow_action_queue queue = {.index = queue_idx};
	const struct rte_flow_action actions[] = {
		{.type = RTE_FLOW_ACTION_TYPE_QUEUE, .conf = &queue},
		{.type = RTE_FLOW_ACTION_TYPE_END},
	};
	const struct rte_flow_attr attributes = {.ingress = 1};
	struct rte_flow_error error;

	return rte_flow_create(d->id, &attributes, pattern, actions, &error);
}

/* ixgbe refuses a rule that mentions fragments. */
static bool has_fragment_masks(const struct apus_dpdk_device *d)
{
	struct rte_eth_dev_info info;

	return rte_eth_dev_info_get(d->id, &info) != 0 ||
	       strncmp(info.driver_name, "net_ixgbe", 9) != 0;
}

/* Only the first fragment of a datagram has the port, and all must reach the same engine: the
 * rule matches whole datagrams only. */
struct rte_flow *apus_dpdk_flow_create(const struct apus_dpdk_device *d, uint16_t vlan_id,
				       uint16_t family, uint16_t udp_port, uint16_t queue_idx)
{
	static const struct rte_flow_item_ipv4 whole4 = {.hdr.fragment_offset = 0};
	static const struct rte_flow_item_ipv4 mask4 = {
		.hdr.fragment_offset = RTE_BE16(RTE_IPV4_HDR_MF_FLAG | RTE_IPV4_HDR_OFFSET_MASK)};
	static const struct rte_flow_item_ipv6 whole6 = {.hdr.proto = IPPROTO_UDP};
	static const struct rte_flow_item_ipv6 mask6 = {.hdr.proto = UINT8_MAX};
	static const struct rte_flow_item_ipv4 udp4 = {.hdr.next_proto_id = IPPROTO_UDP};
	static const struct rte_flow_item_ipv4 udp_mask4 = {.hdr.next_proto_id = UINT8_MAX};
	const bool has_masks = has_fragment_masks(d);
	const struct rte_flow_item ipv4 = {RTE_FLOW_ITEM_TYPE_IPV4,
					   .spec = has_masks ? &whole4 : &udp4,
					   .mask = has_masks ? &mask4 : &udp_mask4};
	const struct rte_flow_item ipv6 = {RTE_FLOW_ITEM_TYPE_IPV6, .spec = &whole6,
					   .mask = &mask6};

	return create(d, vlan_id, family == AF_INET ? ipv4 : ipv6, udp_port, queue_idx);
}

void apus_dpdk_flow_destroy(const struct apus_dpdk_device *d, struct rte_flow *flow)
{
	struct rte_flow_error error;

	if (flow)
		(void)rte_flow_destroy(d->id, flow, &error);
}
