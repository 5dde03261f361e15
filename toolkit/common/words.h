/* SPDX-License-Identifier: Apache-2.0 */
/* Option values that several commands share. Each call complains and returns an exit code. */
#ifndef APUS_TOOLS_COMMON_WORDS_H
#define APUS_TOOLS_COMMON_WORDS_H

#include "toolkit/common/options.h"

#define MAX_SAMPLE_HELP "reserve memory for samples up to SIZE (default: as they come)"

/** Reads the size that an option gives. A NULL text leaves *bytes_out as it is. */
int read_size(const char *option, const char *text, uint64_t min, uint64_t max,
	      uint64_t *bytes_out);
/** Reads a time in seconds, or with a unit up to "d" for days. A NULL text leaves *ns_out as it is. */
int read_period(const char *option, const char *text, int64_t *ns_out);
/** Reads --max-sample, which may be NULL, as a value for the QoS's max_sample_bytes. */
int read_max_sample(const char *text, uint32_t *bytes_out);
/** Refuses a filter that no type could accept, and parameters without a filter. */
int check_filter_syntax(const char *filter, const struct option_list *parameters);

#endif
