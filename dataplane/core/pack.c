/* SPDX-License-Identifier: Apache-2.0 */
/* Packing by load; see pack.h. */
#include "dataplane/core/context.h"

#include "base/thread.h"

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
/* The kernel's answers about threads and cores stay in use this long. The writing thread's own policy is
 * also asked for after each pause. */
#define POLICY_CHECK_NS (100 * APUS_NS_PER_MS)
#define POLICY_PAUSE_NS APUS_NS_PER_MS
/* Writes are a stream once their `backlog_ns` is above this. A burst stays below it. */
#define STREAM_NS (50 * APUS_NS_PER_MS)
/* After a delay beyond the bound, bursts are not packed until the control thread has been on time for this long. */
#define DOUBT_NS (10 * APUS_NS_PER_SEC)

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

/* A short gap may be another thread's time slice in the midst of a stream, so it counts less. A real-time thread
 * loses no time slices, so its pause ends the stream. */
static void update_backlog(struct apus_dp_pack *p, int64_t gap_ns)
{
	const int64_t sum_ns = p->backlog_ns + (p->prompt_count + INT64_C(1)) * p->send_ns;
	const int64_t spare_ns = gap_ns < INTERRUPTION_NS ? MAX(gap_ns, 0) / 4 : gap_ns;

	p->backlog_ns = MAX(MIN(sum_ns, 2 * STREAM_NS) - spare_ns, 0);
	if (p->is_starving && gap_ns > APUS_DP_PACK_BOUND_NS)
		p->backlog_ns = 0;
}

/* Counts a write. Returns true if it belongs to a busy spell. */
static inline bool is_busy(struct apus_dp_pack *p, struct apus_mono now)
{
	int64_t gap_ns = now.ns - p->returned.ns;

	update_backlog(p, gap_ns);
	p->streak = MIN(p->streak + p->prompt_count, STREAK_MAX);
	p->spell = MIN(p->spell + p->prompt_count, SPELL_MAX);
	p->prompt_count = 0;
	p->returned = now;
	if (APUS_UNLIKELY(p->idled.ns)) {
		p->polls_between = is_prompt(p, p->idled, now);
		gap_ns = p->polls_between ? now.ns - p->idled.ns : gap_ns;
		p->idled.ns = 0;
	}
	if (APUS_LIKELY(gap_ns < p->send_ns)) {
		p->streak += p->streak < STREAK_MAX;
		p->spell += p->spell < SPELL_MAX;
		return p->streak >= APUS_DP_PACK_AFTER;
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
	return false;
}

static bool is_stream(const struct apus_dp_pack *p)
{
	return p->backlog_ns > STREAM_NS;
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

static bool is_in_doubt(const struct apus_dp_pack_watch *watch, struct apus_mono now)
{
	/* Relaxed: pairs with begin_doubt(). A stale value only affects one more sample. */
	return now.ns < atomic_load_explicit(&watch->doubt_end_ns, memory_order_relaxed);
}

static void begin_doubt(struct apus_dp_pack_watch *watch, struct apus_mono now)
{
	/* Relaxed: pairs with is_in_doubt(). */
	atomic_store_explicit(&watch->doubt_end_ns, now.ns + DOUBT_NS, memory_order_relaxed);
}

void apus_dp_pack_renew_doubt(struct apus_dp_pack_watch *watch, struct apus_mono now)
{
	if (is_in_doubt(watch, now))
		begin_doubt(watch, now);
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

static bool has_sure_sender(struct apus_dp_worker *w, struct apus_mono now)
{
	w->pack.is_starving = could_starve(w->config.backstop, now);
	if (is_stream(&w->pack))
		return true; /* the next write */
	if (!is_in_doubt(&w->pack.watch, now))
		return !w->pack.is_starving;
	/* The watch shows whether the control thread is still late, and no sample depends on it. */
	ask_for_watch(w, &w->pack.watch.due_ns, now);
	return false;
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

/* The calling thread's sample is the first to be held, or follows that of another thread. */
static APUS_NOINLINE bool join(struct apus_dp_worker *w, struct apus_mono now)
{
	if (!w->config.coalesces || !has_sure_sender(w, now))
		return false;
	w->pack.thread = apus_thread_id();
	if (!w->pack.is_holding)
		begin_holding(w, now);
	return true;
}

bool apus_dp_pack_holds(struct apus_dp_worker *w, struct apus_mono now)
{
	struct apus_dp_pack *p = &w->pack;

	if (APUS_UNLIKELY(!is_busy(p, now) || (p->is_holding && !apus_mono_before(now, p->due))))
		return false;
	return APUS_LIKELY(p->is_holding && p->thread == apus_biased_lock_holder(&w->turn.lock)) ||
	       join(w, now);
}

void apus_dp_pack_send(struct apus_dp_worker *w, struct apus_mono now)
{
	if (w->pack.is_holding && now.ns - w->pack.due.ns > APUS_DP_PACK_BOUND_NS &&
	    !is_stream(&w->pack))
		begin_doubt(&w->pack.watch, now);
	w->out.is_urgent = true;
	if (w->batches.first)
		w->upcalls->close_batches(w, now);
	apus_dp_out_send(&w->out);
	w->pack.is_holding = false;
	/* Release: pairs with S3 in snapshot.h. The batches are done with their snapshots. */
	atomic_store_explicit(&w->turn.is_pinned, false, memory_order_release);
}

void apus_dp_pack_end(struct apus_dp_worker *w, struct apus_mono began)
{
	struct apus_dp_pack *p = &w->pack;
	const uint64_t bursts = w->out.bursts, datagrams = apus_counter_get(&w->out.datagrams);
	const bool is_alone = !p->is_holding;
	int64_t most_ns;

	apus_dp_pack_send(w, began);
	if (!w->config.coalesces)
		return;
	p->returned = apus_quick_mono(&w->clock);
	most_ns = SEND_MAX_NS *
		  (int64_t)MIN(apus_counter_get(&w->out.datagrams) - datagrams, APUS_DP_OUT_BURST);
	if (is_alone && w->out.bursts != bursts)
		p->send_ns += (MIN(p->returned.ns - began.ns, most_ns) - p->send_ns) / 4;
}

void apus_dp_pack_idle(struct apus_dp_worker *w)
{
	struct apus_dp_pack *p = &w->pack;

	if (!p->is_holding || p->thread != apus_thread_id())
		return;
	/* An application that has the worker's descriptor sleeps after an empty poll. */
	if (p->polls_between && w->event_fd < 0 &&
	    is_prompt(p, p->returned, apus_quick_mono(&w->clock)))
		return;
	apus_dp_pack_send(w, apus_quick_mono(&w->clock));
	p->idled = apus_quick_mono(&w->clock);
}

void apus_dp_pack_sleep(struct apus_dp_worker *w)
{
	if (w->pack.is_holding && w->pack.thread == apus_thread_id())
		apus_dp_pack_send(w, apus_quick_mono(&w->clock));
}
