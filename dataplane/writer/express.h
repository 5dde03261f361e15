/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The writer's half of the express lane (docs/architecture.md): a sample leaves first, and the books
 * are kept while it travels.
 *
 * Whether that is right is found out when the sample before it has been served, which nobody waits
 * for, and is kept as a permit for one sequence number (struct apus_dp_writer_express). Afterwards
 * the sample is written as any other, and serving finds its work done.
 *
 * Invariant: a permit is for a writer without publisher or batches that has served all it wrote, to
 * one ring or one address, unfiltered. What changes any of that withdraws it: another sample (by
 * its number), deriving, suspending, serving rings, asserting liveliness, changing QoS. All under
 * the turn.
 */
#ifndef APUS_DATAPLANE_WRITER_EXPRESS_H
#define APUS_DATAPLANE_WRITER_EXPRESS_H

#include "dataplane/writer/shm_broadcast.h"
#include "dataplane/core/context.h"
#include "dataplane/writer/writer.h"
#include "wire/cdr/fixed.h"

/** The permit passes to the next number. */
static inline void apus_dp_writer_renew(struct apus_dp_writer *w)
{
	const struct apus_shm_ring_writer *ring = w->express.ring;

	w->express.seq = w->sent + 1;
	/* Relaxed: a hint for apus_dp_writer_warm(), which never dereferences it. */
	atomic_store_explicit(&w->express.cell,
			      ring ? apus_shm_ring_own_cell(ring, ring->tail) : NULL,
			      memory_order_relaxed);
}

/** A write begins: the lines that its reader is polling are got back while the turn is taken and
 *  the clock is read. Any thread, without the turn. */
static inline void apus_dp_writer_warm(const struct apus_dp_writer *w, uint32_t payload_bytes)
{
	/* Relaxed: see above. */
	const uint8_t *cell = atomic_load_explicit(&w->express.cell, memory_order_relaxed);

	if (!cell || payload_bytes == 0 || payload_bytes > APUS_SHM_INLINE_MAX)
		return;
	apus_prefetch_owned(cell, 1);
	if (APUS_SHM_HEAD_WORDS * 8 + payload_bytes > APUS_LINE_BYTES)
		apus_prefetch_owned(cell + APUS_LINE_BYTES, 1);
}

/** Lets the next sample take the lane if its payload is no larger; see struct
 *  apus_dp_writer_express. The caller has just served all readers that way. */
static inline void apus_dp_writer_permit(struct apus_dp_writer *w,
					 struct apus_shm_ring_writer *ring,
					 struct apus_dp_shm_out *shm, uint32_t bytes_max)
{
	if (w->config.publisher || w->config.batch_bytes || w->suspended)
		return;
	w->express.until = w->express.run_end = 0;
	w->express.ring = ring;
	w->express.shm = shm;
	w->express.bytes_max = bytes_max;
	apus_dp_writer_renew(w);
}

/** writer/send.c: gives the permit, if the next sample to the only destination would be a datagram
 *  of wire/rtps/lone.h, and within its window. */
void apus_dp_writer_permit_send(struct apus_dp_writer *w);
/** writer/express.c: the lane to that destination. A permit may have a *span*, within which it
 *  passes on without another look. For a reliable reader those are the samples that will fit its
 *  window and ask for no answer; for best effort, where none is kept, all. */
void apus_dp_writer_express_send(struct apus_dp_writer *w, struct apus_wire_parts payload,
				 uint32_t instance_idx, struct apus_wall source);
/** All that is left of serving a sample that went that way, within the permit's span. */
void apus_dp_writer_follow_express(struct apus_dp_writer *w, struct apus_mono now);

/** False: other datagrams are before the next sample, or its own would be none of wire/rtps/lone.h. */
static inline bool apus_dp_writer_would_be_lone(const struct apus_dp_writer *w,
						uint32_t payload_bytes, struct apus_wall source)
{
	const struct apus_dp_out *out = &w->worker->out;

	return APUS_LIKELY(!out->open) &&
	       APUS_LIKELY(!out->count && payload_bytes % 4 == 0 && apus_wire_time_holds(source));
}

/** True if the next sample is within that span, can leave at once, and is no more than one more
 *  entry of the history, from which no status follows. Without a key it then has room. */
static inline bool apus_dp_writer_is_in_span(const struct apus_dp_writer *w, uint32_t payload_bytes,
					     struct apus_wall source)
{
	return w->last + 1 < w->express.until &&
	       APUS_LIKELY(w->express.seq == w->last + 1 && payload_bytes > 0 &&
			   payload_bytes <= w->express.bytes_max && !w->has_status &&
			   w->cache.pool.free_count &&
			   apus_dp_writer_would_be_lone(w, payload_bytes, source));
}

/** True if such a sample may be of this instance (or APUS_DP_NO_KEY): it is registered and has room. */
static inline bool apus_dp_writer_span_takes(const struct apus_dp_writer *w, uint32_t instance_idx)
{
	return instance_idx != APUS_DP_NO_KEY && !w->cache.instances[instance_idx].unregistered &&
	       apus_dp_cache_room(&w->cache, instance_idx) == APUS_DP_ROOM;
}

/** All of writing such a sample. */
void apus_dp_writer_write_in_span(struct apus_dp_writer *w, struct apus_wire_parts payload,
				  uint32_t instance_idx, struct apus_wall source);

/** Sends the next sample ahead, if it may go. It has data and no marks, nothing can refuse it any
 *  more, and the caller writes it within this turn. */
