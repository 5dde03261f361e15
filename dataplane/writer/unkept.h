/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The write of a small sample that the history would not keep. The writer is volatile, all its readers
 * are in one log, and none is behind. Such a sample needs no slot, so it takes the steps of write.h with
 * an entry on the stack, and a fixed layout goes straight from the application into its cell.
 */
#ifndef APUS_DATAPLANE_WRITER_UNKEPT_H
#define APUS_DATAPLANE_WRITER_UNKEPT_H

#include "dataplane/writer/write.h"

/** True if the next sample may take this way, as far as its writer's state says. */
static APUS_ALWAYS_INLINE bool apus_dp_writer_may_skip_history(const struct apus_dp_writer *w)
{
	const struct apus_dp_log *log = w->logs;

	return !w->keeps_all_samples && w->may_defer && log &&
	       APUS_LIKELY(!(w->holds | w->has_details) && !w->behind_count &&
			   w->last < w->credit_seq && !log->next &&
			   apus_shm_log_has_room(&log->records, UINT64_MAX));
}

/** The same for the size of the payload. */
static inline bool apus_dp_writer_fits_unkept(const struct apus_dp_writer *w,
					      uint32_t payload_bytes)
{
	return APUS_LIKELY(payload_bytes - APUS_WIRE_ENCAP_BYTES < w->logs->body_limit &&
			   payload_bytes <= w->largest_bytes);
}

/** Publishes a sample for the readers of `mask`. Finding its instance can wait until then. */
static APUS_ALWAYS_INLINE void apus_dp_writer_publish_unkept(struct apus_dp_writer *w,
							     struct apus_wire_parts payload,
							     uint64_t mask, uint32_t flags,
							     struct apus_wall source)
{
	struct apus_dp_log *log = w->logs;
	const apus_seq seq = w->last + 1;

	apus_invariant(!log->behind && !w->network_count && !w->deferred_count);
	if (APUS_LIKELY(mask)) {
		apus_shm_word *cell = apus_shm_log_free_cell(&log->records);

		apus_wire_join((void *)(cell + APUS_SHM_HEAD_WORDS), payload);
		apus_dp_log_append(w, log, cell, mask,
				   apus_dp_shm_describe(seq, flags, payload.bytes, source),
				   payload.bytes);
		apus_counter_add(&w->counters.express, apus_dp_count_readers(mask));
		if (APUS_UNLIKELY(!apus_shm_log_is_polled(&log->records, mask)))
			apus_dp_log_wake(log, mask);
	}
	w->unkept = w->sent = w->last = seq;
	apus_counter_add(&w->counters.written, 1);
}

/** Completes that write. */
static APUS_ALWAYS_INLINE void
apus_dp_writer_finish_unkept(struct apus_dp_writer *w, uint32_t instance_idx, struct apus_mono now)
{
	apus_invariant(w->has_status || !apus_dp_deadlines_are_set(&w->cache.deadlines));
	if (APUS_UNLIKELY(w->has_status))
		apus_dp_writer_touch(w, instance_idx, APUS_ALIVE, now);
	if (!w->awaits_acks || !w->owing_count)
		apus_dp_writer_await_acks(w, now);
	if (APUS_UNLIKELY(w->has_lease || w->alarm.wanted))
		apus_dp_writer_wrote(w, now);
}

/** Both, with the steps for filters and a padded key. Returns false, with nothing changed, if the
 *  write needs a slot after all. */
static APUS_ALWAYS_INLINE bool apus_dp_writer_try_unkept(struct apus_dp_writer *w, uint8_t *payload,
							 const struct apus_dp_write *change,
							 struct apus_mono now)
{
	struct apus_dp_keytable *keys = &w->cache.keys;
	uint32_t idx = 0, flags = 0;
	struct apus_dp_key key = {0};
	struct apus_dp_write copy;

	if (w->has_filters && !w->filtering.index)
		return false;
	if (change->key_bytes) {
		apus_dp_writer_complete_history(w);
		key = apus_dp_key_for(keys, change->key, change->key_bytes, true);
		apus_dp_keytable_prefetch(keys, key.hash);
		idx = APUS_DP_NO_KEY;
		if ((keys->count == keys->capacity || !apus_dp_keytable_fits(keys, key.bytes)) &&
		    (idx = apus_dp_keytable_search(keys, key)) == APUS_DP_NO_KEY)
			return false;
	}
	if (w->has_filters) {
		struct apus_dp_entry e = {.seq = w->last + 1,
					  .payload = payload,
					  .payload_bytes = change->payload_bytes};

		apus_dp_writer_select_inline(w, APUS_SHM_NO_SLOT, &e, APUS_ALIVE, e.seq);
		flags = apus_dp_log_filter_flag(&e);
	}
	apus_dp_writer_publish_unkept(w, apus_wire_parts_of(payload, change->payload_bytes),
				      apus_dp_log_take_selection(w->logs), flags, change->source);
	if (idx == APUS_DP_NO_KEY && (idx = apus_dp_keytable_search(keys, key)) == APUS_DP_NO_KEY)
		idx = (uint32_t)apus_dp_writer_add_instance(w, apus_dp_write_copy(change, &copy),
							    now);
	apus_dp_writer_finish_unkept(w, idx, now);
	return true;
}

#endif
