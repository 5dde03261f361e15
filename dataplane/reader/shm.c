/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The reader's end of matches through shared memory; see core/shm_match.h. A descriptor is untrusted
 * input. A writer that writes nonsense loses the samples of its own match and nothing else.
 */
#include "dataplane/reader/receive.h"

/* Cells taken from one ring before the next ring is polled. */
#define BURST 64
/* A take that finds nothing polls this many rings more: that is quicker than the next call. */
#define SPINS 48
/* A best-effort writer that displaces as fast as the reader claims wins every contest. */
#define CLAIM_ATTEMPTS 8
/* While the application keeps taking, a poll leaves a queue's samples in the ring for this long. */
#define LEFT_NS (100 * APUS_NS_PER_US)

/* Flags of the cells that are neither a sample nor the end of a set. */
#define CONTROL_FLAGS (APUS_DP_SHM_ASSERTION | APUS_DP_SHM_SWITCH)

static inline uint8_t flags_of(const struct apus_shm_desc *d)
{
	return (uint8_t)(d->word[2] >> 24);
}

static inline uint32_t bytes_of(const struct apus_shm_desc *d)
{
	return (uint32_t)(d->word[2] >> 32);
}

/* ---- control cells -------------------------------------------------------------------------- */

/* Each assertion of liveliness counts once, whether it comes in the ring or in the page. */
static void note_assertions(struct apus_dp_reader_state *s, uint64_t total, struct apus_mono now)
{
	if (total <= s->shm->assertions)
		return;
	s->shm->assertions = total;
	apus_dp_reader_assert_writer(s, now);
}

/* Goes on in the other ring. Returns false if there is none, or none at that position. */
static bool switch_rings(struct apus_dp_shm_in *end, uint64_t position)
{
	struct apus_shm_ring_reader next = end->other;

	if (!next.out || (!end->follows && !apus_shm_ring_seek(&next, position))) {
		end->ring.broken = true;
		return false;
	}
	end->other = end->ring;
	end->ring = next;
	end->follows = !end->follows;
	return true;
}

/* The writer has moved what was left in the broadcast ring into the reader's own. */
static bool obey_recall(struct apus_dp_shm_in *end)
{
	if (!end->follows) {
		end->ring.broken = true;
		return false;
	}
	apus_shm_ring_end_recall(end->ring.in);
	return switch_rings(end, 0);
}

/* A best-effort reader has claimed the cell already. */
static APUS_NOINLINE bool obey(struct apus_dp_reader_state *s, uint8_t flags, uint64_t argument,
			       struct apus_mono now)
{
	if (s->reliable) {
		apus_shm_ring_advance(&s->shm->ring);
		apus_shm_ring_give(&s->shm->ring);
	}
	if (!(flags & APUS_DP_SHM_ASSERTION))
		return switch_rings(s->shm, argument);
	note_assertions(s, argument, now);
	return true;
}

/* ---- losses --------------------------------------------------------------------------------- */

/* Samples that a reliable writer has given up since the reader last asked. */
static uint64_t newly_lost(struct apus_dp_shm_in *end)
{
	/* Relaxed: ordered by the stamp of the cell behind the hole. */
	uint64_t total = apus_shm_load(&end->page->lost, relaxed), before = end->lost;

	if (total > before)
		end->lost = total;
	return end->lost - before;
}

/* The number in front of this sample, `before`, is not the last one received. A match begins behind
 * numbers that did not concern the reader. displaced: cells that a best-effort ring has lost. */
static APUS_NOINLINE void note_hole(struct apus_dp_reader_state *s, apus_seq seq, apus_seq before,
				    uint64_t displaced)
{
	uint64_t lost;

	if (s->began == 0)
		s->began = (uint64_t)before < (uint64_t)seq ? before + 1 : seq;
	if (before <= s->shm_last)
		return;
	s->damaged |= s->shm_last != 0;
	if (s->reliable) {
		lost = newly_lost(s->shm);
	} else {
		/* The hole may contain numbers that the filter rejected, of which the ring knows
		 * nothing. */
		lost = s->shm_last ? (uint64_t)(before - s->shm_last) : displaced;
		if (s->reader->inbox.filter && displaced < lost)
			lost = displaced ? displaced : 1;
	}
	apus_dp_reader_lose(s->reader, lost);
}

