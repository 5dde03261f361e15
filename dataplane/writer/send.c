/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sending to a destination on the network: DATA, the GAPs in front of it and the HEARTBEAT behind it.
 *
 * A sample within the destination's credit is simply put into a datagram. Any other sample needs
 * decisions: whether the reader's window has room, whether it goes in fragments, and whether the
 * HEARTBEAT asks for an acknowledgement. Afterwards grant_credit() works out for how many samples those
 * decisions will come out the same way, even if no acknowledgement arrives.
 */
#include "dataplane/writer/internal.h"

#define NONE APUS_SHM_NO_SLOT

/* Data messages ask for an acknowledgement every so many samples, so that a KEEP_ALL history drains
 * without waiting for the timer, and more often once it is half full. A long history asks less often,
 * because each answer costs a datagram. */
#define HB_ASK_EVERY     32
#define HB_URGE_EVERY    4
#define HB_ASK_EVERY_MAX 1024

/* --- submessages ----------------------------------------------------------------------------- */

/* The first number there is: of a sample, or of the end of a set that somebody has yet to acknowledge, whose samples
 * a volatile writer has let go as soon as all had those. Without it a reader took that end for lost, and the set
 * for broken. */
static apus_seq first_kept(const struct apus_dp_writer *w)
{
	apus_seq first = apus_dp_cache_first(&w->cache, w->last + 1);
	const struct apus_dp_marker *m = NULL;

	if (w->marker_count && !w->config.transient_local)
		m = apus_dp_writer_marker(w, w->min_acked + 1, first - 1);
	return m ? m->seq : first;
}

/* Are there numbers its filter may have rejected, now or then, which it has not said it is done with? */
static bool may_lack_rejected(const struct apus_dp_writer_state *s)
{
	return s->reliable && s->filtered_to > s->confirmed + 1;
}

apus_seq apus_dp_writer_first(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	apus_seq first = first_kept(w);

	if (first < s->relevant) /* kept for others */
		first = s->relevant;
	if (!may_lack_rejected(s) || s->confirmed + 1 >= first ||
	    (s->owing_at && s->acked + 1 < first))
		return first;
	return s->confirmed + 1;
}

/* The same for all readers behind a destination. What names no reader is also heard by those that
 * are not served there, or not matched yet, and must not hide the history from them. */
static apus_seq first_behind(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	apus_seq least = INT64_MAX;

	if (!w->filtering.has_evaluated)
		return first_kept(w);
	if (!d->target.reader.value)
		least = first_kept(w);
	for (uint32_t i = 0; i < d->state_count; i++) {
		const struct apus_dp_writer_state *s =
			&w->states[w->by_destination[d->first_idx + i]];
		apus_seq first = apus_dp_writer_first(w, s);

		if (first < least)
			least = first;
	}
	return least;
}

/* first, last: the numbers to tell of. */
void apus_dp_writer_put_heartbeat(struct apus_dp_writer *w, struct apus_wire_builder *b,
				  struct apus_eid reader, apus_seq first, apus_seq last, bool final)
{
	struct apus_wire_heartbeat hb = {
		.reader = reader,
		.writer = w->eid,
		.first = first <= last ? first : last + 1,
		.last = last,
		.count = ++w->hb_count,
		.final = final,
	};

	if (apus_wire_heartbeat(b, &hb) == 0)
		apus_counter_add(&w->counters.heartbeats, 1);
}

void apus_dp_writer_inline_qos(struct apus_dp_writer *w, const struct apus_dp_entry *e,
			       const struct apus_dp_writer_target *target,
			       struct apus_wire_inline_out *qos)
{
	const struct apus_dp_cache_instance *inst = &w->cache.instances[e->instance_idx];

