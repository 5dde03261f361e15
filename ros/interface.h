/* SPDX-License-Identifier: Apache-2.0 */
/* Which types a .msg, .srv or .action file defines, and where that file lies. */
#ifndef APUS_ROS_INTERFACE_H
#define APUS_ROS_INTERFACE_H

#include <limits.h>

#include <apus/ros_types.h>

/** One of the types that ROS makes from a file. */
struct apus_ros_role {
	const char *kind;          /**< "msg", "srv" or "action": the folder and the extension */
	const char *suffix;        /**< follows the interface's name in the type's name */
	unsigned part, part_count; /**< lines of "---" divide the file into parts */
	const char *fields; /**< replaces the part unless NULL; @ stands for the interface's name */
};

struct apus_ros_name {
	char full[APUS_ROS_NAME_BYTES];      /**< "pkg/srv/Add_Request" */
	char interface[APUS_ROS_NAME_BYTES]; /**< "pkg/srv/Add" */
	const struct apus_ros_role *role;
};

/** The role of a text that holds the fields of one type and nothing else. */
extern const struct apus_ros_role apus_ros_message_role;

/** Parses the name of a type. Returns 0 or APUS_EINVAL. */
int apus_ros_name_parse(const char *text, struct apus_ros_name *name_out);

/** Looks for a type's file in a directory of packages. A file that cannot be read counts. */
bool apus_ros_find_file(const char *directory, const struct apus_ros_name *name,
			char path_out[PATH_MAX]);

#endif
