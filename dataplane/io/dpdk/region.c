/* SPDX-License-Identifier: Apache-2.0 */
/* A writer's slots as external buffers; see region.h. */
#define ALLOW_EXPERIMENTAL_API /* rte_dev_dma_map(), in DPDK 22.11 */
#include "dataplane/io/dpdk/region.h"

#include "dataplane/io/dpdk/log.h"

#include <errno.h>
#include <rte_dev.h>
#include <rte_memory.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/vfs.h>

struct apus_dpdk_region {
	struct apus_dp_region common;
	const uint8_t *base; /* where the writer has it */
	uint8_t *alias;      /* where the driver has it, and the card: addresses are virtual */
	size_t bytes;
	uint32_t page_bits, slot_count;
	bool is_given_up;
	struct apus_dpdk_region *next;
	struct rte_mbuf_ext_shared_info frames[]; /* counts the buffers of each slot */
};

static struct apus_dpdk_region *of(struct apus_dp_region *region)
{
	return (struct apus_dpdk_region *)region;
}

uint32_t apus_dpdk_region_buffers(const struct apus_dp_ticket *ticket, struct iovec part)
{
	uintptr_t first = (uintptr_t)part.iov_base, last = first + part.iov_len - 1;
	uint32_t bits = of(ticket->region)->page_bits;

	return (uint32_t)((last >> bits) - (first >> bits) + 1);
}

void apus_dpdk_region_attach(struct rte_mbuf **buffers, struct apus_dp_ticket *ticket,
			     struct iovec part)
{
	struct apus_dpdk_region *r = of(ticket->region);
	struct rte_mbuf_ext_shared_info *frames = &r->frames[ticket - r->common.tickets];
	uint8_t *at = r->alias + ((const uint8_t *)part.iov_base - r->base);
	uint8_t *end = at + part.iov_len;

	/* Relaxed: the claim orders it before on_last_frame(), and the turn before the writer. */
	atomic_store_explicit(&ticket->is_in_device, true, memory_order_relaxed);
	while (at < end) {
		uint8_t *page_end = RTE_PTR_ALIGN_CEIL(at + 1, (size_t)1 << r->page_bits);
		uint16_t bytes = (uint16_t)(RTE_MIN(end, page_end) - at);
		struct rte_mbuf *m = *buffers++;

		rte_mbuf_ext_refcnt_set(frames, rte_mbuf_ext_refcnt_read(frames) + 1);
		rte_pktmbuf_attach_extbuf(m, at, (uintptr_t)at, bytes, frames);
		m->data_len = bytes;
		at += bytes;
	}
}

static void on_last_frame(void *address, void *opaque)
{
	struct apus_dp_ticket *ticket = opaque;

	(void)address;
	/* Release: pairs with apus_dp_ticket_is_in_device(); the slot has been read. */
	atomic_store_explicit(&ticket->is_in_device, false, memory_order_release);
}

/* Pins the pages, and enters them into the IOMMU or the card's own tables. */
static bool show_to_card(struct rte_device *card, void *at, size_t bytes, size_t page_bytes)
{
	int rc;

	if (rte_extmem_register(at, bytes, NULL, 0, page_bytes) != 0)
		return false;
	apus_dpdk_eal_expect_refusal(true);
	rc = rte_dev_dma_map(card, at, (uintptr_t)at, bytes);
	apus_dpdk_eal_expect_refusal(false);
	if (rc != 0)
		rte_extmem_unregister(at, bytes);
	return rc == 0;
}

/* A card addresses memory by its virtual address here, and many IOMMUs take 39 bits only. Mappings
 * lie near 47 bits by default, so this looks for a gap from that limit down. DPDK fills the range
 * from 4 GiB up. */
