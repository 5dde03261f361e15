/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the two ways to serialise share: the walk over descriptors (cdr/encode.c, cdr/decode.c) and
 * the programs (program_*.c), which call the walk for what they have no step for.
 *
 * Invariant: `pos <= end`, nothing at or beyond `end` is written; padding is written as zeros.
 */
#ifndef APUS_WIRE_CODER_H
#define APUS_WIRE_CODER_H

#include "wire/bytes.h"
#include "wire/cdr/cdr.h"

/** The payload being written; `pos` counts from the end of the encapsulation header. */
struct apus_wire_encoder {
	uint8_t *base;
	size_t pos;
	size_t end;
	size_t origin; /* what alignment refers to, see cdr.h */
	uint8_t align_max;
	bool xcdr2;
	bool swap;
	bool key_only;                       /* see encode_key_struct() */
	struct apus_wire_in_place *in_place; /* NULL unless there are holes; see in_place.h */
};

/** A payload being read, and the memory for what does not fit into the sample itself. */
struct apus_wire_decoder {
	struct apus_wire_cdr c;
	uint8_t *arena;
	size_t arena_used;
	size_t arena_bytes;
	bool key_only;
	bool keys_by_id; /* key-only: ordered by member id, structs without DHEADER */
	uint8_t slack;   /* key-only: bytes behind the keys that may be padding */
	bool borrow;     /* strings and numbers may stay in the payload */
};

/** apus_type_decode() by descriptor alone, into the decoder's arena. Same results and errors. */
int apus_wire_cdr_decode(struct apus_wire_decoder *d, const struct apus_type *type,
			 const void *payload, size_t payload_bytes, void *sample);

/** One member of a struct that is not mutable, by descriptor. Returns 0 or what encoding returns. */
int apus_wire_encode_member(struct apus_wire_encoder *e, const struct apus_member *m,
			    const uint8_t *object, int depth);

/** A member whose header has been reserved, and whose value is being written. */
struct apus_wire_open_member {
	size_t start; /* of the value; 0: the header is complete */
	size_t outer_origin;
};

/** Writes the header of a member of a mutable struct, or under XCDR1 of an optional one. Its value
 *  follows, then apus_wire_end_member(). Both return 0 or APUS_ELIMIT. */
int apus_wire_begin_member(struct apus_wire_encoder *e, const struct apus_member *m,
			   struct apus_wire_open_member *open_out);
int apus_wire_end_member(struct apus_wire_encoder *e, const struct apus_member *m,
			 const struct apus_wire_open_member *open);

/** Ends the members of a mutable struct, which XCDR1 marks. Returns 0 or APUS_ELIMIT. */
int apus_wire_end_members(struct apus_wire_encoder *e);

/** As apus_wire_encode_member(), reading; the member's place in `object` must be zero. */
int apus_wire_decode_member(struct apus_wire_decoder *d, const struct apus_member *m,
			    uint8_t *object, int depth);

/** Writes zeros up to the next multiple of min(align, align_max). Returns 0 or APUS_ELIMIT. */
static inline int apus_wire_write_align(struct apus_wire_encoder *e, size_t align)
{
	size_t mask = (align < e->align_max ? align : e->align_max) - 1;
	size_t gap = -(e->pos - e->origin) & mask;

	if (gap > e->end - e->pos)
		return APUS_ELIMIT;
	for (; gap; gap--)
		e->base[e->pos++] = 0;
	return 0;
}

/** Stores a uint32 at a place already reserved. */
static inline void apus_wire_store_u32(const struct apus_wire_encoder *e, size_t pos,
				       uint32_t value)
{
	if (e->swap)
		value = __builtin_bswap32(value);
	memcpy(e->base + pos, &value, 4);
}

/** Writes a uint32, aligned. Returns 0 or APUS_ELIMIT. */
static inline int apus_wire_write_u32(struct apus_wire_encoder *e, uint32_t value)
{
	int rc = apus_wire_write_align(e, 4);

	if (rc)
		return rc;
	if (e->end - e->pos < 4)
		return APUS_ELIMIT;
	apus_wire_store_u32(e, e->pos, value);
	e->pos += 4;
	return 0;
}

/** Reserves `bytes` of the arena, aligned in memory. NULL if it is too small. */
static inline void *apus_wire_arena_take(struct apus_wire_decoder *d, size_t bytes, size_t align)
{
	size_t gap = -((uintptr_t)d->arena + d->arena_used) & (align - 1);
	size_t left = d->arena_bytes - d->arena_used;
	void *p;

	if (gap > left || bytes > left - gap)
		return NULL;
	p = d->arena + d->arena_used + gap;
	d->arena_used += gap + bytes;
	return p;
}

/** True if numbers of this size at `p` can be used where they lie. */
static inline bool apus_wire_is_aligned(const void *p, size_t bytes)
{
	return ((uintptr_t)p & (bytes - 1)) == 0;
}

#endif
