/* SPDX-License-Identifier: Apache-2.0 */
/* The deadlines and the readers of requests; see requests.h. */
#include "dataplane/writer/service/requests.h"

#include "dataplane/writer/service/address.h"

static uint32_t key_of(const struct apus_guid *guid)
{
	return apus_guid_eid(guid).value >> 8;
}

/* A replier that is built from plain endpoints has no paired key, so each such reader of its participant counts. */
static bool belongs_to(const struct apus_dp_writer_state *reader, const struct apus_guid *replier,
		       bool is_paired)
{
	const uint32_t key = key_of(&reader->guid);

	return memcmp(&reader->prefix, replier, sizeof(reader->prefix)) == 0 &&
	       (is_paired ? key == (key_of(replier) ^ APUS_DP_REPLIER_KEY_BIT)
			  : !(key & APUS_DP_REPLIER_KEY_BIT) ||
				    !apus_wire_peer_is_apus(&reader->match->peer));
}

/* The reader of a replier that was matched first, or NULL. */
static const struct apus_dp_writer_state *
find_reader(const struct apus_dp_writer *w, const struct apus_guid *replier, bool is_paired)
{
	const struct address a = participant_of(replier);
	const struct apus_dp_writer_state *s, *first = nullptr;

	for (uint32_t at = apus_dp_writer_place_of(w, &a.guid); (s = reader_at(w, &a, at)); at++)
		if (belongs_to(s, replier, is_paired) && (!first || s->match_id < first->match_id))
			first = s;
	return first;
}

const struct apus_dp_writer_state *apus_dp_requests_reader_of(const struct apus_dp_writer *w,
							      const struct apus_guid *replier)
{
	const struct apus_dp_writer_state *paired = find_reader(w, replier, true);

	return paired ? paired : find_reader(w, replier, false);
}

apus_seq apus_dp_requests_first_read(const struct apus_dp_writer *w)
{
	apus_seq first = INT64_MAX;

	APUS_DP_EACH_MATCH (s, w)
		first = apus_seq_min(first, s->matched_after + 1);
	return first;
}

bool apus_dp_requests_is_for(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	const struct apus_guid *replier = &w->service.replier;

	return !w->service.is_named || s->match->is_recorder || belongs_to(s, replier, true) ||
	       (belongs_to(s, replier, false) && !find_reader(w, replier, true));
}

void apus_dp_requests_add_deadline(struct apus_dp_writer *w, const struct apus_dp_entry *e,
				   const struct apus_dp_writer_target *target,
				   struct apus_wire_inline_out *qos)
{
	const int64_t at_ns = apus_dp_marks_deadline(apus_dp_cache_marks(e));
	const struct apus_dp_writer_state *s;
	struct apus_guid reader;

	if (!at_ns || !target->dest || !qos->related_guid || qos->qos_list_bytes)
		return;
	reader = apus_guid_make(target->dest, target->reader);
	s = apus_dp_writer_find_state(w, &reader);
	if (!s || !(s->match->peer.features & APUS_WIRE_FEATURE_DEADLINES))
		return;
	apus_wire_deadline_list(w->service.parameters, qos->related_guid, qos->related_seq,
				(struct apus_wire_deadline){.clock = w->service.clock.id,
							    .at_ns = at_ns,
							    .left_ns = at_ns +
								       w->service.clock.offset_ns -
								       apus_mono_now().ns});
	qos->related_guid = nullptr;
	qos->qos_list = w->service.parameters;
	qos->qos_list_bytes = sizeof(w->service.parameters);
}
