/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The TypeLookup service (XTypes 1.3 §7.6.3.3): what others ask about types is answered, and what we want to
 * know is asked, through two pairs of built-in endpoints on the control worker.
 *
 * No amplifier: only participants that have proved to be where they say are answered, each within a budget of
 * bytes, and an answer goes to the asker alone. We repeat our requests; not every peer does.
 */
#include "base/error.h"
#include "base/fresh.h"
#include "base/log.h"
#include "base/shared/ros_hash.h"
#include "base/shared/stand_in.h"
#include "control/types/assign.h"
#include "control/participant/builtin/builtin.h"
#include "control/participant/builtin/question.h"
#include "control/types/traits.h"
#include "wire/cdr/transcode.h"
#include "wire/discovery/form.h"
#include "wire/rtps/quirks.h"

#include <apus/raw.h>

#include <stdlib.h>
#include <string.h>

/* Bytes of answers a participant may cause at once, and in each second after that. */
#define ANSWER_BYTES ((int64_t)256 * 1024)
/* What a request for dependencies counts at least: its answer may be short after a long walk. */
#define DEPENDENCIES_BYTES ((int64_t)4 * 1024)
/* Types asked for in one request: a small answer each, usually less than one datagram together. */
#define ASK_MAX 16
/* Answers to a getTypeDependencies request in one reply. */
#define DEPENDENCIES_MAX 256

/* What one participant may still cause. Full at first, and again after a second without a request. */
struct apus_ctl_type_credit {
	struct apus_prefix prefix;
	struct apus_mono at;
	int64_t bytes;
};

/* Verdicts remembered; a pair has one place. */
#define VERDICTS 256

/* Whether a reader's type is assignable from a writer's, as long as no more is known of types. */
struct apus_ctl_type_verdict {
	struct apus_wire_type_hash writer, reader; /* kind NONE: free */
	struct apus_type_consistency policy;
	uint64_t version;
	unsigned flags;
	int result;
};

/* --- life ---------------------------------------------------------------------------------------- */

int apus_ctl_domain_open_types(struct apus_participant *p)
{
	struct apus_ctl_types_config c = {
		.entries = p->config.types,
		.entries_max = apus_ctl_config_limit(&p->config, &p->config.types),
		.budget = &p->budget,
		.bytes = p->config.type_bytes,
	};
	int rc;

	memcpy(&c.seed, p->prefix.bytes + 4, sizeof(c.seed));
	rc = apus_ctl_types_create(&c, &p->builtin->types);
	if (rc != 0)
		return rc;
	p->builtin->type_reply = malloc(APUS_CTL_TYPE_REPLY_BYTES);
	p->builtin->type_verdicts = calloc(VERDICTS, sizeof(*p->builtin->type_verdicts));
	return p->builtin->type_reply && p->builtin->type_verdicts ? 0 : APUS_ENOMEM;
}

bool apus_ctl_domain_reserve_types(struct apus_participant *p, uint32_t participant_slots)
{
	return APUS_FRESH_RESERVE(p->builtin->type_credit, p->builtin->type_credit_capacity,
				  participant_slots);
}

void apus_ctl_domain_close_types(struct apus_participant *p)
{
	apus_ctl_domain_forget_found(p);
	apus_ctl_types_destroy(p->builtin->types);
	apus_fresh_free(p->builtin->type_credit, p->builtin->type_credit_capacity,
			sizeof(*p->builtin->type_credit));
	free(p->builtin->type_reply);
	while (p->builtin->questions)
		free(apus_ctl_question_next(p));
	free(p->builtin->type_verdicts);
}

/* --- answering ----------------------------------------------------------------------------------- */

static void refill(struct apus_ctl_type_credit *c, const struct apus_prefix *prefix,
		   struct apus_mono now)
{
	int64_t elapsed_ns = now.ns - c->at.ns;

