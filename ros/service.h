/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What clients and servers of ROS services share. They are requesters and repliers (<apus/request.h>)
 * with ROS's names and a second layout.
 *
 * On Cyclone DDS, a header of 16 bytes precedes the fields: the client's id and a counter. On
 * Fast DDS, and between two Apus nodes, the related sample identity does that job. The wrong layout
 * can still decode, so the peer's vendor decides.
 */
#ifndef APUS_ROS_SERVICE_H
#define APUS_ROS_SERVICE_H

#include "ros/node.h"

#define APUS_ROS_ENCAPSULATION_BYTES 4
#define APUS_ROS_HEADER_BYTES        16

struct apus_ros_buffer {
	uint8_t *at;
	size_t bytes;
};

/** One end of a service. It has a requester or a replier. */
struct apus_ros_end {
	struct apus_ros_node *node;
	struct apus_requester *requester;
	struct apus_replier *replier;
	struct apus_writer *writer;
	struct apus_reader *reader;
	const struct apus_type *sent, *received;
	struct apus_ros_buffer payload, arena;
	uint32_t max_pending;
};

/** The options of both endpoints, and what they point to. */
struct apus_ros_end_options {
	struct apus_service_options service;
	struct apus_qos request, response;
};

/** A message behind its header. */
struct apus_ros_framed {
	struct apus_encoder encoder;
	const struct apus_encoder *fields;
	uint8_t header[APUS_ROS_HEADER_BYTES];
};

/** Expands the options of <apus/ros.h>. Returns NULL for NULL. */
const struct apus_service_options *
apus_ros_end_expand(const struct apus_ros_service_options *options, bool is_client,
		    struct apus_ros_end_options *out);
/** Opens a zeroed end. Close it after a failure, too. */
int apus_ros_end_open(struct apus_ros_end *end, struct apus_ros_node *node,
		      const struct apus_service_options *options, unsigned flags, bool is_client);
void apus_ros_end_close(struct apus_ros_end *end);
/** Serialises a message into the end's buffer, which the encoder then copies. */
int apus_ros_end_encode(struct apus_ros_end *end, const void *message,
			struct apus_encoder *encoder_out);
/** Decodes a message, and returns its loan. */
int apus_ros_end_decode(struct apus_ros_end *end, struct apus_ros_loan *loan, void *message_out);
/** Waits for a sample until a deadline. */
int apus_ros_end_wait(struct apus_ros_end *end, int64_t deadline);

/** The encoder of `framed`, whose other fields are set. */
const struct apus_encoder *apus_ros_frame(struct apus_ros_framed *framed);
/** Copies the header, as little-endian. False if the payload is too short to have one. */
bool apus_ros_read_header(const uint8_t *payload, size_t payload_bytes, uint8_t *header_out);

int64_t apus_ros_deadline(int64_t timeout_ns);
int64_t apus_ros_time_left(int64_t deadline);

#endif
