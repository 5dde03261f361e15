/* SPDX-License-Identifier: Apache-2.0 */
/* See host_check.h. One table: where a point is read, when it is well, what it costs, what mends it. */
#include "tools/apus/host_check.h"

#include <dirent.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "toolkit/json/emit.h"
#include "toolkit/common/terminal.h"

#define VALUE_BYTES 128
/* Processors looked at for settings each has of its own. */
#define CPUS_MAX 1024

/* When a value is well. */
enum test {
	IS_TEXT,   /* it is `bound`, as a word */
	HAS_NOT,   /* it does not contain `bound` */
	NOT_EMPTY, /* it names something */
	NOT_ALL,   /* a mask of processors that leaves one out */
	AT_LEAST,  /* as a number */
	AT_MOST,   /* as a number */
	NO_LIMIT,  /* negative, or at least the number in the file `bound` */
};

static const struct point {
	const char *name;
	const char *path; /* with %d: of each processor */
	enum test test;
	const char *bound;
	const char *cost;
	const char *mend;
	const char *unit; /* of the value, for people; NULL: it speaks for itself */
} points[] = {
	{"isolated cores", "/sys/devices/system/cpu/isolated", NOT_EMPTY, "",
	 "the scheduler puts other tasks on the cores of polling threads",
	 APUS_SCRIPT_DIR "/isolate --cpus LIST (kernel command line: isolcpus=LIST)"},
	{"tickless cores", "/sys/devices/system/cpu/nohz_full", NOT_EMPTY, "",
	 "the tick interrupts polling threads 100 to 1000 times a second",
	 APUS_SCRIPT_DIR "/isolate --cpus LIST (kernel command line: nohz_full=LIST)"},
	{"interrupts", "/proc/irq/default_smp_affinity", NOT_ALL, "",
	 "interrupts of devices land on the cores of polling threads",
	 APUS_SCRIPT_DIR "/isolate --cpus LIST --apply", "(mask of processors)"},
	{"governor", "/sys/devices/system/cpu/cpu%d/cpufreq/scaling_governor", IS_TEXT,
	 "performance", "a core needs up to milliseconds to reach its frequency",
	 "cpupower frequency-set -g performance"},
	{"hyper-threads", "/sys/devices/system/cpu/smt/active", IS_TEXT, "0",
	 "a sibling thread takes up to half of a polling core",
	 "echo off > /sys/devices/system/cpu/smt/control", "(1: on)"},
	{"idle states", "/sys/devices/system/cpu/cpu%d/cpuidle/state3/disable", IS_TEXT, "1",
	 "a core that sleeps deeply wakes late", "cpupower idle-set -D 10", "(1: deep ones off)"},
	{"huge pages", "/proc/sys/vm/nr_hugepages", AT_LEAST, "16",
	 "large pools miss the TLB; DPDK ports want them", APUS_SCRIPT_DIR "/hugepages reserve 64",
	 "reserved"},
	{"transparent huge pages", "/sys/kernel/mm/transparent_hugepage/enabled", HAS_NOT,
	 "[always]", "the kernel stops threads to merge pages",
	 "echo madvise > /sys/kernel/mm/transparent_hugepage/enabled"},
	{"NUMA balancing", "/proc/sys/kernel/numa_balancing", IS_TEXT, "0",
	 "the kernel unmaps pages to see who uses them", "sysctl -w kernel.numa_balancing=0",
	 "(0: off)"},
	{"receive buffers", "/proc/sys/net/core/rmem_max", AT_LEAST, "4194304",
	 "bursts are lost in sockets (not with CAP_NET_ADMIN)",
	 "sysctl -w net.core.rmem_max=8388608", "bytes"},
	{"send buffers", "/proc/sys/net/core/wmem_max", AT_LEAST, "4194304",
	 "large samples wait for the socket (not with CAP_NET_ADMIN)",
	 "sysctl -w net.core.wmem_max=8388608", "bytes"},
	{"real-time throttling", "/proc/sys/kernel/sched_rt_runtime_us", NO_LIMIT,
	 "/proc/sys/kernel/sched_rt_period_us",
	 "SCHED_FIFO threads that poll stop when they have used this up",
	 "sysctl -w kernel.sched_rt_runtime_us=-1", "us of sched_rt_period_us (-1: all)"},
	{"timer slack", "/proc/self/timerslack_ns", AT_MOST, "50000",
	 "threads that sleep wake so much later (not with SCHED_FIFO)",
	 "echo 1 > /proc/PID/timerslack_ns", "ns"},
	{"clock", "/sys/devices/system/clocksource/clocksource0/current_clocksource", HAS_NOT,
	 "hpet", "reading the time is a system call", "kernel command line: clocksource=tsc"},
};

