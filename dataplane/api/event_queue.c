/* SPDX-License-Identifier: Apache-2.0 */
/* The calls that take from an event queue or wait for it (include/apus/event_queue.h). */
#include "base/error.h"
#include "base/shared/cancel.h"
#include "base/shared/refusal.h"
#include "dataplane/api/entity.h"
#include "dataplane/worker/plain.h"

#include <sys/epoll.h>
#include <unistd.h>

/* A loop of takes runs the timers of a driven worker this often, if the application does not. */
#define POLL_NS (20 * APUS_NS_PER_US)

/* ---- takes ---------------------------------------------------------------------------------- */

/* Lowers the queue's own eventfd. What is told from here on raises it again. */
static void lower(struct apus_event_queue *q)
{
	apus_dp_target_collect(&q->target);
	(void)apus_dp_target_next(&q->target);
	apus_dp_target_lower(&q->target);
}

/* The application sleeps on a descriptor, so a take that returns nothing has to leave none of them readable. */
static APUS_NOINLINE void prepare_to_sleep(struct apus_event_queue *q, struct apus_mono now)
{
	struct apus_dp_worker *w = q->worker;

	if (!w->spawned && apus_dp_worker_poll_in_loop(w, now) == 0)
		apus_dp_worker_fd_lower(w, now);
	(void)apus_dp_events_fetch(q);
	if (!apus_dp_events_are_there(q))
		lower(q);
}

/* Receives from the network for a driven worker, and does its other work unless the application polls it. */
static APUS_ALWAYS_INLINE void drive(struct apus_event_queue *q, struct apus_mono now)
{
	struct apus_dp_worker *w = q->worker;
	const bool awaits_network =
		w->readers.count && w->other_matches && !apus_dp_events_are_there(q);
	const bool is_port = w->config.queue->is_memory;

	if (awaits_network && is_port) {
		w->has_untold_work |= apus_dp_worker_receive(w, now) > 0;
		/* The NIC is shared, so that call may have received for a plain port. */
		if (q->port && !apus_dp_events_are_there(q))
			apus_dp_plain_fetch(q);
		if (apus_dp_events_are_there(q) &&
		    now.ns - w->poller.polled_at.ns < APUS_DP_LATE_NS)
			return;
		if (!apus_dp_events_are_there(q))
			apus_dp_pack_await_answer(w, now);
	}
	if (q->polled_at.ns == w->poller.polled_at.ns &&
	    ((awaits_network && !is_port) || w->pack.is_holding ||
	     now.ns - w->poller.polled_at.ns > POLL_NS))
		w->has_untold_work |= apus_dp_worker_poll_in_loop(w, now) > 0;
}

/* Lends the next half that has more than expired requests. */
static APUS_NOINLINE int swap_in_time(struct apus_event_queue *q,
				      const struct apus_event **events_out)
{
	int count = 0;

	while (count == 0 && q->next != q->filling->events) {
		*events_out = q->filling->events;
		count = apus_dp_events_drop_expired(q, apus_dp_events_swap(q));
		if (count == 0) {
			apus_dp_events_release_holds(q);
			apus_dp_events_refill(q);
		}
	}
	return count;
}

int apus_event_queue_take(struct apus_event_queue *queue, const struct apus_event **events_out)
{
	struct apus_dp_worker *w;
	struct apus_mono now;
	int count = 0;

	if (APUS_UNLIKELY(!queue || !events_out))
		return apus_fail_argument();
	if (!apus_dp_alive(queue->fork_count))
		return APUS_ECLOSED;
	w = queue->worker;
	apus_dp_worker_take_data_turn(w);
	if (APUS_UNLIKELY(queue->lent_hold_count)) {
		apus_dp_events_release_holds(queue);
		apus_dp_events_free_orphans(queue);
	}
	if (APUS_UNLIKELY(!apus_dp_slip_is_idle(&queue->slip, queue->record_count)))
		apus_dp_events_slip(queue);
	if (queue->port)
		apus_dp_plain_fetch(queue);
	now = apus_dp_events_fetch(queue);
	if (!now.ns)
		now = apus_quick_mono(&w->clock);
	if (!w->spawned && w->event_fd < 0)
		drive(queue, now);
	else if (APUS_UNLIKELY(queue->fd >= 0) && !apus_dp_events_are_there(queue))
		prepare_to_sleep(queue, now);
	if (APUS_UNLIKELY(queue->pending) && !apus_dp_events_are_there(queue))
		(void)apus_dp_events_fetch(queue);
	if (APUS_UNLIKELY(queue->backlog))
		apus_dp_events_refill(queue);
	*events_out = queue->filling->events;
	if (queue->next != *events_out)
		count = APUS_UNLIKELY(queue->has_deadlines) ? swap_in_time(queue, events_out)
							    : apus_dp_events_swap(queue);
	else if (APUS_UNLIKELY(w->pack.is_holding))
		apus_dp_pack_idle(w);
	queue->tried_at = now;
	queue->polled_at = w->poller.polled_at;
	apus_dp_worker_end_turn(w);
	return count;
}

/* ---- waits ---------------------------------------------------------------------------------- */

bool apus_dp_events_are_ready(struct apus_event_queue *q)
{
	if (q->port && !apus_dp_events_are_there(q))
		apus_dp_plain_fetch(q);
	if (!apus_dp_events_are_there(q))
		(void)apus_dp_events_fetch(q);
	return apus_dp_events_are_there(q);
}

