/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Merges what several readers receive from one writer, so that each change is passed on once.
 *
 * A writer matches every reader that requests no more than it offers. It may thus write, get its
 * acknowledgements and leave before the reader with its own QoS exists. So the changes of all
 * readers count. Each reader receives in order, but starts at another point or misses changes. A
 * change behind a gap therefore waits until all awaited readers have got that far. A change that
 * still comes late is passed on late. Once the readers agree, the writer's own reader takes over.
 *
 * The caller serialises all calls.
 */
#ifndef APUS_TOOLS_CAPTURE_SEQUENCER_H
#define APUS_TOOLS_CAPTURE_SEQUENCER_H

#include <apus/raw.h>

/** The kind of a reader is a combination of these. Readers of one kind receive the same changes. */
enum { READER_RELIABLE = 1, READER_DURABLE = 2, READER_KINDS = 4 };

/** Zero-initialise, then set the first three fields. */
struct sequencer {
	void (*deliver)(void *user, const struct apus_raw_sample *sample);
	void *user;
	unsigned awaited; /**< a bit for each kind of reader that changes wait for */
	int64_t reached[READER_KINDS];
	int64_t last_seq;                     /**< the highest sequence number that was passed on */
	struct held_change *held, *last_held; /**< by sequence number; NULL: no change waits */
	size_t held_count, held_bytes;
	struct sequence_gap *gaps; /* what was skipped before the handover ended */
	size_t gap_count;
	bool own_started, handed_over;
};

/** Takes a change from a reader. `is_own`: the reader was made for the writer's QoS. */
void sequencer_add(struct sequencer *sequencer, const struct apus_raw_sample *sample, unsigned kind,
		   bool is_own);
/** Passes on all changes that wait. Later changes do not wait. */
void sequencer_flush(struct sequencer *sequencer);
/** Frees a sequencer in which no change waits. */
void sequencer_fini(struct sequencer *sequencer);

#endif
