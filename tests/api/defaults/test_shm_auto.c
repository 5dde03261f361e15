/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: with default settings samples go through shared memory, idle matches cost none of it, and no
 * sample is lost on the way from an idle match to a ring or to the network.
 * Method: two participants with library threads. Each test writes once, as early as an application
 * may, and expects that sample.
 */
#include "tests/api/defaults/support.h"

#include "control/participant/shm/internal.h"

#include <dirent.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>

#define MANY 250

static struct apus_participant *sender, *receiver;
static struct apus_writer *writers[MANY];
static struct apus_reader *readers[MANY];

static void match(uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		writers[i] = writer_on(sender, i);
		readers[i] = reader_on(receiver, i);
	}
	for (uint32_t i = 0; i < count; i++)
		AWAIT(idle_matches(writers[i]) == 1 && apus_reader_matched(readers[i]) == 1);
}

static int open_pair(void **state)
{
	sender = join(NULL, NULL);
	receiver = join(NULL, NULL);
	return begin_logging(state);
}

static int close_pair(void **)
{
	apus_participant_destroy(sender);
	return apus_participant_destroy(receiver);
}

static void a_match_is_idle_until_the_first_write(void **)
{
	match(10);
	assert_int_equal(participant_stat(sender, "shm.matches"), 0);
	for (uint32_t i = 0; i < 2; i++) {
		put(writers[i], i);
		AWAIT(apus_writer_matched(writers[i]) == 1);
		expect_sample(readers[i], i);
		assert_int_equal(apus_reader_matched(readers[i]), 1);
	}
	AWAIT(participant_stat(sender, "shm.matches") == 2);
	assert_int_equal(route_writer_stat(writers[0], "writer.data"), 0);

	apus_reader_destroy(readers[5]);
	apus_writer_destroy(writers[6]);
	AWAIT(apus_writer_matched(writers[5]) == 0 && apus_reader_matched(readers[6]) == 0);
	assert_int_equal(times_logged(""), 0);
}

static void a_reader_in_use_gets_its_ring_beforehand(void **)
{
	struct apus_liveliness_status liveliness;

	match(1);
	assert_true(apus_reader_liveliness_status(readers[0], NULL, &liveliness) >= 0);
	assert_int_equal(liveliness.alive, 1);
	AWAIT(participant_stat(sender, "shm.matches") == 1);
	put(writers[0], 7);
	expect_sample(readers[0], 7);
}

/* A first sample that waited for the set-up would end with a writer that crashes. */
static void a_reader_that_only_polls_gets_its_ring_beforehand(void **)
{
	struct apus_sample sample;

	match(4);
	assert_int_equal(apus_take_next(readers[0], &(struct order){}, NULL, NULL), 0);
	assert_int_equal(apus_take(readers[1], &sample, 1, NULL), 0);
	assert_int_equal(apus_read(readers[2], &sample, 1, NULL), 0);
	AWAIT(participant_stat(sender, "shm.matches") == 3);
	assert_true(apus_dp_reader_is_unused(readers[3]));
}

/* The writer is in use, so its next match is not idle. */
static void the_matched_status_waits_for_the_route(void **)
{
	struct apus_matched_status status;

	for (uint32_t i = 0; i < 20; i++) {
		const int64_t end = route_now() + PATIENCE_NS;

		writers[i] = writer_on(sender, i);
		put(writers[i], 0);
		readers[i] = reader_on(receiver, i);
		do
			assert_true(apus_writer_matched_status(writers[i], NULL, &status) >= 0);
		while (status.current == 0 && route_now() < end);
		put(writers[i], 1);
		expect_sample(readers[i], 1);
	}
}

/* The reader's process is stopped meanwhile, as one that has yet to wake. */
static void a_best_effort_reader_gets_a_whole_snapshot(void **)
{
	enum { INSTANCES = 5000 };
	const pid_t child = fork();
	struct order order;
	int status;

	if (child == 0) {
		readers[0] = reader_on(join(NULL, NULL), 1);
		expect_sample(readers[0], 7);
		raise(SIGSTOP);
		for (uint32_t n = 0; n < INSTANCES; n++)
			AWAIT(apus_take_next(readers[0], &order, NULL, NULL) == 1 &&
			      order.id == n + 2);
		_exit(0);
	}
	sender = join(NULL, NULL);
	writers[0] = writer_on(sender, 1);
	AWAIT(apus_writer_matched(writers[0]) == 1);
	put(writers[0], 7);
	assert_int_equal(waitpid(child, &status, WUNTRACED), child);
	for (order.id = 2, order.number = 0; order.id < INSTANCES + 2; order.id++)
		assert_int_equal(apus_write(writers[0], &order), 0);
	kill(child, SIGCONT);
	assert_int_equal(route_writer_stat(writers[0], "writer.data"), 0);
	assert_int_equal(route_writer_stat(writers[0], "writer.shm_displaced"), 0);
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
	apus_participant_destroy(sender);
}

static int count_descriptors(void)
{
	DIR *dir = opendir("/proc/self/fd");
	int count = 0;

	assert_non_null(dir);
	while (readdir(dir))
		count++;
	closedir(dir);
	return count;
}

