/* SPDX-License-Identifier: Apache-2.0 */
/* The RIHS01 hash by which ROS identifies a type: a SHA-256 of its description in JSON. Pure functions. */
#ifndef APUS_BASE_SHARED_ROS_HASH_H
#define APUS_BASE_SHARED_ROS_HASH_H

#include <apus/ros_types.h>

#include <sha2.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define APUS_RIHS_USED_MAX 1024

/** As apus_ros_type_name(). */
static inline const char *apus_rihs_name(const char *dds_type, char name_out[APUS_ROS_NAME_BYTES])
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

/* The type itself, then those that it uses. */
struct apus_rihs_types {
	const struct apus_type *types[APUS_RIHS_USED_MAX + 1];
	size_t count;
	const struct apus_type
		*refused; /* after APUS_ENOTSUP: where the member below is; NULL: no final struct */
	const struct apus_member *refused_member;
};

static inline const struct apus_type *apus_rihs_element_of(const struct apus_type *type)
{
	return type->element && !apus_ros_is_wstring(type) && type->kind != APUS_KIND_UNION
		       ? type->element
		       : type;
}

/* The numbers of type_description_interfaces/msg/FieldType; 0 for what a .msg file cannot say. */
static inline unsigned apus_rihs_element_id(const struct apus_type *type)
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

static inline int apus_rihs_collect(struct apus_rihs_types *used, const struct apus_type *type)
{
	for (size_t i = 0; i < used->count; i++)
		if (strcmp(used->types[i]->name, type->name) == 0)
			return 0;
	if (used->count > APUS_RIHS_USED_MAX)
		return APUS_ELIMIT;
	used->types[used->count++] = type;
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];
		const struct apus_type *element = apus_rihs_element_of(m->type);
		int rc;

		if (m->optional || m->type->dims || apus_type_is_wstring(m->type) ||
		    apus_rihs_element_id(element) == 0) {
			used->refused = type;
			used->refused_member = m;
			return APUS_ENOTSUP;
		}
		rc = element->kind == APUS_KIND_STRUCT ? apus_rihs_collect(used, element) : 0;
		if (rc != 0)
			return rc;
	}
	return 0;
}

static inline int apus_rihs_by_name(const void *a, const void *b)
{
	char one[APUS_ROS_NAME_BYTES], other[APUS_ROS_NAME_BYTES];

	return strcmp(apus_rihs_name((*(const struct apus_type *const *)a)->name, one),
		      apus_rihs_name((*(const struct apus_type *const *)b)->name, other));
}

static inline void apus_rihs_put(SHA2_CTX *sha, const char *text)
{
	SHA256Update(sha, (const uint8_t *)text, strlen(text));
}

static inline void apus_rihs_put_field(SHA2_CTX *sha, const struct apus_member *m)
{
	const struct apus_type *element = apus_rihs_element_of(m->type);
	char name[APUS_ROS_NAME_BYTES] = "", text[2 * APUS_ROS_NAME_BYTES];
	unsigned id = apus_rihs_element_id(element);

	if (element != m->type)
		id += m->type->kind == APUS_KIND_ARRAY ? 48 : m->type->bound ? 96 : 144;
	if (element->kind == APUS_KIND_STRUCT)
		apus_rihs_name(element->name, name);
	apus_rihs_put(sha, "{\"name\": \"");
	apus_rihs_put(sha, m->name);
	snprintf(text, sizeof(text),
		 "\", \"type\": {\"type_id\": %u, \"capacity\": %u, \"string_capacity\": %u, "
		 "\"nested_type_name\": \"%s\"}}",
		 id, element != m->type ? m->type->bound : 0, element->bound, name);
	apus_rihs_put(sha, text);
}

static inline void apus_rihs_put_type(SHA2_CTX *sha, const struct apus_type *type)
{
	char name[APUS_ROS_NAME_BYTES];

	apus_rihs_put(sha, "{\"type_name\": \"");
	apus_rihs_put(sha, apus_rihs_name(type->name, name));
	apus_rihs_put(sha, "\", \"fields\": [");
	for (uint32_t i = 0; i < type->member_count; i++) {
		apus_rihs_put(sha, i > 0 ? ", " : "");
		apus_rihs_put_field(sha, &type->members[i]);
	}
	apus_rihs_put(sha, "]}");
}

/** Hashes a checked type. `used` is zeroed scratch. Returns 0, APUS_ENOTSUP if no .msg file can express the type, or APUS_ELIMIT. */
static inline int apus_rihs_digest(const struct apus_type *type, struct apus_rihs_types *used,
				   uint8_t digest_out[SHA256_DIGEST_LENGTH])
{
	SHA2_CTX sha;
	int rc;

	if (apus_rihs_element_id(type) != 1)
		return APUS_ENOTSUP;
	rc = apus_rihs_collect(used, type);
	if (rc != 0)
		return rc;
	qsort(used->types + 1, used->count - 1, sizeof(const struct apus_type *),
	      apus_rihs_by_name);
	SHA256Init(&sha);
	apus_rihs_put(&sha, "{\"type_description\": ");
	apus_rihs_put_type(&sha, type);
	apus_rihs_put(&sha, ", \"referenced_type_descriptions\": [");
	for (size_t i = 1; i < used->count; i++) {
		apus_rihs_put(&sha, i > 1 ? ", " : "");
		apus_rihs_put_type(&sha, used->types[i]);
	}
	apus_rihs_put(&sha, "]}");
	SHA256Final(digest_out, &sha);
	return 0;
}

/** Writes a digest as "RIHS01_" and its hex digits. */
static inline void apus_rihs_text(const uint8_t digest[SHA256_DIGEST_LENGTH],
				  char text_out[APUS_ROS_HASH_BYTES])
{
	char *at = stpcpy(text_out, "RIHS01_");

	for (size_t i = 0; i < SHA256_DIGEST_LENGTH; i++)
		snprintf(at + 2 * i, 3, "%02x", digest[i]);
}

#endif
