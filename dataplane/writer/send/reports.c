/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rules for readers that answer PINGs (reader/net/report.c). A REPORT returns the checkpoint of the latest
 * PING. That gives the round trip, the bytes that were lost, and the repairs that are still in flight.
 */
#include "dataplane/writer/send/repair.h"
#include "dataplane/writer/send/spread.h"

/* A reader that stays full is sent one sample after this time (a_run_larger_than_the_history), and then in
 * each period. Refusing it raises the reader's sample-rejected status, and finds room that came without a
 * take (room/full). Soon after a repair the writer may only be waiting for its turn (reader/room-in-turns). */
#define FULL_FIRST_NS  APUS_NS_PER_MS
#define FULL_PERIOD_NS (20 * APUS_NS_PER_MS)
#define FULL_SOON_NS   APUS_NS_PER_SEC

static bool is_of_subflow(const struct apus_dp_subflow *st, const struct apus_wire_checkpoint *c)
{
	return c->stamp > st->began && c->bytes <= st->sent_bytes;
}

static void note_room(struct apus_dp_writer_state *s, const struct apus_dp_subflow *st,
		      const struct apus_wire_acknack *a, struct apus_mono now)
{
	struct apus_dp_writer_report *r = &s->net.report;
	const bool lacks = a->report.range_count;
	const int64_t offered_ns = lacks ? s->net.repairs.repaired_at.ns : st->sent_at.ns;
	const bool is_first = !lacks && now.ns - s->net.repairs.repaired_at.ns >= FULL_SOON_NS;
	int64_t under_way =
		apus_seq_max(apus_seq_min(s->owed_last + 1, st->next.seq) - a->set.base, 0);

	/* With a filter, far fewer samples than numbers are under way (filter/room). */
	if (is_of_subflow(st, &a->report.checkpoint) && !lacks && a->set.num_bits == 0)
		under_way = apus_seq_min(under_way,
					 (uint32_t)st->sent_samples - a->report.checkpoint.samples);
	r->room = a->room ? a->room
			  : now.ns - offered_ns >= (is_first ? FULL_FIRST_NS : FULL_PERIOD_NS);
	r->room_end = r->room == UINT32_MAX
			      ? UINT64_MAX
			      : st->sent_samples + (uint64_t)apus_seq_max(r->room - under_way, 0);
}

static void measure(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
		    const struct apus_wire_report *report, struct apus_mono now)
{
	struct apus_dp_destination *d = &w->routes.destinations[s->destination];
	const struct apus_wire_checkpoint *c = &report->checkpoint;
	struct apus_dp_writer_report *r = &s->net.report;
	/* The readers of a group have different clocks (the_clock_of_a_member_hides_no_queue). */
	struct apus_dp_feedback f = {
		.asked_at = {c->stamp},
		.buffer_bytes = report->buffer_bytes,
		.is_whole = apus_dp_is_reliable(s) && !report->range_count,
		.arrival_us = apus_dp_addr_is_multicast(&d->addr) ? 0 : report->arrival_us,
		.is_prompt = report->is_answer && c->stamp > r->echo};

	/* No PING has had this stamp (a_report_from_the_future_ends_no_flight). */
	if (c->stamp > w->flow.stamp)
		return;
	r->echo = apus_seq_max(r->echo, c->stamp);
	if (is_of_subflow(&d->subflow, c) && c->bytes > r->answered_bytes) {
		f.lost_bytes = (int32_t)((uint32_t)(c->bytes - r->answered_bytes) -
					 (report->kept_bytes - r->kept_bytes));
		if (s->net.reach.place)
			apus_dp_meter_add(&s->net.reach.meter,
					  (int64_t)(c->bytes - r->answered_bytes), &f, now);
		r->kept_bytes = report->kept_bytes;
		r->answered_bytes = c->bytes;
	}
	apus_dp_writer_feed_back(w, d, s, &f, now);
	if (d->rules == APUS_DP_RULES_BEST_EFFORT && apus_dp_writer_has_large(w))
		apus_dp_spread_note_report(&d->subflow, f.lost_bytes > 0, now);
	/* The queue is empty only now (slow/shallow), unless other members of a group lag (group/drain). */
	if (d->subflow.path->congestion.drain == APUS_DP_DRAIN_EMPTY &&
	    d->rules != APUS_DP_RULES_STANDARD && !apus_dp_addr_is_multicast(&d->addr)) {
		apus_dp_writer_heartbeat_all(w, d, APUS_DP_HB_ASK, now);
		apus_dp_out_flush(&w->worker->out);
	}
}

/* True if the repair of `seq` is a part of the subflow, whichever reader requests it (repair/two-large). */
static bool repairs_in_subflow(const struct apus_dp_destination *d, apus_seq seq)
{
	return d->state_count == 1 || (!apus_dp_addr_is_multicast(&d->addr) && !d->mixed_forms &&
				       seq > d->subflow.announced);
}

