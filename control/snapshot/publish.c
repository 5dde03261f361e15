/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Snapshot builder and reclaim; see the header.
 *
 * A generation is one block: the list it waits in, the filters it holds, and the snapshot itself. The
 * retired ones stand in one queue in the order of their epochs, so a reclaim looks at the front only.
 */
#include "control/snapshot/publish.h"

#include "wire/cdr/transcode.h"
#include "wire/cdr/transcode.h"
#include "wire/discovery/form.h"
#include "wire/rtps/quirks.h"

#include "base/error.h"
#include "base/fresh.h"
#include "base/log.h"

#include "control/filter/index.h"
#include "control/filter/pool.h"
#include "control/policy/dscp.h"

#include <stdio.h>
#include <apus/stream.h>
#include <apus/store.h>
#include <stdlib.h>
#include <string.h>

/* What ends in a snapshot. */
#define NEWS (APUS_CTL_DIRTY_MATCHES | APUS_CTL_DIRTY_FILTERS | APUS_CTL_DIRTY_WRITERS)
/* News of filters wait so long for each match of their writer after its last snapshot, if it has so many. */
#define PUT_OFF_NS      5000
#define PUT_OFF_MATCHES 256

/* An index of filters, shared by the generations that have the same ones. */
struct shared_index {
	struct apus_dp_filter_index *index;
	uint32_t refs;
};

/* A snapshot with what it keeps alive. */
struct generation {
	struct generation *next; /* in the queue of retired ones */
	uint64_t epoch;          /* when it was replaced */
	uint32_t incarnation;    /* of the endpoint, to count the right one's */
	uint32_t own_idx;
	uint32_t filter_count;
	uint32_t filters_at; /* offset of the filters it holds, each once */
	struct shared_index
		*index; /* writers: over the filters, whose places are the ids; may be NULL */
			/* The snapshot follows, then the filters. */
};

static void *snapshot_of(struct generation *g)
{
	return g + 1;
}

static struct apus_ctl_shared_filter **filters_of(const struct generation *g)
{
	return (struct apus_ctl_shared_filter **)(uintptr_t)((const char *)g + g->filters_at);
}

/* What is published for one local endpoint. */
struct published {
	struct generation *current;
	struct apus_mono at;  /* writers: when that was published */
	uint32_t incarnation; /* grows when the slot is given up */
	uint64_t number;      /* of the last snapshot */
	uint32_t retired;     /* generations waiting for reclaim */
	uint32_t filtered;    /* writers: matches that count against filter_remote_readers */
	bool warned;          /* writers: of a filter that could not be applied */
	struct apus_ctl_shared_filter *filter; /* readers: their own */
	uint64_t filter_generation;
};

/* What is known of the filter of one match, so that a snapshot costs no compilation. */
struct match_filter {
	uint64_t match_id;
	apus_seq generation;
	struct apus_ctl_shared_filter *filter;
	uint8_t signature[16];
	bool counted; /* in published.filtered */
	bool never; /* came when the writer filtered for as many as it may; decision of a lifetime */
};

/* An endpoint that is marked again for another turn. */
struct put_off {
	uint32_t endpoint, dirty;
};

struct apus_ctl_publisher {
	struct apus_ctl_publisher_config config;
	struct apus_ctl_publisher_counters counters;
	struct apus_ctl_graph *graph;
	struct apus_ctl_filter_pool pool;
	uint64_t stamp; /* of the snapshot being built */
	const struct apus_dp_turn **turns;
	struct published *published;  /* by slot of ours */
	struct match_filter *filters; /* by match slot */
	struct put_off *put_off;      /* scratch, as many */
	uint32_t published_capacity, filter_capacity, put_off_capacity;
	struct generation *retired_first, *retired_last;
	uint32_t retired_count;
	int default_dscp; /* of priority 0, which spares most matches the parsing of the rules */
};

static void on_match_end(void *user, const struct apus_ctl_match *match);

/* ---- life --------------------------------------------------------------------------------------- */

static void free_tables(struct apus_ctl_publisher *p)
{
	free(p->turns);
	apus_fresh_free(p->published, p->published_capacity, sizeof(*p->published));
	apus_fresh_free(p->filters, p->filter_capacity, sizeof(*p->filters));
	apus_fresh_free(p->put_off, p->put_off_capacity, sizeof(*p->put_off));
}

bool apus_ctl_publisher_reserve(struct apus_ctl_publisher *p,
				const struct apus_ctl_graph_slots *slots)
{
	return APUS_FRESH_RESERVE(p->published, p->published_capacity, slots->owns) &&
	       APUS_FRESH_RESERVE(p->filters, p->filter_capacity, slots->matches) &&
	       APUS_FRESH_RESERVE(p->put_off, p->put_off_capacity, slots->owns);
}

int apus_ctl_publisher_create(const struct apus_ctl_publisher_config *config,
			      struct apus_ctl_graph *graph,
			      struct apus_ctl_publisher **publisher_out)
{
	const struct apus_ctl_graph_slots slots = apus_ctl_graph_slots(graph);
	struct apus_ctl_publisher *p = calloc(1, sizeof(*p));

	if (!p)
		return APUS_ENOMEM;
	p->config = *config;
	p->graph = graph;
	p->default_dscp = config->dscp_rules ? apus_ctl_dscp_of(config->dscp_rules, 0) : 0;
	p->turns = calloc(config->turn_count + 1, sizeof(*p->turns));
	if (!p->turns || !apus_ctl_publisher_reserve(p, &slots) ||
	    apus_ctl_filter_pool_init(&p->pool, config->filter_unique, &config->filter_limits)) {
		free_tables(p);
		free(p);
		return APUS_ENOMEM;
	}
	p->pool.extra_capacity = config->filter_extra;
	p->pool.remote_bytes_max = config->filter_remote_bytes;
	p->pool.custom = config->custom_filter;
	p->pool.custom_user = config->user;
	p->pool.no_builtin = config->no_builtin_filter;
	memcpy(p->turns, config->turns, config->turn_count * sizeof(*p->turns));
	apus_ctl_graph_on_match_end(graph, on_match_end, p);
	*publisher_out = p;
	return 0;
}

