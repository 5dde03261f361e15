/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The cause of a failed call, kept for apus_last_error().
 *
 *	return apus_fail(APUS_ELIMIT, "writer \"%s\": max_instances (%u) reached; raise it in the "
 *			 "QoS or set history.instances", topic, most);
 *
 * A sentence names the entity, the cause with its figures, and the remedy. The arguments are copied
 * into thread-local storage and formatted only if the application asks (base/message.h), so the
 * data path may call apus_fail(), also under a lock. Calls that succeed or return APUS_EAGAIN do
 * not come here. Record the cause where it is known; callers pass the code up unchanged.
 */
#ifndef APUS_BASE_ERROR_H
#define APUS_BASE_ERROR_H

#include <apus/log.h>

#include "base/message.h"

/** Records a cause for the calling thread. Prefer apus_fail(). */
__attribute__((cold, format(printf, 2, 3))) void apus_error_set(int result, const char *format,
								...);

/** Records a cause and yields `result`. A macro, so that compilers and analysers see the value. */
#define apus_fail(result, ...)                         \
	__extension__({                                \
		int failure_ = (result);               \
		apus_error_set(failure_, __VA_ARGS__); \
		failure_;                              \
	})

/** For the argument checks at the top of a public function. Yields APUS_EINVAL. */
#define apus_fail_argument()                                                                   \
	apus_fail(APUS_EINVAL, "%s(): an argument is NULL, out of range or of the wrong kind", \
		  __func__)

/** Forgets the recorded cause and errno. A slow call starts with this if some of its failures record none. */
void apus_error_clear(void);

/** True if the calling thread has recorded a cause for `result`. */
bool apus_error_is_set(int result);

#endif
