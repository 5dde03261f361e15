/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Filtering at the writer. The snapshot's index has each distinct filter once. A sample is looked up
 * there, and only the readers whose filters it passes are touched. The result stays with the sample, so
 * a repair is answered by that result and not by a later filter. The history from before a match has
 * no result for that reader, and is evaluated when it is sent. The result for a reader of a log is in
 * its record, and stays with the sample only while that reader is behind.
 *
 * A reliable network reader behind a filtered destination learns of the samples that it
 * has rejected from one GAP: with the next sample, in front of a HEARTBEAT, or by a timer (send/gap.c).
 */
#include "dataplane/filter/index.h"
#include "dataplane/writer/internal.h"
#include "dataplane/writer/replies.h"
#include "dataplane/writer/select.h"
#include "dataplane/writer/service/requests.h"
#include "wire/bytes.h"

#include <string.h>

static uint64_t *many_of(const struct apus_dp_writer *w, uint32_t slot)
{
	return w->filtering.many + (size_t)slot * w->filtering.words;
}

int apus_dp_writer_reserve_results(struct apus_dp_writer *w, struct apus_shm_arena *arena,
				   struct apus_budget *budget)
{
	struct apus_dp_writer_filtering *f = &w->filtering;
	const uint32_t slots = w->cache.slot_count,
		       words = w->readers.match_capacity > APUS_DP_RESULTS_IN_ENTRY
				       ? (w->readers.match_capacity + 63) / 64
				       : 0;
	const struct apus_dp_array rows = {&f->many, slots, words * sizeof(*f->many),
					   f->words ? f->slot_count : 0,
					   f->words * sizeof(*f->many)};

	if (words && apus_dp_block_resize(&f->block, &rows, 1, arena, budget) != 0)
		return APUS_ENOMEM;
	f->slot_count = slots;
	f->words = words;
	return 0;
}

/* A local reader stays a follower while it is not indexed, so that such a change needs no derivation.
 * The readers of a log are selected by its masks, if the index gives sets. */
static bool is_follower(const struct apus_dp_writer_state *s, uint32_t filters)
{
	return (apus_dp_is_filtered(s) || (s->host.local && s->match->local_generation)) &&
	       (!s->host.shm || filters > APUS_DP_INDEX_SET_MAX);
}

/* A counting sort: the readers of a filter are followers[first[id] … first[id + 1]). */
static void group_by_filter(struct apus_dp_writer *w)
{
	struct apus_dp_writer_filtering *f = &w->filtering;
	const uint32_t filters = f->index ? f->index->filter_count : 0;

	memset(f->first, 0, (filters + 1) * sizeof(*f->first));
	APUS_DP_EACH_MATCH (s, w)
		if (filters && is_follower(s, filters))
			f->first[s->match->filter_id]++;
	f->followed = 0;
	for (uint32_t id = 0; id < filters && id < APUS_DP_INDEX_SET_MAX; id++)
		f->followed |= (uint64_t)(f->first[id] != 0) << id;
	for (uint32_t id = 1; id <= filters; id++)
		f->first[id] += f->first[id - 1];
	for (uint32_t i = filters ? w->readers.match_count : 0; i-- > 0;) {
		struct apus_dp_writer_state *s = &w->readers.states[w->readers.order[i]];
		struct apus_dp_destination *d = s->destination == UINT32_MAX
							? NULL
							: &w->routes.destinations[s->destination];

		if (is_follower(s, filters))
			f->followers[--f->first[s->match->filter_id]] =
				(struct apus_dp_writer_follower){
					d && d->kind != APUS_DP_TO_NETWORK ? NULL : s, d};
	}
}

static void open_destination(struct apus_dp_writer *w, struct apus_dp_destination *d)
{
	struct apus_dp_selection *s =
		d->kind == APUS_DP_TO_NETWORK ? &w->routes.subflows : &w->routes.locals;

	d->open_at = s->open_count;
	s->at[s->open_count++] = d;
}