static bool read_value(const char *root, const char *path, char value[VALUE_BYTES])
{
	char whole[512];
	FILE *file;
	bool read;

	snprintf(whole, sizeof(whole), "%s%s", root, path);
	file = fopen(whole, "re");
	if (!file)
		return false;
	memset(value, 0, VALUE_BYTES);
	read = fread(value, 1, VALUE_BYTES - 1, file) > 0 || !ferror(file);
	fclose(file);
	value[strcspn(value, "\n")] = '\0';
	return read;
}

/* A mask in groups of eight digits, "ff" or "ffffffff,ffffffff", that has every bit of its length. */
static bool is_all(const char *mask)
{
	while (*mask == '0' || *mask == ',')
		mask++;
	/* The first digit may be partly set: of six processors it is "3f". */
	if (!*mask || !strchr("137f", *mask))
		return false;
	for (mask++; *mask; mask++)
		if (*mask != 'f' && *mask != ',')
			return false;
	return true;
}

static bool is_no_limit(const char *root, const char *whole_path, long long share)
{
	char whole[VALUE_BYTES];

	return share < 0 ||
	       (read_value(root, whole_path, whole) && share >= strtoll(whole, NULL, 10));
}

static bool is_well(const char *root, const struct point *p, const char *value)
{
	switch (p->test) {
	case IS_TEXT: return strcmp(value, p->bound) == 0;
	case HAS_NOT: return !strstr(value, p->bound);
	case NOT_EMPTY: return *value && strcmp(value, "(null)") != 0;
	case NOT_ALL: return !is_all(value);
	case AT_LEAST: return strtoll(value, NULL, 10) >= strtoll(p->bound, NULL, 10);
	case AT_MOST: return strtoll(value, NULL, 10) <= strtoll(p->bound, NULL, 10);
	case NO_LIMIT: return is_no_limit(root, p->bound, strtoll(value, NULL, 10));
	}
	return true;
}

/* The value of a point; of processors the first that is not well. False: the kernel does not tell. */
static bool find_value(const char *root, const struct point *p, char value[VALUE_BYTES])
{
	bool found = false;

	if (!strstr(p->path, "%d"))
		return read_value(root, p->path, value);
	for (int cpu = 0; cpu < CPUS_MAX; cpu++) {
		size_t before = (size_t)(strstr(p->path, "%d") - p->path);
		char path[256], one[VALUE_BYTES];

		snprintf(path, sizeof(path), "%.*s%d%s", (int)before, p->path, cpu,
			 p->path + before + 2);
		if (!read_value(root, path, one))
			break;
		found = true;
		memcpy(value, one, VALUE_BYTES);
		if (!is_well(root, p, one))
			break;
	}
	return found;
}

static void print_json(FILE *to, const struct point *p, const char *value, bool well)
{
	emit_begin(to);
	emit_text("event", "check");
	emit_text("name", p->name);
	emit_text("value", value);
	emit_bool("ok", well);
	emit_text("cost", well ? NULL : p->cost);
	emit_text("mend", well ? NULL : p->mend);
	emit_end();
}

static void print_text(FILE *to, const struct point *p, const char *value, bool well)
{
	fprintf(to, "%s%-7s%s  %-22s  %s%s%s\n", ink(to, well ? INK_GOOD : INK_BAD),
		well ? "ok" : "tune", ink(to, INK_NONE), p->name, *value ? value : "none",
		p->unit ? " " : "", p->unit ? p->unit : "");
	if (!well)
		fprintf(to, "         %s%s%s\n         %s\n", ink(to, INK_DIM), p->cost,
			ink(to, INK_NONE), p->mend);
}

/* Where the lines go, and which. */
struct output {
	FILE *to;
	bool json, findings_only;
};

/* Returns the number of findings: 0 or 1. */
static int print(struct output out, const struct point *p, const char *value, bool well)
{
	if (!well || !out.findings_only)
		(out.json ? print_json : print_text)(out.to, p, value, well);
	return !well;
}

