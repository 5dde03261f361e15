/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Spreads a large sample for best-effort readers, on a path that is not congested.
 *
 * One lost fragment spoils the sample, so a burst must fit into the reader's socket and into each switch on the way.
 * A subflow begins a quantum when either of two rules allows it:
 *
 *   - The pace is that of a gigabit link. It is higher if the backlog could not otherwise leave before the next write.
 *   - An Apus reader answers PINGs. Its subflow may always have a window of unanswered bytes, which is what the path
 *     has been seen to deliver in half a millisecond. That window fills faster links.
 *
 * The pace falls while an Apus reader reports loss or may have a full buffer. The window then clocks the subflow.
 *
 * A slow link need not show in this host's queue, as when a container sends through its host. So where answers are quick and
 * show less than CAUTIOUS_RATE, both rules follow the measured rate. The window then keeps 1.5 ms in the link's queue, and the
 * pace stays below the link's rate. A subflow begins like that, at a low rate.
 *
 * None of this applies if the user has set pace.bytes; see window_of() in send.c.
 */
#include "dataplane/writer/send/spread.h"

#include <sys/param.h>

/* Bytes a second. A gigabit link carries 92 % of its rate as fragments, beside their headers. */
#define USUAL_RATE    114e6
#define CAUTIOUS_RATE 32e6
#define CAUTIOUS_NS   (30 * APUS_NS_PER_SEC)
/* A backlog is to leave within this part of the time between two writes. */
#define PERIOD_SHARE 0.875
/* Writes within this time are a burst. */
#define BURST_NS (2 * APUS_NS_PER_MS)
/* The pace saves this much credit, so that a late timer costs no bandwidth. */
#define SAVED_NS (300 * APUS_NS_PER_US)

#define WINDOW_NS         (500 * APUS_NS_PER_US)
#define WINDOW_MIN_BYTES  (UINT32_C(64) << 10)
#define QUANTUM_MIN_BYTES (UINT32_C(32) << 10)
#define QUANTUM_MAX_BYTES 62000 /* one UDP_SEGMENT run */

#define LINK_FIRST_RATE 1e6
#define LINK_SHARE      0.75
#define LINK_QUEUE_NS   (1500 * APUS_NS_PER_US)
#define LINK_MIN_BYTES  2600 /* two packets */
/* Slower answers cannot show such a short queue. */
#define LINK_RTT_NS (2 * APUS_NS_PER_MS)
/* A shaper passes its first bytes at any rate, so a measurement needs one of these. */
#define MEASURED_NS    (10 * APUS_NS_PER_MS)
#define MEASURED_BYTES (UINT32_C(256) << 10)
/* A reader that has been silent for this long does not hold its samples back. */
#define SILENT_NS (100 * APUS_NS_PER_MS)

/* Later answers could not make a subflow faster than its pace. */
#define USEFUL_RTT_NS (4 * APUS_NS_PER_MS)
#define PINGS_MAX     4

/* All members of a group would answer each PING. */
static bool is_answered(const struct apus_dp_destination *d)
{
	return d->rules == APUS_DP_RULES_BEST_EFFORT && !apus_dp_addr_is_multicast(&d->addr);
}

/* The rate that a subflow follows on a slow link, or 0 on any other. */
static double slow_rate(const struct apus_dp_subflow *st)
{
	const struct apus_dp_spread *s = &st->spread;
	const double rate = MAX(s->link_rate, s->needed_rate);

	return s->link_rate > 0 && rate < CAUTIOUS_RATE &&
			       MAX(s->idle_rtt_ns, st->path->congestion.least_ns) < LINK_RTT_NS
		       ? rate
		       : 0;
}

static uint32_t window_of(const struct apus_dp_subflow *st)
{
	const double bytes = slow_rate(st) * (double)(2 * st->spread.idle_rtt_ns + LINK_QUEUE_NS) /
			     APUS_NS_PER_SEC;

	return bytes > 0 ? (uint32_t)MIN(MAX(bytes, LINK_MIN_BYTES), WINDOW_MIN_BYTES)
			 : MAX(st->spread.window_bytes, WINDOW_MIN_BYTES);
}

