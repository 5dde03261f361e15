/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The holes of a KEEP_LAST origin that a resuming reader has passed; see client.h.
 *
 * Most numbers that a store never had were replaced, so a hole alone is no loss. But a store that was out of
 * reach may bring a current value for it, which the reader would drop as a duplicate. The reader is told then.
 *
 * A store keeps nothing for a reader that has left. It therefore puts two *marks* into the reader's position,
 * as the numbers of origins that do not exist: the origin's last number, and the file's last row at that time.
 */
#include "tools/store/client.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "tools/common/session.h"

/* A copy can overtake a live writer, whose next changes then replace the late value. */
#define LASTS_NS (1000 * NS_PER_MS)

enum mark { MARK_SEQ, MARK_ID };

/* Saved positions depend on this hash. The last byte keeps it apart from the GUIDs of writers and streams. */
static struct apus_guid name_of(const struct client *c, const struct cursor *cursor, enum mark mark)
{
	const uint64_t seed = (uint64_t)c->store->database.file.id + mark;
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

static void write_mark(struct client *c, struct cursor *cursor, enum mark mark, int64_t number)
{
	cursor->marks[mark] = number;
	passed_mark(c, (struct apus_sample_identity){name_of(c, cursor, mark), number});
}

/* NULL unless the reader takes marks. */
static struct cursor *cursor_of(struct client *c, const struct apus_guid *origin)
{
	return c->takes_ranges && !c->repairs ? walk_cursor(c, origin) : NULL;
}

/* A plain writer gives a store all its values, so only the copy from another store can lack one. */
static bool may_lack_values(const struct database *d, const struct apus_guid *origin)
{
	return apus_guid_is_stream(origin) || d->file.met_ns;
}

static int64_t reached_seq(const struct cursor *cursor)
{
	return cursor->seq > cursor->value_seq ? cursor->seq : cursor->value_seq;
}

void passed_note(struct client *c, const struct shelf *shelf, struct apus_sample_identity value)
{
	struct cursor *cursor = cursor_of(c, &value.guid);
	struct database *d = &c->store->database;

	if (!cursor || !may_lack_values(d, &value.guid) || value.seq - 1 <= reached_seq(cursor) ||
	    value.seq <= read_mark(c, cursor, MARK_SEQ) ||
	    database_is_settled(d, shelf, &value.guid,
				(struct apus_range){reached_seq(cursor) + 1, value.seq - 1}))
		return;
	if (!c->late_due_ns || !read_mark(c, cursor, MARK_ID))
		write_mark(c, cursor, MARK_ID, d->last_id);
	write_mark(c, cursor, MARK_SEQ, database_origin(d, shelf, &value.guid).last_seq);
}

void passed_check(struct client *c, const struct origin *o)
{
	struct cursor *cursor = o->first_value_id ? cursor_of(c, &o->guid) : NULL;
	struct database *d = &c->store->database;
	int64_t seq = cursor ? read_mark(c, cursor, MARK_SEQ) : 0, since_ns;

	if (!seq || o->last_id <= read_mark(c, cursor, MARK_ID))
		return;
	seq = seq < reached_seq(cursor) ? seq : reached_seq(cursor);
	since_ns = database_late_since(d, o, cursor->marks[MARK_ID], seq, c->request->time_ns);
	if (since_ns && llabs(wall_now_ns() - since_ns) < LASTS_NS) {
		c->late_due_ns = session_deadline(LASTS_NS);
		return;
	}
	if (since_ns)
		feed_note(&c->feed, APUS_FEED_LACKS,
			  (struct apus_sample_identity){.seq = APUS_FEED_LACKS_VALUE}, INT64_MIN);
	write_mark(c, cursor, MARK_ID, d->last_id);
}
