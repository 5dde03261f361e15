/* SPDX-License-Identifier: Apache-2.0 */
/* The encoding of a row inside a block; see record.h. */
#include "store/database/record.h"

#include "store/database/sql.h"

#define ID_BYTES   16
#define KIND_SHIFT 4

enum record_part {
	RECORD_GAPLESS = 1,
	RECORD_INSTANCE = 2,
	RECORD_ALIAS = 4,
	RECORD_HEARD = 8,
};

/* ---- writing ---- */

static inline uint8_t *put_number(uint8_t *at, uint64_t number)
{
	for (; number >= 0x80; number >>= 7)
		*at++ = (uint8_t)(number | 0x80);
	*at = (uint8_t)number;
	return at + 1;
}

static inline uint8_t *put_difference(uint8_t *at, int64_t *previous, int64_t value)
{
	const uint64_t difference = (uint64_t)value - (uint64_t)*previous;

	*previous = value;
	return put_number(at, difference << 1 ^ -(difference >> 63));
}

static bool same_heard(const struct heard *a, const struct heard *b)
{
	return a->count == b->count &&
	       (!a->count || memcmp(a->writers, b->writers, a->count * sizeof(a->writers[0])) == 0);
}

uint8_t *record_write(uint8_t *at, struct row *state, const struct row *row)
{
	const struct apus_raw_sample *c = &row->sample;
	const unsigned parts =
		(row->log == ROW_GAPLESS ? RECORD_GAPLESS : 0) | (c->key_hash ? RECORD_ALIAS : 0) |
		(memcmp(state->instance, row->instance, ID_BYTES) != 0 ? RECORD_INSTANCE : 0) |
		(same_heard(&state->heard, &row->heard) ? 0 : RECORD_HEARD);

	at = put_number(at, row_kind(row) << KIND_SHIFT | parts);
	at = put_difference(at, &state->id, row->id);
	at = put_difference(at, &state->sample.seq, c->seq);
	at = put_difference(at, &state->sample.source_time_ns, c->source_time_ns);
	at = put_difference(at, &state->sample.reception_time_ns, c->reception_time_ns);
	if (parts & RECORD_INSTANCE)
		at = mempcpy(at, memcpy(state->instance, row->instance, ID_BYTES), ID_BYTES);
	if (c->key_hash)
		at = mempcpy(at, c->key_hash, ID_BYTES);
	if (parts & RECORD_HEARD) {
		state->heard = row->heard;
		at = put_number(at, row->heard.count);
		for (uint32_t i = 0; i < row->heard.count; i++)
			at = put_number(mempcpy(at, &row->heard.writers[i].guid, ID_BYTES),
					(uint64_t)row->heard.writers[i].seq);
	}
	at = put_number(at, c->payload_bytes);
	return c->payload_bytes ? mempcpy(at, c->payload, c->payload_bytes) : at;
}

/* ---- reading ---- */

struct input {
	const uint8_t *at, *end;
	bool is_malformed;
};

static inline uint64_t get_number(struct input *in)
{
	uint64_t number = 0;

	for (unsigned shift = 0; shift < 64 && in->at < in->end; shift += 7) {
		number |= (uint64_t)(*in->at & 0x7f) << shift;
		if (*in->at++ < 0x80)
			return number;
	}
	in->is_malformed = true;
	return 0;
}

static inline void add_difference(struct input *in, int64_t *value)
{
	const uint64_t number = get_number(in);

	*value = (int64_t)((uint64_t)*value + (number >> 1 ^ -(number & 1)));
}

/* Beyond the end it returns ID_BYTES zeros. */
static inline const uint8_t *get_bytes(struct input *in, size_t bytes)
{
	static const uint8_t zeros[ID_BYTES];

	in->is_malformed |= bytes > (size_t)(in->end - in->at);
	if (in->is_malformed)
		return zeros;
	in->at += bytes;
	return in->at - bytes;
}

const uint8_t *record_read(const uint8_t *at, const uint8_t *end, struct row *state)
{
	struct input in = {at, end};
	const unsigned parts = (unsigned)get_number(&in);
	struct apus_raw_sample *c = &state->sample;

	row_set_kind(state, parts >> KIND_SHIFT);
	state->log = parts & RECORD_GAPLESS ? ROW_GAPLESS : ROW_LOGGED;
	add_difference(&in, &state->id);
	add_difference(&in, &c->seq);
	add_difference(&in, &c->source_time_ns);
	add_difference(&in, &c->reception_time_ns);
	if (parts & RECORD_INSTANCE)
		memcpy(state->instance, get_bytes(&in, ID_BYTES), ID_BYTES);
	c->key_hash = parts & RECORD_ALIAS ? get_bytes(&in, ID_BYTES) : NULL;
	if (parts & RECORD_HEARD) {
		state->heard.count = (uint32_t)get_number(&in);
		if (state->heard.count > APUS_FEED_HEARD_MAX)
			return NULL;
		for (uint32_t i = 0; i < state->heard.count; i++) {
			memcpy(&state->heard.writers[i].guid, get_bytes(&in, ID_BYTES), ID_BYTES);
			state->heard.writers[i].seq = (int64_t)get_number(&in);
		}
	}
	c->payload_bytes = (uint32_t)get_number(&in);
	c->payload = c->payload_bytes ? get_bytes(&in, c->payload_bytes) : NULL;
	return in.is_malformed ? NULL : in.at;
}
