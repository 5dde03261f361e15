/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Readers that resume (docs/guides/durability.md).
 *
 * A resuming reader gets from `apus store` what it has missed, and then the live samples. It gets each
 * sample once and in its writer's order. While it is too slow for the live samples, it reads from the
 * store again, so it does not hold up the writers.
 *
 * Create it with the option `resume` of <apus/reader.h>. Its QoS must be reliable, KEEP_ALL, TRANSIENT or
 * PERSISTENT, in order of reception, and without coherent access or a subscriber. Apus uses the reader's
 * GROUP_DATA, so do not set that.
 *
 * A position is one line of printable ASCII. Keep it as it is; later releases read it too.
 */
#ifndef APUS_RESUME_H
#define APUS_RESUME_H

#include <apus/user_data.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A buffer of at least this size always gets a position. A position needs about 60 bytes for each writer.
 *  Where those do not fit, it names the latest 4,000 or more, and a source time stands for all earlier samples.
 *  To name every writer, ask apus_reader_position() for the length, and add this. */
#define APUS_POSITION_BYTES_MAX 327680

/** Where a reader starts. All zero: at the oldest sample that the store has. */
struct apus_start {
	const char *position; /**< from apus_reader_position(); NULL or "": `time_ns` counts */
	int64_t time_ns;      /**< the first source time, in nanoseconds since 1970 */
};

/** Numbers of a stream (<apus/stream.h>). Both ends belong to the range. The stores do not read what comes before. */
struct apus_stream_range {
	const char *stream; /**< its name, as in the writers' options */
	int64_t first;      /**< 0: the oldest that is left */
	int64_t last; /**< 0: no end. The reader waits for numbers that are yet to be written */
};

enum apus_resume_state {
	APUS_RESUME_WAITING = 0,   /**< the reader needs stores, and too few serve it */
	APUS_RESUME_REPLAYING = 1, /**< it reads from a store */
	APUS_RESUME_LIVE = 2,      /**< it has caught up */
	APUS_RESUME_ENDED = 3, /**< it has received all of its range; samples may be left to take */
};

/**
 * Writes the position of a resuming reader: for each writer, the place in front of the first sample that
 * has not been taken, and as many of the ranges that were taken beyond it as fit into `bytes`.
 * Returns its length without the NUL. If that is `bytes` or more, `text_out` is
 * empty; it may be NULL if `bytes` is 0. Fails with APUS_EINVAL or APUS_ECLOSED. Any thread.
 */
APUS_API int apus_reader_position(struct apus_reader *reader, char *text_out, size_t bytes);

/**
 * Returns an enum apus_resume_state, or APUS_ELOST if the store's retention has removed samples that
 * the reader needs. Such a reader gets no further sample, logs a warning, and raises SAMPLE_LOST.
 * Also fails with APUS_EINVAL or APUS_ECLOSED. Any thread.
 */
APUS_API int apus_reader_resume_state(struct apus_reader *reader);
/** After that APUS_ELOST, the first number that is left of the stream or writer concerned; otherwise 0.
 *  Fails with APUS_EINVAL or APUS_ECLOSED. Any thread. */
APUS_API int64_t apus_reader_first_left(struct apus_reader *reader);

#ifdef __cplusplus
}
#endif

#endif
