/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Who fits whom, and the matches themselves.
 *
 * candidates.c finds the pairs to compare. A remote endpoint is compared with local ones only.
 */
#include "control/graph/internal.h"

#include "control/types/builtin.h"

#include "wire/cdr/transcode.h"
#include "wire/discovery/form.h"
#include "wire/rtps/quirks.h"

#include <apus/observe.h>
#include <apus/store.h>
#include <apus/stream.h>

#include <stdlib.h>
#include <string.h>

/* ---- the rule ----------------------------------------------------------------------------------- */

/* Both have told their type. Equal ones need no further look, whatever the policy. */
static int different_types(const struct apus_wire_endpoint_record *writer,
			   const struct apus_wire_endpoint_record *reader,
			   const struct apus_ctl_type_rule *types)
{
	if (writer->types.minimal.kind && reader->types.minimal.kind
		    ? apus_wire_type_hash_equal(&writer->types.minimal, &reader->types.minimal)
		    : apus_wire_type_hash_equal(&writer->types.complete, &reader->types.complete))
		return APUS_POLICY_NONE;
	if (reader->qos.consistency.kind == APUS_DISALLOW_TYPE_COERCION || !types->assignable)
		return APUS_POLICY_TYPE;
	return types->assignable(types->user, writer, reader);
}

static int type_mismatch(const struct apus_wire_endpoint_record *writer,
			 const struct apus_wire_endpoint_record *reader,
			 const struct apus_ctl_type_rule *types)
{
	const char *writer_type = apus_wire_record_text(writer, writer->type);
	const char *reader_type = apus_wire_record_text(reader, reader->type);

	if (strcmp(writer_type, reader_type) != 0)
		return APUS_POLICY_TYPE;
	if (apus_ctl_has_type_hash(writer) && apus_ctl_has_type_hash(reader))
		return different_types(writer, reader, types);
	if (apus_ctl_same_known_type(writer, reader))
		return APUS_POLICY_NONE;
	if (reader->qos.consistency.force_type_validation)
		return APUS_POLICY_TYPE_CONSISTENCY;
	return types->strict ? APUS_POLICY_TYPE : APUS_POLICY_NONE;
}

/* form: enum apus_wire_form of the match. */
static int mismatch_in_form(const struct apus_wire_endpoint_record *writer,
			    const struct apus_wire_endpoint_record *reader,
			    const struct apus_ctl_type_rule *types, uint16_t form)
{
	const char *writer_partitions[APUS_WIRE_PARTITIONS_MAX];
	const char *reader_partitions[APUS_WIRE_PARTITIONS_MAX];
	struct apus_qos offered, requested;
	int policy;

	policy = type_mismatch(writer, reader, types);
	if (policy != APUS_POLICY_NONE)
		return policy;
	apus_wire_endpoint_record_qos(writer, writer_partitions, &offered);
	apus_wire_endpoint_record_qos(reader, reader_partitions, &requested);
	if (form & APUS_FORM_XCDR2)
		offered.representations[0] = APUS_XCDR2;
	return apus_qos_mismatch(&offered, &requested);
}

int apus_ctl_graph_peer_mismatch(const struct apus_ctl_graph *g,
				 const struct apus_wire_endpoint_record *writer,
				 const struct apus_wire_endpoint_record *reader,
				 const struct apus_ctl_type_rule *types)
{
	const struct apus_prefix prefix = apus_guid_prefix(&reader->guid);
	const struct apus_ctl_participant *peer =
		writer->traits ? apus_ctl_graph_participant(g, &prefix) : NULL;
	const uint32_t quirks =
		peer ? apus_wire_quirks(peer->record.vendor, peer->record.product) : 0;

	return mismatch_in_form(writer, reader, types,
				apus_wire_sample_form(quirks, writer->traits));
}

/* The rest of the rule, for endpoints that are in the graph. */
static int or_conflict(const struct apus_ctl_graph *g, int policy,
		       const struct apus_ctl_endpoint *a, const struct apus_ctl_endpoint *b)
{
	return policy == APUS_POLICY_NONE && apus_ctl_graph_type_conflict(g, a, b)
		       ? APUS_POLICY_TYPE
		       : policy;
}

