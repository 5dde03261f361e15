/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A reader of confirmed samples; see resume.h.
 *
 * It reads only from feeds, and a feed has only what its store has committed. To confirm a change by N stores,
 * the reader drops the first N - 1 copies, and notes a *vote* for each. The next copy enters the history.
 *
 * A vote covers all changes of an origin from the reader's last one up to its number. It ends with its feed, because
 * the store may have lost its disk. The store's next feed sends those changes again. If only the reader has
 * ended the match, the same feed goes on. The reader's request then names that feed, and the store replaces it.
 *
 * A store may hold a change whose writer has died, and whose number a standby has used again. So the votes on a stream
 * also keep a hash of each change, and only equal copies count. A feed waits while its copy differs from a voter's, and
 * while there is no room for its hash. The stores may serve the origins in different orders, though. If all other feeds
 * wait too, an older hash therefore makes room.
 */
#include "base/log.h"
#include "dataplane/reader/durable/resume.h"

static struct apus_dp_vote *votes_of(const struct apus_dp_reader_state *feed,
				     const struct apus_dp_resume_writer *w)
{
	const struct apus_dp_resume *p = feed->reader->durable.resume;

	return p->votes ? p->votes[w - p->writers].at : nullptr;
}

/* The feed of a vote for changes that the reader has yet to admit, or NULL. */
static const struct apus_dp_reader_state *voter_of(const struct apus_dp_reader *r,
						   const struct apus_dp_resume_writer *w,
						   const struct apus_dp_vote *vote)
{
	const struct apus_dp_reader_state *feed =
		vote->seq > w->last ? r->states[vote->slot] : NULL;

	return feed && feed->match_id == vote->match_id ? feed : NULL;
}

/* The vote of a feed, or NULL. */
static struct apus_dp_vote *vote_of(const struct apus_dp_reader_state *feed,
				    const struct apus_dp_resume_writer *w)
{
	struct apus_dp_vote *votes = votes_of(feed, w);

	for (size_t i = 0; votes && i < APUS_STORES_MAX; i++)
		if (voter_of(feed->reader, w, &votes[i]) == feed)
			return &votes[i];
	return NULL;
}

/* Where a vote keeps its hash of a change. */
static struct apus_dp_voted_change *place_of(const struct apus_dp_resume *p, size_t vote_idx,
					     struct apus_sample_identity id)
{
	return &p->voted[vote_idx]
			.at[(apus_guid_hash(&id.guid) + (uint64_t)id.seq) % APUS_DP_VOTED_MAX];
}

static bool is_same_id(struct apus_sample_identity a, struct apus_sample_identity b)
{
	return a.seq == b.seq && apus_guid_equal(&a.guid, &b.guid);
}

struct tally {
	struct apus_dp_stores holders; /* a store that restarts has two feeds for a while */
	bool has_dissent;
};

/* Counts the stores that have the same as `copy`, whose hash is 0 if it cannot be compared. */
static struct tally count_votes(const struct apus_dp_reader_state *feed,
				const struct apus_dp_resume_writer *w,
				const struct apus_dp_voted_change *copy)
{
	const struct apus_dp_vote *votes = votes_of(feed, w);
	struct tally tally = {};

	apus_dp_stores_add(&tally.holders, copy->store_id);
	for (size_t i = 0; i < APUS_STORES_MAX; i++) {
		const struct apus_dp_reader_state *voter = voter_of(feed->reader, w, &votes[i]);
		const struct apus_dp_voted_change *other;

		if (!voter || votes[i].seq < copy->id.seq)
			continue;
		other = copy->hash ? place_of(feed->reader->durable.resume, i, copy->id) : nullptr;
		if (other && is_same_id(other->id, copy->id) &&
		    other->store_id == voter->durable.store_id && other->hash != copy->hash)
			tally.has_dissent = true;
		else
			apus_dp_stores_add(&tally.holders, voter->durable.store_id);
	}
	return tally;
}

/* The number up to which the reader has an origin's changes; or all of them, if it has forgotten the origin. */
static apus_seq last_of(struct apus_dp_resume *p, const struct apus_guid *origin)
{
	const struct apus_dp_resume_writer *w = apus_dp_resume_find(p, origin);

	return w ? w->last : APUS_DP_SEQ_MAX;
}

