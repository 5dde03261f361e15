/* SPDX-License-Identifier: Apache-2.0 */
/* Admission of any kind of change; see receive.h. */
#include "dataplane/reader/receive.h"

#include "dataplane/reader/durable/durable.h"
#include "dataplane/reader/group.h"
#include "wire/cdr/key_hash.h"
#include "wire/cdr/transcode.h"

static const struct apus_dp_marks no_marks;

APUS_NOINLINE void apus_dp_reception_catch_up(struct apus_dp_reader *r, struct apus_mono now)
{
	if (r->config.sink)
		return;
	apus_dp_reader_expire(r, now);
	apus_dp_history_tick(&r->inbox.history, now);
	if (!r->inbox.history.is_purging)
		apus_dp_history_purge(&r->inbox.history, now);
	if (r->inbox.history.any_expires)
		apus_dp_history_shed(&r->inbox.history, now);
	apus_dp_reader_schedule_sweep(r, now);
}

#define MEMORY_RETRY_NS (100 * APUS_NS_PER_MS)

/* ---- samples that are not accepted ---------------------------------------------------------- */

static enum apus_dp_admit_result count(struct apus_dp_reader *r, enum apus_dp_admit_result result)
{
	apus_counter_add(&r->counters.results[result], 1);
	return result;
}

static enum apus_dp_admit_result bad_key(struct apus_dp_reader_state *s,
					 const struct apus_dp_arrival *a)
{
	if (a->has_data)
		apus_dp_reader_check_header(s, a->payload, a->payload_bytes);
	if (a->has_data || a->change)
		apus_dp_reader_malformed(s);
	apus_counter_add(&s->reader->counters.bad_key, 1);
	s->damaged = true;
	return count(s->reader, APUS_DP_MALFORMED);
}

void apus_dp_reader_note_trouble(struct apus_dp_reader_state *s, apus_seq seq,
				 enum apus_dp_admit_result result, enum apus_dp_refusal refusal,
				 apus_instance instance)
{
	struct apus_dp_reader *r = s->reader;

	if (refusal) {
		if (result == APUS_DP_REFUSED && s->reliable && (s->local || s->shm))
			s->refused = seq;
		else if (result == APUS_DP_REFUSED && s->promised && seq < s->promised_end)
			s->is_overtaken = true;
		apus_dp_reader_note_limit(r, refusal, instance,
					  result != APUS_DP_REFUSED || !s->reliable);
	}
	if (result == APUS_DP_MALFORMED)
		apus_dp_reader_malformed(s);
	if (refusal || result == APUS_DP_DISPLACED || result == APUS_DP_REJECTED_SET)
		apus_dp_watched_tell(&r->watched, APUS_STATUS_SAMPLE_LOST);
}

enum apus_dp_admit_result apus_dp_reader_lack_slot(struct apus_dp_reader_state *s, apus_seq seq,
						   bool refused_before)
{
	const struct apus_dp_arrival a = {.reliable = s->reliable,
					  .refused_before = refused_before};
	struct apus_dp_admission out;

	apus_dp_inbox_refuse(&s->reader->inbox, &a, APUS_DP_REFUSED_SLOTS, &out);
	apus_dp_reader_note_trouble(s, seq, APUS_DP_REFUSED, out.refusal, APUS_INSTANCE_NONE);
	/* Memory may become free without a take, and no writer of this host repeats the sample. */
	if (s->reliable && (s->local || s->shm))
		apus_dp_wheel_arm_by(&s->reader->worker->wheel, &s->reader->sweep_timer,
				     apus_mono_add(apus_mono_now(), MEMORY_RETRY_NS));
	return count(s->reader, APUS_DP_REFUSED);
}

/* The sequence number from which the match has lost nothing, given the first one that arrives. A writer that
 * applies the reader's filter may have left out the beginning of a coherent set. */
static apus_seq first_intact(const struct apus_dp_reader_state *s, apus_seq seq)
{
	if (!s->reliable || !s->net.tallies.is_used || !s->net.window.first || s->damaged)
		return seq;
	return apus_seq_min(apus_seq_max(s->net.window.first, s->net.window.lost_end), seq);
}

