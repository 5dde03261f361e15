/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of a node share. */
#ifndef APUS_ROS_NODE_H
#define APUS_ROS_NODE_H

#include <apus/ros.h>

/** Applies ROS's environment variables to the settings that nothing has set. */
int apus_ros_apply_environment(struct apus_config *config);

/** Creates a writer (if `writer_out` is set) or a reader, and lists it in the graph. Its DDS topic
 *  is the resolved `options->topic` between `prefix` and `suffix`. Its USER_DATA begins with
 *  `label`, of up to 63 bytes. */
int apus_ros_endpoint_create(struct apus_ros_node *node, const char *prefix, const char *suffix,
			     const char *label, const struct apus_endpoint_options *options,
			     struct apus_writer **writer_out, struct apus_reader **reader_out);

#endif
