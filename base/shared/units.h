/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Durations and sizes as text, for settings and command lines alike. Pure functions.
 * A text is taken whole and exactly, or not at all. Outputs are written on success only.
 */
#ifndef APUS_BASE_SHARED_UNITS_H
#define APUS_BASE_SHARED_UNITS_H

#include <apus/core.h>

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* Largest first. */
static const struct {
	const char *name;
	int64_t ns;
} apus_time_units[] = {{"h", 3600 * APUS_SECOND_NS},
		       {"min", 60 * APUS_SECOND_NS},
		       {"s", APUS_SECOND_NS},
		       {"ms", 1000000},
		       {"us", 1000},
		       {"ns", 1}};

/** Where the unit of a text such as "1.5ms" begins. */
static inline const char *apus_unit_of(const char *text)
{
	return text + strspn(text, "0123456789.");
}

/** Multiplies the number in front of the unit, such as "12.5". The product must be whole, and below INT64_MAX. */
static inline bool apus_parse_scaled(const char *text, int64_t factor, int64_t *value_out)
{
	const char *end = apus_unit_of(text), *point = memchr(text, '.', (size_t)(end - text));
	unsigned __int128 value = 0, divisor = 1;

	if (end == text || point == text || end[-1] == '.' || end - text > 36)
		return false;
	for (const char *at = text; at < end; at++) {
		if (at == point)
			continue;
		if (*at == '.')
			return false;
		value = value * 10 + (unsigned)(*at - '0');
		divisor *= point && at > point ? 10 : 1;
	}
	if (value > UINT64_MAX)
		return false;
	value *= (uint64_t)factor;
	if (value % divisor || value / divisor >= INT64_MAX)
		return false;
	*value_out = (int64_t)(value / divisor);
	return true;
}

/** Reads a duration in ns, us, ms, s, min or h, or "inf" for APUS_INFINITE_NS. */
static inline bool apus_parse_duration(const char *text, int64_t *ns_out)
{
	if (strcmp(text, "inf") == 0) {
		*ns_out = APUS_INFINITE_NS;
		return true;
	}
	for (size_t i = 0; i < sizeof(apus_time_units) / sizeof(apus_time_units[0]); i++)
		if (strcmp(apus_unit_of(text), apus_time_units[i].name) == 0)
			return apus_parse_scaled(text, apus_time_units[i].ns, ns_out);
	return false;
}

/** Writes a duration in the largest unit that divides it, or `zero`. Returns as snprintf(). */
static inline int apus_format_duration(int64_t ns, const char *zero, char *out, size_t out_bytes)
{
	size_t i = 0;

	if (ns == 0 || ns == APUS_INFINITE_NS)
		return snprintf(out, out_bytes, "%s", ns ? "inf" : zero);
	while (ns % apus_time_units[i].ns != 0)
		i++;
	return snprintf(out, out_bytes, "%lld%s", (long long)(ns / apus_time_units[i].ns),
			apus_time_units[i].name);
}

/** Reads a size in bytes, or with K, M, G or T (powers of 1024) and "B" or "iB". Case does not matter. */
static inline bool apus_parse_size(const char *text, int64_t *bytes_out)
{
	static const char prefixes[] = "KMGT";
	const char *unit = apus_unit_of(text);
	const char *prefix = *unit ? strchr(prefixes, toupper((unsigned char)*unit)) : NULL;
	const char *rest = prefix ? unit + 1 : unit;

	if (*rest && strcasecmp(rest, "B") != 0 && strcasecmp(rest, prefix ? "iB" : "bytes") != 0)
		return false;
	return apus_parse_scaled(text, prefix ? INT64_C(1) << 10 * (prefix - prefixes + 1) : 1,
				 bytes_out);
}

#endif
