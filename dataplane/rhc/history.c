/* SPDX-License-Identifier: Apache-2.0 */
/* The reader history cache: memory, order by source, instance states and purging. */
#include "dataplane/rhc/history.h"

#define NONE APUS_DP_NONE

#define COUNT_MAX (1u << 24)
/* Entries with which a history that follows use begins. */
#define FIRST_ENTRIES 8

/* ---- instance states and their purge lists -------------------------------------------------- */

/* Returns 0 if instances in this state are not purged. */
static int64_t purge_delay(const struct apus_dp_history *h, uint8_t state)
{
	int64_t ns = state == APUS_STATE_DISPOSED ? h->options.purge_disposed_ns
						  : h->options.purge_no_writers_ns;

	return state == APUS_STATE_ALIVE || ns == APUS_INFINITE_NS ? 0 : ns;
}

/* A purge delay runs from the history's clock. */
static void set_state(struct apus_dp_history *h, struct apus_dp_instance *i, uint8_t state)
{
	apus_dp_instances_list(&h->instances, i, APUS_DP_PURGE, false);
	i->state = state;
	apus_dp_index_update_instance(h, i);
	if (purge_delay(h, state) == 0)
		return;
	apus_dp_instance_cold(&h->instances, i)->not_alive_since = h->instances.clock;
	apus_dp_instances_list(&h->instances, i, APUS_DP_PURGE, true);
}

/* ---- memory --------------------------------------------------------------------------------- */

static uint32_t post_count(uint32_t entry_count)
{
	return (entry_count + APUS_DP_POST_SPACING - 1) / APUS_DP_POST_SPACING;
}

static bool resize(struct apus_dp_history *h, uint32_t n, struct apus_shm_arena *arena,
		   struct apus_budget *budget)
{
	const uint32_t used = h->entries_used;
	const struct apus_dp_array arrays[] = {
		APUS_DP_ARRAY(h->entries, n, used),
		APUS_DP_ARRAY(h->extras, n, used),
		APUS_DP_ARRAY(h->index.links, n, used),
		APUS_DP_ARRAY(h->index.list_of, n, used),
		APUS_DP_ARRAY(h->index.posts, post_count(n), post_count(used)),
		APUS_DP_ARRAY(h->listed, n, used)};
	const size_t array_count = APUS_ARRAY_LENGTH(arrays) - !h->options.is_listed;

	if (apus_dp_block_resize(&h->block, arrays, array_count, arena, budget) != 0)
		return false;
	h->entry_count = n;
	return true;
}

bool apus_dp_history_init(struct apus_dp_history *h, const struct apus_dp_history_options *o,
			  bool is_late, struct apus_shm_arena *arena)
{
	/* With declared limits: the samples, one that is about to displace another, and for each
	 * instance an entry without data and a late sample. */
	const uint32_t count =
		o->max_samples + 1 + (o->instances.grows ? 0 : o->instances.capacity << is_late);

	*h = (struct apus_dp_history){.first = NONE,
				      .last = NONE,
				      .free_first = NONE,
				      .options = *o,
				      .own_stamp = 1,
				      .stamp = o->stamp ? o->stamp : &h->own_stamp};
	if (o->max_samples < 1 || o->max_samples > COUNT_MAX || o->max_loans > COUNT_MAX ||
	    o->max_samples_per_instance < 1 || !o->release || o->purge_no_writers_ns < 0 ||
	    o->purge_disposed_ns < 0 ||
	    (!o->keep_all && (o->depth < 1 || o->depth > o->max_samples_per_instance)) ||
	    !apus_dp_instances_init(&h->instances, &o->instances, arena))
		return false;
	apus_dp_history_set_deadline(h, o->deadline_ns, h->instances.clock);
	apus_dp_history_set_purge(h, o->purge_no_writers_ns, o->purge_disposed_ns,
				  h->instances.clock);
	return resize(h, o->grows ? FIRST_ENTRIES : count, arena, NULL) &&
	       (o->grows || o->by_source || apus_dp_related_reserve(h, arena));
}

