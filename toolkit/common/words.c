/* SPDX-License-Identifier: Apache-2.0 */
/* Option values that several commands share; see words.h. */
#include "toolkit/common/words.h"
#include "base/shared/units.h"

#include <string.h>

#include "toolkit/common/endpoint.h"
#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"

int read_size(const char *option, const char *text, uint64_t min, uint64_t max, uint64_t *bytes_out)
{
	uint64_t bytes;
	int64_t size;

	if (!text)
		return EXIT_DONE;
	if (!apus_parse_size(text, &size))
		return complain("--%s %s: not a size such as 4096, 64K, 100M or 2G", option, text);
	bytes = (uint64_t)size;
	if (bytes < min || bytes > max)
		return complain("--%s %s: should be at %s %s", option, text,
				bytes < min ? "least" : "most",
				shown_bytes(bytes < min ? min : max));
	*bytes_out = bytes;
	return EXIT_DONE;
}

int read_period(const char *option, const char *text, int64_t *ns_out)
{
	const char *unit = text ? apus_unit_of(text) : NULL;
	bool is_valid;

	if (!text)
		return EXIT_DONE;
	if (!*unit || strcmp(unit, "d") == 0)
		is_valid = apus_parse_scaled(text, (*unit ? 86400 : 1) * APUS_SECOND_NS, ns_out);
	else
		is_valid = apus_parse_duration(text, ns_out) && *ns_out != APUS_INFINITE_NS;
	return is_valid ? EXIT_DONE
			: complain("--%s %s: not a time such as 30, 0.5s, 10min, 12h or 7d", option,
				   text);
}

int read_max_sample(const char *text, uint32_t *bytes_out)
{
	uint64_t bytes = 0;
	int rc = read_size("max-sample", text, 64, 256 << 20, &bytes);

	*bytes_out = (uint32_t)bytes;
	return rc;
}

int check_filter_syntax(const char *filter, const struct option_list *parameters)
{
	struct apus_filter_error error, other;

	if (!filter)
		return parameters->count
			       ? complain("--param %s: there is no --filter", parameters->items[0])
			       : EXIT_DONE;
	/* A fault that two unrelated types report in the same words does not depend on the type. */
	if (apus_filter_check(&apus_shape_type, filter, parameters->items, parameters->count,
			      &error) == APUS_EFILTER &&
	    apus_filter_check(&apus_blob_type, filter, parameters->items, parameters->count,
			      &other) == APUS_EFILTER &&
	    strcmp(error.reason, other.reason) == 0)
		return endpoint_complain_filter(filter, &error);
	return EXIT_DONE;
}
