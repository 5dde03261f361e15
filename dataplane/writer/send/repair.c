/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Repairs. Every request is a list of ranges of the stream, and is answered at once, within a budget.
 * The answer walks the changes that exist, so its cost does not follow the numbers that have passed.
 * The reader requests again what the budget leaves over.
 *
 * What is in flight (flow/flights.h) is not sent again. A report says which flights are over. For any
 * other reader, a flight is over when its last part is no longer requested, or when it has begun to
 * arrive and then paused. Until then the writer probes at growing intervals, with the first and the last part.
 */
#include "dataplane/writer/send/sender.h"

#define NONE APUS_SHM_NO_SLOT

/* What a GAP takes of the budget. */
#define SKIP_BYTES 32
/* Rejected samples that one answer passes over. In their order, four cost what a step of a slice may. */
#define SKIPS_MAX (4 * APUS_DP_SLICE)
/* After so many answers in vain, only a timer asks the reader again. */
#define QUICK_RETRIES 3
#define RETRIES_MAX   9
/* Such a pause: the time that a full packet takes at 0.6 Mbit/s. */
#define PAUSE_NS (20 * APUS_NS_PER_MS)
/* Interop: a Cyclone DDS 0.10.2 reader waits 100 ms before it repeats a request. A large answer and a
 * second copy cost less than that pause. */
#define LATE_BYTES     (INT64_C(192) << 10)
#define LATE_FLIGHT_NS (50 * APUS_NS_PER_MS)

struct answer {
	struct apus_dp_writer *w;
	struct apus_dp_writer_state *s;
	const struct apus_dp_destination *d;
	struct apus_mono now;
	int64_t stamp;
	struct apus_dp_position at, end; /* how far the answer has come, and can go */
	struct apus_dp_gap_run gap;
	int64_t budget_bytes, budget_samples;
	uint32_t skips_left, lost_bytes;
	bool is_report, is_cut, has_sent, has_skipped, has_multicast;
	uint32_t part_count;
	struct apus_dp_position parts[APUS_WIRE_SET_BITS]; /* the first that were sent */
};

static void flush_gap(struct answer *a)
{
	if (a->gap.start)
		apus_dp_writer_gap(a->w, a->s, &a->s->addr, a->gap);
	a->gap = (struct apus_dp_gap_run){0};
}

/* The numbers up to `end` will not come. Those from before the match get a GAP of their own. */
static void add_gap(struct answer *a, apus_seq end)
{
	struct apus_dp_gap_run run = {a->at.seq, end,
				      apus_dp_writer_gap_kind(a->w, a->s, a->at.seq)};

	if (end > run.start + 1 && run.kind != apus_dp_writer_gap_kind(a->w, a->s, end - 1)) {
		run.kind = APUS_DP_GAP_UNSAID;
		if (run.start <= a->s->matched_after)
			run.end = apus_seq_min(end, a->s->matched_after + 1);
	}
	if (a->gap.end == run.start && a->gap.kind == run.kind)
		run.start = a->gap.start;
	else
		flush_gap(a);
	a->gap = run;
	a->at = (struct apus_dp_position){run.end, 0};
	a->budget_bytes -= SKIP_BYTES;
	a->has_sent = true;
}

/* Sends the part at *at, and moves on. Returns its bytes. */
static uint32_t put(struct answer *a, uint32_t slot, struct apus_dp_position *at, bool to_group)
{
	const struct apus_dp_writer_target own = apus_dp_writer_target_of(a->s);
	uint32_t bytes;

	flush_gap(a);
	to_group &= slot == NONE || !a->w->cache.entries[slot].is_repeat;
	bytes = apus_dp_writer_put(a->w, slot, at, to_group ? &a->d->target : &own, 0);
	if (to_group || a->d->state_count == 1)
		apus_dp_writer_count_sent(a->d, bytes);
	else
		a->s->kept_bytes += bytes; /* they are no part of the stream */
	if (a->w->rate_limit)
		apus_dp_writer_charge_rate(a->w, &a->d->state->stream, bytes, a->now);
	a->budget_bytes -= bytes;
	a->has_sent = true;
	return bytes;
}

