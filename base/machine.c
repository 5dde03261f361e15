/* SPDX-License-Identifier: Apache-2.0 */
/* Whether memory can fit this machine; see machine.h. */
#include "base/machine.h"

#include "base/page.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>

/* Reading the limits takes longer than creating a small endpoint. */
#define CHECKED_MIN_BYTES (UINT64_C(16) << 20)

/* Reads the numbers at the start of a file. Those that it lacks keep their values. */
static void read_numbers(const char *path, uint64_t *numbers, int count)
{
	FILE *file = fopen(path, "re");
	char line[256], *at = file ? fgets(line, sizeof(line), file) : NULL, *end;

	for (int i = 0; at && i < count; i++, at = end) {
		uint64_t number = strtoull(at, &end, 10);

		if (end == at)
			break;
		numbers[i] = number;
	}
	if (file)
		fclose(file);
}

/* Walks from a group up to the root, which is all that a container may see. Cuts `group` up. */
static uint64_t lowest_limit(const char *root, const char *controller, char *group,
			     const char *name)
{
	uint64_t lowest = UINT64_MAX;

	for (;;) {
		char path[2 * PATH_MAX], *slash = strrchr(group, '/');
		uint64_t limit = UINT64_MAX;

		snprintf(path, sizeof(path), "%s%s%s/%s", root, controller, group, name);
		read_numbers(path, &limit, 1);
		lowest = limit < lowest ? limit : lowest;
		if (!slash)
			return lowest;
		*slash = '\0';
	}
}

uint64_t apus_machine_cgroup_bytes(const char *membership, const char *root)
{
	FILE *file = fopen(membership, "re");
	uint64_t lowest = UINT64_MAX;
	char line[PATH_MAX];

	while (file && fgets(line, sizeof(line), file)) {
		char *version_1 = strstr(line, ":memory:");
		uint64_t limit = UINT64_MAX;

		line[strcspn(line, "\n")] = '\0';
		if (strncmp(line, "0::", 3) == 0)
			limit = lowest_limit(root, "", line + 3, "memory.max");
		else if (version_1)
			limit = lowest_limit(root, "/memory", version_1 + strlen(":memory:"),
					     "memory.limit_in_bytes");
		lowest = limit < lowest ? limit : lowest;
	}
	if (file)
		fclose(file);
	return lowest;
}

static uint64_t ram_bytes(void)
{
	struct sysinfo info;

	return sysinfo(&info) == 0 ? (uint64_t)info.totalram * info.mem_unit : UINT64_MAX;
}

static uint64_t resource_bytes(unsigned resource)
{
	struct rlimit limit;

	return getrlimit(resource, &limit) == 0 ? limit.rlim_cur : UINT64_MAX;
}

static bool fits(uint64_t bytes, const char *name, uint64_t limit_bytes, uint64_t used_pages,
		 char *shortage_out)
{
	const uint64_t used_bytes = used_pages * apus_page_bytes();
	const uint64_t left_bytes = limit_bytes > used_bytes ? limit_bytes - used_bytes : 0;

	if (bytes <= left_bytes)
		return true;
	snprintf(shortage_out, APUS_MACHINE_TEXT_BYTES,
		 "%" PRIu64 " MiB, but %s leaves %" PRIu64 " MiB", ((bytes - 1) >> 20) + 1, name,
		 left_bytes >> 20);
	return false;
}

bool apus_machine_fits(uint64_t bytes, char shortage_out[APUS_MACHINE_TEXT_BYTES])
{
	enum { SIZE, RESIDENT, DATA = 5, FIELDS }; /* of /proc/self/statm, in pages */
	uint64_t used[FIELDS] = {0};

	if (bytes < CHECKED_MIN_BYTES)
		return true;
	read_numbers("/proc/self/statm", used, FIELDS);
	return fits(bytes, "ulimit -v", resource_bytes(RLIMIT_AS), used[SIZE], shortage_out) &&
	       fits(bytes, "ulimit -d", resource_bytes(RLIMIT_DATA), used[DATA], shortage_out) &&
	       fits(bytes, "the control group's memory limit",
		    apus_machine_cgroup_bytes("/proc/self/cgroup", "/sys/fs/cgroup"),
		    used[RESIDENT], shortage_out) &&
	       fits(bytes, "the machine's RAM", ram_bytes(), used[RESIDENT], shortage_out);
}