/* ---- one cell ------------------------------------------------------------------------------- */

/* What a cell gives beside the arrival. */
struct extras {
	uint32_t ticket; /* of the writer's buffer; APUS_DP_NONE: the cell names none */
	struct apus_dp_marks marks;
};

/* Describes a cell that has no inline payload. Returns false if the descriptor is nonsense. */
static APUS_NOINLINE bool describe_other(struct apus_dp_shm_in *end, struct apus_shm_desc d,
					 struct apus_dp_arrival *a, struct extras *x)
{
	if (flags_of(&d) & APUS_DP_SHM_END) {
		x->marks = (struct apus_dp_marks){.coherent_seq = APUS_WIRE_SEQ_UNKNOWN,
						  .group_seq = (apus_seq)d.word[3]};
		if (bytes_of(&d))
			x->marks.group_coherent_seq = (apus_seq)(d.word[3] + 1 - bytes_of(&d));
		*a = (struct apus_dp_arrival){
			.seq = a->seq, .slot_ref = APUS_DP_NONE, .marks = &x->marks};
		return true;
	}
	x->ticket = (uint32_t)d.word[2] & (APUS_DP_SHM_SLOTS_MAX - 1);
	a->payload = apus_dp_shm_in_payload(end, apus_shm_ring_cell(&end->ring, 0), x->ticket,
					    bytes_of(&d));
	if (a->payload && flags_of(&d) & APUS_DP_SHM_MARKED) {
		memcpy(&x->marks, a->payload - APUS_DP_SLOT_PAYLOAD, sizeof(x->marks));
		if (!apus_dp_is_related(&x->marks.related_writer, x->marks.related_seq)) {
			x->marks.related_seq = 0;
			x->marks.related_writer = (struct apus_guid){0};
		}
		a->marks = &x->marks;
	}
	return a->payload != NULL;
}

/* Moves the payload out of reach of its writer, or borrows it. It stays unread if it is too large.
 * Returns false if there is no slot. */
static APUS_ALWAYS_INLINE bool secure(struct apus_dp_reader_state *s, struct apus_dp_arrival *a,
				      uint32_t ticket)
{
	struct apus_dp_slot *slot = NULL;
	uint32_t bytes = (uint32_t)a->payload_bytes;

	if (APUS_UNLIKELY(bytes - 1 >= s->reader->config.payload_bytes_max)) {
		a->payload = NULL;
		a->has_data = false;
		return true;
	}
	if (ticket != APUS_DP_NONE && a->has_data)
		slot = apus_dp_slot_borrow(s, ticket, a->payload, bytes);
	if (!slot)
		slot = apus_dp_slot_copy(s->reader, a->payload, bytes);
	if (APUS_UNLIKELY(!slot))
		return false;
	a->payload = slot->payload;
	a->slot_ref = (uintptr_t)slot;
	return true;
}

