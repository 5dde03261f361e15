/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The tables of the graph: creation, participants, look-up, removal, the dirty list.
 *
 * All tables are arrays of slots with a free list and links in the slots; a slot number is stable for
 * the life of what is in it. room.c sizes the tables.
 */
#include "control/graph/internal.h"
#include "control/graph/observer.h"

#include "base/log.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

/* The built-in endpoints: bit in PID_BUILTIN_ENDPOINT_SET, entity id (RTPS 2.5 table 9.4, §9.3.1.5).
 * The counterpart of row i is row i ^ 1. */
static const struct {
	uint32_t bit;
	uint32_t eid;
} builtins[BUILTIN_COUNT] = {
	{APUS_WIRE_BUILTIN_SPDP_WRITER, APUS_CTL_EID_SPDP_WRITER},
	{APUS_WIRE_BUILTIN_SPDP_READER, APUS_CTL_EID_SPDP_READER},
	{APUS_WIRE_BUILTIN_PUBLICATIONS_WRITER, APUS_CTL_EID_PUBLICATIONS_WRITER},
	{APUS_WIRE_BUILTIN_PUBLICATIONS_READER, APUS_CTL_EID_PUBLICATIONS_READER},
	{APUS_WIRE_BUILTIN_SUBSCRIPTIONS_WRITER, APUS_CTL_EID_SUBSCRIPTIONS_WRITER},
	{APUS_WIRE_BUILTIN_SUBSCRIPTIONS_READER, APUS_CTL_EID_SUBSCRIPTIONS_READER},
	{APUS_WIRE_BUILTIN_MESSAGE_WRITER, APUS_CTL_EID_MESSAGE_WRITER},
	{APUS_WIRE_BUILTIN_MESSAGE_READER, APUS_CTL_EID_MESSAGE_READER},
	{APUS_WIRE_BUILTIN_TYPE_REQUEST_WRITER, APUS_CTL_EID_TYPE_REQUEST_WRITER},
	{APUS_WIRE_BUILTIN_TYPE_REQUEST_READER, APUS_CTL_EID_TYPE_REQUEST_READER},
	{APUS_WIRE_BUILTIN_TYPE_REPLY_WRITER, APUS_CTL_EID_TYPE_REPLY_WRITER},
	{APUS_WIRE_BUILTIN_TYPE_REPLY_READER, APUS_CTL_EID_TYPE_REPLY_READER},
	{1u << 16, APUS_CTL_EID_SECURE(APUS_CTL_EID_PUBLICATIONS_WRITER)},
	{1u << 17, APUS_CTL_EID_SECURE(APUS_CTL_EID_PUBLICATIONS_READER)},
	{1u << 18, APUS_CTL_EID_SECURE(APUS_CTL_EID_SUBSCRIPTIONS_WRITER)},
	{1u << 19, APUS_CTL_EID_SECURE(APUS_CTL_EID_SUBSCRIPTIONS_READER)},
	{1u << 20, APUS_CTL_EID_SECURE(APUS_CTL_EID_MESSAGE_WRITER)},
	{1u << 21, APUS_CTL_EID_SECURE(APUS_CTL_EID_MESSAGE_READER)},
	{1u << 26, APUS_CTL_EID_SECURE_SPDP_WRITER},
	{1u << 27, APUS_CTL_EID_SECURE_SPDP_READER},
};

/* ---- creation ----------------------------------------------------------------------------------- */

static void begin_lists(struct apus_ctl_graph *g)
{
	g->participant_free.first = g->endpoint_free.first = APUS_CTL_NONE;
	g->group_free.first = g->match_free.first = APUS_CTL_NONE;
	g->own_free.first = g->shared_free.first = g->entry_free.first = APUS_CTL_NONE;
	g->participant_first = g->participant_last = APUS_CTL_NONE;
	g->dirty_first = g->dirty_last = g->held_last = APUS_CTL_NONE;
	memset(g->first, 0xff, sizeof(g->first));
	memset(g->last, 0xff, sizeof(g->last));
	memset(g->builtin, 0xff, sizeof(g->builtin));
}

static struct apus_ctl_participant *
link_participant(struct apus_ctl_graph *g, const struct apus_wire_participant_record *record);
static void resolve_participant(struct apus_ctl_graph *g, struct apus_ctl_participant *p);

int apus_ctl_graph_create(const struct apus_ctl_graph_config *config,
			  const struct apus_wire_participant_record *self,
			  struct apus_ctl_graph **graph_out)
{
	uint64_t slots = (uint64_t)config->local_endpoints + config->remote_writers +
			 config->remote_readers + 8 * ((uint64_t)config->participants + 1);
	struct apus_ctl_graph *g;
	struct apus_ctl_participant *p;

