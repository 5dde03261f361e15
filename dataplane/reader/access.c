/* SPDX-License-Identifier: Apache-2.0 */
/* The application's side of a reader: take, read and return, and the room that they make. */
#include "dataplane/reader/durable/resume.h"
#include "dataplane/reader/group.h"
#include "dataplane/reader/internal.h"

/* A stalled ring is drained again when the history has this much room, or a quarter of its size. */
#define ROOM_ENOUGH 32
/* Promises of room lapse after this time, because their writers may have nothing to send. */
#define PROMISE_NS (100 * APUS_NS_PER_MS)

/* ---- room ----------------------------------------------------------------------------------- */

/* Room for one sample at a time would cost a refusal for each take. An application that waits to
 * be told of samples does not come back by itself, so its rings are never spared. */
static bool spares_rings(const struct apus_dp_reader *r)
{
	const struct apus_dp_history *h = &r->inbox.history;
	const uint32_t enough = (uint32_t)apus_seq_min(h->options.max_samples / 4, ROOM_ENOUGH);

	return h->sample_count + h->withheld_count + enough > h->options.max_samples &&
	       h->first != APUS_DP_NONE && !r->worker->shm_dozing &&
	       !(r->watched.mask & APUS_STATUS_DATA_AVAILABLE);
}

static void promise(struct apus_dp_reader_state *s, int64_t places, struct apus_mono now)
{
	places = apus_dp_reader_shares(s->reader, now) ? apus_seq_max(places, 0) : 0;
	s->reader->promised += places - s->promised;
	s->promised = places;
	s->promised_end = s->net.window.next + places;
}

/* Gives a waiting writer its room. What it cannot fill at once is promised to it, or a nearer writer would take
 * that (scene reader/near-and-far). gathers: it is not told of little room. Returns true if it still waits. */
static bool serve(struct apus_dp_reader_state *s, bool spare, bool gathers, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_writer *local = s->local ? apus_dp_worker_writer(r->worker, s->eid) : NULL;
	const bool lacks = apus_dp_window_has_missing(&s->net.window);

	r->any_refused = false;
	if (local) {
		r->worker->upcalls->retry_local(local, now);
	} else if (s->shm && s->shm->is_stalled) {
		promise(s, spare ? apus_dp_reader_room_for(s, now) : 0, now);
		if (spare)
			return r->shm_spared = true;
		s->shm->is_stalled = false;
		apus_dp_shm_drain(s, now);
		if (!s->shm->is_stalled)
			apus_dp_shm_in_resume(r->worker, s->shm);
	} else if (s->reliable && (lacks || s->net.reports.is_full)) {
		if (apus_dp_room_limits(s)) {
			const uint32_t room = apus_dp_reader_room_for(s, now);

			promise(s, room, now);
			if (gathers && apus_dp_reader_is_little(r, room) &&
			    (!lacks || apus_dp_reader_shares(r, now)))
				return true;
		}
		apus_dp_reader_send_ack(s, now);
	}
	return r->any_refused;
}

/* The writers get room in turns, whatever their route. A turn ends when the writer has got more than a little,
 * or when the promises lapse (scene reader/room-in-turns). */
void apus_dp_reader_ask_again(struct apus_dp_reader *reader, bool more, struct apus_mono now)
{
	const bool lapses = reader->match_count > 1 && reader->inbox.history.options.keep_all &&
			    !apus_dp_reader_shares(reader, now);
	const bool spare = more && !lapses && spares_rings(reader);
	bool waits = false;

	if (!reader->any_refused || (spare && reader->shm_spared && reader->match_count == 1))
		return;
	reader->shm_spared = false;
	APUS_DP_EACH_WRITER (s, reader)
		promise(s, apus_seq_min(s->promised_end - s->net.window.next, s->promised), now);
	if (lapses)
		reader->promised_until = apus_mono_add(now, PROMISE_NS);
	for (uint32_t i = reader->turn, end = i + reader->match_count; i < end; i++) {
		int64_t got = apus_dp_reader_room(reader) - reader->promised;

		waits |= serve(reader->matches[i % reader->match_count], spare, !lapses, now);
		got -= apus_dp_reader_room(reader) - reader->promised;
		if (got <= 0)
			continue;
		reader->dealt += (uint32_t)got;
		if (lapses || !apus_dp_reader_is_little(reader, reader->dealt))
			reader->dealt = 0;
		reader->turn = i % reader->match_count + !reader->dealt;
	}
	reader->any_refused = waits;
	if (reader->config.subscriber)
		apus_dp_order_release(reader->config.subscriber, now);
}

