/* SPDX-License-Identifier: Apache-2.0 */
/* The reader's half of the express lane; see reader/express.h. */
#include "dataplane/reader/express.h"

#include "dataplane/core/shm_match.h"
#include "wire/cdr/fixed.h"

/* Who takes in a loop comes back at once: looking again is cheaper than the way round, and sees a
 * sample sooner. A look at a ring costs half a nanosecond, one at a queue about thirty. */
#define RING_LOOKS  128
#define QUEUE_LOOKS 6
/* Who has answered the last sample probably waits for the next. Any datagram ends the looking. */
#define ANSWERED_LOOKS 24

/* Who takes a backlog one by one reads the clock and tells the writer once for so many, as a poll
 * does for a burst: the two cost as much as the rest of a take. */
#define DATED_MAX 32

static APUS_NOINLINE bool open_lane(struct apus_dp_reader *r)
{
	struct apus_dp_reader_state *s;

	if (r->match_count != 1 || r->any_refused || r->config.subscriber)
		return false;
	s = &r->states[r->order[0]];
	if (!s->shm && (s->local || r->worker->spawned || !r->worker->config.queue->is_memory))
		return false;
	if (s->refused || s->damaged || !apus_dp_admit_may_pass(&r->inbox, s->slot))
		return false;
	r->express.match = s;
	r->express.recent = NULL;
	apus_wire_lone_init(&r->express.lone,
			    &(struct apus_wire_lone_ends){.source = &s->prefix,
							  .dest = &r->worker->config.prefix,
							  .writer = s->eid,
							  .reader = r->eid});
	return true;
}

/* Nothing comes before the next sample, and nobody else is to hear of it. */
static inline bool is_vacant(const struct apus_dp_reader *r)
{
	return r->inbox.history.first == APUS_DP_NONE && !r->any_refused && !r->event_raised &&
	       !r->watched.mask;
}

/* How many more samples can be lent; the pool has a slot for each. */
static inline uint32_t loan_room(const struct apus_dp_reader *r)
{
	return r->inbox.history.options.max_loans - r->inbox.history.loan_count;
}

/* How many of `max` samples can be lent, if need be in the place of the tray. */
static inline uint32_t make_loan_room(struct apus_dp_reader *r, uint32_t max)
{
	if (max > loan_room(r))
		apus_dp_reader_clear_tray(r);
	return max < loan_room(r) ? max : loan_room(r);
}

static APUS_NOINLINE struct apus_dp_instance *
find_by_any_key(const struct apus_dp_reader *r, const uint8_t *payload, uint32_t bytes)
{
	uint8_t key[APUS_DP_KEY_BYTES_MAX];
	int n = apus_wire_key_extract(r->plan, payload, bytes, false, key, sizeof(key));

	return n < 0 ? NULL : apus_dp_instances_find(&r->inbox.history.instances, key, (size_t)n);
}

static APUS_ALWAYS_INLINE struct apus_dp_instance *
find_by_number(const struct apus_dp_reader *r, const uint8_t *payload, uint32_t key_bytes)
{
	uint8_t key[8];

	apus_wire_key_of_number(r->plan, payload + APUS_WIRE_ENCAP_BYTES, key_bytes, key);
	return apus_dp_instances_find(&r->inbox.history.instances, key, key_bytes);
}

static inline struct apus_dp_instance *if_steady(const struct apus_dp_reader *r,
						 struct apus_dp_instance *i)
{
	return apus_dp_admit_is_steady(&r->inbox, i, r->express.match->slot) ? i : NULL;
}

/* Flattened: where a key's length is a constant, hashing and comparing it are a few instructions. */
__attribute__((flatten, noinline)) static struct apus_dp_instance *
find_in_image(const struct apus_dp_reader *r, const uint8_t *payload, uint32_t bytes)
{
	return if_steady(r, r->plan->lone_bytes == 4   ? find_by_number(r, payload, 4)
			    : r->plan->lone_bytes == 8 ? find_by_number(r, payload, 8)
						       : find_by_any_key(r, payload, bytes));
}

/* The instance of a payload; NULL if the sample would change anything about it. One that is steady
 * stays so while the lane is open, and many a writer has only one. */
static APUS_ALWAYS_INLINE struct apus_dp_instance *
instance_of(struct apus_dp_reader *r, const uint8_t *payload, uint32_t bytes)
{
	uint64_t number;

	if (!apus_dp_reader_is_keyed(r))
		return r->inbox.history.instances.items;
	if (!apus_wire_key_is_in_image(r->plan, payload, bytes))
		return if_steady(r, find_by_any_key(r, payload, bytes));
	number = apus_wire_key_number(r->plan, payload + APUS_WIRE_ENCAP_BYTES);
	if (number != r->express.recent_number || !r->express.recent) {
		r->express.recent_number = number;
		r->express.recent = find_in_image(r, payload, bytes);
	}
	return r->express.recent;
}

