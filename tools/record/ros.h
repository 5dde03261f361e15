/* SPDX-License-Identifier: Apache-2.0 */
/* The conventions of ROS 2 and rosbag2: names, QoS profiles and `ros2msg` schemas. */
#ifndef APUS_TOOLS_RECORD_ROS_H
#define APUS_TOOLS_RECORD_ROS_H

#include <apus/qos.h>
#include <apus/ros_types.h>

#include "tools/common/options.h"

#define ROS_NAME_BYTES APUS_ROS_NAME_BYTES
#define ROS_QOS_BYTES  512

/** "/chatter" for the DDS topic "rt/chatter", pointing into it; NULL for other topics. */
const char *ros_topic_of(const char *dds_topic);
/** The reverse. Returns name_out. */
const char *ros_dds_topic(const char *ros_topic, char name_out[ROS_NAME_BYTES]);

/** A QoS as rosbag2's `offered_qos_profiles`. Returns text_out. */
const char *ros_qos_text(const struct apus_qos *qos, char text_out[ROS_QOS_BYTES]);
/** Applies the first profile of such a text, in the form of Humble or Jazzy, to a writer's QoS. */
void ros_qos_parse(const char *text, struct apus_qos *qos);

/**
 * The `ros2msg` schema of a type: from the .msg files under the directories and under
 * AMENT_PREFIX_PATH, or else from the descriptor, which may be NULL.
 * Returns a text that the caller frees, or NULL.
 */
char *ros_schema(const char *ros_type, const struct option_list *directories,
		 const struct apus_type *type);

#endif
