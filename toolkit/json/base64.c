/* SPDX-License-Identifier: Apache-2.0 */
/* Base64, both ways; see base64.h. */
#include "toolkit/json/base64.h"

#include <nettle/base64.h>

void base64_encode(const uint8_t *data, size_t bytes, char *out)
{
	base64_encode_raw(out, bytes, data);
}

bool base64_decode(const char *text, size_t length, uint8_t *out, size_t *bytes_out)
{
	struct base64_decode_ctx context;

	base64_decode_init(&context);
	return length % 4 == 0 && base64_decode_update(&context, bytes_out, out, length, text) &&
	       base64_decode_final(&context);
}
