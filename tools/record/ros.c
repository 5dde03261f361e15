/* SPDX-License-Identifier: Apache-2.0 */
/* The conventions of ROS 2 and rosbag2; see ros.h. */
#include "tools/record/ros.h"

#include <ctype.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NS_PER_SEC INT64_C(1000000000)
/* Message types in one schema. */
#define PARTS_MAX 256
#define SEPARATOR "================================================================================"

/* ---- names ---- */

const char *ros_topic_of(const char *dds_topic)
{
	return strncmp(dds_topic, "rt/", 3) == 0 ? dds_topic + 2 : NULL;
}

const char *ros_dds_topic(const char *ros_topic, char name_out[ROS_NAME_BYTES])
{
	snprintf(name_out, ROS_NAME_BYTES, "rt%s%s", *ros_topic == '/' ? "" : "/", ros_topic);
	return name_out;
}

/* ---- QoS ---- */

/* The numbers are those of rmw's enumerations. */
const char *ros_qos_text(const struct apus_qos *q, char text_out[ROS_QOS_BYTES])
{
#define DURATION(name) "  " name ":\n    sec: %" PRId64 "\n    nsec: %" PRId64 "\n"
	snprintf(
		text_out, ROS_QOS_BYTES,
		"- history: %d\n  depth: %u\n  reliability: %d\n  durability: %d\n" DURATION(
			"deadline")
			DURATION("lifespan") "  liveliness: %d\n" DURATION(
				"liveliness_lease_duration") "  avoid_ros_namespace_conventions: false",
		q->history == APUS_KEEP_ALL ? 2 : 1, q->depth,
		q->reliability == APUS_RELIABLE ? 1 : 2, q->durability == APUS_VOLATILE ? 2 : 1,
		q->deadline_ns / NS_PER_SEC, q->deadline_ns % NS_PER_SEC,
		q->lifespan_ns / NS_PER_SEC, q->lifespan_ns % NS_PER_SEC,
		q->liveliness == APUS_MANUAL_BY_TOPIC ? 3 : 1, q->lease_ns / NS_PER_SEC,
		q->lease_ns % NS_PER_SEC);
	return text_out;
}

/* What follows the first occurrence of a key; "" if there is none. */
static const char *value_of(const char *text, const char *key)
{
	const char *at = strstr(text, key);

	return at ? at + strlen(key) + strspn(at + strlen(key), " ") : "";
}

static bool is_value(const char *text, const char *key, char number, const char *word)
{
	const char *value = value_of(text, key);

	return *value == number || strncmp(value, word, strlen(word)) == 0;
}

/* ROS writes "no limit" as 0, as 2^31 - 1 seconds, or as 2^63 - 1 nanoseconds. */
static int64_t duration_of(const char *text, const char *key)
{
	const char *fields = value_of(text, key);
	long long seconds = strtoll(value_of(fields, " sec:"), NULL, 10);
	long long ns = strtoll(value_of(fields, "nsec:"), NULL, 10);

	if (seconds < 0 || seconds >= INT32_MAX || ns < 0 || ns > UINT32_MAX || seconds + ns == 0)
		return APUS_INFINITE_NS;
	return seconds * NS_PER_SEC + ns;
}

void ros_qos_parse(const char *text, struct apus_qos *qos)
{
	long depth = strtol(value_of(text, "depth:"), NULL, 10);

	if (is_value(text, "reliability:", '2', "best_effort"))
		qos->reliability = APUS_BEST_EFFORT;
	if (is_value(text, "durability:", '1', "transient_local"))
		qos->durability = APUS_TRANSIENT_LOCAL;
	if (is_value(text, "liveliness:", '3', "manual_by_topic"))
		qos->liveliness = APUS_MANUAL_BY_TOPIC;
	if (is_value(text, "history:", '2', "keep_all"))
		qos->history = APUS_KEEP_ALL;
	qos->depth = depth > 0 && depth <= INT32_MAX ? (uint32_t)depth : 10; /* ROS's default */
	qos->deadline_ns = duration_of(text, "deadline:");
	qos->lifespan_ns = duration_of(text, "lifespan:");
	qos->lease_ns = duration_of(text, "liveliness_lease_duration:");
}

/* ---- schemas ---- */

/* The message types of a schema; each is printed after those before it. */
struct parts {
	FILE *out;
	size_t count;
	char names[PARTS_MAX][ROS_NAME_BYTES]; /* "package/Name" */
	const struct apus_type *types[PARTS_MAX];
};

static bool add_part(struct parts *p, const char *name, const struct apus_type *type)
{
	for (size_t i = 0; i < p->count; i++)
		if (strcmp(p->names[i], name) == 0)
			return true;
	if (p->count == PARTS_MAX)
		return false;
	snprintf(p->names[p->count], ROS_NAME_BYTES, "%s", name);
	p->types[p->count++] = type;
	return true;
}

/* "package/Name" for "package/msg/Name". The name comes from the network and becomes a path, so
 * it may hold only identifiers. */
static bool short_name(const char *ros_type, char name_out[ROS_NAME_BYTES])
{
	const char *first = strchr(ros_type, '/'), *last = strrchr(ros_type, '/');

	for (const char *c = ros_type; *c; c++)
		if (!isalnum((uint8_t)*c) && *c != '_' && *c != '/')
			return false;
	if (first)
		snprintf(name_out, ROS_NAME_BYTES, "%.*s%s", (int)(first - ros_type), ros_type,
			 last);
	return first != NULL;
}