static bool read_of_nic(const char *root, const char *nic, const char *file,
			char value[VALUE_BYTES])
{
	char path[128];

	snprintf(path, sizeof(path), "/sys/class/net/%.15s/%.40s", nic, file);
	return read_value(root, path, value);
}

/* No file has this setting, so the kernel is asked, whatever the root is. */
static int check_coalescing(struct output out, const char *nic)
{
	struct ethtool_coalesce c = {.cmd = ETHTOOL_GCOALESCE};
	struct ifreq request = {.ifr_data = (void *)&c};
	const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	char value[VALUE_BYTES], mend[VALUE_BYTES];
	const struct point p = {.name = "interrupt coalescing",
				.cost = "the NIC holds a datagram back before it interrupts",
				.mend = mend};
	bool is_known;

	snprintf(request.ifr_name, sizeof(request.ifr_name), "%.15s", nic);
	is_known = fd >= 0 && ioctl(fd, SIOCETHTOOL, &request) == 0;
	if (fd >= 0)
		close(fd);
	if (!is_known)
		return 0;
	snprintf(value, sizeof(value), "%.15s: rx-usecs %u, adaptive-rx %s", nic,
		 c.rx_coalesce_usecs, c.use_adaptive_rx_coalesce ? "on" : "off");
	snprintf(mend, sizeof(mend), "ethtool -C %.15s%s rx-usecs 0", nic,
		 c.use_adaptive_rx_coalesce ? " adaptive-rx off" : "");
	return print(out, &p, value, !c.rx_coalesce_usecs && !c.use_adaptive_rx_coalesce);
}

/* Deferring helps a worker that busy-polls, and delays every other. So only half a setting is a finding. */
static int check_deferral(struct output out, const char *root, const char *nic)
{
	char count[VALUE_BYTES], timeout[VALUE_BYTES], value[VALUE_BYTES], mend[256];
	const struct point p = {
		.name = "deferred interrupts",
		.cost = "one of the two settings is 0, so busy polling does not keep interrupts off",
		.mend = mend,
		.unit = "(set both only for socket.busy_poll)"};

	if (!read_of_nic(root, nic, "napi_defer_hard_irqs", count) ||
	    !read_of_nic(root, nic, "gro_flush_timeout", timeout))
		return 0;
	snprintf(value, sizeof(value), "%.15s: napi_defer_hard_irqs %.20s, gro_flush_timeout %.20s",
		 nic, count, timeout);
	snprintf(mend, sizeof(mend),
		 "cd /sys/class/net/%.15s && echo 2 > napi_defer_hard_irqs && "
		 "echo 200000 > gro_flush_timeout (or 0 to both)",
		 nic);
	return print(out, &p, value, (strcmp(count, "0") == 0) == (strcmp(timeout, "0") == 0));
}

/* Checks the interfaces that are up and have a device. Returns the number of findings. */
static int check_nics(struct output out, const char *root)
{
	char path[512], value[VALUE_BYTES];
	struct dirent **nics;
	int count, findings = 0;

	snprintf(path, sizeof(path), "%.490s/sys/class/net", root);
	count = scandir(path, &nics, NULL, alphasort);
	for (int i = 0; i < count; i++) {
		const char *nic = nics[i]->d_name;

		if (read_of_nic(root, nic, "device/uevent", value) &&
		    read_of_nic(root, nic, "operstate", value) && strcmp(value, "down") != 0) {
			findings += check_coalescing(out, nic);
			findings += check_deferral(out, root, nic);
		}
		free(nics[i]);
	}
	if (count >= 0)
		free((void *)nics);
	return findings;
}

int host_check(FILE *to, const char *root, bool json, bool findings_only)
{
	const struct output out = {to, json, findings_only};
	int findings = 0;
	char proc[512];

	snprintf(proc, sizeof(proc), "%.500s/proc", root);
	if (access(proc, R_OK | X_OK) != 0)
		return complain("--root %s: there is no %s to look at", root, proc);
	for (size_t i = 0; i < sizeof(points) / sizeof(points[0]); i++) {
		char value[VALUE_BYTES];

		if (find_value(root, &points[i], value))
			findings += print(out, &points[i], value, is_well(root, &points[i], value));
	}
	findings += check_nics(out, root);
	return findings > 0;
}
