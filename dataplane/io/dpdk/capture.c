/* SPDX-License-Identifier: Apache-2.0 */
/* The rings and the thread of a capture; see capture.h. */
#include "dataplane/io/dpdk/capture.h"

#include "base/quick_clock.h"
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
/* The last flush of a port waits so many periods for a busy ring. */
#define LAST_PERIODS 20

/* A ring holds this in front of each frame. */
struct record {
	int64_t time_ns; /* monotonic, so that a step of the wall clock does not disturb the merge */
	uint32_t frame_bytes;
	uint32_t dropped_count; /* of all earlier frames of the ring; it wraps */
	uint64_t is_outbound;
};

/* Positions count bytes, and wrap with their type. */
struct apus_dpdk_capture_ring {
	/* The claim's. */
	_Atomic uint32_t tail;
	_Atomic bool is_busy;
	uint32_t ends[APUS_DPDK_TX_FRAMES]; /* the position behind each frame of the last copy */
	/* Under flush_lock. */
	APUS_CACHE_ALIGNED _Atomic uint32_t head;
	uint32_t end;           /* the tail that this flush has seen */
	struct record first;    /* at the head, unless that is at `end` */
	int64_t complete_ns;    /* all frames before this time are committed */
	uint32_t dropped_count; /* as of the last frame in the file */
	uint32_t unwritten_count;
	APUS_CACHE_ALIGNED uint8_t bytes[RING_BYTES];
};

struct apus_dpdk_capture {
	struct apus_dpdk_capture *next;
	struct apus_dp_port *port;
	struct apus_dpdk_pcapng *file;
	struct apus_dpdk_pcapng_drops drops; /* as the file has them */
	pthread_t thread;
	bool has_thread;
	/* The file is full, or the port closes. */
	_Atomic bool has_ended;
};

/* Guards the list and the files. */
static pthread_mutex_t flush_lock = PTHREAD_MUTEX_INITIALIZER;
static struct apus_dpdk_capture *captures;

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
	struct apus_dpdk_capture_ring *r = pair->capture;
	/* Relaxed: only the claim's holder writes it. */
	uint32_t at = atomic_load_explicit(&r->tail, memory_order_relaxed);
	/* Acquire: pairs with the release in move_first(); the bytes before `head` are copied. */
	const uint32_t limit = atomic_load_explicit(&r->head, memory_order_acquire) + RING_BYTES;
	struct record record = {.dropped_count =
					(uint32_t)apus_counter_get(&pair->counters.capture_dropped),
				.is_outbound = is_outbound};

	/* Seq_cst, before the clock is read: pairs with the load in survey(), which follows a reading. */
	atomic_store(&r->is_busy, true);
	if (has_ended(pair->port->capture))
		return;
	record.time_ns = apus_mono_now().ns;
	for (uint32_t i = 0; i < count; r->ends[i++] = at) {
		record.frame_bytes = wire_bytes(frames[i]);
		if (sizeof(record) + record.frame_bytes > limit - at)
			record.dropped_count++;
		else
			at = put_frame(r, put(r, at, &record, sizeof(record)), frames[i]);
	}
}

void apus_dpdk_capture_commit(struct apus_dpdk_pair *pair, uint32_t count)
{
	struct apus_dpdk_capture_ring *r = pair->capture;
	/* Relaxed: only the claim's holder writes it. */
	uint32_t at = atomic_load_explicit(&r->tail, memory_order_relaxed);

	if (has_ended(pair->port->capture))
		count = 0;
	for (uint32_t i = 0; i < count; at = r->ends[i++])
		apus_counter_add(&pair->counters.capture_dropped, r->ends[i] == at);
	/* Release, both: they pair with the loads in survey(), after which the frames are read. */
	atomic_store_explicit(&r->tail, at, memory_order_release);
	atomic_store_explicit(&r->is_busy, false, memory_order_release);
}

/* --- into the file -------------------------------------------------------------------------------- */

static struct record record_at(struct apus_dpdk_capture_ring *r, uint32_t at)
{
	struct iovec parts[2];
	struct record record;

