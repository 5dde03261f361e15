/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Late delivery: the last sample that the time-based filter suppressed waits until the minimum
 * separation has passed, so a reliable reader ends up with the last value (DDS 1.4 §2.2.3.12).
 *
 * The separation is the same for all instances, so their due instants rise in the order in which
 * they are set. One list therefore replaces a timer for each instance. An instance with a waiting
 * sample is always in the list, and is pinned.
 */
#include "dataplane/rhc/steps.h"

#define NONE APUS_DP_NONE

struct item {
	struct apus_dp_record record; /* valid if `waits` */
	struct apus_mono due;         /* valid if `listed`, as are the links */
	uint32_t prev, next;
	uint8_t change;
	bool listed, waits;
};

size_t apus_dp_late_item_bytes(void)
{
	return sizeof(struct item);
}

static struct item *item_at(const struct apus_dp_late *late, uint32_t idx)
{
	return (struct item *)late->items + idx;
}

/* ---- the list ------------------------------------------------------------------------------- */

/* No sample may wait at the head. Then due_ns is early, which costs one needless check. */
static void update_due(struct apus_dp_late *late)
{
	late->due_ns = late->waiting_count ? item_at(late, late->first)->due.ns : INT64_MAX;
}

static void unlist(struct apus_dp_late *late, struct item *x)
{
	if (!x->listed)
		return;
	*(x->prev == NONE ? &late->first : &item_at(late, x->prev)->next) = x->next;
	*(x->next == NONE ? &late->last : &item_at(late, x->next)->prev) = x->prev;
	x->listed = false;
}

static void defer(struct apus_dp_late *late, uint32_t idx, struct apus_mono due)
{
	struct item *x = item_at(late, idx);

	unlist(late, x);
	/* A shorter separation must not put the list out of order. */
	if (late->last != NONE && apus_mono_before(due, item_at(late, late->last)->due))
		due = item_at(late, late->last)->due;
	x->due = due;
	x->prev = late->last;
	x->next = NONE;
	x->listed = true;
	*(x->prev == NONE ? &late->first : &item_at(late, x->prev)->next) = idx;
	late->last = idx;
	update_due(late);
}

/* ---- waiting samples ------------------------------------------------------------------------ */

/* The caller owns the sample's slot afterwards. */
static void end_wait(struct apus_dp_inbox *inbox, struct apus_dp_instance *i)
{
	item_at(&inbox->late, apus_dp_instance_idx(i))->waits = false;
	inbox->late.waiting_count--;
	update_due(&inbox->late);
	i->pins--;
	apus_dp_instances_settle(&inbox->history.instances, i);
}

static void drop(struct apus_dp_inbox *inbox, struct apus_dp_instance *i)
{
	const struct apus_dp_history_options *o = &inbox->history.options;
	const struct item *x = item_at(&inbox->late, apus_dp_instance_idx(i));

	if (!x->waits)
		return;
	o->release(o->release_context, x->record.slot_ref);
	end_wait(inbox, i);
}

static struct apus_mono *last_accepted(const struct apus_dp_inbox *inbox,
				       const struct apus_dp_instance *i)
{
	return &apus_dp_instance_cold(&inbox->history.instances, i)->last_accepted;
}

bool apus_dp_late_is_too_soon(const struct apus_dp_inbox *inbox, const struct apus_dp_instance *i,
			      struct apus_mono now)
{
	const struct apus_mono last = *last_accepted(inbox, i);

	return last.ns && inbox->options.separation_ns &&
	       now.ns - last.ns < inbox->options.separation_ns;
}

bool apus_dp_late_is_repeat(const struct apus_dp_inbox *inbox, const struct apus_dp_instance *i,
			    uint64_t identity)
{
	return inbox->repeats_since.ns &&
	       !apus_mono_before(*last_accepted(inbox, i), inbox->repeats_since) &&
	       apus_dp_instance_cold(&inbox->history.instances, i)->last_identity == identity;
}

void apus_dp_late_restart(struct apus_dp_inbox *inbox, struct apus_dp_instance *instance,
			  struct apus_mono at)
{
	if (inbox->late.items)
		drop(inbox, instance);
	if (inbox->options.separation_ns <= 0 && !inbox->repeats_since.ns)
		return;
	*last_accepted(inbox, instance) = at;
	if (inbox->late.items && inbox->options.separation_ns > 0)
		defer(&inbox->late, apus_dp_instance_idx(instance),
		      apus_mono_add(at, inbox->options.separation_ns));
}

enum apus_dp_admit_result apus_dp_late_suppress(struct apus_dp_inbox *inbox,
						const struct apus_dp_arrival *a,
						struct apus_dp_instance *instance,
						struct apus_mono now, struct apus_dp_admission *out)
{
	struct apus_dp_history *h = &inbox->history;
	struct apus_dp_record record;
	struct item *x;

