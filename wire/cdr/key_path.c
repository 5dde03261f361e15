/* SPDX-License-Identifier: Apache-2.0 */
/* Compiles a type into a key path; see key_path.h. */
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

static void compile(struct apus_wire_key_steps *out, const struct apus_wire_keyplan *plan,
		    bool xcdr2)
{
	struct compiler c = {.out = out,
			     .align_max = xcdr2 ? 4 : 8,
			     .keys_left = plan->leaf_count,
			     .base_align = 8};

	*out = (struct apus_wire_key_steps){.encapsulation = UINT32_MAX};
	if (plan->leaf_count == 0 || plan->type->extensibility == APUS_MUTABLE)
		return;
	out->has_dheader = xcdr2 && plan->type->extensibility == APUS_APPENDABLE;
	c.known = out->has_dheader ? 4 : 0;
	add_struct(&c, plan->type, true);
	if (!c.failed && c.keys_left == 0 && c.key_bytes <= plan->max_bytes)
		out->encapsulation = apus_wire_encap_of(plan->type, xcdr2);
}

void apus_wire_key_path_init(struct apus_wire_key_path *path, const struct apus_wire_keyplan *plan)
{
	compile(&path->xcdr[0], plan, false);
	compile(&path->xcdr[1], plan, true);
}
