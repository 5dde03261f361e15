/* SPDX-License-Identifier: Apache-2.0 */
/* The writer's end of matches through shared memory; see shm_match.h. */
#include "dataplane/writer/ring.h"

#include <stdlib.h>

#define NONE APUS_SHM_NO_SLOT

size_t apus_dp_shm_page_bytes(uint32_t quota)
{
	return sizeof(struct apus_dp_shm_page) +
	       (size_t)APUS_SHM_RETURN_WORDS(quota) * sizeof(apus_shm_word);
}

int apus_dp_shm_out_init(struct apus_dp_shm_out *end, struct apus_shm_ring_out *out,
			 struct apus_dp_shm_page *page, uint32_t capacity, uint32_t inline_bytes,
			 struct apus_dp_cache *cache, uint32_t quota, int bell_fd)
{
	*end = (struct apus_dp_shm_out){
		.cache = cache, .page = page, .quota = quota, .bell_fd = bell_fd};
	if (apus_shm_ring_bytes(capacity, inline_bytes) == 0 || quota == 0 ||
	    quota >= APUS_DP_SHM_SLOTS_MAX)
		return APUS_EINVAL;
	apus_shm_ring_writer_init(&end->ring, out, &page->ring, capacity, inline_bytes);
	/* The rest of a cell's last line is free, but a ring that was asked for without payloads has none. */
	if (inline_bytes)
		end->inline_bytes = apus_shm_ring_inline_bytes(end->ring.cell_words);
	end->slots = calloc(quota, sizeof(*end->slots));
	return end->slots ? apus_shm_held_init(&end->held, quota, page->returned) : APUS_ENOMEM;
}

static void take_back(void *user, uint32_t ticket)
{
	struct apus_dp_shm_out *end = user;

	end->cache->lent_count--;
	apus_dp_cache_release(end->cache, end->slots[ticket]);
}

void apus_dp_shm_out_drop(struct apus_dp_shm_out *end)
{
	apus_shm_held_drop(&end->held, take_back, end);
}

void apus_dp_shm_out_fini(struct apus_dp_shm_out *end)
{
	apus_shm_held_fini(&end->held);
	free(end->slots);
	memset(end, 0, sizeof(*end));
}

void apus_dp_shm_out_collect(struct apus_dp_shm_out *end)
{
	apus_shm_held_collect(&end->held, end->held.words, take_back, end, &end->false_returns);
}

/* --- putting samples into a ring ------------------------------------------------------------- */

void apus_dp_shm_out_lose(struct apus_dp_shm_out *end)
{
	/* Relaxed: the stamp of the next cell orders it. */
	apus_shm_store(&end->page->lost, ++end->lost, relaxed);
}

static void note_displaced(struct apus_dp_writer *w, struct apus_dp_shm_out *end,
			   const struct apus_shm_desc *old)
{
	const uint32_t ticket = (uint32_t)old->word[2] & (APUS_DP_SHM_SLOTS_MAX - 1);
	const uint64_t flags = old->word[2] >> 24;

	if (flags & (APUS_DP_SHM_ASSERTION | APUS_DP_SHM_END))
		return;
	if (!(flags & APUS_DP_SHM_INLINE) && apus_shm_held_remove(&end->held, ticket))
		take_back(end, ticket);
	apus_dp_shm_out_lose(end);
	apus_counter_add(&w->counters.shm_displaced, 1);
}

/* A best-effort ring displaces its oldest cell to make room. */
static bool reserve_cell(struct apus_dp_writer *w, struct apus_dp_shm_out *end)
{
	struct apus_shm_desc old;
	bool has_old = false, has_room;

	if (!end->displaces)
		return apus_shm_ring_has_room(&end->ring);
	has_room = apus_shm_ring_reserve_over(&end->ring, &old, &has_old) == APUS_SHM_DONE;
	if (has_old)
		note_displaced(w, end, &old);
	return has_room;
}