static inline void lend_tray(struct apus_dp_reader *r, struct apus_sample *out)
{
	out->reserved = APUS_DP_EXPRESS_TRAY;
	/* Relaxed: who returns the sample has got it from this thread. */
	atomic_store_explicit(&r->express.tray_is_out, true, memory_order_relaxed);
}

/* Copies a payload into the tray, or else the slot that is acquired next, which changes nothing yet
 * … */
static APUS_ALWAYS_INLINE uint8_t *stage(struct apus_dp_reader *r, const uint8_t *payload,
					 uint32_t bytes)
{
	uint8_t *to = APUS_LIKELY(apus_dp_reader_tray_is_back(r))
			      ? r->express.tray
			      : apus_dp_reader_slot(r, apus_shm_pool_next(&r->pool));

	apus_wire_join(to, apus_wire_parts_of(payload, bytes));
	return to;
}

/* … and lends it. */
static APUS_ALWAYS_INLINE void lend_staged(struct apus_dp_reader *r, struct apus_dp_instance *i,
					   uint8_t *staged, uint32_t bytes, struct apus_sample *out)
{
	out->payload = staged;
	out->payload_bytes = bytes;
	if (APUS_UNLIKELY(staged != r->express.tray)) {
		uint32_t slot = apus_shm_pool_acquire(&r->pool);

		apus_dp_history_pin(&r->inbox.history, i);
		if (r->express.tray || apus_dp_reader_is_keyed(r)) {
			r->slot_payload_bytes[slot] =
				APUS_DP_EXPRESS_SLOT |
				apus_dp_instances_idx(&r->inbox.history.instances, i);
			out->reserved = slot | APUS_DP_EXPRESS_LOAN;
			return;
		}
		r->express.tray = staged;
	}
	lend_tray(r, out);
}

static APUS_ALWAYS_INLINE void describe(const struct apus_dp_reader *r,
					const struct apus_dp_instance *instance, apus_seq seq,
					struct apus_wall source, struct apus_mono now,
					struct apus_sample_info *out)
{
	*out = (struct apus_sample_info){
		.instance = apus_dp_reader_is_keyed(r) ? instance->handle : APUS_INSTANCE_NONE,
		.instance_state = APUS_STATE_ALIVE,
		.valid_data = true,
		.seq = seq,
		.source_time_ns = source.ns,
		.reception_time_ns = now.ns,
		.disposed_generation_count = instance->disposed_generation_count,
		.no_writers_generation_count = instance->no_writers_generation_count,
		.filter_generation = r->inbox.filter_generation,
	};
	out->writer = r->express.match->guid;
}

/* Of samples that one take returns; they are of one instance. */
static inline void rank(struct apus_sample *out, uint32_t count)
{
	for (uint32_t i = 0; i + 1 < count; i++)
		out[i].info.sample_rank = (int32_t)(count - 1 - i);
}

/* All that admitting and taking so many samples changes. Returns their number. */
static APUS_ALWAYS_INLINE int book(struct apus_dp_reader *r, uint32_t count, struct apus_mono now)
{
	apus_dp_admit_pass(&r->inbox, r->express.match->slot, count, now);
	apus_dp_reader_count_stored(r, count);
	apus_counter_add(&r->counters.express, count);
	r->news += count;
	r->express.is_taking = true;
	return (int)count;
}

/* --- from a ring ------------------------------------------------------------------------------ */

/* Takes the head out of the ring. False: a best-effort writer has displaced it meanwhile. */
static APUS_ALWAYS_INLINE bool leave_ring(struct apus_dp_reader_state *s)
{
	uint64_t displaced;

	if (!s->reliable)
		return apus_shm_ring_claim(&s->shm->ring, &displaced) == APUS_SHM_DONE;
	apus_shm_ring_advance(&s->shm->ring);
	return true;
}

/* Lends the payload and returns its instance. NULL: nothing has changed. */
static APUS_ALWAYS_INLINE struct apus_dp_instance *
take_cell(struct apus_dp_reader *r, struct apus_dp_reader_state *s, const apus_shm_word *cell,
	  uint32_t bytes, struct apus_sample *out)
{
	struct apus_dp_instance *i;
	uint8_t *staged;

	if (bytes > s->shm->inline_bytes || r->pool.free_count == 0)
		return NULL;
	staged = stage(r, apus_shm_ring_content(cell), bytes);
	i = instance_of(r, staged, bytes);
	if (!i || !leave_ring(s))
		return NULL;
	lend_staged(r, i, staged, bytes, out);
	return i;
}