	apus_dp_marks_put(apus_dp_cache_marks(e), qos);
	qos->status_info = e->kind; /* the bits are those of StatusInfo_t */
	if (inst->has_key_hash && (e->kind != APUS_ALIVE || target->inline_qos))
		qos->key_hash =
			target->form & APUS_FORM_HASH_ONLY
				? apus_dp_writer_fast_key_hash(w, e, target->form, inst->key_hash)
				: inst->key_hash;
	if (target->inline_qos) {
		qos->qos_list = w->inline_list;
		qos->qos_list_bytes = w->inline_bytes;
	}
}

void apus_dp_writer_put_sample(struct apus_dp_writer *w, uint32_t slot,
			       const struct apus_dp_writer_target *target)
{
	uint8_t info[APUS_DP_FILTER_INFO_BYTES];
	const struct apus_dp_entry *e = &w->cache.entries[slot];
	const struct apus_dp_formed formed = apus_dp_writer_formed(w, slot, target->form);
	struct apus_wire_data_out d = {
		.reader = target->reader,
		.writer = w->eid,
		.seq = e->seq,
		.payload = formed.payload,
		.payload_bytes = formed.bytes,
		.key_only = e->key_only,
	};

	if (APUS_UNLIKELY(formed.converted && !formed.payload))
		return;
	if (APUS_UNLIKELY(e->kind != APUS_ALIVE || e->marked || target->inline_qos)) {
		apus_dp_writer_inline_qos(w, e, target, &d.qos);
		if (e->kind != APUS_ALIVE && (target->form & APUS_FORM_HASH_ONLY) && e->key_only &&
		    d.qos.key_hash)
			d.payload_bytes = 0;
		d.key_only &= d.payload_bytes != 0;
	}
	if (e->evaluated && target->state_count) {
		d.qos.filter_info = info;
		d.qos.filter_info_bytes = apus_dp_writer_filter_info(w, slot, target->states,
								     target->state_count, info);
		apus_counter_add(&w->counters.filter_info, d.qos.filter_info_bytes > 0);
	}
	apus_counter_add(&w->counters.data_sent, 1);
	apus_dp_out_data(&w->worker->out, target->to, target->dest, e->source, &d,
			 formed.converted ? NULL : apus_dp_writer_ticket(w, slot, d.payload_bytes));
}

/* Best-effort readers are told of the numbers that were left out, in the datagram of the next sample.
 * A GAP for all readers at the address would mislead a reliable reader that is not served yet. */
static APUS_NOINLINE void tell_best_effort(struct apus_dp_writer *w,
					   const struct apus_dp_destination *d, apus_seq seq)
{
	if (d->state_count == 1 || !w->config.reliable) {
		apus_dp_writer_gap_to(w, &d->addr, d->target.dest, d->target.reader, d->covered + 1,
				      seq);
		return;
	}
	for (uint32_t i = 0; i < d->state_count; i++) {
		const struct apus_dp_writer_state *s =
			&w->states[w->by_destination[d->first_idx + i]];

		if (!s->reliable)
			apus_dp_writer_gap_to(w, &d->addr, &s->prefix, s->eid, d->covered + 1, seq);
	}
}

/* Number `seq` is about to be sent. Its readers get a GAP for what they have rejected before it, and
 * those that want it owe an acknowledgement. `slot` is NONE for the end of a set. */
static APUS_ALWAYS_INLINE void note(struct apus_dp_writer *w, struct apus_dp_destination *d,
				    apus_seq seq, uint32_t slot)
{
	if (d->best_effort) {
		if (d->covered + 1 < seq)
			tell_best_effort(w, d, seq);
		d->covered = seq;
	}
	for (uint32_t i = 0; d->reliable && i < d->state_count; i++) {
		struct apus_dp_writer_state *s = &w->states[w->by_destination[d->first_idx + i]];

		if (!s->reliable)
			continue;
		if (s->lazy) {
			if (s->covered < seq - 1)
				apus_dp_writer_cover(w, s, seq - 1);
			s->covered = seq;
		}
		if (slot != NONE && s->predicate && d->state_count > 1 &&
		    apus_dp_writer_is_rejected(w, slot, s->idx))
			continue;
		apus_dp_writer_owes(w, s, seq);
		if (slot != NONE && s->lazy)
			apus_dp_writer_window_sent(w, s, slot);
	}
}

