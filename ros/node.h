/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of a node share. */
#ifndef APUS_ROS_NODE_H
#define APUS_ROS_NODE_H

#include <apus/ros_context.h>

#include "ros/vendors.h"

/** The native sample of rmw_dds_common/msg/NodeEntitiesInfo. */
struct apus_ros_node_info {
	char name_space[257], name[257];
	struct apus_sequence readers, writers;
};

struct apus_ros_node {
	struct apus_ros_context *context;
	struct apus_ros_node *next; /* under the context's lock, as are the lists of `info` */
	bool owns_context;
	struct apus_ros_node_info info;
};

/** The longest text that the creator of a service adds to its USER_DATA. */
#define APUS_ROS_PAIRS_BYTES_MAX 127

/** The USER_DATA of an endpoint. */
struct apus_ros_user_data {
	struct apus_endpoint_data data;
	char text[APUS_ROS_HASH_BYTES + 80 + APUS_ROS_PAIRS_BYTES_MAX];
};

/** settings.c: applies ROS's discovery options to the settings that nothing has set. */
int apus_ros_apply_discovery(struct apus_config *config,
			     const struct apus_ros_context_options *options);

/** names.c: checks and stores the names of a node. */
int apus_ros_set_names(struct apus_ros_node_info *info, const char *name, const char *name_space);
/** Returns 0 for "/" or an absolute name; `what` names it in the error. */
int apus_ros_check_path(const char *what, const char *path);
/** The DDS topic of a name that a node uses. flags: enum apus_ros_flag. */
int apus_ros_node_topic(const struct apus_ros_node *node, enum apus_ros_channel channel,
			const char *name, unsigned flags, char topic_out[APUS_ROS_NAME_BYTES]);

/** topic.c: `label`, of up to 63 bytes, and the hash of the endpoint's type. */
int apus_ros_user_data(const char *label, const char *topic, const struct apus_type *type,
		       struct apus_ros_user_data *data_out);
/** node.c: lists a writer, a reader or both under their node, with one announcement. Delist after a failure. */
int apus_ros_enlist(struct apus_ros_node *node, const struct apus_writer *writer,
		    const struct apus_reader *reader);
void apus_ros_delist(struct apus_ros_node *node, const struct apus_writer *writer,
		     const struct apus_reader *reader);
/** The layout of services that a peer's endpoint uses. */
enum apus_ros_layout apus_ros_peer_layout(const struct apus_ros_node *node,
					  const struct apus_guid *guid);
/** Passes on the result of a call of Apus, and records the cause of a failure. */
int apus_ros_forward(int result);

#endif
