/* SPDX-License-Identifier: Apache-2.0 */
/* Receiving the records of a shared-memory log into the history; see record.h. */
#include "dataplane/reader/shm/record.h"

#include <sys/param.h>

#define RUN       APUS_WIRE_RUN_MAX
#define RUN_BYTES 8192

/* Copies the marks in front of a payload that lies in its writer's slot. Returns `marks`. */
static const struct apus_dp_marks *copy_marks(const uint8_t *payload, struct apus_dp_marks *marks)
{
	memcpy(marks, payload - APUS_DP_SLOT_PAYLOAD, sizeof(*marks));
	if (!apus_dp_is_related(&marks->related_writer, marks->related_seq)) {
		marks->related_seq = 0;
		marks->related_writer = (struct apus_guid){0};
	}
	return marks;
}

/* A reliable reader has refused its next record, which waits in the log. */
static void stall(struct apus_dp_reader_state *s)
{
	apus_counter_add(&s->reader->counters.received, 1);
	s->shm->is_stalled = s->reader->room.any_refused = true;
}

/* ---- runs of small samples ------------------------------------------------------------------ */

/* Gives a run the marks of its first sample. Returns how many samples continue them, as those of a stream do. */
static APUS_NOINLINE uint32_t share_marks(struct apus_dp_sample_run *run, uint32_t count,
					  struct apus_dp_marks *marks)
{
	run->marks = copy_marks(run->samples[0].payload, marks);
	run->marks_seq = run->samples[0].seq;
	for (uint32_t k = 1; k < count; k++) {
		const struct apus_dp_marks expected = apus_dp_run_marks(run, k);
		struct apus_dp_marks own;

		if (memcmp(copy_marks(run->samples[k].payload, &own), &expected, sizeof(own)) != 0)
			return k;
	}
	return count;
}

/* An event queue needs the payloads only while it decodes them. Returns how many fit into the buffer. */
static uint32_t copy_payloads(struct apus_wire_sample *samples, uint32_t count,
			      uint8_t buffer[static RUN_BYTES])
{
	uint32_t k = 0;

	for (size_t at = 16 - APUS_WIRE_ENCAP_BYTES;
	     k < count && at + samples[k].payload_bytes <= RUN_BYTES; k++) {
		apus_wire_join(buffer + at,
			       apus_wire_parts_of(samples[k].payload, samples[k].payload_bytes));
		samples[k].payload = buffer + at;
		at += apus_dp_value_align(samples[k].payload_bytes);
	}
	return k;
}

/* Receives up to `max` records as one run. Returns how many it has passed. */
static uint32_t receive_run(struct apus_dp_reader_state *s, uint64_t until, uint32_t max,
			    struct apus_dp_reception *reception)
{
	const uint32_t marked = s->durable.is_stream ? APUS_DP_SHM_MARKED : 0;
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_slot *slots[RUN];
	struct apus_dp_listing list;
	struct apus_dp_marks marks;
	struct apus_dp_sample_run run = {
		.samples = list.samples, .has_data = true, .refused = s->refused};
	alignas(APUS_LINE_BYTES) uint8_t buffer[RUN_BYTES];
	uint32_t count;

	apus_dp_log_list(s->shm, until, max, marked,
			 r->member ? APUS_DP_EVENT_COPY_BYTES : APUS_DP_BORROW_MIN_BYTES - 1,
			 &list);
	count = marked && list.count ? share_marks(&run, list.count, &marks) : list.count;
	if (r->member) {
		run.count = copy_payloads(list.samples, count, buffer);
	} else {
		run.slots = slots;
		run.count = (uint32_t)apus_dp_slots_copy(r, list.samples, count, slots);
		for (uint32_t k = 0; k < run.count; k++)
			list.samples[k].payload = apus_dp_slot_room(slots[k]);
	}
	if (APUS_UNLIKELY(run.count == 0 || !apus_dp_listing_is_valid(s, &list))) {
		while (run.slots && run.count)
			apus_dp_slot_release(r, slots[--run.count]);
		return 0;
	}
	run.filter_word = apus_dp_record_filter_word(s, list.all_flags, list.samples[0].seq);
	count = apus_dp_reader_receive(s, &run, reception).count;
	if (count)
		apus_dp_listing_pass(s, &list, count);
	if (count < run.count)
		stall(s);
	return count;
}

/* ---- any record ----------------------------------------------------------------------------- */

void apus_dp_shm_count_lost(struct apus_dp_reader_state *s)
{
	struct apus_dp_shm_in *end = s->shm;
	/* Relaxed: ordered by the stamp of the record that follows the loss. */
	const uint64_t total = apus_shm_load(&end->page->lost, relaxed);

	if (total > end->lost) {
		end->log.lost += total - end->lost;
		end->lost = total;
	}
	if (end->log.lost)
		apus_dp_reader_lose(s, end->log.lost);
	end->log.lost = 0;
}

