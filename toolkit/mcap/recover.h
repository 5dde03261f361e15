/* SPDX-License-Identifier: Apache-2.0 */
/* Ends a file that an mcap_writer has left without its summary. */
#ifndef APUS_TOOLKIT_MCAP_RECOVER_H
#define APUS_TOOLKIT_MCAP_RECOVER_H

#include <stdint.h>

/** The latest log time in such a file or a whole one, by the headers of its chunks; 0 if it has none. */
uint64_t mcap_last_time(int fd);

/**
 * Gives the file at `fd` its index, in place, so that it needs little room and keeps its links. Every message
 * that a reader could get stays. A damaged place becomes a private record, which readers skip.
 * Returns 0, 1 if there was such a place, or -errno. An interrupted call can be repeated.
 */
int mcap_recover(int fd);

#endif
