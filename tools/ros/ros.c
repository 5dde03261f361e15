/* SPDX-License-Identifier: Apache-2.0 */
/* Names, types and QoS for the commands with --ros; see ros.h. */
#include "tools/ros/ros.h"

#include <apus/observe.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/shared/refusal.h"
#include "toolkit/common/terminal.h"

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

static void on_graph_change(const struct apus_graph_event *event, void *fd)
{
	if (event->endpoint && event->endpoint->is_writer)
		eventfd_write(*(const int *)fd, 1);
}

static int await_first_writer(struct session *session, struct search *search, int fd,
			      int64_t deadline_ns)
{
	do {
		eventfd_read(fd, &(eventfd_t){0});
		apus_visit_endpoints(session->participant, note_writer, search);
		if (search->offer->type_name[0])
			return EXIT_DONE;
	} while (session_now_ns() < deadline_ns &&
		 session_wait(session, fd, deadline_ns) != SESSION_STOPPED);
	complain("nobody %s %s; `apus ls --ros` shows what there is",
		 strncmp(search->topic, "rr/", 3) == 0 ? "serves" : "writes", search->topic);
	return EXIT_TIMED_OUT;
}

int ros_await_writers(struct session *session, const char *topic, int64_t deadline_ns,
		      struct ros_offer *offer_out)
{
	struct search search = {topic, offer_out};
	struct apus_graph_watch *watch = NULL;
	int fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC), rc;

	*offer_out = (struct ros_offer){.all_reliable = true, .all_latched = true};
	if (fd >= 0 &&
	    apus_graph_watch_create(session->participant, on_graph_change, &fd, &watch) == 0)
		rc = await_first_writer(session, &search, fd, deadline_ns);
	else
		rc = complain_failed("cannot watch the domain: %s", apus_refusal(errno));
	apus_graph_watch_destroy(watch);
	if (fd >= 0)
		close(fd);
	if (rc != EXIT_DONE)
		return rc;
	session_wait(session, -1, session_deadline(SETTLE_NS));
	apus_visit_endpoints(session->participant, note_writer, &search);
	return EXIT_DONE;
}
