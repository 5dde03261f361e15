/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which logs a worker reads (shm/ready.h). It polls a short list of busy logs. Every other match is
 * armed, and enters that list when its writer sets its ready bit. A match that has no room is neither
 * polled nor armed; its writer sets the bit for a probe or an assertion.
 *
 * Time counts in rounds, one for each log in which a poll has found progress. An idle worker thus
 * keeps its list, and the list has at most about QUIET_ROUNDS busy logs.
 *
 * While the application keeps taking from a reader, even in vain, the worker *leaves* that reader's logs to the takes.
 * It neither drains nor arms them, so a sample goes straight to a take, and its write needs no fence. A poll takes over
 * once the takes stop; a worker thread that sleeps sets a timer for that.
 */
#include "dataplane/reader/shm/parked.h"
#include "dataplane/reader/shm/record.h"
#include "dataplane/reader/take/take.h"

#include <sys/param.h>

/* A log stays in the list if it has records twice within BUSY_ROUNDS, until QUIET_ROUNDS have none. */
#define BUSY_ROUNDS        128
#define QUIET_ROUNDS       384
#define QUEUE_QUIET_ROUNDS (16 * QUIET_ROUNDS)
/* A loop that asks a waitset has only the polls to read its logs, and each costs them a miss of the TLB. So its logs
 * get a part of both times. */
#define WAITSET_SHARE 4
/* A reader says that it polls after so many records without arming, or if its poller never sleeps. */
#define POLLING_RECORDS 1024
/* When it arms again, it polls on for far longer than a store stays in a store buffer. */
#define UNSURE_NS (200 * APUS_NS_PER_US)
/* A sleeping thread arms a log again that was left, and has had no record for this long, and so sleeps undisturbed. */
#define SILENT_NS APUS_NS_PER_MS

/* ---- arming --------------------------------------------------------------------------------- */

static void trust_arming(struct apus_dp_timer *timer, struct apus_mono)
{
	struct apus_dp_worker *worker = APUS_CONTAINER_OF(timer, struct apus_dp_worker, shm_timer);

	for (struct apus_dp_shm_in *end = worker->shm_polled; end; end = end->next_polled)
		end->is_unsure = false;
}

static void poll_later(struct apus_dp_worker *worker)
{
	worker->shm_timer.fn = trust_arming;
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
	apus_dp_shm_acknowledge(end->state);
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
	apus_dp_log_rest(end);
	return link;
}

bool apus_dp_shm_doze(struct apus_dp_worker *worker)
{
	for (struct apus_dp_shm_in **link = &worker->shm_polled, *end; (end = *link);) {
		end->is_left &= worker->spawned;
		if (end->is_left)
			poll_later(worker);
		else if (!arm(worker, end))
			return false;
		link = end->is_unsure || end->is_left ? &end->next_polled : unlist(link, end);
	}
	for (uint32_t i = 0; i < worker->shm_index_count; i++)
		if (!apus_shm_ready_doze(worker->shm_index[i].shared))
			return false;
	return true;
}

void apus_dp_shm_wake(struct apus_dp_worker *worker)
{
	struct apus_dp_shm_in *end = worker->shm_latest;

	worker->is_armed = false;
	if (end && !end->is_polled && !end->is_stalled) {
		apus_shm_seat_attend(end->log.at.seat, APUS_SHM_AWAKE);
		end->active_round = worker->shm_round;
		apus_dp_shm_in_poll(worker, end);
		apus_dp_log_unpark(end);
	}
	for (uint32_t i = 0; i < worker->shm_index_count; i++)
		apus_shm_ready_wake(worker->shm_index[i].shared);
}

void apus_dp_shm_end_taking(struct apus_dp_reader *r)
{
	struct apus_dp_shm_in *end = r->logs.next;

	r->logs.tried_at.ns = 0;
	for (uint32_t left = r->logs.count; left > 0; left--, end = end->next_of_reader) {
		r->worker->is_armed &= !end->is_left;
		end->is_left = false;
	}
}

/* ---- polling -------------------------------------------------------------------------------- */

/* True if a backlog is as well off in the log as in the history, while the application works it off. With keys, an
 * application that polls the worker itself would notice what the poll has left. */
