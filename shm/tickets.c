/* SPDX-License-Identifier: Apache-2.0 */
/* The holders of a writer's slots; see tickets.h. */
#include "shm/tickets.h"

/* A collection follows after at least so many tickets, so that slots return while they are cached. */
#define COLLECT_EVERY 32
/* It also follows after two or more tickets with so many bytes. */
#define COLLECT_BYTES 2000000
/* So many samples may be unread, whatever their size. */
#define UNREAD_MIN 4
/* A best-effort reader that has no room loses this part of its unread tickets at once. */
#define REVOKED_PART 8

static struct apus_shm_ticket *of_age(const struct apus_shm_tickets *t, uint32_t age)
{
	return &t->items[t->items[age].by_age];
}

/* The age of the first ticket from a position on. */
static uint32_t age_at(const struct apus_shm_tickets *t, uint64_t position)
{
	uint32_t low = 0, high = t->count;

	while (low < high) {
		const uint32_t middle = (low + high) / 2;

		if (of_age(t, middle)->position < position)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static struct apus_shm_amount held_from(const struct apus_shm_tickets *t, uint32_t age,
					uint64_t bit)
{
	struct apus_shm_amount held = {0};

	for (; age < t->count; age++) {
		if (!(of_age(t, age)->holders & bit))
			continue;
		held.count++;
		held.bytes += of_age(t, age)->bytes;
	}
	return held;
}

uint32_t apus_shm_tickets_held(const struct apus_shm_tickets *t, const struct apus_shm_member *m)
{
	return held_from(t, 0, m->bit).count;
}

/* Before this position a reader holds only what it retains. It may be reading a record that it has lost. */
static uint64_t first_unread(const struct apus_shm_log *log, const struct apus_shm_member *m)
{
	uint64_t position = m->next.position;

	if (m->taken < m->spill_floor)
		return m->revoked;
	/* Relaxed: the writer's own word. A reader that forges it affects only its own tickets. */
	if (m->taken < m->next.ordinal)
		position = apus_shm_load(&apus_shm_log_oldest(log, m)[APUS_SHM_MASK], relaxed);
	return position > m->revoked ? position : m->revoked;
}

/* Marks and counts the tickets before a position that a reader holds and retains. */
static uint32_t note_retained(struct apus_shm_tickets *t, const struct apus_shm_member *m,
			      uint64_t position)
{
	uint32_t count = 0;

	for (uint32_t word = 0; word < APUS_SHM_RETAINED_WORDS(t->used); word++) {
		/* Acquire, pairs with apus_shm_retain(): a released slot may be written again. */
		for (uint64_t retained = apus_shm_load(&m->at.retained[word], acquire); retained;
		     retained &= retained - 1) {
			const uint32_t ticket = 64 * word + (uint32_t)__builtin_ctzll(retained);

			if (ticket >= t->used || !(t->items[ticket].holders & m->bit) ||
			    t->items[ticket].position >= position)
				continue;
			t->items[ticket].retainers |= m->bit;
			count++;
		}
	}
	return count;
}

static void note_reader(struct apus_shm_tickets *t, const struct apus_shm_member *m)
{
	const uint64_t position = first_unread(t->log, m);
	const uint32_t age = age_at(t, position), idx = (uint32_t)__builtin_ctzll(m->bit);

	t->retained_count[idx] = note_retained(t, m, position);
	t->unread[idx] = held_from(t, age, m->bit);
	if (age < t->count)
		of_age(t, age)->oldest_of |= m->bit;
}

void apus_shm_tickets_collect(struct apus_shm_tickets *t)
{
	uint64_t unread;
	uint32_t kept = 0;

	if (t->count == 0)
		return;
	for (uint64_t rest = t->log->present; rest; rest &= rest - 1)
		if (apus_shm_log_refresh(t->log, apus_shm_log_member(t->log, rest)))
			note_reader(t, apus_shm_log_member(t->log, rest));
	unread = t->log->broken; /* such a reader keeps its tickets until it leaves */
	for (uint32_t age = 0; age < t->count; age++) {
		const uint32_t ticket = t->items[age].by_age;
		struct apus_shm_ticket *item = &t->items[ticket];

		apus_invariant(item->holders && item->position < t->log->tail);
		apus_invariant(kept == 0 || of_age(t, kept - 1)->position < item->position);
		unread |= item->oldest_of;
		item->holders &= unread | item->retainers;
		item->oldest_of = item->retainers = 0;
		if (item->holders) {
			t->items[age].by_age = t->items[kept].by_age;
			t->items[kept++].by_age = ticket;
		} else {
			t->bytes -= item->bytes;
			t->release(t->user, item->slot);
		}
	}
	t->count = kept;
	t->kept = (struct apus_shm_amount){kept, t->bytes};
}

static inline bool is_at_limit(const struct apus_shm_tickets *t, uint32_t unread,
			       uint64_t unread_bytes, uint32_t retained_count)
{
	const uint32_t taken = t->count + t->elsewhere;

	if (t->window_bytes && unread_bytes >= t->window_bytes && unread >= UNREAD_MIN)
		return true;
	if (!t->window)
		return unread + retained_count >= t->quota;
	return retained_count >= t->quota || unread >= t->window ||
	       (unread && taken >= t->max / 2 && taken + 4 * unread >= t->max);
}

/* Those readers of `mask` that may be at a limit. After a collection they are. */
static inline uint64_t find_full(const struct apus_shm_tickets *t, uint64_t mask)
{
	uint64_t full = 0;

	if (t->count == t->max)
		return mask;
	if (t->count < t->quota && !is_at_limit(t, t->count, t->bytes, 0))
		return 0;
	for (uint64_t rest = mask; rest; rest &= rest - 1) {
		const int idx = __builtin_ctzll(rest);

		if (is_at_limit(t, t->unread[idx].count + t->count - t->kept.count,
				t->unread[idx].bytes + t->bytes - t->kept.bytes,
				t->retained_count[idx]))
			full |= rest & -rest;
	}
	return full;
}

void apus_shm_tickets_revoke(struct apus_shm_member *m, uint64_t position)
{
	apus_invariant(position > m->revoked);
	m->revoked = position;
	/* Seq_cst, pairs with apus_shm_try_retain(), and orders the relaxed store. */
	apus_shm_store(&m->at.seat->revoked, position, relaxed);
	apus_shm_fence(seq_cst);
}

/* Of the lowest bit of a mask. */
static uint32_t unread_of(const struct apus_shm_tickets *t, uint64_t mask)
{
	return t->unread[__builtin_ctzll(mask)].count;
}

/* Returns false if the reader has no unread ticket. */
static bool revoke_oldest(struct apus_shm_tickets *t, struct apus_shm_member *m)
{
	uint32_t left = (unread_of(t, m->bit) + REVOKED_PART - 1) / REVOKED_PART;
	uint64_t position = 0;

	for (uint32_t age = age_at(t, first_unread(t->log, m)); left && age < t->count; age++) {
		if (!(of_age(t, age)->holders & m->bit))
			continue;
		position = of_age(t, age)->position + 1;
		apus_shm_log_displace(t->log, m, true, 1);
		left--;
	}
	if (position)
		apus_shm_tickets_revoke(m, position);
	return position != 0;
}

/* The readers that lag most lose first, because that may make room for the others. */
static bool revoke_from_slowest(struct apus_shm_tickets *t, uint64_t mask)
{
	bool has_revoked = false;
	uint32_t most = 0;

	for (uint64_t rest = mask; rest; rest &= rest - 1)
		most = unread_of(t, rest) > most ? unread_of(t, rest) : most;
	for (uint64_t rest = mask; rest; rest &= rest - 1)
		if (unread_of(t, rest) >= most - most / REVOKED_PART)
			has_revoked |= revoke_oldest(t, apus_shm_log_member(t->log, rest));
	return has_revoked;
}

static APUS_NOINLINE uint64_t make_room(struct apus_shm_tickets *t, uint64_t mask)
{
	uint64_t full;

	do {
		apus_shm_tickets_collect(t);
		mask &= ~t->log->broken;
		full = find_full(t, mask);
	} while (revoke_from_slowest(t, full & ~t->log->reliable));
	return mask & ~full;
}

uint64_t apus_shm_tickets_reserve(struct apus_shm_tickets *t, uint64_t mask)
{
	apus_invariant(t->kept.count <= t->count && t->count <= t->used && t->used <= t->max);
	return find_full(t, mask) ? make_room(t, mask) : mask;
}

void apus_shm_tickets_tidy(struct apus_shm_tickets *t)
{
	const uint32_t issued = t->count - t->kept.count;

	if (issued >= t->kept.count + COLLECT_EVERY ||
	    (issued >= t->quota / 2 && issued >= t->kept.count / 4) ||
	    (issued > 1 && t->bytes - t->kept.bytes >= COLLECT_BYTES))
		apus_shm_tickets_collect(t);
}

uint32_t apus_shm_tickets_issue(struct apus_shm_tickets *t, uint64_t holders, uint32_t slot,
				uint32_t bytes)
{
	struct apus_shm_ticket *item;

	apus_invariant(t->count < t->max && holders);
	if (t->count == t->used)
		t->items[t->count].by_age = t->used++;
	item = of_age(t, t->count);
	apus_invariant(!item->holders);
	item->position = t->log->tail;
	item->holders = holders;
	item->slot = slot;
	item->bytes = bytes;
	t->bytes += bytes;
	return t->items[t->count++].by_age;
}