static void drop_index(struct shared_index *index)
{
	if (!index || --index->refs)
		return;
	apus_ctl_filter_index_free(index->index);
	free(index);
}

static void free_generation(struct apus_ctl_publisher *p, struct generation *generation)
{
	drop_index(generation->index);
	for (uint32_t i = 0; i < generation->filter_count; i++)
		apus_ctl_filter_pool_drop(&p->pool, filters_of(generation)[i]);
	free(generation);
}

void apus_ctl_publisher_destroy(struct apus_ctl_publisher *p)
{
	struct generation *next;

	if (!p)
		return;
	apus_ctl_graph_on_match_end(p->graph, NULL, NULL);
	for (struct generation *r = p->retired_first; r; r = next) {
		next = r->next;
		free_generation(p, r);
	}
	for (uint32_t i = 0; i < p->published_capacity; i++) {
		if (p->published[i].current)
			free_generation(p, p->published[i].current);
		apus_ctl_filter_pool_retire(&p->pool, p->published[i].filter);
	}
	for (uint32_t i = 0; i < p->filter_capacity; i++)
		apus_ctl_filter_pool_drop(&p->pool, p->filters[i].filter);
	apus_ctl_filter_pool_fini(&p->pool);
	free_tables(p);
	free(p);
}

/* ---- retire and reclaim ------------------------------------------------------------------------- */

bool apus_ctl_publisher_passed(const struct apus_ctl_publisher *p, uint64_t epoch)
{
	for (uint32_t i = 0; i < p->config.turn_count; i++)
		if (!apus_dp_turn_passed(p->turns[i], epoch))
			return false;
	return true;
}

static void retire(struct apus_ctl_publisher *p, struct generation *generation, uint64_t epoch)
{
	if (!generation)
		return;
	generation->epoch = epoch;
	generation->next = NULL;
	*(p->retired_last ? &p->retired_last->next : &p->retired_first) = generation;
	p->retired_last = generation;
	p->retired_count++;
	p->published[generation->own_idx].retired++;
}

uint32_t apus_ctl_publisher_reclaim(struct apus_ctl_publisher *p)
{
	struct generation *g;

	while ((g = p->retired_first) && apus_ctl_publisher_passed(p, g->epoch)) {
		struct published *owner = &p->published[g->own_idx];

		p->retired_first = g->next;
		if (!g->next)
			p->retired_last = NULL;
		p->retired_count--;
		owner->retired -= owner->incarnation == g->incarnation;
		free_generation(p, g);
		apus_counter_add(&p->counters.reclaimed, 1);
	}
	return p->retired_count;
}

/* Of an endpoint of ours. */
static struct published *published_of(struct apus_ctl_publisher *p, uint32_t endpoint)
{
	return &p->published[apus_ctl_graph_endpoint_at(p->graph, endpoint)->own->idx];
}

/* ---- filters of matches ------------------------------------------------------------------------- */

static void stop_using(struct apus_ctl_publisher *p, struct apus_ctl_shared_filter *filter)
{
	if (filter)
		filter->users--;
	apus_ctl_filter_pool_drop(&p->pool, filter);
}

static void forget_filter(struct apus_ctl_publisher *p, const struct apus_ctl_match *match)
{
	struct match_filter *f = &p->filters[match->idx];

	if (f->match_id != match->id)
		return;
	if (f->counted)
		published_of(p, match->writer)->filtered--;
	stop_using(p, f->filter);
	memset(f, 0, sizeof(*f));
}

static void on_match_end(void *user, const struct apus_ctl_match *match)
{
	struct apus_ctl_publisher *p = user;

	forget_filter(p, match);
	if (p->config.match_ended)
		p->config.match_ended(p->config.user, match);
}

/* May this writer leave out what this reader rejects? */
static bool may_filter(const struct apus_ctl_publisher *p, const struct apus_ctl_endpoint *writer,
		       const struct apus_ctl_endpoint *reader)
{
	/* With a finite lease, readers of other vendors take a rejected sample as a sign of life. For
	 * local readers see may_index(). */
	return p->config.writer_filtering && writer->is_local && !reader->is_local &&
	       writer->own->local.type && reader->record && reader->record->filter.present &&
	       writer->record &&
	       (writer->record->qos.lease_ns == APUS_INFINITE_NS ||
		apus_ctl_participant_is_current(reader->participant));
}

/* May this writer find out for this reader of the same process what its filter rejects? Only by the same program
 * over the very same type. */
static bool may_index(const struct apus_ctl_publisher *p, const struct apus_ctl_endpoint *writer,
		      const struct apus_ctl_endpoint *reader)
{
	const struct apus_wire_type_hash *complete;

	if (!writer->is_local || !reader->is_local || reader->is_builtin ||
	    !writer->own->local.type || !p->published[reader->own->idx].filter ||
	    !reader->record->filter.present)
		return false;
	complete = &reader->record->types.complete;
	return reader->own->local.type == writer->own->local.type ||
	       (complete->kind != 0 &&
		apus_wire_type_hash_equal(complete, &writer->record->types.complete));
}

/* A reader that merges a stream could not tell a filtered number from a hole. */
static bool needs_all_numbers(const struct apus_ctl_endpoint *writer,
			      const struct apus_ctl_endpoint *reader)
{
	const struct apus_bytes data = apus_wire_endpoint_record_data(reader->record).group_data;

	if (apus_ctl_endpoint_has_trait(writer, APUS_TRAIT_FEED))
		return writer->record->qos.depth == APUS_FEED_UNFILTERED ||
		       (data.bytes >= sizeof(APUS_WIRE_REPAIR_MARK) &&
			memcmp(data.data, APUS_WIRE_REPAIR_MARK, sizeof(APUS_WIRE_REPAIR_MARK)) ==
				0);
	return apus_guid_is_stream(&writer->record->stream) &&
	       writer->record->qos.history == APUS_KEEP_ALL &&
	       reader->participant->record.vendor == APUS_WIRE_VENDOR;
}

