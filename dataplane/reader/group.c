/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Readers of one subscriber at group scope: coherent sets of a publisher that several of them receive parts
 * of, order across them, and the frozen view between begin_access and end_access.
 *
 * A group set is named by its publisher and the group number it began with. It is complete when every writer
 * of that publisher that any reader here is matched with has *passed* it: ended its part, or shown by a later
 * group number that it has none. One writer's part broken breaks all of it.
 *
 * A reader that joins or leaves during a set has no part in it, and so costs the other readers nothing.
 */
#include "dataplane/reader/group.h"

#include "dataplane/reader/internal.h"

/* ---- membership ----------------------------------------------------------------------------- */

static bool same_publisher(const struct apus_dp_reader_state *a,
			   const struct apus_dp_reader_state *b)
{
	if (a->publisher.value == 0 || b->publisher.value == 0)
		return apus_guid_equal(&a->guid, &b->guid);
	return a->publisher.value == b->publisher.value &&
	       apus_prefix_equal(&a->prefix, &b->prefix);
}

static bool takes_part(const struct apus_dp_reader *r)
{
	return r->inbox.sets && !r->durable.catchup.is_ending;
}

/* The subscriber's match behind `s` (NULL: its first) with a writer of the publisher of `of`. */
static struct apus_dp_reader_state *next_state(const struct apus_dp_reader_state *of,
					       const struct apus_dp_reader_state *s)
{
	const struct apus_dp_reader *r = s ? s->reader : of->reader->config.subscriber->first;

	for (uint32_t slot = s ? s->slot + 1 : 0; r; r = r->group.next, slot = 0)
		for (; takes_part(r) && slot < r->states_used; slot++)
			if (r->states[slot]->match_id && same_publisher(r->states[slot], of))
				return r->states[slot];
	return NULL;
}

static struct apus_dp_set *set_of(const struct apus_dp_reader_state *s)
{
	return &s->reader->inbox.sets[s->slot];
}

/* ---- coherent sets -------------------------------------------------------------------------- */

/* True if the open set of a match began before that match. After an outage or a loss, the reader should have had
 * the beginning. So should a durable reader that gets its history together with the other readers. */
static bool has_joined_during(const struct apus_dp_reader_state *s)
{
	return set_of(s)->first < s->began && !s->resumed.counted_end && !s->net.window.lost_end &&
	       (!s->reader->config.transient_local || s->reader->inbox.is_latecomer);
}

/* Settles a part if it has ended; is_broken: as incomplete. */
static void settle(struct apus_dp_reader_state *s, bool is_broken, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;

	set_of(s)->broken |= is_broken;
	if (!set_of(s)->ended)
		return;
	if (apus_dp_inbox_settle_set(&r->inbox, s->slot, now)) {
		apus_counter_add(&r->counters.delivered, 1);
		apus_dp_reader_raise(r);
	}
	/* What came behind the set had to wait: it is asked for again
	 * (a_marker_behind_a_waiting_set_is_requested_again). */
	if (s->shm && s->shm->is_stalled) {
		apus_dp_shm_in_resume(s->reader->worker, s->shm);
		s->shm->is_stalled = false;
	}
	if (s->reliable && !s->local && !s->shm && apus_dp_window_has_missing(&s->net.window))
		apus_dp_reader_ask(s, now, 0);
}

/* True if the set `group` of the publisher of `s` is known to lack a part. */
static bool is_awaited(const struct apus_dp_reader_state *s, apus_seq group)
{
	const struct apus_dp_subscriber *g = s->reader->config.subscriber;

	return g->awaited.count && g->awaited.group <= group && same_publisher(s, g->awaited.of);
}

/* How far the set `group` is: 1 all parts have ended, 0 some have not, -1 one is broken. */
static int progress(const struct apus_dp_reader_state *of, apus_seq group)
{
	struct apus_dp_subscriber *g = of->reader->config.subscriber;
	bool is_earliest = true;
	uint32_t count = 0;

	g->awaited.count = 0;
	for (struct apus_dp_reader_state *s = NULL; (s = next_state(of, s));) {
		const struct apus_dp_set *set = set_of(s);
		bool part = set->first && set->group == group && !has_joined_during(s);

		if (s->group_broken == group || (part && set->broken))
			return -1;
		count += part ? !set->ended : s->group_passed < group;
		is_earliest &= !set->ended || set->group >= group;
	}
	if (is_earliest)
		g->awaited = (struct apus_dp_awaited){of, group, count};
	return count == 0;
}