void apus_dp_history_fini(struct apus_dp_history *h)
{
	for (uint32_t idx = 0; idx < h->entries_used; idx++)
		if (h->entries[idx].place != APUS_DP_ENTRY_FREE && h->entries[idx].valid_data)
			h->options.release(h->options.release_context,
					   h->entries[idx].record.slot_ref);
	h->entries_used = 0;
	apus_dp_block_fini(&h->block, h->options.instances.budget);
	apus_dp_related_fini(h);
	apus_dp_instances_fini(&h->instances);
}

bool apus_dp_history_refill(struct apus_dp_history *h, struct apus_budget *budget)
{
	if (h->entries_used == h->entry_count && !resize(h, 2 * h->entry_count, NULL, budget))
		return false;
	h->free_first = h->entries_used++;
	h->entries[h->free_first] = (struct apus_dp_sample){.next = NONE};
	return true;
}

uint32_t apus_dp_history_withhold(struct apus_dp_history *h, struct apus_dp_instance *i,
				  const struct apus_dp_record *record,
				  const struct apus_dp_marks *marks)
{
	const uint32_t idx = apus_dp_history_new_entry(h, marks);

	h->entries[idx].record = *record;
	h->entries[idx].instance_idx = apus_dp_instance_idx(i);
	h->entries[idx].valid_data = record->slot_ref != NONE;
	h->entries[idx].place = APUS_DP_ENTRY_WITHHELD;
	i->refs++;
	apus_dp_instances_mark(&h->instances, i, record->match_slot);
	apus_dp_instances_settle(&h->instances, i);
	return idx;
}

void apus_dp_history_remove(struct apus_dp_history *h, uint32_t idx)
{
	struct apus_dp_sample *e = &h->entries[idx];
	struct apus_dp_instance *i = apus_dp_history_instance(h, e);

	apus_invariant(e->place != APUS_DP_ENTRY_FREE);
	if (e->place == APUS_DP_ENTRY_WITHHELD)
		i->refs--;
	else
		apus_dp_history_unlink(h, i, idx);
	apus_dp_history_free_entry(h, e, idx);
	if (e->valid_data)
		h->options.release(h->options.release_context, e->record.slot_ref);
	apus_dp_instances_settle(&h->instances, i);
}

/* ---- order by source ------------------------------------------------------------------------ */

int apus_dp_source_order(const struct apus_dp_record *a, const struct apus_dp_record *b)
{
	int order = apus_guid_compare(&a->writer, &b->writer);

	if (a->source_time.ns != b->source_time.ns)
		return a->source_time.ns < b->source_time.ns ? -1 : 1;
	return order ? order : (a->seq > b->seq) - (a->seq < b->seq);
}

static int compare_floor(const struct apus_dp_instance_cold *c, const struct apus_dp_record *record)
{
	struct apus_dp_record floor = {
		.writer = c->floor_writer, .seq = c->floor_seq, .source_time = c->floor_time};

	return apus_dp_source_order(&floor, record);
}

void apus_dp_history_raise_floor(struct apus_dp_history *h, struct apus_dp_instance *instance,
				 const struct apus_dp_record *record)
{
	struct apus_dp_instance_cold *c =
		h->options.by_source ? apus_dp_instance_cold(&h->instances, instance) : NULL;

	if (!c || compare_floor(c, record) >= 0)
		return;
	c->floor_time = record->source_time;
	c->floor_writer = record->writer;
	c->floor_seq = record->seq;
}

bool apus_dp_history_in_order(const struct apus_dp_history *h,
			      const struct apus_dp_instance *instance,
			      const struct apus_dp_record *record, bool with_data)
{
	const struct apus_dp_sample *last;

	if (!h->options.by_source || !instance)
		return true;
	if (compare_floor(apus_dp_instance_cold(&h->instances, instance), record) > 0)
		return false;
	if (instance->sample_count == 0)
		return true;
	if (with_data)
		return !apus_dp_history_displaces(h, instance) ||
		       apus_dp_source_order(&h->entries[instance->first].record, record) < 0;
	last = &h->entries[instance->last];
	while (!last->valid_data)
		last = &h->entries[last->instance_prev];
	return apus_dp_source_order(&last->record, record) < 0;
}

