/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Encoding around sequences whose elements the application writes straight into the payload.
 *
 * The first pass leaves a hole for the elements of each such sequence. The second pass encodes the
 * other members again, with their final values, and never writes into a hole that it has yet to pass.
 */
#ifndef APUS_WIRE_CDR_IN_PLACE_H
#define APUS_WIRE_CDR_IN_PLACE_H

#include <apus/type.h>

#define APUS_WIRE_HOLES_MAX 8

/** Where the holes begin and end, counted from the end of the encapsulation header, in rising order. */
struct apus_wire_holes {
	uint32_t count;
	uint32_t offset_bytes[APUS_WIRE_HOLES_MAX];
	uint32_t end_bytes[APUS_WIRE_HOLES_MAX];
};

/** The first pass. It points the `data` of up to APUS_WIRE_HOLES_MAX sequences into `out`.
 *  Returns 0; APUS_EINVAL if one of them is not in the sample; APUS_ENOTSUP if its elements
 *  look different in the payload or are misaligned there; or an error of apus_type_encode(). */
int apus_wire_encode_holes(const struct apus_type *type, const void *sample, int representation,
			   struct apus_sequence *const *sequences, uint32_t count, void *out,
			   size_t out_bytes, struct apus_wire_holes *holes_out);

/** True if a sequence of the sample begins in `out` and does not lie within one hole. Reads no elements
 *  that could be in a hole. */
bool apus_wire_outgrows_holes(const struct apus_type *type, const void *sample, const void *out,
			      size_t out_bytes, const struct apus_wire_holes *holes);

/** The second pass. Returns the bytes of the payload; APUS_ENOTSUP or APUS_ELIMIT if the elements no
 *  longer lie where they belong, which leaves them intact; or APUS_EENCODING. */
int apus_wire_encode_around(const struct apus_type *type, const void *sample, int representation,
			    void *out, size_t out_bytes, struct apus_wire_holes holes);

/** True if a sample of the type can hold a sequence, other than behind a pointer. */
bool apus_wire_has_sequence(const struct apus_type *type);

#endif
