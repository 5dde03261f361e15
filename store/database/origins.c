/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The origins of the store's file, and the spans of their logs; see database.h. A transaction keeps each
 * origin that it changes in memory, with one span, so a sample in order needs no query.
 */
#include "store/database/sql.h"

#include <endian.h>

#define OPEN_MAX 128
/* Of the sets in an origin's row, which each commit writes whole. */
#define RANGES_MAX 128
/* Retention cannot tell which of two origins that began within these microseconds is older. */
#define SAME_AGE_US 2000000

#define ORIGINS   "SELECT * FROM writers WHERE place = ?"
#define OF_ORIGIN " FROM spans WHERE place = ?1 AND guid = ?3"
#define SPANS     "SELECT *" OF_ORIGIN

struct open_origin {
	struct origin origin; /* first, so that it leads to the rest */
	struct span span;
	int64_t next_seq; /* where the following span begins; 0: `span` is not loaded */
	bool is_span_changed;
	struct apus_ranges
		settled; /* beside the spans: values, and what has expired or been removed */
	struct apus_ranges lost;
	struct apus_range settled_at[RANGES_MAX], lost_at[RANGES_MAX];
};

struct open_origins {
	size_t count, recent;
	int64_t horizon_place,
		horizon_logical_time; /* the last result of horizon_of(); place 0: none */
	struct open_origin spare;     /* for one that is only read */
	struct open_origin at[OPEN_MAX];
};

bool origins_init(struct database *d)
{
	d->origins = sql_allocate(d, sizeof(*d->origins));
	return d->origins;
}

/* ---- sets of ranges ---- */

/* A set is stored as little-endian pairs of 8 bytes each. */
static void bind_ranges(sqlite3_stmt *s, int parameter, const struct apus_ranges *set)
{
	uint64_t pairs[RANGES_MAX][2];

	for (uint32_t i = 0; i < set->count; i++) {
		pairs[i][0] = htole64((uint64_t)set->at[i].first);
		pairs[i][1] = htole64((uint64_t)set->at[i].last);
	}
	sqlite3_bind_blob(s, parameter, set->count ? pairs : NULL,
			  (int)(set->count * sizeof(pairs[0])), SQLITE_TRANSIENT);
}

static void read_ranges(sqlite3_stmt *s, int column, struct apus_ranges *set)
{
	const uint8_t *bytes = sqlite3_column_blob(s, column);
	const size_t size = (size_t)sqlite3_column_bytes(s, column);
	uint64_t pair[2];

	for (size_t at = 0; at + sizeof(pair) <= size; at += sizeof(pair)) {
		memcpy(pair, bytes + at, sizeof(pair));
		apus_ranges_add(set, (int64_t)le64toh(pair[0]), (int64_t)le64toh(pair[1]));
	}
}

bool database_may_have_held(const struct origin *edited, int64_t seq)
{
	const struct open_origin *o = (const struct open_origin *)edited;

	return o->settled.count == RANGES_MAX && !apus_ranges_has(&o->lost, seq);
}

/* A loss must not be forgotten, so a full set keeps what it cannot split. database_missing() sorts that out. */
void database_clear_lost(struct origin *edited, int64_t from, int64_t seq)
{
	struct apus_ranges *lost = &((struct open_origin *)edited)->lost;

	if (lost->count && (lost->count < RANGES_MAX || !apus_ranges_has(lost, from - 1)))
		apus_ranges_remove(lost, from, seq);
}

/* A full set gives up its shortest range, since the new one may grow. */
void database_settle(struct origin *edited, int64_t from, int64_t seq)
{
	struct apus_ranges *set = &((struct open_origin *)edited)->settled;
	struct apus_range shortest = {1, INT64_MAX};

	database_clear_lost(edited, from, seq);
	if (apus_ranges_add(set, from, seq))
		return;
	for (uint32_t i = 0; i < set->count; i++)
		if (set->at[i].last - set->at[i].first < shortest.last - shortest.first)
			shortest = set->at[i];
	apus_ranges_remove(set, shortest.first, shortest.last);
	apus_ranges_add(set, from, seq);
}

