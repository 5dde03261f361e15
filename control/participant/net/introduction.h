/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Waiting until a writer's best-effort readers know that writer.
 *
 * A reliable reader counts as matched once it has answered. A best-effort reader never answers, and
 * drops what comes before the writer's SEDP record. Its participant acknowledges that record, though.
 * A writer that waits for readers therefore waits for this acknowledgement, too. So does a writer that
 * is deleted, because a reader counts no losses of a writer that it has never matched.
 */
#ifndef APUS_CONTROL_PARTICIPANT_NET_INTRODUCTION_H
#define APUS_CONTROL_PARTICIPANT_NET_INTRODUCTION_H

#include "base/clock.h"

struct apus_writer;

/** Waits until the deadline, or for half a second at most. The caller holds no lock. */
void apus_ctl_introduction_await(struct apus_writer *w, struct apus_mono deadline);

#endif
