/* SPDX-License-Identifier: Apache-2.0 */
/* A set of ROS types: finds their files, and owns their memory. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ros/error.h"
#include "ros/msg.h"

#define FILE_BYTES_MAX (1 << 20)
#define SET_BYTES_MAX  ((size_t)256 << 20)
#define NESTING_MAX    16

struct block {
	struct block *next;
	max_align_t memory[];
};

struct apus_ros_types {
	struct block *blocks;
	size_t bytes;
	char **directories;
	size_t directory_count;
	struct apus_ros_entry **entries;
	size_t entry_count;
	const char *loading[NESTING_MAX]; /* the types that wait for a nested one */
	size_t depth;
};

void *apus_ros_allocate(struct apus_ros_types *types, size_t bytes)
{
	struct block *block = NULL;

	if (bytes < SET_BYTES_MAX && types->bytes + bytes < SET_BYTES_MAX)
		block = calloc(1, sizeof(*block) + bytes);
	if (!block) {
		apus_ros_fail(APUS_ENOMEM, "no memory; a set of types may take up to 256 MiB");
		return NULL;
	}
	block->next = types->blocks;
	types->blocks = block;
	types->bytes += sizeof(*block) + bytes;
	return block->memory;
}

char *apus_ros_copy(struct apus_ros_types *types, const char *text, size_t bytes)
{
	char *copy = apus_ros_allocate(types, bytes + 1);

	return copy ? memcpy(copy, text, bytes) : NULL;
}

static bool add_directory(struct apus_ros_types *types, const char *path, size_t bytes)
{
	char *copy = apus_ros_copy(types, path, bytes);

	if (copy && bytes > 0)
		types->directories[types->directory_count++] = copy;
	return copy != NULL;
}

int apus_ros_types_create(const char *const *directories, size_t count,
			  struct apus_ros_types **types_out)
{
	struct apus_ros_types *types = types_out ? calloc(1, sizeof(*types)) : NULL;
	const char *prefixes = secure_getenv("AMENT_PREFIX_PATH");
	bool ok;

	if (!types_out)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	if (!types)
		return apus_ros_fail(APUS_ENOMEM, "no memory");
	if (!prefixes)
		prefixes = "";
	types->directories = apus_ros_allocate(types, (count + strlen(prefixes)) * sizeof(char *));
	ok = types->directories != NULL;
	for (size_t i = 0; ok && i < count; i++)
		ok = add_directory(types, directories[i], strlen(directories[i]));
	while (ok && *prefixes) {
		size_t bytes = strcspn(prefixes, ":");

		ok = add_directory(types, prefixes, bytes);
		prefixes += bytes + (prefixes[bytes] == ':');
	}
	if (!ok) {
		apus_ros_types_destroy(types);
		return APUS_ENOMEM;
	}
	*types_out = types;
	return 0;
}

void apus_ros_types_destroy(struct apus_ros_types *types)
{
	if (!types)
		return;
	while (types->blocks) {
		struct block *block = types->blocks;

		types->blocks = block->next;
		free(block);
	}
	free(types->entries);
	free(types);
}

const struct apus_ros_definition *apus_ros_types_at(const struct apus_ros_types *types, size_t idx)
{
	return types && idx < types->entry_count ? &types->entries[idx]->definition : NULL;
}

static size_t suffix_bytes(const char *name, const char *suffix)
{
	size_t all = strlen(name), bytes = strlen(suffix);

	return all > bytes && strcmp(name + all - bytes, suffix) == 0 ? bytes : 0;
}

/* Gives the full name of a type, and the path of its file below a directory. */
static int spell_out(const char *name, char *full_out, char *file_out)
{
	int package = (int)strspn(name, APUS_ROS_WORD);
	const char *rest = name + package + (name[package] == '/');
	bool is_service = strncmp(rest, "srv/", 4) == 0;
	const char *folder = is_service ? "srv" : "msg";
	size_t half;

	if (is_service || strncmp(rest, "msg/", 4) == 0)
		rest += 4;
	half = is_service ? suffix_bytes(rest, "_Request") + suffix_bytes(rest, "_Response") : 0;
	if (package == 0 || *rest == '\0' || rest[strspn(rest, APUS_ROS_WORD)] != '\0' ||
	    strlen(name) > 230 || (is_service && half == 0))
		return apus_ros_fail(APUS_EINVAL,
				     "\"%.230s\" is no type name; write pkg/msg/Name, "
				     "pkg/srv/Name_Request or pkg/srv/Name_Response",
				     name);
	snprintf(full_out, APUS_ROS_NAME_BYTES, "%.*s/%s/%s", package, name, folder, rest);
	snprintf(file_out, APUS_ROS_NAME_BYTES, "%.*s/%s/%.*s.%s", package, name, folder,
		 (int)(strlen(rest) - half), rest, folder);
	return 0;
}