void database_unsettle(struct origin *edited, struct apus_range range)
{
	apus_ranges_remove(&((struct open_origin *)edited)->settled, range.first, range.last);
}

/* A full set extends a neighbour of the new range. */
void origins_lose(struct origin *edited, struct apus_range range)
{
	struct apus_ranges *lost = &((struct open_origin *)edited)->lost;
	const uint32_t next = apus_ranges_search(lost, range.first);

	database_unsettle(edited, range);
	if (apus_ranges_add(lost, range.first, range.last))
		return;
	if (next < lost->count)
		lost->at[next].first = range.first;
	else
		lost->at[next - 1].last = range.last;
}

/* ---- spans ---- */

struct span origins_read_span(sqlite3_stmt *s, struct origin *origin_out)
{
	struct span p;

	sql_read_numbers(s, 0,
			 (int64_t *const[]){&origin_out->place, &p.first_seq, &p.last_seq,
					    &p.first_id, &p.last_id, &p.first_position,
					    &p.end_position, &p.digest, NULL});
	sql_read_id(s, 8, &origin_out->guid);
	return p;
}

static struct span select_span(struct database *d, const char *sql, const struct origin *o,
			       int64_t seq)
{
	sqlite3_stmt *s = sql_bind_id(STATEMENT(d, sql, o->place, seq), 3, &o->guid);
	struct span span = {0};

	while (sql_next_sound(d, s, SPAN_CHECKSUM))
		span = origins_read_span(s, &(struct origin){0});
	return span;
}

static const char span_from[] = SPANS " AND first_seq <= ?2 ORDER BY first_seq DESC LIMIT 1";
static const char span_after[] = SPANS " AND first_seq > ?2 ORDER BY first_seq LIMIT 1";

static void save_span(struct database *d, struct open_origin *o)
{
	static const char sql[] = "REPLACE INTO spans VALUES (" SUMMED(SQL_9) ")";
	const struct span *p = &o->span;

	if (o->is_span_changed)
		sql_run(d, sql_bind_id(STATEMENT(d, sql, o->origin.place, p->first_seq, p->last_seq,
						 p->first_id, p->last_id, p->first_position,
						 p->end_position, p->digest),
				       9, &o->origin.guid));
	o->is_span_changed = false;
}

/* Loads the last span that begins at or below a number. */
static struct open_origin *locate(struct database *d, struct origin *edited, int64_t seq)
{
	struct open_origin *o = (struct open_origin *)edited;

	if (seq >= o->span.first_seq && seq < o->next_seq)
		return o;
	save_span(d, o);
	o->span = select_span(d, span_from, edited, seq);
	o->next_seq = select_span(d, span_after, edited, seq).first_seq;
	o->next_seq = o->next_seq ? o->next_seq : INT64_MAX;
	return o;
}

bool database_holds(struct database *d, struct origin *edited, int64_t seq)
{
	return apus_ranges_has(&((struct open_origin *)edited)->settled, seq) ||
	       seq <= locate(d, edited, seq)->span.last_seq;
}

struct span *database_cover(struct database *d, struct origin *edited, int64_t from, int64_t seq)
{
	struct open_origin *o = locate(d, edited, seq);
	const bool jumps = from - 1 > o->span.last_seq;

	if (jumps || !o->span.first_seq) {
		save_span(d, o);
		o->span = (struct span){.first_seq = from, .first_id = d->last_id};
	}
	o->span.last_seq = seq;
	o->span.last_id = d->last_id;
	o->is_span_changed = true;
	database_clear_lost(edited, from, seq);
	return &o->span;
}

void origins_put_span(struct database *d, struct origin *edited, const struct span *span)
{
	struct open_origin *o = (struct open_origin *)edited;

	save_span(d, o);
	o->span = *span;
	o->is_span_changed = true;
	o->next_seq = 0;
}

struct apus_range origins_cut(struct database *d, struct origin *edited, const struct block *block)
{
	struct open_origin *o = locate(d, edited, block->first_seq);
	struct span below = o->span, above = o->span;
	struct apus_range cut = {below.first_seq, above.last_seq};

