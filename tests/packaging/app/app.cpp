/* SPDX-License-Identifier: Apache-2.0 */
/* `app pub` writes one area. `app sub` prints its id, its last x and its number of corners. */
#include "area.hpp"

#include <apus/apus.hpp>

#include <cstdio>
#include <cstring>

static constexpr std::chrono::seconds patience(60);
static const int corners = sizeof(Area::corners) / sizeof(geometry::Point);

static void publish(const apus::Participant &participant)
{
	const apus::Writer<Area> writer(participant, "Areas");
	Area area = {};

	area.id = 7;
	area.corners[corners - 1].x = 1.5;
	writer.wait_matched(1, patience).check();
	writer.write(area).check();
	writer.wait_acked(patience).check();
}

static void subscribe(const apus::Participant &participant)
{
	const apus::Reader<Area> reader(participant, "Areas", apus::Qos().reliable());

	reader.wait(patience).check();
	for (const auto &area : reader.take<1>())
		std::printf("%d %.1f %d\n", area->id, area->corners[corners - 1].x, corners);
}

int main(int argc, char **argv)
{
	if (argc != 2)
		return 2;
	(std::strcmp(argv[1], "pub") == 0 ? publish : subscribe)(apus::Participant());
	return 0;
}
