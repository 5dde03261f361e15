/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The plan: which destinations a writer has, and what is the same for all samples to each of them.
 * It is derived anew when a snapshot is applied and when a reader starts or stops answering.
 */
#include "dataplane/writer/log.h"
#include "dataplane/writer/send/sender.h"

#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

_Static_assert(sizeof(struct apus_dp_writer_state) % APUS_CACHE_LINE == 0, "an array of lines");

int apus_dp_writer_reserve_matches(struct apus_dp_writer *w, uint32_t capacity,
				   struct apus_shm_arena *arena, struct apus_budget *budget)
{
	struct apus_dp_writer_filtering *f = &w->filtering;
	const uint32_t buckets = UINT32_C(4) << (31 - __builtin_clz(capacity)),
		       old = w->match_capacity;
	const struct apus_dp_array arrays[] = {
		APUS_DP_ARRAY(w->states, capacity, old),
		APUS_DP_ARRAY(w->order, capacity, old),
		APUS_DP_ARRAY(w->scratch, capacity, old),
		APUS_DP_ARRAY(w->newcomers, capacity, old),
		APUS_DP_ARRAY(w->owing, capacity, old),
		APUS_DP_ARRAY(w->destinations, capacity, old),
		APUS_DP_ARRAY(w->paused, capacity, w->paused_count),
		{&w->selected, capacity, sizeof(void *), 0, 0},
		APUS_DP_ARRAY(w->by_destination, capacity, 0),
		APUS_DP_ARRAY(w->by_addr, buckets, 0),
		APUS_DP_ARRAY(f->first, (size_t)capacity + 1, 0),
		APUS_DP_ARRAY(f->passed, capacity, 0),
		APUS_DP_ARRAY(f->followers, capacity, 0),
		APUS_DP_ARRAY(w->reaches, capacity, old),
	};

	if (apus_dp_block_resize(&w->match_block, arrays, APUS_ARRAY_LENGTH(arrays), arena,
				 budget) != 0)
		return APUS_ENOMEM;
	w->match_capacity = capacity;
	w->by_addr_mask = buckets - 1;
	return 0;
}

/* --- network destinations -------------------------------------------------------------------- */

static bool is_served(const struct apus_dp_writer_state *s)
{
	return !s->local && !s->shm && s->addr.family && !s->awaited && !s->demoted;
}

/* The place of an address in the table: the one that `same` accepts, or a free one. */
static uint32_t *find_addr(struct apus_dp_writer *w, const struct apus_dp_addr *addr,
			   const struct apus_dp_addr *of(const struct apus_dp_writer *, uint32_t))
{
	uint32_t at = (uint32_t)XXH3_64bits(addr, sizeof(*addr)) & w->by_addr_mask;

	while (w->by_addr[at] && !apus_dp_addr_equal(of(w, w->by_addr[at] - 1), addr))
		at = (at + 1) & w->by_addr_mask;
	return &w->by_addr[at];
}

static const struct apus_dp_addr *addr_of_destination(const struct apus_dp_writer *w, uint32_t i)
{
	return &w->destinations[i].addr;
}

static const struct apus_dp_addr *group_of_state(const struct apus_dp_writer *w, uint32_t i)
{
	return &w->states[i].match->multicast;
}

static void clear_table(struct apus_dp_writer *w)
{
	memset(w->by_addr, 0, ((size_t)w->by_addr_mask + 1) * sizeof(*w->by_addr));
}

/* What the readers of one group have among them. */
enum { HAS_TWO_ADDRESSES = 1, HAS_LISTENER_ON_LINK = 2, HAS_FLOODED = 4 };

/* Gives each served reader the census of its group: of the members, or of all who could be. It
 * stands in `by_destination`, by state, until the destinations are complete. */
static void take_census(struct apus_dp_writer *w, bool of_members)
{
	uint32_t *census = w->by_destination;

	clear_table(w);
	for (int pass = 0; pass < 3; pass++) {
		APUS_DP_EACH_MATCH (s, w) {
			const bool counts =
				!of_members || (s->reach && s->reach->place == APUS_DP_MEMBER);
			struct apus_dp_writer_state *first;
			uint32_t *place;

			if (!s->reach)
				continue;
			if (pass == 0)
				census[s->idx] = 0;
			place = find_addr(w, &s->match->multicast, group_of_state);
			if (*place == 0 && counts)
				*place = s->idx + 1;
			if (*place == 0 || pass == 0)
				continue;
			first = &w->states[*place - 1];
			if (counts && !apus_dp_addr_equal(&first->addr, &s->addr))
				census[first->idx] |= HAS_TWO_ADDRESSES;
			if (counts && !s->match->is_off_link)
				census[first->idx] |= HAS_LISTENER_ON_LINK;
			if (of_members && s->reach->flood >= APUS_DP_FLOOD_TESTED)
				census[first->idx] |= HAS_FLOODED;
			census[s->idx] = census[first->idx];
		}
	}
}

