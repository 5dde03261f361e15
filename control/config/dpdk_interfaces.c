/* SPDX-License-Identifier: Apache-2.0 */
/* See dpdk_interfaces.h. */
#include "control/config/dpdk_interfaces.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS         " \t"
#define NAME_MAX_BYTES 31

/* Returns what is wrong with a word, or NULL. */
static const char *parse_word(char *word, struct apus_ctl_dpdk_interface *out)
{
	const struct {
		const char *key, **value;
	} texts[] = {{"port=", &out->port},
		     {"address=", &out->address},
		     {"gateway=", &out->gateway},
		     {"mac=", &out->mac}};
	const char *value = word + strcspn(word, "=") + (strchr(word, '=') != nullptr);
	unsigned long vlan;
	char *end;

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(texts); i++) {
		if (strncmp(word, texts[i].key, strlen(texts[i].key)) != 0)
			continue;
		if (**texts[i].value)
			return "comes twice; put a semicolon between two interfaces";
		*texts[i].value = value;
		return *value ? nullptr : "has no value";
	}
	if (strncmp(word, "vlan=", strlen("vlan=")) != 0)
		return "is none of port=, vlan=, address=, gateway= and mac=";
	vlan = strtoul(value, &end, 10);
	out->vlan = (uint32_t)vlan;
	return *value && !*end && vlan <= 4094 ? nullptr : "is no VLAN from 0 to 4094";
}

static const char *check_entry(const struct apus_ctl_dpdk_interfaces *all,
			       const struct apus_ctl_dpdk_interface *entry)
{
	for (const struct apus_ctl_dpdk_interface *other = all->at; other < entry; other++)
		if (strcmp(other->name, entry->name) == 0)
			return "names two interfaces";
	return *entry->address ? nullptr : "needs address=";
}

int apus_ctl_dpdk_interfaces_parse(const char *text, char *why, size_t why_bytes,
				   struct apus_ctl_dpdk_interfaces *out)
{
	const char *fault = nullptr, *culprit = "";
	char *entries = out->words, *entry, *word, *rest;

	snprintf(out->words, sizeof(out->words), "%s", text);
	out->count = 0;
	while (!fault && (entry = strsep(&entries, ";"))) {
		struct apus_ctl_dpdk_interface *i = &out->at[out->count];

		culprit = strtok_r(entry, BLANKS, &rest);
		if (!culprit)
			continue;
		if (out->count++ == APUS_CTL_DPDK_INTERFACES_MAX) {
			fault = "is one too many; there can be 6 interfaces";
			break;
		}
		*i = (struct apus_ctl_dpdk_interface){culprit, "", "", "", ""};
		if (strchr(i->name, '=') || strlen(i->name) > NAME_MAX_BYTES)
			fault = "is no name of up to 31 bytes; write NAME KEY=VALUE …";
		while (!fault && (word = strtok_r(nullptr, BLANKS, &rest)))
			if ((fault = parse_word(word, i)))
				culprit = word;
		if (!fault)
			fault = check_entry(out, i);
	}
	if (!fault)
		return 0;
	snprintf(why, why_bytes, "dpdk.interfaces: '%.64s' %s", culprit, fault);
	return APUS_EINVAL;
}
