/* SPDX-License-Identifier: Apache-2.0 */
/* Bounded reading of untrusted YAML; see document.h. */
#include "toolkit/bag/document.h"

/* libyaml's time is quadratic in depth and in anchors, and an alias multiplies the reader's work. */
#define DEPTH_MAX      32
#define REFERENCES_MAX 1024
#define TOKENS_MAX     (4 << 20)
/* The mappings of rosbag2 have about a dozen keys. */
#define KEYS_MAX 256

static bool is_bounded(yaml_parser_t *parser)
{
	int depth = 0, references = 0;
	yaml_token_t token;

	for (int n = 0;
	     n < TOKENS_MAX && depth >= 0 && depth <= DEPTH_MAX && references <= REFERENCES_MAX;
	     n++) {
		if (!yaml_parser_scan(parser, &token))
			return false;
		switch (token.type) {
		case YAML_STREAM_END_TOKEN: return true;
		case YAML_BLOCK_SEQUENCE_START_TOKEN:
		case YAML_BLOCK_MAPPING_START_TOKEN:
		case YAML_FLOW_SEQUENCE_START_TOKEN:
		case YAML_FLOW_MAPPING_START_TOKEN: depth++; break;
		case YAML_BLOCK_END_TOKEN:
		case YAML_FLOW_SEQUENCE_END_TOKEN:
		case YAML_FLOW_MAPPING_END_TOKEN: depth--; break;
		case YAML_TAG_DIRECTIVE_TOKEN:
		case YAML_TAG_TOKEN:
		case YAML_ANCHOR_TOKEN:
		case YAML_ALIAS_TOKEN: references++; break;
		default: break;
		}
		yaml_token_delete(&token);
	}
	return depth < 0; /* the parser names the stray bracket */
}

bool document_parse(const void *text, size_t bytes, yaml_document_t *document_out,
		    char problem_out[DOCUMENT_PROBLEM_BYTES])
{
	bool good = bytes <= DOCUMENT_BYTES_MAX;

	snprintf(problem_out, DOCUMENT_PROBLEM_BYTES,
		 "the YAML is too large, nests too deeply or has too many aliases");
	for (int pass = 0; pass < 2 && good; pass++) {
		yaml_parser_t parser;

		if (!yaml_parser_initialize(&parser))
			return false;
		yaml_parser_set_input_string(&parser, text, bytes);
		good = pass == 0 ? is_bounded(&parser) : yaml_parser_load(&parser, document_out);
		if (parser.error == YAML_READER_ERROR)
			snprintf(problem_out, DOCUMENT_PROBLEM_BYTES, "byte %zu: %s",
				 parser.problem_offset, parser.problem);
		else if (parser.problem)
			snprintf(problem_out, DOCUMENT_PROBLEM_BYTES, "line %zu: %s",
				 parser.problem_mark.line + 1, parser.problem);
		yaml_parser_delete(&parser);
	}
	return good;
}

const yaml_node_t *document_value(yaml_document_t *d, const yaml_node_t *node, const char *key)
{
	const yaml_node_pair_t *pair;

	if (!node || node->type != YAML_MAPPING_NODE)
		return NULL;
	pair = node->data.mapping.pairs.start;
	for (int n = 0; n < KEYS_MAX && pair < node->data.mapping.pairs.top; n++, pair++)
		if (strcmp(document_text(yaml_document_get_node(d, pair->key)), key) == 0)
			return yaml_document_get_node(d, pair->value);
	return NULL;
}

const yaml_node_t *document_item(yaml_document_t *d, const yaml_node_t *node, size_t idx)
{
	if (!node || node->type != YAML_SEQUENCE_NODE ||
	    idx >= (size_t)(node->data.sequence.items.top - node->data.sequence.items.start))
		return NULL;
	return yaml_document_get_node(d, node->data.sequence.items.start[idx]);
}

const char *document_text(const yaml_node_t *node)
{
	return node && node->type == YAML_SCALAR_NODE ? (const char *)node->data.scalar.value : "";
}
