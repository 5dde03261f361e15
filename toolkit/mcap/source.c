/* SPDX-License-Identifier: Apache-2.0 */
/* Bounded access to the bytes, chunks and definitions of an untrusted file; see source.h. */
#include "toolkit/mcap/source.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

/* The smallest read, so that a walk over small records needs few system calls. */
#define WINDOW_BYTES ((uint64_t)16 << 10)
/* A Chunk record up to its data, with a compression name of up to 32 bytes. */
#define CHUNK_HEADER_BYTES_MAX (MCAP_PREFIX_BYTES + 40 + 32)

void mcap_report(struct mcap_reader *r, const char *format, ...)
{
	char text[256];
	va_list args;

	r->contents.damaged = true;
	if (!r->options.report)
		return;
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	r->options.report(r->options.user, text);
}

static uint64_t smaller(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static void fill_window(struct mcap_reader *r, uint64_t offset, size_t bytes)
{
	struct mcap_buffer *w = &r->window;

	r->window_offset = offset;
	w->bytes = 0;
	w->failed = false;
	if (!mcap_extend(w, bytes)) {
		r->read_error = -ENOMEM;
		return;
	}
	for (w->bytes = 0; w->bytes < bytes;) {
		ssize_t n = pread(r->fd, w->data + w->bytes, bytes - w->bytes,
				  (off_t)(offset + w->bytes));

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			r->read_error = -errno;
		if (n <= 0)
			return;
		w->bytes += (size_t)n;
	}
}

struct mcap_input mcap_read(struct mcap_reader *r, uint64_t offset, uint64_t bytes)
{
	uint64_t left = offset < r->contents.file_bytes ? r->contents.file_bytes - offset : 0;
	uint64_t skip;

	bytes = smaller(smaller(bytes, left), r->options.chunk_bytes_max);
	if (bytes > 0 &&
	    (offset < r->window_offset || offset + bytes > r->window_offset + r->window.bytes))
		fill_window(r, offset, bytes > WINDOW_BYTES ? bytes : smaller(WINDOW_BYTES, left));
	if (bytes == 0 || r->window.bytes == 0)
		return (struct mcap_input){(const uint8_t *)"", 0, false};
	skip = offset - r->window_offset;
	return (struct mcap_input){r->window.data + skip, smaller(bytes, r->window.bytes - skip),
				   false};
}

/* ---- chunks ---- */

bool mcap_read_chunk_header(struct mcap_reader *r, uint64_t offset, struct mcap_chunk *c)
{
	struct mcap_input in = mcap_read(r, offset, CHUNK_HEADER_BYTES_MAX), name;
	const uint8_t *start = in.at;
	uint64_t opcode = mcap_get(&in, 1), length = mcap_get(&in, 8), header_bytes;

	mcap_take(&in, 16); /* the times are taken from the index, or from the messages */
	c->uncompressed_bytes = mcap_get(&in, 8);
	c->crc = (uint32_t)mcap_get(&in, 4);
	name = mcap_get_sized(&in);
	c->data_bytes = mcap_get(&in, 8);
	if (in.failed || opcode != MCAP_CHUNK)
		return false;
	c->compression = mcap_compression_named(name.at, name.left);
	c->data_offset = offset + (uint64_t)(in.at - start);
	header_bytes = (uint64_t)(in.at - start) - MCAP_PREFIX_BYTES;
	return length >= header_bytes && length <= INT64_MAX &&
	       c->data_bytes == length - header_bytes;
}

/* Returns NULL, or what is wrong with the chunk. */
static const char *load_chunk(struct mcap_reader *r, uint64_t offset, struct mcap_buffer *out)
{
	struct mcap_chunk c;
	struct mcap_input data;
	bool cut;

	if (!mcap_read_chunk_header(r, offset, &c))
		return "has a damaged header";
	if (c.compression == MCAP_COMPRESSIONS)
		return "has an unknown compression";
	if (c.data_bytes > r->options.chunk_bytes_max ||
	    c.uncompressed_bytes > r->options.chunk_bytes_max)
		return "claims a size above the limit of this reader";
	cut = c.data_bytes > r->contents.file_bytes - c.data_offset;
	data = mcap_read(r, c.data_offset, c.data_bytes);
	if (!cut && data.left < c.data_bytes)
		return "cannot be read";
	if (!mcap_decompress(&r->codec, c.compression, data, c.uncompressed_bytes, out))
		return out->failed ? "does not fit in memory" : "cannot be decompressed";
	if (cut)
		return NULL;
	if (out->bytes != c.uncompressed_bytes)
		return "is shorter than its header says";
	return c.crc && c.crc != mcap_crc(0, out->data, out->bytes) ? "has a wrong checksum" : NULL;
}

bool mcap_load_span(struct mcap_reader *r, struct mcap_span *span, struct mcap_buffer *out)
{
	const char *problem = NULL;

	out->bytes = 0;
	out->failed = false;
	if (span->is_chunk) {
		problem = load_chunk(r, span->offset, out);
	} else {
		struct mcap_input records = mcap_read(r, span->offset, span->bytes);

		mcap_put_bytes(out, records.at, records.left);
		if (out->bytes != span->bytes)
			problem = "cannot be read";
	}
	if (problem && !span->reported)
		mcap_report(r, "the %s at byte %" PRIu64 " %s; its messages are skipped",
			    span->is_chunk ? "chunk" : "data", span->offset, problem);
	span->reported |= problem != NULL;
	return !problem;
}

/* ---- definitions ---- */

/* A definition is one allocation: the struct, then its strings. */
static void *allocate_definition(struct mcap_reader *r, size_t bytes)
{
	if (bytes > r->options.chunk_bytes_max - r->definition_bytes)
		return NULL;
	r->definition_bytes += bytes;
	return calloc(1, bytes);
}

/* Copies a string field to *place. The room of its length field holds the NUL. */
static const char *copy_text(struct mcap_input *in, char **place)
{
	struct mcap_input text = mcap_get_sized(in);
	char *copy = *place;

	memcpy(copy, text.at, text.left);
	*place += text.left + !text.failed;
	return copy;
}

static bool define_schema(struct mcap_reader *r, struct mcap_input body)
{
	uint16_t id = (uint16_t)mcap_get(&body, 2);
	struct mcap_schema *s;
	char *place;

	if (id == 0 || r->schemas[id])
		return !body.failed;
	s = allocate_definition(r, sizeof(*s) + body.left);
	if (!s)
		return false;
	place = (char *)(s + 1);
	s->name = copy_text(&body, &place);
	s->encoding = copy_text(&body, &place);
	s->data = copy_text(&body, &place);
	if (body.failed) {
		free(s);
		return false;
	}
	s->bytes = (size_t)(place - s->data) - 1;
	r->schemas[id] = s;
	if (id >= r->schema_ids)
		r->schema_ids = id + 1u;
	return true;
}

/* Counts the metadata entries behind the two strings of a channel; SIZE_MAX if malformed. */
static size_t count_metadata(struct mcap_input body)
{
	struct mcap_input map;
	size_t count = 0;

	mcap_get_sized(&body);
	mcap_get_sized(&body);
	for (map = mcap_get_sized(&body); map.left > 0 && !map.failed; count++) {
		mcap_get_sized(&map);
		mcap_get_sized(&map);
	}
	return map.failed ? SIZE_MAX : count;
}

static bool define_channel(struct mcap_reader *r, struct mcap_input body)
{
	uint16_t id = (uint16_t)mcap_get(&body, 2), schema = (uint16_t)mcap_get(&body, 2);
	size_t count = count_metadata(body);
	struct mcap_channel *c;
	struct mcap_pair *pairs;
	char *place;

	if (count == SIZE_MAX || r->channels[id])
		return count != SIZE_MAX;
	c = allocate_definition(r, sizeof(*c) + count * sizeof(*pairs) + body.left);
	if (!c)
		return false;
	pairs = (struct mcap_pair *)(c + 1);
	place = (char *)(pairs + count);
	*c = (struct mcap_channel){
		.id = id, .schema = r->schemas[schema], .metadata = pairs, .metadata_count = count};
	c->topic = copy_text(&body, &place);
	c->encoding = copy_text(&body, &place);
	body = mcap_get_sized(&body);
	for (size_t i = 0; i < count; i++) {
		pairs[i].key = copy_text(&body, &place);
		pairs[i].value = copy_text(&body, &place);
	}
	r->channels[id] = c;
	if (id >= r->contents.channel_ids)
		r->contents.channel_ids = id + 1u;
	return schema == 0 || c->schema;
}

bool mcap_define(struct mcap_reader *r, uint8_t opcode, struct mcap_input body)
{
	return opcode == MCAP_SCHEMA ? define_schema(r, body) : define_channel(r, body);
}

void mcap_forget_definitions(struct mcap_reader *r)
{
	for (uint32_t id = 0; id < r->schema_ids || id < r->contents.channel_ids; id++) {
		free(r->schemas[id]);
		free(r->channels[id]);
		r->schemas[id] = NULL;
		r->channels[id] = NULL;
	}
	r->definition_bytes = 0;
	r->schema_ids = r->contents.channel_ids = 0;
}
