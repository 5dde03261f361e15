/* SPDX-License-Identifier: Apache-2.0 */
/* ROS 2's security variables; see ros_security.h. */
#include "control/config/ros_security.h"

#include "base/log.h"
#include "control/config/internal.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

/* A privileged program must see the variables too, so this is not secure_getenv(). */
static const char *variable(const char *name)
{
	const char *value = getenv(name);

	return value ? value : "";
}

static bool is_off(const char *value)
{
	static const char *const words[] = {"", "false", "0", "no", "off"};

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (strcasecmp(value, words[i]) == 0)
			return true;
	return false;
}

int apus_ctl_find_enclave(const char *setting, char path_out[PATH_MAX], char *why, size_t why_bytes)
{
	const struct apus_ctl_complaint to = {why, why_bytes};
	const char *enable = variable("ROS_SECURITY_ENABLE");
	const char *keystore = variable("ROS_SECURITY_KEYSTORE");
	const char *name = variable("ROS_SECURITY_ENCLAVE_OVERRIDE");
	const bool is_none = strcmp(setting, "none") == 0;
	const char *lack =
		is_none ? "security.enclave is none" : "ROS_SECURITY_KEYSTORE is not set";

	snprintf(path_out, PATH_MAX, "%s", is_none ? "" : setting);
	if (path_out[0] || is_off(enable))
		return 0;
	/* ROS 2 reads any other spelling as false, so the user's other nodes run unprotected. */
	if (strcmp(enable, "true") != 0)
		return apus_ctl_complain(
			to, APUS_EPERM,
			"ROS_SECURITY_ENABLE is \"%.32s\"; write exactly true to turn DDS Security on, or false",
			enable);
	if (!is_none && *keystore && getauxval(AT_SECURE))
		return apus_ctl_complain(to, APUS_EPERM,
					 "ROS_SECURITY_KEYSTORE" APUS_CTL_PRIVILEGED);
	if (!is_none && *keystore) {
		snprintf(path_out, PATH_MAX, "%s/enclaves/%s", keystore, name + (*name == '/'));
		if (access(path_out, F_OK) == 0 || errno != ENOENT)
			return 0;
		lack = "there is no folder ";
	}
	if (strcmp(variable("ROS_SECURITY_STRATEGY"), "Permissive") != 0)
		return apus_ctl_complain(
			to, APUS_EPERM,
			"ROS_SECURITY_ENABLE requires an enclave for DDS Security, but %s%s; "
			"provide one, or set ROS_SECURITY_STRATEGY=Permissive to run unprotected",
			lack, path_out);
	apus_warn(
		"ROS_SECURITY_STRATEGY is Permissive and %s%s, so Apus runs unprotected; unset it "
		"to forbid that",
		lack, path_out);
	path_out[0] = '\0';
	return 0;
}
