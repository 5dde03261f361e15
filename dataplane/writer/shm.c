/* SPDX-License-Identifier: Apache-2.0 */
/* The writer's end of matches through shared memory; see log.h. */
#include "dataplane/writer/log.h"

#include "shm/sparse.h"

#define NONE APUS_SHM_NO_SLOT

/* Readers that catch up share the log, so that they do not overwrite each other's records. Each may
 * have at least so many. */
#define BACKLOG_MIN 128

/* --- logs and ends --------------------------------------------------------------------------- */

static void release_slot(void *user, uint32_t slot)
{
	struct apus_dp_cache *cache = user;

	apus_invariant(cache->lent_count && cache->entries[slot].refs);
	cache->lent_count--;
	apus_dp_cache_release(cache, slot);
}

int apus_dp_log_init(struct apus_dp_log *log, const struct apus_dp_shm_terms *terms, void *memory,
		     struct apus_dp_cache *cache)
{
	struct apus_dp_shm_layout layout;

	*log = (struct apus_dp_log){0};
	if (!apus_dp_shm_lay_out(terms, &layout))
		return APUS_EINVAL;
	if (apus_shm_reserve(terms->ticket_max * sizeof(struct apus_shm_ticket),
			     APUS_SHM_LAZY | (cache->pool.fixed_bytes ? 0 : APUS_SHM_SPARSE),
			     &log->ticket_memory) != 0)
		return APUS_ENOMEM;
	apus_shm_log_init(&log->records, memory, layout.shape);
	/* The rest of a cell's last line is free, but a log that was asked for without payloads has none. */
	if (terms->inline_bytes)
		log->body_limit = apus_shm_inline_bytes(layout.shape) + 1 - APUS_WIRE_ENCAP_BYTES;
	log->tickets = (struct apus_shm_tickets){.log = &log->records,
						 .items = log->ticket_memory.base,
						 .max = terms->ticket_max,
						 .quota = terms->quota,
						 .release = release_slot,
						 .user = cache};
	return 0;
}

void apus_dp_log_fini(struct apus_dp_log *log)
{
	apus_invariant(log->records.present == 0 && log->tickets.count == 0);
	apus_shm_unreserve(&log->ticket_memory);
}

int apus_dp_shm_out_init(struct apus_dp_shm_out *end, struct apus_dp_log *log,
			 const struct apus_dp_shm_terms *terms, void *memory)
{
	struct apus_dp_shm_layout layout;

	if (!apus_dp_shm_lay_out(terms, &layout))
		return APUS_EINVAL;
	*end = (struct apus_dp_shm_out){
		.member.bit = UINT64_C(1) << terms->bit_idx, .log = log, .bell_fd = -1};
	end->page = apus_dp_shm_page_in(memory, &layout, &end->member.at);
	apus_shm_seat_attend(&end->page->seat, APUS_SHM_AWAKE);
	return 0;
}

void apus_dp_shm_out_drop(struct apus_dp_shm_out *end)
{
	if (end->log->worker)
		apus_dp_bells_finish(&end->log->worker->bells);
	apus_shm_log_leave(&end->log->records, &end->member);
	apus_shm_tickets_collect(&end->log->tickets);
}

/* Returns true if it has made a system call. */
static bool trim_spill(struct apus_dp_shm_out *end)
{
	struct apus_shm_log *log = &end->log->records;
	struct apus_shm_member *m = &end->member;

	if (m->has_spilled) {
		m->has_spilled = false;
		end->has_spill_pages = true;
		return false;
	}
	if (!end->has_spill_pages || !apus_shm_log_refresh(log, m) || m->taken < m->next.ordinal)
		return false;
	end->has_spill_pages = false;
	apus_shm_sparse_remove(m->at.spill, apus_shm_spill_bytes(log->shape));
	return true;
}

