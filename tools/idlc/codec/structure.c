/* SPDX-License-Identifier: Apache-2.0 */
/* The layout of a generated file, and the loops, switches and calls that all its functions use. */
#include "tools/idlc/codec/function.h"

#include <apus/codec.h>
#include <inttypes.h>
#include <search.h>
#include <stdlib.h>

/* A nested type that weighs more has a function of its own, which keeps the size of the code linear
 * in the size of the definitions. A number weighs 1. (Choice: a call costs about as much as 5.) */
#define INLINE_WEIGHT   40
#define VARIABLE_WEIGHT 6
/* A topic type that weighs more, or has more unbounded strings, gets compact code, which compiles several times
 * as fast. It calls a function for strings, member headers and all but the lightest nested types. */
#define COMPACT_STRINGS       3
#define COMPACT_WEIGHT        60
#define COMPACT_INLINE_WEIGHT 6

struct codec_part {
	const struct apus_type *type;
	enum codec_job job;
	int version, number;
	bool is_compact;
	struct codec_phase phase; /* at its end */
	char name[];              /* of the topic type that needed it first */
};

bool codec_has_dheader(const struct codec_function *f, const struct apus_type *type)
{
	if (type->kind == APUS_KIND_ARRAY || type->kind == APUS_KIND_SEQUENCE)
		return f->version == 2 && apus_wire_needs_dheader(type->element);
	return f->version == 2 && type->kind >= APUS_KIND_STRUCT &&
	       type->extensibility != APUS_FINAL;
}

unsigned int codec_valid_bits(const struct apus_type *type)
{
	if (type->kind == APUS_KIND_BITMASK && type->bit_bound < 8 * type->size_bytes)
		return type->bit_bound;
	return type->kind == APUS_KIND_BOOL;
}

/* True if the value consists of numbers without padding, none more strictly aligned than the first. */
static bool is_block(const struct codec_function *f, const struct apus_type *type, size_t *align)
{
	size_t bytes = apus_wire_scalar_bytes(type);

	if (bytes) {
		bytes = f->version == 2 && bytes > 4 ? 4 : bytes;
		*align = *align ? *align : bytes;
		return bytes <= *align && !codec_valid_bits(type);
	}
	if (codec_has_dheader(f, type) || type->extensibility == APUS_MUTABLE)
		return false;
	if (type->kind != APUS_KIND_STRUCT)
		return type->kind == APUS_KIND_ARRAY && is_block(f, type->element, align);
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];

		if (m->optional || m->external || m->offset_bytes != bytes ||
		    !is_block(f, m->type, align))
			return false;
		bytes += m->type->size_bytes;
	}
	return bytes == type->size_bytes;
}

size_t codec_block_align(const struct codec_function *f, const struct apus_type *element)
{
	size_t align = 0;

	return is_block(f, element, &align) ? align : 0;
}

/* True if every value that starts at a multiple of 4 also ends at one. */
static bool has_whole_words(const struct codec_function *f, const struct apus_type *type)
{
	if (type->kind <= APUS_KIND_STRING)
		return apus_wire_scalar_bytes(type) >= 4;
	/* A received length can be any number. */
	if (f->job != CODEC_ENCODE && codec_has_dheader(f, type))
		return false;
	for (uint32_t i = 0; i < type->member_count; i++)
		if (type->members[i].optional || !has_whole_words(f, type->members[i].type))
			return false;
	return !type->element || has_whole_words(f, type->element);
}

void codec_loop(struct codec_function *f, const struct apus_type *element, struct codec_place first,
		int count, codec_value_fn *print)
{
	const struct codec_phase before = f->phase;
	const bool is_aligned = before.modulus >= 4 && before.residue % 4 == 0;
	const int n = ++f->variables;

	codec_flow(f, "for (size_t n%d = 0; n%d < n%d; n%d++) {", n, n, count, n);
	if (f->job != CODEC_SKIP)
		codec_line(f, "%suint8_t *v%d = %s + n%d * %u;",
			   f->job == CODEC_ENCODE ? "const " : "", n, codec_address(first).text, n,
			   element->size_bytes);
	f->phase = CODEC_ALIGNED(is_aligned && has_whole_words(f, element) ? 4 : 1);
	f->phase.is_padded = is_aligned && element->kind == APUS_KIND_STRING;
	print(f, element, (struct codec_place){n});
	codec_flow(f, "}");
	codec_join(f, before);
}

