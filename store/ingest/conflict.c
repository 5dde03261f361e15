/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Compares the copies of a stream's changes; see store.h. A table has the hashes of recent changes. For an
 * older change the store reads the rows around it into the table, since its successors will follow.
 */
#include "store/store.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#define READ_AHEAD 1024

struct search {
	uint64_t *table;
	uint64_t base; /* a hash of the origin */
	int64_t seq;
};

static uint64_t *entry_of(const struct search *s, int64_t seq)
{
	return &s->table[(s->base + (uint64_t)seq) % STORE_RECENT];
}

/* The upper half of an entry names the change, and the lower half is its hash. */
static uint64_t value_of(const struct search *s, const struct apus_raw_sample *c)
{
	return (s->base + (uint64_t)c->seq) / STORE_RECENT << 33 | UINT64_C(1) << 32 |
	       database_hash(c);
}

static bool remember(void *user, const struct row *row)
{
	const struct search *s = user;
	const int64_t ahead = row->sample.seq - s->seq;

	if (ahead >= 0 && ahead <= READ_AHEAD)
		*entry_of(s, row->sample.seq) = value_of(s, &row->sample);
	return ahead < READ_AHEAD;
}

/* Compares a change with one place's. If that has none, `o` takes this one. */
static bool differs(struct store *store, struct origin *o, const struct apus_raw_sample *change,
		    bool is_held)
{
	struct search s = {store->recent,
			   XXH3_64bits_withSeed(&o->guid, sizeof(o->guid), (uint64_t)o->place),
			   change->seq};
	const uint64_t value = value_of(&s, change);
	uint64_t *entry = entry_of(&s, change->seq);
	struct database *d = &store->database;

	/* A run that begins again is noticed even after its predecessor's rows have gone. */
	if (change->seq == 1) {
		o->first_hash = o->first_hash ? o->first_hash : (uint32_t)value;
		return o->first_hash != (uint32_t)value;
	}
	if (*entry >> 32 != value >> 32 && is_held && change->seq > o->removed_seq)
		database_visit_log(d, o, change->seq, remember, &s);
	if (*entry >> 32 != value >> 32)
		*entry = value;
	return *entry != value;
}

/* The stream has had a writer with other partitions, or with another durability. */
static bool differs_elsewhere(struct store *store, const struct topic_version *version,
			      const struct apus_raw_sample *change)
{
	for (struct topic_version *s = version->first_of_topic; s; s = s->next_of_topic) {
		struct origin o;

		if (!database_reaches(version, s, REACH_SHARED))
			continue;
		o = database_origin(&store->database, s, &change->writer);
		if (change->seq <= o.heard_seq && differs(store, &o, change, !o.depth))
			return true;
	}
	return false;
}

/* Partitions that are apart may use one name for different streams. That harms only a reader of both. */
static void doubt_namesakes(struct store *store, struct topic_version *version,
			    const struct origin *own)
{
	for (struct topic_version *s = version->first_of_topic; s; s = s->next_of_topic) {
		if (!database_has_namesake(&store->database, s, own))
			continue;
		doubts_raise(store, s, APUS_FEED_DOUBTS_STREAM, &own->guid,
			     (struct apus_range){1, 1});
		doubts_raise(store, version, APUS_FEED_DOUBTS_STREAM, &own->guid,
			     (struct apus_range){1, 1});
	}
}

bool conflict_find(struct store *store, const struct writer_state *w, struct origin *edited,
		   const struct apus_raw_sample *change, bool is_held)
{
	if ((change->seq <= w->elsewhere_seq && differs_elsewhere(store, w->version, change)) ||
	    differs(store, edited, change, is_held))
		return true;
	if (change->seq == 1)
		doubt_namesakes(store, w->version, edited);
	return false;
}
