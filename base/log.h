/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Logging from inside the library.
 *
 *	apus_log(APUS_LOG_INFO, "interface %s came up", name);
 *	apus_warn_once(&reader->warned_size, "reader \"%s\": dropped a sample of %u bytes; ...", ...);
 *
 * Any thread may log under any lock, also on the data path. The call copies its arguments into a
 * bounded queue (base/message.h says which formats work) and wakes the log thread. It does not
 * allocate, format or block. Each place in the source has its own rate limit. A message that finds
 * the limit reached or the queue full is counted, and the count is logged.
 *
 * The DPDK plug-in has its own copy of base/, without a log thread. It logs through
 * apus_dp_port_config.log instead.
 */
#ifndef APUS_BASE_LOG_H
#define APUS_BASE_LOG_H

#include <apus/log.h>

#include "base/message.h"

#include <stdatomic.h>

/** The rate limit of one place in the source. Static storage. Only `keeps_all` is for callers. */
struct apus_log_site {
	_Atomic int64_t period_end_ns;
	_Atomic uint32_t count;      /* messages in this period */
	_Atomic uint32_t suppressed; /* messages that are neither queued nor reported yet */
	_Atomic bool is_listed;
	/* Written once, by the thread that puts the site on the list. */
	struct apus_log_site *next;
	enum apus_log_level level;
	const char *format;
	char example[120]; /* the start of its last message; under the delivery lock */
	/* Constant. Such a site has no rate limit, and waits briefly for room, so it holds no lock. */
	bool keeps_all;
};

/** Queues a message. Use apus_log(). */
__attribute__((cold, format(printf, 3, 4))) void
apus_log_at(struct apus_log_site *site, enum apus_log_level level, const char *format, ...);

#define apus_log(level, ...)                                 \
	do {                                                 \
		static struct apus_log_site log_site_;       \
		apus_log_at(&log_site_, level, __VA_ARGS__); \
	} while (0)

#define apus_warn(...) apus_log(APUS_LOG_WARNING, __VA_ARGS__)

/** Warns unless the bool `*warned` is set, and sets it. The caller's lock protects the flag. */
#define apus_warn_once(warned, ...)             \
	do {                                    \
		if (!*(warned)) {               \
			*(warned) = true;       \
			apus_warn(__VA_ARGS__); \
		}                               \
	} while (0)

/** Writes a warning to stderr at once, without a lock. A handler's state may be gone during exit(). */
__attribute__((cold, format(printf, 1, 2))) void apus_warn_at_exit(const char *format, ...);

/** Delivers the queued messages now, in case the process ends next. It does nothing if the application has a handler,
 *  which might need a lock that the caller holds. */
void apus_log_flush_to_stderr(void);

/** Keeps the log thread running until the matching release. Returns 0 or an errno value. */
int apus_log_acquire(void);
/** The last release delivers what is queued and ends the thread. Call it with no lock held. */
void apus_log_release(void);

#endif
