/* SPDX-License-Identifier: Apache-2.0 */
/* Starting DPDK's environment from inside a library: see eal.h. */
#include "dataplane/io/dpdk/eal.h"

#include "base/thread.h"
#include "dataplane/io/dpdk/kernel/privileges.h"
#include "dataplane/io/dpdk/kernel/trial.h"
#include "dataplane/io/dpdk/log.h"
#include "dataplane/io/dpdk/settings.h"

#include <apus/core.h>

#include <errno.h>
#include <pthread.h>
#include <rte_eal.h>
#include <rte_errno.h>
#include <rte_lcore.h>
#include <sched.h>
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
/* Memory that makes huge pages worth trying: a port's pools and DPDK's own tables. */
#define HUGE_MB 96

static bool started, was_tried, with_pci;
/* Why a start has failed; the device that our start has probed, until a port takes it. */
static char failure[600], probed[APUS_DPDK_DEVICE_BYTES];

struct start {
	int argc;
	char *argv[ARGUMENTS_MAX + 1];
	int result, error;
	bool needs_trial, is_fatal;
	enum apus_dpdk_log_mode log_mode;
};

/* --- arguments ------------------------------------------------------------------------------------ */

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

/* Also finds "--name=value" and "-m512". */
static bool has(const char *extra, const char *option)
{
	size_t length = strlen(option);

	for (const char *at = extra; (at = strstr(at, option)); at += length)
		if ((at == extra || at[-1] == ' ') && (length == 2 || strchr(" =", at[length])))
			return true;
	return false;
}

/* DPDK 25.11 refuses a repeated option, so the user's replaces ours. */
static void add_default(struct start *s, const char *extra, const char *option, const char *value)
{
	if (has(extra, option))
		return;
	add(s, option);
	if (value)
		add(s, value);
}

/* True for an option without a value that comes again in `rest`. */
static bool is_repeated_flag(const char *word, const char *rest)
{
	return rest && strncmp(word, "--", 2) == 0 && rest[strspn(rest, " ")] == '-' &&
	       has(rest, word);
}

/* extra is cut up in place. */
static void make_arguments(struct start *s, const struct apus_dpdk_eal_config *config, char *extra,
			   const char *cores)
{
	static char memory_mb[16]; /* EAL keeps pointers to its arguments */
	static char card[APUS_DPDK_DEVICE_BYTES + 16];
	unsigned more_mb = (config->pair_count - 1) * PAIR_MB + config->frames_mb,
		 ports = 1 + config->more_ports;
	bool huge = config->hugepages && !has(config->extra, "--no-huge") &&
		    apus_dpdk_can_take_huge_pages((size_t)ports * (HUGE_MB + more_mb) << 20);
	char *rest = extra, *word;

	add(s, "apus");
	if (huge) {
		add_default(s, extra, "--in-memory", NULL);
	} else {
		snprintf(memory_mb, sizeof(memory_mb), "%u",
			 ports * (MEMORY_MB + more_mb + config->user_count * USER_MB));
		add_default(s, extra, "--no-huge", NULL);
		add_default(s, extra, "--no-shconf", NULL);
		add_default(s, extra, "-m", memory_mb);
	}
	if (!has(extra, "--telemetry"))
		add_default(s, extra, "--no-telemetry", NULL);
	if (!has(extra, "-l") && !has(extra, "-c"))
		add_default(s, extra, "--lcores", cores);
	/* A card without an IOMMU needs physical addresses, which only huge pages keep. */
	if (!config->pci || !huge)
		add_default(s, extra, "--iova-mode", "va");
	/* This level would also cap one that the user gives to a single driver. */
	add_default(s, extra, "--log-level", "warning");
	s->log_mode = has(extra, "--log-level") ? APUS_DPDK_LOG_ALL : APUS_DPDK_LOG_LIMITED;
	if (config->pci) {
		add(s, "-a");
		snprintf(card, sizeof(card), "%s,%s", config->pci, config->pci_arguments);
		add(s, card);
	} else {
		add_default(s, extra, "--no-pci", NULL);
	}
	while ((word = strsep(&rest, " ")))
		if (*word && !is_repeated_flag(word, rest))
			add(s, word);
}

/* --- the start ------------------------------------------------------------------------------------ */

static void *init(void *arg)
{
	struct start *s = arg;

	s->result = rte_eal_init(s->argc, s->argv);
	s->error = rte_errno;
	return NULL;
}

static void clean_up(void *arg)
{
	const struct start *s = arg;

	if (s->result >= 0)
		rte_eal_cleanup();
}

/* Some arguments make EAL exit or panic, and they differ between versions. */
static void *start_thread(void *arg)
{
	struct start *s = arg;

	s->is_fatal = s->needs_trial && apus_dpdk_ends_process(init, clean_up, s);
	apus_dpdk_log_set_mode(s->log_mode); /* only now: the child has no log thread */
	return s->is_fatal ? NULL : init(s);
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
	const char *first_log = apus_dpdk_eal_first_log(), *last_log = apus_dpdk_eal_last_log();
	bool has_two = strcmp(first_log, last_log) != 0;

	if (error != EALREADY || !failure[0])
		snprintf(failure, sizeof(failure), "%s%s%s%s",
			 first_log[0] ? first_log : rte_strerror(error), has_two ? " (" : "",
			 has_two ? last_log : "", has_two ? ")" : "");
	snprintf(why, why_bytes, "DPDK does not start: %s", failure);
}

static int first_start(const struct apus_dpdk_eal_config *config, char *why, size_t why_bytes)
{
	struct start s = {.result = -1, .needs_trial = config->extra[0] != '\0'};
	char *extra = strdup(config->extra), *cores = malloc(CORES_BYTES);
	int rc = APUS_ENOMEM;

	if (!extra || !cores)
		goto free_texts;
	was_tried = true;
	apus_dpdk_log_catch();
	apus_dpdk_log_set_mode(APUS_DPDK_LOG_SILENT);
	apus_dpdk_eal_clear_log();
	core_list(cores, CORES_BYTES);
	make_arguments(&s, config, extra, cores);
	if (s.argc == ARGUMENTS_MAX) {
		snprintf(why, why_bytes, "dpdk.eal: more than %d arguments", ARGUMENTS_MAX);
		rc = APUS_EINVAL;
		goto free_texts;
	}
	rc = apus_thread_run("apus-dpdk", start_thread, &s) == 0 ? 0 : APUS_EIO;
	if (s.is_fatal) {
		snprintf(
			why, why_bytes,
			"dpdk.eal: DPDK would end the process on '%.100s'; remove --help, and unknown, repeated or conflicting options",
			config->extra);
		rc = APUS_EINVAL;
		goto free_texts;
	}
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

bool apus_dpdk_eal_is_ours(void)
{
	return kept[0];
}

bool apus_dpdk_eal_take_probed(const char *address)
{
	bool is_ours = strcmp(probed, address) == 0;

	if (is_ours)
		probed[0] = '\0';
	return is_ours;
}
