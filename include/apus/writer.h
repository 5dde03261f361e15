/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writers. Most programs need only apus_writer_new(), apus_writer_wait_matched(), apus_write() and
 * apus_writer_wait_acked().
 *
 * Any thread may call, unless a call says otherwise, but not while another thread destroys the writer.
 * A write runs in the caller's thread and holds the worker's lock, unless send.thread = worker.
 * A data call allocates only while the history grows, which declared limits prevent.
 * <apus/core.h> has the rules for NULL handles and for fork().
 */
#ifndef APUS_WRITER_H
#define APUS_WRITER_H

#include <apus/qos.h>
#include <apus/type.h>

#ifdef __cplusplus
extern "C" {
#endif

struct apus_endpoint_data; /* <apus/user_data.h> */
struct apus_participant;   /* <apus/participant.h> */
struct apus_publisher;     /* <apus/group.h> */
struct apus_writer;

/* ---- the usual calls ---- */

/**
 * How to create a writer. Set `size`, `topic` and `type`; an option that is zero has its default.
 * Options combine unless their comments say otherwise. Later releases append options, and `size` tells the
 * library which ones a program knows. The library copies all that the options point to, except the type.
 */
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

/**
 * Creates a writer, which lives until apus_writer_destroy() or the end of its participant.
 * Any thread; allocates. The call waits up to a second if peers lag behind in discovery.
 * Returns 0, APUS_EINVAL, APUS_EQOS, APUS_ENOTSUP (a policy or option that this library cannot honour),
 * APUS_ELIMIT, APUS_EPERM (the permissions forbid the topic), APUS_ENOMEM or APUS_ECLOSED.
 */
APUS_API int apus_writer_new(struct apus_participant *participant,
			     const struct apus_writer_options *options,
			     struct apus_writer **writer_out);

/** Waits until at least `count` readers are matched. Within the timeout, it then gives new best-effort
 *  readers up to 500 ms to discover this writer, and to answer the probes of their path.
 *  Returns 0, APUS_ETIMEDOUT or APUS_EDEADLK. */
APUS_API int apus_writer_wait_matched(struct apus_writer *writer, uint32_t count,
				      int64_t timeout_ns);

/**
 * Writes one sample (the in-memory image of the writer's type).
 * A reliable KEEP_ALL writer whose history is full waits up to max_blocking_ns. So does any reliable writer at
 * max_instances while a reader has not acknowledged an unregistered instance.
 * With the setting send.thread = worker the sample is queued. APUS_ENOMEM, and APUS_ELIMIT for too many
 * instances, then report an earlier sample that the worker has dropped; the call writes nothing.
 * Returns 0, APUS_EENCODING (a string or sequence beyond its bound), APUS_ELIMIT (sample too large, or too
 * many instances), APUS_ENOMEM (the history cannot grow), APUS_EINVAL (no sample), APUS_ETIMEDOUT,
 * APUS_EDEADLK (would wait inside a callback), APUS_ECLOSED.
 */
APUS_API int apus_write(struct apus_writer *writer, const void *sample);

/** Waits until every matched reliable reader has acknowledged all samples written before the call.
 *  A reader that is deleted meanwhile is not waited for. Returns 0, APUS_ETIMEDOUT, APUS_EDEADLK, or
 *  APUS_ELOST in place of 0 if a reader died with unacknowledged samples, or samples were dropped for an
 *  unresponsive reader. Each loss is reported once. */
APUS_API int apus_writer_wait_acked(struct apus_writer *writer, int64_t timeout_ns);

/** Deletes a writer and announces its end; it unregisters nothing. It first waits for acknowledgements and for
 *  a full socket, and warns if it gives up: 500 ms after its reliable readers' last progress, or 3 s (KEEP_ALL: the lease) if they still
 *  answer, or after `writer.linger` if that is set. On a worker's own thread it does not wait. A new
 *  TRANSIENT or PERSISTENT writer also waits for a store: until it is 2 s old, or 6 s with discovery.servers. */
APUS_API void apus_writer_destroy(struct apus_writer *writer);

/* ---- batches ---- */

/**
 * Writes `count` samples (an array of in-memory images) as a batch, with one source time: what one call
 * after another costs is paid once, and small samples share datagrams.
 * A reliable KEEP_ALL writer whose history is full waits up to max_blocking_ns in all.
 * Returns how many were written, in order; fewer than `count` if one was refused, for which alone the next
 * call gives the error. If the first was refused: that error, as apus_write(). A `count` of 0 is APUS_EINVAL.
 */
APUS_API int apus_write_many(struct apus_writer *writer, const void *samples, uint32_t count);

/**
 * Sends what a batch (qos batch_bytes) or packing still holds. Returns 0, APUS_ECLOSED. Any thread.
 * On return the kernel or the NIC has the datagrams, and readers in shared memory have mapped the writer's log.
 * For that, a flush waits up to max_blocking_ns and writer.linger. It waits for a slow path or a full reader only
 * if a write would, and never for a reader that never blocks. The writer warns once of samples that a flush
 * leaves behind (docs/reference/reliability.md). A flush also waits for SQPOLL's thread, the I/O daemon or a DPDK
 * device to take the datagrams, and warns if 0.2 s do not suffice. A suspended publisher sends nothing.
 * A flush is no acknowledgement: before _exit(), only apus_writer_wait_acked() covers loss and full readers.
 * With send.thread = worker it first moves the queued samples into the history, and can wait and
 * fail as apus_write() does.
 */
APUS_API int apus_writer_flush(struct apus_writer *writer);

/* ---- ending an instance, and other ways to write ---- */

/** As a source time: the writer reads the wall clock. */
#define APUS_TIME_NOW INT64_MIN

/** Marks the instance of `sample` as disposed. Errors as apus_write(). */
APUS_API int apus_dispose(struct apus_writer *writer, const void *sample);

/** Ends this writer's registration of the instance (and disposes it if autodispose). Errors as apus_write(). */
APUS_API int apus_unregister(struct apus_writer *writer, const void *sample);

/** How a sample ends or begins, for apus_write_as(). */
enum apus_change {
	APUS_ALIVE = 0,
	APUS_DISPOSE = 1,
	APUS_UNREGISTER = 2,
	APUS_DISPOSE_UNREGISTER = 3
};

/** Like apus_write(), for a change of instance state: only the key members of `sample` matter unless
 *  kind is APUS_ALIVE. source_time_ns: wall clock ns, or APUS_TIME_NOW.
 *  In new code, call the more general apus_write_with(). */
APUS_API int apus_write_as(struct apus_writer *writer, const void *sample, enum apus_change kind,
			   int64_t source_time_ns);

/** Like apus_write_as(), for a change that answers the sample `related_seq` (> 0) of `related_writer`
 *  (PID_RELATED_SAMPLE_IDENTITY): a reader can select by it.
 *  In new code, call the more general apus_write_with(). */
APUS_API int apus_write_related(struct apus_writer *writer, const void *sample,
				enum apus_change kind, int64_t source_time_ns,
				const struct apus_guid *related_writer, int64_t related_seq);

/** Writes an already serialised sample (CDR with encapsulation header, either byte order). Errors as
 *  apus_write(); APUS_EENCODING also if it is no sample of the type, or in another representation than the
 *  writer offers (the first of its QoS): its readers may not understand that.
 *  In new code, call the more general apus_write_cdr_with(). */
APUS_API int apus_write_cdr(struct apus_writer *writer, const void *payload, size_t payload_bytes);

/* ---- loans: writing without a copy ---- */

/**
 * Lends a sample to fill in place: memory of the writer's, for the in-memory image of its type, that holds whatever was
 * there before; every member is to be written. It becomes the sample by apus_write_loaned(), without a copy, and is the
 * caller's until then. Any thread may fill it; nothing else of the writer waits for that. Deleting the writer ends all
 * loans. Types whose memory image is their CDR image only: plain_xcdr1 or plain_xcdr2, as the representation the
 * writer offers has it.
 * Returns 0, APUS_ENOTSUP (another type), APUS_ELIMIT (as many are lent as its options say), APUS_ECLOSED.
 */
APUS_API int apus_loan(struct apus_writer *writer, void **sample_out);

/**
 * Loans the room for the elements of 1 to 8 sequences of the caller's own `sample`, such as the pixels
 * of an image. Set all other members and each sequence's `length` first. The call overwrites each `data`
 * with a pointer into the payload. Fill the elements, then pass `sample` to apus_write_loaned() or
 * apus_discard_loan(), after which those pointers are invalid. Members may change meanwhile, and a
 * loaned sequence may be empty or shrink, but not grow. If a change moves loaned elements, the write copies them.
 * Any thread. Returns 0; APUS_EINVAL if a sequence is not in the sample, or the sample has a loan;
 * APUS_ENOTSUP unless the elements are numbers or unpadded structs of numbers, and aligned in the payload;
 * APUS_ELIMIT (`loans`, max_sample_bytes), APUS_EENCODING, APUS_ENOMEM or APUS_ECLOSED.
 */
APUS_API int apus_loan_sequences(struct apus_writer *writer, void *sample,
				 struct apus_sequence *const *sequences, uint32_t count);

/**
 * Writes a loaned sample and ends the loan. Shared-memory readers may use it in place (shm.lend).
 * Returns as apus_write(), and APUS_EINVAL if it is not lent or has outgrown its loan. Refused, the sample stays lent.
 */
APUS_API int apus_write_loaned(struct apus_writer *writer, void *sample);

/** Gives a lent sample back unwritten. Returns 0, APUS_EINVAL (not lent), APUS_ECLOSED. */
APUS_API int apus_discard_loan(struct apus_writer *writer, void *sample);

/* ---- stores ---- */

/** The most stores that a writer can wait for. */
#define APUS_STORES_MAX 16

/**
 * Waits until a store has synced all samples written before the call to its disk, or as many stores as the
 * writer's option `stores` says. A new writer first waits for a store to match it. Returns 0; APUS_ENOENT if no
 * store has matched the writer, or the writer is best-effort or below TRANSIENT; APUS_ELOST if its stores have
 * all left or died, and once if its full history has dropped an unregistered instance that they lack;
 * APUS_ELIMIT, once, if a sample was too large for them; APUS_EEXIST
 * if the writer's stream has other samples under its numbers; APUS_ETIMEDOUT, APUS_EDEADLK, APUS_EINVAL or
 * APUS_ECLOSED. Any thread.
 */
APUS_API int apus_writer_wait_stored(struct apus_writer *writer, int64_t timeout_ns);

/**
 * Gives the highest number up to which that many stores have synced this writer's changes, without waiting. It is a
 * stream's number, or else the sequence number that apus_write_with() returns. It is 0 at first, and never falls.
 * From the first call on, the writer keeps what absent stores lack, as after apus_writer_wait_stored().
 * Fails with APUS_ENOENT (best-effort or below TRANSIENT), APUS_EINVAL or APUS_ECLOSED. Fails with APUS_ELIMIT or
 * APUS_ELOST for a change that the stores cannot get, until apus_writer_wait_stored() has reported that.
 * Fails with APUS_EEXIST if stores with other samples under the stream's numbers leave too few others. Any thread.
 */
APUS_API int64_t apus_writer_commit_point(struct apus_writer *writer);

/* ---- properties ---- */

/** Number of readers matched now. A volatile reliable reader of another process counts once it has
 *  answered, and a reader in shared memory once it has mapped the log: from then on every sample
 *  written is for it. Any thread. The first call may allocate, and wait for running processes to
 *  map their logs. */
APUS_API uint32_t apus_writer_matched(const struct apus_writer *writer);

/** GUID of the writer. */
APUS_API struct apus_guid apus_writer_guid(const struct apus_writer *writer);

/** Name of the topic it writes; lives as long as the writer. */
APUS_API const char *apus_writer_topic(const struct apus_writer *writer);

/** The QoS as it is, with what creation completed. names_out (room for `max` names) backs qos_out->partitions; the
 *  names stay valid until the endpoint's QoS or filter is changed. Returns 0, APUS_ELIMIT (more than `max`
 *  partitions), APUS_EINVAL, APUS_ECLOSED. */
APUS_API int apus_writer_qos(struct apus_writer *writer, struct apus_qos *qos_out,
			     const char **names_out, uint32_t max);

/**
 * Changes the QoS of a writer. `qos` is the whole QoS; what differs from the present one must be changeable:
 * deadline, latency budget, ownership strength, lifespan, partitions, autodispose, transport priority.
 * The writer is announced and matched again. Misses of the old deadline stay counted; the new period begins at
 * once where one was running, else with the next sample. Samples written keep their lifespan.
 * policy_out (may be NULL): the policy at fault, with APUS_EQOS and APUS_EIMMUTABLE.
 * Returns 0, APUS_EQOS, APUS_EIMMUTABLE (another policy differs), APUS_EINVAL, APUS_ELIMIT (not announced: the
 * history of discovery is full; call again), APUS_ENOMEM, APUS_ECLOSED. Refused, it changes nothing.
 */
APUS_API int apus_writer_set_qos(struct apus_writer *writer, const struct apus_qos *qos,
				 int *policy_out);

/** Changes the ownership strength the writer offers; readers follow it from the next sample on. Returns 0,
 *  APUS_EINVAL (shared ownership: it would have no effect), APUS_ECLOSED, APUS_ELIMIT (not announced: the history
 *  of discovery is full; call again). */
APUS_API int apus_writer_set_strength(struct apus_writer *writer, int32_t strength);

/**
 * Limits what the writer sends to the network, for all readers together; 0 removes the limit.
 * Repairs and the RTPS, UDP and IP headers count. Samples beyond the limit wait in the history, as
 * for a slow link. Readers in this participant or in shared memory are not slowed. Removing the
 * limit or destroying the writer sends what still waits.
 *
 * Any thread; does not allocate. Returns 0, APUS_EINVAL or APUS_ECLOSED.
 */
APUS_API int apus_writer_set_rate_limit(struct apus_writer *writer, uint64_t bytes_per_second);

/** Lets this writer drop the samples of a reader that has not answered for `after_ns`, when its history
 *  is full. With APUS_INFINITE_NS it keeps them. This replaces the setting `demote.after`. Any thread.
 *  Returns 0, APUS_EINVAL (after_ns is not positive) or APUS_ECLOSED. */
APUS_API int apus_writer_set_demote_after(struct apus_writer *writer, int64_t after_ns);

#ifdef __cplusplus
}
#endif

#endif
