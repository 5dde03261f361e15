/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The order in which a reader gets rows; see client.h.
 *
 * It is the order of their ids, except for logged rows that came late: from a lagging writer of a stream, or
 * from another store. In front of a row, the walk makes a detour for the lower numbers of the same origin, and
 * for the origins that precede it. reorder.c adds the detours among concurrent origins.
 * The walk waits where such rows are about to come. If a hole is filled behind the walk, the feed is replaced.
 *
 * A reader that resumes drops the numbers below its highest, so it needs each origin's values in order too.
 * No index has their numbers. The walk therefore reads ahead, and lists the values that came late.
 */
#include "store/replay/client.h"

#include <search.h>
#include <stdlib.h>

#include "toolkit/common/session.h"
#include "store/replication/mirror.h"

/* A best-effort reader cannot slow the feed, so it gets bursts with pauses. */
#define BURST_ROWS 128
/* How long a hole waits for a live writer that sends nothing. */
#define SILENCE_NS (3000 * NS_PER_MS)

struct step {
	struct client *c;
	walk_fn *offer;
	const struct topic_version *version; /* of the present row */
	int64_t safe_id;
	uint32_t rows_left;
	bool only_values;
};

/* ---- cursors ---- */

static void free_cursor(void *cursor)
{
	free(((struct cursor *)cursor)->late.at);
	free(cursor);
}

void walk_reset(struct client *c, int64_t after_id)
{
	reorder_reset(c);
	tdestroy(c->cursors, free_cursor);
	c->cursors = c->recent = c->owed = NULL;
	c->scanned_id = c->ahead_id = c->tombstone_id = 0;
	c->detour = (struct detour){0};
	c->after_id = after_id;
}

/* ---- rows by id ---- */

/* The version that has the next row, or NULL. No other version has a row up to the new *last_id. */
static const struct topic_version *next_version(const struct client *c, int64_t after_id,
						int64_t *last_id)
{
	struct database *d = &c->store->database;
	int64_t first = *last_id + 1, second = first;
	const struct topic_version *found = NULL;

	for (const struct topic_version *version = d->versions;
	     (version = walk_version_from(c, version, after_id)); version = version->next) {
		const bool is_alone = !found && !walk_version_from(c, version->next, after_id);
		const int64_t id = is_alone ? after_id + 1 : database_next_id(d, version, after_id);

		if (id < second)
			second = id < first ? first : id;
		if (id < first) {
			first = id;
			found = version;
		}
	}
	*last_id = second > first ? second - 1 : first;
	return found;
}

static bool visit(struct step *s, int64_t after_id, int64_t last_id,
		  bool (*on_row)(void *step, const struct row *row))
{
	struct database *d = &s->c->store->database;

	for (int64_t id = last_id; (s->version = next_version(s->c, after_id, &id));
	     after_id = id, id = last_id)
		if (s->only_values ? !database_visit_values(d, s->version, after_id, id, on_row, s)
				   : !database_visit(d, s->version->id, after_id, id, on_row, s))
			return false;
	return true;
}

static bool offer_row(struct step *s, const struct row *row, struct cursor *cursor)
{
	struct database *d = &s->c->store->database;
	struct row shown = s->c->resumes ? *row : database_amended(d, row);

	if (row->id <= d->ended_id && database_ends_instance(d, s->version, row))
		row_join_dispose(&shown);
	siblings_apply(s->c, s->version, &shown);
	if (!s->offer(s->c, s->version, &shown, cursor))
		return false;
	if (row->log)
		cursor->seq = row->sample.seq;
	return true;
}

static bool has_room(struct step *s)
{
	s->rows_left -= s->rows_left > 0;
	return s->rows_left && s->c->feed.outbox.buffer.bytes < STEP_BYTES;
}

/* ---- detours ---- */

bool walk_begin_detour(struct client *c, const struct origin *o, int64_t end_seq)
{
	const struct cursor *cursor = walk_cursor(c, &o->guid);
	struct span span = {.last_seq = cursor ? cursor->seq : INT64_MAX};

	do
		span = database_span_above(&c->store->database, o, span.last_seq);
	while (span.first_seq && span.last_seq < end_seq && span.last_id <= c->after_id);
	if (!span.first_seq || span.last_seq >= end_seq)
		return false;
	raise_to(&span.first_id, c->after_id + 1);
	c->detour = (struct detour){o->guid, span};
	return true;
}

