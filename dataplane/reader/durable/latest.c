/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which value of an instance is the latest, among those of stores and of live writers; see durable.h.
 *
 * Sequence numbers order the values of one writer. A store orders those of several: with each value it
 * says how far it had heard the instance's other writers. Source times decide only what both leave open.
 *
 *     The reader has                                           The stored value is
 *     that value, or one that has replaced it                  dropped, and counted as a duplicate
 *     no value, or one that the store had heard before         delivered
 *     a value that the store had not heard, of a live writer   dropped
 *     such a value of a writer that is gone                    delivered if its source time is later
 *
 * The reader also drops a live writer's value that a stored one has replaced. If that older value came too early
 * to be dropped, the latest is delivered again. Neither happens between KEEP_ALL writers and a KEEP_ALL reader.
 *
 * The table is apart from the history's instances, because it also needs those that the application
 * has never seen: disposed ones, and those whose value the filter rejects.
 */
#include "dataplane/reader/durable/durable.h"
#include "dataplane/reader/internal.h"

#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define VERSIONS (1 + APUS_FEED_HEARD_MAX)
/* An instance that finds so many places taken replaces the instance in the first. */
#define PROBES         64
#define FIRST_CAPACITY 8
/* Beyond this capacity the table grows only with the history's instances. */
#define SPARE_CAPACITY 65536

struct apus_dp_latest {
	uint64_t key_hash;                         /* 0: free */
	struct apus_wall source_time;              /* of the present value */
	uint64_t match_id;                         /* that has brought it */
	struct apus_dp_version versions[VERSIONS]; /* the present value's first; seq 0: none */
	bool is_value; /* a KEEP_LAST writer has written the present one */
};

/* ---- the table ------------------------------------------------------------------------------ */

static uint64_t hash_of(const struct apus_dp_reader *r, const uint8_t *bytes, size_t count)
{
	return XXH3_64bits_withSeed(bytes, count, r->config.inbox.history.instances.seed) | 1;
}

static struct apus_dp_latest *place_of(const struct apus_dp_durable *d, uint64_t key_hash)
{
	const uint32_t home = (uint32_t)(key_hash >> 32), mask = d->capacity - 1;

	for (uint32_t n = 0; n < PROBES; n++) {
		struct apus_dp_latest *l = &d->latest[(home + n) & mask];

		if (l->key_hash == key_hash || l->key_hash == 0)
			return l;
	}
	return &d->latest[home & mask];
}

static bool grows(const struct apus_dp_reader *r)
{
	return r->config.grows & APUS_GROWS_INSTANCES;
}

static struct apus_budget *budget_of(const struct apus_dp_reader *r)
{
	return grows(r) ? r->worker->config.budget : NULL;
}

void apus_dp_latest_fini(struct apus_dp_reader *r)
{
	free(r->durable.latest);
	apus_budget_refund(budget_of(r), r->durable.capacity * sizeof(struct apus_dp_latest));
}

static bool resize(struct apus_dp_reader *r, uint32_t capacity)
{
	struct apus_dp_durable d = r->durable;

	if (!apus_budget_charge(budget_of(r), capacity * sizeof(*d.latest)))
		return false;
	d.capacity = capacity;
	d.latest = calloc(capacity, sizeof(*d.latest));
	if (!d.latest) {
		apus_budget_refund(budget_of(r), capacity * sizeof(*d.latest));
		return false;
	}
	for (uint32_t i = 0; i < r->durable.capacity; i++)
		if (r->durable.latest[i].key_hash)
			*place_of(&d, r->durable.latest[i].key_hash) = r->durable.latest[i];
	apus_dp_latest_fini(r);
	r->durable = d;
	return true;
}

int apus_dp_latest_init(struct apus_dp_reader *r)
{
	uint32_t capacity = 2;

	if (!(r->config.transient_local || r->durable.resume) || r->config.sink || grows(r) ||
	    r->durable.latest)
		return 0;
	while (capacity / 2 < r->config.inbox.history.instances.capacity)
		capacity *= 2;
	return resize(r, capacity) ? 0 : APUS_ENOMEM;
}

struct apus_dp_latest *apus_dp_latest_find(struct apus_dp_reader *r, const uint8_t *key,
					   size_t key_bytes)
{
	struct apus_dp_durable *d = &r->durable;
	const uint64_t key_hash = hash_of(r, key, key_bytes);
	struct apus_dp_latest *l;

	if (d->count >= d->capacity / 2 && grows(r) &&
	    d->capacity < SPARE_CAPACITY + 4 * r->inbox.history.instances.keys.count)
		resize(r, d->capacity ? 2 * d->capacity : FIRST_CAPACITY);
	if (!d->latest)
		return NULL;
	l = place_of(d, key_hash);
	d->count += l->key_hash == 0;
	if (l->key_hash != key_hash)
		*l = (struct apus_dp_latest){.key_hash = key_hash};
	return l;
}

