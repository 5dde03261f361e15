/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The routes: which destinations a writer has, and what is the same for all samples to each of them.
 * They are derived anew when a snapshot is applied and when a reader starts or stops answering.
 */
#include "base/buckets.h"
#include "dataplane/writer/log.h"
#include "dataplane/writer/send/join.h"

#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

static_assert(sizeof(struct apus_dp_writer_state) % APUS_CACHE_LINE == 0, "an array of lines");

int apus_dp_writer_reserve_matches(struct apus_dp_writer *w, uint32_t capacity,
				   struct apus_shm_arena *arena, struct apus_budget *budget)
{
	struct apus_dp_writer_filtering *f = &w->filtering;
	const uint32_t buckets = UINT32_C(4) << (31 - __builtin_clz(capacity)),
		       old = w->readers.match_capacity;
	const struct apus_dp_array arrays[] = {
		APUS_DP_ARRAY(w->readers.states, capacity, old),
		APUS_DP_ARRAY(w->readers.order, capacity, old),
		APUS_DP_ARRAY(w->readers.next_order, capacity, old),
		APUS_DP_ARRAY(w->routes.paused_at, capacity, old),
		APUS_DP_ARRAY(w->readers.owing, capacity, old),
		APUS_DP_ARRAY(w->routes.destinations, capacity, old),
		APUS_DP_ARRAY(w->routes.paused, capacity, w->routes.paused_count),
		{&w->routes.locals.at, capacity, sizeof(void *), 0, 0},
		{&w->routes.subflows.at, capacity, sizeof(void *), 0, 0},
		APUS_DP_ARRAY(w->routes.by_destination, capacity, 0),
		APUS_DP_ARRAY(w->routes.by_addr, buckets, 0),
		APUS_DP_ARRAY(w->readers.by_guid, buckets, 0),
		APUS_DP_ARRAY(f->first, (size_t)capacity + 1, 0),
		APUS_DP_ARRAY(f->passed, capacity, 0),
		APUS_DP_ARRAY(f->followers, capacity, 0),
	};

	if (apus_dp_block_resize(&w->readers.match_block, arrays, APUS_ARRAY_LENGTH(arrays), arena,
				 budget) != 0)
		return APUS_ENOMEM;
	w->readers.match_capacity = capacity;
	w->routes.bucket_mask = buckets - 1;
	return 0;
}

/* --- network destinations -------------------------------------------------------------------- */

static bool is_served(const struct apus_dp_writer_state *s)
{
	return !s->host.local && !s->host.shm && s->net.addr.family && !s->net.awaited &&
	       !s->demoted;
}

/* The bucket of an address in `by_addr`, or the empty one where it belongs. */
struct bucket {
	struct apus_buckets table;
	uint32_t hash, at, destination;
};

static struct bucket find_addr(const struct apus_dp_writer *w, const struct apus_dp_addr *addr)
{
	struct bucket b = {apus_buckets_over(w->routes.by_addr, w->routes.bucket_mask + 1),
			   (uint32_t)XXH3_64bits(addr, sizeof(*addr))};

	b.at = apus_buckets_find(&b.table, b.hash, addr, sizeof(*addr),
				 &w->routes.destinations->addr, sizeof(*w->routes.destinations));
	b.destination = apus_buckets_get(&b.table, b.at);
	return b;
}

static bool listens_to(const struct apus_dp_writer_state *s, const struct apus_dp_addr *group)
{
	return !s->host.local && !s->host.shm && group->family &&
	       apus_dp_addr_equal(&s->match->multicast, group);
}

/* True if a group would serve two addresses, one of them on its link. It counts only its members, or all
 * readers that could become members. */
static bool is_worthwhile(const struct apus_dp_writer *w, const struct apus_dp_addr *group,
			  bool of_members)
{
	const struct apus_dp_addr *last = NULL;
	bool has_two = false, is_on_link = false;

	APUS_DP_EACH_MATCH (s, w) {
		if (!listens_to(s, group))
			continue;
		/* An awaited reader must not see samples yet. One that reports ignores them by itself. */
		if (s->net.awaited && !s->demoted && s->rules != APUS_DP_RULES_REPORTS)
			return false;
		if (of_members ? s->net.reach.place != APUS_DP_MEMBER : !is_served(s))
			continue;
		has_two |= last && !apus_dp_addr_equal(last, &s->net.addr);
		is_on_link |= !s->match->is_off_link;
		last = &s->net.addr;
	}
	return has_two && is_on_link;
}

