/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The stage of a run (reader/run.h) for a live writer whose samples no store competes with. Such a sample
 * is mostly the next one of its stream, or the copy of one that another writer has brought. The run asks
 * which, and leaves all other changes to durable.h. All calls need the worker lock.
 */
#ifndef APUS_DATAPLANE_READER_DURABLE_LIVE_H
#define APUS_DATAPLANE_READER_DURABLE_LIVE_H

#include "dataplane/reader/run.h"

enum apus_dp_novelty { APUS_DP_NOVELTY_UNKNOWN, APUS_DP_NOVELTY_NEW, APUS_DP_NOVELTY_COPY };

/** True if the stage applies to a run of samples. Unless they are of a stream, routine ones need nothing. */
bool apus_dp_live_applies(const struct apus_dp_reader_state *s,
			  const struct apus_dp_sample_run *run);
/** Judges a sample of a stream. The `pending` samples in front of it are new, and have yet to be noted. */
enum apus_dp_novelty apus_dp_live_judge(struct apus_dp_reader_state *s,
					const struct apus_dp_sample_run *run, size_t idx,
					const struct apus_dp_instance *i, size_t pending);
/** Records a new sample that has been stored, or a copy that is dropped. is_last: of consecutive calls. */
void apus_dp_live_note(struct apus_dp_reader_state *s, const struct apus_dp_sample_run *run,
		       size_t idx, struct apus_dp_instance *i, enum apus_dp_novelty novelty,
		       bool is_last, struct apus_mono now);

#endif
