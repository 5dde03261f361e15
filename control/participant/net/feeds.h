/* SPDX-License-Identifier: Apache-2.0 */
/* The multicast groups and the networks that samples use. The caller holds the participant's lock, and
 * no worker lock. */
#ifndef APUS_CONTROL_PARTICIPANT_NET_FEEDS_H
#define APUS_CONTROL_PARTICIPANT_NET_FEEDS_H

#include "control/participant/core/participant.h"

/* ---- membership.c ---- */

/** Returns 0, or APUS_EINVAL with `why` if multicast.groups is invalid. */
int apus_ctl_membership_check(const struct apus_participant *p, char *why, size_t why_bytes);
/** Joins the group of a new reader's topic, and sets r->group. A refusal gives a warning, and unicast. */
void apus_ctl_membership_join(struct apus_reader *r, const char *topic, bool is_reliable);
/** Leaves r->group, unless another reader of the worker needs it. */
void apus_ctl_membership_leave(const struct apus_reader *r);
/** Leaves and joins groups as the writers have asked. Call it after the matches are published. */
void apus_ctl_membership_poll(struct apus_participant *p);

/* ---- host_groups.c ---- */

/** Joins the groups to which a local writer's snapshot sends with a TTL of 0. */
void apus_ctl_host_groups_join(struct apus_participant *p, const struct apus_ctl_endpoint *writer);
/** Leaves those that no writer needs any more. */
void apus_ctl_host_groups_prune(struct apus_participant *p);

/* ---- paths.c ---- */

/** Sets up send.paths and send.interfaces. Returns 0, APUS_EINVAL (with `why`) or APUS_ENOMEM. */
int apus_ctl_paths_open(struct apus_participant *p, char *why, size_t why_bytes);
apus_ctl_prober_fn apus_ctl_paths_probe;
/** Tells the workers which networks reach each host. Returns when to call again. */
struct apus_mono apus_ctl_paths_turn(struct apus_participant *p, struct apus_mono now);
/** The same at once, after the interfaces may have changed. */
void apus_ctl_paths_follow(struct apus_participant *p, struct apus_mono now);
/** The address of this host on path 0 or 1, even while that is down. NULL unless two paths are in use. */
const struct apus_dp_addr *apus_ctl_paths_own(const struct apus_participant *p, int path);
/** Frees the state, once the workers are gone. */
void apus_ctl_paths_close(struct apus_participant *p);

#endif
