/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Changes that concern a whole history, in slices.
 *
 * A departure or a filter change is an *event* in a short queue. Each instance records how many events
 * it has had, and each entry records its filter generation. A sweep brings them up to date in the
 * background. A sample or an access does that at once for what it touches, and so sees no old state.
 *
 * For a departure, the sweep visits only the writer's footprint (instance.h). The other instances lag
 * behind by an event that cannot change them. A footprint that fits into a slice skips the queue.
 */
#include "base/invariant.h"
#include "dataplane/rhc/steps.h"

/* So many tests of whether an event concerns an instance count as one step of a slice. */
#define TESTS_PER_STEP 16

/* An instance that a loan refers to keeps its place, and gives it up to the next new key after that. */
static void forget_if_unwatched(struct apus_dp_inbox *inbox, struct apus_dp_instance *i,
				struct apus_mono at)
{
	struct apus_dp_instances *t = &inbox->history.instances;

	if (!apus_dp_inbox_is_unwatched(inbox, apus_dp_instances_key(t, i), i->key_bytes))
		return;
	apus_counter_add(&inbox->counters.pruned, i->sample_count);
	apus_dp_history_reset_instance(&inbox->history, i, at);
}

static void apply(struct apus_dp_inbox *inbox, struct apus_dp_instance *i,
		  const struct apus_dp_event *event)
{
	if (event->kind == APUS_DP_EVENT_RESTORE) {
		apus_dp_last_value_restore(inbox, i, event->at);
	} else if (event->kind == APUS_DP_EVENT_UNWATCH) {
		forget_if_unwatched(inbox, i, event->at);
	} else {
		struct apus_dp_record record = {.writer = event->writer,
						.source_time = APUS_WALL_NONE,
						.reception_time = event->at,
						.filter_generation = inbox->filter_generation,
						.match_slot = (uint16_t)event->slot,
						.change = APUS_DP_UNREGISTER};
		bool was_last;

		apus_dp_late_flush(inbox, i, event->slot, event->at);
		was_last = apus_dp_history_change(&inbox->history, i, &record, NULL);
		inbox->lapsed += was_last;
		record.change = APUS_DP_DISPOSE;
		record.slot_ref = APUS_DP_NONE;
		if (was_last && event->disposes)
			(void)apus_dp_history_change(&inbox->history, i, &record, NULL);
		if (inbox->options.last_value)
			apus_dp_last_value_depart(inbox, i, event);
	}
}

/* False if the event is the departure of a writer that has nothing in the instance. */
static bool concerns(const struct apus_dp_instances *t, const struct apus_dp_instance *i,
		     const struct apus_dp_event *event)
{
	return event->kind != APUS_DP_EVENT_DEPARTURE || i->refs || i->owner == event->slot ||
	       (i->writers && apus_dp_instances_is_registered(t, i, event->slot));
}

/* Applies the events that the instance has missed, and then `last` (may be NULL). */
static struct apus_dp_instance *refresh(struct apus_dp_inbox *inbox, struct apus_dp_instance *i,
					const struct apus_dp_event *last)
{
	const struct apus_dp_instances *t = &inbox->history.instances;
	const struct apus_dp_event *const end = t->events + t->event_count;
	const uint32_t missed =
		(uint32_t)apus_seq_min((uint8_t)(t->epoch - i->epoch), t->event_count);
	uint32_t applied = 0;

	i->epoch = t->epoch;
	for (const struct apus_dp_event *event = end - missed; event < end && i->handle; event++) {
		if (concerns(t, i, event)) {
			apply(inbox, i, event);
			applied++;
		}
	}
	inbox->sweep.steps += applied + !applied + missed / TESTS_PER_STEP;
	if (i->handle && last)
		apply(inbox, i, last);
	if (i->handle && apus_dp_history_is_purge_due(&inbox->history, i))
		apus_dp_history_purge_instance(&inbox->history, i);
	return i->handle ? i : NULL;
}

struct apus_dp_instance *apus_dp_inbox_refresh(struct apus_dp_inbox *inbox,
					       struct apus_dp_instance *i)
{
	return refresh(inbox, i, NULL);
}

static bool is_untested(const struct apus_dp_inbox *inbox, const struct apus_dp_sample *e)
{
	return inbox->filter && inbox->options.passes &&
	       e->record.filter_generation != inbox->filter_generation;
}

bool apus_dp_inbox_prunes(struct apus_dp_inbox *inbox, uint32_t idx)
{
	struct apus_dp_sample *e = &inbox->history.entries[idx];

	if (!is_untested(inbox, e))
		return false;
	e->record.filter_generation = inbox->filter_generation;
	if (!e->valid_data || inbox->options.passes(inbox->history.options.release_context, e))
		return false;
	apus_counter_add(&inbox->counters.pruned, 1);
	return true;
}

static void retest(struct apus_dp_inbox *inbox, uint32_t idx)
{
	struct apus_dp_history *h = &inbox->history;
	struct apus_dp_instance *i = apus_dp_history_instance(h, &h->entries[idx]);

	if (h->entries[idx].place == APUS_DP_ENTRY_STORED && apus_dp_inbox_prunes(inbox, idx))
		apus_dp_history_remove(h, idx);
	else if (inbox->late.waiting_count && apus_dp_instance_waiting(&h->instances, i) == idx &&
		 apus_dp_inbox_prunes(inbox, idx))
		apus_dp_late_drop(inbox, i);
}

bool apus_dp_inbox_is_current(const struct apus_dp_inbox *inbox, uint32_t idx)
{
	const struct apus_dp_history *h = &inbox->history;

	return !is_untested(inbox, &h->entries[idx]) &&
	       !apus_dp_history_is_stale(h, apus_dp_history_instance(h, &h->entries[idx]));
}

