/* SPDX-License-Identifier: Apache-2.0 */
/* The general way into an event queue: any change becomes events of the filling half, or waits in the backlog. */
#include "base/log.h"
#include "dataplane/reader/internal.h"
#include "dataplane/rhc/steps.h"

#include <limits.h>
#include <sys/param.h>

#define KIND(name) (UINT32_C(1) << APUS_EVENT_##name)
#define CHANGES    (KIND(SAMPLE) | KIND(DISPOSED) | KIND(UNREGISTERED))

/* ---- values --------------------------------------------------------------------------------- */

/* A decoded value. `used_bytes` is an error if there is none. */
struct value {
	const void *at;
	int64_t used_bytes;
	bool needs_slot;
};

/* Decodes a change's payload into the memory at `to`. */
static struct value decode(const struct apus_dp_queued *c, uint8_t *to, size_t room_bytes)
{
	const struct apus_dp_member *m = c->member;
	const struct apus_dp_slot *slot = c->slot;
	const bool key_only = !(c->kinds & KIND(SAMPLE));
	const bool is_large = slot->bytes > APUS_DP_EVENT_COPY_BYTES;
	struct apus_wire_cdr cdr;
	int used;

	if (is_large && !key_only && apus_wire_cdr_open(&cdr, slot->payload, slot->bytes) == 0 &&
	    apus_wire_is_image(&cdr, m->type))
		return (struct value){cdr.base, 0, true};
	if (room_bytes < m->value_bytes)
		return (struct value){nullptr, APUS_ELIMIT};
	used = (is_large ? apus_type_view : apus_type_decode)(
		m->type, slot->payload, slot->bytes, key_only, to, to + m->value_bytes,
		MIN(room_bytes - m->value_bytes, (size_t)INT_MAX));
	if (used < 0)
		return (struct value){nullptr, used};
	return (struct value){to, (int64_t)(m->value_bytes + apus_dp_value_align((size_t)used)),
			      is_large};
}

static void free_large(struct apus_dp_member *m)
{
	apus_budget_refund(m->large_budget, m->large_bytes);
	free(m->large);
	m->large = nullptr;
	m->large_bytes = 0;
}

/* Decodes a value that is too large for an empty half. */
static struct value decode_large(const struct apus_dp_queued *c)
{
	struct apus_dp_member *m = c->member;
	struct value v = decode(c, m->large, m->large_bytes);

	while (v.used_bytes == APUS_ELIMIT && m->large_budget) {
		const size_t bytes = MAX(2 * MAX(m->large_bytes, (size_t)APUS_DP_HALF_BYTES),
					 (size_t)m->value_bytes + c->slot->bytes);

		free_large(m);
		if (bytes > INT_MAX || !apus_budget_charge(m->large_budget, bytes))
			break;
		m->large_bytes = bytes;
		if (!(m->large = malloc(bytes))) {
			free_large(m);
			break;
		}
		v = decode(c, m->large, m->large_bytes);
	}
	return v;
}

/* A change whose payload is no value becomes a loss. */
static void refuse_value(struct apus_dp_queued *c, int64_t rc)
{
	struct apus_dp_member *m = c->member;
	struct apus_dp_reader *r = m->reader;
	const bool is_malformed = rc != APUS_ELIMIT;

	c->kinds &= ~CHANGES;
	c->lost++;
	m->lost_seen++;
	apus_counter_add(&r->counters.values_refused, 1);
	apus_dp_count_loss(&r->inbox.counters,
			   is_malformed ? APUS_DP_LOST_MALFORMED : APUS_DP_LOST_TOO_LARGE, 1);
	apus_dp_watched_tell(&r->watched, APUS_STATUS_SAMPLE_LOST);
	if (r->topic)
		apus_warn_once(
			&m->has_warned,
			"reader \"%s\": dropped a sample of writer " APUS_GUID_FORMAT ": %s",
			r->topic, APUS_GUID_ARGS(c->sender),
			is_malformed
				? "it is no value of the reader's type; give both sides the same IDL"
			: m->large_budget
				? "no memory for its strings and sequences; raise memory.budget_mib"
				: "its strings and sequences need more than value_bytes; raise that in the options of the reader");
}