/* After admission of a sample in a buffer of the writer's. stays: the cell stays in the ring. */
static APUS_NOINLINE void settle_ticket(struct apus_dp_reader_state *s, struct apus_dp_arrival *a,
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

static APUS_ALWAYS_INLINE bool claim(struct apus_dp_shm_in *end, uint64_t *displaced_out)
{
	uint64_t displaced = 0;
	bool is_claimed = apus_shm_ring_claim(&end->ring, &displaced) == APUS_SHM_DONE;

	*displaced_out = displaced;
	return is_claimed;
}

enum step { STOP, GO_ON, CONTESTED };

/* Takes the cell at the head. A reliable ring keeps the cell until its sample is admitted, so the
 * head is the acknowledgement. A best-effort cell may be overwritten until it is claimed. */
static APUS_ALWAYS_INLINE enum step take_cell(struct apus_dp_reader_state *s,
					      const apus_shm_word *cell,
					      const struct apus_shm_desc d, const uint8_t flags,
					      struct apus_dp_batch *batch)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_shm_in *end = s->shm;
	struct apus_dp_arrival a = {
		.seq = (apus_seq)d.word[0],
		.source_time = {(int64_t)d.word[3]},
		.payload = apus_shm_ring_content(cell),
		.payload_bytes = bytes_of(&d),
		.slot_ref = APUS_DP_NONE,
		.change = flags & (APUS_DP_DISPOSE | APUS_DP_UNREGISTER),
		.has_data = !(flags & APUS_DP_SHM_KEY_ONLY),
		.refused_before = s->refused == (apus_seq)d.word[0],
	};
	bool is_sane = a.seq > s->shm_last, has_slot = true, is_borrowed = false, stays;
	enum apus_dp_admit_result result;
	uint32_t ticket = APUS_DP_NONE;
	uint64_t displaced = 0;
	struct extras x;

	if (APUS_LIKELY((flags & (CONTROL_FLAGS | APUS_DP_SHM_END | APUS_DP_SHM_INLINE)) ==
			APUS_DP_SHM_INLINE)) {
		is_sane &= a.payload_bytes <= end->inline_bytes;
		has_slot = is_sane && secure(s, &a, APUS_DP_NONE);
		if (s->filter_trusted && (d.word[2] & APUS_DP_SHM_NO_SLOT) == APUS_DP_SHM_PASSED &&
		    r->inbox.filter && apus_dp_shm_is_judged(end->page, r->filter_signature, a.seq))
			a.filter_word = APUS_DP_FILTER_PASSED;
	} else if (!(flags & CONTROL_FLAGS)) {
		x.ticket = APUS_DP_NONE;
		is_sane = is_sane && describe_other(end, d, &a, &x);
		ticket = x.ticket;
	}
	if (!s->reliable && !claim(end, &displaced)) {
		if (a.slot_ref != APUS_DP_NONE)
			apus_dp_slot_release(r, apus_dp_slot_of(a.slot_ref));
		return CONTESTED;
	}
	if (APUS_UNLIKELY(flags & CONTROL_FLAGS))
		return obey(s, flags, d.word[3], batch->now) ? GO_ON : STOP;
	if (APUS_UNLIKELY(!is_sane)) {
		end->ring.broken = true;
		return STOP;
	}
	if (ticket != APUS_DP_NONE) {
		if (s->reliable && apus_dp_lent_may_wait(s, bytes_of(&d), batch->now))
			return STOP;
		has_slot = secure(s, &a, ticket);
		is_borrowed = a.slot_ref != APUS_DP_NONE &&
			      a.payload != apus_dp_slot_room(apus_dp_slot_of(a.slot_ref));
	}
	if (APUS_UNLIKELY((apus_seq)d.word[1] != s->shm_last || s->shm_last == 0))
		note_hole(s, a.seq, (apus_seq)d.word[1], displaced);
	apus_counter_add(&r->counters.received, 1);
	result = APUS_LIKELY(has_slot) ? apus_dp_reader_receive(s, &a, batch)
				       : apus_dp_reader_lack_slot(s, a.seq, a.refused_before);
	stays = result == APUS_DP_REFUSED && s->reliable;
	if (ticket != APUS_DP_NONE)
		settle_ticket(s, &a, ticket, is_borrowed, stays);
	if (a.slot_ref != APUS_DP_NONE)
		apus_dp_slot_release(r, apus_dp_slot_of(a.slot_ref));
	if (APUS_UNLIKELY(stays)) {
		s->shm_stalled = r->any_refused = true;
		return STOP;
	}
	s->shm_last = (apus_seq)d.word[0];
	if (s->reliable)
		apus_shm_ring_advance(&end->ring);
	return GO_ON;
}

static APUS_NOINLINE enum step take_any_cell(struct apus_dp_reader_state *s,
					     const apus_shm_word *cell,
					     const struct apus_shm_desc *d,
					     struct apus_dp_batch *batch)
{
	return take_cell(s, cell, *d, flags_of(d), batch);
}

/* The same is compiled once more for a sample that lies in its cell, where most of it falls away.
 * The copies let the originals stay in registers. */
