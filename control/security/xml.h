/* SPDX-License-Identifier: Apache-2.0 */
/* The elements of an XML document as a tree, built with Expat. */
#ifndef APUS_CONTROL_SECURITY_XML_H
#define APUS_CONTROL_SECURITY_XML_H

#include "control/security/common.h"

struct element {
	struct element *parent, *first, *last, *next;
	struct element *allocated; /* the list of all elements, from the root */
	char *text;
	size_t text_bytes;
	unsigned long line;
	char name[];
};

/** Returns a nameless root above the document's element, or NULL. A DTD is refused. */
struct element *xml_parse(struct span text, char *why);
void xml_free(struct element *root);

/** The first child of this name, and the next sibling of the same name. NULL has no children. */
const struct element *xml_child(const struct element *parent, const char *name);
const struct element *xml_next(const struct element *e);
/** The text without surrounding white space; "" for NULL. */
const char *xml_text(const struct element *e);

#endif