	if (!config->participants || !config->local_endpoints || !config->remote_writers ||
	    !config->remote_readers || !config->matches || !config->matches_per_endpoint ||
	    slots > INT32_MAX || config->matches > INT32_MAX - 8 * (uint64_t)config->participants ||
	    !apus_prefix_equal(&config->prefix, &self->prefix))
		return APUS_EINVAL;
	g = calloc(1, sizeof(*g));
	if (!g)
		return APUS_ENOMEM;
	g->config = *config;
	if (!apus_ctl_graph_open_tables(g)) {
		apus_ctl_graph_destroy(g);
		return APUS_ENOMEM;
	}
	begin_lists(g);
	p = link_participant(g, self);
	p->local = p->same_host = p->proved = true;
	resolve_participant(g, p);
	*graph_out = g;
	return 0;
}

void apus_ctl_graph_destroy(struct apus_ctl_graph *g)
{
	if (!g)
		return;
	for (uint32_t i = 0; i < g->endpoint_free.unused; i++) {
		const struct apus_ctl_kept kept = apus_ctl_graph_kept(endpoint_at(g, i));

		apus_ctl_graph_let_go(g, &kept);
	}
	for (uint32_t i = 0; i < g->own_free.unused; i++) {
		apus_ctl_graph_free_counted(own_at(g, i));
		free(own_at(g, i)->changed);
	}
	for (uint32_t i = 0; i < g->group_free.unused; i++)
		free(g->groups[i].topic);
	apus_ctl_graph_close_tables(g);
	free(g);
}

/* ---- look-up ------------------------------------------------------------------------------------ */

static uint32_t bits_of(const struct apus_ctl_graph *g, const void *bytes, size_t count)
{
	return apus_ctl_table_bits(XXH3_64bits_withSeed(bytes, count, g->config.hash_seed));
}

struct apus_ctl_endpoint *apus_ctl_graph_endpoint(const struct apus_ctl_graph *g,
						  const struct apus_guid *guid)
{
	uint32_t bits = bits_of(g, guid, sizeof(*guid)), at = bits, idx;

	while ((idx = apus_ctl_table_next(&g->endpoint_table, bits, &at)) != APUS_CTL_TABLE_NONE)
		if (apus_guid_equal(&endpoint_at(g, idx)->guid, guid))
			return endpoint_at(g, idx);
	return NULL;
}

struct apus_ctl_participant *apus_ctl_graph_participant(const struct apus_ctl_graph *g,
							const struct apus_prefix *prefix)
{
	uint32_t bits = bits_of(g, prefix, sizeof(*prefix)), at = bits, idx;

	while ((idx = apus_ctl_table_next(&g->participant_table, bits, &at)) != APUS_CTL_TABLE_NONE)
		if (apus_prefix_equal(&participant_at(g, idx)->record.prefix, prefix))
			return participant_at(g, idx);
	return NULL;
}

static bool same_topic(const struct apus_ctl_group *group,
		       const struct apus_wire_endpoint_record *record)
{
	return strcmp(group->topic, apus_wire_record_text(record, record->topic)) == 0;
}

/* Any member of a group: they all name the same type. */
static const struct apus_wire_endpoint_record *member(const struct apus_ctl_graph *g,
						      const struct apus_ctl_group *group)
{
	for (int writer = 0; writer < 2; writer++)
		for (int local = 0; local < 2; local++)
			if (group->first[writer][local] != APUS_CTL_NONE)
				return endpoint_at(g, group->first[writer][local])->record;
	return NULL;
}

uint32_t apus_ctl_graph_topic_bits(const struct apus_ctl_graph *g,
				   const struct apus_wire_endpoint_record *record)
{
	return bits_of(g, apus_wire_record_text(record, record->topic), record->topic.bytes);
}

struct apus_ctl_group_place apus_ctl_graph_group(const struct apus_ctl_graph *g,
						 const struct apus_wire_endpoint_record *record,
						 uint32_t topic_bits)
{
	uint32_t at = topic_bits, idx;

	while ((idx = apus_ctl_table_next(&g->group_table, topic_bits, &at)) !=
	       APUS_CTL_TABLE_NONE) {
		const struct apus_ctl_group *group = &g->groups[idx];
		const struct apus_wire_endpoint_record *m = member(g, group);

		if (same_topic(group, record) &&
		    strcmp(apus_wire_record_text(m, m->type),
			   apus_wire_record_text(record, record->type)) == 0)
			break;
	}
	return (struct apus_ctl_group_place){idx, topic_bits};
}

/* Counts one more endpoint of other type for each local member of a group. */
static void tell_inconsistent(struct apus_ctl_graph *g, const struct apus_ctl_group *group,
			      const struct apus_wire_endpoint_record *other)
{
	for (int writer = 0; writer < 2; writer++) {
		uint32_t idx = group->first[writer][true];

		for (; idx != APUS_CTL_NONE; idx = endpoint_at(g, idx)->group_next) {
			endpoint_at(g, idx)->own->inconsistent_topics++;
			apus_ctl_graph_warn_type_name(g, endpoint_at(g, idx), other);
			apus_ctl_graph_mark_dirty(g, endpoint_at(g, idx), APUS_CTL_DIRTY_STATUS);
		}
	}
}

