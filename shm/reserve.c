/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reserved memory; see reserve.h. A shelf is a mapping of 64 pieces of one size. Shelves with room hang in a list by size;
 * an empty one is unmapped. A piece that was used before is cleared when it is taken again.
 */
#include "shm/reserve.h"

#include "base/process_lock.h"
#include "base/fresh.h"
#include "base/page.h"
#include "shm/sparse.h"

#include <apus/core.h>

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define PIECES     64
#define UNIT_BYTES ((size_t)128) /* what the most aligned struct needs */
#define SIZES      (APUS_SHM_SHELVED_MAX_BYTES / UNIT_BYTES)
/* More is a mistake, and no allocator need be asked; sanitizers end the process that does. */
#define BYTES_MAX ((size_t)1 << 38)

/* Lazy pieces below this size stay untouched, because a process may have thousands. */
#define LAZY_BYTES APUS_SHM_HUGE_MIN_BYTES

enum kind { TOUCHED, LAZY, SPARSE, KINDS };

struct apus_shm_shelf {
	char *base;
	size_t piece_bytes;
	enum kind kind;
	uint64_t used;                      /* a bit for each piece */
	uint64_t ever;                      /* those that were used at some time */
	struct apus_shm_shelf *next, *prev; /* in the list of its size while it has room */
};

/* Under the process lock. Lazy pieces lie apart: touched neighbours would bring their pages in. */
static struct apus_shm_shelf *with_room[KINDS][SIZES];

static struct apus_shm_shelf **list_of(const struct apus_shm_shelf *s)
{
	return &with_room[s->kind][s->piece_bytes / UNIT_BYTES - 1];
}

static void link_shelf(struct apus_shm_shelf *s)
{
	s->prev = NULL;
	s->next = *list_of(s);
	if (s->next)
		s->next->prev = s;
	*list_of(s) = s;
}

static void unlink_shelf(struct apus_shm_shelf *s)
{
	*(s->prev ? &s->prev->next : list_of(s)) = s->next;
	if (s->next)
		s->next->prev = s->prev;
}

/* With room for one piece more; NULL without memory. Under lock. */
static struct apus_shm_shelf *shelf_of(size_t piece_bytes, enum kind kind)
{
	struct apus_shm_shelf *s = with_room[kind][piece_bytes / UNIT_BYTES - 1];

