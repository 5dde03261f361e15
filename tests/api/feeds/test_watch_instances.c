/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a key that leaves a watch list leaves no instance behind, and a key that joins it gets the
 * state that its owner has given it. Method: each route, with a key of two members.
 */
#include "tests/api/support/route_pair.h"

#define PATIENCE (60 * SEC)
#define MANY     3000
#define KEY(key) (const char *const[]){key}, 1

struct quote {
	int32_t price;
	char symbol[9];
	int16_t venue;
};

/* The ids put the key members in another order than the declaration does. */
static const struct apus_type symbol_type = {
	.kind = APUS_KIND_STRING, .size_bytes = 9, .align_bytes = 1, .bound = 8};
static const struct apus_member members[] = {
	{.name = "price", .type = &apus_type_int32, .id = 0},
	{.name = "symbol",
	 .type = &symbol_type,
	 .offset_bytes = offsetof(struct quote, symbol),
	 .id = 2,
	 .key = true},
	{.name = "venue",
	 .type = &apus_type_int16,
	 .offset_bytes = offsetof(struct quote, venue),
	 .id = 1,
	 .key = true},
};
static const struct apus_type quote_type = {.name = "Quote",
					    .kind = APUS_KIND_STRUCT,
					    .extensibility = APUS_APPENDABLE,
					    .size_bytes = sizeof(struct quote),
					    .align_bytes = alignof(struct quote),
					    .members = members,
					    .member_count = 3};

static struct route_pair pair;
static struct apus_qos writer_qos, reader_qos;
static struct apus_sample_info info;
static struct quote taken;

static void open_pair(enum route route, uint8_t ownership)
{
	print_message("%s\n", route_names[route]);
	route_open(&pair, route, 7, (const char *const[]){"worker.mode", "spawned", NULL});
	apus_qos_writer_default(&writer_qos);
	apus_qos_reader_default(&reader_qos);
	writer_qos.durability = reader_qos.durability = APUS_TRANSIENT_LOCAL;
	writer_qos.ownership = reader_qos.ownership = ownership;
	reader_qos.reliability = APUS_RELIABLE;
}

static struct apus_writer *new_writer(int32_t strength)
{
	const struct apus_writer_options o = {sizeof(o), "WatchInstances", &quote_type,
					      .qos = &writer_qos};
	struct apus_writer *w;

	writer_qos.strength = strength;
	assert_int_equal(apus_writer_new(pair.w, &o, &w), 0);
	return w;
}

/* With a member, the reader has a watch list, which begins with `key` unless that is NULL. */
static struct apus_reader *new_reader(const char *member, const char *key)
{
	const struct apus_watch_list watch = {&key, !!key, member};
	const struct apus_reader_options o = {.size = sizeof(o),
					      .topic = "WatchInstances",
					      .type = &quote_type,
					      .qos = &reader_qos,
					      .worker_idx = pair.worker_idx,
					      .watch = member ? &watch : NULL};
	struct apus_reader *r;

	assert_int_equal(apus_reader_new(pair.r, &o, &r), 0);
	return r;
}

static const struct quote *quote(const char *symbol, int price)
{
	static struct quote q = {.venue = 7};

	snprintf(q.symbol, sizeof(q.symbol), "%s", symbol);
	q.price = price;
	return &q;
}

static void settle(struct apus_writer *w, uint32_t reader_count)
{
	assert_int_equal(apus_writer_wait_matched(w, reader_count, PATIENCE), 0);
	assert_int_equal(apus_writer_wait_acked(w, PATIENCE), 0);
}

static int next_price(struct apus_reader *r)
{
	while (apus_take_next(r, &taken, &info, NULL) != 1)
		assert_int_equal(apus_reader_wait(r, PATIENCE), 0);
	return taken.price;
}

static bool knows(struct apus_reader *r, const char *symbol)
{
	return apus_reader_lookup_instance(r, quote(symbol, 0)) != APUS_INSTANCE_NONE;
}

