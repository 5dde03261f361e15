/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: apus::Udp sends, joins, waits and receives, reports errors, and keeps its participant alive.
 * Method: two ports of one participant on loopback.
 */
#include "check.hpp"

#include <apus/apus.hpp>
#include <netinet/in.h>
#include <string_view>

int main()
{
	const apus::Participant other({{"interfaces", "lo"}});
	const apus::Udp sender(other), receiver(apus::Participant({{"interfaces", "lo"}}));
	const sockaddr_in to = {AF_INET, htons(receiver.port()), {htonl(INADDR_LOOPBACK)}, {}};
	const apus::WaitSet waitset;
	const auto taken = apus::Udp::create(other, {receiver.port()});

	CHECK(!taken && taken.error().code() == APUS_EADDRINUSE);
	CHECK(waitset.attach(receiver.condition().value()));
	CHECK(receiver.receive().empty());
	CHECK(sender.send(reinterpret_cast<const sockaddr *>(&to), "tick", 4));
	CHECK(waitset.wait(std::chrono::seconds(60)));
	const apus::Datagrams datagrams = receiver.receive();

	CHECK(datagrams.status() && datagrams.size() == 1 && receiver.dropped() == 0);
	for (const apus_datagram &d : datagrams)
		CHECK(std::string_view(static_cast<const char *>(d.bytes), d.length) == "tick");
	CHECK(datagrams.group(0) == APUS_UDP_NO_GROUP);

	const sockaddr_in group = {AF_INET, to.sin_port, {htonl(0xe9fc0002)}, {}};

	CHECK(receiver.join({"233.252.0.1", receiver.port()}).value() == 0);
	CHECK(receiver.join({"233.252.0.2", receiver.port(), nullptr, "lo"}).value() == 1);
	CHECK(!receiver.join({"233.252.0.2"}) && receiver.leave(0) && !receiver.leave(0));
	CHECK(sender.send(reinterpret_cast<const sockaddr *>(&group), "tock", 4));
	CHECK(waitset.wait(std::chrono::seconds(60)));
	const apus::Datagrams of_group = receiver.receive();

	CHECK(of_group.size() == 1 && of_group.group(0) == 1);

	const apus::EventQueue queue(other);
	const sockaddr_in back = {AF_INET, htons(sender.port()), to.sin_addr, {}};

	CHECK(queue.add(sender) && !queue.add(receiver));
	CHECK(receiver.send(reinterpret_cast<const sockaddr *>(&back), "again", 5));
	CHECK(queue.wait(std::chrono::seconds(60)));
	const apus::Events events = queue.take();

	CHECK(events.size() == 1 && events[0].is_from(sender) && events[0].datagram()->length == 5);
	return 0;
}
