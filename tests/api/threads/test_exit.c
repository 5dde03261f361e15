/* SPDX-License-Identifier: Apache-2.0 */
/* A job writes reliable samples, and ends without deleting anything. */
#include "tests/api/threads/pair.h"

#include "base/log.h"
#include "dataplane/api/entity.h"
#include "dataplane/io/backlog.h"
#include "dataplane/writer/send/sender.h"

#include <pthread.h>
#include <signal.h>
#include <sys/wait.h>

/* Far more than the reader's history, so the job's end has to wait for the takes. */
#define BURST 500
/* Beyond a path's first window, and within a socket's least buffer. */
#define WINDOW_BURST 1500
/* That burst takes some tenths of a second at this many bytes per second. */
#define RATE_LIMIT 300000

static struct pair own;

static void *write_for_ever(void *unused)
{
	for (int32_t x = BURST;; x += pair_write(&own, x) == 0)
		usleep(100);
	return unused;
}

static void exit_at_once(int)
{
	exit(0); /* NOLINT: the test is about this call */
}

static const char *shm_for(const char *end)
{
	return strstr(end, "idle") ? "auto" : "off";
}

/* The test has to continue the job before it writes. */
static int flush_and_end(int32_t count)
{
	raise(SIGSTOP);
	for (int32_t x = 0; x < count; x++)
		if (pair_write(&own, x) != 0)
			return 1;
	_exit(apus_writer_flush(own.writer) != 0);
}

/* Gives the job's paths the state that a standing queue leaves behind. */
static void congest_paths(void)
{
	apus_dp_worker_take_turn(own.writer->worker);
	APUS_DP_EACH_SUBFLOW(d, own.writer->dp)
	{
		struct apus_dp_congestion *c = &d->subflow.path->congestion;

		c->mode = APUS_DP_PATH_STEERING;
		c->is_congested = true;
		c->congested_until = apus_mono_add(apus_mono_now(), PATIENCE_NS);
	}
	apus_dp_worker_end_turn(own.writer->worker);
}

static int refuse_all(struct apus_dp_queue *q, const struct apus_dp_tx *, int count)
{
	q->refused_count = count;
	return 0;
}

static struct apus_dp_tx late_tx;
static bool has_late_tx;

/* Like an SQPOLL thread, this sender accepts a datagram, and reports the full socket only when it is asked. */
static int accept_first(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int count)
{
	static uint8_t bytes[2048];

	if (late_tx.iov_count)
		return refuse_all(q, tx, count);
	late_tx = (struct apus_dp_tx){.to = tx->to, .iov_count = 1, .iov = {{bytes, 0}}};
	for (int i = 0; i < tx->iov_count; late_tx.iov[0].iov_len += tx->iov[i++].iov_len)
		memcpy(bytes + late_tx.iov[0].iov_len, tx->iov[i].iov_base, tx->iov[i].iov_len);
	has_late_tx = true;
	return count;
}

static bool refuse_late(struct apus_dp_queue *q)
{
	if (has_late_tx)
		apus_dp_backlog_keep(q, &late_tx);
	return has_late_tx = false;
}

/* The writer's socket is full from here on. Returns the queue's own operations. */
static const struct apus_dp_queue_ops *fill_socket(struct apus_writer *writer, bool is_late)
{
	static struct apus_dp_queue_ops full;
	struct apus_dp_queue *queue = writer->worker->config.queue;
	const struct apus_dp_queue_ops *real = queue->ops;

	full = *real;
	full.tx = is_late ? accept_first : refuse_all;
	full.has_unsent = is_late ? refuse_late : NULL;
	apus_dp_worker_take_turn(writer->worker);
	queue->ops = &full;
	apus_dp_worker_end_turn(writer->worker);
	return real;
}

static void *empty_socket_soon(void *ops)
{
	struct apus_dp_worker *worker = own.route.w->workers[0];

	usleep(30000);
	apus_dp_worker_take_turn(worker);
	worker->config.queue->ops = ops;
	apus_dp_worker_end_turn(worker);
	return NULL;
}

static int write_behind_full_socket(const char *end)
{
	const struct apus_dp_queue_ops *real = fill_socket(own.writer, strstr(end, "late"));
	pthread_t thread;

	if (pair_write(&own, 0) != 0 ||
	    (strstr(end, "brief") &&
	     pthread_create(&thread, NULL, empty_socket_soon, (void *)real)))
		return 1;
	if (!strstr(end, "deleted"))
		return 0;
	apus_writer_destroy(own.writer);
	_exit(0);
}

