/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a reader whose match has ended and begun again gets no sample twice, and counts what it has missed.
 * Method: the readers or the writers are in a child process, which is stopped for longer than its lease.
 */
#include "tests/api/defaults/support.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#define BEFORE 10
#define MISSED 20

enum kind { RELIABLE, BEST_EFFORT, FILTERED, HISTORY, UNUSED_BEFORE, KINDS };

static struct apus_writer *writers[KINDS];
static struct apus_reader *readers[KINDS];
static uint32_t next[KINDS], received[KINDS];

static struct apus_qos qos_of(enum kind kind)
{
	struct apus_qos qos = reliable_qos();

	qos.history = APUS_KEEP_ALL;
	if (kind == HISTORY)
		qos.durability = APUS_TRANSIENT_LOCAL;
	return qos;
}

static struct apus_participant *join_with(const char *shm, const char *lease)
{
	const char *const settings[][2] = {{"interfaces", "lo"},
					   {"domain", "171"},
					   {"shm", shm},
					   {"lease", lease},
					   {"announce.period", "200ms"}};
	struct apus_config *config = apus_config_create();
	struct apus_participant *p;

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(settings); i++)
		assert_int_equal(apus_config_set(config, settings[i][0], settings[i][1], NULL, 0),
				 0);
	assert_int_equal(apus_participant_create(config, &p, NULL, 0), 0);
	apus_config_destroy(config);
	return p;
}

static void await_readers(uint32_t count)
{
	for (int i = 0; i < KINDS; i++)
		AWAIT(apus_writer_matched(writers[i]) == count);
	for (int i = 0; i < KINDS; i++)
		assert_int_equal(apus_writer_wait_matched(writers[i], count, PATIENCE_NS), 0);
}

static void await_acks(void)
{
	for (int i = 0; i < KINDS; i++)
		assert_int_equal(apus_writer_wait_acked(writers[i], PATIENCE_NS), 0);
}

static void put_all(uint32_t first, uint32_t end)
{
	for (int i = 0; i < KINDS; i++)
		for (uint32_t n = first; n < end && (first || i != UNUSED_BEFORE); n++)
			put(writers[i], n);
}

static void start_writers(struct apus_participant *p)
{
	for (int i = 0; i < KINDS; i++)
		writers[i] = make_writer(p, topic_name(i), &order_type, qos_of(i));
	await_readers(1);
	put_all(0, BEFORE);
}

static uint64_t lost(enum kind kind)
{
	struct apus_lost_status status;

	assert_true(apus_reader_lost_status(readers[kind], NULL, &status) >= 0);
	return status.total;
}

/* Returns one more than the latest number. */
static uint32_t take_all(enum kind kind)
{
	struct apus_sample_info info;
	struct order order;

	while (apus_take_next(readers[kind], &order, &info, NULL) == 1) {
		if (!info.valid_data)
			continue;
		assert_true(order.number >= next[kind]);
		next[kind] = order.number + 1;
		received[kind]++;
	}
	return next[kind];
}

/* The filter rejects the last samples before the outage. */
static void start_readers(struct apus_participant *p)
{
	for (int i = 0; i < KINDS; i++) {
		struct apus_qos qos = qos_of(i);
		struct apus_reader_options o = {sizeof(o), topic_name(i), &order_type, .qos = &qos};

		qos.reliability = i == BEST_EFFORT ? APUS_BEST_EFFORT : APUS_RELIABLE;
		o.filter_expression = i == FILTERED ? "number < 5 OR number >= 10" : NULL;
		assert_int_equal(apus_reader_new(p, &o, &readers[i]), 0);
		next[i] = received[i] = 0;
	}
}

static void expect_sums(uint32_t end)
{
	for (int i = 0; i < KINDS; i++) {
		const uint32_t unwanted = i == FILTERED ? 5 : i == UNUSED_BEFORE ? BEFORE : 0;

		AWAIT(take_all(i) == end);
		AWAIT(received[i] + lost(i) >= end - unwanted);
		assert_int_equal(received[i] + lost(i), end - unwanted);
	}
	assert_int_equal(lost(HISTORY), 0);
}

static pid_t spawn(void)
{
	pid_t child;

	fflush(NULL);
	child = fork();
	if (child == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		setenv("CMOCKA_TEST_ABORT", "1", 1);
	}
	return child;
}

