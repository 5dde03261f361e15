/* SPDX-License-Identifier: Apache-2.0 */
/* Subscriptions. */
#include "src/glue.hpp"
#include "src/trace.hpp"

using namespace rmw_apus;

static Filter filter_of(const rmw_subscription_content_filter_options_t *options)
{
	if (!options || !options->filter_expression)
		return {};
	const rcutils_string_array_t &parameters = options->expression_parameters;

	return {options->filter_expression,
		std::vector<std::string>(parameters.data, parameters.data + parameters.size)};
}

rmw_subscription_t *rmw_create_subscription(const rmw_node_t *node,
					    const rosidl_message_type_support_t *type_support,
					    const char *topic_name,
					    const rmw_qos_profile_t *qos_policies,
					    const rmw_subscription_options_t *options)
{
	return guarded([&] {
		not_null(type_support, options);
		check_flows(options->require_unique_network_flow_endpoints);
		const rmw_qos_profile_t profile =
			resolve_qos(node, topic_name, qos_policies, Role::subscription);
		const unsigned flags =
			flags_of(profile) |
			(options->ignore_local_publications ? APUS_ROS_IGNORE_LOCAL : 0);
		const Filter filter = filter_of(options->content_filter_options);
		auto *subscription = new SubscriptionHandle(profile, NodeHandle::of(node).core.node,
							    layout_of(type_support), topic_name,
							    to_apus(profile, false), flags, filter);

		subscription->topic_name = subscription->core.name.c_str();
		subscription->options = *options;
		subscription->can_loan_messages = subscription->core.loans();
		subscription->is_cft_enabled = !filter.expression.empty();
		if (bool *is_supported = RMW_APUS_FLAG(*subscription, is_cft_supported))
			*is_supported = subscription->core.filters();
		RMW_APUS_TRACE(rmw_subscription_init,
			       static_cast<rmw_subscription_t *>(subscription),
			       TracedGid{apus_reader_guid(subscription->core.reader())}.guid.bytes);
		return subscription;
	});
}

rmw_ret_t rmw_destroy_subscription(rmw_node_t *node, rmw_subscription_t *subscription)
{
	return destroy_endpoint<SubscriptionHandle>(node, subscription);
}

rmw_ret_t rmw_subscription_get_actual_qos(const rmw_subscription_t *subscription,
					  rmw_qos_profile_t *qos)
{
	return get_qos<SubscriptionHandle>(subscription, qos);
}

rmw_ret_t rmw_subscription_count_matched_publishers(const rmw_subscription_t *subscription,
						    size_t *publisher_count)
{
	return guarded([&] {
		not_null(publisher_count);
		*publisher_count =
			apus_reader_matched(SubscriptionHandle::of(subscription).core.reader());
	});
}

rmw_ret_t
rmw_subscription_set_content_filter(rmw_subscription_t *subscription,
				    const rmw_subscription_content_filter_options_t *options)
{
	return guarded([&] {
		const Filter filter = filter_of(options);

		not_null(options);
		SubscriptionHandle::of(subscription).core.set_filter(filter);
		subscription->is_cft_enabled = !filter.expression.empty();
	});
}

rmw_ret_t rmw_subscription_get_content_filter(const rmw_subscription_t *subscription,
					      rcutils_allocator_t *allocator,
					      rmw_subscription_content_filter_options_t *options)
{
	return guarded([&] {
		const Filter filter = SubscriptionHandle::of(subscription).core.filter();

		not_null(allocator, options);
		require(!filter.expression.empty(), "the subscription has no filter",
			RMW_RET_ERROR);
		return rmw_subscription_content_filter_options_init(
			filter.expression.c_str(), filter.parameters.size(),
			filter.parameter_pointers().data(), allocator, options);
	});
}

/* ---- takes ---- */

static rmw_message_info_t info_of(const MessageInfo &from)
{
	rmw_message_info_t info{};

	set_timestamps(from.sample, info);
	info.publication_sequence_number = static_cast<uint64_t>(from.sample.seq);
	info.reception_sequence_number = from.reception_number;
	info.publisher_gid = gid_of(&from.sample.writer);
	return info;
}

