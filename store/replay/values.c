/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What an ordinary durable reader gets in one round; see client.h.
 *
 * A reader that takes identities gets the rows of every writer that has left, except for those that it has.
 * It also gets the values that have replaced another writer's, to put live writers in order. Any other
 * reader gets only the instances whose latest writer was gone, or already silent, when it joined.
 *
 * Another vendor's live writer may leave its history to a store, so the first kind of reader gets its rows too.
 * The other kind gets them if the writer is known to keep none.
 */
#include "store/replay/client.h"

#include "store/replication/mirror.h"
#include "toolkit/common/session.h"

/* True if an unregister has taken the place of a value in the history of its live writer. */
static bool is_displaced(const struct row *row, const struct source *own)
{
	return row->flags & ROW_RELEASED && !row->log && keeper_is_live(own) &&
	       own->publication.qos.history == APUS_KEEP_LAST && own->publication.qos.depth == 1;
}

/* True for a live writer that sends its history to a new reader. */
static bool offers_history(const struct source *s)
{
	return keeper_is_live(s) && s->is_of_apus;
}

/* Interop: Cyclone DDS 0.10.2 keeps no history for a TRANSIENT or PERSISTENT writer. Returns true if a reader that
 * cannot drop duplicates has joined such a writer after the latest change of an instance. */
static bool has_missed(const struct client *c, const struct row *latest, const struct source *s)
{
	return keeper_is_live(s) && s->is_of_cyclone && c->round.from_ns == 0 &&
	       wall_now_ns() - latest->sample.reception_time_ns > session_now_ns() - c->joined_ns;
}

/* True if the reader can count on a live writer for a row. A stream's writer may have left it out. */
static bool sends_itself(const struct client *c, const struct row *row, const struct source *own)
{
	const struct writer_state *w = own ? own->user : NULL;

	if (!row->log && apus_guid_is_stream(&row->sample.writer) &&
	    !(w && w->first_seq <= row->sample.seq && row->sample.seq <= w->last.seq))
		return false;
	return !c->round.is_whole && !is_displaced(row, own) && offers_history(own) &&
	       keeper_is_alive(c->store, own, wall_now_ns());
}

static bool is_owed_by_identity(const struct client *c, const struct row *row,
				const struct source *own)
{
	if (!own || c->round.is_whole || (keeper_is_live(own) && !sends_itself(c, row, own)) ||
	    (row->heard.count && (!row->log || row->sample.kind & APUS_DISPOSE) &&
	     c->requested.ownership != APUS_EXCLUSIVE))
		return true;
	/* The stream's only writer may be frozen or dead, and a new reader waits for no lease. */
	if (row->log && c->round.from_ns == 0 && apus_guid_is_stream(&row->sample.writer))
		return true;
	return !keeper_is_live(own) &&
	       ((const struct writer_state *)own->user)->ended_ns > c->round.from_ns;
}

static bool is_owed_by_time(const struct client *c, const struct row *row, const struct row *latest,
			    const struct source *own)
{
	const struct source *last = keeper_find(c->store, &latest->sample.writer);
	const struct writer_state *w = last ? last->user : NULL;

	if (row->sample.kind & APUS_DISPOSE || (keeper_is_live(own) && !has_missed(c, latest, own)))
		return false;
	if (keeper_is_live(last))
		return has_missed(c, latest, last);
	if (!w)
		return c->round.from_ns == 0; /* it left long ago */
	return w->ended_ns > c->round.from_ns && w->ended_ns <= c->round.to_ns &&
	       w->silent_ns <= c->joined_ns;
}

/* A reliable reader would take any row of a stream's log that is left out for a hole. */
static bool is_of_whole_stream(const struct client *c, const struct row *row)
{
	return row->log && c->takes_identities && c->requested.reliability == APUS_RELIABLE &&
	       apus_guid_is_stream(&row->sample.writer);
}

static bool has_live_writer(const struct client *c, const struct heard *heard)
{
	for (uint32_t i = 0; i < heard->count; i++)
		if (keeper_is_live(keeper_find(c->store, &heard->writers[i].guid)))
			return true;
	return false;
}

