/* SPDX-License-Identifier: Apache-2.0 */
/* AF_XDP sockets over an mbuf pool; see xsk.h. */
#include "dataplane/io/dpdk/kernel/xsk.h"
#include "base/shared/cancel.h"

#include <errno.h>
#include <linux/if_xdp.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#ifndef XDP_USE_SG /* Linux 6.6 */
#define XDP_USE_SG    (1 << 4)
#define XDP_PKT_CONTD (1 << 0)
#endif

#define CHUNK_BYTES  APUS_DPDK_XSK_CHUNK_BYTES
#define REFILL_BURST 64u
#define BUSY_POLL_US 20
/* The kernel frees a queue some time after its last socket was closed. */
#define BIND_TRIES    100
#define BIND_PAUSE_US 20000
/* A driver whose ring is longer than our supply of buffers asks for a wake-up all the time. Unless it
 * has new buffers, only one socket in this period gets one. */
#define NUDGE_NS APUS_NS_PER_MS

struct ring {
	_Atomic uint32_t *ours, *kernels, *flags;
	void *entries;
	uint32_t at, mask; /* `at` is our index, which publish() stores */
	void *map;
	size_t map_bytes;
};

struct receiver {
	struct ring rx, fill;
	uint32_t deficit; /* buffers that the fill ring is owed */
	bool may_wake;
	int fd;
	struct apus_counter frames;
};

struct apus_dpdk_xsk {
	struct apus_dpdk_xsk_config config;
	uint8_t *base;
	uint32_t header_bytes, object_bytes; /* of the pool's objects */
	struct ring tx, done;
	bool is_down;
	uint32_t count, latest, nudged;
	struct apus_mono nudge_due;
	struct receiver sockets[];
};

/* --- rings ---------------------------------------------------------------------------------------- */

static inline uint32_t kernel_index(const struct ring *r)
{
	/* Acquire, pairs with the kernel's release: the entries below the index are complete. */
	return atomic_load_explicit(r->kernels, memory_order_acquire);
}

static inline void publish(const struct ring *r)
{
	/* Release, pairs with the kernel's acquire: we are done with the entries below the index. */
	atomic_store_explicit(r->ours, r->at, memory_order_release);
}

static inline bool needs_wakeup(const struct ring *r)
{
	/* Relaxed: the flag publishes nothing, and each poll reads it again. */
	return atomic_load_explicit(r->flags, memory_order_relaxed) & XDP_RING_NEED_WAKEUP;
}

static inline uint64_t *next_address(struct ring *r)
{
	return (uint64_t *)r->entries + (r->at++ & r->mask);
}

static inline struct xdp_desc *next_descriptor(struct ring *r)
{
	return (struct xdp_desc *)r->entries + (r->at++ & r->mask);
}

static inline struct rte_mbuf *mbuf_at(const struct apus_dpdk_xsk *set, uint64_t address)
{
	return (void *)(set->base + address - address % set->object_bytes + set->header_bytes);
}

/* --- transmitting --------------------------------------------------------------------------------- */

/* In copy mode, a call ends after 32 descriptors or at a dropped frame. */
static void kick(struct apus_dpdk_xsk *set, uint32_t tries)
{
	int error = EAGAIN;

	for (; tries > 0 && (error == EAGAIN || error == EBUSY) && needs_wakeup(&set->tx); tries--)
		error = APUS_UNCANCELLED(send(set->sockets[0].fd, NULL, 0, MSG_DONTWAIT)) < 0
				? errno
				: 0;
	set->is_down = error == ENETDOWN || error == ENXIO;
}

static void free_sent(struct apus_dpdk_xsk *set)
{
	for (const uint32_t end = kernel_index(&set->done); set->done.at != end;)
		rte_pktmbuf_free_seg(mbuf_at(set, *next_address(&set->done)));
	publish(&set->done);
}

