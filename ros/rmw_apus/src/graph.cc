/* SPDX-License-Identifier: Apache-2.0 */
/* Queries of the graph. A call that fails leaves its outputs as they were. */
#include <rcutils/strdup.h>
#include <rmw/get_network_flow_endpoints.h>
#include <rmw/get_node_info_and_types.h>
#include <rmw/get_service_names_and_types.h>
#include <rmw/get_topic_endpoint_info.h>
#include <rmw/get_topic_names_and_types.h>
#include <rmw/sanity_checks.h>

#include "src/glue.hpp"

#if RMW_SINCE(7, 9, 1)
#include <rmw/get_service_endpoint_info.h>
#endif

using namespace rmw_apus;

namespace
{

/* An output that is being filled, and is freed unless it is released. */
template <class Value> struct Draft {
	~Draft()
	{
		if (fini)
			fini(&value);
	}

	Value release()
	{
		fini = nullptr;
		return value;
	}

	std::function<int(Value *)> fini;
	Value value{};
};

} // namespace

static Graph &graph_of(const rmw_node_t *node)
{
	return NodeHandle::of(node).core.node->context->graph;
}

static char *copy_of(const std::string &text, const rcutils_allocator_t &allocator)
{
	char *copy = rcutils_strdup(text.c_str(), allocator);

	require(copy, "no memory", RMW_RET_BAD_ALLOC);
	return copy;
}

static void init_strings(rcutils_string_array_t &array, size_t count,
			 const rcutils_allocator_t &allocator)
{
	require(rcutils_string_array_init(&array, count, &allocator) == RCUTILS_RET_OK, nullptr,
		RMW_RET_BAD_ALLOC);
}

/* ---- nodes ---- */

/* The outputs are names, namespaces and perhaps enclaves. */
static rmw_ret_t list_nodes(const rmw_node_t *node,
			    std::initializer_list<rcutils_string_array_t *> outputs)
{
	return guarded([&] {
		const std::string NodeInfo::*const columns[] = {
			&NodeInfo::name, &NodeInfo::name_space, &NodeInfo::enclave};
		const rcutils_allocator_t allocator = rcutils_get_default_allocator();
		const std::vector<NodeInfo> nodes = graph_of(node).nodes();
		Draft<rcutils_string_array_t> drafts[std::size(columns)];

		for (size_t i = 0; i < outputs.size(); i++) {
			require(rmw_check_zero_rmw_string_array(outputs.begin()[i]) == RMW_RET_OK,
				nullptr);
			init_strings(drafts[i].value, nodes.size(), allocator);
			drafts[i].fini = rcutils_string_array_fini;
			for (size_t row = 0; row < nodes.size(); row++)
				drafts[i].value.data[row] =
					copy_of(nodes[row].*columns[i], allocator);
		}
		for (size_t i = 0; i < outputs.size(); i++)
			*outputs.begin()[i] = drafts[i].release();
	});
}

rmw_ret_t rmw_get_node_names(const rmw_node_t *node, rcutils_string_array_t *node_names,
			     rcutils_string_array_t *node_namespaces)
{
	return list_nodes(node, {node_names, node_namespaces});
}

rmw_ret_t rmw_get_node_names_with_enclaves(const rmw_node_t *node,
					   rcutils_string_array_t *node_names,
					   rcutils_string_array_t *node_namespaces,
					   rcutils_string_array_t *enclaves)
{
	return list_nodes(node, {node_names, node_namespaces, enclaves});
}

/* ---- counts ---- */

static rmw_ret_t count_endpoints(const rmw_node_t *node, apus_ros_channel channel, const char *name,
				 bool writers, size_t *count)
{
	return guarded([&] {
		char topic[APUS_ROS_NAME_BYTES];

		not_null(count);
		check_topic_name(name);
		*count = graph_of(node).count(apus_ros_dds_topic(channel, name, topic), writers);
	});
}

rmw_ret_t rmw_count_publishers(const rmw_node_t *node, const char *topic_name, size_t *count)
{
	return count_endpoints(node, APUS_ROS_TOPIC, topic_name, true, count);
}

rmw_ret_t rmw_count_subscribers(const rmw_node_t *node, const char *topic_name, size_t *count)
{
	return count_endpoints(node, APUS_ROS_TOPIC, topic_name, false, count);
}

#if RMW_SINCE(7, 1, 0)
rmw_ret_t rmw_count_clients(const rmw_node_t *node, const char *service_name, size_t *count)
{
	return count_endpoints(node, APUS_ROS_REQUESTS, service_name, true, count);
}

rmw_ret_t rmw_count_services(const rmw_node_t *node, const char *service_name, size_t *count)
{
	return count_endpoints(node, APUS_ROS_RESPONSES, service_name, true, count);
}
#endif

/* ---- names and types ---- */

