/* SPDX-License-Identifier: Apache-2.0 */
/* What a channel of a recording means in DDS: its names, QoS and type. */
#ifndef APUS_TOOLKIT_RECORDING_TRACK_H
#define APUS_TOOLKIT_RECORDING_TRACK_H

#include <apus/ros_types.h>

#include "toolkit/bag/folder.h"
#include "toolkit/mcap/reader.h"
#include "toolkit/capture/catalog.h"
#include "toolkit/capture/publication.h"

/** The messages of one writer or stream, or of one channel of another tool, in all files. */
struct track {
	struct track *next;
	struct publication publication;
	struct policy_data data;
	char *name;     /**< the topic as the file names it */
	char *writer;   /**< the GUID as text; "" if the file does not say */
	char *stream;   /**< likewise, of the redundant stream whose numbers the samples have */
	char *idl;      /**< a self-contained `omgidl` schema that has given no type, or NULL */
	char *encoding; /**< of the messages; DDS carries only "cdr" */
	char *schema_name, *schema_encoding; /**< "" without a schema */
	const struct apus_type *type;        /**< NULL: unknown */
	bool builtin_type;                   /**< the writer itself did not announce this type */
	bool is_ros;         /**< the file has the names of ROS, and not those on the wire */
	bool ros_type;       /**< the type comes from a schema or the files of ROS */
	bool is_unconverted; /**< the samples have the layout of Fast DDS */
	bool is_misread; /**< so the type that was found does not fit them, and `type` is NULL */
	bool bad_qos;    /**< the recorded QoS is malformed */
	char ros_hash[APUS_ROS_HASH_BYTES]; /**< as recorded; "" if unknown */
	uint32_t digest; /**< of what tells tracks apart, to find one among thousands */
	uint64_t sample_count, event_count; /**< as the index or the scan says */
	uint64_t end_count;
	/** Values that parts repeat from earlier ones. `sample_count` has those of the track's first part. */
	uint64_t carried_count;
	uint64_t first_carried_count, first_ns; /* of that part */
	int64_t read_seq;                       /* the highest that reading has passed */
	bool is_selected;                       /**< for the caller, like the next */
	void *user;
};

/** Where a channel comes from. */
struct track_origin {
	struct catalog *catalog; /**< NULL: the type is not wanted */
	const struct folder *folder;
	const char *profile; /**< of the file */
};

/** The track of a channel: an equal one of the list, or a new one at its end. NULL without memory. */
struct track *track_of(struct track **list, const struct track_origin *origin,
		       const struct mcap_channel *channel);
void track_free(struct track *track);

#endif
