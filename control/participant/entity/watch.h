/* SPDX-License-Identifier: Apache-2.0 */
/* What watch lists (watch.c) and readers need of each other. The caller holds no lock. */
#ifndef APUS_CONTROL_PARTICIPANT_ENTITY_WATCH_H
#define APUS_CONTROL_PARTICIPANT_ENTITY_WATCH_H

#include "control/participant/core/participant.h"

/** Installs and announces a filter. `added` is as in struct apus_wire_filter, or NULL. Returns as
 *  apus_reader_set_filter(). */
int64_t apus_ctl_reader_set_filter(struct apus_reader *reader, const char *expression,
				   const char *const *parameters, uint32_t parameter_count,
				   const char *added, struct apus_filter_error *error_out);
/** NULL is allowed. */
void apus_ctl_watch_free(struct apus_ctl_watch_list *list);

#endif
