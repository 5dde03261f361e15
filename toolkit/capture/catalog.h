/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The types that a command has found: from writers, from stored TypeObjects, from IDL or from ROS.
 * Each is found once and lives until catalog_fini(), which comes after the participant has ended.
 * One thread uses a catalog.
 */
#ifndef APUS_TOOLS_CAPTURE_CATALOG_H
#define APUS_TOOLS_CAPTURE_CATALOG_H

#include <apus/raw.h>
#include <apus/ros_types.h>

#include "toolkit/idl/options.h"

/** Zero-initialise. */
struct catalog {
	struct option_list idl_files; /**< --idl */
	struct idl_options idl_options;
	struct option_list msg_directories; /**< --msg-path */
	bool prefers_ros; /**< a `ros2msg` schema, which has the constants, wins over a recorded TypeObject */
	struct catalog_entry *entries;
	size_t schema_bytes; /**< memory that the types of untrusted schemas take */
	int64_t text_ns;     /**< time spent on compiling untrusted text */
};

/** Rows of an option table for a struct with a member `catalog`. */
#define CATALOG_OPTIONS(type)                                                                      \
	OPTION_ROW("idl", "FILE", "declares types that their writers do not provide", OPTION_LIST, \
		   0, offsetof(type, catalog.idl_files), 0, 0),                                    \
		IDL_OPTIONS(offsetof(type, catalog.idl_options))

/** The row of --msg-path, likewise. */
#define CATALOG_ROS_OPTION(type)                                                               \
	OPTION_ROW("msg-path", "DIR", "look here for the .msg files of a bag without schemas", \
		   OPTION_LIST, 0, offsetof(type, catalog.msg_directories), 0, 0)

/** Checks that the --idl files can be read. Returns an exit code. */
int catalog_check(const struct catalog *catalog);
void catalog_fini(struct catalog *catalog);

/**
 * Asks a writer for its type, whose complete hash is given. `*type_out` is NULL if there is none.
 * Blocks for up to timeout_ns, and returns false if the answer is still to come.
 */
bool catalog_from_writer(struct catalog *catalog, struct apus_participant *participant,
			 const struct apus_guid *writer, const uint8_t hash[APUS_TYPE_HASH_BYTES],
			 int64_t timeout_ns, const struct apus_type **type_out);

/* Each of these returns NULL if it cannot find the type. */

/** Builds a type from its TypeInformation and TypeMapping. */
const struct apus_type *catalog_from_objects(struct catalog *catalog, const void *information,
					     size_t information_bytes, const void *mapping,
					     size_t mapping_bytes);
/** Compiles untrusted IDL text. */
const struct apus_type *catalog_from_text(struct catalog *catalog, const char *idl,
					  const char *name);
/** Parses an untrusted `ros2msg` schema, and warns if it is malformed. With a NULL schema, looks for
 *  the type's files, and warns if they differ from `hash`. */
const struct apus_type *catalog_from_ros(struct catalog *catalog, const char *name,
					 const char *schema, const char *hash);
/** Looks in the --idl files. */
const struct apus_type *catalog_from_files(struct catalog *catalog, const char *name);

/** Whether untrusted IDL text can be compiled without reading any other file. */
bool catalog_is_self_contained(const char *idl);
/** The ROS definitions that a type comes from, or NULL. */
const struct apus_ros_types *catalog_ros_types_of(const struct catalog *catalog,
						  const struct apus_type *type);

/** Whether a sample is one of the type. A built-in type that was chosen by name may not be. */
bool type_fits(const struct apus_type *type, const struct apus_raw_sample *sample);

#endif