/* ---- versions ------------------------------------------------------------------------------- */

static struct apus_dp_version version_of(const struct apus_dp_reader *r,
					 struct apus_sample_identity id)
{
	return (struct apus_dp_version){hash_of(r, id.guid.bytes, sizeof(id.guid)),
					(uint64_t)id.seq & APUS_WIRE_ORIGINAL_SEQ_MAX};
}

/* The index of a writer's version, or `count`. */
static uint32_t index_of(const struct apus_dp_version *versions, uint32_t count, uint64_t writer)
{
	uint32_t i = 0;

	while (i < count && versions[i].writer != writer)
		i++;
	return i;
}

/* The version that includes `v`, or NULL. */
static const struct apus_dp_version *covering(const struct apus_dp_version *versions,
					      uint32_t count, struct apus_dp_version v)
{
	const uint32_t i = index_of(versions, count, v.writer);

	return i < count && versions[i].seq >= v.seq ? &versions[i] : NULL;
}

/* Moves a writer's version to an index. The least recent writer makes room, unless a place is free. */
static void put(struct apus_dp_latest *l, uint32_t to, struct apus_dp_version v)
{
	uint32_t i = index_of(l->versions, VERSIONS, v.writer);

	if (i == VERSIONS)
		i = to + index_of(l->versions + to, VERSIONS - 1 - to, 0);
	for (; i > to; i--)
		l->versions[i] = l->versions[i - 1];
	l->versions[to] = v;
}

static void note_replaced(struct apus_dp_latest *l, struct apus_dp_version v)
{
	const struct apus_dp_version *known = covering(l->versions, VERSIONS, v);

	if (v.seq == 0 || v.writer == l->versions[0].writer || (known && known->seq > v.seq))
		return;
	v.is_stored = true;
	v.is_received = known && known->is_received;
	put(l, 1, v);
}

static uint32_t heard_count(uint32_t tag)
{
	const uint32_t count = tag & APUS_FEED_VALUE ? tag % APUS_FEED_FLAG_EVENT : 0;

	return count < APUS_FEED_HEARD_MAX ? count : APUS_FEED_HEARD_MAX;
}

void apus_dp_latest_note_heard(struct apus_dp_reader_state *feed, uint32_t idx,
			       struct apus_sample_identity heard)
{
	feed->durable.heard[idx] = version_of(feed->reader, heard);
}

void apus_dp_latest_note_range(const struct apus_dp_reader_state *feed, apus_seq first,
			       struct apus_sample_identity last)
{
	const struct apus_dp_durable *d = &feed->reader->durable;
	const struct apus_dp_version v = version_of(feed->reader, last);

	for (uint32_t i = 0; i < d->capacity && !feed->durable.is_log; i++)
		if (covering(&v, 1, d->latest[i].versions[0]) &&
		    (apus_seq)d->latest[i].versions[0].seq >= first)
			note_replaced(&d->latest[i], feed->durable.heard[0]);
}

bool apus_dp_latest_note(struct apus_dp_latest *l, const struct apus_dp_reader_state *s,
			 const struct apus_dp_arrival *a, bool is_current)
{
	const uint32_t tag = apus_dp_feed_tag(s, a);
	struct apus_dp_version v =
		version_of(s->reader, apus_dp_identity_of(&s->guid, a->seq, a->marks));
	const bool takes_over = is_current && l->versions[0].writer != v.writer;

	if (is_current) {
		v.is_stored = tag != 0;
		v.is_received = true;
		v.is_notice = !a->has_data &&
			      (a->change & APUS_DP_DISPOSE || l->versions[0].writer != v.writer ||
			       l->versions[0].is_notice);
		v.is_end = a->change & APUS_DP_DISPOSE || (!a->has_data && l->versions[0].is_end);
		put(l, 0, v);
		l->source_time = a->source_time;
		l->match_id = s->match_id;
		l->is_value = tag ? apus_dp_is_value_tag(tag) : s->replaces;
	}
	for (uint32_t i = heard_count(tag); i > 0; i--)
		note_replaced(l, s->durable.heard[i - 1]);
	if (!is_current && tag && !(tag & APUS_FEED_FLAG_LIVE))
		note_replaced(l, v);
	return takes_over;
}

