/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What an IDL file declares, and what its names refer to.
 *
 * IDL puts a label into the scope around its enum. Other compilers also know it as `Enum::LABEL`,
 * and let enums share labels. So labels have a tree of their own, under both names.
 */
#include "toolkit/idl/source/passes.h"

#include <search.h>
#include <string.h>
#include <strings.h>

struct binding {
	const char *name;
	struct idl_entity *symbol;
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
static const char *const unparsed_heads[] = {"abstract",  "exception",  "interface", "local",
					     "valuetype", "component",  "eventtype", "import",
					     "typeid",    "typeprefix", NULL};

static bool is_word(const struct idl_lexeme *t, const char *word)
{
	return strcasecmp(t->text, word) == 0;
}

bool idl_is_keyword(const struct idl_lexeme *t)
{
	return idl_token_in(t, keywords);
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

/* ---- looking up ---- */

static int compare_entries(const void *a, const void *b)
{
	return strcmp(((const struct binding *)a)->name, ((const struct binding *)b)->name);
}

static struct idl_entity *find(void *const *tree, const char *name)
{
	const struct binding key = {.name = name};
	struct binding **found = tfind(&key, tree, compare_entries);

	return found ? (*found)->symbol : NULL;
}

/* The first symbol of a name stays. */
static void enter(void **tree, const char *name, struct idl_entity *symbol)
{
	struct binding *entry = idl_zalloc(sizeof(*entry));

	*entry = (struct binding){name, symbol};
	tsearch(entry, tree, compare_entries);
}

/* Searches from `module` outwards. A symbol that is declared before the token `use` is preferred. */
static struct idl_entity *resolve(void *const *tree, const struct idl_item *module,
				  const char *name, const struct idl_lexeme *use)
{
	struct idl_entity *later = NULL;

	if (strncmp(name, "::", 2) == 0)
		return find(tree, name + 2);
	for (;; module = module->module) {
		struct idl_entity *symbol = find(tree, scoped(module, name + (*name == '_')));

		if (symbol && (!use || symbol->since < use))
			return symbol;
		later = later ? later : symbol;
		if (!module)
			return later;
	}
}

struct idl_item *idl_outline_find(const struct idl_outline *o, const struct idl_item *module,
				  const char *name)
{
	const struct idl_entity *symbol = resolve(&o->names, module, name, NULL);

	return symbol ? symbol->item : NULL;
}

struct idl_entity *idl_find_label(const struct idl_outline *o, const struct idl_item *item,
				  const char *name)
{
	return find(&o->labels, scoped(item, name + (*name == '_')));
}

struct idl_field *idl_outline_field(const struct idl_item *item, const char *name)
{
	for (; item; item = item->base)
		for (struct idl_field *f = item->fields; f; f = f->next)
			if (strcmp(f->name, name) == 0)
				return f;
	return NULL;
}

struct idl_lexeme *idl_follow_typedefs(struct idl_lexeme *type)
{
	const struct idl_entity *s = type->symbol;

	return s && s->item->target && !idl_token_is(s->token + 1, "[") ? s->item->target : type;
}

/* ---- declared names ---- */

/* The front end refuses a name that its module, struct or union has too. */
static bool repeats_scope(const struct idl_item *scope, const struct idl_lexeme *name)
{
	const char *colon = scope && scope->name ? strrchr(scope->name, ':') : NULL;

	return scope && scope->name &&
	       strcmp(colon ? colon + 1 : scope->name, plain_name(name)) == 0;
}

static void mark_taken(const struct idl_outline *o, struct idl_entity *symbol)
{
	symbol->spelling = idl_printf("%s" IDL_MARK_TAKEN "%td", symbol->token->text,
				      symbol->token - o->tokens.at);
}

void idl_name_module(struct idl_item *module)
{
	struct idl_lexeme *name = module->head + 1;

	module->is_module = true;
	module->name = scoped(module->module, plain_name(name));
	module->head->text = "module";
	escape(name);
	if (repeats_scope(module->module, name))
		name->text =
			idl_printf("%s" IDL_MARK_TAKEN "%zu", name->text, strlen(module->name));
	module->path = idl_printf("%s::%s", module->module ? module->module->path : "", name->text);
}

static bool same_tokens(const struct idl_item *a, const struct idl_item *b)
{
	const struct idl_lexeme *x = a->first, *y = b->first;

	for (; x < a->end && y < b->end; x++, y++)
		if (strcmp(plain_name(x), plain_name(y)) != 0)
			return false;
	return x == a->end && y == b->end;
}

static struct idl_entity *create_symbol(struct idl_lexeme *name)
{
	name->symbol = idl_zalloc(sizeof(*name->symbol));
	*name->symbol = (struct idl_entity){
		.item = name->item, .token = name, .since = name, .spelling = name->text};
	return name->symbol;
}

static void declare(struct idl_outline *o, struct idl_item *item, struct idl_lexeme *name)
{
	const char *full = scoped(item->module, plain_name(name));
	struct idl_entity *known = find(&o->names, full);

	if (!item->name)
		item->name = full;
	if (!known) {
		enter(&o->names, full, create_symbol(name));
		if (repeats_scope(item->module, name) || find(&o->labels, full))
			mark_taken(o, name->symbol);
	} else if (known->item != item && (item->is_forward || same_tokens(item, known->item))) {
		item->is_repeated = true;
	} else if (known->item->is_forward) {
		known->item->is_repeated = true;
		known->item = item;
		known->token = name;
		name->symbol = known;
	}
}

static void declare_label(struct idl_outline *o, struct idl_item *item, struct idl_lexeme *name)
{
	const char *full = scoped(item->module, plain_name(name));
	const struct idl_entity *known = find(&o->labels, full);
	struct idl_entity *label = create_symbol(name);

	label->value.label = label;
	if ((known && known->item != item) || find(&o->names, full) ||
	    repeats_scope(item->module, name))
		mark_taken(o, label);
	enter(&o->labels, full, label);
	enter(&o->labels, scoped(item, plain_name(name)), label);
}

static struct idl_field *declare_field(const struct idl_outline *o, struct idl_lexeme *first,
				       struct idl_lexeme *name)
{
	struct idl_field *field = idl_zalloc(sizeof(*field));
	struct idl_item *item = name->item;

	*field = (struct idl_field){.name = plain_name(name),
				    .first = first,
				    .type = idl_skip_annotations(first),
				    .declarator = name,
				    .owner = item};
	if (repeats_scope(item, name) && item->head[1].symbol)
		mark_taken(o, item->head[1].symbol);
	return field;
}

/* Where a walk over one declaration stands. */
struct position {
	const struct idl_lexeme *before; /* the last token outside annotations */
	int braces;
	int brackets;  /* round and square */
	int templates; /* open "<" of sequence, string and the like */
	bool is_list;  /* an enum or bitmask: its braces hold bare names */
	bool in_value; /* after the "=" of a constant */
	bool in_label; /* between "case" and ":" */
};

static bool starts_label(const struct position *p, const struct idl_lexeme *t)
{
	return is_word(t, "case") && is_word(t->item->head, "union") && p->before &&
	       p->before->kind != IDL_WORD && !idl_token_is(t + 1, ";");
}

static void advance(struct position *p, struct idl_lexeme *t)
{
	if (t->in_annotation || !*t->text)
		return;
	p->braces += idl_token_is(t, "{") - idl_token_is(t, "}");
	p->brackets += idl_token_is(t, "(") + idl_token_is(t, "[");
	p->brackets -= idl_token_is(t, ")") + idl_token_is(t, "]");
	p->in_value |= p->braces == 0 && idl_token_is(t, "=");
	p->in_label = p->in_label ? !idl_token_is(t, ":") : starts_label(p, t);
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
	static const char *const leaders[] = {">", ",", "}", "*", NULL};
	const struct idl_lexeme *before = p->before;

	if (t->kind != IDL_WORD || t->in_annotation || !before || p->brackets || p->templates ||
	    p->in_value || p->in_label)
		return false;
	if (p->is_list && p->braces > 0)
		return idl_token_is(before, "{") || idl_token_is(before, ",");
	if (is_word(before, "long") && idl_token_is(t, "long"))
		return false;
	return idl_token_in(t + 1, followers) &&
	       (before->kind == IDL_WORD || idl_token_in(before, leaders));
}

/* To Connext, a valuetype without operations is a struct. */
static void read_valuetype(struct idl_item *item)
{
	static const char *const visibilities[] = {"private", "public", NULL};

	for (const struct idl_lexeme *t = item->head; t < item->end; t++)
		if (!t->in_annotation && idl_token_is(t, "(") && t[-1].kind == IDL_WORD)
			return;
	if (item->end - item->head > 3 && !idl_token_is(item->end - 2, "}"))
		return;
	item->head->text = "struct";
	for (struct idl_lexeme *t = item->head; t < item->end; t++)
		if (idl_token_in(t, visibilities)) {
			t->text = "";
			t->in_annotation = true;
		}
}

static void declare_names(struct idl_outline *o, struct idl_item *item)
{
	static const char *const before_member[] = {"{", ";", ":", NULL};
	struct idl_field **next_field = &item->fields;
	struct idl_lexeme *member = item->first;
	struct position p = {0};

	if (idl_token_is(item->head, "valuetype"))
		read_valuetype(item);
	item->is_forward = item->end - item->head == 3 &&
			   (is_word(item->head, "struct") || is_word(item->head, "union"));
	for (struct idl_lexeme *t = item->first; t < item->end && !item->is_repeated;
	     advance(&p, t++)) {
		if (idl_token_in(t, before_member))
			member = t + 1;
		if (!is_declarator(&p, t))
			continue;
		escape(t);
		if (p.braces == 0) {
			declare(o, item, t);
		} else if (p.is_list && item->name) {
			declare_label(o, item, t);
			item->is_enum = true;
		} else {
			*next_field = declare_field(o, member, t);
			next_field = &(*next_field)->next;
		}
	}
}

/* ---- references ---- */

static struct idl_entity *symbol_of(const struct idl_outline *o, const struct idl_lexeme *t,
				    bool is_value)
{
	const struct idl_item *item = t->item;
	struct idl_entity *own = item->is_enum ? idl_find_label(o, item, t->text) : NULL;
	struct idl_entity *named = resolve(&o->names, item->module, t->text, t);

	if (own && own->token < t)
		return own;
	if (named && (!is_value || is_word(named->item->head, "const")))
		return named;
	return is_value || !idl_is_among(t->text, keywords)
		       ? resolve(&o->labels, item->module, t->text, t)
		       : NULL;
}

/* A word is a keyword or a declared name. idlc takes keywords in any case, and so does this
 * function, unless the file declares that very spelling: `String` is a message of ROS 2. */
static void read_word(const struct idl_outline *o, struct idl_lexeme *t, bool is_value)
{
	struct idl_item *item = t->item;

	if (!idl_is_keyword(t) || (idl_token_in(t, unparsed) && !idl_token_is(t + 1, "<")))
		t->symbol = symbol_of(o, t, is_value);
	if (t->symbol) {
		if (t->symbol->item != item || !item->is_enum)
			idl_add_use(item, t->symbol->item);
		return;
	}
	for (const char *const *keyword = keywords; *keyword; keyword++)
		if (is_word(t, *keyword))
			t->text = *keyword;
	if (idl_token_in(t, unparsed))
		idl_leave_out(item, t, idl_printf("%s not supported", t->text));
}

static void read_references(const struct idl_outline *o, struct idl_item *item)
{
	/* The arguments of these are no names of the file. */
	static const char *const closed[] = {"autoid", "data_representation", "extensibility",
					     "try_construct", NULL};
	const struct idl_lexeme *head = item->head;
	struct position p = {0};

	if (idl_token_in(head, unparsed_heads))
		idl_leave_out(item, head, idl_printf("%s not supported", head->text));
	if (item->is_forward)
		idl_leave_out(item, head,
			      idl_printf("%s: type is declared but not defined", head[1].text));
	for (struct idl_lexeme *t = item->first; t < item->end; advance(&p, t++)) {
		if (is_declarator(&p, t) || (t->in_annotation && idl_token_is(t + 1, "=")))
			continue;
		if (t->in_annotation && idl_token_is(t, "@"))
			t = idl_token_in(t + 1, closed) ? idl_annotation_end(t) - 1 : t + 1;
		else if (t->kind == IDL_WORD)
			read_word(o, t, t->in_annotation || p.in_value || p.in_label);
		else if (t->kind == IDL_VALUE && t->text[0] == 'L' &&
			 !idl_evaluate_tokens(t, false, &(struct idl_lexeme *){0}).kind)
			idl_leave_out(
				item, t,
				"wide literals not supported, except one character up to U+FFFF");
	}
}

void idl_resolve_names(struct idl_outline *o)
{
	for (struct idl_item *item = o->first; item; item = item->next)
		if (!item->is_module)
			declare_names(o, item);
	for (struct idl_item *item = o->first; item; item = item->next)
		if (!item->is_module && !item->is_repeated)
			read_references(o, item);
}