int apus_ctl_graph_pair_mismatch(const struct apus_ctl_graph *g,
				 const struct apus_ctl_endpoint *writer,
				 const struct apus_ctl_endpoint *reader,
				 const struct apus_ctl_type_rule *types)
{
	if (strcmp(apus_ctl_graph_topic(g, writer), apus_ctl_graph_topic(g, reader)) != 0)
		return APUS_POLICY_TOPIC;
	return or_conflict(g,
			   apus_ctl_graph_peer_mismatch(g, writer->record, reader->record, types),
			   writer, reader);
}

/* ---- candidates --------------------------------------------------------------------------------- */

static bool has_room(const struct apus_ctl_endpoint *endpoint)
{
	return !endpoint->own || endpoint->match_count < endpoint->own->match_limit;
}

uint32_t apus_ctl_graph_wanted(const struct apus_ctl_graph *g, uint32_t verdict_count,
			       uint32_t room)
{
	uint32_t wanted = 0;

	for (uint32_t i = 0; i < verdict_count && wanted < room; i++)
		wanted += g->verdicts[i].policy == APUS_POLICY_NONE &&
			  has_room(endpoint_at(g, g->verdicts[i].idx));
	return wanted;
}

/* A different partition is a different place, and a different type another topic: neither is
 * incompatible QoS. */
static bool is_qos_policy(int policy)
{
	return policy != APUS_POLICY_NONE && policy != APUS_POLICY_PARTITION &&
	       policy != APUS_POLICY_TOPIC && policy != APUS_POLICY_TYPE;
}

void apus_ctl_graph_tell_incompatible(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint,
				      const struct apus_ctl_endpoint *other, int policy)
{
	struct apus_ctl_own *own = endpoint->own;

	if (!own || !is_qos_policy(policy))
		return;
	own->incompatible_total++;
	own->incompatible_policy = (int16_t)policy;
	if (own->local.board) {
		struct apus_dp_graph_status shown;

		(void)apus_dp_board_extend(own->local.board); /* without memory the total tells */
		apus_dp_board_mine(own->local.board, &shown);
		shown.last_incompatible = other->guid;
		if (policy < APUS_POLICY_COUNT)
			shown.by_policy[policy]++;
		apus_dp_board_write(own->local.board, &shown);
	}
	apus_ctl_graph_mark_dirty(g, endpoint, APUS_CTL_DIRTY_STATUS);
}

void apus_ctl_graph_count_incompatible(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint,
				       uint32_t verdict_count, bool is_new)
{
	for (uint32_t i = 0; i < verdict_count; i++) {
		struct apus_ctl_endpoint *other = endpoint_at(g, g->verdicts[i].idx);

		if (is_new)
			apus_ctl_graph_tell_incompatible(g, endpoint, other, g->verdicts[i].policy);
		apus_ctl_graph_tell_incompatible(g, other, endpoint, g->verdicts[i].policy);
	}
}

/* ---- making and ending -------------------------------------------------------------------------- */

static uint32_t pair_bits(uint32_t writer, uint32_t reader)
{
	uint64_t h = ((uint64_t)writer << 32 | reader) * UINT64_C(0x9e3779b97f4a7c15);

	return (uint32_t)(h >> 32);
}

struct apus_ctl_match *apus_ctl_graph_match(const struct apus_ctl_graph *g,
					    const struct apus_ctl_endpoint *writer,
					    const struct apus_ctl_endpoint *reader)
{
	uint32_t bits = pair_bits(writer->idx, reader->idx), at = bits, idx;

	while ((idx = apus_ctl_table_next(&g->match_table, bits, &at)) != APUS_CTL_TABLE_NONE)
		if (g->matches[idx].writer == writer->idx && g->matches[idx].reader == reader->idx)
			return &g->matches[idx];
	return NULL;
}

