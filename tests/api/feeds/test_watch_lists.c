/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a watch list selects keys, a change has a moment, and an added key brings its current value
 * once, to that reader only. Method: each route, beside a reader without a filter.
 */
#include "tests/api/support/route_pair.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#define PATIENCE (60 * SEC)
#define MANY     10000
#define KEYS(...)                           \
	(const char *const[]){__VA_ARGS__}, \
		sizeof((const char *const[]){__VA_ARGS__}) / sizeof(char *)

static struct route_pair pair;
static struct apus_writer *writer;
static struct apus_reader *watcher, *bystander;
static struct apus_sample_info info;

static int new_watcher(struct apus_reader_options o, const char *member, const char *const *keys,
		       uint32_t key_count, struct apus_reader **reader_out)
{
	o.watch = &(struct apus_watch_list){keys, key_count, member};
	return apus_reader_new(pair.r, &o, reader_out);
}

static void open_feed(enum route route, uint32_t max_samples)
{
	struct apus_qos qos;
	struct apus_writer_options wo = {sizeof(wo), "Watch", &apus_shape_type, .qos = &qos};
	struct apus_reader_options ro = {sizeof(ro), "Watch", &apus_shape_type, .qos = &qos};

	print_message("%s\n", route_names[route]);
	route_open(&pair, route, 7, (const char *const[]){"worker.mode", "spawned", NULL});
	apus_qos_writer_default(&qos);
	qos.durability = APUS_TRANSIENT_LOCAL;
	qos.lease_ns = PATIENCE;
	qos.max_samples = qos.max_instances = max_samples;
	assert_int_equal(apus_writer_new(pair.w, &wo, &writer), 0);
	apus_qos_reader_default(&qos);
	qos.durability = APUS_TRANSIENT_LOCAL;
	qos.reliability = APUS_RELIABLE;
	qos.history = APUS_KEEP_ALL;
	qos.max_samples = 2 * MANY;
	ro.worker_idx = pair.worker_idx;
	assert_int_equal(new_watcher(ro, NULL, NULL, 0, &watcher), 0);
	assert_int_equal(apus_reader_new(pair.r, &ro, &bystander), 0);
	assert_int_equal(apus_writer_wait_matched(writer, 2, PATIENCE), 0);
	assert_int_equal(apus_reader_wait_matched(watcher, 1, PATIENCE), 0);
}

static void quote(const char *key, int x)
{
	struct apus_shape shape = {.x = x};

	snprintf(shape.color, sizeof(shape.color), "%s", key);
	assert_int_equal(apus_write(writer, &shape), 0);
}

static void settle(void)
{
	assert_int_equal(apus_reader_wait_filter(watcher, PATIENCE), 0);
	assert_int_equal(apus_writer_wait_acked(writer, PATIENCE), 0);
}

static int next_x(struct apus_reader *reader)
{
	struct apus_shape shape;

	while (apus_take_next(reader, &shape, &info, NULL) != 1)
		assert_int_equal(apus_reader_wait(reader, PATIENCE), 0);
	return shape.x;
}

/* The bystander has had the `written` samples in order, and nothing else has come or is lost. */
static void close_feed(int written)
{
	struct apus_reader *readers[] = {watcher, bystander};
	struct apus_lost_status lost;
	struct apus_shape shape;

	for (int x = 1; x <= written; x++)
		assert_int_equal(next_x(bystander), x);
	settle();
	for (int i = 0; i < 2; i++)
		assert_int_equal(apus_take_next(readers[i], &shape, NULL, NULL), 0);
	apus_writer_destroy(writer);
	for (int i = 0; i < 2; i++) {
		route_match(&pair, NULL, 0, readers[i], 0);
		assert_int_equal(apus_reader_lost_status(readers[i], NULL, &lost), 0);
		assert_int_equal(lost.total, 0);
	}
	route_close(&pair);
}

static void an_added_key_brings_its_value_and_then_its_updates(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		open_feed(route, 0);
		quote("O'Neil", 1);
		quote("B", 2);
		settle();
		assert_int_equal(apus_reader_watch(watcher, KEYS("O'Neil", "unknown", "O'Neil")),
				 0);
		assert_int_equal(apus_reader_wait_filter(watcher, PATIENCE), 0);
		assert_int_equal(apus_reader_wait_filter(watcher, 0), 0);
		quote("O'Neil", 3);
		assert_int_equal(next_x(watcher), 1);
		assert_int_equal(info.seq, 1);
		assert_int_equal(next_x(watcher), 3);
		/* The writer may never see the list without the key. */
		assert_int_equal(apus_reader_unwatch(watcher, KEYS("O'Neil")), 0);
		assert_int_equal(apus_reader_watch(watcher, KEYS("O'Neil")), 0);
		assert_int_equal(next_x(watcher), 3);
		assert_int_equal(apus_reader_set_watch_list(watcher, KEYS("B", "O'Neil")), 0);
		assert_int_equal(next_x(watcher), 2);
		assert_true(apus_reader_set_filter(watcher, "x > %0", KEYS("4"), NULL) > 0);
		settle();
		quote("B", 4);
		quote("C", 5);
		quote("O'Neil", 6);
		assert_int_equal(next_x(watcher), 6);
		close_feed(6);
	}
}

