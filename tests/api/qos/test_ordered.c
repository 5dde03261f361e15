/* SPDX-License-Identifier: Apache-2.0 */
/* Ordered access at group scope, on every route. The simulator adds loss, crashes and other vendors. */
#include "dataplane/writer/group.h"
#include "tests/api/support/route_pair.h"

#include <apus/group.h>

#define WRITERS 4
#define READERS 3
#define COUNT   600

/* Two writers share a topic, and the last writer stays quiet. */
static const int topic_of[WRITERS] = {0, 1, 1, 2};
static const char *const topics[READERS] = {"Orders", "Cancels", "Quiet"};

struct group {
	struct route_pair route;
	struct apus_publisher *publisher;
	struct apus_subscriber *subscriber;
	struct apus_writer *writers[WRITERS];
	struct apus_reader *readers[READERS];
	int32_t written, last_taken, wanted, taken;
	bool is_filtered;
};

struct setup {
	uint32_t max_samples; /* of each reader */
	uint32_t max_written; /* max_samples of each writer */
	uint32_t max_quiet;   /* the same of the last writer, if not 0 */
	uint32_t batch_bytes; /* of the first writer */
	uint32_t depth;       /* of the first reader; 0: it keeps all */
	bool is_filtered, is_coherent, is_unordered;
};

static void open_group(struct group *g, enum route route, struct setup setup)
{
	struct apus_group_options options = {APUS_SCOPE_GROUP, setup.is_coherent,
					     !setup.is_unordered};
	struct apus_qos qos;

	*g = (struct group){.is_filtered = setup.is_filtered};
	route_open(&g->route, route, 10, (const char *const[]){"writer.linger", "0ns", NULL});
	assert_int_equal(apus_publisher_create(g->route.w, &options, &g->publisher), 0);
	options.worker_idx = g->route.worker_idx;
	assert_int_equal(apus_subscriber_create(g->route.r, &options, &g->subscriber), 0);
	for (int i = 0; i < WRITERS; i++) {
		const struct apus_writer_options o = {sizeof(o), topics[topic_of[i]],
						      &apus_shape_type, .qos = &qos,
						      .publisher = g->publisher};

		apus_qos_writer_default(&qos);
		qos.history = APUS_KEEP_ALL;
		qos.max_samples = qos.max_samples_per_instance =
			i == WRITERS - 1 && setup.max_quiet ? setup.max_quiet : setup.max_written;
		qos.max_blocking_ns = 0;
		qos.batch_bytes = i == 0 ? setup.batch_bytes : 0;
		qos.batch_delay_ns = qos.batch_bytes ? 3600 * SEC : 0;
		assert_int_equal(apus_writer_new(g->route.w, &o, &g->writers[i]), 0);
	}
	for (int i = 0; i < READERS; i++) {
		const struct apus_reader_options o = {.size = sizeof(o),
						      .topic = topics[i],
						      .type = &apus_shape_type,
						      .qos = &qos,
						      .subscriber = g->subscriber,
						      .worker_idx = g->route.worker_idx,
						      .filter_expression =
							      setup.is_filtered ? "y = 0" : NULL};

		apus_qos_reader_default(&qos);
		qos.reliability = APUS_RELIABLE;
		qos.history = i == 0 && setup.depth ? APUS_KEEP_LAST : APUS_KEEP_ALL;
		qos.depth = i == 0 && setup.depth ? setup.depth : qos.depth;
		qos.max_samples = qos.max_samples_per_instance = setup.max_samples;
		assert_int_equal(apus_reader_new(g->route.r, &o, &g->readers[i]), 0);
	}
	for (int i = 0; i < WRITERS; i++)
		route_match(&g->route, g->writers[i], 1, g->readers[topic_of[i]],
			    1 + (topic_of[i] == 1));
}

/* `x` counts the publisher's samples. The filter rejects runs of them. */
static void write_one(struct group *g, int writer)
{
	const int32_t x = ++g->written;
	const struct apus_shape shape = {"RED", .x = x, .y = x % 7 / 4};

	assert_int_equal(apus_write(g->writers[writer], &shape), 0);
	g->wanted += !g->is_filtered || shape.y == 0;
}

static void write_mixed(struct group *g, int count)
{
	for (int i = 0; i < count; i++)
		write_one(g, g->written * g->written % 11 % 3);
}

