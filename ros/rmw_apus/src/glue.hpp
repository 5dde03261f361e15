/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The files of src/ check rmw's arguments and convert its types; core/ does the work. Each rmw_ function
 * gets its C linkage, and its documentation, from rmw's headers.
 */
#ifndef RMW_APUS_SRC_GLUE_HPP
#define RMW_APUS_SRC_GLUE_HPP

#include <rmw/error_handling.h>
#include <rmw/rmw.h>

#include <cstring>

#include "core/service.hpp"
#include "core/topic.hpp"
#include "core/version.hpp"

struct rmw_context_impl_s {
	std::shared_ptr<rmw_apus::Context> core;
	bool is_shut_down;
};

namespace rmw_apus
{

inline constexpr char identifier[] = "rmw_apus";

/** Ends an rmw call with this result. A null text keeps the error that rmw has set. */
struct Failure {
	rmw_ret_t result;
	const char *text;
};

/** init.cc: turns the exception that is being handled into rmw's error. */
rmw_ret_t report_exception();

/** Runs the body of an rmw call. A body without a result gives RMW_RET_OK, and a failed creation null. */
template <class Body> auto guarded(Body body) noexcept
{
	using Result = decltype(body());

	try {
		if constexpr (std::is_void_v<Result>) {
			body();
			return rmw_ret_t{RMW_RET_OK};
		} else {
			return body();
		}
	} catch (...) {
		[[maybe_unused]] const rmw_ret_t result = report_exception();

		if constexpr (std::is_pointer_v<Result>)
			return Result{};
		else
			return result;
	}
}

inline void require(bool condition, const char *text, rmw_ret_t result = RMW_RET_INVALID_ARGUMENT)
{
	if (!condition)
		throw Failure{result, text};
}

/** For the two calls where ROS expects another result for a null argument before Kilted. */
inline constexpr rmw_ret_t null_result =
	RMW_SINCE(7, 4, 0) ? RMW_RET_INVALID_ARGUMENT : RMW_RET_ERROR;

template <class... Types> void not_null(const Types *...pointers)
{
	require((pointers && ...), "an argument is null");
}

/** For the result of a function of rmw. */
inline void check_rmw(rmw_ret_t result)
{
	require(result == RMW_RET_OK, nullptr, result);
}

inline rmw_ret_t unsupported(const char *text)
{
	RMW_SET_ERROR_MSG(text);
	return RMW_RET_UNSUPPORTED;
}

template <class Rmw> void check_ours(const Rmw *handle)
{
	not_null(handle);
	const char *name = handle->implementation_identifier;

	require(name == identifier || (name && std::strcmp(name, identifier) == 0),
		"the handle does not belong to rmw_apus", RMW_RET_INCORRECT_RMW_IMPLEMENTATION);
}

/** A handle of rmw with its object of the core, which `data` points to. */
template <class Rmw, class Core> struct Handle : Rmw {
	template <class... Arguments>
	explicit Handle(Arguments &&...arguments)
	    : Rmw{}, core(std::forward<Arguments>(arguments)...)
	{
		this->implementation_identifier = identifier;
		this->data = &core;
	}

	static Handle &of(const Rmw *handle)
	{
		check_ours(handle);
		return *static_cast<Handle *>(const_cast<Rmw *>(handle));
	}

	Core core;
};

/** qos.cc */
rmw_qos_profile_t to_rmw(const apus_qos &qos);

/** An endpoint with what rmw can ask of it later. */
template <class Core> struct Named : Core {
	template <class Type, class... Rest>
	Named(const rmw_qos_profile_t &profile, const std::shared_ptr<Node> &node, Type type,
	      const char *ros_name, Rest &&...rest)
	    : Core(node, std::move(type), ros_name, std::forward<Rest>(rest)...), name(ros_name),
	      qos(to_rmw(Core::actual_qos()))
	{
		qos.avoid_ros_namespace_conventions = profile.avoid_ros_namespace_conventions;
		if (!this->writer_)
			qos.lifespan = profile.lifespan; /* to_apus() gives a reader none */
	}

	const std::string name;
	rmw_qos_profile_t qos;
};

struct NodeData {
	std::shared_ptr<Node> node;
	std::string name, name_space;
	rmw_guard_condition_t graph_guard;
};

using NodeHandle = Handle<rmw_node_t, NodeData>;
using PublisherHandle = Handle<rmw_publisher_t, Named<Publisher>>;
using SubscriptionHandle = Handle<rmw_subscription_t, Named<Subscription>>;
using ServerHandle = Handle<rmw_service_t, Named<Server>>;
using ClientHandle = Handle<rmw_client_t, Named<Client>>;

template <class Own, class Rmw> rmw_ret_t destroy_endpoint(const rmw_node_t *node, Rmw *endpoint)
{
	return guarded([&] {
		not_null(node, endpoint);
		check_ours(node);
		delete &Own::of(endpoint);
	});
}

template <class Own, class Rmw> rmw_ret_t get_qos(const Rmw *endpoint, rmw_qos_profile_t *qos_out)
{
	return guarded([&] {
		not_null(qos_out);
		*qos_out = Own::of(endpoint).core.qos;
	});
}

inline rmw_gid_t gid_of(const void *guid)
{
	rmw_gid_t gid{identifier, {}};

	std::memcpy(gid.data, guid, sizeof(apus_guid));
	return gid;
}

template <class Info> void set_timestamps(const apus_sample_info &sample, Info &info_out)
{
	info_out.source_timestamp = sample.source_time_ns == INT64_MIN ? 0 : sample.source_time_ns;
	info_out.received_timestamp = reception_time_of(sample);
}

/** init.cc: these throw unless rmw accepts the names. */
void check_node_name(const char *name, const char *name_space);
void check_topic_name(const char *name);

/* qos.cc */

enum class Role { publisher, subscription, service };

/** Checks the arguments of a new endpoint. Returns its QoS, without "system default" or "best available". */
rmw_qos_profile_t resolve_qos(const rmw_node_t *node, const char *name,
			      const rmw_qos_profile_t *wanted, Role role);
apus_qos to_apus(const rmw_qos_profile_t &profile, bool is_writer);
unsigned flags_of(const rmw_qos_profile_t &profile);
void check_flows(rmw_unique_network_flow_endpoints_requirement_t requirement);

/** service.cc: rclpy never destroys the server of type descriptions, which would keep its node alive. */
void destroy_servers_of(const rmw_node_t *node);

/** message.cc: gives a serialised message this length. Returns its buffer, or null. */
void *resize(rmw_serialized_message_t &message, size_t bytes);

} // namespace rmw_apus

#endif