/* True if a KEEP_LAST reader has a row, and may get or have got the one before it afterwards. */
static bool may_have_swapped(const struct client *c, const struct row *row)
{
	const struct apus_sample_identity *old = row->heard.writers;

	return c->requested.history != APUS_KEEP_ALL && !apus_guid_is_stream(&old->guid) &&
	       !apus_guid_is_stream(&row->sample.writer) &&
	       received_has(c, &row->sample.writer, row->sample.seq) &&
	       !(received_has(c, &old->guid, old->seq) &&
		 received_came_after(c, &row->sample.writer, &old->guid));
}

/* True if a row that the reader has comes again, because it replaces what another writer may yet send. */
static bool restores_order(const struct client *c, const struct topic_version *version,
			   const struct row *row)
{
	if (!row->heard.count || !row->log)
		return row->heard.count;
	if ((c->round.from_ns && !c->round.is_whole && !c->has_met_outdated) ||
	    !(has_live_writer(c, &row->heard) || may_have_swapped(c, row)) ||
	    (c->keeps_all && (!(row->sample.kind & APUS_DISPOSE) || is_of_whole_stream(c, row))))
		return false;
	return database_is_latest(&c->store->database, version, row);
}

/* True if the stores heard a row's origin at about the time that its clock says. */
static bool fits_logical_times(struct database *d, const struct topic_version *version,
			       const struct row *row)
{
	const struct origin o = database_origin(d, version, &row->sample.writer);
	const int64_t time_us = row->sample.source_time_ns / 1000;

	return time_us + DISCOVERY_NS / 1000 >= o.first_logical_time &&
	       time_us - DISCOVERY_NS / 1000 <= o.last_logical_time;
}

/* An instance is served from its last dispose on. Only a log spans the versions of a topic. */
static bool is_owed(const struct client *c, const struct topic_version *version,
		    const struct row *row, const struct source *own)
{
	struct database *d = &c->store->database;
	const bool is_logged = row->log && c->keeps_all;
	const struct row *latest;

	/* The histories of live writers reach a KEEP_LAST reader in any order. */
	if (row->log && c->takes_identities && c->requested.history != APUS_KEEP_ALL &&
	    c->requested.ownership != APUS_EXCLUSIVE && restores_order(c, version, row))
		return true;
	if ((c->takes_identities ? !is_owed_by_identity(c, row, own)
				 : keeper_is_live(own) && !own->is_of_cyclone) ||
	    (received_has(c, &row->sample.writer, row->sample.seq) &&
	     !restores_order(c, version, row)))
		return false;
	if (is_of_whole_stream(c, row))
		return true;
	if ((row->sample.key_only && !(row->sample.kind & APUS_DISPOSE)) ||
	    (row->flags & ROW_LATE && c->requested.history != APUS_KEEP_ALL))
		return false;
	/* These rows overtake the writer's own history, which hides nothing. A search has yet to ask the reader. */
	if (is_logged && (c->was_asked || c->phase == SEARCHING) && offers_history(own))
		return true;
	latest = database_latest(d, version, row->instance);
	/* Only source times could place a late row in front of a dispose, and a clock may be wrong. */
	if (is_logged && row->flags & ROW_LATE && !row->sample.kind && latest &&
	    !latest->sample.kind)
		return !database_is_disposed(d, version, row) ||
		       !fits_logical_times(d, version, row) ||
		       !fits_logical_times(d, version, latest);
	return latest &&
	       (latest->version == row->version ||
		(row->log && c->requested.history == APUS_KEEP_ALL)) &&
	       (c->takes_identities || is_owed_by_time(c, row, latest, own)) &&
	       (latest->id == row->id || !database_is_disposed(d, version, row));
}

/* A live writer repeats its own values, but it may die first. The reader drops the second copy. */
static bool is_repeated(const struct client *c, const struct row *row)
{
	if (row->sample.key_only || row->sample.kind & APUS_DISPOSE ||
	    !added_selects(c->keys, &row->sample))
		return false;
	return database_is_latest(&c->store->database, c->version, row);
}

