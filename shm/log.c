/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of the log that few records need; see log.h. */
#include "shm/log.h"

/* When a reader is in the way, the floor rises by this part of the log. The write that spills those records
 * pays for their page faults, so the part is small. */
#define SPILL_PARTS 32
/* A reader gives up for the moment if the writer overwrites its record so many times. */
#define READ_ATTEMPTS 8

#define EACH_BYTE UINT64_C(0x0101010101010101)

static apus_shm_word no_attention;

bool apus_shm_log_shape(uint32_t capacity, uint32_t inline_bytes,
			struct apus_shm_log_shape *shape_out)
{
	const uint32_t words = APUS_SHM_HEAD_WORDS + (inline_bytes + 7) / 8;

	if (capacity < 2 || capacity > APUS_SHM_CAPACITY_MAX || capacity & (capacity - 1) ||
	    inline_bytes > APUS_SHM_INLINE_MAX)
		return false;
	shape_out->last_cell = capacity - 1;
	shape_out->cell_words =
		(words + APUS_SHM_CELL_ALIGN - 1) / APUS_SHM_CELL_ALIGN * APUS_SHM_CELL_ALIGN;
	return true;
}

static inline uint64_t word_at(const apus_shm_word *word)
{
	/* Relaxed: the writer reads its own words. For a reader S, T or P orders them, and F or P
	 * validates them. */
	return apus_shm_load(word, relaxed);
}

/* Where a reader's bits are in the planes. */
struct lane {
	const apus_shm_word *plane;
	uint32_t shift, last_cell;
};

static inline struct lane lane_of(const struct apus_shm_log_memory *memory,
				  struct apus_shm_log_shape shape, uint64_t bit)
{
	const uint32_t idx = (uint32_t)__builtin_ctzll(bit);

	return (struct lane){memory->cells + apus_shm_spill_bytes(shape) / 8 +
				     idx / 8 * apus_shm_plane_words(shape),
			     idx % 8, shape.last_cell};
}

/* A byte of 0 or 1 for each position from `at` to next_word(). */
static inline uint64_t bits_from(struct lane lane, uint64_t at)
{
	at &= lane.last_cell;
	return word_at(&lane.plane[at / 8]) >> (at % 8 * 8 + lane.shift) & EACH_BYTE;
}

static inline uint64_t next_word(struct lane lane, uint64_t at)
{
	return (at | (lane.last_cell & 7)) + 1;
}

/* The reader's first position from `at` on, or `end`. */
static inline uint64_t find_bit(struct lane lane, uint64_t at, uint64_t end)
{
	const uint64_t own = EACH_BYTE << lane.shift;
	uint64_t bits;

	if (at >= end)
		return at;
	for (bits = bits_from(lane, at); !bits;
	     bits = word_at(&lane.plane[(at & lane.last_cell) / 8]) & own) {
		at = next_word(lane, at);
		if (at >= end)
			return end;
	}
	at += (uint32_t)__builtin_ctzll(bits) / 8;
	return at < end ? at : end;
}

static uint64_t count_bits(struct lane lane, uint64_t at, uint64_t end)
{
	uint64_t count = 0;

	for (; at < end; at = next_word(lane, at))
		count += (bits_from(lane, at) << (end - at < 8 ? 64 - 8 * (end - at) : 0)) *
				 EACH_BYTE >>
			 56;
	return count;
}

/* --- the writer ------------------------------------------------------------------------------ */

static uint64_t capacity_of(const struct apus_shm_log *log)
{
	return (uint64_t)log->shape.last_cell + 1;
}

void apus_shm_log_init(struct apus_shm_log *log, void *memory, struct apus_shm_log_shape shape)
{
	*log = (struct apus_shm_log){.memory = memory, .shape = shape};
	log->planes = log->memory->cells + apus_shm_spill_bytes(shape) / 8;
	log->limit = capacity_of(log);
	for (int i = 0; i < APUS_SHM_LOG_READERS; i++)
		log->attention[i] = &no_attention;
}

void apus_shm_log_join(struct apus_shm_log *log, struct apus_shm_member *m, bool is_reliable)
{
	apus_invariant(!(log->present & m->bit));
	m->next.position = log->tail;
	log->members[__builtin_ctzll(m->bit)] = m;
	log->attention[__builtin_ctzll(m->bit)] = &m->at.seat->attention;
	while (log->plane_count <= (uint32_t)__builtin_ctzll(m->bit) / 8)
		log->plane_count++;
	log->present |= m->bit;
	log->reliable |= is_reliable ? m->bit : 0;
}