uint32_t apus_ctl_graph_inconsistent(struct apus_ctl_graph *g,
				     const struct apus_wire_endpoint_record *record,
				     struct apus_ctl_group_place own,
				     struct apus_ctl_endpoint *self)
{
	uint32_t at = own.topic_bits, count = 0, idx;

	while ((idx = apus_ctl_table_next(&g->group_table, own.topic_bits, &at)) !=
	       APUS_CTL_TABLE_NONE) {
		struct apus_ctl_group *group = &g->groups[idx];

		if (idx == own.idx || !same_topic(group, record))
			continue;
		count += group->count;
		tell_inconsistent(g, group, record);
		if (self)
			apus_ctl_graph_warn_type_name(g, self, member(g, group));
	}
	return self ? count : 0;
}

struct apus_ctl_endpoint *apus_ctl_graph_endpoint_at(const struct apus_ctl_graph *g, uint32_t idx)
{
	return endpoint_at(g, idx);
}

struct apus_ctl_endpoint *apus_ctl_graph_next_endpoint(const struct apus_ctl_graph *g,
						       const struct apus_ctl_endpoint *endpoint)
{
	uint32_t idx = endpoint ? endpoint->next : g->first[true];

	if (idx == APUS_CTL_NONE && (!endpoint || endpoint->is_local))
		idx = g->first[false];
	return idx == APUS_CTL_NONE ? NULL : endpoint_at(g, idx);
}

struct apus_ctl_participant *
apus_ctl_graph_next_participant(const struct apus_ctl_graph *g,
				const struct apus_ctl_participant *participant)
{
	uint32_t idx = participant ? participant->next : g->participant_first;

	return idx == APUS_CTL_NONE ? NULL : participant_at(g, idx);
}

/* ---- linking and unlinking ---------------------------------------------------------------------- */

static bool same_path(const struct apus_ctl_path *a, const struct apus_ctl_path *b)
{
	return apus_dp_addr_equal(&a->unicast, &b->unicast) &&
	       apus_dp_addr_equal(&a->multicast, &b->multicast);
}

/* Where traffic to an endpoint of a participant goes that announces `own`. */
static struct apus_ctl_path path_of(const struct apus_ctl_graph *g,
				    const struct apus_ctl_participant *p, bool is_writer,
				    const struct apus_wire_endpoint_locators *own)
{
	const struct apus_ctl_locator_policy *policy = &g->config.locators;
	/* A peer on the host channel shares our memory, so its addresses need no validation. */
	const bool is_trusted = p->local || apus_ctl_is_channel(&p->proof);
	const struct apus_ctl_locator_side side = {
		.same_host = p->same_host,
		.proof = g->config.await_proof && !is_trusted ? &p->proof : NULL,
		.from = &p->from,
		.is_translated = apus_ctl_locators_is_translated(policy, &p->record, &p->proof)};
	struct apus_ctl_path path = {.reason = APUS_CTL_REASON_NONE};

	apus_ctl_locators_unicast(policy, &side, &own->unicast, &p->record.default_unicast,
				  &path.unicast, &path.reason);
	if (!is_writer && !side.is_translated)
		apus_ctl_locators_multicast(policy, &own->multicast, &p->record.default_multicast,
					    &path.multicast);
	return path;
}

bool apus_ctl_graph_resolve(const struct apus_ctl_graph *g, struct apus_ctl_endpoint *e)
{
	struct apus_ctl_path before = e->own_path->path;

	e->own_path->path = path_of(g, e->participant, e->is_writer, &e->own_path->locators);
	return !same_path(&before, &e->own_path->path);
}

/* Resolves the addresses of what a participant has without locators of its own; sets which of them changed. */
static void resolve_paths(const struct apus_ctl_graph *g, struct apus_ctl_participant *p,
			  bool changed_out[APUS_CTL_PATHS])
{
	static const struct apus_wire_endpoint_locators none;
	const struct apus_ctl_path now[APUS_CTL_PATHS] = {
		[APUS_CTL_PATH_BUILTIN] = {.unicast = p->metatraffic},
		[APUS_CTL_PATH_WRITER] = path_of(g, p, true, &none),
		[APUS_CTL_PATH_READER] = path_of(g, p, false, &none),
	};

	for (int i = 0; i < APUS_CTL_PATHS; i++) {
		changed_out[i] = !same_path(&p->paths[i], &now[i]);
		p->paths[i] = now[i];
	}
}

/* One of ours: the slot is certain to be there. */
static struct apus_ctl_own *take_own(struct apus_ctl_graph *g)
{
	uint32_t idx = g->own_free.first;