/* Counts a match with a filter against its writer's limit, once; false: never filter for it. */
static bool within_limit(struct apus_ctl_publisher *p, struct match_filter *f, uint32_t writer)
{
	if (!f->counted && !f->never) {
		if (published_of(p, writer)->filtered < p->config.filter_remote_readers) {
			published_of(p, writer)->filtered++;
			f->counted = true;
		} else {
			f->never = true;
		}
	}
	return !f->never;
}

/* Does no other reader have the filter that a match of this one has? Looked for only if it matters. */
static bool makes_room(const struct apus_ctl_publisher *p, const struct apus_ctl_endpoint *reader,
		       const struct apus_ctl_shared_filter *filter)
{
	uint32_t users = 0;

	if (!filter || !filter->counted || p->pool.count < p->pool.capacity)
		return false;
	for (struct apus_ctl_match *m = NULL;
	     (m = apus_ctl_graph_next_match(p->graph, reader, m)) != NULL;)
		users +=
			p->filters[m->idx].match_id == m->id && p->filters[m->idx].filter == filter;
	return users == filter->users;
}

static bool says_filter(const struct apus_ctl_endpoint *reader)
{
	return !reader->is_builtin && reader->record->filter.present;
}

/* Why a filter could give another result on the reader's type than on the writer's; else NULL. */
static const char *other_meaning(const struct apus_ctl_shared_filter *filter,
				 const struct apus_ctl_endpoint *writer,
				 const struct apus_ctl_endpoint *reader)
{
	const struct apus_wire_endpoint_record *w = writer->record, *r = reader->record;
	const uint8_t premises = filter->term->premises;

	/* Equal hashes do not settle this, because idlc 0.10 describes both as char. */
	if ((premises & APUS_CTL_PREMISE_CHAR) ||
	    ((premises & APUS_CTL_PREMISE_INT8) &&
	     !apus_ctl_endpoint_has_trait(reader, APUS_TRAIT_ONLY_INT8)))
		return "one side may have a char where the other has an int8; quote a char, and "
		       "write an int8 as in +1";
	if (w->types.minimal.kind &&
	    apus_wire_type_hash_equal(&w->types.minimal, &r->types.minimal))
		return NULL;
	if (r->qos.consistency.ignore_member_names)
		return "the reader ignores member names; use the same IDL on both sides";
	if ((premises & APUS_CTL_PREMISE_OPTIONAL) && apus_ctl_has_type_hash(w) &&
	    apus_ctl_has_type_hash(r))
		return "a member may be optional only for the writer; use the same IDL on both sides";
	return NULL;
}

/* reason: NULL for the limit on readers. */
static void refuse_filter(struct apus_ctl_publisher *p, const struct apus_ctl_endpoint *writer,
			  const struct apus_ctl_endpoint *reader, const char *reason)
{
	char limit[96];

	apus_counter_add(&p->counters.filters_refused, 1);
	snprintf(limit, sizeof(limit),
		 "filter.max_remote_reader_filters (%u) reached; raise that setting",
		 p->config.filter_remote_readers);
	apus_warn_once(&p->published[writer->own->idx].warned,
		       "writer \"%s\" cannot apply the filter of reader " APUS_GUID_FORMAT
		       " and sends it every sample: %s",
		       apus_ctl_graph_topic(p->graph, writer), APUS_GUID_ARGS(reader->guid),
		       reason ? reason : limit);
}

/* The compiled filter of a match, NULL for none. Compiles when the reader's record is new. */
static struct apus_ctl_shared_filter *filter_of(struct apus_ctl_publisher *p,
						const struct apus_ctl_match *match,
						const struct apus_ctl_endpoint *writer,
						const struct apus_ctl_endpoint *reader)
{
	struct match_filter *f = &p->filters[match->idx];
	struct apus_ctl_shared_filter *old = f->filter;
	const char *doubt;
	bool replaces;

	/* Most matches have none, and leave no trace here. */
	if (!f->match_id && !says_filter(reader))
		return NULL;
	if (f->match_id == match->id && f->generation == reader->generation)
		return f->filter;
	replaces = makes_room(p, reader, old);
	f->match_id = match->id;
	f->generation = reader->generation;
	f->filter = NULL;
	if (may_filter(p, writer, reader) && !needs_all_numbers(writer, reader)) {
		apus_wire_endpoint_record_signature(
			reader->record, apus_ctl_graph_topic(p->graph, reader), f->signature);
		if (within_limit(p, f, match->writer))
			f->filter = apus_ctl_filter_pool_get(&p->pool, writer->own->local.type,
							     reader->record,
							     writer->own->local.context, replaces);
		if (!f->filter)
			refuse_filter(p, writer, reader, f->never ? NULL : p->pool.refusal.reason);
	} else if (may_index(p, writer, reader) && !needs_all_numbers(writer, reader)) {
		f->filter = apus_ctl_filter_pool_get_local(&p->pool, writer->own->local.type,
							   reader->record);
	}
	doubt = f->filter ? other_meaning(f->filter, writer, reader) : NULL;
	if (doubt) {
		apus_ctl_filter_pool_drop(&p->pool, f->filter);
		f->filter = NULL;
	}
	if (doubt && !reader->is_local)
		refuse_filter(p, writer, reader, doubt);
	if (f->filter)
		f->filter->users++;
	/* Dropped last: the same text under a new generation is not compiled again. */
	stop_using(p, old);
	return f->filter;
}

/* ---- building ----------------------------------------------------------------------------------- */

static struct generation *new_generation(struct apus_ctl_publisher *p,
					 const struct apus_ctl_endpoint *e, size_t snapshot_bytes,
					 uint32_t filters)
{
	size_t at = (sizeof(struct generation) + snapshot_bytes + 7) & ~(size_t)7;
	struct generation *g = calloc(1, at + filters * sizeof(struct apus_ctl_shared_filter *));

	if (!g || at > UINT32_MAX) {
		free(g);
		return NULL;
	}
	g->own_idx = e->own->idx;
	g->incarnation = p->published[e->own->idx].incarnation;
	g->filters_at = (uint32_t)at;
	return g;
}

