/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a writer that reports success has delivered, and one that has lost samples says so.
 * Method: workers are driven by the test, so a reader that is not polled is unresponsive. A reader
 * that dies is a child process.
 */
#include "tests/api/support/route_pair.h"

#include "dataplane/api/entity.h"

#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/wait.h>

#define DOMAIN  31
#define HISTORY 16

struct fixture {
	struct route_pair p;
	struct apus_writer *w;
	struct apus_reader *r;
	int written, received;
	atomic_bool stop;
};

static struct apus_qos keep_all(uint32_t max_samples)
{
	struct apus_qos qos;

	apus_qos_writer_default(&qos);
	qos.history = APUS_KEEP_ALL;
	qos.max_samples = qos.max_samples_per_instance = max_samples;
	qos.max_blocking_ns = 10 * MSEC;
	return qos;
}

static void add_writer(struct fixture *f, struct apus_qos qos)
{
	const struct apus_writer_options o = {sizeof(o), "Delivery", &apus_shape_type, .qos = &qos};

	assert_int_equal(apus_writer_new(f->p.w, &o, &f->w), 0);
}

static int new_reader(const struct route_pair *p, struct apus_qos qos, const char *filter,
		      struct apus_reader **reader_out)
{
	const struct apus_reader_options o = {.size = sizeof(o),
					      .topic = "Delivery",
					      .type = &apus_shape_type,
					      .qos = &qos,
					      .worker_idx = p->worker_idx,
					      .filter_expression = filter};

	return apus_reader_new(p->r, &o, reader_out);
}

static void begin_durable(struct fixture *f, enum route route, uint32_t max_samples,
			  const char *const *settings, bool is_durable)
{
	struct apus_qos qos = keep_all(max_samples);

	qos.durability = is_durable ? APUS_TRANSIENT_LOCAL : APUS_VOLATILE;
	memset(f, 0, sizeof(*f));
	route_open(&f->p, route, DOMAIN, settings);
	add_writer(f, qos);
	assert_int_equal(new_reader(&f->p, qos, NULL, &f->r), 0);
	route_match(&f->p, f->w, 1, f->r, 1);
	route_settle(&f->p);
}

static void begin(struct fixture *f, enum route route, uint32_t max_samples,
		  const char *const *settings)
{
	begin_durable(f, route, max_samples, settings, false);
}

static int write_next(struct fixture *f)
{
	const int rc = apus_write(f->w, &(struct apus_shape){.color = "RED", .x = f->written});

	f->written += rc == 0;
	return rc;
}

static void take_all(struct fixture *f)
{
	struct apus_sample_info info;
	struct apus_shape shape;

	apus_worker_poll(f->p.r, f->p.worker_idx);
	while (apus_take_next(f->r, &shape, &info, NULL) == 1)
		f->received += info.valid_data;
}

/* Lets the reader catch up. Returns the first result of waiting that is no timeout. */
static int drain(struct fixture *f)
{
	const int64_t end = route_now() + 30 * SEC;
	int rc;

	do {
		assert_true(route_now() < end);
		take_all(f);
		rc = apus_writer_wait_acked(f->w, MSEC);
	} while (rc == APUS_ETIMEDOUT);
	take_all(f);
	return rc;
}

static void write_until_demoted(struct fixture *f)
{
	const int64_t end = route_now() + 30 * SEC;

	while (route_writer_stat(f->w, "writer.demotions") == 0) {
		assert_true(route_now() < end);
		(void)write_next(f);
	}
}

static void test_keep_all_drops_nothing_by_default(void **)
{
	for (enum route route = ROUTE_SHM; route <= ROUTE_UDP; route += ROUTE_UDP - ROUTE_SHM) {
		struct fixture f;
		int rc = 0;

		begin(&f, route, HISTORY, NULL);
		write_until_demoted(&f);
		for (int i = 0; i < 5000 && rc == 0; i++)
			rc = write_next(&f);
		assert_int_equal(rc, APUS_ETIMEDOUT);
		assert_int_equal(drain(&f), 0);
		assert_int_equal(f.received, f.written);
		route_close(&f.p);
	}
}

static void give_up(enum route route, bool by_setting)
{
	struct fixture f;

	begin(&f, route, HISTORY,
	      by_setting ? (const char *[]){"demote.after", "50ms", NULL} : NULL);
	if (!by_setting)
		assert_int_equal(apus_writer_set_demote_after(f.w, 50 * MSEC), 0);
	write_until_demoted(&f);
	for (int i = 0; i < 2000; i++)
		assert_int_equal(write_next(&f), 0);
	assert_int_equal(drain(&f), APUS_ELOST);
	assert_non_null(strstr(apus_last_error(APUS_ELOST), "demote.after"));
	assert_true(f.received < f.written);
	assert_int_equal(apus_writer_wait_acked(f.w, 0), 0);
	route_close(&f.p);
}

static void test_giving_up_is_a_choice_and_is_reported(void **)
{
	give_up(ROUTE_SHM, false);
	give_up(ROUTE_UDP, false);
	give_up(ROUTE_UDP, true);
	give_up(ROUTE_WORKERS, true);
}

