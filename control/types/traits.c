/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finding the traits of a type; see traits.h.
 *
 * The TypeObjects of idlc 0.10 differ from the standard ones, which idlc 11 makes: `int8` and `uint8`
 * are char and octet, no enum literal is the default, and keys are must-understand. The first makes
 * types unassignable. The others change only the hash, which matters in a nested final struct. The
 * objects themselves show which kind they are.
 *
 * Union members count from 0 up to release 11.0.1, and from 1 in later snapshots that announce the
 * same version. No numbering suits every peer, so a type with a union always counts as old.
 */
#include "control/types/traits.h"

#include "wire/discovery/form.h"

/* What a walk over the descriptor has found. */
enum found {
	EXTENSIBLE = 1 << 0,
	NESTED_APPENDABLE = 1 << 1,
	OTHER_HASH = 1 << 2,
	UNASSIGNABLE = 1 << 3,
	UNION = 1 << 4,
};

/* Arrays of more elements get the long form of identifier from idlc 0.10, whatever their dimensions. */
#define SMALL_ARRAY_MAX 255

static unsigned int inspect(const struct apus_type *type, bool nested)
{
	unsigned int found = type->element ? inspect(type->element, true) : 0;

	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];

		found |= inspect(m->type, true) | (m->optional ? EXTENSIBLE : 0) |
			 (m->key ? OTHER_HASH : 0);
	}
	switch (type->kind) {
	case APUS_KIND_INT8:
	case APUS_KIND_UINT8: return UNASSIGNABLE;
	case APUS_KIND_ENUM: return OTHER_HASH;
	case APUS_KIND_ARRAY:
		return found | (type->dim_count && type->bound > SMALL_ARRAY_MAX ? OTHER_HASH : 0);
	case APUS_KIND_UNION: found |= UNION; break;
	case APUS_KIND_STRUCT: break;
	default: return found;
	}
	if (type->extensibility == APUS_FINAL)
		return found | (nested && (found & OTHER_HASH) ? UNASSIGNABLE : 0);
	return found | EXTENSIBLE |
	       (nested && type->extensibility == APUS_APPENDABLE ? NESTED_APPENDABLE : 0);
}

bool apus_ctl_type_is_extensible(const struct apus_type *type)
{
	return inspect(type, false) & EXTENSIBLE;
}

static uint8_t leaf_kind(const struct apus_wire_type_ref *ref)
{
	while (ref && ref->element)
		ref = ref->element;
	return ref ? ref->kind : APUS_TK_NONE;
}

/* What the objects of a type have that those of idlc 0.10 never have. */
struct search {
	const struct apus_ctl_types *types;
	bool is_standard;
	bool is_wide; /* a wstring or wchar, which the back-end also adds to old objects */
};

static void look_at_ref(struct search *s, const struct apus_wire_type_ref *ref)
{
	const uint8_t kind = leaf_kind(ref);

	s->is_standard |= kind == APUS_TK_INT8 || kind == APUS_TK_UINT8;
	s->is_wide |= kind == APUS_TK_STRING16 || kind == APUS_TK_CHAR16;
}

static bool look_at(void *user, const struct apus_wire_type_hash *hash)
{
	const uint16_t key_flags = APUS_MEMBER_KEY | APUS_MEMBER_MUST_UNDERSTAND;
	struct search *s = user;
	const struct apus_wire_type_object *o = apus_ctl_types_get(s->types, hash);

	if (!o)
		return true;
	look_at_ref(s, o->inner);
	s->is_standard |= o->kind == APUS_TK_UNION && o->member_count && o->members[0].id == 1;
	for (uint32_t i = 0; i < o->member_count; i++) {
		const struct apus_wire_type_member *m = &o->members[i];

		look_at_ref(s, m->type);
		s->is_standard |= (m->flags & key_flags) == APUS_MEMBER_KEY ||
				  (o->kind == APUS_TK_ENUM && (m->flags & APUS_MEMBER_DEFAULT));
	}
	return !s->is_standard;
}

uint8_t apus_ctl_type_traits(struct apus_ctl_types *types, const struct apus_type *type)
{
	const unsigned int found = inspect(type, false);
	uint8_t traits = (found & EXTENSIBLE ? APUS_TRAIT_EXTENSIBLE : 0) |
			 (found & NESTED_APPENDABLE ? APUS_TRAIT_NESTED_APPENDABLE : 0);
	const struct apus_wire_type_object *root;
	struct apus_wire_type_information information;
	const struct apus_wire_type_hash *hash;
	struct search search = {.types = types};
	struct apus_wire_value value;

	if (type->type_information_bytes == 0)
		return traits;
	value = apus_wire_value_make(type->type_information, type->type_information_bytes, true);
	apus_wire_type_information_read(&value, &information);
	hash = information.complete.kind ? &information.complete : &information.minimal;
	root = apus_ctl_types_get(types, hash);
	/* A descriptor does not show its base. */
	if (root && root->inner && type->extensibility == APUS_APPENDABLE)
		traits |= APUS_TRAIT_NESTED_APPENDABLE;
	if (look_at(&search, hash))
		apus_ctl_types_dependencies(types, hash, 1, look_at, &search);
	if (search.is_standard || search.is_wide)
		traits |= APUS_TRAIT_NEW_OBJECTS;
	if ((found & UNION) || ((found & UNASSIGNABLE) && !search.is_standard))
		traits |= APUS_TRAIT_OLD_OBJECTS;
	return traits;
}