/* What the TypeLookup service says is of use only to whoever asked. */
static bool is_volatile_builtin(const struct apus_ctl_endpoint *e)
{
	switch (apus_guid_eid(&e->guid).value) {
	case APUS_CTL_EID_TYPE_REQUEST_WRITER:
	case APUS_CTL_EID_TYPE_REQUEST_READER:
	case APUS_CTL_EID_TYPE_REPLY_WRITER:
	case APUS_CTL_EID_TYPE_REPLY_READER: return true;
	default: return false;
	}
}

static bool keeps_history(const struct apus_ctl_endpoint *e)
{
	return e->is_builtin ? !is_volatile_builtin(e)
			     : e->record->qos.durability >= APUS_TRANSIENT_LOCAL;
}

/* The place of a filter in a generation's list, which has each once. */
static uint32_t enter_filter(struct apus_ctl_publisher *p, struct generation *g,
			     struct apus_ctl_shared_filter *filter)
{
	if (filter->stamp != p->stamp) {
		filter->stamp = p->stamp;
		filter->id = g->filter_count;
		filters_of(g)[g->filter_count++] = apus_ctl_filter_pool_hold(filter);
	}
	return filter->id;
}

/* Of a class of the application only itself knows whether two instances think alike. */
static bool is_builtin_class(const struct apus_ctl_publisher *p,
			     const struct apus_wire_endpoint_record *record)
{
	return !p->config.no_builtin_filter &&
	       strcmp(apus_wire_record_text(record, record->filter.class_name),
		      APUS_CTL_FILTER_CLASS) == 0;
}

/* What a Discovery Server tells of an endpoint has no number of its own participant, by which filters are told
 * apart. */
static bool is_numbered(const struct apus_ctl_endpoint *e)
{
	return e->participant->role != APUS_CTL_RELAYED;
}

/* May a reader take a writer's word for what its filter makes of a sample? Only if that runs the same program
 * over the same type, names, labels and all. */
static bool is_trusted(const struct apus_ctl_publisher *p, const struct apus_ctl_endpoint *reader,
		       const struct apus_ctl_endpoint *writer)
{
	const struct apus_wire_type_hash *ours = &reader->record->types.complete;

	return p->config.filter_info && reader->record->filter.present && is_numbered(writer) &&
	       writer->participant->record.vendor == APUS_WIRE_VENDOR && ours->kind != 0 &&
	       apus_wire_type_hash_equal(ours, &writer->record->types.complete) &&
	       is_builtin_class(p, reader->record);
}

static bool wants_inline_qos(const struct apus_ctl_endpoint *reader)
{
	return !reader->is_builtin && (reader->record->expects_inline_qos ||
				       reader->participant->record.expects_inline_qos);
}

static bool expects_inline_qos(const struct apus_ctl_publisher *p,
			       const struct apus_ctl_endpoint *writer)
{
	const struct apus_ctl_match *m = NULL;

	while ((m = apus_ctl_graph_next_match(p->graph, writer, m)))
		if (wants_inline_qos(apus_ctl_graph_endpoint_at(p->graph, m->reader)))
			return true;
	return false;
}

static struct apus_wire_peer peer_of(const struct apus_ctl_endpoint *e)
{
	const struct apus_wire_participant_record *record = &e->participant->record;

	return apus_wire_peer_of(record->vendor, record->product, record->features);
}

static uint32_t quirks_of(const struct apus_ctl_endpoint *e)
{
	return peer_of(e).quirks;
}

/* The dialect in which a writer's samples travel between `own` and `peer`. */
static enum apus_wire_dialect translation_of(const struct apus_ctl_publisher *p,
					     const struct apus_ctl_endpoint *own,
					     const struct apus_ctl_endpoint *peer,
					     const struct apus_ctl_endpoint *writer)
{
	const bool xcdr2 = writer->record->qos.representation_count > 0 &&
			   writer->record->qos.representations[0] == APUS_XCDR2;

	return apus_wire_sample_dialect(own->own->local.type, apus_wire_dialect_of(quirks_of(peer)),
					xcdr2 ? APUS_XCDR2 : APUS_XCDR1, p->config.fast_dds_wchar);
}

static uint16_t form_of(const struct apus_ctl_publisher *p, const struct apus_ctl_endpoint *writer,
			const struct apus_ctl_endpoint *reader)
{
	const uint32_t eid = apus_guid_eid(&writer->guid).value;

	if (eid == APUS_CTL_EID_PUBLICATIONS_WRITER || eid == APUS_CTL_EID_SUBSCRIPTIONS_WRITER ||
	    eid == APUS_CTL_EID_SECURE(APUS_CTL_EID_PUBLICATIONS_WRITER) ||
	    eid == APUS_CTL_EID_SECURE(APUS_CTL_EID_SUBSCRIPTIONS_WRITER))
		return apus_wire_record_form(quirks_of(reader)) |
		       (apus_ctl_participant_is_current(reader->participant) ? 0
									     : APUS_FORM_NO_PARTS);
	if (writer->is_builtin || reader->is_local)
		return 0;
	return apus_wire_sample_form(quirks_of(reader), writer->record->traits) |
	       apus_wire_translation_form(translation_of(p, writer, reader, writer));
}

/* Interop: Fast DDS leaves stale bytes around a short string in a hash in clear. Its readers would
 * not find such an instance again, unless each sample brings its hash. */
static bool needs_key_hashes(const struct apus_ctl_endpoint *writer,
			     const struct apus_ctl_endpoint *reader)
{
	const struct apus_type *type = writer->own->local.type;
	const enum apus_wire_dialect dialect = apus_wire_dialect_of(quirks_of(reader));
	struct apus_wire_keyplan plan;

	return type && dialect != APUS_WIRE_STANDARD &&
	       apus_wire_keyplan_init(&plan, type, 0) == 0 && plan.has_strings &&
	       !plan.hashes[dialect].md5;
}