/* No PING follows the end of a backlog. Those bytes count as delivered when the next backlog begins. */
static uint64_t delivered_bytes(const struct apus_dp_subflow *st)
{
	return MAX(st->answered_bytes, st->spread.began_bytes);
}

/* The payload that a subflow has yet to send, including a span that is about to be offered. */
static uint64_t backlog_bytes(const struct apus_dp_writer *w, const struct apus_dp_subflow *st,
			      const struct apus_dp_span *span)
{
	const uint32_t slot =
		apus_dp_cache_find_from(&w->cache, st->is_behind ? st->next.seq : span->first);
	const struct apus_dp_entry *e;

	if (slot == APUS_SHM_NO_SLOT)
		return 0;
	e = &w->cache.entries[slot];
	return w->cache.end_bytes - e->offset_bytes -
	       MIN((uint64_t)st->next.fragment * w->worker->config.fragment_bytes,
		   e->payload_bytes);
}

/* KEEP_LAST does that once more samples wait than its depth (codel/keep-last).
 * KEEP_ALL does that only to best-effort readers. It asks for an answer after each quarter of its history. */
static bool is_about_to_replace(const struct apus_dp_writer *w, const struct apus_dp_destination *d,
				const struct apus_dp_span *span)
{
	if (w->cache.limits.depth)
		return span->end - d->subflow.next.seq > w->cache.limits.depth;
	return d->rules < APUS_DP_RULES_STANDARD && w->cache.count / 2 >= w->flow.ask_every;
}

static void begin_backlog(const struct apus_dp_writer *w, struct apus_dp_destination *d,
			  struct apus_mono now)
{
	struct apus_dp_spread *s = &d->subflow.spread;

	s->began_at = s->reported_at = now;
	s->began_bytes = d->subflow.sent_bytes;
	if (!is_answered(d) || w->worker->config.pace_bytes)
		return;
	if (s->mean_rate > 0 || s->link_rate <= 0)
		s->link_rate = s->mean_rate > 0 ? s->mean_rate : LINK_FIRST_RATE;
	s->mean_rate = 0;
	s->wants_idle_rtt = s->link_rate < CAUTIOUS_RATE && !apus_dp_is_clocked(d) &&
			    d->subflow.path->congestion.least_ns < LINK_RTT_NS;
}

bool apus_dp_spread_note_write(const struct apus_dp_writer *w, struct apus_dp_destination *d,
			       const struct apus_dp_span *span, struct apus_mono now)
{
	struct apus_dp_subflow *st = &d->subflow;
	struct apus_dp_spread *s = &st->spread;
	const uint64_t bytes = backlog_bytes(w, st, span);
	const double seconds = (double)MAX(now.ns - s->written_at.ns, 1) / APUS_NS_PER_SEC;
	/* Samples that each fit a quantum add up, also those of different writers (codel/topics). */
	const bool must_queue = d->best_effort && st->path->unchecked_bytes >= QUANTUM_MIN_BYTES;

	st->is_rushed = false;
	/* A small sample between large ones says nothing of their period. If it waits, it may begin a burst. */
	if (!st->is_behind && bytes < QUANTUM_MIN_BYTES) {
		s->written_at = must_queue ? now : s->written_at;
		return must_queue;
	}
	s->needed_rate = (double)bytes / (PERIOD_SHARE * seconds);
	st->is_rushed = st->is_behind && is_about_to_replace(w, d, span) &&
			now.ns - s->written_at.ns < BURST_NS;
	s->written_at = now;
	s->paid_until.ns = MIN(s->paid_until.ns,
			       now.ns - SAVED_NS +
				       (int64_t)(QUANTUM_MIN_BYTES * 1e9 / MAX(s->needed_rate, 1)));
	if (!st->is_behind)
		begin_backlog(w, d, now);
	return must_queue;
}

bool apus_dp_spread_allows(const struct apus_dp_destination *d, struct apus_mono now)
{
	const struct apus_dp_subflow *st = &d->subflow;

	return !apus_mono_before(now, st->spread.paid_until) ||
	       (is_answered(d) && st->sent_bytes - delivered_bytes(st) < window_of(st));
}

