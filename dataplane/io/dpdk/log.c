/* SPDX-License-Identifier: Apache-2.0 */
/* DPDK's log; see log.h. */
#include "dataplane/io/dpdk/log.h"

#include "base/atomics.h"

#include <dlfcn.h>
#include <rte_log.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define LINE_BYTES 512

static char first_log[256], last_log[256];
static bool has_unmapped;
static thread_local bool expects_refusal, is_in_virtual_device;
/* All accesses to these two are relaxed: each is a setting that orders nothing. */
static apus_dp_log_fn *_Atomic sink;
static _Atomic enum apus_dpdk_log_mode mode;

/* --- Apus's log ----------------------------------------------------------------------------------- */

void apus_dpdk_log_connect(apus_dp_log_fn *log)
{
	/* Relaxed: a setting. */
	if (log)
		atomic_store_explicit(&sink, log, memory_order_relaxed);
}

__attribute__((format(printf, 3, 4))) static void emit(enum apus_log_level level, bool is_limited,
						       const char *format, ...)
{
	/* Relaxed: a setting. */
	apus_dp_log_fn *log = atomic_load_explicit(&sink, memory_order_relaxed);
	char text[LINE_BYTES + 32];
	va_list arguments;

	if (!log)
		return;
	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	log(level, is_limited, text);
}

void apus_dpdk_log_warning(const char *text)
{
	emit(APUS_LOG_WARNING, false, "%s", text);
}

/* --- what DPDK says ------------------------------------------------------------------------------- */

void apus_dpdk_log_set_mode(enum apus_dpdk_log_mode new_mode)
{
	/* Relaxed: a setting. */
	atomic_store_explicit(&mode, new_mode, memory_order_relaxed);
}

/* Apus's log shows only warnings by default, so a line that the user has asked for is a warning too. */
static void forward(uint32_t dpdk_level, const char *line)
{
	static const char *const names[] = {
		[RTE_LOG_ERR] = "error", [RTE_LOG_WARNING] = "warning", [RTE_LOG_NOTICE] = "notice",
		[RTE_LOG_INFO] = "info", [RTE_LOG_DEBUG] = "debug",
	};
	/* Relaxed: a setting. */
	const enum apus_dpdk_log_mode now = atomic_load_explicit(&mode, memory_order_relaxed);
	const bool is_critical = dpdk_level < RTE_LOG_ERR;
	enum apus_log_level level = is_critical ? APUS_LOG_ERROR : APUS_LOG_WARNING;

	if (now == APUS_DPDK_LOG_SILENT || dpdk_level > RTE_LOG_DEBUG)
		return;
	if ((expects_refusal || is_in_virtual_device) && now != APUS_DPDK_LOG_ALL)
		level = APUS_LOG_INFO;
	emit(level, now != APUS_DPDK_LOG_ALL, "DPDK %s: %s",
	     is_critical ? "critical" : names[dpdk_level], line);
}

static void keep_line(const char *line)
{
	snprintf(last_log, sizeof(last_log), "%.255s", line);
	if (!first_log[0])
		memcpy(first_log, last_log, sizeof(first_log));
	if (!expects_refusal && strstr(line, "Cannot set up DMA remapping"))
		has_unmapped = true;
}

/* EAL makes a folder for the files of secondary processes, which Apus does without. A second user may not enter the
 * first one's folder. If `dpdk.eal` needs the files, a further line says that the folder is missing. */
static bool is_about_unused_folder(const char *line)
{
	return strstr(line, "EAL: Error creating '") || strstr(line, "No DPDK runtime directory");
}

/* One message may have several lines. */
static void take_lines(uint32_t dpdk_level, bool is_cause, const char *text, size_t bytes)
{
	for (size_t at = 0, length; at < bytes; at += length + 1) {
		const char *end = memchr(text + at, '\n', bytes - at);
		char line[LINE_BYTES];
		size_t shown;

		length = end ? (size_t)(end - text) - at : bytes - at;
		shown = length < sizeof(line) ? length : sizeof(line) - 1;
		while (shown > 0 && text[at + shown - 1] == ' ')
			shown--;
		if (shown == 0)
			continue;
		memcpy(line, text + at, shown);
		line[shown] = '\0';
		if (is_about_unused_folder(line))
			continue;
		if (is_cause)
			keep_line(line);
		forward(dpdk_level, line);
	}
}

/* DPDK flushes each message on the thread that logs it, and that thread knows the level. */
static ssize_t write_stream(void *, const char *text, size_t bytes)
{
	const uint32_t level = (uint32_t)rte_log_cur_msg_loglevel();

	take_lines(level, level <= RTE_LOG_ERR, text, bytes);
	return (ssize_t)bytes;
}

void apus_dpdk_log_catch(void)
{
	FILE *log = fopencookie(NULL, "w", (cookie_io_functions_t){.write = write_stream});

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
	const bool was_expecting = expects_refusal;

	/* These libraries also warn of what they work around, such as a missing bpffs. */
	expects_refusal = true;
	if (level == 0 && bytes > 0)
		take_lines(RTE_LOG_WARNING, true, text, strlen(text));
	expects_refusal = was_expecting;
	return bytes;
}

void apus_dpdk_quiet_begin(bool is_virtual)
{
	is_in_virtual_device = is_virtual;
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
	is_in_virtual_device = false;
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(noisy); i++)
		if (noisy[i].set)
			noisy[i].set(noisy[i].before);
}
