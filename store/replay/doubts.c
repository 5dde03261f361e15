/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells readers where the store may serve a wrong order or an outdated value; see client.h.
 *
 * The running readers of a topic are told when the store finds a doubt. A later reader is told if the doubt
 * concerns a row that it gets, so the reports end with those rows.
 */
#include "store/replay/client.h"

#include "toolkit/common/session.h"

/* Writers whose clocks differ cause doubts all the time, and each report needs a round. */
#define REPEAT_NS (60000 * NS_PER_MS)
/* This doubt concerns a reader by its places, and not by its rows. */
#define NAMESAKES (1U << APUS_FEED_DOUBTS_STREAM)

/* ---- finding ---- */

void doubts_tell_running(struct store *store, struct topic_version *version,
			 enum apus_feed_doubt cause)
{
	version->new_doubts |= 1U << cause;
	store->has_new_doubts = true;
}

bool doubts_raise(struct store *store, struct topic_version *version, enum apus_feed_doubt cause,
		  const struct apus_guid *origin, struct apus_range range)
{
	if (!database_add_doubt(&store->database, &(struct origin){*origin, version->place}, cause,
				range))
		return false;
	doubts_tell_running(store, version, cause);
	return true;
}

struct cut {
	struct store *store;
	struct topic_version *version;
	int64_t time_ns, seq;
};

static bool pass_older_row(void *cut, const struct row *row)
{
	struct cut *c = cut;
	const bool is_older = row->sample.source_time_ns < c->time_ns;

	c->seq = row->sample.seq - !is_older;
	return is_older;
}

static void doubt_older_rows(void *cut, const struct origin *o)
{
	struct cut *c = cut;
	struct database *d = &c->store->database;

	if (o->depth)
		return;
	c->seq = o->last_seq;
	if (o->last_time_ns >= c->time_ns)
		database_visit_block(d, o, 0, database_seek(d, o, 0, c->time_ns), pass_older_row,
				     c);
	doubts_raise(c->store, c->version, APUS_FEED_DOUBTS_VALUE, &o->guid,
		     (struct apus_range){database_span_above(d, o, 0).first_seq, c->seq});
}

void doubts_raise_before(struct store *store, struct topic_version *version, int64_t time_ns)
{
	database_visit_origins(&store->database, version, 0, doubt_older_rows,
			       &(struct cut){store, version, time_ns});
}

static void doubt_values(void *database, const struct origin *o)
{
	if (o->first_value_id)
		database_add_doubt(database, o, APUS_FEED_DOUBTS_KEY,
				   (struct apus_range){1, o->last_seq});
}

void doubts_add_to_values(struct database *d, const struct topic_version *version)
{
	database_visit_origins(d, version, 0, doubt_values, d);
}

/* ---- telling ---- */

/* A stream of which retention has left nothing hides no sample. */
static void find_namesake(void *client, const struct origin *o)
{
	struct client *c = client;
	struct database *d = &c->store->database;

	if (o->last_seq <= o->removed_seq ||
	    !database_doubt(d, o, APUS_FEED_DOUBTS_STREAM).open.first)
		return;
	for (const struct topic_version *s = d->versions;
	     s && !((c->owed_doubts | c->told_doubts) & NAMESAKES); s = s->next)
		if (s->place != o->place && versions_fit(c, s) && database_has_namesake(d, s, o))
			c->owed_doubts |= NAMESAKES;
}

static void check_namesakes(struct client *c, const struct topic_version *version)
{
	if (versions_fit(c, version))
		database_visit_origins(&c->store->database, version, 0, find_namesake, c);
}

bool doubts_take_news(struct client *c)
{
	const unsigned before = c->owed_doubts;

	if (session_now_ns() >= c->doubts_due_ns)
		c->told_doubts = 0;
	for (const struct topic_version *s = c->store->database.versions; s; s = s->next) {
		if (!s->new_doubts || !c->takes_identities || c->repairs || !versions_fit(c, s))
			continue;
		c->owed_doubts |= s->new_doubts & ~c->told_doubts & ~NAMESAKES;
		if (s->new_doubts & NAMESAKES)
			check_namesakes(c, s);
	}
	return c->owed_doubts != before;
}

void doubts_flush(struct client *c)
{
	/* A search only finds out whether a feed is needed. */
	const bool is_search = c->phase == SEARCHING;

	if (!c->owed_doubts || !c->takes_identities || !(is_search || c->has_asked))
		return;
	feed_note(&c->feed, APUS_FEED_DOUBTS, (struct apus_sample_identity){.seq = c->owed_doubts},
		  INT64_MIN);
	if (is_search)
		return;
	c->told_doubts |= c->owed_doubts;
	c->owed_doubts = 0;
	c->doubts_due_ns = session_deadline(REPEAT_NS);
}

void doubts_tell(struct client *c, enum apus_feed_doubt cause)
{
	c->owed_doubts |= 1U << cause & ~c->told_doubts;
	doubts_flush(c);
}