static void add_interest(struct apus_event_queue *q, int by)
{
	/* Seq_cst, pairs with F2 of core/watch.h. */
	atomic_fetch_add(&q->target.interest, (uint32_t)by);
}

/* A waiter that is awake needs no system call to learn what it receives itself. */
static void on_awake(void *queue)
{
	add_interest(queue, -1);
}

static void end_wait(struct apus_event_queue *q)
{
	if (q->fd < 0)
		apus_dp_watched_set(&q->watched, &q->watch, 0);
	else if (apus_dp_events_are_there(q))
		apus_dp_target_raise(&q->target);
}

static void on_cancel(void *queue)
{
	struct apus_event_queue *q = queue;

	apus_dp_worker_take_turn(q->worker);
	on_awake(q);
	end_wait(q);
	apus_dp_worker_end_turn(q->worker);
}

static APUS_NOINLINE void sleep_until(struct apus_event_queue *q, struct apus_mono until)
{
	lower(q);
	add_interest(q, 1);
	if (q->worker->spawned) {
		apus_dp_worker_wait(q->worker, q->target.fd, until, on_awake, q);
	} else {
		apus_dp_sleeper_sleep(
			&(struct apus_dp_sleeper){.worker = q->worker, .until = until},
			q->target.fd);
		on_awake(q);
	}
}

static void sleep_cancellably(struct apus_event_queue *q, struct apus_mono until)
{
	pthread_cleanup_push(on_cancel, q);
	sleep_until(q, until);
	pthread_cleanup_pop(false);
}

/* The queue has no events. Needs the worker lock. */
static int await_events(struct apus_event_queue *q, int64_t timeout_ns)
{
	struct apus_dp_worker *w = q->worker;
	const struct apus_mono began = apus_mono_now(), deadline = apus_mono_add(began, timeout_ns);
	struct apus_mono now = began;
	int rc = 0;

	apus_dp_watched_set(&q->watched, &q->watch, APUS_STATUS_DATA_AVAILABLE);
	apus_dp_events_end_taking(q);
	apus_dp_target_forget(&q->target, &q->watch);
	apus_dp_worker_spin_for(w, &q->spin, nullptr, &q->target, deadline);
	while (rc == 0 && (now = apus_mono_now(), !apus_dp_events_are_ready(q))) {
		if (!apus_mono_before(now, deadline)) {
			rc = APUS_ETIMEDOUT;
		} else if (!apus_dp_worker_spin(w)) {
			sleep_cancellably(q, deadline);
		} else {
			apus_dp_worker_end_turn(w);
			apus_dp_worker_take_turn(w);
		}
	}
	apus_dp_spin_end(&q->spin, rc == 0, now.ns - began.ns);
	end_wait(q);
	return rc;
}

int apus_event_queue_wait(struct apus_event_queue *queue, int64_t timeout_ns)
{
	int rc = 0;

	if (!queue)
		return apus_fail_argument();
	if (!apus_dp_alive(queue->fork_count))
		return APUS_ECLOSED;
	if (timeout_ns > 0)
		pthread_testcancel(); /* a busy queue never sleeps */
	apus_dp_events_bind(queue);
	apus_dp_worker_take_data_turn(queue->worker);
	if (!apus_dp_events_are_ready(queue))
		rc = timeout_ns <= 0         ? APUS_ETIMEDOUT
		     : apus_dp_worker_thread ? APUS_EDEADLK
					     : await_events(queue, timeout_ns);
	apus_dp_worker_end_turn(queue->worker);
	return rc;
}

/* An epoll set of the queue's eventfd and the descriptor of its driven worker. */
static int join_descriptors(struct apus_event_queue *q)
{
	const int worker_fd = apus_dp_worker_fd(q->worker);
	struct epoll_event readable = {.events = EPOLLIN};
	int set, error;

	if (worker_fd < 0)
		return worker_fd;
	set = epoll_create1(EPOLL_CLOEXEC);
	if (set >= 0 && epoll_ctl(set, EPOLL_CTL_ADD, worker_fd, &readable) == 0 &&
	    epoll_ctl(set, EPOLL_CTL_ADD, q->target.fd, &readable) == 0)
		return set;
	error = errno;
	if (set >= 0)
		close(set);
	return apus_fail(APUS_EIO, "cannot create a descriptor: %s", apus_refusal(error));
}

int apus_event_queue_fd(struct apus_event_queue *queue)
{
	APUS_DEFER_CANCEL;
	int fd;

	if (!queue)
		return apus_fail_argument();
	if (!apus_dp_alive(queue->fork_count))
		return APUS_ECLOSED;
	if (queue->fd >= 0)
		return queue->fd;
	apus_dp_events_bind(queue);
	apus_dp_worker_take_turn(queue->worker);
	fd = queue->worker->spawned ? queue->target.fd : join_descriptors(queue);
	if (fd >= 0) {
		queue->fd = fd;
		add_interest(queue, 1);
		apus_dp_watched_set(&queue->watched, &queue->watch, APUS_STATUS_DATA_AVAILABLE);
		apus_dp_events_end_taking(queue);
		lower(queue);
		if (apus_dp_events_are_ready(queue))
			apus_dp_target_raise(&queue->target);
	}
	apus_dp_worker_end_turn(queue->worker);
	return fd;
}
