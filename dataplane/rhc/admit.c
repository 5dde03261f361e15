/* SPDX-License-Identifier: Apache-2.0 */
/* Admission of any change, the plans of matched writers, ownership and leases; see admit.h. */
#include "dataplane/rhc/steps.h"

#define NONE APUS_DP_NONE

static const struct apus_mono never = {INT64_MAX};

/* ---- memory --------------------------------------------------------------------------------- */

static struct apus_dp_history_options history_options(const struct apus_dp_inbox_options *o,
						      void **late_items)
{
	struct apus_dp_history_options history = o->history;

	if (o->late) {
		history.instances.extra_bytes = (uint32_t)apus_dp_late_item_bytes();
		history.instances.extra = late_items;
	}
	return history;
}

static size_t slots_bytes(const struct apus_dp_inbox_options *o, uint32_t count)
{
	return count *
	       (sizeof(struct apus_dp_peer) + (o->coherent ? sizeof(struct apus_dp_set) : 0));
}

size_t apus_dp_inbox_bytes(const struct apus_dp_inbox_options *options)
{
	struct apus_dp_history_options history = history_options(options, NULL);
	size_t bytes = apus_dp_history_bytes(&history);

	return bytes ? bytes + slots_bytes(options, history.instances.match_count_max) : 0;
}

int apus_dp_inbox_init(struct apus_dp_inbox *inbox, const struct apus_dp_inbox_options *options,
		       void *memory)
{
	struct apus_dp_history_options history = history_options(options, &inbox->late.items);
	uint32_t count = history.instances.match_count_max;
	struct apus_dp_peer *peers = (void *)((uint8_t *)memory + apus_dp_history_bytes(&history));

	*inbox = (struct apus_dp_inbox){
		.options = *options,
		.late = {.due_ns = INT64_MAX, .first = NONE, .last = NONE},
	};
	if (apus_dp_history_init(&inbox->history, &history, memory) != 0)
		return APUS_EINVAL;
	apus_dp_peers_init(&inbox->peers, peers, count);
	if (options->coherent)
		inbox->sets = memset(peers + count, 0, count * sizeof(*inbox->sets));
	return 0;
}

void apus_dp_inbox_fini(struct apus_dp_inbox *inbox)
{
	apus_dp_late_fini(inbox);
	apus_dp_history_fini(&inbox->history);
	apus_dp_block_fini(&inbox->block, inbox->options.history.instances.budget);
}

bool apus_dp_inbox_add_slots(struct apus_dp_inbox *inbox, uint32_t count)
{
	struct apus_dp_peers *p = &inbox->peers;
	const struct apus_dp_array arrays[] = {APUS_DP_ARRAY(p->peers, count, p->capacity),
					       APUS_DP_ARRAY(inbox->sets, count, p->capacity)};

	if (!apus_dp_instances_add_slots(&inbox->history.instances, count) ||
	    apus_dp_block_resize(&inbox->block, arrays, inbox->sets ? 2 : 1, NULL,
				 inbox->options.history.instances.budget) != 0)
		return false;
	p->capacity = count;
	return true;
}

/* ---- plans ---------------------------------------------------------------------------------- */

static void plan(struct apus_dp_inbox *inbox, uint32_t slot)
{
	const struct apus_dp_inbox_options *o = &inbox->options;
	struct apus_dp_peer *peer = &inbox->peers.peers[slot];
	bool expires = o->lifespan_ns != APUS_INFINITE_NS || peer->lifespan_ns != APUS_INFINITE_NS;
	bool has_deadline = apus_dp_deadlines_are_set(&inbox->history.instances.deadlines);

	peer->bit = slot < APUS_DP_NEAR_WRITERS ? UINT64_C(1) << slot : 0;
	peer->steps = (o->history.instances.key_bytes_max ? APUS_DP_STEP_KEY : 0) |
		      (inbox->filter ? APUS_DP_STEP_FILTER : 0) |
		      (o->exclusive ? APUS_DP_STEP_OWNERSHIP : 0) |
		      (o->separation_ns > 0 || o->late ? APUS_DP_STEP_RATE : 0) |
		      (inbox->repeats_since.ns ? APUS_DP_STEP_RATE : 0) |
		      (expires ? APUS_DP_STEP_LIFESPAN : 0) |
		      (o->history.by_source ? APUS_DP_STEP_ORDER : 0) |
		      (o->coherent ? APUS_DP_STEP_SET : 0) |
		      (has_deadline ? APUS_DP_STEP_DEADLINE : 0) |
		      (inbox->addressees ? APUS_DP_STEP_ADDRESSEE : 0) |
		      (peer->is_durable ? APUS_DP_STEP_DURABLE : 0) |
		      (peer->converts ? APUS_DP_STEP_CONVERT : 0) |
		      (o->last_value ? APUS_DP_STEP_LAST_VALUE : 0);
}

