/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a reader is told beside the rows; see client.h. The store names the ranges that it lacks or that the
 * reader cannot read, and the origins that come out of order. The reader knows what it has had from
 * elsewhere, and so decides what to report.
 *
 * APUS_FEED_OPERAND with the number 0 ends a round, so the reader notices a store that leaves before the end.
 */
#include "store/replay/client.h"

#include "store/replication/mirror.h"

/* A round names at most so many origins with removed rows. Each takes a place in the reader's table. */
#define HORIZON_ORIGINS 1024

static void note_pair(struct client *c, unsigned tag, struct apus_sample_identity operand,
		      struct apus_sample_identity id, int64_t time_ns)
{
	/* A search only finds out whether a feed is needed. */
	if (c->was_asked || c->phase == SEARCHING) {
		feed_note(&c->feed, APUS_FEED_OPERAND, operand, INT64_MIN);
		feed_note(&c->feed, tag, id, time_ns);
	}
}

static void note_range(struct client *c, unsigned tag, struct apus_feed_range r)
{
	note_pair(c, tag, (struct apus_sample_identity){r.origin, r.first},
		  (struct apus_sample_identity){r.origin, r.last}, r.time_ns);
}

/* ---- the order of origins ---- */

static void note_precedes(struct client *c, const struct origin *o, struct apus_guid later)
{
	if (!same_guid(&o->guid, &later))
		note_pair(c, APUS_FEED_PRECEDES, (struct apus_sample_identity){later, 1},
			  (struct apus_sample_identity){o->guid, o->heard_seq}, INT64_MIN);
}

/* The reader may have had this origin from elsewhere before the previous one of this feed reached it. */
static void note_latest(struct client *c, const struct origin *o)
{
	if (!o->depth && c->sent.heard_seq && c->sent.last_logical_time < o->first_logical_time) {
		c->sent = database_topic_origin(&c->store->database, c->version, &c->sent.guid);
		if (c->sent.last_logical_time < o->first_logical_time)
			note_precedes(c, &c->sent, o->guid);
	}
	if (!o->depth && o->first_logical_time > c->successors[0].since)
		c->successors[0] = (struct successor){o->guid, o->first_logical_time};
}

static void note_held(struct client *c, const struct apus_feed_range *held)
{
	const struct origin o =
		database_topic_origin(&c->store->database, c->version, &held->origin);

	if (o.heard_seq)
		note_latest(c, &o);
	else if (!c->unknown.first || held->time_ns > c->unknown.time_ns)
		c->unknown = *held;
}

/* The reader may get a live writer's first sample at any time after its answer. */
void reports_begin(struct client *c)
{
	const struct source *s;
	size_t count = 1;

	if (!c->was_asked)
		return;
	c->surveys++;
	c->unknown.first = 0;
	memset(c->successors, 0, sizeof(c->successors));
	received_visit(c, note_held);
	if (c->sent.last_logical_time < c->successors[0].since)
		c->sent.heard_seq = 0;
	tap_lock(c->store->tap);
	s = tap_sources(c->store->tap);
	tap_unlock(c->store->tap);
	for (; s && count < SUCCESSORS_MAX; s = s->next)
		if (!s->is_of_store && keeper_is_live(s) &&
		    s->publication.qos.history == APUS_KEEP_ALL &&
		    strcmp(s->publication.topic, c->publication.topic) == 0)
			c->successors[count++] = (struct successor){
				s->origin,
				database_topic_origin(&c->store->database, c->version, &s->origin)
					.first_logical_time};
}

/* Only source times can place an origin that this store has never heard. */
static void check_order(struct client *c, const struct origin *o)
{
	for (const struct successor *s = c->successors; s < c->successors + SUCCESSORS_MAX; s++)
		if (s->since > o->last_logical_time)
			note_precedes(c, o, s->origin);
	if (c->unknown.first && c->unknown.time_ns > o->last_time_ns)
		note_precedes(c, o, c->unknown.origin);
	note_latest(c, o);
	c->sent = *o;
}

/* ---- ranges ---- */

/* Under --depth, values stand in for a log. */
static bool has_only_values(const struct client *c, const struct origin *o)
{
	return o->depth && !c->store->depth;
}

/* A writer's samples may have expired before any store has heard it. */
static struct apus_range first_missing(struct client *c, const struct topic_version *version,
				       const struct origin *o, int64_t after_seq)
{
	if (!c->takes_identities || c->requested.reliability != APUS_RELIABLE ||
	    (c->repairs && has_only_values(c, o)) || after_seq >= o->heard_seq ||
	    version->publication.qos.lifespan_ns != APUS_INFINITE_NS)
		return (struct apus_range){0};
	return database_missing(&c->store->database, o, after_seq);
}