uint32_t apus_dp_spread_quantum(const struct apus_dp_subflow *st)
{
	const double saved_bytes = st->spread.needed_rate * SAVED_NS / APUS_NS_PER_SEC;

	if (slow_rate(st) > 0)
		return window_of(st) / 2;
	return MAX(saved_bytes, window_of(st) / 2.0) < QUANTUM_MAX_BYTES ? QUANTUM_MIN_BYTES
									 : QUANTUM_MAX_BYTES;
}

static double rate_of(const struct apus_dp_destination *d, struct apus_mono now)
{
	const struct apus_dp_subflow *st = &d->subflow;
	const bool is_cautious = is_answered(d) && (apus_mono_before(now, st->spread.lossy_until) ||
						    st->sent_bytes - delivered_bytes(st) >=
							    st->path->congestion.buffer_bytes);

	if (slow_rate(st) > 0)
		return MAX(st->spread.needed_rate, LINK_SHARE * st->spread.link_rate);
	return MAX(st->spread.needed_rate, is_cautious ? CAUTIOUS_RATE : USUAL_RATE);
}

/* A slow path drops these PINGs, and they must not displace the one in front of each burst (slow/short-history). */
static bool needs_ping(const struct apus_dp_subflow *st)
{
	const uint64_t asked_bytes = MAX(st->asked_bytes, st->spread.began_bytes);

	return st->sent_bytes - asked_bytes >= window_of(st) / 2 &&
	       st->spread.ping_count < PINGS_MAX &&
	       (st->path->congestion.latest_ns < USEFUL_RTT_NS || slow_rate(st) > 0);
}

void apus_dp_spread_charge(struct apus_dp_writer *w, struct apus_dp_destination *d, uint32_t bytes,
			   struct apus_mono now)
{
	struct apus_dp_spread *s = &d->subflow.spread;

	if (now.ns - s->reported_at.ns > SILENT_NS && s->link_rate > 0)
		s->link_rate = USUAL_RATE;
	/* Quanta that the window has allowed leave no debt but the last. */
	s->paid_until.ns = MIN(MAX(s->paid_until.ns, now.ns - SAVED_NS), now.ns) +
			   (int64_t)(bytes * 1e9 / rate_of(d, now));
	if (!is_answered(d) || !needs_ping(&d->subflow))
		return;
	s->ping_count++;
	apus_dp_writer_heartbeat_all(w, d, APUS_DP_HB_ASK, now);
}

static void measure_link(struct apus_dp_subflow *st, struct apus_mono now)
{
	struct apus_dp_spread *s = &st->spread;
	struct apus_dp_congestion *c = &st->path->congestion;
	const uint64_t bytes = delivered_bytes(st) - s->began_bytes;
	const int64_t ns = MAX(now.ns - s->began_at.ns - c->least_ns, c->least_ns + 1);

	s->reported_at = now;
	if (!bytes) {
		s->idle_rtt_ns += (MIN(c->latest_ns, 2 * LINK_RTT_NS) - s->idle_rtt_ns) / 4;
		return;
	}
	s->mean_rate = (double)bytes * APUS_NS_PER_SEC / (double)ns;
	if (ns >= MEASURED_NS || bytes >= MEASURED_BYTES)
		s->link_rate = s->mean_rate;
	/* The two packets of the least window are no congestion, however long they take (codel/container-slow). */
	if (slow_rate(st) > s->needed_rate && c->latest_ns < 2 * USEFUL_RTT_NS)
		c->queued_answers = 0;
}

/* The mean rate since the backlog began cannot exceed that of the bottleneck. */
void apus_dp_spread_note_report(struct apus_dp_subflow *st, bool has_lost, struct apus_mono now)
{
	struct apus_dp_spread *s = &st->spread;
	const uint64_t bytes = (delivered_bytes(st) - s->began_bytes) * WINDOW_NS /
			       (uint64_t)MAX(now.ns - s->began_at.ns, 1);

	s->ping_count = 0;
	if (s->link_rate > 0)
		measure_link(st, now);
	if (has_lost)
		s->lossy_until = apus_mono_add(now, CAUTIOUS_NS);
	if (apus_mono_before(now, s->lossy_until))
		s->window_bytes = 0;
	else if (bytes)
		s->window_bytes = (uint32_t)MIN(MAX(bytes, s->window_bytes - s->window_bytes / 8),
						st->path->congestion.buffer_bytes / 2);
}