/* A reader that hears a sample in a representation that it cannot read loses that sample. */
static void avoid_mixed_multicast(struct apus_dp_writer_snapshot *snapshot)
{
	uint16_t some = 0, all = APUS_FORM_LAYOUTS;

	for (uint32_t i = 0; i < snapshot->match_count; i++) {
		if (snapshot->match[i].local || snapshot->match[i].shm)
			continue;
		some |= snapshot->match[i].form & APUS_FORM_LAYOUTS;
		all &= snapshot->match[i].form;
	}
	for (uint32_t i = 0; (some & ~all) && i < snapshot->match_count; i++)
		snapshot->match[i].multicast = (struct apus_dp_addr){0};
}

/* While no other host listens, the writer's multicast stays on this host, where it serves every reader. */
static void keep_multicast_on_host(struct apus_dp_writer_snapshot *snapshot)
{
	for (uint32_t i = 0; i < snapshot->match_count; i++)
		if (snapshot->match[i].multicast.family && !snapshot->match[i].is_off_link)
			return;
	for (uint32_t i = 0; i < snapshot->match_count; i++) {
		if (snapshot->match[i].multicast.family)
			snapshot->match[i].multicast.marks |= APUS_DP_HOST_ONLY;
		snapshot->match[i].is_off_link = false;
	}
}

/* Everything that belongs to a writer's stream has its class, in both directions. */
static struct apus_dp_addr marked(const struct apus_ctl_publisher *p,
				  const struct apus_ctl_endpoint *writer, struct apus_dp_addr addr)
{
	if (addr.family && !writer->is_builtin && p->config.dscp_rules) {
		const int32_t priority = writer->record->qos.transport_priority;

		addr.marks = (uint8_t)((priority ? apus_ctl_dscp_of(p->config.dscp_rules, priority)
						 : p->default_dscp)
				       << 2);
	}
	return addr;
}

static struct apus_dp_addr unicast_of(const struct apus_ctl_publisher *p,
				      const struct apus_ctl_endpoint *local,
				      const struct apus_ctl_endpoint *remote)
{
	struct apus_dp_addr addr = apus_ctl_endpoint_path(remote)->unicast;

	if (p->config.translate && !local->is_builtin && !remote->is_local && addr.family)
		p->config.translate(p->config.user, local, remote, &addr);
	return marked(p, local->is_writer ? local : remote, addr);
}

static bool never_blocks(const struct apus_ctl_endpoint *writer,
			 const struct apus_ctl_endpoint *reader)
{
	return apus_ctl_endpoint_has_trait(reader, APUS_TRAIT_NEVER_BLOCKS) ||
	       (apus_ctl_endpoint_has_trait(writer, APUS_TRAIT_STORES_ONLY) &&
		!apus_ctl_endpoint_has_trait(reader, APUS_TRAIT_STORES));
}

/* False: the match has no route yet. */
static bool fill_reader(struct apus_ctl_publisher *p, const struct apus_ctl_endpoint *writer,
			const struct apus_ctl_match *match, struct generation *g,
			struct apus_dp_reader_match *out)
{
	const struct apus_ctl_endpoint *reader =
		apus_ctl_graph_endpoint_at(p->graph, match->reader);
	struct apus_ctl_shared_filter *filter;
	struct apus_dp_shm_out *shm = NULL;
	const enum apus_ctl_route route =
		p->config.route_out && !writer->is_builtin
			? p->config.route_out(p->config.user, match, writer, reader, &shm)
			: APUS_CTL_ROUTE_NETWORK;

	if (route == APUS_CTL_ROUTE_PENDING)
		return false;
	filter = filter_of(p, match, writer, reader);
	*out = (struct apus_dp_reader_match){
		.guid = reader->guid,
		.peer = peer_of(reader),
		.match_id = match->id,
		.reliable = apus_ctl_endpoint_is_reliable(reader) &&
			    apus_ctl_endpoint_is_reliable(writer),
		.transient_local = keeps_history(reader) && keeps_history(writer),
		.local = reader->is_local,
		.is_recorder = apus_ctl_endpoint_has_trait(reader, APUS_TRAIT_RECORDS),
		.store_bytes_max = apus_ctl_endpoint_has_trait(reader, APUS_TRAIT_STORES)
					   ? reader->record->max_sample_bytes
					   : 0,
		.store_id = apus_ctl_endpoint_has_trait(reader, APUS_TRAIT_STORES)
				    ? apus_ctl_store_id(reader->participant)
				    : 0,
		.form = form_of(p, writer, reader),
		.inline_qos = wants_inline_qos(reader) || needs_key_hashes(writer, reader),
		.unicast = unicast_of(p, writer, reader),
		.multicast = marked(p, writer, apus_ctl_endpoint_path(reader)->multicast),
		.metatraffic = reader->participant->metatraffic,
		.shm = shm,
	};
	if (writer->is_builtin && reader->participant->is_known_server)
		out->metatraffic = reader->participant->from;
	if (apus_ctl_is_channel(&out->metatraffic)) /* only the control worker can send there */
		out->metatraffic = (struct apus_dp_addr){0};
	out->is_off_link = (reader->is_local || reader->participant->same_host) &&
			   !apus_ctl_graph_policy(p->graph)->loopback_only;
	out->never_blocks = never_blocks(writer, reader);
	out->wants_progress = out->reliable && apus_wire_peer_is_apus(&out->peer) &&
			      apus_ctl_endpoint_is_ordered(reader);
	if (says_filter(reader))
		out->filter_generation = (uint64_t)reader->generation;
	if (filter && reader->is_local) {
		out->local_generation = p->published[reader->own->idx].filter_generation;
		out->filter_id = enter_filter(p, g, filter);
	} else if (filter) {
		out->predicate = filter->predicate;
		out->filter_id = enter_filter(p, g, filter);
		out->filter_info = p->config.filter_info && is_numbered(reader) &&
				   is_builtin_class(p, reader->record);
		memcpy(out->filter_signature, p->filters[match->idx].signature,
		       sizeof(out->filter_signature));
	}
	return true;
}