/* ---- events --------------------------------------------------------------------------------- */

static void hold(struct apus_dp_member *m, struct apus_dp_slot *slot)
{
	struct apus_event_queue *q = m->source.queue;

	q->filling->holds[q->hold_count++] = (struct apus_dp_hold){m, slot};
	m->holds++;
	if (slot) {
		slot->holders++;
		slot->loans++;
	}
}

static struct apus_event *append(const struct apus_dp_queued *c, enum apus_event_kind kind)
{
	struct apus_event *e = apus_dp_source_append(&c->member->source, kind, c->received);

	e->writer = c->sender;
	if (CHANGES >> kind & 1) {
		e->writer = c->identity.guid;
		e->seq = c->identity.seq;
		e->source_time_ns = c->source_time.ns;
	}
	return e;
}

/* What a service makes of a sample. */
struct conversion {
	uint32_t kind;
	const void *detail;
};

static struct conversion convert(const struct apus_dp_queued *c, bool is_value)
{
	struct apus_event_queue *q = c->member->source.queue;
	const struct conversion result = {c->member->service->convert(c, is_value, q->free),
					  q->free};

	q->free += result.kind == APUS_DP_NO_EVENT ? 0 : APUS_DP_DETAIL_BYTES;
	q->has_deadlines |= c->deadline.ns != INT64_MAX;
	return result;
}

static void append_converted(const struct apus_dp_queued *c, const void *value,
			     struct conversion as)
{
	struct apus_event *e = append(c, APUS_EVENT_SAMPLE);

	e->kind = as.kind;
	e->value = value;
	if (as.kind == APUS_EVENT_REQUEST) {
		e->request = as.detail;
	} else {
		e->result = as.detail;
		e->seq = e->result->seq;
	}
}

static void append_all(const struct apus_dp_queued *c, const void *value, struct conversion as)
{
	struct apus_event_queue *q = c->member->source.queue;

	if (c->kinds & KIND(WRITER_MATCHED))
		append(c, APUS_EVENT_WRITER_MATCHED);
	if (c->lost)
		append(c, APUS_EVENT_LOST)->lost_count = c->lost;
	if (as.kind != APUS_DP_NO_EVENT)
		append_converted(c, value, as);
	if (c->kinds & KIND(SAMPLE) && !c->member->service) {
		struct apus_event *e = append(c, APUS_EVENT_SAMPLE);

		e->value = value;
		if (c->related.seq) {
			e->related = memcpy(q->free, &c->related, sizeof(c->related));
			q->free += apus_dp_value_align(sizeof(c->related));
		}
	}
	if (c->kinds & KIND(DISPOSED))
		append(c, APUS_EVENT_DISPOSED)->key = value;
	if (c->kinds & KIND(UNREGISTERED))
		append(c, APUS_EVENT_UNREGISTERED)->key = value;
	if (c->kinds & KIND(WRITER_GONE))
		append(c, APUS_EVENT_WRITER_GONE);
}

enum outcome { NO_ROOM, EMITTED, EMITTED_LARGE };

/* Puts the events of a change into the filling half, and releases its slot. */
static enum outcome emit(struct apus_dp_queued *c, bool may_be_large)
{
	/* A change has up to five events, two holds, and a related identity or another detail. */
	constexpr size_t spare_bytes = APUS_DP_DETAIL_BYTES;
	struct apus_dp_member *m = c->member;
	struct apus_event_queue *q = m->source.queue;
	const size_t free_bytes = apus_dp_events_free_bytes(q);
	const bool is_of_service = m->service && c->kinds & KIND(SAMPLE);
	struct conversion as = {APUS_DP_NO_EVENT};
	struct value v = {};
	bool is_large = false;

