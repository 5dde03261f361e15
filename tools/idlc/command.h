/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the back-end needs from the idlc that has loaded it, before idlc reads the file.
 *
 * idlc calls a back-end only after it has parsed the file, and it refuses many files that users
 * have (source/outline.h). It has no hook before that. So the back-end takes the file from idlc's
 * command line, leaves an empty file in its place, and later compiles the real one itself.
 */
#ifndef APUS_IDLC_COMMAND_H
#define APUS_IDLC_COMMAND_H

#include "toolkit/idl/source/preprocess.h"

/** Ends the process with a message unless idlc has the version that the back-end was built for. */
void idl_require_own_version(void);

/** Takes the file, -I and -D from idlc's command line. `path` stays NULL if it compiles no file. */
void idl_take_input(struct idl_input *input_out);

#endif
