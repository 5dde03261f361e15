/* SPDX-License-Identifier: Apache-2.0 */
/* Which limits of a writer are allocated at creation, and which follow use. */
#ifndef APUS_CONTROL_WRITER_LIMITS_H
#define APUS_CONTROL_WRITER_LIMITS_H

#include "control/participant/core/participant.h"

/** What a writer is for, beyond its public options. All zero: an ordinary topic. */
struct apus_ctl_writer_purpose {
	enum apus_dp_writer_role role;
	uint32_t reply_depth;
	bool is_feed;
};

/** apus_writer_new() for a purpose. */
int apus_ctl_writer_create(struct apus_participant *participant,
			   const struct apus_writer_options *options,
			   struct apus_ctl_writer_purpose purpose, struct apus_writer **writer_out);

/** Completes a configuration whose limits are those of the completed QoS: raises the unset ones to
 *  their ceilings, and adds the slots for shared memory and devices. */
void apus_ctl_writer_limits(const struct apus_participant *p, const struct apus_writer *w,
			    const struct apus_writer_options *o, struct apus_dp_writer_config *c);

#endif
