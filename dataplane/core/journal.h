/* SPDX-License-Identifier: Apache-2.0 */
/* The latest writes of a worker, in their order. writer/journal.h says what becomes of them. */
#ifndef APUS_DATAPLANE_CORE_JOURNAL_H
#define APUS_DATAPLANE_CORE_JOURNAL_H

#include "base/clock.h"
#include "dataplane/memory/keytable.h"

/** With many topics, each writer has several notes among so many, and they share the cost of its bookkeeping. */
#define APUS_DP_JOURNAL_NOTES 256
/** The most notes of one writer. A mask of 64 bits selects among them. */
#define APUS_DP_SHARE_MAX 64

struct apus_dp_writer;

/** One write. */
struct apus_dp_note {
	struct apus_dp_writer *writer;
	uint32_t slot; /* APUS_SHM_NO_SLOT: the sample is not kept, and only its key counts */
	uint32_t instance_idx; /* APUS_DP_NO_KEY: that of `key`, which has no hash yet */
	struct apus_mono time;
	struct apus_dp_short_key key;
};

struct apus_dp_journal {
	uint32_t count; /* of notes */
	uint32_t bytes; /* of the payloads in their slots */
	uint32_t writer_count;
	uint32_t subflow_count; /* of those writers, which bounds the work of closing */
	bool has_grown;         /* a write has left it open since the application's latest poll */
	bool is_mixed;   /* it is being sent, and several writers have samples for the network */
	bool is_grouped; /* it is closing, and has its `slots` */
	struct apus_mono written; /* the latest write that no subflow waits for */
	struct apus_dp_note notes[APUS_DP_JOURNAL_NOTES];
	struct apus_dp_writer *writers[APUS_DP_JOURNAL_NOTES]; /* by their first notes */
	/* The kept changes, grouped by writer. */
	uint32_t slots[APUS_DP_JOURNAL_NOTES], instances[APUS_DP_JOURNAL_NOTES];
};

#endif
