/* SPDX-License-Identifier: Apache-2.0 */
/* Zero memory that costs pages only where it is used; see fresh.h. */
#include "base/fresh.h"

#include "base/atomics.h"
#include "base/page.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

/* From here on the rest of the last page is a third at most. */
#define MAPPED_BYTES_MIN (2 * apus_page_bytes())
/* More is a mistake, and no allocator need be asked; sanitizers end the process that does. */
#define BYTES_MAX ((size_t)1 << 39)

#if defined(__SANITIZE_ADDRESS__)
#define FROM_HEAP 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define FROM_HEAP 1
#endif
#endif
/* The address sanitizer watches the heap only. */
#ifndef FROM_HEAP
#define FROM_HEAP 0
#endif

#if defined(__SANITIZE_THREAD__)
#define HIDES_REMAP 1
#elif defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define HIDES_REMAP 1
#endif
#endif
/* The thread sanitizer does not see mremap(), and reports races with the address's last user. */
#ifndef HIDES_REMAP
#define HIDES_REMAP 0
#endif

static _Atomic uint64_t mapped;

/* 0: too much. */
static size_t bytes_of(size_t count, size_t item_bytes)
{
	size_t bytes;

	if (__builtin_mul_overflow(count ? count : 1, item_bytes, &bytes) || bytes > BYTES_MAX)
		return 0;
	return bytes;
}

static bool is_mapped(size_t bytes)
{
	return !FROM_HEAP && bytes >= MAPPED_BYTES_MIN;
}

void *apus_fresh_alloc(size_t count, size_t item_bytes)
{
	size_t bytes = bytes_of(count, item_bytes);
	void *p;

	if (bytes == 0)
		return NULL;
	if (!is_mapped(bytes))
		return calloc(1, bytes);
	bytes = apus_page_round_up(bytes);
	p = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (p == MAP_FAILED)
		return NULL;
	/* Relaxed: a sum, which orders nothing. */
	atomic_fetch_add_explicit(&mapped, bytes, memory_order_relaxed);
	return p;
}

void *apus_alloc_lines(size_t bytes)
{
	const size_t whole = (bytes + APUS_CACHE_LINE - 1) / APUS_CACHE_LINE * APUS_CACHE_LINE;
	void *p = aligned_alloc(APUS_CACHE_LINE, whole);

	return p ? memset(p, 0, whole) : NULL;
}

void apus_fresh_free(void *memory, size_t count, size_t item_bytes)
{
	size_t bytes = bytes_of(count, item_bytes);

	if (!memory)
		return;
	if (!is_mapped(bytes)) {
		free(memory);
		return;
	}
	bytes = apus_page_round_up(bytes);
	munmap(memory, bytes);
	/* Relaxed: as above. */
	atomic_fetch_sub_explicit(&mapped, bytes, memory_order_relaxed);
}

bool apus_fresh_remaps(size_t bytes)
{
	return is_mapped(bytes) && !HIDES_REMAP;
}

/* Moves the pages instead of copying them, so that unused ones stay untouched. */
static void *remap(void *memory, size_t old_bytes, size_t bytes)
{
	void *moved;

	old_bytes = apus_page_round_up(old_bytes);
	bytes = apus_page_round_up(bytes);
	moved = mremap(memory, old_bytes, bytes, MREMAP_MAYMOVE);
	if (moved == MAP_FAILED)
		return NULL;
	/* Relaxed: as above. */
	atomic_fetch_add_explicit(&mapped, bytes - old_bytes, memory_order_relaxed);
	return moved;
}

bool apus_fresh_reserve(void *array, uint32_t *capacity, uint32_t count, size_t item_bytes)
{
	const size_t old_bytes = bytes_of(*capacity, item_bytes);
	const size_t bytes = bytes_of(count, item_bytes);
	void *old, *grown;

	memcpy(&old, array, sizeof(old));
	if (old && count <= *capacity)
		return true;
	if (old && bytes && apus_fresh_remaps(old_bytes)) {
		grown = remap(old, old_bytes, bytes);
	} else {
		grown = apus_fresh_alloc(count, item_bytes);
		if (grown && old) {
			memcpy(grown, old, old_bytes);
			apus_fresh_free(old, *capacity, item_bytes);
		}
	}
	if (!grown)
		return false;
	memcpy(array, &grown, sizeof(grown));
	*capacity = count;
	return true;
}

uint64_t apus_fresh_mapped(void)
{
	/* Relaxed: as above. */
	return atomic_load_explicit(&mapped, memory_order_relaxed);
}
