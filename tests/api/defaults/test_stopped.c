/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a process that is stopped, exits or calls exec() costs its peers no sample and no descriptors.
 * Method: a child process with default settings. The limit on descriptors in flight does not apply to
 * root, so the test needs scripts/lib/as-user to show everything.
 */
#include "tests/api/defaults/support.h"

#include "shm/link.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>

#define TOPICS 100

static struct apus_writer *writers[TOPICS];
static struct apus_reader *readers[TOPICS];

static pid_t spawn(void (*run)(struct apus_participant *))
{
	pid_t child;

	fflush(NULL);
	child = fork();
	if (child != 0)
		return child;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	setenv("CMOCKA_TEST_ABORT", "1", 1);
	run(join(NULL, NULL));
	_exit(0);
}

static void expect_success(pid_t child)
{
	int status;

	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
}

/* Puts descriptors in flight until Linux refuses. Returns how many, up to `max`. */
static int pass_descriptors(int pair[2], int max)
{
	int count = 0;

	assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, pair), 0);
	while (count < max && apus_shm_send(pair[0], "", 1, (int[]){2, 2, 2, 2}, 4) == 0)
		count += 4;
	return count;
}

static void read_all_topics(struct apus_participant *p)
{
	for (uint32_t i = 0; i < TOPICS; i++)
		readers[i] = reader_on(p, i);
	for (uint32_t i = 0; i < TOPICS; i++)
		expect_unasked(readers[i], i);
}

static void a_stopped_reader_gets_no_descriptors_and_loses_nothing(void **)
{
	const pid_t child = spawn(read_all_topics);
	struct apus_participant *p = join(NULL, NULL);
	int pair[2];

	for (uint32_t i = 0; i < TOPICS; i++)
		writers[i] = writer_on(p, i);
	for (uint32_t i = 0; i < TOPICS; i++)
		AWAIT(idle_matches(writers[i]) == 1);
	kill(child, SIGSTOP);
	assert_int_equal(waitpid(child, NULL, WUNTRACED), child);
	for (uint32_t i = 0; i < TOPICS; i++)
		put(writers[i], i);
	assert_int_equal(pass_descriptors(pair, 256), 256);
	close(pair[0]);
	close(pair[1]);
	kill(child, SIGCONT);
	expect_success(child);
	assert_int_equal(participant_stat(p, "shm.fallbacks"), 0);
	apus_participant_destroy(p);
}

static void a_match_without_descriptors_uses_the_network(void **state)
{
	int pair[2];
	const bool is_limited = pass_descriptors(pair, 300) < 300;

	if (is_limited) {
		struct apus_participant *a = join(NULL, NULL), *b = join(NULL, NULL);

		begin_logging(state);
		writers[0] = writer_on(a, 0);
		readers[0] = reader_on(b, 0);
		AWAIT(idle_matches(writers[0]) == 1);
		put(writers[0], 7);
		expect_sample(readers[0], 7);
		assert_true(times_logged("descriptors in flight") > 0);
		apus_participant_destroy(a);
		apus_participant_destroy(b);
	}
	close(pair[0]);
	close(pair[1]);
	if (!is_limited)
		skip();
}

static bool leaves_a_participant;

/* LeakSanitizer calls this at exit. One child exits with a live participant on purpose. */
/* NOLINTNEXTLINE */
int __lsan_is_turned_off(void);

/* NOLINTNEXTLINE */
__attribute__((visibility("default"))) int __lsan_is_turned_off(void)
{
	return leaves_a_participant;
}

static void write_and_leave(struct apus_participant *p)
{
	for (uint32_t i = 1; i <= 3; i += 2) {
		writers[i] = writer_on(p, i);
		AWAIT(idle_matches(writers[i]) == 1);
	}
	put(writers[1], 1);
	apus_writer_destroy(writers[1]);
	put(writers[3], 3);
	leaves_a_participant = true;
	exit(0);
}

static void a_first_sample_survives_deletion_and_exit(void **)
{
	const pid_t child = spawn(write_and_leave);
	struct apus_participant *p = join(NULL, NULL);

	readers[1] = reader_on(p, 1);
	readers[3] = reader_on(p, 3);
	expect_success(child);
	expect_sample(readers[1], 1);
	expect_sample(readers[3], 3);
	apus_participant_destroy(p);
}

static void read_and_exec(struct apus_participant *p)
{
	expect_sample(reader_on(p, 0), 7);
	execlp("sleep", "sleep", "60", NULL);
}

static void exec_ends_a_participant(void **)
{
	const pid_t child = spawn(read_and_exec);
	struct apus_participant *p = join(NULL, NULL);

	writers[0] = writer_on(p, 0);
	AWAIT(apus_writer_matched(writers[0]) == 1);
	put(writers[0], 7);
	AWAIT(participant_stat(p, "shm.deaths") == 1 && apus_writer_matched(writers[0]) == 0);
	assert_int_equal(waitpid(child, NULL, WNOHANG), 0);
	kill(child, SIGKILL);
	assert_int_equal(waitpid(child, NULL, 0), child);
	apus_participant_destroy(p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_stopped_reader_gets_no_descriptors_and_loses_nothing),
		cmocka_unit_test(a_first_sample_survives_deletion_and_exit),
		cmocka_unit_test(exec_ends_a_participant),
		cmocka_unit_test(a_match_without_descriptors_uses_the_network),
	};

	if (setrlimit(RLIMIT_NOFILE, &(struct rlimit){256, 256}) != 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