static void take_listed(struct group *g)
{
	struct apus_reader *list[16];
	int count;

	assert_int_equal(apus_subscriber_begin_access(g->subscriber), 0);
	count = apus_subscriber_readers(g->subscriber, NULL, list, 16);
	for (int i = 0; i < count; i++) {
		struct apus_sample_info info;
		struct apus_shape shape;

		assert_int_equal(apus_take_next(list[i], &shape, &info, NULL), 1);
		if (!info.valid_data)
			continue;
		assert_in_range(shape.x, g->last_taken + 1, g->written);
		g->last_taken = shape.x;
		g->taken++;
	}
	assert_int_equal(apus_subscriber_end_access(g->subscriber), 0);
}

static void take_all(struct group *g)
{
	for (const int64_t end = route_now() + 60 * SEC; g->taken < g->wanted; take_listed(g)) {
		assert_true(route_now() < end);
		if (!route_poll(&g->route))
			usleep(50);
	}
}

static void close_group(struct group *g)
{
	for (int i = 0; i < READERS; i++) {
		struct apus_lost_status lost;

		assert_true(apus_reader_lost_status(g->readers[i], NULL, &lost) >= 0);
		assert_int_equal(lost.total, 0);
	}
	route_close(&g->route);
}

static void run_burst(struct setup setup)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct group g;

		open_group(&g, route, setup);
		write_mixed(&g, COUNT);
		take_all(&g);
		close_group(&g);
	}
}

static void a_burst_keeps_its_order(void **)
{
	run_burst((struct setup){0});
}

static void filtered_and_quiet_writers_hold_nothing_up(void **)
{
	run_burst((struct setup){.is_filtered = true});
}

static void full_histories_do_not_deadlock(void **)
{
	run_burst((struct setup){.max_samples = 1});
	run_burst((struct setup){.max_samples = 5, .is_filtered = true});
}

static void later_samples_wait_for_a_batch(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct group g;

		open_group(&g, route, (struct setup){.batch_bytes = 60000});
		write_one(&g, 1);
		write_one(&g, 0);
		for (int i = 0; i < COUNT; i++)
			write_one(&g, 1 + i % 2);
		route_settle(&g.route);
		take_listed(&g);
		assert_in_range(g.taken, 0, 1);
		assert_int_equal(apus_writer_flush(g.writers[0]), 0);
		take_all(&g);
		close_group(&g);
	}
}

static void a_full_writer_does_not_wait_for_a_suspended_one(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct group g;

		open_group(&g, route, (struct setup){.max_written = 4});
		assert_int_equal(apus_publisher_suspend(g.publisher), 0);
		for (int i = 0; i < 5; i++)
			write_one(&g, i > 0);
		/* Only a reader of the same worker makes room at once. The sample stays held then. */
		(void)apus_write(g.writers[1], &(struct apus_shape){"RED"});
		take_all(&g);
		route_close(&g.route);
	}
}

static void a_departed_writer_holds_nothing_up(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct group g;

		open_group(&g, route, (struct setup){0});
		/* The deletion discards this sample, so its number never comes. */
		assert_int_equal(apus_publisher_suspend(g.publisher), 0);
		write_one(&g, 3);
		g.wanted--;
		write_mixed(&g, 50);
		apus_writer_destroy(g.writers[3]);
		assert_int_equal(apus_publisher_resume(g.publisher), 0);
		take_all(&g);
		route_close(&g.route);
	}
}

static void coherent_sets_pass_the_merge(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct group g;

		open_group(&g, route, (struct setup){.is_coherent = true});
		for (int i = 0; i < 20; i++) {
			assert_int_equal(apus_publisher_begin_coherent(g.publisher), 0);
			for (int k = 0; k < 6; k++)
				write_one(&g, k % 2);
			assert_int_equal(apus_publisher_end_coherent(g.publisher), 0);
			write_mixed(&g, i % 4);
		}
		take_all(&g);
		close_group(&g);
	}
}

#define SETS 90

