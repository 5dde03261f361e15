/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The reader's end of matches through shared memory (core/shm_match.h): which rings are polled, when,
 * and for how many cells. cell.h takes each cell.
 */
#include "dataplane/reader/cell.h"

/* Cells taken from one ring before the next ring is polled. */
#define BURST 64
/* A best-effort writer that displaces as fast as the reader claims wins every contest. */
#define CLAIM_ATTEMPTS 8
/* Room for the best-effort cells that are claimed together. */
#define CLAIM_WORDS 512
/* How many cells ahead the reader fetches an instance. */
#define AHEAD 2
/* While the application keeps taking, a poll leaves a queue's samples in the ring for this long. */
#define LEFT_NS (100 * APUS_NS_PER_US)

/* ---- one ring ------------------------------------------------------------------------------- */

/* The cells of a best-effort ring that the reader has claimed, and therefore has to admit. */
struct claimed {
	uint32_t count;
	const uint64_t *next;
	uint64_t copies[CLAIM_WORDS];
};

static bool claim(struct apus_dp_reader_state *s, struct claimed *c, uint32_t max)
{
	struct apus_shm_ring_reader *ring = &s->shm->ring;

	if (max * ring->cell_words > CLAIM_WORDS)
		max = CLAIM_WORDS / ring->cell_words;
	for (int n = 0; n < CLAIM_ATTEMPTS && !c->count && apus_shm_ring_exceeds(ring, 0); n++)
		c->count = apus_shm_ring_claim(ring, c->copies, max, &c->next);
	/* A hole may show before the writer has counted the displaced cell. */
	apus_dp_cell_count_lost(s);
	return c->count != 0;
}

/* Fetches the bucket for a later cell, and the instance whose bucket has come meanwhile. The writer
 * can change that cell at any time, so its key is only a hint. */
static void fetch_ahead(const struct apus_dp_reader_state *s, const struct claimed *c,
			uint32_t *hash)
{
	const struct apus_dp_keytable *keys = &s->reader->inbox.history.instances.keys;
	const struct apus_shm_ring_reader *ring = &s->shm->ring;
	const apus_shm_word *cell;
	struct apus_key_words words;
	uint64_t bytes;
	int length;

	apus_dp_keytable_prefetch_line(keys, *hash);
	if (!s->reliable && c->count <= 2 * AHEAD)
		return;
	cell = s->reliable ? apus_shm_ring_cell(ring, 2 * AHEAD)
			   : (const void *)(c->next + (size_t)2 * AHEAD * ring->cell_words);
	/* Acquire: pairs with the release of the stamp, which orders the relaxed load below. */
	if (s->reliable && apus_shm_load(cell, acquire) != ring->head + (2 * AHEAD + 1))
		return;
	bytes = apus_shm_load(&cell[3], relaxed) >> 32;
	length = bytes > s->shm->inline_bytes
			 ? -1
			 : apus_wire_key_path_short(&s->reader->key_path,
						    apus_shm_ring_content(cell), bytes, &words);
	if (length < 0 || length > APUS_SHORT_KEY_BYTES)
		return;
	*hash = apus_key_hash(NULL, (size_t)length, words, keys->seed);
	apus_dp_keytable_prefetch(keys, *hash);
}

/* Admits a burst, and returns how many cells it has consumed. It ends early when the taker has got
 * a sample directly and can take no more that way. */
static int drain(struct apus_dp_reader_state *s, struct apus_dp_taker *taker, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_shm_ring_reader *ring = &s->shm->ring;
	struct apus_dp_batch batch = {.now = now};
	/* A take of a whole burst leaves no more in a ring that displaces than the history would. */
	const bool in_order =
		taker->max >= BURST ? r->is_queue : taker->max && apus_dp_shm_is_queue(s);
	const bool is_large = r->inbox.history.instances.keys.count > APUS_DP_MANY_KEYS;
	uint32_t taken = 0, hashes[AHEAD] = {0};
	struct claimed c;

	c.count = 0;
	apus_dp_batch_begin(r, now);
	do {
		const apus_shm_word *cell = apus_shm_ring_cell(ring, 0);
		struct apus_sample *direct;
		bool is_last;

		if (!c.count && taker->count && !apus_dp_taker_next(r, taker, in_order, false))
			break;
		if (!s->reliable && !c.count && !claim(s, &c, BURST - taken % BURST))
			break;
		if (is_large && taken > 1)
			fetch_ahead(s, &c, &hashes[taken % AHEAD]);
		if (!s->reliable) {
			cell = (const void *)c.next;
			c.next += ring->cell_words;
			c.count--;
		}
		is_last = taker->max && !in_order && !c.count &&
			  r->inbox.history.first == APUS_DP_NONE &&
			  !apus_shm_ring_exceeds(ring, s->reliable);
		batch.direct = direct = apus_dp_taker_next(r, taker, in_order, is_last);
		if (!apus_dp_cell_take_head(r, s, cell, &batch))
			break;
		taker->count += direct != batch.direct;
		apus_shm_ring_read_ahead(ring, ++taken);
	} while (c.count || taken < BURST + taker->count);
	r->worker->shm_busy |= taken != 0;
	apus_dp_shm_end_burst(r, s, &batch, false);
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
	apus_dp_cell_note_assertions(s, apus_shm_load(&page->assertions, relaxed), now);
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

uint32_t apus_dp_shm_fetch(struct apus_dp_reader *r, struct apus_sample *samples_out, uint32_t max,
			   struct apus_mono now)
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
		apus_dp_shm_fetch(reader, NULL, 0, apus_quick_mono(&reader->worker->clock));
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
	apus_dp_cell_count_lost(s);
	if (s->reliable)
		apus_dp_reader_lose(r, apus_dp_shm_in_outstanding(s->shm));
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
	return is_taking && now.ns - s->shm->drained_at.ns < LEFT_NS && apus_dp_shm_is_queue(s) &&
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
	if (s->shm_stalled)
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