struct apus_ctl_match *apus_ctl_graph_next_match(const struct apus_ctl_graph *g,
						 const struct apus_ctl_endpoint *endpoint,
						 const struct apus_ctl_match *match)
{
	uint32_t idx = endpoint->first_match;

	if (match)
		idx = endpoint->is_writer ? match->writer_next : match->reader_next;
	return idx == APUS_CTL_NONE ? NULL : &g->matches[idx];
}

static uint32_t *next_link(struct apus_ctl_match *m, bool of_writer)
{
	return of_writer ? &m->writer_next : &m->reader_next;
}

static uint32_t *prev_link(struct apus_ctl_match *m, bool of_writer)
{
	return of_writer ? &m->writer_prev : &m->reader_prev;
}

/* dirty: what a local endpoint is marked for. */
static void note_transition(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
			    const struct apus_ctl_match *m, uint32_t dirty)
{
	const struct apus_guid *other = &endpoint_at(g, e->is_writer ? m->reader : m->writer)->guid;

	if (!e->own)
		return;
	e->own->transitions++;
	if (e->own->local.board) {
		struct apus_dp_graph_status shown;

		apus_dp_board_mine(e->own->local.board, &shown);
		shown.last_match = *other;
		apus_dp_board_write(e->own->local.board, &shown);
	}
	apus_ctl_graph_mark_match(g, e, other, dirty);
}

bool apus_ctl_is_store_name(const char *name)
{
	return strncmp(name, APUS_STORE_NAME, strlen(APUS_STORE_NAME)) == 0;
}

bool apus_ctl_participant_is_store(const struct apus_ctl_participant *participant)
{
	return apus_ctl_is_store_name(participant->record.name);
}

#define FILE_DIGITS 16

const char *apus_ctl_store_file(const struct apus_ctl_participant *participant)
{
	const struct apus_bytes data = apus_wire_participant_record_data(&participant->record);
	const char *key = data.bytes > FILE_DIGITS && apus_ctl_participant_is_store(participant)
				  ? memmem(data.data, data.bytes - FILE_DIGITS, APUS_STORE_FILE_KEY,
					   strlen(APUS_STORE_FILE_KEY))
				  : NULL;

	return key ? key + strlen(APUS_STORE_FILE_KEY) : NULL;
}

uint32_t apus_ctl_store_id(const struct apus_ctl_participant *participant)
{
	struct apus_guid name = apus_guid_make(&participant->record.prefix, (struct apus_eid){0});
	const char *digits = apus_ctl_store_file(participant);

	if (digits)
		memcpy(&name, digits, FILE_DIGITS);
	return (uint32_t)apus_guid_hash(&name) | 1;
}

bool apus_ctl_endpoint_has_trait(const struct apus_ctl_endpoint *e, uint16_t trait)
{
	return !e->is_builtin && e->record->traits & trait &&
	       e->participant->record.vendor == APUS_WIRE_VENDOR;
}

/* Appends a match to an endpoint's list and counts its arrival. */
static void append(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e, struct apus_ctl_match *m)
{
	*next_link(m, e->is_writer) = APUS_CTL_NONE;
	*prev_link(m, e->is_writer) = e->last_match;
	if (e->last_match == APUS_CTL_NONE)
		e->first_match = m->idx;
	else
		*next_link(&g->matches[e->last_match], e->is_writer) = m->idx;
	e->last_match = m->idx;
	e->match_count++;
	if (e->own)
		e->own->matched_total++;
	if (e->own && e->is_writer && !e->is_builtin)
		e->own->met_store |=
			apus_ctl_participant_is_store(endpoint_at(g, m->reader)->participant);
	note_transition(g, e, m, APUS_CTL_DIRTY_MATCHES);
}