void apus_dp_writer_set_filtered(struct apus_dp_writer *w, struct apus_dp_destination *d,
				 bool filtered)
{
	if (filtered && !d->filtered) {
		w->routes.locals.at[d->open_at] =
			w->routes.locals.at[--w->routes.locals.open_count];
		w->routes.locals.at[d->open_at]->open_at = d->open_at;
	} else if (!filtered && d->filtered) {
		open_destination(w, d);
	}
	d->filtered = filtered;
	w->routes.locals.count = w->routes.locals.open_count;
	apus_dp_writer_replan(w);
}

void apus_dp_writer_filter_derive(struct apus_dp_writer *w)
{
	group_by_filter(w);
	w->filtering.has_gaps = false;
	w->routes.locals.open_count = w->routes.subflows.open_count = w->filtering.remote_count = 0;
	for (uint32_t i = 0; i < w->routes.destination_count; i++) {
		struct apus_dp_destination *d = &w->routes.destinations[i];

		if (apus_dp_writes_replies(w))
			continue;
		w->filtering.has_gaps |= d->filtered && d->reliable;
		if (d->filtered && !w->config.directed)
			w->filtering.remote_count += d->kind != APUS_DP_TO_LOCAL;
		else if (d->kind != APUS_DP_TO_LOG)
			open_destination(w, d);
	}
	w->routes.subflows.count = w->routes.subflows.open_count;
	w->routes.locals.count = w->routes.locals.open_count;
}

static bool has_passed(const struct apus_dp_writer *w, uint32_t slot, uint32_t idx)
{
	const struct apus_dp_entry *e = &w->cache.entries[slot];

	if (idx < APUS_DP_RESULTS_IN_ENTRY)
		return e->passed >> idx & 1;
	return e->passed_many && many_of(w, slot)[idx / 64] >> idx % 64 & 1;
}

void apus_dp_writer_note_passed(struct apus_dp_writer *w, struct apus_dp_entry *e, uint32_t idx)
{
	const uint32_t slot = (uint32_t)(e - w->cache.entries);

	if (!e->passed_many)
		memset(many_of(w, slot), 0, w->filtering.words * sizeof(uint64_t));
	e->passed_many = true;
	many_of(w, slot)[idx / 64] |= UINT64_C(1) << idx % 64;
}

bool apus_dp_writer_is_rejected(const struct apus_dp_writer *w, uint32_t slot, uint32_t state_idx)
{
	const struct apus_dp_writer_state *s = &w->readers.states[state_idx];
	const struct apus_dp_entry *e = &w->cache.entries[slot];

	if (apus_dp_writes_replies(w))
		return !apus_dp_reply_is_for(e, s);
	if (w->config.directed)
		return memcmp(apus_dp_buffer_of(e->payload)->user, &s->prefix, sizeof(s->prefix)) !=
		       0;
	if (e->is_repeat)
		return !apus_dp_repeat_is_for(e, s);
	if (e->seq >= s->filtered_from)
		return e->evaluated && e->seq < s->filtered_to && !has_passed(w, slot, state_idx);
	return s->match->predicate && e->seq <= s->matched_after && e->kind == APUS_ALIVE &&
	       apus_dp_predicate_eval(s->match->predicate, e->payload, e->payload_bytes) ==
		       APUS_DP_REJECT;
}

bool apus_dp_writer_has_room_for_result(struct apus_dp_writer *w, uint32_t slot)
{
	struct apus_dp_writer_filtering *f = &w->filtering;

	if (slot < f->slot_count && w->readers.states_used <= 64 * f->words)
		return true;
	f->lacks_room = apus_dp_writer_reserve_results(w, NULL, w->cache.budget) != 0;
	return !f->lacks_room;
}

/* The selection of a requester whose requests name repliers; see service/requests.h. */
static void select_repliers(struct apus_dp_writer *w, uint32_t slot)
{
	const bool has_room = w->readers.states_used <= APUS_DP_RESULTS_IN_ENTRY ||
			      apus_dp_writer_has_room_for_result(w, slot);
	struct apus_dp_entry *e = &w->cache.entries[slot];

	e->passed = 0;
	e->evaluated = true;
	e->unsure = true; /* so each reader applies its own filter */
	w->filtering.evaluated++;
	APUS_DP_EACH_MATCH (s, w) {
		if (!apus_dp_requests_is_for(w, s) ||
		    (!has_room && s->idx >= APUS_DP_RESULTS_IN_ENTRY))
			continue;
		if (s->destination != UINT32_MAX)
			(void)apus_dp_writer_pass(w, &w->routes.destinations[s->destination],
						  e->seq);
		apus_dp_writer_keep_result(w, e, s);
		s->rejected--;
	}
}

