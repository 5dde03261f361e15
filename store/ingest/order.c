/* SPDX-License-Identifier: Apache-2.0 */
/* Which change of an instance is the latest, and which writer owns the instance; see store.h. */
#include "store/store.h"

#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"
#include "store/replication/mirror.h"

#include <stdckdint.h>

/* How long the histories of live writers take to reach a store that starts. */
#define HISTORY_NS (3000 * NS_PER_MS)

/* ---- writers ---- */

const struct source *keeper_next(struct store *store, const struct apus_guid *origin,
				 const struct source *after)
{
	const bool is_stream = apus_guid_is_stream(origin);
	const struct source *s = after && is_stream ? after->next : NULL;

	if (!after) {
		tap_lock(store->tap);
		s = is_stream ? tap_sources(store->tap) : tap_find(store->tap, origin);
		tap_unlock(store->tap);
	}
	while (s && is_stream && !same_guid(&s->origin, origin))
		s = s->next;
	return s;
}

static int64_t ended_ns(const struct source *s)
{
	return s->user ? ((const struct writer_state *)s->user)->ended_ns : 0;
}

bool keeper_is_live(const struct source *s)
{
	return s && ended_ns(s) == 0;
}

const struct source *keeper_find(struct store *store, const struct apus_guid *writer)
{
	const struct source *found = NULL;

	for (const struct source *s = NULL;
	     !keeper_is_live(found) && (s = keeper_next(store, writer, s));)
		if (!found || keeper_is_live(s) || ended_ns(s) > ended_ns(found))
			found = s;
	return found;
}

bool keeper_is_alive(struct store *store, const struct source *s, int64_t wall_ns)
{
	struct writer_state *w = s ? s->user : NULL;

	if (!w || w->ended_ns || s->publication.qos.lease_ns == APUS_INFINITE_NS)
		return keeper_is_live(s);
	if (wall_ns >= w->alive_wall_ns && w->alive_group != store->groups) {
		const int64_t left_ns = tap_lease_left(s);

		if (ckd_add(&w->alive_wall_ns, wall_now_ns(), left_ns)) {
			w->alive_wall_ns = 0; /* it is not matched yet */
			return true;
		}
		w->alive_group = left_ns <= 0 ? store->groups : 0;
	}
	return wall_ns < w->alive_wall_ns;
}

/* ---- ownership ---- */

/* The strength of the strongest writer of an origin; INT64_MIN if none is alive. */
static int64_t strength_of(struct store *store, const struct apus_guid *origin, int64_t wall_ns)
{
	int64_t strength = INT64_MIN;
	bool is_alive = false;

	for (const struct source *s = NULL; (s = keeper_next(store, origin, s));) {
		if (keeper_is_live(s))
			raise_to(&strength, s->publication.qos.strength);
		is_alive |= keeper_is_alive(store, s, wall_ns);
	}
	return is_alive ? strength : INT64_MIN;
}

/* The rule of a live reader (dataplane/rhc/admit.c) that requests the deadline which the owner offers. */
static bool is_standby(struct store *store, const struct source *s, const struct row *row,
		       const struct row *latest)
{
	const struct apus_guid *owner = &latest->sample.writer;
	const int64_t now_ns = row->sample.reception_time_ns,
		      held = strength_of(store, owner, now_ns);
	int64_t strength = s->publication.qos.strength;

	if (held == INT64_MIN || latest->flags & ROW_RELEASED ||
	    latest->sample.kind & APUS_UNREGISTER)
		return false;
	if (!latest->sample.kind && now_ns - latest->sample.reception_time_ns >=
					    keeper_find(store, owner)->publication.qos.deadline_ns)
		return false;
	if (apus_guid_is_stream(&s->origin))
		raise_to(&strength, strength_of(store, &s->origin, now_ns));
	return held != strength ? held > strength : memcmp(owner, &s->origin, sizeof(*owner)) < 0;
}

/* ---- the latest change ---- */

static void remove_heard(struct heard *h, uint32_t idx)
{
	memmove(&h->writers[idx], &h->writers[idx + 1], (--h->count - idx) * sizeof(h->writers[0]));
}

static void forget_writer(struct heard *h, const struct apus_guid *writer)
{
	for (uint32_t i = h->count; i > 0; i--)
		if (same_guid(&h->writers[i - 1].guid, writer))
			remove_heard(h, i - 1);
}

static bool has_left(void *store, const struct apus_guid *writer)
{
	return !keeper_is_live(keeper_find(store, writer));
}