/* Does what time alone has done. No take makes room by removing samples that have expired. */
static inline void catch_up(struct apus_dp_reader *r, struct apus_mono now)
{
	if (APUS_UNLIKELY(apus_dp_inbox_is_behind(&r->inbox, now)))
		apus_dp_reader_expire(r, now);
	if (APUS_UNLIKELY(r->inbox.history.purges)) {
		apus_dp_history_purge(&r->inbox.history, now);
		apus_dp_reader_plan_sweep(r, now);
	}
	if (APUS_UNLIKELY(r->any_refused) && apus_dp_history_shed(&r->inbox.history, now))
		apus_dp_reader_ask_again(r, false, now);
}

/* ---- selecting ------------------------------------------------------------------------------ */

/* A select of the history, with the conditions that only the reader understands. */
struct selection {
	struct apus_dp_select select;
	const struct apus_dp_history *history;
	const struct apus_select *related;     /* with a related writer, or NULL */
	const struct apus_dp_predicate *query; /* or NULL */
};

static bool matches(void *context, const struct apus_dp_sample *e)
{
	const struct selection *s = context;
	const struct apus_dp_marks *m = &apus_dp_history_extra(s->history, e)->marks;
	const struct apus_dp_slot *slot = apus_dp_slot_of(e->record.slot_ref);

	if (s->related && (!m->related_seq || apus_wire_is_original(m->related_seq) ||
			   !apus_guid_equal(&m->related_writer, s->related->related_writer) ||
			   (s->related->related_seq && s->related->related_seq != m->related_seq)))
		return false;
	return !s->query || (e->valid_data && apus_dp_predicate_eval(s->query, slot->payload,
								     slot->bytes) == APUS_DP_PASS);
}

static const struct apus_dp_select *select_of(const struct apus_dp_reader *r,
					      const struct apus_select *select,
					      const struct apus_dp_predicate *query,
					      struct selection *s)
{
	*s = (struct selection){.history = &r->inbox.history, .query = query};
	if (select) {
		s->select = (struct apus_dp_select){.instance_states = select->instance_states,
						    .sample_states = select->sample_states,
						    .view_states = select->view_states,
						    .instance = select->instance,
						    .next_instance = select->next_instance};
		s->related = select->related_writer ? select : NULL;
	}
	if (r->config.subscriber)
		s->select.stamp_max = r->config.subscriber->frozen;
	if (s->related || query) {
		s->select.match = matches;
		s->select.match_context = s;
	}
	return &s->select;
}

/* Lists the entries that an access would return, in the `reserved` fields. Returns their number. */
static uint32_t preview(struct apus_dp_history *h, const struct apus_dp_select *select,
			struct apus_mono now, struct apus_sample *list, uint32_t max)
{
	struct apus_dp_walk walk = apus_dp_walk_begin(h, select, false, now);
	uint32_t count = 0, idx;

	while (count < max && (idx = apus_dp_walk_next(h, &walk)) != APUS_DP_NONE) {
		apus_dp_history_instance(h, &h->entries[idx])->selected = 1;
		list[count++].reserved = idx;
	}
	for (uint32_t n = 0; n < count; n++)
		apus_dp_history_instance(h, &h->entries[list[n].reserved])->selected = 0;
	return count;
}

/* During a sweep: makes current what an access would return. Returns how many entries the access may
 * return. That is less than `max` only if it `may_be_short` and a slice has not sufficed. */
static APUS_NOINLINE uint32_t refresh(struct apus_dp_reader *r, const struct apus_dp_select *select,
				      bool may_be_short, struct apus_mono now,
				      struct apus_sample *scratch, uint32_t max)
{
	struct apus_dp_inbox *inbox = &r->inbox;
	uint32_t count, current, steps = 0;

