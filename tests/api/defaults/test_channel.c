/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: participants of one host meet although the network does not join them, and what separates
 * participants on purpose still does.
 * Method: without multicast and peers, no announcement reaches a UDP socket. The interop cases "host/"
 * have firewalls, DPDK ports and namespaces.
 */
#include "tests/api/defaults/support.h"

#include <signal.h>
#include <sys/wait.h>

#define TOPICS 300

static struct apus_participant *join_unreachable(const char *name, const char *value)
{
	const char *const settings[][2] = {{"interfaces", "lo"}, {"domain", "172"},
					   {"multicast", "off"}, {"announce.period", "100ms"},
					   {"lease", "60s"},     {name, value}};
	struct apus_config *c = apus_config_create();
	struct apus_participant *p = NULL;
	char why[256] = "";

	for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]) && settings[i][0]; i++)
		assert_int_equal(apus_config_set(c, settings[i][0], settings[i][1], NULL, 0), 0);
	if (apus_participant_create(c, &p, why, sizeof(why)) != 0)
		fail_msg("%s", why);
	apus_config_destroy(c);
	return p;
}

/* The records of so many endpoints need more than one burst. */
static void samples_and_goodbyes_arrive(void **)
{
	struct apus_participant *a = join_unreachable(NULL, NULL),
				*b = join_unreachable(NULL, NULL);
	struct apus_writer *writers[TOPICS];
	struct apus_reader *readers[TOPICS];

	for (uint32_t i = 0; i < TOPICS; i++) {
		writers[i] = writer_on(a, i);
		readers[i] = reader_on(b, i);
	}
	for (uint32_t i = 0; i < TOPICS; i++)
		AWAIT(apus_writer_matched(writers[i]) == 1 && apus_reader_matched(readers[i]) == 1);
	for (uint32_t i = 0; i < 4; i++) {
		put(writers[i], i);
		expect_sample(readers[i], i);
	}
	assert_int_equal(route_writer_stat(writers[0], "writer.data"), 0);
	assert_int_equal(apus_participant_destroy(b), 0);
	AWAIT(apus_writer_matched(writers[TOPICS - 1]) == 0);
	assert_int_equal(apus_participant_destroy(a), 0);
	assert_int_equal(times_logged(""), 0);
}

/* The last participant meets the first, so the others have had their chance by then. */
static void settings_still_separate(void **)
{
	static const char *const settings[][2] = {{"domain", "173"},
						  {"domain.tag", "other"},
						  {"shm", "off"},
						  {"discovery.servers", "127.0.0.1:11899"},
						  {NULL, NULL}};
	enum { COUNT = sizeof(settings) / sizeof(settings[0]) };
	struct apus_participant *first = join_unreachable(NULL, NULL), *others[COUNT];
	struct apus_writer *writer = writer_on(first, 0);
	struct apus_reader *readers[COUNT];

	for (int i = 0; i < COUNT; i++) {
		others[i] = join_unreachable(settings[i][0], settings[i][1]);
		readers[i] = reader_on(others[i], 0);
	}
	AWAIT(apus_reader_matched(readers[COUNT - 1]) == 1 && apus_writer_matched(writer) > 0);
	usleep(300000);
	assert_int_equal(apus_writer_matched(writer), 1);
	for (int i = 0; i < COUNT; i++)
		assert_int_equal(apus_participant_destroy(others[i]), 0);
	assert_int_equal(apus_participant_destroy(first), 0);
}

/* A stopped peer holds nobody up, and is met again once its lease has run out. */
static void a_frozen_peer_comes_back(void **)
{
	const pid_t child = fork();
	struct apus_participant *a, *b;
	struct apus_writer *writer;
	struct apus_reader *reader;
	int status;

	if (child == 0) {
		expect_sample(reader_on(join_unreachable("lease", "1s"), 0), 7);
		_exit(0);
	}
	a = join_unreachable(NULL, NULL);
	writer = writer_on(a, 0);
	AWAIT(apus_writer_matched(writer) == 1);
	kill(child, SIGSTOP);
	assert_int_equal(waitpid(child, &status, WUNTRACED), child);
	b = join_unreachable(NULL, NULL);
	reader = reader_on(b, 0);
	AWAIT(apus_reader_matched(reader) == 1);
	assert_int_equal(apus_participant_destroy(b), 0);
	AWAIT(apus_writer_matched(writer) == 0);
	kill(child, SIGCONT);
	AWAIT((put(writer, 7), usleep(10000), waitpid(child, &status, WNOHANG)) == child);
	assert_int_equal(status, 0);
	assert_int_equal(apus_participant_destroy(a), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			a_frozen_peer_comes_back), /* it forks, so it precedes any thread */
		cmocka_unit_test_setup(samples_and_goodbyes_arrive, begin_logging),
		cmocka_unit_test(settings_still_separate),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
