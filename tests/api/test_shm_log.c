/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: readers share their writer's log whatever their number, filters and pace. A worker polls only
 * its busy logs, and misses nothing in the others. Unused shared memory goes back to the system.
 * Method: two participants with driven workers. The tests count records and list entries, not time.
 */
#include "control/participant/shm/internal.h"
#include "tests/api/support/tick_type.h"

#include <poll.h>
#include <sys/mman.h>
#include <sys/stat.h>

#define MANY      70 /* more than a mask has bits */
#define IDS       100
#define LOG_CELLS 1024 /* of a keyless KEEP_LAST writer of ticks */

static struct route_pair pair;
static struct apus_writer *writer;
static uint32_t written;

/* It selects `width` ids from `low` on. */
struct subscriber {
	struct apus_reader *reader;
	uint32_t low, width;
	uint32_t next; /* the number behind the last one taken */
	uint32_t taken, missed;
};

static int set_up(void **)
{
	route_open(&pair, ROUTE_SHM, 9, NULL);
	written = 0;
	return 0;
}

static int tear_down(void **)
{
	route_close(&pair);
	return 0;
}

static void open_writer(const struct apus_type *type, uint32_t depth, bool is_durable)
{
	struct apus_qos q;
	const struct apus_writer_options o = {sizeof(o), "Log", type, .qos = &q};

	apus_qos_writer_default(&q);
	q.depth = depth;
	q.durability = is_durable ? APUS_TRANSIENT_LOCAL : APUS_VOLATILE;
	assert_int_equal(apus_writer_new(pair.w, &o, &writer), 0);
}

static struct subscriber subscribe(uint32_t low, uint32_t width, bool is_reliable, bool is_durable)
{
	struct subscriber s = {NULL, low, width, is_durable ? 0 : written};
	struct apus_qos q;
	char filter[64];
	const struct apus_reader_options o = {sizeof(o), "Log", writer->type, .qos = &q,
					      .filter_expression = width < IDS ? filter : NULL};

	snprintf(filter, sizeof(filter), "id BETWEEN %u AND %u", low, low + width - 1);
	apus_qos_reader_default(&q);
	q.reliability = is_reliable ? APUS_RELIABLE : APUS_BEST_EFFORT;
	q.durability = is_durable ? APUS_TRANSIENT_LOCAL : APUS_VOLATILE;
	q.history = APUS_KEEP_ALL;
	q.max_samples_per_instance = 1024; /* a longer history would get a longer log */
	assert_int_equal(apus_reader_new(pair.r, &o, &s.reader), 0);
	return s;
}

static void match(const struct subscriber *all, uint32_t count)
{
	for (uint32_t k = 0; k < count; k++)
		route_match(&pair, writer, count, all[k].reader, 1);
}

static void write_ticks(uint32_t count)
{
	for (; count > 0; count--, written++)
		assert_int_equal(apus_write(writer, &(struct tick){written % IDS, written}), 0);
}

static bool wants(const struct subscriber *s, uint32_t number)
{
	return number % IDS - s->low < s->width;
}

static void take_all(struct subscriber *s)
{
	struct tick t;

	while (apus_take_next(s->reader, &t, NULL, NULL) == 1) {
		assert_true(t.number >= s->next && wants(s, t.number));
		for (; s->next < t.number; s->next++)
			s->missed += wants(s, s->next);
		s->next++;
		s->taken++;
	}
}

/* The writer has spared the reader all other samples, and the reader knows what it has missed. */
static void expect_account(struct subscriber *s, uint32_t total)
{
	const int64_t end = route_now() + 60 * SEC;
	struct apus_lost_status lost;

	for (take_all(s); s->taken + s->missed < total; take_all(s)) {
		assert_true(route_now() < end);
		apus_worker_poll(pair.w, 0);
	}
	assert_int_equal(s->taken + s->missed, total);
	assert_int_equal(apus_counter_get(&s->reader->dp->counters.received), s->taken);
	assert_true(apus_reader_lost_status(s->reader, NULL, &lost) >= 0);
	assert_int_equal(lost.total, s->missed);
}