static bool has_ticket(struct apus_dp_shm_out *end, uint32_t payload_bytes)
{
	const struct apus_dp_cache *c = end->cache;
	const uint32_t share = apus_dp_shm_share(end->quota, payload_bytes);

	if (end->held.count >= end->quota ||
	    (c->pool.fixed_bytes && c->lent_count >= c->limits.lent_slots))
		return false;
	return share == end->quota || end->held.count < share / 2 ||
	       apus_shm_ring_waiting(&end->ring) < share / 2;
}

/* A best-effort reader gives up its oldest samples for a ticket. */
static bool reserve_ticket(struct apus_dp_writer *w, struct apus_dp_shm_out *end,
			   uint32_t payload_bytes)
{
	struct apus_shm_desc old;

	if (has_ticket(end, payload_bytes))
		return true;
	apus_dp_shm_out_collect(end);
	while (!has_ticket(end, payload_bytes)) {
		if (!end->displaces || apus_shm_ring_take_back(&end->ring, &old) != APUS_SHM_DONE)
			return has_ticket(end, payload_bytes);
		note_displaced(w, end, &old);
	}
	return true;
}

/* Puts a cell that says where the payload lies. The slot is held until the ticket comes back. */
static void put_by_ticket(struct apus_dp_writer *w, struct apus_dp_shm_out *end, uint32_t slot)
{
	struct apus_dp_cache *c = end->cache;
	struct apus_dp_entry *e = &c->entries[slot];
	apus_shm_word *place = apus_shm_ring_room(&end->ring);
	struct apus_shm_desc desc;
	uint32_t word = 0, ticket;

	while (end->held.bits[word] == UINT64_MAX)
		word++;
	ticket = 64 * word + (uint32_t)__builtin_ctzll(~end->held.bits[word]);
	apus_shm_held_add(&end->held, ticket);
	end->slots[ticket] = slot;
	e->refs++;
	c->lent_count++;
	desc = apus_dp_ring_describe(e, end->before, e->marked ? APUS_DP_SHM_MARKED : 0, ticket);
	/* Relaxed, both: the stamp of the cell orders them. */
	apus_shm_store(&place[0], apus_dp_pool_offset(&c->pool, e->payload), relaxed);
	apus_shm_store(&place[1], c->pool.bytes, relaxed);
	apus_shm_ring_seal(&end->ring, &desc, 2 * sizeof(*place));
	apus_dp_ring_note_next(w, &end->ring);
}

static void set_owed(struct apus_dp_shm_out *end, uint64_t owed)
{
	/* Relaxed: a total that the reader reads when the writer has ended. */
	apus_shm_store(&end->page->owed, end->owed = owed, relaxed);
}

/* The samples from number `first` on wait in the history. Each is added to `owed` once, and neither
 * its later cell nor its loss changes that total. */
static void note_backlog(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			 apus_seq first)
{
	struct apus_dp_shm_out *end = s->shm;
	const struct apus_dp_entry *entries = w->cache.entries;
	uint64_t owed = end->owed;
	uint32_t slot, left = apus_dp_writer_slice(w);

	if (end->owed_to >= w->sent || first > w->sent)
		return;
	if (first > end->owed_to) {
		owed = end->ring.tail + end->lost;
		end->owed_to = first - 1;
	}
	slot = apus_dp_cache_find_from(&w->cache, end->owed_to + 1);
	end->owed_to = w->sent;
	for (; slot != NONE && entries[slot].seq <= w->sent;
	     slot = apus_dp_cache_next(&w->cache, slot)) {
		if (left-- == 0) {
			end->owed_to = entries[slot].seq - 1;
			apus_dp_writer_continue(w);
			break;
		}
		owed += !apus_dp_writer_is_rejected(w, slot, s->idx);
	}
	set_owed(end, owed);
}

/* Puts a cell that is no sample. It moves the tail, which `owed` has to make up for. */
static void put_control(struct apus_dp_shm_out *end, const struct apus_shm_desc *desc)
{
	apus_shm_ring_put(&end->ring, desc, NULL, 0);
	if (!end->displaces)
		set_owed(end, end->owed + 1);
}

/* Returns true if the ring is broken, so that nothing has to wait for it. */
static bool find_no_room(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			 apus_seq seq)
{
	if (s->reliable)
		note_backlog(w, s, seq);
	return s->shm->ring.broken;
}