static bool fill_writer(const struct apus_ctl_publisher *p, const struct apus_ctl_endpoint *reader,
			const struct apus_ctl_match *match, struct apus_dp_writer_match *out)
{
	const struct apus_ctl_endpoint *writer =
		apus_ctl_graph_endpoint_at(p->graph, match->writer);
	struct apus_dp_shm_in *shm = NULL;

	if (p->config.route_in && !reader->is_builtin &&
	    p->config.route_in(p->config.user, match, writer, reader, &shm) ==
		    APUS_CTL_ROUTE_PENDING)
		return false;
	*out = (struct apus_dp_writer_match){
		.guid = writer->guid,
		.peer = peer_of(writer),
		.match_id = match->id,
		.reliable = apus_ctl_endpoint_is_reliable(reader) &&
			    apus_ctl_endpoint_is_reliable(writer),
		.transient_local = keeps_history(reader) && keeps_history(writer),
		.local = writer->is_local,
		.lease_ns = APUS_INFINITE_NS,
		.lifespan_ns = APUS_INFINITE_NS,
		.unicast = unicast_of(p, reader, writer),
		.shm = shm,
	};
	if (!writer->is_builtin) {
		out->filter_trusted = !writer->is_local && is_trusted(p, reader, writer);
		out->sends_tallies = !writer->is_local && says_filter(reader) &&
				     (quirks_of(writer) & APUS_QUIRK_SENDS_TALLIES);
		out->past_unwanted = keeps_history(writer) && !keeps_history(reader) &&
				     (quirks_of(writer) & APUS_QUIRK_RESENDS_PAST);
		out->is_durable =
			keeps_history(reader) && writer->record->qos.durability >= APUS_TRANSIENT;
		out->is_feed = apus_ctl_endpoint_has_trait(writer, APUS_TRAIT_FEED);
		out->store_id = out->is_feed ? apus_ctl_store_id(writer->participant) : 0;
		out->xtypes_keys =
			!writer->is_local && !(quirks_of(writer) & APUS_QUIRK_KEYS_BY_ID);
		out->dialect = (uint8_t)apus_wire_dialect_of(quirks_of(writer));
		out->sample_dialect = (uint8_t)translation_of(p, reader, writer, writer);
		out->is_unverified = !writer->is_local && !apus_wire_peer_is_apus(&out->peer);
		out->disposes = p->config.infers_disposes &&
				(quirks_of(writer) & APUS_QUIRK_IMPLIES_DISPOSE) &&
				!(writer->record->traits & APUS_TRAIT_NO_AUTODISPOSE);
		out->is_stored = writer->record->qos.durability >= APUS_TRANSIENT;
		if (apus_wire_peer_is_apus(&out->peer))
			out->stream = writer->record->stream;
		out->publisher = writer->record->group;
		out->strength = writer->record->qos.strength;
		if (writer->record->qos.history == APUS_KEEP_LAST)
			out->depth = writer->record->qos.depth;
		out->liveliness = writer->record->qos.liveliness;
		out->lease_ns = writer->record->qos.lease_ns;
		out->lifespan_ns = writer->record->qos.lifespan_ns;
	}
	return true;
}

/* Both kinds of match begin with their GUID. */
_Static_assert(offsetof(struct apus_dp_reader_match, guid) == 0 &&
		       offsetof(struct apus_dp_writer_match, guid) == 0,
	       "by_guid() compares the first member");

static int by_guid(const void *a, const void *b)
{
	return apus_guid_compare(a, b);
}

static bool same_filters(const struct generation *a, const struct generation *b)
{
	return a && b->filter_count == a->filter_count &&
	       memcmp(filters_of(a), filters_of(b),
		      a->filter_count * sizeof(struct apus_ctl_shared_filter *)) == 0;
}

/* The index over a generation's filters: the one of the generation before, if those are the same. */
static bool make_index(const struct apus_type *type, struct generation *g,
		       const struct generation *old)
{
	struct apus_ctl_index_filter *filters;
	int result = APUS_ENOMEM;

	if (g->filter_count == 0)
		return true;
	if (same_filters(old, g)) {
		g->index = old->index;
		g->index->refs++;
		return true;
	}
	filters = malloc(g->filter_count * sizeof(*filters));
	g->index = calloc(1, sizeof(*g->index));
	for (uint32_t i = 0; filters && i < g->filter_count; i++)
		filters[i] = (struct apus_ctl_index_filter){filters_of(g)[i]->predicate,
							    filters_of(g)[i]->term};
	if (filters && g->index)
		result = apus_ctl_filter_index_build(type, filters, g->filter_count,
						     &g->index->index);
	free(filters);
	if (result == 0)
		g->index->refs = 1;
	else
		free(g->index);
	if (result != 0)
		g->index = NULL;
	return result == 0;
}

/* The most filters that a writer's snapshot can hold. */
static uint32_t filtered_matches(const struct apus_ctl_publisher *p,
				 const struct apus_ctl_endpoint *writer)
{
	const struct apus_ctl_match *m = NULL;
	uint32_t count = 0;

	while ((m = apus_ctl_graph_next_match(p->graph, writer, m)))
		count += says_filter(apus_ctl_graph_endpoint_at(p->graph, m->reader));
	return count;
}

static bool publish_writer(struct apus_ctl_publisher *p, struct apus_ctl_endpoint *e)
{
	struct published *s = &p->published[e->own->idx];
	struct apus_dp_writer_snapshot *snapshot;
	struct apus_ctl_match *m = NULL;
	struct generation *g, *old = s->current;
	uint64_t epoch;

	size_t bytes = sizeof(*snapshot) + e->match_count * sizeof(snapshot->match[0]);
	bool inline_qos = expects_inline_qos(p, e);

	g = new_generation(p, e, bytes + (inline_qos ? APUS_WIRE_INLINE_QOS_BYTES : 0),
			   filtered_matches(p, e));
	if (!g)
		return false;
	p->stamp++;
	snapshot = snapshot_of(g);
	if (inline_qos) {
		snapshot->inline_list = (uint8_t *)snapshot + bytes;
		snapshot->inline_bytes = apus_wire_inline_qos_encode(
			e->record, apus_ctl_graph_topic(p->graph, e), (uint8_t *)snapshot + bytes);
	}
	while ((m = apus_ctl_graph_next_match(p->graph, e, m)))
		snapshot->match_count +=
			fill_reader(p, e, m, g, &snapshot->match[snapshot->match_count]);
	snapshot->dead_readers = e->own->dead_peers;
	avoid_mixed_multicast(snapshot);
	keep_multicast_on_host(snapshot);
	if (!make_index(e->own->local.type, g, old)) {
		free_generation(p, g);
		return false;
	}
	snapshot->index = g->index ? g->index->index : NULL;
	snapshot->generation = ++s->number;
	qsort(snapshot->match, snapshot->match_count, sizeof(snapshot->match[0]), by_guid);
	s->current = g;
	apus_dp_writer_publish(p->config.epoch, e->own->local.writer_port, snapshot, &epoch);
	retire(p, old, epoch);
	return true;
}