static int write_and_end(const char *end)
{
	if (raise(SIGSTOP) || pair_write(&own, 0))
		return 1;
	if (!strstr(end, "deleted"))
		return 0;
	apus_writer_destroy(own.writer);
	_exit(0);
}

/* The first writer's sample has left long before another writer fills the socket. */
static int delete_beside_full_socket(void)
{
	struct apus_writer *quiet = own.writer;

	if (pair_write(&own, 0) != 0 || apus_writer_flush(quiet) != 0 ||
	    pair_new_writer(&own, &own.writer) != 0 ||
	    apus_writer_wait_matched(own.writer, 1, PATIENCE_NS) != 0)
		return 1;
	usleep(200000);
	fill_socket(own.writer, false);
	if (pair_write(&own, 1) != 0 || !own.writer->worker->config.queue->is_backlogged)
		return 1;
	apus_writer_destroy(quiet);
	_exit(0);
}

/* A public call would set an idle match up. */
static bool await_match(bool is_idle)
{
	const int64_t end = route_now() + PATIENCE_NS;

	if (!is_idle)
		return apus_writer_wait_matched(own.writer, 1, PATIENCE_NS) == 0;
	while (!own.writer->idle.promised && route_now() < end)
		usleep(200);
	return own.writer->idle.promised;
}

/* A best-effort reader drops what comes before its own match. The test reports that match by a signal. */
static bool needs_go_ahead(const char *end)
{
	return strstr(end, "best effort") && !strstr(end, "idle");
}

static sigset_t go_ahead(void)
{
	sigset_t signals;

	sigemptyset(&signals);
	sigaddset(&signals, SIGUSR2);
	return signals;
}

/* The arguments are the domain, worker.mode, writer.linger and the way to end. */
static int run_job(char **argv)
{
	const char *const settings[] = {"domain", argv[1],          "worker.mode",
					argv[2],  "writer.linger",  argv[3],
					"shm",    shm_for(argv[4]), NULL};
	const sigset_t signals = go_ahead();
	pthread_t thread;

	pair_is_left_open = true;
	pair_open(&own, ROUTE_SAME, settings);
	own.topic = "Exit";
	own.qos.max_samples = 0;
	if (strstr(argv[4], "flush"))
		own.qos.max_samples = own.qos.max_samples_per_instance = WINDOW_BURST;
	own.qos.max_blocking_ns = APUS_INFINITE_NS;
	if (strstr(argv[4], "best effort"))
		own.qos.reliability = APUS_BEST_EFFORT;
	if (strstr(argv[4], "batched")) {
		own.qos.batch_bytes = 1400;
		own.qos.batch_delay_ns = PATIENCE_NS;
	}
	if (pair_new_writer(&own, &own.writer) != 0 || !await_match(strstr(argv[4], "idle")))
		return 1;
	if (needs_go_ahead(argv[4]) && sigwait(&signals, &(int){0}) != 0)
		return 1;
	if (strcmp(argv[4], "idle") == 0)
		return raise(SIGSTOP) || pair_write(&own, 7);
	if (strstr(argv[4], "idle, best effort"))
		return write_and_end(argv[4]);
	if (strstr(argv[4], "sibling"))
		return delete_beside_full_socket();
	if (strstr(argv[4], "best effort"))
		return write_behind_full_socket(argv[4]);
	if (strstr(argv[4], "congested"))
		congest_paths();
	if (strstr(argv[4], "limited") && apus_writer_set_rate_limit(own.writer, RATE_LIMIT) != 0)
		return 1;
	if (strstr(argv[4], "flush"))
		return flush_and_end(strstr(argv[4], "idle") ? 1 : WINDOW_BURST);
	/* This reader is full at once, and must not delay the end. */
	own.qos.max_samples = 2;
	if (strcmp(argv[4], "local") == 0 &&
	    (pair_new_reader(&own, own.route.r, &own.reader) != 0 ||
	     apus_writer_wait_matched(own.writer, 2, PATIENCE_NS) != 0))
		return 1;
	for (int32_t x = 0; x < BURST; x++)
		if (pair_write(&own, x) != 0)
			return 1;
	if (strcmp(argv[4], "thread") == 0)
		return pthread_create(&thread, NULL, write_for_ever, NULL) ||
		       pthread_detach(thread);
	if (strcmp(argv[4], "signal") == 0) {
		signal(SIGUSR1, exit_at_once);
		apus_dp_writer_turn(own.writer);
		raise(SIGUSR1);
	}
	return 0;
}

