/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Creating writers and readers. Features are options, and combine unless their comments say otherwise:
 *
 *   struct apus_reader_options options = {.size = sizeof(options), .topic = "Quotes", .type = &Quote_type};
 *
 * An option that is zero has its default. Later releases append options, and `size` tells the library
 * which ones a program knows. The calls copy all that the options point to, except the type.
 */
#ifndef APUS_OPTIONS_H
#define APUS_OPTIONS_H

#include <apus/raw.h>
#include <apus/resume.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The most stores that a writer can wait for. */
#define APUS_STORES_MAX 16

/** How to create a writer. */
struct apus_writer_options {
	size_t size;                           /**< sizeof this struct */
	const char *topic;                     /**< 1 to 255 bytes */
	const struct apus_type *type;          /**< must outlive the participant */
	const char *type_name;                 /**< the name on the wire; NULL: type->name */
	const struct apus_qos *qos;            /**< NULL: the defaults */
	const struct apus_endpoint_data *data; /**< USER_DATA, TOPIC_DATA and GROUP_DATA */
	struct apus_publisher *publisher;      /**< the group to join; see <apus/group.h> */
	uint32_t worker_idx;                   /**< the worker that owns the writer */
	uint32_t loans; /**< how many samples apus_loan() lends at a time, up to 65,536 */
	/** The writer sends to this reader only. Other readers discover the writer but get nothing.
	 *  A known reader of another topic is refused. */
	const struct apus_guid *sole_reader;

	/** A sample counts as stored when so many stores have synced it; 0: one. The history keeps it
	 *  until then. This and the next option need a reliable TRANSIENT or PERSISTENT writer. */
	uint32_t stores;
	/** No reader holds the writer up. A reader that falls behind gets the samples from a store if it
	 *  resumes or reads a stream. Any other reader counts them as lost. */
	bool waits_for_stores_only;
	/** The name that redundant writers share; see <apus/stream.h>. It excludes coherent access. */
	const char *stream;
};

/** The first keys of a watch list (<apus/watch.h>). An empty list passes nothing. */
struct apus_watch_list {
	const char *const *keys;
	uint32_t key_count;
	const char *member; /**< a path as in filters; NULL: the type's only key member */
};

/** How to create a reader. The first fields mean the same as for a writer. */
struct apus_reader_options {
	size_t size;
	const char *topic;
	const struct apus_type *type;
	const char *type_name;
	const struct apus_qos *qos;
	const struct apus_endpoint_data *data;
	struct apus_subscriber *subscriber;
	uint32_t worker_idx;
	uint32_t value_bytes; /**< the arena of apus_take_next(); 0: it follows use */

	const char *filter_expression;          /**< see <apus/filter.h> */
	const char *filter_name;                /**< of the filtered topic; NULL: generated */
	const char *filter_class;               /**< NULL: SQL; see <apus/filter_class.h> */
	struct apus_filter_error *filter_error; /**< receives why the filter does not compile */
	const char *const *filter_parameters;
	uint32_t filter_parameter_count;

	/** The history stays a current last-value cache across a failover, and across a change of the
	 *  filter or watch list. It needs KEEP_LAST and no coherent access. */
	bool last_value;
	bool ignores_own;  /**< the reader matches no writer of its own participant */
	bool never_blocks; /**< as apus_reader_set_never_block(), from the first announcement on */
	bool defers_acks;  /**< a raw reader acknowledges only when told to; see <apus/store.h> */

	/** Only samples with these keys pass, and they must pass the SQL filter too. */
	const struct apus_watch_list *watch;
	/** The reader resumes from a store at this place; <apus/resume.h> names the QoS for that.
	 *  It excludes last_value and ignores_own. A key added to its watch list gets no earlier samples. */
	const struct apus_start *resume;
	/** Not 0: a raw reader gets the replies to all clients, each number of a stream once, and stored
	 *  changes with their original identities. See apus_raw_sample_origin(). */
	size_t is_recorder;
};

/**
 * Creates a writer, which lives until apus_writer_destroy() or the end of its participant.
 * Any thread; allocates. The call waits up to a second if peers lag behind in discovery.
 * Returns 0, APUS_EINVAL, APUS_EQOS, APUS_ENOTSUP (a policy or option that this library cannot honour),
 * APUS_ELIMIT, APUS_EPERM (the permissions forbid the topic), APUS_ENOMEM or APUS_ECLOSED.
 */
APUS_API int apus_writer_new(struct apus_participant *participant,
			     const struct apus_writer_options *options,
			     struct apus_writer **writer_out);
/**
 * Creates a reader, which lives until apus_reader_destroy() or the end of its participant. Any thread.
 * Returns as apus_writer_new(), APUS_EFILTER (the filter, or a key of the watch list), APUS_ENOENT (the
 * filter class), or APUS_EEXIST (another reader has this filter_name for a different filter).
 */
APUS_API int apus_reader_new(struct apus_participant *participant,
			     const struct apus_reader_options *options,
			     struct apus_reader **reader_out);
/**
 * Creates a raw reader (<apus/raw.h>); destroy it before its participant. It has no history, so it takes
 * no subscriber, filter_class, last_value, watch or resume. The handler is copied, and may be called before
 * this call returns. Any thread. Returns as apus_reader_new().
 */
APUS_API int apus_raw_reader_new(struct apus_participant *participant,
				 const struct apus_reader_options *options,
				 const struct apus_raw_handler *handler,
				 struct apus_raw_reader **reader_out);

/** The options of a writer from the older struct, which services and ROS nodes take too. Any thread. */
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

#ifdef __cplusplus
}
#endif

#endif
