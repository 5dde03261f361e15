/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A lock (lock.h) that one thread can take and release with plain stores.
 *
 * A locked instruction waits for all earlier stores, and those may wait for another core. So a thread that
 * takes the futex many times in a row becomes the lock's *owner*, and gets the *bias*. The owner enters by
 * noting the lock in its own record, and then checks that it still has the bias. It checks again when it leaves.
 *
 * Any other thread takes the futex, and clears the bias. A busy owner notices that within a call, and
 * *yields*: it gives up the ownership. Otherwise the other thread *revokes* the bias:
 *
 *	owner                                  other thread
 *	B1 record.inside = lock                B3 bias = NULL
 *	   (no fence)                             membarrier(2): a fence on each core of the process
 *	B2 load bias                           B4 load record.inside
 *
 * Either B2 sees B3, or B4 sees B1. The same holds for the store and the load with which the owner leaves. If
 * the owner is inside, the other thread sleeps on the *gate*. That is a futex which names the owner, so the
 * kernel lends the owner the sleeper's priority.
 *
 * The system call interrupts every running thread of the process. Each revocation is therefore counted, and
 * makes the next bias harder to earn. A thread with patience (apus_lock_thread) clears the bias without the
 * futex, and naps until the owner has yielded, which disturbs no thread that keeps calling.
 *
 * Each thread has its own record, because a former owner may still be about to do B1. Records are never
 * freed. The record of a thread that has ended passes to another thread, along with any bias.
 *
 * tests/explore/test_biased_lock.c runs this code in every order that the memory model allows.
 */
#ifndef APUS_BASE_BIASED_LOCK_H
#define APUS_BASE_BIASED_LOCK_H

#include "base/lock.h"

#ifndef APUS_BIAS_STREAK
/** So many releases in a row earn a thread the bias, unless there have been revocations. */
#define APUS_BIAS_STREAK 256
#endif

/** The record of a thread that has earned a bias. Only that thread writes it. */
struct apus_lock_owner {
	_Atomic(void *) thread APUS_CACHE_ALIGNED; /* its thread pointer */
	_Atomic(struct apus_biased_lock *) inside; /* the one lock that it holds by a bias */
	_Atomic uint32_t id;                       /* the kernel's; 0: the record is free */
};

/** All zero is a free lock that gives no bias. */
struct apus_biased_lock {
	struct apus_lock futex;
	_Atomic(struct apus_lock_owner *) bias;  /* may enter; any thread may clear it */
	_Atomic(struct apus_lock_owner *) owner; /* may be inside; NULL while the futex protects */
	struct apus_counter *revocations;        /* NULL: the lock gives no bias */
	struct apus_lock gate;
	_Atomic uint32_t visitors; /* patient threads that wait for the owner to yield */
	/* Under the futex. */
	uint32_t last_thread, streak; /* releases in a row by that thread */
	uint8_t doublings;            /* of the streak that earns the bias */
	bool is_fenced;               /* the owner is sure to see that its bias is gone */
};

/** Prepares the process for biases. The first call takes some milliseconds if the process has several threads.
 *  Without it, or if the kernel refuses membarrier(2), every lock stays an ordinary one. */
void apus_biased_locks_enable(void);

/* The slow paths of the calls below. */
APUS_COLD void apus_biased_lock_yield(struct apus_biased_lock *lock, struct apus_lock_owner *own);
APUS_COLD bool apus_biased_lock_ask(struct apus_biased_lock *lock, int64_t patience_ns);
APUS_COLD bool apus_biased_lock_revoke(struct apus_biased_lock *lock, int64_t timeout_ns);
void apus_biased_lock_count(struct apus_biased_lock *lock);

static APUS_ALWAYS_INLINE struct apus_lock_owner *
apus_biased_lock_owner(const struct apus_biased_lock *lock)
{
	/* O2: seq_cst, pairs with O1. An owner that has yielded is done with the lock's data. */
	return atomic_load(&lock->owner);
}

static APUS_ALWAYS_INLINE void apus_biased_lock_leave(struct apus_biased_lock *lock,
						      struct apus_lock_owner *own)
{
	/* B1: release, pairs with B4, and publishes the lock's data. */
	atomic_store_explicit(&own->inside, NULL, memory_order_release);
	atomic_signal_fence(memory_order_seq_cst);
	/* B2: relaxed; the membarrier behind B3 orders it. */
	if (APUS_UNLIKELY(atomic_load_explicit(&lock->bias, memory_order_relaxed) != own))
		apus_biased_lock_yield(lock, own);
}

/** Takes the lock if the calling thread has the bias. */
static APUS_ALWAYS_INLINE bool apus_biased_lock_enter(struct apus_biased_lock *lock)
{
	/* Relaxed, all three: B2 decides. Only the calling thread can have stored its own pointer. */
	struct apus_lock_owner *own = atomic_load_explicit(&lock->bias, memory_order_relaxed);

	if (!own || /* relaxed: see above */
	    atomic_load_explicit(&own->thread, memory_order_relaxed) !=
		    __builtin_thread_pointer() ||
	    APUS_UNLIKELY(atomic_load_explicit(&own->inside, memory_order_relaxed)))
		return false;
	/* B1: release, pairs with B4, which goes on to read the record's id. */
	atomic_store_explicit(&own->inside, lock, memory_order_release);
	atomic_signal_fence(memory_order_seq_cst);
	/* B2: the membarrier behind B3 orders it. Seq_cst for a record that has just been claimed; see R2. */
	if (APUS_LIKELY(atomic_load(&lock->bias) == own))
		return true;
	apus_biased_lock_leave(lock, own);
	return false;
}

