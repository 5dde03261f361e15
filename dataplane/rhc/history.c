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

static void purge_unlink(struct apus_dp_history *h, const struct apus_dp_instance *i)
{
	struct apus_dp_instance_cold *all = h->instances.cold, *c = &all[apus_dp_instance_idx(i)];
	int list;

	if (!i->has_cold || c->purge_state == 0)
		return;
	list = c->purge_state == APUS_STATE_DISPOSED;
	*(c->purge_prev == NONE ? &h->purge_first[list] : &all[c->purge_prev].purge_next) =
		c->purge_next;
	*(c->purge_next == NONE ? &h->purge_last[list] : &all[c->purge_next].purge_prev) =
		c->purge_prev;
	c->purge_state = 0;
}

/* A purge delay runs from the history's clock. */
static void set_state(struct apus_dp_history *h, struct apus_dp_instance *i, uint8_t state)
{
	int list = state == APUS_STATE_DISPOSED;
	struct apus_dp_instance_cold *c;

	purge_unlink(h, i);
	i->state = state;
	apus_dp_index_update_instance(h, i);
	if (purge_delay(h, state) == 0)
		return;
	c = apus_dp_instance_cold(&h->instances, i);
	c->not_alive_since = h->clock;
	c->purge_state = state;
	c->purge_prev = h->purge_last[list];
	c->purge_next = NONE;
	*(c->purge_prev == NONE ? &h->purge_first[list]
				: &h->instances.cold[c->purge_prev].purge_next) =
		apus_dp_instance_idx(i);
	h->purge_last[list] = apus_dp_instance_idx(i);
}

static void on_dropped(void *context, const struct apus_dp_instance *instance)
{
	struct apus_dp_history *h = context;

	apus_dp_deadlines_stop(&h->instances.deadlines, apus_dp_instance_idx(instance), h->clock);
	purge_unlink(h, instance);
}

/* ---- memory --------------------------------------------------------------------------------- */

/* With declared limits: the samples, an entry without data for each instance, and one
 * for a sample that is about to displace another. */
static uint32_t first_entry_count(const struct apus_dp_history_options *o)
{
	if (o->grows)
		return FIRST_ENTRIES;
	return o->max_samples + 1 + (o->instances.grows ? 0 : o->instances.capacity);
}

size_t apus_dp_history_bytes(const struct apus_dp_history_options *o)
{
	size_t instances = apus_dp_instances_bytes(&o->instances);

	if (instances == 0 || o->max_samples < 1 || o->max_samples > COUNT_MAX ||
	    o->max_loans > COUNT_MAX || o->max_samples_per_instance < 1 || !o->release ||
	    o->purge_no_writers_ns < 0 || o->purge_disposed_ns < 0 ||
	    (!o->keep_all && (o->depth < 1 || o->depth > o->max_samples_per_instance)))
		return 0;
	return instances + first_entry_count(o) * (sizeof(struct apus_dp_sample) +
						   sizeof(struct apus_dp_sample_extra) +
						   sizeof(struct apus_dp_class_links));
}

int apus_dp_history_init(struct apus_dp_history *h, const struct apus_dp_history_options *options,
			 void *memory)
{
	struct apus_dp_instances_options instances = options->instances;

	if (apus_dp_history_bytes(options) == 0)
		return APUS_EINVAL;
	*h = (struct apus_dp_history){
		.entries = (void *)((uint8_t *)memory + apus_dp_instances_bytes(&instances)),
		.entry_count = first_entry_count(options),
		.first = NONE,
		.last = NONE,
		.free_first = NONE,
		.options = *options,
		.own_stamp = 1,
		.stamp = options->stamp ? options->stamp : &h->own_stamp,
		.purge_first = {NONE, NONE},
		.purge_last = {NONE, NONE},
	};
	h->extras = (void *)(h->entries + h->entry_count);
	h->index.links = (void *)(h->extras + h->entry_count);
	instances.dropped = on_dropped;
	instances.dropped_context = h;
	apus_dp_instances_init(&h->instances, &instances, memory);
	apus_dp_history_set_deadline(h, options->deadline_ns, h->clock);
	apus_dp_history_set_purge(h, options->purge_no_writers_ns, options->purge_disposed_ns,
				  h->clock);
	return 0;
}

