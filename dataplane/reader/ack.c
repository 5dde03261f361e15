/* SPDX-License-Identifier: Apache-2.0 */
/* Requests and acknowledgements of a reader, and when they leave (RTPS 2.5 §8.4.12.2). */
#include "dataplane/reader/durable/resume.h"
#include "dataplane/reader/internal.h"

#include "wire/rtps/quirks.h"

/* Requests for the same holes are at least this far apart: what was asked for may be on its way
 * (scene reader/spaced-requests). */
#define ASK_AGAIN_NS (2 * APUS_NS_PER_MS)
/* The same while the next sample would be refused again; a take asks at once
 * (scene reader/full-asks-rarely). */
#define REFUSED_AGAIN_NS (20 * APUS_NS_PER_MS)
/* A request or its answer may be lost, so the reader repeats it. The pause doubles up to a limit. */
#define REPEAT_FIRST_NS (4 * APUS_NS_PER_MS)
#define REPEAT_MAX_NS   (256 * REPEAT_FIRST_NS)

/*
 * Times the repetition of a request. The reader never gives up while the match lasts: after a
 * one-sided expiry the writer believes that all is acknowledged, and sends no HEARTBEAT (scenes
 * one-way-outage/).
 */
static void repeat_later(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_wheel *wheel = &s->reader->worker->wheel;

	if (s->net.window.next != s->net.repeat_seq) {
		s->net.repeat_seq = s->net.window.next;
		s->net.repeat_ns = REPEAT_FIRST_NS;
	} else if (s->net.repeat_ns < REPEAT_MAX_NS) {
		s->net.repeat_ns *= 2;
	}
	apus_dp_wheel_arm_by(wheel, &s->net.timer,
			     apus_mono_add(now, s->net.repeat_ns + wheel->backoff_ns));
}

void apus_dp_reader_keep_asking(struct apus_dp_reader_state *s, struct apus_mono now)
{
	if (!apus_dp_timer_armed(&s->net.timer) && apus_dp_window_has_missing(&s->net.window))
		repeat_later(s, now);
}

/* A standard writer knows of no room, so it is asked for what fits (scene reader/standard-room). Rejected
 * samples need none, so a filtered reader asks for more as it moves on (reader/standard-sieve). The set keeps its
 * width, which shows the HEARTBEAT that has come (reader/standard-filter). Returns the end of the request. */
static apus_seq fit_request(struct apus_dp_reader_state *s, struct apus_wire_seqset *set,
			    struct apus_mono now)
{
	const apus_seq moved = apus_seq_min(s->net.window.next - s->net.repeat_seq, set->num_bits);
	const int64_t count = (int64_t)apus_dp_reader_room_for(s, now) + 1 +
			      (moved > 0 && apus_dp_reader_is_selective(s->reader) ? 2 * moved : 0);

	s->reader->room.any_refused |= set->num_bits > count;
	for (int64_t i = count; i < set->num_bits; i++)
		apus_wire_bit_clear(set->bitmap, (uint32_t)i);
	return set->base + apus_seq_min(count, set->num_bits);
}

void apus_dp_reader_send_ack(struct apus_dp_reader_state *state, struct apus_mono now)
{
	struct apus_dp_reader *r = state->reader;
	const apus_seq queued = state->order.head ? state->order.head->seq : 0;
	const apus_seq uncommitted =
		r->defers_acks ? (apus_seq)apus_dp_deferred_first(&state->durable) : queued;
	struct apus_wire_acknack a = {0};
	uint8_t ranges[APUS_WIRE_RANGES_MAX * APUS_WIRE_RANGE_BYTES];

	if (state->net.addr.family == 0) {
		apus_dp_reader_keep_asking(state, now);
		return;
	}
	apus_dp_window_acknack(&state->net.window, &a.set, &a.final);
	if (apus_mono_before(now, state->net.reports.quiet_until) &&
	    !state->net.reports.next.is_answer && !state->net.reports.is_full &&
	    (a.set.num_bits || state->net.assembly_count)) {
		apus_dp_wheel_arm_by(&r->worker->wheel, &state->net.timer,
				     state->net.reports.quiet_until);
		return;
	}
	/* Scene reader/full-tells-keep-last. */
	state->net.tells_room |= r->room.any_refused && apus_dp_room_limits(state);
	if (state->net.reports.is_on) {
		apus_dp_reader_report(state, &a, ranges, now);
	} else if (state->net.assembly_count) {
		apus_dp_reader_spare_fragmented(state, &a.set, now);
		a.final = a.set.num_bits == 0;
	}
	/* Repairs that find no place would crowd out those that have one (scene assembly/few-places). */
	if (state->net.lacks_place && !state->net.assembly_count &&
	    !apus_dp_assembly_place(state, state->net.window.next, now)) {
		a.set.num_bits = a.report.range_count = 0;
		a.final = state->net.window.heartbeat_seen;
	}
	/* Without a REPORT, a hole is requested once the changes in front of it are acknowledged. */
	if (uncommitted && uncommitted < a.set.base) {
		a.set = (struct apus_wire_seqset){.base = uncommitted};
		a.final = state->net.window.heartbeat_seen;
	}
	if (a.set.num_bits) {
		state->net.asked = now;
		state->net.asked_end = !state->net.reports.is_on && apus_dp_room_limits(state)
					       ? fit_request(state, &a.set, now)
					       : a.set.base + a.set.num_bits;
		repeat_later(state, now);
	} else if (apus_dp_tally_is_missing(state)) {
		a.final = false; /* every answer has a tally */
		repeat_later(state, now);
	}
	state->order.owes_ack = queued != 0;
	apus_dp_reader_put_ack(state, &a);
	if (state->net.assembly_count && !state->net.reports.is_on)
		apus_dp_reader_send_nack_frags(state, now);
	apus_dp_reader_keep_asking(state, now); /* also if this ACKNACK could name nothing */
}