/* A descriptor cannot cross a chunk. Each one holds a reference to the mbuf. */
static inline bool enqueue(struct apus_dpdk_xsk *set, struct rte_mbuf *m)
{
	uint64_t at = (uint64_t)(rte_pktmbuf_mtod(m, uint8_t *) - set->base);
	const uint64_t end = at + m->data_len;
	uint32_t more = (uint32_t)((end - 1) / CHUNK_BYTES - at / CHUNK_BYTES);

	if (set->tx.at - set->done.at + more > set->tx.mask)
		return false;
	for (; more > 0; more--) {
		const uint32_t bytes = CHUNK_BYTES - at % CHUNK_BYTES;

		rte_mbuf_refcnt_update(m, 1);
		*next_descriptor(&set->tx) = (struct xdp_desc){at, bytes, XDP_PKT_CONTD};
		at += bytes;
	}
	*next_descriptor(&set->tx) = (struct xdp_desc){at, (uint32_t)(end - at), 0};
	return true;
}

uint32_t apus_dpdk_xsk_tx(struct apus_dpdk_xsk *set, struct rte_mbuf **frames, uint32_t count)
{
	uint32_t n = 0;

	/* A full ring would hold up the sender's other port, and deliver stale frames later. */
	if (APUS_UNLIKELY(set->is_down))
		kick(set, 1);
	if (APUS_UNLIKELY(set->is_down)) {
		rte_pktmbuf_free_bulk(frames, count);
		return count;
	}
	while (n < count && enqueue(set, frames[n]))
		n++;
	publish(&set->tx);
	kick(set, n + 1);
	free_sent(set);
	return n;
}

uint32_t apus_dpdk_xsk_unsent(struct apus_dpdk_xsk *set)
{
	kick(set, 1);
	free_sent(set);
	return set->is_down ? 0 : set->tx.at - set->done.at;
}

/* --- receiving ------------------------------------------------------------------------------------ */

static void refill(const struct apus_dpdk_xsk *set, struct receiver *s)
{
	void *buffers[REFILL_BURST];

	while (s->deficit > 0) {
		const uint32_t n = RTE_MIN(s->deficit, REFILL_BURST);

		if (rte_mempool_generic_get(set->config.pool, buffers, n, NULL) != 0)
			return;
		for (uint32_t i = 0; i < n; i++)
			*next_address(&s->fill) =
				(uint64_t)((uint8_t *)buffers[i] - set->header_bytes - set->base);
		publish(&s->fill);
		s->deficit -= n;
		s->may_wake = true;
	}
}

static inline void supply(const struct apus_dpdk_xsk *set, struct receiver *s)
{
	if (s->deficit > 0)
		refill(set, s);
	if (APUS_LIKELY(!needs_wakeup(&s->fill))) {
		s->may_wake = true;
	} else if (s->may_wake) {
		s->may_wake = false;
		APUS_UNCANCELLED(poll(&(struct pollfd){s->fd, POLLIN}, 1, 0));
	}
}

/* Copies the further buffers of a jumbo frame behind its first. A frame above the port's MTU stays
 * incomplete, so the IP layer counts and drops it. */
static inline struct rte_mbuf *take_frame(const struct apus_dpdk_xsk *set, struct receiver *s,
					  uint32_t end)
{
	const struct xdp_desc *d = next_descriptor(&s->rx);
	struct rte_mbuf *m = mbuf_at(set, d->addr);

	m->data_off = (uint16_t)(set->base + d->addr - (uint8_t *)m->buf_addr);
	m->pkt_len = m->data_len = (uint16_t)d->len;
	m->ol_flags = 0;
	while (APUS_UNLIKELY(d->options & XDP_PKT_CONTD) && s->rx.at != end) {
		char *tail;

		d = next_descriptor(&s->rx);
		tail = rte_pktmbuf_append(m, (uint16_t)d->len);
		if (tail)
			memcpy(tail, set->base + d->addr, d->len);
		rte_mbuf_raw_free(mbuf_at(set, d->addr));
	}
	return m;
}

static inline uint32_t take(const struct apus_dpdk_xsk *set, struct receiver *s, uint32_t max,
			    struct rte_mbuf **frames_out)
{
	const uint32_t begin = s->rx.at, end = kernel_index(&s->rx);
	uint32_t n = 0;

	if (begin == end)
		return 0;
	while (n < max && s->rx.at != end)
		frames_out[n++] = take_frame(set, s, end);
	publish(&s->rx);
	s->deficit += s->rx.at - begin;
	apus_counter_add(&s->frames, n);
	return n;
}