/* leaves: as end() has it. */
static void detach(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e, struct apus_ctl_match *m,
		   bool leaves)
{
	uint32_t next = *next_link(m, e->is_writer), prev = *prev_link(m, e->is_writer);

	*(prev == APUS_CTL_NONE ? &e->first_match : next_link(&g->matches[prev], e->is_writer)) =
		next;
	*(next == APUS_CTL_NONE ? &e->last_match : prev_link(&g->matches[next], e->is_writer)) =
		prev;
	e->match_count--;
	/* A reader of this process is out of its writers' reach already: apus_dp_worker_remove_reader(). */
	note_transition(g, e, m,
			e->is_writer && leaves && endpoint_at(g, m->reader)->is_local
				? APUS_CTL_DIRTY_FILTERS
				: APUS_CTL_DIRTY_MATCHES);
}

static void make(struct apus_ctl_graph *g, struct apus_ctl_endpoint *writer,
		 struct apus_ctl_endpoint *reader)
{
	uint32_t idx = g->match_free.first;
	struct apus_ctl_match *m;

	if (idx == APUS_CTL_NONE)
		idx = g->match_free.unused++;
	else
		g->match_free.first = g->matches[idx].reader_next;
	m = &g->matches[idx];
	m->idx = idx;
	m->id = ++g->match_last_id;
	m->is_noted = false;
	if (reader->is_local && !apus_ctl_endpoint_is_reliable(reader))
		g->best_effort_last_id = m->id;
	m->writer = writer->idx;
	m->reader = reader->idx;
	apus_ctl_table_add(&g->match_table, pair_bits(writer->idx, reader->idx), idx);
	append(g, writer, m);
	append(g, reader, m);
	g->match_count += !writer->is_builtin;
}

/* leaves: one of both is about to leave the graph. */
static void end(struct apus_ctl_graph *g, struct apus_ctl_match *m, bool leaves)
{
	struct apus_ctl_endpoint *writer = endpoint_at(g, m->writer);
	struct apus_ctl_endpoint *reader = endpoint_at(g, m->reader);

	if (g->match_end)
		g->match_end(g->match_end_user, m);
	apus_ctl_table_remove(&g->match_table, pair_bits(m->writer, m->reader), m->idx);
	detach(g, writer, m, leaves);
	detach(g, reader, m, leaves);
	if (reader->own && !leaves)
		reader->own->parted++;
	g->match_count -= !writer->is_builtin;
	m->id = 0;
	m->reader_next = g->match_free.first;
	g->match_free.first = m->idx;
	g->match_ended = true;
	g->freed++;
}

void apus_ctl_graph_renew_match(struct apus_ctl_graph *g, struct apus_ctl_match *m)
{
	struct apus_ctl_endpoint *ends[2] = {endpoint_at(g, m->writer), endpoint_at(g, m->reader)};

	if (g->match_end)
		g->match_end(g->match_end_user, m);
	m->id = ++g->match_last_id;
	m->is_noted = false;
	for (int i = 0; i < 2; i++)
		if (ends[i]->is_local)
			apus_ctl_graph_mark_dirty(g, ends[i], APUS_CTL_DIRTY_MATCHES);
}

void apus_ctl_graph_match_builtin(struct apus_ctl_graph *g, struct apus_ctl_endpoint *ours,
				  struct apus_ctl_endpoint *theirs)
{
	struct apus_ctl_endpoint *writer = ours->is_writer ? ours : theirs;
	struct apus_ctl_endpoint *reader = ours->is_writer ? theirs : ours;

	if (!apus_ctl_graph_match(g, writer, reader))
		make(g, writer, reader);
}

static void starve(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint)
{
	if (!endpoint->own || endpoint->own->starved)
		return;
	endpoint->own->starved = true;
	g->starved_count++;
}

/* False if `endpoint` was created for another endpoint than `other`. */
static bool admits(const struct apus_ctl_endpoint *endpoint, const struct apus_ctl_endpoint *other)
{
	const struct apus_guid *sole = endpoint->own ? &endpoint->own->local.sole_peer : NULL;

	if (endpoint->own && endpoint->own->local.ignores_own && other->is_local)
		return false;
	if (apus_ctl_endpoint_has_trait(endpoint, APUS_TRAIT_FEED)) {
		const struct apus_bytes reader =
			apus_wire_endpoint_record_data(endpoint->record).group_data;
		const bool is_store = apus_ctl_endpoint_has_trait(other, APUS_TRAIT_STORES) &&
				      apus_ctl_endpoint_is_reliable(other);

		return reader.bytes != sizeof(other->guid) ||
		       memcmp(reader.data, &other->guid,
			      is_store ? sizeof(struct apus_prefix) : reader.bytes) == 0;
	}
	return !sole || apus_guid_equal(sole, &(struct apus_guid){{0}}) ||
	       apus_guid_equal(sole, &other->guid);
}

