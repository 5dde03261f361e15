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
#define FLOW_NS (50 * APUS_NS_PER_MS)
/* From this load on, a port gets full datagrams too. */
#define PORT_LOAD 64
#define LOAD_MAX  (INT64_C(1) << 24)

/* Within half a send, no answer to the latest write can have come. */
static bool has_paused(struct apus_dp_pack_facts f)
{
	return f.gap_ns >= f.send_ns / 2;
}

static bool is_saturated(struct apus_dp_pack_facts f)
{
	return f.load >= APUS_DP_PACK_AFTER && (f.is_own ? f.has_written : !has_paused(f));
}

APUS_ALWAYS_INLINE bool apus_dp_pack_rule(struct apus_dp_pack_facts f)
{
	const bool is_loaded = f.load >= APUS_DP_PACK_AFTER, is_looping = apus_dp_is_loop(f.poller);
	const bool is_enough = f.port_samples >= APUS_DP_PACK_PORT_SAMPLES && f.load < PORT_LOAD;

	switch (f.call) {
	case APUS_DP_PACK_WRITE:
		/* Without the control thread, only a steady flow has a next write to send them. */
		return f.gap_ns < f.send_ns && !f.is_due && !is_enough &&
		       (is_loaded || (is_looping && !f.follows_poll)) &&
		       (!f.is_starving || f.load * f.send_ns > FLOW_NS);
	case APUS_DP_PACK_WRITE_BY_POLL: return !is_enough;
	case APUS_DP_PACK_POLL: return f.was_saturated && is_saturated(f);
	case APUS_DP_PACK_IDLE:
		return !f.is_own || is_looping ||
		       (is_loaded && !has_paused(f) && f.poller != APUS_DP_WAITER);
	case APUS_DP_PACK_NO_ANSWER: return !f.is_own || !has_paused(f);
	default: return !f.is_own;
	}
}

static APUS_ALWAYS_INLINE struct apus_dp_pack_facts
facts_of(const struct apus_dp_worker *w, enum apus_dp_pack_call call, struct apus_mono now)
{
	const struct apus_dp_pack *p = &w->pack;

	return (struct apus_dp_pack_facts){
		.call = call,
		.poller = apus_dp_poller_at(&w->poller, now),
		.gap_ns = now.ns - p->returned.ns,
		.send_ns = p->send_ns,
		.load = p->load,
		.port_samples = w->config.queue->is_memory && w->journal.writer_count > 1
					? w->journal.count
					: 0,
		.is_own = p->thread == apus_biased_lock_holder(&w->turn.lock),
		.is_due = p->is_holding && !apus_mono_before(now, p->due),
		.follows_poll = p->follows_poll,
		.was_saturated = p->was_saturated};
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
	static thread_local struct {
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
	if (atomic_load_explicit(&watch->is_on, memory_order_relaxed) ||
	    w->poller.kind == APUS_DP_PINNED_LOOP) /* it looks when that loop expires */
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

bool apus_dp_pack_lacks_poll(const struct apus_dp_worker *w, struct apus_mono now)
{
	/* Relaxed: pairs with ask_for_watch(). A stale value moves one poll. */
	return now.ns < atomic_load_explicit(&w->pack.watch.backlog_end_ns, memory_order_relaxed) &&
	       now.ns >= apus_dp_worker_late_ns(w);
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
	struct apus_dp_pack_facts f =
		facts_of(w, is_by_poll ? APUS_DP_PACK_WRITE_BY_POLL : APUS_DP_PACK_WRITE, now);

	/* A real-time thread loses no time slices, so its pause ends the flow. */
	p->load = f.load = p->is_starving && f.gap_ns > POLICY_PAUSE_NS ? 0 : apus_dp_pack_load(f);
	p->returned = now;
	p->has_several = p->is_holding;
	p->follows_poll = false;
	if (!apus_dp_pack_rule(f) || !w->config.coalesces)
		return false;
	/* This fact may cost system calls, so it is found only where it matters. */
	if (!is_by_poll &&
	    (p->is_starving = f.is_starving = could_starve(w->config.backstop, now)) &&
	    !apus_dp_pack_rule(f))
		return false;
	p->thread = apus_biased_lock_holder(&w->turn.lock);
	if (!p->is_holding)
		begin_holding(w, now);
	return true;
}

void apus_dp_pack_send(struct apus_dp_worker *w, struct apus_mono now)
{
	const bool was_holding = w->pack.is_holding;

	w->out.is_urgent = true;
	if (w->journal.count)
		w->upcalls->close_journal(w, now);
	apus_dp_out_send(&w->out);
	w->pack.is_holding = false;
	/* Release: pairs with S3 in snapshot.h. The journal is done with its snapshots. */
	atomic_store_explicit(&w->turn.is_pinned, false, memory_order_release);
	/* A thread that has waited for another one to send has paused, however soon it writes after that. */
	if (was_holding && w->pack.returned.ns != INT64_MAX &&
	    w->pack.thread == apus_biased_lock_holder(&w->turn.lock))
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

void apus_dp_pack_closed(struct apus_dp_worker *w, bool was_long, struct apus_mono began)
{
	if (w->pack.is_holding && w->out.is_urgent)
		apus_dp_pack_end(w, began);
	else if (w->pack.is_holding && was_long)
		w->pack.returned = apus_quick_mono(&w->clock);
}

void apus_dp_pack_blocked(struct apus_dp_worker *w)
{
	w->pack.returned.ns = INT64_MAX;
}

void apus_dp_pack_poll(struct apus_dp_worker *w, bool has_written, struct apus_mono now)
{
	struct apus_dp_pack_facts f = facts_of(w, APUS_DP_PACK_POLL, now);
	struct apus_dp_pack *p = &w->pack;

	f.has_written = has_written;
	p->was_saturated = is_saturated(f);
	p->follows_poll = !p->is_holding;
	if (p->is_holding && !apus_dp_pack_rule(f))
		apus_dp_pack_end(w, now);
}

static APUS_ALWAYS_INLINE void send_unless_held(struct apus_dp_worker *w,
						enum apus_dp_pack_call call)
{
	struct apus_mono now;

	if (!w->pack.is_holding)
		return;
	now = apus_quick_mono(&w->clock);
	if (!apus_dp_pack_rule(facts_of(w, call, now)))
		apus_dp_pack_send(w, now);
}

void apus_dp_pack_idle(struct apus_dp_worker *w)
{
	send_unless_held(w, APUS_DP_PACK_IDLE);
}

void apus_dp_pack_sleep(struct apus_dp_worker *w)
{
	send_unless_held(w, APUS_DP_PACK_SLEEP);
}

void apus_dp_pack_await_answer(struct apus_dp_worker *w, struct apus_mono now)
{
	const struct apus_dp_pack_facts f = facts_of(w, APUS_DP_PACK_NO_ANSWER, now);
	struct apus_dp_pack *p = &w->pack;

	if (p->is_holding && !apus_dp_pack_rule(f))
		apus_dp_pack_end(w, now);
	/* A loop that has waited for half a send has time to spare, however soon the answer comes. */
	if (has_paused(f)) {
		p->load = 0;
		p->follows_poll = !p->is_holding;
	}
}
