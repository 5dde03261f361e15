/* SPDX-License-Identifier: Apache-2.0 */
/* How ROS identifies a type: its name, and the RIHS01 hash, a SHA-256 of a description in JSON. */
#include <sha2.h>
#include <stdio.h>
#include <stdlib.h>

#include "ros/error.h"
#include "ros/msg.h"

#define USED_MAX 1024

const char *apus_ros_type_name(const char *dds_type, char name_out[APUS_ROS_NAME_BYTES])
{
	bool mangled = strstr(dds_type, "::dds_::") != NULL;
	size_t at = 0;

	while (*dds_type && at < APUS_ROS_NAME_BYTES - 1) {
		if (strncmp(dds_type, "::", 2) != 0) {
			name_out[at++] = *dds_type++;
			continue;
		}
		name_out[at++] = '/';
		dds_type += strncmp(dds_type, "::dds_::", 8) == 0 ? 8 : 2;
	}
	name_out[at - (mangled && at > 0 && name_out[at - 1] == '_')] = '\0';
	return name_out;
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

/* The type itself, then those that it uses. */
struct used {
	const struct apus_type *types[USED_MAX + 1];
	size_t count;
};

static const struct apus_type *element_of(const struct apus_type *type)
{
	return type->element && !apus_ros_is_wstring(type) && type->kind != APUS_KIND_UNION
		       ? type->element
		       : type;
}

/* The numbers of type_description_interfaces/msg/FieldType; 0 for what a .msg file cannot say. */
static unsigned element_id(const struct apus_type *type)
{
	if (type->kind >= APUS_KIND_INT8 && type->kind <= APUS_KIND_FLOAT64)
		return 2U + type->kind - APUS_KIND_INT8;
	if (apus_ros_is_wstring(type))
		return type->bound ? 22 : 18;
	switch (type->kind) {
	case APUS_KIND_STRUCT: return type->name && type->extensibility == APUS_FINAL;
	case APUS_KIND_BOOL: return 15;
	case APUS_KIND_OCTET: return 16;
	case APUS_KIND_STRING: return type->bound ? 21 : 17;
	default: return 0;
	}
}

static int collect(struct used *used, const struct apus_type *type)
{
	for (size_t i = 0; i < used->count; i++)
		if (strcmp(used->types[i]->name, type->name) == 0)
			return 0;
	if (used->count > USED_MAX)
		return apus_ros_fail(APUS_ELIMIT, "the type uses more than %d others", USED_MAX);
	used->types[used->count++] = type;
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];
		const struct apus_type *element = element_of(m->type);
		int rc;

		if (m->optional || m->type->dims || apus_type_is_wstring(m->type) ||
		    element_id(element) == 0)
			return apus_ros_fail(APUS_ENOTSUP, "%s.%s: a .msg file cannot express it",
					     type->name, m->name);
		rc = element->kind == APUS_KIND_STRUCT ? collect(used, element) : 0;
		if (rc != 0)
			return rc;
	}
	return 0;
}

static int by_name(const void *a, const void *b)
{
	char one[APUS_ROS_NAME_BYTES], other[APUS_ROS_NAME_BYTES];

	return strcmp(apus_ros_type_name((*(const struct apus_type *const *)a)->name, one),
		      apus_ros_type_name((*(const struct apus_type *const *)b)->name, other));
}

static void put(SHA2_CTX *sha, const char *text)
{
	SHA256Update(sha, (const uint8_t *)text, strlen(text));
}

static void put_field(SHA2_CTX *sha, const struct apus_member *m)
{
	const struct apus_type *element = element_of(m->type);
	char name[APUS_ROS_NAME_BYTES] = "", text[2 * APUS_ROS_NAME_BYTES];
	unsigned id = element_id(element);

	if (element != m->type)
		id += m->type->kind == APUS_KIND_ARRAY ? 48 : m->type->bound ? 96 : 144;
	if (element->kind == APUS_KIND_STRUCT)
		apus_ros_type_name(element->name, name);
	put(sha, "{\"name\": \"");
	put(sha, m->name);
	snprintf(text, sizeof(text),
		 "\", \"type\": {\"type_id\": %u, \"capacity\": %u, \"string_capacity\": %u, "
		 "\"nested_type_name\": \"%s\"}}",
		 id, element != m->type ? m->type->bound : 0, element->bound, name);
	put(sha, text);
}

static void put_type(SHA2_CTX *sha, const struct apus_type *type)
{
	char name[APUS_ROS_NAME_BYTES];

	put(sha, "{\"type_name\": \"");
	put(sha, apus_ros_type_name(type->name, name));
	put(sha, "\", \"fields\": [");
	for (uint32_t i = 0; i < type->member_count; i++) {
		put(sha, i > 0 ? ", " : "");
		put_field(sha, &type->members[i]);
	}
	put(sha, "]}");
}

int apus_ros_type_hash(const struct apus_type *type, char hash_out[APUS_ROS_HASH_BYTES])
{
	char digest[SHA256_DIGEST_STRING_LENGTH];
	struct used used = {.count = 0};
	SHA2_CTX sha;
	int rc;

	if (element_id(type) != 1)
		return apus_ros_fail(APUS_ENOTSUP, "a ROS message is a final struct with a name");
	rc = collect(&used, type);
	if (rc != 0)
		return rc;
	qsort(used.types + 1, used.count - 1, sizeof(const struct apus_type *), by_name);
	SHA256Init(&sha);
	put(&sha, "{\"type_description\": ");
	put_type(&sha, type);
	put(&sha, ", \"referenced_type_descriptions\": [");
	for (size_t i = 1; i < used.count; i++) {
		put(&sha, i > 1 ? ", " : "");
		put_type(&sha, used.types[i]);
	}
	put(&sha, "]}");
	SHA256End(&sha, digest);
	snprintf(hash_out, APUS_ROS_HASH_BYTES, "RIHS01_%s", digest);
	return 0;
}
