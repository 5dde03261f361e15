/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Late delivery: the last sample that the time-based filter suppressed waits until the minimum
 * separation has passed, so a reliable reader ends up with the last value (DDS 1.4 §2.2.3.12).
 *
 * The separation is the same for all instances, so their due instants rise in the order in which
 * they are set. One list therefore replaces a timer for each instance. An instance with a waiting
 * sample is always in the list. That sample is a withheld entry.
 */
#include "dataplane/rhc/steps.h"

#define NONE APUS_DP_NONE

/* No sample may wait at the head. Then due_ns is early, which costs one needless check. */
static int64_t update_due(struct apus_dp_inbox *inbox)
{
	const struct apus_dp_instances *t = &inbox->history.instances;

	inbox->late.due_ns = inbox->late.waiting_count
				     ? t->cold[t->lists[APUS_DP_LATE].first].due.ns
				     : INT64_MAX;
	return inbox->late.due_ns;
}

static void defer(struct apus_dp_inbox *inbox, struct apus_dp_instance *i, struct apus_mono due)
{
	struct apus_dp_instances *t = &inbox->history.instances;

	apus_dp_instances_list(t, i, APUS_DP_LATE, false);
	/* A shorter separation must not put the list out of order. */
	if (t->lists[APUS_DP_LATE].count)
		due.ns = apus_seq_max(due.ns, t->cold[t->lists[APUS_DP_LATE].last].due.ns);
	apus_dp_instance_cold(t, i)->due = due;
	apus_dp_instances_list(t, i, APUS_DP_LATE, true);
	update_due(inbox);
}

/* Returns the entry that has waited until now, or NONE. */
static uint32_t set_waiting(struct apus_dp_inbox *inbox, struct apus_dp_instance *i, uint32_t idx)
{
	struct apus_dp_instance_cold *c = apus_dp_instance_cold(&inbox->history.instances, i);
	const uint32_t before = c->waiting;

	c->waiting = idx;
	inbox->late.waiting_count += (idx != NONE) - (before != NONE);
	update_due(inbox);
	return before;
}

void apus_dp_late_drop(struct apus_dp_inbox *inbox, struct apus_dp_instance *i)
{
	if (apus_dp_instance_waiting(&inbox->history.instances, i) != NONE)
		apus_dp_history_remove(&inbox->history, set_waiting(inbox, i, NONE));
}

static uint64_t hash_of(struct apus_sample_identity identity)
{
	return apus_guid_hash(&identity.guid) + (uint64_t)identity.seq;
}

void apus_dp_late_restart(struct apus_dp_inbox *inbox, struct apus_dp_instance *i,
			  struct apus_sample_identity identity, struct apus_mono at)
{
	apus_dp_late_drop(inbox, i);
	if (inbox->options.separation_ns > 0 || inbox->repeats_since.ns)
		apus_dp_instance_cold(&inbox->history.instances, i)->last_accepted = at;
	if (inbox->repeats_since.ns)
		apus_dp_instance_cold(&inbox->history.instances, i)->last_identity =
			hash_of(identity);
	if (inbox->options.late && inbox->options.separation_ns > 0)
		defer(inbox, i, apus_mono_add(at, inbox->options.separation_ns));
}

enum apus_dp_admit_result apus_dp_late_screen(struct apus_dp_inbox *inbox,
					      const struct apus_dp_arrival *a,
					      struct apus_dp_instance *i, struct apus_mono now,
					      struct apus_dp_admission *out)
{
	struct apus_dp_history *h = &inbox->history;
	const struct apus_dp_instance_cold *c = apus_dp_instance_cold(&h->instances, i);
	const struct apus_guid *sender = &inbox->peers.peers[a->match_slot].guid;
	const int64_t separation_ns = inbox->options.separation_ns, last_ns = c->last_accepted.ns;
	struct apus_dp_record record;

