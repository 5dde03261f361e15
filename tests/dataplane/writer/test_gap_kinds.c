/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a reader tells samples that are gone from those its filter rejects: only the former are
 * lost, and break their coherent set.
 * Method: a keyed writer that keeps the last sample, on a wire in memory (wire_pair.h) that loses
 * chosen ones. The filter rejects a negative x; each sample has a bit of x to itself.
 */
#include "control/filter/filter.h"
#include "tests/dataplane/support/wire_pair.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct wire_pair pair;
static struct wire_endpoints ends;
static struct wire_options options;
static struct apus_dp_publisher publisher;
static struct apus_dp_predicate *predicate;

static int set_up(void **state)
{
	(void)state;
	publisher = (struct apus_dp_publisher){.access_scope = APUS_SCOPE_TOPIC,
					       .coherent_access = true};
	options = (struct wire_options){
		.reliable = true, .depth = 1, .reader_depth = 16, .max_samples = 256};
	wire_pair_init_as(&pair, 3, 0x01ee, 1344);
	return apus_ctl_filter_compile(&apus_shape_type, "x >= 0", NULL, 0, NULL, &predicate, NULL);
}

static int tear_down(void **state)
{
	(void)state;
	wire_endpoints_fini(&pair, &ends);
	wire_pair_fini(&pair);
	apus_ctl_filter_free(predicate);
	return 0;
}

static void match(void)
{
	wire_match(&pair, &ends, true, &options);
	wire_run(&pair, 10 * APUS_NS_PER_MS);
}

static void match_filtered_sets(void)
{
	options.predicate = predicate;
	options.signature = options.reader_signature = 1;
	options.publisher = &publisher;
	options.coherent = true;
	wire_endpoints_init(&pair, &ends, &options);
	match();
}

static void send_one(const char *color, int32_t x)
{
	assert_int_equal(wire_write(&pair, &ends, color, x, APUS_ALIVE), 0);
}

static void lose_one(const char *color, int32_t x)
{
	wire_set(&pair, 100, 0, 0);
	send_one(color, x);
	wire_set(&pair, 0, 0, 0);
}

static void begin(void)
{
	apus_dp_worker_take_turn(pair.a.worker);
	assert_int_equal(apus_dp_publisher_begin(&publisher), 0);
	apus_dp_worker_end_turn(pair.a.worker);
}

static void end(void)
{
	apus_dp_worker_take_turn(pair.a.worker);
	assert_int_equal(apus_dp_publisher_end(&publisher, (struct apus_wall){5}, pair.now), 0);
	apus_dp_worker_end_turn(pair.a.worker);
}

/* The sum of x over all that arrives. */
static int32_t taken(void)
{
	struct apus_shape shape;
	struct apus_sample s;
	int32_t sum = 0;

	wire_run(&pair, 200 * APUS_NS_PER_MS);
	apus_dp_worker_take_turn(pair.b.worker);
	while (apus_dp_reader_access_where(ends.reader, NULL, NULL, true, pair.now, &s, 1) == 1) {
		assert_int_equal(apus_type_decode(&apus_shape_type, s.payload, s.payload_bytes,
						  false, &shape, NULL, 0),
				 0);
		sum += shape.x;
		apus_dp_loan_return(ends.reader, &s);
	}
	apus_dp_worker_end_turn(pair.b.worker);
	return sum;
}

static void displaced_from_the_middle_is_lost(void **state)
{
	(void)state;
	options.transient_local = true;
	wire_endpoints_init(&pair, &ends, &options);
	send_one("RED", 1);
	send_one("BLUE", 2); /* gone before the match, so never owed */
	send_one("BLUE", 4);
	match();
	assert_int_equal(taken(), 1 + 4);
	assert_int_equal(lost_on_the_way(ends.reader), 0);
	lose_one("BLUE", 8);
	lose_one("BLUE", 16);
	wire_set(&pair, 0, 100, 0);
	send_one("BLUE", 32);
	assert_int_equal(taken(), 32);
	assert_int_equal(lost_on_the_way(ends.reader), 2);
}

/* Without a key, what lies before the newest sample is gone; that does not make it lost. The filter is
 * there from the match on, or set during it. */
