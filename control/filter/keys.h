/* SPDX-License-Identifier: Apache-2.0 */
/* Filters that are evaluated on the key of an instance, where there is no sample. */
#ifndef APUS_CONTROL_FILTER_KEYS_H
#define APUS_CONTROL_FILTER_KEYS_H

#include "control/filter/filter.h"

/**
 * Compiles an expression without parameters into a predicate whose input is a canonical key
 * (wire/cdr/key.h) in place of a payload. The type must outlive the predicate.
 * Returns 0, APUS_EINVAL or APUS_ENOMEM. With 0, `*predicate_out` is NULL if the expression is not valid
 * for the key members alone. Free it with apus_ctl_filter_free(). Any thread.
 */
int apus_ctl_filter_compile_for_keys(const struct apus_type *type, const char *expression,
				     const struct apus_ctl_filter_limits *limits,
				     struct apus_dp_predicate **predicate_out);

/**
 * The same for any valid expression: the predicate rejects a key if the tests of key members alone make the
 * expression false. `*predicate_out` is NULL if the expression tests no key member.
 */
int apus_ctl_filter_compile_key_part(const struct apus_type *type, const char *expression,
				     const char *const *parameters, uint32_t parameter_count,
				     const struct apus_ctl_filter_limits *limits,
				     struct apus_dp_predicate **predicate_out);

#endif
