/* SPDX-License-Identifier: Apache-2.0 */
/* Application threads that sleep until a worker's state changes; see sleeper.h. */
#include "dataplane/worker/sleeper.h"
#include "base/shared/cancel.h"

#include "dataplane/core/shm_match.h"
#include "dataplane/worker/worker.h"
#include "dataplane/writer/stall.h"

#include <sys/eventfd.h>
#include <unistd.h>

/* An answer from a near peer takes about 20 us, which is less than a sleep and a wake-up. */
#define SPIN_POLLS 64
/* A DPDK port raises no interrupt, and a process can run out of descriptors. */
#define BLIND_NS (100 * APUS_NS_PER_US)
/* The control thread leaves the sleepers to the lock's holder for at most this long. */
#define ANNOUNCE_NS (5 * APUS_NS_PER_MS)

static uint64_t summary_of(const struct apus_dp_wait *wait)
{
	/* Z2: seq_cst, pairs with Z3. It follows Z1 where a sleeper releases the lock. */
	const uint64_t changes = atomic_load(&wait->worker->changes);

	return wait->writer ? apus_dp_writer_progress(wait->writer, changes) : changes;
}

static bool has_reason(const struct apus_dp_sleeper *s)
{
	struct apus_dp_worker *w = s->worker;

	if (w->is_ending || (s->wait && s->wait->seen != summary_of(s->wait)))
		return true;
	return s->drives && (apus_dp_is_loop(w->poller.kind) || !w->is_armed ||
			     apus_mono_before(apus_dp_wheel_next(&w->wheel), s->until));
}

void apus_dp_worker_wake_sleepers(struct apus_dp_worker *worker)
{
	for (struct apus_dp_sleeper *s = worker->sleepers; s; s = s->next) {
		if (s->is_woken || !has_reason(s))
			continue;
		s->is_woken = true;
		APUS_UNCANCELLED(eventfd_write(s->fd, 1));
	}
}

/* The holder of the lock wakes the sleepers when it leaves, unless it has just looked at them. So the caller
 * need not queue at once. If it queued and then got no core, a real-time writer would pay two system calls for
 * each write. */
struct apus_mono apus_dp_worker_announce(struct apus_dp_worker *worker, struct apus_mono now)
{
	apus_dp_worker_notify(worker);
	/* Z4: seq_cst, pairs with Z1. A sleeper that this load misses sees the change at Z2. */
	if (atomic_load(&worker->has_sleepers)) {
		if (!apus_dp_worker_try_turn(worker)) {
			if (!worker->announce_due.ns)
				worker->announce_due = apus_mono_add(now, ANNOUNCE_NS);
			if (apus_mono_before(now, worker->announce_due))
				return worker->announce_due;
			apus_dp_worker_take_turn(worker);
		}
		apus_dp_worker_end_turn(worker);
	}
	worker->announce_due.ns = 0;
	return (struct apus_mono){INT64_MAX};
}

/* --- driven workers -------------------------------------------------------------------------- */

static struct apus_mono patience_of(const struct apus_dp_worker *w, struct apus_mono now)
{
	return apus_dp_poller_patience(&w->poller, apus_thread_id(), now);
}

/* The gaps are those of the thread that polls the worker. If none does, they lie between all waits. */
static bool ends_gaps(const struct apus_dp_worker *w)
{
	return w->poller.owner ? w->poller.owner == apus_thread_id() : !w->poller.waiter_count;
}

/* An application that has the worker's descriptor may sleep after any call. */
static bool begins_gaps(const struct apus_dp_worker *w)
{
	return w->event_fd < 0 && ends_gaps(w);
}

bool apus_dp_worker_spin(struct apus_dp_worker *worker)
{
	for (int i = 0; i < SPIN_POLLS && !worker->spawned; i++) {
		const struct apus_mono now = apus_quick_mono(&worker->clock);

		if (apus_mono_before(now, patience_of(worker, now)) ||
		    apus_biased_lock_is_wanted(&worker->turn.lock))
			break;
		if (begins_gaps(worker))
			apus_dp_jitter_note(&worker->counters.jitter, now, now);
		if (apus_dp_worker_poll(worker, now) > 0)
			return true;
	}
	return false;
}

static void wake_by(struct apus_dp_sleeper *s, struct apus_mono at)
{
	if (apus_mono_before(at, s->until))
		s->until = at;
}

static void begin_driving(struct apus_dp_sleeper *s, struct pollfd fds[APUS_DP_SLEEPER_FDS],
			  struct apus_mono now)
{
	struct apus_dp_worker *w = s->worker;

	s->drives = true;
	if (ends_gaps(w))
		apus_dp_jitter_begin_wait(&w->counters.jitter, now);
	apus_dp_worker_note(w, APUS_DP_ON_WAIT, now);
	fds[0].fd = w->bells_fd;
	if (w->bells_fd >= 0)
		apus_shm_bells_silence(w->bells_fd);
	if (w->config.queue->ops->end_fd)
		fds[1].fd = apus_dp_queue_fd(w->config.queue);
	if (fds[1].fd < 0)
		wake_by(s, apus_mono_add(now, BLIND_NS));
	/* A queue's descriptor is only reliable after a receive that found nothing. */
	w->net_looked.ns = 0;
	wake_by(s, apus_dp_worker_poll(w, now) > 0 ? now : apus_dp_worker_arm(w));
	s->is_woken = !apus_mono_before(now, s->until);
}