	if (!apus_prefix_equal(&c->prefix, prefix) || elapsed_ns >= APUS_NS_PER_SEC)
		c->bytes = ANSWER_BYTES;
	else if (elapsed_ns > 0)
		c->bytes += ANSWER_BYTES * elapsed_ns / APUS_NS_PER_SEC;
	if (c->bytes > ANSWER_BYTES)
		c->bytes = ANSWER_BYTES;
	c->prefix = *prefix;
	c->at = now;
}

static int encode_types(struct apus_participant *p, const struct apus_wire_type_request *r)
{
	struct apus_wire_type_answer answers[APUS_WIRE_TYPE_REQUEST_IDS];
	struct apus_wire_type_hash minimal[APUS_WIRE_TYPE_REQUEST_IDS];
	uint32_t count = 0;

	for (uint32_t i = 0; i < r->hash_count; i++) {
		struct apus_wire_type_answer *a = &answers[count];

		a->hash = r->hashes[i];
		if (!apus_ctl_types_bytes(p->builtin->types, &a->hash, &a->object,
					  &a->object_bytes))
			continue;
		minimal[count++] = apus_ctl_types_minimal_of(p->builtin->types, &a->hash);
	}
	return apus_wire_type_reply_encode(r->identity, answers, minimal, count,
					   p->builtin->type_reply, APUS_CTL_TYPE_REPLY_BYTES);
}

struct dependency_list {
	const struct apus_ctl_types *types;
	uint32_t skip, count;
	bool more;
	struct apus_wire_type_answer answers[DEPENDENCIES_MAX];
};

static bool list_dependency(void *user, const struct apus_wire_type_hash *hash)
{
	struct dependency_list *l = user;
	struct apus_wire_type_answer *a = &l->answers[l->count];

	if (l->skip > 0) {
		l->skip--;
		return true;
	}
	if (l->count == DEPENDENCIES_MAX) {
		l->more = true;
		return false;
	}
	a->hash = *hash;
	a->object_bytes = 0;
	apus_ctl_types_bytes(l->types, hash, &a->object, &a->object_bytes);
	l->count++;
	return true;
}

/* The order of a walk is the same each time, so a number tells where to go on. */
static int encode_dependencies(struct apus_participant *p, const struct apus_wire_type_request *r)
{
	struct dependency_list l;

	l.types = p->builtin->types;
	l.skip = r->continuation;
	l.count = 0;
	l.more = false;
	apus_ctl_types_dependencies(p->builtin->types, r->hashes, r->hash_count, list_dependency,
				    &l);
	return apus_wire_type_dependencies_encode(
		r->identity, l.answers, l.count, l.more ? r->continuation + l.count : 0,
		p->builtin->type_reply, APUS_CTL_TYPE_REPLY_BYTES);
}

static void answer(struct apus_participant *p, const struct apus_wire_type_request *r,
		   const struct apus_prefix *source, struct apus_mono now)
{
	struct apus_ctl_participant *asker = apus_ctl_graph_participant(p->graph, source);
	struct apus_ctl_type_credit *credit;
	int64_t least = r->dependencies ? DEPENDENCIES_BYTES : 0;
	int bytes;

	if (!asker || !apus_ctl_discovery_proved(p->discovery, asker)) {
		apus_counter_add(&p->builtin->type_counters.withheld, 1);
		return;
	}
	credit = &p->builtin->type_credit[asker->idx];
	refill(credit, source, now);
	if (credit->bytes < least) {
		apus_counter_add(&p->builtin->type_counters.withheld, 1);
		return;
	}
	bytes = r->dependencies ? encode_dependencies(p, r) : encode_types(p, r);
	if (bytes > credit->bytes ||
	    apus_ctl_send_directed(p->builtin->pairs[APUS_CTL_TYPE_REPLY].writer, source,
				   p->builtin->type_reply, bytes) != 0) {
		apus_counter_add(&p->builtin->type_counters.withheld, 1);
		return;
	}
	credit->bytes -= bytes > least ? bytes : least;
	apus_counter_add(&p->builtin->type_counters.answered, 1);
}

/* Interop: Cyclone DDS 0.10.2 sends requests to all; it names a participant, or one of all zeros and expects
 * whoever can to answer. Then we speak only if we have something to say. */
