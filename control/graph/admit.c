/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Admission of endpoints. Every check comes before the first change, so a refusal has nothing to undo;
 * a match id is spent only when the match is certain.
 */
#include "control/graph/internal.h"
#include "control/graph/observer.h"

#include "base/log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Endpoints of one peer for which the tables grow: as many as a participant of Apus can have. */
#define PEER_ENDPOINTS_MAX 65536u

/* An endpoint that contradicts itself can match nothing sensible. 0 means "not limited" in a limit. */
static bool contradicts(const struct apus_wire_endpoint_record *record)
{
	const struct apus_qos *q = &record->qos;

	if (q->history == APUS_KEEP_LAST && q->max_samples_per_instance &&
	    q->depth > q->max_samples_per_instance)
		return true;
	if (q->max_samples && q->max_samples_per_instance > q->max_samples)
		return true;
	return !record->is_writer && q->deadline_ns < q->time_filter_ns;
}

static int refuse(struct apus_counter *reason, int result)
{
	apus_counter_add(reason, 1);
	return result;
}

/* The checks that do not depend on who is known. */
static int check(struct apus_ctl_graph *g, const struct apus_wire_endpoint_record *record,
		 bool is_local, apus_seq generation, struct apus_ctl_participant **participant_out)
{
	struct apus_prefix prefix = apus_guid_prefix(&record->guid);

	if (apus_prefix_equal(&prefix, &g->config.prefix) != is_local || generation < 1)
		return APUS_EINVAL;
	*participant_out = apus_ctl_graph_participant(g, &prefix);
	if (!*participant_out)
		return refuse(&g->counters.refused_orphans, APUS_ENOENT);
	if (!contradicts(record))
		return 0;
	if (!is_local && apus_counter_get(&g->counters.refused_qos) == 0)
		apus_warn("remote endpoint " APUS_GUID_FORMAT
			  " of \"%s\" is ignored: its QoS contradicts itself",
			  APUS_GUID_ARGS(record->guid),
			  apus_wire_record_text(record, record->topic));
	return refuse(&g->counters.refused_qos, APUS_EQOS);
}

static int need_room(struct apus_ctl_graph *g, enum apus_ctl_limit which, uint32_t count,
		     struct apus_counter *refusals, const struct apus_wire_endpoint_record *record,
		     bool is_local)
{
	enum apus_ctl_room room = apus_ctl_graph_make_room(g, which, count, !is_local);
	char cause[APUS_CTL_CAUSE_BYTES];

	if (room == APUS_CTL_HAS_ROOM)
		return 0;
	return apus_ctl_graph_refuse(refusals, record, is_local,
				     apus_ctl_graph_cause(g, which, room, cause));
}

/* Is there a place in the table of its kind? */
static int check_table(struct apus_ctl_graph *g, const struct apus_ctl_participant *participant,
		       const struct apus_wire_endpoint_record *record)
{
	const bool is_writer = record->is_writer;
	const enum apus_ctl_limit which =
		is_writer ? APUS_CTL_REMOTE_WRITERS : APUS_CTL_REMOTE_READERS;
	struct apus_counter *refusals =
		is_writer ? &g->counters.refused_writers : &g->counters.refused_readers;

	if (participant->local)
		return need_room(g, APUS_CTL_LOCAL_ENDPOINTS, apus_ctl_graph_local_count(g) + 1,
				 &g->counters.refused_local, record, true);
	if (g->config.grows[which] && participant->endpoint_count >= PEER_ENDPOINTS_MAX)
		return apus_ctl_graph_refuse(
			refusals, record, false,
			"its participant has 65536 endpoints; set limits.remote_writers and "
			"limits.remote_readers to admit more");
	return need_room(g, which, g->user_count[false][is_writer] + 1, refusals, record, false);
}

static int refuse_bytes(struct apus_ctl_graph *g, const struct apus_wire_endpoint_record *record,
			bool is_local)
{
	char cause[APUS_CTL_CAUSE_BYTES];

	snprintf(cause, sizeof(cause), "limits.discovery_bytes (%u) reached; raise that setting",
		 g->config.record_bytes);
	return apus_ctl_graph_refuse(&g->counters.refused_bytes, record, is_local, cause);
}

static uint32_t match_limit(const struct apus_ctl_graph *g,
			    const struct apus_wire_endpoint_record *record,
			    const struct apus_ctl_local *local)
{
	if (!local)
		return UINT32_MAX;
	if (local->match_limit)
		return local->match_limit;
	return record->qos.max_matches ? record->qos.max_matches : g->config.matches_per_endpoint;
}

static bool fits_budget(const struct apus_ctl_graph *g, size_t more, size_t less)
{
	return g->record_bytes - less + more <= g->config.record_bytes;
}

