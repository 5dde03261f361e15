/* SPDX-License-Identifier: Apache-2.0 */
/* QoS profiles. */
#include <rmw/get_topic_endpoint_info.h>
#include <rmw_dds_common/qos.hpp>

#include <algorithm>

#include "src/glue.hpp"

using namespace rmw_apus;

/* An unspecified duration is zero. The infinite one saturates to APUS_INFINITE_NS. */
static int64_t duration_of(rmw_time_t time)
{
	const int64_t ns = rmw_time_total_nsec(time);

	return ns ? ns : APUS_INFINITE_NS;
}

apus_qos rmw_apus::to_apus(const rmw_qos_profile_t &profile, bool is_writer)
{
	constexpr size_t depth_max = 1 << 24;
	apus_qos qos;

	apus_ros_qos(APUS_ROS_DEFAULT, is_writer, &qos);
	qos.history =
		profile.history == RMW_QOS_POLICY_HISTORY_KEEP_ALL ? APUS_KEEP_ALL : APUS_KEEP_LAST;
	qos.depth = static_cast<uint32_t>(std::clamp<size_t>(profile.depth, 1, depth_max));
	if (profile.reliability == RMW_QOS_POLICY_RELIABILITY_BEST_EFFORT)
		qos.reliability = APUS_BEST_EFFORT;
	if (profile.durability == RMW_QOS_POLICY_DURABILITY_TRANSIENT_LOCAL)
		qos.durability = APUS_TRANSIENT_LOCAL;
	if (profile.liveliness == RMW_QOS_POLICY_LIVELINESS_MANUAL_BY_TOPIC)
		qos.liveliness = APUS_MANUAL_BY_TOPIC;
	qos.deadline_ns = duration_of(profile.deadline);
	qos.lease_ns = duration_of(profile.liveliness_lease_duration);
	if (is_writer)
		qos.lifespan_ns = duration_of(profile.lifespan);
	else
		qos.representations[qos.representation_count++] = APUS_XCDR1;
	return qos;
}

rmw_qos_profile_t rmw_apus::to_rmw(const apus_qos &qos)
{
	rmw_qos_profile_t profile{};

	profile.history = qos.history == APUS_KEEP_ALL ? RMW_QOS_POLICY_HISTORY_KEEP_ALL
						       : RMW_QOS_POLICY_HISTORY_KEEP_LAST;
	profile.depth = qos.depth;
	profile.reliability = qos.reliability == APUS_RELIABLE
				      ? RMW_QOS_POLICY_RELIABILITY_RELIABLE
				      : RMW_QOS_POLICY_RELIABILITY_BEST_EFFORT;
	profile.durability = qos.durability == APUS_VOLATILE
				     ? RMW_QOS_POLICY_DURABILITY_VOLATILE
				     : RMW_QOS_POLICY_DURABILITY_TRANSIENT_LOCAL;
	profile.liveliness = qos.liveliness == APUS_MANUAL_BY_TOPIC
				     ? RMW_QOS_POLICY_LIVELINESS_MANUAL_BY_TOPIC
				     : RMW_QOS_POLICY_LIVELINESS_AUTOMATIC;
	profile.deadline = rmw_time_from_nsec(qos.deadline_ns);
	profile.lifespan = rmw_time_from_nsec(qos.lifespan_ns);
	profile.liveliness_lease_duration = rmw_time_from_nsec(qos.lease_ns);
	return profile;
}

rmw_qos_profile_t rmw_apus::resolve_qos(const rmw_node_t *node, const char *name,
					const rmw_qos_profile_t *wanted, [[maybe_unused]] Role role)
{
	check_ours(node);
	not_null(name, wanted);
	require(*name, "the name is empty");
	if (!wanted->avoid_ros_namespace_conventions)
		check_topic_name(name);
	rmw_qos_profile_t profile = *wanted;

	require(profile.history != RMW_QOS_POLICY_HISTORY_UNKNOWN &&
			profile.reliability != RMW_QOS_POLICY_RELIABILITY_UNKNOWN &&
			profile.durability != RMW_QOS_POLICY_DURABILITY_UNKNOWN &&
			profile.liveliness != RMW_QOS_POLICY_LIVELINESS_UNKNOWN,
		"a policy of the QoS is unknown");
#if RMW_SINCE(7, 1, 0)
	if (role == Role::publisher)
		check_rmw(rmw_dds_common::qos_profile_get_best_available_for_topic_publisher(
			node, name, &profile, rmw_get_subscriptions_info_by_topic));
	else if (role == Role::subscription)
		check_rmw(rmw_dds_common::qos_profile_get_best_available_for_topic_subscription(
			node, name, &profile, rmw_get_publishers_info_by_topic));
	else
		profile = rmw_dds_common::qos_profile_update_best_available_for_services(profile);
#endif
	profile = to_rmw(to_apus(profile, true));
	profile.avoid_ros_namespace_conventions = wanted->avoid_ros_namespace_conventions;
	return profile;
}

unsigned rmw_apus::flags_of(const rmw_qos_profile_t &profile)
{
	return profile.avoid_ros_namespace_conventions ? APUS_ROS_DDS_NAME : 0;
}

void rmw_apus::check_flows(rmw_unique_network_flow_endpoints_requirement_t requirement)
{
	require(requirement != RMW_UNIQUE_NETWORK_FLOW_ENDPOINTS_STRICTLY_REQUIRED,
		"the endpoints of a context share their ports; make unique network flows optional",
		RMW_RET_UNSUPPORTED);
}

rmw_ret_t rmw_qos_profile_check_compatible(const rmw_qos_profile_t publisher_profile,
					   const rmw_qos_profile_t subscription_profile,
					   rmw_qos_compatibility_type_t *compatibility,
					   char *reason, size_t reason_size)
{
	return rmw_dds_common::qos_profile_check_compatible(publisher_profile, subscription_profile,
							    compatibility, reason, reason_size);
}