/* Opens the reader, and starts a job whose stderr is `errors`. */
static pid_t start(struct pair *p, const char *mode, const char *linger, const char *end,
		   FILE *errors)
{
	const sigset_t signals = go_ahead();
	char domain[16];
	pid_t child;

	pair_open(p, ROUTE_SAME,
		  (const char *const[]){"worker.mode", "spawned", "shm", shm_for(end), NULL});
	p->topic = "Exit";
	if (strstr(end, "flush") && !strstr(end, "full"))
		p->qos.max_samples = p->qos.max_samples_per_instance = WINDOW_BURST;
	if (strstr(end, "best effort"))
		p->qos.reliability = APUS_BEST_EFFORT;
	assert_int_equal(pair_new_reader(p, p->route.r, &p->reader), 0);
	snprintf(domain, sizeof(domain), "%u", p->route.r->config.domain);
	assert_non_null(errors);
	assert_int_equal(pthread_sigmask(SIG_BLOCK, &signals, NULL), 0); /* the job inherits it */
	child = fork();
	if (child == 0) {
		dup2(fileno(errors), STDERR_FILENO);
		_exit(execl("/proc/self/exe", "job", domain, mode, linger, end, (char *)NULL));
	}
	if (needs_go_ahead(end)) {
		assert_int_equal(apus_reader_wait_matched(p->reader, 1, PATIENCE_NS), 0);
		assert_int_equal(kill(child, SIGUSR2), 0);
	}
	return child;
}

static const char *text_of(FILE *errors)
{
	static char text[4096];

	assert_int_equal(fseek(errors, 0, SEEK_SET), 0);
	text[fread(text, 1, sizeof(text) - 1, errors)] = 0;
	fclose(errors);
	return text;
}

/* Runs a job, takes `count` of its samples, and returns its stderr. */
static const char *run(const char *mode, const char *linger, const char *end, int32_t count)
{
	struct pair p;
	FILE *errors = tmpfile();
	const pid_t child = start(&p, mode, linger, end, errors);
	int status;

	for (int32_t x = 0; x < count; x++)
		assert_int_equal(pair_take(&p).x, x);
	/* The other thread may have written more before the exit began. */
	while (waitpid(child, &status, count ? WNOHANG : 0) == 0) {
		apus_take_next(p.reader, &(struct apus_shape_extended){0}, NULL, NULL);
		usleep(100);
	}
	assert_int_equal(status, 0);
	route_close(&p.route);
	return text_of(errors);
}

static void exit_waits_for_acknowledgements(void **)
{
	assert_null(strstr(run("spawned", "inf", "return", BURST), "exits"));
	assert_null(strstr(run("driven", "inf", "return", BURST), "exits"));
}

static void exit_does_not_wait_for_later_samples(void **)
{
	assert_null(strstr(run("spawned", "inf", "thread", BURST), "exits"));
}

static void exit_does_not_wait_for_its_own_readers(void **)
{
	assert_null(strstr(run("spawned", "inf", "local", BURST), "exits"));
}

/* The match has no shared memory before the write, and the reader's control thread is slow to map it. */
static void exit_waits_for_the_reader_of_an_idle_match(void **)
{
	struct pair p;
	const pid_t child = start(&p, "spawned", "0ns", "idle", stderr);
	int status;

	assert_int_equal(waitpid(child, &status, WUNTRACED), child);
	assert_true(WIFSTOPPED(status));
	pthread_mutex_lock(&p.route.r->lock);
	kill(child, SIGCONT);
	usleep(30000);
	pthread_mutex_unlock(&p.route.r->lock);
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
	assert_int_equal(pair_take(&p).x, 7);
	route_close(&p.route);
}

enum stall { STALL_NONE, STALL_BRIEF, STALL_TO_THE_END };

/* Runs a job that flushes, while both threads of the reader stall. Takes `count` samples after the job's end, and
 * returns its stderr. */
static const char *run_flush(const char *mode, const char *linger, const char *end,
			     enum stall stall, int32_t count)
{
	struct pair p;
	FILE *errors = tmpfile();
	const pid_t child = start(&p, mode, linger, end, errors);
	int status;

