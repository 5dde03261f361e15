/* SPDX-License-Identifier: Apache-2.0 */
/* What raw readers (raw.c) need of entities.c. */
#ifndef APUS_CONTROL_ENTITY_RAW_H
#define APUS_CONTROL_ENTITY_RAW_H

#include "control/participant/core/participant.h"

/** Where a reader without a history delivers. */
struct apus_ctl_sink {
	apus_dp_sink_fn *deliver;
	bool (*accept)(void *user, uint32_t payload_bytes);
	void *user;
	bool defers_acks;
};

/** apus_reader_create_with_data(), with a sink unless that is NULL. */
int apus_ctl_reader_create(struct apus_participant *participant,
			   const struct apus_endpoint_options *options,
			   const struct apus_endpoint_data *data, const struct apus_ctl_sink *sink,
			   struct apus_reader **reader_out);

#endif
