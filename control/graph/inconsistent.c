/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Pairs whose types have one name and still do not match. Each raises the inconsistent-topic status
 * once. A pair is compared again whenever a type arrives, so a local endpoint keeps a bit for the slot
 * of each counterpart that it has counted.
 */
#include "control/graph/internal.h"

#include "base/fresh.h"
#include "base/shared/fast_dds_layout.h"
#include "base/shared/ros_hash.h"
#include "control/graph/visit.h"
#include "control/types/builtin.h"
#include "wire/cdr/transcode.h"
#include "wire/discovery/form.h"

#include <apus/raw.h>

#define ROS_HASH_DIGITS 64

static bool is_keyed(const struct apus_guid *guid)
{
	const uint32_t kind = apus_guid_eid(guid).value & 0x3f;

	return kind == APUS_EID_WRITER_KEYED || kind == APUS_EID_READER_KEYED;
}

static bool compares_keys(const struct apus_ctl_graph *g, const struct apus_guid *endpoint)
{
	const struct apus_prefix prefix = apus_guid_prefix(endpoint);
	const struct apus_ctl_participant *p = apus_ctl_graph_participant(g, &prefix);

	return p &&
	       (apus_wire_quirks(p->record.vendor, p->record.product) & APUS_QUIRK_COMPARES_KEYS);
}

#define ONLY_KEY(side) \
	"only the " side "'s type has a key; declare the same key members on both sides"
#define OR_LENIENT ", or set type_matching = lenient and announce_types = never on both sides"

const char *apus_ctl_graph_key_mismatch(const struct apus_ctl_graph *g, const struct apus_guid *a,
					const struct apus_guid *b)
{
	const bool is_readers = is_keyed(a) == apus_guid_is_reader(a);

	if (is_keyed(a) == is_keyed(b))
		return NULL;
	if (compares_keys(g, a) || compares_keys(g, b))
		return is_readers ? ONLY_KEY("reader") : ONLY_KEY("writer");
	if (g->config.types.is_lenient)
		return NULL;
	return is_readers ? ONLY_KEY("reader") OR_LENIENT : ONLY_KEY("writer") OR_LENIENT;
}

/* A ROS 2 endpoint has its hash in its USER_DATA since Iron. */
bool apus_ctl_ros_hash(const struct apus_wire_endpoint_record *record, char *hash_out)
{
	static const char key[] = "typehash=RIHS01_";
	const struct apus_bytes data = apus_wire_endpoint_record_data(record).user_data;
	const char *found =
		data.bytes > ROS_HASH_DIGITS
			? memmem(data.data, data.bytes - ROS_HASH_DIGITS, key, strlen(key))
			: NULL;

	/* "sertypehash" is that of a whole service. */
	if (found && (found == data.data || found[-1] == ';'))
		*(char *)mempcpy(hash_out, found + strlen("typehash="), APUS_ROS_HASH_BYTES - 1) =
			'\0';
	else if (apus_wire_has_ros_hash(&record->ros_hash))
		apus_rihs_text(record->ros_hash.bytes, hash_out);
	else
		return false;
	return true;
}

static const char *ros_conflict(const struct apus_ctl_endpoint *writer,
				const struct apus_ctl_endpoint *reader)
{
	char offered[APUS_ROS_HASH_BYTES], wanted[APUS_ROS_HASH_BYTES];
	const bool is_apus =
		reader->is_local || reader->participant->record.vendor == APUS_WIRE_VENDOR;

	if (!apus_ctl_ros_hash(writer->record, offered) ||
	    !apus_ctl_ros_hash(reader->record, wanted) ||
	    memcmp(offered, wanted, sizeof(wanted)) == 0)
		return NULL;
	if (!is_apus)
		return "the ROS type hashes differ; use the same interface files on both sides, or "
		       "override with the setting type_matching = lenient";
	return reader->record->qos.consistency.ignore_member_names
		       ? NULL
		       : "the ROS type hashes differ; use the same interface files on both sides, or "
			 "override with the reader's QoS ignore_member_names=on";
}

/* Interop: Fast DDS has Fast CDR 1 up to 2.11, and later versions 2 can be built with either. Only Fast CDR 2
 * has XCDR2. */
static bool may_have_either_cdr(const struct apus_wire_participant_record *peer,
				const struct apus_wire_endpoint_record *writer)
{
	return peer->product >= APUS_WIRE_PRODUCT(2, 12, 0) &&
	       !(writer->qos.representation_count && writer->qos.representations[0] == APUS_XCDR2);
}

static enum apus_wire_dialect dialect_of(const struct apus_ctl_endpoint *e)
{
	const struct apus_wire_participant_record *peer = &e->participant->record;

	return apus_wire_dialect_of(apus_wire_quirks(peer->vendor, peer->product));
}

