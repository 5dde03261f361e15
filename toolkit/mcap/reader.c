/* SPDX-License-Identifier: Apache-2.0 */
/* Opens an MCAP file: by its summary, or by a scan that steps over damage. See reader.h. */
#include "toolkit/mcap/source.h"

#include <errno.h>
#include <inttypes.h>
#include <unistd.h>

/* Messages outside chunks are read in runs of this size. */
#define RUN_BYTES   ((uint64_t)1 << 20)
#define BLOCK_BYTES ((uint64_t)8 << 10)

/* Reports a fault that costs none of the messages in the file. */
static void remark(const struct mcap_reader *r, const char *text)
{
	if (r->options.report)
		r->options.report(r->options.user, text);
}

static size_t span_count(const struct mcap_reader *r)
{
	return r->spans.bytes / sizeof(struct mcap_span);
}

static void add_span(struct mcap_reader *r, const struct mcap_span *span)
{
	if (span_count(r) == 0 || span->start_ns < r->contents.start_ns)
		r->contents.start_ns = span->start_ns;
	if (span_count(r) == 0 || span->end_ns > r->contents.end_ns)
		r->contents.end_ns = span->end_ns;
	r->contents.chunk_count += span->is_chunk;
	mcap_put_bytes(&r->spans, span, sizeof(*span));
}

static int by_offset(const void *left, const void *right)
{
	const struct mcap_span *a = left, *b = right;

	return (a->offset > b->offset) - (a->offset < b->offset);
}

static int by_start_time(const void *left, const void *right)
{
	const struct mcap_span *a = left, *b = right;

	if (a->start_ns != b->start_ns)
		return a->start_ns > b->start_ns ? 1 : -1;
	return by_offset(left, right);
}

static void sort_spans(struct mcap_reader *r, int (*compare)(const void *, const void *))
{
	if (span_count(r) > 1)
		qsort(r->spans.data, span_count(r), sizeof(struct mcap_span), compare);
}

/* Reads the opcode and length of a record. Returns false unless it ends at or before `end`. */
static bool read_prefix(struct mcap_reader *r, uint64_t offset, uint64_t end, uint8_t *opcode_out,
			uint64_t *length_out)
{
	struct mcap_input in = mcap_read(r, offset, MCAP_PREFIX_BYTES);

	*opcode_out = (uint8_t)mcap_get(&in, 1);
	*length_out = mcap_get(&in, 8);
	return !in.failed && *opcode_out != 0 && offset + MCAP_PREFIX_BYTES <= end &&
	       *length_out <= end - offset - MCAP_PREFIX_BYTES;
}

/* ---- the summary ---- */

static uint32_t crc_of_range(struct mcap_reader *r, uint64_t offset, uint64_t end)
{
	uint32_t crc = 0;

	for (; offset < end; offset += BLOCK_BYTES) {
		struct mcap_input in = mcap_read(
			r, offset, end - offset < BLOCK_BYTES ? end - offset : BLOCK_BYTES);

		crc = mcap_crc(crc, in.at, in.left);
	}
	return crc;
}

static bool read_chunk_index(struct mcap_reader *r, struct mcap_input body)
{
	struct mcap_span span = {.is_chunk = true};
	struct mcap_input name;

	span.start_ns = mcap_get(&body, 8);
	span.end_ns = mcap_get(&body, 8);
	span.offset = mcap_get(&body, 8);
	span.bytes = mcap_get(&body, 8);
	mcap_get_sized(&body);
	mcap_take(&body, 8);
	name = mcap_get_sized(&body);
	if (body.failed || span.bytes == 0 || span.offset >= r->contents.file_bytes ||
	    span.bytes > r->contents.file_bytes - span.offset)
		return false;
	r->contents.compressions |= 1u << mcap_compression_named(name.at, name.left);
	add_span(r, &span);
	return true;
}

/* Interop: some writers leave a message at time 0 out of the times in the Statistics record. A chunk
 * without messages has the times 0 and 0. */
static void widen_times(struct mcap_reader *r)
{
	const struct mcap_span *spans = (const struct mcap_span *)r->spans.data;

	for (size_t i = 0; i < span_count(r); i++) {
		if (spans[i].end_ns > 0 && spans[i].start_ns < r->contents.start_ns)
			r->contents.start_ns = spans[i].start_ns;
		if (spans[i].end_ns > r->contents.end_ns)
			r->contents.end_ns = spans[i].end_ns;
	}
}