static void send_heard(struct client *c, const struct heard *heard)
{
	for (uint32_t i = 0; i < heard->count; i++) {
		const struct apus_sample_identity *id = &heard->writers[i];

		if (id->seq != c->heard.writers[i].seq ||
		    memcmp(&id->guid, &c->heard.writers[i].guid, sizeof(id->guid)) != 0)
			feed_note(&c->feed, APUS_FEED_HEARD + i, *id, INT64_MIN);
		c->heard.writers[i] = *id;
	}
}

/* True if the reader has a value, and no older one has come after it or is about to. */
static bool is_in_order(const struct client *c, const struct row *row,
			const struct apus_sample_identity *heard)
{
	const struct source *s = keeper_find(c->store, &heard->guid);

	/* A KEEP_ALL reader takes the whole of a stream, also behind the value that has replaced it. */
	if (c->keeps_all && apus_guid_is_stream(&heard->guid) &&
	    !received_has(c, &heard->guid, heard->seq) &&
	    !database_origin(&c->store->database, c->version, &heard->guid).depth)
		return false;
	return received_came_after(c, &row->sample.writer, &heard->guid) &&
	       (received_has(c, &heard->guid, heard->seq) || !s ||
		(!keeper_is_live(s) &&
		 ((const struct writer_state *)s->user)->ended_ns < c->joined_ns));
}

static bool add_replacement(struct client *c, const struct apus_raw_sample *value,
			    const struct apus_sample_identity *heard)
{
	struct replacement *r = c->replacements, *end = r + c->replacement_count;

	while (r < end && !(same_guid(&r->first.guid, &value->writer) && r->last_seq < value->seq &&
			    same_guid(&r->heard.guid, &heard->guid) && r->heard.seq == heard->seq))
		r++;
	if (r == c->replacements + REPLACEMENTS_MAX)
		return false;
	if (r == end)
		c->replacements[c->replacement_count++] =
			(struct replacement){{value->writer, value->seq}, *heard};
	r->last_seq = value->seq;
	return true;
}

/* True if a note can stand for a value that the reader has. The reader needs it in case the other writer
 * returns with its history. A reader may have passed a tombstone's number without getting it. */
static bool is_noted(struct client *c, const struct row *row)
{
	bool fits = !row->log && !(row->flags & ROW_TOMBSTONE) && c->phase != SEARCHING &&
		    received_has(c, &row->sample.writer, row->sample.seq);

	for (uint32_t i = 0; fits && i < row->heard.count; i++)
		fits = is_in_order(c, row, &row->heard.writers[i]);
	for (uint32_t i = row->heard.count; fits && i > 0; i--)
		fits = add_replacement(c, &row->sample, &row->heard.writers[i - 1]);
	return fits;
}

/* The notes come last, since a range may span a value that a row of this round has yet to correct. */
static void send_replacements(struct client *c)
{
	for (const struct replacement *r = c->replacements; c->replacement_count;
	     c->replacement_count--, r++) {
		send_heard(c, &(struct heard){1, {r->heard}});
		feed_note(&c->feed, APUS_FEED_OPERAND, r->first, INT64_MIN);
		feed_note(&c->feed, APUS_FEED_REPLACES,
			  (struct apus_sample_identity){r->first.guid, r->last_seq}, INT64_MIN);
	}
}

static bool send_row(struct client *c, const struct topic_version *version, const struct row *row,
		     const struct source *own)
{
	struct queued item = {row->sample};

	if (row->flags & ROW_STANDBY ||
	    (c->round.repeats ? !is_repeated(c, row)
			      : !is_owed(c, version, row, own) || is_noted(c, row)))
		return true;
	if (!is_of_whole_stream(c, row))
		item.sample.kind &= APUS_DISPOSE;
	if (c->takes_identities) {
		item.sample.kind |= is_displaced(row, own) ? APUS_UNREGISTER : 0;
		send_heard(c, &row->heard);
		item.detail = APUS_FEED_VALUE + row->heard.count +
			      (row->log ? APUS_FEED_FLAG_EVENT : 0) +
			      (sends_itself(c, row, own) ? APUS_FEED_FLAG_LIVE : 0);
	}
	/* A KEEP_LAST reader drops an event that it has, but orders a value among the other writers'. */
	if (row->log && c->was_asked && !c->round.repeats &&
	    c->requested.history != APUS_KEEP_ALL && restores_order(c, version, row)) {
		if (!received_has(c, &row->sample.writer, row->sample.seq))
			queue_push(&c->feed.outbox, &item);
		item.detail -= APUS_FEED_FLAG_EVENT;
	}
	queue_push(&c->feed.outbox, &item);
	/* The row is chosen again once the feed is matched, because a writer may replace it meanwhile. */
	return c->phase != SEARCHING;
}

