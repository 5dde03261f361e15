/* SPDX-License-Identifier: Apache-2.0 */
/* The answer to a request; see repair.h. */
#include "dataplane/writer/send/repair.h"

#define NONE APUS_SHM_NO_SLOT

/* What a GAP takes of the budget. */
#define SKIP_BYTES 32
/* Rejected samples that one answer passes over. In their order, four cost what a step of a slice may. */
#define SKIPS_MAX (4 * APUS_DP_SLICE)
/* Repairs may run this far ahead of the pace that a policer allows (standard/full).
 * Standard requests come more rarely (standard/tunnel), and so do those of a long path (policer/far-lossy). */
#define CAP_AHEAD_NS (6 * APUS_NS_PER_MS)
#define UNREACHED_NS (20 * APUS_NS_PER_MS)

static void flush_gap(struct apus_dp_repair *a)
{
	if (a->gap.start)
		apus_dp_writer_gap(a->w, a->s, &a->s->net.addr, a->gap);
	a->gap = (struct apus_dp_gap_run){0};
}

/* The numbers up to `end` will not come. Those from before the match get a GAP of their own
 * (a_gap_is_split_at_the_match). */
static void add_gap(struct apus_dp_repair *a, apus_seq end)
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

/* Tries to put a sample into a BURST, together with the GAP in front of it. Returns its bytes, or 0. */
static uint32_t put_record(struct apus_dp_repair *a, uint32_t slot, apus_seq seq,
			   const struct apus_dp_writer_target *target)
{
	struct apus_dp_span span = {&slot, seq, seq + 1, 1};
	struct apus_dp_portion one = {a->gap.start - 1, APUS_DP_NO_SKIP, UINT32_MAX, 1};

	if (a->gap.end == seq && target != &a->d->target) {
		one.skip = (int)apus_dp_writer_skip_for(a->w, a->s, a->gap);
		if (apus_dp_writer_put_burst(a->w, target, &span, &one)) {
			a->gap = (struct apus_dp_gap_run){0};
			return one.bytes;
		}
	}
	flush_gap(a);
	one.covered = seq - 1;
	(void)apus_dp_writer_put_burst(a->w, target, &span, &one);
	return one.bytes;
}

/* Sends the part at *at, and moves on. Returns its bytes. */
static uint32_t put(struct apus_dp_repair *a, uint32_t slot, struct apus_dp_position *at,
		    bool to_group)
{
	const struct apus_dp_writer_target own = apus_dp_writer_target_of(a->w, a->s);
	const struct apus_dp_writer_target *target;
	uint32_t bytes;

	/* The others must not get a repeat (a_value_that_is_repeated_for_one_reader_is_not_multicast). */
	to_group &= slot == NONE || !a->w->cache.entries[slot].is_repeat;
	target = to_group ? &a->d->target : &own;
	if (target->runs && (bytes = put_record(a, slot, at->seq, target))) {
		*at = (struct apus_dp_position){at->seq + 1, 0};
	} else {
		flush_gap(a);
		bytes = apus_dp_writer_put(a->w, slot, at, target, 0);
	}
	if (to_group || a->d->state_count == 1)
		apus_dp_writer_count_sent(a->d, bytes, a->now);
	else
		a->s->net.report.kept_bytes += bytes; /* they are no part of the subflow */
	if (a->w->flow.rate_limit)
		apus_dp_writer_charge_rate(a->w, &a->d->subflow, bytes, a->now);
	a->d->subflow.repaired_bytes += to_group ? bytes : 0;
	a->budget_bytes -= bytes;
	a->has_sent = true;
	return bytes;
}

/* A copy takes the way of its repair (test_group_of_late_askers, test_late_askers_of_different_age). */
void apus_dp_repair_copy(struct apus_dp_repair *a, struct apus_dp_position at)
{
	uint32_t slot;

	if (apus_dp_writer_find_change(a->w, at.seq, &slot) == at.seq &&
	    (slot == NONE || !apus_dp_writer_is_rejected(a->w, slot, a->s->idx)))
		(void)put(a, slot, &at, a->has_multicast && at.seq > a->d->subflow.announced);
}

/* Readers at one address all get a repair (repair/two-ask). A flight that has ended for one of them has
 * ended for all, or each would have a lost repair repeated (repair/many-large). */
static void share_flight(const struct apus_dp_repair *a, const struct apus_dp_flight *flight)
{
	APUS_DP_EACH_MEMBER (s, a->w, a->d) {
		if (a->is_exact && s->rules == a->s->rules)
			apus_dp_flights_end(&s->net.repairs.flights, a->seen);
		if (apus_dp_is_reliable(s) &&
		    !apus_dp_flights_find(&s->net.repairs.flights, flight->first))
			apus_dp_flights_add(&s->net.repairs.flights, flight);
	}
}

