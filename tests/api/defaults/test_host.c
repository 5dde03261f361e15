/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: no port outlives its process or passes to a child, and a writer that is late still shares memory.
 * Method: child processes, which the test stops and continues.
 */
#include "tests/api/defaults/support.h"

#include "control/participant/net/net.h"

#include <signal.h>
#include <sys/wait.h>

static struct apus_participant *at_index(const char *transport, const char *index)
{
	const char *settings[] = {"domain",     "172", "participant.index", index,
				  "interfaces", "lo",  "transport",         transport};
	struct apus_config *c = apus_config_create();
	struct apus_participant *p = NULL;

	for (size_t i = 0; i < sizeof(settings) / sizeof(*settings); i += 2)
		apus_config_set(c, settings[i], settings[i + 1], NULL, 0);
	(void)apus_participant_create(c, &p, NULL, 0);
	apus_config_destroy(c);
	return p;
}

/* Writes 'y' if the daemon has got the ports, and '-' if the host lacks the transport. */
static void daemonise(const char *transport, int fd)
{
	struct apus_participant *p = at_index(transport, "5");
	const pid_t parent = getpid();

	if (!p)
		_exit(write(fd, "-", 1) != 1);
	/* The worker has begun to receive after this. */
	(void)apus_reader_wait(reader_on(p, 0), 100 * MSEC);
	if (fork() != 0)
		_exit(0);
	AWAIT(getppid() != parent);
	p = at_index(transport, "5");
	apus_participant_destroy(p);
	_exit(write(fd, p ? "y" : "n", 1) != 1);
}

static void a_daemon_takes_the_ports_of_its_parent(void **state)
{
	char answer = 0;
	int fds[2];

	assert_int_equal(pipe(fds), 0);
	if (fork() == 0)
		daemonise(*state, fds[1]);
	close(fds[1]);
	assert_int_equal(read(fds[0], &answer, 1), 1);
	close(fds[0]);
	assert_true(wait(NULL) > 0);
	if (answer == '-' && strcmp(*state, "io_uring") == 0)
		skip();
	assert_int_equal(answer, 'y');
}

/* The kernel closes the sockets of an io_uring only after wait() has returned. */
static void restart(const char *transport, const char *index, uint32_t expected_idx)
{
	for (int i = 0; i < 10; i++) {
		const pid_t child = fork();
		struct apus_participant *p;
		int status;

		if (child == 0) {
			p = at_index("io_uring", index);
			if (!p)
				_exit(1);
			(void)apus_reader_wait(reader_on(p, 0), 20 * MSEC);
			(void)raise(SIGKILL);
		}
		assert_int_equal(waitpid(child, &status, 0), child);
		if (WIFEXITED(status))
			skip();
		p = at_index(transport, index);
		assert_non_null(p);
		assert_int_equal(p->net->participant_idx, expected_idx);
		apus_participant_destroy(p);
	}
}

static void a_restart_gets_its_ports_back(void **state)
{
	restart(*state, "5", 5);
	restart(*state, "auto", 0);
}

static int write_late(void)
{
	struct apus_participant *p = join(NULL, NULL);
	struct apus_writer *w = writer_on(p, 9000);

	AWAIT(apus_writer_matched(w) == 2);
	put(w, 7);
	return apus_writer_wait_acked(w, PATIENCE_NS) || apus_participant_destroy(p);
}

static void a_reader_waits_for_a_stopped_writer(void **)
{
	const pid_t child = fork();
	struct apus_participant *p;
	struct apus_reader *r;
	int status;

	if (child == 0)
		_exit(write_late());
	p = join(NULL, NULL);
	r = reader_on(p, 9000);
	AWAIT(apus_reader_matched(r) == 1);
	kill(child, SIGSTOP);
	assert_int_equal(waitpid(child, &status, WUNTRACED), child);
	r = reader_on(p, 9000);
	status = apus_reader_wait(r, 1500 * MSEC);
	kill(child, SIGCONT);
	assert_int_equal(status, APUS_ETIMEDOUT);
	expect_sample(r, 7);
	assert_int_equal(participant_stat(p, "shm.fallbacks"), 0);
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
	apus_participant_destroy(p);
}

int main(void)
{
	static char sockets[] = "socket", uring[] = "io_uring";
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_prestate(a_daemon_takes_the_ports_of_its_parent, sockets),
		cmocka_unit_test_prestate(a_daemon_takes_the_ports_of_its_parent, uring),
		cmocka_unit_test_prestate(a_restart_gets_its_ports_back, sockets),
		cmocka_unit_test_prestate(a_restart_gets_its_ports_back, uring),
		cmocka_unit_test(a_reader_waits_for_a_stopped_writer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
