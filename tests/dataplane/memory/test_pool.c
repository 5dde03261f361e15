/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: buffers of a pool never overlap, are reused, and stay within the budget; another mapping of a
 * shared pool finds each buffer after any growth and cannot write; a block keeps its contents.
 * Method: random sizes with a pattern in each buffer, in private, shared and fixed pools.
 */
#include "dataplane/memory/block.h"
#include "dataplane/memory/pool.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <apus/core.h>
#include <cmocka.h>

#define BUFFERS 64

static void churn(struct apus_dp_pool *pool, struct apus_shm_area *view)
{
	uint8_t *held[BUFFERS] = {0};
	uint32_t sizes[BUFFERS] = {0};
	uint64_t seed = 3;

	for (int step = 0; step < 5000; step++) {
		uint32_t i;

		seed = seed * UINT64_C(6364136223846793005) + 1;
		i = (uint32_t)(seed >> 58);
		for (uint32_t at = 0; at < sizes[i]; at += 61)
			assert_int_equal(held[i][at], i);
		if (held[i])
			apus_dp_pool_put(pool, held[i]);
		if (step % 100 == 0)
			apus_dp_pool_trim(pool);
		sizes[i] = 1 + (uint32_t)(seed >> 20) % (2u << (seed >> 50) % 17);
		held[i] = apus_dp_pool_get(pool, sizes[i]);
		assert_int_equal((uintptr_t)(held[i] + 4) % 64, 0);
		assert_in_range(apus_dp_pool_room(held[i]), sizes[i], sizes[i] * 3 / 2 + 96);
		memset(held[i], (int)i, sizes[i]);
		if (!view)
			continue;
		if (view->mapped_bytes < pool->bytes && step % 3 == 0)
			assert_non_null(apus_shm_area_grow(view, pool->bytes - view->mapped_bytes));
		if (view->mapped_bytes == pool->bytes)
			assert_memory_equal(apus_shm_area_find(view,
							       apus_dp_pool_offset(pool, held[i]) +
								       APUS_DP_SLOT_PAYLOAD,
							       sizes[i]),
					    held[i], sizes[i]);
	}
	assert_true(pool->bytes < 8 << 20);
}

static void a_private_pool_reuses_its_buffers(void **)
{
	struct apus_budget budget = {.limit_bytes = 1 << 30};
	struct apus_dp_pool pool;

	apus_dp_pool_init(&pool, &budget);
	churn(&pool, NULL);
	assert_int_equal(apus_counter_get(&budget.used_bytes), pool.bytes);
	apus_dp_pool_fini(&pool);
	assert_int_equal(apus_counter_get(&budget.used_bytes), 0);
}

static void a_shared_pool_can_be_followed_but_not_written(void **)
{
	struct apus_shm_area view;
	struct apus_dp_pool pool;

	assert_int_equal(apus_dp_pool_init_shared(&pool, NULL, false), 0);
	assert_int_equal(apus_shm_area_open(&view, pool.segment.fd, 0, pool.area.max_bytes + 1),
			 APUS_EINVAL);
	assert_int_equal(apus_shm_area_open(&view, pool.segment.fd, 0, pool.area.max_bytes), 0);
	churn(&pool, &view);
	assert_null(apus_shm_area_find(&view, view.mapped_bytes - 1, 2));
	assert_null(apus_shm_area_grow(&view, view.max_bytes));
	assert_int_equal(mprotect(view.extents->base, 1, PROT_READ | PROT_WRITE), -1);
	apus_shm_area_close(&view);
	apus_dp_pool_fini(&pool);
}

/* A sample grows to 4 MB, and each version replaces the last. Returns the bytes that the file then has. */
static size_t grow_and_trim(struct apus_dp_pool *pool, int fd)
{
	uint8_t *last = NULL, byte = 0;
	struct stat st;

	for (uint32_t bytes = 250000; bytes <= 4000000; bytes += 250000) {
		uint8_t *next = memset(apus_dp_pool_get(pool, bytes), 7, bytes);

		if (last)
			apus_dp_pool_put(pool, last);
		last = next;
	}
	last[0] = 42;
	apus_dp_pool_trim(pool);
	assert_int_equal(
		pread(fd, &byte, 1, (off_t)apus_dp_pool_offset(pool, last) + APUS_DP_SLOT_PAYLOAD),
		1);
	assert_int_equal(byte, 42);
	apus_dp_pool_put(pool, last);
	assert_int_equal(fstat(fd, &st), 0);
	assert_true((size_t)st.st_blocks * 512 <= apus_counter_get(&pool->budget->used_bytes));
	return (size_t)st.st_blocks * 512;
}

