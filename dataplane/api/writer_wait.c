/* SPDX-License-Identifier: Apache-2.0 */
/* The calls in which a writer waits for its readers (include/apus/writer.h). */
#include "base/error.h"
#include "base/log.h"
#include "base/shared/cancel.h"
#include "dataplane/api/write.h"
#include "dataplane/writer/replies.h"
#include "dataplane/writer/stored.h"
#include "dataplane/writer/write.h"

#include <sys/param.h>

#define BLAME_BYTES APUS_DP_READER_NAME_BYTES

/* Polls of full rings before a writer sleeps: longer than a polling reader takes to make room. */
#define POLLS_BEFORE_NAP 64
#define PAUSES_A_POLL    16

static thread_local int64_t blocking_limit_ns = APUS_INFINITE_NS;

int64_t apus_limit_blocking(int64_t limit_ns)
{
	const int64_t previous_ns = blocking_limit_ns;

	blocking_limit_ns = limit_ns > 0 ? limit_ns : 0;
	return previous_ns;
}

struct apus_mono apus_dp_blocking_end(int64_t blocking_ns, struct apus_mono now)
{
	return apus_mono_add(now,
			     blocking_ns < blocking_limit_ns ? blocking_ns : blocking_limit_ns);
}

/* A sample that expires makes room without any event. */
struct apus_mono apus_dp_sleep_limit(const struct apus_dp_writer *dp, struct apus_mono deadline,
				     struct apus_mono now)
{
	struct apus_mono expiry;

	if (!dp->expires || dp->cache.head == APUS_SHM_NO_SLOT)
		return deadline;
	expiry = apus_dp_cache_expiry(&dp->cache, dp->cache.head);
	if (expiry.ns < now.ns + APUS_NS_PER_MS)
		expiry.ns = now.ns + APUS_NS_PER_MS;
	return apus_mono_before(expiry, deadline) ? expiry : deadline;
}

/* Names the reader that holds the writer up. */
static const char *blame(const struct apus_dp_writer *w, char text[BLAME_BYTES])
{
	const struct apus_dp_writer_state *s = apus_dp_writer_slowest(w);

	return s ? apus_dp_name_reader(s, text) : "the network";
}

int apus_dp_await_room(struct apus_writer *w, struct apus_dp_room_wait *wait)
{
	const struct apus_dp_cache *cache = &w->dp->cache;
	const struct apus_mono now = apus_mono_now();
	const int64_t blocking_ns = w->dp->config.reliable ? w->max_blocking_ns : 0;
	const bool has_rings = w->dp->readers.shm_count > 0;
	const bool is_held = w->dp->seq.min_acked < w->dp->seq.sent;
	const bool awaits_instance = w->awaits_instance;
	char text[BLAME_BYTES];

	w->awaits_instance = false;
	if (wait->deadline.ns == 0)
		wait->deadline = apus_dp_blocking_end(blocking_ns, now);
	if (apus_dp_writes_replies(w->dp) &&
	    apus_dp_replies_make_way(w->dp, blocking_ns, &wait->deadline, now))
		return 0;
	if (awaits_instance && (apus_dp_worker_thread || !apus_mono_before(now, wait->deadline)))
		return apus_fail(
			APUS_ELIMIT,
			"writer \"%s\": max_instances (%u) reached, and %s has not acknowledged the unregistered ones. Raise it or max_blocking_ns, or set demote.after",
			w->topic, cache->limits.max_instances, blame(w->dp, text));
	if (apus_dp_worker_thread)
		return apus_fail(
			APUS_EDEADLK,
			"writer \"%s\": the history is full, and the worker's own thread cannot wait for acknowledgements",
			w->topic);
	if (!apus_mono_before(now, wait->deadline) && apus_dp_writer_holds_too_many_bytes(w->dp))
		return apus_fail(
			APUS_ETIMEDOUT,
			"writer \"%s\": 64 MiB stayed unacknowledged for max_blocking_ns, so a reliable reader is slow or has stopped: %s. Raise max_blocking_ns, or declare max_samples in the QoS",
			w->topic, blame(w->dp, text));
	if (!apus_mono_before(now, wait->deadline))
		return apus_fail(
			APUS_ETIMEDOUT,
			"writer \"%s\": the history stayed full for max_blocking_ns, with max_samples %u and max_samples_per_instance %u. %s%s",
			w->topic, cache->limits.max_samples, cache->limits.max_samples_per_instance,
			is_held ? "A reliable reader is slow or has stopped: "
			: w->dp->config.is_stored && w->dp->stores.count < w->dp->config.stores
				? "Start a store that keeps the topic, or raise them in the QoS or with history.samples"
				: "Raise them in the QoS or set history.samples",
			is_held ? blame(w->dp, text) : "");
	if (!has_rings || wait->polls++ >= POLLS_BEFORE_NAP) {
		if (!wait->sleep.worker)
			wait->sleep = apus_dp_writer_wait(w);
		apus_dp_wait_locked(&wait->sleep, apus_dp_sleep_limit(w->dp, wait->deadline, now));
		return 0;
	}
	apus_dp_worker_end_turn(w->worker);
	/* Each poll takes a cache line from the readers, so they get time to read several cells. */
	for (int i = 0; i < PAUSES_A_POLL; i++)
		apus_cpu_relax();
	apus_dp_worker_take_turn(w->worker);
	return 0;
}

