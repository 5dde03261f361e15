/* SPDX-License-Identifier: Apache-2.0 */
/* The pace of large samples for best-effort readers; see spread.c. All calls need the worker lock. */
#ifndef APUS_DATAPLANE_WRITER_SPREAD_H
#define APUS_DATAPLANE_WRITER_SPREAD_H

#include "dataplane/writer/send/sender.h"

/** True if these rules decide when a subflow sends its next fragments. */
static inline bool apus_dp_is_spread(const struct apus_dp_writer *w,
				     const struct apus_dp_destination *d)
{
	return d->subflow.next.fragment && !apus_dp_is_clocked(d) &&
	       d->rules < APUS_DP_RULES_STANDARD && !w->worker->config.pace_bytes;
}

/** Notes a write, before a subflow with any rules gets its span. The writer has had large samples.
 *  Returns true if the span has to queue for its path, which then checks the host's queue. */
bool apus_dp_spread_note_write(const struct apus_dp_writer *w, struct apus_dp_destination *d,
			       const struct apus_dp_span *span, struct apus_mono now);
/** True if the subflow may begin a quantum. Otherwise it may at `spread.paid_until`, or after a report. */
bool apus_dp_spread_allows(const struct apus_dp_destination *d, struct apus_mono now);
/** The bytes of one quantum. */
uint32_t apus_dp_spread_quantum(const struct apus_dp_subflow *st);
/** Follows a quantum that has ended within a sample. It may put a PING. */
void apus_dp_spread_charge(struct apus_dp_writer *w, struct apus_dp_destination *d, uint32_t bytes,
			   struct apus_mono now);
/** Follows a report of a best-effort reader. */
void apus_dp_spread_note_report(struct apus_dp_subflow *st, bool has_lost, struct apus_mono now);

#endif
