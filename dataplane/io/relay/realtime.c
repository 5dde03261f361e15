/* SPDX-License-Identifier: Apache-2.0 */
/* Where SCHED_FIFO does no harm; see realtime.h. */
#include "dataplane/io/relay/realtime.h"

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>

static FILE *open_below(const char *root, const char *path)
{
	char whole[PATH_MAX];

	snprintf(whole, sizeof(whole), "%s%s", root, path);
	return fopen(whole, "re");
}

/* The kernel's list is as "2-5,7". */
static bool is_isolated(const char *root, int core)
{
	FILE *list = open_below(root, "/sys/devices/system/cpu/isolated");
	bool is = false;
	int first, last, n;

	if (!list)
		return false;
	while (!is && (n = fscanf(list, "%9d-%9d", &first, &last)) > 0) {
		is = core >= first && core <= (n == 2 ? last : first);
		(void)fgetc(list);
	}
	fclose(list);
	return is;
}

static bool read_number(const char *root, const char *path, long *number_out)
{
	FILE *file = open_below(root, path);
	bool has = file && fscanf(file, "%ld", number_out) == 1;

	if (file)
		fclose(file);
	return has;
}

static bool is_throttled(const char *root)
{
	long runtime_us, period_us;

	return !read_number(root, "/proc/sys/kernel/sched_rt_runtime_us", &runtime_us) ||
	       !read_number(root, "/proc/sys/kernel/sched_rt_period_us", &period_us) ||
	       (runtime_us >= 0 && runtime_us < period_us);
}

const char *apus_dp_realtime_objection(const char *root, int core)
{
	if (core < 0)
		return "SCHED_FIFO is for a core of its own (worker.cores)";
	if (!is_isolated(root, core))
		return "SCHED_FIFO is for an isolated core";
	return is_throttled(root) ? "the kernel would throttle SCHED_FIFO" : NULL;
}