bool apus_dp_writer_push_ring(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			      uint32_t slot)
{
	struct apus_dp_shm_out *end = s->shm;
	const struct apus_dp_entry *e = &w->cache.entries[slot];
	const bool is_inline = apus_dp_ring_fits(e, end->inline_bytes);

	/* A reader that has broken its ring is owed nothing; its match is about to end. */
	if (end->ring.broken)
		return true;
	if (!is_inline && (!reserve_ticket(w, end, e->payload_bytes) ||
			   !apus_dp_cache_share_slot(&w->cache, slot))) {
		if (s->reliable)
			return find_no_room(w, s, e->seq);
		/* The reader's application holds all tickets. */
		apus_dp_shm_out_lose(end);
		apus_counter_add(&w->counters.shm_displaced, 1);
	} else if (!reserve_cell(w, end)) {
		return find_no_room(w, s, e->seq);
	} else if (is_inline) {
		apus_dp_ring_put(w, &end->ring, e, end->before, false);
	} else {
		put_by_ticket(w, end, slot);
	}
	end->before = e->seq;
	return true;
}

bool apus_dp_writer_push_marker(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				const struct apus_dp_marker *marker)
{
	struct apus_dp_shm_out *end = s->shm;
	const struct apus_dp_marks *m = &marker->marks;
	const uint64_t began =
		m->group_coherent_seq ? (uint64_t)(m->group_seq - m->group_coherent_seq) + 1 : 0;
	const struct apus_shm_desc desc =
		apus_dp_shm_describe(marker->seq, end->before, APUS_DP_SHM_END, APUS_DP_SHM_NO_SLOT,
				     began, (struct apus_wall){m->group_seq});

	if (!reserve_cell(w, end))
		return find_no_room(w, s, marker->seq);
	put_control(end, &desc);
	end->before = marker->seq;
	return true;
}

void apus_dp_writer_tend_ring(struct apus_dp_writer *w, struct apus_dp_shm_out *ring)
{
	const struct apus_dp_entry *next;

	/* Relaxed: a flag that the control thread finds sooner or later. */
	if (ring->ring.broken &&
	    !atomic_exchange_explicit(&ring->failed, true, memory_order_relaxed))
		apus_counter_add(&w->counters.shm_broken, 1);
	/* While a sample travels, what the next one needs is fetched from the reader's core. */
	if (ring->held.count >= ring->quota)
		apus_dp_shm_out_collect(ring);
	if (w->cache.first_free == NONE)
		return;
	next = &w->cache.entries[w->cache.first_free];
	if (next->payload)
		apus_prefetch_owned(apus_dp_buffer_of(next->payload),
				    apus_dp_shm_warm_bytes(next->payload_bytes));
}

/* --- acknowledgements ------------------------------------------------------------------------ */

/* The cell makes the reader look at the totals of assertions and of losses. */
static bool put_totals(struct apus_dp_shm_out *end)
{
	const struct apus_shm_desc desc = {
		{(uint64_t)end->before, 0,
		 (uint64_t)APUS_DP_SHM_ASSERTION << 24 | APUS_DP_SHM_NO_SLOT, end->assertions}};

	if (apus_shm_ring_reserve(&end->ring) != APUS_SHM_DONE)
		return false;
	put_control(end, &desc);
	end->lost_shown = end->lost;
	return true;
}

bool apus_dp_writer_show_losses(struct apus_dp_shm_out *end)
{
	return end->lost_shown == end->lost || put_totals(end) || end->ring.broken;
}

void apus_dp_writer_assert_shm(const struct apus_dp_writer *w, struct apus_dp_writer_state *s)
{
	struct apus_dp_shm_out *end = s->shm;

	/* Relaxed: a number; the system call orders it before the reader wakes. */
	apus_shm_store(&end->page->assertions, ++end->assertions, relaxed);
	/* One that has no room sleeps without its bell up. */
	if (s->reliable && s->acked < w->sent)
		apus_dp_shm_out_wake(end);
	if (put_totals(end))
		apus_dp_shm_out_publish(end);
}
