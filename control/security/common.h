/* SPDX-License-Identifier: Apache-2.0 */
/* What all files of the security plug-in use. */
#ifndef APUS_CONTROL_SECURITY_COMMON_H
#define APUS_CONTROL_SECURITY_COMMON_H

#include "control/security/plugin.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

/** Bytes that belong to someone else, unless the field says otherwise. */
struct span {
	const uint8_t *at;
	size_t bytes;
};

static inline struct span span_of(const char *text)
{
	return (struct span){(const uint8_t *)text, strlen(text)};
}

static inline bool span_equal(struct span a, struct span b)
{
	return a.bytes == b.bytes && (a.bytes == 0 || memcmp(a.at, b.at, a.bytes) == 0);
}

/** Replaces an owned span with a copy of `from`. False without memory. */
static inline bool span_keep(struct span *owned, struct span from)
{
	uint8_t *copy = from.bytes ? malloc(from.bytes) : NULL;

	if (copy)
		memcpy(copy, from.at, from.bytes);
	free((void *)owned->at);
	*owned = (struct span){copy, copy ? from.bytes : 0};
	return owned->bytes == from.bytes;
}

/** Writes a sentence of up to APUS_SEC_WHY_BYTES. An argument may be `why` itself. */
__attribute__((format(printf, 2, 3))) void explain(char *why, const char *format, ...);
#define FAIL(why, ...) (explain(why, __VA_ARGS__), false)

/** Every refusal for a date has one of these phrases. */
#define TOO_EARLY "is not valid before"
#define TOO_LATE  "expired on"

/** True if the same files may be accepted when the clock shows another time. */
static inline bool blames_date(const char *why)
{
	return strstr(why, TOO_EARLY) || strstr(why, TOO_LATE);
}

struct date_text {
	char text[32];
};

static inline struct date_text date_text(time_t when)
{
	struct date_text date = {""};
	struct tm fields;

	if (gmtime_r(&when, &fields))
		strftime(date.text, sizeof(date.text), "%F %T UTC", &fields);
	return date;
}

#endif
