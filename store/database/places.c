/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds an instance in the other places of its topic; see database.h.
 *
 * Intake keeps the places apart, because a reader may match any subset of them. Feeds and retention compare them
 * instead. Most keys are in one place only, so a Bloom filter spares them a lookup in each of the others.
 */
#include "store/database/sql.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#define FILTER_WORDS (1 << 18)
/* Logical times that are closer than this may show only in which order a store has fetched two histories. */
#define LOGICAL_TIME_MARGIN_US 1000000

struct key_filter {
	int64_t room; /* after so many new keys it begins again, without those that have gone */
	uint64_t words[FILTER_WORDS];
};

/* ---- the filter ---- */

/* The words of one key are adjacent. */
static uint64_t *word_of(struct key_filter *f, int64_t place, uint64_t hash)
{
	return &f->words[((hash >> 32) + (uint64_t)place) % FILTER_WORDS];
}

static uint64_t bits_of(uint64_t hash)
{
	uint64_t bits = 0;

	for (unsigned shift = 0; shift < 24; shift += 6)
		bits |= UINT64_C(1) << (hash >> shift) % 64;
	return bits;
}

void places_add_key(struct database *d, int64_t place, const uint8_t *key)
{
	uint64_t hash;

	if (!d->key_filter)
		return;
	hash = XXH3_64bits(key, APUS_KEY_HASH_BYTES);
	*word_of(d->key_filter, place, hash) |= bits_of(hash);
	d->key_filter->room--;
}

static bool renew_filter(struct database *d)
{
	free(d->key_filter);
	d->key_filter = sql_allocate(d, sizeof(*d->key_filter));
	if (!d->key_filter)
		return false;
	for (struct topic_version *s = d->versions; s; s = s->next)
		s->is_in_filter = false;
	instances_add_keys(d);
	d->key_filter->room = INT64_C(2) * FILTER_WORDS;
	return true;
}

/* Each key that is read puts the next renewal off by one. */
static void load_keys(struct database *d, struct topic_version *version)
{
	static const char sql[] = "SELECT instance FROM samples WHERE place = ?1 UNION ALL"
				  " SELECT instance FROM instances WHERE place = ?1";
	uint8_t key[APUS_KEY_HASH_BYTES];

	for (sqlite3_stmt *s = STATEMENT(d, sql, version->place); sql_next(d, s);) {
		sql_read_id(s, 0, key);
		places_add_key(d, version->place, key);
		d->key_filter->room += 2;
	}
	for (struct topic_version *s = version->first_of_topic; s; s = s->next_of_topic)
		s->is_in_filter |= s->place == version->place;
}

static bool may_have(struct database *d, struct topic_version *version, uint64_t hash)
{
	if ((!d->key_filter || d->key_filter->room < 0) && !renew_filter(d))
		return false;
	if (!version->is_in_filter)
		load_keys(d, version);
	return !(bits_of(hash) & ~*word_of(d->key_filter, version->place, hash));
}

/* ---- places ---- */

/* Rows come in runs of one version, so the other version remembers the last comparison. */
bool database_reaches(const struct topic_version *own, struct topic_version *other,
		      enum reach reach)
{
	if (other->compared_place != own->place) {
		other->compared_place = own->place;
		other->is_comparable =
			other->place != own->place &&
			strcmp(other->publication.type_name, own->publication.type_name) == 0;
		other->is_apart = !publication_meets(&own->publication, &other->publication) &&
				  !publication_same_place(&own->publication, &other->publication);
	}
	return other->is_comparable && (!other->is_apart || reach == REACH_ALL ||
					(reach == REACH_VALUES && other->last_value_id));
}

bool places_are_in_reach(const struct topic_version *version, enum reach reach)
{
	struct topic_version *s = version->first_of_topic;

	while (s && !database_reaches(version, s, reach))
		s = s->next_of_topic;
	return s;
}

struct origin database_topic_origin(struct database *d, const struct topic_version *version,
				    const struct apus_guid *guid)
{
	const struct origin own = database_origin(d, version, guid);
	struct origin o = own;

	for (const struct topic_version *s = version->first_of_topic; s && !o.heard_seq;
	     s = s->next_of_topic)
		if (s->place != version->place)
			o = database_origin(d, s, guid);
	return o.heard_seq ? o : own;
}

bool database_has_stranger(struct database *d, const struct topic_version *version,
			   const struct heard *heard)
{
	for (uint32_t i = 0; i < heard->count; i++)
		if (!database_origin(d, version, &heard->writers[i].guid).first_logical_time)
			return true;
	return false;
}

bool database_has_namesake(struct database *d, const struct topic_version *version,
			   const struct origin *stream)
{
	const int64_t hash = database_origin(d, version, &stream->guid).first_hash;

	return hash && hash != stream->first_hash;
}

int64_t database_heard_elsewhere(struct database *d, const struct publication *publication,
				 int64_t place, const struct apus_guid *origin)
{
	int64_t seq = 0;

	for (const struct topic_version *s = d->versions; s; s = s->next)
		if (s->place != place &&
		    strcmp(s->publication.type_name, publication->type_name) == 0 &&
		    (publication_meets(&s->publication, publication) ||
		     publication_same_place(&s->publication, publication)))
			raise_to(&seq, database_origin(d, s, origin).heard_seq);
	return seq;
}