void apus_dp_history_fini(struct apus_dp_history *h)
{
	for (uint32_t idx = 0; idx < h->entries_used; idx++)
		if (h->entries[idx].in_history || h->entries[idx].withheld)
			apus_dp_history_free_entry(h, idx);
	h->entries_used = 0;
	apus_dp_block_fini(&h->block, h->options.instances.budget);
	apus_dp_instances_fini(&h->instances);
}

bool apus_dp_history_refill(struct apus_dp_history *h, struct apus_budget *budget)
{
	if (h->entries_used == h->entry_count) {
		const size_t n = h->entry_count;
		const struct apus_dp_array arrays[] = {APUS_DP_ARRAY(h->entries, 2 * n, n),
						       APUS_DP_ARRAY(h->extras, 2 * n, n),
						       APUS_DP_ARRAY(h->index.links, 2 * n, n)};

		if (apus_dp_block_resize(&h->block, arrays, APUS_ARRAY_LENGTH(arrays), NULL,
					 budget) != 0)
			return false;
		h->entry_count *= 2;
	}
	h->free_first = h->entries_used++;
	h->entries[h->free_first] = (struct apus_dp_sample){.next = NONE};
	return true;
}

static uint32_t entry_for(struct apus_dp_history *h, const struct apus_dp_record *record)
{
	const uint32_t idx = apus_dp_history_new_entry(h);

	h->entries[idx] = (struct apus_dp_sample){.record = record->receipt};
	apus_dp_history_mark(h, idx, record->match_slot, &record->marks, record->publisher);
	return idx;
}

uint32_t apus_dp_history_withhold(struct apus_dp_history *h, struct apus_dp_instance *i,
				  const struct apus_dp_record *record, uint32_t next)
{
	const uint32_t idx = entry_for(h, record);

	h->entries[idx].instance_idx = apus_dp_instance_idx(i);
	h->entries[idx].next = next;
	h->entries[idx].valid_data = record->slot_ref != NONE;
	h->entries[idx].withheld = true;
	i->pins++;
	apus_dp_instances_settle(&h->instances, i);
	return idx;
}

void apus_dp_history_drop_withheld(struct apus_dp_history *h, uint32_t *link)
{
	const uint32_t idx = *link;
	struct apus_dp_instance *i = apus_dp_history_instance(h, &h->entries[idx]);

	*link = h->entries[idx].next;
	h->entries[idx].withheld = false;
	apus_dp_history_free_entry(h, idx);
	i->pins--;
}

struct apus_dp_record apus_dp_history_record(const struct apus_dp_history *h, uint32_t idx)
{
	const struct apus_dp_sample *e = &h->entries[idx];
	const struct apus_dp_sample_extra *x = apus_dp_history_extra(h, e);

	return (struct apus_dp_record){.receipt = e->record,
				       .match_slot = e->match_slot,
				       .publisher = x->publisher,
				       .marks = x->marks};
}

void apus_dp_history_remove(struct apus_dp_history *h, uint32_t idx)
{
	struct apus_dp_instance *i = apus_dp_history_instance(h, &h->entries[idx]);

	apus_dp_history_unlink(h, i, idx);
	apus_dp_history_free_entry(h, idx);
	apus_dp_instances_settle(&h->instances, i);
}

/* ---- order by source ------------------------------------------------------------------------ */

static int compare_source(const struct apus_dp_receipt *a, const struct apus_dp_receipt *b)
{
	int order = apus_guid_compare(&a->writer, &b->writer);

	if (a->source_time.ns != b->source_time.ns)
		return a->source_time.ns < b->source_time.ns ? -1 : 1;
	return order ? order : (a->seq > b->seq) - (a->seq < b->seq);
}

