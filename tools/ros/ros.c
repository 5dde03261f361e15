/* SPDX-License-Identifier: Apache-2.0 */
/* Names, types and QoS for the commands with --ros; see ros.h. */
#include "tools/ros/ros.h"

#include <string.h>

#include "tools/common/terminal.h"

#define LOOK_NS   INT64_C(10000000)
#define SETTLE_NS INT64_C(300000000)

int ros_load_type(const struct option_list *paths, const char *name, const char *suffix,
		  const struct apus_type **type_out)
{
	static struct apus_ros_types *types;
	char full[APUS_ROS_NAME_BYTES];

	if (!name)
		return complain("--ros needs --type, for example std_msgs/msg/String");
	if (!types && apus_ros_types_create(paths->items, paths->count, &types) != 0)
		return complain_failed("%s", apus_ros_error());
	snprintf(full, sizeof(full), "%s%s", name, suffix);
	return apus_ros_types_load(types, full, type_out) == 0 ? EXIT_DONE
							       : complain("%s", apus_ros_error());
}

int ros_topic(const struct session *session, const char *prefix, const char *name,
	      const char *suffix, char topic_out[APUS_ROS_NAME_BYTES])
{
	char full[APUS_ROS_NAME_BYTES];

	if (apus_ros_resolve(session->node, name, full) != 0)
		return complain("%s", apus_ros_error());
	snprintf(topic_out, APUS_ROS_NAME_BYTES, "%s%.255s%s", prefix, full, suffix);
	return EXIT_DONE;
}

struct search {
	const char *topic;
	struct ros_offer *offer;
};

static bool note_writer(const struct apus_endpoint_info *info, void *user)
{
	const struct search *search = user;
	struct ros_offer *offer = search->offer;

	if (!info->is_writer || strcmp(info->topic, search->topic) != 0)
		return true;
	if (!offer->type_name[0])
		apus_ros_type_name(info->type_name, offer->type_name);
	offer->all_reliable &= info->qos->reliability == APUS_RELIABLE;
	offer->all_latched &= info->qos->durability != APUS_VOLATILE;
	return true;
}

int ros_await_writers(struct session *session, const char *topic, int64_t deadline_ns,
		      struct ros_offer *offer_out)
{
	struct search search = {topic, offer_out};

	*offer_out = (struct ros_offer){.all_reliable = true, .all_latched = true};
	for (;;) {
		apus_visit_endpoints(session->participant, note_writer, &search);
		if (offer_out->type_name[0])
			break;
		if (session_now_ns() >= deadline_ns ||
		    session_wait(session, -1, session_deadline(LOOK_NS)) == SESSION_STOPPED) {
			complain("nobody %s %s; `apus ls --ros` shows what there is",
				 strncmp(topic, "rr/", 3) == 0 ? "serves" : "writes", topic);
			return EXIT_TIMED_OUT;
		}
	}
	session_wait(session, -1, session_deadline(SETTLE_NS));
	apus_visit_endpoints(session->participant, note_writer, &search);
	return EXIT_DONE;
}
