/* SPDX-License-Identifier: Apache-2.0 */
/* The text behind apus_ros_error(). */
#ifndef APUS_ROS_ERROR_H
#define APUS_ROS_ERROR_H

/** Records the cause of a failure and returns `result`. An argument may be apus_ros_error(). */
int apus_ros_fail(int result, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
