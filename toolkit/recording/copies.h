/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the changes that two files both hold, as those of two recorders do.
 *
 * A change is a copy if another file has had its writer and sequence number, at about its source time. The time
 * matters because a writer of another vendor may have the same GUID on the next day. A file never repeats
 * itself: a store's feed can hold the same number of two streams. The caller serialises all calls.
 */
#ifndef APUS_TOOLKIT_RECORDING_COPIES_H
#define APUS_TOOLKIT_RECORDING_COPIES_H

#include "base/shared/ranges.h"

/** A writer or a stream. */
struct copies_writer {
	const char *name;
	struct copies_share *shares;
	struct copies_share *likely; /* had the original of the latest copy */
	int64_t highest_seq;         /**< that any file has had */
};

/** What one file has had of one writer. */
struct copies_share {
	struct copies_share *next; /**< of the writer */
	struct copies_share *next_of_part;
	struct copies_writer *writer;
	struct recording_part *part;
	struct apus_ranges had;
	int64_t first_ns, last_ns; /* the bounds of the source times */
};

/** Zero-initialise. */
struct copies {
	void *writers;    /* a tsearch() tree */
	bool is_possible; /**< two files have a writer in common */
};

/** Finds a share in the part's list, or adds it. The name is borrowed. NULL without memory. */
struct copies_share *copies_share_of(struct copies *copies, const char *name,
				     struct recording_part *part, struct copies_share **list);
/** Notes a change of a share, and returns true if it is a copy. `is_exact`: its copies have the same source time. */
bool copies_note(struct copies_share *share, int64_t seq, int64_t source_ns, bool is_exact);
/** Forgets all changes. */
void copies_clear(struct copies *copies);
void copies_fini(struct copies *copies);

/** The most that the clocks of two hosts are taken to differ. */
#define COPIES_SKEW_NS INT64_C(10000000000)

#endif
