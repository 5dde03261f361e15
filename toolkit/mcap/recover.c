/* SPDX-License-Identifier: Apache-2.0 */
/* The reader's scan finds the intact chunks, and a writer takes them over; see recover.h. */
#include "toolkit/mcap/recover.h"

#include <errno.h>
#include <unistd.h>

#include "toolkit/mcap/source.h"
#include "toolkit/mcap/writer.h"

#define PRIVATE_OPCODE 0x80

struct recovery {
	struct mcap_reader *reader;
	struct mcap_writer *writer;
	struct mcap_buffer records;
	uint64_t offset; /* the file is in order up to here */
	bool was_damaged;
};

uint64_t mcap_last_time(int fd)
{
	uint8_t head[MCAP_PREFIX_BYTES + 16]; /* of a chunk: with its two times */
	uint64_t offset = MCAP_MAGIC_BYTES, last_ns = 0;

	while (pread(fd, head, sizeof(head), (off_t)offset) == (ssize_t)sizeof(head) &&
	       head[0] != 0 && head[0] != MCAP_DATA_END && mcap_load(head + 1, 8) <= UINT32_MAX) {
		const uint64_t end_ns = mcap_load(head + MCAP_PREFIX_BYTES + 8, 8);

		if (head[0] == MCAP_CHUNK && end_ns > last_ns)
			last_ns = end_ns;
		offset += MCAP_PREFIX_BYTES + mcap_load(head + 1, 8);
	}
	return last_ns;
}

/* Turns the next bytes into a private record. */
static int cover(struct recovery *m, uint64_t bytes)
{
	uint8_t prefix[MCAP_PREFIX_BYTES] = {PRIVATE_OPCODE};

	m->was_damaged = true;
	mcap_store(prefix + 1, bytes - MCAP_PREFIX_BYTES, 8);
	if (pwrite(m->reader->fd, prefix, sizeof(prefix), (off_t)m->offset) < 0)
		return -errno;
	return 0;
}

/* Takes over the definitions up to `end`. Other bytes are covered in front of a chunk, and else end the file. */
static int keep_definitions(struct recovery *m, uint64_t end, bool has_chunk_behind)
{
	int rc = 0;

	while (rc == 0 && m->offset + MCAP_PREFIX_BYTES <= end) {
		struct mcap_input in = mcap_read(m->reader, m->offset, MCAP_PREFIX_BYTES);
		const uint64_t opcode = mcap_get(&in, 1), length = mcap_get(&in, 8);
		const bool is_whole = opcode != 0 && length <= end - m->offset - MCAP_PREFIX_BYTES;
		const uint64_t bytes = is_whole ? MCAP_PREFIX_BYTES + length : end - m->offset;

		if (is_whole && length >= 2 && (opcode == MCAP_SCHEMA || opcode == MCAP_CHANNEL)) {
			in = mcap_read(m->reader, m->offset, bytes);
			rc = in.left == bytes ? mcap_writer_keep_definition(m->writer, in) : -EIO;
		} else if (!is_whole || (opcode != MCAP_HEADER && opcode != PRIVATE_OPCODE)) {
			if (!has_chunk_behind)
				break;
			rc = cover(m, bytes);
		}
		m->offset += bytes;
	}
	return rc;
}

/* Writes what can be read of a chunk that the end of the file has cut. */
static int rewrite_chunk(struct recovery *m)
{
	struct mcap_input in = {m->records.data, m->records.bytes}, body;
	struct mcap_message message;
	uint8_t opcode;
	int rc = 0;

	mcap_writer_seek(m->writer, m->offset);
	while (rc == 0 && mcap_get_record(&in, &opcode, &body))
		if (opcode == MCAP_MESSAGE && mcap_get_message(body, &message))
			rc = mcap_writer_write(m->writer, &message);
	return rc ? rc : mcap_writer_flush(m->writer);
}

static int keep_chunk(struct recovery *m, struct mcap_span *span)
{
	struct mcap_chunk chunk;
	int rc;

	if (!span->is_chunk || span->offset < m->offset)
		return -EILSEQ;
	rc = keep_definitions(m, span->offset, true);
	if (rc != 0)
		return rc;
	if (!mcap_read_chunk_header(m->reader, span->offset, &chunk) ||
	    !mcap_load_span(m->reader, span, &m->records))
		return -EIO;
	m->offset = span->offset;
	if (chunk.data_bytes > m->reader->contents.file_bytes - chunk.data_offset) {
		rc = rewrite_chunk(m);
		/* What lies behind the new chunk is the rest of the old one. */
		m->reader->contents.file_bytes = mcap_writer_file_bytes(m->writer);
	} else {
		mcap_writer_seek(m->writer, chunk.data_offset + chunk.data_bytes);
		rc = mcap_writer_keep_chunk(m->writer, span->offset, chunk.compression,
					    chunk.data_bytes,
					    (struct mcap_input){m->records.data, m->records.bytes});
	}
	m->offset = mcap_writer_file_bytes(m->writer);
	return rc;
}

static int keep_all(struct recovery *m)
{
	struct mcap_span *spans = (struct mcap_span *)m->reader->spans.data;
	int rc = m->reader->read_error;

	for (size_t i = 0; rc == 0 && i < m->reader->spans.bytes / sizeof(*spans); i++)
		rc = keep_chunk(m, &spans[i]);
	if (rc == 0)
		rc = keep_definitions(m, m->reader->contents.file_bytes, false);
	if (rc != 0 || m->reader->read_error)
		return rc ? rc : m->reader->read_error;
	mcap_writer_seek(m->writer, m->offset);
	return mcap_writer_finish(m->writer);
}

int mcap_recover(int fd)
{
	static const struct mcap_writer_options options = {.chunk_bytes = SIZE_MAX};
	struct recovery m = {.offset = MCAP_MAGIC_BYTES};
	int rc = mcap_reader_open(fd, &(struct mcap_reader_options){}, &m.reader);

	if (rc == 0 && !m.reader->contents.indexed) {
		m.writer = mcap_writer_resume(fd, &options);
		rc = m.writer ? keep_all(&m) : -ENOMEM;
	}
	mcap_writer_destroy(m.writer);
	mcap_reader_close(m.reader);
	free(m.records.data);
	return rc < 0 ? rc : m.was_damaged;
}
