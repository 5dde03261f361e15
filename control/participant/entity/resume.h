/* SPDX-License-Identifier: Apache-2.0 */
/* The control plane's part of readers that resume (<apus/resume.h>). */
#ifndef APUS_CONTROL_ENTITY_RESUME_H
#define APUS_CONTROL_ENTITY_RESUME_H

#include "control/participant/core/participant.h"

/** Announces the requests that have changed. Returns when to try again. Under the control lock. */
struct apus_mono apus_ctl_resume_poll(struct apus_participant *p, struct apus_mono now);

/** qos.c: announces a reader with other GROUP_DATA. Under the control lock. */
int apus_ctl_reader_set_group_data(struct apus_reader *reader, struct apus_bytes group_data);

#endif
