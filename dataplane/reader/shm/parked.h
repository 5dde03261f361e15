/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A take reads one word of each log in its reader's list. So the armed logs of a reader with many writers leave that
 * list. They are *parked* until a poll or a take finds their ready bits. All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_READER_SHM_PARKED_H
#define APUS_DATAPLANE_READER_SHM_PARKED_H

#include "dataplane/reader/internal.h"

/** Adds a log to the reader's list, as the last in turn. */
void apus_dp_log_link(struct apus_dp_reader *r, struct apus_dp_shm_in *end);
void apus_dp_log_unlink(struct apus_dp_reader *r, struct apus_dp_shm_in *end);
/** The worker no longer polls this log. It becomes parked if the list is long. */
void apus_dp_log_rest(struct apus_dp_shm_in *end);
/** Puts the logs whose bits are set into the worker's polled list, and into the lists of their readers. */
void apus_dp_shm_take_bits(struct apus_dp_worker *worker, struct apus_dp_shm_bitmap *b,
			   struct apus_mono now);

static inline void apus_dp_log_unpark(struct apus_dp_shm_in *end)
{
	if (APUS_LIKELY(end->previous_of_reader))
		return;
	end->state->reader->logs.parked_count--;
	apus_dp_log_link(end->state->reader, end);
}

/** True if a writer has set a ready bit, perhaps that of a parked log. */
static inline bool apus_dp_shm_has_bits(const struct apus_dp_worker *worker)
{
	for (uint32_t i = 0; i < worker->shm_index_count; i++)
		if (apus_shm_ready_has_bits(worker->shm_index[i].shared))
			return true;
	return false;
}

static inline void apus_dp_shm_list_ready(struct apus_dp_worker *worker, struct apus_mono now)
{
	for (uint32_t i = 0; i < worker->shm_index_count; i++)
		if (APUS_UNLIKELY(apus_shm_ready_has_bits(worker->shm_index[i].shared)))
			apus_dp_shm_take_bits(worker, worker->shm_index[i].bitmap, now);
}

#endif