/* qemu-user ignores madvise(). */
static bool can_remove_pages(void)
{
	char *page = mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	bool is_removed;

	*page = 1;
	is_removed = madvise(page, 1, MADV_REMOVE) == 0 && *page == 0;
	munmap(page, 1);
	return is_removed;
}

static void a_shared_pool_shrinks_until_it_is_sealed(void **)
{
	struct apus_budget budget = {.limit_bytes = 64 << 20};
	struct apus_dp_pool pool;
	uint64_t mapped_bytes = 0;
	int fd;

	if (!can_remove_pages())
		skip();
	assert_int_equal(apus_dp_pool_init_shared(&pool, &budget, true), 0);
	fd = apus_shm_area_export(&pool.area, true);
	assert_ptr_equal(mmap(NULL, 1, PROT_WRITE, MAP_SHARED, fd, 0), MAP_FAILED);
	for (int round = 0; round < 3; round++) {
		assert_in_range(grow_and_trim(&pool, fd), 4000000, 8500000); /* and one spare */
		assert_true(round == 0 || pool.area.mapped_bytes == mapped_bytes);
		mapped_bytes = pool.area.mapped_bytes;
		apus_dp_pool_trim(&pool);
		assert_int_equal(apus_counter_get(&budget.used_bytes), 0);
	}
	assert_int_equal(apus_shm_area_export(&pool.area, false), pool.segment.fd);
	assert_ptr_equal(mmap(NULL, 1, PROT_WRITE, MAP_SHARED, pool.segment.fd, 0), MAP_FAILED);
	assert_true(grow_and_trim(&pool, fd) > 16000000);
	close(fd);
	apus_dp_pool_fini(&pool);
}

static void many_shared_pools_have_few_descriptors(void **)
{
	enum { POOLS = 300 };
	static struct apus_dp_pool pools[POOLS];
	struct apus_budget budget = {.limit_bytes = 1 << 30};
	struct apus_shm_area view;
	const int lowest_fd = dup(0);
	int files = 0;

	close(lowest_fd);
	for (int i = 0; i < POOLS; i++) {
		assert_int_equal(apus_dp_pool_init_shared(&pools[i], &budget, false), 0);
		files += i == 0 || pools[i].segment.fd != pools[i - 1].segment.fd;
		memcpy(apus_dp_pool_get(&pools[i], 5000), &i, sizeof(i));
	}
	assert_in_range(files, 9, 14);
	/* Each window has its own contents, also after its neighbours have gone. */
	for (int i = 0; i < POOLS; i++) {
		const struct apus_shm_area *area = &pools[i].area;
		const int fd = pools[i].segment.fd;

		assert_int_equal(apus_shm_area_open(&view, fd, UINT64_MAX - 4095, 4096),
				 APUS_EINVAL);
		assert_int_equal(apus_shm_area_open(&view, fd, area->file_offset, area->max_bytes),
				 0);
		assert_memory_equal(apus_shm_area_grow(&view, area->mapped_bytes) +
					    APUS_DP_SLOT_PAYLOAD,
				    &i, sizeof(i));
		apus_shm_area_close(&view);
		apus_dp_pool_fini(&pools[i]);
	}
	for (int fd = lowest_fd; fd < lowest_fd + files; fd++)
		assert_int_equal(fcntl(fd, F_GET_SEALS), -1);
}

static void at_the_budget_a_larger_buffer_serves(void **)
{
	struct apus_budget budget = {.limit_bytes = 100000};
	struct apus_dp_pool pool;
	uint8_t *large;

	apus_dp_pool_init(&pool, &budget);
	assert_null(apus_dp_pool_get(&pool, APUS_DP_POOL_BYTES_MAX));
	assert_int_equal(apus_counter_get(&budget.used_bytes), 0);
	large = apus_dp_pool_get(&pool, 60000);
	while (apus_dp_pool_get(&pool, 1000))
		;
	assert_in_range(apus_counter_get(&budget.used_bytes), 98000, 100000);
	apus_dp_pool_put(&pool, large);
	assert_ptr_equal(apus_dp_pool_get(&pool, 1000), large);
	apus_dp_pool_fini(&pool);
}

