/* SPDX-License-Identifier: Apache-2.0 */
/* The Internet checksum of long runs of bytes; see bytes.h. */
#include "ip/bytes.h"

#if defined(__x86_64__)
typedef uint64_t lanes __attribute__((vector_size(32)));

__attribute__((target("avx2"))) static uint64_t sum_avx2(const uint8_t *p, size_t block_count)
{
	lanes words = {0}, high = {0};

	for (; block_count > 0; block_count--, p += 64) {
		lanes a, b;

		memcpy(&a, p, sizeof(a));
		memcpy(&b, p + 32, sizeof(b));
		words += a + b;
		high += (a >> 32) + (b >> 32);
	}
	words += high - (high << 32);
	return words[0] + words[1] + words[2] + words[3];
}
#endif

uint64_t apus_ip_sum_blocks_wide(const uint8_t *p, size_t block_count)
{
#if defined(__x86_64__)
	if (__builtin_cpu_supports("avx2"))
		return sum_avx2(p, block_count);
#endif
	return apus_ip_sum_blocks_narrow(p, block_count);
}