/* Returns 0 if the call may sleep, or the reason why it ends. */
static int check_wait(struct apus_mono deadline)
{
	if (!apus_mono_before(apus_mono_now(), deadline))
		return APUS_ETIMEDOUT;
	return apus_dp_worker_thread ? APUS_EDEADLK : 0;
}

/* Needs the worker lock. A ring tells of acknowledgements only when it is polled. */
static int await_acks(struct apus_dp_wait *wait, struct apus_mono deadline)
{
	const int rc = check_wait(deadline);

	apus_dp_writer_ask_now(wait->writer, apus_mono_now());
	if (wait->writer->readers.shm_count)
		apus_dp_writer_look_at_shm(wait->writer, apus_mono_now());
	if (rc == 0)
		apus_dp_wait_locked(wait, deadline);
	return rc;
}

int apus_dp_fail_no_writer(void)
{
	return apus_fail(APUS_EINVAL, "the writer is NULL");
}

static int fail_own_thread(const struct apus_writer *w)
{
	return apus_fail(APUS_EDEADLK, "writer \"%s\": the worker's own thread cannot wait",
			 w->topic);
}

static int report_loss(struct apus_writer *w, apus_seq acked)
{
	struct apus_dp_writer *dp = w->dp;
	int rc = 0;

	if (dp->losses.store_count && !apus_dp_writer_is_stored(dp, acked))
		dp->losses.reader_count += dp->losses.store_count;
	if (dp->losses.reader_count)
		rc = apus_fail(
			APUS_ELOST,
			"writer \"%s\": a reader died or its lease ran out before it had all samples; readers lost: %u",
			w->topic, dp->losses.reader_count);
	else if (dp->losses.has_given_up)
		rc = apus_fail(
			APUS_ELOST,
			"writer \"%s\": samples were dropped for an unresponsive reader; see demote.after",
			w->topic);
	dp->losses.reader_count = dp->losses.store_count = 0;
	dp->losses.has_given_up = false;
	return rc;
}

int apus_writer_wait_acked(struct apus_writer *writer, int64_t timeout_ns)
{
	return apus_writer_wait_acked_step(writer, &(struct apus_wait_state){0}, timeout_ns);
}

