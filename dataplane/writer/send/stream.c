/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The life of streams, and what they learn from their readers.
 *
 * A destination's stream lives in the state of its first reader. While the plan is derived, the streams
 * are paused, and each reader keeps a copy of its cursor. Readers that come to share a destination go on
 * from the furthest of their cursors, and request the rest.
 */
#include "dataplane/writer/send/sender.h"

/* A reader that stays full is sent one sample after this time, and then in each period. Refusing it
 * raises the reader's sample-rejected status, and finds room that came without a take. */
#define FULL_FIRST_NS  APUS_NS_PER_MS
#define FULL_PERIOD_NS (20 * APUS_NS_PER_MS)

static void pause_stream(struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	struct apus_dp_stream *st = &d->state->stream;

	if (!st->is_behind)
		st->next.seq = w->sent + 1;
	for (uint32_t i = 0; i < d->state_count; i++) {
		struct apus_dp_writer_state *s = apus_dp_writer_member(w, d, i);

		s->covered = apus_seq_max(s->covered, st->covered);
		s->stream.next = st->next;
		s->stream.gone = st->gone;
	}
	apus_dp_stream_dequeue(st);
	st->had_timer = apus_dp_timer_armed(&st->timer);
	apus_dp_wheel_cancel(&w->worker->wheel, &st->timer);
	st->path->flight_bytes -= st->sent_bytes - st->released_bytes;
	st->path->stream_count--;
	if (st->path->queue)
		apus_dp_wheel_arm(&w->worker->wheel, &st->path->timer, (struct apus_mono){0});
}

void apus_dp_writer_pause_streams(struct apus_dp_writer *w)
{
	for (uint32_t i = 0; i < w->network_count; i++)
		pause_stream(w, &w->destinations[i]);
	w->network_count = 0;
}

static uint64_t pick(bool takes_most, uint64_t a, uint64_t b)
{
	return takes_most == (a > b) ? a : b;
}

/* True if a reliable reader that may hold the writer up shares the stream. */
static bool has_blocker(const struct apus_dp_writer *w, const struct apus_dp_destination *d)
{
	for (uint32_t i = 0; i < d->state_count; i++)
		if (apus_dp_writer_member(w, d, i)->reliable &&
		    !apus_dp_writer_member(w, d, i)->never_blocks)
			return true;
	return false;
}

/* A KEEP_ALL stream follows its slowest reader, and a KEEP_LAST stream its fastest. */
static void follow_readers(const struct apus_dp_writer *w, struct apus_dp_destination *d)
{
	struct apus_dp_stream *st = &d->state->stream;
	const bool is_mixed = w->may_drop && has_blocker(w, d);
	const bool fastest = w->cache.limits.depth || (w->may_drop && !is_mixed);
	uint64_t answered = fastest ? 0 : st->sent_bytes;

	st->room_end = fastest && d->has_window ? 0 : UINT64_MAX;
	st->is_probing = false;
	d->acked = w->sent;
	for (uint32_t i = 0; d->has_window && i < d->state_count; i++) {
		const struct apus_dp_writer_state *s = apus_dp_writer_member(w, d, i);

		if (!s->reliable || (is_mixed && s->never_blocks))
			continue;
		answered = pick(fastest, answered, s->answered_bytes);
		st->room_end = pick(fastest, st->room_end, s->is_recovering ? 0 : s->room_end);
		st->is_probing |= s->lacks;
		d->acked = apus_seq_min(d->acked, apus_dp_writer_acked_by(w, s));
	}
	if (d->reports)
		st->answered_bytes = pick(true, st->answered_bytes, answered);
	else if (d->has_window && d->acked >= st->covered && !st->next.fragment)
		st->answered_bytes = st->sent_bytes;
	apus_dp_stream_release(st, d->reports ? st->answered_bytes : st->sent_bytes);
}

