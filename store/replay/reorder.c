/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Restores the order of origins whose rows the store has got in another order; see client.h.
 *
 * No index has the origins by their logical times, so the walk lists those that lie ahead of it.
 *
 * A store that starts takes each live writer's history at once, so that it can confirm. Where the writers share
 * keys, an older row then follows a newer one of its instance. Such a row is *out of order*. From its source time on,
 * and until the walk has passed its id, the origins are merged by their source times.
 */
#include "store/replay/client.h"

#include <stdlib.h>

/* A list of up to so many origins is renewed for each lookup. A longer one serves several, by this ratio. */
#define FEW_STRANDS        64
#define STRANDS_PER_LOOKUP 8

/** An origin with rows that the walk has yet to send. */
struct strand {
	struct origin origin;
	const struct cursor *cursor; /* NULL until the merge reaches it */
	bool is_done;
	int64_t seq, id, time_ns; /* of the first such row; seq 0: it has none */
};

void reorder_reset(struct client *c)
{
	free(c->reorder.strands);
	c->reorder = (struct reorder){0};
}

/* ---- where the merge applies ---- */

/* Finds the earliest out-of-order row that lies ahead. Its time only rises, unless the file gets new ones. */
static void find_earliest(struct client *c, int64_t after_id)
{
	struct database *d = &c->store->database;
	struct reorder *t = &c->reorder;
	const int64_t from_ns = t->known_id == d->out_of_order_id ? t->first.time_ns : 0;

	t->known_id = d->out_of_order_id;
	t->first = (struct out_of_order){INT64_MAX, INT64_MAX};
	for (const struct topic_version *s = d->versions; (s = walk_version_from(c, s, after_id));
	     s = s->next) {
		const struct out_of_order found =
			database_first_out_of_order(d, s, after_id, from_ns);

		t->first = found.time_ns < t->first.time_ns ? found : t->first;
	}
}

/* ---- the origins ahead ---- */

static void add_strand(void *client, const struct origin *o)
{
	struct client *c = client;
	struct reorder *t = &c->reorder;
	const bool is_full = !(t->count & (t->count - 1));
	struct strand *all =
		is_full ? reallocarray(t->strands, t->count ? 2 * t->count : 1, sizeof(*all))
			: t->strands;

	c->feed.outbox.buffer.failed |= !all;
	if (!all)
		return;
	t->strands = all;
	all[t->count++] = (struct strand){*o};
}

static int compare_strands(const void *a, const void *b)
{
	const int64_t x = ((const struct strand *)a)->origin.first_logical_time,
		      y = ((const struct strand *)b)->origin.first_logical_time;

	return (x > y) - (x < y);
}

/* An origin of several versions is listed for each, which does no harm. */
static void list_strands(struct client *c)
{
	struct database *d = &c->store->database;
	struct reorder *t = &c->reorder;

	t->done = t->count = t->lookups = 0;
	t->listed_id = d->last_id;
	for (const struct topic_version *s = d->versions;
	     (s = walk_version_from(c, s, c->after_id)); s = s->next)
		database_visit_origins(d, s, c->after_id, add_strand, c);
	if (t->count)
		qsort(t->strands, t->count, sizeof(*t->strands), compare_strands);
}

/* Drops the strands below an index that are done. The others keep their order. */
static void drop_done(struct reorder *t, size_t end)
{
	size_t kept = end;

	for (size_t i = end; i > t->done; i--)
		if (!t->strands[i - 1].is_done)
			t->strands[--kept] = t->strands[i - 1];
	t->done = kept;
}

static bool is_outdated(const struct client *c)
{
	const struct reorder *t = &c->reorder;

	return !t->listed_id || t->count <= FEW_STRANDS ||
	       (t->lookups * STRANDS_PER_LOOKUP >= t->count &&
		(t->done == t->count ||
		 walk_version_from(c, c->store->database.versions, t->listed_id)));
}

bool reorder_find_predecessor(struct client *c, const struct origin *later, const struct row *next)
{
	struct reorder *t = &c->reorder;
	bool is_found = false;
	size_t i;

	if (is_outdated(c))
		list_strands(c);
	t->lookups++;
	for (i = t->done; !is_found && i < t->count &&
			  t->strands[i].origin.first_logical_time < later->first_logical_time;
	     i++) {
		struct strand *s = &t->strands[i];

		if (s->origin.last_id <= next->id ||
		    s->origin.last_logical_time >= later->first_logical_time ||
		    same_guid(&s->origin.guid, &later->guid)) {
			s->is_done = s->origin.last_id < next->id;
			continue;
		}
		is_found = walk_begin_detour(c, &s->origin, INT64_MAX);
		s->is_done = !is_found;
	}
	drop_done(t, i);
	return is_found;
}

/* ---- the merge ---- */

/** A strand's next row, and those that follow it in its block up to a source time. */
struct stretch {
	int64_t after_seq, after_id, end_ns;
	struct span span;
	int64_t first_ns;
};

