/* SPDX-License-Identifier: Apache-2.0 */
/* The writer's end of matches through shared memory; see shm_match.h. */
#include "dataplane/writer/shm_broadcast.h"
#include "dataplane/writer/express.h"
#include "dataplane/writer/internal.h"

#include <apus/core.h>

#include <string.h>
#include <unistd.h>

size_t apus_dp_shm_page_bytes(uint32_t slot_count)
{
	return sizeof(struct apus_dp_shm_page) +
	       (size_t)APUS_SHM_RETURN_WORDS(slot_count) * sizeof(apus_shm_word);
}

int apus_dp_shm_out_init(struct apus_dp_shm_out *end, struct apus_shm_ring_out *out,
			 struct apus_dp_shm_page *page, uint32_t capacity, uint32_t inline_bytes,
			 struct apus_shm_pool *pool, uint32_t quota, int bell_fd)
{
	memset(end, 0, sizeof(*end));
	if (apus_shm_ring_bytes(capacity, inline_bytes) == 0 || quota == 0 ||
	    pool->slot_count >= APUS_DP_SHM_SLOTS_MAX)
		return APUS_EINVAL;
	end->pool = pool;
	end->page = page;
	end->quota = quota;
	end->bell_fd = bell_fd;
	apus_shm_ring_writer_init(&end->ring, out, &page->ring, capacity, inline_bytes);
	/* What is left of the cache line costs nothing, but a ring that was asked for without payloads has none. */
	if (inline_bytes)
		end->inline_bytes = apus_shm_ring_inline_bytes(end->ring.cell_words);
	return apus_shm_held_init(&end->held, pool->slot_count, page->returned);
}

static void slot_back(void *user, uint32_t slot)
{
	apus_shm_pool_release(user, slot);
}

void apus_dp_shm_out_drop(struct apus_dp_shm_out *end)
{
	if (end->is_member)
		apus_dp_shm_broadcast_leave(end);
	apus_shm_held_drop(&end->held, slot_back, end->pool);
}

void apus_dp_shm_out_fini(struct apus_dp_shm_out *end)
{
	apus_shm_held_fini(&end->held);
	memset(end, 0, sizeof(*end));
}

_Static_assert(sizeof(struct apus_dp_marks) <= APUS_DP_SLOT_PAYLOAD,
	       "marks fit in front of a slot");

void apus_dp_writer_mark_slot(struct apus_dp_writer *w, uint32_t slot)
{
	if (w->cache.entries[slot].marked)
		memcpy(apus_shm_pool_slot(&w->cache.pool, slot), &w->cache.marks[slot],
		       sizeof(w->cache.marks[slot]));
}

static struct apus_shm_desc describe(apus_seq before, const struct apus_dp_entry *e, uint32_t slot,
				     bool is_inline)
{
	uint64_t flags = e->kind | (e->key_only ? APUS_DP_SHM_KEY_ONLY : 0) |
			 (is_inline   ? APUS_DP_SHM_INLINE
			  : e->marked ? APUS_DP_SHM_MARKED
				      : 0);

	return apus_dp_shm_describe(e->seq, before, flags, is_inline ? APUS_DP_SHM_NO_SLOT : slot,
				    e->payload_bytes, e->source);
}

static void collect(struct apus_dp_shm_out *end)
{
	apus_shm_held_collect(&end->held, end->held.words, slot_back, end->pool,
			      &end->false_returns);
}

/* A descriptor that was displaced: its slot is not the reader's any more. */
static void displaced(struct apus_dp_writer *w, struct apus_dp_shm_out *end,
		      const struct apus_shm_desc *old)
{
	uint32_t slot = (uint32_t)old->word[2] & (APUS_DP_SHM_SLOTS_MAX - 1);

	if (old->word[2] >> 24 & APUS_DP_SHM_SWITCH)
		apus_shm_ring_end_recall(&end->page->broadcast);
	if (old->word[2] >> 24 & (APUS_DP_SHM_ASSERTION | APUS_DP_SHM_END | APUS_DP_SHM_SWITCH))
		return;
	if (!(old->word[2] >> 24 & APUS_DP_SHM_INLINE) && apus_shm_held_remove(&end->held, slot))
		apus_shm_pool_release(end->pool, slot);
	apus_counter_add(&w->counters.shm_displaced, 1);
}

