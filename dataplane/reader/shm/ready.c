/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which logs a worker reads (shm/ready.h). It polls a short list of busy logs. Every other match is
 * armed, and enters that list when its writer sets its ready bit. A match that has no room is neither
 * polled nor armed; its writer sets the bit for a probe or an assertion.
 *
 * Time counts in rounds, one for each log in which a poll has found progress. An idle worker thus
 * keeps its list, and the list has at most about QUIET_ROUNDS logs.
 */
#include "dataplane/reader/shm/cell.h"

/* A log stays in the list if it has records twice within BUSY_ROUNDS, until QUIET_ROUNDS have none. */
#define BUSY_ROUNDS  48
#define QUIET_ROUNDS 128
/* After so many records without arming, a reader says that it polls. */
#define POLLING_RECORDS 1024
/* When it arms again, it polls on for far longer than a store stays in a store buffer. */
#define UNSURE_NS (200 * APUS_NS_PER_US)

/* ---- arming --------------------------------------------------------------------------------- */

static void end_doubts(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_worker *worker = APUS_CONTAINER_OF(timer, struct apus_dp_worker, shm_timer);

	(void)now;
	for (struct apus_dp_shm_in *end = worker->shm_polled; end; end = end->next_polled)
		end->is_unsure = false;
}

static void poll_later(struct apus_dp_worker *worker)
{
	worker->shm_timer.fn = end_doubts;
	apus_dp_wheel_arm(&worker->wheel, &worker->shm_timer,
			  apus_mono_add(apus_mono_now(), UNSURE_NS));
}

/* Returns false if the log has a record for the reader. */
static bool arm(struct apus_dp_worker *worker, struct apus_dp_shm_in *end)
{
	bool is_empty;

	if (end->is_stalled)
		return true;
	is_empty = apus_shm_log_arm(&end->log);
	if (end->polls_from == UINT64_MAX) {
		end->is_unsure = true;
		poll_later(worker);
	}
	end->polls_from = end->log.next.ordinal + POLLING_RECORDS;
	apus_dp_shm_acknowledge(end->state->reader, end->state);
	return is_empty;
}

/* Takes a match out of the list, and returns the link to its successor. A drain may have put other
 * matches between `link` and the match. */
static struct apus_dp_shm_in **unlist(struct apus_dp_shm_in **link, struct apus_dp_shm_in *end)
{
	while (*link != end)
		link = &(*link)->next_polled;
	*link = end->next_polled;
	end->is_polled = false;
	return link;
}

bool apus_dp_shm_doze(struct apus_dp_worker *worker)
{
	worker->shm_dozing = false;
	for (struct apus_dp_shm_in **link = &worker->shm_polled, *end; (end = *link);) {
		if (end->is_left)
			poll_later(worker);
		else if (!arm(worker, end))
			return false;
		link = end->is_unsure || end->is_left ? &end->next_polled : unlist(link, end);
	}
	for (uint32_t i = 0; i < worker->shm_index_count; i++)
		if (!apus_shm_ready_doze(worker->shm_index[i].shared))
			return false;
	worker->shm_dozing = worker->shm_index_count > 0;
	return true;
}

/* ---- polling -------------------------------------------------------------------------------- */

/* Answers a probe, and acts on assertions of liveliness. The ready bit orders the relaxed accesses. */
static void read_page(struct apus_dp_shm_in *end, struct apus_mono now)
{
	/* Relaxed, all four: see above. */
	const uint64_t asked = apus_shm_load(&end->page->asked, relaxed);
	const uint64_t assertions = apus_shm_load(&end->page->assertions, relaxed);

	if (asked != apus_shm_load(&end->page->answered, relaxed)) /* relaxed: likewise */
		apus_shm_store(&end->page->answered, asked, relaxed);
	if (assertions > end->assertions) {
		end->assertions = assertions;
		apus_dp_reader_assert_writer(end->state, now);
	}
	if (APUS_UNLIKELY(end->state->reader->config.subscriber) && end->state->order.first)
		apus_dp_order_wake(end->state, now);
}

static APUS_NOINLINE void list_ready(struct apus_dp_worker *worker, struct apus_dp_shm_bitmap *b,
				     struct apus_mono now)
{
	uint64_t words = apus_shm_ready_take(&b->shared->summary) & ~APUS_SHM_ASLEEP;

	for (; words; words &= words - 1) {
		const int word = __builtin_ctzll(words);
		uint64_t bits = apus_shm_ready_take(&b->shared->words[word]);

		for (; bits; bits &= bits - 1) {
			struct apus_dp_shm_in *end = b->by_bit[64 * word + __builtin_ctzll(bits)];

			for (; end; end = end->next_of_bit) {
				__builtin_prefetch(apus_shm_log_cell(&end->log, 0));
				apus_dp_shm_in_poll(worker, end);
				read_page(end, now);
			}
		}
	}
}

/* Samples reach an application that keeps taking sooner from the log than through the history. */
static bool is_left_to_takes(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	/* With keys, an application that polls the worker itself would notice what the poll has left. */
	const bool may_wait =
		r->is_queue || (apus_dp_worker_thread && r->inbox.history.options.keep_all &&
				r->inbox.options.separation_ns <= 0);

	return apus_dp_reader_keeps_taking(r, now) &&
	       now.ns - s->shm->drained_at.ns < APUS_DP_TAKING_NS && may_wait && s->reliable &&
	       apus_dp_shm_in_pushes_back(s->shm) && !r->watched.mask && !r->event_interest;
}

