/* SPDX-License-Identifier: Apache-2.0 */
/* The conventions of ROS 2 and rosbag2; see ros.h. */
#include "toolkit/common/ros.h"
#include "base/shared/encoding.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"

/* Message types in one schema. */
#define PARTS_MAX    256
#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_/"
#define SEPARATOR    "================================================================================"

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

bool ros_owns_topic(const char *dds_topic)
{
	return dds_topic[0] == 'r' && dds_topic[1] && strchr("tqr", dds_topic[1]) &&
	       dds_topic[2] == '/';
}

/* ---- type hashes ---- */

void ros_find_hash(const char *text, char hash_out[APUS_ROS_HASH_BYTES])
{
	const char *hash = strstr(text, "RIHS01_");

	*hash_out = '\0';
	if (hash && strspn(hash + 7, "0123456789abcdef") == 64)
		*(char *)mempcpy(hash_out, hash, APUS_ROS_HASH_BYTES - 1) = '\0';
}

bool ros_hash_differs(const struct apus_type *type, const char *hash)
{
	char own[APUS_ROS_HASH_BYTES];

	return *hash && apus_ros_type_hash(type, own) == 0 && strcmp(own, hash) != 0;
}

struct apus_bytes ros_user_data(const char *hash, char text_out[ROS_USER_DATA_BYTES])
{
	snprintf(text_out, ROS_USER_DATA_BYTES, *hash ? "typehash=%s;" : "tool=apus;", hash);
	return (struct apus_bytes){text_out, (uint32_t)strlen(text_out)};
}

/* ---- schemas ---- */

/* The message types of a schema; each is printed after those before it. */
struct parts {
	FILE *out;
	const struct apus_ros_types *files; /* NULL: the types are those of a writer */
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

/* "package/Name" for the type "package/msg/Name". The parts of services and actions keep their full
 * names. Returns NULL for a name that a schema cannot hold. */
static const char *short_name(const struct apus_type *type, char name_out[ROS_NAME_BYTES])
{
	char *folder = strstr(apus_ros_type_name(type->name, name_out), "/msg/");

	if (folder)
		memmove(folder, folder + 4, strlen(folder + 4) + 1);
	return strchr(name_out, '/') && !name_out[strspn(name_out, NAME_LETTERS)] ? name_out : NULL;
}

/* The .msg file of a type, or NULL. */
static const char *file_of(const struct parts *p, const struct apus_type *type)
{
	const struct apus_ros_definition *d;

	for (size_t i = 0; (d = apus_ros_types_at(p->files, i)); i++)
		if (d->type == type && strstr(type->name, "::msg::"))
			return d->path;
	return NULL;
}

/* Unlike the descriptor, the file has the comments, constants and defaults. */
static bool print_file(struct parts *p, const struct apus_type *type, const char *path)
{
	FILE *file = fopen(path, "re");
	char *line = NULL, name[ROS_NAME_BYTES];
	size_t room = 0;

	if (!file)
		return false;
	while (getline(&line, &room, file) > 0) {
		const char *text = line + apus_mark_bytes(line);

		/* A CR without LF ends a line, too. */
		while (*text) {
			int bytes = (int)strcspn(text, "\r\n");

			fprintf(p->out, "%.*s\n", bytes, text);
			text += bytes + (text[bytes] == '\r');
			text += *text == '\n';
		}
	}
	free(line);
	fclose(file);
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_type *t = type->members[i].type;

		t = t->element ? t->element : t;
		if (t->kind == APUS_KIND_STRUCT && !(short_name(t, name) && add_part(p, name, t)))
			return false;
	}
	return true;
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
	char name[ROS_NAME_BYTES];

	if (type->kind == APUS_KIND_OCTET && p->files)
		return fputs("byte", p->out) >= 0;
	if (apus_ros_is_wstring(type))
		return fprintf(p->out, type->bound ? "wstring<=%u" : "wstring", type->bound) >= 0;
	if (type->kind <= APUS_KIND_FLOAT64)
		return fputs(words[type->kind], p->out) >= 0;
	if (type->kind == APUS_KIND_STRING)
		return fprintf(p->out, type->bound ? "string<=%u" : "string", type->bound) >= 0;
	return type->kind == APUS_KIND_STRUCT && type->name && short_name(type, name) &&
	       add_part(p, name, type) && fputs(name, p->out) >= 0;
}

/* Returns false for what a .msg file cannot say: unions, enums, optional members, nested arrays. */
static bool print_descriptor(struct parts *p, const struct apus_type *type)
{
	if (type->extensibility == APUS_MUTABLE)
		return false;
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_type *t = type->members[i].type;
		bool is_list = t->kind == APUS_KIND_ARRAY ||
			       (t->kind == APUS_KIND_SEQUENCE && !apus_ros_is_wstring(t));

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

static char *print_schema(const struct apus_ros_types *files, const struct apus_type *type)
{
	struct parts *p = calloc(1, sizeof(*p));
	char *text = NULL;
	size_t bytes;
	bool good;

	if (!p)
		return NULL;
	p->out = open_memstream(&text, &bytes);
	p->files = files;
	good = p->out && add_part(p, "", type);
	for (size_t i = 0; good && i < p->count; i++) {
		const char *path = file_of(p, p->types[i]);

		if (i > 0)
			fprintf(p->out, SEPARATOR "\nMSG: %s\n", p->names[i]);
		good = path ? print_file(p, p->types[i], path) : print_descriptor(p, p->types[i]);
	}
	if (p->out && fclose(p->out) != 0)
		good = false;
	free(p);
	if (good)
		return text;
	free(text);
	return NULL;
}

char *ros_schema(const char *ros_type, const char *hash, const struct option_list *directories,
		 const struct apus_type *type, bool warns)
{
	const struct apus_type *loaded = NULL;
	struct apus_ros_types *files = NULL;
	const char *problem = "it has too many nested types";
	char *text = NULL;

	if (apus_ros_types_create(directories->items, directories->count, &files) != 0 ||
	    apus_ros_types_load(files, ros_type, &loaded) != 0)
		problem = apus_ros_error();
	else if (ros_hash_differs(loaded, hash))
		problem =
			"the publisher's type hash differs from that of the local files; pass the publisher's files with --msg-path";
	else
		text = print_schema(files, loaded);
	if (!text && type)
		text = print_schema(NULL, type);
	if (!text && warns)
		complain("warning: %s is recorded without a schema: %s", shown(ros_type),
			 shown(problem));
	apus_ros_types_destroy(files);
	return text;
}
