/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: what happens to one endpoint takes nothing from another, and no signal of the application
 * goes to a thread of the library.
 * Method: driven workers make the order of events certain; /proc shows each thread's signal mask.
 */
#include "tests/api/trust/support.h"

#include <glob.h>
#include <poll.h>
#include <signal.h>

static void count_call(struct apus_reader *, void *calls)
{
	++*(int *)calls;
}

enum change { DELETE, REMOVE_LISTENER, REPLACE_LISTENER, CHANGES };

/* The other reader has a call due as well, queued before or after the one that must survive. */
static void keep_call(uint8_t thread, enum change change, bool other_is_first)
{
	int calls = 0, other_calls = 0;
	struct apus_listener listener = {
		.on = thread, .on_data_available = count_call, .user = &calls};
	struct apus_reader *r, *other;
	struct apus_writer *w[2];
	struct route_pair pair;

	route_open(&pair, ROUTE_SAME, DOMAIN + 2, NULL);
	w[0] = make_writer(pair.w, "Orders", &order_type, reliable_qos());
	w[1] = make_writer(pair.w, "Other", &order_type, reliable_qos());
	r = make_reader(&pair, "Orders", &order_type, reliable_qos());
	other = make_reader(&pair, "Other", &order_type, reliable_qos());
	assert_int_equal(apus_reader_set_listener(r, &listener), 0);
	listener.user = &other_calls;
	assert_int_equal(apus_reader_set_listener(other, &listener), 0);
	route_poll(&pair);
	apus_participant_dispatch(pair.r);
	assert_int_equal(apus_write(w[other_is_first], &(struct order){1, 1}), 0);
	assert_int_equal(apus_write(w[!other_is_first], &(struct order){1, 1}), 0);
	if (change == DELETE)
		apus_reader_destroy(other);
	else
		apus_reader_set_listener(other, change == REMOVE_LISTENER ? NULL : &listener);
	if (thread == APUS_LISTEN_DISPATCH) {
		struct pollfd ready = {.fd = apus_participant_fd(pair.r), .events = POLLIN};

		assert_int_equal(poll(&ready, 1, 0), 1);
		apus_participant_dispatch(pair.r);
	}
	for (int64_t end = route_now() + 5 * SEC; calls == 0 && route_now() < end;)
		route_poll(&pair);
	assert_int_equal(calls, 1);
	assert_int_equal(other_calls, change == REPLACE_LISTENER);
	route_close(&pair);
}

static void changing_one_listener_keeps_the_calls_of_others(void **)
{
	for (enum change change = 0; change < CHANGES; change++)
		for (int first = 0; first < 2; first++) {
			keep_call(APUS_LISTEN_WORKER, change, first);
			keep_call(APUS_LISTEN_DISPATCH, change, first);
		}
}

#define WRITERS 8

struct traffic {
	struct apus_writer *writer;
	_Atomic bool stop;
};

static void *keep_writing(void *user)
{
	struct traffic *t = user;

	for (uint32_t n = 0; !t->stop; n++)
		apus_write(t->writer, &(struct order){0, n});
	return NULL;
}

/* Another thread takes the worker lock all the time, and so applies the snapshots of the writers
 * before that of the new reader is published. This order is likely, not certain. */
static void a_late_joiner_gets_the_history_of_its_own_participant(void **)
{
	struct apus_qos durable = reliable_qos();
	static struct traffic traffic; /* the thread outlives a failed assertion */
	struct route_pair pair;
	pthread_t thread;

	route_open(&pair, ROUTE_SAME, DOMAIN + 2, NULL);
	traffic.writer = make_writer(pair.w, "Other", &order_type, reliable_qos());
	durable.durability = APUS_TRANSIENT_LOCAL;
	for (uint32_t i = 0; i < WRITERS; i++)
		assert_int_equal(apus_write(make_writer(pair.w, "Orders", &order_type, durable),
					    &(struct order){i, 1}),
				 0);
	assert_int_equal(pthread_create(&thread, NULL, keep_writing, &traffic), 0);
	for (int64_t round = 0, end = route_now() + 2 * SEC; route_now() < end; round++) {
		struct apus_reader *r;
		struct order order;

		durable.reliability = round % 2 ? APUS_BEST_EFFORT : APUS_RELIABLE;
		r = make_reader(&pair, "Orders", &order_type, durable);
		for (int i = 0; i < WRITERS; i++)
			await_sample(&pair, r, &order);
		apus_reader_destroy(r);
	}
	traffic.stop = true;
	pthread_join(thread, NULL);
	route_close(&pair);
}

/* Whether the thread of this status file is the library's. If so, checks its signal mask. */
static bool check_thread(const char *path)
{
	static const int signals[] = {SIGHUP, SIGINT, SIGUSR1, SIGPIPE, SIGALRM, SIGTERM, SIGCHLD};
	char text[4096] = "", *line;
	FILE *file = fopen(path, "re");

	if (!file)
		return false;
	(void)!fread(text, 1, sizeof(text) - 1, file);
	fclose(file);
	line = strstr(text, "SigBlk:");
	if (strncmp(text, "Name:\tapus-", 11) != 0 || !line)
		return false;
	for (size_t i = 0; i < sizeof(signals) / sizeof(signals[0]); i++)
		assert_true(strtoull(line + 7, NULL, 16) >> (signals[i] - 1) & 1);
	return true;
}

static void library_threads_block_signals(void **)
{
	static const char *const settings[] = {"worker.mode", "spawned", "worker.count", "2", NULL};
	struct route_pair pair;
	int checked = 0;
	glob_t threads;

	route_open(&pair, ROUTE_SAME, DOMAIN + 2, settings);
	assert_int_equal(glob("/proc/self/task/*/status", 0, NULL, &threads), 0);
	for (size_t i = 0; i < threads.gl_pathc; i++)
		checked += check_thread(threads.gl_pathv[i]);
	globfree(&threads);
	assert_int_equal(checked, 4); /* two workers, the control thread and the log thread */
	route_close(&pair);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(changing_one_listener_keeps_the_calls_of_others),
		cmocka_unit_test(library_threads_block_signals),
		cmocka_unit_test(a_late_joiner_gets_the_history_of_its_own_participant),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