static void put_part(struct apus_dp_repair *a, uint32_t slot, bool to_group)
{
	const struct apus_dp_subflow *st = &a->d->subflow;
	const bool is_multicast = apus_dp_addr_is_multicast(&a->d->addr);
	struct apus_dp_flight flight = {
		.first = a->at, .last = a->at, .samples = a->at.fragment == 0};

	/* A long answer asks on its way, so that a recovery can fill the window (repair/history). */
	if (a->may_ask && a->part_count &&
	    st->sent_bytes - st->asked_bytes >= st->path->congestion.quantum_bytes) {
		apus_dp_writer_heartbeat_all(a->w, a->d, APUS_DP_HB_ASK, a->now);
		a->stamp = apus_dp_writer_stamp(a->w, a->now);
	}
	if (a->part_count < APUS_ARRAY_LENGTH(a->parts))
		a->parts[a->part_count++] = a->at;
	flight.stamp = a->stamp;
	flight.bytes = put(a, slot, &a->at, to_group);
	apus_dp_flights_add(&a->s->net.repairs.flights, &flight);
	if (to_group && !is_multicast)
		share_flight(a, &flight);
	a->budget_samples -= a->at.fragment == 0;
	/* A history was never sent (standard/history). Loss before the present limits says nothing of
	 * them (standard/large). */
	a->lost_bytes +=
		flight.first.seq > apus_seq_max(st->announced, st->capped) ? flight.bytes : 0;
	apus_counter_add(&a->w->counters.repairs, flight.samples);
	apus_counter_add(&a->w->counters.group_repairs, to_group && is_multicast && flight.samples);
}

static bool is_past_end(const struct apus_dp_repair *a, uint32_t slot)
{
	return a->at.fragment &&
	       (slot == NONE ||
		(uint64_t)a->at.fragment * a->w->worker->config.fragment_bytes >=
			apus_dp_writer_formed(a->w, slot,
					      apus_dp_writer_own_form(a->w, a->s->match->form),
					      &a->s->prefix)
				.bytes);
}

/* Passes over the part of a flight that lies in front of `end`. */
static void skip_flight(struct apus_dp_repair *a, const struct apus_dp_flight *flight,
			struct apus_dp_position end)
{
	const struct apus_dp_position from = a->at;

	a->at = (struct apus_dp_position){flight->last.seq, flight->last.fragment + 1};
	if (is_past_end(a, apus_dp_cache_find(&a->w->cache, a->at.seq)))
		a->at = (struct apus_dp_position){a->at.seq + 1, 0};
	if (apus_dp_position_before(end, a->at))
		a->at = end;
	if (!a->skipped.first.seq)
		a->skipped = (struct apus_dp_flight){
			.first = from, .last = flight->last, .stamp = flight->stamp};
	apus_counter_add(&a->w->counters.suppressed, a->at.seq > from.seq
							     ? (uint64_t)(a->at.seq - from.seq)
							     : a->at.fragment - from.fragment);
}

/* Passes over a rejected sample, and over the rejected ones that follow it without a hole in front of `end`
 * (gap/rejected). */
static void skip_rejected(struct apus_dp_repair *a, uint32_t slot, struct apus_dp_position end)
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
 * next change (gap/long). Only the subflow gives up the sample that it has begun, because HEARTBEATs end
 * in front of that sample and would deny the GAP (gap/begun, gap/begun-for-neighbour). */