	if (select)
		(void)apus_dp_inbox_current(
			inbox, apus_dp_instances_get(&inbox->history.instances, select->instance));
	if (!preview(&inbox->history, select, now, scratch, 1))
		apus_dp_inbox_sweep(inbox);
	for (;; steps += count) {
		count = preview(&inbox->history, select, now, scratch, max);
		for (current = 0; current < count; current++)
			if (!apus_dp_inbox_is_current(inbox, scratch[current].reserved))
				break;
		if (current == count || (may_be_short && steps >= apus_dp_inbox_slice(inbox)))
			break;
		for (uint32_t n = current; n < count; n++)
			apus_dp_inbox_refresh_entry(inbox, scratch[n].reserved);
		if (steps >=
		    APUS_DP_SLICE) /* a round that finds one stale entry must achieve more */
			apus_dp_inbox_sweep(inbox);
	}
	apus_dp_reader_note_flips(r);
	return current == count ? max : current;
}

bool apus_dp_reader_has(struct apus_dp_reader *reader, const struct apus_select *select,
			const struct apus_dp_predicate *query, struct apus_mono now)
{
	struct apus_dp_walk walk;
	struct selection s;

	if (reader->config.sink)
		return false;
	catch_up(reader, now);
	select_of(reader, select, query, &s);
	if (apus_dp_inbox_is_sweeping(&reader->inbox))
		(void)refresh(reader, &s.select, true, now, &(struct apus_sample){0}, 1);
	walk = apus_dp_walk_begin(&reader->inbox.history, &s.select, false, now);
	return apus_dp_walk_next(&reader->inbox.history, &walk) != APUS_DP_NONE;
}

bool apus_dp_reader_available(struct apus_dp_reader *reader, struct apus_mono now)
{
	if (apus_dp_reader_has(reader, NULL, NULL, now))
		return true;
	apus_dp_reader_lower_event(reader); /* what raised it has expired or was pruned */
	return false;
}

int apus_dp_reader_fd(struct apus_dp_reader *reader, struct apus_mono now)
{
	if (!reader->event_wanted && apus_dp_reader_watch_fd(reader, now) < 0)
		return APUS_EIO;
	reader->event_wanted = true;
	if (apus_dp_reader_available(reader, now))
		apus_dp_reader_raise_event(reader);
	return reader->event_fd;
}

void apus_dp_group_thaw(struct apus_dp_subscriber *g, struct apus_mono now)
{
	g->frozen = 0;
	for (struct apus_dp_reader *r = g->first; r; r = r->group_next) {
		r->listed_count = 0;
		if (apus_dp_reader_available(r, now))
			apus_dp_reader_raise(r);
	}
}

/* ---- lending -------------------------------------------------------------------------------- */

/* The key-only payload of an entry without data. NULL without memory. */
static APUS_NOINLINE struct apus_dp_slot *key_payload(struct apus_dp_reader *r,
						      const struct apus_dp_instance *i)
{
	uint32_t room = 4 + 2 * i->key_bytes + 8 * r->plan->leaf_count; /* see key.h */
	struct apus_dp_slot *slot;
	int bytes;

	if (r->pool.fixed_bytes && room > r->pool.fixed_bytes)
		room = r->pool.fixed_bytes;
	slot = apus_dp_slot_new(r, room);
	if (!slot)
		return NULL;
	bytes = apus_wire_key_payload(
		r->plan, apus_dp_instances_key(&r->inbox.history.instances, i), i->key_bytes,
		r->config.representation, apus_dp_slot_room(slot), room);
	slot->bytes = (uint32_t)bytes;
	if (bytes > 0)
		return slot;
	apus_dp_slot_release(r, slot);
	return NULL;
}

#define SAME_PLACE(in_info, in_record) \
	(offsetof(struct apus_sample_info, in_info) == offsetof(struct apus_dp_record, in_record))
_Static_assert(SAME_PLACE(writer, writer) && SAME_PLACE(seq, seq) &&
		       SAME_PLACE(source_time_ns, source_time) &&
		       SAME_PLACE(reception_time_ns, reception_time),
	       "a record begins as a sample's info does");

