/* SPDX-License-Identifier: Apache-2.0 */
/* ROS 2's security variables. They bind every participant, because any participant can use ROS's topics. */
#ifndef APUS_CONTROL_CONFIG_ROS_SECURITY_H
#define APUS_CONTROL_CONFIG_ROS_SECURITY_H

#include <stddef.h>

/** Returns APUS_ENOTSUP and a sentence if the environment enforces security. Warns if it only asks. */
int apus_ctl_check_ros_security(char *why, size_t why_bytes);

#endif
