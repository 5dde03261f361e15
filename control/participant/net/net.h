/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parts of a participant that deal with its network. Unless a function says otherwise, the
 * caller holds the participant's lock, or no other thread knows the participant.
 */
#ifndef APUS_CONTROL_PARTICIPANT_NET_NET_H
#define APUS_CONTROL_PARTICIPANT_NET_NET_H

#include "control/participant/core/participant.h"
#include "dataplane/io/backlog.h"

/* ---- relay.c ---- */

/** Warns of interfaces that cannot be used, if `found` differs from `*known`, and updates that. */
void apus_ctl_domain_warn_of_interfaces(struct apus_dp_netif_unused *known,
					const struct apus_dp_netif_unused *found, uint32_t max);

/* ---- port.c ---- */

/** Loads the plug-in and opens `first`, in a bond with the second port if there is one. */
int apus_ctl_port_open(const struct apus_ctl_config *config,
		       const struct apus_dp_port_config *first, char *why, size_t why_bytes,
		       const struct apus_dp_plugin **plugin_out, struct apus_dp_port **port_out);

/* ---- peers.c ---- */

/**
 * Resolves the `peers` and `discovery.servers` settings. A name that does not resolve gives a
 * warning and is retried in the background; such a server gets an address of family 0.
 * The caller frees `*peers_out`. Returns 0, APUS_EINVAL (with `why`), APUS_ENOMEM or APUS_EIO.
 */
int apus_ctl_peers_resolve(struct apus_participant *p, struct apus_dp_addr **peers_out,
			   uint32_t *peer_count_out,
			   struct apus_dp_addr servers_out[APUS_CTL_SERVERS_MAX],
			   uint32_t *server_count_out, char *why, size_t why_bytes);
/** Gives discovery the addresses that have changed since the last call. */
void apus_ctl_peers_follow(struct apus_participant *p);
/** True if `peers` names this host. */
bool apus_ctl_peers_include(const struct apus_participant *p, const struct apus_dp_addr *host);
/** Returns the `idx`-th host name that has not resolved yet, or NULL. */
const char *apus_ctl_peers_unresolved(const struct apus_participant *p, uint32_t idx);
/** Stops the retries. Does not wait for a name server. */
void apus_ctl_peers_close(struct apus_participant *p);

/* ---- nat.c ---- */

/** Returns 0 or APUS_ENOMEM. */
int apus_ctl_nat_open(struct apus_participant *p);
/** The publisher's `translate` callback; `user` is the participant. */
void apus_ctl_nat_translate(void *user, const struct apus_ctl_endpoint *local,
			    const struct apus_ctl_endpoint *remote, struct apus_dp_addr *addr);
/** A worker's `keepalive` callback. It needs only that worker's lock, and does not wait. */
void apus_ctl_nat_on_keepalive(struct apus_dp_worker *worker, const struct apus_prefix *source,
			       uint16_t port, const struct apus_dp_addr *from);
/** Applies and sends keep-alives. Returns when to call again. No worker lock is held. */
struct apus_mono apus_ctl_nat_poll(struct apus_participant *p, struct apus_mono now);
/** Frees the state, once the workers are gone. */
void apus_ctl_nat_close(struct apus_participant *p);

/* ---- backlog.c ---- */

/** The size of a queue's backlog as the settings have it; max_bytes 0 means none. */
struct apus_dp_backlog_config apus_ctl_backlog_config(const struct apus_ctl_config *config);
/** Gives each worker's queue its backlog, and reports socket buffers that are smaller than
 *  configured. Returns 0 or APUS_ENOMEM. */
int apus_ctl_backlog_open(struct apus_participant *p);
/** Waits until the backlogs are empty, for APUS_DP_BACKLOG_DELAY_NS at most. No lock is held. */
void apus_ctl_backlog_drain(struct apus_participant *p);
/** Frees the backlogs, once no thread runs the workers. */
void apus_ctl_backlog_close(struct apus_participant *p);

/* ---- mtu.c ---- */

/** The largest payload that a worker puts into one datagram. */
uint32_t apus_ctl_mtu_fragment_bytes(const struct apus_participant *p, bool is_control);
/** Has the workers send small datagrams to hosts that are not known to take large ones, if the
 *  interfaces call for that. Returns 0 or APUS_ENOMEM. */
int apus_ctl_mtu_open(struct apus_participant *p);
/** Probes hosts. Returns when to call again. No worker lock is held. */
struct apus_mono apus_ctl_mtu_turn(struct apus_participant *p, struct apus_mono now);
/** True if a host gets smaller datagrams than the interfaces allow. */
bool apus_ctl_mtu_is_narrow(const struct apus_participant *p, const struct apus_dp_addr *addr);
/** Frees the state, once the workers are gone. */
void apus_ctl_mtu_close(struct apus_participant *p);

/* ---- bundle.c ---- */

/** Makes the built-in endpoints back off and bundle their messages while many participants
 *  arrive at once. backoff_ns 0 ends that and sends what waits. Needs the control worker's lock. */
void apus_ctl_bundle_set_backoff(struct apus_participant *p, int64_t backoff_ns);
/** Frees the bundler, once the control worker is gone. */
void apus_ctl_bundle_close(struct apus_participant *p);

#endif
