/* SPDX-License-Identifier: Apache-2.0 */
/*
 * QoS from text: the profiles of a settings file, and the words of `--qos`.
 *
 *   [profile orders]
 *   reliability = reliable
 *   reader.history = keep_all
 *
 *   [qos overrides]
 *   Orders* = orders
 *
 * A program names a profile with apus_qos_from_profile(). The rules under [qos defaults] and
 * [qos overrides] need no call. docs/guides/profiles.md describes the file.
 *
 * Profiles never change, so any thread may make these calls. None of them blocks or allocates.
 */
#ifndef APUS_PROFILE_H
#define APUS_PROFILE_H

#include <apus/participant.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Fills `*qos_out` with the defaults of a writer or reader, and applies a profile to them.
 * The partition names belong to the participant. Any thread.
 * Returns 0, APUS_ENOENT (the participant's settings have no such profile) or APUS_EINVAL.
 */
APUS_API int apus_qos_from_profile(const struct apus_participant *participant, const char *name,
				   bool is_writer, struct apus_qos *qos_out);

/* ---- internal: for the commands and the language bindings ---- */

/** The profiles and rules of the settings files. NULL is the empty set. */
struct apus_profiles;

/** Returns a participant's profiles, which live as long as the participant. Any thread. */
APUS_API const struct apus_profiles *
apus_participant_profiles(const struct apus_participant *participant);
/** Returns the profiles that a configuration has loaded so far, which live as long as the
 *  configuration. No other thread may change the configuration during the call. */
APUS_API const struct apus_profiles *apus_config_profiles(const struct apus_config *config);

/**
 * Changes the policies of `*qos` that a profile sets. The partition names belong to `profiles`.
 * Any thread. Returns a mask with the bit 1 << P for each DDS policy P (enum apus_policy) that the
 * profile sets, or APUS_ENOENT or APUS_EINVAL with nothing changed.
 */
APUS_API int apus_profile_apply(const struct apus_profiles *profiles, const char *name,
				bool is_writer, struct apus_qos *qos);

/** The two lists of rules. */
enum apus_qos_rules { APUS_QOS_DEFAULTS = 0, APUS_QOS_OVERRIDES = 1 };

/** Returns the name of the profile that a list of rules gives to a topic, or NULL. The name belongs
 *  to `profiles`. Any thread. */
APUS_API const char *apus_profile_of_topic(const struct apus_profiles *profiles,
					   enum apus_qos_rules rules, const char *topic);

/** Returns the profiles and rules of the last file that had any, as the text of a settings file.
 *  The text belongs to `profiles`, and is never NULL. Any thread. */
APUS_API const char *apus_profiles_text(const struct apus_profiles *profiles);

/** Room for the partition names of a QoS that is parsed from words. */
struct apus_qos_names {
	const char *partitions[64];
	char text[4096];
};

/** Where and why words were refused. */
struct apus_qos_error {
	size_t position, length; /**< in bytes */
	char reason[240];
};

/**
 * Applies words such as "reliability=reliable,history=keep_last:5" to `*qos`, and checks the result.
 * The word profile=NAME applies one of `profiles` before all other words. The QoS may then point into
 * `*names_out` and `profiles`. error_out may be NULL. Any thread.
 * Returns a mask as apus_profile_apply() does, or APUS_EQOS or APUS_EINVAL with `*qos` unspecified.
 */
APUS_API int apus_qos_parse(const struct apus_profiles *profiles, const char *words, bool is_writer,
			    struct apus_qos *qos, struct apus_qos_names *names_out,
			    struct apus_qos_error *error_out);

/**
 * Calls `visit` with the words for reliability, durability and history, and for the other announced
 * policies that differ from their defaults, except the partitions. The strings last until `visit`
 * returns. Any thread; cannot fail.
 */
APUS_API void apus_qos_visit_words(const struct apus_qos *qos, bool is_writer,
				   void (*visit)(const char *name, const char *value, void *user),
				   void *user);

#ifdef __cplusplus
}
#endif

#endif