void apus_dp_writer_mark_covered(const struct apus_dp_writer *w,
				 const struct apus_dp_writer_state *s)
{
	const struct apus_dp_shm_out *end = s->host.shm;
	const apus_seq last = s->host.behind ? apus_seq_max(s->cursor, end->owed_to) : w->seq.sent;

	/* Release, pairs with read_rest() in reader/shm/ready.c. */
	apus_shm_store(&end->page->covered, (uint64_t)last, release);
}

/* One ring at a time keeps the worker lock short. A writer with declared limits keeps its pages. */
void apus_dp_writer_trim_logs(struct apus_dp_writer *w)
{
	bool is_done = w->cache.pool.fixed_bytes != 0;

	for (struct apus_dp_log *log = w->routes.logs; log; log = log->next) {
		apus_shm_tickets_collect(&log->tickets);
		for (uint64_t rest = log->matched; rest && !is_done; rest &= rest - 1)
			is_done = trim_spill(apus_dp_log_end(log, rest));
	}
}

/* --- routes ---------------------------------------------------------------------------------- */

static void join(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	struct apus_dp_shm_out *end = s->host.shm;

	apus_shm_log_join(&end->log->records, &end->member, apus_dp_is_reliable(s));
	end->log->worker = w->worker;
	end->log->joined_after = w->seq.last;
	/* Relaxed, both: the stamp of the reader's first record orders them. */
	apus_shm_store(&end->page->keeps_all, w->config.cache.depth == 0, relaxed);
	apus_shm_store(&end->page->began, (uint64_t)s->cursor + 1, relaxed);
	/* A reader that returns from an outage counts its loss, even if no sample follows. */
	if (s->cursor && end->ready)
		apus_dp_shm_out_wake(end);
}

/* Names the filter that the writer applies for a reader from the next sample on. */
static void name_filter(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	const uint64_t word =
		apus_dp_is_filtered(s) ? apus_dp_shm_filter_word(s->filter_signature) : 0;

	if (word == s->host.shm->filter)
		return;
	s->host.shm->filter = word;
	/* Release, pairs with apus_dp_shm_is_evaluated(), and orders the relaxed store. */
	apus_shm_store(&s->host.shm->page->filter_from, (uint64_t)w->seq.sent + 1, relaxed);
	apus_shm_store(&s->host.shm->page->filter, word, release);
}

static void add_reader(struct apus_dp_writer *w, struct apus_dp_destination *d)
{
	struct apus_dp_writer_state *s = d->state;
	struct apus_dp_log *log = s->host.shm->log;
	const uint64_t bit = s->host.shm->member.bit;

	if (!log->matched)
		APUS_LIST_PUSH(w->routes.logs, log, next);
	if (!(log->records.present & bit))
		join(w, s);
	apus_invariant(!(log->matched & bit) && apus_dp_log_end(log, bit) == s->host.shm);
	s->host.shm->state = s;
	d->selection = &log->selected;
	d->bit = bit;
	name_filter(w, s);
	log->matched |= bit;
	log->behind |= s->host.behind ? bit : 0;
	log->selected = log->open |= d->filtered ? 0 : bit;
	if (apus_dp_is_filtered(s) && s->match->filter_id < APUS_DP_INDEX_SET_MAX)
		log->by_filter[s->match->filter_id] |= bit;
}

void apus_dp_writer_derive_logs(struct apus_dp_writer *w)
{
	apus_dp_writer_flush_logs(w);
	for (struct apus_dp_log *log = w->routes.logs; log; log = log->next) {
		log->matched = log->open = log->behind = log->left_out = 0;
		memset(log->by_filter, 0, sizeof(log->by_filter));
	}
	w->routes.logs = NULL;
	for (uint32_t i = w->routes.network_count; i < w->routes.destination_count; i++)
		if (w->routes.destinations[i].kind == APUS_DP_TO_LOG)
			add_reader(w, &w->routes.destinations[i]);
}

/* --- signals --------------------------------------------------------------------------------- */

void apus_dp_shm_out_wake(const struct apus_dp_shm_out *end)
{
	if (apus_shm_ready_set(end->ready, end->ready_bit) && end->bell_fd >= 0)
		(void)apus_shm_bell_ring(end->bell_fd);
}

