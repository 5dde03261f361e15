/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: apus::Udp sends, waits and receives, reports errors, and keeps its participant alive.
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
	return 0;
}
