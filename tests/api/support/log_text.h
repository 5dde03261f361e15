/* SPDX-License-Identifier: Apache-2.0 */
/* Collects the warnings of the library, so that a test can count them. */
#ifndef APUS_TESTS_API_LOG_TEXT_H
#define APUS_TESTS_API_LOG_TEXT_H

#include <apus/log.h>

#include <pthread.h>
#include <stdio.h>
#include <string.h>

static pthread_mutex_t log_text_lock = PTHREAD_MUTEX_INITIALIZER;
static char log_text[1 << 16];

static inline void log_text_add(void *user, enum apus_log_level level, const char *message)
{
	(void)user, (void)level;
	pthread_mutex_lock(&log_text_lock);
	snprintf(strchr(log_text, 0), sizeof(log_text) - strlen(log_text), "%s\n", message);
	pthread_mutex_unlock(&log_text_lock);
}

/** Forgets earlier messages. Call it while no participant exists. */
static inline void log_text_begin(void)
{
	apus_log_flush();
	log_text[0] = '\0';
	apus_set_log_handler(log_text_add, NULL, APUS_LOG_WARNING);
}

/** How often a text has been logged. */
static inline int log_text_count(const char *part)
{
	int count = 0;

	apus_log_flush();
	pthread_mutex_lock(&log_text_lock);
	for (const char *at = log_text; (at = strstr(at, part)); at++)
		count++;
	pthread_mutex_unlock(&log_text_lock);
	return count;
}

#endif
