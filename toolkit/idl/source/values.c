/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Replaces the expressions of a declaration by their values. An expression that has none stays, and
 * the front end reports it. The front end never sees @default, which it allows on few types.
 */
#include "toolkit/idl/source/passes.h"

#include <inttypes.h>
#include <string.h>

/* What an expression needs to know of its type. */
struct scalar {
	const struct idl_item *labels; /* the enum or bitmask */
	unsigned int bits;             /* of an integer or bitmask; else 0 */
	bool is_signed, is_real, is_char;
};

static struct idl_value argument_of(struct idl_lexeme *annotation)
{
	struct idl_lexeme *argument = idl_annotation_argument(annotation), *end;

	return argument ? idl_evaluate_tokens(argument, false, &end) : (struct idl_value){0};
}

static unsigned int bit_bound_of(const struct idl_item *item)
{
	struct idl_lexeme *annotation = idl_find_annotation(item->first, "bit_bound");
	const idl_integer bits = annotation ? argument_of(annotation).integer : 0;

	return bits >= 1 && bits <= 64 ? (unsigned int)bits : 32;
}

static struct scalar scalar_of(struct idl_lexeme *type)
{
	static const struct {
		const char *name;
		unsigned int bits;
	} integers[] = {{"octet", 8},   {"int8", 8},    {"uint8", 8},   {"short", 16},
			{"int16", 16},  {"uint16", 16}, {"long", 32},   {"int32", 32},
			{"uint32", 32}, {"int64", 64},  {"uint64", 64}, {"wchar", 16}};
	const struct idl_lexeme *t = idl_follow_typedefs(type);
	struct scalar s = {0};

	if (t->symbol) {
		s.labels = t->symbol->item->is_enum ? t->symbol->item : NULL;
		if (s.labels && idl_token_is(s.labels->head, "bitmask"))
			for (s.bits = 8; s.bits < bit_bound_of(s.labels);)
				s.bits *= 2;
		return s;
	}
	s.is_signed = *t->text != 'u' && !idl_token_is(t, "octet") && !idl_token_is(t, "wchar");
	t += idl_token_is(t, "unsigned");
	s.is_char = idl_token_is(t, "char");
	s.is_real = idl_token_is(t, "float") || idl_token_is(t, "double") ||
		    idl_token_is(t + 1, "double");
	for (size_t i = 0; !s.is_real && i < sizeof(integers) / sizeof(integers[0]); i++)
		if (idl_token_is(t, integers[i].name))
			s.bits = idl_token_is(t + 1, "long") ? 64 : integers[i].bits;
	return s;
}

/* A bare name means a label of the expected type, whichever other enum has that label too. */
static struct idl_value evaluate(const struct idl_outline *o, struct idl_lexeme *first,
				 struct scalar type, struct idl_lexeme **end_out)
{
	static const char *const ends[] = {";", ":", "@", NULL};

	for (struct idl_lexeme *t = first;
	     type.labels && t < first->item->end && t->in_annotation == first->in_annotation &&
	     !idl_token_in(t, ends);
	     t++) {
		const char *colon = strrchr(t->text, ':');
		struct idl_entity *label =
			idl_find_label(o, type.labels, colon ? colon + 1 : t->text);

		if (label && (!t->symbol || t->symbol->item->is_enum))
			t->symbol = label;
	}
	return idl_evaluate_tokens(first, type.is_real, end_out);
}

static const char *integer_text(idl_integer value)
{
	return idl_printf("%s%" PRIu64, value < 0 ? "-" : "",
			  (uint64_t)(value < 0 ? -value : value));
}

/* Replaces the expression at `first` by its value, and returns that. */
static struct idl_value fold(const struct idl_outline *o, struct idl_lexeme *first,
			     struct scalar type)
{
	struct idl_lexeme *end;
	struct idl_value value = evaluate(o, first, type, &end);

