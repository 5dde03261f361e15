/* SPDX-License-Identifier: Apache-2.0 */
/* The summaries that stores exchange; see summary.h. */
#include "store/replication/summary.h"

#include <inttypes.h>
#include <search.h>
#include <stdlib.h>

#include "toolkit/common/guid.h"
#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"
#include "store/replication/mirror.h"

/* Further ranges are ignored, which only makes the other store get duplicates. */
#define RANGES_MAX 262144

/* What the other store has of an origin. */
struct claim {
	struct apus_guid origin;
	int64_t removed_seq;
	struct apus_ranges settled;
};

static int compare_origins(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct apus_guid));
}

static const struct claim *find(const struct summary *s, const struct apus_guid *origin)
{
	static const struct claim nothing;
	const struct claim *const *node = tfind(origin, &s->origins, compare_origins);

	return node ? *node : &nothing;
}

/* Returns NULL without memory. */
static struct claim *enter(void **tree, const struct apus_guid *origin)
{
	struct claim **node = tfind(origin, tree, compare_origins);
	struct claim *e = node ? *node : malloc(sizeof(*e));

	if (node || !e)
		return e;
	*e = (struct claim){*origin};
	if (tsearch(e, tree, compare_origins))
		return e;
	free(e);
	return NULL;
}

static void free_claim(void *claim)
{
	apus_ranges_fini(&((struct claim *)claim)->settled);
	free(claim);
}

void summary_clear(struct summary *s)
{
	tdestroy(s->origins, free_claim);
	*s = (struct summary){.reported = s->reported};
}

void summary_fini(struct summary *s)
{
	summary_clear(s);
	tdestroy(s->reported, free_claim);
}

/* ---- sending ---- */

struct sending {
	struct database *d;
	struct feed *feed;
	const struct summary *theirs;
	struct summary unsent; /* the values that an answer has left out */
};

static void send_number(const struct sending *s, unsigned tag, const struct origin *o,
			int64_t number)
{
	if (number > 0)
		feed_note(s->feed, tag, (struct apus_sample_identity){o->guid, number},
			  tag == APUS_FEED_REMOVED || tag == MIRROR_SETTLED ? o->removed_time_ns
									    : INT64_MIN);
}

static void send_logical_times(void *user, const struct origin *o)
{
	const struct sending *s = user;

	send_number(s, MIRROR_FIRST_LOGICAL_TIME, o, o->first_logical_time);
	send_number(s, MIRROR_LAST_LOGICAL_TIME, o, o->last_logical_time);
	send_number(s, MIRROR_DEPTH, o, o->depth);
	send_number(s, MIRROR_FIRST_HASH, o, o->first_hash);
	if (origin_filled(o) != INT64_MAX)
		send_number(s, MIRROR_FILLED, o, origin_filled(o));
	for (unsigned cause = 0; cause < APUS_FEED_DOUBT_COUNT; cause++) {
		const struct doubted doubt = database_doubt(s->d, o, cause);

		if (doubt.accepted_seq || doubt.open.first)
			send_number(s, MIRROR_CAUSE, o, 1 + cause);
		send_number(s, MIRROR_ACCEPTED, o, doubt.accepted_seq);
		send_number(s, MIRROR_FROM, o, doubt.open.first);
		send_number(s, MIRROR_DOUBT, o, doubt.open.last);
	}
}

static void send_origin(void *user, const struct origin *o)
{
	const struct sending *s = user;
	struct apus_ranges own = {0};

	/* Such a record only repeats what another store has said. */
	if (!o->heard_seq)
		return;
	send_logical_times(user, o);
	send_number(s, APUS_FEED_REMOVED, o, o->removed_seq);
	database_ranges(s->d, o, &own);
	for (uint32_t i = 0; i < own.count; i++) {
		send_number(s, MIRROR_FROM, o, own.at[i].first);
		send_number(s, MIRROR_TO, o, own.at[i].last);
	}
	apus_ranges_fini(&own);
}

