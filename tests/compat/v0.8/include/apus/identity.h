/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sample identities: writes that return their sequence number and can name a related sample.
 * <apus/request.h> builds request and reply on them. Thread rule as in <apus/participant.h>.
 */
#ifndef APUS_IDENTITY_H
#define APUS_IDENTITY_H

#include <apus/participant.h>

#ifdef __cplusplus
extern "C" {
#endif

/** SEQUENCENUMBER_UNKNOWN of RTPS. A related identity with it names an endpoint but no sample. It
 *  can be written, selected, and found in `related_seq` of a struct apus_sample_info. */
#define APUS_SEQ_UNKNOWN (-(INT64_C(1) << 32))

/** Identifies a sample in the whole domain. */
struct apus_sample_identity {
	struct apus_guid guid;
	int64_t seq; /**< 1 to INT64_MAX - 256, or APUS_SEQ_UNKNOWN; 0: there is no identity */
};

/** How to write one change. All zero: as apus_write(). */
struct apus_write_options {
	struct apus_sample_identity related; /**< the related sample identity */
	int64_t source_time_ns;              /**< wall clock; used if has_source_time */
	bool has_source_time;
	uint8_t kind; /**< enum apus_change */
};

/**
 * Writes one change. `options` may be NULL.
 * Returns the sequence number of the change (from 1), or an error as apus_write_as().
 */
APUS_API int64_t apus_write_with(struct apus_writer *writer, const void *sample,
				 const struct apus_write_options *options);
/** The same for a serialised sample, as apus_write_cdr(). The kind must be APUS_ALIVE. */
APUS_API int64_t apus_write_cdr_with(struct apus_writer *writer, const void *payload,
				     size_t payload_bytes,
				     const struct apus_write_options *options);

/** A sample that the application serialises itself, straight into the memory that readers see. */
struct apus_encoder {
	size_t payload_bytes; /**< with the encapsulation header */
	/** Fills all those bytes. It may run under the worker lock, so it must not call into the library.
	 *  It runs again if the write has had to wait. */
	void (*encode)(const struct apus_encoder *encoder, void *payload_out);
	const void *user;
};

/** The same for a sample that an encoder produces. Only the key of the payload is checked. */
APUS_API int64_t apus_write_encoded(struct apus_writer *writer, const struct apus_encoder *encoder,
				    const struct apus_write_options *options);

/**
 * Lets the calling thread's writes wait for room for at most `limit_ns`, even if max_blocking_ns is longer.
 * The limit also bounds a flush, and the time that a deletion grants to readers that make progress.
 * With 0, an event loop can try a write without blocking. A thread starts with APUS_INFINITE_NS.
 * Returns the previous limit. Any thread; cannot fail, block or allocate.
 */
APUS_API int64_t apus_limit_blocking(int64_t limit_ns);

#ifdef __cplusplus
}
#endif

#endif
