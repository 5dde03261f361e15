/* SPDX-License-Identifier: Apache-2.0 */
/* C types from the .msg and .srv files of ROS 2. */
#ifndef APUS_TOOLS_IDLC_MSG_H
#define APUS_TOOLS_IDLC_MSG_H

#include <stdio.h>

#include <apus/ros_types.h>

/** Prints the structs and constants of all types of the set. */
void msg_print_header(FILE *out, const struct apus_ros_types *types);
/** Prints their descriptors. `stem` is the header's name without ".h". */
void msg_print_source(FILE *out, const struct apus_ros_types *types, const char *stem);

/** Prints the C++ header, whose descriptors are in the C source. */
void msg_print_cpp(FILE *out, const struct apus_ros_types *types, bool has_accessors);

#endif