static int compare_floor(const struct apus_dp_instance_cold *c,
			 const struct apus_dp_receipt *record)
{
	struct apus_dp_receipt floor = {
		.writer = c->floor_writer, .seq = c->floor_seq, .source_time = c->floor_time};

	return compare_source(&floor, record);
}

void apus_dp_history_raise_floor(struct apus_dp_history *h, struct apus_dp_instance *instance,
				 const struct apus_dp_receipt *record)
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
	if (compare_floor(apus_dp_instance_cold(&h->instances, instance), &record->receipt) > 0)
		return false;
	if (instance->sample_count == 0)
		return true;
	if (with_data)
		return !apus_dp_history_displaces(h, instance) ||
		       compare_source(&h->entries[instance->first].record, &record->receipt) < 0;
	last = &h->entries[instance->last];
	if (!last->valid_data)
		last = &h->entries[last->instance_prev];
	return compare_source(&last->record, &record->receipt) < 0;
}

bool apus_dp_history_follows(const struct apus_dp_history *h, const struct apus_dp_receipt *a,
			     const struct apus_dp_receipt *b)
{
	return !h->options.by_source || compare_source(a, b) < 0;
}

uint32_t apus_dp_history_later(const struct apus_dp_history *h, const struct apus_dp_instance *i,
			       const struct apus_dp_receipt *record)
{
	uint32_t later = NONE;

	for (uint32_t idx = i->last; idx != NONE; idx = h->entries[idx].instance_prev) {
		if (apus_dp_history_follows(h, &h->entries[idx].record, record))
			break;
		later = idx;
	}
	return later;
}

/* ---- storing -------------------------------------------------------------------------------- */

bool apus_dp_history_displace(struct apus_dp_history *h, struct apus_dp_instance *i)
{
	bool is_unread = !h->entries[i->first].read;

	h->counters.displaced++;
	h->counters.displaced_lost += is_unread;
	apus_dp_history_remove(h, i->first);
	return is_unread;
}

