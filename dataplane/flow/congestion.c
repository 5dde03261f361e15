/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Passes feedback through the parts of the controller, and derives the window and the pace; see congestion.h.
 *
 * The modes of the window rule:
 *
 *            a queue stands,               a drain finds
 *            or a cap is set               a foreign queue
 *      FREE ----------------> STEERING ------------------> COMPETING
 *        ^                      |    ^-- drains find none ---' |
 *        '-- no limit for 3 s --+------------------------------'
 *
 * The states of the policer test:
 *
 *            heavy loss at
 *            a steady rate             0.3 s without it
 *      NONE --------------> HOLDING ------------------> PROBING
 *        ^                    |   ^---- loss returns ----' |
 *        |                    | the loss persists          |
 *        |                    v                            |
 *        +--------------- RELEASING                        |
 *        '--------------- the cap has grown 30-fold -------'
 */
#include "dataplane/flow/congestion/parts.h"

#include "base/invariant.h"

#define LEAST_BYTES (2 * PACKET_BYTES)
/* A quantum has between most of a packet and one UDP_SEGMENT run. */
#define QUANTUM_MIN_BYTES 1000
#define QUANTUM_MAX_BYTES 62000
/* Assumed until the receiver has answered. */
#define BUFFER_BYTES (UINT32_C(1) << 20)
#define RTT_MAX_NS   (10 * SECOND)

/* The sample that ends a standard reader's drain takes this long at most. */
#define DRAIN_SECONDS 8

/* The first answer of a slow link already includes a full queue, so the base delay hides that queue. */
#define SLOW_RTT_NS (400 * MS)

/* The pace saves so much credit, so that a late timer costs no bandwidth. */
#define SAVED_NS (2 * MS)

static double window_of(const struct apus_dp_congestion *c)
{
	return MAX(c->delay_window, c->cubic.window);
}

/* Bytes whose answer is held up have left the network, as with BBR's extra_acked. */
static double arrived_bytes(const struct apus_dp_congestion *c)
{
	return (double)c->mean_rate * seconds_of(c->return_ns + c->ask_pause_ns);
}

/* A slow path, or one of many behind a bottleneck, queues little more than Copa's two packets. */
static double least_window(const struct apus_dp_congestion *c)
{
	return MIN(LEAST_BYTES + (double)c->mean_rate * seconds_of(c->least_ns + 2 * TARGET_NS),
		   APUS_DP_WINDOW_MIN_BYTES);
}

static void set_portions(struct apus_dp_congestion *c)
{
	c->ask_bytes = MIN(MAX(c->window_bytes / 4, QUANTUM_MIN_BYTES), BUFFER_BYTES / 2);
	c->quantum_bytes = (uint32_t)MIN(c->ask_bytes, QUANTUM_MAX_BYTES);
	/* A paced quantum takes a millisecond. */
	if (c->pace)
		c->quantum_bytes = (uint32_t)MIN(c->quantum_bytes,
						 MAX(c->pace / (SECOND / MS), QUANTUM_MIN_BYTES));
}

static void set_window(struct apus_dp_congestion *c)
{
	/* A reader that stalls finds the whole window in its buffer. Only a long path is worth
	 * that risk. */
	const double on_wire = c->base_ns > MS ? window_of(c) * (double)c->base_ns /
							 (double)MAX(c->rtt_ns, c->base_ns)
					       : 0;
	const double most = MAX(MIN(c->buffer_bytes + on_wire, APUS_DP_WINDOW_MAX_BYTES),
				APUS_DP_WINDOW_MIN_BYTES);
	/* Without congestion, a burst may use the first window. */
	const double least = c->is_congested ? least_window(c) : APUS_DP_WINDOW_FIRST_BYTES;

	c->delay_window = MIN(MAX(c->delay_window, least), most);
	c->cubic.window = MIN(c->cubic.window, most);
	c->window_bytes = (uint32_t)MIN(window_of(c) + arrived_bytes(c), most);
	apus_invariant(c->window_bytes >= LEAST_BYTES &&
		       c->window_bytes <= APUS_DP_WINDOW_MAX_BYTES);
	apus_invariant(c->is_congested || !(c->drain || c->policer.rate));
	apus_invariant(!c->policer.rate == (c->policer.state == APUS_DP_CAP_NONE));
	set_portions(c);
	if (c->drain == APUS_DP_DRAIN_EMPTYING)
		c->window_bytes = 1;
}

/* A long path needs a pace. On a short one the answers pace the sender. A standard reader sends
 * none within a sample, so its pace stays above the measured rate. */
