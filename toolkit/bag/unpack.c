/* SPDX-License-Identifier: Apache-2.0 */
/* Decompresses the files and messages of a bag; see unpack.h. */
#include "toolkit/bag/unpack.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>
#include <zstd.h>

#include "toolkit/mcap/reader.h"

#define BLOCK_BYTES (128 << 10)

const char *unpack_directory(void)
{
	const char *directory = getenv("TMPDIR");

	return directory && *directory ? directory : "/var/tmp";
}

static bool write_all(int fd, const uint8_t *data, size_t bytes)
{
	for (ssize_t n; bytes > 0; data += n, bytes -= (size_t)n) {
		n = write(fd, data, bytes);
		if (n < 0)
			return false;
	}
	return true;
}

static int copy(ZSTD_DCtx *context, int from, int to, bool *is_whole_out)
{
	uint8_t packed[BLOCK_BYTES], plain[BLOCK_BYTES];
	ssize_t bytes;

	while ((bytes = read(from, packed, sizeof(packed))) > 0) {
		/* zstd leaves the last byte of a frame unread until all its output is taken. */
		for (ZSTD_inBuffer in = {packed, (size_t)bytes, 0}; in.pos < in.size;) {
			ZSTD_outBuffer out = {plain, sizeof(plain), 0};
			size_t rest = ZSTD_decompressStream(context, &out, &in);

			*is_whole_out = rest == 0;
			if (ZSTD_isError(rest))
				return 0;
			if (!write_all(to, plain, out.pos))
				return -errno;
		}
	}
	return bytes < 0 ? -errno : 0;
}

int unpack_file(int fd, bool *is_whole_out)
{
	int plain = open(unpack_directory(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600), rc;
	ZSTD_DCtx *context;

	*is_whole_out = false;
	if (plain < 0)
		return -errno;
	context = ZSTD_createDCtx();
	rc = context ? copy(context, fd, plain, is_whole_out) : -ENOMEM;
	ZSTD_freeDCtx(context);
	if (rc == 0)
		return plain;
	close(plain);
	return rc;
}

bool unpack_message(struct mcap_codec *codec, struct mcap_buffer *buffer, struct mcap_message *m)
{
	buffer->bytes = 0;
	buffer->failed = false;
	if (ZSTD_findFrameCompressedSize(m->data, m->bytes) != m->bytes ||
	    !mcap_decompress(codec, MCAP_ZSTD, (struct mcap_input){m->data, m->bytes},
			     MCAP_CHUNK_BYTES_MAX, buffer) ||
	    buffer->bytes == MCAP_CHUNK_BYTES_MAX)
		return false;
	m->data = buffer->data;
	m->bytes = buffer->bytes;
	return true;
}
