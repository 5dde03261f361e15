/* SPDX-License-Identifier: Apache-2.0 */
/* Compression and checksums of MCAP chunks, by libzstd, liblz4 and libdeflate. */
#ifndef APUS_TOOLS_MCAP_CODEC_H
#define APUS_TOOLS_MCAP_CODEC_H

#include "toolkit/mcap/format.h"

enum mcap_compression { MCAP_UNCOMPRESSED, MCAP_LZ4, MCAP_ZSTD, MCAP_COMPRESSIONS };

/** Library contexts that are reused from chunk to chunk. Zero-initialise; one thread at a time. */
struct mcap_codec {
	struct ZSTD_CCtx_s *zstd_compressor;
	struct ZSTD_DCtx_s *zstd_decompressor;
	struct LZ4F_dctx_s *lz4_decompressor;
};

void mcap_codec_fini(struct mcap_codec *codec);

/** The name that a file has for a compression: "", "lz4" or "zstd". */
const char *mcap_compression_name(enum mcap_compression compression);
/** The compression of that name, or MCAP_COMPRESSIONS. */
enum mcap_compression mcap_compression_named(const void *name, size_t bytes);

/** Continues a CRC-32 (ISO 3309), which starts at 0. */
uint32_t mcap_crc(uint32_t crc, const void *data, size_t bytes);

/** Appends the compressed form of the data to `out`. Returns false if that would not be smaller. */
bool mcap_compress(struct mcap_codec *codec, enum mcap_compression compression, const uint8_t *data,
		   size_t bytes, struct mcap_buffer *out);

/**
 * Decompresses into the empty buffer `out`, up to `limit_bytes`. The buffer grows with the bytes
 * that the input really yields, so a false size in a file allocates little. Returns false if the
 * input is malformed or memory is short. Input that is merely cut short yields its whole blocks.
 */
bool mcap_decompress(struct mcap_codec *codec, enum mcap_compression compression,
		     struct mcap_input in, size_t limit_bytes, struct mcap_buffer *out);

#endif