	locate(r, at, sizeof(record), parts);
	memcpy(mempcpy(&record, parts[0].iov_base, parts[0].iov_len), parts[1].iov_base,
	       parts[1].iov_len);
	return record;
}

static uint32_t head_of(const struct apus_dpdk_capture_ring *r)
{
	/* Relaxed: flush_lock orders its writers. */
	return atomic_load_explicit(&r->head, memory_order_relaxed);
}

/* Iterates the pairs of all ports that write a file. `pair` is NULL at first. */
static struct apus_dpdk_pair *next_pair(const struct apus_dpdk_pcapng *file,
					struct apus_dpdk_pair *pair)
{
	const struct apus_dpdk_capture *c = pair ? pair->port->capture->next : captures;

	if (pair && pair->idx + 1u < pair->port->device.queue_count)
		return pair + 1;
	while (c && c->file != file)
		c = c->next;
	return c ? c->port->pair : NULL;
}

/* Notes what a ring has, and returns the time before which it will get no further frame. */
static int64_t survey(struct apus_dpdk_capture_ring *r, struct apus_mono now)
{
	/* Seq_cst: pairs with the stores in apus_dpdk_capture_copy() and _commit(). */
	const bool is_busy = atomic_load(&r->is_busy);
	struct record record;

	/* Acquire: pairs with the release in apus_dpdk_capture_commit(). */
	r->end = atomic_load_explicit(&r->tail, memory_order_acquire);
	if (head_of(r) != r->end)
		r->first = record_at(r, head_of(r));
	if (!is_busy)
		r->complete_ns = now.ns;
	for (uint32_t at = head_of(r); is_busy && at != r->end;
	     at += (uint32_t)sizeof(record) + record.frame_bytes) {
		record = record_at(r, at);
		r->complete_ns = RTE_MAX(r->complete_ns, record.time_ns);
	}
	return r->complete_ns;
}

/* The pair with the oldest frame up to a time, or NULL. */
static struct apus_dpdk_pair *oldest(const struct apus_dpdk_pcapng *file, int64_t until_ns)
{
	struct apus_dpdk_pair *best = NULL;

	for (struct apus_dpdk_pair *pair = NULL; (pair = next_pair(file, pair));) {
		const struct apus_dpdk_capture_ring *r = pair->capture;

		if (head_of(r) != r->end && r->first.time_ns <= until_ns) {
			best = pair;
			until_ns = r->first.time_ns;
		}
	}
	return best;
}

/* Returns false if the file takes no more. */
static bool move_first(const struct apus_dpdk_pair *pair, int64_t wall_offset_ns)
{
	const struct apus_dpdk_capture *c = pair->port->capture;
	struct apus_dpdk_capture_ring *r = pair->capture;
	const uint32_t at = head_of(r) + (uint32_t)sizeof(r->first),
		       next = at + r->first.frame_bytes;
	struct apus_dpdk_pcapng_frame frame = {
		.interface_id = c->drops.interface_id,
		.time_ns = (uint64_t)(r->first.time_ns + wall_offset_ns),
		.is_outbound = r->first.is_outbound,
		.dropped_count = r->first.dropped_count - r->dropped_count};

	locate(r, at, r->first.frame_bytes, frame.parts);
	if (!apus_dpdk_pcapng_put_frame(c->file, &frame))
		return false;
	r->unwritten_count++;
	r->dropped_count = r->first.dropped_count;
	if (next != r->end)
		r->first = record_at(r, next);
	/* Release: pairs with the acquire in apus_dpdk_capture_copy(), which reuses the bytes. */
	atomic_store_explicit(&r->head, next, memory_order_release);
	return true;
}

/* Tells the file of new drops of a port, and of its end unless it `has_room`. */
static void put_drops(struct apus_dpdk_capture *c, struct apus_wall now, bool has_room)
{
	const uint64_t before = c->drops.count;

	c->drops.time_ns = (uint64_t)now.ns;
	c->drops.count = 0;
	for (uint32_t i = 0; i < c->port->device.queue_count; i++)
		c->drops.count += apus_counter_get(&c->port->pair[i].counters.capture_dropped);
	if (has_room &&
	    (c->drops.count == before || apus_dpdk_pcapng_put_drops(c->file, &c->drops)))
		return;
	apus_dpdk_pcapng_end(c->file, &c->drops);
	end(c);
}

