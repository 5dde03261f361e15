/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A crowd of readers at one address normally shares a destination, and both sides visit all of them for each
 * sample. If their filters let a sample pass for one of them at most, the crowd is *split*: each reader has a
 * destination of its own, so a sample names its reader and still leaves once.
 *
 * A change that meets no filter, such as a dispose, leaves once for each of those readers. While such changes
 * are frequent, no crowd is split.
 */
#ifndef APUS_DATAPLANE_WRITER_SPLIT_H
#define APUS_DATAPLANE_WRITER_SPLIT_H

#include "dataplane/writer/internal.h"

/** A smaller crowd costs less than the requests and answers of so many subflows. */
#define APUS_DP_SPLIT_READERS 128
/** The pause of the GAP timer for split crowds. Nothing waits for their GAPs, and a slow writer would pay one for
 *  each reader and sample. */
#define APUS_DP_SPLIT_GAP_NS (64 * APUS_NS_PER_MS)

/** Sets `is_split` in the readers of the crowds to split, from destination `first` on. Returns true if there are any. */
bool apus_dp_writer_find_splits(struct apus_dp_writer *w, uint32_t first);
/** Counts a change that meets no filter. */
void apus_dp_writer_count_unfiltered(struct apus_dp_writer *w);
/** Returns true if such changes have become frequent, or rare. A derivation is due then. */
bool apus_dp_writer_review_splits(struct apus_dp_writer *w);

#endif
