/* SPDX-License-Identifier: Apache-2.0 */
/* Taking any record of a shared-memory log, from a copy of its cell; see cell.h. */
#include "dataplane/reader/cell.h"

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
		apus_dp_reader_lose(s->reader, end->log.lost);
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
				     struct apus_dp_batch *batch)
{
	struct apus_dp_reader *r = s->reader;
	const apus_seq seq = a->seq;
	const bool is_borrowed = a->slot_ref != APUS_DP_NONE;
	enum apus_dp_admit_result result;

	if (s->shm->fast_bytes == 0)
		close_hole(s, seq);
	if (!is_readable(r, a)) {
		a->payload = NULL;
		a->has_data = false;
	} else if (!is_borrowed) {
		struct apus_dp_slot *slot =
			apus_dp_slot_copy(r, a->payload, (uint32_t)a->payload_bytes);

		if (!slot)
			return apus_dp_cell_conclude(
				r, s, a, seq, apus_dp_reader_lack_slot(s, seq, a->refused_before));
		a->payload = apus_dp_slot_room(slot);
		a->slot_ref = (uintptr_t)slot;
	}
	result = apus_dp_reader_receive(s, a, batch);
	apus_counter_add(&r->counters.lent, is_borrowed && a->slot_ref == APUS_DP_NONE);
	return apus_dp_cell_conclude(r, s, a, seq, result);
}

/* One copy of admit() serves the rare records. */
static APUS_NOINLINE bool admit_any(struct apus_dp_reader_state *s, struct apus_dp_arrival *a,
				    struct apus_dp_batch *batch)
{
	return admit(s, a, batch);
}

static bool take_end_of_set(struct apus_dp_reader_state *s, struct apus_shm_desc d,
			    struct apus_dp_batch *batch)
{
	const uint64_t length = d.word[1] >> 32;
	const struct apus_dp_marks marks = {
		.coherent_seq = APUS_WIRE_SEQ_UNKNOWN,
		.group_seq = (apus_seq)d.word[2],
		.group_coherent_seq = length ? (apus_seq)(d.word[2] + 1 - length) : 0};
	struct apus_dp_arrival a = {
		.seq = (apus_seq)d.word[0], .slot_ref = APUS_DP_NONE, .marks = &marks};

	return admit_any(s, &a, batch);
}

static const struct apus_dp_marks *copy_marks(const uint8_t *payload, struct apus_dp_marks *marks)
{
	memcpy(marks, payload - APUS_DP_SLOT_PAYLOAD, sizeof(*marks));
	if (!apus_dp_is_related(&marks->related_writer, marks->related_seq)) {
		marks->related_seq = 0;
		marks->related_writer = (struct apus_guid){0};
	}
	return marks;
}

static APUS_ALWAYS_INLINE bool take_from_slot(struct apus_dp_reader_state *s,
					      struct apus_dp_arrival *a, uint32_t flags,
					      const uint64_t place[2], bool is_common,
					      struct apus_dp_batch *batch)
{
	const uint32_t ticket = flags >> APUS_DP_SHM_TICKET_SHIFT,
		       bytes = (uint32_t)a->payload_bytes;
	struct apus_dp_shm_in *end = s->shm;
	struct apus_dp_slot *borrowed = NULL;
	struct apus_dp_marks marks;
	bool goes_on;