static APUS_ALWAYS_INLINE enum step
take_head(struct apus_dp_reader_state *s, const apus_shm_word *cell, struct apus_dp_batch *batch)
{
	struct apus_shm_ring_reader *ring = &s->shm->ring;
	struct apus_shm_desc d, copy;
	struct apus_dp_batch same;
	enum step step;

	if (!s->reliable) {
		enum apus_shm_ring_result found = apus_shm_ring_look(ring, &copy);

		if (found == APUS_SHM_RECALLED && obey_recall(s->shm))
			found = apus_shm_ring_look(ring, &copy);
		if (found != APUS_SHM_DONE)
			return STOP;
		cell = apus_shm_ring_cell(ring, 0);
		d = copy;
	} else if (!apus_shm_ring_read(ring, cell, &d)) {
		/* Relaxed: only compared. A stamp of a later lap has been written too early. */
		ring->broken |= apus_shm_load(cell, relaxed) > ring->head + 1;
		return STOP;
	}
	if (APUS_LIKELY(flags_of(&d) == APUS_DP_SHM_INLINE))
		return take_cell(s, cell, d, APUS_DP_SHM_INLINE, batch);
	copy = d;
	same = *batch;
	step = take_any_cell(s, cell, &copy, &same);
	batch->direct = same.direct;
	batch->news = same.news;
	return step;
}

/* ---- one ring ------------------------------------------------------------------------------- */

/* True if samples are as well off in the ring as in the history: the writer waits for the reader,
 * and no sample that waits can displace another or change its state. */
static inline bool is_queue(const struct apus_dp_reader_state *s)
{
	return s->reader->is_queue && s->reliable && apus_dp_shm_in_pushes_back(s->shm);
}

/* Acknowledges the cells that have been taken, and ends their batch. */
static APUS_ALWAYS_INLINE void end_burst(struct apus_dp_reader_state *s,
					 const struct apus_dp_batch *batch)
{
	struct apus_dp_shm_in *end = s->shm;

	if (s->reliable)
		apus_shm_ring_give(&end->ring);
	/* Relaxed: a flag that control finds sooner or later. */
	if (APUS_UNLIKELY(end->ring.broken) &&
	    !atomic_exchange_explicit(&end->failed, true, memory_order_relaxed))
		apus_counter_add(&s->reader->counters.shm_broken, 1);
	apus_dp_batch_end(s->reader, batch);
}

/* Admits a burst, and returns how many cells it has consumed. It ends early when the taker has got
 * a sample directly and can take no more that way. */
static int drain(struct apus_dp_reader_state *s, struct apus_dp_taker *taker, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_shm_ring_reader *ring = &s->shm->ring;
	struct apus_dp_batch batch = {.now = now};
	const bool in_order = taker->max && is_queue(s);
	uint32_t taken = 0, contests = 0;

	apus_dp_batch_begin(r, now);
	do {
		bool is_last = taker->max && !in_order && !apus_shm_ring_exceeds(ring, 1);
		struct apus_sample *direct = apus_dp_taker_next(r, taker, in_order, is_last);
		enum step step;

		if (taker->count && !direct)
			break;
		batch.direct = direct;
		step = take_head(s, apus_shm_ring_cell(ring, 0), &batch);
		taker->count += direct != batch.direct;
		if (APUS_LIKELY(step == GO_ON))
			apus_shm_ring_read_ahead(ring, ++taken);
		else if (step == STOP || ++contests == CLAIM_ATTEMPTS)
			break;
	} while (taken < BURST + taker->count);
	r->worker->shm_busy |= taken != 0;
	end_burst(s, &batch);
	return (int)taken;
}

int apus_dp_shm_drain(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_shm_page *page = s->shm->page;
	uint64_t asked;

	if (!s->shm_stalled) {
		s->shm->drained_at = now;
		return drain(s, &(struct apus_dp_taker){0}, now);
	}
	/* The ring is full, so the writer asks through the page whether the reader is there.
	 * Relaxed, all four: these numbers publish nothing else. */
	asked = apus_shm_load(&page->asked, relaxed);
	if (asked != apus_shm_load(&page->answered, relaxed))
		apus_shm_store(&page->answered, asked, relaxed);
	/* Relaxed: as above. */
	note_assertions(s, apus_shm_load(&page->assertions, relaxed), now);
	return 0;
}

void apus_dp_shm_unstall(struct apus_dp_reader_state *state)
{
	if (!state->shm_stalled)
		return;
	state->shm_stalled = false;
	/* The worker has gone to sleep without arming this ring's doorbell. */
	if (state->reader->worker->shm_dozing)
		apus_dp_worker_wake(state->reader->worker);
}

