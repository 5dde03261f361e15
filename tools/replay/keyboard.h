/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Single keys from the terminal on stdin. The terminal is touched only while the process is in the foreground,
 * and gets its settings back at Ctrl-Z and at the end. The state is global, because a signal handler needs it.
 * One thread.
 */
#ifndef APUS_TOOLS_REPLAY_KEYBOARD_H
#define APUS_TOOLS_REPLAY_KEYBOARD_H

enum key { KEY_NONE, KEY_PAUSE, KEY_STEP, KEY_GONE /**< the terminal has hung up */ };

/** Returns false if stdin is no terminal. The other calls are allowed in any case. */
bool keyboard_open(void);
void keyboard_close(void);

/** The descriptor to wait for, or -1 while there are no keys to read. */
int keyboard_fd(void);
/** The next key that means something. Does not block. */
enum key keyboard_read(void);

#endif
