/* SPDX-License-Identifier: Apache-2.0 */
/* The readers that a subscriber has to visit; see roster.h. */
#include "dataplane/reader/group.h"
#include "dataplane/reader/internal.h"

static struct apus_dp_roster *roster_of(const struct apus_dp_reader *r)
{
	return &r->config.subscriber->roster;
}

/* Takes a reader out of the list that it is in, if any. */
static void take_out(struct apus_dp_reader *r)
{
	struct apus_dp_roster *roster = roster_of(r);

	if (!r->group.roster_link)
		return;
	if (roster->cursor == r)
		roster->cursor = r->group.roster_next;
	apus_dp_heads_set(&r->config.subscriber->heads, &r->group.sorted, NULL, APUS_DP_NONE,
			  false);
	roster->active_count -= !r->events.is_inactive;
	APUS_DLIST_REMOVE(r, group.roster_next, group.roster_link);
	r->group.roster_link = NULL;
}

void apus_dp_roster_join(struct apus_dp_reader *r)
{
	APUS_DLIST_PUSH(r->config.subscriber->first, r, group.next, group.link);
	r->inbox.is_latecomer =
		r->config.subscriber->stamp > 1 || r->config.subscriber->may_have_sets;
	r->events.is_inactive = !r->config.sink;
	apus_dp_roster_activate(r);
}

void apus_dp_roster_leave(struct apus_dp_reader *r)
{
	APUS_DLIST_REMOVE(r, group.next, group.link);
	take_out(r);
	r->events.is_inactive = false;
}

void apus_dp_roster_activate(struct apus_dp_reader *r)
{
	if (!r->events.is_inactive)
		return;
	take_out(r);
	APUS_DLIST_PUSH(roster_of(r)->active, r, group.roster_next, group.roster_link);
	roster_of(r)->active_count++;
	r->events.is_inactive = false;
}

void apus_dp_roster_activate_quiet(struct apus_dp_roster *roster)
{
	while (roster->quiet)
		apus_dp_roster_activate(roster->quiet);
}

struct apus_dp_reader *apus_dp_roster_next(struct apus_dp_roster *roster)
{
	struct apus_dp_reader *r = roster->cursor ? roster->cursor : roster->active;

	roster->cursor = r->group.roster_next;
	return r;
}

void apus_dp_roster_review(struct apus_dp_reader *r, bool is_all_read)
{
	const struct apus_dp_inbox *inbox = &r->inbox;
	const bool is_empty = inbox->history.first == APUS_DP_NONE;

	/* A lease that ends and a late sample add entries, but no timer need be set for them. */
	if (!(is_empty || is_all_read) || inbox->peers.leased || inbox->options.late ||
	    apus_dp_inbox_is_sweeping(inbox))
		return;
	take_out(r);
	if (!is_empty)
		APUS_DLIST_PUSH(roster_of(r)->quiet, r, group.roster_next, group.roster_link);
	r->events.is_inactive = true;
}

void apus_dp_roster_check(const struct apus_dp_subscriber *subscriber)
{
	uint32_t active_count = 0;

	for (const struct apus_dp_reader *r = subscriber->first; r; r = r->group.next) {
		const struct apus_dp_history *h = &r->inbox.history;

		active_count += !r->events.is_inactive && !r->config.sink;
		if (!r->events.is_inactive)
			continue;
		apus_invariant(!apus_dp_inbox_is_sweeping(&r->inbox) || h->is_purging);
		apus_invariant(!r->inbox.peers.leased && !r->group.listed_count);
		apus_invariant(
			h->last == APUS_DP_NONE ||
			(r->group.roster_link && (h->entries[h->last].read || h->any_expires)));
	}
	apus_invariant(active_count == subscriber->roster.active_count);
}
