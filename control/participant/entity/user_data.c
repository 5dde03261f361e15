/* SPDX-License-Identifier: Apache-2.0 */
/* USER_DATA of participants, and the checks for endpoints. qos.c changes an endpoint's data. */
#include "control/participant/entity/check.h"

#include "base/error.h"
#include "control/participant/net/net.h"

#include <string.h>

static int check_policy(const char *topic, const char *name, struct apus_bytes value)
{
	if (value.bytes && !value.data)
		return apus_fail(APUS_EINVAL, "topic \"%s\": %s has a length but no bytes", topic,
				 name);
	if (value.bytes > APUS_ENDPOINT_DATA_BYTES_MAX)
		return apus_fail(APUS_ELIMIT, "topic \"%s\": %s has %u bytes; shorten it to %d",
				 topic, name, value.bytes, APUS_ENDPOINT_DATA_BYTES_MAX);
	return 0;
}

int apus_ctl_check_data(const char *topic, const struct apus_endpoint_data *data)
{
	int rc = data ? check_policy(topic, "user_data", data->user_data) : 0;

	if (data && rc == 0)
		rc = check_policy(topic, "topic_data", data->topic_data);
	if (data && rc == 0)
		rc = check_policy(topic, "group_data", data->group_data);
	return rc;
}

int apus_participant_set_user_data(struct apus_participant *participant, const void *data,
				   size_t bytes)
{
	int rc;

	if (!participant)
		return apus_fail(APUS_EINVAL, "no participant was given");
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	pthread_mutex_lock(&participant->lock);
	rc = apus_ctl_config_store_user_data(&participant->config, data, bytes);
	if (rc == 0) {
		apus_ctl_domain_make_self(participant);
		apus_dp_worker_take_turn(participant->control);
		rc = apus_ctl_discovery_set_self(participant->discovery, &participant->self,
						 apus_mono_now());
		apus_dp_worker_end_turn(participant->control);
		apus_dp_worker_wake(participant->control);
	}
	pthread_mutex_unlock(&participant->lock);
	return rc;
}