	if (idx == APUS_CTL_NONE)
		idx = g->own_free.unused++;
	else
		g->own_free.first = own_at(g, idx)->dirty_next;
	*own_at(g, idx) = (struct apus_ctl_own){.idx = idx, .match_limit = UINT32_MAX};
	return own_at(g, idx);
}

struct apus_ctl_endpoint *apus_ctl_graph_link(struct apus_ctl_graph *g,
					      const struct apus_guid *guid,
					      struct apus_ctl_participant *p, bool is_writer,
					      bool is_builtin)
{
	uint32_t idx = g->endpoint_free.first;
	struct apus_ctl_endpoint *e;

	if (idx == APUS_CTL_NONE)
		idx = g->endpoint_free.unused++;
	else
		g->endpoint_free.first = endpoint_at(g, idx)->next;
	e = endpoint_at(g, idx);
	*e = (struct apus_ctl_endpoint){.guid = *guid,
					.idx = idx,
					.is_writer = is_writer,
					.is_local = p->local,
					.is_builtin = is_builtin,
					.own = p->local ? take_own(g) : NULL,
					.participant = p,
					.first_match = APUS_CTL_NONE,
					.last_match = APUS_CTL_NONE,
					.next = APUS_CTL_NONE,
					.prev = g->last[p->local],
					.of_participant_next = p->first_endpoint,
					.of_participant_prev = APUS_CTL_NONE,
					.group = APUS_CTL_NONE};
	apus_ctl_table_add(&g->endpoint_table, bits_of(g, guid, sizeof(*guid)), idx);
	*(e->prev == APUS_CTL_NONE ? &g->first[p->local] : &endpoint_at(g, e->prev)->next) = idx;
	g->last[p->local] = idx;
	if (p->first_endpoint != APUS_CTL_NONE)
		endpoint_at(g, p->first_endpoint)->of_participant_prev = idx;
	p->first_endpoint = idx;
	if (!is_builtin) {
		p->endpoint_count++;
		g->user_count[p->local][is_writer]++;
	}
	return e;
}

static uint32_t make_group(struct apus_ctl_graph *g, uint32_t topic_bits, char *topic)
{
	uint32_t idx = g->group_free.first;
	struct apus_ctl_group *group;

	if (idx == APUS_CTL_NONE)
		idx = g->group_free.unused++;
	else
		g->group_free.first = g->groups[idx].next_free;
	group = &g->groups[idx];
	*group = (struct apus_ctl_group){.topic_bits = topic_bits, .topic = topic};
	g->record_bytes += strlen(topic) + 1;
	memset(group->first, 0xff, sizeof(group->first));
	memset(group->last, 0xff, sizeof(group->last));
	apus_ctl_table_add(&g->group_table, topic_bits, idx);
	return idx;
}

void apus_ctl_graph_link_group(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
			       struct apus_ctl_group_place place, char *topic)
{
	e->group = place.idx == APUS_CTL_NONE ? make_group(g, place.topic_bits, topic) : place.idx;
	e->rank = (uint64_t)!e->is_local << 63 | ++g->admissions;
	g->groups[e->group].count++;
	apus_ctl_graph_index(g, e);
}

static void unlink_group(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e)
{
	struct apus_ctl_group *group = &g->groups[e->group];

	apus_ctl_graph_forget_counted(g, e);
	apus_ctl_graph_unindex(g, e);
	if (--group->count)
		return;
	apus_ctl_table_remove(&g->group_table, group->topic_bits, e->group);
	g->record_bytes -= strlen(group->topic) + 1;
	free(group->topic);
	group->topic = NULL;
	group->next_free = g->group_free.first;
	g->group_free.first = e->group;
}

static void unlink_dirty(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e)
{
	struct apus_ctl_own *own = e->own;

	if (!own || !own->dirty)
		return;
	if (own->is_held)
		apus_ctl_graph_release_dirty(g);
	own->is_held = false;
	own->dirty = 0;
	*(own->dirty_prev == APUS_CTL_NONE ? &g->dirty_first
					   : &endpoint_at(g, own->dirty_prev)->own->dirty_next) =
		own->dirty_next;
	*(own->dirty_next == APUS_CTL_NONE ? &g->dirty_last
					   : &endpoint_at(g, own->dirty_next)->own->dirty_prev) =
		own->dirty_prev;
}

static void unlink_orders(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e)
{
	struct apus_ctl_participant *p = e->participant;

	*(e->prev == APUS_CTL_NONE ? &g->first[e->is_local] : &endpoint_at(g, e->prev)->next) =
		e->next;
	*(e->next == APUS_CTL_NONE ? &g->last[e->is_local] : &endpoint_at(g, e->next)->prev) =
		e->prev;
	*(e->of_participant_prev == APUS_CTL_NONE
		  ? &p->first_endpoint
		  : &endpoint_at(g, e->of_participant_prev)->of_participant_next) =
		e->of_participant_next;
	if (e->of_participant_next != APUS_CTL_NONE)
		endpoint_at(g, e->of_participant_next)->of_participant_prev =
			e->of_participant_prev;
}

