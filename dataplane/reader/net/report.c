/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reports: how a reader answers an Apus writer that sends PINGs (docs/reference/reliability.md).
 *
 * An ACKNACK names 256 sequence numbers at most. A REPORT behind it names every missing range of
 * samples and of fragments, the reader's room, and the latest PING. The reader reports for each PING and
 * for each new hole. It need not space its requests, because the PING tells the writer which repairs
 * are still in flight. A best-effort reader only answers PINGs, for the writer's congestion control.
 *
 * A hole may be a late packet. As in RACK (RFC 8985), the reader waits before it reports a hole. The wait
 * is zero at first, and more than doubles when a reported part arrives twice. Else it shrinks, and slowly while
 * late packets fill holes during it (scene reorder/far).
 */
#include "dataplane/flow/mirror.h"
#include "dataplane/reader/durable/resume.h"
#include "dataplane/reader/internal.h"

/* What the receive ring of a transport without sockets is taken to hold. */
#define RING_BYTES (UINT32_C(512) << 10)
/* The application has this long to free more than a little room. */
#define STILL_NS APUS_NS_PER_MS
/* Fewer numbers than this behind a hole are no sign that its report was lost. */
#define REPEAT_NUMBERS 8
/* A writer that wants no unasked reports sends its next PING within this time. */
#define QUIET_NS     (200 * APUS_NS_PER_MS)
#define WAIT_MIN_NS  (100 * APUS_NS_PER_US)
#define WAIT_STEP_NS (2 * APUS_NS_PER_MS)
#define WAIT_MAX_NS  (50 * APUS_NS_PER_MS)
/* The second copy of a reported part comes within this time, or never. The first watches are shorter,
 * because a real loss would keep the reader from learning. */
#define WATCH_NS (300 * APUS_NS_PER_MS)

struct ranges {
	uint8_t *bytes;
	uint32_t count, capacity;
	struct apus_dp_reader_state *state;
	const struct apus_dp_assembly *assembly; /* the first that has not been passed */
};

static bool is_full(const struct ranges *r)
{
	return r->count == r->capacity;
}

static void add(struct ranges *r, apus_seq seq, uint32_t fragment, int64_t count)
{
	for (int64_t done = 0, step; done < count && !is_full(r); done += step) {
		step = apus_seq_min(count - done, INT32_MAX);
		apus_wire_range_store(
			r->bytes, r->count++,
			(struct apus_wire_range){seq + done, fragment, (uint32_t)step});
	}
}

static void add_fragments(struct ranges *r, const struct apus_dp_assembly *a, uint32_t end)
{
	for (uint32_t k = 0; k < end && !is_full(r);) {
		const uint32_t first = apus_dp_find_bit(a->bits, k, end, false);

		k = apus_dp_find_bit(a->bits, first, end, true);
		add(r, a->seq, first + 1, k - first);
	}
}

static void add_samples(struct ranges *r, apus_seq seq, apus_seq end)
{
	for (const struct apus_dp_assembly *a; (a = r->assembly) && a->seq < end;
	     r->assembly = a->next) {
		if (a->seq < seq)
			continue;
		add(r, seq, 0, a->seq - seq);
		add_fragments(r, a, a->fragment_count);
		seq = a->seq + 1;
	}
	add(r, seq, 0, end - seq);
}

/* The sample that is still arriving lacks only the fragments that are known to have been sent. */
static void add_partial(struct ranges *r, apus_seq seq)
{
	const struct apus_dp_reports *reports = &r->state->net.reports;
	const struct apus_dp_assembly *a = r->assembly;
	const uint32_t sent = reports->partial_seq == seq ? reports->partial_fragments : 0;

	if (a && a->seq == seq)
		add_fragments(
			r, a,
			(uint32_t)apus_seq_min(apus_seq_max(sent, a->highest), a->fragment_count));
	else
		add(r, seq, 1, apus_seq_min(sent, INT32_MAX));
}

static void add_all(struct ranges *r)
{
	const struct apus_dp_window *w = &r->state->net.window;
	const apus_seq end = apus_seq_max(w->highest + 1, w->next);
	apus_seq seq = w->next;

	for (const struct apus_dp_range *had = w->ahead.first; had && !is_full(r);
	     had = had->next) {
		add_samples(r, seq, apus_seq_min(had->first, end));
		seq = had->end;
	}
	add_samples(r, seq, end);
	add_partial(r, end);
}

static struct apus_dp_position start_of(const struct ranges *r, uint32_t idx)
{
	const struct apus_wire_range range = apus_wire_range_load(r->bytes, idx);

	return (struct apus_dp_position){range.seq, range.fragment - (range.fragment != 0)};
}

