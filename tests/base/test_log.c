/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: every message is delivered or counted, off the thread that logs it; the cause of a failure
 * belongs to its thread; library threads block signals.
 * Method: a handler that records what it receives, and that a test can hold up.
 */
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/thread.h"

#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static struct {
	unsigned long delivered, suppressed;
	char text[APUS_MESSAGE_TEXT_BYTES];
	pthread_t thread;
	bool holds;
	sem_t called, resume;
} seen;

static void record(void *, enum apus_log_level, const char *message)
{
	if (strncmp(message, "suppressed ", 11) == 0)
		seen.suppressed += strtoul(message + 11, NULL, 10);
	else
		seen.delivered++;
	snprintf(seen.text, sizeof(seen.text), "%s", message);
	seen.thread = pthread_self();
	sem_post(&seen.called);
	if (seen.holds)
		sem_wait(&seen.resume);
	seen.holds = false;
}

static int set_up(void **)
{
	memset(&seen, 0, sizeof(seen));
	sem_init(&seen.called, 0, 0);
	sem_init(&seen.resume, 0, 0);
	return apus_set_log_handler(record, NULL, APUS_LOG_WARNING) ||
	       apus_set_log_rate(10, 3600 * APUS_NS_PER_SEC);
}

static void test_formats_as_printf_does(void **)
{
	char name[] = "Quotes", expected[200], *huge = calloc(1, 5000);

#define EXAMPLE                                                                                 \
	"%s %d %u %lld %zu %04x %c %.2f %.3s %.*s 100%%", name, -1, 4000000000U, -5000000000LL, \
		(size_t)7, 0xabU, 'z', 1.5, "abcdef", 2, "xyz"
	snprintf(expected, sizeof(expected), EXAMPLE);
	apus_warn(EXAMPLE);
	name[0] = 0;
	apus_log_flush();
	assert_string_equal(seen.text, expected);

	apus_warn("topic %s", "a\nb\x1b[0m");
	apus_log_flush();
	assert_string_equal(seen.text, "topic a\\x0ab\\x1b[0m");

	memset(huge, 'x', 4999);
	apus_warn("%s %s limit %d", huge, huge, 256);
	apus_log_flush();
	assert_non_null(strstr(seen.text, "x limit 256"));
	free(huge);
}

static void test_levels_and_once(void **)
{
	bool warned = false;

	apus_log(APUS_LOG_INFO, "not wanted");
	for (int i = 0; i < 3; i++)
		apus_warn_once(&warned, "number %d", i);
	apus_log_flush();
	assert_int_equal(seen.delivered, 1);
	assert_string_equal(seen.text, "number 0");
	assert_int_equal(apus_set_log_handler(record, NULL, APUS_LOG_OFF), 0);
	apus_log(APUS_LOG_ERROR, "not wanted");
	apus_log_flush();
	assert_int_equal(seen.delivered, 1);
	assert_int_equal(apus_set_log_handler(record, NULL, 9), APUS_EINVAL);
}

static void test_rate_limit_is_for_each_site(void **)
{
	for (int i = 0; i < 1000; i++)
		apus_warn("flood %d", i);
	apus_warn("another kind");
	apus_log_flush();
	assert_int_equal(seen.delivered, 11);
	assert_string_equal(seen.text, "suppressed 990 more messages like: flood 9");
}

static void *flood(void *unused)
{
	for (int i = 0; i < 5000; i++)
		apus_warn("flood %d", i);
	return unused;
}

static void test_blocked_handler_blocks_no_producer(void **)
{
	pthread_t threads[3];

	assert_int_equal(apus_set_log_rate(UINT32_MAX, 1), 0);
	seen.holds = true;
	assert_int_equal(apus_log_acquire(), 0);
	apus_warn("first");
	sem_wait(&seen.called);
	assert_false(pthread_equal(seen.thread, pthread_self()));
	flood(NULL);
	sem_post(&seen.resume);
	for (int i = 0; i < 3; i++)
		assert_int_equal(pthread_create(&threads[i], NULL, flood, NULL), 0);
	for (int i = 0; i < 3; i++)
		pthread_join(threads[i], NULL);
	apus_log_release();
	apus_log_flush();
	assert_int_equal(seen.delivered + seen.suppressed, 20001);
}

static void test_child_does_not_repeat_messages(void **)
{
	int status;
	pid_t child;

	apus_warn("parent");
	child = fork();
	if (child == 0) {
		apus_warn("child");
		apus_log_flush();
		_exit(seen.delivered != 1 || strcmp(seen.text, "child") != 0);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
	apus_log_flush();
	assert_string_equal(seen.text, "parent");
}

static void *fail_and_read_mask(void *mask)
{
	apus_error_set(APUS_ELIMIT, "another thread");
	pthread_sigmask(SIG_BLOCK, NULL, mask);
	return NULL;
}

static void test_threads_have_own_errors_and_block_signals(void **)
{
	pthread_t thread;
	sigset_t mask;

	assert_int_equal(apus_fail(APUS_ELIMIT, "limit %d", 3), APUS_ELIMIT);
	assert_int_equal(
		apus_thread_start("test", APUS_ANY_CORE, 0, fail_and_read_mask, &mask, &thread), 0);
	pthread_join(thread, NULL);
	assert_string_equal(apus_last_error(APUS_ELIMIT), "limit 3");
	assert_string_equal(apus_last_error(APUS_EAGAIN), apus_strerror(APUS_EAGAIN));
	assert_true(sigismember(&mask, SIGTERM) && sigismember(&mask, SIGRTMIN + 1));
	assert_false(sigismember(&mask, SIGSEGV));
	pthread_sigmask(SIG_BLOCK, NULL, &mask);
	assert_false(sigismember(&mask, SIGTERM));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_formats_as_printf_does, set_up),
		cmocka_unit_test_setup(test_levels_and_once, set_up),
		cmocka_unit_test_setup(test_rate_limit_is_for_each_site, set_up),
		cmocka_unit_test_setup(test_blocked_handler_blocks_no_producer, set_up),
		cmocka_unit_test_setup(test_child_does_not_repeat_messages, set_up),
		cmocka_unit_test(test_threads_have_own_errors_and_block_signals),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