/* Takes an endpoint out of everything; O(1) but for its matches. */
static void drop_endpoint(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e)
{
	const struct apus_ctl_kept kept = apus_ctl_graph_kept(e);

	apus_ctl_graph_notify(g, APUS_GRAPH_LEFT, e->participant, e);
	apus_ctl_graph_unmatch(g, e, NULL, true);
	unlink_dirty(g, e);
	unlink_orders(g, e);
	apus_ctl_table_remove(&g->endpoint_table, bits_of(g, &e->guid, sizeof(e->guid)), e->idx);
	if (e->group != APUS_CTL_NONE)
		unlink_group(g, e);
	if (!e->is_builtin) {
		e->participant->endpoint_count--;
		g->user_count[e->is_local][e->is_writer]--;
	}
	apus_ctl_graph_let_go(g, &kept);
	e->record = NULL;
	e->own_path = NULL;
	if (e->own) {
		free(e->own->changed);
		e->own->changed = NULL;
		g->starved_count -= e->own->starved;
		e->own->dirty_next = g->own_free.first;
		g->own_free.first = e->own->idx;
		e->own = NULL;
	}
	g->freed++;
	e->next = g->endpoint_free.first;
	g->endpoint_free.first = e->idx;
}

int apus_ctl_graph_remove_endpoint(struct apus_ctl_graph *g, const struct apus_guid *guid)
{
	struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint(g, guid);

	if (!e)
		return APUS_ENOENT;
	for (int i = 0; e->is_local && i < BUILTIN_COUNT; i++)
		if (g->builtin[i] == e->idx)
			g->builtin[i] = APUS_CTL_NONE;
	drop_endpoint(g, e);
	apus_ctl_graph_refill(g);
	return 0;
}

/* ---- participants ------------------------------------------------------------------------------- */

static struct apus_ctl_participant *
link_participant(struct apus_ctl_graph *g, const struct apus_wire_participant_record *record)
{
	uint32_t idx = g->participant_free.first;
	struct apus_ctl_participant *p;

	if (idx == APUS_CTL_NONE)
		idx = g->participant_free.unused++;
	else
		g->participant_free.first = participant_at(g, idx)->next;
	p = participant_at(g, idx);
	memset(p, 0, sizeof(*p));
	p->record = *record;
	p->proved = !g->config.await_proof;
	p->idx = idx;
	p->first_endpoint = p->next = APUS_CTL_NONE;
	p->prev = g->participant_last;
	*(p->prev == APUS_CTL_NONE ? &g->participant_first : &participant_at(g, p->prev)->next) =
		idx;
	g->participant_last = idx;
	apus_ctl_table_add(&g->participant_table,
			   bits_of(g, &record->prefix, sizeof(record->prefix)), idx);
	return p;
}

/* Do we speak with a participant through row `i`? */
static bool speaks_through(const struct apus_ctl_graph *g, const struct apus_ctl_participant *p,
			   int i)
{
	/* What a server reports is believed only once its address is validated. A reader that
	 * acknowledged it earlier would never be sent it again. */
	if (p->role == APUS_CTL_SERVER && !p->proved && !(i & 1))
		return false;
	/* Under DDS Security a server only tells of participants; see builtin/rendezvous.h. The two
	 * readers validate its address. */
	if (p->role == APUS_CTL_SERVER && g->config.may_match)
		return builtins[i].eid == APUS_CTL_EID_SECURE_SPDP_WRITER ||
		       builtins[i].eid == APUS_CTL_EID_PUBLICATIONS_READER ||
		       builtins[i].eid == APUS_CTL_EID_MESSAGE_READER;
	switch (builtins[i].eid) {
	case APUS_CTL_EID_SPDP_WRITER:
	case APUS_CTL_EID_SPDP_READER: return p->role == APUS_CTL_SERVER;
	case APUS_CTL_EID_PUBLICATIONS_WRITER:
	case APUS_CTL_EID_PUBLICATIONS_READER: return p->role != APUS_CTL_RELAYED;
	/* A server cannot acknowledge a reader's filter in the name of its writers. */
	case APUS_CTL_EID_SUBSCRIPTIONS_WRITER:
	case APUS_CTL_EID_SUBSCRIPTIONS_READER:
		return p->role != APUS_CTL_RELAYED || apus_ctl_participant_is_current(p);
	default: return true;
	}
}