/* Puts the writer of a change first. */
static void add_heard(struct store *store, struct heard *h, const struct topic_version *version,
		      const struct apus_raw_sample *change)
{
	/* The writer's last number is the same for many instances, which saves notes in a feed. */
	const int64_t seq = database_origin(&store->database, version, &change->writer).heard_seq;

	forget_writer(h, &change->writer);
	if (h->count == APUS_FEED_HEARD_MAX)
		remove_heard(h, heard_spare(h, has_left, store));
	memmove(&h->writers[1], &h->writers[0], h->count++ * sizeof(h->writers[0]));
	h->writers[0] = (struct apus_sample_identity){change->writer,
						      seq > change->seq ? seq : change->seq};
}

static bool has_left_before(struct store *store, const struct apus_guid *writer, int64_t wall_ns)
{
	const struct source *s = keeper_find(store, writer);

	return !s || (!keeper_is_live(s) &&
		      ((const struct writer_state *)s->user)->ended_wall_ns < wall_ns);
}

/*
 * A source time in front of the participant's creation is the application's choice, or its clock has been set.
 * Such a change counts from its arrival, unless it is in the history of a participant that is older than this run.
 */
static int64_t date_by_participant(const struct store *store, const struct apus_unseen_time *unseen,
				   const struct apus_raw_sample *change)
{
	const int64_t created_ns = unseen->first_ns + unseen->offset_ns;

	return created_ns < store->started_wall_ns &&
			       !is_clearly_before(unseen->last_ns,
						  change->reception_time_ns - unseen->offset_ns,
						  HISTORY_NS)
		       ? created_ns
		       : INT64_MAX;
}

struct departures {
	int64_t before_ns, latest_ns;
};

static void note_departure(void *departures, const struct origin *o)
{
	struct departures *d = departures;

	if (o->ended_ns && o->ended_ns <= d->before_ns)
		raise_to(&d->latest_ns, o->ended_ns);
}

/* A writer that is new to the file follows those that the store has seen to leave before it appeared. Returns when
 * the last of them left, or INT64_MIN. */
static int64_t follows_ns(struct store *store, struct writer_state *w)
{
	struct departures d = {w->appeared_wall_ns, INT64_MIN};

	if (!w->follows_wall_ns && !w->known_seq)
		database_visit_origins(&store->database, w->version, 0, note_departure, &d);
	if (!w->follows_wall_ns)
		w->follows_wall_ns = d.latest_ns;
	return w->follows_wall_ns;
}

/*
 * A live change was written when it arrived, and so shows how far its writer's clock is behind. That offset dates
 * the changes that come late. Until the first live change the participant's announcement gives it, or else the
 * clocks are taken to agree, as far as that keeps the writer behind its predecessors.
 */
void order_date(struct store *store, const struct source *s, const struct apus_raw_sample *change,
		enum apus_arrival arrival)
{
	const bool has_clock = s->unseen.first_ns != INT64_MAX;
	const int64_t time_ns = change->source_time_ns, arrived_ns = change->reception_time_ns;
	struct writer_state *w = s->user;
	int64_t wall_ns;

	w->is_past_history |=
		time_ns > s->unseen.last_ns || (!has_clock && arrival == APUS_ARRIVAL_LIVE);
	w->written_wall_ns = INT64_MAX;
	if (w->is_past_history && arrival != APUS_ARRIVAL_AWAITED) {
		if (ckd_sub(&w->offset_ns, arrived_ns, time_ns))
			w->offset_ns = 0;
	} else if (has_clock && time_ns < s->unseen.first_ns) {
		w->written_wall_ns = date_by_participant(store, &s->unseen, change);
	} else if (!ckd_add(&wall_ns, time_ns, w->offset_ns) &&
		   (!w->is_past_history || is_clearly_before(wall_ns, arrived_ns, LATE_NS))) {
		w->written_wall_ns = wall_ns;
		if (!has_clock && !w->is_past_history && wall_ns < w->appeared_wall_ns)
			raise_to(&w->written_wall_ns, follows_ns(store, w));
	}
}

/* True for a change from a time in which the store stood still. It gets those one writer after the other. */
static bool was_queued(const struct store *store, const struct apus_raw_sample *change)
{
	return change->source_time_ns > store->pause.first &&
	       change->source_time_ns < store->pause.last &&
	       change->reception_time_ns < store->pause.last + HISTORY_NS;
}

static bool has_heard(const struct heard *h, const struct apus_raw_sample *change)
{
	for (uint32_t i = 0; i < h->count; i++)
		if (same_guid(&h->writers[i].guid, &change->writer))
			return h->writers[i].seq >= change->seq;
	return false;
}