	if (apus_dp_events_room(q) < 5 || q->hold_count + 2 > APUS_DP_HALF_EVENTS ||
	    free_bytes < spare_bytes ||
	    (is_of_service && m->service->is_early && m->service->is_early(c)))
		return NO_ROOM;
	if (c->slot) {
		v = decode(c, q->free, free_bytes - spare_bytes);
		is_large = v.used_bytes == APUS_ELIMIT;
		if (is_large && (!may_be_large || free_bytes < APUS_DP_HALF_BYTES))
			return NO_ROOM;
		if (is_large)
			v = decode_large(c);
		if (!v.at)
			refuse_value(c, v.used_bytes);
		else if (is_large)
			hold(m, nullptr);
		else
			q->free += v.used_bytes;
		if (v.needs_slot)
			hold(m, c->slot);
		if (is_of_service)
			as = convert(c, v.at);
		apus_dp_slot_release(m->reader, c->slot);
	}
	append_all(c, v.at, as);
	if (c->kinds & CHANGES)
		apus_dp_member_add(m, 1);
	return is_large ? EMITTED_LARGE : EMITTED;
}

void apus_dp_events_refill(struct apus_event_queue *q)
{
	enum outcome outcome = EMITTED;

	for (struct apus_dp_queued *c; outcome == EMITTED && (c = q->backlog);) {
		struct apus_dp_member *m = c->member;

		if ((outcome = emit(c, true)) == NO_ROOM)
			return;
		if (!(q->backlog = c->next))
			q->backlog_end = &q->backlog;
		m->backlog_count--;
		if (!(c->kinds & CHANGES) && m->reader->room.any_refused)
			apus_dp_source_wake(&m->source);
		apus_dp_free_list_put(&m->nodes, c);
	}
}

/* Takes a node over, with the slot that it holds. */
static void post(struct apus_dp_queued *c)
{
	struct apus_dp_member *m = c->member;
	struct apus_event_queue *q = m->source.queue;

	if (!q->backlog && emit(c, false)) {
		apus_dp_free_list_put(&m->nodes, c);
	} else {
		*q->backlog_end = c;
		q->backlog_end = &c->next;
		m->backlog_count++;
	}
	apus_dp_events_tell(q);
}

/* ---- matches and losses --------------------------------------------------------------------- */

/* Moves what a match has yet to report into a node. */
static void take_reports(struct apus_dp_reader_state *s, struct apus_dp_queued *c)
{
	c->sender = s->guid;
	c->lost = s->events.lost;
	s->events.lost = 0;
	if (s->events.link)
		APUS_DLIST_REMOVE(s, events.next, events.link);
	s->events.link = nullptr;
}

/* A node for the next change of a match (NULL: of none), with what has to precede that. NULL without memory. */
static struct apus_dp_queued *begin(struct apus_dp_member *m, struct apus_dp_reader_state *s,
				    struct apus_mono now)
{
	struct apus_dp_queued *c = apus_dp_free_list_get(&m->nodes);

	if (!c)
		return nullptr;
	*c = (struct apus_dp_queued){.member = m, .received = now};
	if (!s)
		return c;
	if (!s->events.farewell) {
		if (!(s->events.farewell = apus_dp_free_list_get(&m->nodes))) {
			apus_dp_free_list_put(&m->nodes, c);
			return nullptr;
		}
		c->kinds = KIND(WRITER_MATCHED);
	}
	take_reports(s, c);
	return c;
}

bool apus_dp_member_is_full(const struct apus_dp_member *m)
{
	const struct apus_budget *budget = m->reader->worker->config.budget;

	/* A reader without a length leaves a third of the budget to the other topics. */
	return apus_dp_member_count(m) >= m->quota ||
	       (m->nodes.chunk_bytes && budget && apus_dp_member_count(m) &&
		apus_budget_left(budget) < budget->limit_bytes / 3);
}

void apus_dp_member_report(struct apus_dp_member *m, struct apus_mono now)
{
	struct apus_dp_queued *c;

	/* Behind a backlog, each report would need a node. */
	const bool is_bounded = m->source.queue->backlog;

	while (m->unreported && !(is_bounded && apus_dp_member_is_full(m)) &&
	       (c = begin(m, m->unreported, now)))
		post(c);
	if (m->lost && !(is_bounded && apus_dp_member_is_full(m)) && (c = begin(m, nullptr, now))) {
		c->lost = m->lost;
		m->lost = 0;
		post(c);
	}
}

