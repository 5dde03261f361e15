/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keys from `#pragma keylist` (OpenSplice, Cyclone DDS) and `#pragma DCPS_DATA_KEY` (OpenDDS).
 *
 * A pragma names paths such as `header.id`, whereas @key marks a member wherever its struct is
 * used. So all members on the paths get @key first. Then each list is compared with the key that
 * has come of that, and its struct is refused if they differ.
 */
#include "toolkit/idl/source/passes.h"

#include <stdio.h>
#include <string.h>

#define SEPARATORS " \t\r\",;"
/* Bounds time and stack. No type that Apus supports has more keys, or such a path. */
#define PATHS_MAX      1024
#define PATH_BYTES_MAX 1024

struct path {
	const char *text;
	struct path *next;
};

struct idl_key_paths {
	const struct idl_lexeme *line;
	struct idl_item *item;
	struct path *paths;
	uint32_t path_count;
	struct idl_key_paths *next;
};

static struct idl_item *declaration_of(const struct idl_field *field)
{
	const struct idl_entity *symbol = idl_follow_typedefs(field->type)->symbol;

	return symbol && idl_token_is(symbol->item->head, "struct") ? symbol->item : NULL;
}

static bool is_annotated(const struct idl_field *field)
{
	return idl_is_annotated(field->first, "key");
}

static bool is_key(const struct idl_field *field)
{
	return field->is_key || is_annotated(field);
}

static bool is_no_key(const struct idl_field *field)
{
	return !is_key(field);
}

static bool has_field(const struct idl_item *item, bool (*test)(const struct idl_field *))
{
	for (; item; item = item->base)
		for (const struct idl_field *f = item->fields; f; f = f->next)
			if (test(f))
				return true;
	return false;
}

/* A struct that states its own key keeps it. One in another file is compiled without this pragma. */
static bool may_mark(const struct idl_key_paths *list, const struct idl_item *item)
{
	return (item == list->item || !item->keylist || !item->keylist->paths) &&
	       !has_field(item, is_annotated) && strcmp(item->head->file, list->line->file) == 0;
}

static void mark_path(const struct idl_key_paths *list, const char *path)
{
	const struct idl_item *item = list->item;
	char *rest = idl_printf("%s", path);

	for (const char *name; (name = strsep(&rest, "."));) {
		struct idl_field *field = idl_outline_field(item, name + (*name == '_'));

		if (!field) {
			idl_leave_out(
				list->item, list->line,
				idl_printf("the key %s is no member: name a whole member", path));
			return;
		}
		field->is_key |= may_mark(list, field->owner);
		item = declaration_of(field);
	}
}

/* The paths that lead through `field`, without its name. `*whole_out`: one ends there. */
static struct path *paths_below(const struct path *paths, const struct idl_field *field,
				bool *whole_out)
{
	const size_t bytes = strlen(field->name);
	struct path *below = NULL;

	*whole_out = false;
	for (; paths; paths = paths->next) {
		const char *text = paths->text + (*paths->text == '_');

		*whole_out |= strcmp(text, field->name) == 0;
		if (strncmp(text, field->name, bytes) == 0 && text[bytes] == '.') {
			struct path *rest = idl_zalloc(sizeof(*rest));

			*rest = (struct path){text + bytes + 1, below};
			below = rest;
		}
	}
	return below;
}

/* True if only the paths of other structs have made a part of this one its key. */
static bool is_narrowed(const struct idl_item *item)
{
	return item && !item->keylist && !has_field(item, is_annotated) &&
	       has_field(item, is_key) && has_field(item, is_no_key);
}

static bool has_narrowed_key(const struct idl_field *field)
{
	return is_annotated(field) && is_narrowed(declaration_of(field));
}

static bool has_exactly(const struct idl_item *item, const struct path *paths, bool is_nested)
{
	const bool all_count = is_nested && !has_field(item, is_key);

	for (; item; item = item->base)
		for (const struct idl_field *f = item->fields; f; f = f->next) {
			bool whole;
			const struct path *below = paths_below(paths, f, &whole);

			if ((all_count || is_key(f)) != (whole || below))
				return false;
			if (whole ? is_narrowed(declaration_of(f))
				  : below && !has_exactly(declaration_of(f), below, true))
				return false;
		}
	return true;
}