void apus_dp_history_activate(struct apus_dp_history *h, struct apus_dp_instance *i,
			      uint32_t match_slot)
{
	if (i->has_invalid)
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

uint32_t apus_dp_history_store(struct apus_dp_history *h, struct apus_dp_instance *instance,
			       const struct apus_dp_record *record, bool *displaced_out)
{
	uint32_t idx;

	apus_dp_history_tick(h, record->reception_time);
	h->any_expires |= record->expires_at.ns != INT64_MAX;
	*displaced_out = apus_dp_history_displaces(h, instance);
	if (*displaced_out)
		apus_dp_history_displace(h, instance);
	apus_dp_history_activate(h, instance, record->match_slot);
	(void)apus_dp_history_reserve(h);
	idx = entry_for(h, record);
	apus_dp_history_link(h, instance, idx, apus_dp_history_later(h, instance, &record->receipt),
			     true);
	return idx;
}

/* Adds the entry without data that reports the state of the instance. A state change cannot be
 * refused, so the entry may exceed the budget; the number of instances bounds the excess. */
static void report_state(struct apus_dp_history *h, struct apus_dp_instance *i,
			 const struct apus_dp_record *record)
{
	uint32_t idx;

	if (i->has_invalid)
		apus_dp_history_remove(h, i->last);
	if (!apus_dp_history_reserve(h) && !apus_dp_history_refill(h, NULL))
		return;
	idx = entry_for(h, record);
	h->entries[idx].record.slot_ref = NONE;
	h->entries[idx].record.expires_at.ns = INT64_MAX;
	apus_dp_history_link(h, i, idx, NONE, false);
}

bool apus_dp_history_dispose(struct apus_dp_history *h, struct apus_dp_instance *instance,
			     const struct apus_dp_record *record, bool with_entry)
{
	apus_dp_history_tick(h, record->reception_time);
	if (!instance->ever_stored || instance->state == APUS_STATE_DISPOSED)
		return false;
	set_state(h, instance, APUS_STATE_DISPOSED);
	apus_dp_history_raise_floor(h, instance, &record->receipt);
	apus_dp_deadlines_stop(&h->instances.deadlines, apus_dp_instance_idx(instance),
			       record->reception_time);
	if (with_entry)
		report_state(h, instance, record);
	apus_dp_instances_settle(&h->instances, instance);
	return true;
}

bool apus_dp_history_unregister(struct apus_dp_history *h, struct apus_dp_instance *instance,
				const struct apus_dp_record *record)
{
	bool was_last;

	apus_dp_history_tick(h, record->reception_time);
	if (instance->owner == record->match_slot)
		instance->owner = NONE;
	if (!apus_dp_instances_unregister(&h->instances, instance, record->match_slot))
		return false;
	was_last = instance->writers == 0 && instance->state == APUS_STATE_ALIVE;
	if (was_last) {
		set_state(h, instance, APUS_STATE_NO_WRITERS);
		if (!h->options.deadline_outlives_writers)
			apus_dp_deadlines_stop(&h->instances.deadlines,
					       apus_dp_instance_idx(instance),
					       record->reception_time);
		report_state(h, instance, record);
	}
	apus_dp_instances_settle(&h->instances, instance);
	return was_last;
}

/* ---- removing ------------------------------------------------------------------------------- */

bool apus_dp_history_is_purge_due(const struct apus_dp_history *h, const struct apus_dp_instance *i)
{
	const struct apus_dp_instance_cold *c = &h->instances.cold[apus_dp_instance_idx(i)];

	return i->has_cold && c->purge_state &&
	       h->clock.ns - c->not_alive_since.ns >= purge_delay(h, i->state);
}

void apus_dp_history_purge_instance(struct apus_dp_history *h, struct apus_dp_instance *i)
{
	purge_unlink(h, i);
	h->counters.purged += i->sample_count;
	while (i->first != NONE)
		apus_dp_history_remove(h, i->first);
	if (i->idle && i->writers == 0)
		apus_dp_instances_drop(&h->instances, i);
}

void apus_dp_history_reset_instance(struct apus_dp_history *h, struct apus_dp_instance *i,
				    struct apus_mono now)
{
	struct apus_dp_instances *t = &h->instances;

	apus_dp_history_tick(h, now);
	h->counters.pruned += i->sample_count;
	while (i->first != NONE)
		apus_dp_history_remove(h, i->first);
	for (uint32_t slot = 0; i->writers && slot < t->options.match_count_max; slot++)
		apus_dp_instances_unregister(t, i, slot);
	apus_dp_deadlines_stop(&t->deadlines, apus_dp_instance_idx(i), h->clock);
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
}

void apus_dp_history_purge(struct apus_dp_history *h, struct apus_mono now)
{
	uint32_t steps = 0;

	h->is_purging = false;
	if (!h->purges)
		return;
	apus_dp_history_tick(h, now);
	for (int list = 0; list < 2; list++) {
		while (h->purge_first[list] != NONE) {
			struct apus_dp_instance *i = &h->instances.items[h->purge_first[list]];

			if (!apus_dp_history_is_purge_due(h, i))
				break;
			/* A departure that the instance has yet to have may decide whether it is dropped. */
			h->is_purging |= steps++ == APUS_DP_SLICE || i->epoch != h->instances.epoch;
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
	for (struct apus_dp_instance *i = apus_dp_instances_from(&h->instances, 0); i;
	     i = apus_dp_instances_from(&h->instances, apus_dp_instance_idx(i) + 1))
		set_state(h, i, i->state);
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
	h->counters.expired += count;
	return count;
}

bool apus_dp_history_prune(struct apus_dp_history *h, uint32_t idx, apus_dp_keep_fn *keep,
			   void *context, uint64_t filter_generation)
{
	struct apus_dp_sample *e = &h->entries[idx];

	if (!e->valid_data || keep(context, e)) {
		e->record.filter_generation = filter_generation;
		return false;
	}
	apus_dp_history_remove(h, idx);
	h->counters.pruned++;
	return true;
}
