/* SPDX-License-Identifier: Apache-2.0 */
/* The calls that wait for a reader (include/apus/reader.h). */
#include "base/error.h"
#include "dataplane/api/entity.h"
#include "dataplane/core/shm_match.h"

/* A waiter that is awake needs no system call to learn what it receives itself. */
static void on_awake(void *reader)
{
	((struct apus_dp_reader *)reader)->events.interest--;
}

/* Polls the reader's logs first, as a take does. Their samples then need no other thread. */
static bool has_data(struct apus_dp_reader *reader, struct apus_mono now)
{
	if (reader->inbox.history.first == APUS_DP_NONE)
		apus_dp_reader_fetch(reader);
	return apus_dp_reader_available(reader, now);
}

static APUS_NOINLINE int sleep_for_data(struct apus_dp_reader *reader, struct apus_mono now,
					struct apus_mono until)
{
	int fd = apus_dp_reader_watch_fd(reader, now);

	if (fd < 0)
		return fd;
	apus_dp_shm_end_taking(reader);
	if (reader->worker->spawned) {
		apus_dp_worker_wait(reader->worker, fd, until, on_awake, reader);
	} else {
		apus_dp_sleeper_sleep(
			&(struct apus_dp_sleeper){.worker = reader->worker, .until = until}, fd);
		on_awake(reader);
	}
	return 0;
}

static void on_cancel(void *reader)
{
	struct apus_dp_worker *worker = ((struct apus_dp_reader *)reader)->worker;

	apus_dp_worker_take_turn(worker);
	on_awake(reader);
	apus_dp_worker_end_turn(worker);
}

static void sleep_cancellably(struct apus_dp_reader *reader, struct apus_mono now,
			      struct apus_mono until, int *rc_out)
{
	pthread_cleanup_push(on_cancel, reader);
	*rc_out = sleep_for_data(reader, now, until);
	pthread_cleanup_pop(false);
}

/* The reader has no data at `began`. Needs the worker lock. */
static int await_data(struct apus_dp_reader *reader, struct apus_mono began, int64_t timeout_ns)
{
	const struct apus_mono deadline = apus_mono_add(began, timeout_ns);
	struct apus_dp_worker *worker = reader->worker;
	struct apus_mono now = began;
	int rc = 0;

	if (timeout_ns <= 0)
		return APUS_ETIMEDOUT;
	if (apus_dp_worker_thread)
		return APUS_EDEADLK;
	apus_dp_worker_spin_for(worker, &reader->events.spin, reader, NULL, deadline);
	while (rc == 0 && !has_data(reader, now = apus_mono_now())) {
		if (!apus_mono_before(now, deadline)) {
			rc = APUS_ETIMEDOUT;
		} else if (!apus_dp_worker_spin(worker)) {
			sleep_cancellably(reader, now, deadline, &rc);
		} else {
			apus_dp_worker_end_turn(worker);
			apus_dp_worker_take_turn(worker);
		}
	}
	apus_dp_spin_end(&reader->events.spin, rc == 0, now.ns - began.ns);
	return rc;
}

int apus_reader_wait(struct apus_reader *reader, int64_t timeout_ns)
{
	const struct apus_mono now = apus_mono_now();
	int rc;

	if (!reader)
		return apus_fail_argument();
	if (!apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	if (reader->member)
		return apus_fail(APUS_EINVAL,
				 "reader \"%s\" is in an event queue; call apus_event_queue_wait()",
				 reader->topic);
	if (timeout_ns > 0)
		pthread_testcancel(); /* a busy reader never sleeps */
	apus_dp_reader_turn(reader);
	rc = has_data(reader->dp, now) ? 0 : await_data(reader->dp, now, timeout_ns);
	apus_dp_worker_end_turn(reader->worker);
	return rc;
}

int apus_reader_wait_matched(struct apus_reader *reader, uint32_t count, int64_t timeout_ns)
{
	struct apus_mono deadline = apus_mono_add(apus_mono_now(), timeout_ns);
	struct apus_dp_wait wait = {.worker = reader ? reader->worker : NULL};

	if (!reader)
		return apus_fail_argument();
	if (!apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	while (apus_reader_matched(reader) < count) {
		if (!apus_mono_before(apus_mono_now(), deadline))
			return APUS_ETIMEDOUT;
		if (apus_dp_worker_thread)
			return APUS_EDEADLK;
		apus_dp_wait(&wait, deadline);
	}
	return 0;
}
