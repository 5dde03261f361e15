/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The holes of a KEEP_LAST origin that a resuming reader has passed; see client.h.
 *
 * Most numbers that a store never had were replaced, so a hole alone is no loss. But a store that was out of
 * reach may have a current value for it, which the reader would drop as a duplicate. The reader is told then.
 *
 * A store keeps nothing for a reader that has left, and an origin can have a hole for each key. The reader's
 * position therefore has a fixed number of *marks*, as the numbers of origins that do not exist. Two of them
 * enclose all holes. Two for each store say which of its values in between the reader is known to have.
 * Of its other values there, a store suspects those that no other store has seen, or that one has got late.
 * A summary names each origin's lowest value that came late, so that every store knows of those.
 */
#include "store/replay/client.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "toolkit/common/session.h"

/* A copy can overtake a live writer, whose next changes then replace the late value. */
#define LASTS_NS (1000 * NS_PER_MS)

enum mark {
	MARK_SEQ,   /* the reader has the file's values up to this number, */
	MARK_ID,    /* except for those behind this row */
	MARK_FIRST, /* the start of the first hole, counted down, since a mark can only rise */
	MARK_LAST,  /* the end of the last hole */
};

/* Saved positions depend on this hash. The last byte keeps it apart from the GUIDs of writers and streams. */
static struct apus_guid name_of(const struct client *c, const struct cursor *cursor, enum mark mark)
{
	const uint64_t seed = (mark < MARK_FIRST ? (uint64_t)c->store->database.file.id : 0) + mark;
	struct apus_guid name = {0};
	XXH128_canonical_t hash;

	XXH128_canonicalFromHash(
		&hash, XXH3_128bits_withSeed(&cursor->origin, sizeof(cursor->origin), seed));
	memcpy(&name, &hash, sizeof(name) - 1);
	return name;
}

static int64_t read_mark(const struct client *c, struct cursor *cursor, enum mark mark)
{
	const struct apus_guid name = name_of(c, cursor, mark);

	raise_to(&cursor->marks[mark], walk_requested(c, &name));
	return cursor->marks[mark];
}

/* A mark has about the earliest source time that the reader takes, so it never counts as its newest sample. */
void passed_mark(struct client *c, struct apus_sample_identity mark)
{
	feed_note(&c->feed, APUS_FEED_STANDBY_LATER, mark,
		  c->request->time_ns > 0 ? c->request->time_ns + 1 : 0);
}

static void raise_mark(struct client *c, struct cursor *cursor, enum mark mark, int64_t number)
{
	if (number <= read_mark(c, cursor, mark))
		return;
	cursor->marks[mark] = number;
	passed_mark(c, (struct apus_sample_identity){name_of(c, cursor, mark), number});
}

/* NULL unless the reader takes marks. */
static struct cursor *cursor_of(struct client *c, const struct apus_guid *origin)
{
	return c->was_asked && !c->repairs ? walk_cursor(c, origin) : NULL;
}

static int64_t reached_seq(const struct cursor *cursor)
{
	return cursor->seq > cursor->value_seq ? cursor->seq : cursor->value_seq;
}

/* A plain writer gives a store all its values, so only the copy from another store can lack one. */
static bool may_lack_values(const struct database *d, const struct apus_guid *origin)
{
	return apus_guid_is_stream(origin) || d->file.met_ns;
}

void passed_note(struct client *c, const struct topic_version *version,
		 struct apus_sample_identity value)
{
	struct cursor *cursor = cursor_of(c, &value.guid);
	struct database *d = &c->store->database;
	const struct apus_range hole = {cursor ? reached_seq(cursor) + 1 : INT64_MAX,
					value.seq - 1};

	if (!cursor || hole.first > hole.last || !may_lack_values(d, &value.guid) ||
	    database_is_settled(d, version, &value.guid, hole))
		return;
	if (!c->late_due_ns || !read_mark(c, cursor, MARK_ID))
		raise_mark(c, cursor, MARK_ID, d->last_id);
	if (hole.last > read_mark(c, cursor, MARK_SEQ))
		raise_mark(c, cursor, MARK_SEQ, database_origin(d, version, &value.guid).heard_seq);
	raise_mark(c, cursor, MARK_FIRST, APUS_STREAM_NUMBER_MAX - hole.first);
	raise_mark(c, cursor, MARK_LAST, hole.last);
}

/* A position may lack the enclosing marks. The range is then all that this store has checked. */
static struct apus_range passed_range(const struct client *c, struct cursor *cursor)
{
	const int64_t first = read_mark(c, cursor, MARK_FIRST);
	const int64_t last = read_mark(c, cursor, first ? MARK_LAST : MARK_SEQ);

	return (struct apus_range){first ? APUS_STREAM_NUMBER_MAX - first : 1,
				   last < reached_seq(cursor) ? last : reached_seq(cursor)};
}

void passed_check(struct client *c, const struct origin *o)
{
	struct cursor *cursor = o->first_value_id ? cursor_of(c, &o->guid) : NULL;
	const struct apus_range passed = cursor ? passed_range(c, cursor) : (struct apus_range){0};
	int64_t since_ns;

	if (!cursor || !passed.last)
		return;
	since_ns =
		database_late_since(&c->store->database, o, passed, read_mark(c, cursor, MARK_SEQ),
				    read_mark(c, cursor, MARK_ID), c->request->time_ns);
	if (since_ns && llabs(wall_now_ns() - since_ns) < LASTS_NS) {
		c->late_due_ns = session_deadline(LASTS_NS);
		return;
	}
	if (since_ns)
		feed_note(&c->feed, APUS_FEED_LACKS,
			  (struct apus_sample_identity){.seq = APUS_FEED_LACKS_VALUE}, INT64_MIN);
	raise_mark(c, cursor, MARK_ID, o->last_id);
	raise_mark(c, cursor, MARK_SEQ, passed.last);
}
