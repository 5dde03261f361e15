/* SPDX-License-Identifier: Apache-2.0 */
/* Offers new changes to the subflows that want them; see transmit.c. */
#ifndef APUS_DATAPLANE_WRITER_TRANSMIT_H
#define APUS_DATAPLANE_WRITER_TRANSMIT_H

#include "dataplane/writer/send/sender.h"

/** Offers one writer's selected subflows its changes from `first` to `sent`, which are in `slots`. They take at most
 *  `bytes` of a window. apus_dp_writer_finish_changes() is due afterwards. */
void apus_dp_writer_transmit(struct apus_dp_writer *w, const uint32_t *slots, apus_seq first,
			     uint32_t bytes, struct apus_mono now);
/** The same for all writers of a worker's journal. */
void apus_dp_journal_send(struct apus_dp_worker *worker, struct apus_mono now);

#endif
