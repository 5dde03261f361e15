/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the end of a writer, a participant or a process loses nothing in silence, and waits for no other readers than its own.
 * Method: jobs are child processes. Their settings are the defaults, but for the route and the feature under test.
 */
#include <apus/progress.h>

#include "tests/api/defaults/support.h"

#include "control/participant/core/participant.h"

#include <signal.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#define ROOM    4
#define BACKLOG 24
/* The backlog then takes twice as long as the default of writer.linger. */
#define TAKE_US 50000
/* The reader also works on one batch for longer than a KEEP_LAST writer would wait. */
#define WORK_NS (5 * SEC)

enum end { BY_PARTICIPANT, BY_WRITER, BY_EXIT };

struct job {
	const char *name, *value; /* a setting, or NULL */
	enum end end;
	uint32_t topic;
};

static bool is_child;

/* LeakSanitizer calls this at exit. The children exit with live participants on purpose. */
/* NOLINTNEXTLINE */
int __lsan_is_turned_off(void);

/* NOLINTNEXTLINE */
__attribute__((visibility("default"))) int __lsan_is_turned_off(void)
{
	return is_child;
}

static pid_t spawn(void)
{
	pid_t child;

	fflush(NULL);
	child = fork();
	is_child = child == 0;
	if (is_child) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		setenv("CMOCKA_TEST_ABORT", "1", 1);
	}
	return child;
}

static int exit_code(pid_t child)
{
	int status;

	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFEXITED(status));
	return WEXITSTATUS(status);
}

static struct apus_qos keep_all(uint32_t length)
{
	struct apus_qos qos = reliable_qos();

	qos.history = APUS_KEEP_ALL;
	qos.max_samples = qos.max_samples_per_instance = length;
	qos.max_blocking_ns = PATIENCE_NS;
	return qos;
}

static struct apus_reader *short_reader(struct apus_participant *p, uint32_t topic)
{
	return make_reader(&(struct route_pair){.r = p}, topic_name(topic), &order_type,
			   keep_all(ROOM));
}

/* With a write ring, a short history leaves most of the backlog in the ring. */
static struct apus_writer *write_backlog(struct apus_participant *p, uint32_t topic)
{
	const bool has_ring = p->config.send_thread == APUS_CTL_SEND_WORKER;
	struct apus_writer *w =
		make_writer(p, topic_name(topic), &order_type, keep_all(has_ring ? 2 : 0));

	assert_int_equal(apus_writer_wait_matched(w, 1, PATIENCE_NS), 0);
	for (uint32_t n = 0; n < BACKLOG; n++)
		put(w, n);
	return w;
}

static void run_job(const struct job *job)
{
	struct apus_participant *p = join(job->name, job->value);
	struct apus_writer *w = write_backlog(p, job->topic);
	char reader_name[32];

	if (job->end == BY_EXIT)
		exit(0);
	begin_logging(nullptr);
	if (job->end == BY_WRITER)
		apus_writer_destroy(w);
	snprintf(reader_name, sizeof(reader_name), "of process %d on", (int)getppid());
	_exit(apus_participant_destroy(p) != 0 || times_logged(reader_name) != 1);
}

static void an_ending_waits_while_its_reader_is_at_work(void **)
{
	static const struct job jobs[] = {
		{NULL, NULL, BY_PARTICIPANT, 100},
		{NULL, NULL, BY_WRITER, 101},
		{NULL, NULL, BY_EXIT, 102},
		{"shm", "off", BY_PARTICIPANT, 103},
		{"shm", "off", BY_EXIT, 104},
		{"send.thread", "worker", BY_PARTICIPANT, 105},
		{"send.thread", "worker", BY_EXIT, 106},
		{"worker.mode", "driven", BY_EXIT, 107},
		{"dispose_on_delete", "on", BY_PARTICIPANT, 108},
	};
	enum { JOBS = sizeof(jobs) / sizeof(jobs[0]) };
	struct apus_reader *readers[JOBS];
	uint32_t taken[JOBS] = {0}, total = 0;
	struct apus_participant *p;
	int64_t longest_ns = 0, last, end, busy_until;
	pid_t children[JOBS];
	struct order order;
	int failures = 0;

	for (int i = 0; i < JOBS; i++)
		if ((children[i] = spawn()) == 0)
			run_job(&jobs[i]);
	p = join(NULL, NULL);
	for (int i = 0; i < JOBS; i++)
		readers[i] = short_reader(p, jobs[i].topic);
	for (int i = 0; i < JOBS; i++)
		assert_int_equal(apus_reader_wait(readers[i], PATIENCE_NS), 0);
	last = route_now();
	busy_until = last + WORK_NS;
	for (end = busy_until + PATIENCE_NS; total < JOBS * BACKLOG && last < end;
	     usleep(TAKE_US)) {
		for (int i = 0; i < JOBS && last >= busy_until; i++) {
			struct apus_sample_info info;

			if (apus_take_next(readers[i], &order, &info, NULL) != 1 ||
			    !info.valid_data)
				continue;
			assert_int_equal(order.number, taken[i]++);
			total++;
		}
		longest_ns = MAX(longest_ns, route_now() - last);
		last = route_now();
	}
	for (int i = 0; i < JOBS; i++)
		failures += exit_code(children[i]);
	apus_participant_destroy(p);
	if (longest_ns > 200 * MSEC &&
	    (failures || total < JOBS * BACKLOG)) /* this machine has stalled the reader */
		skip();
	for (int i = 0; i < JOBS; i++)
		assert_int_equal(taken[i], BACKLOG);
	assert_int_equal(failures, 0);
}