/* A new reader counts its match before the writer has the route. The moment must come after that. */
static void a_new_reader_misses_nothing_behind_its_first_wait(void **)
{
	const char *const spawned[] = {"worker.mode", "spawned", NULL};
	struct apus_qos qos;
	struct apus_writer_options wo = {sizeof(wo), "Watch", &apus_shape_type};
	struct apus_reader_options ro = {sizeof(ro), "Watch", &apus_shape_type};

	route_open(&pair, ROUTE_SHM, 7, spawned);
	assert_int_equal(apus_writer_new(pair.w, &wo, &writer), 0);
	quote("A", 0);
	apus_qos_reader_default(&qos);
	qos.reliability = APUS_RELIABLE;
	ro.qos = &qos;
	for (int x = 1; x <= 100; x++) {
		assert_int_equal(new_watcher(ro, NULL, KEYS("A"), &watcher), 0);
		assert_int_equal(apus_reader_wait_matched(watcher, 1, PATIENCE), 0);
		assert_int_equal(apus_reader_wait_filter(watcher, PATIENCE), 0);
		quote("A", x);
		assert_int_equal(next_x(watcher), x);
		apus_reader_destroy(watcher);
	}
	route_close(&pair);
}

static void watch_many(enum route route, uint32_t max_samples)
{
	static char names[MANY][24];
	static const char *keys[MANY];

	open_feed(route, max_samples);
	for (int i = 0; i < MANY; i++) {
		snprintf(names[i], sizeof(names[i]), "OPTION.2030.%06d", i);
		quote(keys[i] = names[i], i + 1);
	}
	settle();
	assert_int_equal(apus_reader_watch(watcher, keys + 1, MANY - 1), 0);
	for (int x = 2; x <= MANY; x++)
		assert_int_equal(next_x(watcher), x);
	assert_int_equal(route_writer_stat(writer, "writer.current_values"), MANY - 1);
	if (route == ROUTE_SHM) {
		const uint64_t filtered = route_writer_stat(writer, "writer.filtered");

		quote(keys[0], MANY + 1);
		assert_int_equal(route_writer_stat(writer, "writer.filtered"), filtered + 1);
	}
	close_feed(MANY + (route == ROUTE_SHM));
}

static void ten_thousand_keys_work_with_any_limits(void **)
{
	watch_many(ROUTE_SHM, 0);
	watch_many(ROUTE_UDP, 0);
	watch_many(ROUTE_UDP, MANY);
}

/* An update that races with the change must not arrive a second time as the current value. */
static void a_busy_key_has_no_duplicate(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		open_feed(route, 0);
		for (int x = 1; x <= 20; x++) {
			const char key[] = {(char)('A' + x), '\0'},
				   previous[] = {(char)(*key - 1), '\0'};

			assert_int_equal(apus_reader_watch(watcher, KEYS(key)), 0);
			quote(key, x);
			assert_int_equal(next_x(watcher), x);
			/* Nor may the removal of another key bring it back. */
			assert_int_equal(apus_reader_unwatch(watcher, KEYS(previous)), 0);
		}
		close_feed(20);
	}
}

static void a_wider_filter_has_a_moment(void **)
{
	char filter[32];

	open_feed(ROUTE_UDP, 0);
	for (int x = 1; x <= 50; x++) {
		snprintf(filter, sizeof(filter), "x <= %d", x);
		assert_true(apus_reader_set_filter(bystander, filter, NULL, 0, NULL) > 0);
		assert_int_equal(apus_reader_wait_filter(bystander, PATIENCE), 0);
		quote(filter, x);
	}
	close_feed(50);
}

/* Also tests the superseded constructor. */
static void a_bad_key_changes_nothing(void **)
{
	struct apus_reader_options o = {
		.size = sizeof(o), .topic = "Watch", .type = &apus_shape_type};
	struct apus_reader *by_x;

	open_feed(ROUTE_SAME, 0);
	o.watch = &(struct apus_watch_list){.member = "z"};
	assert_int_equal(apus_reader_new(pair.r, &o, &by_x), APUS_EFILTER);
	o.watch = &(struct apus_watch_list){KEYS("+02", "003"), "x"};
	assert_int_equal(apus_reader_new(pair.r, &o, &by_x), 0);
	assert_int_equal(apus_reader_watch(by_x, KEYS("1", "1) OR (x > 0")), APUS_EFILTER);
	assert_non_null(strstr(apus_last_error(APUS_EFILTER), "1) OR"));
	assert_int_equal(apus_reader_watch(by_x, KEYS("1", NULL)), APUS_EINVAL);
	assert_int_equal(apus_reader_watch(bystander, KEYS("A")), APUS_EINVAL);
	assert_int_equal(apus_reader_unwatch(by_x, KEYS("2")), 0);
	quote("A", 1);
	quote("B", 2);
	quote("C", 3);
	assert_int_equal(next_x(by_x), 3);
	close_feed(3);
}