void apus_dp_shm_count_outage(struct apus_dp_reader_state *s)
{
	apus_seq *counted_end = &s->resumed.counted_end;
	/* Relaxed: the ready bit or the stamp of the first record orders it. */
	const apus_seq began = (apus_seq)apus_shm_load(&s->shm->page->began, relaxed);

	if (*counted_end && began > *counted_end && began <= APUS_DP_SEQ_MAX) {
		apus_dp_reader_lose(s, (uint64_t)(began - *counted_end));
		*counted_end = began;
	}
}

static void note_hole(struct apus_dp_reader_state *s)
{
	s->shm->has_hole = true;
	s->shm->listed_bytes_max = 0;
	apus_dp_shm_count_lost(s);
}

/* Tells admission what lies before a sample. The samples behind it may be listed. */
static void close_hole(struct apus_dp_reader_state *s, apus_seq seq)
{
	struct apus_dp_shm_in *end = s->shm;
	/* Relaxed: set before the reader's first record, whose stamp orders it. */
	const uint64_t began = apus_shm_load(&end->page->began, relaxed);

	if (s->began == 0)
		s->began = end->has_hole || began > (uint64_t)seq
				   ? seq
				   : apus_seq_max((apus_seq)began, s->resumed.next);
	apus_dp_shm_count_outage(s);
	s->damaged |= end->has_hole && end->last;
	end->has_hole = false;
	end->listed_bytes_max = s->reader->config.payload_bytes_max;
}

/* Copies the cell of the next record that has something for the reader. A run of revoked records can be as long as
 * the log, and must not make a take come back empty. */
static bool copy_record(struct apus_dp_reader_state *s, uint64_t *cell)
{
	struct apus_shm_log_reader *log = &s->shm->log;
	uint32_t skipped = 0;
	bool is_there;

	while ((is_there = apus_shm_log_read(log, cell)) && !s->reliable &&
	       cell[APUS_SHM_DESC + 1] & APUS_DP_SHM_IN_SLOT && apus_shm_is_revoked(log) &&
	       ++skipped <= 2 * log->shape.last_cell) {
		log->lost++;
		apus_shm_log_advance(log);
	}
	if (log->lost || (is_there && cell[APUS_SHM_DESC + 1] & APUS_DP_SHM_AFTER_HOLE))
		note_hole(s);
	return is_there;
}

/* Describes a decoded record as a run of one. The end of a set has its numbers in the place of time and size. */
static void describe(const struct apus_dp_reader_state *s, uint32_t flags,
		     struct apus_dp_lone_run *lone, struct apus_dp_marks *marks)
{
	struct apus_wire_sample *sample = &lone->sample;
	const uint64_t group_seq = (uint64_t)sample->timestamp.ns;

	lone->run = (struct apus_dp_sample_run){
		.samples = sample, .count = 1, .marks_seq = sample->seq, .refused = s->refused};
	if ((flags & (APUS_DP_SHM_END | APUS_DP_SHM_IN_SLOT)) == APUS_DP_SHM_END) {
		*marks = (struct apus_dp_marks){
			.coherent_seq = APUS_WIRE_SEQ_UNKNOWN,
			.group_seq = (apus_seq)group_seq,
			.group_coherent_seq =
				sample->payload_bytes
					? (apus_seq)(group_seq + 1 - sample->payload_bytes)
					: 0};
		*sample = (struct apus_wire_sample){sample->seq};
		lone->run.marks = marks;
		return;
	}
	lone->run.change = flags & (APUS_DP_DISPOSE | APUS_DP_UNREGISTER);
	lone->run.filter_word = apus_dp_record_filter_word(s, flags, sample->seq);
	lone->run.has_data = !(flags & APUS_DP_SHM_KEY_ONLY);
	if (sample->payload && flags & APUS_DP_SHM_IN_SLOT && flags & APUS_DP_SHM_MARKED)
		lone->run.marks = copy_marks(sample->payload, marks);
}

/* Borrows the payload of a record or moves it out of its writer's reach, and admits the change. Returns false if the
 * reader has refused it. Sets *is_borrowed_out if the payload has stayed. */
static bool admit(struct apus_dp_reader_state *s, uint32_t flags, struct apus_dp_lone_run *lone,
		  bool is_unmapped, struct apus_dp_reception *reception, bool *is_borrowed_out)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_wire_sample *sample = &lone->sample;
	bool is_refused;

	if (s->shm->listed_bytes_max == 0) {
		/* The reader has had this part of the history in an earlier match. */
		if (sample->seq < s->resumed.next) {
			apus_counter_add(&r->counters.duplicates, 1);
			return true;
		}
		close_hole(s, sample->seq);
	}
	if (sample->payload_bytes == 0 || sample->payload_bytes > r->config.payload_bytes_max) {
		sample->payload = NULL;
		lone->run.has_data = false;
		return !apus_dp_reader_receive(s, &lone->run, reception).has_refused;
	}
	if (APUS_UNLIKELY(is_unmapped)) {
		apus_dp_reader_warn_unmapped(r);
		apus_dp_reader_lack_slot(s, sample->seq, s->refused == sample->seq);
		return false;
	}
	lone->slot = flags & APUS_DP_SHM_IN_SLOT && lone->run.has_data
			     ? apus_dp_slot_borrow(s, flags >> APUS_DP_SHM_TICKET_SHIFT,
						   sample->payload, sample->payload_bytes)
			     : NULL;
	*is_borrowed_out = lone->slot != NULL;
	if (!lone->slot &&
	    !(lone->slot = apus_dp_slot_copy(r, sample->payload, sample->payload_bytes))) {
		apus_dp_reader_lack_slot(s, sample->seq, s->refused == sample->seq);
		return false;
	}
	sample->payload = lone->slot->payload;
	lone->run.slots = &lone->slot;
	is_refused = apus_dp_reader_receive(s, &lone->run, reception).has_refused;
	/* A borrowed slot that the reader has kept is still the first of its list. */
	apus_counter_add(&r->counters.lent, *is_borrowed_out && r->loans.borrowed == lone->slot);
	return !is_refused;
}

