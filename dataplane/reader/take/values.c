/* SPDX-License-Identifier: Apache-2.0 */
/* Decoding for a take of values; see take.h. */
#include "dataplane/reader/take/take.h"

bool apus_dp_take_decode(struct apus_dp_take *take, uint32_t idx, const uint8_t *payload,
			 uint32_t bytes, bool key_only)
{
	void *value_out = take->values + (size_t)idx * take->type->size_bytes;
	int used = APUS_ELIMIT;

	if (APUS_UNLIKELY(take->payload_bytes >= APUS_DP_VALUES_BYTES))
		return false;
	while (APUS_LIKELY(bytes <= take->largest_bytes)) {
		used = apus_type_decode(take->type, payload, bytes, key_only, value_out,
					take->arena, take->arena_bytes);
		if (APUS_LIKELY(used != APUS_ELIMIT) || !take->extend(take, bytes))
			break;
	}
	take->has_failed = used < 0;
	if (APUS_UNLIKELY(used < 0))
		return false;
	take->payload_bytes += bytes;
	take->arena += used;
	take->arena_bytes -= (uint32_t)used;
	return true;
}
