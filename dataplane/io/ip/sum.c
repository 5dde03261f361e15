/* SPDX-License-Identifier: Apache-2.0 */
/* The Internet checksum of long runs of bytes; see bytes.h. */
#include "dataplane/io/ip/bytes.h"

#if defined(__x86_64__)
#define AVX2 __attribute__((target("avx2")))

typedef uint64_t lanes __attribute__((vector_size(32)));
typedef int32_t half_lanes __attribute__((vector_size(32)));

/* As in apus_ip_sum_blocks_narrow(). */
AVX2 static APUS_ALWAYS_INLINE uint64_t total(lanes words, lanes high)
{
	words += high - (high << 32);
	return words[0] + words[1] + words[2] + words[3];
}

AVX2 static uint64_t sum_avx2(const uint8_t *p, size_t block_count)
{
	lanes words = {0}, high = {0};

	for (size_t at = 0; at < 64 * block_count; at += 64) {
		lanes a, b;

		memcpy(&a, p + at, sizeof(a));
		memcpy(&b, p + at + 32, sizeof(b));
		words += a + b;
		high += (a >> 32) + (b >> 32);
	}
	return total(words, high);
}

/* At least 32 bytes. The last 32 may overlap those before; what they repeat is not summed. */
AVX2 static uint64_t copy_avx2(uint8_t *to, const uint8_t *from, size_t bytes)
{
	const half_lanes offsets = {0, 4, 8, 12, 16, 20, 24, 28};
	const size_t last = bytes - sizeof(lanes);
	lanes a, words = {0}, high = {0};

	for (size_t at = 0; at < last; at += sizeof(a)) {
		memcpy(&a, from + at, sizeof(a));
		memcpy(to + at, &a, sizeof(a));
		words += a;
		high += a >> 32;
	}
	memcpy(&a, from + last, sizeof(a));
	memcpy(to + last, &a, sizeof(a));
	a &= (lanes)(offsets >= (int32_t)(-bytes % sizeof(a)));
	return total(words + a, high + (a >> 32));
}
#endif

uint64_t apus_ip_sum_blocks_wide(const uint8_t *p, size_t block_count)
{
#if defined(__x86_64__)
	if (APUS_LIKELY(__builtin_cpu_supports("avx2")))
		return sum_avx2(p, block_count);
#endif
	return apus_ip_sum_blocks_narrow(p, block_count);
}

static APUS_NOINLINE uint64_t copy_narrow(uint8_t *to, const uint8_t *from, size_t bytes)
{
	memcpy(to, from, bytes);
	return apus_ip_sum(0, from, bytes);
}

uint64_t apus_ip_copy_words(uint8_t *to, const uint8_t *from, size_t bytes)
{
#if defined(__x86_64__)
	if (APUS_LIKELY(bytes >= sizeof(lanes) && __builtin_cpu_supports("avx2")))
		return copy_avx2(to, from, bytes);
#endif
	return copy_narrow(to, from, bytes);
}
