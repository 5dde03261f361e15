/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Doorbells: how one process wakes another, by an eventfd. ready.h says when a writer rings.
 *
 * A peer cannot stop us by it. Both have the same open file, its O_NONBLOCK and its counter, so
 * neither may make a call that can wait. Only reading has a form that never does, RWF_NOWAIT: the
 * writer rings by *reading* one off a large count, and the sleeper has the edge "writable" in an
 * epoll set of its own and never touches the eventfd. Each peer has its own.
 */
#ifndef APUS_SHM_BELL_H
#define APUS_SHM_BELL_H

#include <stdbool.h>

/** A sleeper's set of bells: a descriptor that is readable when one was rung, or APUS_EIO. */
int apus_shm_bells_open(void);
/** A new eventfd for one writer, or APUS_EIO (also before Linux 5.8). It counts as rung, and leaves
 *  the set when its last holder closes it. Any thread. */
int apus_shm_bells_add(int bells_fd);
/** Before the sleeper looks at its rings, or dozes again. Never blocks. */
void apus_shm_bells_silence(int bells_fd);
/** Never blocks, whatever the peer has done to `fd`. False: nothing was rung. */
bool apus_shm_bell_ring(int fd);

#endif