uint32_t apus_dp_history_later(const struct apus_dp_history *h, const struct apus_dp_instance *i,
			       uint32_t new_idx)
{
	uint32_t later = NONE;

	for (uint32_t idx = i->last; idx != NONE; idx = h->entries[idx].instance_prev) {
		if (apus_dp_source_order(&h->entries[idx].record, &h->entries[new_idx].record) < 0)
			break;
		later = idx;
	}
	return later;
}

/* ---- storing -------------------------------------------------------------------------------- */

/* Makes the notice of an instance a queued entry if it is a kept dispose, and if that leaves room for
 * `following` more. Returns false otherwise. */
static bool try_queue_notice(struct apus_dp_history *h, struct apus_dp_instance *i,
			     uint32_t following)
{
	if (!apus_dp_history_is_kept_dispose(h, &h->entries[i->last].record) ||
	    h->sample_count + h->withheld_count + following >= h->options.max_samples)
		return false;
	i->has_invalid = false;
	h->invalid_count--;
	h->sample_count++;
	return true;
}

void apus_dp_history_activate(struct apus_dp_history *h, struct apus_dp_instance *i,
			      uint32_t match_slot)
{
	if (i->has_invalid && !try_queue_notice(h, i, 1))
		apus_dp_history_remove(h, i->last);
	if (i->state != APUS_STATE_ALIVE) {
		struct apus_dp_instance_cold *c = apus_dp_instance_cold(&h->instances, i);

		c->generations.disposed += i->state == APUS_STATE_DISPOSED;
		c->generations.no_writers += i->state == APUS_STATE_NO_WRITERS;
		i->view_new = i->is_reborn = true;
		set_state(h, i, APUS_STATE_ALIVE);
	}
	i->ever_stored = true;
	apus_dp_instances_register(&h->instances, i, match_slot);
	apus_dp_instances_settle(&h->instances, i);
}

/* Adds the entry without data that reports the state of the instance. A notice cannot be
 * refused, so the entry may exceed the budget; the number of instances bounds the excess. */
static void report_state(struct apus_dp_history *h, struct apus_dp_instance *i,
			 const struct apus_dp_record *record, const struct apus_dp_marks *marks)
{
	uint32_t idx;

	if (i->has_invalid && !try_queue_notice(h, i, 0))
		apus_dp_history_remove(h, i->last);
	if (!apus_dp_history_reserve(h) && !apus_dp_history_refill(h, NULL))
		return;
	idx = apus_dp_history_new_entry(h, marks);
	h->entries[idx].record = *record;
	h->entries[idx].record.slot_ref = NONE;
	h->entries[idx].record.expires_at.ns = INT64_MAX;
	apus_dp_history_link(h, i, idx, NONE, false);
	(void)try_queue_notice(h, i, 0);
}

bool apus_dp_history_change(struct apus_dp_history *h, struct apus_dp_instance *i,
			    const struct apus_dp_record *record, const struct apus_dp_marks *marks)
{
	struct apus_dp_instances *t = &h->instances;
	const bool disposes = apus_dp_history_is_kept_dispose(h, record) ||
			      (record->change & APUS_DP_DISPOSE && i->ever_stored &&
			       i->state != APUS_STATE_DISPOSED);
	bool was_last = false;

	i->ever_stored |= disposes;
	apus_dp_history_tick(h, record->reception_time);
	if (record->change & APUS_DP_UNREGISTER) {
		if (i->owner == record->match_slot)
			i->owner = NONE;
		was_last = apus_dp_instances_unregister(t, i, record->match_slot) &&
			   i->writers == 0 && i->state == APUS_STATE_ALIVE;
	}
	if (disposes || was_last) {
		set_state(h, i, disposes ? APUS_STATE_DISPOSED : APUS_STATE_NO_WRITERS);
		if (disposes)
			apus_dp_history_raise_floor(h, i, record);
		if (disposes || !h->options.deadline_outlives_writers)
			apus_dp_deadlines_stop(&t->deadlines, apus_dp_instance_idx(i),
					       record->reception_time);
		if (!disposes || record->slot_ref == NONE) /* a sample reports its own dispose */
			report_state(h, i, record, marks);
	}
	apus_dp_instances_settle(t, i);
	return disposes || was_last;
}

/* ---- removing ------------------------------------------------------------------------------- */

