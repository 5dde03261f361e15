/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The lock of the lists that all participants of a process share. Endpoints come and go on any
 * thread; no data path comes here.
 *
 * It is one lock so that fork() can take it without knowing an order: a child finds the lists whole
 * and the lock free, whatever other threads were doing. Its holder may take it again, but no other.
 */
#ifndef APUS_BASE_PROCESS_LOCK_H
#define APUS_BASE_PROCESS_LOCK_H

void apus_process_lock(void);
void apus_process_unlock(void);

/**
 * Has the child of a fork() close this socket or io_uring, so that its ports and names end with the
 * process that uses them. The owner closes it as usual. Returns `fd`, which may be negative.
 */
int apus_close_on_fork(int fd);

#endif