/* Returns whether its addresses changed, for all that is known here. */
static bool install_kept(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
			 const struct apus_ctl_kept *kept, apus_seq generation)
{
	struct apus_ctl_path before = *apus_ctl_endpoint_path(e);
	const struct apus_ctl_path *now;

	e->record = kept->record;
	e->own_path = kept->own_path;
	e->generation = generation;
	if (e->own_path)
		apus_ctl_graph_resolve(g, e);
	now = apus_ctl_endpoint_path(e);
	return !apus_dp_addr_equal(&before.unicast, &now->unicast) ||
	       !apus_dp_addr_equal(&before.multicast, &now->multicast);
}

/* A name for the group of a record, which is the first of it; NULL: there is one. False without memory. */
static bool name_group(const struct apus_wire_endpoint_record *record,
		       struct apus_ctl_group_place place, char **topic_out)
{
	*topic_out = NULL;
	if (place.idx == APUS_CTL_NONE)
		*topic_out = strdup(apus_wire_record_text(record, record->topic));
	return place.idx != APUS_CTL_NONE || *topic_out;
}

static int admit(struct apus_ctl_graph *g, struct apus_ctl_participant *participant,
		 const struct apus_wire_endpoint_record *record, const struct apus_ctl_local *local,
		 apus_seq generation, uint32_t topic_bits, struct apus_ctl_endpoint **endpoint_out)
{
	uint32_t limit = match_limit(g, record, local), verdicts, inconsistent;
	struct apus_ctl_endpoint *e;
	struct apus_ctl_group_place place;
	struct apus_ctl_keeping keeping;
	struct apus_ctl_kept kept;
	char *topic;
	int result = check_table(g, participant, record);

	if (result)
		return result;
	place = apus_ctl_graph_group(g, record, topic_bits);
	keeping = apus_ctl_graph_look(g, record);
	if (!fits_budget(g,
			 keeping.bytes + (place.idx == APUS_CTL_NONE ? record->topic.bytes + 1 : 0),
			 0))
		return refuse_bytes(g, record, local);
	verdicts = apus_ctl_graph_judge(g, place.idx, record, local, NULL);
	result = need_room(g, APUS_CTL_MATCHES,
			   g->match_count + apus_ctl_graph_wanted(g, verdicts, limit),
			   &g->counters.refused_matches, record, local);
	if (result)
		return result;
	if (!name_group(record, place, &topic))
		return refuse(&g->counters.refused_bytes, APUS_ENOMEM);
	if (!apus_ctl_graph_keep(g, record, &keeping, &kept)) {
		free(topic);
		return refuse(&g->counters.refused_bytes, APUS_ENOMEM);
	}

	e = apus_ctl_graph_link(g, &record->guid, participant, record->is_writer, false);
	install_kept(g, e, &kept, generation);
	if (local) {
		e->own->match_limit = limit;
		e->own->local = *local;
	}
	apus_ctl_graph_link_group(g, e, place, topic);
	inconsistent = apus_ctl_graph_inconsistent(
		g, record, (struct apus_ctl_group_place){e->group, topic_bits}, local ? e : NULL);
	if (local)
		e->own->inconsistent_topics = inconsistent;
	apus_ctl_graph_count_incompatible(g, e, verdicts, true);
	apus_ctl_graph_apply(g, e, verdicts);
	if (local) /* even without a match its first snapshot is due: a reader's carries the filter */
		apus_ctl_graph_mark_dirty(g, e, APUS_CTL_DIRTY_MATCHES);
	*endpoint_out = e;
	return APUS_CTL_ADMITTED;
}

/* ---- refresh ------------------------------------------------------------------------------------ */

static bool same_names(const struct apus_ctl_graph *g, const struct apus_ctl_endpoint *e,
		       const struct apus_wire_endpoint_record *r)
{
	return e->is_writer == r->is_writer &&
	       strcmp(apus_ctl_graph_topic(g, e), apus_wire_record_text(r, r->topic)) == 0 &&
	       strcmp(apus_wire_record_text(e->record, e->record->type),
		      apus_wire_record_text(r, r->type)) == 0;
}

static bool same_locators(const struct apus_ctl_endpoint *e,
			  const struct apus_wire_endpoint_record *record)
{
	static const struct apus_wire_endpoint_locators none;

	return memcmp(e->own_path ? &e->own_path->locators : &none, &record->locators,
		      sizeof(none)) == 0;
}

/* The state kept for a match depends on these: when they change, the match ends and is made anew. */
static bool same_protocol(const struct apus_wire_endpoint_record *a,
			  const struct apus_wire_endpoint_record *b)
{
	return a->qos.reliability == b->qos.reliability && a->qos.durability == b->qos.durability;
}

static bool no_longer_fits(const struct apus_ctl_graph *g, const struct apus_ctl_match *m)
{
	return apus_ctl_graph_pair_mismatch(g, endpoint_at(g, m->writer), endpoint_at(g, m->reader),
					    &g->config.types);
}

/* To the one that changes, what was matched until now becomes incompatible and nothing else. Its counterparts
 * learn of its new record as if it were remote: apus_ctl_graph_count_incompatible(). */