static void *map_low(size_t bytes, size_t page_bytes, int fd)
{
	const uintptr_t limit = UINT64_C(1) << 39, floor = UINT64_C(1) << 32;
	const size_t step = RTE_ALIGN_CEIL(bytes, RTE_MAX(page_bytes, (size_t)64 << 20));
	const int access =
		PROT_READ | PROT_WRITE; /* writable only because DPDK asks VFIO for that */

	for (uintptr_t end = limit; end >= floor + step; end -= step) {
		void *at = mmap((void *)(end - step), bytes, access,
				MAP_SHARED | MAP_POPULATE | MAP_FIXED_NOREPLACE, fd, 0);

		if (at != MAP_FAILED || errno != EEXIST)
			return at;
	}
	return mmap(NULL, bytes, access, MAP_SHARED | MAP_POPULATE, fd, 0);
}

static bool map(const struct apus_dpdk_device *d, struct apus_dpdk_region *r, int fd)
{
	struct statfs fs;

	if ((d->is_pci && !d->card) || fstatfs(fd, &fs) != 0)
		return false;
	r->page_bits = rte_log2_u64((uint64_t)fs.f_bsize);
	r->alias = d->card ? map_low(r->bytes, (size_t)fs.f_bsize, fd)
			   : mmap(NULL, r->bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_POPULATE,
				  fd, 0);
	if (r->alias == MAP_FAILED)
		return false;
	if (!d->card || show_to_card(d->card, r->alias, r->bytes, (size_t)fs.f_bsize))
		return true;
	munmap(r->alias, r->bytes);
	return false;
}

static void unmap(const struct apus_dpdk_device *d, struct apus_dpdk_region *r)
{
	if (d->is_pci) {
		/* An address that the card still knows must not come to mean other pages. */
		if (!d->card ||
		    rte_dev_dma_unmap(d->card, r->alias, (uintptr_t)r->alias, r->bytes) != 0)
			return;
		rte_extmem_unregister(r->alias, r->bytes);
	}
	munmap(r->alias, r->bytes);
}

/* Returns the one behind it. */
static struct apus_dpdk_region *destroy(struct apus_dpdk_region *r)
{
	struct apus_dpdk_region *next = r->next;

	free(r->common.tickets);
	free(r);
	return next;
}

struct apus_dp_region *apus_dpdk_region_create(struct apus_dpdk_device *d, int fd, const void *base,
					       size_t bytes, uint32_t slot_count)
{
	struct apus_dpdk_region *r = calloc(1, sizeof(*r) + slot_count * sizeof(r->frames[0]));

	if (!r)
		return NULL;
	r->base = base;
	r->bytes = bytes;
	r->slot_count = slot_count;
	r->common.tickets = calloc(slot_count, sizeof(r->common.tickets[0]));
	if (!r->common.tickets || !map(d, r, fd)) {
		destroy(r);
		return NULL;
	}
	for (uint32_t i = 0; i < slot_count; i++) {
		r->common.tickets[i].region = &r->common;
		r->frames[i].free_cb = on_last_frame;
		r->frames[i].fcb_opaque = &r->common.tickets[i];
	}
	r->next = d->regions;
	d->regions = r;
	return &r->common;
}

void apus_dpdk_region_give_up(struct apus_dp_region *region)
{
	of(region)->is_given_up = true;
}

static bool is_needed(const struct apus_dpdk_region *r)
{
	bool needed = !r->is_given_up;

	for (uint32_t i = 0; i < r->slot_count && !needed; i++)
		needed = apus_dp_ticket_is_in_device(&r->common.tickets[i]);
	return needed;
}

void apus_dpdk_regions_sweep(struct apus_dpdk_device *d)
{
	for (struct apus_dpdk_region **at = &d->regions; *at;) {
		if (is_needed(*at)) {
			at = &(*at)->next;
		} else {
			unmap(d, *at);
			*at = destroy(*at);
		}
	}
}

void apus_dpdk_regions_unmap(struct apus_dpdk_device *d)
{
	for (struct apus_dpdk_region *r = d->regions; r; r = r->next)
		unmap(d, r);
}

void apus_dpdk_regions_free(struct apus_dpdk_device *d)
{
	while (d->regions)
		d->regions = destroy(d->regions);
}