static void put_copy(struct answer *a, struct apus_dp_position at)
{
	uint32_t slot;

	if (apus_dp_writer_find_change(a->w, at.seq, &slot) == at.seq &&
	    (slot == NONE || !apus_dp_writer_is_rejected(a->w, slot, a->s->idx)))
		(void)put(a, slot, &at, a->has_multicast && at.seq > a->d->announced);
}

static void put_part(struct answer *a, uint32_t slot, bool to_group)
{
	const struct apus_dp_stream *st = &a->d->state->stream;
	struct apus_dp_flight flight = {
		.first = a->at, .last = a->at, .samples = a->at.fragment == 0};

	/* A long answer asks on its way, so that a recovery can fill the window. */
	if (a->is_report && a->part_count && a->d->state_count == 1 &&
	    st->sent_bytes - st->asked_bytes >= apus_dp_credit_quantum(&st->path->credit)) {
		apus_dp_writer_heartbeat_all(a->w, a->d, APUS_DP_HB_ASK, a->now);
		a->stamp = apus_dp_writer_stamp(a->w, a->now);
	}
	if (a->part_count < APUS_ARRAY_LENGTH(a->parts))
		a->parts[a->part_count++] = a->at;
	flight.stamp = a->stamp;
	flight.bytes = put(a, slot, &a->at, to_group);
	apus_dp_flights_add(&a->s->flights, &flight);
	a->budget_samples -= a->at.fragment == 0;
	a->lost_bytes += flight.first.seq > a->s->announced ? flight.bytes : 0;
	a->s->reach.repairs += flight.samples;
	apus_counter_add(&a->w->counters.repairs, flight.samples);
	apus_counter_add(&a->w->counters.group_repairs, to_group && flight.samples);
}

static bool is_past_end(const struct answer *a, uint32_t slot)
{
	return a->at.fragment &&
	       (slot == NONE ||
		(uint64_t)a->at.fragment * a->w->worker->config.fragment_bytes >=
			apus_dp_writer_formed_bytes(a->w, slot, a->s->form, &a->s->prefix));
}

/* Passes over the part of a flight that lies in front of `end`. */
static void skip_flight(struct answer *a, const struct apus_dp_flight *flight,
			struct apus_dp_position end)
{
	struct apus_dp_writer_state *s = a->s;
	const struct apus_dp_position from = a->at;

	a->at = (struct apus_dp_position){flight->last.seq, flight->last.fragment + 1};
	if (is_past_end(a, apus_dp_cache_find(&a->w->cache, a->at.seq)))
		a->at = (struct apus_dp_position){a->at.seq + 1, 0};
	if (apus_dp_position_before(end, a->at))
		a->at = end;
	if (!a->is_report && !a->has_skipped &&
	    (!s->flights.arrived || s->retries < QUICK_RETRIES) &&
	    a->now.ns - apus_seq_max(flight->stamp, s->flights.probed) >=
		    a->w->worker->config.nack_suppression_ns << s->retries) {
		put_copy(a, from);
		if (apus_dp_position_before(from, flight->last))
			put_copy(a, flight->last);
		apus_counter_add(&a->w->counters.repairs, 1);
		s->retries += s->retries < RETRIES_MAX;
		s->flights.probed = a->now.ns;
	} else {
		apus_counter_add(&a->w->counters.suppressed,
				 a->at.seq > from.seq ? (uint64_t)(a->at.seq - from.seq)
						      : a->at.fragment - from.fragment);
	}
	a->has_skipped = true;
}

/* Passes over a rejected sample, and over the rejected ones that follow it without a hole in front of `end`. */
static void skip_rejected(struct answer *a, uint32_t slot, struct apus_dp_position end)
{
	const struct apus_dp_cache *c = &a->w->cache;
	apus_seq seq = a->at.seq + 1;

	for (; a->skips_left && seq < end.seq; seq++, a->skips_left--) {
		slot = apus_dp_cache_next(c, slot);
		if (slot == NONE || c->entries[slot].seq != seq ||
		    !apus_dp_writer_is_rejected(a->w, slot, a->s->idx))
			break;
	}
	a->skips_left -= a->skips_left > 0;
	add_gap(a, seq);
}

/* Answers the request at a->at. A standard request cannot name a long range, so its GAP runs on to the
 * next change. */
