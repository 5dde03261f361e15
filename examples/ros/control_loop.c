/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A 1 kHz controller in a ROS 2 graph: reads joint_states, and writes the efforts that pull each
 * joint to position 0 to joint_commands. All limits are declared, so the loop allocates nothing.
 *
 * Usage: control_loop [CYCLES]
 */
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>

#include <apus/log.h>
#include <apus/ros.h>

#include "JointState.h"

#define JOINTS_MAX    32
#define MESSAGE_BYTES 4096
#define PERIOD_NS     APUS_MILLISECOND_NS
#define STIFFNESS     20.0

static volatile sig_atomic_t is_stopped;

static void stop(int signal_number)
{
	(void)signal_number;
	is_stopped = 1;
}

static int control(struct apus_reader *states, struct apus_writer *commands)
{
	struct sensor_msgs_msg_JointState state, command = {0};
	struct apus_sample_info info;
	double efforts[JOINTS_MAX];
	const double *positions;

	if (apus_take_next(states, &state, &info, NULL) != 1 || !info.valid_data ||
	    state.position.length > JOINTS_MAX)
		return 0;
	positions = state.position.data;
	for (uint32_t i = 0; i < state.position.length; i++)
		efforts[i] = -STIFFNESS * positions[i];
	command.header = state.header;
	command.name = state.name;
	command.effort = (struct apus_sequence){.length = state.position.length, .data = efforts};
	return apus_write(commands, &command);
}

static void run(struct apus_reader *states, struct apus_writer *commands, long cycles)
{
	const struct sched_param priority = {.sched_priority = 80};
	struct timespec next;

	if (pthread_setschedparam(pthread_self(), SCHED_FIFO, &priority) != 0)
		fputs("control_loop: running without SCHED_FIFO; raise `ulimit -r`\n", stderr);
	if (mlockall(MCL_CURRENT | MCL_ONFAULT) != 0)
		fputs("control_loop: memory is not locked; raise `ulimit -l`\n", stderr);
	clock_gettime(CLOCK_MONOTONIC, &next);
	for (long i = 0; !is_stopped && (cycles == 0 || i < cycles); i++) {
		int rc = control(states, commands);

		if (rc != 0)
			fprintf(stderr, "control_loop: %s\n", apus_last_error(rc));
		next.tv_sec += (next.tv_nsec + PERIOD_NS) / APUS_SECOND_NS;
		next.tv_nsec = (next.tv_nsec + PERIOD_NS) % APUS_SECOND_NS;
		clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &next, NULL);
	}
}

/* Only the latest message counts, and its memory is reserved at creation. */
static struct apus_qos latest(enum apus_ros_profile profile, bool is_publisher)
{
	struct apus_qos qos;

	apus_ros_qos(profile, is_publisher, &qos);
	qos.depth = 1;
	qos.max_samples = 8;
	qos.max_matches = 16;
	qos.max_sample_bytes = MESSAGE_BYTES;
	return qos;
}

int main(int argc, char **argv)
{
	const struct apus_qos requested = latest(APUS_ROS_SENSOR_DATA, false);
	const struct apus_qos offered = latest(APUS_ROS_DEFAULT, true);
	const struct apus_ros_node_options self = {.name = "control_loop"};
	const struct apus_reader_options in = {.size = sizeof(in),
					       .topic = "joint_states",
					       .type = &sensor_msgs_msg_JointState_type,
					       .qos = &requested,
					       .value_bytes = 2 * MESSAGE_BYTES};
	const struct apus_writer_options out = {.size = sizeof(out),
						.topic = "joint_commands",
						.type = &sensor_msgs_msg_JointState_type,
						.qos = &offered};
	struct apus_ros_node *node = NULL;
	struct apus_reader *states;
	struct apus_writer *commands;
	int rc = apus_ros_node_create(&self, &node);

	signal(SIGINT, stop);
	signal(SIGTERM, stop);
	if (rc == 0)
		rc = apus_ros_subscription_new(node, &in, 0, &states);
	if (rc == 0)
		rc = apus_ros_publisher_new(node, &out, 0, &commands);
	if (rc == 0)
		run(states, commands, argc > 1 ? strtol(argv[1], NULL, 10) : 0);
	else
		fprintf(stderr, "control_loop: %s\n", apus_ros_error());
	apus_ros_node_destroy(node);
	return rc != 0;
}
