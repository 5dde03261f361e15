/* SPDX-License-Identifier: Apache-2.0 */
/* See compare.h. Buffers have their exact size, so that AddressSanitizer sees every overrun. */
#include "tests/idlc/codec/compare.h"
#include "tests/idlc/sample.h"
#include "wire/cdr/coder.h"
#include "wire/cdr/key.h"

#include <stdio.h>
#include <stdlib.h>

#define KEY_ROOM 2048
#define DIRT     0xa5

#define REQUIRE(condition) ((condition) ? (void)0 : differ(type, __LINE__, #condition))

static _Alignas(16) uint8_t values[COMPARE_ROOM], walk_arena[COMPARE_ROOM], scratch[COMPARE_ROOM];

static _Noreturn void differ(const struct apus_type *type, int line, const char *condition)
{
	fprintf(stderr, "%s:%d: type %s: %s\n", __FILE__, line, type->name, condition);
	abort();
}

static uint8_t *dirty(size_t bytes)
{
	return memset(malloc(bytes ? bytes : 1), DIRT, bytes);
}

/* A key plan that uses no generated code. It is valid until the next call. */
static const struct apus_wire_keyplan *walking_plan(const struct apus_type *type)
{
	static struct apus_wire_keyplan plan;

	if (plan.type != type) {
		REQUIRE(apus_wire_keyplan_init(&plan, type, KEY_ROOM) == 0);
		REQUIRE(plan.codecs[0] || !apus_type_is_keyed(type));
		plan.codecs[0] = plan.codecs[1] = NULL;
	}
	return &plan;
}

/* The key of `sample`, or of the payload if that is NULL. Returns false if the codec declines. */
static bool compare_key(const struct apus_type *type, const struct apus_codec *codec,
			const void *sample, const uint8_t *payload, size_t bytes)
{
	const struct apus_wire_keyplan *plan = walking_plan(type);
	uint8_t expected[KEY_ROOM];
	const int length =
		sample ? apus_wire_key_from_sample(plan, sample, expected, KEY_ROOM)
		       : apus_wire_key_extract(plan, payload, bytes, false, expected, KEY_ROOM);
	int rc = 0;

	for (int missing = 1; missing >= 0 && plan->leaf_count; missing--) {
		const size_t room = length > 0 ? (size_t)(length - missing) : plan->max_bytes;
		uint8_t *key = dirty(room);

		rc = sample ? codec->key_of_sample(sample, key, room)
			    : codec->key_of_payload(payload, bytes, key, room);
		REQUIRE(rc < 0 || (!missing && rc == length && !memcmp(key, expected, room)));
		free(key);
	}
	return rc >= 0;
}

bool compare_payload(const struct apus_type *type, const uint8_t *data, size_t bytes)
{
	uint8_t *payload = memcpy(dirty(bytes), data, bytes);
	uint8_t *expected = dirty(type->size_bytes), *sample = dirty(type->size_bytes);
	const struct apus_codec *codec = apus_wire_codec_for(type, payload, bytes);
	struct apus_wire_decoder d = {.arena = walk_arena, .arena_bytes = COMPARE_ROOM};
	const int used = apus_wire_cdr_decode(&d, type, payload, bytes, expected);
	const size_t room = used < 0 ? COMPARE_ROOM : (size_t)used;
	uint8_t *arena = used < 0 ? scratch : dirty(room);
	bool is_accepted;
	int rc;

	REQUIRE(apus_type_decode(type, payload, bytes, false, sample, arena, room) == used);
	REQUIRE(used < 0 ? !memcmp(sample, expected, type->size_bytes)
			 : sample_equal(type, sample, expected));
	memset(sample, DIRT, type->size_bytes);
	rc = apus_type_view(type, payload, bytes, false, sample, arena, room);
	REQUIRE(used < 0 ? rc < 0 || used == APUS_ELIMIT
			 : rc >= 0 && sample_equal(type, sample, expected));
	if (used > 0)
		REQUIRE(apus_type_decode(type, payload, bytes, false, sample, arena, room - 1) ==
			APUS_ELIMIT);
	is_accepted = codec && codec->decode(payload, bytes, sample, arena, room, false) >= 0;
	if (codec)
		compare_key(type, codec, NULL, payload, bytes);
	if (arena != scratch)
		free(arena);
	free(sample);
	free(expected);
	free(payload);
	return is_accepted;
}

