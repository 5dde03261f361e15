/* SPDX-License-Identifier: Apache-2.0 */
/* Prints an outline as IDL for the front end; see outline.h. */
#include "toolkit/idl/source/passes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A struct with more is refused later. */
#define FIELDS_MAX 256

struct printer {
	FILE *out;
	const struct idl_item *module; /* the innermost that is open */
	const struct idl_lexeme *last;
	int column;
	bool markers;
};

static const char *text_of(const struct idl_lexeme *t)
{
	return t->in_annotation && idl_token_is(t, "@") ? IDL_AT : t->text;
}

static void spell_names(struct idl_item *item)
{
	for (struct idl_lexeme *t = item->first; t < item->end; t++) {
		const struct idl_entity *symbol = t->symbol;

		if (symbol && symbol->token == t) {
			t->text = symbol->spelling;
		} else if (symbol) {
			const struct idl_item *module = symbol->item->module;

			t->text =
				idl_printf("%s::%s", module ? module->path : "", symbol->spelling);
			t->glued = false;
		} else if (idl_token_is(t, "wstring") && idl_token_is(t + 1, "<")) {
			idl_replace_tokens(t, t + 2, "sequence< ::" IDL_WSTRING_UNIT ",");
		} else if (idl_token_is(t, "wstring")) {
			t->text = "sequence< ::" IDL_WSTRING_UNIT " > ";
		} else if (idl_token_is(t, "wchar")) {
			t->text = " ::" IDL_WCHAR_UNIT " ";
		}
	}
}

/* The front end allows no @key in a derived struct. */
static void mark_added_keys(struct idl_item *item, struct idl_entity *symbol)
{
	uint32_t idx = 0;

	for (const struct idl_field *f = item->fields; f && idx < FIELDS_MAX; f = f->next, idx++)
		if (f->is_key || idl_is_annotated(f->first, "key"))
			symbol->spelling =
				idl_printf("%s" IDL_MARK_KEY "%u", symbol->spelling, idx);
	for (struct idl_field *f = item->fields; f; f = f->next) {
		idl_drop_annotation(idl_find_annotation(f->first, "key"));
		f->is_key = false;
	}
}

/* `long a, b;` becomes two members, because only one of them may be a key or a pointer. */
static void spell_fields(const struct idl_item *item)
{
	const struct idl_field *leader = NULL;

	for (const struct idl_field *f = item->fields; f; f = f->next) {
		struct idl_lexeme *before = f->declarator - 1;
		const bool is_pointer = idl_token_is(before, "*"); /* Connext's @external */
		const char *text = idl_printf("%s%s", f->is_key ? IDL_AT "key " : "",
					      is_pointer ? IDL_AT "external " : "");

		if (is_pointer)
			idl_replace_tokens(before--, f->declarator, "");
		if (!leader || leader->first != f->first || !idl_token_is(before, ",")) {
			leader = f;
			f->type->prefix = text;
			continue;
		}
		for (const struct idl_lexeme *t = f->first; t < leader->declarator; t++)
			text = idl_printf("%s%s%s", text, text_of(t), t[1].glued ? "" : " ");
		before->text = ";";
		f->declarator->prefix = text;
	}
}

void idl_spell(struct idl_item *item)
{
	if (item->base && item->head[1].symbol)
		mark_added_keys(item, item->head[1].symbol);
	spell_names(item);
	spell_fields(item);
}

/* Returns whether the item was not marked before. */
static bool mark(struct idl_item *item)
{
	const bool fresh = !item->is_printed;

	item->is_printed = true;
	return fresh;
}

static void mark_with_uses(struct idl_item *root)
{
	struct idl_item pending = {0};

	mark(root);
	idl_add_use(&pending, root);
	while (pending.uses) {
		const struct idl_item *item = pending.uses->item;

		pending.uses = pending.uses->next;
		for (const struct idl_use *use = item->uses; use; use = use->next)
			if (mark(use->item))
				idl_add_use(&pending, use->item);
	}
}

static void choose(struct idl_outline *o, const char *only)
{
	for (struct idl_item *item = o->first; item; item = item->next)
		item->is_printed = false;
	for (struct idl_item *item = o->first; item; item = item->next) {
		if (item->is_module || item->is_repeated || item->problem)
			continue;
		if (!only)
			mark(item);
		else if (item->name && strcmp(item->name, only) == 0)
			mark_with_uses(item);
	}
}

static void print_marker(FILE *out, const struct idl_lexeme *t)
{
	fprintf(out, "\n#line %u \"", t->line ? t->line : 1);
	for (const char *c = t->file; *c; c++) {
		if (*c == '"' || *c == '\\')
			fputc('\\', out);
		fputc(*c, out);
	}
	fputs("\"\n", out);
}

/* Tokens keep their line and, where there is room, their column: messages name the user's place. */
static void print_tokens(struct printer *p, const struct idl_item *item)
{
	for (const struct idl_lexeme *t = item->first; t < item->end; p->last = t++) {
		if (!p->last || p->last->file != t->file || p->last->line != t->line) {
			if (p->markers)
				print_marker(p->out, t);
			else
				fputc('\n', p->out);
			p->column = 1;
		}
		if (p->column < (int)t->column && (p->column == 1 || !t->glued))
			p->column += fprintf(p->out, "%*s", (int)t->column - p->column, "");
		else if (p->column > 1 && !t->glued)
			p->column += fprintf(p->out, " ");
		p->column += fprintf(p->out, "%s%s", t->prefix ? t->prefix : "", text_of(t));
	}
}

/* Closes and opens modules until `module` is the innermost. */
static void enter_module(struct printer *p, const struct idl_item *module)
{
	const struct idl_item *open = p->module;

	while (open && open != module)
		open = open->module;
	if (module && !open) {
		enter_module(p, module->module);
		print_tokens(p, module);
		p->module = module;
	}
	for (; p->module && p->module != module; p->module = p->module->module)
		p->column += fprintf(p->out, "};");
}

static void print_items(FILE *out, const struct idl_outline *o, bool markers)
{
	struct printer p = {.out = out, .markers = markers};

	for (const struct idl_item *item = o->first_sorted; item; item = item->next_sorted)
		if (item->is_printed) {
			enter_module(&p, item->module);
			print_tokens(&p, item);
		}
	enter_module(&p, NULL);
	fputc('\n', out);
}

const char *idl_outline_text(struct idl_outline *o, const char *only)
{
	char *printed = NULL;
	size_t bytes;
	FILE *out = open_memstream(&printed, &bytes);
	const char *text;

	if (!out)
		return NULL;
	choose(o, only);
	/* identity.c has this text read a second time. */
	if (!idl_outline_find(o, NULL, IDL_WSTRING_UNIT))
		fputs("typedef octet " IDL_WSTRING_UNIT "; typedef unsigned short " IDL_WCHAR_UNIT
		      ";",
		      out);
	print_items(out, o, !only);
	text = fclose(out) == 0 ? idl_printf("%s", printed) : NULL;
	free(printed);
	return text;
}
