/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: regions are zeroed, do not overlap, and small ones share pages, take no descriptor, and do
 * so without seeing each other's past. Method: create, fill, destroy and create again; count
 * descriptors of the process.
 */
#include "base/page.h"
#include "shm/segment.h"

#include <apus/core.h>

#include <dirent.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define COUNT 300

static struct apus_shm_segment s[COUNT];

static int descriptors(void)
{
	DIR *dir = opendir("/proc/self/fd");
	int n = 0;

	assert_non_null(dir);
	while (readdir(dir))
		n++;
	closedir(dir);
	return n;
}

static void create(struct apus_shm_segment *out, size_t bytes, unsigned flags)
{
	assert_int_equal(apus_shm_segment_create(bytes, flags, out), 0);
	assert_true(out->bytes >= bytes);
	assert_int_equal((uintptr_t)out->base % 64, 0);
	for (size_t i = 0; i < out->bytes; i++)
		assert_int_equal(((uint8_t *)out->base)[i], 0);
}

static void check(const struct apus_shm_segment *one, int value)
{
	for (size_t i = 0; i < one->bytes; i++)
		assert_int_equal(((uint8_t *)one->base)[i], value);
}

/* Sizes of every kind, filled, freed in another order and taken again: nobody sees or disturbs another. */
static void test_pieces(void **state)
{
	int before = descriptors();
	(void)state;

	for (int round = 0; round < 3; round++) {
		for (int i = 0; i < COUNT; i++) {
			if (s[i].base)
				continue;
			create(&s[i], (size_t)(1 + i * 37 % 8192), APUS_SHM_TOUCH);
			memset(s[i].base, i % 251 + 1, s[i].bytes);
		}
		for (int i = 0; i < COUNT; i++)
			check(&s[i], i % 251 + 1);
		assert_int_equal(descriptors(), before);
		for (int i = round; i < COUNT; i += 2)
			apus_shm_segment_destroy(&s[i]);
	}
	for (int i = 0; i < COUNT; i++)
		apus_shm_segment_destroy(&s[i]);
	assert_int_equal(descriptors(), before);
}

/* A piece where somebody else was before is zero, touched or not. Pieces that are not touched have
 * shelves of their own, or touched neighbours would bring their pages in. */
static void test_lazy(void **state)
{
	const unsigned flags[] = {APUS_SHM_LAZY, 0};

	(void)state;
	for (int i = 0; i < 2; i++) {
		void *place;

		create(&s[i], 700, flags[i]); /* keeps the shelf */
		create(&s[2], 700, flags[i]);
		place = s[2].base;
		memset(place, 0xa5, s[2].bytes);
		apus_shm_segment_destroy(&s[2]);
		create(&s[2], 700, flags[i]);
		assert_ptr_equal(s[2].base, place);
		apus_shm_segment_destroy(&s[2]);
	}
	assert_ptr_not_equal(s[0].shelf, s[1].shelf);
	apus_shm_segment_destroy(&s[1]);
	apus_shm_segment_destroy(&s[0]);
}

/* One size: 64 in one region, the 65th in another; a piece given back is the next one taken. */
static void test_shelf(void **state)
{
	int before = descriptors();
	void *place;
	(void)state;

	for (int i = 0; i < 64; i++)
		create(&s[i], 500, 0);
	assert_ptr_equal(s[63].shelf, s[0].shelf);
	create(&s[64], 512, 0);
	assert_ptr_not_equal(s[64].shelf, s[0].shelf);
	create(&s[65], 513, 0);
	assert_ptr_not_equal(s[65].shelf, s[64].shelf);
	assert_int_equal(s[64].bytes, 512);
	assert_int_equal(s[65].bytes, 1024);
	for (int i = 0; i < 66; i++)
		assert_int_equal(s[i].fd, -1);
	place = s[64].base;
	apus_shm_segment_destroy(&s[64]);
	assert_int_equal(msync(place, 1, MS_ASYNC), -1); /* its region is gone */
	place = s[7].base;
	apus_shm_segment_destroy(&s[7]);
	create(&s[7], 512, 0);
	assert_ptr_equal(s[7].base, place);
	for (int i = 0; i < 66; i++)
		apus_shm_segment_destroy(&s[i]);
	assert_int_equal(descriptors(), before);
}