int apus_writer_wait_acked_step(struct apus_writer *writer, struct apus_wait_state *state,
				int64_t timeout_ns)
{
	const struct apus_mono deadline = apus_mono_add(apus_mono_now(), timeout_ns);
	struct apus_dp_writer *dp = writer ? writer->dp : NULL;
	apus_seq target;
	char text[BLAME_BYTES];
	struct apus_dp_wait wait;
	int rc = 0;

	if (!writer)
		return apus_dp_fail_no_writer();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	if (!state)
		return apus_fail_argument();
	rc = apus_dp_dequeue_step(writer, state, deadline);
	if (rc != 0)
		return rc;
	apus_dp_writer_turn(writer);
	apus_dp_writer_release(dp, apus_mono_now());
	target = state->seq = state->has_seq ? state->seq : dp->seq.last;
	state->has_seq = true;
	wait = apus_dp_writer_wait(writer);
	while (rc == 0 && apus_dp_writer_acked_enough(dp) < target)
		rc = await_acks(&wait, deadline);
	if (apus_dp_writer_acked_enough(dp) >= target)
		rc = report_loss(writer, target);
	else if (rc == APUS_EDEADLK)
		rc = fail_own_thread(writer);
	else
		rc = apus_fail(
			rc,
			"writer \"%s\": not all samples are acknowledged; %u readers are unresponsive, and the writer waits for %s",
			writer->topic, dp->readers.demoted_count, blame(dp, text));
	apus_dp_worker_end_turn(writer->worker);
	return rc;
}

static bool pause_locked(void *wait, struct apus_mono until)
{
	APUS_DEFER_CANCEL;

	apus_dp_wait_locked(wait, until);
	return true;
}

/* Returns as apus_dp_end(). A flush has its own deadline. */
static int end_writer(struct apus_writer *w, enum apus_dp_end kind, struct apus_mono *deadline)
{
	struct apus_dp_wait wait = apus_dp_writer_wait(w);
	struct apus_dp_ending e = {
		kind,         w->worker, w->dp, .deadline = *deadline, .pause = pause_locked,
		.user = &wait};
	int warned;

	apus_dp_worker_take_data_turn(w->worker);
	e.began = apus_mono_now();
	e.since = w->linger_began;
	e.limit = apus_dp_blocking_end(APUS_INFINITE_NS, e.began);
	if (kind == APUS_DP_FLUSH)
		e.deadline = apus_dp_blocking_end(
			MIN(w->max_blocking_ns, w->worker->config.linger_ns), e.began);
	else
		apus_dp_writer_close_journal(w->dp, e.began);
	apus_dp_writer_release(w->dp, e.began);
	e.last = kind == APUS_DP_FLUSH ? w->dp->seq.handed : w->dp->seq.last;
	if (kind == APUS_DP_DELETION && e.last && e.last == w->linger_last)
		e.deadline = apus_mono_min(
			e.deadline, apus_mono_add(w->linger_began, w->worker->config.linger_ns));
	warned = apus_dp_end(&e);
	apus_dp_worker_end_turn(w->worker);
	deadline->ns = MAX(deadline->ns, e.extended.ns);
	if (warned) /* the process may end with _exit() next */
		apus_log_flush_to_stderr();
	return warned;
}

void apus_dp_begin_ending(struct apus_writer *w, struct apus_mono now)
{
	apus_dp_writer_turn(w);
	if (!w->linger_last || w->linger_last != w->dp->seq.sent)
		w->linger_began = now;
	apus_dp_worker_end_turn(w->worker);
}

bool apus_dp_is_unstored(struct apus_writer *w)
{
	struct apus_dp_writer *dp = w->dp;
	bool is_unstored;

	apus_dp_writer_turn(w);
	/* apus_writer_wait_stored() clears the bytes when it has confirmed all samples. */
	is_unstored = dp->stores.unchecked_bytes && !apus_dp_writer_is_stored(dp, dp->seq.last);
	APUS_DP_EACH_MATCH (s, dp)
		is_unstored &= !s->match->store_id || !apus_dp_is_reliable(s) ||
			       apus_dp_writer_acked_by(dp, s) < dp->seq.last;
	apus_dp_worker_end_turn(w->worker);
	return is_unstored;
}

bool apus_dp_end_writer(struct apus_writer *w, struct apus_mono *deadline)
{
	return end_writer(w, APUS_DP_DELETION, deadline) & APUS_DP_REST_LOST;
}

