/* SPDX-License-Identifier: Apache-2.0 */
/* The text behind apus_ros_error(). */
#include "ros/error.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <apus/ros_types.h>

static thread_local char cause[512];

int apus_ros_fail(int result, const char *format, ...)
{
	char text[sizeof(cause)];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	memcpy(cause, text, strlen(text) + 1);
	return result;
}

const char *apus_ros_error(void)
{
	return cause;
}