static void fill_all_writers(const struct apus_ctl_publisher *p, struct apus_ctl_endpoint *reader,
			     struct apus_dp_reader_snapshot *snapshot)
{
	const struct apus_ctl_match *m = NULL;

	(void)apus_ctl_graph_take_changed(reader);
	while ((m = apus_ctl_graph_next_match(p->graph, reader, m)))
		snapshot->match_count +=
			fill_writer(p, reader, m, &snapshot->match[snapshot->match_count]);
	qsort(snapshot->match, snapshot->match_count, sizeof(snapshot->match[0]), by_guid);
}

/* A writer without a match, or without a route yet, keeps the match_id 0. */
static void fill_changed_writers(const struct apus_ctl_publisher *p,
				 struct apus_ctl_endpoint *reader,
				 struct apus_dp_reader_snapshot *snapshot)
{
	const uint32_t count = reader->own->changed_count;
	const struct apus_guid *changed = apus_ctl_graph_take_changed(reader);
	struct apus_dp_writer_match *out = snapshot->match;

	for (uint32_t i = 0; i < count; i++)
		out[i].guid = changed[i];
	qsort(out, count, sizeof(*out), by_guid);
	for (uint32_t i = 0; i < count; i++)
		if (i + 1 == count || !apus_guid_equal(&out[i].guid, &out[i + 1].guid))
			out[snapshot->match_count++].guid = out[i].guid;
	for (uint32_t i = 0; i < snapshot->match_count; i++) {
		const struct apus_ctl_endpoint *writer =
			apus_ctl_graph_endpoint(p->graph, &out[i].guid);
		const struct apus_ctl_match *m =
			writer ? apus_ctl_graph_match(p->graph, writer, reader) : NULL;

		if (m)
			(void)fill_writer(p, reader, m, &out[i]);
	}
}

static bool publish_reader(struct apus_ctl_publisher *p, struct apus_ctl_endpoint *e,
			   uint32_t dirty)
{
	struct published *s = &p->published[e->own->idx];
	struct apus_dp_reader_snapshot *snapshot;
	struct generation *g, *old = s->current;
	/* Relaxed: pairs with apus_dp_reader_adopt(). An old value only costs a whole snapshot. */
	const bool is_partial = old && (dirty & NEWS) == APUS_CTL_DIRTY_WRITERS &&
				atomic_load_explicit(&e->own->local.reader_port->applied,
						     memory_order_relaxed) == s->number;
	const uint32_t count = is_partial ? e->own->changed_count : e->match_count;
	uint64_t epoch;

	g = new_generation(p, e, sizeof(*snapshot) + count * sizeof(snapshot->match[0]),
			   s->filter ? 1 : 0);
	if (!g)
		return false;
	snapshot = snapshot_of(g);
	snapshot->generation = ++s->number;
	snapshot->filter_generation = s->filter_generation;
	snapshot->published = apus_mono_now();
	snapshot->parted = e->own->parted;
	if (s->filter) {
		snapshot->filter = s->filter->predicate;
		if (e->record->filter.present)
			apus_wire_endpoint_record_signature(e->record,
							    apus_ctl_graph_topic(p->graph, e),
							    snapshot->filter_signature);
		filters_of(g)[g->filter_count++] = apus_ctl_filter_pool_hold(s->filter);
	}
	snapshot->is_partial = is_partial;
	if (is_partial)
		fill_changed_writers(p, e, snapshot);
	else
		fill_all_writers(p, e, snapshot);
	s->current = g;
	apus_dp_reader_publish(p->config.epoch, e->own->local.reader_port, snapshot, &epoch);
	retire(p, old, epoch);
	return true;
}

/* ---- turns -------------------------------------------------------------------------------------- */

/* Publishes one endpoint; false if it has to wait for a reclaim (or for memory). */
static bool publish(struct apus_ctl_publisher *p, struct apus_ctl_endpoint *e, uint32_t dirty)
{
	const struct published *s = &p->published[e->own->idx];
	bool has_port = e->is_writer ? e->own->local.writer_port != NULL
				     : e->own->local.reader_port != NULL;

	if (!has_port)
		return true;
	/* Before its first match or filter an endpoint has nothing to tell, and a port without snapshot says that. */
	if (!s->current && !s->filter_generation && e->match_count == 0)
		return true;
	if (s->retired >= p->config.generations ||
	    !(e->is_writer ? publish_writer(p, e) : publish_reader(p, e, dirty)))
		return false;
	apus_counter_add(&p->counters.published, 1);
	return true;
}

/* When a writer with news of filters is published next; 0: now. A snapshot of so many matches costs this time
 * about a tenth of the pause between two. */
static struct apus_mono due_at(const struct apus_ctl_publisher *p,
			       const struct apus_ctl_endpoint *e, struct apus_mono now)
{
	const struct published *s = &p->published[e->own->idx];
	struct apus_mono due = {0};

	if (!e->is_writer || e->is_builtin || !s->current || e->match_count < PUT_OFF_MATCHES)
		return due;
	due = apus_mono_add(s->at, (int64_t)e->match_count * PUT_OFF_NS);
	return apus_mono_before(now, due) ? due : (struct apus_mono){0};
}

