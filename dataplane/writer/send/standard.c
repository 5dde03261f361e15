/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rules for readers that send only ACKNACKs and NACK_FRAGs: other vendors, and the topics
 * of discovery.
 *
 * The highest number that a reader names shows which HEARTBEATs it has seen. That gives the round trip and
 * the bytes that have left the network. The bytes that it requests count as lost.
 *
 * A flight of repairs is over when its last part is no longer requested, or when it has begun to arrive and
 * then paused. Until then the writer repeats only its first and its last part, at growing intervals
 * (test_at_once in test_answer.c).
 */
#include "dataplane/writer/send/repair.h"

#define RETRIES_MAX 9
/* Each such amount of repeated repairs is a step of the back-off. */
#define VAIN_BYTES (16 << 10)
/* A reader requests only the large samples that it can reassemble (standard/tunnel). */
#define NAMED_LARGE 16
/* Such a pause: the time that a full packet takes at 0.6 Mbit/s (standard/full). */
#define PAUSE_NS (20 * APUS_NS_PER_MS)
/* Interop: a Cyclone DDS 0.10.2 reader waits 100 ms before it repeats a request. A large answer and a
 * second copy cost less than that pause (test_late_asker in test_answer.c). */
#define LATE_BYTES      (INT64_C(192) << 10)
#define LATE_FLIGHT_NS  (50 * APUS_NS_PER_MS)
#define OLD_NS          (500 * APUS_NS_PER_MS)
#define BURST_MIN_BYTES (INT64_C(64) << 10)
#define BURST_MAX_BYTES (INT64_C(1) << 20)

/* The reader does not name its buffer, so the bursts grow slowly (standard/bursts), and shrink by
 * what they lose (standard/small-buffer). */
static void adapt_burst(struct apus_dp_path *path, int64_t bytes, int64_t lost_bytes)
{
	if (path->congestion.mode == APUS_DP_PATH_FIXED)
		return;
	path->burst_bytes = (uint32_t)apus_seq_min(
		apus_seq_max(path->burst_bytes + apus_seq_min(bytes, path->burst_bytes) / 32 -
				     lost_bytes,
			     BURST_MIN_BYTES),
		BURST_MAX_BYTES);
}

/* True if an answer gives a round trip. It does not if it may have waited for a repair (Karn's rule). A request
 * does that only if an earlier one was too short to name the sample (standard/full), but the reader may delay it.
 * A slow path needs even those (standard/lossy). A long history hides the first one (standard/slow-history). */
static bool is_prompt(const struct apus_dp_subflow *st, const struct apus_dp_writer_state *s,
		      bool is_request, const struct apus_dp_checkpoint *checkpoint)
{
	const struct apus_dp_congestion *c = &st->path->congestion;

	if (!c->rtt_ns && !checkpoint->is_hidden)
		return true;
	if (is_request && s->match->peer.quirks & APUS_QUIRK_ASKS_LATE && !c->is_congested &&
	    c->latest_ns < PAUSE_NS)
		return false;
	return apus_mono_before(s->net.repairs.repaired_at, checkpoint->asked_at) ||
	       (is_request && !checkpoint->is_hidden);
}

/* The reader knows of the numbers up to `seen`. */
static inline void measure(struct apus_dp_writer *w, struct apus_dp_writer_state *s, apus_seq seen,
			   bool is_request, struct apus_mono now)
{
	struct apus_dp_destination *d = &w->routes.destinations[s->destination];
	struct apus_dp_subflow *st = &d->subflow;
	struct apus_dp_feedback f = {.is_standard = true,
				     .is_too_late = is_request && w->cache.limits.depth &&
						    seen + 1 < apus_dp_cache_first(&w->cache, 0)};
	uint8_t kept = 0;

	for (uint32_t i = 0; i < st->checkpoint_count && st->checkpoints[i].last <= seen; i++) {
		if (st->checkpoints[i].sent_bytes <= s->net.report.answered_bytes)
			continue;
		s->net.report.answered_bytes = st->checkpoints[i].sent_bytes;
		f.asked_at = st->checkpoints[i].asked_at;
		f.is_prompt = is_prompt(st, s, is_request, &st->checkpoints[i]);
	}
	/* Repairs have no checkpoint of their own (standard/large). */
	if (s->net.confirmed >= st->covered && !st->next.fragment)
		s->net.report.answered_bytes = st->sent_bytes;
	apus_dp_writer_feed_back(w, d, s, &f, now);
	if (st->is_behind || st->path->burst_bytes < APUS_DP_WINDOW_FIRST_BYTES)
		adapt_burst(st->path, f.bytes, 0);
	for (uint32_t i = 0; i < st->checkpoint_count; i++) {
		st->checkpoints[i].is_hidden |=
			is_request &&
			st->checkpoints[i].last - s->net.confirmed >
				(apus_dp_writer_has_large(w) ? NAMED_LARGE : APUS_WIRE_SET_BITS);
		if (st->checkpoints[i].sent_bytes > st->answered_bytes)
			st->checkpoints[kept++] = st->checkpoints[i];
	}
	st->checkpoint_count = kept;
}

