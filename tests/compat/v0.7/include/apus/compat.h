/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Superseded constructors. They keep working, but each offers only some features. New programs call
 * apus_writer_new(), apus_reader_new(), apus_raw_reader_new(), apus_ros_publisher_new() and
 * apus_ros_subscription_new(), whose options combine. Any thread may call.
 */
#ifndef APUS_COMPAT_H
#define APUS_COMPAT_H

#include <apus/reader.h>
#include <apus/writer.h>

#ifdef __cplusplus
extern "C" {
#endif

struct apus_raw_handler; /* <apus/raw.h> */
struct apus_raw_reader;  /* <apus/raw.h> */
struct apus_ros_node;    /* <apus/ros.h> */

/* ---- options ---- */

/** The options of the older constructors, and of the two topics in struct apus_service_options.
 *  Zero-initialise, then set topic, type and what else is needed. */
struct apus_endpoint_options {
	const char *topic;            /**< 1…255 bytes; copied */
	const struct apus_type *type; /**< must outlive the participant */
	const char *type_name;        /**< registered name; NULL = type->name */
	const struct apus_qos *qos;   /**< NULL = the defaults; copied */
	uint32_t worker_idx;          /**< the worker that owns the endpoint; default 0 */
	/** Writers, readers: the group to join, or NULL. Same participant and worker; the QoS is silent about
	 *  presentation or says what the group says (else APUS_EINVAL). See <apus/group.h>. */
	struct apus_publisher *publisher;
	struct apus_subscriber *subscriber;

	uint32_t
		value_bytes; /**< readers: arena for what one value holds by pointer (unbounded strings,
			       *   sequences, optional and external members), see apus_take_next().
			       *   0: it follows use; with memory.growth = off it has 64 KiB */
	uint32_t
		loans; /**< writers: samples apus_loan() lends at a time, up to 65536; 0: none. Types
			 *   that it cannot lend: APUS_ENOTSUP */

	/* Readers only: a content filter, or NULL. */
	const char
		*filter_name; /**< name of the filtered topic; NULL = "<topic>_filtered" + number */
	/** NULL: the built-in "DDSSQL", else one registered before (<apus/filter_class.h>); for good. */
	const char *filter_class;
	const char *filter_expression; /**< see <apus/filter.h> */
	const char *const *filter_parameters;
	uint32_t filter_parameter_count;
	struct apus_filter_error
		*filter_error; /**< out, may be NULL: where and why it does not compile */
};

/** The options of a writer from the older struct. Any thread. */
static inline struct apus_writer_options
apus_writer_options_of(const struct apus_endpoint_options *o)
{
	struct apus_writer_options options;

	__builtin_memset(&options, 0, sizeof(options));
	options.size = sizeof(options);
	options.topic = o->topic;
	options.type = o->type;
	options.type_name = o->type_name;
	options.qos = o->qos;
	options.publisher = o->publisher;
	options.worker_idx = o->worker_idx;
	options.loans = o->loans;
	return options;
}

/** The same for a reader. */
static inline struct apus_reader_options
apus_reader_options_of(const struct apus_endpoint_options *o)
{
	struct apus_reader_options options;

	__builtin_memset(&options, 0, sizeof(options));
	options.size = sizeof(options);
	options.topic = o->topic;
	options.type = o->type;
	options.type_name = o->type_name;
	options.qos = o->qos;
	options.subscriber = o->subscriber;
	options.worker_idx = o->worker_idx;
	options.value_bytes = o->value_bytes;
	options.filter_expression = o->filter_expression;
	options.filter_name = o->filter_name;
	options.filter_class = o->filter_class;
	options.filter_error = o->filter_error;
	options.filter_parameters = o->filter_parameters;
	options.filter_parameter_count = o->filter_parameter_count;
	return options;
}

/* ---- writers and readers ---- */

/**
 * Creates a writer. Returns 0, APUS_EINVAL (topic, type, worker), APUS_EQOS, APUS_ENOTSUP (a policy this
 * version cannot honour), APUS_ELIMIT (endpoints of the participant; or a type all of whose samples are of one size,
 * which is above max_sample_bytes), APUS_EPERM (the permissions forbid the topic), APUS_ENOMEM.
 * Endpoints that come and go
 * faster than the other participants acknowledge make it wait, for a second at most; then APUS_ELIMIT.
 */
APUS_API int apus_writer_create(struct apus_participant *participant,
				const struct apus_endpoint_options *options,
				struct apus_writer **writer_out);

/**
 * Creates a writer that sends to one reader only, to give that reader samples that the others have
 * already. The other readers discover the writer but never hear from it, so delete it soon.
 * Otherwise as apus_writer_create().
 */
APUS_API int apus_writer_create_for(struct apus_participant *participant,
				    const struct apus_endpoint_options *options,
				    const struct apus_guid *reader,
				    struct apus_writer **writer_out);

/** Creates a reader. Returns as apus_writer_create(), APUS_EFILTER with *options->filter_error,
 *  APUS_ENOENT for a filter class that is not registered, and
 *  APUS_EEXIST if another reader of the participant has the same filter_name for a different filter. */
APUS_API int apus_reader_create(struct apus_participant *participant,
				const struct apus_endpoint_options *options,
				struct apus_reader **reader_out);

/**
 * Creates a reader whose history stays a current last-value cache. When the owner of an instance
 * leaves, the reader gets the latest sample of the strongest standby. After a filter change it gets
 * the latest sample of each instance that now passes. See docs/reference/qos.md for the cost.
 *
 * Any thread. Returns as apus_reader_create(), and APUS_EINVAL with KEEP_ALL or coherent access.
 */
APUS_API int apus_reader_create_last_value(struct apus_participant *participant,
					   const struct apus_endpoint_options *options,
					   struct apus_reader **reader_out);

/**
 * The older form of the option `watch` in <apus/reader.h>, which combines with other features.
 * The reader gets only the samples whose `member` is one of `keys`. An empty list passes nothing.
 *
 * member: a path as in filters; NULL for the type's only key member. A sample must also pass the SQL filter
 * of the options, if any. apus_reader_set_filter() changes that filter and leaves the list alone.
 * Returns as apus_reader_create(). APUS_EFILTER also means that a key does not fit the member.
 */
APUS_API int apus_reader_create_watching(struct apus_participant *participant,
					 const struct apus_endpoint_options *options,
					 const char *member, const char *const *keys,
					 uint32_t key_count, struct apus_reader **reader_out);

/**
 * The older form of the option `resume`. `data` and `start` are copied, and may be NULL.
 * Returns as apus_reader_create_with_data(); APUS_EQOS for another QoS; APUS_EINVAL for a position that is damaged
 * or belongs to another topic. Any thread.
 */
APUS_API int apus_reader_create_resuming(struct apus_participant *participant,
					 const struct apus_endpoint_options *options,
					 const struct apus_endpoint_data *data,
					 const struct apus_start *start,
					 struct apus_reader **reader_out);

/** apus_writer_create() with data in the first announcement. `data` may be NULL. Also returns
 *  APUS_ELIMIT for a policy above APUS_ENDPOINT_DATA_BYTES_MAX. */
APUS_API int apus_writer_create_with_data(struct apus_participant *participant,
					  const struct apus_endpoint_options *options,
					  const struct apus_endpoint_data *data,
					  struct apus_writer **writer_out);

/** The same for apus_reader_create(). */
APUS_API int apus_reader_create_with_data(struct apus_participant *participant,
					  const struct apus_endpoint_options *options,
					  const struct apus_endpoint_data *data,
					  struct apus_reader **reader_out);

/** The same for a reader that matches no writer of its own participant. */
APUS_API int apus_reader_create_ignoring_own(struct apus_participant *participant,
					     const struct apus_endpoint_options *options,
					     const struct apus_endpoint_data *data,
					     struct apus_reader **reader_out);

/* ---- raw readers ---- */

/**
 * Creates a raw reader. The options are those of apus_reader_create(), without a subscriber or a
 * filter class; a filter needs the real type. Of the QoS, only the policies that decide matching,
 * max_sample_bytes and max_matches have an effect. The handler is copied, and may be called before
 * this call returns. Destroy the reader before its participant.
 * Returns as apus_reader_create(). Any thread.
 */
APUS_API int apus_raw_reader_create(struct apus_participant *participant,
				    const struct apus_endpoint_options *options,
				    const struct apus_raw_handler *handler,
				    struct apus_raw_reader **reader_out);

/** The same with data in the first announcement, as in apus_reader_create_with_data(). */
APUS_API int apus_raw_reader_create_with_data(struct apus_participant *participant,
					      const struct apus_endpoint_options *options,
					      const struct apus_endpoint_data *data,
					      const struct apus_raw_handler *handler,
					      struct apus_raw_reader **reader_out);

/** As apus_raw_reader_create_with_data(), for a reader that acknowledges only when it is told to. It
 *  announces its max_sample_bytes, for apus_writer_wait_stored(). Writers of its own worker do not wait. */
APUS_API int apus_raw_reader_create_deferred(struct apus_participant *participant,
					     const struct apus_endpoint_options *options,
					     const struct apus_endpoint_data *data,
					     const struct apus_raw_handler *handler,
					     struct apus_raw_reader **reader_out);

/* ---- ROS 2 ---- */

/**
 * Creates a writer of the node. In the options, `topic` is a ROS name, and a NULL `qos` means
 * APUS_ROS_DEFAULT. Returns as apus_writer_create() and apus_ros_type_hash().
 */
APUS_API int apus_ros_publisher_create(struct apus_ros_node *node,
				       const struct apus_endpoint_options *options,
				       struct apus_writer **writer_out);

/** The same for a reader. */
APUS_API int apus_ros_subscription_create(struct apus_ros_node *node,
					  const struct apus_endpoint_options *options,
					  struct apus_reader **reader_out);

/** apus_ros_publisher_create() with flags. */
APUS_API int apus_ros_publisher_create_with(struct apus_ros_node *node,
					    const struct apus_endpoint_options *options,
					    unsigned flags, struct apus_writer **writer_out);

/** apus_ros_subscription_create() with flags. */
APUS_API int apus_ros_subscription_create_with(struct apus_ros_node *node,
					       const struct apus_endpoint_options *options,
					       unsigned flags, struct apus_reader **reader_out);

#ifdef __cplusplus
}
#endif

#endif
