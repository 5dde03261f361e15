/* SPDX-License-Identifier: Apache-2.0 */
/* Refuses an endpoint whose declared limits cannot fit the machine, before anything is allocated. */
#ifndef APUS_CONTROL_ENTITY_FIT_H
#define APUS_CONTROL_ENTITY_FIT_H

#include "dataplane/api/entity.h"

/** These return 0, or APUS_ENOMEM with a sentence that has the figures. A configuration that is
 *  invalid passes: creating the endpoint reports it. */
int apus_ctl_check_writer_fits(struct apus_dp_worker *worker, const char *topic,
			       const struct apus_dp_writer_config *config);
int apus_ctl_check_reader_fits(struct apus_dp_worker *worker, const char *topic,
			       const struct apus_dp_reader_config *config);

#endif