/* The match with the earliest set that waits. A later set cannot be complete before it. */
static struct apus_dp_reader_state *earliest_waiting(const struct apus_dp_reader_state *s)
{
	struct apus_dp_reader_state *earliest = NULL;

	for (struct apus_dp_reader_state *t = NULL; (t = next_state(s, t));)
		if (set_of(t)->ended && (!earliest || set_of(t)->group < set_of(earliest)->group))
			earliest = t;
	return earliest;
}

bool apus_dp_group_end(void *context, uint32_t slot, struct apus_mono now)
{
	struct apus_dp_reader *r = context;
	struct apus_dp_reader_state *s = r->states[slot];
	struct apus_dp_set *set = set_of(s);
	int done;

	if (set->group <= 0 || has_joined_during(s))
		return true; /* the set is no part of a group's */
	if (!set->broken && is_awaited(s, set->group) && --r->config.subscriber->awaited.count)
		return false;
	done = progress(s, set->group);
	if (done == 0)
		return false;
	if (done < 0) {
		set->broken = true;
		s->group_broken = set->group;
	}
	/* The other parts that have ended are settled here, and this one by the caller. */
	for (struct apus_dp_reader_state *t = NULL; (t = next_state(s, t));)
		if (t != s && set_of(t)->first && set_of(t)->group == set->group)
			settle(t, done < 0, now);
	return true;
}

/* Settles the sets of the publisher of `s` that no longer wait. Returns false if one still does. */
static bool settle_waiting(const struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_reader_state *t;

	while ((t = earliest_waiting(s)) && apus_dp_group_end(t->reader, t->slot, now))
		settle(t, false, now);
	return !t;
}

void apus_dp_group_passed(struct apus_dp_reader_state *s, const struct apus_dp_marks *marks,
			  struct apus_mono now)
{
	struct apus_dp_subscriber *g = s->reader->config.subscriber;
	const apus_seq before = s->group_passed;
	apus_seq passed = marks->group_seq;

	if (!s->reader->inbox.options.group_end)
		return;
	if (apus_dp_marks_end(marks))
		passed = marks->group_coherent_seq;
	else if (marks->coherent_seq > 0)
		passed = marks->group_coherent_seq - 1;
	if (passed <= before)
		return;
	s->group_passed = passed;
	if (is_awaited(s, passed) && before < g->awaited.group)
		g->awaited.count--;
	if (is_awaited(s, INT64_MAX))
		return;
	/* Sets of the same publisher may have waited for what this writer has just shown. */
	if (settle_waiting(s, now))
		g->awaited = (struct apus_dp_awaited){s, INT64_MAX, 1};
}

void apus_dp_group_overtake(struct apus_dp_reader_state *s, apus_seq number, struct apus_mono now)
{
	const apus_seq group = set_of(s)->group;

	s->reader->config.subscriber->awaited.count = 0;
	for (struct apus_dp_reader_state *t = NULL; (t = next_state(s, t));) {
		struct apus_dp_set *set = set_of(t);

		if (!t->order.is_waiting || t->order.number <= number)
			continue;
		t->group_passed = apus_seq_max(t->group_passed, group);
		/* Samples of its part may be lost with the marker. */
		if (set->first && set->group == group && !set->ended)
			set->ended = set->broken = true;
	}
	if (apus_dp_group_end(s->reader, s->slot, now))
		settle(s, false, now);
}

static bool has_sets(const struct apus_dp_subscriber *g)
{
	for (const struct apus_dp_reader *r = g->first; r; r = r->group.next)
		for (uint32_t slot = 0; r->inbox.sets && slot < r->states_used; slot++)
			if (r->inbox.sets[slot].first)
				return true;
	return false;
}

void apus_dp_group_unmatch(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_subscriber *g = s->reader->config.subscriber;
	apus_seq part;

	if (!s->reader->inbox.options.group_end)
		return;
	g->awaited.count = 0;
	g->may_have_sets = g->may_have_sets && has_sets(g);
	if (!g->may_have_sets)
		return;
	if (!takes_part(s->reader)) {
		(void)settle_waiting(s, now);
		return;
	}
	part = set_of(s)->first ? set_of(s)->group : 0;
	for (struct apus_dp_reader_state *t = NULL; (t = next_state(s, t));) {
		struct apus_dp_set *set = set_of(t);

		if (t == s || set->first == 0 || set->group <= 0)
			continue;
		/* Its part went with it, or what it had for that set nobody knows. */
		if (set->group == part || s->group_passed < set->group)
			settle(t, true, now);
	}
}

