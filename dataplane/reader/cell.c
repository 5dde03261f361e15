/* SPDX-License-Identifier: Apache-2.0 */
/* The steps that few cells of a shared-memory ring need; see cell.h. */
#include "dataplane/reader/cell.h"

/* ---- control cells -------------------------------------------------------------------------- */

void apus_dp_cell_note_assertions(struct apus_dp_reader_state *s, uint64_t total,
				  struct apus_mono now)
{
	if (total <= s->shm->assertions)
		return;
	s->shm->assertions = total;
	apus_dp_reader_assert_writer(s, now);
}

void apus_dp_cell_note_totals(struct apus_dp_reader_state *s, uint64_t assertions,
			      struct apus_mono now)
{
	if (s->reliable)
		apus_shm_ring_advance(&s->shm->ring);
	apus_dp_cell_note_assertions(s, assertions, now);
	apus_dp_cell_count_lost(s);
}

/* ---- losses --------------------------------------------------------------------------------- */

void apus_dp_cell_note_hole(struct apus_dp_reader_state *s, apus_seq seq, apus_seq before)
{
	if (s->began == 0)
		s->began = (uint64_t)before < (uint64_t)seq ? before + 1 : seq;
	if (before <= s->shm_last)
		return;
	s->damaged |= s->shm_last != 0;
	apus_dp_cell_count_lost(s);
}

/* ---- cells that are not the next sample in its cell ---------------------------------------- */

bool apus_dp_cell_describe(struct apus_dp_shm_in *end, const apus_shm_word *cell,
			   struct apus_shm_desc d, struct apus_dp_arrival *a,
			   struct apus_dp_cell_extras *x)
{
	if (apus_dp_cell_flags(&d) & APUS_DP_SHM_END) {
		x->marks = (struct apus_dp_marks){.coherent_seq = APUS_WIRE_SEQ_UNKNOWN,
						  .group_seq = (apus_seq)d.word[3]};
		if (apus_dp_cell_bytes(&d))
			x->marks.group_coherent_seq =
				(apus_seq)(d.word[3] + 1 - apus_dp_cell_bytes(&d));
		*a = (struct apus_dp_arrival){
			.seq = a->seq, .slot_ref = APUS_DP_NONE, .marks = &x->marks};
		return true;
	}
	x->ticket = (uint32_t)d.word[2] & (APUS_DP_SHM_SLOTS_MAX - 1);
	a->payload = apus_dp_shm_in_payload(end, cell, x->ticket, apus_dp_cell_bytes(&d));
	if (a->payload && apus_dp_cell_flags(&d) & APUS_DP_SHM_MARKED) {
		memcpy(&x->marks, a->payload - APUS_DP_SLOT_PAYLOAD, sizeof(x->marks));
		if (!apus_dp_is_related(&x->marks.related_writer, x->marks.related_seq)) {
			x->marks.related_seq = 0;
			x->marks.related_writer = (struct apus_guid){0};
		}
		a->marks = &x->marks;
	}
	return a->payload != NULL;
}

void apus_dp_cell_settle_ticket(struct apus_dp_reader_state *s, struct apus_dp_arrival *a,
				uint32_t ticket, bool is_borrowed, bool stays)
{
	if (!is_borrowed && !stays)
		apus_shm_return(s->shm->page->returned, ticket);
	if (is_borrowed && a->slot_ref == APUS_DP_NONE)
		apus_counter_add(&s->reader->counters.lent, 1);
	if (is_borrowed && stays) {
		apus_dp_slot_cancel(s->reader, apus_dp_slot_of(a->slot_ref));
		a->slot_ref = APUS_DP_NONE;
	}
}

bool apus_dp_cell_take_any(struct apus_dp_reader_state *s, const apus_shm_word *cell,
			   const struct apus_shm_desc *d, struct apus_dp_batch *batch)
{
	const uint32_t filter = s->reader->inbox.filter ? APUS_DP_STEP_FILTER : 0;

	return apus_dp_cell_take(s->reader, s, cell, *d, apus_dp_cell_flags(d),
				 APUS_DP_STEPS_RARE | filter, batch);
}
