/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Changes that the store has removed before a running reader got them; see client.h.
 *
 * A reader that returns after its lease looks like a new one. The store therefore names the latest removal of
 * each origin to every reader, which compares it with its own start and with what it has had. The end of a round
 * tells the reader which origins it is owed no more of, so that their later removal is no news.
 */
#include "store/replay/client.h"

#include "toolkit/common/session.h"

/* A feed names at most so many origins of a version, the latest first. */
#define ORIGINS_MAX 256
/* A running reader finds a writer within this time, and answers a round. */
#define REACH_NS (3000 * NS_PER_MS)

static enum apus_feed_reach reach_of(const struct client *c, const struct source *own)
{
	const struct writer_state *w = own ? own->user : NULL;
	const int64_t joined_ns = wall_now_ns() - (session_now_ns() - c->joined_ns);

	if (!w || c->resumes || !c->answered_wall_ns ||
	    c->answered_wall_ns - w->ended_wall_ns > REACH_NS)
		return APUS_FEED_REACH_NONE;
	if (w->ended_wall_ns - joined_ns > REACH_NS &&
	    w->ended_wall_ns - w->appeared_wall_ns > REACH_NS)
		return APUS_FEED_REACH_LONG;
	return joined_ns < w->appeared_wall_ns && c->round.from_ns ? APUS_FEED_REACH_BRIEF
								   : APUS_FEED_REACH_NONE;
}

struct telling {
	struct client *client;
	int64_t after_id;
};

/* An ordinary reader counts on a live writer. One that resumes learns of a removed log from log.c. */
static void note_unsent(void *telling, const struct origin *o)
{
	const struct telling *t = telling;
	struct client *c = t->client;
	const struct source *own = keeper_find(c->store, &o->guid);

	if (o->removed_time_ns <= c->moved_wall_ns ||
	    (o->removed_id && o->removed_id <= t->after_id) ||
	    (c->resumes ? o->removed_seq || walk_requested(c, &o->guid) >= o->heard_seq
			: keeper_is_live(own)))
		return;
	feed_note(&c->feed, APUS_FEED_UNSENT,
		  (struct apus_sample_identity){o->guid, reach_of(c, own)}, o->removed_time_ns);
}

static void note_served(void *client, const struct origin *o)
{
	struct client *c = client;
	const struct source *own = keeper_find(c->store, &o->guid);

	if (o->last_id <= c->round.last_id && !keeper_is_live(own) &&
	    (!own || ((const struct writer_state *)own->user)->ended_ns <= c->round.to_ns))
		feed_note(&c->feed, APUS_FEED_SERVED, (struct apus_sample_identity){o->guid, 1},
			  o->last_time_ns);
}

/* The versions of a place share their origins, so one feed without rows is enough. */
static bool is_last_of_place(const struct client *c, const struct topic_version *version)
{
	const struct topic_version *s = version->next_of_topic;

	while (s && !(s->place == version->place && s->id <= c->round.last_version_id &&
		      versions_fit(c, s)))
		s = s->next_of_topic;
	return !s;
}

static bool takes_notes(const struct client *c, const struct topic_version *version)
{
	return c->requested.reliability == APUS_RELIABLE && !c->repairs && !c->round.repeats &&
	       versions_fit(c, version) &&
	       (c->phase == SEARCHING ? c->takes_identities && is_last_of_place(c, version)
				      : c->was_asked);
}

void unsent_tell(struct client *c, int64_t after_id)
{
	struct database *d = &c->store->database;

	for (const struct topic_version *s = d->versions; (s = walk_version_from(c, s, -1));
	     s = s->next)
		if (takes_notes(c, s))
			database_visit_removed(d, s, after_id ? after_id : -1, true, ORIGINS_MAX,
					       note_unsent, &(struct telling){c, after_id});
}

void unsent_end_round(struct client *c)
{
	struct database *d = &c->store->database;

	for (const struct topic_version *s = d->versions;
	     (s = walk_version_from(c, s, c->round.after_id)); s = s->next)
		if (takes_notes(c, s))
			database_visit_latest(d, s, c->round.after_id, ORIGINS_MAX, note_served, c);
}
