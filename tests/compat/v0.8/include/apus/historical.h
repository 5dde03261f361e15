/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a reader has the current state: DDS's wait_for_historical_data, and a status for it.
 *
 * The reader must be reliable, and TRANSIENT_LOCAL or more. Its sources are the matched writers and the
 * known stores. Each source must deliver what it has, or leave, or lose its liveliness. Adding keys to a
 * watch list begins the wait anew. "Delivered" means in the reader's history, so a full history delays it.
 *
 * Apus asks the sources from the first of these calls on, or when a condition names the status.
 */
#ifndef APUS_HISTORICAL_H
#define APUS_HISTORICAL_H

#include <apus/status.h>

#ifdef __cplusplus
extern "C" {
#endif

enum apus_historical_state {
	APUS_HISTORICAL_NO_SOURCE = 0, /**< no writer has matched, and no store has the topic */
	APUS_HISTORICAL_PENDING = 1,
	APUS_HISTORICAL_COMPLETE = 2,
};

/** APUS_STATUS_HISTORICAL_DATA. It changes each time that the state becomes complete. */
struct apus_historical_status {
	uint64_t total, change; /**< completions */
	int state;              /**< enum apus_historical_state */
};

/**
 * Waits until the state is complete. timeout_ns: 0 polls; APUS_INFINITE_NS waits without limit.
 * Returns 0. When the time is over, it returns APUS_ENOENT if there is no source, and else APUS_ETIMEDOUT.
 * Also fails with APUS_EINVAL (NULL, or a volatile or best-effort reader), APUS_ENOMEM, APUS_EDEADLK or
 * APUS_ECLOSED. Any thread; allocates.
 */
APUS_API int apus_reader_wait_for_historical_data(struct apus_reader *reader, int64_t timeout_ns);

/** Returns 1 if the status has changed for the observer, which may be NULL, and 0 if not. Fails with
 *  APUS_EINVAL, APUS_ENOMEM or APUS_ECLOSED, as above. Any thread. */
APUS_API int apus_reader_historical_status(struct apus_reader *reader,
					   struct apus_observer *observer,
					   struct apus_historical_status *status_out);

/**
 * Adds a callback for the status to the reader's own listener, whose thread and `user` it gets. Without a
 * listener, apus_participant_dispatch() calls it with NULL. apus_reader_set_listener() removes the callback,
 * and so does NULL here. Returns 0, or fails as apus_reader_historical_status(). Any thread.
 */
APUS_API int apus_reader_on_historical_data(struct apus_reader *reader,
					    void (*callback)(struct apus_reader *, void *user));

#ifdef __cplusplus
}
#endif

#endif
