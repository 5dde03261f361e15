/* SPDX-License-Identifier: Apache-2.0 */
/*
 * With rx.timestamps, a worker's queue counts which clock stamped each datagram, and tells the
 * application when its samples leave. This replaces the queue's operations, so other queues pay nothing.
 */
#ifndef APUS_CONTROL_PARTICIPANT_NET_TIMES_H
#define APUS_CONTROL_PARTICIPANT_NET_TIMES_H

#include "dataplane/io/transport.h"

/** Call this before the queue is used; it lasts until the queue is closed. Returns 0 or APUS_ENOMEM. */
int apus_ctl_times_attach(struct apus_dp_queue *queue);

#endif