/* A reader that had no stream knows of all that was written, and has no cursor. */
static void merge_cursors(struct apus_dp_writer *w, struct apus_dp_destination *d)
{
	struct apus_dp_stream *st = &d->state->stream;
	struct apus_dp_position next = {0};

	for (uint32_t i = 0; i < d->state_count; i++)
		if (apus_dp_position_before(next, apus_dp_writer_member(w, d, i)->stream.next))
			next = apus_dp_writer_member(w, d, i)->stream.next;
	if (next.seq == 0)
		next.seq = w->sent + 1;
	st->covered = next.seq - 1;
	for (uint32_t i = 0; i < d->state_count; i++) {
		struct apus_dp_writer_state *s = apus_dp_writer_member(w, d, i);

		if (s->stream.next.seq == 0)
			s->covered = s->announced = w->sent;
		else if (s->stream.next.seq < next.seq)
			s->covered = apus_seq_max(s->covered, next.seq - 1);
		st->covered = apus_seq_min(st->covered, s->covered);
		st->gone = apus_seq_max(st->gone, s->stream.gone);
		d->announced = apus_seq_max(d->announced, s->announced);
	}
	/* What one reader has passed over, another may still lack. No common GAP may name it. */
	for (uint32_t i = 0; i < d->state_count; i++)
		if (apus_dp_writer_member(w, d, i)->covered > st->covered)
			d->announced =
				apus_seq_max(d->announced, apus_dp_writer_member(w, d, i)->covered);
	st->next = next;
	st->is_behind = next.seq <= w->sent;
}

static void resume_stream(struct apus_dp_writer *w, struct apus_dp_destination *d)
{
	struct apus_dp_stream *st = &d->state->stream;
	struct apus_dp_path *path = apus_dp_path_to(w->worker->paths, &d->addr);

	if (st->path != path)
		*st = (struct apus_dp_stream){.path = path,
					      .writer = w,
					      .next = st->next,
					      .gone = st->gone,
					      .began = ++w->stamp,
					      .timer.fn = apus_dp_writer_stream_fn};
	path->timer.fn = apus_dp_writer_path_fn;
	path->flight_bytes += st->sent_bytes - st->released_bytes;
	path->stream_count++;
	st->priority = w->config.priority;
	st->has_tail &= d->reliable;
	d->has_window = d->reports =
		d->reliable && !(d->best_effort && (w->cache.limits.depth || !has_blocker(w, d)));
	for (uint32_t i = 0; i < d->state_count; i++) {
		struct apus_dp_writer_state *s = apus_dp_writer_member(w, d, i);

		d->reports &= s->reports || !s->reliable;
		if (i)
			s->stream.path = NULL;
		if (s->stream_began == st->began)
			continue;
		s->stream_began = st->began;
		s->answered_bytes = st->sent_bytes;
		s->room_end = s->room == UINT32_MAX ? UINT64_MAX : st->sent_samples + s->room;
	}
	merge_cursors(w, d);
	follow_readers(w, d);
	apus_dp_writer_keep_unsent(w, d);
	if (st->is_behind || st->had_timer)
		apus_dp_wheel_arm(&w->worker->wheel, &st->timer,
				  st->is_behind ? (struct apus_mono){0} : st->timer.due);
}

void apus_dp_writer_resume_streams(struct apus_dp_writer *w)
{
	for (uint32_t i = 0; i < w->match_count; i++) {
		struct apus_dp_writer_state *s = &w->states[w->order[i]];

		if (s->stream.next.seq && !apus_dp_writer_is_on_network(w, s))
			s->stream = (struct apus_dp_stream){.gone = s->stream.gone};
	}
	for (uint32_t i = 0; i < w->network_count; i++)
		resume_stream(w, &w->destinations[i]);
}

void apus_dp_writer_set_flow(struct apus_dp_writer *w, int32_t priority, uint64_t rate_limit)
{
	w->config.priority = priority;
	w->rate_limit = rate_limit;
	w->paid_until.ns = 0;
	for (uint32_t i = 0; i < w->network_count; i++) {
		pause_stream(w, &w->destinations[i]);
		w->destinations[i].state->stream.not_before.ns = 0;
		resume_stream(w, &w->destinations[i]);
	}
}

