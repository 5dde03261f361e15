/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Readers that the writer hands samples to directly: those of its own worker, and those of a
 * shared-memory log. Such a reader is behind from a sample that it has no room for until it has caught
 * up from the history.
 *
 * A local reader whose present filter is in the writer's index is indexed. A sample that this filter
 * rejects does not touch the reader, which counts all such samples later in one step.
 */
#include "dataplane/writer/replies.h"
#include "dataplane/writer/select.h"

#define NONE APUS_SHM_NO_SLOT

/* A best-effort reader loses what it refuses, unless it has yet to apply the snapshot with the match. */
static bool deliver(const struct apus_dp_writer *w, struct apus_dp_writer_state *s,
		    const struct apus_dp_entry *e, const struct apus_dp_marks *marks,
		    bool has_passed, struct apus_mono now)
{
	struct apus_dp_reader_state *end = apus_dp_writer_local_end(w, s);

	if (e->marked)
		marks = apus_dp_cache_marks(e);
	if (!end ||
	    (!apus_dp_reader_local(end, e, marks, has_passed, now) && apus_dp_is_reliable(s)))
		return false;
	s->cursor = e->seq;
	return true;
}

void apus_dp_writer_skip_to(struct apus_dp_writer_state *s, apus_seq seq)
{
	if (s->host.behind || s->cursor >= seq || !(s->host.local || s->host.shm))
		return;
	if (s->host.local)
		apus_dp_reader_skipped(s->host.local, (uint64_t)(seq - s->cursor));
	s->cursor = seq;
}

void apus_dp_writer_fall_behind(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				apus_seq seq)
{
	apus_dp_writer_skip_to(s, seq - 1);
	w->readers.behind_count += !s->host.behind;
	s->host.behind = true;
	if (s->host.shm)
		s->host.shm->log->behind |= s->host.shm->member.bit;
}

void apus_dp_writer_offer(struct apus_dp_writer *w, const struct apus_dp_destination *d,
			  uint32_t slot, struct apus_mono now)
{
	const struct apus_dp_entry *e = &w->cache.entries[slot];
	struct apus_dp_writer_state *s = d->state;

	if (s->host.behind || !s->host.local)
		return;
	apus_dp_writer_skip_to(s, e->seq - 1);
	if (deliver(w, s, e, NULL, d->filtered && e->evaluated && !e->unsure, now))
		apus_counter_add(&w->counters.express, 1);
	else
		apus_dp_writer_fall_behind(w, s, e->seq);
}

void apus_dp_writer_offer_log(struct apus_dp_writer *w, struct apus_dp_log *log, uint32_t slot,
			      apus_seq seq, uint64_t mask)
{
	struct apus_dp_entry *e = slot != NONE ? &w->cache.entries[slot] : NULL;
	uint64_t left_out = mask & ~log->behind;

	if (left_out)
		left_out = apus_dp_log_put(w, log, slot, seq, left_out,
					   e ? apus_dp_log_filter_flag(e) : 0);
	left_out |= mask & log->behind;
	log->left_out |= left_out;
	apus_counter_add(&w->counters.express, e ? apus_dp_count_readers(mask & ~left_out) : 0);
	for (; left_out; left_out &= left_out - 1) {
		struct apus_dp_writer_state *s = apus_dp_log_end(log, left_out)->state;

		apus_dp_writer_fall_behind(w, s, seq);
		if (e && e->evaluated)
			apus_dp_writer_keep_result(w, e, s);
	}
}