void apus_dp_inbox_plan(struct apus_dp_inbox *inbox)
{
	for (uint32_t slot = 0; slot < inbox->peers.capacity; slot++)
		if (inbox->peers.peers[slot].used)
			plan(inbox, slot);
}

int apus_dp_inbox_match(struct apus_dp_inbox *inbox, uint32_t slot, const struct apus_guid *guid,
			int32_t strength, int64_t lease_ns, int64_t lifespan_ns,
			struct apus_mono now)
{
	int rc = apus_dp_peers_set(&inbox->peers, slot, guid, strength, lease_ns, lifespan_ns, now);

	if (rc == 0)
		plan(inbox, slot);
	return rc;
}

/* ---- rare parts of the steps ---------------------------------------------------------------- */

/* An owner that has lapsed or missed the deadline holds nothing. */
static bool takes_ownership(struct apus_dp_inbox *inbox, struct apus_dp_instance *i, uint32_t slot,
			    struct apus_mono now)
{
	const struct apus_dp_peer *peers = inbox->peers.peers;

	if (i->owner != slot && i->owner != NONE && peers[i->owner].lease.alive &&
	    !apus_dp_deadlines_is_overdue(&inbox->history.instances.deadlines,
					  apus_dp_instance_idx(i), now) &&
	    !apus_dp_peer_stronger(&peers[slot], &peers[i->owner]))
		return false;
	i->owner = slot;
	return true;
}

/* A standby keeps the instance from becoming NO_WRITERS when the owner leaves. Its samples do not
 * renew its lease, but its registrations last as long as it goes on writing. */
bool apus_dp_inbox_contest(struct apus_dp_inbox *inbox, struct apus_dp_instance *i, uint32_t slot,
			   struct apus_mono now)
{
	struct apus_dp_peer *peer = &inbox->peers.peers[slot];
	struct apus_mono due = apus_mono_add(now, peer->lease.lease_ns);

	if (takes_ownership(inbox, i, slot, now))
		return true;
	peer->standby_at = now;
	peer->swept = false;
	if (apus_dp_is_finite(peer->lease.lease_ns) && due.ns < inbox->peers.due_ns)
		inbox->peers.due_ns = due.ns;
	if (i->ever_stored && apus_dp_instances_register(&inbox->history.instances, i, slot))
		apus_dp_instances_settle(&inbox->history.instances, i);
	return false;
}

bool apus_dp_inbox_change_state(struct apus_dp_inbox *inbox, struct apus_dp_instance *instance,
				const struct apus_dp_record *record, uint8_t change, bool with_data)
{
	bool changed = false;

	if (change & APUS_DP_DISPOSE)
		changed = apus_dp_history_dispose(&inbox->history, instance, record, !with_data);
	if (change & APUS_DP_UNREGISTER)
		changed |= apus_dp_history_unregister(&inbox->history, instance, record);
	return changed;
}

enum apus_dp_refusal apus_dp_inbox_room(struct apus_dp_inbox *inbox,
					const struct apus_dp_instance *instance)
{
	enum apus_dp_refusal why = apus_dp_history_room(&inbox->history, instance, 0);

	return why || apus_dp_history_reserve(&inbox->history) ? why : APUS_DP_REFUSED_SLOTS;
}

void apus_dp_inbox_store(struct apus_dp_inbox *inbox, struct apus_dp_instance *instance,
			 const struct apus_dp_record *record, uint8_t change, struct apus_mono at)
{
	struct apus_dp_history *h = &inbox->history;

	if (apus_dp_history_displaces(h, instance))
		apus_dp_inbox_displace(inbox, instance);
	apus_dp_history_store(h, instance, record, &(bool){false});
	apus_dp_late_restart(inbox, instance, at);
	if (apus_dp_deadlines_are_set(&h->instances.deadlines))
		apus_dp_deadlines_activity(&h->instances.deadlines, apus_dp_instance_idx(instance),
					   at);
	inbox->counters.available++;
	apus_dp_inbox_change_state(inbox, instance, record, change, true);
}

/* ---- any change ----------------------------------------------------------------------------- */

static struct apus_dp_instance *instance_of(struct apus_dp_inbox *inbox,
					    const struct apus_dp_arrival *a)
{
	const struct apus_dp_instances *t = &inbox->history.instances;

	if (a->key || t->options.key_bytes_max == 0)
		return apus_dp_inbox_current(inbox,
					     apus_dp_instances_find(t, a->key, a->key_bytes));
	return a->key_hash ? apus_dp_inbox_current(inbox, apus_dp_instances_find_hash(
								  t, a->key_hash, a->hash_form))
			   : NULL;
}