static bool is_fragmented(const struct apus_dp_writer *w, apus_seq seq)
{
	const uint32_t slot = apus_dp_cache_find(&w->cache, seq);

	return slot != APUS_SHM_NO_SLOT &&
	       w->cache.entries[slot].payload_bytes > w->worker->config.fragment_bytes;
}

/* Ends the flights that a standard request shows to be over. `first` is the range of bit 0. */
static void end_flights(const struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			struct apus_wire_range first, const uint32_t *bitmap, struct apus_mono now)
{
	struct apus_dp_flights *f = &s->net.repairs.flights;
	const struct apus_dp_congestion *c = &apus_dp_writer_subflow_of(w, s)->path->congestion;
	const uint32_t count = f->count;
	const int64_t old_ns = c->is_congested      ? OLD_NS
			       : s->net.reach.place ? OLD_NS / 5
						    : 4 * OLD_NS;
	const int64_t late_ns = apus_seq_max(LATE_FLIGHT_NS, PAUSE_NS << s->net.repairs.halvings);
	int64_t stamp = s->match->peer.quirks & APUS_QUIRK_ASKS_LATE ? now.ns - late_ns : 0;
	const struct apus_dp_position base = apus_dp_repair_start(w, first);

	if (count && first.seq == s->net.confirmed + 1 &&
	    apus_dp_position_before(f->at[0].first, base) &&
	    apus_dp_flights_find(f, base) == f->at) {
		f->at[0].first = base;
		f->arrived = now.ns;
	} else if (count && f->arrived && now.ns - f->arrived >= PAUSE_NS) {
		stamp = apus_seq_max(stamp, apus_seq_max(f->arrived, f->at[0].stamp));
	}
	/* A younger flight is still on its way. A much older one is over, even if no request names its end
	 * (standard/old-flight, standard/old-congested), and sooner if it may have been multicast (standard/old-group). */
	if (c->is_congested)
		stamp = apus_seq_min(stamp, now.ns - c->latest_ns * 5 / 4);
	stamp = apus_seq_max(stamp, now.ns - 2 * c->latest_ns - old_ns);
	for (uint32_t i = 0; i < count; i++) {
		const struct apus_dp_position last = f->at[i].last;
		const int64_t bit =
			first.fragment ? (int64_t)last.fragment * w->worker->out.mtu.piece_count +
						 1 - first.fragment
				       : last.seq - first.seq;

		/* An ACKNACK has no bit for a sample that has come in part (the interop case
		 * links/slow-link-is-not-wasted/fragments-fastdds). */
		if (first.fragment ? last.seq != first.seq
				   : bit >= 0 && (last.fragment || is_fragmented(w, last.seq)))
			continue;
		if (bit < 0 ||
		    (bit < APUS_WIRE_SET_BITS && !apus_wire_bit_test(bitmap, (uint32_t)bit)))
			stamp = apus_seq_max(stamp, f->at[i].stamp);
	}
	apus_dp_flights_end(f, w->worker->config.nack_suppression_ns ? stamp : INT64_MAX);
	if (f->count < count) {
		s->net.repairs.retries /= 2;
		f->arrived = 0;
	}
}

