/* SPDX-License-Identifier: Apache-2.0 */
/* The cause of each thread's last failed call; see error.h and denial.h. */
#include "base/error.h"

#include "base/denial.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static thread_local struct {
	int result; /* 0: no cause is recorded */
	struct apus_message cause;
	char text[APUS_MESSAGE_TEXT_BYTES];
} last;

static thread_local struct {
	const char *call; /* NULL: none */
	int error;
} denial;

int apus_note_denial(const char *call, int result)
{
	if (result < 0 && (errno == EPERM || errno == EACCES || errno == ENOSYS || errno == EROFS ||
			   errno == EAFNOSUPPORT)) {
		denial.call = call;
		denial.error = errno;
	}
	return result;
}

const char *apus_take_denial(void)
{
	static thread_local char text[128];

	if (!denial.call)
		return "";
	snprintf(text, sizeof(text), "; the system denies %s: %s", denial.call,
		 strerror(denial.error));
	denial.call = NULL;
	return text;
}

void apus_error_set(int result, const char *format, ...)
{
	va_list arguments;

	last.result = result;
	va_start(arguments, format);
	apus_message_capture(&last.cause, format, arguments);
	va_end(arguments);
}

void apus_error_clear(void)
{
	last.result = 0;
	errno = 0;
}

bool apus_error_is_set(int result)
{
	return result < 0 && result == last.result;
}

static const char *usual_cause(int result)
{
	switch (result) {
	case APUS_ECLOSED:
		return "the entity was deleted, or the parent process created it before fork()";
	case APUS_EDEADLK:
		return "the call would wait for the callback that made it; call it from another thread, "
		       "or use APUS_LISTEN_DISPATCH";
	default: return apus_strerror(result);
	}
}

const char *apus_last_error(int result)
{
	if (!apus_error_is_set(result))
		return usual_cause(result);
	apus_message_format(&last.cause, last.text, sizeof(last.text));
	return last.text;
}
