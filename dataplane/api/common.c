/* SPDX-License-Identifier: Apache-2.0 */
/* What the public data calls of writers and readers share: the fork guard. */
#include "dataplane/api/entity.h"

#include <pthread.h>

uint32_t apus_dp_fork_count;

static void in_child(void)
{
	/* The child has one thread now, so a plain increment is enough. */
	apus_dp_fork_count++;
}

__attribute__((constructor)) static void watch_forks(void)
{
	pthread_atfork(NULL, NULL, in_child);
}