/* Room for one more in the ring; where it displaces, there always is. */
static APUS_ALWAYS_INLINE bool has_cell(struct apus_dp_writer *w, struct apus_dp_shm_out *end,
					bool reliable)
{
	struct apus_shm_desc old;
	bool has_old = false, has_room;

	if (reliable)
		return apus_shm_ring_reserve(&end->ring) == APUS_SHM_DONE;
	has_room = apus_shm_ring_reserve_over(&end->ring, &old, &has_old) == APUS_SHM_DONE;
	if (has_old)
		displaced(w, end, &old);
	return has_room;
}

/* Is there a slot for one more sample in the quota? A best-effort reader gives up its oldest for it. */
static bool has_slot(struct apus_dp_writer *w, struct apus_dp_shm_out *end, bool reliable)
{
	struct apus_shm_desc old;

	if (end->held.count >= end->quota)
		collect(end);
	/* At most once round the ring: not all of them have slots. */
	while (end->held.count >= end->quota && !reliable &&
	       apus_shm_ring_take_back(&end->ring, &old) == APUS_SHM_DONE)
		displaced(w, end, &old);
	return end->held.count < end->quota;
}

/* Puts one sample of the cache into the reader's ring, its payload with it if it fits. False: no room, and the reader
 * is to have it later. */
static APUS_ALWAYS_INLINE bool push(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				    uint32_t slot)
{
	struct apus_dp_shm_out *end = s->shm;
	const struct apus_dp_entry *e = &w->cache.entries[slot];
	bool is_inline = e->payload_bytes <= end->inline_bytes && !e->marked;
	struct apus_shm_desc desc = describe(end->before, e, slot, is_inline);

	/* Nothing more is owed to a reader that wrote nonsense; its match is about to end. */
	if (end->ring.broken)
		return true;
	if (!is_inline && !has_slot(w, end, s->reliable)) {
		if (s->reliable)
			return false;
		/* It has them all in its hands. */
		apus_counter_add(&w->counters.shm_displaced, 1);
		end->before = e->seq;
		return true;
	}
	if (!has_cell(w, end, s->reliable))
		return end->ring.broken;
	apus_shm_ring_put(&end->ring, &desc,
			  is_inline ? apus_dp_cache_payload(&w->cache, slot) : NULL,
			  is_inline ? e->payload_bytes : 0);
	end->before = e->seq;
	if (is_inline)
		return true;
	apus_shm_held_add(&end->held, slot);
	apus_shm_pool_hold(end->pool, slot);
	return true;
}

/* How far the reader has admitted what it was given. */
static apus_seq admitted(struct apus_dp_shm_out *end)
{
	apus_seq there = end->is_member ? apus_dp_shm_broadcast_admitted(end) : INT64_MAX;
	apus_seq own = end->cursor;

	if (apus_shm_ring_waiting(&end->ring) > 0 && !end->ring.broken)
		own = (apus_seq)apus_shm_ring_oldest(&end->ring) - 1;
	return there < own ? there : own;
}

/* A reader that has no room admits nothing and is there all the same: it is asked, and its worker woken to answer. True if
 * it has answered. */
static bool is_there(const struct apus_dp_writer *w, struct apus_dp_shm_out *end,
		     struct apus_mono now)
{
	/* Relaxed: a number, and nothing goes with it. */
	if (end->asked && apus_shm_load(&end->page->answered, relaxed) == end->asked) {
		end->asked_at = now;
		end->asked = 0;
		return true;
	}
	if (now.ns - end->moved.ns < w->worker->config.demote_ns / 4 ||
	    (end->asked && now.ns - end->asked_at.ns < w->worker->config.demote_ns / 4))
		return false;
	end->asked_at = now;
	if (end->asked == 0)
		end->asked = ++end->questions;
	/* Relaxed: as above; the system call orders it before the reader wakes. */
	apus_shm_store(&end->page->asked, end->asked, relaxed);
	apus_dp_shm_out_wake(end);
	return false;
}

/* A reader that neither admits anything nor answers for the configured time while there is something for it is waited
 * for no more (writer/demote.c), until it goes on. Returns true if that has changed. */
static bool judge_silence(struct apus_dp_writer *w, struct apus_dp_writer_state *s, bool further,
			  struct apus_mono now)
{
	struct apus_dp_shm_out *end = s->shm;

