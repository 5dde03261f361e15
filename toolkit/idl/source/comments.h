/* SPDX-License-Identifier: Apache-2.0 */
/* Annotations in comments, as in `long id; //@key` (Connext, and XTypes' alternative syntax). */
#ifndef APUS_IDLC_COMMENTS_H
#define APUS_IDLC_COMMENTS_H

/**
 * Rewrites each such annotation in place as `@@name(argument)`, which survives the preprocessor.
 * Warns of comments that only look like one. `path` names the file in messages.
 */
void idl_expose_comments(const char *path, char *text);

#endif