int codec_discriminator(struct codec_function *f, const struct apus_type *type,
			struct codec_place place)
{
	codec_line(f, "const uint64_t n%d = apus_codec_load(%s, %u);", ++f->variables,
		   codec_address(place).text, type->element->size_bytes);
	return f->variables;
}

void codec_switch(struct codec_function *f, const struct apus_type *type, struct codec_place place,
		  int discriminator, codec_member_fn *print)
{
	const uint64_t mask = UINT64_MAX >> (64 - 8 * type->element->size_bytes);
	const struct codec_phase before = f->phase;

	codec_flow(f, "switch (n%d) {", discriminator);
	for (uint32_t i = 0; i < type->member_count; i++) {
		const struct apus_member *m = &type->members[i];
		const struct codec_phase others = f->phase;

		for (uint32_t j = 0; j < m->case_count; j++)
			codec_line(f, "case %" PRIu64 "U:", (uint64_t)m->cases[j] & mask);
		codec_line(f, m->is_default ? "default: {" : "{");
		f->phase = before;
		print(f, m, place);
		codec_flow(f, "} break;");
		codec_join(f, others);
	}
	codec_flow(f, "}");
}

/* Estimates the size of a type's code. Stops counting above COMPACT_WEIGHT. */
static size_t weight_of(const struct apus_type *type)
{
	size_t weight = type->element ? weight_of(type->element) : 0;

	weight += type->kind >= APUS_KIND_STRING && type->kind != APUS_KIND_STRUCT ? VARIABLE_WEIGHT
										   : 1;
	for (uint32_t i = 0; i < type->member_count && weight <= COMPACT_WEIGHT; i++)
		weight += weight_of(type->members[i].type) +
			  (type->members[i].optional ? VARIABLE_WEIGHT : 0);
	return weight;
}

/* Bounded strings do not count, because a call makes their copy much slower. */
static size_t count_strings(const struct apus_type *type)
{
	size_t count =
		type->element ? count_strings(type->element) : apus_wire_is_open_string(type);

	for (uint32_t i = 0; i < type->member_count; i++)
		count += count_strings(type->members[i].type);
	return count;
}

static int order_of(uintptr_t a, uintptr_t b)
{
	return (a > b) - (a < b);
}

/* Each `sequence<T>` of a file has a descriptor of its own. */
static int compare_types(const struct apus_type *a, const struct apus_type *b)
{
	if (a->kind != b->kind)
		return order_of(a->kind, b->kind);
	if (a->kind < APUS_KIND_STRING || a->kind >= APUS_KIND_STRUCT)
		return order_of((uintptr_t)a, (uintptr_t)b);
	if (a->bound != b->bound)
		return order_of(a->bound, b->bound);
	if (a->bit_bound != b->bit_bound || a->kind == APUS_KIND_STRING)
		return order_of(a->bit_bound, b->bit_bound);
	return compare_types(a->element, b->element);
}

static int compare_parts(const void *x, const void *y)
{
	const struct codec_part *a = x, *b = y;

	if (a->job != b->job)
		return order_of(a->job, b->job);
	if (a->version != b->version)
		return a->version - b->version;
	return a->is_compact != b->is_compact ? a->is_compact - b->is_compact
					      : compare_types(a->type, b->type);
}

static const struct codec_part *print_part(const struct codec_function *caller,
					   const struct apus_type *type, codec_value_fn *print)
{
	static const char *const parameters[] = {
		[CODEC_ENCODE] = "const uint8_t *v0, uint8_t *body",
		[CODEC_DECODE] = "uint8_t *v0, struct apus_codec_arena *arena, const uint8_t *body",
		[CODEC_SKIP] = "const uint8_t *body"};
	struct codec_file *file = caller->file;
	struct codec_function f = codec_begin(file, caller->job, caller->version);
	const size_t name_bytes = strlen(file->name) + 1;
	struct codec_part *part = codec_allocated(malloc(sizeof(*part) + name_bytes));

	f.phase = CODEC_ALIGNED(1);
	print(&f, type, (struct codec_place){0});
	codec_flow(&f, "return (ptrdiff_t)at;");
	*part = (struct codec_part){.type = type,
				    .job = f.job,
				    .version = f.version,
				    .number = file->part_count++,
				    .is_compact = file->is_compact,
				    .phase = f.phase};
	memcpy(part->name, file->name, name_bytes);
	codec_allocated(tsearch(part, &file->parts, compare_parts));
	codec_end(&f, "ptrdiff_t apus_part%d_%s(%s, size_t at, size_t end)", part->number,
		  part->name, parameters[f.job]);
	return part;
}