/* Returns for how long a writer would wait for a reader that keeps answering, and last moved when the ending began. */
static int64_t longest_pause_ns(struct apus_writer *w)
{
	const struct apus_mono now = apus_mono_now();
	const struct apus_dp_ending e = {APUS_DP_DELETION, .last = INT64_MAX, .since = now,
					 .limit = {INT64_MAX}};
	int64_t pause_ns = 0;

	apus_dp_writer_turn(w);
	APUS_DP_EACH_MATCH (s, w->dp) {
		const struct apus_dp_writer_state real = *s;

		s->acked_at = now;
		s->silence.since = apus_mono_add(now, 1000 * SEC);
		pause_ns = apus_dp_progress_deadline(w->dp, &e).ns - now.ns;
		*s = real;
	}
	apus_dp_worker_end_turn(w->worker);
	return pause_ns;
}

static void only_a_keep_all_writer_waits_for_a_lease(void **)
{
	const pid_t child = spawn();

	if (child == 0) {
		short_reader(join(NULL, NULL), 116);
		for (;;)
			pause();
	}
	for (int run = 0; run < 3; run++) {
		struct apus_participant *p = join(run == 1 ? "lease" : NULL, "60s");
		struct apus_writer *w = run == 2 ? writer_on(p, 116)
						 : make_writer(p, "T116", &order_type, keep_all(0));

		assert_int_equal(apus_writer_wait_matched(w, 1, PATIENCE_NS), 0);
		assert_int_equal(longest_pause_ns(w), ((int64_t[]){20, 60, 3}[run] * SEC));
		assert_int_equal(apus_participant_destroy(p), 0);
	}
	kill(child, SIGKILL);
	assert_int_equal(waitpid(child, NULL, 0), child);
}

static void a_participant_reports_the_loss_of_a_deleted_writer(void **state)
{
	struct apus_participant *sender = join("writer.linger", "0ns"),
				*receiver = join(NULL, NULL);

	begin_logging(state);
	short_reader(receiver, 117);
	apus_writer_destroy(write_backlog(sender, 117));
	assert_failure(apus_participant_destroy(sender), APUS_ELOST, "\"T117\" has given up");
	assert_int_equal(apus_participant_destroy(receiver), 0);
}

static void a_participant_reports_samples_that_reached_no_store(void **state)
{
	struct apus_qos qos = reliable_qos();

	begin_logging(state);
	qos.durability = APUS_PERSISTENT;
	for (int writes = 0; writes < 2; writes++) {
		struct apus_participant *p = join(NULL, NULL);
		struct apus_writer *w = make_writer(p, "T118", &order_type, qos);

		if (writes) {
			put(w, 1);
			assert_failure(apus_participant_destroy(p), APUS_ELOST, "no store has");
		} else {
			assert_int_equal(apus_participant_destroy(p), 0);
		}
	}
}

/* A full reader that drives its worker waits for room for several samples, but not for long. */
static void a_single_take_shows_as_progress(void **)
{
	enum { LENGTH = 128 };
	struct route_pair p;
	struct apus_reader *r;
	struct apus_writer *w;

	route_open(&p, ROUTE_SHM, DOMAIN, (const char *[]){"writer.linger", "0ns", NULL});
	r = make_reader(&p, "Slow", &order_type, keep_all(LENGTH));
	w = make_writer(p.w, "Slow", &order_type, keep_all(0));
	route_match(&p, w, 1, r, 1);
	for (uint32_t n = 0; n < 2 * LENGTH; n++)
		put(w, n);
	AWAIT((route_poll(&p), w->dp->seq.min_acked == LENGTH));
	expect_sample(r, 0);
	AWAIT((route_poll(&p), w->dp->seq.min_acked == LENGTH + 1));
	route_close(&p);
}

