/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: when a reader is told that it has the current state, all of it is in its history.
 * Method: the test takes without waiting after each such signal. Its argument is the apus command, for a store.
 */
#include "tests/api/support/tick_type.h"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#define KEYS   300
#define DOMAIN 8

static const char *command;
static struct route_pair pair;

static void begin(enum route route)
{
	route_open(&pair, route, DOMAIN, (const char *[]){"worker.mode", "spawned", NULL});
}

/* Each value is the writer's strength. */
static struct apus_writer *make_writer(uint8_t durability, int32_t strength, uint32_t keys)
{
	struct apus_qos qos;
	const struct apus_writer_options options = {sizeof(options), "Quotes", &apus_shape_type,
						    .qos = &qos};
	struct apus_shape sample = {.x = strength};
	struct apus_writer *w;

	apus_qos_writer_default(&qos);
	qos.durability = durability;
	qos.ownership = APUS_EXCLUSIVE;
	qos.strength = strength;
	assert_int_equal(apus_writer_new(pair.w, &options, &w), 0);
	for (uint32_t key = 0; key < keys; key++) {
		snprintf(sample.color, sizeof(sample.color), "%u", key);
		assert_int_equal(apus_write(w, &sample), 0);
	}
	return w;
}

static struct apus_reader *make_reader(struct apus_reader_options options)
{
	struct apus_reader *r;
	struct apus_qos qos;

	apus_qos_reader_default(&qos);
	qos.reliability = APUS_RELIABLE;
	qos.durability = options.resume ? APUS_TRANSIENT : APUS_TRANSIENT_LOCAL;
	qos.ownership = APUS_EXCLUSIVE;
	qos.history = options.last_value ? APUS_KEEP_LAST : APUS_KEEP_ALL;
	options.size = sizeof(options);
	options.topic = options.topic ? options.topic : "Quotes";
	options.type = &apus_shape_type;
	options.qos = &qos;
	assert_int_equal(apus_reader_new(pair.r, &options, &r), 0);
	return r;
}

static void has_values(struct apus_reader *r, int count, int32_t value)
{
	struct apus_sample_info info;
	struct apus_shape sample;

	for (; apus_take_next(r, &sample, &info, NULL) == 1; count -= info.valid_data)
		assert_true(!info.valid_data || sample.x == value);
	assert_int_equal(count, 0);
}

static void gets_values(struct apus_reader *r, int count, int32_t value)
{
	assert_int_equal(apus_reader_wait_for_historical_data(r, 60 * SEC), 0);
	has_values(r, count, value);
}

static void live_writers_end_the_wait(void **)
{
	for (enum route route = 0; route < ROUTE_WORKERS; route++) {
		struct apus_writer *empty;
		struct apus_reader *r;

		begin(route);
		r = make_reader((struct apus_reader_options){0});
		assert_int_equal(apus_reader_wait_for_historical_data(r, MSEC), APUS_ENOENT);
		empty = make_writer(APUS_TRANSIENT_LOCAL, 1, 0);
		gets_values(r, 0, 0);
		apus_writer_destroy(empty);
		route_match(&pair, NULL, 0, r, 0);
		make_writer(APUS_TRANSIENT_LOCAL, 2, KEYS);
		gets_values(make_reader((struct apus_reader_options){0}), KEYS, 2);
		gets_values(make_reader((struct apus_reader_options){.filter_expression = "x = 0"}),
			    0, 0);
		assert_int_equal(apus_reader_wait_for_historical_data(
					 tick_reader(&pair, "Volatile", true, 1), 0),
				 APUS_EINVAL);
		route_close(&pair);
	}
}