static void step(struct apus_dp_repair *a, struct apus_dp_position end, bool to_group)
{
	const struct apus_dp_flight *flight =
		apus_dp_flights_find(&a->s->net.repairs.flights, a->at);
	const struct apus_dp_position gap_end = a->is_exact ? end : a->end;
	uint32_t slot;
	const apus_seq seq = apus_dp_writer_find_change(
		a->w, apus_seq_max(a->at.seq, apus_dp_writer_relevant(a->w, a->s)), &slot);
	const bool is_gone = seq > a->at.seq;
	const bool is_rejected =
		!is_gone && slot != NONE && apus_dp_writer_is_rejected(a->w, slot, a->s->idx);

	/* The flight of a rejected sample is a neighbour's (a_lost_repair_for_a_neighbour_delays_no_gap). */
	if (flight && !is_rejected)
		skip_flight(a, flight, end);
	else if ((is_gone || is_rejected) && a->at.seq == a->end.seq)
		a->at = end;
	else if (is_gone)
		add_gap(a, apus_seq_min(apus_seq_min(seq, a->end.seq),
					gap_end.seq + (gap_end.fragment != 0)));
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
 * serves the later ones too. So is the first request after such a loss (test_group in test_answer.c).
 * Returns the record to complete in that case, or NULL.
 */
static struct apus_dp_group_request *share_request(struct apus_dp_repair *a)
{
	const struct apus_dp_worker_config *config = &a->w->worker->config;
	struct apus_dp_subflow *st = &a->d->subflow;
	struct apus_dp_group_request *r =
		&a->w->worker->paths->requests[((uint64_t)a->at.seq + a->at.fragment) %
					       APUS_DP_GROUP_REQUESTS];
	bool is_expected;

	if (r->subflow != st || r->first.seq != a->at.seq || r->first.fragment != a->at.fragment ||
	    (r->end.seq && r->stamp <= a->seen))
		*r = (struct apus_dp_group_request){
			.subflow = st, .first = a->at, .reader_idx = UINT32_MAX};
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

void apus_dp_repair_range(struct apus_dp_repair *a, struct apus_wire_range range)
{
	struct apus_dp_path_mtu *mtu = &a->w->worker->out.mtu;
	const uint32_t pieces = mtu->piece_count, part_count = a->part_count;
	const struct apus_dp_position first = apus_dp_repair_start(a->w, range);
	struct apus_dp_position end = {range.seq + range.count, 0};
	struct apus_dp_group_request *shared = NULL;
	bool to_all;

	if (range.fragment)
		end = (struct apus_dp_position){range.seq,
						(range.fragment + range.count - 2) / pieces + 1};
	if (apus_dp_position_before(a->at, first))
		a->at = first;
	if (apus_dp_position_before(a->end, end))
		end = a->end;
	if (a->is_cut || !apus_dp_position_before(a->at, end))
		return;
	/* Readers at one unicast address share all losses, and only their common repairs measure the path
	 * (repair/one-address). A joiner's history is not for the others (test_group_of_different_age). */
	to_all = a->d->state_count > 1 && !a->d->mixed_forms && !a->is_unreached &&
		 a->at.seq > a->d->subflow.announced;
	/* Multicast may not reach a reader that misses the group's probes (repair/unrouted), or that answers a
	 * PING of its own, which is newer than the group's (repair/woken). */
	if (to_all && apus_dp_addr_is_multicast(&a->d->addr))
		to_all = a->w->worker->config.nack_group_readers && !a->s->net.reach.misses &&
			 a->s->net.report.echo <= a->d->subflow.asked_at.ns + APUS_NS_PER_US &&
			 (shared = share_request(a));
	/* A policer may never pass all pieces of a fragment (uplink/pieces, uplink/lost-piece in paths.txt). */
	mtu->first_piece = shared ? 0 : range.fragment;
	while (!a->is_cut && apus_dp_position_before(a->at, end))
		step(a, end, to_all);
	mtu->first_piece = 0;
	if (shared && a->part_count > part_count) {
		a->has_multicast = true;
		shared->end = a->at;
		shared->stamp = a->stamp;
	}
}

void apus_dp_repair_begin(struct apus_dp_repair *a, struct apus_dp_writer *w,
			  struct apus_dp_writer_state *s, int64_t budget_bytes,
			  struct apus_mono now)
{
	struct apus_dp_destination *d = &w->routes.destinations[s->destination];
	const struct apus_dp_subflow *st = &d->subflow;
	const struct apus_dp_congestion *c = &st->path->congestion;

	if (c->policer.rate)
		budget_bytes = apus_seq_min(
			budget_bytes,
			((d->rules == APUS_DP_RULES_REPORTS ? 1 : 4) * CAP_AHEAD_NS +
			 apus_seq_min(c->ask_pause_ns + c->base_ns / 6, 4 * CAP_AHEAD_NS) -
			 apus_seq_max(c->paid_until.ns - now.ns, 0)) /
				APUS_NS_PER_MS * (c->pace / 1000));
	/* Repairs obey the rate limit (limit/history), but go before new samples (limit/standard). */
	if (w->flow.rate_limit)
		budget_bytes =
			apus_seq_min(budget_bytes, 2 * (int64_t)apus_dp_writer_quantum(w, d));
	if (apus_mono_before(now, st->not_before) && apus_mono_before(now, st->repair_at))
		budget_bytes = 0;
	*a = (struct apus_dp_repair){.w = w,
				     .s = s,
				     .d = d,
				     .now = now,
				     .stamp = apus_dp_writer_stamp(w, now),
				     .end = {apus_dp_writer_told(w, s) + 1, 0},
				     .budget_bytes = budget_bytes,
				     .budget_samples = s->net.report.room,
				     .skips_left = SKIPS_MAX};
	a->is_unreached =
		!c->is_congested && d->state_count > 1 && s->net.reach.meter.rtt_ns &&
		s->net.reach.echo != APUS_DP_ECHO_GROUP &&
		st->asked_at.ns - s->net.report.echo > UNREACHED_NS + 2 * s->net.reach.meter.rtt_ns;
	if (a->is_unreached)
		apus_dp_flights_end(&s->net.repairs.flights, now.ns - UNREACHED_NS);
	if (apus_dp_position_before(a->end, st->next))
		a->end = st->next;
	if (s->signed_from)
		apus_dp_writer_tally(w, s, now);
}

void apus_dp_repair_finish(struct apus_dp_repair *a)
{
	struct apus_dp_out *out = &a->w->worker->out;

	if (a->s->net.reach.place && a->s->rules == APUS_DP_RULES_STANDARD)
		a->s->net.reach.meter.lost_bytes += a->lost_bytes;
	flush_gap(a);
	/* The sample may be freed before the worker lock is released (a_repair_that_refers_to_its_payload_leaves_at_once). */
	if (out->has_external)
		apus_dp_out_flush(out);
	if (a->has_sent) {
		a->s->net.repairs.repaired_at = a->now;
		a->d->subflow.repair_at = a->w->flow.paid_until;
	}
}