/* Makes or drops the endpoint that stands for row `i` of a participant's built-in ones. */
static void sync_builtin(struct apus_ctl_graph *g, struct apus_ctl_participant *p, int i)
{
	struct apus_eid eid = {builtins[i].eid};
	struct apus_guid guid = apus_guid_make(&p->record.prefix, eid);
	struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint(g, &guid);
	bool present = p->record.builtin_endpoints & builtins[i].bit && speaks_through(g, p, i);

	if (e && !present)
		drop_endpoint(g, e);
	if (!present || g->builtin[i ^ 1] == APUS_CTL_NONE)
		return;
	if (!e)
		e = apus_ctl_graph_link(g, &guid, p, !(i & 1), true);
	apus_ctl_graph_match_builtin(g, endpoint_at(g, g->builtin[i ^ 1]), e);
}

static void resolve_participant(struct apus_ctl_graph *g, struct apus_ctl_participant *p)
{
	const struct apus_ctl_locator_side side = {.same_host = p->same_host, .from = &p->from};
	bool changed[APUS_CTL_PATHS];

	apus_ctl_locators_unicast(&g->config.locators, &side, &p->record.metatraffic_unicast,
				  &p->record.default_unicast, &p->metatraffic, NULL);
	if (p->chosen.family)
		p->metatraffic = p->chosen;
	if (p->role == APUS_CTL_SERVER)
		p->metatraffic = p->server;
	else if (apus_ctl_is_channel(&p->from))
		p->metatraffic = p->from;
	resolve_paths(g, p, changed);
	for (int i = 0; i < BUILTIN_COUNT && !p->local; i++)
		sync_builtin(g, p, i);
	for (uint32_t i = p->first_endpoint; i != APUS_CTL_NONE;
	     i = endpoint_at(g, i)->of_participant_next) {
		struct apus_ctl_endpoint *e = endpoint_at(g, i);

		if (e->own_path ? apus_ctl_graph_resolve(g, e)
				: changed[apus_ctl_endpoint_path(e) - p->paths])
			apus_ctl_graph_touch(g, e);
	}
}

void apus_ctl_graph_restart_generations(struct apus_ctl_graph *g,
					const struct apus_ctl_participant *p)
{
	for (uint32_t e = p->first_endpoint; e != APUS_CTL_NONE;
	     e = endpoint_at(g, e)->of_participant_next)
		endpoint_at(g, e)->generation = 0;
}

/* A participant that was known by the word of a server speaks for itself now, under numbers of its own: each of
 * its records is newer than what was told. */
static void set_role(struct apus_ctl_graph *g, struct apus_ctl_participant *p,
		     const struct apus_ctl_source *source)
{
	if (p->role == APUS_CTL_RELAYED && source->role != APUS_CTL_RELAYED)
		apus_ctl_graph_restart_generations(g, p);
	p->role = source->role;
	p->server = source->server;
	p->from = source->from;
}

static bool has_room_for_participant(struct apus_ctl_graph *g)
{
	enum apus_ctl_room room =
		apus_ctl_graph_make_room(g, APUS_CTL_PARTICIPANTS, g->participant_count + 1, true);
	char cause[APUS_CTL_CAUSE_BYTES];

	if (room == APUS_CTL_HAS_ROOM)
		return true;
	apus_counter_add(&g->counters.refused_participants, 1);
	if (apus_counter_get(&g->counters.refused_participants) == 1)
		apus_warn("a remote participant is ignored: %s",
			  apus_ctl_graph_cause(g, APUS_CTL_PARTICIPANTS, room, cause));
	return false;
}

/* Its readers would confirm samples, and its feeds replay them, by rules that no longer hold. */
static bool refuses_store(struct apus_ctl_graph *g, const struct apus_wire_participant_record *r)
{
	if (r->vendor != APUS_WIRE_VENDOR || !apus_ctl_is_store_name(r->name) ||
	    apus_wire_is_current(r->vendor, r->features))
		return false;
	apus_warn_once(&g->has_refused_store,
		       "a store of a release before 0.8 is ignored; upgrade that store");
	return true;
}

static int add_participant(struct apus_ctl_graph *g,
			   const struct apus_wire_participant_record *record, bool same_host,
			   const struct apus_ctl_source *source,
			   struct apus_ctl_participant **participant_out)
{
	struct apus_ctl_participant *p = apus_ctl_graph_participant(g, &record->prefix);
	int result = APUS_CTL_ADMITTED;

	if (p && p->local)
		return APUS_EINVAL;
	if (p) {
		result = memcmp(&p->record, record, sizeof(*record)) == 0 &&
					 p->same_host == same_host && p->role == source->role &&
					 apus_ctl_is_channel(&p->from) ==
						 apus_ctl_is_channel(&source->from) &&
					 apus_dp_addr_equal(&p->server, &source->server)
				 ? APUS_CTL_UNCHANGED
				 : APUS_CTL_CHANGED;
	} else if (refuses_store(g, record) || !has_room_for_participant(g)) {
		return APUS_ELIMIT;
	} else {
		p = link_participant(g, record);
		g->participant_count++;
	}
	if (result != APUS_CTL_UNCHANGED) {
		p->record = *record;
		p->same_host = same_host;
		g->store_news += apus_ctl_participant_is_store(p);
		set_role(g, p, source);
		resolve_participant(g, p);
		apus_ctl_graph_refill(g);
		apus_ctl_graph_notify(
			g, result == APUS_CTL_ADMITTED ? APUS_GRAPH_APPEARED : APUS_GRAPH_CHANGED,
			p, NULL);
	}
	if (participant_out)
		*participant_out = p;
	return result;
}

