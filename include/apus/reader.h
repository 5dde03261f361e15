/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Readers. Most programs need only apus_reader_new(), apus_reader_wait() and apus_take_next().
 * apus_take_many() is the fastest way to many small samples. apus_take() and apus_return() avoid a copy of large ones.
 *
 * Any thread may call, unless a call says otherwise, but not while another thread destroys the reader.
 * A take or read runs in the caller's thread and holds the worker's lock.
 * A data call allocates only while the history grows, which declared limits prevent.
 * <apus/core.h> has the rules for NULL handles and for fork().
 */
#ifndef APUS_READER_H
#define APUS_READER_H

#include <apus/filter.h>
#include <apus/qos.h>
#include <apus/type.h>

#ifdef __cplusplus
extern "C" {
#endif

struct apus_endpoint_data; /* <apus/user_data.h> */
struct apus_participant;   /* <apus/participant.h> */
struct apus_reader;
struct apus_sample;
struct apus_sample_info;
struct apus_select;
struct apus_start;        /* <apus/resume.h> */
struct apus_stream_range; /* the same */
struct apus_subscriber;   /* <apus/group.h> */
struct apus_watch_list;

/* ---- the usual calls ---- */

/** How to create a reader. The rules and the first fields are those of struct apus_writer_options. */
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

	/** The reader gets only these numbers of one stream. It implies `resume`, by default from the oldest sample. */
	const struct apus_stream_range *range;
	/** Not 0: the reader gets a sample only once `stores` stores have it on disk, and waits while fewer run.
	 *  It implies `resume` too. */
	uint32_t confirmed_only;
	uint32_t stores; /**< up to APUS_STORES_MAX; 0 means 1 */
};

/**
 * Creates a reader, which lives until apus_reader_destroy() or the end of its participant. Any thread.
 * Returns as apus_writer_new(), APUS_EFILTER (the filter, or a key of the watch list), APUS_ENOENT (the
 * filter class), or APUS_EEXIST (another reader has this filter_name for a different filter).
 */
APUS_API int apus_reader_new(struct apus_participant *participant,
			     const struct apus_reader_options *options,
			     struct apus_reader **reader_out);

/** Waits until the reader has samples, up to timeout_ns. The call sleeps, and runs a driven worker when that has
 *  work. After short waits it first polls shared memory for `wait.spin`.
 *  Returns 0, APUS_ETIMEDOUT, APUS_EDEADLK (on a worker's thread) or APUS_EIO (no descriptor). */
APUS_API int apus_reader_wait(struct apus_reader *reader, int64_t timeout_ns);

/**
 * Takes the next sample and deserialises it into `*value_out`, memory of the caller's as large as the
 * reader's type; nothing is lent. What the value holds by pointer is in the reader's arena
 * (`value_bytes` of its options) and stays valid until the next apus_take_next(), apus_take_many(),
 * apus_read_next() or apus_sample_value() for the same reader. Those calls must therefore not overlap.
 * Without valid data the key members are set, and the others zero.
 * info_out may be NULL. Allocates only to grow an arena whose `value_bytes` is 0.
 * Returns 1, 0 (nothing to take), APUS_EENCODING (not a sample of the type), APUS_ELIMIT (larger than
 * the arena may be, or too many samples are lent). What cannot be deserialised is taken nevertheless and
 * counted as reader.values_refused; the value is all zero then, never half-filled.
 */
APUS_API int apus_take_next(struct apus_reader *reader, void *value_out,
			    struct apus_sample_info *info_out, const struct apus_select *select);

/**
 * Takes up to `max` samples as values, as apus_write_many() writes them. The call gives what apus_take() would, and
 * may spin as that does, but nothing is lent. `values_out` is an array of the reader's type, and `infos_out`
 * is an array as long, or NULL. Only an info tells a sample from the key that a dispose or a writer's end
 * leaves, so pass NULL only if the topic has no such changes.
 * The values are as those of apus_take_next(): their strings and sequences are in the reader's arena until the
 * next call that uses it, and such calls must not overlap. Places behind the result may be overwritten.
 * Returns the number of values, or 0. Fewer than `max` does not say that no more have come: the call
 * stops when the arena is full, after about 1 MiB, and in front of a sample that it cannot deserialise.
 * Otherwise returns APUS_EINVAL if `max` is 0, or an error of apus_take_next() for the first sample.
 */
APUS_API int apus_take_many(struct apus_reader *reader, void *values_out,
			    struct apus_sample_info *infos_out, uint32_t max);

/**
 * Takes up to `max` samples, oldest first, those of an instance one after another unless access is
 * ordered at topic or group scope (DDS 1.4 §2.2.2.5.3.8): they leave the reader's history but stay
 * valid until apus_return(). Returns their number (0 = none), APUS_EINVAL if `max` is 0, or APUS_ELIMIT if
 * too many samples are lent already. A reader that has none polls its matches through shared memory, and a driven
 * worker's DPDK queue. Everything else comes by its worker, so a driven one is to be polled between
 * some calls. Fewer than `max` does not say that no more have come. With `max` from 64 the call
 * may spin for up to 30 us, if that speeds up a writer of millions of samples a second.
 */