/* --- answers --------------------------------------------------------------------------------- */

static bool is_of_stream(const struct apus_dp_stream *st, const struct apus_wire_acknack *a)
{
	const struct apus_wire_checkpoint *c = &a->report.checkpoint;

	return a->has_report && c->stamp > st->began && c->bytes <= st->sent_bytes;
}

static void note_room(struct apus_dp_writer_state *s, const struct apus_dp_stream *st,
		      const struct apus_wire_acknack *a, struct apus_mono now)
{
	uint64_t under_way = (uint64_t)apus_seq_max(
		apus_seq_min(s->owed_last + 1, st->next.seq) - a->set.base, 0);
	uint32_t room = a->has_room ? a->room : UINT32_MAX;

	/* With a filter, far fewer samples than numbers are under way. */
	if (is_of_stream(st, a) && a->report.range_count == 0)
		under_way = pick(false, under_way,
				 (uint32_t)st->sent_samples - a->report.checkpoint.samples);
	if (room || s->refill_at.ns == 0) {
		s->refill_at = apus_mono_add(now, FULL_FIRST_NS);
	} else if (!a->has_report || !apus_mono_before(now, s->refill_at)) {
		s->refill_at = apus_mono_add(now, FULL_PERIOD_NS);
		room = 1;
	}
	s->room = room;
	s->room_end = room == UINT32_MAX ? UINT64_MAX
					 : st->sent_samples + room - pick(false, under_way, room);
}

void apus_dp_writer_learn(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			  const struct apus_wire_acknack *a, struct apus_mono now)
{
	struct apus_dp_destination *d = &w->destinations[s->destination];
	struct apus_dp_stream *st = &d->state->stream;
	struct apus_dp_credit *credit = &st->path->credit;
	const struct apus_wire_report *r = &a->report;
	const uint64_t answered = st->answered_bytes;
	struct apus_dp_feedback f = {.is_limited =
					     st->path->queue || s->is_recovering ||
					     st->sent_bytes - answered >= credit->window_bytes / 2};

	note_room(s, st, a, now);
	if (a->has_report && r->checkpoint.stamp > s->echo && r->checkpoint.stamp <= w->stamp) {
		s->echo = r->checkpoint.stamp;
		f.rtt_ns = r->is_answer ? apus_seq_max(now.ns - s->echo, 1) : 0;
		credit->buffer_bytes = r->buffer_bytes;
	}
	if (!d->reports) {
		f.bytes = (uint32_t)(st->sent_bytes - s->answered_bytes) / d->state_count;
		s->answered_bytes = st->sent_bytes;
	} else if (is_of_stream(st, a) && r->checkpoint.bytes > s->answered_bytes) {
		const uint32_t bytes = (uint32_t)(r->checkpoint.bytes - s->answered_bytes);

		f.lost_bytes = (int32_t)(bytes - (r->kept_bytes - s->kept_bytes));
		s->kept_bytes = r->kept_bytes;
		s->answered_bytes = r->checkpoint.bytes;
		follow_readers(w, d);
		f.bytes = (uint32_t)(st->answered_bytes - answered);
	}
	/* Of a group, only the reader that the stream follows speaks for the path. */
	if (f.bytes || (f.rtt_ns && d->state_count == 1))
		apus_dp_credit_update(credit, &f, now);
}

void apus_dp_writer_go_on(struct apus_dp_writer *w, struct apus_dp_destination *d,
			  struct apus_mono now)
{
	const struct apus_dp_stream *st = &d->state->stream;

	follow_readers(w, d);
	apus_dp_writer_send_more(w, d, now);
	apus_invariant(st->answered_bytes <= st->released_bytes &&
		       st->released_bytes <= st->sent_bytes);
	apus_invariant(st->path->flight_bytes >= st->sent_bytes - st->released_bytes);
	apus_invariant(st->covered <= apus_dp_stream_last(st) && st->next.seq <= w->sent + 1);
}
