/* SPDX-License-Identifier: Apache-2.0 */
/* Starting DPDK's environment from inside a library: see eal.h. */
#include "dataplane/io/dpdk/eal.h"

#include "base/thread.h"
#include "base/atomics.h"
#include "dataplane/io/dpdk/settings.h"

#include <apus/core.h>

#include <dlfcn.h>
#include <errno.h>
#include <glob.h>
#include <pthread.h>
#include <rte_eal.h>
#include <rte_errno.h>
#include <rte_lcore.h>
#include <rte_log.h>
#include <sched.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ARGUMENTS_MAX 64
#define CORES_BYTES   4096
/* Memory taken at once without huge pages, where DPDK cannot take more later. */
#define MEMORY_MB 128
/* More for each further queue pair: its buffers, and those that its worker stages. */
#define PAIR_MB 48
/* And for each queue that is announced: what it stages and holds, in the longest frames. */
#define USER_MB 6
/* Free pages of 2 MiB that make huge pages worth trying: a port's pools and DPDK's own tables. */
#define HUGE_PAGES_MIN 48
#define HUGE_PAGES     "/sys/kernel/mm/hugepages/hugepages-"

static bool started, was_tried, with_pci, has_unmapped, expects_refusal;
static char first_log[256], last_log[256];
/* Why a start has failed; the device that our start has probed, until a port takes it. */
static char failure[600], probed[APUS_DPDK_DEVICE_BYTES];

struct start {
	int argc;
	char *argv[ARGUMENTS_MAX + 1];
	int result, error;
};

/* --- what DPDK says ------------------------------------------------------------------------------- */

static ssize_t keep_line(void *cookie, const char *text, size_t bytes)
{
	size_t length = bytes;

	(void)cookie;
	while (length > 0 && (text[length - 1] == '\n' || text[length - 1] == ' '))
		length--;
	if (length > 0)
		snprintf(last_log, sizeof(last_log), "%.*s", (int)(length < 255 ? length : 255),
			 text);
	if (!first_log[0])
		memcpy(first_log, last_log, sizeof(first_log));
	if (!expects_refusal && strstr(last_log, "Cannot set up DMA remapping"))
		has_unmapped = true;
	return (ssize_t)bytes;
}

static void catch_log(void)
{
	FILE *log = fopencookie(NULL, "w", (cookie_io_functions_t){.write = keep_line});

	if (!log)
		return;
	setvbuf(log, NULL, _IOLBF, 1024);
	rte_openlog_stream(log);
}

const char *apus_dpdk_eal_last_log(void)
{
	return last_log;
}

const char *apus_dpdk_eal_first_log(void)
{
	return first_log;
}

void apus_dpdk_eal_clear_log(void)
{
	first_log[0] = last_log[0] = '\0';
}

bool apus_dpdk_eal_has_unmapped(void)
{
	return has_unmapped;
}

void apus_dpdk_eal_forget_unmapped(void)
{
	has_unmapped = false;
}

void apus_dpdk_eal_expect_refusal(bool expects)
{
	expects_refusal = expects;
}

/* --- what the driver's libraries say -------------------------------------------------------------- */

/* libxdp.h and libbpf.h are not needed to build: `level` is an enum of either, 0 a warning. */
typedef int (*print_fn)(int level, const char *format, va_list args);
typedef print_fn (*set_print_fn)(print_fn);

static struct {
	const char *file, *setter;
	print_fn before;
	set_print_fn set; /* NULL: not loaded */
} noisy[] = {{"libxdp.so.1", "libxdp_set_print", NULL, NULL},
	     {"libbpf.so.1", "libbpf_set_print", NULL, NULL},
	     {"libbpf.so.0", "libbpf_set_print", NULL, NULL}};

__attribute__((format(printf, 2, 0))) static int keep_warning(int level, const char *format,
							      va_list args)
{
	char text[sizeof(last_log)];
	int bytes = vsnprintf(text, sizeof(text), format, args);

	if (level == 0 && bytes > 0)
		keep_line(NULL, text, strlen(text));
	return bytes;
}

