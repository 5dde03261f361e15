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

/* What is behind the last block. The barrier keeps compilers from making a long way for many words. */
static APUS_ALWAYS_INLINE uint64_t copy_singly(uint8_t *to, const uint8_t *from, size_t at,
					       size_t end)
{
	uint64_t sum = 0;

	for (; APUS_UNLIKELY(at < end); at += 4) {
		uint32_t word = apus_ip_load32(from + at);

		memcpy(to + at, &word, sizeof(word));
		sum += word;
		__asm__("" : "+r"(sum));
	}
	return sum;
}

AVX2 static uint64_t copy_avx2(uint8_t *to, const uint8_t *from, size_t bytes)
{
	return pass_avx2(true, to, from, bytes / 64) +
	       copy_singly(to, from, bytes & ~(size_t)63, bytes);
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
	if (APUS_LIKELY(__builtin_cpu_supports("avx2")))
		return copy_avx2(to, from, bytes);
#endif
	return copy_narrow(to, from, bytes);
}
