/* SPDX-License-Identifier: Apache-2.0 */
/* The topic /clock, from which ROS nodes with use_sim_time take the time of a replay. */
#ifndef APUS_TOOLS_REPLAY_CLOCK_H
#define APUS_TOOLS_REPLAY_CLOCK_H

#include <apus/ros.h>

#define SIM_CLOCK_TOPIC "rt/clock"

/** Zero-initialise. */
struct sim_clock {
	struct apus_ros_types *types;
	struct apus_writer *writer;
};

/** Creates the publisher. Returns an exit code. sim_clock_fini() is due after the node has ended. */
int sim_clock_init(struct sim_clock *clock, struct apus_ros_node *node);
void sim_clock_fini(struct sim_clock *clock);
/** Publishes a time. Never waits for a subscriber. */
void sim_clock_publish(struct sim_clock *clock, int64_t time_ns);

#endif