/* Returns false if frames wait for a busy ring, which they do only if `may_wait`. */
static bool flush(struct apus_dpdk_capture *c, bool may_wait)
{
	struct apus_dpdk_pair *pair = NULL;
	bool has_room = true, is_written;
	struct apus_mono now;
	struct apus_wall wall;
	int64_t until_ns = INT64_MAX;

	pthread_mutex_lock(&flush_lock);
	wall = apus_both_now(&now);
	while ((pair = next_pair(c->file, pair))) {
		const int64_t complete_ns = survey(pair->capture, now);

		until_ns = RTE_MIN(until_ns, complete_ns);
	}
	if (!may_wait)
		until_ns = now.ns;
	while (has_room && (pair = oldest(c->file, until_ns)))
		has_room = move_first(pair, wall.ns - now.ns);
	put_drops(c, wall, has_room);
	is_written = apus_dpdk_pcapng_write(c->file);
	for (pair = NULL; (pair = next_pair(c->file, pair)); pair->capture->unwritten_count = 0)
		if (is_written)
			apus_counter_add(&pair->counters.captured, pair->capture->unwritten_count);
	pthread_mutex_unlock(&flush_lock);
	if (!is_written)
		end(c);
	return until_ns >= now.ns;
}

void apus_dpdk_capture_flush(struct apus_dp_port *port)
{
	for (int i = 0; port->capture && !flush(port->capture, i < LAST_PERIODS); i++)
		usleep(PERIOD_US);
}

static void *flush_periodically(void *argument)
{
	struct apus_dp_port *port = argument;

	while (!has_ended(port->capture)) {
		usleep(PERIOD_US);
		(void)flush(port->capture, true);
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

static int add_capture(struct apus_dp_port *port, char *why, size_t why_bytes)
{
	const struct apus_dpdk_settings *s = &port->settings;
	struct apus_dpdk_capture *c = calloc(1, sizeof(*c));
	int rc;

	if (!c)
		return APUS_ENOMEM;
	pthread_mutex_lock(&flush_lock);
	rc = apus_dpdk_pcapng_open(s->capture, s->capture_bytes, port->device.name, why, why_bytes,
				   &c->file, &c->drops.interface_id);
	if (rc == 0) {
		c->port = port;
		c->next = captures;
		port->capture = captures = c;
	}
	pthread_mutex_unlock(&flush_lock);
	if (rc != 0)
		free(c);
	return rc;
}

int apus_dpdk_capture_open(struct apus_dp_port *port, char *why, size_t why_bytes)
{
	int rc;

	if (!*port->settings.capture)
		return 0;
	if (add_rings(port)) {
		rc = add_capture(port, why, why_bytes);
		if (rc != 0)
			return rc;
		port->capture->has_thread =
			apus_thread_start("apus-capture", APUS_ANY_CORE, 0, flush_periodically,
					  port, &port->capture->thread) == 0;
		if (port->capture->has_thread)
			return 0;
	}
	snprintf(why, why_bytes,
		 "dpdk.capture: it needs a thread, and 8 MiB for each of dpdk.queues");
	return APUS_ENOMEM;
}

void apus_dpdk_capture_close(struct apus_dp_port *port)
{
	struct apus_dpdk_capture *c = port->capture, **link = &captures;

	if (c) {
		end(c);
		if (c->has_thread)
			pthread_join(c->thread, NULL);
		apus_dpdk_capture_flush(port);
		pthread_mutex_lock(&flush_lock);
		while (*link != c)
			link = &(*link)->next;
		*link = c->next;
		apus_dpdk_pcapng_close(c->file);
		pthread_mutex_unlock(&flush_lock);
		free(c);
	}
	for (uint32_t i = 0; i < port->device.queue_count; i++)
		free(port->pair[i].capture);
}