/* A writer that disposes an instance owns it, also if the reader has had no sample of it: a weaker
 * writer's value may be yet to come. Returns the instance if the application is to see the dispose,
 * which it is for a key of its watch list. Any other filter may exclude the instance. */
static struct apus_dp_instance *claim_unseen(struct apus_dp_inbox *inbox,
					     const struct apus_dp_arrival *a,
					     struct apus_dp_instance *i, struct apus_mono now)
{
	struct apus_dp_instances *t = &inbox->history.instances;

	if (!inbox->options.exclusive || a->change != APUS_DP_DISPOSE ||
	    (!a->key && t->options.key_bytes_max) || apus_dp_arrival_is_in_set(a) ||
	    (inbox->filter && !inbox->watch_list) ||
	    apus_dp_inbox_is_unwatched(inbox, a->key, a->key_bytes))
		return NULL;
	if (!i) {
		apus_dp_instances_reserve(t, a->key_bytes);
		i = apus_dp_instances_insert(t, a->key, a->key_bytes);
	}
	if (!i || !takes_ownership(inbox, i, a->match_slot, now) || !inbox->watch_list)
		return NULL;
	apus_dp_history_activate(&inbox->history, i, a->match_slot);
	return i;
}

/* A dispose or unregister without data. No filter, lifespan or limit applies. Only the owner
 * disposes, but every writer ends its own registration. */
static enum apus_dp_admit_result admit_state_change(struct apus_dp_inbox *inbox,
						    const struct apus_dp_arrival *a,
						    struct apus_mono now,
						    struct apus_dp_admission *out)
{
	struct apus_dp_instance *i = instance_of(inbox, a);
	enum apus_dp_admit_result result = APUS_DP_NOTICE;
	bool disposes = a->change & APUS_DP_DISPOSE;
	struct apus_dp_record record;

	if (!i || (!i->ever_stored && apus_dp_instance_withheld(&inbox->history.instances, i) == 0))
		i = claim_unseen(inbox, a, i, now);
	if (!i)
		return APUS_DP_IGNORED;
	apus_dp_inbox_record(inbox, a, now, never, &record);
	if (disposes && inbox->options.exclusive &&
	    !takes_ownership(inbox, i, a->match_slot, now)) {
		result = APUS_DP_REJECTED_OWNERSHIP;
	} else {
		apus_dp_late_flush(inbox, i, disposes ? NONE : a->match_slot, now);
		if (inbox->sets && apus_dp_arrival_is_in_set(a))
			return apus_dp_sets_withhold(inbox, a, i, &record, out);
		if (disposes && !apus_dp_history_in_order(&inbox->history, i, &record, false))
			result = APUS_DP_REJECTED_ORDER;
	}
	out->available |= apus_dp_inbox_change_state(
		inbox, i, &record,
		result == APUS_DP_NOTICE ? a->change : a->change & APUS_DP_UNREGISTER, false);
	if (result == APUS_DP_NOTICE)
		apus_dp_peer_assert(&inbox->peers, &inbox->peers.peers[a->match_slot], now);
	return result;
}

/* The dispose or unregister that came with a sample. */
static void change_state_after_data(struct apus_dp_inbox *inbox, const struct apus_dp_arrival *a,
				    struct apus_mono now, struct apus_dp_admission *out)
{
	struct apus_dp_record record;

	if (!out->available && out->result != APUS_DP_REJECTED_OWNERSHIP)
		return;
	apus_dp_inbox_record(inbox, a, now, never, &record);
	if (out->result == APUS_DP_REJECTED_OWNERSHIP)
		out->available |= apus_dp_inbox_change_state(inbox, instance_of(inbox, a), &record,
							     a->change & APUS_DP_UNREGISTER, true);
	else if (out->result <= APUS_DP_DISPLACED)
		apus_dp_inbox_change_state(inbox, instance_of(inbox, a), &record, a->change, true);
}

static void update_last_value(struct apus_dp_inbox *inbox, const struct apus_dp_arrival *a,
			      struct apus_mono now, struct apus_dp_admission *out)
{
	struct apus_dp_instance *i;

	if (out->result == APUS_DP_REFUSED || out->result == APUS_DP_MALFORMED)
		return;
	if (!a->change)
		apus_dp_last_value_keep(inbox, a, now, out);
	else if ((i = instance_of(inbox, a)))
		apus_dp_last_value_forget(inbox, i, a, now);
}

static enum apus_dp_admit_result admit(struct apus_dp_inbox *inbox, const struct apus_dp_arrival *a,
				       struct apus_mono now, struct apus_dp_admission *out)
{
	uint32_t key_bytes_max = inbox->options.history.instances.key_bytes_max, steps;

