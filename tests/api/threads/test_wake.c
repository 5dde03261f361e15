/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a write leaves many wake-ups to the worker thread, unless they could wait there (dataplane/core/bells.h).
 * Method: each reader has a participant whose worker sleeps. The test counts the doorbells that each thread rings.
 */
#include "dataplane/api/entity.h"
#include "dataplane/writer/log.h"
#include "tests/api/support/tick_type.h"

#define READERS 6

static thread_local int own_rings;
static thread_local bool is_real_time;
static _Atomic int worker_rings;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
bool __real_apus_shm_bell_ring(int fd);

bool __wrap_apus_shm_bell_ring(int fd)
{
	own_rings++;
	worker_rings += apus_dp_worker_thread;
	return __real_apus_shm_bell_ring(fd);
}

bool __wrap_apus_thread_is_real_time(void)
{
	return is_real_time;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* Writes until a write finds all readers asleep. Returns how many of them that write has woken itself. */
static int count_own_rings(struct apus_writer *writer, struct apus_reader **readers, int count)
{
	const int64_t end = route_now() + 60 * SEC;
	struct tick tick = {0};
	int own;

	do {
		assert_true(route_now() < end);
		usleep(20000);
		worker_rings = own_rings = 0;
		assert_int_equal(apus_write(writer, &tick), 0);
		own = own_rings;
		for (int i = 0; i < count; i++) {
			assert_int_equal(apus_reader_wait(readers[i], 60 * SEC), 0);
			assert_int_equal(apus_take_next(readers[i], &tick, NULL, NULL), 1);
		}
		while (writer->worker->bells.head != writer->worker->bells.tail) {
			assert_true(route_now() < end);
			usleep(1000);
		}
	} while (own + worker_rings != count);
	return own;
}

static void check_rings(const char *setting, int count, int expected)
{
	const char *const settings[] = {"worker.mode", "spawned", "send.wake_by_worker", setting,
					NULL};
	struct apus_reader *readers[READERS];
	struct route_pair pair, others[READERS];
	struct apus_writer *writer;

	route_open(&pair, ROUTE_SHM, 10, settings);
	writer = tick_writer(&pair, "T", false);
	for (int i = 0; i < count; i++) {
		others[i] = pair;
		others[i].r = route_participant(&pair, 10, settings);
		readers[i] = tick_reader(&others[i], "T", false, 0);
	}
	assert_int_equal(apus_writer_wait_matched(writer, (uint32_t)count, 60 * SEC), 0);
	assert_int_equal(count_own_rings(writer, readers, count), expected);
	is_real_time = true;
	assert_int_equal(count_own_rings(writer, readers, count), count);
	is_real_time = false;
	apus_dp_bells_set_away(&writer->worker->bells, true);
	assert_int_equal(count_own_rings(writer, readers, count), count);
	for (int i = 0; i < count; i++)
		apus_participant_destroy(others[i].r);
	route_close(&pair);
}

static void the_worker_wakes_all_but_one_of_many(void **)
{
	check_rings("on", READERS, 1);
	check_rings("on", APUS_DP_BELLS_OWN, APUS_DP_BELLS_OWN);
	check_rings("off", READERS, READERS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(the_worker_wakes_all_but_one_of_many)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