void apus_dp_writer_send_one(struct apus_dp_writer *w, uint32_t slot, uint32_t destination,
			     struct apus_mono now, struct apus_dp_follow_up *f)
{
	struct apus_dp_destination *d = &w->destinations[destination];

	note(w, d, w->cache.entries[slot].seq, slot);
	if (APUS_UNLIKELY(d->mixed_forms) && apus_dp_writer_needs_each(w, d, slot)) {
		apus_dp_writer_put_to_each(w, destination, slot);
		f->heartbeat = true;
		return;
	}
	if (APUS_LIKELY(!apus_dp_writer_is_large(w, slot, d->target.form))) {
		apus_dp_writer_put_sample(w, slot, &d->target);
		f->heartbeat = true;
		return;
	}
	apus_counter_add(&w->counters.data_sent, 1);
	if (apus_dp_writer_push(w, slot, destination, now))
		f->heartbeat = f->ask = true;
}

void apus_dp_writer_send_markers(struct apus_dp_writer *w, uint32_t destination, apus_seq *next,
				 apus_seq below, struct apus_dp_follow_up *f)
{
	struct apus_dp_destination *d = &w->destinations[destination];
	const struct apus_dp_marker *m;

	while (w->marker_count && (m = apus_dp_writer_marker(w, *next, below - 1))) {
		note(w, d, m->seq, NONE);
		apus_dp_writer_put_marker(w, m, &d->addr, d->target.dest, d->target.reader);
		f->heartbeat = true;
		*next = m->seq + 1;
	}
}

/* --- decisions and credit -------------------------------------------------------------------- */

/* So many times in a KEEP_ALL history, within bounds. */
static apus_seq every(const struct apus_dp_writer *w, uint32_t times, uint32_t least_count)
{
	uint32_t n = w->config.cache.depth ? 0 : apus_dp_cache_capacity(&w->cache) / times;

	if (n < least_count)
		return least_count;
	return n < HB_ASK_EVERY_MAX ? n : HB_ASK_EVERY_MAX;
}

/* True if no write depends on an acknowledgement: there is room for all that KEEP_LAST keeps, no
 * instance or end of a set is to be forgotten, and no sample has been large enough to be paced. */
static bool never_waits(const struct apus_dp_writer *w)
{
	const struct apus_dp_cache_limits *l = &w->cache.limits;
	const uint64_t instances = l->key_bytes_max ? l->max_instances : 1;

	return l->depth &&
	       (l->grows & APUS_GROWS_SAMPLES || l->depth * instances <= l->max_samples) &&
	       !w->has_unregistered && !w->config.publisher &&
	       w->largest_bytes <= w->worker->config.fragment_bytes;
}

static apus_seq ask_every(const struct apus_dp_writer *w)
{
	return never_waits(w) ? HB_ASK_EVERY_MAX : every(w, 4, HB_ASK_EVERY);
}

/* The upper half of the shortest histories would fill between two requests. */
static apus_seq urge_every(const struct apus_dp_writer *w)
{
	return apus_dp_cache_capacity(&w->cache) < 2 * HB_URGE_EVERY ? 1
								     : every(w, 16, HB_URGE_EVERY);
}

/* How many samples can follow number `after` before one asks for an acknowledgement, if the history
 * has `count` samples with that one. A filtered destination may get no further sample for long. */