/* Gives a reader a sample, or the end of a set. Returns false if it has no room. */
static bool give(struct apus_dp_writer *w, struct apus_dp_writer_state *s, uint32_t slot,
		 const struct apus_dp_marker *m, struct apus_mono now)
{
	const struct apus_dp_entry *e =
		m ? &(struct apus_dp_entry){.seq = m->seq, .source = m->source}
		  : &w->cache.entries[slot];
	struct apus_dp_reader_state *end;

	if (s->host.local && apus_dp_reader_shares(s->host.local, now) &&
	    (end = apus_dp_writer_local_end(w, s)) && apus_dp_reader_ration(end, now) == 0)
		return false;
	if (s->host.shm && e->seq > s->cursor + 1)
		s->host.shm->has_hole = true;
	if ((m || !apus_dp_writer_is_rejected(w, slot, s->idx)) &&
	    !(s->host.shm ? apus_dp_writer_push(w, s, m ? NONE : slot, e->seq)
			  : deliver(w, s, e, m ? &m->marks : NULL, false, now)))
		return false;
	s->cursor = e->seq;
	return true;
}

/* Returns true if the reader has got everything. Each change counts *left down. */
static bool give_backlog(struct apus_dp_writer *w, struct apus_dp_writer_state *s, uint32_t *left,
			 struct apus_mono now)
{
	if (s->host.shm && apus_dp_writer_is_stuck(w, s, s->cursor + 1))
		return false;
	for (uint32_t slot = apus_dp_cache_find_from(&w->cache, s->cursor + 1);;) {
		const apus_seq seq = slot != NONE ? w->cache.entries[slot].seq : INT64_MAX;
		const struct apus_dp_marker *m =
			w->sets.marker_count ? apus_dp_writer_marker(w, s->cursor + 1,
								     apus_seq_min(seq, w->seq.sent))
					     : NULL;

		if (!m && seq > w->seq.sent)
			break;
		if (--*left == 0 || !give(w, s, slot, m, now))
			return false;
		slot = m ? slot : apus_dp_cache_next(&w->cache, slot);
	}
	if (s->host.shm &&
	    (s->cursor < w->seq.sent || s->host.shm->lost_shown != s->host.shm->lost))
		s->host.shm->has_hole = true;
	s->cursor = apus_seq_max(s->cursor, w->seq.sent);
	return !s->host.shm || !s->host.shm->has_hole || apus_dp_writer_push(w, s, NONE, s->cursor);
}

bool apus_dp_writer_catch_up(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			     struct apus_mono now)
{
	uint32_t left = apus_dp_writer_slice(w) + 1;

	if (give_backlog(w, s, &left, now) && s->host.behind) {
		s->host.behind = false;
		w->readers.behind_count--;
		if (s->host.shm)
			s->host.shm->log->behind &= ~s->host.shm->member.bit;
	}
	if (left == 0)
		apus_dp_writer_continue(w);
	/* A local reader acknowledges what it takes. The cursor of a log is polled for that. */
	if (!s->host.local || !apus_dp_is_reliable(s))
		return left == 0;
	if (s->host.behind)
		apus_dp_writer_owes(w, s, s->cursor + 1);
	s->owed_last = w->seq.sent;
	if (s->cursor > s->acked)
		s->acked_at = now;
	apus_dp_writer_owing_acked(w, s, s->cursor);
	return left == 0;
}

static void count_lost(struct apus_dp_writer *w, struct apus_dp_writer_state *s, uint32_t slot)
{
	const struct apus_dp_entry *e = &w->cache.entries[slot];

	if (s->cursor >= e->seq || (e->detached && e->seq <= s->matched_after))
		return;
	if (s->host.shm && !apus_dp_writer_is_rejected(w, slot, s->idx))
		apus_dp_shm_out_lose(s->host.shm, 1);
	else if (s->host.local && e->kind == APUS_ALIVE &&
		 apus_dp_reader_rejects(s->host.local, e->payload, e->payload_bytes))
		apus_dp_reader_skipped(s->host.local, 1);
	else if (apus_dp_writer_local_end(w, s) && !apus_dp_writer_is_rejected(w, slot, s->idx))
		apus_dp_reader_lost_local(apus_dp_writer_local_end(w, s));
}

