/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The MCAP container format, version 0: constants, and the encoding of its fields.
 *
 * A file is the magic bytes, a sequence of records, and the magic bytes again. A record is an
 * opcode byte, a 64-bit length and a body. All numbers are little-endian.
 */
#ifndef APUS_TOOLS_MCAP_FORMAT_H
#define APUS_TOOLS_MCAP_FORMAT_H

#include <endian.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define MCAP_MAGIC       "\x89MCAP0\r\n"
#define MCAP_MAGIC_BYTES 8
/** Opcode and length. */
#define MCAP_PREFIX_BYTES 9
/** Channel, sequence number and both times of a Message record. */
#define MCAP_MESSAGE_HEADER_BYTES 22
#define MCAP_FOOTER_BYTES         (MCAP_PREFIX_BYTES + 20)
/** Schemas and channels have 16-bit ids. */
#define MCAP_IDS 65536

enum mcap_opcode {
	MCAP_HEADER = 0x01,
	MCAP_FOOTER = 0x02,
	MCAP_SCHEMA = 0x03,
	MCAP_CHANNEL = 0x04,
	MCAP_MESSAGE = 0x05,
	MCAP_CHUNK = 0x06,
	MCAP_MESSAGE_INDEX = 0x07,
	MCAP_CHUNK_INDEX = 0x08,
	MCAP_STATISTICS = 0x0b,
	MCAP_SUMMARY_OFFSET = 0x0e,
	MCAP_DATA_END = 0x0f,
};

/** One entry of a channel's metadata. */
struct mcap_pair {
	const char *key, *value;
};

struct mcap_message {
	uint16_t channel;
	uint32_t sequence;
	uint64_t log_time_ns, publish_time_ns;
	const uint8_t *data;
	size_t bytes;
};

/* ---- writing fields ---- */

/** A growing byte string. After a failed allocation `failed` stays set and appends do nothing. */
struct mcap_buffer {
	uint8_t *data;
	size_t bytes, capacity;
	bool failed;
};

/** Appends `bytes` uninitialised bytes and returns them; NULL without memory. */
static inline uint8_t *mcap_extend(struct mcap_buffer *b, size_t bytes)
{
	if (b->failed)
		return NULL;
	if (!b->data || bytes > b->capacity - b->bytes) {
		size_t needed = b->bytes + bytes, doubled = 2 * b->capacity + 256;
		size_t capacity = needed > doubled ? needed : doubled;
		uint8_t *data = realloc(b->data, capacity);

		if (!data) {
			b->failed = true;
			return NULL;
		}
		b->data = data;
		b->capacity = capacity;
	}
	b->bytes += bytes;
	return b->data + b->bytes - bytes;
}

/** Stores the low `bytes` bytes of a number. */
static inline void mcap_store(uint8_t *at, uint64_t value, size_t bytes)
{
	value = htole64(value);
	memcpy(at, &value, bytes);
}

static inline void mcap_put_bytes(struct mcap_buffer *b, const void *data, size_t bytes)
{
	uint8_t *at = mcap_extend(b, bytes);

	if (at && bytes)
		memcpy(at, data, bytes);
}

static inline void mcap_put(struct mcap_buffer *b, uint64_t value, size_t bytes)
{
	value = htole64(value);
	mcap_put_bytes(b, &value, bytes);
}

static inline void mcap_put_text(struct mcap_buffer *b, const char *text)
{
	mcap_put(b, strlen(text), 4);
	mcap_put_bytes(b, text, strlen(text));
}

/** Appends a length field of `width` bytes, for mcap_end() to fill in. Returns its end. */
static inline size_t mcap_begin(struct mcap_buffer *b, size_t width)
{
	mcap_put(b, 0, width);
	return b->bytes;
}

static inline void mcap_end(struct mcap_buffer *b, size_t begin, size_t width)
{
	if (!b->failed)
		mcap_store(b->data + begin - width, b->bytes - begin, width);
}

/** Begins a record, which mcap_end(b, result, 8) ends. */
static inline size_t mcap_begin_record(struct mcap_buffer *b, enum mcap_opcode opcode)
{
	mcap_put(b, opcode, 1);
	return mcap_begin(b, 8);
}

/* ---- reading fields ---- */

/** Untrusted bytes. A read past the end sets `failed` for good and yields zeros. */
struct mcap_input {
	const uint8_t *at;
	size_t left;
	bool failed;
};

static inline uint64_t mcap_load(const uint8_t *at, size_t bytes)
{
	uint64_t value = 0;

	memcpy(&value, at, bytes);
	return le64toh(value);
}

/** Consumes `bytes` bytes and returns them as an input of their own. */
static inline struct mcap_input mcap_take(struct mcap_input *in, uint64_t bytes)
{
	struct mcap_input part = {in->at, bytes, false};

	if (in->failed || bytes > in->left) {
		in->failed = true;
		return (struct mcap_input){in->at, 0, true};
	}
	in->at += bytes;
	in->left -= bytes;
	return part;
}

static inline uint64_t mcap_get(struct mcap_input *in, size_t bytes)
{
	struct mcap_input part = mcap_take(in, bytes);

	return part.failed ? 0 : mcap_load(part.at, bytes);
}

/** Consumes a string, array or map: a 32-bit length and that many bytes. */
static inline struct mcap_input mcap_get_sized(struct mcap_input *in)
{
	return mcap_take(in, mcap_get(in, 4));
}

/** Consumes the next record. Returns false at the end of the input or at a cut record. */
static inline bool mcap_get_record(struct mcap_input *in, uint8_t *opcode_out,
				   struct mcap_input *body_out)
{
	if (in->left == 0)
		return false;
	*opcode_out = (uint8_t)mcap_get(in, 1);
	*body_out = mcap_take(in, mcap_get(in, 8));
	return !in->failed;
}

/** Decodes the body of a Message record. Returns false if the body is too short. */
static inline bool mcap_get_message(struct mcap_input body, struct mcap_message *message_out)
{
	if (body.left < MCAP_MESSAGE_HEADER_BYTES)
		return false;
	*message_out = (struct mcap_message){
		.channel = (uint16_t)mcap_load(body.at, 2),
		.sequence = (uint32_t)mcap_load(body.at + 2, 4),
		.log_time_ns = mcap_load(body.at + 6, 8),
		.publish_time_ns = mcap_load(body.at + 14, 8),
		.data = body.at + MCAP_MESSAGE_HEADER_BYTES,
		.bytes = body.left - MCAP_MESSAGE_HEADER_BYTES,
	};
	return true;
}

#endif
