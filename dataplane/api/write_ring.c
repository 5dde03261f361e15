/* SPDX-License-Identifier: Apache-2.0 */
/* Writes with `send.thread = worker`: the records in a writer's ring (worker/write_ring.h). */
#include "base/list.h"
#include "base/error.h"
#include "dataplane/api/write.h"
#include "wire/cdr/cdr.h"
#include "wire/cdr/fixed.h"
#include "wire/cdr/program.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

/* Records of one writer in one poll: about 50 us of work, and several full datagrams. */
#define DRAIN_MAX 256
/* A write to a full ring spins this long for a polling worker, about 0.5 ms, before it sleeps. */
#define FULL_POLLS    512
#define PAUSES_A_POLL 32
/* The other core had a record's lines last, so both sides request them this far ahead. */
#define AHEAD_BYTES    512
#define RING_MAX_BYTES (UINT32_C(1) << 30)

/* The inline QoS follows if there is any, and then the payload. */
struct record {
	struct apus_wall source;
	uint32_t payload_bytes;
	uint8_t kind; /* enum apus_change */
	bool key_only, has_marks, has_clock_time;
};

static_assert(sizeof(struct apus_dp_marks) % 8 == 0, "a payload is aligned to 8 bytes");

static uint32_t header_bytes(bool has_marks)
{
	return sizeof(struct record) + (has_marks ? sizeof(struct apus_dp_marks) : 0);
}

static uint32_t bytes_of(const struct record *r)
{
	return header_bytes(r->has_marks) + ((r->payload_bytes + 7) & ~UINT32_C(7));
}

static void *at(const struct apus_dp_write_ring *ring, uint64_t position)
{
	return ring->memory + (position & (ring->bytes - 1));
}

/* --- the worker's side ----------------------------------------------------------------------- */

static APUS_COLD void note_refusal(struct apus_dp_write_ring *ring, int rc)
{
	apus_counter_add(&ring->writer->counters.refused_queued, 1);
	/* Relaxed: an error code, which publishes nothing else. */
	atomic_store_explicit(&ring->refusal, rc, memory_order_relaxed);
	apus_dp_worker_notify(ring->owner->worker);
}

static int drain(struct apus_dp_write_ring *ring, struct apus_mono now)
{
	const uint64_t tail = apus_dp_write_ring_tail(ring);
	uint64_t head = apus_dp_write_ring_head(ring);
	bool is_blocked = ring->is_blocked;
	int count = 0;

	now = apus_dp_found_at(ring->owner->worker, now);
	for (; head != tail && count < DRAIN_MAX; count++) {
		const struct record *r = at(ring, head);
		const struct apus_dp_write change = {.kind = r->kind,
						     .key_only = r->key_only,
						     .mode = APUS_DP_WRITE_MORE,
						     .is_retry = is_blocked,
						     .has_clock_time = r->has_clock_time,
						     .source = r->source,
						     .payload_bytes = r->payload_bytes,
						     .marks = r->has_marks ? (const void *)(r + 1)
									   : NULL};
		int rc;

		if (head + AHEAD_BYTES < tail)
			apus_prefetch(at(ring, head + AHEAD_BYTES), 2 * APUS_LINE_BYTES);
		rc = apus_dp_try_write(ring->owner, (const uint8_t *)r + header_bytes(r->has_marks),
				       &change, now);
		is_blocked = rc == APUS_EAGAIN;
		if (APUS_UNLIKELY(is_blocked)) {
			ring->blocked_at = apus_dp_writer_progress(ring->writer, 0);
			break;
		}
		if (APUS_UNLIKELY(rc != 0))
			note_refusal(ring, rc);
		head += bytes_of(r);
	}
	ring->is_blocked = is_blocked;
	if (count == 0)
		return 0;
	/* Release: pairs with apus_dp_write_ring_head(); the history has its own copies. */
	atomic_store_explicit(&ring->head, head, memory_order_release);
	apus_dp_writer_many_done(ring->writer, (uint32_t)count, now);
	return count;
}

/* --- the application's side ------------------------------------------------------------------ */

static APUS_COLD int report_refusal(struct apus_writer *w)
{
	/* Relaxed: see note_refusal(). */
	const int rc = atomic_exchange_explicit(&w->ring->refusal, 0, memory_order_relaxed);
	const char *cause =
		rc == APUS_ENOMEM ? "the history cannot grow; raise memory.budget_mib"
		: rc == APUS_ELIMIT
			? "max_instances is reached or its key is too long; unregister instances, or raise max_instances"
			: "its key is malformed";

	return rc ? apus_fail(rc, "writer \"%s\": the worker has dropped an earlier sample: %s",
			      w->topic, cause)
		  : 0;
}

