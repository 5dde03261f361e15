/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Internal: this header serves the ROS plug-in. Applications do not need it.
 *
 * What a ROS client library needs beyond <apus/ros.h>: many nodes in one participant, services with any
 * QoS, and messages that the caller serialises. The rmw plug-in is built on this header.
 * Errors and thread rules are those of <apus/ros.h>. A type may be apus_type_opaque(), with a `type_name`.
 */
#ifndef APUS_ROS_CONTEXT_H
#define APUS_ROS_CONTEXT_H

#include <apus/request.h>
#include <apus/ros.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A participant, and the list of its nodes in the graph. */
struct apus_ros_context;

/** Zero-initialise, then set what is needed. The first three are as in apus_ros_node_options. */
struct apus_ros_context_options {
	const char *enclave;
	const char *distro;
	struct apus_config *config;
	const char *name;   /**< of the participant, if `config` is NULL */
	const char *domain; /**< NULL: ROS_DOMAIN_ID */
	/** As ROS_AUTOMATIC_DISCOVERY_RANGE, or "LOOPBACK" for ROS_LOCALHOST_ONLY. NULL: those variables. */
	const char *range;
	const char *static_peers; /**< NULL: ROS_STATIC_PEERS */
};

/** Joins the domain without a node. Returns as apus_ros_node_create(). */
APUS_API int apus_ros_context_create(const struct apus_ros_context_options *options,
				     struct apus_ros_context **context_out);
/** Deletes the context with its remaining nodes, publishers and subscriptions. NULL is allowed. */
APUS_API void apus_ros_context_destroy(struct apus_ros_context *context);
/** The participant, which the context owns. */
APUS_API struct apus_participant *
apus_ros_context_participant(const struct apus_ros_context *context);
/** The type of APUS_ROS_GRAPH_TOPIC in the context's distribution. The context owns it. */
APUS_API const struct apus_type *
apus_ros_context_graph_type(const struct apus_ros_context *context);
/** Serialises the context's own sample of that topic, also if its enclave may not publish it. Any thread.
 *  Returns the bytes written, APUS_ELIMIT (they do not fit), APUS_EINVAL or APUS_ENOMEM. */
APUS_API int apus_ros_context_graph_sample(struct apus_ros_context *context, void *payload_out,
					   size_t capacity_bytes);
/** Announces one more node. Destroy its endpoints before you pass it to apus_ros_node_destroy().
 *  Returns 0, APUS_EINVAL (a wrong name) or APUS_ENOMEM. */
APUS_API int apus_ros_context_add_node(struct apus_ros_context *context, const char *name,
				       const char *name_space, struct apus_ros_node **node_out);

/** The DDS topics of ROS. */
enum apus_ros_channel { APUS_ROS_TOPIC, APUS_ROS_REQUESTS, APUS_ROS_RESPONSES };

/** "rq/addRequest" for the requests of "/add". Returns topic_out. */
APUS_API const char *apus_ros_dds_topic(enum apus_ros_channel channel, const char *name,
					char topic_out[APUS_ROS_NAME_BYTES]);
/** The reverse. Returns the channel, or APUS_ENOENT if the topic is not one of ROS. */
APUS_API int apus_ros_topic_name(const char *topic, char name_out[APUS_ROS_NAME_BYTES]);

/* ---- services ---- */

/** A loaned request or response. Pass `sample` to apus_return() on the reader of its service or client. */
struct apus_ros_loan {
	struct apus_sample sample;
	uint32_t
		fields_offset; /**< where the fields begin in the payload; alignment counts from there */
};

/** apus_ros_service_create() with the options of both endpoints. `name` is a ROS name, and both need a
 *  `qos`. The call supplies the topics and the USER_DATA. Both endpoints also announce the USER_DATA of
 *  `request_data`, if that is a text `key=value;` of up to 127 bytes. */
APUS_API int apus_ros_service_create_with(struct apus_ros_node *node,
					  const struct apus_service_options *options,
					  unsigned flags, struct apus_ros_service **service_out);
/** apus_ros_service_take() without decoding or waiting. Returns 1, 0 if there is no request, or its errors. */
APUS_API int apus_ros_service_take_loan(struct apus_ros_service *service,
					struct apus_ros_loan *request_out,
					struct apus_ros_request_id *id_out);
/** apus_ros_service_respond() with an encoder of little-endian XCDR1. Any thread. */
APUS_API int apus_ros_service_respond_encoded(struct apus_ros_service *service,
					      const struct apus_ros_request_id *id,
					      const struct apus_encoder *response);

/** As apus_ros_service_create_with(), for a client. */
APUS_API int apus_ros_client_create_with(struct apus_ros_node *node,
					 const struct apus_service_options *options, unsigned flags,
					 struct apus_ros_client **client_out);
/** The writer of the requests, whose GUID identifies the client. The client owns it. Any thread. */
APUS_API struct apus_writer *apus_ros_client_writer(const struct apus_ros_client *client);
/** True if a server is matched in both directions. Any thread. */
APUS_API bool apus_ros_client_has_server(struct apus_ros_client *client);
/** apus_ros_client_send() with such an encoder. It does not wait: without a server the request is lost. */
APUS_API int64_t apus_ros_client_send_encoded(struct apus_ros_client *client,
					      const struct apus_encoder *request);
/** apus_ros_client_take() without decoding or waiting. Returns 0 if there is no response. */
APUS_API int64_t apus_ros_client_take_loan(struct apus_ros_client *client,
					   struct apus_ros_loan *response_out);

#ifdef __cplusplus
}
#endif

#endif
