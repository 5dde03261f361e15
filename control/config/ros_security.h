/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the security enclave from the setting and from ROS 2's variables. */
#ifndef APUS_CONTROL_CONFIG_ROS_SECURITY_H
#define APUS_CONTROL_CONFIG_ROS_SECURITY_H

#include <limits.h>
#include <stddef.h>

/** Stores the enclave's folder, or "" to run unsecured. Returns 0, or APUS_EPERM if ROS enforces
 *  security and there is no enclave. */
int apus_ctl_find_enclave(const char *setting, char path_out[PATH_MAX], char *why,
			  size_t why_bytes);

#endif