/* ---- the choice ----------------------------------------------------------------------------- */

static bool is_matched(const struct apus_dp_reader *r, uint64_t writer)
{
	APUS_DP_EACH_WRITER (s, r) {
		const struct apus_guid *origin =
			s->durable.is_stream ? &s->durable.source.offered.guid : &s->guid;

		if (hash_of(r, origin->bytes, sizeof(*origin)) == writer)
			return true;
	}
	return false;
}

/* True if a TRANSIENT_LOCAL writer, which no store hears, has written the instance and lives. */
static bool has_unstored_writer(const struct apus_dp_reader *r, const struct apus_dp_instance *i)
{
	for (uint32_t k = 0; i && k < r->match_count; k++)
		if (!r->matches[k]->durable.is_stored &&
		    apus_dp_instances_is_registered(&r->inbox.history.instances, i,
						    r->matches[k]->slot))
			return true;
	return false;
}

static bool wants_stored(const struct apus_dp_latest *l, const struct apus_dp_reader_state *s,
			 const struct apus_dp_arrival *a, struct apus_dp_version v)
{
	const uint32_t tag = apus_dp_feed_tag(s, a);
	const struct apus_dp_version *present = l->versions;
	const struct apus_dp_version *known = covering(l->versions, VERSIONS, v);
	const bool follows = covering(s->durable.heard, heard_count(tag), *present) != NULL;
	const bool is_newer = a->source_time.ns > l->source_time.ns;

	/* The watch list may have rejected or removed the present value. Admission knows if it has. */
	if (s->durable.repeats && known == present && known->seq == v.seq)
		return true;
	/* In the history of a stream's writer, an unregister has taken the place of this value or dispose. */
	if (known == present && known->is_notice && !known->is_end &&
	    (a->has_data || a->change & APUS_DP_DISPOSE))
		return true;
	/* Each store has its own order of concurrent writers, and the reader takes each sample from the quickest.
	 * In a log without keys, no writer's sample replaces another's. */
	if ((present->is_stored || !s->reader->key_plan->max_bytes) && !present->is_end &&
	    !(known && known->is_received) && apus_dp_catchup_lacks(s, a))
		return true;
	/* An older value has arrived after this one, or two stores disagree. */
	if (known)
		return follows && known != present &&
		       (known->seq == v.seq || (known->is_notice && !a->has_data)) &&
		       (!(tag & APUS_FEED_FLAG_EVENT) || (!a->has_data && !present->is_end)) &&
		       (!known->is_stored || is_newer);
	/* The live writer brings the value, unless it has done so and a full list has forgotten that. */
	if (tag & APUS_FEED_FLAG_LIVE)
		return follows && apus_dp_is_value_tag(tag) && l->versions[VERSIONS - 1].seq;
	if (follows || present->seq == 0 || present->writer == v.writer)
		return true;
	/* The instance has had so many writers since that the list has forgotten this one. */
	if (apus_dp_catchup_has(s, a))
		return false;
	/* A feed has the logs in order, also those that its store got in another order. */
	if (tag & APUS_FEED_FLAG_EVENT &&
	    (l->match_id == s->match_id || (present->is_stored && is_newer)))
		return true;
	/* The store has yet to hear the present value, or has missed its writer for good. A full list
	 * may have left that writer out. */
	if (heard_count(tag) < APUS_FEED_HEARD_MAX && (is_newer || present->is_stored))
		return is_newer && !is_matched(s->reader, present->writer);
	/* The reader would take this sample from its live writer, whatever the clocks say. */
	if (heard_count(tag) == APUS_FEED_HEARD_MAX && tag & APUS_FEED_FLAG_EVENT &&
	    is_matched(s->reader, v.writer) && !is_matched(s->reader, present->writer))
		return true;
	return is_newer;
}