static void tell_parted(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e)
{
	struct apus_ctl_match *m = NULL;

	while ((m = apus_ctl_graph_next_match(g, e, m))) {
		struct apus_ctl_endpoint *w = endpoint_at(g, m->writer);
		struct apus_ctl_endpoint *r = endpoint_at(g, m->reader);

		apus_ctl_graph_tell_incompatible(
			g, e, e->is_writer ? r : w,
			apus_ctl_graph_peer_mismatch(g, w->record, r->record, &g->config.types));
	}
}

static void install(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
		    const struct apus_ctl_kept *kept, apus_seq generation)
{
	const struct apus_ctl_kept old = apus_ctl_graph_kept(e);
	bool as_before = !e->is_writer &&
			 e->record->expects_inline_qos == kept->record->expects_inline_qos &&
			 e->record->traits == kept->record->traits;

	if (!same_protocol(e->record, kept->record))
		apus_ctl_graph_unmatch(g, e, NULL, false);
	/* Of what a writer is told of a reader that stays matched only the filter is left. */
	as_before &= !install_kept(g, e, kept, generation);
	apus_ctl_graph_unindex(g, e);
	apus_ctl_graph_index(g, e);
	apus_ctl_graph_let_go(g, &old);
	if (e->is_local)
		tell_parted(g, e);
	apus_ctl_graph_unmatch(g, e, no_longer_fits, false);
	apus_ctl_graph_touch_as(g, e, as_before ? APUS_CTL_DIRTY_FILTERS : APUS_CTL_DIRTY_MATCHES);
}

static int refresh(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
		   const struct apus_wire_endpoint_record *record, apus_seq generation)
{
	const struct apus_ctl_kept old = apus_ctl_graph_kept(e);
	struct apus_ctl_keeping keeping;
	struct apus_ctl_kept kept;
	uint32_t verdicts;

	if (generation <= e->generation) {
		apus_counter_add(&g->counters.stale, 1);
		return APUS_CTL_UNCHANGED;
	}
	if (e->is_builtin || !same_names(g, e, record))
		return APUS_EIMMUTABLE;
	keeping = apus_ctl_graph_look(g, record);
	if (keeping.known && &keeping.known->record == e->record && same_locators(e, record)) {
		/* Said again. Only the generation of its filter is new, and with it what is published. */
		e->generation = generation;
		if (record->filter.present)
			apus_ctl_graph_touch_as(g, e, APUS_CTL_DIRTY_FILTERS);
		return APUS_CTL_UNCHANGED;
	}
	if (!fits_budget(g, keeping.bytes, apus_ctl_graph_replaced_bytes(&old, &keeping)))
		return refuse_bytes(g, record, e->is_local);
	if (!apus_ctl_graph_keep(g, record, &keeping, &kept))
		return refuse(&g->counters.refused_bytes, APUS_ENOMEM);
	install(g, e, &kept, generation);
	verdicts = apus_ctl_graph_judge(g, e->group, e->record, e->is_local, e);
	apus_ctl_graph_count_incompatible(g, e, verdicts, false);
	apus_ctl_graph_apply(g, e, verdicts);
	return APUS_CTL_CHANGED;
}

/* In a large graph nothing of what an admission needs is in the caches. What can be named beforehand is
 * loaded while the GUID is looked up. Returns the bits of the topic. */
static uint32_t begin_loads(const struct apus_ctl_graph *g,
			    const struct apus_wire_endpoint_record *record)
{
	uint32_t bits = apus_ctl_graph_topic_bits(g, record);
	uint32_t slot = g->endpoint_free.first;

	apus_ctl_table_prefetch(&g->group_table, bits);
	if (slot == APUS_CTL_NONE)
		slot = g->endpoint_free.unused;
	if (slot < g->endpoints.capacity)
		for (size_t at = 0; at < sizeof(struct apus_ctl_endpoint); at += 64)
			__builtin_prefetch((const char *)endpoint_at(g, slot) + at, 1);
	return bits;
}

int apus_ctl_graph_add_endpoint(struct apus_ctl_graph *g,
				const struct apus_wire_endpoint_record *record,
				const struct apus_ctl_local *local, apus_seq generation,
				struct apus_ctl_endpoint **endpoint_out)
{
	uint32_t topic_bits = begin_loads(g, record);
	struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint(g, &record->guid);
	struct apus_ctl_participant *participant;
	int result = check(g, record, e ? e->is_local : local != NULL, generation, &participant);

	if (result)
		return result;
	result = e ? refresh(g, e, record, generation)
		   : admit(g, participant, record, local, generation, topic_bits, &e);
	if (result < 0)
		return result;
	apus_ctl_graph_refill(g);
	if (result != APUS_CTL_UNCHANGED)
		apus_ctl_graph_notify(
			g, result == APUS_CTL_ADMITTED ? APUS_GRAPH_APPEARED : APUS_GRAPH_CHANGED,
			e->participant, e);
	if (endpoint_out)
		*endpoint_out = e;
	return result;
}
