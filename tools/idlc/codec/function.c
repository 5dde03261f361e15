/* SPDX-License-Identifier: Apache-2.0 */
/* The text of a generated function, and the tracking of its position; see function.h. */
#include "tools/idlc/codec/function.h"

#include <stdarg.h>
#include <stdlib.h>

/* Above this size the C library copies faster than the compiler's own code. */
#define INLINE_COPY_BYTES 256

struct codec_line {
	char *text; /* NULL: the check of a run */
	size_t run_bytes;
	int depth;
};

void *codec_allocated(void *memory)
{
	if (!memory) {
		fputs("apus-idlc: out of memory\n", stderr);
		exit(3);
	}
	return memory;
}

static char *formatted(const char *format, va_list arguments)
{
	char *text;

	return codec_allocated(vasprintf(&text, format, arguments) < 0 ? NULL : text);
}

static struct codec_text sum(const char *base, size_t offset)
{
	struct codec_text result;

	snprintf(result.text, sizeof(result.text), offset ? "%s + %zu" : "%s", base, offset);
	return result;
}

struct codec_text codec_address(struct codec_place place)
{
	char name[16];

	snprintf(name, sizeof(name), "v%d", place.variable);
	return sum(name, place.offset);
}

struct codec_text codec_position(const struct codec_function *f)
{
	return sum("at", f->offset);
}

struct codec_place codec_inside(struct codec_place place, size_t offset)
{
	return (struct codec_place){place.variable, place.offset + offset};
}

static void append(struct codec_function *f, char *text)
{
	f->lines = codec_allocated(reallocarray(f->lines, f->line_count + 1, sizeof(*f->lines)));
	f->depth -= text && text[0] == '}';
	f->lines[f->line_count++] = (struct codec_line){.text = text, .depth = f->depth};
	f->depth += text && text[strlen(text) - 1] == '{';
}

static void print_copy(struct codec_function *f)
{
	const struct codec_text ends[] = {codec_address(f->copy.place),
					  sum("body + at", f->copy.offset)};
	const bool encodes = f->job == CODEC_ENCODE;
	const size_t bytes = f->copy.bytes;

	f->copy.bytes = 0;
	if (bytes)
		codec_line(f, "%s(%s, %s, %zu);",
			   bytes > INLINE_COPY_BYTES ? "apus_codec_copy" : "__builtin_memcpy",
			   ends[encodes].text, ends[!encodes].text, bytes);
}

static void end_run(struct codec_function *f)
{
	if (f->offset)
		codec_line(f, "at += %zu;", f->offset);
	f->offset = f->check_idx = 0;
}

void codec_line(struct codec_function *f, const char *format, ...)
{
	va_list arguments;

	print_copy(f);
	va_start(arguments, format);
	append(f, formatted(format, arguments));
	va_end(arguments);
}

void codec_flow(struct codec_function *f, const char *format, ...)
{
	va_list arguments;

	end_run(f);
	va_start(arguments, format);
	append(f, formatted(format, arguments));
	va_end(arguments);
}

void codec_advance(struct codec_function *f, const char *format, ...)
{
	va_list arguments;
	char *call;

	va_start(arguments, format);
	call = formatted(format, arguments);
	va_end(arguments);
	codec_flow(f, "at = (size_t)%s;", call);
	codec_line(f, "APUS_CODEC_CHECK((ptrdiff_t)at >= 0, (int)at);");
	free(call);
}

struct codec_function codec_begin(struct codec_file *file, enum codec_job job, int version)
{
	struct codec_function f = {
		.file = file, .job = job, .version = version, .phase = CODEC_ALIGNED(8)};

	codec_line(&f, "{");
	return f;
}

static const char *overrun(const struct codec_function *f)
{
	return f->job == CODEC_ENCODE ? "APUS_ELIMIT" : "APUS_CODEC_DECLINED";
}

void codec_end(struct codec_function *f, const char *format, ...)
{
	FILE *out = f->file->out;
	va_list arguments;

	fputs(f->file->is_compact ? "\nAPUS_CODEC_COMPACT " : "\nstatic ", out);
	va_start(arguments, format);
	vfprintf(out, format, arguments);
	va_end(arguments);
	for (const struct codec_line *line = f->lines; line < f->lines + f->line_count; line++) {
		fputc('\n', out);
		for (int i = 0; i < line->depth; i++)
			fputc('\t', out);
		if (line->text)
			fputs(line->text, out);
		else
			fprintf(out, "APUS_CODEC_CHECK(at + %zu <= end, %s);", line->run_bytes,
				overrun(f));
		free(line->text);
	}
	fputs("\n}\n", out);
	free(f->lines);
}