void apus_dp_writer_select_all(struct apus_dp_writer *w, uint32_t slot)
{
	const apus_seq seq = w->seq.handed + 1;

	if (apus_dp_writes_replies(w) && slot != APUS_SHM_NO_SLOT) {
		apus_dp_replies_select(w, slot);
		return;
	}
	if (w->service.selects && slot != APUS_SHM_NO_SLOT) {
		select_repliers(w, slot);
		return;
	}
	for (struct apus_dp_log *log = w->routes.logs; log; log = log->next)
		log->selected = log->matched;
	for (uint32_t i = 0;
	     w->routes.destination_count > w->readers.shm_count && i < w->routes.destination_count;
	     i++)
		if (w->routes.destinations[i].kind != APUS_DP_TO_LOG)
			(void)apus_dp_writer_pass(w, &w->routes.destinations[i], seq);
}

uint32_t apus_dp_writer_follow_index(struct apus_dp_writer *w, struct apus_dp_entry *e)
{
	const struct apus_dp_writer_filtering *f = &w->filtering;
	bool is_unsure;
	const uint32_t passed = apus_dp_filter_index_match(f->index, e->payload, e->payload_bytes,
							   f->passed, &is_unsure);
	uint32_t count = 0;

	e->unsure = is_unsure;
	for (uint32_t i = 0; i < passed; i++) {
		const struct apus_dp_writer_follower *it = &f->followers[f->first[f->passed[i]]];

		/* Among so many readers, each line that the send needs would miss the cache in turn. */
		if (it < &f->followers[f->first[f->passed[i] + 1]] && it->state &&
		    it->destination) {
			apus_prefetch(it->destination,
				      offsetof(struct apus_dp_destination, subflow.checkpoints));
			apus_prefetch(it->state,
				      offsetof(struct apus_dp_writer_state, net.repairs));
			__builtin_prefetch(&it->state->match->peer);
		}
		count += apus_dp_writer_follow(w, e, f->passed[i]);
	}
	return count;
}

/* Signature i is spoken for by bit 31 - i of the one word of results (RTPS 2.5 §9.6.4.1). */
uint32_t apus_dp_writer_filter_info(const struct apus_dp_writer *w, uint32_t slot,
				    const uint32_t *states, uint32_t count,
				    uint8_t out[APUS_DP_FILTER_INFO_BYTES])
{
	const struct apus_dp_entry *e = &w->cache.entries[slot];
	const apus_seq seq = e->seq;
	uint32_t results = 0, n = 0;

	if (!e->evaluated || e->unsure || w->readers.filtered_count == 0)
		return 0;
	for (uint32_t i = 0; i < count && n < APUS_DP_FILTER_INFO_MAX; i++) {
		const struct apus_dp_writer_state *s = &w->readers.states[states[i]];

		if (!s->match->filter_info || seq < s->filtered_from || seq >= s->filtered_to ||
		    seq < s->signed_from)
			continue;
		results |= (uint32_t)has_passed(w, slot, states[i]) << (31 - n);
		memcpy(out + 12 + (size_t)16 * n, s->filter_signature, 16);
		n++;
	}
	apus_wire_store_u32le(out, 1);
	apus_wire_store_u32le(out + 4, results);
	apus_wire_store_u32le(out + 8, n);
	return n ? 12 + 16 * n : 0;
}

bool apus_dp_writer_wanted(const struct apus_dp_writer *w, uint32_t slot,
			   const struct apus_dp_destination *d)
{
	if (!d->filtered)
		return true;
	for (uint32_t i = 0; i < d->state_count; i++)
		if (!apus_dp_writer_is_rejected(w, slot, d->target.states[i]))
			return true;
	return false;
}