bool apus_dp_history_is_purge_due(const struct apus_dp_history *h, const struct apus_dp_instance *i)
{
	const struct apus_dp_instance_cold *c = &h->instances.cold[apus_dp_instance_idx(i)];

	return apus_dp_instance_is_in(i, APUS_DP_PURGE) &&
	       h->instances.clock.ns - c->not_alive_since.ns >= purge_delay(h, i->state);
}

void apus_dp_history_purge_instance(struct apus_dp_history *h, struct apus_dp_instance *i)
{
	apus_dp_instances_list(&h->instances, i, APUS_DP_PURGE, false);
	while (i->first != NONE)
		apus_dp_history_remove(h, i->first);
	if (i->refs == 0 && i->writers == 0)
		apus_dp_instances_drop(&h->instances, i);
}

void apus_dp_history_reset_instance(struct apus_dp_history *h, struct apus_dp_instance *i,
				    struct apus_mono now)
{
	struct apus_dp_instances *t = &h->instances;

	apus_dp_history_tick(h, now);
	for (uint32_t slot = 0; i->writers && slot < t->options.match_count_max; slot++)
		apus_dp_instances_unregister(t, i, slot);
	apus_dp_deadlines_stop(&t->deadlines, apus_dp_instance_idx(i), h->instances.clock);
	i->owner = NONE;
	i->view_new = true;
	i->ever_stored = i->is_reborn = false;
	set_state(h, i, APUS_STATE_ALIVE);
	if (i->has_cold) {
		struct apus_dp_instance_cold *c = apus_dp_instance_cold(t, i);

		c->generations = (struct apus_dp_generations){0, 0};
		c->last_accepted.ns = 0;
		c->floor_time = APUS_WALL_NONE;
	}
	apus_dp_instances_settle(t, i);
	apus_dp_history_purge_instance(h, i);
}

void apus_dp_history_purge(struct apus_dp_history *h, struct apus_mono now)
{
	uint32_t steps = 0;

	h->is_purging = false;
	if (!h->purges)
		return;
	apus_dp_history_tick(h, now);
	for (int list = APUS_DP_PURGE; list <= APUS_DP_LISTS; list++) {
		for (const struct apus_dp_instance_list *l = &h->instances.lists[list]; l->count;) {
			struct apus_dp_instance *i = &h->instances.items[l->first];

			if (!apus_dp_history_is_purge_due(h, i))
				break;
			/* A departure that the instance has yet to have may decide whether it is dropped. */
			h->is_purging |=
				steps++ == APUS_DP_SLICE ||
				(h->instances.event_count && i->epoch != h->instances.epoch);
			if (h->is_purging)
				return;
			apus_dp_history_purge_instance(h, i);
		}
	}
}

void apus_dp_history_set_purge(struct apus_dp_history *h, int64_t no_writers_ns,
			       int64_t disposed_ns, struct apus_mono now)
{
	apus_dp_history_tick(h, now);
	h->options.purge_no_writers_ns = no_writers_ns;
	h->options.purge_disposed_ns = disposed_ns;
	h->purges = purge_delay(h, APUS_STATE_DISPOSED) || purge_delay(h, APUS_STATE_NO_WRITERS);
	for (uint32_t idx = 0; idx < h->instances.keys.used; idx++)
		if (h->instances.items[idx].handle)
			set_state(h, &h->instances.items[idx], h->instances.items[idx].state);
}

void apus_dp_history_set_deadline(struct apus_dp_history *h, int64_t deadline_ns,
				  struct apus_mono now)
{
	apus_dp_history_tick(h, now);
	apus_dp_deadlines_set_period(&h->instances.deadlines, deadline_ns, now);
	h->options.deadline_ns = deadline_ns;
}

uint32_t apus_dp_history_shed(struct apus_dp_history *h, struct apus_mono now)
{
	uint32_t count = 0, held = h->sample_count + h->withheld_count;

	if (held <= APUS_DP_SLICE && held < h->options.max_samples &&
	    (!h->options.keep_all || held < h->options.max_samples_per_instance))
		return 0;
	for (; count < APUS_DP_SLICE && h->first != NONE &&
	       h->entries[h->first].record.expires_at.ns <= now.ns;
	     count++)
		apus_dp_history_remove(h, h->first);
	return count;
}
