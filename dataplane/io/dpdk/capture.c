/* SPDX-License-Identifier: Apache-2.0 */
/* The rings and the thread of a capture; see capture.h. */
#include "dataplane/io/dpdk/capture.h"

#include "base/thread.h"
#include "dataplane/io/dpdk/pcapng.h"

#include <apus/core.h>

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* A power of two. It lasts for one period at 13 Gbit/s. */
#define RING_BYTES (UINT32_C(8) << 20)
#define PERIOD_US  5000
#define MACS_BYTES (2 * RTE_ETHER_ADDR_LEN)

/* Positions count bytes, and wrap with their type. Blocks are multiples of 4 bytes. */
struct apus_dpdk_capture_ring {
	/* The claim's. */
	_Atomic uint32_t tail;
	uint32_t ends[APUS_DPDK_TX_FRAMES]; /* the position behind each frame of the last copy */
	/* Under the file's lock. */
	APUS_CACHE_ALIGNED _Atomic uint32_t head;
	APUS_CACHE_ALIGNED uint8_t bytes[RING_BYTES];
};

struct apus_dpdk_capture {
	struct apus_dpdk_pcapng *file;
	uint32_t interface_id;
	pthread_t thread;
	bool has_thread;
	/* The file is full, or the port closes. */
	_Atomic bool has_ended;
};

static bool has_ended(const struct apus_dpdk_capture *c)
{
	/* Relaxed: pairs with end(), and publishes nothing. */
	return atomic_load_explicit(&c->has_ended, memory_order_relaxed);
}

static void end(struct apus_dpdk_capture *c)
{
	/* Relaxed: pairs with has_ended(). */
	atomic_store_explicit(&c->has_ended, true, memory_order_relaxed);
}

/* Describes a stretch of the ring, which may wrap. */
static void locate(struct apus_dpdk_capture_ring *r, uint32_t at, uint32_t bytes,
		   struct iovec parts_out[2])
{
	const uint32_t offset = at % RING_BYTES, first = RTE_MIN(bytes, RING_BYTES - offset);

	parts_out[0] = (struct iovec){r->bytes + offset, first};
	parts_out[1] = (struct iovec){r->bytes, bytes - first};
}

/* --- into the ring -------------------------------------------------------------------------------- */

/* Returns the position behind the bytes, and so does the next function. */
static uint32_t put(struct apus_dpdk_capture_ring *r, uint32_t at, const void *from, uint32_t bytes)
{
	struct iovec parts[2];

	locate(r, at, bytes, parts);
	memcpy(parts[0].iov_base, from, parts[0].iov_len);
	memcpy(parts[1].iov_base, (const uint8_t *)from + parts[0].iov_len, parts[1].iov_len);
	return at + bytes;
}

static bool has_lost_tag(const struct rte_mbuf *m)
{
	return (m->ol_flags & RTE_MBUF_F_RX_VLAN_STRIPPED) && m->data_len >= MACS_BYTES;
}

/* The capture shows the frame as it was on the wire, so a tag that the NIC has stripped is put back. */
static uint32_t put_frame(struct apus_dpdk_capture_ring *r, uint32_t at, const struct rte_mbuf *m)
{
	uint32_t done = 0;

	if (has_lost_tag(m)) {
		const uint16_t tag[] = {RTE_BE16(RTE_ETHER_TYPE_VLAN),
					rte_cpu_to_be_16(m->vlan_tci)};

		done = MACS_BYTES;
		at = put(r, at, rte_pktmbuf_mtod(m, const void *), done);
		at = put(r, at, tag, sizeof(tag));
	}
	for (; m; m = m->next, done = 0)
		at = put(r, at, rte_pktmbuf_mtod_offset(m, const void *, done), m->data_len - done);
	return at;
}

static uint32_t wire_bytes(const struct rte_mbuf *m)
{
	uint32_t bytes = has_lost_tag(m) ? RTE_VLAN_HLEN : 0;

	for (; m; m = m->next)
		bytes += m->data_len;
	return bytes;
}

void apus_dpdk_capture_copy(const struct apus_dpdk_pair *pair, struct rte_mbuf *const *frames,
			    uint32_t count, bool is_outbound)
{
	static const uint32_t padding;
	const struct apus_dpdk_capture *c = pair->port->capture;
	struct apus_dpdk_capture_ring *r = pair->capture;
	/* Relaxed: only the claim's holder writes it. */
	uint32_t at = atomic_load_explicit(&r->tail, memory_order_relaxed);
	/* Acquire: pairs with the release in flush_ring(); the file has the bytes before `head`. */
	const uint32_t limit = atomic_load_explicit(&r->head, memory_order_acquire) + RING_BYTES;
	struct timespec now;

	if (has_ended(c))
		return;
	clock_gettime(CLOCK_REALTIME, &now);
	for (uint32_t i = 0; i < count; r->ends[i++] = at) {
		const struct apus_dpdk_pcapng_head head = apus_dpdk_pcapng_head(
			c->interface_id, (uint64_t)(now.tv_sec * APUS_NS_PER_SEC + now.tv_nsec),
			wire_bytes(frames[i]));
		const struct apus_dpdk_pcapng_tail tail =
			apus_dpdk_pcapng_tail(head.block_bytes, is_outbound);

		if (head.block_bytes > limit - at)
			continue;
		at = put(r, at, &head, sizeof(head));
		at = put_frame(r, at, frames[i]);
		at = put(r, at, &padding, -at % sizeof(padding));
		at = put(r, at, &tail, sizeof(tail));
	}
}