/* True if samples were lost between the last one admitted and this one. */
static bool has_lost(const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	const struct apus_dp_inbox *inbox = &s->reader->inbox;
	const struct apus_dp_window *w = &s->net.window;
	const bool skips = a->seq != s->last_admitted + 1;

	if (s->damaged || s->last_admitted == 0 || s->shm)
		return s->damaged;
	if (s->local)
		return skips;
	/* A GAP inside a set means a lost member, unless the reader has asked the writer to leave samples
	 * out. An Apus writer leaves the time-based filter to the reader. */
	if (skips && a->marks && a->marks->coherent_seq && a->marks->coherent_seq != a->seq &&
	    inbox->filter_generation == 0 &&
	    (inbox->options.separation_ns <= 0 || apus_wire_peer_is_apus(&s->peer)))
		return true;
	return apus_dp_window_has_hole(w, s->last_admitted) ||
	       (!s->reliable && apus_dp_window_skips(w, a->seq));
}

static void note_admitted(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			  struct apus_mono now)
{
	s->last_admitted = a->seq;
	s->damaged = false;
	apus_dp_group_passed(s, a->marks ? a->marks : &no_marks, now);
}

/* ---- sinks ---------------------------------------------------------------------------------- */

static enum apus_dp_admit_result to_sink(struct apus_dp_reader_state *s,
					 const struct apus_dp_arrival *a,
					 const struct apus_dp_reception *reception)
{
	const struct apus_dp_reader_config *c = &s->reader->config;
	const struct apus_dp_marks *marks = a->marks ? a->marks : &no_marks;
	const struct apus_dp_sink_sample sample = {
		.writer = s->guid,
		.seq = a->seq,
		.previous = a->lost ? 0 : s->last_admitted,
		.change = a->change,
		.arrival =
			s->reader->defers_acks ? apus_dp_deferred_arrival(s, a, reception->now) : 0,
		.dialect = s->dialect,
		.key_only = a->payload && !a->has_data,
		.payload = a->payload,
		.payload_bytes = (uint32_t)a->payload_bytes,
		.key_hash = a->key_hash,
		.from = reception->origin ? reception->origin->from : NULL,
		.is_unicast = reception->origin && reception->origin->is_unicast,
		.datagram_bytes = reception->origin ? reception->origin->datagram_bytes : 0,
		.source = a->source_time,
		.received = a->received.ns ? a->received : reception->now,
		.related_writer = marks->related_writer,
		.related_seq = marks->related_seq,
	};

	if (c->sink_accept && !c->sink_accept(c->sink_user, sample.payload_bytes)) {
		s->reader->room.any_refused = true;
		apus_dp_count_loss(&s->reader->inbox.counters, APUS_DP_LOST_NO_ROOM, !s->reliable);
		return APUS_DP_REFUSED;
	}
	if (s->durable.is_on)
		apus_dp_durable_sunk(s, a, reception->now);
	note_admitted(s, a, reception->now);
	c->sink(c->sink_user, &sample, reception->now);
	if (s->reader->defers_acks) { /* the sink may just have set that */
		apus_dp_deferred_note(s, a->seq);
		s->durable.asserted_at = reception->now;
	}
	return APUS_DP_STORED;
}

/* ---- coherent sets -------------------------------------------------------------------------- */

/* The marker that ends a set. A marker behind a set that waits for its group waits, too. */
static enum apus_dp_admit_result end_set(struct apus_dp_reader_state *s,
					 const struct apus_dp_arrival *a,
					 struct apus_dp_reception *reception)
{
	struct apus_dp_inbox *inbox = &s->reader->inbox;
	bool available = false, waits;

	if (!inbox->sets)
		return APUS_DP_IGNORED;
	waits = inbox->sets[s->slot].ended;
	if (!apus_dp_inbox_end_set(inbox, s->slot, a->lost, reception->now, &available) && waits &&
	    s->reliable)
		return APUS_DP_REFUSED;
	reception->news += available;
	note_admitted(s, a, reception->now);
	return APUS_DP_NOTICE;
}

/* ---- any change ----------------------------------------------------------------------------- */

/* Names the instance of a state change by its key-only payload, by the key that a short key hash
 * holds in clear, or by the hash itself. Interop: vendors hash different bytes (key_hash.h). */
