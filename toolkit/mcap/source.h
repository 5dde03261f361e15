/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a reader, and its access to the records and chunks of the file. Private. */
#ifndef APUS_TOOLS_MCAP_SOURCE_H
#define APUS_TOOLS_MCAP_SOURCE_H

#include "toolkit/mcap/codec.h"
#include "toolkit/mcap/reader.h"

/** A part of the file that holds messages: a chunk, or a run of records outside chunks. */
struct mcap_span {
	uint64_t offset, bytes;
	uint64_t start_ns, end_ns;
	bool is_chunk;
	bool reported; /* its damage has been reported */
};

struct mcap_reader {
	int fd;
	struct mcap_reader_options options;
	struct mcap_contents contents;
	struct mcap_codec codec;
	struct mcap_buffer window; /* the bytes of the file at window_offset */
	uint64_t window_offset;
	int read_error;           /* -errno of the last failed read */
	struct mcap_buffer spans; /* struct mcap_span; sorted by start time once the file is open */
	size_t definition_bytes;
	uint32_t schema_ids; /* all schema ids are below this */
	bool orphans_reported, disorder_reported;
	struct mcap_schema *schemas[MCAP_IDS];
	struct mcap_channel *channels[MCAP_IDS];
};

/** The fields of a Chunk record in front of its data. */
struct mcap_chunk {
	uint64_t uncompressed_bytes, data_offset, data_bytes;
	uint32_t crc; /* 0: none */
	enum mcap_compression compression;
};

/** Reports damage that costs messages or their order. */
__attribute__((format(printf, 2, 3))) void mcap_report(struct mcap_reader *reader,
						       const char *format, ...);

/** Bytes of the file, valid until the next call; fewer at its end or above the size limit. */
struct mcap_input mcap_read(struct mcap_reader *reader, uint64_t offset, uint64_t bytes);

/** Reads the header of the chunk at `offset`. Returns false unless its sizes agree. */
bool mcap_read_chunk_header(struct mcap_reader *reader, uint64_t offset,
			    struct mcap_chunk *chunk_out);

/**
 * Puts the records of a span into the buffer `out`. Of a chunk that the end of the file cuts off,
 * these are the records that can be decompressed. Returns false, after a report, for a damaged span.
 */
bool mcap_load_span(struct mcap_reader *reader, struct mcap_span *span, struct mcap_buffer *out);

/** Registers a Schema or Channel record, unless its id is known. Returns false if malformed. */
bool mcap_define(struct mcap_reader *reader, uint8_t opcode, struct mcap_input body);
/** Forgets all schemas and channels. */
void mcap_forget_definitions(struct mcap_reader *reader);

#endif