	if (further || s->acked >= w->sent || end->moved.ns == 0) {
		end->moved = now;
		end->asked = 0;
		return further && apus_dp_writer_heard(w, s);
	}
	if (w->worker->config.demote_ns <= 0)
		return false;
	if (is_there(w, end, now)) {
		end->moved = now;
		return apus_dp_writer_heard(w, s);
	}
	if (s->demoted || now.ns - end->moved.ns < w->worker->config.demote_ns)
		return false;
	s->demoted = true;
	apus_counter_add(&w->counters.demotions, 1);
	apus_dp_writer_derive(w);
	return true;
}

/* Takes back what readers returned, and notes how far they have come. True if somebody has come further. */
static bool collect_all(struct apus_dp_writer *w, struct apus_mono now)
{
	bool moved = false;

	for (uint32_t i = 0; i < w->match_count; i++) {
		struct apus_dp_writer_state *s = &w->states[w->order[i]];
		apus_seq seq;

		if (!s->shm)
			continue;
		collect(s->shm);
		if (!s->reliable)
			continue;
		seq = admitted(s->shm);
		if (seq > s->acked) {
			s->acked = seq;
			apus_dp_writer_owing_moved(w, s);
			moved = true;
			(void)judge_silence(w, s, true, now);
		} else {
			moved |= judge_silence(w, s, false, now);
		}
	}
	return moved;
}

/* --- serving --------------------------------------------------------------------------------------- */

/* How often readers that are behind, or have not admitted everything, are looked at while nobody writes. */
#define LOOK_NS (100 * APUS_NS_PER_US)

/* The next number for a reader is this one. What is between it and the cursor was displaced. */
static void reach(struct apus_dp_shm_out *end, apus_seq seq)
{
	if (seq > end->cursor + 1)
		end->before = seq - 1;
}

/* Puts the end of a set into the ring; false: no room. */
static bool push_end(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
		     const struct apus_dp_marker *m)
{
	struct apus_dp_shm_out *end = s->shm;
	uint64_t began = m->marks.group_coherent_seq
				 ? (uint64_t)(m->marks.group_seq - m->marks.group_coherent_seq) + 1
				 : 0;
	struct apus_shm_desc desc = {
		{(uint64_t)m->seq, (uint64_t)end->before,
		 began << 32 | (uint64_t)APUS_DP_SHM_END << 24 | APUS_DP_SHM_NO_SLOT,
		 (uint64_t)m->marks.group_seq}};

	if (!has_cell(w, end, s->reliable))
		return end->ring.broken;
	apus_shm_ring_put(&end->ring, &desc, NULL, 0);
	end->before = m->seq;
	return true;
}

/* Ends of sets below a number; false: no room. */
static bool push_ends(struct apus_dp_writer *w, struct apus_dp_writer_state *s, apus_seq below)
{
	const struct apus_dp_marker *m;

	while (w->marker_count && (m = apus_dp_writer_marker(w, s->shm->cursor + 1, below - 1))) {
		reach(s->shm, m->seq);
		if (!push_end(w, s, m))
			return false;
		s->shm->cursor = m->seq;
	}
	return true;
}

/* Serves one reader from its cursor, until its ring or its quota is full. */
static APUS_NOINLINE void advance(struct apus_dp_writer *w, struct apus_dp_writer_state *s)
{
	uint32_t idx = (uint32_t)(s - w->states);

	for (uint32_t slot = apus_dp_writer_slot_behind(w, s->shm->cursor);
	     slot != APUS_SHM_NO_SLOT && w->cache.entries[slot].seq <= w->sent;
	     slot = w->cache.entries[slot].next) {
		apus_seq seq = w->cache.entries[slot].seq;

		if (!push_ends(w, s, seq))
			return;
		reach(s->shm, seq);
		if (s->filtered_from && apus_dp_writer_is_rejected(w, slot, idx))
			apus_counter_add(&w->counters.filtered, 1);
		else if (!push(w, s, slot))
			return;
		s->shm->cursor = seq;
	}
	if (!push_ends(w, s, w->sent + 1))
		return;
	reach(s->shm, w->sent + 1);
	s->shm->cursor = w->sent;
}

/* Samples between two invitations to the broadcast ring: going there and back costs a cell a
 * reader. A prime, so that of regular bursts some begin with one, when rings are empty. */