/* A copy waits for the path's round trip (slow/standard), and few follow a flight that has begun to arrive
 * (standard/full). A full reader discards repairs too, so the back-off starts over when it moves on
 * (reader/standard-filter). Once copies are rare, they are for the first hole: a reader that names a few samples
 * in each request could otherwise spend every quantum on later ones (standard/small-buffer). */
static void repeat_ends(struct apus_dp_repair *a)
{
	struct apus_dp_writer_repairs *r = &a->s->net.repairs;
	const struct apus_dp_congestion *c = &a->d->subflow.path->congestion;
	const int64_t stuck_ns = a->now.ns - a->d->subflow.progress_at.ns;
	const int64_t pause_ns =
		(a->w->worker->config.nack_suppression_ns << r->retries) +
		a->w->worker->wheel.backoff_ns +
		(r->halvings ? apus_seq_min(PAUSE_NS << r->halvings, stuck_ns) / 2 : 0) +
		(c->is_congested ? c->least_ns : 0);
	const bool is_first_hole = a->skipped.first.seq <= a->s->net.confirmed + 1;

	if (!a->skipped.first.seq ||
	    (r->retries >= APUS_DP_QUICK_RETRIES && (r->flights.arrived || !is_first_hole)) ||
	    a->now.ns - apus_seq_max(a->skipped.stamp, r->flights.probed) < pause_ns)
		return;
	apus_dp_repair_copy(a, a->skipped.first);
	if (apus_dp_position_before(a->skipped.first, a->skipped.last))
		apus_dp_repair_copy(a, a->skipped.last);
	apus_counter_add(&a->w->counters.repairs, 1);
	r->retries += r->retries < RETRIES_MAX;
	r->flights.probed = a->now.ns;
}

static void add_copies(struct apus_dp_repair *a)
{
	for (int left = a->part_count <= 8 ? 3 : 1; left && a->part_count; left--) {
		apus_dp_out_flush(&a->w->worker->out);
		for (uint32_t i = 0; i < a->part_count && a->budget_bytes > 0; i++)
			apus_dp_repair_copy(a, a->parts[i]);
	}
}

/* Only new samples measure a path. Without them, the repairs halve and their pauses double while more than a
 * quarter of them are repeats (uplink/ in paths.txt). A congested path has its window (standard/full), and a live
 * subflow gets measured (standard/policer). Each reader of a shared subflow may need its own copy. */
static void back_off(const struct apus_dp_repair *a, int64_t bytes)
{
	struct apus_dp_subflow *st = &a->d->subflow;
	const bool is_exempt = a->d->state_count > 1 || st->path->congestion.is_congested ||
			       a->now.ns - st->sent_at.ns < 10 * PAUSE_NS;
	int64_t vain = st->vain_bytes;

	for (uint32_t i = 0; i < a->part_count; i++) {
		const struct apus_dp_position at = a->parts[i];
		const bool is_first = !apus_dp_position_before(at, st->repaired_end);

		if (is_first)
			st->repaired_end = (struct apus_dp_position){at.seq, at.fragment + 1};
		vain += bytes / a->part_count / (is_first ? -3 : 1);
	}
	vain = apus_seq_min(vain, is_exempt ? 0 : (APUS_DP_HALVINGS_MAX + 1) * VAIN_BYTES - 1);
	st->vain_bytes = (int32_t)apus_seq_max(vain, -BURST_MAX_BYTES);
	a->s->net.repairs.halvings = (uint8_t)(apus_seq_max(vain, 0) / VAIN_BYTES);
}

/* `first` is the range of bit 0. */
static void repair(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
		   struct apus_wire_range first, const uint32_t *bitmap, uint32_t count,
		   struct apus_mono now)
{
	struct apus_dp_path *path = apus_dp_writer_subflow_of(w, s)->path;
	struct apus_dp_congestion *c = &path->congestion;
	const uint8_t halvings = s->net.repairs.halvings;
	const bool is_limited = c->is_congested || halvings;
	const bool asks_late = s->match->peer.quirks & APUS_QUIRK_ASKS_LATE && !is_limited;
	/* A drain ends only when the holes are filled, so it must not hold repairs back (slow/standard). */
	int64_t budget_bytes = c->drain ? (int64_t)c->delay_window : c->window_bytes;
	struct apus_dp_repair a;
	uint64_t sent_bytes;

