/* SPDX-License-Identifier: Apache-2.0 */
/* The cause of each thread's last failed call; see error.h. */
#include "base/error.h"

static _Thread_local struct {
	int result; /* 0: no cause is recorded */
	struct apus_message cause;
	char text[APUS_MESSAGE_TEXT_BYTES];
} last;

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
}

bool apus_error_is_set(int result)
{
	return result < 0 && result == last.result;
}

const char *apus_last_error(int result)
{
	if (!apus_error_is_set(result))
		return apus_strerror(result);
	apus_message_format(&last.cause, last.text, sizeof(last.text));
	return last.text;
}
