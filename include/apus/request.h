/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Request and reply over two topics. A reply names its request by the related sample identity, so
 * the types need no correlation field. A service can have any number of requesters, and each one
 * receives only its own replies. docs/guides/request-reply.md has an example.
 *
 * A request ends with its reply, with APUS_ETIMEDOUT at its deadline, or with APUS_ELOST once the repliers that
 * could have it have gone. A replier is not handed a request that is known to have expired. After either error
 * the request may still have been executed.
 *
 * Thread rule: one thread at a time for each requester. One thread at a time may receive from a
 * replier, while any threads send. With declared limits only the constructors allocate.
 * Destroy requesters and repliers
 * before their participant. A time-out of 0 polls, and APUS_INFINITE_NS waits for ever. Every call
 * that waits can return APUS_EDEADLK on a worker's thread, and APUS_ECLOSED after fork().
 */
#ifndef APUS_REQUEST_H
#define APUS_REQUEST_H

#include <apus/identity.h>
#include <apus/user_data.h>

#ifdef __cplusplus
extern "C" {
#endif

struct apus_requester;
struct apus_replier;

/* ---- requesters ---- */

/**
 * Creates a requester of the service `name`, with a writer for requests and a reader for replies.
 * Both options need `size`, `type` and the same `worker_idx`. A NULL `topic` means NAME_Request or
 * NAME_Reply, and a NULL `qos` means reliable, volatile and KEEP_ALL. `max_pending` limits the open
 * requests; it can be up to 65,536, and 0 means 1,024. Any thread.
 *
 * Returns as apus_writer_new() and apus_reader_new(); APUS_EQOS for coherent access; and APUS_EINVAL for
 * sole_reader, last_value, resume and the options about stores, streams and raw readers.
 */
APUS_API int apus_requester_new(struct apus_participant *participant, const char *name,
				const struct apus_writer_options *requests,
				const struct apus_reader_options *replies, uint32_t max_pending,
				struct apus_requester **requester_out);
/** Deletes a requester and its endpoints. NULL is allowed. */
APUS_API void apus_requester_destroy(struct apus_requester *requester);
/** Waits until a replier is matched on both topics. No replier gets a request that was sent before.
 *  Returns 0 or APUS_ETIMEDOUT. */
APUS_API int apus_requester_wait_replier(struct apus_requester *requester, int64_t timeout_ns);

/** Lists up to `max` repliers that are matched on both topics, by the GUIDs of their writers.
 *  Returns how many there are, APUS_EINVAL or APUS_ECLOSED. Any thread. */
APUS_API int apus_requester_repliers(struct apus_requester *requester,
				     struct apus_guid *writers_out, uint32_t max);

/**
 * Also accepts replies without a related identity, for repliers that name the request in the payload.
 * `correlate` returns the sequence number of the request, or 0 if the reply is for another requester.
 * It may run under the worker lock on any thread, so it must not call into the library.
 * Returns 0, APUS_EINVAL or APUS_ECLOSED.
 */
APUS_API int apus_requester_set_correlator(struct apus_requester *requester,
					   int64_t (*correlate)(void *user, const void *payload,
								size_t payload_bytes),
					   void *user);

/** How to send one request. Zero-initialise, and set `size` to sizeof(options). */
struct apus_request_options {
	size_t size;
	int64_t timeout_ns; /**< from the start of the call to the request's deadline; 0: none */
	/** Only this one of apus_requester_repliers() gets the request; NULL: all do. */
	const struct apus_guid *replier;
	void *user; /**< comes back with the request's end */
};

/** How a request has ended. The times are monotonic. */
struct apus_request_result {
	int64_t seq;
	void *user;
	/** 0 with a reply; APUS_ETIMEDOUT, APUS_ELOST, or why the reply cannot be deserialised. */
	int code;
	struct apus_guid replier; /**< that has replied; else the named one, or all zero */
	int64_t sent_time_ns, end_time_ns;
};

/**
 * Waits for a replier, sends a request and waits for the first reply to it, all within the time-out, which is also
 * the request's deadline. What `*reply_out` holds by pointer is valid until the requester's next call.
 * Returns 0, APUS_ETIMEDOUT, APUS_ELOST, or an error of the calls below.
 */
APUS_API int apus_requester_call(struct apus_requester *requester, const void *request,
				 void *reply_out, int64_t timeout_ns);
/** The same with options, which may be NULL. It does not wait for the match of a replier that it names. */
APUS_API int apus_requester_call_with(struct apus_requester *requester, const void *request,
				      void *reply_out, const struct apus_request_options *options);

/**
 * Sends a request, which stays open until its end is received or it is cancelled. Only matched
 * repliers get it; see apus_requester_wait_replier().
 * Returns its sequence number (from 1), APUS_ELIMIT (max_pending), or an error of apus_write().
 */
APUS_API int64_t apus_requester_send(struct apus_requester *requester, const void *request);
/** The same with options, which may be NULL. A request that names a replier fails with APUS_ENOENT if that is not
 *  matched, and with APUS_EQOS unless the requests are volatile. */
APUS_API int64_t apus_requester_send_with(struct apus_requester *requester, const void *request,
					  const struct apus_request_options *options);
/** As apus_requester_send() for a serialised request, as apus_write_cdr(). */
APUS_API int64_t apus_requester_send_cdr(struct apus_requester *requester, const void *payload,
					 size_t payload_bytes);
/** The same with an encoder, as apus_write_encoded(). */
APUS_API int64_t apus_requester_send_encoded(struct apus_requester *requester,
					     const struct apus_encoder *encoder);
/**
 * Waits for the end of the open request `seq`, or of any open request if `seq` is 0, and closes that request.
 * If `result_out->code` is 0, `*reply_out` has the first reply, as above. A later reply is discarded.
 * Returns 0, APUS_ETIMEDOUT (no request has ended), APUS_ENOENT (`seq` is not open), APUS_ELIMIT (the reader's
 * max_samples, by default 1,024, limits the replies that wait in front of it), or an error of apus_take().
 */
APUS_API int apus_requester_next(struct apus_requester *requester, int64_t seq, void *reply_out,
				 struct apus_request_result *result_out, int64_t timeout_ns);
/** The same, but lends the reply. Give it back with apus_return() on apus_requester_reader(). */
APUS_API int apus_requester_next_sample(struct apus_requester *requester, int64_t seq,
					struct apus_sample *reply_out,
					struct apus_request_result *result_out, int64_t timeout_ns);
/** As apus_requester_next(), but returns the sequence number of the request, or the code of its result. */
APUS_API int64_t apus_requester_receive(struct apus_requester *requester, int64_t seq,
					void *reply_out, int64_t timeout_ns);
/** The same, but lends the reply. */
APUS_API int64_t apus_requester_receive_sample(struct apus_requester *requester, int64_t seq,
					       struct apus_sample *reply_out, int64_t timeout_ns);
/** The sequence number of the oldest open request; 0 if none is open, or APUS_EINVAL. */
APUS_API int64_t apus_requester_oldest(const struct apus_requester *requester);
/** Closes a request and discards its reply. The replier is not told. Returns 0 or APUS_ENOENT. */
APUS_API int apus_requester_cancel(struct apus_requester *requester, int64_t seq);

/** The requester's writer, for its GUID and statuses. The requester owns it. Any thread. */
APUS_API struct apus_writer *apus_requester_writer(const struct apus_requester *requester);
/** The requester's reader. To use it in a waitset or an event loop, receive with `seq` 0 and a
 *  time-out of 0 until that times out, and only then wait. It signals failed requests too. Do not take from it.
 *  Any thread. */
APUS_API struct apus_reader *apus_requester_reader(const struct apus_requester *requester);

/* ---- repliers ---- */

/** Says whom a reply is for. It can be copied and kept, to reply later or in another order. */
struct apus_request_id {
	struct apus_guid writer; /**< of the request */
	int64_t seq;             /**< of the request */
	struct apus_guid reader; /**< for the reply; all zero if the request named none */
};

/** Creates a replier from the options of its two endpoints. With a watch list, it answers only the requests for
 *  those keys. The rules and the errors are as for apus_requester_new(). */
APUS_API int apus_replier_new(struct apus_participant *participant, const char *name,
			      const struct apus_reader_options *requests,
			      const struct apus_writer_options *replies,
			      struct apus_replier **replier_out);
/** Deletes a replier and its endpoints. NULL is allowed. */
APUS_API void apus_replier_destroy(struct apus_replier *replier);

/**
 * Waits for the next request. What `*request_out` holds by pointer is valid until the next receive.
 * Returns 0, APUS_ETIMEDOUT, or an error of apus_take_next(); the replier stays usable.
 */
APUS_API int apus_replier_receive(struct apus_replier *replier, void *request_out,
				  struct apus_request_id *id_out, int64_t timeout_ns);
/** The id of a request that was taken from apus_replier_reader() directly. Any thread. */
APUS_API struct apus_request_id apus_request_id_of(const struct apus_sample_info *info);

/**
 * Sends a reply to its requester only. If that requester's reader is not matched yet, the call returns,
 * and the replier keeps the reply for timeout_ns or for 10 s, whichever is longer.
 * Returns 0, APUS_ENOENT (the requester has gone), APUS_ETIMEDOUT (its share of the history is full), or
 * another error of apus_write().
 */
APUS_API int apus_replier_send(struct apus_replier *replier, const struct apus_request_id *id,
			       const void *reply, int64_t timeout_ns);
/** The same for a serialised reply, as apus_write_cdr(). */
APUS_API int apus_replier_send_cdr(struct apus_replier *replier, const struct apus_request_id *id,
				   const void *payload, size_t payload_bytes, int64_t timeout_ns);
/** The same with an encoder, as apus_write_encoded(). */
APUS_API int apus_replier_send_encoded(struct apus_replier *replier,
				       const struct apus_request_id *id,
				       const struct apus_encoder *encoder, int64_t timeout_ns);

/** The replier's reader, for waitsets, listeners and takes. The replier owns it. Any thread. */
APUS_API struct apus_reader *apus_replier_reader(const struct apus_replier *replier);
/** The replier's writer, for its GUID and statuses. The replier owns it. Any thread. */
APUS_API struct apus_writer *apus_replier_writer(const struct apus_replier *replier);

/* ---- internal: both sides in one struct ----
 * For ServiceOptions in C++, the ROS plug-in and the store. Applications call the constructors above. */

/** Keeps requests open when their repliers have gone, as ROS 2 expects. NULL is allowed. */
APUS_API void apus_requester_outlive_repliers(struct apus_requester *requester);

/** A writer or a reader. The members mean the same as in their own options; leave the other kind's zero. */
struct apus_endpoint_options {
	const char *topic;
	const struct apus_type *type;
	const char *type_name;
	const struct apus_qos *qos;
	uint32_t worker_idx;
	struct apus_publisher *publisher;
	struct apus_subscriber *subscriber;
	uint32_t value_bytes;
	uint32_t loans;
	const char *filter_name;
	const char *filter_class;
	const char *filter_expression;
	const char *const *filter_parameters;
	uint32_t filter_parameter_count;
	struct apus_filter_error *filter_error;
};

/** Describes a service to both sides. Zero-initialise, then set the name and the two types. */
struct apus_service_options {
	/** The topics are NAME_Request and NAME_Reply, unless `request` and `reply` name others. */
	const char *name;
	/** The two endpoints. A NULL `qos` means reliable, volatile and KEEP_ALL. Both must have
	 *  the same worker_idx. */
	struct apus_endpoint_options request, reply;
	const struct apus_endpoint_data *request_data, *reply_data; /**< may be NULL */
	uint32_t max_pending; /**< requester: open requests, up to 65,536; 0 means 1,024 */
};

#ifdef __cplusplus
}
#endif

#endif
