/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A participant from the inside: the composition root, control/participant/, where the two planes are put
 * together. No other file of control/ sees data-plane objects.
 *
 * Threads. The control thread sleeps most of its time; awake, it holds `lock` and the turn of the control
 * worker, on which the built-in endpoints live. Public calls that create, delete or change entities do
 * the same work in the caller's thread under the same lock. Data calls take neither.
 *
 * Lock order: the listeners' lock (status/listen.c), lock, then the control worker's turn, then (only tried, never waited for) other turns.
 * The exceptions, registration of an endpoint with its worker and removal, take the lock, then the other
 * worker's turn, and never both turns.
 */
#ifndef APUS_CONTROL_DOMAIN_H
#define APUS_CONTROL_DOMAIN_H

#include <apus/participant.h>

#include "control/config/config.h"
#include "control/discovery/discovery.h"
#include "control/graph/graph.h"
#include "control/participant/core/departure.h"
#include "control/participant/core/predecessors.h"
#include "control/participant/core/reclaim.h"
#include "control/security/plugin.h"
#include "control/snapshot/publish.h"
#include "control/types/typebuild.h"
#include "control/types/types.h"
#include "dataplane/api/entity.h"
#include "dataplane/reader/group.h"
#include "dataplane/io/netwatch.h"
#include "dataplane/io/plugin.h"
#include "dataplane/io/udp/ports.h"

#include <pthread.h>

/** What all folders share. Each folder above core/ keeps the rest in a struct of its own. */
struct apus_participant {
	struct apus_ctl_config config;
	struct apus_prefix prefix;
	uint32_t fork_count;
	struct apus_dp_netif interfaces[APUS_DP_NETIF_MAX];
	size_t interface_count;
	int netwatch_fd; /* tells that interfaces may have changed; -1: the kernel refused */
	struct apus_sec *security; /* NULL: DDS Security is off */

	/* By enum apus_store_counter. Only the caller of apus_store_set_counter() writes them. */
	struct apus_counter store_counters[5], store_updates;
	/* Likewise, by enum apus_recorder_counter. */
	struct apus_counter recorder_counters[8], recorder_updates;

	struct apus_budget budget;
	/* The part of `budget` that the readers' arenas of values take. */
	struct apus_budget value_budget;
	/* The part that KEEP_ALL readers without a length take. The rest keeps other topics going. */
	struct apus_budget backlog_budget;
	struct apus_ctl_reclaim reclaim;
	struct apus_ctl_predecessors predecessors;
	struct apus_dp_epoch *epoch;
	struct apus_dp_worker *control;
	struct apus_dp_worker *workers[APUS_CTL_CORES_MAX];
	uint32_t worker_count;

	/* The state of each folder, which only that folder and those above it can see. */
	struct apus_ctl_shm *shm; /* NULL: shared memory is off */
	struct apus_ctl_shm_status *shm_status;
	struct apus_ctl_builtins *builtin;
	struct apus_ctl_net *net;
	struct apus_ctl_monitor *status;
	struct apus_ctl_durability *durability;
	struct apus_ctl_entities *entities;

	pthread_mutex_t lock;   /* guards everything below */
	bool is_exiting;        /* exit() has said goodbye */
	uint64_t settled_epoch; /* every worker was shown this epoch */
	/* When control publishes the endpoints, and the filters, that wait; 0: none wait. */
	struct apus_mono settle_due, filters_due;
	struct apus_ctl_departures departures;
	struct apus_ctl_goodbyes goodbyes;
	struct apus_ctl_graph *graph;
	struct apus_ctl_discovery *discovery;
	struct apus_ctl_publisher *publisher;
	struct apus_wire_endpoint_record *scratch; /* decoded SEDP record; too large for a stack */
	struct apus_wire_participant_record self;
	struct apus_writer *writers;
	struct apus_reader *readers;
};

/** Compiles a filter expression within the configured limits; NULL for none. */
int apus_ctl_domain_compile(const struct apus_participant *p, const struct apus_type *type,
			    const char *expression, const char *const *parameters, uint32_t count,
			    struct apus_dp_predicate **predicate_out,
			    struct apus_filter_error *error);

/** The limits of a new endpoint that neither its QoS (NULL: the default) nor a
 *  setting declares, as a mask of enum apus_grows. */
uint32_t apus_ctl_domain_unset_limits(const struct apus_participant *p,
				      const struct apus_qos *given);
/** Takes the participant's lock, for a caller that may hold it already. Returns false after the time. */
bool apus_ctl_domain_lock_within(struct apus_participant *p, int64_t timeout_ns);
/** Publishes what has changed, or has control do it. Under lock, no turn held. */
void apus_ctl_domain_changed(struct apus_participant *p);
/** The same for a new endpoint. What apus_ctl_graph_hold_dirty() holds keeps waiting for `settle_due`. */
void apus_ctl_domain_added(struct apus_participant *p);
/** A QoS of 0 purges at once; the history takes 0 for never, and purges when next it is looked at. */
static inline int64_t apus_ctl_domain_purge_delay(int64_t ns)
{
	return ns ? ns : 1;
}

/**
 * Publishes what is dirty and shows every worker the new epoch. Under lock, no turn held.
 * Returns true if something had to be put off: call again soon.
 */
bool apus_ctl_domain_settle(struct apus_participant *p);

/** The limits of the filters that writers evaluate for other participants. */
struct apus_ctl_filter_limits apus_ctl_domain_filter_limits(const struct apus_participant *p);

/** Adds the groups of SPDP at a port to what a queue listens to. */
void apus_ctl_domain_add_groups(const struct apus_participant *p, struct apus_dp_queue_config *q,
				uint16_t port);
/** The groups of SPDP at a port: of IPv4 239.255.0.1 (RTPS 2.5 §9.6.2.4.1). Interop: the specification names none
 *  of IPv6; Cyclone DDS 0.10.2 uses ff02::ffff:239.255.0.1, Fast DDS 2.9.1 ff1e::ffff:239.255.0.1. Returns
 *  their number; the first is the one samples go to. */
#define APUS_CTL_GROUPS_MAX 2
uint32_t apus_ctl_domain_groups(const struct apus_participant *p, uint16_t port,
				struct apus_dp_addr groups_out[APUS_CTL_GROUPS_MAX]);
/** AF_INET or AF_INET6. */
uint16_t apus_ctl_domain_family(const struct apus_participant *p);

#endif
