/* SPDX-License-Identifier: Apache-2.0 */
/* The conventions of ROS 2 and rosbag2: names, type hashes and `ros2msg` schemas. */
#ifndef APUS_TOOLS_COMMON_ROS_H
#define APUS_TOOLS_COMMON_ROS_H

#include <apus/ros_types.h>
#include <apus/user_data.h>

#include "toolkit/common/options.h"

#define ROS_NAME_BYTES      APUS_ROS_NAME_BYTES
#define ROS_USER_DATA_BYTES (APUS_ROS_HASH_BYTES + 16)

/** "/chatter" for the DDS topic "rt/chatter", pointing into it; NULL for other topics. */
const char *ros_topic_of(const char *dds_topic);
/** The reverse. Returns name_out. */
const char *ros_dds_topic(const char *ros_topic, char name_out[ROS_NAME_BYTES]);
/** Whether a DDS topic is a topic of ROS, or one half of a service. */
bool ros_owns_topic(const char *dds_topic);

/** Copies the RIHS01 hash that a text holds. Here and below, "" stands for an unknown hash. */
void ros_find_hash(const char *text, char hash_out[APUS_ROS_HASH_BYTES]);
bool ros_hash_differs(const struct apus_type *type, const char *hash);
/** The USER_DATA of an endpoint, in text_out. Interop: Jazzy's nodes warn of endpoints with none. */
struct apus_bytes ros_user_data(const char *hash, char text_out[ROS_USER_DATA_BYTES]);

/**
 * The `ros2msg` schema of a type: from the files under the directories and under AMENT_PREFIX_PATH
 * if they fit the hash, or else from the descriptor, which may be NULL.
 * Returns a text that the caller frees, or NULL, with a warning if `warns` is set.
 */
char *ros_schema(const char *ros_type, const char *hash, const struct option_list *directories,
		 const struct apus_type *type, bool warns);

#endif