void apus_dp_log_wake(const struct apus_dp_log *log, uint64_t mask)
{
	int fds[8 * sizeof(mask)];
	uint32_t count = 0;

	for (mask = apus_shm_log_disarm(&log->records, mask); mask; mask &= mask - 1) {
		const struct apus_dp_shm_out *end = apus_dp_log_end(log, mask);

		if ((apus_shm_ready_set(end->ready, end->ready_bit) ||
		     (apus_shm_ready_is_asleep(end->ready) && apus_dp_bells_must_repeat())) &&
		    end->bell_fd >= 0)
			fds[count++] = end->bell_fd;
	}
	if (count)
		apus_dp_bells_ring(log->worker, fds, count);
}

void apus_dp_writer_flush_logs(struct apus_dp_writer *w)
{
	for (struct apus_dp_log *log = w->routes.logs; log; log = log->next) {
		apus_invariant(!(log->matched & ~log->records.present));
		apus_invariant(!((log->open | log->behind | log->unsignalled) & ~log->matched));
		if (log->unsignalled && !apus_shm_log_is_polled(&log->records, log->unsignalled))
			apus_dp_log_wake(log, log->unsignalled);
		apus_counter_add(&w->counters.shm_displaced, log->records.displaced);
		log->unsignalled = log->records.displaced = 0;
		for (uint64_t rest = log->records.broken & log->matched; rest; rest &= rest - 1)
			/* Relaxed: a flag that the control thread finds sooner or later. */
			if (!atomic_exchange_explicit(&apus_dp_log_end(log, rest)->failed, true,
						      memory_order_relaxed))
				apus_counter_add(&w->counters.shm_broken, 1);
	}
}

void apus_dp_writer_assert_shm(struct apus_dp_writer_state *s)
{
	/* Relaxed: the ready bit orders it. */
	apus_shm_store(&s->host.shm->page->assertions, ++s->host.shm->assertions, relaxed);
	apus_dp_shm_out_wake(s->host.shm);
}

/* --- records --------------------------------------------------------------------------------- */

/* Returns the readers that the next record will be for. */
static inline uint64_t reserve_cell(struct apus_dp_log *log, uint64_t mask)
{
	if (mask && !apus_shm_log_has_room(&log->records, mask))
		mask = apus_shm_log_reserve(&log->records, mask);
	log->unsignalled |= mask;
	return mask;
}

/* The logs of a writer share the spare slots of a fixed pool. */
static bool may_lend(struct apus_dp_writer *w)
{
	const struct apus_dp_cache *c = &w->cache;

	if (!c->pool.fixed_bytes || c->lent_count < c->limits.lent_slots)
		return true;
	for (struct apus_dp_log *log = w->routes.logs; log; log = log->next)
		apus_shm_tickets_collect(&log->tickets);
	return c->lent_count < c->limits.lent_slots;
}

static APUS_ALWAYS_INLINE uint64_t reserve_ticket(struct apus_dp_writer *w, struct apus_dp_log *log,
						  uint32_t slot, uint64_t mask)
{
	if (w->cache.pool.fixed_bytes)
		log->tickets.elsewhere = w->cache.lent_count - log->tickets.count;
	mask = apus_shm_tickets_reserve(&log->tickets, mask);
	if (!mask || !may_lend(w))
		return 0;
	return !w->cache.private_pool || apus_dp_cache_share_slot(&w->cache, slot) ? mask : 0;
}

/* While a sample travels, the buffer of the next one is fetched from the readers' cores. */
static void prefetch_next_slot(const struct apus_dp_cache *c)
{
	const struct apus_dp_entry *next =
		c->first_free == NONE ? NULL : &c->entries[c->first_free];

	if (next && next->payload)
		apus_prefetch_owned(apus_dp_buffer_of(next->payload),
				    apus_dp_shm_warm_bytes(next->payload_bytes));
}

