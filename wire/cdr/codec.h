/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the generated codec of a type (<apus/codec.h>). struct apus_type cannot grow, so a codec takes
 * the place of a program, and begins with a step that no program has.
 */
#ifndef APUS_WIRE_CDR_CODEC_H
#define APUS_WIRE_CDR_CODEC_H

#include "base/atomics.h"
#include "wire/cdr/cdr.h"

#include <apus/codec.h>

/** The codec at `ops`, which belongs to `type` and may be NULL. Returns NULL for a program, for another
 *  version, and for a copy of the descriptor in which the application has changed the members. */
static APUS_ALWAYS_INLINE const struct apus_codec *apus_wire_codec(const struct apus_type *type,
								   const struct apus_op *ops)
{
	if (!ops || ops->code != APUS_OP_CODEC || APUS_UNLIKELY(ops->index != APUS_CODEC_VERSION))
		return NULL;
	if (APUS_UNLIKELY(ops->parent != type) &&
	    (ops->parent->members != type->members ||
	     ops->parent->member_count != type->member_count ||
	     ops->parent->extensibility != type->extensibility))
		return NULL;
	return (const struct apus_codec *)ops;
}

/** The codec for the representation of a payload, or NULL. The codec checks the header itself. */
static APUS_ALWAYS_INLINE const struct apus_codec *
apus_wire_codec_for(const struct apus_type *type, const uint8_t *payload, size_t bytes)
{
	if (APUS_UNLIKELY(bytes < APUS_WIRE_ENCAP_BYTES))
		return NULL;
	return apus_wire_codec(type,
			       payload[1] < APUS_WIRE_CDR2_LE ? type->ops_xcdr1 : type->ops_xcdr2);
}

#endif
