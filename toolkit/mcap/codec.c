/* SPDX-License-Identifier: Apache-2.0 */
/* Compression and checksums of MCAP chunks; see codec.h. */
#include "toolkit/mcap/codec.h"

#include <libdeflate.h>
#include <lz4frame.h>
#include <zstd.h>

/* A recorder must keep up with its sources, so speed comes before size. */
#define ZSTD_LEVEL 1
/* Output room for one call of a decompressor. */
#define STEP_BYTES ((size_t)4 << 20)

static const char *const names[MCAP_COMPRESSIONS] = {"", "lz4", "zstd"};

void mcap_codec_fini(struct mcap_codec *codec)
{
	ZSTD_freeCCtx(codec->zstd_compressor);
	ZSTD_freeDCtx(codec->zstd_decompressor);
	LZ4F_freeDecompressionContext(codec->lz4_decompressor);
}

const char *mcap_compression_name(enum mcap_compression compression)
{
	return names[compression];
}

enum mcap_compression mcap_compression_named(const void *name, size_t bytes)
{
	for (int i = 0; i < MCAP_COMPRESSIONS; i++)
		if (strlen(names[i]) == bytes && memcmp(names[i], name, bytes) == 0)
			return i;
	return MCAP_COMPRESSIONS;
}

uint32_t mcap_crc(uint32_t crc, const void *data, size_t bytes)
{
	return bytes ? libdeflate_crc32(crc, data, bytes) : crc;
}

/* Returns the compressed size, or SIZE_MAX. */
static size_t compress_into(struct mcap_codec *codec, enum mcap_compression compression,
			    const uint8_t *data, size_t bytes, uint8_t *out, size_t room)
{
	size_t n;

	if (compression == MCAP_LZ4) {
		n = LZ4F_compressFrame(out, room, data, bytes, NULL);
		return LZ4F_isError(n) ? SIZE_MAX : n;
	}
	if (!codec->zstd_compressor)
		codec->zstd_compressor = ZSTD_createCCtx();
	if (!codec->zstd_compressor)
		return SIZE_MAX;
	n = ZSTD_compressCCtx(codec->zstd_compressor, out, room, data, bytes, ZSTD_LEVEL);
	return ZSTD_isError(n) ? SIZE_MAX : n;
}

bool mcap_compress(struct mcap_codec *codec, enum mcap_compression compression, const uint8_t *data,
		   size_t bytes, struct mcap_buffer *out)
{
	size_t before = out->bytes, room, n;
	uint8_t *at;

	if (compression == MCAP_UNCOMPRESSED)
		return false;
	room = compression == MCAP_LZ4 ? LZ4F_compressFrameBound(bytes, NULL)
				       : ZSTD_compressBound(bytes);
	at = mcap_extend(out, room);
	if (!at)
		return false;
	n = compress_into(codec, compression, data, bytes, at, room);
	out->bytes = before + (n < bytes ? n : 0);
	return n < bytes;
}

static bool start_frame(struct mcap_codec *codec, enum mcap_compression compression)
{
	if (compression == MCAP_ZSTD) {
		if (!codec->zstd_decompressor)
			codec->zstd_decompressor = ZSTD_createDCtx();
		return codec->zstd_decompressor &&
		       !ZSTD_isError(
			       ZSTD_DCtx_reset(codec->zstd_decompressor, ZSTD_reset_session_only));
	}
	/* A context is in an undefined state after malformed input, so each chunk gets a new one. */
	LZ4F_freeDecompressionContext(codec->lz4_decompressor);
	codec->lz4_decompressor = NULL;
	return !LZ4F_isError(
		LZ4F_createDecompressionContext(&codec->lz4_decompressor, LZ4F_VERSION));
}

/* One call of the decompressor. *bytes is the room at `out`, and then the bytes produced. */
static bool step(struct mcap_codec *codec, enum mcap_compression compression, struct mcap_input *in,
		 void *out, size_t *bytes)
{
	ZSTD_inBuffer source = {in->at, in->left, 0};
	ZSTD_outBuffer target = {out, *bytes, 0};
	bool good;

	if (compression == MCAP_ZSTD) {
		good = !ZSTD_isError(
			ZSTD_decompressStream(codec->zstd_decompressor, &target, &source));
		*bytes = target.pos;
	} else {
		source.pos = in->left;
		good = !LZ4F_isError(LZ4F_decompress(codec->lz4_decompressor, out, bytes, in->at,
						     &source.pos, NULL));
	}
	mcap_take(in, source.pos);
	return good;
}

bool mcap_decompress(struct mcap_codec *codec, enum mcap_compression compression,
		     struct mcap_input in, size_t limit_bytes, struct mcap_buffer *out)
{
	if (compression == MCAP_UNCOMPRESSED) {
		mcap_put_bytes(out, in.at, in.left < limit_bytes ? in.left : limit_bytes);
		return !out->failed;
	}
	if (!start_frame(codec, compression))
		return false;
	while (out->bytes < limit_bytes) {
		size_t before = out->bytes, unread = in.left;
		size_t bytes =
			limit_bytes - before < STEP_BYTES ? limit_bytes - before : STEP_BYTES;
		uint8_t *at = mcap_extend(out, bytes);

		if (!at || !step(codec, compression, &in, at, &bytes))
			return false;
		out->bytes = before + bytes;
		if (bytes == 0 && in.left == unread)
			break;
	}
	return true;
}