static void set_pace(struct apus_dp_congestion *c, const struct apus_dp_feedback *f)
{
	const double cap = apus_dp_policer_cap(&c->policer);
	double pace = 0;

	if (f->is_standard)
		pace = MAX(1.15 * (double)c->peak_rate,
			   window_of(c) / seconds_of(c->base_ns + c->queue_ns + 2 * TARGET_NS));
	else if (c->base_ns + c->return_ns > NOISE_NS)
		pace = 1.25 * (window_of(c) + arrived_bytes(c)) /
		       seconds_of(c->base_ns + c->queue_ns + c->return_ns + c->ask_pause_ns);
	/* The sample that ends a drain must not queue behind itself. The rates may include a pause
	 * of the application, and the round trip does not. No answer corrects a rate that is far
	 * too low before that sample has ended. */
	if (f->is_standard && c->drain == APUS_DP_DRAIN_EMPTY) {
		const double rate = MAX((double)MAX(c->rate, c->mean_rate),
					LEAST_BYTES / seconds_of(c->loaded_ns + 2 * TARGET_NS));

		pace = MIN(pace, MAX(rate / 2, f->samples_per_byte > 0
						       ? 1 / (DRAIN_SECONDS * f->samples_per_byte)
						       : 0));
	}
	if (cap > 0 && (pace == 0 || cap < pace))
		pace = cap;
	c->pace = pace > 0 ? MAX((int64_t)pace, 1) : 0;
}

/* No round waits longer than a second, because the first window can queue for several. Answers
 * that are held up come in bunches, and need a longer round. So do a drain and the rare answers of
 * a standard reader. */
static int64_t round_length(const struct apus_dp_congestion *c, const struct apus_dp_feedback *f)
{
	if (c->drain || c->round.bytes < ROUND_BYTES ||
	    apus_mono_before(f->asked_at, c->round.began))
		return SECOND;
	return f->is_standard ? 4 * ROUND_NS : ROUND_NS + MIN(c->return_ns, 3 * ROUND_NS);
}

static void end_round(struct apus_dp_congestion *c, bool is_standard, struct apus_mono now)
{
	const struct apus_dp_round *r = &c->round;
	const double loss = apus_dp_estimate_round(c, now);

	apus_dp_policer_test(c, loss, is_standard, now);
	apus_dp_cwnd_limit(c, loss, is_standard);
	if (!c->drain && r->is_limited && r->queue_ns != INT64_MAX)
		apus_dp_cwnd_steer(c, now);
	/* A queue that the window holds keeps the path congested. So does a cap. */
	if (c->is_congested && ((r->is_limited && c->queue_ns > NOISE_NS / 2) || c->policer.rate))
		note_congestion(c, now);
	begin_round(c, now);
}

void apus_dp_congestion_init(struct apus_dp_congestion *c)
{
	*c = (struct apus_dp_congestion){.buffer_bytes = BUFFER_BYTES, .velocity = VELOCITY_MAX};
	begin_round(c, (struct apus_mono){0});
	set_window(c);
}

void apus_dp_congestion_fix(struct apus_dp_congestion *c, uint32_t window_bytes)
{
	set_mode(c, APUS_DP_PATH_FIXED);
	c->window_bytes = c->buffer_bytes = window_bytes;
	set_portions(c);
}

void apus_dp_congestion_restart(struct apus_dp_congestion *c, int64_t base_ns)
{
	if (c->mode == APUS_DP_PATH_FIXED)
		return;
	apus_dp_congestion_init(c);
	c->base_ns = base_ns;
}

void apus_dp_congestion_relieve(struct apus_dp_congestion *c)
{
	c->drain_due.ns = 0;
	apus_dp_policer_lift(&c->policer);
}

static int64_t rtt_of(const struct apus_dp_feedback *f, struct apus_mono now)
{
	return MIN(MAX(now.ns - f->asked_at.ns, 1), RTT_MAX_NS);
}

/* A fixed window needs the estimates only for timeouts and monitoring. */
static void observe(struct apus_dp_congestion *c, const struct apus_dp_feedback *f,
		    struct apus_mono now)
{
	if (f->is_prompt)
		(void)apus_dp_estimate_queue(c, f, rtt_of(f, now), now);
	c->ask_pause_ns = 0;
	if (now.ns - c->round.began.ns >= round_length(c, f)) {
		(void)apus_dp_estimate_round(c, now);
		begin_round(c, now);
	}
}

void apus_dp_congestion_update(struct apus_dp_congestion *c, struct apus_dp_feedback *f,
			       struct apus_mono now)
{
	/* A window that the sender does not use must not grow (RFC 7661). Neither must one that
	 * mostly loses. */
	const bool is_limited = (double)(f->flight_bytes + f->bytes) >= window_of(c) / 2;
	const int64_t used_bytes = is_limited && f->lost_bytes < f->bytes / 2 ? f->bytes : 0;
	const uint32_t buffer_bytes = c->buffer_bytes;