static void a_fixed_pool_has_its_count(void **)
{
	struct apus_dp_pool pool;
	uint8_t *last = NULL;

	assert_int_equal(apus_dp_pool_init_fixed(&pool, 100, 5, NULL, 0), 0);
	for (uint32_t i = 0; i < 5; i++) {
		last = apus_dp_pool_get(&pool, 1 + 20 * i);
		assert_int_equal(apus_dp_pool_offset(&pool, last), 192 * i);
	}
	assert_null(apus_dp_pool_get(&pool, 1));
	apus_dp_pool_put(&pool, last);
	assert_ptr_equal(apus_dp_pool_get(&pool, 100), last);
	apus_dp_pool_allow_growth(&pool, NULL);
	assert_int_equal(apus_dp_pool_room(apus_dp_pool_get(&pool, 1)), 132);
	apus_dp_pool_fini(&pool);
}

static void a_block_keeps_its_contents(void **)
{
	struct apus_budget budget = {.limit_bytes = 1000};
	struct apus_dp_block block = {0};
	uint32_t *numbers = NULL;
	char *rows = NULL;
	const struct apus_dp_array small[] = {APUS_DP_ARRAY(numbers, 2, 0), {&rows, 2, 2, 0, 0}};
	const struct apus_dp_array large[] = {APUS_DP_ARRAY(numbers, 4, 2), {&rows, 3, 3, 2, 2}};
	const struct apus_dp_array huge[] = {APUS_DP_ARRAY(numbers, 400, 4)};

	assert_int_equal(apus_dp_block_resize(&block, small, 2, NULL, &budget), 0);
	numbers[1] = 7;
	memcpy(rows, (char[]){'a', 'b', 'c', 'd'}, 4);
	assert_int_equal(apus_dp_block_resize(&block, large, 2, NULL, &budget), 0);
	assert_int_equal(apus_dp_block_resize(&block, huge, 1, NULL, &budget), APUS_ENOMEM);
	assert_memory_equal(numbers, ((uint32_t[]){0, 7, 0, 0}), 16);
	assert_memory_equal(rows, "ab\0cd\0\0\0", 9);
	apus_dp_block_fini(&block, &budget);
	assert_int_equal(apus_counter_get(&budget.used_bytes), 0);
}

static void trimming_refunds_unused_chunks(void **)
{
	struct apus_budget budget = {.limit_bytes = 64 << 20};
	struct apus_dp_pool pool;
	uint8_t *held[BUFFERS];

	apus_dp_pool_init(&pool, &budget);
	for (int i = 0; i < BUFFERS; i++)
		memset(held[i] = apus_dp_pool_get(&pool, 100000), i, 100000);
	for (int i = 1; i < BUFFERS; i++)
		apus_dp_pool_put(&pool, held[i]);
	apus_dp_pool_trim(&pool);
	assert_int_equal(pool.bytes, 2 * 131072); /* the buffer in use, and a spare */
	assert_int_equal(apus_counter_get(&budget.used_bytes), pool.bytes);
	assert_int_equal(held[0][99999], 0);
	apus_dp_pool_put(&pool, held[0]);
	apus_dp_pool_trim(&pool);
	assert_int_equal(apus_counter_get(&budget.used_bytes), 0);
	churn(&pool, NULL);
	apus_dp_pool_fini(&pool);
	assert_int_equal(apus_counter_get(&budget.used_bytes), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(trimming_refunds_unused_chunks),
		cmocka_unit_test(a_private_pool_reuses_its_buffers),
		cmocka_unit_test(a_shared_pool_can_be_followed_but_not_written),
		cmocka_unit_test(a_shared_pool_shrinks_until_it_is_sealed),
		cmocka_unit_test(many_shared_pools_have_few_descriptors),
		cmocka_unit_test(at_the_budget_a_larger_buffer_serves),
		cmocka_unit_test(a_fixed_pool_has_its_count),
		cmocka_unit_test(a_block_keeps_its_contents),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