static bool name_instance(const struct apus_dp_reader_state *s, struct apus_dp_arrival *a,
			  uint8_t key[APUS_DP_KEY_BYTES_MAX])
{
	const struct apus_wire_keyplan *key_plan = s->reader->key_plan;
	int bytes;

	if (key_plan->max_bytes == 0)
		return true;
	if (a->payload) {
		bytes = s->xtypes_keys
				? apus_wire_key_extract_xtypes(key_plan, a->payload,
							       a->payload_bytes, key,
							       APUS_DP_KEY_BYTES_MAX)
				: apus_wire_key_extract(key_plan, a->payload, a->payload_bytes,
							true, key, APUS_DP_KEY_BYTES_MAX);
		if (bytes < 0)
			return false;
	} else {
		if (!a->key_hash)
			return false;
		a->hash_form = key_plan->hashes[s->dialect].same_as;
		bytes = s->dialect == APUS_WIRE_STANDARD
				? apus_wire_key_from_clear(key_plan, a->key_hash, key,
							   APUS_DP_KEY_BYTES_MAX)
				: apus_wire_key_from_hash(key_plan, s->dialect, a->key_hash, key,
							  APUS_DP_KEY_BYTES_MAX);
		if (bytes < 0)
			return true;
	}
	a->key = key;
	a->key_bytes = (size_t)bytes;
	return true;
}

/* Translates a sample from its writer's dialect into a slot of its own. Most translations gain
 * less than a third, so the room starts there. Returns APUS_DP_STORED if admission follows. */
static enum apus_dp_admit_result convert(struct apus_dp_reader_state *s, struct apus_dp_arrival *a)
{
	struct apus_dp_reader *r = s->reader;
	const uint32_t room_max = r->config.payload_bytes_max;
	struct apus_dp_slot *slot;
	int bytes;

	if (s->is_unverified) {
		apus_dp_reader_check_header(s, a->payload, a->payload_bytes);
		s->is_unverified = false;
		r->inbox.peers.peers[s->slot].converts = s->sample_dialect;
		apus_dp_inbox_plan(&r->inbox);
	}
	if (!s->sample_dialect)
		return APUS_DP_STORED;
	for (size_t room = a->payload_bytes + a->payload_bytes / 3 + 8;; room *= 2) {
		room = room < room_max ? room : room_max;
		slot = apus_dp_slot_new(r, (uint32_t)room);
		if (!slot)
			return apus_dp_reader_lack_slot(s, a->seq, a->refused_before);
		bytes = apus_wire_translate(r->key_plan->type, a->payload, a->payload_bytes,
					    s->sample_dialect, APUS_WIRE_STANDARD,
					    apus_dp_slot_room(slot), room);
		if (bytes != APUS_ELIMIT || room == room_max)
			break;
		apus_dp_slot_release(r, slot);
	}
	apus_dp_slot_release_ref(r, a->slot_ref);
	a->slot_ref = (uintptr_t)slot;
	if (bytes == APUS_ELIMIT) {
		apus_dp_reader_too_large(s, (size_t)room_max + 1);
		return APUS_DP_MALFORMED;
	}
	if (bytes < 0) {
		apus_dp_reader_malformed(s);
		return count(r, APUS_DP_MALFORMED);
	}
	a->payload = slot->payload;
	a->payload_bytes = slot->bytes = (uint32_t)bytes;
	return APUS_DP_STORED;
}

static bool is_addressed_to(const struct apus_dp_arrival *a, const struct apus_dp_addressees *to)
{
	if (a->marks && a->marks->related_seq)
		return apus_guid_equal(&a->marks->related_writer, &to->guids[0]) ||
		       apus_guid_equal(&a->marks->related_writer, &to->guids[1]);
	return to->correlate && a->has_data &&
	       to->correlate(to->user, a->payload, a->payload_bytes) > 0;
}

