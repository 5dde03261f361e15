/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Pools of frame buffers. Who gives and who takes decides their kind:
 *
 * - Received frames and those of whoever has the port's claim: one thread at a time, so a plain stack. The buffer given
 *   back last is taken next and is still in the cache, where a ring walks through megabytes. DPDK's own stack has a
 *   spinlock, and its caches a thread's number, which threads not made by DPDK have not.
 * - Frames that a queue stages: taken by its owner while the claim's holder gives back: a ring of one producer and one
 *   consumer.
 * - Frames of a driver that has a thread of its own: DPDK's ring for many threads.
 */
#include "dataplane/io/dpdk/device.h"

#include <errno.h>
#include <rte_malloc.h>
#include <rte_mbuf.h>
#include <rte_mempool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

struct stack {
	uint32_t count, room;
	void *objects[];
};

static int stack_alloc(struct rte_mempool *pool)
{
	struct stack *s =
		rte_malloc_socket(NULL, sizeof(*s) + (size_t)pool->size * sizeof(s->objects[0]),
				  APUS_CACHE_LINE, pool->socket_id);

	if (!s)
		return -ENOMEM;
	s->count = 0;
	s->room = pool->size;
	pool->pool_data = s;
	return 0;
}

static void stack_free(struct rte_mempool *pool)
{
	rte_free(pool->pool_data);
}

static int stack_put(struct rte_mempool *pool, void *const *objects, unsigned n)
{
	struct stack *s = pool->pool_data;

	if (n > s->room - s->count)
		return -ENOBUFS;
	for (unsigned i = 0; i < n; i++)
		s->objects[s->count + i] = objects[i];
	s->count += n;
	return 0;
}

static int stack_take(struct rte_mempool *pool, void **objects, unsigned n)
{
	struct stack *s = pool->pool_data;

	if (n > s->count)
		return -ENOENT;
	for (unsigned i = 0; i < n; i++)
		objects[i] = s->objects[s->count - 1 - i];
	s->count -= n;
	return 0;
}

static unsigned stack_count(const struct rte_mempool *pool)
{
	return ((const struct stack *)pool->pool_data)->count;
}

static const struct rte_mempool_ops stack_ops = {
	.name = "apus_stack",
	.alloc = stack_alloc,
	.free = stack_free,
	.enqueue = stack_put,
	.dequeue = stack_take,
	.get_count = stack_count,
};

/* Registers the stack with DPDK when the library is loaded. */
RTE_MEMPOOL_REGISTER_OPS(stack_ops)

static void put_unless_held(struct rte_mempool *pool, void *unused, void *object, unsigned idx)
{
	(void)unused, (void)idx;
	if (*apus_dpdk_holders(object) != 0)
		return;
	rte_mbuf_refcnt_set(object, 1);
	stack_put(pool, &object, 1);
}

void apus_dpdk_pool_reclaim(struct rte_mempool *pool)
{
	((struct stack *)pool->pool_data)->count = 0;
	rte_mempool_obj_iter(pool, put_unless_held, NULL);
}

static void unmap_run(struct rte_mempool_memhdr *run, void *unused)
{
	(void)unused;
	munmap(run->addr, run->len);
}

static int populate_one_run(struct rte_mempool *pool)
{
	const size_t bytes =
		(size_t)pool->size * (pool->header_size + pool->elt_size + pool->trailer_size);
	char *run = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	int rc;

	if (run == MAP_FAILED)
		return -ENOMEM;
	madvise(run, bytes, MADV_HUGEPAGE);
	madvise(run, bytes, MADV_DONTFORK);
	rc = rte_mempool_populate_iova(pool, run, RTE_BAD_IOVA, bytes, unmap_run, NULL);
	if (rc < 0)
		munmap(run, bytes);
	return rc;
}

static struct rte_mempool *create_on(uint32_t count, uint32_t room_bytes,
				     enum apus_dpdk_pool_kind kind, int node, bool is_umem)
{
	const char *const ops[] = {[APUS_DPDK_POOL_CLAIMED] = stack_ops.name,
				   [APUS_DPDK_POOL_STAGED] = "ring_sp_sc",
				   [APUS_DPDK_POOL_SHARED] = "ring_mp_mc"};
	static unsigned serial; /* creation is serialised */
	struct rte_pktmbuf_pool_private private = {.mbuf_data_room_size = (uint16_t)room_bytes};
	char name[RTE_MEMPOOL_NAMESIZE];
	struct rte_mempool *pool;

	snprintf(name, sizeof(name), "apus_%u", serial++);
	pool = rte_mempool_create_empty(
		name, count, sizeof(struct rte_mbuf) + room_bytes, 0, sizeof(private), node,
		RTE_MEMPOOL_F_NO_SPREAD | (is_umem ? RTE_MEMPOOL_F_NO_IOVA_CONTIG : 0));
	if (!pool)
		return NULL;
	if (rte_mempool_set_ops_byname(pool, ops[kind], NULL) != 0) {
		rte_mempool_free(pool);
		return NULL;
	}
	rte_pktmbuf_pool_init(pool, &private);
	if ((is_umem ? populate_one_run(pool) : rte_mempool_populate_default(pool)) < 0) {
		rte_mempool_free(pool);
		return NULL;
	}
	rte_mempool_obj_iter(pool, rte_pktmbuf_init, NULL);
	return pool;
}

struct rte_mempool *apus_dpdk_pool_create(uint32_t count, uint32_t room_bytes,
					  enum apus_dpdk_pool_kind kind, int node)
{
	struct rte_mempool *pool = create_on(count, room_bytes, kind, node, false);

	return pool || node == SOCKET_ID_ANY
		       ? pool
		       : create_on(count, room_bytes, kind, SOCKET_ID_ANY, false);
}

static uint32_t head_bytes(void)
{
	return rte_mempool_calc_obj_size(sizeof(struct rte_mbuf), RTE_MEMPOOL_F_NO_SPREAD, NULL);
}

uint32_t apus_dpdk_umem_object_bytes(uint32_t room_bytes)
{
	return RTE_ALIGN_CEIL(head_bytes() + room_bytes, APUS_DPDK_XSK_CHUNK_BYTES);
}

/* The kernel takes whole pages, which may have 64 KiB. */
struct rte_mempool *apus_dpdk_pool_create_umem(uint32_t count, uint32_t room_bytes)
{
	return create_on(RTE_ALIGN_CEIL(count, 16u),
			 apus_dpdk_umem_object_bytes(room_bytes) - head_bytes(),
			 APUS_DPDK_POOL_CLAIMED, SOCKET_ID_ANY, true);
}
