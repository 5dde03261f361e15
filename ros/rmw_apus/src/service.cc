/* SPDX-License-Identifier: Apache-2.0 */
/* Servers and clients. */
#include "src/glue.hpp"
#include "src/trace.hpp"

using namespace rmw_apus;

static std::mutex servers_lock;
/* Each server with its node. The map is never destroyed, because a static node may outlive it. */
static auto &servers = *new std::map<const rmw_service_t *, const rmw_node_t *>;

void rmw_apus::destroy_servers_of(const rmw_node_t *node)
{
	std::vector<std::unique_ptr<ServerHandle>> left;
	const std::lock_guard hold(servers_lock);

	for (const auto &[server, owner] : servers)
		if (owner == node)
			left.emplace_back(&ServerHandle::of(server));
	for (const auto &server : left)
		servers.erase(server.get());
}

template <class Own>
static Own *create_end(const rmw_node_t *node, const rosidl_service_type_support_t *type_support,
		       const char *name, const rmw_qos_profile_t *wanted)
{
	return guarded([&] {
		not_null(type_support);
		const rmw_qos_profile_t profile = resolve_qos(node, name, wanted, Role::service);
		auto *end =
			new Own(profile, NodeHandle::of(node).core.node, layout_of(type_support),
				name, ServiceQos{to_apus(profile, true), to_apus(profile, false)},
				flags_of(profile));

		end->service_name = end->core.name.c_str();
		if constexpr (std::is_same_v<Own, ClientHandle>)
			RMW_APUS_TRACE_SERVICE(rmw_client_init, static_cast<rmw_client_t *>(end),
					       end->core.guid().data());
		if constexpr (std::is_same_v<Own, ServerHandle>) {
			const std::lock_guard hold(servers_lock);

			servers[end] = node;
		}
		return end;
	});
}

template <class Own, class Rmw>
static rmw_ret_t take_at(const Rmw *end, rmw_service_info_t *info_out, void *message, bool *taken)
{
	return guarded([&] {
		ServiceInfo info{};

		not_null(info_out, message, taken);
		*taken = Own::of(end).core.take(message, info);
		if constexpr (std::is_same_v<Own, ClientHandle>)
			RMW_APUS_TRACE_SERVICE(rmw_take_response, end, message, info.id.second,
					       info.sample.source_time_ns, *taken);
		else
			RMW_APUS_TRACE_SERVICE(rmw_take_request, end, message, info.id.first.data(),
					       info.id.second, *taken);
		if (!*taken)
			return;
		set_timestamps(info.sample, *info_out);
		std::memcpy(info_out->request_id.writer_guid, info.id.first.data(), sizeof(Guid));
		info_out->request_id.sequence_number = info.id.second;
	});
}

rmw_service_t *rmw_create_service(const rmw_node_t *node,
				  const rosidl_service_type_support_t *type_support,
				  const char *service_name, const rmw_qos_profile_t *qos_profile)
{
	return create_end<ServerHandle>(node, type_support, service_name, qos_profile);
}

rmw_ret_t rmw_destroy_service(rmw_node_t *node, rmw_service_t *service)
{
	std::unique_lock hold(servers_lock);

	servers.erase(service);
	hold.unlock();
	return destroy_endpoint<ServerHandle>(node, service);
}

rmw_ret_t rmw_take_request(const rmw_service_t *service, rmw_service_info_t *request_header,
			   void *ros_request, bool *taken)
{
	return take_at<ServerHandle>(service, request_header, ros_request, taken);
}

rmw_ret_t rmw_send_response(const rmw_service_t *service, rmw_request_id_t *request_header,
			    void *ros_response)
{
	return guarded([&] {
		not_null(request_header, ros_response);
		RMW_APUS_TRACE_SERVICE(rmw_send_response, service, ros_response,
				       request_header->writer_guid, request_header->sequence_number,
				       wall_time_ns());
		ServerHandle::of(service).core.respond(
			{guid_at(request_header->writer_guid), request_header->sequence_number},
			ros_response);
	});
}

rmw_ret_t rmw_service_request_subscription_get_actual_qos(const rmw_service_t *service,
							  rmw_qos_profile_t *qos)
{
	return get_qos<ServerHandle>(service, qos);
}

rmw_ret_t rmw_service_response_publisher_get_actual_qos(const rmw_service_t *service,
							rmw_qos_profile_t *qos)
{
	return get_qos<ServerHandle>(service, qos);
}

rmw_client_t *rmw_create_client(const rmw_node_t *node,
				const rosidl_service_type_support_t *type_support,
				const char *service_name, const rmw_qos_profile_t *qos_policies)
{
	return create_end<ClientHandle>(node, type_support, service_name, qos_policies);
}

rmw_ret_t rmw_destroy_client(rmw_node_t *node, rmw_client_t *client)
{
	return destroy_endpoint<ClientHandle>(node, client);
}

rmw_ret_t rmw_send_request(const rmw_client_t *client, const void *ros_request,
			   int64_t *sequence_id)
{
	return guarded([&] {
		not_null(ros_request, sequence_id);
		*sequence_id = ClientHandle::of(client).core.send(ros_request);
		RMW_APUS_TRACE_SERVICE(rmw_send_request, client, ros_request, *sequence_id);
	});
}

rmw_ret_t rmw_take_response(const rmw_client_t *client, rmw_service_info_t *request_header,
			    void *ros_response, bool *taken)
{
	return take_at<ClientHandle>(client, request_header, ros_response, taken);
}

rmw_ret_t rmw_service_server_is_available(const rmw_node_t *node, const rmw_client_t *client,
					  bool *is_available)
{
	return guarded([&] {
		require(node && client && is_available, "an argument is null", null_result);
		check_ours(node);
		*is_available = ClientHandle::of(client).core.has_server();
	});
}

rmw_ret_t rmw_client_request_publisher_get_actual_qos(const rmw_client_t *client,
						      rmw_qos_profile_t *qos)
{
	return get_qos<ClientHandle>(client, qos);
}

rmw_ret_t rmw_client_response_subscription_get_actual_qos(const rmw_client_t *client,
							  rmw_qos_profile_t *qos)
{
	return get_qos<ClientHandle>(client, qos);
}

#if RMW_SINCE(7, 1, 0)
rmw_ret_t rmw_get_gid_for_client(const rmw_client_t *client, rmw_gid_t *gid)
{
	return guarded([&] {
		not_null(gid);
		*gid = gid_of(ClientHandle::of(client).core.guid().data());
	});
}
#endif