	apus_dp_estimate_bytes(c, f, now);
	if (c->mode == APUS_DP_PATH_FIXED) {
		observe(c, f, now);
		return;
	}
	if (c->is_congested)
		apus_dp_congestion_expire(c, f->asked_at);
	if (f->buffer_bytes)
		c->buffer_bytes = f->buffer_bytes;
	c->round.is_limited |= is_limited;
	if (f->is_prompt) {
		const int64_t rtt_ns = rtt_of(f, now);

		apus_dp_cwnd_rebase(c, f, rtt_ns, now);
		apus_dp_cwnd_grow(c, apus_dp_estimate_queue(c, f, rtt_ns, now), used_bytes,
				  f->is_standard, now);
	}
	/* On a very slow path, any loss is congestion. */
	if ((f->lost_bytes > 0 && (c->is_filling || c->latest_ns > SLOW_RTT_NS)) || f->is_too_late)
		note_congestion(c, now);
	if (c->mode == APUS_DP_PATH_COMPETING)
		apus_dp_cwnd_compete(c, f, used_bytes, now);
	if (now.ns - c->round.began.ns >= round_length(c, f))
		end_round(c, f->is_standard, now);
	/* Sparse subflows ignore the window, so some bytes may always be in flight. */
	if (c->drain == APUS_DP_DRAIN_EMPTYING &&
	    (f->flight_bytes == 0 ||
	     (f->is_shared && f->asked_at.ns - c->drained_at.ns > c->latest_ns)))
		c->drain = APUS_DP_DRAIN_EMPTY;
	/* Repairs do not wait for the pace. Once all have arrived, their debt would only idle the
	 * link. */
	if (c->is_congested && f->flight_bytes == 0)
		c->paid_until.ns = MIN(c->paid_until.ns, now.ns + ROUND_NS);
	if (c->is_congested)
		set_pace(c, f);
	/* A free path changes only with a round trip, a new round or another buffer. */
	if (c->is_congested || f->is_prompt || c->round.began.ns == now.ns ||
	    c->buffer_bytes != buffer_bytes)
		set_window(c);
}

void apus_dp_congestion_expire(struct apus_dp_congestion *c, struct apus_mono now)
{
	if (!c->is_congested || apus_mono_before(now, c->congested_until))
		return;
	set_mode(c, APUS_DP_PATH_FREE);
	apus_dp_policer_lift(&c->policer);
	c->is_filling = c->has_competed = false;
	c->drain = APUS_DP_DRAIN_NONE;
	c->pace = c->peak_rate = c->paid_until.ns = c->queued_answers = 0;
	c->return_ns = c->ask_pause_ns = c->drain_due.ns = 0;
	c->velocity = VELOCITY_MAX;
	set_window(c);
}

/* Both paths stay quiet until all that they have sent has left the queue. */
void apus_dp_congestion_join_drain(struct apus_dp_congestion *c, struct apus_dp_congestion *first,
				   struct apus_mono now)
{
	const int64_t empty_ns = now.ns + (first->latest_ns - first->least_ns) * 9 / 8;

	if (!first->has_competed || c->drain || !c->is_congested ||
	    !apus_mono_before(now, c->congested_until))
		return;
	apus_dp_cwnd_drain(c, now);
	set_window(c);
	c->paid_until.ns = MAX(c->paid_until.ns, empty_ns + c->least_ns);
	first->paid_until.ns = MAX(first->paid_until.ns, empty_ns + first->least_ns);
}

/* A slow path may give no answer for longer than CONGESTED_NS. */
void apus_dp_congestion_timed_out(struct apus_dp_congestion *c, struct apus_mono now)
{
	if (c->is_congested)
		note_congestion(c, now);
}

void apus_dp_congestion_asked(struct apus_dp_congestion *c, struct apus_mono now)
{
	if (c->drain != APUS_DP_DRAIN_EMPTY)
		return;
	c->drain = APUS_DP_DRAIN_ASKED;
	c->drained_at = now;
	set_window(c);
}

void apus_dp_congestion_charge(struct apus_dp_congestion *c, uint32_t bytes, struct apus_mono now)
{
	c->paid_until.ns = MAX(c->paid_until.ns, now.ns - SAVED_NS) + bytes * SECOND / c->pace;
}

bool apus_dp_congestion_is_overrun(const struct apus_dp_congestion *c, uint64_t unanswered_bytes)
{
	return c->is_congested &&
	       (double)unanswered_bytes >
		       2 * (c->delay_window + c->cubic.window) + QUANTUM_MAX_BYTES;
}
