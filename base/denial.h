/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Names the system call that a sandbox has denied, such as a hardened systemd unit.
 *
 *	fd = apus_note_denial("socket(AF_UNIX)", socket(AF_UNIX, SOCK_SEQPACKET, 0));
 *	...
 *	apus_warn("shared memory is unavailable%s", apus_take_denial());
 *
 * Each thread has one note, so the layers between pass on only their result codes.
 */
#ifndef APUS_BASE_DENIAL_H
#define APUS_BASE_DENIAL_H

/** Notes the call if `result` is negative and errno means a denial. `call` is a literal. Returns `result`, and keeps errno. */
int apus_note_denial(const char *call, int result);
/** Forgets the note, and returns it as a clause to append; "" without one. The text lasts until the thread's next call. */
const char *apus_take_denial(void);

#endif