/* Takes all that one access shows. A sample's `x` is its set, and `y` the size of that. */
static void take_whole_sets(struct group *g)
{
	int missing[SETS] = {0};
	struct apus_sample_info info;
	struct apus_shape shape;

	assert_int_equal(apus_subscriber_begin_access(g->subscriber), 0);
	for (int i = 0; i < READERS; i++)
		while (apus_take_next(g->readers[i], &shape, &info, NULL) == 1) {
			missing[shape.x] = (missing[shape.x] ? missing[shape.x] : shape.y) - 1;
			g->taken++;
		}
	assert_int_equal(apus_subscriber_end_access(g->subscriber), 0);
	assert_memory_equal(missing, (int[SETS]){0}, sizeof(missing));
}

/* Each subset of the writers takes part in some set, so different sets wait at different readers. */
static void a_backlog_of_sets_arrives_whole(void **)
{
	for (int run = 0; run < 2 * ROUTES; run++) {
		const int64_t end = route_now() + 60 * SEC;
		struct group g;

		open_group(&g, (enum route)(run / 2),
			   (struct setup){.is_coherent = true, .is_unordered = run % 2});
		for (int set = 0; set < SETS; set++) {
			const unsigned members = 1 + (unsigned)set * 7 % ((1u << WRITERS) - 1);
			const struct apus_shape shape = {"RED", set, __builtin_popcount(members)};

			assert_int_equal(apus_publisher_begin_coherent(g.publisher), 0);
			for (int i = 0; i < WRITERS; i++)
				if (members >> i & 1)
					assert_int_equal(apus_write(g.writers[i], &shape), 0);
			assert_int_equal(apus_publisher_end_coherent(g.publisher), 0);
			g.wanted += shape.y;
		}
		for (; g.taken < g.wanted; take_whole_sets(&g)) {
			assert_true(route_now() < end);
			if (!route_poll(&g.route))
				usleep(50);
		}
		close_group(&g);
	}
}

/* Each writer ends each set, so it has more ends than samples to keep for readers that are full. */
static void write_many_sets(struct group *g)
{
	for (int i = 0; i < 2700; i++) {
		assert_int_equal(apus_publisher_begin_coherent(g->publisher), 0);
		write_one(g, i % 3);
		assert_int_equal(apus_publisher_end_coherent(g->publisher), 0);
	}
}

static void slow_readers_miss_no_end_of_a_set(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct group g;

		open_group(&g, route, (struct setup){.is_coherent = true, .max_samples = 64});
		write_many_sets(&g);
		take_all(&g);
		close_group(&g);
	}
}

/* The quiet writer's declared history has no room for its ends. */
static void forgotten_ends_hold_no_set_up(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct group g;

		open_group(&g, route,
			   (struct setup){.is_coherent = true, .max_samples = 64, .max_quiet = 4});
		write_many_sets(&g);
		take_all(&g);
		route_close(&g.route);
	}
}

static void write_key(struct group *g, int writer, const char *key)
{
	struct apus_shape shape = {.x = ++g->written};

	snprintf(shape.color, sizeof(shape.color), "%s", key);
	assert_int_equal(apus_write(g->writers[writer], &shape), 0);
}

static void await_listed(struct group *g, struct apus_reader **list, int count)
{
	for (const int64_t end = route_now() + 60 * SEC;
	     apus_subscriber_readers(g->subscriber, NULL, list, (uint32_t)count) < count;) {
		assert_true(route_now() < end);
		if (!route_poll(&g->route))
			usleep(50);
	}
}

/* Lists order 1, cancel 2 and order 3 in an open access. Then a new value replaces order 1. */
static void list_and_replace(struct group *g, enum route route, struct apus_reader *list[3])
{
	open_group(g, route, (struct setup){.depth = 1});
	write_key(g, 0, "RED");
	write_key(g, 1, "RED");
	write_key(g, 0, "BLUE");
	await_listed(g, list, 3);
	assert_int_equal(apus_subscriber_begin_access(g->subscriber), 0);
	await_listed(g, list, 3);
	write_key(g, 0, "RED");
	for (const int64_t end = route_now() + 60 * SEC;
	     apus_writer_wait_acked(g->writers[0], 0) != 0; route_poll(&g->route))
		assert_true(route_now() < end);
}

enum call { TAKE_NEXT, TAKE_MANY, CALLS };