static void note_missing(struct client *c, const struct topic_version *version,
			 const struct origin *o, int64_t after_seq, int64_t end_seq,
			 int64_t time_ns)
{
	for (struct apus_range r = {.last = after_seq};
	     (r = first_missing(c, version, o, r.last)).first && r.last < end_seq;) {
		struct cursor *cursor = walk_cursor(c, &o->guid);

		if (cursor && !o->depth)
			raise_to(&cursor->missing_seq, r.last);
		note_range(c,
			   has_only_values(c, o) && !c->resumes ? APUS_FEED_MISSING_VALUES
								: APUS_FEED_MISSING,
			   (struct apus_feed_range){o->guid, r.first, r.last, time_ns});
		c->has_jumped = true;
	}
}

struct ending {
	struct client *client;
	const struct topic_version *version;
	int64_t logical_time;
};

/* Tells the reader of the missing rows of an origin that ends before `e->logical_time`, and notes those of others. */
static void check_missing(void *ending, const struct origin *o)
{
	const struct ending *e = ending;
	struct client *c = e->client;
	const struct cursor *cursor;

	if (o->depth || !first_missing(c, e->version, o, walk_requested(c, &o->guid)).first)
		return;
	if (o->last_logical_time >= e->logical_time) {
		if (o->last_logical_time < c->missing_logical_time)
			c->missing_logical_time = o->last_logical_time;
	} else if ((cursor = walk_cursor(c, &o->guid))) {
		note_missing(c, e->version, o, cursor->seq, INT64_MAX, o->last_time_ns);
	}
}

/* A KEEP_ALL reader learns of a lost day before it gets the next one. Most files have none. */
static void end_predecessors(struct client *c, const struct topic_version *version,
			     const struct origin *o)
{
	struct database *d = &c->store->database;

	if (c->checked_damages == d->damages + 1 &&
	    o->first_logical_time <= c->missing_logical_time)
		return;
	c->checked_damages = d->damages + 1;
	c->missing_logical_time = INT64_MAX;
	database_select_origins(d, version, c->reported_id, ORIGINS_PARTIAL, check_missing,
				&(struct ending){c, version, o->first_logical_time});
}

/* Only a whole round has the rows of a live plain writer. */
static void note_horizon(void *client, const struct origin *o)
{
	struct client *c = client;

	if (database_removed(&c->store->database, o) &&
	    !received_has(c, &o->guid, o->removed_seq) &&
	    (c->round.is_whole || apus_guid_is_stream(&o->guid) ||
	     !keeper_is_live(keeper_find(c->store, &o->guid))) &&
	    (!c->round.after_id || o->last_id > c->round.after_id))
		note_pair(c, APUS_FEED_HORIZON,
			  (struct apus_sample_identity){o->guid,
							mirror_store_count(c->store, c->version)},
			  (struct apus_sample_identity){o->guid, o->removed_seq},
			  o->removed_time_ns);
}

void reports_horizon(struct client *c)
{
	struct database *d = &c->store->database;

	if (!c->keeps_all || !c->was_asked)
		return;
	for (const struct topic_version *s = d->versions; (s = walk_version_from(c, s, -1));
	     s = s->next)
		database_visit_removed(d, s, -1, false, HORIZON_ORIGINS, note_horizon, c);
}

static void note_removal(void *client, const struct origin *o)
{
	struct client *c = client;
	const struct cursor *cursor = o->removed_id > c->after_id ? walk_cursor(c, &o->guid) : NULL;

	if (!cursor || cursor->seq >= o->removed_seq || received_has(c, &o->guid, o->removed_seq))
		return;
	/* The first note lets another store bring the range. */
	if (c->keeps_all)
		note_horizon(c, o);
	if (c->sent.heard_seq)
		note_range(c, APUS_FEED_MISSING,
			   (struct apus_feed_range){o->guid, cursor->seq + 1, o->removed_seq,
						    o->removed_time_ns});
}

void reports_removals(struct client *c)
{
	struct database *d = &c->store->database;

	/* unsent.c tells a KEEP_LAST reader of the changes since its start. */
	if (d->removed_rows == c->removed_rows || (!c->keeps_all && c->round.from_ns))
		return;
	for (const struct topic_version *s = d->versions;
	     (s = walk_version_from(c, s, c->after_id)); s = s->next)
		database_select_origins(d, s, c->after_id, ORIGINS_THINNED, note_removal, c);
}

void reports_flush(struct client *c)
{
	if (c->skipped.first)
		note_range(c, c->skipped_tag, c->skipped);
	c->skipped.first = 0;
}

static void skip(struct client *c, const struct apus_raw_sample *s, unsigned tag)
{
	struct apus_feed_range *r = &c->skipped;

	if (!same_guid(&r->origin, &s->writer) || r->last != s->seq - 1 || tag != c->skipped_tag)
		reports_flush(c);
	*r = (struct apus_feed_range){s->writer, r->first ? r->first : s->seq, s->seq,
				      s->source_time_ns};
	c->skipped_tag = tag;
}

