/* SPDX-License-Identifier: Apache-2.0 */
/* Admission of any change, the plans of matched writers, ownership and leases; see admit.h. */
#include "dataplane/rhc/steps.h"

#define NONE APUS_DP_NONE

/* ---- memory --------------------------------------------------------------------------------- */

static bool resize(struct apus_dp_inbox *inbox, uint32_t count, struct apus_shm_arena *arena)
{
	struct apus_dp_peers *p = &inbox->peers;
	const struct apus_dp_array arrays[] = {APUS_DP_ARRAY(p->peers, count, p->capacity),
					       APUS_DP_ARRAY(inbox->sets, count, p->capacity)};

	if (apus_dp_block_resize(&inbox->block, arrays, inbox->options.coherent ? 2 : 1, arena,
				 arena ? NULL : inbox->options.history.instances.budget) != 0)
		return false;
	p->capacity = count;
	return true;
}

size_t apus_dp_inbox_init(struct apus_dp_inbox *inbox, const struct apus_dp_inbox_options *options,
			  void *memory)
{
	struct apus_shm_arena arena = {.base = memory};

	*inbox = (struct apus_dp_inbox){
		.options = *options, .peers.due_ns = INT64_MAX, .late.due_ns = INT64_MAX};
	if (!apus_dp_history_init(&inbox->history, &options->history, options->late, &arena) ||
	    !resize(inbox, options->history.instances.match_count_max, &arena))
		return 0;
	return arena.used_bytes;
}

void apus_dp_inbox_fini(struct apus_dp_inbox *inbox)
{
	apus_dp_history_fini(&inbox->history);
	apus_dp_block_fini(&inbox->block, inbox->options.history.instances.budget);
}

