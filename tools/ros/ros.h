/* SPDX-License-Identifier: Apache-2.0 */
/* What the commands do for --ros. Each function complains and returns an exit code. */
#ifndef APUS_TOOLS_ROS_H
#define APUS_TOOLS_ROS_H

#include <apus/ros.h>

#include "toolkit/common/session.h"

/** Rows of an option table for a struct with the members `session` and `msg_paths`. */
#define ROS_OPTIONS(type)                                                              \
	OPTION_ROW("ros", NULL, "be a ROS 2 node, and use the names and types of ROS", \
		   OPTION_FLAG, 0, offsetof(type, session.ros), 0, 0),                 \
		OPTION_ROW("msg-path", "DIR",                                          \
			   "look for PKG/msg/NAME.msg here, before AMENT_PREFIX_PATH", \
			   OPTION_LIST, 0, offsetof(type, msg_paths), 0, 0)

/** Makes complaints, notes and the log show ROS names, except for those in these arguments. */
void ros_use_names(int argc, char *const *argv);

/** Loads the type with the name `name` + `suffix`. It lives as long as the process. */
int ros_load_type(const struct option_list *paths, const char *name, const char *suffix,
		  const struct apus_type **type_out);

/** What the other side of a topic or service announces. */
struct ros_offer {
	char type_name[APUS_ROS_NAME_BYTES]; /**< the ROS name */
	bool all_reliable, all_latched;
};

/** Waits for a writer of a DDS topic, and a moment more for others. EXIT_TIMED_OUT without one. */
int ros_await_writers(struct session *session, const char *topic, int64_t deadline_ns,
		      struct ros_offer *offer_out);

/** Gives the DDS topic of a ROS name. */
int ros_topic(const struct session *session, const char *prefix, const char *name,
	      const char *suffix, char topic_out[APUS_ROS_NAME_BYTES]);

/** `apus ls --ros`: listens for wait_ns, and prints nodes, topics and services. */
int ros_list(struct session *session, int64_t wait_ns, bool as_json);

#endif
