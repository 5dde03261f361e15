/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The log queue and the log thread; see log.h.
 *
 * Producers claim a slot of a ring with one compare-exchange and never wait. The consumer is the
 * thread that holds `delivery_lock`: the log thread, or a caller of apus_log_flush(). Only the
 * calls of <apus/log.h> take that lock, so a handler that blocks holds up nothing else.
 */
#include "base/log.h"

#include "base/shared/cancel.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/thread.h"

#include <errno.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SLOT_COUNT 64
/* How long the last release waits for a handler that may be waiting for the releasing thread. */
#define JOIN_SECONDS 1

struct slot {
	/* 2n: free for lap n of the ring; 2n + 1: holds the message of lap n. */
	_Atomic uint64_t state;
	struct apus_log_site *site;
	enum apus_log_level level;
	struct apus_message message;
};

static struct slot slots[SLOT_COUNT];
static _Atomic uint64_t tail;
static sem_t doorbell;
/* Sites that have ever suppressed a message. The list only grows. */
static struct apus_log_site *_Atomic sites;

/* All accesses to these four are relaxed: each is a setting that orders nothing. */
static _Atomic bool has_handler;
static _Atomic int level_max = APUS_LOG_WARNING;
static _Atomic uint32_t rate_count = 10;
static _Atomic int64_t rate_period_ns = 10 * APUS_NS_PER_SEC;

static pthread_mutex_t delivery_lock = PTHREAD_MUTEX_INITIALIZER;
static thread_local bool is_delivering;
static uint64_t head;
static apus_log_fn *handler;
static void *handler_user;

static pthread_mutex_t thread_lock = PTHREAD_MUTEX_INITIALIZER;
static uint32_t user_count;
static pthread_t thread; /* valid while user_count > 0 */

static bool is_wanted(enum apus_log_level level)
{
	/* Relaxed: a setting. */
	return (int)level <= atomic_load_explicit(&level_max, memory_order_relaxed);
}

/* --- producers --------------------------------------------------------------------------------- */

/* All accesses are relaxed: threads that race at the end of a period pass a few messages more. */
static bool is_within_rate(struct apus_log_site *site)
{
	struct apus_mono now = apus_mono_now();

	if (now.ns >= atomic_load_explicit(&site->period_end_ns, memory_order_relaxed)) {
		int64_t period_ns = atomic_load_explicit(&rate_period_ns, memory_order_relaxed);

		atomic_store_explicit(&site->period_end_ns, apus_mono_add(now, period_ns).ns,
				      memory_order_relaxed);
		atomic_store_explicit(&site->count, 0, memory_order_relaxed);
	}
	return atomic_fetch_add_explicit(&site->count, 1, memory_order_relaxed) <
	       atomic_load_explicit(&rate_count, memory_order_relaxed);
}

static void suppress(struct apus_log_site *site, enum apus_log_level level, const char *format)
{
	/* Relaxed: the exchange only elects one thread. */
	bool is_new = !atomic_exchange_explicit(&site->is_listed, true, memory_order_relaxed);

	if (is_new) {
		site->level = level;
		site->format = format;
		/* Release: pairs with the acquire in report_suppressed(), which reads the fields. */
		while (!atomic_compare_exchange_weak_explicit(
			&sites, &site->next, site, memory_order_release, memory_order_relaxed))
			;
	}
	/* Relaxed: the semaphore orders the count before the log thread reads it. */
	if (atomic_fetch_add_explicit(&site->suppressed, 1, memory_order_relaxed) == 0 || is_new)
		sem_post(&doorbell);
}

/* Returns a free slot and the state that marks it as filled, or NULL if the ring is full. */
static struct slot *claim(uint64_t *filled_out)
{
	/* Relaxed, here and below: `tail` only hands out positions; `state` orders the contents. */
	uint64_t position = atomic_load_explicit(&tail, memory_order_relaxed);

	for (;;) {
		struct slot *slot = &slots[position % SLOT_COUNT];
		uint64_t vacant = position / SLOT_COUNT * 2;

		/* Acquire: pairs with the release in deliver_queued(), which has read the slot. */
		if (atomic_load_explicit(&slot->state, memory_order_acquire) < vacant)
			return NULL;
		if (atomic_compare_exchange_weak_explicit(&tail, &position, position + 1,
							  memory_order_relaxed,
							  memory_order_relaxed)) {
			*filled_out = vacant + 1;
			return slot;
		}
	}
}

/* Waits for up to 0.1 s, unless an earlier wait has shown that the handler is stuck. */
static struct slot *claim_patiently(const struct apus_log_site *site, uint64_t *filled_out)
{
	APUS_DEFER_CANCEL;
	/* Relaxed: the count only shortens the wait. */
	int tries = atomic_load_explicit(&site->suppressed, memory_order_relaxed) ? 0 : 100;
	struct slot *slot;