#define CHOICES 100

/* The values differ in sign and in length, so their order as text is not that of the numbers. */
static int choice(int i)
{
	return (i - 20) * abs(i - 20);
}

static void change_at_random(struct apus_reader *reader, bool is_watched[CHOICES],
			     unsigned int *seed)
{
	const int edit = rand_r(seed) % 5;
	const uint32_t count = (uint32_t)rand_r(seed) % (rand_r(seed) % 2 ? 4 : CHOICES);
	char texts[CHOICES][16];
	const char *keys[CHOICES];

	if (edit == 0)
		memset(is_watched, 0, CHOICES * sizeof(*is_watched));
	for (uint32_t k = 0; k < count; k++) {
		const int i = rand_r(seed) % CHOICES;

		snprintf(texts[k], sizeof(texts[k]), "%d", choice(i));
		keys[k] = texts[k];
		is_watched[i] = edit < 3;
	}
	if (edit == 0)
		assert_int_equal(apus_reader_set_watch_list(reader, keys, count), 0);
	else if (edit < 3)
		assert_int_equal(apus_reader_watch(reader, keys, count), 0);
	else
		assert_int_equal(apus_reader_unwatch(reader, keys, count), 0);
}

static void random_changes_select_the_keys_of_a_plain_set(void **)
{
	const char *const members[] = {"color", "x"};
	struct apus_qos qos;
	const struct apus_writer_options wo = {sizeof(wo), "Watch", &apus_shape_type};
	const struct apus_reader_options ro = {sizeof(ro), "Watch", &apus_shape_type, .qos = &qos};
	unsigned int seed = 1;

	apus_qos_reader_default(&qos);
	qos.reliability = APUS_RELIABLE;
	qos.history = APUS_KEEP_ALL;
	for (int m = 0; m < 2; m++) {
		bool is_watched[CHOICES] = {};
		struct apus_shape shape;

		route_open(&pair, ROUTE_SAME, 7,
			   (const char *const[]){"worker.mode", "spawned", NULL});
		assert_int_equal(apus_writer_new(pair.w, &wo, &writer), 0);
		assert_int_equal(new_watcher(ro, members[m], NULL, 0, &watcher), 0);
		route_match(&pair, writer, 1, watcher, 1);
		for (int round = 0; round < 300; round++) {
			change_at_random(watcher, is_watched, &seed);
			settle();
			for (int i = 0; i < CHOICES; i++) {
				char key[16];

				snprintf(key, sizeof(key), "%d", choice(i));
				quote(key, choice(i));
				if (is_watched[i])
					assert_int_equal(next_x(watcher), choice(i));
			}
			settle();
			assert_int_equal(apus_take_next(watcher, &shape, NULL, NULL), 0);
		}
		route_close(&pair);
	}
}

struct order {
	int32_t side;
	int8_t small;
	uint64_t big;
	char code[9];
};

static const struct apus_label sides[] = {{"BUY", 1}, {"SELL", 5}};
static const struct apus_type side_type = {.kind = APUS_KIND_ENUM,
					   .size_bytes = 4,
					   .align_bytes = 4,
					   .labels = sides,
					   .label_count = 2};
static const struct apus_type code_type = {
	.kind = APUS_KIND_STRING, .size_bytes = 9, .align_bytes = 1, .bound = 8};
static const struct apus_member order_members[] = {
	{"side", &side_type, offsetof(struct order, side), 0, .key = true},
	{"small", &apus_type_int8, offsetof(struct order, small), 1},
	{"big", &apus_type_uint64, offsetof(struct order, big), 2},
	{"code", &code_type, offsetof(struct order, code), 3},
};
static const struct apus_type order_type = {.name = "Order",
					    .kind = APUS_KIND_STRUCT,
					    .size_bytes = sizeof(struct order),
					    .align_bytes = alignof(struct order),
					    .members = order_members,
					    .member_count = 4};