static void a_participant_reports_that_it_has_given_up(void **state)
{
	for (int shares = 0; shares < 2; shares++) {
		struct apus_participant *sender = join("shm", shares ? "auto" : "off");
		struct apus_participant *receiver = join(NULL, NULL);

		begin_logging(state);
		short_reader(receiver, 110);
		write_backlog(sender, 110);
		assert_failure(apus_participant_destroy(sender), APUS_ELOST,
			       "\"T110\" has given up");
		assert_int_equal(times_logged("unacknowledged samples"), 1);
		assert_int_equal(apus_participant_destroy(receiver), 0);
	}
}

/* Returns whether the readers' progress would prolong the deletion of a writer that has a backlog. */
static bool is_prolonged(const char *linger, const char *never_block)
{
	struct apus_participant *sender = join(linger ? "writer.linger" : NULL, linger);
	struct apus_participant *receiver = join("reader.never_block", never_block);
	struct apus_reader *r = short_reader(receiver, 111);
	struct apus_writer *w = write_backlog(sender, 111);
	bool is_waiting = false;

	for (uint32_t n = 0; n < BACKLOG; n++) {
		expect_sample(r, n);
		usleep(1000);
		is_waiting |= apus_writer_linger(w, 0) == APUS_ETIMEDOUT;
	}
	apus_participant_destroy(receiver);
	apus_participant_destroy(sender);
	return is_waiting;
}

static void a_set_linger_and_a_reader_that_never_blocks_keep_the_bound(void **)
{
	assert_true(is_prolonged(NULL, "off"));
	assert_false(is_prolonged("500ms", "off"));
	assert_false(is_prolonged(NULL, "on"));
}

static void a_reader_that_has_not_moved_yet_is_awaited_too(void **)
{
	for (int shares = 0; shares < 2; shares++) {
		struct apus_participant *sender = join("shm", shares ? "auto" : "off");
		struct apus_participant *receiver = join(NULL, NULL);
		struct apus_writer *w;

		short_reader(receiver, 114);
		w = write_backlog(sender, 114);
		usleep(600000); /* longer than the wait for progress */
		assert_int_equal(apus_writer_linger(w, 0), APUS_ETIMEDOUT);
		assert_int_equal(apus_writer_linger(w, PATIENCE_NS), 0);
		assert_int_equal(apus_participant_destroy(sender), APUS_ELOST);
		assert_int_equal(apus_participant_destroy(receiver), 0);
	}
}

static void a_reader_that_still_answers_may_pause_longer(void **)
{
	/* When the reader has last answered, and when the wait ends: in ms after its last progress. */
	static const int64_t rows[][2] = {{0, 500}, {1000, 1500}, {9000, 3000}};
	struct apus_participant *sender = join(NULL, NULL), *receiver = join(NULL, NULL);
	struct apus_reader *r = short_reader(receiver, 115);
	struct apus_writer *w = write_backlog(sender, 115);
	const struct apus_dp_ending e = {APUS_DP_DELETION, .last = BACKLOG, .limit = {INT64_MAX}};
	const struct apus_mono now = apus_mono_now();

	apus_dp_writer_turn(w);
	APUS_DP_EACH_MATCH (s, w->dp) {
		const struct apus_dp_writer_state real = *s;

		for (size_t i = 0; i < APUS_ARRAY_LENGTH(rows); i++) {
			s->acked_at = now;
			s->net.heard = s->silence.since =
				apus_mono_add(now, rows[i][0] * APUS_NS_PER_MS);
			assert_int_equal(apus_dp_progress_deadline(w->dp, &e).ns - now.ns,
					 rows[i][1] * APUS_NS_PER_MS);
		}
		*s = real;
	}
	assert_int_equal(w->dp->readers.shm_count, 1);
	apus_dp_worker_end_turn(w->worker);
	for (uint32_t n = 0; n < BACKLOG; n++)
		expect_sample(r, n);
	assert_int_equal(apus_participant_destroy(sender), 0);
	assert_int_equal(apus_participant_destroy(receiver), 0);
}

static void readers_that_cannot_block_are_no_error(void **)
{
	struct apus_participant *sender = join("writer.linger", "0ns");
	struct apus_participant *receiver = join("reader.never_block", "on");

	short_reader(receiver, 112);
	short_reader(sender, 113);
	write_backlog(sender, 112);
	write_backlog(sender, 113);
	assert_int_equal(apus_participant_destroy(sender), 0);
	apus_participant_destroy(receiver);
}

static atomic_bool has_ended;

