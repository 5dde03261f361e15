/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Log messages, and the cause of a failed call as a sentence.
 *
 * By default Apus writes errors and warnings to stderr. The thread that meets an event only queues
 * it. One log thread for the whole process, which runs while a participant exists, formats the
 * message and calls the handler. A slow handler therefore delays no sample and no discovery.
 */
#ifndef APUS_LOG_H
#define APUS_LOG_H

#include <apus/core.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Severity of a message. A handler receives its own level and all lower numbers. */
enum apus_log_level {
	APUS_LOG_OFF = 0,     /**< no message has this level */
	APUS_LOG_ERROR = 1,   /**< a part of Apus has stopped working */
	APUS_LOG_WARNING = 2, /**< data was dropped, a match refused, or a slower route taken */
	APUS_LOG_INFO = 3,    /**< a normal event that an operator may want to see */
	APUS_LOG_DEBUG = 4,   /**< details for finding faults */
};

/**
 * Receives one message: a line without a line end or other control characters, valid until the
 * handler returns. Calls never overlap. No participant, worker or endpoint is locked, so the
 * handler may block and may call any function of Apus.
 */
typedef void apus_log_fn(void *user, enum apus_log_level level, const char *message);

/**
 * Sets the handler of the process and the most verbose level that it receives. A NULL handler
 * writes to stderr. The default is (NULL, NULL, APUS_LOG_WARNING).
 *
 * Any thread, also a handler. Waits for a handler that runs on another thread, so the old `user`
 * may be freed afterwards. Does not allocate. Returns 0, or APUS_EINVAL for an unknown level.
 */
APUS_API int apus_set_log_handler(apus_log_fn *handler, void *user, enum apus_log_level level);

/**
 * Limits each kind of message to `count` in `period_ns`; the default is 10 in 10 s. Apus counts
 * the messages beyond the limit and reports their number when the period ends.
 *
 * Any thread; does not block or allocate. Returns 0, or APUS_EINVAL unless both are positive.
 */
APUS_API int apus_set_log_rate(uint32_t count, int64_t period_ns);

/**
 * Passes all queued messages to the handler, on the calling thread. Destroying the last
 * participant also delivers them. Any thread; waits for a running handler; does nothing inside one.
 */
APUS_API void apus_log_flush(void);

/**
 * Returns why the calling thread's last failed call returned `result`, for example
 * `writer "Quotes": max_instances (256) reached; raise it in the QoS or set history.instances`.
 * Where Apus knows no more than the code, as for APUS_EAGAIN, the text describes the code. The
 * pure functions of <apus/type.h>, <apus/qos.h> and <apus/predicate.h> record no cause: use
 * apus_strerror() after those.
 *
 * Call it straight after the failure. Never NULL. The text belongs to the calling thread and is
 * valid until that thread calls this function again. Does not block.
 */
APUS_API const char *apus_last_error(int result);

/**
 * For a language binding whose callers can overlook a result. Logs the warning "`what`: cause", with
 * the cause from apus_last_error(), or only `what` unless `result` is negative. Each result has its
 * own rate limit. Any thread; does not block or allocate.
 */
APUS_API void apus_log_failure(int result, const char *what);

#ifdef __cplusplus
}
#endif

#endif