void apus_dp_writer_drop(struct apus_dp_writer *w, uint32_t slot)
{
	for (uint32_t i = w->routes.network_count;
	     w->readers.behind_count && w->readers.local_count && i < w->routes.destination_count;
	     i++)
		if (w->routes.destinations[i].state->host.local &&
		    w->routes.destinations[i].state->host.behind)
			count_lost(w, w->routes.destinations[i].state, slot);
	for (const struct apus_dp_log *log = w->routes.logs; w->readers.behind_count && log;
	     log = log->next)
		for (uint64_t rest = log->behind; rest; rest &= rest - 1)
			count_lost(w, apus_dp_log_end(log, rest)->state, slot);
	apus_dp_cache_remove(&w->cache, slot);
}

void apus_dp_writer_abandon_backlog(struct apus_dp_writer *w, struct apus_dp_writer_state *s)
{
	uint32_t slot = s->host.behind ? apus_dp_cache_find_from(&w->cache, s->cursor + 1) : NONE;

	for (; slot != NONE; slot = apus_dp_cache_next(&w->cache, slot))
		count_lost(w, s, slot);
}

void apus_dp_writer_set_local(struct apus_dp_writer_state *s, struct apus_dp_reader *reader)
{
	if (s->host.local)
		s->host.local->local_writer_count--;
	s->host.local = reader;
	if (reader)
		reader->local_writer_count++;
}

/* --- calls of local readers ------------------------------------------------------------------ */

/* Nothing is derived here. A reader may apply its snapshot before the writer does, whose index is then
 * gone. */
void apus_dp_writer_retry_local(struct apus_dp_writer *writer, struct apus_mono now)
{
	if (writer->readers.behind_count == 0)
		return;
	for (uint32_t i = writer->routes.network_count; i < writer->routes.destination_count; i++) {
		struct apus_dp_writer_state *s = writer->routes.destinations[i].state;

		if (s->host.local && s->host.behind)
			apus_dp_writer_catch_up(writer, s, now);
	}
	apus_dp_writer_settle(writer);
}

bool apus_dp_writer_may_index(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	return w->filtering.index && d->state->host.local && d->local_generation &&
	       !w->config.directed &&
	       apus_dp_reader_may_be_skipped(d->state->host.local, &w->config.guid,
					     d->state->match_id, d->local_generation,
					     w->config.cache.payload_bytes_max);
}

/* The state of a local reader, which has now counted what it was spared; or NULL. */
static struct apus_dp_writer_state *find_local(struct apus_dp_writer *w,
					       const struct apus_dp_reader *reader)
{
	struct apus_dp_writer_state *s = apus_dp_writer_find_state(w, &reader->config.guid);

	if (!s || s->host.local != reader)
		return NULL;
	apus_dp_writer_skip_to(s, w->seq.handed);
	return s;
}

static void reindex(struct apus_dp_writer *w, struct apus_dp_destination *d)
{
	const bool indexed = apus_dp_writer_may_index(w, d);

	if (w->service.selects)
		return;
	w->readers.indexed_count += indexed - (d->filtered && !w->config.directed);
	apus_dp_writer_set_filtered(w, d, indexed || !d->state->host.local || w->config.directed);
}

void apus_dp_writer_refilter(struct apus_dp_writer *writer, const struct apus_dp_reader *reader)
{
	struct apus_dp_writer_state *s = find_local(writer, reader);

	if (s)
		reindex(writer, &writer->routes.destinations[s->destination]);
}

void apus_dp_writer_forget_local(struct apus_dp_writer *writer, const struct apus_dp_reader *reader)
{
	struct apus_dp_writer_state *s = find_local(writer, reader);

	if (!s)
		return;
	/* The state neither gets nor acknowledges anything until its match ends. */
	apus_dp_writer_owing_acked(writer, s, apus_seq_max(s->owed_last, s->acked));
	writer->readers.behind_count -= s->host.behind;
	writer->readers.local_count--;
	writer->routes.destinations[s->destination].kind = APUS_DP_TO_NOBODY;
	apus_dp_writer_set_local(s, NULL);
	s->rules = APUS_DP_RULES_NONE;
	s->host.behind = false;
	s->net.addr.family = 0;
	reindex(writer, &writer->routes.destinations[s->destination]);
	apus_dp_writer_settle(writer);
}
