/* SPDX-License-Identifier: Apache-2.0 */
/* Which limits of a reader are allocated at creation, and which follow use. */
#ifndef APUS_CONTROL_READER_LIMITS_H
#define APUS_CONTROL_READER_LIMITS_H

#include "control/participant/core/participant.h"

/** Completes a configuration whose limits are those of the completed QoS: raises the unset ones to
 *  their ceilings, and sets the limits that follow from them. */
void apus_ctl_reader_limits(struct apus_participant *p, const struct apus_reader_options *o,
			    struct apus_dp_reader_config *c);

/** The size of the arena of values that is reserved with the reader; 0 if none is. */
uint32_t apus_ctl_reader_value_bytes(const struct apus_participant *p,
				     const struct apus_reader_options *o);

#endif