/* Appends a sample that stays in its slot. `holders` are those readers of `mask` that get a ticket. */
static APUS_ALWAYS_INLINE void append_slot(struct apus_dp_writer *w, struct apus_dp_log *log,
					   uint32_t slot, uint64_t mask, uint64_t holders,
					   uint32_t flags)
{
	struct apus_dp_cache *c = &w->cache;
	struct apus_dp_entry *e = &c->entries[slot];
	apus_shm_word *cell = apus_shm_log_free_cell(&log->records);

	if (holders) {
		flags |= apus_shm_tickets_issue(&log->tickets, holders, slot, e->payload_bytes)
			 << APUS_DP_SHM_TICKET_SHIFT;
		e->refs++;
		c->lent_count++;
		/* Relaxed, both: the stamp orders them. */
		apus_shm_store(&cell[APUS_SHM_HEAD_WORDS],
			       apus_dp_pool_offset(&c->pool, e->payload), relaxed);
		apus_shm_store(&cell[APUS_SHM_HEAD_WORDS + 1], c->pool.area.mapped_bytes, relaxed);
	}
	flags |= APUS_DP_SHM_IN_SLOT | (e->marked ? APUS_DP_SHM_MARKED : 0);
	apus_dp_log_append(log, cell, mask,
			   apus_dp_shm_describe(e->seq, flags, e->payload_bytes, e->source), 0);
	apus_shm_tickets_tidy(&log->tickets);
	prefetch_next_slot(c);
}

/* A best-effort reader without a ticket gets the record as a revoked one, and counts the loss. */
static uint64_t put_in_slot(struct apus_dp_writer *w, struct apus_dp_log *log, uint32_t slot,
			    uint64_t mask, uint32_t flags)
{
	const uint64_t holders = reserve_ticket(w, log, slot, mask);

	mask = reserve_cell(log, holders | (mask & ~log->records.reliable));
	for (uint64_t rest = mask & ~holders; rest; rest &= rest - 1) {
		struct apus_shm_member *m = apus_shm_log_member(&log->records, rest);

		apus_shm_tickets_revoke(m, log->records.tail + 1);
		apus_shm_log_displace(&log->records, m, true, 1);
	}
	if (mask)
		append_slot(w, log, slot, mask, mask & holders, flags);
	return mask;
}

/* A record without a payload: the end of the set with this number, or else an empty one. */
static APUS_NOINLINE void put_bare(struct apus_dp_writer *w, struct apus_dp_log *log, apus_seq seq,
				   uint64_t mask, uint32_t flags)
{
	const struct apus_dp_marker *end =
		flags & APUS_DP_SHM_EMPTY ? NULL : apus_dp_writer_marker(w, seq, seq);
	const struct apus_dp_marks m = end ? end->marks : (struct apus_dp_marks){0};
	const uint64_t length =
		m.group_coherent_seq ? (uint64_t)(m.group_seq - m.group_coherent_seq) + 1 : 0;

	flags |= end ? APUS_DP_SHM_END : APUS_DP_SHM_EMPTY | APUS_DP_SHM_AFTER_HOLE;
	apus_dp_log_append(
		log, apus_shm_log_free_cell(&log->records), mask,
		apus_dp_shm_describe(seq, flags, length, (struct apus_wall){m.group_seq}), 0);
}

uint64_t apus_dp_log_put(struct apus_dp_writer *w, struct apus_dp_log *log, uint32_t slot,
			 apus_seq seq, uint64_t mask, uint32_t flags)
{
	const struct apus_dp_entry *e = slot != NONE ? &w->cache.entries[slot] : NULL;
	uint64_t served;

	if (e)
		flags |= e->kind | (e->key_only ? APUS_DP_SHM_KEY_ONLY : 0);
	if (e && !apus_dp_log_fits(log, e))
		served = put_in_slot(w, log, slot, mask, flags);
	else if ((served = reserve_cell(log, mask)) && e)
		apus_dp_log_put_inline(log, e, served, flags);
	else if (served)
		put_bare(w, log, seq, served, flags);
	/* A reader that has broken its match is owed nothing. */
	return mask & ~served & ~log->records.broken;
}