static rmw_ret_t list_names(const rmw_node_t *node, rcutils_allocator_t *allocator,
			    const Selection &selection, rmw_names_and_types_t *out)
{
	return guarded([&] {
		Draft<rmw_names_and_types_t> draft;
		size_t row = 0;

		require(rcutils_allocator_is_valid(allocator), "the allocator is invalid");
		require(rmw_names_and_types_check_zero(out) == RMW_RET_OK, nullptr);
		if (selection.writers != selection.readers) /* the queries by node */
			check_node_name(selection.node_name, selection.node_name_space);
		const NamesAndTypes found = graph_of(node).names_and_types(selection);

		if (found.empty())
			return;
		check_rmw(rmw_names_and_types_init(&draft.value, found.size(), allocator));
		draft.fini = rmw_names_and_types_fini;
		for (const auto &[name, types] : found) {
			size_t column = 0;

			draft.value.names.data[row] = copy_of(name, *allocator);
			init_strings(draft.value.types[row], types.size(), *allocator);
			for (const std::string &type : types)
				draft.value.types[row].data[column++] = copy_of(type, *allocator);
			row++;
		}
		*out = draft.release();
	});
}

static Selection::Names topic_names(bool no_demangle)
{
	return no_demangle ? Selection::dds_topics : Selection::topics;
}

rmw_ret_t rmw_get_topic_names_and_types(const rmw_node_t *node, rcutils_allocator_t *allocator,
					bool no_demangle, rmw_names_and_types_t *out)
{
	return list_names(node, allocator, {topic_names(no_demangle)}, out);
}

rmw_ret_t rmw_get_service_names_and_types(const rmw_node_t *node, rcutils_allocator_t *allocator,
					  rmw_names_and_types_t *out)
{
	return list_names(node, allocator, {Selection::services}, out);
}

rmw_ret_t rmw_get_publisher_names_and_types_by_node(const rmw_node_t *node,
						    rcutils_allocator_t *allocator,
						    const char *name, const char *name_space,
						    bool no_demangle, rmw_names_and_types_t *out)
{
	return list_names(node, allocator,
			  {topic_names(no_demangle), true, false, name, name_space}, out);
}

rmw_ret_t rmw_get_subscriber_names_and_types_by_node(const rmw_node_t *node,
						     rcutils_allocator_t *allocator,
						     const char *name, const char *name_space,
						     bool no_demangle, rmw_names_and_types_t *out)
{
	return list_names(node, allocator,
			  {topic_names(no_demangle), false, true, name, name_space}, out);
}

rmw_ret_t rmw_get_client_names_and_types_by_node(const rmw_node_t *node,
						 rcutils_allocator_t *allocator, const char *name,
						 const char *name_space, rmw_names_and_types_t *out)
{
	return list_names(node, allocator, {Selection::services, true, false, name, name_space},
			  out);
}

rmw_ret_t rmw_get_service_names_and_types_by_node(const rmw_node_t *node,
						  rcutils_allocator_t *allocator, const char *name,
						  const char *name_space,
						  rmw_names_and_types_t *out)
{
	return list_names(node, allocator, {Selection::services, false, true, name, name_space},
			  out);
}

/* ---- endpoints ---- */

#if RMW_SINCE(7, 1, 0)
static rosidl_type_hash_t parse_hash(const std::string &text)
{
	rosidl_type_hash_t hash;

	if (rosidl_parse_type_hash_string(text.c_str(), &hash) == RCUTILS_RET_OK)
		return hash;
	rmw_reset_error();
	return {};
}
#endif

static void describe(const EndpointInfo &from, const rcutils_allocator_t &allocator,
		     rmw_topic_endpoint_info_t &info)
{
	info.node_name = copy_of(from.node_name, allocator);
	info.node_namespace = copy_of(from.node_name_space, allocator);
	info.topic_type = copy_of(from.type, allocator);
	info.qos_profile = to_rmw(from.qos);
	std::memcpy(info.endpoint_gid, from.guid.data(), from.guid.size());
#if RMW_SINCE(7, 1, 0)
	info.topic_type_hash = parse_hash(from.type_hash);
#endif
}

static rmw_ret_t list_endpoints(const rmw_node_t *node, rcutils_allocator_t *allocator,
				const char *topic, bool no_mangle, rmw_endpoint_type_t type,
				rmw_topic_endpoint_info_array_t *out)
{
	return guarded([&] {
		Draft<rmw_topic_endpoint_info_array_t> draft;

		not_null(topic);
		require(rcutils_allocator_is_valid(allocator), "the allocator is invalid");
		require(rmw_topic_endpoint_info_array_check_zero(out) == RMW_RET_OK, nullptr);
		const auto found =
			graph_of(node).endpoints(topic, no_mangle, type == RMW_ENDPOINT_PUBLISHER);

		if (found.empty())
			return;
		check_rmw(rmw_topic_endpoint_info_array_init_with_size(&draft.value, found.size(),
								       allocator));
		draft.fini = [&](auto *array) {
			return rmw_topic_endpoint_info_array_fini(array, allocator);
		};
		for (size_t i = 0; i < found.size(); i++) {
			draft.value.info_array[i].endpoint_type = type;
			describe(found[i], *allocator, draft.value.info_array[i]);
		}
		*out = draft.release();
	});
}