void apus_ctl_graph_apply(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint,
			  uint32_t verdict_count)
{
	for (uint32_t i = 0; i < verdict_count; i++) {
		struct apus_ctl_endpoint *other = endpoint_at(g, g->verdicts[i].idx);
		const int policy = or_conflict(g, g->verdicts[i].policy, endpoint, other);
		enum apus_ctl_room room = APUS_CTL_HAS_ROOM;

		if (!endpoint->participant->proved || !other->participant->proved ||
		    !admits(endpoint, other) || !admits(other, endpoint) ||
		    apus_ctl_graph_is_unsettled(g, endpoint, other))
			continue;
		if (policy != APUS_POLICY_NONE) {
			apus_ctl_graph_warn_mismatch(g, endpoint, other, policy);
			apus_ctl_graph_warn_mismatch(g, other, endpoint, policy);
			continue;
		}
		if (g->config.may_match &&
		    !g->config.may_match(g->config.reserve_user, endpoint, other))
			continue;
		if (has_room(endpoint) && has_room(other))
			room = apus_ctl_graph_make_room(g, APUS_CTL_MATCHES, g->match_count + 1,
							!endpoint->is_local || !other->is_local);
		if (room == APUS_CTL_HAS_ROOM && has_room(endpoint) && has_room(other)) {
			make(g, endpoint->is_writer ? endpoint : other,
			     endpoint->is_writer ? other : endpoint);
			continue;
		}
		apus_counter_add(&g->counters.unmatched_full, 1);
		apus_ctl_graph_warn_full(g, endpoint, other, room);
		apus_ctl_graph_warn_full(g, other, endpoint, room);
		starve(g, endpoint);
		starve(g, other);
	}
}

void apus_ctl_graph_unmatch(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint,
			    bool (*ends)(const struct apus_ctl_graph *g,
					 const struct apus_ctl_match *match),
			    bool leaves)
{
	struct apus_ctl_match *m = apus_ctl_graph_next_match(g, endpoint, NULL), *next;

	for (; m; m = next) {
		next = apus_ctl_graph_next_match(g, endpoint, m);
		if (!ends || ends(g, m))
			end(g, m, leaves);
	}
}

void apus_ctl_graph_isolate(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint)
{
	apus_ctl_graph_unmatch(g, endpoint, NULL, false);
	apus_ctl_graph_refill(g);
}

void apus_ctl_graph_touch(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint)
{
	apus_ctl_graph_touch_as(g, endpoint, APUS_CTL_DIRTY_MATCHES);
}

void apus_ctl_graph_touch_as(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint,
			     uint32_t dirty)
{
	struct apus_ctl_match *m = NULL;

	if (endpoint->is_local)
		apus_ctl_graph_mark_dirty(g, endpoint, APUS_CTL_DIRTY_MATCHES);
	while ((m = apus_ctl_graph_next_match(g, endpoint, m))) {
		struct apus_ctl_endpoint *other =
			endpoint_at(g, endpoint->is_writer ? m->reader : m->writer);

		if (other->is_local)
			apus_ctl_graph_mark_match(g, other, &endpoint->guid, dirty);
	}
}

