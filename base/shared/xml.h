/* SPDX-License-Identifier: Apache-2.0 */
/* The elements of an XML document as a tree, built with Expat. DDS Security and `apus qos` each compile it in. */
#ifndef APUS_BASE_SHARED_XML_H
#define APUS_BASE_SHARED_XML_H

#include <stddef.h>

struct XML_ParserStruct;

struct element {
	struct element *parent, *first, *last, *next;
	struct element *allocated; /* the list of all elements, from the root */
	const char *name;
	char *text;
	size_t text_bytes;
	unsigned long line;
	void *user;               /* free for the tree's owner */
	const char *attributes[]; /* names and values, then NULL */
};

struct xml_error {
	unsigned long line;
	const char *cause;
};

/** Returns a nameless root above the document's element, or NULL. A DTD is refused, and so is a tree of more than
 *  1 GiB. `prepare`, unless NULL, may change the handlers for DTDs, entities and encodings. */
struct element *xml_parse(const void *text, size_t bytes,
			  void (*prepare)(struct XML_ParserStruct *parser),
			  struct xml_error *error_out);
void xml_free(struct element *root);

/** The first child of this name, and the next sibling of the same name. NULL has no children. */
const struct element *xml_child(const struct element *parent, const char *name);
const struct element *xml_next(const struct element *e);
/** The text without surrounding white space; "" for NULL. */
const char *xml_text(const struct element *e);
/** NULL if the element is NULL or lacks the attribute. */
const char *xml_attribute(const struct element *e, const char *name);

#endif