static bool is_for_us(const struct apus_participant *p, const struct apus_wire_type_request *r)
{
	static const struct apus_prefix anybody;

	if (apus_prefix_equal(&r->server, &p->prefix))
		return true;
	if (!apus_prefix_equal(&r->server, &anybody))
		return false;
	for (uint32_t i = 0; i < r->hash_count; i++)
		if (apus_ctl_types_get(p->builtin->types, &r->hashes[i]))
			return true;
	return false;
}

void apus_ctl_domain_on_type_request(void *user, const struct apus_dp_sink_sample *s,
				     struct apus_mono now)
{
	struct apus_participant *p = user;
	struct apus_prefix source = apus_guid_prefix(&s->writer);
	struct apus_wire_type_request request;
	enum apus_wire_verdict verdict;

	if (s->change || !s->payload)
		return;
	verdict = apus_wire_type_request_decode(s->payload, s->payload_bytes, &request);
	if (verdict == APUS_WIRE_MALFORMED)
		apus_counter_add(&p->builtin->malformed_records, 1);
	if (verdict != APUS_WIRE_ACCEPT)
		return;
	if (!request.has_server || !is_for_us(p, &request))
		return;
	answer(p, &request, &source, now);
}

/* --- asking -------------------------------------------------------------------------------------- */

void apus_ctl_domain_on_type_reply(void *user, const struct apus_dp_sink_sample *s,
				   struct apus_mono now)
{
	struct apus_participant *p = user;
	struct apus_prefix source = apus_guid_prefix(&s->writer);
	struct apus_wire_type_pairs pairs;
	struct apus_wire_type_hash hash;
	enum apus_wire_verdict verdict;
	const uint8_t *object;
	size_t object_bytes;

	if (s->change || !s->payload || apus_ctl_question_take(p, s))
		return;
	verdict = apus_wire_type_reply_decode(s->payload, s->payload_bytes, &pairs);
	if (verdict == APUS_WIRE_ACCEPT) {
		while (apus_wire_type_pairs_next(&pairs, &hash, &object, &object_bytes))
			if (hash.kind != APUS_WIRE_EK_NONE)
				apus_ctl_types_learn(p->builtin->types, &hash, object, object_bytes,
						     &source, now);
		if (apus_wire_value_bad(&pairs.value))
			verdict = APUS_WIRE_MALFORMED;
	}
	if (verdict == APUS_WIRE_MALFORMED)
		apus_counter_add(&p->builtin->malformed_records, 1);
}

/* How the types of a writer and a reader are compared. */
struct comparison {
	const struct apus_wire_endpoint_record *ends[2]; /* the writer, then the reader */
	const struct apus_wire_type_hash *hashes[2];
	unsigned flags;   /* enum apus_ctl_assign_flag */
	bool needs_proof; /* the types match unless their objects prove a difference */
};

static uint32_t quirks_of(const struct apus_participant *p,
			  const struct apus_wire_endpoint_record *record)
{
	const struct apus_prefix prefix = apus_guid_prefix(&record->guid);
	const struct apus_ctl_participant *peer = apus_ctl_graph_participant(p->graph, &prefix);

	return peer ? apus_wire_quirks(peer->record.vendor, peer->record.product) : 0;
}

/* A writer that converts its samples for a peer announces XCDR1 to all others. */
static bool is_xcdr1(const struct apus_participant *p,
		     const struct apus_wire_endpoint_record *writer,
		     const struct apus_wire_endpoint_record *reader)
{
	bool is_accepted = reader->qos.representation_count == 0;

	for (uint32_t i = 0; i < reader->qos.representation_count; i++)
		is_accepted |= reader->qos.representations[i] == APUS_XCDR1;
	return is_accepted &&
	       !(writer->qos.representation_count &&
		 writer->qos.representations[0] == APUS_XCDR2) &&
	       !(apus_wire_sample_form(quirks_of(p, reader), writer->traits) & APUS_FORM_XCDR2);
}