/* Negative if the origin of a logged row precedes that of the latest, positive if it follows, and otherwise 0.
 * A value may have come from a history, long after it was written. */
static int compare_logical_times(struct database *d, const struct topic_version *version,
				 const struct row *row, const struct row *latest)
{
	const struct origin own = database_origin(d, version, &row->sample.writer),
			    other = database_origin(d, version, &latest->sample.writer);

	return row->log ? (other.last_logical_time < own.first_logical_time) -
				  (own.last_logical_time < other.first_logical_time)
			: 0;
}

static void doubt_order(struct store *store, struct topic_version *version,
			const struct apus_raw_sample *a, const struct apus_raw_sample *b)
{
	doubts_raise(store, version, APUS_FEED_DOUBTS_ORDER, &a->writer,
		     (struct apus_range){a->seq, a->seq});
	doubts_raise(store, version, APUS_FEED_DOUBTS_ORDER, &b->writer,
		     (struct apus_range){b->seq, b->seq});
}

/* True if the row has the earlier source time. Warns if that contradicts what a running store has seen: one of the
 * writers was then out of reach, or has a wrong clock. */
static bool is_older_by_clock(struct store *store, struct topic_version *version,
			      const struct row *row, const struct row *latest)
{
	const int64_t own_ns = row->sample.source_time_ns, other_ns = latest->sample.source_time_ns;
	const bool is_older = own_ns < other_ns;
	/* By its clock, a writer that is new to the file has written while the store was last listening. */
	const bool was_unheard =
		is_older && own_ns / 1000 < store->started_logical_time - HISTORY_NS / 1000 &&
		database_origin(&store->database, version, &row->sample.writer).first_logical_time >
			store->started_logical_time;
	const bool is_reversed = has_heard(&latest->heard, &row->sample) &&
				 is_clearly_before(other_ns, own_ns, QUEUED_NS);

	if ((!is_reversed && !was_unheard) || (row->log && !version->publication.keyed))
		return is_older;
	doubt_order(store, version, &row->sample, &latest->sample);
	if (!version->has_warned_of_clocks) {
		complain(
			"warning: a value of topic %s is dropped for its older source time, although a store heard it later; "
			"if the clocks of the writers differ, synchronise them and write their values again",
			shown(version->publication.topic));
		version->has_warned_of_clocks = true;
		store->health.differences++;
	}
	return is_older;
}

/* Source times decide only between origins that no store has seen one after the other. */
static bool is_old_copy(struct store *store, struct topic_version *version, const struct row *row,
			const struct row *latest)
{
	const int order = compare_logical_times(&store->database, version, row, latest);

	return order ? order < 0 : is_older_by_clock(store, version, row, latest);
}

/* True if the instance's latest row, which is another origin's, is newer than this one. */
static bool is_older(struct store *store, const struct source *s, const struct row *row,
		     const struct row *latest)
{
	const struct writer_state *w = s->user;

	if (s->publication.qos.destination_order == APUS_BY_SOURCE &&
	    s->publication.qos.ownership != APUS_EXCLUSIVE &&
	    row->sample.source_time_ns != latest->sample.source_time_ns)
		return row->sample.source_time_ns < latest->sample.source_time_ns;
	/* The two stores have heard both values, in opposite orders. */
	if (!row->log && has_heard(&latest->heard, &row->sample) &&
	    has_heard(&w->replaced, &latest->sample))
		return is_older_by_clock(store, w->version, row, latest);
	if (s->is_of_store)
		return has_heard(&latest->heard, &row->sample) ||
		       (!has_heard(&w->replaced, &latest->sample) &&
			is_old_copy(store, w->version, row, latest));
	/* Another writer of a stream may bring a displaced value before the other store does. */
	if (!row->log && has_heard(&latest->heard, &row->sample))
		return !apus_guid_is_stream(&s->origin) ||
		       is_older_by_clock(store, w->version, row, latest);
	if (has_heard(&latest->heard, &row->sample))
		return true;
	if (row->log && mirror_has(store, w->version, row))
		return is_old_copy(store, w->version, row, latest);
	if (row->sample.source_time_ns >= latest->sample.source_time_ns ||
	    (s->publication.qos.ownership == APUS_EXCLUSIVE &&
	     keeper_is_live(keeper_find(store, &latest->sample.writer))))
		return false;
	if (s->publication.qos.destination_order == APUS_BY_SOURCE ||
	    was_queued(store, &row->sample))
		return true;
	/* The writer was out of reach, so the arrival says nothing. A successor with a slow clock has written later. */
	return w->written_wall_ns < latest->sample.reception_time_ns &&
	       is_older_by_clock(store, w->version, row, latest);
}