	if (cut.last < block->last_seq)
		sql_corrupt(d, "a block belongs to no range");
	o->is_span_changed = false;
	o->next_seq = 0;
	sql_run(d, STATEMENT(d, "DELETE FROM blocks WHERE id = ?", block->id));
	if (sqlite3_changes(d->db) != 1)
		sql_corrupt(d, "a block is out of order");
	sql_run(d, sql_bind_id(STATEMENT(d, "DELETE" OF_ORIGIN " AND first_seq = ?2", edited->place,
					 cut.first),
			       3, &edited->guid));
	if (block->position > below.first_position) {
		cut.first = block->first_seq;
		below.last_seq = block->first_seq - 1;
		below.last_id = block->first_id - 1;
		below.end_position = block->position;
		below.digest = block->digest_before;
		origins_put_span(d, edited, &below);
	}
	if (block->position + block->count < above.end_position) {
		cut.last = block->last_seq;
		above.first_seq = block->last_seq + 1;
		above.first_id = block->id + 1;
		above.first_position = block->position + block->count;
		origins_put_span(d, edited, &above);
	}
	return cut;
}

struct span database_span_above(struct database *d, const struct origin *origin, int64_t seq)
{
	struct span span;

	for (size_t i = 0; i < d->origins->count; i++)
		save_span(d, &d->origins->at[i]);
	span = select_span(d, span_from, origin, seq);
	return span.last_seq > seq ? span : select_span(d, span_after, origin, seq);
}

/* ---- origins ---- */

/* The numbers of struct origin, in the order of the columns behind the GUID. The format has no column for
 * filled_seq, and keeps it as a negative removed_id. */
#define NUMBERS(o)                                                                            \
	&(o).heard_seq, &(o).first_id, &(o).last_id, &(o).last_seq, &(o).last_time_ns,        \
		&(o).ended_ns, &(o).removed_id, &(o).removed_seq, &(o).removed_time_ns,       \
		&(o).first_logical_time, &(o).last_logical_time, &(o).depth, &(o).first_hash, \
		&(o).first_value_id

static struct origin origin_at(sqlite3_stmt *s)
{
	struct origin o = {.place = sqlite3_column_int64(s, 0)};
	int64_t *const numbers[] = {NUMBERS(o), NULL};

	sql_read_id(s, 1, &o.guid);
	sql_read_numbers(s, 2, numbers);
	if (o.removed_id < 0) {
		o.filled_seq = o.removed_id > INT64_MIN ? -o.removed_id : 0;
		o.removed_id = 0;
	}
	return o;
}

struct origin origins_first(struct database *d, sqlite3_stmt *s)
{
	const struct origin o =
		sql_next_sound(d, s, ORIGIN_CHECKSUM) ? origin_at(s) : (struct origin){0};

	sqlite3_reset(s);
	return o;
}

void origins_save(struct database *d)
{
	static const char sql[] = "REPLACE INTO writers VALUES (" SUMMED(SQL_18) ")";

	d->origins->horizon_place = 0;
	for (; d->origins->count; d->origins->count--) {
		struct open_origin *o = &d->origins->at[d->origins->count - 1];
		struct origin stored = o->origin;
		const int64_t *const numbers[] = {NUMBERS(stored), NULL};
		sqlite3_stmt *s =
			sql_bind_id(STATEMENT(d, sql, o->origin.place), 2, &o->origin.guid);

		stored.removed_id = stored.removed_id ? stored.removed_id : -stored.filled_seq;
		for (int i = 0; numbers[i]; i++)
			sqlite3_bind_int64(s, 3 + i, *numbers[i]);
		bind_ranges(s, 17, &o->settled);
		bind_ranges(s, 18, &o->lost);
		sql_run(d, s);
		save_span(d, o);
	}
}

static struct origin *find_open(struct open_origins *open, int64_t place,
				const struct apus_guid *guid)
{
	for (size_t n = 0; n < open->count; n++, open->recent++) {
		struct origin *o;

		open->recent = open->recent < open->count ? open->recent : 0;
		o = &open->at[open->recent].origin;
		if (o->place == place && same_guid(&o->guid, guid))
			return o;
	}
	return NULL;
}

/* Returns the open origin, or else loads the origin into `room`. */
static struct open_origin *find(struct database *d, int64_t place, const struct apus_guid *guid,
				struct open_origin *room)
{
	struct origin *open = find_open(d->origins, place, guid);
	sqlite3_stmt *s;