static void step(struct answer *a, struct apus_dp_position end, bool to_group)
{
	const struct apus_dp_flight *flight = apus_dp_flights_find(&a->s->flights, a->at);
	const struct apus_dp_position gap_end = a->is_report ? end : a->end;
	uint32_t slot;
	const apus_seq seq =
		apus_dp_writer_find_change(a->w, apus_seq_max(a->at.seq, a->s->relevant), &slot);
	const bool is_gone = seq > a->at.seq;
	const bool is_rejected =
		!is_gone && slot != NONE && apus_dp_writer_is_rejected(a->w, slot, a->s->idx);

	if (flight && (a->is_report || !(is_gone || is_rejected)))
		skip_flight(a, flight, end);
	else if (is_gone)
		add_gap(a, apus_seq_min(seq, gap_end.seq + (gap_end.fragment != 0)));
	else if (is_past_end(a, slot))
		a->at = (struct apus_dp_position){seq + 1, 0};
	else if (a->budget_bytes <= 0 || (is_rejected ? !a->skips_left : a->budget_samples <= 0))
		a->is_cut = true;
	else if (is_rejected)
		skip_rejected(a, slot, end);
	else
		put_part(a, slot, to_group);
}

/*
 * A datagram that is lost near the writer is missing at every reader of a group. The first readers that
 * request it get their own repairs. The nack.group_readers-th request is answered by multicast, which
 * serves the later ones too. So is the first request after such a loss.
 * Returns the record to complete in that case, or NULL.
 */
static struct apus_dp_group_request *share_request(struct answer *a)
{
	const struct apus_dp_worker_config *config = &a->w->worker->config;
	struct apus_dp_stream *st = &a->d->state->stream;
	struct apus_dp_group_request *r =
		&a->w->worker->paths->requests[((uint64_t)a->at.seq + a->at.fragment) %
					       APUS_DP_GROUP_REQUESTS];
	const int64_t seen = a->is_report ? a->s->echo : a->now.ns - config->nack_group_delay_ns;
	bool is_expected;

	if (!apus_dp_addr_is_multicast(&a->d->addr) || !config->nack_group_readers ||
	    a->d->mixed_forms || a->at.seq <= a->d->announced ||
	    apus_dp_flights_find(&a->s->flights, a->at))
		return NULL;
	if (r->stream != st || r->first.seq != a->at.seq || r->first.fragment != a->at.fragment ||
	    (r->end.seq && r->stamp <= seen))
		*r = (struct apus_dp_group_request){
			.stream = st, .first = a->at, .reader_idx = UINT32_MAX};
	if (r->end.seq) {
		st->shares_losses = true;
		apus_counter_add(&a->w->counters.suppressed, 1);
		a->at = r->end;
		return NULL;
	}
	r->reader_count += r->reader_idx != a->s->idx;
	r->reader_idx = a->s->idx;
	is_expected = st->shares_losses;
	st->shares_losses = r->reader_count >= config->nack_group_readers;
	return is_expected || st->shares_losses ? r : NULL;
}

/* On the wire, the pieces of a fragment (core/path_mtu.h) count as fragments, from 1. */
static void answer_range(struct answer *a, struct apus_wire_range range)
{
	const uint32_t pieces = a->w->worker->out.mtu.piece_count, part_count = a->part_count;
	struct apus_dp_position first = {range.seq, 0}, end = {range.seq + range.count, 0};
	struct apus_dp_group_request *shared;

	if (range.fragment) {
		first.fragment = (range.fragment - 1) / pieces;
		end = (struct apus_dp_position){range.seq,
						(range.fragment + range.count - 2) / pieces + 1};
	}
	if (apus_dp_position_before(a->at, first))
		a->at = first;
	/* A request that runs on beyond the cursor has probably crossed the fragments in front of it. */
	if (apus_dp_position_before(a->end, end))
		end = range.fragment && !a->is_report ? first : a->end;
	if (a->is_cut || !apus_dp_position_before(a->at, end))
		return;
	shared = share_request(a);
	while (!a->is_cut && apus_dp_position_before(a->at, end))
		step(a, end, shared);
	if (shared && a->part_count > part_count) {
		a->has_multicast = true;
		shared->end = a->at;
		shared->stamp = a->stamp;
	}
}