/* A GAP for the whole group is true only for the readers that the group serves. */
static bool may_share_gaps(const struct apus_dp_writer *w, uint32_t idx)
{
	const struct apus_dp_destination *d = &w->routes.destinations[idx];

	if (!apus_dp_addr_is_multicast(&d->addr) || !w->readers.filtered_count)
		return false;
	APUS_DP_EACH_MATCH (s, w) {
		const bool is_aware = apus_wire_peer_is_apus(&s->match->peer);

		/* A worker that has another group for this topic may be in this one for a second topic. */
		if (is_aware ? listens_to(s, &s->match->multicast) && s->destination != idx
			     : listens_to(s, &d->addr))
			return false;
	}
	return true;
}

static struct apus_dp_destination *add_destination(struct apus_dp_writer *w,
						   struct apus_dp_writer_state *s,
						   enum apus_dp_route_kind kind)
{
	struct apus_dp_destination *d = &w->routes.destinations[w->routes.destination_count];

	s->destination = w->routes.destination_count++;
	*d = (struct apus_dp_destination){.kind = (uint8_t)kind,
					  .state = s,
					  .local_generation =
						  s->host.local ? s->match->local_generation : 0};
	d->filtered = apus_dp_writer_may_index(w, d);
	w->readers.indexed_count += d->filtered;
	d->filtered |= apus_dp_is_filtered(s) || w->config.directed;
	return d;
}

static void add_to_address(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			   bool uses_group)
{
	const struct apus_dp_addr *addr = uses_group && s->net.reach.place == APUS_DP_MEMBER
						  ? &s->match->multicast
						  : &s->net.addr;
	const struct apus_dp_writer_target own = apus_dp_writer_target_of(w, s);
	const struct bucket found = find_addr(w, addr);
	struct apus_dp_destination *d;

	if (found.destination != APUS_BUCKETS_NONE && !w->config.role && !w->config.shows_filter) {
		s->destination = found.destination;
		d = &w->routes.destinations[s->destination];
		d->target.reader.value = 0;
	} else {
		d = add_destination(w, s, APUS_DP_TO_NETWORK);
		apus_buckets_set(&found.table, found.at, found.hash, s->destination);
		d->addr = *addr;
		d->target = own;
		d->target.to = &d->addr;
		/* A peer that is not known yet may listen, and would keep a record that is not for
		 * it (a_record_that_varies_by_peer_is_not_multicast). */
		if (w->config.writes_records && apus_dp_addr_is_multicast(addr))
			d->mixed_forms = APUS_FORM_RECORDS;
	}
	d->state_count++;
	if (s->net.reach.place == APUS_DP_TRIAL && !uses_group)
		d->target.trial = &s->match->multicast;
	d->filtered &= apus_dp_is_filtered(s) || w->config.directed;
	d->reliable |= apus_dp_is_reliable(s);
	d->has_reports |= s->rules == APUS_DP_RULES_REPORTS;
	d->has_blocker |= apus_dp_is_reliable(s) && !s->match->never_blocks;
	if (!apus_dp_is_reliable(s))
		d->best_effort = s;
	d->is_tallied |=
		apus_dp_writer_tallies_for(w, s) && (s->signed_from || !apus_dp_is_reliable(s));
	d->is_tallied |=
		s->net.reach.place != APUS_DP_NO_GROUP; /* that timer also keeps the probes going */
	d->mixed_forms |= d->target.form ^ own.form;
	d->target.form &= own.form;
	d->target.inline_qos |= s->match->inline_qos;
	d->target.runs = own.runs < d->target.runs ? own.runs : d->target.runs;
	d->target.state_count |= s->match->filter_info; /* counted by group_by_destination() */
	if (d->target.dest && !apus_prefix_equal(d->target.dest, &s->prefix))
		d->target.dest = NULL;
}