struct codec_text codec_reserve(struct codec_function *f, size_t bytes)
{
	if (!f->check_idx) {
		f->check_idx = f->line_count;
		append(f, NULL);
	}
	f->offset += bytes;
	f->lines[f->check_idx].run_bytes = f->offset;
	f->phase.residue = (f->phase.residue + bytes) % f->phase.modulus;
	f->phase.is_padded = false;
	return sum("body + at", f->offset - bytes);
}

/* The encoder clears `align` bytes whatever the gap is. The number that follows covers the excess. */
static void align_at_run_time(struct codec_function *f, size_t align)
{
	const bool clears = f->job == CODEC_ENCODE && (align > 4 || !f->phase.is_padded);

	if (clears)
		codec_flow(f, "const size_t s%d = at;", ++f->variables);
	if (f->origin && align > 4)
		codec_flow(f, "at += (s%d - at) & 7;", f->origin);
	else
		codec_flow(f, "at = apus_codec_align(at, %zu);", align);
	f->phase = CODEC_ALIGNED(align);
	if (clears) {
		codec_reserve(f, 0);
		f->lines[f->check_idx].run_bytes = align;
		codec_line(f, "apus_codec_store(body + s%d, 0, %zu);", f->variables, align);
	}
}

void codec_align(struct codec_function *f, size_t bytes)
{
	const size_t align = f->version == 2 && bytes > 4 ? 4 : bytes;
	const size_t gap = -f->phase.residue & (align - 1);

	if (f->phase.modulus < align)
		align_at_run_time(f, align);
	else if (gap && f->job == CODEC_ENCODE)
		codec_line(f, "apus_codec_store(%s, 0, %zu);", codec_reserve(f, gap).text, gap);
	else if (gap)
		codec_reserve(f, gap);
}

int codec_load(struct codec_function *f, size_t bytes)
{
	codec_align(f, bytes);
	f->variables++;
	codec_line(f, "const uint64_t n%d = apus_codec_load(%s, %zu);", f->variables,
		   codec_reserve(f, bytes).text, bytes);
	return f->variables;
}

void codec_copy(struct codec_function *f, struct codec_place place, size_t bytes)
{
	if (!f->copy.bytes || f->copy.place.variable != place.variable ||
	    f->copy.place.offset + f->copy.bytes != place.offset ||
	    f->copy.offset + f->copy.bytes != f->offset) {
		print_copy(f);
		f->copy.place = place;
		f->copy.offset = f->offset;
	}
	codec_reserve(f, bytes);
	f->copy.bytes += bytes;
}

struct codec_text codec_reserve_many(struct codec_function *f, int count, size_t bytes)
{
	struct codec_text first;

	codec_flow(f, "const size_t s%d = at;", ++f->variables);
	codec_line(f, "at += n%d * %zu;", count, bytes);
	codec_line(f, "APUS_CODEC_CHECK(at <= end, %s);", overrun(f));
	codec_join(f, (struct codec_phase){f->phase.modulus, f->phase.residue + bytes});
	snprintf(first.text, sizeof(first.text), "body + s%d", f->variables);
	return first;
}

static bool is_padded(struct codec_phase phase)
{
	return phase.is_padded || (phase.modulus >= 4 && phase.residue % 4 == 0);
}

void codec_join(struct codec_function *f, struct codec_phase other)
{
	size_t modulus = f->phase.modulus < other.modulus ? f->phase.modulus : other.modulus;

	while ((f->phase.residue ^ other.residue) & (modulus - 1))
		modulus /= 2;
	f->phase = (struct codec_phase){modulus, other.residue & (modulus - 1),
					is_padded(f->phase) && is_padded(other)};
}

int codec_enter_member(struct codec_function *f)
{
	const int outer_origin = f->origin;

	f->phase = CODEC_ALIGNED(f->version == 1 ? 8 : 4);
	if (f->version == 1) {
		f->origin = ++f->variables;
		codec_line(f, "const size_t s%d = %s;", f->origin, codec_position(f).text);
	}
	return outer_origin;
}

void codec_leave_member(struct codec_function *f, int outer_origin)
{
	f->origin = outer_origin;
	codec_join(f, (struct codec_phase){4, f->phase.residue, true});
}