	if (a->match_slot >= inbox->peers.capacity || !inbox->peers.peers[a->match_slot].used ||
	    (a->has_data && key_bytes_max && !a->key) || a->key_bytes > key_bytes_max)
		return APUS_DP_MALFORMED;
	steps = inbox->peers.peers[a->match_slot].steps;
	if (APUS_UNLIKELY(apus_dp_inbox_is_behind(inbox, now)))
		apus_dp_inbox_catch_up(inbox, now);
	if (APUS_UNLIKELY(inbox->history.purges) && !inbox->history.is_purging)
		apus_dp_history_purge(&inbox->history, now);
	if (steps & APUS_DP_STEP_SET && (out->result = apus_dp_sets_follow(inbox, a, now, out)))
		return out->result;
	out->result = APUS_LIKELY(a->has_data) ? apus_dp_admit_data(inbox, a, steps, now, out)
					       : admit_state_change(inbox, a, now, out);
	if (APUS_UNLIKELY(a->change) && a->has_data)
		change_state_after_data(inbox, a, now, out);
	if (steps & APUS_DP_STEP_LAST_VALUE)
		update_last_value(inbox, a, now, out);
	return out->result;
}

enum apus_dp_admit_result apus_dp_admit(struct apus_dp_inbox *inbox,
					const struct apus_dp_arrival *arrival, struct apus_mono now,
					struct apus_dp_admission *out)
{
	*out = (struct apus_dp_admission){0};
	out->result = admit(inbox, arrival, now, out);
	return out->result;
}

/* ---- writers that leave --------------------------------------------------------------------- */

static void writer_gone(struct apus_dp_inbox *inbox, uint32_t slot, struct apus_mono now)
{
	apus_dp_late_run(inbox, now);
	apus_dp_inbox_post(inbox, (struct apus_dp_event){APUS_DP_EVENT_DEPARTURE, slot,
							 inbox->peers.peers[slot].guid, now,
							 inbox->peers.peers[slot].is_stored});
}

uint32_t apus_dp_inbox_unmatch(struct apus_dp_inbox *inbox, uint32_t slot, struct apus_mono now)
{
	uint64_t before = inbox->lapsed;

	if (slot >= inbox->peers.capacity || !inbox->peers.peers[slot].used)
		return 0;
	apus_dp_inbox_catch_up(inbox, now);
	apus_dp_sets_abandon(inbox, slot, now);
	writer_gone(inbox, slot, now);
	apus_dp_peers_remove(&inbox->peers, slot, now);
	return (uint32_t)(inbox->lapsed - before);
}

/* When a silent writer loses its registrations. */
static struct apus_mono sweep_time(const struct apus_dp_peer *peer)
{
	return apus_mono_add(apus_mono_before(peer->lease.since, peer->standby_at)
				     ? peer->standby_at
				     : peer->lease.since,
			     peer->lease.lease_ns);
}

/* Books the leases that have expired, and sets peers.due_ns. Returns the writer that has to lose
 * its registrations first, or NULL. */
static struct apus_dp_peer *next_to_sweep(struct apus_dp_peers *p, struct apus_mono now)
{
	struct apus_dp_peer *first = NULL;

	p->due_ns = INT64_MAX;
	for (struct apus_dp_peer *peer = p->peers; peer < p->peers + p->capacity; peer++) {
		struct apus_mono due;

		if (!peer->used || peer->swept || !apus_dp_is_finite(peer->lease.lease_ns))
			continue;
		apus_dp_peer_expire(p, peer, now);
		due = peer->lease.alive ? apus_dp_lease_due(&peer->lease) : sweep_time(peer);
		if (apus_mono_before(now, due))
			p->due_ns = due.ns < p->due_ns ? due.ns : p->due_ns;
		else if (!first || apus_mono_before(due, sweep_time(first)))
			first = peer;
	}
	return first;
}

uint32_t apus_dp_inbox_catch_up(struct apus_dp_inbox *inbox, struct apus_mono now)
{
	bool checks_leases = now.ns >= inbox->peers.due_ns;
	uint64_t before = inbox->lapsed;
	struct apus_dp_peer *peer;

	while (checks_leases && (peer = next_to_sweep(&inbox->peers, now))) {
		peer->swept = true;
		writer_gone(inbox, (uint32_t)(peer - inbox->peers.peers), sweep_time(peer));
	}
	apus_dp_late_run(inbox, now);
	return (uint32_t)(inbox->lapsed - before);
}

void apus_dp_inbox_assert(struct apus_dp_inbox *inbox, uint32_t slot, struct apus_mono now)
{
	if (slot >= inbox->peers.capacity || !inbox->peers.peers[slot].used)
		return;
	apus_dp_inbox_catch_up(inbox, now);
	apus_dp_peer_assert(&inbox->peers, &inbox->peers.peers[slot], now);
}