/* True if a feed is to wait until the other feeds have confirmed the change that has this place. */
static bool awaits_place(const struct apus_dp_reader_state *feed,
			 const struct apus_dp_voted_change *place, struct apus_sample_identity id)
{
	struct apus_dp_resume *p = feed->reader->durable.resume;

	/* The change that the reader needs next never waits, so a place that is never freed stops nothing. */
	if (!place->id.seq || is_same_id(place->id, id) ||
	    place->id.seq <= last_of(p, &place->id.guid) || id.seq - 1 <= last_of(p, &id.guid))
		return false;
	APUS_DP_EACH_WRITER (other, feed->reader) {
		const struct apus_dp_merge_source *o = &other->durable.source;

		if (other != feed && other->match_id && other->durable.is_log &&
		    (!o->is_blocked || o->offered.seq - 1 <= last_of(p, &o->offered.guid)))
			return true;
	}
	return !apus_dp_confirm_has_quorum(p, false);
}

/* Returns false if there is no room for the vote. */
static bool add_vote(const struct apus_dp_reader_state *feed, struct apus_dp_resume_writer *w,
		     const struct apus_dp_voted_change *copy)
{
	struct apus_dp_vote *votes = votes_of(feed, w), *vote = vote_of(feed, w);

	for (size_t i = 0; !vote && i < APUS_STORES_MAX; i++)
		if (!voter_of(feed->reader, w, &votes[i]))
			vote = &votes[i];
	if (!vote)
		return false;
	if (copy->hash) {
		struct apus_dp_voted_change *place =
			place_of(feed->reader->durable.resume, (size_t)(vote - votes), copy->id);

		if (awaits_place(feed, place, copy->id))
			return false;
		*place = *copy;
	}
	*vote = (struct apus_dp_vote){
		.seq = copy->id.seq, .match_id = feed->match_id, .slot = feed->slot};
	return true;
}

apus_seq apus_dp_confirm_reached(const struct apus_dp_reader_state *feed,
				 const struct apus_dp_resume_writer *w)
{
	const struct apus_dp_vote *vote = vote_of(feed, w);

	return vote ? vote->seq : w->last;
}

enum apus_dp_admit_result apus_dp_confirm_screen(struct apus_dp_reader_state *feed,
						 struct apus_dp_resume_writer *w, apus_seq seq,
						 const struct apus_dp_arrival *a)
{
	struct apus_dp_resume *p = feed->reader->durable.resume;
	struct apus_dp_voted_change copy = {.id = {w->guid, seq},
					    .store_id = feed->durable.store_id};
	struct tally tally;

	if (p->stores <= 1)
		return APUS_DP_STORED;
	/* Stores may keep a dispose in different forms. */
	if (apus_guid_is_stream(&w->guid) && a->has_data && !a->change)
		copy.hash = apus_dp_content_hash(a) | 1;
	tally = count_votes(feed, w, &copy);
	if (tally.holders.count >= p->stores)
		return APUS_DP_STORED;
	if (tally.has_dissent && apus_dp_confirm_has_quorum(p, false))
		apus_warn_once(
			&p->has_warned_dissent,
			"reader \"%s\": the stores differ on number %lld of a stream, so the reader waits for %u that agree; start the other stores, or replace the file of the store that is wrong",
			feed->reader->topic, (long long)seq, p->stores);
	return add_vote(feed, w, &copy) && !tally.has_dissent ? APUS_DP_IGNORED : APUS_DP_REFUSED;
}

bool apus_dp_confirm_has_quorum(const struct apus_dp_resume *p, bool only_answered)
{
	struct apus_dp_stores stores = {0};

	APUS_DP_EACH_WRITER (s, p->reader)
		if (s->match_id && s->durable.is_log &&
		    (!only_answered || s->durable.source.answered == p->request))
			apus_dp_stores_add(&stores, s->durable.store_id);
	return stores.count >= (p->stores ? p->stores : 1);
}

bool apus_dp_confirm_holds(const struct apus_dp_reader_state *feed,
			   const struct apus_dp_resume_writer *w)
{
	const struct apus_dp_resume *p = feed->reader->durable.resume;
	const struct apus_dp_vote *votes = votes_of(feed, w);

	if (p->stores <= 1)
		return false;
	if (vote_of(feed, w) || !apus_dp_confirm_has_quorum(p, false))
		return true;
	/* The stores fill each other's holes, but not those of retention. */
	for (size_t i = 0; !feed->durable.horizon.seq && i < APUS_STORES_MAX; i++)
		if (voter_of(feed->reader, w, &votes[i]))
			return true;
	return false;
}