static bool is_worthwhile(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return w->by_destination[s->idx] == (HAS_TWO_ADDRESSES | HAS_LISTENER_ON_LINK);
}

/* Sets `reach`, and leaves the census of the members. Returns false if no reader has a group. */
static bool find_groups(struct apus_dp_writer *w)
{
	bool any = false;

	APUS_DP_EACH_MATCH (s, w) {
		s->reach = s->match->multicast.family && is_served(s) ? &w->reaches[s->idx] : NULL;
		any |= s->reach != NULL;
	}
	if (!any)
		return false;
	take_census(w, false);
	APUS_DP_EACH_MATCH (s, w) {
		const bool echoes = s->match->peer.features & APUS_WIRE_FEATURE_PROBES;

		if (s->reach && !is_worthwhile(w, s))
			s->reach = NULL;
		if (!s->reach || s->reach->place != APUS_DP_NEW)
			continue;
		/* Nothing repairs the losses of a best-effort reader, so it joins only after an echo. */
		s->reach->place = s->reliable || !echoes ? APUS_DP_MEMBER : APUS_DP_JOINING;
		if (echoes)
			apus_dp_writer_check_reach(w, w->reach.due = (struct apus_mono){0});
	}
	take_census(w, true);
	return true;
}

static bool listens_to(const struct apus_dp_writer_state *s, const struct apus_dp_addr *group)
{
	return !s->local && !s->shm && group->family &&
	       apus_dp_addr_equal(&s->match->multicast, group);
}

/* An awaited reader must not see samples yet. One that reports ignores them by itself. */
static void close_groups(struct apus_dp_writer *w)
{
	APUS_DP_EACH_MATCH (s, w)
		for (uint32_t k = 0; s->awaited && !s->demoted &&
				     s->rules != APUS_DP_RULES_REPORTS && k < w->match_count;
		     k++)
			if (listens_to(&w->states[w->order[k]], &s->match->multicast))
				w->states[w->order[k]].reach = NULL;
}

static bool takes_multicast(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return s->reach && s->reach->place == APUS_DP_MEMBER && is_worthwhile(w, s);
}

