/* SPDX-License-Identifier: Apache-2.0 */
/* The control plane's part of readers that resume (<apus/resume.h>). */
#ifndef APUS_CONTROL_ENTITY_RESUME_H
#define APUS_CONTROL_ENTITY_RESUME_H

#include "control/participant/core/participant.h"

/** Announces the requests that have changed. Returns when to try again. Under the control lock. */
struct apus_mono apus_ctl_resume_poll(struct apus_participant *p, struct apus_mono now);

/** entities.c: creates the reader. `*resume` becomes NULL when the reader has taken it over. */
int apus_ctl_reader_create_resuming(struct apus_participant *participant,
				    const struct apus_endpoint_options *options,
				    const struct apus_endpoint_data *data,
				    struct apus_dp_resume **resume,
				    struct apus_reader **reader_out);
/** qos.c: announces a reader with other GROUP_DATA. Under the control lock. */
int apus_ctl_reader_set_group_data(struct apus_reader *reader, struct apus_bytes group_data);

#endif