void apus_ctl_graph_refill(struct apus_ctl_graph *g)
{
	uint32_t idx = g->match_ended && g->starved_count ? g->first[true] : APUS_CTL_NONE;

	g->match_ended = false;
	for (; idx != APUS_CTL_NONE; idx = endpoint_at(g, idx)->next) {
		struct apus_ctl_endpoint *e = endpoint_at(g, idx);

		if (!e->own->starved || !has_room(e) || g->match_count == g->config.matches)
			continue;
		/* Starved anew below if there is still no room for everybody. */
		e->own->starved = false;
		g->starved_count--;
		apus_ctl_graph_apply(g, e, apus_ctl_graph_judge(g, e->group, e->record, true, e));
	}
}

void apus_ctl_graph_types_changed(struct apus_ctl_graph *g)
{
	for (uint32_t idx = g->first[true]; idx != APUS_CTL_NONE; idx = endpoint_at(g, idx)->next) {
		struct apus_ctl_endpoint *e = endpoint_at(g, idx);

		if (!e->is_builtin)
			apus_ctl_graph_apply(g, e,
					     apus_ctl_graph_judge(g, e->group, e->record, true, e));
	}
}

static bool is_misfit(const struct apus_ctl_graph *g, const struct apus_ctl_match *m)
{
	const struct apus_ctl_endpoint *w = endpoint_at(g, m->writer),
				       *r = endpoint_at(g, m->reader);
	const struct apus_ctl_type_rule *rule = &g->config.types;
	char why[APUS_CTL_EXPLAIN_BYTES];

	return apus_ctl_graph_type_conflict(g, w, r) ||
	       (rule->explain && rule->explain(rule->user, w->record, r->record, why));
}

void apus_ctl_graph_end_misfits(struct apus_ctl_graph *g, struct apus_ctl_endpoint *endpoint)
{
	apus_ctl_graph_unmatch(g, endpoint, is_misfit, false);
	apus_ctl_graph_refill(g);
}

void apus_ctl_graph_settle_type(struct apus_ctl_graph *g, struct apus_ctl_endpoint *writer,
				const struct apus_type *type)
{
	writer->is_settled = true;
	writer->has_narrow_enum = type && apus_wire_has_narrow_enum(type);
	writer->has_wide_text = type && apus_wire_has_wide_text(type);
	apus_ctl_graph_end_misfits(g, writer);
	apus_ctl_graph_apply(g, writer,
			     apus_ctl_graph_judge(g, writer->group, writer->record, false, writer));
}

void apus_ctl_graph_mark_dirty(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
			       uint32_t dirty)
{
	struct apus_ctl_own *own = e->own;

	if (own->is_held)
		apus_ctl_graph_release_dirty(g);
	if (!own->dirty) {
		own->dirty_next = APUS_CTL_NONE;
		own->dirty_prev = g->dirty_last;
		*(g->dirty_last == APUS_CTL_NONE
			  ? &g->dirty_first
			  : &endpoint_at(g, g->dirty_last)->own->dirty_next) = e->idx;
		g->dirty_last = e->idx;
	}
	own->dirty |= (uint8_t)dirty;
}

/* Returns false without memory. The list doubles at each power of two. */
static bool add_changed(struct apus_ctl_own *own, const struct apus_guid *writer)
{
	const size_t count = own->changed_count;

	if ((count & (count - 1)) == 0) {
		struct apus_guid *larger = realloc(own->changed, (2 * count + 1) * sizeof(*larger));

		if (!larger)
			return false;
		own->changed = larger;
	}
	own->changed[own->changed_count++] = *writer;
	return true;
}

void apus_ctl_graph_mark_match(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
			       const struct apus_guid *other, uint32_t dirty)
{
	if (!e->is_writer && e->match_count >= APUS_CTL_PARTIAL_MIN &&
	    e->own->changed_count < e->match_count && add_changed(e->own, other))
		dirty = APUS_CTL_DIRTY_WRITERS;
	apus_ctl_graph_mark_dirty(g, e, dirty);
}

const struct apus_guid *apus_ctl_graph_take_changed(struct apus_ctl_endpoint *reader)
{
	reader->own->changed_count = 0;
	return reader->own->changed;
}

uint64_t apus_ctl_graph_best_effort_match(const struct apus_ctl_graph *g)
{
	return g->best_effort_last_id;
}
