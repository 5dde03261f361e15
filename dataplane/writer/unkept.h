/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The write of a small sample to the unfiltered readers of one log of a volatile writer. The history would
 * not keep it, so it needs no slot. A fixed layout without a key goes straight from the application into
 * its cell. Other samples are encoded on the stack.
 */
#ifndef APUS_DATAPLANE_WRITER_UNKEPT_H
#define APUS_DATAPLANE_WRITER_UNKEPT_H

#include "dataplane/writer/write.h"

/** True if the next sample may take this way. */
static APUS_ALWAYS_INLINE bool apus_dp_writer_needs_no_slot(const struct apus_dp_writer *w,
							    uint32_t payload_bytes)
{
	return w->is_log_only && payload_bytes - APUS_WIRE_ENCAP_BYTES < w->logs->body_limit &&
	       APUS_LIKELY(!(w->holds | w->has_details | w->has_filters) && !w->behind_count &&
			   w->last < w->credit_seq &&
			   apus_shm_log_has_room(&w->logs->records, UINT64_MAX));
}

static APUS_ALWAYS_INLINE void apus_dp_writer_publish_unkept(struct apus_dp_writer *w,
							     struct apus_wire_parts payload,
							     struct apus_wall source)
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
}

/** Follows that call. */
static APUS_ALWAYS_INLINE void
apus_dp_writer_finish_unkept(struct apus_dp_writer *w, uint32_t instance_idx, struct apus_mono now)
{
	apus_counter_add(&w->counters.written, 1);
	apus_dp_writer_pass_unkept(w, instance_idx, now);
	if (APUS_UNLIKELY(w->has_lease || w->alarm.wanted))
		apus_dp_writer_wrote(w, now);
}

/** Both, for a change whose key is padded. Returns false, with nothing changed, if it needs a slot after all. */
static APUS_ALWAYS_INLINE bool apus_dp_writer_try_unkept(struct apus_dp_writer *w,
							 const uint8_t *payload,
							 const struct apus_dp_write *change,
							 struct apus_mono now)
{
	struct apus_dp_keytable *keys = &w->cache.keys;
	uint32_t idx = change->key_bytes ? APUS_DP_NO_KEY : 0;
	struct apus_dp_key key = {0};
	struct apus_dp_write copy;

	if (!apus_dp_writer_has_credit(w, change))
		return false;
	if (change->key_bytes) {
		key = apus_dp_key_for(keys, change->key, change->key_bytes, true);
		apus_dp_keytable_prefetch(keys, key.hash);
		if (!apus_dp_writer_may_postpone(w, change, key.bytes) &&
		    (idx = apus_dp_keytable_search(keys, key)) == APUS_DP_NO_KEY)
			return false;
	}
	apus_dp_writer_publish_unkept(w, apus_wire_parts_of(payload, change->payload_bytes),
				      change->source);
	if (idx == APUS_DP_NO_KEY && (idx = apus_dp_keytable_search(keys, key)) == APUS_DP_NO_KEY)
		idx = (uint32_t)apus_dp_writer_add_instance(w, apus_dp_write_copy(change, &copy),
							    now);
	apus_dp_writer_finish_unkept(w, idx, now);
	return true;
}

#endif
