/* SPDX-License-Identifier: Apache-2.0 */
/* The control plane's part of readers that resume (<apus/resume.h>). */
#ifndef APUS_CONTROL_ENTITY_RESUME_H
#define APUS_CONTROL_ENTITY_RESUME_H

#include "control/participant/entity/reader_kind.h"

/** Tells the data plane of a new reader how to treat stores. It takes `*kind->resume` over. */
void apus_ctl_resume_set_up(struct apus_reader *reader, const struct apus_ctl_reader_kind *kind);

/** Announces the requests that have changed. Returns when to try again. Under the control lock. */
struct apus_mono apus_ctl_resume_poll(struct apus_participant *p, struct apus_mono now);

/** qos.c: announces a reader with other GROUP_DATA. Under the control lock. */
int apus_ctl_reader_set_group_data(struct apus_reader *reader, struct apus_bytes group_data);

#endif
