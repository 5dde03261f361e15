/* SPDX-License-Identifier: Apache-2.0 */
/* Why apus_type_check() refuses a descriptor. */
#ifndef APUS_WIRE_CDR_TYPE_CHECK_H
#define APUS_WIRE_CDR_TYPE_CHECK_H

#include <apus/type.h>

/** Returns the rule that the descriptor breaks, or NULL. `*member_out` is the name of the member that
 *  breaks it, or NULL for the type itself. */
const char *apus_wire_type_fault(const struct apus_type *type, const char **member_out);

#endif