void summary_send(struct database *d, const struct topic_version *version, struct feed *feed)
{
	database_visit_origins(d, version, -1, send_origin, &(struct sending){d, feed});
}

void summary_send_logical_times(struct database *d, const struct topic_version *version,
				int64_t after_id, struct feed *feed)
{
	database_visit_origins(d, version, after_id, send_logical_times,
			       &(struct sending){d, feed});
}

/* ---- receiving ---- */

/* A store that never had those rows can only tell its readers that they are gone. */
static void take_removal(struct database *d, struct origin *o, const struct apus_raw_sample *note)
{
	const struct span first = database_span_above(d, o, o->removed_seq);

	if (note->seq <= o->removed_seq || (first.first_seq && first.first_seq <= note->seq))
		return;
	o->removed_seq = note->seq;
	o->removed_time_ns = note->source_time_ns;
}

/* A store that was stopped or absent hears a change late, but no store hears one early. */
static void take_earlier(int64_t *logical_time, int64_t theirs)
{
	if (theirs && (!*logical_time || theirs < *logical_time))
		*logical_time = theirs;
}

void summary_take(struct summary *s, struct database *d, const struct topic_version *version,
		  const struct apus_raw_sample *note, unsigned tag)
{
	const bool is_kept =
		(tag == MIRROR_TO || tag == APUS_FEED_REMOVED) && s->count++ < RANGES_MAX;
	struct claim *e = is_kept ? enter(&s->origins, &note->writer) : NULL;
	struct origin *o = database_edit_origin(d, version, &note->writer);

	/* Unless rows follow, the record is forgotten like that of a writer that has left. */
	if (!o->heard_seq && !o->ended_ns)
		o->ended_ns = wall_now_ns();
	switch (tag) {
	case MIRROR_FIRST_LOGICAL_TIME:
		take_earlier(&o->first_logical_time, note->seq);
		s->last_logical_time = 0;
		break;
	case MIRROR_LAST_LOGICAL_TIME:
		s->last_logical_time = note->seq;
		if (!o->heard_seq)
			raise_to(&o->last_logical_time, note->seq);
		break;
	case MIRROR_DEPTH: o->depth = o->heard_seq ? o->depth : note->seq & INT32_MAX; break;
	case APUS_FEED_REMOVED:
		if (!database_holds(d, o, note->seq))
			raise_to(&s->missed_time_ns, note->source_time_ns);
		take_removal(d, o, note);
		if (e)
			e->removed_seq = note->seq;
		break;
	case MIRROR_FIRST_HASH: o->first_hash = o->first_hash ? o->first_hash : note->seq; break;
	case MIRROR_FILLED: origin_note_filled(o, note->seq); break;
	case MIRROR_FROM: s->range.first = note->seq; break;
	case MIRROR_DIGEST_TO: s->range.last = note->seq; break;
	case MIRROR_TO:
		if (note->seq > o->heard_seq)
			raise_to(&o->last_logical_time, s->last_logical_time);
		else if (note->seq == o->heard_seq)
			take_earlier(&o->last_logical_time, s->last_logical_time);
		if (e)
			apus_ranges_add(&e->settled, s->range.first, note->seq);
		break;
	case MIRROR_CAUSE: s->cause = (uint64_t)note->seq - 1; break;
	default:
		if (tag == MIRROR_ACCEPTED && s->cause < APUS_FEED_DOUBT_COUNT)
			database_accept_doubt(d, o, (unsigned)s->cause, note->seq);
		if (tag == MIRROR_DOUBT && s->cause < APUS_FEED_DOUBT_COUNT)
			database_add_doubt(d, o, (unsigned)s->cause,
					   (struct apus_range){s->range.first, note->seq});
	}
	raise_to(&d->logical_time, s->last_logical_time);
}

/* ---- comparing ---- */

bool summary_lacks(const struct summary *s, const struct row *row)
{
	return !apus_ranges_has(&find(s, &row->sample.writer)->settled, row->sample.seq);
}

struct comparison {
	const struct summary *summary;
	struct database *d;
	int64_t start_id;
};

