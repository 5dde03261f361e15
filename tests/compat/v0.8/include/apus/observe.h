/* SPDX-License-Identifier: Apache-2.0 */
/* Following a domain: notification of graph changes, and reception times on the wall clock. */
#ifndef APUS_OBSERVE_H
#define APUS_OBSERVE_H

#include <apus/participant.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A participant whose name starts with this is a durability service. */
#define APUS_STORE_NAME "apus store"

enum apus_graph_change {
	APUS_GRAPH_APPEARED = 0,
	APUS_GRAPH_CHANGED = 1, /**< its QoS, filter, name or addresses */
	APUS_GRAPH_LEFT = 2,
	APUS_GRAPH_EXPIRED = 3, /**< the participant was silent for its whole lease */
};

/** One change of the graph. Pointers are valid during the callback. */
struct apus_graph_event {
	int change;                                      /**< enum apus_graph_change */
	const struct apus_participant_info *participant; /**< never NULL */
	const struct apus_endpoint_info *endpoint; /**< NULL: the participant itself changed */
	bool keyed;                                /**< the endpoint's topic has a key */
};

struct apus_graph_watch;

/**
 * Calls `on_change` for each participant and endpoint that is known now, and then for every change.
 * No change is skipped, and a writer appears before any of its samples is received. A participant
 * appears before its endpoints and leaves after them.
 *
 * The callback runs under the control lock, on whichever thread changes the graph. It must be brief
 * and must not call into the library: copy the event and wake a thread of your own.
 * Destroy the watch before its participant.
 * Returns 0, APUS_EINVAL, APUS_ENOMEM or APUS_ECLOSED. Any thread.
 */
APUS_API int apus_graph_watch_create(struct apus_participant *participant,
				     void (*on_change)(const struct apus_graph_event *, void *user),
				     void *user, struct apus_graph_watch **watch_out);
/** Ends a watch; the callback does not run afterwards. NULL is allowed. Any thread. */
APUS_API void apus_graph_watch_destroy(struct apus_graph_watch *watch);

/**
 * When a sample was received, in nanoseconds since 1970. The difference to `source_time_ns` is the
 * one-way latency, as far as the clocks of both hosts agree. With the setting rx.timestamps it is
 * the kernel's or the NIC's time; otherwise it is when the worker polled.
 * Any thread; does not block or allocate.
 */
APUS_API int64_t apus_reception_wall_time(const struct apus_sample_info *info);

/** A sample that Apus has handed to the kernel, the DPDK port or the I/O daemon. The library owns the
 *  struct, and may add members at its end. */
struct apus_transmission {
	struct apus_guid writer;
	int64_t seq;
	int64_t time_ns; /**< wall clock, just before the sample or its last fragment was handed over */
};

/**
 * Calls `on_transmit` each time that a sample leaves for the network: for each destination, and for
 * each repair. It misses samples that use shared memory, or whose submessages are encrypted.
 * NULL ends the calls.
 *
 * The callback runs under the worker's lock, on the thread that sends. It must be brief and must not
 * call into the library. Returns 0, APUS_EINVAL, APUS_ECLOSED, or APUS_ENOTSUP if the setting
 * rx.timestamps is off. Any thread, but not in a callback.
 */
APUS_API int apus_participant_on_transmit(struct apus_participant *participant,
					  void (*on_transmit)(const struct apus_transmission *,
							      void *user),
					  void *user);

#ifdef __cplusplus
}
#endif

#endif
