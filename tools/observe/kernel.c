/* SPDX-License-Identifier: Apache-2.0 */
/* Finds where the kernel drops datagrams before any socket can count them; see findings.h. */
#include <dirent.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "tools/observe/findings.h"

#define RP_FILTERS "/proc/sys/net/ipv4/conf"
/* The kernel's default. */
#define FRAGMENT_BYTES_LEAST 4194304

enum rp_filter { RP_OFF, RP_STRICT, RP_LOOSE };

/* Returns the number that follows `key` at the start of a line, or 0. */
static uint64_t read_number(const char *path, const char *key)
{
	FILE *file = fopen(path, "re");
	uint64_t value = 0;
	char line[256];

	while (file && !value && fgets(line, sizeof(line), file))
		if (strncmp(line, key, strlen(key)) == 0)
			value = strtoull(line + strlen(key), NULL, 10);
	if (file)
		fclose(file);
	return value;
}

/* These files have a line of names, and below it a line of values. */
static uint64_t read_counter(const char *path, const char *name)
{
	char names[8192], values[8192], *next_name, *next_value;
	FILE *file = fopen(path, "re");
	uint64_t count = 0;

	while (file && fgets(names, sizeof(names), file) && fgets(values, sizeof(values), file))
		for (const char *n = strtok_r(names, " \n", &next_name),
				*v = strtok_r(values, " \n", &next_value);
		     n && v;
		     n = strtok_r(NULL, " \n", &next_name), v = strtok_r(NULL, " \n", &next_value))
			count += strcmp(n, name) == 0 ? strtoull(v, NULL, 10) : 0;
	if (file)
		fclose(file);
	return count;
}

static uint64_t rp_filter_of(const char *interface)
{
	char path[sizeof(RP_FILTERS) + 280];

	snprintf(path, sizeof(path), RP_FILTERS "/%s/rp_filter", interface);
	return read_number(path, "");
}

static int is_interface(const struct dirent *entry)
{
	return entry->d_name[0] != '.' && strcmp(entry->d_name, "all") != 0 &&
	       strcmp(entry->d_name, "default") != 0 && strcmp(entry->d_name, "lo") != 0;
}

/* The kernel takes the higher of an interface's value and that of "all". A loose filter only needs any route to a sender. */
static void check_rp_filter(finding_fn *visit, void *user)
{
	const uint64_t all = rp_filter_of("all");
	const uint64_t drops = read_counter("/proc/net/netstat", "IPReversePathFilter");
	struct dirent **entries;
	const int count = scandir(RP_FILTERS, &entries, is_interface, alphasort);
	char text[256], fix[256];
	bool has_finding = false;

	for (int i = 0; i < count; i++) {
		const char *name = entries[i]->d_name;
		const uint64_t own = rp_filter_of(name), mode = own > all ? own : all;

		snprintf(text, sizeof(text),
			 "rp_filter drops a feed whose sender has no route%s; %" PRIu64
			 " such packets on this host",
			 mode == RP_STRICT ? " through this interface" : "", drops);
		snprintf(
			fix, sizeof(fix),
			"sysctl -w net/ipv4/conf/all/rp_filter=0 net/ipv4/conf/%.15s/rp_filter=0   # or: "
			"ip route add SENDER dev %.15s",
			name, name);
		if (mode == RP_STRICT || (mode == RP_LOOSE && drops)) {
			visit(&(struct apus_finding){"kernel", name, text, fix}, user);
			has_finding = true;
		}
		free(entries[i]);
	}
	if (count >= 0)
		free((void *)entries);
	if (count >= 0 && !has_finding)
		visit(&(struct apus_finding){"kernel", "rp_filter", "is strict on no interface",
					     NULL},
		      user);
}

/* The fragments of a datagram that has lost one stay for ipfrag_time. Once they fill the memory, all others are dropped. */
static void check_fragments(bool is_v6, finding_fn *visit, void *user)
{
	const char *setting = is_v6 ? "ipv6/ip6frag" : "ipv4/ipfrag";
	const uint64_t failures = is_v6 ? read_number("/proc/net/snmp6", "Ip6ReasmFails")
					: read_counter("/proc/net/snmp", "ReasmFails");
	char path[64], text[160], fix[160];
	uint64_t limit;

	snprintf(path, sizeof(path), "/proc/sys/net/%s_high_thresh", setting);
	limit = read_number(path, "");
	if (limit == 0)
		return;
	snprintf(text, sizeof(text),
		 "%s_high_thresh allows %" PRIu64 " bytes; %" PRIu64 " reassemblies have failed",
		 strchr(setting, '/') + 1, limit, failures);
	snprintf(fix, sizeof(fix), "sysctl -w net/%s_high_thresh=134217728 net/%s_time=3", setting,
		 setting);
	visit(&(struct apus_finding){"kernel", is_v6 ? "IPv6 fragments" : "IPv4 fragments", text,
				     limit < FRAGMENT_BYTES_LEAST || (failures && limit < 134217728)
					     ? fix
					     : NULL},
	      user);
}

void find_kernel_drops(finding_fn *visit, void *user)
{
	check_rp_filter(visit, user);
	check_fragments(false, visit, user);
	check_fragments(true, visit, user);
}