	assert_int_equal(waitpid(child, &status, WUNTRACED), child);
	assert_true(WIFSTOPPED(status));
	pthread_mutex_lock(&p.route.r->lock);
	apus_dp_worker_take_turn(p.route.r->workers[0]);
	kill(child, SIGCONT);
	if (stall == STALL_TO_THE_END)
		assert_int_equal(waitpid(child, &status, 0), child);
	else if (stall == STALL_BRIEF)
		usleep(30000);
	apus_dp_worker_end_turn(p.route.r->workers[0]);
	pthread_mutex_unlock(&p.route.r->lock);
	if (stall != STALL_TO_THE_END)
		assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
	for (int32_t x = 0; x < count; x++)
		assert_int_equal(pair_take(&p).x, x);
	route_close(&p.route);
	return text_of(errors);
}

#define FLUSH_WARNING "warning: writer \"Exit\": a flush has left samples"

static void a_flush_waits_for_the_window(void **)
{
	assert_null(
		strstr(run_flush("spawned", "inf", "flush", STALL_BRIEF, WINDOW_BURST), "flush"));
	assert_null(
		strstr(run_flush("driven", "inf", "flush", STALL_BRIEF, WINDOW_BURST), "flush"));
}

static void a_flush_waits_for_a_slow_path(void **)
{
	const char *const ends[] = {"congested flush", "limited flush"};

	for (int i = 0; i < 4; i++)
		assert_null(strstr(run_flush(i / 2 ? "driven" : "spawned", "inf", ends[i % 2],
					     STALL_BRIEF, WINDOW_BURST),
				   "flush"));
}

static void a_flush_waits_for_the_reader_of_an_idle_match(void **)
{
	assert_null(strstr(run_flush("spawned", "inf", "idle flush", STALL_BRIEF, 1), "flush"));
}

static void a_flush_gives_up_on_a_frozen_reader_and_warns(void **)
{
	assert_non_null(
		strstr(run_flush("spawned", "500ms", "flush", STALL_TO_THE_END, 0), FLUSH_WARNING));
	assert_non_null(strstr(run_flush("spawned", "500ms", "idle flush", STALL_TO_THE_END, 0),
			       FLUSH_WARNING));
	assert_non_null(strstr(run_flush("spawned", "inf", "congested flush", STALL_TO_THE_END, 0),
			       FLUSH_WARNING));
}

/* The reader answers, and takes nothing before the job has ended. */
static void a_flush_gives_up_on_a_full_reader(void **)
{
	assert_non_null(
		strstr(run_flush("spawned", "500ms", "full flush", STALL_NONE, 0), FLUSH_WARNING));
}

/* Flushes after each write, while a reader with little room takes nothing. Returns the writer's warnings. */
static unsigned flush_each_write(enum route route, bool never_blocks)
{
	struct pair p;
	unsigned warnings;

	pair_open(&p, route,
		  (const char *const[]){"worker.mode", "spawned", "writer.linger", "inf",
					"reader.never_block", never_blocks ? "on" : "off", NULL});
	assert_int_equal(pair_new_reader(&p, p.route.r, &p.reader), 0);
	p.qos.max_samples = BURST;
	p.qos.max_blocking_ns = APUS_INFINITE_NS;
	assert_int_equal(pair_new_writer(&p, &p.writer), 0);
	assert_int_equal(apus_writer_wait_matched(p.writer, 1, PATIENCE_NS), 0);
	for (int32_t x = 0; x < BURST; x++) {
		const long sleeps = thread_sleeps();

		assert_int_equal(pair_write(&p, x), 0);
		assert_int_equal(apus_writer_flush(p.writer), 0);
		/* A flush that waited would sleep once each millisecond, for seconds. */
		assert_true(!never_blocks || thread_sleeps() - sleeps < 100);
		usleep(100);
	}
	warnings = p.writer->dp->warned_calls;
	for (int32_t x = 0; x < BURST; x++)
		assert_int_equal(pair_take(&p).x, x);
	route_close(&p.route);
	return warnings;
}

static void flushes_without_a_time_limit_give_up_on_a_full_reader(void **)
{
	assert_int_equal(flush_each_write(ROUTE_UDP, false), 1 << APUS_DP_FLUSH);
}

static void a_flush_never_waits_for_a_reader_that_never_blocks(void **)
{
	assert_int_equal(flush_each_write(ROUTE_UDP, true), 0);
	assert_int_equal(flush_each_write(ROUTE_SHM, true), 0);
}