/* Needs the worker lock. */
static struct apus_mono progress_deadline(struct apus_writer *w, apus_seq last,
					  struct apus_mono began)
{
	const struct apus_dp_ending e = {APUS_DP_DELETION, .last = last, .began = began,
					 .since = w->linger_began,
					 .limit = apus_dp_blocking_end(APUS_INFINITE_NS, began)};

	if (w->dp->readers.shm_count)
		apus_dp_writer_look_at_shm(w->dp, apus_mono_now());
	return apus_dp_progress_deadline(w->dp, &e);
}

bool apus_dp_extend_linger(struct apus_writer *w, struct apus_mono began,
			   struct apus_mono *deadline)
{
	struct apus_mono extended;

	apus_dp_writer_turn(w);
	extended = progress_deadline(w, INT64_MAX, began);
	apus_dp_worker_end_turn(w->worker);
	if (apus_dp_worker_thread || extended.ns <= MAX(deadline->ns, apus_mono_now().ns))
		return false;
	*deadline = extended;
	return true;
}

/* Readers get the usual time for their first progress, however long the writer was idle. Needs the worker lock. */
static void begin_linger(struct apus_writer *w, struct apus_mono now)
{
	if (w->linger_last == w->dp->seq.sent)
		return;
	w->linger_last = w->dp->seq.sent;
	w->linger_began = now;
	APUS_DP_EACH_MATCH (s, w->dp)
		s->acked_at = now;
}

int apus_writer_linger(struct apus_writer *writer, int64_t timeout_ns)
{
	const struct apus_mono began = apus_mono_now(), deadline = apus_mono_add(began, timeout_ns);
	struct apus_dp_wait wait;
	struct apus_mono until;
	int rc = 0;

	if (!writer)
		return apus_dp_fail_no_writer();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	wait = apus_dp_writer_wait(writer);
	apus_dp_writer_turn(writer);
	begin_linger(writer, began);
	while (rc == 0 &&
	       apus_mono_before(apus_mono_now(),
				until = progress_deadline(writer, writer->dp->seq.sent, began))) {
		rc = check_wait(deadline);
		if (rc == 0)
			(void)await_acks(&wait, apus_mono_min(until, deadline));
	}
	apus_dp_worker_end_turn(writer->worker);
	if (rc == APUS_ETIMEDOUT)
		return apus_fail(rc, "writer \"%s\": a reader is still catching up", writer->topic);
	return rc == 0 ? 0 : fail_own_thread(writer);
}

int apus_writer_flush(struct apus_writer *writer)
{
	int rc;

	if (!writer)
		return apus_dp_fail_no_writer();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	rc = apus_dp_dequeue_all(writer, (struct apus_mono){0});
	(void)end_writer(writer, APUS_DP_FLUSH, &(struct apus_mono){0});
	return rc;
}

int apus_dp_wait_matched(struct apus_writer *writer, uint32_t count, struct apus_mono deadline)
{
	struct apus_dp_wait wait = {.worker = writer ? writer->worker : NULL};
	int rc = 0;

	if (!writer)
		return apus_dp_fail_no_writer();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	while (apus_writer_matched(writer) < count && (rc = check_wait(deadline)) == 0)
		apus_dp_wait(&wait, deadline);
	if (rc == APUS_ETIMEDOUT)
		return apus_fail(rc, "writer \"%s\": %u of %u readers are matched", writer->topic,
				 apus_writer_matched(writer), count);
	return rc == 0 ? 0 : fail_own_thread(writer);
}

int apus_writer_set_demote_after(struct apus_writer *writer, int64_t after_ns)
{
	if (!writer)
		return apus_dp_fail_no_writer();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	if (after_ns <= 0)
		return apus_fail(APUS_EINVAL, "writer \"%s\": after_ns must be positive",
				 writer->topic);
	apus_dp_writer_turn(writer);
	writer->dp->readers.demote_ns = after_ns;
	apus_dp_worker_end_turn(writer->worker);
	return 0;
}
