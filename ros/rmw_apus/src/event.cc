/* SPDX-License-Identifier: Apache-2.0 */
/* Events and callbacks. */
#include <rmw/event.h>

#include <algorithm>

#include "src/glue.hpp"

using namespace rmw_apus;

static rmw_qos_policy_kind_t policy_of(int policy)
{
	switch (policy) {
	case APUS_POLICY_DURABILITY: return RMW_QOS_POLICY_DURABILITY;
	case APUS_POLICY_DEADLINE: return RMW_QOS_POLICY_DEADLINE;
	case APUS_POLICY_LIVELINESS: return RMW_QOS_POLICY_LIVELINESS;
	case APUS_POLICY_RELIABILITY: return RMW_QOS_POLICY_RELIABILITY;
	default: return RMW_QOS_POLICY_INVALID;
	}
}

template <class Status>
static void put_total(const Event::Status &now, const Event::Status &before, void *out)
{
	using Count = decltype(Status::total_count);

	static_cast<Status *>(out)->total_count = static_cast<Count>(now.total);
	static_cast<Status *>(out)->total_count_change =
		static_cast<Count>(now.total - before.total);
}

static void put_qos(const Event::Status &now, const Event::Status &before, void *out)
{
	put_total<rmw_qos_incompatible_event_status_t>(now, before, out);
	static_cast<rmw_qos_incompatible_event_status_t *>(out)->last_policy_kind =
		policy_of(now.last_policy);
}

static void put_liveliness(const Event::Status &now, const Event::Status &before, void *out)
{
	*static_cast<rmw_liveliness_changed_status_t *>(out) = {
		static_cast<int32_t>(now.current), static_cast<int32_t>(now.not_alive),
		static_cast<int32_t>(now.current - before.current),
		static_cast<int32_t>(now.not_alive - before.not_alive)};
}

#if RMW_SINCE(7, 1, 0)
static void put_matched(const Event::Status &now, const Event::Status &before, void *out)
{
	auto *status = static_cast<rmw_matched_status_t *>(out);

	put_total<rmw_matched_status_t>(now, before, out);
	status->current_count = static_cast<size_t>(now.current);
	status->current_count_change = static_cast<int32_t>(now.current - before.current);
}
#endif

static const struct EventType {
	rmw_event_type_t type;
	Role role;
	Event::Kind kind;
	void (*put)(const Event::Status &now, const Event::Status &before, void *out);
} event_types[] = {
	{RMW_EVENT_LIVELINESS_CHANGED, Role::subscription, Event::liveliness, put_liveliness},
	{RMW_EVENT_REQUESTED_DEADLINE_MISSED, Role::subscription, Event::deadline,
	 put_total<rmw_requested_deadline_missed_status_t>},
	{RMW_EVENT_REQUESTED_QOS_INCOMPATIBLE, Role::subscription, Event::incompatible_qos,
	 put_qos},
	{RMW_EVENT_MESSAGE_LOST, Role::subscription, Event::lost,
	 put_total<rmw_message_lost_status_t>},
	{RMW_EVENT_LIVELINESS_LOST, Role::publisher, Event::liveliness,
	 put_total<rmw_liveliness_lost_status_t>},
	{RMW_EVENT_OFFERED_DEADLINE_MISSED, Role::publisher, Event::deadline,
	 put_total<rmw_offered_deadline_missed_status_t>},
	{RMW_EVENT_OFFERED_QOS_INCOMPATIBLE, Role::publisher, Event::incompatible_qos, put_qos},
#if RMW_SINCE(7, 1, 0)
	{RMW_EVENT_SUBSCRIPTION_INCOMPATIBLE_TYPE, Role::subscription, Event::incompatible_type,
	 put_total<rmw_incompatible_type_status_t>},
	{RMW_EVENT_SUBSCRIPTION_MATCHED, Role::subscription, Event::matched, put_matched},
	{RMW_EVENT_PUBLISHER_INCOMPATIBLE_TYPE, Role::publisher, Event::incompatible_type,
	 put_total<rmw_incompatible_type_status_t>},
	{RMW_EVENT_PUBLICATION_MATCHED, Role::publisher, Event::matched, put_matched},
#endif
};

static const EventType &find_type(rmw_event_type_t type)
{
	for (const EventType &row : event_types)
		if (row.type == type)
			return row;
	throw Failure{RMW_RET_UNSUPPORTED, "the type of event is unknown"};
}

/* rmw 7.8.1 added this call, and so did patch releases of older versions. */
extern "C" RMW_PUBLIC bool rmw_event_type_is_supported(rmw_event_type_t type)
{
	return std::any_of(std::begin(event_types), std::end(event_types),
			   [type](const EventType &row) { return row.type == type; });
}

static void init_event(rmw_event_t *event, Endpoint &endpoint, Role role, rmw_event_type_t type)
{
	not_null(event);
	require(find_type(type).role == role, "the endpoint has no such event",
		RMW_RET_UNSUPPORTED);
	*event = {identifier, &endpoint.event(find_type(type).kind), type};
}

rmw_ret_t rmw_publisher_event_init(rmw_event_t *event, const rmw_publisher_t *publisher,
				   rmw_event_type_t type)
{
	return guarded([&] {
		init_event(event, PublisherHandle::of(publisher).core, Role::publisher, type);
	});
}

rmw_ret_t rmw_subscription_event_init(rmw_event_t *event, const rmw_subscription_t *subscription,
				      rmw_event_type_t type)
{
	return guarded([&] {
		init_event(event, SubscriptionHandle::of(subscription).core, Role::subscription,
			   type);
	});
}

rmw_ret_t rmw_take_event(const rmw_event_t *event, void *event_info, bool *taken)
{
	return guarded([&] {
		not_null(event_info, taken);
		check_ours(event);
		const auto [now, before] = static_cast<Event *>(event->data)->take();

		find_type(event->event_type).put(now, before, event_info);
		*taken = true;
	});
}

rmw_ret_t rmw_event_set_callback(rmw_event_t *event, rmw_event_callback_t callback,
				 const void *user_data)
{
	return guarded([&] {
		check_ours(event);
		static_cast<Event *>(event->data)->set_callback({callback, user_data});
	});
}

rmw_ret_t rmw_subscription_set_on_new_message_callback(rmw_subscription_t *subscription,
						       rmw_event_callback_t callback,
						       const void *user_data)
{
	return guarded([&] {
		SubscriptionHandle::of(subscription).core.set_callback({callback, user_data});
	});
}

rmw_ret_t rmw_service_set_on_new_request_callback(rmw_service_t *service,
						  rmw_event_callback_t callback,
						  const void *user_data)
{
	return guarded([&] { ServerHandle::of(service).core.set_callback({callback, user_data}); });
}

rmw_ret_t rmw_client_set_on_new_response_callback(rmw_client_t *client,
						  rmw_event_callback_t callback,
						  const void *user_data)
{
	return guarded([&] { ClientHandle::of(client).core.set_callback({callback, user_data}); });
}
