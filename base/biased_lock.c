/* SPDX-License-Identifier: Apache-2.0 */
/* How a bias is earned, yielded and revoked; see biased_lock.h. */
#include "base/biased_lock.h"

#include "base/clock.h"

#include <errno.h>
#include <linux/membarrier.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef YIELD_SPINS
/* A pause takes 20 to 40 ns, so a busy owner has 1 to 3 us to yield. */
#define YIELD_SPINS 64
/* Further threads at a time get no bias. */
#define OWNERS_MAX 1024
#endif
/* A revocation multiplies the streak that earns a bias by 32, up to some million calls. Each bias halves it. */
#define DOUBLINGS_A_REVOCATION 5
#define DOUBLINGS_MAX          15
#define VISITOR_NAP_NS         (20 * APUS_NS_PER_US)
/* Far longer than a store stays in a store buffer. */
#define DRAIN_NS APUS_NS_PER_MS

static struct apus_lock_owner owners[OWNERS_MAX];
static pthread_key_t own_record;
static bool has_key;
/* A stale value does no harm: a revocation copes with a barrier that fails. */
static _Atomic bool has_barrier;

/* --- records --------------------------------------------------------------------------------- */

static void free_record(void *record)
{
	struct apus_lock_owner *own = record;

	/* Relaxed: R1 orders it. */
	atomic_store_explicit(&own->thread, NULL, memory_order_relaxed);
	/* R1: seq_cst, pairs with R2 and R3. The thread is done with the data of its locks. */
	atomic_store(&own->id, 0);
}

/* The child has one thread, with a new id. */
static void forget_owners(void)
{
	/* Relaxed, all: no other thread exists. */
	for (size_t i = 0; i < OWNERS_MAX; i++) {
		if (!atomic_load_explicit(&owners[i].id, memory_order_relaxed))
			continue;
		atomic_store_explicit(&owners[i].inside, NULL, memory_order_relaxed);
		free_record(&owners[i]);
	}
	pthread_setspecific(own_record, NULL);
}

static void create_key(void)
{
	has_key = pthread_key_create(&own_record, free_record) == 0 &&
		  pthread_atfork(NULL, NULL, forget_owners) == 0;
}

void apus_biased_locks_enable(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, create_key);
	/* Release: pairs with the acquire in grant(), which uses the key. */
	atomic_store_explicit(&has_barrier,
			      has_key &&
				      syscall(SYS_membarrier,
					      MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED, 0, 0) == 0,
			      memory_order_release);
}

/* Returns the record of the calling thread, or NULL if none is free. */
static struct apus_lock_owner *claim_record(void)
{
	struct apus_lock_owner *own = pthread_getspecific(own_record);

	for (size_t i = 0; !own && i < OWNERS_MAX; i++) {
		uint32_t free_id = 0;

		/* R2: seq_cst, pairs with R1 and R3. If R3 misses this claim, the thread's B2 sees B3. */
		if (atomic_load(&owners[i].id) ||
		    !atomic_compare_exchange_strong(&owners[i].id, &free_id, apus_thread_id()))
			continue;
		if (pthread_setspecific(own_record, &owners[i]) != 0) {
			free_record(&owners[i]);
			break;
		}
		own = &owners[i];
		/* Relaxed: the value only matters to the calling thread. */
		atomic_store_explicit(&own->thread, __builtin_thread_pointer(),
				      memory_order_relaxed);
	}
	return own;
}

static uint32_t id_of(const struct apus_lock_owner *owner)
{
	/* R3: seq_cst, pairs with R1 and R2. */
	return atomic_load(&owner->id);
}

static bool is_own(const struct apus_lock_owner *owner)
{
	/* Relaxed: only the calling thread can have stored its own pointer. */
	return atomic_load_explicit(&owner->thread, memory_order_relaxed) ==
	       __builtin_thread_pointer();
}