/* A KEEP_LAST reader takes each stream as it comes, so it gets no row that another origin has replaced. */
static bool is_replaced(const struct client *c, const struct topic_version *version,
			const struct row *row)
{
	const struct row *latest;

	if (!row->log || !c->was_asked || c->requested.history == APUS_KEEP_ALL ||
	    c->requested.durability == APUS_VOLATILE || !apus_guid_is_stream(&row->sample.writer))
		return false;
	latest = database_latest(&c->store->database, version, row->instance);
	return latest && !same_guid(&latest->sample.writer, &row->sample.writer) &&
	       (c->requested.depth == 1 || latest->sample.kind & APUS_DISPOSE ||
		(!latest->log &&
		 database_origin(&c->store->database, version, &latest->sample.writer).depth));
}

/* A reader may ignore the numbers that it has passed, so it learns of a damaged value in time. */
static void note_missing_values(struct client *c, const struct topic_version *version,
				const struct apus_raw_sample *s, struct cursor *cursor)
{
	struct database *d = &c->store->database;

	if (s->seq > cursor->sound_seq || cursor->damages != d->damages) {
		const struct origin o = database_origin(d, version, &s->writer);
		const int64_t next_seq = first_missing(c, version, &o, s->seq).first;

		note_missing(c, version, &o, cursor->seq, s->seq, s->source_time_ns);
		cursor->sound_seq = next_seq ? next_seq - 1 : INT64_MAX;
		cursor->damages = d->damages;
	}
}

/* This mark tells the next run of a reader that it has been told of the gap. */
static struct apus_sample_identity gap_mark(const struct client *c,
					    const struct topic_version *version)
{
	return (struct apus_sample_identity){{{1}}, database_gap(&c->store->database, version)};
}

/* Only a reader that resumes takes APUS_FEED_RESTORED. To others the gap is one sample of no origin. */
static void note_gap(struct client *c, const struct topic_version *version, const struct row *row)
{
	const struct origin o = database_behind_gap(&c->store->database, version);
	const struct apus_sample_identity mark = gap_mark(c, version);

	if (!same_guid(&o.guid, &row->sample.writer) || received_has(c, &mark.guid, mark.seq) ||
	    (row->log && o.first_id < row->id && row->sample.seq > 1))
		return;
	if (c->resumes && !(c->repairs && c->was_asked))
		feed_note(&c->feed, APUS_FEED_RESTORED,
			  (struct apus_sample_identity){o.guid, row->sample.seq}, INT64_MIN);
	else if (!received_has(c, &o.guid, row->sample.seq))
		note_range(c, APUS_FEED_MISSING, (struct apus_feed_range){{{0}}, 1, 1, INT64_MIN});
}

/* The gap may have no row behind it. */
static void end_gap(struct client *c, const struct topic_version *version)
{
	struct database *d = &c->store->database;
	const struct apus_sample_identity mark = gap_mark(c, version);
	const struct origin behind = database_behind_gap(d, version);
	const struct cursor *cursor = behind.heard_seq ? walk_cursor(c, &behind.guid) : NULL;

	if (!mark.seq || c->repairs || !c->takes_identities ||
	    c->requested.reliability != APUS_RELIABLE ||
	    (cursor && (cursor->seq || cursor->has_passed_gap)))
		return;
	if (!c->resumes) {
		note_range(c, APUS_FEED_MISSING, (struct apus_feed_range){{{0}}, 1, 1, INT64_MIN});
	} else if (c->was_asked) {
		feed_note(&c->feed, APUS_FEED_RESTORED, mark, INT64_MIN);
		passed_mark(c, mark);
	}
}

/* Names the writer whose later change of the instance the reader may have had. A repair brings one stream after
 * the other, also where they share keys. */
static void note_overtaken(struct client *c, const struct topic_version *version,
			   const struct row *row)
{
	const struct row *latest = database_latest(&c->store->database, version, row->instance);
	const struct origin own = {row->sample.writer, .heard_seq = row->sample.seq};
	const struct cursor *cursor = latest ? walk_cursor(c, &latest->sample.writer) : NULL;

	if (!cursor || latest->flags & ROW_TOMBSTONE || !version->publication.keyed ||
	    (c->detour.span.first_seq && cursor->seq < latest->sample.seq) ||
	    received_has(c, &own.guid, own.heard_seq))
		return;
	/* The row's own writer may have taken the instance back since. */
	note_precedes(c, &own,
		      same_guid(&own.guid, &latest->sample.writer) && latest->heard.count &&
				      row->id < latest->id
			      ? latest->heard.writers[0].guid
			      : latest->sample.writer);
}