static void end_driving(struct apus_dp_worker *w)
{
	struct apus_dp_queue *q = w->config.queue;

	w->net_looked.ns = 0;
	apus_dp_worker_note(w, APUS_DP_ON_WAIT_END, (struct apus_mono){0});
	if (begins_gaps(w))
		apus_dp_jitter_end_wait(&w->counters.jitter, apus_mono_now());
	if (!w->poller.waiter_count && q->ops->end_fd)
		q->ops->end_fd(q);
}

/* --- sleeping -------------------------------------------------------------------------------- */

void apus_dp_sleeper_begin(struct apus_dp_sleeper *s, struct pollfd fds_out[APUS_DP_SLEEPER_FDS])
{
	struct apus_dp_worker *w = s->worker;
	const struct apus_mono now = apus_mono_now();

	fds_out[0] = fds_out[1] = (struct pollfd){.fd = -1, .events = POLLIN};
	apus_dp_pack_sleep(w);
	apus_biased_lock_drop_bias(&w->turn.lock);
	if (s->fd < 0)
		wake_by(s, apus_mono_add(now, BLIND_NS));
	if (s->wait && s->wait->writer)
		apus_dp_writer_stall(s->wait->writer, now);
	if (apus_mono_before(now, patience_of(w, now)))
		wake_by(s, patience_of(w, now));
	else if (!w->spawned && !(s->wait && s->wait->never_polls))
		begin_driving(s, fds_out, now);
	s->next = w->sleepers;
	w->sleepers = s;
	/* Z1: seq_cst, pairs with Z4. */
	atomic_store(&w->has_sleepers, true);
}

void apus_dp_sleeper_end(struct apus_dp_sleeper *s)
{
	struct apus_dp_worker *w = s->worker;
	struct apus_dp_sleeper **link = &w->sleepers;

	while (*link != s)
		link = &(*link)->next;
	*link = s->next;
	/* Seq_cst: it may repeat the Z1 of another sleeper. */
	atomic_store(&w->has_sleepers, w->sleepers != NULL);
	if (s->drives)
		end_driving(w);
}

void apus_dp_sleeper_rearm(struct apus_dp_sleeper *s, struct apus_dp_wait *wait)
{
	const uint64_t summary = summary_of(wait);
	struct pollfd unused[APUS_DP_SLEEPER_FDS];

	if (wait->has_seen)
		apus_dp_sleeper_end(s);
	s->is_woken = false;
	if (!wait->has_seen)
		wait->seen = ~summary;
	apus_dp_sleeper_begin(s, unused);
	apus_dp_worker_wake_sleepers(s->worker);
	wait->has_seen = true;
	wait->seen = summary;
}

static void on_cancel(void *sleeper)
{
	struct apus_dp_sleeper *s = sleeper;

	apus_dp_worker_take_turn(s->worker);
	apus_dp_sleeper_end(s);
	apus_dp_worker_end_turn(s->worker);
	if (s->fd >= 0)
		close(s->fd);
}

/* Only this step may be cancelled, because the others hold the lock. */
static void sleep_cancellably(struct apus_dp_sleeper *s, struct pollfd *fds, nfds_t count,
			      int cancel_state)
{
	pthread_cleanup_push(on_cancel, s);
	pthread_setcancelstate(cancel_state, NULL);
	apus_dp_poll_until(fds, count, s->until);
	pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, NULL);
	pthread_cleanup_pop(false);
}

void apus_dp_poll_until(struct pollfd *fds, nfds_t count, struct apus_mono until)
{
	const int64_t ns = until.ns - apus_mono_now().ns;

	if (ns > 0)
		ppoll(fds, count, &(struct timespec){ns / APUS_NS_PER_SEC, ns % APUS_NS_PER_SEC},
		      NULL);
}

void apus_dp_sleeper_sleep(struct apus_dp_sleeper *s, int other_fd)
{
	struct pollfd fds[2 + APUS_DP_SLEEPER_FDS] = {{.fd = other_fd, .events = POLLIN}};
	int state;

	pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &state);
	s->fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	fds[1] = (struct pollfd){.fd = s->fd, .events = POLLIN};
	apus_dp_sleeper_begin(s, &fds[2]);
	apus_dp_worker_end_turn(s->worker);
	sleep_cancellably(s, fds, 2 + APUS_DP_SLEEPER_FDS, state);
	apus_dp_worker_take_turn(s->worker);
	apus_dp_sleeper_end(s);
	if (s->fd >= 0)
		close(s->fd);
	pthread_setcancelstate(state, NULL);
}

void apus_dp_wait_locked(struct apus_dp_wait *wait, struct apus_mono until)
{
	struct apus_dp_sleeper s = {.worker = wait->worker, .wait = wait, .until = until};

	if (wait->has_seen && wait->seen == summary_of(wait) &&
	    (wait->never_polls || !apus_dp_worker_spin(wait->worker))) {
		apus_dp_sleeper_sleep(&s, -1);
	} else {
		/* A caller that never gets to sleep must not keep the lock or the output. */
		apus_dp_worker_end_turn(wait->worker);
		apus_dp_worker_take_turn(wait->worker);
	}
	wait->has_seen = true;
	wait->seen = summary_of(wait);
}

void apus_dp_wait(struct apus_dp_wait *wait, struct apus_mono until)
{
	apus_dp_worker_take_turn(wait->worker);
	apus_dp_wait_locked(wait, until);
	apus_dp_worker_end_turn(wait->worker);
}
