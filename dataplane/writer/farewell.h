/* SPDX-License-Identifier: Apache-2.0 */
/* How an Apus reader on the network learns what it will miss if the writer ends; see farewell.c. */
#ifndef APUS_DATAPLANE_WRITER_FAREWELL_H
#define APUS_DATAPLANE_WRITER_FAREWELL_H

#include "dataplane/writer/internal.h"

/** Announces the samples that wait for a reader's window, in case the writer is killed. */
void apus_dp_writer_announce_backlog(struct apus_dp_writer *w,
				     const struct apus_dp_writer_state *s);
/** The writer ends: announces all that the reader may still lack. */
void apus_dp_writer_bid_farewell(struct apus_dp_writer *w, const struct apus_dp_writer_state *s);

#endif
