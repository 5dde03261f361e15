/* SPDX-License-Identifier: Apache-2.0 */
/* Warns of settings that have no effect with the others. They are no error. */
#include "base/log.h"
#include "control/config/internal.h"

#include <fnmatch.h>
#include <string.h>

/* Settings that take effect only if another setting has a value, or has any value but that. */
static const struct {
	const char *pattern, *other, *value;
	bool must_have;
} conditions[] = {
	{"multicast.@(groups|fixed)", "multicast", "on", true},
	{"multicast.ttl", "multicast", "off"},
	{"send.ring_bytes", "send.thread", "worker", true},
	{"shm.@(group|lend|keep_stopped|slots|readers|matches)", "shm", "off"},
};

void apus_ctl_config_warn_idle(const struct apus_config *config)
{
	char value[APUS_CTL_SPELLING_BYTES];

	for (size_t i = 0; i < sizeof(conditions) / sizeof(conditions[0]); i++) {
		const char *other = conditions[i].other;

		if (apus_config_get(config, other, value, sizeof(value)) != 0 ||
		    (strcmp(value, conditions[i].value) == 0) == conditions[i].must_have)
			continue;
		for (size_t k = 0; k < apus_ctl_setting_count; k++) {
			const char *name = apus_ctl_settings[k].shown.name;

			if (fnmatch(conditions[i].pattern, name, FNM_EXTMATCH) == 0 &&
			    !apus_ctl_config_is_default(&config->parsed, name))
				apus_warn(
					"%s has no effect with %s = %s; remove it, or set %s = %s",
					name, other, value, other,
					conditions[i].must_have ? conditions[i].value : "on");
		}
	}
}