static const struct apus_type *find_loaded(const struct apus_ros_types *types, const char *full)
{
	char name[APUS_ROS_NAME_BYTES];

	apus_ros_dds_type_name(full, name);
	for (size_t i = 0; i < types->entry_count; i++)
		if (strcmp(types->entries[i]->type.name, name) == 0)
			return &types->entries[i]->type;
	return NULL;
}

static int define(struct apus_ros_types *types, const char *full, const char *path,
		  const char *text, const struct apus_type **type_out)
{
	struct apus_ros_entry *entry, **entries;
	int rc;

	for (size_t i = 0; i < types->depth; i++)
		if (strcmp(types->loading[i], full) == 0)
			return apus_ros_fail(APUS_EINVAL, "%s contains itself", full);
	if (types->depth == NESTING_MAX)
		return apus_ros_fail(APUS_EINVAL, "types nest deeper than %d levels", NESTING_MAX);
	entry = apus_ros_allocate(types, sizeof(*entry));
	if (!entry)
		return APUS_ENOMEM;
	entry->definition.type = &entry->type;
	if (path && !(entry->definition.path = apus_ros_copy(types, path, strlen(path))))
		return APUS_ENOMEM;
	types->loading[types->depth++] = full;
	rc = apus_ros_parse(types, full, path ? path : full, text, entry);
	types->depth--;
	if (rc != 0)
		return rc;
	entries = reallocarray(types->entries, types->entry_count + 1,
			       sizeof(struct apus_ros_entry *));
	if (!entries)
		return apus_ros_fail(APUS_ENOMEM, "no memory");
	types->entries = entries;
	entries[types->entry_count++] = entry;
	*type_out = &entry->type;
	return 0;
}

static int define_from_file(struct apus_ros_types *types, const char *full, const char *path,
			    int fd, const struct apus_type **type_out)
{
	struct stat status;
	char *text;

	if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode) || status.st_size > FILE_BYTES_MAX)
		return apus_ros_fail(APUS_EINVAL, "%s: is no regular file of up to 1 MiB", path);
	text = apus_ros_allocate(types, (size_t)status.st_size + 1);
	if (!text)
		return APUS_ENOMEM;
	if (read(fd, text, (size_t)status.st_size) != status.st_size ||
	    strlen(text) != (size_t)status.st_size)
		return apus_ros_fail(APUS_EINVAL, "%s: cannot be read as text; save it as UTF-8",
				     path);
	return define(types, full, path, text, type_out);
}

int apus_ros_types_load(struct apus_ros_types *types, const char *name,
			const struct apus_type **type_out)
{
	char full[APUS_ROS_NAME_BYTES], file[APUS_ROS_NAME_BYTES], path[PATH_MAX];
	int rc = spell_out(name, full, file);
	const struct apus_type *loaded = rc == 0 && types ? find_loaded(types, full) : NULL;

	if (!types)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	if (loaded)
		*type_out = loaded;
	if (loaded || rc != 0)
		return rc;
	for (size_t i = 0; i < 2 * types->directory_count; i++) {
		int fd;

		if ((size_t)snprintf(path, sizeof(path), "%s/%s%s", types->directories[i / 2],
				     i % 2 ? "share/" : "", file) >= sizeof(path))
			continue;
		fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
		if (fd < 0 && (errno == ENOENT || errno == ENOTDIR))
			continue;
		if (fd < 0)
			return apus_ros_fail(APUS_EINVAL, "%s: %s", path, strerror(errno));
		rc = define_from_file(types, full, path, fd, type_out);
		close(fd);
		return rc;
	}
	return apus_ros_fail(
		APUS_ENOENT,
		"%s is not found; set AMENT_PREFIX_PATH or add a directory (--msg-path)", file);
}

int apus_ros_types_add(struct apus_ros_types *types, const char *name, const char *text,
		       const struct apus_type **type_out)
{
	char full[APUS_ROS_NAME_BYTES], file[APUS_ROS_NAME_BYTES];
	int rc = spell_out(name, full, file);

	if (!types)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	if (rc == 0 && find_loaded(types, full))
		return apus_ros_fail(APUS_EEXIST, "%s is loaded already", full);
	return rc == 0 ? define(types, full, NULL, text, type_out) : rc;
}

static void set_defaults(const struct apus_type *type, uint8_t *value)
{
	if (type->kind == APUS_KIND_ARRAY && type->element->kind == APUS_KIND_STRUCT)
		for (size_t i = 0; i < type->bound; i++)
			set_defaults(type->element, value + i * type->element->size_bytes);
	for (uint32_t i = 0; type->kind == APUS_KIND_STRUCT && i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];

		if (m->optional || m->external)
			continue;
		if (m->default_value)
			memcpy(value + m->offset_bytes, m->default_value, m->type->size_bytes);
		else
			set_defaults(m->type, value + m->offset_bytes);
	}
}

void apus_ros_message_init(const struct apus_type *type, void *message_out)
{
	memset(message_out, 0, type->size_bytes);
	set_defaults(type, message_out);
}
