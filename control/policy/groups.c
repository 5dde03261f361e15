/* SPDX-License-Identifier: Apache-2.0 */
/* The multicast group of a topic; see groups.h. */
#include "control/policy/groups.h"

#include <fnmatch.h>
#include <stdio.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define RULE_BYTES 320

/* Hosts share a group only if they agree on this hash, so it must never change. */
static bool choose(const char *range, uint32_t hash, uint16_t family,
		   struct apus_dp_addr *group_out)
{
	const uint32_t bits = family == AF_INET ? 32 : 128;
	struct apus_ctl_address_prefix prefix;

	*group_out = (struct apus_dp_addr){0};
	if (strcmp(range, "off") == 0)
		return true;
	if (apus_ctl_address_prefix_parse(range, &prefix) != 0 || prefix.addr.family != family ||
	    !apus_dp_addr_is_multicast(&prefix.addr) || prefix.bits < 8)
		return false;
	*group_out = prefix.addr;
	for (uint32_t i = 0; i < bits - prefix.bits && i < 32; i++)
		group_out->ip[15 - i / 8] |= (uint8_t)((hash >> i & 1) << i % 8);
	return true;
}

const char *apus_ctl_topic_group(const char *rules, const char *topic, uint32_t domain,
				 uint16_t family, struct apus_dp_addr *group_out)
{
	const uint32_t hash = XXH32(topic, strlen(topic), domain);
	bool has_matched = false;

	(void)choose(family == AF_INET ? "239.255.64.0/18" : "ff15::efff:4000/114", hash, family,
		     group_out);
	while (*(rules += strspn(rules, ", "))) {
		const size_t length = strcspn(rules, ",");
		struct apus_dp_addr group;
		char rule[RULE_BYTES], *range;

		snprintf(rule, sizeof(rule), "%.*s", (int)length, rules);
		range = strrchr(rule, '=');
		if (range)
			*range++ = '\0';
		if (length >= sizeof(rule) || !choose(range ? range : rule, hash, family, &group))
			return rules;
		if (!has_matched && (!range || fnmatch(rule, topic, 0) == 0)) {
			*group_out = group;
			has_matched = true;
		}
		rules += length;
	}
	return NULL;
}
