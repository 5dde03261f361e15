/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Event queues (docs/guides/event-queue.md). One call receives for many readers, and gives their samples as values,
 * in order of arrival. It is the quickest way to receive.
 *
 * A reader in a queue has no history. Its samples become events, as do its disposes, unregisters, matches and losses.
 * An event replaces no other. A reader that has max_samples events waiting is full, as a KEEP_ALL reader is.
 *
 * One thread at a time takes from a queue or waits for it. Any thread may add or delete readers meanwhile.
 * The events of a reader with declared limits need no allocation. <apus/core.h> has the rules for NULL handles and
 * for fork().
 */
#ifndef APUS_EVENT_QUEUE_H
#define APUS_EVENT_QUEUE_H

#include <apus/identity.h>
#include <apus/reader.h>

#ifdef __cplusplus
extern "C" {
#endif

struct apus_condition;
struct apus_datagram; /* <apus/udp.h> */
struct apus_event_queue;
struct apus_replier; /* these four: <apus/request.h> */
struct apus_requester;
struct apus_request_id;
struct apus_request_result;
struct apus_udp;

/** Later releases may add kinds, so ignore those that you do not know. */
enum apus_event_kind {
	APUS_EVENT_SAMPLE = 0,
	APUS_EVENT_DISPOSED = 1,
	APUS_EVENT_UNREGISTERED = 2,
	APUS_EVENT_WRITER_MATCHED = 3, /**< it precedes the writer's other events */
	APUS_EVENT_WRITER_GONE = 4,    /**< the match has ended */
	APUS_EVENT_LOST = 5, /**< samples are missing in front of the writer's next event */
	APUS_EVENT_REQUEST = 6,
	APUS_EVENT_REPLY = 7,          /**< `seq` is that of the request */
	APUS_EVENT_REQUEST_FAILED = 8, /**< likewise */
	APUS_EVENT_STORED =
		9, /**< `seq` is what apus_writer_commit_point() returns, which may be an error */
	APUS_EVENT_DATAGRAM = 10, /**< of a plain UDP port */
};

/** All that an event points to is valid until the queue's next take, even if its reader is deleted meanwhile. */
struct apus_event {
	/** The sample, request or reply, of the reader's type; NULL for any other kind. A large one of a fixed layout may lie in its
	 *  writer's memory, as that of apus_sample_image() does. */
	const void *value;
	void *user;   /**< as given to apus_event_queue_add() */
	void *source; /**< the reader, requester, replier, writer or UDP port */
	/** As in struct apus_sample_info. All zero for a loss that no single writer accounts for. */
	struct apus_guid writer;
	int64_t seq;               /**< of a sample, dispose or unregister; otherwise 0 */
	int64_t source_time_ns;    /**< wall clock of the writer; INT64_MIN if there is none */
	int64_t reception_time_ns; /**< monotonic */
	union {
		/** SAMPLE: the sample that it answers, or NULL. */
		const struct apus_sample_identity *related;
		/** DISPOSED, UNREGISTERED: a value of the reader's type, in which only the key members count. */
		const void *key;
		/** LOST: what the reader's status of lost samples has grown by. */
		uint64_t lost_count;
		/** REQUEST: for apus_replier_send(). Copy it to reply after the next take. */
		const struct apus_request_id *request;
		/** REPLY, REQUEST_FAILED: how the request has ended, with the caller's pointer. */
		const struct apus_request_result *result;
		/** DATAGRAM: as from apus_udp_receive(), so apus_datagram_group() applies. */
		const struct apus_datagram *datagram;
	};
	uint32_t kind;     /**< enum apus_event_kind */
	uint32_t reserved; /**< the library's */
};

/**
 * Creates an empty queue, which lives until apus_event_queue_destroy() or the end of its participant. Any thread.
 * A queue serves one worker: that of its first reader, or worker 0 if it is waited for before it has one.
 * Returns 0, APUS_EINVAL, APUS_ENOMEM, APUS_EIO (no descriptor left) or APUS_ECLOSED.
 */
APUS_API int apus_event_queue_create(struct apus_participant *participant,
				     struct apus_event_queue **queue_out);

/** Deletes a queue, and ends its events. Delete its readers too, before or afterwards: they fill up, because nothing
 *  takes from them. No other call on the queue may be under way. NULL is allowed. */
APUS_API void apus_event_queue_destroy(struct apus_event_queue *queue);

/**
 * From now on the reader delivers to the queue, beginning with its present writers and the samples that it has. It
 * stays there until it is deleted, which drops the events that have not been taken. Its takes and reads fail.
 * Its filter, statuses and position work as before.
 * Any thread, but not beside a take of that reader. With several workers, the first call must not overlap another
 * call on the queue.
 * Returns 0, APUS_EEXIST (the reader is in a queue), APUS_EINVAL (it is of another participant or worker),
 * APUS_ENOTSUP (it is a raw reader, or has ordered access at group scope), APUS_ENOMEM or APUS_ECLOSED.
 */
APUS_API int apus_event_queue_add(struct apus_event_queue *queue, struct apus_reader *reader,
				  void *user);

/**
 * The same for a requester without open requests; it returns APUS_EINVAL for another. Each request then ends with
 * one REPLY or REQUEST_FAILED, unless apus_requester_cancel() has closed it before. Its calls and receives fail.
 * The thread that sends may be another than the one that takes.
 */
APUS_API int apus_event_queue_add_requester(struct apus_event_queue *queue,
					    struct apus_requester *requester, void *user);
/** As apus_event_queue_add() for a replier, whose receives then fail. A take leaves expired requests out. */
APUS_API int apus_event_queue_add_replier(struct apus_event_queue *queue,
					  struct apus_replier *replier, void *user);
/** As apus_event_queue_add() for a writer, which gets a STORED event when its commit point has advanced. One event
 *  may stand for several commits. It returns APUS_ENOENT if the writer is best-effort or below TRANSIENT. */
APUS_API int apus_event_queue_add_writer(struct apus_event_queue *queue, struct apus_writer *writer,
					 void *user);
/**
 * From now on a port of <apus/udp.h> delivers to the queue, until it is closed. What it has lent ends, and its receives
 * fail. Its datagrams wait in the port until a take or wait fetches them, so queue_length and apus_udp_dropped() apply.
 * The thread rule is that of apus_event_queue_add(). Returns 0, APUS_EEXIST (the port is in a queue), APUS_EINVAL (it is
 * of another participant or worker) or APUS_ECLOSED.
 */
APUS_API int apus_event_queue_add_udp(struct apus_event_queue *queue, struct apus_udp *udp,
				      void *user);

/**
 * Ends the events of the previous take, and lends the next ones, oldest first. Returns their number, which may be 0,
 * or APUS_EINVAL or APUS_ECLOSED. Only 0 means that none is left.
 * The call does not wait, and runs no listener. It receives from shared memory by itself, and polls a driven worker
 * that the application does not poll. The application holds no lock while it works on the events, so it may write.
 */
APUS_API int apus_event_queue_take(struct apus_event_queue *queue,
				   const struct apus_event **events_out);

/** Waits until a take would return events, up to timeout_ns, as apus_reader_wait() does. The events of the previous
 *  take stay valid. Returns 0, APUS_ETIMEDOUT, APUS_EDEADLK (on a worker's thread), APUS_EINVAL or APUS_ECLOSED. */
APUS_API int apus_event_queue_wait(struct apus_event_queue *queue, int64_t timeout_ns);

/** A descriptor for poll(), epoll and io_uring, which is readable while a take may have work. Take until that
 *  returns 0. It includes a driven worker's descriptor, so a loop needs no other. The queue owns it.
 *  The thread rule is that of a take. Returns it, or APUS_EIO, APUS_EINVAL or APUS_ECLOSED. */
APUS_API int apus_event_queue_fd(struct apus_event_queue *queue);

/** A condition of <apus/waitset.h> that is true while a take would return events. Any thread.
 *  The caller frees it with apus_condition_destroy(). Returns 0, APUS_EINVAL, APUS_ENOMEM or APUS_ECLOSED. */
APUS_API int apus_event_queue_condition(struct apus_event_queue *queue,
					struct apus_condition **condition_out);

#ifdef __cplusplus
}
#endif

#endif