void apus_dpdk_quiet_begin(void)
{
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(noisy); i++) {
		/* Drivers are loaded by EAL, where these are not global: looked for, never loaded. */
		void *library = dlopen(noisy[i].file, RTLD_LAZY | RTLD_NOLOAD);

		noisy[i].set = library ? (set_print_fn)dlsym(library, noisy[i].setter) : NULL;
		if (noisy[i].set)
			noisy[i].before = noisy[i].set(keep_warning);
		if (library)
			dlclose(library);
	}
}

void apus_dpdk_quiet_end(void)
{
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(noisy); i++)
		if (noisy[i].set)
			noisy[i].set(noisy[i].before);
}

/* --- arguments ------------------------------------------------------------------------------------ */

/* Free huge pages of every size, in units of 2 MiB. */
static unsigned long free_huge_pages(void)
{
	unsigned long kib = 0;
	glob_t sizes;

	if (glob(HUGE_PAGES "*kB/free_hugepages", 0, NULL, &sizes) != 0)
		return 0;
	for (size_t i = 0; i < sizes.gl_pathc; i++) {
		FILE *file = fopen(sizes.gl_pathv[i], "re");
		char count[32];

		if (file && fgets(count, sizeof(count), file))
			kib += strtoul(count, NULL, 10) *
			       strtoul(sizes.gl_pathv[i] + strlen(HUGE_PAGES), NULL, 10);
		if (file)
			fclose(file);
	}
	globfree(&sizes);
	return kib / 2048;
}

/* "0@(0,1)": one lcore that may run wherever the caller may, so that nothing is pinned. */
static void core_list(char *out, size_t bytes)
{
	size_t used = (size_t)snprintf(out, bytes, "0@(");
	const char *comma = "";
	cpu_set_t set;

	CPU_ZERO(&set);
	sched_getaffinity(0, sizeof(set), &set);
	for (int i = 0; i < CPU_SETSIZE && used + 8 < bytes; i++) {
		if (!CPU_ISSET(i, &set))
			continue;
		used += (size_t)snprintf(out + used, bytes - used, "%s%d", comma, i);
		comma = ",";
	}
	snprintf(out + used, bytes - used, ")");
}

static void add(struct start *s, const char *word)
{
	if (s->argc < ARGUMENTS_MAX)
		s->argv[s->argc++] = (char *)(uintptr_t)word;
}

static bool has(const char *extra, const char *word)
{
	size_t length = strlen(word);

	for (const char *at = extra; (at = strstr(at, word)); at += length)
		if ((at == extra || at[-1] == ' ') && (at[length] == ' ' || at[length] == '\0'))
			return true;
	return false;
}

/* extra is cut up in place. */
static void make_arguments(struct start *s, const struct apus_dpdk_eal_config *config, char *extra,
			   const char *cores)
{
	static char memory_mb[16]; /* EAL keeps pointers to its arguments */
	static char card[APUS_DPDK_DEVICE_BYTES + 16];
	unsigned more_mb = (config->pair_count - 1) * PAIR_MB;
	bool huge = config->hugepages && !has(config->extra, "--no-huge") &&
		    free_huge_pages() >= HUGE_PAGES_MIN + more_mb / 2;
	char *rest = extra, *word;

	add(s, "apus");
	if (huge) {
		add(s, "--in-memory");
	} else {
		if (!has(config->extra, "--no-huge"))
			add(s, "--no-huge");
		add(s, "--no-shconf");
		if (!has(config->extra, "-m")) {
			add(s, "-m");
			snprintf(memory_mb, sizeof(memory_mb), "%u",
				 MEMORY_MB + more_mb + config->user_count * USER_MB);
			add(s, memory_mb);
		}
	}
	add(s, "--no-telemetry");
	add(s, "--lcores");
	add(s, cores);
	/* A card without an IOMMU needs physical addresses, which only huge pages keep. */
	if (!config->pci || !huge)
		add(s, "--iova-mode=va");
	add(s, "--log-level=error");
	if (config->pci) {
		add(s, "-a");
		snprintf(card, sizeof(card), "%s,%s", config->pci, config->pci_arguments);
		add(s, card);
	} else {
		add(s, "--no-pci");
	}
	while ((word = strsep(&rest, " ")))
		if (*word)
			add(s, word);
}