	while (!(slot = claim(filled_out)) && tries-- > 0)
		nanosleep(&(struct timespec){0, APUS_NS_PER_MS}, NULL);
	return slot;
}

void apus_log_at(struct apus_log_site *site, enum apus_log_level level, const char *format, ...)
{
	struct slot *slot;
	va_list arguments;
	uint64_t filled;

	if (!is_wanted(level))
		return;
	if (site->keeps_all)
		slot = claim_patiently(site, &filled);
	else
		slot = is_within_rate(site) ? claim(&filled) : NULL;
	if (!slot) {
		suppress(site, level, format);
		return;
	}
	slot->site = site;
	slot->level = level;
	va_start(arguments, format);
	apus_message_capture(&slot->message, format, arguments);
	va_end(arguments);
	/* Release: pairs with the acquire in deliver_queued(), which reads the message. */
	atomic_store_explicit(&slot->state, filled, memory_order_release);
	sem_post(&doorbell);
}

void apus_log_failure(int result, const char *what)
{
	static struct apus_log_site by_result[32];
	const int count = sizeof(by_result) / sizeof(by_result[0]);

	apus_log_at(&by_result[result < 0 && result > -count ? -result : 0], APUS_LOG_WARNING,
		    "%s%s%s", what ? what : "", result < 0 ? ": " : "",
		    result < 0 ? apus_last_error(result) : "");
}

void apus_warn_at_exit(const char *format, ...)
{
	char text[APUS_MESSAGE_TEXT_BYTES] = "apus: warning: ";
	size_t length = strlen(text);
	struct apus_message message;
	va_list arguments;

	if (!is_wanted(APUS_LOG_WARNING))
		return;
	va_start(arguments, format);
	apus_message_capture(&message, format, arguments);
	va_end(arguments);
	apus_message_format(&message, text + length, sizeof(text) - length);
	length = strlen(text);
	text[length++] = '\n';
	while (write(STDERR_FILENO, text, length) < 0 && errno == EINTR)
		continue;
}

/* --- the consumer ------------------------------------------------------------------------------ */

static void emit(enum apus_log_level level, const char *text)
{
	static const char *const names[] = {"", "error", "warning", "info", "debug"};

	if (!is_wanted(level))
		return;
	if (handler)
		handler(handler_user, level, text);
	else
		fprintf(stderr, "apus: %s: %s\n", names[level], text);
}

/* Delivers at most one lap of the ring, so that busy producers cannot keep the caller here. */
static void deliver_queued(void)
{
	for (uint32_t i = 0; i < SLOT_COUNT; i++) {
		struct slot *slot = &slots[head % SLOT_COUNT];
		uint64_t filled = head / SLOT_COUNT * 2 + 1;
		char text[APUS_MESSAGE_TEXT_BYTES];
		enum apus_log_level level;

		/* Acquire: pairs with the release in apus_log_at(). */
		if (atomic_load_explicit(&slot->state, memory_order_acquire) != filled)
			return;
		level = slot->level;
		apus_message_format(&slot->message, text, sizeof(text));
		apus_message_format(&slot->message, slot->site->example,
				    sizeof(slot->site->example));
		/* Release: pairs with the acquire in claim(). */
		atomic_store_explicit(&slot->state, filled + 1, memory_order_release);
		head++;
		emit(level, text);
	}
}

/* Reports the sites whose period has ended by `now_ns`. Returns when the next report is due. */
static int64_t report_suppressed(int64_t now_ns)
{
	/* Acquire: pairs with the release in suppress(). */
	struct apus_log_site *site = atomic_load_explicit(&sites, memory_order_acquire);
	int64_t due_ns = INT64_MAX;

	for (; site; site = site->next) {
		/* Relaxed, all three: a count that is missed here is reported next time. */
		int64_t end_ns = atomic_load_explicit(&site->period_end_ns, memory_order_relaxed);
		char text[APUS_MESSAGE_TEXT_BYTES];

		if (atomic_load_explicit(&site->suppressed, memory_order_relaxed) == 0)
			continue;
		if (end_ns > now_ns) {
			due_ns = end_ns < due_ns ? end_ns : due_ns;
			continue;
		}
		snprintf(text, sizeof(text), "suppressed %u more messages like: %s",
			 atomic_exchange_explicit(&site->suppressed, 0, memory_order_relaxed),
			 site->example[0] ? site->example : site->format);
		emit(site->level, text);
	}
	return due_ns;
}

static int64_t deliver(int64_t now_ns)
{
	APUS_DEFER_CANCEL;
	int64_t due_ns;

	pthread_mutex_lock(&delivery_lock);
	is_delivering = true;
	deliver_queued();
	due_ns = report_suppressed(now_ns);
	is_delivering = false;
	pthread_mutex_unlock(&delivery_lock);
	return due_ns;
}