static void expect_status(pid_t child, int expected)
{
	int status;

	assert_int_equal(waitpid(child, &status, WUNTRACED), child);
	assert_int_equal(status, expected);
}

static void the_readers_are_stopped(void **shm)
{
	const pid_t child = spawn();
	struct apus_participant *p = join_with(*shm, "3s");

	if (child == 0) {
		start_readers(p);
		AWAIT(take_all(BEST_EFFORT) == BEFORE);
		raise(SIGSTOP);                  /* tells the parent, which lets it go on */
		AWAIT(lost(RELIABLE) == MISSED); /* before any further sample */
		raise(SIGSTOP);
		expect_sums(BEFORE + MISSED + 1);
		_exit(0);
	}
	start_writers(p);
	expect_status(child, W_STOPCODE(SIGSTOP));
	kill(child, SIGCONT);
	await_acks();
	kill(child, SIGSTOP);
	expect_status(child, W_STOPCODE(SIGSTOP));
	await_readers(0);
	put_all(BEFORE, BEFORE + MISSED);
	kill(child, SIGCONT);
	expect_status(child, W_STOPCODE(SIGSTOP));
	kill(child, SIGCONT);
	await_readers(1);
	put_all(BEFORE + MISSED, BEFORE + MISSED + 1);
	expect_status(child, 0);
	apus_participant_destroy(p);
}

/* The writers go on at once, and until the readers have returned. */
static void the_writers_are_stopped(void **shm)
{
	const pid_t child = spawn();
	struct apus_participant *p = join_with(*shm, "3s");

	if (child == 0) {
		start_writers(p);
		await_acks();
		raise(SIGSTOP);
		for (uint32_t n = BEFORE;; n++, usleep(20000))
			put_all(n, n + 1);
	}
	start_readers(p);
	expect_status(child, W_STOPCODE(SIGSTOP));
	for (int i = 0; i < KINDS; i++)
		AWAIT(apus_reader_matched(readers[i]) == 0);
	kill(child, SIGCONT);
	for (int i = 0; i < KINDS; i++) {
		const uint32_t unwanted = i == FILTERED ? 5 : i == UNUSED_BEFORE ? BEFORE : 0;

		AWAIT(take_all(i) > BEFORE && received[i] + lost(i) == next[i] - unwanted);
	}
	assert_int_equal(lost(HISTORY), 0);
	kill(child, SIGKILL);
	expect_status(child, SIGKILL);
	apus_participant_destroy(p);
}

static void another_partition_is_no_outage(void **shm)
{
	struct apus_participant *sender = join_with(*shm, "60s"),
				*receiver = join_with(*shm, "60s");
	struct apus_qos qos = qos_of(RELIABLE);
	struct apus_writer *w = make_writer(sender, topic_name(0), &order_type, qos);
	struct apus_writer *fence =
		make_writer(sender, topic_name(HISTORY), &order_type, qos_of(HISTORY));

	start_readers(receiver);
	qos.partitions = (const char *[]){"elsewhere"};
	for (uint32_t n = 0; n < 3; n++) {
		qos.partition_count = n == 1;
		assert_int_equal(apus_reader_set_qos(readers[RELIABLE], &qos, NULL), 0);
		AWAIT(apus_writer_matched(w) == (n != 1));
		put(w, n);
		/* A HEARTBEAT of the first match must not be under way when the second begins. */
		if (n == 1)
			put(fence, n);
		AWAIT(take_all(n == 1 ? HISTORY : RELIABLE) == n + 1);
	}
	assert_int_equal(received[RELIABLE], 2);
	assert_int_equal(lost(RELIABLE), 0);
	apus_participant_destroy(sender);
	apus_participant_destroy(receiver);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_prestate(the_readers_are_stopped, "auto"),
		cmocka_unit_test_prestate(the_readers_are_stopped, "off"),
		cmocka_unit_test_prestate(the_writers_are_stopped, "auto"),
		cmocka_unit_test_prestate(the_writers_are_stopped, "off"),
		cmocka_unit_test_prestate(another_partition_is_no_outage, "auto"),
		cmocka_unit_test_prestate(another_partition_is_no_outage, "off"),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
