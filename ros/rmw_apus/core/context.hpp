/* SPDX-License-Identifier: Apache-2.0 */
/* Contexts and nodes. An endpoint shares its node and a node its context, so ROS may end them in any order. */
#ifndef RMW_APUS_CORE_CONTEXT_HPP
#define RMW_APUS_CORE_CONTEXT_HPP

#include "core/graph.hpp"
#include "core/types.hpp"

namespace rmw_apus
{

struct Locator {
	bool is_ipv6;
	std::string address;
	uint16_t port;
};

struct Context {
	/** The APUS_ variables take the place of `options.config`. `keys` is the folder of the enclave
	 *  for DDS Security, if ROS has found one. */
	explicit Context(const apus_ros_context_options &options, const char *keys = nullptr);

	/** Where the participant receives messages. */
	std::vector<Locator> locators() const;

	Types types;
	const Owned<apus_ros_context, apus_ros_context_destroy> handle;
	Graph graph;
};

struct Node {
	Node(std::shared_ptr<Context> owner, const char *name, const char *name_space);

	/** The options of an endpoint. They point into the arguments. */
	template <class Options>
	Options options_for(const char *name, const Layout &layout, const apus_qos &qos) const
	{
		Options options{};

		options.topic = name;
		options.type = context->types.describe(layout);
		options.type_name = layout.dds_name.c_str();
		options.qos = &qos;
		return options;
	}

	const std::shared_ptr<Context> context;
	Owned<apus_ros_node, apus_ros_node_destroy> handle;
};

} // namespace rmw_apus

#endif
