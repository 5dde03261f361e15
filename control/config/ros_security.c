/* SPDX-License-Identifier: Apache-2.0 */
/* ROS 2's security variables; see ros_security.h. */
#include "control/config/ros_security.h"

#include "base/log.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* ROS accepts only the exact spelling. A program with file capabilities must see the variables too,
 * so this is not secure_getenv(). */
static bool is_set_to(const char *name, const char *expected)
{
	const char *value = getenv(name);

	return value && strcmp(value, expected) == 0;
}

static bool is_enabled(void)
{
	const char *value = getenv("ROS_SECURITY_ENABLE");

	if (value && strcmp(value, "true") == 0)
		return true;
	if (value && (strcasecmp(value, "true") == 0 || strcmp(value, "1") == 0 ||
		      strcasecmp(value, "yes") == 0 || strcasecmp(value, "on") == 0))
		apus_warn("ROS_SECURITY_ENABLE is \"%s\", so Apus runs unprotected, as ROS 2 does; "
			  "only \"true\" turns DDS Security on",
			  value);
	return false;
}

int apus_ctl_find_enclave(const char *setting, char path_out[PATH_MAX], char *why, size_t why_bytes)
{
	const char *keystore = secure_getenv("ROS_SECURITY_KEYSTORE");
	const char *name = secure_getenv("ROS_SECURITY_ENCLAVE_OVERRIDE");
	const bool is_none = strcmp(setting, "none") == 0;
	const char *lack =
		is_none ? "security.enclave is none" : "ROS_SECURITY_KEYSTORE is not set";

	snprintf(path_out, PATH_MAX, "%s", is_none ? "" : setting);
	if (path_out[0] || !is_enabled())
		return 0;
	if (!is_none && keystore && keystore[0]) {
		snprintf(path_out, PATH_MAX, "%s/enclaves/%s", keystore,
			 name ? name + (name[0] == '/') : "");
		if (access(path_out, F_OK) == 0 || errno != ENOENT)
			return 0;
		lack = "there is no folder ";
	}
	if (is_set_to("ROS_SECURITY_STRATEGY", "Enforce")) {
		snprintf(
			why, why_bytes,
			"ROS_SECURITY_STRATEGY=Enforce requires an enclave for DDS Security, but %s%s",
			lack, path_out);
		return APUS_EPERM;
	}
	apus_warn("ROS_SECURITY_ENABLE is true, but %s%s, so Apus runs unprotected; set "
		  "ROS_SECURITY_STRATEGY=Enforce to forbid that",
		  lack, path_out);
	path_out[0] = '\0';
	return 0;
}