#define INVITE_EVERY 61

static bool is_broadcasting(const struct apus_dp_writer *w)
{
	return w->broadcast && w->broadcast->is_followed;
}

/* Can the sample in a slot, if that is one, go in the broadcast ring? */
static bool suits_all(const struct apus_dp_writer *w, uint32_t slot)
{
	return slot != APUS_SHM_NO_SLOT && !w->cache.entries[slot].marked &&
	       w->cache.entries[slot].payload_bytes <=
		       apus_shm_ring_inline_bytes(w->broadcast->ring.cell_words);
}

/* Gives the followers their next sample, or sends them back to be served one by one. */
static void broadcast(struct apus_dp_writer *w, uint32_t slot)
{
	if (suits_all(w, slot)) {
		const struct apus_dp_entry *e = &w->cache.entries[slot];
		struct apus_shm_desc desc = describe(e->seq - 1, e, slot, true);

		if (apus_dp_shm_broadcast_put(w->broadcast, &desc,
					      apus_dp_cache_payload(&w->cache, slot),
					      e->payload_bytes)) {
			apus_counter_add(&w->counters.shm_broadcast, 1);
			return;
		}
	}
	apus_dp_shm_broadcast_dismiss(w->broadcast);
}

static bool may_follow(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return s->shm && s->shm->broadcast && !s->predicate && !s->demoted &&
	       s->shm->cursor == w->sent && s->shm->before == w->sent &&
	       apus_dp_shm_broadcast_may_join(s->shm);
}

/* Has those follow that may, if they are not alone there and the ring is not about to be full.
 * slot: the newest sample, taken as typical. */
static APUS_NOINLINE void invite(struct apus_dp_writer *w, uint32_t slot)
{
	struct apus_dp_shm_broadcast *b = w->broadcast;
	uint32_t count = 0;

	b->invite_at = w->sent + INVITE_EVERY;
	if (b->members && !b->is_followed)
		(void)apus_dp_shm_broadcast_room(b); /* finds those that have gone back */
	for (uint32_t i = 0; i < w->match_count; i++)
		count += may_follow(w, &w->states[w->order[i]]);
	if (count + b->is_followed < 2 || !suits_all(w, slot) ||
	    apus_dp_shm_broadcast_room(b) <= b->ring.capacity / 2)
		return;
	for (uint32_t i = 0; i < w->match_count; i++)
		if (may_follow(w, &w->states[w->order[i]]))
			apus_dp_shm_broadcast_join(w->states[w->order[i]].shm);
}

void apus_dp_writer_lead_shm(struct apus_dp_writer *w, uint32_t slot)
{
	/* Before the sample, for behind it no best-effort ring is empty. */
	if (w->broadcast && w->sent >= w->broadcast->invite_at &&
	    (!is_broadcasting(w) || w->broadcast->last == w->sent))
		invite(w, slot);
	if (is_broadcasting(w) && w->broadcast->last == w->last)
		broadcast(w, slot);
	for (uint32_t i = 0; i < w->match_count; i++) {
		struct apus_dp_writer_state *s = &w->states[w->order[i]];

		if (s->shm && !s->shm->follows && s->shm->cursor == w->last && !s->predicate &&
		    push(w, s, slot))
			s->shm->cursor++;
	}
}

/* While a sample travels, what the next one needs is got back from the readers' cores: room in
 * their quotas, and the lines of a slot. */
static APUS_NOINLINE void prepare_slot(struct apus_dp_writer *w)
{
	const struct apus_dp_cache *c = &w->cache;

	for (uint32_t i = 0; i < w->match_count; i++) {
		struct apus_dp_shm_out *end = w->states[w->order[i]].shm;

		if (end && end->held.count >= end->quota)
			collect(end);
	}
	if (c->pool.free_count && c->tail != APUS_SHM_NO_SLOT)
		apus_prefetch_owned(apus_shm_pool_slot(&c->pool, apus_shm_pool_next(&c->pool)),
				    apus_dp_shm_warm_bytes(c->entries[c->tail].payload_bytes));
}