/* The socket that delivered last comes last, so that it cannot starve the others. */
uint32_t apus_dpdk_xsk_rx(struct apus_dpdk_xsk *set, struct apus_mono now, uint32_t max,
			  struct rte_mbuf **frames_out)
{
	uint32_t n = 0, idx = set->latest;

	if (set->done.at != set->tx.at) {
		if (kernel_index(&set->tx) != set->tx.at && !set->is_down)
			kick(set, 1);
		free_sent(set);
	}
	if (APUS_UNLIKELY(apus_mono_before(set->nudge_due, now))) {
		set->nudge_due = apus_mono_add(now, NUDGE_NS);
		set->sockets[set->nudged++ % set->count].may_wake = true;
	}
	for (uint32_t i = 0; i < set->count && n < max; i++) {
		uint32_t taken;

		idx = idx + 1 < set->count ? idx + 1 : 0;
		supply(set, &set->sockets[idx]);
		taken = take(set, &set->sockets[idx], max - n, frames_out + n);
		if (taken > 0)
			set->latest = idx;
		n += taken;
	}
	if (n == 0 && set->config.busy_budget)
		(void)!APUS_UNCANCELLED(recv(set->sockets[set->latest].fd, NULL, 0, MSG_DONTWAIT));
	return n;
}

uint64_t apus_dpdk_xsk_received(const struct apus_dpdk_xsk *set, uint32_t socket_idx)
{
	return apus_counter_get(&set->sockets[socket_idx].frames);
}

/* --- opening and closing -------------------------------------------------------------------------- */

static bool set_option(int fd, int level, int option, int value)
{
	return setsockopt(fd, level, option, &value, sizeof(value)) == 0;
}

static bool map_ring(int fd, int option, const struct xdp_ring_offset *offsets, uint64_t page,
		     uint32_t count, struct ring *out)
{
	const bool has_descriptors = option == XDP_RX_RING || option == XDP_TX_RING;
	const bool produces = option == XDP_TX_RING || option == XDP_UMEM_FILL_RING;
	const size_t bytes = offsets->desc +
			     count * (has_descriptors ? sizeof(struct xdp_desc) : sizeof(uint64_t));
	uint8_t *map;

	if (!set_option(fd, SOL_XDP, option, (int)count))
		return false;
	map = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_POPULATE, fd, (off_t)page);
	if (map == MAP_FAILED)
		return false;
	*out = (struct ring){
		.ours = (void *)(map + (produces ? offsets->producer : offsets->consumer)),
		.kernels = (void *)(map + (produces ? offsets->consumer : offsets->producer)),
		.flags = (void *)(map + offsets->flags),
		.entries = map + offsets->desc,
		.mask = count - 1,
		.map = map,
		.map_bytes = bytes,
	};
	return true;
}

/* The headroom keeps the kernel off the mbuf's header. Each socket must have a completion ring. */
static bool map_rings(struct apus_dpdk_xsk *set, struct receiver *s)
{
	const struct apus_dpdk_xsk_config *c = &set->config;
	struct xdp_mmap_offsets at;
	struct xdp_umem_reg umem;

	memset(&umem, 0, sizeof(umem)); /* newer kernels read the padding */
	umem.addr = (uintptr_t)set->base;
	umem.len = (uint64_t)c->pool->size * set->object_bytes;
	umem.chunk_size = CHUNK_BYTES;
	umem.headroom = set->header_bytes + (uint32_t)sizeof(struct rte_mbuf);
	if (getsockopt(s->fd, SOL_XDP, XDP_MMAP_OFFSETS, &at, &(socklen_t){sizeof(at)}) != 0 ||
	    (s == set->sockets && setsockopt(s->fd, SOL_XDP, XDP_UMEM_REG, &umem, sizeof(umem))) ||
	    !map_ring(s->fd, XDP_RX_RING, &at.rx, XDP_PGOFF_RX_RING, c->ring_frames, &s->rx) ||
	    !map_ring(s->fd, XDP_UMEM_FILL_RING, &at.fr, XDP_UMEM_PGOFF_FILL_RING,
		      rte_align32pow2(c->fill_frames), &s->fill))
		return false;
	if (s != set->sockets)
		return set_option(s->fd, SOL_XDP, XDP_UMEM_COMPLETION_RING, 1);
	return map_ring(s->fd, XDP_TX_RING, &at.tx, XDP_PGOFF_TX_RING, APUS_DPDK_XSK_TX_FRAMES,
			&set->tx) &&
	       map_ring(s->fd, XDP_UMEM_COMPLETION_RING, &at.cr, XDP_UMEM_PGOFF_COMPLETION_RING,
			APUS_DPDK_XSK_TX_FRAMES, &set->done);
}