static void rejected_is_not_lost(bool is_set_later)
{
	options.keyless = true;
	wire_endpoints_init(&pair, &ends, &options);
	if (is_set_later) {
		match();
		ends.match_id--; /* the next snapshot is of the same match */
	}
	options.predicate = predicate;
	options.signature = options.reader_signature = 1;
	match();
	ends.writer->routes.destinations[0].target.state_count = 0; /* so that its DATA are plain */
	send_one("RED", 1);
	assert_int_equal(taken(), 1);
	lose_one("RED", -1);
	wire_set(&pair, 100, 0, 0);
	wire_run(&pair, 10 * APUS_NS_PER_MS); /* its GAP */
	wire_set(&pair, 0, 0, 0);
	send_one("RED", 2);
	assert_int_equal(taken(), 2);
	assert_int_equal(lost_on_the_way(ends.reader), 0);
	/* A tally corrects the count, but a hole would still break a coherent set. */
	assert_false(apus_dp_window_has_hole(&ends.reader->matches[0]->net.window, 1));
}

static void a_filter_keeps_numbers_from_telling(void **state)
{
	(void)state;
	rejected_is_not_lost(false);
}

static void so_does_one_that_is_set_later(void **state)
{
	(void)state;
	rejected_is_not_lost(true);
}

/* The set before it still waits for a repair when the GAP comes. */
static void only_the_torn_set_is_dropped(void **state)
{
	(void)state;
	match_filtered_sets();
	begin();
	send_one("A", 1);
	lose_one("B", 2);
	end();
	begin();
	send_one("C", 4);
	lose_one("D", 8);
	send_one("D", 16);
	end();
	begin();
	send_one("E", 32);
	send_one("F", -1);
	send_one("F", 64);
	end();
	assert_int_equal(taken(), 1 + 2 + 32 + 64);
}

static void filtered_members_tear_nothing(void **state)
{
	(void)state;
	match_filtered_sets();
	begin();
	send_one("A", 1);
	send_one("B", -1);
	lose_one("C", 2); /* and the GAP with it */
	assert_int_equal(taken(), 0);
	send_one("D", -1); /* the writer forgets it at once */
	lose_one("E", 4);
	end();
	assert_int_equal(taken(), 1 + 2 + 4);
	assert_int_equal(lost_on_the_way(ends.reader), 0);
}

/* Begins a set of which the first part fills the reader's window. */
static void begin_beyond_the_window(void)
{
	options.keep_all = true;
	options.max_samples = 1024;
	match_filtered_sets();
	begin();
	ends.writer->routes.destinations[0].subflow.path->congestion.window_bytes =
		APUS_DP_WINDOW_MIN_BYTES;
	while (!ends.writer->routes.destinations[0].subflow.is_behind)
		send_one("A", 0);
}

static void expired_while_waiting_tears(void **state)
{
	struct apus_dp_cache *cache;

	(void)state;
	begin_beyond_the_window();
	cache = &ends.writer->cache;
	send_one("B", 1);
	for (uint32_t i = cache->head; i != APUS_SHM_NO_SLOT; i = apus_dp_cache_next(cache, i))
		apus_dp_cache_set_expiry(
			cache, i, (struct apus_mono){i == cache->tail ? pair.now.ns : INT64_MAX});
	ends.writer->expires = true;
	ends.writer->mixed_until = ends.writer->seq.last;
	apus_dp_writer_replan(ends.writer);
	send_one("C", 2);
	end();
	send_one("D", 4);
	assert_int_equal(taken(), 4);
}

static void the_end_of_a_set_is_not_filtered(void **state)
{
	(void)state;
	begin_beyond_the_window();
	send_one("B", 1);
	end();
	assert_int_equal(taken(), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(displaced_from_the_middle_is_lost, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(a_filter_keeps_numbers_from_telling, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(so_does_one_that_is_set_later, set_up, tear_down),
		cmocka_unit_test_setup_teardown(only_the_torn_set_is_dropped, set_up, tear_down),
		cmocka_unit_test_setup_teardown(filtered_members_tear_nothing, set_up, tear_down),
		cmocka_unit_test_setup_teardown(expired_while_waiting_tears, set_up, tear_down),
		cmocka_unit_test_setup_teardown(the_end_of_a_set_is_not_filtered, set_up,
						tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
