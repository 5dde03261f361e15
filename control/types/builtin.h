/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The identity of the built-in topic types.
 *
 * Their endpoints announce no type information: peers define ShapeType in several ways, and would
 * stop matching by name. Instead, a vendor parameter carries the type's number, so that a
 * participant with type_matching = strict can still be sure of the type.
 */
#ifndef APUS_CONTROL_TYPES_BUILTIN_H
#define APUS_CONTROL_TYPES_BUILTIN_H

#include <apus/type.h>

#include "wire/discovery/record.h"

/** The number of a built-in type on the wire, from 1; 0 for any other descriptor. */
uint8_t apus_ctl_builtin_type_number(const struct apus_type *type);

/** True if `type` comes from IDL, `other` announces a built-in type, and they differ in a member that both have. */
bool apus_ctl_differs_from_builtin(const struct apus_type *type,
				   const struct apus_wire_endpoint_record *other);

/** True if both types are known, by their number or their hash, and are the same. */
bool apus_ctl_same_known_type(const struct apus_wire_endpoint_record *a,
			      const struct apus_wire_endpoint_record *b);

#endif