/* Returns the bytes of the payload, or an error. */
static APUS_ALWAYS_INLINE int serialise(const struct apus_writer *w, const void *sample,
					const void *payload, const struct apus_dp_write *change,
					uint8_t *out, uint32_t room)
{
	const uint32_t bytes = sample ? w->fixed.payload_bytes : change->payload_bytes;

	if (sample && (bytes == 0 || change->key_only))
		return apus_wire_encode_checked(w->type, sample, w->representation,
						change->key_only, out, room);
	if (APUS_UNLIKELY(bytes > room))
		return APUS_ELIMIT;
	if (sample)
		apus_wire_join(out, apus_wire_fixed_parts(&w->fixed, sample));
	else
		memcpy(out, payload, bytes);
	return (int)bytes;
}

/* Returns 0, APUS_EAGAIN if more room may help, or APUS_DP_NOT_QUEUED. The direct write names the
 * error of a sample that is malformed or too large. Needs the ring's lock. */
static APUS_ALWAYS_INLINE int append(const struct apus_writer *w, const void *sample,
				     const void *payload, const struct apus_dp_write *change)
{
	struct apus_dp_write_ring *ring = w->ring;
	const uint32_t header = header_bytes(change->marks != NULL);
	const uint32_t vacant = ring->bytes - (uint32_t)(ring->own_tail - ring->seen_head);
	const bool is_tight = vacant < header + ring->payload_max;
	struct record *r = at(ring, ring->own_tail);
	int bytes;

	if (APUS_UNLIKELY(vacant <= header))
		return APUS_EAGAIN;
	bytes = serialise(w, sample, payload, change, (uint8_t *)r + header,
			  is_tight ? vacant - header : ring->payload_max);
	if (APUS_UNLIKELY(bytes < 0))
		return bytes == APUS_ELIMIT && is_tight ? APUS_EAGAIN : APUS_DP_NOT_QUEUED;
	*r = (struct record){.source =
				     change->source.ns == INT64_MIN
					     ? apus_quick_both(&ring->clock, &(struct apus_mono){0})
					     : change->source,
			     .payload_bytes = (uint32_t)bytes,
			     .kind = change->kind,
			     .key_only = change->key_only,
			     .has_clock_time = change->has_clock_time,
			     .has_marks = change->marks != NULL};
	if (change->marks)
		memcpy(r + 1, change->marks, sizeof(*change->marks));
	ring->own_tail += bytes_of(r);
	/* Q1: seq_cst, pairs with Q2. */
	atomic_store(&ring->tail, ring->own_tail);
	/* Q6: seq_cst, pairs with Q5. */
	if (APUS_UNLIKELY(!atomic_load(&ring->is_polled)))
		apus_dp_watch_fire(&ring->watch);
	apus_prefetch_owned(at(ring, ring->own_tail + AHEAD_BYTES), 2 * APUS_LINE_BYTES);
	return 0;
}

/* Drains in the caller's thread until the head has reached `end`. Needs the worker lock. */
static int drain_to(struct apus_writer *w, uint64_t end, struct apus_dp_room_wait *wait)
{
	int rc = 0;

	while (rc == 0 && apus_dp_write_ring_head(w->ring) < end) {
		if (drain(w->ring, apus_quick_mono(&w->worker->clock)) == 0)
			rc = apus_dp_await_room(w, wait);
		else
			wait->polls = 0;
	}
	return rc;
}

static bool spin_for_worker(const struct apus_writer *w, uint64_t head)
{
	const struct apus_dp_worker *worker = w->worker;
	const bool polls = worker->idle != APUS_DP_IDLE_BLOCK && w->max_blocking_ns > 0;

	for (int i = 0; apus_dp_write_ring_head(w->ring) == head; i++) {
		const uint32_t watcher = apus_dp_write_rings_watcher(worker);

		/* A thread that runs the worker itself would spin in vain. */
		if (!polls || i == FULL_POLLS || !watcher || watcher == apus_thread_id())
			return false;
		for (int k = 0; k < PAUSES_A_POLL; k++)
			apus_cpu_relax();
	}
	return true;
}

/* Waits until the head has moved. The caller does the worker's job only as a last resort, so a write
 * times out because of a full history, and never because of a late worker. */
static APUS_NOINLINE int await_worker(struct apus_writer *w, uint64_t head,
				      struct apus_mono *deadline)
{
	struct apus_dp_room_wait wait = {.sleep = apus_dp_writer_wait(w)};
	int rc;

	if (spin_for_worker(w, head))
		return 0;
	if (deadline->ns == 0)
		*deadline = apus_dp_blocking_end(w->max_blocking_ns, apus_mono_now());
	wait.deadline = *deadline;
	apus_dp_writer_turn(w);
	while (w->worker->spawned && !apus_dp_worker_thread &&
	       apus_dp_write_ring_head(w->ring) == head &&
	       apus_mono_before(apus_mono_now(), *deadline))
		apus_dp_wait_locked(&wait.sleep, *deadline);
	rc = drain_to(w, head + 1, &wait);
	apus_dp_worker_end_turn(w->worker);
	return rc;
}

static int make_way(struct apus_writer *w, struct apus_mono deadline)
{
	const int rc = apus_dp_dequeue_all(w, deadline);

	return rc == 0 ? APUS_DP_NOT_QUEUED : rc;
}