/* Repairs outside the subflow give the path no feedback, so their budget follows their own losses
 * (group/common-loss). The window does that for the others (repair/in-vain). */
static void end_flights(const struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			struct apus_dp_position hole)
{
	struct apus_dp_writer_repairs *r = &s->net.repairs;
	const struct apus_dp_flight *flight = apus_dp_flights_find(&r->flights, hole);
	const bool is_lost = flight && flight->stamp <= s->net.report.echo;
	const uint32_t count = r->flights.count;

	apus_dp_flights_end(&r->flights, s->net.report.echo);
	if (is_lost && !repairs_in_subflow(&w->routes.destinations[s->destination], hole.seq))
		r->halvings += r->halvings < APUS_DP_HALVINGS_MAX;
	else if (r->flights.count < count)
		r->halvings -= r->halvings > 0;
}

/* One answer takes at most half of the window (policer/large). */
static int64_t budget_of(const struct apus_dp_destination *d, const struct apus_dp_writer_state *s)
{
	const struct apus_dp_path *path = d->subflow.path;
	/* A group that sends nothing gives no feedback that could open its window (group/idle-drain). */
	int64_t window = apus_seq_max(
		path->congestion.window_bytes,
		d->state_count > 1 && !d->subflow.queue_next ? 2 * APUS_DP_WINDOW_MIN_BYTES : 0);

	/* Other subflows keep half of the window (repair/beside-feed). */
	if (path->queue && path->queue != &d->subflow)
		window /= 2;
	return apus_seq_min(window - apus_dp_flights_sum(&s->net.repairs.flights).bytes,
			    apus_seq_min(window / 2, APUS_DP_WINDOW_FIRST_BYTES) >>
				    s->net.repairs.halvings);
}

static void repair(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
		   const struct apus_wire_report *report, struct apus_mono now)
{
	struct apus_dp_destination *d = &w->routes.destinations[s->destination];
	/* A narrow way back has no room for an answer to each repair (return/shallow). */
	const bool is_quick = s->net.repairs.retries <= APUS_DP_QUICK_RETRIES &&
			      !apus_dp_spares_reports(&d->subflow);
	struct apus_dp_repair a;

	apus_dp_repair_begin(&a, w, s, budget_of(d, s), now);
	/* The repairs in flight will take some of the room (room/history). */
	a.budget_samples -= apus_dp_flights_sum(&s->net.repairs.flights).samples;
	a.seen = s->net.report.echo;
	a.is_exact = true;
	/* Readers that need no repair would answer too (ask/after-repair). */
	a.may_ask = is_quick && repairs_in_subflow(d, s->net.report.lacked);
	for (uint32_t i = 0; i < report->range_count; i++) {
		apus_dp_repair_range(&a, apus_wire_range_load(report->ranges, i));
		/* An answer is not in vain while an earlier one is in flight (tcp/starved). */
		s->net.repairs.retries += i == 0 && is_quick && a.has_sent && !a.skipped.first.seq;
	}
	apus_dp_repair_finish(&a);
	/* New samples would take the credit of the remaining repairs (policer/large). */
	if (a.is_cut)
		s->net.report.room_end = 0;
	if (a.has_sent && a.may_ask)
		apus_dp_writer_heartbeat_all(w, d, APUS_DP_HB_ASK, now);
}

bool apus_dp_reports_acknack(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			     const struct apus_wire_acknack *a, struct apus_mono now)
{
	struct apus_dp_destination *d = &w->routes.destinations[s->destination];
	struct apus_dp_subflow *st = &d->subflow;
	const bool lacks = apus_dp_is_reliable(s) && a->report.range_count;
	const struct apus_dp_position hole =
		lacks ? apus_dp_repair_start(w, apus_wire_range_load(a->report.ranges, 0))
		      : (struct apus_dp_position){0};
	const struct apus_dp_flights *f = &s->net.repairs.flights;
	/* Readers at one unicast address share flights, which may begin in front of this reader's hole although
	 * nothing has arrived (policer/starved). */
	const bool is_stuck = d->state_count > 1 && !apus_dp_addr_is_multicast(&d->addr) &&
			      a->report.kept_bytes == s->net.report.kept_bytes;

	note_room(s, st, a, now);
	measure(w, s, &a->report, now);
	/* A part of a large sample is progress too (policer/sparse). */
	if (hole.seq != s->net.report.lacked ||
	    (!is_stuck && f->count && apus_dp_position_before(f->at[0].first, hole))) {
		s->net.report.lacked = hole.seq;
		s->net.repairs.retries = 0;
		st->progress_at = now;
	}
	end_flights(w, s, hole);
	if (lacks)
		repair(w, s, &a->report, now);
	return lacks;
}
