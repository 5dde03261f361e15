/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: each reader of a log gets its own records once and in order, however far it lags. Slots stay
 * while a reader needs them, and come back once. Nonsense breaks only the match that it comes from.
 * Method: all ends in one thread, against a model. tests/explore has the concurrent orders.
 */
#include "tests/shm/log_ends.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define READERS 6 /* the even ones are reliable */
#define QUOTA   8
#define STEPS   100000

static struct {
	void *memory;
	struct log_writer w;
	struct log_page pages[READERS];
	struct apus_shm_log_reader readers[READERS];
	uint64_t slots[LOG_TICKETS + 1]; /* the number in each; 0: free */
	uint32_t given[READERS][STEPS], given_count[READERS], taken_count[READERS];
	struct log_record kept[READERS];
} f;

static void release(void *, uint32_t slot)
{
	assert_int_not_equal(f.slots[slot], 0);
	f.slots[slot] = 0;
}

/* The 32 bits that a cursor has of both numbers wrap soon. */
static void join(int k)
{
	memset(&f.pages[k], 0, sizeof(f.pages[k]));
	log_join(&f.w, &f.pages[k], k, k % 2 == 0);
	f.readers[k] = log_reader(f.memory, &f.pages[k], k);
	f.readers[k].next = (struct apus_shm_cursor){f.w.log.tail, UINT32_MAX - 100};
	f.w.members[k].next.ordinal = f.w.members[k].taken = UINT32_MAX - 100;
	f.given_count[k] = f.taken_count[k] = 0;
	f.kept[k].slot = LOG_NO_SLOT;
}

static int set_up(void **)
{
	srand(1);
	f.memory = calloc(1, apus_shm_log_bytes(log_shape));
	log_writer_init(&f.w, f.memory, QUOTA, release, NULL);
	f.w.log.limit += f.w.log.tail = UINT32_MAX - 1000;
	for (int k = 0; k < READERS; k++)
		join(k);
	return 0;
}

static int tear_down(void **)
{
	for (int k = 0; k < READERS; k++)
		log_leave(&f.w, k);
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(f.slots); i++)
		assert_int_equal(f.slots[i], 0);
	free(f.memory);
	return 0;
}

static uint64_t put(uint64_t mask, bool has_slot)
{
	static uint32_t number;
	uint32_t slot = has_slot ? 0 : LOG_NO_SLOT;

	while (has_slot && f.slots[slot])
		slot++;
	mask = log_put(&f.w, mask, ++number, slot);
	if (mask && has_slot)
		f.slots[slot] = number;
	for (int k = 0; k < READERS; k++)
		if (mask >> k & 1)
			f.given[k][f.given_count[k]++] = number;
	return mask;
}

/* A reader keeps its last slot until its next take. */
static bool take(int k)
{
	struct log_record *record = &f.kept[k];

	if (record->slot != LOG_NO_SLOT) {
		assert_int_equal(f.slots[record->slot], record->number);
		apus_shm_retain(&f.readers[k], (uint32_t)record->ticket, false);
	}
	if (!log_take(&f.readers[k], record)) {
		record->slot = LOG_NO_SLOT;
		assert_int_equal(f.taken_count[k] + f.readers[k].lost, f.given_count[k]);
		return false;
	}
	assert_true(k % 2 || f.readers[k].lost == 0);
	assert_int_equal(record->number, f.given[k][f.taken_count[k]++ + f.readers[k].lost]);
	return true;
}

static uint32_t take_all(int k)
{
	uint32_t count = 0;

	while (take(k))
		count++;
	return count;
}

static void test_sizes(void **)
{
	struct apus_shm_log_shape shape;

	assert_false(apus_shm_log_shape(1, 0, &shape) || apus_shm_log_shape(6, 0, &shape));
	assert_false(apus_shm_log_shape(2 * APUS_SHM_CAPACITY_MAX, 0, &shape));
	assert_false(apus_shm_log_shape(8, APUS_SHM_INLINE_MAX + 1, &shape));
	for (uint32_t bytes = 0; bytes <= APUS_SHM_INLINE_MAX; bytes++) {
		assert_true(apus_shm_log_shape(8, bytes, &shape));
		assert_in_range(apus_shm_inline_bytes(shape), bytes, bytes + APUS_LINE_BYTES - 1);
		assert_true(shape.cell_words <= APUS_SHM_CELL_WORDS_MAX);
	}
}

/* Readers 0 and 1 want all records, and 2 and 3 a tenth. Only reader 4 keeps up. */
static void test_frozen_readers(void **)
{
	for (int i = 0; i < 30 * LOG_CELLS; i++) {
		assert_int_equal(put(i % 10 ? 0x13 : 0x1f, false) & 0x12, 0x12);
		assert_true(take(4));
	}
	assert_int_equal(take_all(0), LOG_CELLS);
	assert_in_range(take_all(1), LOG_CELLS - LOG_CELLS / 8 + 1, LOG_CELLS + 1);
	assert_int_equal(take_all(2), LOG_CELLS);
	assert_in_range(take_all(3), LOG_CELLS, LOG_CELLS + 2);
	assert_int_equal(f.w.log.displaced, f.readers[1].lost + f.readers[3].lost);
	assert_int_equal(put(0x3f, false), 0x3f);
}