/* A reader of the whole history cares for the order of all rows, and any other only for the latest. */
static bool concerns(const struct client *c, const struct topic_version *version,
		     const struct row *row, enum apus_feed_doubt cause, struct apus_range range)
{
	struct database *d = &c->store->database;

	/* Only release 0.5 has noted races. */
	if (cause == APUS_FEED_DOUBTS_RACE)
		return false;
	if (cause == APUS_FEED_DOUBTS_DEPTH)
		return c->keeps_all && !row->log && !c->store->depth;
	if (row->log &&
	    ((cause == APUS_FEED_DOUBTS_ORDER && c->keeps_all) || cause == APUS_FEED_DOUBTS_KEY))
		return true;
	if (row->sample.seq < range.first || !database_is_latest(d, version, row))
		return false;
	return cause == APUS_FEED_DOUBTS_ORDER || !(row->sample.kind & APUS_DISPOSE);
}

/* True if a reader resumes behind a clearly newer change of a late row's instance. */
static bool has_successor(const struct client *c, const struct topic_version *version,
			  const struct row *row)
{
	const struct row *latest =
		c->resumes && row->flags & ROW_LATE && version->publication.keyed
			? database_latest(&c->store->database, version, row->instance)
			: NULL;

	return latest && !same_guid(&latest->sample.writer, &row->sample.writer) &&
	       is_clearly_before(row->sample.source_time_ns, latest->sample.source_time_ns,
				 QUEUED_NS) &&
	       received_has(c, &latest->sample.writer, latest->sample.seq);
}

void doubts_check_row(struct client *c, const struct topic_version *version, const struct row *row)
{
	struct database *d = &c->store->database;
	struct cursor *cursor = d->doubts.all ? walk_cursor(c, &row->sample.writer) : NULL;
	bool is_done = true;

	if (has_successor(c, version, row))
		doubts_tell(c, APUS_FEED_DOUBTS_ORDER);
	if (!cursor || cursor->doubts_revision == d->doubts.revision)
		return;
	for (unsigned cause = 0; cause < APUS_FEED_DOUBT_COUNT; cause++) {
		const struct apus_range range =
			database_doubt(d, &(struct origin){cursor->origin, version->place}, cause)
				.open;

		if (!range.first || (cursor->told_doubts | NAMESAKES) >> cause & 1)
			continue;
		if (row->sample.seq <= range.last && concerns(c, version, row, cause, range)) {
			cursor->told_doubts |= 1U << cause;
			c->owed_doubts |= 1U << cause;
		} else if (row->sample.seq < range.last || !row->log) {
			is_done = false;
		}
	}
	if (is_done)
		cursor->doubts_revision = d->doubts.revision;
	doubts_flush(c);
}

struct held {
	struct client *client;
	const struct topic_version *version;
};

static bool check_value(void *held, const struct row *row)
{
	const struct held *h = held;

	doubts_check_row(h->client, h->version, row);
	return true;
}

static void check_origin(void *held, const struct origin *o)
{
	const struct held *h = held;
	struct client *c = h->client;
	struct database *d = &c->store->database;
	const int64_t doubted_seq = database_doubt(d, o, APUS_FEED_DOUBTS_ORDER).open.last;
	bool has_doubt = false;

	if (!o->depth && doubted_seq > o->removed_seq && !received_has(c, &o->guid, doubted_seq) &&
	    (!c->resumes || o->last_time_ns >= c->request->time_ns))
		doubts_tell(c, APUS_FEED_DOUBTS_ORDER);
	for (unsigned cause = 0; cause < APUS_FEED_DOUBT_COUNT; cause++)
		has_doubt |= database_doubt(d, o, cause).open.first > 0;
	if (has_doubt && c->resumes && o->first_value_id && walk_requested(c, &o->guid))
		database_visit_values(d, h->version, o->first_value_id - 1, o->last_id, check_value,
				      held);
}

void doubts_check_start(struct client *c)
{
	struct database *d = &c->store->database;

	if (!d->doubts.all || c->repairs)
		return;
	for (const struct topic_version *s = d->versions; (s = walk_version_from(c, s, 0));
	     s = s->next) {
		check_namesakes(c, s);
		if (c->keeps_all)
			database_visit_origins(d, s, 0, check_origin, &(struct held){c, s});
	}
	doubts_flush(c);
}

static void check_writer(void *client, const struct origin *o)
{
	struct client *c = client;

	if (database_doubt(&c->store->database, o, APUS_FEED_DOUBTS_WRITER).open.first &&
	    keeper_is_live(keeper_find(c->store, &o->guid)))
		c->owed_doubts |= 1U << APUS_FEED_DOUBTS_WRITER;
}

/* The walk of a KEEP_LAST reader leaves out the versions that it cannot read. */
static void check_versions(struct client *c)
{
	struct database *d = &c->store->database;

	for (const struct topic_version *s = c->version->first_of_topic; s; s = s->next_of_topic)
		if (versions_concern(c, s) && !client_suits(c, s) &&
		    database_next_id(d, s, 0) != INT64_MAX)
			doubts_tell(c, APUS_FEED_DOUBTS_VERSION);
}

void doubts_check_writers(struct client *c)
{
	struct database *d = &c->store->database;

	if (!c->keeps_all && !c->is_notice && !c->round.from_ns && versions_fit(c, c->version))
		check_versions(c);
	if (d->doubts.all && !c->round.after_id && !c->round.repeats && !c->is_notice)
		database_visit_origins(d, c->version, -1, check_writer, c);
	doubts_flush(c);
}