	if (open)
		return (struct open_origin *)open;
	memset(room, 0, offsetof(struct open_origin, settled));
	room->origin = (struct origin){*guid, place};
	room->settled = (struct apus_ranges){room->settled_at, 0, RANGES_MAX, RANGES_MAX};
	room->lost = (struct apus_ranges){room->lost_at, 0, RANGES_MAX, RANGES_MAX};
	s = sql_bind_id(STATEMENT(d, ORIGINS " AND guid = ?", place), 2, guid);
	while (sql_next_sound(d, s, ORIGIN_CHECKSUM)) {
		room->origin = origin_at(s);
		read_ranges(s, 16, &room->settled);
		read_ranges(s, 17, &room->lost);
	}
	return room;
}

struct origin database_origin(struct database *d, const struct topic_version *version,
			      const struct apus_guid *guid)
{
	return find(d, version->place, guid, &d->origins->spare)->origin;
}

struct origin *origins_edit(struct database *d, int64_t place, const struct apus_guid *guid)
{
	struct open_origins *open = d->origins;
	struct origin *o = find_open(open, place, guid);

	if (o)
		return o;
	if (open->count == OPEN_MAX)
		origins_save(d);
	find(d, place, guid, &open->at[open->count]);
	return &open->at[open->count++].origin;
}

struct origin *database_edit_origin(struct database *d, const struct topic_version *version,
				    const struct apus_guid *guid)
{
	return origins_edit(d, version->place, guid);
}

bool database_is_settled(struct database *d, const struct topic_version *version,
			 const struct apus_guid *origin, struct apus_range range)
{
	const struct open_origin *o = find(d, version->place, origin, &d->origins->spare);

	return !apus_ranges_gap(&o->settled, range.first, range.last).first;
}

void database_ranges(struct database *d, const struct origin *origin, struct apus_ranges *set)
{
	struct open_origin *o = find(d, origin->place, &origin->guid, &d->origins->spare);
	sqlite3_stmt *s = sql_bind_id(STATEMENT(d, SPANS, origin->place), 3, &origin->guid);

	save_span(d, o);
	apus_ranges_merge(set, &o->settled);
	while (sql_next_sound(d, s, SPAN_CHECKSUM))
		apus_ranges_add(set, sqlite3_column_int64(s, 1), sqlite3_column_int64(s, 2));
}

/* The place has a block that is older than all origins which begin behind this logical time. */
static int64_t horizon_of(struct database *d, int64_t place)
{
	static const char sql[] =
		"SELECT coalesce(min(iif(removed_seq, last_era, min(last_era, first_era + ?))), ?) FROM writers w"
		" WHERE place = ? AND EXISTS (SELECT 1 FROM blocks WHERE place = w.place AND writer = guid)";

	if (d->origins->horizon_place != place)
		d->origins->horizon_logical_time =
			sql_run(d, STATEMENT(d, sql, SAME_AGE_US, INT64_MAX, place));
	d->origins->horizon_place = place;
	return d->origins->horizon_logical_time;
}

int64_t database_removed(struct database *d, const struct origin *origin)
{
	const struct origin *o = origin;

	if (!o->removed_seq || o->first_logical_time <= horizon_of(d, o->place) ||
	    apus_ranges_has(&find(d, o->place, &o->guid, &d->origins->spare)->settled, 1))
		return o->removed_seq;
	return 0;
}

int64_t database_ended_by(struct database *d, const struct origin *origin, int64_t wall_ns)
{
	static const char sql[] =
		"SELECT min(first_era) FROM writers WHERE place = ? AND first_era > ?";
	const int64_t logical_time =
		origin->last_logical_time < d->logical_time
			? sql_run(d, STATEMENT(d, sql, origin->place, origin->last_logical_time))
			: 0;

	return logical_time > 0 && logical_time < wall_ns / 1000 ? logical_time * 1000 : wall_ns;
}

bool database_has_lost_value(struct database *d, const struct topic_version *version,
			     int64_t time_ns)
{
	static const char sql[] = ORIGINS " AND last_time >= ? AND lost IS NOT NULL";

	return sql_run(d, STATEMENT(d, sql, version->place, time_ns));
}

