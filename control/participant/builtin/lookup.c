/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Public questions about types: what type an endpoint has, and why two endpoints do not match.
 *
 * A question that needs answers from others waits outside the lock and looks again; descriptors made are
 * kept, one for each complete hash, until the participant ends.
 */
#include "base/error.h"
#include "control/types/assign.h"
#include "control/participant/builtin/builtin.h"
#include "wire/rtps/quirks.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

/* Descriptors kept. */
#define FOUND_MAX 1024

struct apus_ctl_type_found {
	struct apus_ctl_type_found *next;
	struct apus_wire_type_hash complete;
	struct apus_ctl_built *built;
};

void apus_ctl_domain_forget_found(struct apus_participant *p)
{
	while (p->builtin->types_found) {
		struct apus_ctl_type_found *next = p->builtin->types_found->next;

		apus_ctl_built_free(p->builtin->types_found->built);
		free(p->builtin->types_found);
		p->builtin->types_found = next;
	}
}

/* --- the type of an endpoint --------------------------------------------------------------------- */

static const struct apus_type *found(const struct apus_participant *p,
				     const struct apus_wire_type_hash *complete)
{
	const struct apus_ctl_type_found *f = p->builtin->types_found;

	while (f && !apus_wire_type_hash_equal(&f->complete, complete))
		f = f->next;
	return f ? apus_ctl_built_type(f->built) : NULL;
}

static int build(struct apus_participant *p, const struct apus_wire_type_information *information,
		 const struct apus_type **type_out)
{
	struct apus_ctl_type_found *f;
	int rc;

	if (p->builtin->types_found_count == FOUND_MAX)
		return apus_fail(APUS_ELIMIT,
				 "a participant can look up %d different types at most",
				 (int)FOUND_MAX);
	f = calloc(1, sizeof(*f));
	if (!f)
		return APUS_ENOMEM;
	rc = apus_ctl_type_build(p->builtin->types, information, &f->built);
	if (rc != 0) {
		free(f);
		return apus_fail(rc, "cannot make a descriptor of the remote type: %s",
				 apus_strerror(rc));
	}
	f->complete = information->complete;
	f->next = p->builtin->types_found;
	p->builtin->types_found = f;
	p->builtin->types_found_count++;
	*type_out = apus_ctl_built_type(f->built);
	return 0;
}

/* An endpoint with the descriptor needs the minimal objects to match other versions of the type. */
static void want_minimal(struct apus_participant *p, const struct apus_ctl_endpoint *e)
{
	const struct apus_wire_participant_record *peer = &e->participant->record;
	const struct apus_prefix prefix = apus_guid_prefix(&e->guid);

	if (e->record->types.minimal.kind != APUS_WIRE_EK_NONE &&
	    !(apus_wire_quirks(peer->vendor, peer->product) & APUS_QUIRK_MATCHES_BY_NAME))
		apus_ctl_types_closure(p->builtin->types, &e->record->types.minimal, &prefix,
				       apus_mono_now());
}

/* APUS_EAGAIN: not all is known yet. Under lock. */
static int look(struct apus_participant *p, const struct apus_guid *guid,
		const struct apus_type **type_out)
{
	struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint(p->graph, guid);
	const struct apus_wire_type_information *information;
	struct apus_prefix prefix = apus_guid_prefix(guid);

	if (!e || e->is_builtin)
		return apus_fail(APUS_ENOENT, "endpoint " APUS_GUID_FORMAT " is not known",
				 APUS_GUID_ARGS(*guid));
	*type_out = e->own ? e->own->local.type : NULL;
	if (*type_out)
		return 0;
	information = &e->record->types;
	if (information->complete.kind == APUS_WIRE_EK_NONE)
		return apus_fail(APUS_ENOENT,
				 "endpoint " APUS_GUID_FORMAT " announces no type information",
				 APUS_GUID_ARGS(*guid));
	want_minimal(p, e);
	*type_out = found(p, &information->complete);
	if (*type_out)
		return 0;
	if (apus_ctl_types_closure(p->builtin->types, &information->complete, &prefix,
				   apus_mono_now()) != APUS_CTL_CLOSURE_COMPLETE) {
		if (apus_ctl_types_has_new_requests(p->builtin->types))
			apus_dp_worker_wake(p->control);
		return APUS_EAGAIN;
	}
	return build(p, information, type_out);
}