/* The same in all places of the reader, since an origin may have changed its partitions. The lowest span wins. */
static bool find_lower_numbers(struct client *c, const struct topic_version *version,
			       const struct row *row)
{
	struct origin o = {row->sample.writer};
	int64_t end_seq = row->sample.seq;
	struct detour lowest = {0};

	for (const struct topic_version *s = version->first_of_topic; s; s = s->next_of_topic) {
		if (s->place == o.place || walk_version_from(c, s, -1) != s)
			continue;
		o.place = s->place;
		/* Another place may have this row's number too. */
		if (walk_begin_detour(c, &o,
				      s->place == version->place ? row->sample.seq : INT64_MAX) &&
		    c->detour.span.first_seq < end_seq) {
			lowest = c->detour;
			end_seq = lowest.span.first_seq;
		}
	}
	c->detour = lowest;
	return lowest.span.first_seq;
}

static bool on_detour(void *step, const struct row *row)
{
	struct step *s = step;
	struct detour *t = &s->c->detour;
	struct cursor *cursor = walk_cursor(s->c, &t->origin);

	if (!cursor || (row->log && same_guid(&row->sample.writer, &t->origin) &&
			row->sample.seq > cursor->seq && row->sample.seq <= t->span.last_seq &&
			!offer_row(s, row, cursor)))
		return false;
	t->span.first_id = row->id + 1;
	return has_room(s);
}

static bool finish_detour(struct step *s)
{
	struct detour *t = &s->c->detour;
	struct cursor *cursor = walk_cursor(s->c, &t->origin);

	if (!cursor || !visit(s, t->span.first_id - 1, t->span.last_id, on_detour))
		return false;
	raise_to(&cursor->seq, t->span.last_seq);
	t->span.first_seq = 0;
	return true;
}

/* ---- late values ---- */

/* A repair sends values only under --depth. */
static bool orders_values(const struct client *c)
{
	return c->resumes && (!c->repairs || c->store->depth);
}

static bool add_late(struct late_values *late, const struct row *row)
{
	if (late->count == late->capacity) {
		const size_t capacity = 2 * late->capacity + 4;
		struct late_value *more = reallocarray(late->at, capacity, sizeof(*more));

		if (!more)
			return false;
		late->at = more;
		late->capacity = capacity;
	}
	late->at[late->count++] = (struct late_value){row->sample.seq, row->id};
	late->is_sorted = false;
	return true;
}

static bool on_scan(void *step, const struct row *row)
{
	struct step *s = step;
	struct cursor *cursor = walk_cursor(s->c, &row->sample.writer);
	const int64_t seq = row->sample.seq;

	if (!cursor || (seq < cursor->late.highest_seq && seq > cursor->seq &&
			seq > cursor->value_seq && !add_late(&cursor->late, row))) {
		s->c->feed.outbox.buffer.failed = true;
		return false;
	}
	raise_to(&cursor->late.highest_seq, seq);
	s->c->scanned_id = row->id;
	return has_room(s);
}

/* Returns true once all late values are listed. After damage, other stores may be about to add some. */
static bool scan_values(struct step s)
{
	struct client *c = s.c;
	int64_t last_id = 0;

	raise_to(&c->scanned_id, c->after_id);
	for (const struct topic_version *version = c->store->database.versions;
	     (version = walk_version_from(c, version, c->after_id)); version = version->next)
		raise_to(&last_id, version->last_value_id);
	s.only_values = true;
	c->is_held = last_id > c->after_id && s.safe_id == 0;
	if (c->is_held || (last_id > c->scanned_id && !visit(&s, c->scanned_id, last_id, on_scan)))
		return false;
	raise_to(&c->scanned_id, last_id);
	return true;
}

static int compare_falling(const void *a, const void *b)
{
	const struct late_value *x = a, *y = b;

	return (x->seq < y->seq) - (x->seq > y->seq);
}

/* The id of the lowest late value, or 0 unless its number is below `end_seq`. */
static int64_t first_late(struct late_values *late, int64_t end_seq)
{
	if (!late->count)
		return 0;
	if (!late->is_sorted)
		qsort(late->at, late->count, sizeof(*late->at), compare_falling);
	late->is_sorted = true;
	return late->at[late->count - 1].seq < end_seq ? late->at[late->count - 1].id : 0;
}

/* True if a newer value of the instance has been sent ahead of this one. */
static bool is_overtaken(const struct step *s, const struct row *row)
{
	const struct row *latest =
		row->id < s->c->ahead_id
			? database_latest(&s->c->store->database, s->version, row->instance)
			: NULL;

	return latest && walk_has_passed(s->c, latest);
}

static bool offer_value(void *step, const struct row *row)
{
	struct step *s = step;
	struct cursor *cursor = walk_cursor(s->c, &row->sample.writer);
	struct row shown = *row;

	if (!cursor || row->sample.seq <= cursor->value_seq || row->sample.seq <= cursor->seq)
		return cursor != NULL;
	shown.flags |= is_overtaken(s, row) ? ROW_STANDBY : 0;
	if (!offer_row(s, &shown, cursor))
		return false;
	cursor->value_seq = row->sample.seq;
	return true;
}