/* The part of a gap that is known to have had samples. */
static struct apus_range missing_part(struct database *d, const struct open_origin *o,
				      struct apus_range gap)
{
	const uint32_t idx = apus_ranges_search(&o->lost, gap.first);
	struct block next;

	if (gap.first <= o->origin.removed_seq)
		return gap;
	if (gap.last < o->origin.last_seq && !o->origin.depth && !o->origin.first_value_id &&
	    blocks_first(d, blocks_from(d, &o->origin, gap.last), &next) && next.is_gapless)
		return gap;
	if (idx == o->lost.count)
		return (struct apus_range){0};
	raise_to(&gap.first, o->lost.at[idx].first);
	return apus_range_of(gap.first,
			     o->lost.at[idx].last < gap.last ? o->lost.at[idx].last : gap.last);
}

struct apus_range database_missing(struct database *d, const struct origin *origin,
				   int64_t after_seq)
{
	const struct open_origin *o = find(d, origin->place, &origin->guid, &d->origins->spare);
	struct apus_range missing = {0};
	int64_t seq = database_removed(d, origin);

	raise_to(&seq, after_seq);
	if (origin->first_value_id && !o->lost.count)
		return missing;
	while (!missing.first && seq < origin->last_seq && !d->failed) {
		const struct span next = database_span_above(d, origin, seq);
		const int64_t last = next.first_seq ? next.first_seq - 1 : origin->last_seq;
		const struct apus_range gap = apus_ranges_gap(&o->settled, seq + 1, last);

		if (gap.first)
			missing = missing_part(d, o, gap);
		seq = gap.first ? gap.last : next.first_seq ? next.last_seq : last;
	}
	return missing;
}

static void visit_all(struct database *d, sqlite3_stmt *s,
		      void (*visit)(void *user, const struct origin *origin), void *user)
{
	while (sql_next_sound(d, s, ORIGIN_CHECKSUM)) {
		const struct origin o = origin_at(s);

		visit(user, &o);
	}
}

void database_visit_origins(struct database *d, const struct topic_version *version,
			    int64_t after_id,
			    void (*visit)(void *user, const struct origin *origin), void *user)
{
	static const char sql[] = ORIGINS " AND last_id > ? ORDER BY first_era";

	visit_all(d, STATEMENT(d, sql, version->place, after_id), visit, user);
}

void database_select_origins(struct database *d, const struct topic_version *version,
			     int64_t after_id, enum origin_kind kind,
			     void (*visit)(void *user, const struct origin *origin), void *user)
{
	static const char sql[] =
		"SELECT * FROM writers w WHERE place = ?1 AND last_id > ?2"
		" AND (depth OR first_value_id OR removed_seq OR removed_time > 0 OR ?3 AND NOT EXISTS (SELECT 1 FROM spans"
		" WHERE place = ?1 AND guid = w.guid AND first_seq = 1 AND last_seq >= w.last_seq)) ORDER BY first_era";

	if (kind == ORIGINS_ALL)
		database_visit_origins(d, version, after_id, visit, user);
	else
		visit_all(d, STATEMENT(d, sql, version->place, after_id, kind == ORIGINS_PARTIAL),
			  visit, user);
}

void database_visit_removed(struct database *d, const struct topic_version *version,
			    int64_t after_id, bool counts_disposes, int64_t count,
			    void (*visit)(void *user, const struct origin *origin), void *user)
{
	static const char sql[] =
		ORIGINS " AND last_id > ? AND iif(?, removed_time > 0, removed_seq)"
			" ORDER BY removed_time DESC LIMIT ?";

	visit_all(d, STATEMENT(d, sql, version->place, after_id, counts_disposes, count), visit,
		  user);
}

void database_visit_latest(struct database *d, const struct topic_version *version,
			   int64_t after_id, int64_t count,
			   void (*visit)(void *user, const struct origin *origin), void *user)
{
	static const char sql[] = ORIGINS " AND last_id > ? ORDER BY last_id DESC LIMIT ?";

	visit_all(d, STATEMENT(d, sql, version->place, after_id, count), visit, user);
}
