/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ROS 2 message types as ordinary descriptors, read from .msg, .srv and .action files at run time.
 * apus-idlc generates the same descriptors, with C structs, at build time.
 *
 * `byte` is OCTET and `char` is UINT8. A `wstring` is a SEQUENCE of UINT32 with the name "wstring",
 * because ROS sends four bytes for each UTF-16 code unit. A field's default is its member's
 * `default_value`. After a failure, apus_ros_error() gives the cause.
 */
#ifndef APUS_ROS_TYPES_H
#define APUS_ROS_TYPES_H

#include <apus/type.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Room for any name of a topic, service or type, in its ROS or its DDS form. */
#define APUS_ROS_NAME_BYTES 288
/** Room for "RIHS01_", 64 hex digits and a NUL. */
#define APUS_ROS_HASH_BYTES 72

/** True if the type is the `wstring` of ROS 2, as described above. Any thread. */
static inline bool apus_ros_is_wstring(const struct apus_type *type)
{
	return type->kind == APUS_KIND_SEQUENCE && type->element->kind == APUS_KIND_UINT32 &&
	       type->name && __builtin_strcmp(type->name, "wstring") == 0;
}

/**
 * Returns why the calling thread's last failed apus_ros_ call failed, for example
 * `demo/msg/Scan.msg:3: 300 is no value of uint8`. The text belongs to the calling thread and is
 * valid until its next such failure. Never NULL.
 */
APUS_API const char *apus_ros_error(void);

/** A set of loaded types. One thread at a time uses it; its descriptors are immutable. */
struct apus_ros_types;

/**
 * Creates an empty set. It looks for `pkg/msg/Name.msg` in each of the `count` directories, which
 * are copied, and then in those of AMENT_PREFIX_PATH; in each also below `share/`. It also finds
 * files that the ament index lists, and files in the subfolders of `pkg/msg`.
 * Returns 0 or APUS_ENOMEM. Any thread.
 */
APUS_API int apus_ros_types_create(const char *const *directories, size_t count,
				   struct apus_ros_types **types_out);
/** Frees the set and its descriptors, after every participant that used them. NULL is allowed. */
APUS_API void apus_ros_types_destroy(struct apus_ros_types *types);

/**
 * Loads a type and those that it uses. The name is "pkg/msg/Name", "pkg/Name",
 * "pkg/srv/Name" with _Request, _Response or _Event, or "pkg/action/Name" with _Goal, _Result,
 * _Feedback or _FeedbackMessage. "pkg/action/Name_SendGoal" and "pkg/action/Name_GetResult" take
 * the suffixes of a service. The descriptor belongs to the set.
 * Returns 0, APUS_ENOENT (no such file), APUS_EINVAL (a wrong name or file) or APUS_ENOMEM.
 */
APUS_API int apus_ros_types_load(struct apus_ros_types *types, const char *name,
				 const struct apus_type **type_out);
/** The same with the text of the type's file given. Also returns APUS_EEXIST. */
APUS_API int apus_ros_types_add(struct apus_ros_types *types, const char *name, const char *text,
				const struct apus_type **type_out);
/**
 * The same with a `ros2msg` schema of rosbag2, which also has the texts of the nested types. A
 * nested type that the set has already is kept, and one that the schema lacks comes from its file.
 */
APUS_API int apus_ros_types_add_schema(struct apus_ros_types *types, const char *name,
				       const char *schema, const struct apus_type **type_out);

/** A constant of a message. `value` is an image of `type`. */
struct apus_ros_constant {
	const char *name;
	const struct apus_type *type;
	const void *value;
};

/** One loaded type, with what its descriptor does not say. */
struct apus_ros_definition {
	const struct apus_type *type;
	const char *path; /**< its file; NULL for a text */
	const struct apus_ros_constant *constants;
	uint32_t constant_count;
};

/** Returns definition `idx` of the set, or NULL past the last. A type follows those it uses. */
APUS_API const struct apus_ros_definition *apus_ros_types_at(const struct apus_ros_types *types,
							     size_t idx);

/**
 * Sets a message to its defaults, and to zero where there are none. Default strings and sequences
 * point into the descriptor and must not be changed. Any thread; does not allocate.
 */
APUS_API void apus_ros_message_init(const struct apus_type *type, void *message_out);

/**
 * Computes the RIHS01 hash of a checked type, which ignores keys. Returns 0, APUS_ENOTSUP if no .msg
 * file can express its fields, or APUS_ELIMIT if it uses more than 1,024 others. Any thread.
 */
APUS_API int apus_ros_type_hash(const struct apus_type *type, char hash_out[APUS_ROS_HASH_BYTES]);

struct apus_endpoint_info;
/** Copies the RIHS01 hash that an endpoint announces. Returns false if it has none. Call it as apus_endpoint_info_data(). */
APUS_API bool apus_endpoint_info_ros_hash(const struct apus_endpoint_info *info,
					  char hash_out[APUS_ROS_HASH_BYTES]);

/** "std_msgs/msg/String" for "std_msgs::msg::dds_::String_". Returns name_out. Any thread. */
APUS_API const char *apus_ros_type_name(const char *dds_type, char name_out[APUS_ROS_NAME_BYTES]);
/** The reverse; "std_msgs/String" is accepted too. Returns name_out. Any thread. */
APUS_API const char *apus_ros_dds_type_name(const char *ros_type,
					    char name_out[APUS_ROS_NAME_BYTES]);

#ifdef __cplusplus
}
#endif

#endif