static bool extend_stretch(void *stretch, const struct row *row)
{
	struct stretch *r = stretch;

	if (row->sample.seq <= r->after_seq || row->id <= r->after_id)
		return true;
	if (!r->span.first_seq) {
		r->span = (struct span){row->sample.seq, .first_id = row->id};
		r->first_ns = row->sample.source_time_ns;
	} else if (row->sample.source_time_ns >= r->end_ns) {
		return false;
	}
	r->span.last_seq = row->sample.seq;
	r->span.last_id = row->id;
	return true;
}

static struct stretch next_stretch(struct client *c, const struct strand *s, int64_t end_ns)
{
	struct stretch r = {s->cursor->seq, c->after_id, end_ns};

	database_visit_block(&c->store->database, &s->origin, r.after_seq, r.after_id,
			     extend_stretch, &r);
	return r;
}

/* Returns false if the strand has no row left. */
static bool advance(struct client *c, struct strand *s, const struct row *next)
{
	struct stretch r = {.span = {next->sample.seq, .first_id = next->id},
			    .first_ns = next->sample.source_time_ns};

	s->cursor = s->cursor || s->origin.depth ? s->cursor : walk_cursor(c, &s->origin.guid);
	if (!s->cursor)
		return false;
	if (s->seq > s->cursor->seq && s->id > c->after_id)
		return true;
	if (!same_guid(&s->origin.guid, &next->sample.writer) ||
	    next->sample.seq - 1 != s->cursor->seq)
		r = next_stretch(c, s, INT64_MIN);
	s->seq = r.span.first_seq;
	s->id = r.span.first_id;
	s->time_ns = r.first_ns;
	return s->seq;
}

/* Numbers outrank logical times, and logical times outrank clocks. An origin has a strand for each of its places. */
static bool is_before(const struct strand *a, const struct strand *b)
{
	if (a->cursor == b->cursor)
		return a->seq < b->seq;
	if (a->origin.last_logical_time < b->origin.first_logical_time ||
	    b->origin.last_logical_time < a->origin.first_logical_time)
		return a->origin.last_logical_time < b->origin.first_logical_time;
	return a->time_ns != b->time_ns ? a->time_ns < b->time_ns : a->id < b->id;
}

/* Advances the strands, up to the first that follows one with rows left. Returns that one's index. */
static size_t advance_all(struct client *c, const struct row *next)
{
	struct reorder *t = &c->reorder;
	int64_t end = INT64_MAX;
	size_t i;

	for (i = t->done; i < t->count && t->strands[i].origin.first_logical_time <= end; i++) {
		struct strand *s = &t->strands[i];

		s->is_done = !advance(c, s, next);
		if (!s->is_done && s->origin.last_logical_time < end)
			end = s->origin.last_logical_time;
	}
	drop_done(t, i);
	return i;
}

static bool merge(struct client *c, const struct row *next)
{
	struct reorder *t = &c->reorder;
	const struct strand *first = NULL;
	int64_t end_ns = next->sample.source_time_ns;
	struct strand own = {{.last_logical_time = INT64_MAX}, .id = next->id, .time_ns = end_ns};
	struct span span;
	const size_t end = advance_all(c, next);

	if (end == t->done)
		return false;
	/* The row's own origin may be among those that follow. */
	own.origin.first_logical_time = next->log && end < t->count ? INT64_MAX : 0;
	for (const struct strand *s = t->strands + t->done; s < t->strands + end; s++) {
		if (same_guid(&s->origin.guid, &next->sample.writer))
			own.origin = s->origin;
		if (!first || is_before(s, first))
			first = s;
	}
	if (!first || !is_before(first, &own))
		return false;
	for (const struct strand *s = t->strands + t->done; s < t->strands + end; s++)
		if (s->cursor != first->cursor && s->time_ns < end_ns &&
		    s->origin.first_logical_time <= first->origin.last_logical_time)
			end_ns = s->time_ns;
	span = next_stretch(c, first, end_ns).span;
	if (span.first_seq)
		c->detour = (struct detour){first->origin.guid, span};
	raise_to(&c->ahead_id, span.last_id);
	return span.first_seq;
}

bool reorder_begin_detour(struct client *c, const struct row *next)
{
	const int64_t out_of_order_id = c->store->database.out_of_order_id;
	struct reorder *t = &c->reorder;

	if (next->id == t->widened_id)
		return merge(c, next);
	if (next->id >= out_of_order_id)
		return false;
	if (t->known_id != out_of_order_id || next->id >= t->first.id)
		find_earliest(c, next->id);
	if (next->sample.source_time_ns <= t->first.time_ns)
		return false;
	if (t->listed_id < out_of_order_id)
		list_strands(c);
	return merge(c, next);
}

void reorder_widen_detour(struct client *c, const struct row *next)
{
	if (c->reorder.listed_id < c->detour.span.last_id)
		list_strands(c);
	c->reorder.widened_id = next->id;
	merge(c, next);
}
