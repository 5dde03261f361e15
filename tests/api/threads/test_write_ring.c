/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: with send.thread = worker a write does not need the worker, and no kind of write, nor the end
 * of the writer or the process, loses or reorders a sample.
 *
 * Method: numbered samples go through a ring of the smallest size, on each route.
 */
#include "dataplane/worker/write_ring.h"
#include "tests/api/threads/pair.h"

#include <apus/identity.h>
#include <sys/wait.h>

#define STREAM 1500
#define BURST  40 /* more than the history holds, and less than the ring */

static const char *const *settings(const char *mode)
{
	static const char *list[] = {
		"worker.mode",   NULL,  "send.thread", "worker", "send.ring_bytes", "4096",
		"writer.linger", "30s", NULL};

	list[1] = mode;
	return list;
}

static int write_some_way(const struct pair *p, const struct apus_shape_extended *sample)
{
	const struct apus_guid guid = apus_writer_guid(p->writer);
	static uint8_t extra[3000];
	struct apus_shape_extended large = *sample;
	uint8_t payload[256];
	int bytes;

	switch (sample->x % 200) {
	case 3: return apus_write_with(p->writer, sample, NULL) > sample->x ? 0 : -1;
	case 5: return apus_write_related(p->writer, sample, APUS_ALIVE, 77, &guid, 5);
	case 7: return apus_write_many(p->writer, sample, 1) - 1;
	case 9:
		bytes = apus_type_encode(&apus_shape_extended_type, sample,
					 p->writer->representation, false, payload,
					 sizeof(payload));
		return apus_write_cdr(p->writer, payload, (size_t)bytes);
	case 11:
		large.additional_payload_size =
			(struct apus_sequence){.length = sizeof(extra), .data = extra};
		return apus_write(p->writer, &large);
	case 13: return apus_write(p->writer, sample) || apus_writer_flush(p->writer);
	default: return apus_write(p->writer, sample);
	}
}

static void *write_stream(void *pair)
{
	static _Atomic int32_t threads; /* seq_cst; it only tells the two threads apart */
	struct apus_shape_extended sample = {.color = "RED", .y = threads++ % 2};

	for (; sample.x < STREAM; sample.x++)
		if (write_some_way(pair, &sample) != 0)
			return NULL;
	return pair;
}

static void *write_twice_and_delete(void *pair)
{
	void *own, *other = NULL;
	pthread_t thread;

	if (pthread_create(&thread, NULL, write_stream, pair) != 0)
		return NULL;
	own = write_stream(pair);
	pthread_join(thread, &other);
	apus_writer_destroy(((struct pair *)pair)->writer);
	return own ? other : NULL;
}

static void every_kind_of_write_keeps_its_place(void **)
{
	struct pair p;

	for (int i = 0; i < 2 * ROUTES; i++) {
		int32_t next[2] = {0};
		pthread_t thread;
		void *result;

		pair_open(&p, (enum route)(i / 2), settings(i & 1 ? "driven" : "spawned"));
		pair_match(&p);
		assert_int_equal(pthread_create(&thread, NULL, write_twice_and_delete, &p), 0);
		for (int k = 0; k < 2 * STREAM; k++) {
			const struct apus_shape_extended sample = pair_take(&p);

			assert_int_equal(sample.x, next[sample.y]++);
		}
		while (pthread_tryjoin_np(thread, &result) != 0)
			apus_reader_wait(p.reader, MSEC);
		assert_non_null(result);
		route_close(&p.route);
	}
}

static void a_write_does_not_need_the_worker_lock(void **)
{
	struct apus_sample_info info;
	struct apus_shape_extended sample = {.color = "RED"};
	struct apus_guid guid;
	struct pair p;

	pair_open(&p, ROUTE_SAME, settings("spawned"));
	pair_match(&p);
	guid = apus_writer_guid(p.writer);
	apus_dp_worker_take_turn(p.writer->worker);
	for (int32_t x = 0; x < BURST; x++)
		assert_int_equal(x > 4 && x < 10 ? write_some_way(&p,
								  &(struct apus_shape_extended){
									  .color = "RED", .x = x})
						 : pair_write(&p, x),
				 0);
	assert_int_equal(apus_write_related(p.writer, &sample, APUS_ALIVE, 77, &guid, 5), 0);
	assert_int_equal(p.writer->dp->seq.last, 0);
	apus_dp_worker_end_turn(p.writer->worker);
	for (int32_t x = 0; x < BURST; x++)
		assert_int_equal(pair_take(&p).x, x);
	assert_int_equal(apus_writer_wait_acked(p.writer, PATIENCE_NS), 0);
	assert_int_equal(apus_take_next(p.reader, &sample, &info, NULL), 1);
	assert_int_equal(info.source_time_ns, 77);
	assert_int_equal(info.related_seq, 5);
	assert_int_equal(apus_dispose(p.writer, &sample), 0);
	assert_int_equal(apus_writer_flush(p.writer), 0);
	assert_int_equal(apus_take_next(p.reader, &sample, &info, NULL), 1);
	assert_false(info.valid_data);
	assert_string_equal(sample.color, "RED");
	route_close(&p.route);
}

static void a_full_ring_pushes_back(void **)
{
	struct pair p;

	for (enum route route = 0; route < ROUTES; route++) {
		int32_t count = 0;
		int rc;

		pair_open(&p, route, settings("spawned"));
		p.qos.max_blocking_ns = 10 * MSEC;
		pair_match(&p);
		while ((rc = pair_write(&p, count)) == 0)
			assert_true(++count < STREAM);
		assert_int_equal(rc, APUS_ETIMEDOUT);
		assert_int_equal(apus_writer_flush(p.writer), APUS_ETIMEDOUT);
		assert_int_equal(apus_writer_wait_acked(p.writer, 0), APUS_ETIMEDOUT);
		for (int32_t x = 0; x < count; x++)
			assert_int_equal(pair_take(&p).x, x);
		assert_int_equal(apus_writer_wait_acked(p.writer, PATIENCE_NS), 0);
		route_close(&p.route);
	}
}