static apus_seq samples_before_request(const struct apus_dp_writer *w,
				       const struct apus_dp_destination *d, apus_seq after,
				       int64_t count)
{
	const apus_seq ask = ask_every(w), urge = urge_every(w);
	const apus_seq below_half =
		apus_seq_max(((int64_t)apus_dp_cache_capacity(&w->cache) - 1) / 2 - count, 0);
	const apus_seq span = ask - 1 - after % ask;

	if (d->state->heard.ns == 0)
		return 0;
	if (w->config.cache.depth)
		return span;
	return apus_seq_min(span, d->filtered
					  ? below_half
					  : below_half + urge - 1 - (after + below_half) % urge);
}

/* True if an Apus reader needs no final HEARTBEAT behind plain samples. It requests what it lacks as
 * soon as they show a hole, so it only has to be told of samples that are gone. The number of a sample
 * tells that too, if a KEEP_LAST writer has no key. */
static bool may_omit_heartbeat(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	if (!d->target.reader.value || !apus_wire_peer_is_apus(&d->state->peer) ||
	    d->target.inline_qos || w->filtering.has_evaluated || w->config.directed ||
	    w->marker_count || w->expires)
		return false;
	return !w->cache.limits.depth || apus_dp_keeps_last_numbers(w->eid, w->config.publisher);
}

/* True if, besides, this reader has answered and lacks nothing that is gone. */
static bool is_in_step(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s)
{
	return s->confirmed >= s->relevant &&
	       (w->cache.limits.depth || first_kept(w) <= s->confirmed + 1);
}

/* True if a final HEARTBEAT would tell an Apus reader nothing this time, whatever the QoS. */
static bool knows_what_is_gone(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	const struct apus_dp_writer_state *s = d->state;

	return d->target.reader.value && apus_wire_peer_is_apus(&s->peer) && !w->config.directed &&
	       !w->expires && s->confirmed >= s->relevant && first_kept(w) <= s->confirmed + 1;
}

/* Inline QoS and fragments need decisions whatever the credit. */
static bool is_plain(const struct apus_dp_entry *e, uint32_t bytes_max)
{
	return e->kind == APUS_ALIVE && !e->marked && e->payload_bytes <= bytes_max;
}

static uint32_t plain_bytes_max(const struct apus_dp_writer *w)
{
	const uint32_t fragment = w->worker->config.fragment_bytes,
		       copy = w->worker->out.copy_bytes;

	return fragment < copy ? fragment : copy;
}

static void grant_credit(const struct apus_dp_writer *w, struct apus_dp_destination *d)
{
	const struct apus_dp_writer_state *s = d->state;
	apus_seq count = INT32_MAX;

	d->credit_seq = 0;
	d->credit_bytes =
		w->largest_bytes < plain_bytes_max(w) ? w->largest_bytes : plain_bytes_max(w);
	d->has_heartbeat = d->reliable && !may_omit_heartbeat(w, d);
	if ((d->target.form | d->mixed_forms) & APUS_DP_FORMS_OF_SAMPLES)
		return;
	if (w->config.publisher || s->waiting_seq || s->unsent_seq ||
	    (d->reliable && !d->has_heartbeat && !is_in_step(w, s)))
		return;
	if (d->reliable)
		count = samples_before_request(w, d, w->sent, w->cache.count);
	if (count && apus_dp_writer_windowed(w, d))
		count = apus_seq_min(
			count, (apus_seq)(apus_dp_writer_window_room(w, s) /
					  (d->credit_bytes + apus_dp_writer_overhead(w, true))));
	if (apus_dp_writer_windowed(w, d) && !s->lazy)
		count = apus_seq_min(count, apus_dp_writer_acked_by(w, s) + s->room - w->sent);
	d->credit_seq = w->sent + count;
}

static void put_last_heartbeat(struct apus_dp_writer *w, struct apus_dp_destination *d,
			       apus_seq last, bool final)
{
	/* A HEARTBEAT in front of the GAP would make the reader request what it does not want. */
	for (uint32_t i = 0; d->filtered && i < d->state_count; i++)
		apus_dp_writer_cover(w, &w->states[w->by_destination[d->first_idx + i]], last);
	apus_dp_writer_put_heartbeat(w,
				     apus_dp_out_at(&w->worker->out, &d->addr, d->target.dest,
						    APUS_WIRE_HEARTBEAT_BYTES),
				     d->target.reader, first_behind(w, d), last, final);
}