/* The same where the payload may stay in its writer's slot. */
static APUS_NOINLINE struct apus_dp_instance *take_slot(struct apus_dp_reader *r,
							struct apus_dp_reader_state *s,
							uint32_t slot, uint32_t bytes,
							struct apus_sample *out)
{
	const uint8_t *payload =
		apus_dp_shm_in_payload(s->shm, apus_shm_ring_cell(&s->shm->ring, 0), slot, bytes);
	struct apus_dp_instance *i;
	uint32_t slot_ref;

	if (!payload || !apus_dp_lent_fits(s, payload, bytes))
		return NULL;
	i = instance_of(r, payload, bytes);
	if (!i || !leave_ring(s))
		return NULL;
	apus_dp_history_pin(&r->inbox.history, i);
	slot_ref = apus_dp_lent_hold(r, s->shm, slot, payload, bytes);
	apus_dp_lent_pass(r, slot_ref, apus_dp_instances_idx(&r->inbox.history.instances, i));
	out->reserved = slot_ref | APUS_DP_EXPRESS_LOAN;
	out->payload = payload;
	out->payload_bytes = bytes;
	return i;
}

/* None was lost before it, and the reader has room for its payload. */
static inline bool is_next(const struct apus_dp_reader *r, const struct apus_dp_reader_state *s,
			   const struct apus_shm_desc *d)
{
	uint32_t bytes = (uint32_t)(d->word[2] >> 32);

	return (apus_seq)d->word[0] > s->shm_last && (apus_seq)d->word[1] <= s->shm_last &&
	       bytes >= APUS_WIRE_ENCAP_BYTES && bytes <= r->config.payload_bytes_max;
}

/* Lends the sample in the cell at the head, if it has data and nothing else, and none was lost
 * before it. Otherwise nothing changes. */
static APUS_ALWAYS_INLINE bool take_head(struct apus_dp_reader *r, struct apus_dp_reader_state *s,
					 const apus_shm_word *cell, struct apus_mono now,
					 struct apus_sample *out)
{
	struct apus_shm_desc d;
	uint32_t bytes;
	uint8_t flags;
	struct apus_dp_instance *i = NULL;

	if (!apus_shm_ring_read(&s->shm->ring, cell, &d))
		return false;
	bytes = (uint32_t)(d.word[2] >> 32);
	flags = (uint8_t)(d.word[2] >> 24);
	if (APUS_UNLIKELY(!is_next(r, s, &d)))
		return false;
	if (APUS_LIKELY(flags == APUS_DP_SHM_INLINE))
		i = take_cell(r, s, cell, bytes, out);
	else if (flags == 0)
		i = take_slot(r, s, (uint32_t)d.word[2], bytes, out);
	if (!i)
		return false;
	s->shm_last = (apus_seq)d.word[0];
	describe(r, i, (apus_seq)d.word[0], (struct apus_wall){(int64_t)d.word[3]}, now,
		 &out->info);
	return true;
}

/* Several samples wait. */
static APUS_NOINLINE int from_backlog(struct apus_dp_reader *r, struct apus_dp_reader_state *s,
				      struct apus_mono now, struct apus_sample *out, uint32_t max)
{
	struct apus_shm_ring_reader *ring = &s->shm->ring;
	uint32_t n = 0;

	if (!apus_dp_reader_may_queue(s))
		return APUS_DP_EXPRESS_CLOSED;
	max = make_loan_room(r, max);
	for (; n < max && take_head(r, s, apus_shm_ring_cell(ring, 0), now, &out[n]); n++)
		apus_shm_ring_read_ahead(ring, n + 1);
	if (n == 0)
		return APUS_DP_EXPRESS_CLOSED;
	rank(out, n);
	apus_shm_ring_give(ring);
	s->shm->dated = max == 1 && apus_shm_ring_exceeds(ring, DATED_MAX - 1) ? DATED_MAX : 0;
	s->shm->dated_at = now;
	return book(r, n, now);
}

static APUS_ALWAYS_INLINE int from_ring(struct apus_dp_reader *r, struct apus_dp_reader_state *s,
					struct apus_sample *out, uint32_t max)
{
	struct apus_dp_shm_in *end = s->shm;
	const apus_shm_word *cell = apus_shm_ring_cell(&end->ring, 0);
	struct apus_mono now = end->dated_at;