static FILE *open_below(const char *directory, int directory_bytes, const char *name)
{
	int package_bytes = (int)strcspn(name, "/");
	char path[PATH_MAX];
	FILE *file = NULL;

	for (int share = 0; share < 2 && !file; share++) {
		snprintf(path, sizeof(path), "%.*s/%s%.*s/msg%s.msg", directory_bytes, directory,
			 share ? "share/" : "", package_bytes, name, name + package_bytes);
		file = fopen(path, "re");
	}
	return file;
}

static FILE *open_msg(const struct option_list *directories, const char *name)
{
	const char *prefixes = getenv("AMENT_PREFIX_PATH");
	FILE *file = NULL;

	for (uint32_t i = 0; i < directories->count && !file; i++)
		file = open_below(directories->items[i], (int)strlen(directories->items[i]), name);
	while (prefixes && *prefixes && !file) {
		size_t bytes = strcspn(prefixes, ":");

		file = open_below(prefixes, (int)bytes, name);
		prefixes += bytes + (prefixes[bytes] == ':');
	}
	return file;
}

/* Adds the type of the field on this line, if it is a message. Those start with a capital. */
static bool add_field_type(struct parts *p, const char *owner, const char *line)
{
	const char *type = line + strspn(line, " \t");
	int bytes = (int)strcspn(type, " \t[<#\r\n");
	char full[ROS_NAME_BYTES], name[ROS_NAME_BYTES];

	if (memchr(type, '/', (size_t)bytes))
		snprintf(full, sizeof(full), "%.*s", bytes, type);
	else if (isupper((uint8_t)*type))
		snprintf(full, sizeof(full), "%.*s/%.*s", (int)strcspn(owner, "/"), owner, bytes,
			 type);
	else
		return true;
	return short_name(full, name) && add_part(p, name, NULL);
}

static bool print_file(struct parts *p, size_t idx, const struct option_list *directories)
{
	FILE *file = open_msg(directories, p->names[idx]);
	bool good = file != NULL;
	char *line = NULL;
	size_t room = 0;

	while (good && getline(&line, &room, file) > 0) {
		const char *text = line + (strncmp(line, "\xef\xbb\xbf", 3) == 0 ? 3 : 0);

		/* A CR without LF ends a line, too. */
		while (good && *text) {
			int bytes = (int)strcspn(text, "\r\n");

			fprintf(p->out, "%.*s\n", bytes, text);
			good = add_field_type(p, p->names[idx], text);
			text += bytes + (text[bytes] == '\r');
			text += *text == '\n';
		}
	}
	free(line);
	if (file)
		fclose(file);
	return good;
}

static bool print_element(struct parts *p, const struct apus_type *type)
{
	static const char *const words[APUS_KIND_FLOAT64 + 1] = {
		[APUS_KIND_BOOL] = "bool",       [APUS_KIND_OCTET] = "uint8",
		[APUS_KIND_CHAR] = "char",       [APUS_KIND_INT8] = "int8",
		[APUS_KIND_UINT8] = "uint8",     [APUS_KIND_INT16] = "int16",
		[APUS_KIND_UINT16] = "uint16",   [APUS_KIND_INT32] = "int32",
		[APUS_KIND_UINT32] = "uint32",   [APUS_KIND_INT64] = "int64",
		[APUS_KIND_UINT64] = "uint64",   [APUS_KIND_FLOAT32] = "float32",
		[APUS_KIND_FLOAT64] = "float64",
	};
	char full[ROS_NAME_BYTES], name[ROS_NAME_BYTES];

	if (type->kind <= APUS_KIND_FLOAT64)
		return fputs(words[type->kind], p->out) >= 0;
	if (type->kind == APUS_KIND_STRING)
		return fprintf(p->out, type->bound ? "string<=%u" : "string", type->bound) >= 0;
	return type->kind == APUS_KIND_STRUCT && type->name &&
	       short_name(apus_ros_type_name(type->name, full), name) && add_part(p, name, type) &&
	       fputs(name, p->out) >= 0;
}

/* Returns false for what a .msg file cannot say: unions, enums, optional members, nested arrays. */
static bool print_descriptor(struct parts *p, const struct apus_type *type)
{
	if (type->extensibility == APUS_MUTABLE)
		return false;
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_type *t = type->members[i].type;
		bool is_list = t->kind == APUS_KIND_ARRAY || t->kind == APUS_KIND_SEQUENCE;

		if (type->members[i].optional || !print_element(p, is_list ? t->element : t))
			return false;
		if (is_list && t->bound)
			fprintf(p->out, "[%s%u]", t->kind == APUS_KIND_SEQUENCE ? "<=" : "",
				t->bound);
		else if (is_list)
			fputs("[]", p->out);
		fprintf(p->out, " %s\n", type->members[i].name);
	}
	return true;
}

/* Prints the schema from the descriptor, or from files if that is NULL. */
static char *print_schema(const char *name, const struct option_list *directories,
			  const struct apus_type *type)
{
	struct parts *p = calloc(1, sizeof(*p));
	char *text = NULL;
	size_t bytes;
	bool good;

	if (!p)
		return NULL;
	p->out = open_memstream(&text, &bytes);
	good = p->out && add_part(p, name, type);
	for (size_t i = 0; good && i < p->count; i++) {
		if (i > 0)
			fprintf(p->out, SEPARATOR "\nMSG: %s\n", p->names[i]);
		good = type ? print_descriptor(p, p->types[i]) : print_file(p, i, directories);
	}
	if (p->out && fclose(p->out) != 0)
		good = false;
	free(p);
	if (good)
		return text;
	free(text);
	return NULL;
}

char *ros_schema(const char *ros_type, const struct option_list *directories,
		 const struct apus_type *type)
{
	char name[ROS_NAME_BYTES];
	char *text = short_name(ros_type, name) ? print_schema(name, directories, NULL) : NULL;

	return text || !type ? text : print_schema(ros_type, directories, type);
}
