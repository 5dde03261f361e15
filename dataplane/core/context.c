/* SPDX-License-Identifier: Apache-2.0 */
/* What endpoints ask of their worker; see context.h. */
#include "dataplane/core/context.h"

#include <apus/core.h>
#include <stdlib.h>
#include <unistd.h>

_Thread_local bool apus_dp_worker_thread;

int apus_dp_worker_reserve_scratch(struct apus_dp_worker *worker, size_t bytes)
{
	void *more;

	if (bytes <= worker->scratch_bytes)
		return 0;
	more = malloc(bytes);
	if (!more)
		return APUS_ENOMEM;
	free(worker->scratch);
	worker->scratch = more;
	worker->scratch_bytes = bytes;
	return 0;
}

void apus_dp_worker_wake(struct apus_dp_worker *worker)
{
	uint64_t one = 1;

	(void)!write(worker->wake_fd, &one, sizeof(one));
}

bool apus_dp_worker_is_full(const struct apus_dp_worker *w)
{
	return w->readers.count + w->writers.count + w->dormant.lists[0].count +
		       w->dormant.lists[1].count >=
	       w->config.endpoint_max;
}