rmw_ret_t rmw_get_publishers_info_by_topic(const rmw_node_t *node, rcutils_allocator_t *allocator,
					   const char *topic_name, bool no_mangle,
					   rmw_topic_endpoint_info_array_t *out)
{
	return list_endpoints(node, allocator, topic_name, no_mangle, RMW_ENDPOINT_PUBLISHER, out);
}

rmw_ret_t rmw_get_subscriptions_info_by_topic(const rmw_node_t *node,
					      rcutils_allocator_t *allocator,
					      const char *topic_name, bool no_mangle,
					      rmw_topic_endpoint_info_array_t *out)
{
	return list_endpoints(node, allocator, topic_name, no_mangle, RMW_ENDPOINT_SUBSCRIPTION,
			      out);
}

#if RMW_SINCE(7, 9, 1)
static void describe(const ServiceEnd &from, rcutils_allocator_t *allocator,
		     rmw_service_endpoint_info_t &info)
{
	const Guid guids[] = {from.reader.guid, from.writer.guid};
	const rmw_qos_profile_t profiles[] = {to_rmw(from.reader.qos), to_rmw(from.writer.qos)};

	info.node_name = copy_of(from.reader.node_name, *allocator);
	info.node_namespace = copy_of(from.reader.node_name_space, *allocator);
	info.service_type = copy_of(from.type, *allocator);
	info.service_type_hash = parse_hash(from.reader.service_hash);
	info.endpoint_count = std::size(guids);
	check_rmw(rmw_service_endpoint_info_set_gids(&info,
						     reinterpret_cast<const uint8_t *>(guids),
						     info.endpoint_count, sizeof(Guid), allocator));
	check_rmw(rmw_service_endpoint_info_set_qos_profiles(&info, profiles, info.endpoint_count,
							     allocator));
}

static rmw_ret_t list_ends(const rmw_node_t *node, rcutils_allocator_t *allocator,
			   const char *service, bool no_mangle, rmw_endpoint_type_t type,
			   rmw_service_endpoint_info_array_t *out)
{
	return guarded([&] {
		Draft<rmw_service_endpoint_info_array_t> draft;
		Graph &graph = graph_of(node);

		not_null(service);
		require(rcutils_allocator_is_valid(allocator), "the allocator is invalid");
		require(rmw_service_endpoint_info_array_check_zero(out) == RMW_RET_OK, nullptr);
		require(!no_mangle, "a service has no DDS name; ask for its two topics");
		const auto found = graph.service_ends(service, type == RMW_ENDPOINT_CLIENT);

		if (found.empty())
			return;
		check_rmw(rmw_service_endpoint_info_array_init_with_size(&draft.value, found.size(),
									 allocator));
		draft.fini = [&](auto *array) {
			return rmw_service_endpoint_info_array_fini(array, allocator);
		};
		for (size_t i = 0; i < found.size(); i++) {
			draft.value.info_array[i].endpoint_type = type;
			describe(found[i], allocator, draft.value.info_array[i]);
		}
		*out = draft.release();
	});
}

rmw_ret_t rmw_get_clients_info_by_service(const rmw_node_t *node, rcutils_allocator_t *allocator,
					  const char *service_name, bool no_mangle,
					  rmw_service_endpoint_info_array_t *out)
{
	return list_ends(node, allocator, service_name, no_mangle, RMW_ENDPOINT_CLIENT, out);
}

rmw_ret_t rmw_get_servers_info_by_service(const rmw_node_t *node, rcutils_allocator_t *allocator,
					  const char *service_name, bool no_mangle,
					  rmw_service_endpoint_info_array_t *out)
{
	return list_ends(node, allocator, service_name, no_mangle, RMW_ENDPOINT_SERVER, out);
}
#endif

static void list_flows(const Endpoint &endpoint, rcutils_allocator_t *allocator,
		       rmw_network_flow_endpoint_array_t *out)
{
	const std::vector<Locator> locators = endpoint.context().locators();

	check_rmw(rmw_network_flow_endpoint_array_init(out, locators.size(), allocator));
	for (size_t i = 0; i < locators.size(); i++) {
		rmw_network_flow_endpoint_t &flow = out->network_flow_endpoint[i];

		flow = {};
		flow.transport_protocol = RMW_TRANSPORT_PROTOCOL_UDP;
		flow.internet_protocol = locators[i].is_ipv6 ? RMW_INTERNET_PROTOCOL_IPV6
							     : RMW_INTERNET_PROTOCOL_IPV4;
		flow.transport_port = locators[i].port;
		locators[i].address.copy(flow.internet_address, sizeof(flow.internet_address) - 1);
	}
}

rmw_ret_t rmw_publisher_get_network_flow_endpoints(const rmw_publisher_t *publisher,
						   rcutils_allocator_t *allocator,
						   rmw_network_flow_endpoint_array_t *out)
{
	return guarded([&] { list_flows(PublisherHandle::of(publisher).core, allocator, out); });
}

rmw_ret_t rmw_subscription_get_network_flow_endpoints(const rmw_subscription_t *subscription,
						      rcutils_allocator_t *allocator,
						      rmw_network_flow_endpoint_array_t *out)
{
	return guarded(
		[&] { list_flows(SubscriptionHandle::of(subscription).core, allocator, out); });
}