static struct comparison comparison_of(const struct apus_participant *p,
				       const struct apus_wire_endpoint_record *writer,
				       const struct apus_wire_endpoint_record *reader)
{
	/* A type that comes from Fast DDS 3, also through a store, has no minimal objects. */
	const bool by_layout =
		!writer->types.minimal.kind || !reader->types.minimal.kind ||
		((quirks_of(p, writer) | quirks_of(p, reader)) & APUS_QUIRK_MATCHES_BY_NAME);
	struct comparison c = {
		.ends = {writer, reader},
		.flags = (by_layout ? APUS_CTL_ASSIGN_BY_LAYOUT : 0) |
			 (is_xcdr1(p, writer, reader) ? APUS_CTL_ASSIGN_XCDR1 : 0),
		.needs_proof = by_layout && p->config.type_matching != APUS_CTL_TYPES_STRICT &&
			       !reader->qos.consistency.force_type_validation,
	};

	for (int i = 0; i < 2; i++)
		c.hashes[i] = by_layout && c.ends[i]->types.complete.kind
				      ? &c.ends[i]->types.complete
				      : &c.ends[i]->types.minimal;
	return c;
}

static bool is_overridden(const struct apus_participant *p, const struct comparison *c)
{
	return c->needs_proof && p->config.type_matching == APUS_CTL_TYPES_LENIENT;
}

/* Asks whoever has announced a type for the objects that are missing, unless that was ourselves. */
static enum apus_ctl_closure fetch(struct apus_participant *p,
				   const struct apus_wire_endpoint_record *record,
				   const struct apus_wire_type_hash *hash)
{
	const struct apus_prefix owner = apus_guid_prefix(&record->guid);

	return apus_ctl_types_closure(p->builtin->types, hash,
				      apus_prefix_equal(&owner, &p->prefix) ? NULL : &owner,
				      apus_mono_now());
}

static enum apus_ctl_closure fetch_both(struct apus_participant *p, const struct comparison *c)
{
	const enum apus_ctl_closure first = fetch(p, c->ends[0], c->hashes[0]);
	const enum apus_ctl_closure second = fetch(p, c->ends[1], c->hashes[1]);

	return first == APUS_CTL_CLOSURE_WANTED || second == APUS_CTL_CLOSURE_COMPLETE ? first
										       : second;
}

static enum apus_ctl_assignability compare(const struct apus_participant *p,
					   const struct comparison *c, char *why_out)
{
	return apus_ctl_types_assignable(p->builtin->types, c->hashes[1], c->hashes[0],
					 &c->ends[1]->qos.consistency, c->flags, why_out);
}

int apus_ctl_domain_assignable(void *user, const struct apus_wire_endpoint_record *writer,
			       const struct apus_wire_endpoint_record *reader)
{
	struct apus_participant *p = user;
	const struct comparison c = comparison_of(p, writer, reader);
	const struct apus_wire_type_hash *w = c.hashes[0], *r = c.hashes[1];
	uint32_t at = (w->bytes[0] ^ r->bytes[0] << 3 ^ r->bytes[1]) % VERDICTS;
	struct apus_ctl_type_verdict *v = &p->builtin->type_verdicts[at];
	uint64_t version = apus_ctl_types_version(p->builtin->types);
	enum apus_ctl_closure closure;

	if (is_overridden(p, &c))
		return APUS_POLICY_NONE;
	if (v->version == version && v->flags == c.flags &&
	    apus_wire_type_hash_equal(&v->writer, w) && apus_wire_type_hash_equal(&v->reader, r) &&
	    memcmp(&v->policy, &reader->qos.consistency, sizeof(v->policy)) == 0)
		return v->result;
	/* What is missing is asked for, so that this is no verdict to remember. */
	closure = fetch_both(p, &c);
	if (closure == APUS_CTL_CLOSURE_MISSING && c.needs_proof &&
	    !apus_ctl_types_full(p->builtin->types) &&
	    compare(p, &c, NULL) != APUS_CTL_NOT_ASSIGNABLE) {
		p->builtin->has_unproved_match = true;
		return APUS_POLICY_NONE;
	}
	if (closure != APUS_CTL_CLOSURE_COMPLETE)
		return APUS_POLICY_TYPE;
	*v = (struct apus_ctl_type_verdict){
		*w,
		*r,
		reader->qos.consistency,
		version,
		c.flags,
		compare(p, &c, NULL) == APUS_CTL_ASSIGNABLE ? APUS_POLICY_NONE : APUS_POLICY_TYPE};
	return v->result;
}

