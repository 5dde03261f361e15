/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the back-end of idlc that belongs to the running program. */
#ifndef APUS_IDLC_LOCATE_H
#define APUS_IDLC_LOCATE_H

#define IDL_BACK_END "libcycloneddsidlapus.so"

/** Returns its path, which lives until idl_free_all(), or NULL. */
const char *idl_locate_back_end(void);

#endif