/* Strings get every length up to 47, bytes of every value, and dirt behind their NUL. */
static void vary_string(struct sample_random *r, const struct apus_type *type, uint8_t *value,
			bool breaks)
{
	const size_t room = type->bound ? type->size_bytes : 48;
	uint8_t *text = type->bound ? value : r->arena + r->used;

	if (!type->bound) {
		r->used += room;
		REQUIRE(r->used <= r->bytes);
		apus_codec_set_pointer(value, breaks ? NULL : text);
	}
	for (size_t i = 0; i < room; i++)
		text[i] = sample_bits(r) % 4 ? 1 + sample_bits(r) % 255 : 1;
	if (!breaks)
		text[sample_bits(r) % room] = 0;
}

/* Adds what sample_fill() leaves out for the sake of other vendors. */
static void vary(struct sample_random *r, const struct apus_type *type, uint8_t *value,
		 bool may_break)
{
	const bool breaks = may_break && sample_bits(r) % 8 == 0;
	const struct apus_member *selected = NULL;
	uint32_t count = type->kind == APUS_KIND_ARRAY ? type->bound : 0;

	if (type->kind == APUS_KIND_STRING) {
		vary_string(r, type, value, breaks);
	} else if (apus_wire_scalar_bytes(type) && breaks) {
		memset(value, 0xfe, type->size_bytes);
	} else if (type->kind == APUS_KIND_UNION) {
		selected = apus_wire_select(type, apus_wire_load_integer(type->element, value));
	} else if (type->kind == APUS_KIND_SEQUENCE) {
		struct apus_sequence *sequence = (void *)value;

		if (apus_type_is_wstring(type) && !may_break)
			sequence->length &= ~1U;
		count = sequence->length;
		value = sequence->data;
		if (breaks)
			*sequence = (struct apus_sequence){type->bound + 1, 0,
							   type->bound ? value : NULL};
	}
	for (size_t i = 0; i < count && i < 100; i++)
		vary(r, type->element, value + i * type->element->size_bytes, may_break);
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];

		if ((type->kind == APUS_KIND_UNION && m != selected) ||
		    !apus_wire_member_value(m, value))
			continue;
		vary(r, m->type, (uint8_t *)apus_wire_member_value(m, value), may_break);
		if (breaks && m->external)
			apus_codec_set_pointer(value + m->offset_bytes, NULL);
	}
}

static void *random_sample(const struct apus_type *type, uint64_t seed, bool may_break)
{
	struct sample_random r = {.state = seed, .arena = values, .bytes = sizeof(values)};
	void *sample = calloc(1, type->size_bytes);

	sample_fill(&r, type, sample);
	vary(&r, type, sample, may_break);
	return sample;
}

size_t compare_sample(const struct apus_type *type, int representation, uint64_t seed,
		      uint8_t *payload_out)
{
	void *sample = random_sample(type, seed, false);
	const int rc = apus_wire_cdr_encode(type, sample, representation, false, false, payload_out,
					    COMPARE_ROOM);
	const size_t bytes = (size_t)rc, rooms[] = {seed % bytes, bytes - 1, bytes, bytes + 32};
	const struct apus_codec *codec = apus_wire_codec_for(type, payload_out, bytes);

	REQUIRE(rc > 0 && codec);
	for (size_t i = 0; i < sizeof(rooms) / sizeof(rooms[0]); i++) {
		uint8_t *out = dirty(rooms[i]);

		REQUIRE(apus_type_encode(type, sample, representation, false, out, rooms[i]) ==
			(rooms[i] < bytes ? APUS_ELIMIT : rc));
		REQUIRE(rooms[i] < bytes || !memcmp(out, payload_out, bytes));
		for (size_t at = bytes; at < rooms[i]; at++)
			REQUIRE(out[at] == DIRT);
		free(out);
	}
	REQUIRE(compare_payload(type, payload_out, bytes));
	REQUIRE(compare_key(type, codec, NULL, payload_out, bytes));
	REQUIRE(compare_key(type, codec, sample, NULL, 0));
	free(sample);
	return bytes;
}

void compare_bad_sample(const struct apus_type *type, int representation, uint64_t seed)
{
	static uint8_t expected[COMPARE_ROOM];
	void *sample = random_sample(type, seed, true);
	const int rc = apus_wire_cdr_encode(type, sample, representation, false, false, expected,
					    COMPARE_ROOM);

	REQUIRE(apus_type_encode(type, sample, representation, false, scratch, COMPARE_ROOM) == rc);
	REQUIRE(rc < 0 || !memcmp(scratch, expected, (size_t)rc));
	compare_key(type, apus_wire_codec(type, type->ops_xcdr1), sample, NULL, 0);
	free(sample);
}