_Static_assert(APUS_CTL_ASSIGN_WHY_BYTES <= APUS_CTL_EXPLAIN_BYTES, "room for the reason");

bool apus_ctl_domain_explain_types(void *user, const struct apus_wire_endpoint_record *writer,
				   const struct apus_wire_endpoint_record *reader, char *why_out)
{
	const struct comparison c = comparison_of(user, writer, reader);

	return apus_ctl_has_type_hash(writer) && apus_ctl_has_type_hash(reader) &&
	       !is_overridden(user, &c) && compare(user, &c, why_out) == APUS_CTL_NOT_ASSIGNABLE;
}

bool apus_ctl_domain_is_fetching(struct apus_participant *p,
				 const struct apus_wire_endpoint_record *writer,
				 const struct apus_wire_endpoint_record *reader, bool wants_names)
{
	const struct comparison c = comparison_of(p, writer, reader);
	bool is_wanted = fetch_both(p, &c) == APUS_CTL_CLOSURE_WANTED;

	for (int i = 0; i < 2 && wants_names; i++)
		is_wanted |=
			c.ends[i]->types.complete.kind &&
			fetch(p, c.ends[i], &c.ends[i]->types.complete) == APUS_CTL_CLOSURE_WANTED;
	return is_wanted;
}

/* Judges the pairs that have waited for objects, and those that have matched without them. */
static void follow_news(struct apus_participant *p)
{
	struct apus_ctl_endpoint *e = NULL;

	while (p->builtin->has_unproved_match && (e = apus_ctl_graph_next_endpoint(p->graph, e)))
		if (e->is_local && !e->is_builtin)
			apus_ctl_graph_end_misfits(p->graph, e);
	apus_ctl_graph_types_changed(p->graph);
}

/* What endpoints refer to is kept, the rest of what was learnt is dropped. */
static void clear_out(struct apus_participant *p)
{
	struct apus_ctl_endpoint *e = NULL;

	apus_ctl_types_keep_begin(p->builtin->types);
	while ((e = apus_ctl_graph_next_endpoint(p->graph, e))) {
		if (e->is_builtin)
			continue;
		apus_ctl_types_keep(p->builtin->types, &e->record->types.minimal);
		apus_ctl_types_keep(p->builtin->types, &e->record->types.complete);
	}
	apus_ctl_types_keep_end(p->builtin->types);
}

int apus_ctl_domain_add_type(struct apus_participant *p, const struct apus_type *type)
{
	int rc = apus_ctl_types_add_local(p->builtin->types, type);

	/* Our own types go before what others told and nobody uses any more. */
	if (rc == APUS_ELIMIT) {
		clear_out(p);
		rc = apus_ctl_types_add_local(p->builtin->types, type);
	}
	while (rc == APUS_ELIMIT && apus_ctl_types_grow(p->builtin->types, false))
		rc = apus_ctl_types_add_local(p->builtin->types, type);
	if (rc == APUS_ELIMIT && apus_ctl_config_follows_use(&p->config, &p->config.types))
		return apus_fail(rc, "type %s: memory.budget_mib (%u) reached; raise that setting",
				 type->name, p->config.memory_budget_mib);
	if (rc == APUS_ELIMIT)
		return apus_fail(rc, "type %s: limits.types (%u) reached; raise that setting",
				 type->name, p->config.types);
	if (rc == APUS_EINVAL)
		return apus_fail(rc, "type %s: its type information is damaged; generate it again",
				 type->name);
	return rc;
}

bool apus_type_differs_in_fast_dds(const struct apus_type *type, int representation)
{
	return type && (apus_wire_has_narrow_enum(type) ||
			apus_wire_needs_translation(type, APUS_WIRE_FAST_DDS_2, representation) ||
			apus_wire_needs_translation(type, APUS_WIRE_FAST_DDS_3, representation));
}

