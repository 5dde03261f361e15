/* SPDX-License-Identifier: Apache-2.0 */
/* Filters compiled as a participant with a given configuration would compile them. */
#include "control/config/config.h"

#include "base/error.h"
#include "control/filter/filter.h"

struct apus_ctl_filter_limits apus_ctl_config_filter_limits(const struct apus_ctl_config *config)
{
	return (struct apus_ctl_filter_limits){
		.expression_bytes = apus_ctl_config_limit(config, &config->filter_expression_bytes),
		.parameter_count = config->filter_parameters,
		.parameter_bytes = apus_ctl_config_limit(config, &config->filter_parameter_bytes),
		.predicate_count = config->filter_predicates,
		.depth = config->filter_depth,
	};
}

static int check(const struct apus_config *config, const struct apus_type *type, const void *output)
{
	if (!config || !output || !type || apus_type_check(type) != 0)
		return apus_fail(APUS_EINVAL,
				 "a configuration, a valid type and an output are needed");
	if (!apus_ctl_config_of(config)->filtering)
		return apus_fail(APUS_ENOTSUP, "filters need the setting filtering = on");
	if (apus_ctl_config_of(config)->disable_builtin_sql)
		return apus_fail(APUS_ENOTSUP, "SQL filters need filter.disable_builtin_sql = off");
	apus_error_clear();
	return 0;
}

int apus_filter_open_with(const struct apus_config *config, const struct apus_type *type,
			  const char *expression, const char *const *parameters,
			  uint32_t parameter_count, struct apus_filter **filter_out,
			  struct apus_filter_error *error_out)
{
	struct apus_ctl_filter_limits limits;
	struct apus_dp_predicate *predicate;
	int rc = check(config, type, filter_out);

	if (rc != 0)
		return rc;
	limits = apus_ctl_config_filter_limits(apus_ctl_config_of(config));
	rc = apus_ctl_filter_compile(type, expression, parameters, parameter_count, &limits,
				     &predicate, error_out);
	if (rc == 0)
		*filter_out = (struct apus_filter *)predicate;
	return rc;
}

int apus_filter_describe_with(const struct apus_config *config, const struct apus_type *type,
			      const char *expression, const char *const *parameters,
			      uint32_t parameter_count, char *text_out, size_t text_bytes,
			      struct apus_filter_error *error_out)
{
	struct apus_ctl_filter_limits limits;
	int rc = check(config, type, text_out);

	if (rc != 0)
		return rc;
	limits = apus_ctl_config_filter_limits(apus_ctl_config_of(config));
	return apus_ctl_filter_describe(type, expression, parameters, parameter_count, &limits,
					text_out, text_bytes, error_out);
}
