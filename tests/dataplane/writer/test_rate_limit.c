/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a writer's rate limit holds back that writer only, at the stated rate, and loses nothing.
 * Method: two writers of one worker share a path (wire_pair.h), under injected time.
 */
#include "tests/dataplane/support/wire_pair.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define COUNT 200

static void set_limit(struct apus_dp_writer *w, uint64_t bytes_per_second)
{
	apus_dp_worker_take_turn(w->worker);
	apus_dp_writer_set_flow(w, 0, bytes_per_second);
	apus_dp_worker_end_turn(w->worker);
}

static uint64_t delivered(const struct wire_endpoints *e)
{
	return apus_counter_get(&e->reader->counters.delivered);
}

static void only_the_limited_writer_waits(void **)
{
	static struct wire_pair p;

	for (int reliable = 0; reliable < 2; reliable++) {
		struct wire_options o = {.reliable = reliable,
					 .keep_all = true,
					 .max_samples = 256,
					 .blob_bytes = 1000};
		struct wire_endpoints e[2];

		wire_pair_init(&p, 1);
		for (o.number = 0; o.number < 2; o.number++) {
			wire_endpoints_init(&p, &e[o.number], &o);
			wire_match(&p, &e[o.number], true, &o);
		}
		wire_run(&p, 20 * APUS_NS_PER_MS);
		set_limit(e[0].writer, 110000);
		for (int i = 0; i < 2 * COUNT; i++)
			assert_int_equal(wire_write_blob(&p, &e[i % 2], 1000), 0);
		wire_run(&p, 10 * APUS_NS_PER_MS);
		assert_int_equal(delivered(&e[1]), COUNT);
		wire_run(&p, 990 * APUS_NS_PER_MS);
		assert_in_range(delivered(&e[0]), 90, 103);
		set_limit(e[0].writer, 0);
		wire_run(&p, 10 * APUS_NS_PER_MS);
		assert_int_equal(delivered(&e[0]), COUNT);
		wire_endpoints_fini(&p, &e[0]);
		wire_endpoints_fini(&p, &e[1]);
		wire_pair_fini(&p);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(only_the_limited_writer_waits)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
