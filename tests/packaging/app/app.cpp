/* SPDX-License-Identifier: Apache-2.0 */
/* `app pub` writes one area. `app sub` prints its id, its last x and its number of corners. */
#include "area.h"

#include <apus/apus.h>

#include <cstdio>
#include <cstring>

static const int64_t patience_ns = 60000000000;
static const int corners = sizeof(Area::corners) / sizeof(geometry_Point);

static bool publish(apus_participant *participant, const apus_endpoint_options &options)
{
	apus_writer *writer;
	Area area = {};

	area.id = 7;
	area.corners[corners - 1].x = 1.5;
	return apus_writer_create(participant, &options, &writer) == 0 &&
	       apus_writer_wait_matched(writer, 1, patience_ns) == 0 &&
	       apus_write(writer, &area) == 0 && apus_writer_wait_acked(writer, patience_ns) == 0;
}

static bool subscribe(apus_participant *participant, const apus_endpoint_options &options)
{
	apus_reader *reader;
	Area area;

	if (apus_reader_create(participant, &options, &reader) != 0 ||
	    apus_reader_wait(reader, patience_ns) != 0 ||
	    apus_take_next(reader, &area, nullptr, nullptr) != 1)
		return false;
	std::printf("%d %.1f %d\n", area.id, area.corners[corners - 1].x, corners);
	return true;
}

int main(int argc, char **argv)
{
	apus_participant *participant;
	apus_endpoint_options options = {};
	apus_qos qos;

	if (argc != 2 || apus_participant_create(nullptr, &participant, nullptr, 0) != 0)
		return 2;
	apus_qos_writer_default(&qos);
	options.topic = "Areas";
	options.type = &Area_type;
	options.qos = &qos;
	bool is_done =
		(std::strcmp(argv[1], "pub") == 0 ? publish : subscribe)(participant, options);
	apus_participant_destroy(participant);
	return is_done ? 0 : 1;
}