/* True for a reader of ours that converts each writer's samples with the settled type. */
static bool awaits_types(const struct apus_ctl_graph *g, const struct apus_ctl_endpoint *e)
{
	return g->awaits_types && e->own &&
	       apus_ctl_endpoint_has_trait(e, APUS_TRAIT_RECORDS | APUS_TRAIT_STORES);
}

void apus_ctl_graph_await_types(struct apus_ctl_graph *g)
{
	g->awaits_types = true;
}

bool apus_ctl_graph_awaits_types(const struct apus_ctl_graph *g)
{
	return g->awaits_types;
}

bool apus_ctl_graph_is_unsettled(const struct apus_ctl_graph *g, const struct apus_ctl_endpoint *a,
				 const struct apus_ctl_endpoint *b)
{
	const struct apus_ctl_endpoint *writer = a->is_writer ? a : b;

	return awaits_types(g, a->is_writer ? b : a) && !writer->is_settled &&
	       dialect_of(writer) != APUS_WIRE_STANDARD;
}

static const char *layout_conflict(const struct apus_ctl_graph *g,
				   const struct apus_ctl_endpoint *own,
				   const struct apus_ctl_endpoint *other)
{
	const struct apus_ctl_type_rule *rule = &g->config.types;
	const struct apus_wire_participant_record *peer = &other->participant->record;
	const enum apus_wire_dialect dialect = dialect_of(other);
	const bool is_settled = awaits_types(g, own);
	const struct apus_type *type = own->own ? own->own->local.type : NULL;

	if (type && !rule->is_lenient && apus_ctl_differs_from_builtin(type, other->record))
		return "the peer has the built-in type of this name, whose members differ; give it your IDL, "
		       "or override with the setting type_matching = lenient";
	if (!type || dialect == APUS_WIRE_STANDARD)
		return NULL;
	if (!rule->is_lenient &&
	    (is_settled ? other->has_narrow_enum : apus_wire_has_narrow_enum(type)))
		return "Fast DDS-Gen ignores @bit_bound on an enum; use int8 or int16 on both sides, or, if the "
		       "peer obeys it, set type_matching = lenient";
	if (dialect == APUS_WIRE_FAST_DDS_2 && rule->fast_dds_wchar == APUS_WIRE_WCHAR_UNKNOWN &&
	    may_have_either_cdr(peer, (own->is_writer ? own : other)->record) &&
	    (is_settled ? other->has_wide_text : apus_wire_has_wide_text(type)))
		return "Fast DDS 2.12 to 2.14 does not announce the size of a character in a wstring or wchar; "
		       "set fast_dds.wchar_bytes to 2 for Fast CDR 2, or to 4 for Fast CDR 1";
	return NULL;
}

#define KEPT \
	"the samples were recorded or stored without their type, and have the layout of Fast DDS"

/* For a writer that passes on samples of Fast DDS as they came. Both sides reach the same result. Another vendor's
 * reader gets the bytes that it would get from Fast DDS itself. */
static const char *kept_layout_conflict(const struct apus_ctl_endpoint *writer,
					const struct apus_ctl_endpoint *reader)
{
	const struct apus_wire_endpoint_record *w = writer->record;
	const bool is_xcdr2 =
		w->qos.representation_count && w->qos.representations[0] == APUS_XCDR2;

	if (!apus_user_data_has_fast_dds_layout(apus_wire_endpoint_record_data(w).user_data))
		return NULL;
	/* A store tells such samples by the GUID of their first writer, which only a feed passes on. */
	if (apus_ctl_endpoint_has_trait(reader, APUS_TRAIT_STORES))
		return w->traits & APUS_TRAIT_FEED ? NULL
						   : KEPT
			       ", which a store would forget; replay them with --idl FILE";
	if (apus_ctl_endpoint_has_trait(reader,
					is_xcdr2 ? APUS_TRAIT_FAST_XCDR2 : APUS_TRAIT_FAST_XCDR1))
		return KEPT
			", which differs for this type; read them with Fast DDS 2, or record or store "
			"them again with --idl FILE";
	return NULL;
}

const char *apus_ctl_graph_type_conflict(const struct apus_ctl_graph *g,
					 const struct apus_ctl_endpoint *a,
					 const struct apus_ctl_endpoint *b)
{
	const struct apus_ctl_type_rule *rule = &g->config.types;
	const char *conflict = apus_ctl_graph_key_mismatch(g, &a->guid, &b->guid);

	if (!conflict && !rule->is_lenient)
		conflict = a->is_writer ? ros_conflict(a, b) : ros_conflict(b, a);
	if (!conflict && !rule->is_lenient)
		conflict = a->is_writer ? kept_layout_conflict(a, b) : kept_layout_conflict(b, a);
	if (!conflict)
		conflict = a->own ? layout_conflict(g, a, b) : layout_conflict(g, b, a);
	return conflict;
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
