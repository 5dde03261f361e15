/* SPDX-License-Identifier: Apache-2.0 */
/* Waits for the thread or process that sends a queue's datagrams; see apus_dp_queue_drain(). */
#include "base/log.h"
#include "base/shared/cancel.h"
#include "dataplane/io/transport.h"

#include <time.h>

/* A sender on another core is done within the spin. One on this core needs the caller to sleep. */
#define SPIN_NS  (50 * APUS_NS_PER_US)
#define PAUSE_NS (20 * APUS_NS_PER_US)
#define LIMIT_NS (200 * APUS_NS_PER_MS)

void apus_dp_queue_drain(struct apus_dp_queue *q)
{
	const struct timespec pause = {.tv_nsec = PAUSE_NS};
	const struct apus_mono start = apus_mono_now();

	while (q->ops->has_unsent && q->ops->has_unsent(q)) {
		const int64_t ns = apus_mono_now().ns - start.ns;

		if (ns > LIMIT_NS)
			apus_warn_once(
				&q->is_stalled,
				"UDP port %u: Apus has waited 0.2 s in vain, and its datagrams "
				"are still queued. Check that the I/O daemon, the SQPOLL thread "
				"or the DPDK port is running",
				q->unicast_port);
		if (q->is_stalled)
			return;
		if (ns > SPIN_NS)
			(void)APUS_UNCANCELLED(nanosleep(&pause, NULL));
		else
			apus_cpu_relax();
	}
	q->is_stalled = false;
}
