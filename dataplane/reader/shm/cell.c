/* SPDX-License-Identifier: Apache-2.0 */
/* Taking any record of a shared-memory log, from a copy of its cell; see cell.h. */
#include "dataplane/reader/shm/express.h"

void apus_dp_cell_count_lost(struct apus_dp_reader_state *s)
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

static void note_hole(struct apus_dp_reader_state *s)
{
	s->shm->has_hole = true;
	s->shm->fast_bytes = 0;
	apus_dp_cell_count_lost(s);
}

/* Tells admission what lies before a sample, and opens the fast path for those behind it. */
static void close_hole(struct apus_dp_reader_state *s, apus_seq seq)
{
	struct apus_dp_shm_in *end = s->shm;
	/* Relaxed: set before the reader's first record, whose stamp orders it. */
	const uint64_t began = apus_shm_load(&end->page->began, relaxed);
	size_t bytes = apus_shm_inline_bytes(end->log.shape);

	if (s->began == 0)
		s->began = end->has_hole || began > (uint64_t)seq ? seq : (apus_seq)began;
	s->damaged |= end->has_hole && end->last;
	end->has_hole = false;
	if (bytes > s->reader->config.payload_bytes_max)
		bytes = s->reader->config.payload_bytes_max;
	if (bytes >= APUS_WIRE_ENCAP_BYTES)
		end->fast_bytes = (uint32_t)bytes + 1 - APUS_WIRE_ENCAP_BYTES;
}

static bool fail(struct apus_dp_shm_in *end)
{
	end->log.broken = true;
	return false;
}

static bool is_readable(const struct apus_dp_reader *r, const struct apus_dp_arrival *a)
{
	return a->payload_bytes && a->payload_bytes <= r->config.payload_bytes_max;
}

/* Moves the payload out of its writer's reach unless it is borrowed, and admits the change. */
static APUS_ALWAYS_INLINE bool admit(struct apus_dp_reader_state *s, struct apus_dp_arrival *a,
				     struct apus_shm_desc d, struct apus_dp_batch *batch,
				     struct apus_sample *express_out)
{
	struct apus_dp_reader *r = s->reader;
	const apus_seq seq = a->seq;
	const bool is_borrowed = a->slot_ref != APUS_DP_NONE;
	struct apus_dp_lone_run lone;
	bool is_refused = false;

	if (s->shm->fast_bytes == 0)
		close_hole(s, seq);
	if (!is_readable(r, a)) {
		a->payload = NULL;
		a->has_data = false;
	} else if (!is_borrowed) {
		struct apus_dp_slot *slot =
			apus_dp_slot_copy(r, a->payload, (uint32_t)a->payload_bytes);

		if (!slot) {
			apus_dp_reader_lack_slot(s, seq, a->refused_before);
			return apus_dp_cell_conclude(r, s, seq, true);
		}
		a->payload = apus_dp_slot_room(slot);
		a->slot_ref = (uintptr_t)slot;
	}
	if (express_out && a->has_data && !a->change &&
	    apus_dp_express_lend(r, s, d, apus_dp_slot_of(a->slot_ref), &a->filter_word, batch->now,
				 express_out)) {
		if (a->marks && apus_dp_express_info(r, express_out))
			apus_dp_marks_show(a->marks, apus_dp_express_info(r, express_out));
		batch->news++;
	} else {
		is_refused = apus_dp_reader_receive(s, apus_dp_run_of(a, &lone), batch).has_refused;
	}
	/* A borrowed slot that the reader has kept is still the first of its list. */
	apus_counter_add(&r->counters.lent,
			 is_borrowed && r->borrowed == apus_dp_slot_of(a->slot_ref));
	return apus_dp_cell_conclude(r, s, seq, is_refused);
}

const struct apus_dp_marks *apus_dp_cell_marks(const uint8_t *payload, struct apus_dp_marks *marks)
{
	memcpy(marks, payload - APUS_DP_SLOT_PAYLOAD, sizeof(*marks));
	if (!apus_dp_is_related(&marks->related_writer, marks->related_seq)) {
		marks->related_seq = 0;
		marks->related_writer = (struct apus_guid){0};
	}
	return marks;
}

/* Reads the next record that has something for the reader. A run of revoked records can be as long as
 * the log, and must not make a take come back empty. */
static bool read_record(struct apus_dp_reader_state *s, uint64_t *cell)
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

static inline struct apus_shm_desc desc_of(const uint64_t *cell)
{
	return (struct apus_shm_desc){
		{cell[APUS_SHM_DESC], cell[APUS_SHM_DESC + 1], cell[APUS_SHM_DESC + 2]}};
}