static void a_key_must_be_a_value_of_the_member(void **)
{
	static const char *const rows[][3] = {
		/* member, fits, does not */
		{"code", "12345678", "123456789"},
		{"small", "127", "128"},
		{"small", "-128", "-129"},
		{"big", "18446744073709551615", "18446744073709551616"},
		{"big", "-0", "-1"},
		{"side", "5", "2"},
		{"side", "BUY", "HOLD"},
	};
	const struct apus_writer_options wo = {sizeof(wo), "Orders", &order_type};
	const struct apus_reader_options ro = {sizeof(ro), "Orders", &order_type};
	struct apus_reader *r;
	struct order order;

	route_open(&pair, ROUTE_SAME, 7, (const char *const[]){"worker.mode", "spawned", NULL});
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		assert_int_equal(new_watcher(ro, rows[i][0], &rows[i][1], 2, &r), APUS_EFILTER);
		assert_int_equal(new_watcher(ro, rows[i][0], &rows[i][1], 1, &r), 0);
		assert_int_equal(apus_reader_watch(r, &rows[i][2], 1), APUS_EFILTER);
		assert_non_null(strstr(apus_last_error(APUS_EFILTER), rows[i][2]));
		assert_int_equal(apus_reader_unwatch(r, &rows[i][2], 1), 0);
		apus_reader_destroy(r);
	}
	assert_int_equal(new_watcher(ro, "small", KEYS("300"), &r), APUS_EFILTER);
	assert_non_null(strstr(apus_last_error(APUS_EFILTER), "from -128 to 127"));
	/* A label and its value are one key. */
	assert_int_equal(apus_writer_new(pair.w, &wo, &writer), 0);
	assert_int_equal(new_watcher(ro, NULL, KEYS("5", "BUY"), &r), 0);
	assert_int_equal(apus_reader_unwatch(r, KEYS("SELL")), 0);
	route_match(&pair, writer, 1, r, 1);
	assert_int_equal(apus_write(writer, &(struct order){.side = 5}), 0);
	assert_int_equal(apus_write(writer, &(struct order){.side = 1}), 0);
	assert_int_equal(apus_reader_wait(r, PATIENCE), 0);
	assert_int_equal(apus_take_next(r, &order, NULL, NULL), 1);
	assert_int_equal(order.side, 1);
	assert_int_equal(apus_take_next(r, &order, NULL, NULL), 0);
	route_close(&pair);
}

/* The lease of the frozen writer ends during the first wait, and has ended before the second. */
static void a_wait_passes_over_a_writer_that_is_not_alive(void **)
{
	char domain[8];
	const char *const settings[] = {"worker.mode", "spawned", "lease", "10min",
					"domain",      domain,    NULL};
	struct apus_qos qos;
	struct apus_writer_options wo = {sizeof(wo), "Frozen", &apus_shape_type};
	struct apus_reader_options ro = {sizeof(ro), "Frozen", &apus_shape_type};
	struct apus_liveliness_status liveliness;
	pid_t child;

	snprintf(domain, sizeof(domain), "%d", 7 + 12 * ((int)getpid() % 11));
	pair = (struct route_pair){.route = ROUTE_UDP};
	child = fork();
	assert_true(child >= 0);
	if (child == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		apus_qos_writer_default(&qos);
		qos.lease_ns = SEC / 2;
		wo.qos = &qos;
		if (apus_writer_new(route_participant(&pair, 7, settings), &wo, &writer) == 0)
			pause();
		_exit(1);
	}
	pair.r = route_participant(&pair, 7, settings);
	assert_int_equal(new_watcher(ro, NULL, NULL, 0, &watcher), 0);
	assert_int_equal(apus_reader_wait_matched(watcher, 1, PATIENCE), 0);
	kill(child, SIGSTOP);
	assert_int_equal(waitpid(child, NULL, WUNTRACED), child);
	assert_int_equal(apus_reader_watch(watcher, KEYS("A")), 0);
	assert_int_equal(apus_reader_wait_filter(watcher, APUS_INFINITE_NS), 0);
	assert_true(apus_reader_liveliness_status(watcher, NULL, &liveliness) >= 0);
	assert_int_equal(liveliness.not_alive, 1);
	assert_int_equal(apus_reader_watch(watcher, KEYS("B")), 0);
	assert_int_equal(apus_reader_wait_filter(watcher, 0), 0);
	kill(child, SIGKILL);
	assert_int_equal(waitpid(child, NULL, 0), child);
	apus_participant_destroy(pair.r);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_added_key_brings_its_value_and_then_its_updates),
		cmocka_unit_test(a_new_reader_misses_nothing_behind_its_first_wait),
		cmocka_unit_test(ten_thousand_keys_work_with_any_limits),
		cmocka_unit_test(a_busy_key_has_no_duplicate),
		cmocka_unit_test(a_wider_filter_has_a_moment),
		cmocka_unit_test(a_bad_key_changes_nothing),
		cmocka_unit_test(random_changes_select_the_keys_of_a_plain_set),
		cmocka_unit_test(a_key_must_be_a_value_of_the_member),
		cmocka_unit_test(a_wait_passes_over_a_writer_that_is_not_alive),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
