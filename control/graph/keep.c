/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What is kept of endpoint records.
 *
 * Thousands of endpoints of one participant differ in topic and entity id, hardly in anything else. So their records
 * are compared in a compact form without these, of which each is kept once and counted; the topic is kept by the group of
 * endpoints that have it. Locators stand apart, beside the addresses they lead to: few endpoints announce any.
 *
 * A compact record is immutable, and goes with its last endpoint.
 */
#include "control/graph/internal.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

static bool has_locators(const struct apus_wire_endpoint_record *record)
{
	const struct apus_wire_endpoint_locators *l = &record->locators;

	return l->unicast.count || l->unicast.skipped_count || l->multicast.count ||
	       l->multicast.skipped_count;
}

/* The topic is the last text. */
static void make_compact(const struct apus_wire_endpoint_record *record,
			 struct apus_wire_endpoint_record *out)
{
	memcpy(out, record,
	       offsetof(struct apus_wire_endpoint_record, text) + record->topic.offset);
	memset(out->guid.bytes + sizeof(struct apus_prefix), 0,
	       sizeof(out->guid) - sizeof(struct apus_prefix));
	out->text_bytes = record->topic.offset;
	out->topic = (struct apus_wire_text){0, 0};
}

static bool same_compact(const struct apus_wire_endpoint_record *a,
			 const struct apus_wire_endpoint_record *b)
{
	size_t bytes = apus_wire_endpoint_record_bytes(a);

	return bytes == apus_wire_endpoint_record_bytes(b) && memcmp(a, b, bytes) == 0;
}

struct apus_ctl_keeping apus_ctl_graph_look(struct apus_ctl_graph *g,
					    const struct apus_wire_endpoint_record *record)
{
	struct apus_ctl_keeping k = {.known = NULL};
	uint32_t at, idx;

	make_compact(record, g->compact);
	k.bits = apus_ctl_table_bits(XXH3_64bits_withSeed(
		g->compact, apus_wire_endpoint_record_bytes(g->compact), g->config.hash_seed));
	at = k.bits;
	while (!k.known &&
	       (idx = apus_ctl_table_next(&g->shared_table, k.bits, &at)) != APUS_CTL_TABLE_NONE)
		if (same_compact(&g->shared[idx].at->record, g->compact))
			k.known = g->shared[idx].at;
	if (!k.known)
		k.bytes = apus_ctl_graph_shared_bytes(g->compact);
	if (has_locators(record))
		k.bytes += sizeof(struct apus_ctl_own_path);
	return k;
}

/* Enters what is in g->compact. */
static struct apus_ctl_shared *enter(struct apus_ctl_graph *g, uint32_t bits)
{
	size_t bytes = apus_wire_endpoint_record_bytes(g->compact);
	struct apus_ctl_shared *s = malloc(offsetof(struct apus_ctl_shared, record) + bytes);

	if (!s)
		return NULL;
	s->refs = 0;
	s->bits = bits;
	s->idx = g->shared_free.first;
	if (s->idx == APUS_CTL_NONE)
		s->idx = g->shared_free.unused++;
	else
		g->shared_free.first = g->shared[s->idx].next_free;
	memcpy(&s->record, g->compact, bytes);
	g->shared[s->idx].at = s;
	apus_ctl_table_add(&g->shared_table, bits, s->idx);
	g->record_bytes += apus_ctl_graph_shared_bytes(&s->record);
	return s;
}

static struct apus_ctl_shared *shared_of(const struct apus_wire_endpoint_record *record)
{
	return (struct apus_ctl_shared *)((char *)(uintptr_t)record -
					  offsetof(struct apus_ctl_shared, record));
}

bool apus_ctl_graph_keep(struct apus_ctl_graph *g, const struct apus_wire_endpoint_record *record,
			 const struct apus_ctl_keeping *k, struct apus_ctl_kept *kept_out)
{
	struct apus_ctl_own_path *own_path = NULL;
	struct apus_ctl_shared *s = k->known;

	if (has_locators(record)) {
		own_path = calloc(1, sizeof(*own_path));
		if (!own_path)
			return false;
		own_path->locators = record->locators;
	}
	if (!s)
		s = enter(g, k->bits);
	if (!s) {
		free(own_path);
		return false;
	}
	s->refs++;
	*kept_out = (struct apus_ctl_kept){&s->record, own_path};
	g->record_bytes += own_path ? sizeof(*own_path) : 0;
	return true;
}

void apus_ctl_graph_let_go(struct apus_ctl_graph *g, const struct apus_ctl_kept *kept)
{
	struct apus_ctl_shared *s = kept->record ? shared_of(kept->record) : NULL;

	g->record_bytes -= kept->own_path ? sizeof(*kept->own_path) : 0;
	free(kept->own_path);
	if (!s || --s->refs)
		return;
	apus_ctl_table_remove(&g->shared_table, s->bits, s->idx);
	g->record_bytes -= apus_ctl_graph_shared_bytes(&s->record);
	g->shared[s->idx].next_free = g->shared_free.first;
	g->shared_free.first = s->idx;
	free(s);
}

size_t apus_ctl_graph_replaced_bytes(const struct apus_ctl_kept *kept,
				     const struct apus_ctl_keeping *by)
{
	const struct apus_ctl_shared *s = shared_of(kept->record);

	return (kept->own_path ? sizeof(*kept->own_path) : 0) +
	       (s->refs == 1 && s != by->known ? apus_ctl_graph_shared_bytes(kept->record) : 0);
}

/* ---- looking ------------------------------------------------------------------------------------ */

const char *apus_ctl_graph_topic(const struct apus_ctl_graph *g, const struct apus_ctl_endpoint *e)
{
	return e->group == APUS_CTL_NONE ? "" : g->groups[e->group].topic;
}

void apus_ctl_graph_record(const struct apus_ctl_graph *g, const struct apus_ctl_endpoint *e,
			   struct apus_wire_endpoint_record *record_out)
{
	const char *topic = apus_ctl_graph_topic(g, e);
	size_t bytes = strlen(topic);

	memcpy(record_out, e->record, apus_wire_endpoint_record_bytes(e->record));
	memset(&record_out->locators, 0, sizeof(record_out->locators));
	record_out->guid = e->guid;
	record_out->topic = (struct apus_wire_text){record_out->text_bytes, (uint32_t)bytes};
	memcpy(record_out->text + record_out->text_bytes, topic, bytes + 1);
	record_out->text_bytes += (uint32_t)bytes + 1;
}

bool apus_ctl_graph_says(struct apus_ctl_graph *g, const struct apus_ctl_endpoint *e,
			 const struct apus_wire_endpoint_record *record)
{
	if (strcmp(apus_ctl_graph_topic(g, e), apus_wire_record_text(record, record->topic)) != 0)
		return false;
	make_compact(record, g->compact);
	return same_compact(g->compact, e->record);
}
