/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Limits the bytes a second that single writers send to the network.
 *
 * While a worker has a limited writer, its output goes through a dispatcher, which sorts
 * submessages by their writer. Those of a limited writer pass a token bucket, and wait in a backlog
 * (io/backlog.h) while it is empty. Samples, fragments, repairs and HEARTBEATs therefore all count
 * and stay in order. Other workers pay nothing.
 *
 * All calls need the worker lock. Writers of the control worker cannot be limited.
 */
#ifndef APUS_DATAPLANE_CORE_RATE_LIMIT_H
#define APUS_DATAPLANE_CORE_RATE_LIMIT_H

#include "dataplane/core/context.h"
#include "dataplane/io/backlog.h"

/** Sets or changes a writer's limit. `backlog` gives the size and budget of a new limit's backlog.
 *  Returns 0 or APUS_ENOMEM. */
int apus_dp_rate_limit_set(struct apus_dp_worker *worker, struct apus_eid writer,
			   uint64_t bytes_per_second, const struct apus_dp_backlog_config *backlog);
/** Removes a writer's limit, if it has one, and sends at once what waits. */
void apus_dp_rate_limit_remove(struct apus_dp_worker *worker, struct apus_eid writer);
/** Sends what the limits allow by now. Returns true if datagrams still wait. */
bool apus_dp_rate_limit_resume(struct apus_dp_worker *worker);

#endif
