/* SPDX-License-Identifier: Apache-2.0 */
/* Compiles a type into a key path, and follows it; see key_path.h. */
#include "wire/cdr/key_path.h"

/* An unbounded string takes the path up to this size, so that the key cannot exceed its limit. */
#define UNBOUNDED_KEY_BYTES 64

struct compiler {
	struct apus_wire_key_steps *out;
	uint32_t align_max;
	uint32_t keys_left; /* key members not reached yet */
	uint64_t key_bytes; /* upper bound for the key so far */
	bool failed;
	/* The position is `known` bytes behind a multiple of `base_align`. The steps that exist
	 * reach `reached` bytes behind that multiple; `realign` is the mask of the next step. */
	uint64_t known, reached;
	uint32_t base_align;
	uint8_t realign;
};

static void add_step(struct compiler *c, enum apus_wire_key_op op, uint32_t size)
{
	if (c->out->count == APUS_WIRE_KEY_PATH_STEPS || c->known - c->reached > UINT16_MAX) {
		c->failed = true;
		return;
	}
	c->out->step[c->out->count++] =
		(struct apus_wire_key_step){op, c->realign, c->known - c->reached, size};
	c->realign = 0;
	c->reached = c->known;
}

static void align(struct compiler *c, uint32_t bytes)
{
	if (bytes > c->align_max)
		bytes = c->align_max;
	if (bytes <= c->base_align) {
		c->known = (c->known + bytes - 1) / bytes * bytes;
		return;
	}
	if (c->known != c->reached)
		add_step(c, APUS_WIRE_KEY_SKIP, 0);
	c->realign = (uint8_t)(bytes - 1);
	c->base_align = bytes;
	c->known = c->reached = 0;
}

static void add_string(struct compiler *c, const struct apus_type *type, bool is_key)
{
	uint32_t size = type->bound ? type->bound + 1 : is_key ? UNBOUNDED_KEY_BYTES : INT32_MAX;

	align(c, 4);
	add_step(c, is_key ? APUS_WIRE_KEY_STRING : APUS_WIRE_KEY_SKIP_STRING, size);
	if (is_key)
		c->key_bytes = (c->key_bytes + 3) / 4 * 4 + 4 + size;
	c->base_align = 1;
	c->known = c->reached = 0;
}

static void add_numbers(struct compiler *c, const struct apus_type *type, bool is_key)
{
	bool is_array = type->kind == APUS_KIND_ARRAY;
	const struct apus_type *element = is_array ? type->element : type;
	uint32_t width = (uint32_t)apus_wire_scalar_bytes(element);
	uint32_t key_align = width < 4 ? width : 4;
	uint64_t size = (uint64_t)width * (is_array ? type->bound : 1);

	if (width == 0 || (is_array && apus_wire_needs_dheader(element)) ||
	    (is_key && (element->kind == APUS_KIND_BOOL || (is_array && width > 1)))) {
		c->failed = true;
		return;
	}
	align(c, width);
	if (is_key) {
		add_step(c, is_array ? APUS_WIRE_KEY_OCTETS : APUS_WIRE_KEY_NUMBER, (uint32_t)size);
		c->key_bytes = (c->key_bytes + key_align - 1) / key_align * key_align + size;
		c->reached += size;
	}
	c->known += size;
}

/* in_key: the struct is the topic type, or a key member. */
static void add_struct(struct compiler *c, const struct apus_type *type, bool in_key)
{
	bool all_are_keys = !apus_wire_has_keys(type);
	int64_t last_id = -1;

	for (uint32_t i = 0; i < type->member_count && c->keys_left && !c->failed; i++) {
		const struct apus_member *m = &type->members[i];
		bool is_key = in_key && (m->key || all_are_keys);

		c->failed |= m->optional || (is_key && m->id < last_id);
		if (is_key)
			last_id = m->id;
		if (m->type->kind == APUS_KIND_STRUCT) {
			c->failed |= m->type->extensibility != APUS_FINAL;
			add_struct(c, m->type, is_key);
			continue;
		}
		if (m->type->kind == APUS_KIND_STRING)
			add_string(c, m->type, is_key);
		else
			add_numbers(c, m->type, is_key);
		c->keys_left -= is_key;
	}
}

static void compile(struct apus_wire_key_steps *out, const struct apus_wire_keyplan *key_plan,
		    bool xcdr2)
{
	struct compiler c = {.out = out,
			     .align_max = xcdr2 ? 4 : 8,
			     .keys_left = key_plan->leaf_count,
			     .base_align = 8};

	*out = (struct apus_wire_key_steps){.encapsulation = UINT32_MAX};
	if (key_plan->leaf_count == 0 || key_plan->type->extensibility == APUS_MUTABLE)
		return;
	out->has_dheader = xcdr2 && key_plan->type->extensibility == APUS_APPENDABLE;
	c.known = out->has_dheader ? 4 : 0;
	add_struct(&c, key_plan->type, true);
	if (!c.failed && c.keys_left == 0 && c.key_bytes <= key_plan->max_bytes)
		out->encapsulation = apus_wire_encap_of(key_plan->type, xcdr2);
}

