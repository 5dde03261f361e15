/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where a take of values (apus_take_many()) puts its samples: decoded into the caller's array, without a loan.
 * They come from the history (access.c), or straight from their route while the history is empty (run.c).
 */
#ifndef APUS_DATAPLANE_READER_VALUES_H
#define APUS_DATAPLANE_READER_VALUES_H

#include <apus/reader.h>

#include "wire/cdr/codec.h"
#include "wire/cdr/fixed.h"

/** A take ends after so many bytes of payloads, which bounds the time under the worker lock. */
#define APUS_DP_VALUES_BYTES (UINT32_C(1) << 20)
/** A fixed layout of up to this size is copied in line, and does not count for that. */
#define APUS_DP_VALUES_FIXED_MAX 1024

struct apus_dp_values {
	uint8_t *next; /* the place of the next value */
	uint32_t count, max;
	struct apus_sample_info *infos; /* may be NULL */
	const struct apus_type *type;
	struct apus_wire_fixed fixed; /* in XCDR1, which writers of such types use by default */
	uint64_t payload_bytes;       /* of the samples that have been decoded rather than copied */
	uint8_t *arena;               /* its unused part */
	uint32_t arena_bytes;
	bool has_failed; /* the take has stopped at a sample that it cannot decode */
	/** Gives the take a larger arena, and keeps the former one valid. Returns false if it cannot. */
	bool (*extend)(struct apus_dp_values *v, uint32_t payload_bytes);
};

/** The general case of apus_dp_values_decode(). */
bool apus_dp_values_decode_any(struct apus_dp_values *v, const uint8_t *payload, uint32_t bytes,
			       bool key_only, void *value_out);

/** Decodes a whole sample. Returns false if that fails, or if the take has had enough for one call. */
static APUS_ALWAYS_INLINE bool apus_dp_values_decode(struct apus_dp_values *v,
						     const uint8_t *payload, uint32_t bytes,
						     void *value_out)
{
	if (bytes < APUS_WIRE_ENCAP_BYTES || !apus_wire_fixed_is(&v->fixed, payload, bytes))
		return apus_dp_values_decode_any(v, payload, bytes, false, value_out);
	apus_wire_copy_body(value_out, payload + APUS_WIRE_ENCAP_BYTES,
			    bytes - APUS_WIRE_ENCAP_BYTES);
	return true;
}

/** Counts the next values as taken. */
static APUS_ALWAYS_INLINE void apus_dp_values_advance(struct apus_dp_values *v, uint32_t count)
{
	v->next += (size_t)count * v->type->size_bytes;
	v->count += count;
}

#endif