	if (!inbox->late.items || apus_mono_before(now, *last_accepted(inbox, instance)))
		return APUS_DP_REJECTED_RATE;
	x = item_at(&inbox->late, apus_dp_instance_idx(instance));
	apus_dp_inbox_record(inbox, a, now, apus_dp_inbox_expiry(inbox, a, now), &record);
	if (!apus_mono_before(now, record.expires_at))
		return APUS_DP_EXPIRED;
	if (!apus_dp_history_in_order(h, instance, &record, true) ||
	    (x->waits && !apus_dp_history_follows(h, &x->record.receipt, &record.receipt)))
		return APUS_DP_REJECTED_ORDER;
	if (a->slot_ref == NONE)
		return apus_dp_inbox_refuse(inbox, a, APUS_DP_REFUSED_SLOTS, out);
	drop(inbox, instance);
	if (!x->listed) /* the separation has been raised since the last sample */
		defer(&inbox->late, apus_dp_instance_idx(instance),
		      apus_mono_add(*last_accepted(inbox, instance), inbox->options.separation_ns));
	x->record = record;
	x->change = a->change;
	x->waits = out->keeps_slot = true;
	inbox->late.waiting_count++;
	update_due(&inbox->late);
	instance->pins++;
	apus_dp_instances_settle(&h->instances, instance);
	return APUS_DP_REJECTED_RATE;
}

/* Stores the waiting sample as of `at`. It says nothing of its writer's liveliness. Returns the
 * limit that makes the sample go on waiting, if any. */
static enum apus_dp_refusal deliver(struct apus_dp_inbox *inbox, struct apus_dp_instance *i,
				    struct apus_mono at)
{
	const struct item x = *item_at(&inbox->late, apus_dp_instance_idx(i));
	bool has_expired = !apus_mono_before(at, x.record.expires_at);
	enum apus_dp_refusal why;

	if (has_expired || !apus_dp_history_in_order(&inbox->history, i, &x.record, true)) {
		drop(inbox, i);
		return APUS_DP_REFUSED_NOT;
	}
	if ((why = apus_dp_inbox_room(inbox, i)))
		return why;
	end_wait(inbox, i);
	apus_dp_inbox_store(inbox, i, &x.record, x.change, at);
	apus_counter_add(&inbox->counters.late, 1);
	inbox->lapsed++;
	return APUS_DP_REFUSED_NOT;
}

void apus_dp_late_run(struct apus_dp_inbox *inbox, struct apus_mono now)
{
	struct apus_dp_late *late = &inbox->late;
	int64_t step_ns = inbox->options.separation_ns > 0 ? inbox->options.separation_ns : 1;

	for (uint32_t n = 0; n < APUS_DP_SLICE && now.ns >= late->due_ns && late->waiting_count;
	     n++) {
		uint32_t idx = late->first;
		struct item *x = item_at(late, idx);
		struct apus_dp_instance *i = &inbox->history.instances.items[idx];

		if (!x->waits) {
			unlist(late, x);
			update_due(late);
		} else if (apus_dp_history_is_stale(&inbox->history, i)) {
			(void)apus_dp_inbox_refresh(inbox, i);
		} else if (deliver(inbox, i, x->due)) {
			/* No room can come before `now`: the next try is the first one after it. */
			defer(late, idx,
			      apus_mono_add(now, step_ns - (now.ns - x->due.ns) % step_ns));
		}
	}
}

void apus_dp_late_flush(struct apus_dp_inbox *inbox, struct apus_dp_instance *instance,
			uint32_t slot, struct apus_mono now)
{
	const struct item *x;
	enum apus_dp_refusal why;

	if (!inbox->late.waiting_count)
		return;
	x = item_at(&inbox->late, apus_dp_instance_idx(instance));
	apus_dp_late_prune(inbox, instance); /* the filter may have changed since the writer left */
	if (!x->waits || (slot != NONE && x->record.match_slot != slot) ||
	    !(why = deliver(inbox, instance, now)))
		return;
	drop(inbox, instance);
	apus_counter_add(&inbox->counters.refusals[why], 1);
	inbox->counters.rejected++;
	apus_dp_book_loss(&inbox->counters, APUS_DP_LOST_NO_ROOM, 1);
}

void apus_dp_late_prune(struct apus_dp_inbox *inbox, struct apus_dp_instance *instance)
{
	struct item *x = item_at(&inbox->late, apus_dp_instance_idx(instance));
	const struct apus_dp_sample entry = {.record = x->record.receipt, .valid_data = true};

	if (!x->waits || !inbox->filter || !inbox->options.passes ||
	    x->record.filter_generation == inbox->filter_generation)
		return;
	x->record.filter_generation = inbox->filter_generation;
	if (inbox->options.passes(inbox->history.options.release_context, &entry))
		return;
	drop(inbox, instance);
	apus_counter_add(&inbox->counters.pruned, 1);
}

void apus_dp_late_fini(struct apus_dp_inbox *inbox)
{
	for (uint32_t idx = inbox->late.first; idx != NONE; idx = item_at(&inbox->late, idx)->next)
		if (item_at(&inbox->late, idx)->waits)
			drop(inbox, &inbox->history.instances.items[idx]);
}
