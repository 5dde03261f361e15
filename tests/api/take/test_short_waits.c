/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a wait spins only while that pays (dataplane/core/spin.h), and neither a spin nor a loop of takes makes a
 * worker's thread miss a sample.
 * Method: the rule gets series of waits. Then two threads exchange samples over shared memory with worker threads,
 * and with pauses on both sides of the spin's length. A missed wake-up ends in a time-out.
 */
#include "tests/api/support/tick_type.h"

#include "dataplane/api/entity.h"

#include <pthread.h>

#define SPIN_NS  30000
#define ROUNDS   3000
#define PATIENCE (60 * SEC)

/* Returns how many of the waits spin. Each lasts `wait_ns`, and can_answer says whether a spin sees its end. */
static int count_spins(struct apus_dp_spin *spin, int count, int64_t wait_ns, bool can_answer)
{
	int spins = 0;

	for (; count > 0; count--) {
		if (apus_dp_spin_is_due(spin, SPIN_NS)) {
			spins++;
			apus_dp_spin_note(spin, can_answer && wait_ns < SPIN_NS);
		}
		apus_dp_spin_end(spin, true, wait_ns);
	}
	return spins;
}

static void the_rule_follows_the_recent_waits(void **)
{
	struct apus_dp_spin spin = {0};

	assert_int_equal(count_spins(&spin, 1000, MSEC, true), 0);
	assert_int_equal(count_spins(&spin, 1000, 1000, true), 999);
	assert_int_equal(count_spins(&spin, 1000, MSEC, true), 1);
	/* A peer on the same core, and a topic that is a little too slow. */
	assert_in_range(count_spins(&spin, 100000, 5000, false), 1, 120);
	assert_in_range(count_spins(&spin, 100000, 2 * SPIN_NS, true), 1, 100);
	assert_true(count_spins(&spin, 2000, 1000, true) >= 2000 - APUS_DP_SPIN_BACKOFF_MAX);
	apus_dp_spin_end(&spin, false, 1000);
	assert_false(apus_dp_spin_is_due(&spin, SPIN_NS));
	apus_dp_spin_end(&spin, true, 0);
	assert_false(apus_dp_spin_is_due(&spin, 0)); /* wait.spin = 0ns */
}

struct side {
	struct apus_writer *writer;
	struct apus_reader *reader;
	struct apus_waitset *waitset; /* NULL: it calls apus_reader_wait() */
	struct apus_condition *condition;
	unsigned seed;
	int rc;
};

static void pause_at_random(struct side *s)
{
	const int kind = rand_r(&s->seed) % 32;
	const int64_t end = route_now() + (kind == 0  ? 600000
					   : kind < 4 ? rand_r(&s->seed) % 60000
						      : 0);

	while (route_now() < end)
		continue;
}

static int receive(struct side *s, uint32_t number)
{
	struct tick tick;
	int rc;

	while ((rc = apus_take_next(s->reader, &tick, NULL, NULL)) == 0) {
		rc = s->waitset ? apus_waitset_wait(s->waitset, NULL, 0, PATIENCE)
				: apus_reader_wait(s->reader, PATIENCE);
		if (rc < 0)
			return rc;
	}
	return rc == 1 && tick.number == number ? 0 : APUS_EINVAL;
}

static void *echo(void *side)
{
	struct side *s = side;

	for (uint32_t number = 0; number < ROUNDS && s->rc == 0; number++) {
		s->rc = receive(s, number);
		pause_at_random(s);
		if (s->rc == 0)
			s->rc = apus_write(s->writer, &(struct tick){0, number});
	}
	return NULL;
}

static void open_side(struct side *s, struct apus_participant *participant, const char *out,
		      const char *in, bool has_waitset)
{
	const struct route_pair own = {.w = participant, .r = participant};

	*s = (struct side){tick_writer(&own, out, false), tick_reader(&own, in, false, 0),
			   .seed = (unsigned)*out};
	if (!has_waitset)
		return;
	assert_int_equal(apus_waitset_create(&s->waitset), 0);
	assert_int_equal(apus_reader_read_condition(s->reader, NULL, &s->condition), 0);
	assert_int_equal(apus_waitset_attach(s->waitset, s->condition), 0);
}

static void exchange(const char *mode, bool has_waitset)
{
	struct side sides[2];
	struct route_pair p;
	pthread_t thread;

	route_open(&p, ROUTE_SHM, 9, (const char *const[]){"worker.mode", mode, NULL});
	open_side(&sides[0], p.w, "Ping", "Echo", has_waitset);
	open_side(&sides[1], p.r, "Echo", "Ping", has_waitset);
	for (int k = 0; k < 2; k++)
		route_match(&p, sides[k].writer, 1, sides[k].reader, 1);
	assert_int_equal(pthread_create(&thread, NULL, echo, &sides[1]), 0);
	for (uint32_t number = 0; number < ROUNDS; number++) {
		assert_int_equal(apus_write(sides[0].writer, &(struct tick){0, number}), 0);
		assert_int_equal(receive(&sides[0], number), 0);
		pause_at_random(&sides[0]);
	}
	assert_int_equal(pthread_join(thread, NULL), 0);
	assert_int_equal(sides[1].rc, 0);
	for (int k = 0; k < 2; k++) {
		apus_waitset_destroy(sides[k].waitset);
		apus_condition_destroy(sides[k].condition);
	}
	route_close(&p);
}

static void no_wait_misses_its_sample(void **)
{
	for (int has_waitset = 0; has_waitset < 2; has_waitset++) {
		exchange("spawned", has_waitset);
		exchange("driven", has_waitset);
	}
}

/* An acknowledgement shows that the worker's thread has received a sample that no call has looked for. */
static void the_thread_receives_after_a_spin_and_after_takes(void **)
{
	struct apus_writer *w;
	struct apus_reader *r;
	struct route_pair p;
	struct tick tick = {0};

	route_open(&p, ROUTE_SHM, 9, (const char *const[]){"worker.mode", "spawned", NULL});
	w = tick_writer(&p, "Alone", false);
	r = tick_reader(&p, "Alone", false, 0);
	route_match(&p, w, 1, r, 1);
	for (int round = 0; round < 40; round++) {
		for (int i = 0; i < 200; i++) {
			assert_int_equal(apus_write(w, &tick), 0);
			while (apus_take_next(r, &tick, NULL, NULL) == 0)
				continue;
		}
		if (round % 2) {
			apus_dp_reader_turn(r);
			r->dp->events.spin = (struct apus_dp_spin){.waited_ns = 1};
			assert_false(apus_dp_worker_spin_for(r->worker, &r->dp->events.spin, r->dp,
							     NULL, (struct apus_mono){INT64_MAX}));
			assert_int_equal(r->dp->events.spin.backoff, 1);
			apus_dp_worker_end_turn(r->worker);
		}
		assert_int_equal(apus_write(w, &tick), 0);
		assert_int_equal(apus_writer_wait_acked(w, PATIENCE), 0);
		assert_int_equal(apus_take_next(r, &tick, NULL, NULL), 1);
	}
	route_close(&p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_rule_follows_the_recent_waits),
		cmocka_unit_test(no_wait_misses_its_sample),
		cmocka_unit_test(the_thread_receives_after_a_spin_and_after_takes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
