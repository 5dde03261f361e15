/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The current values of the keys that a reader has added to its watch list.
 *
 * The reader has passed the numbers of those samples, so the writer makes *repeats*: copies with new
 * numbers and the original identity. A repeat is detached from its instance, and every other reader
 * rejects it. Subflows pass over repeats, and the reader on the network requests them like its history.
 *
 * Under exclusive ownership a dispose is a current value too, because it overrules weaker writers.
 */
#include "dataplane/writer/write.h"

#define NONE APUS_SHM_NO_SLOT

/* The samples that one call examines, and the bytes that it copies. */
#define SLICE_SAMPLES 2048
#define SLICE_BYTES   (UINT32_C(256) << 10)
/* A reader can add keys faster than its path carries their values, so the bytes are limited like the slots. */
#define REPEAT_BYTES (UINT64_C(64) << 20)

static bool is_owed(const struct apus_dp_writer *w, const struct apus_dp_entry *e)
{
	const struct apus_dp_writer_state *s = &w->readers.states[e->passed];

	return s->match_id && apus_dp_repeat_is_for(e, s) && apus_dp_writer_acked_by(w, s) < e->seq;
}

/* Frees old repeats, and returns how many more a reader may have. A stopped reader leaves half of the
 * slots and bytes to the others. While those are plenty, a repeat stays until all readers have its GAP. */
static uint32_t make_room(struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	struct apus_dp_cache *c = &w->cache;
	uint32_t left = c->repeat_count, own = 0,
		 slot = apus_dp_cache_find_from(c, w->seq.first_repeat);
	uint64_t bytes = 0, own_bytes = 0;

	w->seq.first_repeat = w->seq.last + 1;
	for (uint32_t next; left && slot != NONE; slot = next) {
		const struct apus_dp_entry *e = &c->entries[slot];

		next = apus_dp_cache_next(c, slot);
		if (!e->is_repeat)
			continue;
		left--;
		if (e->seq <= w->seq.min_acked ||
		    ((c->repeat_count >= c->limits.repeat_slots / 4 || bytes >= REPEAT_BYTES / 4) &&
		     !is_owed(w, e))) {
			apus_dp_cache_remove(c, slot);
		} else {
			const bool is_own = e->passed == s->idx && is_owed(w, e);

			w->seq.first_repeat = apus_seq_min(w->seq.first_repeat, e->seq);
			own += is_own;
			bytes += e->payload_bytes;
			own_bytes += is_own * e->payload_bytes;
		}
	}
	if (own && bytes + own_bytes >= REPEAT_BYTES)
		return 0;
	return (uint32_t)apus_seq_max(
		((int64_t)c->limits.repeat_slots - c->repeat_count - own + 1) / 2, 0);
}

static bool is_wanted(const struct apus_dp_cache *c, uint32_t slot,
		      const struct apus_dp_repeat *job, const struct apus_dp_predicate *filter)
{
	const struct apus_dp_entry *e = &c->entries[slot];

	if (e->detached || c->instances[e->instance_idx].newest != slot)
		return false;
	if (e->kind == APUS_DISPOSE && job->disposed) {
		uint8_t short_key[APUS_SHORT_KEY_BYTES];

		return job->is_for_all ||
		       apus_dp_predicate_eval(
			       job->disposed,
			       apus_dp_keytable_key(&c->keys, e->instance_idx, short_key),
			       c->instances[e->instance_idx].key_bytes) == APUS_DP_PASS;
	}
	return e->kind == APUS_ALIVE &&
	       (job->is_for_all ||
		apus_dp_predicate_eval(job->keys, e->payload, e->payload_bytes) == APUS_DP_PASS) &&
	       (!filter ||
		apus_dp_predicate_eval(filter, e->payload, e->payload_bytes) != APUS_DP_REJECT);
}