static bool may_keep_backlog(const struct apus_dp_shm_in *end, struct apus_mono now)
{
	const struct apus_dp_reader *r = end->state->reader;

	return (r->plan.is_queue || r->member ||
		(r->worker->spawned && r->inbox.history.options.keep_all)) &&
	       now.ns - end->received_at.ns < APUS_DP_LATE_NS && end->state->reliable &&
	       apus_dp_shm_in_pushes_back(end);
}

static bool is_left_to_takes(const struct apus_dp_worker *worker, const struct apus_dp_shm_in *end,
			     bool has_records, struct apus_mono now)
{
	const struct apus_dp_reader *r = end->state->reader;

	if (!apus_dp_reader_keeps_taking(r) || !r->plan.may_leave ||
	    r->watched.mask & APUS_STATUS_DATA_AVAILABLE || r->events.interest ||
	    worker->event_fd >= 0 || (worker->spawned && r->alarm.wanted))
		return false;
	if (r->member && r->member->source.queue->watched.mask)
		return false;
	if (has_records && may_keep_backlog(end, now))
		return true;
	/* A call that finds samples in the history does not look at the logs, and one that does gets a run. */
	if (r->inbox.history.first != APUS_DP_NONE ||
	    (has_records && apus_shm_log_exceeds(&end->log, 1) &&
	     apus_shm_log_exceeds(&end->log, APUS_WIRE_RUN_MAX)))
		return false;
	if (!worker->spawned)
		return !apus_mono_before(apus_dp_reader_tried_at(r), worker->poller.since);
	/* A take that has been quicker than the doorbell shows a loop that does not sleep. */
	return (end->is_left || (apus_dp_worker_thread && !has_records)) &&
	       now.ns - end->received_at.ns < SILENT_NS;
}

/* An application that polls and then asks its waitset takes the sample next. If not, the next poll receives it. */
static bool announce(struct apus_dp_reader *r)
{
	const uint32_t watch_count = r->watched.count[__builtin_ctz(APUS_STATUS_DATA_AVAILABLE)];

	r->logs.is_announced = watch_count && watch_count == r->watched.seeing_count &&
			       !r->logs.is_announced && !r->worker->spawned &&
			       r->worker->event_fd < 0 && r->plan.may_leave &&
			       !r->events.interest && apus_dp_reader_has_sample_in_log(r);
	if (r->logs.is_announced)
		apus_dp_watched_fire(&r->watched, APUS_STATUS_DATA_AVAILABLE);
	return r->logs.is_announced;
}

static APUS_NOINLINE int poll_log(struct apus_dp_shm_in *end, struct apus_mono now)
{
	struct apus_dp_reader_state *s = end->state;

	if (end->is_stalled)
		return 0;
	if (apus_dp_shm_has_record(end))
		return announce(s->reader) ? 1 : apus_dp_shm_drain(s, now);
	apus_dp_shm_acknowledge(s);
	return 0;
}

/* Notes the reader's progress, which its takes may have made. Returns true if the log is worth polling. */
static bool is_busy(struct apus_dp_worker *worker, struct apus_dp_shm_in *end)
{
	const uint64_t rounds = worker->shm_round - end->active_round;
	const uint64_t share =
		!worker->spawned && end->state->reader->watched.seeing_count ? WAITSET_SHARE : 1;
	const uint64_t spent = QUIET_ROUNDS - QUIET_ROUNDS / share;

	if (end->active_ordinal == end->log.next.ordinal)
		return rounds < QUIET_ROUNDS;
	end->active_ordinal = end->log.next.ordinal;
	end->active_round = ++worker->shm_round - spent;
	return rounds < spent + BUSY_ROUNDS / share;
}

