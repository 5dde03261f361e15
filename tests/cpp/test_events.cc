/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: apus::EventQueue gives typed events of several readers, and can end before or after them.
 * Method: endpoints of one participant, with a generated C type and with a C++ type.
 */
#include "tests/cpp/check.hpp"
#include "types.h"
#include "values.hpp"

#include <apus/apus.hpp>

#include <optional>

using namespace std::chrono_literals;

int main()
{
	const apus::Participant participant({{"interfaces", "lo"}, {"multicast", "off"}});
	std::optional<apus::EventQueue> queue(std::in_place, participant);
	const apus::Reader<test_Tick> ticks(participant, "Ticks");
	const apus::Reader<shop::Order> orders(participant, "Orders");
	const apus::Writer<test_Tick> ticker(participant, "Ticks");
	const apus::Writer<shop::Order> trader(participant, "Orders");
	const apus::WaitSet waitset;
	shop::Order order, got;
	int book = 0;

	CHECK(ticker.wait_matched(1, 60s) && trader.wait_matched(1, 60s));
	CHECK(ticks.wait_matched(1, 60s) && orders.wait_matched(1, 60s));
	CHECK(queue->add(ticks) && queue->add(orders, &book));
	CHECK(queue->add(ticks).error().code() == APUS_EEXIST);
	CHECK(queue->take().size() == 2 && queue->wait(1ms).code() == APUS_ETIMEDOUT);
	CHECK(waitset.attach(queue->condition().value()));

	order.symbol = "ACME";
	order.tags = {"day", "ioc"};
	CHECK(ticker.write({3, 100}) && trader.write(order) && trader.dispose(order));
	CHECK(waitset.wait(60s) && queue->wait(60s));
	const apus::Events events = queue->take();

	CHECK(events.size() == 3 && std::distance(events.begin(), events.end()) == 3);
	CHECK(events[0].sample(ticks)->size == 100 && !events[1].sample(ticks));
	CHECK(events[0].get(orders, got).code() == APUS_ENOENT);
	CHECK(events[1].get(orders, got) && got == order && events[1].user<int>() == &book);
	CHECK(events[2].kind() == APUS_EVENT_DISPOSED && events[2].get(orders, got));
	CHECK(got.symbol == "ACME" && got.tags.empty());

	queue.reset();
	CHECK(ticker.write({3, 101}));
	return 0;
}