static void group_by_destination(struct apus_dp_writer *w)
{
	uint32_t at = 0;

	for (uint32_t i = 0; i < w->routes.network_count; i++) {
		struct apus_dp_destination *d = &w->routes.destinations[i];

		d->shares_gaps = may_share_gaps(w, i);
		/* The filter results of a whole group would be longer than a sample
		 * (a_group_gets_no_filter_results). */
		d->target.state_count =
			d->target.state_count && !d->shares_gaps ? d->state_count : 0;
		at += d->state_count;
		d->target.states = w->routes.by_destination + at;
	}
	w->waiting.target.states = w->routes.by_destination + at;
	w->waiting.state_count = 0;
	for (uint32_t i = w->readers.match_count; i-- > 0;) {
		struct apus_dp_writer_state *s = &w->readers.states[w->readers.order[i]];

		if (apus_dp_writer_is_on_network(w, s)) {
			struct apus_dp_destination *d = &w->routes.destinations[s->destination];

			w->routes.by_destination[--d->target.states - w->routes.by_destination] =
				s->idx;
			d->state = s;
		} else if (apus_dp_sends_acknacks(s)) {
			w->routes.by_destination[at + w->waiting.state_count++] = s->idx;
		}
	}
}

/* Gives a destination to all readers of one group. A topic has few groups. */
static void add_group(struct apus_dp_writer *w, const struct apus_dp_addr *group)
{
	const bool is_open = is_worthwhile(w, group, false);
	bool is_used;

	APUS_DP_EACH_MATCH (s, w)
		if (!is_open && listens_to(s, group))
			s->net.reach.place = APUS_DP_NO_GROUP;
		else if (is_served(s) && listens_to(s, group) && !s->net.reach.place)
			apus_dp_writer_open_reach(w, s);
	is_used = w->reach.flood < APUS_DP_FLOOD_SPARED && is_worthwhile(w, group, true);
	APUS_DP_EACH_MATCH (s, w)
		if (is_served(s) && listens_to(s, group) && s->destination == UINT32_MAX)
			add_to_address(w, s, is_used);
	/* A joining reader takes the group's samples beside its own subflow. Without repairs, it would lose what
	 * the members' filters make the group skip (reader/overheard-gaps). */
	APUS_DP_EACH_MATCH (s, w)
		if (is_used && s->net.reach.place == APUS_DP_JOINING && listens_to(s, group) &&
		    !apus_dp_is_reliable(s))
			w->routes.destinations[find_addr(w, group).destination].filtered = false;
}

static void derive_network(struct apus_dp_writer *w)
{
	memset(w->routes.by_addr, 0,
	       ((size_t)w->routes.bucket_mask + 1) * sizeof(*w->routes.by_addr));
	w->routes.destination_count = w->routes.network_count;
	APUS_DP_EACH_MATCH (s, w) {
		if (!is_served(s) || s->destination != UINT32_MAX)
			continue;
		if (s->match->multicast.family && !w->config.role && !w->config.shows_filter)
			add_group(w, &s->match->multicast);
		else
			add_to_address(w, s, false);
	}
	w->routes.network_count = w->routes.destination_count;
	group_by_destination(w);
}

/* --- all routes ------------------------------------------------------------------------------ */

