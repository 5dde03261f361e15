/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libFuzzer target: the generated codecs of random types against the walk over their descriptors.
 *
 * Input: a byte for the type, a byte of flags, and two bytes that seed a sample. Flag 1 selects XCDR2.
 * With flag 2 the rest is a payload. Otherwise it damages the sample's payload: each three bytes are
 * a position and a number to add there, where 0 cuts the payload short.
 */
#include "tests/idlc/codec/compare.h"

#define SHAPE(name) extern const struct apus_type name##_type;
#include "random_table.h"
#undef SHAPE

static const struct apus_type *const types[] = {
#define SHAPE(name) &name##_type,
#include "random_table.h"
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
	static uint8_t payload[COMPARE_ROOM];
	const struct apus_type *type;
	size_t payload_bytes, seed;
	int representation;

	if (bytes < 4)
		return 0;
	type = types[data[0] % (sizeof(types) / sizeof(types[0]))];
	if (data[1] & 2) {
		compare_payload(type, data + 4, bytes - 4);
		return 0;
	}
	/* Making the values of the largest types would take most of the time. */
	if (type->size_bytes > 4096)
		return 0;
	representation = data[1] & 1 ? APUS_XCDR2 : APUS_XCDR1;
	seed = data[2] | data[3] << 8;
	compare_bad_sample(type, representation, seed);
	payload_bytes = compare_sample(type, representation, seed, payload);
	for (size_t i = 4; i + 3 <= bytes; i += 3) {
		const size_t at = (data[i] | data[i + 1] << 8) % payload_bytes;

		payload[at] += data[i + 2];
		if (data[i + 2] == 0)
			payload_bytes = at + 1;
	}
	compare_payload(type, payload, payload_bytes);
	return 0;
}
