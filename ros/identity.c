/* SPDX-License-Identifier: Apache-2.0 */
/* How ROS identifies a type: its name, and its hash. */
#include "base/shared/ros_hash.h"
#include "ros/error.h"

const char *apus_ros_type_name(const char *dds_type, char name_out[APUS_ROS_NAME_BYTES])
{
	return apus_rihs_name(dds_type, name_out);
}

const char *apus_ros_dds_type_name(const char *ros_type, char name_out[APUS_ROS_NAME_BYTES])
{
	const char *first = strchr(ros_type, '/'), *last = strrchr(ros_type, '/');

	if (!first)
		snprintf(name_out, APUS_ROS_NAME_BYTES, "%s", ros_type);
	else
		snprintf(name_out, APUS_ROS_NAME_BYTES, "%.*s::%.*s::dds_::%s_",
			 (int)(first - ros_type), ros_type,
			 first == last ? 3 : (int)(last - first - 1),
			 first == last ? "msg" : first + 1, last + 1);
	return name_out;
}

int apus_ros_type_hash(const struct apus_type *type, char hash_out[APUS_ROS_HASH_BYTES])
{
	uint8_t digest[SHA256_DIGEST_LENGTH];
	struct apus_rihs_types used = {.count = 0};
	const int rc = apus_rihs_digest(type, &used, digest);

	if (rc == APUS_ELIMIT)
		return apus_ros_fail(rc, "the type uses more than %d others", APUS_RIHS_USED_MAX);
	if (used.refused)
		return apus_ros_fail(rc, "%s.%s: a .msg file cannot express it", used.refused->name,
				     used.refused_member->name);
	if (rc != 0)
		return apus_ros_fail(rc, "a ROS message is a final struct with a name");
	apus_rihs_text(digest, hash_out);
	return 0;
}
