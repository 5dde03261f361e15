/* SPDX-License-Identifier: Apache-2.0 */
/* Splitting tokens into declarations, ordering those, and running the passes; see outline.h. */
#include "toolkit/idl/source/passes.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* Bounds the stack and the length of names (choice: far above the 16 levels of a type). */
#define DEPTH_MAX 256

void idl_add_use(struct idl_item *user, struct idl_item *used)
{
	struct idl_use *use = idl_zalloc(sizeof(*use));

	*use = (struct idl_use){used, user->uses};
	user->uses = use;
}

void idl_leave_out(struct idl_item *item, const struct idl_lexeme *t, const char *why)
{
	if (!item->problem)
		item->problem = idl_printf("%s:%u:%u: %s", t->file, t->line, t->column, why);
}

/* ---- tokens ---- */

/* True if the "::" at `t` continues the name `before`, as in `a::b` but not in `const ::b`. */
static bool continues_name(const struct idl_lexeme *before, const struct idl_lexeme *t)
{
	return before->kind == IDL_WORD && before->in_annotation == t->in_annotation &&
	       (t->glued || !idl_is_keyword(before));
}

/* Other compilers allow a comma after the last label, and a semicolon on its own. */
static bool is_surplus(const struct idl_lexeme *before, const struct idl_lexeme *t)
{
	return (idl_token_is(t, ",") && idl_token_is(t + 1, "}")) ||
	       (idl_token_is(t, ";") && idl_token_is(before, ";"));
}

/* Takes the directives out, and makes one token of each scoped name. */
static void simplify(struct idl_outline *o)
{
	struct idl_lexeme *from = o->tokens.at, *to = from;
	struct idl_pragma **next = &o->pragmas;

	for (; from->kind != IDL_END; from++) {
		if (from->kind == IDL_DIRECTIVE) {
			*next = idl_zalloc(sizeof(**next));
			**next = (struct idl_pragma){.line = *from, .before = to};
			next = &(*next)->next;
		} else if (idl_token_is(from, "::") && from[1].kind == IDL_WORD) {
			if (to == o->tokens.at || !continues_name(to - 1, from)) {
				*to = *from;
				to->kind = IDL_WORD;
				to++->text = "";
			}
			from++;
			to[-1].text = idl_printf("%.1023s::%s", to[-1].text,
						 from->text + (*from->text == '_'));
		} else if (to == o->tokens.at || !is_surplus(to - 1, from)) {
			*to++ = *from;
		}
	}
	o->tokens.count = (uint32_t)(to - o->tokens.at);
	memmove(to, from, 3 * sizeof(*to));
}

/* ---- splitting ---- */

static struct idl_item *add_item(struct idl_outline *o, struct idl_item *module,
				 struct idl_lexeme *first, struct idl_lexeme *end)
{
	struct idl_item *item = idl_zalloc(sizeof(*item));

	*item = (struct idl_item){
		.first = first, .end = end, .head = idl_skip_annotations(first), .module = module};
	*(o->last ? &o->last->next : &o->first) = item;
	o->last = item;
	for (struct idl_lexeme *t = first; t < end; t++)
		t->item = item;
	return item;
}

static struct idl_lexeme *declaration_end(struct idl_lexeme *t)
{
	int depth = 0;

	do {
		depth += idl_token_is(t, "{") - idl_token_is(t, "}");
		t++;
	} while (t->kind != IDL_END && (depth > 0 || !idl_token_is(t - 1, ";")));
	return t;
}

/* Returns false if a module has no end. */
static bool split(struct idl_outline *o)
{
	struct idl_pragma *pragma = o->pragmas;
	struct idl_item *module = NULL;
	int depth = 0;

	for (struct idl_lexeme *t = o->tokens.at; t->kind != IDL_END && depth < DEPTH_MAX;) {
		struct idl_lexeme *head = idl_skip_annotations(t);

		for (; pragma && pragma->before <= t; pragma = pragma->next)
			pragma->module = module;
		if (module && idl_token_is(t, "}")) {
			module = module->module;
			depth--;
			t += 1 + idl_token_is(t + 1, ";");
		} else if (strcasecmp(head->text, "module") == 0 && head[1].kind == IDL_WORD &&
			   idl_token_is(head + 2, "{")) {
			module = add_item(o, module, t, head + 3);
			depth++;
			idl_name_module(module);
			idl_adapt_annotations(module);
			t = head + 3;
		} else {
			t = add_item(o, module, t, declaration_end(t))->end;
		}
	}
	if (module)
		fprintf(stderr, "%s:%u: the module has no end, or is nested too deeply\n",
			module->head->file, module->head->line);
	return !module;
}

/* ---- ordering ---- */

static void sort(struct idl_outline *o, struct idl_item *item, int depth)
{
	item->is_sorting = true;
	for (const struct idl_use *use = item->uses; use; use = use->next) {
		struct idl_item *used = use->item;
		const struct idl_item *blamed = used->fields ? used : item;

		if (used->is_sorting)
			idl_leave_out(
				item, blamed->head,
				idl_printf("%s: recursive types not supported", blamed->name));
		else if (!used->is_sorted && depth == DEPTH_MAX)
			idl_leave_out(item, item->head, "nested deeper than supported");
		else if (!used->is_sorted)
			sort(o, used, depth + 1);
	}
	item->is_sorting = false;
	item->is_sorted = true;
	*(o->last_sorted ? &o->last_sorted->next_sorted : &o->first_sorted) = item;
	o->last_sorted = item;
}

/* Returns whether the item has a problem, of its own or from one that it uses. */
static bool inherit_problem(struct idl_item *item)
{
	for (const struct idl_use *use = item->uses; use && !item->problem; use = use->next)
		item->problem = use->item->problem;
	return item->problem != NULL;
}

bool idl_outline_build(struct idl_outline *o, const struct idl_tokens *tokens)
{
	struct idl_item *item;

	*o = (struct idl_outline){.tokens = *tokens};
	idl_clean_annotations(&o->tokens);
	simplify(o);
	if (!split(o))
		return false;
	idl_resolve_names(o);
	for (item = o->first; item; item = item->next)
		if (!item->is_module && !item->is_repeated && !item->is_sorted)
			sort(o, item, 0);
	for (item = o->first_sorted; item; item = item->next_sorted) {
		if (inherit_problem(item))
			continue;
		idl_compute_values(o, item);
		idl_adapt_annotations(item);
	}
	if (!idl_apply_pragmas(o))
		return false;
	for (item = o->first_sorted; item; item = item->next_sorted)
		if (!inherit_problem(item))
			idl_spell(item);
	return true;
}

void idl_outline_fini(struct idl_outline *o)
{
	idl_forget_tree(o->names);
	idl_forget_tree(o->labels);
}