static bool is_inside(const struct apus_lock_owner *owner, const struct apus_biased_lock *lock)
{
	/* B4: acquire, pairs with B1. */
	return atomic_load_explicit(&owner->inside, memory_order_acquire) == lock;
}

bool apus_biased_lock_is_held(const struct apus_biased_lock *lock)
{
	const struct apus_lock_owner *owner = apus_biased_lock_owner(lock);

	return (owner && is_own(owner) && is_inside(owner, lock)) ||
	       apus_lock_is_held(&lock->futex);
}

/* --- the owner ------------------------------------------------------------------------------- */

static APUS_COLD void grant(struct apus_biased_lock *lock)
{
	struct apus_lock_owner *own;

	lock->streak = 0;
	/* Acquire: pairs with the release in apus_biased_locks_enable(). The count is a relaxed hint. */
	if (!atomic_load_explicit(&has_barrier, memory_order_acquire) ||
	    atomic_load_explicit(&lock->visitors, memory_order_relaxed) ||
	    apus_lock_waiters(&lock->futex) || !(own = claim_record()))
		return;
	lock->doublings -= lock->doublings > 0;
	lock->is_fenced = false;
	/* Relaxed, both: the release of the futex orders them. */
	atomic_store_explicit(&lock->owner, own, memory_order_relaxed);
	atomic_store_explicit(&lock->bias, own, memory_order_relaxed);
}

void apus_biased_lock_count(struct apus_biased_lock *lock)
{
	const uint32_t thread = apus_thread_id();

	lock->streak = thread == lock->last_thread ? lock->streak + 1 : 1;
	lock->last_thread = thread;
	if (lock->streak >= (uint32_t)APUS_BIAS_STREAK << lock->doublings)
		grant(lock);
}

void apus_biased_lock_yield(struct apus_biased_lock *lock, struct apus_lock_owner *own)
{
	uint32_t word = apus_thread_id();

	/* O1: seq_cst, pairs with O2. It fails if the bias has been revoked. */
	(void)atomic_compare_exchange_strong(&lock->owner, &own, NULL);
	/* G2: seq_cst, pairs with G1. Either this sees the gate, or the waiter sees O1. */
	if (!atomic_compare_exchange_strong(&lock->gate.word, &word, 0) &&
	    (word & FUTEX_TID_MASK) == apus_thread_id())
		apus_lock_hand_over(&lock->gate);
}

/* --- other threads --------------------------------------------------------------------------- */

static void clear_bias(struct apus_biased_lock *lock)
{
	/* B3: seq_cst, pairs with B2. */
	atomic_store(&lock->bias, NULL);
}

/* Returns true if the owner has yielded. */
static bool spin_for_yield(const struct apus_biased_lock *lock)
{
	for (int i = 0; i < YIELD_SPINS && apus_biased_lock_owner(lock); i++)
		apus_cpu_relax();
	return !apus_biased_lock_owner(lock);
}

bool apus_biased_lock_ask(struct apus_biased_lock *lock, int64_t patience_ns)
{
	struct apus_lock_owner *owner = apus_biased_lock_owner(lock);
	struct apus_mono end;

	if (owner && is_own(owner)) {
		if (is_inside(owner, lock))
			return false;
		/* Another owner may have followed. It merely loses its bias. */
		clear_bias(lock);
		apus_biased_lock_yield(lock, owner);
		return true;
	}
	if (!owner || !patience_ns || !id_of(owner))
		return true;
	end = apus_mono_add(apus_mono_now(), patience_ns);
	/* Relaxed, both: a hint for grant() and is_overdue(). */
	atomic_fetch_add_explicit(&lock->visitors, 1, memory_order_relaxed);
	for (clear_bias(lock); !spin_for_yield(lock) && apus_mono_before(apus_mono_now(), end);
	     clear_bias(lock))
		apus_lock_nap(VISITOR_NAP_NS);
	atomic_fetch_sub_explicit(&lock->visitors, 1, memory_order_relaxed);
	return true;
}