/* ---- the rings of a reader ------------------------------------------------------------------ */

/* Polls the rings in turn, and returns the first that has something, or NULL. *cell_out is its head,
 * and *has_more_out says whether a second cell is ready. */
static APUS_ALWAYS_INLINE struct apus_dp_reader_state *
find_ready(const struct apus_dp_reader *r, const apus_shm_word **cell_out, bool *has_more_out)
{
	struct apus_dp_reader_state *s = r->ring;

	for (uint32_t left = r->shm_count + SPINS; left > 0; left--, s = s->ring_next) {
		const struct apus_shm_ring_reader *ring = &s->shm->ring;
		const apus_shm_word *cell = apus_shm_ring_cell(ring, 0),
				    *next = apus_shm_ring_cell(ring, 1);
		const uint64_t head = ring->head;

		/* The lines of a sample that is being written travel side by side. */
		__builtin_prefetch(cell + APUS_SHM_CELL_ALIGN);
		__builtin_prefetch(next);
		/* Relaxed, both: hints. take_head() reads the stamp again, with acquire. */
		if (apus_shm_load(cell, relaxed) > head && !s->shm_stalled) {
			*has_more_out = apus_shm_load(next, relaxed) > head + 1;
			*cell_out = cell;
			return s;
		}
	}
	return NULL;
}

/* Drains each ring once, and stops at the ring that has given the taker something. */
static APUS_NOINLINE uint32_t fetch(struct apus_dp_reader *r, struct apus_sample *samples_out,
				    uint32_t max, struct apus_mono now)
{
	struct apus_dp_taker taker = apus_dp_taker_begin(r, samples_out, max);

	for (uint32_t left = r->shm_count; left > 0 && taker.count == 0; left--) {
		struct apus_dp_reader_state *s = r->ring;

		r->ring = s->ring_next;
		if (apus_shm_ring_is_ready(&s->shm->ring) && !s->shm_stalled)
			drain(s, &taker, now);
	}
	return apus_dp_taker_end(r, &taker);
}

void apus_dp_reader_fetch(struct apus_dp_reader *reader)
{
	if (reader->ring)
		fetch(reader, NULL, 0, apus_quick_mono(&reader->worker->clock));
}

uint32_t apus_dp_reader_fetch_into(struct apus_dp_reader *reader, struct apus_sample *samples_out,
				   uint32_t max)
{
	/* The clock is read first, so that a sample which comes meanwhile does not wait for it. */
	struct apus_dp_batch batch = {.now = apus_quick_mono(&reader->worker->clock)};
	struct apus_dp_taker taker = apus_dp_taker_begin(reader, samples_out, 1);
	const apus_shm_word *cell;
	bool has_more;
	struct apus_dp_reader_state *s = find_ready(reader, &cell, &has_more);

	if (!s)
		return 0;
	reader->ring = s;
	if (has_more) {
		if (max > 1 || !is_queue(s))
			return fetch(reader, samples_out, max, batch.now);
		apus_shm_ring_read_ahead(&s->shm->ring, UINT32_MAX);
	}
	if (APUS_UNLIKELY(!apus_dp_taker_next(reader, &taker, true, true)))
		return fetch(reader, samples_out, max, batch.now);
	/* A burst of one cell needs no loop. */
	apus_dp_batch_begin(reader, batch.now);
	batch.direct = samples_out;
	take_head(s, cell, &batch);
	end_burst(s, &batch);
	reader->ring = s->ring_next;
	reader->worker->shm_busy = true;
	if (APUS_UNLIKELY(batch.direct))
		return fetch(reader, samples_out, max, batch.now);
	taker.count = 1;
	return apus_dp_taker_end(reader, &taker);
}

/* A writer that has left, or was killed, had published what is in its rings. */
static void leave_ring(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_reader_state **link = &r->worker->shm_first, *before = s;
	int taken = 1;

	s->shm->ended = true;
	for (uint32_t n = 0; taken && n < 2 * s->shm->ring.capacity; n += (uint32_t)taken)
		taken = apus_dp_shm_drain(s, now);
	apus_dp_reader_lose(
		r, apus_dp_shm_in_outstanding(s->shm, s->reliable, r->inbox.filter, s->shm_last));
	apus_dp_slots_copy_orphans(r);
	while (*link != s)
		link = &(*link)->shm_next;
	*link = s->shm_next;
	while (before->ring_next != s)
		before = before->ring_next;
	before->ring_next = s->ring_next;
	r->ring = --r->shm_count ? before : NULL;
	r->worker->other_matches++;
	s->shm_stalled = s->shm_armed = false;
}

