/* SPDX-License-Identifier: Apache-2.0 */
/* The names and files of ROS's types; see interface.h. */
#include "ros/interface.h"

#include <dirent.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ros/error.h"
#include "ros/msg.h"

#define GOAL_ID "unique_identifier_msgs/UUID goal_id\n"
#define EVENT(service)                                                                   \
	"service_msgs/ServiceEventInfo info\n" service "_Request[<=1] request\n" service \
	"_Response[<=1] response"

const struct apus_ros_role apus_ros_message_role = {"msg", "", 0, 1};

static const struct apus_ros_role roles[] = {
	{"srv", "_Request", 0, 2},
	{"srv", "_Response", 1, 2},
	{"srv", "_Event", .fields = EVENT("@")},
	{"action", "_Goal", 0, 3},
	{"action", "_Result", 1, 3},
	{"action", "_Feedback", 2, 3},
	{"action", "_FeedbackMessage", .fields = GOAL_ID "@_Feedback feedback"},
	{"action", "_SendGoal_Request", .fields = GOAL_ID "@_Goal goal"},
	{"action", "_SendGoal_Response", .fields = "bool accepted\nbuiltin_interfaces/Time stamp"},
	{"action", "_SendGoal_Event", .fields = EVENT("@_SendGoal")},
	{"action", "_GetResult_Request", .fields = GOAL_ID},
	{"action", "_GetResult_Response", .fields = "int8 status\n@_Result result"},
	{"action", "_GetResult_Event", .fields = EVENT("@_GetResult")},
};

/* `rest` is "KIND/Name". */
static bool has_role(const char *rest, const struct apus_ros_role *role)
{
	size_t all = strlen(rest), kind = strlen(role->kind), suffix = strlen(role->suffix);

	return all > kind + 1 + suffix && strncmp(rest, role->kind, kind) == 0 &&
	       rest[kind] == '/' && strspn(rest + kind + 1, APUS_ROS_WORD) == all - kind - 1 &&
	       strcmp(rest + all - suffix, role->suffix) == 0;
}

int apus_ros_name_parse(const char *text, struct apus_ros_name *name_out)
{
	const int package = (int)strspn(text, APUS_ROS_WORD);
	const struct apus_ros_role *role = NULL;
	char *full = name_out->full;

	if (package > 0 && text[package] == '/' && strlen(text) <= 230) {
		snprintf(full, APUS_ROS_NAME_BYTES, "%.*s%s%s", package, text,
			 strchr(text + package + 1, '/') ? "" : "/msg", text + package);
		if (has_role(full + package + 1, &apus_ros_message_role))
			role = &apus_ros_message_role;
		for (size_t i = 0; i < sizeof(roles) / sizeof(roles[0]); i++)
			if (has_role(full + package + 1, &roles[i]))
				role = &roles[i];
	}
	if (!role)
		return apus_ros_fail(APUS_EINVAL,
				     "\"%.230s\" is no type name such as pkg/msg/Name, "
				     "pkg/srv/Name_Request or pkg/action/Name_Goal",
				     text);
	name_out->role = role;
	memcpy(name_out->interface, full, strlen(full) + 1);
	name_out->interface[strlen(full) - strlen(role->suffix)] = '\0';
	return 0;
}

__attribute__((format(printf, 2, 3))) static bool exists(char path_out[PATH_MAX],
							 const char *format, ...)
{
	va_list arguments;
	int bytes;

	va_start(arguments, format);
	bytes = vsnprintf(path_out, PATH_MAX, format, arguments);
	va_end(arguments);
	return bytes < PATH_MAX && (access(path_out, F_OK) == 0 || errno == EACCES);
}

/* ROS installs msg/planning/Goal.msg as PKG/planning/Goal.msg, and lists it in the ament index. */
static bool find_in_index(const char *directory, const char *package, const char *file,
			  char path_out[PATH_MAX])
{
	char line[PATH_MAX];
	struct stat status;
	bool found = false;
	FILE *index;

	if (!exists(path_out, "%s/ament_index/resource_index/rosidl_interfaces/%s", directory,
		    package) ||
	    stat(path_out, &status) != 0 || !S_ISREG(status.st_mode))
		return false;
	index = fopen(path_out, "re");
	if (!index)
		return false;
	while (!found && fgets(line, sizeof(line), index)) {
		const char *slash = strrchr(line, '/');

		line[strcspn(line, "\r\n")] = '\0';
		found = strcmp(slash ? slash + 1 : line, file) == 0 &&
			exists(path_out, "%s/%s/%s", directory, package, line);
	}
	fclose(index);
	return found;
}

/* A source tree has no index. */
static bool find_in_subfolders(const char *folder, const char *file, char path_out[PATH_MAX])
{
	struct dirent **entries = NULL;
	int count = scandir(folder, &entries, NULL, versionsort);
	bool found = false;

	for (int i = 0; i < count; i++) {
		if (!found && entries[i]->d_name[0] != '.')
			found = exists(path_out, "%s/%s/%s", folder, entries[i]->d_name, file);
		free(entries[i]);
	}
	free(entries);
	return found;
}

bool apus_ros_find_file(const char *directory, const struct apus_ros_name *name,
			char path_out[PATH_MAX])
{
	char package[APUS_ROS_NAME_BYTES], file[APUS_ROS_NAME_BYTES], folder[PATH_MAX];
	const char *kind = name->role->kind;

	snprintf(package, sizeof(package), "%.*s", (int)strcspn(name->full, "/"), name->full);
	snprintf(file, sizeof(file), "%s.%s", strrchr(name->interface, '/') + 1, kind);
	return exists(path_out, "%s/%s.%s", directory, name->interface, kind) ||
	       find_in_index(directory, package, file, path_out) ||
	       (exists(folder, "%s/%s/%s", directory, package, kind) &&
		find_in_subfolders(folder, file, path_out));
}
