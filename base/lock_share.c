/* SPDX-License-Identifier: Apache-2.0 */
/* Time slices for threads that flood a lock; see lock_share.h. */
#include "base/lock_share.h"

#include "base/clock.h"

#define STREAK_MIN 8
#define STREAK_MAX 32
/* A call that took longer was probably preempted, and says nothing of the others. */
#define CALL_MAX_NS (20 * APUS_NS_PER_US)
/* Longer than an interrupt. */
#define PAUSE_NS (50 * APUS_NS_PER_US)
/* The longest sleep, however many threads flood. */
#define SLICES_MAX 16

static thread_local struct apus_lock_habit own_habit;

/* Single measurements are noisy, so the majority decides. Only a clear pause ends a slice. */
static bool floods(struct apus_lock_habit *h, int64_t now_ns)
{
	const int64_t call_ns = h->released_ns - h->taken_ns;
	const int64_t idle_ns = now_ns - h->released_ns -
				h->calls * (call_ns < CALL_MAX_NS ? call_ns : CALL_MAX_NS);

	h->calls = 0;
	if (idle_ns < 0)
		h->streak += h->streak < STREAK_MAX;
	else
		h->streak -= h->streak > 0;
	if (idle_ns > PAUSE_NS || h->streak < STREAK_MIN)
		h->slice_ns = now_ns;
	return h->streak >= STREAK_MIN;
}

static void show_flood(struct apus_lock_share *share, uint32_t thread, int64_t now_ns)
{
	/* Relaxed, both: a stale or torn pair only moves a sleep. */
	atomic_store_explicit(&share->flooder, thread, memory_order_relaxed);
	atomic_store_explicit(&share->flooded_ns, now_ns, memory_order_relaxed);
}

bool apus_lock_share_collide(struct apus_lock_share *share, struct apus_lock_habit *habit,
			     uint32_t thread, int64_t now_ns)
{
	if (!floods(habit, now_ns))
		return false;
	/* Relaxed, both: see show_flood(). */
	if (now_ns - habit->slice_ns >= APUS_LOCK_SLICE_NS &&
	    atomic_load_explicit(&share->flooder, memory_order_relaxed) != thread &&
	    now_ns - atomic_load_explicit(&share->flooded_ns, memory_order_relaxed) <
		    APUS_LOCK_SLICE_NS)
		return true;
	show_flood(share, thread, now_ns);
	return false;
}

/* The threads that sleep already get their slices first. */
static void step_aside(struct apus_lock_share *share)
{
	/* Relaxed: the count only sets the length of a sleep. */
	const long slices =
		1L + atomic_fetch_add_explicit(&share->sleepers, 1, memory_order_relaxed);

	apus_lock_nap((slices < SLICES_MAX ? slices : SLICES_MAX) * APUS_LOCK_SLICE_NS);
	/* Relaxed: as above. */
	atomic_fetch_sub_explicit(&share->sleepers, 1, memory_order_relaxed);
}

static APUS_COLD void wait_for(struct apus_lock_share *share, struct apus_lock *lock)
{
	struct apus_lock_habit *habit = &own_habit;

	habit->calls = apus_lock_thread.shared_takes;
	apus_lock_thread.shared_takes = 0;
	if (apus_lock_share_collide(share, habit, apus_thread_id(), apus_mono_now().ns)) {
		if (!apus_thread_is_real_time())
			step_aside(share);
		habit->slice_ns = apus_mono_now().ns;
		show_flood(share, apus_thread_id(), habit->slice_ns);
	}
	apus_lock_wait(lock);
	habit->taken_ns = apus_mono_now().ns;
}

bool apus_lock_share_take_futex(struct apus_lock_share *share, struct apus_biased_lock *lock)
{
	bool has_collided;

	(void)apus_biased_lock_approach(lock);
	apus_lock_thread.shared_takes++;
	has_collided = !apus_lock_try(&lock->futex);
	if (APUS_UNLIKELY(has_collided))
		wait_for(share, &lock->futex);
	(void)apus_biased_lock_settle(lock, INT64_MAX);
	return has_collided;
}

void apus_lock_share_done(void)
{
	own_habit.released_ns = apus_mono_now().ns;
}