	if (type.bits && !idl_convert_integer(&value, type.bits, type.is_signed))
		return (struct idl_value){0};
	if (type.bits) {
		idl_replace_tokens(first, end, integer_text(value.integer));
		first->kind = IDL_VALUE;
	} else if (value.kind == IDL_REAL_VALUE) {
		idl_replace_tokens(first, end, idl_printf("%.17e", value.real));
	} else if (type.is_char && idl_convert_integer(&value, 8, false)) {
		idl_replace_tokens(first, end, idl_printf("'\\%03o'", (unsigned int)value.integer));
	} else if (value.label) {
		idl_replace_tokens(first, end, value.label->spelling);
		first->symbol = value.label;
	}
	return value;
}

/* Array sizes, the bounds of templates, and the numbers in annotations. */
static void fold_numbers(const struct idl_outline *o, struct idl_item *item)
{
	static const char *const numeric[] = {"bit_bound", "id", "position", NULL};
	static const char *const strings[] = {"string", "wstring", NULL};
	const struct scalar number = {.bits = 64, .is_signed = true};

	for (struct idl_lexeme *t = item->first; t + 2 < item->end; t++) {
		if (idl_token_is(t, "@") && idl_token_in(t + 1, numeric) &&
		    idl_annotation_argument(t))
			fold(o, idl_annotation_argument(t), number);
		else if (idl_token_in(t, strings) && idl_token_is(t + 1, "<"))
			fold(o, t + 2, number);
		else if (!t->in_annotation && !item->is_enum &&
			 (idl_token_is(t, "[") || idl_token_is(t, ",")))
			fold(o, t + 1, number); /* a declarator after a comma has no value */
	}
}

bool idl_limits_fit(struct idl_lexeme *annotation, struct idl_lexeme *type)
{
	const struct scalar scalar = scalar_of(type);
	struct idl_lexeme *end, *stop = idl_annotation_end(annotation);
	bool fits = !type->symbol && (scalar.bits || scalar.is_real);

	for (struct idl_lexeme *t = annotation + 3; fits && t + 1 < stop; t = end + 1) {
		struct idl_value value, converted;

		t += idl_token_is(t + 1, "=") ? 2 : 0;
		value = converted = idl_evaluate_tokens(t, false, &end);
		if (value.kind == IDL_REAL_VALUE)
			fits = scalar.is_real &&
			       (end[-1].symbol || !strpbrk(end[-1].text, "fFdDlL"));
		else /* it computes in 32 bits */
			fits = (end == t + 1 || value.integer == (int32_t)value.integer) &&
			       idl_convert_integer(&converted, scalar.is_real ? 64 : scalar.bits,
						   scalar.is_signed) &&
			       converted.integer == value.integer;
	}
	return fits;
}

static void compute_constant(const struct idl_outline *o, struct idl_item *item)
{
	struct idl_lexeme *type = item->head + 1, *name = type;
	const struct scalar scalar = scalar_of(type);

	while (name + 2 < item->end && !idl_token_is(name + 1, "="))
		name++;
	if (name + 2 >= item->end || !name->symbol)
		return;
	name->symbol->value = fold(o, name + 2, scalar);
	/* The front end computes `int64` in 32 bits, and has no literals of a bitmask. */
	if (scalar.bits == 64)
		idl_replace_tokens(type, name,
				   scalar.is_signed ? "long long" : "unsigned long long");
	else if (scalar.bits && scalar.labels)
		idl_replace_tokens(type, name, idl_printf("uint%u", scalar.bits));
}

static bool declares_label(const struct idl_lexeme *t)
{
	return t->symbol && t->symbol->token == t && t->symbol->value.label;
}

/* Takes the number out of `@value(1) A`, or out of Connext's `A = 1`. Without one it is `next`. */
static struct idl_value take_number(struct idl_lexeme *label, const char *annotation_name,
				    idl_integer next)
{
	struct idl_value value = {.kind = IDL_INTEGER_VALUE, .integer = next};
	struct idl_lexeme *first = label, *annotation, *end;

	while (first[-1].in_annotation)
		first--;
	annotation = idl_find_annotation(first, annotation_name);
	if (annotation) {
		value = argument_of(annotation);
		idl_drop_annotation(annotation);
	} else if (idl_token_is(label + 1, "=") && strcmp(annotation_name, "value") == 0) {
		value = idl_evaluate_tokens(label + 2, false, &end);
		if (value.kind)
			idl_replace_tokens(label + 1, end, "");
	}
	return value;
}

