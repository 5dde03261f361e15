/* SPDX-License-Identifier: Apache-2.0 */
/* See process_lock.h. */
#include "base/process_lock.h"

#include <pthread.h>

/* Not a recursive mutex: that knows its holder by the thread's id, which is another in a child. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static _Thread_local unsigned depth;

void apus_process_lock(void)
{
	if (depth++ == 0)
		pthread_mutex_lock(&lock);
}

void apus_process_unlock(void)
{
	if (--depth == 0)
		pthread_mutex_unlock(&lock);
}

__attribute__((constructor)) static void watch_forks(void)
{
	pthread_atfork(apus_process_lock, apus_process_unlock, apus_process_unlock);
}