/* *state: how many different filters there are. The first reader of each log has none. */
static void test_more_readers_than_bits(void **state)
{
	const uint32_t filters = (uint32_t)(uintptr_t)*state;
	struct subscriber all[MANY];

	open_writer(&tick_types[0], 1, false);
	for (uint32_t k = 0; k < MANY; k++)
		all[k] = k % 64 ? subscribe(k % filters, 10, k % 2, false)
				: subscribe(0, IDS, true, false);
	match(all, MANY);
	write_ticks(3 * IDS);
	assert_true(writer->dp->routes.logs->next && !writer->dp->routes.logs->next->next);
	for (const struct apus_dp_log *log = writer->dp->routes.logs; log; log = log->next)
		assert_in_range(log->records.tail, 30, written);
	/* The heir of a bit gets none of the records that still have it. */
	apus_reader_destroy(all[5].reader);
	route_match(&pair, writer, MANY - 1, NULL, 0);
	route_settle(&pair);
	all[5] = subscribe(0, IDS, true, false);
	match(all, MANY);
	write_ticks(IDS);
	for (uint32_t k = 0; k < MANY; k++) {
		expect_account(&all[k], (k == 5 ? 1 : 4) * all[k].width);
		assert_int_equal(all[k].missed, 0);
	}
}

static void reclaim_twice(void)
{
	pthread_mutex_lock(&pair.w->lock);
	for (int i = 0; i < 2; i++)
		(void)apus_ctl_reclaim_idle(pair.w, pair.w->reclaim.idle_due);
	pthread_mutex_unlock(&pair.w->lock);
}

static uint32_t count_spill_rings(void)
{
	const struct apus_dp_log *log = writer->dp->routes.logs;
	uint32_t count = 0;
	unsigned char page;

	for (uint64_t rest = log->matched; rest; rest &= rest - 1) {
		assert_int_equal(mincore(apus_dp_log_end(log, rest)->member.at.spill, 1, &page), 0);
		count += page & 1;
	}
	return count;
}

/* Only the first reader runs while the log goes round twenty times. */
static void test_frozen_selective_readers(void **)
{
	struct subscriber all[5];

	open_writer(&tick_types[0], IDS, false);
	all[0] = subscribe(0, IDS, true, false);
	for (uint32_t k = 1; k < 5; k++)
		all[k] = subscribe(k, k < 3 ? 1 : 30, k % 2, false);
	match(all, 5);
	for (int round = 0; round < 200; round++) {
		write_ticks(IDS);
		take_all(&all[0]);
	}
	for (uint32_t k = 0; k < 5; k++) {
		expect_account(&all[k], 200 * all[k].width);
		assert_true(k < 3 ? !all[k].missed : all[k].missed && all[k].taken >= LOG_CELLS);
	}
	assert_int_equal(count_spill_rings(), 4);
	apus_dp_worker_take_turn(writer->worker);
	for (int i = 0; i < 5; i++)
		apus_dp_writer_trim_logs(writer->dp);
	apus_dp_worker_end_turn(writer->worker);
	assert_int_equal(count_spill_rings(), 0);
}

/* The history of late joiners is longer than the log, and passes a best-effort reader that rests. */
static void test_history_displaces_nothing(void **)
{
	struct subscriber all[3];

	open_writer(&tick_types[0], 100 * IDS, true);
	write_ticks(50 * IDS);
	all[0] = subscribe(0, IDS, false, false);
	all[1] = subscribe(0, IDS, true, true);
	all[2] = subscribe(0, 70, true, true);
	match(all, 3);
	write_ticks(IDS);
	for (int k = 2; k >= 0; k--) {
		expect_account(&all[k], (k ? 51 : 1) * all[k].width);
		assert_int_equal(all[k].missed, 0);
	}
}

static uint32_t count_polled(void)
{
	uint32_t count = 0;

	apus_dp_worker_take_turn(pair.r->workers[0]);
	for (const struct apus_dp_shm_in *end = pair.r->workers[0]->shm_polled; end;
	     end = end->next_polled)
		count++;
	apus_dp_worker_end_turn(pair.r->workers[0]);
	return count;
}