/* Applies the Statistics record. Returns false if the summary lacks something that it counts. */
static bool read_statistics(struct mcap_reader *r, struct mcap_input body)
{
	uint64_t messages = mcap_get(&body, 8), chunks, counted = 0;
	struct mcap_input map;

	mcap_take(&body, 14);
	chunks = mcap_get(&body, 4);
	r->contents.start_ns = mcap_get(&body, 8);
	r->contents.end_ns = mcap_get(&body, 8);
	widen_times(r);
	for (map = mcap_get_sized(&body); map.left > 0 && !map.failed;) {
		struct mcap_channel *channel = r->channels[mcap_get(&map, 2)];
		uint64_t count = mcap_get(&map, 8);

		if (channel) {
			channel->message_count = count;
			counted += count;
		}
	}
	r->contents.message_count = messages;
	return !map.failed && counted == messages && chunks == r->contents.chunk_count &&
	       (chunks > 0 || messages == 0) && r->contents.start_ns <= r->contents.end_ns;
}

static bool read_summary_record(struct mcap_reader *r, uint8_t opcode, struct mcap_input body)
{
	if (opcode == MCAP_CHUNK_INDEX)
		return read_chunk_index(r, body);
	return opcode == MCAP_STATISTICS ? read_statistics(r, body) : mcap_define(r, opcode, body);
}

/* Reads all records of one kind. Returns their number, or -1 if one is malformed. */
static int64_t read_group(struct mcap_reader *r, uint64_t offset, uint64_t end, uint8_t wanted)
{
	int64_t count = 0;
	uint64_t length;
	uint8_t opcode;

	for (; offset < end; offset += MCAP_PREFIX_BYTES + length) {
		if (!read_prefix(r, offset, end, &opcode, &length))
			return -1;
		if (opcode != wanted)
			continue;
		if (!read_summary_record(r, opcode,
					 mcap_read(r, offset + MCAP_PREFIX_BYTES, length)))
			return -1;
		count++;
	}
	return count;
}

/* An index that names the same bytes twice would deliver their messages twice. */
static bool spans_are_disjoint(struct mcap_reader *r)
{
	const struct mcap_span *spans = (const struct mcap_span *)r->spans.data;

	sort_spans(r, by_offset);
	for (size_t i = 1; i < span_count(r); i++)
		if (spans[i - 1].offset + spans[i - 1].bytes > spans[i].offset)
			return false;
	return true;
}

static bool read_summary(struct mcap_reader *r)
{
	const uint64_t ending = MCAP_FOOTER_BYTES + MCAP_MAGIC_BYTES;
	uint64_t footer = r->contents.file_bytes - ending, start, crc;
	struct mcap_input in;

	if (r->contents.file_bytes < ending)
		return false;
	in = mcap_read(r, footer, ending);
	if (in.left < ending || in.at[0] != MCAP_FOOTER ||
	    memcmp(in.at + MCAP_FOOTER_BYTES, MCAP_MAGIC, MCAP_MAGIC_BYTES) != 0)
		return false;
	start = mcap_load(in.at + MCAP_PREFIX_BYTES, 8);
	crc = mcap_load(in.at + MCAP_FOOTER_BYTES - 4, 4);
	if (start == 0)
		return false;
	if (start > footer ||
	    (crc && crc != crc_of_range(r, start, footer + MCAP_FOOTER_BYTES - 4))) {
		remark(r, "the index is damaged; the file is read without it");
		return false;
	}
	/* The groups may stand in any order, but each needs those that are read before it. */
	return read_group(r, start, footer, MCAP_SCHEMA) >= 0 &&
	       read_group(r, start, footer, MCAP_CHANNEL) >= 0 &&
	       read_group(r, start, footer, MCAP_CHUNK_INDEX) >= 0 &&
	       read_group(r, start, footer, MCAP_STATISTICS) == 1 && spans_are_disjoint(r);
}

/* ---- the scan ---- */

struct scan {
	struct mcap_reader *reader;
	struct mcap_buffer records;
	struct mcap_span run; /* of messages outside chunks; 0 bytes: none is open */
	bool unknown_reported;
};

/* Notes a definition or a message. A message widens the times of `span`. */
static void scan_record(struct mcap_reader *r, uint8_t opcode, struct mcap_input body,
			struct mcap_span *span)
{
	struct mcap_message m;