int apus_dp_enqueue(struct apus_writer *w, const void *sample, const void *payload,
		    const struct apus_dp_write *change)
{
	struct apus_dp_write_ring *ring = w->ring;
	struct apus_mono deadline = {0};
	int rc = 0;

	/* While no thread polls a driven worker, the caller has to send anyway, and then it can pack. */
	if ((!sample && !payload) ||
	    (APUS_UNLIKELY(!apus_dp_write_rings_watcher(w->worker)) && !w->worker->spawned))
		return make_way(w, deadline);
	apus_prefetch_owned(&ring->tail, 1);
	/* Relaxed: see note_refusal(). */
	if (APUS_UNLIKELY(atomic_load_explicit(&ring->refusal, memory_order_relaxed)))
		rc = report_refusal(w);
	for (bool is_retry = false; rc == 0; is_retry = true) {
		uint64_t head;

		apus_lock_take(&ring->lock);
		if (is_retry)
			ring->seen_head = apus_dp_write_ring_head(ring);
		head = ring->seen_head;
		rc = append(w, sample, payload, change);
		apus_lock_release(&ring->lock);
		if (APUS_LIKELY(rc != APUS_EAGAIN))
			break;
		rc = await_worker(w, head, &deadline);
	}
	if (rc == 0 && APUS_UNLIKELY(!apus_dp_write_rings_watcher(w->worker)))
		apus_dp_write_ring_alert(w->worker, ring);
	return rc == APUS_DP_NOT_QUEUED ? make_way(w, deadline) : rc;
}

int apus_dp_dequeue_all(struct apus_writer *w, struct apus_mono deadline)
{
	return apus_dp_dequeue_step(w, &(struct apus_wait_state){0}, deadline);
}

int apus_dp_dequeue_step(struct apus_writer *w, struct apus_wait_state *state,
			 struct apus_mono deadline)
{
	int rc = 0;

	if (!w->ring || state->has_seq)
		return 0;
	if (!apus_dp_write_ring_is_empty(w->ring)) {
		apus_dp_writer_turn(w);
		if (!state->has_begun)
			state->queued_bytes = apus_dp_write_ring_tail(w->ring);
		state->has_begun = true;
		rc = drain_to(w, state->queued_bytes,
			      &(struct apus_dp_room_wait){.deadline = deadline});
		apus_dp_worker_end_turn(w->worker);
	}
	return rc == 0 ? report_refusal(w) : rc;
}

/* --- life ------------------------------------------------------------------------------------ */

static size_t mapped_bytes(uint32_t bytes, uint32_t payload_max)
{
	return sizeof(struct apus_dp_write_ring) + bytes + header_bytes(true) + payload_max;
}

int apus_dp_write_ring_create(struct apus_writer *w, uint32_t least_bytes)
{
	const struct apus_dp_cache_limits *limits = &w->dp->cache.limits;
	const bool is_declared = !(limits->grows & (APUS_GROWS_SAMPLES | APUS_GROWS_SAMPLE_BYTES));
	uint32_t bytes = 4096, payload_max = limits->payload_bytes_max;
	struct apus_dp_write_ring *ring;

	while (bytes < RING_MAX_BYTES &&
	       (bytes < least_bytes || (is_declared && bytes / 2 < payload_max)))
		bytes *= 2;
	if (payload_max > bytes / 2)
		payload_max = bytes / 2;
	ring = mmap(NULL, mapped_bytes(bytes, payload_max), PROT_READ | PROT_WRITE,
		    MAP_PRIVATE | MAP_ANONYMOUS | (is_declared ? MAP_POPULATE : 0), -1, 0);
	if (ring == MAP_FAILED)
		return APUS_ENOMEM;
	*ring = (struct apus_dp_write_ring){
		.memory = (uint8_t *)(ring + 1),
		.bytes = bytes,
		.payload_max = payload_max,
		.owner = w,
		.writer = w->dp,
		.watch = {.target = &w->worker->busy_rings, .owner = ring},
		.drain = drain};
	ring->scratch = malloc(apus_dp_scratch_bytes(w->type));
	if (!ring->scratch) {
		munmap(ring, mapped_bytes(bytes, payload_max));
		return APUS_ENOMEM;
	}
	apus_dp_writer_turn(w);
	APUS_DLIST_PUSH(w->worker->write_rings, ring, next, link);
	w->dp->ring = w->ring = ring;
	apus_dp_worker_end_turn(w->worker);
	return 0;
}

void apus_dp_write_ring_destroy(struct apus_writer *w)
{
	struct apus_dp_write_ring *ring = w->ring;

	if (!ring)
		return;
	apus_dp_writer_turn(w);
	APUS_DLIST_REMOVE(ring, next, link);
	apus_dp_target_forget(&w->worker->busy_rings, &ring->watch);
	w->dp->ring = w->ring = NULL;
	apus_dp_worker_end_turn(w->worker);
	free(ring->scratch);
	munmap(ring, mapped_bytes(ring->bytes, ring->payload_max));
}
