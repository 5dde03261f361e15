/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps pthread_cancel() from ending a thread that holds a lock, or has half done its work.
 *
 * A thread may be cancelled only where it sleeps without a lock. The C library also cancels in calls
 * such as close() and write(), and so may a callback. A public call that creates, changes, visits or
 * deletes something therefore defers cancellation as a whole. The data path defers it around each such call.
 */
#ifndef APUS_BASE_SHARED_CANCEL_H
#define APUS_BASE_SHARED_CANCEL_H

#include <pthread.h>

static inline int apus_cancel_defer(void)
{
	int state;

	pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &state);
	return state;
}

static inline void apus_cancel_restore(const int *state)
{
	pthread_setcancelstate(*state, NULL);
}

/** Declares that the thread cannot be cancelled until the end of the enclosing block. */
#define APUS_DEFER_CANCEL                                                           \
	__attribute__((cleanup(apus_cancel_restore), unused)) const int deferred_ = \
		apus_cancel_defer()

/** The value of an expression, during which the thread cannot be cancelled. */
#define APUS_UNCANCELLED(expression) \
	__extension__({              \
		APUS_DEFER_CANCEL;   \
		(expression);        \
	})

#endif