static APUS_NOINLINE int poll_log(struct apus_dp_shm_in *end, struct apus_mono now)
{
	struct apus_dp_reader_state *s = end->state;

	if (s->shm->is_stalled)
		return 0;
	if (!apus_dp_shm_has_record(end)) {
		apus_dp_shm_acknowledge(s->reader, s);
		return 0;
	}
	if (!is_left_to_takes(s, now))
		return apus_dp_shm_drain(s, now);
	/* A worker's thread that went on polling would only compete with the takes for the lock. */
	end->is_left = apus_dp_worker_thread && s->reader->worker->idle == APUS_DP_IDLE_BLOCK;
	return !end->is_left;
}

/* Notes the reader's progress, which its takes may have made. Returns true if the log is worth polling. */
static bool is_busy(struct apus_dp_worker *worker, struct apus_dp_shm_in *end)
{
	const uint64_t rounds = worker->shm_round - end->active_round;

	if (end->active_ordinal == end->log.next.ordinal)
		return rounds < QUIET_ROUNDS;
	end->active_ordinal = end->log.next.ordinal;
	end->active_round = ++worker->shm_round;
	return rounds < BUSY_ROUNDS;
}

int apus_dp_shm_receive(struct apus_dp_worker *worker, struct apus_mono now)
{
	int work = 0;

	for (uint32_t i = 0; i < worker->shm_index_count; i++)
		if (APUS_UNLIKELY(apus_shm_ready_has_bits(worker->shm_index[i].shared)))
			list_ready(worker, worker->shm_index[i].bitmap, now);
	for (struct apus_dp_shm_in **link = &worker->shm_polled, *end; (end = *link);) {
		apus_invariant(end->is_polled && end->state->shm == end && !end->ended);
		end->is_left = false;
		if (apus_shm_log_exceeds(&end->log, 0))
			work += poll_log(end, now);
		if (is_busy(worker, end) || end->is_unsure || !arm(worker, end) || end->is_unsure)
			link = &end->next_polled;
		else
			link = unlist(link, end);
	}
	return work;
}

/* ---- matches -------------------------------------------------------------------------------- */

static void join(struct apus_dp_reader_state *s)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_worker *worker = r->worker;
	struct apus_dp_shm_in *end = s->shm;
	struct apus_dp_shm_bitmap *b = end->bitmap;

	if (r->shm_count++ == 0)
		r->ring = s->shm->ring_next = s;
	s->shm->ring_next = r->ring->shm->ring_next;
	r->ring->shm->ring_next = s;
	if (b->match_count++ == 0) {
		worker->shm_index[worker->shm_index_count].shared = b->shared;
		worker->shm_index[worker->shm_index_count++].bitmap = b;
	}
	APUS_LIST_PUSH(b->by_bit[end->ready_bit], end, next_of_bit);
	end->state = s;
	end->polls_from = POLLING_RECORDS;
	end->active_round = worker->shm_round - QUIET_ROUNDS;
	worker->other_matches--;
	worker->has_shared = true;
	/* The writer may have set the bit already, when it named no match. */
	(void)apus_shm_ready_set(b->shared, end->ready_bit);
	apus_dp_worker_wake(worker);
}

/* A killed writer may have appended a record without setting the bit. */
static void read_rest(struct apus_dp_reader_state *s, struct apus_mono now)
{
	const struct apus_shm_log_reader *log = &s->shm->log;

	s->shm->ended = true;
	for (uint32_t n = 0; n < 4 * log->shape.last_cell && !s->shm->is_stalled && !log->broken &&
			     apus_shm_log_exceeds(log, 0);)
		n += 1 + (uint32_t)apus_dp_shm_drain(s, now);
	apus_dp_cell_count_lost(s);
	if (s->reliable)
		apus_dp_reader_lose(s, apus_dp_shm_in_outstanding(s->shm));
	apus_dp_slots_copy_orphans(s->reader);
}

static void leave(struct apus_dp_reader_state *s)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_worker *worker = r->worker;
	struct apus_dp_reader_state *before = s;
	struct apus_dp_shm_in *end = s->shm;

	if (end->is_polled)
		(void)unlist(&worker->shm_polled, end);
	APUS_LIST_REMOVE(end->bitmap->by_bit[end->ready_bit], end, next_of_bit);
	end->bitmap->match_count--;
	for (uint32_t i = 0; !end->bitmap->match_count && i < worker->shm_index_count; i++)
		if (worker->shm_index[i].bitmap == end->bitmap)
			worker->shm_index[i] = worker->shm_index[--worker->shm_index_count];
	while (before->shm->ring_next != s)
		before = before->shm->ring_next;
	before->shm->ring_next = s->shm->ring_next;
	r->ring = --r->shm_count ? before : NULL;
	worker->other_matches++;
	s->shm->is_stalled = false;
}

void apus_dp_shm_set_ring(struct apus_dp_reader_state *s, struct apus_dp_shm_in *shm,
			  struct apus_mono now)
{
	if (s->shm) {
		read_rest(s, now);
		leave(s);
	}
	s->shm = shm;
	if (shm)
		join(s);
}