int apus_dp_shm_receive(struct apus_dp_worker *worker, struct apus_mono now)
{
	const bool never_sleeps = worker->poller.streak == APUS_DP_STREAK_MAX;
	int work = 0;

	apus_dp_shm_list_ready(worker, now);
	for (struct apus_dp_shm_in **link = &worker->shm_polled, *end; (end = *link);) {
		const bool has_records = apus_shm_log_exceeds(&end->log, 0);
		bool stays;

		apus_invariant(end->is_polled && end->state->shm == end && !end->ended);
		/* The usual case in a loop over many logs needs nothing of the reader. */
		if (!has_records && !worker->spawned && end->polls_from == UINT64_MAX &&
		    end->active_ordinal == end->log.next.ordinal &&
		    worker->shm_round - end->active_round < QUIET_ROUNDS) {
			link = &end->next_polled;
			continue;
		}
		apus_dp_log_unpark(end);
		if (has_records)
			apus_dp_log_prefetch_next(end);
		end->is_left = is_left_to_takes(worker, end, has_records, now);
		/* A worker's thread that went on polling would only compete with the takes for the lock. */
		if (has_records)
			work += end->is_left ? !worker->spawned : poll_log(end, now);
		/* A take of an event queue reads all logs of the list, so its quiet ones leave too. */
		end->is_left &= has_records || !end->state->reader->member ||
				end->active_ordinal != end->log.next.ordinal ||
				worker->shm_round - end->active_round < QUEUE_QUIET_ROUNDS;
		stays = is_busy(worker, end) || end->is_left ||
			end->state->reader->logs.is_announced;
		if (stays && (end->is_left || never_sleeps) && end->polls_from != UINT64_MAX)
			apus_dp_shm_in_keep_polling(worker, end);
		if (stays || end->is_unsure || !arm(worker, end) || end->is_unsure)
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

	apus_dp_log_link(r, end);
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
	worker->is_armed = false;
}

/* Moves the bookmark behind an ended log. `lacking` samples follow the last one that the reader has. */
static void mark_end(struct apus_dp_reader_state *s, uint64_t covered, uint64_t lacking)
{
	/* Relaxed: a number to look at. */
	const uint64_t began = apus_shm_load(&s->shm->page->began, relaxed);
	struct apus_dp_bookmark *at = &s->resumed;
	uint64_t last;

	if (!began)
		return;
	last = MIN(MAX((uint64_t)s->shm->last, began - 1), (uint64_t)APUS_DP_SEQ_MAX);
	at->next = apus_seq_max(at->next, (apus_seq)last + 1);
	last = MIN(MAX(last + lacking, covered), (uint64_t)APUS_DP_SEQ_MAX - 1);
	at->counted_end = apus_seq_max(at->counted_end, (apus_seq)last + 1);
	/* Only the end of its own match makes a writer tell a best-effort reader what its filter has rejected. */
	if (!s->reliable && !covered && apus_dp_reader_is_selective(s->reader))
		at->counted_end = 0;
}

/* A killed writer may have appended a record without setting the bit. */
static void read_rest(struct apus_dp_reader_state *s, struct apus_mono now)
{
	const struct apus_shm_log_reader *log = &s->shm->log;
	/* Acquire: pairs with apus_dp_writer_mark_covered(), so the records and totals below include it. */
	const uint64_t covered = apus_shm_load(&s->shm->page->covered, acquire);
	uint64_t lacking;

	s->shm->ended = true;
	for (uint32_t n = 0; n < 4 * log->shape.last_cell && !s->shm->is_stalled && !log->broken &&
			     apus_shm_log_exceeds(log, 0);)
		n += 1 + (uint32_t)apus_dp_shm_drain(s, now);
	apus_dp_shm_count_lost(s);
	apus_dp_shm_count_outage(s);
	lacking = s->reliable ? apus_dp_shm_in_outstanding(s->shm) : 0;
	apus_dp_reader_lose(s, lacking);
	mark_end(s, covered, lacking);
	apus_dp_slots_copy_orphans(s->reader);
}

static void leave(struct apus_dp_reader_state *s)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_worker *worker = r->worker;
	struct apus_dp_shm_in *end = s->shm;

	if (worker->shm_latest == end)
		worker->shm_latest = NULL;
	if (end->is_polled)
		(void)unlist(&worker->shm_polled, end);
	APUS_LIST_REMOVE(end->bitmap->by_bit[end->ready_bit], end, next_of_bit);
	end->bitmap->match_count--;
	for (uint32_t i = 0; !end->bitmap->match_count && i < worker->shm_index_count; i++)
		if (worker->shm_index[i].bitmap == end->bitmap)
			worker->shm_index[i] = worker->shm_index[--worker->shm_index_count];
	apus_dp_log_unpark(end);
	apus_dp_log_unlink(r, end);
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