/* Receives the reader's next record. Returns false if there is none, or if the reader cannot go on. */
static APUS_NOINLINE bool receive_record(struct apus_dp_reader_state *s, uint64_t until,
					 struct apus_dp_reception *reception)
{
	struct apus_dp_shm_in *end = s->shm;
	uint64_t cell[APUS_SHM_CELL_WORDS_MAX];
	struct apus_dp_lone_run lone;
	struct apus_dp_marks marks;
	bool is_in_slot, is_retained, is_unmapped, is_borrowed = false;
	uint32_t flags, ticket;

	if (!copy_record(s, cell))
		return false;
	if (APUS_UNLIKELY(end->log.next.position >= until)) /* behind records that were skipped */
		reception->now = apus_dp_found_at(s->reader->worker, reception->now);
	is_in_slot = cell[APUS_SHM_DESC + 1] & APUS_DP_SHM_IN_SLOT;
	ticket = (uint32_t)cell[APUS_SHM_DESC + 1] >> APUS_DP_SHM_TICKET_SHIFT;
	is_retained = is_in_slot && !s->reliable && ticket < end->ticket_max;
	/* The place in a revoked record may be nonsense. */
	if (is_retained && !apus_shm_try_retain(&end->log, ticket)) {
		end->log.lost++;
		note_hole(s);
		cell[APUS_SHM_DESC + 1] = APUS_DP_SHM_EMPTY;
	}
	flags = apus_dp_record_decode(end, (const apus_shm_word *)cell, true, &lone.sample);
	if (flags & APUS_DP_SHM_EMPTY) {
		apus_shm_log_advance(&end->log);
		return true;
	}
	describe(s, flags, &lone, &marks);
	is_unmapped = end->lacks_mapping;
	end->lacks_mapping = false;
	end->log.broken = lone.sample.seq <= end->last ||
			  !(lone.sample.payload || lone.run.marks || is_unmapped);
	if (end->log.broken ||
	    (is_in_slot && s->reliable && apus_dp_lent_may_wait(s, lone.sample.payload_bytes)))
		return false;
	if (!admit(s, flags, &lone, is_unmapped, reception, &is_borrowed) && s->reliable) {
		stall(s);
		return false;
	}
	if (is_retained && !is_borrowed)
		apus_shm_retain(&end->log, ticket, false);
	apus_counter_add(&s->reader->counters.received, 1);
	end->last = lone.sample.seq;
	apus_shm_log_advance(&end->log);
	return true;
}

/* ---- a log ---------------------------------------------------------------------------------- */

int apus_dp_shm_drain_to(struct apus_dp_shm_in *end, uint64_t until, uint32_t max, uint32_t enough,
			 struct apus_mono now)
{
	struct apus_dp_reader_state *s = end->state;
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_reception reception = {.now = now};
	const bool shares = apus_dp_reader_shares(r, now);
	const bool was_full = s->refused > end->last;
	uint32_t passed = 0;

	if (shares)
		max = MIN(apus_dp_reader_ration(s, now), max);
	apus_dp_reception_begin(r, now);
	while (passed < max && end->log.next.position < until &&
	       r->inbox.history.sample_count < enough && apus_dp_shm_has_record(end)) {
		/* A history that was full may have little room, so its runs begin short and double.
		 * Otherwise each single take would copy a whole run in vain. */
		const uint32_t length = was_full ? MIN(passed, RUN) : RUN;
		uint32_t count = 0;

		if (length > 1 && r->plan.may_gather)
			count = receive_run(s, until, MIN(max - passed, length), &reception);
		if (count == 0 && !end->is_stalled)
			count = receive_record(s, until, &reception);
		passed += count;
		if (count == 0 || end->is_stalled)
			break;
	}
	if (shares && apus_dp_shm_has_record(end) && apus_dp_reader_ration(s, now) == 0)
		end->is_stalled = true;
	apus_dp_shm_conclude(s, &reception);
	return (int)passed;
}

int apus_dp_shm_drain(struct apus_dp_reader_state *s, struct apus_mono now)
{
	const uint64_t until = apus_dp_log_survey(s->shm);

	apus_invariant(!s->shm->is_stalled);
	return apus_dp_shm_drain_to(s->shm, until, RUN, UINT32_MAX,
				    apus_dp_found_at(s->reader->worker, now));
}
