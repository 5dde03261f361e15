/* SPDX-License-Identifier: Apache-2.0 */
/* What a reader counts as lost when a match over the network ends. Both calls need the worker lock. */
#ifndef APUS_DATAPLANE_READER_DEPARTURE_H
#define APUS_DATAPLANE_READER_DEPARTURE_H

#include "dataplane/reader/reader.h"

/** Gives a reader of a worker the last tally of a writer that has been deleted. A tally that names no
 *  reader has only its end, and is for all readers without a filter. */
void apus_dp_worker_note_last(struct apus_dp_worker *worker, const struct apus_guid *writer,
			      const struct apus_wire_tally *last, struct apus_mono now);
/** Counts the samples that are known to have been written, and that the ending match still lacks. */
void apus_dp_reader_count_outstanding(struct apus_dp_reader_state *s);

#endif