static struct apus_dp_position end_of(const struct ranges *r, uint32_t idx)
{
	const struct apus_wire_range range = apus_wire_range_load(r->bytes, idx);

	return range.fragment
		       ? (struct apus_dp_position){range.seq, range.fragment - 1 + range.count}
		       : (struct apus_dp_position){range.seq + range.count, 0};
}

/* Leaves out the holes that are too young, and has the timer report them. */
static void drop_young(struct ranges *r, struct apus_mono now)
{
	struct apus_dp_reordering *o = &r->state->net.reports.reordering;
	const struct apus_dp_position was_ripe = o->ripe;

	if (!apus_mono_before(now, o->ripe_at)) {
		o->ripe = o->young;
		o->young = end_of(r, r->count - 1);
		if (apus_dp_position_before(o->ripe, o->young))
			o->ripe_at = apus_mono_add(now, o->wait_ns);
	}
	for (; r->count && !apus_dp_position_before(start_of(r, r->count - 1), o->ripe); r->count--)
		apus_dp_reader_answer_by(r->state, o->ripe_at);
	o->has_helped |= apus_dp_position_before(was_ripe, o->ripe) &&
			 (!r->count || apus_dp_position_before(end_of(r, r->count - 1), o->ripe));
}

/* The older holes are mostly real losses, and would hide the late packets (scene reorder/lossy). */
static void watch_newest(const struct ranges *r, struct apus_mono now)
{
	struct apus_dp_reordering *o = &r->state->net.reports.reordering;
	const struct apus_dp_position newest = start_of(r, r->count - 1);
	const bool is_new = apus_dp_position_before(o->newest, newest);

	if (is_new)
		o->newest = newest;
	/* A part that has found no room comes twice too (a_part_that_found_no_room_was_not_late). */
	for (uint32_t i = 0; i < r->count && o->has_come; i++)
		if (!apus_dp_position_before(o->watched, start_of(r, i)) &&
		    apus_dp_position_before(o->watched, end_of(r, i)))
			o->has_come = false;
	if (!is_new || (o->watched.seq && now.ns - o->watched_at.ns < o->watch_ns))
		return;
	if (o->watched.seq) { /* scenes reader/reordering-ends and reader/early-copies */
		o->wait_ns =
			o->wait_ns > WAIT_MIN_NS ? o->wait_ns * (o->has_helped ? 15 : 12) / 16 : 0;
		o->watch_ns = apus_seq_min(2 * o->watch_ns + WATCH_NS / 16, WATCH_NS);
	}
	o->watched = newest;
	o->watched_at = now;
	o->has_come = o->has_helped = false;
}

/* A second copy by multicast may be the repair for another reader of the group
 * (a_copy_by_multicast_was_not_late). */
void apus_dp_reader_note_watched(struct apus_dp_reader_state *s, bool is_unicast, uint32_t first,
				 uint32_t count, struct apus_mono now)
{
	struct apus_dp_reordering *o = &s->net.reports.reordering;
	/* One stall of a thread must not set the wait (one_stall_sets_no_long_wait_for_holes). */
	const int64_t step_ns = apus_seq_min(4 * (now.ns - o->watched_at.ns), WAIT_STEP_NS);

	if (o->watched.fragment + 1 - first >= count)
		return;
	if (o->has_come && is_unicast) {
		o->wait_ns = apus_seq_min(2 * o->wait_ns + step_ns, WAIT_MAX_NS);
		o->watched.seq = 0;
	}
	o->has_come = true;
}

/* A KEEP_LAST writer replaces what it holds back, so it is told of room only once that has run out
 * (scene reader/keep-last-is-not-held-back). */
static uint32_t room_to_report(const struct apus_dp_reader_state *s, struct apus_mono now)
{
	const struct apus_dp_reader *r = s->reader;
	uint32_t room;

	if (r->room.any_refused && s->net.window.refused) /* a_refusal_means_no_room_until_a_take */
		return 0;
	if (!apus_dp_room_limits(s) || (s->replaces && !s->net.tells_room))
		return UINT32_MAX;
	room = apus_dp_reader_room_for(s, now);
	return apus_dp_reader_is_little(r, room) && now.ns - s->net.reports.moved_at.ns < STILL_NS
		       ? 0
		       : room;
}

/* A path may silently drop a longer report, each time that the reader repeats it
 * (a_report_fits_the_path). */
static uint32_t ranges_that_fit(const struct apus_dp_reader_state *s)
{
	const struct apus_dp_path_mtu *mtu = &s->reader->worker->out.mtu;
	const int64_t bytes = (int64_t)apus_dp_path_bytes(mtu, &s->net.addr) - mtu->head_bytes -
			      APUS_DP_ACKNACK_BYTES - APUS_WIRE_REPORT_BYTES;

	return (uint32_t)apus_seq_min(apus_seq_max(bytes / APUS_WIRE_RANGE_BYTES, 1),
				      APUS_WIRE_RANGES_MAX);
}

