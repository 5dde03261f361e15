/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the security enclave from the setting and from ROS 2's variables. */
#ifndef APUS_CONTROL_CONFIG_ROS_SECURITY_H
#define APUS_CONTROL_CONFIG_ROS_SECURITY_H

#include <limits.h>
#include <stddef.h>

/** Follows the name of a variable that a program with AT_SECURE has refused. */
#define APUS_CTL_PRIVILEGED                                                                \
	" is set, but a set-uid program or one with file capabilities must not trust it; " \
	"give it ambient capabilities instead (setpriv, systemd), or call apus_config_load()"

/** Stores the enclave's folder, or "" to run unsecured. Returns 0, or APUS_EPERM if ROS's variables ask
 *  for security and there is no enclave. */
int apus_ctl_find_enclave(const char *setting, char path_out[PATH_MAX], char *why,
			  size_t why_bytes);

#endif
