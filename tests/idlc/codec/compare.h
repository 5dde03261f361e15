/* SPDX-License-Identifier: Apache-2.0 */
/* Compares generated codecs with the walk over descriptors. A difference aborts the process. */
#ifndef TESTS_IDLC_CODEC_COMPARE_H
#define TESTS_IDLC_CODEC_COMPARE_H

#include <apus/type.h>

#define COMPARE_ROOM (1 << 20)

/** Encodes the sample of this seed both ways, also with too little room. The codec must not decline
 *  the result. Returns the bytes of the payload; `payload_out` has COMPARE_ROOM. */
size_t compare_sample(const struct apus_type *type, int representation, uint64_t seed,
		      uint8_t *payload_out);

/** Encodes a sample in which some values break the rules of their types. */
void compare_bad_sample(const struct apus_type *type, int representation, uint64_t seed);

/** Decodes and views any bytes both ways, and extracts their key. Returns true if the generated
 *  decoder has accepted them. */
bool compare_payload(const struct apus_type *type, const uint8_t *payload, size_t bytes);

#endif