static void a_refusal_fails_the_next_call(void **)
{
	struct apus_shape_extended unterminated = {0};
	struct pair p;

	pair_open(&p, ROUTE_SAME, settings("spawned"));
	p.qos.max_instances = 1;
	pair_match(&p);
	memset(unterminated.color, 'x', sizeof(unterminated.color));
	assert_int_equal(apus_write(p.writer, &unterminated), APUS_EENCODING);
	assert_int_equal(pair_write(&p, 1), 0);
	assert_int_equal(apus_write(p.writer, &(struct apus_shape_extended){.color = "BLUE"}), 0);
	while (!apus_dp_write_ring_is_empty(p.writer->ring))
		usleep(100);
	assert_int_equal(pair_write(&p, 2), APUS_ELIMIT);
	assert_non_null(strstr(apus_last_error(APUS_ELIMIT), "max_instances"));
	assert_int_equal(route_writer_stat(p.writer, "writer.refused_queued"), 1);
	assert_int_equal(pair_write(&p, 3), 0);
	assert_int_equal(pair_take(&p).x, 1);
	assert_int_equal(pair_take(&p).x, 3);
	route_close(&p.route);
}

static void a_sample_leaves_after_the_last_poll(void **)
{
	struct pair p;

	pair_open(&p, ROUTE_UDP, settings("driven"));
	p.qos.reliability = APUS_BEST_EFFORT;
	pair_match(&p);
	route_poll(&p.route);
	for (int32_t x = 0; x < 2; x++) {
		assert_int_equal(pair_write(&p, x), 0);
		assert_int_equal(pair_take(&p).x, x);
	}
	route_close(&p.route);
}

static void a_quiet_ring_is_not_polled(void **)
{
	struct pair p;

	pair_open(&p, ROUTE_SAME, settings("driven"));
	pair_match(&p);
	for (int32_t x = 0; x < 3; x++) {
		struct apus_dp_worker *worker = p.writer->worker;

		for (int polls = 0; polls < 100;)
			polls += apus_worker_poll(p.route.w, 0) >= 0;
		apus_dp_worker_take_turn(worker);
		assert_null(worker->busy_rings.ready_first);
		apus_dp_worker_end_turn(worker);
		assert_int_equal(pair_write(&p, x), 0);
		assert_int_equal(pair_take(&p).x, x);
	}
	route_close(&p.route);
}

static void a_quiet_ring_is_not_checked_before_each_sleep(void **)
{
	struct apus_dp_worker *worker;
	struct pair p;

	pair_open(&p, ROUTE_SAME, settings("spawned"));
	pair_match(&p);
	worker = p.writer->worker;
	for (int32_t x = 0; x < 3; x++) {
		bool is_listed;

		assert_int_equal(pair_write(&p, x), 0);
		assert_int_equal(pair_take(&p).x, x);
		apus_dp_worker_take_turn(worker);
		for (int sleeps = 0; sleeps < 100; sleeps++)
			(void)apus_dp_write_rings_unwatch(worker);
		is_listed = worker->busy_rings.ready_first != NULL;
		apus_dp_worker_end_turn(worker);
		assert_false(is_listed);
	}
	route_close(&p.route);
}

/* Runs in a process of its own, which leaves its participant to exit(). */
static int write_and_exit(const char *domain)
{
	const char *const list[] = {"domain", domain, "send.thread", "worker", NULL};
	static struct pair p;

	pair_is_left_open = true;
	pair_open(&p, ROUTE_SAME, list);
	p.qos.max_samples = 0;
	if (pair_new_writer(&p, &p.writer) != 0 ||
	    apus_writer_wait_matched(p.writer, 1, PATIENCE_NS) != 0)
		return 1;
	route_poll(&p.route);
	for (int32_t x = 0; x < BURST; x++)
		if (pair_write(&p, x) != 0)
			return 1;
	return 0;
}

static void exit_sends_what_is_queued(void **)
{
	char domain[16];
	struct pair p;
	pid_t child;
	int status;

	pair_open(&p, ROUTE_SAME, settings("spawned"));
	p.qos.max_samples = 0;
	assert_int_equal(pair_new_reader(&p, p.route.r, &p.reader), 0);
	snprintf(domain, sizeof(domain), "%u", p.route.r->config.domain);
	child = fork();
	if (child == 0)
		_exit(execl("/proc/self/exe", "writer", domain, (char *)NULL));
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
	for (int32_t x = 0; x < BURST; x++)
		assert_int_equal(pair_take(&p).x, x);
	route_close(&p.route);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_kind_of_write_keeps_its_place),
		cmocka_unit_test(a_write_does_not_need_the_worker_lock),
		cmocka_unit_test(a_full_ring_pushes_back),
		cmocka_unit_test(a_refusal_fails_the_next_call),
		cmocka_unit_test(a_sample_leaves_after_the_last_poll),
		cmocka_unit_test(a_quiet_ring_is_not_polled),
		cmocka_unit_test(a_quiet_ring_is_not_checked_before_each_sleep),
		cmocka_unit_test(exit_sends_what_is_queued),
	};

	return argc > 1 ? write_and_exit(argv[1]) : cmocka_run_group_tests(tests, NULL, NULL);
}