static void compare_origin(void *user, const struct origin *o)
{
	struct comparison *c = user;
	const struct apus_ranges *theirs = &find(c->summary, &o->guid)->settled;
	/* Values belong to no span. */
	int64_t seq = o->first_value_id ? apus_ranges_gap(theirs, 1, o->last_seq).first : 0;
	int64_t id;

	for (struct span s = {0}; !seq && (s = database_span_above(c->d, o, s.last_seq)).first_seq;)
		seq = apus_ranges_gap(theirs, s.first_seq, s.last_seq).first;
	id = seq ? database_seek(c->d, o, seq - 1, INT64_MIN) : INT64_MAX;
	c->start_id = id < c->start_id ? id : c->start_id;
}

int64_t summary_find_start(struct summary *s, struct database *d,
			   const struct topic_version *version, int64_t after_id)
{
	struct comparison c = {s, d, d->last_id};

	database_visit_origins(d, version, after_id, compare_origin, &c);
	raise_to(&c.start_id, after_id);
	return c.start_id;
}

/* ---- numbers that neither store has ---- */

static void send_gone_range(struct sending *s, const struct origin *o, struct apus_range range)
{
	if (!apus_ranges_gap(&find(s->theirs, &o->guid)->settled, range.first, range.last).first)
		return;
	send_logical_times(s, o);
	send_number(s, APUS_FEED_REMOVED, o, o->removed_seq);
	send_number(s, MIRROR_FROM, o, range.first);
	feed_note(s->feed, MIRROR_GONE, (struct apus_sample_identity){o->guid, range.last},
		  o->last_time_ns);
}

/* APUS_FEED_REMOVED and a later row show a removal by themselves. */
static void send_gone(void *user, const struct origin *o)
{
	struct sending *s = user;

	if (!apus_ranges_gap(&find(s->theirs, &o->guid)->settled, 1, o->last_seq).first)
		return;
	if (o->removed_seq && !o->depth && !database_span_above(s->d, o, o->removed_seq).first_seq)
		send_gone_range(s, o, (struct apus_range){1, o->removed_seq});
	for (struct apus_range r = {0}; (r = database_missing(s->d, o, r.last)).first;)
		send_gone_range(s, o, r);
}

void summary_send_gone(const struct summary *s, struct database *d,
		       const struct topic_version *version, struct feed *feed)
{
	database_visit_origins(d, version, 0, send_gone, &(struct sending){d, feed, s});
}

void summary_take_gone(const struct summary *s, struct database *d, struct topic_version *version,
		       const struct apus_raw_sample *note)
{
	const struct apus_range range = apus_range_of(s->range.first, note->seq);
	struct origin *o = database_edit_origin(d, version, &note->writer);

	if (range.last > o->heard_seq) {
		raise_to(&o->last_time_ns, note->source_time_ns);
		raise_to(&o->last_logical_time, s->last_logical_time);
	}
	if (range.first)
		database_add_gone(d, version, o, range);
}

/* ---- numbers that no store needs ---- */

static bool note_unsent(void *summary, const struct row *row)
{
	struct claim *e = enter(&((struct summary *)summary)->origins, &row->sample.writer);

	return e && apus_ranges_add(&e->settled, row->sample.seq, row->sample.seq);
}

static void send_settled(void *user, const struct origin *o)
{
	struct sending *s = user;
	const struct apus_ranges *unsent = &find(&s->unsent, &o->guid)->settled,
				 *theirs = &find(s->theirs, &o->guid)->settled;
	struct apus_ranges own = {0};

	if (!o->depth || o->removed_seq || database_span_above(s->d, o, 0).first_seq)
		return;
	database_ranges(s->d, o, &own);
	for (uint32_t i = 0; i < own.count; i++) {
		for (struct apus_range r = {.last = own.at[i].first - 1};
		     (r = apus_ranges_gap(unsent, r.last + 1, own.at[i].last)).first;) {
			if (!apus_ranges_gap(theirs, r.first, r.last).first)
				continue;
			send_number(s, MIRROR_FROM, o, r.first);
			send_number(s, MIRROR_SETTLED, o, r.last);
		}
	}
	apus_ranges_fini(&own);
}

