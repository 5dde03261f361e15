/* SPDX-License-Identifier: Apache-2.0 */
/* See dscp.h. */
#include "control/policy/dscp.h"

#include <stdlib.h>
#include <string.h>

#define DSCP_MAX 63

static bool take_number(const char **at, int64_t min, int64_t max, int64_t *value_out)
{
	char *end;

	*value_out = strtoll(*at, &end, 10);
	if (end == *at)
		return false;
	*at = end + strspn(end, " ");
	return *value_out >= min && *value_out <= max;
}

int apus_ctl_dscp_of(const char *rules, int32_t priority)
{
	int64_t highest = INT32_MIN, from, dscp;
	int result = 0;

	if (!*rules || strcmp(rules, "off") == 0)
		return 0;
	for (;; rules++) {
		if (!take_number(&rules, INT32_MIN, INT32_MAX, &from) || *rules++ != '=' ||
		    !take_number(&rules, 0, DSCP_MAX, &dscp))
			return -1;
		if (from <= priority && from >= highest) {
			highest = from;
			result = (int)dscp;
		}
		if (*rules != ',')
			return *rules ? -1 : result;
	}
}