/* Asks for what is missing: now, or so much later that requests keep their distance. */
void apus_dp_reader_ask(struct apus_dp_reader_state *s, struct apus_mono now, int64_t delay_ns)
{
	struct apus_mono due = apus_mono_add(now, delay_ns);
	/* Without a take since, a refused sample would be refused again. */
	const bool is_full = s->reader->room.any_refused && s->net.window.refused;
	struct apus_mono spaced =
		apus_mono_add(s->net.asked, is_full ? REFUSED_AGAIN_NS : ASK_AGAIN_NS);

	/* When all that was asked for has come, what lies beyond has not been asked for yet
	 * (scene reader/history-without-pauses). */
	if (!s->net.reports.is_on && s->net.asked.ns && s->net.window.next < s->net.asked_end &&
	    apus_mono_before(due, spaced))
		due = spaced;
	if (apus_mono_before(now, due))
		apus_dp_wheel_arm_by(&s->reader->worker->wheel, &s->net.timer, due);
	else
		apus_dp_reader_queue_ack(s);
}

/* Interop: a Fast DDS 2.9.1 writer has forgotten whatever was acknowledged, and remembers all it still has when it is
 * told number 0, as by a reader that knows of nothing yet. */
static void recall(struct apus_dp_reader_state *s)
{
	if (s->peer.quirks & APUS_QUIRK_FORGETS_ACKED)
		apus_dp_reader_put_ack(s, &(struct apus_wire_acknack){0});
}

void apus_dp_reader_ask_from(struct apus_dp_reader *reader, const struct apus_guid *writer,
			     apus_seq from, struct apus_mono now)
{
	APUS_DP_EACH_WRITER (s, reader) {
		if (!apus_guid_equal(&s->guid, writer) || !s->reliable || from < 1 ||
		    from >= s->net.window.next)
			continue;
		apus_dp_window_go_back(&s->net.window, from);
		recall(s);
		apus_dp_reader_ask(s, now, 0);
	}
}

void apus_dp_reader_timer(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_reader_state *s =
		APUS_CONTAINER_OF(timer, struct apus_dp_reader_state, net.timer);
	struct apus_dp_wheel *wheel = &s->reader->worker->wheel;

	if (!s->net.window.heartbeat_seen) {
		/* The writer has not been heard: it may not know us yet. Keep asking, ever rarer. */
		s->net.greet_ns = s->net.greet_ns
					  ? apus_seq_min(2 * s->net.greet_ns, APUS_DP_GREET_MAX_NS)
					  : APUS_DP_GREET_FIRST_NS + wheel->backoff_ns;
		apus_dp_wheel_arm(wheel, timer, apus_mono_add(now, s->net.greet_ns));
		/* A writer of discovery may still know us from before its lease ran out here. */
		if (s->reader->config.sink)
			recall(s);
		apus_dp_reader_queue_ack(s);
	} else if (s->net.answer_due || s->net.assembly_count ||
		   apus_dp_window_has_missing(&s->net.window) || apus_dp_tally_is_missing(s)) {
		apus_dp_reader_queue_ack(s);
	}
	s->net.answer_due = false;
}