/* So many that the reader collects their answers. Later writers take the places of some. */
static void a_crowd_of_writers_ends_the_wait(void **)
{
	enum { CROWD = 200 };

	for (enum route route = 0; route < ROUTE_WORKERS; route++) {
		struct apus_writer *writers[CROWD];
		struct apus_reader *r;

		begin(route);
		for (int i = 0; i < CROWD; i++)
			writers[i] =
				make_writer(APUS_TRANSIENT_LOCAL, 1, i == CROWD / 2 ? KEYS : 0);
		r = make_reader((struct apus_reader_options){0});
		route_match(&pair, NULL, 0, r, CROWD);
		gets_values(r, KEYS, 1);
		for (int i = 0; i < CROWD / 2; i++)
			apus_writer_destroy(writers[i]);
		route_match(&pair, NULL, 0, r, CROWD / 2);
		for (int i = 0; i < CROWD / 2; i++)
			make_writer(APUS_TRANSIENT_LOCAL, 2, i == CROWD / 4 ? KEYS : 0);
		route_match(&pair, NULL, 0, r, CROWD);
		gets_values(r, KEYS, 2);
		route_close(&pair);
	}
}

static void an_added_key_has_the_owners_value(void **)
{
	for (enum route route = 0; route < ROUTE_WORKERS; route++) {
		struct apus_reader *r;

		begin(route);
		make_writer(APUS_TRANSIENT_LOCAL, 1, KEYS);
		make_writer(APUS_TRANSIENT_LOCAL, 3, KEYS - 1);
		make_writer(APUS_TRANSIENT_LOCAL, 2, KEYS);
		r = make_reader(
			(struct apus_reader_options){.watch = &(struct apus_watch_list){0}});
		assert_int_equal(apus_reader_wait_matched(r, 3, 60 * SEC), 0);
		gets_values(r, 0, 0);
		assert_int_equal(apus_reader_watch(r, (const char *[]){"1", "2", "none"}, 3), 0);
		gets_values(r, 2, 3);
		assert_int_equal(apus_reader_watch(r, (const char *[]){"299"}, 1), 0);
		gets_values(r, 1, 2);
		route_close(&pair);
	}
}

static void on_complete(struct apus_reader *r, void *calls)
{
	has_values(r, KEYS, 1);
	++*(int *)calls;
}

static void waitsets_and_listeners_are_told(void **)
{
	struct apus_historical_status status;
	struct apus_observer seen = {0};
	struct apus_condition *condition;
	struct apus_waitset *waitset;
	struct apus_reader *r;
	int calls = 0;

	begin(ROUTE_UDP);
	make_writer(APUS_TRANSIENT_LOCAL, 1, KEYS);
	r = make_reader((struct apus_reader_options){0});
	assert_int_equal(
		apus_reader_status_condition(r, APUS_STATUS_HISTORICAL_DATA, &seen, &condition), 0);
	assert_int_equal(apus_waitset_create(&waitset), 0);
	assert_int_equal(apus_waitset_attach(waitset, condition), 0);
	assert_int_equal(apus_waitset_wait(waitset, &condition, 1, 60 * SEC), 1);
	has_values(r, KEYS, 1);
	assert_int_equal(apus_reader_historical_status(r, &seen, &status), 1);
	assert_int_equal(apus_reader_historical_status(r, &seen, &status), 0);
	assert_true(status.state == APUS_HISTORICAL_COMPLETE && status.total == 1);
	apus_waitset_destroy(waitset);
	apus_condition_destroy(condition);
	r = make_reader((struct apus_reader_options){0});
	assert_int_equal(apus_reader_set_listener(r, &(struct apus_listener){&calls}), 0);
	assert_int_equal(apus_reader_on_historical_data(r, on_complete), 0);
	while (apus_participant_dispatch(pair.r) == 0)
		assert_int_equal(
			poll(&(struct pollfd){apus_participant_fd(pair.r), POLLIN}, 1, 60000), 1);
	assert_int_equal(calls, 1);
	route_close(&pair);
}

static pid_t start_store(const char *path)
{
	char domain[8];
	pid_t child;

	snprintf(domain, sizeof(domain), "%d", DOMAIN + 12 * ((int)getpid() % 11));
	assert_int_equal(unlink(path), 0); /* a store refuses an empty file */
	child = fork();
	assert_true(child >= 0);
	if (child)
		return child;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	execl(command, command, "store", "--db", path, "--no-sync", "--domain", domain, "--set",
	      "interfaces=lo", NULL);
	_exit(1);
}