static bool has_kind(const struct apus_type *type, enum apus_kind kind)
{
	for (uint32_t i = 0; i < type->member_count; i++)
		if (has_kind(type->members[i].type, kind))
			return true;
	return type->kind == kind || (type->element && has_kind(type->element, kind));
}

/* A ROS node has the hash in its USER_DATA, but a program that is no node may use a .msg file too. */
static void set_ros_hash(const struct apus_type *type, struct apus_wire_endpoint_record *record)
{
	struct apus_rihs_types used = {.count = 0};

	if (!type->type_information_bytes && type->name && strstr(type->name, "::dds_::"))
		(void)apus_rihs_digest(type, &used, record->ros_hash.bytes);
}

void apus_ctl_domain_set_traits(struct apus_participant *p, const struct apus_type *type,
				struct apus_wire_endpoint_record *record)
{
	uint16_t wanted = record->traits;

	if (p->config.announce_types == APUS_CTL_ANNOUNCE_AUTO)
		wanted |= APUS_TRAIT_OLD_OBJECTS | APUS_TRAIT_NEW_OBJECTS;
	record->traits =
		(apus_ctl_type_traits(p->builtin->types, type) | APUS_TRAITS_FOR_PEERS) & wanted;
	if (!record->is_writer && p->config.reader_never_blocks && !(wanted & APUS_TRAIT_STORES))
		record->traits |= APUS_TRAIT_NEVER_BLOCKS;
	if (!record->is_writer && apus_type_differs_in_fast_dds(type, APUS_XCDR1))
		record->traits |= APUS_TRAIT_FAST_XCDR1;
	if (!record->is_writer && apus_type_differs_in_fast_dds(type, APUS_XCDR2))
		record->traits |= APUS_TRAIT_FAST_XCDR2;
	if (!record->is_writer && has_kind(type, APUS_KIND_INT8) && !has_kind(type, APUS_KIND_CHAR))
		record->traits |= APUS_TRAIT_ONLY_INT8;
	if (p->config.announce_types == APUS_CTL_ANNOUNCE_NEVER || apus_type_has_stand_in(type)) {
		record->types = (struct apus_wire_type_information){0};
		record->information_bytes = 0;
	} else {
		set_ros_hash(type, record);
	}
}

struct apus_mono apus_ctl_domain_types_turn(struct apus_participant *p, struct apus_mono now)
{
	struct apus_dp_writer *w = p->builtin->pairs[APUS_CTL_TYPE_REQUEST].writer;
	struct apus_wire_type_hash hashes[ASK_MAX];
	uint8_t payload[APUS_WIRE_TYPE_REQUEST_BYTES];
	struct apus_prefix from;
	struct apus_mono due;
	uint32_t count;

	if (apus_ctl_types_full(p->builtin->types)) {
		apus_log(
			APUS_LOG_INFO,
			"limits.types (%u) or limits.type_bytes (%u) reached; dropping unused types",
			p->config.types, p->config.type_bytes);
		clear_out(p);
		if (apus_ctl_types_grow(p->builtin->types, true))
			follow_news(p);
	}
	if (apus_ctl_types_news(p->builtin->types))
		follow_news(p);
	while ((count = apus_ctl_types_next_request(p->builtin->types, now, &from, hashes, ASK_MAX,
						    &due)) > 0) {
		int bytes = apus_wire_type_request_encode(&w->config.guid, w->seq.last + 1, &from,
							  hashes, count, payload, sizeof(payload));

		if (!apus_ctl_graph_participant(p->graph, &from))
			apus_ctl_types_forget_source(p->builtin->types, &from);
		else if (apus_ctl_send_directed(w, &from, payload, bytes) == 0)
			apus_counter_add(&p->builtin->type_counters.asked, 1);
	}
	/* An object has just been given up. */
	if (apus_ctl_types_news(p->builtin->types)) {
		follow_news(p);
		return now;
	}
	return due;
}