static bool verify(const struct idl_key_paths *list)
{
	struct idl_item *item = list->item;

	if (item->problem || has_exactly(item, list->paths, false))
		return true;
	if (has_field(item, is_annotated)) {
		if (list->paths || strstr(list->line->text, "keylist"))
			idl_warn(list->line,
				 "the pragma and @key give %s different keys; @key counts",
				 item->name);
	} else if (may_mark(list, item)) {
		idl_leave_out(item, list->line,
			      "this key conflicts with another pragma, or takes a part of a struct "
			      "from another file: mark the members with @key, and give each such "
			      "key a struct of its own");
	} else {
		fprintf(stderr,
			"%s:%u: the key of %s is set outside its file; move the pragma to %s\n",
			list->line->file, list->line->line, item->name, item->head->file);
		return false;
	}
	return true;
}

static struct idl_item *struct_named(const struct idl_outline *o, const struct idl_pragma *pragma,
				     const char *name)
{
	struct idl_item *item = name ? idl_outline_find(o, pragma->module, name) : NULL;

	if (item && item->target && item->target->symbol)
		item = item->target->symbol->item;
	if (!item)
		idl_warn(&pragma->line, "the pragma names no type and is ignored; give the type's "
					"name with its modules");
	return item && !item->problem ? item : NULL;
}

static void add_paths(struct idl_key_paths *list, char *words)
{
	for (const char *word; (word = strtok_r(NULL, SEPARATORS, &words));) {
		struct path *path = idl_zalloc(sizeof(*path));

		if (++list->path_count > PATHS_MAX || strlen(word) > PATH_BYTES_MAX) {
			idl_leave_out(list->item, list->line, "the key is too large");
			return;
		}
		*path = (struct path){word, list->paths};
		list->paths = path;
	}
}

static void read_pragma(const struct idl_outline *o, const struct idl_pragma *pragma,
			struct idl_key_paths **lists)
{
	static const char *const of_types[] = {"keylist", "DCPS_DATA_KEY", "DCPS_DATA_TYPE", "cats",
					       NULL};
	static const char *const harmless[] = {"DCPS_DATA_SEQUENCE_TYPE",
					       "DCPS_GEN_ZERO_COPY_READ",
					       "DCPS_SUPPORT_ZERO_COPY_READ",
					       "ID",
					       "once",
					       "prefix",
					       "stac",
					       "version",
					       NULL};
	char *rest;
	const char *directive =
		strtok_r(idl_printf("%s", pragma->line.text + 1), SEPARATORS, &rest);
	const char *name = directive ? strtok_r(NULL, SEPARATORS, &rest) : NULL;
	const bool is_whole = name && strcmp(name, "keylist") == 0;
	struct idl_item *item;

	if (!name || idl_is_among(name, harmless))
		return;
	if (!idl_is_among(name, of_types)) {
		idl_warn(&pragma->line, "the unknown #%s %s is ignored", directive, name);
		return;
	}
	item = struct_named(o, pragma, strtok_r(NULL, SEPARATORS, &rest));
	if (!item)
		return;
	if (strcmp(name, "cats") == 0) {
		idl_leave_out(
			item, &pragma->line,
			"#pragma cats is not supported: declare the arrays as bounded strings");
		return;
	}
	if (is_whole || !item->keylist) {
		item->keylist = idl_zalloc(sizeof(*item->keylist));
		*item->keylist =
			(struct idl_key_paths){.line = &pragma->line, .item = item, .next = *lists};
		*lists = item->keylist;
	}
	if (!item->keylist->paths)
		item->keylist->line = &pragma->line;
	add_paths(item->keylist, rest);
}

bool idl_apply_pragmas(struct idl_outline *o)
{
	struct idl_key_paths *lists = NULL;

	for (const struct idl_pragma *pragma = o->pragmas; pragma; pragma = pragma->next)
		read_pragma(o, pragma, &lists);
	for (const struct idl_key_paths *list = lists; list; list = list->next)
		for (const struct path *p = list->paths; p && may_mark(list, list->item);
		     p = p->next)
			mark_path(list, p->text);
	for (const struct idl_key_paths *list = lists; list; list = list->next)
		if (!verify(list))
			return false;
	for (struct idl_item *item = o->first; item && lists; item = item->next)
		if (has_field(item, has_narrowed_key))
			idl_leave_out(item, item->head,
				      "@key takes a whole struct, and a pragma only a part of it: "
				      "give each key a struct of its own");
	return true;
}