void apus_dp_reader_report(struct apus_dp_reader_state *s, struct apus_wire_acknack *a,
			   uint8_t *bytes, struct apus_mono now)
{
	struct ranges ranges = {
		.state = s, .assembly = s->net.assemblies, .capacity = ranges_that_fit(s)};

	ranges.bytes = bytes;
	add_all(&ranges);
	if (ranges.count && s->net.reports.reordering.wait_ns) {
		drop_young(&ranges, now);
		a->final |= ranges.count == 0; /* scene reader/young-holes-ask-nothing */
	}
	if (ranges.count)
		watch_newest(&ranges, now);
	a->has_report = true;
	if (a->set.base != s->net.reports.base)
		s->net.reports.moved_at = now;
	s->net.reports.base = a->set.base;
	a->room = room_to_report(s, now);
	a->report = s->net.reports.next;
	a->report.ranges = bytes;
	a->report.range_count = ranges.count;
	s->net.reports.next.is_answer = false;
	s->net.reports.is_full = a->room == 0;
	s->reader->room.any_refused |= s->net.reports.is_full;
}

/* A report may be lost. It is repeated each time the numbers behind the first hole have doubled
 * (scene time/loss-in-feed). */
static bool has_doubled(apus_seq before, apus_seq after)
{
	return before >= REPEAT_NUMBERS && after > before && (before ^ after) > before;
}

void apus_dp_reader_note_seen(struct apus_dp_reader_state *s, apus_seq first, apus_seq last)
{
	struct apus_dp_window *w = &s->net.window;

	if (!s->net.reports.is_on || last > APUS_DP_SEQ_MAX)
		return;
	/* Scenes reader/hole-at-once and reader/gap-shows-hole. */
	if (first > apus_seq_max(w->highest + 1, w->next) ||
	    has_doubled(w->highest - w->next, last - w->next))
		apus_dp_reader_queue_ack(s);
	w->highest = apus_seq_max(w->highest, last);
}

void apus_dp_reader_put_ack(struct apus_dp_reader_state *s, struct apus_wire_acknack *a)
{
	struct apus_dp_out *out = &s->reader->worker->out;
	const uint32_t bytes = APUS_DP_ACKNACK_BYTES + a->has_report * APUS_WIRE_REPORT_BYTES +
			       a->report.range_count * APUS_WIRE_RANGE_BYTES;

	a->reader = s->reader->eid;
	a->writer = s->eid;
	a->count = ++s->net.ack_count;
	if (s->net.addr.family &&
	    !apus_wire_acknack(apus_dp_out_at(out, &s->net.addr, &s->prefix, bytes), a))
		apus_counter_add(&s->reader->counters.acknacks_sent, s->reliable);
}

void apus_dp_reader_ping(struct apus_dp_reader_state *s, const struct apus_wire_ping *ping,
			 struct apus_mono now)
{
	const struct apus_dp_worker *worker = s->reader->worker;
	const uint32_t buffer_bytes = worker->config.queue->rcvbuf_bytes;
	/* A wait for the other of two networks is no queue of the path. */
	const int64_t arrival_ns = now.ns - (worker->merger ? worker->merger->held_ns : 0);
	/* The ACKNACK of a best-effort reader only carries the REPORT. */
	struct apus_wire_acknack carrier = {
		.set.base = 1, .final = true, .has_report = true, .room = UINT32_MAX};
	struct apus_dp_reports *r = &s->net.reports;

	if (s->local || s->shm || (s->reliable && !s->net.window.heartbeat_seen) ||
	    !apus_wire_may_ping(&s->peer, s->eid))
		return;
	r->is_on = s->reliable;
	r->quiet_until = ping->is_sole ? apus_mono_add(now, QUIET_NS) : (struct apus_mono){0};
	r->next.is_answer = true;
	r->next.arrival_us = (uint32_t)(arrival_ns / APUS_NS_PER_US) | 1;
	r->next.buffer_bytes = buffer_bytes ? buffer_bytes : RING_BYTES;
	r->next.checkpoint.stamp = ping->checkpoint.stamp;
	if (ping->checkpoint.bytes) {
		r->next.checkpoint = ping->checkpoint;
		r->next.kept_bytes = r->kept_bytes;
		r->partial_seq = ping->seq;
		r->partial_fragments = ping->fragments;
	}
	carrier.report = r->next;
	if (s->reliable)
		apus_dp_reader_queue_ack(s);
	else
		apus_dp_reader_put_ack(s, &carrier);
}