/* For a loan, `message` is the place for its address. */
template <class Message, class Take>
static rmw_ret_t take_one(const rmw_subscription_t *subscription, Message *message, bool *taken,
			  rmw_message_info_t *info_out, Take take)
{
	return guarded([&] {
		MessageInfo info;

		not_null(message, taken, info_out);
		*taken = take(SubscriptionHandle::of(subscription).core, info);
		if (*taken)
			*info_out = info_of(info);
		[[maybe_unused]] const void *traced = message;

		if constexpr (std::is_pointer_v<Message>)
			traced = *message;
		RMW_APUS_TRACE(rmw_take, subscription, traced,
			       *taken ? info_out->source_timestamp : 0, *taken);
	});
}

rmw_ret_t rmw_take_with_info(const rmw_subscription_t *subscription, void *ros_message, bool *taken,
			     rmw_message_info_t *message_info, rmw_subscription_allocation_t *)
{
	const auto take = [&](Subscription &core, MessageInfo &info) {
		return core.take(ros_message, info);
	};

	return take_one(subscription, ros_message, taken, message_info, take);
}

rmw_ret_t rmw_take_serialized_message_with_info(const rmw_subscription_t *subscription,
						rmw_serialized_message_t *message, bool *taken,
						rmw_message_info_t *message_info,
						rmw_subscription_allocation_t *)
{
	const auto take = [&](Subscription &core, MessageInfo &info) {
		return core.take_serialised([&](size_t bytes) { return resize(*message, bytes); },
					    info);
	};

	return take_one(subscription, message, taken, message_info, take);
}

rmw_ret_t rmw_take_loaned_message_with_info(const rmw_subscription_t *subscription,
					    void **loaned_message, bool *taken,
					    rmw_message_info_t *message_info,
					    rmw_subscription_allocation_t *)
{
	const auto take = [&](Subscription &core, MessageInfo &info) {
		require(core.loans(), "messages of this type are not loaned", RMW_RET_UNSUPPORTED);
		require(!*loaned_message, "the pointer for the loan is not null");
		*loaned_message = const_cast<void *>(core.take_loan(info));
		return *loaned_message != nullptr;
	};

	return take_one(subscription, loaned_message, taken, message_info, take);
}

rmw_ret_t rmw_take(const rmw_subscription_t *subscription, void *ros_message, bool *taken,
		   rmw_subscription_allocation_t *allocation)
{
	rmw_message_info_t info;

	return rmw_take_with_info(subscription, ros_message, taken, &info, allocation);
}

rmw_ret_t rmw_take_serialized_message(const rmw_subscription_t *subscription,
				      rmw_serialized_message_t *message, bool *taken,
				      rmw_subscription_allocation_t *allocation)
{
	rmw_message_info_t info;

	return rmw_take_serialized_message_with_info(subscription, message, taken, &info,
						     allocation);
}

rmw_ret_t rmw_take_loaned_message(const rmw_subscription_t *subscription, void **loaned_message,
				  bool *taken, rmw_subscription_allocation_t *allocation)
{
	rmw_message_info_t info;

	return rmw_take_loaned_message_with_info(subscription, loaned_message, taken, &info,
						 allocation);
}

rmw_ret_t rmw_return_loaned_message_from_subscription(const rmw_subscription_t *subscription,
						      void *loaned_message)
{
	return guarded([&] {
		Subscription &core = SubscriptionHandle::of(subscription).core;

		require(core.loans(), "messages of this type are not loaned", RMW_RET_UNSUPPORTED);
		not_null(loaned_message);
		core.return_loan(loaned_message);
	});
}

rmw_ret_t rmw_take_sequence(const rmw_subscription_t *subscription, size_t count,
			    rmw_message_sequence_t *messages, rmw_message_info_sequence_t *infos,
			    size_t *taken, rmw_subscription_allocation_t *)
{
	return guarded([&] {
		Subscription &core = SubscriptionHandle::of(subscription).core;
		MessageInfo info;

		not_null(messages, infos, taken);
		require(count > 0 && count <= messages->capacity && count <= infos->capacity,
			"the count is 0, or above the capacity of a sequence");
		for (*taken = 0; *taken < count && core.take(messages->data[*taken], info);
		     ++*taken) {
			infos->data[*taken] = info_of(info);
			RMW_APUS_TRACE(rmw_take, subscription, messages->data[*taken],
				       infos->data[*taken].source_timestamp, true);
		}
		messages->size = infos->size = *taken;
	});
}
