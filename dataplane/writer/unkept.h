/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The write of a sample that needs no bookkeeping: it is small, has a fixed layout and no key, and goes
 * to the unfiltered readers of one log of a volatile writer. It is copied straight from the application
 * into its cell, which is much faster than the way through a slot.
 */
#ifndef APUS_DATAPLANE_WRITER_UNKEPT_H
#define APUS_DATAPLANE_WRITER_UNKEPT_H

#include "dataplane/writer/write.h"

/** True if the next sample may take this way. `fixed_bytes` is 0 for a type without a fixed layout. */
static APUS_ALWAYS_INLINE bool apus_dp_writer_needs_no_slot(const struct apus_dp_writer *w,
							    uint32_t fixed_bytes)
{
	return w->is_log_only && fixed_bytes - APUS_WIRE_ENCAP_BYTES < w->logs->body_limit &&
	       !w->cache.limits.key_bytes_max &&
	       APUS_LIKELY(!(w->holds | w->has_details | w->has_filters) && !w->behind_count &&
			   w->last < w->credit_seq &&
			   apus_shm_log_has_room(&w->logs->records, UINT64_MAX));
}

static APUS_ALWAYS_INLINE void apus_dp_writer_write_unkept(struct apus_dp_writer *w,
							   struct apus_wire_parts payload,
							   struct apus_wall source,
							   struct apus_mono now)
{
	struct apus_dp_log *log = w->logs;
	apus_shm_word *cell = apus_shm_log_free_cell(&log->records);
	const apus_seq seq = w->last + 1;
	const uint64_t mask = log->open;

	apus_wire_join((void *)(cell + APUS_SHM_HEAD_WORDS), payload);
	apus_dp_log_append(w, log, cell, mask, apus_dp_shm_describe(seq, 0, payload.bytes, source),
			   payload.bytes);
	apus_counter_add(&w->counters.express, apus_dp_count_readers(mask));
	if (APUS_UNLIKELY(!apus_shm_log_is_polled(&log->records, mask)))
		apus_dp_log_wake(log, mask);
	apus_counter_add(&w->counters.written, 1);
	apus_dp_writer_pass_unkept(w, 0, now);
	if (APUS_UNLIKELY(w->has_lease || w->alarm.wanted))
		apus_dp_writer_wrote(w, now);
}

#endif