void apus_dp_inbox_refresh_entry(struct apus_dp_inbox *inbox, uint32_t idx)
{
	struct apus_dp_history *h = &inbox->history;
	struct apus_dp_instance *i = apus_dp_history_instance(h, &h->entries[idx]);

	if (h->entries[idx].place != APUS_DP_ENTRY_STORED)
		return;
	retest(inbox, idx);
	(void)apus_dp_inbox_refresh(inbox, i);
}

/* Refreshes the instances of one bit of a footprint. `last` is as for refresh(). */
static void refresh_bit(struct apus_dp_inbox *inbox, uint32_t bit, const struct apus_dp_event *last)
{
	struct apus_dp_instances *t = &inbox->history.instances;
	const uint32_t from = bit * APUS_DP_FOOTPRINT_BIT;

	for (uint32_t idx = from; idx < from + APUS_DP_FOOTPRINT_BIT && idx < t->keys.used; idx++)
		if (t->items[idx].handle)
			(void)refresh(inbox, &t->items[idx], last);
		else
			inbox->sweep.steps++;
}

void apus_dp_inbox_sweep(struct apus_dp_inbox *inbox)
{
	struct apus_dp_instances *t = &inbox->history.instances;
	struct apus_dp_sweep *s = &inbox->sweep;
	const uint32_t slice = apus_dp_inbox_slice(inbox), began = s->steps;
	const uint32_t end = (t->keys.used + APUS_DP_FOOTPRINT_BIT - 1) / APUS_DP_FOOTPRINT_BIT;

	/* Pruning comes first, because it makes the room for restored values. */
	for (uint32_t steps = 0; s->untested && steps < APUS_DP_SLICE; steps++, s->untested--)
		retest(inbox, s->untested - 1);
	if (s->untested || !t->event_count)
		return;
	/* A pass ends the events that were in the queue when it began. */
	if (s->next_bit == 0)
		s->event_count = t->event_count;
	while ((s->next_bit = apus_dp_find_bit(t->unswept, s->next_bit, end, true)) < end) {
		if (s->steps - began >= slice)
			return;
		t->unswept[s->next_bit / 64] &= ~(UINT64_C(1) << s->next_bit % 64);
		refresh_bit(inbox, s->next_bit++, NULL);
	}
	s->next_bit = 0;
	t->event_count -= s->event_count;
	memmove(t->events, t->events + s->event_count, t->event_count * sizeof(*t->events));
}

/* Returns the word of a writer's footprint that has the instance `idx`, and clears that word. */
static uint64_t take_footprint(struct apus_dp_instances *t, uint32_t slot, uint32_t idx)
{
	uint64_t *word = apus_dp_instances_footprint(t, slot, idx);
	const uint64_t bits = *word;

	if (bits) /* an untouched page stays so */
		*word = 0;
	return bits;
}

void apus_dp_inbox_post(struct apus_dp_inbox *inbox, struct apus_dp_event event)
{
	struct apus_dp_instances *t = &inbox->history.instances;

	while (t->event_count == apus_dp_instances_event_room(t->keys.capacity))
		apus_dp_inbox_sweep(inbox);
	t->events[t->event_count++] = event;
	t->epoch++;
	for (uint32_t idx = 0, k = 0; idx < t->keys.used; idx += APUS_DP_FOOTPRINT_WORD, k++) {
		if (event.kind == APUS_DP_EVENT_DEPARTURE)
			t->unswept[k] |= take_footprint(t, event.slot, idx);
		/* Each word has its turn, which bounds the lag; see APUS_DP_EVENTS_MAX. */
		if (event.kind != APUS_DP_EVENT_DEPARTURE ||
		    k % APUS_DP_EVENTS_MAX == t->epoch % APUS_DP_EVENTS_MAX)
			t->unswept[k] = UINT64_MAX;
	}
	if (t->event_count == 1)
		apus_dp_inbox_sweep(inbox);
}

/* The instances that a writer's footprint covers, rounded up. */
static uint32_t footprint_size(const struct apus_dp_instances *t, uint32_t slot)
{
	uint32_t bit_count = 0;

	for (uint32_t idx = 0; idx < t->keys.used; idx += APUS_DP_FOOTPRINT_WORD)
		bit_count +=
			(uint32_t)__builtin_popcountll(*apus_dp_instances_footprint(t, slot, idx));
	return bit_count * APUS_DP_FOOTPRINT_BIT;
}

void apus_dp_inbox_depart(struct apus_dp_inbox *inbox, struct apus_dp_event event)
{
	struct apus_dp_instances *t = &inbox->history.instances;

	if (inbox->sweep.untested || footprint_size(t, event.slot) > apus_dp_inbox_slice(inbox)) {
		apus_dp_inbox_post(inbox, event);
		return;
	}
	for (uint32_t idx = 0; idx < t->keys.used; idx += APUS_DP_FOOTPRINT_WORD)
		for (uint64_t bits = take_footprint(t, event.slot, idx); bits; bits &= bits - 1)
			refresh_bit(inbox,
				    idx / APUS_DP_FOOTPRINT_BIT + (uint32_t)__builtin_ctzll(bits),
				    &event);
}

void apus_dp_inbox_set_filter(struct apus_dp_inbox *inbox, apus_dp_filter_fn *filter,
			      const void *filter_context, uint64_t filter_generation)
{
	const bool prunes = filter && inbox->options.passes;

	inbox->filter = filter;
	inbox->filter_context = filter_context;
	inbox->filter_generation = filter_generation;
	apus_dp_inbox_plan(inbox);
	inbox->sweep.untested = prunes ? inbox->history.entries_used : 0;
	apus_dp_sets_prune(inbox);
	if (prunes)
		apus_dp_inbox_sweep(inbox);
}