/* --- readers that are behind ----------------------------------------------------------------- */

void apus_dp_shm_out_lose(struct apus_dp_shm_out *end, uint64_t count)
{
	/* Relaxed: the stamp of the reader's next record orders it. */
	apus_shm_store(&end->page->lost, end->lost += count, relaxed);
}

static void set_owed(struct apus_dp_shm_out *end, uint64_t owed)
{
	/* Relaxed: a total that the reader reads when the writer has ended. */
	apus_shm_store(&end->page->owed, end->owed = owed, relaxed);
}

/* The samples from number `first` on wait in the history. Each is added to `owed` once, and neither
 * its later record nor its loss changes that total. */
static void note_backlog(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			 apus_seq first)
{
	struct apus_dp_shm_out *end = s->host.shm;
	const struct apus_dp_entry *entries = w->cache.entries;
	uint64_t owed = end->owed;
	uint32_t slot, left = apus_dp_writer_slice(w);

	if (end->owed_to >= w->seq.sent || first > w->seq.sent)
		return;
	if (first > end->owed_to) {
		owed = end->member.taken + apus_shm_log_unread(&end->log->records, &end->member) +
		       end->lost;
		end->owed_to = first - 1;
	}
	slot = apus_dp_cache_find_from(&w->cache, end->owed_to + 1);
	end->owed_to = w->seq.sent;
	for (; slot != NONE && entries[slot].seq <= w->seq.sent;
	     slot = apus_dp_cache_next(&w->cache, slot)) {
		if (left-- == 0) {
			end->owed_to = entries[slot].seq - 1;
			apus_dp_writer_continue(w);
			break;
		}
		owed += !apus_dp_writer_is_rejected(w, slot, s->idx);
	}
	set_owed(end, owed);
	apus_dp_writer_mark_covered(w, s);
}

static bool is_below_share(struct apus_dp_shm_out *end)
{
	const uint64_t capacity = end->log->records.shape.last_cell + 1;
	const uint64_t unread = apus_shm_log_unread(&end->log->records, &end->member);

	if (unread && end->refused_at == end->member.taken + 1)
		return false;
	return unread < BACKLOG_MIN || unread * apus_dp_count_readers(end->log->behind) < capacity;
}

bool apus_dp_writer_is_stuck(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			     apus_seq seq)
{
	struct apus_dp_shm_out *end = s->host.shm;

	apus_invariant(s->host.behind && end->log->behind & end->member.bit);
	/* The samples of an unresponsive reader wait in a KEEP_ALL history, where its limits apply. */
	if ((!s->demoted || w->cache.limits.depth || w->config.role) &&
	    (!apus_dp_is_reliable(s) || is_below_share(end) ||
	     !apus_shm_log_refresh(&end->log->records, &end->member) || is_below_share(end)))
		return false;
	note_backlog(w, s, seq);
	return true;
}

bool apus_dp_writer_push(struct apus_dp_writer *w, struct apus_dp_writer_state *s, uint32_t slot,
			 apus_seq seq)
{
	struct apus_dp_shm_out *end = s->host.shm;
	const bool is_empty = seq == s->cursor;
	const uint32_t flags =
		(end->has_hole ? APUS_DP_SHM_AFTER_HOLE : 0) | (is_empty ? APUS_DP_SHM_EMPTY : 0);

	if (!is_empty && apus_dp_writer_is_stuck(w, s, seq))
		return false;
	if (apus_dp_log_put(w, end->log, slot, seq, end->member.bit, flags)) {
		end->refused_at = end->member.taken + 1;
		note_backlog(w, s, seq + is_empty);
		return false;
	}
	if (end->has_hole)
		end->lost_shown = end->lost;
	end->has_hole = false;
	end->refused_at = 0;
	if (slot == NONE && !is_empty)
		set_owed(end, end->owed + 1); /* the record is no sample */
	return true;
}