int apus_type_lookup(struct apus_participant *participant, const struct apus_guid *endpoint,
		     int64_t timeout_ns, const struct apus_type **type_out)
{
	struct apus_mono end = apus_mono_add(apus_mono_now(), timeout_ns);
	struct apus_dp_wait wait = {.worker = participant ? participant->control : NULL,
				    .never_polls = true};
	const struct apus_type *type;
	int rc;

	if (!participant || !endpoint || !type_out || timeout_ns < 0)
		return apus_fail_argument();
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	for (;;) {
		pthread_mutex_lock(&participant->lock);
		rc = look(participant, endpoint, &type);
		pthread_mutex_unlock(&participant->lock);
		if (rc != APUS_EAGAIN)
			break;
		if (!apus_mono_before(apus_mono_now(), end))
			return APUS_ETIMEDOUT;
		apus_dp_wait(&wait, end);
	}
	if (rc == 0)
		*type_out = type;
	return rc;
}

/* --- why two do not match ------------------------------------------------------------------------ */

/* Types that differ: the reason, or that it is not known yet. Under lock. */
static int explain(struct apus_participant *p, const struct apus_wire_endpoint_record *w,
		   const struct apus_wire_endpoint_record *r, char *why, size_t why_bytes)
{
	const bool is_fetching = apus_ctl_domain_is_fetching(p, w, r, why_bytes > 1);
	char reason[APUS_CTL_ASSIGN_WHY_BYTES] = "";

	if (apus_ctl_domain_explain_types(p, w, r, reason) || !is_fetching)
		snprintf(why, why_bytes, "%s", reason);
	if (!is_fetching)
		return APUS_POLICY_TYPE;
	apus_dp_worker_wake(p->control);
	return APUS_EAGAIN;
}

/* The policy at hand, with a sentence where it is one of types. Under lock. */
static int mismatch(struct apus_participant *p, const struct apus_ctl_endpoint *writer,
		    const struct apus_ctl_endpoint *reader, char *why, size_t why_bytes)
{
	const struct apus_wire_endpoint_record *w = writer->record, *r = reader->record;
	const struct apus_ctl_type_rule rule = {
		.strict = p->config.type_matching == APUS_CTL_TYPES_STRICT,
		.assignable = apus_ctl_domain_assignable,
		.user = p,
	};
	int policy = apus_ctl_graph_pair_mismatch(p->graph, writer, reader, &rule);
	const char *conflict = apus_ctl_graph_type_conflict(p->graph, writer, reader);

	if (policy == APUS_POLICY_TYPE_CONSISTENCY)
		snprintf(why, why_bytes, "the reader wants types validated; one is not announced");
	if (policy != APUS_POLICY_TYPE)
		return policy;
	if (strcmp(apus_wire_record_text(w, w->type), apus_wire_record_text(r, r->type)) != 0)
		snprintf(why, why_bytes, "the type names differ");
	else if (conflict)
		snprintf(why, why_bytes, "%s", conflict);
	else if (!apus_ctl_has_type_hash(w) || !apus_ctl_has_type_hash(r))
		snprintf(why, why_bytes, "one type is not announced, and type_matching is strict");
	else if (r->qos.consistency.kind == APUS_DISALLOW_TYPE_COERCION)
		snprintf(why, why_bytes, "the types differ, and the reader allows no coercion");
	else
		return explain(p, w, r, why, why_bytes);
	return policy;
}

int apus_pair_mismatch(struct apus_participant *participant, const struct apus_guid *writer,
		       const struct apus_guid *reader, char *why_out, size_t why_bytes)
{
	struct apus_ctl_endpoint *w, *r;
	char ignored[1];
	int rc = APUS_ENOENT;

	if (!participant)
		return apus_fail_argument();
	apus_error_clear();
	if (!writer || !reader)
		return apus_fail_argument();
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	if (!why_out || why_bytes == 0) {
		why_out = ignored;
		why_bytes = sizeof(ignored);
	}
	why_out[0] = '\0';
	pthread_mutex_lock(&participant->lock);
	w = apus_ctl_graph_endpoint(participant->graph, writer);
	r = apus_ctl_graph_endpoint(participant->graph, reader);
	if (w && r && (w->is_builtin || r->is_builtin || !w->is_writer || r->is_writer))
		rc = apus_fail_argument();
	else if (w && r)
		rc = mismatch(participant, w, r, why_out, why_bytes);
	pthread_mutex_unlock(&participant->lock);
	return rc;
}
