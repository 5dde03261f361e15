/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Serialisation programs: a type as a flat list of steps (enum apus_op_code), made once from its
 * descriptor. Nested structs are dissolved, numbers that lie together in memory and on the wire are
 * one copy, alignment is known where it can be.
 *
 * A program is an accelerator, never a second opinion: it writes the bytes the walk over the
 * descriptor writes; reading, it accepts only what the walk accepts, and whatever it does not accept
 * the walk judges from the start. Programs handle samples in the host's byte order, whole.
 */
#ifndef APUS_WIRE_PROGRAM_H
#define APUS_WIRE_PROGRAM_H

#include "wire/cdr/codec.h"
#include "wire/cdr/coder.h"

/** Most collections and appendable structs open at once: the type's own nesting. */
#define APUS_WIRE_OPS_DEPTH_MAX APUS_WIRE_TYPE_DEPTH_MAX

/** True if `ops` is a program that this host can run. */
static inline bool apus_wire_is_program(const struct apus_op *ops)
{
	return ops && ops->code != APUS_OP_CODEC && __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__;
}

/** True if `ops` are the steps apus_type_program() makes of the type, or a codec. Pure. */
bool apus_wire_program_is_of(const struct apus_op *ops, const struct apus_type *type,
			     int representation);

/**
 * Runs a program of a type that was checked: writes the payload of a whole sample in native order.
 * `room_bytes` is from APUS_WIRE_ENCAP_BYTES to INT_MAX. Returns what apus_type_encode() returns.
 */
int apus_wire_program_encode(const struct apus_op *ops, const void *sample, uint8_t encapsulation,
			     uint8_t *payload_out, uint32_t room_bytes);

/** apus_type_encode() for a caller that has checked the arguments, with that much room. */
static inline int apus_wire_encode_checked(const struct apus_type *type, const void *sample,
					   int representation, bool key_only, uint8_t *payload_out,
					   uint32_t room_bytes)
{
	const bool xcdr2 = representation == APUS_XCDR2;
	const struct apus_op *ops = xcdr2 ? type->ops_xcdr2 : type->ops_xcdr1;
	const struct apus_codec *codec = apus_wire_codec(type, ops);

	if (codec && !key_only)
		return codec->encode(sample, payload_out, room_bytes);
	if (!apus_wire_is_program(ops) || key_only)
		return apus_type_encode(type, sample, representation, key_only, payload_out,
					room_bytes);
	return apus_wire_program_encode(ops, sample, (uint8_t)apus_wire_encap_of(type, xcdr2),
					payload_out, room_bytes);
}

/**
 * Runs a program to read the body from its start. False: not accepted, and the walk must judge; `sample`
 * and the arena are undefined then. True: everything but padding is written, and `d->c.pos` is
 * behind the last member.
 */
bool apus_wire_program_decode(const struct apus_op *ops, struct apus_wire_decoder *d, void *sample);

#endif
