/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The QoS profiles and rules of settings files.
 *
 * Each file makes one layer, above those of the files that were loaded before it. A lookup starts at
 * the top. A sealed layer never changes, so a configuration and its participants share it by counting
 * references. Sealing resolves inheritance: a profile then has one line for each word and side.
 */
#ifndef APUS_CONTROL_CONFIG_PROFILES_H
#define APUS_CONTROL_CONFIG_PROFILES_H

#include "control/config/internal.h"

#include <apus/profile.h>

/** A line that gives a profile to topics. */
struct apus_ctl_qos_rule {
	const char *profile, *path;
	uint32_t line;
};

/** Begins a layer, with a reference of its own to `below`, which may be NULL. NULL without memory. */
struct apus_profiles *apus_ctl_profiles_begin(struct apus_profiles *below, const char *path);

/* These build a layer. Each returns 0, APUS_EINVAL or APUS_ENOMEM. */
int apus_ctl_profiles_enter_profile(struct apus_profiles *set, const char *name, uint32_t line,
				    struct apus_ctl_complaint to);
void apus_ctl_profiles_enter_rules(struct apus_profiles *set, enum apus_qos_rules rules);
/** Adds `name = value` to the section that was entered last. */
int apus_ctl_profiles_add(struct apus_profiles *set, const char *name, const char *value,
			  uint32_t line, struct apus_ctl_complaint to);
/** Its complaint names the file and line. */
int apus_ctl_profiles_seal(struct apus_profiles *set, struct apus_ctl_complaint to);

/** Any thread; NULL is allowed. */
struct apus_profiles *apus_ctl_profiles_acquire(struct apus_profiles *set);
void apus_ctl_profiles_release(struct apus_profiles *set);

/** The first rule for a topic. Its `profile` is NULL if there is none. */
struct apus_ctl_qos_rule apus_ctl_profiles_rule(const struct apus_profiles *set,
						enum apus_qos_rules rules, const char *topic);

#define APUS_CTL_QOS_CHANGES_BYTES 400

/** apus_profile_apply(), which also lists the words that have changed the QoS. */
int apus_ctl_profile_apply(const struct apus_profiles *set, const char *name, bool is_writer,
			   struct apus_qos *qos, char changes_out[APUS_CTL_QOS_CHANGES_BYTES]);

#endif