/* Describes an entry, apart from its ranks and its view state. */
static APUS_ALWAYS_INLINE void describe(const struct apus_dp_history *h,
					const struct apus_dp_sample *e, apus_instance handle,
					uint8_t state, struct apus_sample_info *restrict info)
{
	apus_dp_info_clear(info);
	memcpy(info, &e->record, offsetof(struct apus_sample_info, instance));
	info->instance = handle;
	info->instance_state = state;
	info->valid_data = e->valid_data;
	info->read_before = e->read;
	info->filter_generation = e->record.filter_generation;
	if (APUS_UNLIKELY(e->has_extra)) {
		const struct apus_dp_sample_extra *extra = apus_dp_history_extra(h, e);

		info->disposed_generation_count = extra->generations.disposed;
		info->no_writers_generation_count = extra->generations.no_writers;
		apus_dp_marks_show(&extra->marks, info);
	}
}

/* Describes and pins an entry of a walk. Returns true if the walk has yet to finish the entry. Until then
 * sample_rank is its index + 1. */
static APUS_ALWAYS_INLINE bool pick(struct apus_dp_history *h, struct apus_dp_walk *walk,
				    uint32_t idx, struct apus_sample_info *restrict info)
{
	const struct apus_dp_sample *e = &h->entries[idx];
	struct apus_dp_instance *i = apus_dp_history_instance(h, e);
	const bool is_unfinished = apus_dp_walk_lend(h, walk, i, idx);

	describe(h, e, apus_dp_history_handle(i), i->state, info);
	if (is_unfinished) {
		info->view_new = i->view_new;
		info->sample_rank = (int32_t)idx + 1;
	}
	return is_unfinished;
}

/* The same with a loan. */
static APUS_ALWAYS_INLINE bool lend(struct apus_dp_reader *r, struct apus_dp_walk *walk,
				    uint32_t idx, struct apus_sample *restrict out)
{
	struct apus_dp_history *h = &r->inbox.history;
	const struct apus_dp_sample *e = &h->entries[idx];
	struct apus_dp_slot *slot = apus_dp_slot_of(e->record.slot_ref);
	const bool is_unfinished = pick(h, walk, idx, &out->info);

	if (APUS_UNLIKELY(!e->valid_data))
		slot = key_payload(r, apus_dp_history_instance(h, e));
	else if (!walk->take)
		slot->holders++;
	apus_dp_loan_open(r, slot, e->instance_idx, out);
	return is_unfinished;
}

/* Ends an access that has loaned `count` entries. is_exhausted: it has searched for more in vain. */
static APUS_ALWAYS_INLINE void conclude(struct apus_dp_reader *r, bool take, uint32_t count,
					bool is_exhausted, struct apus_mono now)
{
	struct apus_dp_history *h = &r->inbox.history;

	if (APUS_INVARIANTS)
		apus_dp_history_check(h);
	if (APUS_UNLIKELY(r->event_raised) && is_exhausted)
		apus_dp_reader_lower_event(r);
	if (take && count)
		r->has_taken = true;
	if (APUS_UNLIKELY(r->any_refused) && take &&
	    (count || r->shm_spared || h->first == APUS_DP_NONE))
		apus_dp_reader_ask_again(r, count && !is_exhausted, now);
}

/* Walks the history. `out` has `count` samples already, which are of other instances. */
static APUS_ALWAYS_INLINE int access_history(struct apus_dp_reader *r,
					     const struct apus_dp_select *select, bool take,
					     struct apus_mono now, struct apus_sample *out,
					     uint32_t count, uint32_t max)
{
	struct apus_dp_history *h = &r->inbox.history;
	const uint32_t first = count;
	struct apus_dp_walk walk;
	bool is_exhausted = false;
	uint32_t unfinished = 0, idx;

	if (apus_dp_inbox_is_sweeping(&r->inbox))
		max = refresh(r, select, take && !select, now, out, max);
	walk = apus_dp_walk_begin(h, select, take, now);
	while (count < max && apus_dp_loan_reserve(r)) {
		idx = apus_dp_walk_next(h, &walk);
		if (idx == APUS_DP_NONE) {
			is_exhausted = true;
			break;
		}
		unfinished += lend(r, &walk, idx, &out[count++]);
	}
	for (out += first; unfinished; out++) {
		if (out->info.sample_rank == 0)
			continue;
		unfinished--;
		apus_dp_walk_finish(h, &walk, (uint32_t)out->info.sample_rank - 1, &out->info);
	}
	conclude(r, take, count, is_exhausted, now);
	return count || is_exhausted || max == 0 ? (int)count : APUS_ELIMIT;
}