/* The kernel chooses zero copy if the driver can. Later sockets inherit the first one's mode. */
static bool bind_to(const struct apus_dpdk_xsk *set, const struct receiver *s, uint32_t queue)
{
	const struct apus_dpdk_xsk_config *c = &set->config;
	const uint16_t mode = XDP_USE_NEED_WAKEUP | (c->forces_copy ? XDP_COPY : 0) |
			      (c->is_multi_buffer ? XDP_USE_SG : 0);
	const struct sockaddr_xdp address = {AF_XDP, s == set->sockets ? mode : XDP_SHARED_UMEM,
					     c->ifindex, queue, (uint32_t)set->sockets[0].fd};

	for (int i = 0; bind(s->fd, (const struct sockaddr *)&address, sizeof(address)) != 0; i++) {
		if (errno != EBUSY || i == BIND_TRIES)
			return false;
		usleep(BIND_PAUSE_US);
	}
	return true;
}

int apus_dpdk_xsk_add(struct apus_dpdk_xsk *set, uint32_t queue)
{
	struct receiver *s = &set->sockets[set->count];

	s->fd = socket(AF_XDP, SOCK_RAW | SOCK_CLOEXEC, 0);
	if (s->fd < 0)
		return -errno;
	set->count++;
	if (!map_rings(set, s))
		return -errno;
	s->deficit = set->config.fill_frames;
	refill(set, s);
	if (!bind_to(set, s, queue))
		return -errno;
	if (set->config.busy_budget &&
	    !(set_option(s->fd, SOL_SOCKET, SO_BUSY_POLL_BUDGET, set->config.busy_budget) &&
	      set_option(s->fd, SOL_SOCKET, SO_BUSY_POLL, BUSY_POLL_US) &&
	      set_option(s->fd, SOL_SOCKET, SO_PREFER_BUSY_POLL, 1)))
		set->config.busy_budget = 0;
	return s->fd;
}

bool apus_dpdk_xsk_lacks_zero_copy(const struct apus_dpdk_xsk *set)
{
	struct xdp_options options = {0};

	return set->count > 0 && !set->config.forces_copy &&
	       getsockopt(set->sockets[0].fd, SOL_XDP, XDP_OPTIONS, &options,
			  &(socklen_t){sizeof(options)}) == 0 &&
	       !(options.flags & XDP_OPTIONS_ZEROCOPY);
}

struct apus_dpdk_xsk *apus_dpdk_xsk_create(const struct apus_dpdk_xsk_config *config,
					   uint32_t socket_count)
{
	const struct rte_mempool *pool = config->pool;
	const size_t bytes = RTE_ALIGN_CEIL(sizeof(struct apus_dpdk_xsk) +
						    socket_count * sizeof(struct receiver),
					    APUS_CACHE_LINE);
	struct apus_dpdk_xsk *set = aligned_alloc(APUS_CACHE_LINE, bytes);

	if (!set)
		return NULL;
	memset(set, 0, bytes);
	set->config = *config;
	set->base = STAILQ_FIRST(&pool->mem_list)->addr;
	set->header_bytes = pool->header_size;
	set->object_bytes = pool->header_size + pool->elt_size + pool->trailer_size;
	return set;
}

static void unmap(const struct ring *r)
{
	if (r->map)
		munmap(r->map, r->map_bytes);
}

void apus_dpdk_xsk_destroy(struct apus_dpdk_xsk *set)
{
	if (!set)
		return;
	unmap(&set->tx);
	unmap(&set->done);
	for (uint32_t i = 0; i < set->count; i++) {
		unmap(&set->sockets[i].rx);
		unmap(&set->sockets[i].fill);
		close(set->sockets[i].fd);
	}
	free(set);
}
