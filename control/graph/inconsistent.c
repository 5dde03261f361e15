/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Pairs whose types have one name and still do not match. Each raises the inconsistent-topic status
 * once. A pair is compared again whenever a type arrives, so a local endpoint keeps a bit for the slot
 * of each counterpart that it has counted.
 */
#include "control/graph/internal.h"

#include "base/fresh.h"
#include "wire/cdr/transcode.h"
#include "wire/discovery/form.h"

#define ROS_HASH_DIGITS 64

static bool is_keyed(const struct apus_guid *guid)
{
	const uint32_t kind = apus_guid_eid(guid).value & 0x3f;

	return kind == APUS_EID_WRITER_KEYED || kind == APUS_EID_READER_KEYED;
}

const char *apus_ctl_key_difference(const struct apus_guid *a, const struct apus_guid *b)
{
	if (is_keyed(a) == is_keyed(b))
		return NULL;
	return is_keyed(a) == apus_guid_is_reader(a)
		       ? "only the reader's type has a key; declare the same key members on both sides"
		       : "only the writer's type has a key; declare the same key members on both sides";
}

static bool compares_keys(const struct apus_ctl_graph *g, const struct apus_guid *endpoint)
{
	const struct apus_prefix prefix = apus_guid_prefix(endpoint);
	const struct apus_ctl_participant *p = apus_ctl_graph_participant(g, &prefix);

	return p &&
	       (apus_wire_quirks(p->record.vendor, p->record.product) & APUS_QUIRK_COMPARES_KEYS);
}

const char *apus_ctl_graph_key_mismatch(const struct apus_ctl_graph *g, const struct apus_guid *a,
					const struct apus_guid *b)
{
	const char *difference = apus_ctl_key_difference(a, b);

	return difference && (compares_keys(g, a) || compares_keys(g, b)) ? difference : NULL;
}

/* The digits of the hash that a ROS 2 endpoint has in its USER_DATA since Iron, or NULL. */
static const char *ros_type_hash(const struct apus_ctl_endpoint *e)
{
	static const char key[] = "typehash=RIHS01_";
	const struct apus_bytes data = apus_wire_endpoint_record_data(e->record).user_data;
	const char *found =
		data.bytes > ROS_HASH_DIGITS
			? memmem(data.data, data.bytes - ROS_HASH_DIGITS, key, strlen(key))
			: NULL;

	/* "sertypehash" is that of a whole service. */
	return found && (found == data.data || found[-1] == ';') ? found + strlen(key) : NULL;
}

static const char *ros_conflict(const struct apus_ctl_endpoint *writer,
				const struct apus_ctl_endpoint *reader)
{
	const char *offered = ros_type_hash(writer);
	const char *wanted = offered ? ros_type_hash(reader) : NULL;
	const bool is_apus =
		reader->is_local || reader->participant->record.vendor == APUS_WIRE_VENDOR;

	if (!wanted || memcmp(offered, wanted, ROS_HASH_DIGITS) == 0)
		return NULL;
	if (!is_apus)
		return "the ROS type hashes differ; use the same interface files on both sides, or "
		       "override with the setting type_matching = lenient";
	return reader->record->qos.consistency.ignore_member_names
		       ? NULL
		       : "the ROS type hashes differ; use the same interface files on both sides, or "
			 "override with the reader's QoS ignore_member_names=on";
}

static const char *enum_conflict(const struct apus_ctl_endpoint *own,
				 const struct apus_ctl_endpoint *other)
{
	const struct apus_wire_participant_record *peer = &other->participant->record;

	if (!own->own ||
	    apus_wire_dialect_of(apus_wire_quirks(peer->vendor, peer->product)) ==
		    APUS_WIRE_STANDARD ||
	    !own->own->local.type || !apus_wire_has_narrow_enum(own->own->local.type))
		return NULL;
	return "Fast DDS-Gen ignores @bit_bound on an enum; use int8 or int16 on both sides, or, if the "
	       "peer obeys it, set type_matching = lenient";
}

const char *apus_ctl_graph_type_conflict(const struct apus_ctl_graph *g,
					 const struct apus_ctl_endpoint *a,
					 const struct apus_ctl_endpoint *b)
{
	const char *conflict = apus_ctl_graph_key_mismatch(g, &a->guid, &b->guid);

	if (conflict || g->config.types.is_lenient)
		return conflict;
	conflict = a->is_writer ? ros_conflict(a, b) : ros_conflict(b, a);
	return conflict ? conflict : a->own ? enum_conflict(a, b) : enum_conflict(b, a);
}

bool apus_ctl_graph_has_counted(const struct apus_ctl_endpoint *e,
				const struct apus_ctl_endpoint *other)
{
	return other->idx / 8 < e->own->counted_bytes &&
	       (e->own->counted[other->idx / 8] >> other->idx % 8 & 1);
}

void apus_ctl_graph_count_inconsistent(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e,
				       const struct apus_ctl_endpoint *other)
{
	struct apus_ctl_own *own = e->own;

	/* Without memory the pair may count again later. */
	if (APUS_FRESH_RESERVE(own->counted, own->counted_bytes, other->idx / 8 + 1))
		own->counted[other->idx / 8] |= (uint8_t)(1u << other->idx % 8);
	endpoint_at(g, other->idx)->is_counted = true;
	own->inconsistent_topics++;
	apus_ctl_graph_mark_dirty(g, e, APUS_CTL_DIRTY_STATUS);
}

void apus_ctl_graph_free_counted(struct apus_ctl_own *own)
{
	apus_fresh_free(own->counted, own->counted_bytes, 1);
	own->counted = NULL;
	own->counted_bytes = 0;
}

void apus_ctl_graph_forget_counted(struct apus_ctl_graph *g, struct apus_ctl_endpoint *e)
{
	uint32_t idx =
		e->is_counted ? g->groups[e->group].first[!e->is_writer][true] : APUS_CTL_NONE;

	for (; idx != APUS_CTL_NONE; idx = endpoint_at(g, idx)->group_next)
		if (apus_ctl_graph_has_counted(endpoint_at(g, idx), e))
			endpoint_at(g, idx)->own->counted[e->idx / 8] ^=
				(uint8_t)(1u << e->idx % 8);
	if (e->own)
		apus_ctl_graph_free_counted(e->own);
}