/* What a server tells came from the server's host: whether they are on ours their addresses say. Loopback alone
 * is the address of whoever uses nothing else; beside others it says nothing. */
static bool on_this_host(const struct apus_ctl_graph *g,
			 const struct apus_wire_participant_record *record)
{
	const struct apus_wire_locators *at = &record->metatraffic_unicast;
	uint32_t usable = 0, loopback = 0;
	struct apus_dp_addr addr;

	for (uint32_t i = 0; i < at->count; i++) {
		if (!apus_dp_addr_from_locator(&at->at[i], &addr))
			continue;
		usable++;
		if (apus_dp_addr_is_loopback(&addr))
			loopback++;
		else if (apus_ctl_locators_same_host(&g->config.locators, &addr))
			return true;
	}
	return usable && usable == loopback;
}

/* Interop: Cyclone DDS 0.10 sends to 127.0.0.1 from the address of its network interface. */
static bool is_from_home(const struct apus_ctl_locator_policy *policy,
			 const struct apus_dp_addr *from)
{
	return (from->family && policy->is_bound_home) || apus_ctl_locators_same_host(policy, from);
}

int apus_ctl_graph_add_participant_as(struct apus_ctl_graph *g,
				      const struct apus_wire_participant_record *record,
				      const struct apus_ctl_source *source,
				      struct apus_ctl_participant **participant_out)
{
	bool same_host = source->role == APUS_CTL_RELAYED
				 ? on_this_host(g, record)
				 : is_from_home(&g->config.locators, &source->from);

	return add_participant(g, record, same_host, source, participant_out);
}

void apus_ctl_graph_set_policy(struct apus_ctl_graph *g,
			       const struct apus_ctl_locator_policy *policy)
{
	g->config.locators = *policy;
	for (uint32_t i = g->participant_first; i != APUS_CTL_NONE;
	     i = participant_at(g, i)->next) {
		struct apus_ctl_participant *p = participant_at(g, i);

		if (p->role == APUS_CTL_RELAYED)
			p->same_host = on_this_host(g, &p->record);
		else if (p->from.family)
			p->same_host = is_from_home(policy, &p->from);
		resolve_participant(g, p);
	}
}

/* Matches the endpoints of a participant, in order of admission. */
static void match_all(struct apus_ctl_graph *g, const struct apus_ctl_participant *p)
{
	uint32_t idx = p->first_endpoint;

	while (idx != APUS_CTL_NONE && endpoint_at(g, idx)->of_participant_next != APUS_CTL_NONE)
		idx = endpoint_at(g, idx)->of_participant_next;
	for (; idx != APUS_CTL_NONE; idx = endpoint_at(g, idx)->of_participant_prev) {
		struct apus_ctl_endpoint *e = endpoint_at(g, idx);

		if (!e->is_builtin)
			apus_ctl_graph_apply(
				g, e, apus_ctl_graph_judge(g, e->group, e->record, false, e));
	}
}

void apus_ctl_graph_prove(struct apus_ctl_graph *g, struct apus_ctl_participant *p)
{
	bool first = !p->proved;

	if (!g->config.await_proof || p->local ||
	    (p->proved && apus_dp_addr_equal(&p->proof, &p->metatraffic)))
		return;
	p->proved = true;
	p->proof = p->metatraffic;
	resolve_participant(g, p);
	if (first)
		match_all(g, p);
}

void apus_ctl_graph_choose_address(struct apus_ctl_graph *g, struct apus_ctl_participant *p,
				   const struct apus_dp_addr *addr)
{
	bool moves = !addr->family || !apus_dp_addr_equal(&p->metatraffic, addr);

	if (apus_dp_addr_equal(&p->chosen, addr))
		return;
	p->chosen = *addr;
	if (moves)
		resolve_participant(g, p);
}

void apus_ctl_graph_set_self(struct apus_ctl_graph *g,
			     const struct apus_wire_participant_record *record)
{
	participant_at(g, 0)->record = *record;
	participant_at(g, 0)->record.prefix = g->config.prefix;
	resolve_participant(g, participant_at(g, 0));
}

static void count_death(struct apus_ctl_graph *g, const struct apus_ctl_endpoint *dead)
{
	for (struct apus_ctl_match *m = NULL; (m = apus_ctl_graph_next_match(g, dead, m));) {
		struct apus_ctl_endpoint *peer =
			endpoint_at(g, dead->is_writer ? m->reader : m->writer);

		if (peer->own)
			peer->own->dead_peers++;
	}
}