/* `first` is the range of bit 0. */
static void answer_bits(struct answer *a, struct apus_wire_range first, const uint32_t *bitmap,
			uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		struct apus_wire_range range = {first.seq + (first.fragment ? 0 : i),
						first.fragment ? first.fragment + i : 0, 0};

		for (; i < count && apus_wire_bit_test(bitmap, i); i++)
			range.count++;
		if (range.count)
			answer_range(a, range);
	}
}

static void begin(struct answer *a, struct apus_dp_writer *w, struct apus_dp_writer_state *s,
		  bool is_report, struct apus_mono now)
{
	const struct apus_dp_destination *d = &w->destinations[s->destination];
	const struct apus_dp_stream *st = &d->state->stream;
	int64_t window = st->path->credit.window_bytes;

	*a = (struct answer){.w = w,
			     .s = s,
			     .d = d,
			     .now = now,
			     .stamp = apus_dp_writer_stamp(w, now),
			     .end = {apus_dp_writer_told(w, s) + 1, 0},
			     .is_report = is_report};
	if (apus_dp_position_before(a->end, st->next))
		a->end = st->next;
	/* A group's window says nothing of the link to one reader. Other streams keep half of theirs. */
	if (apus_dp_addr_is_multicast(&d->addr))
		window = APUS_DP_WINDOW_FIRST_BYTES;
	else if (st->path->queue && st->path->queue != st)
		window /= 2;
	if (s->peer.quirks & APUS_QUIRK_ASKS_LATE)
		window = apus_seq_max(window, LATE_BYTES);
	a->budget_bytes = window - (is_report ? s->flights.bytes : 0);
	if (is_report || w->rate_limit)
		a->budget_bytes =
			apus_seq_min(a->budget_bytes, 2 * (int64_t)apus_dp_writer_quantum(w, d));
	if (apus_mono_before(now, st->not_before) && apus_mono_before(now, s->paid_until))
		a->budget_bytes = 0;
	a->skips_left = SKIPS_MAX;
	a->budget_samples = (int64_t)s->room - (is_report ? s->flights.samples : 0);
	apus_dp_writer_tally(w, s);
}

static void finish(struct answer *a)
{
	struct apus_dp_out *out = &a->w->worker->out;
	const uint32_t copies = !(a->s->peer.quirks & APUS_QUIRK_ASKS_LATE) ? 0
				: a->part_count <= 8                        ? 3
									    : 1;

	flush_gap(a);
	for (uint32_t copy = 0; copy < copies && a->part_count; copy++) {
		apus_dp_out_flush(out);
		for (uint32_t i = 0; i < a->part_count && a->budget_bytes > 0; i++)
			put_copy(a, a->parts[i]);
	}
	out->is_urgent = true;
	if (out->has_external)
		apus_dp_out_flush(out);
	if (a->has_sent) {
		a->s->repaired_at = a->now;
		a->s->paid_until = a->w->paid_until;
	}
	if (!a->d->reports && a->lost_bytes)
		apus_dp_credit_update(
			&a->d->state->stream.path->credit,
			&(struct apus_dp_feedback){.lost_bytes = (int32_t)a->lost_bytes}, a->now);
}

/* Ends the flights that a standard request shows to be over. `first` is the range of bit 0. */
static void end_flights(const struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			struct apus_wire_range first, const uint32_t *bitmap, struct apus_mono now)
{
	const uint32_t count = s->flights.count;
	int64_t stamp = s->peer.quirks & APUS_QUIRK_ASKS_LATE ? now.ns - LATE_FLIGHT_NS : 0;
	const struct apus_dp_position base = {
		first.seq,
		first.fragment ? (first.fragment - 1) / w->worker->out.mtu.piece_count : 0};

	if (count && first.seq == s->confirmed + 1 &&
	    apus_dp_position_before(s->flights.at[0].first, base) &&
	    apus_dp_flights_find(&s->flights, base) == s->flights.at) {
		s->flights.at[0].first = base;
		s->flights.arrived = now.ns;
	} else if (count && s->flights.arrived && now.ns - s->flights.arrived >= PAUSE_NS) {
		stamp = apus_seq_max(stamp, s->flights.arrived);
	}
	for (uint32_t i = 0; i < count; i++) {
		const struct apus_dp_position last = s->flights.at[i].last;
		const int64_t bit =
			first.fragment ? (int64_t)last.fragment * w->worker->out.mtu.piece_count +
						 1 - first.fragment
				       : last.seq - first.seq;

		if (first.fragment ? last.seq != first.seq : last.fragment && bit >= 0)
			continue;
		if (bit < 0 ||
		    (bit < APUS_WIRE_SET_BITS && !apus_wire_bit_test(bitmap, (uint32_t)bit)))
			stamp = apus_seq_max(stamp, s->flights.at[i].stamp);
	}
	apus_dp_flights_end(&s->flights, w->worker->config.nack_suppression_ns ? stamp : INT64_MAX);
	if (s->flights.count < count) {
		s->retries /= 2;
		s->flights.arrived = 0;
	}
}