/* Makes the next poll drain the ring. */
static void mark_ready(struct apus_dp_reader_state *s)
{
	static const apus_shm_word ready = 1;

	s->idle_cell = &ready;
	s->idle_head = 0;
}

void apus_dp_shm_set_ring(struct apus_dp_reader_state *s, struct apus_dp_shm_in *shm,
			  struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;

	if (s->shm)
		leave_ring(s, now);
	s->shm = shm;
	if (!shm)
		return;
	if (r->shm_count++ == 0)
		r->ring = s->ring_next = s;
	s->ring_next = r->ring->ring_next;
	r->ring->ring_next = s;
	s->shm_next = r->worker->shm_first;
	r->worker->shm_first = s;
	r->worker->other_matches--;
	r->worker->has_shared = true;
	mark_ready(s);
	/* The worker may be asleep, and has to arm this doorbell, too. */
	apus_dp_worker_wake(r->worker);
}

/* ---- the rings of a worker ------------------------------------------------------------------ */

/* Samples reach an application that keeps taking sooner from the ring than through the history. */
static bool is_left_to_takes(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	bool is_taking = r->is_taking;

	r->is_taking = false;
	return is_taking && now.ns - s->shm->drained_at.ns < LEFT_NS && is_queue(s) &&
	       !s->shm_stalled && !r->watched.mask && !r->event_interest;
}

static APUS_NOINLINE int poll_ring(struct apus_dp_reader_state *s, struct apus_mono now)
{
	const struct apus_shm_ring_reader *ring = &s->shm->ring;
	int work =
		is_left_to_takes(s, now) ? apus_shm_ring_is_ready(ring) : apus_dp_shm_drain(s, now);

	if (s->shm_armed)
		apus_shm_bell_wake(&s->shm->page->bell);
	s->shm_armed = false;
	/* A take leaves these two behind, which only makes the ring look ready. */
	s->idle_cell = apus_shm_ring_cell(ring, 0);
	s->idle_head = ring->head;
	/* A recall from the broadcast ring, and a displaced cell, show in the head only. */
	if (s->shm_stalled || (!s->reliable && s->shm->follows))
		mark_ready(s);
	return work;
}

int apus_dp_shm_receive(struct apus_dp_worker *worker, struct apus_mono now)
{
	int work = 0;

	for (struct apus_dp_reader_state *s = worker->shm_first; s; s = s->shm_next)
		/* Relaxed: a hint. drain() reads the stamp again, with acquire. */
		if (APUS_UNLIKELY(apus_shm_load(s->idle_cell, relaxed) > s->idle_head))
			work += poll_ring(s, now);
	return work;
}

/* The doorbell of an idle ring stays armed while the worker is awake, so that a wake-up writes only
 * to the rings that have had something. That costs a writer at most one needless ring. */
bool apus_dp_shm_doze(struct apus_dp_worker *worker)
{
	for (struct apus_dp_reader_state *s = worker->shm_first; s; s = s->shm_next) {
		struct apus_shm_bell *bell = &s->shm->page->bell;

		/* Seq_cst: pairs with the exchange in apus_shm_bell_signal(). While the flag is up,
		 * the writer has yet to ring for all that it has published since the arming. */
		if ((s->shm_armed && apus_shm_load(&bell->asleep, seq_cst)) || s->shm_stalled ||
		    s->shm->ring.broken)
			continue;
		s->shm_armed = apus_shm_bell_doze(bell, &s->shm->ring);
		if (!s->shm_armed) {
			apus_shm_bell_wake(bell);
			mark_ready(s);
			return worker->shm_dozing = false;
		}
	}
	worker->shm_dozing = worker->shm_first != NULL;
	return true;
}

void apus_dp_shm_awake(struct apus_dp_worker *worker)
{
	worker->shm_dozing = false;
}