/* ---- siblings ---- */

/* The writers of a stream may have different partitions. A dispose follows a value with the same source time. */
static bool is_before(const struct apus_raw_sample *a, const struct apus_raw_sample *b)
{
	if (same_guid(&a->writer, &b->writer))
		return a->seq < b->seq;
	return a->source_time_ns != b->source_time_ns ? a->source_time_ns < b->source_time_ns
						      : b->kind & ~a->kind & APUS_DISPOSE;
}

/* False if the stores have heard the two origins in the opposite order. */
static bool may_precede(const struct origin *earlier, const struct origin *later)
{
	return earlier->first_logical_time - LOGICAL_TIME_MARGIN_US <= later->last_logical_time ||
	       same_guid(&earlier->guid, &later->guid);
}

static bool may_own(const struct topic_version *version, const struct origin *o)
{
	return version->publication.qos.ownership == APUS_EXCLUSIVE && !o->ended_ns;
}

static void note_earlier(struct database *d, struct siblings *all, const struct origin *own,
			 const struct topic_version *version, const struct row *sibling)
{
	const struct apus_raw_sample *c = &sibling->sample;
	const struct origin o = database_origin(d, version, &c->writer);

	all->has_older_value |= !(c->kind & APUS_DISPOSE) &&
				(c->seq > o.removed_seq || sibling->flags & ROW_TOMBSTONE);
	if (may_own(version, &o))
		return;
	if (!may_precede(&o, own)) {
		all->is_doubtful = true;
		return;
	}
	heard_append(&all->replaced, (struct apus_sample_identity){c->writer, c->seq});
	heard_extend(&all->replaced, &sibling->heard);
}

static void check_later(struct database *d, struct siblings *all,
			const struct topic_version *version, const struct row *row)
{
	const struct origin own = database_origin(d, version, &row->sample.writer),
			    other = database_origin(d, database_find_version(d, all->later.version),
						    &all->later.sample.writer);

	all->is_doubtful |=
		!may_precede(&own, &other) && (!all->is_apart || row->sample.kind & APUS_DISPOSE);
	if (may_own(version, &own) || !may_precede(&own, &other))
		all->later.id = 0;
}

struct siblings database_siblings(struct database *d, const struct topic_version *version,
				  const struct row *row, struct scope scope)
{
	const uint64_t hash = XXH3_64bits(row->instance, sizeof(row->instance));
	const bool disposes = row->sample.kind & APUS_DISPOSE;
	struct siblings all = {0};
	struct origin own = {0};

	for (struct topic_version *s = version->first_of_topic; s; s = s->next_of_topic) {
		const struct row *sibling;

		if (!database_reaches(version, s, scope.reach) || !may_have(d, s, hash) ||
		    (scope.includes && !scope.includes(scope.user, s)) ||
		    !(sibling = database_latest(d, s, row->instance)) || sibling->version != s->id)
			continue;
		/* Another dispose matters only for the writers that it has replaced. */
		if (disposes && sibling->sample.kind & APUS_DISPOSE &&
		    !(sibling->heard.count && is_before(&sibling->sample, &row->sample)))
			continue;
		if (is_before(all.later.id ? &all.later.sample : &row->sample, &sibling->sample)) {
			all.later = *sibling;
			all.is_apart = s->is_apart && !(sibling->sample.kind & APUS_DISPOSE);
		} else if (is_before(&sibling->sample, &row->sample) &&
			   (disposes || !s->is_apart) &&
			   !(all.has_older_value && all.replaced.count == APUS_FEED_HEARD_MAX)) {
			own = own.place ? own : database_origin(d, version, &row->sample.writer);
			note_earlier(d, &all, &own, s, sibling);
		}
	}
	if (all.later.id)
		check_later(d, &all, version, row);
	return all;
}

struct departures {
	struct database *database;
	const struct topic_version *version;
	const struct apus_guid *latest; /* stays in the list, as if it were alive */
};

static bool has_left(void *departures, const struct apus_guid *writer)
{
	const struct departures *all = departures;
	const struct origin o = database_topic_origin(all->database, all->version, writer);

	return !same_guid(writer, all->latest) && (o.ended_ns || !o.heard_seq);
}

/* A full list makes room for the latest of the others, and for each live one. */
void database_add_replaced(struct database *d, const struct topic_version *version, struct row *row,
			   const struct heard *others)
{
	struct departures all = {d, version, &others->writers[0].guid};

	for (const struct apus_sample_identity *id = others->writers;
	     id < others->writers + others->count; id++)
		if (!same_guid(&id->guid, &row->sample.writer) && !heard_append(&row->heard, *id) &&
		    !has_left(&all, &id->guid))
			row->heard.writers[heard_spare(&row->heard, has_left, &all)] = *id;
}

/* Unrelated partitions often use the same keys, and a guard for each of their logged rows would fill the file. */
bool places_need(struct database *d, const struct topic_version *version, struct row *row)
{
	const enum reach of_dispose = row->log ? REACH_VALUES : REACH_ALL;
	const struct siblings all = database_siblings(
		d, version, row,
		(struct scope){row->sample.kind & APUS_DISPOSE ? of_dispose : REACH_SHARED});

	database_add_replaced(d, version, row, &all.replaced);
	return all.has_older_value || all.is_doubtful;
}
