/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One instance in several places of a reader; see client.h. The file keeps an older value beside the change that
 * has replaced it, because other readers match only the older one's place. This reader must not end with it.
 */
#include "store/replay/client.h"

/* A key that all places use costs a lookup in each, for each row. A reader of more places than this therefore gets
 * those that share no partition as they are. */
#define COMPARED_PLACES_MAX 16

void siblings_count_places(struct client *c)
{
	int64_t place = 0;

	c->place_count = 0;
	for (const struct topic_version *s = c->version->first_of_topic; s; s = s->next_of_topic) {
		if (s->place != place && versions_fit(c, s)) {
			place = s->place;
			c->place_count++;
		}
	}
}

static bool fits(const void *client, const struct topic_version *version)
{
	return versions_fit(client, version);
}

/* Such a reader takes the logged rows of different places in any order. */
static bool wants_latest(const struct client *c)
{
	return !c->takes_identities ||
	       (c->requested.history != APUS_KEEP_ALL && c->requested.durability != APUS_VOLATILE);
}

static bool is_hidden(struct client *c, const struct row *row, const struct siblings *all)
{
	const bool has_ended = all->later.sample.kind & APUS_DISPOSE;

	/* Such a reader gets no dispose, and one version after the other. */
	if (!c->takes_identities)
		return has_ended ||
		       (!all->is_apart && (!row->log || c->requested.history != APUS_KEEP_ALL));
	if (wants_latest(c) && !all->is_apart)
		return true;
	if (row->log)
		return false;
	if (row->flags & ROW_TOMBSTONE)
		return !all->is_apart;
	return has_ended || (c->resumes && walk_has_passed(c, &all->later)) ||
	       (!all->is_apart && all->later.flags & ROW_TOMBSTONE && !row->sample.kind);
}

/* The cursors of an ordinary reader leave out the values. */
static bool is_behind(struct client *c, const struct row *later)
{
	const struct topic_version *version =
		database_find_version(&c->store->database, later->version);

	return later->flags & ROW_TOMBSTONE || walk_has_passed(c, later) ||
	       (!c->resumes && later->id <= c->after_id &&
		walk_version_from(c, version, -1) == version);
}

/* The feed has no later row that could correct an instance's last logged one. */
static void end_log(struct client *c, struct row *row, const struct row *later)
{
	if (later->sample.kind & APUS_DISPOSE)
		row_join_dispose(row);
	else if (later->flags & ROW_TOMBSTONE && c->resumes)
		doubts_tell(c, APUS_FEED_DOUBTS_VALUE);
}

void siblings_apply(struct client *c, const struct topic_version *version, struct row *row)
{
	const struct scope scope = {c->place_count > COMPARED_PLACES_MAX ? REACH_SHARED : REACH_ALL,
				    fits, c};
	struct database *d = &c->store->database;
	struct heard replaced = {0};
	struct siblings all;

	if (c->place_count < 2 || row->flags & ROW_STANDBY ||
	    (row->log && !wants_latest(c) && !database_is_latest(d, version, row)))
		return;
	all = database_siblings(d, version, row, scope);
	if (all.is_doubtful && (version->publication.keyed || !row->log))
		doubts_tell(c, APUS_FEED_DOUBTS_ORDER);
	/* The feed orders the logs of writers that have left. */
	for (uint32_t i = 0; i < all.replaced.count; i++)
		if (!row->log ||
		    keeper_is_live(keeper_find(c->store, &all.replaced.writers[i].guid)))
			heard_append(&replaced, all.replaced.writers[i]);
	database_add_replaced(d, version, row, &replaced);
	if (!all.later.id)
		return;
	if (is_hidden(c, row, &all))
		row->flags |= ROW_STANDBY;
	else if (row->log && !all.is_apart && is_behind(c, &all.later))
		end_log(c, row, &all.later);
}