void apus_wire_key_path_init(struct apus_wire_key_path *path,
			     const struct apus_wire_keyplan *key_plan)
{
	compile(&path->xcdr[0], key_plan, false);
	compile(&path->xcdr[1], key_plan, true);
}

/** True if the first NUL of `bytes` bytes (at least 1) is the last byte. The 8 bytes that end
 *  there must be readable, which the encapsulation header and the length field ensure. */
static inline bool is_terminated(const uint8_t *text, uint32_t bytes)
{
	uint64_t word;

	if (bytes > 8)
		return memchr(text, 0, bytes) == text + bytes - 1;
	word = apus_wire_load_u64(text + bytes - 8, true) | UINT64_MAX >> (8 * (bytes - 1)) >> 8;
	return apus_wire_zero_bytes(word) == UINT64_C(1) << 63;
}

/* Appends a little-endian number to a canonical key. Returns the new length of the key. */
static APUS_ALWAYS_INLINE uint32_t key_put_number(uint8_t *key, uint32_t at, const uint8_t *number,
						  uint32_t size)
{
	if (size == 1) {
		key[at] = number[0];
		return at + 1;
	}
	while (at & (size == 2 ? 1 : 3))
		key[at++] = 0;
	if (size == 4)
		memcpy(key + at, &(uint32_t){htobe32(apus_wire_load_u32(number, true))}, 4);
	else if (size == 8)
		memcpy(key + at, &(uint64_t){htobe64(apus_wire_load_u64(number, true))}, 8);
	else
		memcpy(key + at, &(uint16_t){htobe16(apus_wire_load_u16(number, true))}, 2);
	return at + size;
}

int apus_wire_key_follow(const struct apus_wire_key_steps *steps, const uint8_t *body, size_t end,
			 uint8_t *key)
{
	const struct apus_wire_key_step *s = steps->step, *last = s + steps->count;
	uint32_t length = 0;
	size_t pos = 0;

	if (steps->has_dheader) {
		if (end < 4 || apus_wire_load_u32(body, true) > end - 4)
			return -1;
		end = (size_t)apus_wire_load_u32(body, true) + 4;
	}
	do {
		uint32_t size = s->size;

		pos = ((pos + s->align_mask) & ~(size_t)s->align_mask) + s->offset;
		if (s->op == APUS_WIRE_KEY_NUMBER) {
			if (pos + size > end)
				return -1;
			length = key_put_number(key, length, body + pos, size);
			pos += size;
			continue;
		}
		if (s->op == APUS_WIRE_KEY_STRING || s->op == APUS_WIRE_KEY_SKIP_STRING) {
			if (pos + 4 > end)
				return -1;
			size = apus_wire_load_u32(body + pos, true);
			if (size - 1 >= s->size || pos + 4 + size > end ||
			    !is_terminated(body + pos + 4, size))
				return -1;
			if (s->op == APUS_WIRE_KEY_STRING)
				length = key_put_number(key, length, body + pos, 4);
			pos += 4;
		} else if (pos + size > end) {
			return -1;
		}
		if (s->op <= APUS_WIRE_KEY_STRING) {
			apus_wire_copy_short(key + length, body + pos, size);
			length += size;
		}
		pos += size;
	} while (++s < last);
	return (int)length;
}

int apus_wire_key_path_extract(const struct apus_wire_key_path *path,
			       const struct apus_wire_keyplan *key_plan, const uint8_t *payload,
			       size_t bytes, uint8_t *key_out)
{
	const int generated =
		apus_wire_key_by_codec(key_plan, payload, bytes, key_out, key_plan->max_bytes);

	if (generated >= 0)
		return generated;
	if (APUS_LIKELY(bytes >= APUS_WIRE_ENCAP_BYTES + 3)) {
		uint32_t encapsulation = apus_wire_load_u16(payload, false);
		const struct apus_wire_key_steps *steps =
			&path->xcdr[encapsulation != APUS_WIRE_CDR_LE];
		size_t end = bytes - APUS_WIRE_ENCAP_BYTES - (payload[3] & 3);
		int length = encapsulation != steps->encapsulation
				     ? -1
				     : apus_wire_key_follow(steps, payload + APUS_WIRE_ENCAP_BYTES,
							    end, key_out);

		if (APUS_LIKELY(length >= 0))
			return length;
	}
	return apus_wire_key_extract(key_plan, payload, bytes, false, key_out, key_plan->max_bytes);
}
