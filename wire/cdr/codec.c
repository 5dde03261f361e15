/* SPDX-License-Identifier: Apache-2.0 */
/* The functions that the generated code of large types calls; see <apus/codec.h>. */
#include <apus/codec.h>

ptrdiff_t apus_codec_put_strings(uint8_t *body, size_t at, size_t end, const uint8_t *first,
				 size_t count, size_t bound)
{
	APUS_CODEC_CHECK(at + 4 <= end, APUS_ELIMIT);
	apus_codec_store(body + at, 0, 4);
	for (; count > 0 && (ptrdiff_t)at >= 0; count--, first += sizeof(char *))
		at = (size_t)apus_codec_put_string(body, apus_codec_align(at, 4), end,
						   bound ? first : apus_codec_text(first), bound);
	return (ptrdiff_t)at;
}

ptrdiff_t apus_codec_get_strings(const uint8_t *body, size_t at, size_t end, uint8_t *first,
				 size_t count, size_t bound, struct apus_codec_arena *arena)
{
	for (; count > 0; count--, first += sizeof(char *)) {
		const size_t start = apus_codec_align(at, 4) + 4;
		size_t bytes;

		APUS_CODEC_EXPECT(start <= end);
		bytes = apus_codec_load(body + start - 4, 4);
		at = start + bytes;
		APUS_CODEC_EXPECT(bytes && at <= end);
		if (bound)
			APUS_CODEC_EXPECT(bytes - 1 <= bound &&
					  apus_codec_get_text(first, body + start, bytes));
		else
			APUS_CODEC_EXPECT(
				apus_codec_get_unbounded(first, body + start, bytes, arena));
	}
	return (ptrdiff_t)at;
}

struct apus_codec_member apus_codec_shared_header(const uint8_t *body, size_t at, size_t end,
						  int version)
{
	return apus_codec_header(body, at, end, version);
}