uint32_t codec_string_run(const struct codec_function *f, const struct apus_type *type,
			  uint32_t idx)
{
	uint32_t end = idx;

	while (f->file->is_compact && type->extensibility != APUS_MUTABLE &&
	       end < type->member_count && !type->members[end].optional &&
	       apus_wire_is_open_string(type->members[end].type))
		end++;
	return end - idx;
}

void codec_nested(struct codec_function *f, const struct apus_type *type, struct codec_place place,
		  codec_value_fn *print)
{
	const struct codec_part *part, key = {.type = type,
					      .job = f->job,
					      .version = f->version,
					      .is_compact = f->file->is_compact};
	struct codec_part **found;
	char value[2 * sizeof(struct codec_text)] = "";

	if (weight_of(type) <= (f->file->is_compact ? COMPACT_INLINE_WEIGHT : INLINE_WEIGHT)) {
		print(f, type, place);
		return;
	}
	found = tfind(&key, &f->file->parts, compare_parts);
	part = found ? *found : print_part(f, type, print);
	if (f->job != CODEC_SKIP)
		snprintf(value, sizeof(value), "%s, %s", codec_address(place).text,
			 f->job == CODEC_DECODE ? "arena, " : "");
	if (f->origin) {
		codec_advance(f, "apus_part%d_%s(%sbody + s%d, at - s%d, end - s%d)", part->number,
			      part->name, value, f->origin, f->origin, f->origin);
		codec_line(f, "at += s%d;", f->origin);
	} else {
		codec_advance(f, "apus_part%d_%s(%sbody, at, end)", part->number, part->name,
			      value);
	}
	f->phase = part->phase;
}

struct codec_file codec_begin_file(FILE *out)
{
	fprintf(out,
		"#include <apus/codec.h>\n\n"
		"#if APUS_CODEC_VERSION != %d || __SIZEOF_POINTER__ != %zu\n"
		"#undef APUS_CODECS\n#define APUS_CODECS 0\n#endif\n\n"
		"#if APUS_CODECS\n#pragma GCC diagnostic push\n"
		"#pragma GCC diagnostic ignored \"-Wunused-variable\"\n"
		"#pragma GCC diagnostic ignored \"-Wunused-parameter\"\n",
		APUS_CODEC_VERSION, sizeof(void *));
	return (struct codec_file){.out = out};
}

void codec_end_file(struct codec_file *file)
{
	fputs("\n#pragma GCC diagnostic pop\n#endif\n\n", file->out);
	tdestroy(file->parts, free);
}

void codec_print_functions(struct codec_file *file, const struct apus_type *type, const char *name)
{
	file->name = name;
	file->is_compact =
		weight_of(type) > COMPACT_WEIGHT || count_strings(type) > COMPACT_STRINGS;
	for (int version = 1; version <= 2; version++) {
		codec_print_encoder(file, type, version);
		codec_print_decoder(file, type, version);
		if (codec_has_key(type))
			codec_print_key_of_payload(file, type, version);
	}
	if (codec_has_key(type))
		codec_print_key_of_sample(file, type);
}

void codec_print_tables(FILE *out, const struct apus_type *type, const char *name,
			const char *symbol)
{
	for (int version = 1; version <= 2; version++) {
		fprintf(out,
			"static const struct apus_codec apus_codec%d_%s = {\n"
			"\t{APUS_OP_CODEC, 0, 0, APUS_CODEC_VERSION, 0, 0, 0, 0, &%s},\n"
			"\tapus_encode%d_%s, apus_decode%d_%s, ",
			version, name, symbol, version, name, version, name);
		if (codec_has_key(type))
			fprintf(out, "apus_key%d_%s, apus_key0_%s};\n", version, name, name);
		else
			fputs("NULL, NULL};\n", out);
	}
}

/* A compiler that lays the struct out differently, as with `#pragma pack`, gets no codec. */
void codec_print_fields(FILE *out, const struct apus_type *type, const char *name)
{
	for (int version = 1; version <= 2; version++)
		fprintf(out,
			"\t.ops_xcdr%d = sizeof(struct %s) == %u && __alignof__(struct %s) == %u\n"
			"\t\t? &apus_codec%d_%s.apus_head : NULL,\n",
			version, name, type->size_bytes, name, type->align_bytes, version, name);
}
