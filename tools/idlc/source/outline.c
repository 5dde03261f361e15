/* SPDX-License-Identifier: Apache-2.0 */
/* Splitting into declarations, resolving their names, and printing them again; see outline.h. */
#include "tools/idlc/source/outline.h"

#include "tools/idlc/names.h"
#include "tools/idlc/source/annotations.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct idl_use {
	struct idl_item *item;
	struct idl_use *next;
};

/* An entry of the tree of scoped names. */
struct symbol {
	const char *name;
	struct idl_item *item;
};

static const char *const keywords[] = {
	"FALSE",    "TRUE",  "any",     "bitfield", "bitmask", "bitset",  "boolean", "case",
	"char",     "const", "default", "double",   "enum",    "fixed",   "float",   "int16",
	"int32",    "int64", "int8",    "long",     "map",     "module",  "native",  "octet",
	"sequence", "short", "string",  "struct",   "switch",  "typedef", "uint16",  "uint32",
	"uint64",   "uint8", "union",   "unsigned", "wchar",   "wstring", NULL,
};

/* Types and declarations that the front end cannot parse. */
static const char *const unparsed[] = {"any", "bitset", "fixed", "map", "native", NULL};
static const char *const unparsed_heads[] = {"abstract", "exception", "interface",
					     "local",    "valuetype", NULL};

static bool is_word(const struct idl_lexeme *t, const char *word)
{
	return strcasecmp(t->text, word) == 0;
}

static struct idl_lexeme *skip_annotations(struct idl_lexeme *t)
{
	while (t->in_annotation)
		t++;
	return t;
}

/* A leading "_" is IDL's escape, and no part of the name. */
static const char *plain_name(const struct idl_lexeme *t)
{
	return t->text + (t->text[0] == '_');
}

static void escape(struct idl_lexeme *t)
{
	if (idl_token_in(t, keywords))
		t->text = idl_printf("_%s", t->text);
}

static const char *scoped(const struct idl_item *module, const char *name)
{
	return module ? idl_printf("%s::%s", module->name, name) : name;
}

/* ---- splitting ---- */

static struct idl_item *add_item(struct idl_outline *o, struct idl_item *module,
				 struct idl_lexeme *first, struct idl_lexeme *end)
{
	struct idl_item *item = idl_zalloc(sizeof(*item));

	*item = (struct idl_item){.first = first, .end = end, .module = module};
	*(o->last ? &o->last->next : &o->first) = item;
	o->last = item;
	for (struct idl_lexeme *t = first; t < end; t++)
		t->item = item;
	return item;
}

static struct idl_lexeme *declaration_end(struct idl_lexeme *t)
{
	int depth = 0;

	if (t->kind == IDL_DIRECTIVE)
		return t + 1;
	do {
		depth += idl_token_is(t, "{") - idl_token_is(t, "}");
		t++;
	} while (t->kind != IDL_END && (depth > 0 || !idl_token_is(t - 1, ";")));
	return t;
}

static void split(struct idl_outline *o)
{
	struct idl_item *module = NULL;

	for (struct idl_lexeme *t = o->tokens.at; t->kind != IDL_END;) {
		struct idl_lexeme *head = skip_annotations(t);

		if (module && idl_token_is(t, "}") && idl_token_is(t + 1, ";")) {
			t[0].item = t[1].item = module;
			module = module->module;
			t += 2;
		} else if (is_word(head, "module") && head[1].kind == IDL_WORD &&
			   idl_token_is(head + 2, "{")) {
			module = add_item(o, module, t, head + 3);
			module->is_module = true;
			module->name = scoped(module->module, plain_name(head + 1));
			head->text = "module";
			escape(head + 1);
			t = head + 3;
		} else {
			t = add_item(o, module, t, declaration_end(t))->end;
		}
	}
}

/* ---- declared names ---- */

static int compare_symbols(const void *a, const void *b)
{
	return strcmp(((const struct symbol *)a)->name, ((const struct symbol *)b)->name);
}

static void add_use(struct idl_item *user, struct idl_item *used)
{
	struct idl_use *use = idl_zalloc(sizeof(*use));

	*use = (struct idl_use){used, user->uses};
	user->uses = use;
}

static bool same_tokens(const struct idl_item *a, const struct idl_item *b)
{
	const struct idl_lexeme *x = a->first, *y = b->first;

	for (; x < a->end && y < b->end; x++, y++)
		if (strcmp(plain_name(x), plain_name(y)) != 0)
			return false;
	return x == a->end && y == b->end;
}

static void declare(void **symbols, struct idl_item *item, const struct idl_lexeme *name)
{
	struct symbol *fresh = idl_zalloc(sizeof(*fresh)), **found;

	*fresh = (struct symbol){scoped(item->module, plain_name(name)), item};
	if (!item->name)
		item->name = fresh->name;
	found = tsearch(fresh, symbols, compare_symbols);
	if (!found || (*found)->item == item)
		return;
	if (item->is_forward || same_tokens(item, (*found)->item)) {
		item->is_repeated = true;
	} else if ((*found)->item->is_forward) {
		add_use((*found)->item, item);
		add_use(item, (*found)->item);
		(*found)->item = item;
	}
}