int apus_ctl_graph_remove_participant(struct apus_ctl_graph *g, const struct apus_prefix *prefix)
{
	struct apus_ctl_participant *p = apus_ctl_graph_participant(g, prefix);

	if (!p || p->local)
		return APUS_ENOENT;
	while (p->first_endpoint != APUS_CTL_NONE) {
		if (p->expired || p->died)
			count_death(g, endpoint_at(g, p->first_endpoint));
		drop_endpoint(g, endpoint_at(g, p->first_endpoint));
	}
	apus_ctl_graph_notify(g, APUS_GRAPH_LEFT, p, NULL);
	apus_ctl_table_remove(&g->participant_table, bits_of(g, prefix, sizeof(*prefix)), p->idx);
	*(p->prev == APUS_CTL_NONE ? &g->participant_first : &participant_at(g, p->prev)->next) =
		p->next;
	*(p->next == APUS_CTL_NONE ? &g->participant_last : &participant_at(g, p->next)->prev) =
		p->prev;
	p->next = g->participant_free.first;
	g->participant_free.first = p->idx;
	g->participant_count--;
	apus_ctl_graph_refill(g);
	return 0;
}

int apus_ctl_graph_add_builtin(struct apus_ctl_graph *g, struct apus_eid eid,
			       const struct apus_ctl_local *local,
			       struct apus_ctl_endpoint **endpoint_out)
{
	struct apus_guid guid = apus_guid_make(&g->config.prefix, eid);
	struct apus_ctl_endpoint *e;
	int i = 0;

	while (i < BUILTIN_COUNT && builtins[i].eid != eid.value)
		i++;
	if (i == BUILTIN_COUNT)
		return APUS_EINVAL;
	if (g->builtin[i] != APUS_CTL_NONE)
		return APUS_EEXIST;
	e = apus_ctl_graph_link(g, &guid, participant_at(g, 0), !(i & 1), true);
	e->own->local = *local;
	g->builtin[i] = e->idx;
	for (struct apus_ctl_participant *p = NULL; (p = apus_ctl_graph_next_participant(g, p));)
		if (!p->local)
			sync_builtin(g, p, i ^ 1);
	if (endpoint_out)
		*endpoint_out = e;
	return 0;
}

/* ---- the dirty list ----------------------------------------------------------------------------- */

struct apus_ctl_endpoint *apus_ctl_graph_take_dirty(struct apus_ctl_graph *g, uint32_t *dirty_out)
{
	const uint32_t idx = apus_ctl_graph_holds_dirty(g)
				     ? endpoint_at(g, g->held_last)->own->dirty_next
				     : g->dirty_first;
	struct apus_ctl_endpoint *e;

	if (idx == APUS_CTL_NONE)
		return NULL;
	e = endpoint_at(g, idx);
	*dirty_out = e->own->dirty;
	unlink_dirty(g, e);
	return e;
}

/* The endpoints with `is_held` are the front of the list, also after a release. */
void apus_ctl_graph_hold_dirty(struct apus_ctl_graph *g)
{
	uint32_t idx = g->held_last = g->dirty_last;

	for (; idx != APUS_CTL_NONE && !endpoint_at(g, idx)->own->is_held;
	     idx = endpoint_at(g, idx)->own->dirty_prev)
		endpoint_at(g, idx)->own->is_held = true;
}

void apus_ctl_graph_release_dirty(struct apus_ctl_graph *g)
{
	g->held_last = APUS_CTL_NONE;
}

bool apus_ctl_graph_holds_dirty(const struct apus_ctl_graph *g)
{
	return g->held_last != APUS_CTL_NONE;
}

void apus_ctl_graph_on_match_end(struct apus_ctl_graph *g,
				 void (*hook)(void *user, const struct apus_ctl_match *match),
				 void *user)
{
	g->match_end = hook;
	g->match_end_user = user;
}

/* ---- figures ------------------------------------------------------------------------------------ */

const struct apus_ctl_locator_policy *apus_ctl_graph_policy(const struct apus_ctl_graph *g)
{
	return &g->config.locators;
}

uint32_t apus_ctl_graph_local_count(const struct apus_ctl_graph *g)
{
	return g->user_count[true][false] + g->user_count[true][true];
}

uint32_t apus_ctl_graph_participant_count(const struct apus_ctl_graph *g)
{
	return g->participant_count;
}

uint64_t apus_ctl_graph_freed(const struct apus_ctl_graph *graph)
{
	return graph->freed;
}

uint64_t apus_ctl_graph_store_news(const struct apus_ctl_graph *g)
{
	return g->store_news;
}

const struct apus_ctl_graph_counters *apus_ctl_graph_counters(const struct apus_ctl_graph *g)
{
	return &g->counters;
}
