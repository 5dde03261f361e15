/* SPDX-License-Identifier: Apache-2.0 */
/* Checks of what the application passes when it creates or changes an endpoint. A refusal records
 * its cause for apus_last_error(). */
#ifndef APUS_CONTROL_ENTITY_CHECK_H
#define APUS_CONTROL_ENTITY_CHECK_H

#include "control/participant/core/participant.h"

/** Checks a writer's topic, type, worker and loans. Returns 0 or APUS_EINVAL. */
int apus_ctl_check_writer(const struct apus_participant *p, const struct apus_writer_options *o);

/** Refuses a NULL parameter of a filter, unless there are too many to read. Returns 0 or APUS_EINVAL. */
int apus_ctl_check_parameters(const char *topic, const char *expression,
			      const char *const *parameters, uint32_t count);

/** Checks a reader's arguments, other than QoS and filter expression, for each step that creates it.
 *  Returns 0, APUS_EINVAL or APUS_ECLOSED. */
int apus_ctl_check_reader(const struct apus_participant *p, const struct apus_reader_options *o,
			  const void *handle_out);

/** apus_qos_check() for an endpoint of `topic`. Returns 0 or APUS_EQOS. */
int apus_ctl_check_qos(const char *topic, const struct apus_qos *qos, bool is_writer,
		       int *policy_out);

/** Checks the text of a filter against the participant's limits. Returns 0, APUS_EINVAL,
 *  APUS_ELIMIT or APUS_ENOTSUP (filtering is off). */
int apus_ctl_check_filter_text(const struct apus_participant *p, const char *topic,
			       const char *expression, const char *const *parameters,
			       uint32_t count);

/** A reader other than `self` whose filter has this name, or NULL. Under lock. */
const struct apus_reader *apus_ctl_reader_with_filter_name(const struct apus_participant *p,
							   const struct apus_reader *self,
							   const char *name);

/** Refuses the record of a new reader if its filter's name already stands for another filter.
 *  Returns 0 or APUS_EEXIST. Under lock. */
int apus_ctl_check_filter_name(const struct apus_participant *p,
			       const struct apus_wire_endpoint_record *record);

/** True if no later version of the type can have longer samples: every struct and union in it is
 *  final. For a type with a bounded size. */
bool apus_ctl_type_is_final(const struct apus_type *type);
/** Checks a writer's options for stores and streams against its complete QoS. Returns 0, APUS_EINVAL or APUS_EQOS. */
int apus_ctl_check_durable(const struct apus_writer_options *o, const struct apus_qos *qos);

/** user_data.c: checks USER_DATA, TOPIC_DATA and GROUP_DATA, which may be NULL. Returns 0 or an error. */
int apus_ctl_check_data(const char *topic, const struct apus_endpoint_data *data);

/** fit.c: these refuse declared limits that cannot fit the machine, before anything is allocated.
 *  They return 0 or APUS_ENOMEM. An invalid configuration passes: creating the endpoint reports it. */
int apus_ctl_check_writer_fits(struct apus_dp_worker *worker, const char *topic,
			       const struct apus_dp_writer_config *config);
int apus_ctl_check_reader_fits(struct apus_dp_worker *worker, const char *topic,
			       const struct apus_dp_reader_config *config);

#endif
