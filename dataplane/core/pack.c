/* SPDX-License-Identifier: Apache-2.0 */
/* Packing by load; see pack.h. */
#include "dataplane/core/context.h"

#include "base/thread.h"

#include <sys/param.h>

/* A send that took longer for each datagram was interrupted. */
#define SEND_MAX_NS (20 * APUS_NS_PER_US)
/* With many addresses a send outlasts APUS_DP_PACK_NS. Samples then wait as long as a send, up to this. */
#define HOLD_MAX_NS APUS_NS_PER_MS
/* Under load the writes themselves send. The timer only has to find their end. */
#define END_CHECK_NS (4 * APUS_DP_PACK_NS)
/* The kernel's answers about threads and cores stay in use this long. The writing thread's own policy is
 * also asked for after each pause. */
#define POLICY_CHECK_NS (100 * APUS_NS_PER_MS)
#define POLICY_PAUSE_NS APUS_NS_PER_MS
/* Writes are a steady flow, and no burst, once the sends of their load would take this long. */
#define FLOW_NS  (50 * APUS_NS_PER_MS)
#define LOAD_MAX (INT64_C(1) << 24)

bool apus_dp_pack_rule(struct apus_dp_pack_facts f)
{
	if (f.is_by_poll)
		return true;
	return f.gap_ns < f.send_ns && (f.is_in_iteration || f.load >= APUS_DP_PACK_AFTER);
}

int64_t apus_dp_pack_load(struct apus_dp_pack_facts f)
{
	const int64_t load_ns = MIN(f.load * f.send_ns, 2 * FLOW_NS);

	if (f.gap_ns < f.send_ns)
		return MIN(f.load, LOAD_MAX) + 1;
	return load_ns > f.gap_ns ? (load_ns - f.gap_ns) / f.send_ns : 0;
}

static void on_timer(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_worker *w = APUS_CONTAINER_OF(timer, struct apus_dp_worker, pack.timer);

	/* The poll that runs this timer sends what is due. */
	if (apus_mono_before(now, w->pack.due))
		apus_dp_wheel_arm(&w->wheel, timer, apus_mono_add(now, END_CHECK_NS));
}

/* True if the control thread has only the caller's core, and a real-time thread of this process may take it. */
static bool could_starve(const struct apus_dp_worker *sender, struct apus_mono now)
{
	/* Each thread keeps its own answer, so threads that take turns make no system calls. */
	static _Thread_local struct {
		const struct apus_dp_worker *sender;
		struct apus_mono asked, used;
		bool has_rival, is_starved;
	} known;
	const bool is_old =
		known.sender != sender || (uint64_t)(now.ns - known.asked.ns) > POLICY_CHECK_NS;

	if (!sender || !sender->thread)
		return false;
	if (is_old) {
		known.sender = sender;
		known.asked = now;
		known.has_rival = !apus_thread_has_other_core(sender->thread) &&
				  apus_thread_has_real_time_rival();
	}
	if (is_old || now.ns - known.used.ns > POLICY_PAUSE_NS)
		known.is_starved = known.has_rival || (apus_thread_is_real_time() &&
						       !apus_thread_has_other_core(sender->thread));
	known.used = now;
	return known.is_starved;
}

/* Has the control thread look at the worker until `end`, which goes into one of the watch's times. */
static void ask_for_watch(struct apus_dp_worker *w, _Atomic int64_t *end_ns, struct apus_mono end)
{
	struct apus_dp_pack_watch *watch = &w->pack.watch;

	if (!w->config.backstop)
		return;
	/* Relaxed, all three: they pair with apus_dp_worker_backstop(), which needs no fence here. */
	atomic_store_explicit(end_ns, end.ns, memory_order_relaxed);
	atomic_signal_fence(memory_order_seq_cst);
	if (atomic_load_explicit(&watch->is_on, memory_order_relaxed))
		return;
	atomic_store_explicit(&watch->is_on, true, memory_order_relaxed); /* relaxed: likewise */
	apus_dp_worker_wake(w->config.backstop);
}

void apus_dp_pack_watch_backlog(struct apus_dp_worker *w, struct apus_mono end)
{
	_Atomic int64_t *end_ns = &w->pack.watch.backlog_end_ns;

	/* Relaxed: only holders of the worker lock store it. */
	if (end.ns > atomic_load_explicit(end_ns, memory_order_relaxed))
		ask_for_watch(w, end_ns, end);
}

bool apus_dp_pack_lacks_poll(const struct apus_dp_pack_watch *watch, struct apus_mono now)
{
	/* Relaxed, both: they pair with ask_for_watch() and look_at_net(). A stale value moves one poll. */
	return now.ns < atomic_load_explicit(&watch->backlog_end_ns, memory_order_relaxed) &&
	       now.ns - atomic_load_explicit(&watch->polled_ns, memory_order_relaxed) >=
		       APUS_DP_UNPOLLED_NS;
}