static void replace_lists(enum route route, int length)
{
	static char names[2 * MANY][12];
	static const char *keys[2 * MANY];
	struct apus_writer *w;
	struct apus_reader *r;

	open_pair(route, APUS_SHARED);
	reader_qos.max_instances = reader_qos.max_samples = (uint32_t)length;
	w = new_writer(0);
	r = new_reader("symbol", NULL);
	route_match(&pair, w, 1, r, 1);
	for (int i = 0; i < 2 * length; i++) {
		snprintf(names[i], sizeof(names[i]), "S%d", i);
		assert_int_equal(apus_write(w, quote(keys[i] = names[i], i)), 0);
	}
	settle(w, 1);
	for (int round = 0; round < 3; round++) {
		const int first = round % 2 * length;

		assert_int_equal(apus_reader_set_watch_list(r, keys + first, (uint32_t)length), 0);
		assert_false(knows(r, keys[2 * length - 1 - first]));
		for (int i = first; i < first + length; i++) {
			assert_int_equal(next_price(r), i);
			assert_true(info.view_new);
		}
	}
	route_close(&pair);
}

static void a_list_can_change_within_max_instances(void **)
{
	for (enum route route = 0; route < ROUTES; route++)
		replace_lists(route, 3);
	replace_lists(ROUTE_SHM, MANY);
}

static void a_loan_outlasts_its_key(void **)
{
	struct apus_sample loan;
	struct apus_writer *w;
	struct apus_reader *r;

	for (enum route route = 0; route < ROUTES; route++) {
		open_pair(route, APUS_SHARED);
		reader_qos.max_instances = 1;
		w = new_writer(0);
		r = new_reader("symbol", "A");
		assert_int_equal(apus_write(w, quote("A", 1)), 0);
		assert_int_equal(apus_write(w, quote("B", 2)), 0);
		assert_int_equal(apus_reader_wait(r, PATIENCE), 0);
		assert_int_equal(apus_read(r, &loan, 1, NULL), 1);
		assert_int_equal(apus_reader_unwatch(r, KEY("A")), 0);
		assert_false(knows(r, "A"));
		assert_int_equal(apus_reader_watch(r, KEY("A")), 0);
		assert_int_equal(next_price(r), 1);
		assert_true(info.view_new);
		assert_int_equal(apus_reader_set_watch_list(r, KEY("B")), 0);
		assert_int_equal(apus_reader_wait_filter(r, PATIENCE), 0);
		assert_int_equal(apus_return(r, &loan, 1), 0);
		assert_int_equal(next_price(r), 2);
		route_close(&pair);
	}
}

static uint64_t missed_after_a_pause(struct apus_reader *r)
{
	struct apus_deadline_status status;

	usleep(5000);
	assert_true(apus_reader_deadline_status(r, NULL, &status) >= 0);
	return status.total;
}

static void a_removed_key_misses_no_deadline(void **)
{
	struct apus_reader *r, *by_price;
	struct apus_writer *w;
	uint64_t missed;

	open_pair(ROUTE_SAME, APUS_SHARED);
	writer_qos.deadline_ns = reader_qos.deadline_ns = MSEC;
	w = new_writer(0);
	r = new_reader("venue", "7");
	by_price = new_reader("price", "1");
	assert_int_equal(apus_write(w, quote("A", 1)), 0);
	assert_int_equal(next_price(r), 1);
	assert_int_equal(next_price(by_price), 1);
	/* Neither another key nor the expression takes the instance off the list. */
	assert_int_equal(apus_reader_watch(r, KEY("8")), 0);
	assert_true(apus_reader_set_filter(r, "price > 1", NULL, 0, NULL) > 0);
	assert_true(knows(r, "A"));
	missed = missed_after_a_pause(r);
	assert_true(missed > 0);
	assert_int_equal(apus_reader_unwatch(r, KEY("7")), 0);
	assert_true(missed_after_a_pause(r) >= missed);
	missed = missed_after_a_pause(r);
	assert_int_equal(missed_after_a_pause(r), missed);
	/* A list of another member says nothing of instances. */
	assert_int_equal(apus_reader_set_watch_list(by_price, KEY("2")), 0);
	assert_true(knows(by_price, "A"));
	route_close(&pair);
}

/* Takes everything, and returns the last state that the reader has shown of "A"; 0 if none. */
static int last_state(struct apus_reader *r)
{
	int last = 0;

	while (apus_take_next(r, &taken, &info, NULL) == 1) {
		assert_string_equal(taken.symbol, "A");
		last = info.instance_state;
	}
	return last;
}

