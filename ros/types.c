/* SPDX-License-Identifier: Apache-2.0 */
/* A set of ROS types: finds their files, and owns their memory. */
#include <errno.h>
#include "base/shared/cancel.h"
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
	const struct apus_ros_section *sections; /* texts that the running call has brought */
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

static const struct apus_type *find_loaded(const struct apus_ros_types *types, const char *full)
{
	char name[APUS_ROS_NAME_BYTES];

	apus_ros_dds_type_name(full, name);
	for (size_t i = 0; i < types->entry_count; i++)
		if (strcmp(types->entries[i]->type.name, name) == 0)
			return &types->entries[i]->type;
	return NULL;
}

/* The text of a type that ROS wraps around the parts of a service or an action. */
static const char *wrapper_text(struct apus_ros_types *types, const struct apus_ros_name *name)
{
	const char *from = name->role->fields; /* names the interface at most twice */
	char *text = apus_ros_allocate(types, strlen(from) + 2 * sizeof(name->interface));

	for (char *to = text; text && *from; from++)
		if (*from == '@')
			to = stpcpy(to, name->interface);
		else
			*to++ = *from;
	return text;
}

static int define(struct apus_ros_types *types, const struct apus_ros_name *name, const char *path,
		  const char *text, const struct apus_type **type_out)
{
	const struct apus_ros_role *role = name->role;
	const char *full = name->full;
	struct apus_ros_entry *entry, **entries;
	int rc;

	for (size_t i = 0; i < types->depth; i++)
		if (strcmp(types->loading[i], full) == 0)
			return apus_ros_fail(APUS_EINVAL, "%s contains itself", full);
	if (types->depth == NESTING_MAX)
		return apus_ros_fail(APUS_EINVAL, "types nest deeper than %d levels", NESTING_MAX);
	if (role->fields) {
		text = wrapper_text(types, name);
		role = &apus_ros_message_role;
	}
	entry = apus_ros_allocate(types, sizeof(*entry));
	if (!entry || !text)
		return APUS_ENOMEM;
	entry->definition.type = &entry->type;
	if (path && !(entry->definition.path = apus_ros_copy(types, path, strlen(path))))
		return APUS_ENOMEM;
	types->loading[types->depth++] = full;
	rc = apus_ros_parse(types, full, path && role == name->role ? path : full, text, role,
			    entry);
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

static int define_from_file(struct apus_ros_types *types, const struct apus_ros_name *name,
			    const char *path, int fd, const struct apus_type **type_out)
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
	return define(types, name, path, text, type_out);
}

static bool find_file(const struct apus_ros_types *types, const struct apus_ros_name *name,
		      char path_out[PATH_MAX])
{
	char directory[PATH_MAX];

	for (size_t i = 0; i < 2 * types->directory_count; i++)
		if (snprintf(directory, PATH_MAX, "%s%s", types->directories[i / 2],
			     i % 2 ? "/share" : "") < PATH_MAX &&
		    apus_ros_find_file(directory, name, path_out))
			return true;
	return false;
}

static int load(struct apus_ros_types *types, struct apus_ros_name *name,
		const struct apus_type **type_out)
{
	char path[PATH_MAX];
	int fd, rc;

	for (const struct apus_ros_section *s = types->sections; s; s = s->next) {
		if (strcmp(s->name, name->full) == 0)
			name->role = &apus_ros_message_role;
		else if (strcmp(s->name, name->interface) != 0)
			continue;
		return define(types, name, NULL, s->text, type_out);
	}
	if (!find_file(types, name, path))
		return apus_ros_fail(
			APUS_ENOENT,
			"%s.%s is not found; set AMENT_PREFIX_PATH or add a directory (--msg-path)",
			name->interface, name->role->kind);
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0)
		return apus_ros_fail(APUS_EINVAL, "%s: %s", path, strerror(errno));
	rc = define_from_file(types, name, path, fd, type_out);
	close(fd);
	return rc;
}

int apus_ros_types_load(struct apus_ros_types *types, const char *name,
			const struct apus_type **type_out)
{
	APUS_DEFER_CANCEL;
	const struct apus_type *loaded;
	struct apus_ros_name parsed;

	if (!types || !name || !type_out)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	if (apus_ros_name_parse(name, &parsed) != 0)
		return APUS_EINVAL;
	loaded = find_loaded(types, parsed.full);
	if (!loaded)
		return load(types, &parsed, type_out);
	*type_out = loaded;
	return 0;
}

static int add(struct apus_ros_types *types, const char *name, const char *text, bool is_schema,
	       const struct apus_type **type_out)
{
	struct apus_ros_name parsed;
	const struct apus_ros_section file = {NULL, parsed.interface, text};
	int rc;

	if (!types || !name || !text || !type_out)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	if (apus_ros_name_parse(name, &parsed) != 0)
		return APUS_EINVAL;
	if (find_loaded(types, parsed.full))
		return apus_ros_fail(APUS_EEXIST, "%s is loaded already", parsed.full);
	types->sections = &file;
	rc = is_schema ? apus_ros_split_schema(types, name, text, &types->sections) : 0;
	if (rc == 0)
		rc = load(types, &parsed, type_out);
	types->sections = NULL;
	return rc;
}

int apus_ros_types_add(struct apus_ros_types *types, const char *name, const char *text,
		       const struct apus_type **type_out)
{
	APUS_DEFER_CANCEL;

	return add(types, name, text, false, type_out);
}

int apus_ros_types_add_schema(struct apus_ros_types *types, const char *name, const char *schema,
			      const struct apus_type **type_out)
{
	APUS_DEFER_CANCEL;

	return add(types, name, schema, true, type_out);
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
