/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A canonical key is the big-endian XCDR2 body of a final struct that has only the key members, in the
 * order of their ids. So the ordinary compiler serves, if it is given that struct.
 */
#include "control/filter/keys.h"

#include "control/filter/internal.h"
#include "dataplane/filter/predicate.h"
#include "wire/cdr/cdr.h"
#include "wire/cdr/key.h"

#include <stdlib.h>
#include <string.h>

struct key_struct {
	struct key_struct *next;
	struct apus_type type;
	struct apus_member members[];
};

struct key_filter {
	struct apus_dp_predicate *predicate;
	struct key_struct *structs;
};

static int compare_ids(const void *a, const void *b)
{
	const struct apus_member *x = a, *y = b;

	return (x->id > y->id) - (x->id < y->id);
}

/* All members of a nested struct without keys belong to the key. Returns NULL without memory. */
static const struct apus_type *key_type(struct key_filter *f, const struct apus_type *type,
					bool takes_all)
{
	struct key_struct *s = calloc(1, sizeof(*s) + type->member_count * sizeof(*s->members));

	if (!s)
		return NULL;
	s->next = f->structs;
	f->structs = s;
	s->type = (struct apus_type){.name = type->name,
				     .kind = APUS_KIND_STRUCT,
				     .extensibility = APUS_FINAL,
				     .size_bytes = type->size_bytes,
				     .align_bytes = type->align_bytes,
				     .members = s->members};
	for (uint32_t i = 0; i < type->member_count; i++) {
		struct apus_member m = type->members[i];

		if (!m.key && !takes_all)
			continue;
		if (m.type->kind == APUS_KIND_STRUCT)
			m.type = key_type(f, m.type, !apus_wire_has_keys(m.type));
		if (!m.type)
			return NULL;
		s->members[s->type.member_count++] = m;
	}
	qsort(s->members, s->type.member_count, sizeof(*s->members), compare_ids);
	return &s->type;
}

static enum apus_dp_verdict evaluate(void *context, const uint8_t *key, size_t key_bytes)
{
	static const uint8_t cdr2_be[APUS_WIRE_ENCAP_BYTES] = {0, 6, 0, 0};
	const struct key_filter *f = context;
	uint8_t payload[sizeof(cdr2_be) + APUS_WIRE_KEY_BYTES_MAX];

	if (key_bytes > APUS_WIRE_KEY_BYTES_MAX)
		return APUS_DP_ERROR;
	memcpy(payload, cdr2_be, sizeof(cdr2_be));
	memcpy(payload + sizeof(cdr2_be), key, key_bytes);
	return apus_dp_predicate_eval(f->predicate, payload, sizeof(cdr2_be) + key_bytes);
}

static void release(void *context)
{
	struct key_filter *f = context;

	apus_ctl_filter_free(f->predicate);
	for (struct key_struct *next; f->structs; f->structs = next) {
		next = f->structs->next;
		free(f->structs);
	}
	free(f);
}

static int compile(const struct apus_type *type, const char *expression,
		   const char *const *parameters, uint32_t parameter_count,
		   const struct apus_ctl_filter_limits *limits, bool is_partial,
		   struct apus_dp_predicate **predicate_out)
{
	struct key_filter *f;
	int rc = APUS_ENOMEM;

	*predicate_out = NULL;
	if (!apus_wire_has_keys(type))
		return 0;
	f = calloc(1, sizeof(*f));
	if (!f)
		return APUS_ENOMEM;
	type = key_type(f, type, false);
	if (type && is_partial)
		rc = apus_ctl_filter_compile_partial(type, expression, parameters, parameter_count,
						     limits, &f->predicate);
	else if (type)
		rc = apus_ctl_filter_compile(type, expression, parameters, parameter_count, limits,
					     &f->predicate, NULL);
	if (rc == 0 && (*predicate_out = apus_dp_predicate_custom(evaluate, release, f)))
		return 0;
	release(f);
	return rc == APUS_EFILTER ? 0 : rc ? rc : APUS_ENOMEM;
}

int apus_ctl_filter_compile_for_keys(const struct apus_type *type, const char *expression,
				     const struct apus_ctl_filter_limits *limits,
				     struct apus_dp_predicate **predicate_out)
{
	return compile(type, expression, NULL, 0, limits, false, predicate_out);
}

int apus_ctl_filter_compile_key_part(const struct apus_type *type, const char *expression,
				     const char *const *parameters, uint32_t parameter_count,
				     const struct apus_ctl_filter_limits *limits,
				     struct apus_dp_predicate **predicate_out)
{
	return compile(type, expression, parameters, parameter_count, limits, true, predicate_out);
}
