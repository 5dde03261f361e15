/* SPDX-License-Identifier: Apache-2.0 */
/* Checks of USER_DATA, TOPIC_DATA and GROUP_DATA (include/apus/user_data.h). */
#ifndef APUS_CONTROL_ENTITY_USER_DATA_H
#define APUS_CONTROL_ENTITY_USER_DATA_H

#include <apus/user_data.h>

/** Returns 0, or an error with its cause recorded. `data` may be NULL. */
int apus_ctl_check_data(const char *topic, const struct apus_endpoint_data *data);

#endif