/* Filter, key and copy, for a sample with data. Returns APUS_DP_STORED if admission follows. */
static enum apus_dp_admit_result prepare(struct apus_dp_reader *r, struct apus_dp_reader_state *s,
					 struct apus_dp_arrival *a, uint32_t steps,
					 struct apus_mono now, uint8_t key[APUS_DP_KEY_BYTES_MAX])
{
	a->key = a->key ? a->key : key;
	a->key_is_padded = true;
	if (steps & APUS_DP_STEP_FILTER) {
		a->filter_word = apus_dp_inbox_filter(&r->inbox, a->filter_word, a->payload,
						      a->payload_bytes);
		if (a->filter_word == APUS_DP_FILTER_REJECTED &&
		    !(steps & APUS_DP_STEP_LAST_VALUE) && !a->change)
			return APUS_DP_STORED; /* admission needs no more to reject it */
	}
	if (steps & APUS_DP_STEP_KEY && !a->key_bytes) {
		int bytes = apus_wire_key_path_padded(&r->key_path, r->key_plan, a->payload,
						      a->payload_bytes, key);

		if (APUS_UNLIKELY(bytes < 0))
			return bad_key(s, a);
		a->key_bytes = (size_t)bytes;
	}
	if (APUS_UNLIKELY(steps & (APUS_DP_STEP_LIFESPAN | APUS_DP_STEP_ORDER)))
		a->wall_now = apus_quick_wall_at(&r->worker->clock, now);
	if (a->slot_ref == APUS_DP_NONE) {
		struct apus_dp_slot *slot =
			apus_dp_slot_copy(r, a->payload, (uint32_t)a->payload_bytes);

		if (APUS_UNLIKELY(!slot))
			return apus_dp_reader_lack_slot(s, a->seq, a->refused_before);
		a->slot_ref = (uintptr_t)slot;
	}
	return APUS_DP_STORED;
}

enum apus_dp_admit_result apus_dp_reader_admit_now(struct apus_dp_reader_state *s,
						   struct apus_dp_arrival *a,
						   struct apus_dp_reception *reception)
{
	struct apus_dp_reader *r = s->reader;
	uint8_t key[APUS_DP_KEY_BYTES_MAX];
	enum apus_dp_admit_result result;
	struct apus_dp_admission out;
	uint32_t steps;

	a->match_slot = s->slot;
	a->reliable = s->reliable;
	if (r->durable.resumes || r->config.sink)
		a->lost = !apus_wire_peer_is_apus(&s->peer) || has_lost(s, a);
	if (r->durable.resumes)
		note_admitted(s, a, reception->now);
	if (s->durable.is_on && (result = apus_dp_durable_screen(s, a, reception->now)))
		return result;
	if (r->inbox.addressees && !is_addressed_to(a, r->inbox.addressees))
		return count(r, APUS_DP_REJECTED_FILTER);
	if (a->payload_bytes > r->config.payload_bytes_max) {
		if (!r->config.sink)
			apus_dp_reader_check_header(s, a->payload, a->payload_bytes);
		apus_dp_reader_too_large(s, a->payload_bytes);
		return APUS_DP_MALFORMED;
	}
	if (r->config.sink)
		return count(r, to_sink(s, a, reception));
	steps = r->inbox.peers.peers[s->slot].steps;
	if (steps & APUS_DP_STEP_SET) {
		s->began = s->began ? s->began : first_intact(s, a->seq);
		a->began = s->began;
		a->lost = has_lost(s, a);
		if (apus_dp_arrival_is_in_set(a) && r->inbox.options.group_end)
			r->config.subscriber->may_have_sets = true;
	}
	if (a->has_data) {
		if ((steps & APUS_DP_STEP_CONVERT) && (result = convert(s, a)))
			return result;
		if ((result = prepare(r, s, a, steps, reception->now, key)))
			return result;
	} else if (!a->change && a->marks && apus_dp_marks_end(a->marks)) {
		return count(r, end_set(s, a, reception));
	} else if (!a->change || !name_instance(s, a, key)) {
		return bad_key(s, a);
	}
	/* The reader orders such a sample as if it was written on arrival
	 * (a_sample_without_a_source_time_is_as_new_as_its_arrival). */
	if (steps & APUS_DP_STEP_ORDER && a->source_time.ns == APUS_WALL_NONE.ns)
		a->source_time = apus_quick_wall(&r->worker->clock);
	if (r->member && !apus_dp_match_keeps_instances(s, steps))
		result = apus_dp_member_admit(s, a, reception->now, &out);
	else if (s->durable.is_on)
		result = apus_dp_durable_admit(s, a, reception->now, &out);
	else
		result = apus_dp_admit(&r->inbox, a, reception->now, &out);
	if (steps & APUS_DP_STEP_SET && result != APUS_DP_REFUSED)
		note_admitted(s, a, reception->now);
	apus_dp_reader_note_flips(r);
	apus_dp_reader_note_trouble(s, a->seq, result, out.refusal, out.instance);
	if (out.is_lost)
		apus_dp_watched_tell(&r->watched, APUS_STATUS_SAMPLE_LOST);
	if (out.keeps_slot)
		a->slot_ref = APUS_DP_NONE;
	reception->news += out.available;
	return count(r, result);
}