static void answer_report(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			  const struct apus_wire_report *report, struct apus_mono now)
{
	const struct apus_wire_range first = apus_wire_range_load(report->ranges, 0);
	const struct apus_dp_writer_target own = apus_dp_writer_target_of(s);
	struct answer a;

	begin(&a, w, s, true, now);
	if (first.seq != s->lacked.seq || first.fragment != s->lacked.fragment) {
		s->lacked = (struct apus_dp_position){first.seq, first.fragment};
		s->retries = a.d->state->stream.probes = 0;
	}
	for (uint32_t i = 0; i < report->range_count; i++)
		answer_range(&a, apus_wire_range_load(report->ranges, i));
	finish(&a);
	s->is_recovering = a.is_cut;
	if (!a.has_sent || s->retries > QUICK_RETRIES)
		return;
	s->retries += !a.has_skipped;
	/* A HEARTBEAT by unicast could overtake the samples of a group. */
	if (a.d->state_count == 1)
		apus_dp_writer_heartbeat_all(w, a.d, APUS_DP_HB_ASK, now);
	else
		apus_dp_writer_ping(w, &own, NULL, now);
}

bool apus_dp_writer_repair(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			   const struct apus_wire_acknack *acknack, struct apus_mono now)
{
	const struct apus_wire_range first = {.seq = acknack->set.base};
	struct answer a;

	s->is_recovering = s->lacks = false;
	if (acknack->has_report && s->reports) {
		apus_dp_flights_end(&s->flights, s->echo);
		s->lacks = acknack->report.range_count;
		if (s->lacks)
			answer_report(w, s, &acknack->report, now);
		return s->lacks;
	}
	/* A reader without room has refused what was in flight. */
	if (s->flights.is_refused && acknack->room)
		apus_dp_flights_end(&s->flights, INT64_MAX);
	s->flights.is_refused = acknack->has_room && acknack->room == 0;
	end_flights(w, s, first, acknack->set.bitmap, now);
	if (acknack->set.num_bits == 0)
		return false;
	begin(&a, w, s, false, now);
	answer_bits(&a, first, acknack->set.bitmap, acknack->set.num_bits);
	finish(&a);
	if (a.has_sent || (s->retries < QUICK_RETRIES && !a.is_cut))
		apus_dp_writer_heartbeat(
			w, s, apus_dp_writer_acked_by(w, s) < w->sent ? APUS_DP_HB_ASK : 0, now);
	return true;
}

void apus_dp_writer_repair_fragments(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				     const struct apus_wire_nack_frag *nack, struct apus_mono now)
{
	const struct apus_wire_range first = {.seq = nack->seq, .fragment = nack->set.base};
	struct answer a;

	end_flights(w, s, first, nack->set.bitmap, now);
	begin(&a, w, s, false, now);
	answer_bits(&a, first, nack->set.bitmap, nack->set.num_bits);
	finish(&a);
	if (!a.has_sent)
		return;
	apus_dp_writer_lagging(w, now);
	/* Apus 0.1 and 0.2 answer a HEARTBEAT_FRAG with their next request. Fast DDS 2.9 ignores it. */
	if (apus_wire_peer_is_apus(&s->peer))
		(void)apus_wire_heartbeat_frag(
			apus_dp_out_at(&w->worker->out, &s->addr, &s->prefix,
				       APUS_WIRE_HEARTBEAT_BYTES),
			&(struct apus_wire_heartbeat_frag){.reader = s->eid,
							   .writer = w->eid,
							   .seq = nack->seq,
							   .last = nack->set.base,
							   .count = ++w->frag_hb_count});
	else
		apus_dp_writer_heartbeat(w, s, APUS_DP_HB_ASK, now);
}