/* A GAP for the whole group is true only for the readers that the group serves. */
static bool may_share_gaps(const struct apus_dp_writer *w, uint32_t idx)
{
	const struct apus_dp_destination *d = &w->destinations[idx];

	if (!apus_dp_addr_is_multicast(&d->addr) || !w->filtered_count)
		return false;
	APUS_DP_EACH_MATCH (s, w) {
		const bool is_aware = s->match->peer.features & APUS_WIRE_FEATURE_PROBES;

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
	struct apus_dp_destination *d = &w->destinations[w->destination_count];

	s->destination = w->destination_count++;
	*d = (struct apus_dp_destination){.kind = (uint8_t)kind,
					  .state = s,
					  .local_generation =
						  s->local ? s->match->local_generation : 0};
	d->filtered = apus_dp_writer_may_index(w, d);
	w->indexed_count += d->filtered;
	d->filtered |= apus_dp_is_filtered(s) || w->config.directed;
	return d;
}

static void add_to_address(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			   const struct apus_dp_addr *addr)
{
	const struct apus_dp_writer_target own = apus_dp_writer_target_of(w, s);
	uint32_t *place = find_addr(w, addr, addr_of_destination);
	struct apus_dp_destination *d;

	if (*place && !w->config.role && !w->config.shows_filter) {
		s->destination = *place - 1;
		d = &w->destinations[s->destination];
		d->target.reader.value = 0;
	} else {
		d = add_destination(w, s, APUS_DP_TO_NETWORK);
		*place = w->destination_count;
		d->addr = *addr;
		d->target = own;
		d->target.to = &d->addr;
		/* A peer that is not known yet may listen, and would keep a record that is not for it. */
		if (w->config.writes_records && apus_dp_addr_is_multicast(addr))
			d->mixed_forms = APUS_FORM_RECORDS;
	}
	d->state_count++;
	if (s->reach && s->reach->place == APUS_DP_TRIAL && !is_worthwhile(w, s))
		d->target.trial = &s->match->multicast;
	d->filtered &= apus_dp_is_filtered(s) || w->config.directed;
	d->reliable |= s->reliable;
	if (!s->reliable)
		d->best_effort = s;
	d->is_tallied |= apus_dp_writer_tallies_for(w, s) && (s->signed_from || !s->reliable);
	d->is_tallied |= s->reach != NULL; /* that timer also keeps the probes going */
	d->mixed_forms |= d->target.form ^ own.form;
	d->target.form &= own.form;
	d->target.inline_qos |= s->match->inline_qos;
	d->target.takes_batches &= own.takes_batches;
	d->target.state_count |= s->match->filter_info; /* counted by group_by_destination() */
	if (d->target.dest && !apus_prefix_equal(d->target.dest, &s->prefix))
		d->target.dest = NULL;
}

static void group_by_destination(struct apus_dp_writer *w)
{
	uint32_t at = 0;

	for (uint32_t i = 0; i < w->network_count; i++) {
		struct apus_dp_destination *d = &w->destinations[i];

		d->shares_gaps = may_share_gaps(w, i);
		/* The filter results of a whole group would be longer than a sample. */
		d->target.state_count =
			d->target.state_count && !d->shares_gaps ? d->state_count : 0;
		at += d->state_count;
		d->target.states = w->by_destination + at;
	}
	w->waiting.target.states = w->by_destination + at;
	w->waiting.state_count = 0;
	for (uint32_t i = w->match_count; i-- > 0;) {
		const struct apus_dp_writer_state *s = &w->states[w->order[i]];

		if (apus_dp_writer_is_on_network(w, s))
			w->by_destination[--w->destinations[s->destination].target.states -
					  w->by_destination] = s->idx;
		else if (s->reliable && !s->local && !s->shm)
			w->by_destination[at + w->waiting.state_count++] = s->idx;
	}
}

/* A reader's samples go to its multicast group if that reaches another address as well. */
static void derive_network(struct apus_dp_writer *w)
{
	if (!w->config.role && !w->config.shows_filter && find_groups(w))
		close_groups(w);

	clear_table(w);
	w->destination_count = 0;
	APUS_DP_EACH_MATCH (s, w) {
		s->destination = UINT32_MAX;
		if (is_served(s))
			add_to_address(w, s,
				       takes_multicast(w, s) ? &s->match->multicast : &s->addr);
	}
	w->network_count = w->destination_count;
	group_by_destination(w);
}

/* --- the whole plan -------------------------------------------------------------------------- */

/* Takes from the old plan what a reader must keep, and counts the reader. */
static void count_reader(struct apus_dp_writer *w, struct apus_dp_writer_state *s)
{
	/* A local reader's own test is just as near. */
	const bool has_filter = s->match->predicate && !s->local && !apus_dp_writes_replies(w);

	apus_dp_writer_skip_to(s, w->sent);
	/* Samples that are not sent yet meet the filters of then. */
	if (has_filter && !apus_dp_is_filtered(s)) {
		s->filtered_from = w->sent + 1;
		s->filtered_to = INT64_MAX;
		s->rejected -= w->filtering.evaluated;
		w->filtering.has_evaluated = true;
	} else if (!has_filter && apus_dp_is_filtered(s)) {
		s->filtered_to = w->sent + 1;
		s->rejected += w->filtering.evaluated;
	}
	w->local_count += s->local != NULL;
	w->shm_count += s->shm != NULL;
	w->filtered_count += has_filter;
	w->awaited_count += s->awaited;
	w->demoted_count += s->demoted;
	w->behind_count += s->behind;
	w->may_drop |= s->match->never_blocks && s->reliable;
	w->needs_slot |= (apus_dp_writer_own_form(w, s->match->form) &
			  (APUS_FORM_LAYOUTS | APUS_FORM_KEY_HASHES)) != 0;
}

/* A volatile writer needs no copy of what all its local readers and logs have taken. A limit for
 * each instance has to count that copy, and the ends of sets are kept by their samples. */
static bool keeps_all_samples(const struct apus_dp_writer *w)
{
	const struct apus_dp_cache_limits *l = &w->cache.limits;

	return w->config.transient_local || w->config.publisher || w->config.role ||
	       w->match_count > w->local_count + w->shm_count ||
	       (l->depth == 0 && l->key_bytes_max && l->max_samples_per_instance < l->max_samples);
}

void apus_dp_writer_derive(struct apus_dp_writer *w)
{
	/* An index that names more filters than there is room for matches cannot be used. */
	if (apus_dp_writes_replies(w) ||
	    (w->filtering.index && w->filtering.index->filter_count > w->match_capacity))
		w->filtering.index = NULL;
	apus_dp_writer_pause_streams(w);
	apus_dp_writer_owing_sync(w);
	w->local_count = w->shm_count = w->filtered_count = w->indexed_count = 0;
	w->awaited_count = w->demoted_count = w->behind_count = 0;
	w->needs_slot = w->may_drop = false;
	APUS_DP_EACH_MATCH (s, w)
		count_reader(w, s);
	derive_network(w);
	APUS_DP_EACH_MATCH (s, w)
		if (s->local || s->shm)
			add_destination(w, s, s->local ? APUS_DP_TO_LOCAL : APUS_DP_TO_LOG);
	apus_dp_writer_owing_derive(w);
	apus_dp_writer_resume_streams(w);
	w->credit_seq = 0;
	w->awaits_acks = false;
	w->keeps_all_samples = keeps_all_samples(w);
	w->may_defer = w->match_count == w->shm_count && !w->config.role && w->config.plan &&
		       (w->config.transient_local || !w->keeps_all_samples);
	apus_dp_writer_filter_derive(w);
	apus_dp_writer_derive_logs(w);
	/* Relaxed: a number for other threads to look at; nothing is published with it. */
	atomic_store_explicit(&w->matched, w->match_count - w->awaited_count, memory_order_relaxed);
}
