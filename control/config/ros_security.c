/* SPDX-License-Identifier: Apache-2.0 */
/* ROS 2's security variables; see ros_security.h. */
#include "control/config/ros_security.h"

#include "base/log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ROS accepts only the exact spelling. A program with file capabilities must see the variables too,
 * so this is not secure_getenv(). */
static bool is_set_to(const char *name, const char *expected)
{
	const char *value = getenv(name);

	return value && strcmp(value, expected) == 0;
}

int apus_ctl_check_ros_security(char *why, size_t why_bytes)
{
	if (!is_set_to("ROS_SECURITY_ENABLE", "true"))
		return 0;
	if (!is_set_to("ROS_SECURITY_STRATEGY", "Enforce")) {
		apus_warn("ROS_SECURITY_ENABLE is true, but Apus has no DDS Security and runs "
			  "unprotected; set ROS_SECURITY_STRATEGY=Enforce to forbid that");
		return 0;
	}
	snprintf(why, why_bytes,
		 "ROS_SECURITY_STRATEGY=Enforce requires DDS Security, which Apus does not have; "
		 "unset ROS_SECURITY_ENABLE to run this program unprotected");
	return APUS_ENOTSUP;
}
