/* SPDX-License-Identifier: Apache-2.0 */
/* The general path of a take or read, which walks the history; see take.h. */
#include "dataplane/reader/group.h"
#include "dataplane/reader/take/take.h"

/* During a sweep, a take of values returns at most so many samples. */
#define PREVIEW_MAX 64

/* Does what time alone has done. No take makes room by removing samples that have expired. */
static inline void catch_up(struct apus_dp_reader *r, struct apus_mono now)
{
	if (APUS_UNLIKELY(apus_dp_inbox_is_behind(&r->inbox, now)))
		apus_dp_reader_expire(r, now);
	if (APUS_UNLIKELY(r->inbox.history.purges)) {
		apus_dp_history_purge(&r->inbox.history, now);
		apus_dp_reader_schedule_sweep(r, now);
	}
	if (APUS_UNLIKELY(r->room.any_refused) && apus_dp_history_shed(&r->inbox.history, now))
		apus_dp_reader_ask_again(r, false, now);
}

/* ---- selecting ------------------------------------------------------------------------------ */

/* A select of the history, with the conditions that only the reader understands. */
struct selection {
	struct apus_dp_select select;
	const struct apus_dp_history *history;
	const struct apus_dp_predicate *query; /* or NULL */
};

static bool matches(void *context, const struct apus_dp_sample *e)
{
	const struct selection *s = context;
	const struct apus_dp_marks *m = &apus_dp_history_extra(s->history, e)->marks;
	const struct apus_dp_slot *slot = apus_dp_slot_of(e->record.slot_ref);

	if (s->select.related_writer &&
	    (!m->related_seq || apus_wire_is_original(m->related_seq) ||
	     !apus_guid_equal(&m->related_writer, s->select.related_writer) ||
	     (s->select.related_seq && s->select.related_seq != m->related_seq)))
		return false;
	return !s->query || (e->valid_data && apus_dp_predicate_eval(s->query, slot->payload,
								     slot->bytes) == APUS_DP_PASS);
}

static const struct apus_dp_select *select_of(const struct apus_dp_reader *r,
					      const struct apus_select *select,
					      struct apus_dp_query *query, struct selection *s)
{
	*s = (struct selection){.history = &r->inbox.history,
				.query = query ? query->predicate : NULL};
	if (select) {
		s->select = (struct apus_dp_select){.instance_states = select->instance_states,
						    .sample_states = select->sample_states,
						    .view_states = select->view_states,
						    .instance = select->instance,
						    .next_instance = select->next_instance,
						    .related_writer = select->related_writer,
						    .related_seq = select->related_seq};
	}
	if (r->config.subscriber)
		s->select.stamp_max = r->config.subscriber->frozen;
	if (s->select.related_writer || query) {
		s->select.match = matches;
		s->select.match_context = s;
		s->select.bookmark = query ? &query->bookmark : NULL;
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
			struct apus_dp_query *query, struct apus_mono now)
{
	struct apus_dp_walk walk;
	struct selection s;