void apus_dpdk_capture_commit(struct apus_dpdk_pair *pair, uint32_t count)
{
	struct apus_dpdk_capture_ring *r = pair->capture;
	/* Relaxed: only the claim's holder writes it. */
	uint32_t at = atomic_load_explicit(&r->tail, memory_order_relaxed);

	if (has_ended(pair->port->capture))
		return;
	for (uint32_t i = 0; i < count; at = r->ends[i++])
		apus_counter_add(&pair->counters.capture_dropped, r->ends[i] == at);
	/* Release: pairs with the acquire in flush_ring(), which reads the blocks. */
	atomic_store_explicit(&r->tail, at, memory_order_release);
}

/* --- into the file -------------------------------------------------------------------------------- */

static uint32_t block_bytes_at(const struct apus_dpdk_capture_ring *r, uint32_t at)
{
	uint32_t bytes;

	memcpy(&bytes,
	       r->bytes + (at + offsetof(struct apus_dpdk_pcapng_head, block_bytes)) % RING_BYTES,
	       sizeof(bytes));
	return bytes;
}

/* Returns false once the file takes no more. */
static bool flush_ring(struct apus_dpdk_pcapng *file, struct apus_dpdk_pair *pair)
{
	struct apus_dpdk_capture_ring *r = pair->capture;
	const uint64_t room = apus_dpdk_pcapng_lock(file);
	/* Relaxed: the file's lock orders its writers. */
	const uint32_t head = atomic_load_explicit(&r->head, memory_order_relaxed);
	/* Acquire: pairs with the release in apus_dpdk_capture_commit(). */
	const uint32_t filled = atomic_load_explicit(&r->tail, memory_order_acquire) - head;
	uint32_t bytes = 0, count = 0;
	struct iovec parts[2];
	bool is_written;

	for (; bytes < filled && bytes + block_bytes_at(r, head + bytes) <= room; count++)
		bytes += block_bytes_at(r, head + bytes);
	locate(r, head, bytes, parts);
	is_written = bytes == 0 || apus_dpdk_pcapng_append(file, parts, 2);
	if (is_written && count > 0)
		apus_counter_add(&pair->counters.captured, count);
	if (bytes < filled)
		apus_dpdk_pcapng_end(file);
	/* Release: pairs with the acquire in apus_dpdk_capture_copy(), which reuses the bytes. */
	atomic_store_explicit(&r->head, head + filled, memory_order_release);
	apus_dpdk_pcapng_unlock(file);
	return is_written && bytes == filled;
}

void apus_dpdk_capture_flush(struct apus_dp_port *port)
{
	for (uint32_t i = 0; port->capture && i < port->device.queue_count; i++)
		if (port->pair[i].capture && !flush_ring(port->capture->file, &port->pair[i]))
			end(port->capture);
}

static void *flush_periodically(void *argument)
{
	struct apus_dp_port *port = argument;

	while (!has_ended(port->capture)) {
		usleep(PERIOD_US);
		apus_dpdk_capture_flush(port);
	}
	return NULL;
}

/* --- opening and closing -------------------------------------------------------------------------- */

static bool add_rings(struct apus_dp_port *port)
{
	for (uint32_t i = 0; i < port->device.queue_count; i++) {
		struct apus_dpdk_capture_ring *r = aligned_alloc(APUS_CACHE_LINE, sizeof(*r));

		if (!r)
			return false;
		memset(r, 0, sizeof(*r)); /* so that the data path takes no page fault */
		port->pair[i].capture = r;
	}
	return true;
}

int apus_dpdk_capture_open(struct apus_dp_port *port, char *why, size_t why_bytes)
{
	const struct apus_dpdk_settings *s = &port->settings;
	struct apus_dpdk_capture *c;
	int rc;

	if (!*s->capture)
		return 0;
	c = calloc(1, sizeof(*c));
	if (!c)
		return APUS_ENOMEM;
	rc = apus_dpdk_pcapng_open(s->capture, s->capture_bytes, port->device.name, why, why_bytes,
				   &c->file, &c->interface_id);
	if (rc != 0) {
		free(c);
		return rc;
	}
	port->capture = c;
	c->has_thread =
		add_rings(port) && apus_thread_start("apus-capture", APUS_ANY_CORE, 0,
						     flush_periodically, port, &c->thread) == 0;
	if (c->has_thread)
		return 0;
	snprintf(why, why_bytes,
		 "dpdk.capture: it needs a thread, and 8 MiB for each of dpdk.queues");
	return APUS_ENOMEM;
}

void apus_dpdk_capture_close(struct apus_dp_port *port)
{
	struct apus_dpdk_capture *c = port->capture;

	if (!c)
		return;
	end(c);
	if (c->has_thread)
		pthread_join(c->thread, NULL);
	apus_dpdk_capture_flush(port);
	apus_dpdk_pcapng_close(c->file);
	for (uint32_t i = 0; i < port->device.queue_count; i++)
		free(port->pair[i].capture);
	free(c);
}
