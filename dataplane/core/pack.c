/* SPDX-License-Identifier: Apache-2.0 */
/* Packing by load; see pack.h. */
#include "dataplane/core/context.h"

#include <sys/param.h>

/* A long gap in a busy spell, as an interrupt makes it, costs only this much of the streak. */
#define STREAK_PENALTY 8
#define STREAK_MAX     (APUS_DP_PACK_AFTER + 4 * STREAK_PENALTY)
/* So many writes in a row earn one interruption, such as a time slice of another thread. */
#define SPELL_WRITES    128
#define SPELL_MAX       (2 * SPELL_WRITES)
#define INTERRUPTION_NS (10 * APUS_NS_PER_MS)
/* A gap of up to this many sends may be a wait for the worker lock. A worker that receives something for
 * each datagram sent, such as its own multicast, would otherwise never begin to pack. */
#define LOCK_WAIT_SENDS 4
/* A send that took longer for each datagram was interrupted. */
#define SEND_MAX_NS (20 * APUS_NS_PER_US)
/* With many addresses a send outlasts APUS_DP_PACK_NS. Samples then wait as long as a send, up to this. */
#define HOLD_MAX_NS APUS_NS_PER_MS
/* In a busy spell the writes themselves send. The timer only has to find the end of the spell. */
#define SPELL_CHECK_NS (4 * APUS_DP_PACK_NS)

static void on_timer(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_worker *w = APUS_CONTAINER_OF(timer, struct apus_dp_worker, pack.timer);

	/* The poll that runs this timer sends what is due. */
	if (apus_mono_before(now, w->pack.due))
		apus_dp_wheel_arm(&w->wheel, timer, apus_mono_add(now, SPELL_CHECK_NS));
}

/* True if `now` is too soon after `since` for an answer to have come. */
static bool is_prompt(const struct apus_dp_pack *p, struct apus_mono since, struct apus_mono now)
{
	return now.ns - since.ns < p->send_ns / 2;
}

void apus_dp_pack_begin(struct apus_dp_worker *w, struct apus_mono now)
{
	struct apus_dp_pack *p = &w->pack;
	int64_t gap_ns = now.ns - p->returned.ns;

	if (!w->config.coalesces)
		return;
	if (APUS_UNLIKELY(p->idled.ns)) {
		p->polls_between = is_prompt(p, p->idled, now);
		gap_ns = p->polls_between ? now.ns - p->idled.ns : gap_ns;
		p->idled.ns = 0;
	}
	if (APUS_LIKELY(gap_ns < p->send_ns)) {
		p->streak += p->streak < STREAK_MAX;
		p->spell += p->spell < SPELL_MAX;
		w->out.is_packing |= p->streak >= APUS_DP_PACK_AFTER;
		return;
	}
	if (p->streak > APUS_DP_PACK_AFTER && gap_ns < APUS_DP_PACK_NS) {
		p->streak -= STREAK_PENALTY;
	} else if (p->spell >= SPELL_WRITES && gap_ns < INTERRUPTION_NS) {
		p->spell -= SPELL_WRITES;
	} else {
		p->streak = p->streak && gap_ns < LOCK_WAIT_SENDS * p->send_ns ? p->streak - 1 : 0;
		p->spell = 0;
	}
	p->polls_between = false;
	w->out.is_urgent = true;
}

static APUS_NOINLINE void begin_holding(struct apus_dp_worker *w, struct apus_mono now)
{
	struct apus_dp_pack *p = &w->pack;

	p->burst = w->out.bursts + 1;
	p->due = apus_mono_add(now, MIN(MAX(p->send_ns, APUS_DP_PACK_NS), HOLD_MAX_NS));
	p->thread = apus_thread_id();
	p->timer.fn = on_timer;
	if (!apus_dp_timer_armed(&p->timer))
		apus_dp_wheel_arm(&w->wheel, &p->timer, p->due);
	/* Relaxed: pairs with apus_dp_worker_backstop(), which the wake-up orders after this. */
	if (!w->spawned && w->config.backstop &&
	    !atomic_exchange_explicit(&p->watched_ns, p->due.ns, memory_order_relaxed))
		apus_dp_worker_wake(w->config.backstop);
}

static APUS_NOINLINE void send_now(struct apus_dp_worker *w, struct apus_mono began)
{
	struct apus_dp_pack *p = &w->pack;
	const bool is_alone = !w->out.is_packing && w->out.count;
	const int64_t most_ns = SEND_MAX_NS * w->out.count;
	int64_t took_ns;

	apus_dp_out_send(&w->out);
	if (!w->config.coalesces)
		return;
	p->returned = apus_quick_mono(&w->clock);
	took_ns = p->returned.ns - began.ns;
	if (is_alone)
		p->send_ns += (MIN(took_ns, most_ns) - p->send_ns) / 4;
}

void apus_dp_pack_end(struct apus_dp_worker *w, struct apus_mono now)
{
	struct apus_dp_pack *p = &w->pack;

	p->returned = now;
	if (w->out.is_urgent || (p->burst > w->out.bursts && !apus_mono_before(now, p->due)))
		send_now(w, now);
	else if (p->burst <= w->out.bursts && w->out.count)
		begin_holding(w, now);
}

void apus_dp_pack_idle(struct apus_dp_worker *w)
{
	struct apus_dp_pack *p = &w->pack;

	if (!w->out.count || p->thread != apus_thread_id())
		return;
	/* An application that has the worker's descriptor sleeps after an empty poll. */
	if (p->polls_between && w->event_fd < 0 &&
	    is_prompt(p, p->returned, apus_quick_mono(&w->clock)))
		return;
	apus_dp_out_send(&w->out);
	p->idled = apus_quick_mono(&w->clock);
}

void apus_dp_pack_sleep(struct apus_dp_worker *w)
{
	if (w->out.count && w->pack.thread == apus_thread_id())
		apus_dp_out_send(&w->out);
}