/* What of an endpoint's news has to wait: bits of `dirty`. */
static uint32_t publish_news(struct apus_ctl_publisher *p, struct apus_ctl_endpoint *e,
			     uint32_t dirty, struct apus_mono now, struct apus_mono *due)
{
	struct apus_mono later = {0};

	if (!(dirty & NEWS))
		return 0;
	if (!(dirty & APUS_CTL_DIRTY_MATCHES))
		later = due_at(p, e, now);
	if (later.ns) {
		if (!due->ns || apus_mono_before(later, *due))
			*due = later;
		return APUS_CTL_DIRTY_FILTERS;
	}
	if (!publish(p, e, dirty))
		return APUS_CTL_DIRTY_MATCHES;
	if (now.ns != INT64_MAX)
		p->published[e->own->idx].at = now;
	return 0;
}

uint32_t apus_ctl_publisher_turn_at(struct apus_ctl_publisher *p, struct apus_mono now,
				    struct apus_mono *due_out)
{
	struct apus_ctl_endpoint *e;
	uint32_t dirty, waits, put_off = 0, deferred = 0;

	due_out->ns = 0;
	apus_ctl_publisher_reclaim(p);
	while ((e = apus_ctl_graph_take_dirty(p->graph, &dirty))) {
		waits = publish_news(p, e, dirty, now, due_out);
		if (waits) {
			p->put_off[put_off].endpoint = e->idx;
			p->put_off[put_off++].dirty = waits;
			deferred += waits == APUS_CTL_DIRTY_MATCHES;
			/* Readers that have left show in the status at once. New ones have no route yet. */
			dirty = waits == APUS_CTL_DIRTY_FILTERS ? APUS_CTL_DIRTY_STATUS : 0;
		}
		if (dirty && p->config.published)
			p->config.published(p->config.user, e, dirty);
	}
	for (uint32_t i = 0; i < put_off; i++)
		apus_ctl_graph_mark_dirty(
			p->graph, apus_ctl_graph_endpoint_at(p->graph, p->put_off[i].endpoint),
			p->put_off[i].dirty);
	apus_counter_add(&p->counters.deferred, deferred);
	return deferred;
}

uint32_t apus_ctl_publisher_turn(struct apus_ctl_publisher *p)
{
	struct apus_mono unused;

	return apus_ctl_publisher_turn_at(p, (struct apus_mono){INT64_MAX}, &unused);
}

int apus_ctl_publisher_reserve_filter(struct apus_ctl_publisher *p,
				      const struct apus_ctl_endpoint *reader,
				      struct apus_dp_predicate *predicate,
				      const struct apus_wire_endpoint_record *record,
				      struct apus_ctl_shared_filter **reserved_out)
{
	*reserved_out = NULL;
	if (!reader->is_local || reader->is_writer)
		return APUS_EINVAL;
	if (!predicate)
		return 0;
	*reserved_out = apus_ctl_filter_pool_wrap(&p->pool, predicate, reader->own->local.type,
						  record, p->published[reader->own->idx].filter);
	if (*reserved_out)
		return 0;
	if (p->pool.own < p->pool.capacity + p->pool.extra_capacity)
		return APUS_ENOMEM;
	return apus_fail(
		APUS_ELIMIT,
		"reader \"%s\": filter.expression_max_count (%u) reached; raise that setting",
		apus_ctl_graph_topic(p->graph, reader), p->pool.capacity + p->pool.extra_capacity);
}

void apus_ctl_publisher_cancel_filter(struct apus_ctl_publisher *p,
				      struct apus_ctl_shared_filter *reserved)
{
	apus_ctl_filter_pool_retire(&p->pool, reserved);
}

void apus_ctl_publisher_commit_filter(struct apus_ctl_publisher *p,
				      struct apus_ctl_endpoint *reader,
				      struct apus_ctl_shared_filter *reserved, uint64_t generation)
{
	struct published *s = &p->published[reader->own->idx];

	apus_ctl_filter_pool_retire(&p->pool, s->filter);
	s->filter = reserved;
	s->filter_generation = generation;
	apus_ctl_graph_mark_dirty(p->graph, reader, APUS_CTL_DIRTY_MATCHES);
}

int apus_ctl_publisher_set_filter(struct apus_ctl_publisher *p, struct apus_ctl_endpoint *reader,
				  struct apus_dp_predicate *predicate, uint64_t generation)
{
	struct apus_ctl_shared_filter *filter;
	int rc = APUS_EINVAL;

	if (reader->own && generation > p->published[reader->own->idx].filter_generation)
		rc = apus_ctl_publisher_reserve_filter(p, reader, predicate, reader->record,
						       &filter);
	if (rc == 0)
		apus_ctl_publisher_commit_filter(p, reader, filter, generation);
	else
		apus_ctl_filter_free(predicate);
	return rc;
}

uint64_t apus_ctl_publisher_forget(struct apus_ctl_publisher *p, struct apus_ctl_endpoint *e)
{
	struct published *s = &p->published[e->own->idx];
	uint64_t epoch;

	if (e->is_writer && e->own->local.writer_port)
		apus_dp_writer_publish(p->config.epoch, e->own->local.writer_port, NULL, &epoch);
	else if (!e->is_writer && e->own->local.reader_port)
		apus_dp_reader_publish(p->config.epoch, e->own->local.reader_port, NULL, &epoch);
	else
		/* acquire: the epoch of whatever was published last; nothing is in a port to be seen. */
		epoch = atomic_load_explicit(&p->config.epoch->current, memory_order_acquire);
	retire(p, s->current, epoch);
	apus_ctl_filter_pool_retire(&p->pool, s->filter);
	*s = (struct published){.incarnation = s->incarnation + 1, .filtered = s->filtered};
	/* A later publication would put a snapshot back into the port. */
	if (e->is_writer)
		e->own->local.writer_port = NULL;
	else
		e->own->local.reader_port = NULL;
	return epoch;
}

const struct apus_ctl_publisher_counters *
apus_ctl_publisher_counters(const struct apus_ctl_publisher *p)
{
	return &p->counters;
}
