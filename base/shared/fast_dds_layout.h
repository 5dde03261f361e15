/* SPDX-License-Identifier: Apache-2.0 */
/* How a replay or a store says that its samples still have the layout of Fast DDS. */
#ifndef APUS_BASE_SHARED_FAST_DDS_LAYOUT_H
#define APUS_BASE_SHARED_FAST_DDS_LAYOUT_H

#include <apus/user_data.h>
#include <string.h>

/** Ends the USER_DATA, without the NUL, of a writer that passes on samples of Fast DDS unconverted.
 *  Readers that could misread them do not match it. */
#define APUS_FAST_DDS_LAYOUT_DATA "apus.layout=fast_dds;"

/** True if a USER_DATA ends so. Any thread. */
static inline bool apus_user_data_has_fast_dds_layout(struct apus_bytes user_data)
{
	const size_t bytes = sizeof(APUS_FAST_DDS_LAYOUT_DATA) - 1;

	return user_data.bytes >= bytes &&
	       memcmp((const char *)user_data.data + user_data.bytes - bytes,
		      APUS_FAST_DDS_LAYOUT_DATA, bytes) == 0;
}

#endif