	if ((opcode == MCAP_SCHEMA || opcode == MCAP_CHANNEL) && !mcap_define(r, opcode, body) &&
	    !span->reported) {
		mcap_report(r,
			    "a schema or channel near byte %" PRIu64 " is malformed or too large",
			    span->offset);
		span->reported = true;
	}
	if (opcode != MCAP_MESSAGE || !mcap_get_message(body, &m))
		return;
	if (m.log_time_ns < span->start_ns)
		span->start_ns = m.log_time_ns;
	if (m.log_time_ns > span->end_ns)
		span->end_ns = m.log_time_ns;
	if (r->channels[m.channel]) {
		r->channels[m.channel]->message_count++;
		r->contents.message_count++;
	}
}

static void end_run(struct scan *s)
{
	if (s->run.bytes > 0 && s->run.start_ns <= s->run.end_ns)
		add_span(s->reader, &s->run);
	s->run.bytes = 0;
}

static void scan_chunk(struct scan *s, uint64_t offset, const struct mcap_chunk *chunk)
{
	struct mcap_reader *r = s->reader;
	struct mcap_span span = {.offset = offset, .start_ns = UINT64_MAX, .is_chunk = true};
	struct mcap_input in, body;
	uint8_t opcode;

	if (!mcap_load_span(r, &span, &s->records))
		return;
	in = (struct mcap_input){s->records.data, s->records.bytes, false};
	while (mcap_get_record(&in, &opcode, &body))
		scan_record(r, opcode, body, &span);
	span.reported |= chunk->data_bytes > r->contents.file_bytes - chunk->data_offset;
	r->contents.compressions |= 1u << chunk->compression;
	if (span.start_ns <= span.end_ns)
		add_span(r, &span);
}

static void scan_loose_record(struct scan *s, uint64_t offset, uint8_t opcode, uint64_t length)
{
	struct mcap_reader *r = s->reader;
	uint64_t bytes = MCAP_PREFIX_BYTES + length;

	/* Opcodes from 0x80 on are for private use. A reserved one may have been a chunk's. */
	if (opcode > MCAP_DATA_END && opcode < 0x80 && !s->unknown_reported) {
		mcap_report(r,
			    "the record at byte %" PRIu64 " is of an unknown kind; it is skipped",
			    offset);
		s->unknown_reported = true;
	}
	if (opcode != MCAP_SCHEMA && opcode != MCAP_CHANNEL && opcode != MCAP_MESSAGE)
		return;
	if (s->run.offset + s->run.bytes != offset || s->run.bytes + bytes > RUN_BYTES)
		end_run(s);
	if (s->run.bytes == 0)
		s->run = (struct mcap_span){.offset = offset, .start_ns = UINT64_MAX};
	s->run.bytes += bytes;
	if (opcode == MCAP_MESSAGE && length > MCAP_MESSAGE_HEADER_BYTES)
		length = MCAP_MESSAGE_HEADER_BYTES;
	scan_record(r, opcode, mcap_read(r, offset + MCAP_PREFIX_BYTES, length), &s->run);
}

/* Finds the next chunk whose header is consistent. Returns the file's length if there is none. */
static uint64_t find_chunk(struct mcap_reader *r, uint64_t offset)
{
	struct mcap_chunk chunk;

	while (offset < r->contents.file_bytes) {
		struct mcap_input in = mcap_read(r, offset, 256);
		const uint8_t *found = memchr(in.at, MCAP_CHUNK, in.left);

		offset += found ? (uint64_t)(found - in.at) : 256;
		if (found && mcap_read_chunk_header(r, offset, &chunk) &&
		    chunk.compression != MCAP_COMPRESSIONS)
			return offset;
		offset += found != NULL;
	}
	return r->contents.file_bytes;
}

static bool ends_with_magic(struct mcap_reader *r)
{
	struct mcap_input in =
		mcap_read(r, r->contents.file_bytes - MCAP_MAGIC_BYTES, MCAP_MAGIC_BYTES);

	return r->contents.file_bytes > MCAP_MAGIC_BYTES && in.left == MCAP_MAGIC_BYTES &&
	       memcmp(in.at, MCAP_MAGIC, MCAP_MAGIC_BYTES) == 0;
}