/* Sends the samples from `slot` on, which have no credit. `f` says what was sent before them. */
static APUS_NOINLINE void decide_and_send(struct apus_dp_writer *w, struct apus_dp_destination *d,
					  apus_seq from, uint32_t slot, struct apus_dp_follow_up f,
					  struct apus_mono now)
{
	struct apus_dp_writer_state *s = apus_dp_writer_windowed(w, d);
	const uint32_t destination = (uint32_t)(d - w->destinations);
	const apus_seq count = w->sent - from + 1;
	bool are_plain = slot != NONE;
	apus_seq next = from, last = w->sent;

	/* Windows are measured from `acked`, which is valid only while a reader is in `owing`. */
	for (uint32_t i = 0; d->reliable && i < d->state_count; i++)
		if (!apus_dp_writer_behind(w, destination, i)->owing_at)
			apus_dp_writer_behind(w, destination, i)->acked = from - 1;
	for (; slot != NONE; slot = apus_dp_cache_next(&w->cache, slot)) {
		if (!apus_dp_writer_wanted(w, slot, destination))
			continue;
		if (s && !s->waiting_seq && !apus_dp_writer_window_admits(w, s, slot, now)) {
			f.heartbeat = f.ask = true;
			last = w->cache.entries[slot].seq - 1;
		}
		if (s && s->waiting_seq)
			break;
		are_plain &= is_plain(&w->cache.entries[slot], plain_bytes_max(w));
		apus_dp_writer_send_markers(w, destination, &next, w->cache.entries[slot].seq, &f);
		apus_dp_writer_send_one(w, slot, destination, now, &f);
	}
	if (f.heartbeat || !s || !s->waiting_seq)
		apus_dp_writer_send_markers(w, destination, &next, last + 1, &f);
	grant_credit(w, d);
	if (!d->reliable || !f.heartbeat)
		return;
	f.ask |= samples_before_request(w, d, from - 1, w->cache.count - count) < count;
	if (d->target.reader.value && d->state->unsent_seq)
		last = apus_seq_min(last, apus_dp_writer_told(w, d->state));
	if (f.ask || !are_plain || d->has_heartbeat || d->state->unsent_seq ||
	    !is_in_step(w, d->state))
		put_last_heartbeat(w, d, last, !f.ask);
}

void apus_dp_writer_send(struct apus_dp_writer *w, struct apus_dp_destination *d, apus_seq from,
			 uint32_t first, struct apus_mono now)
{
	/* A destination that was selected for a single sample wants that sample. */
	const bool is_wanted = !d->filtered || (from == w->sent && !w->config.directed);
	uint32_t slot = first, count = 0;

	if (APUS_UNLIKELY(d->is_tallied) && !apus_mono_before(now, d->tally_due))
		apus_dp_writer_tally_destination(w, d, now);
	for (; slot != NONE; slot = apus_dp_cache_next(&w->cache, slot)) {
		const struct apus_dp_entry *e = &w->cache.entries[slot];

		if (e->seq > d->credit_seq || !is_plain(e, d->credit_bytes))
			break;
		if (!is_wanted && !apus_dp_writer_wanted(w, slot, (uint32_t)(d - w->destinations)))
			continue;
		note(w, d, e->seq, slot);
		apus_dp_writer_put_sample(w, slot, &d->target);
		count++;
	}
	apus_counter_add(&w->counters.express, count);
	if (slot != NONE || first == NONE)
		decide_and_send(w, d, from, slot,
				(struct apus_dp_follow_up){.heartbeat = count > 0}, now);
	else if (d->has_heartbeat && count && !knows_what_is_gone(w, d))
		put_last_heartbeat(w, d, w->sent, true);
}