static void dispose_at_the_primary(enum route route, bool primary_is_first)
{
	struct apus_writer *writers[2], *primary, *standby;
	struct apus_reader *adds, *late_watcher, *late_plain;

	open_pair(route, APUS_EXCLUSIVE);
	writer_qos.autodispose = false;
	for (int i = 0; i < 2; i++)
		writers[i] = new_writer(primary_is_first ? 2 - i : 1 + i);
	primary = writers[!primary_is_first];
	standby = writers[primary_is_first];
	adds = new_reader("symbol", NULL);
	assert_int_equal(apus_write(standby, quote("A", 1)), 0);
	assert_int_equal(apus_write(primary, quote("A", 2)), 0);
	assert_int_equal(apus_dispose(primary, quote("A", 0)), 0);
	late_plain = new_reader(NULL, NULL);
	for (int i = 0; i < 2; i++)
		settle(writers[i], 2);
	assert_int_not_equal(last_state(late_plain), APUS_STATE_ALIVE);
	apus_reader_destroy(late_plain);
	route_match(&pair, primary, 1, NULL, 0);
	route_match(&pair, standby, 1, NULL, 0);

	assert_int_equal(apus_write(primary, quote("B", 3)), 0);
	assert_int_equal(apus_dispose(primary, quote("B", 0)), 0);
	late_watcher = new_reader("symbol", "A");
	for (int round = 0; round < 2; round++) {
		assert_int_equal(apus_reader_unwatch(adds, KEY("A")), 0);
		assert_int_equal(apus_reader_watch(adds, KEY("A")), 0);
		assert_int_equal(apus_reader_wait_matched(adds, 2, PATIENCE), 0);
		assert_int_equal(apus_reader_wait_filter(adds, PATIENCE), 0);
		assert_int_equal(apus_write(standby, quote("A", 4)), 0);
		for (int i = 0; i < 2; i++)
			settle(writers[i], 2);
		assert_int_equal(last_state(adds), APUS_STATE_DISPOSED);
	}
	assert_int_equal(last_state(late_watcher), APUS_STATE_DISPOSED);

	/* The standby takes over when the primary has gone. */
	apus_writer_destroy(primary);
	route_match(&pair, NULL, 0, adds, 1);
	assert_int_equal(apus_write(standby, quote("A", 5)), 0);
	assert_int_equal(next_price(adds), 5);
	route_close(&pair);
}

static void a_dispose_overrules_the_standby_in_either_order(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		dispose_at_the_primary(route, true);
		dispose_at_the_primary(route, false);
	}
}

/* The reader must remember the owner of each, although the instances are idle. */
static void many_disposed_keys_stay_disposed(void **)
{
	static struct apus_shape shapes[MANY];
	static const char *keys[MANY];
	struct apus_writer_options wo = {sizeof(wo), "WatchDisposed", &apus_shape_type,
					 .qos = &writer_qos};
	struct apus_reader_options ro = {sizeof(ro), "WatchDisposed", &apus_shape_type,
					 .qos = &reader_qos};
	struct apus_writer *primary, *standby;
	struct apus_shape shape;
	struct apus_reader *r;

	open_pair(ROUTE_SAME, APUS_EXCLUSIVE);
	assert_int_equal(apus_writer_new(pair.w, &wo, &standby), 0);
	writer_qos.strength = 1;
	assert_int_equal(apus_writer_new(pair.w, &wo, &primary), 0);
	for (int i = 0; i < MANY; i++) {
		snprintf(shapes[i].color, sizeof(shapes[i].color), "S%d", i);
		keys[i] = shapes[i].color;
	}
	ro.watch = &(struct apus_watch_list){keys, MANY};
	assert_int_equal(apus_reader_new(pair.r, &ro, &r), 0);
	route_match(&pair, primary, 1, r, 2);
	for (int i = 0; i < MANY; i++) {
		assert_int_equal(apus_write(primary, &shapes[i]), 0);
		assert_int_equal(apus_dispose(primary, &shapes[i]), 0);
		while (apus_take_next(r, &shape, NULL, NULL) == 1)
			continue;
	}
	for (int i = 0; i < MANY; i++)
		assert_int_equal(apus_write(standby, &shapes[i]), 0);
	settle(standby, 1);
	assert_int_equal(route_reader_stat(r, "reader.rejected.ownership"), MANY);
	route_close(&pair);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_list_can_change_within_max_instances),
		cmocka_unit_test(a_loan_outlasts_its_key),
		cmocka_unit_test(a_removed_key_misses_no_deadline),
		cmocka_unit_test(a_dispose_overrules_the_standby_in_either_order),
		cmocka_unit_test(many_disposed_keys_stay_disposed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
