/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The writer of a requester (APUS_DP_WRITES_REQUESTS): the deadline of a request, and the replier that it names.
 *
 * A deadline is the request's lifespan in the history, and travels with the request (core/marks.h).
 * From the first request that names a replier, the writer treats each reader as one with a filter. The other
 * readers then pass over that request as over a rejected sample, whatever their vendor is.
 * All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_WRITER_SERVICE_REQUESTS_H
#define APUS_DATAPLANE_WRITER_SERVICE_REQUESTS_H

#include "dataplane/writer/writer.h"

/** A replier's reader has the entity key of its writer, with this bit inverted. */
#define APUS_DP_REPLIER_KEY_BIT (UINT32_C(1) << 23)

/** The reader of a replier, which its writer's GUID names; NULL if that reader is not matched. */
const struct apus_dp_writer_state *apus_dp_requests_reader_of(const struct apus_dp_writer *w,
							      const struct apus_guid *replier);
/** The first request that any reader gets; INT64_MAX without readers. */
apus_seq apus_dp_requests_first_read(const struct apus_dp_writer *w);
/** Sets the terms of the next request. `deadline` may be INT64_MAX, and `replier` NULL. */
void apus_dp_requests_prepare(struct apus_dp_writer *w, struct apus_mono deadline,
			      const struct apus_guid *replier);
/** True if the request that is being written is for a reader. */
bool apus_dp_requests_is_for(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s);
/** Adds the deadline of a request to its inline QoS, if the target's reader understands that. */
void apus_dp_requests_add_deadline(struct apus_dp_writer *w, const struct apus_dp_entry *e,
				   const struct apus_dp_writer_target *target,
				   struct apus_wire_inline_out *qos);

#endif