/* ---- order and the frozen view -------------------------------------------------------------- */

static const struct apus_dp_select unread = {.sample_states = APUS_SAMPLE_NOT_READ};

static const struct apus_dp_sample *head_of(const struct apus_dp_reader *r)
{
	return r->group.head == APUS_DP_NONE ? NULL : &r->inbox.history.entries[r->group.head];
}

static void set_head(struct apus_dp_reader *r, uint32_t idx)
{
	r->group.head = idx;
	if (apus_dp_subscriber_is_ordered(r->config.subscriber))
		apus_dp_heads_set(&r->config.subscriber->heads, &r->group.sorted, &r->inbox.history,
				  idx, r->config.reliable);
}

/* Gives the reader's head a place: the highest stamp that its read or take may return. In the order by source, the
 * stamps need not rise. */
static void note_place(struct apus_dp_reader *r)
{
	uint64_t *place = &r->inbox.history.listed[r->group.listed_count];

	*place = r->group.listed_count++ && place[-1] > head_of(r)->stamp ? place[-1]
									  : head_of(r)->stamp;
}

void apus_dp_group_follow_list(struct apus_dp_reader *r, struct apus_dp_select *s)
{
	const struct apus_dp_select *listed = &r->config.subscriber->listed;

	/* An application that selects in another way does not follow the list. */
	if (s->instance != APUS_INSTANCE_NONE || s->next_instance || s->match ||
	    (s->instance_states && s->instance_states != listed->instance_states) ||
	    (s->sample_states && s->sample_states != listed->sample_states) ||
	    (s->view_states && s->view_states != listed->view_states))
		r->group.listed_count = 0;
	if (r->group.listed_next < r->group.listed_count)
		s->stamp_max = r->inbox.history.listed[r->group.listed_next];
}

/* Sets the head of an active reader, and reviews a reader that has none. */
static void find_head(struct apus_dp_reader *r, const struct apus_dp_select *select,
		      struct apus_mono now)
{
	struct apus_dp_history *h = &r->inbox.history;

	r->group.listed_count = r->group.listed_next = 0;
	while (!apus_dp_reader_sweep(r, now))
		continue;
	set_head(r, apus_dp_history_peek(h, select, APUS_DP_NONE, now));
	if (head_of(r))
		return;
	apus_dp_roster_review(r, select->sample_states == APUS_SAMPLE_NOT_READ &&
					 apus_dp_history_peek(h, &unread, APUS_DP_NONE, now) ==
						 APUS_DP_NONE);
	/* The end of an access does not visit this reader. */
	if (r->events.is_inactive && h->first == APUS_DP_NONE)
		apus_dp_reader_lower_event(r);
}

uint32_t apus_dp_group_list(struct apus_dp_subscriber *g, const struct apus_dp_select *select,
			    struct apus_mono now, void **users_out, uint32_t max)
{
	const bool is_ordered = apus_dp_subscriber_is_ordered(g);
	struct apus_dp_head *first;
	struct apus_dp_reader *r;
	uint32_t count = 0;

	if (APUS_INVARIANTS)
		apus_dp_roster_check(g);
	g->listed = *select;
	if (select->sample_states != APUS_SAMPLE_NOT_READ)
		apus_dp_roster_activate_quiet(&g->roster);
	/* The next call goes on behind a full list, so a short list starves no reader. */
	for (uint32_t left = g->roster.active_count; left && count < max; left--) {
		r = apus_dp_roster_next(&g->roster);
		find_head(r, select, now);
		if (!is_ordered && head_of(r))
			users_out[count++] = r->config.user;
	}
	while (is_ordered && count < max && (first = apus_dp_heads_first(&g->heads))) {
		r = APUS_CONTAINER_OF(first, struct apus_dp_reader, group.sorted);
		users_out[count++] = r->config.user;
		if (g->frozen)
			note_place(r);
		set_head(r, apus_dp_history_peek(&r->inbox.history, select, r->group.head, now));
	}
	return count;
}