static APUS_ALWAYS_INLINE void apus_dp_writer_express(struct apus_dp_writer *w,
						      struct apus_wire_parts payload,
						      uint32_t instance_idx,
						      struct apus_wall source)
{
	struct apus_shm_ring_writer *ring = w->express.ring;
	struct apus_dp_shm_out *end = w->express.shm;
	apus_seq seq = w->last + 1;
	struct apus_shm_desc desc;

	if (w->express.seq != seq || payload.bytes > w->express.bytes_max)
		return;
	if (!ring) {
		apus_dp_writer_express_send(w, payload, instance_idx, source);
		return;
	}
	if (APUS_UNLIKELY(end ? !apus_shm_ring_has_room(ring)
			      : !apus_dp_shm_broadcast_has_room(w->broadcast)))
		return;
	desc = apus_dp_shm_describe(seq, end ? end->before : seq - 1, APUS_DP_SHM_INLINE,
				    APUS_DP_SHM_NO_SLOT, payload.bytes, source);
	apus_wire_join(apus_shm_ring_room(ring), payload);
	apus_shm_ring_seal(ring, &desc, payload.bytes);
	w->express.gone = seq;
	if (end) {
		end->before = end->cursor = seq;
	} else {
		w->broadcast->last = seq;
		apus_counter_add(&w->counters.shm_broadcast, 1);
	}
}

/** What went into the permit's ring is there for readers that sleep, too. */
static inline void apus_dp_writer_express_publish(struct apus_dp_writer *w)
{
	if (w->express.shm)
		apus_dp_shm_out_publish(w->express.shm);
	else
		apus_dp_shm_broadcast_publish(w->broadcast);
}

static APUS_ALWAYS_INLINE void apus_dp_writer_book_unkept(struct apus_dp_writer *w, bool more)
{
	w->express.unkept = w->sent = ++w->last;
	if (!w->owing_count)
		w->states[w->order[0]].acked = w->min_acked = w->sent;
	apus_counter_add(&w->counters.written, 1);
	apus_counter_add(&w->counters.express, 1);
	apus_dp_writer_renew(w);
	if (!more)
		apus_dp_writer_express_publish(w);
}

/** All that let one sample be left in a reader's own ring holds for the next, as long as the permit
 *  does, but for room: in the ring, and in a KEEP_ALL history. That much is a *run*. */
static inline void apus_dp_writer_begin_run(struct apus_dp_writer *w)
{
	const struct apus_shm_ring_writer *ring = w->express.ring;
	apus_seq end = w->last + ring->capacity - (apus_seq)(ring->tail - ring->head);
	apus_seq full = w->min_acked + apus_dp_cache_capacity(&w->cache);

	w->express.run_end = w->cache.limits.depth == 0 ? apus_seq_min(full, end) : end;
}

static inline bool apus_dp_writer_is_in_run(const struct apus_dp_writer *w)
{
	return w->last < w->express.run_end && w->express.seq == w->last + 1;
}

/** All of writing a sample in a run; it is as long as the one that began it. */
static APUS_ALWAYS_INLINE void apus_dp_writer_run(struct apus_dp_writer *w,
						  struct apus_wire_parts payload,
						  struct apus_wall source, bool more)
{
	struct apus_dp_shm_out *end = w->express.shm;
	apus_seq seq = w->last + 1;
	struct apus_shm_desc desc = apus_dp_shm_describe(
		seq, seq - 1, APUS_DP_SHM_INLINE, APUS_DP_SHM_NO_SLOT, payload.bytes, source);

	apus_wire_join(apus_shm_ring_room(&end->ring), payload);
	apus_shm_ring_seal(&end->ring, &desc, payload.bytes);
	end->before = end->cursor = seq;
	apus_dp_writer_book_unkept(w, more);
}

/**
 * Writes a sample of a topic without a key that apus_dp_writer_express() has put into a cell, if
 * that can be its only copy: the ring keeps it for its readers, and a volatile writer has nothing
 * for others. False: it is to be written as any other. more: apus_dp_writer_many_done() follows.
 */
static APUS_ALWAYS_INLINE bool apus_dp_writer_leave_in_ring(struct apus_dp_writer *w, bool more)
{
	if (w->express.gone != w->last + 1 || !w->express.ring || w->cache.limits.key_bytes_max ||
	    w->config.transient_local || w->has_status || w->expires)
		return false;
	/* Somebody has to look for the acknowledgement. */
	if (w->owing_count && !apus_dp_timer_armed(&w->shm_timer))
		return false;
	apus_dp_writer_book_unkept(w, more);
	if (w->express.shm)
		apus_dp_writer_begin_run(w);
	return true;
}

/** apus_dp_writer_express() for a sample that is too large for a cell, once it lies in its slot. */
static APUS_ALWAYS_INLINE void apus_dp_writer_express_slot(struct apus_dp_writer *w, uint32_t slot,
							   uint32_t bytes, struct apus_wall source)
{
	struct apus_dp_shm_out *end = w->express.shm;
	apus_seq seq = w->last + 1;
	struct apus_shm_desc desc;

	if (bytes <= w->express.bytes_max || w->express.seq != seq || !end ||
	    end->held.count >= end->quota || !apus_shm_ring_has_room(&end->ring))
		return;
	desc = apus_dp_shm_describe(seq, end->before, 0, slot, bytes, source);
	apus_shm_ring_seal(&end->ring, &desc, 0);
	end->before = end->cursor = w->express.gone = seq;
	apus_shm_held_add(&end->held, slot);
	apus_shm_pool_hold(end->pool, slot);
}

#endif