bool apus_dp_inbox_add_slots(struct apus_dp_inbox *inbox, uint32_t count)
{
	return apus_dp_instances_add_slots(&inbox->history.instances,
					   inbox->history.instances.keys.capacity, count, NULL) &&
	       resize(inbox, count, NULL);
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
		      (expires || inbox->takes_requests ? APUS_DP_STEP_LIFESPAN : 0) |
		      (o->history.by_source ? APUS_DP_STEP_ORDER : 0) |
		      (o->coherent ? APUS_DP_STEP_SET : 0) |
		      (has_deadline ? APUS_DP_STEP_DEADLINE : 0) |
		      (inbox->addressees || inbox->takes_requests ? APUS_DP_STEP_ADDRESSEE : 0) |
		      (peer->is_durable ? APUS_DP_STEP_DURABLE : 0) |
		      (peer->is_merged ? APUS_DP_STEP_MERGE : 0) |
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

/* An owner that has lost its liveliness or missed the deadline holds nothing. */
static bool takes_ownership(struct apus_dp_inbox *inbox, struct apus_dp_instance *i, uint32_t slot,
			    struct apus_mono now)
{
	const struct apus_dp_peer *peers = inbox->peers.peers;

	if (i->owner != slot && i->owner != NONE && peers[i->owner].lease.alive &&
	    !apus_dp_deadlines_is_overdue(&inbox->history.instances.deadlines,
					  apus_dp_instance_idx(i), now) &&
	    !apus_dp_peer_stronger(&peers[slot], &peers[i->owner]))
		return false;
	if (inbox->options.last_value && i->owner != slot && i->owner != NONE)
		apus_dp_last_value_yield(inbox, i, now);
	i->owner = slot;
	apus_dp_instances_mark(&inbox->history.instances, i, slot);
	return true;
}

/* A standby keeps the instance from becoming NO_WRITERS when the owner leaves. Its samples do not
 * renew its lease, but its registrations last as long as it goes on writing. */
bool apus_dp_inbox_contest(struct apus_dp_inbox *inbox, struct apus_dp_instance *i, uint32_t slot,
			   struct apus_mono now)
{
	if (takes_ownership(inbox, i, slot, now))
		return true;
	apus_dp_peer_stand_by(&inbox->peers, &inbox->peers.peers[slot], now);
	if (i->ever_stored && apus_dp_instances_register(&inbox->history.instances, i, slot))
		apus_dp_instances_settle(&inbox->history.instances, i);
	return false;
}

bool apus_dp_inbox_release(struct apus_dp_inbox *inbox, uint32_t idx, struct apus_mono at)
{
	struct apus_dp_history *h = &inbox->history;
	struct apus_dp_instance *i = apus_dp_history_instance(h, &h->entries[idx]);
	const struct apus_dp_record record = h->entries[idx].record;
	const struct apus_dp_marks marks = apus_dp_history_extra(h, &h->entries[idx])->marks;

	if (record.slot_ref == NONE) {
		apus_dp_history_remove(h, idx);
		return apus_dp_history_change(h, i, &record, &marks);
	}
	i->refs--;
	h->any_expires |= record.expires_at.ns != INT64_MAX;
	apus_dp_history_store(h, i, idx, false, h->options.by_source,
			      &inbox->counters.lost[APUS_DP_LOST_REPLACED]);
	apus_dp_late_restart(inbox, i, apus_dp_identity_of(&record.writer, record.seq, &marks), at);
	if (apus_dp_deadlines_are_set(&h->instances.deadlines))
		apus_dp_deadlines_activity(&h->instances.deadlines, apus_dp_instance_idx(i), at);
	inbox->counters.available++;
	apus_dp_history_change(h, i, &record, &marks);
	return true;
}

/* ---- samples -------------------------------------------------------------------------------- */

/* The last steps: room, store, deadline and liveliness. `i` is NULL for a new instance. */
static enum apus_dp_admit_result store(struct apus_dp_inbox *inbox, const struct apus_dp_arrival *a,
				       struct apus_dp_instance *i, struct apus_mono expires_at,
				       struct apus_mono now, struct apus_dp_admission *out)
{
	struct apus_dp_history *h = &inbox->history;
	struct apus_dp_peer *peer = &inbox->peers.peers[a->match_slot];
	const enum apus_dp_refusal why = apus_dp_history_room(h, i, a->key_bytes);
	bool displaces;
	uint32_t idx;

	if (why || a->slot_ref == NONE || !apus_dp_history_reserve(h)) {
		out->instance = i ? apus_dp_history_handle(i) : APUS_INSTANCE_NONE;
		return apus_dp_inbox_refuse(inbox, a, why ? why : APUS_DP_REFUSED_SLOTS, out);
	}
	if (!i)
		i = apus_dp_instances_insert(&h->instances, a->key, a->key_bytes);
	idx = apus_dp_history_new_entry(h, a->marks);
	apus_dp_inbox_fill(inbox, a, now, expires_at, &h->entries[idx].record);
	apus_dp_history_tick(h, now);
	if (peer->steps & APUS_DP_STEP_LIFESPAN)
		h->any_expires = true;
	displaces = apus_dp_history_store(
		h, i, idx, i->state == APUS_STATE_ALIVE && i->writers & peer->bit,
		h->options.by_source, &inbox->counters.lost[APUS_DP_LOST_REPLACED]);
	out->keeps_slot = out->available = true;
	apus_dp_admit_renew(inbox, peer, now);
	if (peer->steps & APUS_DP_STEP_RATE)
		apus_dp_late_restart(inbox, i, apus_dp_identity_of(&peer->guid, a->seq, a->marks),
				     now);
	if (peer->steps & APUS_DP_STEP_DEADLINE)
		apus_dp_deadlines_activity(&h->instances.deadlines, apus_dp_instance_idx(i), now);
	inbox->counters.available++;
	return displaces ? APUS_DP_DISPLACED : APUS_DP_STORED;
}

/* Takes a sample with data through the `steps` of its writer's plan. */
static enum apus_dp_admit_result admit_data(struct apus_dp_inbox *inbox,
					    const struct apus_dp_arrival *a, uint32_t steps,
					    struct apus_mono now, struct apus_dp_admission *out)
{
	struct apus_dp_instances *t = &inbox->history.instances;
	struct apus_mono expires_at = {INT64_MAX};
	enum apus_dp_admit_result result;
	struct apus_dp_instance *i;
	uint32_t idx = t->keys.count - 1;

	if (steps & APUS_DP_STEP_FILTER) {
		const enum apus_dp_filter_word word =
			apus_dp_inbox_filter(inbox, a->filter_word, a->payload, a->payload_bytes);

		if (word != APUS_DP_FILTER_PASSED)
			return word == APUS_DP_FILTER_FAILED ? APUS_DP_MALFORMED
							     : APUS_DP_REJECTED_FILTER;
	}
	if (steps & APUS_DP_STEP_KEY)
		idx = apus_dp_keytable_search(&t->keys, apus_dp_key_for(&t->keys, a->key,
									(uint32_t)a->key_bytes,
									a->key_is_padded));
	i = idx != APUS_DP_NO_KEY ? apus_dp_inbox_current(inbox, &t->items[idx]) : NULL;
	if (!i)
		apus_dp_instances_reserve(t, a->key_bytes);
	if (steps & APUS_DP_STEP_OWNERSHIP && (!i || i->owner != a->match_slot)) {
		if (!i && !(i = apus_dp_instances_insert(t, a->key, a->key_bytes)))
			return apus_dp_inbox_refuse(inbox, a, APUS_DP_REFUSED_INSTANCES, out);
		if (!apus_dp_inbox_contest(inbox, i, a->match_slot, now))
			return APUS_DP_REJECTED_OWNERSHIP;
	}
	if (steps & APUS_DP_STEP_RATE && i && (result = apus_dp_late_screen(inbox, a, i, now, out)))
		return result;
	if (steps & APUS_DP_STEP_LIFESPAN) {
		expires_at = apus_dp_inbox_expiry(inbox, a, now);
		if (!apus_mono_before(now, expires_at))
			return APUS_DP_EXPIRED;
	}
	if (steps & (APUS_DP_STEP_ORDER | APUS_DP_STEP_SET)) {
		const struct apus_dp_record record =
			apus_dp_inbox_record(inbox, a, now, expires_at);

		if (!apus_dp_history_in_order(&inbox->history, i, &record, true))
			return APUS_DP_REJECTED_ORDER;
		if (steps & APUS_DP_STEP_SET && apus_dp_arrival_is_in_set(a))
			return apus_dp_sets_withhold(inbox, a, i, &record, out);
	}
	return store(inbox, a, i, expires_at, now, out);
}

/* ---- any change ----------------------------------------------------------------------------- */

static struct apus_dp_instance *instance_of(struct apus_dp_inbox *inbox,
					    const struct apus_dp_arrival *a)
{
	const struct apus_dp_instances *t = &inbox->history.instances;
	struct apus_dp_instance *i = NULL;

	if (a->key || t->options.key_bytes_max == 0)
		i = apus_dp_instances_find(t, a->key, a->key_bytes);
	else if (a->key_hash)
		i = apus_dp_instances_find_hash(t, a->key_hash, a->hash_form);
	return apus_dp_inbox_current(inbox, i);
}

static bool is_excluded(struct apus_dp_inbox *inbox, const struct apus_dp_arrival *a)
{
	return (inbox->filter && !inbox->watch_list) ||
	       apus_dp_inbox_is_unwatched(inbox, a->key, a->key_bytes);
}

/* A writer that disposes an instance owns it, also if the reader has had no sample of it: a weaker
 * writer's value may be yet to come. Returns the instance if the application is to see the dispose,
 * which it is for a key of its watch list. Any other filter may exclude the instance. A last-value
 * reader notes the owner even then, because it keeps the weaker writer's value. */
static struct apus_dp_instance *claim_unseen(struct apus_dp_inbox *inbox,
					     const struct apus_dp_arrival *a,
					     struct apus_dp_instance *i, struct apus_mono now)
{
	struct apus_dp_instances *t = &inbox->history.instances;

	if (!inbox->options.exclusive || a->change != APUS_DP_DISPOSE ||
	    (!a->key && t->options.key_bytes_max) || apus_dp_arrival_is_in_set(a) ||
	    (is_excluded(inbox, a) && !inbox->options.last_value))
		return NULL;
	if (!i)
		i = apus_dp_instances_insert(t, a->key, a->key_bytes);
	if (!i || !takes_ownership(inbox, i, a->match_slot, now) || !inbox->watch_list ||
	    is_excluded(inbox, a))
		return NULL;
	apus_dp_history_activate(&inbox->history, i, a->match_slot);
	return i;
}

/* True if the application gets a dispose although the reader does not know its instance. The reader
 * cannot tell a key that it has forgotten from one that it has never had. Until it has forgotten one, a filter that
 * says nothing of the key hides the instances that it has rejected. */
static bool wants_unseen(const struct apus_dp_inbox *inbox, const struct apus_dp_arrival *a)
{
	if (!inbox->history.options.keeps_disposes || !(a->change & APUS_DP_DISPOSE))
		return false;
	if (!inbox->key_filter)
		return !inbox->filter || inbox->history.instances.has_forgotten;
	return a->key &&
	       apus_dp_predicate_eval(inbox->key_filter, a->key, a->key_bytes) != APUS_DP_REJECT;
}

/* Adds the instance of such a dispose. Returns NULL if the dispose has to wait, or is lost. */
static struct apus_dp_instance *add_unseen(struct apus_dp_inbox *inbox,
					   const struct apus_dp_arrival *a,
					   const struct apus_dp_record *record,
					   struct apus_dp_admission *out)
{
	struct apus_dp_history *h = &inbox->history;
	const bool has_key = a->key || !h->instances.options.key_bytes_max;
	struct apus_dp_instance *i =
		has_key ? apus_dp_instances_insert(&h->instances, a->key, a->key_bytes) : NULL;

	if (i)
		return i;
	if (has_key && inbox->sets && apus_dp_arrival_is_in_set(a)) {
		out->result = apus_dp_sets_withhold(inbox, a, NULL, record, out);
	} else if (has_key && a->reliable && apus_dp_history_may_empty(h)) {
		/* An instance can become idle only if the application has something to take or to return. */
		out->result = apus_dp_inbox_refuse(inbox, a, APUS_DP_REFUSED_INSTANCES, out);
	} else {
		apus_dp_count_loss(&inbox->counters,
				   has_key ? APUS_DP_LOST_NO_ROOM : APUS_DP_LOST_MALFORMED, 1);
		out->refusal = has_key ? APUS_DP_REFUSED_INSTANCES : APUS_DP_REFUSED_NOT;
		out->result = APUS_DP_IGNORED;
		out->is_lost = true;
	}
	return NULL;
}

/* The limit that makes a kept dispose wait, if any. A coherent set has its own rule. */
static enum apus_dp_refusal room_for_dispose(struct apus_dp_inbox *inbox,
					     const struct apus_dp_arrival *a,
					     const struct apus_dp_instance *i)
{
	struct apus_dp_history *h = &inbox->history;

	if (!h->options.keeps_disposes || !a->reliable ||
	    (inbox->sets && apus_dp_arrival_is_in_set(a)))
		return APUS_DP_REFUSED_NOT;
	if (apus_dp_history_is_full(h, i))
		return APUS_DP_REFUSED_SAMPLES;
	return apus_dp_history_reserve(h) ? APUS_DP_REFUSED_NOT : APUS_DP_REFUSED_SLOTS;
}

/* A dispose or unregister, which may have come with a sample whose result is `result`. No lifespan applies, and a
 * limit only to a kept dispose. Only the owner disposes, but every writer ends its own registration. */
static enum apus_dp_admit_result change_state(struct apus_dp_inbox *inbox,
					      const struct apus_dp_arrival *a,
					      enum apus_dp_admit_result result,
					      struct apus_mono now, struct apus_dp_admission *out)
{
	struct apus_dp_history *h = &inbox->history;
	struct apus_dp_record record =
		apus_dp_inbox_record(inbox, a, now, (struct apus_mono){INT64_MAX});
	struct apus_dp_instance *i = instance_of(inbox, a);
	const bool disposes = a->change & APUS_DP_DISPOSE;
	enum apus_dp_refusal why;

	if (!a->has_data) {
		if (!i || (!i->ever_stored && apus_dp_instance_withheld(&h->instances, i) == 0)) {
			if (!wants_unseen(inbox, a))
				i = claim_unseen(inbox, a, i, now);
			else if (!i && !(i = add_unseen(inbox, a, &record, out)))
				return out->result;
		}
		if (!i)
			return APUS_DP_IGNORED;
		if (disposes && inbox->options.exclusive &&
		    !takes_ownership(inbox, i, a->match_slot, now))
			result = APUS_DP_REJECTED_OWNERSHIP;
	}
	if (result == APUS_DP_NOTICE) {
		if (disposes && (why = room_for_dispose(inbox, a, i))) {
			out->instance = apus_dp_history_handle(i);
			return apus_dp_inbox_refuse(inbox, a, why, out);
		}
		apus_dp_late_flush(inbox, i, disposes ? NONE : a->match_slot, now);
		if (inbox->sets && apus_dp_arrival_is_in_set(a))
			return apus_dp_sets_withhold(inbox, a, i, &record, out);
		if (disposes && !apus_dp_history_in_order(h, i, &record, false))
			result = APUS_DP_REJECTED_ORDER;
		else
			apus_dp_peer_assert(&inbox->peers, &inbox->peers.peers[a->match_slot], now);
	}
	if (result > APUS_DP_NOTICE)
		record.change &= APUS_DP_UNREGISTER;
	out->available |= apus_dp_history_change(h, i, &record, a->marks);
	return result;
}

/* Admits the dispose of a change that has a sample too. A filter or the lifespan rejects only the sample. */
static enum apus_dp_admit_result admit_disposing(struct apus_dp_inbox *inbox,
						 const struct apus_dp_arrival *a, uint32_t steps,
						 struct apus_mono now,
						 struct apus_dp_admission *out)
{
	/* The time-based filter would let a later sample replace this one. */
	const enum apus_dp_admit_result result =
		admit_data(inbox, a, steps & ~APUS_DP_STEP_RATE, now, out);
	struct apus_dp_arrival dispose = *a;

	if (result <= APUS_DP_NOTICE || result == APUS_DP_REJECTED_OWNERSHIP)
		return change_state(inbox, a, result, now, out);
	if (result != APUS_DP_REJECTED_FILTER && result != APUS_DP_EXPIRED)
		return result;
	dispose.has_data = false;
	return change_state(inbox, &dispose, APUS_DP_NOTICE, now, out);
}

enum apus_dp_admit_result apus_dp_admit(struct apus_dp_inbox *inbox,
					const struct apus_dp_arrival *a, struct apus_mono now,
					struct apus_dp_admission *out)
{
	uint32_t key_bytes_max = inbox->options.history.instances.key_bytes_max, steps;

	*out = (struct apus_dp_admission){.result = APUS_DP_MALFORMED};
	if (a->match_slot >= inbox->peers.capacity || !inbox->peers.peers[a->match_slot].used ||
	    (a->has_data && key_bytes_max && !a->key) || a->key_bytes > key_bytes_max)
		return out->result;
	steps = inbox->peers.peers[a->match_slot].steps;
	if (APUS_UNLIKELY(apus_dp_inbox_is_behind(inbox, now)))
		apus_dp_inbox_catch_up(inbox, now);
	if (APUS_UNLIKELY(inbox->history.purges) && !inbox->history.is_purging)
		apus_dp_history_purge(&inbox->history, now);
	if (steps & APUS_DP_STEP_SET && (out->result = apus_dp_sets_follow(inbox, a, now, out)))
		return out->result;
	if (APUS_UNLIKELY(a->change & APUS_DP_DISPOSE) && a->has_data &&
	    inbox->history.options.keeps_disposes)
		return out->result = admit_disposing(inbox, a, steps, now, out);
	out->result =
		APUS_LIKELY(a->has_data) ? admit_data(inbox, a, steps, now, out) : APUS_DP_NOTICE;
	if (APUS_UNLIKELY(a->change) &&
	    (out->result <= APUS_DP_NOTICE || out->result == APUS_DP_REJECTED_OWNERSHIP))
		out->result = change_state(inbox, a, out->result, now, out);
	if (steps & APUS_DP_STEP_LAST_VALUE && out->result != APUS_DP_REFUSED &&
	    out->result != APUS_DP_MALFORMED)
		apus_dp_last_value_update(inbox, a, instance_of(inbox, a), now, out);
	return out->result;
}

/* ---- writers that leave --------------------------------------------------------------------- */

static void writer_gone(struct apus_dp_inbox *inbox, uint32_t slot, struct apus_mono now,
			bool disposes)
{
	apus_dp_late_run(inbox, now);
	apus_dp_inbox_depart(inbox,
			     (struct apus_dp_event){APUS_DP_EVENT_DEPARTURE, slot,
						    inbox->peers.peers[slot].guid, now,
						    inbox->peers.peers[slot].is_stored, disposes});
}

void apus_dp_inbox_unmatch(struct apus_dp_inbox *inbox, uint32_t slot, struct apus_mono now)
{
	apus_invariant(slot < inbox->peers.capacity && inbox->peers.peers[slot].used);
	apus_dp_inbox_catch_up(inbox, now);
	apus_dp_sets_abandon(inbox, slot, now);
	writer_gone(inbox, slot, now, inbox->peers.peers[slot].disposes);
	apus_dp_peers_remove(&inbox->peers, slot, now);
}

void apus_dp_inbox_catch_up(struct apus_dp_inbox *inbox, struct apus_mono now)
{
	struct apus_mono at;

	apus_dp_peers_expire(&inbox->peers, now);
	for (uint32_t slot; (slot = apus_dp_peers_sweep_next(&inbox->peers, now, &at)) != NONE;)
		writer_gone(inbox, slot, at, false);
	apus_dp_late_run(inbox, now);
}
