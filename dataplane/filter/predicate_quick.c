/* SPDX-License-Identifier: Apache-2.0 */
/* Making the short form of a predicate; see predicate_quick.h. */
#include "dataplane/filter/predicate_quick.h"

#include "wire/cdr/cdr.h"

#define SIGN (UINT64_C(1) << 63)

/* Where a field lies. */
struct place {
	uint32_t offset;
	bool is_behind, is_found;
};

/* A run in front of the string has a fixed place. So has a run behind the string, counted from the
 * first run there, unless it is aligned more strictly than that one. */
static bool walk_run(const struct apus_wire_step *s, struct apus_dp_quick *q, struct place *places)
{
	const bool is_behind = q->string_limit != 0;
	uint32_t *at = is_behind ? &q->tail_bytes : &q->head_bytes;

	if (is_behind && *at == 0 && q->tail_mask == 0)
		q->tail_mask = s->align_mask;
	if (is_behind && s->align_mask > q->tail_mask)
		return false;
	*at = (*at + s->align_mask) & ~(uint32_t)s->align_mask;
	if (s->bytes > INT32_MAX / 2 || *at > INT32_MAX / 2)
		return false;
	if (s->slot != APUS_WIRE_NO_SLOT)
		places[s->slot] = (struct place){*at + (uint32_t)s->delta, is_behind, true};
	*at += (uint32_t)s->bytes;
	return true;
}

static bool walk_string(const struct apus_wire_step *s, struct apus_dp_quick *q, uint32_t *slot_out)
{
	if (q->string_limit || s->delta)
		return false;
	q->head_bytes = ((q->head_bytes + s->align_mask) & ~(uint32_t)s->align_mask) + 4;
	q->string_limit = s->bytes && s->bytes < INT32_MAX ? (uint32_t)s->bytes + 1 : INT32_MAX;
	q->looks_at_string = s->slot != APUS_WIRE_NO_SLOT;
	*slot_out = s->slot;
	return true;
}

static bool make_text(const struct apus_dp_program *p, const struct apus_dp_test *t,
		      struct apus_dp_quick_test *out)
{
	if (t->accept != APUS_DP_EQUAL || t->span - 1 >= 8)
		return false;
	out->op = APUS_DP_QUICK_TEXT;
	out->text_bits = (uint8_t)(64 - 8 * t->span);
	memcpy(&out->low, p->text + t->low, t->span);
	out->span = t->span;
	return true;
}

/* Cuts an interval of ordered keys down to the integers of 32 bits. Leaves the test as it is if the
 * interval wraps or has none of them. */
static void narrow(struct apus_dp_quick_test *t)
{
	const uint64_t least = t->load == APUS_DP_S32 ? apus_dp_key_signed(INT32_MIN) : 0,
		       most = least + UINT32_MAX, high = t->low + t->span;

	if (high < t->low || high < least || t->low > most)
		return;
	t->op = APUS_DP_QUICK_32;
	t->low = t->low < least ? least : t->low;
	t->span = (high > most ? most : high) - t->low;
}

static bool make_range(const struct apus_dp_program *p, const struct apus_dp_test *t,
		       const struct place *place, struct apus_dp_quick_test *out)
{
	out->op = APUS_DP_QUICK_NUMBER;
	out->load = p->fields[t->field].load;
	out->offset = place->offset;
	out->is_behind = place->is_behind;
	out->low = t->low;
	out->span = t->span;
	if (out->load == APUS_DP_U32 || out->load == APUS_DP_S32)
		narrow(out);
	if (out->load == APUS_DP_U64 || out->load == APUS_DP_S64 || out->load == APUS_DP_F64) {
		/* An ordered key has its sign bit flipped. Flipping it in `low` keeps the distance. */
		out->op = APUS_DP_QUICK_64;
		out->low ^= out->load == APUS_DP_U64 ? 0 : SIGN;
		out->negative_mask = out->load == APUS_DP_F64 ? ~SIGN : 0;
	}
	return place->is_found;
}

static bool make_test(const struct apus_dp_program *p, const struct apus_dp_test *t,
		      const struct place *places, uint32_t string_slot,
		      struct apus_dp_quick_test *out)
{
	*out = (struct apus_dp_quick_test){.on_true = t->on_true, .on_false = t->on_false};
	if (t->op == APUS_DP_TEXT)
		return t->field == string_slot && make_text(p, t, out);
	return t->op == APUS_DP_RANGE && make_range(p, t, &places[t->field], out);
}

bool apus_dp_quick_make(const struct apus_dp_program *program, int encoding,
			struct apus_dp_quick *quick_out)
{
	struct place places[APUS_DP_FIELDS_MAX] = {0};
	uint32_t string_slot = APUS_WIRE_NO_SLOT;

	memset(quick_out, 0, offsetof(struct apus_dp_quick, test));
	if (program->test_count > APUS_DP_QUICK_TESTS || __BYTE_ORDER__ != __ORDER_LITTLE_ENDIAN__)
		return false;
	for (uint32_t i = 0; i < program->field_count; i++)
		if (program->fields[i].value_bits)
			return false;
	for (uint32_t i = 0; i < program->step_count[encoding]; i++) {
		const struct apus_wire_step *s = &program->steps[encoding][i];

		if (s->op != APUS_WIRE_RUN && s->op != APUS_WIRE_STRING)
			return false;
		if (!(s->op == APUS_WIRE_RUN ? walk_run(s, quick_out, places)
					     : walk_string(s, quick_out, &string_slot)))
			return false;
	}
	quick_out->test_count = (uint8_t)program->test_count;
	for (uint32_t i = 0; i < program->test_count; i++)
		if (!make_test(program, &program->tests[i], places, string_slot,
			       &quick_out->test[i]))
			return false;
	return true;
}