APUS_API int apus_take(struct apus_reader *reader, struct apus_sample *samples_out, uint32_t max,
		       const struct apus_select *select);

/**
 * The value of a lent sample, without copies where that can be: as apus_type_view(), with the reader's
 * arena. Valid until the sample is returned or the arena is used again; see apus_take_next().
 * Returns 0, APUS_EENCODING, APUS_ELIMIT (counted as reader.values_refused; the sample stays lent, so that
 * apus_type_decode() can try with a larger arena).
 */
APUS_API int apus_sample_value(struct apus_reader *reader, const struct apus_sample *sample,
			       void *value_out);

/** Gives lent samples back. Returns 0, APUS_EINVAL if one was not lent (the others are returned).
 *  That includes a copy of a sample that has been returned. */
APUS_API int apus_return(struct apus_reader *reader, struct apus_sample *samples, uint32_t count);

/** Deletes a reader. Samples still lent become invalid. */
APUS_API void apus_reader_destroy(struct apus_reader *reader);

/* ---- samples ---- */

/** Instance states (DDS 1.4 §2.2.2.5.1.3); values are mask bits. */
enum apus_instance_state {
	APUS_STATE_ALIVE = 1,
	APUS_STATE_DISPOSED = 2,
	APUS_STATE_NO_WRITERS = 4,
};

/** What is known of one sample beside its data (DDS 1.4 §2.2.2.5.1). */
struct apus_sample_info {
	struct apus_guid writer;
	int64_t seq;               /**< sequence number of the writer */
	int64_t source_time_ns;    /**< wall clock of the writer; INT64_MIN if it sent none */
	int64_t reception_time_ns; /**< monotonic; at admission, or as rx.timestamps says */
	apus_instance instance;    /**< APUS_INSTANCE_NONE for keyless types */
	/** enum apus_instance_state, at the time of the call. At a reliable KEEP_ALL reader, a dispose always shows DISPOSED. */
	uint8_t instance_state;
	bool valid_data;                    /**< false: only the key members are meaningful */
	bool read_before;                   /**< sample state READ */
	bool view_new;                      /**< view state NEW */
	uint32_t disposed_generation_count; /**< of the instance, when the sample was received */
	uint32_t no_writers_generation_count;
	int32_t sample_rank;     /**< samples of the same instance behind it in this result */
	int32_t generation_rank; /**< generations between it and the last of them in this result … */
	int32_t absolute_generation_rank; /**< … and the latest of the instance that was received */
	struct apus_guid related_writer; /**< the sample it answers; valid if … */
	int64_t related_seq;             /**< … not 0 */
	uint64_t
		filter_generation; /**< the generation of the reader's filter it was admitted under */
};

/** A sample lent by a reader until apus_return(). The payload is CDR with encapsulation header; of a
 *  sample without valid data it is a key-only payload. */
struct apus_sample {
	const void *payload;
	uint32_t payload_bytes;
	uint32_t reserved; /**< the library's; do not change */
	struct apus_sample_info info;
};

/**
 * The memory image of a lent sample where it lies, without a copy: only of types for which it is the CDR image
 * (plain_xcdr1, plain_xcdr2), sent in this byte order. Else NULL, and apus_sample_value() makes one. Valid until the
 * sample is returned. It may lie in memory of another process (setting shm.lend), which a faulty writer can change: any
 * value may be met then, and two reads may differ. Any thread.
 */
APUS_API const void *apus_sample_image(const struct apus_reader *reader,
				       const struct apus_sample *sample);

/* ---- selecting samples, and reading without taking ---- */

/** Whether a read has returned a sample before (DDS 1.4 §2.2.2.5.1.2); values are mask bits. */
enum apus_sample_state {
	APUS_SAMPLE_READ = 1,
	APUS_SAMPLE_NOT_READ = 2,
};

/** An instance is new until a read or take returns it, and again when it is reborn; values are mask bits. */
enum apus_view_state {
	APUS_VIEW_NEW = 1,
	APUS_VIEW_NOT_NEW = 2,
};

/** Which samples a take or read wants; NULL = all. */
struct apus_select {
	uint8_t instance_states; /**< mask of enum apus_instance_state; 0 = any */
	uint8_t sample_states;   /**< mask of enum apus_sample_state; 0 = any */
	uint8_t view_states;     /**< mask of enum apus_view_state; 0 = any */
	apus_instance instance;  /**< this instance only; APUS_INSTANCE_NONE = any */
	/** Of the first instance behind `instance` (NONE: the first of all) that has what the rest asks for, and
	 *  of no other. The order is total, and the same as long as an instance is known; `instance` may be
	 *  one that is not known any more. */
	bool next_instance;
	/** Only samples that answer sample `related_seq` of this writer (0: any of it); NULL = all. */
	const struct apus_guid *related_writer;
	int64_t related_seq;
};

/** Like apus_take_next(), but the sample stays in the history, marked as read. */
APUS_API int apus_read_next(struct apus_reader *reader, void *value_out,
			    struct apus_sample_info *info_out, const struct apus_select *select);