static void compute_labels(struct idl_item *item)
{
	const bool is_mask = idl_token_is(item->head, "bitmask");
	const char *annotation = is_mask ? "position" : "value";
	bool has_negative = false;
	idl_integer next = 0;

	for (struct idl_lexeme *t = item->head; t < item->end; t++) {
		struct idl_value number;

		if (!declares_label(t))
			continue;
		number = take_number(t, annotation, next);
		if (!idl_convert_integer(&number, is_mask ? 6 : 32, !is_mask)) {
			idl_leave_out(item, t,
				      idl_printf("%s: %s does not fit", t->text, annotation));
			return;
		}
		if (number.integer != next)
			t->prefix = idl_printf(IDL_AT "%s(%s) ", annotation,
					       integer_text(number.integer));
		t->symbol->value.kind = IDL_INTEGER_VALUE;
		t->symbol->value.integer =
			is_mask ? (idl_integer)1 << number.integer : number.integer;
		has_negative |= number.integer < 0;
		next = number.integer + 1;
	}
	for (struct idl_lexeme *t = item->head; has_negative && t < item->end; t++) {
		if (!declares_label(t))
			continue;
		t->prefix = NULL;
		t->symbol->spelling =
			idl_printf("%s" IDL_MARK_VALUE "%" PRIu32, t->symbol->spelling,
				   (uint32_t)t->symbol->value.integer);
	}
}

static void fold_cases(const struct idl_outline *o, struct idl_item *item)
{
	struct scalar type = {0};

	for (struct idl_lexeme *t = item->head; t + 2 < item->end; t++)
		if (idl_token_is(t, "switch"))
			type = scalar_of(idl_skip_annotations(t + 2));
		else if (idl_token_is(t, "case") && !(type.labels && type.bits))
			fold(o, t + 1, type);
}

/* Takes the @default out of the annotations at `first`. Without one, that of a typedef applies. */
static struct idl_value take_default(const struct idl_outline *o, struct idl_lexeme *first,
				     struct idl_lexeme *type, bool is_array)
{
	struct idl_lexeme *annotation = idl_find_annotation(first, "default"), *end;
	const struct scalar scalar = scalar_of(type);
	struct idl_value value = {0};

	if (!annotation)
		return type->symbol && !is_array ? type->symbol->item->default_value : value;
	if (idl_annotation_argument(annotation))
		value = evaluate(o, idl_annotation_argument(annotation), scalar, &end);
	if (value.kind == IDL_TEXT_VALUE && scalar.labels &&
	    idl_find_label(o, scalar.labels, value.text))
		value = idl_find_label(o, scalar.labels, value.text)->value;
	if (!value.kind ||
	    (scalar.bits && !idl_convert_integer(&value, scalar.bits, scalar.is_signed)))
		idl_leave_out(annotation->item, annotation, "@default does not fit its type");
	return value;
}

void idl_compute_values(const struct idl_outline *o, struct idl_item *item)
{
	fold_numbers(o, item);
	if (item->is_enum) {
		compute_labels(item);
	} else if (idl_token_is(item->head, "const")) {
		compute_constant(o, item);
	} else if (idl_token_is(item->head, "union")) {
		fold_cases(o, item);
	} else if (idl_token_is(item->head, "typedef")) {
		struct idl_lexeme *type = idl_skip_annotations(item->head + 1);

		item->target = idl_follow_typedefs(type);
		item->default_value =
			take_default(o, item->first, type, idl_token_is(item->end - 2, "]"));
	} else if (item->end - item->head > 3 && idl_token_is(item->head + 2, ":")) {
		const struct idl_lexeme *base = idl_follow_typedefs(item->head + 3);

		item->base = base->symbol ? base->symbol->item : NULL;
	}
	for (struct idl_field *f = item->fields; f; f = f->next)
		f->default_value =
			take_default(o, f->first, f->type, idl_token_is(f->declarator + 1, "["));
}
