/* SPDX-License-Identifier: Apache-2.0 */
/* Bounded reading of untrusted YAML, by libyaml. Every call accepts a NULL node. */
#ifndef APUS_TOOLKIT_BAG_DOCUMENT_H
#define APUS_TOOLKIT_BAG_DOCUMENT_H

#include <yaml.h>

#define DOCUMENT_BYTES_MAX     ((size_t)16 << 20)
#define DOCUMENT_PROBLEM_BYTES 160

/** Parses the first document of a text. After success, yaml_document_delete() is due. */
bool document_parse(const void *text, size_t bytes, yaml_document_t *document_out,
		    char problem_out[DOCUMENT_PROBLEM_BYTES]);

/** The value of a key in a mapping, or NULL. */
const yaml_node_t *document_value(yaml_document_t *document, const yaml_node_t *node,
				  const char *key);
/** An item of a sequence, or NULL. */
const yaml_node_t *document_item(yaml_document_t *document, const yaml_node_t *node, size_t idx);
/** The text of a scalar; "" for any other node. */
const char *document_text(const yaml_node_t *node);

#endif