/* Where a walk over one declaration stands. */
struct position {
	const struct idl_lexeme *before; /* the last token outside annotations */
	int braces;
	int brackets;  /* round and square */
	int templates; /* open "<" of sequence, string and the like */
	bool is_list;  /* an enum or bitmask: its braces hold bare names */
	bool in_value; /* after the "=" of a constant */
};

static void advance(struct position *p, struct idl_lexeme *t)
{
	if (t->in_annotation)
		return;
	p->braces += idl_token_is(t, "{") - idl_token_is(t, "}");
	p->brackets += idl_token_is(t, "(") + idl_token_is(t, "[");
	p->brackets -= idl_token_is(t, ")") + idl_token_is(t, "]");
	p->in_value |= p->braces == 0 && idl_token_is(t, "=");
	if (idl_token_is(t, "<") && !idl_token_is(t + 1, "<") && p->before &&
	    p->before->kind == IDL_WORD) {
		p->templates++;
	} else if (idl_token_is(t, ">") && p->templates > 0 && p->brackets == 0) {
		p->templates--;
		t->glued = false; /* the front end reads ">>" as a shift */
	}
	if (p->braces == 0 && (is_word(t, "enum") || is_word(t, "bitmask")))
		p->is_list = true;
	p->before = t;
}

/* True if the token is the name of what is being declared, be it a type, constant or member. */
static bool is_declarator(const struct position *p, const struct idl_lexeme *t)
{
	static const char *const followers[] = {";", ",", "[", "=", "{", ":", "switch", NULL};
	const struct idl_lexeme *before = p->before;

	if (t->kind != IDL_WORD || t->in_annotation || !before || p->brackets || p->templates ||
	    p->in_value)
		return false;
	if (p->is_list && p->braces > 0)
		return true;
	if (is_word(before, "case") || (is_word(before, "long") && idl_token_is(t, "long")))
		return false;
	return idl_token_in(t + 1, followers) &&
	       (before->kind == IDL_WORD || idl_token_is(before, ">") || idl_token_is(before, ","));
}

static void declare_names(void **symbols, struct idl_item *item)
{
	const struct idl_lexeme *head = skip_annotations(item->first);
	struct position p = {0};

	item->is_forward =
		item->end - head == 3 && (is_word(head, "struct") || is_word(head, "union"));
	for (struct idl_lexeme *t = item->first; t < item->end; advance(&p, t++)) {
		if (!is_declarator(&p, t))
			continue;
		escape(t);
		if (p.braces == 0 || p.is_list)
			declare(symbols, item, t);
		item->is_enum = p.is_list;
	}
}

/* ---- references ---- */

static struct idl_item *resolve(void **symbols, const struct idl_item *module, const char *name)
{
	for (;; module = module->module) {
		const struct symbol key = {.name = scoped(module, name)};
		struct symbol **found = tfind(&key, symbols, compare_symbols);

		if (found || !module)
			return found ? (*found)->item : NULL;
	}
}

static void refuse(struct idl_item *item, const struct idl_lexeme *t, const char *why)
{
	if (!item->problem)
		item->problem = idl_printf("%s:%u:%u: %s", t->file, t->line, t->column, why);
}

/* Reads the name that starts at `t`, with all its "::". Returns its last token. */
static struct idl_lexeme *read_scoped_name(void **symbols, struct idl_item *item,
					   struct idl_lexeme *t)
{
	const bool absolute = idl_token_is(t, "::");
	const char *name;
	struct idl_item *used;

	t += absolute;
	name = plain_name(t);
	escape(t);
	for (; idl_token_is(t + 1, "::") && t[2].kind == IDL_WORD; t += 2) {
		name = idl_printf("%s::%s", name, plain_name(t + 2));
		escape(t + 2);
	}
	used = resolve(symbols, absolute ? NULL : item->module, name);
	if (used)
		add_use(item, used);
	return t;
}

/* A word on its own is a keyword or a declared name. idlc takes keywords in any case, and so does
 * this function, unless the file declares that very spelling: `String` is a message of ROS 2. */
static void read_word(void **symbols, struct idl_item *item, struct idl_lexeme *t)
{
	const bool may_be_name = !idl_token_in(t, keywords) ||
				 (idl_token_in(t, unparsed) && !idl_token_is(t + 1, "<"));
	struct idl_item *used = may_be_name ? resolve(symbols, item->module, plain_name(t)) : NULL;

	if (used) {
		escape(t);
		add_use(item, used);
		return;
	}
	for (const char *const *keyword = keywords; *keyword; keyword++)
		if (is_word(t, *keyword))
			t->text = *keyword;
	if (idl_token_in(t, unparsed))
		refuse(item, t, idl_printf("%s not supported", t->text));
}

