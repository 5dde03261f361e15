/* SPDX-License-Identifier: Apache-2.0 */
/* The Internet checksum of long runs of bytes; see bytes.h. */
#include "ip/bytes.h"

#if defined(__x86_64__)
#define AVX2 __attribute__((target("avx2")))

typedef uint64_t lanes __attribute__((vector_size(32)));

/* As apus_ip_sum_blocks_narrow(); `to` gets a copy if there is to be one. */
AVX2 static APUS_ALWAYS_INLINE uint64_t pass_avx2(bool copies, uint8_t *to, const uint8_t *from,
						  size_t block_count)
{
	lanes words = {0}, high = {0};

	for (size_t at = 0; at < 64 * block_count; at += 64) {
		lanes a, b;

		memcpy(&a, from + at, sizeof(a));
		memcpy(&b, from + at + 32, sizeof(b));
		if (copies) {
			memcpy(to + at, &a, sizeof(a));
			memcpy(to + at + 32, &b, sizeof(b));
		}
		words += a + b;
		high += (a >> 32) + (b >> 32);
	}
	words += high - (high << 32);
	return words[0] + words[1] + words[2] + words[3];
}

AVX2 static uint64_t sum_avx2(const uint8_t *p, size_t block_count)
{
	return pass_avx2(false, NULL, p, block_count);
}

AVX2 static uint64_t copy_avx2(uint8_t *to, const uint8_t *from, size_t block_count)
{
	return pass_avx2(true, to, from, block_count);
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

uint64_t apus_ip_copy_blocks(uint8_t *to, const uint8_t *from, size_t block_count)
{
#if defined(__x86_64__)
	if (APUS_LIKELY(__builtin_cpu_supports("avx2")))
		return copy_avx2(to, from, block_count);
#endif
	memcpy(to, from, 64 * block_count);
	return apus_ip_sum_blocks_narrow(from, block_count);
}
