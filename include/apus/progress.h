/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Internal: this header serves the language bindings. Applications do not need it.
 *
 * Waiting in steps, for event loops and language bindings.
 *
 * An event loop makes a waiting call with a timeout of 0. If the call times out, the loop arms a notifier,
 * waits for the notifier's descriptor, and repeats the call. A write is tried under apus_limit_blocking(0).
 */
#ifndef APUS_PROGRESS_H
#define APUS_PROGRESS_H

#include <apus/participant.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Joins several calls into one wait. The caller owns and zeroes it, and passes it to one function of one
 *  writer, from one thread at a time, while that returns APUS_ETIMEDOUT. The contents are the library's. */
struct apus_wait_state {
	uint64_t queued_bytes;
	int64_t seq;
	uint32_t largest_bytes;
	bool has_begun, has_seq;
	uint64_t reserved[2];
};

/** As apus_writer_wait_acked(), for the samples written before the first step. APUS_EINVAL without a state. */
APUS_API int apus_writer_wait_acked_step(struct apus_writer *writer, struct apus_wait_state *state,
					 int64_t timeout_ns);
/** As apus_writer_wait_stored(), with a state as above. */
APUS_API int apus_writer_wait_stored_step(struct apus_writer *writer, struct apus_wait_state *state,
					  int64_t timeout_ns);
/** As apus_writer_stored_number(), but the answers to earlier steps count. A step with a timeout of 0
 *  asks no store. APUS_EINVAL without a state. */
APUS_API int64_t apus_writer_stored_number_step(struct apus_writer *writer, uint32_t stores,
						struct apus_wait_state *state, int64_t timeout_ns);
/** The second half of apus_writer_wait_matched(): waits until the matched best-effort readers have
 *  discovered the writer. A caller that waits in steps should give up after 500 ms.
 *  Any thread. Returns 0, APUS_ETIMEDOUT, APUS_EDEADLK, APUS_EINVAL or APUS_ECLOSED. */
APUS_API int apus_writer_wait_discovered(struct apus_writer *writer, int64_t timeout_ns);
/** Waits while the readers' progress would prolong apus_writer_destroy(), so that a caller can be interrupted. It may then
 *  bound the deletion with apus_limit_blocking(). Any thread. Returns 0, APUS_ETIMEDOUT, APUS_EDEADLK, APUS_EINVAL or APUS_ECLOSED. */
APUS_API int apus_writer_linger(struct apus_writer *writer, int64_t timeout_ns);
/** Returns APUS_ELOST if the writers that have been deleted so far make apus_participant_destroy() return that.
 *  Otherwise returns 0, APUS_EINVAL or APUS_ECLOSED. Any thread. */
APUS_API int apus_participant_loss(struct apus_participant *participant);

/** Signals that a wait of one endpoint may have ended: for a match, an acknowledgement, room, a store, a
 *  filter or historical data. That includes the end of a lease or of the search for a store, but no samples. */
struct apus_notifier;

/** Creates a notifier, which the caller destroys before the writer. Any thread.
 *  Returns 0, APUS_EINVAL, APUS_ENOMEM, APUS_EIO (no descriptor) or APUS_ECLOSED. */
APUS_API int apus_writer_notifier_create(struct apus_writer *writer,
					 struct apus_notifier **notifier_out);
/** The same for a reader. */
APUS_API int apus_reader_notifier_create(struct apus_reader *reader,
					 struct apus_notifier **notifier_out);
/** Frees a notifier that no other thread uses. NULL is allowed. */
APUS_API void apus_notifier_destroy(struct apus_notifier *notifier);
/** The non-blocking eventfd that the notifier owns, or APUS_EINVAL. Read it to reset it. Any thread. */
APUS_API int apus_notifier_fd(const struct apus_notifier *notifier);
/**
 * Signals the descriptor once, as soon as the endpoint's state differs from that at the previous call. The
 * first call signals at once, so a loop misses no change. The application must still poll a driven worker.
 * Returns the nanoseconds until an expiring sample makes room, which is not signalled, or APUS_INFINITE_NS.
 * Fails with APUS_EINVAL or APUS_ECLOSED. Any thread; does not allocate.
 */
APUS_API int64_t apus_notifier_arm(struct apus_notifier *notifier);

#ifdef __cplusplus
}
#endif

#endif