	if (ticket >= end->ticket_max)
		return fail(end);
	if (!s->reliable && !apus_shm_try_pin(&end->log, ticket)) {
		end->log.lost++;
		note_hole(s);
		apus_shm_log_advance(&end->log);
		return true;
	}
	a->payload = apus_dp_shm_in_payload(end, place, bytes);
	if (!a->payload)
		return fail(end);
	if (s->reliable && apus_dp_lent_may_wait(s, bytes, batch->now))
		return false;
	if (!is_common && flags & APUS_DP_SHM_MARKED)
		a->marks = copy_marks(a->payload, &marks);
	if (a->has_data && is_readable(s->reader, a))
		borrowed = apus_dp_slot_borrow(s, ticket, a->payload, bytes);
	if (borrowed)
		a->slot_ref = (uintptr_t)borrowed;
	goes_on = is_common ? admit(s, a, batch) : admit_any(s, a, batch);
	if (!s->reliable && !borrowed)
		apus_shm_pin(&end->log, ticket, false);
	return goes_on;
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

static APUS_NOINLINE bool take_copy(struct apus_dp_reader_state *s, struct apus_dp_batch *batch)
{
	struct apus_dp_shm_in *end = s->shm;
	uint64_t cell[APUS_SHM_CELL_WORDS_MAX];
	struct apus_dp_arrival a;
	struct apus_shm_desc d;
	uint32_t flags;

	if (!read_record(s, cell))
		return false;
	d = (struct apus_shm_desc){
		{cell[APUS_SHM_DESC], cell[APUS_SHM_DESC + 1], cell[APUS_SHM_DESC + 2]}};
	flags = (uint32_t)d.word[1];
	if (flags & APUS_DP_SHM_EMPTY) {
		apus_shm_log_advance(&end->log);
		return true;
	}
	if ((apus_seq)d.word[0] <= end->last)
		return fail(end);
	if (flags & APUS_DP_SHM_END)
		return take_end_of_set(s, d, batch);
	a = apus_dp_cell_arrival(s->reader, s, d, s->reader->inbox.filter != NULL);
	a.change = flags & (APUS_DP_DISPOSE | APUS_DP_UNREGISTER);
	a.has_data = !(flags & APUS_DP_SHM_KEY_ONLY);
	if (flags & APUS_DP_SHM_IN_SLOT)
		return take_from_slot(s, &a, flags, cell + APUS_SHM_HEAD_WORDS, false, batch);
	if (a.payload_bytes > apus_shm_inline_bytes(end->log.shape))
		return fail(end);
	a.payload = (const uint8_t *)(cell + APUS_SHM_HEAD_WORDS);
	return admit_any(s, &a, batch);
}

/* Copies what the next cell has of a common record: a whole sample in a slot, with no marks and no loss
 * before it. Returns false for any other. */
static APUS_ALWAYS_INLINE bool read_common(const struct apus_dp_shm_in *end,
					   struct apus_shm_desc *d, uint64_t place[2])
{
	const uint32_t flags = (1u << APUS_DP_SHM_TICKET_SHIFT) - 1 - APUS_DP_SHM_PASSED;
	const struct apus_shm_log_reader *log = &end->log;
	const apus_shm_word *cell = apus_shm_log_cell(log, 0);

	if (log->broken || log->lost || !apus_shm_log_is_next(log, cell))
		return false;
	(void)apus_dp_cell_read(end, cell, end->last, d);
	/* Relaxed, both: the stamp orders them, and the floor validates them. */
	place[0] = apus_shm_load(&cell[APUS_SHM_HEAD_WORDS], relaxed);
	place[1] = apus_shm_load(&cell[APUS_SHM_HEAD_WORDS + 1], relaxed);
	return (d->word[1] & flags) == APUS_DP_SHM_IN_SLOT && (apus_seq)d->word[0] > end->last &&
	       !apus_shm_is_revoked(log) && apus_shm_log_is_intact(log);
}

bool apus_dp_cell_take_any(struct apus_dp_reader_state *s, struct apus_dp_batch *batch)
{
	struct apus_dp_arrival a;
	struct apus_shm_desc d;
	uint64_t place[2];

	if (!read_common(s->shm, &d, place))
		return take_copy(s, batch);
	a = apus_dp_cell_arrival(s->reader, s, d, s->reader->inbox.filter != NULL);
	return take_from_slot(s, &a, (uint32_t)d.word[1], place, true, batch);
}
