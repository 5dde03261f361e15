/* SPDX-License-Identifier: Apache-2.0 */
/* The traits of a local type that decide what each peer is told and sent (wire/discovery/form.h). */
#ifndef APUS_CONTROL_TRAITS_H
#define APUS_CONTROL_TRAITS_H

#include "control/types/types.h"

/** Returns all enum apus_wire_trait bits that a type has. Its TypeObjects, if it has any, are in
 *  `types`. The cost is that of apus_type_check(). */
uint8_t apus_ctl_type_traits(struct apus_ctl_types *types, const struct apus_type *type);

/** True if a type has APUS_TRAIT_EXTENSIBLE, which all types have that some peer gets in XCDR2. */
bool apus_ctl_type_is_extensible(const struct apus_type *type);

#endif