	if (reader->config.sink || reader->events.is_alerted)
		return reader->events.is_alerted;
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
	if (!reader->events.is_wanted && apus_dp_reader_watch_fd(reader, now) < 0)
		return APUS_EIO;
	reader->events.is_wanted = true;
	if (apus_dp_reader_available(reader, now))
		apus_dp_reader_raise_event(reader);
	return reader->events.fd;
}

void apus_dp_group_thaw(struct apus_dp_subscriber *g, struct apus_mono now)
{
	const uint64_t frozen = g->frozen;

	g->frozen = 0;
	if (APUS_INVARIANTS)
		apus_dp_roster_check(g);
	for (struct apus_dp_reader *r = g->roster.active, *next; r; r = next) {
		next = r->group.roster_next;
		r->group.listed_count = 0;
		if (frozen)
			apus_dp_index_report_after(&r->inbox.history, frozen);
		if (apus_dp_reader_available(r, now))
			apus_dp_reader_raise(r);
		else
			apus_dp_roster_review(r, false);
	}
}

/* ---- the walk ------------------------------------------------------------------------------- */

/* The key-only payload of an entry without data. NULL without memory. */
static APUS_NOINLINE struct apus_dp_slot *key_payload(struct apus_dp_reader *r,
						      const struct apus_dp_instance *i)
{
	return apus_dp_slot_of_key(r, apus_dp_instances_key(&r->inbox.history.instances, i),
				   i->key_bytes);
}

#define SAME_PLACE(in_info, in_record) \
	(offsetof(struct apus_sample_info, in_info) == offsetof(struct apus_dp_record, in_record))
static_assert(SAME_PLACE(writer, writer) && SAME_PLACE(seq, seq) &&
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

/* Emits an entry of a walk, and describes it. Returns true if the walk has yet to finish the entry; until then its
 * sample_rank is its index + 1. The take's count stays if the entry does not become a value. */
static APUS_ALWAYS_INLINE bool emit(struct apus_dp_reader *r, struct apus_dp_walk *walk,
				    uint32_t idx, struct apus_dp_take *take, bool is_loan,
				    struct apus_sample_info *restrict info)
{
	struct apus_dp_history *h = &r->inbox.history;
	const struct apus_dp_sample *e = &h->entries[idx];
	struct apus_dp_instance *i = apus_dp_history_instance(h, e);
	struct apus_dp_slot *slot = APUS_LIKELY(e->valid_data) ? apus_dp_slot_of(e->record.slot_ref)
							       : key_payload(r, i);

	if (!walk->take && e->valid_data)
		slot->holders++;
	take->has_failed = !slot && !is_loan;
	if (take->has_failed || !apus_dp_take_emit(r, take, take->count, is_loan, slot,
						   !e->valid_data, e->instance_idx)) {
		if (slot && !e->valid_data)
			apus_dp_slot_release(r, slot);
		return false;
	}
	take->count++;
	describe(h, e, apus_dp_history_handle(i), apus_dp_history_state_of(h, e), info);
	if (!apus_dp_walk_lend(h, walk, i, idx)) {
		if (!is_loan)
			apus_dp_history_unref(h, i);
		return false;
	}
	info->view_new = i->view_new;
	info->sample_rank = (int32_t)idx + 1;
	return true;
}

static APUS_ALWAYS_INLINE void finish(struct apus_dp_reader *r, const struct apus_dp_walk *walk,
				      bool is_loan, struct apus_sample_info *info)
{
	struct apus_dp_history *h = &r->inbox.history;
	const uint32_t idx = (uint32_t)info->sample_rank - 1;
	struct apus_dp_instance *i = apus_dp_history_instance(h, &h->entries[idx]);

	/* The samples that a take leaves are no longer new, which may make a condition true. */
	if (APUS_UNLIKELY(i->view_new) && walk->take && i->first != APUS_DP_NONE)
		apus_dp_watched_tell(&r->watched, APUS_STATUS_DATA_AVAILABLE);
	apus_dp_walk_finish(h, walk, idx, info);
	if (!is_loan)
		apus_dp_history_unref(h, i);
}

/* Adds up to `max` selected entries to the results, whose earlier samples need none of them grouped. Returns true if
 * the history has no more. */
static APUS_ALWAYS_INLINE bool walk_history(struct apus_dp_reader *r,
					    const struct apus_dp_select *select, bool removes,
					    struct apus_dp_take *take, uint32_t max, bool is_loan,
					    struct apus_mono now)
{
	struct apus_dp_history *h = &r->inbox.history;
	struct apus_sample scratch[PREVIEW_MAX];
	uint32_t first = take->count, unfinished = 0, idx = 0;
	struct apus_dp_walk walk;

	if (apus_dp_inbox_is_sweeping(&r->inbox))
		max = refresh(r, select, removes && !select, now,
			      is_loan ? take->loans + first : scratch,
			      is_loan || max < PREVIEW_MAX ? max : PREVIEW_MAX);
	walk = apus_dp_walk_begin(h, select, removes, now);
	for (uint32_t n = first; n - first < max && n == take->count; n++) {
		struct apus_sample_info *info = apus_dp_take_info(take, n, is_loan);

		take->has_failed = is_loan && !apus_dp_loan_reserve(r);
		if (take->has_failed || (idx = apus_dp_walk_next(h, &walk)) == APUS_DP_NONE)
			break;
		if (info)
			unfinished += emit(r, &walk, idx, take, is_loan, info);
		else if (emit(r, &walk, idx, take, is_loan, &scratch->info)) /* it needs no ranks */
			finish(r, &walk, is_loan, &scratch->info);
	}
	for (; unfinished; first++) {
		struct apus_sample_info *info = apus_dp_take_info(take, first, is_loan);

		if (info->sample_rank) {
			unfinished--;
			finish(r, &walk, is_loan, info);
		}
	}
	return idx == APUS_DP_NONE;
}

/* Fills the rest of the results from the samples that are selected. Returns as walk_history(). */
static APUS_NOINLINE bool walk_selected(struct apus_dp_reader *r, const struct apus_select *select,
					struct apus_dp_query *query, bool removes,
					struct apus_dp_take *take, struct apus_mono now)
{
	/* A sample of another reader of the group may be next (DDS 1.4 §2.2.2.5.3.8). */
	const uint32_t max =
		apus_dp_subscriber_is_ordered(r->config.subscriber) ? 1 : take->max - take->count;
	const struct apus_dp_select *selected = NULL;
	struct selection s;
	bool is_exhausted;

	if (select || query || !removes || r->config.subscriber)
		selected = select_of(r, select, query, &s);
	if (r->group.listed_count)
		apus_dp_group_follow_list(r, &s.select);
	is_exhausted = take->loans ? walk_history(r, selected, removes, take, max, true, now)
				   : walk_history(r, selected, removes, take, max, false, now);
	r->group.listed_next += !take->has_failed && r->group.listed_next < r->group.listed_count;
	return is_exhausted;
}

/* ---- the walk's short cut, for a take without conditions ------------------------------------ */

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

	return APUS_LIKELY(!r->plan.needs_walk && !h->is_indexed &&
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

/* Takes the oldest instances, each as one run, and at most `max` samples. It stops at an instance that needs the walk.
 * Returns false if a sample has not become a value. */
static APUS_ALWAYS_INLINE bool take_runs(struct apus_dp_reader *r, struct apus_dp_take *take,
					 uint32_t max, bool is_loan, struct apus_mono now)
{
	struct apus_dp_history *h = &r->inbox.history;
	struct apus_dp_sample *const all = h->entries;

	for (uint32_t left = max; left;) {
		uint32_t idx = h->first, n = 0;
		struct apus_dp_instance *i = apus_dp_history_instance(h, &all[idx]);
		const uint32_t count = max > 1 && i->sample_count < left ? i->sample_count : left;
		const apus_instance handle = apus_dp_history_handle(i);
		const uint32_t first = take->count;

		if (!is_plain_run(h, i, count, now))
			break;
		for (; n < count; n++, idx = pop(h, all, idx)) {
			const struct apus_dp_sample *e = &all[idx];
			struct apus_sample_info *info = apus_dp_take_info(take, first + n, is_loan);

			if (APUS_UNLIKELY(!apus_dp_take_emit(r, take, first + n, is_loan,
							     apus_dp_slot_of(e->record.slot_ref),
							     false, e->instance_idx)))
				break;
			if (info) {
				describe(h, e, handle, APUS_STATE_ALIVE, info);
				info->sample_rank = (int32_t)(count - 1 - n);
			}
		}
		end_pops(all, i, idx, n);
		h->sample_count -= n;
		h->loan_count += is_loan ? n : 0;
		i->refs += is_loan ? n : 0;
		take->count += n;
		left -= n;
		if (APUS_UNLIKELY(n < count)) {
			for (uint32_t k = 0; take->infos && k < n; k++)
				take->infos[first + k].sample_rank -= (int32_t)(count - n);
			return false;
		}
	}
	return true;
}

/* ---- takes and reads ------------------------------------------------------------------------ */

/* Ends an access. is_exhausted: it has searched for more in vain. */
static APUS_ALWAYS_INLINE void conclude(struct apus_dp_reader *r, bool removes, uint32_t count,
					bool is_exhausted, struct apus_mono now)
{
	struct apus_dp_history *h = &r->inbox.history;

	if (APUS_INVARIANTS)
		apus_dp_history_check(h);
	if (APUS_UNLIKELY(r->events.is_raised) && is_exhausted)
		apus_dp_reader_lower_event(r);
	if (APUS_UNLIKELY(r->room.any_refused) && removes &&
	    (count || r->room.shm_spared || h->first == APUS_DP_NONE))
		apus_dp_reader_ask_again(r, is_exhausted ? 0 : count, now);
}

static APUS_ALWAYS_INLINE void take_stored(struct apus_dp_reader *r, struct apus_dp_take *take,
					   bool is_loan, struct apus_mono now)
{
	struct apus_dp_history *h = &r->inbox.history;
	const uint32_t room = take->max - take->count;
	const uint32_t count = h->sample_count < room ? h->sample_count : room;
	bool goes_on = true, is_exhausted = false;

	if (count && needs_no_walk(r) && (!is_loan || count <= r->loans.used - h->loan_count)) {
		apus_dp_history_tick(h, now);
		goes_on = count == 1 ? take_runs(r, take, 1, is_loan, now)
				     : take_runs(r, take, count, is_loan, now);
		is_exhausted = take->count < take->max && h->first == APUS_DP_NONE;
	}
	if (APUS_UNLIKELY(goes_on && !is_exhausted && take->count < take->max))
		is_exhausted = walk_selected(r, NULL, NULL, true, take, now);
	conclude(r, true, take->count, is_exhausted, now);
}

void apus_dp_take_stored(struct apus_dp_reader *r, struct apus_dp_take *take, struct apus_mono now)
{
	if (APUS_UNLIKELY(r->config.sink))
		return;
	catch_up(r, now);
	if (take->loans)
		take_stored(r, take, true, now);
	else
		take_stored(r, take, false, now);
}

int apus_dp_reader_access_where(struct apus_dp_reader *reader, const struct apus_select *select,
				struct apus_dp_query *query, bool take, struct apus_mono now,
				struct apus_sample *samples_out, uint32_t max)
{
	struct apus_dp_take results = {.max = max, .loans = samples_out};

	if (take && !select && !query) {
		apus_dp_take_stored(reader, &results, now);
	} else if (!reader->config.sink) {
		bool is_exhausted;

		catch_up(reader, now);
		is_exhausted = walk_selected(reader, select, query, take, &results, now);
		conclude(reader, take, results.count, is_exhausted, now);
	}
	return apus_dp_take_result(&results);
}