/* Each key is written once and unregistered, so only the reader keeps its instance in use. */
static int write_new_key(struct fixture *f)
{
	struct apus_shape shape = {.x = f->written};
	int rc;

	snprintf(shape.color, sizeof(shape.color), "C%d", f->written);
	apus_worker_poll(f->p.w, 0);
	rc = apus_write(f->w, &shape);
	f->written += rc == 0;
	return rc ? rc : apus_unregister(f->w, &shape);
}

static void test_giving_up_frees_instances_too(void **)
{
	for (int way = 0; way < 4; way++) {
		const int64_t end = route_now() + 30 * SEC;
		const bool is_chosen = way & 1;
		struct fixture f;

		begin_durable(&f, ROUTE_UDP, 64 * HISTORY,
			      (const char *[]){"history.instances", "4",
					       is_chosen ? "demote.after" : NULL, "50ms", NULL},
			      way & 2);
		while (route_writer_stat(f.w, "writer.demotions") == 0) {
			assert_true(route_now() < end);
			(void)write_new_key(&f);
		}
		for (int i = 0; i < 20; i++)
			assert_int_equal(write_new_key(&f), is_chosen ? 0 : APUS_ELIMIT);
		if (!is_chosen)
			assert_non_null(strstr(apus_last_error(APUS_ELIMIT), "reader "));
		assert_int_equal(route_writer_stat(f.w, "writer.demoted_lost") > 0, is_chosen);
		route_close(&f.p);
	}
}

static const char *const short_lease[] = {"lease", "1s", "announce.period", "200ms", NULL};
static const char *const idle_matches[] = {
	"lease", "1s", "announce.period", "200ms", "shm", "auto", "worker.mode", "spawned", NULL};

/* Matches a writer, and stops for good when a byte arrives on the pipe. */
static void be_reader(struct route_pair *p, int domain, int pipe_fd, const char *const *settings)
{
	struct apus_qos qos = keep_all(HISTORY);
	struct apus_reader *r;
	char byte;

	/* route_participant() adds a number that depends on the process. */
	p->r = route_participant(p, domain - 12 * (getpid() % 11), settings);
	if (new_reader(p, qos, NULL, &r) != 0)
		_exit(1);
	for (int64_t end = route_now() + 60 * SEC; read(pipe_fd, &byte, 1) < 0 && route_now() < end;
	     usleep(200))
		apus_worker_poll(p->r, 0);
	raise(SIGSTOP);
	_exit(0);
}

static void lose_reader(enum route route, const char *const *settings)
{
	struct fixture f = {.p.route = route};
	struct apus_qos qos = keep_all(settings == idle_matches ? 0 : HISTORY);
	const int domain = DOMAIN + 12 * (getpid() % 11);
	int fds[2], rc;
	pid_t child;

	snprintf(f.p.directory, sizeof(f.p.directory), "/tmp/apus-test-delivery-%d", (int)getpid());
	assert_int_equal(pipe2(fds, O_NONBLOCK), 0);
	child = fork();
	if (child == 0)
		be_reader(&f.p, domain, fds[0], settings);
	f.p.w = f.p.r = route_participant(&f.p, DOMAIN, settings);
	add_writer(&f, qos);
	/* A public call would set an idle match up. */
	for (int64_t end = route_now() + 30 * SEC; settings == idle_matches && !f.w->idle.promised;
	     usleep(200))
		assert_true(route_now() < end);
	assert_int_equal(settings == idle_matches ? 0 : apus_writer_wait_matched(f.w, 1, 30 * SEC),
			 0);
	assert_int_equal(write(fds[1], "", 1), 1);
	assert_int_equal(waitpid(child, NULL, WUNTRACED), child);
	assert_int_equal(write_next(&f), 0);
	rc = apus_writer_wait_acked(f.w, 50 * MSEC);
	kill(child, SIGKILL);
	if (rc == APUS_ETIMEDOUT)
		rc = apus_writer_wait_acked(f.w, 30 * SEC);
	waitpid(child, NULL, 0);
	assert_int_equal(rc, APUS_ELOST);
	assert_int_equal(route_writer_stat(f.w, "writer.left_behind"), 1);
	route_close(&f.p);
	close(fds[0]);
	close(fds[1]);
}

static void test_a_dead_reader_is_reported(void **)
{
	lose_reader(ROUTE_SHM, short_lease);
	lose_reader(ROUTE_UDP, short_lease);
	/* The reader dies while the first write sets the match up, in one of several steps. */
	for (int i = 0; i < 6; i++)
		lose_reader(ROUTE_SHM, idle_matches);
}

static void test_a_deleted_reader_is_no_loss(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct fixture f;

		begin(&f, route, HISTORY, NULL);
		while (write_next(&f) == 0)
			continue;
		apus_reader_destroy(f.r);
		assert_int_equal(apus_writer_wait_acked(f.w, 30 * SEC), 0);
		route_close(&f.p);
	}
}

