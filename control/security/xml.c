/* SPDX-License-Identifier: Apache-2.0 */
/* XML trees; see xml.h. */
#include "control/security/xml.h"

#include <expat.h>

/* Newer versions of Expat deprecate XML_GetCurrentLineNumber(), and older ones lack its successor. */
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

#define BLANKS " \t\r\n"

struct builder {
	XML_Parser parser;
	struct element *root, *open; /* open is NULL after a failure */
};

static void give_up(struct builder *b)
{
	b->open = NULL;
	XML_StopParser(b->parser, false);
}

static void on_start(void *user, const char *name, const char **attributes)
{
	struct builder *b = user;
	struct element *e = b->open ? calloc(1, sizeof(*e) + strlen(name) + 1) : NULL;

	(void)attributes;
	if (!e) {
		give_up(b);
		return;
	}
	memcpy(e->name, name, strlen(name) + 1);
	e->line = XML_GetCurrentLineNumber(b->parser);
	e->parent = b->open;
	e->allocated = b->root->allocated;
	*(b->open->last ? &b->open->last->next : &b->open->first) = e;
	b->root->allocated = b->open->last = e;
	b->open = e;
}

static void on_end(void *user, const char *name)
{
	struct builder *b = user;
	struct element *e = b->open;

	(void)name;
	while (e && e->text_bytes && strchr(BLANKS, e->text[e->text_bytes - 1]))
		e->text[--e->text_bytes] = '\0';
	b->open = e ? e->parent : NULL;
}

static void on_text(void *user, const char *text, int bytes)
{
	struct builder *b = user;
	struct element *e = b->open;
	char *longer = e ? realloc(e->text, e->text_bytes + (size_t)bytes + 1) : NULL;

	if (!longer) {
		give_up(b);
		return;
	}
	memcpy(longer + e->text_bytes, text, (size_t)bytes);
	e->text = longer;
	e->text_bytes += (size_t)bytes;
	longer[e->text_bytes] = '\0';
}

static void on_doctype(void *user, const char *name, const char *system, const char *id, int subset)
{
	(void)name, (void)system, (void)id, (void)subset;
	give_up(user);
}

struct element *xml_parse(struct span text, char *why)
{
	struct builder b = {XML_ParserCreate(NULL), calloc(1, sizeof(*b.root) + 1)};
	bool ok = (b.parser && b.root) || FAIL(why, "out of memory");

	if (ok) {
		b.open = b.root;
		XML_SetUserData(b.parser, &b);
		XML_SetElementHandler(b.parser, on_start, on_end);
		XML_SetCharacterDataHandler(b.parser, on_text);
		XML_SetStartDoctypeDeclHandler(b.parser, on_doctype);
		ok = XML_Parse(b.parser, (const char *)text.at, (int)text.bytes, true) ==
			     XML_STATUS_OK ||
		     FAIL(why, "XML line %lu: %s", XML_GetCurrentLineNumber(b.parser),
			  XML_ErrorString(XML_GetErrorCode(b.parser)));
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
