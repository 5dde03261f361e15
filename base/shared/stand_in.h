/* SPDX-License-Identifier: Apache-2.0 */
/* The aliases that stand for wide characters in the TypeObjects of files up to 0.7. Any thread. */
#ifndef APUS_BASE_SHARED_STAND_IN_H
#define APUS_BASE_SHARED_STAND_IN_H

#include <apus/type.h>
#include <string.h>

#define APUS_WSTRING_STAND_IN "apus_wstring_unit" /* a wstring is a sequence of it */
#define APUS_WCHAR_STAND_IN   "apus_wchar_unit"

/** True if the type was built from TypeObjects with such an alias. It is not announced, because a peer would take
 *  the member for a sequence or a number. */
static inline bool apus_type_has_stand_in(const struct apus_type *type)
{
	if (apus_type_is_wstring(type) || apus_type_is_wchar(type))
		return type->name && (strcmp(type->name, APUS_WSTRING_STAND_IN) == 0 ||
				      strcmp(type->name, APUS_WCHAR_STAND_IN) == 0);
	for (uint32_t i = 0; i < type->member_count; i++)
		if (apus_type_has_stand_in(type->members[i].type))
			return true;
	return type->element && apus_type_has_stand_in(type->element);
}

#endif