/* The reader answers only between the flushes. Each one that waits for room until its time is over starts a pause. */
static void flushes_seldom_wait_for_a_reader_that_their_thread_drives(void **)
{
	struct pair p;
	int pauses = 0;

	pair_open(&p, ROUTE_UDP, NULL);
	assert_int_equal(pair_new_reader(&p, p.route.r, &p.reader), 0);
	p.qos.max_samples = BURST;
	p.qos.max_blocking_ns = SEC / 20;
	assert_int_equal(pair_new_writer(&p, &p.writer), 0);
	route_match(&p.route, p.writer, 1, p.reader, 1);
	for (int round = 0; round < 20; round++) {
		for (int32_t x = 0; x < BURST / 2; x++)
			assert_int_equal(pair_write(&p, x), 0);
		assert_int_equal(apus_writer_flush(p.writer), 0);
		/* The pause does not end within the test, however slow the machine is. */
		if (p.writer->dp->impatient_until.ns) {
			pauses += p.writer->dp->impatient_until.ns != INT64_MAX;
			p.writer->dp->impatient_until.ns = INT64_MAX;
		}
		for (int32_t x = 0; x < BURST / 2; route_poll(&p.route))
			x += apus_take_next(p.reader, &(struct apus_shape_extended){0}, NULL, NULL);
	}
	assert_in_range(pauses, 1, 5);
	route_close(&p.route);
}

/* The sample counts as sent, although its datagram is still in the queue's backlog. */
static void a_flush_waits_for_a_full_socket_and_warns(void **)
{
	const struct apus_dp_queue_ops *real;
	struct pair p;

	pair_open(&p, ROUTE_UDP, (const char *const[]){"worker.mode", "spawned", NULL});
	assert_int_equal(pair_new_reader(&p, p.route.r, &p.reader), 0);
	assert_int_equal(pair_new_writer(&p, &p.writer), 0);
	assert_int_equal(apus_writer_wait_matched(p.writer, 1, PATIENCE_NS), 0);
	assert_int_equal(pair_write(&p, 0), 0);
	assert_int_equal(pair_take(&p).x, 0);
	real = fill_socket(p.writer, false);
	assert_int_equal(pair_write(&p, 1), 0);
	assert_int_equal(apus_writer_flush(p.writer), 0);
	apus_dp_worker_take_turn(p.writer->worker);
	p.writer->worker->config.queue->ops = real;
	apus_dp_worker_end_turn(p.writer->worker);
	assert_true(p.writer->dp->warned_calls);
	assert_int_equal(pair_take(&p).x, 1);
	route_close(&p.route);
}

static void await_count(const struct apus_counter *counter)
{
	for (int ms = 0; !apus_counter_get(counter); ms++) {
		assert_true(ms < PATIENCE_NS / APUS_NS_PER_MS);
		usleep(1000);
	}
}

/* The burst is written while the reader has no stream. The reader then has room for only a part of it. */
static void flush_for_an_unresponsive_reader(bool has_returned)
{
	struct pair p;

	pair_open(&p, ROUTE_UDP, (const char *const[]){"worker.mode", "spawned", NULL});
	assert_int_equal(pair_new_reader(&p, p.route.r, &p.reader), 0);
	p.qos.max_samples = BURST;
	assert_int_equal(pair_new_writer(&p, &p.writer), 0);
	assert_int_equal(apus_writer_wait_matched(p.writer, 1, PATIENCE_NS), 0);
	apus_dp_worker_take_turn(p.route.r->workers[0]);
	assert_int_equal(apus_writer_set_demote_after(p.writer, SEC / 20), 0);
	assert_int_equal(pair_write(&p, 0), 0);
	await_count(&p.writer->dp->counters.demotions);
	assert_int_equal(apus_writer_set_demote_after(p.writer, APUS_INFINITE_NS), 0);
	for (int32_t x = 1; x < BURST; x++)
		assert_int_equal(pair_write(&p, x), 0);
	if (!has_returned)
		assert_int_equal(apus_writer_flush(p.writer), 0);
	apus_dp_worker_end_turn(p.route.r->workers[0]);
	await_count(&p.writer->dp->counters.returns);
	if (has_returned)
		assert_int_equal(apus_writer_flush(p.writer), 0);
	assert_true(p.writer->dp->warned_calls);
	for (int32_t x = 0; x < BURST; x++)
		assert_int_equal(pair_take(&p).x, x);
	route_close(&p.route);
}

static void a_flush_warns_of_samples_for_an_unresponsive_reader(void **)
{
	flush_for_an_unresponsive_reader(false);
}