/* Checks a record, and finds its payload and marks. Returns false if the record is nonsense. */
static APUS_ALWAYS_INLINE bool describe(struct apus_dp_reader_state *s, const uint64_t *cell,
					struct apus_dp_marks *marks, struct apus_dp_arrival *a)
{
	const struct apus_shm_desc d = desc_of(cell);
	const uint32_t flags = (uint32_t)d.word[1], bytes = (uint32_t)(d.word[1] >> 32);

	*a = (struct apus_dp_arrival){
		.seq = (apus_seq)d.word[0],
		.source_time = {(int64_t)d.word[2]},
		.payload_bytes = bytes,
		.slot_ref = APUS_DP_NONE,
		.change = flags & (APUS_DP_DISPOSE | APUS_DP_UNREGISTER),
		.filter_word = apus_dp_cell_filter_word(s, flags, (apus_seq)d.word[0]),
		.has_data = !(flags & APUS_DP_SHM_KEY_ONLY),
		.refused_before = s->refused == (apus_seq)d.word[0]};
	if (flags & APUS_DP_SHM_IN_SLOT) {
		a->payload = apus_dp_shm_in_payload(s->shm, cell + APUS_SHM_HEAD_WORDS, bytes);
		if (a->payload && flags & APUS_DP_SHM_MARKED)
			a->marks = apus_dp_cell_marks(a->payload, marks);
	} else if (flags & APUS_DP_SHM_END) { /* `bytes` is the length of the group's set */
		*marks = (struct apus_dp_marks){
			.coherent_seq = APUS_WIRE_SEQ_UNKNOWN,
			.group_seq = (apus_seq)d.word[2],
			.group_coherent_seq = bytes ? (apus_seq)(d.word[2] + 1 - bytes) : 0};
		*a = (struct apus_dp_arrival){
			.seq = a->seq, .slot_ref = APUS_DP_NONE, .marks = marks};
	} else if (bytes <= apus_shm_inline_bytes(s->shm->log.shape)) {
		a->payload = (const uint8_t *)(cell + APUS_SHM_HEAD_WORDS);
	}
	return a->seq > s->shm->last && (a->payload || a->marks);
}

bool apus_dp_cell_take(struct apus_dp_reader_state *s, struct apus_dp_batch *batch,
		       struct apus_sample *express_out)
{
	struct apus_dp_shm_in *end = s->shm;
	uint64_t cell[APUS_SHM_CELL_WORDS_MAX];
	struct apus_dp_slot *borrowed = NULL;
	struct apus_dp_marks marks;
	struct apus_dp_arrival a;
	uint32_t flags, ticket;
	bool is_in_slot, goes_on;

	if (!read_record(s, cell))
		return false;
	flags = (uint32_t)cell[APUS_SHM_DESC + 1];
	ticket = flags >> APUS_DP_SHM_TICKET_SHIFT;
	is_in_slot = flags & APUS_DP_SHM_IN_SLOT;
	if (is_in_slot && ticket >= end->ticket_max)
		return fail(end);
	if (is_in_slot && !s->reliable && !apus_shm_try_pin(&end->log, ticket)) {
		end->log.lost++;
		note_hole(s);
		flags = APUS_DP_SHM_EMPTY;
	}
	if (flags & APUS_DP_SHM_EMPTY) {
		apus_shm_log_advance(&end->log);
		return true;
	}
	if (!describe(s, cell, &marks, &a))
		return fail(end);
	if (is_in_slot && s->reliable &&
	    apus_dp_lent_may_wait(s, (uint32_t)a.payload_bytes, batch->now))
		return false;
	if (is_in_slot && a.has_data && is_readable(s->reader, &a) &&
	    (borrowed = apus_dp_slot_borrow(s, ticket, a.payload, (uint32_t)a.payload_bytes)))
		a.slot_ref = (uintptr_t)borrowed;
	goes_on = admit(s, &a, desc_of(cell), batch, express_out);
	if (is_in_slot && !s->reliable && !borrowed)
		apus_shm_pin(&end->log, ticket, false);
	return goes_on;
}

APUS_NOINLINE uint32_t apus_dp_cell_store(struct apus_dp_reader_state *s, apus_seq seq,
					  struct apus_wall source_time, struct apus_dp_slot *slot,
					  uint8_t filter_word, struct apus_mono now)
{
	const struct apus_wire_sample sample = {seq, source_time, slot->payload, slot->bytes};
	const struct apus_dp_sample_run run = {.samples = &sample,
					       .slots = &slot,
					       .count = 1,
					       .filter_word = filter_word,
					       .has_data = true,
					       .refused = s->refused};
	struct apus_dp_batch batch = {.now = now};

	apus_dp_cell_conclude(s->reader, s, seq,
			      apus_dp_reader_receive(s, &run, &batch).has_refused);
	return batch.news;
}