static void a_store_ends_the_wait(void **)
{
	char path[] = "/tmp/apus-test-store-XXXXXX";
	const pid_t store = close(mkstemp(path)) == 0 ? start_store(path) : 0;
	struct apus_writer *w;
	struct apus_reader *r;
	int rc;

	assert_true(store > 0);
	begin(ROUTE_SAME);
	w = make_writer(APUS_PERSISTENT, 1, KEYS);
	assert_int_equal(apus_writer_wait_matched(w, 1, 60 * SEC), 0);
	assert_int_equal(apus_writer_wait_stored(w, 60 * SEC), 0);
	apus_writer_destroy(w);
	gets_values(make_reader((struct apus_reader_options){0}), KEYS, 1);
	gets_values(make_reader((struct apus_reader_options){.resume = &(struct apus_start){0}}),
		    KEYS, 1);
	r = make_reader((struct apus_reader_options){.watch = &(struct apus_watch_list){0}});
	gets_values(r, 0, 0);
	assert_int_equal(apus_reader_watch(r, (const char *[]){"7", "none"}, 2), 0);
	gets_values(r, 1, 1);
	r = make_reader((struct apus_reader_options){.topic = "Unknown"});
	for (int n = 0; (rc = apus_reader_wait_for_historical_data(r, 10 * MSEC)) == APUS_ETIMEDOUT;
	     n++)
		assert_true(n < 6000);
	assert_int_equal(rc, APUS_ENOENT);
	route_close(&pair);
	kill(store, SIGTERM);
	waitpid(store, NULL, 0);
	unlink(path);
}

static void stored_values_outlive_their_senders(void **)
{
	char paths[2][32] = {"/tmp/apus-test-store-XXXXXX", "/tmp/apus-test-store-XXXXXX"};
	const struct apus_watch_list none = {0};
	const struct apus_reader_options cache = {.watch = &none, .last_value = true};
	struct apus_reader *readers[3];
	struct apus_sample_info info;
	struct apus_writer *w;
	pid_t stores[2];

	for (int i = 0; i < 2; i++) {
		assert_int_equal(close(mkstemp(paths[i])), 0);
		stores[i] = start_store(paths[i]);
	}
	begin(ROUTE_SAME);
	w = make_writer(APUS_PERSISTENT, 1, KEYS);
	assert_int_equal(apus_writer_wait_matched(w, 2, 60 * SEC), 0);
	assert_int_equal(apus_writer_wait_acked(w, 60 * SEC), 0);
	gets_values(readers[0] = make_reader(cache), 0, 0);
	apus_writer_destroy(w);
	gets_values(readers[1] = make_reader(cache), 0, 0);
	gets_values(readers[2] = make_reader((struct apus_reader_options){.watch = &none}), 0, 0);
	for (int i = 0; i < 3; i++) {
		route_match(&pair, NULL, 0, readers[i], 0);
		assert_int_equal(apus_reader_watch(readers[i], (const char *[]){"7"}, 1), 0);
		assert_int_equal(apus_reader_wait(readers[i], 60 * SEC), 0);
		gets_values(readers[i], 1, 1);
	}
	assert_int_equal(apus_reader_watch(readers[1], (const char *[]){"8"}, 1), 0);
	assert_int_equal(apus_reader_wait(readers[1], 60 * SEC), 0);
	assert_int_equal(apus_take_next(readers[1], &(struct apus_shape){0}, &info, NULL), 1);
	assert_true(info.valid_data && info.instance_state == APUS_STATE_NO_WRITERS);
	route_close(&pair);
	for (int i = 0; i < 2; i++) {
		kill(stores[i], SIGTERM);
		waitpid(stores[i], NULL, 0);
		unlink(paths[i]);
	}
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(live_writers_end_the_wait),
		cmocka_unit_test(a_crowd_of_writers_ends_the_wait),
		cmocka_unit_test(an_added_key_has_the_owners_value),
		cmocka_unit_test(waitsets_and_listeners_are_told),
		cmocka_unit_test(a_store_ends_the_wait),
		cmocka_unit_test(stored_values_outlive_their_senders),
	};

	command = argv[1];
	return argc == 2 ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
