/* SPDX-License-Identifier: Apache-2.0 */
/* The summaries that stores exchange; see summary.h. */
#include "tools/store/summary.h"

#include <stdlib.h>

#include "tools/store/mirror.h"

/* Further ranges are ignored, which only makes the other store get duplicates. */
#define RANGES_MAX 262144

struct summary_range {
	struct apus_guid origin;
	int64_t first_seq, last_seq;
};

/* The first of an origin's ranges that ends above `seq`. The numbers of values have no holes that matter. */
static struct span range_above(struct database *d, const struct origin *o, int64_t seq)
{
	struct span range = {1, o->depth ? o->heard_seq : o->removed_seq}, next;

	if (range.last_seq <= seq)
		range = database_span_above(d, o, seq);
	if (!range.first_seq)
		return seq < o->heard_seq ? (struct span){seq + 1, o->heard_seq} : range;
	while ((next = database_span_above(d, o, range.last_seq)).first_seq &&
	       next.first_seq - 1 <= range.last_seq)
		range.last_seq = next.last_seq;
	return range;
}

/* ---- sending ---- */

struct sending {
	struct database *d;
	struct feed *feed;
};

static void send_number(const struct sending *s, unsigned tag, const struct origin *o,
			int64_t number)
{
	if (number > 0)
		feed_note(s->feed, tag, (struct apus_sample_identity){o->guid, number},
			  tag == APUS_FEED_REMOVED ? o->removed_time_ns : INT64_MIN);
}

static void send_origin(void *user, const struct origin *o)
{
	const struct sending *s = user;

	/* Such a record only repeats what another store has said. */
	if (!o->heard_seq)
		return;
	send_number(s, MIRROR_FIRST_ERA, o, o->first_era);
	send_number(s, MIRROR_LAST_ERA, o, o->last_era);
	send_number(s, MIRROR_DEPTH, o, o->depth);
	send_number(s, APUS_FEED_REMOVED, o, o->removed_seq);
	for (struct span r = {0}; (r = range_above(s->d, o, r.last_seq)).first_seq;) {
		send_number(s, MIRROR_FROM, o, r.first_seq);
		send_number(s, MIRROR_TO, o, r.last_seq);
	}
}

void summary_send(struct database *d, const struct shelf *shelf, struct feed *feed)
{
	database_visit_origins(d, shelf, -1, send_origin, &(struct sending){d, feed});
}

/* ---- receiving ---- */

static void add_range(struct summary *s, struct summary_range range)
{
	if (s->count == s->capacity) {
		const size_t capacity = s->capacity ? 2 * s->capacity : 16;
		struct summary_range *more =
			capacity <= RANGES_MAX ? reallocarray(s->ranges, capacity, sizeof(range))
					       : NULL;

		if (!more)
			return;
		s->ranges = more;
		s->capacity = capacity;
	}
	s->ranges[s->count++] = range;
}

/* A store that never had those rows can only tell its readers that they are gone. */
static void take_removal(struct database *d, struct origin *o, const struct apus_raw_sample *note)
{
	const struct span first = database_span_above(d, o, o->removed_seq);

	if (note->seq <= o->removed_seq || (first.first_seq && first.first_seq <= note->seq))
		return;
	o->removed_seq = note->seq;
	o->removed_time_ns = note->source_time_ns;
}

void summary_take(struct summary *s, struct database *d, const struct shelf *shelf,
		  const struct apus_raw_sample *note, unsigned tag)
{
	struct origin *o = database_edit_origin(d, shelf, &note->writer);

	/* Unless rows follow, the record is forgotten like that of a writer that has left. */
	if (!o->heard_seq && !o->ended_ns)
		o->ended_ns = wall_now_ns();
	switch (tag) {
	case MIRROR_FIRST_ERA: raise_to(&o->first_era, note->seq); break;
	case MIRROR_LAST_ERA: raise_to(&o->last_era, note->seq); break;
	case MIRROR_DEPTH: o->depth = o->heard_seq ? o->depth : note->seq & INT32_MAX; break;
	case APUS_FEED_REMOVED: take_removal(d, o, note); break;
	case MIRROR_FROM: s->from_seq = note->seq; break;
	case MIRROR_TO:
		add_range(s, (struct summary_range){o->guid, s->from_seq, note->seq});
		break;
	default: break;
	}
	raise_to(&d->era, o->last_era);
}

/* ---- comparing ---- */

static int compare_starts(const void *a, const void *b)
{
	const struct summary_range *x = a, *y = b;
	const int order = memcmp(&x->origin, &y->origin, sizeof(x->origin));

	return order ? order : (x->first_seq > y->first_seq) - (x->first_seq < y->first_seq);
}

static int compare_number(const void *number, const void *range)
{
	const struct summary_range *x = number, *y = range;

	return same_guid(&x->origin, &y->origin) && x->first_seq >= y->first_seq
		       ? x->first_seq > y->last_seq
		       : compare_starts(x, y);
}

static const struct summary_range *find(const struct summary *s, const struct apus_guid *origin,
					int64_t seq)
{
	return s->count ? bsearch(&(struct summary_range){*origin, seq}, s->ranges, s->count,
				  sizeof(*s->ranges), compare_number)
			: NULL;
}

bool summary_lacks(const struct summary *s, const struct row *row)
{
	return !find(s, &row->sample.writer, row->sample.seq);
}

struct comparison {
	const struct summary *summary;
	struct database *d;
	int64_t start_id;
};

static void compare_origin(void *user, const struct origin *o)
{
	struct comparison *c = user;

	for (struct span r = {.last_seq = o->removed_seq};
	     (r = range_above(c->d, o, r.last_seq)).first_seq;) {
		const struct summary_range *theirs = find(c->summary, &o->guid, r.first_seq);
		int64_t id;

		if (theirs && theirs->last_seq >= r.last_seq)
			continue;
		id = database_seek(c->d, o, theirs ? theirs->last_seq : r.first_seq - 1, INT64_MIN);
		c->start_id = id < c->start_id ? id : c->start_id;
		return;
	}
}

int64_t summary_find_start(struct summary *s, struct database *d, const struct shelf *shelf,
			   int64_t after_id)
{
	struct comparison c = {s, d, d->last_id};

	if (s->count)
		qsort(s->ranges, s->count, sizeof(*s->ranges), compare_starts);
	database_visit_origins(d, shelf, after_id, compare_origin, &c);
	raise_to(&c.start_id, after_id);
	return c.start_id;
}
