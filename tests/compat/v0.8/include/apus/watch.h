/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Watch lists: a reader's filter as a set of keys that changes at run time (docs/reference/filters.md).
 *
 * A key is plain text without quotes: a string, a character, an enum label or a decimal integer. It fits
 * the member if that can have the value. An enum's label and its number are the same key. All calls
 * copy their arguments, may allocate, and may be made from any thread while the reader exists.
 */
#ifndef APUS_WATCH_H
#define APUS_WATCH_H

#include <apus/participant.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Adds keys to the list. If the reader is reliable and durable, Apus writers and stores send it the current
 * value of each new key, and then the updates.
 * Returns 0; APUS_EINVAL if the reader has no watch list or a key is NULL; APUS_EFILTER if a key does not
 * fit the member; APUS_ELIMIT; APUS_ENOMEM; APUS_ECLOSED. After an error the list is unchanged.
 */
APUS_API int apus_reader_watch(struct apus_reader *reader, const char *const *keys,
			       uint32_t key_count);

/** Removes keys, with their stored samples and their instances. Loans stay valid. Unknown keys are ignored.
 *  Returns as apus_reader_watch(). */
APUS_API int apus_reader_unwatch(struct apus_reader *reader, const char *const *keys,
				 uint32_t key_count);

/** Replaces the list in one change. Keys that stay are not disturbed. Returns as apus_reader_watch(). */
APUS_API int apus_reader_set_watch_list(struct apus_reader *reader, const char *const *keys,
					uint32_t key_count);

/**
 * Waits until all matched Apus writers apply the reader's current filter or watch list. Whatever they
 * write afterwards is judged by it. The call does not wait for other vendors, or
 * for a writer whose liveliness lease has expired.
 *
 * timeout_ns: 0 polls; APUS_INFINITE_NS waits without limit.
 * Returns 0, APUS_ETIMEDOUT, APUS_EINVAL or APUS_ECLOSED.
 */
APUS_API int apus_reader_wait_filter(struct apus_reader *reader, int64_t timeout_ns);

#ifdef __cplusplus
}
#endif

#endif