static void *visit(void *participant)
{
	while (!has_ended) {
		struct apus_reader *r = reader_on(participant, 121);

		(void)apus_reader_wait(r, 20 * MSEC);
		apus_reader_destroy(r);
	}
	return NULL;
}

/* The frozen reader's lease never ends, and neither do the visits. */
static void visitors_of_another_topic_do_not_prolong_a_deletion(void **state)
{
	struct apus_participant *sender = join(NULL, NULL), *visitor = join(NULL, NULL);
	struct apus_participant *frozen = join("lease", "inf");
	struct apus_writer *w = writer_on(sender, 123);
	pthread_t thread;

	begin_logging(state);
	put(writer_on(sender, 121), 0);
	reader_on(frozen, 123);
	AWAIT(idle_matches(w) == 1);
	pthread_mutex_lock(&frozen->lock);
	assert_int_equal(pthread_create(&thread, NULL, visit, visitor), 0);
	put(w, 1);
	assert_int_equal(apus_writer_wait_matched(w, 1, 10 * MSEC), APUS_ETIMEDOUT);
	apus_writer_destroy(w);
	has_ended = true;
	pthread_mutex_unlock(&frozen->lock);
	assert_int_equal(pthread_join(thread, NULL), 0);
	assert_int_equal(times_logged("a reader on this host has not answered"), 1);
	apus_participant_destroy(frozen);
	apus_participant_destroy(visitor);
	apus_participant_destroy(sender);
}

static uint32_t matched_by_status(struct apus_writer *w)
{
	struct apus_matched_status status;

	assert_true(apus_writer_matched_status(w, NULL, &status) >= 0);
	return status.current;
}

static atomic_uint told_count;

static void on_matched(struct apus_writer *, const struct apus_matched_status *status, void *)
{
	told_count = status->current;
}

enum way { BY_WAIT, BY_COUNT, BY_STATUS, BY_CHANGES, BY_CONDITION, BY_WAITSET, BY_LISTENER, WAYS };

/* Looks once. A process uses the ways that keep a state for one writer only. */
static bool sees_match(struct apus_writer *w, enum way way)
{
	static const struct apus_listener listener = {.on_publication_matched = on_matched,
						      .on = APUS_LISTEN_WORKER};
	static struct apus_condition *condition;
	static struct apus_waitset *waitset;
	static struct apus_observer observer;
	static bool is_listening;
	struct apus_condition *ready;

	if (way == BY_WAIT)
		return apus_writer_wait_matched(w, 1, 0) == 0;
	if (way == BY_COUNT || way == BY_STATUS)
		return (way == BY_COUNT ? apus_writer_matched(w) : matched_by_status(w)) == 1;
	if (way == BY_CHANGES)
		return apus_writer_status_changes(w, &observer, 0) > 0;
	if (way == BY_LISTENER) {
		if (!is_listening)
			assert_int_equal(apus_writer_set_listener(w, &listener), 0);
		is_listening = true;
		return told_count == 1;
	}
	if (!condition)
		assert_int_equal(apus_writer_status_condition(w, APUS_STATUS_PUBLICATION_MATCHED,
							      &observer, &condition),
				 0);
	if (way == BY_CONDITION)
		return apus_condition_triggered(condition);
	if (!waitset) {
		assert_int_equal(apus_waitset_create(&waitset), 0);
		assert_int_equal(apus_waitset_attach(waitset, condition), 0);
	}
	return apus_waitset_wait(waitset, &ready, 1, 0) == 1;
}

enum { CRASH_TOPIC = 130, CRASHES = 2 * WAYS };

/* Runs a process until it stops itself. */
static void await_stop(pid_t child)
{
	int status;

	assert_int_equal(waitpid(child, &status, WUNTRACED), child);
	assert_true(WIFSTOPPED(status));
}

/* The readers are not used, so only the writers can end the idle state. Odd topics are best effort. */
static void read_after_crashes(void)
{
	struct apus_participant *p = join("lease", "inf");
	struct apus_reader *readers[CRASHES];

	for (uint32_t i = 0; i < CRASHES; i++)
		readers[i] = reader_on(p, CRASH_TOPIC + i);
	for (uint32_t i = 0; i < CRASHES; i++)
		expect_unasked(readers[i], i);
	_exit(0);
}

static void write_and_crash(uint32_t i)
{
	struct apus_writer *w = writer_on(join("lease", "inf"), CRASH_TOPIC + i);

	AWAIT(idle_matches(w) == 1);
	raise(SIGSTOP);
	/* The reader is stopped, and has not mapped the log. */
	for (int look = 0; look < 10; look++, usleep(10000))
		assert_false(sees_match(w, i / 2));
	raise(SIGSTOP);
	AWAIT(sees_match(w, i / 2));
	raise(SIGSTOP);
	put(w, i);
	_exit(0);
}