static void begin_holding(struct apus_dp_worker *w, struct apus_mono now)
{
	struct apus_dp_pack *p = &w->pack;

	p->is_holding = true;
	/* Relaxed: the release of the worker lock orders it for S3 in snapshot.h. */
	atomic_store_explicit(&w->turn.is_pinned, true, memory_order_relaxed);
	p->due = apus_mono_add(now, MIN(MAX(p->send_ns, APUS_DP_PACK_NS), HOLD_MAX_NS));
	p->timer.fn = on_timer;
	if (!apus_dp_timer_armed(&p->timer))
		apus_dp_wheel_arm(&w->wheel, &p->timer, p->due);
	ask_for_watch(w, &p->watch.due_ns, p->due);
}

bool apus_dp_pack_holds(struct apus_dp_worker *w, bool is_by_poll, struct apus_mono now)
{
	struct apus_dp_pack *p = &w->pack;
	struct apus_dp_pack_facts f = {now.ns - p->returned.ns, p->send_ns, p->load,
				       !p->follows_poll && apus_dp_worker_is_looping(w, now),
				       is_by_poll};

	/* A real-time thread loses no time slices, so its pause ends the flow. */
	p->load = f.load = p->is_starving && f.gap_ns > POLICY_PAUSE_NS ? 0 : apus_dp_pack_load(f);
	p->returned = now;
	p->has_several = p->is_holding;
	p->follows_poll = false;
	if (!apus_dp_pack_rule(f) || !w->config.coalesces)
		return false;
	if (!is_by_poll) {
		if (p->is_holding && !apus_mono_before(now, p->due))
			return false;
		p->is_starving = could_starve(w->config.backstop, now);
		if (p->is_starving &&
		    p->load * p->send_ns <= FLOW_NS) /* a flow's next write sends */
			return false;
	}
	p->thread = apus_thread_id();
	if (!p->is_holding)
		begin_holding(w, now);
	return true;
}

void apus_dp_pack_send(struct apus_dp_worker *w, struct apus_mono now)
{
	const bool was_holding = w->pack.is_holding;

	w->out.is_urgent = true;
	if (w->batches.first)
		w->upcalls->close_batches(w, now);
	apus_dp_out_send(&w->out);
	w->pack.is_holding = false;
	/* Release: pairs with S3 in snapshot.h. The batches are done with their snapshots. */
	atomic_store_explicit(&w->turn.is_pinned, false, memory_order_release);
	/* A thread that has waited for another one to send has paused, however soon it writes after that. */
	if (was_holding && w->pack.returned.ns != INT64_MAX && w->pack.thread == apus_thread_id())
		w->pack.returned = apus_quick_mono(&w->clock);
}

void apus_dp_pack_end(struct apus_dp_worker *w, struct apus_mono began)
{
	struct apus_dp_pack *p = &w->pack;
	const uint64_t bursts = w->out.bursts, datagrams = apus_counter_get(&w->out.datagrams);
	int64_t most_ns;

	apus_dp_pack_send(w, began);
	if (!w->config.coalesces)
		return;
	p->returned = apus_quick_mono(&w->clock);
	most_ns = SEND_MAX_NS *
		  (int64_t)MIN(apus_counter_get(&w->out.datagrams) - datagrams, APUS_DP_OUT_BURST);
	if (!p->has_several && w->out.bursts != bursts)
		p->send_ns += (MIN(p->returned.ns - began.ns, most_ns) - p->send_ns) / 4;
}

/* True if the next of a series of quick writes is about to come. No answer to the latest can have come yet. */
static bool expects_write(const struct apus_dp_pack *p, struct apus_mono now)
{
	return p->load >= APUS_DP_PACK_AFTER && now.ns - p->returned.ns < p->send_ns / 2;
}

void apus_dp_pack_poll(struct apus_dp_worker *w, bool has_written, struct apus_mono now)
{
	struct apus_dp_pack *p = &w->pack;
	const bool was_saturated = p->was_saturated;

	p->was_saturated = p->load >= APUS_DP_PACK_AFTER &&
			   (p->thread == apus_thread_id() ? has_written : expects_write(p, now));
	p->follows_poll = !p->is_holding;
	if (p->is_holding && !(was_saturated && p->was_saturated))
		apus_dp_pack_end(w, now);
}

void apus_dp_pack_idle(struct apus_dp_worker *w)
{
	struct apus_mono now;

	if (!w->pack.is_holding || w->pack.thread != apus_thread_id())
		return;
	now = apus_quick_mono(&w->clock);
	/* An application that has the worker's descriptor sleeps after an empty poll. */
	if (w->event_fd >= 0 ||
	    !(apus_dp_worker_is_looping(w, now) || expects_write(&w->pack, now)))
		apus_dp_pack_send(w, now);
}

void apus_dp_pack_await_answer(struct apus_dp_worker *w, struct apus_mono now)
{
	struct apus_dp_pack *p = &w->pack;

	/* A loop that has waited for half a send has time to spare, however soon the answer comes. */
	if (now.ns - p->returned.ns < p->send_ns / 2)
		return;
	p->load = 0;
	if (p->is_holding && p->thread == apus_thread_id())
		apus_dp_pack_end(w, now);
	p->follows_poll = !p->is_holding;
}

void apus_dp_pack_sleep(struct apus_dp_worker *w)
{
	if (w->pack.is_holding && w->pack.thread == apus_thread_id())
		apus_dp_pack_send(w, apus_quick_mono(&w->clock));
}