/* A sample of another reader of the group may be next (DDS 1.4 §2.2.2.5.3.8). */
static bool takes_singly(const struct apus_dp_reader *r)
{
	return apus_dp_subscriber_is_ordered(r->config.subscriber);
}

static APUS_NOINLINE int access_selected(struct apus_dp_reader *r, const struct apus_select *select,
					 const struct apus_dp_predicate *query, bool take,
					 struct apus_mono now, struct apus_sample *out,
					 uint32_t max)
{
	struct selection s;
	int count;

	select_of(r, select, query, &s);
	if (r->listed_count)
		apus_dp_group_follow_list(r, &s.select);
	count = access_history(r, &s.select, take, now, out, 0, takes_singly(r) ? 1 : max);
	r->listed_next += count >= 0 && r->listed_next < r->listed_count;
	return count;
}

/* ---- taking everything ---------------------------------------------------------------------- */

/* True if a take needs only to unlink the oldest `count` entries of the instance, and to count them down. */
static APUS_ALWAYS_INLINE bool is_plain_run(const struct apus_dp_history *h,
					    const struct apus_dp_instance *i, uint32_t count,
					    struct apus_mono now)
{
	if (APUS_UNLIKELY(i->state != APUS_STATE_ALIVE || i->is_reborn || i->view_new))
		return false;
	if (APUS_UNLIKELY(h->any_expires))
		for (uint32_t idx = i->first; count--; idx = h->entries[idx].instance_next)
			if (now.ns >= h->entries[idx].record.expires_at.ns)
				return false;
	return true;
}

/* True if a take of everything may do without a walk. */
static APUS_ALWAYS_INLINE bool needs_no_walk(const struct apus_dp_reader *r)
{
	const struct apus_dp_history *h = &r->inbox.history;

	return APUS_LIKELY(!h->is_indexed && !h->options.by_source &&
			   (h->options.by_instance || h->instances.keys.count <= 1) &&
			   !apus_dp_inbox_is_sweeping(&r->inbox));
}

/* Takes an entry out of the list of all entries, and frees it. Returns the next entry of its instance. */
static APUS_ALWAYS_INLINE uint32_t pop(struct apus_dp_history *h, struct apus_dp_sample *all,
				       uint32_t idx)
{
	struct apus_dp_sample *e = &all[idx];
	const uint32_t prev = e->prev, next = e->next;

	*(APUS_LIKELY(prev == APUS_DP_NONE) ? &h->first : &all[prev].next) = next;
	*(next == APUS_DP_NONE ? &h->last : &all[next].prev) = prev;
	apus_dp_history_free_entry(h, e, idx);
	return e->instance_next;
}

/* Follows the popping of an instance's oldest `count` entries. `idx` is the next one. */
static APUS_ALWAYS_INLINE void end_pops(struct apus_dp_sample *all, struct apus_dp_instance *i,
					uint32_t idx, uint32_t count)
{
	i->sample_count -= count;
	i->first = idx;
	*(idx == APUS_DP_NONE ? &i->last : &all[idx].instance_prev) = APUS_DP_NONE;
}

/* Takes the oldest instances, each as one run, until one needs the walk. Returns the number of samples.
 * `max` loans are reserved. */
static APUS_ALWAYS_INLINE uint32_t take_runs(struct apus_dp_reader *r, struct apus_mono now,
					     struct apus_sample *restrict out, uint32_t max)
{
	struct apus_dp_history *h = &r->inbox.history;
	struct apus_dp_sample *const all = h->entries;
	uint32_t left = max;

	while (left) {
		uint32_t idx = h->first;
		struct apus_dp_instance *i = apus_dp_history_instance(h, &all[idx]);
		const uint32_t count = max > 1 && i->sample_count < left ? i->sample_count : left;
		const apus_instance handle = apus_dp_history_handle(i);
		uint32_t rank = count;

		if (!is_plain_run(h, i, count, now))
			break;
		left -= count;
		i->pins += count;
		do {
			const struct apus_dp_sample *e = &all[idx];

			describe(h, e, handle, APUS_STATE_ALIVE, &out->info);
			out->info.sample_rank = (int32_t)--rank;
			apus_dp_loan_open(r, apus_dp_slot_of(e->record.slot_ref), e->instance_idx,
					  out++);
			idx = pop(h, all, idx);
		} while (rank);
		end_pops(all, i, idx, count);
	}
	h->sample_count -= max - left;
	h->loan_count += max - left;
	return max - left;
}