/* Reader 2 retains everything, which keeps no more than its quota. */
static void test_quota(void **)
{
	struct log_record record;

	f.pages[2].retained[0] = UINT64_MAX;
	for (int i = 0; i < 100; i++) {
		assert_int_equal(put(0x17, true), i < QUOTA ? 0x17 : 0x12);
		assert_true(take(4));
		(void)log_take(&f.readers[2], &record);
	}
	apus_shm_tickets_collect(&f.w.tickets);
	assert_int_equal(f.w.tickets.count, 2 * QUOTA);
	assert_int_equal(take_all(0), QUOTA);
	assert_int_equal(take_all(1), QUOTA);
}

static void test_nonsense_cursor(void **)
{
	static const int64_t steps[][2] = {{5, 1}, {2, 3}, {-1, 1}, {0, -1}, {1 << 30, 1 << 30}};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(steps); i++) {
		const struct apus_shm_cursor c = f.readers[0].next;

		for (int n = 0; n < 4; n++)
			put(1, true);
		f.pages[0].seat.cursor = apus_shm_cursor_word((struct apus_shm_cursor){
			c.position + (uint64_t)steps[i][0], c.ordinal + (uint64_t)steps[i][1]});
		assert_false(apus_shm_log_refresh(&f.w.log, &f.w.members[0]));
		f.pages[0].seat.cursor = apus_shm_cursor_word(c);
		assert_int_equal(put(3, false), 2);
		log_leave(&f.w, 0);
		join(0);
	}
}

static void test_nonsense_stamp(void **)
{
	struct log_record record;

	*apus_shm_log_free_cell(&f.w.log) = f.w.log.tail + 1 + LOG_CELLS;
	assert_false(log_take(&f.readers[0], &record));
	put(1, false);
	assert_false(log_take(&f.readers[0], &record));
	assert_true(f.readers[0].broken);
}

static void scribble(int k)
{
	apus_shm_word *words[] = {&f.pages[k].seat.cursor, f.pages[k].retained,
				  &f.pages[k].spill[rand() % (LOG_CELLS * APUS_SHM_CELL_ALIGN)]};

	*words[rand() % 3] += (uint64_t)(rand() % 3) << 32 | (uint64_t)(rand() % 8);
	(void)log_take(&f.readers[k], &(struct log_record){0});
}

/* Readers 4 and 5 write nonsense. */
static void test_random(void **)
{
	int resting = 0, wants_all = 0, slot_share = 0;

	for (int step = 0; step < STEPS; step++) {
		const int k = rand() % READERS, what = rand() % 400;

		if (what == 0) {
			resting = rand();
			wants_all = rand();
			slot_share = rand() % 3 * 40;
		} else if (what == 1 || (k >= 4 && f.w.log.broken >> k & 1)) {
			log_leave(&f.w, k);
			join(k);
		} else if (what < 80) {
			put((uint64_t)(wants_all | 1 << k) % (1 << READERS), what < slot_share);
		} else if (!(resting >> k & 1)) {
			k < 4 ? (void)take(k) : scribble(k);
		}
	}
	assert_int_equal(f.w.log.broken & 0xf, 0);
}

static void test_ready_bitmap(void **)
{
	struct apus_shm_ready *ready = &f.pages[0].ready;

	assert_true(apus_shm_log_is_polled(&f.w.log, 3));
	put(2, false);
	assert_true(apus_shm_log_arm(&f.readers[0]) && apus_shm_ready_doze(ready));
	assert_true(apus_shm_log_is_polled(&f.w.log, 2) && !apus_shm_log_is_polled(&f.w.log, 3));
	put(3, false);
	assert_int_equal(apus_shm_log_disarm(&f.w.log, 3), 1);
	assert_int_equal(apus_shm_log_disarm(&f.w.log, 3), 0);
	assert_true(apus_shm_ready_set(ready, APUS_SHM_READY_BITS - 1));
	assert_false(apus_shm_ready_set(ready, 1)); /* one ring for a sleep */
	assert_false(apus_shm_ready_doze(ready) || apus_shm_log_arm(&f.readers[0]));
	assert_int_equal(apus_shm_ready_take(&ready->summary), UINT64_C(3) << 62 | 1);
	assert_int_equal(apus_shm_ready_take(&ready->words[0]), 2);
	assert_false(apus_shm_ready_has_bits(ready) || apus_shm_ready_set(ready, 1));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_sizes), TEST(test_frozen_readers), TEST(test_quota),
		TEST(test_nonsense_cursor),   TEST(test_nonsense_stamp), TEST(test_random),
		TEST(test_ready_bitmap),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