void apus_shm_log_leave(struct apus_shm_log *log, const struct apus_shm_member *m)
{
	log->attention[__builtin_ctzll(m->bit)] = &no_attention;
	log->present &= ~m->bit;
	log->reliable &= ~m->bit;
	log->broken &= ~m->bit;
	log->checked &= ~m->bit;
}

static void find_next(const struct apus_shm_log *log, struct apus_shm_member *m)
{
	m->next.position =
		find_bit(lane_of(log->memory, log->shape, m->bit), m->next.position, log->tail);
}

/* A cursor that has not passed `next` may be very old, so only its ordinal counts. */
static bool accept_cursor(const struct apus_shm_log *log, struct apus_shm_member *m, uint64_t word)
{
	const int64_t ahead = (int32_t)(uint32_t)((word >> 32) - m->next.ordinal);
	const uint64_t steps = (uint32_t)(word - m->next.position);

	if (ahead > 0 ? steps > log->tail - m->next.position || (uint64_t)ahead > steps
		      : (uint64_t)-ahead > m->next.ordinal - m->taken)
		return false;
	m->cursor_word = word;
	m->losses[0] = m->losses[1] = 0;
	m->taken = m->next.ordinal + (uint64_t)ahead;
	if (ahead > 0)
		m->next = (struct apus_shm_cursor){m->next.position + steps, m->taken};
	return true;
}

bool apus_shm_log_refresh(struct apus_shm_log *log, struct apus_shm_member *m)
{
	/* C acquire, pairs with apus_shm_log_acknowledge(). */
	const uint64_t word = apus_shm_load(&m->at.seat->cursor, acquire);

	if (log->broken & m->bit || (word != m->cursor_word && !accept_cursor(log, m, word))) {
		log->broken |= m->bit;
		log->checked |= m->bit;
		return false;
	}
	if (m->taken == m->next.ordinal)
		log->checked &= ~m->bit;
	find_next(log, m);
	apus_invariant(m->taken <= m->next.ordinal && m->spill_floor <= m->next.ordinal);
	apus_invariant(log->limit - capacity_of(log) <= m->next.position &&
		       m->next.position <= log->tail && log->tail <= log->limit);
	apus_invariant(!(log->checked & ~(log->reliable | log->broken)));
	return true;
}

/* Each position is counted once for a reader, however often the writer asks. */
uint64_t apus_shm_log_unread(const struct apus_shm_log *log, struct apus_shm_member *m)
{
	struct apus_shm_cursor c = m->counted;

	if (log->broken & m->bit)
		return 0;
	if (c.position <= m->next.position || c.ordinal < m->next.ordinal)
		c = m->next;
	c.ordinal += count_bits(lane_of(log->memory, log->shape, m->bit), c.position, log->tail);
	c.position = log->tail;
	m->counted = c;
	return c.ordinal - m->taken;
}

const apus_shm_word *apus_shm_log_oldest(const struct apus_shm_log *log,
					 const struct apus_shm_member *m)
{
	if (m->taken < m->next.ordinal)
		return &m->at.spill[apus_shm_cell_at(log->shape, m->taken)];
	if (m->next.position == log->tail)
		return NULL;
	return &log->memory->cells[apus_shm_cell_at(log->shape, m->next.position)];
}

void apus_shm_log_displace(struct apus_shm_log *log, struct apus_shm_member *m, bool of_tickets,
			   uint64_t count)
{
	const uint64_t before = m->losses[m->losses[0] < m->losses[1]];

	m->losses[of_tickets] += count;
	log->displaced += m->losses[m->losses[0] < m->losses[1]] - before;
}

/* A best-effort reader loses its records below an ordinal. */
static void raise_spill_floor(struct apus_shm_log *log, struct apus_shm_member *m, uint64_t ordinal)
{
	const uint64_t first = m->taken > m->spill_floor ? m->taken : m->spill_floor;

	if (ordinal <= first)
		return;
	apus_shm_log_displace(log, m, false, ordinal - first);
	m->spill_floor = ordinal;
	/* P release, pairs with read_spilled(): the record at the floor is complete. The fence pairs
	 * with the one there, as F does. */
	apus_shm_store(&m->at.seat->spill_floor, ordinal, release);
	apus_shm_fence(release);
}

static void spill_next(struct apus_shm_log *log, struct apus_shm_member *m)
{
	const apus_shm_word *from =
		&log->memory->cells[apus_shm_cell_at(log->shape, m->next.position)];
	apus_shm_word *to = &m->at.spill[apus_shm_cell_at(log->shape, m->next.ordinal)];

	if (m->next.ordinal > log->shape.last_cell)
		raise_spill_floor(log, m, m->next.ordinal - log->shape.last_cell);
	/* Relaxed, all three: P orders them. */
	for (uint32_t i = APUS_SHM_DESC; i < log->shape.cell_words; i++)
		apus_shm_store(&to[i], word_at(&from[i]), relaxed);
	apus_shm_store(&to[APUS_SHM_MASK], m->next.position++, relaxed); /* relaxed: as above */
	apus_shm_store(&to[APUS_SHM_STAMP], ++m->next.ordinal, relaxed);
}