void apus_dp_member_match(struct apus_dp_reader_state *s, bool is_new, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;

	/* Other vendors may name an instance by the MD5 of its key, or leave its dispose to the reader. */
	s->events.keeps_instances = r->inbox.peers.peers[s->slot].disposes ||
				    (r->inbox.history.instances.options.hash_forms &&
				     !apus_wire_peer_is_apus(&s->peer));
	if (!is_new)
		return;
	apus_dp_match_owes_report(r->member, s);
	apus_dp_member_report(r->member, now);
}

void apus_dp_member_unmatch(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_member *m = s->reader->member;
	struct apus_dp_queued *c = s->events.farewell, unseen = {};

	apus_dp_member_pump(m, now);
	apus_dp_member_note_losses(m, s);
	if (!c) {
		take_reports(s, &unseen);
		m->lost += unseen.lost;
		return;
	}
	*c = (struct apus_dp_queued){.member = m, .received = now, .kinds = KIND(WRITER_GONE)};
	take_reports(s, c);
	s->events.farewell = nullptr;
	post(c);
}

/* ---- changes -------------------------------------------------------------------------------- */

/* Completes a node, and posts it. `slot` has the sample, or else the key. */
static void post_change(struct apus_dp_queued *c, const struct apus_dp_record *record,
			const struct apus_dp_marks *marks, bool has_data, struct apus_dp_slot *slot)
{
	c->slot = slot;
	c->sender = record->writer;
	c->identity = apus_dp_identity_of(&record->writer, record->seq, marks);
	if (marks && marks->related_seq && !apus_wire_is_original(marks->related_seq))
		c->related =
			(struct apus_sample_identity){marks->related_writer, marks->related_seq};
	c->deadline = apus_dp_inbox_deadline(&c->member->reader->inbox, marks);
	c->source_time = record->source_time;
	c->received = record->reception_time;
	c->kinds |= (has_data ? KIND(SAMPLE) : 0) |
		    (record->change & APUS_DP_DISPOSE ? KIND(DISPOSED) : 0) |
		    (record->change & APUS_DP_UNREGISTER ? KIND(UNREGISTERED) : 0);
	post(c);
}

/* The steps of admission that need no instance. Returns APUS_DP_STORED if the change goes on. */
static enum apus_dp_admit_result screen(const struct apus_dp_reader *r,
					const struct apus_dp_arrival *a, struct apus_mono now)
{
	const struct apus_dp_inbox *inbox = &r->inbox;

	if (!a->has_data && !a->key)
		return r->key_plan->max_bytes ? APUS_DP_MALFORMED : APUS_DP_STORED;
	if (!a->has_data)
		return inbox->key_filter && apus_dp_predicate_eval(inbox->key_filter, a->key,
								   a->key_bytes) == APUS_DP_REJECT
			       ? APUS_DP_IGNORED
			       : APUS_DP_STORED;
	if (inbox->filter && a->filter_word != APUS_DP_FILTER_PASSED)
		return a->filter_word == APUS_DP_FILTER_FAILED ? APUS_DP_MALFORMED
							       : APUS_DP_REJECTED_FILTER;
	return apus_mono_before(now, apus_dp_inbox_expiry(inbox, a, now)) ? APUS_DP_STORED
									  : APUS_DP_EXPIRED;
}