/* A program can forbid the system call after the first bias. Time then has to do its work. */
static void fence_owner(struct apus_biased_lock *lock)
{
	if (syscall(SYS_membarrier, MEMBARRIER_CMD_PRIVATE_EXPEDITED, 0, 0) != 0) {
		const struct apus_mono end = apus_mono_add(apus_mono_now(), DRAIN_NS);

		/* Relaxed: see the variable. */
		atomic_store_explicit(&has_barrier, false, memory_order_relaxed);
		while (apus_mono_before(apus_mono_now(), end))
			apus_lock_nap(DRAIN_NS);
	}
	lock->is_fenced = true;
	lock->doublings = lock->doublings + DOUBLINGS_A_REVOCATION < DOUBLINGS_MAX
				  ? lock->doublings + DOUBLINGS_A_REVOCATION
				  : DOUBLINGS_MAX;
	apus_counter_add(lock->revocations, 1);
}

/* The owner is inside, and yields when it leaves. Returns false if the time has passed. */
static bool await_owner(struct apus_biased_lock *lock, const struct apus_lock_owner *owner,
			int64_t timeout_ns)
{
	/* G1: seq_cst, pairs with G2. */
	atomic_store(&lock->gate.word, id_of(owner));
	if (apus_biased_lock_owner(lock) && timeout_ns == INT64_MAX)
		apus_lock_take(&lock->gate);
	else if (apus_biased_lock_owner(lock))
		(void)apus_lock_take_within(&lock->gate, timeout_ns);
	/* Seq_cst: pairs with G2. Only the holder of the futex can have slept on the gate. */
	atomic_store(&lock->gate.word, 0);
	return !apus_biased_lock_owner(lock);
}

static bool revoke_now(struct apus_biased_lock *lock, int64_t timeout_ns)
{
	struct apus_lock_owner *owner = apus_biased_lock_owner(lock);
	const int error = errno;
	bool is_out;

	clear_bias(lock);
	is_out = !owner || !id_of(owner) || spin_for_yield(lock);
	if (!is_out && !lock->is_fenced)
		fence_owner(lock);
	is_out = is_out || !is_inside(owner, lock) ||
		 (timeout_ns > 0 && await_owner(lock, owner, timeout_ns));
	if (is_out)
		/* O1: seq_cst, pairs with O2. */
		atomic_store(&lock->owner, NULL);
	else
		apus_lock_release(&lock->futex);
	errno = error;
	return is_out;
}

/* True if the owner has lost its bias, and no patient thread waits for it any more. */
static bool is_overdue(const struct apus_biased_lock *lock)
{
	/* Acquire, pairs with B3: a visitor counts itself before it clears the bias. */
	return !atomic_load_explicit(&lock->bias, memory_order_acquire) &&
	       !atomic_load_explicit(&lock->visitors, memory_order_relaxed);
}

bool apus_biased_lock_revoke(struct apus_biased_lock *lock, int64_t timeout_ns)
{
	/* The bias may have been granted while this thread came for the futex. */
	if (apus_lock_thread.patience_ns && !is_overdue(lock))
		(void)apus_biased_lock_ask(lock, apus_lock_thread.patience_ns);
	return revoke_now(lock, timeout_ns);
}

void apus_biased_lock_take_futex(struct apus_biased_lock *lock)
{
	(void)apus_biased_lock_approach(lock);
	apus_lock_take(&lock->futex);
	(void)apus_biased_lock_settle(lock, INT64_MAX);
}

bool apus_biased_lock_take_within(struct apus_biased_lock *lock, int64_t timeout_ns)
{
	return apus_biased_lock_enter(lock) ||
	       (apus_biased_lock_ask(lock, 0) && apus_lock_take_within(&lock->futex, timeout_ns) &&
		(!apus_biased_lock_owner(lock) || revoke_now(lock, timeout_ns)));
}