	if (s)
		return s;
	s = calloc(1, sizeof(*s));
	if (!s)
		return NULL;
	s->piece_bytes = piece_bytes;
	s->kind = kind;
	/* Private, or a forked child would hand out the same pieces as its parent. */
	s->base = kind == SPARSE ? apus_shm_sparse_map(piece_bytes * PIECES, PROT_READ | PROT_WRITE,
						       MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
				 : mmap(NULL, piece_bytes * PIECES, PROT_READ | PROT_WRITE,
					MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (s->base == MAP_FAILED) {
		free(s);
		return NULL;
	}
	/* One piece in use must not bring 2 MiB of its neighbours in. A kernel without huge pages refuses. */
	(void)madvise(s->base, piece_bytes * PIECES, MADV_NOHUGEPAGE);
	link_shelf(s);
	return s;
}

static int take_piece(size_t piece_bytes, enum kind kind, struct apus_shm_reserve *out)
{
	struct apus_shm_shelf *s;
	bool is_zero = false;
	uint32_t piece = 0;

	apus_process_lock();
	s = shelf_of(piece_bytes, kind);
	if (s) {
		piece = (uint32_t)__builtin_ctzll(~s->used);
		is_zero = !(s->ever >> piece & 1);
		s->used |= UINT64_C(1) << piece;
		s->ever |= UINT64_C(1) << piece;
		if (s->used == UINT64_MAX)
			unlink_shelf(s);
	}
	apus_process_unlock();
	if (!s)
		return APUS_ENOMEM;
	*out = (struct apus_shm_reserve){.base = s->base + piece * piece_bytes, .shelf = s};
	if (!is_zero)
		memset(out->base, 0, piece_bytes);
	return 0;
}

/* A mapping begins small, because what is added to a sparse one stays untouched. */
static char *allocate_sparse(size_t bytes)
{
	const size_t page = apus_page_bytes();
	uint32_t pages = 2;
	char *whole;

	if (bytes <= pages * page || !apus_fresh_remaps(pages * page))
		return apus_fresh_alloc(1, bytes);
	whole = apus_fresh_alloc(pages, page);
	if (!whole)
		return NULL;
	apus_shm_sparse_mark(whole, pages * page);
	if (apus_fresh_reserve(&whole, &pages, (uint32_t)(apus_page_round_up(bytes) / page), page))
		return whole;
	apus_fresh_free(whole, pages, page);
	return NULL;
}

static int take_whole(size_t bytes, enum kind kind, struct apus_shm_reserve *out)
{
	char *whole;

	/* Under the address sanitizer it may be heap memory, which is aligned to 16. */
	bytes += UNIT_BYTES;
	/* The kernel aligns a multiple of the huge page size. */
	if (bytes > APUS_SHM_HUGE_BYTES)
		bytes += -bytes % APUS_SHM_HUGE_BYTES;
	whole = kind == SPARSE ? allocate_sparse(bytes) : apus_fresh_alloc(1, bytes);

	if (!whole)
		return APUS_ENOMEM;
	/* As for a shelf. Equal flags also let neighbours merge, and vm.max_map_count is low. */
	if (bytes < APUS_SHM_HUGE_MIN_BYTES)
		(void)madvise(whole, bytes, MADV_NOHUGEPAGE);
	out->whole = whole;
	out->whole_bytes = bytes;
	out->base = whole + (-(uintptr_t)whole & (UNIT_BYTES - 1));
	return 0;
}

void apus_shm_reserve_touch(const struct apus_shm_reserve *reserve, unsigned flags)
{
	if (flags & APUS_SHM_LAZY &&
	    (!(flags & APUS_SHM_TOUCH) || reserve->whole_bytes < LAZY_BYTES))
		return;
	if (reserve->shelf)
		memset(reserve->base, 0, reserve->shelf->piece_bytes);
	if (reserve->whole_bytes >= APUS_SHM_HUGE_BYTES)
		(void)madvise(reserve->whole, reserve->whole_bytes, MADV_HUGEPAGE);
	for (size_t at = 0; at < reserve->whole_bytes; at += apus_page_bytes())
		((volatile char *)reserve->whole)[at] = 0;
}

int apus_shm_reserve(size_t bytes, unsigned flags, struct apus_shm_reserve *reserve_out)
{
	const enum kind kind = flags & APUS_SHM_SPARSE ? SPARSE
			       : flags & APUS_SHM_LAZY ? LAZY
						       : TOUCHED;
	int rc;

	*reserve_out = (struct apus_shm_reserve){0};
	if (bytes == 0 || bytes > BYTES_MAX)
		return APUS_ENOMEM;
	rc = bytes <= APUS_SHM_SHELVED_MAX_BYTES
		     ? take_piece((bytes + UNIT_BYTES - 1) / UNIT_BYTES * UNIT_BYTES, kind,
				  reserve_out)
		     : take_whole(bytes, kind, reserve_out);
	apus_shm_reserve_touch(reserve_out, flags);
	return rc;
}

void *apus_shm_arena_take(struct apus_shm_arena *arena, size_t bytes)
{
	return apus_shm_reserve_part(arena->base, &arena->used_bytes,
				     (bytes + UNIT_BYTES - 1) / UNIT_BYTES, UNIT_BYTES);
}

int apus_shm_reserve_in(struct apus_shm_arena *arena, size_t bytes, unsigned flags,
			struct apus_shm_reserve *reserve_out)
{
	if (!arena)
		return apus_shm_reserve(bytes, flags, reserve_out);
	*reserve_out = (struct apus_shm_reserve){.base = apus_shm_arena_take(arena, bytes)};
	return 0;
}

void apus_shm_unreserve(struct apus_shm_reserve *reserve)
{
	struct apus_shm_shelf *s = reserve->shelf;
	size_t piece;

	if (!s) {
		apus_fresh_free(reserve->whole, 1, reserve->whole_bytes);
	} else {
		piece = (size_t)((char *)reserve->base - s->base) / s->piece_bytes;
		apus_process_lock();
		if (s->used == UINT64_MAX)
			link_shelf(s);
		s->used &= ~(UINT64_C(1) << piece);
		if (s->used == 0) {
			unlink_shelf(s);
			munmap(s->base, s->piece_bytes * PIECES);
			free(s);
		}
		apus_process_unlock();
	}
	*reserve = (struct apus_shm_reserve){0};
}