/* One poll finds the sample. */
static void pass(const struct subscriber *s)
{
	const uint64_t before = apus_counter_get(&s->reader->dp->counters.received);

	assert_int_equal(apus_write(writer, &(struct tick){s->low, 0}), 0);
	assert_true(apus_worker_poll(pair.r, 0) > 0);
	assert_int_equal(apus_take_next(s->reader, &(struct tick){0}, NULL, NULL), 1);
	assert_int_equal(apus_counter_get(&s->reader->dp->counters.received), before + 1);
}

static void test_only_busy_logs_are_polled(void **)
{
	struct pollfd fd = {.events = POLLIN};
	struct subscriber all[MANY];

	open_writer(&tick_types[0], 1, false);
	for (uint32_t k = 0; k < MANY; k++)
		all[k] = subscribe(k, 1, true, false);
	match(all, MANY);
	/* Two of three samples are for the first reader. */
	for (uint32_t i = 0; i < 9 * MANY; i++)
		pass(&all[i % 3 ? 0 : i / 3 % MANY]);
	assert_int_equal(count_polled(), 1);
	for (uint32_t i = 0; i < 40; i++)
		pass(&all[i % 4]);
	assert_int_equal(count_polled(), 4);
	for (uint32_t i = 0; i < 2000; i++)
		pass(&all[9]);
	assert_int_equal(count_polled(), 1);
	assert_int_equal(all[9].reader->dp->matches[0]->shm->page->seat.attention, APUS_SHM_POLLS);
	/* A worker that has polled can sleep, and any log wakes it. */
	fd.fd = apus_worker_fd(pair.r, 0);
	for (uint32_t k = 9; k < MANY; k++) {
		do
			apus_worker_poll(pair.r, 0);
		while (poll(&fd, 1, 0) == 1);
		assert_int_equal(apus_write(writer, &(struct tick){k, 0}), 0);
		assert_int_equal(poll(&fd, 1, 0), 1);
	}
}

/* A latched map grows to 4 MB. Its writer keeps the last version and one spare buffer. */
static void test_pool_gives_pages_back(void **)
{
	static const struct apus_type octets = {.kind = APUS_KIND_SEQUENCE,
						.element = &apus_type_uint8,
						.size_bytes = sizeof(struct apus_sequence),
						.align_bytes = alignof(struct apus_sequence)};
	static const struct apus_member member = {.name = "cells", .type = &octets};
	static const struct apus_type type = {.name = "Map",
					      .kind = APUS_KIND_STRUCT,
					      .size_bytes = sizeof(struct apus_sequence),
					      .align_bytes = alignof(struct apus_sequence),
					      .members = &member,
					      .member_count = 1};
	static uint8_t cells[4000000];
	struct subscriber s;
	struct apus_sample got;
	struct stat st;

	open_writer(&type, 1, true);
	s = subscribe(0, IDS, true, true);
	match(&s, 1);
	for (uint8_t round = 1; round <= 2; round++) {
		memset(cells, round, sizeof(cells));
		for (uint32_t bytes = 250000; bytes <= sizeof(cells); bytes += 250000) {
			assert_int_equal(apus_write(writer, &(struct apus_sequence){.length = bytes,
										    .data = cells}),
					 0);
			assert_int_equal(apus_take(s.reader, &got, 1, NULL), 1);
			assert_int_equal(memcmp((const uint8_t *)got.payload + 8, cells, bytes), 0);
			assert_int_equal(apus_return(s.reader, &got, 1), 0);
		}
		reclaim_twice();
		assert_int_equal(fstat(writer->dp->cache.pool.segment.fd, &st), 0);
		assert_in_range(st.st_blocks * 512, sizeof(cells), 9 * sizeof(cells) / 4);
	}
}

#define TEST(name, state) \
	cmocka_unit_test_prestate_setup_teardown(name, set_up, tear_down, (void *)(state))

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_more_readers_than_bits, 20),   TEST(test_more_readers_than_bits, MANY),
		TEST(test_frozen_selective_readers, 0),  TEST(test_history_displaces_nothing, 0),
		TEST(test_only_busy_logs_are_polled, 0), TEST(test_pool_gives_pages_back, 0),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