/* Moves a reader's records below `floor` out of the log. If the whole log is for a best-effort reader,
 * that reader has enough newer records. It gets only the last one, which tells it the ordinal. */
static void spill(struct apus_shm_log *log, struct apus_shm_member *m, uint64_t floor)
{
	if (!(log->reliable & m->bit) &&
	    m->taken + apus_shm_log_unread(log, m) - m->next.ordinal == capacity_of(log)) {
		m->next.ordinal += floor - 1 - m->next.position;
		m->next.position = floor - 1;
		spill_next(log, m);
		raise_spill_floor(log, m, m->next.ordinal - 1);
	}
	for (; m->next.position < floor; find_next(log, m))
		spill_next(log, m);
	/* P release, pairs with leave_lap(): the cells are complete. */
	apus_shm_store(&m->at.seat->spill_tail, m->next.ordinal, release);
	log->checked |= log->reliable & m->bit;
	m->has_spilled = true;
}

static void raise_floor(struct apus_shm_log *log, uint64_t floor)
{
	apus_invariant(floor + capacity_of(log) > log->limit && floor <= log->tail);
	log->limit = floor + capacity_of(log);
	/* F release, pairs with leave_lap(): the unread records below it are spilled. The fence pairs
	 * with apus_shm_log_is_intact(): the floor is visible before a cell is overwritten. */
	apus_shm_store(&log->memory->floor, floor, release);
	apus_shm_fence(release);
}

/* Frees the cells that no reader needs, if there are any. */
static void free_cells(struct apus_shm_log *log)
{
	uint64_t floor = log->tail;

	for (uint64_t rest = log->present; rest; rest &= rest - 1) {
		struct apus_shm_member *m = apus_shm_log_member(log, rest);

		if (apus_shm_log_refresh(log, m) && m->next.position < floor)
			floor = m->next.position;
	}
	if (floor + capacity_of(log) > log->limit)
		raise_floor(log, floor);
}

static void overtake(struct apus_shm_log *log)
{
	const uint64_t floor =
		log->tail - log->shape.last_cell + log->shape.last_cell / SPILL_PARTS;

	for (uint64_t rest = log->present & ~log->broken; rest; rest &= rest - 1)
		if (apus_shm_log_member(log, rest)->next.position < floor)
			spill(log, apus_shm_log_member(log, rest), floor);
	raise_floor(log, floor);
}

static bool is_full(const struct apus_shm_log *log, struct apus_shm_member *m)
{
	const uint64_t at_most = m->next.ordinal - m->taken + log->tail - m->next.position;

	return at_most >= capacity_of(log) && apus_shm_log_unread(log, m) >= capacity_of(log);
}

uint64_t apus_shm_log_reserve(struct apus_shm_log *log, uint64_t mask)
{
	uint64_t maybe_full;

	if (log->tail == log->limit)
		free_cells(log);
	else
		for (uint64_t rest = mask & log->checked; rest; rest &= rest - 1)
			(void)apus_shm_log_refresh(log, apus_shm_log_member(log, rest));
	mask &= ~log->broken;
	maybe_full = mask & (log->tail == log->limit ? log->reliable : log->checked);
	for (; maybe_full; maybe_full &= maybe_full - 1)
		if (is_full(log, apus_shm_log_member(log, maybe_full)))
			mask ^= maybe_full & -maybe_full;
	if (mask && log->tail == log->limit)
		overtake(log);
	return mask;
}

/* --- the reader ------------------------------------------------------------------------------ */

enum found { FOUND_NOTHING, FOUND_IN_LOG, FOUND_SPILLED, FOUND_LAPPED };

/* The reader is below the floor. It moves there, unless records wait in its spill ring. */
static enum found leave_lap(struct apus_shm_log_reader *r)
{
	/* F acquire, pairs with raise_floor(). */
	const uint64_t floor = apus_shm_load(&r->memory->floor, acquire);

	/* P acquire, pairs with spill(). */
	if (apus_shm_load(&r->at.seat->spill_tail, acquire) > r->next.ordinal)
		return FOUND_SPILLED;
	r->broken |= floor <= r->next.position || floor > INT64_MAX;
	if (!r->broken)
		r->next.position = floor;
	return FOUND_LAPPED;
}