static bool starts_scoped_name(const struct idl_lexeme *t)
{
	if (idl_token_is(t, "::"))
		return t[1].kind == IDL_WORD;
	return t->kind == IDL_WORD && idl_token_is(t + 1, "::") &&
	       (t[1].glued || !idl_token_in(t, keywords));
}

static void read_references(void **symbols, struct idl_item *item)
{
	const struct idl_lexeme *head = skip_annotations(item->first);
	struct position p = {0};

	if (idl_token_in(head, unparsed_heads))
		refuse(item, head, idl_printf("%s not supported", head->text));
	if (item->is_forward && !item->uses)
		refuse(item, head, idl_printf("%s: type is declared but not defined", item->name));
	for (struct idl_lexeme *t = item->first; t < item->end; advance(&p, t++)) {
		if (is_declarator(&p, t) || (t > item->first && idl_token_is(t - 1, "@")))
			continue;
		if (starts_scoped_name(t))
			t = read_scoped_name(symbols, item, t);
		else if (t->kind == IDL_WORD)
			read_word(symbols, item, t);
		else if (t->kind == IDL_VALUE && t->text[0] == 'L')
			refuse(item, t, "wide literals not supported");
	}
}

/* A declaration uses earlier ones, so one pass does, and one more after a forward declaration. */
static void spread_problems(struct idl_outline *o)
{
	for (bool again = true; again;) {
		again = false;
		for (struct idl_item *item = o->first; item; item = item->next)
			for (struct idl_use *use = item->uses; use && !item->problem;
			     use = use->next) {
				item->problem = use->item->problem;
				again |= item->problem != NULL;
			}
	}
}

static void keep_symbol(void *symbol)
{
	(void)symbol; /* idl_free_all() frees it */
}

void idl_outline_build(struct idl_outline *o, const struct idl_tokens *tokens)
{
	void *symbols = NULL;

	*o = (struct idl_outline){.tokens = *tokens};
	idl_clean_annotations(&o->tokens);
	split(o);
	for (struct idl_item *item = o->first; item; item = item->next)
		if (!item->is_module)
			declare_names(&symbols, item);
	for (struct idl_item *item = o->first; item; item = item->next)
		if (!item->is_module && !item->is_repeated)
			read_references(&symbols, item);
	tdestroy(symbols, keep_symbol);
	spread_problems(o);
}

/* ---- printing ---- */

/* Returns whether the item was not marked before. */
static bool mark(struct idl_item *item)
{
	const bool fresh = !item->is_printed;

	for (; item && !item->is_printed; item = item->module)
		item->is_printed = true;
	return fresh;
}

static void mark_with_uses(struct idl_item *root)
{
	struct idl_item pending = {0};

	mark(root);
	add_use(&pending, root);
	while (pending.uses) {
		const struct idl_item *item = pending.uses->item;

		pending.uses = pending.uses->next;
		for (const struct idl_use *use = item->uses; use; use = use->next)
			if (mark(use->item))
				add_use(&pending, use->item);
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

/* Connext gives enumerators their values as C does: `A = 1`. */
static bool starts_enum_value(const struct idl_lexeme *t)
{
	return t->item->is_enum && !t->in_annotation && idl_token_is(t + 1, "=") &&
	       t[2].kind == IDL_VALUE;
}

static int print_token(FILE *out, const struct idl_lexeme *t)
{
	if (starts_enum_value(t))
		return fprintf(out, "@value(%s) %s", t[2].text, t->text);
	if (idl_token_is(t, "wstring"))
		return fprintf(out, "sequence< ::" IDL_WSTRING_UNIT "%s",
			       idl_token_is(t + 1, "<") ? "" : " > ");
	if (idl_token_is(t, "<") && t > t->item->first && idl_token_is(t - 1, "wstring"))
		return fprintf(out, ",");
	return fprintf(out, "%s", t->text);
}

/* Tokens keep their line and, where there is room, their column: messages name the user's place. */
static void print_tokens(FILE *out, const struct idl_outline *o, bool markers)
{
	const struct idl_lexeme *last = NULL;
	int column = 1;

	for (const struct idl_lexeme *t = o->tokens.at; t->kind != IDL_END; t++) {
		if (!t->item->is_printed)
			continue;
		if (!last || last->file != t->file || last->line != t->line) {
			if (markers)
				print_marker(out, t);
			else
				fputc('\n', out);
			column = 1;
		}
		if (column < (int)t->column)
			column += fprintf(out, "%*s", (int)t->column - column, "");
		else if (column > 1 && !t->glued)
			column += fprintf(out, " ");
		column += print_token(out, t);
		last = t;
		t += starts_enum_value(t) ? 2 : 0;
	}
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
	fputs("typedef octet " IDL_WSTRING_UNIT ";", out);
	print_tokens(out, o, !only);
	text = fclose(out) == 0 ? idl_printf("%s", printed) : NULL;
	free(printed);
	return text;
}