	if (end->dated && max == 1) {
		end->dated--;
		apus_shm_ring_read_ahead(&end->ring, UINT32_MAX);
	} else {
		uint32_t waiting;

		end->dated = 0;
		now = apus_quick_mono(&r->worker->clock);
		waiting = apus_shm_ring_await(&end->ring, RING_LOOKS);
		if (waiting == 0)
			return 0;
		r->worker->shm_busy = true;
		if (waiting > 1)
			return from_backlog(r, s, now, out, max);
	}
	if (!take_head(r, s, cell, now, out))
		return APUS_DP_EXPRESS_CLOSED;
	if (s->reliable && end->dated == 0)
		apus_shm_ring_give(&end->ring);
	return book(r, 1, now);
}

/* from_ring() for a reader that is behind and takes small samples one by one, which sets the pace
 * of its stream. The match may queue, so it is reliable and has no key. False: nothing is done. */
static APUS_ALWAYS_INLINE bool from_dated(struct apus_dp_reader *r, struct apus_dp_reader_state *s,
					  struct apus_sample *out)
{
	struct apus_dp_shm_in *end = s->shm;
	const apus_shm_word *cell = apus_shm_ring_cell(&end->ring, 0);
	struct apus_mono now = end->dated_at;
	uint8_t *tray = r->express.tray;
	struct apus_shm_desc d;
	uint32_t bytes;

	if (APUS_UNLIKELY(!is_vacant(r) || !apus_dp_reader_tray_is_back(r) ||
			  !apus_shm_ring_read(&end->ring, cell, &d) || !is_next(r, s, &d) ||
			  (uint8_t)(d.word[2] >> 24) != APUS_DP_SHM_INLINE))
		return false;
	bytes = (uint32_t)(d.word[2] >> 32);
	if (APUS_UNLIKELY(bytes > end->inline_bytes))
		return false;
	apus_shm_ring_read_ahead(&end->ring, UINT32_MAX);
	book(r, 1, now);
	apus_shm_ring_advance(&end->ring);
	end->dated--;
	s->shm_last = (apus_seq)d.word[0];
	describe(r, r->inbox.history.instances.items, s->shm_last,
		 (struct apus_wall){(int64_t)d.word[3]}, now, &out->info);
	out->payload = tray;
	out->payload_bytes = bytes;
	lend_tray(r, out);
	apus_wire_join(tray, apus_wire_parts_of(apus_shm_ring_content(cell), bytes));
	return true;
}

/* --- from the worker's queue ------------------------------------------------------------------ */

/* The next number would be stored, and nothing else come of it. */
static inline bool is_in_step(const struct apus_dp_reader *r, const struct apus_dp_reader_state *s)
{
	return r->pool.free_count && !s->held_first && apus_dp_window_may_step(&s->window);
}

/* For a reader that is in step: lends what is in a datagram, if that is the next sample and nothing
 * else. Otherwise nothing changes. */
static APUS_ALWAYS_INLINE bool take_datagram(struct apus_dp_reader *r,
					     struct apus_dp_reader_state *s,
					     const struct apus_dp_rx *rx, struct apus_mono now,
					     struct apus_sample *out)
{
	apus_seq seq = s->window.next;
	uint32_t bytes = apus_wire_lone_payload_bytes(rx->bytes, rx->length, &r->express.lone, seq);
	struct apus_dp_instance *i;
	uint8_t *staged;

	if (rx->truncated || bytes == 0 || bytes > r->config.payload_bytes_max)
		return false;
	staged = stage(r, rx->bytes + APUS_WIRE_LONE_HEAD_BYTES, bytes);
	i = instance_of(r, staged, bytes);
	if (!i)
		return false;
	lend_staged(r, i, staged, bytes, out);
	describe(r, i, seq, apus_wire_lone_time(rx->bytes), now, &out->info);
	apus_dp_window_step(&s->window);
	if (APUS_WIRE_LONE_HEAD_BYTES + bytes < rx->length) {
		/* Who has all up to its last number learns nothing from that HEARTBEAT. */
		apus_counter_add(&r->worker->counters.rx_submessages, 1);
		apus_counter_add(&r->counters.heartbeats, s->reliable);
	}
	return true;
}

static APUS_ALWAYS_INLINE int book_datagrams(struct apus_dp_reader *r,
					     struct apus_dp_reader_state *s, uint32_t count,
					     struct apus_mono now)
{
	apus_counter_add(&r->worker->counters.rx_submessages, count * APUS_WIRE_LONE_SUBMESSAGES);
	apus_dp_heard_note(&r->worker->heard, &s->prefix, now);
	apus_dp_reader_note_lost(s);
	return book(r, count, now);
}

