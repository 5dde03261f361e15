/* SPDX-License-Identifier: Apache-2.0 */
/* Publishes /clock; see clock.h. */
#include "tools/replay/clock.h"

#include "toolkit/common/terminal.h"

#define NS_PER_SEC 1000000000

/* The default QoS is reliable, so it matches the best-effort subscriptions of nodes and all others. */
int sim_clock_init(struct sim_clock *c, struct apus_ros_node *node)
{
	struct apus_writer_options options = {.size = sizeof(options), .topic = "/clock"};

	if (apus_ros_types_create(NULL, 0, &c->types) != 0 ||
	    apus_ros_types_add_schema(c->types, "rosgraph_msgs/msg/Clock",
				      "builtin_interfaces/Time clock", &options.type) != 0 ||
	    apus_ros_publisher_new(node, &options, 0, &c->writer) != 0)
		return complain_failed("cannot publish /clock: %s", apus_ros_error());
	return EXIT_DONE;
}

void sim_clock_fini(struct sim_clock *c)
{
	apus_ros_types_destroy(c->types);
}

void sim_clock_publish(struct sim_clock *c, int64_t time_ns)
{
	const uint32_t time[2] = {(uint32_t)(time_ns / NS_PER_SEC),
				  (uint32_t)(time_ns % NS_PER_SEC)};

	apus_write(c->writer, time); /* the next tick makes up for a failure */
}