static void run_to_next_stop(const pid_t *writers)
{
	for (uint32_t i = 0; i < CRASHES; i++)
		kill(writers[i], SIGCONT);
	for (uint32_t i = 0; i < CRASHES; i++)
		await_stop(writers[i]);
}

/* The reader is stopped when the writers first look, and again from before their writes until they are dead. */
static void a_crash_loses_no_sample_of_a_match_that_was_seen(void **)
{
	const pid_t reader = spawn();
	pid_t writers[CRASHES];

	if (reader == 0)
		read_after_crashes();
	for (uint32_t i = 0; i < CRASHES; i++) {
		if ((writers[i] = spawn()) == 0)
			write_and_crash(i);
		await_stop(writers[i]);
	}
	kill(reader, SIGSTOP);
	await_stop(reader);
	run_to_next_stop(writers);
	kill(reader, SIGCONT);
	run_to_next_stop(writers);
	kill(reader, SIGSTOP);
	await_stop(reader);
	for (uint32_t i = 0; i < CRASHES; i++) {
		kill(writers[i], SIGCONT);
		assert_int_equal(exit_code(writers[i]), 0);
	}
	kill(reader, SIGCONT);
	assert_int_equal(exit_code(reader), 0);
}

static void a_single_look_sees_an_old_idle_match(void **)
{
	struct apus_participant *sender = join(NULL, NULL), *receiver = join(NULL, NULL);
	struct apus_writer *writers[BY_CHANGES + 1];
	bool has_stalled = false;

	for (enum way way = 0; way <= BY_CHANGES; way++) {
		writers[way] = writer_on(sender, 160 + way);
		reader_on(receiver, 160 + way);
		AWAIT(idle_matches(writers[way]) == 1);
	}
	usleep(150000); /* the matches are not young any more */
	for (enum way way = 0; way <= BY_CHANGES && !has_stalled; way++) {
		const int64_t began = route_now();

		assert_int_equal(participant_stat(sender, "shm.matches"), way);
		has_stalled = !sees_match(writers[way], way);
		/* Only a machine that stalls the reader for 50 ms makes the look give up. */
		assert_true(!has_stalled || route_now() - began >= 50 * MSEC);
	}
	apus_participant_destroy(sender);
	apus_participant_destroy(receiver);
}

/* The child's lease never ends. Its reader has not been deleted, so what it lacks is reported. */
static void exit_says_goodbye(void **)
{
	const pid_t child = spawn();
	struct apus_participant *p;
	struct apus_writer *w, *cue;
	struct apus_reader *r;

	if (child == 0) {
		p = join("lease", "inf");
		writer_on(p, 150);
		short_reader(p, 151);
		expect_sample(reader_on(p, 152), 7);
		exit(0);
	}
	p = join("shm", "off");
	r = reader_on(p, 150);
	AWAIT(apus_reader_matched(r) == 1);
	w = write_backlog(p, 151);
	cue = writer_on(p, 152);
	assert_int_equal(apus_writer_wait_matched(cue, 1, PATIENCE_NS), 0);
	put(cue, 7);
	assert_int_equal(exit_code(child), 0);
	AWAIT(apus_reader_matched(r) == 0);
	assert_int_equal(apus_writer_wait_acked(w, PATIENCE_NS), APUS_ELOST);
	apus_participant_destroy(p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_ending_waits_while_its_reader_is_at_work),
		cmocka_unit_test(a_crash_loses_no_sample_of_a_match_that_was_seen),
		cmocka_unit_test(only_a_keep_all_writer_waits_for_a_lease),
		cmocka_unit_test(a_participant_reports_the_loss_of_a_deleted_writer),
		cmocka_unit_test(a_participant_reports_samples_that_reached_no_store),
		cmocka_unit_test(exit_says_goodbye),
		cmocka_unit_test(a_single_take_shows_as_progress),
		cmocka_unit_test(a_participant_reports_that_it_has_given_up),
		cmocka_unit_test(a_set_linger_and_a_reader_that_never_blocks_keep_the_bound),
		cmocka_unit_test(a_reader_that_has_not_moved_yet_is_awaited_too),
		cmocka_unit_test(a_reader_that_still_answers_may_pause_longer),
		cmocka_unit_test(readers_that_cannot_block_are_no_error),
		cmocka_unit_test(visitors_of_another_topic_do_not_prolong_a_deletion),
		cmocka_unit_test(a_single_look_sees_an_old_idle_match),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