	if (halvings)
		budget_bytes = apus_seq_min(budget_bytes, APUS_DP_WINDOW_FIRST_BYTES >> halvings);
	/* Later samples must not take all credit from the first hole (uplink/first-hole in paths.txt). */
	if (is_limited)
		budget_bytes = apus_seq_max(
			budget_bytes - apus_dp_flights_sum(&s->net.repairs.flights).bytes,
			!halvings || (first.fragment && first.seq == s->net.confirmed + 1));
	else
		budget_bytes = apus_seq_max(path->burst_bytes,
					    asks_late ? LATE_BYTES : APUS_DP_WINDOW_FIRST_BYTES);
	apus_dp_repair_begin(&a, w, s, budget_bytes, now);
	budget_bytes = a.budget_bytes;
	a.seen = now.ns - w->worker->config.nack_group_delay_ns;
	for (uint32_t i = 0; i < count; i++) {
		struct apus_wire_range range = {first.seq + (first.fragment ? 0 : i),
						first.fragment ? first.fragment + i : 0, 0};

		for (; i < count && apus_wire_bit_test(bitmap, i); i++)
			range.count++;
		if (range.count)
			apus_dp_repair_range(&a, range);
	}
	back_off(&a, budget_bytes - a.budget_bytes);
	repeat_ends(&a);
	sent_bytes = a.d->subflow.sent_bytes;
	if (asks_late)
		add_copies(&a);
	/* Copies would count as delivered, and hide the loss (standard/far-frames). */
	a.d->subflow.fed_bytes += a.d->subflow.sent_bytes - sent_bytes;
	apus_dp_repair_finish(&a);
	/* Requests for the sample that is being sent cross its fragments (standard/crossing). */
	if (a.d->rules == APUS_DP_RULES_STANDARD && a.lost_bytes &&
	    first.seq < a.d->subflow.next.seq) {
		adapt_burst(path, 0, a.lost_bytes / a.d->state_count);
		apus_dp_writer_feed_back(
			w, a.d, s,
			&(struct apus_dp_feedback){.asked_at = {now.ns - c->latest_ns},
						   .lost_bytes = a.lost_bytes / a.d->state_count,
						   .is_standard = true},
			now);
	}
	/* The reader requests again only after a HEARTBEAT (test_edges_bad_wire in test_frag.c). */
	if (a.has_sent && first.fragment && !is_limited)
		apus_dp_subflow_remind_soon(&a.d->subflow, now);
	/* On a slow path, requests and their answers alone could fill the link (slow/standard). */
	if (a.has_sent ||
	    (!first.fragment && s->net.repairs.retries < APUS_DP_QUICK_RETRIES && !a.is_cut &&
	     !halvings && c->latest_ns <= 5 * PAUSE_NS && !w->worker->wheel.backoff_ns))
		apus_dp_writer_heartbeat(
			w, s, apus_dp_writer_acked_by(w, s) < w->seq.sent ? APUS_DP_HB_ASK : 0,
			now);
}

bool apus_dp_standard_acknack(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			      const struct apus_wire_acknack *a, struct apus_mono now)
{
	const struct apus_wire_range first = {.seq = a->set.base};

	if (s->rules == APUS_DP_RULES_STANDARD)
		measure(w, s, a->set.base + a->set.num_bits - 1, a->set.num_bits, now);
	if (s->net.repairs.flights.count)
		end_flights(w, s, first, a->set.bitmap, now);
	if (a->set.num_bits)
		repair(w, s, first, a->set.bitmap, a->set.num_bits, now);
	return a->set.num_bits;
}

void apus_dp_standard_nack_frag(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
				const struct apus_wire_nack_frag *nack, struct apus_mono now)
{
	const struct apus_wire_range first = {.seq = nack->seq, .fragment = nack->set.base};

	if (s->rules == APUS_DP_RULES_STANDARD)
		measure(w, s, nack->seq - 1, true, now);
	end_flights(w, s, first, nack->set.bitmap, now);
	repair(w, s, first, nack->set.bitmap, nack->set.num_bits, now);
	apus_dp_writer_send_more(w, &w->routes.destinations[s->destination], now);
}