static void scan_file(struct scan *s, uint64_t offset)
{
	struct mcap_reader *r = s->reader;
	const uint64_t end = r->contents.file_bytes;
	uint64_t resume = offset, length; /* where the search starts after damage */
	struct mcap_chunk chunk;
	uint8_t opcode;

	while (offset < end) {
		bool whole = read_prefix(r, offset, end, &opcode, &length);

		if (opcode == MCAP_CHUNK && mcap_read_chunk_header(r, offset, &chunk)) {
			scan_chunk(s, offset, &chunk);
			resume = offset = chunk.data_offset + chunk.data_bytes;
		} else if (whole && ((opcode == MCAP_DATA_END && length == 4) ||
				     (opcode == MCAP_FOOTER && length == 20))) {
			break;
		} else if (whole && opcode != MCAP_CHUNK) {
			scan_loose_record(s, offset, opcode, length);
			/* The length of this record may be the damage that the next one shows. */
			resume = offset + 1;
			offset += MCAP_PREFIX_BYTES + length;
		} else {
			uint64_t next = find_chunk(r, resume);

			if (next < end || ends_with_magic(r))
				mcap_report(r,
					    "the file is damaged near byte %" PRIu64
					    "; reading goes on at byte %" PRIu64,
					    offset, next);
			offset = next;
		}
	}
	end_run(s);
}

static void scan(struct mcap_reader *r)
{
	struct scan s = {.reader = r};

	mcap_forget_definitions(r);
	r->spans.bytes = 0;
	r->contents = (struct mcap_contents){.profile = r->contents.profile,
					     .library = r->contents.library,
					     .file_bytes = r->contents.file_bytes};
	scan_file(&s, MCAP_MAGIC_BYTES);
	free(s.records.data);
	if (!ends_with_magic(r) && !r->options.is_growing)
		remark(r, "the file is truncated, or is still being written; everything before "
			  "the cut is read");
}

/* ---- opening ---- */

static int read_header(struct mcap_reader *r)
{
	struct mcap_input in = mcap_read(r, 0, BLOCK_BYTES), profile, library;

	if (in.left < MCAP_MAGIC_BYTES || memcmp(in.at, MCAP_MAGIC, MCAP_MAGIC_BYTES) != 0)
		return r->read_error ? r->read_error : -EILSEQ;
	mcap_take(&in, MCAP_MAGIC_BYTES + MCAP_PREFIX_BYTES);
	profile = mcap_get_sized(&in);
	library = mcap_get_sized(&in);
	r->contents.profile = strndup((const char *)profile.at, profile.left);
	r->contents.library = strndup((const char *)library.at, library.left);
	return r->contents.profile && r->contents.library ? 0 : -ENOMEM;
}

int mcap_reader_open(int fd, const struct mcap_reader_options *options,
		     struct mcap_reader **reader_out)
{
	off_t bytes = lseek(fd, 0, SEEK_END);
	struct mcap_reader *r;
	int rc;

	if (bytes < 0)
		return -errno;
	r = calloc(1, sizeof(*r));
	if (!r)
		return -ENOMEM;
	r->fd = fd;
	r->options = *options;
	if (r->options.chunk_bytes_max == 0)
		r->options.chunk_bytes_max = MCAP_CHUNK_BYTES_MAX;
	r->contents.file_bytes = (uint64_t)bytes;
	rc = read_header(r);
	if (rc == 0 && read_summary(r))
		r->contents.indexed = true;
	else if (rc == 0)
		scan(r);
	if (rc == 0 && r->spans.failed)
		rc = -ENOMEM;
	if (rc != 0) {
		mcap_reader_close(r);
		return rc;
	}
	sort_spans(r, by_start_time);
	*reader_out = r;
	return 0;
}

void mcap_reader_close(struct mcap_reader *r)
{
	if (!r)
		return;
	mcap_forget_definitions(r);
	mcap_codec_fini(&r->codec);
	free((char *)r->contents.profile);
	free((char *)r->contents.library);
	free(r->window.data);
	free(r->spans.data);
	free(r);
}

const struct mcap_contents *mcap_reader_contents(const struct mcap_reader *r)
{
	return &r->contents;
}

const struct mcap_channel *mcap_reader_channel(const struct mcap_reader *r, uint16_t id)
{
	return r->channels[id];
}

const char *mcap_channel_value(const struct mcap_channel *channel, const char *key)
{
	for (size_t i = 0; i < channel->metadata_count; i++)
		if (strcmp(channel->metadata[i].key, key) == 0)
			return channel->metadata[i].value;
	return NULL;
}
