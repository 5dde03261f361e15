/* SPDX-License-Identifier: Apache-2.0 */
/* Publishers. */
#include "src/glue.hpp"
#include "src/trace.hpp"

using namespace rmw_apus;

/* A failed publish ends most nodes, so KEEP_ALL outwaits the lease of a subscription that has died. */
static constexpr int64_t blocking_ns = 30'000'000'000;

rmw_publisher_t *rmw_create_publisher(const rmw_node_t *node,
				      const rosidl_message_type_support_t *type_support,
				      const char *topic_name, const rmw_qos_profile_t *qos_profile,
				      const rmw_publisher_options_t *publisher_options)
{
	return guarded([&] {
		not_null(type_support, publisher_options);
		check_flows(publisher_options->require_unique_network_flow_endpoints);
		const rmw_qos_profile_t profile =
			resolve_qos(node, topic_name, qos_profile, Role::publisher);
		apus_qos qos = to_apus(profile, true);

		qos.max_blocking_ns = blocking_ns;
		auto *publisher = new PublisherHandle(profile, NodeHandle::of(node).core.node,
						      layout_of(type_support), topic_name, qos,
						      flags_of(profile));

		publisher->topic_name = publisher->core.name.c_str();
		publisher->options = *publisher_options;
		publisher->can_loan_messages = publisher->core.loans();
		RMW_APUS_TRACE(rmw_publisher_init, static_cast<rmw_publisher_t *>(publisher),
			       TracedGid{apus_writer_guid(publisher->core.writer())}.guid.bytes);
		return publisher;
	});
}

rmw_ret_t rmw_destroy_publisher(rmw_node_t *node, rmw_publisher_t *publisher)
{
	return destroy_endpoint<PublisherHandle>(node, publisher);
}

rmw_ret_t rmw_publisher_get_actual_qos(const rmw_publisher_t *publisher, rmw_qos_profile_t *qos)
{
	return get_qos<PublisherHandle>(publisher, qos);
}

rmw_ret_t rmw_publish(const rmw_publisher_t *publisher, const void *ros_message,
		      rmw_publisher_allocation_t *)
{
	return guarded([&] {
		not_null(ros_message);
		PublisherHandle::of(publisher).core.publish(ros_message,
							    trace_publish(publisher, ros_message));
	});
}

rmw_ret_t rmw_publish_serialized_message(const rmw_publisher_t *publisher,
					 const rmw_serialized_message_t *serialized_message,
					 rmw_publisher_allocation_t *)
{
	return guarded([&] {
		not_null(serialized_message);
		PublisherHandle::of(publisher).core.publish_serialised(
			serialized_message->buffer, serialized_message->buffer_length,
			trace_publish(publisher, serialized_message));
	});
}

static Publisher &lender(const rmw_publisher_t *publisher)
{
	Publisher &core = PublisherHandle::of(publisher).core;

	require(core.loans(), "messages of this type are not loaned", RMW_RET_UNSUPPORTED);
	return core;
}

rmw_ret_t rmw_borrow_loaned_message(const rmw_publisher_t *publisher,
				    const rosidl_message_type_support_t *type_support,
				    void **ros_message)
{
	return guarded([&] {
		Publisher &core = lender(publisher);

		not_null(type_support, ros_message);
		require(!*ros_message, "the pointer for the loan is not null");
		*ros_message = core.borrow();
	});
}

rmw_ret_t rmw_return_loaned_message_from_publisher(const rmw_publisher_t *publisher,
						   void *loaned_message)
{
	return guarded([&] {
		const Publisher &core = lender(publisher);

		not_null(loaned_message);
		check(apus_discard_loan(core.writer(), loaned_message));
	});
}

rmw_ret_t rmw_publish_loaned_message(const rmw_publisher_t *publisher, void *ros_message,
				     rmw_publisher_allocation_t *)
{
	return guarded([&] {
		Publisher &core = lender(publisher);

		not_null(ros_message);
		core.publish_loan(ros_message, trace_publish(publisher, ros_message));
	});
}

rmw_ret_t rmw_publisher_count_matched_subscriptions(const rmw_publisher_t *publisher,
						    size_t *subscription_count)
{
	return guarded([&] {
		not_null(subscription_count);
		*subscription_count =
			apus_writer_matched(PublisherHandle::of(publisher).core.writer());
	});
}

rmw_ret_t rmw_publisher_assert_liveliness(const rmw_publisher_t *publisher)
{
	return guarded([&] {
		const auto &core = PublisherHandle::of(publisher).core;

		if (core.qos.liveliness == RMW_QOS_POLICY_LIVELINESS_MANUAL_BY_TOPIC)
			check(apus_writer_assert_liveliness(core.writer()));
	});
}

/* ROS does not ask after the subscriptions that have died. */
rmw_ret_t rmw_publisher_wait_for_all_acked(const rmw_publisher_t *publisher,
					   rmw_time_t wait_timeout)
{
	return guarded([&] {
		const int result =
			apus_writer_wait_acked(PublisherHandle::of(publisher).core.writer(),
					       rmw_time_total_nsec(wait_timeout));

		if (result != APUS_ETIMEDOUT && result != APUS_ELOST)
			check(result);
		return result == APUS_ETIMEDOUT ? RMW_RET_TIMEOUT : RMW_RET_OK;
	});
}

rmw_ret_t rmw_get_gid_for_publisher(const rmw_publisher_t *publisher, rmw_gid_t *gid)
{
	return guarded([&] {
		not_null(gid);
		*gid = gid_of(apus_writer_guid(PublisherHandle::of(publisher).core.writer()).bytes);
	});
}

rmw_ret_t rmw_compare_gids_equal(const rmw_gid_t *gid1, const rmw_gid_t *gid2, bool *result)
{
	return guarded([&] {
		not_null(gid1, gid2, result);
		check_ours(gid1);
		check_ours(gid2);
		*result = guid_at(gid1->data) == guid_at(gid2->data);
	});
}