static bool add_row(struct client *c, const struct topic_version *version, const struct row *row,
		    const struct cursor *)
{
	const struct source *own = keeper_find(c->store, &row->sample.writer);

	if (!reports_row(c, version, row))
		return c->phase != SEARCHING || !c->skipped.first;
	if (row->log && c->keeps_all && !offers_history(own) && is_owed_by_identity(c, row, own))
		reports_cover(c, row);
	return send_row(c, version, row, own);
}

/* A removed value comes only where the reader may get an older one. A stream's range also has the
 * numbers that the reader has passed, so it does not say whether the reader has the value. */
static bool needs_tombstone(const struct client *c, const struct topic_version *version,
			    const struct row *row)
{
	struct database *d = &c->store->database;
	const bool has_it = c->keeps_all && !apus_guid_is_stream(&row->sample.writer) &&
			    received_has(c, &row->sample.writer, row->sample.seq);

	if (row->sample.kind & APUS_DISPOSE)
		return true;
	for (uint32_t i = 0; i < row->heard.count; i++) {
		const struct apus_sample_identity *old = &row->heard.writers[i];

		if (keeper_is_live(keeper_find(c->store, &old->guid))
			    ? !has_it || !received_has(c, &old->guid, old->seq)
			    : !has_it && database_topic_origin(d, version, &old->guid).depth)
			return true;
	}
	return !has_it && database_is_logged(d, version, row->instance);
}

static bool add_tombstone(void *client, const struct row *row)
{
	struct client *c = client;
	const struct topic_version *version =
		database_find_version(&c->store->database, row->version);

	if (version && walk_version_from(c, version, -1) == version && versions_fit(c, version) &&
	    needs_tombstone(c, version, row)) {
		struct row shown = *row;

		doubts_check_row(c, version, row);
		siblings_apply(c, version, &shown);
		if (!send_row(c, version, &shown, keeper_find(c->store, &row->sample.writer)))
			return false;
	}
	c->tombstone_id = row->id;
	return ++c->tombstone_count % intake_step_rows(c->store) &&
	       c->feed.outbox.buffer.bytes < STEP_BYTES;
}

/* Tombstones follow the rows, because the file may have what they replace. Returns true if none is left. */
static bool add_tombstones(struct client *c)
{
	raise_to(&c->tombstone_id, c->round.after_id);
	return !c->takes_identities ||
	       database_visit_tombstones(&c->store->database, c->version,
					 (struct apus_range){c->tombstone_id + 1, c->round.last_id},
					 true, add_tombstone, c);
}

/* The rows that a round is to send. */
struct extent {
	struct store *store;
	struct origin live; /* the first that it leaves out; heard_seq 0: none */
	int64_t last_other_id, last_other_logical_time;
};

static void extend(void *extent, const struct origin *o)
{
	struct extent *e = extent;
	const bool is_left_out = !o->depth && !apus_guid_is_stream(&o->guid) &&
				 offers_history(keeper_find(e->store, &o->guid));

	if (is_left_out && (!e->live.heard_seq || same_guid(&e->live.guid, &o->guid))) {
		e->live = *o;
		return;
	}
	raise_to(&e->last_other_id, is_left_out ? INT64_MAX : o->last_id);
	raise_to(&e->last_other_logical_time, o->first_logical_time);
}