/* Takes from the old routes what a reader must keep, and counts the reader. */
static void count_reader(struct apus_dp_writer *w, struct apus_dp_writer_state *s)
{
	/* A local reader's own test is just as near. */
	const bool has_filter = w->service.selects || (s->match->predicate && !s->host.local &&
						       !apus_dp_writes_replies(w));

	apus_dp_writer_skip_to(s, w->seq.sent);
	if (apus_dp_is_reliable(s))
		s->acked = apus_dp_writer_acked_by(w, s);
	/* A reader without a subflow learns by HEARTBEATs of all there is. */
	if (s->destination >= w->routes.paused_count + w->routes.network_count)
		s->owed_last = w->seq.sent;
	if (s->destination >= w->routes.network_count)
		s->destination = UINT32_MAX;
	if (!is_served(s) || !s->match->multicast.family)
		s->net.reach.place = APUS_DP_NO_GROUP;
	s->owing_at = 0;
	/* Samples that are not sent yet meet the filters of then. */
	if (has_filter && !apus_dp_is_filtered(s)) {
		s->filtered_from = w->seq.sent + 1;
		s->filtered_to = INT64_MAX;
		s->rejected -= w->filtering.evaluated;
		w->filtering.has_evaluated = true;
	} else if (!has_filter && apus_dp_is_filtered(s)) {
		s->filtered_to = w->seq.sent + 1;
		s->rejected += w->filtering.evaluated;
	}
	s->is_filtered = has_filter;
	w->readers.local_count += s->host.local != NULL;
	w->readers.shm_count += s->host.shm != NULL;
	w->readers.filtered_count += has_filter;
	w->readers.awaited_count += s->net.awaited;
	w->readers.demoted_count += s->demoted;
	w->readers.behind_count += s->host.behind;
	w->readers.may_drop |= s->match->never_blocks && apus_dp_is_reliable(s);
	w->readers.has_inline_qos |= s->match->inline_qos;
	w->readers.has_conversions |= (apus_dp_writer_own_form(w, s->match->form) &
				       (APUS_FORM_LAYOUTS | APUS_FORM_KEY_HASHES)) != 0;
}

/* A reader with a subflow of its own leaves the others as they are (a_newcomer_leaves_other_subflows_alone). */
static bool is_apart(const struct apus_dp_writer *w, const struct apus_dp_writer_state *newcomer)
{
	APUS_DP_EACH_MATCH (s, w)
		if (s != newcomer && apus_dp_addr_equal(&s->net.addr, &newcomer->net.addr))
			return false;
	return is_served(newcomer) && !is_worthwhile(w, &newcomer->match->multicast, false);
}

/* The readers that get what is written now, even if this process then crashes. */
static uint32_t count_matched(const struct apus_dp_writer *w)
{
	uint32_t count = 0;

	APUS_DP_EACH_MATCH (s, w)
		count += !s->net.awaited && !(s->host.shm && s->host.shm->is_unaccepted);
	return count;
}

void apus_dp_writer_derive(struct apus_dp_writer *w, const struct apus_dp_writer_state *newcomer)
{
	apus_invariant(w->seq.sent == w->seq.handed);
	/* An index that names more filters than there is room for matches cannot be used. */
	if (apus_dp_writes_replies(w) || w->service.selects ||
	    (w->filtering.index && w->filtering.index->filter_count > w->readers.match_capacity))
		w->filtering.index = NULL;
	if (!newcomer || !is_apart(w, newcomer))
		apus_dp_writer_pause_subflows(w);
	w->readers.local_count = w->readers.shm_count = w->readers.filtered_count =
		w->readers.indexed_count = 0;
	w->readers.awaited_count = w->readers.demoted_count = w->readers.behind_count =
		w->readers.owing_count = 0;
	w->readers.has_conversions = w->readers.has_inline_qos = w->readers.may_drop = false;
	APUS_DP_EACH_MATCH (s, w)
		count_reader(w, s);
	derive_network(w);
	APUS_DP_EACH_MATCH (s, w) {
		if (s->host.local || s->host.shm)
			add_destination(w, s, s->host.local ? APUS_DP_TO_LOCAL : APUS_DP_TO_LOG);
		if (apus_dp_is_reliable(s) && (apus_dp_is_pinned(s) || s->acked < w->seq.sent))
			apus_dp_writer_owing_enter(w, s->idx);
	}
	apus_dp_writer_resume_subflows(w);
	w->flow.awaits_acks = false;
	w->readers.may_be_refused = apus_dp_writer_may_be_refused(w);
	apus_dp_writer_filter_derive(w);
	apus_dp_writer_derive_logs(w);
	apus_dp_writer_replan(w);
	/* Relaxed: a number for other threads to look at; nothing is published with it. */
	atomic_store_explicit(&w->readers.matched, count_matched(w), memory_order_relaxed);
	apus_dp_worker_notify(w->worker); /* a thread may wait for that number */
	/* A best-effort reader that joins a subflow skips its backlog (found/full-after-plan). */
	apus_dp_writer_settle(w);
}