/** Precedes the taking of the futex. Returns false if the calling thread is inside already. */
static APUS_ALWAYS_INLINE bool apus_biased_lock_approach(struct apus_biased_lock *lock)
{
	return APUS_LIKELY(!apus_biased_lock_owner(lock)) ||
	       apus_biased_lock_ask(lock, apus_lock_thread.patience_ns);
}

/** Follows the taking of the futex. Returns false, and releases the futex, if the owner stays inside. */
static APUS_ALWAYS_INLINE bool apus_biased_lock_settle(struct apus_biased_lock *lock,
						       int64_t timeout_ns)
{
	return APUS_LIKELY(!apus_biased_lock_owner(lock)) ||
	       apus_biased_lock_revoke(lock, timeout_ns);
}

/** Takes the lock unless some thread is inside. */
static APUS_ALWAYS_INLINE bool apus_biased_lock_try(struct apus_biased_lock *lock)
{
	/* The test of the futex keeps a thread that tries in a loop from taking the holder's cache line. */
	return apus_biased_lock_enter(lock) ||
	       (apus_biased_lock_approach(lock) && apus_lock_is_free(&lock->futex) &&
		apus_lock_try(&lock->futex) && apus_biased_lock_settle(lock, 0));
}

void apus_biased_lock_take_futex(struct apus_biased_lock *lock);

static APUS_ALWAYS_INLINE void apus_biased_lock_take(struct apus_biased_lock *lock)
{
	if (!apus_biased_lock_enter(lock))
		apus_biased_lock_take_futex(lock);
}

/** As apus_lock_take_within(). The calling thread shows no patience. */
bool apus_biased_lock_take_within(struct apus_biased_lock *lock, int64_t timeout_ns);

static APUS_ALWAYS_INLINE void apus_biased_lock_release(struct apus_biased_lock *lock)
{
	/* Relaxed: the value does not change while the caller is inside. */
	struct apus_lock_owner *own = atomic_load_explicit(&lock->owner, memory_order_relaxed);

	if (own) {
		apus_biased_lock_leave(lock, own);
		return;
	}
	if (lock->revocations)
		apus_biased_lock_count(lock);
	apus_lock_release(&lock->futex);
}

/** The holder is about to sleep, and so gives up any bias when it releases the lock. */
static inline void apus_biased_lock_drop_bias(struct apus_biased_lock *lock)
{
	/* B3: relaxed, because only the calling thread's B2 needs to see it. */
	atomic_store_explicit(&lock->bias, NULL, memory_order_relaxed);
}

/** True if no thread is inside, and none can enter without the futex. Any thread may ask. */
static inline bool apus_biased_lock_is_free(const struct apus_biased_lock *lock)
{
	/* In this order, because an owner is named under the futex. */
	return apus_lock_is_free(&lock->futex) && !apus_biased_lock_owner(lock);
}

/** True if the calling thread holds the lock. */
bool apus_biased_lock_is_held(const struct apus_biased_lock *lock);

/** For the holder: its own apus_thread_id(), without a call to find thread-local storage. */
static APUS_ALWAYS_INLINE uint32_t apus_biased_lock_holder(const struct apus_biased_lock *lock)
{
	/* Relaxed, all three: the owner and the ids do not change while the caller is inside. */
	struct apus_lock_owner *own = atomic_load_explicit(&lock->owner, memory_order_relaxed);

	if (own) /* relaxed: see above */
		return atomic_load_explicit(&own->id, memory_order_relaxed);
	return atomic_load_explicit(&lock->futex.word, memory_order_relaxed) & FUTEX_TID_MASK;
}

/** apus_thread_id(), without that call for the thread that has the bias. */
static APUS_ALWAYS_INLINE uint32_t apus_biased_lock_caller(const struct apus_biased_lock *lock)
{
	/* Relaxed, all three: only the calling thread can have stored its own pointer, and its id with it. */
	struct apus_lock_owner *own = atomic_load_explicit(&lock->bias, memory_order_relaxed);

	return own && atomic_load_explicit(&own->thread, memory_order_relaxed) ==
				       __builtin_thread_pointer()
		       ? atomic_load_explicit(&own->id,
					      memory_order_relaxed) /* relaxed: see above */
		       : apus_thread_id();
}

/** For the holder: true if another thread waits. */
static inline bool apus_biased_lock_is_wanted(const struct apus_biased_lock *lock)
{
	/* Relaxed: a hint. */
	return apus_lock_waiters(&lock->futex) ||
	       atomic_load_explicit(&lock->bias, memory_order_relaxed) !=
		       apus_biased_lock_owner(lock);
}

#endif
