/* SPDX-License-Identifier: Apache-2.0 */
/* The names of nodes, topics and services, and their DDS topics. */
#include <ctype.h>
#include <stdio.h>

#include "ros/error.h"
#include "ros/msg.h"
#include "ros/node.h"

/* With "rq" and "Request", a name of this length fills the 255 bytes of a DDS topic. */
#define NAME_BYTES_MAX 246

#define PREFIX_BYTES 2

static const struct {
	const char *prefix, *suffix;
} channels[] = {{"rt", ""}, {"rq", "Request"}, {"rr", "Reply"}};

/* True for "/a/b_2": words that do not begin with a digit, each after one slash. */
static bool is_absolute_name(const char *name)
{
	if (strlen(name) > NAME_BYTES_MAX)
		return false;
	do {
		size_t bytes = *name == '/' ? strspn(name + 1, APUS_ROS_WORD) : 0;

		if (bytes == 0 || isdigit((unsigned char)name[1]))
			return false;
		name += bytes + 1;
	} while (*name);
	return true;
}

static int refuse_name(const char *what, const char *name)
{
	return apus_ros_fail(APUS_EINVAL,
			     "\"%.250s\" is no ROS %s: its words have letters, digits and _, and "
			     "begin with no digit; the full name has up to %d bytes",
			     name, what, NAME_BYTES_MAX);
}

int apus_ros_resolve(const struct apus_ros_node *node, const char *name,
		     char name_out[APUS_ROS_NAME_BYTES])
{
	const char *space;
	char full[3 * APUS_ROS_NAME_BYTES];

	if (!node)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	space = node->info.name_space[1] ? node->info.name_space : "";
	if (!name)
		return refuse_name("name", "");
	if (name[0] == '/')
		snprintf(full, sizeof(full), "%s", name);
	else if (name[0] == '~' && (name[1] == '/' || name[1] == '\0'))
		snprintf(full, sizeof(full), "%s/%s%s", space, node->info.name, name + 1);
	else
		snprintf(full, sizeof(full), "%s/%s", space, name);
	if (!is_absolute_name(full))
		return refuse_name("name", name);
	memcpy(name_out, full, strlen(full) + 1);
	return 0;
}

int apus_ros_check_path(const char *what, const char *path)
{
	return strcmp(path, "/") == 0 || is_absolute_name(path) ? 0 : refuse_name(what, path);
}

int apus_ros_set_names(struct apus_ros_node_info *info, const char *name, const char *name_space)
{
	const char *space = name_space ? name_space : "";

	name = name ? name : "";
	snprintf(info->name, sizeof(info->name), "/%s", name);
	if (strchr(name, '/') || !is_absolute_name(info->name))
		return refuse_name("node name", name);
	snprintf(info->name, sizeof(info->name), "%s", name);
	snprintf(info->name_space, sizeof(info->name_space), "/%s", space + (*space == '/'));
	return apus_ros_check_path("namespace", info->name_space);
}

const char *apus_ros_dds_topic(enum apus_ros_channel channel, const char *name,
			       char topic_out[APUS_ROS_NAME_BYTES])
{
	snprintf(topic_out, APUS_ROS_NAME_BYTES, "%s%.270s%s", channels[channel].prefix, name,
		 channels[channel].suffix);
	return topic_out;
}

int apus_ros_topic_name(const char *topic, char name_out[APUS_ROS_NAME_BYTES])
{
	for (int i = APUS_ROS_TOPIC; i <= APUS_ROS_RESPONSES; i++) {
		const int bytes =
			(int)strlen(topic) - (int)strlen(channels[i].suffix) - PREFIX_BYTES;

		if (bytes < 1 || strncmp(topic, channels[i].prefix, PREFIX_BYTES) != 0 ||
		    topic[PREFIX_BYTES] != '/' ||
		    strcmp(topic + PREFIX_BYTES + bytes, channels[i].suffix) != 0)
			continue;
		snprintf(name_out, APUS_ROS_NAME_BYTES, "%.*s", bytes, topic + PREFIX_BYTES);
		return i;
	}
	return APUS_ENOENT;
}

int apus_ros_node_topic(const struct apus_ros_node *node, enum apus_ros_channel channel,
			const char *name, unsigned flags, char topic_out[APUS_ROS_NAME_BYTES])
{
	char full[APUS_ROS_NAME_BYTES];
	int rc;

	if (flags & APUS_ROS_DDS_NAME && name) {
		snprintf(topic_out, APUS_ROS_NAME_BYTES, "%.270s%s", name,
			 channels[channel].suffix);
		return 0;
	}
	rc = apus_ros_resolve(node, name, full);
	if (rc == 0)
		apus_ros_dds_topic(channel, full, topic_out);
	return rc;
}