/* The readers are in use, so all offers are due at once. */
static void descriptors_follow_peers(void **)
{
	const int before = count_descriptors();
	struct apus_liveliness_status liveliness;
	struct rlimit usual;

	assert_int_equal(getrlimit(RLIMIT_NOFILE, &usual), 0);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){256, usual.rlim_max}), 0);
	match(MANY);
	for (uint32_t i = 0; i < MANY; i++)
		assert_true(apus_reader_liveliness_status(readers[i], NULL, &liveliness) >= 0);
	AWAIT(participant_stat(sender, "shm.matches") + participant_stat(sender, "shm.fallbacks") ==
	      MANY);
	for (uint32_t i = 0; i < MANY; i++) {
		put(writers[i], i);
		expect_sample(readers[i], i);
	}
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &usual), 0);
	assert_int_equal(participant_stat(sender, "shm.matches"), MANY);
	assert_in_range(count_descriptors() - before, 1, 50);
}

static void a_refused_idle_match_uses_the_network(void **state)
{
	for (int side = 0; side < 2; side++) {
		sender = join(side == 0 ? "shm.matches" : NULL, "1");
		receiver = join(side == 1 ? "shm.matches" : NULL, "1");
		begin_logging(state);
		match(6);
		for (uint32_t i = 0; i < 6; i += 2) {
			put(writers[i], i);
			expect_sample(readers[i], i);
		}
		AWAIT(participant_stat(sender, "shm.matches") == 1);
		assert_in_range(times_logged("not through shared memory: there are too many"), 1,
				2);
		close_pair(state);
	}
}

/* The sender gets no answer for a match. The warning does not fall due by itself. */
static void get_no_answer(int idx)
{
	const struct apus_guid writer = apus_writer_guid(writers[idx]),
			       reader = apus_reader_guid(readers[idx]);
	const struct apus_ctl_match *match;

	pthread_mutex_lock(&sender->lock);
	match = apus_ctl_shm_match_of(sender, &writer, &reader);
	apus_ctl_shm_count_fallback(sender, match, APUS_SHM_UNREACHABLE);
	sender->shm->matches[match->idx].network_id = match->id;
	sender->shm->matches[match->idx].why = APUS_SHM_UNREACHABLE;
	sender->shm->unanswered.due.ns = INT64_MAX;
	pthread_mutex_unlock(&sender->lock);
}

/* The reader leaves, and then the warning falls due. */
static void leave_in_time(int idx)
{
	apus_reader_destroy(readers[idx]);
	AWAIT(idle_matches(writers[idx]) == 0);
	pthread_mutex_lock(&sender->lock);
	(void)apus_ctl_shm_warn_if_due(sender, (struct apus_mono){INT64_MAX});
	pthread_mutex_unlock(&sender->lock);
}

static void a_peer_without_an_answer_is_reported_only_if_it_stays(void **)
{
	match(3);
	get_no_answer(0);
	leave_in_time(0);
	assert_int_equal(times_logged(""), 0);

	get_no_answer(1);
	get_no_answer(2);
	leave_in_time(1);
	AWAIT(times_logged("does not answer in shm.directory") == 1);
}

static int read_two_topics(void)
{
	receiver = join(NULL, NULL);
	readers[0] = reader_on(receiver, 0);
	readers[1] = reader_on(receiver, 2);
	expect_unasked(readers[0], 5);
	expect_unasked(readers[1], 6);
	raise(SIGSTOP); /* a match that has ended is not counted any more */
	return apus_participant_destroy(receiver);
}

static void a_reader_that_is_stopped_at_the_first_write_gets_its_ring(void **)
{
	pid_t child = fork();
	int status;

	if (child == 0)
		_exit(read_two_topics());
	sender = join(NULL, NULL);
	writers[0] = writer_on(sender, 0);
	writers[1] = writer_on(sender, 2);
	AWAIT(idle_matches(writers[0]) == 1 && idle_matches(writers[1]) == 1);
	kill(child, SIGSTOP);
	assert_int_equal(waitpid(child, &status, WUNTRACED), child);
	put(writers[0], 5);
	put(writers[1], 6);
	kill(child, SIGCONT);
	assert_int_equal(waitpid(child, &status, WUNTRACED), child);
	assert_true(WIFSTOPPED(status));
	AWAIT(participant_stat(sender, "shm.matches") == 2);
	assert_int_equal(participant_stat(sender, "shm.fallbacks"), 0);
	kill(child, SIGCONT);
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
	apus_participant_destroy(sender);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_reader_that_is_stopped_at_the_first_write_gets_its_ring),
		cmocka_unit_test(a_best_effort_reader_gets_a_whole_snapshot),
		cmocka_unit_test_setup_teardown(a_match_is_idle_until_the_first_write, open_pair,
						close_pair),
		cmocka_unit_test_setup_teardown(a_reader_in_use_gets_its_ring_beforehand, open_pair,
						close_pair),
		cmocka_unit_test_setup_teardown(a_reader_that_only_polls_gets_its_ring_beforehand,
						open_pair, close_pair),
		cmocka_unit_test_setup_teardown(the_matched_status_waits_for_the_route, open_pair,
						close_pair),
		cmocka_unit_test_setup_teardown(descriptors_follow_peers, open_pair, close_pair),
		cmocka_unit_test_setup_teardown(
			a_peer_without_an_answer_is_reported_only_if_it_stays, open_pair,
			close_pair),
		cmocka_unit_test(a_refused_idle_match_uses_the_network),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
