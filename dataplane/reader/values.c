/* SPDX-License-Identifier: Apache-2.0 */
/* Decoding for a take of values; see values.h. */
#include "dataplane/reader/values.h"

bool apus_dp_values_decode_any(struct apus_dp_values *v, const uint8_t *payload, uint32_t bytes,
			       bool key_only, void *value_out)
{
	int used;

	if (APUS_UNLIKELY(v->payload_bytes >= APUS_DP_VALUES_BYTES))
		return false;
	do
		used = apus_type_decode(v->type, payload, bytes, key_only, value_out, v->arena,
					v->arena_bytes);
	while (APUS_UNLIKELY(used == APUS_ELIMIT) && v->extend(v, bytes));
	v->has_failed = used < 0;
	if (APUS_UNLIKELY(used < 0))
		return false;
	v->payload_bytes += bytes;
	v->arena += used;
	v->arena_bytes -= (uint32_t)used;
	return true;
}