	if (a->marks && inbox->repeats_since.ns && last_ns >= inbox->repeats_since.ns &&
	    c->last_identity == hash_of(apus_dp_identity_of(sender, a->seq, a->marks)))
		return APUS_DP_REJECTED_ORDER;
	if (!last_ns || !separation_ns || now.ns - last_ns >= separation_ns)
		return APUS_DP_STORED;
	if (!inbox->options.late || now.ns < last_ns)
		return APUS_DP_REJECTED_RATE;
	record = apus_dp_inbox_record(inbox, a, now, apus_dp_inbox_expiry(inbox, a, now));
	if (!apus_mono_before(now, record.expires_at))
		return APUS_DP_EXPIRED;
	if (!apus_dp_history_in_order(h, i, &record, true) ||
	    (c->waiting != NONE && h->options.by_source &&
	     apus_dp_source_order(&h->entries[c->waiting].record, &record) >= 0))
		return APUS_DP_REJECTED_ORDER;
	if (a->slot_ref == NONE || (c->waiting == NONE && !apus_dp_history_reserve(h)))
		return apus_dp_inbox_refuse(inbox, a, APUS_DP_REFUSED_SLOTS, out);
	apus_dp_late_drop(inbox, i);
	if (!apus_dp_instance_is_in(i, APUS_DP_LATE)) /* the separation has been raised */
		defer(inbox, i, apus_mono_add(c->last_accepted, separation_ns));
	set_waiting(inbox, i, apus_dp_history_withhold(h, i, &record, a->marks));
	out->keeps_slot = true;
	return APUS_DP_REJECTED_RATE;
}

/* Stores the waiting sample as of `at`. It says nothing of its writer's liveliness. Returns the
 * limit that makes the sample go on waiting, if any. */
static enum apus_dp_refusal deliver(struct apus_dp_inbox *inbox, struct apus_dp_instance *i,
				    struct apus_mono at)
{
	const struct apus_dp_history *h = &inbox->history;
	const uint32_t idx = apus_dp_instance_waiting(&h->instances, i);
	enum apus_dp_refusal why = APUS_DP_REFUSED_NOT;

	if (apus_dp_inbox_prunes(inbox, idx) || at.ns >= h->entries[idx].record.expires_at.ns ||
	    !apus_dp_history_in_order(h, i, &h->entries[idx].record, true)) {
		apus_dp_late_drop(inbox, i);
	} else if (!(why = apus_dp_history_room(h, i, 0))) {
		inbox->lapsed += apus_dp_inbox_release(inbox, set_waiting(inbox, i, NONE), at);
		apus_counter_add(&inbox->counters.late, 1);
	}
	return why;
}

void apus_dp_late_run(struct apus_dp_inbox *inbox, struct apus_mono now)
{
	struct apus_dp_instances *t = &inbox->history.instances;
	const int64_t step_ns = apus_seq_max(inbox->options.separation_ns, 1);

	for (uint32_t n = 0;
	     inbox->late.waiting_count && now.ns >= update_due(inbox) && n < APUS_DP_SLICE; n++) {
		struct apus_dp_instance *i = &t->items[t->lists[APUS_DP_LATE].first];
		const struct apus_mono due = {inbox->late.due_ns};

		if (apus_dp_instance_waiting(t, i) == NONE)
			apus_dp_instances_list(t, i, APUS_DP_LATE, false);
		else if (apus_dp_history_is_stale(&inbox->history, i))
			(void)apus_dp_inbox_refresh(inbox, i);
		else if (deliver(inbox, i, due))
			/* No room can come before `now`: the next try is the first one after it. */
			defer(inbox, i, apus_mono_add(now, step_ns - (now.ns - due.ns) % step_ns));
	}
}

void apus_dp_late_flush(struct apus_dp_inbox *inbox, struct apus_dp_instance *i, uint32_t slot,
			struct apus_mono now)
{
	const uint32_t idx = apus_dp_instance_waiting(&inbox->history.instances, i);
	enum apus_dp_refusal why;

	if (idx == NONE ||
	    (slot != NONE && inbox->history.entries[idx].record.match_slot != slot) ||
	    !(why = deliver(inbox, i, now)))
		return;
	apus_dp_late_drop(inbox, i);
	apus_counter_add(&inbox->counters.refusals[why], 1);
	inbox->counters.rejected++;
	apus_dp_count_loss(&inbox->counters, APUS_DP_LOST_NO_ROOM, 1);
}