/* A writer that follows another with a clearly older sample has a wrong clock, or was out of reach. Writers that
 * run side by side have no order, and a log without keys has no last value. */
static bool goes_back(struct store *store, const struct writer_state *w, const struct row *row,
		      const struct row *latest)
{
	return is_clearly_before(row->sample.source_time_ns, latest->sample.source_time_ns,
				 QUEUED_NS) &&
	       has_left_before(store, &latest->sample.writer, w->appeared_wall_ns) &&
	       (!row->log || w->version->publication.keyed);
}

static void check_clock(struct store *store, const struct writer_state *w, const struct row *row,
			const struct row *latest)
{
	struct topic_version *version = w->version;

	if (!goes_back(store, w, row, latest))
		return;
	doubt_order(store, version, &row->sample, &latest->sample);
	if (version->has_warned_of_arrival)
		return;
	complain(
		"warning: a sample of topic %s counts as the latest despite its older source time, because it came last; "
		"if its writer was out of reach, write the current values again, and otherwise synchronise the clocks",
		shown(version->publication.topic));
	version->has_warned_of_arrival = true;
}

static void note_contest(struct writer_state *w, const struct row *row, int64_t id)
{
	if ((row->log == ROW_VALUE || (w->has_outdated && row->flags & ROW_LATE)) &&
	    (w->contested_id == 0 || id < w->contested_id))
		w->contested_id = id;
}

/* Retention may have removed the rows that a logged copy has replaced at the other store. */
static void inherit_heard(struct row *row, const struct heard *theirs)
{
	if (row->log)
		heard_extend(&row->heard, theirs);
}

bool order_row(struct store *store, const struct source *s, struct row *row)
{
	const bool is_exclusive = s->publication.qos.ownership == APUS_EXCLUSIVE;
	struct database *d = &store->database;
	struct writer_state *w = s->user;
	const struct row *latest = database_latest(d, w->version, row->instance);

	if (!latest) {
		row->heard = w->replaced;
		return true;
	}
	if (same_guid(&latest->sample.writer, &row->sample.writer)) {
		/* A log takes a number twice only in place of a damaged row. */
		if (row->log ? row->sample.seq < latest->sample.seq
			     : row->sample.seq <= latest->sample.seq) {
			row->flags |= ROW_LATE;
			return row->log;
		}
		row->heard = latest->heard;
		inherit_heard(row, &w->replaced);
		return true;
	}
	if (is_exclusive && !s->is_of_store && is_standby(store, s, row, latest)) {
		row_hide(row);
		return true;
	}
	if (!is_older(store, s, row, latest)) {
		if (!row->log && !s->is_of_store && !is_exclusive &&
		    row->sample.source_time_ns < latest->sample.source_time_ns) {
			w->contest = (struct contest){w->version,
						      {latest->sample.writer, latest->sample.seq},
						      latest->sample.source_time_ns};
			memcpy(w->contest.instance, row->instance, sizeof(row->instance));
		}
		if (!s->is_of_store && (row->log || !is_exclusive))
			check_clock(store, w, row, latest);
		row->heard = latest->heard;
		forget_writer(&row->heard, &row->sample.writer);
		add_heard(store, &row->heard, w->version, &latest->sample);
		inherit_heard(row, &w->replaced);
		note_contest(w, row, d->last_id + 1);
		return true;
	}
	row->flags |= ROW_LATE;
	row->is_out_of_order = row->log;
	if (!s->is_of_store &&
	    (w->appeared_wall_ns < store->started_wall_ns + HISTORY_NS ||
	     row->sample.source_time_ns < store->started_wall_ns ||
	     w->written_wall_ns != INT64_MAX) &&
	    compare_logical_times(d, w->version, row, latest) > 0)
		w->overtaker =
			(struct apus_sample_identity){latest->sample.writer, latest->sample.seq};
	if (w->written_wall_ns != INT64_MAX && goes_back(store, w, row, latest))
		doubts_tell_running(store, w->version, APUS_FEED_DOUBTS_ORDER);
	if (!is_exclusive &&
	    (!row->log || keeper_is_live(keeper_find(store, &row->sample.writer)))) {
		struct heard heard = latest->heard;

		add_heard(store, &heard, w->version, &row->sample);
		database_amend(d, w->version, row->instance, &heard);
		w->has_outdated |= row->log && w->written_wall_ns != INT64_MAX;
		note_contest(w, row, latest->id);
	}
	return row->log;
}