void apus_log_flush(void)
{
	if (!is_delivering)
		deliver(INT64_MAX);
}

void apus_log_flush_to_stderr(void)
{
	/* Relaxed: a setting. */
	if (!atomic_load_explicit(&has_handler, memory_order_relaxed))
		apus_log_flush();
}

int apus_set_log_handler(apus_log_fn *new_handler, void *user, enum apus_log_level level)
{
	if ((unsigned)level > APUS_LOG_DEBUG)
		return apus_fail(APUS_EINVAL, "%d is not a log level", (int)level);
	if (!is_delivering)
		pthread_mutex_lock(&delivery_lock);
	handler = new_handler;
	handler_user = user;
	/* Relaxed, both: settings. */
	atomic_store_explicit(&has_handler, new_handler != NULL, memory_order_relaxed);
	atomic_store_explicit(&level_max, (int)level, memory_order_relaxed);
	if (!is_delivering)
		pthread_mutex_unlock(&delivery_lock);
	return 0;
}

int apus_set_log_rate(uint32_t count, int64_t period_ns)
{
	if (count == 0 || period_ns <= 0)
		return apus_fail(APUS_EINVAL, "the log rate needs a positive count and period");
	/* Relaxed: settings. */
	atomic_store_explicit(&rate_count, count, memory_order_relaxed);
	atomic_store_explicit(&rate_period_ns, period_ns, memory_order_relaxed);
	return 0;
}

/* --- the log thread ---------------------------------------------------------------------------- */

static bool is_current_thread(void)
{
	bool is_current;

	pthread_mutex_lock(&thread_lock);
	is_current = user_count > 0 && pthread_equal(thread, pthread_self());
	pthread_mutex_unlock(&thread_lock);
	return is_current;
}

static void *log_main(void *)
{
	while (is_current_thread()) {
		int64_t due_ns = deliver(apus_mono_now().ns);
		struct timespec due = {due_ns / APUS_NS_PER_SEC, due_ns % APUS_NS_PER_SEC};

		if (due_ns == INT64_MAX)
			sem_wait(&doorbell);
		else
			sem_clockwait(&doorbell, CLOCK_MONOTONIC, &due);
	}
	deliver(INT64_MAX);
	return NULL;
}

int apus_log_acquire(void)
{
	int error = 0;

	pthread_mutex_lock(&thread_lock);
	if (user_count == 0)
		error = apus_thread_start("apus-log", APUS_ANY_CORE, 0, log_main, NULL, &thread);
	user_count += error == 0;
	pthread_mutex_unlock(&thread_lock);
	return error;
}

void apus_log_release(void)
{
	struct timespec limit;
	pthread_t ending;
	bool is_last;

	pthread_mutex_lock(&thread_lock);
	is_last = --user_count == 0;
	ending = thread;
	/* Under the lock, so that a successor cannot start and take the wake-up. */
	if (is_last)
		sem_post(&doorbell);
	pthread_mutex_unlock(&thread_lock);
	if (!is_last)
		return;
	clock_gettime(CLOCK_REALTIME, &limit);
	limit.tv_sec += JOIN_SECONDS;
	if (is_delivering || pthread_timedjoin_np(ending, NULL, &limit) != 0)
		pthread_detach(ending);
}

/* The child of a fork() has no log thread, and the queued messages are the parent's to deliver. */
static void reset_in_child(void)
{
	/* Relaxed, all: the child has one thread. */
	uint64_t end = atomic_load_explicit(&tail, memory_order_relaxed);

	for (; head < end; head++)
		atomic_store_explicit(&slots[head % SLOT_COUNT].state, head / SLOT_COUNT * 2 + 2,
				      memory_order_relaxed);
	for (struct apus_log_site *site = atomic_load_explicit(&sites, memory_order_relaxed); site;
	     site = site->next)
		atomic_store_explicit(&site->suppressed, 0, memory_order_relaxed);
	if (!is_delivering)
		pthread_mutex_init(&delivery_lock, NULL);
	pthread_mutex_init(&thread_lock, NULL);
	sem_init(&doorbell, 0, 0);
	user_count = 0;
}

__attribute__((constructor)) static void log_init(void)
{
	sem_init(&doorbell, 0, 0);
	pthread_atfork(NULL, NULL, reset_in_child);
}

/* A program that exits without destroying its participant still gets its warnings on stderr. The
 * state of an application's handler may be gone by now, so that handler is not called. */
__attribute__((destructor(102))) static void log_fini(void)
{
	if (pthread_mutex_trylock(&delivery_lock) != 0)
		return;
	if (!handler) {
		deliver_queued();
		report_suppressed(INT64_MAX);
	}
	pthread_mutex_unlock(&delivery_lock);
}
