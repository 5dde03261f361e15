/* SPDX-License-Identifier: Apache-2.0 */
/* See privileges.h. */
#include "dataplane/io/dpdk/kernel/privileges.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define HUGE_PAGES "/sys/kernel/mm/hugepages/hugepages-"
/* The kernel's fixed inode number of the initial user namespace. */
#define INITIAL_USER_NAMESPACE 0xeffffffdU

static uint64_t effective_capabilities(void)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct data[2] = {0};
	struct stat space;
	uint64_t all;

	syscall(SYS_capget, &header, data);
	all = (uint64_t)data[1].effective << 32 | data[0].effective;
	/* A user namespace grants only the capabilities that concern its own network. */
	if (stat("/proc/self/ns/user", &space) == 0 && space.st_ino != INITIAL_USER_NAMESPACE)
		return all & (APUS_CAP(NET_RAW) | APUS_CAP(NET_ADMIN));
	return all & APUS_CAP(SYS_ADMIN) ? all | APUS_CAP(BPF) | APUS_CAP(PERFMON) : all;
}

static void add(const char *item, char *text, size_t text_bytes)
{
	const size_t used = strlen(text);

	snprintf(text + used, text_bytes - used, "%s%s", used ? ", " : "", item);
}

bool apus_dpdk_lacks(uint64_t capabilities, uint64_t locked_bytes, char *text_out,
		     size_t text_bytes)
{
	static const char *const names[] = {
		[CAP_NET_ADMIN] = "CAP_NET_ADMIN",
		[CAP_NET_RAW] = "CAP_NET_RAW",
		[CAP_SYS_ADMIN] = "CAP_SYS_ADMIN",
		[CAP_PERFMON] = "CAP_PERFMON",
		[CAP_BPF] = "CAP_BPF",
	};
	const uint64_t granted = effective_capabilities();
	struct rlimit limit;
	char memory[96];

	text_out[0] = '\0';
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (names[i] && (capabilities & ~granted) >> i & 1)
			add(names[i], text_out, text_bytes);
	if (!(granted & APUS_CAP(IPC_LOCK)) && getrlimit(RLIMIT_MEMLOCK, &limit) == 0 &&
	    limit.rlim_cur < locked_bytes) {
		snprintf(memory, sizeof(memory), "ulimit -l %llu (it is %llu) or CAP_IPC_LOCK",
			 (unsigned long long)locked_bytes / 1024,
			 (unsigned long long)limit.rlim_cur / 1024);
		add(memory, text_out, text_bytes);
	}
	return text_out[0] != '\0';
}

/* MAP_POPULATE stops silently at the first page that is refused. */
static bool can_map(size_t bytes, size_t page_bytes)
{
	const size_t length = (bytes + page_bytes - 1) / page_bytes * page_bytes;
	const int size = (int)((unsigned)__builtin_ctzl(page_bytes) << MAP_HUGE_SHIFT);
	char *pages = mmap(NULL, length, PROT_READ | PROT_WRITE,
			   MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE | MAP_HUGETLB | size, -1, 0);
	unsigned char is_present = 0;

	if (pages == MAP_FAILED)
		return false;
	mincore(pages + length - page_bytes, 1, &is_present);
	munmap(pages, length);
	return is_present & 1;
}

bool apus_dpdk_can_take_huge_pages(size_t bytes)
{
	bool can = false;
	glob_t sizes;

	if (glob(HUGE_PAGES "[1-9]*kB", 0, NULL, &sizes) != 0)
		return false;
	/* Backwards, 2 MiB comes before 1 GiB, which takes long to clear. */
	for (size_t i = sizes.gl_pathc; i-- > 0 && !can;)
		can = can_map(bytes,
			      1024 * strtoul(sizes.gl_pathv[i] + strlen(HUGE_PAGES), NULL, 10));
	globfree(&sizes);
	return can;
}