static APUS_NOINLINE int take_rest(struct apus_dp_reader *r, struct apus_mono now,
				   struct apus_sample *out, uint32_t count, uint32_t max)
{
	return access_history(r, NULL, true, now, out, count, max);
}

int apus_dp_reader_take(struct apus_dp_reader *r, struct apus_mono now,
			struct apus_sample *samples_out, uint32_t max)
{
	struct apus_dp_history *h = &r->inbox.history;
	uint32_t count;

	if (APUS_UNLIKELY(r->config.sink))
		return 0;
	catch_up(r, now);
	if (APUS_UNLIKELY(r->config.subscriber))
		return access_selected(r, NULL, NULL, true, now, samples_out, max);
	count = h->sample_count < max ? h->sample_count : max;
	if (APUS_UNLIKELY(count == 0 || count > r->loans_used - h->loan_count || !needs_no_walk(r)))
		return take_rest(r, now, samples_out, 0, max);
	apus_dp_history_tick(h, now);
	count = count == 1 ? take_runs(r, now, samples_out, 1)
			   : take_runs(r, now, samples_out, count);
	if (APUS_UNLIKELY(count < max && h->first != APUS_DP_NONE))
		return take_rest(r, now, samples_out, count, max);
	conclude(r, true, count, count < max, now);
	return (int)count;
}

int apus_dp_reader_access_where(struct apus_dp_reader *reader, const struct apus_select *select,
				const struct apus_dp_predicate *query, bool take,
				struct apus_mono now, struct apus_sample *samples_out, uint32_t max)
{
	if (take && !select && !query)
		return apus_dp_reader_take(reader, now, samples_out, max);
	if (reader->config.sink)
		return 0;
	catch_up(reader, now);
	return access_selected(reader, select, query, take, now, samples_out, max);
}

/* ---- taking values -------------------------------------------------------------------------- */

/* Takes up to `count` of the oldest entries of an instance that needs no walk. Returns how many. */
static APUS_ALWAYS_INLINE uint32_t decode_run(struct apus_dp_reader *r, struct apus_dp_instance *i,
					      uint32_t count, struct apus_dp_values *restrict v)
{
	struct apus_dp_history *h = &r->inbox.history;
	struct apus_sample_info *infos = v->infos ? v->infos + v->count : NULL;
	struct apus_dp_sample *const all = h->entries;
	const size_t size = v->type->size_bytes;
	uint32_t idx = i->first, n = 0;

	for (uint8_t *value = v->next; n < count; n++, value += size) {
		struct apus_dp_slot *slot = apus_dp_slot_of(all[idx].record.slot_ref);

		if (APUS_UNLIKELY(!apus_dp_values_decode(v, slot->payload, slot->bytes, value)))
			break;
		if (infos)
			describe(h, &all[idx], apus_dp_history_handle(i), APUS_STATE_ALIVE,
				 &infos[n]);
		apus_dp_slot_release(r, slot);
		idx = pop(h, all, idx);
	}
	end_pops(all, i, idx, n);
	h->sample_count -= n;
	for (uint32_t k = 0; infos && k < n; k++)
		infos[k].sample_rank = (int32_t)(n - 1 - k);
	apus_dp_values_advance(v, n);
	return n;
}

/* As take_runs(). Returns false if the take is over. */
static bool decode_runs(struct apus_dp_reader *r, struct apus_mono now, struct apus_dp_values *v)
{
	struct apus_dp_history *h = &r->inbox.history;

	apus_dp_history_tick(h, now);
	while (v->count < v->max && h->first != APUS_DP_NONE) {
		struct apus_dp_instance *i = apus_dp_history_instance(h, &h->entries[h->first]);
		const uint32_t left = v->max - v->count,
			       count = i->sample_count < left ? i->sample_count : left;

		if (!count || !is_plain_run(h, i, count, now))
			return true;
		if (decode_run(r, i, count, v) < count)
			return false;
	}
	return false;
}

