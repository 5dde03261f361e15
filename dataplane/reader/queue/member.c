/* SPDX-License-Identifier: Apache-2.0 */
/* The memory of an event queue, and the readers that join and leave it; see queue.h. */
#include "dataplane/core/keyplan.h"
#include "dataplane/reader/internal.h"
#include "wire/cdr/codec.h"

#include <sys/param.h>

#define NODE_CHUNK_BYTES 8192

int apus_dp_events_init(struct apus_event_queue *q, struct apus_dp_worker *worker)
{
	const int rc = apus_shm_reserve(2 * sizeof(struct apus_dp_half),
					worker->config.segment_flags, &q->memory);

	if (rc != 0)
		return rc;
	q->worker = worker;
	q->filling = q->memory.base;
	q->lent = q->filling + 1;
	q->next = q->filling->events;
	q->free = q->filling->values;
	q->backlog_end = &q->backlog;
	return 0;
}

void apus_dp_events_fini(struct apus_event_queue *q)
{
	apus_shm_unreserve(&q->memory);
}

static void feed(struct apus_dp_source *source, struct apus_mono now)
{
	struct apus_dp_member *m = APUS_CONTAINER_OF(source, struct apus_dp_member, source);
	struct apus_dp_reader *r = m->reader;

	apus_dp_member_pump(m, now);
	apus_dp_member_note_losses(m, nullptr);
	apus_dp_member_report(m, now);
	if (r->room.any_refused && !apus_dp_member_is_full(m))
		apus_dp_reader_ask_again(r, 0, now);
	if (m->unreported || m->lost)
		apus_dp_source_wake(source);
	if (m->service && m->service->feed)
		m->service->feed(m, now);
}

static void free_member(struct apus_dp_member *m)
{
	apus_dp_free_list_fini(&m->nodes);
	apus_shm_unreserve(&m->memory);
	if (m->large_budget) {
		apus_budget_refund(m->large_budget, m->large_bytes);
		free(m->large);
	}
	free(m);
}

/* With declared limits there is a node for each change, for a coherent set beside them, and two for each match. */
static int reserve(struct apus_dp_member *m, const struct apus_dp_member_config *config)
{
	const struct apus_dp_reader *r = m->reader;
	const bool follows_use = r->config.grows & APUS_GROWS_SAMPLES;
	const size_t large_bytes = (size_t)m->value_bytes + config->arena_bytes;
	const uint32_t count =
		(follows_use ? 0 : m->quota << r->inbox.options.coherent) + 2 * r->match_capacity;
	const size_t node_bytes = apus_dp_value_align(count * sizeof(struct apus_dp_queued));
	int rc;

	m->large_budget = config->arena_budget;
	if (!m->large_budget && large_bytes + APUS_LINE_BYTES > APUS_DP_HALF_BYTES)
		m->large_bytes = large_bytes;
	rc = apus_shm_reserve(node_bytes + m->large_bytes,
			      follows_use ? APUS_SHM_LAZY : r->worker->config.segment_flags,
			      &m->memory);
	if (rc != 0)
		return rc;
	if (m->large_bytes)
		m->large = (uint8_t *)m->memory.base + node_bytes;
	m->nodes = (struct apus_dp_free_list){
		.unused = m->memory.base,
		.unused_count = count,
		.item_bytes = sizeof(struct apus_dp_queued),
		.chunk_bytes = r->config.grows & (APUS_GROWS_SAMPLES | APUS_GROWS_MATCHES)
				       ? NODE_CHUNK_BYTES
				       : 0,
		.budget = r->worker->config.budget};
	return 0;
}

struct apus_dp_member *apus_dp_member_create(struct apus_event_queue *q, struct apus_dp_reader *r,
					     const struct apus_dp_member_config *config)
{
	struct apus_dp_member *m = calloc(1, sizeof(*m));

	if (!m)
		return nullptr;
	m->source = (struct apus_dp_source){q, config->user, config->handle, feed};
	m->reader = r;
	m->service = config->service;
	m->type = r->config.type;
	m->fixed = apus_wire_fixed_of(m->type, APUS_XCDR1);
	m->codecs[0] = apus_wire_codec(m->type, m->type->ops_xcdr1);
	m->codecs[1] = apus_wire_codec(m->type, m->type->ops_xcdr2);
	m->value_bytes = (uint32_t)apus_dp_value_align(m->type->size_bytes);
	m->copy_bytes_max = MIN(r->config.payload_bytes_max, (uint32_t)APUS_DP_EVENT_COPY_BYTES);
	m->quota = config->quota;
	if (reserve(m, config) == 0)
		return m;
	free_member(m);
	return nullptr;
}

void apus_dp_member_join(struct apus_dp_member *m, struct apus_mono now)
{
	struct apus_dp_reader *r = m->reader;

	m->lost_seen = apus_dp_lost_total(&r->inbox.counters);
	r->member = m;
	r->logs.is_announced = false;
	apus_dp_reader_replan(r);
	apus_dp_reader_want_alarm(r, now);
	apus_dp_reader_lower_event(r);
	APUS_DP_EACH_WRITER (s, r)
		apus_dp_member_match(s, true, now);
	feed(&m->source, now);
}

void apus_dp_member_leave(struct apus_dp_member *m)
{
	struct apus_event_queue *q = m->source.queue;
	struct apus_dp_hold *holds = q->filling->holds;
	uint32_t kept = 0;

	m->has_left = true;
	for (q->backlog_end = &q->backlog; *q->backlog_end;) {
		struct apus_dp_queued *c = *q->backlog_end;

		if (c->member != m) {
			q->backlog_end = &c->next;
			continue;
		}
		*q->backlog_end = c->next;
		if (c->slot)
			apus_dp_slot_release(m->reader, c->slot);
	}
	for (uint32_t i = 0; i < q->hold_count; i++)
		if (holds[i].member == m)
			apus_dp_hold_release(&holds[i]);
		else
			holds[kept++] = holds[i];
	q->hold_count = kept;
	APUS_LIST_REMOVE(q->in_half, m, next_in_half);
	apus_dp_source_leave(&m->source);
	m->reader->member = nullptr;
}

bool apus_dp_member_retire(struct apus_dp_member *m)
{
	struct apus_dp_reader *r = m->reader;

	if (!m->holds) {
		free_member(m);
		return false;
	}
	/* The application may free the type now. */
	apus_dp_keyplan_release(r->key_plan);
	r->key_plan = nullptr;
	APUS_LIST_PUSH(m->source.queue->orphans, m, next_orphan);
	return true;
}

void apus_dp_events_free_orphans(struct apus_event_queue *q)
{
	for (struct apus_dp_member *m; (m = q->orphans);) {
		q->orphans = m->next_orphan;
		apus_dp_reader_destroy(m->reader);
		free_member(m);
	}
}
