/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Splits a `ros2msg` schema into the texts of its types. The main type comes first. Each other type
 * follows a line of equals signs and a line such as "MSG: pkg/Name".
 */
#include "ros/error.h"
#include "ros/msg.h"

#define SECTIONS_MAX 4096

/* The schema of a service or an action leaves out the types that ROS wraps around it. */
static const struct apus_ros_section implied[] = {
	{&implied[1], "builtin_interfaces/msg/Time", "int32 sec\nuint32 nanosec"},
	{&implied[2], "unique_identifier_msgs/msg/UUID", "uint8[16] uuid"},
	{NULL, "service_msgs/msg/ServiceEventInfo",
	 "uint8 event_type\nbuiltin_interfaces/Time stamp\nchar[16] client_gid\nint64 sequence_number"},
};

static char *next_line(char *line)
{
	line += strcspn(line, "\r\n");
	return line + strspn(line, " \t\r\n");
}

/* Ends `text` at its first separator. Returns the heading that follows, or NULL. */
static char *cut_section(char *text, bool *has_parts_out)
{
	*has_parts_out = false;
	for (char *line = text, *next; *line; line = next) {
		next = next_line(line);
		*has_parts_out |= strncmp(line, "---", 3) == 0;
		if (strncmp(line, "===", 3) == 0) {
			*line = '\0';
			return next;
		}
	}
	return NULL;
}

static int add_section(struct apus_ros_types *types, const char *title, const char *text,
		       bool has_parts, const struct apus_ros_section **list)
{
	struct apus_ros_section *section = apus_ros_allocate(types, sizeof(*section));
	const char *name = apus_ros_copy(types, title, strspn(title, APUS_ROS_WORD "/"));
	struct apus_ros_name *parsed = apus_ros_allocate(types, sizeof(*parsed));

	if (!section || !name || !parsed)
		return APUS_ENOMEM;
	if (apus_ros_name_parse(name, parsed) == 0)
		name = has_parts ? parsed->interface : parsed->full;
	*section = (struct apus_ros_section){*list, name, text};
	*list = section;
	return 0;
}

int apus_ros_split_schema(struct apus_ros_types *types, const char *name, const char *schema,
			  const struct apus_ros_section **sections_out)
{
	char *text = apus_ros_copy(types, schema, strlen(schema));

	*sections_out = implied;
	if (!text)
		return APUS_ENOMEM;
	for (unsigned count = 0; count < SECTIONS_MAX; count++) {
		bool has_parts;
		char *heading = cut_section(text, &has_parts);
		/* rosbag2 puts a heading before the main type if that is a service or an action. */
		int rc = count == 0 && heading && !*text
				 ? 0
				 : add_section(types, name, text, has_parts, sections_out);

		if (rc != 0 || !heading || !*heading)
			return rc;
		name = heading + strspn(heading, APUS_ROS_WORD);
		if (*name != ':')
			return apus_ros_fail(APUS_EINVAL,
					     "a line \"MSG: pkg/Name\" must follow a line of =");
		name = apus_ros_skip_blanks(name + 1);
		text = next_line(heading);
	}
	return apus_ros_fail(APUS_EINVAL, "the schema has more than %d types", SECTIONS_MAX);
}
