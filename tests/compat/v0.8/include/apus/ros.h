/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node of a ROS 2 graph, without ROS's libraries.
 *
 * A node owns one participant. Its publishers and subscriptions are ordinary writers and readers,
 * so all data calls of writers and readers apply to them. After a failure of a call of this
 * header, apus_ros_error() gives the cause. Any thread may call, unless a call says otherwise.
 */
#ifndef APUS_ROS_H
#define APUS_ROS_H

#include <apus/participant.h>
#include <apus/ros_types.h>

#ifdef __cplusplus
extern "C" {
#endif

struct apus_ros_node;
struct apus_ros_client;
struct apus_ros_service;

/** Zero-initialise, then set the name and what else is needed. Strings are copied. */
struct apus_ros_node_options {
	const char *name;
	const char *name_space; /**< NULL: "/" */
	const char *enclave;    /**< NULL: "/" */
	const char *distro;     /**< "humble", "jazzy", ...; NULL: ROS_DISTRO, or else "jazzy" */
	/** NULL: the defaults and the APUS_ variables. The call adds ROS's settings to it. */
	struct apus_config *config;
};

/**
 * Joins the domain and announces the node. ROS_DOMAIN_ID, ROS_LOCALHOST_ONLY,
 * ROS_AUTOMATIC_DISCOVERY_RANGE, ROS_STATIC_PEERS, ROS_DISCOVERY_SERVER and ROS_SUPER_CLIENT
 * decide the settings that nothing else has set.
 * Returns as apus_participant_create(); APUS_EINVAL also for a wrong name or variable.
 */
APUS_API int apus_ros_node_create(const struct apus_ros_node_options *options,
				  struct apus_ros_node **node_out);
/** Deletes the node with its publishers and subscriptions. Destroy its clients and services first.
 *  NULL is allowed. */
APUS_API void apus_ros_node_destroy(struct apus_ros_node *node);
/** The node's participant, which the node owns. */
APUS_API struct apus_participant *apus_ros_node_participant(const struct apus_ros_node *node);
/** Makes the name of a topic or service absolute: "scan" lies in the node's namespace, and "~/scan"
 *  below the node. Returns 0 or APUS_EINVAL. */
APUS_API int apus_ros_resolve(const struct apus_ros_node *node, const char *name,
			      char name_out[APUS_ROS_NAME_BYTES]);

/** The QoS profiles of ROS. */
enum apus_ros_profile {
	APUS_ROS_DEFAULT = 0,     /**< reliable, last 10; also that of services */
	APUS_ROS_SENSOR_DATA = 1, /**< best effort, last 5 */
	APUS_ROS_LATCHED = 2, /**< as /tf_static: transient local; sends last 1, keeps last 100 */
	APUS_ROS_PARAMETERS = 3, /**< reliable, last 1000 */
	APUS_ROS_ROSOUT = 4,     /**< reliable, transient local, last 1000, lifespan 10 s */
};

/** Fills `*qos_out` with a profile for a publisher or a subscription. It cannot fail. */
APUS_API void apus_ros_qos(enum apus_ros_profile profile, bool is_publisher,
			   struct apus_qos *qos_out);

/** Flags for creating endpoints. */
enum apus_ros_flag {
	APUS_ROS_DDS_NAME = 1,    /**< the name is not resolved, and gets no prefix */
	APUS_ROS_IGNORE_LOCAL = 2 /**< a subscription matches no publisher of its context */
};

/**
 * Creates a writer of the node. In the options, `topic` is a ROS name, and a NULL `qos` means
 * APUS_ROS_DEFAULT. ROS uses the USER_DATA, so leave that empty. `flags` is 0 or a mask of enum apus_ros_flag.
 * Returns as apus_writer_new() and apus_ros_type_hash().
 */
APUS_API int apus_ros_publisher_new(struct apus_ros_node *node,
				    const struct apus_writer_options *options, unsigned flags,
				    struct apus_writer **writer_out);
/** The same for a reader. It also fails as apus_reader_new(). */
APUS_API int apus_ros_subscription_new(struct apus_ros_node *node,
				       const struct apus_reader_options *options, unsigned flags,
				       struct apus_reader **reader_out);
/** Deletes a writer of the node and takes it out of the graph. A NULL writer is allowed. */
APUS_API void apus_ros_publisher_destroy(struct apus_ros_node *node, struct apus_writer *writer);
/** The same for a reader. */
APUS_API void apus_ros_subscription_destroy(struct apus_ros_node *node, struct apus_reader *reader);

/** The DDS topic on which each participant lists its nodes. */
#define APUS_ROS_GRAPH_TOPIC "ros_discovery_info"

/** Adds the type of that topic to a set that lacks it, with Gids of 24 bytes (Humble) or of 16.
 *  Thread rule, ownership and results are those of apus_ros_types_add(). */
APUS_API int apus_ros_graph_type(struct apus_ros_types *types, uint32_t gid_bytes,
				 const struct apus_type **type_out);

/* ---- services ---- */

/*
 * One thread at a time uses a client or a service. Their calls may allocate. The strings and
 * sequences of a received message are valid until the next one is received. Cyclone DDS and
 * Fast DDS lay requests out differently; the vendor of the peer decides which layout is used.
 */

/** Zero-initialise, then set the name and both types, which must outlive the node. */
struct apus_ros_service_options {
	const char *name; /**< a ROS name */
	const struct apus_type *request;
	const struct apus_type *response;
	uint32_t
		depth; /**< requests and responses that are kept; 0: 100, and a server keeps all requests */
};

/** Says whom to answer. Its fields are the library's. */
struct apus_ros_request_id {
	struct apus_guid client;
	int64_t seq;
	uint8_t header[16];
	int layout;
};

/** Creates a server. Returns as apus_ros_publisher_new(). */
APUS_API int apus_ros_service_create(struct apus_ros_node *node,
				     const struct apus_ros_service_options *options,
				     struct apus_ros_service **service_out);
/** Deletes a server. NULL is allowed. */
APUS_API void apus_ros_service_destroy(struct apus_ros_service *service);
/** The reader of the requests, for apus_reader_fd() and waitsets. The service owns it. */
APUS_API struct apus_reader *apus_ros_service_reader(const struct apus_ros_service *service);
/**
 * Takes the next request, waiting up to timeout_ns. Returns 0, APUS_ETIMEDOUT or APUS_ENOMEM; or,
 * having dropped one request, APUS_EENCODING (malformed) or APUS_ENOTSUP (of an unknown vendor).
 */
APUS_API int apus_ros_service_take(struct apus_ros_service *service, void *request_out,
				   struct apus_ros_request_id *id_out, int64_t timeout_ns);
/** Answers a request; in any order. The response to a client that has left is dropped.
 *  Returns as apus_write(). */
APUS_API int apus_ros_service_respond(struct apus_ros_service *service,
				      const struct apus_ros_request_id *id, const void *response);

/** Creates a client. Returns as apus_ros_publisher_new(). */
APUS_API int apus_ros_client_create(struct apus_ros_node *node,
				    const struct apus_ros_service_options *options,
				    struct apus_ros_client **client_out);
/** Deletes a client. NULL is allowed. */
APUS_API void apus_ros_client_destroy(struct apus_ros_client *client);
/** The reader of the responses, for apus_reader_fd() and waitsets. The client owns it. */
APUS_API struct apus_reader *apus_ros_client_reader(const struct apus_ros_client *client);
/**
 * Waits up to timeout_ns for a server, and sends a request. Returns the request's number (from 1),
 * APUS_ETIMEDOUT, an error of apus_write(), or APUS_ENOTSUP if the servers need different layouts
 * or one is of an unknown vendor. After a failure nothing was sent.
 */
APUS_API int64_t apus_ros_client_send(struct apus_ros_client *client, const void *request,
				      int64_t timeout_ns);
/** Takes the first response to any request of this client, waiting up to timeout_ns. Returns the number of its
 *  request, APUS_ETIMEDOUT, APUS_EENCODING or APUS_ENOMEM. */
APUS_API int64_t apus_ros_client_take(struct apus_ros_client *client, void *response_out,
				      int64_t timeout_ns);
/** Sends a request and waits for its response, up to timeout_ns in all. Drops responses to earlier
 *  requests. Returns 0, or an error of the two calls above. */
APUS_API int apus_ros_call(struct apus_ros_client *client, const void *request, void *response_out,
			   int64_t timeout_ns);

#ifdef __cplusplus
}
#endif

#endif
