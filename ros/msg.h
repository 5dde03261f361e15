/* SPDX-License-Identifier: Apache-2.0 */
/* What the set of types (types.c), the parser (msg.c) and its literals (literal.c) share. */
#ifndef APUS_ROS_MSG_H
#define APUS_ROS_MSG_H

#include <string.h>

#include "ros/interface.h"

#define APUS_ROS_WORD "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

/** A definition and what it costs to walk. */
struct apus_ros_entry {
	struct apus_type type; /* first, so that a nested descriptor leads to its entry */
	struct apus_ros_definition definition;
	uint32_t weight; /* members, nested ones counted at each place */
};

/** Zeroed memory that lives as long as the set. NULL, with the cause recorded, at the limit. */
void *apus_ros_allocate(struct apus_ros_types *types, size_t bytes);
/** A terminated copy in such memory. */
char *apus_ros_copy(struct apus_ros_types *types, const char *text, size_t bytes);

/** Fills `entry` from the text of a file. `name` is in full; `origin` is for errors. */
int apus_ros_parse(struct apus_ros_types *types, const char *name, const char *origin,
		   const char *text, const struct apus_ros_role *role,
		   struct apus_ros_entry *entry);

/** A text that stands in for a file. `name` is the full name of a type, or that of an interface. */
struct apus_ros_section {
	const struct apus_ros_section *next;
	const char *name, *text;
};

/** Lists the sections of the `ros2msg` schema of the type `name`, in the set's memory. */
int apus_ros_split_schema(struct apus_ros_types *types, const char *name, const char *schema,
			  const struct apus_ros_section **sections_out);

/** Makes the native value of a default or a constant. The text may end with a comment. */
int apus_ros_parse_literal(struct apus_ros_types *types, const struct apus_type *type,
			   const char *text, const void **image_out);

static inline const char *apus_ros_skip_blanks(const char *text)
{
	return text + strspn(text, " \t");
}

#endif
