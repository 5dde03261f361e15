/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reports: how a reader answers an Apus writer that sends PINGs (docs/reference/reliability.md).
 *
 * An ACKNACK names 256 sequence numbers at most. A REPORT behind it names every missing range of
 * samples and of fragments, the reader's room, and the latest PING. The reader reports for each PING and
 * for each new hole. It need not space its requests, because the PING tells the writer which repairs
 * are still in flight.
 */
#include "dataplane/reader/durable/resume.h"
#include "dataplane/reader/internal.h"

/* What the receive ring of a transport without sockets is taken to hold. */
#define RING_BYTES (UINT32_C(512) << 10)
/* Fewer numbers than this behind a hole are no sign that its report was lost. */
#define REPEAT_NUMBERS 8

struct ranges {
	uint8_t *bytes;
	uint32_t count;
	struct apus_dp_reader_state *state;
};

static bool is_full(const struct ranges *r)
{
	return r->count == APUS_WIRE_RANGES_MAX;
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

/* The first fragment from `k` on that has come, or that has not; `end` if there is none. */
static uint32_t find_fragment(const struct apus_dp_assembly *a, uint32_t k, uint32_t end,
			      bool has_come)
{
	for (; k < end; k = (k | 63) + 1) {
		const uint64_t word = (has_come ? a->bits[k / 64] : ~a->bits[k / 64]) >> k % 64;

		if (word)
			return (uint32_t)apus_seq_min(k + (uint32_t)__builtin_ctzll(word), end);
	}
	return end;
}

static void add_fragments(struct ranges *r, const struct apus_dp_assembly *a, uint32_t end)
{
	for (uint32_t k = 0; k < end && !is_full(r);) {
		const uint32_t first = find_fragment(a, k, end, false);

		k = find_fragment(a, first, end, true);
		add(r, a->sample.seq, first + 1, k - first);
	}
}

static void add_samples(struct ranges *r, apus_seq seq, apus_seq end)
{
	const struct apus_dp_assembly *a;

	while (seq < end && !is_full(r) && (a = apus_dp_assembly_above(r->state, seq - 1)) &&
	       a->sample.seq < end) {
		add(r, seq, 0, a->sample.seq - seq);
		add_fragments(r, a, a->fragment_count);
		seq = a->sample.seq + 1;
	}
	add(r, seq, 0, end - seq);
}

/* The sample that is still arriving lacks only the fragments that are known to have been sent. */
static void add_partial(struct ranges *r, apus_seq seq)
{
	const struct apus_dp_reports *reports = &r->state->reports;
	const struct apus_dp_assembly *a = apus_dp_assembly_above(r->state, seq - 1);
	const uint32_t sent = reports->partial_seq == seq ? reports->partial_fragments : 0;

	if (a && a->sample.seq == seq)
		add_fragments(
			r, a,
			(uint32_t)apus_seq_min(apus_seq_max(sent, a->highest), a->fragment_count));
	else
		add(r, seq, 1, apus_seq_min(sent, INT32_MAX));
}

static void add_all(struct ranges *r)
{
	const struct apus_dp_window *w = &r->state->window;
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

/* Less room than an eighth of the history would cost an exchange for every few samples
 * (scene reader/room-in-portions). */
static bool is_little(const struct apus_dp_reader *r, uint32_t room)
{
	return room <= r->inbox.history.sample_count / 8;
}

/* A KEEP_LAST writer replaces what it holds back, so it is told of room only once that has run out
 * (scene reader/keep-last-is-not-held-back). */
static uint32_t room_to_report(const struct apus_dp_reader_state *s, apus_seq base)
{
	const struct apus_dp_reader *r = s->reader;
	uint32_t room;

	if (r->any_refused && apus_dp_window_was_refused(&s->window, s->window.next))
		return 0;
	if (!apus_dp_room_limits(s) || (s->replaces && !s->tells_room))
		return UINT32_MAX;
	room = apus_dp_reader_room(r);
	return is_little(r, room) && base != s->reports.base ? 0 : room;
}

void apus_dp_reader_report(struct apus_dp_reader_state *s, struct apus_wire_acknack *a,
			   uint8_t *bytes)
{
	const uint32_t buffer_bytes = s->reader->worker->config.queue->rcvbuf_bytes;
	struct ranges ranges = {.state = s};

	ranges.bytes = bytes;
	if (a->set.base >= s->window.next) /* not while a jump is in doubt */
		add_all(&ranges);
	a->has_report = a->has_room = true;
	a->room = room_to_report(s, a->set.base);
	a->report = s->reports.next;
	a->report.buffer_bytes = buffer_bytes ? buffer_bytes : RING_BYTES;
	a->report.ranges = bytes;
	a->report.range_count = ranges.count;
	s->reports.next.is_answer = false;
	s->reports.base = a->set.base;
	s->reports.is_full = a->room == 0;
	s->reader->any_refused |= s->reports.is_full;
}

bool apus_dp_reader_owes_room(struct apus_dp_reader_state *s)
{
	struct apus_dp_reader *r = s->reader;

	if (s->reports.is_full && apus_dp_room_limits(s) && is_little(r, apus_dp_reader_room(r))) {
		r->any_refused = true;
		return false;
	}
	return s->reports.is_full;
}

/* A report may be lost. It is repeated each time the numbers behind the first hole have doubled
 * (scene time/loss-in-feed). */
static bool has_doubled(apus_seq before, apus_seq after)
{
	return before >= REPEAT_NUMBERS && after > before && (before ^ after) > before;
}

void apus_dp_reader_note_seen(struct apus_dp_reader_state *s, apus_seq first, apus_seq last)
{
	struct apus_dp_window *w = &s->window;

	if (!s->reports.is_on || last > APUS_DP_SEQ_MAX)
		return;
	if (first > apus_seq_max(w->highest + 1, w->next) ||
	    has_doubled(w->highest - w->next, last - w->next))
		apus_dp_reader_queue_ack(s);
	w->highest = apus_seq_max(w->highest, last);
}

void apus_dp_reader_ping(struct apus_dp_reader_state *s, const struct apus_wire_ping *ping)
{
	struct apus_dp_reports *r = &s->reports;

	if (!s->reliable || s->local || s->shm || !s->window.heartbeat_seen ||
	    !apus_wire_may_ping(&s->peer, s->eid))
		return;
	r->is_on = r->next.is_answer = true;
	r->next.checkpoint.stamp = ping->checkpoint.stamp;
	if (ping->checkpoint.bytes) {
		r->next.checkpoint = ping->checkpoint;
		r->next.kept_bytes = r->kept_bytes;
		r->partial_seq = ping->seq;
		r->partial_fragments = ping->fragments;
	}
	apus_dp_reader_queue_ack(s);
}
