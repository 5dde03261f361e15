/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Acknowledgements that wait for a commit; see durable.h. The reader goes on receiving and answering
 * meanwhile, so its writers take it for slow and not for silent.
 */
#include "dataplane/reader/durable/durable.h"
#include "dataplane/reader/internal.h"

void apus_dp_deferred_note(struct apus_dp_reader_state *s, apus_seq seq)
{
	if (s->reliable && !s->local && !s->durable.unmarked)
		s->durable.unmarked =
			s->shm ? apus_shm_cursor_word(s->shm->log.next) + 1 : (uint64_t)seq;
}

void apus_dp_deferred_give(struct apus_dp_reader_state *s)
{
	const uint64_t first = apus_dp_deferred_first(&s->durable);

	apus_dp_shm_in_acknowledge(s->shm,
				   first ? first - 1 : apus_shm_cursor_word(s->shm->log.next));
}

void apus_dp_deferred_mark(struct apus_dp_reader *r)
{
	APUS_DP_EACH_WRITER (s, r) {
		s->durable.marked = apus_dp_deferred_first(&s->durable);
		s->durable.unmarked = 0;
	}
}

void apus_dp_deferred_acknowledge(struct apus_dp_reader *r, struct apus_mono now)
{
	APUS_DP_EACH_WRITER (s, r) {
		if (!s->durable.marked || s->durable.is_rejected)
			continue;
		s->durable.marked = 0;
		if (s->shm)
			apus_dp_deferred_give(s);
		else
			apus_dp_reader_send_ack(s, now);
	}
}