enum apus_dp_admit_result apus_dp_member_admit(struct apus_dp_reader_state *s,
					       const struct apus_dp_arrival *a,
					       struct apus_mono now, struct apus_dp_admission *out)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_inbox *inbox = &r->inbox;
	const struct apus_dp_record record =
		apus_dp_inbox_record(inbox, a, now, (struct apus_mono){INT64_MAX});
	struct apus_dp_arrival change = *a;
	struct apus_dp_queued *c = nullptr;
	struct apus_dp_slot *slot;

	*out = (struct apus_dp_admission){.result = screen(r, a, now)};
	if (a->change &&
	    (out->result == APUS_DP_REJECTED_FILTER || out->result == APUS_DP_EXPIRED)) {
		change.has_data = false; /* its dispose or unregister still counts */
		a = &change;
		out->result = screen(r, a, now);
	}
	if (out->result)
		return out->result;
	if (inbox->history.is_closed)
		return apus_dp_inbox_refuse(inbox, a, APUS_DP_REFUSED_SAMPLES, out);
	slot = a->has_data ? apus_dp_slot_of(a->slot_ref)
			   : apus_dp_slot_of_key(r, a->key, (uint32_t)a->key_bytes);
	if (slot && !(c = begin(r->member, s, now)) && !a->has_data)
		apus_dp_slot_release(r, slot);
	if (!c)
		return apus_dp_inbox_refuse(inbox, a, APUS_DP_REFUSED_SLOTS, out);
	post_change(c, &record, a->marks, a->has_data, slot);
	apus_dp_admit_renew(inbox, &inbox->peers.peers[s->slot], now);
	inbox->counters.available += a->has_data;
	out->keeps_slot = a->has_data;
	out->available = true;
	return a->has_data ? APUS_DP_STORED : APUS_DP_NOTICE;
}

/* The match that has brought an entry, or NULL if that has ended. */
static struct apus_dp_reader_state *sender_of(const struct apus_dp_reader *r,
					      const struct apus_dp_record *record)
{
	struct apus_dp_reader_state *s =
		record->match_slot < r->states_used ? r->states[record->match_slot] : nullptr;

	return s && s->match_id && apus_guid_equal(&s->guid, &record->writer) ? s : nullptr;
}

/* Posts a stored entry. Returns false without memory. */
static bool post_entry(struct apus_dp_member *m, const struct apus_dp_sample *e,
		       struct apus_mono now)
{
	struct apus_dp_reader *r = m->reader;
	struct apus_dp_history *h = &r->inbox.history;
	struct apus_dp_instance *i = apus_dp_history_instance(h, e);
	struct apus_dp_slot *slot =
		e->valid_data ? apus_dp_slot_of(e->record.slot_ref)
			      : apus_dp_slot_of_key(r, apus_dp_instances_key(&h->instances, i),
						    i->key_bytes);
	struct apus_dp_queued *c = slot ? begin(m, sender_of(r, &e->record), now) : nullptr;

	if (!c) {
		if (slot && !e->valid_data)
			apus_dp_slot_release(r, slot);
		return false;
	}
	if (e->valid_data) {
		slot->holders++;
		apus_dp_history_raise_floor(h, i, &e->record);
	}
	post_change(c, &e->record, &apus_dp_history_extra(h, e)->marks, e->valid_data, slot);
	return true;
}

void apus_dp_member_pump(struct apus_dp_member *m, struct apus_mono now)
{
	struct apus_dp_inbox *inbox = &m->reader->inbox;
	struct apus_dp_history *h = &inbox->history;

	for (uint32_t idx; !m->has_left && (idx = h->first) != APUS_DP_NONE;) {
		const struct apus_dp_sample *e = &h->entries[idx];
		/* The event of the match's end stands for all the instances that it leaves without a writer. */
		const bool is_departure =
			!e->valid_data && !e->record.seq && !(e->record.change & APUS_DP_DISPOSE);

		if (apus_dp_inbox_prunes(inbox, idx) || is_departure ||
		    !apus_mono_before(now, e->record.expires_at) || post_entry(m, e, now)) {
			apus_dp_history_remove(h, idx);
			continue;
		}
		apus_dp_source_wake(&m->source);
		return;
	}
}

void apus_dp_member_visit(const struct apus_dp_member *m, apus_dp_untaken_fn *visit, void *user)
{
	const struct apus_event_queue *q = m->source.queue;

	for (const struct apus_event *e = q->filling->events; e < q->next; e++)
		if (e->source == m->source.handle && e->kind <= APUS_EVENT_UNREGISTERED)
			visit(user, (struct apus_sample_identity){e->writer, e->seq},
			      (struct apus_wall){e->source_time_ns});
	for (const struct apus_dp_queued *c = q->backlog; c; c = c->next)
		if (c->member == m && c->kinds & CHANGES)
			visit(user, c->identity, c->source_time);
}