static void *keep_taking(void *user)
{
	struct fixture *f = user;

	/* Sequentially consistent, as nothing here is in a hurry. */
	while (!atomic_load(&f->stop))
		take_all(f);
	take_all(f);
	return NULL;
}

static void test_deletion_waits_for_the_last_burst(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct fixture f;
		pthread_t thread;

		begin(&f, route, 1000, (const char *[]){"writer.linger", "30s", NULL});
		while (write_next(&f) == 0)
			continue;
		assert_int_equal(pthread_create(&thread, NULL, keep_taking, &f), 0);
		apus_writer_destroy(f.w);
		/* Sequentially consistent; see above. */
		atomic_store(&f.stop, true);
		pthread_join(thread, NULL);
		assert_int_equal(f.received, f.written);
		route_close(&f.p);
	}
}

/* Local readers and those of a log count what KEEP_LAST replaces while they are full. */
static void test_lost_and_received_add_up(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_qos qos = keep_all(HISTORY);
		struct apus_lost_status lost;
		struct fixture f;

		begin(&f, route, HISTORY, NULL);
		apus_writer_destroy(f.w);
		route_match(&f.p, NULL, 0, f.r, 0);
		qos.history = APUS_KEEP_LAST;
		qos.depth = 2;
		add_writer(&f, qos);
		route_match(&f.p, f.w, 1, f.r, 1);
		for (int i = 0; i < (route == ROUTE_UDP ? 2000 : 10000); i++, route_poll(&f.p))
			assert_int_equal(write_next(&f), 0);
		assert_int_equal(drain(&f), 0);
		apus_reader_lost_status(f.r, NULL, &lost);
		assert_true(lost.total > 0);
		assert_int_equal(f.received + lost.total, f.written);
		route_close(&f.p);
	}
}

static void test_what_a_deleted_writer_still_held_is_lost(void **)
{
	for (enum route route = ROUTE_SHM; route <= ROUTE_SAME; route++) {
		struct apus_qos qos = keep_all(1000);
		struct apus_lost_status lost;
		struct fixture f;

		begin(&f, route, HISTORY,
		      (const char *[]){"writer.linger", "0ns", "shm.slots", "1024",
				       NULL}); /* a short log */
		apus_writer_destroy(f.w);
		route_match(&f.p, NULL, 0, f.r, 0);
		add_writer(&f, qos);
		route_match(&f.p, f.w, 1, f.r, 1);
		while (write_next(&f) == 0)
			route_poll(&f.p);
		apus_writer_destroy(f.w);
		route_match(&f.p, NULL, 0, f.r, 0);
		route_settle(&f.p);
		take_all(&f);
		apus_reader_lost_status(f.r, NULL, &lost);
		assert_int_equal(f.received + lost.total, f.written);
		route_close(&f.p);
	}
}

static void test_a_full_reader_is_not_sent_everything_again(void **)
{
	struct apus_qos qos = keep_all(4096);
	struct fixture f;

	begin(&f, ROUTE_UDP, HISTORY, NULL);
	apus_writer_destroy(f.w);
	add_writer(&f, qos);
	route_match(&f.p, f.w, 1, f.r, 1);
	for (int i = 0; i < 4000; i++)
		assert_int_equal(write_next(&f), 0);
	assert_int_equal(drain(&f), 0);
	assert_int_equal(f.received, 4000);
	assert_in_range(route_writer_stat(f.w, "writer.data"), 4000, 5000);
	route_close(&f.p);
}

static void test_a_late_joiner_is_sent_only_what_it_wants(void **)
{
	struct apus_qos qos = keep_all(100);
	struct fixture f = {0};

	route_open(&f.p, ROUTE_UDP, DOMAIN, NULL);
	qos.durability = APUS_TRANSIENT_LOCAL;
	add_writer(&f, qos);
	while (f.written < 100)
		assert_int_equal(write_next(&f), 0);
	assert_int_equal(new_reader(&f.p, qos, "x >= 90", &f.r), 0);
	route_match(&f.p, f.w, 1, f.r, 1);
	assert_int_equal(drain(&f), 0);
	assert_int_equal(f.received, 10);
	assert_int_equal(route_reader_stat(f.r, "reader.rejected.filter"), 0);
	route_close(&f.p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_dead_reader_is_reported),
		cmocka_unit_test(test_keep_all_drops_nothing_by_default),
		cmocka_unit_test(test_giving_up_is_a_choice_and_is_reported),
		cmocka_unit_test(test_giving_up_frees_instances_too),
		cmocka_unit_test(test_a_deleted_reader_is_no_loss),
		cmocka_unit_test(test_deletion_waits_for_the_last_burst),
		cmocka_unit_test(test_lost_and_received_add_up),
		cmocka_unit_test(test_what_a_deleted_writer_still_held_is_lost),
		cmocka_unit_test(test_a_full_reader_is_not_sent_everything_again),
		cmocka_unit_test(test_a_late_joiner_is_sent_only_what_it_wants),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
