/* SPDX-License-Identifier: Apache-2.0 */
/* XML trees; see xml.h. */
#include "base/shared/xml.h"

#include <expat.h>
#include <stdlib.h>
#include <string.h>

/* Newer versions of Expat deprecate XML_GetCurrentLineNumber(), and older ones lack its successor. */
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

#define BLANKS         " \t\r\n"
#define TREE_BYTES_MAX ((size_t)1 << 30)

struct builder {
	XML_Parser parser;
	struct element *root, *open; /* open is NULL after a failure */
	size_t bytes;
	const char *cause; /* of a failure that Expat does not know */
};

static void give_up(struct builder *b, const char *cause)
{
	b->open = NULL;
	b->cause = b->cause ? b->cause : cause;
	XML_StopParser(b->parser, false);
}

/* As realloc(), for a block that grows by `more` bytes. Stops the parser if it returns NULL. */
static void *grow(struct builder *b, void *block, size_t bytes, size_t more)
{
	b->bytes += more;
	block = b->open && b->bytes <= TREE_BYTES_MAX ? realloc(block, bytes + more) : NULL;
	if (!block)
		give_up(b, "the document needs too much memory");
	return block;
}

static const char *append(char **end, const char *text)
{
	const char *copy = *end;

	*end = stpcpy(*end, text) + 1;
	return copy;
}

/* An element's name and attributes lie behind it, in the same block. */
static void on_start(void *user, const char *name, const char **attributes)
{
	size_t count = 0, bytes = sizeof(struct element) + sizeof(*attributes) + strlen(name) + 1;
	struct builder *b = user;
	struct element *e;
	char *end;

	for (; attributes[count]; count++)
		bytes += sizeof(*attributes) + strlen(attributes[count]) + 1;
	e = grow(b, NULL, 0, bytes);
	if (!e)
		return;
	memset(e, 0, bytes);
	end = (char *)&e->attributes[count + 1];
	e->name = append(&end, name);
	while (count--)
		e->attributes[count] = append(&end, attributes[count]);
	e->line = XML_GetCurrentLineNumber(b->parser);
	e->parent = b->open;
	e->allocated = b->root->allocated;
	*(b->open->last ? &b->open->last->next : &b->open->first) = e;
	b->root->allocated = b->open->last = e;
	b->open = e;
}

static void on_end(void *user, const char *)
{
	struct builder *b = user;
	struct element *e = b->open;

	while (e && e->text_bytes && strchr(BLANKS, e->text[e->text_bytes - 1]))
		e->text[--e->text_bytes] = '\0';
	b->open = e ? e->parent : NULL;
}

static void on_text(void *user, const char *text, int bytes)
{
	struct builder *b = user;
	struct element *e = b->open;
	char *longer = e ? grow(b, e->text, e->text_bytes + 1, (size_t)bytes) : NULL;

	if (!longer)
		return;
	memcpy(longer + e->text_bytes, text, (size_t)bytes);
	e->text = longer;
	e->text_bytes += (size_t)bytes;
	longer[e->text_bytes] = '\0';
}

static void on_doctype(void *user, const char *, const char *, const char *, int)
{
	give_up(user, "a DTD is not allowed");
}

struct element *xml_parse(const void *text, size_t bytes, void (*prepare)(XML_Parser parser),
			  struct xml_error *error_out)
{
	struct builder b = {XML_ParserCreate(NULL), calloc(1, sizeof(*b.root) + sizeof(char *))};
	bool ok = b.parser && b.root && bytes <= TREE_BYTES_MAX;

	*error_out = (struct xml_error){1, "out of memory"};
	if (ok) {
		b.root->name = "";
		b.open = b.root;
		XML_SetUserData(b.parser, &b);
		XML_SetElementHandler(b.parser, on_start, on_end);
		XML_SetCharacterDataHandler(b.parser, on_text);
		XML_SetStartDoctypeDeclHandler(b.parser, on_doctype);
		if (prepare)
			prepare(b.parser);
		ok = XML_Parse(b.parser, text, (int)bytes, true) == XML_STATUS_OK;
		error_out->line = XML_GetCurrentLineNumber(b.parser);
		error_out->cause = b.cause ? b.cause : XML_ErrorString(XML_GetErrorCode(b.parser));
	}
	XML_ParserFree(b.parser);
	if (ok)
		return b.root;
	xml_free(b.root);
	return NULL;
}

void xml_free(struct element *root)
{
	for (struct element *next; root; root = next) {
		next = root->allocated;
		free(root->text);
		free(root);
	}
}

static const struct element *find(const struct element *e, const char *name)
{
	while (e && strcmp(e->name, name) != 0)
		e = e->next;
	return e;
}

const struct element *xml_child(const struct element *parent, const char *name)
{
	return parent ? find(parent->first, name) : NULL;
}

const struct element *xml_next(const struct element *e)
{
	return find(e->next, e->name);
}

const char *xml_text(const struct element *e)
{
	return e && e->text ? e->text + strspn(e->text, BLANKS) : "";
}

const char *xml_attribute(const struct element *e, const char *name)
{
	for (const char *const *a = e ? e->attributes : NULL; a && *a; a += 2)
		if (strcmp(a[0], name) == 0)
			return a[1];
	return NULL;
}