/* The express lane, if one ring reaches all readers. */
static void permit(struct apus_dp_writer *w, uint32_t followers)
{
	const struct apus_dp_writer_state *s = &w->states[w->order[0]];

	w->express.seq = 0;
	if (w->shm_behind || w->shm_count == 0)
		return;
	if (followers == w->match_count)
		apus_dp_writer_permit(w, &w->broadcast->ring, NULL, s->shm->inline_bytes);
	else if (w->match_count == 1 && !s->predicate)
		apus_dp_writer_permit(w, &s->shm->ring, s->shm, s->shm->inline_bytes);
}

void apus_dp_writer_serve_shm(struct apus_dp_writer *w, struct apus_mono now)
{
	bool pending = false, lends = false, behind = false;
	uint32_t followers = 0;

	while (is_broadcasting(w) && w->broadcast->last < w->sent)
		broadcast(w, apus_dp_cache_find(&w->cache, w->broadcast->last + 1));
	if (is_broadcasting(w))
		apus_dp_shm_broadcast_publish(w->broadcast);
	for (uint32_t i = 0; i < w->match_count; i++) {
		struct apus_dp_writer_state *s = &w->states[w->order[i]];

		if (!s->shm)
			continue;
		if (s->shm->cursor < w->sent) {
			advance(w, s);
			behind |= s->shm->cursor < w->sent;
		}
		/* Relaxed: a flag that control finds sooner or later. */
		if (APUS_UNLIKELY(s->shm->ring.broken) &&
		    !atomic_exchange_explicit(&s->shm->failed, true, memory_order_relaxed))
			apus_counter_add(&w->counters.shm_broken, 1);
		if (!s->reliable)
			s->acked = s->shm->cursor;
		pending |= s->acked < w->sent;
		lends |= s->shm->held.count && s->shm->cursor == w->sent;
		followers += s->shm->follows;
	}
	/* Telling a reader waits until what was written for it is in the cache; so all are written to first. */
	for (uint32_t i = 0; i < w->match_count; i++)
		if (w->states[w->order[i]].shm)
			apus_dp_shm_out_publish(w->states[w->order[i]].shm);
	if (w->broadcast && w->sent > w->broadcast->invite_at)
		invite(w, w->cache.tail);
	w->shm_behind = behind;
	permit(w, followers);
	if (lends)
		prepare_slot(w);
	if (pending && !apus_dp_timer_armed(&w->shm_timer))
		apus_dp_wheel_arm(&w->worker->wheel, &w->shm_timer, apus_mono_add(now, LOOK_NS));
}

void apus_dp_writer_look_at_shm(struct apus_dp_writer *w, struct apus_mono now)
{
	if (collect_all(w, now))
		apus_dp_writer_settle(w);
	apus_dp_writer_serve_shm(w, now);
}

void apus_dp_writer_shm_fn(struct apus_dp_timer *timer, struct apus_mono now)
{
	apus_dp_writer_look_at_shm(
		(struct apus_dp_writer *)((char *)timer -
					  offsetof(struct apus_dp_writer, shm_timer)),
		now);
}

void apus_dp_writer_lose_shm(struct apus_dp_writer *w, uint32_t slot)
{
	for (uint32_t i = 0; i < w->match_count; i++) {
		struct apus_dp_shm_out *end = w->states[w->order[i]].shm;

		if (end && end->cursor < w->cache.entries[slot].seq &&
		    !apus_dp_writer_is_rejected(w, slot, w->order[i]))
			/* Relaxed: the stamp of the cell behind the hole orders it. */
			apus_shm_store(&end->page->lost, ++end->lost, relaxed);
	}
}

void apus_dp_writer_assert_shm(const struct apus_dp_writer *w, struct apus_dp_writer_state *s)
{
	struct apus_dp_shm_out *end = s->shm;
	struct apus_shm_desc desc = {{(uint64_t)end->before, 0,
				      (uint64_t)APUS_DP_SHM_ASSERTION << 24 | APUS_DP_SHM_NO_SLOT,
				      ++end->assertions}};

	/* Relaxed: a number; the system call orders it before the reader wakes. */
	apus_shm_store(&end->page->assertions, end->assertions, relaxed);
	/* One that has no room sleeps without its bell up. */
	if (s->acked < w->sent)
		apus_dp_shm_out_wake(end);
	apus_dp_shm_broadcast_dismiss(end->broadcast);
	if (apus_shm_ring_reserve(&end->ring) != APUS_SHM_DONE)
		return;
	apus_shm_ring_put(&end->ring, &desc, NULL, 0);
	apus_dp_shm_out_publish(end);
}