/** Like apus_take(), but the samples stay in the history, marked as read. */
APUS_API int apus_read(struct apus_reader *reader, struct apus_sample *samples_out, uint32_t max,
		       const struct apus_select *select);

/* ---- instances ---- */

/** apus_take() and apus_read() of the first instance behind `previous` (APUS_INSTANCE_NONE: the first of all)
 *  that has what `select` asks for; select->instance must be APUS_INSTANCE_NONE.
 *  In new code, call the more general apus_take() with `next_instance`. */
APUS_API int apus_take_next_instance(struct apus_reader *reader, struct apus_sample *samples_out,
				     uint32_t max, apus_instance previous,
				     const struct apus_select *select);

/** The same, reading.
 *  In new code, call the more general apus_read() with `next_instance`. */
APUS_API int apus_read_next_instance(struct apus_reader *reader, struct apus_sample *samples_out,
				     uint32_t max, apus_instance previous,
				     const struct apus_select *select);

/** The instance that `sample` (the in-memory image; only its key members matter) belongs to;
 *  APUS_INSTANCE_NONE if the reader does not know it, or the type has no key. */
APUS_API apus_instance apus_reader_lookup_instance(struct apus_reader *reader, const void *sample);

/** Writes the key of an instance the reader knows as a key-only payload (CDR with encapsulation header), dead
 *  ones included. Returns its length, APUS_ENOENT, APUS_ELIMIT (payload_bytes). */
APUS_API int apus_reader_instance_key(struct apus_reader *reader, apus_instance instance,
				      void *payload_out, size_t payload_bytes);

/* ---- filters ---- */

/** The first keys of a watch list (<apus/watch.h>). An empty list passes nothing. */
struct apus_watch_list {
	const char *const *keys;
	uint32_t key_count;
	const char *member; /**< a path as in filters; NULL: the type's only key member */
};

/**
 * Replaces the reader's filter (expression NULL: removes it). The new filter is compiled before anything
 * is touched; queued samples that do not satisfy it are removed; it is announced to writers.
 * Returns the new generation (positive), APUS_EFILTER with *error_out, APUS_ELIMIT.
 */
APUS_API int64_t apus_reader_set_filter(struct apus_reader *reader, const char *expression,
					const char *const *parameters, uint32_t parameter_count,
					struct apus_filter_error *error_out);

/* ---- properties ---- */

/** An eventfd that is readable while the reader may have something new, for epoll and io_uring loops
 *  (level-triggered). Owned by the reader: only wait for it; a take or read that returns fewer samples than
 *  asked for lowers it, unless the limit of lent samples cut it short. Negative APUS_E… on error. */
APUS_API int apus_reader_fd(struct apus_reader *reader);

/** Returns how many samples a read of all would find now, or somewhat more, and in `*loans_out` how many
 *  more samples the reader can lend. Or APUS_EINVAL, APUS_ECLOSED. Any thread; does not allocate. */
APUS_API int apus_reader_sample_count(struct apus_reader *reader, uint32_t *loans_out);

/** Number of writers matched now. */
APUS_API uint32_t apus_reader_matched(const struct apus_reader *reader);

/** Waits until at least `count` writers are matched. Returns 0, APUS_ETIMEDOUT or APUS_EDEADLK. */
APUS_API int apus_reader_wait_matched(struct apus_reader *reader, uint32_t count,
				      int64_t timeout_ns);

/** GUID of the reader. */
APUS_API struct apus_guid apus_reader_guid(const struct apus_reader *reader);

/** Name of the topic it reads (not of a filtered topic); lives as long as the reader. */
APUS_API const char *apus_reader_topic(const struct apus_reader *reader);

/** Gets the reader's QoS, with the limits that its creation filled in. `names_out` has room for `max` partition
 *  names, which stay valid until the QoS or the filter changes. Returns as apus_writer_qos(). */
APUS_API int apus_reader_qos(struct apus_reader *reader, struct apus_qos *qos_out,
			     const char **names_out, uint32_t max);

/**
 * Changes the QoS of a reader, as apus_writer_set_qos(). Changeable are deadline, latency budget, minimum separation
 * (but not whether suppressed samples come late), lifespan, partitions, and the purge delays, which then run
 * from the change. Samples in the history keep their lifespan.
 */
APUS_API int apus_reader_set_qos(struct apus_reader *reader, const struct apus_qos *qos,
				 int *policy_out);

/** Declares that Apus writers must never wait for this reliable reader, in a write or in
 *  apus_writer_wait_acked(). A writer that needs room drops what the reader lacks, and the reader counts
 *  it as lost. Writers learn of it through discovery; the setting `reader.never_block` applies from a
 *  reader's creation. Any thread. Returns 0, APUS_EINVAL, APUS_ELIMIT (the discovery history is full)
 *  or APUS_ECLOSED. */
APUS_API int apus_reader_set_never_block(struct apus_reader *reader, bool never_block);

#ifdef __cplusplus
}
#endif

#endif
