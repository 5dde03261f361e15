/* SPDX-License-Identifier: Apache-2.0 */
/* Guard conditions and wait sets. */
#include <unistd.h>

#include "src/glue.hpp"

using namespace rmw_apus;

using GuardHandle = Handle<rmw_guard_condition_t, Guard>;

struct ProcessWaitSet : WaitSet {
	const pid_t owner = getpid(); /* a child process cannot use the set */
};

using WaitSetHandle = Handle<rmw_wait_set_t, ProcessWaitSet>;

rmw_guard_condition_t *rmw_create_guard_condition(rmw_context_t *context)
{
	return guarded([&] {
		check_ours(context);
		auto *guard = new GuardHandle();

		guard->context = context;
		return guard;
	});
}

rmw_ret_t rmw_destroy_guard_condition(rmw_guard_condition_t *guard_condition)
{
	return guarded([&] { delete &GuardHandle::of(guard_condition); });
}

/* The guard of the graph is no GuardHandle. */
rmw_ret_t rmw_trigger_guard_condition(const rmw_guard_condition_t *guard_condition)
{
	return guarded([&] {
		check_ours(guard_condition);
		static_cast<const Guard *>(guard_condition->data)->set();
	});
}

/*
 * rclpy makes a new wait set for each wait, and attaching its members waits for the participant's locks.
 * A destroyed set is therefore kept, with its attachments, for the same thread's next one.
 */
static WaitSetHandle *exchange_spare(WaitSetHandle *set)
{
	static std::atomic<WaitSetHandle *> spares[8];
	static std::atomic<size_t> thread_count; /* only a number: it pairs with nothing */
	static thread_local const size_t idx = thread_count++ % std::size(spares);

	return spares[idx].exchange(
		set); /* seq_cst, pairs with itself: threads may share a place */
}

rmw_wait_set_t *rmw_create_wait_set(rmw_context_t *context, size_t)
{
	return guarded([&] {
		check_ours(context);
		std::unique_ptr<WaitSetHandle> spare(exchange_spare(nullptr));

		return spare && spare->core.owner == getpid() ? spare.release()
							      : new WaitSetHandle();
	});
}

rmw_ret_t rmw_destroy_wait_set(rmw_wait_set_t *wait_set)
{
	return guarded([&] {
		require(wait_set, "the wait set is null", null_result);
		delete exchange_spare(&WaitSetHandle::of(wait_set));
	});
}

template <class Core> static void add_all(WaitSet &set, void **slots, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (slots[i])
			set.add(*static_cast<const Core *>(slots[i]), &slots[i]);
}

rmw_ret_t rmw_wait(rmw_subscriptions_t *subscriptions, rmw_guard_conditions_t *guards,
		   rmw_services_t *services, rmw_clients_t *clients, rmw_events_t *events,
		   rmw_wait_set_t *wait_set, const rmw_time_t *wait_timeout)
{
	return guarded([&] {
		WaitSet &set = WaitSetHandle::of(wait_set).core;

		set.clear(); /* an earlier call may have failed */
		if (subscriptions)
			add_all<Named<Subscription>>(set, subscriptions->subscribers,
						     subscriptions->subscriber_count);
		if (guards)
			add_all<Guard>(set, guards->guard_conditions,
				       guards->guard_condition_count);
		if (services)
			add_all<Named<Server>>(set, services->services, services->service_count);
		if (clients)
			add_all<Named<Client>>(set, clients->clients, clients->client_count);
		for (size_t i = 0; events && i < events->event_count; i++)
			if (const auto *event = static_cast<const rmw_event_t *>(events->events[i]))
				set.add(*static_cast<const Event *>(event->data),
					&events->events[i]);
		return set.wait(wait_timeout ? rmw_time_total_nsec(*wait_timeout)
					     : APUS_INFINITE_NS)
			       ? RMW_RET_OK
			       : RMW_RET_TIMEOUT;
	});
}