/* As an ordinary take has them: those of an instance together, in the order of their first. */
static void group_by_instance(struct apus_sample *out, uint32_t count)
{
	for (uint32_t i = 1; i < count; i++) {
		uint32_t next = i;
		struct apus_sample s;

		if (out[i - 1].info.sample_rank == 0)
			continue;
		while (out[next].info.instance != out[i - 1].info.instance)
			next++;
		if (next == i)
			continue;
		s = out[next];
		memmove(&out[i + 1], &out[i], (next - i) * sizeof(s));
		out[i] = s;
	}
}

/* rank() for samples of several instances. */
static void arrange(struct apus_dp_history *h, struct apus_sample *out, uint32_t count)
{
	h->access_stamp++;
	for (uint32_t i = count; i-- > 0;)
		out[i].info.sample_rank = apus_dp_history_rank(
			h, apus_dp_instances_get(&h->instances, out[i].info.instance), 0);
	if (h->options.by_instance)
		group_by_instance(out, count);
}

/* Lends the samples that a burst begins with; the rest of it takes the ordinary way, behind them. */
static APUS_NOINLINE int from_burst(struct apus_dp_reader *r, struct apus_dp_reader_state *s,
				    const struct apus_dp_rx *rx, uint32_t count,
				    struct apus_mono now, struct apus_sample *out, uint32_t max)
{
	struct apus_dp_history *h = &r->inbox.history;
	struct apus_dp_worker *w = r->worker;
	uint32_t n = 0;

	max = h->options.keep_all ? make_loan_room(r, max < count ? max : count) : 0;
	while (n < max && is_in_step(r, s) && take_datagram(r, s, &rx[n], now, &out[n]))
		n++;
	if (n > 0) {
		if (apus_dp_reader_is_keyed(r))
			arrange(h, out, n);
		else
			rank(out, n);
		apus_dp_queue_release(w->config.queue, rx, (int)n);
		book_datagrams(r, s, n, now);
	}
	if (n < count) {
		w->upcalls->interpret(w, rx + n, (int)(count - n), now);
		w->has_untold_work = true;
	}
	return n > 0 ? (int)n : APUS_DP_EXPRESS_CLOSED;
}

static inline uint32_t queue_looks(struct apus_dp_reader *r)
{
	bool has_answered = r->express.answer &&
			    apus_counter_get(&r->worker->out.datagrams) >= r->express.answer;

	r->express.answer = 0;
	return has_answered ? ANSWERED_LOOKS : QUEUE_LOOKS;
}

static APUS_NOINLINE int from_queue(struct apus_dp_reader *r, struct apus_dp_reader_state *s,
				    struct apus_sample *out, uint32_t max)
{
	struct apus_dp_worker *w = r->worker;
	struct apus_mono now = apus_quick_mono(&w->clock);
	struct apus_dp_rx rx[APUS_DP_RX_BURST];
	bool expects = is_in_step(r, s); /* found out while nobody waits for it */
	int n;

	if (w->event_fd >= 0) /* who sleeps on it must be woken by what comes */
		return APUS_DP_EXPRESS_CLOSED;
	w->config.queue->looks_again = queue_looks(r) - 1;
	n = apus_dp_worker_take_burst(w, now, rx);
	if (n == 0)
		return 0;
	if (n > 1 || !expects || !take_datagram(r, s, rx, now, out))
		return from_burst(r, s, rx, (uint32_t)n, now, out, max);
	w->spent.token = rx->token;
	w->has_spent = true;
	r->express.answer = apus_counter_get(&w->out.datagrams) + 1;
	return book_datagrams(r, s, 1, now);
}

static APUS_NOINLINE int from_anywhere(struct apus_dp_reader *reader,
				       struct apus_sample *samples_out, uint32_t max)
{
	if ((!reader->express.match && !open_lane(reader)) || !is_vacant(reader) ||
	    loan_room(reader) == 0)
		return APUS_DP_EXPRESS_CLOSED;
	if (reader->express.match->shm)
		return from_ring(reader, reader->express.match, samples_out, max);
	return from_queue(reader, reader->express.match, samples_out, max);
}

int apus_dp_reader_express(struct apus_dp_reader *reader, struct apus_sample *samples_out,
			   uint32_t max)
{
	struct apus_dp_reader_state *s = reader->express.match;

	/* The last of those that are dated tells the writer. */
	if (APUS_LIKELY(max == 1 && s && s->shm && s->shm->dated > 1) &&
	    from_dated(reader, s, samples_out))
		return 1;
	return from_anywhere(reader, samples_out, max);
}