static bool add_repeat(struct apus_dp_writer *w, uint32_t original, uint32_t state_idx)
{
	struct apus_dp_cache *c = &w->cache;
	const uint32_t slot = apus_dp_cache_add_repeat(c, original, w->seq.last + 1);
	const struct apus_dp_entry *e = &c->entries[original];
	const struct apus_dp_marks *own = apus_dp_cache_marks(e);
	const struct apus_sample_identity id = apus_dp_identity_of(&w->config.guid, e->seq, own);
	struct apus_dp_marks marks = apus_dp_marks_original(&id.guid, id.seq, 0);

	if (slot == NONE)
		return false;
	/* An ordered subscriber must not show the value before the publisher's earlier samples. */
	marks.group_seq = own->group_seq;
	memcpy(apus_dp_buffer_of(c->entries[slot].payload)->user, &marks, sizeof(marks));
	c->entries[slot].passed = state_idx;
	w->seq.last++;
	return true;
}

/* A filtered subflow covers the repeats of other readers with its next GAP. */
static void announce(struct apus_dp_writer *w, struct apus_dp_writer_state *to,
		     struct apus_mono now)
{
	const apus_seq from = w->seq.sent + 1;

	apus_counter_add(&w->counters.current_values, (uint64_t)(w->seq.last - w->seq.sent));
	APUS_DP_EACH_MATCH (s, w) {
		if (s != to && s->signed_from)
			s->rejected += w->seq.last - w->seq.sent;
		if (apus_dp_is_reliable(s) && apus_dp_writer_is_on_network(w, s) &&
		    (s == to || !apus_dp_is_filtered(s))) {
			apus_dp_writer_owes(w, s, from);
			s->owed_last = w->seq.last;
			apus_dp_subflow_remind_soon(&w->routes.destinations[s->destination].subflow,
						    now);
		}
	}
	w->seq.sent = w->seq.handed = w->seq.last;
	for (uint32_t i = 0; i < w->routes.network_count; i++) {
		struct apus_dp_destination *d = &w->routes.destinations[i];
		struct apus_dp_subflow *st = &d->subflow;

		if (st->is_behind || (d->filtered && i != to->destination))
			continue;
		st->next.seq = from;
		apus_dp_writer_pass_repeats(w, d, apus_dp_cache_find(&w->cache, from));
		if (i == to->destination)
			apus_dp_writer_heartbeat_all(w, d, 0, now);
	}
	if (to->host.local || to->host.shm) {
		apus_dp_writer_fall_behind(w, to, from);
		apus_dp_writer_catch_up(w, to, now);
	}
	apus_dp_writer_flush_logs(w);
	w->worker->out.is_urgent = true;
	apus_dp_writer_await_acks(w, now);
}

enum apus_dp_repeat_state apus_dp_writer_repeat(struct apus_dp_writer *w,
						struct apus_dp_repeat *job, struct apus_mono now)
{
	struct apus_dp_writer_state *s = apus_dp_writer_find_state(w, &job->reader);
	enum apus_dp_repeat_state state = APUS_DP_REPEAT_DONE;
	struct apus_dp_cache *c = &w->cache;
	uint32_t room, steps = 0, bytes = 0;

	if (!s || !apus_dp_is_reliable(s) || !c->limits.repeat_slots)
		return APUS_DP_REPEAT_DONE;
	job->end = job->end ? job->end : w->seq.sent + 1;
	apus_dp_writer_release(w, now);
	if (w->seq.sent != w->seq.last || w->sets.first)
		return APUS_DP_REPEAT_BLOCKED;
	apus_dp_writer_purge(w, now);
	if (w->readers.shm_count)
		apus_dp_writer_look_at_shm(w, now);
	room = make_room(w, s);
	for (uint32_t slot = apus_dp_cache_find_from(c, job->next);
	     !state && slot != NONE && c->entries[slot].seq < job->end;
	     slot = apus_dp_cache_next(c, slot)) {
		job->next = c->entries[slot].seq;
		if (++steps > SLICE_SAMPLES || bytes > SLICE_BYTES)
			state = APUS_DP_REPEAT_MORE;
		else if (!is_wanted(c, slot, job, s->match->predicate))
			continue;
		else if (room-- == 0 || !add_repeat(w, slot, s->idx))
			state = APUS_DP_REPEAT_BLOCKED;
		bytes += c->entries[slot].payload_bytes;
	}
	if (w->seq.sent != w->seq.last)
		announce(w, s, now);
	return state;
}