/* Decodes the sample of an entry, or its key if it has no data. */
static bool decode_entry(struct apus_dp_reader *r, const struct apus_dp_sample *e,
			 struct apus_dp_values *v)
{
	struct apus_dp_slot *slot = apus_dp_slot_of(e->record.slot_ref);
	bool is_decoded;

	if (APUS_LIKELY(e->valid_data))
		return apus_dp_values_decode(v, slot->payload, slot->bytes, v->next);
	slot = key_payload(r, apus_dp_history_instance(&r->inbox.history, e));
	v->has_failed = !slot;
	if (!slot)
		return false;
	is_decoded = apus_dp_values_decode_any(v, slot->payload, slot->bytes, true, v->next);
	apus_dp_slot_release(r, slot);
	return is_decoded;
}

static void finish_value(struct apus_dp_history *h, const struct apus_dp_walk *walk,
			 struct apus_sample_info *info)
{
	const uint32_t idx = (uint32_t)info->sample_rank - 1;

	apus_dp_walk_finish(h, walk, idx, info);
	apus_dp_history_unpin(h, apus_dp_history_instance(h, &h->entries[idx]));
}

/* As access_history(). Without infos there are no ranks, so each entry is finished at once. */
static APUS_NOINLINE bool decode_walk(struct apus_dp_reader *r, struct apus_mono now,
				      struct apus_dp_values *v)
{
	enum { PREVIEW = 64 };
	struct apus_dp_history *h = &r->inbox.history;
	const struct apus_dp_select *select = NULL;
	const uint32_t first = v->count;
	uint32_t max = takes_singly(r) ? 1 : v->max - first, idx = 0;
	struct apus_sample scratch[PREVIEW];
	struct apus_dp_walk walk;
	struct selection s;

	if (r->config.subscriber)
		select = select_of(r, NULL, NULL, &s);
	if (r->listed_count)
		apus_dp_group_follow_list(r, &s.select);
	if (apus_dp_inbox_is_sweeping(&r->inbox))
		max = refresh(r, select, !select, now, scratch, max < PREVIEW ? max : PREVIEW);
	walk = apus_dp_walk_begin(h, select, true, now);
	while (v->count - first < max && (idx = apus_dp_walk_next(h, &walk)) != APUS_DP_NONE &&
	       decode_entry(r, &h->entries[idx], v)) {
		struct apus_sample_info *info = v->infos ? &v->infos[v->count] : &scratch->info;
		const struct apus_dp_sample *e = &h->entries[idx];

		if (!pick(h, &walk, idx, info))
			apus_dp_history_unpin(h, apus_dp_history_instance(h, e));
		else if (!v->infos)
			finish_value(h, &walk, info);
		if (e->valid_data)
			apus_dp_slot_release(r, apus_dp_slot_of(e->record.slot_ref));
		apus_dp_values_advance(v, 1);
	}
	for (uint32_t k = first; v->infos && k < v->count; k++)
		if (v->infos[k].sample_rank)
			finish_value(h, &walk, &v->infos[k]);
	r->listed_next += !v->has_failed && r->listed_next < r->listed_count;
	return idx == APUS_DP_NONE;
}

void apus_dp_reader_take_values(struct apus_dp_reader *r, struct apus_mono now,
				struct apus_dp_values *v)
{
	const struct apus_dp_history *h = &r->inbox.history;
	bool is_exhausted;

	if (APUS_UNLIKELY(r->config.sink))
		return;
	catch_up(r, now);
	if (APUS_UNLIKELY(r->config.subscriber || !needs_no_walk(r)) || decode_runs(r, now, v))
		is_exhausted = v->count < v->max && decode_walk(r, now, v);
	else
		is_exhausted = v->count < v->max && h->first == APUS_DP_NONE;
	/* The samples of the one instance may have come in several parts. */
	for (uint32_t k = 0; v->infos && !r->plan->max_bytes && k < v->count; k++)
		v->infos[k].sample_rank = (int32_t)(v->count - 1 - k);
	conclude(r, true, v->count, is_exhausted, now);
}