bool apus_dp_latest_wants(const struct apus_dp_latest *l, const struct apus_dp_reader_state *s,
			  const struct apus_dp_arrival *a, const struct apus_dp_instance *instance)
{
	const struct apus_dp_version v =
		version_of(s->reader, apus_dp_identity_of(&s->guid, a->seq, a->marks));
	const struct apus_dp_version *known = covering(l->versions, VERSIONS, v);
	const struct apus_dp_inbox_options *o = &s->reader->inbox.options;

	/* A repeat for a watch list has no tag. Admission knows whether the reader still has it. */
	if (s->durable.is_stream)
		return !known || (known->seq == v.seq && !apus_dp_tag_of(a));
	if (apus_dp_feed_tag(s, a))
		return wants_stored(l, s, a, v) && !has_unstored_writer(s->reader, instance);
	/* A coherent set needs all its members. */
	if ((s->reader->inbox.sets && a->marks && a->marks->coherent_seq) || !known)
		return true;
	/* A writer that is matched anew repeats its history, which must not take an instance back. */
	if (!known->is_stored)
		return known->seq == v.seq || a->seq > s->durable.known ||
		       (o->history.keep_all && !s->replaces);
	/* Only a sample tells the application that the instance has a writer again. No event comes twice. */
	if (known == l->versions)
		return known->seq == v.seq && instance &&
		       instance->state == APUS_STATE_NO_WRITERS &&
		       (s->replaces || !o->history.keep_all);
	return !known->is_received && !l->versions[0].is_end &&
	       (o->exclusive ||
		(o->history.keep_all && !s->replaces && apus_dp_catchup_is_new(s, a)));
}

/* A store that is catching up cannot name a live writer that it has yet to hear. */
static bool lags_behind_writer(const struct apus_dp_latest *l, const struct apus_dp_reader_state *s,
			       const struct apus_dp_arrival *a)
{
	return s->durable.is_log && !apus_dp_wants_all(s->reader) &&
	       apus_dp_latest_has_overtaken(l, s, a) &&
	       is_matched(s->reader, l->versions[0].writer);
}

bool apus_dp_latest_is_stale(const struct apus_dp_latest *l, const struct apus_dp_reader_state *s,
			     const struct apus_dp_arrival *a, const struct apus_guid *successor)
{
	const struct apus_dp_version v =
		version_of(s->reader, apus_dp_identity_of(&s->guid, a->seq, a->marks));
	const struct apus_dp_version *present = l->versions;

	if (!present->seq || present->writer == v.writer)
		return l->is_value && present->seq >= v.seq;
	if (covering(l->versions, VERSIONS, v))
		return true;
	if (successor &&
	    present->writer == hash_of(s->reader, successor->bytes, sizeof(*successor)))
		return true;
	/* The store names one successor. Source times stand in for the others. */
	return successor ? apus_dp_latest_is_ahead(l, s, a) : lags_behind_writer(l, s, a);
}

bool apus_dp_latest_is_ahead(const struct apus_dp_latest *l, const struct apus_dp_reader_state *s,
			     const struct apus_dp_arrival *a)
{
	const struct apus_dp_version v =
		version_of(s->reader, apus_dp_identity_of(&s->guid, a->seq, a->marks));

	return l->versions[0].seq && l->versions[0].writer != v.writer &&
	       l->match_id != s->match_id && a->source_time.ns < l->source_time.ns;
}

bool apus_dp_latest_has_overtaken(const struct apus_dp_latest *l,
				  const struct apus_dp_reader_state *s,
				  const struct apus_dp_arrival *a)
{
	if (!apus_dp_latest_is_clearly_later(l, a))
		return false;
	if (!s->durable.is_log)
		return apus_dp_latest_is_ahead(l, s, a) &&
		       !covering(s->durable.heard, heard_count(apus_dp_feed_tag(s, a)),
				 l->versions[0]);
	/* A replay has the store's order, but a repair may bring one stream after the other. */
	if (s->reader->durable.resumes && s->durable.source.newest_ns >= l->source_time.ns)
		return false;
	return l->versions[0].seq &&
	       l->versions[0].writer != version_of(s->reader, s->durable.source.offered).writer;
}

bool apus_dp_latest_has_ended(const struct apus_dp_latest *l)
{
	return l->versions[0].is_end;
}

bool apus_dp_latest_has_value(const struct apus_dp_latest *l)
{
	return l->is_value;
}

bool apus_dp_latest_is_clearly_later(const struct apus_dp_latest *l,
				     const struct apus_dp_arrival *a)
{
	return apus_dp_is_clearly_before(a->source_time, l->source_time);
}

bool apus_dp_latest_is_new(const struct apus_dp_latest *l)
{
	return l->versions[0].seq == 0;
}

bool apus_dp_latest_supersedes(const struct apus_dp_latest *l, const struct apus_dp_reader_state *s,
			       const struct apus_dp_arrival *a)
{
	const struct apus_dp_version v =
		version_of(s->reader, apus_dp_identity_of(&s->guid, a->seq, a->marks));

	if (covering(s->durable.heard, heard_count(apus_dp_feed_tag(s, a)), l->versions[0]))
		return false;
	return l->versions[0].seq &&
	       (covering(l->versions, VERSIONS, v) || apus_dp_latest_is_ahead(l, s, a));
}