/* --- the start ------------------------------------------------------------------------------------ */

static void *start_thread(void *arg)
{
	struct start *s = arg;

	s->result = rte_eal_init(s->argc, s->argv);
	s->error = rte_errno;
	return NULL;
}

/* Threads that EAL starts inherit the mask: no signal of the application is ever handled there. */
static int run(struct start *s)
{
	pthread_t thread;
	int rc = apus_thread_start("apus-dpdk", APUS_ANY_CORE, 0, start_thread, s, &thread);

	if (rc == 0)
		pthread_join(thread, NULL);
	return rc;
}

static int result_of(int error)
{
	switch (error) {
	case EACCES:
	case EPERM: return APUS_EPERM;
	case ENOMEM: return APUS_ENOMEM;
	case EINVAL:
	case ENOEXEC: return APUS_EINVAL;
	default: return APUS_EIO;
	}
}

/* What EAL points to; it starts once. Volatile, or nobody would store what nobody reads. */
static char *volatile kept[2];

/* EAL logs the cause first, and the step that failed last. After most failures it cannot start again,
 * and then says only that it has been started before. */
static void explain_failure(int error, char *why, size_t why_bytes)
{
	bool has_two = strcmp(first_log, last_log) != 0;

	if (error != EALREADY || !failure[0])
		snprintf(failure, sizeof(failure), "%s%s%s%s",
			 first_log[0] ? first_log : rte_strerror(error), has_two ? " (" : "",
			 has_two ? last_log : "", has_two ? ")" : "");
	snprintf(why, why_bytes, "DPDK does not start: %s", failure);
}

static int first_start(const struct apus_dpdk_eal_config *config, char *why, size_t why_bytes)
{
	struct start s = {.result = -1};
	char *extra = strdup(config->extra), *cores = malloc(CORES_BYTES);
	int rc = APUS_ENOMEM;

	if (!extra || !cores)
		goto free_texts;
	was_tried = true;
	catch_log();
	apus_dpdk_eal_clear_log();
	core_list(cores, CORES_BYTES);
	make_arguments(&s, config, extra, cores);
	if (s.argc == ARGUMENTS_MAX) {
		snprintf(why, why_bytes, "dpdk.eal: more than %d arguments", ARGUMENTS_MAX);
		rc = APUS_EINVAL;
		goto free_texts;
	}
	rc = run(&s) == 0 ? 0 : APUS_EIO;
	if (rc == 0 && s.result < 0)
		rc = result_of(s.error);
	if (rc != 0)
		explain_failure(s.error, why, why_bytes);
	/* EAL keeps pointers into its arguments, for as long as the process runs. */
	if (rc == 0) {
		kept[0] = extra;
		kept[1] = cores;
		snprintf(probed, sizeof(probed), "%s", config->pci ? config->pci : "");
		return 0;
	}
free_texts:
	free(extra);
	free(cores);
	return rc;
}

int apus_dpdk_eal_start(const struct apus_dpdk_eal_config *config, char *why, size_t why_bytes)
{
	int rc;

	if (!started) {
		/* EAL counts the cores first. If it has, and not for us, it is the application's. */
		rc = was_tried || rte_lcore_count() == 0 ? first_start(config, why, why_bytes) : 0;
		if (rc != 0)
			return rc;
		started = true;
		with_pci = rte_eal_has_pci() != 0;
	}
	if (!config->pci || with_pci)
		return 0;
	snprintf(why, why_bytes, "this process runs DPDK without PCI: open %s before other ports",
		 config->pci);
	return APUS_ENOTSUP;
}

bool apus_dpdk_eal_take_probed(const char *address)
{
	bool is_ours = strcmp(probed, address) == 0;

	if (is_ours)
		probed[0] = '\0';
	return is_ours;
}
