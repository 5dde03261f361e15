/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Redundant writers (docs/guides/streams.md).
 *
 * Writers of one topic that are created with the same `stream` option publish one stream. Each change has a
 * number, from 1 and without holes. The application promises that equal numbers mean equal changes.
 * A reader gets each number once and in order, from the writer that delivers it first.
 *
 * In a sample's info, `writer` is the stream's GUID and `seq` is the number.
 */
#ifndef APUS_STREAM_H
#define APUS_STREAM_H

#include <apus/participant.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The highest number that apus_writer_set_next_number() takes. */
#define APUS_STREAM_NUMBER_MAX (INT64_C(1) << 55)
/** The last byte of a stream's GUID: an entity kind that no endpoint has. */
#define APUS_STREAM_KIND 0x53

/** True if a GUID names a stream and not a writer. Any thread. */
static inline bool apus_guid_is_stream(const struct apus_guid *guid)
{
	return guid->bytes[15] == APUS_STREAM_KIND;
}

/**
 * Sets the number of the writer's next change. Every successful write, dispose and unregister takes the
 * next number, so a writer that counts from 1 does not need this call.
 * Returns 0; APUS_EINVAL if the writer has no stream, or the number is out of range; APUS_EEXIST if the
 * writer has passed that number; APUS_ETIMEDOUT if queued samples find no room; APUS_ECLOSED.
 * Any thread, but not at the same time as a write of this writer.
 */
APUS_API int apus_writer_set_next_number(struct apus_writer *writer, int64_t number);

/**
 * Asks the stores where the writer's stream stands, and waits until `stores` of them have answered.
 * If writers wait for N of M stores, M - N + 1 answers include every confirmed sample. Live readers may
 * have later samples that no store has.
 * Returns the highest stored number, or 0 for a new stream. Fails with APUS_EINVAL (no stream, not reliable,
 * below TRANSIENT, or `stores` is not 1 to APUS_STORES_MAX), APUS_ETIMEDOUT, APUS_EDEADLK or APUS_ECLOSED.
 * Any thread.
 */
APUS_API int64_t apus_writer_stored_number(struct apus_writer *writer, uint32_t stores,
					   int64_t timeout_ns);

#ifdef __cplusplus
}
#endif

#endif
