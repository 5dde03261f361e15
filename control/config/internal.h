/* SPDX-License-Identifier: Apache-2.0 */
/* What the parts of the settings parser share: config.c (values), spelling.c (the ways to write
 * them) and load.c (files and the environment). */
#ifndef APUS_CONTROL_CONFIG_INTERNAL_H
#define APUS_CONTROL_CONFIG_INTERNAL_H

#include "control/config/limits.h"

/** The name of a file or variable that has set something. */
struct apus_ctl_source_name {
	struct apus_ctl_source_name *next;
	char text[];
};

/** Where the value of one setting came from. */
struct apus_ctl_origin {
	const char *name; /**< of the file or variable; NULL: the default, or a call */
	uint32_t line;    /**< in the file; 0: a variable */
};

struct apus_config {
	struct apus_ctl_config parsed;
	struct apus_ctl_origin origin[APUS_CTL_SETTINGS_MAX];
	struct apus_ctl_source_name *names; /**< owns what the origins point to */
	struct apus_profiles *profiles;     /**< one reference, or NULL */
};

/** Where an error message goes; `text` may be NULL. */
struct apus_ctl_complaint {
	char *text;
	size_t bytes;
};

/** Writes a message, also as the last error. Returns `result`. */
__attribute__((format(printf, 3, 4))) int apus_ctl_complain(struct apus_ctl_complaint to,
							    int result, const char *format, ...);

/** The setting of that name, in any letter case; NULL if there is none. */
const struct apus_ctl_setting *apus_ctl_setting_find(const char *name);

/** Parses, checks and stores a value. Returns 0, or APUS_EINVAL with nothing changed. */
int apus_ctl_setting_store(struct apus_ctl_config *config, const struct apus_ctl_setting *setting,
			   const char *value, struct apus_ctl_complaint to);

/** Room for the result of apus_ctl_setting_respell(). */
#define APUS_CTL_SPELLING_BYTES 64

/**
 * Returns a value in the one spelling that the parser knows: "TRUE" as "on", "16M" as "16777216",
 * "10 S" as "10s". The result is `value`, a constant, or `buffer`. Free text stays as it is.
 */
const char *apus_ctl_setting_respell(const struct apus_ctl_setting *setting, const char *value,
				     char buffer[APUS_CTL_SPELLING_BYTES]);

/** The setting whose name differs from `name` by two letters at most, ignoring case and taking
 *  '_' for '.'; NULL if there is none. */
const struct apus_ctl_setting *apus_ctl_setting_near(const char *name);

/** True if `given` differs from `known` by two letters at most. */
bool apus_ctl_is_near(const char *given, const char *known);

/** Cuts the blanks off both ends of a part of a line, in place. */
char *apus_ctl_trim(char *text);

#endif
