/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Clocks, random bytes, threads and locks on the virtual clock. The linker sends each call of NAME
 * to __wrap_NAME. Constructors and destructors run without a virtual thread.
 */
#include "base/lock.h"
#include "base/quick_clock.h"
#include "tests/sim/kernel/sched.h"

#include <semaphore.h>
#include <sys/socket.h>
#include <unistd.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

/* A thread that only reads the clock lets the others run after this many readings. */
#define READS_BEFORE_YIELD 64

extern char __data_start[], _end[];

/* --- time and chance --- */

int __wrap_clock_gettime(clockid_t clock, struct timespec *time_out)
{
	const bool is_wall = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
	int64_t ns;

	if (sim_self && ++sim_self->clock_reads > READS_BEFORE_YIELD)
		sim_spend(US);
	ns = ++sim_now + (is_wall ? WALL_OFFSET_NS : 0);
	*time_out = (struct timespec){ns / SECOND, ns % SECOND};
	return 0;
}

/* The span stays 0, so the quick clock never uses the processor's counter. */
void __wrap_apus_quick_clock_sync(struct apus_quick_clock *clock)
{
	clock->mono = apus_mono_now();
	clock->wall.ns = clock->mono.ns + WALL_OFFSET_NS;
}

int __wrap_clock_nanosleep(clockid_t clock, int flags, const struct timespec *time,
			   struct timespec *left)
{
	sim_sleep(NULL, flags & TIMER_ABSTIME ? sim_instant(clock, time) : sim_now + sim_ns(time));
	return 0;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *left)
{
	return __wrap_clock_nanosleep(CLOCK_MONOTONIC, 0, time, left);
}

int __wrap_usleep(unsigned us)
{
	sim_sleep(NULL, sim_now + us * US);
	return 0;
}

int __wrap_sched_yield(void)
{
	sim_spend(CALL_NS);
	return 0;
}

int __wrap_prctl(int option, unsigned long value)
{
	if (option == PR_SET_TIMERSLACK)
		sim_self->slack_ns = (int64_t)value;
	return option == PR_GET_TIMERSLACK ? (int)sim_self->slack_ns : 0;
}

ssize_t __wrap_getrandom(uint8_t *out, size_t bytes, unsigned flags)
{
	for (size_t i = 0; i < bytes; i++)
		out[i] = (uint8_t)sim_random(256);
	return (ssize_t)bytes;
}

/* Above Linux's largest process id, so that it names no real process. */
pid_t __wrap_getpid(void)
{
	return (1 << 23) + (sim_self ? sim_self->process->id : 0);
}

/* --- threads --- */

int __wrap_pthread_create(pthread_t *thread_out, const pthread_attr_t *attributes,
			  void *(*run)(void *), void *argument)
{
	*thread_out = (pthread_t)sim_spawn(sim_self->process, run, argument);
	return 0;
}

int __wrap_pthread_timedjoin_np(struct thread *thread, void **result_out,
				const struct timespec *limit)
{
	if (!thread->has_ended && !sim_sleep(thread, sim_instant(CLOCK_REALTIME, limit)))
		return ETIMEDOUT;
	if (result_out)
		*result_out = thread->value;
	return 0;
}

int __wrap_pthread_join(struct thread *thread, void **result_out)
{
	return __wrap_pthread_timedjoin_np(thread, result_out, NULL);
}

pthread_t __wrap_pthread_self(void)
{
	return (pthread_t)sim_self;
}

int __wrap_pthread_setname_np(struct thread *thread, const char *name)
{
	thread->shared_duties += strcmp(name, "apus-log") == 0;
	return 0;
}

int __wrap_pthread_getcpuclockid(const struct thread *thread, clockid_t *clock_out)
{
	*clock_out = (clockid_t)(~(thread ? thread->id : 1) << 3);
	return 0;
}

static int succeed(void)
{
	return 0;
}

/* Virtual threads have no priorities or affinities, and are never cancelled. */
int __wrap_pthread_detach(void) __attribute__((alias("succeed")));
int __wrap_pthread_setschedparam(void) __attribute__((alias("succeed")));
int __wrap_pthread_setaffinity_np(void) __attribute__((alias("succeed")));
int __wrap___pthread_register_cancel(void) __attribute__((alias("succeed")));
int __wrap___pthread_unregister_cancel(void) __attribute__((alias("succeed")));

/* --- mutexes, conditions and semaphores, whose state stays in glibc's structs --- */

static bool is_static(const void *address)
{
	return (uintptr_t)address >= (uintptr_t)__data_start &&
	       (uintptr_t)address < (uintptr_t)_end;
}

int __wrap_pthread_mutex_trylock(pthread_mutex_t *mutex)
{
	const bool is_recursive = (mutex->__data.__kind & 3) == PTHREAD_MUTEX_RECURSIVE;

	if (!sim_self)
		return 0;
	if (mutex->__data.__count && !(is_recursive && mutex->__data.__owner == (int)sim_self->id))
		return EBUSY;
	mutex->__data.__owner = (int)sim_self->id;
	mutex->__data.__count++;
	sim_self->shared_duties += is_static(mutex);
	return 0;
}

/* The unlocking thread hands the mutex over, as priority inheritance has it. */
int __wrap_pthread_mutex_lock(pthread_mutex_t *mutex)
{
	if (__wrap_pthread_mutex_trylock(mutex) != 0) {
		sim_self->shared_duties += is_static(mutex);
		sim_sleep(mutex, NEVER);
	}
	return 0;
}