/* Returns false if late values come first. */
static bool offer_in_order(struct step *s, const struct row *row, struct cursor *cursor)
{
	if (!first_late(&cursor->late, row->sample.seq))
		return offer_value(s, row);
	s->c->owed = cursor;
	s->c->owed_seq = row->sample.seq;
	return false;
}

static bool offer_late(struct step *s)
{
	struct client *c = s->c;

	for (int64_t id; (id = first_late(&c->owed->late, c->owed_seq)); c->owed->late.count--) {
		if (!has_room(s) || !visit(s, id - 1, id, offer_value))
			return false;
		raise_to(&c->ahead_id, id);
	}
	c->owed = NULL;
	return true;
}

/* ---- the walk ---- */

/* True if a live writer of a stream has yet to reach the hole in front of a row. */
static bool may_be_filled(struct store *store, const struct row *row, const struct cursor *cursor)
{
	for (const struct source *s = NULL; (s = keeper_next(store, &cursor->origin, s));) {
		const struct writer_state *w = s->user;
		int64_t since_ns = row->sample.reception_time_ns;

		if (!w || w->conflict || w->last.seq > cursor->seq ||
		    !keeper_is_alive(store, s, wall_now_ns()))
			continue;
		raise_to(&since_ns, w->heard_wall_ns);
		if (llabs(wall_now_ns() - since_ns) < SILENCE_NS)
			return true;
	}
	return false;
}

static bool is_next(struct step *s, const struct row *row, struct cursor *cursor)
{
	const bool jumps = row->sample.seq - 1 > cursor->seq;
	struct client *c = s->c;
	struct origin o;

	c->is_held = row->id > s->safe_id;
	/* The other stores may bring predecessors. */
	c->reorder.listed_id = c->is_held ? 0 : c->reorder.listed_id;
	if (c->is_held || (cursor->has_begun && !jumps))
		return !c->is_held;
	o = database_origin(&c->store->database, s->version, &cursor->origin);
	cursor->has_begun = cursor->has_begun || !reorder_find_predecessor(c, &o, row);
	if (!cursor->has_begun || (jumps && find_lower_numbers(c, s->version, row))) {
		reorder_widen_detour(c, row);
		return false;
	}
	c->is_held = jumps && apus_guid_is_stream(&o.guid) && may_be_filled(c->store, row, cursor);
	return !c->is_held;
}

/* Within a place, a logged row that came after a later value is out of order. Between places only the logical times
 * tell. */
static bool follows_logs(const struct step *s, const struct row *value, struct cursor *cursor)
{
	struct client *c = s->c;
	struct origin o;

	if (cursor->has_begun || c->place_count < 2 || !c->keeps_all)
		return false;
	o = database_origin(&c->store->database, s->version, &cursor->origin);
	cursor->has_begun = !reorder_find_predecessor(c, &o, value);
	return !cursor->has_begun;
}

static bool offer_next(struct step *s, const struct row *row, struct cursor *cursor)
{
	if (row->id <= s->safe_id && reorder_begin_detour(s->c, row))
		return false;
	if (row->log)
		return is_next(s, row, cursor) && offer_row(s, row, cursor);
	if (follows_logs(s, row, cursor))
		return false;
	return orders_values(s->c) ? offer_in_order(s, row, cursor) : offer_row(s, row, cursor);
}

static bool on_row(void *step, const struct row *row)
{
	struct step *s = step;
	struct cursor *cursor = walk_cursor(s->c, &row->sample.writer);

	if (!cursor || (row->sample.seq > cursor->seq && !offer_next(s, row, cursor)))
		return false;
	s->c->after_id = row->id;
	return has_room(s);
}

bool walk_step(struct client *c, int64_t last_id, walk_fn *offer)
{
	const bool is_paced = c->feed.writer && c->requested.reliability != APUS_RELIABLE;
	struct step s = {c, offer, .rows_left = is_paced ? BURST_ROWS : intake_step_rows(c->store)};

	s.safe_id = session_now_ns() < c->store->mature_ns
			    ? 0
			    : mirror_safe_id(c->store, c->publication.topic);
	siblings_count_places(c);
	c->is_held = false;
	if (orders_values(c) && !scan_values(s))
		return false;
	do {
		if ((c->detour.span.first_seq && !finish_detour(&s)) ||
		    (c->owed && !offer_late(&s)))
			return false;
		if (visit(&s, c->after_id, last_id, on_row)) {
			c->is_held = c->resumes && s.safe_id != INT64_MAX;
			return !c->is_held;
		}
	} while ((c->detour.span.first_seq || c->owed) && has_room(&s));
	return false;
}