/* True if an earlier run of a reader has had a later change of a row's instance, from a live writer. */
static bool was_overtaken(struct client *c, const struct topic_version *version,
			  const struct row *row)
{
	const int64_t time_ns = row->sample.source_time_ns;
	const struct row *latest =
		row->log && is_clearly_before(time_ns, c->held_time_ns, LATE_NS)
			? database_latest(&c->store->database, version, row->instance)
			: NULL;

	return latest && is_clearly_before(time_ns, latest->sample.source_time_ns, LATE_NS) &&
	       received_has(c, &latest->sample.writer, latest->sample.seq);
}

static bool introduce(struct client *c, const struct topic_version *version, const struct row *row)
{
	const bool fits = version == c->version || versions_fit(c, version);
	const struct apus_raw_sample *s = &row->sample;
	struct cursor *cursor = walk_cursor(c, &s->writer);
	struct origin o;

	if (fits && is_replaced(c, version, row)) {
		skip(c, s, APUS_FEED_COVERED);
		return false;
	}
	if (fits)
		reports_flush(c);
	else if (row->log && !received_has(c, &s->writer, s->seq))
		skip(c, s, APUS_FEED_UNSUITED);
	else if (!row->log && !c->repairs)
		doubts_tell(c, APUS_FEED_DOUBTS_VERSION);
	if (cursor && !cursor->seq && !cursor->has_passed_gap && c->phase != SEARCHING) {
		cursor->has_passed_gap = true;
		note_gap(c, version, row);
	}
	if (fits && cursor && !row->log && c->phase != SEARCHING && !c->round.repeats)
		note_missing_values(c, version, s, cursor);
	if (fits && c->keeps_all && c->phase != SEARCHING &&
	    ((row->flags & ROW_LATE && c->repairs) || was_overtaken(c, version, row)))
		note_overtaken(c, version, row);
	if (!fits || !row->log || !cursor || c->phase == SEARCHING || c->round.repeats ||
	    (cursor->survey == c->surveys && s->seq - 1 == cursor->seq))
		return fits;
	o = database_origin(&c->store->database, version, &s->writer);
	if (cursor->survey != c->surveys && c->keeps_all)
		end_predecessors(c, version, &o);
	if (cursor->survey != c->surveys)
		check_order(c, &o);
	cursor->survey = c->surveys;
	/* APUS_FEED_NEXT shows the hole by itself. */
	if (s->seq - 1 > cursor->seq && !(c->resumes && row->log == ROW_GAPLESS))
		note_missing(c, version, &o, cursor->seq, s->seq, s->source_time_ns);
	return true;
}

bool reports_row(struct client *c, const struct topic_version *version, const struct row *row)
{
	if (!introduce(c, version, row))
		return false;
	doubts_check_row(c, version, row);
	if (row->flags & ROW_TOMBSTONE && c->was_asked)
		feed_note(&c->feed, APUS_FEED_OPERAND,
			  (struct apus_sample_identity){row->sample.writer, row->sample.seq},
			  INT64_MIN);
	return true;
}

void reports_cover(struct client *c, const struct row *row)
{
	struct cursor *cursor = walk_cursor(c, &row->sample.writer);

	if (apus_guid_is_stream(&row->sample.writer))
		return;
	if (cursor && !cursor->covered.first)
		cursor->covered = (struct apus_range){row->sample.seq, row->sample.seq};
	else if (cursor && cursor->covered.last == row->sample.seq - 1)
		cursor->covered.last++;
}

static void end_origin(void *ending, const struct origin *o)
{
	const struct topic_version *version = ((struct ending *)ending)->version;
	struct client *c = ((struct ending *)ending)->client;
	struct cursor *cursor = walk_cursor(c, &o->guid);

	if (!cursor)
		return;
	if (cursor->covered.first && c->phase != SEARCHING) {
		note_range(c, APUS_FEED_COVERED,
			   (struct apus_feed_range){o->guid, cursor->covered.first,
						    cursor->covered.last, INT64_MIN});
		cursor->covered.first = 0;
	}
	if (!first_missing(c, version, o, cursor->seq).first)
		return;
	c->is_held |= mirror_safe_id(c->store, c->publication.topic) != INT64_MAX;
	if (!c->is_held)
		note_missing(c, version, o, cursor->seq, INT64_MAX, o->last_time_ns);
}

bool reports_end(struct client *c, int64_t after_id)
{
	struct database *d = &c->store->database;

	for (const struct topic_version *s = d->versions; (s = walk_version_from(c, s, after_id));
	     s = s->next) {
		if (!versions_fit(c, s))
			continue;
		database_select_origins(d, s, after_id, c->resumes ? ORIGINS_PARTIAL : ORIGINS_ALL,
					end_origin, &(struct ending){c, s});
		if (!after_id)
			end_gap(c, s);
	}
	return !c->is_held;
}