/* The planes are valid from `position` to the result. */
static inline uint64_t planes_end(const struct apus_shm_log_reader *r, uint64_t position)
{
	/* T acquire, pairs with apus_shm_log_append(). */
	const uint64_t tail = apus_shm_load(&r->memory->tail, acquire);

	return tail > position + r->shape.last_cell ? position + r->shape.last_cell : tail;
}

uint32_t apus_shm_log_list(const struct apus_shm_log_reader *r, uint64_t position,
			   uint64_t *positions_out, uint32_t max)
{
	const struct lane lane = lane_of(r->memory, r->shape, r->bit);
	const uint64_t end = planes_end(r, position);
	uint32_t count = 0;

	for (; count < max && (position = find_bit(lane, position, end)) < end; position++) {
		apus_prefetch(&r->memory->cells[apus_shm_cell_at(r->shape, position)],
			      (size_t)2 * APUS_LINE_BYTES);
		positions_out[count++] = position;
	}
	positions_out[count] = position;
	return count;
}

/* The next record is for other readers. Finds the reader's own next position, or the end of the log.
 * A reader that keeps up reads no plane, so the writer keeps those cache lines. */
static APUS_ALWAYS_INLINE bool skip_others(const struct apus_shm_log_reader *r, uint64_t *position)
{
	const apus_shm_word *second = apus_shm_log_cell(r, 1);
	uint64_t end;

	if (apus_shm_log_stamp(second) <= ++*position)
		return false;
	if (word_at(&second[APUS_SHM_MASK]) & r->bit)
		return true;
	end = planes_end(r, *position);
	*position = find_bit(lane_of(r->memory, r->shape, r->bit), *position + 1, end);
	return *position < end;
}

static APUS_ALWAYS_INLINE enum found find_record(struct apus_shm_log_reader *r)
{
	const apus_shm_word *cell = apus_shm_log_cell(r, 0);
	const uint64_t stamp = apus_shm_log_stamp(cell);
	uint64_t position = r->next.position;
	bool is_there = false;

	if (r->broken || stamp <= position)
		return FOUND_NOTHING;
	if (stamp == position + 1)
		is_there = word_at(&cell[APUS_SHM_MASK]) & r->bit || skip_others(r, &position);
	if (!apus_shm_log_is_intact(r))
		return leave_lap(r);
	r->broken = stamp != r->next.position + 1;
	r->next.position = position;
	return is_there ? FOUND_IN_LOG : FOUND_NOTHING;
}

bool apus_shm_log_seek(struct apus_shm_log_reader *r)
{
	enum found found = FOUND_LAPPED;

	for (int n = 0; n < 2 && found == FOUND_LAPPED; n++)
		found = find_record(r);
	return found != FOUND_NOTHING;
}

static void copy_cell(uint64_t *to, const apus_shm_word *cell, uint32_t words)
{
	for (uint32_t line = 0; line < words; line += APUS_SHM_CELL_ALIGN)
#pragma GCC unroll 8
		for (size_t i = 0; i < APUS_SHM_CELL_ALIGN; i++)
			to[line + i] = word_at(&cell[line + i]);
}

static bool read_spilled(struct apus_shm_log_reader *r, uint64_t *copy)
{
	/* P acquire, pairs with raise_spill_floor(). */
	const uint64_t floor = apus_shm_load(&r->at.seat->spill_floor, acquire);
	const uint64_t ordinal = floor > r->next.ordinal ? floor : r->next.ordinal;

	copy_cell(copy, &r->at.spill[apus_shm_cell_at(r->shape, ordinal)], r->shape.cell_words);
	/* P acquire, pairs with the fence in raise_spill_floor(). */
	apus_shm_fence(acquire);
	if (word_at(&r->at.seat->spill_floor) > ordinal)
		return false;
	r->broken = copy[APUS_SHM_STAMP] != ordinal + 1 || copy[APUS_SHM_MASK] < r->next.position ||
		    (copy[APUS_SHM_MASK] | ordinal) > INT64_MAX;
	if (r->broken)
		return false;
	r->lost += ordinal - r->next.ordinal;
	r->next = (struct apus_shm_cursor){copy[APUS_SHM_MASK], ordinal};
	return true;
}

bool apus_shm_log_read(struct apus_shm_log_reader *r, uint64_t *copy_out)
{
	enum found found;

	for (int n = 0; n < READ_ATTEMPTS && (found = find_record(r)) != FOUND_NOTHING; n++) {
		if (found == FOUND_SPILLED && read_spilled(r, copy_out))
			return true;
		if (found != FOUND_IN_LOG)
			continue;
		copy_cell(copy_out, apus_shm_log_cell(r, 0), r->shape.cell_words);
		if (apus_shm_log_is_intact(r))
			return true;
	}
	return false;
}
