/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A reader of confirmed samples; see resume.h.
 *
 * It reads only from feeds, and a feed has only what its store has committed. To confirm a change by N stores,
 * the reader drops the first N - 1 copies, and notes a *vote* for each. The next copy enters the history. No feed
 * waits for another, so the order of the origins may differ between the stores.
 *
 * A vote covers all changes of an origin from the reader's last one up to its number. It ends with its feed, because
 * the store may have lost its disk. The store's next feed sends those changes again.
 */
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

/* How many stores have a change, if that of `feed` has it. A store that restarts has two feeds for a while. */
static uint32_t count_holders(const struct apus_dp_reader_state *feed,
			      const struct apus_dp_resume_writer *w, apus_seq seq)
{
	const struct apus_dp_vote *votes = votes_of(feed, w);
	struct apus_dp_stores stores = {0};

	apus_dp_stores_add(&stores, feed->durable.store_id);
	for (size_t i = 0; i < APUS_STORES_MAX; i++) {
		const struct apus_dp_reader_state *voter = voter_of(feed->reader, w, &votes[i]);

		if (voter && votes[i].seq >= seq)
			apus_dp_stores_add(&stores, voter->durable.store_id);
	}
	return stores.count;
}

/* Returns false if there is no room for the vote. */
static bool add_vote(const struct apus_dp_reader_state *feed, struct apus_dp_resume_writer *w,
		     apus_seq seq)
{
	struct apus_dp_vote *votes = votes_of(feed, w), *vote = vote_of(feed, w);

	for (size_t i = 0; !vote && i < APUS_STORES_MAX; i++)
		if (!voter_of(feed->reader, w, &votes[i]))
			vote = &votes[i];
	if (vote)
		*vote = (struct apus_dp_vote){
			.seq = seq, .match_id = feed->match_id, .slot = feed->slot};
	return vote != NULL;
}

apus_seq apus_dp_confirm_reached(const struct apus_dp_reader_state *feed,
				 const struct apus_dp_resume_writer *w)
{
	const struct apus_dp_vote *vote = vote_of(feed, w);

	return vote ? vote->seq : w->last;
}

enum apus_dp_admit_result apus_dp_confirm_screen(struct apus_dp_reader_state *feed,
						 struct apus_dp_resume_writer *w, apus_seq seq)
{
	const struct apus_dp_resume *p = feed->reader->durable.resume;

	if (p->stores <= 1 || count_holders(feed, w, seq) >= p->stores)
		return APUS_DP_STORED;
	return add_vote(feed, w, seq) ? APUS_DP_IGNORED : APUS_DP_REFUSED;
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