static void a_flush_warns_of_samples_that_a_reader_has_yet_to_request(void **)
{
	flush_for_an_unresponsive_reader(true);
}

static void exit_warns_of_best_effort_samples_behind_a_full_socket(void **)
{
	assert_non_null(strstr(run("spawned", "500ms", "best effort", 0),
			       "warning: writer \"Exit\": the process exits while best-effort"));
}

static void exit_waits_for_a_socket_that_refuses_its_last_batch(void **)
{
	assert_null(strstr(run("spawned", "inf", "best effort, brief, batched", 1), "exits"));
}

static void a_deletion_waits_for_a_full_socket_or_warns(void **)
{
	assert_null(strstr(run("spawned", "inf", "best effort, brief, deleted", 1), "deleted"));
	assert_null(strstr(run("driven", "inf", "best effort, brief, deleted", 1), "deleted"));
	assert_non_null(strstr(run("spawned", "100ms", "best effort, deleted", 0),
			       "warning: writer \"Exit\" is deleted while best-effort"));
}

static void endings_wait_for_a_socket_that_refuses_late(void **)
{
	assert_null(strstr(run("spawned", "inf", "best effort, late, brief", 1), "exits"));
	assert_non_null(strstr(run("spawned", "100ms", "best effort, late, deleted", 0),
			       "warning: writer \"Exit\" is deleted while best-effort"));
}

static void a_quiet_writer_is_deleted_beside_a_busy_one(void **)
{
	assert_null(strstr(run("spawned", "500ms", "best effort, sibling, deleted", 1), "deleted"));
}

static void endings_warn_of_the_frozen_reader_of_an_idle_match(void **)
{
	const char *const ends[] = {"idle, best effort", "idle, best effort, deleted"};

	for (int i = 0; i < 2; i++) {
		assert_non_null(strstr(run_flush("spawned", "inf", ends[i], STALL_TO_THE_END, 0),
				       "a reader on this host has not answered"));
		assert_null(
			strstr(run_flush("spawned", "inf", ends[i], STALL_BRIEF, 1), "answered"));
	}
}

static void exit_gives_up_and_warns(void **)
{
	assert_non_null(strstr(run("spawned", "500ms", "return", 0),
			       "warning: writer \"Exit\": the process exits with up to"));
}

static void exit_inside_a_call_warns(void **)
{
	assert_non_null(strstr(run("spawned", "inf", "signal", 0), "exits inside another call"));
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(exit_waits_for_acknowledgements),
		cmocka_unit_test(exit_does_not_wait_for_later_samples),
		cmocka_unit_test(exit_does_not_wait_for_its_own_readers),
		cmocka_unit_test(exit_waits_for_the_reader_of_an_idle_match),
		cmocka_unit_test(exit_gives_up_and_warns),
		cmocka_unit_test(exit_inside_a_call_warns),
		cmocka_unit_test(a_flush_waits_for_the_window),
		cmocka_unit_test(a_flush_waits_for_a_slow_path),
		cmocka_unit_test(a_flush_waits_for_the_reader_of_an_idle_match),
		cmocka_unit_test(a_flush_gives_up_on_a_frozen_reader_and_warns),
		cmocka_unit_test(a_flush_gives_up_on_a_full_reader),
		cmocka_unit_test(flushes_without_a_time_limit_give_up_on_a_full_reader),
		cmocka_unit_test(a_flush_never_waits_for_a_reader_that_never_blocks),
		cmocka_unit_test(flushes_seldom_wait_for_a_reader_that_their_thread_drives),
		cmocka_unit_test(a_flush_waits_for_a_full_socket_and_warns),
		cmocka_unit_test(a_flush_warns_of_samples_for_an_unresponsive_reader),
		cmocka_unit_test(a_flush_warns_of_samples_that_a_reader_has_yet_to_request),
		cmocka_unit_test(exit_warns_of_best_effort_samples_behind_a_full_socket),
		cmocka_unit_test(exit_waits_for_a_socket_that_refuses_its_last_batch),
		cmocka_unit_test(a_deletion_waits_for_a_full_socket_or_warns),
		cmocka_unit_test(endings_wait_for_a_socket_that_refuses_late),
		cmocka_unit_test(endings_warn_of_the_frozen_reader_of_an_idle_match),
		cmocka_unit_test(a_quiet_writer_is_deleted_beside_a_busy_one),
	};

	return argc > 4 ? run_job(argv) : cmocka_run_group_tests(tests, NULL, NULL);
}