/* What is large, or is asked for so, is a region of its own. */
static void test_own(void **state)
{
	(void)state;
	create(&s[0], 8193, 0);
	create(&s[1], 100, APUS_SHM_OWN);
	create(&s[2], 8192, 0);
	assert_int_equal(s[0].bytes, apus_page_round_up(8193));
	assert_true(s[0].fd >= 0 && !s[0].shelf);
	assert_int_equal(s[1].bytes, apus_page_bytes());
	assert_true(s[1].fd >= 0 && !s[1].shelf);
	assert_true(s[2].fd == -1 && s[2].shelf);
	for (int i = 0; i < 3; i++) {
		apus_shm_segment_destroy(&s[i]);
		assert_null(s[i].base);
		apus_shm_segment_destroy(&s[i]);
	}
	assert_int_equal(apus_shm_segment_create(0, 0, &s[0]), APUS_EINVAL);
	assert_int_equal(apus_shm_segment_create(SIZE_MAX, 0, &s[0]), APUS_EINVAL);
}

/* Of a region of 16 pages; -1: it is not mapped. */
static int resident_pages(void *base)
{
	unsigned char pages[16];
	int n = 0;

	if (mincore(base, sizeof(pages) * apus_page_bytes(), pages) != 0)
		return -1;
	for (size_t i = 0; i < sizeof(pages); i++)
		n += pages[i] & 1;
	return n;
}

static void test_touch(void **state)
{
	int before = descriptors();
	void *place;

	(void)state;
	assert_int_equal(apus_shm_segment_create(16 * apus_page_bytes(), APUS_SHM_LAZY, &s[0]), 0);
	place = s[0].base;
	assert_int_equal(descriptors(), before);
	assert_int_equal(resident_pages(place), 0);
	apus_shm_segment_destroy(&s[0]);
	assert_int_equal(resident_pages(place), -1);
	assert_int_equal(apus_shm_segment_create(16 * apus_page_bytes(),
						 APUS_SHM_LAZY | APUS_SHM_TOUCH, &s[0]),
			 0);
	assert_int_equal(resident_pages(s[0].base), 16);
	apus_shm_segment_destroy(&s[0]);
}

static void fill_piece_in_child(void)
{
	int status;
	pid_t child = fork();

	if (child == 0) {
		alarm(30);
		if (apus_shm_segment_create(100, 0, &s[1]) != 0)
			_exit(1);
		memset(s[1].base, 0xff, 100);
		_exit(0);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
}

/* Parent and child take the same piece of a shelf that was there before. */
static void test_fork(void **state)
{
	(void)state;
	assert_int_equal(apus_shm_segment_create(100, 0, &s[0]), 0);
	fill_piece_in_child();
	assert_int_equal(apus_shm_segment_create(100, APUS_SHM_LAZY, &s[1]), 0);
	assert_int_equal(*(uint8_t *)s[1].base, 0);
	apus_shm_segment_destroy(&s[1]);
	apus_shm_segment_destroy(&s[0]);
}

static _Atomic int churned; /* pieces; negative: stop */

static void *churn(void *unused)
{
	while (apus_shm_segment_create(100, 0, &s[2]) == 0) {
		apus_shm_segment_destroy(&s[2]);
		if (churned++ < 0)
			break;
	}
	return unused;
}

static void test_fork_beside_a_thread(void **state)
{
	pthread_t thread;

	(void)state;
	assert_int_equal(apus_shm_segment_create(100, 0, &s[0]), 0);
	assert_int_equal(pthread_create(&thread, NULL, churn, NULL), 0);
	while (churned == 0)
		usleep(100);
	for (int i = 0; i < 50; i++)
		fill_piece_in_child();
	churned = -1;
	pthread_join(thread, NULL);
	apus_shm_segment_destroy(&s[0]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_pieces),
		cmocka_unit_test(test_lazy),
		cmocka_unit_test(test_shelf),
		cmocka_unit_test(test_own),
		cmocka_unit_test(test_touch),
		cmocka_unit_test(test_fork),
		cmocka_unit_test(test_fork_beside_a_thread),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