/* The `x` of the reader's next sample, or 0. */
static int32_t next_x(struct apus_reader *reader, enum call call, const struct apus_select *select)
{
	struct apus_shape shape = {0};

	assert_in_range(call == TAKE_MANY ? apus_take_many(reader, &shape, NULL, 1)
					  : apus_take_next(reader, &shape, NULL, select),
			0, 1);
	return shape.x;
}

static void a_replaced_sample_leaves_its_place_empty(void **)
{
	for (enum route route = 0; route < ROUTES; route++)
		for (enum call call = 0; call < CALLS; call++) {
			struct apus_reader *list[3];
			struct group g;

			list_and_replace(&g, route, list);
			assert_int_equal(next_x(list[0], call, NULL), 0);
			assert_int_equal(next_x(list[1], call, NULL), 2);
			assert_int_equal(next_x(list[2], call, NULL), 3);
			assert_int_equal(apus_subscriber_end_access(g.subscriber), 0);
			assert_int_equal(next_x(g.readers[0], call, NULL), 4);
			route_close(&g.route);
		}
}

static void only_takes_that_follow_the_list_keep_its_places(void **)
{
	const struct apus_select alive = {.instance_states = APUS_STATE_ALIVE};
	struct apus_reader *list[3];
	struct group g;

	list_and_replace(&g, ROUTE_SAME, list);
	assert_int_equal(next_x(list[0], TAKE_NEXT, &alive), 3);
	route_close(&g.route);

	list_and_replace(&g, ROUTE_SAME, list);
	assert_int_equal(apus_subscriber_end_access(g.subscriber), 0);
	assert_int_equal(next_x(list[0], TAKE_NEXT, NULL), 3);
	route_close(&g.route);
}

/* A round of progress costs a message from each writer. */
static void many_writers_tell_their_progress_in_few_rounds(void **)
{
	enum { MANY = 250 };
	struct apus_writer *writers[MANY];
	const struct apus_writer_options base = {sizeof(base), topics[2], &apus_shape_type};
	struct apus_mono told_at;
	struct group g;

	open_group(&g, ROUTE_UDP, (struct setup){.max_samples = 4 * MANY, .max_written = 4});
	for (int i = 0; i < MANY; i++) {
		struct apus_writer_options o = base;

		o.publisher = g.publisher;
		assert_int_equal(apus_writer_new(g.route.w, &o, &writers[i]), 0);
		route_match(&g.route, writers[i], 1, g.readers[2], 2 + (uint32_t)i);
	}
	for (int i = 0; i < MANY; i++) {
		told_at = g.publisher->dp.order.told_at;
		g.writers[3] = writers[i];
		write_one(&g, 3);
		take_all(&g);
		if (g.publisher->dp.order.told_at.ns != told_at.ns)
			assert_true(g.publisher->dp.order.told_at.ns - told_at.ns >= MSEC);
	}
	/* Once all is told, a writer leaves without another round. */
	for (const int64_t end = route_now() + 60 * SEC;
	     apus_dp_timer_armed(&g.publisher->dp.order.timer); route_poll(&g.route))
		assert_true(route_now() < end);
	told_at = g.publisher->dp.order.told_at;
	apus_writer_destroy(writers[MANY / 2]);
	assert_int_equal(g.publisher->dp.order.told_at.ns, told_at.ns);
	assert_int_equal(g.publisher->dp.order.count, WRITERS + MANY - 1);
	close_group(&g);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_burst_keeps_its_order),
		cmocka_unit_test(filtered_and_quiet_writers_hold_nothing_up),
		cmocka_unit_test(full_histories_do_not_deadlock),
		cmocka_unit_test(later_samples_wait_for_a_batch),
		cmocka_unit_test(a_full_writer_does_not_wait_for_a_suspended_one),
		cmocka_unit_test(a_departed_writer_holds_nothing_up),
		cmocka_unit_test(coherent_sets_pass_the_merge),
		cmocka_unit_test(a_backlog_of_sets_arrives_whole),
		cmocka_unit_test(slow_readers_miss_no_end_of_a_set),
		cmocka_unit_test(forgotten_ends_hold_no_set_up),
		cmocka_unit_test(a_replaced_sample_leaves_its_place_empty),
		cmocka_unit_test(only_takes_that_follow_the_list_keep_its_places),
		cmocka_unit_test(many_writers_tell_their_progress_in_few_rounds),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