/* True if a first round would put newer samples in front of those that it leaves to a live writer. */
static bool would_overtake(const struct client *c)
{
	struct database *d = &c->store->database;
	struct extent e = {c->store};

	if (c->round.from_ns || !c->keeps_all || !c->was_asked || c->requested.coherent_access)
		return false;
	for (const struct topic_version *s = d->versions; (s = walk_version_from(c, s, 0));
	     s = s->next)
		database_visit_origins(d, s, 0, extend, &e);
	return e.live.heard_seq && (e.live.first_id < e.last_other_id ||
				    e.live.first_logical_time < e.last_other_logical_time);
}

struct latest_origins {
	struct origin at[2];
	size_t count;
};

static void list_latest(void *latest, const struct origin *o)
{
	struct latest_origins *l = latest;

	l->at[l->count++] = *o;
}

/* A stream that has begun since the reader joined comes from its writer, and the reader asks for any hole. The
 * round therefore ends in front of that stream, unless another origin has written since. */
static void leave_out_new_stream(struct client *c)
{
	struct latest_origins l = {0};
	const struct source *own;
	const struct writer_state *w;

	if (!c->round.is_whole || !c->round.from_ns || !c->was_asked ||
	    c->version->first_of_topic->next_of_topic)
		return;
	database_visit_latest(&c->store->database, c->version, 0, 2, list_latest, &l);
	own = apus_guid_is_stream(&l.at[0].guid) && !l.at[0].depth
		      ? keeper_find(c->store, &l.at[0].guid)
		      : NULL;
	w = keeper_is_live(own) ? own->user : NULL;
	if (w && !w->known_seq && w->first_seq == 1 && w->last.seq == l.at[0].heard_seq &&
	    wall_now_ns() - w->appeared_wall_ns < session_now_ns() - c->joined_ns &&
	    l.at[1].last_id < l.at[0].first_id && l.at[0].first_id <= c->round.last_id)
		c->round.last_id = l.at[0].first_id - 1;
}

/* Sets c->is_held while the reader's answer is awaited. */
static void begin_feed(struct client *c)
{
	c->is_held = !received_update(c);
	if (c->is_held)
		return;
	reports_begin(c);
	leave_out_new_stream(c);
	if (!c->round.is_whole && would_overtake(c)) {
		c->round.is_whole = true;
		c->after_id = c->round.after_id;
	}
	if (!c->round.from_ns)
		doubts_check_start(c);
	reports_horizon(c);
	unsent_tell(c, c->round.after_id);
	/* The cursors begin anew, behind what the reader has. */
	walk_reset(c, c->after_id);
	c->removed_rows = c->store->database.removed_rows;
	c->forgotten_rows = c->store->database.forgotten_rows;
}

static void end_feed(struct client *c)
{
	unsent_end_round(c);
	/* The number 0 ends a round. Without it, the reader reports that its store has left too early. */
	if (c->was_asked && c->keeps_all)
		feed_note(&c->feed, APUS_FEED_OPERAND, (struct apus_sample_identity){0}, INT64_MIN);
}

bool values_fill(struct client *c)
{
	const struct database *d = &c->store->database;
	const bool reports = c->phase != SEARCHING && !c->round.repeats;
	bool is_done;

	/* A store that this one has just met may know that a value has been disposed of. */
	c->is_held = mirror_safe_id(c->store, c->publication.topic) == 0;
	if (c->is_held)
		return false;
	if (reports && !c->has_asked) {
		begin_feed(c);
		return false; /* a commit may be waiting */
	}
	if (reports &&
	    (c->removed_rows != d->removed_rows || c->forgotten_rows != d->forgotten_rows)) {
		reports_removals(c);
		unsent_tell(c, c->after_id);
	}
	c->removed_rows = d->removed_rows;
	c->forgotten_rows = d->forgotten_rows;
	is_done = walk_step(c, c->round.last_id, add_row);
	reports_flush(c);
	is_done = is_done && add_tombstones(c);
	if (is_done) {
		send_replacements(c);
		doubts_check_writers(c);
	}
	if (!is_done || !(c->round.repeats || reports_end(c, c->round.after_id)))
		return false;
	if (c->phase == SEARCHING)
		unsent_tell(c, c->round.after_id);
	else
		end_feed(c);
	return true;
}