int __wrap_pthread_mutex_unlock(pthread_mutex_t *mutex)
{
	struct thread *next;

	if (!sim_self)
		return 0;
	sim_self->shared_duties -= is_static(mutex);
	if (--mutex->__data.__count == 0 && (next = sim_waiter(mutex))) {
		mutex->__data.__owner = (int)next->id;
		mutex->__data.__count = 1;
		sim_wake(next);
	}
	return 0;
}

/* The two clocks are decades apart, so the limit shows which one the condition uses. */
int __wrap_pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex,
				  const struct timespec *limit)
{
	const clockid_t clock = sim_ns(limit) > WALL_OFFSET_NS ? CLOCK_REALTIME : CLOCK_MONOTONIC;
	bool was_woken;

	__wrap_pthread_mutex_unlock(mutex);
	was_woken = sim_sleep(condition, sim_instant(clock, limit));
	__wrap_pthread_mutex_lock(mutex);
	return was_woken ? 0 : ETIMEDOUT;
}

int __wrap_pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *mutex,
				  clockid_t clock, const struct timespec *limit)
{
	return __wrap_pthread_cond_timedwait(condition, mutex, limit);
}

int __wrap_pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex)
{
	return __wrap_pthread_cond_timedwait(condition, mutex, NULL);
}

int __wrap_pthread_cond_signal(pthread_cond_t *condition)
{
	sim_wake_waiters(condition, 1);
	return 0;
}

int __wrap_pthread_cond_broadcast(pthread_cond_t *condition)
{
	sim_wake_waiters(condition, INT32_MAX);
	return 0;
}

int __real_sem_post(sem_t *semaphore);

int __wrap_sem_post(sem_t *semaphore)
{
	sim_wake_waiters(semaphore, 1);
	return __real_sem_post(semaphore);
}

int __wrap_sem_clockwait(sem_t *semaphore, clockid_t clock, const struct timespec *limit)
{
	while (sem_trywait(semaphore) != 0)
		if (!sim_sleep(semaphore, sim_instant(clock, limit)))
			return sim_error(ETIMEDOUT);
	return 0;
}

int __wrap_sem_wait(sem_t *semaphore)
{
	return __wrap_sem_clockwait(semaphore, CLOCK_MONOTONIC, NULL);
}

/* --- futexes; one real thread makes all accesses, so their order does not matter --- */

static int lock_futex(_Atomic uint32_t *word)
{
	if (*word == 0) {
		*word = sim_self->id;
	} else {
		*word |= FUTEX_WAITERS;
		sim_spin(word);
	}
	return 0;
}

static int unlock_futex(_Atomic uint32_t *word)
{
	struct thread *next = sim_waiter(word);

	*word = next ? next->id | FUTEX_WAITERS : 0;
	if (next)
		sim_wake(next);
	return 0;
}

/* Virtual threads share one thread pointer, by which a biased lock knows its owner. */
void __wrap_apus_biased_locks_enable(void)
{
}

/* The real function spins first, in vain while the holder cannot run. */
void __wrap_apus_lock_wait(struct apus_lock *lock)
{
	lock->waiters++;
	lock_futex(&lock->word);
	lock->waiters--;
}

static int wait_futex(_Atomic uint32_t *word, uint32_t value, int64_t deadline_ns)
{
	sim_spend(CALL_NS);
	if (*word != value)
		return sim_error(EAGAIN);
	return sim_sleep(word, deadline_ns) ? 0 : sim_error(ETIMEDOUT);
}

static int futex(_Atomic uint32_t *word, int operation, uint32_t value,
		 const struct timespec *limit)
{
	const clockid_t clock = operation & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC;

	switch (operation & FUTEX_CMD_MASK) {
	case FUTEX_LOCK_PI: return lock_futex(word);
	case FUTEX_UNLOCK_PI: return unlock_futex(word);
	case FUTEX_WAIT: return wait_futex(word, value, sim_now + sim_ns(limit));
	case FUTEX_WAIT_BITSET: return wait_futex(word, value, sim_instant(clock, limit));
	case FUTEX_WAKE:
	case FUTEX_WAKE_BITSET: sim_spend(CALL_NS); return sim_wake_waiters(word, (int)value);
	default: die("futex operation %d is not simulated", operation);
	}
}

/* Each call on the right is wrapped in turn. Like the real function, this one takes six arguments
 * whatever the caller has passed. */
long __wrap_syscall(long number, long a, void *b, long c, long d, void *e, void *f)
{
	switch (number) {
	case SYS_futex: return futex((void *)a, (int)(long)b, (uint32_t)c, (void *)d);
	case SYS_gettid: return sim_self ? sim_self->id : 1;
	case SYS_membarrier: return 0;
	case SYS_nanosleep: return nanosleep((void *)a, NULL);
	case SYS_ppoll: return ppoll((void *)a, (uint32_t)(long)b, (void *)c, NULL);
	case SYS_read: return read((int)a, b, (size_t)c);
	case SYS_write: return write((int)a, b, (size_t)c);
	case SYS_recvfrom: return recvfrom((int)a, b, (size_t)c, (int)d, (struct sockaddr *)e, f);
	case SYS_recvmsg: return recvmsg((int)a, b, (int)c);
	case SYS_recvmmsg: return recvmmsg((int)a, b, (unsigned)c, (int)d, NULL);
	case SYS_sendto:
		return sendto((int)a, b, (size_t)c, (int)d, (struct sockaddr *)e,
			      (socklen_t)(long)f);
	case SYS_sendmsg: return sendmsg((int)a, b, (int)c);
	case SYS_sendmmsg: return sendmmsg((int)a, b, (unsigned)c, (int)d);
	default: return sim_error(ENOSYS);
	}
}
