/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Interop: ROS 2 ignores bytes behind the last field of a message. With Fast DDS, rmw_serialize() of Humble and Jazzy
 * leaves some, and bags keep them. For any other type they show that the writer has another layout.
 */
#ifndef APUS_WIRE_CDR_SURPLUS_H
#define APUS_WIRE_CDR_SURPLUS_H

#include <string.h>

#include <apus/type.h>

/** What a reader allows beyond the bound of such a type; a choice. */
#define APUS_WIRE_SURPLUS_BYTES 64

static inline bool apus_wire_allows_surplus(const struct apus_type *type)
{
	return type->name && strstr(type->name, "::dds_::");
}

#endif