void summary_send_settled(const struct summary *s, struct database *d,
			  const struct topic_version *version, int64_t last_id, struct feed *feed)
{
	struct sending sending = {d, feed, s};

	if (database_visit_other_values(d, version, last_id, note_unsent, &sending.unsent))
		database_visit_origins(d, version, -1, send_settled, &sending);
	summary_fini(&sending.unsent);
}

bool summary_is_news(const struct summary *s, struct database *d,
		     const struct topic_version *version, const struct apus_raw_sample *note,
		     unsigned tag)
{
	const struct apus_range range = apus_range_of(s->range.first, note->seq);
	const struct origin *o = database_edit_origin(d, version, &note->writer);
	struct apus_ranges own = {0};
	bool is_news;

	if (tag == MIRROR_GONE)
		return range.first && database_is_unknown(d, o, range);
	database_ranges(d, o, &own);
	is_news = o->depth && apus_ranges_gap(&own, range.first, range.last).first;
	apus_ranges_fini(&own);
	return is_news;
}

void summary_take_settled(const struct summary *s, struct database *d,
			  const struct topic_version *version, const struct apus_raw_sample *note)
{
	const struct apus_range range = apus_range_of(s->range.first, note->seq);
	struct origin *o = database_edit_origin(d, version, &note->writer);

	if (!summary_is_news(s, d, version, note, MIRROR_SETTLED))
		return;
	database_settle(o, range.first, range.last);
	raise_to(&o->heard_seq, range.last);
	raise_to(&o->removed_time_ns, note->source_time_ns);
}

/* ---- digests ---- */

static void send_digest(const struct sending *s, const struct origin *o, struct apus_range range)
{
	const int64_t digest = range.first <= range.last ? database_digest(s->d, o, range) : 0;

	if (!digest)
		return;
	send_number(s, MIRROR_FROM, o, range.first);
	send_number(s, MIRROR_DIGEST_TO, o, range.last);
	send_number(s, MIRROR_DIGEST, o, digest);
}

/* Only the writers of a stream can give one number to two samples. */
static void send_digests(void *user, const struct origin *o)
{
	const struct sending *s = user;
	const struct claim *e = find(s->theirs, &o->guid);
	struct span own = {.last_seq = e->removed_seq};

	while (apus_guid_is_stream(&o->guid) &&
	       (own = database_span_above(s->d, o, own.last_seq)).first_seq) {
		if (own.first_seq <= e->removed_seq)
			own.first_seq = e->removed_seq + 1;
		for (uint32_t i = apus_ranges_search(&e->settled, own.first_seq);
		     i < e->settled.count && e->settled.at[i].first <= own.last_seq; i++) {
			struct apus_range both = e->settled.at[i];

			raise_to(&both.first, own.first_seq);
			both.last = both.last < own.last_seq ? both.last : own.last_seq;
			send_digest(s, o, both);
		}
	}
}

void summary_send_digests(const struct summary *s, struct database *d,
			  const struct topic_version *version, int64_t after_id, struct feed *feed)
{
	database_visit_origins(d, version, after_id, send_digests, &(struct sending){d, feed, s});
}

bool summary_compare(struct summary *s, struct database *d, const struct topic_version *version,
		     const struct apus_raw_sample *note)
{
	const struct origin o = {note->writer, version->place};
	const struct apus_range range = apus_range_of(s->range.first, s->range.last);
	const int64_t own = range.first ? database_digest(d, &o, range) : 0;
	char stream[GUID_TEXT_BYTES];

	if (!own || own == note->seq || tfind(&o.guid, &s->reported, compare_origins))
		return false;
	enter(&s->reported, &o.guid);
	complain(
		"warning: %s and another store differ within numbers %" PRId64 " to %" PRId64
		" of stream %s on topic %s; compare their --print, and start the wrong one without its file",
		d->path, range.first, range.last, guid_to_text(&o.guid, stream),
		shown(version->publication.topic));
	return true;
}
